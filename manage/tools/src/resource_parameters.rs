//! The `crm_resource` commands that get, set and delete attributes, and that delete and restart
//! resources.

use std::fmt::Write as _;
use std::time::Instant;

use admin::resource::{ResourceError, RestartRequest, RestartScope, RestartTimeout};
use admin::{DEFAULT_WAIT_TIMEOUT, Error};
use cib::Element;
use cib::edit::{Request, Target};
use model::ExitCode;
use status::effective::{effective, expanded};

use super::answer::ToolOutput;
use super::frame::with_text;
use super::resource_call::{
    CommandOutput, Invocation, check_node_exists, fail, find, library_failure, operation_failed,
    session,
};
use super::resource_queries::locations;
use super::resource_relations;

/// Returns the element name of the attribute set that the options select, or `None` if they select
/// the attributes of the resource's own element.
fn kind(call: &Invocation) -> Option<&'static str> {
    match call.options.last_of(&["meta", "utilization", "element"]) {
        Some("meta") => Some("meta_attributes"),
        Some("utilization") => Some("utilization"),
        Some(_) => None,
        None => Some("instance_attributes"),
    }
}

/// Runs `--get-parameter`.
pub(super) fn get(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let name = call.options.value("get-parameter").unwrap_or_default().to_owned();
    let document = call.document()?;
    let element = call.element(&document)?;
    let id = call.resource()?;
    let value = match kind(call) {
        Some(kind) => effective(&document, &element, kind, &name),
        None => expanded(&document, &element).get(&name).map(str::to_owned),
    };
    let Some(value) = value else {
        return Ok(CommandOutput {
            stderr: format!("Attribute '{name}' not found for '{id}'\n"),
            ..CommandOutput::default()
        });
    };
    let mut item = with_text("item", &value);
    item.set("name", name);
    let list = Element::new("list").with("name", "attributes").with("count", "1").with_child(item);
    Ok(CommandOutput { text: format!("{value}\n"), xml: vec![list], ..CommandOutput::default() })
}

/// Runs `--get-property`, which reads an XML attribute of the resource element, such as `class` or
/// `type`.
pub(super) fn get_property(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let name = call.options.value("get-property").unwrap_or_default().to_owned();
    let document = call.document()?;
    let element = call.element(&document)?;
    match element.get(&name) {
        Some(value) => Ok(CommandOutput::text(format!("{value}\n"))),
        None => Err(fail(
            ExitCode::NoSuch,
            format!("'{}' has no property '{name}'", element.id().unwrap_or_default()),
        )),
    }
}

/// Returns the resources on which to change an attribute, and a note for the user.
///
/// For a clone or its child, a meta-attribute is changed where it is already set. A new one goes on
/// the clone, so that all instances get it. For a group, members that set the meta-attribute
/// themselves are changed too.
fn owners(
    call: &Invocation,
    document: &Element,
    resource: &str,
    (kind, name): (&str, &str),
    verb: &str,
) -> Result<(Vec<Element>, String), ToolOutput> {
    let element = call.element_by_id(document, resource)?;
    if kind != "meta_attributes" || call.options.has("force") {
        return Ok((vec![element], String::new()));
    }
    // Treat an error from `find_pair` as "present", because it means that several pairs match.
    let has = |one: &Element| !matches!(find_pair(call, one, kind, name), Ok(None));
    let id = element.id().unwrap_or_default();
    if pcs::resource::is_clone(&element) {
        let inner = element.children_named("primitive").find(|inner| has(inner));
        if let Some(inner) = inner {
            let remark = format!(
                "A value for '{name}' already exists in child '{}', performing {verb} on that instead of '{id}'\n",
                inner.id().unwrap_or_default()
            );
            return Ok((vec![inner.clone()], remark));
        }
    }
    let parent = pcs::resource::parent(document, id).filter(|one| pcs::resource::is_clone(one));
    if let Some(clone) = parent.filter(|_| !has(&element)) {
        let remark = format!(
            "Performing {verb} of '{name}' on '{}', the parent of '{resource}'\n",
            clone.id().unwrap_or_default()
        );
        return Ok((vec![clone.clone()], remark));
    }
    let members = element.children_named("primitive").filter(|_| element.name() == "group");
    let mut all: Vec<Element> = members.filter(|member| has(member)).cloned().collect();
    all.push(element);
    Ok((all, String::new()))
}

/// Finds the `nvpair` of an attribute, honoring `--set-name` and `--nvpair`.
///
/// # Errors
/// Returns an error if several pairs match.
fn find_pair<'a>(
    call: &Invocation,
    element: &'a Element,
    kind: &'a str,
    name: &str,
) -> Result<Option<&'a Element>, ToolOutput> {
    let set_name = call.options.value("set-name");
    let pair_id = call.options.value("nvpair");
    let pairs: Vec<(&Element, &Element)> = element
        .children_named(kind)
        .filter(|set| set_name.is_none_or(|wanted| set.id() == Some(wanted)))
        .flat_map(|set| set.children_named("nvpair").map(move |pair| (set, pair)))
        .filter(|(_, pair)| pair.get("name") == Some(name))
        .filter(|(_, pair)| pair_id.is_none_or(|wanted| pair.id() == Some(wanted)))
        .collect();
    match pairs.as_slice() {
        [] => Ok(None),
        [(_, pair)] => Ok(Some(pair)),
        several => {
            let mut out = format!("Multiple attributes match name={name}\n");
            for (_, pair) in several {
                let _infallible = writeln!(
                    out,
                    "  Value: {} \t(id={})",
                    pair.get("value").unwrap_or_default(),
                    pair.id().unwrap_or_default()
                );
            }
            let text = format!(
                "Error performing operation: {} (name one with --set-name or --nvpair)",
                ExitCode::Multiple
            );
            Err(ToolOutput { out, ..fail(ExitCode::Multiple, text) })
        }
    }
}

/// Runs `--set-parameter`.
pub(super) fn set(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let name = call.options.value("set-parameter").unwrap_or_default().to_owned();
    call.resource()?;
    let value = call.options.value("parameter-value").filter(|value| !value.is_empty());
    let Some(value) = value.map(str::to_owned) else {
        return Err(fail(ExitCode::Usage, "You need to supply a value with the -v option"));
    };
    let document = call.document()?;
    let Some(kind) = kind(call) else {
        return change_element(call, &document, &name, Some(value.as_str()));
    };
    let mut text = String::new();
    let mut settings = Element::new("resource-settings");
    let mut resources = vec![call.resource()?.to_owned()];
    let mut done = 0;
    while let Some(resource) = resources.get(done).cloned() {
        let (owners, remark) = owners(call, &document, &resource, (kind, &name), "update")?;
        text.push_str(&remark);
        for element in owners {
            let xml = setting(call, &element, (kind, &name), &value, &mut text)?;
            settings.push(xml.clone());
            let target = Target::Section("resources".to_owned());
            call.change(&Request::Modify { target, xml, allow_create: false })?;
        }
        if kind == "meta_attributes" && call.options.has("recursive") {
            let dependents = resource_relations::dependents(&document, &resource);
            let new: Vec<String> =
                dependents.into_iter().filter(|one| !resources.contains(one)).collect();
            resources.extend(new);
        }
        done += 1;
    }
    let text = if call.is_quiet() { String::new() } else { text };
    Ok(CommandOutput { text, xml: vec![settings], ..CommandOutput::default() })
}

/// Sets an attribute of the resource's own element, or deletes it if `value` is `None`.
fn change_element(
    call: &mut Invocation,
    document: &Element,
    name: &str,
    value: Option<&str>,
) -> Result<CommandOutput, ToolOutput> {
    let mut xml = call.element(document)?;
    // The request finds the element by its ID, so a new ID would replace another resource.
    if name == "id" {
        return Err(fail(ExitCode::Usage, "--element cannot change the id of a resource"));
    }
    let is_unchanged = xml.get(name) == value;
    let text = if let Some(value) = value {
        xml.set(name, value);
        format!("Set attribute: name={name} value={value}\n")
    } else {
        xml.unset(name);
        format!("Deleted attribute: {name}\n")
    };
    // Pacemaker raises the epoch of a file even if the element stays the same. A restricted user
    // may not.
    if !(is_unchanged && !call.is_live()? && call.change(&Request::Bump).is_ok()) {
        call.change(&Request::Replace { target: Target::Section("resources".to_owned()), xml })?;
    }
    Ok(CommandOutput::text(if call.is_quiet() { String::new() } else { text }))
}

/// Builds a resource's element with only the attribute to set, and appends a description of the
/// change to `text`.
fn setting(
    call: &Invocation,
    element: &Element,
    (kind, name): (&str, &str),
    value: &str,
    text: &mut String,
) -> Result<Element, ToolOutput> {
    let id = element.id().unwrap_or_default();
    let mut pair = Element::new("nvpair");
    let xml = if let Some(known) = find_pair(call, element, kind, name)? {
        pair.set("id", known.id().unwrap_or_default());
        let _infallible = write!(text, "Set '{id}' option: id={}", known.id().unwrap_or_default());
        let set = element
            .children_named(kind)
            .find(|set| set.children_named("nvpair").any(|pair| pair.id() == known.id()));
        let set = set.and_then(Element::id).unwrap_or_default().to_owned();
        if call.options.has("set-name") {
            let _infallible = write!(text, " set={set}");
        }
        Element::new(kind).with("id", set)
    } else {
        let set =
            call.options.value("set-name").map_or_else(|| format!("{id}-{kind}"), str::to_owned);
        let pair_id =
            call.options.value("nvpair").map_or_else(|| pair_id(&set, name), str::to_owned);
        let _infallible = write!(text, "Set '{id}' option: id={pair_id} set={set}");
        pair.set("id", pair_id);
        Element::new(kind).with("id", set)
    };
    let _infallible = writeln!(text, " name={name} value={value}");
    pair.set("name", name);
    pair.set("value", value);
    Ok(Element::new(element.name()).with("id", id).with_child(xml.with_child(pair)))
}

/// Builds the id of an `nvpair`, replacing invalid characters with underscores.
pub(super) fn pair_id(set: &str, name: &str) -> String {
    let allowed = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
    format!("{set}-{name}").chars().map(|c| if allowed(c) { c } else { '_' }).collect()
}

/// Runs `--delete-parameter`.
pub(super) fn delete(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let name = call.options.value("delete-parameter").unwrap_or_default().to_owned();
    call.resource()?;
    let document = call.document()?;
    let Some(kind) = kind(call) else { return change_element(call, &document, &name, None) };
    let (owners, mut text) = owners(call, &document, call.resource()?, (kind, &name), "delete")?;
    for element in owners {
        let Some(pair) = find_pair(call, &element, kind, &name)? else { continue };
        let id = pair.id().unwrap_or_default();
        call.change(&Request::Delete {
            target: Target::Section("resources".to_owned()),
            xml: Some(Element::new("nvpair").with("id", id)),
        })?;
        let owner = element.id().unwrap_or_default();
        let _infallible = writeln!(text, "Deleted '{owner}' option: id={id} name={name}");
    }
    Ok(CommandOutput::text(if call.is_quiet() { String::new() } else { text }))
}

/// Returns the selected resource after checking that `--resource-type` is given and matches its
/// element name.
fn element_with_type(call: &Invocation, document: &Element) -> Result<Element, ToolOutput> {
    let element = call.element(document)?;
    let Some(kind) = call.options.value("resource-type") else {
        return Err(fail(ExitCode::Usage, "You need to specify a resource type with -t"));
    };
    if kind == element.name() {
        return Ok(element);
    }
    Err(fail(
        ExitCode::NoSuch,
        format!("'{}' is a {}, not a {kind}", element.id().unwrap_or_default(), element.name()),
    ))
}

/// Runs `--set-property`, which sets an XML attribute of the resource element.
pub(super) fn set_property(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    call.resource()?;
    let document = call.document()?;
    let element = element_with_type(call, &document)?;
    let Some(value) = call.options.value("parameter-value").map(str::to_owned) else {
        return Err(fail(ExitCode::Usage, "You need to supply a value with the -v option"));
    };
    let name = call.options.value("set-property").unwrap_or_default().to_owned();
    let xml = Element::new(element.name())
        .with("id", element.id().unwrap_or_default())
        .with(&name, value);
    let target = Target::Section("resources".to_owned());
    call.change(&Request::Modify { target, xml, allow_create: false })?;
    Ok(CommandOutput::default())
}

/// Runs `--delete`. Succeeds if the resource does not exist.
pub(super) fn delete_resource(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    call.resource()?;
    let document = call.document()?;
    if call.options.has("resource-type") && find(&document, call.resource()?).is_none() {
        return Ok(CommandOutput::default());
    }
    let element = element_with_type(call, &document)?;
    let id = element.id().unwrap_or_default();
    call.change(&Request::Delete {
        target: Target::Section("resources".to_owned()),
        xml: Some(Element::new(element.name()).with("id", id)),
    })?;
    Ok(CommandOutput::default())
}

/// Returns the clone or bundle that is the resource or contains it.
fn replicated<'a>(document: &'a Element, element: &'a Element) -> Option<&'a Element> {
    std::iter::successors(Some(element), |inner| pcs::resource::parent(document, inner.id()?))
        .find(|outer| outer.name() == "bundle" || pcs::resource::is_clone(outer))
}

/// Returns the node to which a restart is limited. A resource without instances needs no limit.
///
/// Only a whole instance can be stopped on one node, so a part of an instance is refused.
fn restart_node(
    document: &Element,
    element: &Element,
    node: Option<String>,
) -> Result<Option<String>, ToolOutput> {
    let (Some(node), Some(whole)) = (node, replicated(document, element)) else { return Ok(None) };
    let is_instance =
        pcs::resource::is_clone(whole) && whole.children().any(|c| c.id() == element.id());
    if is_instance || whole.id() == element.id() {
        return Ok(Some(node));
    }
    let [part, whole] = [element, whole].map(|one| one.id().unwrap_or_default());
    let text = format!(
        "'{part}' cannot restart on only one node. Omit --node, or restart '{whole}' on the host"
    );
    Err(fail(ExitCode::Usage, text))
}

/// Runs `--restart`, which stops a resource with its dependents and starts it again. With `--node`,
/// the instances on other nodes keep running.
pub(super) fn restart(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let id = call.resource()?.to_owned();
    let limit = call.timeout()?.unwrap_or(DEFAULT_WAIT_TIMEOUT);
    let document = call.document()?;
    let element = call.element(&document)?;
    let resource = element.id().unwrap_or(&id).to_owned();
    let node = call.node().map(str::to_owned);
    if resource != id
        && node.is_none()
        && let Some(whole) = replicated(&document, &element).and_then(Element::id)
    {
        let text = format!("'{id}' is one instance. Restart '{whole}' with --node");
        return Err(fail(ExitCode::InvalidParam, text));
    }
    let place = node.as_ref().map_or_else(|| "anywhere".to_owned(), |node| format!("on {node}"));
    let not_active = format!("'{id}' is not running {place} and so cannot be restarted");
    let status = call.seen(&document)?.status;
    check_node_exists(&status, node.as_deref())?;
    let is_chosen = |place: &str| node.as_deref().is_none_or(|node| node == place);
    if !locations(&status, &id).iter().any(|place| is_chosen(place.node)) {
        return Err(operation_failed(ExitCode::NoSuch, &not_active));
    }
    if !call.is_live()? {
        return Err(fail(ExitCode::Usage, "--restart needs the running cluster, not a file"));
    }
    let (node, scope) = (restart_node(&document, &element, node)?, RestartScope::Parent);
    let timeout = Instant::now()
        .checked_add(limit)
        .map_or(RestartTimeout::PerStep(limit), RestartTimeout::Deadline);
    let request = RestartRequest { resource, node, scope, timeout };
    let Err(error) = session().restart_resource(&request) else {
        return Ok(CommandOutput::default());
    };
    let advice = format!("`crm_resource --why -r {id}` shows the reason");
    let text = match &error {
        Error::Resource(ResourceError::NotActive { .. }) => not_active,
        Error::Resource(ResourceError::NotStopped { .. }) => {
            format!("'{id}' could not be stopped; {advice}")
        }
        Error::Resource(ResourceError::NotRestarted { .. }) => {
            format!("'{id}' was stopped and did not start again; {advice}")
        }
        Error::Timeout => "the cluster was still busy when the timeout expired".to_owned(),
        _ => return Err(library_failure(&error)),
    };
    Err(fail(error.exit_code(), text))
}

#[cfg(test)]
mod tests {
    use super::super::testing::document;
    use super::{effective, find, pair_id, restart_node};

    #[test]
    fn only_a_whole_instance_restarts_on_one_node() {
        let mut document = document();
        let more = [
            "<clone id='C'><group id='CG'><primitive id='CG1'/></group></clone>",
            "<bundle id='box'><primitive id='inner'/></bundle>",
        ];
        let resources = document.child_or_insert("configuration").child_or_insert("resources");
        for text in more {
            resources.push(cib::parse(text).unwrap());
        }
        let limit = |id: &str| {
            let node = restart_node(&document, find(&document, id).unwrap(), Some("ser1".into()));
            node.ok().map(|node| node.is_some())
        };
        assert_eq!(["A", "G1"].map(limit), [Some(false); 2]);
        assert_eq!(["P", "PP", "CG", "box"].map(limit), [Some(true); 4]);
        assert_eq!(["CG1", "inner"].map(limit), [None; 2]);
    }

    #[test]
    fn meta_attributes_have_defaults_and_others_do_not() {
        let document = document();
        let value = |id, kind, name| effective(&document, find(&document, id).unwrap(), kind, name);
        assert_eq!(value("A", "instance_attributes", "fake").as_deref(), Some("x"));
        let meta = |id| value(id, "meta_attributes", "resource-stickiness");
        assert_eq!((meta("A").as_deref(), meta("B").as_deref()), (Some("5"), Some("1")));
        assert_eq!(value("PP", "meta_attributes", "promotable").as_deref(), Some("true"));
        assert_eq!(value("B", "instance_attributes", "fake"), None);
    }

    #[test]
    fn invalid_id_characters_are_replaced() {
        assert_eq!(pair_id("A-meta", "x#y z"), "A-meta-x_y_z");
    }
}
