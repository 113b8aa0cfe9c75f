//! Simulates the loss and the return of remote nodes, whose state follows from their connection.

use cib::Element;
use crmd::simulation::{self, Spec};
use model::OcfCode;
use status::facts::seen;
use status::remote_nodes::{self, RemoteKind};

use crate::{Error, Result};

/// Splits `names` into the remote nodes, guest nodes and bundle nodes, and all other names.
pub(super) fn partition(cib: &Element, names: &[String]) -> (Vec<String>, Vec<String>) {
    let remote = pengine::remote_nodes(cib);
    names.iter().cloned().partition(|name| remote.contains_key(name.as_str()))
}

/// Lets the connection to a node fail. With `is_fenced`, a remote node is also confirmed off, and
/// does not return. A guest node returns, because its fencing restarts it.
pub(super) fn simulate_lost(cib: &mut Element, name: &str, is_fenced: bool) -> Result {
    let status = seen(cib).status;
    let all = remote_nodes::read(cib, &status, None);
    let node = all.into_iter().find(|node| node.name == name);
    let node = node.ok_or_else(|| Error::UnknownNode(name.to_owned()))?;
    if is_fenced && node.kind == RemoteKind::Remote {
        forget_connection(cib, name);
        simulation::node_state(cib, name, None).retain_children(|_| false);
        let id = format!("simulated-loss-of-{name}");
        let everywhere = Element::new("expression").with("id", format!("{id}-expression"));
        let mut rule =
            Element::new("rule").with("id", format!("{id}-rule")).with("score", "-INFINITY");
        rule.push(everywhere.with("attribute", "#uname").with("operation", "defined"));
        let mut ban = Element::new("rsc_location").with("id", id).with("rsc", name);
        ban.push(rule);
        cib.child_or_insert("configuration").child_or_insert("constraints").push(ban);
    } else if let Some(router) = node.router {
        let failure = Spec {
            resource: name.to_owned(),
            task: "monitor".to_owned(),
            interval_ms: monitor_interval_ms(cib, name, &router),
            node: router,
            rc: OcfCode::UnknownError.code(),
        };
        simulation::inject(cib, &failure, &simulation::known(&status))
            .map_err(|_| Error::UnknownNode(name.to_owned()))?;
    }
    Ok(())
}

/// Lets the connection to a node start again, unless it runs.
pub(super) fn simulate_online(cib: &mut Element, name: &str) {
    if !seen(cib).node(name).is_some_and(|node| node.online) {
        forget_connection(cib, name);
        simulation::node_state(cib, name, None).retain_children(|_| false);
    }
}

/// Returns the interval of a connection's monitor, or 0 if it has none.
fn monitor_interval_ms(cib: &Element, name: &str, router: &str) -> u64 {
    let mut states = cib.child("status").into_iter().flat_map(Element::children);
    let state = states.find(|state| state.get("uname") == Some(router));
    let histories = state.and_then(|state| state.at(&["lrm", "lrm_resources"])).into_iter();
    let own = histories.flat_map(Element::children).filter(|history| history.id() == Some(name));
    let intervals = own.flat_map(Element::children).filter_map(|one| one.get("interval"));
    intervals.filter_map(|text| text.parse().ok()).max().unwrap_or(0)
}

/// Removes the operations and the fail counts of a connection from all nodes.
fn forget_connection(cib: &mut Element, name: &str) {
    let count = format!("fail-count-{name}#");
    for part in cib.child_or_insert("status").children_mut().flat_map(Element::children_mut) {
        for list in part.children_mut() {
            list.retain_children(|entry| match entry.name() {
                "lrm_resource" => entry.id() != Some(name),
                _ => !entry.get("name").is_some_and(|key| key.starts_with(&count)),
            });
        }
    }
}
