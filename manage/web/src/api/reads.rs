//! The routes that read. Their bodies are those of `pcs ... --output-format=json`.

use admin::director::DirectorError;
use admin::doctor::DoctorRequest;
use admin::explain::{ExplainError, ExplainInput, ExplainRequest};
use admin::history::{DEFAULT_EVENT_COUNT, HistoryError, HistoryRequest};
use admin::procedure::ProofStatus;
use admin::status::{ClusterState, MemberView, ResourceFilter, StatusRequest};
use admin::{ConfigVersion, Error, masked_export};
use cib::Element;
use model::secret::{self, Scrubber};
use pcs::agent::AgentName;
use pcs::agent_view::{self, AgentSummary, AgentView};
use pcs::constraint::view::Constraints;
use pcs::metadata::AgentSource as _;
use pcs::resource::config::Resources;
use pengine::status::NodeStatus;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use status::problem::{Problem, Severity};
use status::procedure::Run;
use status::typed_time;

use super::changes::Configuration;
use super::query::{Kind, Parameter, Query, malformed};
use super::respond::{JSON, json, json_with_status, versioned};
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::reply::Reply;

/// Converts the error of a read. Unlike in a change, an unknown name is the status 404.
fn read_failure(error: Error) -> Failure {
    let (kind, field) = match &error {
        Error::Explain(
            ExplainError::UnknownResource { .. }
            | ExplainError::Ignored { .. }
            | ExplainError::UnknownAtTime { .. },
        )
        | Error::Explain(ExplainError::NoDecision { .. } | ExplainError::UnknownNode(_))
        | Error::Director(DirectorError::Unknown { .. })
        | Error::UnknownNode(_) => (FailureKind::NotFound, None),
        Error::History(HistoryError::UnknownName { .. }) => (FailureKind::NotFound, Some("name")),
        Error::History(HistoryError::Denied { .. }) => (FailureKind::Forbidden, None),
        _ => return error.into(),
    };
    let detail = error.plain_text();
    match field {
        Some(field) => Failure { kind, ..Failure::field(field, detail) },
        None => Failure::new(kind, detail),
    }
}

fn unknown_resource(id: &str) -> Failure {
    Failure::not_found(format!("There is no resource '{id}'."))
}

fn mask_attributes(state: &mut ClusterState) {
    for (name, value) in state.snapshot.status.nodes.iter_mut().flat_map(|n| &mut n.attributes) {
        *value = secret::mask(name, value, false).into_owned();
    }
}

pub(super) fn status(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let request = StatusRequest { services: true, ..StatusRequest::default() };
    let mut status = context.session.status(&request)?;
    mask_attributes(&mut status.state);
    versioned(&status, Some(ConfigVersion::of(&status.state.cib)))
}

/// The current problems, most urgent first.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ProblemList {
    problems: Vec<Problem>,
}

pub(super) fn problems(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    json(&ProblemList { problems: context.session.problems()? })
}

/// The health of the cluster as this node sees it.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(super) struct Health {
    /// `true` if the cluster runs on this node, has quorum and has no critical problem.
    healthy: bool,
    running: bool,
    quorate: bool,
    /// The critical problems.
    problems: Vec<Problem>,
}

pub(super) fn health(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let health = match context.status() {
        Ok(status) => {
            let mut problems = status.problems.clone();
            problems.retain(|problem| problem.severity == Severity::Critical);
            let quorate = status.state.snapshot.summary.quorate;
            Health { healthy: status.is_healthy(), running: true, quorate, problems }
        }
        Err(failure) if failure.kind == FailureKind::NotRunning => Health::default(),
        Err(failure) => return Err(failure),
    };
    json_with_status(if health.healthy { 200 } else { 503 }, &health)
}

/// The nodes of the cluster.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct NodeList<'a> {
    /// The nodes as the scheduler sees them.
    pacemaker: Vec<&'a NodeStatus>,
    /// The nodes of corosync.conf, with their membership.
    corosync: Vec<MemberView<'a>>,
    /// The remote nodes, guest nodes and bundle nodes, with their connections.
    remote_nodes: Vec<status::remote_nodes::RemoteNode>,
}

pub(super) fn nodes(context: &mut Context) -> Result<Reply> {
    node_list(context, None)
}

pub(super) fn node(context: &mut Context) -> Result<Reply> {
    let name = context.path.raw("name").to_owned();
    node_list(context, Some(&name))
}

/// Lists the node called `name`, or all nodes.
fn node_list(context: &mut Context, name: Option<&str>) -> Result<Reply> {
    Query::new(context, &[])?;
    let mut state = context.session.state(&StatusRequest::default())?;
    mask_attributes(&mut state);
    let is_wanted = |other: &str| name.is_none_or(|name| name == other);
    let pacemaker: Vec<_> =
        state.snapshot.status.nodes.iter().filter(|one| is_wanted(&one.name)).collect();
    let mut corosync = state.live.as_ref().map(admin::status::members).unwrap_or_default();
    corosync.retain(|one| is_wanted(one.name()));
    let mut remote_nodes = state.remote_nodes();
    remote_nodes.retain(|one| is_wanted(&one.name));
    match name.filter(|_| pacemaker.is_empty() && corosync.is_empty()) {
        Some(name) => Err(Failure::not_found(format!("There is no node '{name}'."))),
        None => json(&NodeList { pacemaker, corosync, remote_nodes }),
    }
}

pub(super) const RESOURCES: &[Parameter] = &[
    Parameter::new("fencing", Kind::Flag, "Lists the fence devices instead."),
    Parameter::new("node", Kind::Name, "Lists only the resources that are active on this node."),
];

pub(super) fn resources(context: &mut Context) -> Result<Reply> {
    let query = Query::new(context, RESOURCES)?;
    let state = context.session.state(&StatusRequest::default())?;
    let (node, fence_devices) = (query.name("node"), query.flag("fencing"));
    check_nodes(&state, "node", node.as_slice())?;
    json(&state.resources(&ResourceFilter { node, fence_devices, ..ResourceFilter::default() }))
}

/// Fails if one of the nodes that the parameter `field` names does not exist.
fn check_nodes(state: &ClusterState, field: &str, names: &[String]) -> Result<()> {
    let is_known = |name: &String| state.snapshot.status.nodes.iter().any(|one| one.name == *name);
    names.iter().find(|name| !is_known(name)).map_or(Ok(()), |name| {
        let failure = Failure::field(field, format!("There is no node '{name}'."));
        Err(Failure { kind: FailureKind::NotFound, ..failure })
    })
}

pub(super) fn resource(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let id = context.path.raw("id");
    let state = context.session.state(&StatusRequest::default())?;
    let list = state.resources(&ResourceFilter { id: Some(id.to_owned()), ..Default::default() });
    if list.is_id_known { json(&list) } else { Err(unknown_resource(id)) }
}

pub(super) fn resource_configuration(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let cib = masked_export::mask(&context.session.cib()?);
    let id = context.path.raw("id");
    let (mut found, missing) = Resources::of(&cib).restricted(&[id.to_owned()]);
    if !missing.is_empty() {
        return Err(unknown_resource(id));
    }
    found.sort();
    versioned(&found, Some(ConfigVersion::of(&cib)))
}

pub(super) const EXPLANATION: &[Parameter] = &[
    Parameter::new("at", Kind::Time, "Explains the last decision at or before this time."),
    Parameter::new("node-down", Kind::Names, "Treats these nodes as lost."),
    Parameter::new("node-up", Kind::Names, "Treats these nodes as online."),
];

pub(super) fn explanation(context: &mut Context) -> Result<Reply> {
    let query = Query::new(context, EXPLANATION)?;
    let at = query.time("at", typed_time::parse_end);
    // Saved states contain the whole configuration, and no access list applies to them.
    if at.is_some() && !context.request.user.is_superuser() {
        return Err(Failure::new(FailureKind::Forbidden, "Only hacluster may see past states."));
    }
    let request = ExplainRequest {
        id: Some(context.path.raw("id").to_owned()),
        input: at.map_or(ExplainInput::Current, ExplainInput::At),
        nodes_up: query.names("node-up"),
        nodes_down: query.names("node-down"),
        ..ExplainRequest::default()
    };
    if at.is_none() && !(request.nodes_up.is_empty() && request.nodes_down.is_empty()) {
        let state = context.session.state(&StatusRequest::default())?;
        check_nodes(&state, "node-down", &request.nodes_down)?;
        check_nodes(&state, "node-up", &request.nodes_up)?;
    }
    let report = context.session.explain(&request).map_err(read_failure)?;
    match report.cib.as_ref().and_then(rule_scrubber) {
        Some(scrubber) => json(&scrubbed(serde_json::json!(report), &scrubber)),
        None => json(&report),
    }
}

/// Returns a scrubber if a rule tests a secret node attribute. An explanation quotes the value in
/// the rule and the values of the nodes.
fn rule_scrubber(cib: &Element) -> Option<Scrubber> {
    let constraints = cib.at(&["configuration", "constraints"])?;
    let mut tested = constraints.descendants().filter_map(|element| element.get("attribute"));
    tested.find(|name| secret::is_secret_name(name))?;
    let mut scrubber = Scrubber::default();
    cib::secrets::Masking::without_metadata().register_secrets(cib, &mut scrubber);
    Some(scrubber)
}

fn scrubbed(value: Value, scrubber: &Scrubber) -> Value {
    match value {
        Value::String(text) => scrubber.scrub(&text).into(),
        Value::Array(all) => all.into_iter().map(|one| scrubbed(one, scrubber)).collect(),
        Value::Object(all) => {
            all.into_iter().map(|(k, one)| (k, scrubbed(one, scrubber))).collect()
        }
        other => other,
    }
}

pub(super) const CONSTRAINTS: &[Parameter] =
    &[Parameter::new("all", Kind::Flag, "Includes the constraints that have expired.")];

pub(super) fn constraints(context: &mut Context) -> Result<Reply> {
    let query = Query::new(context, CONSTRAINTS)?;
    let cib = context.session.configuration()?;
    let masked = cib::secrets::Masking::without_metadata().document(&cib, &Scrubber::default());
    let mut all = Constraints::of(&masked);
    all.evaluate(status::clock::local_now());
    if !query.flag("all") {
        all.remove_expired();
    }
    versioned(&all, Some(ConfigVersion::of(&cib)))
}

pub(super) const DIRECTORS: &[Parameter] =
    &[Parameter::new("id", Kind::Names, "Selects load balancers.")];

pub(super) fn directors(context: &mut Context) -> Result<Reply> {
    let ids = Query::new(context, DIRECTORS)?.names("id");
    json(&context.session.director_status(&ids).map_err(read_failure)?)
}

pub(super) const FENCINGS: &[Parameter] = &[Parameter::new(
    "node",
    Kind::Name,
    "Lists only the fencings of this node, even a removed one.",
)];

pub(super) fn fencings(context: &mut Context) -> Result<Reply> {
    let node = Query::new(context, FENCINGS)?.name("node");
    json(&context.session.fencing_history(node.as_deref())?)
}

/// The agents that are installed on this host.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct AgentList {
    agents: Vec<AgentSummary>,
}

pub(super) const AGENTS: &[Parameter] = &[
    Parameter::new("fencing", Kind::Flag, "Lists the fence agents instead."),
    Parameter::new(
        "descriptions",
        Kind::Flag,
        "Runs each agent for its description, which is slow.",
    ),
];

pub(super) fn agents(context: &mut Context) -> Result<Reply> {
    let query = Query::new(context, AGENTS)?;
    let source = &context.session.host().agents;
    let names = match query.flag("fencing") {
        true => agent_view::fence_agent_names(source),
        false => agent_view::resource_agent_names(source),
    };
    json(&AgentList {
        agents: agent_view::summaries(source, names, None, query.flag("descriptions")),
    })
}

pub(super) fn agent(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let text = context.path.raw("name");
    let name =
        if text.contains(':') { AgentName::parse(text) } else { Some(AgentName::stonith(text)) };
    let missing =
        |reason: &str| Failure::not_found(format!("There is no agent '{text}': {reason}"));
    let name = name.ok_or_else(|| missing("the name is not STANDARD:[PROVIDER:]TYPE"))?;
    let metadata = context.session.host().agents.metadata(&name);
    json(&AgentView::new(&name, &metadata.map_err(|error| missing(&error.reason))?))
}

pub(super) const HISTORY: &[Parameter] = &[
    Parameter::new("name", Kind::Names, "Selects the events of resources, nodes or servers."),
    Parameter::new("from", Kind::Time, "Leaves out earlier events."),
    Parameter::new("to", Kind::Time, "Leaves out later events."),
    Parameter::new("full", Kind::Flag, "Includes plans, probes and repetitions."),
    Parameter::new("limit", Kind::Count, "Keeps the newest events; 50 without `from` and `full`."),
];

pub(super) fn history(context: &mut Context) -> Result<Reply> {
    let query = Query::new(context, HISTORY)?;
    let (from, to) = (query.time("from", typed_time::parse), query.time("to", typed_time::parse));
    if from.zip(to).is_some_and(|(from, to)| from > to) {
        return Err(malformed("from", "'from' must not be after 'to'"));
    }
    let is_full = query.flag("full");
    let limit =
        query.count("limit").or((from.is_none() && !is_full).then_some(DEFAULT_EVENT_COUNT));
    let request = HistoryRequest { names: query.names("name"), from, to, is_full, limit };
    json(&context.session.history(&request).map_err(read_failure)?.to_json())
}

pub(super) fn checkpoints(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    json(&context.session.checkpoints().map_err(read_failure)?)
}

pub(super) fn doctor(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    json(&context.session.doctor(&DoctorRequest::default()).map_err(read_failure)?)
}

/// The record of drills and rolling restarts.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ProcedureList {
    /// The last run of each kind, the newest last, as `pcs cluster drill --report` prints it.
    #[schemars(with = "Vec<serde_json::Map<String, Value>>")]
    runs: Vec<Value>,
    /// The nodes that a drill can fence, and the services that it can move.
    proofs: Vec<ProofStatus>,
}

pub(super) fn procedures(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let record = crate::procedures::read(context)?;
    let runs = record.ledger.runs.iter().map(Run::to_json).collect();
    json(&ProcedureList { runs, proofs: record.proofs })
}

pub(super) fn configuration(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let cib = masked_export::mask(&context.session.cib()?);
    let document = pcs::desired::to_json(&pcs::desired::export(&cib));
    versioned(&Configuration(document), Some(ConfigVersion::of(&cib)))
}

pub(super) fn metrics(context: &mut Context) -> Result<Reply> {
    let observation = exporter::Observation::gather(&mut context.session);
    Ok(Reply::raw(200, exporter::CONTENT_TYPE, exporter::render(&observation)))
}

pub(super) fn openapi(_: &mut Context) -> Result<Reply> {
    Ok(Reply::raw(200, JSON, include_str!("../../openapi.json")))
}
