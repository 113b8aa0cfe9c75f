//! Recognises the remote nodes that the scheduler would fence, and the DC does not.

use cib::Element;

/// Returns `true` for a remote node that is no longer configured, and whose connection has not
/// failed. The DC does not fence it.
pub(crate) fn is_removed(cib: &Element, name: &str) -> bool {
    let states = || cib.child("status").into_iter().flat_map(Element::children);
    let is_own = |state: &Element| {
        state.get("uname") == Some(name) && state.get("remote_node") == Some("true")
    };
    let has_failed = || {
        let failed = status::facts::seen(cib).status.failed_operations;
        failed.iter().any(|one| one.resource == name || one.node == name)
    };
    states().any(is_own) && !pengine::remote_nodes(cib).contains_key(name) && !has_failed()
}
