//! Compares an imported keepalived pair with Debian's keepalived.
//!
//! Each row of `rows.txt` is a test case. A batch of rows is combined into one `keepalived.conf`
//! per node. Two hosts run these files under keepalived, and two other hosts import them. After
//! each event, both pairs must have the same addresses, routes and notify calls.
//!
//! `SYSTOLE_KEEPALIVED` selects the rows: a seed, row names separated by commas, or `all`.

mod event;
mod observation;
mod pairs;
mod table;

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use event::Event;
use observation::{Observation, Observations};
use table::Row;

use crate::needs::Need;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, pause};

const SELECTION: &str = "SYSTOLE_KEEPALIVED";
const DEFAULT_SEED: &str = "1";
const ROWS_PER_SEED: usize = 10;

/// The maximum duration of a keepalived state transition: one check interval plus four
/// advertisement intervals.
const TRANSITION: Duration = Duration::from_secs(3);

/// The time for which the keepalived hosts and the Systole hosts must agree without any change. It
/// exceeds four VRRP advertisement intervals.
const STABLE: Duration = Duration::from_secs(2);

/// The time without any observed change after which a difference between keepalived and Systole
/// counts as a failure.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The replacement for `TIMEOUT` once a difference from keepalived has been found, because the test
/// has then already failed.
const SHORT_TIMEOUT: Duration = Duration::from_secs(15);

const POLL_INTERVAL: Duration = Duration::from_millis(500);

const SELECTED: &[Scenario] =
    &[scenario("an_import_behaves_like_keepalived", || compare(&selected()?)).needs(&[KEEPALIVED])];

/// The tests that together cover all test cases in `rows.txt`. A single test would exceed the file
/// size and time limits.
const PARTS: &[Scenario] = &[
    scenario("an_import_behaves_like_keepalived_part_1", || compare(&part(0)?))
        .needs(&[KEEPALIVED]),
    scenario("an_import_behaves_like_keepalived_part_2", || compare(&part(1)?))
        .needs(&[KEEPALIVED]),
    scenario("an_import_behaves_like_keepalived_part_3", || compare(&part(2)?))
        .needs(&[KEEPALIVED]),
    scenario("an_import_behaves_like_keepalived_part_4", || compare(&part(3)?))
        .needs(&[KEEPALIVED]),
    scenario("an_import_behaves_like_keepalived_part_5", || compare(&part(4)?))
        .needs(&[KEEPALIVED]),
    scenario("an_import_behaves_like_keepalived_part_6", || compare(&part(5)?))
        .needs(&[KEEPALIVED]),
];

pub(crate) fn stories() -> &'static [Scenario] {
    if selection() == "all" { PARTS } else { SELECTED }
}

const KEEPALIVED: Need = Need::Program("keepalived", "keepalived");

/// Checks that `docs/old-keys.md` describes every intentional difference listed in `rows.txt`.
pub(crate) fn check_documentation() -> TestResult {
    let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/old-keys.md"))?;
    let mut absent = Vec::new();
    for row in table::read()? {
        let quotes = row.exceptions.iter().map(|exception| &exception.documentation);
        let quotes = quotes.filter(|quote| !page.contains(*quote));
        absent.extend(quotes.map(|quote| format!("{}: {quote}", row.name)));
    }
    ensure(absent.is_empty(), || format!("docs/old-keys.md does not say:\n{}", absent.join("\n")))
}

fn selection() -> String {
    std::env::var(SELECTION).unwrap_or_else(|_| DEFAULT_SEED.to_owned())
}

fn selected() -> TestResult<Vec<Row>> {
    let (mut rows, selection) = (table::read()?, selection());
    if let Ok(seed) = selection.parse() {
        fastrand::Rng::with_seed(seed).shuffle(&mut rows);
        rows.truncate(ROWS_PER_SEED);
        return Ok(rows);
    }
    let named = |name| {
        let row = rows.iter().find(|row| row.name == name).cloned();
        row.ok_or_else(|| format!("{SELECTION}: rows.txt has no row `{name}`").into())
    };
    selection.split(',').map(named).collect()
}

/// Returns the test cases for the test `PARTS[number]`. Cases with delays are sorted last, so that
/// only the last test is slow.
fn part(number: usize) -> TestResult<Vec<Row>> {
    let mut rows = table::read()?;
    rows.sort_by_key(|row| row.delay);
    Ok(rows.chunks(rows.len().div_ceil(PARTS.len())).nth(number).unwrap_or_default().to_vec())
}

/// A test case in which Systole and keepalived differ after an event.
struct Difference<'a> {
    row: &'a str,
    event: Event,
    keepalived: [Observation; 2],
    systole: [Observation; 2],
}

impl Difference<'_> {
    /// Returns `true` if the only difference is that a stopping keepalived has made fewer calls. It
    /// does not wait for its scripts to finish, so a busy machine can lose them.
    fn may_be_lost_calls(&self) -> bool {
        let ([theirs, their_peer], [ours, our_peer]) = (&self.keepalived, &self.systole);
        self.event == Event::Stop
            && (&theirs.state, their_peer) == (&ours.state, our_peer)
            && theirs.calls.len() < ours.calls.len()
    }
}

fn compare(rows: &[Row]) -> TestResult {
    World::with_hosts(pairs::HOSTS, pairs::LINKS, |world| {
        pairs::prepare(world, rows)?;
        let mut differences = Vec::new();
        let completed = Event::SEQUENCE.into_iter().try_for_each(|event| {
            let timeout = if differences.is_empty() { TIMEOUT } else { SHORT_TIMEOUT };
            let mut observe = |event| {
                pairs::apply(world, event, transition(rows))?;
                settle(world, rows, event, timeout)
            };
            let mut found = observe(event)?;
            if !found.is_empty() && found.iter().all(Difference::may_be_lost_calls) {
                // A real difference appears again.
                observe(Event::Start)?;
                found = observe(event)?;
            }
            differences.extend(found);
            // Log the differences now, because a test that times out shows only the logs.
            let log = lab::enter::directory().join("differences.log");
            TestResult::Ok(std::fs::write(log, report(&mut differences))?)
        });
        let error = completed.err().map(|error| error.0).unwrap_or_default();
        ensure(differences.is_empty() && error.is_empty(), || report(&mut differences) + &error)
    })
}

fn transition(rows: &[Row]) -> Duration {
    TRANSITION + rows.iter().map(|row| row.delay).max().unwrap_or_default()
}

/// Waits until keepalived has settled after `event` and Systole agrees with it. Returns the test
/// cases that still differ at the timeout.
fn settle<'a>(
    world: &World,
    rows: &'a [Row],
    event: Event,
    timeout: Duration,
) -> TestResult<Vec<Difference<'a>>> {
    let observe = || -> TestResult<_> {
        let keepalived = pairs::observe(world, pairs::KEEPALIVED, rows, event)?;
        Ok((keepalived, pairs::observe(world, pairs::SYSTOLE, rows, event)?))
    };
    let began = Instant::now();
    let (mut last, mut changed) = (observe()?, began);
    loop {
        pause(POLL_INTERVAL);
        let (now, current) = (Instant::now(), observe()?);
        if current != last {
            (last, changed) = (current, Instant::now());
        }
        let differences = differences(rows, event, &last.0, &last.1);
        let needed = if differences.is_empty() { STABLE } else { timeout };
        if now >= began + transition(rows) && now >= changed + needed {
            log(rows, event, &last.0)?;
            return Ok(differences);
        }
    }
}

fn differences<'a>(
    rows: &'a [Row],
    event: Event,
    keepalived: &Observations,
    systole: &Observations,
) -> Vec<Difference<'a>> {
    let mut differences = Vec::new();
    for (number, row) in table::numbered(rows) {
        let (keepalived, systole) = (keepalived[&number].clone(), systole[&number].clone());
        let agrees = match row.exceptions.iter().find(|it| it.events.contains(&event)) {
            None => keepalived == systole,
            Some(exception) if exception.only_calls => {
                keepalived.iter().zip(&systole).all(|(one, other)| one.state == other.state)
            }
            Some(_) => true,
        };
        if !agrees {
            differences.push(Difference { row: &row.name, event, keepalived, systole });
        }
    }
    differences
}

/// Appends the state observed on the keepalived hosts to a file that is kept if the test fails.
fn log(rows: &[Row], event: Event, keepalived: &Observations) -> TestResult {
    let path = lab::enter::directory().join("keepalived.txt");
    let mut file = std::fs::OpenOptions::new().create(true).append(true).open(path)?;
    for (number, row) in table::numbered(rows) {
        let [one, two] = &keepalived[&number];
        let line = format!("{} | {} | {one} | {two}\n", row.name, event.name());
        std::io::Write::write_all(&mut file, line.as_bytes())?;
    }
    Ok(())
}

fn report(differences: &mut [Difference<'_>]) -> String {
    differences.sort_by_key(|difference| difference.row);
    let mut text = String::new();
    for differences in differences.chunk_by(|one, other| one.row == other.row) {
        // Writing to a `String` cannot fail.
        let _infallible = writeln!(text, "{SELECTION}={}", differences[0].row);
        for Difference { event, keepalived, systole, .. } in differences {
            for (program, [one, two]) in [("keepalived", keepalived), ("systole", systole)] {
                let event = event.name();
                let _infallible =
                    writeln!(text, "  {event:9} | {program:10} | node 1: {one} | node 2: {two}");
            }
        }
    }
    text
}
