//! Reads the record of drills and rolling restarts for the page and the API.

use admin::procedure::{Ability, ProofStatus};
use cib::secrets::Masking;
use model::secret::Scrubber;
use status::procedure::{Finding, Ledger};

use crate::context::Context;
use crate::failure::Result;

/// The last run of each kind, and the proofs.
#[derive(Debug, Default)]
pub(crate) struct Record {
    /// The runs, with masked secrets.
    pub(crate) ledger: Ledger,
    pub(crate) proofs: Vec<ProofStatus>,
}

/// Reads the runs and all proofs.
pub(crate) fn read(context: &mut Context) -> Result<Record> {
    let Record { mut ledger, proofs } = select(context, |_, _| true)?;
    if ledger.runs.iter().any(|run| run.findings().next().is_some()) {
        let mut scrubber = Scrubber::default();
        Masking::without_metadata()
            .register_secrets(&context.session.configuration()?, &mut scrubber);
        mask(&mut ledger, &scrubber);
    }
    Ok(Record { ledger, proofs })
}

/// Reads some proofs. Returns none if the cluster keeps no record, or the user may not read it.
pub(crate) fn proofs(
    context: &mut Context,
    is_wanted: impl Fn(Ability, &str) -> bool,
) -> Vec<ProofStatus> {
    select(context, is_wanted).unwrap_or_default().proofs
}

fn select(context: &mut Context, is_wanted: impl Fn(Ability, &str) -> bool) -> Result<Record> {
    let status = context.status()?;
    let ledger = context.session.supported_procedures(status.state.live.as_ref())?;
    Ok(Record { proofs: context.session.proofs(&status.state, &ledger, is_wanted)?, ledger })
}

/// Masks secrets in the texts that hooks, agents and checks have printed.
fn mask(ledger: &mut Ledger, scrubber: &Scrubber) {
    for run in &mut ledger.runs {
        let results = run.plan.steps.iter_mut().filter_map(|step| step.result.as_mut());
        let stops = run.interruptions.iter_mut().chain(&mut run.surprise);
        for finding in results.flat_map(|result| &mut result.findings).chain(stops) {
            if let Finding::HookFailed { output: text, .. }
            | Finding::OperationFailed { reason: text, .. }
            | Finding::FencingFailed { reason: text, .. }
            | Finding::CheckFailed { reason: text, .. } = finding
            {
                *text = scrubber.scrub(text);
            }
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use status::procedure::{Entry, Kind, Plan, Request, Settings, State, Step, Task};
    use status::time::Time;

    use super::*;

    /// Returns a rolling restart of 50 nodes that has stopped at the 31st, where a hook has printed
    /// `output`.
    pub(crate) fn stopped_restart(output: &str) -> Ledger {
        let step = |number| Step {
            task: Task::Restart { node: format!("n{number}") },
            expected: Vec::new(),
            proves: Vec::new(),
            result: None,
        };
        let steps = (1..=50).map(step).collect();
        let plan = Plan { kind: Kind::RollingRestart, settings: Settings::default(), steps };
        let (mut ledger, time) = (Ledger::default(), Time::from_unix_secs(9));
        ledger
            .apply(Entry { user: "root".into(), time, request: Request::Begin { plan } })
            .unwrap();
        let run = &mut ledger.runs[0];
        (run.state, run.position.step) = (State::Stopped, 30);
        run.surprise = Some(Finding::HookFailed {
            node: "n31".into(),
            hook: "patch".into(),
            reason: "status 1".into(),
            output: output.into(),
            log: String::new(),
        });
        ledger
    }

    #[test]
    fn a_secret_of_the_configuration_is_masked_in_the_output_of_a_hook() {
        let (mut ledger, mut scrubber) =
            (stopped_restart("login with hunter2hunter2 failed"), Scrubber::default());
        scrubber.learn("password", "hunter2hunter2", true);
        mask(&mut ledger, &scrubber);
        let json = ledger.runs[0].to_json().to_string();
        assert!(json.contains("login with") && !json.contains("hunter2"), "{json}");
    }
}
