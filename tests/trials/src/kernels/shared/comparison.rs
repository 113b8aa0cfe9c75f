//! Measures the pause after a power loss and the rate of POSIX locks on GFS2, first with Pacemaker,
//! corosync and Debian's `dlm_controld`, and then with Systole on the same hosts.
//!
//! Both have the same token, resources and fence agent, and otherwise their defaults. No figure
//! fails the test.

use std::path::Path;
use std::time::{Duration, Instant, SystemTime};

use super::setup::{self, FileSystem, MOUNT_POINT};
use super::testbed::{ALL, Stack, Testbed, WORKLOAD};
use super::writers::Writers;
use crate::kernels::failure;
use lab::LabError;
use lab::console::{out, pause};

/// The original `dlm_controld` fences nobody for this long after a node has joined.
const POST_JOIN_DELAY: Duration = Duration::from_secs(30);

/// The time in which all programs of one measurement start.
const LEAD_TIME: Duration = Duration::from_secs(2);

/// The length of one measurement of a rate, in seconds.
const RATE_SECONDS: u32 = 2;

/// The samples of one cluster stack. Rates are lock/unlock pairs per second.
#[derive(Debug, Default)]
struct Figures {
    /// The pauses of the surviving writers, in seconds.
    pauses: Vec<f64>,
    /// The mean rates of the three hosts, each measured while the others are idle.
    alone: Vec<f64>,
    /// The rates of the slowest host in these measurements.
    slowest: Vec<f64>,
    /// The total rates of all hosts at once, each on its own file.
    own_files: Vec<f64>,
    /// The total rates of all hosts at once on one file.
    one_file: Vec<f64>,
}

/// Takes a testbed that runs the original stack.
pub(super) fn run(testbed: &mut Testbed, package: &Path, losses: u32) -> Result<(), LabError> {
    let original = measure(testbed, losses)?;
    testbed.reinstall(Stack::Systole(package))?;
    testbed.form_cluster()?;
    let systole = measure(testbed, losses)?;
    out(&format!(
        "{:44}{:>10}{:>10}{:>8}",
        format!("medians of {losses}"),
        "original",
        "Systole",
        "ratio"
    ));
    for (name, original, systole) in [
        ("pause after a power loss, s", original.pauses, systole.pauses),
        ("pairs/s, one host at a time, mean", original.alone, systole.alone),
        ("pairs/s, one host at a time, slowest host", original.slowest, systole.slowest),
        ("pairs/s, all hosts on their own files", original.own_files, systole.own_files),
        ("pairs/s, all hosts on one file", original.one_file, systole.one_file),
    ] {
        let (original, systole) = (median(original), median(systole));
        out(&format!("{name:44}{original:>10.2}{systole:>10.2}{:>8.2}", systole / original));
    }
    Ok(())
}

fn measure(testbed: &mut Testbed, losses: u32) -> Result<Figures, LabError> {
    setup::mount_disk(testbed, FileSystem::Gfs2)?;
    let mut writers = Writers::start(testbed, FileSystem::Gfs2)?;
    let mut figures = Figures::default();
    for round in 0..losses {
        let joined = Instant::now();
        writers.stop()?;
        writers.testbed.settle()?;
        measure_rates(writers.testbed, &mut figures)?;
        writers.resume(&ALL)?;
        if writers.testbed.is_original {
            pause(POST_JOIN_DELAY.saturating_sub(joined.elapsed()));
        }
        let host = writers.testbed.choose(round % 2 == 1, "loses its power")?;
        figures.pauses.push(writers.lose_power(host)?.as_secs_f64());
        if round + 1 < losses {
            writers.bring_back(host)?;
        }
    }
    writers.finish()?;
    Ok(figures)
}

fn measure_rates(testbed: &mut Testbed, figures: &mut Figures) -> Result<(), LabError> {
    let own = "$(hostname)";
    let alone = [rate(testbed, &[0], own)?, rate(testbed, &[1], own)?, rate(testbed, &[2], own)?];
    let (own_files, one_file) = (rate(testbed, &ALL, own)?, rate(testbed, &ALL, "all")?);
    testbed.say(&format!(
        "pairs/s: one host at a time {alone:.0?}, own files {own_files:.0}, one file {one_file:.0}"
    ));
    figures.alone.push(alone.iter().sum::<f64>() / 3.0);
    figures.slowest.push(alone.into_iter().fold(f64::INFINITY, f64::min));
    figures.own_files.push(own_files);
    figures.one_file.push(one_file);
    Ok(())
}

/// Returns the lock/unlock pairs per second that `hosts` achieve together.
fn rate(testbed: &mut Testbed, hosts: &[usize], file: &str) -> Result<f64, LabError> {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let begin = if hosts.len() > 1 { (now + LEAD_TIME).as_secs_f64() } else { 0.0 };
    let line = format!("{WORKLOAD} rate {MOUNT_POINT}/rate-{file} {begin} {RATE_SECONDS}");
    let parse = |text: &String| text.trim().parse::<f64>().map_err(|_| failure(text.as_str()));
    testbed.run_on(hosts, &line)?.iter().map(parse).sum()
}

/// Returns the median of at least one value.
fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    f64::midpoint(values[(values.len() - 1) / 2], values[values.len() / 2])
}
