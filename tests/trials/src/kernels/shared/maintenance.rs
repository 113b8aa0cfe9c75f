//! Tests that GFS2, set up by the manual, survives everyday operations while all hosts write.

use std::time::Instant;

use super::manual::{
    self, GROW, JOIN_GROUP, MAKE_AND_MOUNT, MAKE_GROUP, SEE_NEW_SPACE, START_LOCKING,
};
use super::setup::{FileSystem, MOUNT_POINT, VOLUME};
use super::testbed::{ALL, Testbed, others};
use super::writers::Writers;
use crate::kernels::failure;
use lab::LabError;

/// The size of the volume in bytes, after it has grown from 100 MiB by 200 MiB.
const GROWN_BYTES: u64 = 300 << 20;

/// The size in MiB of a file that does not fit beside the three journals before the growth.
const LARGE_FILE_MEGABYTES: u32 = 80;

/// The number of files that a host synchronizes right before its withdrawal.
const SYNCED_FILES: u32 = 20;

pub(super) fn run(testbed: &mut Testbed) -> Result<(), LabError> {
    set_up(testbed)?;
    let mut writers = Writers::start(testbed, FileSystem::Gfs2)?.without_summaries();
    for host in ALL {
        reboot(&mut writers, host)?;
    }
    stand_by(&mut writers)?;
    grow(&mut writers)?;
    withdraw(&mut writers)?;
    let host = writers.testbed.choose(true, "loses its power")?;
    writers.lose_power(host)?;
    writers.bring_back(host)?;
    writers.finish()
}

fn set_up(testbed: &mut Testbed) -> Result<(), LabError> {
    testbed.say("starting the lock managers");
    testbed.run(0, &manual::script(&START_LOCKING))?;
    testbed.say("making and mounting the file system");
    testbed.run(0, &manual::script(&[MAKE_GROUP]))?;
    testbed.run_on(&others(0), JOIN_GROUP)?;
    testbed.run(0, &manual::script(&MAKE_AND_MOUNT))?;
    testbed.settle()
}

/// Reboots a host whose writer still runs, which needs neither fencing nor a replay.
fn reboot(writers: &mut Writers<'_>, host: usize) -> Result<(), LabError> {
    writers.testbed.say(&format!("{} reboots", writers.testbed.name(host)));
    let departure = writers.prepare_loss(host)?;
    writers.testbed.reboot(host)?;
    writers.wait_for_progress(&others(host))?;
    writers.resume(&[host])?;
    if writers.is_replayed(&departure) {
        return Err(failure("a journal was replayed after a reboot"));
    }
    Ok(())
}

fn stand_by(writers: &mut Writers<'_>) -> Result<(), LabError> {
    let host = writers.testbed.choose(true, "goes into standby and returns")?;
    let (name, other) = (writers.testbed.name(host), others(host)[0]);
    writers.testbed.run(other, &format!("pcs node standby {name}"))?;
    writers.testbed.settle()?;
    writers.testbed.expect(host, "ls /sys/kernel/dlm", "")?;
    writers.wait_for_progress(&others(host))?;
    writers.testbed.run(other, &format!("pcs node unstandby {name}"))?;
    writers.resume(&[host])
}

/// Grows the file system on the first host, and writes into the new space from the others.
fn grow(writers: &mut Writers<'_>) -> Result<(), LabError> {
    let testbed = &mut *writers.testbed;
    testbed.say("ser1 grows the volume and the file system");
    testbed.run(0, &manual::script(&GROW))?;
    testbed.run_on_all(SEE_NEW_SPACE)?;
    for host in ALL {
        let size = format!("blockdev --getsize64 {VOLUME}");
        testbed.expect(host, &size, &format!("{GROWN_BYTES}\n"))?;
    }
    let write = format!(
        "dd if=/dev/zero of={MOUNT_POINT}/large-$(hostname) bs=1M count={LARGE_FILE_MEGABYTES} \
         conv=fsync"
    );
    testbed.run_on(&others(0), &write)?;
    testbed.say("  the other hosts have written into the new space");
    writers.check()
}

/// Makes GFS2 withdraw on a host that has files only in its journal, and brings that host back.
fn withdraw(writers: &mut Writers<'_>) -> Result<(), LabError> {
    let host = writers.testbed.choose(false, "withdraws from the file system")?;
    let (name, other) = (writers.testbed.name(host), others(host)[0]);
    let directory = format!("{MOUNT_POINT}/synced");
    let write = format!(
        "set -e; mkdir {directory}; sync\n\
         for number in $(seq {SYNCED_FILES}); do\n\
         echo record | dd of={directory}/$number conv=fsync status=none\n\
         done\n\
         sync {directory}"
    );
    let loss = writers.prepare_loss(host)?;
    writers.testbed.run(host, &write)?;
    // On Linux 6.1 the unmount of a withdrawn file system can hang.
    writers.testbed.tolerate_fencing(host, true);
    writers.testbed.hosts[host].start("echo 1 > /sys/fs/gfs2/alpha:data/withdraw")?;
    let outcome = wait_for_withdrawal(writers.testbed, host)?;
    let witness = writers.wait_for_replay(&loss)?;
    writers.wait_for_progress(&others(host))?;
    let count = format!("cat {directory}/* | grep -c record");
    writers.testbed.expect(other, &count, &format!("{SYNCED_FILES}\n"))?;
    writers.testbed.say(&format!("  {outcome}; {witness} replayed the journal"));

    let is_recovered = writers.testbed.take_fencing(host)
        || !writers.testbed.run(other, "pcs status")?.contains("withdrawn");
    if !is_recovered {
        writers.testbed.say(&format!("  {name} goes into standby and returns"));
        writers.testbed.run(other, &format!("pcs node standby {name}"))?;
    }
    writers.testbed.until(other, "crm_resource --wait")?;
    writers.testbed.tolerate_fencing(host, false);
    if writers.testbed.take_fencing(host) {
        writers.testbed.say(&format!("  {name} was fenced"));
        writers.testbed.switch_on(host)?;
    }
    if !is_recovered {
        writers.testbed.run(other, &format!("pcs node unstandby {name}"))?;
    }
    writers.resume(&[host])
}

/// Waits until the status shows the withdrawal of a host, or GFS2 has crashed its kernel, and
/// describes which has happened.
fn wait_for_withdrawal(testbed: &mut Testbed, host: usize) -> Result<&'static str, LabError> {
    let began = Instant::now();
    loop {
        if testbed.hosts[host].output().contains("Kernel panic") {
            return Ok("its kernel has crashed");
        }
        if testbed.run(others(host)[0], "pcs status")?.contains("withdrawn") {
            return Ok("the status shows it");
        }
        testbed.keep_waiting(began, "the withdrawal in the status")?;
    }
}
