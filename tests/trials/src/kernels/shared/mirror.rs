//! Tests GFS2 on a clustered RAID 1, whose legs must be equal after a power loss.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt as _;

use super::setup::{self, CLONE_STORAGE, FileSystem};
use super::testbed::{Testbed, others, shared_disks};
use super::writers::Writers;
use crate::kernels::failure;
use lab::{LabError, io_error};

const ARRAY: &str = "/dev/md0";

/// The command that makes the array. It needs several bitmap chunks, because the kernel does not
/// resynchronize a lost host's bitmap in which only the first bit is set.
const CREATE: &str = "mdadm --create /dev/md0 --run --bitmap=clustered --level=mirror \
    --raid-devices=2 --assume-clean --data-offset=1M --size=128M --bitmap-chunk=16M \
    /dev/ubdc /dev/ubdd";

/// The bytes of each leg that hold the data of the array.
const DATA: std::ops::Range<usize> = 1 << 20..129 << 20;

/// The command that writes the last block of the array, which marks it in this host's bitmap.
const WRITE_LAST_BLOCK: &str = "dd if=/dev/zero of=/dev/md0 bs=4K seek=32767 count=1 oflag=direct";

const RESOURCE: &str = "resource create array ocf:heartbeat:Raid1 raidconf=/etc/mdadm/mdadm.conf \
    raiddev=/dev/md0 force_clones=true op monitor interval=60s timeout=120s start timeout=120s \
    stop timeout=120s --group storage";

pub(super) fn run(testbed: &mut Testbed, losses: u32) -> Result<(), LabError> {
    setup::start_dlm(testbed)?;
    testbed.say("making a clustered array");
    testbed.run(0, CREATE)?;
    testbed.run(0, "mdadm --examine /dev/ubdc | grep 'Cluster Name : alpha'")?;
    let description = testbed.run(0, "mdadm --detail --scan")?;
    testbed.run_on_all(&format!("echo '{}' >> /etc/mdadm/mdadm.conf", description.trim()))?;
    FileSystem::Gfs2.make(testbed, ARRAY)?;
    let files = FileSystem::Gfs2.resource(ARRAY);
    testbed.configure(&[&[RESOURCE, &files], &CLONE_STORAGE[..]].concat())?;
    let mut writers = Writers::start(testbed, FileSystem::Gfs2)?;
    for round in 0..losses {
        let host = writers.testbed.choose(round % 2 == 0, "loses its power")?;
        writers.testbed.run(host, WRITE_LAST_BLOCK)?;
        let loss = writers.prepare_loss(host)?;
        writers.testbed.hosts[host].power_off();
        tear_write()?;
        writers.follow_recovery(&loss)?;
        let witness = writers.wait_for_log(&loss, "md0: resync done")?;
        writers.testbed.say(&format!("  {witness} has resynchronized the array"));
        writers.testbed.run_on(&others(host), "grep -F '[UU]' /proc/mdstat")?;
        writers.bring_back(host)?;
    }
    writers.finish()?;
    FileSystem::Gfs2.check(testbed, ARRAY)?;
    testbed.stop_cluster()?;
    let [one, other] = shared_disks().map(|disk| fs::read(disk).map_err(io_error("read a leg")));
    if one?[DATA] != other?[DATA] {
        return Err(failure("the legs of the array differ"));
    }
    testbed.say("both legs are equal");
    Ok(())
}

/// Changes the last block of one leg, like a write that a power loss has interrupted. Only the
/// resynchronization of the lost host's bitmap makes the legs equal again.
fn tear_write() -> Result<(), LabError> {
    let [_, leg] = shared_disks();
    let written = OpenOptions::new().write(true).open(leg);
    let written = written.and_then(|leg| leg.write_all_at(b"torn", DATA.end as u64 - 512));
    written.map_err(io_error("write to a leg"))
}
