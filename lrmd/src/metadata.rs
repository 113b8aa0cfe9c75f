//! Fetches and parses agent metadata, and caches it until the agent file changes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use exec::{Limits, Program};
use model::{AgentAction, AgentSpec, Operation};

use crate::agent::{self, AgentLocation};
use crate::core::{AgentTraits, ParameterTraits, Reload};
use crate::paths::Paths;

/// The timeout of the `meta-data` action. Agents advertise 5 s, but a loaded machine may need more.
const TIMEOUT: Duration = Duration::from_secs(30);

/// An error while fetching or parsing agent metadata.
#[derive(Debug, thiserror::Error)]
pub enum MetadataError {
    /// The agent is not installed.
    #[error("{0}")]
    NotInstalled(String),
    /// The `meta-data` action failed.
    #[error("{agent} gives no metadata: {reason}")]
    Failed { agent: AgentSpec, reason: String },
    /// The agent's output is not valid XML.
    #[error("the metadata of {agent} is not XML")]
    NotXml {
        agent: AgentSpec,
        #[source]
        source: cib::ParseError,
    },
}

/// Returns an agent's metadata as unparsed XML.
pub async fn fetch(paths: &Paths, agent: &AgentSpec) -> Result<String, MetadataError> {
    let located = agent::locate(paths, agent).map_err(MetadataError::NotInstalled)?;
    match &located {
        AgentLocation::BuiltIn => {
            let provider = agent.provider.as_deref().unwrap_or("heartbeat");
            Ok(agents::metadata(provider, &agent.kind).unwrap_or_default().to_owned())
        }
        AgentLocation::Lsb(_) | AgentLocation::Unit(_) => Ok(service_metadata(&agent.kind)),
        AgentLocation::Ocf(_) => {
            let program = agent::program(paths, exec::agent_environment(), &located, &query(agent));
            run(agent, &program).await
        }
    }
}

async fn run(agent: &AgentSpec, program: &Program) -> Result<String, MetadataError> {
    let limits = Limits { output_max: 4 << 20, ..Limits::within(TIMEOUT) };
    let finished = exec::run(program, &limits, std::future::pending()).await;
    if finished.ending.code() == Some(0) {
        return Ok(finished.stdout.text());
    }
    let outcome =
        agent::outcome(&AgentLocation::Ocf(program.path.clone()), &query(agent), &finished);
    let reason = if outcome.exit_reason.is_empty() {
        format!("the agent exited with status {}", outcome.rc)
    } else {
        outcome.exit_reason
    };
    Err(MetadataError::Failed { agent: agent.clone(), reason })
}

fn query(agent: &AgentSpec) -> Operation {
    Operation {
        resource: agent.kind.as_str().into(),
        agent: agent.clone(),
        action: AgentAction::MetaData,
        interval_ms: 0,
        timeout_ms: u64::try_from(TIMEOUT.as_millis()).unwrap_or(u64::MAX),
        start_delay_ms: 0,
        parameters: BTreeMap::new(),
        transition_key: String::new(),
        node: String::new(),
    }
}

/// Returns generic metadata for an init script or systemd unit, which has none of its own.
fn service_metadata(kind: &str) -> String {
    let mut actions = String::new();
    for (name, rest) in [
        ("start", ""),
        ("stop", ""),
        ("status", ""),
        ("restart", ""),
        ("force-reload", ""),
        ("monitor", " interval=\"15s\""),
    ] {
        actions.push_str(&format!("    <action name=\"{name}\" timeout=\"15s\"{rest}/>\n"));
    }
    let mut root = cib::Element::new("resource-agent");
    root.set("name", kind);
    let opening = root.to_xml_compact().replace("/>", ">");
    format!(
        "<?xml version=\"1.0\"?>\n{opening}\n  <version>1.0</version>\n  \
         <longdesc lang=\"en\">A service of this host.</longdesc>\n  \
         <shortdesc lang=\"en\">A service of this host</shortdesc>\n  <parameters/>\n  \
         <actions>\n{actions}  </actions>\n</resource-agent>\n"
    )
}

/// Parses the properties that the executor needs from an agent's metadata: its reload action and
/// which parameters are unique, reloadable or private.
pub fn traits(agent: &AgentSpec, metadata: &str) -> Result<AgentTraits, MetadataError> {
    let root = cib::parse(metadata.trim_start())
        .map_err(|source| MetadataError::NotXml { agent: agent.clone(), source })?;
    let mut traits = AgentTraits::default();
    let private = cib::secrets::declared(&root);
    for element in root.descendants() {
        match element.name() {
            "parameter" => traits.parameters.push(ParameterTraits {
                name: element.get("name").unwrap_or_default().to_owned(),
                unique: is_true(element.get("unique"))
                    || element.get("unique-group").is_some_and(|group| !group.is_empty()),
                reloadable: is_true(element.get("reloadable")),
                private: element.get("name").is_some_and(|name| private.contains(name)),
            }),
            "action" => match element.get("name") {
                Some("reload-agent") => traits.reload = Reload::Agent,
                Some("reload") if traits.reload == Reload::None => traits.reload = Reload::Legacy,
                _ => {}
            },
            _ => {}
        }
    }
    Ok(traits)
}

fn is_true(value: Option<&str>) -> bool {
    value.is_some_and(model::is_true)
}

/// The cached metadata properties of an agent, valid until the agent file changes.
#[derive(Clone, Debug)]
struct CachedTraits {
    file: Option<(PathBuf, SystemTime)>,
    traits: Arc<AgentTraits>,
}

/// A cache of the properties parsed from each agent's metadata.
#[derive(Debug, Default)]
pub(crate) struct Cache {
    known: Mutex<BTreeMap<AgentSpec, CachedTraits>>,
}

impl Cache {
    /// Returns the properties parsed from an agent's metadata, fetching the metadata again if the
    /// agent file has changed.
    ///
    /// If the metadata is unusable, logs one warning and caches default properties.
    pub(crate) async fn traits(
        &self,
        paths: &Paths,
        agent: &AgentSpec,
        located: &AgentLocation,
    ) -> Option<Arc<AgentTraits>> {
        let file = match located {
            AgentLocation::Ocf(path) => Some((path.clone(), modified(path)?)),
            AgentLocation::Lsb(_) | AgentLocation::Unit(_) | AgentLocation::BuiltIn => None,
        };
        {
            let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
            if let Some(known) = known.get(agent).filter(|known| known.file == file) {
                return Some(Arc::clone(&known.traits));
            }
        }
        let found = match fetch(paths, agent).await {
            Ok(text) => traits(agent, &text),
            Err(error) => Err(error),
        };
        let traits = match found {
            Ok(traits) => Arc::new(traits),
            Err(error) => {
                let error = model::with_causes(&error);
                tracing::warn!(
                    "cannot read the metadata of {agent}, so every change of a parameter restarts its resources: {error}"
                );
                Arc::default()
            }
        };
        let known = CachedTraits { file, traits: Arc::clone(&traits) };
        let mut all = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        all.insert(agent.clone(), known);
        Some(traits)
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().and_then(|metadata| metadata.modified()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dummy() -> AgentSpec {
        AgentSpec {
            class: "ocf".to_owned(),
            provider: Some("pacemaker".to_owned()),
            kind: "Dummy".to_owned(),
        }
    }

    #[test]
    fn reloadable_unique_and_private_parameters_are_seen() {
        let text = r#"<?xml version="1.0"?>
            <!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
            <resource-agent name="Dummy"><parameters>
            <parameter name="state" unique-group="state"/>
            <parameter name="old" unique="1"/>
            <parameter name="fake" reloadable="1"/>
            <parameter name="passwd" private="true"/>
            </parameters><actions>
            <action name="reload"/><action name="reload-agent"/><action name="start"/>
            </actions></resource-agent>"#;
        let traits = traits(&dummy(), text).unwrap();
        assert_eq!(traits.reload, Reload::Agent);
        let flags: Vec<_> = traits
            .parameters
            .iter()
            .map(|p| (p.name.as_str(), p.unique, p.reloadable, p.private))
            .collect();
        assert_eq!(
            flags,
            [
                ("state", true, false, false),
                ("old", true, false, false),
                ("fake", false, true, false),
                ("passwd", false, false, true),
            ]
        );
    }

    #[test]
    fn metadata_that_is_no_xml_names_the_agent() {
        let error = traits(&dummy(), "usage: Dummy {start|stop}").unwrap_err();
        assert_eq!(error.to_string(), "the metadata of ocf:pacemaker:Dummy is not XML");
    }

    #[test]
    fn a_service_has_metadata_that_parses() {
        let text = service_metadata("a&b");
        assert_eq!(traits(&dummy(), &text).unwrap(), AgentTraits::default());
        assert!(text.contains("name=\"a&amp;b\""), "{text}");
    }
}
