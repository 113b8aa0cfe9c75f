//! The cluster properties that the controller reads from the CIB.

use std::collections::BTreeMap;

use cib::Element;
use model::{Interval, NodeId, NodeName, ResourceId, WallTime, remote_token};

/// The cluster options that affect the controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The `stonith-enabled` property.
    pub fencing: bool,
    /// The number of failures after which a fencing is no longer retried automatically
    /// (`stonith-max-attempts`).
    pub fencing_attempts: u32,
    /// `true` if a fence device or a watchdog is configured.
    pub can_fence: bool,
    /// `true` if a fence device other than the watchdog is configured.
    pub has_fence_device: bool,
    pub startup_fencing: bool,
    /// `true` if nodes must be unfenced before resources start on them.
    pub unfencing: bool,
    /// The `no-quorum-policy` property, in lower case.
    pub no_quorum_policy: String,
    /// The `maintenance-mode` property.
    pub maintenance: bool,
    /// The resources and nodes that other settings leave to the administrator.
    pub manual_control: pengine::ManualControl,
    pub start_failure_is_fatal: bool,
    pub dc_deadtime_ms: u64,
    /// The time after an operation's timeout at which its result is overdue (`cluster-delay`).
    pub cluster_delay_ms: u64,
    /// The `cluster-recheck-interval` in milliseconds. 0 disables the recheck.
    pub recheck_ms: u64,
    pub shutdown_escalation_ms: u64,
    /// The `batch-limit` property, or `None` for no cluster-wide limit.
    pub batch_limit: Option<usize>,
    /// The `migration-limit` property, or `None` for no limit.
    pub migration_limit: Option<usize>,
    /// The `node-action-limit` for executors, or `None` to derive it from the number of CPU cores.
    pub node_action_limit: Option<usize>,
    /// The `load-threshold` for executors in percent, or `None` to ignore the load.
    pub load_threshold: Option<u32>,
    /// The time to wait for further events before each plan (`transition-delay`), in milliseconds.
    pub transition_delay_ms: u64,
    /// The node attributes that can change a plan.
    pub attributes: pengine::AttributeNames,
    /// All cluster properties as unparsed strings.
    pub properties: BTreeMap<String, String>,
    /// The configured nodes, excluding those whose name is not unique.
    pub nodes: BTreeMap<NodeId, NodeName>,
    /// The configured remote nodes, each with the resource that contains it if it is a guest.
    pub remotes: BTreeMap<NodeName, Option<ResourceId>>,
    /// The unchecked `remote-token` of the remote nodes that have one.
    pub remote_tokens: BTreeMap<NodeName, String>,
}

impl Options {
    /// Returns `true` if `no-quorum-policy` is `ignore`.
    pub fn ignores_quorum(&self) -> bool {
        self.no_quorum_policy == "ignore"
    }

    /// Reads the options as the scheduler would at time `now`. Missing or invalid values get their
    /// defaults.
    pub fn read(config: &Element, now: WallTime) -> Self {
        let options = pengine::cluster_options(config, now);
        let get = |name: &str| options.values.get(name);
        let span = |name: &str, default: u64| {
            get(name).and_then(|v| v.parse().ok()).map_or(default, |Interval(ms)| ms)
        };
        let limit = |name: &str| {
            get(name).and_then(|v| v.parse::<i64>().ok()).and_then(|n| usize::try_from(n).ok())
        };
        let positive = |name: &str| limit(name).filter(|n| *n > 0);
        let devices: Vec<&Element> = config
            .at(&["configuration", "resources"])
            .into_iter()
            .flat_map(Element::descendants)
            .filter(|e| e.name() == "primitive" && e.get("class") == Some("stonith"))
            .collect();
        let has_fence_device =
            devices.iter().any(|one| one.get("type") != Some(model::fence_agent::WATCHDOG));
        Self {
            fencing: options.fencing,
            fencing_attempts: limit("stonith-max-attempts")
                .and_then(|n| u32::try_from(n).ok())
                .map_or(10, |n| n.max(1)),
            can_fence: get("have-watchdog").is_some_and(|value| model::is_true(value))
                || !devices.is_empty(),
            has_fence_device,
            startup_fencing: get("startup-fencing")
                .is_none_or(|value| model::read_boolean(value) != Some(false)),
            unfencing: options.fencing && pengine::unfencing_provided(config),
            no_quorum_policy: get("no-quorum-policy")
                .map_or_else(|| "stop".to_owned(), |policy| policy.to_ascii_lowercase()),
            maintenance: options.maintenance,
            manual_control: pengine::ManualControl::of(config),
            start_failure_is_fatal: options.start_failure_is_fatal,
            dc_deadtime_ms: span("dc-deadtime", 20_000),
            // An overdue result is requested again at this interval.
            cluster_delay_ms: span("cluster-delay", 60_000).max(1_000),
            recheck_ms: span("cluster-recheck-interval", 15 * 60_000),
            shutdown_escalation_ms: span("shutdown-escalation", 20 * 60_000),
            batch_limit: positive("batch-limit"),
            // The default of -1 means no limit, and 0 forbids migrations.
            migration_limit: limit("migration-limit"),
            node_action_limit: positive("node-action-limit"),
            load_threshold: get("load-threshold")
                .and_then(|value| value.trim_end_matches('%').parse().ok())
                .map_or(Some(80), |percent| Some(percent).filter(|percent| *percent > 0)),
            transition_delay_ms: span("transition-delay", 0),
            attributes: pengine::AttributeNames::of(config),
            nodes: nodes_named_once(config),
            remotes: pengine::remote_nodes(config),
            remote_tokens: pengine::remote_tokens(config, now),
            properties: options.values,
        }
    }
}

impl Options {
    /// Returns the time after an operation's timeout at which its result is overdue. A remote node
    /// may also be silent for its `remote-token`.
    pub(super) fn result_delay_ms(&self, remote: Option<&NodeName>) -> u64 {
        let token = remote.and_then(|name| self.remote_tokens.get(name));
        self.cluster_delay_ms + token.and_then(|text| remote_token::parse(text)).unwrap_or(0)
    }
}

impl Default for Options {
    fn default() -> Self {
        Self::read(&Element::new("cib"), WallTime::default())
    }
}

/// Returns the cluster nodes in the CIB's `<nodes>` section.
pub fn nodes(config: &Element) -> BTreeMap<NodeId, NodeName> {
    let nodes = config.at(&["configuration", "nodes"]).into_iter();
    let named = |node: &Element| {
        let id = node.id()?.parse().ok()?;
        Some((NodeId(id), node.get("uname")?.into()))
    };
    nodes.flat_map(|nodes| nodes.children_named("node")).filter_map(named).collect()
}

fn nodes_named_once(config: &Element) -> BTreeMap<NodeId, NodeName> {
    let written = config.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let written: Vec<&str> = written
        .filter(|node| node.get("type") != Some("remote"))
        .filter_map(|node| node.get("uname"))
        .collect();
    let mut nodes = nodes(config);
    nodes.retain(|_, name| {
        written.iter().filter(|other| other.eq_ignore_ascii_case(name.as_str())).count() == 1
    });
    nodes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bootstrap_set_counts_first_and_defaults_fill_the_rest() {
        let config = cib::parse(
            r#"<cib><configuration><crm_config>
            <cluster_property_set id="other"><nvpair id="a" name="stonith-enabled" value="true"/>
              <nvpair id="b" name="dc-deadtime" value="5s"/></cluster_property_set>
            <cluster_property_set id="cib-bootstrap-options">
              <nvpair id="c" name="stonith-enabled" value="false"/>
              <nvpair id="d" name="migration-limit" value="-1"/>
              <nvpair id="e" name="batch-limit" value="7"/>
              <nvpair id="f" name="load-threshold" value="60%"/></cluster_property_set>
            </crm_config><nodes><node id="2" uname="ser2"/></nodes></configuration></cib>"#,
        )
        .unwrap();
        let options = Options::read(&config, WallTime::default());
        assert!(!options.fencing && !options.can_fence);
        assert_eq!(options.dc_deadtime_ms, 5000);
        assert_eq!((options.migration_limit, options.batch_limit), (None, Some(7)));
        assert_eq!(options.recheck_ms, 900_000);
        assert_eq!(
            (options.load_threshold, Options::default().load_threshold),
            (Some(60), Some(80))
        );
        assert_eq!(options.nodes[&NodeId(2)].as_str(), "ser2");
    }

    #[test]
    fn the_watchdog_agent_is_no_fence_device() {
        for (agent, expected) in [("fence_watchdog", false), ("fence_ipmilan", true)] {
            let device = format!(r#"<primitive id="d" class="stonith" type="{agent}"/>"#);
            let text = format!(
                "<cib><configuration><resources>{device}</resources></configuration></cib>"
            );
            let options = Options::read(&cib::parse(&text).unwrap(), model::WallTime(0));
            assert_eq!((options.can_fence, options.has_fence_device), (true, expected));
        }
    }

    #[test]
    fn a_cluster_can_fence_with_a_device_or_with_watchdogs() {
        let watchdog = |value| {
            let pair = format!(r#"<nvpair id="w" name="have-watchdog" value="{value}"/>"#);
            format!(
                r#"<crm_config><cluster_property_set id="s">{pair}</cluster_property_set></crm_config>"#
            )
        };
        let device = r#"<resources><primitive id="d" class="stonith" type="fence_x"/></resources>"#;
        for (parts, expected) in
            [(watchdog("false"), false), (watchdog("true"), true), (device.to_owned(), true)]
        {
            let config = cib::parse(&format!("<cib><configuration>{parts}</configuration></cib>"));
            let options = Options::read(&config.unwrap(), WallTime::default());
            assert_eq!(options.can_fence, expected, "{parts}");
        }
    }

    #[test]
    fn a_node_that_is_listed_twice_has_no_id_yet() {
        let config = cib::parse(
            r#"<cib><configuration><nodes><node id="ser1" uname="ser1"/><node id="1" uname="ser1"/>
            <node id="2" uname="ser2"/><node id="r" uname="ser2" type="remote"/></nodes></configuration></cib>"#,
        );
        let options = Options::read(&config.unwrap(), WallTime::default());
        assert_eq!(options.nodes.keys().collect::<Vec<_>>(), [&NodeId(2)]);
    }

    #[test]
    fn options_are_read_as_the_scheduler_reads_them() {
        let set = |id: &str, more: &str, policy: &str| {
            format!(
                "<cluster_property_set id='{id}' {more}<nvpair id='{id}-p' name='no-quorum-policy' \
                 value='{policy}'/></cluster_property_set>"
            )
        };
        let rule = "<rule id='r' score='0'><date_expression id='e' operation='lt' end='2020-01-01'/></rule>";
        for (sets, before, after) in [
            ([set("a", ">", "Ignore"), set("b", "score='5'>", "Freeze")], "freeze", "freeze"),
            ([set("a", ">", "stop"), set("b", ">", "IGNORE")], "ignore", "ignore"),
            (
                [set("a", ">", "stop"), set("b", &format!("score='5'>{rule}"), "ignore")],
                "ignore",
                "stop",
            ),
        ] {
            let text = format!(
                "<cib><configuration><crm_config>{}</crm_config></configuration></cib>",
                sets.concat()
            );
            let config = cib::parse(&text).unwrap();
            for (secs, wanted) in [(1_000_000_000, before), (1_700_000_000, after)] {
                let options = Options::read(&config, WallTime::from_secs(secs));
                assert_eq!(options.no_quorum_policy, wanted, "{text} at {secs}");
                assert_eq!(options.ignores_quorum(), wanted == "ignore");
            }
        }
    }
}
