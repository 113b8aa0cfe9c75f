//! `pcs import`: converts the configuration files of other cluster and load-balancer software.

use std::net::IpAddr;
use std::path::Path;

use admin::Error;
use admin::import::{ImportError, ImportInput, ImportOutcome, ImportRequest, remarks_text};

use crate::context::{Cli, Context, Failure, print_error};
use crate::hosts;

/// Runs `pcs import FILE… [--plan | --apply]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--apply", "--force", "--output-format", "--plan"])?;
    if words.is_empty() {
        return Err(Failure::Usage { area: "import", command: "" });
    }
    context.output_format(&["json", "text"])?;
    let mut request = ImportRequest {
        input: read(words).map_err(|error| context.failure(&error.into()))?,
        apply: context.has("--apply") || context.is_plan(),
        force: context.force(),
        password: None,
    };
    let mut result = context.session.import(&request);
    if let Err(Error::Import(error @ ImportError::PasswordRequired { .. })) = &result {
        print_error(&error.to_string());
        request.password = Some(hosts::prompt_line("Password", true)?);
        result = context.session.import(&request);
    }
    match result {
        Ok(outcome) => print(context, &outcome),
        Err(Error::Import(error)) if !error.remarks().is_empty() => {
            print_error(remarks_text(error.remarks()).trim_end());
            Err(context.failure(&error.into()))
        }
        Err(error) => Err(context.failure(&error)),
    }
}

/// Reads the arguments `FILE`, `NODE=FILE`, `NODE=ADDRESS` and `-` (standard input).
fn read(words: &[String]) -> Result<ImportInput, ImportError> {
    let mut input = ImportInput::default();
    for word in words {
        let (node, name) = match word.split_once('=') {
            Some((node, name)) if !Path::new(word).exists() => (Some(node), name),
            _ => (None, word.as_str()),
        };
        match node {
            Some(node) if name.parse::<IpAddr>().is_ok() => input.add_address(node, name),
            _ if name == "-" => input.add_text("standard input", node, std::io::stdin().lock())?,
            _ => input.add_path(name, node)?,
        }
    }
    input.add_referenced_files()?;
    Ok(input)
}

fn print(context: &mut Context, outcome: &ImportOutcome) -> Cli {
    let plan = &outcome.plan;
    // Print no text with `--plan`, because standard output is then reserved for the predicted
    // changes.
    let prints_text = !context.is_plan() && !context.as_json(|| outcome)?;
    let Some(applied) = &outcome.applied else {
        if prints_text {
            context.stdout.push_str(&plan.to_text());
        }
        return if plan.is_incomplete() { Err(Failure::Exit(1)) } else { Ok(()) };
    };
    if prints_text {
        context.print(&format!("Configured by {} commands; see 'pcs config'", applied.steps));
    }
    applied.skipped_text().iter().for_each(|paragraph| print_error(paragraph));
    // Print the importer's remarks last, because they list the manual work that remains.
    if !plan.remarks.is_empty() {
        print_error(plan.remarks_text().trim_end());
    }
    Ok(())
}
