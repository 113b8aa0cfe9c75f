//! The `pcs resource` commands that show agents and resources.

mod agent;
pub(crate) mod explain;
pub(crate) mod failures;
pub(crate) mod live;
pub(crate) mod relations;
pub(crate) mod relocate;
pub(crate) mod secrets;
pub(crate) mod text;

use std::collections::BTreeMap;

use action::syntax::words::require_kind;
use cib::Element;
use pcs::agent_view::{self, AgentSummary};
use pcs::resource::config::Resources;
use pcs::resource::{self, Kind};

use crate::agent_text;
use crate::context::{Cli, Context, Failure, fail};
use crate::json;

const AREA: &str = "resource";

/// Runs `pcs resource …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("status", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "list" => list(context, rest),
        "describe" => describe(context, rest, false),
        "standards" => standards(context, rest),
        "providers" => providers(context, rest),
        "agents" => agents(context, rest),
        "agent" => agent::run(context, rest),
        "config" => config(context, rest, false),
        "group" => run_group(context, rest),
        "op" => run_operation(context, rest, AREA),
        "defaults" => crate::defaults::resources(context, rest),
        "utilization" => utilization(context, rest),
        "failcount" => failures::failcount(context, rest),
        "explain" => explain::run(context, rest),
        "description" => description(context, rest, AREA),
        "relations" => relations::run(context, rest),
        "bundle" => Err(Failure::Usage { area: AREA, command: "bundle" }),
        "relocate" => relocate::run(context, rest),
        "debug-start" | "debug-stop" | "debug-monitor" | "debug-promote" | "debug-demote" => {
            live::debug(context, command, rest)
        }
        // `show` is the syntax of pcs 0.10 and earlier.
        "show" => {
            context.deprecated("'pcs resource show' is now 'pcs resource status' and 'pcs resource config <id>'; the old spelling still works");
            if rest.is_empty() {
                crate::status::resources(context, rest, false)
            } else {
                config(context, rest, false)
            }
        }
        "status" => crate::status::resources(context, rest, false),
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
        let names = agent_view::resource_agent_names(env.agents);
        Ok(agent_view::summaries(env.agents, names, filter.as_deref(), with_description))
    })?;
    print_agents(context, &found, filter.is_some(), "resource")
}

/// Prints a list of agents. Fails if the list is empty.
pub(crate) fn print_agents(
    context: &mut Context,
    found: &[AgentSummary],
    filtered: bool,
    kind: &str,
) -> Cli {
    if found.is_empty() {
        let why = if filtered { "matching the filter" } else { "available" };
        return fail(format!("No {kind} agents {why}."));
    }
    if context.as_json(|| serde_json::json!({ "agents": found }))? {
        return Ok(());
    }
    for agent in found {
        match &agent.description {
            Some(text) => context.print(&format!("{} - {text}", agent.name)),
            None => context.print(&agent.name),
        }
    }
    Ok(())
}

/// Runs `describe` for a resource agent or a fence agent.
pub(crate) fn describe(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    context.supports(&["--full", "--output-format"])?;
    let json = context.output_format(&["json", "text"])? == "json";
    let [name] = words else {
        let area = if stonith { "stonith" } else { AREA };
        return Err(Failure::Usage { area, command: "describe" });
    };
    let full = context.has("--full");
    let mut foreign = false;
    let lines = context.without_cib(|env| {
        let agent = if stonith {
            pcs::agent::AgentName::stonith(name)
        } else if name.contains(':') {
            env.find_agent(name)?
        } else {
            env.find_agent(name).map_err(|_| pcs::Failed::ReportedWithoutSummary)?
        };
        foreign = !stonith && agent.is_stonith();
        let found = env.load_agent_strictly(&agent);
        env.checked()?;
        let Some(metadata) = found else { return Ok(Vec::new()) };
        Ok(if json {
            vec![crate::json::pretty(&pcs::agent_view::AgentView::new(&agent, &metadata))]
        } else {
            let (operations, changed) = pcs::operations::defaults(&metadata, agent.is_stonith());
            for (from, to) in changed {
                env.warn(pcs::Message::MonitorIntervalChanged { from, to });
            }
            agent_text::agent(&agent, &metadata, &operations, full)
        })
    })?;
    context.print_lines(&lines);
    if foreign {
        crate::context::print_error(
            "Error: This command does not accept stonith / fence agents. Please use 'pcs stonith describe' instead.",
        );
    }
    Ok(())
}

fn standards(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "standards" });
    }
    let mut standards = context.without_cib(|env| Ok(env.agents.standards()))?;
    standards.retain(|standard| standard != "stonith");
    if !context.as_json(|| serde_json::json!({ "standards": standards }))? {
        context.print_lines(&standards);
    }
    Ok(())
}

fn providers(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "providers" });
    }
    let providers = context.without_cib(|env| Ok(env.agents.providers()))?;
    if !context.as_json(|| serde_json::json!({ "providers": providers }))? {
        context.print_lines(&providers);
    }
    Ok(())
}

fn agents(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    let place = match words {
        [] => None,
        [place] => Some(place.clone()).filter(|place| !place.is_empty()),
        _ => return Err(Failure::Usage { area: AREA, command: "agents" }),
    };
    let mut kinds = context.without_cib(|env| {
        let places = match &place {
            Some(place) if place == "ocf" || place == "ocf:" => {
                env.agents.providers().iter().map(|p| format!("ocf:{p}")).collect()
            }
            Some(place) => vec![place.clone()],
            None => {
                let mut places: Vec<String> =
                    env.agents.providers().iter().map(|p| format!("ocf:{p}")).collect();
                let others = env.agents.standards();
                places.extend(others.into_iter().filter(|s| s != "ocf" && s != "stonith"));
                places
            }
        };
        Ok(places.iter().flat_map(|place| env.agents.agents(place)).collect::<Vec<String>>())
    })?;
    if kinds.is_empty() {
        let what = place.map(|place| format!(" for {place}")).unwrap_or_default();
        return fail(format!("No agents found{what}"));
    }
    kinds.sort_by_key(|kind| kind.to_lowercase());
    if !context.as_json(|| serde_json::json!({ "agents": kinds }))? {
        context.print_lines(&kinds);
    }
    Ok(())
}

/// Prints the configuration of resources or fence devices.
pub(crate) fn config(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    context.supports(&["-f", "--output-format", "--show-secrets"])?;
    let format = context.output_format(&["cmd", "json", "text"])?;
    let cib = context.configuration()?;
    let mut all = Resources::of(&cib).filtered(stonith);
    let (mut shown, mut missing) = (all.clone(), Vec::new());
    if !words.is_empty() {
        let mut ids = words.to_vec();
        ids.sort();
        (shown, missing) = all.restricted(&ids);
        if format != "text" {
            shown.sort();
        }
    }
    let what = if stonith { "stonith device" } else { "resource" };
    for id in &missing {
        context.warn(&format!("Unable to find {what} '{id}'"));
    }
    if !missing.is_empty() && shown.is_empty() {
        return fail(format!("No {what} found"));
    }
    let levels = pcs::stonith::level::Levels::of(&cib);
    match format.as_str() {
        "json" => {
            if stonith {
                context.warn("Fencing levels are not included because this command could only export stonith configuration previously. This cannot be changed to avoid breaking existing tooling. To export fencing levels, run 'pcs stonith level config --output-format=json'");
            }
            context.print(&json::line(&shown));
        }
        "cmd" => {
            let mut commands = text::commands(&shown);
            if stonith {
                commands.extend(crate::stonith::level::commands(&levels));
            }
            if !commands.is_empty() {
                context.print(&commands.join(";\n"));
            }
        }
        _ => {
            secrets::read(context, &shown, &mut all);
            context.print_lines(&text::text(&shown, &all, words));
            let lines = crate::stonith::level::text(&levels);
            if stonith && !lines.is_empty() {
                context.print("\nFencing Levels:");
                context.print_lines(&crate::text::indent(lines));
            }
        }
    }
    Ok(())
}

fn run_group(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "list" => {
            context.supports(&["-f", "--output-format"])?;
            if !rest.is_empty() {
                return Err(Failure::Usage { area: AREA, command: "group list" });
            }
            let all = Resources::of(&context.configuration()?);
            let by_id =
                || all.groups.iter().map(|g| (&g.id, &g.member_ids)).collect::<BTreeMap<_, _>>();
            if context.as_json(|| serde_json::json!({ "groups": by_id() }))? {
                return Ok(());
            }
            for group in &all.groups {
                context.print(&format!("{}: {}", group.id, group.member_ids.join(" ")));
            }
            Ok(())
        }
        _ => Err(Failure::Usage { area: AREA, command: "group" }),
    }
}

/// Runs `op defaults` of `pcs resource` or `pcs stonith`.
pub(crate) fn run_operation(context: &mut Context, words: &[String], area: &'static str) -> Cli {
    match words.split_first() {
        Some((command, rest)) if command == "defaults" => {
            crate::defaults::operations(context, rest)
        }
        _ => Err(Failure::Usage { area, command: "op" }),
    }
}

fn utilization(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f"])?;
    let cib = context.configuration()?;
    require_kind(&cib, Kind::Resource, words, "")?;
    crate::node::warn_of_utilization(context)?;
    let shown: Vec<&Element> = match words.first() {
        None => resource::primitives(&cib).collect(),
        Some(id) => match resource::find(&cib, id).filter(|e| e.name() == "primitive") {
            Some(element) => vec![element],
            None => return fail(format!("Unable to find a resource: {id}")),
        },
    };
    context.print("Resource Utilization:");
    for element in shown {
        let sets = pcs::nvset::SetView::all(element, "utilization");
        if words.is_empty() && sets.iter().all(|set| set.nvpairs.is_empty()) {
            continue;
        }
        let values: Vec<String> = sets
            .iter()
            .flat_map(|set| &set.nvpairs)
            .map(|pair| crate::text::shown(&pair.name, &pair.value))
            .collect();
        context.print(&format!(" {}: {}", element.id().unwrap_or_default(), values.join(" ")));
    }
    Ok(())
}

/// Runs `pcs cib element description ID`.
pub(crate) fn element(context: &mut Context, words: &[String]) -> Cli {
    match words {
        [element, word, rest @ ..]
            if element == "element" && word == "description" && !rest.is_empty() =>
        {
            description(context, rest, "cib")
        }
        _ => Err(Failure::Usage { area: "cib", command: "" }),
    }
}

/// Prints the description of an element.
pub(crate) fn description(context: &mut Context, words: &[String], area: &'static str) -> Cli {
    context.supports(&["-f"])?;
    match words {
        [id] => {
            let text = context.read(|env| pcs::description::get(env, id))?;
            text.iter().for_each(|text| context.print(text));
            Ok(())
        }
        _ => Err(Failure::Usage { area, command: "description" }),
    }
}
