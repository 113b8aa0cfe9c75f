//! Simulates the heartbeat thread of each node daemon, which runs the membership state machine.

use membership::core::beat::Heartbeat;
use membership::core::{Effect, Event, PeerChange};
use model::group::LinkId;
use model::{Monotonic, NodeId, View};
use node::core::Input;

use crate::host::Host;
use crate::host::STUCK_MS;
use crate::step::Step;
use crate::world::{SimEvent, World};

impl World {
    pub(crate) fn group_wakes(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        let Some(core) = self.daemon_of(node, life) else { return };
        if core.group_wake <= now {
            core.group_wake = u64::MAX;
        }
        if core.group_due <= now {
            let late_ms = now - core.group_due;
            self.group_event(node, Event::Tick { late_ms });
        } else {
            self.arm_group(node);
        }
    }

    pub(crate) fn hear(&mut self, to: NodeId, link: LinkId, heartbeat: Box<Heartbeat>) {
        self.group_event(to, Event::HeartbeatReceived { link, heartbeat });
    }

    /// Passes an event to the membership state machine of a node. If its timer is overdue, a tick
    /// is delivered first.
    pub(crate) fn group_event(&mut self, node: NodeId, event: Event) {
        let now = self.now;
        let Some(core) = self.hosts.get_mut(&node).and_then(|host| host.core.as_mut()) else {
            return;
        };
        let at = Monotonic(now - core.began);
        let mut out = Vec::new();
        if core.group_due < now && !matches!(event, Event::Tick { .. }) {
            let late_ms = now - core.group_due;
            core.group.handle(at, Event::Tick { late_ms }, &mut out);
        }
        let sender = match &event {
            Event::HeartbeatReceived { heartbeat, .. } => Some(heartbeat.from),
            _ => None,
        };
        core.group.handle(at, event, &mut out);
        core.group_due = core.began + core.group.wake_at(at).0;
        let life = core.life;
        for effect in out {
            match effect {
                Effect::Send { link, to, heartbeat } => {
                    let proposal = &heartbeat.proposal;
                    if let Some(daemon) = self.daemon_of(node, life) {
                        daemon.proposed.clone_from(&proposal.members);
                    }
                    if heartbeat
                        .installed
                        .as_ref()
                        .is_some_and(|view| view.digest != proposal.digest)
                    {
                        self.note(|| {
                            let members: Vec<u32> =
                                proposal.members.iter().map(|id| id.0).collect();
                            format!(
                                "n{node} proposes {} {members:?} {:?}",
                                proposal.number, proposal.score
                            )
                        });
                    }
                    self.send_heartbeat(node, link, &to, &heartbeat);
                }
                Effect::View(view) => self.install_view(node, life, view),
                Effect::Left => self.after(0, SimEvent::Left { node, life }),
                Effect::AskDevice(question) => {
                    self.device_client_event(node, qdevice::core::Event::Question(question));
                }
                Effect::KeepVotes(memory) => self.host(node).kept_votes = memory,
                Effect::SmallestQuorum(size) => {
                    let input = Box::new(Input::SmallestQuorum(size));
                    self.after(1, SimEvent::Input { node, life, input });
                }
                Effect::StartsAlone(value) => {
                    let input = Box::new(Input::StartsAlone(value));
                    self.after(1, SimEvent::Input { node, life, input });
                }
                Effect::EvenSplit(rule) => {
                    let input = Box::new(Input::EvenSplit(rule));
                    self.after(1, SimEvent::Input { node, life, input });
                }
                Effect::Listen { ms } => {
                    self.note(|| format!("n{node} listens for {ms} ms"));
                    let input = Box::new(Input::Listen { ms });
                    self.after(1, SimEvent::Input { node, life, input });
                }
                Effect::HoldFencing { ms } => {
                    let input = Box::new(Input::HoldFencing { ms });
                    self.after(1, SimEvent::Input { node, life, input });
                }
                Effect::AwaitToken { ms } => {
                    let input = Box::new(Input::AwaitToken { ms });
                    self.after(1, SimEvent::Input { node, life, input });
                }
                Effect::MemberRestarted { node: other, .. } => self.break_wire(node, other),
                Effect::Peer { node: peer, change } => {
                    self.note(|| format!("n{node} sees n{peer}: {change:?}"));
                    if change == PeerChange::Left {
                        let input = Box::new(Input::PeerLeft(peer));
                        self.after(1, SimEvent::Input { node, life, input });
                    }
                }
                Effect::AnswerUnlisted { link, heartbeat } => {
                    self.send_heartbeat(node, link, sender.as_slice(), &heartbeat);
                }
                Effect::LinkChange { .. } | Effect::Warning(_) => {}
            }
        }
        self.arm_group(node);
    }

    fn install_view(&mut self, node: NodeId, life: u64, view: View) {
        self.note_partitions();
        let expected = self.daemon_of(node, life).map(|daemon| daemon.group.quorum().expected);
        self.note(|| {
            let members: Vec<u32> = view.members.keys().map(|id| id.0).collect();
            let expected = expected.unwrap_or_default();
            format!(
                "n{node} view {} {members:?} quorate {} of {expected}",
                view.number, view.quorate
            )
        });
        let former = self.daemon_of(node, life).map(|daemon| daemon.core.view().clone());
        let joins_when_off = |(id, host): (&NodeId, &Host)| {
            !host.powered
                && view.has_boot(*id, host.boot)
                && former.as_ref().is_some_and(|former| !former.has_boot(*id, host.boot))
        };
        if self.hosts.iter().any(joins_when_off) {
            self.causes.note_failure();
        }
        self.host(node).last_view = view.number;
        self.host(node).crashed_as_survivor &= view.members.len() == 1;
        for (other, host) in &mut self.hosts {
            // Forget the resources that a host lost in a power failure once it is a member again
            // after a reboot. The cluster then knows that they are stopped.
            let is_new_boot = host.powered || host.lost_in_boot != host.boots;
            if *other != node && is_new_boot && view.has_boot(*other, host.boot) {
                host.lost_with.clear();
            }
        }
        self.after(1, SimEvent::Input { node, life, input: Box::new(Input::View(view)) });
    }

    /// Records which nodes a new membership `view` removes and adds, before the node daemon's main
    /// loop receives it.
    pub(crate) fn observe_view(&mut self, node: NodeId, life: u64, view: &View) {
        let now = self.now;
        let Some(daemon) = self.daemon_of(node, life) else { return };
        let before = &daemon.core.view().members;
        let lost: Vec<NodeId> =
            before.keys().copied().filter(|id| !view.members.contains_key(id)).collect();
        let had_witness = before.len() > 2;
        let joined: Vec<_> =
            view.members.values().filter(|m| !before.contains_key(&m.id)).collect();
        let merges = joined.iter().any(|m| daemon.known_members.get(&m.id) == Some(&m.incarnation));
        let rejoined = joined.iter().map(|m| m.id).find(|id| daemon.known_members.contains_key(id));
        daemon.known_members.extend(joined.iter().map(|m| (m.id, m.incarnation)));
        daemon.view_at = now;
        let is_current = daemon.group.view() == Some(view);
        self.counts.merges += u64::from(merges && view.lowest() == Some(node));
        if let Some(other) = rejoined {
            self.reach_step(Step::Rejoin, node, other);
        }
        for other in lost {
            self.counts.arbitrator_losses += u64::from(self.setting.arbitrator == Some(other));
            self.break_wire(node, other);
            self.reach_step(Step::LossSeen, node, other);
            let is_in_use = self.keeps_quorum(other) && self.setting.arbitrator != Some(other);
            if is_current && had_witness && is_in_use {
                let outcome = self.causes.check_view(node, view, other);
                self.record_check(outcome);
            }
        }
    }

    /// Returns `true` if `node` has quorum, and has not given up most of its view for being absent.
    fn keeps_quorum(&self, node: NodeId) -> bool {
        let Some(daemon) = self.hosts.get(&node).and_then(|host| host.core.as_ref()) else {
            return false;
        };
        daemon.group.view().is_some_and(|view| {
            let is_given_up = |member: &&NodeId| {
                !daemon.proposed.contains(member) && self.causes.was_absent(**member)
            };
            view.quorate
                && 2 * view.members.keys().filter(is_given_up).count() <= view.members.len()
        })
    }

    /// Suspends or resumes a node's heartbeats by making its main loop appear stuck.
    pub(crate) fn withdraw(&mut self, node: NodeId, life: u64, is_withdrawn: bool) {
        self.note(|| format!("n{node} suspends its heartbeats: {is_withdrawn}"));
        let Some(daemon) = self.daemon_of(node, life) else { return };
        daemon.is_withdrawn = is_withdrawn;
        self.after(if is_withdrawn { STUCK_MS } else { 0 }, SimEvent::LoopChecked { node, life });
    }

    /// Tells a node's heartbeat thread whether the daemon's main loop is stuck. It sends no
    /// heartbeats while that is the case.
    pub(crate) fn check_loop(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        if let Some(daemon) = self.daemon_of(node, life) {
            let (stalled_until, is_withdrawn) = (daemon.stalled_until, daemon.is_withdrawn);
            if stalled_until > now {
                // Check again later, because another hang may have extended the stall.
                self.at(stalled_until, SimEvent::LoopChecked { node, life });
            }
            let is_stuck = stalled_until > now || is_withdrawn;
            self.group_event(node, Event::Stuck(is_stuck));
            self.device_client_event(node, qdevice::core::Event::Suspend(is_stuck));
        }
    }

    /// Schedules the next timer of a node's membership state machine. While faults are being
    /// injected, timers sometimes fire late.
    fn arm_group(&mut self, node: NodeId) {
        let late = if !self.calm && self.random.permille(30) { self.random.below(80) } else { 0 };
        let now = self.now;
        let Some(core) = self.hosts.get_mut(&node).and_then(|host| host.core.as_mut()) else {
            return;
        };
        let due = core.group_due.max(now + 1);
        if core.group_wake > due {
            core.group_wake = due + late;
            let life = core.life;
            self.at(due + late, SimEvent::GroupWake { node, life });
        }
    }
}
