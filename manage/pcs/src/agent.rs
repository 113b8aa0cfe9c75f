//! Agent names, such as `ocf:heartbeat:IPaddr2`, `systemd:httpd` and `stonith:fence_ipmilan`.

use std::fmt;

/// The full name of an agent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, schemars::JsonSchema)]
pub struct AgentName {
    /// The standard, such as `ocf`, `lsb`, `systemd`, `service` or `stonith`.
    pub standard: String,
    /// The provider, for `ocf` only.
    pub provider: Option<String>,
    /// The agent type, such as `IPaddr2`.
    #[serde(rename = "type")]
    pub kind: String,
}

impl AgentName {
    /// Creates the name of a fence agent.
    pub fn stonith(kind: &str) -> Self {
        Self { standard: "stonith".into(), provider: None, kind: kind.into() }
    }

    /// Parses a full agent name. Returns `None` if it is malformed.
    pub fn parse(text: &str) -> Option<Self> {
        let parts: Vec<&str> = text.split(':').collect();
        let (standard, provider, kind) = match *parts.as_slice() {
            ["ocf", provider, kind] => ("ocf", Some(provider), kind),
            ["ocf", _] => return None,
            // Keep everything after the standard as the type, because the instance name of a
            // systemd unit may contain colons.
            [standard @ ("systemd" | "service"), name, ..]
                if parts.len() > 2 && name.contains('@') =>
            {
                (standard, None, &text[standard.len() + 1..])
            }
            [standard, kind] => (standard, None, kind),
            _ => return None,
        };
        let empty = standard.is_empty() || kind.is_empty() || provider == Some("");
        (!empty).then(|| Self {
            standard: standard.into(),
            provider: provider.map(str::to_owned),
            kind: kind.into(),
        })
    }

    /// Returns the agent name of a primitive.
    pub fn of(primitive: &cib::Element) -> Self {
        Self {
            standard: primitive.get("class").unwrap_or_default().into(),
            provider: primitive.get("provider").map(str::to_owned),
            kind: primitive.get("type").unwrap_or_default().into(),
        }
    }

    /// Returns `true` if this is a fence agent.
    pub fn is_stonith(&self) -> bool {
        self.standard == "stonith"
    }

    /// Returns `true` if this is `ocf:pacemaker:remote`.
    pub fn is_remote(&self) -> bool {
        self.standard == "ocf"
            && self.provider.as_deref() == Some("pacemaker")
            && self.kind == "remote"
    }
}

impl fmt::Display for AgentName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.standard)?;
        if let Some(provider) = &self.provider {
            write!(f, "{provider}:")?;
        }
        write!(f, "{}", self.kind)
    }
}

#[cfg(test)]
mod tests {
    use super::AgentName;

    #[test]
    fn names_are_taken_apart() {
        for (text, full) in [
            ("ocf:heartbeat:IPaddr2", true),
            ("ocf:heartbeat:", false),
            ("ocf:heartbeat", false),
            ("systemd:getty@tty1", true),
            ("systemd:unit@a:b", true),
            ("systemd:a:b", false),
            ("lsb:", false),
            ("IPaddr2", false),
        ] {
            let parsed = AgentName::parse(text).map(|name| name.to_string());
            assert_eq!(parsed.as_deref(), full.then_some(text), "{text}");
        }
    }
}
