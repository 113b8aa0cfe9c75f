//! Plans a list of actions in a dry run.

use cib::Element;
use cib::secrets::PrivateParameters;
use model::ExitCode;

use super::apply::{modifiers, resolve};
use super::error::ActionError;
use super::plan_hosts::PlannedHosts;
use super::{effects, lookup, operate};
use crate::director::{AddressConflict, DirectorError};
use crate::plan::DryRun;
use crate::{Progress, Result, Session};
use action::{Action, Class, DirectorCreate, GuestAdd, RemoteAdd};

/// The state of planning one change.
#[derive(Debug, Default)]
pub(super) struct Planner {
    pub(super) force: bool,
    pub(super) private: PrivateParameters,
    pub(super) commands: Vec<String>,
    pub(super) effects: Vec<String>,
    /// The number of actions that have been planned without an error.
    pub(super) accepted: usize,
    hosts: PlannedHosts,
    /// The dry run for the actions after the setup of a cluster. Its CIB is empty at first. It
    /// only validates the actions, because no cluster exists whose reaction could be simulated.
    future: Option<DryRun>,
}

impl Planner {
    pub(super) fn new(force: bool, private: PrivateParameters) -> Self {
        Self { force, private, ..Self::default() }
    }

    /// Plans the actions in the session's dry run.
    pub(super) fn run(&mut self, session: &mut Session, actions: &[Action]) -> Result {
        let is_running = session.is_live() && session.is_running()?;
        let before = if is_running || !session.is_live() { Some(session.cib()?) } else { None };
        if let Some(dry_run) = session.dry_run() {
            // A change whose actions cannot be simulated has a plan too.
            dry_run.record_host_steps(Vec::new());
        }
        for action in actions {
            let result = match self.future.take() {
                Some(future) => {
                    let outer = session.replace_dry_run(Some(future));
                    let result = self.each_part(session, action, Self::add_future);
                    self.future = session.replace_dry_run(outer);
                    result
                }
                None => self.each_part(session, action, Self::add),
            };
            result.map_err(|error| error.at_fields_of(action))?;
            self.accepted += 1;
        }
        self.warn_of_devices(session, before.as_ref());
        self.warn_of_meta_values(session, before.as_ref());
        match before {
            Some(before) if is_running && self.future.is_none() => {
                self.check_quorum(session, &before)
            }
            _ => Ok(()),
        }
    }

    /// Warns of the problems in the options of fence devices that the change introduces.
    fn warn_of_devices(&self, session: &mut Session, before: Option<&Element>) {
        // Access lists can hide nodes that exist.
        let sees_all_nodes = !session.is_filtered();
        let warnings = |cib| crate::status::device_warnings(cib, sees_all_nodes);
        let after = self.future.as_ref().or_else(|| session.dry_run().map(|dry_run| &*dry_run));
        let mut new = after.and_then(DryRun::cib).map(warnings).unwrap_or_default();
        if let Some(before) = before.filter(|_| !new.is_empty()) {
            let old = warnings(before);
            new.retain(|warning| !old.contains(warning));
        }
        for warning in new {
            session.warn(Progress::Action(format!("Warning: {warning}")));
        }
    }

    /// Warns of the meta attributes to which the change gives a value of the wrong type.
    fn warn_of_meta_values(&self, session: &mut Session, before: Option<&Element>) {
        let after = self.future.as_ref().or_else(|| session.dry_run().map(|dry_run| &*dry_run));
        let warnings = |after| super::meta_values::new_warnings(before, after);
        for warning in after.and_then(DryRun::cib).map(warnings).unwrap_or_default() {
            session.warn(Progress::Action(warning));
        }
    }

    /// Resolves an action on the planned configuration. Records the command of each resulting
    /// action, and plans it with `add`.
    fn each_part(
        &mut self,
        session: &mut Session,
        action: &Action,
        add: fn(&mut Self, &mut Session, &Action) -> Result,
    ) -> Result {
        let cib = match session.dry_run().and_then(|dry_run| dry_run.cib().cloned()) {
            Some(cib) => cib,
            None if action.class() == Class::Edit => session.cib()?,
            None => cib::edit::empty(),
        };
        for part in resolve(action, &cib)? {
            let line = part.command_line(&cib, self.force);
            self.commands.push(line.masked(|name| self.private.contains(name)));
            add(self, session, &part)?;
        }
        Ok(())
    }

    fn add(&mut self, session: &mut Session, action: &Action) -> Result {
        let has_cib = session.dry_run().is_some_and(|dry_run| dry_run.cib().is_some());
        let modifiers = &modifiers(action, self.force);
        match (action, action.class()) {
            (Action::ClusterSetup(setup), _)
                if setup.is_plain() && session.has_cluster(&setup.name, &setup.nodes) =>
            {
                self.effects.push(format!(
                    "The cluster {} exists already, and is kept. It starts now and at each boot.",
                    setup.name
                ));
                self.future = (!has_cib).then(|| new_cluster(&setup.nodes));
                return Ok(());
            }
            (Action::ClusterSetup(setup), _) => {
                session.plan_hosts(action, modifiers, &mut self.hosts)?;
                self.future = Some(new_cluster(&setup.nodes));
            }
            (Action::ClusterImport(import), _) if !has_cib => {
                let plan = session
                    .check_import_of_new_cluster(&operate::import_request(import, self.force)?)?;
                session.report_remarks(&plan);
                self.effects.push("A new cluster is set up and started by these steps:".to_owned());
                self.effects.extend(plan.steps.iter().map(|step| step.command_line().to_string()));
            }
            (Action::NodeRemove(remove), _) if session.is_live() => {
                let skipped = session.plan_removal(action, modifiers, &self.hosts)?;
                let listed = crate::hosts::node_names(&session.host().corosync_conf()?);
                for node in remove.node.iter() {
                    let alone = action::NodeRemove { node: node.as_str().into() }.into();
                    self.effects.extend(match (skipped.contains(node), listed.contains(node)) {
                        (true, _) => effects::of_unreachable_removal(node).to_vec(),
                        (false, false) => vec![effects::of_repeated_removal(node)],
                        (false, true) => effects::of(&alone, self.force),
                    });
                }
                return Ok(());
            }
            (_, Class::Edit) => {
                session.edit(action, self.force)?;
                let after = session.dry_run().and_then(|dry_run| dry_run.cib());
                let warnings = after.map(|after| lookup::overridden_options(action, after));
                for warning in warnings.unwrap_or_default() {
                    session.warn(Progress::Action(warning));
                }
            }
            (Action::NodeFence(_) | Action::NodeConfirmOff(_), _) => {
                session.perform_and_report(action, self.force)?;
                self.effects.extend(effects::of(action, self.force));
                self.effects.extend(session.simulate_lack_of_quorum()?);
                return Ok(());
            }
            (
                Action::RemoteAdd(RemoteAdd { node, .. }) | Action::GuestAdd(GuestAdd { node, .. }),
                _,
            ) if session.is_live() && !self.force => {
                session.require_tokens(std::slice::from_ref(node), &self.hosts)?;
                session.perform_and_report(action, self.force)?;
            }
            (Action::ConfigUndo(request), _) => {
                self.effects.push(format!("This undoes {}.", session.undo(request, self.force)?));
            }
            (_, Class::Operation) => session.perform_and_report(action, self.force)?,
            (_, Class::Hosts) => session.plan_hosts(action, modifiers, &mut self.hosts)?,
        }
        self.effects.extend(effects::of(action, self.force));
        Ok(())
    }

    /// Plans an action that follows the setup of a cluster.
    fn add_future(&mut self, session: &mut Session, action: &Action) -> Result {
        if action.class() == Class::Edit || matches!(action, Action::ClusterImport(_)) {
            session.perform_and_report(action, self.force)?;
        }
        let mut effects = effects::of(action, self.force);
        if let Action::DirectorCreate(DirectorCreate { director, addresses, servers, .. }) = action
        {
            self.check_virtual_addresses(addresses)?;
            let servers = servers.iter().filter_map(|server| server.split(',').next());
            effects.push(format!(
                "The balancer {director} takes {}, and sends its clients to {}.",
                addresses.join(", "),
                servers.collect::<Vec<_>>().join(", ")
            ));
        }
        if effects.is_empty() {
            effects.push(format!("{}.", action.title()));
        }
        self.effects.extend(effects);
        Ok(())
    }

    /// Fails if a virtual address belongs to a node that is not in corosync.conf yet.
    fn check_virtual_addresses(&self, addresses: &[String]) -> Result {
        for ip in addresses.iter().filter_map(|address| pcs::director::virtual_ip(address)) {
            let owner = self.hosts.iter().find(|(_, address)| address.parse() == Ok(ip));
            if let (Some((node, _)), false) = (owner, self.force) {
                let conflict = AddressConflict::Node { ip, node: node.clone() };
                return Err(DirectorError::Conflict(conflict).into());
            }
        }
        Ok(())
    }

    /// Tells in the plan, and not only after it, that the cluster cannot commit the change.
    fn check_quorum(&self, session: &mut Session, before: &Element) -> Result {
        let after = session.cib()?;
        if before.child("configuration") == after.child("configuration")
            || session.cluster()?.info()?.dc_has_log
        {
            return Ok(());
        }
        let reason =
            "The cluster cannot store a change at present, because too few nodes are here.";
        let configuration = |cib: &Element| client::live::with_empty_status(cib.clone());
        let is_repair = stonithd::core::repair::is_repair(before, &after);
        let is_allowed =
            self.force || (is_repair && session.cluster()?.info()?.membership.quorum.quorate);
        let decisions =
            pcs::without_quorum::decisions(&configuration(before), &configuration(&after));
        match is_repair || decisions.is_some() {
            true if !is_allowed => {
                let text =
                    format!("{reason} You can still apply this one to the nodes that are here.");
                Err(ActionError {
                    is_forceable: true,
                    code: ExitCode::Quorum,
                    ..ActionError::new(text)
                }
                .into())
            }
            true => {
                session.warn(Progress::Action(format!(
                    "Warning: {reason} This one holds only on the nodes that are here."
                )));
                Ok(())
            }
            false => {
                session.warn(Progress::Action(format!(
                    "Warning: {reason} Applying this one will probably fail."
                )));
                Ok(())
            }
        }
    }
}

/// Begins a dry run on the configuration of a new cluster.
fn new_cluster(nodes: &[String]) -> DryRun {
    let mut cib = cib::edit::empty();
    let section = cib.child_or_insert("configuration").child_or_insert("nodes");
    for (id, name) in (1_usize..).zip(nodes) {
        section.push(Element::new("node").with("id", id.to_string()).with("uname", name));
    }
    DryRun::on(cib)
}
