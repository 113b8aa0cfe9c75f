//! `pcs director`: manages directors, which are load balancer resources.

mod status;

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
        "server" => match rest.first() {
            Some(word) => unknown_command("director server", word, &["add", "delete", "remove"]),
            None => Err(Failure::Usage { area: "director", command: "server" }),
        },
        "config" => config(context, rest),
        _ => unknown_command("director", command, &COMMANDS),
    }
}

/// Returns the error for an unknown subcommand. The message lists the valid subcommands.
fn unknown_command(area: &str, word: &str, commands: &[&str]) -> Cli {
    let near = model::nearest(word, commands.iter().copied());
    let near = near.map(|near| format!("; did you mean '{near}'?")).unwrap_or_default();
    fail(format!(
        "'pcs {area}' has no command '{word}'; its commands are: {}{near}",
        commands.join(", ")
    ))
}

fn find(cib: &cib::Element, id: &str) -> Cli<Director> {
    admin::director::find(cib, id).or_else(|error| fail(error.to_string()))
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
