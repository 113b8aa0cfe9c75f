//! Creates resources and fence devices, optionally inside a group, clone or bundle.

use cib::Element;

use super::ValidationSubject;
use super::clone::Member;
use super::group::{self, InsertPosition};
use crate::agent::AgentName;
use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::metadata::{AgentMetadata, OptionClass};
use crate::nvset::{self, Pairs};
use crate::operations;
use crate::report::{Failed, Outcome};
use crate::shared_storage;

/// The settings of a new resource.
#[derive(Clone, Debug, Default)]
pub struct Request {
    pub id: String,
    /// The agent name as given by the user.
    pub agent: String,
    /// The instance attributes.
    pub parameters: Pairs,
    pub meta: Pairs,
    pub operations: Vec<Pairs>,
    /// The parent of the new resource.
    pub target: Target,
    /// `true` to set `target-role=Stopped`.
    pub disabled: bool,
    /// `true` to omit the agent's recommended operations, except monitors.
    pub no_advised_operations: bool,
    /// `true` if a failed validation by the agent is an error rather than a warning.
    pub agent_validation: bool,
    /// `true` to turn errors that `--force` can override into warnings.
    pub force: bool,
}

/// The parent of a new resource.
#[derive(Clone, Debug, Default)]
pub enum Target {
    /// No parent.
    #[default]
    Alone,
    /// A group, which is created if necessary.
    Group {
        group: String,
        /// The position in the group.
        place: InsertPosition,
    },
    /// A new clone.
    Clone {
        /// The id of the clone, or `None` to generate one.
        id: Option<String>,
        /// The meta attributes of the clone.
        meta: Pairs,
    },
    /// An existing bundle.
    Bundle { bundle: String },
}

/// Creates a resource other than a fence device.
pub fn create(env: &mut Environment<'_>, request: &Request) -> Outcome {
    let agent = env.find_agent(&request.agent)?;
    if agent.is_stonith() {
        env.error(Message::UseStonithCreate);
        return Err(Failed::Reported);
    }
    create_primitive(env, request, &agent)
}

/// Creates a fence device.
pub fn create_stonith(env: &mut Environment<'_>, request: &Request) -> Outcome {
    let agent = fence_agent(env, &request.agent)?;
    create_primitive(env, request, &agent)
}

fn fence_agent(env: &mut Environment<'_>, name: &str) -> Outcome<AgentName> {
    if name.contains(':') {
        env.error(Message::InvalidStonithAgentName { name: name.into() });
        return Err(Failed::Reported);
    }
    Ok(AgentName::stonith(name))
}

/// Creates the connection resource of a remote node.
pub(crate) fn create_remote(
    env: &mut Environment<'_>,
    name: &str,
    address: &str,
    request: &Request,
) -> Outcome {
    let agent = AgentName {
        standard: "ocf".into(),
        provider: Some("pacemaker".into()),
        kind: "remote".into(),
    };
    let mut metadata = env.load_agent(&agent, request.force);
    if env.has_errors() {
        return Err(Failed::Reported);
    }
    env.check_operations(&request.operations, metadata.as_ref(), request.force);
    if let Some(metadata) = &mut metadata {
        // Reject the `server` option, because the address is given as a separate argument.
        metadata.parameters.retain(|parameter| parameter.name != "server");
        if nvset::get(&request.parameters, "server").is_some() {
            let known: Vec<&str> = metadata.parameters.iter().map(|p| p.name.as_str()).collect();
            env.check_names(["server"], &known, "resource", None);
        } else {
            check_parameters(env, &agent, metadata, request);
        }
    }
    warn_unknown_meta(env, &request.meta, "Resource");
    env.check_remote_token(&request.meta);
    env.checked()?;
    let mut request = request.clone();
    name.clone_into(&mut request.id);
    request.parameters.push(("server".into(), address.into()));
    let operations = all_operations(env, &request, &agent, metadata.as_ref());
    let primitive = build(env, &request, &agent, metadata.as_ref(), &operations);
    place(env, &request, primitive)
}

fn create_primitive(env: &mut Environment<'_>, request: &Request, agent: &AgentName) -> Outcome {
    let metadata = env.load_agent(agent, request.force);
    if env.has_errors() {
        return Err(Failed::Reported);
    }
    if let Target::Clone { meta, .. } = &request.target {
        super::clone::check_agent(env, agent, meta, Member::default(), request.force);
    }
    env.checked()?;
    env.require_schema_for(&request.operations, Message::CibUpgraded);
    check_node(env, request, agent);
    env.checked()?;
    check_target(env, request)?;
    let what = if agent.is_stonith() { "stonith name" } else { "resource name" };
    if ids::exists(&env.cib, &request.id) {
        return Err(Failed::because(Message::IdAlreadyExists { id: request.id.clone() }));
    }
    if let Some(message) = ids::check(&request.id, what) {
        return Err(Failed::because(message));
    }
    if let Target::Clone { meta, .. } = &request.target
        && !meta.is_empty()
    {
        env.warn(Message::MetaNotValidated { kinds: vec!["clone".into()] });
    }
    env.check_operations(&request.operations, metadata.as_ref(), request.force);
    let ids: Vec<&str> =
        request.operations.iter().filter_map(|operation| nvset::get(operation, "id")).collect();
    env.checked()?;
    for (n, id) in ids.iter().enumerate() {
        if *id == request.id || ids[..n].contains(id) || ids::exists(&env.cib, id) {
            return Err(Failed::because(Message::IdAlreadyExists { id: (*id).to_owned() }));
        }
    }
    let operations = all_operations(env, request, agent, metadata.as_ref());
    if let Some(metadata) = &metadata {
        check_parameters(env, agent, metadata, request);
    }
    let meta = meta_to_check(&request.meta, matches!(request.target, Target::Bundle { .. }));
    warn_unknown_meta(env, &meta, if agent.is_stonith() { "Stonith" } else { "Resource" });
    env.check_remote_token(&meta);
    env.checked()?;
    let primitive = build(env, request, agent, metadata.as_ref(), &operations);
    place(env, request, primitive)?;
    env.checked()
}

/// Checks that the requested agent exists and supports the requested clone options.
pub fn check_agent(env: &mut Environment<'_>, request: &Request, stonith: bool) -> Outcome {
    let agent = match stonith {
        true => fence_agent(env, &request.agent)?,
        false => env.find_agent(&request.agent)?,
    };
    env.load_agent(&agent, request.force);
    env.checked()?;
    if let Target::Clone { meta, .. } = &request.target {
        super::clone::check_agent(env, &agent, meta, Member::default(), request.force);
    }
    env.checked()
}

/// If the resource would create a remote or guest node, requires `--force` and checks that the
/// node's name and address are unused.
fn check_node(env: &mut Environment<'_>, request: &Request, agent: &AgentName) {
    let guest = nvset::get(&request.meta, "remote-node");
    if guest.is_some() {
        env.forceable(Message::UseAddGuest, request.force);
        crate::remote::check_free(env, guest, nvset::get(&request.meta, "remote-addr"));
    } else if agent.is_remote() {
        env.forceable(Message::UseAddRemote, request.force);
        // The address of a remote node defaults to its name.
        let address = nvset::get(&request.parameters, "server").unwrap_or(&request.id);
        crate::remote::check_free(env, None, Some(address));
    }
}

/// Validates the id of the target clone or group.
fn check_target(env: &mut Environment<'_>, request: &Request) -> Outcome {
    match &request.target {
        Target::Clone { id: Some(id), .. } => {
            if id == &request.id {
                env.error(Message::IdAlreadyExists { id: id.clone() });
            } else {
                env.check_new_id(id, "id");
            }
            env.checked()
        }
        Target::Group { group, place } => {
            if !group::check_adjacent(env, place) {
                return Err(Failed::Reported);
            }
            group::check_name(env, group);
            Ok(())
        }
        Target::Alone | Target::Clone { .. } | Target::Bundle { .. } => Ok(()),
    }
}

/// Validates the parameters of a new resource against the agent's metadata, and then with the agent
/// itself.
fn check_parameters(
    env: &mut Environment<'_>,
    agent: &AgentName,
    metadata: &AgentMetadata,
    request: &Request,
) {
    let kind = if agent.is_stonith() { "stonith" } else { "resource" };
    for (name, value) in &request.parameters {
        if value.is_empty() {
            env.error(Message::ParameterEmpty { name: name.clone() });
        }
    }
    check_names(env, metadata, &request.parameters, kind, request.force);
    check_required(env, metadata, &request.parameters, kind, request.force);
    check_deprecated(env, metadata, &request.parameters, kind, request.force);
    let parameters = (&request.parameters, &request.parameters);
    check_unique(env, agent, metadata, parameters, &request.id, request.force);
    let is_cloned = match &request.target {
        Target::Clone { .. } => true,
        Target::Group { group, .. } => shared_storage::is_cloned(&env.cib, group),
        Target::Alone | Target::Bundle { .. } => false,
    };
    shared_storage::check_file_system(env, agent, &request.parameters, is_cloned, request.force);
    if !env.has_errors() {
        let strict = request.agent_validation;
        let validation = env.validation(agent, &request.parameters);
        env.report_validation(ValidationSubject::New, agent, validation, strict, request.force);
    }
}

/// Reports parameters that the agent does not define.
pub(crate) fn check_names(
    env: &mut Environment<'_>,
    metadata: &AgentMetadata,
    parameters: &Pairs,
    kind: &str,
    force: bool,
) {
    let known: Vec<&str> = metadata.parameters.iter().map(|p| p.name.as_str()).collect();
    env.check_names(parameters.iter().map(|(name, _)| name.as_str()), &known, kind, Some(force));
}

/// Reports missing required parameters.
pub(crate) fn check_required(
    env: &mut Environment<'_>,
    metadata: &AgentMetadata,
    parameters: &Pairs,
    kind: &str,
    force: bool,
) {
    let given = |name: &str| parameters.iter().any(|(key, _)| key == name);
    let mut missing = Vec::new();
    for parameter in metadata.parameters.iter().filter(|p| p.required && !p.deprecated) {
        let old: Vec<String> = metadata
            .parameters
            .iter()
            .filter(|p| p.deprecated_by.contains(&parameter.name))
            .map(|p| p.name.clone())
            .collect();
        if given(&parameter.name) || old.iter().any(|name| given(name)) {
            continue;
        }
        if old.is_empty() {
            missing.push(parameter.name.clone());
        } else {
            let message = Message::RequiredOneOf {
                names: vec![parameter.name.clone()],
                deprecated: old,
                kind: kind.into(),
            };
            env.forceable(message, force);
        }
    }
    env.check_required(missing, kind, Some(force));
}

/// Warns about deprecated parameters. A fence device's `action` requires `--force`, because it
/// would override every fencing action.
pub(crate) fn check_deprecated(
    env: &mut Environment<'_>,
    metadata: &AgentMetadata,
    parameters: &Pairs,
    kind: &str,
    force: bool,
) {
    let mut names: Vec<&String> =
        parameters.iter().filter(|(_, value)| !value.is_empty()).map(|(name, _)| name).collect();
    names.sort();
    for name in names {
        let Some(parameter) = metadata.parameter(name).filter(|p| p.deprecated) else { continue };
        let message = Message::DeprecatedOption {
            name: name.clone(),
            replaced_by: parameter.deprecated_by.clone(),
            kind: kind.into(),
        };
        if kind == "stonith" && name == "action" {
            env.forceable(message, force);
        } else {
            env.warn(message);
        }
    }
}

/// Reports parameters that the agent declares unique if another resource of the same agent already
/// has their values. If several parameters form a `unique-group`, at least one value must differ.
///
/// `given` holds the parameters being set, and `all` holds the resulting parameters of the
/// resource.
pub(crate) fn check_unique(
    env: &mut Environment<'_>,
    agent: &AgentName,
    metadata: &AgentMetadata,
    (given, all): (&Pairs, &Pairs),
    id: &str,
    force: bool,
) {
    let mut groups: Vec<(&String, Vec<String>)> = Vec::new();
    for parameter in &metadata.parameters {
        let Some(group) = &parameter.unique_group else { continue };
        match groups.iter_mut().find(|(other, _)| *other == group) {
            Some((_, names)) => names.push(parameter.name.clone()),
            None => groups.push((group, vec![parameter.name.clone()])),
        }
    }
    groups.retain(|(_, names)| names.iter().any(|name| nvset::get(given, name).is_some()));
    let others: Vec<_> = super::primitives(&env.cib)
        .filter(|other| other.id() != Some(id) && AgentName::of(other) == *agent)
        .collect();
    let mut messages = Vec::new();
    for (group, names) in groups {
        let value = |name: &String| nvset::get(all, name).unwrap_or_default().to_owned();
        let values: Vec<String> = names.iter().map(value).collect();
        let has_all = |other: &Element| {
            names.iter().zip(&values).all(|(name, value)| {
                nvset::value(other, "instance_attributes", name).unwrap_or_default() == value
            })
        };
        let resources: Vec<String> = others
            .iter()
            .filter(|other| has_all(other))
            .filter_map(|other| other.id().map(str::to_owned))
            .collect();
        if resources.is_empty() || values.iter().all(String::is_empty) {
            continue;
        }
        let agent = agent.to_string();
        messages.push(match (names.as_slice(), values.as_slice()) {
            ([name], [value]) => Message::ValueNotUnique {
                name: name.clone(),
                value: value.clone(),
                agent,
                resources,
            },
            _ => Message::ValuesNotUnique { group: group.clone(), names, values, agent, resources },
        });
    }
    for message in messages {
        env.forceable(message, force);
    }
}

/// Returns a primitive's meta attributes without `notify` if it is in a bundle, where that has an
/// effect.
pub(super) fn meta_to_check(meta: &Pairs, is_bundled: bool) -> Pairs {
    meta.iter().filter(|(name, _)| !is_bundled || name != "notify").cloned().collect()
}

/// Warns about unknown meta attributes.
pub(crate) fn warn_unknown_meta(env: &mut Environment<'_>, meta: &Pairs, kind: &str) {
    if meta.is_empty() {
        return;
    }
    let mut known: Vec<String> =
        env.agents.options(OptionClass::Primitive).into_iter().map(|p| p.name).collect();
    if known.is_empty() {
        return;
    }
    if kind != "Resource" {
        known.push("provides".into());
    }
    known.sort();
    let mut unknown: Vec<String> = meta
        .iter()
        .filter(|(name, value)| !known.contains(name) && !value.is_empty())
        .map(|(name, _)| name.clone())
        .collect();
    unknown.sort();
    if !unknown.is_empty() {
        env.warn(Message::UnknownMeta { names: unknown, known, kind: kind.into() });
    }
}

/// Returns the user's operations plus those that the agent recommends.
fn all_operations(
    env: &mut Environment<'_>,
    request: &Request,
    agent: &AgentName,
    metadata: Option<&AgentMetadata>,
) -> Vec<Pairs> {
    let (all, changed) = operations::complete(
        &request.operations,
        metadata,
        agent.is_stonith(),
        !request.no_advised_operations,
    );
    for (from, to) in changed {
        env.warn(Message::MonitorIntervalChanged { from, to });
    }
    all
}

fn build(
    env: &Environment<'_>,
    request: &Request,
    agent: &AgentName,
    metadata: Option<&AgentMetadata>,
    operations: &[Pairs],
) -> Element {
    let id = request.id.as_str();
    let mut primitive =
        Element::new("primitive").with("id", id).with("class", agent.standard.as_str());
    if let Some(provider) = &agent.provider {
        primitive.set("provider", provider.as_str());
    }
    primitive.set("type", agent.kind.as_str());
    let mut meta = request.meta.clone();
    if agent.is_stonith() && metadata.is_some_and(AgentMetadata::provides_unfencing) {
        meta.retain(|(name, _)| name != "provides");
        meta.push(("provides".into(), "unfencing".into()));
    }
    if request.disabled && !matches!(request.target, Target::Clone { .. }) {
        meta.retain(|(name, _)| name != "target-role");
        meta.push(("target-role".into(), "Stopped".into()));
    }
    let mut sets = [("instance_attributes", &request.parameters), ("meta_attributes", &meta)];
    if request.meta.is_empty() && request.disabled {
        // Like the original pcs, put the meta attributes first if they come only from `--disabled`.
        sets.reverse();
    }
    for (kind, pairs) in sets {
        if !pairs.is_empty() {
            let set = ids::free(&env.cib, &format!("{id}-{kind}"));
            primitive.push(nvset::new_set(kind, &set, &nvset::sorted(pairs)));
        }
    }
    let mut list = Element::new("operations");
    let mut taken = Vec::new();
    for operation in operations {
        // Like the original pcs, omit options with empty values.
        let operation = operation.iter().filter(|(_, value)| !value.is_empty()).cloned().collect();
        list.push(operations::build(&env.cib, id, &operation, &mut taken));
    }
    primitive.push(list);
    primitive
}

fn place(env: &mut Environment<'_>, request: &Request, primitive: Element) -> Outcome {
    match &request.target {
        Target::Alone => env.section("resources").push(primitive),
        Target::Group { group, place } => {
            if group == &request.id {
                return Err(Failed::because(Message::IdAlreadyExists { id: group.clone() }));
            }
            group::check_place(env, group, place, &[request.id.as_str()]);
            env.checked()?;
            group::insert(&mut env.cib, group, place, vec![primitive.into()]);
        }
        Target::Clone { id, meta } => {
            let clone_id = match id {
                Some(id) => id.clone(),
                None => ids::free(&env.cib, &format!("{}-clone", request.id)),
            };
            let mut clone = Element::new("clone").with("id", clone_id.as_str());
            // Like the original pcs, put the meta attributes first if they come only from
            // `--disabled`.
            let in_front = meta.is_empty();
            if !in_front {
                clone.push(primitive.clone());
            }
            let mut meta = meta.clone();
            if request.disabled {
                meta.retain(|(name, _)| name != "target-role");
                meta.push(("target-role".into(), "Stopped".into()));
            }
            if !meta.is_empty() {
                let set = format!("{clone_id}-meta_attributes");
                clone.push(nvset::new_set("meta_attributes", &set, &nvset::sorted(&meta)));
            }
            if in_front {
                clone.push(primitive);
            }
            env.section("resources").push(clone);
        }
        Target::Bundle { bundle } => {
            super::bundle::check_can_hold(env, bundle, &request.id, request.force)?;
            if let Some(bundle) = super::find_mut(&mut env.cib, bundle) {
                bundle.push(primitive);
            }
        }
    }
    Ok(())
}
