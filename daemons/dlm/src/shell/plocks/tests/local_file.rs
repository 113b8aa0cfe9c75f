//! Compares our locks with those that this machine's kernel grants on a local file.
//!
//! Each holder is an open file description here, and an owner on one of two nodes there. A waiting
//! request must be granted exactly if the local kernel grants it without waiting.

use std::collections::BTreeSet;
use std::fs::File;
use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, fcntl};
use nix::libc;
use proptest::prelude::*;

use super::cluster::Cluster;
use super::{END, cancel, close, request};
use crate::core::plock::ledger::EAGAIN;
use crate::core::plock::record::{LOCK, QUERY, Record, UNLOCK};

const HOLDERS: usize = 4;

/// The first byte, the last byte, and `true` for an exclusive lock.
type Extent = (u64, u64, bool);

fn flock(request: &Record) -> libc::flock {
    let kind = match request.operation {
        UNLOCK => libc::F_UNLCK,
        _ if request.is_exclusive => libc::F_WRLCK,
        _ => libc::F_RDLCK,
    };
    let length = if request.last == END { 0 } else { request.last - request.first + 1 };
    libc::flock {
        l_type: kind.try_into().unwrap(),
        l_whence: 0,
        l_start: request.first.try_into().unwrap(),
        l_len: length.try_into().unwrap(),
        l_pid: 0,
    }
}

fn set_lock(file: &File, request: &Record) -> i32 {
    match fcntl(file, FcntlArg::F_OFD_SETLK(&flock(request))) {
        Err(Errno::EAGAIN) => -EAGAIN,
        result => result.unwrap(),
    }
}

fn has_conflict(file: &File, request: &Record) -> bool {
    let mut lock = flock(request);
    fcntl(file, FcntlArg::F_OFD_GETLK(&mut lock)).unwrap();
    i32::from(lock.l_type) != libc::F_UNLCK
}

/// Reads lines such as `lock: 1: OFDLCK ADVISORY WRITE -1 00:19:5 0 EOF`.
fn locks_of(file: &File) -> BTreeSet<Extent> {
    let text = std::fs::read_to_string(format!("/proc/self/fdinfo/{}", file.as_raw_fd())).unwrap();
    let parse = |line: &str| {
        let words: Vec<&str> = line.split_whitespace().collect();
        let last = if words[8] == "EOF" { END } else { words[8].parse().unwrap() };
        (words[7].parse().unwrap(), last, words[4] == "WRITE")
    };
    text.lines().filter(|line| line.starts_with("lock:")).map(parse).collect()
}

struct Comparison {
    cluster: Cluster,
    files: Vec<File>,
    waiting: [Option<Record>; HOLDERS],
}

impl Comparison {
    fn step(&mut self, holder: usize, mut request: Record) {
        // The owners on both nodes have the same numbers.
        (request.owner, request.pid) = (holder as u64 / 2, u32::try_from(holder).unwrap());
        if let Some(waiting) = self.waiting[holder] {
            if request.operation != UNLOCK {
                return;
            }
            request = cancel(waiting);
            self.waiting[holder] = None;
        }
        self.cluster.kernel(holder % 2).submit(request);
        self.cluster.settle();
        let answers = [0, 1].map(|node| self.cluster.kernel(node).take_answers()).concat();
        let answer = answers.iter().find(|(one, _)| *one == request).map(|(_, answer)| *answer);
        let result = answer.map(|answer| answer.result);
        match request.operation {
            LOCK if request.waits => self.waiting[holder] = Some(request),
            UNLOCK if request.flags != 0 => {
                assert_eq!((result, set_lock(&self.files[holder], &request)), (None, 0));
            }
            LOCK | UNLOCK => assert_eq!(result, Some(set_lock(&self.files[holder], &request))),
            QUERY => self.check_query(holder, &request, &answer.unwrap()),
            _ => assert_eq!(result, Some(0)),
        }
        let granted = answers.iter().filter(|(one, _)| one.waits).map(|(_, answer)| *answer);
        self.check_waiting(granted.collect());
        self.check_tables();
    }

    /// With several conflicting locks, a query may report any of them.
    fn check_query(&self, holder: usize, query: &Record, answer: &Record) {
        assert_eq!(answer.result, i32::from(has_conflict(&self.files[holder], query)));
        if answer.result == 1 {
            let other = answer.pid as usize;
            assert_ne!(other, holder);
            assert_eq!(answer.node as usize, other % 2 + 1);
            let extent = (answer.first, answer.last, answer.is_exclusive);
            assert!(locks_of(&self.files[other]).contains(&extent), "{answer:?}");
            assert!(answer.first <= query.last && query.first <= answer.last);
            assert!(answer.is_exclusive || query.is_exclusive);
        }
    }

    fn check_waiting(&mut self, mut granted: Vec<Record>) {
        // A granted downgrade can be the reason for another grant.
        while !granted.is_empty() {
            let succeeds = |one: &Record| set_lock(&self.files[one.pid as usize], one) == 0;
            let next = granted.iter().position(succeeds).expect("a granted lock has a conflict");
            let answer = granted.remove(next);
            assert_eq!(self.waiting[answer.pid as usize].take(), Some(answer));
        }
        for (file, waiting) in self.files.iter().zip(&self.waiting) {
            assert!(waiting.is_none_or(|one| has_conflict(file, &one)), "{waiting:?} still waits");
        }
    }

    fn check_tables(&self) {
        for (holder, file) in self.files.iter().enumerate() {
            let mut ours = self.cluster.dump(holder % 2);
            ours.retain(|lock| lock.owner == holder as u64 / 2 && !lock.is_waiting);
            let ours = ours.iter().map(|lock| (lock.first, lock.last, lock.is_exclusive));
            assert_eq!(ours.collect::<BTreeSet<_>>(), locks_of(file));
        }
    }
}

fn requests() -> impl Strategy<Value = Record> {
    let byte = || prop_oneof![12 => 0..20_u64, 1 => 0..END, 1 => END - 2..END, 2 => Just(END)];
    let wide = (byte(), byte()).prop_map(|(one, other)| (one.min(other), one.max(other)));
    let narrow = (0..20_u64, 0..3_u64).prop_map(|(first, more)| (first, first + more));
    let parts = (0..16, prop_oneof![wide, narrow], any::<bool>());
    parts.prop_map(|(kind, (first, last), is_exclusive)| {
        let lock = Record { is_exclusive, ..request(LOCK, 0, first, last) };
        match kind {
            0 => close(lock),
            1..4 => Record { operation: UNLOCK, ..lock },
            4..7 => Record { operation: QUERY, ..lock },
            7..9 => Record { waits: true, ..lock },
            _ => lock,
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn locks_equal_those_of_the_kernel(
        steps in prop::collection::vec((0..HOLDERS, requests()), 1..60),
    ) {
        let file = tempfile::NamedTempFile::new().unwrap();
        let files = (0..HOLDERS).map(|_| file.reopen().unwrap()).collect();
        let cluster = Cluster::new(2, &[1], 4_096);
        let mut comparison = Comparison { cluster, files, waiting: [None; HOLDERS] };
        for (holder, request) in steps {
            comparison.step(holder, request);
        }
    }
}
