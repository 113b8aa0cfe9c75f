//! `pcs resource agent`: tools for authors of resource agents.

mod as_cluster;
mod environment;
mod rules;
mod sandbox;
mod test;
mod trace;
mod trial;

use crate::context::{Cli, Context, Failure};

/// Runs `pcs resource agent …`.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(word, rest)| (word.as_str(), rest)) {
        Some(("test", rest)) => test::run(context, rest),
        Some(("run", rest)) => as_cluster::run(context, rest),
        Some((sandbox::INSIDE, [])) => test::run_inside(),
        _ => Err(Failure::Usage { area: "resource", command: "agent" }),
    }
}
