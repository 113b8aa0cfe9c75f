//! The `pcs cluster doctor` command, which checks a cluster for problems before they cause an
//! outage.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use cib::Element;
use pcs::cluster::protocol::{HostFacts, Request};
use pengine::explain::{ExplainScope, explain_into};
use status::durations::{Durations, durations};
use status::events::Event;
use status::{clock, event_files};

use super::fence_coverage::{self, Uncovered};
use super::findings::ClusterFacts;
use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use client::peers::{PcsdError, send_to_all};
use client::terminal;

/// The time after which an unresponsive host is reported as a finding.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs `pcs cluster doctor`. The exit status is 1 if there are findings.
pub(super) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "doctor" });
    }
    let document = context.cib()?;
    let info = context.live()?.info().or_else(|error| fail(error.to_string()))?;
    let (now, options) = clock::scheduler();
    let explained = explain_into(&document, now, &options, ExplainScope::Everything, ());
    let conf = hosts::local_conf(context)?;
    let names = hosts::node_names(&conf);
    let known = hosts::known_hosts()?;
    let peers = hosts::peers(&known, &names)?;
    let agents: BTreeSet<String> = cib::resources::primitives(&document).map(agent).collect();
    let agents = agents.into_iter().collect::<Vec<_>>().join(" ");
    let mut facts: BTreeMap<String, Result<HostFacts, String>> = BTreeMap::new();
    let fields = |_: &_| vec![("agents", agents.clone())];
    let asked = now_ms();
    hosts::run(send_to_all(
        &peers,
        Request::HostFacts,
        fields,
        REQUEST_TIMEOUT,
        |name, answer| {
            let answer = answer.map_err(|trouble: PcsdError| trouble.text(name));
            let read = answer.and_then(|answer| {
                serde_json::from_str(&answer.body)
                    .map_err(|_| "its pcsd is older and cannot tell".to_owned())
            });
            facts.insert(name.to_owned(), read);
        },
    ))?;
    let answered = now_ms();
    let facts = ClusterFacts {
        document: &document,
        explained: &explained.resources,
        info: &info,
        token_ms: conf.totem.token_ms,
        stops: &stops(),
        uncovered: &uncovered(&document, &info.local_node, &names)?,
        hosts: &facts,
        asked_ms: (asked, answered),
    };
    let findings = facts.findings();
    if !context.as_json(|| &findings)? {
        for finding in &findings {
            // Wrap only the text. The remedy stays on one line so that it can be pasted.
            let text = format!("* {}\n", finding.text);
            let text = terminal::size()
                .map_or(text.clone(), |(columns, _)| terminal::wrap_text(&text, columns));
            context.print(&format!("{text}  {}", finding.remedy));
        }
        context.print(&match findings.len() {
            0 => "Nothing was found that should be changed".to_owned(),
            1 => "1 finding".to_owned(),
            count => format!("{count} findings"),
        });
    }
    if findings.is_empty() { Ok(()) } else { Err(Failure::Reported) }
}

/// Returns the nodes that no device can fence. Skips the check for non-root users, who cannot read
/// the agents' secrets.
fn uncovered(document: &Element, local_node: &str, nodes: &[String]) -> Cli<Vec<Uncovered>> {
    let devices = pengine::fence_devices(document, clock::scheduler().0);
    if devices.is_empty() || nodes.len() < 2 || !nix::unistd::geteuid().is_root() {
        return Ok(Vec::new());
    }
    let secrets = exec::secrets::Secrets::below(hosts::paths().secrets_dir());
    hosts::run(fence_coverage::uncovered(document, &devices, (local_node, nodes), &secrets))
}

/// Returns the durations of past stop operations by resource.
fn stops() -> BTreeMap<String, Durations> {
    // Only root can read the event files. Other users fall back to the status section.
    let events = event_files::read_matching(&hosts::paths().events_dir(), &[r#""action":"stop""#]);
    let mut of_resource: BTreeMap<String, Vec<Event>> = BTreeMap::new();
    for event in events.unwrap_or_default() {
        let Some(operation) = event.operation() else { continue };
        let id = operation.resource.split(':').next().unwrap_or_default();
        of_resource.entry(id.to_owned()).or_default().push(event);
    }
    let stops =
        |(id, events): (String, Vec<Event>)| durations(&id, &events).pop().map(|all| (id, all));
    of_resource.into_iter().filter_map(stops).collect()
}

fn now_ms() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}

/// Returns a primitive's full agent name, such as `ocf:heartbeat:IPaddr2`.
fn agent(primitive: &Element) -> String {
    let parts = ["class", "provider", "type"].into_iter().filter_map(|name| primitive.get(name));
    parts.collect::<Vec<_>>().join(":")
}
