//! The format in which members exchange the problems of their hosts.

use serde::{Deserialize, Serialize};
use status::problem::{Problem, ProblemKind, Severity, Subject, Text};
use status::text;
use status::time::Time;

/// The private node attribute that holds a member's problems as JSON.
pub(super) const ATTRIBUTE: &str = "#troubles";

/// The problem kinds whose messages name all nodes involved. The message of any other kind is about
/// the node that reports it.
const SELF_CONTAINED: [ProblemKind; 5] = [
    ProblemKind::KeyMismatch,
    ProblemKind::ClusterNameMismatch,
    ProblemKind::VersionMismatch,
    ProblemKind::LinkDown,
    ProblemKind::Flapping,
];

/// A problem as it is sent to other members. Earlier versions know only the first three fields.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SharedProblem {
    text: String,
    /// The problem's time in seconds since the Unix epoch.
    at: i64,
    is_event: bool,
    #[serde(default, deserialize_with = "problem_if_readable")]
    problem: Option<Problem>,
}

/// Deserializes a problem. Returns `None` if it has a subject or severity that only a later version
/// knows.
fn problem_if_readable<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Problem>, D::Error> {
    Ok(serde_json::from_value(serde_json::Value::deserialize(deserializer)?).ok())
}

impl From<Problem> for SharedProblem {
    fn from(problem: Problem) -> Self {
        Self {
            text: problem.to_string(),
            at: problem.time.map_or(0, Time::unix_secs),
            is_event: problem.is_event,
            problem: Some(problem),
        }
    }
}

impl SharedProblem {
    fn into_problem(self, reporter: &str) -> Problem {
        let Self { text, at, is_event, problem } = self;
        problem.unwrap_or_else(|| {
            let subject = Subject::Node(reporter.to_owned());
            let untyped =
                Problem::new(ProblemKind::Other, Severity::Warning, subject, Text::quote(text));
            Problem { is_event, ..untyped.with_time(Time::from_unix_secs(at)) }
        })
    }
}

pub(super) fn encode(problems: &[SharedProblem]) -> String {
    serde_json::to_string(problems).unwrap_or_default()
}

pub(super) fn decode(value: &str) -> Vec<SharedProblem> {
    serde_json::from_str(value).unwrap_or_default()
}

/// Merges the problems that several nodes report with the same message. A message that is about
/// the reporting nodes is prefixed with their names.
pub(super) fn merge(reported: impl Iterator<Item = (String, Vec<SharedProblem>)>) -> Vec<Problem> {
    let mut all: Vec<Problem> = Vec::new();
    for (reporter, problems) in reported {
        for problem in problems.into_iter().map(|shared| shared.into_problem(&reporter)) {
            let Some(known) = all.iter_mut().find(|known| known.is_same(&problem)) else {
                all.push(Problem { reporters: vec![reporter.clone()], ..problem });
                continue;
            };
            known.reporters.push(reporter.clone());
            known.time = match known.is_event {
                true => known.time.max(problem.time),
                false => known.time.min(problem.time),
            };
            if known.subject != problem.subject {
                known.subject = Subject::Cluster;
            }
        }
    }
    for problem in all.iter_mut().filter(|problem| !SELF_CONTAINED.contains(&problem.kind)) {
        problem.message = text!(
            "{nodes}: {message}",
            nodes = Text::nodes(&problem.reporters),
            message = problem.message
        );
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shared(kind: ProblemKind, message: &'static str, seconds: i64) -> SharedProblem {
        let problem = Problem::new(kind, Severity::Warning, Subject::Cluster, message);
        problem.with_time(Time::from_unix_secs(seconds)).into()
    }

    #[test]
    fn the_same_problem_of_several_nodes_is_shown_once() {
        let of = |name: &str, seconds| {
            let key = shared(ProblemKind::KeyMismatch, "n3 has a different key", seconds);
            let both = [key, shared(ProblemKind::WriteFailed, "disk full", seconds)];
            (name.to_owned(), decode(&encode(&both)))
        };
        let all = merge([of("n1", 9), of("n2", 7)].into_iter());
        let messages: Vec<&str> = all.iter().map(|problem| &*problem.message).collect();
        assert_eq!(messages, ["n3 has a different key", "n1, n2: disk full"]);
        assert_eq!(all[0].reporters, ["n1", "n2"]);
        assert_eq!(all[0].time, Some(Time::from_unix_secs(7)));
    }

    #[test]
    fn other_versions_can_read_and_write_the_attribute() {
        let written = encode(&[shared(ProblemKind::WriteFailed, "disk full", 7)]);
        assert!(written.starts_with(r#"[{"text":"disk full","at":7,"is_event":false,"#));
        let later = written.replace(r#""type":"cluster""#, r#""type":"site""#);
        for value in [r#"[{"text":"disk full","at":7,"is_event":false}]"#, &later] {
            let all = merge([("n2".to_owned(), decode(value))].into_iter());
            assert_eq!((all[0].kind, &*all[0].message), (ProblemKind::Other, "n2: disk full"));
        }
    }
}
