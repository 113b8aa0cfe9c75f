//! The nodes whose watchdogs count as fencing.

use cib::Element;
use model::fence_agent::WATCHDOG;
use pengine::FenceDevice;

use super::device;

/// The nodes that the `fence_watchdog` devices name. Without such a device all watchdogs count.
#[derive(Clone, Debug, Default)]
pub struct TrustedWatchdogs {
    /// The enabled devices; `None` if the configuration has no such device at all.
    devices: Option<Vec<FenceDevice>>,
}

impl TrustedWatchdogs {
    /// Selects from the `enabled` devices of a configuration. A disabled device names no node.
    pub fn new(config: &Element, enabled: &[FenceDevice]) -> Self {
        let is_configured = cib::resources::primitives(config)
            .any(|one| one.get("class") == Some("stonith") && one.get("type") == Some(WATCHDOG));
        let devices: Vec<_> = enabled.iter().filter(|one| one.agent == WATCHDOG).cloned().collect();
        Self { devices: (is_configured || !devices.is_empty()).then_some(devices) }
    }

    /// Returns `true` if the watchdog of this node counts.
    pub fn contains(&self, node: &str) -> bool {
        let covers = |one: &FenceDevice| device::named(one).is_empty() || device::names(one, node);
        self.devices.as_ref().is_none_or(|devices| devices.iter().any(covers))
    }
}

#[cfg(test)]
mod tests {
    use super::TrustedWatchdogs;

    #[test]
    fn a_disabled_device_trusts_no_watchdog() {
        let trusts = |resources: &str| {
            let text = format!(
                "<cib><configuration><resources>{resources}</resources></configuration></cib>"
            );
            let config = cib::parse(&text).unwrap();
            let enabled = pengine::fence_devices(&config, model::WallTime(0));
            TrustedWatchdogs::new(&config, &enabled).contains("n1")
        };
        let device = |role: &str| {
            format!(
                "<primitive id='w' class='stonith' type='fence_watchdog'><meta_attributes id='m'>\
                 <nvpair id='r' name='target-role' value='{role}'/></meta_attributes></primitive>"
            )
        };
        assert_eq!(
            [trusts(""), trusts(&device("Started")), trusts(&device("Stopped"))],
            [true, true, false]
        );
    }
}
