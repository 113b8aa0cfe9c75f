//! The attempt of a node to continue without the missing voters.

use std::collections::BTreeSet;

use model::{Monotonic, NodeId};

use super::grant::Half;
use crate::raft::event::{Licence, RequestId};

/// An attempt to continue without the missing voters. A node makes at most one at a time.
#[derive(Debug, Default)]
pub(super) enum Attempt {
    #[default]
    None,
    Half(Half),
    Promotion(Promotion),
}

/// A promotion of this node's log that waits for the consent of the other members.
#[derive(Clone, Debug)]
pub(super) struct Promotion {
    pub(super) id: RequestId,
    pub(super) licence: Licence,
    pub(super) number: u64,
    pub(super) waits_for: BTreeSet<NodeId>,
    pub(super) until: Monotonic,
    pub(super) asked: Monotonic,
}

impl Attempt {
    pub(super) fn is_none(&self) -> bool {
        matches!(self, Self::None)
    }

    pub(super) fn half(&self) -> Option<&Half> {
        if let Self::Half(half) = self { Some(half) } else { None }
    }

    pub(super) fn half_mut(&mut self) -> Option<&mut Half> {
        if let Self::Half(half) = self { Some(half) } else { None }
    }

    pub(super) fn take_half(&mut self) -> Option<Half> {
        self.half().cloned().inspect(|_| *self = Self::None)
    }

    pub(super) fn promotion(&self) -> Option<&Promotion> {
        if let Self::Promotion(promotion) = self { Some(promotion) } else { None }
    }

    pub(super) fn promotion_mut(&mut self) -> Option<&mut Promotion> {
        if let Self::Promotion(promotion) = self { Some(promotion) } else { None }
    }

    pub(super) fn take_promotion(&mut self) -> Option<Promotion> {
        self.promotion().cloned().inspect(|_| *self = Self::None)
    }
}
