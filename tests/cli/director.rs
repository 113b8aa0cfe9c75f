//! Tests `pcs director`, which configures load balancers.

use crate::home::TestDir;

const WEB: &str = "director create web 10.0.0.100:80 scheduler=wlc forward=nat server=10.0.0.11 \
                   server=10.0.0.12,weight=2 check=http:/health nic=lo cidr_netmask=32";

/// Returns a test directory, or skips the test: without `nft`, a new director is refused.
fn home_with_nftables() -> Option<TestDir> {
    if !admin::director::has_nftables() {
        crate::skipping::skip("`nft` is not installed; on Debian: apt-get install nftables");
        return None;
    }
    Some(TestDir::new())
}

#[test]
fn a_director_and_its_address_are_resources_of_one_group() {
    let Some(home) = home_with_nftables() else { return };
    home.assert_silent(&[WEB]);
    assert_eq!(home.pcs("resource group list"), "web-group: web web-ip\n");
    assert_eq!(
        home.pcs("director config --output-format=cmd"),
        "pcs director create web 10.0.0.100:80 server=10.0.0.11 server=10.0.0.12,weight=2 check=http:/health \
         forward=nat scheduler=wlc\n"
    );
    // Add a second service on the same address.
    home.assert_silent(&["director create tls 10.0.0.100:443 server=10.0.0.11"]);
    assert_eq!(home.pcs("resource group list"), "web-group: web tls web-ip\n");
    let output = home.pcs("director delete web");
    assert!(!output.contains("Error"), "{output}");
    assert_eq!(home.pcs("resource group list"), "web-group: tls web-ip\n");
}

#[test]
fn a_drained_server_is_remembered_by_its_name() {
    let Some(home) = home_with_nftables() else { return };
    home.assert_silent(&[WEB, "director drain web 10.0.0.12", "director drain web 10.0.0.11"]);
    assert!(home.pcs("director config").contains("drained='10.0.0.12 10.0.0.11'"));
    home.assert_silent(&["director enable web 10.0.0.12", "director enable web 10.0.0.11"]);
    assert!(!home.pcs("director config").contains("drained"));
    let output = home.pcs("director drain web 10.0.0.13");
    assert!(
        output.contains("no server '10.0.0.13'; its servers are: 10.0.0.11, 10.0.0.12"),
        "{output}"
    );
}

#[test]
fn an_invalid_director_command_is_refused_and_changes_nothing() {
    let home = TestDir::new();
    let before = home.document();
    for (line, output) in [
        ("director create web 10.0.0.100 server=10.0.0.11", "write 10.0.0.100:80"),
        ("director create web 10.0.0.100:80", "server: at least one server is required"),
        (
            "director create web 10.0.0.100:80 server=10.0.0.11 scheduler=sed",
            "scheduler=sed needs the kernel's",
        ),
        (
            "director create web 10.0.0.100:80 server=10.0.0.11 colour=red",
            "Unknown option 'colour'",
        ),
        ("director drain web 10.0.0.11", "there is no director 'web'"),
        (
            "director create web 10.0.0.11:80 server=10.0.0.11",
            "is also the address of a real server",
        ),
        ("director create web [fd00::1]:80 server=fd00::2 sorry=10.0.0.1:80", "IPv4 and IPv6"),
        (
            "director create web 10.0.0.100:80 server=10.0.0.11 check=http://a.org/",
            "virtualhost=a.org",
        ),
        ("director create web 10.0.0.100:80 server=10.0.0.11 interval=0", "longer than 0"),
        ("director statsu", "no command 'statsu'; its commands are: status, "),
        ("director list", "no command 'list'; its commands are: status, "),
        ("director server append web 10.0.0.11", "no command 'append'; its commands are: add, "),
    ] {
        let text = home.pcs(line);
        assert!(text.contains(output) && text.contains("exit 1"), "{line}: {text}");
    }
    assert_eq!(home.document(), before);
}

#[test]
fn an_address_that_a_node_or_another_director_has_is_refused() {
    let Some(home) = home_with_nftables() else { return };
    home.write(
        "etc/corosync/corosync.conf",
        "totem {\n version: 2\n cluster_name: c\n transport: knet\n}\nnodelist {\n node {\n  ring0_addr: 10.0.0.1\n  \
         name: ser1\n  nodeid: 1\n }\n}\nquorum {\n provider: corosync_votequorum\n}\n",
    );
    let of_node = "director create own 10.0.0.1:80 server=10.0.0.11";
    let output = home.pcs(of_node);
    assert!(output.contains("Error: 10.0.0.1 is the address of node 'ser1'"), "{output}");
    assert!(output.contains("use --force to override") && output.contains("exit 1"), "{output}");
    let output = home.pcs(&format!("{of_node} --force"));
    assert!(
        output.contains("Warning: 10.0.0.1 is the address") && !output.contains("exit 1"),
        "{output}"
    );
    let output = home.pcs("resource create ip ocf:heartbeat:IPaddr2 ip=10.0.0.1 --force");
    assert!(output.contains("Warning: 10.0.0.1 is the address of node 'ser1'"), "{output}");

    home.assert_silent(&[WEB]);
    let output = home.pcs("director create other 10.0.0.100:80 server=10.0.0.13");
    assert!(output.contains("director 'web' already uses 10.0.0.100:80"), "{output}");
    home.assert_silent(&["director create other 10.0.0.100:80 server=10.0.0.13 protocol=udp"]);
    let output = home.pcs("resource update other protocol=tcp");
    assert!(output.contains("director 'web' already uses 10.0.0.100:80"), "{output}");
}

#[test]
fn an_update_that_would_stop_the_service_is_refused() {
    let Some(home) = home_with_nftables() else { return };
    home.assert_silent(&[WEB, "director create tls 10.0.0.100:443 server=10.0.0.11"]);
    let before = home.document();
    let output = home.pcs("resource update web check=tpc");
    assert!(output.contains("unknown check 'tpc'") && output.contains("exit 1"), "{output}");
    assert_eq!(home.document(), before);
    // A misconfigured director must not hide the status of the others.
    home.pcs("resource update web check=tpc --force");
    let output = home.pcs("director status");
    assert!(output.contains("its parameters are invalid: check: unknown check 'tpc'"), "{output}");
    assert!(output.contains("tls (10.0.0.100:443) does not run\n  server "), "{output}");
    assert!(output.ends_with("exit 1\n"), "{output}");
}

#[test]
fn servers_are_added_and_removed_by_their_names() {
    let Some(home) = home_with_nftables() else { return };
    home.assert_silent(&[
        WEB,
        "director server add web 10.0.0.13,weight=3 10.0.0.11:81",
        "director drain web 10.0.0.12",
        "director server remove web 10.0.0.12 10.0.0.11:81",
    ]);
    let configured = home.pcs("director config --output-format=cmd");
    assert!(configured.contains(" server=10.0.0.11 server=10.0.0.13,weight=3 "), "{configured}");
    assert!(!configured.contains("drained"), "{configured}");
    for (line, output) in [
        ("director server add web 10.0.0.13", "10.0.0.13 is listed twice"),
        (
            "director server remove web 10.0.0.12",
            "no server '10.0.0.12'; its servers are: 10.0.0.11, ",
        ),
        ("director server remove web 10.0.0.11 10.0.0.13", "would have no server left"),
    ] {
        let text = home.pcs(line);
        assert!(text.contains(output) && text.contains("exit 1"), "{line}: {text}");
    }
}

#[test]
fn a_server_is_matched_by_name_before_address() {
    let Some(home) = home_with_nftables() else { return };
    home.assert_silent(&[
        WEB,
        "director server add web 10.0.0.11:81",
        "director drain web 10.0.0.11",
    ]);
    assert!(home.pcs("director config").contains("drained=10.0.0.11"));
    home.assert_silent(&["director drain web 10.0.0.11:81"]);
    assert!(home.pcs("director config").contains("drained='10.0.0.11 10.0.0.11:81'"));
}

#[test]
fn an_unusable_setting_does_not_block_other_changes() {
    let Some(home) = home_with_nftables() else { return };
    home.assert_silent(&[WEB]);
    let output = home.pcs("resource update web interval=0");
    assert!(output.contains("longer than 0") && output.contains("exit 1"), "{output}");
    home.pcs("resource update web interval=0 --force");
    let output = home.pcs("director drain web 10.0.0.11");
    assert!(!output.contains("exit 1"), "{output}");
    assert!(home.pcs("director config").contains("drained=10.0.0.11"));
}

#[test]
fn a_fwmark_can_be_used_once_per_address_family() {
    let Some(home) = home_with_nftables() else { return };
    home.assert_silent(&[
        "director create four fwmark:7 server=10.0.0.11",
        "director create six fwmark:7 server=fd00::11",
    ]);
    let output = home.pcs("director create other fwmark:7 server=10.0.0.12");
    assert!(output.contains("director 'four' already uses fwmark:7"), "{output}");
}

#[test]
fn deleting_a_director_keeps_only_the_addresses_that_others_use() {
    for (own, other, is_kept) in [
        ("10.0.0.1:80", "10.0.0.10:80", false),
        ("10.0.0.1:80", "110.0.0.1:80", false),
        ("10.0.0.1:80", "10.0.0.1:443", true),
        ("[fd00::1]:80", "[fd00::10]:80", false),
        ("[fd00::1]:80", "[FD00:0::1]:443", true),
    ] {
        let Some(home) = home_with_nftables() else { return };
        let server = if own.starts_with('[') { "fd00::99" } else { "10.0.0.99" };
        for (id, address) in [("web", own), ("other", other)] {
            let output = home.pcs(&format!("director create {id} {address} server={server}"));
            assert!(!output.contains("Error"), "{output}");
        }
        let output = home.pcs("director delete web");
        assert_eq!(home.document().contains(r#"id="web-ip""#), is_kept, "{other}: {output}");
    }
}

#[test]
fn only_a_group_of_new_resources_without_a_default_gets_a_stickiness() {
    let address = "resource create ip ocf:heartbeat:IPaddr2 ip=10.0.0.100";
    for (before, is_sticky) in [
        ("resource defaults update priority=1", true),
        ("resource defaults update resource-stickiness=0", false),
        (address, false),
        (&format!("{address} --group web-group"), false),
    ] {
        let Some(home) = home_with_nftables() else { return };
        home.pcs(before);
        home.assert_silent(&[WEB]);
        let group = home.pcs("resource config web-group");
        assert_eq!(group.contains("resource-stickiness=1"), is_sticky, "{before}: {group}");
    }
}
