//! The ends of the tickets' grants, and the stops that follow them, as an executor is told.
//!
//! The DC stops the resources of a lost ticket. An executor does so by itself if the DC is late or
//! absent, because another site is about to start them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Monotonic, ResourceId};

/// The time that an executor leaves the DC for sending the first stop after the end of a grant. It
/// also covers the abort of a start that is running then.
pub const GRACE_MS: u64 = 5_000;

/// The end of a ticket's grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GrantEnd {
    /// The sender does not know the lease yet, so the end that the executor has stays in effect.
    Unknown,
    /// The grant ends at this time, or has ended.
    At(Monotonic),
    /// The grant lasts until it is revoked.
    Never,
}

/// The action with which a resource gives up a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Release {
    Demote,
    Stop,
}

/// A stop or demotion that the end of a grant requires.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The ID of the primitive or the bundle.
    pub name: String,
    /// The resources to act on, without instance numbers. Those of a bundle are its implicit ones.
    pub resources: Vec<ResourceId>,
    pub release: Release,
    /// The tickets of which each one is needed.
    pub tickets: Vec<String>,
    pub timeout_ms: u64,
    /// The time for the stops inside a guest node, which precede that of its resource.
    pub guest_ms: u64,
    /// The positions of the steps that precede this one. They are earlier in the list.
    pub after: Vec<usize>,
}

/// All that an executor knows of tickets. Each value replaces the former one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grants {
    /// The end of each ticket that a step names, on the clock of the executor.
    pub ends: BTreeMap<String, GrantEnd>,
    /// The steps for all resources of the cluster, because they may run on any host.
    pub steps: Vec<Step>,
}
