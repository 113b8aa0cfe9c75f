//! Performs the actions that only edit the configuration.

use cib::Element;
use pcs::acl::{self, Permission, SubjectKind};
use pcs::alert::{self, AlertSettings};
use pcs::constraint::location::{self, RuleOptions, Subject};
use pcs::constraint::set::SetArguments;
use pcs::constraint::{self, colocation, order};
use pcs::nvset::Pairs;
use pcs::resource::group::{self, InsertPosition};
use pcs::resource::{ban, clone, create, enable, update};
use pcs::stonith::level::{self, Selection};
use pcs::{Environment, Failed, Message, Outcome, Report, Severity, defaults, node, property, tag};

use super::error::ActionError;
use super::kinds::{Action, Operation, Options, ResourceSet};
use super::lookup::{self, FENCE_STANDARD};
use super::secrets;
use crate::director::DirectorRequest;
use crate::progress::{ConfigWarning, Progress};
use crate::resource::{Kind, Location};
use crate::{Result, Session, syntax};

/// Returns the action as it applies to this configuration, which is also what its commands show.
pub(super) fn resolve(action: &Action, cib: &Element) -> Result<Action, ActionError> {
    // `pcs resource manage` refuses fence devices.
    let managed = |resource: &String, value: &str| Action::ResourceMeta {
        resource: resource.clone(),
        meta: [("is-managed".to_owned(), value.to_owned())].into(),
    };
    let is_device = |id: &str| lookup::is_fence_device(cib, id);
    let mut action = match action {
        Action::ResourceManage { resource } if is_device(resource) => managed(resource, "true"),
        Action::ResourceUnmanage { resource } if is_device(resource) => managed(resource, "false"),
        Action::ResourceUtilization { resource, .. } | Action::ResourceClone { resource, .. }
            if is_device(resource) =>
        {
            return Err(ActionError::field("resource", "This cannot be done with a fence device."));
        }
        Action::FenceLevelAdd { devices, .. } if !Kind::FenceDevice.fits(cib, devices) => {
            return Err(ActionError::field("devices", "A level can only contain fence devices."));
        }
        other => other.clone(),
    };
    secrets::drop_masks(&mut action, cib)?;
    Ok(action)
}

impl Session {
    /// Performs an action that only edits the configuration.
    pub(super) fn edit(&mut self, action: &Action, force: bool) -> Result {
        let target =
            |text| syntax::level_target(text).map_err(|error| ActionError::field("target", error));
        match action {
            _ if action.is_empty() => Ok(()),
            Action::NodeStandby { node } => self.switch_nodes(one(node), "standby", true),
            Action::NodeUnstandby { node } => self.switch_nodes(one(node), "standby", false),
            Action::NodeMaintenance { node } => self.switch_nodes(one(node), "maintenance", true),
            Action::NodeUnmaintenance { node } => {
                self.switch_nodes(one(node), "maintenance", false)
            }
            Action::ClusterProperties { properties } => {
                let pairs = pairs(properties);
                let sbd = self.host().sbd_mode(&pairs, self.is_live());
                self.change(|env| property::set(env, &pairs, force, sbd))
            }
            Action::ClusterApply { configuration } => {
                let mut wanted = crate::desired::parse(configuration).map_err(|error| {
                    ActionError::field("configuration", format!("The text {error}"))
                })?;
                if configuration.contains(model::secret::MASK) {
                    secrets::restore_masked(&mut wanted, &self.cib()?)?;
                }
                self.apply_configuration(wanted).map(drop)
            }
            Action::ResourceCreate {
                resource,
                agent,
                parameters,
                meta,
                operations,
                group,
                disabled,
            } => {
                let place = |group| create::Target::Group { group, place: InsertPosition::End };
                self.create(&create::Request {
                    id: resource.clone(),
                    agent: agent.clone(),
                    parameters: pairs(parameters),
                    meta: pairs(meta),
                    operations: operations.iter().map(operation_pairs).collect(),
                    target: group.clone().map(place).unwrap_or_default(),
                    disabled: *disabled,
                    no_advised_operations: false,
                    agent_validation: true,
                    force,
                })
            }
            Action::ResourceUpdate { resource, parameters } => {
                self.update_resource(&update::Request {
                    id: resource.clone(),
                    parameters: pairs(parameters),
                    agent_validation: true,
                    force,
                    ..update::Request::default()
                })
            }
            Action::ResourceMove { resource, node, promoted, .. }
            | Action::ResourceBan { resource, node, promoted } => {
                let (node, promoted) = (node.as_deref(), *promoted);
                let active = match node {
                    Some(_) => Vec::new(),
                    None => Location::of(&self.cib()?, resource).into_sources(None, promoted),
                };
                let request =
                    ban::Request { resource, node, promoted, until: None, bad_lifetime: None };
                let constrain = if matches!(action, Action::ResourceBan { .. }) {
                    ban::ban
                } else {
                    ban::prefer
                };
                self.change(|env| constrain(env, &request, &active))
            }
            Action::FenceLevelAdd { level, target: text, devices } => {
                let (index, target) = (level.to_string(), target(text)?);
                self.change(|env| level::add(env, &index, &target, devices, None, force))
            }
            Action::FenceLevelDelete { level, target: text } => {
                let (index, target) = (level.to_string(), target(text)?);
                let selection =
                    Selection { index: Some(&index), target: Some(&target), devices: &[] };
                self.change(|env| level::remove(env, &selection, false))
            }
            Action::DirectorCreate { director, addresses, servers, options } => self
                .create_director(&DirectorRequest {
                    id: director.clone(),
                    addresses: addresses.clone(),
                    servers: servers.clone(),
                    options: pairs(options),
                    force,
                }),
            Action::ServerAdd { director, server } => {
                self.add_servers(director, one(server), force)
            }
            Action::ServerRemove { director, server } => self.remove_servers(director, one(server)),
            Action::ServerDrain { director, server } => self.drain_server(director, server, true),
            Action::ServerEnable { director, server } => self.drain_server(director, server, false),
            _ => self.change(|env| edit(env, action, force)),
        }
    }

    /// Creates a resource, or a fence device if its agent has the standard `stonith`.
    fn create(&mut self, request: &create::Request) -> Result {
        if let Some(agent) = request.agent.strip_prefix(FENCE_STANDARD) {
            let request = create::Request { agent: agent.to_owned(), ..request.clone() };
            return self.change(|env| create::create_stonith(env, &request));
        }
        self.create_resource(request)?;
        self.warn_of_node_address(&request.id, &request.parameters)?;
        if self.is_live()
            && let Some(warning) = ConfigWarning::no_systemd(&request.id, &request.agent)
        {
            self.warn(Progress::Configuration(warning));
        }
        Ok(())
    }
}

/// Performs an action that needs nothing but the configuration and the agents.
fn edit(env: &mut Environment<'_>, action: &Action, force: bool) -> Outcome {
    let holder = |is_group: &bool| if *is_group { SubjectKind::Group } else { SubjectKind::User };
    match action {
        Action::NodeAttributes { node, attributes } => {
            node::change_attributes(env, node, &pairs(attributes), force)
        }
        Action::NodeUtilization { node, utilization } => {
            property::warn_of_utilization(env);
            node::change_utilization(env, node, &pairs(utilization))
        }
        Action::ResourceDefaults { meta } => {
            defaults::update(env, defaults::Kind::Resources, &pairs(meta))
        }
        Action::ResourceMeta { resource, meta } => update::meta(env, resource, &pairs(meta), force),
        Action::ResourceDescribe { resource, description } => {
            pcs::description::set(env, resource, description)
        }
        Action::ResourceUtilization { resource, utilization } => {
            if pcs::resource::find(&env.cib, resource).is_none_or(|one| one.name() != "primitive") {
                return Err(Failed::because(Message::UnableToFindAResource {
                    id: resource.clone(),
                }));
            }
            property::warn_of_utilization(env);
            update::utilization(
                env,
                resource,
                &format!("{resource}-utilization"),
                &pairs(utilization),
            )
        }
        Action::OperationAdd { resource, operation } => {
            update::add_operation(env, resource, &operation_pairs(operation), force)
        }
        Action::OperationUpdate { resource, operation } => {
            update_operation(env, resource, operation, force)
        }
        Action::OperationDelete { id } => update::delete_operation_by_id(env, id),
        Action::ResourceEnable { resource } => enable::enable(env, one(resource)),
        Action::ResourceDisable { resource } => enable::disable(env, one(resource), force),
        Action::ResourceManage { resource } => enable::manage(env, one(resource), false),
        Action::ResourceUnmanage { resource } => enable::unmanage(env, one(resource), false),
        Action::ResourceClear { resource, node } if lookup::is_fence_device(&env.cib, resource) => {
            let ids = lookup::move_constraints(&env.cib, resource, node.as_deref());
            ids.iter().try_for_each(|id| constraint::delete(env, one(id)))
        }
        Action::ResourceClear { resource, node } => {
            ban::clear(env, resource, node.as_deref(), false, None)
        }
        Action::ResourceClone { resource, promotable, meta } => {
            clone::clone(env, resource, None, &pairs(meta), *promotable, force).map(drop)
        }
        Action::ResourceUnclone { resource } => clone::unclone(env, resource),
        Action::GroupAdd { group, resources } => {
            group::add(env, group, &InsertPosition::End, resources)
        }
        Action::GroupRemove { group, resources } => group::ungroup(env, group, resources),
        Action::AlertCreate { alert, path, options } => {
            let own = vec![("id".to_owned(), alert.clone()), ("path".to_owned(), path.clone())];
            alert::create(
                env,
                &AlertSettings { options: own, parameters: pairs(options), meta: Vec::new() },
            )
        }
        Action::AlertDelete { alert } => alert::remove(env, one(alert)),
        Action::RecipientAdd { alert, value } => {
            let options = vec![("value".to_owned(), value.clone())];
            let settings = AlertSettings { options, parameters: Vec::new(), meta: Vec::new() };
            alert::add_recipient(env, alert, &settings, force)
        }
        Action::RecipientDelete { id } => alert::remove_recipients(env, one(id)),
        Action::TagCreate { tag, resources } => tag::create(env, tag, resources),
        Action::TagDelete { tag } => tag::remove(env, one(tag)),
        Action::AclRoleCreate { role, permissions } => {
            let permissions = permissions.iter().map(|one| Permission {
                kind: one.access.to_lowercase(),
                scope: one.scope_kind().to_owned(),
                target: one.scope.clone(),
            });
            acl::create_role(env, role, None, &permissions.collect::<Vec<_>>())
        }
        Action::AclRoleDelete { role } => acl::delete_role(env, role, false),
        Action::AclAssign { name, is_group, roles }
            if lookup::has_acl_entry(&env.cib, name, *is_group) =>
        {
            roles.iter().try_for_each(|role| acl::assign(env, role, name, holder(is_group)))
        }
        Action::AclAssign { name, is_group, roles } => {
            acl::create_holder(env, name, holder(is_group), roles)
        }
        Action::AclRemove { name, is_group } => acl::delete_holder(env, name, holder(is_group)),
        _ => edit_constraints(env, action, force),
    }
}

fn edit_constraints(env: &mut Environment<'_>, action: &Action, force: bool) -> Outcome {
    let scored = |score: Option<&String>| -> Pairs {
        score.map(|score| ("score".to_owned(), score.clone())).into_iter().collect()
    };
    match action {
        Action::Location { resource, node, score } => {
            let subject = Subject::Resource(resource.clone());
            location::prefer(env, &subject, &[(node.clone(), score.clone())], false, force)
        }
        Action::LocationRule { resource, rule, score } => {
            let options = RuleOptions { options: scored(Some(score)), ..RuleOptions::default() };
            location::add_with_rule(
                env,
                &Subject::Resource(resource.clone()),
                &options,
                rule,
                force,
            )
        }
        Action::Colocation { resource, with, score, role, with_role } => {
            let side = |resource: &String, role: Option<&String>| -> Outcome<colocation::Side> {
                let role = role.map(|role| constraint::role(role).0);
                role.as_deref().map(colocation::check_role).transpose()?;
                Ok(colocation::Side { role, resource: resource.clone() })
            };
            let (dependent, with) =
                (side(resource, role.as_ref())?, side(with, with_role.as_ref())?);
            colocation::add(env, &dependent, &with, None, &scored(score.as_ref()), force)
        }
        Action::Order { first, then, first_action, then_action, options } => {
            let first = order::Side { action: first_action.clone(), resource: first.clone() };
            let then = order::Side { action: then_action.clone(), resource: then.clone() };
            order::check(env, &first, &then, force)?;
            order::add(env, &first, &then, &pairs(options), force)
        }
        Action::ColocationSet { sets, score } => {
            colocation::add_sets(env, &set_arguments(sets), &scored(score.as_ref()), force)
        }
        Action::OrderSet { sets } => order::add_sets(env, &set_arguments(sets), &Vec::new(), force),
        Action::ConstraintDelete { id } => constraint::delete(env, one(id)),
        _ => unreachable!("only an action of the class `Edit` is passed here"),
    }
}

fn update_operation(
    env: &mut Environment<'_>,
    resource: &str,
    operation: &Operation,
    force: bool,
) -> Outcome {
    let pairs = operation_pairs(operation);
    let Some(id) = lookup::shadowed_operation(&env.cib, resource, operation) else {
        let (id, operations) = (resource.to_owned(), vec![pairs]);
        return update::update(
            env,
            &update::Request { id, operations, force, ..Default::default() },
        );
    };
    update::delete_operation_by_id(env, id)?;
    // The other operation with this name was there before, so it is no reason to refuse.
    let known = env.reports.len();
    let outcome = update::add_operation(env, resource, &pairs, force);
    let is_duplicate = |report: &Report| matches!(report.message, Message::OperationAlready { .. });
    let mut errors = env.reports[known..].iter().filter(|one| one.severity == Severity::Error);
    if outcome.is_ok() || errors.clone().next().is_none() || !errors.all(is_duplicate) {
        return outcome;
    }
    env.reports.truncate(known);
    let outcome = update::add_operation(env, resource, &pairs, true);
    env.reports.retain(|report| !is_duplicate(report));
    outcome
}

fn one(name: &String) -> &[String] {
    std::slice::from_ref(name)
}

fn pairs(options: &Options) -> Pairs {
    options.clone().into_iter().collect()
}

fn modern_pairs(options: &Options) -> Pairs {
    let mut pairs = pairs(options);
    syntax::modernise(&mut pairs);
    pairs
}

fn operation_pairs(operation: &Operation) -> Pairs {
    [vec![("name".to_owned(), operation.name.clone())], modern_pairs(&operation.options)].concat()
}

fn set_arguments(sets: &[ResourceSet]) -> Vec<SetArguments> {
    let arguments = |set: &ResourceSet| SetArguments {
        resources: set.resources.clone(),
        options: modern_pairs(&set.options),
    };
    sets.iter().map(arguments).collect()
}
