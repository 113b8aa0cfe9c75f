//! The commands of `docs/shared-storage.md`, as that page has them.

/// The commands for each node, before the cluster is formed.
pub(super) const PREPARE_GFS2: [&str; 3] = [
    "apt-get install resource-agents psmisc gfs2-utils lvm2 lvm2-lockd",
    "systemctl disable --now lvmlockd lvmlocks",
    "mkdir /srv/data",
];

pub(super) const DISABLE_OCFS2_UNITS: &str = "systemctl disable --now o2cb ocfs2";

pub(super) const START_LOCKING: [&str; 5] = [
    "pcs property set no-quorum-policy=freeze",
    "pcs resource create dlm ocf:pacemaker:controld op monitor interval=10s timeout=120s \
     on-fail=fence group locking --future",
    "pcs resource clone locking meta interleave=true",
    "pcs resource create lvmlockd ocf:heartbeat:lvmlockd op monitor interval=60s timeout=120s \
     on-fail=fence group locking --future",
    "pcs status wait",
];

pub(super) const MAKE_GROUP: &str = "vgcreate --shared shared /dev/sdb";

/// The command for the other nodes after [`MAKE_GROUP`].
pub(super) const JOIN_GROUP: &str = "vgchange --lockstart shared";

pub(super) const MAKE_AND_MOUNT: [&str; 9] = [
    "lvcreate --activate sy --size 100G --name data shared",
    "mkfs.gfs2 -p lock_dlm -t alpha:data -j 3 /dev/shared/data",
    "pcs resource create volume ocf:heartbeat:LVM-activate vgname=shared lvname=data \
     vg_access_mode=lvmlockd activation_mode=shared group storage --future --disabled",
    "pcs resource create files ocf:heartbeat:Filesystem device=/dev/shared/data \
     directory=/srv/data fstype=gfs2 options=noatime op start timeout=120s \
     op monitor interval=60s timeout=120s on-fail=fence group storage --future",
    "pcs resource clone storage meta interleave=true",
    "pcs constraint order start locking-clone then storage-clone",
    "pcs constraint colocation add storage-clone with locking-clone",
    "pcs resource enable volume",
    "pcs status wait",
];

/// The commands for one node, while the file system is mounted everywhere.
pub(super) const GROW: [&str; 2] =
    ["lvextend --size +50G shared/data", "dlm_tool refresh shared/data && gfs2_grow /srv/data"];

/// The command for every node after the growth.
pub(super) const SEE_NEW_SPACE: &str = "df /srv/data";

/// Returns a script of commands, with the disk and the sizes of the test hosts. It answers each
/// question with yes, and ends at the first failure.
pub(super) fn script(commands: &[&str]) -> String {
    format!("set -e\nexport DEBIAN_FRONTEND=noninteractive\n{}", commands.join("\n"))
        .replace("apt-get install", "apt-get install -y")
        .replace("mkfs.gfs2", "echo y | mkfs.gfs2")
        .replace("/dev/sdb", "/dev/ubdc")
        .replace("100G", "100M")
        .replace("+50G", "+200M")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_has_each_command() {
        let page = include_str!("../../../../../docs/shared-storage.md").replace("\\\n", "");
        let page = Vec::from_iter(page.split_whitespace()).join(" ");
        for commands in [
            &PREPARE_GFS2[..],
            &START_LOCKING[..],
            &MAKE_AND_MOUNT[..2],
            &MAKE_AND_MOUNT[2..],
            &GROW[..],
            &[SEE_NEW_SPACE],
            &[MAKE_GROUP],
            &[JOIN_GROUP],
            &[DISABLE_OCFS2_UNITS],
        ] {
            assert!(page.contains(&commands.join(" ")), "{commands:?}");
        }
    }
}
