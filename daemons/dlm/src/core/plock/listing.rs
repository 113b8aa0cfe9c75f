//! The POSIX locks of one node as `dlm_tool plocks` shows them.

use serde::{Deserialize, Serialize};

use super::table::{Lock, Mode};

/// A lock that a process on the local node holds or has asked for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listed {
    /// The number of the lockspace.
    pub lockspace: u32,
    pub inode: u64,
    pub is_exclusive: bool,
    pub first: u64,
    /// The last locked byte.
    pub last: u64,
    pub pid: u32,
    /// The kernel's identifier of the process or the open file description.
    pub owner: u64,
    /// `true` if the lock is not granted yet.
    pub is_waiting: bool,
}

impl Listed {
    pub(crate) fn new(lockspace: u32, lock: &Lock, is_waiting: bool) -> Self {
        Self {
            lockspace,
            inode: lock.inode,
            is_exclusive: lock.mode == Mode::Exclusive,
            first: lock.range.first,
            last: lock.range.last,
            pid: lock.pid,
            owner: lock.holder.owner,
            is_waiting,
        }
    }
}
