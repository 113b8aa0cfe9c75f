//! Finds the zones of firewalld that are open for corosync but not for Systole.
//!
//! A connection attempt tests only the running rules towards another node. These checks also cover
//! the local host, and the rules that apply after a reload or a reboot.

use std::collections::{BTreeMap, BTreeSet};

use super::finding::Finding;

/// The settings of a zone or a service, each with its words.
type Settings = BTreeMap<String, Vec<String>>;

/// Returns a warning for each zone that opens one of `ports` for UDP only. `query` runs
/// `firewall-cmd`, and returns `None` if that fails, for example because firewalld does not run.
pub(super) fn findings(ports: &[u16], query: impl Fn(&[&str]) -> Option<String>) -> Vec<Finding> {
    let mut all = Vec::new();
    for (rules, option) in [("running", None), ("permanent", Some("--permanent"))] {
        let list = |request: &str| {
            let arguments: Vec<&str> = option.into_iter().chain([request]).collect();
            query(&arguments).map(|text| parse(&text))
        };
        let Some(zones) = list("--list-all-zones") else { break };
        let services = services(&zones, |name| list(&format!("--info-service={name}")));
        for (zone, settings) in &zones {
            let opens = |port: u16, protocol: &str| is_open(settings, &services, port, protocol);
            for port in ports.iter().filter(|port| opens(**port, "udp") && !opens(**port, "tcp")) {
                let text = format!(
                    "the {rules} services and ports of firewalld's zone {zone} open port {port} \
                     for UDP only, and Systole also needs TCP"
                );
                let option = option.map(|option| format!(" {option}")).unwrap_or_default();
                let remedy = format!(
                    "unless another rule opens it, run 'firewall-cmd{option} --zone={zone} \
                     --add-port={port}/tcp'"
                );
                all.push(Finding::warning(text, remedy));
            }
        }
    }
    all
}

/// Parses a list of zones or services. A name begins its line, and its settings are indented.
fn parse(text: &str) -> BTreeMap<String, Settings> {
    let mut all: Vec<(String, Settings)> = Vec::new();
    for line in text.lines() {
        let Some(first) = line.split_whitespace().next() else { continue };
        if line.starts_with(first) {
            all.push((first.to_owned(), Settings::new()));
        } else if let (Some((_, settings)), Some((key, value))) =
            (all.last_mut(), line.split_once(':'))
        {
            let words = value.split_whitespace().map(str::to_owned).collect();
            settings.insert(key.trim().to_owned(), words);
        }
    }
    all.into_iter().collect()
}

fn words<'a>(settings: &'a Settings, key: &str) -> &'a [String] {
    settings.get(key).map(Vec::as_slice).unwrap_or_default()
}

/// Reads each service that a zone uses or another service includes.
fn services(
    zones: &BTreeMap<String, Settings>,
    read: impl Fn(&str) -> Option<BTreeMap<String, Settings>>,
) -> BTreeMap<String, Settings> {
    let mut pending: Vec<String> =
        zones.values().flat_map(|zone| words(zone, "services")).cloned().collect();
    let mut all = BTreeMap::new();
    while let Some(name) = pending.pop() {
        all.entry(name).or_insert_with_key(|name: &String| {
            let settings = read(name).and_then(|mut one| one.remove(name)).unwrap_or_default();
            pending.extend_from_slice(words(&settings, "includes"));
            settings
        });
    }
    all
}

/// Returns `true` if the target, the ports, the protocols or the services of a zone open a port.
fn is_open(
    zone: &Settings,
    services: &BTreeMap<String, Settings>,
    port: u16,
    protocol: &str,
) -> bool {
    let (mut pending, mut seen) = (vec![zone], BTreeSet::new());
    while let Some(settings) = pending.pop() {
        if words(settings, "target").iter().any(|target| target == "ACCEPT")
            || words(settings, "protocols").iter().any(|one| one == protocol)
            || words(settings, "ports").iter().any(|range| covers(range, port, protocol))
        {
            return true;
        }
        let names = words(settings, "services").iter().chain(words(settings, "includes"));
        let unseen = names.filter(|name| seen.insert(*name));
        pending.extend(unseen.filter_map(|name| services.get(name)));
    }
    false
}

/// Returns `true` if a range such as `5405-5412/udp` or `2224/tcp` contains a port.
fn covers(range: &str, port: u16, protocol: &str) -> bool {
    let Some((numbers, _)) = range.split_once('/').filter(|(_, own)| *own == protocol) else {
        return false;
    };
    let (first, last) = numbers.split_once('-').unwrap_or((numbers, numbers));
    first.parse::<u16>().is_ok_and(|first| first <= port)
        && last.parse::<u16>().is_ok_and(|last| port <= last)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn zone(target: &str, services: &str, ports: &str) -> String {
        format!(
            "block\n  target: %%REJECT%%\n  services: \n\npublic (active)\n  target: {target}\n  \
             services: {services}\n  ports: {ports}\n  protocols: \n  rich rules: \n"
        )
    }

    fn remedies(running: &str, permanent: &str) -> Vec<String> {
        let query = |arguments: &[&str]| {
            let text = match arguments {
                ["--list-all-zones"] => running,
                ["--permanent", "--list-all-zones"] => permanent,
                [.., "--info-service=high-availability"] => {
                    "high-availability\n  ports: 2224/tcp 5404/udp 5405-5412/udp\n  includes: \n"
                }
                [.., "--info-service=own"] => {
                    "own\n  ports: 5405/tcp\n  includes: high-availability own\n"
                }
                _ => return None,
            };
            Some(text.to_owned())
        };
        findings(&[5405, 5406], query).into_iter().map(|finding| finding.remedy).collect()
    }

    #[test]
    fn each_link_needs_tcp_in_the_running_and_in_the_permanent_rules() {
        let open = zone("default", "ssh high-availability", "5405-5406/tcp");
        assert_eq!(remedies(&open, &open), [""; 0]);
        let run = "unless another rule opens it, run 'firewall-cmd";
        assert_eq!(
            remedies(&open, &zone("default", "ssh high-availability", "")),
            [5405, 5406]
                .map(|port| format!("{run} --permanent --zone=public --add-port={port}/tcp'"))
        );
        assert_eq!(
            remedies(&zone("default", "own", ""), &open),
            [format!("{run} --zone=public --add-port=5406/tcp'")]
        );
    }

    #[test]
    fn a_zone_that_accepts_everything_or_has_no_cluster_traffic_is_not_reported() {
        let accepting = zone("ACCEPT", "high-availability", "");
        assert_eq!(remedies(&accepting, &zone("default", "ssh", "")), [""; 0]);
        assert!(findings(&[5405], |_| None).is_empty());
    }
}
