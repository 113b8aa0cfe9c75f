//! Gathers the facts for `pcs cluster doctor` from the cluster daemon, the hosts, the fence devices
//! and the event history.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cib::Element;
use model::remote::Endpoint;
use pcs::cluster::protocol::{HostState, Request};
use pcs::shared_storage::{Role, Superblock};
use pengine::explain::{ExplainScope, explain_into};
use status::events::{Event, Operation};
use status::remote_nodes::{RemoteKind, RemoteNode};
use status::{clock, event_files};

use super::facts::{Facts, HostReport, Unchecked, agent_name};
use crate::fencing::gather_facts;
use crate::hosts::{Fields, RemoteHost, node_names, resolve_host};
use crate::procedure::proofs;
use crate::status::StatusRequest;
use crate::{Error, Host, Result, Session};

/// The options of [`Session::doctor`].
#[derive(Clone, Copy, Debug)]
pub struct DoctorRequest {
    /// The time to wait for a host before reporting that it does not respond.
    pub host_timeout: Duration,
}

impl Default for DoctorRequest {
    fn default() -> Self {
        Self { host_timeout: Duration::from_secs(10) }
    }
}

impl Session {
    pub(super) fn doctor_facts(&mut self, request: &DoctorRequest) -> Result<Facts> {
        self.host().refuse_remote_node()?;
        let current =
            self.status(&StatusRequest { operations: true, ..StatusRequest::default() })?;
        let remote_nodes = current.state.remote_nodes();
        let info = current.state.live.ok_or(Error::NeedsCluster)?;
        let cib = self.without_false_changes(current.state.cib);
        let booth = self.booth_instances(&cib);
        let ledger = self.supported_procedures(Some(&info)).ok();
        let (host, (now, options)) = (self.host(), clock::scheduler());
        let conf = host.corosync_conf()?;
        let names = node_names(&conf);
        let roles = Role::all(&cib);
        let mut fields = vec![("agents", agents(&cib))];
        if !roles.is_empty() || !info.lockspaces.is_empty() {
            fields.push(("storage", "1".to_owned()));
        }
        let (remote_hosts, remote_asked_ms) =
            ask_remote_hosts(host, &remote_nodes, &fields, request.host_timeout)?;
        fields.push(("remote_nodes", endpoints(&remote_nodes)));
        let (hosts, mut asked_ms) = ask_hosts(host, &names, &fields, request.host_timeout)?;
        asked_ms.0 = remote_asked_ms.unwrap_or(asked_ms.0);
        let fenced_by_device = remote_nodes.iter().filter(|one| one.kind == RemoteKind::Remote);
        let targets: Vec<String> =
            names.into_iter().chain(fenced_by_device.map(|one| one.name.clone())).collect();
        let mut fencing = gather_facts(host, &info, &cib, &targets)?;
        for (node, report) in &hosts {
            let missing = report.iter().flat_map(|report| &report.facts.missing_agents);
            let agents = missing.filter_map(|agent| agent.strip_prefix("stonith:"));
            fencing.missing_agents.extend(agents.map(|agent| (node.clone(), agent.to_owned())));
        }
        let mut status = pengine::status::read(&cib, now, &options);
        status::remote_nodes::merge_live(&mut status, &info);
        let proofs = ledger.map(|ledger| proofs::list(&ledger, &cib, &status, |_, _| true));
        Ok(Facts {
            proofs: proofs.unwrap_or_default(),
            placements: explain_into(&cib, now, &options, ExplainScope::Everything, ()).resources,
            status,
            operations: operations(host),
            superblocks: superblocks(host, &roles),
            is_filtered: self.is_filtered(),
            current: current.problems,
            device_address: conf.quorum.device.as_ref().and_then(|one| resolve_host(&one.host)),
            token_ms: conf.totem.token_ms,
            tie_breaker: conf.quorum.auto_tie_breaker.clone().unwrap_or_default(),
            now,
            options,
            cib,
            info,
            fencing,
            booth,
            hosts,
            remote_nodes,
            remote_hosts,
            asked_ms,
        })
    }
}

type Reports = BTreeMap<String, Result<HostReport, Unchecked>>;

/// Returns the hosts' reports, and the times before and after the request that reads their clocks.
fn ask_hosts(
    host: &Host,
    names: &[String],
    fields: &Fields,
    timeout: Duration,
) -> Result<(Reports, (i64, i64))> {
    let all = |reason: Unchecked| names.iter().map(move |name| (name.clone(), Err(reason.clone())));
    if !host.endpoint.is_root() {
        return Ok((all(Unchecked::NotRoot).collect(), (0, 0)));
    }
    let known = host.known_hosts()?.known_hosts;
    let peer =
        |name: &String| Some(RemoteHost { name: name.clone(), host: known.get(name)?.clone() });
    let mut peers: Vec<RemoteHost> = names.iter().filter_map(peer).collect();
    let mut reports: Reports = all(Unchecked::NoToken).collect();
    let asked = jiff::Timestamp::now().as_millisecond();
    let responses = host.request_all(&peers, Request::HostFacts, fields, timeout)?;
    let answered = jiff::Timestamp::now().as_millisecond();
    peers.retain(|peer| responses.get(&peer.name).is_some_and(Result::is_ok));
    let ask = |request| host.request_all(&peers, request, &Fields::new(), timeout);
    let (mut confs, mut states) = (ask(Request::GetCorosyncConf)?, ask(Request::CheckHost)?);
    for (name, response) in responses {
        let state = states.remove(&name).and_then(Result::ok);
        let state: Option<HostState> = state.and_then(|body| serde_json::from_str(&body).ok());
        let report = response.map_err(Unchecked::Failed).and_then(|body| {
            Ok(HostReport {
                facts: serde_json::from_str(&body).ok().ok_or(Unchecked::OldVersion)?,
                corosync_conf: confs.remove(&name).and_then(Result::ok),
                is_enabled: state.and_then(|state| Some(state.services.get("pacemaker")?.enabled)),
            })
        });
        reports.insert(name, report);
    }
    Ok((reports, (asked, answered)))
}

/// Returns the reports of the remote nodes and guest nodes that are up, and the time before the
/// request, if there is one.
fn ask_remote_hosts(
    host: &Host,
    nodes: &[RemoteNode],
    fields: &Fields,
    timeout: Duration,
) -> Result<(Reports, Option<i64>)> {
    let is_up = |node: &&RemoteNode| {
        node.router.is_some() || node.failure.as_ref().is_some_and(|failure| failure.is_rejected)
    };
    let nodes = nodes.iter().filter(|node| node.kind != RemoteKind::Bundle).filter(is_up);
    let names: Vec<String> = nodes.map(|node| node.name.clone()).collect();
    if names.is_empty() {
        return Ok((Reports::new(), None));
    }
    let (reports, (asked, _)) = ask_hosts(host, &names, fields, timeout)?;
    Ok((reports, Some(asked)))
}

/// Returns the endpoints of the connected remote nodes as a JSON object.
fn endpoints(nodes: &[RemoteNode]) -> String {
    let connected = nodes.iter().filter(|node| node.router.is_some());
    let endpoints: BTreeMap<&String, Endpoint> = connected
        .filter_map(|one| {
            Some((&one.name, Endpoint { host: one.address.clone()?, port: one.port? }))
        })
        .collect();
    serde_json::json!(endpoints).to_string()
}

/// Returns the full names of all agents in use, such as `ocf:heartbeat:IPaddr2`, joined by spaces.
fn agents(cib: &Element) -> String {
    let name = |primitive| agent_name(cib, primitive);
    let names: BTreeSet<String> = cib::resources::primitives(cib).map(name).collect();
    Vec::from_iter(names).join(" ")
}

fn superblocks(host: &Host, roles: &[(&str, Role)]) -> BTreeMap<String, (String, Superblock)> {
    let read = |(id, role): &(&str, Role)| {
        let Role::FileSystem(mount) = role else { return None };
        Some(((*id).to_owned(), mount.read(&host.agents)?))
    };
    roles.iter().filter_map(read).collect()
}

fn operations(host: &Host) -> Vec<Operation> {
    if !host.endpoint.is_root() {
        return Vec::new();
    }
    let events = event_files::read_matching(&host.paths.events_dir(), &[r#""kind":"operation""#]);
    events.unwrap_or_default().iter().filter_map(Event::operation).collect()
}
