//! `pcs resource agent`: tools for authors of resource agents.

mod as_cluster;
mod rules;
mod sandbox;
mod test;
mod trace;
mod trial;

use crate::context::{Cli, Context, Failure};

/// The hidden subcommand that runs an agent test inside the sandbox.
const INSIDE: &str = "inside";

/// Runs `pcs resource agent …`.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(word, rest)| (word.as_str(), rest)) {
        Some(("test", rest)) => test::run(context, rest),
        Some(("run", rest)) => as_cluster::run(context, rest),
        Some((INSIDE, [])) => test::run_inside(),
        _ => Err(Failure::Usage { area: "resource", command: "agent" }),
    }
}

/// Prints environment variables, one per line, with secrets masked.
fn print_environment<'a>(
    context: &mut Context,
    environment: impl IntoIterator<Item = (&'a String, &'a String)>,
) {
    context.print("  environment:");
    for (name, value) in environment {
        let parameter = name.strip_prefix("OCF_RESKEY_").unwrap_or(name);
        let value = model::secret::mask(parameter, value, false);
        context.print(&format!("    {name}={value}"));
    }
}
