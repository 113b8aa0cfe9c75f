//! `pcs director`: load balancers.

mod conflicts;
mod servers;
mod status;

use std::collections::BTreeMap;

use director::core::{NAMES, Settings, VirtualAddress, escape, split};
use director::service::{self, DirectorError};
use pcs::director::{self as library, Director, Request};

use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::resource::text::{quote, word};

pub(crate) use conflicts::check_update;
pub(crate) use status::blocking_firewalls;

/// The subcommands of `pcs director`.
const COMMANDS: [&str; 8] =
    ["status", "create", "server", "drain", "enable", "config", "delete", "remove"];

/// The options that are passed to the IP address resource instead of the director.
const ADDRESS_OPTIONS: [&str; 2] = ["nic", "cidr_netmask"];

/// Runs `pcs director …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("status", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "status" => status::run(context, rest),
        "create" => create(context, rest),
        "server" => servers::run(context, rest),
        "drain" => servers::drain(context, rest, true),
        "enable" => servers::drain(context, rest, false),
        "config" => config(context, rest),
        "delete" | "remove" => {
            context.supports(&["-f", "--force"])?;
            let [id] = rest else { return Err(usage("delete")) };
            let cib = context.configuration()?;
            let parts = library::parts(&cib, &find(&cib, id)?);
            let force = context.force();
            context.stop_before_delete(&parts)?;
            context.change(|env| library::remove(env, &parts, force))
        }
        _ => unknown_command("director", command, &COMMANDS),
    }
}

fn usage(command: &'static str) -> Failure {
    Failure::Usage { area: "director", command }
}

/// Returns an error for an unknown subcommand that lists the valid ones.
fn unknown_command(area: &str, word: &str, commands: &[&str]) -> Cli {
    let near = model::nearest(word, commands.iter().copied());
    let near = near.map(|near| format!("; did you mean '{near}'?")).unwrap_or_default();
    fail(format!("'pcs {area}' has no command '{word}', but: {}{near}", commands.join(", ")))
}

fn find(cib: &cib::Element, id: &str) -> Cli<Director> {
    let mut all = library::directors(cib);
    if let Some(position) = all.iter().position(|director| director.id == id) {
        return Ok(all.swap_remove(position));
    }
    let names: Vec<&str> = all.iter().map(|director| director.id.as_str()).collect();
    if names.is_empty() {
        return fail(format!("there is no director '{id}'; create one with 'pcs director create'"));
    }
    fail(format!("there is no director '{id}', but: {}", names.join(", ")))
}

fn create(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--force", "--wait"])?;
    let wait = context.wait_quietly()?;
    let Some((id, words)) = words.split_first().filter(|(_, words)| !words.is_empty()) else {
        return Err(usage("create"));
    };
    let mut request = Request { id: id.clone(), force: context.force(), ..Request::default() };
    let mut parameters: BTreeMap<String, String> = BTreeMap::new();
    for word in words {
        let (name, value) = word.split_once('=').unwrap_or(("virtual", word.as_str()));
        if ADDRESS_OPTIONS.contains(&name) {
            request.address_parameters.push((name.to_owned(), value.to_owned()));
        } else if !NAMES.contains(&name) || (name == "virtual" && word.contains('=')) {
            let known = NAMES[1..].join(", ");
            return fail(format!(
                "Unknown option '{name}'; there are {known} and nic, cidr_netmask"
            ));
        } else if matches!(name, "virtual" | "server") {
            let list = parameters.entry(name.to_owned()).or_default();
            list.push_str(&format!("{}{}", if list.is_empty() { "" } else { " " }, escape(value)));
        } else if parameters.insert(name.to_owned(), value.to_owned()).is_some() {
            return fail(format!("option '{name}' is there twice"));
        }
    }
    // Assume that the director will run on hosts like this one, and check this host's capabilities
    // too.
    let is_here = context.is_live() && !context.force();
    let check = if is_here { service::validate_here } else { service::validate };
    let settings = read(check(&parameters))?;
    conflicts::check(context, id, &settings)?;
    for address in &settings.virtuals {
        if let VirtualAddress::Socket(address) = address
            && !request.addresses.contains(&address.ip())
        {
            request.addresses.push(address.ip());
        }
    }
    let order = |name: &&str| Some(((*name).to_owned(), parameters.get(*name)?.clone()));
    request.parameters = NAMES.iter().filter_map(order).collect();
    context.change(|env| library::create(env, &request))?;
    context.wait_until_done(wait)
}

fn read(checked: Result<Settings, DirectorError>) -> Cli<Settings> {
    checked.or_else(|refusal| match refusal {
        DirectorError::Parameters(why) | DirectorError::Failure(why) => fail(why),
    })
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    let format = context.output_format(&["cmd", "json", "text"])?;
    let directors = select_directors(context, words)?;
    if format == "json" {
        context.print(&json::pretty(&serde_json::json!({ "directors": directors })));
        return Ok(());
    }
    for director in &directors {
        let list = |name: &str| split(director.parameters.get(name).map_or("", String::as_str));
        let mut parts: Vec<String> = list("virtual").iter().map(|word| quote(word)).collect();
        parts.extend(list("server").iter().map(|server| word("server", server)));
        let others =
            director.parameters.iter().filter(|(name, _)| NAMES[2..].contains(&name.as_str()));
        parts.extend(others.map(|(name, value)| word(name, value)));
        if format == "cmd" {
            context.print(&format!(
                "pcs director create {} {}",
                quote(&director.id),
                parts.join(" ")
            ));
        } else {
            context.print(&format!("Director: {}\n  {}", director.id, parts.join("\n  ")));
        }
    }
    Ok(())
}

/// Returns the directors named in `words`, or all directors if `words` is empty.
fn select_directors(context: &mut Context, words: &[String]) -> Cli<Vec<Director>> {
    let cib = context.configuration()?;
    match words {
        [] => Ok(library::directors(&cib)),
        words => words.iter().map(|id| find(&cib, id)).collect(),
    }
}
