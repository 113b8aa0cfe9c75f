//! Validates and generates the ids of CIB elements.

use std::collections::BTreeSet;

use cib::Element;

use crate::environment::Environment;
use crate::message::Message;

fn may_begin(c: char) -> bool {
    may_begin_generated(c) || (!c.is_ascii() && c.is_alphabetic())
}

/// Returns `true` if a generated id may start with `c`. Generated ids are ASCII only.
fn may_begin_generated(c: char) -> bool {
    c.is_ascii_alphabetic() || c == '_'
}

fn may_follow(c: char) -> bool {
    may_begin(c) || may_follow_only(c)
}

fn may_follow_only(c: char) -> bool {
    c.is_ascii_digit() || c == '-' || c == '.'
}

/// Returns the first problem with an id, if any.
pub fn check(id: &str, what: &str) -> Option<Message> {
    problems(id, what).into_iter().next()
}

/// Returns all problems with an id, one per invalid character.
fn problems(id: &str, what: &str) -> Vec<Message> {
    if id.is_empty() {
        return vec![Message::EmptyId { what: what.into() }];
    }
    let is_good = |(at, c): (usize, char)| if at == 0 { may_begin(c) } else { may_follow(c) };
    id.chars()
        .enumerate()
        .filter(|character| !is_good(*character))
        .map(|(at, character)| Message::InvalidId {
            id: id.into(),
            what: what.into(),
            character,
            first: at == 0,
        })
        .collect()
}

/// Turns any text into an id by dropping invalid characters.
pub fn sanitize(text: &str) -> String {
    let mut out = String::new();
    for c in text.chars() {
        if may_begin_generated(c) || (!out.is_empty() && may_follow_only(c)) {
            out.push(c);
        }
    }
    out
}

/// Returns `true` if the `id` attribute identifies the element itself, rather than a referenced
/// element or an ACL user.
fn has_own_id(element: &Element, in_acls: bool) -> bool {
    match element.name() {
        "obj_ref" | "resource_ref" | "acl_target" => false,
        "role" => !in_acls,
        _ => true,
    }
}

/// Calls `predicate` on each id outside the status section, and stops at the first match. Returns
/// `true` if any id matched.
fn visit<'a>(
    element: &'a Element,
    in_acls: bool,
    predicate: &mut impl FnMut(&'a str) -> bool,
) -> bool {
    if element.name() == "status" {
        return false;
    }
    let in_acls = in_acls || matches!(element.name(), "acl_target" | "acl_group");
    let own = element.id().filter(|_| has_own_id(element, in_acls));
    // Treat a guest node's name as an id, because it is the id of the node's implicit connection
    // resource.
    let is_guest = element.name() == "nvpair" && element.get("name") == Some("remote-node");
    let guest = if is_guest { element.get("value") } else { None };
    own.is_some_and(&mut *predicate)
        || guest.is_some_and(&mut *predicate)
        || element.children().any(|child| visit(child, in_acls, predicate))
}

/// Returns all ids outside the status section.
pub fn all(cib: &Element) -> BTreeSet<&str> {
    let mut ids = BTreeSet::new();
    visit(cib, false, &mut |id| {
        ids.insert(id);
        false
    });
    ids
}

/// Returns `true` if the id is in use.
pub fn exists(cib: &Element, id: &str) -> bool {
    visit(cib, false, &mut |taken| taken == id)
}

/// Returns `true` if `id` is the name of an ACL user.
pub fn is_user(cib: &Element, id: &str) -> bool {
    let acls = cib.child("configuration").and_then(|configuration| configuration.child("acls"));
    acls.is_some_and(|acls| acls.children_named("acl_target").any(|user| user.id() == Some(id)))
}

/// Returns the first unused id among `wanted`, `wanted-1`, `wanted-2` and so on.
pub fn free(cib: &Element, wanted: &str) -> String {
    free_besides(cib, wanted, &[])
}

/// Like `free`, but also avoids the ids in `reserved`.
pub fn free_besides(cib: &Element, wanted: &str, reserved: &[String]) -> String {
    // Check `wanted` on its own first. It is usually free, which avoids collecting all ids of a
    // large CIB.
    if !reserved.iter().any(|r| r == wanted) && !exists(cib, wanted) {
        return wanted.to_owned();
    }
    let ids = all(cib);
    let taken = |id: &str| ids.contains(id) || reserved.iter().any(|r| r == id);
    (1_u32..)
        .map(|n| format!("{wanted}-{n}"))
        .find(|id| !taken(id))
        .unwrap_or_else(|| wanted.to_owned())
}

impl Environment<'_> {
    /// Reports all problems with an id. Returns `true` if the id is well-formed.
    pub(crate) fn check_id(&mut self, id: &str, what: &str) -> bool {
        let problems = problems(id, what);
        let good = problems.is_empty();
        for message in problems {
            self.error(message);
        }
        good
    }

    /// Returns `true` if an id is well-formed and unused. Otherwise reports an error.
    pub fn check_new_id(&mut self, id: &str, what: &str) -> bool {
        self.check_new_id_besides(id, what, &mut Vec::new())
    }

    /// Like [`Self::check_new_id`], but also rejects the ids in `taken`, and adds `id` to `taken`.
    pub fn check_new_id_besides(&mut self, id: &str, what: &str, taken: &mut Vec<String>) -> bool {
        let mut good = self.check_id(id, what);
        if good && (taken.iter().any(|other| other == id) || exists(&self.cib, id)) {
            self.error(Message::IdAlreadyExists { id: id.to_owned() });
            good = false;
        }
        taken.push(id.to_owned());
        good
    }
}

#[cfg(test)]
mod tests {
    use super::{check, free, sanitize};

    #[test]
    fn an_id_begins_with_a_letter() {
        assert_eq!(
            check("1bad", "group name").map(|m| m.to_string()).as_deref(),
            Some("invalid group name '1bad', '1' is not a valid first character for a group name")
        );
        assert_eq!(check("a.b-1", "id"), None);
        assert_eq!(super::problems("1,a,", "id").len(), 3);
    }

    #[test]
    fn sanitize_removes_invalid_id_characters() {
        assert_eq!(sanitize("10:db.*x"), "db.x");
    }

    #[test]
    fn a_taken_id_gets_a_number() {
        let cib = cib::parse("<cib><a id=\"x\"/><b id=\"x-1\"/></cib>").unwrap();
        assert_eq!(free(&cib, "x"), "x-2");
    }
}
