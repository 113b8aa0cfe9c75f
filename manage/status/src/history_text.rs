//! Describes a resource's history: its failures and their expiry, and its operation durations
//! compared with their timeouts.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use cib::Element;
use model::{ExecStatus, Interval, OcfCode, Score, base_id};
use pengine::explain::{Explanation, NodeScoreBreakdown};
use pengine::status::Status;
use schemars::JsonSchema;
use serde::Serialize;

use crate::clock;
use crate::effective::{OPERATION_TIMEOUT, effective, own, timeout_of, with_template};
use crate::remedies::is_failure;
use crate::time::Time;

/// Returns the nodes whose recorded failures are attributed to a primitive or a clone instance.
///
/// The instances of a clone share one fail count name, so an instance that has a node is only
/// attributed the failures on that node.
pub fn failure_nodes(subject: &Explanation) -> impl Iterator<Item = &str> {
    let own = || subject.active_on.iter().chain(&subject.target);
    let is_placed_instance =
        base_id(&subject.resource) != subject.resource && own().next().is_some();
    let nodes = subject.nodes.iter().map(|account| account.node.as_str());
    nodes.filter(move |node| !is_placed_instance || own().any(|own| own == node))
}

/// The recorded failures of a resource on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NodeFailures {
    /// The resource's id, without an instance number.
    pub resource: String,
    pub node: String,
    /// The fail count. 1,000,000 means infinity.
    pub fail_count: i64,
    /// The time of the last failure.
    pub time: Option<Time>,
    /// The time at which `failure-timeout` clears the failures, or `None` if only a cleanup does.
    pub expiry_time: Option<Time>,
    /// `true` if the failures keep the resource off the node.
    pub excludes_node: bool,
    /// `true` for a fence device, which is cleaned up with `pcs stonith` instead of `pcs resource`.
    #[serde(skip)]
    is_device: bool,
}

impl NodeFailures {
    /// Returns the failures of a primitive or clone instance, for each node that has some.
    pub fn of(subject: &Explanation, status: &Status, document: &Element) -> Vec<Self> {
        let (id, base) = (&subject.resource, base_id(&subject.resource));
        let Some(element) = find_resource(document, base) else { return Vec::new() };
        let timeout = effective(document, element, "meta_attributes", "failure-timeout");
        let timeout_ms = timeout.and_then(|text| text.parse().ok()).map_or(0, |Interval(ms)| ms);
        let is_excluded = |account: &NodeScoreBreakdown| {
            account.contributions.iter().any(|part| part.score.forbids() && is_failure(&part.cause))
        };
        let own =
            status.fail_counts.iter().filter(|one| one.resource == *id || one.resource == base);
        // An instance of a clone can be listed both with and without its number.
        let mut seen = BTreeSet::new();
        own.filter(|one| failure_nodes(subject).any(|node| node == one.node))
            .filter(|one| seen.insert(&one.node))
            .map(|one| {
                let time = one.last_failure.map(Time::from_unix_secs);
                let expiry =
                    |at: Time| Time::from_unix_ms(at.unix_ms().saturating_add_unsigned(timeout_ms));
                Self {
                    resource: base.to_owned(),
                    node: one.node.clone(),
                    fail_count: one.count,
                    is_device: element.get("class") == Some("stonith"),
                    time,
                    expiry_time: time.filter(|_| timeout_ms > 0).map(expiry),
                    excludes_node: subject
                        .nodes
                        .iter()
                        .any(|on| on.node == one.node && is_excluded(on)),
                }
            })
            .collect()
    }
}

impl fmt::Display for NodeFailures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { resource, node, .. } = self;
        let at = |word: &str| {
            self.time
                .map(|at| format!("{word} at {}", clock::local(at.unix_ms())))
                .unwrap_or_default()
        };
        match self.fail_count {
            1 => write!(f, "It failed on {node} once{}. ", at(","))?,
            count if count >= Score::INFINITY.value().into() => {
                write!(f, "It failed on {node}{}. ", at(""))?
            }
            count => write!(f, "It failed on {node} {count} times{}. ", at(", last"))?,
        }
        let end = match self.expiry_time {
            Some(at) => format!("{}, or until you type", clock::local(at.unix_ms())),
            None => "you type".to_owned(),
        };
        let area = if self.is_device { "stonith" } else { "resource" };
        if self.excludes_node {
            write!(f, "It will not return to {node} until {end}: pcs {area} cleanup {resource}")
        } else {
            write!(f, "The fail count stays until {end}: pcs {area} cleanup {resource}")
        }
    }
}

/// Returns the timeout of a resource's operation.
pub fn limit_ms(document: &Element, id: &str, name: &str, interval_ms: u64) -> u64 {
    let base = base_id(id);
    let Some(resource) = find_resource(document, base) else {
        let of_guest = connect_limit_ms(document, base).filter(|_| name == "start");
        return of_guest.unwrap_or_else(|| millis(OPERATION_TIMEOUT));
    };
    primitive_limit_ms(document, resource, name, interval_ms)
}

/// Returns the timeout for connecting to the guest node `name`, whose connection has no element.
fn connect_limit_ms(document: &Element, name: &str) -> Option<u64> {
    const DEFAULT_MS: u64 = 60_000;
    let mut all = document.at(&["configuration", "resources"])?.descendants();
    let container = all.find(|one| own(one, "meta_attributes", "remote-node") == Some(name))?;
    let timeout = own(container, "meta_attributes", "remote-connect-timeout");
    Some(timeout.and_then(|text| text.parse().ok()).map_or(DEFAULT_MS, |Interval(ms)| ms))
}

/// Like [`limit_ms`], for a primitive that the caller has already found.
pub fn primitive_limit_ms(
    document: &Element,
    primitive: &Element,
    name: &str,
    interval_ms: u64,
) -> u64 {
    let resource = with_template(document, primitive);
    let is_meant = |operation: &Element| {
        let interval = operation.get("interval").and_then(|text| text.parse().ok());
        operation.get("name") == Some(name) && interval.map_or(0, |Interval(ms)| ms) == interval_ms
    };
    millis(timeout_of(document, &resource, is_meant))
}

/// Finds a resource by its ID, which a connection shares with the `<node>` of its remote node.
fn find_resource<'a>(document: &'a Element, id: &str) -> Option<&'a Element> {
    document.at(&["configuration", "resources"])?.find_id(id)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// The latest recorded result of one of a resource's operations on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LastOperation {
    pub node: String,
    /// The action, such as `start`.
    pub operation: String,
    /// The interval, or 0 for an operation that does not recur.
    pub interval_ms: u64,
    /// The result, such as `ok`, `not running` or `timed out`.
    pub result: &'static str,
    /// `true` if the agent ran to its end and reported success.
    pub is_success: bool,
    pub duration_ms: u64,
    pub timeout_ms: u64,
}

impl LastOperation {
    /// Returns the finished operations of a resource on `nodes`, except probes.
    pub fn of(id: &str, nodes: &[String], document: &Element) -> Vec<Self> {
        let states = document.child("status").into_iter().flat_map(Element::children);
        let mut found = Vec::new();
        for state in states {
            let Some(node) = nodes.iter().find(|node| state.get("uname") == Some(node)) else {
                continue;
            };
            let histories =
                state.at(&["lrm", "lrm_resources"]).into_iter().flat_map(Element::children);
            let own = histories
                .filter(|one| one.id().is_some_and(|name| name == id || name == base_id(id)));
            found.extend(
                own.flat_map(newest_of_each)
                    .filter_map(|entry| Self::read(entry, id, node, document)),
            );
        }
        found
    }

    fn read(entry: &Element, id: &str, node: &str, document: &Element) -> Option<Self> {
        let operation = entry.get("operation")?;
        let interval_ms = entry.get("interval")?.parse().ok()?;
        let status = ExecStatus::from_code(entry.get("op-status")?.parse().ok()?);
        let code = OcfCode::from_code(entry.get("rc-code")?.parse().ok()?);
        let is_probe = operation == "monitor" && interval_ms == 0;
        if is_probe || matches!(status, ExecStatus::Pending | ExecStatus::Cancelled) {
            return None;
        }
        let is_done = status == ExecStatus::Done;
        Some(Self {
            node: node.to_owned(),
            operation: operation.to_owned(),
            interval_ms,
            result: if is_done { code.text() } else { status.text() },
            is_success: is_done && matches!(code, OcfCode::Ok | OcfCode::RunningPromoted),
            duration_ms: entry.get("exec-time")?.parse().ok()?,
            timeout_ms: limit_ms(document, id, operation, interval_ms),
        })
    }
}

impl fmt::Display for LastOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.operation)?;
        if self.interval_ms > 0 {
            write!(f, " (every {})", Interval(self.interval_ms))?;
        }
        write!(f, " {} of {}", Interval(self.duration_ms), Interval(self.timeout_ms))?;
        if self.is_success { Ok(()) } else { write!(f, " ({})", self.result) }
    }
}

/// Returns the latest entry for each operation in a resource's history, which may also hold an
/// earlier failure of the same operation.
fn newest_of_each(history: &Element) -> Vec<&Element> {
    let kind = |done: &Element| {
        (done.get("operation").map(str::to_owned), done.get("interval").map(str::to_owned))
    };
    // Order entries by call ID and then by time, because all runs of a recurring operation share
    // one call ID.
    let number = |done: &Element, name| done.get(name).and_then(|text| text.parse::<i64>().ok());
    let call = |done: &Element| (number(done, "call-id"), number(done, "last-rc-change"));
    let mut newest: Vec<&Element> = Vec::new();
    for done in history.children_named("lrm_rsc_op") {
        match newest.iter_mut().find(|known| kind(known) == kind(done)) {
            Some(known) if call(done) > call(known) => *known = done,
            Some(_) => {}
            None => newest.push(done),
        }
    }
    newest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(meta: &str) -> Element {
        cib::parse(&format!(
            r#"<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
            <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m">{meta}</meta_attributes>
            <operations><op id="o" name="monitor" interval="10s" timeout="5s"/></operations></primitive></resources>
            </configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
            <transient_attributes id="1"><instance_attributes id="s1">
            <nvpair id="f" name="fail-count-web#monitor_10000" value="2"/>
            <nvpair id="l" name="last-failure-web#monitor_10000" value="1000"/></instance_attributes></transient_attributes>
            <lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="a" operation="start" interval="0" exec-time="1500" op-status="0" rc-code="0" call-id="3"/>
            <lrm_rsc_op id="b" operation="monitor" interval="10000" exec-time="20" op-status="0" rc-code="0" call-id="5"/>
            <lrm_rsc_op id="c" operation="monitor" interval="10000" exec-time="30" op-status="0" rc-code="7" call-id="4"/>
            </lrm_resource></lrm_resources></lrm></node_state></status></cib>"#
        ))
        .unwrap()
    }

    #[test]
    fn the_connection_to_a_guest_has_the_timeout_that_its_resource_sets() {
        let guest = r#"<nvpair id="g" name="remote-node" value="inner"/>"#;
        let timeout = r#"<nvpair id="t" name="remote-connect-timeout" value="2min"/>"#;
        for (meta, expected_ms) in
            [(guest.to_owned(), 60_000), (format!("{guest}{timeout}"), 120_000)]
        {
            assert_eq!(limit_ms(&document(&meta), "inner", "start", 0), expected_ms);
        }
    }

    #[test]
    fn a_failure_shows_its_expiry_time() {
        let text = |meta: &str| {
            let (document, options) = (document(meta), pengine::Options::default());
            let now = model::WallTime::from_secs(1_001);
            let status = pengine::status::read(&document, now, &options);
            let web = pengine::explain::explain(&document, now, &options).resources.remove(0);
            NodeFailures::of(&web, &status, &document)[0].to_string()
        };
        let start = format!("It failed on n1 2 times, last at {}.", clock::local(1_000_000));
        let end = "until you type: pcs resource cleanup web";
        assert_eq!(text(""), format!("{start} The fail count stays {end}"));
        let timeout = r#"<nvpair id="t" name="failure-timeout" value="1h"/>"#;
        assert_eq!(
            text(timeout),
            format!("{start} The fail count stays until {}, or {end}", clock::local(4_600_000))
        );
    }

    #[test]
    fn a_fail_count_belongs_only_to_the_resource_with_exactly_that_name() {
        let document = document("");
        let cib = crate::indexed_cib::IndexedCib::new(&document);
        let failed = ["web", "web:1", "we", "web2"].map(|id| cib.has_failed(id));
        assert_eq!(failed, [true, true, false, false]);
    }

    #[test]
    fn a_node_with_the_id_of_a_resource_does_not_hide_its_timeout() {
        let text = document("").to_xml_compact().replace("</nodes>", "<node id='web'/></nodes>");
        assert_eq!(limit_ms(&cib::parse(&text).unwrap(), "web", "monitor", 10_000), 5_000);
    }

    #[test]
    fn operations_have_their_time_and_their_limit() {
        let texts = |document: &Element| -> Vec<String> {
            let all = LastOperation::of("web", &["n1".to_owned()], document);
            all.iter().map(ToString::to_string).collect()
        };
        let monitor = "monitor (every 10s) 20ms of 5s";
        assert_eq!(texts(&document("")), ["start 1500ms of 20s", monitor]);
        let defaults = "<op_defaults><meta_attributes id='d'><nvpair id='t' name='timeout' value='1m'/>\
                        </meta_attributes></op_defaults></configuration>";
        let text = document("").to_xml_compact().replace("</configuration>", defaults);
        assert_eq!(texts(&cib::parse(&text).unwrap()), ["start 1500ms of 60s", monitor]);
    }
}
