//! Tests the parsers of the commands on hosts, which the recorded cases of `pcs` cover least.

use crate::Action;
use crate::syntax::{Arguments, ParseError, find};

fn parse(line: &str) -> Result<Action, String> {
    let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
    let arguments = Arguments::parse(&words).unwrap();
    let parsed = find(&arguments.words).unwrap().parse(&arguments, &mut || None, &mut Vec::new());
    parsed.map_err(|error| match error {
        ParseError::Text(text) => text,
        other => format!("{other:?}"),
    })
}

#[test]
fn setup_arguments_are_parsed_into_nodes_links_and_options() {
    let line = "cluster setup c n1 addr=10.0.0.1 addr=10.1.0.1 n2 transport knet link_mode=active \
        link link_priority=1 link linknumber=1 crypto hash=sha1 cipher=aes128 totem token=1000 \
        quorum wait_for_all=1";
    let Ok(Action::ClusterSetup(setup)) = parse(line) else { panic!("{line}") };
    let setup = setup.settings();
    assert_eq!(setup.name, "c");
    assert_eq!(setup.nodes[0].addresses, ["10.0.0.1", "10.1.0.1"]);
    assert!(setup.nodes[1].addresses.is_empty());
    assert_eq!(setup.links.len(), 2);
    assert_eq!(setup.crypto[0].0, "cipher", "options are written in order");
    assert_eq!(setup.totem, [("token".to_owned(), "1000".to_owned())]);
    assert_eq!(setup.quorum.len(), 1);
}

#[test]
fn a_host_uses_its_given_addresses_or_else_its_name() {
    let line = "host auth n1 n2 addr=10.0.0.2 addr=[fe80::2]:3000 n3 addr=fe80::3";
    let Ok(Action::HostAuthenticate(auth)) = parse(line) else { panic!("{line}") };
    let shown = auth.hosts.iter().map(|host| {
        let all = host.destinations().unwrap();
        Vec::from_iter(all.iter().map(|one| format!("{} {}", one.addr, one.port))).join(", ")
    });
    assert_eq!(Vec::from_iter(shown), ["n1 2224", "10.0.0.2 2224, fe80::2 3000", "fe80::3 2224"]);
}

#[test]
fn mistakes_in_the_arguments_of_hosts_are_named() {
    for (line, error) in [
        ("cluster setup c n1 port=3", "Unknown options 'port' for node 'n1'"),
        ("cluster setup c n1 n1", "Node name 'n1' defined multiple times"),
        ("cluster setup c n1 transport", "Transport type not defined"),
        ("cluster setup c n1 totem token=1 quorum totem", "'totem' cannot be used more than once"),
        ("cluster setup c n1 totem token", "missing value of 'token' option"),
        (
            "cluster setup c n1 totem token=1 token=2",
            "duplicate option 'token' with different values '1' and '2'",
        ),
        ("host auth n1 addr=n1:0", "Invalid port number '0', use 1..65535"),
        ("host auth n1 port=3", "Unknown options 'port' for host 'n1'"),
        ("host auth n1 n1", "Host name 'n1' defined multiple times"),
    ] {
        assert_eq!(parse(line).unwrap_err(), error);
    }
    assert!(parse("cluster setup c").is_err() && parse("cluster setup").is_err());
}

#[test]
fn an_option_requires_a_value_in_all_commands_or_in_none() {
    let all: std::collections::BTreeMap<_, _> = crate::syntax::long_options().collect();
    for (option, takes_value) in crate::syntax::long_options() {
        assert_eq!(all[option], takes_value, "{option}");
    }
}
