//! Performs the actions that only edit the configuration.

use action::{Action, NodeMaintenance, NodeStandby, ResourceBan, ResourceClear, ResourceMove};
use pcs::resource::ban;
use pcs::{Environment, Outcome};

use super::error::ActionError;
use super::secrets;
use crate::progress::{ConfigWarning, Progress};
use crate::resource::{Lifetime, Location};
use crate::{Result, Session};

impl Session {
    /// Performs an action of the class `Edit`. The arms add what the configuration alone does not
    /// tell: the state of the cluster, of this host, and the time.
    pub(super) fn edit(&mut self, action: &Action, force: bool) -> Result {
        let plain = |env: &mut Environment<'_>| action.edit(env, force);
        match action {
            Action::NodeStandby(NodeStandby { node, all }) => {
                let node = self.nodes_with_resources(node, *all)?;
                self.change(|env| Action::from(NodeStandby::of(&node[..])).edit(env, force))
            }
            Action::NodeMaintenance(NodeMaintenance { node, all }) => {
                let node = self.nodes_with_resources(node, *all)?;
                self.change(|env| Action::from(NodeMaintenance::of(&node[..])).edit(env, force))
            }
            Action::NodeRenameInCib(rename) => {
                self.require_renamed_in_corosync(&rename.node, &rename.new_name, force)?;
                self.change(plain)
            }
            Action::ClusterProperties(set) => {
                let sbd = self.host().sbd_mode(&set.properties, self.is_live());
                self.change(|env| pcs::property::set(env, &set.properties, force, sbd))
            }
            Action::ClusterApply(apply) => self.apply_text(&apply.configuration),
            Action::ResourceCreate(create) => {
                self.change(plain)?;
                if create.fence_agent().is_some() {
                    return Ok(());
                }
                self.warn_of_node_address(&create.resource, &create.parameters)?;
                if self.is_live()
                    && let Some(warning) =
                        ConfigWarning::no_systemd(&create.resource, &create.agent)
                {
                    self.warn(Progress::Configuration(warning));
                }
                Ok(())
            }
            Action::ResourceUpdate(update) => {
                self.check_director_update(&update.resource, &update.parameters, force)?;
                self.change(plain)?;
                self.warn_of_node_address(&update.resource, &update.parameters)
            }
            Action::ResourceMove(request) => {
                let ResourceMove { resource, node, promoted, lifetime, .. } = request.clone();
                self.constrain(&ResourceBan { resource, node, promoted, lifetime }, ban::prefer)
            }
            Action::ResourceBan(request) => self.constrain(request, ban::ban),
            Action::ResourceClear(ResourceClear { resource, node, promoted, expired }) => {
                let now = expired.then(status::clock::now);
                self.change(|env| {
                    ban::clear(env, resource, node.as_deref(), *promoted, now.as_deref())
                })
            }
            Action::DirectorCreate(create) => self.create_director(create, force),
            Action::ServerAdd(add) => self.add_servers(&add.director, &add.server, force),
            Action::ServerRemove(remove) => self.remove_servers(&remove.director, &remove.server),
            Action::ServerDrain(drain) => self.drain_server(&drain.director, &drain.server, true),
            Action::ServerEnable(enable) => {
                self.drain_server(&enable.director, &enable.server, false)
            }
            Action::BoothCreate(create) => self.create_booth_resources(create, force),
            _ => self.change(plain),
        }
    }

    /// Applies the text of a desired configuration, in which a mask stands for a present secret.
    fn apply_text(&mut self, text: &str) -> Result {
        let mut wanted = crate::desired::parse(text)
            .map_err(|error| ActionError::field("configuration", format!("The text {error}")))?;
        if text.contains(model::secret::MASK) {
            secrets::restore_masked(&mut wanted, &self.cib()?)?;
        }
        self.apply_configuration(wanted).map(drop)
    }

    /// Creates the constraint of a ban or of a lasting move.
    fn constrain(
        &mut self,
        request: &ResourceBan,
        constrain: fn(&mut Environment<'_>, &ban::Request<'_>, &[String]) -> Outcome,
    ) -> Result {
        let &ResourceBan { ref resource, ref node, promoted, ref lifetime } = request;
        let active = match node {
            Some(_) => Vec::new(),
            None => {
                let cib = self.cib_with_histories(std::slice::from_ref(resource))?;
                Location::of(&cib, resource).into_sources(None, promoted)
            }
        };
        let Lifetime { until, invalid } = Lifetime::from_now(lifetime.as_deref());
        let (node, until, bad_lifetime) = (node.as_deref(), until.as_deref(), invalid.as_deref());
        let request = ban::Request { resource, node, promoted, until, bad_lifetime };
        self.change(|env| constrain(env, &request, &active))
    }
}
