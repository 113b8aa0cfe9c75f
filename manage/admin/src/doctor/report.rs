//! The result of `pcs cluster doctor`, as text and as JSON.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::time::Time;

use crate::procedure::ProofStatus;

/// The findings of `pcs cluster doctor`, most severe first.
///
/// [`Session::doctor`](crate::Session::doctor) returns it.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema)]
#[schemars(with = "Vec<Finding<'static>>")]
pub struct DoctorReport {
    /// The problems, most severe first.
    pub problems: Vec<Problem>,
    /// The proofs behind each notice about drills, by its index in `problems`.
    pub(super) proofs: BTreeMap<usize, Vec<ProofStatus>>,
}

/// A problem in the form in which `pcs cluster doctor` prints it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Finding<'a> {
    /// The same as `message`.
    pub text: &'a str,
    /// The suggested fix as one line.
    ///
    /// The JSON output of earlier versions had only this field and `text`.
    pub remedy: String,
    pub kind: ProblemKind,
    pub severity: Severity,
    pub subject: &'a Subject,
    #[serde(flatten)]
    pub message: &'a Text,
    pub time: Option<Time>,
    pub is_event: bool,
    pub reporters: &'a [String],
    /// The suggested fix with its command, as in the `remedy` of a problem.
    pub remedy_details: Option<&'a Remedy>,
    /// For the kinds `not_proved` and `proved`, all nodes or services that the finding stands for.
    /// Empty for other kinds.
    pub proofs: &'a [ProofStatus],
}

impl DoctorReport {
    /// Returns `true` if there is no problem above the severity `Notice`.
    pub fn is_healthy(&self) -> bool {
        self.problems.iter().all(|problem| problem.severity == Severity::Notice)
    }

    pub fn findings(&self) -> impl Iterator<Item = Finding<'_>> {
        self.problems.iter().enumerate().map(|(index, problem)| Finding {
            text: &problem.message,
            remedy: problem
                .remedy
                .as_ref()
                .map_or("see 'pcs status'".to_owned(), Remedy::to_string),
            kind: problem.kind,
            severity: problem.severity,
            subject: &problem.subject,
            message: &problem.message,
            time: problem.time,
            is_event: problem.is_event,
            reporters: &problem.reporters,
            remedy_details: problem.remedy.as_ref(),
            proofs: self.proofs.get(&index).map_or(&[], Vec::as_slice),
        })
    }

    /// Returns the last line of the printed report, which counts the findings and notices.
    pub fn summary(&self) -> String {
        let notices = self.problems.iter().filter(|one| one.severity == Severity::Notice).count();
        let findings = match self.problems.len() - notices {
            0 => "Nothing was found that should be changed".to_owned(),
            1 => "1 finding".to_owned(),
            count => format!("{count} findings"),
        };
        match notices {
            0 => findings,
            1 => format!("{findings}; 1 notice"),
            count => format!("{findings}; {count} notices"),
        }
    }
}

impl Finding<'_> {
    /// Returns the description, with a label unless the finding is a plain warning.
    pub fn headline(&self) -> String {
        let label = match self.severity {
            Severity::Critical => "Critical: ",
            Severity::Warning => "",
            Severity::Notice => "Notice: ",
        };
        format!("{label}{}", self.text)
    }
}

impl Serialize for DoctorReport {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.findings())
    }
}
