//! Computes the parameters that an agent receives for an action, even if the action is not
//! scheduled.

use std::collections::BTreeMap;

use cib::Element;
use model::WallTime;

use crate::basics::markup::{Markup as _, Tree};
use crate::basics::plan::Options;
use crate::basics::task::{self, Key};
use crate::graph::graph_attributes;
use crate::graph::graph_parts::Graph;
use crate::place::placing::Placed;
use crate::report::parameter_digests::primitive;
use crate::state::decision::Record;

/// Returns the parameters and `CRM_meta_*` values of an action, as they would appear in a
/// transition graph.
///
/// `target` is the primitive's id and the node's name. `action` is the operation's name and
/// interval in milliseconds. Returns `None` if the primitive, node or operation is unknown.
pub fn read(
    input: &Element,
    now: WallTime,
    options: &Options,
    target: (&str, &str),
    action: (&str, u64),
) -> Option<BTreeMap<String, String>> {
    let ((resource, node), (name, interval_ms)) = (target, action);
    let key = Key { task: task::of_operation(name, interval_ms)?, interval_ms };
    let mut ordered = crate::decide(input, now, options, Record::new(false));
    let Placed { cluster, book, .. } = &mut ordered.planned.placed;
    let node = *cluster.node_by_name.get(node)?;
    let rsc = primitive(cluster, resource, node)?;
    let index = book.action(cluster, rsc, key, key.task, Some(node), true);
    let mut tree = Tree::default();
    let _same = graph_attributes::write(&Graph::new(ordered), index, &mut tree);
    let attributes = tree.finish();
    let mut all: BTreeMap<String, String> =
        attributes.attributes().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    for parameter in attributes.children_named("param") {
        let word = |key: &str| parameter.get(key).unwrap_or_default().to_owned();
        all.insert(word("name"), word("value"));
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOCUMENT: &str = r#"<cib><configuration><crm_config/>
      <nodes><node id="1" uname="ser1"/><node id="2" uname="ser2"/></nodes>
      <resources><clone id="all"><primitive id="web" class="ocf" provider="heartbeat" type="apache">
        <instance_attributes id="a"><nvpair id="a1" name="port" value="80"/></instance_attributes>
        <operations><op id="o1" name="start" interval="0" timeout="40s"/>
          <op id="o2" name="monitor" interval="10s" timeout="7s" on-fail="fence"><instance_attributes id="l">
            <nvpair id="l1" name="OCF_CHECK_LEVEL" value="10"/></instance_attributes></op></operations>
      </primitive></clone></resources><constraints/></configuration><status/></cib>"#;

    fn attributes(
        resource: &str,
        node: &str,
        action: (&str, u64),
    ) -> Option<BTreeMap<String, String>> {
        let document = cib::parse(DOCUMENT).unwrap();
        read(&document, WallTime::from_secs(1), &Options::default(), (resource, node), action)
    }

    #[test]
    fn an_unplanned_action_gets_the_same_parameters_as_a_planned_one() {
        let start = attributes("web", "ser2", ("start", 0)).unwrap();
        for (name, value) in [
            ("port", "80"),
            ("CRM_meta_timeout", "40000"),
            ("CRM_meta_on_node", "ser2"),
            ("CRM_meta_clone_max", "2"),
        ] {
            assert_eq!(start.get(name).map(String::as_str), Some(value), "{name} in {start:?}");
        }
        let monitor = attributes("web", "ser1", ("monitor", 10_000)).unwrap();
        assert_eq!(monitor["OCF_CHECK_LEVEL"], "10");
        assert_eq!(
            (&*monitor["CRM_meta_timeout"], &*monitor["CRM_meta_interval"]),
            ("7000", "10000")
        );
    }

    #[test]
    fn an_unknown_resource_node_or_action_has_no_parameters() {
        assert_eq!(attributes("mail", "ser1", ("start", 0)), None);
        assert_eq!(attributes("web", "ser9", ("start", 0)), None);
        assert_eq!(attributes("web", "ser1", ("dance", 0)), None);
    }
}
