//! The operator who types what the status advises: `pcs quorum unblock`, `pcs quorum recover` and
//! `pcs stonith confirm`.
//!
//! The steps are those of the real commands. They refuse while a missing node shows that it runs
//! the cluster, and fence each missing node. If that fails, the operator switches the host off.
//! Before a promotion, they fence again each node that another missing node may have restarted. If
//! that fails, the operator switches the host off, too, as for a command with `--force`.

use std::collections::{BTreeSet, VecDeque};

use membership::raft::last_promotion;
use model::group::ContactState;
use model::quorum_device::DeviceVote;
use model::{Monotonic, NodeId};
use node::core::Input;
use status::live::WayBack;

use crate::client::AdminRequest;
use crate::invariants::healthy_node::Harm;
use crate::invariants::kept_writes;
use crate::setting::{Fencing, RESOURCES};
use crate::state::recovery::{Command, CommandKind};
use crate::state::remotes;
use crate::world::World;

/// The time after which the operator follows the advice if hosts are known to be destroyed.
const REACTION_MS: u64 = 3_000;

/// The further time that the operator gives a partition that is fencing the missing nodes.
const FENCING_MS: u64 = 12_000;

impl World {
    /// Returns the time after which the operator follows advice, or `None` if the operator waits.
    fn reaction_ms(&self) -> Option<u64> {
        if !self.client.configured
            || self.schedule.restored_node.is_some()
            || self.operator.command.is_some()
        {
            return None;
        }
        match self.calm {
            // With all hosts back, the cluster must recover by itself.
            true => (self.hosts.iter())
                .any(|(node, host)| host.is_gone || self.misses_removed_voter(*node))
                .then_some(REACTION_MS),
            false => self.setting.advice_after_ms,
        }
    }

    /// Returns `true` if `node` needs a recovery because a removed node is still a voter.
    pub(crate) fn misses_removed_voter(&self, node: NodeId) -> bool {
        self.hosts.get(&node).and_then(|host| host.core.as_ref()).is_some_and(|daemon| {
            daemon.core.consensus().voters().iter().any(|id| !self.hosts.contains_key(id))
                && matches!(daemon.core.way_back(), Some(WayBack::Recover | WayBack::Unblock))
        })
    }

    /// Reads the status on each node, and types the command that one has advised for long enough.
    pub(crate) fn follow_advice(&mut self) {
        let earlier = std::mem::take(&mut self.operator.advised_since);
        let Some(reaction_ms) = self.reaction_ms() else { return };
        for node in self.ids() {
            let Some(daemon) = self.hosts.get(&node).and_then(|host| host.core.as_ref()) else {
                continue;
            };
            // The status advises `stonith confirm` for a node that has stopped and left resources running.
            let is_gone = |id| self.hosts.get(&id).is_some_and(|host| host.is_gone);
            let mut records = daemon.core.store().records().values();
            let left = records
                .find(|one| !one.left_running.is_empty() && is_gone(one.node))
                .map(|one| one.node);
            if let Some(left) = left.filter(|_| daemon.core.leadership().acting) {
                return self.begin_command(CommandKind::Confirm, node, vec![left]);
            }
            let (kind, wait_ms) = match daemon.core.way_back() {
                Some(WayBack::Unblock) => (CommandKind::Unblock, reaction_ms),
                Some(WayBack::Recover) => (CommandKind::Recover, reaction_ms),
                // The command must not hide a violation of invariant 13.
                Some(WayBack::Fencing) if self.leaderless.is_empty() => {
                    (CommandKind::Unblock, reaction_ms + FENCING_MS)
                }
                _ => continue,
            };
            // Each later reboot of a member would make the others fence themselves again.
            let mut members = daemon.core.view().members.keys().filter_map(|id| self.hosts.get(id));
            if self.setting.no_quorum_policy == "suicide"
                && members
                    .any(|host| host.cut_off_at.is_some() && host.cut_off_in_boot == host.boots)
            {
                continue;
            }
            let since = earlier.get(&node).copied().unwrap_or(self.now);
            self.operator.advised_since.insert(node, since);
            if self.now >= since + wait_ms {
                let mut missing = self.ids();
                missing.retain(|other| !daemon.core.view().members.contains_key(other));
                self.begin_command(kind, node, missing);
            }
        }
    }

    /// Lets the operator switch off and confirm a `target` that `node` has failed to fence.
    pub(crate) fn confirm_after_failure(&mut self, node: NodeId, target: NodeId) {
        let cannot_fence = self.setting.fencing == Fencing::Failing && self.calm;
        // A node that was given up while it had a lockspace asks to be fenced, and a pause can make
        // a stop time out.
        let has_cause = self.operator.has_given_up
            || RESOURCES.iter().any(|id| self.counts_failed_stop(target, id));
        if cannot_fence && has_cause && self.sees_running(node, target) {
            self.causes.note(self.now, target, Harm::Serious);
            self.reset(target, "the operator reboots it");
        } else if self.reaction_ms().is_some() && (self.calm || self.random.permille(300)) {
            self.begin_command(CommandKind::Confirm, node, vec![target]);
        }
    }

    /// Returns `true` if the daemon of `node` knows that a stop of `id` has failed or timed out there.
    pub(crate) fn counts_failed_stop(&self, node: NodeId, id: &str) -> bool {
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        let name = format!("fail-count-{id}#stop_0");
        daemon.is_some_and(|one| one.core.attributes().get(node, &name).is_some())
    }

    /// Returns `true` if `node` hears `other`, learns from its pcsd that it runs the cluster, or
    /// learns that it has the vote of the quorum device.
    fn sees_running(&self, node: NodeId, other: NodeId) -> bool {
        let daemon = |id| self.hosts.get(&id).and_then(|host| host.core.as_ref());
        let is_heard = daemon(node).is_some_and(|own| {
            let status = own.group.status(Monotonic(self.now - own.began));
            status
                .node(other.0)
                .is_some_and(|one| one.member || one.contact != ContactState::Silent)
        });
        is_heard
            || daemon(other).is_some_and(|theirs| {
                self.reaches_pcsd(node, other) || theirs.device.vote == Some(DeviceVote::Granted)
            })
    }

    fn view_number(&self, node: NodeId) -> Option<u64> {
        Some(self.hosts.get(&node)?.core.as_ref()?.core.view().number)
    }

    /// Returns `true` if `node` reaches the pcsd of `other`. A firewall blocks every network.
    pub(crate) fn reaches_pcsd(&self, node: NodeId, other: NodeId) -> bool {
        let is_blocked = |from, to| match self.setting.has_pcsd_network {
            true => self.muted.contains(&(from, to)),
            false => self.is_blocked(from, to),
        };
        self.hosts.get(&other).is_some_and(|host| host.powered)
            && !is_blocked(node, other)
            && !is_blocked(other, node)
    }

    /// Asks the pcsd of each doubted node whether it has continued alone, as the I/O layer does.
    /// Returns the nodes whose response has settled that.
    pub(crate) fn ask_doubted_nodes(&mut self, node: NodeId, life: u64) -> Vec<NodeId> {
        let mut concluded = Vec::new();
        let Some(daemon) = self.daemon_of(node, life) else { return concluded };
        let (core, doubted) = (&daemon.core, daemon.core.questioned_nodes());
        let nodes = core.settings().nodelist.keys();
        let asked = nodes.map(|other| (*other, doubted.contains(other), core.is_rival(*other)));
        for (other, is_doubted, is_rival) in asked.collect::<Vec<_>>() {
            let promotion = |id| self.hosts.get(&id)?.disk.read().as_ref().map(last_promotion);
            let matters = is_doubted || (is_rival && self.reports_service(other));
            if !matters || !self.reaches_pcsd(node, other) {
                continue;
            }
            if let Some(promotion) =
                promotion(other).filter(|theirs| Some(*theirs) > promotion(node))
            {
                self.note(|| format!("n{node} learns that n{other} has given it up"));
                self.input(node, life, Input::PromotedElsewhere { by: other, promotion });
                concluded.push(other);
            } else if self.host(other).core.is_none() && self.host(other).executor.is_none() {
                self.note(|| format!("n{node} learns that n{other} has never continued"));
                let left_running = self.host(other).active.iter().cloned().collect();
                self.input(node, life, Input::NeverContinued { node: other, left_running });
                concluded.push(other);
            } else if is_rival {
                let serves = self.reports_service(other);
                let report = if serves { Input::InService } else { Input::NotServing };
                self.input(node, life, report(other));
            }
        }
        concluded
    }

    fn begin_command(&mut self, kind: CommandKind, node: NodeId, missing: Vec<NodeId>) {
        if self.operator.command.is_some()
            || missing.iter().any(|other| self.sees_running(node, *other))
        {
            return;
        }
        self.note(|| format!("the operator types {kind:?} on n{node}"));
        let members = self.hosts.iter().filter(|(id, _)| !missing.contains(id));
        let daemons: Vec<_> = members.filter_map(|(_, host)| host.core.as_ref()).collect();
        let mut kept = self.client.acknowledged.clone();
        kept.retain(|write| {
            kind != CommandKind::Confirm
                && daemons.iter().any(|one| kept_writes::has(one.core.store().committed(), *write))
        });
        for other in &missing {
            self.causes.note(self.now, *other, Harm::Serious);
        }
        let mut targets = VecDeque::from(missing.clone());
        targets.retain(|id| self.setting.arbitrator != Some(*id));
        self.operator.command = Some(Command {
            kind,
            node,
            view: self.view_number(node),
            missing,
            targets,
            repeated: VecDeque::new(),
            is_repeating: false,
            needs_word: false,
            switched_off: BTreeSet::new(),
            kept,
        });
        self.continue_command();
    }

    /// Returns `true` until the partition of the command can continue without the missing nodes.
    fn needs_promotion(&self) -> bool {
        self.operator.command.as_ref().is_some_and(|command| {
            let daemon = self.hosts.get(&command.node).and_then(|host| host.core.as_ref());
            daemon.is_some_and(|one| one.core.way_back().is_some())
        })
    }

    /// Fences the next missing node, or sends the command's last request.
    fn continue_command(&mut self) {
        let needs_promotion = self.needs_promotion();
        let Some(command) = &mut self.operator.command else { return };
        let (kind, node, missing) = (command.kind, command.node, command.missing.clone());
        let next = command.next_target(needs_promotion);
        let request = match (kind, next) {
            (CommandKind::Confirm, None) => return self.end_command(),
            (CommandKind::Confirm, Some(target)) => {
                self.switch_off_by_hand(target);
                AdminRequest::ConfirmMember(target)
            }
            (_, Some(target)) => AdminRequest::FenceOff(target),
            (CommandKind::Unblock, None) => AdminRequest::Unblock,
            (CommandKind::Recover, None) => AdminRequest::Recover(missing),
        };
        // With storage fencing, the missing node may have continued, so a confirmation promotes too.
        let is_word = kind == CommandKind::Confirm && self.setting.fencing == Fencing::Storage;
        if self.operator.command.as_ref().is_some_and(|one| one.view != self.view_number(node)) {
            // The real command refuses if a node has joined or left during its fencings.
            return self.end_command();
        }
        self.operator.has_given_up |= next.is_none() || is_word;
        if next.is_none() {
            for remote in self.setting.remote_nodes() {
                self.reboot_unknown_remote(node, remote);
            }
        }
        self.send_request(node, request);
    }

    /// Reboots a remote node that the configuration of `node` lacks, as the manual says. Only the
    /// changes that are given up know that it runs resources.
    fn reboot_unknown_remote(&mut self, node: NodeId, remote: NodeId) {
        let connection = remotes::name_of(remote);
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        let is_unknown =
            daemon.is_some_and(|one| one.core.store().committed().find_id(connection).is_none());
        if !is_unknown {
            return;
        }
        if self.host(remote).powered {
            self.causes.note(self.now, remote, Harm::Serious);
            self.reset(remote, "the operator reboots it");
        }
        // The operator has seen the host without power, also if it was off already.
        self.host(remote).lost_with.clear();
    }

    /// Handles the response to a request of the running command.
    pub(crate) fn command_responded(&mut self, node: NodeId, request: &AdminRequest, is_ok: bool) {
        match *request {
            AdminRequest::FenceOff(target) => {
                // The manual says to switch one side off if both are told to continue alone,
                // because each can unfence itself.
                let daemon = self.hosts.get(&target).and_then(|host| host.core.as_ref());
                let serves = daemon.is_some_and(|one| {
                    one.core.is_safe_sole_voter() && one.core.leadership().acting
                });
                if !is_ok || (serves && self.setting.fencing == Fencing::Storage) {
                    self.switch_off_by_hand(target);
                }
                let is_off = self.hosts.get(&target).is_some_and(|host| !host.powered);
                if let Some(command) = &mut self.operator.command {
                    command.needs_word |= !is_ok;
                    if is_ok && self.setting.fencing != Fencing::Watchdog {
                        command.note_fenced(target);
                    }
                    // The manual says to leave a fenced node off while others are still being fenced.
                    let is_last =
                        command.missing.last() == Some(&target) && command.repeated.is_empty();
                    if is_off && !is_last {
                        command.switched_off.insert(target);
                    }
                }
                self.continue_command();
            }
            AdminRequest::Unblock | AdminRequest::Recover(_) if is_ok => {
                self.counts.recoveries += 1;
                self.operator.recovered_at = self.now;
                self.write(node);
                self.end_command();
            }
            AdminRequest::Unblock | AdminRequest::Recover(_) | AdminRequest::ConfirmMember(_) => {
                self.end_command()
            }
            _ => {}
        }
    }

    fn switch_off_by_hand(&mut self, node: NodeId) {
        self.counts.confirmations += 1;
        self.causes.note(self.now, node, Harm::Serious);
        self.power_off(node, "the operator switches it off");
        self.host(node).lost_with.clear();
        if let Some(command) = &mut self.operator.command {
            command.switched_off.insert(node);
            if self.setting.fencing == Fencing::Watchdog
                && (command.kind != CommandKind::Confirm
                    || self.setting.no_quorum_policy == "ignore")
                && !self.calm
            {
                self.operator.kept_off.insert(node);
            }
        }
    }

    /// Ends the running command. The operator then boots the hosts that were switched off by hand.
    pub(crate) fn end_command(&mut self) {
        for node in self.operator.command.take().into_iter().flat_map(|one| one.switched_off) {
            self.boot_later(node);
        }
    }
}
