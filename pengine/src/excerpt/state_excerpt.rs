//! Reduces a CIB to the parts that [`crate::status::read`] needs to determine the state of nodes
//! and resources.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::{Content, Element};
use model::Score;

use super::histories::Histories;
use super::quiet_history::{HistoryKind, states};
use super::{ExcerptCache, has_id_ref, replace_child};
use crate::basics::values;

/// A map from the id of each healthy, running primitive to the position of its node in the status
/// section.
type Running<'a> = BTreeMap<&'a str, usize>;

/// A cached copy of the configuration, without the parts that do not affect the status.
#[derive(Debug)]
pub(super) struct ReducedConfiguration {
    whole: Arc<Element>,
    /// The ids of the healthy, running primitives for which this copy was built.
    running: Vec<String>,
    brief: Arc<Element>,
}

impl ReducedConfiguration {
    fn of(whole: &Arc<Element>, running: &Running<'_>) -> Self {
        let mut brief = Element::clone(whole);
        if let Some(constraints) = brief.child_mut("constraints") {
            constraints.retain_children(|constraint| !is_preference(constraint));
        }
        // Remove the operation definitions of healthy, running primitives, unless another resource
        // has an `id-ref`, which could point to them.
        if let Some(resources) = brief.child_mut("resources")
            && !resources.children().any(|one| !is_quiet(one, running) && has_id_ref(one))
        {
            remove_operations(resources, running);
        }
        let running = running.keys().map(|id| (*id).to_owned()).collect();
        Self { whole: Arc::clone(whole), running, brief: Arc::new(brief) }
    }

    /// Returns `true` if this copy was built from the same configuration and the same running
    /// primitives.
    fn is_valid_for(&self, whole: &Arc<Element>, running: &Running<'_>) -> bool {
        Arc::ptr_eq(&self.whole, whole)
            && self.running.iter().map(String::as_str).eq(running.keys().copied())
    }
}

/// Returns a copy of the CIB without the parts that do not affect the state of nodes and resources,
/// or `None` if nothing can be omitted.
///
/// The history of a primitive that runs normally on one node is reduced to its start entry.
pub fn for_state(document: &Element, memory: &mut ExcerptCache) -> Option<Element> {
    if !memory.read(document) {
        return None;
    }
    let ExcerptCache { histories, configuration, .. } = memory;
    let running = running(document, histories);
    if running.is_empty() {
        return None;
    }
    let whole = document.shared_children().find(|child| child.name() == "configuration")?;
    let known = configuration.take().filter(|known| known.is_valid_for(whole, &running));
    let known =
        configuration.insert(known.unwrap_or_else(|| ReducedConfiguration::of(whole, &running)));
    let mut excerpt = document.clone();
    replace_child(&mut excerpt, "configuration", |_| Arc::clone(&known.brief));
    histories.replace_in(&mut excerpt, |at, history| {
        match history.id().and_then(|id| running.get(id)) {
            Some(place) if *place == at => history.brief(),
            Some(_) => None,
            None => Some(history.whole()),
        }
    });
    Some(excerpt)
}

/// Finds the top-level and grouped primitives that run normally on exactly one node and have no
/// recorded failures.
fn running<'a>(document: &'a Element, histories: &Histories) -> Running<'a> {
    let mut found: BTreeMap<&str, Option<usize>> = BTreeMap::new();
    let resources = document.at(&["configuration", "resources"]);
    for one in resources.into_iter().flat_map(Element::children) {
        let inside = (one.name() == "group").then(|| one.children()).into_iter().flatten();
        let primitives = std::iter::once(one).chain(inside).filter(|one| one.name() == "primitive");
        found.extend(primitives.filter_map(|primitive| Some((primitive.id()?, None))));
    }
    for (at, ((state, is_here), histories)) in
        states(document).zip(histories.of_states()).enumerate()
    {
        for history in histories.iter().filter(|history| !matches!(history.kind, HistoryKind::Idle))
        {
            let Some(id) = history.id() else { continue };
            let Some(place) = found.get_mut(id) else { continue };
            match history.kind {
                HistoryKind::Running(_) if is_here && place.is_none() => *place = Some(at),
                HistoryKind::Running(_) | HistoryKind::Other | HistoryKind::Idle => {
                    found.remove(id);
                }
            }
        }
        for failed in failed(state) {
            found.remove(failed);
        }
    }
    found.into_iter().filter_map(|(id, place)| Some((id, place?))).collect()
}

/// Returns the ids of the resources that have failure attributes in a `node_state` element.
fn failed(state: &Element) -> impl Iterator<Item = &str> {
    let attributes = state.children_named("transient_attributes").flat_map(Element::descendants);
    attributes.filter_map(|pair| {
        let name = pair.get("name")?;
        let rest =
            name.strip_prefix("fail-count-").or_else(|| name.strip_prefix("last-failure-"))?;
        Some(rest.split('#').next().unwrap_or(rest))
    })
}

/// Returns `true` if an element is one of the `running` primitives and does not use a template.
fn is_quiet(element: &Element, running: &Running<'_>) -> bool {
    element.name() == "primitive"
        && element.get("template").is_none()
        && element.id().is_some_and(|id| running.contains_key(id))
}

fn remove_operations(within: &mut Element, running: &Running<'_>) {
    for content in within.content_mut() {
        let Content::Element(one) = content else { continue };
        if is_quiet(one, running) && one.child("operations").is_some() {
            Arc::make_mut(one).retain_children(|child| child.name() != "operations");
        } else if one.name() == "group" {
            remove_operations(Arc::make_mut(one), running);
        }
    }
}

/// Returns `true` for a plain location constraint with a non-negative score. Status displays show
/// only bans, so they do not need such constraints.
fn is_preference(constraint: &Element) -> bool {
    constraint.name() == "rsc_location"
        && constraint.content().is_empty()
        && constraint.get("node").is_some()
        && constraint.get("score").and_then(values::score).is_some_and(|score| score >= Score::ZERO)
}
