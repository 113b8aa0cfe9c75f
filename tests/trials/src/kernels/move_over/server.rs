//! Sets up the NFS server on DRBD under Pacemaker, and reads its state under either stack.

use super::testbed::{SERVERS, Testbed};
use crate::kernels::failure;
use lab::LabError;

/// A script that prints the versions of the system and of the programs under test.
const VERSIONS: &str = r#"
. /etc/os-release
echo "$PRETTY_NAME, Linux $(uname -r)"
dpkg-query --show --showformat=', ${Package} ${Version}' pacemaker corosync drbd-utils crmsh"#;

/// A script that makes the file system on the replicated disk.
const FILL: &str = "
until grep -q cs:Connected /proc/drbd; do sleep 0.5; done
drbdadm new-current-uuid --clear-bitmap data
drbdadm primary data
mkfs.ext4 -q -E nodiscard,lazy_itable_init=0 -N 1024 /dev/drbd0 32M
mount /dev/drbd0 /srv/data
mkdir /srv/data/export
umount /srv/data
drbdadm secondary data";

/// A command that succeeds if the disks of both servers are up to date.
const REPLICATES: &str = "grep -q 'cs:Connected.*ds:UpToDate/UpToDate' /proc/drbd";

/// A command that prints the number of constraints that DRBD's fence handler has placed.
pub(super) const COUNT_HANDLER_CONSTRAINTS: &str = "cibadmin --query --scope constraints > constraints.xml && \
     { grep -c '<rsc_location.*drbd-fence-by-handler' constraints.xml || :; }";

/// A command that succeeds if DRBD's agent has given both servers the best promotion score.
const BOTH_MAY_BE_PROMOTED: &str =
    "[ $(crm_mon -1 --show-node-attributes | grep -c 'master-data.*: 10000') = 2 ]";

/// A command that succeeds if the server has the address of the service.
pub(super) const HAS_ADDRESS: &str = "ip address show eth0 | grep -q 172.25.0.100";

/// Forms the cluster, and waits until it serves NFS.
pub(super) fn set_up(testbed: &mut Testbed, token_ms: u32) -> Result<(), LabError> {
    let versions = testbed.run(0, VERSIONS)?.replace('\n', "");
    testbed.say(&versions);
    testbed.say(&format!("forming a cluster with Pacemaker and a token of {token_ms} ms"));
    testbed.run_on(&SERVERS, &format!("token={token_ms}\n{}", include_str!("prepare.sh")))?;
    testbed.run(0, FILL)?;
    testbed.run_on(&SERVERS, "drbdadm down data\nsync")?;
    testbed.until(0, "crmadmin --dc_lookup --quiet --timeout 30s | grep -q ser")?;
    testbed.give(0, "configuration.xml", include_str!("configuration.xml"))?;
    testbed.run(0, "cibadmin --modify --scope configuration --xml-file /lab/configuration.xml")?;
    wait_for_redundancy(testbed).map(drop)
}

/// Waits until DRBD replicates, its handler has removed its constraint and the cluster is idle.
/// Returns the primary.
pub(super) fn wait_for_replication(testbed: &mut Testbed) -> Result<usize, LabError> {
    testbed.until(0, REPLICATES)?;
    testbed.until(0, &format!("[ \"$({COUNT_HANDLER_CONSTRAINTS})\" = 0 ]"))?;
    settle(testbed)
}

/// Like [`wait_for_replication`], but also waits until the secondary could take over at once.
pub(super) fn wait_for_redundancy(testbed: &mut Testbed) -> Result<usize, LabError> {
    testbed.until(0, REPLICATES)?;
    testbed.until(0, BOTH_MAY_BE_PROMOTED)?;
    wait_for_replication(testbed)
}

/// Waits until the cluster is idle, checks that nothing has failed, and returns the primary.
pub(super) fn settle(testbed: &mut Testbed) -> Result<usize, LabError> {
    let status = testbed.run(0, "crm_resource --wait\ncrm_mon -1 --inactive")?;
    if status.contains("Failed Resource Actions") {
        return Err(failure(status));
    }
    testbed.check_fencing(None)?;
    let line = format!("if grep -qs ro:Primary/ /proc/drbd && {HAS_ADDRESS}; then echo serves; fi");
    let outputs = testbed.run_on(&SERVERS, &line)?;
    match Vec::from_iter(SERVERS.into_iter().filter(|&host| !outputs[host].is_empty()))[..] {
        [primary] => Ok(primary),
        _ => Err(failure(format!("not exactly one host serves NFS\n{status}"))),
    }
}
