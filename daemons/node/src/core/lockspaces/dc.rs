//! The DC's decisions on the members of lockspaces.
//!
//! A node joins only while its node record says that it may run resources, so that it is fenced if
//! it is lost. It is expelled only when the log shows that its boot has ended.

use crmd::core::entry::RecordState;
use crmd::core::{Now, TERMINATE};
use dlm::core::link::Refusal;
use model::lockspace::{Action, Entry, Request, Table};
use model::{BootId, NodeId, Safeguard};

use super::Lockspaces;
use super::interface::{Effect, Event, Facts};

impl Lockspaces {
    /// Removes the nodes from all lockspaces whose boot has ended.
    pub(super) fn expel_ended_boots(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        if !facts.decides_lockspaces {
            return;
        }
        let hosts = facts.store.lockspaces().hosts().iter().map(|(node, host)| (*node, host.boot));
        for (node, boot) in hosts.filter(|host| facts.has_boot_ended(*host)) {
            if self.dlm.may_propose_expulsion(now.monotonic, node, boot) {
                out.push(Effect::Continue(Event::Expel { node, boot }));
            }
        }
    }
}

impl Facts<'_> {
    /// Begins to decide on a node's request. A request that cannot be decided now is dropped,
    /// because the node repeats it.
    pub(super) fn receive_request(
        &self,
        (node, boot): (NodeId, BootId),
        request: Request,
        out: &mut Vec<Effect>,
    ) {
        if self.decides_lockspaces && self.view.has_boot(node, boot) {
            out.push(Effect::CheckDoubts { from: (node, boot), request });
        }
    }

    /// Proposes a node's request to the log, or drops it if it cannot be decided now. `has_doubt` is
    /// `true` if the record of any node is doubted.
    ///
    /// # Errors
    /// Returns the reason why the request can never succeed.
    pub(super) fn decide_request(
        &self,
        (node, boot): (NodeId, BootId),
        request: &Request,
        has_doubt: bool,
        out: &mut Vec<Effect>,
    ) -> Result<(), Refusal> {
        let known = self.store.lockspaces().instance(&request.lockspace, node, boot);
        let is_member = known == Some(request.instance);
        if !is_member && request.action != Action::Leave && self.awaits_surrender() {
            return Ok(());
        }
        // The other nodes can commit and apply a join while the DC's disk is still writing it.
        // A node with another log may have joined there.
        let is_current = self.consensus.applied_index() >= self.consensus.last_index()
            && self.roster().shares_log(node);
        let may_propose = match request.action {
            Action::Join { address } => {
                !is_member && self.may_join((node, boot), address, has_doubt)?
            }
            Action::Restart { .. } if !is_member && is_current => return Err(Refusal::NotMember),
            Action::Restart { .. } => is_member,
            Action::Leave => true,
        };
        if may_propose {
            self.propose_lockspace(Entry::Request { node, boot, request: request.clone() }, out);
        }
        Ok(())
    }

    /// Returns `true` if a node has asked to be fenced, and the log does not show that yet.
    fn awaits_surrender(&self) -> bool {
        let mut nodes = self.settings.nodelist.keys().filter(|_| self.policy.fencing);
        nodes.any(|node| {
            let member = self.view.members.get(node);
            let boot = member.map_or_else(|| self.controller.boot_to_fence(*node), |one| one.boot);
            let record = self.store.records().get(node).filter(|one| one.boot == boot);
            self.attributes.get(*node, TERMINATE).is_some_and(model::is_true)
                && record.is_none_or(|one| one.state != RecordState::Fenced)
        })
    }

    /// Checks that no node may run an older version. Returns `false` if that will soon be known.
    pub(super) fn check_versions(&self) -> Result<bool, Refusal> {
        match self.roster().require_feature(model::feature::Feature::Lockspaces) {
            Ok(()) => Ok(true),
            Err(outcome) if outcome.code == model::ExitCode::TempFail => Ok(false),
            Err(outcome) => Err(Refusal::OlderNodes(outcome.message)),
        }
    }

    fn may_join(
        &self,
        (node, boot): (NodeId, BootId),
        address: std::net::IpAddr,
        has_doubt: bool,
    ) -> Result<bool, Refusal> {
        let is_current = self.check_versions()?;
        let table = self.store.lockspaces();
        let record = self.store.records().get(&node).filter(|record| record.boot == boot);
        let has_moved = table.lockspaces_of(node).next().is_some()
            && table
                .hosts()
                .get(&node)
                .is_some_and(|one| one.boot == boot && one.address != address);
        match record.map(|record| record.state) {
            _ if !self.policy.fencing => Err(Refusal::FencingDisabled),
            _ if self.controller.is_arbitrator(node) => Err(Refusal::Arbitrator),
            _ if table.expelled().any(|one| one == (node, boot)) => Err(Refusal::Fenced),
            _ if has_moved => Err(Refusal::AddressChanged),
            Some(RecordState::Condemned | RecordState::Fenced) => Err(Refusal::Fenced),
            Some(RecordState::Clean) | None => Ok(false),
            // A node that may have continued alone may hold locks that this log does not show.
            Some(RecordState::Active) if has_doubt => Ok(false),
            Some(RecordState::Active) => Ok(is_current && !self.controller.is_becoming_clean(node)),
        }
    }

    /// Returns `true` if a boot of a node can no longer write to shared storage.
    fn has_boot_ended(&self, (node, boot): (NodeId, BootId)) -> bool {
        let is_present = self.view.has_boot(node, boot);
        if !Safeguard::LockspaceAwaitsFencing.is_enabled() && !is_present {
            return true;
        }
        let Some(record) = self.store.records().get(&node) else { return false };
        match record.state {
            // Forget a host that has left in order, because another node may get its address.
            RecordState::Clean if record.boot == boot => {
                !is_present && self.store.lockspaces().lockspaces_of(node).next().is_none()
            }
            _ if record.boot == boot => record.state == RecordState::Fenced,
            RecordState::Fenced | RecordState::Clean => !is_present,
            RecordState::Active | RecordState::Condemned => self.view.has_boot(node, record.boot),
        }
    }

    /// Proposes an entry, unless it would change nothing or is already proposed.
    pub(super) fn propose_lockspace(&self, entry: Entry, out: &mut Vec<Effect>) {
        let mut table = Table::clone(self.store.lockspaces());
        self.requests.lockspace_entries().for_each(|pending| drop(table.apply(pending)));
        if table.apply(&entry).is_some() {
            out.push(Effect::Propose(entry));
        }
    }
}
