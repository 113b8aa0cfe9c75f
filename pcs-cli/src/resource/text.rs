//! Formats resource configurations as text and as pcs commands.

use pcs::nvset::SetView;
use pcs::resource::config::{
    BundleView, CloneView, GroupView, OperationView, PrimitiveView, Resources,
};

use super::secrets::is_secret;
use crate::text::{indent, pair, quote, shown};

fn sets(title: &str, sets: &[SetView]) -> Vec<String> {
    let mut lines = Vec::new();
    for set in sets.iter().filter(|set| !set.nvpairs.is_empty() || set.rule.is_some()) {
        let options: Vec<String> = set.options.iter().map(|(k, v)| format!(" {k}={v}")).collect();
        // Trim the space before an empty ID. The attribute set that is synthesized for a legacy
        // `master` element has no ID.
        let id = format!(" {}", set.id);
        lines.push(format!("{title}:{}{}", id.trim_end(), options.concat()));
        lines
            .extend(set.nvpairs.iter().map(|pair| format!("  {}", shown(&pair.name, &pair.value))));
        if let Some(rule) = &set.rule {
            lines.extend(indent(rule.lines(false)));
        }
    }
    lines
}

fn operation(operation: &OperationView) -> Vec<String> {
    let mut lines = vec![format!("{}: {}", operation.name, operation.id)];
    if let Some(description) = &operation.description {
        lines.push(format!("  Description: {description}"));
    }
    let yes = |value: bool| if value { "1" } else { "0" }.to_owned();
    let mut words = vec![shown("interval", &operation.interval)];
    for (name, value) in [
        ("interval-origin", operation.interval_origin.clone()),
        ("start-delay", operation.start_delay.clone()),
        ("timeout", operation.timeout.clone()),
        ("enabled", operation.enabled.map(yes)),
        ("record-pending", operation.record_pending.map(yes)),
        ("role", operation.role.clone()),
        ("on-fail", operation.on_fail.clone()),
    ] {
        if let Some(value) = value {
            words.push(shown(name, &value));
        }
    }
    for set in &operation.instance_attributes {
        words.extend(set.nvpairs.iter().map(|pair| shown(&pair.name, &pair.value)));
    }
    lines.push(format!("  {}", words.join(" ")));
    lines.extend(indent(sets("Meta Attributes", &operation.meta_attributes)));
    lines
}

fn description(text: Option<&String>) -> Vec<String> {
    text.map(|text| format!("Description: {text}")).into_iter().collect()
}

/// Formats a primitive as text.
pub(crate) fn primitive(view: &PrimitiveView, all: &Resources) -> Vec<String> {
    let agent = &view.agent_name;
    let provider =
        agent.provider.as_ref().map(|provider| format!(" provider={provider}")).unwrap_or_default();
    let mut lines = vec![format!(
        "Resource: {} (class={}{provider} type={})",
        view.id, agent.standard, agent.kind
    )];
    let mut inner = description(view.description.as_ref());
    for set in &view.instance_attributes {
        let (secret, mut open) = (set.clone(), set.clone());
        open.nvpairs.retain(|pair| !is_secret(pair));
        let secret: Vec<String> = (secret.nvpairs.iter().filter(|pair| is_secret(pair)))
            .map(|pair| match all.secrets.get(&(view.id.clone(), pair.name.clone())) {
                Some(value) => format!("    {}", shown(&pair.name, value)),
                None => format!("    {}", pair.name),
            })
            .collect();
        let lines = sets("Attributes", std::slice::from_ref(&open));
        if lines.is_empty() && !secret.is_empty() {
            inner.push(format!("Attributes: {}", set.id));
        }
        inner.extend(lines);
        if !secret.is_empty() {
            inner.push("  Secret Attributes:".to_owned());
            inner.extend(secret);
        }
    }
    inner.extend(sets("Meta Attributes", &view.meta_attributes));
    inner.extend(sets("Utilization", &view.utilization));
    if !view.operations.is_empty() {
        inner.push("Operations:".to_owned());
        for one in &view.operations {
            inner.extend(indent(operation(one)));
        }
    }
    lines.extend(indent(inner));
    lines
}

fn group(view: &GroupView, all: &Resources) -> Vec<String> {
    let mut lines = vec![format!("Group: {}", view.id)];
    let mut inner = description(view.description.as_ref());
    inner.extend(sets("Attributes", &view.instance_attributes));
    inner.extend(sets("Meta Attributes", &view.meta_attributes));
    for id in &view.member_ids {
        inner.extend(member(id, all));
    }
    lines.extend(indent(inner));
    lines
}

fn clone(view: &CloneView, all: &Resources) -> Vec<String> {
    let mut lines = vec![format!("Clone: {}", view.id)];
    let mut inner = description(view.description.as_ref());
    inner.extend(sets("Attributes", &view.instance_attributes));
    inner.extend(sets("Meta Attributes", &view.meta_attributes));
    inner.extend(member(&view.member_id, all));
    lines.extend(indent(inner));
    lines
}

fn member(id: &str, all: &Resources) -> Vec<String> {
    if let Some(view) = all.primitives.iter().find(|p| p.id == id) {
        return primitive(view, all);
    }
    all.groups.iter().find(|g| g.id == id).map(|view| group(view, all)).unwrap_or_default()
}

fn capitalised(text: &str) -> String {
    let mut characters = text.chars();
    characters
        .next()
        .map(|first| format!("{}{}", first.to_uppercase(), characters.as_str()))
        .unwrap_or_default()
}

type Options = Vec<(&'static str, String)>;

fn container_options(view: &BundleView) -> Options {
    let Some(container) = &view.container_options else { return Vec::new() };
    let number = |n: Option<u64>| n.map(|n| n.to_string());
    [
        ("image", Some(container.image.clone())),
        ("replicas", number(container.replicas)),
        ("replicas-per-host", number(container.replicas_per_host)),
        ("promoted-max", number(container.promoted_max)),
        ("run-command", container.run_command.clone()),
        ("network", container.network.clone()),
        ("options", container.options.clone()),
    ]
    .into_iter()
    .filter_map(|(name, value)| Some((name, value?)))
    .collect()
}

fn network_options(view: &BundleView) -> Options {
    let Some(network) = &view.network else { return Vec::new() };
    [
        ("ip-range-start", network.ip_range_start.clone()),
        ("control-port", network.control_port.map(|n| n.to_string())),
        ("host-interface", network.host_interface.clone()),
        ("host-netmask", network.host_netmask.map(|n| n.to_string())),
        ("add-host", network.add_host.map(|yes| yes.to_string())),
    ]
    .into_iter()
    .filter_map(|(name, value)| Some((name, value?)))
    .collect()
}

fn port_options(view: &BundleView) -> Vec<(String, Options)> {
    view.port_mappings
        .iter()
        .map(|port| {
            let options = [
                ("port", port.port.map(|n| n.to_string())),
                ("internal-port", port.internal_port.map(|n| n.to_string())),
                ("range", port.range.clone()),
            ]
            .into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
            .collect();
            (port.id.clone(), options)
        })
        .collect()
}

fn storage_options(view: &BundleView) -> Vec<(String, Options)> {
    view.storage_mappings
        .iter()
        .map(|storage| {
            let options = [
                ("source-dir", storage.source_dir.clone()),
                ("source-dir-root", storage.source_dir_root.clone()),
                ("target-dir", Some(storage.target_dir.clone())),
                ("options", storage.options.clone()),
            ]
            .into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
            .collect();
            (storage.id.clone(), options)
        })
        .collect()
}

fn display_options(options: &Options) -> String {
    let words: Vec<String> = options.iter().map(|(name, value)| shown(name, value)).collect();
    words.join(" ")
}

fn shell_options(options: &Options) -> String {
    let words: Vec<String> = options.iter().map(|(name, value)| pair(name, value)).collect();
    words.join(" ")
}

fn bundle(view: &BundleView, all: &Resources) -> Vec<String> {
    let mut lines = vec![format!("Bundle: {}", view.id)];
    let mut inner = description(view.description.as_ref());
    if let Some(kind) = &view.container_type {
        inner.push(format!("{}: {}", capitalised(kind), display_options(&container_options(view))));
    }
    let network = network_options(view);
    if !network.is_empty() {
        inner.push(format!("Network: {}", display_options(&network)));
    }
    for (title, mappings) in
        [("Port Mapping:", port_options(view)), ("Storage Mapping:", storage_options(view))]
    {
        if !mappings.is_empty() {
            inner.push(title.to_owned());
            for (id, options) in mappings {
                inner.push(format!("  {} ({id})", display_options(&options)));
            }
        }
    }
    inner.extend(sets("Attributes", &view.instance_attributes));
    inner.extend(sets("Meta Attributes", &view.meta_attributes));
    if let Some(id) = &view.member_id {
        inner.extend(member(id, all));
    }
    lines.extend(indent(inner));
    lines
}

/// Formats resources in this order: primitives, groups, clones, bundles. A nested resource is also
/// listed on its own if its id is in `requested_ids`.
pub(crate) fn text(shown: &Resources, all: &Resources, requested_ids: &[String]) -> Vec<String> {
    let inside: Vec<&String> = shown
        .groups
        .iter()
        .flat_map(|g| &g.member_ids)
        .chain(shown.clones.iter().map(|c| &c.member_id))
        .chain(shown.bundles.iter().filter_map(|b| b.member_id.as_ref()))
        .collect();
    let is_shown_alone = |id: &String| !inside.contains(&id) || requested_ids.contains(id);
    let mut lines = Vec::new();
    for view in shown.primitives.iter().filter(|p| is_shown_alone(&p.id)) {
        lines.extend(primitive(view, all));
    }
    for view in shown.groups.iter().filter(|g| is_shown_alone(&g.id)) {
        lines.extend(group(view, all));
    }
    for view in &shown.clones {
        lines.extend(clone(view, all));
    }
    for view in &shown.bundles {
        lines.extend(bundle(view, all));
    }
    lines
}

fn pairs(sets: &[SetView]) -> Vec<String> {
    sets.first()
        .map(|set| set.nvpairs.iter().map(|p| pair(&p.name, &p.value)).collect())
        .unwrap_or_default()
}

/// Joins lines with shell line continuations.
fn joined(lines: &[String]) -> String {
    lines.join(" \\\n")
}

fn operation_words(operation: &OperationView) -> String {
    let yes = |value: bool| if value { "1" } else { "0" }.to_owned();
    let mut words = vec![quote(&operation.name), pair("interval", &operation.interval)];
    for (name, value) in [
        ("description", operation.description.clone()),
        ("id", Some(operation.id.clone())),
        ("start-delay", operation.start_delay.clone()),
        ("interval-origin", operation.interval_origin.clone()),
        ("timeout", operation.timeout.clone()),
        ("enabled", operation.enabled.map(yes)),
        ("record-pending", operation.record_pending.map(yes)),
        ("role", operation.role.clone()),
        ("on-fail", operation.on_fail.clone()),
    ] {
        if let Some(value) = value {
            words.push(pair(name, &value));
        }
    }
    words.extend(pairs(&operation.instance_attributes));
    words.join(" ")
}

fn primitive_command(view: &PrimitiveView, bundle: Option<&str>) -> Vec<String> {
    let stonith = view.agent_name.is_stonith();
    let (area, agent) = if stonith {
        ("stonith", view.agent_name.kind.clone())
    } else {
        ("resource", view.agent_name.to_string())
    };
    let mut lines = vec![format!(
        "pcs {area} create --no-default-ops --force -- {} {}",
        quote(&view.id),
        quote(&agent)
    )];
    let parameters = pairs(&view.instance_attributes);
    if !parameters.is_empty() {
        lines.push(format!("  {}", parameters.join(" ")));
    }
    if !view.operations.is_empty() {
        lines.push("  op".to_owned());
        lines.extend(view.operations.iter().map(|o| format!("    {}", operation_words(o))));
    }
    let meta = pairs(&view.meta_attributes);
    if !meta.is_empty() {
        lines.push(format!("  meta {}", meta.join(" ")));
    }
    if let Some(bundle) = bundle {
        lines.push(format!("  bundle {}", quote(bundle)));
    }
    let mut commands = vec![joined(&lines)];
    let utilization = pairs(&view.utilization);
    if !utilization.is_empty() {
        commands.push(joined(&[
            format!("pcs resource utilization {}", quote(&view.id)),
            format!("  {}", utilization.join(" ")),
        ]));
    }
    commands
}

fn bundle_command(view: &BundleView) -> String {
    let mut lines = vec![format!("pcs resource bundle create {}", quote(&view.id))];
    if let Some(kind) = &view.container_type {
        lines.push(format!("  container {}", quote(kind)));
        lines.push(format!("    {}", shell_options(&container_options(view))));
    }
    let network = network_options(view);
    if !network.is_empty() {
        lines.push(format!("  network {}", shell_options(&network)));
    }
    for (keyword, mappings) in
        [("port-map", port_options(view)), ("storage-map", storage_options(view))]
    {
        for (id, mut options) in mappings {
            // Omit ids that pcs would generate anyway.
            if !id.starts_with(&format!("{}-{keyword}", view.id)) {
                options.push(("id", id));
            }
            lines.push(format!("  {keyword} {}", shell_options(&options)));
        }
    }
    let meta = pairs(&view.meta_attributes);
    if !meta.is_empty() {
        lines.push(format!("  meta {}", meta.join(" ")));
    }
    joined(&lines)
}

/// Returns the command that sets an element's description, if it has one.
fn description_command(id: &str, text: Option<&String>) -> Option<String> {
    let text = text.filter(|text| !text.is_empty())?;
    Some(format!("pcs cib element description {} {}", quote(id), quote(text)))
}

/// Returns the commands that recreate the resources.
pub(crate) fn commands(shown: &Resources) -> Vec<String> {
    let mut commands = commands_for_resources(shown);
    // Descriptions come last, because the elements must exist first.
    let described = (shown.bundles.iter().map(|view| (&view.id, &view.description)))
        .chain(shown.primitives.iter().map(|view| (&view.id, &view.description)))
        .chain(shown.groups.iter().map(|view| (&view.id, &view.description)))
        .chain(shown.clones.iter().map(|view| (&view.id, &view.description)));
    commands.extend(described.filter_map(|(id, text)| description_command(id, text.as_ref())));
    commands
}

fn commands_for_resources(shown: &Resources) -> Vec<String> {
    let mut commands = Vec::new();
    let bundled = |id: &str| shown.bundles.iter().find(|b| b.member_id.as_deref() == Some(id));
    for view in &shown.bundles {
        commands.push(bundle_command(view));
        let inside = view.member_id.as_deref();
        if let Some(member) = shown.primitives.iter().find(|p| Some(p.id.as_str()) == inside) {
            commands.extend(primitive_command(member, Some(&view.id)));
        }
    }
    for view in shown.primitives.iter().filter(|p| bundled(&p.id).is_none()) {
        commands.extend(primitive_command(view, None));
    }
    for view in &shown.groups {
        let members: Vec<String> = view.member_ids.iter().map(|id| quote(id)).collect();
        commands.push(joined(&[
            format!("pcs resource group add {}", quote(&view.id)),
            format!("  {}", members.join(" ")),
        ]));
        let meta = pairs(&view.meta_attributes);
        if !meta.is_empty() {
            commands.push(joined(&[
                format!("pcs resource meta {}", quote(&view.id)),
                format!("  {}", meta.join(" ")),
            ]));
        }
    }
    for view in &shown.clones {
        let mut lines =
            vec![format!("pcs resource clone {} {}", quote(&view.member_id), quote(&view.id))];
        let meta = pairs(&view.meta_attributes);
        if !meta.is_empty() {
            lines.push(format!("  meta {}", meta.join(" ")));
        }
        commands.push(joined(&lines));
    }
    commands
}
