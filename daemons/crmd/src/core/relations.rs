//! Finds the resources that are related in any of several configurations.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use cib::Element;

/// The relations of one configuration. They are computed at their first use, because most plans
/// are made while no operation runs.
#[derive(Clone, Debug, Default)]
pub(super) struct Relations(Arc<(Option<Arc<Element>>, OnceLock<pengine::relations::Relations>)>);

impl Relations {
    pub(super) fn of(document: Arc<Element>) -> Self {
        Self(Arc::new((Some(document), OnceLock::new())))
    }

    /// Returns the resources that are related to `id`, including that one if it is configured.
    pub(super) fn set_of(&self, id: &str) -> &[String] {
        let (Some(document), sets) = &*self.0 else { return &[] };
        sets.get_or_init(|| pengine::relations::Relations::of(document)).set_of(id)
    }
}

/// The relations of several configurations together.
#[derive(Clone, Debug, Default)]
pub(super) struct JointRelations(Vec<Relations>);

impl JointRelations {
    pub(super) fn add(&mut self, relations: &Relations) {
        if !self.0.iter().any(|known| Arc::ptr_eq(&known.0, &relations.0)) {
            self.0.push(relations.clone());
        }
    }

    /// Returns the resources in `open` and all that are related to them.
    pub(super) fn with_related<'a>(&'a self, mut open: Vec<&'a str>) -> BTreeSet<&'a str> {
        let mut found: BTreeSet<&str> = open.iter().copied().collect();
        let mut visited = BTreeSet::new();
        while let Some(id) = open.pop() {
            for (at, relations) in self.0.iter().enumerate() {
                let set = relations.set_of(id);
                if visited.insert((at, set.first())) {
                    open.extend(set.iter().map(String::as_str).filter(|id| found.insert(id)));
                }
            }
        }
        found
    }
}
