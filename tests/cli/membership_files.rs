//! Tests how `cluster setup`, `quorum update` and `quorum device` edit `corosync.conf` without a
//! running cluster.

use crate::home::TestDir;

const END: &str = "Error: Errors have occurred, therefore pcs is unable to continue\nexit 1\n";

fn setup(words: &str) -> String {
    TestDir::new().pcs_without_file(&format!(
        "cluster setup {words} --no-cluster-uuid --corosync_conf=new.conf"
    ))
}

fn refused(words: &str, texts: &[&str]) {
    let lines: Vec<String> = texts.iter().map(|text| format!("Error: {text}\n")).collect();
    assert_eq!(setup(words), format!("{}{END}", lines.concat()), "{words}");
}

#[test]
fn addresses_are_judged_by_link_and_family() {
    refused(
        "c n1 addr=127.0.0.1 addr=::1 n2 addr=127.0.0.2 addr=127.0.0.3",
        &[
            "Using both IPv4 and IPv6 on one link is not allowed; please, use either IPv4 or IPv6 on link(s): '1'",
        ],
    );
    refused(
        "c n1 addr=::1 n2 addr=::2 transport knet ip_version=ipv4",
        &[
            "Address '::1' cannot be used in link '0' because the link uses IPv4 addresses",
            "Address '::2' cannot be used in link '0' because the link uses IPv4 addresses",
        ],
    );
    // corosync defaults to IPv4 for the udp transport.
    refused(
        "c n1 addr=::1 transport udp",
        &["Address '::1' cannot be used in link '0' because the link uses IPv4 addresses"],
    );
    assert_eq!(setup("c n1 addr=::1 transport udp ip_version=ipv6-4"), "");
    assert_eq!(setup("c n1 addr=::1 transport udpu"), "");
    refused(
        "c n1 addr=1.0.0.1 addr=1.0.0.2 n2 addr=1.0.0.3 addr=1.0.0.4 transport udpu",
        &[
            "1 address must be specified for a node, 2 addresses specified for node 'n1'",
            "1 address must be specified for a node, 2 addresses specified for node 'n2'",
        ],
    );
    refused(
        "c n1 addr=1.0.0.1 n2 addr= addr=1.0.0.1 n3 addr= addr=1.0.0.2",
        &[
            "Empty address set for nodes 'n2', 'n3', an address cannot be empty",
            "Node addresses must be unique, duplicate addresses: '1.0.0.1'",
            "All nodes must have the same number of addresses; node 'n1' has 1 address; nodes 'n2', 'n3' have 2 addresses",
        ],
    );
}

#[test]
fn names_that_cannot_be_resolved_need_force() {
    let words = "c n1 addr=no.host.invalid";
    refused(words, &["Unable to resolve addresses: 'no.host.invalid', use --force to override"]);
    assert_eq!(
        setup(&format!("{words} --force")),
        "Warning: Unable to resolve addresses: 'no.host.invalid'\n"
    );
}

#[test]
fn characters_that_corosync_conf_forbids_are_refused() {
    refused(
        "c n{ addr=127.0.0.1 transport knet compression model=a}b a:b=1",
        &[
            "node 1 name cannot contain {}\\n\\r characters",
            "invalid compression option 'a:b', allowed options are: 'level', 'model', 'threshold'",
            "invalid compression option 'a:b', compression options may contain a-z A-Z 0-9 /_- characters only",
            "model cannot contain {}\\n\\r characters",
        ],
    );
}

#[test]
fn options_of_links_are_judged_together() {
    let nodes = "c n1 addr=127.0.0.1 n2 addr=127.0.0.2";
    refused(
        &format!("{nodes} transport knet link linknumber=3 link linknumber=3 ping_interval=5"),
        &[
            "Cannot set options for non-existent link '3', existing links: '0'",
            "Cannot set options for non-existent link '3', existing links: '0'",
            "'5' is not a valid ping_interval value, use an integer greater than or equal to 200",
            "If link option 'ping_interval' is specified, link option 'ping_timeout' must be specified as well",
            "Link numbers must be unique, duplicate link numbers: '3'",
            "Cannot specify options for more links (2) than how many is defined by number of addresses per node (1)",
        ],
    );
    refused(
        &format!("{nodes} transport udp link broadcast=1 mcastaddr=x bindnetaddr="),
        &[
            "'' is not a valid bindnetaddr value, use an IP address",
            "'x' is not a valid mcastaddr value, use an IP address",
            "If link option 'mcastaddr' is enabled, link option 'broadcast' must be disabled",
        ],
    );
    // An option with its default value is not written.
    let home = TestDir::new();
    let words = format!("{nodes} transport udp link broadcast=0");
    assert_eq!(
        home.pcs_without_file(&format!("cluster setup {words} --corosync_conf=new.conf")),
        ""
    );
    assert!(!home.read("new.conf").contains("interface"));
}

#[test]
fn groups_of_options_come_once_and_where_they_belong() {
    let nodes = "c n1 addr=127.0.0.1";
    let error = |words: &str| setup(&format!("{nodes} {words}"));
    assert_eq!(
        error("totem token=1 quorum totem token=1"),
        "Error: 'totem' cannot be used more than once\nexit 1\n"
    );
    assert_eq!(error("a=1 b=2"), "Error: Unknown options 'a', 'b' for node 'n1'\nexit 1\n");
    assert_eq!(
        error("transport knet crypto hash=sha1 crypto hash=md5"),
        "Error: duplicate option 'hash' with different values 'md5' and 'sha1'\nexit 1\n"
    );
    assert_eq!(
        error("transport --start"),
        "Error: Cannot specify any of '--enable', '--no-keys-sync', '--start', '--wait' when '--corosync_conf' is specified\nexit 1\n"
    );
}

#[test]
fn last_man_standing_window_requires_last_man_standing() {
    let home = TestDir::new();
    assert_eq!(
        home.pcs_without_file("cluster setup c n1 addr=127.0.0.1 --corosync_conf=c.conf"),
        ""
    );
    let update = |words: &str| {
        home.pcs_without_file(&format!("quorum update {words} --corosync_conf=c.conf"))
    };
    let needed = "Error: If quorum option 'last_man_standing_window' is enabled, quorum option 'last_man_standing' must be enabled as well\n";
    assert_eq!(update("last_man_standing_window=5"), format!("{needed}{END}"));
    assert_eq!(
        update("last_man_standing_window=0"),
        format!(
            "Error: '0' is not a valid last_man_standing_window value, use a positive integer\n{END}"
        )
    );
    assert_eq!(update("last_man_standing= last_man_standing_window="), "");
}

#[test]
fn an_arbiter_has_the_votes_that_its_algorithm_gives() {
    let home = TestDir::new();
    assert_eq!(
        home.pcs_without_file("cluster setup c n1 addr=127.0.0.1 --corosync_conf=c.conf"),
        ""
    );
    let device = |words: &str| {
        home.pcs_without_file(&format!("quorum device {words} --corosync_conf=c.conf"))
    };
    assert_eq!(device("add model net host=q algorithm=ffsplit"), "");
    assert_eq!(
        device("update votes=2 --force"),
        "Warning: invalid quorum device option 'votes', allowed options are: 'sync_timeout', 'timeout'\n"
    );
    assert!(home.read("c.conf").contains("votes: 1\n"), "{}", home.read("c.conf"));
    assert_eq!(
        device("update a:b=2 --force"),
        format!(
            "Warning: invalid quorum device option 'a:b', allowed options are: 'sync_timeout', 'timeout'\nError: invalid quorum device option 'a:b', quorum device options may contain a-z A-Z 0-9 /_- characters only\n{END}"
        )
    );
}

#[test]
fn an_option_is_given_once() {
    let home = TestDir::new();
    assert_eq!(
        home.pcs_without_file("quorum config --corosync_conf=a --corosync_conf=b"),
        "Error: --corosync_conf can only be used once\nexit 1\n"
    );
    assert_eq!(
        home.pcs_without_file("quorum config --corosync_conf=none"),
        "Error: Unable to read none: No such file or directory\nexit 1\n"
    );
}

#[test]
fn a_link_over_sctp_works_with_a_warning() {
    assert_eq!(
        setup("c n1 addr=1.0.0.1 transport knet link transport=sctp"),
        "Deprecation Warning: Value 'sctp' of option transport is deprecated and might be removed in a future release, therefore it should not be used\n"
    );
}

#[test]
fn exported_setup_commands_omit_the_quorum_device_with_a_warning() {
    let home = TestDir::new();
    let file = "--corosync_conf=new.conf";
    let made = home.pcs_without_file(&format!(
        "cluster setup c n1 addr=1.0.0.1 transport knet link_mode=passive --no-cluster-uuid {file}"
    ));
    assert_eq!(made, "");
    home.pcs_without_file(&format!("quorum device add model net host=q algorithm=lms {file}"));
    let shown = home.pcs_without_file(&format!("cluster config --output-format=cmd {file}"));
    assert!(shown.contains("  knet \\\n      link_mode=passive \\\n    crypto"), "{shown}");
    assert!(shown.contains("Warning: Quorum device configuration detected"), "{shown}");
}

#[test]
fn corosync_prints_its_version_and_checks_a_file_but_starts_nothing() {
    let home = TestDir::new();
    let corosync = |options: &str| home.tool(&format!("corosync {options}"), &[]);
    assert!(corosync("-v").starts_with("Corosync Cluster Engine, version '3.1.9'\n"));
    let refused = corosync("-f");
    assert!(refused.contains("pcs cluster start") && refused.ends_with("exit 1\n"), "{refused}");

    let missing = corosync("-t");
    assert!(missing.contains("cannot read") && missing.ends_with("exit 8\n"), "{missing}");
    let nodes = "nodelist {\nnode {\nnodeid: 1\nring0_addr: a\n}\n}\n";
    let quorum = "quorum {\nprovider: corosync_votequorum\n}\n";
    home.write("etc/corosync/corosync.conf", &format!("totem {{\nversion: 2\n}}\n{nodes}{quorum}"));
    assert_eq!(corosync("-t"), "");
    home.write("wrong.conf", &format!("totem {{\n}}\n{nodes}{quorum}"));
    assert_eq!(corosync("-t -c wrong.conf"), "wrong.conf:1: totem lacks 'version: 2'\nexit 8\n");
    home.write("odd.conf", &format!("totem {{\nversion: 2\n}}\n{nodes}"));
    let warned = corosync("-t -c odd.conf");
    assert!(warned.starts_with("warning: odd.conf: ") && !warned.contains("exit"), "{warned}");
}
