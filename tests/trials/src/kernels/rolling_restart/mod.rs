//! Tests that one command patches and reboots a pair that runs a replicated PostgreSQL.
//!
//! No acknowledged row may be lost, the primary must change once, and no node may be fenced. In a
//! second run the hook fails on the primary, which must stop the run with the service up.

mod writer;

use std::fs;
use std::path::Path;
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use self::writer::Writer;
use super::{
    COMMAND_TIMEOUT, KernelHost, POLL_INTERVAL, authenticate, boot_all, failure, run_ok, run_on,
    traced, until,
};
use lab::console::{out, pause};
use lab::power::PowerSwitch;
use lab::{LabError, io_error};

const COMMAND: &str = "pcs cluster rolling-restart";

/// The time limit of a run, which includes two shutdowns and boots.
const RUN_TIMEOUT: Duration = Duration::from_mins(30);

/// The scripts that each host gets in `/lab`.
const SCRIPTS: [(&str, &str); 3] = [
    ("database.sh", include_str!("database.sh")),
    ("patch.sh", include_str!("patch.sh")),
    ("updates.sh", include_str!("updates.sh")),
];

/// A command that succeeds if the standby is synchronous and may be promoted. It pauses, because
/// frequent queries would slow the agent down.
const REPLICATES: &str = "sleep 15; pcs status --full | grep -q HS:sync && pcs status wait";

/// A command that succeeds if the package is upgraded and has kept its changed configuration file.
const IS_PATCHED: &str = "dpkg-query --show sample | grep '\t2$' && grep changed /etc/sample.conf";

/// The hosts, their client, and the names of the hosts that the power switch has switched off.
struct Pair {
    hosts: Vec<KernelHost>,
    writer: Writer,
    fencings: Receiver<String>,
}

/// Boots two hosts, sets up the database, and carries out both runs.
pub fn run_test(system: &Path, package: &Path) -> Result<(), LabError> {
    let lab = lab::enter::directory();
    let (sender, fencings) = mpsc::channel();
    let _switch = PowerSwitch::install(&lab, move |host| drop(sender.send(host.to_owned())))?;
    out("booting two hosts");
    let mut hosts = boot_all(2, system, &lab)?;
    set_up(&mut hosts, package)?;
    let mut pair = Pair { hosts, writer: Writer::start(system)?, fencings };
    let result = pair.run_all();
    if result.is_err() {
        pair.show_state();
    }
    result
}

fn set_up(hosts: &mut [KernelHost], package: &Path) -> Result<(), LabError> {
    out("setting up the database and the cluster");
    for host in &mut *hosts {
        for (name, text) in SCRIPTS {
            fs::write(host.shared().join(name), text).map_err(io_error(format!("write {name}")))?;
        }
        traced::install(host, package)?;
    }
    run_on(hosts, &[0, 1], "sh /lab/updates.sh && install /lab/patch.sh /etc/systole/hooks/patch")?;
    run_ok(&mut hosts[0], "sh /lab/database.sh primary")?;
    run_ok(&mut hosts[1], "sh /lab/database.sh standby")?;
    authenticate(&mut hosts[0], "ser1 ser2")?;
    for line in [
        "pcs cluster setup database ser1 ser2 totem token=10000 --start --enable --wait=300",
        "pcs stonith create power fence_lab",
        "sh /lab/database.sh cluster",
    ] {
        run_ok(&mut hosts[0], line)?;
    }
    until(&mut hosts[0], REPLICATES)
}

fn show(text: &str) {
    text.lines().for_each(|line| out(&format!("  | {line}")));
}

impl Pair {
    fn run_all(&mut self) -> Result<(), LabError> {
        let primaries = self.writer.check()?.primaries;
        let first = self.hosts.iter().position(|host| primaries == [host.name()]);
        let first = first.ok_or_else(|| failure(format!("the primary is {primaries:?}")))?;
        self.patch_and_reboot(first, 1 - first)?;
        self.fail_and_resume(1 - first, first)?;

        out("checking that a fencing would have worked");
        let standby = self.hosts[1 - first].name().to_owned();
        run_ok(&mut self.hosts[first], &format!("pcs stonith fence {standby}"))?;
        match self.fencings.try_recv() {
            Ok(host) if host == standby => Ok(()),
            other => Err(failure(format!("the power switch reports {other:?}"))),
        }
    }

    fn patch_and_reboot(&mut self, primary: usize, standby: usize) -> Result<(), LabError> {
        let line = format!("{COMMAND} --reboot --hook patch --yes");
        out(&format!("{}# {line}", self.hosts[primary].name()));
        let job = self.hosts[primary].start(&line)?;
        let rebooted = [standby, primary].into_iter().try_for_each(|number| {
            while !self.hosts[number].output().contains("reboot: Restarting system") {
                self.check_no_fencing()?;
                // The shutdown of its host ends the command with a signal.
                let end = self.hosts[primary].finish(&job, Duration::ZERO);
                if end.is_ok_and(|end| end.code < 128) || job.began.elapsed() > RUN_TIMEOUT {
                    return Err(failure(format!("{} has not rebooted", self.hosts[number].name())));
                }
                pause(POLL_INTERVAL);
            }
            // A kernel that restarts itself cannot open its network device again.
            let (host, began) = (&mut self.hosts[number], Instant::now());
            let former = host.boot_id();
            host.power_off();
            host.switch_on()?;
            host.wait_for_boot(former.as_deref())?;
            out(&format!("  {} has booted in {} s", host.name(), began.elapsed().as_secs()));
            Ok(())
        });
        show(&self.hosts[primary].job_output(&job));
        rebooted?;
        self.run(standby, "--follow", 0)?;
        out(&format!("  the run took {} s", job.began.elapsed().as_secs()));
        run_on(&mut self.hosts, &[0, 1], IS_PATCHED)?;
        self.check_done(standby)?;
        self.check_service(&[primary, standby])
    }

    fn fail_and_resume(&mut self, primary: usize, standby: usize) -> Result<(), LabError> {
        let name = self.hosts[primary].name().to_owned();
        out(&format!("{name} loses its repository"));
        run_ok(&mut self.hosts[primary], "mv /var/local/updates /var/local/away")?;
        self.run(standby, "--hook patch --yes", 1)?;
        let report = self.report(standby)?;
        let (state, surprise) = (&report["state"], &report["surprise"]);
        let found = json!([state, report["standby"], surprise["node"], surprise["reason"]]);
        if found != json!(["stopped", name, name, "exit status 100"]) {
            return Err(failure(format!("the report lacks the failed hook: {report}")));
        }
        self.check_service(&[primary, standby])?;

        run_ok(&mut self.hosts[primary], "mv /var/local/away /var/local/updates")?;
        self.run(standby, "--resume --yes", 0)?;
        self.check_done(standby)?;
        self.check_service(&[standby])
    }

    /// Runs the command with `options` on a host, and requires the exit status `code`.
    fn run(&mut self, number: usize, options: &str, code: i32) -> Result<(), LabError> {
        let (host, line) = (&mut self.hosts[number], format!("{COMMAND} {options}"));
        out(&format!("{}# {line}", host.name()));
        let output = host.run(&line, RUN_TIMEOUT)?;
        show(&output.stdout);
        if output.code != code {
            return Err(failure(format!("the exit status is {}, not {code}", output.code)));
        }
        Ok(())
    }

    fn report(&mut self, number: usize) -> Result<Value, LabError> {
        let line = format!("{COMMAND} --report --output-format=json");
        let text = run_ok(&mut self.hosts[number], &line)?;
        serde_json::from_str(&text).map_err(|error| failure(format!("{line}: {error}\n{text}")))
    }

    /// Checks that the run is done, with both nodes in service and a synchronous standby.
    fn check_done(&mut self, number: usize) -> Result<(), LabError> {
        let report = self.report(number)?;
        if report["state"] != "done" {
            return Err(failure(format!("the run is not done: {report}")));
        }
        let host = &mut self.hosts[number];
        run_ok(host, "pcs status nodes | grep ' Online: ser1 ser2'")?;
        run_ok(
            host,
            "psql -U postgres -Atc 'select sync_state from pg_stat_replication' | grep -x sync",
        )
        .map(drop)
    }

    /// Checks that no row is lost, and that the client has seen exactly these primaries since the
    /// last check.
    fn check_service(&mut self, primaries: &[usize]) -> Result<(), LabError> {
        self.check_no_fencing()?;
        let period = self.writer.check()?;
        let expected: Vec<&str> = primaries.iter().map(|&one| self.hosts[one].name()).collect();
        if period.primaries != expected {
            let found = period.primaries;
            return Err(failure(format!("the primaries were {found:?}, not {expected:?}")));
        }
        out(&format!(
            "  all {} acknowledged rows are there; primary: {}; longest pause: {:.1} s",
            period.rows,
            expected.join(", then "),
            period.longest_pause.as_secs_f64()
        ));
        Ok(())
    }

    fn check_no_fencing(&self) -> Result<(), LabError> {
        self.fencings.try_recv().map_or(Ok(()), |host| Err(failure(format!("{host} was fenced"))))
    }

    /// Prints what the hosts that still respond know about a failure.
    fn show_state(&mut self) {
        let line = "pcs status --full; pcs status history | tail -n 60; \
                    tail -n 30 /var/log/pcsd/*.log /var/lib/postgresql/ha/tmp/postgresql.log";
        for host in &mut self.hosts {
            if !host.is_off()
                && let Ok(output) = host.run(line, COMMAND_TIMEOUT / 10)
            {
                out(&format!("the state of {}:", host.name()));
                show(&output.stdout);
            }
        }
    }
}
