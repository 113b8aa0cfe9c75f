//! Describes a resource's history: its failures and their expiry, and its operation durations
//! compared with their timeouts.

use std::time::Duration;

use cib::Element;
use model::Interval;
use pengine::status::Status;

use crate::effective::{OPERATION_TIMEOUT, effective, timeout_of, with_template};
use crate::summary_text::time;

/// Returns `true` if any node has a fail count for the resource. This is cheaper than reading the
/// full status.
pub fn has_failed(id: &str, document: &Element) -> bool {
    let base = id.split(':').next().unwrap_or(id);
    let name = format!("fail-count-{base}");
    let states = document.child("status").into_iter().flat_map(|s| s.children_named("node_state"));
    let attributes = states.flat_map(|state| state.children_named("transient_attributes"));
    let mut pairs = attributes.flat_map(Element::children).flat_map(Element::children);
    pairs.any(|pair| pair.get("name").is_some_and(|known| known.starts_with(&name)))
}

/// Returns a line for each node on which the resource failed, including when the failure expires.
pub fn failures(id: &str, status: &Status, document: &Element) -> Vec<String> {
    let base = id.split(':').next().unwrap_or(id);
    let Some(element) = document.find_id(base) else { return Vec::new() };
    let forgotten_after = effective(document, element, "meta_attributes", "failure-timeout")
        .and_then(|text| text.parse().ok())
        .map_or(0, |Interval(ms)| i64::try_from(ms / 1000).unwrap_or(i64::MAX));
    let own = status.fail_counts.iter().filter(|one| one.resource == id || one.resource == base);
    own.map(|failed| {
        let last = |word: &str| {
            failed.last_failure.map(|at| format!("{word} at {}", time(at))).unwrap_or_default()
        };
        let often = match failed.count {
            1 => format!(" once{}", last(",")),
            count if count >= 1_000_000 => format!("{} and is not tried there again", last("")),
            count => format!(" {count} times{}", last(", last")),
        };
        let end = match failed.last_failure {
            Some(at) if forgotten_after > 0 => {
                format!("forgotten at {}", time(at.saturating_add(forgotten_after)))
            }
            _ => format!("never forgotten by itself, 'pcs resource cleanup {base}' forgets it"),
        };
        format!("failed on {}{often}; {end}", failed.node)
    })
    .collect()
}

/// Returns the timeout of a resource's operation.
pub fn limit_ms(document: &Element, id: &str, name: &str, interval_ms: u64) -> u64 {
    let base = id.split(':').next().unwrap_or(id);
    let Some(resource) = document.find_id(base) else { return millis(OPERATION_TIMEOUT) };
    let resource = with_template(document, resource);
    let is_meant = |operation: &Element| {
        let interval = operation.get("interval").and_then(|text| text.parse().ok());
        operation.get("name") == Some(name) && interval.map_or(0, |Interval(ms)| ms) == interval_ms
    };
    millis(timeout_of(document, &resource, is_meant))
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Describes the duration and timeout of a resource's most recent operations.
pub fn operations(id: &str, nodes: &[String], document: &Element) -> Option<String> {
    let base = id.split(':').next().unwrap_or(id);
    let states = document.child("status")?.children_named("node_state");
    let here = states.filter(|state| nodes.iter().any(|node| state.get("uname") == Some(node)));
    let histories = here.filter_map(|state| state.at(&["lrm", "lrm_resources"]));
    let own = histories
        .flat_map(Element::children)
        .filter(|history| history.id().is_some_and(|name| name == id || name == base));
    let text: Vec<String> = own
        .flat_map(newest_of_each)
        .filter_map(|done| {
            let name = done.get("operation")?;
            let interval_ms: u64 = done.get("interval")?.parse().ok()?;
            let is_probe = name == "monitor" && interval_ms == 0;
            let took: u64 = done.get("exec-time")?.parse().ok()?;
            if is_probe || done.get("op-status") != Some("0") {
                return None;
            }
            let every = match interval_ms {
                0 => String::new(),
                ms => format!(" (every {})", Interval(ms)),
            };
            let limit = Interval(limit_ms(document, id, name, interval_ms));
            Some(format!("{name}{every} {} of {limit}", Interval(took)))
        })
        .collect();
    (!text.is_empty()).then(|| text.join(", "))
}

/// Returns the latest entry for each operation. A history keeps a failure alongside later results.
fn newest_of_each(history: &Element) -> Vec<&Element> {
    let kind = |done: &Element| {
        (done.get("operation").map(str::to_owned), done.get("interval").map(str::to_owned))
    };
    let call = |done: &Element| done.get("call-id").and_then(|text| text.parse::<i64>().ok());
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
    fn a_failure_says_when_it_is_forgotten() {
        let text = |meta: &str| {
            let document = document(meta);
            let options = pengine::Options::default();
            let status =
                pengine::status::read(&document, model::WallTime::from_secs(1_001), &options);
            failures("web", &status, &document).join("\n")
        };
        assert!(has_failed("web", &document("")) && !has_failed("db", &document("")));
        let start = format!("failed on n1 2 times, last at {}; ", time(1_000));
        assert_eq!(
            text(""),
            format!("{start}never forgotten by itself, 'pcs resource cleanup web' forgets it")
        );
        let timeout = r#"<nvpair id="t" name="failure-timeout" value="1h"/>"#;
        assert_eq!(text(timeout), format!("{start}forgotten at {}", time(4_600)));
    }

    #[test]
    fn operations_have_their_time_and_their_limit() {
        let told = operations("web", &["n1".to_owned()], &document("")).unwrap();
        assert_eq!(told, "start 1500ms of 20s, monitor (every 10s) 20ms of 5s");
        assert_eq!(operations("web", &[], &document("")), None);
        let defaults = "<op_defaults><meta_attributes id='d'><nvpair id='t' name='timeout' value='1m'/>\
                        </meta_attributes></op_defaults></configuration>";
        let text = document("").to_xml_compact().replace("</configuration>", defaults);
        let told = operations("web", &["n1".to_owned()], &cib::parse(&text).unwrap()).unwrap();
        assert_eq!(told, "start 1500ms of 60s, monitor (every 10s) 20ms of 5s");
    }
}
