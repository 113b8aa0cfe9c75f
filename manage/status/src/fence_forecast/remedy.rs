//! Suggests a fix for a node that cannot be fenced.

use crate::problem::Remedy;
use cib::Element;
use pengine::FenceDevice;
use pengine::status::{NodeKind, Status};
use stonithd::core::Forecaster;
use stonithd::core::device::{configured_coverage, named};

use super::facts::FenceFacts;

/// A node that cannot be fenced, with the cluster information that is needed to suggest a fix.
pub(super) struct Situation<'a> {
    pub(super) cib: &'a Element,
    pub(super) status: &'a Status,
    pub(super) facts: &'a FenceFacts,
    pub(super) forecaster: &'a Forecaster,
    pub(super) target: &'a str,
    /// The members that remain after the loss of the target.
    pub(super) others: &'a [String],
}

/// Returns a suggested fix for a node that cannot be fenced. It is preceded by the cause, if the
/// fencer's own message does not name that.
pub(super) fn find(situation: &Situation<'_>) -> (Option<String>, Remedy) {
    let target = situation.target;
    let levels = situation.forecaster.levels_for(target);
    let is_usable =
        |id: &str| levels.as_ref().is_none_or(|all| all.concat().iter().any(|d| d == id));
    if let Some(id) = situation.disabled_devices().into_iter().find(|id| is_usable(id)) {
        let remedy = Remedy::run("Enable it", ["pcs", "stonith", "enable", id]);
        return (Some(format!("the fence device {id} is disabled")), remedy);
    }
    let devices = situation.forecaster.devices().iter().filter(|device| is_usable(&device.id));
    let (covering, unrelated): (Vec<_>, Vec<_>) = devices.partition(|one| situation.covers(one));
    if let Some(found) = covering.iter().find_map(|device| situation.for_device(device)) {
        return found;
    }
    let remedy = unrelated.iter().find_map(|device| situation.extended_list(device));
    let remedy = remedy.unwrap_or_else(|| match levels {
        Some(_) => Remedy::run(
            format!("Correct the levels of {target}"),
            ["pcs", "stonith", "level", "config"],
        ),
        None => Remedy::run(
            format!(
                "Create a device for {target}, or name it in pcmk_host_list or pcmk_host_map of \
                 the device that controls it"
            ),
            ["pcs", "stonith", "config"],
        ),
    });
    (None, remedy)
}

impl Situation<'_> {
    /// Returns the disabled devices whose parameters do not exclude the target.
    fn disabled_devices(&self) -> Vec<&str> {
        let now = crate::clock::scheduler().0;
        let enabled = pengine::fence_devices(self.cib, now);
        let devices =
            cib::resources::primitives(self.cib).filter(|p| p.get("class") == Some("stonith"));
        let may_cover = |element: &&Element| {
            let parameters = pengine::values(self.cib, element, "instance_attributes", now);
            let device = FenceDevice { parameters, ..FenceDevice::default() };
            configured_coverage(&device, self.target) != Some(false)
        };
        let ids = devices.filter(may_cover).filter_map(Element::id);
        ids.filter(|id| enabled.iter().all(|device| device.id != *id)).collect()
    }

    fn covers(&self, device: &FenceDevice) -> bool {
        let checked = self.facts.checks.get(&(device.id.clone(), self.target.to_owned()));
        configured_coverage(device, self.target).unwrap_or(checked != Some(&Ok(false)))
    }

    /// Suggests a fix for a fence device that is configured for the target node but cannot be used.
    fn for_device(&self, device: &FenceDevice) -> Option<(Option<String>, Remedy)> {
        let (id, target) = (device.id.as_str(), self.target);
        if self.others.iter().all(|member| device.forbidden_on.contains(member)) {
            return Some(self.for_ban(device));
        }
        let mut distrusted = self.facts.fencer.iter().flat_map(|fencer| &fencer.distrusted);
        let remedy = if distrusted.any(|one| one.device == id && one.node == target) {
            let advice = format!("Correct the name by which {id} knows {target}");
            Remedy::run(advice, ["pcs", "stonith", "config", id])
        } else if self.facts.missing_agents.iter().any(|(_, agent)| *agent == device.agent) {
            Remedy::manual(format!("Install {} on {}", device.agent, self.others.join(", ")))
        } else {
            self.facts.checks.get(&(id.to_owned(), target.to_owned()))?.as_ref().err()?;
            let advice = format!("Repair {id} or its parameters, then check it");
            Remedy::run(advice, ["stonith_admin", "--list", target])
        };
        Some((None, remedy))
    }

    fn for_ban(&self, device: &FenceDevice) -> (Option<String>, Remedy) {
        let id = device.id.as_str();
        let mut offline =
            self.status.nodes.iter().filter(|node| !node.online && node.kind == NodeKind::Member);
        let user =
            offline.find(|n| n.name != self.target && !device.forbidden_on.contains(&n.name));
        if let Some(node) = user {
            let remedy = Remedy::run("Start it", ["pcs", "cluster", "start", &node.name]);
            return (Some(format!("{} may use {id}, but is offline", node.name)), remedy);
        }
        let mut bans = self.status.bans.iter();
        let ban = bans.find(|ban| ban.resource == id && self.others.contains(&ban.node));
        let constraint = ban.and_then(|ban| {
            let mut all = self.cib.at(&["configuration", "constraints"])?.children();
            let is_ban = |element: &Element| element.id() == Some(ban.id.as_str());
            Some((all.find(|one| is_ban(one) || one.descendants().any(is_ban))?.id()?, &ban.node))
        });
        let remedy = match constraint {
            Some((constraint, node)) => Remedy::run(
                format!("Let {node} use it"),
                ["pcs", "constraint", "delete", constraint],
            ),
            None => Remedy::run("Allow it on another node", ["pcs", "resource", "explain", id]),
        };
        (None, remedy)
    }

    /// Returns the command that adds the target to the host list of a device.
    ///
    /// Returns `None` unless the device already controls several nodes and selects them by name.
    /// Any other device would switch off the wrong host.
    fn extended_list(&self, device: &FenceDevice) -> Option<Remedy> {
        let is_fixed = ["pcmk_host_map", "port", "plug", "pcmk_host_argument"]
            .into_iter()
            .any(|name| device.parameters.contains_key(name));
        let mut nodes = named(device);
        if is_fixed || nodes.len() < 2 {
            return None;
        }
        nodes.push(self.target.to_owned());
        let advice = format!("If {} controls {}, add it to the list", device.id, self.target);
        let list = format!("pcmk_host_list={}", nodes.join(" "));
        Some(Remedy::run(advice, ["pcs", "stonith", "update", &device.id, &list]))
    }
}
