//! The `description` attribute of CIB elements.

use cib::Element;

use crate::environment::Environment;
use crate::message::Message;
use crate::references::{find_configured, find_owner_mut};
use crate::removal;
use crate::report::{Failed, Outcome};

/// The kinds of elements that can have a description, as named in messages.
const DESCRIBED: [&str; 9] = [
    "ACL permission",
    "ACL role",
    "alert",
    "alert recipient",
    "bundle",
    "clone",
    "group",
    "node",
    "resource",
];

/// Returns the name of an element's kind for messages.
fn kind(element: &Element) -> String {
    match element.name() {
        "acl_group" => "ACL group".to_owned(),
        "acl_permission" => "ACL permission".to_owned(),
        "acl_role" => "ACL role".to_owned(),
        "acl_target" => "ACL user".to_owned(),
        "recipient" => "alert recipient".to_owned(),
        other => removal::kind(element).map_or_else(|| other.to_owned(), str::to_lowercase),
    }
}

/// Returns the description of an element, if it has one.
///
/// # Errors
/// Returns an error if the element does not exist or cannot have a description.
pub fn get(env: &mut Environment<'_>, id: &str) -> Outcome<Option<String>> {
    find(env, id).map(|element| element.get("description").map(str::to_owned))
}

/// Sets the description of an element. Empty text removes it.
///
/// # Errors
/// Returns an error if the element does not exist or cannot have a description.
pub fn set(env: &mut Environment<'_>, id: &str, text: &str) -> Outcome {
    let element = find(env, id)?;
    if text.is_empty() {
        element.unset("description");
    } else {
        element.set("description", text);
    }
    Ok(())
}

fn find<'a>(env: &'a mut Environment<'_>, id: &str) -> Outcome<&'a mut Element> {
    let message = match find_configured(&env.cib, id).map(kind) {
        Some(kind) if DESCRIBED.contains(&kind.as_str()) => {
            return find_owner_mut(&mut env.cib, id).ok_or(Failed::Reported);
        }
        Some(kind) => Message::CannotBeDescribed {
            id: id.into(),
            kind,
            described: DESCRIBED.map(str::to_owned).to_vec(),
        },
        None => {
            let near = crate::resource::near(&env.cib, id);
            Message::IdNotFound { id: id.into(), kinds: Vec::new(), near }
        }
    };
    env.error(message);
    Err(Failed::Reported)
}
