//! Adds, removes, drains and enables the backend servers of a director (a load balancer resource).

use std::net::IpAddr;

use director::core::{Server, Settings, escape, split};
use director::service;
use pcs::director::{self as library, Director};

use super::{check_conflicts, find, read, unknown_command, usage};
use crate::context::{Cli, Context, fail};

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
    let mut director = find(&context.configuration()?, id)?;
    let servers = director.parameters.entry("server".to_owned()).or_default();
    for server in new {
        // Accept the `server=` syntax of `pcs director create` too.
        let server = server.strip_prefix("server=").unwrap_or(server);
        servers.push_str(&format!(" {}", escape(server)));
    }
    let settings = read(service::settings(&director.parameters))?;
    check_conflicts(context, id, &settings)?;
    set(context, &director, &["server"])?;
    context.wait_until_done(wait)
}

fn remove(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--wait"])?;
    let wait = context.wait_quietly()?;
    let [id, gone @ ..] = words else { return Err(usage("server remove")) };
    if gone.is_empty() {
        return Err(usage("server remove"));
    }
    let mut director = find(&context.configuration()?, id)?;
    let settings = read(service::settings(&director.parameters))?;
    let names = gone.iter().map(|server| resolve_server(&director, &settings, server));
    let names: Vec<String> = names.collect::<Cli<_>>()?;
    let texts = split(director.parameters.get("server").map_or("", String::as_str));
    let all = settings.servers.iter().zip(texts);
    let left = all.filter(|(server, _)| !names.contains(&server.name()));
    let left: Vec<String> = left.map(|(_, text)| escape(&text)).collect();
    if left.is_empty() {
        return fail(format!(
            "director '{id}' would have no server left; 'pcs director delete {id}' deletes it"
        ));
    }
    director.parameters.insert("server".to_owned(), left.join(" "));
    let mut drained = drained(&director);
    drained.retain(|name| !names.contains(name));
    director.parameters.insert("drained".to_owned(), drained.join(" "));
    set(context, &director, &["server", "drained"])?;
    context.wait_until_done(wait)
}

/// Drains a load balancer's backend server so that it gets no new clients, or enables it again.
pub(super) fn drain(context: &mut Context, words: &[String], is_drained: bool) -> Cli {
    context.supports(&["-f", "--wait"])?;
    let wait = context.wait_quietly()?;
    let [id, server] = words else {
        return Err(usage(if is_drained { "drain" } else { "enable" }));
    };
    let mut director = find(&context.configuration()?, id)?;
    let settings = read(service::settings(&director.parameters))?;
    let name = resolve_server(&director, &settings, server)?;
    let names: Vec<String> = settings.servers.iter().map(Server::name).collect();
    let mut drained = drained(&director);
    drained.retain(|known| names.contains(known) && *known != name);
    if is_drained {
        drained.push(name);
    }
    director.parameters.insert("drained".to_owned(), drained.join(" "));
    set(context, &director, &["drained"])?;
    context.wait_until_done(wait)
}

/// Resolves `server` to the name of one of the load balancer's backend servers. An IP address is
/// accepted if only one server has it.
fn resolve_server(director: &Director, settings: &Settings, server: &str) -> Cli<String> {
    let names: Vec<String> = settings.servers.iter().map(Server::name).collect();
    if names.iter().any(|name| name == server) {
        return Ok(server.to_owned());
    }
    let has_it = |known: &&Server| server.parse::<IpAddr>().is_ok_and(|ip| ip == known.ip);
    let meant: Vec<String> = settings.servers.iter().filter(has_it).map(Server::name).collect();
    if let [name] = meant.as_slice() {
        return Ok(name.clone());
    }
    fail(format!("director '{}' has no server '{server}', but: {}", director.id, names.join(", ")))
}

fn drained(director: &Director) -> Vec<String> {
    split(director.parameters.get("drained").map_or("", String::as_str))
}

/// Writes the load balancer parameters listed in `names` to the CIB, with their values from
/// `director`.
fn set(context: &mut Context, director: &Director, names: &[&str]) -> Cli {
    let value = |name: &&str| director.parameters.get(*name).cloned().unwrap_or_default();
    let pairs = names.iter().map(|name| ((*name).to_owned(), value(name))).collect();
    let force = context.force();
    context.change(|env| library::change(env, &director.id, pairs, force))
}
