//! A DC's knowledge of the resources on one remote node, beyond the node's history.

use std::collections::BTreeMap;

use cib::Element;
use model::ResourceId;

/// The gaps in a remote node's history.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Contents {
    has_joined: bool,
    is_unprobed: bool,
    /// The histories of possibly active resources that a cleanup has deleted.
    cleared: BTreeMap<ResourceId, Element>,
    /// `true` if the next plan must know those histories.
    shows_cleared: bool,
}

impl Contents {
    /// Returns `true` if the node has sent its history to this DC, and has been connected since.
    pub(in crate::core) fn has_joined(&self) -> bool {
        self.has_joined
    }

    /// Returns `true` if the node may run resources that its history lacks, as after a restart of
    /// its executor, until a plan has nothing left to probe there.
    pub(in crate::core) fn is_unprobed(&self) -> bool {
        self.is_unprobed
    }

    /// Returns the possibly active resources whose histories were deleted.
    pub(in crate::core) fn cleared(&self) -> impl Iterator<Item = &ResourceId> {
        self.cleared.keys()
    }

    /// Returns the deleted histories that the next plan must know.
    pub(in crate::core) fn shown_histories(&self) -> impl Iterator<Item = &Element> {
        self.cleared.values().filter(move |_| self.shows_cleared)
    }

    pub(super) fn note_joined(&mut self) {
        self.has_joined = true;
    }

    pub(super) fn note_disconnected(&mut self) {
        self.has_joined = false;
    }

    pub(super) fn note_unprobed(&mut self) {
        self.is_unprobed = true;
    }

    pub(super) fn note_probed(&mut self) {
        self.is_unprobed = false;
    }

    pub(super) fn keep_cleared(&mut self, resource: ResourceId, mut history: Element) {
        // The cleanup ends the monitors.
        history.retain_children(|entry| entry.get("interval") == Some("0"));
        self.cleared.insert(resource, history);
    }

    /// Compares the deleted histories with the `probes` of a new plan, and drops those that are no
    /// longer needed. Returns `true` if the plan must be made again with the others.
    pub(super) fn review_cleared(
        &mut self,
        probes: &[ResourceId],
        omits_probes: bool,
        is_known: impl Fn(&ResourceId) -> bool,
    ) -> bool {
        let was_shown = self.shows_cleared;
        self.cleared.retain(|resource, _| {
            !is_known(resource) && (was_shown || omits_probes || probes.contains(resource))
        });
        let lacks_probe = self.cleared.keys().any(|resource| !probes.contains(resource));
        self.shows_cleared |= lacks_probe;
        lacks_probe && !was_shown
    }

    pub(super) fn hide_cleared(&mut self) {
        self.shows_cleared = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_without_the_probe_is_replaced_once() {
        let mut contents = Contents::default();
        contents.keep_cleared("web".into(), Element::new("lrm_resource"));
        assert!(!contents.review_cleared(&["web".into()], false, |_| false));
        assert_eq!(contents.shown_histories().count(), 0);
        assert!(contents.review_cleared(&[], true, |_| false));
        assert!(!contents.review_cleared(&[], true, |_| false));
        assert_eq!(contents.shown_histories().count(), 1);
        assert!(!contents.review_cleared(&[], true, |_| true));
        assert_eq!(contents.cleared().count(), 0);
    }
}
