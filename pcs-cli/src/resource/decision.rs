//! The document that a decision is explained from: the running cluster's, a file, or what the cluster kept of
//! a time; as it is, or as if nodes had come or gone.

use std::path::Path;
use std::time::Duration;

use cib::Element;
use pcs::cluster::protocol::{Request, SavedInput};
use status::clock;

use crate::cluster;
use crate::context::{Cli, Context, fail, print_error};
use crate::hosts;
use client::peers::{RemoteHost, ask_all};
use client::{cib_source, saved_inputs};

/// A host that is down must not hold up the answer of the others.
const PATIENCE: Duration = Duration::from_secs(10);

/// Options that say where the document comes from; only one can be given.
const SOURCES: [&str; 3] = ["--at", "--xml", "-f"];

/// All options that this file takes.
pub(super) const OPTIONS: [&str; 5] = ["--at", "--node-down", "--node-up", "--xml", "-f"];

/// Reads the document, and says where it is from if that is a time.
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
    cluster::plan::pretend(&mut document, &up, &down)?;
    Ok((document, origin))
}

/// Finds what the cluster decided from at a time, on whatever node that was kept.
fn at_time(context: &Context, text: &str) -> Cli<(String, SavedInput)> {
    // who names a second means all of it
    let moment = cluster::report::moment(text)?.as_second();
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
    hosts::run(ask_all(&peers, Request::SchedulerInput, fields, PATIENCE, |name, answer| {
        match answer.map_err(|trouble| trouble.text(name)) {
            // a pcsd that cannot tell, or that has none, has nothing to add
            Ok(answer) => {
                let input = serde_json::from_str::<Option<SavedInput>>(&answer.body);
                found.extend(input.ok().flatten().map(|input| (name.to_owned(), input)));
            }
            Err(why) => print_error(&format!("Warning: {why}")),
        }
    }))?;
    // what this node has is told by its name where its pcsd answers
    let newest = found.into_iter().max_by_key(|(name, input)| (input.time, name != "this node"));
    match newest {
        Some(newest) => Ok(newest),
        None => {
            fail(format!("No node has kept what the cluster decided from at '{text}' or before"))
        }
    }
}
