//! The buttons beside the name of a resource. Each is shown only in a state in which it has an effect.

use cib::Element;
use maud::{Html, html};
use pcs::resource::{is_clone, is_stonith, members};
use status::effective::{effective, own};

use super::view::{View, is_promotable};
use crate::context::Context;
use crate::ui;

pub(super) fn render(context: &Context, view: &View<'_>) -> Html {
    let resource = || view.id.to_owned();
    let button = |label: &str, action| ui::button(context, label, &action);
    let form =
        |label, name| ui::form_button(context, label, name, &[("resource", view.placed_id())]);
    let label =
        |verb: &str, id: &str| if id == view.id { verb.to_owned() } else { format!("{verb} {id}") };
    let disabled = setter(view, "target-role", |role| role.eq_ignore_ascii_case("stopped"));
    let unmanaged = setter(view, "is-managed", |value| !model::is_true(value));
    let is_running =
        view.instances.iter().any(|one| !one.status.nodes.is_empty() && one.status.managed)
            && disabled.is_none();
    let is_device = is_stonith(view.element);
    let has_failures = view.report.resources.iter().any(|one| !one.failures.is_empty())
        || view.instances.iter().any(|one| one.status.failed);
    let is_moved = pcs::constraint::all(view.cib).any(|one| {
        one.get("rsc") == Some(view.placed_id())
            && one.id().is_some_and(|id| id.starts_with("cli-"))
    });
    let clear = action::ResourceClear {
        resource: view.placed_id().to_owned(),
        node: None,
        ..Default::default()
    }
    .into();
    let cleanup =
        action::ResourceCleanup { resource: Some(resource()), node: None, ..Default::default() }
            .into();
    let restart = action::ResourceRestart { resource: resource(), node: None }.into();
    let more = html! {
        (form("Ban from a node", "ban"))
        @if is_moved { (button("Clear moves and bans", clear)) }
        @if has_failures { (button("Forget the failures", cleanup)) }
        (button("Detect the state again", action::ResourceRefresh { resource: Some(resource()), ..Default::default() }.into()))
        @if unmanaged.is_none() { (button("Unmanage", action::ResourceUnmanage { resource: resource().into(), ..Default::default() }.into())) }
        @if !is_device { (structure(context, view)) }
        (form("Prefer or avoid a node", "location"))
        (form("Run with another resource", "colocation"))
        (form("Start after another resource", "order"))
        (button("Delete", action::ResourceDelete { resource: resource().into(), ..Default::default() }.into()))
    };
    html! {
        @if is_device { (button("Test", action::FenceDeviceTest { device: resource() }.into())) }
        @if is_running {
            @if view.multiplier().is_none() { (form("Move", "move")) }
            @else if view.multiplier().is_some_and(is_promotable) { (form("Move the promoted role", "move")) }
            @if !is_device { (button("Restart", restart)) }
        }
        @if let Some(id) = unmanaged {
            (button(&label("Manage", id), action::ResourceManage { resource: id.into(), ..Default::default() }.into()))
        }
        @if let Some(id) = disabled {
            (button(&label("Enable", id), action::ResourceEnable { resource: id.into() }.into()))
        } @else { (button("Disable", action::ResourceDisable { resource: resource().into() }.into())) }
        (ui::menu("More", &more))
    }
}

/// Returns the resource whose meta attribute restricts this resource, if any. It is the resource
/// itself or one around it.
fn setter<'a>(view: &View<'a>, name: &str, restricts: fn(&str) -> bool) -> Option<&'a str> {
    let sets = |one: &Element| own(one, "meta_attributes", name).is_some_and(restricts);
    let mut inner = members(view.element).peekable();
    if sets(view.element) || (inner.peek().is_some() && inner.all(sets)) {
        return Some(view.id);
    }
    let by_default = || {
        effective(view.cib, view.element, "meta_attributes", name)
            .is_some_and(|value| restricts(&value))
    };
    let ancestor = view.ancestors.iter().copied().find(|one| sets(one));
    ancestor.and_then(Element::id).or_else(|| by_default().then_some(view.id))
}

/// Renders the buttons that put the resource into a group or clone, or take it out.
fn structure(context: &Context, view: &View<'_>) -> Html {
    let form = |label, name| ui::form_button(context, label, name, &[("resource", view.id)]);
    let ungroup = |label, group: &str, resources| {
        ui::button(
            context,
            label,
            &action::GroupRemove { group: group.to_owned(), resources }.into(),
        )
    };
    let group =
        view.ancestors.first().filter(|parent| parent.name() == "group").and_then(|one| one.id());
    let (is_group, is_top) = (view.element.name() == "group", view.ancestors.is_empty());
    html! {
        @if let Some(group) = group { (ungroup("Take out of the group", group, vec![view.id.to_owned()])) }
        @if is_group { (form("Add a member", "group")) }
        (order_button(context, view))
        @if is_top && is_group { (ungroup("Dissolve the group", view.id, Vec::new())) }
        @if is_top && view.is_primitive() { (form("Add to a group", "group")) }
        @if is_top && view.multiplier().is_none() { (form("Clone to several nodes", "clone")) }
        @if is_clone(view.element) {
            (ui::button(context, "Unclone", &action::ResourceUnclone { resource: view.id.to_owned() }.into()))
        }
    }
}

/// Renders the button that reorders a group of several members, on its page or on a member's.
pub(super) fn order_button(context: &Context, view: &View<'_>) -> Html {
    let mut near = std::iter::once(view.element).chain(view.ancestors.first().copied());
    html! {
        @if near.any(|one| one.name() == "group" && members(one).count() > 1) {
            (ui::form_button(context, "Change the order", "group-order", &[("resource", view.id)]))
        }
    }
}
