//! Detects that a common key would let a recovered node replace the configuration that is in use.

use std::fmt;

use membership::key_change::HostState;
use model::NodeId;
use pcs::cluster::protocol::StoredLog;
use pcs::text::quoted;

/// The state of one node before a change of the key, as reported by its pcsd.
pub(super) struct KeyHolder<'a> {
    pub(super) id: NodeId,
    pub(super) name: &'a str,
    pub(super) keys: &'a HostState,
    pub(super) log: StoredLog,
    /// `true` if the cluster is in service on the node.
    pub(super) serves: bool,
}

/// A node whose configuration replaces that of the `serving` nodes when it joins them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Takeover {
    node: String,
    serving: Vec<String>,
    /// `false` if the log of one side could not be read in time.
    is_certain: bool,
}

impl Takeover {
    /// Finds a node that has another key than the serving nodes, and a later or unknown promotion.
    pub(super) fn find(hosts: &[KeyHolder<'_>]) -> Option<Self> {
        hosts.iter().filter(|host| host.serves).find_map(|host| {
            let (admitted, outside): (Vec<_>, Vec<_>) =
                hosts.iter().partition(|other| host.keys.admits(other.id, other.keys));
            let serving = || admitted.iter().filter(|other| other.serves);
            // A member that is still copying the log reports no promotion.
            let own = serving().filter_map(|other| other.log.last_promotion()).max();
            let is_later = |other: &&&KeyHolder<'_>| other.log.last_promotion() > own.or(Some(0));
            let is_unread = |other: &&&KeyHolder<'_>| {
                matches!(other.log, StoredLog::InUse { is_read: false, .. })
            };
            let later = outside.iter().find(is_later);
            Some(Self {
                node: later.or_else(|| outside.iter().find(is_unread))?.name.to_owned(),
                serving: serving().map(|other| other.name.to_owned()).collect(),
                is_certain: later.is_some() && own.is_some(),
            })
        })
    }

    /// Returns the ways to continue after a refusal.
    pub(super) fn advice(&self) -> String {
        let Self { node, serving, is_certain } = self;
        let source = serving.first().unwrap_or(node);
        let retry = if *is_certain { "Repeat" } else { "Try again, or repeat" };
        format!(
            "{retry} the command with --force to accept that. To keep the configuration in use, \
             first run 'pcs cluster cib FILE' on '{source}'. Afterwards start the cluster on \
             '{node}', wait until it has joined, and run 'pcs cluster cib-push FILE --config'"
        )
    }
}

impl fmt::Display for Takeover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (node, serving) = (&self.node, quoted(&self.serving));
        if !self.is_certain {
            write!(
                f,
                "A node has not reported its configuration in time, so it is possible that "
            )?;
        }
        write!(
            f,
            "'{node}' was told to continue without {serving}, where the cluster is in service. Its \
             configuration then replaces the one in use when it joins, and all resources there stop \
             and are placed anew"
        )
    }
}

#[cfg(test)]
mod tests {
    use membership::key_change::{ChangeRecord, Key, Keys};

    use super::*;

    fn running(last_promotion: u64) -> StoredLog {
        StoredLog::InUse { last_promotion, is_read: true }
    }

    /// Returns the node that takes over, and whether that is certain. Each host has a key, a log, and
    /// serves or not.
    fn find(hosts: [(u8, StoredLog, bool); 3]) -> Option<(String, bool)> {
        let state = |key| Keys { current: Key(vec![key]), record: ChangeRecord::default() };
        let keys = hosts.map(|(key, ..)| state(key).state(None));
        let holders = (1..).zip(["a", "b", "c"]).zip(keys.iter().zip(hosts));
        let holders = holders.map(|((id, name), (keys, (_, log, serves)))| KeyHolder {
            id: NodeId(id),
            name,
            keys,
            log,
            serves,
        });
        Takeover::find(&holders.collect::<Vec<_>>()).map(|found| (found.node, found.is_certain))
    }

    #[test]
    fn only_a_later_promotion_behind_another_key_takes_over_from_nodes_that_serve() {
        let (serving, waiting) = ((1, running(5), true), (1, running(5), false));
        let unread = StoredLog::InUse { last_promotion: 0, is_read: false };
        for (hosts, expected) in [
            ([serving, serving, (2, StoredLog::Idle { last_promotion: 9 }, false)], Some(true)),
            ([serving, serving, (2, running(9), true)], Some(true)),
            ([serving, serving, (2, unread, false)], Some(false)),
            ([serving, serving, (2, StoredLog::Unknown, false)], None),
            ([serving, serving, (1, running(9), false)], None),
            ([serving, (1, running(0), true), (2, running(5), false)], None),
            ([(1, unread, true), (1, unread, true), (2, running(5), false)], Some(false)),
            ([waiting, waiting, (2, running(9), true)], None),
        ] {
            assert_eq!(find(hosts), expected.map(|flag| ("c".to_owned(), flag)), "{hosts:?}");
        }
    }
}
