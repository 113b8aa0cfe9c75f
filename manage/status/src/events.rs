//! Cluster events, which every node stores as one line of JSON each.

use model::{NodeId, WallTime};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// A recorded cluster event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// The node that recorded the event.
    pub by: NodeId,
    /// A sequence number that increases with each event that the node records, even across
    /// restarts.
    pub number: u64,
    /// The complete event as JSON: `by`, `number`, `time` in milliseconds, `kind` with its specific
    /// fields, and the human-readable `text`.
    pub line: String,
}

/// The node that recorded an event, and its view of the cluster at that time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct Observer {
    pub node: String,
    /// The members that the node saw, unless `is_whole`.
    ///
    /// They are left out to keep the usual event small.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<String>,
    /// `true` if these members had quorum.
    pub quorate: bool,
    /// `true` if all configured nodes were members.
    pub is_whole: bool,
}

/// The time and manner of a node's departure from the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Departure {
    /// The time of the departure, in seconds since the epoch.
    pub since: i64,
    /// `true` if the node left cleanly, `false` if it was lost.
    pub orderly: bool,
}

/// A completed resource operation.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Operation {
    /// The resource ID, possibly with an instance number.
    pub resource: String,
    /// The node on which the operation ran.
    #[serde(default)]
    pub node: String,
    /// The action, such as `start` or `monitor`.
    pub action: String,
    /// The interval, or 0 for a non-recurring operation.
    pub interval_ms: u64,
    /// `true` if the operation returned the expected result.
    pub expected: bool,
    /// The execution time.
    pub exec_time_ms: u64,
}

impl Event {
    /// Creates an event. The fields of `what` become fields of the JSON line.
    pub fn new(
        by: NodeId,
        number: u64,
        time: WallTime,
        what: &impl Serialize,
        text: String,
    ) -> Self {
        let mut fields = match serde_json::to_value(what) {
            Ok(Value::Object(fields)) => fields,
            _ => Map::new(),
        };
        fields.insert("by".to_owned(), by.0.into());
        fields.insert("number".to_owned(), number.into());
        fields.insert("time".to_owned(), time.0.into());
        fields.insert("text".to_owned(), text.into());
        Self { by, number, line: Value::Object(fields).to_string() }
    }

    /// Parses a stored line. Returns `None` if the line is corrupt.
    pub fn read(line: &str) -> Option<Self> {
        /// The fields that identify an event. Only these are parsed, because a node stores tens of
        /// thousands of events.
        #[derive(Deserialize)]
        struct EventKey {
            by: u32,
            number: u64,
        }
        let EventKey { by, number } = serde_json::from_str(line).ok()?;
        Some(Self { by: NodeId(by), number, line: line.to_owned() }.masked())
    }

    /// Masks secrets if this event describes a configuration change. Older versions recognised
    /// fewer secrets, and their events are still on disk and still come from nodes that are not
    /// upgraded.
    #[must_use]
    pub fn masked(mut self) -> Self {
        if !self.line.contains(r#""kind":"changed""#) {
            return self;
        }
        let Ok(Value::Object(mut fields)) = serde_json::from_str(&self.line) else { return self };
        let texts = fields.iter_mut().flat_map(|(name, value)| match (name.as_str(), value) {
            ("changes", Value::Array(changes)) => changes.as_mut_slice(),
            ("text", text) => std::slice::from_mut(text),
            _ => &mut [],
        });
        for text in texts {
            *text = model::secret::mask_text(text.as_str().unwrap_or_default()).into();
        }
        self.line = Value::Object(fields).to_string();
        self
    }

    /// If this event is a membership change, returns the node's name, the time, and the departure
    /// details (`None` for a join).
    ///
    /// A node that is cut off joins a partition of its own. That does not end its absence.
    pub fn membership_change(&self) -> Option<(String, WallTime, Option<Departure>)> {
        let is = |kind: &str| self.line.contains(kind);
        let (joined, lost) = (is(r#""kind":"joined""#), is(r#""kind":"lost""#));
        if !joined && !lost {
            return None;
        }
        let value: Value = serde_json::from_str(&self.line).ok()?;
        let observer = &value["observer"];
        let is_alone =
            observer["members"].as_array().is_some_and(|all| all == &[value["node"].clone()]);
        if joined && is_alone && observer["quorate"] == false {
            return None;
        }
        let time = WallTime(value.get("time")?.as_i64()?);
        let orderly = value.get("orderly").and_then(Value::as_bool).unwrap_or(false);
        let away = lost.then(|| Departure { since: time.secs(), orderly });
        Some((value.get("node")?.as_str()?.to_owned(), time, away))
    }

    /// Returns `true` if a partition without quorum has recorded this event.
    pub fn is_without_quorum(&self) -> bool {
        let value = serde_json::from_str::<Value>(&self.line);
        value.is_ok_and(|value| value["observer"]["quorate"] == false)
    }

    /// Returns the completed operation, if this is an operation event.
    pub fn operation(&self) -> Option<Operation> {
        let is_one = self.line.contains(r#""kind":"operation""#);
        is_one.then(|| serde_json::from_str(&self.line).ok()).flatten()
    }

    /// Returns the event's human-readable description.
    pub fn text(&self) -> Option<String> {
        let value: Value = serde_json::from_str(&self.line).ok()?;
        Some(value.get("text")?.as_str()?.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_that_an_older_version_kept_is_masked() {
        let line = r#"{"by":1,"changes":["v: api_token=NEW (was OLD)"],"kind":"changed","number":2,"text":"v: api_token=NEW (was OLD)"}"#;
        assert_eq!(
            Event::read(line).unwrap().line,
            line.replace("NEW", "******").replace("OLD", "******")
        );
    }

    #[derive(Serialize)]
    struct What {
        kind: &'static str,
        rc: i32,
    }

    #[test]
    fn an_event_survives_its_line() {
        let what = What { kind: "operation", rc: 7 };
        let event = Event::new(NodeId(2), 5, WallTime(1_000), &what, "start of web: 7".to_owned());
        assert_eq!(Event::read(&event.line), Some(event.clone()));
        assert_eq!(event.text().as_deref(), Some("start of web: 7"));
        assert!(event.line.contains("\"rc\":7"));
        assert_eq!(Event::read("{\"by\":1,\"num"), None);
    }

    #[test]
    fn membership_changes_are_extracted_from_events() {
        let event = |fields: &str| Event {
            by: NodeId(1),
            number: 1,
            line: format!(r#"{{{fields},"node":"n3","text":"x","time":5000}}"#),
        };
        let away = |orderly| Some(Departure { since: 5, orderly });
        for (fields, expected) in [
            (r#""kind":"lost","orderly":false"#, Some(away(false))),
            (r#""kind":"lost","orderly":true"#, Some(away(true))),
            (r#""kind":"joined","adopted":0"#, Some(None)),
            (r#""kind":"joined","observer":{"members":["n3"],"quorate":true}"#, Some(None)),
            (r#""kind":"joined","observer":{"members":["n3"],"quorate":false}"#, None),
            (r#""kind":"silent""#, None),
        ] {
            let expected = expected.map(|away| ("n3".to_owned(), WallTime(5_000), away));
            assert_eq!(event(fields).membership_change(), expected, "{fields}");
        }
    }
}
