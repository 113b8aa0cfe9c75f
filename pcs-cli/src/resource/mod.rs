//! `pcs resource`.

mod agent;
pub(crate) mod bundle;
pub(crate) mod clone;
pub(crate) mod create;
pub(crate) mod explain;
pub(crate) mod failures;
pub(crate) mod kind;
pub(crate) mod live;
pub(crate) mod moves;
pub(crate) mod relations;
pub(crate) mod relocate;
pub(crate) mod safe_disable;
pub(crate) mod secrets;
pub(crate) mod text;

use std::collections::BTreeMap;

use admin::resource::{DeleteRequest, Kind};
use cib::Element;
use pcs::agent_view::{self, AgentSummary};
use pcs::resource::config::Resources;
use pcs::resource::group::{self, InsertPosition};
use pcs::resource::{self, enable, update};

use crate::agent_text;
use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::words;
use kind::require_kind;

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
        "create" => create::resource(context, rest),
        "config" => config(context, rest, false),
        "delete" | "remove" => delete_resources(context, rest, false),
        "group" => run_group(context, rest),
        "ungroup" => ungroup(context, rest, "ungroup"),
        "clone" => clone::clone(context, rest, false),
        "promotable" => clone::clone(context, rest, true),
        "unclone" => clone::unclone(context, rest),
        "enable" => enable_resources(context, rest, false),
        "disable" => disable_resources(context, rest, false),
        "safe-disable" => safe_disable(context, rest),
        "manage" => manage(context, rest, true),
        "unmanage" => manage(context, rest, false),
        "ban" => moves::ban(context, rest),
        "move-with-constraint" => moves::move_with_constraint(context, rest),
        "move" => moves::move_resource(context, rest),
        "clear" => moves::clear(context, rest),
        "update" => update_resource(context, rest, false),
        "meta" => meta(context, rest, false),
        "op" => run_operation(context, rest, false),
        "defaults" => crate::defaults::resources(context, rest),
        "utilization" => utilization(context, rest),
        "failcount" => failures::failcount(context, rest),
        "cleanup" => failures::cleanup(context, rest, false),
        "refresh" => failures::cleanup(context, rest, true),
        "explain" => explain::run(context, rest),
        "description" => description(context, rest, AREA),
        "relations" => relations::run(context, rest),
        "bundle" => bundle::run(context, rest),
        "relocate" => relocate::run(context, rest),
        "restart" | "debug-start" | "debug-stop" | "debug-monitor" | "debug-promote"
        | "debug-demote" => live::run(context, command, rest),
        // `show` and `master` are the syntax of pcs 0.10 and earlier.
        "show" => {
            context.deprecated("'pcs resource show' is now 'pcs resource status' and 'pcs resource config <id>'; the old spelling still works");
            if rest.is_empty() {
                crate::status::resources(context, rest, false)
            } else {
                config(context, rest, false)
            }
        }
        "master" => {
            context.deprecated("'pcs resource master <clone id> <resource>' is now 'pcs resource promotable <resource> <clone id>'; the old spelling still works");
            let mut words = rest.to_vec();
            if words.len() > 1 {
                words.swap(0, 1);
            }
            clone::clone(context, &words, true)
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

/// Deletes resources or fence devices.
pub(crate) fn delete_resources(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    context.supports(&["-f", "--force", "--future", "--no-skip", "--wait"])?;
    let area = if stonith { "stonith" } else { AREA };
    if words.is_empty() {
        let typed = context.arguments.words.get(1).is_some_and(|word| word == "remove");
        return Err(Failure::Usage { area, command: if typed { "remove" } else { "delete" } });
    }
    words::reject_duplicates(words)?;
    context.configuration()?;
    let kind = if stonith { Kind::FenceDevice } else { Kind::Resource };
    let request = DeleteRequest { ids: words.to_vec(), kind, force: context.force() };
    context.call(|session| session.delete_resources(&request))
}

fn run_group(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "add" => group_add(context, rest),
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
        "delete" => ungroup(context, rest, "group delete"),
        "remove" => ungroup(context, rest, "group remove"),
        _ => Err(Failure::Usage { area: AREA, command: "group" }),
    }
}

fn group_add(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--wait", "--after", "--before", "-f"])?;
    let [id, resources @ ..] = words else {
        return Err(Failure::Usage { area: AREA, command: "group add" });
    };
    if resources.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "group add" });
    }
    let place = match (context.arguments.value("--before"), context.arguments.value("--after")) {
        (Some(_), Some(_)) => return fail("you cannot specify both --before and --after"),
        (Some(id), None) => InsertPosition::Before(id.to_owned()),
        (None, Some(id)) => InsertPosition::After(id.to_owned()),
        (None, None) => InsertPosition::End,
    };
    let wait = context.wait()?;
    context.change(|env| group::add(env, id, &place, resources))?;
    context.wait_and_locate(wait, id)
}

fn ungroup(context: &mut Context, words: &[String], command: &'static str) -> Cli {
    context.supports(&["--wait", "-f"])?;
    let [id, resources @ ..] = words else {
        return Err(Failure::Usage { area: AREA, command });
    };
    let wait = context.wait()?;
    context.change(|env| group::ungroup(env, id, resources))?;
    context.wait_until_done(wait)
}

/// Enables resources or fence devices.
pub(crate) fn enable_resources(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    context.supports(&["--wait", "-f"])?;
    if words.is_empty() {
        let what = if stonith { "stonith resource(s)" } else { "resource(s)" };
        return fail(format!("You must specify {what} to enable"));
    }
    require_kind(context, words, stonith, "enable")?;
    let wait = context.wait()?;
    context.change(|env| enable::enable(env, words))?;
    context.wait_until_done(wait)?;
    if wait.is_none() {
        return Ok(());
    }
    words.iter().try_for_each(|id| context.expect_active(id, true))
}

/// Disables resources or fence devices.
pub(crate) fn disable_resources(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    let mut options = vec!["--wait", "-f", "--force"];
    // Like the original pcs, accept the simulation options unless the command disables fence
    // devices in a CIB file (`-f`).
    if !(stonith && context.has("-f")) {
        options.extend(["--brief", "--safe", "--simulate", "--no-strict"]);
    }
    if stonith {
        context.supports_hinted(&options)?;
    } else {
        context.supports(&options)?;
    }
    if words.is_empty() {
        let what = if stonith { "stonith resource(s)" } else { "resource(s)" };
        return fail(format!("You must specify {what} to disable"));
    }
    require_kind(context, words, stonith, "disable")?;
    let given = ["--simulate", "--wait", "-f"].map(|option| context.has(option).then_some(option));
    let given: Vec<&str> = given.into_iter().flatten().collect();
    if given.len() > 1 {
        return fail(format!("Only one of {} can be used", pcs::text::quoted(given)));
    }
    for option in ["--safe", "--no-strict"] {
        if context.has(option) && context.has("-f") {
            return fail(format!("'{option}' cannot be used with '-f'"));
        }
    }
    if context.has("--brief") && !context.has("--simulate") && !context.has("--safe") {
        return fail("'--brief' cannot be used without '--simulate' or '--safe'");
    }
    if context.has("--simulate") || context.has("--safe") {
        return safe_disable::disable(context, words);
    }
    let wait = context.wait()?;
    let force = context.force();
    context.change(|env| enable::disable(env, words, force))?;
    context.wait_until_done(wait)?;
    if wait.is_none() {
        return Ok(());
    }
    words.iter().try_for_each(|id| context.expect_active(id, false))
}

fn safe_disable(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--wait", "--force", "--brief", "--simulate", "--no-strict"])?;
    if words.is_empty() {
        return fail("You must specify resource(s) to disable");
    }
    safe_disable::disable(context, words)
}

fn manage(context: &mut Context, words: &[String], on: bool) -> Cli {
    context.supports(&["--monitor", "-f"])?;
    if words.is_empty() {
        let verb = if on { "manage" } else { "unmanage" };
        return fail(format!("You must specify resource(s) to {verb}"));
    }
    require_kind(context, words, false, "")?;
    let monitors = context.has("--monitor");
    context.change(|env| {
        if on {
            enable::manage(env, words, monitors)
        } else {
            enable::unmanage(env, words, monitors)
        }
    })
}

/// Updates a resource or a fence device.
pub(crate) fn update_resource(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    let area = if stonith { "stonith" } else { AREA };
    let [id, rest @ ..] = words else {
        return Err(Failure::Usage { area, command: "update" });
    };
    context.supports(&["--agent-validation", "--wait", "--force", "-f"])?;
    require_kind(context, std::slice::from_ref(id), stonith, "update")?;
    if rest.is_empty() {
        return Err(Failure::Usage { area, command: "update" });
    }
    let wait = context.wait()?;
    let sections = words::Sections::split(&words::without_empty(rest), &["op", "meta"]);
    let mut operations = Vec::new();
    for section in sections.each("op") {
        operations.extend(words::loose_operations(&section)?);
    }
    let request = update::Request {
        id: id.clone(),
        parameters: words::pairs(&sections.first)?,
        meta: words::pairs(&sections.flat("meta"))?,
        operations,
        agent_validation: context.has("--agent-validation"),
        force: context.force(),
    };
    context.call(|session| session.update_resource(&request))?;
    context.wait_and_locate(wait, id)
}

/// Changes meta attributes.
pub(crate) fn meta(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    let area = if stonith { "stonith" } else { AREA };
    let [id, rest @ ..] = words else {
        return Err(Failure::Usage { area, command: "meta" });
    };
    context.supports(&["--force", "--wait", "-f"])?;
    require_kind(context, std::slice::from_ref(id), stonith, "meta")?;
    let wait = context.wait()?;
    let pairs = words::pairs(rest)?;
    let force = context.force();
    context.change(|env| update::meta(env, id, &pairs, force))?;
    context.wait_and_locate(wait, id)
}

/// Adds and deletes operations.
pub(crate) fn run_operation(context: &mut Context, words: &[String], stonith: bool) -> Cli {
    let area = if stonith { "stonith" } else { AREA };
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "add" => {
            if rest.len() > 1 {
                context.supports(&["--force", "-f"])?;
            }
            require_kind(context, &rest[..rest.len().min(1)], stonith, "op add")?;
            let [id, name, options @ ..] = rest else {
                return Err(Failure::Usage { area, command: "op add" });
            };
            let mut typed = vec![("name".to_owned(), name.clone())];
            typed.extend(words::modern_pairs(&words::without_empty(options))?);
            let force = context.force();
            context.change(|env| update::add_operation(env, id, &typed, force))
        }
        "delete" | "remove" => {
            context.supports(&["-f"])?;
            match rest {
                [] => Err(Failure::Usage {
                    area,
                    command: if command == "delete" { "op delete" } else { "op remove" },
                }),
                [operation] => context.change(|env| update::delete_operation_by_id(env, operation)),
                [id, name, options @ ..] => {
                    require_kind(context, std::slice::from_ref(id), stonith, "op delete")?;
                    let shown = rest[1..].join(" ");
                    if options.iter().any(|option| !option.contains('=')) {
                        return fail(format!("Unable to find operation matching: {shown}"));
                    }
                    let mut typed = vec![("name".to_owned(), name.clone())];
                    typed.extend(words::modern_pairs(options)?);
                    context.change(|env| update::delete_operation(env, id, &typed, &shown))
                }
            }
        }
        "defaults" => crate::defaults::operations(context, rest),
        _ => Err(Failure::Usage { area, command: "op" }),
    }
}

fn utilization(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f"])?;
    if let [id, ..] = words {
        require_kind(context, std::slice::from_ref(id), false, "")?;
    }
    crate::node::warn_of_utilization(context)?;
    let cib = context.configuration()?;
    let (shown, pairs): (Vec<&Element>, &[String]) = match words {
        [] => (resource::primitives(&cib).collect(), &[]),
        [id, pairs @ ..] => match resource::find(&cib, id).filter(|e| e.name() == "primitive") {
            Some(element) => (vec![element], pairs),
            None => return fail(format!("Unable to find a resource: {id}")),
        },
    };
    if let ([id, ..], [_, ..]) = (words, pairs) {
        let pairs = words::pairs(pairs)?;
        let set = format!("{id}-utilization");
        return context.change(|env| update::utilization(env, id, &set, &pairs));
    }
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

/// Prints or sets the description of an element.
pub(crate) fn description(context: &mut Context, words: &[String], area: &'static str) -> Cli {
    context.supports(&["-f"])?;
    match words {
        [id] => {
            let text = context.read(|env| pcs::description::get(env, id))?;
            text.iter().for_each(|text| context.print(text));
            Ok(())
        }
        [id, text] => context.change(|env| pcs::description::set(env, id, text)),
        _ => Err(Failure::Usage { area, command: "description" }),
    }
}
