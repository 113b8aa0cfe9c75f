//! The location constraints of `pcs resource ban`, `move` and `clear`.

use cib::Element;

use super::{find, is_clone, is_stonith, not_found, parent};
use crate::environment::Environment;
use crate::message::Message;
use crate::nvset;
use crate::report::{Failed, Outcome};

const KINDS: [&str; 4] = ["bundle", "clone", "group", "resource"];

fn is_promotable(element: &Element) -> bool {
    if element.name() == "bundle" {
        let limits =
            element.children().filter_map(|one| one.get("promoted-max").or(one.get("masters")));
        return limits.filter_map(|limit| limit.parse::<u32>().ok()).any(|limit| limit > 0);
    }
    let wanted = nvset::value(element, "meta_attributes", "promotable");
    element.name() == "master" || (is_clone(element) && wanted.is_some_and(crate::options::is_true))
}

/// Reports an error unless `id` is a promotable clone or bundle. The error names the enclosing one,
/// if any.
fn check_promotable(env: &mut Environment<'_>, id: &str) {
    if find(&env.cib, id).is_some_and(is_promotable) {
        return;
    }
    let mut inner = id.to_owned();
    let mut clone = None;
    while let Some(outer) = parent(&env.cib, &inner) {
        inner = outer.id().unwrap_or_default().to_owned();
        if is_promotable(outer) {
            clone = Some(inner.clone());
        }
    }
    env.error(Message::PromotableNeeded { clone });
}

fn check_node(env: &mut Environment<'_>, node: &str) {
    let known = crate::node::all_names(&env.cib);
    if !known.iter().any(|name| name == node) {
        let near = crate::options::nearest(node, known.iter().map(String::as_str));
        env.error(Message::NodeNotFound { node: node.into(), near });
    }
}

/// Reports an error if `id` is a promotable bundle and `node` is none of its replicas. The scheduler
/// ignores a constraint on the promoted role that names a host.
fn check_replica(env: &mut Environment<'_>, id: &str, node: &str) {
    if !find(&env.cib, id).is_some_and(|one| one.name() == "bundle" && is_promotable(one)) {
        return;
    }
    let nodes = pengine::remote_nodes(&env.cib);
    let mut replicas = pengine::history_ids(&env.cib, id);
    replicas.retain(|part| nodes.contains_key(part.as_str()));
    if !replicas.iter().any(|replica| replica == node) {
        env.error(Message::ReplicaNeeded { bundle: id.into(), replicas });
    }
}

/// Reports an error if the resource can only be moved or banned through its enclosing clone or
/// bundle.
fn check_holder(env: &mut Environment<'_>, id: &str, promoted: bool, moves: bool) {
    let Some(holder) = crate::constraint::enclosing_clone_or_bundle(&env.cib, id) else {
        if promoted {
            check_promotable(env, id);
        }
        return;
    };
    let whole = holder.id().unwrap_or_default().to_owned();
    let kind = if is_promotable(holder) { "promotable clone" } else { "clone" };
    if holder.name() == "bundle" {
        let resource = id.to_owned();
        env.error(if moves {
            Message::CannotMoveOutOfBundle { bundle: whole }
        } else {
            Message::CannotBanInBundle { resource, bundle: whole }
        });
        if promoted {
            check_promotable(env, id);
        }
    } else if promoted && (is_promotable(holder) || !moves) {
        check_promotable(env, id);
    } else if moves {
        env.error(Message::MoveTheClone { kind: kind.into(), clone: whole });
    }
}

/// Returns `true` if `id` is a resource other than a fence device. Otherwise reports an error.
fn check_resource(env: &mut Environment<'_>, id: &str) -> bool {
    let found = find(&env.cib, id);
    let is_resource = found.is_some_and(|element| !is_stonith(element));
    if found.is_some_and(is_stonith) {
        env.error(Message::StonithNotAccepted);
    } else if found.is_none() {
        let message = not_found(&env.cib, id, &KINDS);
        env.error(message);
    }
    is_resource
}

/// The arguments for banning or moving a resource.
#[derive(Clone, Debug)]
pub struct Request<'a> {
    pub resource: &'a str,
    /// The node. If `None`, the resource is banned from its current node.
    pub node: Option<&'a str>,
    /// `true` to constrain only the promoted role.
    pub promoted: bool,
    /// The expiry time of the constraint, in ISO 8601.
    pub until: Option<&'a str>,
    /// The user's `lifetime` value, if it is not a valid duration.
    pub bad_lifetime: Option<&'a str>,
}

fn report_expiry(env: &mut Environment<'_>, request: &Request<'_>) {
    if let Some(until) = request.until {
        env.info(Message::MigrationUntil { until: until.into() });
    }
}

fn check(env: &mut Environment<'_>, request: &Request<'_>, verb: &str) -> Outcome {
    if check_resource(env, request.resource) {
        check_holder(env, request.resource, request.promoted, verb == "move");
    } else if request.promoted && find(&env.cib, request.resource).is_some() {
        check_promotable(env, request.resource);
    }
    if let Some(node) = request.node {
        check_node(env, node);
        if request.promoted {
            check_replica(env, request.resource, node);
        }
    }
    env.checked()?;
    match request.bad_lifetime {
        None => Ok(()),
        Some(lifetime) => Err(Failed::because(Message::LifetimeInvalid {
            verb: verb.into(),
            resource: request.resource.into(),
            lifetime: lifetime.into(),
        })),
    }
}

/// Bans a resource from a node. `active` lists the nodes on which the resource is running.
pub fn ban(env: &mut Environment<'_>, request: &Request<'_>, active: &[String]) -> Outcome {
    check(env, request, "ban")?;
    add_ban(env, request, active)
}

fn add_ban(env: &mut Environment<'_>, request: &Request<'_>, active: &[String]) -> Outcome {
    let node = match (request.node, active) {
        (Some(node), _) => node.to_owned(),
        (None, [only]) => only.clone(),
        (None, []) => return Err(Failed::because(Message::NodeNeededForStopped)),
        (None, _) => {
            return Err(Failed::because(Message::NodeNeededForSeveral {
                resource: request.resource.into(),
            }));
        }
    };
    let id = format!("cli-ban-{}-on-{node}", request.resource);
    put(env, request.ban_constraint(&node));
    report_expiry(env, request);
    env.warn(Message::BanCreated {
        id,
        resource: request.resource.into(),
        node,
        promoted: request.promoted,
    });
    Ok(())
}

/// Makes a resource prefer a node with score `INFINITY`. If no node is given, bans the resource
/// from its current node.
pub fn prefer(env: &mut Environment<'_>, request: &Request<'_>, active: &[String]) -> Outcome {
    check(env, request, "move")?;
    let Some(node) = request.node else {
        return add_ban(env, request, active);
    };
    // Remove any existing ban on the node, because it would override the preference.
    remove(env, request.resource, Some(node), true);
    put(env, request.preference_constraint(node));
    report_expiry(env, request);
    if request.until.is_none() {
        env.warn(Message::MoveConstraintCreated { resource: request.resource.into() });
    }
    Ok(())
}

/// The ids of a constraint and its expiry rule, as `crm_resource` generates them.
struct RuleNames {
    constraint: String,
    rule: String,
    expression: String,
    date: String,
}

impl RuleNames {
    fn of_ban(id: &str) -> Self {
        Self {
            constraint: id.to_owned(),
            rule: format!("{id}-rule"),
            expression: format!("{id}-expr"),
            date: format!("{id}-lifetime"),
        }
    }

    fn of_preference(resource: &str) -> Self {
        Self {
            constraint: format!("cli-prefer-{resource}"),
            rule: format!("cli-prefer-rule-{resource}"),
            expression: format!("cli-prefer-expr-{resource}"),
            date: format!("cli-prefer-lifetime-end-{resource}"),
        }
    }
}

impl Request<'_> {
    /// Returns the constraint that bans the resource from `node`.
    pub fn ban_constraint(&self, node: &str) -> Element {
        let id = format!("cli-ban-{}-on-{node}", self.resource);
        constraint(&RuleNames::of_ban(&id), self, node, "-INFINITY")
    }

    /// Returns the constraint that moves the resource to `node`.
    pub fn preference_constraint(&self, node: &str) -> Element {
        constraint(&RuleNames::of_preference(self.resource), self, node, "INFINITY")
    }
}

fn constraint(names: &RuleNames, request: &Request<'_>, node: &str, score: &str) -> Element {
    let role = if request.promoted { "Promoted" } else { "Started" };
    let mut constraint = Element::new("rsc_location")
        .with("id", names.constraint.as_str())
        .with("rsc", request.resource)
        .with("role", role);
    match request.until {
        None => {
            constraint.set("node", node);
            constraint.set("score", score);
        }
        Some(until) => {
            let rule = Element::new("rule")
                .with("id", names.rule.as_str())
                .with("score", score)
                .with("boolean-op", "and")
                .with_child(
                    Element::new("expression")
                        .with("id", names.expression.as_str())
                        .with("attribute", "#uname")
                        .with("operation", "eq")
                        .with("value", node)
                        .with("type", "string"),
                )
                .with_child(
                    Element::new("date_expression")
                        .with("id", names.date.as_str())
                        .with("operation", "lt")
                        .with("end", until),
                );
            constraint.push(rule);
        }
    }
    constraint
}

/// Adds a constraint, replacing an earlier one with the same id.
fn put(env: &mut Environment<'_>, constraint: Element) {
    let constraints = env.section("constraints");
    constraints.retain_children(|c| c.id() != constraint.id());
    constraints.push(constraint);
}

/// Returns the node named in a constraint that was created by a ban or a move.
pub fn node_of(constraint: &Element) -> Option<&str> {
    constraint.get("node").or_else(|| {
        constraint.descendants().find(|e| e.get("attribute") == Some("#uname"))?.get("value")
    })
}

/// Returns `true` if the lifetime of a ban or a move ended before `now`, a UTC time in ISO 8601.
pub fn is_expired(constraint: &Element, now: &str) -> bool {
    constraint
        .descendants()
        .filter(|e| e.name() == "date_expression" && e.get("operation") == Some("lt"))
        .any(|e| e.get("end").is_some_and(|end| end < now))
}

/// Removes the constraints that match a predicate, and returns their ids.
fn remove_constraints(
    env: &mut Environment<'_>,
    should_remove: impl Fn(&Element) -> bool,
) -> Vec<String> {
    let mut gone = Vec::new();
    env.section("constraints").retain_children(|constraint| {
        let should_remove = should_remove(constraint);
        if should_remove {
            gone.extend(constraint.id().map(str::to_owned));
        }
        !should_remove
    });
    gone
}

fn remove(
    env: &mut Environment<'_>,
    resource: &str,
    node: Option<&str>,
    bans_only: bool,
) -> Vec<String> {
    let ban = format!("cli-ban-{resource}-on-");
    let old_ban = format!("cli-standby-{resource}");
    let prefer = format!("cli-prefer-{resource}");
    remove_constraints(env, |c| {
        let id = c.id().unwrap_or_default();
        let ours = id.starts_with(&ban) || (!bans_only && (id == prefer || id == old_ban));
        let here = node.is_none_or(|node| node_of(c) == Some(node));
        c.name() == "rsc_location" && ours && here
    })
}

/// Removes the constraints created by `ban` and `prefer`. If `expired` holds the current time,
/// removes only the expired ones.
pub fn clear(
    env: &mut Environment<'_>,
    resource: &str,
    node: Option<&str>,
    promoted: bool,
    expired: Option<&str>,
) -> Outcome {
    check_resource(env, resource);
    if promoted && find(&env.cib, resource).is_some() {
        check_promotable(env, resource);
    }
    env.checked()?;
    if let Some(node) = node
        && !crate::node::all_names(&env.cib).iter().any(|name| name == node)
    {
        return Err(Failed::because(Message::CannotClear {
            resource: resource.into(),
            node: node.into(),
        }));
    }
    let Some(now) = expired else {
        let gone = remove(env, resource, node, false);
        report_cleared(env, gone);
        return Ok(());
    };
    let gone = remove_constraints(env, |c| {
        let id = c.id().unwrap_or_default();
        let ours = (id.starts_with("cli-ban-") || id.starts_with("cli-prefer-"))
            && c.get("rsc") == Some(resource)
            && node.is_none_or(|node| node_of(c) == Some(node));
        ours && is_expired(c, now)
    });
    report_cleared(env, gone);
    Ok(())
}

fn report_cleared(env: &mut Environment<'_>, gone: Vec<String>) {
    for id in gone {
        env.info(Message::ClearingConstraint { id });
    }
}
