//! The kinds and sizes of cluster that the chaos test runs.

use std::fmt;

use clap::ValueEnum;

use super::event::{HostId, Resource};

/// A kind of cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Kind {
    /// Only the nodes vote
    Plain,
    /// With corosync-qnetd and the algorithm ffsplit
    Ffsplit,
    /// With corosync-qnetd and the algorithm lms
    Lms,
    /// The last node is an arbitrator
    Arbitrator,
    /// With `auto_tie_breaker`
    TieBreaker,
    /// Gains or loses a node before each round, between one node and all
    Growing,
    /// With a remote node and a guest node
    Remote,
}

impl Kind {
    /// Returns the sizes to test if only the kind is given.
    pub(super) fn sizes(self) -> &'static [u8] {
        match self {
            Self::Plain => &[2, 3, 5],
            Self::Ffsplit | Self::Lms => &[2, 4],
            Self::Arbitrator | Self::Remote => &[3],
            Self::TieBreaker => &[4],
            Self::Growing => &[5],
        }
    }

    pub(super) fn has_device(self) -> bool {
        matches!(self, Self::Ffsplit | Self::Lms)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_possible_value().map_or(Ok(()), |value| f.write_str(value.get_name()))
    }
}

/// The kind and the current size of a cluster. Its nodes are the first hosts of the lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) kind: Kind,
    /// The number of nodes, including an arbitrator.
    pub(super) nodes: usize,
}

impl Layout {
    /// Returns the layout in a round, for a lab of this layout's size. Round 0 is the setup.
    pub(super) fn in_round(self, round: u32) -> Self {
        if self.kind != Kind::Growing {
            return self;
        }
        let steps = self.nodes - 1;
        let phase = round as usize % (2 * steps);
        Self { nodes: self.nodes - phase.abs_diff(steps), ..self }
    }

    pub(super) fn hosts(self) -> impl Iterator<Item = HostId> + Clone {
        HostId::all(self.nodes)
    }

    pub(super) fn arbitrator(self) -> Option<HostId> {
        (self.kind == Kind::Arbitrator).then(|| HostId(self.nodes - 1))
    }

    /// Returns the host of the remote node, which follows the last node.
    pub(super) fn remote(self) -> Option<HostId> {
        (self.kind == Kind::Remote).then_some(HostId(self.nodes))
    }

    /// Returns the guest node. It is named like the next host, but the lab has no such host.
    pub(super) fn guest(self) -> Option<HostId> {
        (self.kind == Kind::Remote).then_some(HostId(self.nodes + 1))
    }

    /// Returns the hosts of the nodes and of the remote node.
    pub(super) fn machines(self) -> impl Iterator<Item = HostId> + Clone {
        self.hosts().chain(self.remote())
    }

    /// Returns the resources that prefer the remote node and the guest node, each with that node.
    pub(super) fn homes(self) -> impl Iterator<Item = (Resource, HostId)> {
        let homes = [(Resource::FAR, self.remote()), (Resource::INNER, self.guest())];
        homes.into_iter().filter_map(|(resource, home)| Some((resource, home?)))
    }

    /// Returns the resources that run on one host.
    pub(super) fn primitives(self) -> impl Iterator<Item = Resource> {
        let further = self.homes().map(|(resource, _)| resource);
        Resource::PRIMITIVES.into_iter().chain(further).chain(self.guest().map(|_| Resource::VM))
    }

    /// Returns the number of nodes that run resources. They are the first hosts.
    pub(super) fn workers(self) -> usize {
        self.nodes - usize::from(self.arbitrator().is_some())
    }

    /// Returns the host that [`super::event::Resource::RETURNING`] prefers.
    pub(super) fn preferred(self) -> HostId {
        HostId(if self.kind == Kind::Growing { 0 } else { self.workers() - 1 })
    }

    /// Returns `true` if the nodes that run resources can split evenly, and a third vote or a tie
    /// breaker then selects one half.
    pub(super) fn breaks_ties(self) -> bool {
        !matches!(self.kind, Kind::Plain | Kind::Growing | Kind::Remote)
            && self.workers().is_multiple_of(2)
    }

    /// Returns `true` if `host` is in the half that begins with `first`.
    pub(super) fn is_in_half(self, first: HostId, host: HostId) -> bool {
        let workers = self.workers();
        host.0 < workers && (host.0 + workers - first.0) % workers < workers / 2
    }

    /// Returns `true` if `left` connected nodes are certain to keep quorum.
    pub(super) fn keeps_quorum(self, left: usize, has_device: bool) -> bool {
        let device_votes = match self.kind {
            Kind::Ffsplit => 1,
            Kind::Lms => self.nodes - 1,
            Kind::Plain | Kind::Growing | Kind::Remote if self.nodes == 2 => return left > 0,
            Kind::Plain | Kind::Growing | Kind::Arbitrator | Kind::TieBreaker | Kind::Remote => 0,
        };
        let votes = left + if has_device { device_votes } else { 0 };
        2 * left >= self.nodes && 2 * votes > self.nodes + device_votes
    }
}

impl fmt::Display for Layout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            Kind::Plain => write!(f, "{} nodes", self.nodes),
            Kind::Growing => write!(f, "1 to {} nodes", self.nodes),
            Kind::Remote => write!(f, "{} nodes, a remote node and a guest", self.nodes),
            kind => write!(f, "{} nodes with {kind}", self.nodes),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_growing_cluster_goes_from_one_node_to_all_and_back() {
        let layout = Layout { kind: Kind::Growing, nodes: 5 };
        let sizes: Vec<usize> = (0..10).map(|round| layout.in_round(round).nodes).collect();
        assert_eq!(sizes, [1, 2, 3, 4, 5, 4, 3, 2, 1, 2]);
    }

    #[test]
    fn a_half_wraps_around_and_leaves_out_the_arbitrator() {
        let half = |kind, nodes, first| -> Vec<usize> {
            let layout = Layout { kind, nodes };
            (0..nodes).filter(|host| layout.is_in_half(HostId(first), HostId(*host))).collect()
        };
        assert_eq!(half(Kind::Lms, 4, 3), [0, 3]);
        assert_eq!(half(Kind::Arbitrator, 3, 0), [0]);
    }
}
