//! Applies the steps of an import to a copy of the configuration.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use import::Step;

use super::apply::Applier;
use super::error::StepError;
use super::keys::Key;
use super::store::{Selection, Store};
use crate::{Host, Progress};

/// The settings for trying the steps of an import on a copy of the configuration.
#[derive(Clone, Copy, Debug)]
pub(super) struct TrialSettings {
    /// `true` if the copy comes from the running cluster.
    pub(super) is_live: bool,
    /// `true` if this host's kernel must support the imported load balancers.
    pub(super) checks_kernel: bool,
    /// `true` if the steps will be printed as commands. The commands must work exactly as printed,
    /// but their agents need not be installed on this host.
    pub(super) is_for_printing: bool,
    /// `true` to override the errors that can be overridden.
    pub(super) force: bool,
}

/// The result of trying the steps of an import on a copy of the configuration. Steps are identified
/// by their index.
#[derive(Debug, Default)]
pub(super) struct Trial {
    /// The configuration after the steps that were accepted.
    pub(super) document: Element,
    pub(super) refusals: BTreeMap<usize, StepError>,
    /// The steps whose printed command needs `--force`.
    pub(super) forced: BTreeSet<usize>,
    /// The warnings of the accepted steps.
    pub(super) warnings: Vec<Progress>,
}

/// Applies import steps, each given with its index, to a copy of the CIB `before`.
pub(super) fn run(
    host: &Host,
    before: &Element,
    steps: &[(usize, Step)],
    settings: TrialSettings,
) -> Trial {
    let TrialSettings { is_live, checks_kernel, is_for_printing, force } = settings;
    let agents = &host.agents.for_batch();
    let applier =
        Applier { host, agents, is_live, checks_kernel, force: force && !is_for_printing };
    let mut store = Store::new(before.clone(), agents);
    let mut trial = Trial::default();
    for (index, step) in steps {
        let mut result = apply(applier, &mut store, step, is_for_printing);
        if result.is_err() && force && is_for_printing {
            result = apply(Applier { force, ..applier }, &mut store, step, is_for_printing);
            trial.forced.extend(result.is_ok().then_some(*index));
        }
        match result {
            Ok(warnings) => trial.warnings.extend(warnings),
            Err(error) => drop(trial.refusals.insert(*index, error)),
        }
    }
    Trial { document: store.document(), ..trial }
}

/// Applies one import step to just the part of the stored CIB that it needs, and returns the step's
/// warnings.
fn apply(
    applier: Applier<'_>,
    store: &mut Store,
    step: &Step,
    is_for_printing: bool,
) -> Result<Vec<Progress>, StepError> {
    let agents = applier.agents;
    let attempt = |cib: &Element| {
        let failures = agents.failed_lookups();
        let result = applier.apply(cib, step);
        let lacks_agent = result.is_err() && agents.failed_lookups() > failures;
        if lacks_agent && is_for_printing && !applier.force {
            // The step failed because its agent is not installed here. Retry as with `--force`,
            // since the step is only printed and its parameters cannot be checked.
            return Applier { force: true, ..applier }.apply(cib, step);
        }
        result
    };
    let mut keys = Key::of_step(step);
    let mut selection = Selection::new();
    loop {
        store.select(keys, &mut selection);
        let excerpt = store.excerpt(&selection);
        let (changed, warnings) = attempt(&excerpt)?;
        if is_for_printing && let Some(word) = step.command_line().ambiguous_word() {
            return Err(StepError::Ambiguous { word: word.to_owned() });
        }
        if changed.get("validate-with") != excerpt.get("validate-with") {
            // A schema upgrade can change any element, so repeat the step on the whole CIB.
            let (changed, warnings) = attempt(&store.document())?;
            *store = Store::new(changed, agents);
            return Ok(warnings);
        }
        keys = store.collisions(&selection, &changed, agents);
        if keys.is_empty() {
            store.update(&selection, changed, agents);
            return Ok(warnings);
        }
    }
}
