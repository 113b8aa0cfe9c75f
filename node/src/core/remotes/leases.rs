//! Lets remote nodes feed their watchdogs, and tells the fencer when that has ended.

use std::collections::BTreeMap;

use crmd::core::Now;
use crmd::core::entry::NodeRecord;
use model::NodeName;
use model::remote::{ToRemote, WatchdogCommand};
use stonithd::core::{Event, GuardedRemote};

use crate::core::interface::Output;
use crate::core::node_core::NodeCore;
use crate::core::remote_io::RemoteOutput;

impl NodeCore {
    /// Returns `true` if a remote node has asked for a lease. See [`RemoteInput::Healthy`].
    ///
    /// [`RemoteInput::Healthy`]: crate::core::RemoteInput::Healthy
    pub fn owes_leases(&self) -> bool {
        self.remote_links.links.values().any(|link| link.lease_request.is_some())
    }

    /// Responds to the requests for leases. Only a node that is being fenced is refused.
    pub(in crate::core) fn grant_leases(&mut self, out: &mut Vec<Output>) {
        let is_target =
            |name: &NodeName| self.fencer.targets().any(|one| one.name == name.as_str());
        for (name, link) in &mut self.remote_links.links {
            let Some(asked_at) = link.lease_request.take().filter(|_| link.is_up()) else {
                continue;
            };
            let command = match is_target(name) {
                true => WatchdogCommand::Refuse,
                false => WatchdogCommand::Grant(asked_at),
            };
            let (name, message) = (name.clone(), ToRemote::Watchdog(command));
            out.push(Output::Remote(RemoteOutput::Send { name, message }));
        }
    }

    /// Tells the fencer which remote nodes with a recorded watchdog may still get leases.
    pub(in crate::core) fn publish_guarded_remotes(&mut self, now: Now) {
        let guarded = |record: &NodeRecord| {
            let name = record.watchdog.and(record.name.as_ref())?.clone();
            let is_connected = self.controller.may_be_connected(record.node, record.boot)
                || self.may_be_bridged()
                || (!self.controller.has_responded_itself()
                    && self
                        .remote_links
                        .links
                        .get(&name)
                        .is_some_and(|link| link.reaches(record.boot)));
            Some((record.node, GuardedRemote { name, is_connected }))
        };
        let nodes: BTreeMap<_, _> = self.store.records().values().filter_map(guarded).collect();
        if nodes != *self.fencer.guarded_remotes() {
            self.notify_fencer(now, Event::GuardedRemotes(nodes));
        }
    }
}
