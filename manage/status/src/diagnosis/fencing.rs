//! Problems that follow from the fencing history.

use crate::fencings::{self, Fencing, Outcome, Resolution};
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
