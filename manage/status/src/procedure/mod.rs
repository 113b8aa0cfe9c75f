//! The record of drills and rolling restarts, which the replicated log keeps.
//!
//! Both are a [`Run`]: a list of steps, each of which checks the cluster, disturbs it, waits and
//! verifies the result. The crate `procedure` plans and drives a run. The types of [`ledger`] and
//! [`run`] are stored, so a later version may only add optional fields to them.

pub mod finding;
pub mod holds;
pub mod json;
pub mod ledger;
pub mod proofs;
pub mod report;
pub mod run;

pub use finding::{Awaited, Finding};
pub use holds::{Holds, Pin};
pub use ledger::{Advance, Entry, Ledger, Refusal, Request};
pub use proofs::{Proof, Proved};
pub use report::LongestOutage;
pub use run::{
    Baseline, CheckResult, Estimate, Kind, Left, Operation, Outage, Phase, Plan, Position, Run,
    Settings, State, Step, StepResult, Task, TimedOperation,
};
