//! The actions that change the access lists.

use pcs::acl::{self, Permission, SubjectKind};

use crate::ClusterProperties;
use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("acl", "enable", parse_switch, "", "Enforce the access lists").also("-f"),
    command("acl", "disable", parse_switch, "", "Stop enforcing the access lists").also("-f"),
    command("acl", "role create", parse_role_create, "<role> [description=<text>] [((read | write | deny) (xpath <query> | id <id>))...]", "Create a role").also("-f"),
    command("acl", "role delete|role remove", parse_role_delete, "<role>", "Delete a role").also("-f --autodelete"),
    command("acl", "role assign", parse_assign, "<role> [to] [user | group] <name>", "Assign a role to a user or a group").also("-f"),
    command("acl", "role unassign", parse_unassign, "<role> [from] [user | group] <name>", "Remove a role from a user or a group").also("-f --autodelete"),
    command("acl", "user create", parse_create, "<user> [<role>...]", "Add a user to the access lists").also("-f"),
    command("acl", "user delete|user remove", parse_remove, "<user>", "Remove a user from the access lists").also("-f"),
    command("acl", "group create", parse_create, "<group> [<role>...]", "Add a group to the access lists").also("-f"),
    command("acl", "group delete|group remove", parse_remove, "<group>", "Remove a group from the access lists").also("-f"),
    command("acl", "permission add", parse_permission_add, "<role> ((read | write | deny) (xpath <query> | id <id>))...", "Add permissions to a role").also("-f"),
    command("acl", "permission delete|permission remove", parse_permission_delete, "<permission id>", "Delete a permission").also("-f"),
];

fn parse_switch(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [] = input.exactly(words)?;
    let is_on = input.command() == "enable";
    Ok(ClusterProperties { properties: [("enable-acl", is_on.to_string())].into() }.into())
}

/// One permission of a role.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclPermission {
    /// `read`, `write` or `deny`.
    pub access: String,
    /// The id of an element, or an XPath expression.
    pub scope: String,
    /// `id` or `xpath`. By default, a scope that begins with `/` is an XPath expression.
    pub scope_type: Option<String>,
}

impl AclPermission {
    /// Creates a permission from the three words of `pcs acl`.
    pub fn new(access: &str, scope_type: &str, scope: &str) -> Self {
        let usual = Self { access: access.to_lowercase(), scope: scope.into(), scope_type: None };
        let scope_type = Some(scope_type.to_lowercase()).filter(|one| one != usual.scope_type());
        Self { scope_type, ..usual }
    }

    pub fn scope_type(&self) -> &str {
        self.scope_type.as_deref().unwrap_or(if self.scope.starts_with('/') {
            "xpath"
        } else {
            "id"
        })
    }
}

fn parse_permissions(input: &Input<'_>, words: &[String]) -> Parsed<Vec<AclPermission>> {
    let (triples, []) = words.as_chunks() else { return input.usage() };
    Ok(triples
        .iter()
        .map(|[access, kind, scope]| AclPermission::new(access, kind, scope))
        .collect())
}

fn with_permissions(line: CommandLine, all: &[AclPermission]) -> CommandLine {
    all.iter().fold(line, |line, one| {
        line.name("access", &one.access)
            .name("scope_type", one.scope_type())
            .text("scope", &one.scope)
    })
}

fn permissions(all: &[AclPermission]) -> Vec<Permission> {
    let permission = |one: &AclPermission| Permission {
        kind: one.access.to_lowercase(),
        scope: one.scope_type().to_lowercase(),
        target: one.scope.clone(),
    };
    all.iter().map(permission).collect()
}

fn keyword(is_group: bool) -> &'static str {
    if is_group { "group" } else { "user" }
}

fn subject_kind(is_group: Option<bool>) -> SubjectKind {
    match is_group {
        Some(true) => SubjectKind::Group,
        Some(false) => SubjectKind::User,
        None => SubjectKind::Either,
    }
}

fn parse_autodelete(input: &mut Input<'_>) -> bool {
    if input.has("--autodelete") {
        input.deprecated(
            "Flag '--autodelete' is deprecated and might be removed in a future release.",
        );
    }
    input.has("--autodelete")
}

/// Creates a role of the access lists.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclRoleCreate {
    pub role: String,
    pub description: Option<String>,
    pub permissions: Vec<AclPermission>,
}

fn parse_role_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (role, rest) = input.first(words)?;
    let description = rest.first().and_then(|word| word.strip_prefix("description="));
    if description == Some("") {
        return input.usage();
    }
    let permissions = parse_permissions(input, &rest[usize::from(description.is_some())..])?;
    Ok(AclRoleCreate { role, description: description.map(str::to_owned), permissions }.into())
}

impl Definition for AclRoleCreate {
    fn title(&self) -> String {
        format!("Create the role {}", self.role)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let is_empty = self.description.as_deref() == Some("");
        let line = pcs("acl role create").name("role", &self.role);
        let line = line.require(!is_empty, "description", "A description cannot be empty.");
        with_permissions(line.each("description", &self.description), &self.permissions)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::create_role(
            env,
            &self.role,
            self.description.as_deref(),
            &permissions(&self.permissions),
        )
    }
}

/// Deletes a role.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclRoleDelete {
    pub role: String,
    /// `true` to also remove the users and groups that have no other role.
    #[serde(default)]
    pub autodelete: bool,
}

fn parse_role_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [role] = input.exactly(words)?;
    Ok(AclRoleDelete { role, autodelete: parse_autodelete(input) }.into())
}

impl Definition for AclRoleDelete {
    fn title(&self) -> String {
        format!("Delete the role {}", self.role)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("acl role delete").name("role", &self.role).flag("--autodelete", self.autodelete)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::delete_role(env, &self.role, self.autodelete)
    }
}

/// Adds permissions to a role.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclPermissionAdd {
    pub role: String,
    pub permissions: Vec<AclPermission>,
}

fn parse_permission_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (role, rest) = input.first(words)?;
    Ok(AclPermissionAdd { role, permissions: parse_permissions(input, input.some(rest)?)? }.into())
}

impl Definition for AclPermissionAdd {
    fn title(&self) -> String {
        format!("Add permissions to {}", self.role)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("acl permission add").name("role", &self.role);
        let line = line.require(
            !self.permissions.is_empty(),
            "permissions",
            "At least one permission is required.",
        );
        with_permissions(line, &self.permissions)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::add_permissions(env, &self.role, &permissions(&self.permissions))
    }
}

/// Deletes the permission with this id.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclPermissionDelete {
    pub id: String,
}

fn parse_permission_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [id] = input.exactly(words)?;
    Ok(AclPermissionDelete { id }.into())
}

impl Definition for AclPermissionDelete {
    fn title(&self) -> String {
        format!("Delete the permission {}", self.id)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("acl permission delete").name("id", &self.id)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::delete_permission(env, &self.id)
    }
}

/// Adds a user or a group to the access lists. It must not be there yet.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclCreate {
    pub name: String,
    #[serde(default)]
    pub is_group: bool,
    #[serde(default)]
    pub roles: Vec<String>,
}

fn parse_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (name, roles) = input.first(words)?;
    Ok(AclCreate { name, is_group: input.command().starts_with("group"), roles: roles.to_vec() }
        .into())
}

impl Definition for AclCreate {
    fn title(&self) -> String {
        format!("Add {} to the access lists", self.name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs(&format!("acl {} create", keyword(self.is_group)));
        line.name("name", &self.name).names("roles", &self.roles)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::create_holder(env, &self.name, subject_kind(Some(self.is_group)), &self.roles)
    }
}

/// Gives roles to a user or a group. Its entry is created if it does not exist.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclAssign {
    pub name: String,
    #[serde(default)]
    pub is_group: bool,
    pub roles: Vec<String>,
}

impl Definition for AclAssign {
    fn title(&self) -> String {
        match self.roles.as_slice() {
            [] => format!("Add {} to the access lists", self.name),
            roles => format!("Give {} to {}", names(roles, "roles"), self.name),
        }
    }

    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        let (Self { name, is_group, roles }, view) = (self.clone(), acl::view(cib));
        if !if is_group { view.groups } else { view.users }.iter().any(|entry| entry.id == name) {
            return Some(vec![AclCreate { name, is_group, roles }.into()]);
        }
        let assign = |role| AclRoleAssign { role, name: name.clone(), is_group: Some(is_group) };
        Some(roles.into_iter().map(assign).map(Action::from).collect())
    }
}

/// Gives a role to a user or a group that is in the access lists.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclRoleAssign {
    pub role: String,
    pub name: String,
    /// Without it, the name can be that of a user or of a group.
    pub is_group: Option<bool>,
}

/// Parses `ROLE [to|from] [user|group] NAME`.
fn parse_assignment(
    input: &mut Input<'_>,
    words: &[String],
    particle: &str,
) -> Parsed<AclRoleAssign> {
    let (role, rest) = input.first(words)?;
    let (name, is_group) = match &rest[usize::from(rest.len() > 1 && rest[0] == particle)..] {
        [kind, name] if kind == "user" || kind == "group" => (name, Some(kind == "group")),
        [name] => {
            input.deprecated("Assigning / unassigning a role to a user / group without specifying 'user' or 'group' keyword is deprecated and might be removed in a future release.");
            (name, None)
        }
        _ => return input.usage(),
    };
    Ok(AclRoleAssign { role, name: name.clone(), is_group })
}

fn parse_assign(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    parse_assignment(input, words, "to").map(Action::from)
}

impl Definition for AclRoleAssign {
    fn title(&self) -> String {
        format!("Give {} to {}", self.role, self.name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("acl role assign").name("role", &self.role).keyword("to");
        self.is_group
            .map(keyword)
            .into_iter()
            .fold(line, CommandLine::keyword)
            .name("name", &self.name)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::assign(env, &self.role, &self.name, subject_kind(self.is_group))
    }
}

/// Takes a role from a user or a group.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclRoleUnassign {
    pub role: String,
    pub name: String,
    /// Without it, the name can be that of a user or of a group.
    pub is_group: Option<bool>,
    /// `true` to also remove the user or group if it has no other role.
    #[serde(default)]
    pub autodelete: bool,
}

fn parse_unassign(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let AclRoleAssign { role, name, is_group } = parse_assignment(input, words, "from")?;
    Ok(AclRoleUnassign { role, name, is_group, autodelete: parse_autodelete(input) }.into())
}

impl Definition for AclRoleUnassign {
    fn title(&self) -> String {
        format!("Take {} from {}", self.role, self.name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("acl role unassign").name("role", &self.role).keyword("from");
        let line = self.is_group.map(keyword).into_iter().fold(line, CommandLine::keyword);
        line.name("name", &self.name).flag("--autodelete", self.autodelete)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::unassign(env, &self.role, &self.name, subject_kind(self.is_group), self.autodelete)
    }
}

/// Removes a user or a group from the access lists.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AclRemove {
    pub name: String,
    #[serde(default)]
    pub is_group: bool,
}

fn parse_remove(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [name] = input.exactly(words)?;
    Ok(AclRemove { name, is_group: input.command().starts_with("group") }.into())
}

impl Definition for AclRemove {
    fn title(&self) -> String {
        format!("Remove {} from the access lists", self.name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs(&format!("acl {} delete", keyword(self.is_group))).name("name", &self.name)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        acl::delete_holder(env, &self.name, subject_kind(Some(self.is_group)))
    }
}
