//! Tests that files passed with `-f` and `--corosync_conf` are modified in place.

use std::os::unix::fs::MetadataExt as _;

use crate::home::TestDir;

const CREATE: &str = "resource create A ocf:test:Address ip=10.0.0.1";

#[test]
fn a_given_file_is_changed_where_it_is() {
    let home = TestDir::new();
    let (file, link) = (home.path("cib.xml"), home.path("link.xml"));
    std::fs::hard_link(&file, &link).expect("a link");
    let before = std::fs::metadata(&file).expect("a file");
    home.assert_silent(&[CREATE]);
    let after = std::fs::metadata(&file).expect("a file");
    assert_eq!(
        (before.ino(), before.uid(), before.mode()),
        (after.ino(), after.uid(), after.mode())
    );
    assert!(
        home.read("link.xml").contains("primitive id=\"A\""),
        "the other name has the old text"
    );

    home.pcs_without_file(
        "cluster setup shop a addr=10.0.0.1 b addr=10.0.0.2 --corosync_conf c.conf",
    );
    let before = std::fs::metadata(home.path("c.conf")).expect("a file").ino();
    home.pcs_without_file("--corosync_conf c.conf cluster config update totem token=5000");
    assert!(home.read("c.conf").contains("token: 5000"), "{}", home.read("c.conf"));
    assert_eq!(std::fs::metadata(home.path("c.conf")).expect("a file").ino(), before);
}

#[test]
fn a_failed_write_keeps_the_old_file() {
    let home = TestDir::new();
    let before = home.document();
    // A file size limit simulates a full disk.
    let output = home.shell(&format!("ulimit -f 1; trap '' XFSZ; pcs {CREATE}"));
    assert!(output.contains("`cib.xml` can't be written: File too large"), "{output}");
    assert_eq!(home.document(), before);
    // Without the trap, the limit kills the process with `SIGXFSZ`.
    home.shell(&format!("ulimit -f 1; pcs {CREATE}"));
    assert_eq!(home.document(), before);
}

#[test]
fn a_part_of_a_document_is_not_taken_for_an_empty_one() {
    let home = TestDir::new();
    home.assert_silent(&[CREATE]);
    home.shell("pcs cluster cib --config > part.xml");
    let part = home.read("part.xml");
    assert!(part.starts_with("<configuration>"), "{part}");
    let why = "`part.xml` is not a CIB: its root element is <configuration>, not <cib>";
    for line in [
        "resource create B ocf:test:Address ip=10.0.0.2",
        "property set batch-limit=3",
        "resource config",
    ] {
        let output = home.pcs_without_file(&format!("-f part.xml {line}"));
        assert_eq!(output, format!("Error: unable to get cib: {why}\nexit 1\n"), "{line}");
    }
    let output = home.tool("crm_resource -l", &[("CIB_file", "part.xml")]);
    assert!(output.contains(why), "{output}");
    assert_eq!(home.read("part.xml"), part);
}

#[test]
fn an_edited_text_that_is_refused_is_kept() {
    let home = TestDir::new();
    home.assert_silent(&[CREATE]);
    let output = home.shell("export TMPDIR=. EDITOR='sed -i s/type=/tpye=/'; pcs cluster edit");
    let kept = output.lines().find_map(|line| line.strip_prefix("Your edits are saved in "));
    let kept = kept.unwrap_or_else(|| panic!("{output}"));
    assert!(home.read(kept).contains("tpye=\"Address\""), "{output}");
    assert!(home.document().contains("type=\"Address\""), "{output}");
    let files = std::fs::read_dir(home.path(".")).expect("a directory").count();
    home.shell("export TMPDIR=. EDITOR='sed -i s/10.0.0.1/10.0.0.9/'; pcs cluster edit");
    assert!(home.document().contains("10.0.0.9"));
    assert_eq!(std::fs::read_dir(home.path(".")).expect("a directory").count(), files);
}

#[test]
fn an_output_write_error_is_reported() {
    let home = TestDir::new();
    let output = home.shell("pcs cluster cib > /dev/full");
    assert!(output.starts_with("Error: the output is not complete: No space left"), "{output}");
    let program = crate::program::path();
    let output = home.shell(&format!("CIB_file=cib.xml {program} cibadmin -Q > /dev/full"));
    assert!(output.starts_with("the output is not complete: No space left"), "{output}");
}

#[test]
fn a_file_that_is_not_there_starts_empty() {
    let home = TestDir::new();
    assert_eq!(home.pcs_without_file(&format!("-f new.xml {CREATE}")), "");
    assert!(home.read("new.xml").contains("primitive id=\"A\""), "{}", home.read("new.xml"));
    assert_eq!(
        home.pcs_without_file(&format!("-f nowhere/new.xml {CREATE}")),
        "Error: Unable to write to file: 'nowhere/new.xml': '[Errno 2] No such file or directory: 'nowhere/new.xml''\nexit 1\n"
    );
    home.pcs_without_file(&format!("-f planned.xml {CREATE} --plan"));
    assert!(!home.exists("planned.xml"), "a plan has made a file");
}

#[test]
fn options_that_do_not_fit_a_file_are_refused_before_anything_else() {
    let home = TestDir::new();
    let both = "Error: Cannot use '-f' together with '--wait'\nexit 1\n";
    assert_eq!(home.pcs("cluster cib-push --wait=5"), both);
    assert_eq!(home.pcs("cluster node delete-guest far --wait"), both);
    let output =
        home.pcs_without_file("--corosync_conf c.conf quorum device heuristics delete x --force");
    assert!(output.starts_with("Error: Specified option '--force' is not supported"), "{output}");
}
