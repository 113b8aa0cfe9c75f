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
use model::Monotonic;
use model::grant::{GrantEnd, Grants};
use status::tickets::dependents::{DependencyGraph, constraints};

use super::feed::{Derived, Receiver};
use super::interface::{Effect, Facts};
use super::state::Tickets;

/// Returns `true` if a resource of `config` needs a ticket.
pub(in crate::core) fn needs_tickets(config: &Element) -> bool {
    constraints(config, "rsc_ticket").next().is_some()
}

impl Tickets {
    /// Sends the grants to the executors that lack the current ones.
    pub(super) fn update_grants(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let has_receivers = self.feed_mut().retain(|receiver| match receiver {
            Receiver::Own => facts.has_grants && facts.is_executor_connected,
            Receiver::Remote(name) => facts.has_grants && facts.remotes.is_up(name),
        });
        if !has_receivers {
            return;
        }
        let config = &facts.configuration;
        let end_of = |ticket: &str| self.grant_end(now.monotonic, facts, ticket);
        if self.feed().is_outdated(now.monotonic, config, end_of) {
            let derived = self.derive_grants(now, facts, config);
            self.feed_mut().replace(derived);
        }
        let own_name = facts.name_of(facts.settings.me);
        for (to, grants) in self.feed_mut().take_unsent(&own_name) {
            out.push(Effect::Grants { to, grants });
        }
    }

    /// Returns the end of a ticket's grant for the executors.
    ///
    /// A node whose log has stopped may have an outdated configuration. It leaves an ended grant to
    /// the DC for as long as it has one.
    fn grant_end(&self, now: Monotonic, facts: &Facts<'_>, ticket: &str) -> GrantEnd {
        let relies_on_dc = !facts.has_log
            && facts.view.quorate
            && facts.duty == Duty::Member
            && facts.dc.is_some();
        let may_lag = !facts.is_log_writable() && !relies_on_dc;
        let end = self.leases().grant_end(ticket, facts.store.tickets().get(ticket), may_lag);
        let defers = relies_on_dc && matches!(end, GrantEnd::At(time) if time <= now);
        if defers { GrantEnd::Never } else { end }
    }

    fn derive_grants(&self, now: Now, facts: &Facts<'_>, config: &Arc<Element>) -> Derived {
        let named = constraints(config, "rsc_ticket").filter_map(|one| one.get("ticket"));
        let tickets = Vec::from_iter(named.collect::<BTreeSet<&str>>());
        let graph = DependencyGraph::of(config);
        let mut in_maintenance = graph.nodes_in_maintenance(now.wall);
        let mut kept = BTreeSet::new();
        let remotes = facts.controller.remote_nodes().map(|remote| (remote.id, remote.name));
        for (node, name) in facts.settings.nodelist.clone().into_iter().chain(remotes) {
            if facts.attributes.get(node, "maintenance").is_some_and(model::is_true) {
                in_maintenance.insert(name.to_string());
            }
            if in_maintenance.contains(name.as_str()) {
                kept.extend(facts.controller.unstopped_on(node).map(str::to_owned));
            }
        }
        let steps = match Options::read(config, now.wall).maintenance {
            true => Vec::new(),
            false => graph.steps(&tickets, &kept, now.wall),
        };
        let end =
            |ticket: &&str| ((*ticket).to_owned(), self.grant_end(now.monotonic, facts, ticket));
        let grants = Grants { ends: tickets.iter().map(end).collect(), steps };
        Derived { config: Arc::clone(config), grants, in_maintenance, at: now.monotonic }
    }
}
