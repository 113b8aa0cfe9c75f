//! A cluster of two halves, the faults that hit them, and the checks after each fault.
//!
//! Each node has one resource that prefers it. Every fault begins and ends with a whole cluster in
//! which each resource runs on its own node.

use std::time::Duration;

use lab::journal::Entry;
use lab::{Partition, Qnetd};

use crate::world::{TestError, TestResult, World, ensure, pause};

/// The token timeout. It is longer than in other tests, because a node that a busy machine delays
/// would be a second fault.
const TOKEN: Duration = Duration::from_secs(2);

/// The file whose presence makes the heuristics of a node fail. A reboot removes it.
const UNWELL: &str = "/run/unwell";

/// The nodes with the lower or the higher IDs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Half {
    Low,
    High,
}

/// A running cluster with an even number of nodes and a fence device.
pub(super) struct Halves<'a> {
    world: &'a mut World,
    /// The quorum device and its algorithm.
    device: Option<(Qnetd, &'static str)>,
    /// The number of acknowledged changes. Each has created the property `change-N`.
    changes: usize,
}

impl<'a> Halves<'a> {
    /// Runs a test on a cluster that gets a quorum device while it runs.
    pub(super) fn with_device(
        nodes: u8,
        algorithm: &'static str,
        test: impl FnOnce(&mut Halves<'_>) -> TestResult,
    ) -> TestResult {
        World::with_token(nodes, TOKEN, |world| {
            let mut halves = Halves::form(world, "")?;
            halves.device = Some((Qnetd::boot(&mut halves.world.cluster)?, algorithm));
            halves.add_device("")?;
            test(&mut halves)
        })
    }

    /// Runs a test on a cluster without a device, with these options in the `quorum` section.
    pub(super) fn with_quorum_options(
        nodes: u8,
        options: &str,
        test: impl FnOnce(&mut Halves<'_>) -> TestResult,
    ) -> TestResult {
        World::with_token(nodes, TOKEN, |world| {
            test(&mut Halves::form(world, &format!("quorum {options}"))?)
        })
    }

    fn form(world: &'a mut World, options: &str) -> TestResult<Self> {
        world.power.record_in(world.journal.path())?;
        world.cluster.set_up_with("rooms", world.count(), options)?;
        world.cluster.start_all()?;
        world.run_ok(0, "pcs cluster enable --all")?;
        world.run_ok(0, "pcs stonith create power fence_lab")?;
        // The same nodes are fenced many times within minutes.
        world.run_ok(0, "pcs property set fencing-limit=0")?;
        world.run_ok(0, "pcs resource defaults update resource-stickiness=1")?;
        for node in 0..world.count() {
            let (id, name) = (resource(node), world.name(node));
            world.run_ok(0, &format!("pcs resource create {id} ocf:test:journal"))?;
            world.run_ok(0, &format!("pcs constraint location {id} prefers {name}=100"))?;
        }
        let halves = Self { world, device: None, changes: 0 };
        halves.wait_whole()?;
        Ok(halves)
    }

    pub(super) fn nodes_of(&self, half: Half) -> Vec<usize> {
        let count = self.world.count();
        match half {
            Half::Low => (0..count / 2).collect(),
            Half::High => (count / 2..count).collect(),
        }
    }

    fn others(&self, nodes: &[usize]) -> Vec<usize> {
        (0..self.world.count()).filter(|node| !nodes.contains(node)).collect()
    }

    fn device(&self) -> TestResult<&(Qnetd, &'static str)> {
        self.device.as_ref().ok_or_else(no_device)
    }

    /// Adds the device to the running cluster, which must not disturb any resource.
    fn add_device(&self, options: &str) -> TestResult {
        let since = self.world.journal.length()?;
        let (qnetd, algorithm) = self.device()?;
        let heuristics = format!("heuristics mode=sync 'exec_well=/usr/bin/test ! -e {UNWELL}'");
        let options = format!("algorithm={algorithm} {options} {heuristics}");
        qnetd.add_to(&self.world.cluster, &options)?;
        self.wait_whole()?;
        self.check_nothing_since(since)
    }

    /// Replaces the device by one with another tie breaker.
    pub(super) fn set_tie_breaker(&self, tie_breaker: &str) -> TestResult {
        let since = self.world.journal.length()?;
        self.world.run_ok(0, "pcs quorum device remove")?;
        self.add_device(&format!("tie_breaker={tie_breaker}"))?;
        self.check_nothing_since(since)
    }

    /// Makes the heuristics fail on a half until its nodes reboot.
    pub(super) fn fail_heuristics(&self, half: Half) -> TestResult {
        for node in self.nodes_of(half) {
            self.world.run_ok(node, &format!("touch {UNWELL}"))?;
        }
        Ok(())
    }

    /// Takes the power from a half. The other half must take over.
    pub(super) fn lose(&mut self, half: Half) -> TestResult {
        let lost = self.nodes_of(half);
        let since = self.begin_fault(lost[0])?;
        self.crash_together(&lost)?;
        self.check_takeover(&lost, since)?;
        self.check_undisturbed(&self.others(&lost), since)?;
        self.bring_back(&lost)
    }

    /// Separates the halves, which both keep their link to the device. Only `winner` may have quorum
    /// and call the fence agent.
    pub(super) fn split(&mut self, winner: Half) -> TestResult {
        let winners = self.nodes_of(winner);
        let losers = self.others(&winners);
        let since = self.begin_fault(losers[0])?;
        // Hold every fencing back until the losers have given up, so that they have the time to
        // fence the winners if they want to.
        self.world.power.act_late(Duration::from_secs(3600))?;
        let lab = &self.world.cluster.lab;
        let (one, other) = (lab.addresses(winners.clone()), lab.addresses(losers.clone()));
        let partition = Partition::begin("split", &one, &other)?;
        self.check_no_quorum(&losers, since)?;
        self.world.wait("a call of the fence agent", || Ok(self.world.power.is_busy()))?;
        self.world.power.act_late(Duration::ZERO)?;
        self.check_takeover(&losers, since)?;
        self.check_undisturbed(&winners, since)?;
        partition.end()?;
        self.bring_back(&losers)
    }

    /// Restarts the server, and then takes the power from its host. Nothing may move.
    pub(super) fn restart_device(&mut self) -> TestResult {
        let since = self.begin_fault(0)?;
        self.device()?.0.restart(&self.world.cluster)?;
        self.wait_whole()?;
        self.crash_device()?;
        self.change(0)?;
        self.reboot_device()?;
        self.wait_whole()?;
        self.check_nothing_since(since)
    }

    /// Takes the power from the device, and then from the nodes `lost`. If the others are no
    /// majority, they must stop, and serve again as soon as the device is back.
    pub(super) fn lose_device_and_then(&mut self, lost: &[usize]) -> TestResult {
        let left = self.others(lost);
        let since = self.begin_fault(lost[0])?;
        self.crash_device()?;
        self.change(lost[0])?;
        self.check_nothing_since(since)?;
        self.crash_together(lost)?;
        if 2 * left.len() > self.world.count() {
            self.check_takeover(lost, since)?;
            self.check_undisturbed(&left, since)?;
            self.reboot_device()?;
        } else {
            self.check_no_quorum(&left, since)?;
            self.reboot_device()?;
            self.check_takeover(lost, since)?;
        }
        self.bring_back(lost)
    }

    /// Takes the power from the half with the tie breaker of `auto_tie_breaker`. The other half
    /// must stop, and serve again when one of the lost nodes is back.
    pub(super) fn lose_the_tie_breaker(&mut self) -> TestResult {
        let lost = self.nodes_of(Half::Low);
        let since = self.begin_fault(lost[0])?;
        self.crash_together(&lost)?;
        self.check_no_quorum(&self.others(&lost), since)?;
        // The first node that returns restores the quorum, and the second one is fenced.
        self.world.cluster.reboot(lost[0])?;
        self.check_takeover(&lost[1..], since)?;
        self.bring_back(&lost[1..])
    }

    /// Takes the power from one node after another. The others must take over each time.
    pub(super) fn lose_one_after_another(&mut self, order: &[usize]) -> TestResult {
        let since = self.begin_fault(order[0])?;
        for count in 1..=order.len() {
            let (lost, left) = (&order[..count], self.others(&order[..count]));
            self.world.crash(order[count - 1])?;
            self.check_takeover(lost, since).map_err(|error| {
                format!("with {} of {} nodes: {}", left.len(), self.world.count(), error.0)
            })?;
            self.check_undisturbed(&left, since)?;
            if self.device.is_none() && left.len() > 1 {
                let lowered = format!("Expected votes:   {}", left.len());
                for node in left {
                    self.world.until_output(node, "corosync-quorumtool -s", &[&lowered])?;
                }
            }
        }
        self.bring_back(order)
    }

    /// Makes a change on a node that the fault will hit, and returns the length of the journal.
    fn begin_fault(&mut self, victim: usize) -> TestResult<usize> {
        self.change(victim)?;
        Ok(self.world.journal.length()?)
    }

    fn change(&mut self, node: usize) -> TestResult {
        self.changes += 1;
        let name = format!("change-{}", self.changes);
        let line = format!("crm_attribute --type crm_config --name {name} --update done");
        self.world.run_ok(node, &line).map(drop)
    }

    /// Takes the power from several nodes, which the others and the device lose at the same moment.
    fn crash_together(&mut self, nodes: &[usize]) -> TestResult {
        let lab = &self.world.cluster.lab;
        let mut rest = lab.addresses(self.others(nodes));
        rest.push(lab::qnetd::ADDRESS);
        let partition = Partition::begin("dark", &lab.addresses(nodes.to_vec()), &rest)?;
        nodes.iter().try_for_each(|node| self.world.crash(*node))?;
        Ok(partition.end()?)
    }

    /// Takes the power from the device, and waits until no node counts its votes.
    fn crash_device(&mut self) -> TestResult {
        self.device.as_mut().ok_or_else(no_device)?.0.crash()?;
        let count = self.world.count();
        let total = format!("Total votes:      {count}");
        (0..count).try_for_each(|node| {
            self.world.until_output(node, "corosync-quorumtool -s", &[&total])?;
            self.world.until_output(node, "pcs status", &["quorum device", "with quorum"])
        })
    }

    fn reboot_device(&mut self) -> TestResult {
        Ok(self.device.as_mut().ok_or_else(no_device)?.0.reboot(&self.world.cluster)?)
    }

    fn entries_since(&self, since: usize) -> TestResult<Vec<Entry>> {
        Ok(self.world.journal.entries()?.split_off(since))
    }

    fn is_among(&self, nodes: &[usize], name: &str) -> bool {
        nodes.iter().any(|node| self.world.name(*node) == name)
    }

    /// Returns the host on which the agent has started a resource and not begun to stop it.
    fn host_of(&self, id: &str) -> TestResult<Option<String>> {
        let mut host = None;
        for entry in self.world.journal.entries()? {
            let is_there = host.as_ref() == Some(&entry.host);
            match entry.what.as_str() {
                "start end" if entry.resource == id => host = Some(entry.host),
                "stop begin" if entry.resource == id && is_there => host = None,
                "lost end" if is_there => host = None,
                _ => {}
            }
        }
        Ok(host)
    }

    /// Checks that `nodes` report the loss of quorum, stop their resources, refuse a change, and
    /// neither start anything nor call the fence agent.
    fn check_no_quorum(&self, nodes: &[usize], since: usize) -> TestResult {
        for node in nodes.iter().copied() {
            self.world.until_output(node, "pcs status", &["WITHOUT quorum"])?;
            let id = resource(node);
            self.world.wait(&format!("{id} to stop"), || Ok(self.host_of(&id)?.is_none()))?;
        }
        self.world.expect_failure(nodes[0], "pcs property set batch-limit=7", &["no quorum"])?;
        pause(TOKEN / 2);
        let acts = |entry: &Entry| {
            self.is_among(nodes, &entry.host)
                && ["start begin", "fence begin"].contains(&entry.what.as_str())
        };
        let act = self.entries_since(since)?.into_iter().find(acts);
        ensure(act.is_none(), || format!("a node without quorum has acted: {act:?}"))
    }

    /// Checks that the other nodes fence each of the nodes `lost` once, run all resources, and accept
    /// changes.
    fn check_takeover(&mut self, lost: &[usize], since: usize) -> TestResult {
        let left = self.others(lost);
        for id in (0..self.world.count()).map(resource) {
            self.world.wait(&format!("{id} to run on a node that is left"), || {
                Ok(self.host_of(&id)?.is_some_and(|host| self.is_among(&left, &host)))
            })?;
        }
        for node in left.iter().copied() {
            self.world.wait_online(node, left.len())?;
            self.world.expect_output(node, "pcs status", &["partition with quorum"])?;
            self.change(node)?;
        }
        self.world.until_idle(left[0])?;
        let mut calls = self.entries_since(since)?;
        calls.retain(|entry| entry.what == "fence begin");
        let calls_for = |node: usize| {
            calls.iter().filter(|call| call.resource == self.world.name(node)).count()
        };
        let is_right = calls.len() == lost.len() && lost.iter().all(|node| calls_for(*node) == 1);
        ensure(is_right, || format!("each lost node and no other is fenced once: {calls:?}"))?;
        self.world.check_never_active_twice()
    }

    /// Checks that the resources of `nodes` were neither stopped nor started again.
    fn check_undisturbed(&self, nodes: &[usize], since: usize) -> TestResult {
        let mut entries = self.entries_since(since)?;
        entries.retain(|entry| nodes.iter().any(|node| resource(*node) == entry.resource));
        ensure(entries.is_empty(), || format!("resources of the winners were hit: {entries:?}"))
    }

    fn check_nothing_since(&self, since: usize) -> TestResult {
        let entries = self.entries_since(since)?;
        ensure(entries.is_empty(), || format!("something was moved or fenced: {entries:?}"))
    }

    /// Boots the nodes `lost`, and checks that every node has all acknowledged changes.
    fn bring_back(&mut self, lost: &[usize]) -> TestResult {
        lost.iter().try_for_each(|node| self.world.cluster.reboot(*node))?;
        self.wait_whole()?;
        let names: Vec<String> = (1..=self.changes).map(|n| format!("\"change-{n}\"")).collect();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        for node in 0..self.world.count() {
            self.world.until_output(node, "cibadmin --query --scope crm_config", &names)?;
        }
        self.world.check_never_active_twice()
    }

    /// Waits until all nodes are online and have all votes, and each resource runs on its own node.
    fn wait_whole(&self) -> TestResult {
        let count = self.world.count();
        for node in 0..count {
            self.world.wait_online(node, count)?;
            self.world.wait_started_on(node, &resource(node), node)?;
        }
        if let Some((qnetd, _)) = &self.device {
            qnetd.wait_for_votes(&self.world.cluster, count)?;
        }
        self.world.until_idle(0)
    }
}

/// Returns the ID of the resource that prefers a node.
fn resource(node: usize) -> String {
    format!("service{}", node + 1)
}

fn no_device() -> TestError {
    TestError("this cluster has no quorum device".to_owned())
}
