//! The record that the kernel and the daemon exchange through `/dev/dlm_plock`.

use serde::{Deserialize, Serialize};

use super::message::Action;
use super::table::{Holder, Lock, Mode, Range};

/// The size of a record in bytes.
pub(crate) const RECORD_SIZE: usize = 64;

pub(crate) const LOCK: u8 = 1;
pub(crate) const UNLOCK: u8 = 2;
pub(crate) const QUERY: u8 = 3;
pub(crate) const CANCEL: u8 = 4;

/// The flag of an unlock that the kernel sends when a file is closed.
pub(crate) const CLOSED: u8 = 1;

/// A request of the kernel, or with `result` filled in, its answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) version: [u8; 12],
    pub(crate) operation: u8,
    pub(crate) is_exclusive: bool,
    pub(crate) waits: bool,
    pub(crate) flags: u8,
    pub(crate) pid: u32,
    pub(crate) node: u32,
    pub(crate) result: i32,
    pub(crate) lockspace: u32,
    pub(crate) inode: u64,
    pub(crate) first: u64,
    pub(crate) last: u64,
    pub(crate) owner: u64,
}

impl Record {
    pub(crate) fn from_bytes(bytes: &[u8; RECORD_SIZE]) -> Self {
        fn field<const N: usize>(bytes: &[u8; RECORD_SIZE], offset: usize) -> [u8; N] {
            std::array::from_fn(|index| bytes[offset + index])
        }
        Self {
            version: field(bytes, 0),
            operation: bytes[12],
            is_exclusive: bytes[13] != 0,
            waits: bytes[14] != 0,
            flags: bytes[15],
            pid: u32::from_ne_bytes(field(bytes, 16)),
            node: u32::from_ne_bytes(field(bytes, 20)),
            result: i32::from_ne_bytes(field(bytes, 24)),
            lockspace: u32::from_ne_bytes(field(bytes, 28)),
            inode: u64::from_ne_bytes(field(bytes, 32)),
            first: u64::from_ne_bytes(field(bytes, 40)),
            last: u64::from_ne_bytes(field(bytes, 48)),
            owner: u64::from_ne_bytes(field(bytes, 56)),
        }
    }

    pub(crate) fn to_bytes(self) -> [u8; RECORD_SIZE] {
        let mut bytes = [0; RECORD_SIZE];
        let mut put = |offset: usize, field: &[u8]| {
            bytes[offset..offset + field.len()].copy_from_slice(field);
        };
        put(0, &self.version);
        put(12, &[self.operation, self.is_exclusive.into(), self.waits.into(), self.flags]);
        put(16, &self.pid.to_ne_bytes());
        put(20, &self.node.to_ne_bytes());
        put(24, &self.result.to_ne_bytes());
        put(28, &self.lockspace.to_ne_bytes());
        put(32, &self.inode.to_ne_bytes());
        put(40, &self.first.to_ne_bytes());
        put(48, &self.last.to_ne_bytes());
        put(56, &self.owner.to_ne_bytes());
        bytes
    }

    /// Returns the meaning of a request, or `None` if it is invalid.
    pub(crate) fn parse(&self) -> Option<(Action, Lock)> {
        let action = match self.operation {
            LOCK if self.waits => Action::Wait,
            LOCK => Action::Lock,
            UNLOCK if self.flags & CLOSED != 0 => Action::Close,
            UNLOCK => Action::Unlock,
            QUERY => Action::Query,
            CANCEL => Action::Cancel,
            _ => return None,
        };
        let range = match action {
            Action::Close => Range::ALL,
            _ => Range::try_from((self.first, self.last)).ok()?,
        };
        let mode = if self.is_exclusive { Mode::Exclusive } else { Mode::Shared };
        let holder = Holder { node: 0, owner: self.owner };
        Some((action, Lock { inode: self.inode, holder, pid: self.pid, mode, range }))
    }

    /// Returns the answer to a query that has found `lock`. The kernel expects the owner unchanged.
    pub(crate) fn with_conflict(self, lock: &Lock) -> Self {
        let (is_exclusive, Range { first, last }) = (lock.mode == Mode::Exclusive, lock.range);
        Self { result: 1, is_exclusive, pid: lock.pid, node: lock.holder.node, first, last, ..self }
    }
}
