//! Tests of parsing and validating a director's parameters.

use super::*;

fn parse(pairs: &[(&str, &str)]) -> Result<Settings, String> {
    let all = [("virtual", "10.0.0.100:80"), ("server", "10.0.0.11 10.0.0.12,weight=2")];
    let pairs = all.iter().chain(pairs);
    Settings::parse(&pairs.map(|(name, value)| ((*name).into(), (*value).into())).collect())
        .map_err(|error| error.to_string())
}

#[test]
fn an_address_and_servers_are_enough() {
    let settings = parse(&[]).unwrap();
    assert_eq!(settings.servers[1].weight, 2);
    let probe = settings.probe(&settings.virtuals[0], &settings.servers[0]);
    assert_eq!((probe.check, probe.port), (Check::Tcp, Some(80)));
    assert_eq!(settings.forward, Forward::FullNat);
}

#[test]
fn a_server_has_options_of_its_own() {
    let words = r"10.0.0.11,port=8080,max=9,check=command:/bin/ask\ a,b 10.0.0.12:81";
    let settings = parse(&[("server", words), ("drained", "10.0.0.12:81")]).unwrap();
    let [first, second] = settings.servers.as_slice() else { panic!("two servers") };
    assert_eq!((first.port, first.max), (Some(8080), Some(9)));
    assert_eq!(first.check, Some(Check::Command(Program::shell("/bin/ask a,b").into())));
    assert_eq!((first.is_drained, second.is_drained), (false, true));
    assert_eq!(first.name(), "10.0.0.11:8080");
}

#[test]
fn a_server_can_be_checked_at_another_port() {
    let settings =
        parse(&[("server", "10.0.0.11,port=443,checkport=8080,check=http:/up")]).unwrap();
    let probe = settings.probe(&settings.virtuals[0], &settings.servers[0]);
    assert_eq!((probe.port, settings.servers[0].port), (Some(8080), Some(443)));
}

#[test]
fn expect_and_virtualhost_are_passed_to_an_http_check() {
    let settings =
        parse(&[("check", "http:/a"), ("expect", "o[k]"), ("virtualhost", "example.org")]).unwrap();
    let probe = settings.probe(&settings.virtuals[0], &settings.servers[0]);
    assert_eq!(
        (probe.expect.as_deref(), probe.host.as_deref()),
        (Some("o[k]"), Some("example.org"))
    );
}

#[test]
fn mistakes_are_named_with_their_parameter() {
    for (name, value, said) in [
        ("virtual", "", "an address is required"),
        ("virtual", "10.0.0.100", "write 10.0.0.100:80"),
        ("virtual", "fwmark:0", "above 0"),
        ("virtual", "[fd00::1]:80", "IPv4 and IPv6"),
        ("server", "", "at least one"),
        ("server", "10.0.0.1 10.0.0.1", "twice"),
        ("server", "10.0.0.1,heavy=2", "weight=N"),
        ("server", "10.0.0.1,weight=99999999", "weight from 0 to"),
        ("server", "10.0.0.1,port=0", "from 1 to 65535"),
        ("server", "10.0.0.1,checkport=0", "from 1 to 65535"),
        ("scheduler", "random", "one of rr, wrr"),
        ("forward", "gate", "one of nat"),
        ("persistence", "long", "not a duration"),
        ("granularity", "255.255.255.0", "needs persistence"),
        ("ops", "yes", "protocol=udp"),
        ("ops", "maybe", "neither yes nor no"),
        ("sorry", "10.0.0.1", "no port"),
        ("check", "telnet", "unknown check"),
        ("expect", "(", "not a valid regular expression"),
        ("status", "20", "not an HTTP status"),
        ("digest", "0123", "not an MD5 sum"),
        ("digest", "0123456789abcdef0123456789ABCDEF", "needs check=http"),
        ("dynamic", "yes", "needs check=command"),
        ("virtualhost", "a\r\nb", "not a valid host name"),
        ("retries", "-1", "not a whole number"),
    ] {
        let why = parse(&[(name, value)]).unwrap_err();
        assert!(why.starts_with(name) || name == "virtual", "{name}={value}: {why}");
        assert!(why.contains(said), "{name}={value}: {why}");
    }
}

#[test]
fn an_error_names_its_parameter_and_the_entry_of_a_list() {
    for (name, value, entry) in [
        ("server", "10.0.0.1 web,weight=2", Some("web,weight=2")),
        ("server", "10.0.0.1 10.0.0.1,weight=2", Some("10.0.0.1,weight=2")),
        ("virtual", "10.0.0.100:80 10.0.0.101:0", Some("10.0.0.101:0")),
        ("scheduler", "random", None),
        ("scheduler", "sed", None),
        ("backend", "ipvs", None),
        ("check", "http:/ status=2", None),
    ] {
        let pairs = [("virtual", "10.0.0.100:80"), ("server", "10.0.0.11"), (name, value)];
        let pairs = pairs.into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        let error = Settings::parse(&pairs).and_then(|parsed| parsed.balancer(true)).unwrap_err();
        assert_eq!((error.parameter(), error.entry()), (name, entry), "{value}");
    }
}

#[test]
fn an_unusable_value_is_refused_only_when_it_is_being_set() {
    for (name, value, said) in [
        ("sorry", "[fd00::1]:80", "IPv4 and IPv6"),
        ("interval", "0", "longer than 0"),
        ("timeout", "0ms", "longer than 0"),
    ] {
        let settings = parse(&[(name, value)]).unwrap();
        let why = settings
            .reject_ineffective(&[(name.into(), value.into())].into())
            .unwrap_err()
            .to_string();
        assert!(why.starts_with(name) && why.contains(said), "{name}={value}: {why}");
    }
}

#[test]
fn fwmark_servers_are_pinged_unless_they_have_a_port() {
    let mark = ("virtual", "fwmark:7");
    let settings = parse(&[mark]).unwrap();
    assert_eq!(settings.probe(&settings.virtuals[0], &settings.servers[0]).check, Check::Ping);
    assert!(parse(&[mark, ("check", "tcp")]).unwrap_err().contains("10.0.0.11,port=80"));
    assert!(parse(&[mark, ("check", "tcp"), ("server", "10.0.0.11:80")]).is_ok());
}

#[test]
fn port_zero_needs_persistence_and_a_port_to_check() {
    let (all, persistent) = (("virtual", "10.0.0.100:0"), ("persistence", "60"));
    assert!(parse(&[all]).unwrap_err().contains("requires persistence"));
    assert!(parse(&[all, persistent, ("check", "tcp")]).unwrap_err().contains("needs a port"));
    assert!(parse(&[("sorry", "10.0.0.9:0")]).unwrap_err().contains("port 0 is only for"));
    let servers = ("server", "10.0.0.11,checkport=80");
    let settings = parse(&[all, persistent, servers, ("sorry", "10.0.0.9:0")]).unwrap();
    let probe = settings.probe(&settings.virtuals[0], &settings.servers[0]);
    assert_eq!((probe.check, probe.port), (Check::Tcp, Some(80)));
}
