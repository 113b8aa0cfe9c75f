//! Tests for reading and rejecting `corosync.conf` files.

use super::*;

fn file(totem: &str, nodes: &str, quorum: &str) -> String {
    format!(
        "totem {{\n    version: 2\n    cluster_name: my\n{totem}}}\nnodelist {{\n{nodes}}}\n\
         quorum {{\n    provider: corosync_votequorum\n{quorum}}}\n"
    )
}

fn node(id: u32) -> String {
    format!(
        "node {{\nring0_addr: 10.0.0.{id}\nring1_addr: 10.0.1.{id}\nname: n{id}\nnodeid: {id}\n}}\n"
    )
}

fn read(text: &str) -> Conf {
    load(text, "corosync.conf").unwrap()
}

#[track_caller]
fn refused(text: &str, expect: &str) {
    let error = load(text, "corosync.conf").expect_err("the file was taken").to_string();
    assert_eq!(error, expect);
}

#[test]
fn a_usual_file_is_read_with_its_defaults() {
    let conf = read(&file("", &(node(1) + &node(2)), "two_node: 1\n"));
    assert_eq!(conf.totem.transport, Transport::Knet);
    assert_eq!(conf.nodes.len(), 2);
    assert_eq!(conf.nodes[&NodeId(2)].addresses[&1], "10.0.1.2");
    assert_eq!(conf.nodes[&NodeId(2)].votes, 1);
    assert!(conf.quorum.two_node);
    assert_eq!(conf.quorum.wait_for_all, None);
    assert_eq!((conf.port(0), conf.port(1)), (5405, 5406));
    assert_eq!(conf.links(), [0, 1]);
    assert_eq!(conf.warnings, []);
}

#[test]
fn a_vote_count_that_could_overflow_is_refused() {
    let many = node(1).replace("nodeid: 1", "nodeid: 1\nquorum_votes: 4294967295");
    let error = load(file("", &(many + &node(2)), ""), "corosync.conf").unwrap_err().to_string();
    assert!(error.contains("quorum_votes is '4294967295', but must be"), "{error}");
}

#[test]
fn the_token_of_the_file_wins_and_its_coefficient_counts_only_when_given() {
    let nodes = (1..=4).map(node).collect::<String>();
    assert_eq!(read(&file("", &nodes, "")).token_ms(3000), 3000);
    assert_eq!(read(&file("token: 1500\n", &nodes, "")).token_ms(3000), 1500);
    let conf = read(&file("token: 1500\ntoken_coefficient: 100\n", &nodes, ""));
    assert_eq!(conf.token_ms(3000), 1700);
}

#[test]
fn link_ports_come_from_the_interfaces_or_count_up_from_5405() {
    let conf = read(&file(
        "interface {\nlinknumber: 0\nmcastport: 6000\n}\ninterface {\nlinknumber: 2\nmcastport: \
         7000\n}\n",
        &node(1),
        "",
    ));
    assert_eq!((conf.port(0), conf.port(1), conf.port(2)), (6000, 5406, 7000));
}

#[test]
fn this_machine_is_found_by_name_short_name_long_name_or_address() {
    let conf = read(&file(
        "",
        &(node(1)
            + "node {\nring0_addr: 10.0.0.2\nname: b.example.org\nnodeid: 2\n}\n"
            + "node {\nring0_addr: storage-b\nname: c\nnodeid: 3\n}\n"),
        "",
    ));
    let lookup = |name: &str| match name {
        "storage-b" => vec!["10.7.0.2".parse().unwrap()],
        _ => Vec::new(),
    };
    let found =
        |host: &str, local: &[IpAddr]| conf.local_node(host, local, lookup).map(|node| node.id.0);
    assert_eq!(found("n1", &[]), Some(1));
    assert_eq!(found("n1.example.org", &[]), Some(1));
    assert_eq!(found("b", &[]), Some(2));
    assert_eq!(found("b.example.org.lan", &[]), Some(2), "a.b.c is tried as a.b, too");
    assert_eq!(found("other", &["10.7.0.2".parse().unwrap()]), Some(3), "by the address of a name");
    assert_eq!(found("other", &["10.0.1.1".parse().unwrap()]), Some(1));
    assert_eq!(found("other", &[]), None);
}

#[test]
fn a_misspelled_key_is_refused_and_an_unknown_key_is_kept() {
    refused(
        &file("tokn: 1000\n", &node(1), ""),
        "corosync.conf:4: unknown key 'tokn' in section 'totem'; did you mean 'token'?",
    );
    let text = file("frobnicate: yes\n", &node(1), "");
    let conf = read(&text);
    assert_eq!(
        conf.warnings[0].in_file("corosync.conf"),
        "corosync.conf:4: unknown key 'frobnicate' in section 'totem' is ignored"
    );
    assert!(conf.document.to_string().contains("    frobnicate: yes\n"));
    refused(
        &(file("", &node(1), "") + "loging {\n}\n"),
        "corosync.conf:16: unknown section 'loging' in this file; did you mean 'logging'?",
    );
    refused(
        "version: 2\n",
        "corosync.conf: there is no section 'totem'; make the file with 'pcs cluster setup'\n\
         corosync.conf:1: 'version' is outside of any section; it belongs in section \
         'totem'",
    );
}

#[test]
fn a_token_that_cannot_work_is_replaced_with_a_warning() {
    for ms in [1, 100, 149] {
        let conf = read(&file(&format!("token: {ms}\n"), &node(1), ""));
        assert_eq!(conf.token_ms(3000), 1000);
        let warning = conf.warnings[0].in_file("corosync.conf");
        assert!(warning.contains(&format!("a totem token of {ms} ms cannot work")), "{warning}");
        assert!(warning.contains("uses 1000 ms instead"), "{warning}");
    }
    assert_eq!(read(&file("token: 150\n", &node(1), "")).token_ms(3000), 150);
}

#[test]
fn an_invalid_value_is_refused_with_the_allowed_values() {
    refused(
        &file("token: abc\n", &node(1), ""),
        "corosync.conf:4: token is 'abc', but must be a whole number from 0 to 4294967295",
    );
    refused(
        &file("transport: knt\n", &node(1), ""),
        "corosync.conf:4: transport is 'knt', but must be 'knet', 'udp' or 'udpu'; did you mean \
         'knet'?",
    );
    refused(
        &file("", &node(1), "two_node: yes\n"),
        "corosync.conf:15: two_node is 'yes', but must be 1 or 0; did you mean 1?",
    );
    refused(
        &file("clear_node_high_bit: 1\n", &node(1), ""),
        "corosync.conf:4: clear_node_high_bit is '1', but must be 'yes' or 'no'; did you mean \
         'yes'?",
    );
    refused(
        "totem {\nversion: 1\n}\nnodelist {\nnode {\nring0_addr: a\nnodeid: 1\n}\n}\n",
        "corosync.conf:2: version is '1', but must be 2",
    );
}

#[test]
fn duplicate_or_incomplete_nodes_are_refused() {
    refused(
        &file("", &(node(1) + &node(1)), ""),
        "corosync.conf:12: nodeid 1 is also used by the node at line 6; give each node its own",
    );
    refused(
        &file("", &(node(1) + "node {\nring0_addr: 10.0.0.1\nnodeid: 2\n}\n"), ""),
        "corosync.conf:12: address 10.0.0.1 is also used by the node at line 6; give each node its own",
    );
    refused(
        &file("", "node {\nring0_addr: a\n}\n", ""),
        "corosync.conf:6: this node has no nodeid; give each node its own, as in 'nodeid: 1'",
    );
    refused(
        &file("", "node {\nnodeid: 3\nring1_addr: a\n}\n", ""),
        "corosync.conf:6: node 3 has no ring0_addr, so it needs a name and 'transport: knet'",
    );
    refused(
        &file("", "node {\nnodeid: 3\n}\n", ""),
        "corosync.conf:6: node 3 has no address; add 'ring0_addr: ADDRESS'",
    );
    refused(
        &file("transport: udpu\n", &node(1), ""),
        "corosync.conf:7: node 1 has 2 links, but transport udpu supports only one; use 'transport: knet'",
    );
    refused(
        "totem {\nversion: 2\n}\n",
        "corosync.conf: there are no nodes; add 'nodelist { node { … } }' or make the file with \
         'pcs cluster setup'",
    );
}

#[test]
fn the_quorum_section_is_read_and_its_contradictions_are_named() {
    let nodes = node(1) + &node(2) + &node(3);
    let conf = read(&file(
        "",
        &nodes,
        "wait_for_all: 0\nlast_man_standing: 1\nauto_tie_breaker: 1\nauto_tie_breaker_node: 3 1\n",
    ));
    assert_eq!(conf.quorum.wait_for_all, Some(false));
    assert_eq!(conf.quorum.last_man_standing_window_ms, 10_000);
    assert_eq!(conf.quorum.auto_tie_breaker, Some(TieBreaker::Listed(vec![NodeId(3), NodeId(1)])));
    let conf = read(&file("", &nodes, "two_node: 1\n"));
    assert_eq!(conf.warnings[0].text, "two_node has no effect: the cluster has 3 votes, not 2");
    refused(
        &file("", &nodes, "auto_tie_breaker: 1\nauto_tie_breaker_node: 9\n"),
        "corosync.conf:28: '9' in auto_tie_breaker_node is not a node; use lowest, highest \
         or node IDs",
    );
}

#[test]
fn repeated_sections_are_merged_and_keys_are_case_insensitive() {
    let conf = read(
        "Totem {\nVersion: 2\ntoken: 1000\n}\ntotem {\nTOKEN: 2000\ntransport: UDPU\n}\n\
         nodelist {\nnode {\nring0_addr: 10.0.0.1\nnodeid: 1\n}\n}\n\
         NodeList {\nNode {\nRing0_Addr: 10.0.0.2\nNodeID: 2\n}\n}\n\
         quorum {\nprovider: Corosync_VoteQuorum\ntwo_node: 1\n}\n",
    );
    assert_eq!((conf.totem.token_ms, conf.totem.transport), (Some(2000), Transport::Udpu));
    assert_eq!(conf.nodes.len(), 2);
    assert!(conf.quorum.two_node);
    assert_eq!(conf.warnings, []);
}

#[test]
fn a_missing_nodeid_is_derived_from_the_address_as_in_corosync() {
    let nodes = "node {\nring0_addr: 192.168.1.1\n}\nnode {\nring0_addr: 192.168.1.2\n}\n";
    let ids = |totem: &str| read(&file(totem, nodes, "")).nodes.into_keys().collect::<Vec<_>>();
    assert_eq!(ids("transport: udpu\n"), [NodeId(0xc0a8_0101), NodeId(0xc0a8_0102)]);
    let cleared = ids("transport: udp\nclear_node_high_bit: yes\n");
    assert_eq!(cleared, [NodeId(0x40a8_0101), NodeId(0x40a8_0102)]);
}

#[test]
fn the_family_of_addresses_has_the_default_of_its_transport() {
    let one = "node {\nring0_addr: a\nnodeid: 1\n}\n";
    for (totem, expect) in [
        ("", IpVersion::V6ThenV4),
        ("transport: udpu\n", IpVersion::V6ThenV4),
        ("transport: udp\n", IpVersion::V4),
        ("transport: udp\nip_version: ipv6\n", IpVersion::V6),
    ] {
        assert_eq!(read(&file(totem, one, "")).totem.ip_version, expect, "{totem}");
    }
}

#[test]
fn an_obsolete_corosync_1_top_level_key_gets_one_warning() {
    let conf = read(&("compatibility: whitetank\n".to_owned() + &file("", &node(1), "")));
    let [warning] = &conf.warnings[..] else { panic!("{:?}", conf.warnings) };
    assert_eq!(warning.text, "'compatibility' has no effect; remove the line");
}

#[test]
fn more_nodes_than_a_heartbeat_can_name_are_refused() {
    let nodes = |count: u32| (1..=count).map(node).collect::<String>();
    assert_eq!(read(&file("", &nodes(32), "")).nodes.len(), 32);
    refused(
        &file("", &nodes(33), ""),
        "corosync.conf:5: there are 33 nodes, but a cluster has 32 at most",
    );
}

#[test]
fn a_file_without_a_provider_for_votes_is_warned_of() {
    let nodes = node(1) + &node(2) + &node(3);
    for quorum in ["", "quorum {\n}\n"] {
        let conf = read(&format!("totem {{\nversion: 2\n}}\nnodelist {{\n{nodes}}}\n{quorum}"));
        let [warning] = &conf.warnings[..] else { panic!("{:?}", conf.warnings) };
        assert!(warning.text.contains("lacks 'provider: corosync_votequorum'"), "{warning:?}");
    }
}

#[test]
fn the_digest_covers_only_settings_that_all_nodes_must_share() {
    let one = read(&file("", &node(1), ""));
    assert_eq!(one.digest(), read(&file("# a note\ntoken: 5000\n", &node(1), "")).digest());
    assert_ne!(one.digest(), read(&file("", &(node(1) + &node(2)), "")).digest());
    assert_ne!(one.digest(), read(&file("", &node(1), "expected_votes: 2\n")).digest());
}
