//! Applies one step of an import, such as the creation of a resource, to a CIB.

use cib::Element;
use client::agents::Agents;
use import::{Constraint, NodeSetting, OptionSection, SetKind, Step};
use pcs::acl::{self, SubjectKind};
use pcs::agent::AgentName;
use pcs::constraint::{self, colocation, location, order, ticket};
use pcs::defaults::{self, Kind};
use pcs::metadata::AgentSource as _;
use pcs::resource::group::{self, InsertPosition};
use pcs::resource::{self, bundle, clone, create, update};
use pcs::stonith::level;
use pcs::{Environment, Failed, Message, Outcome, Severity, alert, node, property};

use super::error::StepError;
use crate::change::new_violations;
use crate::director::{DirectorRequest, conflicts};
use crate::progress::ConfigWarning;
use crate::{Host, Progress};

/// The settings with which the steps of an import are applied to a CIB.
#[derive(Clone, Copy, Debug)]
pub(super) struct Applier<'a> {
    pub(super) host: &'a Host,
    pub(super) agents: &'a Agents,
    /// `true` if the CIB comes from the running cluster.
    pub(super) is_live: bool,
    /// `true` if this host's kernel must support the imported load balancers.
    pub(super) checks_kernel: bool,
    pub(super) force: bool,
}

impl Applier<'_> {
    /// Applies one import step to a copy of `before`. Returns the changed CIB and the step's
    /// warnings.
    pub(super) fn apply(
        &self,
        before: &Element,
        step: &Step,
    ) -> Result<(Element, Vec<Progress>), StepError> {
        check_kinds(before, step)?;
        let mut env = Environment::new(before.clone(), self.agents, self.is_live);
        let mut warnings = Vec::new();
        if let Err(cause) = self.edit(&mut env, step, &mut warnings)? {
            let mut errors = env.reports;
            errors.retain(|report| report.severity == Severity::Error);
            if let Failed::Because(report) = cause {
                errors.push(*report);
            }
            return Err(StepError::Rejected(errors));
        }
        if env.cib != *before {
            // Adjust the CIB's schema version to the change, except for raw XML, which `cibadmin`
            // would also add unchanged.
            if !matches!(step, Step::AddXml { .. } | Step::AddParameterSet { .. }) {
                env.fit_schema();
            }
            let violations = new_violations(before, &env.cib, true);
            if !violations.is_empty() {
                return Err(StepError::Invalid { violations });
            }
        }
        warnings.extend(self.host_warnings(&env.cib, step));
        let reports = env.reports.into_iter().map(Progress::Report);
        Ok((env.cib, reports.chain(warnings.into_iter().map(Progress::Configuration)).collect()))
    }

    /// Performs an import step by calling the matching function of the `pcs` crate, and returns
    /// that function's outcome.
    fn edit(
        &self,
        env: &mut Environment<'_>,
        step: &Step,
        warnings: &mut Vec<ConfigWarning>,
    ) -> Result<Outcome, StepError> {
        let force = self.force;
        let forced = |request: &create::Request, is_needed: bool| create::Request {
            force: force || is_needed,
            ..request.clone()
        };
        Ok(match step {
            // These steps change hosts and leave the CIB as it is.
            Step::Hosts(_) => Ok(()),
            Step::SetOptions { section, options } => match section {
                OptionSection::Properties => {
                    property::set(env, options, force, self.host.sbd_mode(options, self.is_live))
                }
                OptionSection::ResourceDefaults => defaults::update(env, Kind::Resources, options),
                OptionSection::OperationDefaults => {
                    defaults::update(env, Kind::Operations, options)
                }
            },
            Step::CreateResource(request) => create::create(env, &forced(request, request.force)),
            Step::CreateFenceDevice(request) => {
                // The step's own `force` only admits undeclared parameters. It must not admit a
                // missing agent, which would leave the cluster without fencing.
                let is_needed = request.force
                    && self.agents.metadata(&AgentName::stonith(&request.agent)).is_ok();
                create::create_stonith(env, &forced(request, is_needed))
            }
            Step::CreateBundle { id, request } => bundle::create(env, id, request, force),
            Step::CreateDirector { id, address, servers, options } => {
                let request = DirectorRequest {
                    id: id.clone(),
                    addresses: vec![address.clone()],
                    servers: servers.clone(),
                    options: options.clone(),
                    force,
                };
                let (settings, resources) = request.validate(self.checks_kernel)?;
                let conflict = conflicts::check(&self.host.paths, &env.cib, id, &settings, force)?;
                warnings.extend(conflict.map(ConfigWarning::AddressConflict));
                pcs::director::create(env, &resources)
            }
            Step::AddToGroup { group, members } => {
                group::add(env, group, &InsertPosition::End, members)
            }
            Step::CreateClone { id, resource, is_promotable, meta } => {
                clone::clone(env, resource, Some(id), meta, *is_promotable, force).map(drop)
            }
            Step::SetMeta { resource, meta } => update::meta(env, resource, meta, force),
            Step::AddParameterSet { resource, set } => add_parameter_set(env, resource, set)?,
            Step::SetUtilization { resource, values } => {
                property::warn_of_utilization(env);
                update::utilization(env, resource, &format!("{resource}-utilization"), values)
            }
            Step::SetDescription { id, text } => pcs::description::set(env, id, text),
            Step::CreateConstraint(request) => add_constraint(env, request, force),
            Step::AddFencingLevel { index, target, devices } => {
                level::add(env, &index.to_string(), target, devices, None, force)
            }
            Step::ConfigureNode { node, setting } => match setting {
                NodeSetting::Standby => {
                    node::set_attribute(env, std::slice::from_ref(node), "standby", "on")
                }
                NodeSetting::Attributes(values) => {
                    node::change_attributes(env, node, values, force)
                }
                NodeSetting::Utilization(values) => {
                    property::warn_of_utilization(env);
                    node::change_utilization(env, node, values)
                }
            },
            Step::CreateTag { id, members } => pcs::tag::create(env, id, members),
            Step::CreateAclRole { id, permissions } => acl::create_role(env, id, None, permissions),
            Step::CreateAclSubject { id, is_group, roles } => {
                let kind = if *is_group { SubjectKind::Group } else { SubjectKind::User };
                acl::create_holder(env, id, kind, roles)
            }
            Step::CreateAlert(settings) => alert::create(env, settings),
            Step::AddRecipient { alert, settings, .. } => {
                alert::add_recipient(env, alert, settings, force)
            }
            Step::AddXml { section, element, .. } => add_xml(env, section, element),
        })
    }

    /// Returns the warnings about an applied import step that depend on the hosts, such as a
    /// floating address that belongs to a node.
    fn host_warnings(&self, cib: &Element, step: &Step) -> Vec<ConfigWarning> {
        match step {
            Step::CreateResource(create::Request { id, agent, parameters, .. }) => {
                let address = ConfigWarning::node_address(&self.host.paths, cib, id, parameters);
                let unit = self.is_live.then(|| ConfigWarning::no_systemd(id, agent)).flatten();
                address.into_iter().chain(unit).collect()
            }
            _ => Vec::new(),
        }
    }
}

/// Rejects an import step that uses a fence device where an ordinary resource is needed, or the
/// reverse.
fn check_kinds(cib: &Element, step: &Step) -> Result<(), StepError> {
    let is_device = |id: &str| resource::find(cib, id).map(resource::is_stonith);
    match step {
        Step::CreateClone { resource: id, .. }
        | Step::SetMeta { resource: id, .. }
        | Step::SetUtilization { resource: id, .. }
            if is_device(id) == Some(true) =>
        {
            Err(StepError::FenceDevice { id: id.clone() })
        }
        Step::SetUtilization { resource: id, .. }
            if resource::find(cib, id).is_none_or(|found| found.name() != "primitive") =>
        {
            Err(StepError::NoPrimitive { id: id.clone() })
        }
        Step::AddFencingLevel { devices, .. } => {
            let other = devices.iter().find(|id| is_device(id) == Some(false));
            other.map_or(Ok(()), |id| Err(StepError::NotFenceDevice { id: id.clone() }))
        }
        _ => Ok(()),
    }
}

fn add_constraint(env: &mut Environment<'_>, request: &Constraint, force: bool) -> Outcome {
    let by_id = |id: &String| location::Subject::Resource(id.clone());
    match request {
        Constraint::Prefer { resource, scores } => {
            location::prefer(env, &by_id(resource), scores, false, force)
        }
        Constraint::Avoid { resource, node } => {
            let scores = [(node.clone(), "INFINITY".to_owned())];
            location::prefer(env, &by_id(resource), &scores, true, force)
        }
        Constraint::Location { id, subject, node, score, options } => {
            constraint::check_not_empty(options)?;
            location::add(env, id, subject, node, score, options, force)
        }
        Constraint::Rule { subject, options, expression } => {
            location::add_with_rule(env, subject, options, expression, force)
        }
        Constraint::Colocation { dependent, with, options } => {
            colocation::add(env, dependent, with, None, options, force)
        }
        Constraint::Order { first, then, options } => order::add(env, first, then, options, force),
        Constraint::Ticket { ticket, role, resource, options } => {
            ticket::add(env, ticket, role.as_deref(), resource, options, force)
        }
        Constraint::Sets { kind, sets, options } => match kind {
            SetKind::Colocation => colocation::add_sets(env, sets, options, force),
            SetKind::Order => order::add_sets(env, sets, options, force),
            SetKind::Ticket => ticket::add_sets(env, sets, options, force),
        },
    }
}

/// Adds an element as `cibadmin --create` does.
fn add_xml(env: &mut Environment<'_>, section: &str, element: &Element) -> Outcome {
    check_ids(&env.cib, element)?;
    env.section(section).push(element.clone());
    Ok(())
}

/// Appends a set of parameters to a primitive, as `cibadmin --modify` does.
fn add_parameter_set(
    env: &mut Environment<'_>,
    id: &str,
    set: &Element,
) -> Result<Outcome, StepError> {
    let outcome = check_ids(&env.cib, set);
    let Some(primitive) = resource::find_mut(&mut env.cib, id) else {
        return Err(StepError::NoPrimitive { id: id.to_owned() });
    };
    Ok(outcome.map(|()| primitive.push(set.clone())))
}

/// Fails if the CIB already has an id of `element`.
fn check_ids(cib: &Element, element: &Element) -> Outcome {
    let taken = pcs::ids::all(cib);
    match pcs::ids::all(element).into_iter().find(|id| taken.contains(id)) {
        Some(id) => Err(Failed::because(Message::IdAlreadyExists { id: id.to_owned() })),
        None => Ok(()),
    }
}
