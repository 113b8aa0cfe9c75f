//! Explains resources that a meta attribute keeps stopped or unmanaged, and suggests commands that
//! change that.

use cib::Element;
use model::base_id;
use pengine::explain::{Explanation, NodeScoreBreakdown, Unavailable};

use crate::indexed_cib::IndexedCib;
use crate::problem::Remedy;
use crate::remedies::{self, configured_id, family};
use crate::root_cause::{RootCause, Verdict};

/// A meta attribute of a resource or of one of its ancestors.
struct Setting<'a> {
    owner: &'a str,
    name: &'a str,
    pair: &'a str,
    /// `true` if the attribute is in the first `meta_attributes` set of its resource, the only one
    /// that `pcs` edits.
    is_in_first_set: bool,
}

impl<'a> Setting<'a> {
    /// Finds the meta attribute `name` with a matching value, on the resource or else on its
    /// nearest ancestor that has one.
    fn find(
        explanation: &Explanation,
        name: &'a str,
        matches: impl Fn(&str) -> bool,
        cib: &IndexedCib<'a>,
    ) -> Option<Self> {
        let is_meant = |pair: &&Element| {
            pair.get("name") == Some(name) && pair.get("value").is_some_and(&matches)
        };
        family(explanation).filter_map(|id| cib.element(id)).find_map(|owner| {
            let sets = owner.children_named("meta_attributes").enumerate();
            let pairs = sets.filter_map(|(at, set)| Some((at, set.children().find(is_meant)?)));
            let (at, pair) = pairs.last()?;
            Some(Self { owner: owner.id()?, name, pair: pair.id()?, is_in_first_set: at == 0 })
        })
    }

    /// Suggests running the `pcs` command `command` to undo this setting. If the attribute is in a
    /// set that `pcs` does not edit, suggests deleting it with `crm_resource` instead.
    fn undo(&self, advice: &str, command: &[&str]) -> Remedy {
        let Self { owner, name, pair, .. } = *self;
        if self.is_in_first_set {
            return Remedy::run(advice, command.iter().copied());
        }
        let resource = ["crm_resource", "--resource", owner, "--meta"];
        Remedy::run(advice, [resource, ["--delete-parameter", name, "--nvpair", pair]].concat())
    }
}

/// Explains that a resource is stopped by `target-role=Stopped`, and suggests how to enable it.
pub(crate) fn disabled(explanation: &Explanation, cib: &IndexedCib<'_>) -> Verdict {
    const ADVICE: &str = "Let it start";
    let id = base_id(&explanation.resource);
    let is_stopped = |role: &str| role.eq_ignore_ascii_case("stopped");
    let Some(setting) = Setting::find(explanation, "target-role", is_stopped, cib) else {
        // The value comes from the defaults or a template, so suggest overriding it.
        // `pcs resource enable` only removes the resource's own attribute.
        let top = family(explanation).last().unwrap_or(id);
        let remedy = Remedy::run(ADVICE, ["pcs", "resource", "meta", top, "target-role=Started"]);
        let text = "the resource defaults or its template disable it (target-role=Stopped)";
        return Verdict::new(RootCause::Disabled { by: id.to_owned() }, text)
            .with_remedies([remedy]);
    };
    let by = setting.owner;
    let text = if by == id { "it is disabled".to_owned() } else { format!("{by} is disabled") };
    let remedy = setting.undo(ADVICE, &["pcs", "resource", "enable", by]);
    Verdict::new(RootCause::Disabled { by: by.to_owned() }, text).with_remedies([remedy])
}

/// Returns the command that lifts `target-role=Unpromoted`, so that an instance of `clone` can be
/// promoted.
pub(crate) fn allow_promotion(instance: &Explanation, clone: &str, cib: &IndexedCib<'_>) -> Remedy {
    const ADVICE: &str = "Allow a promotion";
    let is_unpromoted =
        |role: &str| ["unpromoted", "slave"].iter().any(|name| role.eq_ignore_ascii_case(name));
    match Setting::find(instance, "target-role", is_unpromoted, cib) {
        Some(setting) => setting.undo(ADVICE, &["pcs", "resource", "enable", setting.owner]),
        None => Remedy::run(ADVICE, ["pcs", "resource", "meta", clone, "target-role=Started"]),
    }
}

/// Explains that a resource has `is-managed=false`, and suggests how to manage it again.
pub(crate) fn unmanaged(explanation: &Explanation, cib: &IndexedCib<'_>) -> Verdict {
    const ADVICE: &str = "Manage it again";
    let id = configured_id(explanation, cib);
    let remedy = match Setting::find(explanation, "is-managed", |on| !model::is_true(on), cib) {
        Some(setting) => setting.undo(ADVICE, &["pcs", "resource", "manage", id]),
        None => Remedy::run(ADVICE, ["pcs", "resource", "meta", id, "is-managed=true"]),
    };
    Verdict::new(RootCause::Unmanaged, "it is not managed").with_remedies([remedy])
}

/// Returns the command that takes a resource out of maintenance mode. The mode may be set on the
/// cluster, on the resource or on its node.
pub(crate) fn end_of_maintenance(
    explanation: &Explanation,
    cib: &IndexedCib<'_>,
) -> Option<Remedy> {
    const ADVICE: &str = "End the maintenance";
    if cib.property("maintenance-mode").is_some_and(model::is_true) {
        let command = ["pcs", "property", "set", "maintenance-mode=false"];
        return Some(Remedy::run("End the maintenance of all resources", command));
    }
    if let Some(setting) = Setting::find(explanation, "maintenance", model::is_true, cib) {
        let command = ["pcs", "resource", "meta", setting.owner, "maintenance=false"];
        return Some(setting.undo(ADVICE, &command));
    }
    let is_maintained = |account: &&NodeScoreBreakdown| {
        explanation.active_on.contains(&account.node)
            && account.unavailable.contains(&Unavailable::Maintenance)
    };
    let node = &explanation.nodes.iter().find(is_maintained)?.node;
    remedies::for_node(Unavailable::Maintenance, node, cib)
}
