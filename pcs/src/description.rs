//! What people write about an element of the configuration.

use cib::Element;

use crate::environment::Environment;
use crate::message::Message;
use crate::removal;
use crate::report::{Failed, Outcome};

/// What can have a description, as messages list it.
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

/// Returns what an element is called in messages.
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

/// Returns the description of an element; none where it has none.
///
/// # Errors
/// There is no such element, or it can't have one.
pub fn get(env: &mut Environment<'_>, id: &str) -> Outcome<Option<String>> {
    find(env, id).map(|element| element.get("description").map(str::to_owned))
}

/// Writes a description into an element, or takes it away when it is empty.
///
/// # Errors
/// There is no such element, or it can't have one.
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
    let configuration = env.cib.child("configuration");
    let message = match configuration.and_then(|c| c.find_id(id)).map(kind) {
        Some(kind) if DESCRIBED.contains(&kind.as_str()) => {
            let found = env.cib.child_mut("configuration").and_then(|c| c.find_id_mut(id));
            return found.ok_or(Failed::Reported);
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
