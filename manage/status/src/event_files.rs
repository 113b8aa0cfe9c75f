//! Reads the rotating files in which the node daemon stores events.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use memchr::memmem::Finder;

use crate::events::Event;

/// The number of files to keep. Together they hold tens of thousands of events.
pub const FILES: u32 = 4;

/// The number of bytes that are searched at a time.
const CHUNK_SIZE: usize = 256 << 10;

/// The maximum number of scheduler runs per file, newest first, for which the events that triggered
/// them are also read.
const TRIGGERED_PLANS_MAX: usize = 32;

/// The number of bytes before a scheduler run's event that are searched for the events that
/// triggered it.
const TRIGGER_BYTES: u64 = 16 << 10;

/// The newest events, as read from the end of the event files.
#[derive(Debug)]
pub struct Tail {
    /// The events, in the order of the files.
    pub events: Vec<Event>,
    /// `true` if there are no older events.
    pub is_complete: bool,
}

/// Returns the path of an event file. `age` is 0 for the current file and higher for older, rotated
/// ones.
pub fn file(directory: &Path, age: u32) -> PathBuf {
    match age {
        0 => directory.join("events.jsonl"),
        age => directory.join(format!("events.{age}.jsonl")),
    }
}

/// Reads files, newest first, until `at_least` events are found. Returns the events oldest first
/// and without duplicates.
pub fn read(directory: &Path, at_least: usize) -> io::Result<Vec<Event>> {
    let mut events = Vec::new();
    for age in 0..FILES {
        let bytes = match fs::read(file(directory, age)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            bytes => bytes?,
        };
        let text = String::from_utf8_lossy(&bytes);
        let older: Vec<Event> = text.lines().filter_map(Event::read).collect();
        events.splice(0..0, older);
        if events.len() >= at_least {
            break;
        }
    }
    Ok(deduplicate(events))
}

fn open(directory: &Path, age: u32) -> io::Result<Option<File>> {
    match File::open(file(directory, age)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        file => file.map(Some),
    }
}

/// Reads up to `length` bytes before the offset `end`.
fn read_before(file: &File, end: u64, length: u64) -> io::Result<Vec<u8>> {
    let length = length.min(end);
    let mut bytes = vec![0; usize::try_from(length).map_err(io::Error::other)?];
    file.read_exact_at(&mut bytes, end - length)?;
    Ok(bytes)
}

/// Reads the events in the newest `bytes` bytes.
pub fn tail(directory: &Path, mut bytes: u64) -> io::Result<Tail> {
    let mut events = Vec::new();
    for age in 0..FILES {
        let Some(file) = open(directory, age)? else { continue };
        let end = read_before(&file, file.metadata()?.len(), bytes)?;
        // A partial first line fails to parse and is skipped.
        events.splice(0..0, String::from_utf8_lossy(&end).lines().filter_map(Event::read));
        bytes -= end.len() as u64;
    }
    Ok(Tail { events: deduplicate(events), is_complete: bytes > 0 })
}

/// Reads all events that contain one of `words`, oldest first and without duplicates. A match that
/// is only the prefix of a longer word does not count.
pub fn read_matching(directory: &Path, words: &[&str]) -> io::Result<Vec<Event>> {
    search(directory, words, 0)
}

/// Reads the same events as [`read_matching`]. For each recent scheduler run among them, also reads
/// the events since the previous run, which may have triggered it.
pub fn read_with_triggers(directory: &Path, words: &[&str]) -> io::Result<Vec<Event>> {
    search(directory, words, TRIGGERED_PLANS_MAX)
}

fn search(directory: &Path, words: &[&str], plans_max: usize) -> io::Result<Vec<Event>> {
    let words: Vec<Finder<'_>> = words.iter().map(Finder::new).collect();
    let is_plan = |event: &Event| event.line.contains(r#""kind":"plan""#);
    let mut events = Vec::new();
    for age in (0..FILES).rev() {
        let Some(mut file) = open(directory, age)? else { continue };
        let mut found = find_matching(&mut file, &words)?;
        let plans = found.iter().rev().filter(|(_, event)| is_plan(event)).take(plans_max);
        for (mut offset, dc) in plans.map(|(at, plan)| (*at, plan.by)).collect::<Vec<_>>() {
            let before = read_before(&file, offset as u64, TRIGGER_BYTES)?;
            for line in before.split_inclusive(|byte| *byte == b'\n').rev() {
                offset -= line.len();
                let Some(event) = Event::read(String::from_utf8_lossy(line).trim_end()) else {
                    continue;
                };
                let is_previous = event.by == dc && is_plan(&event);
                found.insert(offset, event);
                if is_previous {
                    break;
                }
            }
        }
        events.extend(found.into_values());
    }
    Ok(deduplicate(events))
}

fn deduplicate(mut events: Vec<Event>) -> Vec<Event> {
    let mut known = BTreeSet::new();
    events.retain(|event| known.insert((event.by, event.number)));
    events
}

/// Returns the events that contain one of `words`, keyed by their file offset.
///
/// Files are several megabytes long, so this reuses one buffer and only finds line boundaries
/// around matches.
fn find_matching(file: &mut impl Read, words: &[Finder<'_>]) -> io::Result<BTreeMap<usize, Event>> {
    let mut events = BTreeMap::new();
    let mut chunk = vec![0; CHUNK_SIZE];
    let (mut filled, mut offset) = (0, 0);
    loop {
        let more = file.read(&mut chunk[filled..])?;
        filled += more;
        let whole = match more {
            0 => filled,
            _ => memchr::memrchr(b'\n', &chunk[..filled]).map_or(0, |end| end + 1),
        };
        let lines = &chunk[..whole];
        for word in words {
            let mut from = 0;
            while let Some(at) = lines.get(from..).and_then(|rest| Some(from + word.find(rest)?)) {
                let goes_on = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
                if lines.get(at + word.needle().len()).is_some_and(goes_on) {
                    // `web1` must not match `web10`.
                    from = at + 1;
                    continue;
                }
                let start = memchr::memrchr(b'\n', &lines[..at]).map_or(0, |end| end + 1);
                let end = memchr::memchr(b'\n', &lines[at..]).map_or(whole, |length| at + length);
                if !events.contains_key(&(offset + start)) {
                    let event = Event::read(&String::from_utf8_lossy(&lines[start..end]));
                    events.extend(event.map(|event| (offset + start, event)));
                }
                from = end + 1;
            }
        }
        if more == 0 {
            return Ok(events);
        }
        chunk.copy_within(whole..filled, 0);
        filled -= whole;
        offset += whole;
        if filled == chunk.len() {
            chunk.resize(2 * filled, 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use model::{NodeId, WallTime};

    use super::*;

    fn write(directory: &Path, age: u32, events: &[Event]) {
        let lines: Vec<&str> = events.iter().map(|event| event.line.as_str()).collect();
        fs::write(file(directory, age), lines.join("\n")).unwrap();
    }

    fn event(number: u64, kind: &str, text: &str) -> Event {
        let what = BTreeMap::from([("kind", kind)]);
        Event::new(NodeId(1), number, WallTime(0), &what, text.to_owned())
    }

    #[test]
    fn events_with_a_word_are_found_wherever_they_are() {
        let directory = tempfile::tempdir().unwrap();
        let text = |number: u64| match number {
            300 => format!("start of web {}", "x".repeat(3 * CHUNK_SIZE)),
            number if number % 3 == 0 => {
                format!("start of web {}", "x".repeat(usize::try_from(number * 97).unwrap()))
            }
            number => format!("y {}", "z".repeat(usize::try_from(number * 49).unwrap())),
        };
        let all: Vec<Event> = (1..=400).map(|number| event(number, "a", &text(number))).collect();
        write(directory.path(), 1, &all);
        write(directory.path(), 0, &all[..3]);
        let expected: Vec<Event> = all.iter().filter(|e| e.line.contains("web")).cloned().collect();
        assert_eq!(expected.len(), 400 / 3);
        assert_eq!(read_matching(directory.path(), &["web"]).unwrap(), expected);
        assert_eq!(read_matching(directory.path(), &["db", "we"]).unwrap(), []);
        assert_eq!(read_matching(&directory.path().join("none"), &["web"]).unwrap(), []);
        assert_eq!(read_matching(directory.path(), &["web", "y", "start"]).unwrap(), all);
    }

    #[test]
    fn a_plan_comes_with_the_events_since_the_previous_plan() {
        let directory = tempfile::tempdir().unwrap();
        let kinds = ["lost", "plan", "changed", "plan", "lost"];
        let all =
            (0..).zip(kinds).map(|(at, kind)| event(at, kind, if at == 3 { "web" } else { "" }));
        let all: Vec<Event> = all.collect();
        write(directory.path(), 0, &all);
        assert_eq!(read_with_triggers(directory.path(), &["web"]).unwrap(), all[1..4]);
    }

    #[test]
    fn the_tail_continues_in_the_previous_file() {
        let directory = tempfile::tempdir().unwrap();
        let all: Vec<Event> = (1..=4).map(|number| event(number, "lost", "x")).collect();
        write(directory.path(), 1, &all[..3]);
        write(directory.path(), 0, &all[3..]);
        let end = tail(directory.path(), all[0].line.len() as u64 * 5 / 2).unwrap();
        assert_eq!((end.events.as_slice(), end.is_complete), (&all[2..], false));
        assert!(tail(directory.path(), 1 << 20).unwrap().is_complete);
    }
}
