//! The `pcs cluster doctor` command, which checks a cluster for problems before they cause an
//! outage.

use admin::doctor::DoctorRequest;
use client::terminal;

use crate::context::{Cli, Context, Failure};

/// Runs `pcs cluster doctor`. The exit status is 1 if there are findings other than notices.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "doctor" });
    }
    let report = context.call(|session| session.doctor(&DoctorRequest::default()))?;
    if !context.as_json(|| &report)? {
        for finding in report.findings() {
            // Wrap only the description of the finding. Its suggested command stays on one line so
            // that it can be pasted.
            let text = format!("* {}\n", finding.headline());
            let text = terminal::size()
                .map_or(text.clone(), |(columns, _)| terminal::wrap_text(&text, columns));
            context.print(&format!("{text}  {}", finding.remedy));
        }
        context.print(&report.summary());
    }
    if report.is_healthy() { Ok(()) } else { Err(Failure::Reported) }
}
