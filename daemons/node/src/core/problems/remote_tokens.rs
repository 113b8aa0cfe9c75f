//! Derives the problems that concern the `remote-token` of remote nodes.

use crmd::core::Now;
use model::Interval;
use model::remote_token::{ATTRIBUTE, VALID_VALUES};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::wording::node_warning;
use crate::core::node_core::NodeCore;
use crate::core::state::Condition;

impl NodeCore {
    pub(super) fn invalid_remote_tokens(&self) -> Vec<Condition> {
        let problem = |(text, nodes): (&str, Vec<&str>)| {
            let message = text!(
                "{option}='{text}' of {nodes} is invalid, so the totem token of {token} applies",
                option = ATTRIBUTE,
                text = Text::quote(text),
                nodes = Text::list(nodes.iter().map(Text::node)),
                token = Interval(self.longest_token_ms())
            );
            let advice = format!("Set this meta attribute to {VALID_VALUES}");
            Problem::new(ProblemKind::SettingIgnored, Severity::Warning, Subject::Cluster, message)
                .with_remedy(Remedy::manual(advice))
        };
        self.policy.remote_tokens.invalid().into_iter().map(problem).map(Condition::from).collect()
    }

    /// Returns a problem for each remote node of this router that only its `remote-token` keeps from
    /// being lost.
    pub(super) fn tolerated_silences(&self, now: Now) -> Vec<Condition> {
        let problems = self.remotes.silences(now.monotonic).filter_map(|(name, silent_ms)| {
            let timing = self.timing_of(name);
            (timing.token_ms..timing.silence_ms).contains(&silent_ms).then(|| {
                let message = text!(
                    "{name} does not respond; it counts as lost after its {option} of {token}",
                    name,
                    option = ATTRIBUTE,
                    token = Interval(timing.silence_ms)
                );
                node_warning(ProblemKind::NodeUnresponsive, name.as_str(), message)
            })
        });
        problems.map(Condition::from).collect()
    }
}
