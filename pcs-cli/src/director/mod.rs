//! `pcs director`: manages directors, which are load balancer resources.

mod servers;
mod status;

use admin::director::DirectorRequest;
use director::core::{NAMES, split};
use pcs::director::{self as library, Director};

use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use crate::text::{quote, word};

/// The subcommands of `pcs director`.
const COMMANDS: [&str; 8] =
    ["status", "create", "server", "drain", "enable", "config", "delete", "remove"];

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
            let force = context.force();
            context.call(|session| session.delete_director(id, force))
        }
        _ => unknown_command("director", command, &COMMANDS),
    }
}

fn usage(command: &'static str) -> Failure {
    Failure::Usage { area: "director", command }
}

/// Returns the error for an unknown subcommand. The message lists the valid subcommands.
fn unknown_command(area: &str, word: &str, commands: &[&str]) -> Cli {
    let near = model::nearest(word, commands.iter().copied());
    let near = near.map(|near| format!("; did you mean '{near}'?")).unwrap_or_default();
    fail(format!("'pcs {area}' has no command '{word}', but: {}{near}", commands.join(", ")))
}

fn find(cib: &cib::Element, id: &str) -> Cli<Director> {
    admin::director::find(cib, id).or_else(|error| fail(error.to_string()))
}

fn create(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--force", "--wait"])?;
    let wait = context.wait_quietly()?;
    let Some((id, words)) = words.split_first().filter(|(_, words)| !words.is_empty()) else {
        return Err(usage("create"));
    };
    let mut request =
        DirectorRequest { id: id.clone(), force: context.force(), ..Default::default() };
    for word in words {
        match word.split_once('=') {
            None => request.addresses.push(word.clone()),
            Some(("server", server)) => request.servers.push(server.to_owned()),
            Some((name, value)) => request.options.push((name.to_owned(), value.to_owned())),
        }
    }
    context.call(|session| session.create_director(&request))?;
    context.wait_until_done(wait)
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

/// Returns the load balancers (directors) named in `words`, or all of them if `words` is empty.
fn select_directors(context: &mut Context, words: &[String]) -> Cli<Vec<Director>> {
    let cib = context.configuration()?;
    match words {
        [] => Ok(library::directors(&cib)),
        words => words.iter().map(|id| find(&cib, id)).collect(),
    }
}
