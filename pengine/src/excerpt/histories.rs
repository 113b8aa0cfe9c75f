//! What the histories of a document tell, remembered for the next document.

use std::collections::BTreeMap;
use std::iter::Flatten;
use std::sync::Arc;
use std::vec;

use cib::Element;

use super::quiet_history::{Tells, read};
use super::replace_child;

/// What the histories of a document tell.
///
/// Trees share what they have in common, so a history that is the same piece of memory as one of the document before is
/// not read again. With 1,000 resources to read them all takes longer than everything else that an excerpt needs.
#[derive(Debug, Default)]
pub(super) struct Histories {
    /// Those of each element of the status section.
    of_states: Vec<Vec<History>>,
}

/// The operations of one resource on one node.
#[derive(Debug)]
pub(super) struct History {
    whole: Arc<Element>,
    /// A copy: to look it up in thousands of elements takes milliseconds.
    id: Option<Box<str>>,
    pub(super) tells: Tells,
    /// Whether the resource is the connection to a node.
    pub(super) is_of_remote: bool,
}

impl History {
    fn read(whole: &Arc<Element>) -> Self {
        let is_of_remote = whole.get("type") == Some("remote");
        Self {
            whole: Arc::clone(whole),
            id: whole.id().map(Into::into),
            tells: read(whole),
            is_of_remote,
        }
    }

    pub(super) fn id(&self) -> Option<&str> {
        self.id.as_deref()
    }

    /// Returns the history as it is.
    pub(super) fn whole(&self) -> Arc<Element> {
        Arc::clone(&self.whole)
    }

    /// Returns a history that says no more than that the resource runs, where it does.
    pub(super) fn brief(&self) -> Option<Arc<Element>> {
        match &self.tells {
            Tells::Runs(brief) => Some(Arc::clone(brief)),
            Tells::Idle | Tells::More => None,
        }
    }
}

impl Histories {
    /// Reads what is new in a document, and forgets what is no longer there.
    pub(super) fn read(&mut self, document: &Element) {
        let mut before = Before::new(std::mem::take(&mut self.of_states));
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

    /// Returns the histories in each element of the status section.
    pub(super) fn of_states(&self) -> impl Iterator<Item = &[History]> {
        self.of_states.iter().map(Vec::as_slice)
    }

    /// Puts others in the place of the histories of a copy: what `other` returns for each, and for the position of the
    /// element of the status section that it is in.
    pub(super) fn put_into(
        &self,
        copy: &mut Element,
        other: impl Fn(usize, &History) -> Option<Arc<Element>>,
    ) {
        let states = copy.child_mut("status").into_iter().flat_map(Element::children_mut);
        for (at, (state, histories)) in states.zip(&self.of_states).enumerate() {
            let Some(lrm) = state.child_mut("lrm") else { continue };
            replace_child(lrm, "lrm_resources", |list| {
                // a list of its own: to copy the whole one first would touch every history
                let mut others = list.without_content();
                histories.iter().filter_map(|one| other(at, one)).for_each(|one| others.push(one));
                Arc::new(others)
            });
        }
    }
}

/// The histories of the document before.
struct Before {
    /// In the order of that document, which is nearly always that of the next one, too.
    next: Flatten<vec::IntoIter<Vec<History>>>,
    /// Those that were passed over, by their addresses: each stands for nothing else as long as the history is kept.
    passed: BTreeMap<usize, History>,
}

impl Before {
    fn new(of_states: Vec<Vec<History>>) -> Self {
        Self { next: of_states.into_iter().flatten(), passed: BTreeMap::new() }
    }

    /// Takes out what was read of a history, if it is the same one.
    fn take(&mut self, history: &Arc<Element>) -> Option<History> {
        let address = |history: &Arc<Element>| Arc::as_ptr(history).addr();
        if let Some(passed) = self.passed.remove(&address(history)) {
            return Some(passed);
        }
        loop {
            let next = self.next.next()?;
            if Arc::ptr_eq(&next.whole, history) {
                return Some(next);
            }
            let is_changed = next.id() == history.id();
            self.passed.insert(address(&next.whole), next);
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
    fn only_what_is_new_in_a_document_is_read() {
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
            // what is known is made wrong, so that one that is read anew differs
            let news = all.filter_map(|history| match &history.tells {
                Tells::Runs(_) => {
                    history.tells = Tells::More;
                    history.id().map(str::to_owned)
                }
                Tells::Idle | Tells::More => None,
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
