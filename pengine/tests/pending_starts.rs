//! Tests the orderings in a plan that is made while a start is pending.

use std::collections::BTreeSet;

use model::WallTime;
use pengine::{Dot, Options};

const GROUP: &str =
    r#"<group id="first"><primitive id="db" class="ocf" provider="t" type="A"/></group>"#;

fn clone(inner: &str, meta: &str) -> String {
    format!(r#"<clone id="all"><meta_attributes id="m">{meta}</meta_attributes>{inner}</clone>"#)
}

/// Schedules a two-node cluster in which `db` is starting on n1. `on_n2` is the last operation of
/// `db` on n2.
fn plan(resources: &str, order: &str, on_n2: &str, options: Options) -> pengine::Plan {
    let history = |id: &str, operation: &str| {
        let (task, call, code, status) = match operation {
            "pending" => ("start", -1, 193, -1),
            task => (task, 2, 0, 0),
        };
        format!(
            r#"<lrm_resource id="{id}" class="ocf" provider="t" type="A"><lrm_rsc_op id="{id}_last_0"
            operation_key="{id}_{task}_0" operation="{task}" call-id="{call}" rc-code="{code}"
            op-status="{status}" interval="0" transition-key="1:1:0:u" transition-magic="{status}:{code};1:1:0:u"
            op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>"#
        )
    };
    let node = |id: u8, db: &str| {
        format!(
            r#"<node_state id="{id}" uname="n{id}" in_ccm="true" crmd="online" join="member" expected="member">
            <transient_attributes id="{id}"><instance_attributes id="s{id}">
            <nvpair id="p{id}" name="master-db" value="{id}0"/></instance_attributes></transient_attributes>
            <lrm id="{id}"><lrm_resources>{}{}</lrm_resources></lrm></node_state>"#,
            history("db", db),
            history("app", "stop")
        )
    };
    let cib = format!(
        r#"<cib validate-with="pacemaker-3.9" epoch="1" admin_epoch="0" num_updates="0" have-quorum="1" dc-uuid="1">
        <configuration><crm_config><cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="false"/>
        </cluster_property_set></crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
        <resources>{resources}<primitive id="app" class="ocf" provider="t" type="A"/></resources>
        <constraints>{order}</constraints></configuration><status>{}{}</status></cib>"#,
        node(1, "pending"),
        node(2, on_n2)
    );
    let options = Options { dot: Dot::Needed, ..options };
    pengine::schedule(&cib::parse(&cib).expect("the CIB is well-formed"), WallTime(0), &options)
}

/// Returns `true` if the action whose name begins with `then` waits, directly or indirectly, for
/// the start of `db` on n1.
fn waits_for_start(plan: &pengine::Plan, then: &str) -> bool {
    assert!(plan.dot.contains(&format!("\"{then}")), "{then} is not planned:\n{}", plan.dot);
    let edges = plan.dot.lines().filter_map(|line| {
        let words: Vec<&str> = line.split('"').collect();
        (words.get(2) == Some(&" -> ")).then(|| (words[1], words[3]))
    });
    let edges: Vec<(&str, &str)> = edges.collect();
    let mut later = BTreeSet::from(["db_start_0 n1"]);
    for _ in &edges {
        let next: Vec<_> = edges.iter().filter(|(first, _)| later.contains(first)).collect();
        later.extend(next.into_iter().map(|(_, then)| *then));
    }
    later.iter().any(|action| action.starts_with(then))
}

#[test]
fn a_dependent_waits_for_a_pending_start_in_a_group_or_clone() {
    let primitive = r#"<primitive id="db" class="ocf" provider="t" type="A"/>"#;
    for (resources, first, on_n2) in [
        (GROUP.to_owned(), "first", "stop"),
        (clone(primitive, ""), "all", "start"),
        (clone(GROUP, ""), "all", "start"),
    ] {
        for kind in ["Mandatory", "Optional"] {
            let order = format!(r#"<rsc_order id="r" first="{first}" then="app" kind="{kind}"/>"#);
            let waits =
                |options| waits_for_start(&plan(&resources, &order, on_n2, options), "app_start_0");
            assert!(waits(Options::for_controller()), "{kind}: {resources}");
            assert!(!waits(Options::default()), "the default is Pacemaker's plan: {resources}");
        }
    }
}

#[test]
fn a_promotion_does_not_wait_for_the_start_of_another_instance() {
    let resources = clone(
        r#"<primitive id="db" class="ocf" provider="t" type="A"/>"#,
        r#"<nvpair id="p" name="promotable" value="true"/>"#,
    );
    let plan = plan(&resources, "", "start", Options::for_controller());
    assert!(!waits_for_start(&plan, "db_promote_0 n2"));
}
