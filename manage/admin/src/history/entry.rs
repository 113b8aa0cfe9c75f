//! One entry of the history, as text and as JSON.

use std::fmt;

use model::journal::{JournalEvent, list_within};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value, json};
use status::clock;
use status::events::Observer;
use status::time::Time;

/// The maximum number of characters for an event's description and cause, unless the full history
/// is requested.
const TEXT_CHARS_MAX: usize = 380;

/// The maximum number of characters for a list of changes, unless the full history is requested.
const LIST_CHARS_MAX: usize = 200;

/// The identity of an event: the ID of the node that recorded it, and that node's number for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct EventId {
    /// The ID of the node that recorded the event.
    pub by: u32,
    /// That node's number for the event.
    pub number: u64,
}

/// An event, together with information derived from other events, such as its cause.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema)]
#[schemars(with = "EntryFields", rename = "Event")]
pub struct Entry {
    pub time: Time,
    /// The event, or `None` if this version does not know its kind.
    pub event: Option<JournalEvent>,
    /// The description of the event, without the additions from `cause`, `repetition` and `side`.
    pub text: String,
    /// The cause of an operation, if it is known.
    pub cause: Option<Cause>,
    /// Set if this event is the last in a series of identical events. It summarizes the series.
    pub repetition: Option<Repetition>,
    /// The part of the cluster that saw the event. `None` unless the cluster was split.
    pub side: Option<Side>,
    /// `true` if this entry is hidden by default and shown only in the full history.
    pub is_detail: bool,
    /// `true` if the event was recorded without quorum, while other nodes had quorum.
    pub is_of_minority: bool,
    /// For a join, `false` if the node was a member already. `None` for other events, and if the
    /// earlier events are not known.
    pub is_arrival: Option<bool>,
    pub id: EventId,
    pub(super) observer: Option<Observer>,
    /// The numbers of the events of the same node that caused this one, if the line has them.
    pub(super) caused_by: Option<Vec<u64>>,
    /// The stored JSON object.
    line: String,
}

/// The reason why the cluster ran an operation. It has `by` and `number` if it is an event of the
/// history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "EventCause")]
pub struct Cause {
    /// A clause that follows "because", such as "root put ser3 in standby".
    pub text: String,
    /// The time of the cause.
    pub time: Time,
    /// The user whose change or request was the cause.
    pub user: Option<String>,
    /// The event that was the cause, or `None` if the cause was taken from the reasons that the
    /// plan itself gives.
    #[serde(flatten)]
    pub id: Option<EventId>,
}

/// A series of equal events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Repetition {
    /// The number of events in the series.
    pub count: usize,
    /// The time of the first event.
    pub first_time: Time,
}

/// One part of a split cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Side {
    /// The members of this part.
    pub nodes: Vec<String>,
    pub has_quorum: bool,
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quorum = if self.has_quorum { "with" } else { "without" };
        write!(f, "{} ({quorum} quorum)", self.nodes.join(", "))
    }
}

/// The fields that events of every kind have.
#[derive(Deserialize)]
struct Header {
    #[serde(default)]
    by: u32,
    #[serde(default)]
    number: u64,
    time: i64,
    text: String,
    observer: Option<Observer>,
    caused_by: Option<Vec<u64>>,
}

/// The JSON fields of every event. Each kind of event adds fields of its own.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "the type only describes the JSON of `Entry`")]
struct EntryFields {
    /// The kind of the event, which determines its further fields. Later versions add kinds.
    kind: String,
    /// The same as `event_time`, in milliseconds since the epoch.
    time: i64,
    /// The time of the event.
    event_time: Time,
    /// The description for people.
    text: String,
    /// The ID of the node that recorded the event.
    #[schemars(skip_serializing_if = "Option::is_none")]
    by: Option<u32>,
    /// That node's number for the event.
    #[schemars(skip_serializing_if = "Option::is_none")]
    number: Option<u64>,
    #[schemars(skip_serializing_if = "Option::is_none")]
    observer: Option<Observer>,
    /// The numbers of the events of the same node that led to this one: the triggers of a plan, or
    /// the plan of an operation.
    #[schemars(skip_serializing_if = "Option::is_none")]
    caused_by: Option<Vec<u64>>,
    /// The event that led to an operation. Null if the cause is not certain, and in new events of
    /// `systole events`.
    #[schemars(skip_serializing_if = "Option::is_none")]
    cause: Option<Cause>,
    /// The series of equal events that ends with this one. Null in new events of `systole events`,
    /// and wherever each event of a series is listed, as in the JSON of `pcs status history`.
    #[schemars(skip_serializing_if = "Option::is_none")]
    repetition: Option<Repetition>,
    /// The part of a split cluster that saw the event. Null if the cluster was not split, and in
    /// new events of `systole events`.
    #[schemars(skip_serializing_if = "Option::is_none")]
    side: Option<Side>,
    /// Only for the kind `joined` in the history: `false` if a member has merely reported to a new
    /// DC.
    #[schemars(skip_serializing_if = "Option::is_none")]
    is_arrival: Option<bool>,
}

impl Entry {
    /// Parses a stored or streamed event. Returns `None` if the line is not an event.
    pub fn parse(line: String) -> Option<Self> {
        let Header { by, number, time, text, observer, caused_by } =
            serde_json::from_str(&line).ok()?;
        let event = JournalEvent::from_line(&line);
        Some(Self {
            time: Time::from_unix_ms(time),
            // Events of older versions get the current wording.
            text: event.as_ref().map_or(text, ToString::to_string),
            event,
            cause: None,
            repetition: None,
            side: None,
            is_detail: false,
            is_of_minority: false,
            is_arrival: None,
            id: EventId { by, number },
            observer,
            caused_by,
            line,
        })
    }

    /// Returns the user who made the change or the request.
    pub fn user(&self) -> Option<&str> {
        match self.event.as_ref()? {
            JournalEvent::Changed { user, .. } | JournalEvent::FencingRequested { user, .. } => {
                Some(user)
            }
            JournalEvent::Ticket { user, .. } if !user.is_empty() => Some(user),
            _ => None,
        }
    }

    /// Returns the name of the node that recorded the event, if it is known.
    pub fn recorder(&self) -> Option<&str> {
        self.observer.as_ref().map(|observer| observer.node.as_str())
    }

    /// Returns `false` if `node` was not a member of the partition that recorded the event.
    pub fn is_seen_by(&self, node: &str) -> bool {
        let observer = self.observer.as_ref();
        observer.is_none_or(|seen| seen.is_whole || seen.members.iter().any(|one| one == node))
    }

    /// Returns `false` if the recorder of `other` was not in the partition that recorded this event.
    pub(super) fn sees(&self, other: &Self) -> bool {
        other.recorder().is_none_or(|name| self.is_seen_by(name))
    }

    /// Returns `false` if the event was recorded without quorum.
    pub(super) fn has_quorum(&self) -> bool {
        self.observer.as_ref().is_none_or(|observer| observer.quorate)
    }

    /// Returns the event's description, followed by its cause, its repeat count and the partition
    /// that saw it, where these apply.
    pub fn sentence(&self) -> String {
        let mut text = self.text.clone();
        if let Some(cause) = &self.cause {
            let is_failure =
                matches!(self.event, Some(JournalEvent::Operation { expected: false, .. }));
            text.push_str(if is_failure { "; it was tried because " } else { ", because " });
            text.push_str(&cause.text);
        }
        if let Some(Repetition { count, first_time }) = self.repetition {
            text.push_str(&format!(
                " ({count} times since {})",
                clock::local(first_time.unix_ms())
            ));
        }
        if let Some(Side { nodes, has_quorum }) = &self.side {
            let quorum = if *has_quorum { "" } else { ", without quorum" };
            text.push_str(&format!(" [seen by {}{quorum}]", nodes.join(", ")));
        }
        text
    }

    /// Cuts a long description. The event keeps all its fields.
    pub fn shorten(&mut self) {
        if self.text.len() > LIST_CHARS_MAX
            && let Some(event) = &self.event
            && matches!(event, JournalEvent::Changed { .. } | JournalEvent::Plan { .. })
        {
            self.text = event.brief(LIST_CHARS_MAX);
        }
        let cause = self.cause.as_ref().map_or(0, |cause| cause.text.len().min(TEXT_CHARS_MAX / 2));
        self.text = list_within(&[&self.text], "", TEXT_CHARS_MAX - cause, 0);
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {}", clock::local(self.time.unix_ms()), self.sentence())
    }
}

impl Serialize for Entry {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields: Map<String, Value> =
            serde_json::from_str(&self.line).map_err(serde::ser::Error::custom)?;
        let added = [
            ("text", json!(self.sentence())),
            ("event_time", json!(self.time)),
            ("cause", json!(self.cause)),
            ("repetition", json!(self.repetition)),
            ("side", json!(self.side)),
        ];
        fields.extend(added.map(|(name, value)| (name.to_owned(), value)));
        fields.extend(self.is_arrival.map(|is| ("is_arrival".to_owned(), json!(is))));
        if let Some(JournalEvent::Lost { orderly, .. }) = &self.event {
            fields.insert("orderly".to_owned(), json!(orderly));
        }
        fields.serialize(serializer)
    }
}
