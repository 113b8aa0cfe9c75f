//! Appends events to rotating files. When the current file is full or too old, it is renamed and
//! the oldest file is deleted.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use status::event_files::{FILES, file};

const BYTES_MAX: u64 = 4 << 20;

/// The approximate retention time of events. Each file covers at most `AGE_MAX / FILES`.
const AGE_MAX: Duration = Duration::from_secs(180 * 24 * 3600);

/// A writer that appends events and rotates the files.
#[derive(Debug)]
pub(super) struct EventWriter {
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

impl EventWriter {
    /// Creates a writer for `directory`. The directory is created on the first write.
    pub(super) fn new(directory: PathBuf) -> Self {
        Self { directory, newest: None }
    }

    /// Appends a line.
    ///
    /// # Errors
    /// Returns an error if the line could not be written completely.
    pub(super) fn add(&mut self, line: &str) -> io::Result<()> {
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
            // Start a new line, because a power loss may have truncated the last one.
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

#[cfg(test)]
mod tests {
    use model::{NodeId, WallTime};
    use status::event_files;
    use status::events::Event;

    use super::*;

    fn event(number: u64, length: usize) -> Event {
        Event::new(NodeId(1), number, WallTime(0), &(), "x".repeat(length))
    }

    #[test]
    fn full_files_are_renamed_and_the_oldest_events_go() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = EventWriter::new(directory.path().join("events"));
        let half = usize::try_from(BYTES_MAX).unwrap() / 2;
        for number in 1..=11 {
            files.add(&event(number, half).line).unwrap();
        }
        let read = |at_least| -> Vec<u64> {
            let events = event_files::read(&directory.path().join("events"), at_least).unwrap();
            events.into_iter().map(|event| event.number).collect()
        };
        assert_eq!(read(usize::MAX), [5, 6, 7, 8, 9, 10, 11]);
        assert_eq!(read(2), [9, 10, 11]);
    }

    #[test]
    fn the_events_of_a_quiet_cluster_go_when_they_are_old() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = EventWriter::new(directory.path().to_owned());
        for number in 1..=6 {
            files.add(&event(number, 3).line).unwrap();
            files.newest.as_mut().unwrap().made -= AGE_MAX / FILES + Duration::from_secs(1);
        }
        let kept = event_files::read(directory.path(), usize::MAX).unwrap();
        assert_eq!(kept.iter().map(|event| event.number).collect::<Vec<_>>(), [3, 4, 5, 6]);
    }

    #[test]
    fn a_truncated_line_is_skipped_and_events_are_not_duplicated() {
        let directory = tempfile::tempdir().unwrap();
        let at = |number| event(number, 3).line;
        let mut files = EventWriter::new(directory.path().to_owned());
        files.add(&at(1)).unwrap();
        files.add(&at(2)[..20]).unwrap();
        let path = directory.path().join("events.jsonl");
        let text = fs::read_to_string(&path).unwrap();
        fs::write(&path, text.trim_end()).unwrap();
        let mut files = EventWriter::new(directory.path().to_owned());
        files.add(&at(1)).unwrap();
        files.add(&at(3)).unwrap();
        let read = event_files::read(directory.path(), usize::MAX).unwrap();
        assert_eq!(read, [event(1, 3), event(3, 3)]);
        assert_eq!(event_files::read(&directory.path().join("none"), 9).unwrap(), []);
    }
}
