//! Tests a pair that has a quorum device and is fenced only by watchdogs.
//!
//! The pair must survive the loss of either node. The resource may start on the other node only
//! after its host has lost power or was reset, and the loss of the device alone resets no host.

use std::path::Path;
use std::time::{Instant, SystemTime};

use super::watchdog::{
    PAIR_TOKEN_MS, PAIR_WATCHDOG_SECONDS, WATCHDOG, outlast_watchdogs, wait_for_all, was_reset,
};
use super::{
    COMMAND_TIMEOUT, KernelHost, POLL_INTERVAL, authenticate, boot_all, run_ok, traced, until,
};
use lab::console::{out, pause};
use lab::{LabError, Partition};

/// The file whose presence makes the heuristics of a node fail. A reboot removes it.
const UNWELL: &str = "/run/unwell";

/// A command that prints the process ID of the test resource.
const PROCESS: &str = "systemctl show -P MainPID tick";

/// The two nodes and the host of their quorum device.
struct Rooms<'a> {
    pair: &'a mut [KernelHost],
    device: &'a mut KernelHost,
    /// The number of acknowledged changes. Each has created the property `change-N`.
    changes: usize,
}

/// Boots three hosts, and tests a pair with corosync-qnetd on the third.
pub fn run_test(system: &Path, package: &Path, algorithm: &str) -> Result<(), LabError> {
    out("booting three hosts");
    let mut hosts = boot_all(3, system, &lab::enter::directory())?;
    for host in &mut hosts {
        run_ok(host, WATCHDOG)?;
        traced::install(host, package)?;
    }
    let (pair, device) = hosts.split_at_mut(2);
    let mut rooms = Rooms { pair, device: &mut device[0], changes: 0 };
    rooms.form(algorithm)?;
    rooms.restart_device()?;
    for lost in [0, 1] {
        rooms.lose_node(lost)?;
    }
    out("the nodes lose each other, and ser1 has the tie breaker");
    rooms.split(1, 1)?;
    out("the nodes lose each other, and the winner runs the resource");
    rooms.split(0, 1)?;
    out("the nodes lose each other, and the heuristics fail on ser1");
    run_ok(&mut rooms.pair[0], &format!("touch {UNWELL}"))?;
    rooms.split(0, 0)?;
    rooms.lose_device_and_node()?;
    out("one node served after each fault, and nothing ran twice");
    Ok(())
}

impl Rooms<'_> {
    fn form(&mut self, algorithm: &str) -> Result<(), LabError> {
        out(&format!("making a pair with watchdogs and a quorum device with {algorithm}"));
        // Replace the certificates that the package has made, which all hosts share.
        run_ok(self.device, "pcs qdevice destroy net --force")?;
        run_ok(self.device, "pcs qdevice setup model net --enable --start")?;
        authenticate(&mut self.pair[0], "ser1 ser2 ser3")?;
        for line in [
            &format!("pcs cluster setup rooms ser1 ser2 totem token={PAIR_TOKEN_MS}"),
            &format!(
                "pcs quorum device add model net host=ser3 algorithm={algorithm} \
                 heuristics mode=sync 'exec_well=/usr/bin/test ! -e {UNWELL}'"
            ),
            &format!(
                "pcs stonith sbd enable watchdog=/dev/watchdog1 \
                 SBD_WATCHDOG_TIMEOUT={PAIR_WATCHDOG_SECONDS}"
            ),
            "pcs cluster enable --all",
            "pcs cluster start --all --wait",
            "pcs resource create one systemd:tick meta resource-stickiness=100",
        ] {
            run_ok(&mut self.pair[0], line)?;
        }
        self.wait_whole()
    }

    /// Waits until both nodes are online and have the device's vote and all acknowledged changes.
    fn wait_whole(&mut self) -> Result<(), LabError> {
        wait_for_all(self.pair)?;
        let changes = "cibadmin --query --scope crm_config | grep -c ' name=\"change-'";
        for host in &mut *self.pair {
            until(host, "corosync-quorumtool -s | grep -q 'Total votes: *3'")?;
            until(host, &format!("test $({changes}) = {}", self.changes))?;
        }
        until(self.device, "test $(corosync-qnetd-tool -lv | grep -c 'certificate verified') = 2")
    }

    fn change(&mut self, node: usize) -> Result<(), LabError> {
        self.changes += 1;
        let line = format!("crm_attribute -t crm_config -n change-{} -v done", self.changes);
        run_ok(&mut self.pair[node], &line).map(drop)
    }

    /// Moves the resource to a node, makes a change there, and returns the resource's process ID.
    fn serve_on(&mut self, node: usize) -> Result<String, LabError> {
        let other = self.pair[1 - node].name().to_owned();
        let host = &mut self.pair[node];
        run_ok(host, &format!("pcs node standby {other}"))?;
        until(host, "systemctl is-active tick && pcs status wait")?;
        run_ok(host, &format!("pcs node unstandby {other} && pcs status wait"))?;
        self.change(node)?;
        run_ok(&mut self.pair[node], PROCESS)
    }

    fn check_same_process(&mut self, node: usize, before: &str) -> Result<(), LabError> {
        if run_ok(&mut self.pair[node], PROCESS)? == before {
            return Ok(());
        }
        Err(LabError::Journal("the resource was stopped or restarted without cause".to_owned()))
    }

    fn restart_device(&mut self) -> Result<(), LabError> {
        out("the server of the device restarts, and then its host loses power");
        let process = self.serve_on(1)?;
        run_ok(self.device, "systemctl restart corosync-qnetd")?;
        self.wait_whole()?;
        self.crash_device()?;
        outlast_watchdogs(self.pair)?;
        self.change(0)?;
        boot_again(self.device)?;
        self.wait_whole()?;
        self.check_same_process(1, &process)
    }

    fn crash_device(&mut self) -> Result<(), LabError> {
        // Write the configuration to the disk, as the kernel would after half a minute.
        run_ok(self.device, "sync")?;
        self.device.power_off();
        let line = "corosync-quorumtool -s | grep -q 'Total votes: *2'";
        self.pair.iter_mut().try_for_each(|host| until(host, line))
    }

    fn lose_node(&mut self, lost: usize) -> Result<(), LabError> {
        out(&format!("{}, which runs the resource, loses its power", self.pair[lost].name()));
        self.serve_on(lost)?;
        let fault = SystemTime::now();
        self.pair[lost].power_off();
        traced::wait_for_start(self.pair, fault)?;
        self.report_failover(lost, fault)?;
        self.go_on_without(lost)?;
        boot_again(&mut self.pair[lost])?;
        self.wait_whole()
    }

    /// Separates the nodes while the resource runs on `home`. Only `loser` may be reset.
    fn split(&mut self, home: usize, loser: usize) -> Result<(), LabError> {
        let process = self.serve_on(home)?;
        if home == loser {
            // Let the stop hang, so that only the reset can end the resource.
            run_ok(&mut self.pair[home], "touch /run/tick-ignores-stop")?;
        }
        let fault = SystemTime::now();
        let partition =
            Partition::begin("split", &[self.pair[0].address()], &[self.pair[1].address()])?;
        if home == loser {
            traced::wait_for_start(self.pair, fault)?;
            if !was_reset(&self.pair[loser]) {
                return Err(LabError::Journal("the resource moved before the reset".to_owned()));
            }
            self.report_failover(loser, fault)?;
        }
        wait_for_reset(&self.pair[loser])?;
        self.go_on_without(loser)?;
        if home != loser {
            self.check_same_process(home, &process)?;
        }
        partition.end()?;
        boot_again(&mut self.pair[loser])?;
        self.wait_whole()
    }

    /// Without the device, the survivor cannot know that the other node is off, so it must not take
    /// the resource over.
    fn lose_device_and_node(&mut self) -> Result<(), LabError> {
        out("the device loses its power, and then ser2, which runs the resource");
        self.serve_on(1)?;
        self.crash_device()?;
        let fault = SystemTime::now();
        self.pair[1].power_off();
        wait_for_reset(&self.pair[0])?;
        if traced::has_started(&self.pair[0], fault) {
            return Err(LabError::Journal("ser1 started the resource without quorum".to_owned()));
        }
        out("  ser1 has started nothing and was reset");
        boot_again(self.device)?;
        self.pair.iter_mut().try_for_each(boot_again)?;
        traced::wait_for_start(self.pair, fault)?;
        self.wait_whole()
    }

    fn report_failover(&self, from: usize, fault: SystemTime) -> Result<(), LabError> {
        let next = &self.pair[1 - from];
        let (ended, began) = traced::failover_times(&self.pair[from], next)?;
        let seconds = |at: SystemTime| at.duration_since(fault).unwrap_or_default().as_secs_f64();
        out(&format!(
            "  the resource ended after {:.1} s and runs on {} after {:.1} s",
            seconds(ended),
            next.name(),
            seconds(began)
        ));
        Ok(())
    }

    /// Checks that the other node accepts a change and is not reset.
    fn go_on_without(&mut self, lost: usize) -> Result<(), LabError> {
        let left = 1 - lost;
        until(&mut self.pair[left], "crmadmin -D && pcs status wait")?;
        self.change(left)?;
        outlast_watchdogs(&self.pair[left..=left])
    }
}

fn wait_for_reset(host: &KernelHost) -> Result<(), LabError> {
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    while !was_reset(host) {
        if Instant::now() > deadline {
            return Err(LabError::Journal(format!("{} was not reset", host.name())));
        }
        pause(POLL_INTERVAL);
    }
    Ok(())
}

fn boot_again(host: &mut KernelHost) -> Result<(), LabError> {
    let former = host.boot_id();
    host.power_off();
    host.switch_on()?;
    host.wait_for_boot(former.as_deref()).map(drop)
}
