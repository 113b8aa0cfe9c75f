//! Lets remote nodes feed their watchdogs, and tells the fencer when that has ended.

use std::collections::BTreeMap;

use crmd::core::entry::NodeRecord;
use model::NodeName;
use model::remote::{ToRemote, WatchdogCommand};
use stonithd::core::GuardedRemote;

use super::Remotes;
use super::interface::{Effect, Facts};
use crate::core::remote_io::RemoteOutput;

impl Remotes {
    /// Returns `true` if a remote node has asked for a lease.
    pub(in crate::core) fn owes_leases(&self) -> bool {
        self.connections.links.values().any(|link| link.lease_request.is_some())
    }

    /// Returns whether the remote node `name` applies its `remote-token`, or `None` if this node has no
    /// working connection to it.
    pub(in crate::core) fn honors_remote_token(&self, name: &NodeName) -> Option<bool> {
        let link = self.connections.links.get(name).filter(|link| link.is_up())?;
        Some(!link.ignores_remote_token)
    }

    /// Responds to the requests for leases. Only a node that is being fenced is refused.
    pub(super) fn grant_leases(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let is_target =
            |name: &NodeName| facts.fencer.targets().any(|one| one.name == name.as_str());
        for (name, link) in &mut self.connections.links {
            let Some(asked_at) = link.lease_request.take().filter(|_| link.is_up()) else {
                continue;
            };
            let command = match is_target(name) {
                true => WatchdogCommand::Refuse,
                false => WatchdogCommand::Grant(asked_at),
            };
            let (name, message) = (name.clone(), ToRemote::Watchdog(command));
            out.push(Effect::Remote(RemoteOutput::Send { name, message }));
        }
    }

    /// Tells the fencer which remote nodes with a recorded watchdog may still get leases.
    pub(super) fn publish_guarded_remotes(&self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let guarded = |record: &NodeRecord| {
            let name = record.watchdog.and(record.name.as_ref())?.clone();
            let is_connected = facts.controller.may_be_connected(record.node, record.boot)
                || facts.may_be_bridged()
                || (!facts.controller.has_responded_itself()
                    && self
                        .connections
                        .links
                        .get(&name)
                        .is_some_and(|link| link.reaches(record.boot)));
            let unfed = match facts.awaits_end_of(&name) {
                true => self.feeds.unfed(&name, facts.other_visitors()),
                false => None,
            };
            Some((record.node, GuardedRemote { name, is_connected, unfed }))
        };
        let nodes: BTreeMap<_, _> = facts.store.records().values().filter_map(guarded).collect();
        if nodes != *facts.fencer.guarded_remotes() {
            out.push(Effect::Guarded(nodes));
        }
    }
}
