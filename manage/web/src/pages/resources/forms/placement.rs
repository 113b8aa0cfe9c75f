//! The forms that move, ban and clone a resource.

use pengine::status::NodeStatus;

use super::fields;
use super::target::{Target, submission};
use crate::context::Context;
use crate::failure::Result;
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission};
use crate::pages::resources::view::{by_owner, is_promotable};
use crate::ui::{self, State};

pub(super) const MOVE: Form = Form { name: "move", view: move_view, submit: submit_move };
pub(super) const BAN: Form = Form { name: "ban", view: ban_view, submit: submit_ban };
pub(super) const CLONE: Form = Form { name: "clone", view: clone_view, submit: submit_clone };

/// Pairs of a node's name and its label.
type Nodes = Vec<(String, String)>;

/// Returns the nodes on which a resource runs, and the other nodes. Of a promotable clone, only the
/// promoted instances count.
fn nodes(context: &mut Context, target: &Target) -> Result<(Nodes, Nodes)> {
    let status = context.status()?;
    let state = &status.state.snapshot.status;
    let mut instances =
        by_owner(&ui::resources::instances(state)).remove(&*target.id).unwrap_or_default();
    let is_promotable = is_promotable(&target.element);
    instances.retain(|one| !is_promotable || one.status.role == "Promoted");
    let (mut present, mut others) = (Vec::new(), Vec::new());
    for node @ NodeStatus { name, .. } in &state.nodes {
        if instances.iter().any(|one| one.is_on(name)) {
            let note = if is_promotable { "it is promoted here" } else { "it runs here" };
            present.push((name.clone(), format!("{name} ({note})")));
        } else {
            let label = match State::of_node(node, status.state.live.as_ref()) {
                (State::Well, _) => name.clone(),
                (_, word) => format!("{name} ({word})"),
            };
            others.push((name.clone(), label));
        }
    }
    Ok((present, others))
}

fn move_view(context: &mut Context) -> Result<FormView> {
    let target = Target::read(context)?;
    let (present, mut others) = nodes(context, &target)?;
    others.insert(0, (String::new(), "The best other node".to_owned()));
    let keep = Field::new("keep", "Keep a constraint that holds it there", FieldKind::Check).help(
        "Without one, the cluster may move it again later. \"Clear moves and bans\" removes the constraint.",
    );
    let (title, verb) = match is_promotable(&target.element) {
        true => (format!("Move the promoted role of {}", target.id), "is promoted"),
        false => (format!("Move {}", target.id), "runs"),
    };
    let names: Vec<&str> = present.iter().map(|(name, _)| name.as_str()).collect();
    let place = if names.is_empty() { "no node".to_owned() } else { names.join(", ") };
    let form =
        target.form(title, vec![Field::new("node", "Move to", FieldKind::Select(others)), keep]);
    Ok(form.introduction(&format!("It {verb} on {place} now.")))
}

fn submit_move(context: &mut Context, input: &Input) -> Result<Submission> {
    let Target { id, element, .. } = Target::read(context)?;
    let (node, keep) = (input.values.optional("node"), input.values.flag("keep"));
    let promoted = is_promotable(&element);
    submission(
        &id,
        vec![
            action::ResourceMove {
                resource: id.clone(),
                node,
                promoted,
                keep,
                ..Default::default()
            }
            .into(),
        ],
    )
}

fn ban_view(context: &mut Context) -> Result<FormView> {
    let target = Target::read(context)?;
    let (present, others) = nodes(context, &target)?;
    let mut fields =
        vec![Field::new("node", "Node", FieldKind::Select([present, others].concat()))];
    if is_promotable(&target.element) {
        fields.push(Field::new("promoted", "Ban only the promoted role", FieldKind::Check));
    }
    let introduction = "It stays off the node, even if no other node is left, \
                        until you choose \"Clear moves and bans\".";
    Ok(target.form(format!("Ban {} from a node", target.id), fields).introduction(introduction))
}

fn submit_ban(context: &mut Context, input: &Input) -> Result<Submission> {
    let id = context.query.text("resource");
    let (node, promoted) = (Some(input.values.required("node")?), input.values.flag("promoted"));
    submission(
        id,
        vec![
            action::ResourceBan { resource: id.to_owned(), node, promoted, ..Default::default() }
                .into(),
        ],
    )
}

fn clone_view(context: &mut Context) -> Result<FormView> {
    let target = Target::read(context)?;
    let promotable = Field::new("promotable", "Promote one instance", FieldKind::Check)
        .help("For a service with a primary and replicas, such as a database. Its agent must support this.");
    let options =
        fields::clone_options().iter().map(|one| fields::field("m.", one, false)).collect();
    Ok(target
        .form(format!("Clone {}", target.id), vec![promotable])
        .introduction("A clone runs one instance of the resource on each node.")
        .group(Group::folded("More options", options)))
}

fn submit_clone(context: &mut Context, input: &Input) -> Result<Submission> {
    let id = context.query.text("resource");
    let (promotable, meta) = (input.values.flag("promotable"), input.values.options("m."));
    submission(
        id,
        vec![
            action::ResourceClone {
                resource: id.to_owned(),
                promotable,
                meta: meta.into(),
                ..Default::default()
            }
            .into(),
        ],
    )
}
