//! Refreshes this node's problems, and collects those of all members.

use std::collections::BTreeMap;

use crmd::core::Now;
use crmd::core::attributes::{self, SetAttribute};
use model::{NodeId, Safeguard};
use status::problem::Problem;

use super::quorum_device::device_conditions;
use super::sharing::{self, SharedProblem};
use crate::core::host_facts::HostFacts;
use crate::core::node_core::NodeCore;

impl NodeCore {
    /// Recomputes this node's ongoing problems, and shares those of this host with the other
    /// members if they have changed.
    pub(in crate::core) fn update_problems(&mut self, now: Now, facts: &HostFacts) {
        let mut of_host = self.host_conditions(facts);
        of_host.extend(self.network_conditions(facts));
        of_host.extend(self.tolerated_silences(now));
        if let Some(device) = &facts.device {
            of_host.extend(device_conditions(&self.name_of(self.settings.me), device));
        }
        self.problems.host.update(now, of_host);
        self.expire_alert_failures(now);
        self.lockspaces.expire_refusals(now.monotonic);

        let mut of_partition = self.partition_conditions();
        of_partition.extend(self.conf_mismatch(now, facts));
        of_partition.extend(self.invalid_remote_tokens());
        of_partition.extend(self.older_nodes(facts));
        of_partition.extend(self.lockspaces.link_condition(&self.roster()));
        self.problems.partition.update(now, of_partition);
        self.update_wait_starts(now);

        let shared = self.host_problems();
        let value = (!shared.is_empty()).then(|| sharing::encode(&shared));
        if value.is_some() || Safeguard::ProblemWithdrawal.is_enabled() {
            self.set_private_attribute(now, self.settings.me, sharing::ATTRIBUTE, value);
        }
    }

    /// Returns the problems of the partition and of all its members, as of the last
    /// [`Input::HostFacts`](crate::core::Input::HostFacts). Ongoing problems come before one-off
    /// events.
    pub fn problems(&self, now: Now) -> Vec<Problem> {
        let me = self.settings.me;
        let of_member = |node: &NodeId| {
            Some((*node, sharing::decode(self.attributes.get(*node, sharing::ATTRIBUTE)?)))
        };
        let mut reported: BTreeMap<NodeId, Vec<SharedProblem>> =
            self.view.members.keys().filter_map(of_member).collect();
        reported.insert(me, self.host_problems());
        let reported = reported.into_iter().map(|(node, all)| (self.name_of(node), all));

        let derived = self
            .problems
            .partition
            .current()
            .cloned()
            .chain(self.healed_splits())
            .chain(self.repeated_fencings(now));
        let mut all: Vec<Problem> =
            derived.map(|one| Problem { reporters: vec![self.name_of(me)], ..one }).collect();
        all.extend(sharing::merge(reported));
        all.extend(self.procedures().current().and_then(|run| run.problem()));
        all.sort_by_key(|problem| problem.is_event);
        all
    }

    fn host_problems(&self) -> Vec<SharedProblem> {
        let tracked = self.problems.host.current().chain(self.lockspaces.refusal_problems());
        tracked.cloned().chain(self.alert_problems()).map(SharedProblem::from).collect()
    }

    /// Sets or deletes a private node attribute (one that is not written to the CIB), unless it
    /// already has that value.
    pub(in crate::core) fn set_private_attribute(
        &mut self,
        now: Now,
        node: NodeId,
        name: &str,
        value: Option<String>,
    ) {
        if self.attributes.get(node, name) != value.as_deref() {
            let name = name.to_owned();
            let set =
                SetAttribute { node, set: None, name, value, dampening_ms: None, private: true };
            self.notify_attributes(now, attributes::Event::Set(set));
        }
    }
}
