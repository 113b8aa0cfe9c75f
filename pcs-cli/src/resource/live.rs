//! `pcs resource debug-*`.

use cib::Element;
use pcs::resource;

use client::manual_action;
use status::effective;

use crate::context::{Cli, Context, Failure, fail};

/// Runs an agent action on this host, bypassing the cluster.
pub(super) fn debug(context: &mut Context, command: &str, words: &[String]) -> Cli {
    context.supports(&["--full", "--force", "-f"])?;
    if context.is_plan() {
        return fail("there is no plan for running an agent manually");
    }
    let action = command.strip_prefix("debug-").unwrap_or(command);
    let id = match words {
        [] => return fail(format!("You must specify a resource to {command}")),
        [id] => id,
        _ => return Err(Failure::Usage { area: "resource", command: "debug" }),
    };
    let cib = context.cib()?;
    let primitive = primitive(context, &cib, id, command)?;
    let Some((word, action)) = manual_action::ACTIONS
        .iter()
        .find(|(word, agents)| *agents == action || word.strip_prefix("force-") == Some(action))
    else {
        return Err(Failure::Usage { area: "resource", command: "debug" });
    };
    if !context.has("--force") {
        let here = if context.is_live() { Some(context.local_node()?) } else { None };
        let active = manual_action::active_elsewhere(&cib, id, action, here.as_deref());
        if !active.is_empty() {
            return fail(format!(
                "it is not safe to {action} '{id}' here, because it is active on {}; disable it first, or use --force to \
                 override",
                active.join(", ")
            ));
        }
    }
    let full = context.has("--full");
    let primitive = resource::expanded(&cib, primitive);
    let timeout = effective::operation_timeout(&cib, &primitive, action);
    let how =
        manual_action::RunOptions { trace: full, ..manual_action::RunOptions::within(timeout) };
    let done =
        manual_action::run(&primitive, action, how).or_else(|error| fail(error.to_string()))?;
    context.print(&done.line(word));
    if full || done.code != 0 {
        context.print(done.output().trim_end());
    }
    if done.code == 0 { Ok(()) } else { Err(Failure::Exit(done.code)) }
}

/// Finds the primitive `id`. If `id` is another kind of resource, the error lists its members.
pub(super) fn primitive<'a>(
    context: &mut Context,
    cib: &'a Element,
    id: &str,
    command: &str,
) -> Cli<&'a Element> {
    let Some(found) = resource::find(cib, id) else {
        context.hint_text(&resource::near(cib, id).into_iter().collect::<Vec<_>>());
        return fail(format!("unable to find a resource/clone/group: {id}"));
    };
    if found.name() == "primitive" {
        return Ok(found);
    }
    let members: Vec<&str> = resource::members(found).filter_map(Element::id).collect();
    fail(format!(
        "unable to {command} a {}, try its {}: {}",
        resource::kind(found),
        pcs::text::plural(members.len(), "resource", "resources"),
        members.join(", ")
    ))
}
