//! Loads the CIB for `pcs resource explain` from the running cluster, a file or a saved scheduler
//! input, and applies `--node-up` and `--node-down`.

use std::path::Path;
use std::time::Duration;

use cib::Element;
use pcs::cluster::protocol::{Request, SavedInput};
use status::clock;

use crate::cluster;
use crate::context::{Cli, Context, fail, print_error};
use crate::hosts;
use client::peers::{RemoteHost, send_to_all};
use client::{cib_source, saved_inputs};

/// The timeout for fetching a saved scheduler input, so that an unreachable host does not block the
/// command.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The mutually exclusive options that select the source of the CIB.
const SOURCES: [&str; 3] = ["--at", "--xml", "-f"];

/// All options that this module handles.
pub(super) const OPTIONS: [&str; 5] = ["--at", "--node-down", "--node-up", "--xml", "-f"];

/// Reads the CIB. With `--at`, also returns a line that names the saved scheduler input.
pub(super) fn read(context: &mut Context) -> Cli<(Element, Option<String>)> {
    let given: Vec<&str> = SOURCES.into_iter().filter(|option| context.has(option)).collect();
    if given.len() > 1 {
        return fail(format!("Only one of {} can be used", pcs::text::quoted(given)));
    }
    let (document, origin) = if let Some(at) = context.arguments.value("--at").map(str::to_owned) {
        let (node, input) = at_time(context, &at)?;
        let document = cib::parse(&input.text).or_else(|error| fail(error.to_string()))?;
        let time = clock::local(input.time * 1_000);
        (document, Some(format!("As {node} decided at {time} ({})", input.file)))
    } else if let Some(file) = context.arguments.value("--xml").map(str::to_owned) {
        (cib_source::read_cib(Path::new(&file)).or_else(|error| fail(error.chain()))?, None)
    } else {
        (context.cib()?, None)
    };
    let mut document = context.upgraded(document)?;
    let names = |option: &str| -> Vec<String> {
        let names = context.arguments.value(option).unwrap_or_default().split(',');
        names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
    };
    let (up, down) = (names("--node-up"), names("--node-down"));
    cluster::plan::simulate_node_states(&mut document, &up, &down)?;
    Ok((document, origin))
}

/// Searches all nodes for the newest scheduler input saved at or before a time. Returns the node
/// name and the input.
fn at_time(context: &Context, text: &str) -> Cli<(String, SavedInput)> {
    // Compare whole seconds, so that inputs saved during the given second are included.
    let moment = cluster::report::parse_time(text)?.as_second();
    let directory = hosts::paths().pengine_dir();
    let conf = hosts::local_conf(context)?;
    let known = hosts::known_hosts()?;
    let peers: Vec<RemoteHost> = hosts::node_names(&conf)
        .into_iter()
        .filter_map(|name| Some(RemoteHost { host: known.known_hosts.get(&name)?.clone(), name }))
        .collect();
    let mut found: Vec<(String, SavedInput)> = Vec::new();
    match saved_inputs::newest(&directory, moment) {
        Ok(input) => found.extend(input.map(|input| ("this node".to_owned(), input))),
        Err(error) => print_error(&format!("Warning: {}: {error}", directory.display())),
    }
    let fields = |_: &RemoteHost| vec![("until", moment.to_string())];
    hosts::run(send_to_all(
        &peers,
        Request::SchedulerInput,
        fields,
        REQUEST_TIMEOUT,
        |name, answer| {
            match answer.map_err(|trouble| trouble.text(name)) {
                // Ignore a response that is invalid or contains no input.
                Ok(answer) => {
                    let input = serde_json::from_str::<Option<SavedInput>>(&answer.body);
                    found.extend(input.ok().flatten().map(|input| (name.to_owned(), input)));
                }
                Err(why) => print_error(&format!("Warning: {why}")),
            }
        },
    ))?;
    // On a tie, prefer the copy from pcsd, because it comes with the real node name.
    let newest = found.into_iter().max_by_key(|(name, input)| (input.time, name != "this node"));
    match newest {
        Some(newest) => Ok(newest),
        None => {
            fail(format!("No node has kept what the cluster decided from at '{text}' or before"))
        }
    }
}
