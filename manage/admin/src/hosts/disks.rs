//! Changes the disks of a storage fence device without restarting resources.
//!
//! Normally, changing such a device unfences every node again and restarts the resources that
//! require unfencing. To avoid that, the nodes are first unfenced on the new disks, and their digest
//! attributes are updated.

use action::FenceDisksUpdate;
use cib::Element;
use model::ExitCode;
use pcs::cluster::protocol::DisksToOpen;
use pcs::resource::update;
use pcs::stonith::disks::{AGENTS, DiskChange, PARAMETER};
use status::clock;
use wire::tools::AttributeRequest;
use wire::tools::attribute_request::Verb;

use super::{DisksError, Offline};
use crate::{Error, Result, Session};

/// The node attributes that record the device parameters used for unfencing: a digest of all
/// parameters, and a digest of the non-secret ones.
const DIGEST_ATTRIBUTES: [&str; 2] = ["#digests-all", "#digests-secure"];

impl Session {
    /// Changes the disks of a fence device.
    ///
    /// If `offline` skips a node, the cluster later unfences it and restarts its resources. A node
    /// that is down is unfenced when it starts.
    pub(crate) fn update_disks(&mut self, request: &FenceDisksUpdate, offline: Offline) -> Result {
        let FenceDisksUpdate { device: id, set, add, remove } = request.clone();
        let before = self.configuration()?;
        let device = find_device(&before, &id)?;
        let former = device.parameters.get(PARAMETER).map(String::as_str).unwrap_or_default();
        let disks = DiskChange { set, add, remove }.apply(former);
        if disks.all.is_empty() {
            return Err(DisksError::NoDisk(id).into());
        }
        let parameters = vec![(PARAMETER.to_owned(), disks.all.join(","))];
        let update = update::Request { id, parameters, ..update::Request::default() };
        let (after, ()) = self.evaluate(before.clone(), |env| update::update(env, &update))?;
        if self.is_dry_run() {
            // A simulation would lack the new digests, and so show restarts that do not happen.
            return Ok(());
        }
        let mut nodes: Vec<String> =
            self.unfenced(DIGEST_ATTRIBUTES[0])?.into_iter().map(|(node, _)| node).collect();
        if !disks.new.is_empty() {
            let new = disks.new.join(",");
            let to_open = |node: &String| {
                let mut parameters = device.on(node).parameters.clone();
                parameters.insert(PARAMETER.to_owned(), new.clone());
                let (device, agent) = (device.id.clone(), device.agent.clone());
                DisksToOpen { device, agent, parameters, node: node.clone() }
            };
            nodes =
                self.open_disks(&new, &nodes.iter().map(to_open).collect::<Vec<_>>(), offline)?;
        }
        self.record_digests(&after, &device.id, &nodes)?;
        self.commit(&before, &after)
    }

    /// Returns each node that has been unfenced since it started, with its value of the digest
    /// `attribute`.
    fn unfenced(&mut self, attribute: &str) -> Result<Vec<(String, String)>> {
        let query = AttributeRequest {
            verb: Verb::Query.into(),
            name: attribute.to_owned(),
            node: "*".to_owned(),
            ..AttributeRequest::default()
        };
        let values = self.cluster()?.attributes(query)?.values.into_iter();
        Ok(values.filter(|one| !one.value.is_empty()).map(|one| (one.node, one.value)).collect())
    }

    /// Adds the parameter digests of the fence device `id` in the CIB `changed` to the unfencing
    /// attributes of `nodes`. The old digests are kept, because the new configuration is committed
    /// only afterwards.
    fn record_digests(&mut self, changed: &Element, id: &str, nodes: &[String]) -> Result {
        let digests = pengine::unfencing_digests(changed, clock::scheduler().0, id);
        for attribute in DIGEST_ATTRIBUTES {
            for (node, value) in self.unfenced(attribute)? {
                let digests = digests.get(&node).filter(|_| nodes.contains(&node));
                let Some((all, open)) = digests else { continue };
                let new = if attribute == DIGEST_ATTRIBUTES[0] { all } else { open };
                if value.contains(new.as_str()) {
                    continue;
                }
                let response = self.cluster()?.attributes(AttributeRequest {
                    verb: Verb::Update.into(),
                    name: attribute.to_owned(),
                    value: format!("{value}{new},"),
                    node,
                    ..AttributeRequest::default()
                })?;
                if response.code != 0 {
                    let code = ExitCode::from_code(response.code);
                    return Err(Error::Refused { message: response.message, code });
                }
            }
        }
        Ok(())
    }
}

/// Finds the fence device `id`. Fails if it is disabled or does not fence through disks.
fn find_device(cib: &Element, id: &str) -> Result<pengine::FenceDevice, DisksError> {
    let found =
        pengine::fence_devices(cib, clock::scheduler().0).into_iter().find(|one| one.id == id);
    let id = id.to_owned();
    match (found, pcs::resource::find(cib, &id).map(pcs::resource::is_stonith)) {
        (Some(device), _) if AGENTS.contains(&device.agent.as_str()) => Ok(device),
        (Some(device), _) => Err(DisksError::OtherAgent { id, agent: device.agent }),
        (None, Some(true)) => Err(DisksError::Disabled(id)),
        (None, Some(false)) => Err(DisksError::NotFenceDevice(id)),
        (None, None) => Err(DisksError::Unknown(id)),
    }
}
