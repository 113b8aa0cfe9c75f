//! The addresses of pages.

use pcs::cluster::known_hosts::DEFAULT_PORT;
use status::live::LiveNode;
use status::problem::Subject;

/// The address of the page with the drills and rolling restarts.
pub(crate) const DRILLS: &str = "/cluster/drills";

/// Encodes text for one segment of a path.
pub(crate) fn segment(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>().replace('+', "%20")
}

/// Appends a query to a path. Empty values are left out.
pub(crate) fn with_query(path: &str, pairs: &[(&str, &str)]) -> String {
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.extend_pairs(pairs.iter().filter(|(_, value)| !value.is_empty()));
    match query.finish() {
        query if query.is_empty() => path.to_owned(),
        query => format!("{path}?{query}"),
    }
}

/// Returns the address of a resource. The number of a clone instance is ignored.
pub(crate) fn resource(id: &str) -> String {
    format!("/resources/{}", segment(model::base_id(id)))
}

pub(crate) fn node(name: &str) -> String {
    format!("/nodes/{}", segment(name))
}

/// Returns the address of a form. The pairs tell the form what to work on.
pub(crate) fn form(name: &str, pairs: &[(&str, &str)]) -> String {
    with_query(&format!("/forms/{name}"), pairs)
}

/// Returns the address of the page that shows the subject of a problem.
pub(crate) fn subject(subject: &Subject) -> Option<String> {
    Some(match subject {
        Subject::Cluster => return None,
        Subject::Node(name) => node(name),
        Subject::Resource(id) | Subject::FenceDevice(id) => resource(id),
        Subject::Alert(_) => "/cluster/alerts".to_owned(),
        Subject::Server(_) => "/balancers".to_owned(),
        Subject::Ticket(_) => "/#tickets".to_owned(),
        Subject::Lockspace(_) => "/#lockspaces".to_owned(),
    })
}

/// Returns the address of `path` on another node. `host` is the `Host` header of the request.
pub(crate) fn on_node(host: &str, node: &LiveNode, path: &str) -> String {
    on_host(host, node.id, &node.name, node.addresses.first().map(String::as_str), path)
}

/// Like [`on_node`], for a node that is given by its ID, its name and its first address.
pub(crate) fn on_host(
    host: &str,
    id: u32,
    name: &str,
    address: Option<&str>,
    path: &str,
) -> String {
    let (typed_host, port) = match host.rsplit_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => (name, format!(":{port}")),
        _ => (host, String::new()),
    };
    // A loopback address with another port than pcsd's is a tunnel. The demo has one for each node,
    // at the loopback address that ends with the node's ID.
    if typed_host.starts_with("127.0.0.") && port != format!(":{DEFAULT_PORT}") && id < 255 {
        return format!("https://127.0.0.{id}{port}{path}");
    }
    // A browser that reached this node by its address may be unable to resolve the names of nodes.
    let uses_addresses =
        typed_host.starts_with('[') || typed_host.parse::<std::net::Ipv4Addr>().is_ok();
    // The address of a running node includes the port of its heartbeats.
    let socket = address.and_then(|text| text.parse::<std::net::SocketAddr>().ok());
    let ip = socket.map(|socket| socket.ip().to_string());
    match ip.as_deref().or(address).filter(|_| uses_addresses).unwrap_or(name) {
        target if target.contains(':') => format!("https://[{target}]{port}{path}"),
        target => format!("https://{target}{port}{path}"),
    }
}

/// Returns `target` if it is a path on this host, and otherwise the address of the overview.
pub(crate) fn local(target: &str) -> &str {
    let is_plain = target.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_plain && target.starts_with('/') && !target.starts_with("//") { target } else { "/" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_return_address_cannot_name_another_host() {
        assert_eq!(local("/nodes/a?x=1"), "/nodes/a?x=1");
        for target in
            ["//example.org", "/\\example.org", "https://example.org", "/\t/example.org", ""]
        {
            assert_eq!(local(target), "/", "{target}");
        }
    }

    #[test]
    fn another_node_is_reached_in_the_way_that_this_one_was() {
        let link = |host| on_host(host, 2, "b", Some("192.0.2.2"), "/");
        assert_eq!(link("a:2224"), "https://b:2224/");
        assert_eq!(link("127.0.0.1:2224"), "https://192.0.2.2:2224/");
        assert_eq!(link("127.0.0.1:40000"), "https://127.0.0.2:40000/");
        let link = |address| on_host("192.0.2.1:2224", 2, "b", Some(address), "/");
        assert_eq!(link("192.0.2.2:5405"), "https://192.0.2.2:2224/");
        assert_eq!(link("[fd00::2]:5405"), "https://[fd00::2]:2224/");
    }

    #[test]
    fn names_are_encoded() {
        assert_eq!(node("a b/c?"), "/nodes/a%20b%2Fc%3F");
        assert_eq!(resource("db:1"), "/resources/db");
        assert_eq!(
            form("move", &[("resource", "a&b"), ("node", "")]),
            "/forms/move?resource=a%26b"
        );
    }
}
