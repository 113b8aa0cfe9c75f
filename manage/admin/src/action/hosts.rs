//! Performs the actions that send requests to the pcsd of hosts.

use action::{Action, ClusterSetup, HostAuthenticate, NodeAdd, Options, QuorumDeviceUpdate};
use corosync_conf::Document;
use pcs::cluster::config::{self, ConfigUpdate};
use pcs::cluster::device::DeviceRequest;
use pcs::cluster::members;
use pcs::cluster::protocol::SUPERUSER;
use pcs::cluster::setup::NewNode;
use pcs::{Outcome, Report};

use super::error::ActionError;
use super::perform::{Done, Modifiers};
use crate::hosts::{
    AddNodeRequest, AuthRequest, DeviceChange, EnableSbdRequest, RemoveNodesRequest, SetupRequest,
    StartRequest, StopRequest, new_uuid,
};
use crate::plan::Nodes;
use crate::{Result, Session};

impl Session {
    /// Performs an action of the class `Hosts`.
    pub(super) fn operate_hosts(&mut self, action: &Action, modifiers: &Modifiers) -> Result<Done> {
        let &Modifiers { force, offline, wait } = modifiers;
        match action {
            Action::HostAuthenticate(auth) => self.authenticate(&auth_request(auth)?)?,
            Action::ClusterSetup(setup) => {
                drop(self.set_up_cluster(&setup_request(setup, modifiers))?)
            }
            Action::NodeAdd(add) => self.add_node(&add_request(add, modifiers))?,
            Action::NodeRemove(remove) => {
                self.remove_nodes(&RemoveNodesRequest {
                    nodes: remove.node.to_vec(),
                    force,
                    offline,
                })?;
            }
            Action::NodeRenameInCorosync(rename) => {
                self.rename_corosync_node(&rename.node, &rename.new_name, offline)?
            }
            Action::ClusterStart(start) => {
                self.start_cluster(&StartRequest {
                    target: target(&start.nodes, start.is_local),
                    wait,
                })?;
            }
            Action::ClusterStop(stop) => {
                self.stop_cluster(&StopRequest {
                    target: target(&stop.nodes, stop.is_local),
                    force,
                })?;
            }
            Action::ClusterEnable(enable) => {
                self.enable_cluster(&target(&enable.nodes, enable.is_local))?
            }
            Action::ClusterDisable(disable) => {
                self.disable_cluster(&target(&disable.nodes, disable.is_local))?
            }
            Action::ClusterDestroy(destroy) => {
                self.destroy_cluster(&target(&[], destroy.is_local), force)?
            }
            Action::ClusterSync(_) => drop(self.distribute_corosync_conf(offline)?),
            Action::ClusterReload(_) => return self.reload_corosync_conf().map(Done::Reloaded),
            Action::SbdEnable(enable) => {
                let (settings, skips_watchdog_check) =
                    (enable.settings(), enable.skip_watchdog_check);
                self.enable_sbd(&EnableSbdRequest {
                    settings,
                    force,
                    skips_watchdog_check,
                    offline,
                })?;
            }
            Action::SbdDisable(_) => self.disable_sbd(offline)?,
            _ => self.edit_corosync_conf(action, modifiers)?,
        }
        Ok(Done::Plain)
    }

    /// Performs an action that changes corosync.conf on all nodes.
    fn edit_corosync_conf(&mut self, action: &Action, modifiers: &Modifiers) -> Result {
        let &Modifiers { force, offline, .. } = modifiers;
        let result = match ConfEdit::of(action, force)? {
            ConfEdit::Options(edit) => self.change_corosync_conf(offline, edit),
            ConfEdit::Links(edit) => self.change_links(force, offline, edit),
            ConfEdit::Device(change) => self.change_quorum_device(&change, force, offline),
            ConfEdit::Name(name) => self.rename_cluster(name, force, offline),
        };
        result.map(drop)
    }

    /// Checks the values of an action that changes corosync.conf, without asking any host.
    pub(super) fn check_conf_edit(&self, action: &Action, force: bool) -> Result {
        let (edit, mut conf) =
            (ConfEdit::of(action, force)?, self.host().corosync_conf()?.document);
        self.validate(|reports| match edit {
            ConfEdit::Options(edit) | ConfEdit::Links(edit) => edit(&mut conf, reports),
            ConfEdit::Device(change) => change.apply(&mut conf, reports),
            ConfEdit::Name(_) => Ok(()),
        })
    }
}

type Edit<'a> = Box<dyn Fn(&mut Document, &mut Vec<Report>) -> Outcome + 'a>;

/// A change of corosync.conf, by the procedure that takes it to the nodes.
enum ConfEdit<'a> {
    Options(Edit<'a>),
    Links(Edit<'a>),
    Device(DeviceChange),
    Name(&'a str),
}

impl<'a> ConfEdit<'a> {
    fn of(action: &'a Action, force: bool) -> Result<Self> {
        let by_node = |addresses: &Options| addresses.iter().cloned().collect();
        Ok(match action {
            Action::ClusterRename(rename) => Self::Name(&rename.name),
            Action::UuidGenerate(_) => {
                let uuid = new_uuid()?;
                Self::Options(Box::new(move |conf, reports| {
                    config::set_uuid(conf, &uuid, force, reports)
                }))
            }
            Action::CorosyncUpdate(update) => {
                let all = [&update.transport, &update.compression, &update.crypto, &update.totem];
                let [transport, compression, crypto, totem] = all.map(Options::sorted);
                let update = ConfigUpdate { transport, compression, crypto, totem };
                Self::Options(Box::new(move |conf, reports| config::update(conf, &update, reports)))
            }
            Action::QuorumUpdate(update) => Self::Options(Box::new(|conf, reports| {
                config::update_quorum(conf, &update.options.sorted(), reports)
            })),
            Action::LinkAdd(add) => Self::Links(Box::new(move |conf, reports| {
                members::add_link(conf, &by_node(&add.addresses), &add.options.sorted(), reports)
            })),
            Action::LinkUpdate(update) => Self::Links(Box::new(move |conf, reports| {
                let (addresses, options) = (by_node(&update.addresses), update.options.sorted());
                members::update_link(conf, &update.link, &addresses, &options, reports)
            })),
            Action::LinkRemove(remove) => Self::Links(Box::new(|conf, reports| {
                members::remove_links(conf, &remove.link, reports)
            })),
            Action::QuorumDeviceAdd(add) => {
                let request =
                    device_request([&add.options, &add.model_options, &add.heuristics], force);
                Self::Device(DeviceChange::Add(DeviceRequest {
                    model: add.model.clone(),
                    ..request
                }))
            }
            Action::QuorumDeviceUpdate(QuorumDeviceUpdate {
                options,
                model_options,
                heuristics,
            }) => Self::Device(DeviceChange::Update(device_request(
                [options, model_options, heuristics],
                force,
            ))),
            Action::QuorumDeviceRemove(_) => Self::Device(DeviceChange::Remove),
            Action::HeuristicsRemove(_) => Self::Device(DeviceChange::RemoveHeuristics),
            _ => unreachable!("only an action of the class `Hosts` is passed here"),
        })
    }
}

fn target(nodes: &[String], is_local: bool) -> Nodes {
    match nodes {
        _ if is_local => Nodes::Local,
        [] => Nodes::All,
        nodes => Nodes::Named(nodes.to_vec()),
    }
}

fn device_request(all: [&Options; 3], force: bool) -> DeviceRequest {
    let [generic, options, heuristics] = all.map(Options::sorted);
    let heuristics = Some(heuristics).filter(|given| !given.is_empty());
    DeviceRequest { model: String::new(), generic, options, heuristics, force }
}

pub(super) fn auth_request(auth: &HostAuthenticate) -> Result<AuthRequest, ActionError> {
    let hosts = auth.all_hosts().into_iter().map(|host| match host.destinations() {
        Ok(destinations) => Ok((host.name, destinations)),
        Err(error) => Err(ActionError::field("address", error)),
    });
    let user = auth.user.clone().unwrap_or(SUPERUSER.to_owned());
    Ok(AuthRequest {
        hosts: hosts.collect::<Result<_, _>>()?,
        user,
        password: auth.password.clone(),
    })
}

pub(super) fn setup_request(setup: &ClusterSetup, modifiers: &Modifiers) -> SetupRequest {
    SetupRequest {
        setup: setup.settings(),
        without_uuid: setup.no_uuid,
        force: modifiers.force,
        overwrite: setup.overwrite,
        enable: !setup.no_enable,
        start: !setup.no_start,
        wait: modifiers.wait.filter(|_| !setup.no_start),
    }
}

pub(super) fn add_request(add: &NodeAdd, modifiers: &Modifiers) -> AddNodeRequest {
    AddNodeRequest {
        node: NewNode { name: add.node.clone(), addresses: add.addresses.clone() },
        arbitrator: add.arbitrator,
        watchdog: add.watchdog.clone(),
        disks: add.devices.clone(),
        skips_watchdog_check: add.skip_watchdog_check,
        force: modifiers.force,
        offline: modifiers.offline,
        enable: !add.no_enable,
        start: !add.no_start,
        wait: modifiers.wait.filter(|_| !add.no_start),
    }
}
