//! The two forms of `in_ccm` and `crmd` in the `<node_state>` of a cluster node.
//!
//! The controller writes times, or 0 for an absent node, and node daemons of all versions exchange
//! that form. Clients get words, because DRBD's fence handler and crmsh 4.4 read nothing else.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::tree::{Content, Element};

/// The attribute that keeps the time of `in_ccm`.
const MEMBER_SINCE: &str = "member-since";

/// The attribute that keeps the time of `crmd`.
const ONLINE_SINCE: &str = "online-since";

/// Returns the time of `in_ccm` in either form, in seconds since the epoch. It is 0 for an absent
/// node, and `None` if the state has only a word.
pub fn member_since(state: &Element) -> Option<i64> {
    let text = state.get("in_ccm")?;
    text.parse().ok().or_else(|| {
        let since: i64 = state.get(MEMBER_SINCE)?.parse().ok()?;
        // A simulation changes only the word.
        ((since > 0) == (text == "true")).then_some(since)
    })
}

/// Returns a copy of a `<node_state>` with words, or `None` if the state has no times.
fn with_words(state: &Element) -> Option<Element> {
    let time = |name: &str| state.get(name)?.parse::<i64>().ok();
    let (member, online) = (time("in_ccm")?, time("crmd")?);
    let shown = state
        .clone()
        .with("in_ccm", if member > 0 { "true" } else { "false" })
        .with("crmd", if online > 0 { "online" } else { "offline" })
        .with(MEMBER_SINCE, member.to_string())
        .with(ONLINE_SINCE, online.to_string());
    Some(shown)
}

/// Returns `true` if `state` belongs to a node that is missing from `nodes` but may still run
/// resources. Older tools recognize such a node only by `in_ccm="0"`.
fn is_removed(state: &Element, nodes: Option<&Element>) -> bool {
    let is_named =
        |node: &Element| node.id() == state.id() || node.get("uname") == state.get("uname");
    state.get("in_ccm") == Some("0")
        && state.get("boot-id").is_some()
        && nodes.is_some_and(|nodes| !nodes.children().any(is_named))
}

/// Converts successive versions of a CIB to the form with words.
///
/// An unchanged `<node_state>` gives the same `Arc` each time, so that [`crate::XmlCache`] can reuse
/// its text. Histories and attributes are shared, not copied.
#[derive(Debug, Default)]
pub struct WordForm {
    /// The original and the converted states, keyed by the original's memory address. Holding the
    /// original prevents reuse of the address.
    kept: BTreeMap<usize, (Arc<Element>, Arc<Element>)>,
}

impl WordForm {
    /// Returns `document` with words in each `<node_state>`, except that of a removed node.
    pub fn convert(&mut self, mut document: Element) -> Element {
        let mut former = std::mem::take(&mut self.kept);
        let nodes = document.at(&["configuration", "nodes"]).cloned();
        let Some(status) = document.child_mut("status") else { return document };
        for content in status.content_mut() {
            let Content::Element(state) = content else { continue };
            if is_removed(state, nodes.as_ref()) {
                continue;
            }
            let address = Arc::as_ptr(state).addr();
            let known = former.remove(&address).map(|(_, shown)| shown);
            let Some(shown) = known.or_else(|| with_words(state).map(Arc::new)) else { continue };
            let original = std::mem::replace(state, Arc::clone(&shown));
            self.kept.insert(address, (original, shown));
        }
        document
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMES: &str = "<cib><status>\
        <node_state id='1' in_ccm='1700000000' crmd='1700000000' join='member'><lrm/></node_state>\
        <node_state id='2' in_ccm='0' crmd='0' join='down'/>\
        <node_state id='far' remote_node='true' in_ccm='false'/></status></cib>";

    #[test]
    fn times_become_words_and_stay_available() {
        let words = "<cib><status><node_state id='1' in_ccm='true' crmd='online' join='member' \
            member-since='1700000000' online-since='1700000000'><lrm/></node_state>\
            <node_state id='2' in_ccm='false' crmd='offline' join='down' member-since='0' \
            online-since='0'/><node_state id='far' remote_node='true' in_ccm='false'/></status></cib>";
        let times = crate::parse(TIMES).unwrap();
        let shown = WordForm::default().convert(times.clone());
        assert_eq!(shown, crate::parse(words).unwrap());
        for document in [&times, &shown] {
            let found = ["1", "2", "far"].map(|id| member_since(document.find_id(id).unwrap()));
            assert_eq!(found, [Some(1_700_000_000), Some(0), None]);
        }
        let returned = shown.find_id("2").unwrap().clone().with("in_ccm", "true");
        assert_eq!(member_since(&returned), None);
    }

    #[test]
    fn a_removed_node_that_may_run_resources_keeps_its_times() {
        let text = "<cib><configuration><nodes><node id='1' uname='a'/></nodes></configuration>\
            <status><node_state id='1' uname='a' in_ccm='0' crmd='0' boot-id='7'/>\
            <node_state id='2' uname='b' in_ccm='0' crmd='0' boot-id='8'/></status></cib>";
        let shown = WordForm::default().convert(crate::parse(text).unwrap());
        let states = shown.child("status").unwrap().children();
        let found: Vec<_> = states.map(|state| state.get("in_ccm")).collect();
        assert_eq!(found, [Some("false"), Some("0")]);
    }

    #[test]
    fn only_a_changed_state_is_converted_again() {
        let (mut document, mut form) = (crate::parse(TIMES).unwrap(), WordForm::default());
        let first = form.convert(document.clone());
        document.find_id_mut("2").unwrap().set("in_ccm", "1700000009");
        let second = form.convert(document);
        assert!(std::ptr::eq(first.find_id("1").unwrap(), second.find_id("1").unwrap()));
        assert_eq!(second.find_id("2").unwrap().get("in_ccm"), Some("true"));
        assert_eq!(form.kept.len(), 2);
    }
}
