//! Extracts the fence devices from a CIB, so that the fencer interprets them exactly as the
//! scheduler does.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{Score, WallTime};

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::plan::Options;
use crate::basics::role::Role;
use crate::constraints::apply;
use crate::constraints::constrained::Constrained;
use crate::read::{configuration, unpacked};
use crate::report::parameter_digests;
use crate::state::digest;

/// A configured fence device.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FenceDevice {
    /// The resource's id.
    pub id: String,
    /// The agent's name, like `fence_ipmilan`.
    pub agent: String,
    /// The device's parameters, including the `pcmk_*` parameters for the fencer.
    pub parameters: BTreeMap<String, String>,
    /// The device's parameters by node. A node has an entry only if rules make its parameters
    /// differ from `parameters`.
    pub parameters_by_node: BTreeMap<String, BTreeMap<String, String>>,
    /// The next time at which a date rule changes the parameters.
    pub valid_until: Option<WallTime>,
    /// The device's priority. Devices with a higher priority are tried first.
    pub priority: i64,
    /// The nodes that location constraints forbid from using the device.
    pub forbidden_on: BTreeSet<String>,
    /// `true` if the device has `provides=unfencing`: it cuts off storage or network access, and
    /// must restore it before resources start.
    pub unfences: bool,
}

impl FenceDevice {
    /// Returns this device with `parameters` set to the values that apply on `node`.
    pub fn on(&self, node: &str) -> Cow<'_, Self> {
        match self.parameters_by_node.get(node) {
            Some(own) => Cow::Owned(Self { parameters: own.clone(), ..self.clone() }),
            None => Cow::Borrowed(self),
        }
    }
}

/// Returns the fence devices that are not disabled, highest priority first.
pub fn read(document: &Element, now: WallTime) -> Vec<FenceDevice> {
    let is_device =
        |one: &Element| one.name() == "primitive" && one.get("class") == Some("stonith");
    let resources = document.at(&["configuration", "resources"]);
    let any_device = |one: &Element| is_device(one) || one.descendants().any(is_device);
    if !resources.is_some_and(any_device) {
        return Vec::new();
    }
    let mut own = document.clone();
    own.retain_children(|child| child.name() != "status");
    if let Some(resources) = own.at_mut(&["configuration", "resources"]) {
        resources.retain_children(|child| child.name() == "template" || any_device(child));
    }
    if let Some(constraints) = own.at_mut(&["configuration", "constraints"]) {
        constraints.retain_children(|child| child.name() == "rsc_location");
    }
    let all = apply::apply(configuration::unpack(&own, now, &Options::default()));
    let every = all.cluster.top.iter().flat_map(|top| all.cluster.family(*top));
    let mut devices: Vec<FenceDevice> = every
        .filter(|one| all.cluster[*one].is_primitive() && all.cluster[*one].fence_device)
        .filter(|one| unpacked::target_role(&all.cluster, *one) != Some(Role::Stopped))
        .map(|one| device(&all, one))
        .collect();
    // All instances of a cloned device count as one device.
    let mut seen = BTreeSet::new();
    devices.retain(|device| seen.insert(device.id.clone()));
    devices.sort_by_key(|device| std::cmp::Reverse(device.priority));
    devices
}

/// Returns the digests of `device` for each node, by node name. They are stored in the attributes
/// `#digests-all` and `#digests-secure` once the node has been unfenced with that device.
pub fn unfencing_digests(
    document: &Element,
    now: WallTime,
    device: &str,
) -> BTreeMap<String, (String, String)> {
    let mut cluster = configuration::unpack(document, now, &Options::default()).cluster;
    let mut found = BTreeMap::new();
    for node in (0..cluster.nodes.len()).map(NodeIx::at) {
        let Some(index) = parameter_digests::primitive(&cluster, device, node) else { continue };
        let digests = digest::of_device(&mut cluster, index, node);
        found.insert(cluster[node].name.clone(), (digests.all, digests.open));
    }
    found
}

fn device(all: &Constrained, index: ResourceIx) -> FenceDevice {
    let one = &all.cluster[index];
    let mut next_change = None;
    let mut parameters_on = |node: Option<NodeIx>| -> BTreeMap<String, String> {
        let pairs = all.cluster.parameters_at(index, node, &mut next_change);
        pairs.iter().map(|(name, value)| (name.clone(), value.clone())).collect()
    };
    let parameters = parameters_on(None);
    let nodes = (0..all.cluster.nodes.len()).map(NodeIx::at);
    let parameters_by_node = nodes
        .clone()
        .map(|node| (all.cluster[node].name.clone(), parameters_on(Some(node))))
        .filter(|(_, own)| *own != parameters)
        .collect();
    let is_forbidden = |node: &NodeIx| {
        !all.scores.allowed(index, *node) || all.scores.get(index, *node) == Score::MINUS_INFINITY
    };
    let id = one.xml.id().unwrap_or(&one.id);
    FenceDevice {
        id: id.to_owned(),
        agent: one.kind().to_owned(),
        parameters,
        parameters_by_node,
        valid_until: next_change.map(WallTime::from_secs),
        priority: one.priority,
        forbidden_on: nodes
            .filter(is_forbidden)
            .map(|node| all.cluster[node].name.clone())
            .collect(),
        unfences: one.meta.get("provides").is_some_and(|what| what == "unfencing"),
    }
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::{FenceDevice, read};

    fn devices(resources: &str, constraints: &str) -> Vec<FenceDevice> {
        let text = format!(
            "<cib><configuration><crm_config/><nodes><node id='1' uname='ser1'/><node id='2' uname='ser2'/>\
             </nodes><resources><primitive id='web' class='ocf' provider='pacemaker' type='Dummy'/>{resources}\
             </resources><constraints>{constraints}</constraints></configuration><status/></cib>"
        );
        read(&cib::parse(&text).unwrap(), WallTime::from_secs(0))
    }

    fn names(devices: &[FenceDevice]) -> Vec<&str> {
        devices.iter().map(|device| device.id.as_str()).collect()
    }

    #[test]
    fn a_device_has_its_parameters_and_the_nodes_that_may_not_use_it() {
        let found = devices(
            "<primitive id='f' class='stonith' type='fence_x'><instance_attributes id='i'>\
             <nvpair id='n' name='ip' value='10.0.0.1'/></instance_attributes></primitive>",
            "<rsc_location id='l' rsc='f' node='ser1' score='-INFINITY'/>\
             <rsc_location id='m' rsc='web' node='ser2' score='-INFINITY'/>",
        );
        assert_eq!(
            found,
            [FenceDevice {
                id: "f".into(),
                agent: "fence_x".into(),
                parameters: [("ip".into(), "10.0.0.1".into())].into(),
                forbidden_on: ["ser1".into()].into(),
                ..FenceDevice::default()
            }]
        );
    }

    #[test]
    fn rules_give_each_node_its_own_parameters() {
        let set = |node: &str| {
            format!(
                "<instance_attributes id='i{node}'><rule id='r{node}' score='1'><expression id='e{node}' \
                 attribute='#uname' operation='eq' value='{node}'/></rule>\
                 <nvpair id='n{node}' name='login' value='of-{node}'/></instance_attributes>"
            )
        };
        let sets = [set("ser1"), set("ser2")].concat();
        let found = devices(
            &format!("<primitive id='f' class='stonith' type='fence_x'>{sets}</primitive>"),
            "",
        );
        for node in ["ser1", "ser2"] {
            assert_eq!(found[0].on(node).parameters["login"], format!("of-{node}"));
        }
    }

    #[test]
    fn parameters_are_valid_until_a_rule_with_a_date_changes() {
        let found = devices(
            "<primitive id='f' class='stonith' type='fence_x'><instance_attributes id='i'><rule id='r' score='1'>\
             <date_expression id='d' operation='gt' start='1970-01-02 00:00:00Z'/></rule>\
             <nvpair id='n' name='login' value='new'/></instance_attributes></primitive>",
            "",
        );
        assert!(found[0].parameters.is_empty());
        assert_eq!(found[0].valid_until, Some(WallTime::from_secs(86_401)));
    }

    #[test]
    fn devices_are_sorted_by_priority_and_disabled_ones_are_omitted() {
        let device = |id: &str, meta: &str| {
            format!(
                "<primitive id='{id}' class='stonith' type='fence_x'><meta_attributes id='{id}-m'>{meta}\
                 </meta_attributes></primitive>"
            )
        };
        let found = devices(
            &[
                device("a", ""),
                device(
                    "b",
                    "<nvpair id='p' name='priority' value='5'/>\
                     <nvpair id='u' name='provides' value='unfencing'/>",
                ),
                device("c", "<nvpair id='t' name='target-role' value='Stopped'/>"),
            ]
            .concat(),
            "",
        );
        assert_eq!(names(&found), ["b", "a"]);
        assert!(found[0].unfences && !found[1].unfences);
        assert!(devices("", "").is_empty());
    }
}
