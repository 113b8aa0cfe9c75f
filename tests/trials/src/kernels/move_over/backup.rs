//! Restores `pcs config backup` on emptied hosts.

use super::client::{Client, Mark};
use super::server::{self, HAS_ADDRESS};
use super::testbed::{SERVERS, Testbed};
use lab::LabError;

/// A script that prints everything that a restore must bring back.
const CONFIGURATION: &str = "cibadmin --query --scope configuration
cat /etc/corosync/corosync.conf
sha256sum /etc/corosync/authkey";

const FILES: [&str; 3] =
    ["/etc/corosync/corosync.conf", "/etc/corosync/authkey", "/var/lib/pacemaker/cib/cib.xml"];

pub(super) fn run(testbed: &mut Testbed, client: &Client) -> Result<(), LabError> {
    let (before, mark) = (testbed.run_on(&SERVERS, CONFIGURATION)?, Mark::now(testbed));
    testbed.run(0, "pcs config backup saved\npcs cluster destroy --all")?;
    let leftovers = format!(
        "for file in {}; do [ ! -e $file ] || echo $file; done\n\
         drbdsetup show\n\
         if {HAS_ADDRESS}; then echo address; fi",
        FILES.join(" ")
    );
    for host in SERVERS {
        testbed.expect(host, &leftovers, "")?;
    }
    testbed.say("the cluster is saved and destroyed");
    testbed.run(0, "pcs config restore saved.tar.bz2\npcs cluster start --all --wait")?;
    server::wait_for_replication(testbed)?;
    for host in SERVERS {
        testbed.expect(host, CONFIGURATION, &before[host])?;
    }
    client.longest_pause(testbed, mark)?;
    testbed.say("the restored cluster has the same configuration, and the client writes again");
    Ok(())
}
