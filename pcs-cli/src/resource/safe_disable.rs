//! `pcs resource disable --safe` and `--simulate`, which check the effects on other resources.

use pcs::resource::{enable, safe};

use crate::context::{Cli, Context, fail, print_error};
use admin::plan::{self, Teardown};

/// Disables resources if no other resource is affected. With `--simulate`, only prints the effects.
pub(crate) fn disable(context: &mut Context, words: &[String]) -> Cli {
    let (simulate, brief) = (context.has("--simulate"), context.has("--brief"));
    if simulate && context.has("--wait") {
        return fail("Only one of '--simulate', '--wait' can be used");
    }
    if context.force() && !simulate {
        print_error(
            "Warning: option '--force' is specified therefore checks for disabling resource safely will be skipped",
        );
        return run(context, words);
    }
    let ((before, after), disabled) = context.attempt(|env| {
        let disabled = enable::expand(env, words)?;
        enable::disable(env, words, true)?;
        Ok(disabled)
    })?;
    let before = context.upgraded(before)?;
    let after = context.upgraded(after)?;
    let teardown = if simulate { Teardown::ProcessExit } else { Teardown::Free };
    let stage = plan::compare(&before, &after, teardown);
    let strict = !context.has("--no-strict");
    let affected = safe::affected(&after, &disabled, &stage, strict);
    if simulate {
        if brief {
            context.print_lines(&affected);
        } else {
            context.print_lines(&plan::text::lines(std::slice::from_ref(&stage)));
        }
        return Ok(());
    }
    if !affected.is_empty() && !brief {
        context.print_lines(&plan::text::lines(std::slice::from_ref(&stage)));
    }
    context.read(|env| safe::check(env, &disabled, &affected))?;
    run(context, words)
}

fn run(context: &mut Context, words: &[String]) -> Cli {
    let wait = context.wait()?;
    let force = context.force();
    context.change(|env| enable::disable(env, words, force))?;
    context.wait_until_done(wait)
}
