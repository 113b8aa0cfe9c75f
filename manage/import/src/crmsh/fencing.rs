//! Imports crmsh fence devices and fencing levels.

use action::{Action, FenceLevelAdd};
use pcs::nvset::Pairs;

use super::objects::Object;
use super::resources::Primitive;
use super::words::pair;
use crate::plan::Plan;
use crate::service::milliseconds;
use crate::step::{NewResource, Step};

/// Pairs of old and new parameter names. An empty new name means that there is no equivalent.
type Renamed = &'static [(&'static str, &'static str)];

/// The cluster-glue plugins that have an equivalent fence agent, with that agent and the renamed
/// parameters.
const PLUGINS: &[(&str, &str, Renamed)] = &[(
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
)];

/// Returns the resource for a fence device, with its agent and parameters.
pub(super) fn device(agent: &str, primitive: &Primitive, plan: &mut Plan) -> NewResource {
    let Some((_, fence_agent, names)) = PLUGINS.iter().find(|(plugin, ..)| *plugin == agent) else {
        return unchanged_device(agent, primitive, plan);
    };
    let mut params = Pairs::new();
    for (name, value) in &primitive.params {
        match names.iter().find(|(old, _)| old == name) {
            Some(_)
                if ["interface=lan", "interface=lanplus", "passwd_method=param"]
                    .contains(&format!("{name}={value}").as_str()) => {}
            Some((_, "")) => {
                let text =
                    format!("'{}': {fence_agent} does not support {name}={value}", primitive.id);
                plan.not_understood(&primitive.place, text);
            }
            Some((_, today)) => params.push(((*today).to_owned(), value.clone())),
            None => params.push((name.clone(), value.clone())),
        }
        if name == "interface" && value == "lanplus" {
            params.push(("lanplus".to_owned(), "1".to_owned()));
        }
    }
    let text = format!(
        "'{}' uses {fence_agent} instead of the plugin {agent}; test the device",
        primitive.id
    );
    plan.differs(&primitive.place, text);
    NewResource::new(&primitive.id, *fence_agent).parameters(params)
}

/// Returns a device that keeps its fence agent or its plugin of cluster-glue.
fn unchanged_device(agent: &str, primitive: &Primitive, plan: &mut Plan) -> NewResource {
    let id = &primitive.id;
    let device = NewResource::new(id, agent).parameters(primitive.params.clone());
    if agent.starts_with("fence_") {
        return device;
    }
    let text = if agent == model::fence_agent::SBD_PLUGIN {
        format!(
            "'{id}' works only while sbd watches its disks on all nodes; keep sbd's settings, or \
             see 'pcs stonith sbd enable'"
        )
    } else {
        format!(
            "'{id}' needs the plugin {agent} of cluster-glue on all nodes; install it, and test \
             the device"
        )
    };
    plan.manual_step(&primitive.place, text);
    // The metadata of a plugin does not declare the plugin's own parameters.
    device.forced_if(primitive.params.iter().any(|(name, _)| !name.starts_with("pcmk_")))
}

/// Reports a step that turns fencing on if no step provides a fence device or a watchdog.
pub(super) fn report_missing_device(plan: &mut Plan) {
    let mut enabled_at = None;
    for planned in &plan.steps {
        match &planned.step {
            Step::Action { action: Action::ResourceCreate(create), .. }
                if create.fence_agent().is_some() =>
            {
                return;
            }
            Step::AddXml { element, .. }
                if element.descendants().any(|inner| inner.get("class") == Some("stonith")) =>
            {
                return;
            }
            Step::Action { action: Action::ClusterProperties(set), .. } => {
                let timeout = set.properties.get("stonith-watchdog-timeout");
                if timeout.is_some_and(|timeout| milliseconds(timeout, 1_000.0) != Some(0)) {
                    return;
                }
                if let Some(value) = set.properties.get("stonith-enabled") {
                    enabled_at = model::is_true(value).then(|| planned.place.clone());
                }
            }
            _ => {}
        }
    }
    if let Some(place) = enabled_at {
        let text = "fencing is on, but there is no fence device, so no resource would start; add \
            the device to the file, or set stonith-enabled=false there";
        plan.not_understood(&place, text);
    }
}

/// Imports `fencing_topology [NODE:] f1,f2 f3 …`. In this example, level 1 is `f1` and `f2`, and
/// level 2 is `f3`.
pub(super) fn levels(object: &Object, plan: &mut Plan) {
    let mut target = "regexp%.*".to_owned();
    let mut level = 0_u32;
    for word in &object.words {
        if let Some(name) = word.strip_suffix(':') {
            let attribute = |(name, value): (&str, &str)| format!("attrib%{name}={value}");
            target = match name.split_once(['=', ':']) {
                Some(("pattern", pattern)) => format!("regexp%{pattern}"),
                Some(("attr", text)) => {
                    let Some(pair) = pair(text) else {
                        let text = format!("expected ATTRIBUTE=VALUE, but found '{word}'");
                        plan.not_understood(&object.place, text);
                        return;
                    };
                    attribute(pair)
                }
                Some(pair) => attribute(pair),
                None if name.contains('%') => format!("node%{name}"),
                None => name.to_owned(),
            };
            level = 0;
            continue;
        }
        level += 1;
        let devices = word.split(',').map(str::to_owned).collect();
        plan.push(FenceLevelAdd { level: level.into(), target: target.clone(), devices, id: None });
    }
    if level == 0 {
        plan.not_understood(
            &object.place,
            "the fencing topology has a target without a fence device",
        );
    }
}
