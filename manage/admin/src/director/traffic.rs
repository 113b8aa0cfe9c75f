//! Asks running load balancers for their servers, on this host and on others.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc;
use std::time::Duration;

use director::service::{self, RequestOutcome, ServerReport};
use pcs::cluster::protocol::Request;
use status::live::LiveInfo;

use crate::Host;
use crate::hosts::RemoteHost;

/// The timeout for querying a node, so that an unresponsive host does not delay the status.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// The servers of load balancers, by the ID of the load balancer.
type Servers = BTreeMap<String, Vec<ServerReport>>;

/// Returns the servers of those among the given load balancers that run on this host and respond.
pub fn local_servers(ids: &[String]) -> Servers {
    let ask = |id: &String| match service::status(id) {
        RequestOutcome::Responded(servers) => Some((id.clone(), servers)),
        RequestOutcome::Absent | RequestOutcome::Failed(_) => None,
    };
    ids.iter().filter_map(ask).collect()
}

/// Asks each load balancer for its servers. `nodes` maps each ID to the node on which it runs.
///
/// A load balancer is left out if its node does not respond, has an older pcsd, or needs a token
/// that the user cannot read.
pub(super) fn fetch(host: &Host, info: &LiveInfo, nodes: &BTreeMap<&str, &str>) -> Servers {
    let here = nodes.iter().filter(|(_, node)| **node == info.local_node);
    let here: Vec<String> = here.map(|(id, _)| (*id).to_owned()).collect();
    // The socket of a load balancer has a long timeout, so a thread waits for it.
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(local_servers(&here)));
    let mut found = receiver.recv_timeout(REQUEST_TIMEOUT).unwrap_or_default();
    let missing: Vec<&str> = nodes.keys().copied().filter(|id| !found.contains_key(*id)).collect();
    let mut asked: BTreeSet<&str> = missing.iter().map(|id| nodes[id]).collect();
    let fields = vec![("resources", missing.join(" "))];
    let mut responses = Vec::new();
    // Only root can open the socket of a load balancer, so other users go through pcsd.
    if asked.remove(info.local_node.as_str()) {
        let response = host.request_local(Request::DirectorServers, &fields, REQUEST_TIMEOUT);
        responses.extend(response.ok().map(|body| (info.local_node.clone(), body)));
    }
    asked.retain(|name| info.nodes.iter().any(|node| node.member && node.name == *name));
    if !asked.is_empty()
        && let Ok(known) = host.known_hosts()
    {
        let peer = |name: &str| {
            Some(RemoteHost { host: known.known_hosts.get(name)?.clone(), name: name.to_owned() })
        };
        let peers: Vec<RemoteHost> = asked.into_iter().filter_map(peer).collect();
        let all = host.request_all(&peers, Request::DirectorServers, &fields, REQUEST_TIMEOUT);
        let all = all.unwrap_or_default().into_iter();
        responses.extend(all.filter_map(|(name, body)| Some((name, body.ok()?))));
    }
    for (node, body) in responses {
        let reported: Servers = serde_json::from_str(&body).unwrap_or_default();
        let runs_there = |id: &str| nodes.get(id) == Some(&node.as_str());
        found.extend(reported.into_iter().filter(|(id, _)| runs_there(id)));
    }
    found
}
