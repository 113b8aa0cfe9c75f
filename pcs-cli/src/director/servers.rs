//! Adds, removes, drains and enables the backend servers of a director (a load balancer resource).

use super::{unknown_command, usage};
use crate::context::{Cli, Context};

/// Runs `pcs director server add|remove DIRECTOR SERVER…`.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    let Some((command, rest)) = words.split_first() else { return Err(usage("server")) };
    match command.as_str() {
        "add" => add(context, rest),
        "delete" | "remove" => remove(context, rest),
        _ => unknown_command("director server", command, &["add", "delete", "remove"]),
    }
}

fn add(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--force", "--wait"])?;
    let wait = context.wait_quietly()?;
    let [id, new @ ..] = words else { return Err(usage("server add")) };
    if new.is_empty() {
        return Err(usage("server add"));
    }
    let force = context.force();
    context.call(|session| session.add_servers(id, new, force))?;
    context.wait_until_done(wait)
}

fn remove(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--wait"])?;
    let wait = context.wait_quietly()?;
    let [id, gone @ ..] = words else { return Err(usage("server remove")) };
    if gone.is_empty() {
        return Err(usage("server remove"));
    }
    context.call(|session| session.remove_servers(id, gone))?;
    context.wait_until_done(wait)
}

/// Drains a load balancer's backend server so that it gets no new clients, or enables it again.
pub(super) fn drain(context: &mut Context, words: &[String], is_drained: bool) -> Cli {
    context.supports(&["-f", "--wait"])?;
    let wait = context.wait_quietly()?;
    let [id, server] = words else {
        return Err(usage(if is_drained { "drain" } else { "enable" }));
    };
    context.call(|session| session.drain_server(id, server, is_drained))?;
    context.wait_until_done(wait)
}
