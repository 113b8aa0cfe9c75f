//! The forms that add a member to a group, and that change the order of its members.

use cib::Element;
use pcs::resource::members;

use super::target::{Target, existing, ids_of_kind, submission, top_level};
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::{Field, FieldKind, Form, FormView, Input, Submission, choices, labelled};

pub(super) const ADD: Form = Form { name: "group", view: add_view, submit: submit_addition };

/// The form for the group that the query names, or for the group of the member that it names.
pub(super) const ORDER: Form = Form { name: "group-order", view: order_view, submit: submit_order };

const BEFORE: &str = "before";
const BEFORE_LABEL: &str = "Starts before";
const INTRODUCTION: &str =
    "The members of a group run on one node. They start in order, and stop in the reverse order.";

fn member_ids(group: &Element) -> Vec<&str> {
    members(group).filter_map(Element::id).collect()
}

/// Returns the field for a position in a known group.
fn position_in(group: &Element) -> Field {
    let mut positions = labelled(&[("", "No other member: it starts last")]);
    positions.extend(choices(member_ids(group)));
    Field::new(BEFORE, BEFORE_LABEL, FieldKind::Select(positions))
}

/// Returns the field for a position in a group that is chosen in the same form.
pub(super) fn position_field(cib: &Element) -> Field {
    let groups = top_level(cib).filter(|one| one.name() == "group");
    let ids = groups.flat_map(member_ids).map(str::to_owned).collect();
    Field::new(BEFORE, BEFORE_LABEL, FieldKind::Suggestions(ids))
        .help("A member of that group. If this is empty, the resource starts last.")
}

/// Returns the member of `group` before which a resource is put, or `None` for the end.
pub(super) fn position(
    cib: &Element,
    group: Option<&str>,
    input: &Input,
) -> Result<Option<String>> {
    let Some(before) = input.values.optional(BEFORE) else { return Ok(None) };
    let group = group.ok_or_else(|| Failure::field("group", "A position needs a group."))?;
    if pcs::resource::parent(cib, &before).and_then(Element::id) != Some(group) {
        return Err(Failure::field(BEFORE, format!("{before} is not a member of {group}.")));
    }
    Ok(Some(before))
}

fn add_view(context: &mut Context) -> Result<FormView> {
    let target = Target::read(context)?;
    let suggestions = |kind| FieldKind::Suggestions(ids_of_kind(&target.cib, kind));
    let (title, field, position) = match target.element.name() {
        "group" => (
            format!("Add a member to {}", target.id),
            Field::new("resources", "Resource", suggestions("primitive")),
            position_in(&target.element),
        ),
        _ => (
            format!("Add {} to a group", target.id),
            Field::new("group", "Group", suggestions("group"))
                .help("An existing group, or the name of a new one."),
            position_field(&target.cib),
        ),
    };
    Ok(target.form(title, vec![field.required(), position]).introduction(INTRODUCTION))
}

fn submit_addition(context: &mut Context, input: &Input) -> Result<Submission> {
    let Target { id, cib, element } = Target::read(context)?;
    let (group, member) = match element.name() {
        "group" => (id, existing(&cib, input, "resources")?),
        _ => (input.values.required("group")?, id),
    };
    let before = position(&cib, Some(&group), input)?;
    let add =
        action::GroupAdd { group: group.clone(), resources: vec![member], before, after: None };
    submission(&group, vec![add.into()])
}

fn group_of(target: &Target) -> Result<&Element> {
    let candidates = [Some(&target.element), pcs::resource::parent(&target.cib, &target.id)];
    let missing = || Failure::new(FailureKind::Rejected, format!("{} is in no group.", target.id));
    candidates.into_iter().flatten().find(|one| one.name() == "group").ok_or_else(missing)
}

fn order_view(context: &mut Context) -> Result<FormView> {
    let target = Target::read(context)?;
    let group = group_of(&target)?;
    let ids = member_ids(group);
    let mut member = Field::new("member", "Member", FieldKind::Select(choices(ids.clone())));
    member.values.extend(ids.contains(&target.id.as_str()).then(|| target.id.clone()));
    let title = format!("Order of {}", group.id().unwrap_or_default());
    let introduction = format!("{INTRODUCTION}\nThe order is now: {}.", ids.join(", "));
    Ok(target.form(title, vec![member, position_in(group)]).introduction(&introduction))
}

fn submit_order(context: &mut Context, input: &Input) -> Result<Submission> {
    let target = Target::read(context)?;
    let (group, member) = (group_of(&target)?, input.values.required("member")?);
    let (id, ids) = (group.id().unwrap_or_default(), member_ids(group));
    let missing = || Failure::field("member", format!("{member} is not a member of {id}."));
    let at = ids.iter().position(|one| *one == member).ok_or_else(missing)?;
    let before = position(&target.cib, Some(id), input)?;
    if before.as_ref() == Some(&member) || before.as_deref() == ids.get(at + 1).copied() {
        return Err(Failure::field(BEFORE, format!("{member} has this position already.")));
    }
    // A member can be moved only next to another one.
    let after = ids.last().filter(|_| before.is_none()).map(|last| (*last).to_owned());
    let add = action::GroupAdd { group: id.to_owned(), resources: vec![member], before, after };
    submission(id, vec![add.into()])
}
