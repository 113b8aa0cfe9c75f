//! What happened in a cluster, as every node keeps it: a line of JSON an event.

use model::{NodeId, WallTime};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// One event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// The node that noted it.
    pub by: NodeId,
    /// Grows with each event that this node notes, also over its restarts.
    pub number: u64,
    /// All of it as JSON: these two, `time` in milliseconds, `kind` and what belongs to that, and `text`,
    /// the sentence for people.
    pub line: String,
}

/// When a node went.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Away {
    /// In seconds since 1970.
    pub since: i64,
    /// Whether it left in order; else it was lost.
    pub orderly: bool,
}

/// An operation that came to its end.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Operation {
    /// The resource; instances may have numbers.
    pub resource: String,
    /// The node on which the operation ran.
    #[serde(default)]
    pub node: String,
    /// `start`, `monitor` …
    pub action: String,
    /// Milliseconds between repetitions; 0 = once.
    pub interval_ms: u64,
    /// Whether it did what was wanted.
    pub expected: bool,
    /// Milliseconds it took.
    pub exec_time_ms: u64,
}

/// What displays show of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Told {
    /// When it happened.
    pub time: WallTime,
    /// What kind of event it is, like `operation`.
    pub kind: String,
    /// The sentence for people.
    pub text: String,
    /// Nobody looks for it later: a plan without an action, a check that found what it should.
    pub is_routine: bool,
    /// An operation ended otherwise than it should.
    pub is_failure: bool,
    /// What a plan does, as the sentence ends with it.
    pub actions: Vec<String>,
}

impl Event {
    /// Makes an event of what happened.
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

    /// Reads a line that was kept; none for one that is damaged.
    pub fn read(line: &str) -> Option<Self> {
        /// Only this is taken out of the line: a node keeps tens of thousands.
        #[derive(Deserialize)]
        struct Place {
            by: u32,
            number: u64,
        }
        let Place { by, number } = serde_json::from_str(line).ok()?;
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

    /// Returns the node that joined, left or was lost with this event, when that was, and how it went.
    pub fn comes_or_goes(&self) -> Option<(String, WallTime, Option<Away>)> {
        let is = |kind: &str| self.line.contains(kind);
        let (joined, lost) = (is(r#""kind":"joined""#), is(r#""kind":"lost""#));
        if !joined && !lost {
            return None;
        }
        let value: Value = serde_json::from_str(&self.line).ok()?;
        let time = WallTime(value.get("time")?.as_i64()?);
        let orderly = value.get("orderly").and_then(Value::as_bool).unwrap_or(false);
        let away = lost.then(|| Away { since: time.secs(), orderly });
        Some((value.get("node")?.as_str()?.to_owned(), time, away))
    }

    /// Returns the operation that came to its end with this event.
    pub fn operation(&self) -> Option<Operation> {
        let is_one = self.line.contains(r#""kind":"operation""#);
        is_one.then(|| serde_json::from_str(&self.line).ok()).flatten()
    }

    /// Returns what displays show of it.
    pub fn told(&self) -> Option<Told> {
        let value: Value = serde_json::from_str(&self.line).ok()?;
        let text = |name: &str| value.get(name).and_then(Value::as_str).map(str::to_owned);
        Some(Told {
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

impl Told {
    /// Returns the local time and the sentence.
    pub fn line(&self) -> String {
        format!("{}  {}", crate::clock::local(self.time.0), self.text)
    }

    /// Tells whether it speaks of a resource or node, or of an instance of the resource.
    pub fn is_about(&self, id: &str) -> bool {
        is_about(&self.text, id)
    }

    /// Returns the sentence with only those actions of a plan that concern some resources or nodes.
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

/// Tells whether a sentence speaks of a resource or node, or of an instance of the resource.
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
        let told = event.told().unwrap();
        assert_eq!((told.time, told.kind.as_str()), (WallTime(1_000), "operation"));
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
        let away = |orderly| Some(Away { since: 5, orderly });
        for (fields, expected) in [
            (r#""kind":"lost","orderly":false"#, Some(away(false))),
            (r#""kind":"lost","orderly":true"#, Some(away(true))),
            (r#""kind":"joined","adopted":0"#, Some(None)),
            (r#""kind":"silent""#, None),
        ] {
            let expected = expected.map(|away| ("n3".to_owned(), WallTime(5_000), away));
            assert_eq!(event(fields).comes_or_goes(), expected, "{fields}");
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
            assert_eq!(event.told().unwrap().is_routine, is_routine, "{fields}");
        }
    }

    #[test]
    fn an_event_is_about_whom_it_names() {
        let told = |text: &str| Told {
            time: WallTime(0),
            kind: String::new(),
            text: text.to_owned(),
            is_routine: false,
            is_failure: false,
            actions: Vec::new(),
        };
        let plan = told("plan 3 because ser1 is lost: start web on ser2, stop db:1 on ser2");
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
        assert!(told("web: target-role=Stopped").is_about("web"));
        let actions = ["start web on ser2", "stop db:1 on ser2"].map(str::to_owned).to_vec();
        let plan = Told { actions, ..plan };
        let about = |ids: &[&str]| {
            plan.text_about(&ids.iter().map(|id| (*id).to_owned()).collect::<Vec<_>>())
        };
        assert_eq!(about(&["web"]), "plan 3 because ser1 is lost: start web on ser2, and others");
        for all in [&["ser2"][..], &["web", "db"], &["ser1"], &[]] {
            assert_eq!(about(all), plan.text);
        }
    }
}
