//! Checks a running cluster for problems that would turn the next failure into an outage.
//!
//! [`Session::doctor`] gathers the facts once. Each module below derives one group of findings
//! from them, without any input or output.

mod device;
mod drills;
mod facts;
mod fencing;
mod files;
mod gather;
mod hosts;
mod loss;
mod nodes;
mod remote_nodes;
mod report;
mod resources;
mod sbd;
mod shared_storage;
#[cfg(test)]
mod tests;
mod tickets;
mod timeouts;
mod units;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use status::problem::{Problem, ProblemKind, Severity};

pub use gather::DoctorRequest;
pub use report::{DoctorReport, Finding};

use self::facts::Facts;
use crate::{Result, Session};

impl Session {
    /// Checks the running cluster and its hosts. Nothing is changed.
    pub fn doctor(&mut self, request: &DoctorRequest) -> Result<DoctorReport> {
        Ok(report_on(&self.doctor_facts(request)?))
    }
}

/// Returns the findings of all checks, followed by the notices about drills.
fn report_on(facts: &Facts) -> DoctorReport {
    let mut report = DoctorReport { problems: examine(facts), proofs: BTreeMap::new() };
    for (notice, proofs) in drills::notices(facts, &report.problems) {
        report.proofs.insert(report.problems.len(), proofs);
        report.problems.push(notice);
    }
    report
}

/// Runs all checks, and returns their findings together with the problems that `pcs status` shows,
/// most severe first.
fn examine(facts: &Facts) -> Vec<Problem> {
    let checks: [fn(&Facts) -> Vec<Problem>; 14] = [
        nodes::check,
        |facts| crate::hazards::find(&facts.cib),
        device::check,
        fencing::check,
        sbd::check,
        hosts::check,
        units::check,
        files::check,
        remote_nodes::check,
        resources::check,
        timeouts::check,
        tickets::check,
        shared_storage::check,
        loss::check,
    ];
    let found: Vec<Problem> = checks.iter().flat_map(|check| check(facts)).collect();
    // Drop a problem from `pcs status` if a check has found one of the same kind, because the
    // check's message is more detailed.
    let is_new = |one: &&Problem| found.iter().all(|own| own.kind != one.kind);
    let mut problems: Vec<Problem> = facts.current.iter().filter(is_new).map(rated).collect();
    problems.extend(found);
    problems.sort_by_key(|one| (one.kind != ProblemKind::NoQuorum, Reverse(one.severity)));
    remote_nodes::abridge(facts, problems)
}

/// Raises maintenance mode and stopped nodes to at least a warning. These states are intended, but
/// they keep failures from being recovered.
fn rated(problem: &Problem) -> Problem {
    use ProblemKind::{MaintenanceMode, NodeStopped};
    let weakens = matches!(problem.kind, MaintenanceMode | NodeStopped);
    let least = if weakens { Severity::Warning } else { Severity::Notice };
    Problem { severity: problem.severity.max(least), ..problem.clone() }
}
