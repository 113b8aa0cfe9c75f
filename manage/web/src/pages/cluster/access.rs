//! The access lists: roles, users and groups, with their forms.

use action::AclPermission;
use maud::{Html, html};
use pcs::acl::{AclView, RoleView, SubjectView};

use super::frame::{self, ACCESS};
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission, choices, labelled};
use crate::reply::{Reply, Section};
use crate::ui::{self, State};

pub(super) const ROLE_FORM: Form = Form { name: "role", view: role_view, submit: submit_role };

pub(super) const PERMISSIONS_FORM: Form =
    Form { name: "permissions", view: permissions_view, submit: submit_permissions };

pub(super) const ASSIGN_FORM: Form =
    Form { name: "assign-roles", view: assign_view, submit: submit_assignment };

/// The XPath expression that selects the whole CIB.
const EVERYTHING: &str = "/cib";

const ROLE_WARNING: &str =
    "The right to change a resource or an alert is the right to run programs on the nodes.";

/// The kinds of permission, each with the label of its field.
const KINDS: [(&str, &str); 3] =
    [("read", "May read"), ("write", "May change"), ("deny", "May not see")];

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let acls = pcs::acl::view(&context.session.configuration()?);
    // Only enabled access lists can hide the property that enables them.
    let is_on = acls.enabled || context.session.is_filtered();
    let properties = [("enable-acl".to_owned(), (!is_on).to_string())].into();
    let switch = ui::button(
        context,
        if is_on { "Switch off" } else { "Switch on" },
        &action::ClusterProperties { properties }.into(),
    );
    let state = html! {
        @if is_on {
            p { (State::Well.label("on")) }
            p.secondary { "A user may do only what a role allows. root and hacluster may do everything." }
        } @else {
            p { (State::Stopped.label("off")) }
            p.secondary { "Roles have no effect until you switch the access lists on." }
        }
    };
    let add_role = ui::form_button(context, "Add a role", ROLE_FORM.name, &[]);
    let assign = html! {
        @if !acls.roles.is_empty() {
            (ui::form_button(context, "Add a user or group", ASSIGN_FORM.name, &[]))
        }
    };
    let content = html! {
        (ui::section("access", "Access lists", &switch, &state))
        (ui::section("roles", "Roles", &add_role, &roles(context, &acls)))
        (ui::section("users", "Users and groups", &assign, &subjects(context, &acls)))
    };
    Ok(frame::page(context, ACCESS, &content).into())
}

fn roles(context: &Context, acls: &AclView) -> Html {
    if acls.roles.is_empty() {
        return ui::empty(
            "There are no roles. Add a role first, and then give it to a user or a group.",
            &html! {},
        );
    }
    let rows = html! {
        @for role in &acls.roles {
            tr {
                th scope="row" {
                    (role.id) @if let Some(text) = &role.description { div.secondary { (text) } }
                }
                td.grow {
                    @for one in &role.permissions {
                        @let known = KINDS.iter().find(|(kind, _)| *kind == one.kind);
                        div {
                            (known.map_or(&*one.kind, |(_, label)| label)) " "
                            @if let Some(name) = &one.attribute { "the attribute " code { (name) } " of " }
                            @if one.scope == "object-type" { "each element " }
                            @if one.target == EVERYTHING { "everything" } @else { code { (one.target) } }
                        }
                    }
                    @if role.permissions.is_empty() { span.secondary { "None" } }
                }
                td.actions {
                    (ui::form_button(context, "Edit", PERMISSIONS_FORM.name, &[("role", &role.id)]))
                    (ui::button(context, "Delete", &action::AclRoleDelete { role: role.id.clone(), ..Default::default() }.into()))
                }
            }
        }
    };
    ui::table(&["Role", "Permissions", ""], &rows)
}

fn kind(is_group: bool) -> &'static str {
    if is_group { "group" } else { "user" }
}

fn subjects(context: &Context, acls: &AclView) -> Html {
    if acls.users.is_empty() && acls.groups.is_empty() {
        return html! { p.secondary { "No user or group has a role." } };
    }
    let row = |subject: &SubjectView, is_group: bool| {
        let remove = action::AclRemove { name: subject.id.clone(), is_group }.into();
        let query = [("name", subject.id.as_str()), ("kind", kind(is_group))];
        html! {
            tr {
                th scope="row" { (subject.name.as_ref().unwrap_or(&subject.id)) " " span.tag { (kind(is_group)) } }
                td.grow { (subject.roles.join(", ")) }
                td.actions {
                    (ui::form_button(context, "Edit", ASSIGN_FORM.name, &query))
                    (ui::button(context, "Remove", &remove))
                }
            }
        }
    };
    let rows = html! {
        @for one in &acls.users { (row(one, false)) } @for one in &acls.groups { (row(one, true)) }
    };
    ui::table(&["Name", "Roles", ""], &rows)
}

fn role_view(_: &mut Context) -> Result<FormView> {
    let bases = labelled(&[
        ("read", "May read everything"),
        ("write", "May change everything"),
        ("none", "Only the parts below"),
    ]);
    let fields = vec![
        Field::text("role", "Name").required(),
        Field::new("base", "The whole cluster", FieldKind::Radio(bases)).value("read"),
    ];
    Ok(FormView::new(Section::Cluster, "Add a role", ACCESS, fields)
        .introduction(ROLE_WARNING)
        .group(Group::open("Individual parts", part_fields())))
}

/// Returns an empty field for each kind of permission.
fn part_fields() -> Vec<Field> {
    let help = "One on each line: the id of a resource or of another element, or an XPath \
                expression that begins with /. The whole cluster is /cib.";
    let mut parts = Vec::from(KINDS.map(|(kind, label)| Field::new(kind, label, FieldKind::Lines)));
    help.clone_into(&mut parts[0].help);
    parts
}

fn find_role(context: &mut Context) -> Result<RoleView> {
    let mut roles = pcs::acl::view(&context.session.configuration()?).roles.into_iter();
    let role = roles.find(|one| one.id == context.query.text("role"));
    role.ok_or_else(|| Failure::not_found("There is no such role."))
}

fn permissions_view(context: &mut Context) -> Result<FormView> {
    let role = find_role(context)?;
    let filled = |field: Field| {
        let own = role.permissions.iter().filter(|one| one.kind == field.name);
        let lines: Vec<String> = own.map(|one| as_line(&one.target)).collect();
        field.value(lines.join("\r\n"))
    };
    let fields = part_fields().into_iter().map(filled).collect();
    Ok(FormView::new(Section::Cluster, format!("Permissions of {}", role.id), ACCESS, fields)
        .introduction(ROLE_WARNING))
}

fn as_line(target: &str) -> String {
    target.trim().replace(['\r', '\n'], " ")
}

/// Adds and deletes the permissions of the edited lines. The others keep their ids and attributes.
fn submit_permissions(context: &mut Context, input: &Input) -> Result<Submission> {
    let role = find_role(context)?;
    let (mut actions, mut permissions) = (Vec::new(), Vec::<AclPermission>::new());
    for (kind, _) in KINDS {
        let (old, new) = (input.initial.lines(kind), input.values.lines(kind));
        let is_removed = |line: String| old.contains(&line) && !new.contains(&line);
        let own = role.permissions.iter().filter(|one| one.kind == kind);
        let removed = own.filter(|one| is_removed(as_line(&one.target)));
        actions
            .extend(removed.map(|one| action::AclPermissionDelete { id: one.id.clone() }.into()));
        permissions.extend(new.iter().filter(|line| !old.contains(line)).map(|line| {
            AclPermission { access: kind.to_owned(), scope: line.clone(), scope_type: None }
        }));
    }
    if !permissions.is_empty() {
        actions.insert(0, action::AclPermissionAdd { role: role.id, permissions }.into());
    }
    Submission::of_edits(actions, ACCESS)
}

fn submit_role(_: &mut Context, input: &Input) -> Result<Submission> {
    let role = input.values.required("role")?;
    let mut permissions = Vec::new();
    for (kind, _) in KINDS {
        let whole = (input.values.text("base") == kind).then(|| EVERYTHING.to_owned());
        let scopes = whole.into_iter().chain(input.values.lines(kind));
        permissions.extend(scopes.map(|scope| AclPermission {
            access: kind.to_owned(),
            scope,
            scope_type: None,
        }));
    }
    if permissions.is_empty() {
        return Err(Failure::field("read", "Name at least one part"));
    }
    Ok(Submission {
        actions: vec![action::AclRoleCreate { role, permissions, ..Default::default() }.into()],
        next: ACCESS.to_owned(),
    })
}

/// Returns the roles that a user or a group has now.
fn current_roles(acls: &AclView, name: &str, is_group: bool) -> Vec<String> {
    let subjects = if is_group { &acls.groups } else { &acls.users };
    subjects.iter().find(|one| one.id == name).map(|one| one.roles.clone()).unwrap_or_default()
}

/// Builds the form for a new user or group, or for the one that the query names.
fn assign_view(context: &mut Context) -> Result<FormView> {
    let acls = pcs::acl::view(&context.session.configuration()?);
    let roles = Field::new(
        "roles",
        "Roles",
        FieldKind::Checks(choices(acls.roles.iter().map(|role| &role.id))),
    );
    if let Some(name) = context.query.optional("name") {
        let values = current_roles(&acls, &name, context.query.text("kind") == kind(true));
        return Ok(FormView::new(
            Section::Cluster,
            format!("Roles of {name}"),
            ACCESS,
            vec![Field { values, ..roles }],
        ));
    }
    let fields = vec![
        Field::text("name", "Name")
            .help("The account must exist on the nodes, in the group haclient.")
            .required(),
        Field::new(
            "kind",
            "Kind",
            FieldKind::Radio(labelled(&[("user", "User"), ("group", "Group")])),
        )
        .value("user"),
        roles,
    ];
    Ok(FormView::new(Section::Cluster, "Add a user or group", ACCESS, fields))
}

fn submit_assignment(context: &mut Context, input: &Input) -> Result<Submission> {
    let is_edit = context.query.optional("name").is_some();
    let subject = if is_edit { &context.query } else { &input.values };
    let (name, is_group) = (subject.required("name")?, subject.text("kind") == kind(true));
    let mut roles = input.values.list("roles");
    if roles.is_empty() {
        return Err(Failure::field("roles", "Choose at least one role"));
    }
    let current =
        current_roles(&pcs::acl::view(&context.session.configuration()?), &name, is_group);
    // Only the edited boxes count, so that what others have changed meanwhile is kept.
    let shown = if is_edit { input.initial.list("roles") } else { Vec::new() };
    let unassign = |role: &String| {
        let (role, name, is_group) = (role.clone(), name.clone(), Some(is_group));
        action::AclRoleUnassign { role, name, is_group, autodelete: false }.into()
    };
    let removed = current.iter().filter(|role| shown.contains(role) && !roles.contains(role));
    let mut actions: Vec<action::Action> = removed.map(unassign).collect();
    roles.retain(|role| !shown.contains(role) && !current.contains(role));
    if !roles.is_empty() {
        actions.insert(0, action::AclAssign { name, is_group, roles }.into());
    } else if actions.is_empty() {
        return Err(Failure::field("roles", format!("{name} already has these roles")));
    }
    Ok(Submission { actions, next: ACCESS.to_owned() })
}
