//! Detects messages that no correct peer sends. The `raft` crate trusts its input and would panic
//! on them.

use std::collections::BTreeSet;

use raft::eraftpb::{
    ConfChangeTransition, ConfChangeType, ConfState, Entry, EntryType, Message, MessageType,
};

use super::convert;

/// An upper bound for terms and indexes, low enough that arithmetic on them cannot overflow.
const NUMBER_MAX: u64 = 1 << 62;

/// Returns `true` if a message has only known types, numbers within range and consecutive entries.
pub(super) fn is_well_formed(message: &Message) -> bool {
    let Ok(kind) = MessageType::try_from(message.msg_type) else { return false };
    let snapshot = message.get_snapshot().get_metadata();
    let numbers = [
        message.term,
        message.index,
        message.log_term,
        message.commit,
        message.reject_hint,
        message.request_snapshot,
        snapshot.index,
        snapshot.term,
    ];
    if numbers.iter().any(|number| *number > NUMBER_MAX) {
        return false;
    }
    match kind {
        // Only forwarded proposals and read requests may lack a term.
        MessageType::MsgPropose | MessageType::MsgReadIndex => true,
        _ if message.term == 0 => false,
        MessageType::MsgAppend => (message.index + 1..)
            .zip(&message.entries)
            .all(|(index, entry)| entry.index == index && is_well_formed_entry(entry)),
        MessageType::MsgSnapshot => is_consistent(snapshot.get_conf_state()),
        _ => true,
    }
}

/// Returns `true` if a message refers to entries that the receiver's log does not have.
///
/// `term` is the receiver's term, and `last` is the index of its last entry.
pub(super) fn is_beyond_log(message: &Message, term: u64, last: u64) -> bool {
    let snapshot = message.get_snapshot().get_metadata();
    match message.get_msg_type() {
        MessageType::MsgHeartbeat => message.commit > last,
        MessageType::MsgAppendResponse => {
            message.term == term && !message.reject && message.index > last
        }
        // Flag a reference to a missing entry with term 0. Raft treats missing entries as having
        // term 0, so it would wrongly find a match.
        MessageType::MsgAppend => message.log_term == 0 && message.index > last,
        MessageType::MsgSnapshot => snapshot.term == 0 && snapshot.index > last,
        _ => false,
    }
}

fn is_well_formed_entry(entry: &Entry) -> bool {
    let has_known_changes = convert::conf_change(entry).is_none_or(|change| {
        ConfChangeTransition::try_from(change.transition).is_ok()
            && change.changes.iter().all(|one| ConfChangeType::try_from(one.change_type).is_ok())
    });
    EntryType::try_from(entry.entry_type).is_ok()
        && (1..=NUMBER_MAX).contains(&entry.term)
        && has_known_changes
}

/// Returns `true` if each node has exactly one role, apart from its outgoing role in a joint
/// configuration.
fn is_consistent(conf: &ConfState) -> bool {
    let mut seen = BTreeSet::from([0]);
    let mut roles = conf.voters.iter().chain(&conf.learners).chain(&conf.learners_next);
    let outgoing = &conf.voters_outgoing;
    roles.all(|id| seen.insert(*id))
        && !conf.voters.is_empty()
        && outgoing.iter().all(|id| *id != 0 && !conf.learners.contains(id))
        && conf.learners_next.iter().all(|id| outgoing.contains(id))
        && !(conf.auto_leave && outgoing.is_empty())
}

#[cfg(test)]
mod tests {
    use prost::Message as _;
    use raft::eraftpb::ConfChangeV2;

    use super::*;

    fn message(kind: MessageType) -> Message {
        Message { msg_type: kind as i32, term: 2, index: 5, log_term: 1, ..Message::default() }
    }

    #[test]
    fn unknown_kinds_gaps_and_numbers_out_of_range_are_malformed() {
        let mut append = message(MessageType::MsgAppend);
        append.entries.push(Entry { index: 6, term: 2, ..Entry::default() });
        assert!(is_well_formed(&append));
        let damages: [fn(&mut Message); 7] = [
            |message| message.msg_type = 37,
            |message| message.term = 0,
            |message| message.index = u64::MAX,
            |message| message.entries[0].index = 7,
            |message| message.entries[0].term = 0,
            |message| message.entries[0].entry_type = 9,
            |message| {
                let change = ConfChangeV2 { transition: 9, ..ConfChangeV2::default() };
                message.entries[0].entry_type = EntryType::EntryConfChangeV2 as i32;
                message.entries[0].data = change.encode_to_vec();
            },
        ];
        for damage in damages {
            let mut damaged = append.clone();
            damage(&mut damaged);
            assert!(!is_well_formed(&damaged), "{damaged:?}");
        }
    }

    #[test]
    fn a_snapshot_gives_each_node_one_role() {
        let is_accepted = |voters: &[u64], learners: &[u64]| {
            let mut snapshot = message(MessageType::MsgSnapshot);
            let conf = snapshot.mut_snapshot().mut_metadata().mut_conf_state();
            (conf.voters, conf.learners) = (voters.to_vec(), learners.to_vec());
            is_well_formed(&snapshot)
        };
        assert!(is_accepted(&[1, 2], &[3]));
        assert!(!is_accepted(&[1, 2], &[2]) && !is_accepted(&[], &[3]) && !is_accepted(&[0], &[]));
    }

    #[test]
    fn a_peer_cannot_acknowledge_or_match_missing_entries() {
        let response = message(MessageType::MsgAppendResponse);
        assert!(is_beyond_log(&response, 2, 4) && !is_beyond_log(&response, 2, 5));
        let append = message(MessageType::MsgAppend);
        assert!(!is_beyond_log(&append, 2, 4));
        assert!(is_beyond_log(&Message { log_term: 0, ..append }, 2, 4));
    }
}
