//! `pcs tag config`.

use pcs::tag;

use crate::context::{Cli, Context, Failure};
use crate::json;
use crate::text::quote;

const USAGE: Failure = Failure::Usage { area: "tag", command: "" };

/// Runs `pcs tag …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("config", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "config" => config(context, rest),
        "list" => {
            context
                .deprecated("'pcs tag list' is now 'pcs tag config'; the old spelling still works");
            config(context, rest)
        }
        _ => Err(USAGE),
    }
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    let format = context.output_format(&["cmd", "json", "text"])?;
    let tags = context.read(|env| tag::config(env, words))?;
    match format.as_str() {
        "json" => context.print(&json::pretty(&serde_json::json!({ "tags": tags }))),
        "cmd" => {
            let commands: Vec<String> = tags
                .iter()
                .map(|tag| {
                    let ids: Vec<String> = tag.idref_list.iter().map(|id| quote(id)).collect();
                    format!("pcs -- tag create {} {}", quote(&tag.id), ids.join(" "))
                })
                .collect();
            context.print(&commands.join(";\n"));
        }
        _ => {
            for tag in tags {
                context.print(&tag.id);
                for id in tag.idref_list {
                    context.print(&format!("  {id}"));
                }
            }
        }
    }
    Ok(())
}
