//! Reads where a cluster node finds a remote node, and what follows while it is not reached.

use std::collections::BTreeSet;

use cib::Element;
use model::WallTime;
use model::remote::{Endpoint, PORT};

use crate::basics::pairs;
use crate::basics::rules::{Context, Pairs};
use crate::read::remote::primitives;
use crate::state::node::RouterNeed;

/// The transient attribute of a remote node in which the controller lists the cluster nodes that
/// cannot reach it, separated by spaces. They get its connection only if no other node may hold it.
pub const UNREACHABLE_FROM_ATTRIBUTE: &str = "#unreachable-from";

/// The transient attribute of a remote node without a connection in which the controller lists the
/// resources that could be active there, separated by spaces. No other resource is placed there.
pub const RESERVED_FOR_ATTRIBUTE: &str = "#reserved-for";

/// The transient attribute of a remote node whose resources only a connection can find and stop. That
/// connection starts even if the configuration lets it run nowhere, unless it lacks a ticket.
pub const NEEDS_ROUTER_ATTRIBUTE: &str = "#needs-router";

/// The value of the [`NEEDS_ROUTER_ATTRIBUTE`] for a node whose history is complete. It needs a
/// connection only if that history has a managed resource that is active.
pub const IF_ACTIVE: &str = "if-active";

/// The transient attribute of a cluster node that is shutting down, but may still start a connection.
pub const MAY_CONNECT_ATTRIBUTE: &str = "#may-connect";

fn attribute<'a>(state: &'a Element, name: &str) -> Option<&'a str> {
    let sets = state.children_named("transient_attributes").flat_map(Element::children);
    let mut pairs = sets.flat_map(Element::children);
    pairs.find(|pair| pair.get("name") == Some(name))?.get("value")
}

/// Returns the names in the [`UNREACHABLE_FROM_ATTRIBUTE`] of a `node_state`.
pub fn unreachable_from(state: &Element) -> Vec<String> {
    let names = attribute(state, UNREACHABLE_FROM_ATTRIBUTE).unwrap_or_default();
    names.split_whitespace().map(str::to_owned).collect()
}

/// Reads the [`NEEDS_ROUTER_ATTRIBUTE`] of a `node_state`.
pub(crate) fn needs_router(state: &Element) -> RouterNeed {
    match attribute(state, NEEDS_ROUTER_ATTRIBUTE) {
        None => RouterNeed::None,
        Some(IF_ACTIVE) => RouterNeed::IfActive,
        Some(_) => RouterNeed::Always,
    }
}

/// Returns the IDs in the [`RESERVED_FOR_ATTRIBUTE`] of a `node_state`, if it has that attribute.
pub fn reserved_for(state: &Element) -> Option<BTreeSet<&str>> {
    Some(attribute(state, RESERVED_FOR_ATTRIBUTE)?.split_whitespace().collect())
}

/// Returns the address at which the cluster node `router` connects to the remote node `name`.
/// Rules see no node attribute other than `#uname`.
pub fn remote_endpoint(
    document: &Element,
    name: &str,
    router: &str,
    now: WallTime,
) -> Option<Endpoint> {
    let connection = primitives(document).into_iter().find(|one| one.id() == Some(name))?;
    let attributes = Pairs::from([("#uname".to_owned(), router.to_owned())]);
    let context = Context {
        now: now.secs(),
        node: Some(&attributes),
        document: Some(document),
        ..Context::default()
    };
    let mut parameters = Pairs::new();
    pairs::collect(connection, "instance_attributes", &context, None, &mut parameters, &mut None);
    let get = |key: &str| parameters.get(key).filter(|value| !value.is_empty()).cloned();
    let host = get("server").or_else(|| get("addr")).unwrap_or_else(|| name.to_owned());
    Some(Endpoint { host, port: get("port").and_then(|port| port.parse().ok()).unwrap_or(PORT) })
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::remote_endpoint;

    #[test]
    fn a_cluster_node_can_have_its_own_address_for_a_remote_node() {
        let document = cib::parse(
            "<cib><configuration><resources>\
             <primitive id='far' class='ocf' provider='pacemaker' type='remote'>\
             <instance_attributes id='s'><rule id='r' score='0'>\
             <expression id='e' attribute='#uname' operation='eq' value='b'/></rule>\
             <nvpair id='h' name='server' value='other'/><nvpair id='p' name='port' value='9'/>\
             </instance_attributes></primitive></resources></configuration></cib>",
        )
        .unwrap();
        let from = |router: &str| remote_endpoint(&document, "far", router, WallTime(0)).unwrap();
        assert_eq!(from("a").to_string(), "port 3121 of far");
        assert_eq!(from("b").to_string(), "port 9 of other");
        assert_eq!(remote_endpoint(&document, "gone", "a", WallTime(0)), None);
    }
}
