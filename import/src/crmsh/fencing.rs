//! Imports crmsh fence devices and fencing levels.

use pcs::nvset::Pairs;
use pcs::stonith::level::Target;

use super::objects::Object;
use super::resources::Primitive;
use super::words::pair;
use crate::plan::Plan;
use crate::remark::RemarkKind;
use crate::step::{NewResource, Step};

/// Pairs of old and new parameter names. An empty new name means that there is no equivalent.
type Renamed = &'static [(&'static str, &'static str)];

/// The cluster-glue plugins that have an equivalent fence agent, with that agent and the renamed
/// parameters.
const PLUGINS: &[(&str, &str, Renamed)] = &[
    (
        "external/ipmi",
        "fence_ipmilan",
        &[
            ("hostname", "pcmk_host_list"),
            ("ipaddr", "ip"),
            ("userid", "username"),
            ("passwd", "password"),
            ("passwd_method", ""),
            ("interface", ""),
        ],
    ),
    ("external/sbd", "fence_sbd", &[("sbd_device", "devices")]),
];

/// Returns the fence agent and parameters for a device. Returns `None` and adds a remark if the
/// device cannot be converted.
pub(super) fn device(
    agent: &str,
    primitive: &Primitive,
    plan: &mut Plan,
) -> Option<(String, Pairs)> {
    let Some((_, fence_agent, names)) = PLUGINS.iter().find(|(plugin, ..)| *plugin == agent) else {
        if agent.starts_with("fence_") {
            return Some((agent.to_owned(), primitive.params.clone()));
        }
        let text = format!(
            "'{}' uses the plugin {agent} of cluster-glue: create the device with a fence agent, see 'pcs stonith list'",
            primitive.id
        );
        plan.remark(RemarkKind::NotUnderstood, &primitive.place, text);
        plan.note_missing(&primitive.id, &primitive.place);
        return None;
    };
    let mut params = Pairs::new();
    for (name, value) in &primitive.params {
        match names.iter().find(|(old, _)| old == name) {
            Some(_)
                if ["interface=lan", "interface=lanplus", "passwd_method=param"]
                    .contains(&format!("{name}={value}").as_str()) => {}
            Some((_, "")) => {
                let text = format!("'{}': {fence_agent} has no {name}={value}", primitive.id);
                plan.remark(RemarkKind::NotUnderstood, &primitive.place, text);
            }
            Some((_, today)) => params.push(((*today).to_owned(), value.clone())),
            None => params.push((name.clone(), value.clone())),
        }
        if name == "interface" && value == "lanplus" {
            params.push(("lanplus".to_owned(), "1".to_owned()));
        }
    }
    if *fence_agent == "fence_sbd" && !params.iter().any(|(name, _)| name == "devices") {
        let device = NewResource::new(&primitive.id, "fence_sbd").parameter("devices", "DISK");
        let text = format!(
            "'{}' had its disks from SBD_DEVICE in /etc/sysconfig/sbd: {}",
            primitive.id,
            Step::CreateFenceDevice(device.parameters(params).into_request()).command_line()
        );
        plan.remark(RemarkKind::Todo, &primitive.place, text);
        plan.note_missing(&primitive.id, &primitive.place);
        return None;
    }
    let text =
        format!("'{}' uses {fence_agent} instead of the plugin {agent}: test it", primitive.id);
    plan.remark(RemarkKind::Differs, &primitive.place, text);
    Some(((*fence_agent).to_owned(), params))
}

/// Imports `fencing_topology [NODE:] f1,f2 f3 …`. In this example, level 1 is `f1` and `f2`, and
/// level 2 is `f3`.
pub(super) fn levels(object: &Object, plan: &mut Plan) {
    let mut target = Target::Pattern(".*".to_owned());
    let mut level = 0;
    for word in &object.words {
        if let Some(name) = word.strip_suffix(':') {
            let attribute =
                |(name, value): (&str, &str)| Target::Attribute(name.to_owned(), value.to_owned());
            target = match name.split_once(['=', ':']) {
                Some(("pattern", pattern)) => Target::Pattern(pattern.to_owned()),
                Some(("attr", text)) => {
                    let Some(pair) = pair(text) else {
                        let text = format!("'{word}' is no attribute with a value");
                        plan.remark(RemarkKind::NotUnderstood, &object.place, text);
                        return;
                    };
                    attribute(pair)
                }
                Some(pair) => attribute(pair),
                None => Target::Node(name.to_owned()),
            };
            level = 0;
            continue;
        }
        level += 1;
        let devices = word.split(',').map(str::to_owned).collect();
        plan.push(Step::AddFencingLevel { index: level, target: target.clone(), devices });
    }
    if level == 0 {
        plan.remark(RemarkKind::NotUnderstood, &object.place, "names no fence device");
    }
}
