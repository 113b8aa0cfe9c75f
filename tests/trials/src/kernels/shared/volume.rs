//! Tests that a volume with exclusive activation moves after a failure, and is never active on two
//! hosts.

use std::fs;
use std::time::Instant;

use super::ledger;
use super::setup::{self, VOLUME};
use super::testbed::{ALL, Testbed, others};
use crate::kernels::failure;
use lab::LabError;

/// The volume needs the group `locking`, prefers ser1 to ser2, and stays where it is.
const PLACEMENT: [&str; 4] = [
    "constraint order start locking-clone then storage",
    "constraint colocation add storage with locking-clone",
    "constraint location storage prefers ser1=20 ser2=10",
    "resource meta volume resource-stickiness=1000",
];

pub(super) fn run(testbed: &mut Testbed, losses: u32) -> Result<(), LabError> {
    setup::make_volume(testbed, "ey")?;
    for host in ALL {
        watch(testbed, host)?;
    }
    let resource = setup::volume_resource("exclusive");
    testbed.configure(&[&[resource.as_str()], &PLACEMENT[..]].concat())?;
    let mut homes = vec![0];
    check_refused(testbed, 0)?;
    testbed.say("ser1 is cut off, and ser2 keeps trying to activate the volume");
    let partition = testbed.isolate(0)?;
    testbed.delay_fencing(true)?;
    // Bypass the cluster's order of actions, so that only the lock protects the volume.
    testbed.until(1, "lvchange --activate ey shared/data")?;
    if !testbed.take_fencing(0) {
        return Err(failure("ser2 has activated the volume before ser1 was fenced"));
    }
    testbed.delay_fencing(false)?;
    partition.end()?;
    homes.push(follow_move(testbed, 0)?);
    for _ in 0..losses {
        let home = homes[homes.len() - 1];
        testbed.say(&format!("{} loses its power", testbed.name(home)));
        testbed.hosts[home].power_off();
        let began = Instant::now();
        while !testbed.take_fencing(home) {
            testbed.keep_waiting(began, "the fencing")?;
        }
        homes.push(follow_move(testbed, home)?);
    }
    let samples = ALL.map(|host| {
        fs::read_to_string(testbed.hosts[host].shared().join("active")).unwrap_or_default()
    });
    let seen = ledger::succession(&samples);
    if seen != homes {
        return Err(failure(format!("the volume was active on {seen:?} in turn, not {homes:?}")));
    }
    testbed.say("the volume was never active on two hosts");
    testbed.stop_cluster()
}

/// Makes a host append the time to `/lab/active` twenty times a second while the volume is active.
fn watch(testbed: &mut Testbed, host: usize) -> Result<(), LabError> {
    let script = format!(
        "bash -c 'while :; do test -b {VOLUME} && echo ${{EPOCHREALTIME/./}} >> /lab/active; \
         read -t 0.05 <> /run/lab-idle; done'"
    );
    testbed.hosts[host].start(&script).map(drop)
}

/// Waits until the volume has left a fenced host, brings that host back, and returns the new one.
fn follow_move(testbed: &mut Testbed, lost: usize) -> Result<usize, LabError> {
    let home = 1 - lost;
    let name = testbed.name(home);
    testbed.switch_on(lost)?;
    testbed.until(home, &format!("crm_resource --locate -r volume | grep -q 'on: {name}'"))?;
    testbed.say(&format!("  the volume is active on {name}"));
    watch(testbed, lost)?;
    testbed.until(lost, "pgrep -x lvmlockd")?;
    testbed.settle()?;
    check_refused(testbed, home)?;
    Ok(home)
}

/// Checks that the volume is active on `home`, and that the other hosts cannot activate it.
fn check_refused(testbed: &mut Testbed, home: usize) -> Result<(), LabError> {
    testbed.run(home, &format!("test -b {VOLUME}"))?;
    let line = format!(
        "set -e; vgchange --lockstart shared\n\
         for mode in ey sy; do\n\
         lvchange --activate $mode shared/data 2>&1 | tee /dev/stderr | grep -q 'locked by other host'\n\
         done\n\
         ! test -b {VOLUME}"
    );
    testbed.run_on(&others(home), &line)?;
    testbed.check_no_fencing()
}
