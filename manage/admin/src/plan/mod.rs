//! Previews (`--plan`) of the effects that an operation would have, found by a dry run.

mod agents;
mod dry_run;
mod durations;
mod fencing;
mod host_step;
mod leaving;
mod nodes;
mod outcome;
mod remote_nodes;
mod requested_fencing;
mod rights;
pub mod text;

use std::fmt;

use cib::Element;
use pcs::plan::{Consequence, Stage};
use schemars::JsonSchema;
use serde::Serialize;
use status::problem::Problem;

pub use dry_run::{DryRun, Teardown, compare, misleads, upgrade};
pub(crate) use fencing::DeviceAccess;
pub use host_step::{FileChanges, HostStep};
pub use nodes::{NodeEvent, Nodes};
pub(crate) use nodes::{set_quorum, simulate_lost, simulate_online};
pub use requested_fencing::FenceAction;

use crate::{ConfigVersion, Error, Result, Session};

/// The effects that an operation would have.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Plan {
    /// `true` if no step would change the configuration or make the cluster act.
    pub nothing_to_do: bool,
    /// The version of the configuration that the plan is based on, for `--if-version`. `None` if
    /// the operation does not read the CIB.
    ///
    /// See [`Session::require_version`].
    pub version: Option<ConfigVersion>,
    /// A digest of the actions of all steps, for `--if-plan`. It changes if the same request would
    /// start, stop, move, promote or fence something else, for example because a node was lost. See
    /// docs/plan-and-apply.md#apply-exactly-what-you-planned.
    pub fingerprint: String,
    /// The predicted steps. A new step begins each time the operation has waited for the cluster.
    pub steps: Vec<Stage>,
    /// The steps on hosts, as for `pcs cluster setup`, `pcs cluster node add` and the commands that
    /// change corosync.conf. Each step is a line of text, followed by the indented lines that it
    /// adds to a file (`+`) or removes (`-`).
    #[serde(skip_serializing_if = "Vec::is_empty", serialize_with = "host_step::serialize")]
    #[schemars(with = "Vec<String>")]
    pub hosts: Vec<HostStep>,
    /// The problems that would prevent a fencing, quorum, a start or a shutdown, and those that
    /// the change would create. Their messages also appear in the warnings of the steps.
    pub problems: Vec<Problem>,
}

/// The number of bytes of a fingerprint. It guards against accidents, not against forgery.
const FINGERPRINT_BYTES: usize = 6;

/// Returns a digest of the actions that the steps cause. Reasons and durations are left out, because
/// they change without any effect on the resources.
fn fingerprint(steps: &[Stage]) -> String {
    let of_step = |step: &Stage| {
        let line = |one: &Consequence| {
            format!("{} {} ({}) {}\n", one.verb, one.subject, one.details, one.blocked)
        };
        let mut lines: Vec<String> = step.actions.iter().map(line).collect();
        lines.sort_unstable();
        lines.concat()
    };
    let texts: Vec<String> = steps.iter().map(of_step).filter(|text| !text.is_empty()).collect();
    let digest = ring::digest::digest(&ring::digest::SHA256, texts.join("\n").as_bytes());
    let bytes = digest.as_ref().iter().take(FINGERPRINT_BYTES);
    bytes.map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

impl Plan {
    /// Fails with [`Error::PlanChanged`] unless this plan has the fingerprint of one that was shown.
    pub fn check_fingerprint(&self, shown: &str) -> Result {
        if self.fingerprint == shown { Ok(()) } else { Err(Error::PlanChanged) }
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.hosts.is_empty() {
            return f.write_str(&text::lines(&self.steps).join("\n"));
        }
        f.write_str("Plan (nothing has been changed):")?;
        host_step::lines(&self.hosts).iter().try_for_each(|line| write!(f, "\n  {line}"))
    }
}

impl DryRun {
    /// Ends the dry run, and returns its plan.
    ///
    /// # Errors
    /// Returns [`Error::NothingToPlan`] if the operation was read-only.
    pub fn into_plan(self, teardown: Teardown) -> Result<Plan> {
        let (version, has_probes) = (self.base_version(), self.has_probes());
        let (steps, hosts, problems) = self.finish(teardown)?;
        let is_empty = |step: &Stage| step.configuration.is_empty() && step.is_quiet();
        let nothing_to_do = !has_probes && hosts.is_empty() && steps.iter().all(is_empty);
        let fingerprint = fingerprint(&steps);
        Ok(Plan { nothing_to_do, version, fingerprint, steps, hosts, problems })
    }
}

impl Session {
    /// Runs an operation as a dry run, and returns what it would do. Nothing is changed.
    pub fn plan<T>(&mut self, operation: impl FnOnce(&mut Self) -> Result<T>) -> Result<Plan> {
        let outer = self.replace_dry_run(Some(DryRun::of_request()));
        let result = operation(self);
        let dry_run = self.replace_dry_run(outer);
        result?;
        dry_run.ok_or(Error::NothingToPlan)?.into_plan(Teardown::Free)
    }

    /// In a dry run, applies an event such as the loss of a node to the status section of the
    /// working copy of the CIB.
    pub fn simulate_event(&mut self, event: impl FnOnce(&mut Element)) -> Result {
        let before = self.cib()?;
        let mut after = before.clone();
        event(&mut after);
        if let Some(dry_run) = self.dry_run() {
            dry_run.record_change(&before, &after);
        }
        Ok(())
    }
}
