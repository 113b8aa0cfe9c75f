//! Restricts a search to the seeds that generate certain clusters.

use std::str::FromStr;

use crate::random::Random;
use crate::setting::{FENCINGS, Fencing, KINDS, Kind, POLICIES, Setting};
use crate::state::key_change::KeyChanges;
use crate::state::procedures::Procedures;

/// A property of a simulated cluster, as named by `sim --only`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Selector(Property);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Property {
    Kind(Kind),
    Fencing(Fencing),
    /// The initial number of nodes.
    Nodes(u32),
    Ticket,
    Lockspaces,
    Remote,
    Guest,
    Remotes,
    RemoteTicket,
    RemoteToken,
    GuardedRemotes,
    Bundle,
    ClusterRestart,
    Services,
    Policy(&'static str),
    StartsAlone,
    PcsdNetwork,
    Operator,
    LostHosts,
    TwoLinks,
    UnfencedSplits,
    KeyChange,
    Procedure(status::procedure::Kind),
}

impl Selector {
    /// Returns `true` if the cluster generated from `seed` has this property.
    pub fn selects(self, seed: u64) -> bool {
        let setting = Setting::draw(&mut Random::new(seed));
        match self.0 {
            Property::Kind(kind) => setting.kind == kind,
            Property::Fencing(fencing) => setting.fencing == fencing,
            Property::Nodes(nodes) => setting.nodes == nodes,
            Property::Ticket => setting.has_ticket,
            Property::Lockspaces => setting.lockspaces > 0,
            Property::Remote => setting.has_remote,
            Property::Guest => setting.has_guest,
            Property::Remotes => setting.more_remotes > 0,
            Property::RemoteTicket => setting.ticket_home.is_some(),
            Property::RemoteToken => setting.remote_token_ms.is_some(),
            Property::GuardedRemotes => setting.guards_remotes,
            Property::Bundle => setting.bundle.is_some(),
            Property::ClusterRestart => setting.bundle.is_some_and(|one| one.restarts_cluster),
            Property::Services => setting.services.is_some(),
            Property::Policy(policy) => setting.no_quorum_policy == policy,
            Property::StartsAlone => setting.starts_alone,
            Property::PcsdNetwork => setting.has_pcsd_network,
            Property::Operator => setting.advice_after_ms.is_some(),
            Property::LostHosts => setting.loses_hosts,
            Property::TwoLinks => setting.links == 2,
            Property::UnfencedSplits => setting.splits_unfenced,
            Property::KeyChange => KeyChanges::draw(seed, &setting).is_some(),
            Property::Procedure(kind) => {
                Procedures::draw(seed, &setting).script.is_some_and(|script| script.kind == kind)
            }
        }
    }
}

impl FromStr for Selector {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let kinds = KINDS.map(|(name, _, kind)| (name.to_owned(), Property::Kind(kind)));
        let fencings = FENCINGS.map(|(name, _, one)| (name.to_owned(), Property::Fencing(one)));
        let sizes = (2..=5).map(|nodes| (format!("{nodes}-nodes"), Property::Nodes(nodes)));
        let features = [
            ("ticket", Property::Ticket),
            ("lockspaces", Property::Lockspaces),
            ("remote", Property::Remote),
            ("guest", Property::Guest),
            ("remotes", Property::Remotes),
            ("remote-ticket", Property::RemoteTicket),
            ("remote-token", Property::RemoteToken),
            ("guarded-remotes", Property::GuardedRemotes),
            ("bundle", Property::Bundle),
            ("cluster-restart", Property::ClusterRestart),
            ("services", Property::Services),
            ("starts-alone", Property::StartsAlone),
            ("pcsd-network", Property::PcsdNetwork),
            ("operator", Property::Operator),
            ("lost-hosts", Property::LostHosts),
            ("two-links", Property::TwoLinks),
            ("unfenced-splits", Property::UnfencedSplits),
            ("key-change", Property::KeyChange),
            ("drill", Property::Procedure(status::procedure::Kind::Drill)),
            ("rolling-restart", Property::Procedure(status::procedure::Kind::RollingRestart)),
        ];
        let (names, properties): (Vec<_>, Vec<_>) = kinds
            .into_iter()
            .chain(fencings)
            .chain(sizes)
            .chain(POLICIES.map(|(_, name)| (name.to_owned(), Property::Policy(name))))
            .chain(features.map(|(name, one)| (name.to_owned(), one)))
            .unzip();
        let found = names.iter().zip(properties).find(|(known, _)| *known == name);
        found.map(|(_, one)| Self(one)).ok_or_else(|| format!("use one of {}", names.join(", ")))
    }
}
