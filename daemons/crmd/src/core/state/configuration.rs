//! The committed configuration, its cluster options, and the retry timer for the controller's own
//! changes to it.

use std::sync::Arc;

use cib::Element;
use model::{Monotonic, WallTime};

use crate::core::interface::{RETRY_MS, RequiredEntry};
use crate::core::options::Options;
use crate::core::relations::Relations;

/// The configuration with the options read from it.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Configuration {
    document: Option<Arc<Element>>,
    options: Options,
    relations: Relations,
    /// The time at which the controller last requested a configuration change that is not committed
    /// yet.
    change_requested_at: Option<Monotonic>,
}

impl Configuration {
    /// Stores the newly committed CIB. Returns `true` if its configuration section has changed.
    pub(in crate::core) fn replace(&mut self, document: Arc<Element>, now: WallTime) -> bool {
        let same = self.document.as_ref().is_some_and(|old| {
            Arc::ptr_eq(old, &document)
                || old.child("configuration") == document.child("configuration")
        });
        self.options = Options::read(&document, now);
        if !same {
            self.relations = Relations::of(Arc::clone(&document));
        }
        self.document = Some(document);
        self.change_requested_at = None;
        !same
    }

    /// Re-evaluates the options, whose values may depend on time-based rules.
    pub(in crate::core) fn reload_options(&mut self, now: WallTime) {
        if let Some(document) = &self.document {
            self.options = Options::read(document, now);
        }
    }

    /// Returns `<cib>` without `<status>`, or `None` if no CIB has been received yet.
    pub(in crate::core) fn document(&self) -> Option<&Arc<Element>> {
        self.document.as_ref()
    }

    pub(in crate::core) fn relations(&self) -> &Relations {
        &self.relations
    }

    pub(in crate::core) fn options(&self) -> &Options {
        &self.options
    }

    /// Returns `true` if the controller may request configuration changes now. It may do so once
    /// for each committed CIB, and again whenever the retry interval has passed.
    pub(in crate::core) fn may_request_changes(&self, now: Monotonic) -> bool {
        self.document.is_some() && self.deadline().is_none_or(|at| now >= at)
    }

    /// Starts the retry timer if any changes were requested, and clears it otherwise.
    pub(in crate::core) fn note_requested_changes(
        &mut self,
        now: Monotonic,
        changes: &[RequiredEntry],
    ) {
        self.change_requested_at = (!changes.is_empty()).then_some(now);
    }

    /// Returns the time at which to retry the requested changes, or `None` if none were requested.
    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        self.change_requested_at.map(|at| at + RETRY_MS)
    }
}
