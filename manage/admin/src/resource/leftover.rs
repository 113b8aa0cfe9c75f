//! Describes a temporary change that stays in the configuration because its operation has failed.

use std::fmt;

use model::ExitCode;
use pcs::resource::Kind;
use pcs::text::quoted;

use super::ResourceError;
use crate::Error;

/// A temporary change that is still in effect, with the commands that undo it.
#[derive(Debug)]
pub(super) struct Leftover {
    state: String,
    commands: Vec<String>,
}

impl Leftover {
    pub(super) fn new(state: String, command: String) -> Self {
        Self { state, commands: vec![command] }
    }

    /// Describes disabled resources. `roles` has the earlier `target-role` of each.
    pub(super) fn disabled(kind: Kind, roles: &[(String, Option<String>)]) -> Self {
        let noun = kind.command();
        let command = |(id, role): &(String, Option<String>)| match role {
            Some(role) if !role.eq_ignore_ascii_case("Started") => {
                format!("pcs {noun} meta {id} target-role={role}")
            }
            _ => format!("pcs {noun} enable {id}"),
        };
        let ids = quoted(roles.iter().map(|(id, _)| id.as_str()));
        let verb = if roles.len() == 1 { "is" } else { "are" };
        Self {
            state: format!("{ids} {verb} left disabled"),
            commands: roles.iter().map(command).collect(),
        }
    }

    /// Returns the error of an operation that `cause` has kept from finishing.
    pub(super) fn because_of(&self, cause: &Error) -> Error {
        let code = cause.exit_code();
        // The messages of these refusals say that nothing was done, which is true only of the last
        // request.
        let reason = match code {
            ExitCode::Quorum => "the cluster has no quorum".to_owned(),
            ExitCode::NoDc => "the cluster is electing a DC or waits for a fencing".to_owned(),
            ExitCode::TempFail => "the cluster accepts no changes at present".to_owned(),
            ExitCode::Old => "another client changed the configuration first".to_owned(),
            ExitCode::IoErr => "the change could not be stored".to_owned(),
            _ => cause.plain_text().trim_end_matches('.').to_owned(),
        };
        ResourceError::Unfinished { reason, leftover: self.to_string(), code }.into()
    }
}

impl fmt::Display for Leftover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}. To undo that, run '{}'", self.state, self.commands.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_undo_names_what_is_left_and_keeps_its_exit_code() {
        let message = "no DC is elected yet; nothing was done, try again in a moment".to_owned();
        let cause = Error::Refused { message, code: ExitCode::NoDc };
        let error = Leftover::disabled(Kind::Resource, &[("web".into(), None)]).because_of(&cause);
        assert_eq!(error.exit_code(), ExitCode::NoDc);
        for text in [error.to_string(), error.plain_text()] {
            assert!(text.contains("'web' is left disabled"), "{text}");
            assert!(text.contains("'pcs resource enable web'"), "{text}");
            assert!(!text.contains("nothing was done"), "{text}");
        }
    }

    #[test]
    fn the_command_restores_an_earlier_role() {
        let left = Leftover::disabled(Kind::Resource, &[("db".into(), Some("Unpromoted".into()))]);
        assert_eq!(left.commands, ["pcs resource meta db target-role=Unpromoted"]);
    }
}
