//! The reasons why the attempts of a fencing failed.

use std::fmt;

/// A list of failures in which equal errors of one device are merged.
#[derive(Clone, Debug, Default)]
pub(super) struct Failures(Vec<Failure>);

#[derive(Clone, Debug)]
enum Failure {
    Agent { device: String, members: Vec<String>, error: String },
    Other(String),
}

impl Failures {
    pub(super) fn push(&mut self, reason: String) {
        self.0.push(Failure::Other(reason));
    }

    /// Adds the error of an agent that ran on `member`.
    pub(super) fn push_agent(&mut self, device: &str, member: String, error: &str) {
        let same = self.0.iter_mut().find_map(|failure| match failure {
            Failure::Agent { device: known, members, error: text } => {
                (known == device && text == error).then_some(members)
            }
            Failure::Other(_) => None,
        });
        match same {
            Some(members) if members.contains(&member) => {}
            Some(members) => members.push(member),
            None => {
                let (device, error) = (device.to_owned(), error.to_owned());
                self.0.push(Failure::Agent { device, members: vec![member], error });
            }
        }
    }

    /// Returns all failures in one line, or `None` if there are none.
    pub(super) fn line(&self) -> Option<String> {
        let texts: Vec<String> = self.0.iter().map(ToString::to_string).collect();
        (!texts.is_empty()).then(|| texts.join("; "))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Agent { device, members, error } => {
                let members = match members.split_last() {
                    Some((last, others @ [_, ..])) => format!("{} and {last}", others.join(", ")),
                    Some(_) | None => members.concat(),
                };
                write!(f, "fence device {device} failed, tried from {members}: {error}")
            }
            Self::Other(reason) => f.write_str(reason),
        }
    }
}
