//! The `track_…` blocks of instances and sync groups.

use std::collections::BTreeSet;

use super::blocks::Entry;
use super::values::report_surplus;
use crate::plan::Plan;
use crate::remark::SourceLocation;

/// The kind of thing that a keepalived `track_…` block lists. Each kind has its own namespace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    Interface,
    Script,
    Process,
    File,
}

impl Subject {
    /// Returns the kind of object that a `track_…` block lists.
    pub(super) fn of_list(key: &str) -> Option<Self> {
        match key {
            "track_interface" => Some(Self::Interface),
            "track_script" => Some(Self::Script),
            "track_process" => Some(Self::Process),
            "track_file" => Some(Self::File),
            _ => None,
        }
    }

    /// Returns the key of the block that defines an object of this kind.
    pub(super) fn definition_key(self) -> &'static str {
        match self {
            Self::Interface => "interface",
            Self::Script => "vrrp_script",
            Self::Process => "vrrp_track_process",
            Self::File => "track_file",
        }
    }

    pub(super) fn weight_max(self) -> i32 {
        match self {
            Self::Interface | Self::Script => 253,
            Self::Process | Self::File => 254,
        }
    }
}

/// An entry of a `track_…` block. An option that the entry does not set is taken from the
/// definition of the tracked object, such as a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Tracked {
    pub(super) place: SourceLocation,
    pub(super) subject: Subject,
    pub(super) name: String,
    pub(super) weight: Option<i32>,
    pub(super) is_reversed: Option<bool>,
}

impl Tracked {
    /// Creates a tracking entry without a weight for an interface, so that losing the interface
    /// causes the VRRP fault state.
    pub(super) fn interface(name: &str, place: &SourceLocation) -> Self {
        let (place, name) = (place.clone(), name.to_owned());
        Self { place, subject: Subject::Interface, name, weight: None, is_reversed: None }
    }
}

/// Parses a `track_…` block.
pub(super) fn read(block: &Entry, subject: Subject, plan: &mut Plan) -> Vec<Tracked> {
    let mut all = Vec::new();
    if !block.values.is_empty() {
        let text = format!("{} needs its names between braces", block.key);
        plan.not_understood(&block.place, text);
    }
    for line in &block.children {
        let words: Vec<String> = std::iter::once(&line.key).chain(&line.values).cloned().collect();
        let mut rest = words.as_slice();
        while !rest.is_empty() {
            all.extend(read_one(&mut rest, subject, &line.place, plan));
            // A line may hold several names only if the whole block is on that line.
            if line.place != block.place {
                report_surplus(std::mem::take(&mut rest), &line.place, plan);
            }
        }
    }
    let mut names = BTreeSet::new();
    for again in all.extract_if(.., |tracked| !names.insert(tracked.name.clone())) {
        let text =
            format!("'{}' appears twice; the first one is used, as in keepalived", again.name);
        plan.corrected(&again.place, text);
    }
    all
}

/// Parses and consumes `NAME [weight N [reverse|noreverse]]` from the front of `words`.
fn read_one(
    words: &mut &[String],
    subject: Subject,
    place: &SourceLocation,
    plan: &mut Plan,
) -> Option<Tracked> {
    let mut name = words.split_off_first()?.as_str();
    let take = |words: &mut &[String], wanted: &str| {
        words.first().is_some_and(|word| word == wanted) && words.split_off_first().is_some()
    };
    let mut has_weight = take(words, "weight");
    let is_number = words.first().is_some_and(|word| word.parse::<i32>().is_ok());
    let joined = name.strip_suffix("weight").filter(|start| !start.is_empty());
    if let Some(start) = joined.filter(|_| !has_weight && is_number) {
        plan.corrected(place, format!("'{name}' is read as '{start} weight'"));
        (name, has_weight) = (start, true);
    }
    let mut weight = None;
    if has_weight {
        let (written, max) =
            (words.split_off_first().map_or("", String::as_str), subject.weight_max());
        match written.parse::<i32>() {
            Ok(number) if (-max..=max).contains(&number) => weight = Some(number),
            Ok(_) => {
                let text = format!(
                    "weight {written} is outside the range -{max} to {max}, so keepalived ignored \
                     it"
                );
                plan.corrected(place, text);
            }
            Err(_) => plan.not_understood(place, format!("weight '{written}' is not a number")),
        }
    }
    let mut is_reversed = take(words, "reverse").then_some(true);
    if take(words, "noreverse") || take(words, "no_reverse") {
        is_reversed = Some(false);
    }
    if is_reversed.is_some() && !has_weight {
        let text = format!(
            "'{name}' is not tracked, because keepalived ignored a line with a direction but no \
             weight"
        );
        plan.corrected(place, text);
        return None;
    }
    Some(Tracked { place: place.clone(), subject, name: name.to_owned(), weight, is_reversed })
}
