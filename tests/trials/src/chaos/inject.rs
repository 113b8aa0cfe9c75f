//! Injects faults into hosts and removes them again.

use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::disk::{disk_of, fill};
use super::event::{HostId, Resource};
use super::fault::Fault;
use super::judge::Judge;
use super::remotes::{KILL_GUEST, PAUSE_GUEST, REMOTE_DAEMON, RESUME_GUEST};
use super::testbed::Testbed;
use super::writers::reap;
use lab::{LabError, Partition, io_error};

pub(super) const NODE_DAEMON: &str = "systole node";
const EXECUTOR: &str = "systole lrmd";

/// The time by which `Fault::UnevenCut` ends earlier for half of the peers.
const UNEVEN_LEAD: Duration = Duration::from_millis(400);

/// A fault that is in effect.
#[derive(Debug)]
pub(super) struct Injection {
    pub(super) host: HostId,
    pub(super) fault: Fault,
    is_remote: bool,
    /// A unique name for this fault's packet filter and files, so that faults can overlap.
    tag: String,
    /// The PID of the host's init process, which identifies the boot that the fault hit.
    boot: Option<i32>,
    duration: Duration,
    /// The time from which `duration` is measured.
    since: Instant,
    /// The process that runs the commands of a fault caused by an operator, such as stopping a
    /// node. It is `None` once they have finished.
    commands: Option<Child>,
    stopped: Vec<Pid>,
    partition: Option<Partition>,
}

impl Injection {
    pub(super) fn begin(
        bed: &mut Testbed,
        host: HostId,
        fault: Fault,
        duration: Duration,
        number: usize,
    ) -> Result<Self, LabError> {
        let mut injection = Self {
            host,
            fault,
            is_remote: bed.layout.remote() == Some(host),
            tag: format!("chaos{number}"),
            boot: bed.host(host).init_pid(),
            duration,
            since: Instant::now(),
            commands: None,
            stopped: Vec::new(),
            partition: None,
        };
        let applied = injection.apply(bed);
        bed.unless_off(host, applied)?;
        injection.since = Instant::now();
        Ok(injection)
    }

    fn apply(&mut self, bed: &mut Testbed) -> Result<(), LabError> {
        let host = self.host;
        let daemon = if self.is_remote { REMOTE_DAEMON } else { NODE_DAEMON };
        match self.fault {
            Fault::PowerLoss => bed.power_off(host),
            Fault::CutCable | Fault::BriefCut => bed.host(host).cut(0),
            Fault::UnevenCut => self.cut_unevenly(bed),
            Fault::HearsNothing => self.filter(bed, &chain("input", "iifname eth0 drop")),
            Fault::IsNotHeard => self.filter(bed, &chain("output", "oifname eth0 drop")),
            Fault::LosesPackets => {
                self.filter(bed, &chain("input", "iifname eth0 numgen random mod 5 0 drop"))
            }
            Fault::LosesLargePackets => {
                self.filter(bed, &chain("input", "iifname eth0 meta length > 600 drop"))
            }
            Fault::StalledMessages | Fault::NoMessages => {
                self.filter(bed, &chain("input", "tcp dport 5405 drop; tcp sport 5405 drop"))
            }
            Fault::PausedHost => bed.host(host).pause(),
            Fault::PausedDaemon => self.stop_process(bed, daemon),
            Fault::KilledDaemon => bed.host(host).kill(daemon).map(drop),
            Fault::KilledExecutor => bed.host(host).kill(EXECUTOR).map(drop),
            Fault::HungExecutor => {
                self.stop_process(bed, EXECUTOR)?;
                bed.cluster
                    .must(host.0, &format!("rm -f /run/test-{}", Resource::PROMOTABLE))
                    .map(drop)
            }
            Fault::FullDisk => fill(&self.ballast(bed)).map_err(io_error("fill a disk")),
            Fault::OrderlyStop if self.is_remote => {
                self.stopped = bed.host(host).processes_like(daemon)?;
                self.signal(Signal::SIGTERM);
                Ok(())
            }
            Fault::MovedConnection => bed.layout.remote().map_or(Ok(()), |remote| {
                self.spawn(bed, host, &format!("crm_resource --move -r {remote} --node {host}"))
            }),
            // The cluster may have stopped the guest just now.
            Fault::KilledGuest => bed.cluster.run(host.0, KILL_GUEST).map(drop),
            Fault::PausedGuest => bed.cluster.run(host.0, PAUSE_GUEST).map(drop),
            Fault::OrderlyStop => self.spawn(bed, host, "pcs cluster stop --force"),
            Fault::Maintenance => self.spawn(bed, host, "pcs property set maintenance-mode=true"),
            Fault::StopInMaintenance => {
                let peer = bed.hosts().find(|peer| *peer != host && bed.host(*peer).is_up());
                let line = format!(
                    "pcs property set maintenance-mode=true && pcs cluster stop {host} --force && \
                     pcs property set maintenance-mode=false"
                );
                self.spawn(bed, peer.unwrap_or(host), &line)
            }
            Fault::EvenSplit => {
                let (one, other): (Vec<usize>, Vec<usize>) = (0..bed.layout.workers())
                    .partition(|worker| bed.layout.is_in_half(host, HostId(*worker)));
                self.separate(&bed.cluster.lab.addresses(one), &bed.cluster.lab.addresses(other))
            }
            Fault::QnetdPowerLoss => bed.qnetd.iter_mut().try_for_each(lab::Qnetd::crash),
            Fault::QnetdRestart => bed.on_qnetd("pcs qdevice stop net --force"),
            Fault::QnetdUnreachable => {
                self.separate(&bed.cluster.lab.addresses([host.0]), &[lab::qnetd::ADDRESS])
            }
        }
    }

    fn separate(&mut self, one: &[Ipv4Addr], other: &[Ipv4Addr]) -> Result<(), LabError> {
        self.partition = Some(Partition::begin(&self.tag, one, other)?);
        Ok(())
    }

    fn ballast(&self, bed: &Testbed) -> PathBuf {
        disk_of(bed.cluster.lab.directory(), &self.host.to_string()).join(&self.tag)
    }

    fn filter(&self, bed: &Testbed, table: &str) -> Result<(), LabError> {
        let line = format!("echo 'table inet {} {{\n{table}}}' | nft -f -", self.tag);
        bed.cluster.must(self.host.0, &line).map(drop)
    }

    /// Blocks traffic with each peer for a different time, using nftables timeouts. The kernel ends
    /// the cut, so its length does not depend on the machine's load.
    fn cut_unevenly(&self, bed: &Testbed) -> Result<(), LabError> {
        let peers = bed.hosts().filter(|peer| *peer != self.host);
        let addresses = peers.filter_map(|peer| bed.host(peer).address(0));
        let times = [self.duration, self.duration.saturating_sub(UNEVEN_LEAD)];
        let elements: Vec<String> = addresses
            .zip(times.iter().cycle().skip(self.duration.subsec_millis() as usize % 2))
            .map(|(address, time)| format!("{address} timeout {}ms", time.as_millis()))
            .collect();
        let set = format!(
            "set peers {{ type ipv4_addr; flags timeout; elements = {{ {} }}; }}\n",
            elements.join(", ")
        );
        let input = chain("input", "ip saddr @peers drop");
        self.filter(bed, &(set + &input + &chain("output", "ip daddr @peers drop")))
    }

    fn stop_process(&mut self, bed: &Testbed, program: &str) -> Result<(), LabError> {
        self.stopped = bed.host(self.host).processes_like(program)?;
        self.signal(Signal::SIGSTOP);
        Ok(())
    }

    fn signal(&self, signal: Signal) {
        for pid in &self.stopped {
            // Ignore errors, because the process may have exited in the meantime.
            let _sent = kill(*pid, signal);
        }
    }

    /// Starts the shell command `line` on `host` in the background, as an operator would. It may
    /// fail, for example without quorum, which does not fail the test.
    fn spawn(&mut self, bed: &Testbed, host: HostId, line: &str) -> Result<(), LabError> {
        let mut command = bed.cluster.command(host.0, line)?;
        let child =
            command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        self.commands = Some(child.map_err(io_error(format!("run `{line}`")))?);
        Ok(())
    }

    /// Checks whether this fault's background commands have exited. If so, reaps them and starts
    /// counting the fault's duration from now.
    pub(super) fn poll_commands(&mut self) {
        if self.commands.as_mut().is_some_and(|child| !matches!(child.try_wait(), Ok(None))) {
            (self.commands, self.since) = (None, Instant::now());
        }
    }

    /// Returns `true` if the fault ends at a known time, independent of the cluster.
    pub(super) fn is_timed(&self) -> bool {
        self.commands.is_none() && !self.fault.is_permanent() && !self.shuts_remote_down()
    }

    /// Returns `true` for the orderly stop of a remote node, whose host is then switched off.
    fn shuts_remote_down(&self) -> bool {
        self.is_remote && self.fault == Fault::OrderlyStop && !self.stopped.is_empty()
    }

    fn have_stopped_ended(&self) -> bool {
        self.stopped.iter().all(|pid| kill(*pid, None).is_err())
    }

    fn is_same_boot(&self, bed: &Testbed) -> bool {
        let host = bed.host(self.host);
        host.is_up() && host.init_pid() == self.boot
    }

    /// Returns `true` if the fault has expired or the cluster has resolved it.
    pub(super) fn is_over(&self, bed: &Testbed, judge: &Judge) -> bool {
        let has_expired = self.commands.is_none() && self.since.elapsed() >= self.duration;
        match self.fault {
            Fault::HungExecutor => self.have_stopped_ended(),
            _ if self.shuts_remote_down() => self.have_stopped_ended(),
            // End the fault on time if the node has no resources, because the cluster need not
            // fence such a node.
            Fault::NoMessages if has_expired && judge.is_empty(self.host) => true,
            // In a two-node cluster, the fault is over when either node is off, because either may
            // be fenced.
            Fault::NoMessages if bed.hosts().count() == 2 => {
                bed.hosts().any(|host| !bed.host(host).is_up())
            }
            Fault::NoMessages => !self.is_same_boot(bed),
            Fault::PowerLoss
            | Fault::FullDisk
            | Fault::Maintenance
            | Fault::StopInMaintenance
            | Fault::EvenSplit
            | Fault::QnetdPowerLoss
            | Fault::QnetdRestart
            | Fault::QnetdUnreachable => has_expired,
            _ => has_expired || !self.is_same_boot(bed),
        }
    }

    /// Undoes the fault. The caller is responsible for booting a powered-off host and starting a
    /// stopped node.
    pub(super) fn end(&self, bed: &mut Testbed) -> Result<(), LabError> {
        let undone = match self.fault {
            Fault::FullDisk => {
                return fs::remove_file(self.ballast(bed)).map_err(io_error("empty a disk"));
            }
            Fault::EvenSplit | Fault::QnetdUnreachable => {
                return self.partition.iter().try_for_each(Partition::end);
            }
            Fault::QnetdPowerLoss => {
                return bed.qnetd.iter_mut().try_for_each(|qnetd| qnetd.reboot(&bed.cluster));
            }
            Fault::QnetdRestart => return bed.on_qnetd("pcs qdevice start net"),
            _ if !self.is_same_boot(bed) => Ok(()),
            _ if self.shuts_remote_down() => bed.power_off(self.host),
            Fault::PausedGuest => bed.cluster.run(self.host.0, RESUME_GUEST).map(drop),
            Fault::CutCable | Fault::BriefCut => bed.host(self.host).reconnect(0),
            Fault::UnevenCut
            | Fault::HearsNothing
            | Fault::IsNotHeard
            | Fault::LosesPackets
            | Fault::LosesLargePackets
            | Fault::StalledMessages
            | Fault::NoMessages => {
                let line = format!("nft delete table inet {}", self.tag);
                bed.cluster.must(self.host.0, &line).map(drop)
            }
            Fault::PausedHost => bed.host(self.host).resume(),
            Fault::PausedDaemon => {
                self.signal(Signal::SIGCONT);
                Ok(())
            }
            Fault::PowerLoss
            | Fault::KilledDaemon
            | Fault::KilledExecutor
            | Fault::HungExecutor
            | Fault::OrderlyStop
            | Fault::Maintenance
            | Fault::StopInMaintenance
            | Fault::MovedConnection
            | Fault::KilledGuest => Ok(()),
        };
        bed.unless_off(self.host, undone).map(drop)
    }
}

impl Drop for Injection {
    fn drop(&mut self) {
        self.commands.iter_mut().for_each(reap);
    }
}

/// Returns a chain of nftables rules.
fn chain(hook: &str, rules: &str) -> String {
    format!("chain {hook} {{ type filter hook {hook} priority 0; {rules}; }}\n")
}
