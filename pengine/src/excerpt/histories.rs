//! Classifies the operation histories in a CIB and caches the results for the next CIB.

use std::collections::BTreeMap;
use std::iter::Flatten;
use std::sync::Arc;
use std::vec;

use cib::Element;

use super::quiet_history::{HistoryKind, read};
use super::replace_child;

/// A cache that records for each operation history in a CIB whether it shows an inactive resource,
/// a healthy running one, or anything else.
///
/// Successive CIBs share unchanged subtrees, so a history at the same memory address is not parsed
/// again. With 1,000 resources, parsing all histories would take longer than all other work of
/// reducing the CIB.
#[derive(Debug, Default)]
pub(super) struct Histories {
    /// The operation histories of each `node_state` element, in the order of the status section.
    of_states: Vec<Vec<History>>,
}

/// The operation history of one resource on one node.
#[derive(Debug)]
pub(super) struct History {
    whole: Arc<Element>,
    /// The resource id, cached because looking it up in thousands of elements takes milliseconds.
    id: Option<Box<str>>,
    pub(super) kind: HistoryKind,
    /// `true` if the resource is a remote node connection.
    pub(super) is_remote_connection: bool,
}

impl History {
    fn read(whole: &Arc<Element>) -> Self {
        let is_remote_connection = whole.get("type") == Some("remote");
        Self {
            whole: Arc::clone(whole),
            id: whole.id().map(Into::into),
            kind: read(whole),
            is_remote_connection,
        }
    }

    pub(super) fn id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    /// Returns the complete history element.
    pub(super) fn whole(&self) -> Arc<Element> {
        Arc::clone(&self.whole)
    }

    /// Returns a minimal history that records only that the resource is running, or `None` if it is
    /// not running normally.
    pub(super) fn brief(&self) -> Option<Arc<Element>> {
        match &self.kind {
            HistoryKind::Running(brief) => Some(Arc::clone(brief)),
            HistoryKind::Idle | HistoryKind::Other => None,
        }
    }
}

impl Histories {
    /// Updates the cache from a CIB, classifying new histories and dropping those that are gone.
    pub(super) fn read(&mut self, document: &Element) {
        let mut before = PreviousHistories::new(std::mem::take(&mut self.of_states));
        let states = document.child("status").into_iter().flat_map(Element::children);
        self.of_states = states
            .map(|state| {
                let all = state.at(&["lrm", "lrm_resources"]).into_iter();
                let all = all.flat_map(Element::shared_children);
                let all = all.filter(|one| one.name() == "lrm_resource");
                all.map(|one| before.take(one).unwrap_or_else(|| History::read(one))).collect()
            })
            .collect();
    }

    /// Returns the operation histories of each `node_state` element, in the order of the status
    /// section.
    pub(super) fn of_states(&self) -> impl Iterator<Item = &[History]> {
        self.of_states.iter().map(Vec::as_slice)
    }

    /// Replaces each operation history in `copy`, a copy of the cached CIB, with the result of
    /// `other`, or removes it if that is `None`. `other` receives the index of the enclosing
    /// `node_state` and the history.
    pub(super) fn replace_in(
        &self,
        copy: &mut Element,
        other: impl Fn(usize, &History) -> Option<Arc<Element>>,
    ) {
        let states = copy.child_mut("status").into_iter().flat_map(Element::children_mut);
        for (at, (state, histories)) in states.zip(&self.of_states).enumerate() {
            let Some(lrm) = state.child_mut("lrm") else { continue };
            replace_child(lrm, "lrm_resources", |list| {
                // Build a new `lrm_resources` element from scratch, because cloning the old one
                // would touch every history.
                let mut others = list.without_content();
                histories.iter().filter_map(|one| other(at, one)).for_each(|one| others.push(one));
                Arc::new(others)
            });
        }
    }
}

/// The cached histories of the previous CIB.
struct PreviousHistories {
    /// The cached histories that have not been visited yet, in document order. This order rarely
    /// changes between CIBs.
    next: Flatten<vec::IntoIter<Vec<History>>>,
    /// The cached histories that an earlier search passed over, keyed by the memory address of
    /// their element. An address cannot be reused while its history is held here.
    skipped: BTreeMap<usize, History>,
}

impl PreviousHistories {
    fn new(of_states: Vec<Vec<History>>) -> Self {
        Self { next: of_states.into_iter().flatten(), skipped: BTreeMap::new() }
    }

    /// Removes and returns the cached entry for `history`, if the previous CIB had the same
    /// allocation.
    fn take(&mut self, history: &Arc<Element>) -> Option<History> {
        let address = |history: &Arc<Element>| Arc::as_ptr(history).addr();
        if let Some(skipped) = self.skipped.remove(&address(history)) {
            return Some(skipped);
        }
        loop {
            let next = self.next.next()?;
            if Arc::ptr_eq(&next.whole, history) {
                return Some(next);
            }
            let is_changed = next.id() == history.id();
            self.skipped.insert(address(&next.whole), next);
            if is_changed {
                return None;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use cib::Content;

    use super::*;

    fn history(id: &str) -> Element {
        let text = format!(
            "<lrm_resource id=\"{id}\"><lrm_rsc_op id=\"{id}_last_0\" operation=\"start\" call-id=\"1\" rc-code=\"0\" \
             op-status=\"0\" transition-key=\"1:1:0:u\"/></lrm_resource>"
        );
        cib::parse(&text).unwrap()
    }

    #[test]
    fn only_changed_histories_are_read_again() {
        let node = |name: &str, histories: &[&str]| {
            let mut all = Element::new("lrm_resources");
            histories.iter().for_each(|id| all.push(history(id)));
            let state = Element::new("node_state").with("id", name);
            state.with_child(Element::new("lrm").with_child(all))
        };
        let status = Element::new("status");
        let status = status.with_child(node("1", &["a", "b", "c"])).with_child(node("2", &["d"]));
        let mut document = Element::new("cib").with_child(status);

        let mut histories = Histories::default();
        let mut read_anew = |document: &Element| -> Vec<String> {
            histories.read(document);
            let all = histories.of_states.iter_mut().flatten();
            // Reset each cached `Running` result to `Other`. A history that is `Running` after the
            // next read must then have been classified again.
            let news = all.filter_map(|history| match &history.kind {
                HistoryKind::Running(_) => {
                    history.kind = HistoryKind::Other;
                    history.id().map(str::to_owned)
                }
                HistoryKind::Idle | HistoryKind::Other => None,
            });
            news.collect()
        };
        assert_eq!(read_anew(&document), ["a", "b", "c", "d"]);
        assert!(read_anew(&document.clone()).is_empty());

        document.find_id_mut("b_last_0").unwrap().set("call-id", "7");
        assert_eq!(read_anew(&document), ["b"]);

        let list = |document: &mut Element, change: &dyn Fn(&mut Vec<Content>)| {
            let state = document.child_mut("status").unwrap().children_mut().next().unwrap();
            change(state.at_mut(&["lrm", "lrm_resources"]).unwrap().content_mut());
        };
        list(&mut document, &|all| all.insert(0, history("x").into()));
        assert_eq!(read_anew(&document), ["x"]);
        list(&mut document, &|all| all.reverse());
        assert!(read_anew(&document).is_empty());
        list(&mut document, &|all| drop(all.remove(1)));
        assert!(read_anew(&document).is_empty());
    }
}
