//! The declaration of an end-to-end test.

use crate::needs::{self, Need};
use crate::world::TestResult;

/// An end-to-end test with its prerequisites.
#[derive(Clone, Copy)]
pub(crate) struct Scenario {
    pub(crate) name: &'static str,
    pub(crate) function: fn() -> TestResult,
    needs: &'static [Need],
    /// `true` if `SYSTOLE_SCENARIOS=smoke` selects the scenario.
    pub(crate) is_smoke: bool,
    /// `true` if no other scenario may run at the same time.
    pub(crate) runs_alone: bool,
}

/// Declares a scenario that needs only root and the packages that the README names.
pub(crate) const fn scenario(name: &'static str, function: fn() -> TestResult) -> Scenario {
    Scenario { name, function, needs: &[], is_smoke: false, runs_alone: false }
}

impl Scenario {
    /// Declares further prerequisites.
    pub(crate) const fn needs(self, needs: &'static [Need]) -> Self {
        Self { needs, ..self }
    }

    /// Adds the scenario to the few that CI also runs without the optional packages.
    pub(crate) const fn smoke(self) -> Self {
        Self { is_smoke: true, ..self }
    }

    /// Runs the scenario before the others, because its hosts need all of the machine's cores.
    pub(crate) const fn alone(self) -> Self {
        Self { runs_alone: true, ..self }
    }

    /// Returns the declared prerequisites that this machine lacks, and how to get them.
    pub(crate) fn missing(&self) -> Option<String> {
        needs::missing(self.needs)
    }
}
