//! Builds the standard input of a fence agent: the device's parameters and the action, one per
//! line.

use std::collections::BTreeMap;

/// The agent of the pseudo-device for watchdog fencing. The device's host list names the nodes that
/// can fence themselves with a watchdog.
pub const WATCHDOG: &str = "fence_watchdog";

/// The plugin of cluster-glue that writes to sbd's disks.
pub const SBD_PLUGIN: &str = "external/sbd";

/// Returns the device parameters to pass to the agent. Omits the action, which the fencer chooses,
/// and cluster parameters such as `pcmk_…`.
pub fn agent_parameters(device: &BTreeMap<String, String>) -> Vec<(String, String)> {
    let is_own = |name: &str| {
        !matches!(name, "action" | "option")
            && !["pcmk_", "CRM_meta_", "crm_"].iter().any(|prefix| name.starts_with(prefix))
    };
    let own = device.iter().filter(|(name, _)| is_own(name));
    own.map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// A parameter that the input format of fence agents cannot represent.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the parameter {name:?} has a line break, which no fence agent can read")]
pub struct InvalidParameter {
    pub name: String,
}

/// Formats parameters as the standard input of a fence agent.
///
/// # Errors
/// Returns an error if a parameter contains a line break or NUL, which the line-based format cannot
/// represent.
pub fn input(parameters: &[(String, String)]) -> Result<String, InvalidParameter> {
    let is_broken = |text: &str| text.contains(['\n', '\r', '\0']);
    let broken = parameters.iter().find(|(name, value)| is_broken(name) || is_broken(value));
    match broken {
        Some((name, _)) => Err(InvalidParameter { name: name.clone() }),
        None => Ok(parameters.iter().map(|(name, value)| format!("{name}={value}\n")).collect()),
    }
}

#[cfg(test)]
mod tests {
    use super::{agent_parameters, input};

    #[test]
    fn agent_input_omits_cluster_parameters_and_refuses_line_breaks() {
        let all = [
            ("ip", "10.0.0.9"),
            ("pcmk_host_list", "a"),
            ("action", "on"),
            ("crm_feature_set", "3"),
        ];
        let device = all.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let own = agent_parameters(&device);
        assert_eq!(input(&own).as_deref(), Ok("ip=10.0.0.9\n"));
        let broken = [("ip".to_owned(), "10.0.0.9\naction=on".to_owned())];
        assert!(input(&broken).unwrap_err().to_string().contains("\"ip\""));
    }
}
