//! Simulates `dlm_controld`. Feeds uevents and the node daemon's messages to its state machine, and
//! carries out the effects on the model of the kernel.
//!
//! The daemon can be delayed or killed between any two effects.

use dlm::core::Lockspaces;
use dlm::core::interface::{Effect, Event};
use dlm::core::link::{FromNode, ToNode};
use model::{Monotonic, NodeId};
use node::core::{DlmInput, Input};

use crate::invariants::lockspaces;
use crate::kernel::{Comm, Lockspace, Program, address_of};
use crate::state::dlm::{DlmDaemon, DlmEvent};
use crate::step::Step;
use crate::world::{SimEvent, World};

/// The interval between attempts to connect to the node daemon.
const DIAL_MS: u64 = 50;

/// The maximum time that an effect takes.
const SLOW_EFFECT_MS: u64 = 60;

impl World {
    pub(crate) fn dispatch_dlm(&mut self, event: DlmEvent) {
        match event {
            DlmEvent::Start { node, boots } => self.start_dlm(node, boots),
            DlmEvent::Wake { node, life } => self.run_dlm(node, life),
            DlmEvent::Dial { node, life } => self.dial_node_daemon(node, life),
            DlmEvent::AtNode { node, life, link, input } => {
                if self.daemon_of(node, life).is_some() {
                    self.host(node).dlm.accepted_link = Some(link);
                    self.input(node, life, Input::Dlm(*input));
                }
            }
            DlmEvent::Toggle { node, name } => self.toggle_lockspace(node, name),
        }
    }

    fn dlm_of(&mut self, node: NodeId, life: u64) -> Option<&mut DlmDaemon> {
        self.host(node).dlm.daemon.as_mut().filter(|daemon| daemon.life == life)
    }

    fn start_dlm(&mut self, node: NodeId, boots: u64) {
        let (life, can_replay) = (self.number(), self.setting.has_new_kernel(node));
        let host = self.host(node);
        if !host.is_in_boot(boots) || host.dlm.daemon.is_some() {
            return;
        }
        let mut effects = Vec::new();
        let saved = host.dlm.saved.get_or_insert_default().clone();
        let core = Lockspaces::open(saved, can_replay, &mut effects);
        host.dlm.kernel.uevents.get_or_insert_default();
        host.dlm.kernel.is_monitored = true;
        host.dlm.daemon = Some(DlmDaemon {
            life,
            core,
            effects: effects.into(),
            has_peeked: false,
            has_scanned: false,
            link: None,
            inbox: Default::default(),
            busy_until: 0,
            timer_at: 0,
            dies_after: None,
        });
        self.note(|| format!("n{node} dlm_controld starts"));
        self.wake_dlm(node);
        self.after(1, SimEvent::Dlm(DlmEvent::Dial { node, life }));
    }

    /// Kills `dlm_controld`, sometimes with the keeper that holds its socket, and restarts it.
    pub(crate) fn kill_dlm(&mut self, node: NodeId) {
        self.break_dlm_link(node);
        let loses_keeper = self.random.permille(300);
        let host = self.host(node);
        if host.dlm.daemon.take().is_none() {
            return;
        }
        host.dlm.kernel.close_monitor();
        let lost = host.dlm.kernel.uevents.take_if(|_| loses_keeper).unwrap_or_default();
        host.dlm.may_have_withdrawn |= lost.iter().any(|one| matches!(one, Event::Offline(..)));
        let boots = host.boots;
        self.note(|| format!("FAULT n{node} dlm_controld is killed, with keeper: {loses_keeper}"));
        self.counts.dlm_kills += 1;
        let longest = self.random.weighted(&[(3, 100), (1, 3_000)]);
        let after = self.random.between(1, longest);
        self.after(after, SimEvent::Dlm(DlmEvent::Start { node, boots }));
    }

    fn dial_node_daemon(&mut self, node: NodeId, life: u64) {
        let link = self.number();
        let listens = self.host(node).core.is_some();
        let Some(daemon) = self.dlm_of(node, life) else { return };
        if !listens || !daemon.has_scanned {
            return self.after(DIAL_MS, SimEvent::Dlm(DlmEvent::Dial { node, life }));
        }
        daemon.link = Some(link);
        self.to_node_daemon(node, DlmInput::Up { address: address_of(node) });
    }

    /// Closes the connection between `dlm_controld` and the node daemon. Unread messages of the
    /// node daemon may be lost.
    pub(crate) fn break_dlm_link(&mut self, node: NodeId) {
        if self.host(node).dlm.daemon.as_ref().is_none_or(|daemon| daemon.link.is_none()) {
            return;
        }
        self.to_node_daemon(node, DlmInput::Down);
        let loses_unread = self.random.permille(500);
        let Some(daemon) = &mut self.host(node).dlm.daemon else { return };
        daemon.link = None;
        daemon.inbox.retain(|event| !loses_unread || *event == Event::NodeDaemonLost);
        daemon.inbox.push_back(Event::NodeDaemonLost);
        let life = daemon.life;
        self.wake_dlm(node);
        self.after(DIAL_MS, SimEvent::Dlm(DlmEvent::Dial { node, life }));
    }

    fn to_node_daemon(&mut self, node: NodeId, input: DlmInput) {
        let host = self.host(node);
        let link = host.dlm.daemon.as_ref().and_then(|daemon| daemon.link);
        let Some((link, life)) = link.zip(host.core.as_ref().map(|core| core.life)) else { return };
        self.after(1, SimEvent::Dlm(DlmEvent::AtNode { node, life, link, input: Box::new(input) }));
    }

    /// Passes a message of the node daemon to `dlm_controld`, unless their connection has broken.
    pub(crate) fn to_dlm(&mut self, node: NodeId, message: FromNode) {
        self.note(|| match &message {
            FromNode::Cluster(cluster) => format!(
                "n{node} tells dlm_controld: change {}, quorate {}, lost {:?}",
                cluster.table.change(),
                cluster.quorate,
                cluster.lost_holders()
            ),
            other => format!("n{node} tells dlm_controld: {other:?}"),
        });
        let dlm = &mut self.host(node).dlm;
        let is_connected =
            |one: &&mut DlmDaemon| one.link.is_some() && one.link == dlm.accepted_link;
        if let Some(daemon) = dlm.daemon.as_mut().filter(is_connected) {
            daemon.inbox.push_back(Event::Node(message));
            self.wake_dlm(node);
        }
    }

    pub(crate) fn wake_dlm(&mut self, node: NodeId) {
        let Some(life) = self.host(node).dlm.daemon.as_ref().map(|one| one.life) else { return };
        let after = self.random.below(3);
        self.after(after, SimEvent::Dlm(DlmEvent::Wake { node, life }));
    }

    /// Runs the daemon until it has nothing to do, is blocked by an effect, or is killed.
    fn run_dlm(&mut self, node: NodeId, life: u64) {
        let (now, wake) = (self.now, || SimEvent::Dlm(DlmEvent::Wake { node, life }));
        while let Some(daemon) = self.dlm_of(node, life).filter(|one| one.busy_until <= now) {
            if let Some(effect) = daemon.effects.pop_front() {
                self.carry_out_dlm(node, effect);
                self.disturb_between_effects(node, life);
            } else if !self.handle_next_dlm_event(node) {
                let Some(daemon) = self.dlm_of(node, life) else { return };
                let due = daemon.core.next_deadline().filter(|at| at.0 != daemon.timer_at);
                if let Some(Monotonic(at)) = due {
                    daemon.timer_at = at;
                    self.at(at, wake());
                }
                return;
            }
        }
    }

    fn disturb_between_effects(&mut self, node: NodeId, life: u64) {
        if self.calm {
            return;
        }
        let is_hit = self.has_random_failures() && self.random.permille(2);
        let took = if self.random.permille(50) { self.random.below(SLOW_EFFECT_MS) } else { 0 };
        let until = self.now + took;
        let Some(daemon) = self.dlm_of(node, life) else { return };
        daemon.dies_after = daemon.dies_after.map(|left| left.saturating_sub(1));
        if is_hit || daemon.dies_after == Some(0) {
            self.kill_dlm(node);
        } else if took > 0 {
            daemon.busy_until = until;
            self.at(until, SimEvent::Dlm(DlmEvent::Wake { node, life }));
        }
    }

    /// Passes the next event to the state machine. Returns `false` if there is none.
    fn handle_next_dlm_event(&mut self, node: NodeId) -> bool {
        let (now, prefers_link) = (Monotonic(self.now), self.random.permille(500));
        let dlm = &mut self.host(node).dlm;
        let (Some(daemon), Some(uevents)) = (&mut dlm.daemon, &mut dlm.kernel.uevents) else {
            return false;
        };
        if std::mem::take(&mut daemon.has_peeked) {
            uevents.pop_front();
        }
        let waits = |one: &&Lockspace| matches!(one.program, Program::Joining | Program::Leaving);
        let waiting =
            || uevents.is_empty().then(|| dlm.kernel.lockspaces.values().filter(waits).count());
        let event = if daemon.core.has_missed_leave(waiting) {
            Event::LeaveLost
        } else if let Some(uevent) =
            uevents.front().filter(|_| !prefers_link || daemon.inbox.is_empty())
        {
            daemon.has_peeked = true;
            uevent.clone()
        } else if !std::mem::replace(&mut daemon.has_scanned, true) {
            let found = dlm.kernel.lockspaces.iter();
            Event::Found(found.map(|(name, one)| (name.clone(), one.id.is_some())).collect())
        } else if let Some(event) = daemon.inbox.pop_front() {
            event
        } else if daemon.core.next_deadline().is_some_and(|at| at <= now) {
            Event::Tick
        } else {
            return false;
        };
        // The I/O layer drops a late uevent for a join that a scan has found.
        let has_id = |name| dlm.kernel.lockspaces.get(name).is_some_and(|one| one.id.is_some());
        if matches!(&event, Event::Online(name) if has_id(name)) {
            return true;
        }
        let noted = (!matches!(event, Event::Node(_) | Event::Tick)).then(|| event.clone());
        let mut effects = Vec::new();
        daemon.core.handle(now, event, &mut effects);
        daemon.effects = effects.into();
        if let Some(event) = noted {
            self.note(|| format!("n{node} dlm_controld gets {event:?}"));
        }
        true
    }

    fn carry_out_dlm(&mut self, node: NodeId, effect: Effect) {
        if !matches!(effect, Effect::Save(_)) {
            self.note(|| format!("n{node} dlm_controld: {effect:?}"));
        }
        if matches!(&effect, Effect::Node(ToNode::Report(one)) if !one.unreplayable.is_empty()) {
            self.note_fencing_request(node);
        }
        let identity = self.number();
        let dlm = &mut self.host(node).dlm;
        let kernel = &mut dlm.kernel;
        match effect {
            Effect::Node(message) => self.to_node_daemon(node, DlmInput::Message(message)),
            Effect::Save(saved) => dlm.saved = Some(*saved),
            Effect::AddHost { node, address, is_local } => {
                kernel.comms.entry(node).or_insert(Comm { identity, address, is_local });
            }
            Effect::RemoveHost(other) => {
                kernel.comms.remove(&other);
                let outcome = lockspaces::check_host_removal(&self.hosts, node, other);
                self.record_check(outcome);
            }
            Effect::AddMember { lockspace, node } => {
                kernel.spaces.entry(lockspace).or_default().entry(node).or_insert(identity);
            }
            Effect::RequestReplay { lockspace, node } => kernel.flag(&lockspace, node),
            Effect::RemoveMember { lockspace, node } => {
                kernel.spaces.entry(lockspace).or_default().remove(&node);
            }
            Effect::SetId { lockspace, id } => {
                kernel.lockspaces.entry(lockspace).and_modify(|one| one.id = Some(id));
            }
            Effect::Stop(name) => {
                kernel.stop(&name);
                self.reach_step(Step::LockspaceStopped, node, node);
            }
            Effect::Start { lockspace, change, .. } => {
                let outcome = lockspaces::start(self, node, &lockspace, change);
                self.record_check(outcome);
            }
            Effect::Finish { lockspace, result } => {
                kernel.finish(&lockspace, result.is_ok());
                if let Err(reason) = result {
                    let outcome = lockspaces::check_refusal(self, node, &reason);
                    self.record_check(outcome);
                }
            }
            Effect::Release(name) => {
                kernel.spaces.remove(&name);
            }
        }
    }
}
