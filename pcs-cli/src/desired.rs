//! `pcs export` and `pcs apply`, which write the configuration to a file and apply it from one.

use std::path::Path;

use cib::Element;
use pcs::{desired, plan};

use crate::context::{Cli, Context, Failure, fail};
use crate::json;
use admin::plan::text as plan_text;
use client::cib_source;
use client::replace::rewrite;

/// Runs `pcs export [FILE]`.
pub(crate) fn export(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    let file = match words {
        [] => None,
        [file] => Some(file),
        _ => return Err(Failure::Usage { area: "export", command: "" }),
    };
    let as_json = match context.arguments.value("--output-format") {
        None => file.is_some_and(|file| is_json(file)),
        Some(_) => context.output_format(&["json", "xml"])? == "json",
    };
    if context.is_plan() {
        return fail("this command changes nothing, so there is no plan to show");
    }
    let exported = desired::export(&context.configuration()?);
    let text = if as_json {
        format!("{}\n", json::pretty(&desired::to_json(&exported)))
    } else {
        exported.to_xml()
    };
    match file {
        Some(file) => rewrite(Path::new(file), text.as_bytes())
            .or_else(|error| fail(format!("Unable to write to '{file}': {error}"))),
        None => {
            context.stdout.push_str(&text);
            Ok(())
        }
    }
}

/// Runs `pcs apply -f DESIRED` on the running cluster, or `pcs -f FILE apply DESIRED` on a file.
pub(crate) fn apply(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--wait"])?;
    let usage = Err(Failure::Usage { area: "apply", command: "" });
    let file = match words {
        [file] => file.clone(),
        // Without an argument, `-f` names the desired configuration, which is applied to the
        // running cluster.
        [] => match context.arguments.take("-f") {
            Some(file) => file,
            None => return usage,
        },
        _ => return usage,
    };
    context.update_source();
    let wait = context.wait_on_cluster()?;
    let wanted = read(&file)?;
    let Some((before, after)) = context.call(|session| session.apply_configuration(wanted))? else {
        context.print("Nothing to do: the configuration is as desired");
        return Ok(());
    };
    context.print("Applied:");
    let changes = plan::differences(&before, &after, &client::agent_files::masking(&after));
    context.print_lines(&plan_text::configuration(&changes));
    context.wait_until_done(wait)
}

fn is_json(file: &str) -> bool {
    Path::new(file).extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json"))
}

fn read(file: &str) -> Cli<Element> {
    let path = Path::new(file);
    let text = cib_source::read_text(path).or_else(|error| fail(error.chain()))?;
    admin::desired::parse(&text).or_else(|error| fail(format!("`{file}` {error}")))
}
