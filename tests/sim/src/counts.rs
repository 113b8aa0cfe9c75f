//! Coverage counters, which show that the simulations reach the states that they are meant to test.

use std::fmt;
use std::ops::AddAssign;

/// The number of events of each kind in a simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The number of DC elections after the first one.
    pub elections: u64,
    /// The number of times that a device or sbd powered off a node, reset it or cut it off from
    /// storage.
    pub fencings: u64,
    /// The number of times that a fenced node regained access to storage.
    pub unfencings: u64,
    /// The number of membership changes that reunited node daemons after a split.
    pub merges: u64,
    /// The number of faults that were injected on purpose during the recovery from an earlier
    /// fault.
    pub second_faults: u64,
    /// The number of faults that cut off or switched off exactly half of the nodes.
    pub even_splits: u64,
    /// The number of times that two of four or five nodes became the only voters.
    pub halves_went_on: u64,
    /// The number of times that one node became the only voter.
    pub nodes_went_on: u64,
    pub nodes_added: u64,
    pub nodes_removed: u64,
    /// The number of times that a quorum device gave quorum to a node that had just lost half of the
    /// cluster.
    pub device_grants: u64,
    /// The number of times that a quorum device denied a node its vote.
    pub device_denials: u64,
    /// The number of views from which an arbitrator was lost.
    pub arbitrator_losses: u64,
    /// The number of acknowledged revocations and expiring grants of a ticket.
    pub ticket_losses: u64,
    /// The number of times that a program left a lockspace.
    pub lockspace_leaves: u64,
    /// The number of times that a kernel started a lockspace without a failed member.
    pub journal_replays: u64,
    pub withdrawals: u64,
    pub dlm_kills: u64,
    /// The number of times that a new router connected to a remote node with active resources.
    pub takeovers: u64,
    pub remote_fencings: u64,
    /// The number of times that a guest ended while it had resources.
    pub guest_losses: u64,
    /// The number of times that the container of a replica ended while it had its resource.
    pub replica_losses: u64,
    /// The number of faults that hit one of several remote nodes.
    pub faults_among_remotes: u64,
    /// The number of `ticket_losses` at which the resource ran on a remote node or a guest.
    pub remote_ticket_losses: u64,
    /// The number of times that a cluster with a bundle restarted in maintenance mode.
    pub cluster_restarts: u64,
    pub promotions: u64,
    pub migrations: u64,
    /// The number of commands that were given on purpose while an agent ran.
    pub interruptions: u64,
    /// The number of successful `unblock` and `recover` commands.
    pub recoveries: u64,
    /// The number of hosts that the operator switched off because no device did.
    pub confirmations: u64,
    /// The number of times that the cluster served again without hosts that stayed off.
    pub lasting_losses: u64,
    /// The number of times that a node gave up its log for that of another partition.
    pub reunions: u64,
    /// The number of failed writes, and of wiped or restored disks.
    pub disk_faults: u64,
    /// The number of times that a node lost one of its two links.
    pub link_losses: u64,
    /// The number of times that a report of service on an absent node made a booted node hold back.
    pub service_holds: u64,
    /// The number of causes in the history that were judged.
    pub judged_causes: u64,
    /// The number of times that the health was judged between two faults.
    pub judged_health: u64,
    /// The number of completed changes and syncs of the cluster key.
    pub key_changes: u64,
    pub unfinished_key_changes: u64,
    /// The number of nodes that completed key changes have left out.
    pub nodes_without_key: u64,
    /// The number of completed steps of drills.
    pub drill_steps: u64,
    /// The number of completed steps of rolling restarts.
    pub restart_steps: u64,
    /// The number of times that a surprise stopped a drill or a rolling restart.
    pub stopped_runs: u64,
    pub aborted_runs: u64,
}

impl Counts {
    /// Returns the name and the value of each count.
    pub fn columns(&self) -> [(&'static str, u64); 44] {
        [
            ("elections", self.elections),
            ("fencings", self.fencings),
            ("unfencings", self.unfencings),
            ("merges", self.merges),
            ("second faults", self.second_faults),
            ("even splits", self.even_splits),
            ("halves that went on", self.halves_went_on),
            ("nodes that went on alone", self.nodes_went_on),
            ("nodes added", self.nodes_added),
            ("nodes removed", self.nodes_removed),
            ("device grants", self.device_grants),
            ("device denials", self.device_denials),
            ("losses of an arbitrator", self.arbitrator_losses),
            ("losses of a ticket", self.ticket_losses),
            ("leaves of a lockspace", self.lockspace_leaves),
            ("journal replays", self.journal_replays),
            ("withdrawals", self.withdrawals),
            ("kills of dlm_controld", self.dlm_kills),
            ("takeovers of a remote node", self.takeovers),
            ("fencings of a remote node", self.remote_fencings),
            ("losses of a guest", self.guest_losses),
            ("losses of a replica", self.replica_losses),
            ("faults among several remote nodes", self.faults_among_remotes),
            ("losses of a ticket on a remote node", self.remote_ticket_losses),
            ("restarts in maintenance", self.cluster_restarts),
            ("promotions", self.promotions),
            ("live migrations", self.migrations),
            ("commands during an operation", self.interruptions),
            ("recovery commands", self.recoveries),
            ("hosts switched off by hand", self.confirmations),
            ("lasting losses of hosts", self.lasting_losses),
            ("discarded logs", self.reunions),
            ("full or replaced disks", self.disk_faults),
            ("losses of one link", self.link_losses),
            ("holds for a serving node", self.service_holds),
            ("judged causes", self.judged_causes),
            ("judgements of health between faults", self.judged_health),
            ("key changes", self.key_changes),
            ("unfinished key changes", self.unfinished_key_changes),
            ("nodes left without the key", self.nodes_without_key),
            ("steps of drills", self.drill_steps),
            ("steps of rolling restarts", self.restart_steps),
            ("stopped runs", self.stopped_runs),
            ("aborted runs", self.aborted_runs),
        ]
    }

    /// Returns the names of the counts that are zero.
    pub fn zeros(&self) -> Vec<&'static str> {
        self.columns().into_iter().filter(|(_, count)| *count == 0).map(|(name, _)| name).collect()
    }
}

impl AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.elections += other.elections;
        self.fencings += other.fencings;
        self.unfencings += other.unfencings;
        self.merges += other.merges;
        self.second_faults += other.second_faults;
        self.even_splits += other.even_splits;
        self.halves_went_on += other.halves_went_on;
        self.nodes_went_on += other.nodes_went_on;
        self.nodes_added += other.nodes_added;
        self.nodes_removed += other.nodes_removed;
        self.device_grants += other.device_grants;
        self.device_denials += other.device_denials;
        self.arbitrator_losses += other.arbitrator_losses;
        self.ticket_losses += other.ticket_losses;
        self.lockspace_leaves += other.lockspace_leaves;
        self.journal_replays += other.journal_replays;
        self.withdrawals += other.withdrawals;
        self.dlm_kills += other.dlm_kills;
        self.takeovers += other.takeovers;
        self.remote_fencings += other.remote_fencings;
        self.guest_losses += other.guest_losses;
        self.replica_losses += other.replica_losses;
        self.faults_among_remotes += other.faults_among_remotes;
        self.remote_ticket_losses += other.remote_ticket_losses;
        self.cluster_restarts += other.cluster_restarts;
        self.promotions += other.promotions;
        self.migrations += other.migrations;
        self.interruptions += other.interruptions;
        self.recoveries += other.recoveries;
        self.confirmations += other.confirmations;
        self.lasting_losses += other.lasting_losses;
        self.reunions += other.reunions;
        self.disk_faults += other.disk_faults;
        self.link_losses += other.link_losses;
        self.service_holds += other.service_holds;
        self.judged_causes += other.judged_causes;
        self.judged_health += other.judged_health;
        self.key_changes += other.key_changes;
        self.unfinished_key_changes += other.unfinished_key_changes;
        self.nodes_without_key += other.nodes_without_key;
        self.drill_steps += other.drill_steps;
        self.restart_steps += other.restart_steps;
        self.stopped_runs += other.stopped_runs;
        self.aborted_runs += other.aborted_runs;
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.columns().map(|(name, count)| format!("{count} {name}")).join(", "))
    }
}
