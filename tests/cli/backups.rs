//! Tests `pcs config`: checkpoints, backups and exporting the configuration as commands.

use crate::home::TestDir;

const CONF: &str = "totem {\n    version: 2\n    cluster_name: c\n    transport: knet\n}\n\nnodelist {\n    node {\n        ring0_addr: 10.0.0.1\n        name: ser1\n        nodeid: 1\n    }\n}\n\nquorum {\n    provider: corosync_votequorum\n}\n";

#[test]
fn former_documents_are_listed_shown_and_brought_back() {
    let home = TestDir::new();
    assert_eq!(home.host("config checkpoint"), "No checkpoints available\n");
    home.write("var/lib/pacemaker/cib/cib-1.raw", &home.document());
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1", "node standby ser2"]);
    home.write("var/lib/pacemaker/cib/cib-2.raw", &home.document());
    home.write("var/lib/pacemaker/cib/cib-2.raw.sig", "0");
    let listed = home.host("config checkpoint");
    let starts: Vec<&str> = listed.lines().map(|line| &line[..20]).collect();
    assert_eq!(starts, ["checkpoint 1: date 2", "checkpoint 2: date 2"]);
    let listed = home.host("config checkpoint --full");
    assert!(listed.contains("\n  resource A added"), "{listed}");
    assert!(home.host("config checkpoint --output-format=json").contains("\"number\": 2"));
    let shown = home.host("config checkpoint view 2");
    assert!(shown.starts_with("Resources:\n  Resource: A "), "{shown}");
    assert_eq!(
        home.host("config checkpoint diff 1 2"),
        "Differences between checkpoint 1 (-) and checkpoint 2 (+):\n+ Resources:\n+   Resource: A (class=ocf provider=test type=Address)\n+     Attributes: A-instance_attributes\n+       ip=10.0.0.1\n+     Operations:\n+       monitor: A-monitor-interval-10s\n+         interval=10s timeout=20s\n+       start: A-start-interval-0s\n+         interval=0s timeout=20s\n+       stop: A-stop-interval-0s\n+         interval=0s timeout=20s\n+\n  Cluster Properties: cib-bootstrap-options\n    stonith-enabled=false\n"
    );
    assert_eq!(home.host("config checkpoint restore 1 -f cib.xml"), "");
    assert!(!home.document().contains("<primitive"), "{}", home.document());
    assert!(home.document().contains("epoch=\"4\""), "the version goes on: {}", home.document());
}

#[test]
fn the_newest_checkpoint_is_the_last_also_when_the_numbers_have_begun_again() {
    let home = TestDir::new();
    for (number, age) in [(98, 30), (99, 20), (0, 10)] {
        let name = format!("var/lib/pacemaker/cib/cib-{number}.raw");
        home.write(&name, &home.document());
        let made = std::time::SystemTime::now() - std::time::Duration::from_secs(age);
        std::fs::File::open(home.path(&name)).unwrap().set_modified(made).unwrap();
    }
    for form in ["", " --full", " --output-format=json"] {
        let listed = home.host(&format!("config checkpoint{form}"));
        let named =
            listed.lines().filter(|line| line.contains("checkpoint ") || line.contains("number"));
        let numbers =
            named.filter_map(|line| line.split([' ', ':', ',']).find_map(|word| word.parse().ok()));
        assert_eq!(numbers.collect::<Vec<u32>>(), [98, 99, 0], "{listed}");
    }
}

#[test]
fn a_missing_checkpoint_is_named_in_the_error() {
    let home = TestDir::new();
    home.write("var/lib/pacemaker/cib/cib-1.raw", &home.document());
    for (line, output) in [
        (
            "view x",
            "Error: unable to read the checkpoint: 'x' is not a checkpoint number\nexit 1\n",
        ),
        ("diff 1 1", "Error: cannot diff a checkpoint against itself\nexit 1\n"),
    ] {
        assert_eq!(home.host(&format!("config checkpoint {line}")), output);
    }
    let output = home.host("config checkpoint diff 1 7");
    assert!(output.starts_with("Error: unable to read checkpoint '7': `"), "{output}");
    assert!(home.host("config checkpoint view").contains("checkpoint view <checkpoint_number>"));
}

#[test]
fn a_node_without_the_configuration_makes_no_backup() {
    let home = TestDir::new();
    home.write("var/lib/pacemaker/cib/cib.xml", r#"<cib epoch="0" admin_epoch="0"/>"#);
    home.write("etc/corosync/corosync.conf", CONF);
    assert!(home.host("config backup all").contains("no copy of the configuration"));
    assert!(!home.path("all.tar.bz2").exists());
}

#[test]
fn a_backup_holds_the_keys_and_is_for_its_owner_only() {
    use std::os::unix::fs::PermissionsExt as _;
    let home = TestDir::new();
    let output = home.host("config backup all");
    assert!(output.starts_with("Error: unable to create tarball: '"), "{output}");
    home.write("var/lib/pacemaker/cib/cib.xml", &home.document());
    home.write("etc/corosync/corosync.conf", CONF);
    home.write("etc/corosync/authkey", &"k".repeat(256));
    home.write("etc/corosync/uidgid.d/ops", "uidgid {\n uid: ops\n}\n");
    assert_eq!(home.host("config backup all"), "");
    let file = home.path("all.tar.bz2");
    assert_eq!(std::fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    if lab::enter::find_program("bzip2").is_none() {
        return crate::skipping::skip("`bzip2` is not installed; on Debian: apt-get install bzip2");
    }
    let listed = std::process::Command::new("tar").arg("tjf").arg(&file).output().unwrap();
    assert_eq!(
        String::from_utf8(listed.stdout).unwrap(),
        "version.txt\ncib.xml\ncorosync_authkey\ncorosync.conf\nuidgid.d/ops\n"
    );
    assert_eq!(
        home.host("config backup all"),
        "Error: 'all.tar.bz2' already exists, use --force to overwrite\nexit 1\n"
    );
    assert_eq!(home.host("config backup all --force"), "");
    // The backup's nodes must be authenticated before anything is changed.
    assert_eq!(
        home.host("config restore all.tar.bz2"),
        "Warning: the users in 'uidgid.d' of the backup are not restored, add them with 'pcs cluster uidgid add'\nError: Host 'ser1' is not known to pcs, try to authenticate the host using 'pcs host auth ser1' command\nexit 1\n"
    );
}

#[test]
fn an_invalid_backup_is_refused_before_any_change() {
    let home = TestDir::new();
    let output = home.host("config restore cib.xml");
    assert!(
        output.starts_with(
            "Error: unable to restore the cluster: the file is not an archive of 'pcs config backup'"
        ),
        "{output}"
    );
    let output = home.host("config restore missing.tar.bz2");
    assert!(
        output.starts_with("Error: unable to read the tarball 'missing.tar.bz2': "),
        "{output}"
    );
}

#[test]
fn exported_commands_make_the_same_configuration_again() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1 meta priority=5",
        "resource create B ocf:test:Address ip=10.0.0.2",
        "resource create C ocf:test:Address ip=10.0.0.3",
        "resource group add G A B",
        "node attribute ser1 rack=r~1",
        "constraint colocation add C with A score=50",
        "tag create T A B",
        "acl role create watch description=Only~eyes read xpath /cib",
        "acl user create anna watch",
    ]);
    let commands = home.pcs("config export");
    let again = TestDir::new();
    for command in commands.replace("\\\n", " ").split(";\n") {
        // Run each exported command through a shell, because it uses shell quoting.
        let done = again.shell(command);
        assert!(!done.contains("Error"), "{command}: {done}");
    }
    assert_eq!(again.pcs("config export"), commands);
    assert_eq!(again.pcs("config"), home.pcs("config"));
    let all = home.pcs("config --output-format=json");
    let all: serde_json::Value = serde_json::from_str(&all).unwrap();
    assert_eq!(all["acls"]["users"][0]["id"], "anna");
    assert_eq!(all["tags"][0]["id"], "T");
}
