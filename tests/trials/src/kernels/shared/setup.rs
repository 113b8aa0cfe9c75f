//! The commands with which an administrator sets up shared storage.

use super::ledger::last_between;
use super::testbed::{Testbed, others};
use lab::LabError;

/// The directory at which all hosts mount the file system.
pub(super) const MOUNT_POINT: &str = "/srv/data";

/// The first shared disk.
pub(super) const DISK: &str = "/dev/ubdc";

/// The logical volume in the shared volume group.
pub(super) const VOLUME: &str = "/dev/shared/data";

/// The resource of the lock manager. The group `locking` is cloned.
const DLM: [&str; 3] = [
    "property set no-quorum-policy=freeze",
    "resource create dlm ocf:pacemaker:controld op monitor interval=10s timeout=120s on-fail=fence \
     --group locking",
    "resource clone locking meta interleave=true",
];

const LVMLOCKD: &str = "resource create lvmlockd ocf:heartbeat:lvmlockd \
     op monitor interval=60s timeout=120s on-fail=fence --group locking";

/// The commands that run the group `storage` on every node, after the group `locking`.
pub(super) const CLONE_STORAGE: [&str; 3] = [
    "resource clone storage meta interleave=true",
    "constraint order start locking-clone then storage-clone",
    "constraint colocation add storage-clone with locking-clone",
];

/// A cluster file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileSystem {
    Gfs2,
    Ocfs2,
}

impl FileSystem {
    /// Makes the file system on a device, with a journal for each host.
    pub(super) fn make(self, testbed: &mut Testbed, device: &str) -> Result<(), LabError> {
        let program = match self {
            Self::Gfs2 => "mkfs.gfs2 -O -p lock_dlm -t alpha:data -j 3 -J 8",
            Self::Ocfs2 => {
                "mkfs.ocfs2 --cluster-stack=pcmk --cluster-name=alpha -N 3 -J size=8M -L data"
            }
        };
        testbed.run_on_all(&format!("mkdir -p {MOUNT_POINT}"))?;
        testbed.run(0, &format!("{program} {device}")).map(drop)
    }

    /// Returns the command that adds the file system to the group `storage`.
    pub(super) fn resource(self, device: &str) -> String {
        let (name, options) = match self {
            // Only `write_summary` and an unmount write the summary of free space.
            Self::Gfs2 => ("gfs2", "noatime,statfs_quantum=36000"),
            Self::Ocfs2 => ("ocfs2", "noatime"),
        };
        format!(
            "resource create files ocf:heartbeat:Filesystem device={device} \
             directory={MOUNT_POINT} fstype={name} options={options} \
             op monitor interval=60s timeout=120s on-fail=fence --group storage"
        )
    }

    /// Makes a host add its changes to GFS2's summary of free space. Call this on a host before its
    /// loss, and on the host that has replayed its journal.
    ///
    /// After a replay, Linux 6.1 keeps the summary cached, and overwrites with it what another host
    /// writes first. `fsck.gfs2` then reports a wrong statfs file, also with Debian's `dlm_controld`.
    pub(super) fn write_summary(self, testbed: &mut Testbed, host: usize) -> Result<(), LabError> {
        let line = format!(
            "grep -q ' {MOUNT_POINT} ' /proc/mounts && echo 1 > /sys/fs/gfs2/alpha:data/statfs_sync"
        );
        match self {
            Self::Gfs2 => testbed.until(host, &line).map(drop),
            Self::Ocfs2 => Ok(()),
        }
    }

    /// Returns the text with which other kernels report the replay of a host's journal, given the
    /// kernel log of that host.
    pub(super) fn replay_message(self, log: &str) -> Option<String> {
        match self {
            Self::Gfs2 => last_between(log, "fsid=alpha:data.", ": jid=")
                .map(|journal| format!("jid={journal}: Journal replayed")),
            Self::Ocfs2 => last_between(log, " on (node ", ") with ")
                .map(|node_and_slot| format!("End replay journal (node {node_and_slot})")),
        }
    }

    /// Unmounts the file system on all hosts, and checks it without changing it.
    pub(super) fn check(self, testbed: &mut Testbed, device: &str) -> Result<(), LabError> {
        let program = match self {
            Self::Gfs2 => "fsck.gfs2 -n",
            Self::Ocfs2 => "fsck.ocfs2 -fn",
        };
        testbed.configure(&["resource disable files"])?;
        testbed.run_on_all(&format!("! grep {MOUNT_POINT} /proc/mounts"))?;
        testbed.run(0, &format!("blockdev --flushbufs {device} && {program} {device}"))?;
        testbed.say(&format!("{program} finds the file system clean"));
        Ok(())
    }
}

/// Starts the lock manager on all hosts.
pub(super) fn start_dlm(testbed: &mut Testbed) -> Result<(), LabError> {
    testbed.configure(&DLM)
}

/// Starts the lock manager and lvmlockd on all hosts, and makes the volume group `shared` with
/// [`VOLUME`], which is active on the first host. `mode` is `sy` (shared) or `ey` (exclusive).
pub(super) fn make_volume(testbed: &mut Testbed, mode: &str) -> Result<(), LabError> {
    testbed.configure(&[&DLM[..], &[LVMLOCKD]].concat())?;
    testbed.say("making a shared volume group");
    testbed.run(0, "vgcreate --shared shared /dev/ubdc")?;
    testbed.run_on(&others(0), "vgchange --lockstart shared")?;
    testbed.run(0, &format!("lvcreate --activate {mode} --size 400M --name data shared")).map(drop)
}

/// Returns the command that adds [`VOLUME`] to the group `storage`. `mode` is `shared` or
/// `exclusive`.
pub(super) fn volume_resource(mode: &str) -> String {
    format!(
        "resource create volume ocf:heartbeat:LVM-activate vgname=shared lvname=data \
         vg_access_mode=lvmlockd activation_mode={mode} op monitor interval=60s timeout=120s \
         --group storage"
    )
}

/// Makes a file system directly on the first shared disk, and mounts it on all hosts.
pub(super) fn mount_disk(testbed: &mut Testbed, kind: FileSystem) -> Result<(), LabError> {
    start_dlm(testbed)?;
    kind.make(testbed, DISK)?;
    testbed.configure(&[&[kind.resource(DISK).as_str()], &CLONE_STORAGE[..]].concat())
}
