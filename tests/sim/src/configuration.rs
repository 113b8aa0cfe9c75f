//! The configuration that is written into a new cluster.

use crate::devices::Device;
use crate::protection::Protection;
use crate::setting::{Fencing, RESOURCES, SLOW_RESOURCE, Setting};
use crate::state::ticket::{TICKET, TICKET_RESOURCE};

/// Returns the `configuration` element for a simulated cluster.
pub(crate) fn to_xml(setting: &Setting, removed: Option<Protection>) -> String {
    let devices = Device::all_of(setting.fencing).iter();
    let devices: String = devices.map(|one| device(*one, setting, removed)).collect();
    let [a, b, first, second] = RESOURCES.map(|id| primitive(id, setting));
    let levels = if setting.fencing == Fencing::Levels { levels() } else { String::new() };
    let ticket = format!(
        "<rsc_ticket id='needs-ticket' rsc='{TICKET_RESOURCE}' ticket='{TICKET}' loss-policy='stop'/>"
    );
    let ticket = if setting.has_ticket { ticket.as_str() } else { "" };
    format!(
        "<configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>{}\
         </cluster_property_set></crm_config><nodes/><resources>{devices}{a}{b}\
         <group id='pair'>{first}{second}</group></resources><constraints>\
         <rsc_location id='a-likes-n1' rsc='a' node='n1' score='100'/>\
         <rsc_order id='a-then-b' first='a' then='b'/>\
         <rsc_colocation id='pair-not-with-b' rsc='pair' with-rsc='b' score='-50'/>{ticket}\
         </constraints>{levels}</configuration>",
        properties(setting)
    )
}

/// Returns an `nvpair` element whose id is prefixed with `set`.
pub(crate) fn nvpair(set: &str, name: &str, value: &str) -> String {
    format!("<nvpair id='{set}-{name}' name='{name}' value='{value}'/>")
}

fn properties(setting: &Setting) -> String {
    let fencing = setting.fencing;
    [
        ("stonith-enabled", if fencing == Fencing::Disabled { "false" } else { "true" }),
        ("no-quorum-policy", setting.no_quorum_policy),
        ("dc-deadtime", "2s"),
        ("cluster-recheck-interval", "15s"),
        // Disable the limit on automatic fencings, because the simulated operator never approves a
        // fencing that it blocks.
        ("fencing-limit", "0"),
        ("stonith-timeout", if fencing == Fencing::WrongOutlet { "6s" } else { "12s" }),
        // Use a short `shutdown-escalation` only if fencing works, because a node that exits with
        // running resources must be fenced.
        ("shutdown-escalation", if fencing.works() { "30s" } else { "20min" }),
    ]
    .map(|(name, value)| nvpair("cib-bootstrap-options", name, value))
    .concat()
}

fn device(device: Device, setting: &Setting, removed: Option<Protection>) -> String {
    let id = device.id();
    let (parameters, meta) = (format!("{id}-parameters"), format!("{id}-meta"));
    let delay = nvpair(&parameters, "pcmk_delay_max", &format!("{}ms", setting.fence_delay_ms));
    let is_wrong = device == Device::WrongOutlet;
    let priority = nvpair(&meta, "priority", if is_wrong { "1" } else { "0" });
    let unfences = device == Device::Storage || (is_wrong && removed == Some(Protection::Silence));
    let provides = if unfences { nvpair(&meta, "provides", "unfencing") } else { String::new() };
    format!(
        "<primitive id='{id}' class='stonith' type='fence_sim'>\
         <instance_attributes id='{parameters}'>{delay}</instance_attributes>\
         <meta_attributes id='{meta}'>{priority}{provides}</meta_attributes></primitive>"
    )
}

fn levels() -> String {
    let level = |index: u32, devices: &[Device]| {
        let devices: Vec<&str> = devices.iter().map(|device| device.id()).collect();
        format!(
            "<fencing-level id='level-{index}' target-pattern='n.*' index='{index}' devices='{}'/>",
            devices.join(",")
        )
    };
    format!(
        "<fencing-topology>{}{}</fencing-topology>",
        level(1, &[Device::Unreliable]),
        level(2, &[Device::SupplyA, Device::SupplyB])
    )
}

fn primitive(id: &str, setting: &Setting) -> String {
    let op = |name: &str, interval_ms: u64, timeout_ms: u64| {
        format!(
            "<op id='{id}-{name}' name='{name}' interval='{interval_ms}ms' timeout='{timeout_ms}ms'/>"
        )
    };
    let stop_ms = if id == SLOW_RESOURCE { setting.slow_stop_ms + 2_300 } else { 3_000 };
    format!(
        "<primitive id='{id}' class='ocf' provider='sim' type='Thing'><operations>{}{}{}\
         </operations></primitive>",
        op("start", 0, 3_000),
        op("stop", 0, stop_ms),
        op("monitor", setting.monitor_ms, 2_000)
    )
}
