//! Tests GFS2 in a shared volume group through power losses, network splits and killed daemons.

use std::time::Instant;

use super::locks;
use super::setup::{self, CLONE_STORAGE, FileSystem, MOUNT_POINT, VOLUME};
use super::testbed::{Testbed, others};
use super::writers::Writers;
use crate::kernels::failure;
use lab::LabError;
use lab::console::pause;

/// Each daemon with a command that prints its process ID. The first runs only on the DC.
const DAEMONS: [(&str, &str); 6] = [
    ("pengine", "pgrep -f '^[^ ]* pengine$'"),
    ("node", "pgrep -f '^[^ ]* node$'"),
    ("lrmd", "pgrep -f '^[^ ]* lrmd$'"),
    ("pcsd", "pgrep -f '^[^ ]* pcsd$'"),
    ("dlm-keeper", "pgrep -x dlm-keeper"),
    ("dlm_controld", "pgrep -x dlm_controld"),
];

pub(super) fn run(testbed: &mut Testbed, losses: u32) -> Result<(), LabError> {
    setup::make_volume(testbed, "sy")?;
    FileSystem::Gfs2.make(testbed, VOLUME)?;
    let resources = [setup::volume_resource("shared"), FileSystem::Gfs2.resource(VOLUME)];
    testbed.configure(&[&[&*resources[0], &*resources[1]], &CLONE_STORAGE[..]].concat())?;
    locks::check(testbed)?;
    refuse_other_cluster(testbed)?;
    if !testbed.is_original {
        find_enabled_unit(testbed)?;
    }
    let mut writers = Writers::start(testbed, FileSystem::Gfs2)?;
    lose_power(&mut writers, losses)?;
    for is_dc in [true, false] {
        let host = writers.testbed.choose(is_dc, "is cut off")?;
        writers.split(host)?;
    }
    if !writers.testbed.is_original {
        kill_daemons(&mut writers)?;
    }
    stop_and_start(&mut writers)?;
    writers.finish()?;
    FileSystem::Gfs2.check(testbed, VOLUME)?;
    testbed.stop_cluster()
}

/// Checks that a file system of another cluster is not mounted, and leaves no lockspace.
fn refuse_other_cluster(testbed: &mut Testbed) -> Result<(), LabError> {
    testbed.run(0, "mkfs.gfs2 -O -p lock_dlm -t beta:foreign -j 1 -J 8 /dev/ubdb")?;
    testbed.run(0, "! mount -t gfs2 /dev/ubdb /mnt && dmesg | grep 'cluster name.*beta'")?;
    testbed.expect(0, "dlm_tool ls | grep -c foreign || true", "0\n")?;
    testbed.say("a file system of another cluster is refused");
    Ok(())
}

/// Checks that doctor names lvmlockd's unit while it is enabled on another host.
fn find_enabled_unit(testbed: &mut Testbed) -> Result<(), LabError> {
    testbed.run(0, "! pcs cluster doctor | grep 'systemctl disable'")?;
    testbed.run(1, "systemctl enable lvmlockd")?;
    testbed.until(0, "pcs cluster doctor | grep 'unit lvmlockd is enabled on ser2'")?;
    testbed.run(1, "systemctl disable lvmlockd && sync")?;
    testbed.say("doctor names an enabled unit of lvmlockd");
    Ok(())
}

/// Cuts the power `losses` times: of the DC, of another host, and of two hosts in a row.
fn lose_power(writers: &mut Writers<'_>, losses: u32) -> Result<(), LabError> {
    let mut done = 0;
    while done < losses {
        if done % 4 == 2 && done + 2 <= losses {
            lose_two(writers, done % 8 == 6)?;
            done += 2;
        } else {
            let host = writers.testbed.choose(done % 4 == 0, "loses its power")?;
            writers.lose_power(host)?;
            writers.bring_back(host)?;
            done += 1;
        }
    }
    Ok(())
}

/// Cuts the power of a second host during the recovery from the loss of a first. The last host has
/// no quorum, and must stay paused until the first is back.
fn lose_two(writers: &mut Writers<'_>, is_dc_first: bool) -> Result<(), LabError> {
    let first = writers.testbed.choose(is_dc_first, "loses its power")?;
    // `choose` takes the host after the DC, so the DC is either `first` or `second`.
    let [last, second] = others(first);
    let losses = [writers.prepare_loss(first)?, writers.prepare_loss(second)?];
    writers.testbed.hosts[first].power_off();
    writers.wait_for_fencing(&losses[0], None)?;
    let began = Instant::now();
    while writers.witness(&losses[0], "dlm_recover").is_none() {
        writers.testbed.keep_waiting(began, "the start of the recovery")?;
    }
    writers.testbed.hosts[second].power_off();
    let moment = if writers.is_replayed(&losses[0]) { "after" } else { "before" };
    let name = writers.testbed.name(second);
    writers.testbed.say(&format!("  {name} loses its power in the recovery, {moment} the replay"));
    writers.testbed.until(last, "corosync-quorumtool -s | grep -q 'Quorate: *No'")?;
    writers.testbed.switch_on(first)?;
    writers.wait_for_fencing(&losses[1], Some(last))?;
    writers.testbed.switch_on(second)?;
    let witnesses = [writers.wait_for_replay(&losses[0])?, writers.wait_for_replay(&losses[1])?];
    writers.testbed.say(&format!(
        "  {} waited for quorum; {} replayed the journals",
        writers.testbed.name(last),
        witnesses.join(" and ")
    ));
    writers.resume(&[first, second])
}

/// Kills each daemon on the DC and on another host, and then `dlm_controld` with its keeper.
fn kill_daemons(writers: &mut Writers<'_>) -> Result<(), LabError> {
    for is_dc in [true, false] {
        let host = writers.testbed.choose(is_dc, "has its daemons killed")?;
        for daemon in DAEMONS.into_iter().skip(usize::from(!is_dc)) {
            kill(writers, host, &[daemon])?;
        }
        kill(writers, host, &DAEMONS[4..])?;
    }
    // Give the cluster the time for a fencing that it should not have decided on.
    pause(writers.testbed.token());
    writers.check()?;
    writers.testbed.settle()
}

fn kill(writers: &mut Writers<'_>, host: usize, daemons: &[(&str, &str)]) -> Result<(), LabError> {
    let (names, searches): (Vec<_>, Vec<_>) = daemons.iter().copied().unzip();
    // The scheduler starts only when a change needs a plan.
    let change = "pcs stonith meta power killed=$(date +%s%N)";
    let wake = if names == ["pengine"] { change } else { "true" };
    let search = searches.join(" && ");
    writers.testbed.until(host, &format!("{wake} && {search}"))?;
    let old = writers.testbed.run(host, &search)?.replace('\n', " ");
    let began = Instant::now();
    writers.testbed.run(host, &format!("kill -KILL {old}"))?;
    // A killed scheduler stays a zombie until the next plan, so the change must come first.
    let old_ended = format!("! ps -p '{}'", old.trim());
    writers.testbed.until(host, &format!("{wake} && {old_ended} && {search}"))?;
    writers.check()?;
    let (names, seconds) = (names.join(" and "), began.elapsed().as_secs_f64());
    writers.testbed.say(&format!("  {names}: all locks were confirmed after {seconds:.1} s"));
    Ok(())
}

/// Stops the cluster on one host, which needs neither fencing nor a replay, and starts it again.
fn stop_and_start(writers: &mut Writers<'_>) -> Result<(), LabError> {
    let host = writers.testbed.choose(true, "stops in order and starts again")?;
    let departure = writers.prepare_loss(host)?;
    writers.testbed.run(host, "pcs cluster stop")?;
    let leftovers =
        format!("ls /sys/kernel/dlm; grep {MOUNT_POINT} /proc/mounts; pgrep -x dlm_controld");
    writers.testbed.expect(host, &format!("{leftovers}; true"), "")?;
    writers.wait_for_progress(&others(host))?;
    writers.testbed.run(host, "pcs cluster start")?;
    writers.resume(&[host])?;
    if writers.is_replayed(&departure) {
        return Err(failure("a journal was replayed after an orderly stop"));
    }
    Ok(())
}
