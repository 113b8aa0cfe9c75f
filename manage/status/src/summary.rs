//! The cluster summary: the DC, quorum, and the numbers of nodes and resources.

use cib::Element;
use schemars::JsonSchema;
use serde::Serialize;

use crate::time::Time;

/// A summary of the cluster as a whole.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Summary {
    /// The messaging layer.
    pub stack: Option<String>,
    /// The name and ID of the DC.
    pub dc: Option<(String, String)>,
    /// The software version of the DC.
    pub dc_version: Option<String>,
    /// `true` if the partition has quorum.
    pub quorate: bool,
    /// The last change to the CIB.
    pub last_change: LastChange,
    pub nodes_configured: usize,
    /// The number of configured resource instances.
    pub instances: usize,
    /// The number of disabled resource instances.
    pub disabled: usize,
    /// The number of resource instances that are blocked by a failure.
    pub blocked: usize,
    /// The value of `maintenance-mode`.
    pub maintenance: bool,
    /// The value of `stonith-enabled`.
    pub fencing: bool,
}

impl Summary {
    /// Reads the fields that come from CIB attributes and cluster properties. The counts are left
    /// at zero.
    fn configured(cib: &Element) -> Self {
        let is_on = |name: &str, usual: bool| property(cib, name).map_or(usual, model::is_true);
        let owned = |key: &str| cib.get(key).filter(|t| !t.is_empty()).map(str::to_owned);
        Self {
            stack: property(cib, "cluster-infrastructure").map(str::to_owned),
            dc: None,
            dc_version: property(cib, "dc-version").map(str::to_owned),
            quorate: cib.get("have-quorum").is_some_and(|text| text == "1" || text == "true"),
            last_change: LastChange {
                at: owned("cib-last-written"),
                time: cib.get("cib-last-written").and_then(parse_utc),
                user: owned("update-user"),
                client: owned("update-client"),
                node: owned("update-origin"),
            },
            nodes_configured: 0,
            instances: 0,
            disabled: 0,
            blocked: 0,
            maintenance: is_on("maintenance-mode", false),
            fencing: is_on("stonith-enabled", true),
        }
    }

    /// Builds the summary from a CIB and the status that the scheduler computed for it.
    pub(crate) fn from_status(cib: &Element, status: &pengine::status::Status) -> Self {
        let dc = status.nodes.iter().find(|node| node.dc);
        Self {
            dc: dc.map(|node| (node.name.clone(), node.id.clone())),
            nodes_configured: status.nodes.len(),
            instances: status.instances,
            disabled: status.disabled,
            blocked: status.blocked,
            maintenance: status.maintenance,
            fencing: status.fencing,
            ..Self::configured(cib)
        }
    }
}

/// The time and origin of the last change to the CIB.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "LastConfigurationChange")]
pub struct LastChange {
    /// The time of the change, as text.
    pub at: Option<String>,
    /// The time of the change.
    pub time: Option<Time>,
    /// The user who made the change.
    pub user: Option<String>,
    /// The program that made the change.
    pub client: Option<String>,
    /// The node on which the change was made.
    pub node: Option<String>,
}

fn parse_utc(text: &str) -> Option<Time> {
    let parsed = jiff::fmt::strtime::parse("%a %b %d %H:%M:%S %Y", text).ok()?;
    let zoned = parsed.to_datetime().ok()?.to_zoned_datetime(jiff::tz::TimeZone::UTC).ok()?;
    Some(Time::from_unix_secs(zoned.timestamp().as_second()))
}

/// Returns the value of a property of the cluster.
pub fn property<'a>(cib: &'a Element, name: &str) -> Option<&'a str> {
    cib.at(&["configuration", "crm_config"])?
        .children()
        .flat_map(Element::children)
        .find(|pair| pair.get("name") == Some(name))?
        .get("value")
}
