//! The cluster under test: its hosts, configuration and health checks.

use std::path::Path;

use super::disk::{keep_disk, mount_disk};
use super::event::{HostId, Resource};
use super::judge::Judge;
use super::observer::Observer;
use super::scenario::TOKEN_MS;
use super::violation::{Symptom, Violation};
use super::writers::Writers;
use lab::cluster::{Cluster, ClusterPlan};
use lab::enter;
use lab::hosts::Host;
use lab::journal::Journal;
use lab::power::PowerSwitch;
use lab::{LabError, io_error};

/// Agent parameters that slow down starts and stops, so that a second fault can be injected while
/// they run.
const AGENT_TIMES: &str = "start_time=0.2 stop_time=0.1";

/// The time after which a command is killed and treated as having no output.
const COMMAND_TIMEOUT_S: u32 = 20;

/// A running cluster with a fence device, resources, and a process on each host that keeps changing
/// the configuration.
#[derive(Debug)]
pub(super) struct Testbed {
    pub(super) cluster: Cluster,
    pub(super) power: PowerSwitch,
    pub(super) journal: Journal,
    writers: Writers,
}

impl Testbed {
    /// Boots the hosts with `program` and configures the cluster.
    pub(super) fn build(nodes: u8, program: &Path) -> Result<Self, LabError> {
        let directory = enter::directory();
        let journal = Journal::install(&directory)?;
        journal.install_promotable()?;
        let noted = journal.clone();
        // Record each power-off in the test agent's journal. Otherwise a failover would look like a
        // resource that is active twice.
        let power =
            PowerSwitch::install(&directory, move |host| drop(noted.record_host_lost(host)))?;
        power.record_in(journal.path()).map_err(io_error("connect the switch to the journal"))?;
        for host in HostId::all(nodes.into()) {
            mount_disk(&directory, &host.to_string())?;
        }
        let plan = ClusterPlan { nodes, links: 1, token_ms: Some(TOKEN_MS), own_agents: false };
        let cluster = Cluster::boot(plan, program, &directory)?;
        cluster.set_up("chaos")?;
        cluster.start_all()?;
        for line in configuration(nodes.into()) {
            cluster.must(0, &line)?;
        }
        let mut writers = Writers::new(directory);
        for host in HostId::all(nodes.into()) {
            writers.start(&cluster, host)?;
        }
        Ok(Self { cluster, power, journal, writers })
    }

    pub(super) fn observer(&self) -> Observer {
        let logs = self.hosts().map(|host| self.cluster.log_path(host.0));
        Observer::new(self.journal.path().to_owned(), logs)
    }

    pub(super) fn hosts(&self) -> impl Iterator<Item = HostId> + Clone + use<> {
        HostId::all(self.cluster.lab.hosts().len())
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
        if lab::cluster::online(&nodes) != self.hosts().count() {
            return Err(Symptom::NodesOffline);
        }
        for resource in Resource::PRIMITIVES.into_iter().chain([Resource::PROMOTABLE]) {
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
fn configuration(nodes: usize) -> Vec<String> {
    let (returning, promotable) = (Resource::RETURNING, Resource::PROMOTABLE);
    let mut lines = vec![
        "pcs cluster enable --all".to_owned(),
        // Delay the fencing of ser2. Otherwise both nodes of a split two-node cluster would be
        // fenced.
        "pcs stonith create power fence_lab pcmk_delay_base='ser1:0s;ser2:1s'".to_owned(),
        // Disable the limit on automatic fencings, because no operator is there to approve a
        // fencing that it blocks.
        "pcs property set fencing-limit=0".to_owned(),
        "pcs resource defaults update resource-stickiness=100".to_owned(),
    ];
    lines.extend(Resource::PRIMITIVES.map(|id| {
        format!("pcs resource create {id} ocf:test:journal {AGENT_TIMES} op monitor interval=2s")
    }));
    lines.push("pcs resource group add both c d".to_owned());
    lines.push(format!("pcs constraint location {returning} prefers {}=1000", HostId(nodes - 1)));
    lines.extend(
        HostId::all(nodes).map(|host| format!("pcs node attribute {host} master-{promotable}=10")),
    );
    lines.push(format!(
        "pcs resource create {promotable} ocf:test:roles {AGENT_TIMES} op monitor interval=2s role=Promoted \
         op monitor interval=3s role=Unpromoted promotable"
    ));
    lines
}
