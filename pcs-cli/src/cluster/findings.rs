//! The checks of `pcs cluster doctor`.

use std::collections::BTreeMap;

use cib::Element;
use corosync_conf::ShortToken;
use model::group::ContactState;
use model::{Interval, Score};
use pcs::cluster::protocol::HostFacts;
use pengine::explain::{Cause, Explanation, NodeScoreBreakdown};
use serde::Serialize;
use status::durations::Durations;
use status::fencings::Outcome;
use status::live::{LiveInfo, LiveNode};
use status::order_cycle::OrderCycle;

use super::fence_coverage::Uncovered;

/// The maximum clock difference between nodes. With more, their logs are hard to compare.
const CLOCK_SKEW_MAX_MS: i64 = 2_000;

/// The percentage of free disk space below which a finding is reported.
const FREE_PERCENT: u8 = 5;

/// The remedy for a cluster without a fence device.
const CREATE_DEVICE: &str =
    "pcs stonith create NAME AGENT OPTION=VALUE... ('pcs stonith list' shows the agents)";

/// The remedy for a firewall that blocks cluster traffic.
const OPEN_PORTS: &str =
    "open TCP 2224 and the cluster's port, as a rule 5405, for TCP and UDP between all nodes";

/// A problem and its suggested remedy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Finding {
    pub(super) text: String,
    pub(super) remedy: String,
}

/// The information about the cluster that the checks examine.
pub(super) struct ClusterFacts<'a> {
    pub(super) document: &'a Element,
    pub(super) explained: &'a [Explanation],
    pub(super) info: &'a LiveInfo,
    /// The `token` from corosync.conf, if it is set.
    pub(super) token_ms: Option<u64>,
    /// The durations of past stop operations by resource, from the journal.
    pub(super) stops: &'a BTreeMap<String, Durations>,
    /// The nodes that no device can fence.
    pub(super) uncovered: &'a [Uncovered],
    /// The facts that each host reported, or the error from requesting them.
    pub(super) hosts: &'a BTreeMap<String, Result<HostFacts, String>>,
    /// The local times before the hosts were queried and after all had responded.
    pub(super) asked_ms: (i64, i64),
}

fn finding(text: impl Into<String>, remedy: impl Into<String>) -> Finding {
    Finding { text: text.into(), remedy: remedy.into() }
}

fn token_finding(token_ms: u64) -> Option<Finding> {
    ShortToken::of(token_ms).map(|token| finding(token.to_string(), ShortToken::remedy()))
}

impl ClusterFacts<'_> {
    /// Runs all checks and returns the findings, most severe first.
    pub(super) fn findings(&self) -> Vec<Finding> {
        let mut all = Vec::from_iter(self.quorum());
        all.extend(self.fencing());
        all.extend(self.token_ms.and_then(token_finding));
        all.extend(self.sbd());
        all.extend(self.hosts());
        all.extend(self.firewalls());
        let blocked = crate::director::blocking_firewalls(self.document).into_iter();
        all.extend(blocked.map(|text| finding(text, director::service::FIREWALL_REMEDY)));
        all.extend(self.links());
        all.extend(self.circles());
        let primitives = cib::resources::primitives(self.document);
        let services = primitives.filter(|one| one.get("class") != Some("stonith"));
        for resource in services {
            all.extend(self.resource(&status::effective::with_template(self.document, resource)));
        }
        let remedy =
            |text: &str| if text.contains("a firewall ") { OPEN_PORTS } else { "see 'pcs status'" };
        all.extend(self.info.warnings.iter().map(|text| finding(text, remedy(text))));
        all
    }

    fn quorum(&self) -> Option<Finding> {
        let absent = self.info.nodes.iter().filter(|node| !node.member && !self.info.quorate);
        let absent: Vec<&str> = absent.map(|node| node.name.as_str()).collect();
        (!absent.is_empty()).then(|| {
            let text = format!("this node has no quorum; it does not hear {}", absent.join(", "));
            finding(text, format!("repair the network, or: pcs cluster start {}", absent.join(" ")))
        })
    }

    fn fencing(&self) -> Vec<Finding> {
        let options = crmd_options(self.document);
        let is_off = options.get("stonith-enabled").is_some_and(|text| !model::is_true(text));
        let devices = cib::resources::primitives(self.document)
            .filter(|one| one.get("class") == Some("stonith"));
        let (disabled, devices): (Vec<&Element>, Vec<&Element>) = devices.partition(|device| {
            pcs::nvset::value(device, "meta_attributes", "target-role") == Some("Stopped")
        });
        let mut all = Vec::new();
        let can_fence = pcs::resource::config::can_fence(self.document);
        let switch_on = "pcs property set stonith-enabled=true";
        if is_off {
            let text = "fencing is off: when nodes lose each other, a resource can run on both";
            let remedy = if can_fence {
                switch_on.to_owned()
            } else {
                format!("{CREATE_DEVICE}, then {switch_on}")
            };
            all.push(finding(text, remedy));
        } else if !can_fence {
            all.push(finding("there is no fence device, so nothing starts", CREATE_DEVICE));
        }
        let has_watchdog = options.get("have-watchdog").is_some_and(|text| model::is_true(text));
        let is_zero = |text: &String| matches!(text.parse(), Ok(Interval(0)));
        let watchdogs_fence =
            has_watchdog && !options.get("stonith-watchdog-timeout").is_some_and(is_zero);
        let enabled = pengine::fence_devices(self.document, model::WallTime(self.asked_ms.0));
        let trusted = stonithd::core::TrustedWatchdogs::new(self.document, &enabled);
        let has_fallback = |node: &str| watchdogs_fence && trusted.contains(node);
        for Uncovered { node, obstacles } in
            self.uncovered.iter().filter(|one| !is_off && !has_fallback(&one.node))
        {
            let text = format!(
                "no fence device can fence {node}, so its resources are not recovered if it is lost"
            );
            let text = [&[text], &obstacles[..]].concat().join("; ");
            all.push(finding(
                text,
                format!("correct or create a device until 'stonith_admin --list {node}' names it"),
            ));
        }
        let worked = self.info.fencings.iter().filter(|one| one.outcome == Outcome::Done);
        let worked: Vec<&String> = worked.flat_map(|one| &one.devices).collect();
        for device in disabled.iter().filter_map(|device| device.id()) {
            let text = format!("the fence device {device} is disabled, so it fences nobody");
            all.push(finding(text, format!("pcs stonith enable {device}")));
        }
        let devices = devices.iter().filter_map(|device| device.id());
        for device in devices.filter(|device| !worked.iter().any(|known| known == device)) {
            let text = format!("the fence device {device} has not fenced any node lately");
            all.push(finding(text, "try it while nobody needs the node: pcs stonith fence NODE"));
        }
        if !is_off
            && !options.get("priority-fencing-delay").is_some_and(|text| has_nonzero_duration(text))
        {
            all.extend(self.fence_race());
        }
        if options.get("no-quorum-policy").is_some_and(|text| text == "ignore") {
            let text = "no-quorum-policy=ignore lets both parts of a cut cluster run everything";
            all.push(finding(text, "pcs property set no-quorum-policy=stop"));
        }
        all
    }

    /// Checks for a fence race in a two-node cluster in which no device has a delay.
    fn fence_race(&self) -> Option<Finding> {
        let nodes = self.document.at(&["configuration", "nodes"])?;
        let [one, _] = *nodes.children().filter_map(|node| node.get("uname")).collect::<Vec<_>>()
        else {
            return None;
        };
        let devices = cib::resources::primitives(self.document)
            .filter(|one| one.get("class") == Some("stonith"));
        let mut first = None;
        for device in devices {
            let sets = device.children_named("instance_attributes");
            let pairs: Vec<&Element> = sets.flat_map(Element::children).collect();
            let value =
                |name| pairs.iter().find(|pair| pair.get("name") == Some(name))?.get("value");
            if ["pcmk_delay_base", "pcmk_delay_max"]
                .into_iter()
                .filter_map(value)
                .any(has_nonzero_duration)
            {
                return None;
            }
            let hosts = value("pcmk_host_list").or_else(|| value("pcmk_host_map")).unwrap_or(one);
            let target =
                hosts.split([' ', ',', ';', ':']).find(|name| !name.is_empty()).unwrap_or(one);
            first = first.or_else(|| Some((device.id()?, target.to_owned())));
        }
        let (device, target) = first?;
        let text =
            "two nodes that lose each other fence each other at once: both may be switched off";
        Some(finding(text, format!("pcs stonith update {device} 'pcmk_delay_base={target}:5s'")))
    }

    fn sbd(&self) -> Vec<Finding> {
        let hosts = self
            .hosts
            .iter()
            .filter_map(|(name, facts)| Some((name.as_str(), facts.as_ref().ok()?.sbd.as_ref()?)));
        let has_tie_breaker = self.info.membership.quorum.auto_tie_breaker;
        super::sbd_findings::findings(&hosts.collect::<Vec<_>>(), self.hosts.len(), has_tie_breaker)
    }

    fn hosts(&self) -> Vec<Finding> {
        let mut all = Vec::new();
        for (name, facts) in self.hosts {
            let facts = match facts {
                Ok(facts) => facts,
                Err(why) => {
                    all.push(finding(format!("{name} cannot be asked: {why}"), "pcs pcsd status"));
                    continue;
                }
            };
            let (asked, answered) = self.asked_ms;
            let apart = (asked - facts.time_ms).max(facts.time_ms - answered);
            if apart > CLOCK_SKEW_MAX_MS {
                let text = format!("the clock of {name} is {} s off this one", apart / 1000);
                all.push(finding(text, "run a time service, like chrony, on all nodes"));
            }
            for (directory, percent) in &facts.free_percent {
                if *percent < FREE_PERCENT {
                    let text = format!("{percent} % of {directory} on {name} is free");
                    all.push(finding(text, "make room: a node that cannot write leaves the log"));
                }
            }
            for agent in &facts.missing_agents {
                let text = format!("{name} does not have the agent {agent}, and cannot take over");
                let plugin = agent.strip_prefix("stonith:").filter(|kind| kind.contains('/'));
                let remedy = plugin.map(exec::fence_agent::plugin_remedy);
                all.push(finding(
                    text,
                    remedy.unwrap_or_else(|| format!("install its package on {name}")),
                ));
            }
        }
        all
    }

    /// Finds the hosts whose pcsd responds but from which no cluster traffic arrives.
    fn firewalls(&self) -> Vec<Finding> {
        let is_unheard = |node: &&LiveNode| {
            let heard = self.info.membership.node(node.id);
            !node.member
                && self.hosts.get(&node.name).is_some_and(Result::is_ok)
                && heard
                    .is_none_or(|heard| !heard.unreadable && heard.contact == ContactState::Silent)
        };
        let results = self.info.nodes.iter().filter(is_unheard).map(|LiveNode { name, away, .. }| {
            let start = format!("pcs cluster start {name}");
            if away.is_some_and(|away| away.orderly) {
                return finding(format!("{name} was stopped, and cannot take over"), start);
            }
            let text = format!(
                "{name} answers, but no packets of the cluster arrive from it: the cluster does not run there, or \
                 a firewall drops them"
            );
            finding(text, format!("{start}; if it runs already, {OPEN_PORTS}"))
        });
        results.collect()
    }

    fn links(&self) -> Vec<Finding> {
        let nodes = &self.info.membership.nodes;
        let mut all = Vec::new();
        if nodes.len() > 1 && nodes.iter().all(|node| node.links.len() < 2) {
            let text = "one network link connects the nodes: one broken switch cuts the cluster";
            let addresses: Vec<String> =
                nodes.iter().map(|node| format!("{}=ADDRESS", node.name)).collect();
            all.push(finding(text, format!("pcs cluster link add {}", addresses.join(" "))));
        }
        for node in nodes.iter().filter(|node| node.member) {
            for link in node.links.iter().filter(|link| !link.up) {
                let text = format!("link {} to {} is down", link.link, node.name);
                all.push(finding(text, format!("look at the network of {}", link.address)));
            }
        }
        all
    }

    fn circles(&self) -> Vec<Finding> {
        let found = status::order_cycle::find_cycles(self.document).into_iter();
        let results = found.filter_map(|OrderCycle { resources, constraints }| {
            let remedy = format!("pcs constraint delete {}", constraints.last()?);
            let (resources, constraints) = (resources.join(", "), constraints.join(", "));
            let text = match resources.contains(',') {
                true => format!("{resources} wait for each other, so none of them starts"),
                false => format!("{resources} waits for itself, so it does not start"),
            };
            Some(finding(format!("{text}: the order constraints are {constraints}"), remedy))
        });
        results.collect()
    }

    fn resource(&self, resource: &Element) -> Vec<Finding> {
        let Some(id) = resource.id() else { return Vec::new() };
        let mut all = Vec::new();
        let operations = || resource.children_named("operations").flat_map(Element::children);
        let is_watched = operations().any(|operation| {
            let interval = operation.get("interval").and_then(|text| text.parse().ok());
            operation.get("name") == Some("monitor") && interval.is_some_and(|Interval(ms)| ms > 0)
        });
        if !is_watched {
            let text = format!("{id} is not monitored: nobody notices when it fails");
            all.push(finding(text, format!("pcs resource op add {id} monitor interval=10s")));
        }
        let explained = self.explained.iter().filter(|one| one.resource == id);
        for one in explained {
            let able = one.nodes.iter().filter(|account| could_run(account));
            let able: Vec<&str> = able.map(|account| account.node.as_str()).collect();
            let text = match (able.as_slice(), one.nodes.len()) {
                ([], 1..) if !one.nodes.iter().any(is_unwanted) => format!("no node can run {id}"),
                ([only], 2..) => format!("only {only} can run {id}"),
                _ => continue,
            };
            all.push(finding(text, format!("pcs resource explain {id}")));
        }
        // Prefer the journal, because the status section keeps only the last stop and drops it at
        // the next start.
        let usual =
            self.stops.get(id).map(|stops| stops.usual_ms).or_else(|| self.longest(id, "stop"));
        let limit = status::history_text::limit_ms(self.document, id, "stop", 0);
        if let Some(usual) = usual.filter(|usual| usual * 2 > limit) {
            let text = format!("a stop of {id} took {usual} ms, and has {limit} ms at most");
            let remedy =
                format!("pcs resource update {id} op stop timeout={}s", usual * 3 / 1000 + 1);
            all.push(finding(text, remedy));
        }
        all
    }

    /// Returns the longest duration of a resource's operation in the status section.
    fn longest(&self, id: &str, operation: &str) -> Option<u64> {
        let status = self.document.child("status")?;
        let histories = status.descendants().filter(|e| e.name() == "lrm_resource");
        let own = histories.filter(|history| history.id() == Some(id));
        let entries = own.flat_map(Element::children);
        let ended = entries.filter(|entry| entry.get("operation") == Some(operation));
        ended.filter_map(|entry| entry.get("exec-time")?.parse().ok()).max()
    }
}

/// Returns `true` if a resource is intentionally not running, for example because it is disabled or
/// its clone has enough instances.
fn is_unwanted(account: &NodeScoreBreakdown) -> bool {
    use pengine::explain::BuiltIn::{
        CloneBanned, InstanceLimit, InstanceOnNode, MustStop, NodeUnavailable, Removed,
    };
    let reasons = account.contributions.iter().map(|part| &part.cause);
    reasons.into_iter().any(|cause| {
        matches!(
            cause,
            Cause::BuiltIn {
                name: MustStop
                    | Removed
                    | InstanceOnNode
                    | NodeUnavailable
                    | CloneBanned
                    | InstanceLimit
            }
        )
    })
}

/// Returns `true` if a resource could run on a node, ignoring the placement of the resources it is
/// colocated with.
fn could_run(account: &NodeScoreBreakdown) -> bool {
    let of_others = |cause: &Cause| {
        matches!(cause, Cause::Colocation { .. } | Cause::Group { .. } | Cause::Container { .. })
    };
    let own = account.contributions.iter().filter(|part| !of_others(&part.cause));
    account.score.is_some() && own.fold(Score::ZERO, |sum, part| sum + part.score) >= Score::ZERO
}

/// Returns `true` if `text` is a nonzero duration such as `5s`, or a list that contains one, such
/// as `ser1:5s;ser2:0s`.
fn has_nonzero_duration(text: &str) -> bool {
    let times = text.split(';').map(|part| part.rsplit(':').next().unwrap_or(part).trim());
    times.filter_map(|time| time.parse().ok()).any(|Interval(ms)| ms > 0)
}

fn crmd_options(document: &Element) -> BTreeMap<String, String> {
    let sets = document.at(&["configuration", "crm_config"]);
    let pairs = sets.into_iter().flat_map(Element::children).flat_map(Element::children);
    pairs
        .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn findings(document: &str, facts: HostFacts) -> Vec<String> {
        let all = with_more(document, facts, &LiveInfo::default(), &BTreeMap::new());
        all.into_iter().map(|finding| finding.text).collect()
    }

    fn with_more(
        document: &str,
        facts: HostFacts,
        info: &LiveInfo,
        stops: &BTreeMap<String, Durations>,
    ) -> Vec<Finding> {
        let document = cib::parse(document).unwrap();
        let explained =
            pengine::explain::explain(&document, model::WallTime(0), &pengine::Options::default());
        let all = ClusterFacts {
            document: &document,
            explained: &explained.resources,
            info,
            token_ms: None,
            stops,
            uncovered: &[],
            hosts: &BTreeMap::from([("ser2".to_owned(), Ok(facts))]),
            asked_ms: (100_000, 100_100),
        };
        all.findings()
    }

    const GOOD: &str = r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o">
        <nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes><node id="1" uname="ser1"/><node id="2" uname="ser2"/></nodes><resources>
        <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><operations>
        <op id="m" name="monitor" interval="10s"/><op id="s" name="stop" interval="0" timeout="5s"/></operations>
        </primitive></resources><constraints/></configuration><status>
        <node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member"/>
        <node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"#;

    fn host() -> HostFacts {
        HostFacts {
            time_ms: 100_050,
            free_percent: BTreeMap::from([("/var/log".to_owned(), 50)]),
            missing_agents: Vec::new(),
            sbd: None,
        }
    }

    #[test]
    fn a_good_set_up_without_fencing_has_one_finding() {
        let found = findings(GOOD, host());
        assert!(matches!(&found[..], [one] if one.starts_with("fencing is off")), "{found:?}");
        let fenced = GOOD.replace(r#"value="false""#, r#"value="true""#);
        assert_eq!(findings(&fenced, host()), ["there is no fence device, so nothing starts"]);
        let by_watchdogs = fenced
            .replace("<nvpair ", r#"<nvpair id="o2" name="have-watchdog" value="true"/><nvpair "#);
        assert_eq!(findings(&by_watchdogs, host()), [""; 0]);
    }

    #[test]
    fn a_lost_quorum_is_the_first_finding() {
        let node =
            |name: &str, member| LiveNode { name: name.into(), member, ..LiveNode::default() };
        let nodes = vec![node("ser1", true), node("ser2", false), node("ser3", false)];
        let first = |quorate| {
            let info = LiveInfo { quorate, nodes: nodes.clone(), ..LiveInfo::default() };
            with_more(GOOD, host(), &info, &BTreeMap::new()).remove(0).text
        };
        assert_eq!(first(false), "this node has no quorum; it does not hear ser2, ser3");
        assert!(first(true).starts_with("fencing is off"));
    }

    /// Returns the test CIB with fencing enabled. `device` replaces the `</resources>` tag and must
    /// end with it.
    fn fenced_with(device: &str) -> String {
        GOOD.replace(r#"value="false""#, r#"value="true""#).replace("</resources>", device)
    }

    #[test]
    fn a_disabled_fence_device_is_named_with_what_enables_it() {
        let device = r#"<primitive id="power" class="stonith" type="fence_ipmilan"><meta_attributes id="m">
            <nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>"#;
        let fenced = fenced_with(device);
        let found = findings(&fenced, host());
        let wanted = "the fence device power is disabled, so it fences nobody";
        assert_eq!(found.first().map(String::as_str), Some(wanted), "{found:?}");
        assert!(!found.iter().any(|text| text.contains("lately")), "{found:?}");
    }

    #[test]
    fn one_of_two_nodes_that_fence_each_other_needs_a_head_start() {
        let device = r#"<primitive id="power" class="stonith" type="fence_ipmilan"><instance_attributes id="p">
            <nvpair id="p1" name="ip" value="10.0.0.9"/></instance_attributes></primitive></resources>"#;
        let fenced = fenced_with(device);
        let is_found = |document: &str| {
            findings(document, host()).iter().any(|text| text.contains("fence each other at once"))
        };
        assert!(is_found(&fenced));
        let with = |name: &str, value: &str| {
            fenced.replace(
                r#"name="ip" value="10.0.0.9""#,
                &format!(r#"name="{name}" value="{value}""#),
            )
        };
        assert!(!is_found(&with("pcmk_delay_base", "ser1:5s;ser2:0")));
        assert!(!is_found(&with("pcmk_delay_max", "3")));
        assert!(is_found(&with("pcmk_delay_base", "0s")));
        let by_priority = r#"<nvpair id="o3" name="priority-fencing-delay" value="10s"/><nvpair "#;
        assert!(!is_found(&fenced.replacen("<nvpair ", by_priority, 1)));
        assert!(!is_found(&fenced.replace("</nodes>", r#"<node id="3" uname="ser3"/></nodes>"#)));
    }

    #[test]
    fn what_hosts_lack_is_named() {
        let facts = HostFacts {
            time_ms: 90_000,
            free_percent: BTreeMap::from([("/var/log".to_owned(), 1)]),
            missing_agents: vec!["ocf:heartbeat:pgsql".to_owned()],
            sbd: None,
        };
        let found = findings(GOOD, facts);
        assert!(found[1].contains("clock of ser2 is 10 s off"), "{found:?}");
        assert!(found[2].contains("1 % of /var/log on ser2"), "{found:?}");
        assert!(found[3].contains("ocf:heartbeat:pgsql"), "{found:?}");
    }

    #[test]
    fn a_host_that_answers_and_is_not_heard_may_be_behind_a_firewall() {
        let found = |member, away| {
            let node =
                LiveNode { id: 2, name: "ser2".to_owned(), member, away, ..LiveNode::default() };
            let info = LiveInfo { nodes: vec![node], quorate: true, ..LiveInfo::default() };
            with_more(GOOD, host(), &info, &BTreeMap::new()).get(1).cloned()
        };
        assert_eq!(found(true, None), None);
        let unheard = found(false, None).unwrap();
        assert!(
            unheard.text.contains("firewall") && unheard.remedy.contains("5405"),
            "{unheard:?}"
        );
        let stopped = found(false, Some(status::events::Departure { since: 1, orderly: true }));
        assert_eq!(stopped.unwrap().remedy, "pcs cluster start ser2");
    }

    #[test]
    fn a_usual_stop_is_compared_with_the_limit_wherever_that_comes_from() {
        let found = |document: &str, usual_ms| {
            let usual =
                Durations { action: "stop".to_owned(), runs: 3, usual_ms, longest_ms: 60_000 };
            let stops = BTreeMap::from([("web".to_owned(), usual)]);
            let all = with_more(document, host(), &LiveInfo::default(), &stops);
            all.get(1).map(|finding| finding.text.clone()).unwrap_or_default()
        };
        let unset = GOOD.replace(r#"<op id="s" name="stop" interval="0" timeout="5s"/>"#, "");
        assert_eq!(found(&unset, 9_000), "");
        assert_eq!(found(&unset, 15_000), "a stop of web took 15000 ms, and has 20000 ms at most");
        let defaults = r#"<op_defaults><meta_attributes id="d"><nvpair id="t" name="timeout" value="10s"/>
            </meta_attributes></op_defaults></configuration>"#;
        let short = unset.replace("</configuration>", defaults);
        assert_eq!(found(&short, 9_000), "a stop of web took 9000 ms, and has 10000 ms at most");
    }

    #[test]
    fn what_a_resource_lacks_is_named() {
        let unwatched = GOOD.replace(r#"<op id="m" name="monitor" interval="10s"/>"#, "");
        assert!(findings(&unwatched, host())[1].starts_with("web is not monitored"));
        let from_template = unwatched.replace("<primitive id=\"web\"", "<primitive id=\"web\" template=\"t\"").replace(
            "<resources>",
            r#"<resources><template id="t"><operations><op id="n" name="monitor" interval="9s"/></operations></template>"#,
        );
        assert_eq!(findings(&from_template, host()).len(), 1);
        let ban = r#"<constraints><rsc_location id="l" rsc="web" node="ser2" score="-INFINITY"/></constraints>"#;
        let bound = GOOD.replace("<constraints/>", ban);
        assert_eq!(findings(&bound, host())[1], "only ser1 can run web");
        let ticket = r#"<constraints><rsc_ticket id="t" rsc="web" ticket="T"/></constraints>"#;
        let waits = GOOD.replace("<constraints/>", ticket);
        assert_eq!(findings(&waits, host())[1], "no node can run web");
        let disabled = waits.replace(
            "<operations>",
            r#"<meta_attributes id="r"><nvpair id="r1" name="target-role"
            value="Stopped"/></meta_attributes><operations>"#,
        );
        assert_eq!(findings(&disabled, host()).len(), 1);
        let partner = r#"<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"><operations>
            <op id="dm" name="monitor" interval="10s"/></operations></primitive></resources>"#;
        let together = r#"<constraints><rsc_colocation id="c" rsc="db" with-rsc="web" score="INFINITY"/></constraints>"#;
        let pair = GOOD.replace("</resources>", partner).replace("<constraints/>", together);
        assert_eq!(findings(&pair, host()).len(), 1, "both can move together");
        let circle = r#"<constraints><rsc_order id="there" first="web" then="db"/>
            <rsc_order id="back" first="db" then="web"/></constraints>"#;
        let waits = GOOD.replace("</resources>", partner).replace("<constraints/>", circle);
        let wanted = "db, web wait for each other, so none of them starts: the order constraints are back, there";
        assert_eq!(findings(&waits, host())[1], wanted);
        let slow = r#"join="member" expected="member"><lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf"
            provider="heartbeat" type="Dummy"><lrm_rsc_op id="web_last_0" operation="stop" exec-time="4000" rc-code="0"
            operation_key="web_stop_0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="1" op-status="0"
            interval="0"/></lrm_resource></lrm_resources></lrm></node_state>"#;
        let slow = GOOD.replacen(r#"join="member" expected="member"/>"#, slow, 1);
        assert_eq!(
            findings(&slow, host())[1],
            "a stop of web took 4000 ms, and has 5000 ms at most"
        );
    }
}
