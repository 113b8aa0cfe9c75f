//! Reads and updates the options in an existing corosync.conf.

use corosync_conf::{Document, Section};
use serde::Serialize;
use serde_json::{Map, Value as Json};

use super::ClusterMessage;
use super::device::INCOMPATIBLE_WITH_DEVICE;
use super::options::{COMPRESSION, CRYPTO, OptionGroup, Pairs, QUORUM, TOTEM, any_error, error};
use super::setup::{last, link_group, set_all, set_two_node, transport_group};
use super::setup_check;
use crate::report::{Failed, Outcome, Report};

/// The contents of a corosync.conf. Options use their command-line names and are sorted
/// alphabetically.
#[derive(Clone, Debug, Serialize)]
pub struct ConfigView {
    pub cluster_name: String,
    pub cluster_uuid: Option<String>,
    /// The transport name in upper case.
    pub transport: String,
    pub totem_options: Map<String, Json>,
    pub transport_options: Map<String, Json>,
    pub compression_options: Map<String, Json>,
    pub crypto_options: Map<String, Json>,
    /// The nodes, in file order.
    pub nodes: Vec<NodeView>,
    /// The options of each link, by link number.
    pub links_options: Map<String, Json>,
    pub quorum_options: Map<String, Json>,
    pub quorum_device: Option<DeviceView>,
}

/// A node in corosync.conf.
#[derive(Clone, Debug, Serialize)]
pub struct NodeView {
    pub name: String,
    pub nodeid: String,
    pub addrs: Vec<AddressView>,
    /// `true` if the node votes but runs no resources.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub arbitrator: bool,
}

/// An address of a node.
#[derive(Clone, Debug, Serialize)]
pub struct AddressView {
    /// The IP address or host name.
    pub addr: String,
    /// The link number.
    pub link: String,
    /// `IPv4`, `IPv6` or `FQDN`.
    #[serde(rename = "type")]
    pub kind: &'static str,
}

/// A quorum device.
#[derive(Clone, Debug, Serialize)]
pub struct DeviceView {
    /// The device model, such as `net`.
    pub model: String,
    /// The model-specific options.
    pub model_options: Map<String, Json>,
    /// The quorum device options that do not depend on its model, such as `timeout`.
    pub generic_options: Map<String, Json>,
    pub heuristics_options: Map<String, Json>,
}

/// Returns the configured transport in lower case. The default is `knet`.
pub fn transport(document: &Document) -> String {
    let named = document.section("totem").and_then(|totem| totem.get("transport"));
    named.unwrap_or("knet").to_ascii_lowercase()
}

/// Returns the nodes in file order.
pub(super) fn nodes(document: &Document) -> Vec<NodeView> {
    let Some(list) = document.section("nodelist") else { return Vec::new() };
    list.sections("node")
        .map(|node| {
            let addrs: Vec<AddressView> = (0..8)
                .filter_map(|link| {
                    let addr = node.get(&format!("ring{link}_addr"))?.to_owned();
                    let kind = match addr.parse() {
                        Ok(std::net::IpAddr::V4(_)) => "IPv4",
                        Ok(std::net::IpAddr::V6(_)) => "IPv6",
                        Err(_) => "FQDN",
                    };
                    Some(AddressView { addr, link: link.to_string(), kind })
                })
                .collect();
            let first = addrs.first().map(|address| address.addr.clone()).unwrap_or_default();
            NodeView {
                name: node.get("name").map_or(first, str::to_owned),
                nodeid: node.get("nodeid").unwrap_or_default().to_owned(),
                addrs,
                arbitrator: node.get("arbitrator").is_some_and(model::is_true),
            }
        })
        .collect()
}

/// Builds the `ConfigView` of a corosync.conf.
pub fn view(document: &Document) -> ConfigView {
    let empty = Section::default();
    let totem = document.section("totem").unwrap_or(&empty);
    let quorum = document.section("quorum").unwrap_or(&empty);
    let transport = transport(document);
    let mut links_options = Map::new();
    for link in totem.sections("interface") {
        let mut options = options_of(link, link_group(&transport));
        let number = link.get("linknumber").or(link.get("ringnumber")).unwrap_or("0").to_owned();
        options.insert("linknumber".to_owned(), Json::from(number.clone()));
        options.sort_keys();
        links_options.insert(number, Json::Object(options));
    }
    links_options.sort_keys();
    let quorum_device = quorum.sections("device").next().map(|device| {
        let model = device.get("model").unwrap_or_default().to_owned();
        let model_section = device.sections(&model).next();
        let model_options = model_section.map(all_options).unwrap_or_default();
        DeviceView {
            model_options,
            generic_options: {
                let mut options = all_options(device);
                options.shift_remove("model");
                options
            },
            heuristics_options: {
                let section = device.sections("heuristics").next();
                section.map(all_options).unwrap_or_default()
            },
            model,
        }
    });
    ConfigView {
        cluster_name: totem.get("cluster_name").unwrap_or_default().to_owned(),
        cluster_uuid: totem.get("cluster_uuid").map(str::to_owned),
        totem_options: options_of(totem, TOTEM),
        transport_options: options_of(totem, transport_group(&transport)),
        compression_options: options_of(totem, COMPRESSION),
        crypto_options: options_of(totem, CRYPTO),
        nodes: nodes(document),
        links_options,
        quorum_options: options_of(quorum, QUORUM),
        quorum_device,
        transport: transport.to_uppercase(),
    }
}

fn options_of(section: &Section, group: OptionGroup) -> Map<String, Json> {
    let mut options: Map<String, Json> = section
        .settings()
        .filter_map(|setting| {
            // Keys are case-insensitive, as they are for the cluster daemons.
            let key = setting.key.to_ascii_lowercase();
            Some((group.name_of(&key)?.to_owned(), Json::from(setting.value.clone())))
        })
        .collect();
    options.sort_keys();
    options
}

fn all_options(section: &Section) -> Map<String, Json> {
    let mut options: Map<String, Json> = section
        .settings()
        .map(|setting| (setting.key.clone(), Json::from(setting.value.clone())))
        .collect();
    options.sort_keys();
    options
}

/// The arguments of `pcs cluster config update`.
#[derive(Clone, Debug, Default)]
pub struct ConfigUpdate {
    pub transport: Pairs,
    pub compression: Pairs,
    pub crypto: Pairs,
    pub totem: Pairs,
}

/// Validates and applies option changes. An empty value removes the option.
pub fn update(
    document: &mut Document,
    change: &ConfigUpdate,
    reports: &mut Vec<Report>,
) -> Outcome {
    let transport = transport(document);
    TOTEM.check(&change.totem, true, reports);
    transport_group(&transport).check(&change.transport, true, reports);
    setup_check::knet_only(&transport, &change.compression, &change.crypto, reports);
    if transport == "knet" {
        COMPRESSION.check(&change.compression, true, reports);
        CRYPTO.check(&change.crypto, true, reports);
        let totem = document.section("totem");
        let after = |name: &str| match last(&change.crypto, name) {
            Some(value) => Some(value.to_owned()).filter(|value| !value.is_empty()),
            None => totem.and_then(|totem| totem.get(&CRYPTO.key(name))).map(str::to_owned),
        };
        if !change.crypto.is_empty() {
            setup_check::cipher(after, reports);
        }
    }
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    let totem = document.section_mut("totem");
    set_all(totem, TOTEM, &change.totem);
    set_all(totem, transport_group(&transport), &change.transport);
    set_all(totem, COMPRESSION, &change.compression);
    set_all(totem, CRYPTO, &change.crypto);
    Ok(())
}

/// Validates and applies changes to quorum options. An empty value removes the option.
pub fn update_quorum(
    document: &mut Document,
    options: &Pairs,
    reports: &mut Vec<Report>,
) -> Outcome {
    QUORUM.check(options, true, reports);
    if last(options, "auto_tie_breaker").is_some_and(model::is_true)
        && let Some(node) = nodes(document).into_iter().find(|node| node.arbitrator)
    {
        reports.push(error(ClusterMessage::TieBreakerBesideArbitrator { node: node.name }));
    }
    let has_device =
        document.section("quorum").is_some_and(|quorum| quorum.sections("device").next().is_some());
    if has_device {
        let names: Vec<String> = options
            .iter()
            .map(|(name, _)| name.clone())
            .filter(|name| INCOMPATIBLE_WITH_DEVICE.contains(&name.as_str()))
            .collect();
        if !names.is_empty() {
            reports.push(error(ClusterMessage::NotBesideQuorumDevice { names }));
        }
    } else {
        let now = document.section("quorum").and_then(|quorum| quorum.get("last_man_standing"));
        let then = last(options, "last_man_standing").or(now);
        setup_check::last_man_standing_window(options, then, reports);
    }
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    set_all(document.section_mut("quorum"), QUORUM, options);
    set_two_node(document);
    Ok(())
}

/// Sets the cluster UUID.
///
/// # Errors
/// Returns an error if a UUID is already set and `force` is `false`.
pub fn set_uuid(
    document: &mut Document,
    uuid: &str,
    force: bool,
    reports: &mut Vec<Report>,
) -> Outcome {
    let totem = document.section_mut("totem");
    if totem.get("cluster_uuid").is_some() {
        reports.push(Report::forceable(ClusterMessage::UuidAlreadySet.into(), force));
    }
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    totem.set("cluster_uuid", uuid);
    Ok(())
}

/// Renames the cluster.
pub fn rename(
    document: &mut Document,
    name: &str,
    force: bool,
    reports: &mut Vec<Report>,
) -> Outcome {
    setup_check::name(name, force, reports);
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    document.section_mut("totem").set("cluster_name", name);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "totem {\n    version: 2\n    cluster_name: c\n    transport: knet\n    \
        crypto_cipher: aes256\n    crypto_hash: sha256\n\n    interface {\n        linknumber: 1\n        \
        knet_link_priority: 3\n    }\n}\n\nnodelist {\n    node {\n        ring0_addr: 10.0.0.1\n        \
        name: a\n        nodeid: 1\n    }\n\n    node {\n        ring0_addr: b.example\n        name: b\n        \
        nodeid: 2\n    }\n}\n\nquorum {\n    provider: corosync_votequorum\n    two_node: 1\n}\n";

    fn file() -> Document {
        Document::parse(FILE, "corosync.conf").unwrap()
    }

    fn pairs(pairs: &[(&str, &str)]) -> Pairs {
        pairs.iter().map(|&(k, v)| (k.to_owned(), v.to_owned())).collect()
    }

    #[test]
    fn the_view_uses_the_option_names_of_the_command_line() {
        let view = view(&file());
        assert_eq!(view.crypto_options["cipher"], "aes256");
        assert_eq!(view.links_options["1"]["link_priority"], "3");
        assert_eq!(view.nodes[1].addrs[0].kind, "FQDN");
        assert!(view.quorum_options.is_empty());
    }

    #[test]
    fn keys_and_the_transport_count_in_any_case() {
        let text =
            FILE.replace("transport: knet", "Transport: KNET\n Token: 7000\n Link_Mode: active");
        let view = view(&Document::parse(text, "corosync.conf").unwrap());
        assert_eq!(view.totem_options["token"], "7000");
        assert_eq!(view.transport_options["link_mode"], "active");
    }

    #[test]
    fn encryption_needs_authentication_after_the_change_too() {
        let mut reports = Vec::new();
        let change = ConfigUpdate { crypto: pairs(&[("hash", "")]), ..ConfigUpdate::default() };
        assert!(update(&mut file(), &change, &mut reports).is_err());
        assert!(reports[0].text().contains("'hash' must be enabled"));
        let both = pairs(&[("hash", ""), ("cipher", "")]);
        let change = ConfigUpdate { crypto: both, ..ConfigUpdate::default() };
        assert!(update(&mut file(), &change, &mut Vec::new()).is_ok());
    }

    #[test]
    fn auto_tie_breaker_disables_two_node() {
        let two_node = |document: &Document| {
            document.section("quorum").unwrap().get("two_node").map(str::to_owned)
        };
        let mut document = file();
        update_quorum(&mut document, &pairs(&[("auto_tie_breaker", "1")]), &mut Vec::new())
            .unwrap();
        assert_eq!(two_node(&document), None);
        update_quorum(&mut document, &pairs(&[("auto_tie_breaker", "")]), &mut Vec::new()).unwrap();
        assert_eq!(two_node(&document).as_deref(), Some("1"));
    }
}
