//! Agent metadata: parameters, actions and descriptions.

use std::fmt;

use cib::Element;

use crate::agent::AgentName;

/// An error from loading an agent's metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoMetadata {
    /// The error message from the agent, or from the attempt to run it.
    pub reason: String,
}

/// A class of built-in Pacemaker options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionClass {
    /// Cluster properties.
    Cluster,
    /// Meta attributes of primitives.
    Primitive,
    /// Options common to all fence devices.
    Fencing,
}

/// The result of an agent's validation of its parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Validation {
    /// `true` if the parameters are valid.
    pub valid: bool,
    /// `true` if this host has all the software that the agent needs.
    pub is_installed: bool,
    /// The lines of the agent's output.
    pub output: Vec<String>,
}

/// A source of agent metadata, such as the installed agents or recorded test data.
///
/// By default, the listing methods return empty lists.
pub trait AgentSource: fmt::Debug {
    /// Returns the metadata of an agent.
    ///
    /// # Errors
    /// Returns an error if the agent does not exist or its metadata is invalid.
    fn metadata(&self, name: &AgentName) -> Result<AgentMetadata, NoMetadata>;
    /// Returns the sorted standards that have installed agents.
    fn standards(&self) -> Vec<String> {
        Vec::new()
    }
    /// Lists the providers of OCF agents.
    fn providers(&self) -> Vec<String> {
        Vec::new()
    }
    /// Lists the agents of a `STANDARD` or `STANDARD:PROVIDER`.
    fn agents(&self, _place: &str) -> Vec<String> {
        Vec::new()
    }
    /// Returns the built-in options of a class.
    fn options(&self, _class: OptionClass) -> Vec<Parameter> {
        Vec::new()
    }
    /// Runs the agent's own validation of `parameters`. Returns `None` if the validation cannot be
    /// run.
    fn validate(&self, name: &AgentName, parameters: &[(String, String)]) -> Option<Validation>;
    /// Returns the path and the first [`HEAD_BYTES`](crate::shared_storage::HEAD_BYTES) of the
    /// device that an agent's parameter names, or `None` if it cannot be read.
    fn device_head(&self, _device: &str) -> Option<(String, Vec<u8>)> {
        None
    }
}

/// One parameter of an agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parameter {
    pub name: String,
    pub shortdesc: Option<String>,
    pub longdesc: Option<String>,
    /// The type, such as `string`, `boolean`, `integer` or `select`.
    pub kind: String,
    pub default: Option<String>,
    /// The allowed values of a `select` parameter.
    pub choices: Vec<String>,
    pub required: bool,
    pub advanced: bool,
    /// `true` if the cluster sets the parameter itself.
    pub generated: bool,
    pub deprecated: bool,
    /// The parameters that replace this one.
    pub deprecated_by: Vec<String>,
    /// The name of a group of parameters whose combined values must be unique among resources.
    pub unique_group: Option<String>,
    /// `true` if a change takes effect without a restart.
    pub reloadable: bool,
}

/// An action that an agent supports, with its recommended settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Action {
    pub name: String,
    pub timeout: Option<String>,
    pub interval: Option<String>,
    /// The resource role that the action applies to.
    pub role: Option<String>,
    /// The recommended delay before the first monitor.
    pub start_delay: Option<String>,
    /// The check level of a monitor.
    pub depth: Option<String>,
    /// `true` if the cluster must run this unfencing action automatically.
    pub automatic: bool,
    /// `true` if the action must run on the target node.
    pub on_target: bool,
}

/// The parsed metadata of an agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AgentMetadata {
    pub shortdesc: Option<String>,
    pub longdesc: Option<String>,
    /// The parameters, in metadata order.
    pub parameters: Vec<Parameter>,
    /// The actions, in metadata order.
    pub actions: Vec<Action>,
    /// `true` if the agent follows OCF 1.1, which requires it to list all supported actions.
    pub lists_all_actions: bool,
}

impl AgentMetadata {
    /// Finds a parameter.
    pub fn parameter(&self, name: &str) -> Option<&Parameter> {
        self.parameters.iter().find(|parameter| parameter.name == name)
    }

    /// Returns `true` unless the metadata shows that the agent does not support `promote`.
    pub fn may_be_promoted(&self) -> bool {
        !self.lists_all_actions || self.actions.iter().any(|action| action.name == "promote")
    }

    /// Returns `true` if the agent requires automatic unfencing.
    pub fn provides_unfencing(&self) -> bool {
        self.actions
            .iter()
            .any(|action| action.name == "on" && action.on_target && action.automatic)
    }

    /// Parses the first `<resource-agent>` element, which may be nested in the XML output of a
    /// Pacemaker tool.
    pub fn parse(text: &str, name: &AgentName) -> Result<Self, NoMetadata> {
        let root = cib::parse(text).map_err(|error| NoMetadata { reason: error.to_string() })?;
        let agent = root.descendants().find(|e| e.name() == "resource-agent").ok_or_else(|| {
            NoMetadata { reason: "the <resource-agent> element is missing".to_owned() }
        })?;
        let mut metadata = Self {
            shortdesc: child_text(agent, "shortdesc")
                .or_else(|| agent.get("shortdesc").map(str::to_owned)),
            longdesc: child_text(agent, "longdesc"),
            parameters: parameters(agent),
            actions: agent.child("actions").map(actions).unwrap_or_default(),
            lists_all_actions: child_text(agent, "version").is_some_and(|v| v.trim() == "1.1"),
        };
        // Add the tracing parameters for these providers, because their agents use the OCF shell
        // library, which supports tracing.
        if matches!(name.provider.as_deref(), Some("heartbeat" | "pacemaker" | "systole")) {
            metadata.add_tracing();
        }
        Ok(metadata)
    }

    /// Adapts a fence agent's metadata for use in a cluster.
    ///
    /// Adds the `common` parameters, marks `action` as deprecated, and makes the target parameters
    /// optional because the cluster supplies them.
    pub fn complete_fencing(&mut self, common: Vec<Parameter>) {
        self.parameters.retain(|p| p.name != "help" && p.name != "version");
        for parameter in &mut self.parameters {
            match parameter.name.as_str() {
                "action" => {
                    parameter.required = false;
                    parameter.advanced = true;
                    parameter.deprecated = true;
                    parameter.deprecated_by =
                        vec!["pcmk_off_action".into(), "pcmk_reboot_action".into()];
                }
                "plug" | "port" | "nodename" => parameter.required = false,
                _ => {}
            }
        }
        for parameter in common {
            if self.parameter(&parameter.name).is_none() {
                self.parameters.push(parameter);
            }
        }
    }

    /// Adds the tracing parameters of the OCF shell library.
    fn add_tracing(&mut self) {
        for (name, shortdesc, kind, default, longdesc) in [
            (
                "trace_ra",
                "Trace resource agent",
                "integer",
                Some("0"),
                "Set to 1 to turn on resource agent tracing (expect large output) The trace output will be saved to trace_file, if set, or by default to $HA_VARRUN/ra_trace/<type>/<id>.<action>.<timestamp> e.g. $HA_VARRUN/ra_trace/oracle/db.start.2012-11-27.08:37:08",
            ),
            (
                "trace_file",
                "Path to the file to store trace output",
                "string",
                None,
                "Path to a file to store resource agent tracing log",
            ),
        ] {
            if self.parameter(name).is_none() {
                self.parameters.push(Parameter {
                    name: name.into(),
                    shortdesc: Some(shortdesc.into()),
                    longdesc: Some(longdesc.into()),
                    kind: kind.into(),
                    default: default.map(str::to_owned),
                    advanced: true,
                    ..Parameter::default()
                });
            }
        }
    }
}

const ADVANCED: &str = "*** Advanced Use Only ***";

/// Parses the metadata of Pacemaker's built-in options.
///
/// Prefixes each long description with the short one, and turns the "Advanced Use Only" marker into
/// the `advanced` flag.
pub fn class_options(agent: &Element) -> Vec<Parameter> {
    let mut options = parameters(agent);
    for option in &mut options {
        for text in [&mut option.shortdesc, &mut option.longdesc] {
            if let Some(rest) = text.as_deref().and_then(|text| text.strip_prefix(ADVANCED)) {
                let rest = rest.trim().to_owned();
                *text = Some(rest);
                option.advanced = true;
            }
        }
        // The choices are displayed separately, so remove them from the text.
        if let Some(long) = &mut option.longdesc
            && let Some(at) = long.find("  Allowed values: ")
            && !option.choices.is_empty()
        {
            long.truncate(at);
        }
        option.longdesc = match (option.shortdesc.take(), option.longdesc.take()) {
            (Some(short), Some(long)) if long == short => {
                option.shortdesc = Some(short);
                None
            }
            (Some(short), Some(long)) if long.starts_with(&short) => {
                option.shortdesc = Some(short);
                Some(long)
            }
            (Some(short), Some(long)) => {
                let dot = if short.ends_with('.') { "" } else { "." };
                let joined = format!("{short}{dot}\n{long}");
                option.shortdesc = Some(short);
                Some(joined)
            }
            (short, long) => {
                option.shortdesc = short;
                long
            }
        };
    }
    options
}

/// Parses the parameters of a `<resource-agent>` element.
pub fn parameters(agent: &Element) -> Vec<Parameter> {
    let Some(list) = agent.child("parameters") else { return Vec::new() };
    let mut parameters: Vec<Parameter> = list
        .children_named("parameter")
        .filter(|parameter| parameter.get("name").is_some())
        .map(parameter)
        .collect();
    let obsoletes: Vec<(String, String)> = list
        .children_named("parameter")
        .filter_map(|new| Some((new.get("obsoletes")?.to_owned(), new.get("name")?.to_owned())))
        .collect();
    for parameter in &mut parameters {
        let newer = obsoletes.iter().filter(|(old, _)| *old == parameter.name);
        for (_, new) in newer {
            if !parameter.deprecated_by.contains(new) {
                parameter.deprecated_by.push(new.clone());
            }
        }
    }
    parameters
}

fn child_text(element: &Element, name: &str) -> Option<String> {
    let text = element.child(name)?.text();
    let text = text.trim();
    (!text.is_empty()).then(|| text.to_owned())
}

fn yes(value: Option<&str>) -> bool {
    value.is_some_and(model::is_true)
}

fn parameter(element: &Element) -> Parameter {
    let name = element.get("name").unwrap_or_default().to_owned();
    let content = element.child("content");
    let deprecated = element.child("deprecated");
    let choices: Vec<String> = content
        .map(|content| {
            content
                .children_named("option")
                .filter_map(|option| option.get("value").map(str::to_owned))
                .collect()
        })
        .unwrap_or_default();
    let unique_group = element
        .get("unique-group")
        .map(str::to_owned)
        .or_else(|| yes(element.get("unique")).then(|| format!("_pcs_unique_group_{name}")));
    Parameter {
        shortdesc: child_text(element, "shortdesc"),
        longdesc: child_text(element, "longdesc"),
        kind: content.and_then(|c| c.get("type")).unwrap_or("string").to_owned(),
        default: content.and_then(|c| c.get("default")).map(str::to_owned),
        choices,
        required: yes(element.get("required")),
        advanced: yes(element.get("advanced")),
        generated: yes(element.get("generated")),
        deprecated: yes(element.get("deprecated")) || deprecated.is_some(),
        deprecated_by: deprecated
            .map(|d| {
                d.children_named("replaced-with")
                    .filter_map(|r| r.get("name").map(str::to_owned))
                    .collect()
            })
            .unwrap_or_default(),
        unique_group,
        reloadable: yes(element.get("reloadable")),
        name,
    }
}

fn actions(list: &Element) -> Vec<Action> {
    list.children_named("action")
        .filter_map(|action| {
            let get = |key| action.get(key).map(str::to_owned);
            Some(Action {
                name: get("name")?,
                timeout: get("timeout"),
                interval: get("interval"),
                // Convert the deprecated role names that OCF 1.0 agents use.
                role: get("role").map(|role| crate::role::role(&role).0),
                start_delay: get("start-delay"),
                depth: get("depth").filter(|depth| depth != "0"),
                automatic: yes(action.get("automatic")),
                on_target: yes(action.get("on_target")),
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::AgentMetadata;
    use crate::agent::AgentName;

    #[test]
    fn an_obsoleted_parameter_knows_its_successor() {
        let text = r#"<resource-agent name="f"><parameters>
            <parameter name="ip" obsoletes="ipaddr"><content type="string"/></parameter>
            <parameter name="ipaddr" deprecated="1"><content type="string"/></parameter>
            </parameters></resource-agent>"#;
        let metadata = AgentMetadata::parse(text, &AgentName::stonith("f")).unwrap();
        assert_eq!(metadata.parameter("ipaddr").unwrap().deprecated_by, ["ip"]);
    }
}
