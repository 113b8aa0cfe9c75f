//! Tests the installation of tool links and manual pages.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

fn systole(at: &Path, words: &[&str]) -> Output {
    Command::new(crate::program::path()).args(words).current_dir(at).output().expect("systole runs")
}

#[test]
fn links_lead_to_the_program_and_survive_a_move_when_they_lie_beside_it() {
    let home = tempfile::tempdir().unwrap();
    assert!(systole(home.path(), &["install-links", "elsewhere"]).status.success());
    let link = fs::read_link(home.path().join("elsewhere/pcs")).unwrap();
    assert_eq!(link, fs::canonicalize(crate::program::path()).unwrap());

    let here = home.path().join("sbin");
    fs::create_dir(&here).unwrap();
    let program = fs::read(crate::program::path()).unwrap();
    exec::files::write_program(&here.join("systole"), program).unwrap();
    let made = Command::new(here.join("systole")).arg("install-links").arg(&here).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    assert_eq!(fs::read_link(here.join("crm_mon")).unwrap(), Path::new("systole"));
    assert!(!here.join("systole").is_symlink(), "the program was replaced by a link to itself");
}

#[test]
fn help_for_an_install_command_creates_no_directory() {
    let home = tempfile::tempdir().unwrap();
    for command in ["install-links", "install-manual"] {
        let answer = systole(home.path(), &[command, "--help"]);
        assert!(answer.status.success());
        assert!(String::from_utf8_lossy(&answer.stdout).contains(&format!("{command} <DIR>")));
        assert!(!systole(home.path(), &[command, "-x"]).status.success());
        assert!(!systole(home.path(), &[command]).status.success());
    }
    assert_eq!(fs::read_dir(home.path()).unwrap().count(), 0);
}

#[test]
fn each_link_has_a_manual_page_and_the_internal_commands_have_none() {
    let home = tempfile::tempdir().unwrap();
    for words in [["install-links", "bin"], ["install-manual", "man"]] {
        assert!(systole(home.path(), &words).status.success());
    }
    let page = |name: &str| fs::read_to_string(home.path().join("man").join(name));
    for link in fs::read_dir(home.path().join("bin")).unwrap() {
        let name = link.unwrap().file_name().into_string().unwrap();
        let text = page(&format!("man8/{name}.8")).unwrap();
        // Require more than a skeleton: the heading and the references of a manual page alone take
        // 12 lines.
        assert!(
            text.lines().count() > 13 && !text.to_lowercase().contains("unknown option"),
            "{name}: {text}"
        );
    }
    assert!(page("man8/pcs.8").unwrap().contains("\\-f\\fR <file>"));
    for part in
        ["on\\-fail", "migration\\-threshold", "CHANGES IN PCS\\-0.12", "CHANGES IN PCS\\-0.11"]
    {
        assert!(page("man8/pcs.8").unwrap().contains(part), "{part}");
    }
    assert!(page("man7/ocf_systole_check.7").unwrap().contains("\\fBinterface\\fR"));
    assert!(page("man8/systole-move-over-prepare.8").unwrap().contains("maintenance mode"));
    assert!(page("man5/corosync.conf.5").is_ok() && page("man8/systole-op-runner.8").is_err());
}

#[test]
fn wrong_arguments_keep_their_exit_status() {
    let home = tempfile::tempdir().unwrap();
    for (line, status) in [
        ("nonsense", 1),
        ("chaos", 1),
        ("demo --nodes 9", 1),
        ("bench", 1),
        ("node x", 1),
        ("events --frob", 64),
        ("lrmd --processes 0", 64),
        ("pcsd x", 64),
        ("agent", 2),
    ] {
        let answer = systole(home.path(), &line.split(' ').collect::<Vec<_>>());
        assert_eq!(answer.status.code(), Some(status), "{line}");
        assert!(answer.stdout.is_empty() && !answer.stderr.is_empty(), "{line}");
    }
}

#[test]
fn completion_offers_the_commands_for_people() {
    let script =
        String::from_utf8(systole(Path::new("/"), &["completion", "bash"]).stdout).unwrap();
    assert!(
        script.contains("move-over")
            && script.contains("--balancer")
            && !script.contains("op-runner")
    );
}
