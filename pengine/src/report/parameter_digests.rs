//! Computes the parameter digests that `crm_resource --digests` shows. They reveal whether a
//! resource runs with its configured parameters.

use cib::Element;
use model::WallTime;

use crate::basics::entry::Entry;
use crate::basics::entry::base_name;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::plan::Options;
use crate::basics::rules::{Pairs, compare_versions};
use crate::basics::task;
use crate::basics::task::Key;
use crate::state::cluster::Cluster;
use crate::state::digest::{
    self, DEFAULT_SECRET_PARAMETERS, SECURE_DIGESTS_OF_ALL, is_generic_fence_parameter,
};

/// The digests of a resource on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Digests {
    /// The resource id, including the instance number for a clone instance.
    pub resource: String,
    /// The operation that the digests are for: the one that activated the resource on the node, or
    /// else the latest one. Without a history, this is `start`.
    pub task: String,
    /// The operation's interval in milliseconds.
    pub interval_ms: u64,
    /// The digest of all parameters.
    pub all: Digest,
    /// The digest of the parameters that are not secret.
    pub open: Digest,
    /// The digest of the parameters that require a restart to change, if the history records a
    /// restart digest.
    pub fixed: Option<Digest>,
}

/// A set of parameters and their digest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Digest {
    /// The parameters, sorted by name.
    pub parameters: Vec<(String, String)>,
    /// The MD5 hash in hexadecimal.
    pub hash: String,
}

impl Digest {
    fn of(parameters: &Pairs) -> Self {
        let list = parameters.iter().map(|(name, value)| (name.clone(), value.clone()));
        Self { hash: digest::of_parameters(parameters), parameters: list.collect() }
    }
}

/// Returns the digests of a primitive on a node, or `None` if either is unknown.
///
/// `target` is the primitive's id and the node's name. The values in `overrides` replace the
/// configured parameters.
pub fn read(
    input: &Element,
    now: WallTime,
    options: &Options,
    target: (&str, &str),
    overrides: &[(String, String)],
) -> Option<Digests> {
    let (resource, node) = target;
    let mut unpacked = crate::read::configuration::unpack(input, now, options);
    let cluster = &mut unpacked.cluster;
    let node = *cluster.node_by_name.get(node)?;
    let rsc = primitive(cluster, resource, node)?;
    let history =
        crate::read::fail_count::entries(cluster, &cluster[node].name, cluster[rsc].history_id());
    let entry = entry_to_compare(&history);
    let (task, recorded_ms) = entry.map_or((task::START, 0), |entry| {
        let task = entry.task.unwrap_or(task::MONITOR);
        (if task == task::PROMOTE { task::START } else { task }, entry.interval_ms)
    });
    let requested_interval = overrides.iter().rev().find(|(name, _)| name == "CRM_meta_interval");
    let requested_interval = requested_interval.and_then(|(_, text)| {
        text.trim_end_matches(|c: char| !c.is_ascii_digit()).parse::<u64>().ok()
    });
    let interval_ms = requested_interval.unwrap_or(recorded_ms);
    let key = match (task, interval_ms) {
        // For a probe, compute the digests from the parameters of the start operation.
        (task::MONITOR, 0) => Key::once(task::START),
        (task, interval_ms) => Key { task, interval_ms },
    };
    let mut all = digest::parameters_of(
        cluster,
        unpacked.book.operations_mut(),
        rsc,
        Some(node),
        key,
        overrides,
    );
    if interval_ms > 0 {
        all.extend(overrides.iter().filter(|(name, _)| name == "CRM_meta_timeout").cloned());
    }
    let open = without_secrets(&all, entry, cluster[rsc].fence_device, input);
    let fixed = entry.filter(|entry| entry.xml.get("op-restart-digest").is_some());
    let fixed = fixed.map(|entry| needing_restart(&all, entry));
    Some(Digests {
        resource: cluster[rsc].id.clone(),
        task: task.to_string(),
        interval_ms,
        all: Digest::of(&all),
        open: Digest::of(&open),
        fixed: fixed.as_ref().map(Digest::of),
    })
}

/// Returns a copy of a CIB in which the digests in the operation histories are recomputed from the
/// configured parameters.
///
/// If ACLs hide parameters, the recorded digests do not match the visible parameters. The scheduler
/// would take that for a configuration change, and would show restarts that the real cluster does
/// not schedule.
pub fn assume_unchanged(input: &Element, now: WallTime, options: &Options) -> Element {
    let mut unpacked = crate::read::configuration::unpack(input, now, options);
    let (cluster, book) = (&mut unpacked.cluster, &mut unpacked.book);
    let mut by_id = std::collections::BTreeMap::new();
    for rsc in cluster.top.iter().flat_map(|top| cluster.family(*top)) {
        by_id.insert(cluster[rsc].id.clone(), rsc);
        by_id.entry(base_name(&cluster[rsc].id).to_owned()).or_insert(rsc);
    }
    let mut document = input.clone();
    for state in document.child_mut("status").into_iter().flat_map(Element::children_mut) {
        let Some(node) = cluster.node_of_state(state) else { continue };
        let histories = state.at_mut(&["lrm", "lrm_resources"]);
        for history in histories.into_iter().flat_map(Element::children_mut) {
            let Some(&rsc) = history.id().and_then(|id| by_id.get(id)) else { continue };
            for entry in Entry::oldest_first(&history.clone()) {
                let all = digest::digested_parameters(cluster, book, rsc, Some(node), &entry);
                let same = |one: &&mut Element| one.id() == entry.xml.id();
                let Some(recorded) = history.children_mut().find(same) else { continue };
                if recorded.get("op-restart-digest").is_some() {
                    let fixed = needing_restart(&all, &entry);
                    recorded.set("op-restart-digest", digest::of_parameters(&fixed));
                }
                recorded.set("op-digest", digest::of_parameters(&all));
            }
        }
    }
    document
}

/// Returns the parameters whose change requires a restart, according to a history entry.
fn needing_restart(all: &Pairs, entry: &Entry) -> Pairs {
    let list = entry.xml.get("op-force-restart");
    only(all, |name| list.is_none_or(|list| list.split_whitespace().any(|word| word == name)))
}

/// Finds a primitive by id, history id or base name. If several instances match, prefers the one
/// running on `node`.
pub(super) fn primitive(cluster: &Cluster, id: &str, node: NodeIx) -> Option<ResourceIx> {
    let all = cluster.top.iter().flat_map(|top| cluster.family(*top));
    let named: Vec<ResourceIx> = all
        .filter(|one| cluster[*one].is_primitive())
        .filter(|one| {
            let one = &cluster[*one];
            [&one.id, one.history_id(), base_name(&one.id)].contains(&id)
        })
        .collect();
    let here = named.iter().find(|one| cluster[**one].running_on.contains(&node));
    here.or(named.first()).copied()
}

/// Returns the history entry whose digests are compared with the configuration: the latest start,
/// promote or `migrate_from`, or else the latest entry of all.
fn entry_to_compare(history: &[Entry]) -> Option<&Entry> {
    let starts = [task::START, task::PROMOTE, task::MIGRATE_FROM];
    let begins = |entry: &&Entry| {
        entry.interval_ms == 0 && entry.task.is_some_and(|task| starts.contains(&task))
    };
    let last = |one: &&Entry| one.call_id;
    history.iter().filter(begins).max_by_key(last).or(history.iter().max_by_key(last))
}

fn only(parameters: &Pairs, keep: impl Fn(&str) -> bool) -> Pairs {
    let kept = parameters.iter().filter(|(name, _)| keep(name));
    kept.map(|(name, value)| (name.clone(), value.clone())).collect()
}

fn without_secrets(
    parameters: &Pairs,
    entry: Option<&Entry>,
    device: bool,
    cib: &Element,
) -> Pairs {
    let secret = |name: &str| match entry {
        None => DEFAULT_SECRET_PARAMETERS.contains(&name),
        Some(entry) => {
            let list = entry.xml.get("op-secure-params").unwrap_or_default();
            let feature_set = entry.xml.get("crm_feature_set");
            let feature_set = feature_set.or(cib.get("crm_feature_set")).unwrap_or("0");
            let old = compare_versions(feature_set, SECURE_DIGESTS_OF_ALL).is_lt();
            list.split_whitespace().any(|word| word == name)
                || (old && device && is_generic_fence_parameter(name))
        }
    };
    only(parameters, |name| !secret(name) && !name.starts_with("CRM_meta_"))
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::read;
    use crate::basics::plan::Options;

    const CIB: &str = r#"<cib><configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
        <resources><primitive id="r" class="ocf" provider="pacemaker" type="Dummy">
          <instance_attributes id="i"><nvpair id="n1" name="passwd" value="x"/>
            <nvpair id="n2" name="state" value="/s"/><nvpair id="n3" name="fake" value="1"/></instance_attributes>
          <operations><op id="m" name="monitor" interval="10s" timeout="20s"/></operations>
        </primitive></resources></configuration>
        <status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1">
          <lrm_resources><lrm_resource id="r" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r_last_0" operation_key="r_start_0" operation="start" call-id="5" rc-code="0" op-status="0"
              interval="0" crm_feature_set="3.20.5" op-secure-params=" passwd " op-force-restart=" state "
              op-restart-digest="x" transition-key="1:1:0:u"/>
            <lrm_rsc_op id="r_monitor_10000" operation_key="r_monitor_10000" operation="monitor" call-id="6" rc-code="0"
              op-status="0" interval="10000" transition-key="2:1:0:u"/>
          </lrm_resource></lrm_resources></lrm></node_state></status></cib>"#;

    fn shown(node: &str, overrides: &[(&str, &str)]) -> String {
        let cib = cib::parse(CIB).unwrap();
        let own = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        let overrides: Vec<(String, String)> = overrides.iter().map(own).collect();
        let found =
            read(&cib, WallTime::from_secs(0), &Options::default(), ("r", node), &overrides)
                .unwrap();
        let names = |digest: &super::Digest| {
            let pairs = digest.parameters.iter().map(|(name, value)| format!("{name}={value}"));
            pairs.collect::<Vec<_>>().join(" ")
        };
        let fixed = found.fixed.as_ref().map(names).unwrap_or_default();
        format!(
            "{}_{} all: {} open: {} fixed: {fixed}",
            found.task,
            found.interval_ms,
            names(&found.all),
            names(&found.open)
        )
    }

    #[test]
    fn parameters_are_classified_by_the_operation_history() {
        assert_eq!(
            shown("a", &[]),
            "start_0 all: fake=1 passwd=x state=/s open: fake=1 state=/s fixed: state=/s"
        );
        assert_eq!(
            shown("b", &[]),
            "start_0 all: fake=1 passwd=x state=/s open: fake=1 state=/s fixed: "
        );
    }

    #[test]
    fn other_parameters_and_another_interval_can_be_tried() {
        assert_eq!(
            shown("b", &[("fake", "2"), ("CRM_meta_interval", "10000")]),
            "start_10000 all: CRM_meta_timeout=20000 fake=2 passwd=x state=/s open: fake=2 state=/s fixed: "
        );
    }

    #[test]
    fn an_unknown_resource_or_node_has_no_digests() {
        let cib = cib::parse(CIB).unwrap();
        let ask = |target| read(&cib, WallTime::from_secs(0), &Options::default(), target, &[]);
        assert_eq!(ask(("r", "c")), None);
        assert_eq!(ask(("s", "a")), None);
    }
}
