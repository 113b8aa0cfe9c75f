//! The requests of a run to the pcsd of the cluster nodes.

use std::time::Duration;

use client::peers::{Fields, PcsdError, send_request};
use pcs::cluster::protocol::Request;
use pcs::cluster::upkeep::HookState;
use procedure::{HookRun, Hosts};
use status::live::LiveInfo;

use crate::Host;
use crate::hosts::{HostsError, peers, run};

/// The time in which a host must respond before a run begins.
pub(super) const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// The time in which a host must respond during a run, where a silent host is asked again.
pub(super) const POLL_TIMEOUT: Duration = Duration::from_secs(3);

/// The failure of a request.
#[derive(Debug)]
pub(super) struct Failure {
    pub(super) reason: String,
    /// `true` if the host has not responded, so that the request may have been carried out.
    pub(super) is_unsure: bool,
}

impl From<HostsError> for Failure {
    fn from(error: HostsError) -> Self {
        Self { reason: error.messages().join("; "), is_unsure: false }
    }
}

/// Asks the hosts of all cluster nodes for their state, after telling them the `endangered_boots` of
/// an [`Inquiry`](procedure::Inquiry).
pub(super) fn inspect(
    host: &Host,
    info: &LiveInfo,
    endangered_boots: Option<&[String]>,
    timeout: Duration,
) -> Hosts {
    let (mut hosts, mut known) = (Hosts::new(), Vec::new());
    for name in info.nodes.iter().map(|node| &node.name) {
        match host.known_hosts().and_then(|all| peers(&all, std::slice::from_ref(name))) {
            Ok(found) => known.extend(found),
            Err(error) => {
                let reason = format!("on {}: {}", info.local_node, Failure::from(error).reason);
                hosts.insert(name.clone(), Err(reason));
            }
        }
    }
    let (request, fields) = match endangered_boots {
        Some(ids) => (Request::ExpectFencing, vec![("boot_ids", ids.join(","))]),
        None => (Request::UpkeepFacts, Fields::new()),
    };
    let responses = host.request_all(&known, request, &fields, timeout);
    for (name, response) in responses.unwrap_or_default() {
        let body = response.map_err(|error| error.text(&name));
        let facts =
            body.and_then(|body| serde_json::from_str(&body).map_err(|error| error.to_string()));
        hosts.insert(name, facts);
    }
    hosts
}

pub(super) fn send(
    host: &Host,
    node: &str,
    (request, fields): (Request, &Fields),
    timeout: Duration,
) -> Result<String, Failure> {
    let peer = peers(&host.known_hosts()?, &[node.to_owned()])?.remove(0);
    let response = run(send_request(&peer, request, fields, timeout))?;
    response.map(|response| response.body).map_err(|error| Failure {
        reason: error.line(node),
        is_unsure: matches!(error, PcsdError::Unreachable(_) | PcsdError::TimedOut(_)),
    })
}

/// Returns the state of a hook. With `starts`, the host first starts it, unless it has before.
pub(super) fn hook(host: &Host, hook: &HookRun, starts: bool) -> Result<HookState, Failure> {
    let mut fields = vec![("name", hook.name.clone()), ("key", hook.key.clone())];
    fields.extend(starts.then(|| ("start", "1".to_owned())));
    let body = send(host, &hook.node, (Request::RunHook, &fields), POLL_TIMEOUT)?;
    serde_json::from_str(&body)
        .map_err(|error| Failure { reason: error.to_string(), is_unsure: false })
}
