//! Moves the cluster to Systole with the commands of `docs/moving.md`.

use std::fs;
use std::path::Path;

use super::client::{Client, Mark};
use super::server;
use super::testbed::{SERVERS, Testbed};
use crate::kernels::failure;
use lab::cluster::PASSWORD;
use lab::console::out;
use lab::{LabError, io_error};

const CHECK: [&str; 2] =
    ["dpkg-deb --extract systole_*.deb new", "new/usr/sbin/systole move-over check"];

/// The check for the other node, which root cannot reach with `ssh`.
const CHECK_LOCALLY: &str = "systole move-over check --local";

const PREPARE: [&str; 2] =
    ["cibadmin --query > before-systole.xml", "new/usr/sbin/systole move-over prepare"];

const STOP: [&str; 1] = ["systemctl stop pacemaker"];

const INSTALL: [&str; 2] = ["systemctl stop corosync", "apt-get install ./systole_*.deb"];

/// The command for a cluster that `pcs` has not set up.
const AUTHENTICATE: &str = "pcs host auth";

const START: [&str; 3] = [
    "pcs cluster start --all --wait",
    "pcs cluster enable --all",
    "pcs property set maintenance-mode=false",
];

const AUTOREMOVE: &str = "apt autoremove";

/// A command whose output changes if the NFS server restarts.
const NFS_INVOCATION: &str = "systemctl show -P InvocationID nfs-server";

/// Moves both servers, and checks that the service keeps running.
pub(super) fn move_over(
    testbed: &mut Testbed,
    client: &Client,
    package: &Path,
) -> Result<(), LabError> {
    let primary = server::settle(testbed)?;
    let (invocation, mark) = (testbed.run(primary, NFS_INVOCATION)?, Mark::now(testbed));
    testbed.say("moving to Systole by docs/moving.md");
    for host in SERVERS {
        let copied = fs::copy(package, testbed.hosts[host].shared().join("systole_new.deb"));
        copied.map_err(io_error("give the package to a host"))?;
    }
    testbed.run_on(&SERVERS, "cp /lab/systole_new.deb .")?;
    out(testbed.run(0, &script(&CHECK))?.trim_end());
    testbed.run(1, &script(&[CHECK[0], &format!("new/usr/sbin/{CHECK_LOCALLY}")]))?;
    testbed.run(0, &script(&PREPARE))?;
    testbed.run_on(&SERVERS, &script(&STOP))?;
    testbed.say("installing the package");
    testbed.run_on(&SERVERS, &script(&INSTALL))?;
    testbed.run_on(&SERVERS, &format!("printf '{PASSWORD}\\n{PASSWORD}\\n' | passwd hacluster"))?;
    testbed.run(0, &format!("{AUTHENTICATE} ser1 ser2 -u hacluster -p {PASSWORD}"))?;
    testbed.run(0, &script(&START))?;
    testbed.say("Systole manages the resources");
    let removals = testbed.run_on(&SERVERS, &script(&[AUTOREMOVE]))?;
    let removed = removals[0].lines().filter(|line| line.starts_with("Removing ")).count();
    testbed.say(&format!("{AUTOREMOVE} has removed {removed} packages"));
    if server::settle(testbed)? != primary {
        return Err(failure("the move has changed the primary"));
    }
    testbed.expect(primary, NFS_INVOCATION, &invocation)?;
    let pause = client.longest_pause(testbed, mark)?.as_secs_f64();
    testbed
        .say(&format!("the NFS server kept running; the client's longest pause was {pause:.1} s"));
    Ok(())
}

/// Returns a script of commands that answers the questions of `apt` with yes.
fn script(commands: &[&str]) -> String {
    format!("export DEBIAN_FRONTEND=noninteractive\n{}", commands.join("\n"))
        .replace("apt-get install", "apt-get install -y")
        .replace(AUTOREMOVE, "apt autoremove -y")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commands_are_those_of_the_manual() {
        let page = include_str!("../../../../../docs/moving.md");
        let section = page.lines().skip_while(|line| *line != "## To Systole").skip(1);
        let commands: Vec<&str> = section
            .take_while(|line| !line.starts_with('#'))
            .filter_map(|line| line.strip_prefix("       "))
            .filter(|line| !line.ends_with("# only with a quorum device"))
            .collect();
        assert_eq!(commands, [&CHECK[..], &PREPARE, &STOP, &INSTALL, &START].concat());
        for command in [CHECK_LOCALLY, AUTHENTICATE, AUTOREMOVE] {
            assert!(page.contains(&format!("`{command}`")), "{command}");
        }
    }
}
