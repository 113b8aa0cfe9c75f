//! Explains why a resource stays stopped when it depends on a clone that lacks a promoted instance
//! or a minimum number of instances.

use std::collections::BTreeMap;

use cib::Element;
use pengine::explain::{Cause, Explanation, InactionReason};

use crate::clone_verdict::CloneSummary;
use crate::dependencies::{Dependencies, is_mandatory};
use crate::effective::effective;
use crate::indexed_cib::IndexedCib;
use crate::problem::Remedy;
use crate::promotion::MissingPromotion;
use crate::remedies::{family, is_negative};
use crate::root_cause::{RootCause, Verdict};

const NEEDS_PROMOTION: &str = "it needs a promotion, but ";

/// Explains why a resource stays stopped because of a clone that it depends on. The text does not
/// name the resource.
pub(crate) fn verdict(
    subject: &Explanation,
    dependencies: &Dependencies<'_>,
    cib: &IndexedCib<'_>,
) -> Option<Verdict> {
    use InactionReason::{InPlace, NoNode, Waiting};
    if subject.will_run()
        || !matches!(subject.still, None | Some(InPlace | NoNode | Waiting { .. }))
    {
        return None;
    }
    let unpromoted = |clone: &str| {
        let missing = MissingPromotion::of(dependencies.instances(clone), cib)?;
        Some(missing.into_verdict(NEEDS_PROMOTION))
    };
    if subject.target.is_none() {
        let parts = subject.nodes.iter().flat_map(|account| &account.contributions);
        return parts.filter(|part| part.score.forbids()).find_map(|part| match &part.cause {
            Cause::Colocation { constraint, with }
                if is_with_promoted(cib.element(constraint)?) =>
            {
                unpromoted(with)
            }
            _ => None,
        });
    }
    family(subject).flat_map(|id| cib.orders_before(id)).find_map(|order| {
        let action = order.get("first-action").unwrap_or("start");
        if !is_mandatory(order) || order.get("then-action").unwrap_or(action) != "start" {
            return None;
        }
        let first = order.get("first")?;
        match action {
            "promote" => unpromoted(first),
            "start" => below_minimum(order.id()?, first, dependencies.instances(first), cib),
            _ => None,
        }
    })
}

fn is_with_promoted(colocation: &Element) -> bool {
    let sets = colocation.children().filter_map(|set| set.get("role"));
    let mut roles = colocation.get("with-rsc-role").into_iter().chain(sets);
    !is_negative(colocation) && roles.any(|role| matches!(role, "Promoted" | "Master"))
}

/// Explains why an order constraint blocks a resource, if fewer instances of `clone` can run than
/// its `clone-min` demands.
fn below_minimum(
    order: &str,
    clone: &str,
    instances: &[&Explanation],
    cib: &IndexedCib<'_>,
) -> Option<Verdict> {
    let element = cib.element(clone).filter(|one| matches!(one.name(), "clone" | "master"))?;
    let needed: usize =
        effective(cib.document, element, "meta_attributes", "clone-min")?.parse().ok()?;
    // An instance of a cloned group counts if any of its members starts.
    let mut runs: BTreeMap<&str, bool> = BTreeMap::new();
    for one in instances {
        let instance = one.inside.first().filter(|id| *id != clone).unwrap_or(&one.resource);
        *runs.entry(instance).or_default() |= one.will_run();
    }
    let available = runs.values().filter(|runs| **runs).count();
    if available >= needed {
        return None;
    }
    let count = if available == 0 { "none".to_owned() } else { format!("only {available}") };
    let noun = if needed == 1 { "instance" } else { "instances" };
    let mut text = format!(
        "order constraint {order} needs {needed} {noun} of {clone} (clone-min={needed}), and {count} can run"
    );
    let mut remedies = Vec::new();
    for missing in CloneSummary::of(instances, cib).into_iter().flat_map(|one| one.without_instance)
    {
        text.push_str(&format!("; {} has none: {}", missing.node, missing.reason));
        remedies.extend(missing.remedies);
    }
    let disabled = instances.iter().find(|one| one.still == Some(InactionReason::Disabled));
    remedies.extend(
        disabled.into_iter().flat_map(|one| crate::meta_verdict::disabled(one, cib).remedies),
    );
    if available > 0 {
        let lower = format!("clone-min={available}");
        let advice = "Only if fewer instances are enough";
        remedies.push(Remedy::run(advice, ["pcs", "resource", "meta", clone, &lower]));
    }
    let (clone, constraint) = (clone.to_owned(), order.to_owned());
    let cause = RootCause::CloneMin { clone, constraint, needed, available };
    Some(Verdict::new(cause, text).with_remedies(remedies))
}
