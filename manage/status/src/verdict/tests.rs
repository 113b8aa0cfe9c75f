//! Tests of the explanations of resource states on a small CIB.

use model::WallTime;
use pengine::explain::explain;

use super::{Dependencies, IndexedCib, StateSource, Verdict};

/// Returns a CIB with three nodes. A group `g` of `a`, `b` and `c` is colocated with `partner`,
/// which may only run on `n3`.
fn document(changes: &[(&str, &str)]) -> cib::Element {
    let mut text = String::from(
        r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p">
        <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3">
        <instance_attributes id="i"><nvpair id="i1" name="standby" value="on"/></instance_attributes></node></nodes>
        <resources><primitive id="partner" class="ocf" provider="heartbeat" type="Dummy"/>
        <group id="g"><meta_attributes id="gm"/><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>
        <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>
        <primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/></group></resources>
        <constraints><rsc_colocation id="col" rsc="g" with-rsc="partner" score="INFINITY"/>
        <rsc_location id="l1" rsc="partner" node="n1" score="-INFINITY"/>
        <rsc_location id="l2" rsc="partner" node="n2" score="-INFINITY"/></constraints></configuration><status>"#,
    );
    for (number, name) in [(1, "n1"), (2, "n2"), (3, "n3")] {
        text.push_str(&format!(
            r#"<node_state id="{number}" uname="{name}" in_ccm="true" crmd="online" join="member" expected="member"/>"#
        ));
    }
    text.push_str("</status></cib>");
    for (old, new) in changes {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    cib::parse(&text).unwrap()
}

fn verdict(id: &str, changes: &[(&str, &str)], source: StateSource) -> Verdict {
    let document = document(changes);
    let all = explain(&document, WallTime(0), &pengine::Options::default()).resources;
    let subject = all.iter().find(|one| one.resource == id).unwrap();
    super::of(subject, &Dependencies::of(&all), &IndexedCib::new(&document), source)
}

fn judged(id: &str, changes: &[(&str, &str)]) -> String {
    let verdict = verdict(id, changes, StateSource::Hypothetical);
    match verdict.first_remedy() {
        Some(remedy) => format!("{}: {remedy}", verdict.text),
        None => verdict.text,
    }
}

#[test]
fn the_root_cause_is_named_with_its_remedy() {
    let node = "it may only run on n3, and n3 is in standby: pcs node unstandby n3";
    assert_eq!(judged("partner", &[]), format!("partner is stopped: {node}"));
    let verdict = judged("c", &[]);
    assert!(verdict.starts_with("c is stopped because it needs partner"), "{verdict}");
    assert!(verdict.contains("colocation constraint col). partner is stopped"), "{verdict}");
    assert!(verdict.ends_with(node), "{verdict}");
}

#[test]
fn a_rule_that_keeps_a_resource_where_it_works_is_not_to_be_deleted() {
    let ban = |number: u8| {
        format!(
            r#"<rsc_location id="l{number}" rsc="partner" node="n{number}" score="-INFINITY"/>"#
        )
    };
    let everywhere = r#"<rsc_location id="link" rsc="partner"><rule id="r" score="-INFINITY">
        <expression id="e" attribute="check-link" operation="not_defined"/></rule></rsc_location>"#;
    let off = "partner is stopped: location constraints keep it off every node: ";
    assert_eq!(
        judged("partner", &[(&ban(1), ""), (&ban(2), everywhere)]),
        format!(
            "{off}link (rule \"not_defined check-link\", and check-link is not set on n1): \
             crm_mon --one-shot --show-node-attributes"
        )
    );
    let third = format!("{}{}", ban(2), ban(3));
    assert_eq!(
        judged("partner", &[(&ban(2), &third)]),
        format!("{off}l1, l2, l3: pcs constraint delete l1")
    );
}

#[test]
fn missing_quorum_is_reported_for_the_actual_or_simulated_state() {
    let away = |number: u8| {
        let state = |rest: &str| format!(r#"<node_state id="{number}" uname="n{number}" {rest}/>"#);
        let here = state(r#"in_ccm="true" crmd="online" join="member" expected="member""#);
        (here, state(r#"in_ccm="false" crmd="offline" join="down" expected="down""#))
    };
    let (second, third) = (away(2), away(3));
    let ban = r#"<rsc_location id="l1" rsc="partner" node="n1" score="-INFINITY"/>"#;
    let changes = [
        (r#"have-quorum="1""#, r#"have-quorum="0""#),
        (&*second.0, &*second.1),
        (&*third.0, &*third.1),
        (ban, ""),
    ];
    let supposed = "partner is stopped: n1 has no quorum without n2 and n3";
    assert_eq!(judged("partner", &changes), supposed);
    let stopped = verdict("partner", &changes, StateSource::Now);
    assert!(stopped.text.ends_with("no quorum, because n2 and n3 were stopped"), "{stopped:?}");
    assert_eq!(stopped.first_remedy().unwrap(), "pcs cluster start n2 n3");
    let lost = [&changes[..], &[(r#"expected="down""#, r#"expected="member""#)]].concat();
    let now = verdict("partner", &lost, StateSource::Now).text;
    assert!(now.starts_with("partner does not run on n1 without a quorum"), "{now}");
    assert!(now.contains("check the status there"), "{now}");
}

#[test]
fn a_disabled_group_is_named_as_the_cause_for_its_member() {
    let meta = r#"<meta_attributes id="gm"><nvpair id="t" name="target-role" value="Stopped"/></meta_attributes>"#;
    assert_eq!(
        judged("b", &[(r#"<meta_attributes id="gm"/>"#, meta)]),
        "b is stopped: g is disabled: pcs resource enable g"
    );
}

#[test]
fn a_failure_on_an_allowed_node_takes_priority_over_an_offline_node() {
    let here = r#"<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
    let failed = r#"<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
        <transient_attributes id="1"><instance_attributes id="s1"><nvpair id="f" name="fail-count-partner#start_0" value="INFINITY"/>
        </instance_attributes></transient_attributes></node_state>"#;
    let third = r#"<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
    let away = r#"<node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="down"/>"#;
    let ban = r#"<rsc_location id="l1" rsc="partner" node="n1" score="-INFINITY"/>"#;
    let changes = [(here, failed), (third, away), (ban, "")];
    assert_eq!(
        judged("partner", &changes),
        "partner is stopped: it may only run on n1 and n3, and it failed on n1, and n3 is offline and is in \
         standby: pcs resource cleanup partner"
    );
}

#[test]
fn a_stopped_order_dependency_is_named_as_the_cause() {
    let colocation = r#"<rsc_colocation id="col" rsc="g" with-rsc="partner" score="INFINITY"/>"#;
    let order = r#"<rsc_order id="o" first="partner" then="a"/>"#;
    assert_eq!(
        judged("a", &[(colocation, order)]),
        "a is stopped because it needs partner (by order constraint o). partner is stopped: it may only run on n3, and n3 is in standby: \
         pcs node unstandby n3"
    );
}

#[test]
fn a_transient_standby_has_a_different_remedy_than_a_permanent_one() {
    let here = r#"<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
    let standby = r#"<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
        <transient_attributes id="3"><instance_attributes id="s3"><nvpair id="sb" name="standby" value="on"/>
        </instance_attributes></transient_attributes></node_state>"#;
    let forever =
        (r#"name="standby" value="on"/></instance"#, r#"name="x" value="on"/></instance"#);
    let verdict = judged("partner", &[forever, (here, standby)]);
    assert!(verdict.ends_with(": crm_standby --node=n3 --lifetime=reboot --delete"), "{verdict}");
}

#[test]
fn an_asymmetric_cluster_without_a_location_is_named_as_the_cause() {
    let option = r#"<nvpair id="s" name="stonith-enabled" value="false"/>"#;
    let closed = format!(r#"{option}<nvpair id="sc" name="symmetric-cluster" value="false"/>"#);
    assert_eq!(
        judged(
            "partner",
            &[(option, &closed), (r#"rsc="partner" node="n1""#, r#"rsc="g" node="n1""#)]
        ),
        "partner is stopped: symmetric-cluster is false, and no location constraint lets it run anywhere: \
         pcs constraint location partner prefers n1=0"
    );
}

#[test]
fn the_maintenance_remedy_targets_the_level_that_set_it() {
    let option = r#"<nvpair id="s" name="stonith-enabled" value="false"/>"#;
    let whole = format!(r#"{option}<nvpair id="mm" name="maintenance-mode" value="true"/>"#);
    let verdict = judged("a", &[(option, &whole)]);
    assert!(verdict.ends_with(": pcs property set maintenance-mode=false"), "{verdict}");
    let meta = r#"<meta_attributes id="gm"><nvpair id="t" name="maintenance" value="true"/></meta_attributes>"#;
    let verdict = judged("a", &[(r#"<meta_attributes id="gm"/>"#, meta)]);
    assert!(verdict.ends_with(": pcs resource meta g maintenance=false"), "{verdict}");
}

#[test]
fn a_resource_that_waits_for_fencing_is_reported_as_waiting() {
    let started = r#"<node_state id="1" uname="n1" in_ccm="false" crmd="offline" join="down" expected="member">
        <lrm id="1"><lrm_resources><lrm_resource id="partner" class="ocf" provider="heartbeat" type="Dummy">
        <lrm_rsc_op id="x" operation="start" operation_key="partner_start_0" call-id="4" rc-code="0" op-status="0"
        interval="0" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>"#;
    let here = r#"<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
    let device = r#"<primitive id="f" class="stonith" type="fence_x"/><primitive id="partner""#;
    let verdict = judged(
        "partner",
        &[
            (here, started),
            (r#"name="stonith-enabled" value="false""#, r#"name="stonith-enabled" value="true""#),
            (r#"name="standby" value="on""#, r#"name="standby" value="off""#),
            (r#"<primitive id="partner""#, device),
        ],
    );
    assert!(verdict.starts_with("partner waits until n1 is fenced"), "{verdict}");
}

#[test]
fn a_planned_action_is_reported_first() {
    let verdict =
        judged("partner", &[(r#"name="standby" value="on""#, r#"name="standby" value="off""#)]);
    assert!(verdict.starts_with("partner will start (n3)"), "{verdict}");
}

#[test]
fn a_remedy_suits_a_fence_device_and_a_default() {
    let meta = r#"<meta_attributes id="d"><nvpair id="t" name="target-role" value="Stopped"/></meta_attributes>"#;
    let defaults = format!("<rsc_defaults>{meta}</rsc_defaults></configuration>");
    let output = judged("b", &[("</configuration>", &defaults)]);
    assert!(output.ends_with(": pcs resource meta g target-role=Started"), "{output}");
    let device =
        format!(r#"<resources><primitive id="f" class="stonith" type="x">{meta}</primitive>"#);
    let changes = [("<resources>", device.as_str())];
    let disabled = verdict("f", &changes, StateSource::Now);
    let adapted =
        crate::remedies::adapt_to_devices(disabled, &IndexedCib::new(&document(&changes)));
    assert_eq!(adapted.first_remedy().unwrap(), "pcs stonith enable f");
}

#[test]
fn a_restart_loop_gets_no_threshold_if_no_other_node_is_left() {
    let first_remedy = |changes: &[(&str, &str)]| {
        let document = document(&[&[(r#"value="on""#, r#"value="off""#)], changes].concat());
        let all = explain(&document, WallTime(0), &pengine::Options::default()).resources;
        super::restart_loop(&all[0], "n3", 5, "", &IndexedCib::new(&document))
            .first_remedy()
            .unwrap()
    };
    assert_eq!(first_remedy(&[]), "pcs resource disable partner");
    let allowed = (r#"node="n1" score="-INFINITY""#, r#"node="n1" score="0""#);
    assert_eq!(first_remedy(&[allowed]), "pcs resource meta partner migration-threshold=3");
}

#[test]
fn the_reason_for_the_next_action_is_not_given_for_the_running_one() {
    let state = r#"uname="n3" in_ccm="true" crmd="online" join="member" expected="member""#;
    let starting = format!(
        r#"{state}><lrm><lrm_resources><lrm_resource id="partner" class="ocf" provider="heartbeat" type="Dummy">
        <lrm_rsc_op id="partner_start_0" operation="start" interval="0" call-id="-1" op-status="-1" rc-code="193"/>
        </lrm_resource></lrm_resources></lrm></node_state>"#
    );
    let text = judged("partner", &[(&format!("{state}/>"), &starting)]);
    assert!(
        text.starts_with("partner is being started on n3; then it will stop (n3), because"),
        "{text}"
    );
}

#[test]
fn a_held_partition_advises_no_fencing() {
    let lost = (r#"in_ccm="true" crmd="online""#, r#"in_ccm="false" crmd="offline""#);
    let fencing = (r#"value="false""#, r#"value="true""#);
    let document = document(&[lost, fencing]);
    let all = explain(&document, WallTime(0), &pengine::Options::default()).resources;
    let (reason, advice) = ("n2 serves".to_owned(), "Repair the links".to_owned());
    let hold = crate::live::Hold { node: "n2".to_owned(), reason, advice };
    let cib = IndexedCib::new(&document).with_hold(Some(hold));
    let subject = all.iter().find(|one| one.resource == "a").unwrap();
    let verdict = super::of(subject, &Dependencies::of(&all), &cib, StateSource::Now);
    assert_eq!(verdict.text, "a does not start here, because n2 serves");
    assert_eq!(verdict.remedies, [crate::problem::Remedy::manual("Repair the links")]);
    let of_node = crate::remedies::for_node(pengine::explain::Unavailable::Unclean, "n2", &cib);
    assert_eq!(of_node.as_ref(), verdict.remedies.first());
}

#[test]
fn a_resource_that_stops_for_no_recorded_reason_is_not_said_to_be_in_place() {
    let text = include_str!("../../../../tests/golden/clone-member-fits-nowhere/cib.xml");
    let document = cib::parse(text).unwrap();
    let all = explain(&document, WallTime(0), &pengine::Options::default()).resources;
    let cib = IndexedCib::new(&document);
    let text = super::of(&all[0], &Dependencies::of(&all), &cib, StateSource::Now).text;
    assert!(text.ends_with("gives it no node, and records no reason"), "{text}");
}
