//! Tests that run whole daemons, with their journals, against models of the kernel.

mod cluster;
mod faults;
pub(super) mod kernel;
mod local_file;

use std::io;

use super::{JOURNAL, Plocks};
use crate::core::plock::Locks;
use crate::core::plock::ledger::{EAGAIN, EINTR, EINVAL, ENOENT, ENOLCK, Entry};
use crate::core::plock::message::Reply;
use crate::core::plock::record::{CANCEL, CLOSED, LOCK, QUERY, Record, UNLOCK};
use cluster::Cluster;

/// The last byte of a lock that reaches to the end of the file.
const END: u64 = u64::MAX >> 1;

/// Returns a request for inode 1 in lockspace 1.
fn request(operation: u8, owner: u64, first: u64, last: u64) -> Record {
    let (version, blank) = ([1, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0], Record::default());
    Record { version, operation, owner, first, last, lockspace: 1, inode: 1, ..blank }
}

fn exclusive(owner: u64, byte: u64) -> Record {
    Record { is_exclusive: true, ..request(LOCK, owner, byte, byte) }
}

fn waiting(lock: Record) -> Record {
    Record { waits: true, ..lock }
}

fn cancel(lock: Record) -> Record {
    Record { operation: CANCEL, waits: false, ..lock }
}

fn close(lock: Record) -> Record {
    Record { operation: UNLOCK, flags: CLOSED, waits: false, first: 0, last: END, ..lock }
}

/// Submits a request, and returns the results of all answers that this node gets because of it.
fn results(cluster: &mut Cluster, node: usize, request: Record) -> Vec<i32> {
    cluster.kernel(node).submit(request);
    cluster.settle();
    cluster.kernel(node).take_answers().iter().map(|(_, answer)| answer.result).collect()
}

#[test]
fn record_has_the_layout_of_the_kernel() {
    let mut bytes = [0; 64];
    bytes[..4].copy_from_slice(&1_u32.to_ne_bytes());
    bytes[12..16].copy_from_slice(&[2, 1, 0, 1]);
    for (offset, value) in [(16, 3_i32), (20, 4), (24, -5), (28, 6)] {
        bytes[offset..offset + 4].copy_from_slice(&value.to_ne_bytes());
    }
    for (offset, value) in [(32, 7_u64), (40, 8), (48, 9), (56, 10)] {
        bytes[offset..offset + 8].copy_from_slice(&value.to_ne_bytes());
    }
    let one = Record::from_bytes(&bytes);
    assert_eq!((one.operation, one.is_exclusive, one.waits, one.flags), (2, true, false, 1));
    assert_eq!((one.pid, one.node, one.result, one.lockspace), (3, 4, -5, 6));
    assert_eq!((one.inode, one.first, one.last, one.owner), (7, 8, 9, 10));
    assert_eq!(one.to_bytes(), bytes);
}

#[test]
fn invalid_requests_get_an_error() {
    let mut cluster = Cluster::new(1, &[1], 0);
    assert_eq!(results(&mut cluster, 0, request(9, 1, 0, 0)), [-EINVAL]);
    assert_eq!(results(&mut cluster, 0, request(LOCK, 1, 5, 4)), [-EINVAL]);
    assert_eq!(results(&mut cluster, 0, cancel(exclusive(1, 0))), [-ENOENT]);
    let unknown = Record { lockspace: 2, ..exclusive(1, 0) };
    assert_eq!(results(&mut cluster, 0, unknown), [-ENOLCK]);
    assert_eq!(results(&mut cluster, 0, waiting(unknown)), [-ENOLCK]);
    assert!(results(&mut cluster, 0, close(unknown)).is_empty());
}

#[test]
fn close_interrupts_the_waiting_request_of_another_thread() {
    let mut cluster = Cluster::new(2, &[1], 0);
    assert_eq!(results(&mut cluster, 0, exclusive(1, 0)), [0]);
    assert!(results(&mut cluster, 1, waiting(exclusive(1, 0))).is_empty());
    assert_eq!(results(&mut cluster, 1, close(exclusive(1, 0))), [-EINTR]);
    assert_eq!(results(&mut cluster, 0, request(UNLOCK, 1, 0, END)), [0]);
    assert_eq!(results(&mut cluster, 0, exclusive(2, 0)), [0]);
}

#[test]
fn waiting_requests_are_granted_oldest_first() {
    let mut cluster = Cluster::new(2, &[1], 0);
    assert_eq!(results(&mut cluster, 0, exclusive(1, 0)), [0]);
    assert!(results(&mut cluster, 1, waiting(exclusive(3, 0))).is_empty());
    assert!(results(&mut cluster, 0, waiting(exclusive(2, 0))).is_empty());
    assert_eq!(results(&mut cluster, 0, request(UNLOCK, 1, 0, 0)), [0]);
    assert_eq!(cluster.kernel(1).take_answers().len(), 1);
}

#[test]
fn downgrade_frees_a_lock_only_after_its_node_knows_of_it() {
    let mut cluster = Cluster::new(2, &[1], 0);
    let shared = request(LOCK, 1, 0, 0);
    assert_eq!(results(&mut cluster, 1, exclusive(1, 0)), [0]);
    cluster.kernel(1).submit(shared);
    cluster.read(1);
    cluster.flush(1);
    cluster.deliver(1, 0);
    cluster.flush(0);
    cluster.lose(0, 1).unwrap();
    assert_eq!(results(&mut cluster, 0, shared), [-EAGAIN]);
    cluster.change(1);
    cluster.settle();
    assert_eq!(cluster.kernel(1).take_answers(), [(shared, shared)]);
    assert_eq!(results(&mut cluster, 0, shared), [0]);
}

#[test]
fn open_unlock_is_applied_before_the_locks_are_sent() {
    let mut cluster = Cluster::new(2, &[1], 0);
    assert_eq!(results(&mut cluster, 1, exclusive(1, 0)), [0]);
    cluster.change(1);
    cluster.advance(1, 1);
    cluster.kernel(1).submit(request(UNLOCK, 1, 0, 0));
    cluster.read(1);
    assert_eq!(results(&mut cluster, 0, exclusive(1, 0)), [0]);
}

#[test]
fn master_keeps_messages_that_arrive_before_its_start() {
    let mut cluster = Cluster::new(2, &[1], 0);
    cluster.change(1);
    [0, 1, 1].into_iter().for_each(|node| cluster.advance(node, 1));
    cluster.flush(1);
    cluster.deliver(1, 0);
    assert_eq!(results(&mut cluster, 0, exclusive(1, 0)), [0]);
}

#[test]
fn gap_in_the_messages_leads_to_a_new_change() {
    let mut cluster = Cluster::new(2, &[1], 0);
    cluster.kernel(1).submit(exclusive(1, 0));
    cluster.read(1);
    cluster.flush(1);
    cluster.lose(1, 0).unwrap();
    assert_eq!(results(&mut cluster, 1, exclusive(1, 1)), [0, 0]);
}

#[test]
fn local_master_sends_no_messages() {
    let mut cluster = Cluster::new(2, &[1], 0);
    let before = cluster.sent;
    assert_eq!(results(&mut cluster, 0, exclusive(1, 0)), [0]);
    assert_eq!(cluster.sent, before);
    assert_eq!(results(&mut cluster, 1, exclusive(1, 1)), [0]);
    assert_eq!(cluster.sent, before + 2);
}

#[test]
fn many_locks_survive_a_kill_and_the_loss_of_the_master() {
    let mut cluster = Cluster::new(3, &[1], 0);
    for byte in 0..1_200 {
        cluster.kernel(2).submit(exclusive(u64::MAX, END - 2 * byte));
    }
    cluster.settle();
    cluster.restart(2);
    cluster.expel(0);
    for byte in [0, 600, 1_199] {
        assert_eq!(results(&mut cluster, 0, exclusive(1, END - 2 * byte)), [-EAGAIN]);
        assert_eq!(results(&mut cluster, 0, exclusive(1, END - 2 * byte - 1)), [0]);
    }
    assert_eq!(results(&mut cluster, 1, request(QUERY, 1, END, END)), [1]);
    assert_eq!(cluster.dump(2).len(), 1_200);
}

#[test]
fn locks_survive_the_deletion_of_the_journal_and_a_kill() {
    let mut cluster = Cluster::new(2, &[1], 4_096);
    assert_eq!(results(&mut cluster, 1, exclusive(1, 0)), [0]);
    cluster.delete_journal(1);
    assert_eq!(results(&mut cluster, 1, exclusive(1, 2)), [0]);
    cluster.restart(1);
    cluster.settle();
    for byte in [0, 2] {
        assert_eq!(results(&mut cluster, 0, exclusive(2, byte)), [-EAGAIN]);
    }
}

#[test]
fn doubtful_answer_is_followed_by_an_error_once_no_request_is_open() {
    let reads = [exclusive(1, 0), exclusive(2, 1)].map(Entry::Read);
    let rest = [Entry::Reply(0, Reply::Done), Entry::Reply(1, Reply::Done), Entry::Answering(0)];
    let recovered = Locks::recover(reads.into_iter().chain(rest));
    let mut locks = Locks::recover(recovered.snapshot());
    let mut answers = Vec::new();
    while let Some((id, answer)) = locks.next_answer() {
        answers.push((answer.owner, answer.result));
        locks.answered(id);
    }
    assert_eq!(answers, [(2, 0), (1, -ENOLCK)]);
    assert_eq!(locks.dump().len(), 2);
}

#[test]
fn lockspaces_are_not_taken_over_without_the_journal() {
    let (directory, joined) = (tempfile::tempdir().unwrap(), ["data".to_owned()]);
    super::require_journal(directory.path(), &[]).unwrap();
    let error = super::require_journal(directory.path(), &joined).unwrap_err();
    assert!(error.to_string().ends_with("was removed; reboot this node"), "{error}");
    Plocks::with_device(directory.path(), io::empty(), 0).unwrap();
    super::require_journal(directory.path(), &joined).unwrap();
}

#[test]
fn journal_of_another_version_is_refused_and_kept() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join(JOURNAL);
    std::fs::write(&path, "systole plocks 2\n").unwrap();
    let error = Plocks::with_device(directory.path(), io::empty(), 0).unwrap_err();
    assert!(error.to_string().contains("another version"), "{error}");
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "systole plocks 2\n");
}

/// A new daemon reads the journal of the one that it replaces in an upgrade.
#[test]
fn journal_of_version_1_is_read() {
    let directory = tempfile::tempdir().unwrap();
    let next_id: &[u8] = &[2, 5, 7];
    let held: &[u8] = &[9, 6, 1, 2, 0, 3, 4, 1, 5, 6];
    let open: &[u8] =
        &[27, 7, 6, 1, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 0, 4, 0, 0, 1, 2, 8, 9, 3, 0];
    let granted: &[u8] = &[3, 1, 6, 0];
    let read = [&[255][..], &waiting(exclusive(3, 20)).to_bytes()].concat();
    let journal = [b"systole plocks 1\n", next_id, held, open, granted, &read, &[0]].concat();
    std::fs::write(directory.path().join(JOURNAL), journal).unwrap();
    let locks = Plocks::with_device(directory.path(), io::empty(), 0).unwrap().dump();
    let locks = locks.iter().map(|one| (one.first, one.last, one.is_exclusive, one.is_waiting));
    let expected = [(5, 6, true, false), (8, 9, false, false), (20, 20, true, true)];
    assert_eq!(locks.collect::<Vec<_>>(), expected);
}
