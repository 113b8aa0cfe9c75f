//! Presents errors to callers without a command line: plain text, fields, and no secrets.

use model::ExitCode;
use model::secret::Scrubber;
use pcs::message::BoothMessage;
use pcs::{Failed, Message, Report, Severity};

use super::culprits::{self, Culprit};
use super::error::{ActionError, FieldError};
use super::values::{self, Value};
use crate::Error;
use crate::advice::{Audience, sentence_of};
use crate::booth::BoothError;
use crate::director::{AddressConflict, DirectorError};
use crate::hosts::{AuthFailure, HostsError};
use crate::import::{ImportError, remarks_text};
use crate::resource::ResourceError;
use crate::sentence::capitalised;
use action::Action;

impl Error {
    /// Returns the parts of the error that belong to single values of the request.
    pub fn field_errors(&self) -> Vec<FieldError> {
        self.fields_among(None)
    }

    /// Returns the error for a reader without a command line: no `Error:` and no `--force`.
    pub fn plain_text(&self) -> String {
        let lines = |all: Vec<String>| all.join("\n");
        let text = match self {
            Self::Action(error) => return error.text.clone(),
            Self::Rejected { .. } => {
                lines(self.error_reports().into_iter().map(report_text).collect())
            }
            Self::Hosts(HostsError::SbdChecks { failures, .. }) => {
                let reports = self.error_reports().into_iter().map(report_text);
                lines(failures.iter().map(ToString::to_string).chain(reports).collect())
            }
            Self::Invalid { violations } => {
                format!("The configuration would not be valid:\n{}", violations.join("\n"))
            }
            Self::Commit(error) | Self::NoQuorum(error) => capitalised(&error.chain()),
            Self::Conflict { ids } => format!(
                "Somebody else changed {} at the same time. Nothing was changed. Review that \
                 change and try again.",
                pcs::text::quoted(ids)
            ),
            Self::Contention => {
                "Other clients keep changing the configuration. Nothing was changed. Try again."
                    .to_owned()
            }
            Self::Timeout => "The cluster is still busy. Its actions continue.".to_owned(),
            Self::OperationsFailed { failures } => failures.join("\n"),
            Self::Import(error) => format!("{error}\n{}", remarks_text(error.remarks())),
            // These messages can begin with the name of a host, which must keep its case.
            Self::Auth(error) => error.to_string(),
            Self::Hosts(error) => lines(error.messages_for(Audience::Api)),
            Self::Resource(error) => capitalised(&error.to_string()),
            Self::Booth(error) => capitalised(&error.to_string()),
            Self::Director(error) => capitalised(&error.to_string()),
            _ => capitalised(&self.to_string()),
        };
        text.trim_end().to_owned()
    }

    /// Attaches the fields of `action` that the error is about.
    pub(super) fn at_fields_of(self, action: &Action) -> Self {
        let fields = self.fields_among(Some(&values::of(action)));
        if fields == self.field_errors() {
            self
        } else {
            ActionError { fields, ..self.flattened() }.into()
        }
    }

    /// Masks the secrets that the error repeats. An error without secrets keeps its type.
    pub(super) fn scrubbed(self, scrubber: &Scrubber) -> Self {
        let is_clean = |text: &str| scrubber.scrub(text) == text;
        let mut error = self.flattened();
        let mut values = error.fields.iter().filter_map(|field| field.value.as_deref());
        if is_clean(&self.to_string()) && is_clean(&error.text) && values.all(is_clean) {
            return self;
        }
        error.text = scrubber.scrub(&error.text);
        for field in &mut error.fields {
            field.message = scrubber.scrub(&field.message);
            field.value.take_if(|value| !is_clean(value));
        }
        error.into()
    }

    /// Marks the outcome as unknown if the daemon received a request and did not respond.
    pub(super) fn after_sending(self) -> Self {
        let is_lost = matches!(self.exit_code(), ExitCode::Protocol | ExitCode::Disconnect);
        match self {
            Self::Commit(_) | Self::Refused { .. } | Self::Daemon(_) if is_lost => {
                let text =
                    format!("{}\nThe change may or may not have been made.", self.plain_text());
                ActionError { text, code: ExitCode::Indeterminate, ..self.flattened() }.into()
            }
            _ => self,
        }
    }

    /// Names the earlier actions of the change, which stay in effect.
    pub(super) fn after_applying(self, applied: &[Action]) -> Self {
        if applied.is_empty() {
            return self;
        }
        let titles: Vec<String> = applied.iter().map(Action::title).collect();
        let text = format!(
            "{}\nThe steps before this one are applied, and stay in effect: {}.",
            self.plain_text(),
            titles.join("; ")
        );
        ActionError { text, applied: applied.len(), ..self.flattened() }.into()
    }

    /// Returns the number of actions that a change had applied before it failed with this error.
    pub fn applied_actions(&self) -> usize {
        if let Self::Action(error) = self { error.applied } else { 0 }
    }

    fn flattened(&self) -> ActionError {
        ActionError {
            text: self.plain_text(),
            fields: self.field_errors(),
            is_forceable: self.is_forceable(),
            code: self.exit_code(),
            applied: self.applied_actions(),
        }
    }

    pub(crate) fn error_reports(&self) -> Vec<&Report> {
        let (reports, last) = match self {
            Self::Rejected { reports, cause: Failed::Because(last) } => (reports, Some(&**last)),
            Self::Rejected { reports, .. } | Self::Hosts(HostsError::SbdChecks { reports, .. }) => {
                (reports, None)
            }
            _ => return Vec::new(),
        };
        reports.iter().filter(|report| report.severity == Severity::Error).chain(last).collect()
    }

    fn fields_among(&self, values: Option<&[Value]>) -> Vec<FieldError> {
        if let Self::Action(error) = self {
            return error.fields.clone();
        }
        let of_reports = self.error_reports().into_iter().flat_map(|report| {
            let culprits = culprits::of_message(&report.message).into_iter();
            culprits.map(move |culprit| (culprit, report_text(report)))
        });
        let own = self.culprits().into_iter().map(|culprit| (culprit, self.plain_text()));
        let locate = |(culprit, message): (Culprit, String)| {
            let (field, value) = culprit.locate(values)?;
            Some(FieldError { field, value, message })
        };
        of_reports.chain(own).filter_map(locate).collect()
    }

    /// Returns the parts of the request that an error without reports blames.
    fn culprits(&self) -> Vec<Culprit> {
        let each =
            |field, all: &[String]| all.iter().map(|one| Culprit::valued(field, one)).collect();
        vec![match self {
            Self::UnknownNode(node)
            | Self::Arbitrator(node)
            | Self::RemoteNode(node)
            | Self::Resource(
                ResourceError::AlreadyOnNode { node, .. }
                | ResourceError::NoDestination { node: Some(node), .. }
                | ResourceError::NotActive { node: Some(node), .. },
            ) => Culprit::valued("node", node),
            Self::Resource(
                ResourceError::MoveUnknown { id, .. }
                | ResourceError::RestartUnknown { id, .. }
                | ResourceError::CleanupUnknown { id, .. },
            ) => Culprit::valued("resource", id),
            Self::Undo(crate::undo::UndoError::InvalidVersion(text)) => {
                Culprit::valued("version", text)
            }
            Self::Resource(ResourceError::UnknownDevice { id }) => Culprit::valued("device", id),
            Self::Resource(ResourceError::DeleteUnknown { ids, .. }) => {
                return each("resource", ids);
            }
            Self::Resource(ResourceError::NotReplicated { .. }) => Culprit::named("node"),
            Self::Director(error) => match error {
                DirectorError::UnknownOption { name } | DirectorError::RepeatedOption { name } => {
                    Culprit::named(name)
                }
                DirectorError::Settings(director::service::DirectorError::Parameters(error)) => {
                    let field = match error.parameter() {
                        "virtual" => "addresses",
                        "server" => "servers",
                        option => option,
                    };
                    error.entry().map_or_else(
                        || Culprit::named(field),
                        |entry| Culprit::valued(field, entry),
                    )
                }
                DirectorError::Settings(_) => return Vec::new(),
                DirectorError::Conflict(
                    AddressConflict::Node { ip, .. } | AddressConflict::RealServer { ip },
                ) => Culprit::VirtualAddress(ip.to_string()),
                DirectorError::Conflict(AddressConflict::Director { address, .. }) => {
                    Culprit::VirtualAddress(address.to_string())
                }
                DirectorError::Unknown { id, .. } => Culprit::valued("director", id),
                DirectorError::UnknownServer { .. } | DirectorError::LastServer { .. } => {
                    Culprit::named("server")
                }
            },
            Self::Booth(error) => Culprit::named(match error {
                BoothError::Invalid(
                    BoothMessage::TicketDoesNotExist { .. }
                    | BoothMessage::TicketNameInvalid { .. },
                )
                | BoothError::TicketHeld { .. }
                | BoothError::GrantedElsewhere { .. } => "ticket",
                BoothError::UnknownSite { .. } | BoothError::NoLocalSite => "site",
                BoothError::NotSetUp { .. } => "instance",
                _ => return Vec::new(),
            }),
            Self::Auth(error) => {
                let culprit = |(host, failure): (&String, &AuthFailure)| match failure {
                    AuthFailure::WrongPassword => Culprit::named("password"),
                    AuthFailure::Request(_) => Culprit::valued("host", host),
                };
                return error.failures.iter().map(culprit).collect();
            }
            Self::Hosts(HostsError::UnknownHosts { names }) => return each("nodes", names),
            Self::Import(ImportError::PasswordRequired { .. }) => Culprit::named("password"),
            Self::Import(
                ImportError::NoFiles
                | ImportError::TooLarge { .. }
                | ImportError::TooManyFiles { .. }
                | ImportError::Unusable(_),
            ) => Culprit::named("files"),
            _ => return Vec::new(),
        }]
    }
}

/// Formats a report without its severity and without the advice to use `--force`.
fn report_text(report: &Report) -> String {
    let text = sentence_of(report);
    match &report.message {
        Message::AgentValidation { output, .. } if output.is_empty() => {
            "The agent refuses these settings.".to_owned()
        }
        Message::AgentValidation { output, .. } => {
            let lines: Vec<&str> = output.iter().map(|line| without_log_prefix(line)).collect();
            format!("The agent reports: {}", lines.join("\n"))
        }
        // These messages begin with a name, which must keep its case.
        Message::ConstrainTheWhole { .. }
        | Message::AlreadyClone { .. }
        | Message::ParameterEmpty { .. }
        | Message::AlertValueInvalid { .. } => text,
        _ => capitalised(&text),
    }
}

/// Removes the time and the marks that the OCF shell functions put before an agent's message.
fn without_log_prefix(line: &str) -> &str {
    let marks = ["ocf-exit-reason:", "ERROR: "];
    marks.iter().find_map(|mark| line.split_once(mark)).map_or(line, |(_, message)| message)
}
