//! Imports crmsh fence devices and fencing levels.

use super::objects::Object;
use super::resources::Primitive;
use crate::plan::{Command, Plan, RemarkKind};

type Pairs = Vec<(String, String)>;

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
        let command = Command::new("stonith create").words([&primitive.id, "fence_sbd"]);
        let text = format!(
            "'{}' had its disks from SBD_DEVICE in /etc/sysconfig/sbd: {}",
            primitive.id,
            command.word("devices=DISK").options(params).to_shell()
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
    let mut target = "regexp%.*".to_owned();
    let mut level = 0;
    for word in &object.words {
        if let Some(name) = word.strip_suffix(':') {
            target = match name.split_once(['=', ':']) {
                Some(("pattern", pattern)) => format!("regexp%{pattern}"),
                Some(("attr", pair)) => format!("attrib%{pair}"),
                Some((name, value)) => format!("attrib%{name}={value}"),
                None => name.to_owned(),
            };
            level = 0;
            continue;
        }
        level += 1;
        plan.push(
            Command::new("stonith level add")
                .words([level.to_string(), target.clone()])
                .words(word.split(',')),
        );
    }
    if level == 0 {
        plan.remark(RemarkKind::NotUnderstood, &object.place, "names no fence device");
    }
}
