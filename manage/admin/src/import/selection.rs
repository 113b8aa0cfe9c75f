//! Selects the steps of an import that apply to a given cluster.

use std::collections::BTreeSet;

use action::Action;
use cib::Element;
use director::Synchronisation;
use import::{CONNECTIONS_AGENT, Plan, PlannedStep, Scope, Step};
use pcs::stonith::level::Target;

/// A step, or a part of one, that the import leaves out on purpose.
#[derive(Clone, Debug)]
pub struct SkippedStep {
    pub step: PlannedStep,
    pub reason: SkipReason,
}

/// The reason why an import step is skipped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SkipReason {
    /// The step sets a cluster-wide option, but the cluster already has resources or its own value
    /// for that option.
    OwnSettings,
    /// The step configures a node that the cluster does not have.
    UnknownNode,
    /// The step creates a resource that synchronises load balancer connections, which this host's
    /// kernel does not support.
    NoConnectionSync { cause: String },
}

impl SkipReason {
    /// Returns the machine-readable name.
    pub fn name(&self) -> &'static str {
        match self {
            Self::OwnSettings => "own-settings",
            Self::UnknownNode => "unknown-node",
            Self::NoConnectionSync { .. } => "no-connection-sync",
        }
    }

    /// Returns the sentence that explains the reason.
    pub fn text(&self) -> String {
        match self {
            Self::OwnSettings => "Not run, because the cluster has its own settings".to_owned(),
            Self::UnknownNode => "Not run, because the cluster does not have the node".to_owned(),
            Self::NoConnectionSync { cause } => format!(
                "Not run, because {cause}; connections do not survive the loss of a director"
            ),
        }
    }
}

/// Returns the steps that change `cib`, with their indices in `plan`, and the skipped steps.
///
/// A cluster-wide option is skipped if the cluster already has resources or already sets it.
/// `stonith-enabled` is skipped if fencing is configured.
pub(super) fn select(
    cib: &Element,
    plan: &Plan,
    checks_kernel: bool,
) -> (Vec<(usize, Step)>, Vec<SkippedStep>) {
    let has_resources = cib::resources::primitives(cib).next().is_some();
    let can_fence = pcs::resource::config::can_fence(cib);
    let nodes = pcs::node::nodes(cib);
    let (mut selected, mut skipped) = (Vec::new(), Vec::new());
    for (index, planned) in plan.steps.iter().enumerate() {
        let mut skip = |step: Step, reason| {
            let step = PlannedStep {
                step,
                place: planned.place.clone(),
                is_forced: false,
                private: planned.private.clone(),
            };
            skipped.push(SkippedStep { step, reason });
        };
        let mut step = planned.step.clone();
        if checks_kernel
            && step.agent() == Some(CONNECTIONS_AGENT)
            && let Err(error) = Synchronisation::check_available()
        {
            skip(step, SkipReason::NoConnectionSync { cause: error.to_string() });
            continue;
        }
        // A CIB file may have no nodes yet.
        if step.node().is_some_and(|node| nodes.iter().all(|known| known.uname != node)) {
            skip(step, SkipReason::UnknownNode);
        } else if step.scope() == Scope::Cluster {
            let is_own = |section: &str, name: &str| {
                has_resources
                    || is_set(cib, section, name)
                    || (can_fence && name == "stonith-enabled")
            };
            let mut own = step.clone();
            if retain_options(&mut own, is_own) {
                skip(own, SkipReason::OwnSettings);
            }
            if retain_options(&mut step, |section, name| !is_own(section, name)) {
                selected.push((index, step));
            }
        } else if step.scope() == Scope::Service {
            selected.push((index, step));
        }
    }
    (selected, skipped)
}

/// Keeps those cluster-wide options of a step whose section and name `keeps` accepts. Returns `true`
/// if one is left.
fn retain_options(step: &mut Step, keeps: impl Fn(&str, &str) -> bool) -> bool {
    step.cluster_options().is_some_and(|(section, options)| {
        options.retain(|(name, _)| keeps(section, name));
        !options.is_empty()
    })
}

/// Returns `true` if a CIB section sets the option `name`.
fn is_set(cib: &Element, section: &str, name: &str) -> bool {
    let section = cib.at(&["configuration", section]);
    let mut all = section.into_iter().flat_map(Element::descendants);
    all.any(|pair| pair.name() == "nvpair" && pair.get("name") == Some(name))
}

/// Returns the initial CIB of the cluster that an import would create.
pub(super) fn new_cluster(plan: &Plan) -> Element {
    let steps = || plan.steps.iter().filter_map(|planned| planned.step.action());
    let members = steps().find_map(|step| match step {
        Action::ClusterSetup(setup) => Some(setup.nodes.iter().cloned().collect()),
        _ => None,
    });
    // If the import does not create the cluster itself, take the node names from the targets of the
    // fencing levels.
    let names: BTreeSet<String> = members.unwrap_or_else(|| {
        let targets = steps().filter_map(|step| match step {
            Action::FenceLevelAdd(add) => match Target::parse(&add.target) {
                Ok(Target::Node(name)) => Some(name),
                _ => None,
            },
            _ => None,
        });
        targets.collect()
    });
    let mut document = cib::edit::empty();
    let nodes = document.child_or_insert("configuration").child_or_insert("nodes");
    for (id, name) in (1_usize..).zip(names) {
        nodes.push(Element::new("node").with("id", id.to_string()).with("uname", name));
    }
    document
}
