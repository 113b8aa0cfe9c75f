//! Selects the alert agents to call for an event and builds their Pacemaker-compatible environment.
//!
//! Operation and attribute alerts are sent on the affected node. Membership and fencing alerts are
//! sent on all members.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{AgentAction, ExecStatus, Interval, NodeId, NodeName, OcfCode, OpRecord, WallTime};

/// An event that can trigger alerts.
#[derive(Clone, Debug, PartialEq)]
pub enum AlertEvent {
    /// A node has joined or left.
    Node { id: NodeId, name: NodeName, is_member: bool },
    /// A fencing has ended.
    Fencing { target: String, action: String, by: String, origin: String, failure: Option<String> },
    /// An operation has ended on this node.
    Operation { node: String, record: Box<OpRecord> },
    /// An attribute of this node has changed.
    Attribute { node: String, name: String, value: String },
}

/// A pending call of an alert agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlertCall {
    /// The alert ID combined with the recipient ID. Agent calls that have the same `id` run in
    /// order.
    pub id: String,
    /// The path of the agent.
    pub path: String,
    /// The agent's environment, without the timestamp, sequence number and local node variables.
    pub environment: BTreeMap<String, String>,
    /// The timestamp format, in the syntax of `date`.
    pub time_format: String,
    /// The time after which the agent is killed.
    pub timeout_ms: u64,
}

/// The path prefix of built-in alerts, such as `systole:mail`.
pub const BUILTIN_ALERT_PREFIX: &str = "systole:";

/// The built-in alerts that only one member sends for a cluster-wide event. The file alert is
/// written on every host.
const SENT_ONCE: [&str; 2] = ["systole:mail", "systole:webhook"];

/// The default timeout of an alert agent.
const TIMEOUT_MS: u64 = 30_000;

/// The default timestamp format.
const TIME_FORMAT: &str = "%H:%M:%S.%06N";

impl AlertEvent {
    /// Returns `true` if an operation result triggers alerts. A probe with the expected result does
    /// not.
    ///
    /// The executor reports a recurring monitor after its first run and whenever its result
    /// changes.
    pub fn triggers_alert(record: &OpRecord) -> bool {
        let went_well = record.status == ExecStatus::Done && record.rc == record.target_rc();
        let ended = !matches!(record.status, ExecStatus::Pending | ExecStatus::Cancelled);
        let is_probe = record.action == AgentAction::Monitor && record.interval_ms == 0;
        ended && !(is_probe && went_well)
    }

    fn kind(&self) -> &'static str {
        match self {
            Self::Node { .. } => "node",
            Self::Fencing { .. } => "fencing",
            Self::Operation { .. } => "resource",
            Self::Attribute { .. } => "attribute",
        }
    }

    /// Returns `true` if every member observes this event independently.
    fn is_cluster_wide(&self) -> bool {
        matches!(self, Self::Node { .. } | Self::Fencing { .. })
    }

    fn environment(&self) -> BTreeMap<String, String> {
        let mut all = BTreeMap::from([("kind", self.kind().to_owned())]);
        match self {
            Self::Node { id, name, is_member } => {
                all.insert("node", name.to_string());
                all.insert("nodeid", id.to_string());
                all.insert("desc", if *is_member { "member" } else { "lost" }.to_owned());
            }
            Self::Fencing { target, action, by, origin, failure } => {
                let (rc, how) = match failure {
                    None => ("0", "OK".to_owned()),
                    Some(why) => ("1", why.clone()),
                };
                let desc = format!("Operation {action} of {target} by {by} for {origin}: {how}");
                all.insert("node", target.clone());
                all.insert("task", action.clone());
                all.insert("rc", rc.to_owned());
                all.insert("desc", desc);
            }
            Self::Operation { node, record } => {
                let desc = if record.status == ExecStatus::Done {
                    OcfCode::from_code(record.rc).text()
                } else {
                    record.status.text()
                };
                all.insert("node", node.clone());
                all.insert("task", record.action.to_string());
                all.insert("rsc", record.resource.to_string());
                all.insert("interval", record.interval_ms.to_string());
                all.insert("rc", record.rc.to_string());
                all.insert("target_rc", record.target_rc().to_string());
                all.insert("status", record.status.code().to_string());
                all.insert("exec_time", record.exec_time_ms.to_string());
                all.insert("desc", desc.to_owned());
            }
            Self::Attribute { node, name, value } => {
                all.insert("node", node.clone());
                all.insert("attribute_name", name.clone());
                all.insert("attribute_value", value.clone());
            }
        }
        all.into_iter().map(|(name, value)| (format!("CRM_alert_{name}"), value)).collect()
    }

    /// Returns `true` if the `select` element of `alert` matches this event.
    fn is_selected(&self, alert: &Element) -> bool {
        let Some(select) = alert.child("select") else {
            // Without a `select` element, match everything but attribute changes, which are too
            // frequent. Attributes with the health of a load balancer's back-end servers do match.
            return match self {
                Self::Attribute { name, .. } => name.starts_with(model::real_server::ATTRIBUTE),
                Self::Node { .. } | Self::Fencing { .. } | Self::Operation { .. } => true,
            };
        };
        match self {
            Self::Node { .. } => select.child("select_nodes").is_some(),
            Self::Fencing { .. } => select.child("select_fencing").is_some(),
            Self::Operation { .. } => select.child("select_resources").is_some(),
            Self::Attribute { name, .. } => select.child("select_attributes").is_some_and(|all| {
                let mut names = all.children_named("attribute").filter_map(|one| one.get("name"));
                all.children().next().is_none() || names.any(|wanted| wanted == name)
            }),
        }
    }
}

/// Returns the alert agent calls that the configuration requires for an event.
///
/// Every member calls agents for cluster-wide events, because an agent may record them locally. The
/// built-in mail and webhook alerts for such events are sent by only one node, the one that passes
/// `is_first_member`.
pub fn calls(
    config: &Element,
    event: &AlertEvent,
    is_first_member: bool,
    now: WallTime,
) -> Vec<AlertCall> {
    let alerts = config.at(&["configuration", "alerts"]);
    let is_due = |alert: &&Element| {
        is_first_member
            || !event.is_cluster_wide()
            || !alert.get("path").is_some_and(|path| SENT_ONCE.contains(&path))
    };
    let alerts = alerts.into_iter().flat_map(|all| all.children_named("alert")).filter(is_due);
    let mut found = Vec::new();
    for alert in alerts.filter(|alert| event.is_selected(alert)) {
        let recipients: Vec<&Element> = alert.children_named("recipient").collect();
        if recipients.is_empty() {
            found.extend(call(config, alert, None, event, now));
        }
        for recipient in recipients {
            found.extend(call(config, alert, Some(recipient), event, now));
        }
    }
    found
}

fn call(
    config: &Element,
    alert: &Element,
    recipient: Option<&Element>,
    event: &AlertEvent,
    now: WallTime,
) -> Option<AlertCall> {
    // The recipient's values override the alert's values.
    let values = |set: &str| {
        let mut all = pengine::values(config, alert, set, now);
        all.extend(recipient.into_iter().flat_map(|one| pengine::values(config, one, set, now)));
        all
    };
    let meta = values("meta_attributes");
    if meta.get("enabled").is_some_and(|text| !model::is_true(text)) {
        return None;
    }
    let mut environment = values("instance_attributes");
    environment.extend(event.environment());
    // Mask secrets in the attribute value for built-in alerts, which send it outside the cluster.
    // Alert scripts get the real value.
    if let AlertEvent::Attribute { name, value, .. } = event
        && alert.get("path").is_some_and(|path| path.starts_with(BUILTIN_ALERT_PREFIX))
    {
        let masked = model::secret::mask(name, value, false).into_owned();
        environment.insert("CRM_alert_attribute_value".to_owned(), masked);
    }
    let address = recipient.and_then(|one| one.get("value")).unwrap_or_default();
    environment.insert("CRM_alert_recipient".to_owned(), address.to_owned());
    let timeout = meta.get("timeout").and_then(|text| text.parse().ok());
    let ids = [Some(alert), recipient].into_iter().flatten().filter_map(Element::id);
    Some(AlertCall {
        id: ids.collect::<Vec<_>>().join("/"),
        path: alert.get("path")?.to_owned(),
        environment,
        time_format: meta.get("timestamp-format").map_or(TIME_FORMAT, String::as_str).to_owned(),
        timeout_ms: timeout.map_or(TIMEOUT_MS, |Interval(ms)| ms).max(1),
    })
}

/// Splits the ID of an [`AlertCall`] into the IDs of its alert and its recipient.
pub(super) fn split_call_id(id: &str) -> (&str, Option<&str>) {
    id.split_once('/').map_or((id, None), |(alert, recipient)| (alert, Some(recipient)))
}

/// Returns `true` if `config` still has the alert and recipient named by the `AlertCall` ID `id`,
/// and the alert's agent is still `path`.
pub(super) fn is_configured(config: &Element, id: &str, path: &str) -> bool {
    let (alert, recipient) = split_call_id(id);
    let mut alerts =
        config.at(&["configuration", "alerts"]).into_iter().flat_map(Element::children);
    alerts.find(|one| one.id() == Some(alert)).is_some_and(|alert| {
        alert.get("path") == Some(path) && recipient.is_none_or(|id| alert.find_id(id).is_some())
    })
}

/// Compares two sets of members, and returns an event for each node that joined or left.
pub(super) fn membership_events(
    before: &BTreeMap<NodeId, model::Member>,
    after: &BTreeMap<NodeId, model::Member>,
) -> Vec<AlertEvent> {
    let all: BTreeSet<&NodeId> = before.keys().chain(after.keys()).collect();
    let changed = all.into_iter().filter(|id| before.contains_key(id) != after.contains_key(id));
    changed
        .filter_map(|id| {
            let name = after.get(id).or_else(|| before.get(id))?.name.clone();
            Some(AlertEvent::Node { id: *id, name, is_member: after.contains_key(id) })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use model::{NodeId, WallTime};

    use super::{AlertEvent, calls};

    const CONFIG: &str = "<cib><configuration><alerts>\
        <alert id='all' path='/a'><meta_attributes id='m'><nvpair id='t' name='timeout' value='5s'/></meta_attributes>\
          <instance_attributes id='i'><nvpair id='f' name='from' value='alert'/></instance_attributes>\
          <recipient id='one' value='me@x'><instance_attributes id='j'><nvpair id='g' name='from' value='recipient'/>\
          </instance_attributes></recipient>\
          <recipient id='two' value='you@x'><meta_attributes id='n'><nvpair id='e' name='enabled' value='false'/>\
          </meta_attributes></recipient></alert>\
        <alert id='some' path='/b'><select><select_attributes><attribute id='s' name='load'/></select_attributes>\
          </select></alert></alerts></configuration></cib>";

    fn told(event: &AlertEvent) -> Vec<String> {
        let config = cib::parse(CONFIG).unwrap();
        let calls = calls(&config, event, true, WallTime(0));
        calls.iter().map(|call| format!("{} {} {}", call.id, call.path, call.timeout_ms)).collect()
    }

    #[test]
    fn alerts_receive_only_the_events_that_they_select() {
        let node = AlertEvent::Node { id: NodeId(2), name: "ser2".into(), is_member: false };
        assert_eq!(told(&node), ["all/one /a 5000"]);
        let load = |name: &str| AlertEvent::Attribute {
            node: "ser1".to_owned(),
            name: name.to_owned(),
            value: "3".to_owned(),
        };
        assert_eq!(told(&load("load")), ["some /b 30000"]);
        assert_eq!(told(&load("other")), [""; 0]);
        assert_eq!(told(&load("director-web-10.0.0.11")), ["all/one /a 5000"]);
    }

    #[test]
    fn only_one_member_sends_mail_for_a_cluster_wide_event() {
        let config = cib::parse(&CONFIG.replace("path='/a'", "path='systole:mail'")).unwrap();
        let lost = AlertEvent::Node { id: NodeId(2), name: "ser2".into(), is_member: false };
        let count = |is_first| calls(&config, &lost, is_first, WallTime(0)).len();
        assert_eq!((count(true), count(false)), (1, 0));
    }

    #[test]
    fn an_agent_gets_the_documented_environment() {
        let config = cib::parse(CONFIG).unwrap();
        let fencing = AlertEvent::Fencing {
            target: "ser2".to_owned(),
            action: "reboot".to_owned(),
            by: "ser1".to_owned(),
            origin: "pacemaker-controld@ser1".to_owned(),
            failure: None,
        };
        let call = calls(&config, &fencing, true, WallTime(0)).remove(0);
        for (name, value) in [
            ("CRM_alert_kind", "fencing"),
            ("CRM_alert_node", "ser2"),
            ("CRM_alert_task", "reboot"),
            ("CRM_alert_rc", "0"),
            ("CRM_alert_recipient", "me@x"),
            ("from", "recipient"),
        ] {
            assert_eq!(call.environment.get(name).map(String::as_str), Some(value), "{name}");
        }
    }
}
