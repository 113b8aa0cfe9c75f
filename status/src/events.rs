//! Cluster events, which every node stores as one line of JSON each.

use model::{NodeId, WallTime};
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
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Observer {
    pub node: String,
    pub members: Vec<String>,
    pub quorate: bool,
    /// `true` if all configured nodes were members.
    pub is_whole: bool,
}

/// The time and manner of a node's departure from the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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

/// The parts of an event that status displays show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventSummary {
    pub time: WallTime,
    /// The kind of event, such as `operation`.
    pub kind: String,
    /// The human-readable description.
    pub text: String,
    /// `true` for uninteresting events, such as an empty plan or a monitor with the expected
    /// result.
    pub is_routine: bool,
    /// `true` if an operation returned an unexpected result.
    pub is_failure: bool,
    /// The actions of a plan, as listed at the end of `text`.
    pub actions: Vec<String>,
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
        /// The only fields that are parsed, because a node stores tens of thousands of events.
        #[derive(Deserialize)]
        struct EventKey {
            by: u32,
            number: u64,
        }
        let EventKey { by, number } = serde_json::from_str(line).ok()?;
        Some(Self { by: NodeId(by), number, line: line.to_owned() }.masked())
    }

    /// Masks secrets in a change of the configuration. Older versions recognised fewer of them, and their events
    /// are still on disk and still come from nodes that are not upgraded.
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
    pub fn membership_change(&self) -> Option<(String, WallTime, Option<Departure>)> {
        let is = |kind: &str| self.line.contains(kind);
        let (joined, lost) = (is(r#""kind":"joined""#), is(r#""kind":"lost""#));
        if !joined && !lost {
            return None;
        }
        let value: Value = serde_json::from_str(&self.line).ok()?;
        let time = WallTime(value.get("time")?.as_i64()?);
        let orderly = value.get("orderly").and_then(Value::as_bool).unwrap_or(false);
        let away = lost.then(|| Departure { since: time.secs(), orderly });
        Some((value.get("node")?.as_str()?.to_owned(), time, away))
    }

    /// Returns the completed operation, if this is an operation event.
    pub fn operation(&self) -> Option<Operation> {
        let is_one = self.line.contains(r#""kind":"operation""#);
        is_one.then(|| serde_json::from_str(&self.line).ok()).flatten()
    }

    /// Extracts the fields that status displays show.
    pub fn summary(&self) -> Option<EventSummary> {
        let value: Value = serde_json::from_str(&self.line).ok()?;
        let text = |name: &str| value.get(name).and_then(Value::as_str).map(str::to_owned);
        Some(EventSummary {
            time: WallTime(value.get("time")?.as_i64()?),
            kind: text("kind").unwrap_or_default(),
            text: text("text")?,
            is_routine: is_routine(&value),
            is_failure: value.get("expected").and_then(Value::as_bool) == Some(false),
            actions: value
                .get("actions")
                .and_then(Value::as_array)
                .into_iter()
                .flatten()
                .filter_map(|action| action.as_str().map(str::to_owned))
                .collect(),
        })
    }
}

fn is_routine(event: &Value) -> bool {
    let is = |name: &str, text: &str| event.get(name).and_then(Value::as_str) == Some(text);
    let has_no_actions =
        || event.get("actions").and_then(Value::as_array).is_some_and(Vec::is_empty);
    let went_well = || event.get("expected").and_then(Value::as_bool) == Some(true);
    is("kind", "finished")
        || (is("kind", "plan") && has_no_actions())
        || (is("kind", "operation") && is("action", "monitor") && went_well())
}

impl EventSummary {
    /// Formats the event as its local time followed by its description.
    pub fn line(&self) -> String {
        format!("{}  {}", crate::clock::local(self.time.0), self.text)
    }

    /// Returns `true` if the description mentions the resource or node `id`, or an instance of that
    /// resource.
    pub fn is_about(&self, id: &str) -> bool {
        is_about(&self.text, id)
    }

    /// Returns the description, with a plan's actions reduced to those that mention one of `ids`.
    pub fn text_about(&self, ids: &[String]) -> String {
        let is_own = |action: &&String| ids.iter().any(|id| is_about(action, id));
        let own: Vec<&str> = self.actions.iter().filter(is_own).map(String::as_str).collect();
        let head = self.text.strip_suffix(&self.actions.join(", "));
        match head {
            Some(head) if !own.is_empty() && own.len() < self.actions.len() => {
                format!("{head}{}, and others", own.join(", "))
            }
            _ => self.text.clone(),
        }
    }
}

/// Returns `true` if `text` mentions the resource or node `id`, or an instance of that resource.
pub fn is_about(text: &str, id: &str) -> bool {
    let is_end = |letter: char| letter.is_whitespace() || matches!(letter, ',' | ';' | '(' | ')');
    text.split(is_end)
        .map(|word| word.trim_end_matches([':', '.']))
        .any(|word| word == id || word.strip_prefix(id).is_some_and(|rest| rest.starts_with(':')))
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
        let summary = event.summary().unwrap();
        assert_eq!((summary.time, summary.kind.as_str()), (WallTime(1_000), "operation"));
        assert!(event.line.contains("\"rc\":7"));
        assert_eq!(Event::read("{\"by\":1,\"num"), None);
    }

    #[test]
    fn who_came_or_went_is_known() {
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
            (r#""kind":"silent""#, None),
        ] {
            let expected = expected.map(|away| ("n3".to_owned(), WallTime(5_000), away));
            assert_eq!(event(fields).membership_change(), expected, "{fields}");
        }
    }

    #[test]
    fn what_found_what_it_should_is_routine() {
        for (fields, is_routine) in [
            (r#""kind":"operation","action":"monitor","expected":true"#, true),
            (r#""kind":"operation","action":"monitor","expected":false"#, false),
            (r#""kind":"operation","action":"start","expected":true"#, false),
            (r#""kind":"plan","actions":[]"#, true),
            (r#""kind":"plan","actions":["start web"]"#, false),
        ] {
            let line = format!("{{{fields},\"time\":1,\"text\":\"x\"}}");
            let event = Event { by: NodeId(1), number: 1, line };
            assert_eq!(event.summary().unwrap().is_routine, is_routine, "{fields}");
        }
    }

    #[test]
    fn an_event_is_about_whom_it_names() {
        let summary = |text: &str| EventSummary {
            time: WallTime(0),
            kind: String::new(),
            text: text.to_owned(),
            is_routine: false,
            is_failure: false,
            actions: Vec::new(),
        };
        let plan = summary("plan 3 because ser1 is lost: start web on ser2, stop db:1 on ser2");
        for (id, is_about) in [
            ("web", true),
            ("db", true),
            ("ser2", true),
            ("ser1", true),
            ("we", false),
            ("d", false),
        ] {
            assert_eq!(plan.is_about(id), is_about, "{id}");
        }
        assert!(summary("web: target-role=Stopped").is_about("web"));
        let actions = ["start web on ser2", "stop db:1 on ser2"].map(str::to_owned).to_vec();
        let plan = EventSummary { actions, ..plan };
        let about = |ids: &[&str]| {
            plan.text_about(&ids.iter().map(|id| (*id).to_owned()).collect::<Vec<_>>())
        };
        assert_eq!(about(&["web"]), "plan 3 because ser1 is lost: start web on ser2, and others");
        for all in [&["ser2"][..], &["web", "db"], &["ser1"], &[]] {
            assert_eq!(about(all), plan.text);
        }
    }
}
