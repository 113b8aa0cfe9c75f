//! The import of configuration files of other cluster and load-balancer software.
//!
//! The crate `import` converts the files to steps, each equivalent to one `pcs` command. The steps
//! are applied to a copy of the configuration, which shows those that are refused. The copy is then
//! committed as one change.
//!
//! # Examples
//!
//! ```
//! use admin::import::{ImportInput, ImportRequest};
//! use admin::{Host, Session, Source};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let directory = tempfile::tempdir()?;
//! let file = directory.path().join("cib.xml");
//! let mut session = Session::new(Source::File(file), Host::new("example"));
//! let mut input = ImportInput::default();
//! input.add_text("crm.txt", None, "property no-quorum-policy=freeze".as_bytes())?;
//!
//! let outcome = session.import(&ImportRequest { input, apply: true, ..Default::default() })?;
//! assert_eq!(outcome.applied.map(|applied| applied.steps), Some(1));
//! # Ok(())
//! # }
//! ```

mod agents;
mod apply;
mod error;
mod formation;
mod input;
mod keys;
mod outcome;
mod progress;
mod selection;
mod store;
mod trial;

use cib::Element;
use import::{Facts, Plan};

pub use error::{AgentFinding, ImportError, StepError};
pub use import::{FILES_MAX, Remark, RemarkKind, Scope, decode, remarks_text};
pub use input::ImportInput;
pub use outcome::{Applied, ImportOutcome, Refusal};
pub use progress::ImportProgress;
pub use selection::{SkipReason, SkippedStep};
use trial::{Trial, TrialSettings};

use crate::plan::DryRun;
use crate::{Progress, Result, Session};

/// A request to convert the configuration files of other software, and optionally to apply the
/// result.
#[derive(Clone, Default)]
pub struct ImportRequest {
    pub input: ImportInput,
    /// `true` to create the cluster if none runs, and to change its configuration. Otherwise the
    /// files are only converted to a list of commands.
    pub apply: bool,
    /// `true` to ignore the errors that can be overridden. If only part of the input was
    /// understood, that part is applied.
    pub force: bool,
    /// The password of `hacluster`, for hosts of a new cluster that are not authenticated yet.
    pub password: Option<String>,
}

impl std::fmt::Debug for ImportRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut fields = f.debug_struct("ImportRequest");
        fields.field("apply", &self.apply).field("force", &self.force).finish_non_exhaustive()
    }
}

impl Session {
    /// Converts the configuration files of other software, and applies them if the request says so.
    ///
    /// All steps are committed as one change. Inside [`Self::plan`], the cluster must exist.
    ///
    /// # Errors
    /// Returns an [`ImportError`] before it changes a host or the configuration, except for
    /// [`ImportError::RefusedByNewCluster`]. After [`ImportError::PasswordRequired`], repeat the
    /// request with a password.
    pub fn import(&mut self, request: &ImportRequest) -> Result<ImportOutcome> {
        if request.input.sources().is_empty() {
            return Err(ImportError::NoFiles.into());
        }
        let facts = self.import_facts(request)?;
        let mut plan = import::import(request.input.sources(), &facts);
        if let Some(reason) = plan.refusal_reason() {
            return Err(ImportError::Unusable(reason.clone()).into());
        }
        if request.input.hides_private {
            agents::mark_private(&mut plan, client::agent_files::private_parameters);
        }
        let current = self.import_base(facts.has_cluster, request.apply)?;
        let is_new = current.is_none();
        let settings = TrialSettings {
            is_live: self.is_live() && !is_new,
            checks_kernel: self.is_live() && request.apply,
            is_for_printing: !request.apply,
            force: request.force,
        };
        let mut before = current.unwrap_or_else(|| selection::new_cluster(&plan));
        let (mut trial, mut applied) = self.try_steps(&before, &plan, settings);
        let refusals = remove_refused(&mut plan, &trial, settings.is_for_printing);
        if !request.apply {
            return Ok(ImportOutcome { plan, refusals, applied: None });
        }
        check_refusals(&before, &plan, &refusals, request.force)?;
        let warnings = self.check_agents(&before, &trial.document, request.force)?;
        let password = request.password.as_deref();
        let host_steps =
            if is_new { self.host_steps(&plan, password.is_some())? } else { Vec::new() };
        warnings.into_iter().for_each(|warning| self.warn(Progress::Import(warning)));
        if is_new {
            self.check_required_version()?;
            self.form_cluster(host_steps, password.unwrap_or_default())?;
            before = self.cib()?;
            (trial, applied) =
                self.try_steps(&before, &plan, TrialSettings { is_live: true, ..settings });
            if let Some((index, error)) = trial.refusals.first_key_value() {
                let command = plan.steps[*index].command_line();
                let (reason, command) = (command.mask(&error.to_string()), command.to_string());
                return Err(ImportError::RefusedByNewCluster { command, reason }.into());
            }
        }
        trial.warnings.into_iter().for_each(|warning| self.warn(warning));
        self.commit(&before, &trial.document)?;
        Ok(ImportOutcome { plan, refusals, applied: Some(applied) })
    }

    /// Makes the checks of an import that would create the cluster, and returns its steps.
    pub(crate) fn check_import_of_new_cluster(&mut self, request: &ImportRequest) -> Result<Plan> {
        let outer = self.replace_dry_run(None);
        let outcome = self.import(&ImportRequest { apply: false, ..request.clone() });
        self.replace_dry_run(outer);
        let ImportOutcome { plan, refusals, .. } = outcome?;
        check_refusals(&selection::new_cluster(&plan), &plan, &refusals, request.force)?;
        self.host_steps(&plan, request.password.is_some())?;
        Ok(plan)
    }

    /// Returns what the importer needs to know besides the files: the facts given with the input,
    /// plus those about this host and its cluster.
    fn import_facts(&mut self, request: &ImportRequest) -> Result<Facts> {
        let mut facts = request.input.facts().clone();
        if self.is_live() {
            facts.has_cluster = match self.is_running() {
                Err(error) if request.apply => return Err(error),
                // Tolerate an error if the files are only converted, which needs no access to the
                // cluster. Being refused shows that a cluster exists.
                result => result.unwrap_or(true),
            };
            agents::add_facts(&self.host().agents, &mut facts);
        }
        Ok(facts)
    }

    /// Reads the configuration that the import adds to. Returns `None` if there is no cluster yet.
    fn import_base(&mut self, has_cluster: bool, applies: bool) -> Result<Option<Element>> {
        if self.is_live() && !has_cluster && !self.is_dry_run() {
            return Ok(None);
        }
        if applies {
            return self.cib().map(Some);
        }
        // Read the CIB in dry-run mode and ignore errors. Merely converting files must not create
        // the CIB file or require access to the cluster.
        let outer = self.replace_dry_run(Some(DryRun::default()));
        let document = self.cib().ok();
        self.replace_dry_run(outer);
        Ok(document)
    }

    /// Applies the import steps to a copy of the CIB `before`, skipping those that do not apply to
    /// this cluster.
    fn try_steps(
        &self,
        before: &Element,
        plan: &Plan,
        settings: TrialSettings,
    ) -> (Trial, Applied) {
        let (steps, skipped) = selection::select(before, plan, settings.checks_kernel);
        let trial = trial::run(self.host(), before, &steps, settings);
        let steps = steps.len() - trial.refusals.len();
        (trial, Applied { steps, skipped })
    }

    /// Fails if the agent of a new resource lacks software on this host, unless `force` is set.
    /// Returns the warnings.
    fn check_agents(
        &self,
        before: &Element,
        after: &Element,
        force: bool,
    ) -> Result<Vec<ImportProgress>, ImportError> {
        if !self.is_live() || self.is_dry_run() {
            return Ok(Vec::new());
        }
        let findings = agents::validate(&self.host().agents, before, after);
        let invalid = findings.invalid_parameters.into_iter();
        let mut warnings: Vec<_> = invalid.map(ImportProgress::InvalidParameters).collect();
        if !findings.missing_software.is_empty() {
            if !force {
                return Err(ImportError::MissingSoftware(findings.missing_software));
            }
            warnings.push(ImportProgress::MissingSoftware(findings.missing_software));
        }
        Ok(warnings)
    }
}

/// Marks the import steps that need `--force`, and removes and returns the steps that were refused.
///
/// Only a printed import has the advice to use `--force` in its remarks. An applied import fails
/// with an error that gives the advice.
fn remove_refused(plan: &mut Plan, trial: &Trial, is_for_printing: bool) -> Vec<Refusal> {
    for index in &trial.forced {
        plan.steps[*index].is_forced = true;
    }
    let refusals = trial.refusals.iter();
    let refusals = refusals
        .map(|(index, error)| Refusal { step: plan.steps[*index].clone(), error: error.clone() })
        .collect();
    let reason = if is_for_printing { StepError::with_advice } else { StepError::to_string };
    let reasons = trial.refusals.iter().map(|(index, error)| (*index, reason(error)));
    plan.remove_rejected(&reasons.collect());
    refusals
}

/// Fails if the import is incomplete, because a step was refused or a line was not understood,
/// unless `force` is set. A step that was refused because its ID already exists always fails the
/// import.
fn check_refusals(
    before: &Element,
    plan: &Plan,
    refusals: &[Refusal],
    force: bool,
) -> Result<(), ImportError> {
    let mut refused = refusals.iter().map(|refusal| &refusal.step);
    let taken = refused
        .clone()
        .find(|planned| planned.step.created_id().is_some_and(|id| pcs::ids::exists(before, id)));
    if taken.is_none() && (force || !plan.is_incomplete()) {
        return Ok(());
    }
    let remarks = plan.remarks.clone();
    Err(match (taken, refused.next()) {
        (Some(step), _) => {
            ImportError::IdTaken { command: step.command_line().to_string(), remarks }
        }
        (None, Some(step)) => {
            ImportError::Refused { command: step.command_line().to_string(), remarks }
        }
        (None, None) => ImportError::Incomplete { remarks },
    })
}
