//! Runs `pcs cluster authkey corosync` and `pcs cluster authkey sync` with the shipped rules.
//!
//! The operator types them at any time, also two at once, and interrupts them. Requests are delayed
//! and lost, and any step may be followed by a fault. After the faults, the operator repeats the sync
//! until all hosts have one key.

use membership::core::beat::Heartbeat;
use membership::core::{Event, Unreadable};
use membership::key_change::{Change, DaemonState, Phase, Step, Survey};
use membership::seal::KeyId;
use model::group::LinkId;
use model::{Monotonic, NodeId};

use crate::invariants::keys;
use crate::protection::Protection;
use crate::state::key_change::{KeyCommand, KeyRequest, numbered_key};
use crate::world::World;

/// The result of one attempt to handle a request.
enum Handled {
    Later,
    Confirmed,
    Failed(String),
}

impl World {
    /// Passes a heartbeat that was sealed with `key` to its receiver, if that accepts the key.
    pub(crate) fn open_heartbeat(
        &mut self,
        to: NodeId,
        link: LinkId,
        (key, sent_at): (Option<KeyId>, u64),
        mut heartbeat: Box<Heartbeat>,
    ) {
        if let Some(standing) = self.keys.standing(heartbeat.from, to, key) {
            heartbeat.key = standing;
            return self.hear(to, link, heartbeat);
        }
        self.record_check(keys::check_refusal(self, heartbeat.from, to, sent_at));
        let (address, claims) = (format!("n{}", heartbeat.from), Some(heartbeat.from));
        self.group_event(to, Event::Unreadable { address, claims, why: Unreadable::WrongKey });
    }

    /// Types a command if one is due, and delivers the requests that are due.
    pub(crate) fn continue_key_changes(&mut self) {
        if self.keys.files.is_empty() {
            return;
        }
        if self.keys.next_command_at <= self.now {
            self.type_key_command();
        }
        for mut request in std::mem::take(&mut self.keys.requests) {
            // A host handles one request at a time.
            let mut others = self.keys.requests.iter();
            let is_busy = others.any(|other| other.is_written && other.to == request.to);
            let is_due = request.due <= self.now && !is_busy;
            match if is_due { self.handle_key_request(&mut request) } else { Handled::Later } {
                Handled::Later => self.keys.requests.push(request),
                Handled::Confirmed => self.confirm_key_step(&request),
                Handled::Failed(why) => self.abandon_key_command(request.command, &why),
            }
            self.record_check(keys::check(self));
        }
        self.keys.requests.sort_by_key(|request| !request.is_written);
    }

    fn type_key_command(&mut self) {
        let (is_settled, is_calm, hosts) = (self.keys.is_settled(), self.calm, self.ids());
        let is_idle = self.keys.requests.is_empty();
        let random = &mut self.keys.random;
        let longest = if is_calm { 1_000 } else { random.weighted(&[(1, 200), (3, 9_000)]) };
        self.keys.next_command_at = self.now + random.below(longest);
        let Some(origin) = random.pick(&hosts).copied() else { return };
        let is_sync = is_calm || (!is_settled && random.permille(600));
        let (skips_offline, nonce) = (random.permille(700), random.number());
        if !self.host(origin).powered || (is_calm && (is_settled || !is_idle)) {
            return;
        }
        let survey = self.survey_keys(origin);
        let Some(survey) = survey.filter(|one| skips_offline || one.absent.is_empty()) else {
            return;
        };
        self.keys.typed += 1;
        let number = self.keys.typed;
        let change = match self.keys.files.get(&origin).filter(|_| is_sync) {
            Some(keys) => Change::sync(&survey, origin, keys, nonce),
            None => Change::begin(&survey, numbered_key(number), nonce),
        };
        self.note(|| format!("key command {number} on n{origin}, sync {is_sync}: {change:?}"));
        let Ok(change) = change else { return };
        let (origin, hosts) = ((origin, self.host(origin).boots), change.pending().clone());
        self.keys.commands.insert(number, KeyCommand { origin, change, hosts });
        self.send_key_step(number);
    }

    /// Asks all hosts for their state. Returns `None` if a daemon does not respond.
    fn survey_keys(&self, origin: NodeId) -> Option<Survey> {
        let mut survey = Survey::default();
        for (node, keys) in &self.keys.files {
            if *node != origin && !self.reaches_pcsd(origin, *node) {
                survey.absent.insert(*node);
            } else if self.is_main_loop_paused(*node) {
                return None;
            } else {
                survey.hosts.insert(*node, keys.state(self.key_daemon_state(*node)));
            }
        }
        Some(survey)
    }

    fn is_main_loop_paused(&self, node: NodeId) -> bool {
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        daemon.is_some_and(|daemon| daemon.frozen_until.max(daemon.stalled_until) > self.now)
    }

    fn key_daemon_state(&self, node: NodeId) -> Option<DaemonState> {
        let daemon = self.hosts.get(&node)?.core.as_ref()?;
        Some(daemon.core.key_change_state(&daemon.group.status(Monotonic(self.now - daemon.began))))
    }

    /// Sends the current step of a command to all its hosts.
    fn send_key_step(&mut self, number: u64) {
        let Some(command) = self.keys.commands.get(&number) else { return };
        let (step, hosts, phase) =
            (command.change.step(), command.hosts.clone(), command.change.phase());
        for node in hosts.iter().copied() {
            let longest = self.keys.random.weighted(&[(8, 100), (1, 2_000)]);
            let due = self.now + phase.map_or(0, Phase::delay_ms) + self.keys.random.below(longest);
            let (to, step, hosts) = ((node, self.host(node).boots), step.clone(), hosts.clone());
            let request = KeyRequest { command: number, to, step, hosts, due, is_written: false };
            self.keys.requests.push(request);
        }
    }

    fn is_in_same_boot(&self, (node, boots): (NodeId, u64)) -> bool {
        self.hosts.get(&node).is_some_and(|host| host.is_in_boot(boots))
    }

    /// Takes a step as a host does: a running daemon checks it, renames the file, and then takes it.
    fn handle_key_request(&mut self, request: &mut KeyRequest) -> Handled {
        let node = request.to.0;
        if !self.is_in_same_boot(request.to) || (!request.is_written && self.loses_pcsd()) {
            return Handled::Failed(format!("the pcsd of n{node} has ended"));
        }
        if self.is_main_loop_paused(node) {
            return Handled::Later;
        }
        if !request.is_written {
            let keys = match self.keys.files[&node].after(&request.step) {
                Ok(keys) => keys,
                Err(error) => return Handled::Failed(format!("n{node}: {error}")),
            };
            let daemon = self.key_daemon_state(node);
            if let Some(other) = daemon.and_then(|daemon| request.step.would_cut_off(&daemon)) {
                return Handled::Failed(format!("n{node}: n{other} may be running"));
            }
            self.note(|| format!("n{node} writes {:?}", request.step));
            self.keys.files.insert(node, keys);
            request.is_written = true;
            self.follow_included_hosts(request);
            self.follow_key_step_with_fault(node);
            if self.keys.random.permille(200) {
                return Handled::Later;
            }
        }
        if !self.forgets_new_key(&request.step) {
            self.keys.load(node);
        }
        for (from, to) in self.connections_of(node) {
            if !self.keys.may_connect(from, to) {
                self.break_wire(from, to);
            }
        }
        if self.loses_pcsd() {
            return Handled::Failed(format!("the pcsd of n{node} has ended after the step"));
        }
        Handled::Confirmed
    }

    fn loses_pcsd(&mut self) -> bool {
        !self.calm && self.keys.random.permille(12)
    }

    fn forgets_new_key(&self, step: &Step) -> bool {
        self.removed == Some(Protection::KeyAcceptedFirst) && matches!(step, Step::Accept { .. })
    }

    /// Updates the hosts that must accept each other. A host that has missed a change belongs to them
    /// again once it is known to use the new key.
    fn follow_included_hosts(&mut self, request: &KeyRequest) {
        let state = &mut self.keys;
        match &request.step {
            Step::Switch { id, hosts } => {
                state.last_switch = state.last_switch.max(*id);
                state.included.retain(|node| hosts.contains(node));
            }
            Step::Finish { id, .. } if *id == state.last_switch => {
                state.included.clone_from(&request.hosts);
            }
            Step::Accept { .. } | Step::Finish { .. } => {}
        }
    }

    fn follow_key_step_with_fault(&mut self, node: NodeId) {
        let step = crate::step::Step::KeyChange;
        let may_fail = !self.is_awaiting_dc() && !self.cluster_restart.is_in_progress();
        if may_fail && self.keys.random.permille(60) {
            (self.schedule.trigger, self.schedule.skips) = (Some(step), 0);
            self.reach_step(step, node, node);
        }
    }

    fn confirm_key_step(&mut self, request: &KeyRequest) {
        let (number, node) = (request.command, request.to.0);
        let Some(origin) = self.keys.commands.get(&number).map(|one| one.origin) else { return };
        let is_reached = origin.0 == node || self.reaches_pcsd(origin.0, node);
        if !self.is_in_same_boot(origin) || !is_reached {
            return self.abandon_key_command(number, "a response is lost");
        }
        if !self.calm && self.keys.random.permille(20) {
            return self.abandon_key_command(number, "the operator interrupts it");
        }
        let Some(command) = self.keys.commands.get_mut(&number) else { return };
        let before = command.change.phase();
        command.change.confirm(node);
        match command.change.phase() {
            None => {
                self.keys.commands.remove(&number);
                self.note(|| format!("key command {number} is done"));
                self.counts.key_changes += 1;
                self.counts.nodes_without_key += (self.hosts.len() - request.hosts.len()) as u64;
            }
            phase if phase != before => self.send_key_step(number),
            Some(_) => {}
        }
    }

    fn abandon_key_command(&mut self, number: u64, why: &str) {
        if self.keys.commands.remove(&number).is_some() {
            self.note(|| format!("key command {number} ends: {why}"));
            self.counts.unfinished_key_changes += 1;
        }
    }
}
