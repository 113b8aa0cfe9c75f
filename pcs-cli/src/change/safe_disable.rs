//! `pcs resource disable --safe` and `--simulate`, which check the effects on other resources.

use admin::plan::{self, Teardown};
use pcs::resource::{enable, safe};

use crate::context::{Cli, Context, fail};

pub(super) fn is_requested(context: &Context) -> bool {
    let is_command = context.arguments.words.get(1).is_some_and(|word| word == "safe-disable");
    is_command || context.has("--safe") || context.has("--simulate")
}

/// Fails if the check is requested, and disabling `ids` would affect other resources. With
/// `--simulate`, only prints the effects. Returns `true` if the resources are to be disabled.
pub(super) fn check(context: &mut Context, ids: &[String]) -> Cli<bool> {
    let (simulate, brief) = (context.has("--simulate"), context.has("--brief"));
    if !is_requested(context) {
        return Ok(true);
    }
    if context.force() && !simulate {
        context.warn("option '--force' is specified therefore checks for disabling resource safely will be skipped");
        return Ok(true);
    }
    let before = context.cib()?;
    let is_filtered = context.session.is_filtered();
    let (after, disabled) = context.call(|session| {
        session.evaluate(before.clone(), |env| {
            let disabled = enable::expand(env, ids)?;
            enable::disable(env, ids, true).map(|()| disabled)
        })
    })?;
    let (before, after) = (context.upgraded(before)?, context.upgraded(after)?);
    let teardown = if simulate { Teardown::ProcessExit } else { Teardown::Free };
    let stage = plan::compare(&before, &after, teardown);
    if is_filtered && plan::misleads(&before, &stage) {
        return fail(plan::text::UNPREDICTABLE);
    }
    let affected = safe::affected(&after, &disabled, &stage, !context.has("--no-strict"));
    if simulate && brief {
        context.print_lines(&affected);
    } else if simulate || !(affected.is_empty() || brief) {
        context.print_lines(&plan::text::lines(std::slice::from_ref(&stage)));
    }
    if !simulate {
        context.read(|env| safe::check(env, &disabled, &affected))?;
    }
    Ok(!simulate)
}
