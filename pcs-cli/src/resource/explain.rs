//! `pcs resource explain`: gives the reasons for a resource's placement and planned actions.

use admin::explain::{ExplainInput, ExplainRequest};
use client::terminal;
use status::time::Time;
use status::typed_time;

use crate::context::{Cli, Context, Failure, fail};
use crate::json;

/// The mutually exclusive options that select the source of the CIB.
const SOURCES: [&str; 3] = ["--at", "--xml", "-f"];

/// Runs `pcs resource explain [ID]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(
        &[&SOURCES[..], &["--full", "--node", "--node-down", "--node-up", "--output-format"]]
            .concat(),
    )?;
    let format = context.output_format(&["json", "text"])?;
    context.shows_status = format == "text";
    if words.len() > 1 {
        return Err(Failure::Usage { area: "resource", command: "explain" });
    }
    let names = |option: &str| -> Vec<String> {
        let names = context.arguments.value(option).unwrap_or_default().split(',');
        names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
    };
    let request = ExplainRequest {
        id: words.first().cloned(),
        input: input(context)?,
        nodes_up: names("--node-up"),
        nodes_down: names("--node-down"),
        node: context.arguments.value("--node").map(str::to_owned),
        without_runtime: false,
        is_last: true,
    };
    let mut report = context.call(|session| session.explain(&request))?;
    report.cib.iter().for_each(|cib| context.keep_until_exit(cib));
    if format == "json" {
        request.node.iter().for_each(|node| report.retain_node(node));
        context.print(&json::pretty(&report));
    } else if context.has("--full") || request.node.is_some() || terminal::size().is_none() {
        context.print_lines(&report.lines(request.node.as_deref()));
    } else {
        let answer = report.answer();
        context.print_lines(&answer);
        if request.id.is_some() {
            context.print("Not shown: scores, operations and events (--full)");
        } else if answer != report.lines(None) {
            context.print("Not shown: repeated and alternative commands (--full)");
        }
    }
    Ok(())
}

fn input(context: &Context) -> Cli<ExplainInput> {
    let given: Vec<&str> = SOURCES.into_iter().filter(|option| context.has(option)).collect();
    if given.len() > 1 {
        return fail(format!("Only one of {} can be used", pcs::text::quoted(given)));
    }
    if let Some(text) = context.arguments.value("--at") {
        return match typed_time::parse_end(text) {
            Some(time) => Ok(ExplainInput::At(Time::from_unix_secs(time.as_second()))),
            None => fail(format!("'{text}' is not a valid time, use {}", typed_time::EXAMPLES)),
        };
    }
    let file = context.arguments.value("--xml");
    Ok(file.map_or(ExplainInput::Current, |file| ExplainInput::File(file.into())))
}
