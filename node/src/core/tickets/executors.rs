//! Tells this node's executor and those of its remote nodes when the grants end.
//!
//! Each node derives that from its own configuration and leases, so it needs neither a DC nor
//! quorum.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use crmd::core::Now;
use crmd::core::interface::Duty;
use crmd::core::options::Options;
use model::grant::{GrantEnd, Grants};
use model::remote::ToRemote;
use model::{ExecutorCommand, Monotonic};
use status::tickets::dependents::{DependencyGraph, constraints};

use super::feed::{Derived, Receiver};
use crate::core::interface::Output;
use crate::core::node_core::NodeCore;
use crate::core::remote_io::RemoteOutput;

/// Returns `true` if a resource of `config` needs a ticket.
pub(in crate::core) fn needs_tickets(config: &Element) -> bool {
    constraints(config, "rsc_ticket").next().is_some()
}

impl NodeCore {
    /// Handles the time that an executor has reported. It gets the grants in response.
    pub(in crate::core) fn note_executor_clock(&mut self, now: Now, from: Receiver, at: Monotonic) {
        self.tickets.feed_mut().note_clock(now.monotonic, from, at);
    }

    /// Sends the grants to the executors that lack the current ones.
    pub(in crate::core) fn update_grants(&mut self, now: Now, out: &mut Vec<Output>) {
        let (has_grants, is_connected) =
            (self.policy.executor_limits.has_grants, self.is_executor_connected);
        let remotes = &self.remotes;
        let has_receivers = self.tickets.feed_mut().retain(|receiver| match receiver {
            Receiver::Own => has_grants && is_connected,
            Receiver::Remote(name) => has_grants && remotes.is_up(name),
        });
        if !has_receivers {
            return;
        }
        let config = self.configuration();
        let end_of = |ticket: &str| self.grant_end(now.monotonic, ticket);
        if self.tickets.feed().is_outdated(now.monotonic, &config, end_of) {
            let derived = self.derive_grants(now, &config);
            self.tickets.feed_mut().replace(derived);
        }
        let own_name = self.name_of(self.settings.me);
        for (receiver, grants) in self.tickets.feed_mut().take_unsent(&own_name) {
            let command = ExecutorCommand::Grants(grants);
            out.push(match receiver {
                Receiver::Own => Output::Executor(command),
                Receiver::Remote(name) => {
                    Output::Remote(RemoteOutput::Send { name, message: ToRemote::Command(command) })
                }
            });
        }
    }

    /// Returns the end of a ticket's grant for the executors.
    ///
    /// A node whose log has stopped may have an outdated configuration. It leaves an ended grant to
    /// the DC for as long as it has one.
    fn grant_end(&self, now: Monotonic, ticket: &str) -> GrantEnd {
        let end = self.tickets.leases().grant_end(ticket, self.store.tickets().get(ticket));
        let defers = matches!(end, GrantEnd::At(time) if time <= now)
            && self.log_stopped().is_some()
            && self.view.quorate
            && self.duty() == Duty::Member
            && self.dc().is_some();
        if defers { GrantEnd::Never } else { end }
    }

    fn derive_grants(&self, now: Now, config: &Arc<Element>) -> Derived {
        let named = constraints(config, "rsc_ticket").filter_map(|one| one.get("ticket"));
        let tickets = Vec::from_iter(named.collect::<BTreeSet<&str>>());
        let graph = DependencyGraph::of(config);
        let mut in_maintenance = graph.nodes_in_maintenance(now.wall);
        let mut kept = BTreeSet::new();
        let remotes = self.controller.remote_nodes().map(|remote| (remote.id, remote.name));
        for (node, name) in self.settings.nodelist.clone().into_iter().chain(remotes) {
            if self.attributes.get(node, "maintenance").is_some_and(model::is_true) {
                in_maintenance.insert(name.to_string());
            }
            if in_maintenance.contains(name.as_str()) {
                kept.extend(self.controller.unstopped_on(node).map(str::to_owned));
            }
        }
        let steps = match Options::read(config, now.wall).maintenance {
            true => Vec::new(),
            false => graph.steps(&tickets, &kept, now.wall),
        };
        let end = |ticket: &&str| ((*ticket).to_owned(), self.grant_end(now.monotonic, ticket));
        let grants = Grants { ends: tickets.iter().map(end).collect(), steps };
        Derived { config: Arc::clone(config), grants, in_maintenance, at: now.monotonic }
    }
}
