//! Checks the hosts on which sbd runs.

use pcs::cluster::sbd_settings::{PAIR_LIMIT, PAIR_REMEDY, SbdFacts, nowayout_warning};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::Facts;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let hosts = facts.reports().filter_map(|(name, host)| Some((name, host.facts.sbd.as_ref()?)));
    let hosts: Vec<(&str, &SbdFacts)> = hosts.collect();
    let mut problems = Vec::new();
    let mut add = |subject: Subject, message: Text, advice: &str| {
        let problem = Problem::new(ProblemKind::SbdSetting, Severity::Warning, subject, message);
        problems.push(problem.with_remedy(Remedy::manual(advice)));
    };
    let has_device = facts.info.membership.quorum.device.is_some();
    if facts.hosts.len() == 2 && !has_device && hosts.iter().any(|(_, sbd)| !sbd.has_disks) {
        if facts.info.membership.quorum.auto_tie_breaker {
            add(Subject::Cluster, PAIR_LIMIT.into(), PAIR_REMEDY);
        } else {
            let message = "with two nodes, sbd without a disk and no auto_tie_breaker, the failure \
                           of either node also resets the other one";
            let advice = "Stop the cluster, then: pcs quorum update auto_tie_breaker=1";
            add(Subject::Cluster, message.into(), advice);
        }
    }
    for (name, sbd) in hosts {
        let node = || Subject::Node(name.to_owned());
        if let Some(watchdog) = &sbd.nowayout_watchdog {
            add(
                node(),
                Text::quote(nowayout_warning(name, watchdog)),
                "Load the watchdog's driver with nowayout=0",
            );
        }
        if !sbd.ignored.is_empty() {
            let settings = sbd.ignored.join(", ");
            let message = text!(
                "these sbd settings on {name} have no effect: {settings}",
                name = Text::node(name),
                settings = Text::quote(settings)
            );
            add(node(), message, "Remove them from /etc/default/sbd");
        }
    }
    problems
}
