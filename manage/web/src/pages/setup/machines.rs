//! The fields that name the machines of a cluster, and the checks of those machines.

use std::net::IpAddr;

use action::Action;
use admin::hosts::{self, AuthFailure, HostSurvey};
use serde::{Deserialize, Serialize};

use crate::failure::{Failure, FailureKind, Result};
use crate::form::{Field, FieldKind, Group};
use crate::ui::layout;
use crate::values::Values;

pub(super) const OTHER: &str = "other";
pub(super) const PASSWORD: &str = "password";
pub(super) const CLUSTER_NAME: &str = "name";
const MORE: &str = "more";
const OTHER_PASSWORD: &str = "other-password";

/// The greatest number of machines that one form accepts.
const MACHINES_MAX: usize = 32;

/// A machine that has accepted the password.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Machine {
    /// The name that it gets as a node.
    pub(super) name: String,
    pub(super) survey: HostSurvey,
    /// The field whose password it has accepted.
    password_field: String,
}

/// A machine as the user has named it.
#[derive(Debug)]
struct Candidate {
    /// The typed name or address, or the host name of this machine.
    label: String,
    address: IpAddr,
    /// `true` if the user has typed a name, which becomes the node's name.
    is_named: bool,
    /// The field at which its errors are shown. This machine has none.
    field: Option<&'static str>,
    password_field: &'static str,
}

pub(super) fn host_field(label: &str) -> Field {
    Field::text(OTHER, label).help("Its name or IP address. Systole's pcsd must run there.")
}

pub(super) fn password_field(help: &str) -> Field {
    Field::new(PASSWORD, "Password of hacluster", FieldKind::Secret).help(help).required()
}

/// Returns the fields for the machines of a new cluster. `other` is the field of the second one.
pub(super) fn groups(other: Field, cluster_name: &str) -> Vec<Group> {
    let password = password_field(
        "The password that you logged in with. The machines use it to authenticate to each \
         other.",
    );
    let more = vec![
        Field::new(MORE, "More machines", FieldKind::Lines)
            .help("One name or address on each line."),
        Field::new(OTHER_PASSWORD, "Password on the other machines", FieldKind::Secret)
            .help("Only if hacluster has a different password there."),
        Field::text(CLUSTER_NAME, "Name of the cluster").value(cluster_name),
    ];
    vec![
        Group::open("", vec![other, password]),
        Group::folded("More machines, a different password, the cluster's name", more),
    ]
}

/// Logs in to the machines of [`groups`]. This machine comes first in the result.
///
/// A machine that has a cluster is an error, unless its name is in `members`.
pub(super) fn survey_all(values: &Values, members: &[String]) -> Result<Vec<Machine>> {
    let password_field =
        if values.raw(OTHER_PASSWORD).is_empty() { PASSWORD } else { OTHER_PASSWORD };
    let typed = [OTHER, MORE].into_iter().flat_map(|field| {
        let words = values.raw(field).split(|one: char| one.is_whitespace() || one == ',');
        words.filter(|word| !word.is_empty()).map(move |word| (field, word))
    });
    let mut candidates: Vec<Candidate> = Vec::new();
    for (field, word) in typed {
        if candidates.len() + 1 == MACHINES_MAX {
            return Err(Failure::field(field, format!("Name at most {MACHINES_MAX} machines")));
        }
        let candidate = Candidate::new(word, field, password_field)?;
        if candidates.iter().any(|other| other.address == candidate.address) {
            return Err(Failure::field(field, format!("{word} is named twice")));
        }
        candidates.push(candidate);
    }
    candidates.insert(0, Candidate::local(candidates.first())?);
    survey(&candidates, values, Vec::new(), members)
}

/// Logs in to the machine in the field [`OTHER`], which is to join the nodes in `taken`.
pub(super) fn survey_one(values: &Values, taken: Vec<String>) -> Result<Machine> {
    let host = values.required(OTHER)?;
    if taken.contains(&host) {
        return Err(Failure::field(OTHER, format!("{host} is already a node of this cluster")));
    }
    Ok(survey(&[Candidate::new(&host, OTHER, PASSWORD)?], values, taken, &[])?.swap_remove(0))
}

/// Returns the action that logs in to the machine in the field [`OTHER`] under its typed name. The
/// machine may belong to another cluster.
pub(super) fn log_in_as_typed(values: &Values) -> Result<Action> {
    let candidate = Candidate::new(&values.required(OTHER)?, OTHER, PASSWORD)?;
    let survey = HostSurvey::take(candidate.address, values.raw(PASSWORD))
        .map_err(|error| candidate.refusal(&error, 1))?;
    let machine = Machine { name: candidate.label, survey, password_field: PASSWORD.to_owned() };
    Ok(machine.authenticate(values))
}

fn survey(
    candidates: &[Candidate],
    values: &Values,
    mut taken: Vec<String>,
    members: &[String],
) -> Result<Vec<Machine>> {
    // An empty password would count as a failed log-in on each machine.
    if values.raw(PASSWORD).is_empty() {
        return Err(Failure::field(PASSWORD, "A value is required"));
    }
    let results: Vec<_> = std::thread::scope(|scope| {
        let threads: Vec<_> = candidates
            .iter()
            .map(|one| {
                scope.spawn(|| HostSurvey::take(one.address, values.raw(one.password_field)))
            })
            .collect();
        threads.into_iter().map(std::thread::ScopedJoinHandle::join).collect()
    });
    taken.extend(candidates.iter().filter(|one| one.is_named).map(|one| one.label.clone()));
    let mut machines = Vec::new();
    for (candidate, result) in candidates.iter().zip(results) {
        let aborted =
            |_| Failure::new(FailureKind::Internal, "The check of a machine was aborted.");
        let survey = result.map_err(aborted)?;
        let survey = survey.map_err(|error| candidate.refusal(&error, candidates.len()))?;
        let name =
            if candidate.is_named { candidate.label.clone() } else { survey.node_name(&taken) };
        if survey.is_member && !members.contains(&name) {
            return Err(candidate.error(format!(
                "{name} already belongs to a cluster. If that cluster is no longer needed, run \
                 'pcs cluster destroy' there."
            )));
        }
        taken.push(name.clone());
        machines.push(Machine {
            name,
            survey,
            password_field: candidate.password_field.to_owned(),
        });
    }
    Ok(machines)
}

impl Candidate {
    fn new(typed: &str, field: &'static str, password_field: &'static str) -> Result<Self> {
        let Some(address) = hosts::resolve_host(typed) else {
            let message = format!(
                "This machine finds no usable address for {typed}. Check the spelling, or enter \
                 the IP address of the other machine."
            );
            return Err(Failure::field(field, message));
        };
        if hosts::local_addresses().iter().any(|own| own.ip == address) {
            return Err(Failure::field(
                field,
                format!("{typed} is this machine. Name another one."),
            ));
        }
        let is_named = typed.trim_matches(['[', ']']).parse::<IpAddr>().is_err();
        Ok(Self { label: typed.to_owned(), address, is_named, field: Some(field), password_field })
    }

    /// Returns this machine, with the address from which it reaches `peer`. Its host name may
    /// resolve to a loopback address, which no other machine could use.
    fn local(peer: Option<&Self>) -> Result<Self> {
        let label = layout::host_name(None);
        let address = match peer {
            Some(peer) => hosts::source_address(peer.address).map_err(|error| {
                peer.error(format!("This machine cannot reach {}: {error}", peer.label))
            })?,
            None => {
                let own = hosts::local_addresses().into_iter().map(|address| address.ip);
                let missing =
                    || Failure::new(FailureKind::Rejected, "This machine has no network.");
                hosts::resolve_host(&label)
                    .or(own.min_by_key(IpAddr::is_ipv6))
                    .ok_or_else(missing)?
            }
        };
        Ok(Self { label, address, is_named: false, field: None, password_field: PASSWORD })
    }

    fn error(&self, message: String) -> Failure {
        match self.field {
            Some(field) => Failure::field(field, message),
            None => Failure::new(FailureKind::Rejected, message),
        }
    }

    /// Returns the error for a failed log-in. `count` is the number of machines in the form.
    fn refusal(&self, error: &AuthFailure, count: usize) -> Failure {
        if *error != AuthFailure::WrongPassword {
            return self.error(error.text(&self.label));
        }
        let may_differ = count > 1 && self.field.is_some() && self.password_field == PASSWORD;
        let advice = match may_differ {
            true => " If it has a different one, expand the fields below and enter it there.",
            false => "",
        };
        let message = format!("{} does not accept this password.{advice}", self.label);
        Failure::field(self.password_field, message)
    }
}

impl Machine {
    /// Returns the action that logs in to the machine with its password in `values`.
    pub(super) fn authenticate(&self, values: &Values) -> Action {
        action::HostAuthenticate {
            host: Some(self.name.clone()),
            address: Some(self.survey.address.to_string()),
            password: values.raw(&self.password_field).to_owned(),
            ..Default::default()
        }
        .into()
    }
}

pub(super) fn names(machines: &[Machine]) -> Vec<String> {
    machines.iter().map(|machine| machine.name.clone()).collect()
}
