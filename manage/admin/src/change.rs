//! Changes the configuration, and retries if another client changed it at the same time.

use std::time::Duration;

use cib::Element;
use cib::edit::Request;
use cib::ignored::IgnoredOption;
use client::cib_source::{self, SourceError};
use model::ExitCode;
use pcs::Environment;
use pcs::without_quorum::Decision;
use pengine::NameConflict;
use stonithd::core::repair;
use wire::tools::action::{Decide, Kind, decide};

use crate::hosts::HostsError;
use crate::plan::DryRun;
use crate::progress::ConfigWarning;
use crate::{ConfigVersion, Error, Progress, Result, Session, Source};

/// The number of times that a change is merged with a concurrent one and sent again.
const ATTEMPTS_MAX: usize = 50;

/// The pauses between reads while waiting for this node to receive a change that the DC has
/// committed. A large change takes seconds on a busy node.
const CATCH_UP_PAUSES_MS: [u64; 10] = [20, 40, 80, 160, 320, 640, 1_280, 2_560, 5_120, 10_240];

impl Session {
    /// Runs an edit from the `pcs` crate on the configuration, and commits the result.
    ///
    /// # Errors
    /// Returns [`Error::Rejected`] if the edit fails, and the errors of [`Self::commit`].
    pub(crate) fn change<T>(
        &mut self,
        edit: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Result<T> {
        let before = self.configuration()?;
        let (after, value) = self.evaluate(before.clone(), |env| {
            let value = edit(env)?;
            if env.cib != before {
                env.fit_schema();
            }
            Ok(value)
        })?;
        self.commit(&before, &after)?;
        Ok(value)
    }

    /// Checks that [`Self::change`] would accept an edit, without reporting its warnings. An
    /// operation calls this before a step that a later refusal would not undo.
    pub(crate) fn check_change(
        &mut self,
        edit: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome,
    ) -> Result {
        let before = self.configuration()?;
        let mut env = Environment::new(before.clone(), &self.host().agents, self.is_live());
        if let Err(cause) = edit(&mut env) {
            return Err(Error::Rejected { reports: env.reports, cause });
        }
        let after = env.cib;
        self.refuse_members_as_remote_nodes(&before, &after)?;
        self.require_features(&before, &after)
    }

    /// Fails if a change adds a [`NameConflict`]. The DC checks that too, but not in a plan, and not
    /// if it runs an older version. A file may be meant for a cluster with other nodes.
    fn refuse_members_as_remote_nodes(&self, before: &Element, after: &Element) -> Result {
        let conflict = self.is_live().then(|| NameConflict::added(before, after)).flatten();
        conflict.map_or(Ok(()), |conflict| Err(HostsError::IsClusterNode(conflict).into()))
    }

    /// Runs a function from the `pcs` crate on `cib`, and returns the resulting CIB without
    /// committing it. Warnings are passed to the session's progress observer.
    pub fn evaluate<T>(
        &self,
        cib: Element,
        run: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Result<(Element, T)> {
        let mut env = Environment::new(cib, &self.host().agents, self.is_live());
        match run(&mut env) {
            Ok(value) => {
                env.reports.into_iter().for_each(|report| self.warn(Progress::Report(report)));
                Ok((env.cib, value))
            }
            Err(cause) => Err(Error::Rejected { reports: env.reports, cause }),
        }
    }

    /// Applies the difference between two CIBs to the running cluster or CIB file that this session
    /// works on.
    ///
    /// If the running cluster has changed since `before` was read, the difference is merged with
    /// that change.
    ///
    /// # Errors
    /// Returns [`Error::Conflict`] if both changes touch the same element, and
    /// [`Error::VersionMismatch`] after [`Self::require_version`] if there was any other change.
    pub fn commit(&mut self, before: &Element, after: &Element) -> Result {
        self.invalidate_cache();
        self.check_version(before)?;
        // Validate against the schema here only for a file or a dry run. In a running cluster, the
        // DC does that.
        let checks_schema = !self.is_live() || self.is_dry_run();
        if before != after {
            let violations = new_violations(before, after, checks_schema);
            if !violations.is_empty() {
                return Err(Error::Invalid { violations });
            }
            self.refuse_members_as_remote_nodes(before, after)?;
            self.require_features(before, after)?;
            self.check_planned_change(after)?;
            self.warn_of_arbitrators(before, after);
            self.warn_of_ambiguous_devices(before, after);
            for option in IgnoredOption::set_between(before, after) {
                self.warn(Progress::Configuration(ConfigWarning::Ignored(option)));
            }
        }
        if let Some(dry_run) = self.dry_run() {
            dry_run.record_change(before, after);
            return Ok(());
        }
        self.set_committed_version((before == after).then(|| ConfigVersion::of(before)));
        if before != after {
            match self.source() {
                Source::File(path) => {
                    let mut next = after.clone();
                    next.set("epoch", (ConfigVersion::of(after).epoch + 1).to_string());
                    next.set("num_updates", "0");
                    cib_source::write(path, &next).map_err(Error::File)?;
                    self.set_committed_version(Some(ConfigVersion::of(&next)));
                }
                Source::Cluster => {
                    self.warn_of_fencings(before, after);
                    self.provide_key_for_bundles(before, after);
                    self.commit_to_cluster(before.clone(), after.clone())?;
                    self.invalidate_cache();
                    self.warn_of_management_change(before, after);
                }
            }
        }
        self.require_version(None);
        Ok(())
    }

    /// Fails if the caller has required a specific configuration version and the current version
    /// differs.
    ///
    /// A change of the CIB checks this again as it is committed. Call this before other operations,
    /// such as a cleanup or a fencing.
    pub fn check_required_version(&mut self) -> Result {
        if self.required_version().is_none() {
            return Ok(());
        }
        // Read the CIB in dry-run mode, so that a missing CIB file is not created.
        let outer = self.replace_dry_run(Some(DryRun::default()));
        let cib = self.cib();
        self.replace_dry_run(outer);
        self.check_version(&cib?)
    }

    fn check_version(&self, cib: &Element) -> Result {
        let actual = ConfigVersion::of(cib);
        match self.required_version() {
            Some(required) if required != actual => {
                Err(Error::VersionMismatch { required, actual })
            }
            _ => Ok(()),
        }
    }

    fn commit_to_cluster(&mut self, mut before: Element, mut after: Element) -> Result {
        for _ in 0..ATTEMPTS_MAX {
            let base = ConfigVersion::of(&before);
            let patch = Request::Patch(cib::patch::diff_unversioned(&before, &after));
            let [continues, undoes] = [self.previous_commit, self.undone_change]
                .map(|version| version.map(|one| one.to_string()).unwrap_or_default());
            let is_known = ConfigVersion::is_shown_in(&before);
            let required = if is_known { base.to_string() } else { String::new() };
            let Err(error) = self.cluster()?.change_from(&patch, required, continues, undoes)
            else {
                // The DC has applied the patch to exactly `base`, and has counted one change.
                let is_changed =
                    is_known && before.child("configuration") != after.child("configuration");
                let next = ConfigVersion { epoch: base.epoch + 1, ..base };
                self.set_committed_version(is_changed.then_some(next));
                self.previous_commit = is_changed.then_some(next).or(self.previous_commit);
                if let Some(own) = &mut self.own_changes {
                    own.add(&before, &after);
                }
                return Ok(());
            };
            match error.code() {
                ExitCode::Old => {}
                ExitCode::Config => return Err(Error::Invalid { violations: vec![error.chain()] }),
                ExitCode::Unsafe => return Err(Error::Unsafe(error)),
                ExitCode::Quorum | ExitCode::NoDc if repair::is_repair(&before, &after) => {
                    // Without quorum, other nodes may be changing the configuration.
                    if error.code() == ExitCode::Quorum && !self.is_forced() {
                        return Err(Error::NoQuorum(error));
                    }
                    return self.repair_fencing(&before, &after);
                }
                ExitCode::Quorum | ExitCode::NoDc => {
                    return match pcs::without_quorum::decisions(&before, &after) {
                        Some(decisions) if self.is_forced() => self.apply_without_quorum(decisions),
                        Some(_) => Err(Error::NoQuorum(error)),
                        None => Err(Error::Commit(error)),
                    };
                }
                _ => return Err(Error::Commit(error)),
            }
            let current = self.cib_newer_than(base)?;
            self.check_version(&current)?;
            after = pcs::merge::onto(&before, &after, &current)
                .map_err(|ids| Error::Conflict { ids })?;
            before = current;
        }
        Err(Error::Contention)
    }

    /// Reads the CIB, after waiting a limited time for this node to receive a version newer than
    /// `version`.
    fn cib_newer_than(&mut self, version: ConfigVersion) -> Result<Element> {
        let mut cib = self.cib()?;
        for pause in CATCH_UP_PAUSES_MS {
            if ConfigVersion::of(&cib) != version {
                break;
            }
            self.cluster()?.pause(Duration::from_millis(pause));
            cib = self.cib()?;
        }
        Ok(cib)
    }

    /// Applies standby or maintenance settings directly to the nodes of this partition, which has
    /// no quorum and so cannot commit a configuration change.
    fn apply_without_quorum(&mut self, decisions: Vec<Decision>) -> Result {
        let to_wire = |Decision { node, name, value }| decide::Decision { node, name, value };
        let request = Decide { decisions: decisions.into_iter().map(to_wire).collect() };
        let outcome = self.cluster()?.act(Kind::Decide(request))?;
        self.report_unwritten(outcome)
    }

    /// Changes the fence devices on the nodes of this partition, which has no DC.
    fn repair_fencing(&mut self, before: &Element, after: &Element) -> Result {
        let outcome = self.cluster()?.change(wire::tools::Change {
            action: repair::ACTION.to_owned(),
            xml: cib::patch::diff_unversioned(before, after).to_xml(),
            base: ConfigVersion::of(before).to_string(),
            ..Default::default()
        })?;
        self.report_unwritten(outcome)
    }

    fn report_unwritten(&self, outcome: wire::tools::Outcome) -> Result {
        match ExitCode::from_code(outcome.code) {
            // A DC was elected meanwhile, and has written the change.
            ExitCode::Ok if outcome.message.is_empty() => Ok(()),
            ExitCode::Ok => {
                self.warn(Progress::AppliedWithoutQuorum { notice: outcome.message });
                Ok(())
            }
            code => Err(Error::Commit(SourceError::Cluster { code, message: outcome.message })),
        }
    }
}

/// Returns the validation errors of the changed CIB `after`. Returns none if the CIB was already
/// invalid before the change.
pub(crate) fn new_violations(
    before: &Element,
    after: &Element,
    checks_schema: bool,
) -> Vec<String> {
    let found = violations(after, checks_schema);
    if found.is_empty() || violations(before, checks_schema).is_empty() {
        found
    } else {
        Vec::new()
    }
}

fn violations(cib: &Element, checks_schema: bool) -> Vec<String> {
    let findings = if checks_schema { cib::validate::errors(cib) } else { Vec::new() };
    let schema = findings.iter().map(cib::validate::Finding::what);
    schema.chain(pcs::verify::obsolete_properties(cib)).collect()
}
