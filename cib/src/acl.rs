//! Enforces the access control lists (ACLs) stored in the CIB.
//!
//! An element without a permission of its own inherits the permission of its nearest ancestor that
//! has one. If several permissions match the same element, deny overrides write, and write
//! overrides read.

use std::collections::BTreeMap;

use model::ExitCode;

use crate::edit::{self, EditError, Request};
use crate::patch;
use crate::path::Path;
use crate::tree::{Content, Element};
use crate::versions::{self, Version};
use crate::xpath::Query;

/// An access level. Later variants override earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Grant {
    /// Read-only access.
    Read,
    /// Read and write access.
    Write,
    /// No access.
    Deny,
}

/// The permissions of one user for a CIB.
#[derive(Clone, Debug)]
pub enum Permissions {
    /// Full access, because ACLs are disabled or the user is exempt.
    All,
    /// Access limited by ACL rules. A user without rules has no access.
    Listed {
        /// The user name, for error messages.
        user: String,
        /// The access levels, each with the XPath query that selects its elements.
        rules: Vec<(Grant, Query)>,
    },
}

/// Returns `true` if ACLs never apply to this user.
pub fn is_exempt(user: &str) -> bool {
    model::PRIVILEGED_USERS.contains(&user)
}

/// The access levels of one user, keyed by the child indices that lead from the root to an element.
pub type Grants = BTreeMap<Vec<usize>, Grant>;

/// Returns the access levels of a user in the given groups, even if ACLs are disabled. Returns
/// `None` for an exempt user.
pub fn grants(document: &Element, user: &str, groups: &[String]) -> Option<Grants> {
    (!is_exempt(user)).then(|| marks(document, &rules_for(document, user, groups)))
}

/// Returns the ACL rules that apply to a user in the given groups.
fn rules_for(document: &Element, user: &str, groups: &[String]) -> Vec<(Grant, Query)> {
    let lists = document.at(&["configuration", "acls"]);
    let applies = |list: &Element| {
        let name = list.get("name").or_else(|| list.id()).unwrap_or_default();
        match list.name() {
            "acl_target" | "acl_user" => name == user,
            "acl_group" => groups.iter().any(|group| group == name),
            _ => false,
        }
    };
    lists
        .into_iter()
        .flat_map(Element::children)
        .filter(|list| applies(list))
        .flat_map(|list| list.children_named("role"))
        .filter_map(Element::id)
        .filter_map(|role| {
            lists?.children_named("acl_role").find(|candidate| candidate.id() == Some(role))
        })
        .flat_map(|role| role.children_named("acl_permission"))
        .filter_map(rule)
        .collect()
}

impl Permissions {
    /// Returns the permissions that the CIB grants to a user in the given groups.
    pub fn of(document: &Element, user: &str, groups: &[String]) -> Self {
        if is_exempt(user) || !enabled(document) {
            return Self::All;
        }
        let rules = rules_for(document, user, groups);
        Self::Listed { user: user.to_owned(), rules }
    }

    /// Returns the readable part of the CIB, or `None` if nothing is readable.
    ///
    /// Unreadable ancestors of a readable element keep only their name and ID.
    pub fn readable(&self, document: &Element) -> Option<Element> {
        match self {
            Self::All => Some(document.clone()),
            Self::Listed { rules, .. } => {
                let marks = marks(document, rules);
                visible(document, &mut Vec::new(), None, &marks)
            }
        }
    }

    /// Returns `true` if the user may change every element of the configuration section.
    pub fn may_write_configuration(&self, document: &Element) -> bool {
        match self {
            Self::All => true,
            Self::Listed { rules, .. } => {
                may_write("/cib/configuration", document, &marks(document, rules))
            }
        }
    }

    /// Checks that the user may make all changes from `old` to `new`.
    ///
    /// # Errors
    /// Returns an error with the path of the first forbidden change.
    pub fn check(&self, old: &Element, new: &Element) -> Result<(), EditError> {
        let Self::Listed { user, rules } = self else { return Ok(()) };
        let (before, after) = (marks(old, rules), marks(new, rules));
        for change in patch::diff_unversioned(old, new).children_named("change") {
            let text = change.get("path").unwrap_or_default();
            let allowed = match change.get("operation") {
                // A new element is checked at its position in the new CIB.
                Some("create") => may_create(change, text, new, &after),
                Some("modify") if text == "/cib" && only_versions(change) => true,
                _ => {
                    may_write(text, old, &before)
                        && (change.get("operation") != Some("modify")
                            || may_write(text, new, &after))
                }
            };
            if !allowed {
                return Err(EditError {
                    code: ExitCode::InsufficientPriv,
                    message: format!("the access lists do not let user `{user}` change {text}"),
                });
            }
        }
        Ok(())
    }

    /// Applies a request if these permissions allow it.
    ///
    /// # Errors
    /// Returns an error if [`edit::apply`] fails or the request makes a forbidden change.
    pub fn apply(&self, old: &Element, request: &Request) -> Result<Element, EditError> {
        let mut new = edit::apply(old, request)
            .map_err(|error| self.hidden_conflict(old, request, &error).unwrap_or(error))?;
        self.check(old, &new)?;
        let Self::Listed { user, rules } = self else { return Ok(new) };
        if grant_at(&[], &marks(old, rules)) == Some(Grant::Write) {
            return Ok(new);
        }
        if sets_version(old, request) {
            return Err(EditError {
                code: ExitCode::InsufficientPriv,
                message: format!("the access lists do not let user `{user}` set the CIB's version"),
            });
        }
        // A replacement or a patch has the epoch of an edited file. A CIB that skipped epochs would
        // supersede later configurations.
        let (given, regular) = (Version::of(&new), regular_version(old, &new));
        if (given.admin_epoch, given.epoch) > (regular.admin_epoch, regular.epoch) {
            regular.write(&mut new);
        }
        Ok(new)
    }

    /// Returns a "permission denied" error if a request fails on the whole CIB but would succeed on
    /// the part that the user can read. This happens when the user tries to create an element that
    /// already exists but is hidden by ACLs.
    fn hidden_conflict(
        &self,
        old: &Element,
        request: &Request,
        error: &EditError,
    ) -> Option<EditError> {
        let Self::Listed { user, .. } = self else { return None };
        if error.code != ExitCode::Config {
            return None;
        }
        edit::apply(&self.readable(old)?, request).ok()?;
        Some(EditError {
            code: ExitCode::InsufficientPriv,
            message: format!(
                "permission denied: the access lists do not let user `{user}` see or change an element that this change affects"
            ),
        })
    }
}

/// Returns `true` if ACLs are enabled in the CIB.
pub fn enabled(document: &Element) -> bool {
    document
        .at(&["configuration", "crm_config"])
        .into_iter()
        .flat_map(Element::children)
        .flat_map(Element::children)
        .find(|pair| pair.get("name") == Some("enable-acl"))
        .and_then(|pair| pair.get("value"))
        .is_some_and(model::is_true)
}

fn rule(permission: &Element) -> Option<(Grant, Query)> {
    let grant = match permission.get("kind")? {
        "read" => Grant::Read,
        "write" => Grant::Write,
        "deny" => Grant::Deny,
        _ => return None,
    };
    let with = permission.get("attribute").map(|name| format!("[@{name}]")).unwrap_or_default();
    let xpath = if let Some(xpath) = permission.get("xpath") {
        xpath.to_owned()
    } else if let Some(id) = permission.get("reference") {
        format!("//*[@id='{id}']{with}")
    } else {
        format!("//{}{with}", permission.get("object-type")?)
    };
    Some((grant, Query::parse(&xpath).ok()?))
}

fn marks(document: &Element, rules: &[(Grant, Query)]) -> Grants {
    let mut marks = Grants::new();
    for (grant, query) in rules {
        // If an XPath query is too expensive to evaluate, a read or write rule grants nothing, and
        // a deny rule applies to the whole CIB.
        let places: Vec<Vec<usize>> = match query.select(document) {
            Ok(found) => {
                found.into_iter().filter(|one| !one.is_comment).map(|one| one.place).collect()
            }
            Err(_) if *grant == Grant::Deny => vec![Vec::new()],
            Err(_) => Vec::new(),
        };
        for place in places {
            let mark = marks.entry(place).or_insert(*grant);
            *mark = (*mark).max(*grant);
        }
    }
    marks
}

fn visible(
    element: &Element,
    place: &mut Vec<usize>,
    inherited: Option<Grant>,
    marks: &Grants,
) -> Option<Element> {
    let grant = marks.get(place).copied().or(inherited);
    let readable = matches!(grant, Some(Grant::Read | Grant::Write));
    let mut shown = if readable {
        element.without_content()
    } else {
        let mut bare = Element::new(element.name());
        if let Some(id) = element.id() {
            bare.set("id", id);
        }
        bare
    };
    let mut any = false;
    for (at, content) in element.content().iter().enumerate() {
        match content {
            Content::Element(child) => {
                place.push(at);
                if let Some(child) = visible(child, place, grant, marks) {
                    shown.push(child);
                    any = true;
                }
                place.pop();
            }
            other if readable => shown.content_mut().push(other.clone()),
            Content::Text(_) | Content::Comment(_) => {}
        }
    }
    (readable || any).then_some(shown)
}

/// Returns the access level of an element, which is its own or that of its nearest ancestor.
fn grant_at(place: &[usize], marks: &Grants) -> Option<Grant> {
    (0..=place.len()).rev().find_map(|length| marks.get(&place[..length]).copied())
}

fn may_write(text: &str, document: &Element, marks: &Grants) -> bool {
    // The path of a comment does not identify an element, so the parent's permission applies.
    let parent = text.strip_suffix("/comment").unwrap_or(text);
    let place = Path::parse(text)
        .ok()
        .and_then(|path| path.place(document))
        .or_else(|| Path::parse(parent).ok().and_then(|path| path.place(document)));
    place.is_some_and(|place| is_writable(&place, marks))
}

/// Returns `true` if an ACL rule forbids writing to the element at `place` or to anything below it.
/// Such a subtree must not be deleted as a whole.
fn denied_below(place: &[usize], marks: &Grants) -> bool {
    marks
        .range(place.to_vec()..)
        .take_while(|(other, _)| other.starts_with(place))
        .any(|(_, grant)| *grant != Grant::Write)
}

fn may_create(change: &Element, text: &str, new: &Element, marks: &Grants) -> bool {
    let Some(mut place) = Path::parse(text).ok().and_then(|path| path.place(new)) else {
        return false;
    };
    let position = change.get("position").and_then(|p| p.parse::<usize>().ok());
    place.extend(position);
    if text.starts_with("/cib/configuration/acls") {
        return is_writable(&place, marks);
    }
    let created = change.children().next();
    created.map_or_else(|| is_writable(&place, marks), |element| may_add(element, &place, marks))
}

fn is_writable(place: &[usize], marks: &Grants) -> bool {
    grant_at(place, marks) == Some(Grant::Write) && !denied_below(place, marks)
}

/// Returns `true` if the user may add `element` at `place`.
///
/// An element that has only an ID needs no permission of its own if the user may add all of its
/// content. So the right to write an `nvpair` includes the right to create its set.
fn may_add(element: &Element, place: &[usize], marks: &Grants) -> bool {
    if is_writable(place, marks) {
        return true;
    }
    let may_add_child = |(at, content): (usize, &Content)| match content {
        Content::Element(child) => may_add(child, &[place, &[at][..]].concat(), marks),
        Content::Text(_) | Content::Comment(_) => false,
    };
    element.name() != "acls"
        && grant_at(place, marks) != Some(Grant::Deny)
        && element.attributes().all(|(name, _)| name == "id")
        && !element.content().is_empty()
        && element.content().iter().enumerate().all(may_add_child)
}

/// Returns `true` if a request sets the version itself, which requires write access to `<cib>`.
fn sets_version(old: &Element, request: &Request) -> bool {
    let Request::Modify { xml, .. } = request else { return matches!(request, Request::Bump) };
    let differs = |name: &str| xml.get(name).is_some_and(|value| old.get(name) != Some(value));
    xml.name() == "cib" && Version::ATTRIBUTES.into_iter().any(differs)
}

/// Returns the version that the changes from `old` to `new` give if they do not set one.
fn regular_version(old: &Element, new: &Element) -> Version {
    let mut regular = new.clone();
    Version::of(old).write(&mut regular);
    versions::bump(old, &mut regular);
    Version::of(&regular)
}

/// Returns `true` if a change affects only the version attributes, which requires no permission.
fn only_versions(change: &Element) -> bool {
    change.children_named("change-list").flat_map(Element::children).all(|attribute| {
        attribute.get("name").is_some_and(|name| Version::ATTRIBUTES.contains(&name))
    })
}

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::Permissions;
    use crate::edit::{Request, Target};
    use crate::{Element, parse};

    fn document() -> Element {
        parse(r#"<cib validate-with="none" epoch="5" num_updates="3" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cs"><nvpair id="cn" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<resources><primitive id="A" type="D"><instance_attributes id="Ai"><nvpair id="Ain" name="password" value="s"/></instance_attributes></primitive><primitive id="B" type="D"/></resources>
<acls><acl_target id="reader"><role id="r"/></acl_target><acl_target id="owner"><role id="w"/></acl_target><acl_group id="ops"><role id="w2"/></acl_group>
<acl_role id="r"><acl_permission id="p1" kind="read" xpath="/cib"/><acl_permission id="p2" kind="deny" xpath="//nvpair[@name='password']"/></acl_role>
<acl_role id="w"><acl_permission id="p3" kind="write" reference="A"/><acl_permission id="p3r" kind="read" reference="A"/></acl_role>
<acl_role id="w2"><acl_permission id="p4" kind="write" xpath="//resources"/><acl_permission id="p5" kind="deny" object-type="nvpair" attribute="value"/></acl_role>
</acls></configuration><status/></cib>"#).unwrap()
    }

    fn of(user: &str, group: &str) -> Permissions {
        Permissions::of(&document(), user, &[group.to_owned()])
    }

    fn xpath(text: &str) -> Target {
        Target::XPath(text.to_owned())
    }

    #[test]
    fn unreadable_elements_are_hidden() {
        let document = document();
        assert_eq!(of("root", "").readable(&document), Some(document.clone()));
        assert_eq!(of("stranger", "").readable(&document), None);
        let seen = of("reader", "").readable(&document).unwrap();
        assert!(seen.find_id("B").is_some() && seen.find_id("Ai").is_some());
        assert!(seen.find_id("Ain").is_none());
        let seen = of("owner", "").readable(&document).unwrap();
        assert_eq!(
            seen.to_xml_compact(),
            "<cib><configuration><resources><primitive id=\"A\" type=\"D\">\
             <instance_attributes id=\"Ai\"><nvpair id=\"Ain\" name=\"password\" value=\"s\"/>\
             </instance_attributes></primitive></resources></configuration></cib>"
        );
    }

    #[test]
    fn a_write_without_permission_is_denied() {
        let modify = |id: &str| Request::Modify {
            target: Target::Document,
            xml: Element::new("primitive").with("id", id).with("type", "S"),
            allow_create: false,
        };
        let create = Request::Create {
            target: Target::Section("resources".into()),
            xml: Element::new("primitive").with("id", "C"),
        };
        let delete = |what: &str| Request::Delete { target: xpath(what), xml: None };
        let try_it = |user: &str, group: &str, request: &Request| {
            of(user, group).apply(&document(), request).map(|_| ()).map_err(|e| e.code)
        };
        let denied = Err(ExitCode::InsufficientPriv);
        assert_eq!(try_it("root", "", &modify("B")), Ok(()));
        assert_eq!(try_it("owner", "", &modify("A")), Ok(()));
        assert_eq!(try_it("owner", "", &modify("B")), denied);
        assert_eq!(try_it("owner", "", &create), denied);
        assert_eq!(try_it("reader", "", &modify("A")), denied);
        assert_eq!(try_it("stranger", "", &modify("A")), denied);
        assert_eq!(try_it("one", "ops", &create), Ok(()));
        assert_eq!(try_it("one", "ops", &delete("//primitive[@id='B']")), Ok(()));
        // Primitive A contains an element that this group may not change.
        assert_eq!(try_it("one", "ops", &delete("//primitive[@id='A']")), denied);
        assert_eq!(try_it("one", "ops", &delete("//nvpair[@id='Ain']")), denied);
        assert_eq!(try_it("one", "ops", &delete("//acl_role[@id='w2']")), denied);
    }

    #[test]
    fn the_right_to_write_a_pair_includes_its_set_but_not_the_version() {
        let text = document().to_xml().replace(
            r#"kind="write" reference="A""#,
            r#"kind="write" xpath="//nvpair[@name='a']""#,
        );
        let document = parse(&text).unwrap();
        let permissions = Permissions::of(&document, "owner", &[]);
        let apply = |request: &Request| {
            permissions.apply(&document, request).map(|_| ()).map_err(|error| error.code)
        };
        let modify = |text: &str| {
            let xml = parse(text).unwrap();
            apply(&Request::Modify { target: Target::Document, xml, allow_create: false })
        };
        let add = |attributes: &str, content: &str| {
            modify(&format!(
                "<primitive id='B'><meta_attributes {attributes}>{content}</meta_attributes></primitive>"
            ))
        };
        let denied = Err(ExitCode::InsufficientPriv);
        assert_eq!(add("id='m'", "<nvpair id='n' name='a'/>"), Ok(()));
        assert_eq!(add("id='m'", "<nvpair id='n' name='a'/><nvpair id='o' name='b'/>"), denied);
        assert_eq!(add("id='m' score='1'", "<nvpair id='n' name='a'/>"), denied);
        assert_eq!(add("id='m'", ""), denied);
        assert_eq!(modify("<cib admin_epoch='7'/>"), denied);
        assert_eq!(apply(&Request::Bump), denied);
    }

    #[test]
    fn a_replacement_or_a_patch_cannot_raise_the_epoch_without_permission() {
        let old = document();
        let epochs = |user: &str, kind: &str, key: &str, value: &str| {
            let mut new = old.clone().with(key, value);
            new.find_id_mut("A").unwrap().set("type", kind);
            let patch = Request::Patch(crate::patch::diff(&old, &new));
            let unversioned = Request::Patch(crate::patch::diff_unversioned(&old, &new));
            [unversioned, patch, Request::Replace { target: Target::Document, xml: new }].map(
                |request| {
                    let result = of(user, "").apply(&old, &request);
                    result.map(|new| crate::Version::of(&new).epoch).map_err(|error| error.code)
                },
            )
        };
        assert_eq!(epochs("reader", "D", "epoch", "6"), [Ok(5); 3]);
        assert_eq!(epochs("reader", "D", "admin_epoch", "1"), [Ok(5); 3]);
        for epoch in ["5", "6", "80"] {
            assert_eq!(epochs("owner", "S", "epoch", epoch), [Ok(6); 3], "{epoch}");
        }
        assert_eq!(epochs("root", "S", "epoch", "80"), [Ok(80), Ok(80), Ok(81)]);
    }

    #[test]
    fn disabled_acls_grant_all_permissions() {
        let text = document().to_xml().replace("value=\"true\"", "value=\"false\"");
        let off = parse(&text).unwrap();
        assert!(matches!(Permissions::of(&off, "stranger", &[]), Permissions::All));
    }
}
