//! The message of a problem, together with the objects that it names.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::ops::Deref;

use model::journal::{Mention, PlannedAction};
use model::{Interval, NodeName, ResourceId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Formats a [`Text`](crate::problem::Text), as `format!` formats a string.
///
/// Each argument must be listed by name and be a [`Part`](crate::problem::Part). A `String` is not
/// a part, so a name cannot get into the wording without its type.
///
/// ```
/// use status::{problem::Text, text};
/// let count = 3;
/// let message = text!("{node} was fenced {count} times", node = Text::node("ser1"), count);
/// assert_eq!(message.mentions().collect::<Vec<_>>(), ["ser1"]);
/// ```
#[macro_export]
macro_rules! text {
    (@value $name:ident) => { $name };
    (@value $name:ident $value:expr) => { $value };
    ($format:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        match ($(&$crate::text!(@value $name $($value)?),)*) {
            // `concat!` keeps `format!` from capturing variables.
            ($($name,)*) => $crate::problem::Text::from_parts(
                format!(concat!($format) $(, $name = $name)*),
                &[$($name),*],
            ),
        }
    };
}

/// A message for people. Programs use its objects, never its wording.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Text {
    /// The description for people, without the remedy. Its wording can change.
    message: String,
    /// The objects that the message names. Absent if a node with 0.1.0 reports the problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    objects: Option<BTreeSet<NamedObject>>,
    /// The parts of the message that come from elsewhere, such as paths and the errors of agents.
    /// They can name further objects.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    quotes: BTreeSet<String>,
}

/// A part of the cluster that a message names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct NamedObject {
    #[serde(rename = "type")]
    pub kind: ObjectKind,
    pub name: String,
}

/// The type of an object that a message names.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum ObjectKind {
    Node,
    Resource,
    FenceDevice,
    Constraint,
    Alert,
    /// A real server of a load balancer, by its address.
    Server,
    Ticket,
    Lockspace,
    /// A type that only a later version knows.
    #[serde(other)]
    Other,
}

/// A value that [`text!`](crate::text) can insert into a message.
pub trait Part {
    /// Adds the objects and quotes of this value to `text`.
    fn record(&self, _text: &mut Text) {}
}

impl Part for &'static str {}
impl Part for u8 {}
impl Part for u16 {}
impl Part for u32 {}
impl Part for u64 {}
impl Part for usize {}
impl Part for i32 {}
impl Part for i64 {}
impl Part for Interval {}

impl<T: Part> Part for &T {
    fn record(&self, text: &mut Text) {
        T::record(self, text);
    }
}

impl Part for NodeName {
    fn record(&self, text: &mut Text) {
        Text::node(self).record(text);
    }
}

impl Part for ResourceId {
    fn record(&self, text: &mut Text) {
        Text::resource(self).record(text);
    }
}

impl Part for PlannedAction {
    fn record(&self, text: &mut Text) {
        for mention in self.mentions() {
            match mention {
                Mention::Resource(id) => id.record(text),
                Mention::Node(name) => name.record(text),
                Mention::Name(other) | Mention::Unknown(other) => Text::quote(other).record(text),
            }
        }
    }
}

impl Part for Text {
    fn record(&self, text: &mut Text) {
        text.objects.get_or_insert_default().extend(self.objects().cloned());
        text.quotes.extend(self.quotes().map(str::to_owned));
    }
}

impl Text {
    #[doc(hidden)]
    pub fn from_parts(message: String, parts: &[&dyn Part]) -> Self {
        let mut text = Self { message, objects: Some(BTreeSet::new()), quotes: BTreeSet::new() };
        parts.iter().for_each(|part| part.record(&mut text));
        text
    }

    fn name(kind: ObjectKind, name: impl Display) -> Self {
        let object = NamedObject { kind, name: name.to_string() };
        Self { message: object.name.clone(), objects: Some([object].into()), ..Self::default() }
    }

    pub fn node(name: impl Display) -> Self {
        Self::name(ObjectKind::Node, name)
    }

    pub fn resource(id: impl Display) -> Self {
        Self::name(ObjectKind::Resource, id)
    }

    pub fn device(id: impl Display) -> Self {
        Self::name(ObjectKind::FenceDevice, id)
    }

    pub fn constraint(id: impl Display) -> Self {
        Self::name(ObjectKind::Constraint, id)
    }

    pub fn alert(id: impl Display) -> Self {
        Self::name(ObjectKind::Alert, id)
    }

    pub fn server(address: impl Display) -> Self {
        Self::name(ObjectKind::Server, address)
    }

    pub fn ticket(name: impl Display) -> Self {
        Self::name(ObjectKind::Ticket, name)
    }

    pub fn lockspace(name: impl Display) -> Self {
        Self::name(ObjectKind::Lockspace, name)
    }

    /// Formats a time in seconds since the Unix epoch, as all our own messages do.
    pub fn time(seconds: i64) -> Self {
        Self::from_parts(crate::clock::local(seconds.saturating_mul(1_000)), &[])
    }

    /// Wraps text that comes from elsewhere, such as a path, a setting or the error of an agent.
    pub fn quote(text: impl Display) -> Self {
        let message = text.to_string();
        Self { quotes: [message.clone()].into(), message, ..Self::default() }
    }

    /// Formats nodes as "a, b, c".
    pub fn nodes(names: impl IntoIterator<Item: Display>) -> Self {
        Self::join(names.into_iter().map(Self::node), ", ")
    }

    /// Formats resources as "a, b, c".
    pub fn resources(ids: impl IntoIterator<Item: Display>) -> Self {
        Self::join(ids.into_iter().map(Self::resource), ", ")
    }

    pub fn join(items: impl IntoIterator<Item = Self>, separator: &'static str) -> Self {
        let mut all = Self::default();
        for (index, item) in items.into_iter().enumerate() {
            all.message.extend([if index == 0 { "" } else { separator }, &item.message]);
            item.record(&mut all);
        }
        all
    }

    /// Formats items as "a, b and c". A long list ends with the number of omitted items.
    pub fn list(items: impl IntoIterator<Item = Self>) -> Self {
        const LISTED_MAX: usize = 10;
        let mut items: Vec<Self> = items.into_iter().collect();
        if items.len() < 2 || items.len() > LISTED_MAX {
            return Self::abridged(items, LISTED_MAX);
        }
        let last = items.pop();
        Self::join([Self::join(items, ", ")].into_iter().chain(last), " and ")
    }

    /// Formats up to `count_max` items as "a, b, c", followed by the number of omitted items.
    pub fn abridged(items: impl IntoIterator<Item = Self>, count_max: usize) -> Self {
        let mut items = items.into_iter().fuse();
        let listed = Self::join(items.by_ref().take(count_max), ", ");
        match items.count() {
            0 => listed,
            more => text!("{listed} and {more} more", listed, more),
        }
    }

    pub fn objects(&self) -> impl Iterator<Item = &NamedObject> {
        self.objects.iter().flatten()
    }

    /// Returns the names of the objects of one kind.
    pub fn names(&self, kind: ObjectKind) -> impl Iterator<Item = &str> {
        self.objects().filter(move |one| one.kind == kind).map(|one| one.name.as_str())
    }

    /// Adds objects that the message only counts, or names in a quote.
    pub(crate) fn about(mut self, objects: impl IntoIterator<Item = Self>) -> Self {
        objects.into_iter().for_each(|object| object.record(&mut self));
        self
    }

    /// Returns `false` for the message of an earlier version, which does not list its objects.
    pub(super) fn is_typed(&self) -> bool {
        self.objects.is_some()
    }

    fn quotes(&self) -> impl Iterator<Item = &str> {
        let whole = (!self.is_typed()).then_some(&self.message);
        self.quotes.iter().chain(whole).map(String::as_str)
    }

    /// Returns the names of the objects, and the quotes, which can contain further names.
    pub fn mentions(&self) -> impl Iterator<Item = &str> {
        self.objects().map(|object| object.name.as_str()).chain(self.quotes())
    }
}

impl Default for Text {
    fn default() -> Self {
        Self::from("")
    }
}

impl From<&'static str> for Text {
    fn from(wording: &'static str) -> Self {
        Self::from_parts(wording.to_owned(), &[])
    }
}

impl From<Text> for String {
    fn from(text: Text) -> Self {
        text.message
    }
}

impl Deref for Text {
    type Target = str;

    fn deref(&self) -> &str {
        &self.message
    }
}

impl Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.message)
    }
}

/// Texts are equal if they read the same, because earlier versions send no objects.
impl<T: Deref<Target = str>> PartialEq<T> for Text {
    fn eq(&self, other: &T) -> bool {
        *self.message == **other
    }
}

impl Eq for Text {}

impl PartialOrd for Text {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Text {
    fn cmp(&self, other: &Self) -> Ordering {
        self.message.cmp(&other.message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_mentions_its_objects_and_quotes_but_not_its_wording() {
        let place = text!("on {nodes}", nodes = Text::nodes(["n1", "n2"]));
        let (id, why) = (Text::resource("db"), Text::quote("no disk"));
        let text = text!("{id} failed {count} times {place}: {why}", id, count = 2, place, why);
        assert_eq!(text, "db failed 2 times on n1, n2: no disk");
        assert_eq!(text.mentions().collect::<Vec<_>>(), ["n1", "n2", "db", "no disk"]);
    }

    #[test]
    fn a_list_is_a_phrase_of_limited_length() {
        let list = |names: &[&str]| Text::list(names.iter().map(Text::node));
        assert_eq!(list(&["a"]), "a");
        assert_eq!(list(&["a", "b", "c"]), "a, b and c");
        assert!(list(&["a"; 13]).ends_with("a, a and 3 more"));
    }
}
