//! Tests how the section `quorum.device` is read.

use super::*;
use crate::{Conf, load};

fn conf(nodes: u32, device: &str) -> Conf {
    let nodes: String =
        (1..=nodes).map(|id| format!("node {{\nring0_addr: n{id}\nnodeid: {id}\n}}\n")).collect();
    let text = format!(
        "totem {{\nversion: 2\ncluster_name: c\n}}\nnodelist {{\n{nodes}}}\n\
         quorum {{\nprovider: corosync_votequorum\ndevice {{\n{device}\n}}\n}}\n"
    );
    load(text, "corosync.conf").expect("a device section never makes the file invalid")
}

fn with_net(nodes: u32, net: &str, rest: &str) -> Conf {
    conf(nodes, &format!("model: net\nnet {{\nhost: q\n{net}\n}}\n{rest}"))
}

fn device(conf: &Conf) -> &DeviceSettings {
    conf.quorum.device.as_ref().expect("a device")
}

#[test]
fn a_host_is_enough() {
    let conf = with_net(4, "", "");
    assert_eq!(device(&conf), &DeviceSettings { host: "q".into(), ..DeviceSettings::default() });
    assert_eq!(conf.warnings, []);
}

#[test]
fn an_empty_section_is_no_device_and_a_device_does_not_change_the_digest() {
    assert_eq!(conf(2, "").quorum.device, None);
    assert_eq!(conf(2, "").digest(), with_net(2, "", "").digest());
}

#[test]
fn lms_has_one_vote_less_than_the_nodes() {
    assert_eq!(device(&with_net(4, "algorithm: lms", "")).votes, 3);
    assert_eq!(device(&with_net(4, "algorithm: lms", "votes: 2")).votes, 2);
}

#[test]
fn the_times_of_the_heuristics_follow_those_of_the_device() {
    let rest = "timeout: 4000\nsync_timeout: 6000\nheuristics {\nmode: on\nexec_a: /bin/true\n}";
    let conf = with_net(2, "", rest);
    let found = &device(&conf).heuristics;
    assert_eq!((found.timeout_ms, found.sync_timeout_ms, found.interval_ms), (2000, 3000, 12_000));
    assert_eq!(found.mode, HeuristicsMode::On);
    let conf = with_net(2, "", "heuristics {\nmode: on\n}");
    assert_eq!(device(&conf).heuristics.mode, HeuristicsMode::Off);
}

#[test]
fn commands_are_split_at_unquoted_spaces() {
    let words = split_command(r#"sh  -c "a \"b\" \n" c\ d "" it's"#).expect("balanced quotes");
    assert_eq!(words, ["sh", "-c", r#"a "b" \n"#, "c d", "", "it's"]);
    assert_eq!(split_command("a \"b"), None);
}

#[test]
fn an_invalid_section_gives_a_warning_and_a_device_with_votes() {
    for (conf, error) in [
        (conf(2, "model: disk\nnet {\nhost: q\n}"), "model is 'disk'"),
        (conf(2, "net {\nhost: q\n}"), "lacks 'model: net'"),
        (conf(2, "model: net"), "lacks 'net { host"),
        (with_net(2, "port: 70000", ""), "port is '70000'"),
        (with_net(2, "algorithm: test", ""), "algorithm is 'test'"),
        (with_net(2, "tls: requierd", ""), "did you mean 'required'?"),
        (with_net(2, "tie_breaker: n1", ""), "tie_breaker 'n1' is not a node"),
        (with_net(2, "", "votes: 2"), "needs 'votes: 1'"),
        (with_net(3, "algorithm: 2nodelms", ""), "exactly two nodes"),
        (with_net(2, "", "heuristics {\nmode: on\nexec_a: \"x\n}"), "exec_a ends inside quotes"),
    ] {
        let device = device(&conf);
        assert!(device.error.as_ref().is_some_and(|text| text.contains(error)), "{device:?}");
        assert!(device.votes > 0);
        assert_eq!(conf.warnings.len(), 1, "{:?}", conf.warnings);
    }
}

#[test]
fn an_unknown_key_leaves_the_device_usable() {
    let conf = with_net(2, "algoritm: lms", "");
    assert_eq!(device(&conf).error, None);
    assert!(conf.warnings[0].text.ends_with("did you mean 'algorithm'?"));
}
