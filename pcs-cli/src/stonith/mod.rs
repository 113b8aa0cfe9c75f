//! `pcs stonith`.

mod fencing;
pub(crate) mod level;
mod sbd;
pub(crate) mod sbd_service;

use crate::context::{Cli, Context, Failure};
use crate::resource;

const AREA: &str = "stonith";

/// The subcommands of `pcs stonith sbd`.
const SBD_COMMANDS: [&str; 6] = ["config", "device", "disable", "enable", "status", "watchdog"];

/// Runs `pcs stonith …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("status", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "list" => list(context, rest),
        "describe" => resource::describe(context, rest, true),
        "config" => resource::config(context, rest, true),
        "op" => resource::run_operation(context, rest, AREA),
        "level" => level::run(context, rest),
        "status" => crate::status::resources(context, rest, true),
        "show" => {
            context.deprecated("'pcs stonith show' is now 'pcs stonith status' and 'pcs stonith config <id>'; the old spelling still works");
            if rest.is_empty() {
                crate::status::resources(context, rest, true)
            } else {
                resource::config(context, rest, true)
            }
        }
        "description" => resource::description(context, rest, AREA),
        "sbd" if !rest.first().is_some_and(|word| SBD_COMMANDS.contains(&word.as_str())) => {
            Err(Failure::Usage {
                area: AREA,
                command: if rest.is_empty() { "sbd" } else { "sbd " },
            })
        }
        "history" => fencing::history(context, rest),
        "sbd" => sbd::run(context, rest),
        "failcount" => crate::resource::failures::failcount(context, rest),
        "defaults" => crate::defaults::resources(context, rest),
        _ => Err(Failure::Usage { area: AREA, command: "" }),
    }
}

fn list(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--nodesc", "--output-format"])?;
    let filter = match words {
        [] => None,
        [filter] => Some(filter.to_lowercase()),
        _ => return Err(Failure::Usage { area: AREA, command: "list" }),
    };
    let with_description = !context.has("--nodesc");
    let found = context.without_cib(|env| {
        let names = pcs::agent_view::fence_agent_names(env.agents);
        Ok(pcs::agent_view::summaries(env.agents, names, None, with_description))
    })?;
    let found: Vec<_> = found
        .into_iter()
        .filter(|agent| {
            let name = agent.name.to_lowercase();
            filter.as_ref().is_none_or(|filter| name.contains(filter))
        })
        .collect();
    resource::print_agents(context, &found, filter.is_some(), "stonith")
}
