//! The cluster under test: its hosts, configuration and health checks.

use std::path::Path;
use std::time::Duration;

use super::disk::{keep_disk, mount_disk};
use super::event::{HostId, Resource};
use super::judge::Judge;
use super::layout::{Kind, Layout};
use super::observer::Observer;
use super::remotes;
use super::scenario::TOKEN_MS;
use super::violation::{Symptom, Violation};
use super::writers::Writers;
use lab::cluster::{Cluster, ClusterPlan};
use lab::enter;
use lab::hosts::Host;
use lab::journal::Journal;
use lab::power::PowerSwitch;
use lab::{LabError, Qnetd, io_error};

/// Agent parameters that slow down starts and stops, so that a second fault can be injected while
/// they run.
const AGENT_TIMES: &str = "start_time=0.2 stop_time=0.1";

/// The options with which a node is added.
const JOIN: &str = "--enable --start --wait=60";

/// The time after which a command is killed and treated as having no output.
const COMMAND_TIMEOUT_S: u32 = 20;

/// A running cluster with a fence device, resources, and a process on each host that keeps changing
/// the configuration.
#[derive(Debug)]
pub(super) struct Testbed {
    /// The current layout. The lab of a growing cluster has further hosts.
    pub(super) layout: Layout,
    pub(super) cluster: Cluster,
    pub(super) qnetd: Option<Qnetd>,
    pub(super) power: PowerSwitch,
    pub(super) journal: Journal,
    writers: Writers,
}

impl Testbed {
    /// Boots the hosts with `program`, or every second one with `other`, and configures the cluster.
    pub(super) fn build(
        full: Layout,
        program: &Path,
        other: Option<&Path>,
    ) -> Result<Self, LabError> {
        let layout = full.in_round(0);
        let directory = enter::directory();
        let journal = Journal::install(&directory)?;
        journal.install_promotable()?;
        full.guest().map_or(Ok(()), |guest| remotes::install_agent(journal.path(), guest))?;
        let noted = journal.clone();
        // Record each power-off in the test agent's journal. Otherwise a failover would look like a
        // resource that is active twice.
        let power =
            PowerSwitch::install(&directory, move |host| drop(noted.record_host_lost(host)))?;
        power.record_in(journal.path()).map_err(io_error("connect the switch to the journal"))?;
        for host in full.machines() {
            mount_disk(&directory, &host.to_string())?;
        }
        let nodes = u8::try_from(full.machines().count()).unwrap_or(u8::MAX);
        let plan = ClusterPlan { nodes, links: 1, token_ms: Some(TOKEN_MS), own_agents: false };
        let mut cluster = Cluster::boot_mixed(plan, program, other, &directory)?;
        let options =
            if layout.kind == Kind::TieBreaker { "quorum auto_tie_breaker=1" } else { "" };
        cluster.set_up_with("chaos", layout.workers(), options)?;
        cluster.must(0, "pcs cluster start --all --wait=60")?;
        let qnetd = layout.kind.has_device().then(|| Qnetd::boot(&mut cluster)).transpose()?;
        if let Some(qnetd) = &qnetd {
            qnetd.add_to(&cluster, &format!("algorithm={}", layout.kind))?;
        }
        for line in configuration(layout) {
            cluster.must(0, &line)?;
        }
        let mut writers = Writers::new(directory);
        for host in full.machines() {
            writers.start(&cluster, host)?;
        }
        Ok(Self { layout, cluster, qnetd, power, journal, writers })
    }

    /// Adds the host after the last node to the cluster, and waits until it is online.
    pub(super) fn add_node(&mut self) -> Result<HostId, LabError> {
        let host = HostId(self.layout.nodes);
        self.cluster.must(0, &format!("pcs cluster node add {host} {JOIN}"))?;
        // Repeat the change if a new DC leaves its result open.
        let timeout = Duration::from_secs(COMMAND_TIMEOUT_S.into());
        self.cluster.wait(0, timeout, "a change", |said| said.code == 0, &promotion_score(host))?;
        self.layout.nodes += 1;
        Ok(host)
    }

    /// Removes the last node from the cluster.
    pub(super) fn remove_node(&mut self) -> Result<(), LabError> {
        self.layout.nodes -= 1;
        let line = format!("pcs cluster node remove {}", HostId(self.layout.nodes));
        self.cluster.must(0, &line).map(drop)
    }

    /// Runs a command on the host of the quorum device, if the cluster has one.
    pub(super) fn on_qnetd(&self, line: &str) -> Result<(), LabError> {
        self.qnetd.iter().try_for_each(|qnetd| qnetd.must(&self.cluster, line).map(drop))
    }

    pub(super) fn observer(&self) -> Observer {
        let logs = (0..self.cluster.lab.hosts().len()).map(|host| self.cluster.log_path(host));
        Observer::new(self.journal.path().to_owned(), logs)
    }

    /// Returns the hosts that are nodes of the cluster.
    pub(super) fn hosts(&self) -> impl Iterator<Item = HostId> + Clone + use<> {
        self.layout.hosts()
    }

    pub(super) fn host(&self, host: HostId) -> &Host {
        &self.cluster.lab.hosts()[host.0]
    }

    /// Converts an error to `Ok(None)` if `host` is off, because the fence device can act at any
    /// moment.
    pub(super) fn unless_off<T>(
        &self,
        host: HostId,
        result: Result<T, LabError>,
    ) -> Result<Option<T>, LabError> {
        match result {
            Err(_) if !self.host(host).is_up() => Ok(None),
            result => result.map(Some),
        }
    }

    /// Cuts the power of a host, and records that in the journal.
    pub(super) fn power_off(&mut self, host: HostId) -> Result<(), LabError> {
        let name = host.to_string();
        self.cluster.lab.host(&name)?.crash_and(|| self.journal.record_host_lost(&name))?
    }

    /// Returns the node that has the connection to the remote node.
    pub(super) fn router(&self) -> Option<HostId> {
        let line = format!("crm_resource --locate -r {}", self.layout.remote()?);
        hosts_named_in(&self.output(HostId(0), &line)).first().copied()
    }

    /// Powers on a host without starting any daemon.
    pub(super) fn power_on(&mut self, host: HostId) -> Result<(), LabError> {
        let booted = self.cluster.lab.host(&host.to_string())?.boot();
        let was_fenced = lab::power::is_off(self.cluster.lab.directory(), &host.to_string());
        booted.or_else(|error| if was_fenced { Ok(()) } else { Err(error) })
    }

    /// Starts pcsd on a host, which starts the cluster daemons. Also starts the process that keeps
    /// changing the configuration from there.
    pub(super) fn start_services(&mut self, host: HostId) -> Result<(), LabError> {
        let started = self.cluster.start_daemon(host.0);
        let started = started.and_then(|()| self.writers.start(&self.cluster, host));
        self.unless_off(host, started).map(drop)
    }

    /// Runs a command on a host and returns its standard output, which is empty if the host is off.
    pub(super) fn output(&self, host: HostId, command: &str) -> String {
        let line = format!("timeout -s KILL {COMMAND_TIMEOUT_S} {command}");
        self.cluster.run(host.0, &line).map(|said| said.stdout).unwrap_or_default()
    }

    pub(super) fn runs(&self, host: HostId, program: &str) -> bool {
        self.host(host).processes_like(program).is_ok_and(|found| !found.is_empty())
    }

    /// Checks that all nodes are online with one DC, and that the status shows each resource where
    /// the agents really run it. Returns the DC.
    pub(super) fn check_status(&self, judge: &Judge) -> Result<HostId, Symptom> {
        if self.power.is_busy() || self.hosts().any(|host| self.runs(host, "fence_lab")) {
            return Err(Symptom::FencingRunning);
        }
        let mut common = None;
        for host in self.hosts() {
            let members = self.output(host, "crm_node -p").trim().to_owned();
            if members.split_whitespace().count() != self.hosts().count() {
                return Err(Symptom::MembersMissing { host, members });
            }
            let dc = hosts_named_in(&self.output(host, "crmadmin -D")).pop();
            if dc.is_none() || (common.is_some() && common != dc) {
                return Err(Symptom::NoCommonDc { host });
            }
            common = dc;
        }
        let nodes = self.output(HostId(0), "pcs status nodes");
        if lab::cluster::online(&nodes) != self.layout.workers() {
            return Err(Symptom::NodesOffline);
        }
        if self.qnetd.iter().any(|qnetd| !qnetd.votes_for(&self.cluster, self.layout.nodes)) {
            return Err(Symptom::VotesMissing);
        }
        for resource in self.layout.primitives().chain([Resource::PROMOTABLE]) {
            let located = self.output(HostId(0), &format!("crm_resource --locate -r {resource}"));
            let (shown, actual) =
                (hosts_named_in(&located), Vec::from_iter(judge.hosts_of(resource)));
            if shown != actual {
                let names = |hosts: Vec<HostId>| hosts.iter().map(HostId::to_string).collect();
                let (actual, shown) = (names(actual), names(shown));
                return Err(Symptom::WrongStatus { resource, actual, shown });
            }
        }
        common.ok_or(Symptom::NodesOffline)
    }

    /// Returns a closure that checks that every host has all changes acknowledged before this call.
    pub(super) fn changes_check(&self) -> impl Fn() -> Result<(), Violation> {
        let acknowledged = self.writers.acknowledged();
        move || {
            self.hosts().try_for_each(|host| {
                acknowledged.check(host, &self.output(host, "cibadmin --query --scope crm_config"))
            })
        }
    }

    /// Copies each host's cluster state next to its logs, because the tmpfs that holds it
    /// disappears when the test ends.
    pub(super) fn keep_disks(&self) {
        for host in self.hosts() {
            keep_disk(self.cluster.lab.directory(), &host.to_string());
        }
    }
}

/// Returns the hosts mentioned in `text`, in ascending order.
fn hosts_named_in(text: &str) -> Vec<HostId> {
    let mut hosts: Vec<HostId> = text.split_whitespace().filter_map(HostId::parse).collect();
    hosts.sort();
    hosts
}

/// Returns the commands that configure the cluster.
fn configuration(layout: Layout) -> Vec<String> {
    // Without a third vote, delay the fencing of ser2. Otherwise both nodes of a split two-node
    // cluster would be fenced.
    let delay = if layout.breaks_ties() { "" } else { "pcmk_delay_base='ser1:0s;ser2:1s'" };
    let (returning, promotable) = (Resource::RETURNING, Resource::PROMOTABLE);
    let mut lines = vec![
        "pcs cluster enable --all".to_owned(),
        format!("pcs stonith create power fence_lab {delay}"),
        // Disable the limit on automatic fencings, because no operator is there to approve a
        // fencing that it blocks.
        "pcs property set fencing-limit=0".to_owned(),
        "pcs resource defaults update resource-stickiness=100".to_owned(),
    ];
    lines.extend(
        layout.arbitrator().map(|host| format!("pcs cluster node add {host} --arbitrator {JOIN}")),
    );
    let agent = format!("ocf:test:journal {AGENT_TIMES} op monitor interval=2s");
    lines.extend(Resource::PRIMITIVES.map(|id| format!("pcs resource create {id} {agent}")));
    lines.push("pcs resource group add both c d".to_owned());
    lines.push(format!("pcs constraint location {returning} prefers {}=1000", layout.preferred()));
    lines.extend(HostId::all(layout.workers()).map(promotion_score));
    lines.push(format!(
        "pcs resource create {promotable} ocf:test:roles {AGENT_TIMES} op monitor interval=2s role=Promoted \
         op monitor interval=3s role=Unpromoted promotable"
    ));
    if layout.remote().is_some() {
        let avoid = |id: &str| {
            format!("pcs constraint location {id} rule score=-INFINITY '#kind' ne cluster")
        };
        lines.extend(["a", "b", "both", "p-clone"].map(avoid));
        lines.extend(remotes::configuration(layout, &agent));
    }
    lines
}

/// Returns the command that lets the promotable clone be promoted on a host.
fn promotion_score(host: HostId) -> String {
    format!("pcs node attribute {host} master-{}=10", Resource::PROMOTABLE)
}
