//! Finds the scheduler inputs (`pe-input` files) saved on this host.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use pcs::cluster::protocol::SavedInput;

use crate::cib_source::read_text;

/// The maximum delay between a scheduler input's `execution-date` and the time its file is written.
const WRITTEN_AFTER: Duration = Duration::from_secs(60);

/// Returns the newest scheduler input at or before the Unix time `moment`.
///
/// # Errors
/// Returns an error if the directory cannot be read.
pub fn newest(directory: &Path, moment: i64) -> io::Result<Option<SavedInput>> {
    let latest = SystemTime::UNIX_EPOCH + Duration::from_secs(moment.try_into().unwrap_or(0));
    let files = files(directory)?.into_iter().rev();
    let candidates = files.filter(|(written, _)| *written <= latest + WRITTEN_AFTER);
    Ok(candidates.filter_map(|(_, path)| read(&path)).find(|input| input.time <= moment))
}

/// Like [`newest`], but returns the oldest input if all are later than `moment`.
pub fn nearest(directory: &Path, moment: i64) -> io::Result<Option<SavedInput>> {
    match newest(directory, moment)? {
        Some(input) => Ok(Some(input)),
        None => Ok(files(directory)?.iter().find_map(|(_, path)| read(path))),
    }
}

/// Returns the input files with their modification times, oldest first.
fn files(directory: &Path) -> io::Result<Vec<(SystemTime, PathBuf)>> {
    let entries = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut found: Vec<(SystemTime, PathBuf)> = entries
        .flatten()
        .filter(|entry| entry.path().extension().is_some_and(|extension| extension == "bz2"))
        .filter_map(|entry| Some((entry.metadata().ok()?.modified().ok()?, entry.path())))
        .collect();
    found.sort();
    Ok(found)
}

/// Reads a saved scheduler input. Returns `None` if the file is damaged.
fn read(path: &Path) -> Option<SavedInput> {
    let text = read_text(path).ok()?;
    let file = path.file_name()?.to_string_lossy().into_owned();
    Some(SavedInput { time: execution_date(&text)?, file, text })
}

/// Returns the `execution-date` of a scheduler input.
fn execution_date(text: &str) -> Option<i64> {
    let (_, rest) = text.split_once("execution-date=\"")?;
    rest.split('"').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_input_before_a_moment_is_found() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(newest(&directory.path().join("none"), 9).unwrap(), None);
        for (number, time) in [(1, 1_000), (2, 2_000), (3, 3_000)] {
            let path = directory.path().join(format!("pe-input-{number}.bz2"));
            std::fs::write(&path, format!("<cib execution-date=\"{time}\"/>")).unwrap();
            let written = SystemTime::UNIX_EPOCH + Duration::from_millis(time * 1_000 + 300);
            std::fs::File::options()
                .write(true)
                .open(&path)
                .unwrap()
                .set_modified(written)
                .unwrap();
        }
        std::fs::write(directory.path().join("pe-input.last"), "3").unwrap();
        let file = |moment| newest(directory.path(), moment).unwrap().map(|input| input.file);
        assert_eq!(file(999), None);
        assert_eq!(nearest(directory.path(), 999).unwrap().map(|input| input.time), Some(1_000));
        for (moment, number) in [(1_000, 1), (1_999, 1), (2_000, 2), (2_990, 2), (9_999, 3)] {
            assert_eq!(file(moment), Some(format!("pe-input-{number}.bz2")), "{moment}");
        }
    }
}
