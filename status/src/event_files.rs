//! The rotating files in which a node stores events. When the current file is full or too old, it
//! is renamed and the oldest file is deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use memchr::memmem::Finder;

use crate::events::{Event, EventSummary};

/// The number of files to keep. Together they hold tens of thousands of events.
const FILES: u32 = 4;
const BYTES_MAX: u64 = 4 << 20;

/// The number of bytes that are searched at a time.
const CHUNK_SIZE: usize = 256 << 10;

/// The number of bytes that `last` first reads from the end of a file. Each further attempt reads
/// `GROWTH` times as much.
const TAIL_SIZE: u64 = 64 << 10;
const GROWTH: u64 = 4;

/// The approximate retention time of events. Each file covers at most `AGE_MAX / FILES`.
const AGE_MAX: Duration = Duration::from_secs(180 * 24 * 3600);

/// A writer that appends events and rotates the files.
#[derive(Debug)]
pub struct EventFiles {
    directory: PathBuf,
    newest: Option<CurrentFile>,
}

/// The file to which events are currently appended.
#[derive(Debug)]
struct CurrentFile {
    file: File,
    bytes: u64,
    /// The creation time, or the time of opening if the file system does not record creation times.
    made: SystemTime,
}

impl CurrentFile {
    fn needs_rotation(&self) -> bool {
        self.bytes >= BYTES_MAX || self.made.elapsed().is_ok_and(|age| age > AGE_MAX / FILES)
    }
}

fn file(directory: &Path, age: u32) -> PathBuf {
    match age {
        0 => directory.join("events.jsonl"),
        age => directory.join(format!("events.{age}.jsonl")),
    }
}

impl EventFiles {
    /// Creates a writer for `directory`. The directory is created on the first write.
    pub fn new(directory: PathBuf) -> Self {
        Self { directory, newest: None }
    }

    /// Appends a line.
    ///
    /// # Errors
    /// Returns an error if the line could not be written completely.
    pub fn add(&mut self, line: &str) -> io::Result<()> {
        let mut newest = self.newest.take().map_or_else(|| self.open(), Ok)?;
        if newest.needs_rotation() {
            self.rotate()?;
            newest = self.open()?;
        }
        let text = format!("{line}\n");
        newest.file.write_all(text.as_bytes())?;
        newest.bytes += text.len() as u64;
        self.newest = Some(newest);
        Ok(())
    }

    fn open(&self) -> io::Result<CurrentFile> {
        fs::create_dir_all(&self.directory)?;
        for age in 0..FILES {
            let path = file(&self.directory, age);
            let changed = fs::metadata(&path).and_then(|about| about.modified());
            if changed.is_ok_and(|at| at.elapsed().is_ok_and(|age| age > AGE_MAX)) {
                fs::remove_file(path)?;
            }
        }
        // Restrict access, because events record who changed the configuration.
        let mut options = OpenOptions::new();
        let mut file =
            options.create(true).append(true).mode(0o600).open(file(&self.directory, 0))?;
        let about = file.metadata()?;
        let (bytes, made) = (about.len(), about.created().unwrap_or_else(|_| SystemTime::now()));
        if bytes > 0 {
            // A power loss may have truncated the last line.
            file.write_all(b"\n")?;
        }
        Ok(CurrentFile { file, bytes, made })
    }

    fn rotate(&self) -> io::Result<()> {
        for age in (1..FILES).rev() {
            match fs::rename(file(&self.directory, age - 1), file(&self.directory, age)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        Ok(())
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

/// Returns up to `count` of the latest non-routine events, oldest first.
///
/// Reads only as much of the end of each file as necessary, so it can be called many times a
/// second.
pub fn last(directory: &Path, count: usize) -> io::Result<Vec<EventSummary>> {
    let mut found: Vec<EventSummary> = Vec::new();
    for age in 0..FILES {
        let mut file = match File::open(file(directory, age)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            file => file?,
        };
        let (length, mut size) = (file.metadata()?.len(), TAIL_SIZE);
        let mut of_file = Vec::new();
        while found.len() + of_file.len() < count && size / GROWTH < length.max(TAIL_SIZE) {
            file.seek(io::SeekFrom::Start(length.saturating_sub(size)))?;
            let mut end = Vec::new();
            file.read_to_end(&mut end)?;
            let end = String::from_utf8_lossy(&end);
            // A partial first line fails to parse and is skipped.
            let summary = end.lines().filter_map(|line| Event::read(line)?.summary());
            of_file = summary.filter(|summary| !summary.is_routine).collect();
            size *= GROWTH;
        }
        found.splice(0..0, of_file);
    }
    // Nodes exchange events that they missed, so the lines are not in chronological order.
    found.sort_by_key(|summary| summary.time);
    Ok(found.split_off(found.len().saturating_sub(count)))
}

/// Reads all events that contain one of `words`, oldest first and without duplicates. A match that
/// is only the prefix of a longer word does not count.
pub fn read_matching(directory: &Path, words: &[&str]) -> io::Result<Vec<Event>> {
    let words: Vec<Finder<'_>> = words.iter().map(Finder::new).collect();
    let mut events = Vec::new();
    for age in (0..FILES).rev() {
        let mut file = match File::open(file(directory, age)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            file => file?,
        };
        let mut found = BTreeMap::new();
        for word in &words {
            file.rewind()?;
            add_matching(&mut file, word, &mut found)?;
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

/// Adds the events that contain `word` to `events`, keyed by their file offset.
///
/// Files are several megabytes long, so this reuses one buffer and only finds line boundaries
/// around matches.
fn add_matching(
    file: &mut impl Read,
    word: &Finder<'_>,
    events: &mut BTreeMap<usize, Event>,
) -> io::Result<()> {
    let mut piece = vec![0; CHUNK_SIZE];
    let (mut filled, mut before) = (0, 0);
    loop {
        let more = file.read(&mut piece[filled..])?;
        filled += more;
        let whole = match more {
            0 => filled,
            _ => memchr::memrchr(b'\n', &piece[..filled]).map_or(0, |end| end + 1),
        };
        let (mut rest, mut from) = (&piece[..whole], 0);
        while let Some(at) = rest.get(from..).and_then(|further| word.find(further)) {
            let goes_on = |letter: &u8| letter.is_ascii_alphanumeric() || b"-_".contains(letter);
            let at = from + at;
            if rest.get(at + word.needle().len()).is_some_and(goes_on) {
                // `web1` must not match `web10`.
                from = at + 1;
                continue;
            }
            let start = memchr::memrchr(b'\n', &rest[..at]).map_or(0, |end| end + 1);
            let end = memchr::memchr(b'\n', &rest[at..]).map_or(rest.len(), |length| at + length);
            let place = before + whole - rest.len() + start;
            let event = Event::read(&String::from_utf8_lossy(&rest[start..end]));
            events.extend(event.map(|event| (place, event)));
            (rest, from) = (&rest[end..], 0);
        }
        if more == 0 {
            return Ok(());
        }
        piece.copy_within(whole..filled, 0);
        filled -= whole;
        before += whole;
        if filled == piece.len() {
            piece.resize(2 * filled, 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use model::{NodeId, WallTime};

    use super::*;

    fn event(number: u64, length: usize) -> Event {
        Event::new(NodeId(1), number, WallTime(0), &(), "x".repeat(length))
    }

    #[test]
    fn full_files_are_renamed_and_the_oldest_events_go() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = EventFiles::new(directory.path().join("events"));
        let half = usize::try_from(BYTES_MAX).unwrap() / 2;
        for number in 1..=11 {
            files.add(&event(number, half).line).unwrap();
        }
        let read = |at_least| -> Vec<u64> {
            let events = super::read(&directory.path().join("events"), at_least).unwrap();
            events.into_iter().map(|event| event.number).collect()
        };
        assert_eq!(read(usize::MAX), [5, 6, 7, 8, 9, 10, 11]);
        assert_eq!(read(2), [9, 10, 11]);
    }

    #[test]
    fn the_events_of_a_quiet_cluster_go_when_they_are_old() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = EventFiles::new(directory.path().to_owned());
        for number in 1..=6 {
            files.add(&event(number, 3).line).unwrap();
            files.newest.as_mut().unwrap().made -= AGE_MAX / FILES + Duration::from_secs(1);
        }
        let kept = read(directory.path(), usize::MAX).unwrap();
        assert_eq!(kept.iter().map(|event| event.number).collect::<Vec<_>>(), [3, 4, 5, 6]);
    }

    #[test]
    fn the_last_events_are_found_across_files_and_without_routine() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = EventFiles::new(directory.path().to_owned());
        let mut add = |number: u64, kind: &str, text: String| {
            let what = BTreeMap::from([("kind", kind)]);
            files.add(&Event::new(NodeId(1), number, WallTime(0), &what, text).line).unwrap();
        };
        add(1, "lost", "x".repeat(usize::try_from(BYTES_MAX).unwrap() - 200));
        for (number, text) in (2..).zip(["a", "b", "c", "d", "e"]) {
            add(number, "lost", text.to_owned());
        }
        for number in 7..12 {
            add(number, "finished", "routine ".repeat(CHUNK_SIZE / 16));
        }
        assert!(file(directory.path(), 1).exists());
        let texts = |count| -> Vec<String> {
            last(directory.path(), count).unwrap().into_iter().map(|summary| summary.text).collect()
        };
        assert_eq!(texts(2), ["d", "e"]);
        assert_eq!(texts(5), ["a", "b", "c", "d", "e"]);
        assert_eq!(texts(9).len(), 6);
        for (time, text) in [(9, "newest"), (5, "told late")] {
            let event =
                Event::new(NodeId(2), time, WallTime(time.cast_signed()), &(), text.to_owned());
            files.add(&event.line).unwrap();
        }
        assert_eq!(texts(1), ["newest"]);
        assert_eq!(last(&directory.path().join("none"), 3).unwrap(), []);
    }

    #[test]
    fn a_line_that_was_cut_off_costs_no_other_and_no_event_is_there_twice() {
        let directory = tempfile::tempdir().unwrap();
        let at = |number| event(number, 3).line;
        let mut files = EventFiles::new(directory.path().to_owned());
        files.add(&at(1)).unwrap();
        files.add(&at(2)[..20]).unwrap();
        let path = directory.path().join("events.jsonl");
        let text = fs::read_to_string(&path).unwrap();
        fs::write(&path, text.trim_end()).unwrap();
        let mut files = EventFiles::new(directory.path().to_owned());
        files.add(&at(1)).unwrap();
        files.add(&at(3)).unwrap();
        let read = super::read(directory.path(), usize::MAX).unwrap();
        assert_eq!(read, [event(1, 3), event(3, 3)]);
        assert_eq!(super::read(&directory.path().join("none"), 9).unwrap(), []);
    }

    #[test]
    fn events_with_a_word_are_found_wherever_they_are() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = EventFiles::new(directory.path().to_owned());
        let text = |number: u64| match number {
            300 => format!("start of web {}", "x".repeat(3 * CHUNK_SIZE)),
            number if number % 3 == 0 => {
                format!("start of web {}", "x".repeat(usize::try_from(number * 97).unwrap()))
            }
            number => "y".repeat(usize::try_from(number * 49).unwrap()),
        };
        let all: Vec<Event> = (1..=400)
            .map(|number| Event::new(NodeId(1), number, WallTime(0), &(), text(number)))
            .collect();
        for event in all.iter().chain(&all[..3]) {
            files.add(&event.line).unwrap();
        }
        let mut expected = read(directory.path(), usize::MAX).unwrap();
        expected.retain(|event| event.line.contains("web"));
        assert_eq!(expected.len(), 400 / 3);
        assert_eq!(read_matching(directory.path(), &["web"]).unwrap(), expected);
        assert_eq!(read_matching(directory.path(), &["db", "we"]).unwrap(), []);
        assert_eq!(read_matching(&directory.path().join("none"), &["web"]).unwrap(), []);
        let all = read(directory.path(), usize::MAX).unwrap();
        assert_eq!(read_matching(directory.path(), &["web", "y", "start"]).unwrap(), all);
    }
}
