//! The fencing history, and predictions of whether a fencing would succeed.
//!
//! A prediction runs the fencer's own device selection. `pcs cluster doctor`, previews of changes
//! and `pcs resource explain` all use it, so none of them promises a recovery that would wait for
//! an impossible fencing.

mod ambiguous;
mod caused;
mod coverage;
mod facts;
mod removed;
mod requests;

use cib::Element;
use pengine::status::NodeKind;
use status::facts::seen;
use status::fence_forecast::{FenceFacts, Forecasts, members};
use status::fencings::{self, Fencing, Outcome};
use status::problem::Problem;

pub use ambiguous::is_board_agent;
pub use coverage::{FenceMethod, LossForecast, NodeCoverage};
pub(crate) use facts::gather_facts;
pub(crate) use removed::is_removed;
pub use status::fence_forecast::AmbiguousDevice;

use crate::votes::{Votes, tie_breaker};
use crate::{Result, Session};

impl Session {
    /// Returns the remembered fencings of `node` or of all nodes, oldest first.
    pub fn fencing_history(&mut self, node: Option<&str>) -> Result<Vec<Fencing>> {
        let mut history = self.cluster()?.info()?.fencings;
        history.retain(|fencing| node.is_none_or(|name| fencing.target == name));
        Ok(history)
    }

    /// Returns the obstacles to fencing the nodes `lost` if they fail together.
    ///
    /// A critical problem means that their resources are not recovered until an operator acts. If
    /// `is_current` is `true`, `cib` is the running cluster's, and devices are asked for their
    /// targets.
    pub fn forecast_loss(
        &mut self,
        cib: &Element,
        lost: &[String],
        is_current: bool,
    ) -> Result<Vec<Problem>> {
        if lost.is_empty() || (is_current && self.is_filtered()) {
            return Ok(Vec::new());
        }
        let status = seen(cib).status;
        let mut remaining = members(&status);
        let is_remote = |name: &String| {
            status.nodes.iter().any(|one| one.name == *name && one.kind == NodeKind::Remote)
        };
        let targets: Vec<String> =
            lost.iter().filter(|n| remaining.contains(n) || is_remote(n)).cloned().collect();
        if !status.fencing || targets.is_empty() {
            return Ok(Vec::new());
        }
        remaining.retain(|name| !lost.contains(name));
        let stays = |name: &str, _| remaining.iter().any(|known| known == name);
        let (facts, votes) = if is_current {
            let info = self.cluster()?.info()?;
            let facts = gather_facts(self.host(), &info, cib, &targets)?;
            (facts, Votes::of_cluster(&info, &tie_breaker(self.host()), stays))
        } else {
            (FenceFacts::default(), Votes::of_status(&status, stays))
        };
        let forecasts = Forecasts::new(cib, &status, &facts);
        let problem = |node: &String| forecasts.problem(node, &remaining, votes.is_quorate());
        Ok(votes.stall().into_iter().chain(targets.iter().filter_map(problem)).collect())
    }
}

/// Formats a fencing history: pending fencings first, then the others, newest first.
pub fn history_lines(history: &[Fencing]) -> Vec<String> {
    let pending = fencings::with_outcome(history, Outcome::Pending);
    let ended = history.iter().rev().filter(|fencing| fencing.ended.is_some());
    let lines = |fencing: &Fencing| {
        let details = fencing.details().into_iter().map(|line| format!("  {line}"));
        std::iter::once(fencing.line()).chain(details)
    };
    pending.into_iter().chain(ended).flat_map(lines).collect()
}
