//! Tests of importing the files of a keepalived pair.

use crate::{Facts, Plan, Source};

/// Imports one file for each of `ser1` and `ser2`, and the script `watch.sh`. A `;` in a file stands
/// for a line break.
fn pair(files: [&str; 2], script: &str) -> Plan {
    let source = |name: &str, node: Option<&str>, text: String| Source {
        name: name.to_owned(),
        node: node.map(str::to_owned),
        bytes: text.into_bytes(),
    };
    let sources = [
        source("keepalived.conf", Some("ser1"), files[0].replace(';', "\n")),
        source("keepalived.conf", Some("ser2"), files[1].replace(';', "\n")),
        source("watch.sh", None, format!("#!/bin/sh\n{script}\n")),
    ];
    crate::import(&sources, &Facts::default())
}

fn instance(name: &str, interface: &str, router: u8, more: &str) -> String {
    format!("vrrp_instance {name} {{;interface {interface};virtual_router_id {router};{more};}};")
}

/// Returns the commands that contain `word`.
fn commands(plan: &Plan, word: &str) -> Vec<String> {
    let all = plan.steps.iter().map(|planned| planned.command_line().to_string());
    all.filter(|line| line.contains(word)).collect()
}

const WATCH: &str = "vrrp_script watch {;script /etc/keepalived/watch.sh;};";

#[test]
fn a_script_stays_the_check_and_must_not_depend_on_keepalived() {
    let more = "virtual_ipaddress {;192.0.2.50;};track_script {;watch;}";
    let file = format!("{WATCH}{}", instance("DB", "eth0", 7, more));
    for (script, is_refused) in [
        ("mysql -e 'select 1'", false),
        ("pidof nginx || systemctl restart nginx", false),
        ("mysql -e 'select 1' || systemctl stop keepalived", true),
        ("ping -c1 192.0.2.1 || killall keepalived", true),
    ] {
        let plan = pair([&file, &file], script);
        assert_eq!(commands(&plan, " group DB ").len(), 1, "{script}");
        assert_eq!(commands(&plan, "check command=/etc/keepalived/watch.sh ").len(), 1, "{script}");
        assert_eq!(commands(&plan, "check-watch ne 1").len(), 1, "{script}");
        assert_eq!(plan.is_incomplete(), is_refused, "{script}");
        let remark = "watch.sh:2: 'watch' refers to keepalived";
        assert_eq!(plan.remarks_text().contains(remark), is_refused, "{script}");
    }
}

#[test]
fn a_script_needs_no_interpreter_line_but_an_argument_does() {
    let more = "virtual_ipaddress {;192.0.2.50;};track_script {;watch;}";
    let watch =
        "vrrp_script watch {;script \"timeout 3 bash -e /opt/watch && test -e /opt/data\";};";
    let file = format!("{watch}{}", instance("DB", "eth0", 7, more)).replace(';', "\n");
    let source = |name: &str, text: &str| Source {
        name: name.to_owned(),
        node: None,
        bytes: text.as_bytes().to_vec(),
    };
    let (configuration, stop) = (source("keepalived.conf", &file), "pkill keepalived\n");
    let scripts = |text: &str| -> Vec<String> {
        let all = crate::scripts_of(&configuration).into_iter();
        all.filter(|script| script.is_script(text.as_bytes())).map(|script| script.path).collect()
    };
    assert_eq!(scripts(stop), ["/opt/watch"]);
    assert_eq!(scripts("\u{feff}#!/bin/sh\n"), ["/opt/watch", "/opt/data"]);
    assert_eq!(scripts("\x7fELF\0"), [""; 0]);

    let sources = [configuration.clone(), source("/opt/watch", stop)];
    let remarks = crate::import(&sources, &Facts::default()).remarks_text();
    assert!(remarks.contains("/opt/watch:1: 'watch' refers to keepalived"), "{remarks}");
}

#[test]
fn an_instance_without_an_address_runs_its_notify_scripts() {
    let more = "notify_master /usr/local/bin/claim;track_script {;watch;}";
    let file = |interface| format!("{WATCH}{}", instance("cloud", interface, 7, more));
    let plan = pair([&file("eth0"), &file("ens5")], "true");
    let remarks = plan.remarks_text();
    assert!(!plan.is_incomplete() && !remarks.contains("not tracked by any"), "{remarks}");
    assert_eq!(
        commands(&plan, "Dummy"),
        [
            "pcs resource create cloud-master ocf:pacemaker:Dummy op monitor interval=10s group cloud --future"
        ]
    );
    assert_eq!(commands(&plan, " notify_master=/usr/local/bin/claim ").len(), 1);
    assert_eq!(commands(&plan, "add Promoted cloud-state-clone with cloud ").len(), 1);
}

#[test]
fn a_link_local_address_counts_once_for_each_interface() {
    let own = |name, interface| instance(name, interface, 7, "virtual_ipaddress {;fe80::1/64;}");
    let (lan, dmz) = (own("lan", "eth0"), own("dmz", "eth1"));
    let both = |one: &str, other: &str| {
        let lines = format!("virtual_ipaddress {{;fe80::1/64 dev {one};fe80::1/64 dev {other};}}");
        instance("lan", "eth0", 7, &lines)
    };
    for [one, other] in [
        [format!("{lan}{dmz}"), format!("{dmz}{lan}")],
        [both("eth0", "eth1"), both("eth1", "eth0")],
    ] {
        let plan = pair([&one, &other], "true");
        assert!(!plan.is_incomplete(), "{}", plan.remarks_text());
        let addresses = commands(&plan, "fe80");
        let [first, second] = addresses.as_slice() else { panic!("{addresses:?}") };
        assert!(first.contains(" nic=eth0 ") && !first.ends_with(" --force"), "{first}");
        assert!(second.contains(" nic=eth1 ") && second.ends_with(" --force"), "{second}");
    }
    let twice =
        format!("{lan}{}", instance("again", "eth0", 8, "virtual_ipaddress {;fe80::1/64;}"));
    assert!(pair([&twice, &twice], "true").remarks_text().contains("fe80::1 already belongs"));
}

#[test]
fn a_virtual_server_for_all_ports_keeps_the_ports_of_its_checks() {
    for port in [" 0", ""] {
        let file = format!(
            "virtual_server 192.0.2.9{port} {{;protocol TCP;lb_kind DR;persistence_timeout 60;\
             real_server 192.0.2.1 0 {{;TCP_CHECK {{;connect_port 80;}};}};}}"
        );
        let plan = pair([&file, &file], "true");
        let wanted = " 192.0.2.9:0 server=192.0.2.1,checkport=80 check=tcp ";
        assert_eq!(commands(&plan, wanted).len(), 1, "{}", plan.to_text());
    }
}

#[test]
fn a_firewall_mark_is_not_taken_for_the_port_of_its_servers() {
    let file = "virtual_server fwmark 80 {;protocol TCP;lb_kind DR;\
                real_server 192.0.2.1 80 {;TCP_CHECK {;connect_timeout 3;};};}";
    let plan = pair([file, file], "true");
    let wanted = " fwmark:80 server=192.0.2.1,port=80 check=tcp ";
    assert_eq!(commands(&plan, wanted).len(), 1, "{}", plan.to_text());
}

#[test]
fn a_network_namespace_is_reported_as_a_known_key() {
    let address = instance("a", "eth0", 7, "virtual_ipaddress {;192.0.2.50;}");
    let file = format!("net_namespace blue;use_pid_dir;{address}");
    let plan = pair([&file, &file], "true");
    let remarks = plan.remarks_text();
    assert!(plan.is_incomplete() && !remarks.contains("unknown block"), "{remarks}");
    assert!(remarks.contains(":1: net_namespace: the commands set addresses"), "{remarks}");
}
