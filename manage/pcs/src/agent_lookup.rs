//! Resolves the agent names in a request, and loads the metadata of the agents.

use crate::agent::AgentName;
use crate::environment::Environment;
use crate::message::Message;
use crate::metadata::{AgentMetadata, NoMetadata};
use crate::report::{Failed, Outcome};

/// The agent standards allowed for a new resource.
const STANDARDS: [&str; 6] = ["ocf", "lsb", "heartbeat", "stonith", "service", "systemd"];

impl Environment<'_> {
    /// Resolves a full or short agent name.
    ///
    /// # Errors
    /// Returns an error if a full name is invalid, or if a short name does not match exactly one
    /// agent.
    pub fn find_agent(&mut self, text: &str) -> Outcome<AgentName> {
        if text.contains(':') {
            let name = AgentName::parse(text);
            return name.filter(|name| STANDARDS.contains(&name.standard.as_str())).ok_or_else(
                || {
                    self.error(Message::InvalidResourceAgentName { name: text.into() });
                    Failed::Reported
                },
            );
        }
        let mut found: Vec<AgentName> = Vec::new();
        for provider in self.agents.providers() {
            let place = format!("ocf:{provider}");
            for kind in self.agents.agents(&place) {
                if kind.eq_ignore_ascii_case(text) {
                    found.push(AgentName {
                        standard: "ocf".into(),
                        provider: Some(provider.clone()),
                        kind,
                    });
                }
            }
        }
        let devices = self.agents.agents("stonith");
        let device = devices.iter().find(|kind| kind.eq_ignore_ascii_case(text));
        found.extend(device.map(|kind| AgentName::stonith(kind)));
        match found.as_slice() {
            [only] => {
                let only = only.clone();
                self.info(Message::AgentNameGuessed {
                    name: only.to_string(),
                    entered: text.into(),
                });
                Ok(only)
            }
            [] => {
                self.error(Message::AgentNameGuessNone {
                    name: text.into(),
                    near: self.near_agents(text),
                });
                Err(Failed::Reported)
            }
            several => {
                self.error(Message::AgentNameGuessSeveral {
                    name: text.into(),
                    agents: several.iter().map(ToString::to_string).collect(),
                });
                Err(Failed::Reported)
            }
        }
    }

    /// Returns the installed OCF agents whose type is similar to `text`.
    fn near_agents(&self, text: &str) -> Vec<String> {
        let mut all = Vec::new();
        for provider in self.agents.providers() {
            for kind in self.agents.agents(&format!("ocf:{provider}")) {
                all.push(format!("ocf:{provider}:{kind}"));
            }
        }
        let short = |name: &String| name.rsplit(':').next().unwrap_or_default().to_owned();
        let names: Vec<String> = all.iter().map(short).collect();
        let near = crate::options::nearest(text, names.iter().map(String::as_str));
        all.into_iter().filter(|name| near.as_deref() == Some(short(name).as_str())).collect()
    }

    fn no_metadata(&self, name: &AgentName, reason: String) -> Message {
        let agent = name.to_string();
        let mut near = self.near_agents(&name.kind);
        near.retain(|other| *other != agent);
        Message::UnableToGetAgentMetadata { agent, reason, near }
    }

    /// Loads an agent's metadata. On failure, reports an error and returns `None`.
    pub fn load_agent_strictly(&mut self, name: &AgentName) -> Option<AgentMetadata> {
        match self.agents.metadata(name) {
            Ok(metadata) => Some(metadata),
            Err(NoMetadata { reason }) => {
                let message = self.no_metadata(name, reason);
                self.error(message);
                None
            }
        }
    }

    /// Loads an agent's metadata. On failure, reports an error that `force` turns into a warning,
    /// and returns `None`.
    pub fn load_agent(&mut self, name: &AgentName, force: bool) -> Option<AgentMetadata> {
        match self.agents.metadata(name) {
            Ok(metadata) => Some(metadata),
            Err(NoMetadata { reason }) => {
                let message = self.no_metadata(name, reason);
                self.forceable(message, force);
                None
            }
        }
    }
}
