//! The list of the installed agents, and the JSON view of an agent's metadata.

use schemars::JsonSchema;
use serde::Serialize;

use crate::agent::AgentName;
use crate::metadata::{AgentMetadata, AgentSource, Parameter};

/// An available agent and its description.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct AgentSummary {
    /// The agent name in the form that commands accept. A fence agent has no `stonith:`.
    pub name: String,
    /// The one-line description, unless the agent has none or descriptions were not requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
}

/// Returns the full names of the installed resource agents.
pub fn resource_agent_names(agents: &dyn AgentSource) -> Vec<String> {
    let places = |standard: String| match standard.as_str() {
        "stonith" => Vec::new(),
        "ocf" => agents.providers().iter().map(|provider| format!("ocf:{provider}")).collect(),
        _ => vec![standard],
    };
    agents.standards().into_iter().flat_map(places).flat_map(|at| names_in(agents, &at)).collect()
}

/// Returns the full names of the installed fence agents.
pub fn fence_agent_names(agents: &dyn AgentSource) -> Vec<String> {
    names_in(agents, "stonith")
}

fn names_in(agents: &dyn AgentSource, place: &str) -> Vec<String> {
    agents.agents(place).into_iter().map(|kind| format!("{place}:{kind}")).collect()
}

/// Returns the agents in `names` that contain `filter`, which must be in lower case. Descriptions
/// are expensive, because each agent has to be run.
pub fn summaries(
    agents: &dyn AgentSource,
    names: Vec<String>,
    filter: Option<&str>,
    with_description: bool,
) -> Vec<AgentSummary> {
    let mut found = Vec::new();
    for full in names {
        let Some(name) = AgentName::parse(&full) else { continue };
        if filter.is_some_and(|filter| !full.to_lowercase().contains(filter)) {
            continue;
        }
        let shown = if name.is_stonith() { name.kind.clone() } else { full };
        // An agent without metadata is unusable, so it is not listed.
        let description = if with_description {
            let Ok(metadata) = agents.metadata(&name) else { continue };
            metadata.shortdesc.map(|text| text.replace('\n', " "))
        } else {
            None
        };
        found.push(AgentSummary { name: shown, description });
    }
    found
}

/// The metadata of an agent.
#[derive(Debug, Serialize, JsonSchema)]
pub struct AgentView<'a> {
    name: String,
    /// The description in one line.
    shortdesc: Option<&'a str>,
    /// The full description.
    longdesc: Option<&'a str>,
    /// The parameters that the agent takes.
    parameters: Vec<ParameterView<'a>>,
    /// The actions that the agent supports.
    actions: Vec<ActionView<'a>>,
}

/// An action that an agent supports, with its recommended settings.
#[derive(Debug, Serialize, JsonSchema)]
struct ActionView<'a> {
    name: &'a str,
    timeout: Option<&'a str>,
    interval: Option<&'a str>,
    role: Option<&'a str>,
    #[serde(rename = "start-delay")]
    start_delay: Option<&'a str>,
    /// The depth of a monitor.
    #[serde(rename = "OCF_CHECK_LEVEL")]
    depth: Option<&'a str>,
    /// For a fence agent, `true` if the cluster must run this unfencing action automatically.
    automatic: bool,
    /// For a fence agent, `true` if the action must run on the node that it is about.
    on_target: bool,
}

/// A parameter of an agent, or a cluster property.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ParameterView<'a> {
    name: &'a str,
    /// The description in one line.
    shortdesc: Option<&'a str>,
    /// The full description.
    longdesc: Option<&'a str>,
    /// The type of the value, such as `string`, `boolean` or `select`.
    #[serde(rename = "type")]
    kind: &'a str,
    default: Option<&'a str>,
    /// The allowed values, if the parameter has a list of them.
    enum_values: Option<&'a [String]>,
    required: bool,
    advanced: bool,
    deprecated: bool,
    /// The parameters that replace this one.
    deprecated_by: &'a [String],
    /// Always `null`.
    deprecated_desc: Option<&'a str>,
    /// The name of a group of parameters whose combined values must be unique among resources.
    unique_group: Option<&'a str>,
    /// `true` if a change needs only a reload, and no restart.
    reloadable: bool,
}

impl<'a> AgentView<'a> {
    pub fn new(name: &AgentName, metadata: &'a AgentMetadata) -> Self {
        let actions = metadata.actions.iter().map(|action| ActionView {
            name: &action.name,
            timeout: action.timeout.as_deref(),
            interval: action.interval.as_deref(),
            role: action.role.as_deref(),
            start_delay: action.start_delay.as_deref(),
            depth: action.depth.as_deref(),
            automatic: action.automatic,
            on_target: action.on_target,
        });
        Self {
            name: name.to_string(),
            shortdesc: metadata.shortdesc.as_deref(),
            longdesc: metadata.longdesc.as_deref(),
            parameters: metadata.parameters.iter().map(ParameterView::new).collect(),
            actions: actions.collect(),
        }
    }
}

impl<'a> ParameterView<'a> {
    pub fn new(parameter: &'a Parameter) -> Self {
        Self {
            name: &parameter.name,
            shortdesc: parameter.shortdesc.as_deref(),
            longdesc: parameter.longdesc.as_deref(),
            kind: &parameter.kind,
            default: parameter.default.as_deref(),
            enum_values: (!parameter.choices.is_empty()).then_some(&parameter.choices),
            required: parameter.required,
            advanced: parameter.advanced,
            deprecated: parameter.deprecated,
            deprecated_by: &parameter.deprecated_by,
            deprecated_desc: None,
            unique_group: parameter.unique_group.as_deref(),
            reloadable: parameter.reloadable,
        }
    }
}
