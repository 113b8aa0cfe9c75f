//! Warns of a raised token that could reset nodes while the cluster runs different versions.

use cib::Element;
use corosync_conf::Document;
use membership::heartbeat::{default_token_ms, is_virtual_machine};
use status::clock;
use status::live::LiveInfo;
use stonithd::core::Forecaster;

use super::HostProgress;
use crate::Session;

/// The feature level of the first version that drops silent members early after a raised token.
const EARLY_DROP_LEVEL: u32 = 4;

impl Session {
    /// Warns if an edit raises the token of a running cluster that relies on watchdogs alone, while
    /// a member runs an earlier version.
    pub(super) fn warn_of_raised_token(&self, before: &Document, after: &Document) {
        if !is_raised(before, after, default_token_ms(true, is_virtual_machine())) {
            return;
        }
        let Ok(mut cluster) = self.host().endpoint.connect() else { return };
        let (Ok(info), Ok(cib)) = (cluster.info(), cluster.configuration()) else { return };
        let nodes = earlier_members(&info);
        if !nodes.is_empty() && has_watchdogs_alone(&info, &cib) {
            self.notify(HostProgress::TokenRaisedDuringUpgrade { nodes });
        }
    }
}

fn is_raised(before: &Document, after: &Document, default_ms: u64) -> bool {
    let token_ms = |document: &Document| {
        let conf = corosync_conf::load(document.to_string(), "corosync.conf");
        conf.ok().map(|conf| conf.token_ms(default_ms))
    };
    token_ms(before).zip(token_ms(after)).is_some_and(|(old, new)| new > old)
}

fn earlier_members(info: &LiveInfo) -> Vec<String> {
    let members = info.nodes.iter().filter(|node| node.member);
    let earlier = members.filter(|node| node.level.is_some_and(|level| level < EARLY_DROP_LEVEL));
    earlier.map(|node| node.name.clone()).collect()
}

fn has_watchdogs_alone(info: &LiveInfo, cib: &Element) -> bool {
    info.fencer.as_ref().is_some_and(|fencer| !fencer.self_fencing.is_empty())
        && Forecaster::new(cib, clock::scheduler().0).devices().is_empty()
}

#[cfg(test)]
mod tests {
    use status::fencings::FencerInfo;
    use status::live::LiveNode;

    use super::*;

    fn conf(totem: &str) -> Document {
        let text = format!(
            "totem {{\nversion: 2\ncluster_name: shop\n{totem}\n}}\n\
             nodelist {{\nnode {{\nring0_addr: 10.0.0.1\nname: n1\nnodeid: 1\n}}\n}}\n"
        );
        Document::parse(text, "corosync.conf").unwrap()
    }

    #[test]
    fn a_token_is_compared_with_the_default_if_the_file_has_none() {
        for (before, after, wanted) in [
            ("token: 3000", "token: 4000", true),
            ("token: 4000", "token: 3000", false),
            ("", "token: 3000", false),
            ("", "token: 4000", true),
            ("token: 1000", "", true),
        ] {
            assert_eq!(is_raised(&conf(before), &conf(after), 3000), wanted, "{before}, {after}");
        }
    }

    #[test]
    fn only_members_with_a_known_lower_level_are_named() {
        let node = |name: &str, member: bool, level: Option<u32>| LiveNode {
            name: name.to_owned(),
            member,
            level,
            ..LiveNode::default()
        };
        let nodes = vec![
            node("new", true, Some(4)),
            node("old", true, Some(3)),
            node("joining", true, None),
            node("absent", false, Some(0)),
        ];
        assert_eq!(earlier_members(&LiveInfo { nodes, ..LiveInfo::default() }), ["old"]);
    }

    #[test]
    fn watchdogs_are_alone_if_one_is_armed_and_no_device_exists() {
        let cib = |resources: &str| {
            let text = format!(
                "<cib><configuration><crm_config/><nodes/><resources>{resources}</resources>\
                 <constraints/></configuration></cib>"
            );
            cib::parse(&text).unwrap()
        };
        let fencer = FencerInfo { self_fencing: vec!["n1".to_owned()], distrusted: Vec::new() };
        let armed = LiveInfo { fencer: Some(fencer), ..LiveInfo::default() };
        assert!(has_watchdogs_alone(&armed, &cib("")));
        assert!(!has_watchdogs_alone(&LiveInfo::default(), &cib("")));
        let device = r#"<primitive id="power" class="stonith" type="fence_ipmilan"/>"#;
        assert!(!has_watchdogs_alone(&armed, &cib(device)));
    }
}
