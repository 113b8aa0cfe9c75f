//! Applies one step of an import, such as the creation of a resource, to a CIB.

use action::{Action, ResourceCreate};
use cib::Element;
use client::agents::Agents;
use import::Step;
use pcs::agent::AgentName;
use pcs::metadata::AgentSource as _;
use pcs::{Environment, Failed, Message, Outcome, Severity, property, resource};

use super::error::StepError;
use crate::change::new_violations;
use crate::director::{self, conflicts};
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
            if step.action().is_some() {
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

    /// Makes the edit of an import step. An action on hosts leaves the CIB as it is.
    fn edit(
        &self,
        env: &mut Environment<'_>,
        step: &Step,
        warnings: &mut Vec<ConfigWarning>,
    ) -> Result<Outcome, StepError> {
        let (action, is_forced) = match step {
            Step::Action { action, force, .. } => (action, *force),
            Step::AddParameterSet { resource, set } => {
                return add_parameter_set(env, resource, set);
            }
            Step::AddXml { section, element, .. } => return Ok(add_xml(env, section, element)),
        };
        let force = self.force;
        Ok(match action {
            Action::ClusterProperties(set) => property::set(
                env,
                &set.properties,
                force,
                self.host.sbd_mode(&set.properties, self.is_live),
            ),
            Action::DirectorCreate(create) => {
                let (settings, resources) = director::validate(create, self.checks_kernel, force)?;
                let conflict = conflicts::check(
                    &self.host.paths,
                    &env.cib,
                    &create.director,
                    &settings,
                    force,
                )?;
                warnings.extend(conflict.map(ConfigWarning::AddressConflict));
                pcs::director::create(env, &resources)
            }
            Action::ResourceCreate(create) if is_forced => {
                // The step's own `force` must not admit a missing fence agent, which would leave
                // the cluster without fencing.
                let is_installed = |agent| self.agents.metadata(&AgentName::stonith(agent)).is_ok();
                action.edit(env, force || create.fence_agent().is_none_or(is_installed))
            }
            _ => action.edit(env, force),
        })
    }

    /// Returns the warnings about an applied import step that depend on the hosts, such as a
    /// floating address that belongs to a node.
    fn host_warnings(&self, cib: &Element, step: &Step) -> Vec<ConfigWarning> {
        match step {
            Step::Action { action: Action::ResourceCreate(create), .. }
                if create.fence_agent().is_none() =>
            {
                let ResourceCreate { resource: id, agent, parameters, .. } = create;
                let address = ConfigWarning::node_address(&self.host.paths, cib, id, parameters);
                let unit = self.is_live.then(|| ConfigWarning::no_systemd(id, agent)).flatten();
                address.into_iter().chain(unit).collect()
            }
            _ => Vec::new(),
        }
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
