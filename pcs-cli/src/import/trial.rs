//! Runs the commands of an import on a copy of the configuration.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use import::Command;

use super::keys::Key;
use super::store::{Selection, Store};
use crate::arguments::{ArgumentError, Arguments};
use crate::context::{Cli, Context, capture_errors, fail};
use admin::plan::DryRun;

/// The settings of a trial run.
#[derive(Clone, Copy, Debug)]
pub(super) struct TrialSettings {
    /// `true` if the copy comes from the running cluster, which commands may then query.
    pub(super) queries_cluster: bool,
    /// `true` if this host must be able to run a director.
    pub(super) needs_kernel: bool,
    /// `true` if the agents must be installed.
    pub(super) needs_agents: bool,
    /// `true` to force every command. Never set if the commands are only printed, because they must
    /// work as printed.
    pub(super) forces_steps: bool,
}

/// The result of a trial.
#[derive(Debug)]
pub(super) struct Trial {
    /// The configuration after the commands that were accepted.
    pub(super) document: Element,
    /// The error of each rejected command, by command index.
    pub(super) refusals: BTreeMap<usize, String>,
    /// The indices of the commands that were accepted only with `--force`.
    pub(super) forced: BTreeSet<usize>,
    /// The warnings of the accepted commands.
    pub(super) warnings: Vec<String>,
}

/// Runs commands, each given with its index in the plan, on a copy of `before`.
pub(super) fn run(
    context: &mut Context,
    before: &Element,
    commands: &[(usize, Command)],
    conditions: TrialSettings,
) -> Trial {
    let own = (context.session.replace_dry_run(None), std::mem::take(&mut context.stdout));
    let batch = context.agents().for_batch();
    let agents = context.session.replace_agents(batch);
    let mut store = Store::new(before.clone(), context.agents());
    let (mut refusals, mut warnings) = (BTreeMap::new(), Vec::new());
    let mut forced = BTreeSet::new();
    let may_add_force = context.has("--force") && !conditions.forces_steps;
    for (number, command) in commands {
        let mut result = step(context, &mut store, command, conditions);
        if may_add_force && result.is_err() && command.xml().is_none() {
            match step(context, &mut store, &command.forced(), conditions) {
                Ok(messages) => {
                    forced.insert(*number);
                    result = Ok(messages);
                }
                // The command does not accept `--force`, so keep the original error.
                Err(reason) if reason.contains("--force") => {}
                Err(reason) => result = Err(reason),
            }
        }
        match result {
            Ok(messages) => warnings.extend(messages),
            Err(reason) => drop(refusals.insert(*number, reason)),
        }
    }
    context.session.replace_dry_run(own.0);
    context.stdout = own.1;
    context.session.replace_agents(agents);
    Trial { document: store.document(), refusals, forced, warnings }
}

/// Runs a command on an excerpt of the store. Returns the command's warnings or its error.
fn step(
    context: &mut Context,
    store: &mut Store,
    command: &Command,
    conditions: TrialSettings,
) -> Result<Vec<String>, String> {
    let argv = command.argv();
    let mut keys = Key::of_command(&argv.iter().map(String::as_str).collect::<Vec<_>>());
    if let Some(element) = command.xml().and_then(|(_, xml)| cib::parse(xml).ok()) {
        keys.extend(Key::needed_by(&element));
    }
    let mut selection = Selection::new();
    loop {
        store.select(keys, &mut selection);
        let excerpt = store.excerpt(&selection);
        let (changed, warnings) = attempt(context, &excerpt, command, conditions)?;
        if changed.get("validate-with") != excerpt.get("validate-with") {
            // A schema upgrade can change any element, so rerun the command on the whole CIB.
            let (changed, warnings) = attempt(context, &store.document(), command, conditions)?;
            *store = Store::new(changed, context.agents());
            return Ok(warnings);
        }
        keys = store.collisions(&selection, &changed, context.agents());
        if keys.is_empty() {
            store.update(&selection, changed, context.agents());
            return Ok(warnings);
        }
    }
}

/// Runs a command on a CIB. Returns the changed CIB and the warnings, or the command's error.
fn attempt(
    context: &mut Context,
    document: &Element,
    command: &Command,
    conditions: TrialSettings,
) -> Result<(Element, Vec<String>), String> {
    let argv = command.argv();
    let is_live = match argv.first().map(String::as_str) {
        Some("director") => conditions.needs_kernel,
        _ => conditions.queries_cluster,
    };
    let mut force = conditions.forces_steps;
    loop {
        context.session.replace_dry_run(Some(DryRun::on(document.clone())));
        let failures = context.agents().failed_lookups();
        let (is_done, messages) = capture_errors(|| match command.xml() {
            Some((section, xml)) => {
                add_xml(context, section, xml).map_err(|failure| context.explain(&failure)).is_ok()
            }
            None => run_command(context, &argv, is_live, force),
        });
        if is_done {
            let changed = context.session.replace_dry_run(None).and_then(|run| run.cib().cloned());
            return Ok((changed.unwrap_or_else(|| document.clone()), messages));
        }
        if force || conditions.needs_agents || context.agents().failed_lookups() == failures {
            return Err(reason(&messages));
        }
        // Retry with force, because the agent is not installed here and its parameters cannot be
        // checked.
        force = true;
    }
}

/// Adds an element as `cibadmin --create` does.
fn add_xml(context: &mut Context, section: &str, xml: &str) -> Cli {
    let element = cib::parse(xml).or_else(|error| fail(error.to_string()))?;
    let before = context.cib()?;
    let taken = pcs::ids::all(&before);
    if let Some(id) = pcs::ids::all(&element).into_iter().find(|id| taken.contains(id)) {
        return fail(format!("'{id}' already exists"));
    }
    let mut after = before.clone();
    after.child_or_insert("configuration").child_or_insert(section).push(element);
    context.push(&before, &after)
}

/// Runs a command line and prints its errors. Returns `true` on success.
pub(super) fn run_command(
    context: &mut Context,
    argv: &[String],
    is_live: bool,
    force: bool,
) -> bool {
    let arguments = Arguments::parse(argv).or_else(|error| match error {
        ArgumentError::Unknown(error) => fail(error),
        ArgumentError::Repeated(option) => fail(format!("{option} is given twice")),
    });
    let Ok(mut arguments) = arguments.map_err(|failure| context.explain(&failure)) else {
        return false;
    };
    if !is_live {
        // `-f` selects file mode. The file is not accessed, because the command works on the copy.
        arguments.set("-f", context.arguments.value("-f").unwrap_or("/dev/null"));
    }
    let own = std::mem::replace(&mut context.arguments, arguments);
    context.update_source();
    context.forces_steps = force;
    let result = crate::dispatch(context).map_err(|failure| context.explain(&failure));
    context.arguments = own;
    context.update_source();
    context.forces_steps = false;
    result.is_ok()
}

/// Returns the errors among the messages of a command as one line.
fn reason(messages: &[String]) -> String {
    let errors = messages.iter().filter_map(|message| message.strip_prefix("Error: "));
    let errors = errors.filter(|error| !error.starts_with("Errors have occurred"));
    let errors: Vec<String> =
        errors.map(|error| error.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    if errors.is_empty() { "its words do not fit the usage".to_owned() } else { errors.join("; ") }
}
