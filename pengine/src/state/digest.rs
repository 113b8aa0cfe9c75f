//! Computes and compares parameter digests, to detect resources that run with outdated parameters.

use cib::Element;
use md5::{Digest, Md5};

use crate::basics::entry::Entry;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::pairs;
use crate::basics::rules::{Context, Pairs, compare_versions};
use crate::basics::task;
use crate::basics::task::Key;
use crate::state::action::ActionBook;
use crate::state::action_meta::Operations;
use crate::state::cluster::Cluster;

/// The result of comparing an operation's recorded digests with its current parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Comparison {
    /// No digest was recorded, so the parameters count as changed.
    Unknown,
    /// The parameters are unchanged.
    Match,
    /// Only parameters that a reload can apply have changed.
    All,
    /// Parameters that require a restart have changed.
    Restart,
}

/// Returns the MD5 digest of parameters, in the format used in operation histories.
pub(crate) fn of_parameters(parameters: &Pairs) -> String {
    let hash = if parameters.is_empty() {
        Md5::digest(" <parameters/>\n")
    } else {
        let mut element = Element::new("parameters");
        for (name, value) in parameters {
            element.set(name, value.as_str());
        }
        Md5::digest(format!(" {}\n", element.to_xml_compact()))
    };
    let mut text = String::with_capacity(2 * hash.len());
    for byte in hash {
        for half in [byte >> 4, byte & 15] {
            text.push(char::from(b"0123456789abcdef"[usize::from(half)]));
        }
    }
    text
}

/// Returns the operation whose parameters an entry's digest covers. Probes, promotions and
/// `migrate_from` use the parameters of the start.
pub(crate) fn digested_as(entry: &Entry) -> Key {
    let name = entry.task.unwrap_or(task::MONITOR);
    match (name, entry.interval_ms) {
        (task::MONITOR | task::MIGRATE_FROM | task::PROMOTE, 0) => Key::once(task::START),
        (name, interval_ms) => Key { task: name, interval_ms },
    }
}

/// Returns the current values of the parameters that a history entry's digest covers.
pub(crate) fn digested_parameters(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: Option<NodeIx>,
    entry: &Entry,
) -> Pairs {
    parameters_of(cluster, book.operations_mut(), rsc, node, digested_as(entry), &[])
}

/// Returns the parameters that an operation's digest covers. The values in `overrides` replace the
/// configured ones.
pub(crate) fn parameters_of(
    cluster: &mut Cluster,
    operations: &mut Operations,
    rsc: ResourceIx,
    node: Option<NodeIx>,
    key: Key,
    overrides: &[(String, String)],
) -> Pairs {
    let config = operations.entry(cluster, rsc, key);
    let mut out: Pairs = overrides.iter().cloned().collect();
    if let Some(config) = &config {
        let context = Context { node: node.map(|n| &cluster[n].attributes), ..cluster.context() };
        pairs::collect(config, "instance_attributes", &context, None, &mut out, &mut None);
    }
    for (name, value) in cluster.parameters(rsc, node) {
        out.set_default(name, value);
    }
    crate::state::host_address::fill_address(cluster, rsc, &mut out);
    out.retain(|name, _| is_digested(name) && !name.starts_with("CRM_meta_"));
    if key.interval_ms > 0 {
        let meta = operations.meta(cluster, rsc, key, node);
        let timeout = meta.get("timeout").map(str::to_owned);
        out.extend(timeout.map(|timeout| ("CRM_meta_timeout".to_owned(), timeout)));
    }
    out
}

/// Compares a history entry's digests with the current configuration. If secrets are masked,
/// differences in them are ignored.
pub(crate) fn compare(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) -> Comparison {
    match compare_all(cluster, book, rsc, node, entry) {
        Comparison::All | Comparison::Restart if secure_match(cluster, book, rsc, node, entry) => {
            Comparison::Match
        }
        other => other,
    }
}

/// Compares a history entry's digests with all current parameters, including secrets.
fn compare_all(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) -> Comparison {
    let parameters = digested_parameters(cluster, book, rsc, Some(node), entry);
    let recorded = entry.xml.get("op-digest");
    if let Some(recorded) = entry.xml.get("op-restart-digest") {
        // Without an `op-force-restart` list, every parameter requires a restart.
        let list = entry.xml.get("op-force-restart");
        let needs_restart =
            |name: &str| list.is_none_or(|list| list.split_whitespace().any(|word| word == name));
        let relevant: Pairs = parameters
            .iter()
            .filter(|(name, _)| needs_restart(name))
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect();
        if of_parameters(&relevant) != recorded {
            return Comparison::Restart;
        }
    }
    let Some(recorded) = recorded else { return Comparison::Unknown };
    if of_parameters(&parameters) == recorded {
        return Comparison::Match;
    }
    let key = digested_as(entry);
    if key.interval_ms == 0 && has_own_parameters(cluster, book, rsc, node, key) {
        // Require a restart if the operation has parameters of its own. The digest cannot show
        // whether one of those changed, and only a restart runs the operation again.
        return Comparison::Restart;
    }
    Comparison::All
}

/// Returns `true` if an operation has its own `instance_attributes`.
fn has_own_parameters(
    cluster: &Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    key: Key,
) -> bool {
    let Some(config) = book.operations_mut().entry(cluster, rsc, key) else { return false };
    let context = Context { node: Some(&cluster[node].attributes), ..cluster.context() };
    let mut own = Pairs::new();
    pairs::collect(&config, "instance_attributes", &context, None, &mut own, &mut None);
    !own.is_empty()
}

/// Returns `true` if secrets may be masked and all other parameters match the recorded secure
/// digest.
fn secure_match(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) -> bool {
    let (Some(list), Some(recorded)) =
        (entry.xml.get("op-secure-params"), entry.xml.get("op-secure-digest"))
    else {
        return false;
    };
    let secret = |name: &str| list.split_whitespace().any(|word| word == name);
    let feature_set = entry.xml.get("crm_feature_set").unwrap_or("0");
    let old = compare_versions(feature_set, SECURE_DIGESTS_OF_ALL).is_lt();
    let parameters = if old {
        cluster.parameters(rsc, Some(node))
    } else {
        digested_parameters(cluster, book, rsc, Some(node), entry)
    };
    let masked = |(name, value): (&String, &String)| secret(name) && value.contains("****");
    if !cluster.secrets_are_masked && !parameters.iter().any(masked) {
        return false;
    }
    let device = cluster[rsc].fence_device;
    let open: Pairs = parameters
        .into_iter()
        .filter(|(name, _)| !secret(name) && is_digested(name) && !name.starts_with("CRM_meta_"))
        .filter(|(name, _)| !(old && device && is_generic_fence_parameter(name)))
        .collect();
    of_parameters(&open) == recorded
}

/// The first feature set in which secure digests cover all non-secret parameters. Earlier ones
/// cover only the agent's own parameters.
pub(crate) const SECURE_DIGESTS_OF_ALL: &str = "3.16.0";

/// The parameters that count as secret if the agent's list of secrets is not available.
pub(crate) const DEFAULT_SECRET_PARAMETERS: [&str; 3] = ["passwd", "password", "user"];

/// Returns `true` for a parameter that all fence devices have, regardless of their agent.
pub(crate) fn is_generic_fence_parameter(name: &str) -> bool {
    name.starts_with("pcmk_") || matches!(name, "provides" | "stonith-timeout")
}

/// Returns `true` if digests cover the parameter.
fn is_digested(name: &str) -> bool {
    !matches!(name, "id" | "crm_feature_set" | "op-digest" | "pcmk_external_ip")
}

/// Returns `true` if a failed operation ran with different parameters than those configured now. As
/// in Pacemaker, a masked secret counts as a difference here.
pub(crate) fn failed_with_other_parameters(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    entry: &Entry,
) -> bool {
    matches!(compare_all(cluster, book, rsc, node, entry), Comparison::All | Comparison::Restart)
}

/// The parameter digests of an unfencing device, each in the form `ID:AGENT:DIGEST`.
pub(crate) struct DeviceDigests {
    /// The digest of all parameters.
    pub(crate) all: String,
    /// The digest of the parameters that are not secret.
    pub(crate) open: String,
}

/// Returns a device's digests in the format used in node attributes.
pub(crate) fn of_device(cluster: &mut Cluster, device: ResourceIx, node: NodeIx) -> DeviceDigests {
    let parameters: Pairs = cluster
        .parameters(device, Some(node))
        .into_iter()
        .filter(|(name, _)| is_digested(name))
        .collect();
    let open = parameters
        .iter()
        .filter(|(name, _)| {
            !DEFAULT_SECRET_PARAMETERS.contains(&name.as_str()) && !is_generic_fence_parameter(name)
        })
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    let name = format!("{}:{}", cluster[device].id, cluster[device].kind());
    DeviceDigests {
        all: format!("{name}:{}", of_parameters(&parameters)),
        open: format!("{name}:{}", of_parameters(&open)),
    }
}

/// Returns `true` if a node was unfenced with the device's current parameters.
pub(crate) fn is_unfenced_with(cluster: &Cluster, node: NodeIx, device: &DeviceDigests) -> bool {
    let recorded = |attribute: &str, digest: &str| {
        cluster.attribute(node, attribute).is_some_and(|text| text.contains(digest))
    };
    recorded("#digests-all", &device.all) || recorded("#digests-secure", &device.open)
}

/// Adds the digests of all unfencing devices to a fencing or unfencing action. Returns `true` if a
/// device has changed since the node was unfenced.
pub(crate) fn add_device_digests(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    action: ActionIx,
    node: NodeIx,
) -> bool {
    let (mut all, mut secure) = (String::new(), String::new());
    let mut changed = false;
    for device in unfencing_devices(cluster) {
        let digests = of_device(cluster, device, node);
        changed |= cluster.attribute(node, "#digests-all").is_some()
            && !is_unfenced_with(cluster, node, &digests);
        all.push_str(&format!("{},", digests.all));
        secure.push_str(&format!("{},", digests.open));
    }
    let meta = &mut book[action].meta;
    meta.insert("digests-all", all);
    meta.insert("digests-secure", secure);
    changed
}

/// Returns the fence devices with `provides=unfencing`, in the reverse of the cluster's resource
/// order.
fn unfencing_devices(cluster: &Cluster) -> Vec<ResourceIx> {
    let mut found: Vec<ResourceIx> = Vec::new();
    for top in &cluster.top {
        for part in cluster.family(*top) {
            let one = &cluster[part];
            if one.is_primitive()
                && one.fence_device
                && one.meta.get("provides").is_some_and(|what| what == "unfencing")
            {
                found.push(part);
            }
        }
    }
    found.reverse();
    found
}
