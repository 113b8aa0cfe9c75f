//! Cuts the replication link and the primary's power, and measures the client's pauses.

use std::time::Duration;

use super::client::{Client, Mark, check_records};
use super::server::{self, COUNT_HANDLER_CONSTRAINTS};
use super::testbed::{Testbed, peer};
use super::{Options, Stack};
use crate::kernels::failure;
use lab::LabError;
use lab::console::out;
use lab::hosts::run;

/// The rules that drop DRBD's packets on the bridge between the hosts.
const CUT: &str = "add table bridge replication; \
     add chain bridge replication between { type filter hook forward priority 0; }; \
     add rule bridge replication between tcp dport 7788 drop; \
     add rule bridge replication between tcp sport 7788 drop";

/// The exit code of the handler if the peer is online and may no longer be promoted.
const PEER_OUTDATED: u8 = 4;

/// The exit code of the handler if the cluster has fenced the peer.
const PEER_FENCED: u8 = 7;

/// A handler that runs this long has waited for its timeout of 90 s. Further cuts would only
/// measure that timeout again.
const HANDLER_TIMED_OUT: Duration = Duration::from_secs(80);

/// One run of DRBD's fence handler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct HandlerRun {
    took: Duration,
    code: u8,
}

/// The measurements of one fault.
#[derive(Clone, Copy, Debug)]
struct Sample {
    pause: Duration,
    handler: HandlerRun,
}

/// The samples of one stack.
#[derive(Debug, Default)]
pub(super) struct Figures {
    cuts: Vec<Sample>,
    losses: Vec<Sample>,
}

/// Causes the faults, and leaves the cluster with both servers.
pub(super) fn measure(
    testbed: &mut Testbed,
    client: &Client,
    stack: Stack,
    options: &Options,
) -> Result<Figures, LabError> {
    let mut figures = Figures::default();
    for _ in 0..options.cuts {
        let sample = cut_link(testbed, client)?;
        check_handler(stack, sample.handler, PEER_OUTDATED)?;
        figures.cuts.push(sample);
        if sample.handler.took > HANDLER_TIMED_OUT {
            break;
        }
    }
    for _ in 0..options.losses {
        let sample = lose_power(testbed, client)?;
        check_handler(stack, sample.handler, PEER_FENCED)?;
        figures.losses.push(sample);
    }
    let primary = server::wait_for_redundancy(testbed)?;
    check_records(testbed, primary)?;
    Ok(figures)
}

/// Checks that the handler has recognised the state of the peer. It cannot with Pacemaker 3.
fn check_handler(stack: Stack, handler: HandlerRun, expected: u8) -> Result<(), LabError> {
    if stack == Stack::Pacemaker || handler.code == expected {
        return Ok(());
    }
    Err(failure(format!("DRBD's handler has exited with {} instead of {expected}", handler.code)))
}

fn cut_link(testbed: &mut Testbed, client: &Client) -> Result<Sample, LabError> {
    let primary = server::wait_for_replication(testbed)?;
    // The cut comes while records flow, because DRBD's timer begins at the last packet.
    client.longest_pause(testbed, Mark::now(testbed))?;
    testbed.say(&format!("{} loses the replication link", testbed.name(primary)));
    let sample = observe(testbed, client, primary, |_| run("nft", &[CUT]).map(drop))?;
    testbed.expect(primary, COUNT_HANDLER_CONSTRAINTS, "1")?;
    testbed.run(primary, "grep 'ro:Primary/Unknown' /proc/drbd")?;
    run("nft", &["delete table bridge replication"])?;
    Ok(sample)
}

fn lose_power(testbed: &mut Testbed, client: &Client) -> Result<Sample, LabError> {
    let primary = server::wait_for_redundancy(testbed)?;
    let (name, former) = (testbed.name(primary), testbed.hosts[primary].boot_id());
    let is_dc = testbed.run(primary, "crmadmin --dc_lookup --quiet")?.trim() == name;
    client.longest_pause(testbed, Mark::now(testbed))?;
    testbed.say(&format!("{name}{} loses its power", if is_dc { ", the DC," } else { "" }));
    let sample = observe(testbed, client, peer(primary), |testbed| {
        testbed.hosts[primary].power_off();
        Ok(())
    })?;
    testbed.check_fencing(Some(primary))?;
    testbed.hosts[primary].switch_on()?;
    testbed.hosts[primary].wait_for_boot(former.as_deref())?;
    Ok(sample)
}

/// Causes a fault, and waits until the handler has run on `survivor` and the client writes again.
fn observe(
    testbed: &mut Testbed,
    client: &Client,
    survivor: usize,
    fault: impl FnOnce(&mut Testbed) -> Result<(), LabError>,
) -> Result<Sample, LabError> {
    let (mark, known) = (Mark::now(testbed), testbed.lines(survivor, "kernel-log").len());
    fault(testbed)?;
    let handler = testbed.wait_for("DRBD's fence handler", || {
        first_handler_run(testbed.lines(survivor, "kernel-log").get(known..)?)
    })?;
    let pause = client.longest_pause(testbed, mark)?;
    testbed.say(&format!(
        "  the client paused for {:.1} s; the handler ran for {:.1} s and exited with {}",
        pause.as_secs_f64(),
        handler.took.as_secs_f64(),
        handler.code
    ));
    Ok(Sample { pause, handler })
}

/// Finds the first complete run of the fence handler in lines of the kernel's log.
fn first_handler_run(log: &[String]) -> Option<HandlerRun> {
    let time = |line: &str| {
        let seconds = line.strip_prefix('[')?.split_once(']')?.0.trim().parse().ok()?;
        Duration::try_from_secs_f64(seconds).ok()
    };
    let mut lines = log.iter().filter(|line| line.contains("drbdadm fence-peer"));
    let (start, end) = (lines.next()?, lines.next()?);
    let code = end.split_once(" exit code ")?.1.split(' ').next()?.parse().ok()?;
    Some(HandlerRun { took: time(end)?.saturating_sub(time(start)?), code })
}

/// Prints all samples of both stacks side by side.
pub(super) fn print_comparison(pacemaker: &Figures, systole: &Figures) {
    let row =
        |name: &str, [left, right]: [String; 2]| out(&format!("{name:40}{left:>20}{right:>20}"));
    let list = |samples: &[Sample], figure: fn(&Sample) -> Duration| {
        let seconds = samples.iter().map(|sample| format!("{:.1}", figure(sample).as_secs_f64()));
        Vec::from_iter(seconds).join(" ")
    };
    row("seconds of each round", ["Pacemaker", "Systole"].map(str::to_owned));
    for (name, samples) in [
        ("pause after a power loss", [&pacemaker.losses, &systole.losses]),
        ("pause after a cut replication link", [&pacemaker.cuts, &systole.cuts]),
    ] {
        row(name, samples.map(|samples| list(samples, |sample| sample.pause)));
        row("  DRBD's handler", samples.map(|samples| list(samples, |sample| sample.handler.took)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_of_the_handler_needs_its_start_and_its_end() {
        let log = [
            "[   99.500000] drbd data: helper command: /sbin/drbdadm fence-peer data",
            "[   99.750000] drbd data: Connection closed",
            "[  101.000000] drbd data: helper command: /sbin/drbdadm fence-peer data exit code 4 (0x400)",
        ]
        .map(str::to_owned);
        assert_eq!(first_handler_run(&log[..2]), None);
        let run = HandlerRun { took: Duration::from_millis(1500), code: PEER_OUTDATED };
        assert_eq!(first_handler_run(&log), Some(run));
    }
}
