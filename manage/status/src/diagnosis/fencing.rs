//! Problems that follow from the fencing history, and nodes that cannot be fenced.

use cib::Element;
use model::WallTime;
use pengine::status::{NodeKind, NodeStatus, Status};

use crate::fence_forecast::{FenceFacts, Forecasts, members};
use crate::fencings::{self, FencerInfo, Fencing, Outcome, Resolution};
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::seen::ClusterSnapshot;
use crate::text;
use crate::time::Time;

/// Returns a problem for each entry under "Failed Fencing Actions".
pub(super) fn problems(snapshot: &ClusterSnapshot) -> Vec<Problem> {
    let problem = |fencing: &Fencing| {
        let Fencing { action, target, reason, .. } = fencing;
        let mut message = text!(
            "the last {action} of {target} by fencing failed ({reason})",
            action = Text::quote(action),
            target = Text::node(target),
            reason = Text::quote(reason)
        );
        let remedy = match Resolution::of(fencing, snapshot) {
            Some(resolution) => {
                message = text!(
                    "{message}; this is over: {end}",
                    message,
                    end = resolution.describe(target)
                );
                Resolution::remedy(target)
            }
            None => Remedy::run("See the attempts", ["pcs", "stonith", "history", "show", target]),
        };
        let subject = Subject::Node(target.clone());
        let problem = Problem::new(ProblemKind::FencingFailed, Severity::Warning, subject, message);
        let time = Time::from_unix_secs(fencing.ended.unwrap_or(fencing.began));
        Problem { is_event: true, ..problem.with_time(time).with_remedy(remedy) }
    };
    fencings::with_outcome(&snapshot.fencings, Outcome::Failed).into_iter().map(problem).collect()
}

/// Returns a problem for each selected node that the members have no means to fence. A device whose
/// agent alone knows its targets counts as able to fence every node.
pub(super) fn unfenceable(
    cib: &Element,
    status: &Status,
    fencer: Option<FencerInfo>,
    now: WallTime,
    is_selected: impl Fn(&NodeStatus) -> bool,
) -> Vec<Problem> {
    // The lack of any device is a problem of the whole cluster.
    if !status.fencing || !has_means(cib) {
        return Vec::new();
    }
    let facts = FenceFacts { fencer, ..FenceFacts::default() };
    let (forecasts, members) = (Forecasts::at(cib, status, &facts, now), members(status));
    // The controller reports the fencing of an unclean node.
    let targets = status.nodes.iter().filter(|node| {
        matches!(node.kind, NodeKind::Member | NodeKind::Remote)
            && !node.unclean
            && is_selected(node)
    });
    let problems = targets.filter_map(|node| forecasts.problem(&node.name, &members, true));
    problems.filter(|problem| problem.kind == ProblemKind::NodeUnfenceable).collect()
}

/// Returns `true` if the configuration has a watchdog or a fence device, even a disabled one.
fn has_means(cib: &Element) -> bool {
    crate::summary::property(cib, "have-watchdog").is_some_and(model::is_true)
        || cib::resources::primitives(cib).any(|one| one.get("class") == Some("stonith"))
}
