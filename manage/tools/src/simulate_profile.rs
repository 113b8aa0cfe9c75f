//! `crm_simulate --profile`: measures the scheduling time of each CIB in a directory.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use cib::Element;
use model::{ExitCode, WallTime};

use super::crm_simulate::{Failure, upgrade_input, with_local_offset};
use super::options::Options;
use client::cib_source;

/// The total scheduling time for one file.
#[derive(Debug)]
pub(crate) struct Timing {
    file: String,
    took: Duration,
}

/// Schedules each of the CIBs `paths` in a directory `--repeat` times and returns the timings.
pub(crate) fn timings(
    directory: &str,
    paths: Vec<PathBuf>,
    options: &Options,
    now: WallTime,
    scheduler: &pengine::Options,
) -> Result<Vec<Timing>, Failure> {
    let times = match options.value("repeat") {
        None => 1,
        Some(text) => text.parse().map_err(|_| {
            let text = format!("invalid repeat count `{text}`; use a number, such as --repeat=10");
            (ExitCode::Usage, text)
        })?,
    };
    let mut timings = Vec::new();
    for path in paths {
        let read = cib_source::read(&path).map_err(|error| (error.code(), error.chain()))?;
        let document = upgrade_input(read, &path.to_string_lossy())?;
        // Clear `is_last`, which lets the scheduler skip freeing its memory. Otherwise every
        // repetition would leak.
        let scheduler =
            with_local_offset(pengine::Options { is_last: false, ..scheduler.clone() }, &document);
        let started = Instant::now();
        for _ in 0..u32::max(times, 1) {
            drop(pengine::schedule_into(&document, now, &scheduler, ()));
        }
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let file = format!("{directory}/{name}");
        timings.push(Timing { file, took: started.elapsed() });
    }
    Ok(timings)
}

/// Returns the XML files in a directory, in reverse name order.
pub(crate) fn documents(directory: &str) -> std::io::Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(directory)?;
    let is_document = |path: &PathBuf| {
        let hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes()[0] == b'.');
        path.extension() == Some(OsStr::new("xml")) && !hidden && Path::is_file(path)
    };
    let mut paths: Vec<PathBuf> =
        entries.filter_map(|entry| Some(entry.ok()?.path())).filter(is_document).collect();
    paths.sort();
    paths.reverse();
    Ok(paths)
}

/// Formats the timings as text.
pub(crate) fn text(timings: &[Timing]) -> String {
    let line = |timing: &Timing| {
        format!("  * Testing {} ... {:.2} secs\n", timing.file, timing.took.as_secs_f64())
    };
    let lines: String = timings.iter().map(line).collect();
    format!("Timings:\n{lines}")
}

/// Returns the `<timings>` element.
pub(crate) fn xml(timings: &[Timing]) -> Element {
    let one = |timing: &Timing| {
        Element::new("timing")
            .with("file", timing.file.as_str())
            .with("duration", format!("{:.6}", timing.took.as_secs_f64()))
    };
    timings.iter().map(one).fold(Element::new("timings"), Element::with_child)
}
