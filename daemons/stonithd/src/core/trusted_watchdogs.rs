//! Determines which nodes may be fenced by their watchdog.

use cib::Element;
use model::fence_agent::WATCHDOG;
use pengine::FenceDevice;

use super::device;

/// The nodes listed by `fence_watchdog` devices. If there is no such device, all watchdogs are
/// trusted.
#[derive(Clone, Debug, Default)]
pub(super) struct TrustedWatchdogs {
    /// The enabled `fence_watchdog` devices, or `None` if the configuration has no such device.
    devices: Option<Vec<FenceDevice>>,
}

impl TrustedWatchdogs {
    /// Collects the `fence_watchdog` devices from a configuration and its `enabled` devices. A
    /// disabled device covers no node.
    pub(super) fn new(config: &Element, enabled: &[FenceDevice]) -> Self {
        let is_configured = cib::resources::primitives(config)
            .any(|one| one.get("class") == Some("stonith") && one.get("type") == Some(WATCHDOG));
        let devices: Vec<_> = enabled.iter().filter(|one| one.agent == WATCHDOG).cloned().collect();
        Self { devices: (is_configured || !devices.is_empty()).then_some(devices) }
    }

    /// Returns `true` if `node` may be fenced by its watchdog.
    pub(super) fn contains(&self, node: &str) -> bool {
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
