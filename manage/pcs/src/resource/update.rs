//! Updates the parameters, meta attributes, operations and utilization of resources.

use cib::{Content, Element};

use super::clone::check_agents;
use super::create::{check_deprecated, check_names, check_required, check_unique};
use super::{ValidationSubject, expanded, find, find_mut, is_clone};
use crate::agent::AgentName;
use crate::constraint;
use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::{self, Pairs};
use crate::operations;
use crate::options;
use crate::references;
use crate::report::{Failed, Outcome};
use crate::shared_storage;

/// The changes to make to a resource.
#[derive(Clone, Debug, Default)]
pub struct Request {
    pub id: String,
    /// The instance attributes. An empty value removes the attribute.
    pub parameters: Pairs,
    /// The meta attributes. An empty value removes the attribute.
    pub meta: Pairs,
    pub operations: Vec<Pairs>,
    /// `true` if a failed validation by the agent is an error rather than a warning.
    pub agent_validation: bool,
    /// `true` to turn errors that `--force` can override into warnings.
    pub force: bool,
}

fn said(env: &Environment<'_>) -> Outcome {
    if env.has_errors() { Err(Failed::ReportedWithoutSummary) } else { Ok(()) }
}

/// Updates a resource or a fence device.
pub fn update(env: &mut Environment<'_>, request: &Request) -> Outcome {
    let found = find(&env.cib, &request.id).cloned();
    let Some(element) = found.filter(|e| e.name() == "primitive" || is_clone(e)) else {
        let near = super::near(&env.cib, &request.id);
        let message = Message::UnableToFindResource { id: request.id.clone(), near };
        return Err(Failed::because(message));
    };
    if is_clone(&element) {
        if !request.operations.is_empty() {
            return Err(Failed::because(Message::OperationsOfClone));
        }
        let mut meta = request.parameters.clone();
        meta.extend(request.meta.clone());
        check_agents(env, &element, &meta, request.force)?;
        if meta.iter().any(|(_, value)| !value.is_empty()) {
            env.warn(Message::MetaNotValidated { kinds: vec!["clone".into()] });
        }
        rename_master(env, &request.id);
        nvset::update(&mut env.cib, &request.id, "meta_attributes", &nvset::sorted(&meta));
        return Ok(());
    }
    let element = expanded(&env.cib, &element).into_owned();
    let agent = AgentName::of(&element);
    let area = if agent.is_stonith() { "stonith" } else { "resource" };
    check_parameters(env, &element, &agent, request);
    said(env)?;
    check_guest_name(env, &element, &request.meta, request.force);
    env.check_remote_token(&request.meta);
    env.checked()?;
    if request.meta.iter().any(|(_, value)| !value.is_empty()) {
        env.warn(Message::MetaNotValidatedHere { area: area.into() });
    }
    nvset::update(&mut env.cib, &request.id, "instance_attributes", &request.parameters);
    nvset::update(&mut env.cib, &request.id, "meta_attributes", &request.meta);
    if let Some(resource) = find_mut(&mut env.cib, &request.id) {
        // Like the original pcs, always create the `operations` element, even if it stays empty.
        list_of_operations(resource);
    }
    for operation in &request.operations {
        match nvset::get(operation, "name") {
            Some(word) if word.contains('=') => {
                return Err(Failed::because(Message::NotAnAction { word: word.into() }));
            }
            // Skip an operation that has only a name, because it changes nothing.
            _ if operation.len() < 2 => continue,
            _ => {}
        }
        replace_operation(env, &request.id, operation, request.force)?;
    }
    Ok(())
}

fn check_parameters(
    env: &mut Environment<'_>,
    element: &Element,
    agent: &AgentName,
    request: &Request,
) {
    let kind = if agent.is_stonith() { "stonith" } else { "resource" };
    let Some(metadata) = env.load_agent(agent, request.force) else { return };
    let given: Pairs =
        request.parameters.iter().filter(|(_, value)| !value.is_empty()).cloned().collect();
    // Removing a parameter that the agent does not define also requires `--force`.
    check_names(env, &metadata, &request.parameters, kind, request.force);
    let before: Pairs = element
        .children_named("instance_attributes")
        .flat_map(|set| set.children_named("nvpair"))
        .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())))
        .collect();
    let mut after = before.clone();
    after.retain(|(name, _)| nvset::get(&request.parameters, name).is_none());
    after.extend(given.clone());
    let removed = |name: &str| nvset::get(&request.parameters, name) == Some("");
    if metadata.parameters.iter().any(|p| p.required && removed(&p.name)) {
        check_required(env, &metadata, &after, kind, request.force);
    }
    check_deprecated(env, &metadata, &given, kind, request.force);
    check_unique(env, agent, &metadata, (&given, &after), &request.id, request.force);
    let is_given = |name: &&str| nvset::get(&request.parameters, name).is_some();
    if ["device", "fstype", "options"].iter().any(is_given) {
        let is_cloned = element.id().is_some_and(|id| shared_storage::is_cloned(&env.cib, id));
        shared_storage::check_file_system(env, agent, &after, is_cloned, request.force);
    }
    if env.has_errors() {
        return;
    }
    // If the parameters were already invalid, only warn, so that the old problem does not block
    // this update.
    let validation = match env.validation(agent, &before) {
        Some(former) if super::rejects_parameters(agent, &former) => {
            return env.warn(Message::MisconfiguredBefore { output: former.output });
        }
        // If the parameters are unchanged, reuse the first validation result, because running the
        // agent is the slowest part of the command.
        former if after == before => former,
        Some(_) | None => env.validation(agent, &after),
    };
    let (strict, force) = (request.agent_validation, request.force);
    env.report_validation(ValidationSubject::Existing, agent, validation, strict, force);
}

fn operations_of<'a>(cib: &'a Element, id: &str) -> Vec<&'a Element> {
    find(cib, id)
        .and_then(|resource| resource.child("operations"))
        .map(|list| list.children_named("op").collect())
        .unwrap_or_default()
}

/// Returns the `OCF_CHECK_LEVEL` of an operation, if it is set.
fn level_of(operation: &Element) -> Option<&str> {
    nvset::value(operation, "instance_attributes", "OCF_CHECK_LEVEL")
}

/// Returns the role of an operation, translating deprecated role names.
fn role_of(operation: &Element) -> String {
    constraint::role(operation.get("role").unwrap_or("Started")).0
}

/// Replaces the first operation with the same name and role, or appends the operation if there is
/// none.
fn replace_operation(env: &mut Environment<'_>, id: &str, typed: &Pairs, force: bool) -> Outcome {
    env.require_schema_for(std::slice::from_ref(typed), Message::ClusterCibUpgraded);
    references::inline_references(&mut env.cib, id);
    let agent = find(&env.cib, id).map(|element| AgentName::of(&expanded(&env.cib, element)));
    check_typed_operation(env, agent, typed, force)?;
    let name = nvset::get(typed, "name").unwrap_or_default();
    let mut operation = typed.clone();
    if nvset::get(&operation, "interval").is_none() {
        let usual = if name == "monitor" { "60s" } else { "0s" };
        operation.push(("interval".into(), usual.into()));
    }
    let role = nvset::get(typed, "role");
    let interval = nvset::get(&operation, "interval").and_then(options::seconds);
    // An operation without a role only matches another without a role.
    let has_role = |o: &Element| o.get("role").map(|_| role_of(o)).as_deref() == role;
    let replaced = operations_of(&env.cib, id)
        .into_iter()
        .find(|o| o.get("name") == Some(name) && has_role(o))
        .and_then(|o| o.id())
        .map(str::to_owned);
    check_operation_id(env, typed, replaced.as_deref())?;
    check_interval(env, id, name, interval, replaced.as_deref())?;
    let mut at = None;
    if let Some(replaced) = replaced
        && let Some(list) = find_mut(&mut env.cib, id).and_then(|r| r.child_mut("operations"))
    {
        let is_it = |content: &Content| matches!(content, Content::Element(o) if o.id() == Some(replaced.as_str()));
        at = list.content().iter().position(is_it);
        list.retain_children(|o| o.id() != Some(replaced.as_str()));
    }
    let new = build_operation(&env.cib, id, &operation);
    push_operation(env, id, new, at);
    Ok(())
}

/// Builds an operation for an existing resource. The elements that hold `OCF_CHECK_LEVEL` get
/// different ids than they would when a new resource is created.
fn build_operation(cib: &Element, id: &str, operation: &Pairs) -> Element {
    let mut new = operations::build(cib, id, operation, &mut Vec::new());
    let own_id = new.id().unwrap_or_default().to_owned();
    if let Some(set) = new.child_mut("instance_attributes") {
        set.set("id", ids::free(cib, &format!("params-{own_id}")));
        if let Some(level) = set.child_mut("nvpair") {
            let value = level.get("value").unwrap_or_default().to_owned();
            let wanted = ids::sanitize(&format!("{own_id}-OCF_CHECK_LEVEL-{value}"));
            level.set("id", ids::free(cib, &wanted));
        }
    }
    new
}

/// Returns an error if the operation's id is malformed or already in use. The id of the `replaced`
/// operation may be reused.
fn check_operation_id(env: &Environment<'_>, operation: &Pairs, replaced: Option<&str>) -> Outcome {
    let Some(id) = nvset::get(operation, "id").filter(|id| replaced != Some(id)) else {
        return Ok(());
    };
    if let Some(message) = ids::check(id, "operation id") {
        return Err(Failed::because(message));
    }
    if ids::exists(&env.cib, id) {
        return Err(Failed::because(Message::IdInUse { id: id.into() }));
    }
    Ok(())
}

/// Validates an operation given by the user. If the agent is not installed, any action name is
/// accepted.
fn check_typed_operation(
    env: &mut Environment<'_>,
    agent: Option<AgentName>,
    typed: &Pairs,
    force: bool,
) -> Outcome {
    let metadata = agent.and_then(|agent| env.agents.metadata(&agent).ok());
    env.check_operations(std::slice::from_ref(typed), metadata.as_ref(), force);
    said(env)
}

/// Rejects an operation if the resource already has one with the same name and interval.
fn check_interval(
    env: &Environment<'_>,
    id: &str,
    name: &str,
    interval: Option<u64>,
    replaced: Option<&str>,
) -> Outcome {
    let same: Vec<&Element> = operations_of(&env.cib, id)
        .into_iter()
        .filter(|o| o.get("name") == Some(name) && (replaced.is_none() || o.id() != replaced))
        .filter(|o| o.get("interval").and_then(options::seconds) == interval)
        .collect();
    let Some(first) = same.first() else { return Ok(()) };
    Err(Failed::because(Message::OperationAlreadyWithInterval {
        name: name.into(),
        interval: interval.map_or_else(
            || first.get("interval").unwrap_or_default().to_owned(),
            |seconds| format!("{seconds}s"),
        ),
        resource: id.into(),
        present: same.iter().map(|o| describe_operation(o)).collect(),
    }))
}

/// Returns the `operations` element of a resource, creating it if necessary.
fn list_of_operations(resource: &mut Element) -> &mut Element {
    if resource.child("operations").is_none() {
        let at = resource
            .content()
            .iter()
            .position(|c| matches!(c, Content::Element(e) if e.name() == "utilization"))
            .unwrap_or(resource.content().len());
        resource.content_mut().insert(at, Element::new("operations").into());
    }
    resource.child_or_insert("operations")
}

/// Inserts an operation at index `at`, or at the end if `at` is `None`.
fn push_operation(env: &mut Environment<'_>, id: &str, operation: Element, at: Option<usize>) {
    let Some(resource) = find_mut(&mut env.cib, id) else { return };
    let list = list_of_operations(resource);
    match at.filter(|at| *at <= list.content().len()) {
        Some(at) => list.content_mut().insert(at, operation.into()),
        None => list.push(operation),
    }
}

/// Updates the meta attributes of any kind of resource.
pub fn meta(env: &mut Environment<'_>, id: &str, pairs: &Pairs, force: bool) -> Outcome {
    let Some(element) = find(&env.cib, id).cloned() else {
        let near = super::near(&env.cib, id);
        return Err(Failed::because(Message::IdNotFound {
            id: id.into(),
            kinds: vec!["resource".into()],
            near,
        }));
    };
    let sets_something = pairs.iter().any(|(_, value)| !value.is_empty());
    if matches!(element.name(), "primitive" | "group") {
        let kind = if super::is_stonith(&element) { "Stonith" } else { "Resource" };
        let is_bundled = super::parent(&env.cib, id).is_some_and(|one| one.name() == "bundle");
        let checked = super::create::meta_to_check(pairs, is_bundled);
        super::create::warn_unknown_meta(env, &checked, kind);
    } else if sets_something {
        if is_clone(&element) {
            check_agents(env, &element, pairs, force)?;
        }
        let kinds = ["bundle", "clone"].map(str::to_owned).to_vec();
        env.warn(Message::MetaNotValidated { kinds });
    }
    check_guest(env, &element, pairs, force);
    env.check_remote_token(pairs);
    env.checked()?;
    rename_master(env, id);
    nvset::update(&mut env.cib, id, "meta_attributes", pairs);
    Ok(())
}

/// Converts a legacy `<master>` element into a `<clone>` with `promotable=true`.
fn rename_master(env: &mut Environment<'_>, id: &str) {
    let Some(element) = find_mut(&mut env.cib, id).filter(|e| e.name() == "master") else { return };
    element.rename("clone");
    if nvset::value(element, "meta_attributes", "promotable").is_none() {
        let promotable = [("promotable".to_owned(), "true".to_owned())];
        nvset::update(&mut env.cib, id, "meta_attributes", &promotable);
    }
}

/// Requires `--force` to add, change or remove `remote-node`, because guest nodes have their own
/// commands.
fn check_guest_name(env: &mut Environment<'_>, element: &Element, pairs: &Pairs, force: bool) {
    let old = nvset::value(element, "meta_attributes", "remote-node");
    match nvset::get(pairs, "remote-node") {
        Some("") => env.forceable(Message::UseRemoveGuest, force),
        Some(new) if old != Some(new) => {
            env.forceable(Message::UseAddGuest, force);
            crate::remote::check_free(env, Some(new), nvset::get(pairs, "remote-addr"));
        }
        _ => {}
    }
}

/// Requires `--force` to change `remote-node` or a guest node's `remote-addr`, because guest nodes
/// have their own commands.
fn check_guest(env: &mut Environment<'_>, element: &Element, pairs: &Pairs, force: bool) {
    let changed = |name: &str| {
        let new = nvset::get(pairs, name)?;
        (nvset::value(element, "meta_attributes", name).unwrap_or_default() != new).then_some(new)
    };
    let is_guest = nvset::value(element, "meta_attributes", "remote-node").is_some();
    let (name, address) = (changed("remote-node"), changed("remote-addr"));
    if is_guest || name.is_some() {
        crate::remote::check_free(env, name, address);
    }
    match (is_guest, name) {
        _ if nvset::get(pairs, "remote-node") == Some("") => {
            env.forceable(Message::UseRemoveGuest, force);
        }
        (true, _) if name.or(address).is_some() => {
            env.forceable(Message::GuestParametersChanged, force);
        }
        (false, Some(_)) => env.forceable(Message::UseAddGuest, force),
        _ => {}
    }
}

/// Formats an operation for error messages.
fn describe_operation(operation: &Element) -> String {
    let mut options: Vec<String> = operation
        .attributes()
        .filter(|(key, _)| !matches!(*key, "id" | "name"))
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    options.sort();
    let mut words = vec![operation.get("name").unwrap_or_default().to_owned()];
    words.extend(options);
    words.extend(level_of(operation).map(|level| format!("OCF_CHECK_LEVEL={level}")));
    format!("{} ({})", words.join(" "), operation.id().unwrap_or_default())
}

/// Adds an operation to a resource.
pub fn add_operation(env: &mut Environment<'_>, id: &str, typed: &Pairs, force: bool) -> Outcome {
    let Some(element) = find(&env.cib, id).filter(|e| e.name() == "primitive").cloned() else {
        let near = super::near(&env.cib, id);
        return Err(Failed::because(Message::UnableToFindResource { id: id.into(), near }));
    };
    let name = nvset::get(typed, "name").unwrap_or_default();
    if name.contains('=') {
        return Err(Failed::because(Message::NotAnAction { word: name.into() }));
    }
    references::inline_references(&mut env.cib, id);
    env.require_schema_for(std::slice::from_ref(typed), Message::ClusterCibUpgraded);
    let agent = AgentName::of(&expanded(&env.cib, &element));
    check_typed_operation(env, Some(agent), typed, force)?;
    let mut operation = typed.clone();
    if nvset::get(&operation, "interval").is_none() {
        let usual = if name == "monitor" { "60s" } else { "0s" };
        operation.push(("interval".into(), usual.into()));
    }
    let interval = nvset::get(&operation, "interval").and_then(options::seconds);
    let role = nvset::get(&operation, "role").unwrap_or("Started");
    check_operation_id(env, typed, None)?;
    check_interval(env, id, name, interval, None)?;
    let present = operations_of(&env.cib, id);
    let same_name: Vec<&Element> =
        present.into_iter().filter(|o| o.get("name") == Some(name)).collect();
    let level = nvset::get(&operation, "OCF_CHECK_LEVEL");
    let same_role: Vec<String> = same_name
        .iter()
        .filter(|o| role_of(o) == role && level_of(o) == level)
        .map(|o| describe_operation(o))
        .collect();
    if !same_role.is_empty() && !force {
        env.forceable(
            Message::OperationAlready {
                name: name.into(),
                resource: id.into(),
                present: same_role,
            },
            false,
        );
        return Err(Failed::ReportedWithoutSummary);
    }
    let new = build_operation(&env.cib, id, &operation);
    push_operation(env, id, new, None);
    Ok(())
}

/// Deletes a resource's operations. If `typed` holds only a name, deletes all operations with that
/// name. Otherwise the options must match exactly.
pub fn delete_operation(
    env: &mut Environment<'_>,
    id: &str,
    typed: &Pairs,
    words: &str,
) -> Outcome {
    if find(&env.cib, id).is_none_or(|e| e.name() != "primitive") {
        let near = super::near(&env.cib, id);
        return Err(Failed::because(Message::UnableToFindResource { id: id.into(), near }));
    }
    let matches = |operation: &Element| {
        let level = level_of(operation);
        typed.iter().all(|(key, value)| {
            let here = if key == "OCF_CHECK_LEVEL" { level } else { operation.get(key) };
            here == Some(value)
        }) && (typed.len() == 1
            || operation
                .attributes()
                .all(|(key, _)| key == "id" || typed.iter().any(|(typed_key, _)| typed_key == key)))
    };
    let before = operations_of(&env.cib, id).len();
    if let Some(list) = find_mut(&mut env.cib, id).and_then(|r| r.child_mut("operations")) {
        list.retain_children(|operation| !matches(operation));
    }
    if operations_of(&env.cib, id).len() == before {
        return Err(Failed::because(Message::OperationNotFound { operation: words.into() }));
    }
    Ok(())
}

/// Deletes an operation by id.
pub fn delete_operation_by_id(env: &mut Environment<'_>, operation: &str) -> Outcome {
    let holder = super::primitives(&env.cib)
        .find(|p| {
            p.child("operations")
                .is_some_and(|list| list.children().any(|o| o.id() == Some(operation)))
        })
        .and_then(Element::id)
        .map(str::to_owned);
    let Some(id) = holder else {
        return Err(Failed::because(Message::OperationIdNotFound { id: operation.into() }));
    };
    if let Some(list) = find_mut(&mut env.cib, &id).and_then(|r| r.child_mut("operations")) {
        list.retain_children(|o| o.id() != Some(operation));
    }
    Ok(())
}

/// Updates the utilization of a resource or node. The values must be integers.
pub fn utilization(env: &mut Environment<'_>, owner: &str, set_id: &str, pairs: &Pairs) -> Outcome {
    for (name, value) in pairs {
        if !value.is_empty() && value.parse::<i64>().is_err() {
            return Err(Failed::because(Message::UtilizationNotInteger {
                name: name.clone(),
                value: value.clone(),
            }));
        }
    }
    let has_set = crate::references::find_owner(&env.cib, owner)
        .is_some_and(|o| o.child("utilization").is_some());
    if !has_set && pairs.iter().any(|(_, value)| !value.is_empty()) {
        let id = ids::free(&env.cib, set_id);
        if let Some(owner) = crate::references::find_owner_mut(&mut env.cib, owner) {
            let set = Element::new("utilization").with("id", id);
            owner.push(set);
        }
    }
    nvset::update(&mut env.cib, owner, "utilization", &nvset::sorted(pairs));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{Request, update};
    use crate::agent::AgentName;
    use crate::environment::Environment;
    use crate::metadata::{AgentMetadata, AgentSource, NoMetadata, Parameter, Validation};

    /// An agent source whose agents reject all parameters.
    #[derive(Debug)]
    struct Host {
        is_installed: bool,
        asked: std::cell::Cell<u32>,
    }

    impl AgentSource for Host {
        fn metadata(&self, _: &AgentName) -> Result<AgentMetadata, NoMetadata> {
            let name = "scheduler".to_owned();
            let parameters = vec![Parameter { name, ..Parameter::default() }];
            Ok(AgentMetadata { parameters, ..AgentMetadata::default() })
        }
        fn validate(&self, _: &AgentName, _: &[(String, String)]) -> Option<Validation> {
            self.asked.set(self.asked.get() + 1);
            let output = vec!["no".to_owned()];
            Some(Validation { valid: false, is_installed: self.is_installed, output })
        }
    }

    const DOCUMENT: &str = r#"<cib><configuration><resources><primitive id="web" class="ocf" provider="systole"
        type="director"/></resources></configuration></cib>"#;

    #[test]
    fn an_agent_validates_once_if_no_parameter_changes() {
        let changed = vec![("scheduler".to_owned(), "sed".to_owned())];
        for (parameters, times) in [(Vec::new(), 1), (changed, 2)] {
            let host = Host { is_installed: false, asked: 0.into() };
            let mut env = Environment::new(cib::parse(DOCUMENT).unwrap(), &host, true);
            let request = Request { id: "web".to_owned(), parameters, ..Request::default() };
            update(&mut env, &request).unwrap();
            assert_eq!(host.asked.get(), times);
        }
    }

    #[test]
    fn a_missing_host_dependency_does_not_count_as_misconfiguration() {
        let parameters = vec![("scheduler".to_owned(), "sed".to_owned())];
        let request = Request { id: "web".to_owned(), parameters, ..Request::default() };
        for is_installed in [false, true] {
            let host = Host { is_installed, asked: 0.into() };
            let mut env = Environment::new(cib::parse(DOCUMENT).unwrap(), &host, true);
            update(&mut env, &request).unwrap();
            let output = format!("{:?}", env.reports);
            assert_eq!(output.contains("MisconfiguredBefore"), is_installed, "{output}");
            assert!(output.contains("\"no\""), "{output}");
        }
    }
}
