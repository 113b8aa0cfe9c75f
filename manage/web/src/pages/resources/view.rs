//! The data from which the page of a resource is rendered.

use std::collections::{BTreeMap, BTreeSet};

use admin::explain::{ExplainReport, ResourceReport};
use cib::Element;
use maud::Html;
use status::root_cause::RootCause;

use crate::context::Context;
use crate::ui::State;
use crate::ui::resources::Instance;

/// One resource with its configuration, its state and its explanation.
#[derive(Debug)]
pub(super) struct View<'a> {
    pub(super) id: &'a str,
    pub(super) cib: &'a Element,
    /// The resource's configuration, with its secrets masked.
    pub(super) element: &'a Element,
    /// The group, clone or bundle around the resource, innermost first.
    pub(super) ancestors: Vec<&'a Element>,
    /// The instances of the resource and of its members.
    pub(super) instances: Vec<Instance<'a>>,
    pub(super) report: &'a ExplainReport,
    /// The request, or `None` if the page shows a past or simulated state and so has no buttons.
    pub(super) context: Option<&'a Context>,
}

impl<'a> View<'a> {
    pub(super) fn new(
        cib: &'a Element,
        element: &'a Element,
        all_instances: &[Instance<'a>],
        report: &'a ExplainReport,
        context: Option<&'a Context>,
    ) -> Self {
        let id = element.id().unwrap_or_default();
        let parent = |child: &&'a Element| pcs::resource::parent(cib, child.id()?);
        let ancestors = std::iter::successors(parent(&element), parent).collect();
        let is_own = |one: &&Instance<'_>| owners(one).any(|owner| owner == id);
        let instances = all_instances.iter().filter(is_own).copied().collect();
        Self { id, cib, element, ancestors, instances, report, context }
    }

    /// Renders buttons, unless the page is read-only.
    pub(super) fn buttons(&self, render: impl FnOnce(&Context) -> Html) -> Html {
        self.context.map(render).unwrap_or_default()
    }

    pub(super) fn is_primitive(&self) -> bool {
        self.element.name() == "primitive"
    }

    /// Returns the ids of the resource and of all resources inside it.
    pub(super) fn own_ids(&self) -> BTreeSet<&'a str> {
        let resources = self.element.descendants().filter(|one| pcs::resource::is_resource(one));
        resources.filter_map(Element::id).chain([self.id]).collect()
    }

    /// Returns the clone or bundle that is the resource or contains it.
    pub(super) fn multiplier(&self) -> Option<&'a Element> {
        let top = self.ancestors.last().copied().unwrap_or(self.element);
        Some(top).filter(|top| pcs::resource::is_clone(top) || top.name() == "bundle")
    }

    /// Returns the id that constraints on the resource must name.
    pub(super) fn placed_id(&self) -> &'a str {
        self.multiplier().and_then(Element::id).unwrap_or(self.id)
    }

    /// Returns the explanation that says most about the resource: that of the first member with
    /// something to report, or else that of the first member.
    pub(super) fn lead(&self) -> Option<&'a ResourceReport> {
        let all = &self.report.resources;
        let is_notable = |one: &&ResourceReport| {
            let is_in_place = matches!(one.cause, RootCause::InPlace | RootCause::Location { .. });
            !is_in_place || one.explanation.active_on.is_empty()
        };
        all.iter().find(is_notable).or(all.first())
    }
}

/// Returns the ids of an instance's primitive and of the resources around it.
fn owners<'a>(instance: &Instance<'a>) -> impl Iterator<Item = &'a str> {
    let clone = instance.clone.map(|clone| clone.configured_id());
    [instance.status.configured_id()].into_iter().chain(instance.group).chain(clone)
}

/// Returns the instances of each primitive, group, clone and bundle.
pub(super) fn by_owner<'a>(instances: &[Instance<'a>]) -> BTreeMap<&'a str, Vec<Instance<'a>>> {
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for instance in instances {
        owners(instance).for_each(|owner| found.entry(owner).or_default().push(*instance));
    }
    found
}

/// Returns one state for several instances, and a word for it.
pub(super) fn combined_state(instances: &[Instance<'_>]) -> (State, &'static str) {
    let Some(worst) = instances.iter().min_by_key(|one| one.state) else {
        return (State::Unknown, "unknown");
    };
    let inactive = instances.iter().filter(|one| one.is_inactive()).count();
    match worst.state {
        State::Warning | State::Well if (1..instances.len()).contains(&inactive) => {
            (State::Warning, "partly running")
        }
        State::Well if instances.len() > 1 => (State::Well, "running"),
        state => (state, worst.word),
    }
}

/// Returns `true` for a clone whose instances can be promoted.
pub(super) fn is_promotable(resource: &Element) -> bool {
    let flag = status::effective::own(resource, "meta_attributes", "promotable");
    resource.name() == "master" || (resource.name() == "clone" && flag.is_some_and(model::is_true))
}
