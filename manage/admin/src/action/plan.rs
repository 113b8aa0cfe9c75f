//! Plans a list of actions in a dry run.

use cib::Element;
use cib::secrets::PrivateParameters;
use model::ExitCode;

use super::classes::Class;
use super::commands::Commands;
use super::error::ActionError;
use super::hosts::PlannedHosts;
use super::kinds::Action;
use super::{edit, effects, lookup, operate};
use crate::director::{AddressConflict, DirectorError};
use crate::plan::DryRun;
use crate::{Progress, Result, Session};

/// The state of planning one change.
#[derive(Debug, Default)]
pub(super) struct Planner {
    pub(super) force: bool,
    pub(super) private: PrivateParameters,
    pub(super) commands: Vec<String>,
    pub(super) effects: Vec<String>,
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
                    let result = self.add_future(session, action);
                    self.future = session.replace_dry_run(outer);
                    result
                }
                None => self.add(session, action),
            };
            result.map_err(|error| error.at_fields_of(action))?;
        }
        self.warn_of_devices(session, before.as_ref());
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

    /// Records the commands of an action, and returns it as it applies to the configuration.
    fn show(&mut self, session: &mut Session, action: &Action) -> Result<Action> {
        let copy = session.dry_run().and_then(|dry_run| dry_run.cib().cloned());
        let cib = match copy {
            Some(cib) => cib,
            None if action.class() == Class::Edit => session.cib()?,
            None => cib::edit::empty(),
        };
        let action = edit::resolve(action, &cib)?;
        let commands = Commands { cib: &cib, private: &self.private, force: self.force };
        self.commands.extend(commands.of(&action)?);
        Ok(action)
    }

    fn add(&mut self, session: &mut Session, action: &Action) -> Result {
        let action = &self.show(session, action)?;
        let has_cib = session.dry_run().is_some_and(|dry_run| dry_run.cib().is_some());
        match (action, action.class()) {
            (Action::ClusterSetup { name, nodes }, _) if session.has_cluster(name, nodes) => {
                self.effects.push(format!(
                    "The cluster {name} exists already, and is kept. It starts now and at each boot."
                ));
                self.future = (!has_cib).then(|| new_cluster(nodes));
                return Ok(());
            }
            (Action::ClusterSetup { nodes, .. }, _) => {
                session.plan_hosts(action, self.force, &mut self.hosts)?;
                self.future = Some(new_cluster(nodes));
            }
            (Action::ClusterImport { files, addresses, password }, _) if !has_cib => {
                let request =
                    operate::import_request(files, addresses, password.as_ref(), self.force)?;
                let plan = session.check_import_of_new_cluster(&request)?;
                session.report_remarks(&plan);
                self.effects.push("A new cluster is set up and started by these steps:".to_owned());
                self.effects.extend(plan.steps.iter().map(|step| step.command_line().to_string()));
            }
            (Action::NodeRemove { node }, _) if session.is_live() => {
                if session.plan_removal(action, self.force, &self.hosts)?.contains(node) {
                    self.effects.extend(effects::of_unreachable_removal(node));
                    return Ok(());
                }
                if !crate::hosts::node_names(&session.host().corosync_conf()?).contains(node) {
                    self.effects.push(effects::of_repeated_removal(node));
                    return Ok(());
                }
            }
            (_, Class::Edit) => {
                session.edit(action, self.force)?;
                let after = session.dry_run().and_then(|dry_run| dry_run.cib());
                let warnings = after.map(|after| lookup::overridden_options(action, after));
                for warning in warnings.unwrap_or_default() {
                    session.warn(Progress::Action(warning));
                }
            }
            (Action::NodeFence { .. } | Action::NodeConfirmOff { .. }, _) => {
                session.operate(action, self.force)?;
                self.effects.extend(effects::of(action, self.force));
                self.effects.extend(session.simulate_lack_of_quorum()?);
                return Ok(());
            }
            (_, Class::Operation) => session.operate(action, self.force)?,
            (_, Class::Hosts) => session.plan_hosts(action, self.force, &mut self.hosts)?,
        }
        self.effects.extend(effects::of(action, self.force));
        Ok(())
    }

    /// Plans an action that follows the setup of a cluster.
    fn add_future(&mut self, session: &mut Session, action: &Action) -> Result {
        let action = &self.show(session, action)?;
        match (action, action.class()) {
            (_, Class::Edit) => session.edit(action, self.force)?,
            (Action::ClusterImport { .. }, _) => session.operate(action, self.force)?,
            _ => {}
        }
        let mut effects = effects::of(action, self.force);
        if let Action::DirectorCreate { director, addresses, servers, .. } = action {
            self.check_virtual_addresses(addresses)?;
            let servers = servers.iter().filter_map(|server| server.split(',').next());
            effects.push(format!(
                "The balancer {director} takes {}, and sends its clients to {}.",
                addresses.join(", "),
                servers.collect::<Vec<_>>().join(", ")
            ));
        }
        if effects.is_empty() && !action.is_empty() {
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
