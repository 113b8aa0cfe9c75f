//! `pcs stonith update-scsi-devices`: changes the disks of a storage fence device without
//! restarting resources.
//!
//! Normally, changing such a device unfences every node again and restarts the resources that
//! require unfencing. To avoid that, this command first unfences the nodes on the new disks and
//! updates their digest attributes.

use cib::Element;
use pcs::cluster::protocol::DisksToOpen;
use pcs::resource::update;
use pcs::stonith::disks::{AGENTS, DiskChange, PARAMETER};
use status::clock;
use wire::tools::AttributeRequest;
use wire::tools::attribute_request::Verb;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// The node attributes that record the device parameters used for unfencing: a digest of all
/// parameters, and a digest of the non-secret ones.
const DIGEST_ATTRIBUTES: [&str; 2] = ["#digests-all", "#digests-secure"];

pub(super) fn update(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--request-timeout", "--skip-offline"])?;
    let usage = || Failure::Usage { area: "stonith", command: "update-scsi-devices" };
    let (id, rest) = words.split_first().ok_or_else(usage)?;
    let wanted = DiskChange::read(rest).ok_or_else(usage)?;
    let cib = context.configuration()?;
    let device = device(&cib, id)?;
    let before = device.parameters.get(PARAMETER).map(String::as_str).unwrap_or_default();
    let changed = wanted.apply(before);
    if changed.all.is_empty() {
        return fail(format!("Fence device '{id}' needs at least one disk"));
    }
    let request = update::Request {
        id: id.clone(),
        parameters: vec![(PARAMETER.to_owned(), changed.all.join(","))],
        ..update::Request::default()
    };
    let after = context.read(|env| {
        update::update(env, &request)?;
        Ok(env.cib.clone())
    })?;
    let nodes: Vec<String> =
        unfenced(context, DIGEST_ATTRIBUTES[0])?.into_iter().map(|(node, _)| node).collect();
    let opened = match changed.new.as_slice() {
        [] => nodes,
        new => open(context, &device, &new.join(","), &nodes)?,
    };
    record_digests(context, &after, id, &opened)?;
    context.push(&cib, &after)
}

/// Finds the fence device `id`. Fails if it is disabled or does not fence through disks.
fn device(cib: &Element, id: &str) -> Cli<pengine::FenceDevice> {
    let (now, _) = clock::scheduler();
    let found = pengine::fence_devices(cib, now).into_iter().find(|device| device.id == id);
    let Some(device) = found else {
        return fail(match pcs::resource::find(cib, id) {
            Some(one) if pcs::resource::is_stonith(one) => format!(
                "Fence device '{id}' is disabled, so no node depends on it; change its disks with 'pcs stonith update \
                 {id} {PARAMETER}=...'"
            ),
            Some(_) => format!("'{id}' is not a fence device"),
            None => format!("Fence device '{id}' does not exist"),
        });
    };
    if !AGENTS.contains(&device.agent.as_str()) {
        return fail(format!(
            "Fence device '{id}' is of type '{}'; disks have only those of type {}",
            device.agent,
            AGENTS.map(|agent| format!("'{agent}'")).join(" and ")
        ));
    }
    Ok(device)
}

/// Returns each node that has been unfenced since it started, with its value of the digest
/// `attribute`.
fn unfenced(context: &mut Context, attribute: &str) -> Cli<Vec<(String, String)>> {
    let query = AttributeRequest {
        verb: Verb::Query.into(),
        name: attribute.to_owned(),
        node: "*".to_owned(),
        ..AttributeRequest::default()
    };
    let response = context.live()?.attributes(query).or_else(|error| fail(error.to_string()))?;
    let values = response.values.into_iter().filter(|one| !one.value.is_empty());
    Ok(values.map(|one| (one.node, one.value)).collect())
}

/// Gives nodes access to a fence device's new disks, and returns the nodes that now have access.
///
/// If a node is skipped because of `--skip-offline`, the cluster later unfences it and restarts its
/// resources. A node that is down is unfenced when it starts.
fn open(
    context: &mut Context,
    device: &pengine::FenceDevice,
    disks: &str,
    nodes: &[String],
) -> Cli<Vec<String>> {
    let request = |node: &String| {
        let mut parameters = device.on(node).parameters.clone();
        parameters.insert(PARAMETER.to_owned(), disks.to_owned());
        let (device, agent) = (device.id.clone(), device.agent.clone());
        DisksToOpen { device, agent, parameters, node: node.clone() }
    };
    let (requests, offline) =
        (nodes.iter().map(request).collect::<Vec<_>>(), hosts::offline(context));
    context.call(|session| session.open_disks(disks, &requests, offline))
}

/// Adds the parameter digests of the fence device `id` in the CIB `changed` to the unfencing
/// attributes of `nodes`. The old digests are kept, because the new configuration is pushed only
/// afterwards.
fn record_digests(context: &mut Context, changed: &Element, id: &str, nodes: &[String]) -> Cli {
    let (now, _) = clock::scheduler();
    let digests = pengine::unfencing_digests(changed, now, id);
    for attribute in DIGEST_ATTRIBUTES {
        for (node, value) in unfenced(context, attribute)? {
            let digests = digests.get(&node).filter(|_| nodes.contains(&node));
            let Some((all, open)) = digests else { continue };
            let new = if attribute == DIGEST_ATTRIBUTES[0] { all } else { open };
            if value.contains(new.as_str()) {
                continue;
            }
            let note = AttributeRequest {
                verb: Verb::Update.into(),
                name: attribute.to_owned(),
                value: format!("{value}{new},"),
                node,
                ..AttributeRequest::default()
            };
            let noted =
                context.live()?.attributes(note).or_else(|error| fail(error.to_string()))?;
            if noted.code != 0 {
                return fail(noted.message);
            }
        }
    }
    Ok(())
}
