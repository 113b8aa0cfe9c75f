//! The routes of the API.

use admin::action::Change;
use admin::checkpoint::Checkpoints;
use admin::director::DirectorReport;
use admin::doctor::DoctorReport;
use admin::explain::ExplainReport;
use admin::history::Entry;
use admin::status::{ResourceList, StatusView};
use pcs::agent_view::AgentView;
use pcs::constraint::view::Constraints;
use pcs::resource::config::Resources;
use schemars::SchemaGenerator;
use serde_json::{Map, Value};
use status::fencings::Fencing;

use super::changes::{self, ChangeResponse, Configuration};
use super::endpoint::{Body, Endpoint};
use super::reads::{self, AgentList, Health, NodeList, ProblemList, ProcedureList};
use crate::protocol::{Task, TaskList};

/// Prepends `API_PREFIX` to a path.
macro_rules! v1 {
    ($path:literal) => {
        concat!("/systole/v1/", $path)
    };
}

pub(super) const ENDPOINTS: &[Endpoint] = &[
    Endpoint::get::<StatusView<'_>>(v1!("status"), "getStatus", reads::status)
        .summary("Returns the state and the problems of the cluster, as `pcs status` does.")
        .versioned(),
    Endpoint::get::<Health>(v1!("health"), "getHealth", reads::health)
        .summary("Returns 200 if the cluster runs here, has quorum and has no critical problem.")
        .response(Body::Health(SchemaGenerator::subschema_for::<Health>)),
    Endpoint::get::<ProblemList>(v1!("problems"), "listProblems", reads::problems)
        .summary("Lists the current problems, most urgent first."),
    Endpoint::get::<NodeList<'_>>(v1!("nodes"), "listNodes", reads::nodes)
        .summary("Lists the nodes, as `pcs status nodes both` does."),
    Endpoint::get::<NodeList<'_>>(v1!("nodes/{name}"), "getNode", reads::node)
        .summary("Returns the lists of `nodes` with only this node."),
    Endpoint::get::<ResourceList<'_>>(v1!("resources"), "listResources", reads::resources)
        .summary("Lists the resources with their state, as `pcs status resources` does.")
        .query(reads::RESOURCES),
    Endpoint::get::<ResourceList<'_>>(v1!("resources/{id}"), "getResource", reads::resource)
        .summary("Returns the state of a resource, a fence device or the resources of a tag."),
    Endpoint::get::<Resources>(
        v1!("resources/{id}/configuration"),
        "getResourceConfiguration",
        reads::resource_configuration,
    )
    .summary("Returns the settings of a resource, as `pcs resource config` does.")
    .versioned(),
    Endpoint::get::<ExplainReport>(
        v1!("resources/{id}/explanation"),
        "explainResource",
        reads::explanation,
    )
    .summary("Explains the placement of a resource, as `pcs resource explain` does.")
    .query(reads::EXPLANATION),
    Endpoint::get::<Constraints>(v1!("constraints"), "listConstraints", reads::constraints)
        .summary("Lists the constraints, as `pcs constraint config` does.")
        .query(reads::CONSTRAINTS)
        .versioned(),
    Endpoint::get::<DirectorReport>(v1!("directors"), "listDirectors", reads::directors)
        .summary("Lists the load balancers with their servers, as `pcs director status` does.")
        .query(reads::DIRECTORS),
    Endpoint::get::<Vec<Fencing>>(v1!("fencings"), "listFencings", reads::fencings)
        .summary("Lists the past fencings, oldest first, as `pcs stonith history` does.")
        .query(reads::FENCINGS),
    Endpoint::get::<AgentList>(v1!("agents"), "listAgents", reads::agents)
        .summary("Lists the agents on this host, as `pcs resource list` does.")
        .query(reads::AGENTS),
    Endpoint::get::<AgentView<'_>>(v1!("agents/{name}"), "getAgent", reads::agent)
        .summary("Describes an agent. A name without a colon is that of a fence agent."),
    Endpoint::get::<Vec<Entry>>(v1!("history"), "listEvents", reads::history)
        .summary("Lists the past events, oldest first, as `pcs status history` does.")
        .query(reads::HISTORY),
    Endpoint::get::<Checkpoints>(v1!("checkpoints"), "listCheckpoints", reads::checkpoints)
        .summary("Lists the past configurations, as `pcs config checkpoint --full` does."),
    Endpoint::get::<DoctorReport>(v1!("doctor"), "runDoctor", reads::doctor)
        .summary("Checks the cluster and its hosts, as `pcs cluster doctor` does."),
    Endpoint::get::<ProcedureList>(v1!("procedures"), "listProcedures", reads::procedures)
        .summary("Returns the last drill and rolling restart, and what drills have proved."),
    Endpoint::get::<Configuration>(v1!("configuration"), "getConfiguration", reads::configuration)
        .summary("Returns the configuration with masked secrets, as `pcs export` does.")
        .versioned(),
    Endpoint::get::<ChangeResponse>(
        v1!("configuration"),
        "putConfiguration",
        changes::put_configuration,
    )
    .change::<Configuration>("PUT")
    .summary("Replaces the configuration, as `pcs apply` does. A masked secret keeps its value.")
    .query(changes::PARAMETERS),
    Endpoint::get::<ChangeResponse>(v1!("changes"), "postChanges", changes::post_changes)
        .change::<Change>("POST")
        .summary("Plans or applies a list of actions.")
        .query(changes::PARAMETERS),
    Endpoint::of_pcsd(v1!("tasks"), "listTasks", "application/json")
        .summary("Lists the running and the recently finished tasks of your account on this host.")
        .response(Body::Json(SchemaGenerator::subschema_for::<TaskList>)),
    Endpoint::get::<Task>(v1!("tasks/{id}"), "getTask", changes::task)
        .summary("Returns the progress or the result of a change that has returned 202."),
    Endpoint::of_pcsd(v1!("events"), "streamEvents", "text/event-stream").summary(
        "Streams the events. The data of each is a JSON object with `kind`, `time` and `text`.",
    ),
    Endpoint::get::<String>(v1!("metrics"), "getMetrics", reads::metrics)
        .summary("Returns the metrics for Prometheus, even if the cluster is not running.")
        .response(Body::Text("text/plain")),
    Endpoint::get::<Map<String, Value>>(v1!("openapi.json"), "getOpenApi", reads::openapi)
        .summary("Returns this document."),
];
