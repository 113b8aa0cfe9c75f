//! Tests which attributes a change of the CIB sets, and what remains for the DC.

use super::*;

const DOCUMENT: &str = "<cib validate-with='none' admin_epoch='0' epoch='5' num_updates='0'>\
    <configuration><crm_config><cluster_property_set id='o'>\
    <nvpair id='acl' name='enable-acl' value='true'/></cluster_property_set></crm_config>\
    <nodes><node id='1' uname='n1'/><node id='2' uname='n2'><instance_attributes id='nodes-2'>\
    <nvpair id='nodes-2-rack' name='rack' value='1'/></instance_attributes></node></nodes>\
    <resources/><constraints/><acls><acl_role id='own'><acl_permission id='p' kind='write' \
    xpath=\"//node_state[@uname='n2']/transient_attributes\"/></acl_role>\
    <acl_target id='ann'><role id='own'/></acl_target></acls></configuration>\
    <status><node_state id='1' uname='n1'><lrm id='1'/></node_state>\
    <node_state id='2' uname='n2'><transient_attributes id='2'><instance_attributes id='status-2'>\
    <nvpair id='status-2-rack' name='rack' value='4'/></instance_attributes>\
    </transient_attributes></node_state></status></cib>";

const NEW_STANDBY: &str = "<transient_attributes id='t'><instance_attributes id='s'>\
    <nvpair id='x' name='standby' value='on'/></instance_attributes></transient_attributes>";

fn document() -> Element {
    cib::parse(DOCUMENT).unwrap()
}

fn change(action: &str, xpath: &str, xml: &str) -> Change {
    let mut change =
        Change { action: action.into(), xpath: xpath.into(), xml: xml.into(), ..Change::default() };
    change.caller.user = "root".into();
    change
}

fn patch(edit: impl FnOnce(&mut Element)) -> Change {
    let mut after = document();
    edit(&mut after);
    change("patch", "", &cib::patch::diff_unversioned(&document(), &after).to_xml())
}

fn parts(change: Change) -> SplitChange {
    assert!(may_have_attributes(&change));
    split(&document(), change).unwrap()
}

fn rack(value: Option<&str>) -> AttributeEdit {
    let value = value.map(str::to_owned);
    AttributeEdit { node: "n2".into(), set: None, name: "rack".into(), value }
}

fn standby() -> AttributeEdit {
    let (set, value) = (Some("s".to_owned()), Some("on".to_owned()));
    AttributeEdit { node: "n1".into(), set, name: "standby".into(), value }
}

#[test]
fn each_kind_of_change_edits_attributes_without_the_dc() {
    let pair = "<nvpair id='status-2-rack' name='rack' value='5'/>";
    let namesake = "<nvpair id='other' name='rack' value='5'/>";
    assert!(rack(Some("4")).is_shown_in(&document()));
    let state = format!("<node_state id='1'>{NEW_STANDBY}</node_state>");
    for (change, edit) in [
        (change("modify", "", pair), rack(Some("5"))),
        (change("replace", "", pair), rack(Some("5"))),
        (change("create", "//*[@id='status-2']", namesake), rack(Some("5"))),
        (change("create", "//node_state[@id='1']", NEW_STANDBY), standby()),
        (Change { section: "status".into(), ..change("modify", "", &state) }, standby()),
        (change("delete", "//transient_attributes//nvpair", ""), rack(None)),
        (change("delete", "", "<transient_attributes id='2'/>"), rack(None)),
        (patch(|cib| cib.find_id_mut("status-2-rack").unwrap().set("value", "5")), rack(Some("5"))),
    ] {
        assert!(!edit.is_shown_in(&document()));
        assert_eq!(parts(change), SplitChange { for_dc: None, attributes: vec![edit] });
    }
}

#[test]
fn a_mixed_change_leaves_its_configuration_to_the_dc() {
    let both = patch(|cib| {
        for set in ["nodes-2", "status-2"] {
            cib.find_id_mut(set).unwrap().content_mut().clear();
        }
    });
    let mut head = document();
    head.retain_children(|child| child.name() != "status");
    for change in [both, change("delete-all", "//nvpair[@name='rack']", "")] {
        let SplitChange { for_dc, attributes } = parts(change);
        assert_eq!(attributes, [rack(None)]);
        let after = changes::apply_change(&head, &for_dc.unwrap()).unwrap();
        assert!(after.find_id("nodes-2-rack").is_none());
    }
}

#[test]
fn other_changes_go_to_the_dc_unaltered() {
    let with_history = patch(|cib| {
        cib.at_mut(&["status", "node_state"]).unwrap().content_mut().clear();
        cib.find_id_mut("status-2-rack").unwrap().set("value", "5");
    });
    for change in [
        change("replace", "", &DOCUMENT.replace("value='4'", "value='5'")),
        change("modify", "", "<nvpair id='nodes-2-rack' value='2'/>"),
        change("delete", "//nvpair[@name='rack']", ""),
        change("delete", "//node_state[@id='2']", ""),
        change("modify", "", "<unclosed"),
        with_history,
    ] {
        assert_eq!(parts(change.clone()), SplitChange::whole(change));
    }
}

#[test]
fn the_access_lists_apply_to_every_part() {
    let as_ann = |mut change: Change| {
        change.caller.user = "ann".into();
        split(&document(), change).map(|parts| parts.attributes).map_err(|refusal| refusal.code)
    };
    assert_eq!(as_ann(change("delete", "//*[@id='status-2-rack']", "")), Ok(vec![rack(None)]));
    for forbidden in [
        change("create", "//node_state[@id='1']", NEW_STANDBY),
        change("delete-all", "//nvpair[@name='rack']", ""),
    ] {
        assert_eq!(as_ann(forbidden), Err(ExitCode::InsufficientPriv));
    }
}

#[test]
fn a_writable_state_cannot_take_the_id_of_another_node() {
    let document = cib::parse(&DOCUMENT.replace("]/transient_attributes", "]")).unwrap();
    let state = format!("<node_state id='1' uname='n2'>{NEW_STANDBY}</node_state>");
    let mut change = change("replace", "//node_state[@uname='n2']", &state);
    assert_eq!(split(&document, change.clone()).unwrap_err().code, ExitCode::Config);
    change.caller.user = "ann".into();
    assert!(split(&document, change).is_err());
}
