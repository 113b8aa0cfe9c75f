//! The findings of `pcs cluster doctor` about sbd.

use pcs::cluster::sbd_settings::{PAIR_LIMIT, PAIR_REMEDY, SbdFacts, nowayout_warning};

use super::findings::Finding;

/// Returns the findings for the hosts on which sbd runs, in a cluster of `nodes` nodes.
pub(super) fn findings(
    hosts: &[(&str, &SbdFacts)],
    nodes: usize,
    has_tie_breaker: bool,
) -> Vec<Finding> {
    let mut all = Vec::new();
    let mut add =
        |text: String, remedy: &str| all.push(Finding { text, remedy: remedy.to_owned() });
    if nodes == 2 && hosts.iter().any(|(_, facts)| !facts.has_disks) {
        if has_tie_breaker {
            add(PAIR_LIMIT.to_owned(), PAIR_REMEDY);
        } else {
            let text = "with two nodes, sbd without a disk and no auto_tie_breaker, the failure of either node \
                        also resets the other one";
            add(text.to_owned(), "stop the cluster, then: pcs quorum update auto_tie_breaker=1");
        }
    }
    for (name, facts) in hosts {
        if let Some(watchdog) = &facts.nowayout_watchdog {
            add(nowayout_warning(name, watchdog), "load the watchdog's driver with nowayout=0");
        }
        if !facts.ignored.is_empty() {
            let text = format!(
                "these sbd settings on {name} have no effect: {}",
                facts.ignored.join(", ")
            );
            add(text, "remove them from /etc/default/sbd");
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(facts: &SbdFacts, nodes: usize, has_tie_breaker: bool) -> Vec<String> {
        let all = findings(&[("ser1", facts)], nodes, has_tie_breaker);
        all.into_iter().map(|finding| finding.text).collect()
    }

    #[test]
    fn only_a_pair_without_disks_is_warned_of_a_double_reset() {
        let watchdog_only = SbdFacts::default();
        assert_eq!(texts(&watchdog_only, 2, true), [PAIR_LIMIT]);
        assert!(texts(&watchdog_only, 2, false)[0].contains("either node"));
        assert_eq!(texts(&watchdog_only, 3, false), [""; 0]);
        assert_eq!(texts(&SbdFacts { has_disks: true, ..watchdog_only }, 2, false), [""; 0]);
    }

    #[test]
    fn nowayout_and_ignored_settings_are_named_with_their_host() {
        let facts = SbdFacts {
            has_disks: true,
            nowayout_watchdog: Some("/dev/watchdog1".to_owned()),
            ignored: vec!["-Z".to_owned()],
        };
        let found = texts(&facts, 3, false);
        assert!(found[0].contains("/dev/watchdog1 on ser1 cannot be switched off"), "{found:?}");
        assert!(found[1].ends_with("on ser1 have no effect: -Z"), "{found:?}");
    }
}
