//! The route to one remote node, and the facts that outlast a route.

use std::collections::BTreeSet;

use model::remote::Greeting;
use model::{BootId, NodeId};

use crate::core::link::{Link, LinkState};

/// The newest connection to a remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::core) struct Route {
    pub(in crate::core) router: NodeId,
    pub(in crate::core) link: Link,
}

#[derive(Clone, Debug, Default)]
enum Phase {
    #[default]
    Unrouted,
    Routed(Route),
    /// The last route ended because its connection resource was stopped.
    Closed,
}

/// The connection to a remote node, which every member follows.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Connection {
    phase: Phase,
    /// The router and the boot of the last working connection, until the node's departure is in the
    /// journal.
    last_router: Option<(NodeId, BootId)>,
    /// The node's boot and session when it was last fenced. Its router may not have noticed that yet.
    fenced_link: Option<Greeting>,
}

impl Connection {
    pub(super) fn route(&self) -> Option<&Route> {
        if let Phase::Routed(route) = &self.phase { Some(route) } else { None }
    }

    /// Returns `true` if the last route ended because its connection resource was stopped.
    pub(in crate::core) fn was_closed(&self) -> bool {
        matches!(self.phase, Phase::Closed)
    }

    /// Returns `true` if the node has been connected, and the journal has no departure since.
    pub(in crate::core) fn awaits_departure(&self) -> bool {
        self.last_router.is_some()
    }

    /// Returns `true` if a link was fenced, and `link` has another session.
    pub(in crate::core) fn differs_from_fenced(&self, link: &Link) -> bool {
        self.fenced_link.is_some_and(|fenced| fenced.session != link.session)
    }

    /// Returns `true` if `link` was made before the node was last fenced.
    ///
    /// Sessions count from the node's clock, so those of a later boot may be lower.
    pub(in crate::core) fn predates_fencing(&self, link: &Link) -> bool {
        self.fenced_link.as_ref().is_some_and(|fenced| {
            let is_same_boot = link.greeting.is_none_or(|one| one.boot == fenced.boot);
            link.session == fenced.session || (link.session < fenced.session && is_same_boot)
        })
    }

    /// Installs the best route of the `routers` that have a current report.
    pub(super) fn reroute(&mut self, route: Option<Route>, routers: &BTreeSet<NodeId>) {
        if let Some(route) = route {
            self.phase = Phase::Routed(route);
        } else if let Some(old) = self.route() {
            let was_stopped = old.link.state == LinkState::Alive && routers.contains(&old.router);
            self.phase = if was_stopped { Phase::Closed } else { Phase::Unrouted };
        }
    }

    /// Records that the route works. Returns the former and the new router if the connection has
    /// moved within `boot`.
    pub(super) fn note_working(&mut self, boot: BootId) -> Option<(NodeId, NodeId)> {
        let to = self.route()?.router;
        let (from, former_boot) = self.last_router.replace((to, boot))?;
        (from != to && former_boot == boot).then_some((from, to))
    }

    pub(super) fn note_departure(&mut self) {
        self.last_router = None;
    }

    /// Marks the current link as fenced. `boot` stands in for a missing greeting.
    pub(super) fn note_fenced(&mut self, boot: BootId) {
        self.fenced_link = self.route().map(|Route { link, .. }| Greeting {
            boot: link.greeting.map_or(boot, |one| one.boot),
            session: link.session,
        });
    }

    /// Returns `true` if there was a fenced link.
    pub(super) fn forget_fenced_link(&mut self) -> bool {
        self.fenced_link.take().is_some()
    }
}
