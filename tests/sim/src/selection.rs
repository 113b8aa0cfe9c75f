//! Restricts a search to the seeds that generate certain clusters.

use std::str::FromStr;

use crate::random::Random;
use crate::setting::{FENCINGS, Fencing, KINDS, Kind, Setting};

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
    Services,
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
            Property::Services => setting.services.is_some(),
        }
    }
}

impl FromStr for Selector {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let kinds = KINDS.map(|(name, _, kind)| (name.to_owned(), Property::Kind(kind)));
        let fencings = FENCINGS.map(|(name, _, one)| (name.to_owned(), Property::Fencing(one)));
        let sizes = (2..=5).map(|nodes| (format!("{nodes}-nodes"), Property::Nodes(nodes)));
        let (names, properties): (Vec<_>, Vec<_>) = kinds
            .into_iter()
            .chain(fencings)
            .chain(sizes)
            .chain([("ticket".to_owned(), Property::Ticket)])
            .chain([("lockspaces".to_owned(), Property::Lockspaces)])
            .chain([("remote".to_owned(), Property::Remote), ("guest".to_owned(), Property::Guest)])
            .chain([("services".to_owned(), Property::Services)])
            .unzip();
        let found = names.iter().zip(properties).find(|(known, _)| *known == name);
        found.map(|(_, one)| Self(one)).ok_or_else(|| format!("use one of {}", names.join(", ")))
    }
}
