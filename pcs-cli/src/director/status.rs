//! `pcs director status`: shows the backend servers of each director (a load balancer resource).

use crate::context::{Cli, Context, Failure};
use crate::json;

/// Runs `pcs director status`. If a director has invalid parameters, still shows all directors but
/// exits with status 1.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    let format = context.output_format(&["json", "text"])?;
    let report = context.call(|session| session.director_status(words))?;
    if format == "json" {
        context.print(&json::pretty(&serde_json::json!(report)));
    } else if report.directors.is_empty() {
        context.print("There is no director; create one with 'pcs director create'");
    } else {
        context.print_lines(&report.lines());
    }
    let is_broken = report.directors.iter().any(|director| director.error.is_some());
    if is_broken { Err(Failure::Exit(1)) } else { Ok(()) }
}
