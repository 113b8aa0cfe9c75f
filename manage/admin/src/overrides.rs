//! The options that override errors.
//!
//! The sentence of an error names no option. The tables here decide both whether a caller may
//! offer to force a request, and which advice follows the sentence.

use pcs::{Message, Report, Severity};

use crate::Error;
use crate::advice::{Override, Wording};
use crate::booth::BoothError;
use crate::director::DirectorError;
use crate::hosts::{CheckFailure, DeviceError, HostsError};
use crate::import::ImportError;
use crate::resource::ResourceError;

const FORCE: Option<Override> = Some(Override::Force(Wording::Pcs));
const OR_FORCE: Option<Override> = Some(Override::Force(Wording::Alternative));
const FORCE_WITHOUT_ADVICE: Option<Override> = Some(Override::Force(Wording::Omitted));

impl Error {
    /// Returns `true` if the same request could succeed with
    /// [`Change::force`](crate::action::Change::force), which also skips offline hosts.
    pub fn is_forceable(&self) -> bool {
        self.overridden_by().is_some()
    }

    pub(crate) fn overridden_by(&self) -> Option<Override> {
        match self {
            Self::Action(error) => FORCE_WITHOUT_ADVICE.filter(|_| error.is_forceable),
            Self::Rejected { .. } => of_reports(self.error_reports()),
            Self::NoQuorum(_) => Some(Override::Force(Wording::Partition)),
            // The client's refusal ends with a whole command.
            Self::Unsafe(_) => FORCE_WITHOUT_ADVICE,
            Self::Hosts(error) => error.overridden_by(),
            Self::Director(error) => error.overridden_by(),
            Self::Booth(BoothError::NotArbitrator { .. })
            | Self::Resource(
                ResourceError::StillActive { .. } | ResourceError::DeleteUnmanaged { .. },
            )
            | Self::Import(ImportError::Refused { .. } | ImportError::Incomplete { .. }) => FORCE,
            Self::Booth(BoothError::ClusterNode | BoothError::TicketHeld { .. })
            | Self::Import(ImportError::MissingSoftware(_)) => OR_FORCE,
            _ => None,
        }
    }
}

impl DirectorError {
    pub(crate) fn overridden_by(&self) -> Option<Override> {
        OR_FORCE.filter(|_| matches!(self, Self::Conflict(_)))
    }
}

impl HostsError {
    pub(crate) fn overridden_by(&self) -> Option<Override> {
        match self {
            Self::Unreachable(_) => Some(Override::SkipOffline),
            Self::QuorumLoss { .. } => FORCE,
            Self::Checks(failures) => of_all(failures.iter().map(CheckFailure::overridden_by)),
            Self::SbdChecks { failures, reports } if failures.is_empty() => {
                of_reports(reports.iter().filter(|report| report.severity == Severity::Error))
            }
            Self::SetupIncomplete { is_forced: true, .. } => FORCE_WITHOUT_ADVICE,
            Self::SetupIncomplete { is_forced: false, .. } => Some(Override::Force(Wording::Retry)),
            Self::NotRenamed { .. }
            | Self::RemoteNodeLost { .. }
            | Self::RemoteNodeHidden { .. }
            | Self::RemoteNodeBusy { .. }
            | Self::RemoteNodeUnmanaged { .. }
            | Self::LastCopy { .. }
            | Self::LastLink
            | Self::LinksUnseen { .. }
            | Self::LinksMissed { .. }
            | Self::Lockspace(_)
            | Self::Device(DeviceError::QuorumLoss { .. } | DeviceError::Unusable { .. }) => {
                OR_FORCE
            }
            _ => None,
        }
    }
}

impl CheckFailure {
    pub(crate) fn overridden_by(&self) -> Option<Override> {
        FORCE.filter(|_| self.is_membership())
    }
}

fn of_reports<'a>(errors: impl IntoIterator<Item = &'a Report>) -> Option<Override> {
    of_all(errors.into_iter().map(|report| {
        // The message of pcs for a single resource has its own form of the advice.
        let has_advice = matches!(report.message, Message::ConstrainTheWhole { .. });
        FORCE.filter(|_| report.forceable || has_advice)
    }))
}

/// An error with several parts can be forced only if each part can.
fn of_all(parts: impl Iterator<Item = Option<Override>>) -> Option<Override> {
    let options: Vec<Override> = parts.collect::<Option<_>>()?;
    FORCE_WITHOUT_ADVICE.filter(|_| !options.is_empty())
}

#[cfg(test)]
mod tests {
    use pcs::Failed;

    use super::*;
    use crate::director::AddressConflict;
    use crate::hosts::{HostFailure, LockspaceError, PcsdError};

    fn names() -> Vec<String> {
        vec!["n2".to_owned()]
    }

    fn whole(plain: bool) -> Message {
        let (id, kind, whole) = ("a".into(), "clone".into(), "a-clone".into());
        Message::ConstrainTheWhole { id, kind, whole, plain }
    }

    #[test]
    fn a_forceable_error_names_the_option_once_and_only_on_the_command_line() {
        let node = || "n2".to_owned();
        let conflict = AddressConflict::RealServer { ip: [10, 0, 0, 1].into() };
        let errors: [Error; 19] = [
            HostsError::NotRenamed { old: node(), new: node() }.into(),
            HostsError::RemoteNodeLost { node: node() }.into(),
            HostsError::RemoteNodeHidden { node: node(), member: node() }.into(),
            HostsError::RemoteNodeBusy { node: node() }.into(),
            HostsError::RemoteNodeUnmanaged { node: node(), resources: names() }.into(),
            HostsError::LastCopy { nodes: names() }.into(),
            HostsError::LastLink.into(),
            HostsError::LinksUnseen { nodes: names() }.into(),
            HostsError::LinksMissed { nodes: names() }.into(),
            HostsError::from(LockspaceError::FirstLink { lockspaces: names() }).into(),
            HostsError::from(DeviceError::QuorumLoss { missing: names() }).into(),
            HostsError::Checks(vec![CheckFailure::HasConfiguration { host: node() }]).into(),
            BoothError::ClusterNode.into(),
            BoothError::TicketHeld { ticket: node() }.into(),
            DirectorError::Conflict(conflict).into(),
            ResourceError::DeleteUnmanaged { ids: names() }.into(),
            ImportError::MissingSoftware(Vec::new()).into(),
            Error::Rejected { reports: Vec::new(), cause: Failed::because(whole(true)) },
            Error::Rejected {
                reports: vec![Report::forceable(whole(false), false)],
                cause: Failed::Reported,
            },
        ];
        for error in errors {
            assert!(error.is_forceable(), "{error}");
            assert_eq!(error.to_string().matches("se --force to override").count(), 1, "{error}");
            assert!(!error.plain_text().contains("--force"), "{}", error.plain_text());
        }
    }

    #[test]
    fn the_advice_of_pcs_keeps_its_words() {
        let error = Error::from(HostsError::QuorumLoss { nodes: names() });
        let sentence = "Stopping the node will cause a loss of the quorum";
        assert_eq!(error.to_string(), format!("{sentence}, use --force to override"));
        assert_eq!(error.plain_text(), sentence);
    }

    #[test]
    fn a_forced_change_overrides_offline_hosts() {
        let offline = |host: &str| (host.to_owned(), PcsdError::Unreachable("no route".into()));
        let error = Error::from(HostsError::Unreachable([offline("n2"), offline("n3")].into()));
        assert!(error.is_forceable());
        assert_eq!(error.to_string().matches(", use --skip-offline to override").count(), 2);
        assert!(!error.plain_text().contains("--skip-offline"));
    }

    #[test]
    fn one_part_that_cannot_be_forced_makes_the_error_final() {
        let failure = || HostFailure::of_request("n3", PcsdError::Failed("disk full".into()));
        let member = CheckFailure::HasConfiguration { host: "n2".to_owned() };
        let checks = Error::from(HostsError::Checks(vec![member, CheckFailure::Host(failure())]));
        assert!(!checks.is_forceable());
        // pcs gives the advice for the part that it concerns.
        assert!(checks.to_string().ends_with("working properly, use --force to override"));

        let sbd = |failures| {
            let reports = vec![Report::forceable(whole(false), false)];
            Error::from(HostsError::SbdChecks { failures, reports })
        };
        assert!(sbd(Vec::new()).is_forceable());
        assert!(!sbd(vec![failure()]).is_forceable());
    }

    #[test]
    fn a_name_that_looks_like_advice_is_kept() {
        let error = Error::UnknownNode("a, use --force to override".to_owned());
        assert!(!error.is_forceable());
        assert_eq!(error.plain_text(), error.to_string());
    }

    #[test]
    fn an_incomplete_setup_asks_for_force_unless_it_was_given() {
        let setup = |is_forced| {
            let cause = Box::new(HostsError::NoRandomness);
            Error::from(HostsError::SetupIncomplete { cause, is_forced })
        };
        assert!(setup(false).to_string().ends_with("try again, with --force"));
        assert!(setup(false).plain_text().ends_with("try again, and override this error"));
        assert!(setup(true).to_string().ends_with("try again") && setup(true).is_forceable());
    }
}
