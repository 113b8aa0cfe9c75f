//! Tests `pcs director`, which configures load balancers.

use crate::home::Home;

const WEB: &str = "director create web 10.0.0.100:80 scheduler=wlc forward=nat server=10.0.0.11 \
                   server=10.0.0.12,weight=2 check=http:/health nic=lo cidr_netmask=32";

#[test]
fn a_director_and_its_address_are_resources_of_one_group() {
    let home = Home::new();
    home.quietly(&[WEB]);
    assert_eq!(home.pcs("resource group list"), "web-group: web web-ip\n");
    assert_eq!(
        home.pcs("director config --output-format=cmd"),
        "pcs director create web 10.0.0.100:80 server=10.0.0.11 server=10.0.0.12,weight=2 check=http:/health \
         forward=nat scheduler=wlc\n"
    );
    // Add a second service on the same address.
    home.quietly(&["director create tls 10.0.0.100:443 server=10.0.0.11"]);
    assert_eq!(home.pcs("resource group list"), "web-group: web tls web-ip\n");
    let said = home.pcs("director delete web");
    assert!(!said.contains("Error"), "{said}");
    assert_eq!(home.pcs("resource group list"), "web-group: tls web-ip\n");
}

#[test]
fn a_drained_server_is_remembered_by_its_name() {
    let home = Home::new();
    home.quietly(&[WEB, "director drain web 10.0.0.12", "director drain web 10.0.0.11"]);
    assert!(home.pcs("director config").contains("drained='10.0.0.12 10.0.0.11'"));
    home.quietly(&["director enable web 10.0.0.12", "director enable web 10.0.0.11"]);
    assert!(!home.pcs("director config").contains("drained"));
    let said = home.pcs("director drain web 10.0.0.13");
    assert!(said.contains("no server '10.0.0.13', but: 10.0.0.11, 10.0.0.12"), "{said}");
}

#[test]
fn what_cannot_be_is_refused_with_a_sentence_and_changes_nothing() {
    let home = Home::new();
    let before = home.document();
    for (line, said) in [
        ("director create web 10.0.0.100 server=10.0.0.11", "write 10.0.0.100:80"),
        ("director create web 10.0.0.100:80", "server: there must be at least one"),
        (
            "director create web 10.0.0.100:80 server=10.0.0.11 scheduler=sed",
            "scheduler=sed needs the kernel's",
        ),
        (
            "director create web 10.0.0.100:80 server=10.0.0.11 colour=red",
            "Unknown option 'colour'",
        ),
        ("director drain web 10.0.0.11", "there is no director 'web'"),
        ("director create web 10.0.0.11:80 server=10.0.0.11", "is the address of a real server"),
        ("director create web [fd00::1]:80 server=fd00::2 sorry=10.0.0.1:80", "IPv4 and IPv6"),
        (
            "director create web 10.0.0.100:80 server=10.0.0.11 check=http://a.org/",
            "virtualhost=a.org",
        ),
        ("director create web 10.0.0.100:80 server=10.0.0.11 interval=0", "longer than 0"),
        ("director statsu", "no command 'statsu', but: status, "),
        ("director list", "no command 'list', but: status, "),
        ("director server append web 10.0.0.11", "no command 'append', but: add, "),
    ] {
        let text = home.pcs(line);
        assert!(text.contains(said) && text.contains("exit 1"), "{line}: {text}");
    }
    assert_eq!(home.document(), before);
}

#[test]
fn an_address_that_a_node_or_another_director_has_is_refused() {
    let home = Home::new();
    home.write(
        "etc/corosync/corosync.conf",
        "totem {\n version: 2\n cluster_name: c\n transport: knet\n}\nnodelist {\n node {\n  ring0_addr: 10.0.0.1\n  \
         name: ser1\n  nodeid: 1\n }\n}\nquorum {\n provider: corosync_votequorum\n}\n",
    );
    let of_node = "director create own 10.0.0.1:80 server=10.0.0.11";
    let said = home.pcs(of_node);
    assert!(said.contains("Error: 10.0.0.1 is the address of node 'ser1'"), "{said}");
    assert!(said.contains("use --force to override") && said.contains("exit 1"), "{said}");
    let said = home.pcs(&format!("{of_node} --force"));
    assert!(
        said.contains("Warning: 10.0.0.1 is the address") && !said.contains("exit 1"),
        "{said}"
    );
    let said = home.pcs("resource create ip ocf:heartbeat:IPaddr2 ip=10.0.0.1 --force");
    assert!(said.contains("Warning: 10.0.0.1 is the address of node 'ser1'"), "{said}");

    home.quietly(&[WEB]);
    let said = home.pcs("director create other 10.0.0.100:80 server=10.0.0.13");
    assert!(said.contains("director 'web' has 10.0.0.100:80 already"), "{said}");
    home.quietly(&["director create other 10.0.0.100:80 server=10.0.0.13 protocol=udp"]);
    let said = home.pcs("resource update other protocol=tcp");
    assert!(said.contains("director 'web' has 10.0.0.100:80 already"), "{said}");
}

#[test]
fn an_update_that_would_stop_the_service_is_refused() {
    let home = Home::new();
    home.quietly(&[WEB, "director create tls 10.0.0.100:443 server=10.0.0.11"]);
    let before = home.document();
    let said = home.pcs("resource update web check=tpc");
    assert!(said.contains("`tpc` is no check") && said.contains("exit 1"), "{said}");
    assert_eq!(home.document(), before);
    // A misconfigured director must not hide the status of the others.
    home.pcs("resource update web check=tpc --force");
    let said = home.pcs("director status");
    assert!(said.contains("its parameters are wrong: check: `tpc` is no check"), "{said}");
    assert!(said.contains("tls (10.0.0.100:443) does not run\n  server "), "{said}");
    assert!(said.ends_with("exit 1\n"), "{said}");
}

#[test]
fn servers_are_added_and_removed_by_their_names() {
    let home = Home::new();
    home.quietly(&[
        WEB,
        "director server add web 10.0.0.13,weight=3 10.0.0.11:81",
        "director drain web 10.0.0.12",
        "director server remove web 10.0.0.12 10.0.0.11:81",
    ]);
    let configured = home.pcs("director config --output-format=cmd");
    assert!(configured.contains(" server=10.0.0.11 server=10.0.0.13,weight=3 "), "{configured}");
    assert!(!configured.contains("drained"), "{configured}");
    for (line, said) in [
        ("director server add web 10.0.0.13", "10.0.0.13 is there twice"),
        ("director server remove web 10.0.0.12", "no server '10.0.0.12', but: 10.0.0.11, "),
        ("director server remove web 10.0.0.11 10.0.0.13", "would have no server left"),
    ] {
        let text = home.pcs(line);
        assert!(text.contains(said) && text.contains("exit 1"), "{line}: {text}");
    }
}

#[test]
fn a_server_is_meant_by_its_name_before_its_address() {
    let home = Home::new();
    home.quietly(&[WEB, "director server add web 10.0.0.11:81", "director drain web 10.0.0.11"]);
    assert!(home.pcs("director config").contains("drained=10.0.0.11"));
    home.quietly(&["director drain web 10.0.0.11:81"]);
    assert!(home.pcs("director config").contains("drained='10.0.0.11 10.0.0.11:81'"));
}

#[test]
fn a_setting_of_no_use_is_in_the_way_of_nothing_else() {
    let home = Home::new();
    home.quietly(&[WEB]);
    let said = home.pcs("resource update web interval=0");
    assert!(said.contains("longer than 0") && said.contains("exit 1"), "{said}");
    home.pcs("resource update web interval=0 --force");
    let said = home.pcs("director drain web 10.0.0.11");
    assert!(!said.contains("exit 1"), "{said}");
    assert!(home.pcs("director config").contains("drained=10.0.0.11"));
}

#[test]
fn a_mark_can_be_that_of_ipv4_and_that_of_ipv6() {
    let home = Home::new();
    home.quietly(&[
        "director create four fwmark:7 server=10.0.0.11",
        "director create six fwmark:7 server=fd00::11",
    ]);
    let said = home.pcs("director create other fwmark:7 server=10.0.0.12");
    assert!(said.contains("director 'four' has fwmark:7 already"), "{said}");
}
