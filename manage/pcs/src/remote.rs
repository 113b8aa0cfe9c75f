//! Adds and removes remote nodes and guest nodes.

use cib::Element;
use model::remote_token;

use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::{self, Pairs};
use crate::options::{self, ValidValues};
use crate::removal::Removal;
use crate::report::{Failed, Outcome};
use crate::resource::create::{self, Request};
use crate::{node, resource};

/// If the CIB is a file, reports the steps that the user must perform on the hosts manually.
fn report_manual_steps(env: &mut Environment<'_>, hosts: &[String], is_adding: bool) {
    if env.live {
        return;
    }
    let nodes = hosts.to_vec();
    if is_adding {
        env.info(Message::DistributionSkipped {
            what: "pacemaker authkey".into(),
            nodes: nodes.clone(),
        });
        let actions = ["pacemaker_remote enable", "pacemaker_remote start"];
        env.info(Message::ActionsSkipped { actions: actions.map(str::to_owned).to_vec(), nodes });
    } else {
        let actions = ["pacemaker_remote disable", "pacemaker_remote stop"];
        env.info(Message::ActionsSkipped {
            actions: actions.map(str::to_owned).to_vec(),
            nodes: nodes.clone(),
        });
        env.info(Message::RemovalSkipped { what: "pacemaker authkey".into(), nodes });
    }
}

/// Returns the names of remote and guest nodes.
fn names(cib: &Element) -> Vec<String> {
    let guests = node::guests(cib).into_iter().map(|(name, _)| name);
    node::remotes(cib).into_iter().chain(guests).collect()
}

/// Returns the addresses of all remote and guest nodes. A node's address defaults to its name.
pub fn addresses(cib: &Element) -> Vec<String> {
    resource::primitives(cib)
        .filter_map(|primitive| {
            let meta = |name| nvset::value(primitive, "meta_attributes", name);
            if crate::agent::AgentName::of(primitive).is_remote() {
                return nvset::value(primitive, "instance_attributes", "server").or(primitive.id());
            }
            meta("remote-node").map(|name| meta("remote-addr").unwrap_or(name))
        })
        .map(str::to_owned)
        .collect()
}

/// Reports an error if the name or address of a new node is already in use.
pub(crate) fn check_free(env: &mut Environment<'_>, name: Option<&str>, address: Option<&str>) {
    // If no address is given, also check the name against the addresses in use, because the name
    // then serves as the address.
    let is_address =
        |name: &str| address.is_none() && addresses(&env.cib).iter().any(|a| a == name);
    // The attributes of a former remote node may remain in an entry with its name.
    let is_leftover = |name: &str| {
        let mut nodes =
            env.cib.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
        nodes.any(|node| node.id() == Some(name) && node.get("type") == Some("remote"))
    };
    let is_taken = |name: &&str| {
        (ids::exists(&env.cib, name) && !is_leftover(name))
            || names(&env.cib).iter().any(|n| n == name)
            || is_address(name)
    };
    let name = name.filter(is_taken).map(str::to_owned);
    let address = address.filter(|address| addresses(&env.cib).iter().any(|a| a == address));
    if let Some(name) = name {
        env.error(Message::GuestNameTaken { name });
    }
    if let Some(address) = address {
        env.error(Message::NodeAddressTaken { address: address.into() });
    }
}

/// A remote node or guest that is to be added.
#[derive(Clone, Copy, Debug)]
pub struct NewRemote<'a> {
    pub name: &'a str,
    /// The address to use if the user gives none.
    pub default_address: &'a str,
}

/// Returns the address of a new node.
fn begin(env: &mut Environment<'_>, node: NewRemote<'_>, address: Option<&str>) -> String {
    if !env.live {
        env.info(Message::ConflictsNotChecked);
    }
    match address {
        Some(address) => address.to_owned(),
        None => {
            let address = node.default_address.to_owned();
            env.info(Message::AddressGuessed { node: node.name.into(), address: address.clone() });
            address
        }
    }
}

/// Adds a remote node by creating its connection resource.
pub fn add_remote(
    env: &mut Environment<'_>,
    node: NewRemote<'_>,
    address: Option<&str>,
    request: &Request,
) -> Outcome {
    let (name, address) = (node.name, begin(env, node, address));
    // If the `server` option is given, run the creation now only to report that option as invalid.
    // Errors about the name would otherwise hide it.
    let placed_twice = nvset::get(&request.parameters, "server").is_some();
    let refused =
        if placed_twice { create::create_remote(env, name, &address, request) } else { Ok(()) };
    let known_name = Some(name).filter(|name| names(&env.cib).iter().any(|n| n == name));
    let known_address = addresses(&env.cib).into_iter().find(|known| *known == address);
    let conflicts: std::collections::BTreeSet<&str> =
        known_name.into_iter().chain(known_address.as_deref()).collect();
    for text in conflicts {
        env.error(Message::IdAlreadyExists { id: text.to_owned() });
    }
    env.checked()?;
    refused?;
    if let Some(message) = ids::check(name, "resource name") {
        env.error(message);
    } else if ids::exists(&env.cib, name) {
        let is_node = node::nodes(&env.cib).iter().any(|node| node.id == name);
        if !is_node {
            env.error(Message::IdAlreadyExists { id: name.into() });
        }
    }
    env.checked()?;
    create::create_remote(env, name, &address, request)?;
    report_manual_steps(env, &[name.to_owned()], true);
    Ok(())
}

const GUEST_OPTIONS: [&str; 3] = ["remote-addr", "remote-connect-timeout", "remote-port"];

/// Turns a resource into a guest node.
pub fn add_guest(
    env: &mut Environment<'_>,
    node: NewRemote<'_>,
    id: &str,
    typed: &Pairs,
) -> Outcome {
    let (name, address) = (node.name, begin(env, node, nvset::get(typed, "remote-addr")));
    // The list in the error message is that of the original pcs, which lacks `remote-token`.
    let names = typed.iter().map(|(n, _)| n.as_str()).filter(|n| *n != remote_token::ATTRIBUTE);
    env.check_names(names, &GUEST_OPTIONS, "guest", None);
    env.check_remote_token(typed);
    if let Some(timeout) = nvset::get(typed, "remote-connect-timeout") {
        let wanted = ValidValues::Words("time interval (e.g. 1, 2s, 3m, 4h, ...)");
        env.check_value("remote-connect-timeout", timeout, options::is_timeout(timeout), wanted);
    }
    if let Some(port) = nvset::get(typed, "remote-port") {
        let good = port.parse::<u16>().is_ok_and(|port| port > 0);
        env.check_value("remote-port", port, good, ValidValues::Words("a port number (1..65535)"));
    }
    check_free(env, Some(name), Some(&address));
    match resource::find(&env.cib, id) {
        None => {
            let message = Message::IdNotFound {
                id: id.into(),
                kinds: vec!["resource".into()],
                near: resource::near(&env.cib, id),
            };
            env.error(message);
        }
        Some(element) if element.name() != "primitive" => {
            let expected = vec!["resource".into()];
            env.error(Message::IdOfOtherKind { id: id.into(), expected });
        }
        Some(element) => {
            let is_guest = nvset::value(element, "meta_attributes", "remote-node").is_some();
            if is_guest {
                env.error(Message::AlreadyGuest { id: id.into() });
            }
        }
    }
    env.checked()?;
    let mut meta = typed.clone();
    if nvset::get(&meta, "remote-addr").is_none() {
        meta.push(("remote-addr".into(), address));
    }
    meta.push(("remote-node".into(), name.into()));
    nvset::update_in_front(&mut env.cib, id, "meta_attributes", &nvset::sorted(&meta));
    report_manual_steps(env, &[name.to_owned()], true);
    Ok(())
}

fn purge(env: &mut Environment<'_>, names: &[String]) {
    if !env.live {
        env.warn(Message::PurgeSkipped { nodes: names.to_vec() });
    }
    let remote = |node: &Element| {
        node.get("type") == Some("remote")
            && node.get("uname").is_some_and(|name| names.iter().any(|n| n == name))
    };
    env.section("nodes").retain_children(|node| !remote(node));
}

/// Reports an error, which `force` turns into a warning, if `text` matches more than one node.
fn check_one_match(env: &mut Environment<'_>, text: &str, resources: Vec<String>, force: bool) {
    if resources.len() > 1 {
        env.forceable(Message::SeveralNodesMatch { node: text.into(), resources }, force);
    }
}

/// Returns the remote nodes whose name or address is `text`.
pub fn matching_remotes(cib: &Element, text: &str) -> Vec<String> {
    let mut names: Vec<String> = resource::primitives(cib)
        .filter(|p| crate::agent::AgentName::of(p).is_remote())
        .filter(|p| {
            p.id() == Some(text) || nvset::value(p, "instance_attributes", "server") == Some(text)
        })
        .filter_map(|p| p.id().map(str::to_owned))
        .collect();
    names.sort();
    names
}

/// Removes the remote node whose name or address is `text`. If several nodes match, fails unless
/// `force` is set, which removes them all.
pub fn remove_remote(env: &mut Environment<'_>, text: &str, force: bool) -> Outcome {
    if !env.live {
        env.warn(Message::NotStoppedBeforeDelete);
    }
    let names = matching_remotes(&env.cib, text);
    if names.is_empty() {
        env.error(Message::NodeOfKindNotFound { node: text.into(), kind: "remote".into() });
        return Err(Failed::Reported);
    }
    check_one_match(env, text, names.clone(), force);
    env.checked()?;
    if !env.live {
        env.warn(Message::NotCheckedStopped { resources: names.clone() });
    }
    report_manual_steps(env, &names, false);
    env.info(Message::RemovingResources { ids: names.clone() });
    let removal = Removal::plan(&env.cib, &names);
    removal.apply(&mut env.cib);
    purge(env, &names);
    Ok(())
}

/// Returns the guest nodes whose name, address or resource id is `text`.
pub fn matching_guests(cib: &Element, text: &str) -> Vec<String> {
    guests_with_resources(cib, text).into_iter().map(|(name, _)| name).collect()
}

fn guests_with_resources(cib: &Element, text: &str) -> Vec<(String, String)> {
    let mut found: Vec<(String, String)> = resource::primitives(cib)
        .filter_map(|p| {
            let name = nvset::value(p, "meta_attributes", "remote-node")?;
            let address = nvset::value(p, "meta_attributes", "remote-addr");
            let is_it = name == text || address == Some(text) || p.id() == Some(text);
            is_it.then(|| (name.to_owned(), p.id().unwrap_or_default().to_owned()))
        })
        .collect();
    found.sort();
    found
}

/// Turns a guest node back into an ordinary resource. `text` is the node's name, address or
/// resource id. If several nodes match, fails unless `force` is set, which changes them all.
pub fn remove_guest(env: &mut Environment<'_>, text: &str, force: bool) -> Outcome {
    let found = guests_with_resources(&env.cib, text);
    if found.is_empty() {
        env.error(Message::NodeOfKindNotFound { node: text.into(), kind: "guest".into() });
        return Err(Failed::Reported);
    }
    let mut resources: Vec<String> = found.iter().map(|(_, id)| id.clone()).collect();
    resources.sort();
    check_one_match(env, text, resources.clone(), force);
    env.checked()?;
    let names: Vec<String> = found.into_iter().map(|(name, _)| name).collect();
    report_manual_steps(env, &names, false);
    let gone: Pairs = GUEST_OPTIONS
        .iter()
        .chain(&["remote-node", remote_token::ATTRIBUTE])
        .map(|name| ((*name).to_owned(), String::new()))
        .collect();
    for id in &resources {
        nvset::update(&mut env.cib, id, "meta_attributes", &gone);
    }
    purge(env, &names);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agent::AgentName;
    use crate::defaults::{self, Kind};
    use crate::metadata::{AgentMetadata, AgentSource, NoMetadata, Validation};
    use crate::resource::{bundle, update};

    #[derive(Debug)]
    struct Agents;

    impl AgentSource for Agents {
        fn metadata(&self, _: &AgentName) -> Result<AgentMetadata, NoMetadata> {
            Ok(AgentMetadata::default())
        }
        fn validate(&self, _: &AgentName, _: &[(String, String)]) -> Option<Validation> {
            None
        }
    }

    const DOCUMENT: &str = "<cib><configuration><resources>\
        <primitive id='vm' class='ocf' provider='test' type='Dummy'/>\
        <bundle id='b'><podman image='i'/></bundle></resources></configuration></cib>";
    const NODE: NewRemote<'static> = NewRemote { name: "far", default_address: "far" };

    #[test]
    fn each_command_that_sets_a_remote_token_checks_it() {
        let commands: [fn(&mut Environment<'_>, Pairs) -> Outcome; 6] = [
            |env, meta| add_remote(env, NODE, None, &Request { meta, ..Request::default() }),
            |env, meta| add_guest(env, NODE, "vm", &meta),
            |env, meta| update::meta(env, "vm", &meta, false),
            |env, meta| {
                update::update(
                    env,
                    &update::Request { id: "vm".into(), meta, ..Default::default() },
                )
            },
            |env, meta| {
                bundle::update(env, "b", &bundle::Request { meta, ..Default::default() }, false)
            },
            |env, meta| defaults::update(env, Kind::Resources, &meta),
        ];
        for (number, command) in commands.into_iter().enumerate() {
            for (value, is_valid) in [("30s", true), ("30000", false)] {
                let mut env = Environment::new(cib::parse(DOCUMENT).unwrap(), &Agents, true);
                let meta = vec![("remote-token".to_owned(), value.to_owned())];
                let outcome = command(&mut env, meta);
                assert_eq!(outcome.is_ok(), is_valid, "{number}: {:?}", env.reports);
            }
        }
    }
}
