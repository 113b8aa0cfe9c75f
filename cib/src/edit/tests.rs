//! Tests that edits behave as in `cibadmin` 3.0, except where Systole is deliberately more
//! lenient.

use model::ExitCode;

use super::{Request, Target, apply, empty};
use crate::patch::diff;
use crate::{Element, Version, parse};

fn base() -> Element {
    parse(
        "<cib validate-with=\"none\" epoch=\"5\" num_updates=\"3\" admin_epoch=\"0\"><configuration>
         <crm_config><cluster_property_set id=\"s\"><nvpair id=\"o1\" name=\"n\" value=\"1\"/></cluster_property_set></crm_config>
         <nodes><node id=\"1\" uname=\"n1\"/></nodes>
         <resources><group id=\"g\"><primitive id=\"A\" type=\"D\"/><primitive id=\"B\" type=\"D\"/></group>
         <primitive id=\"P\" type=\"D\"><operations><op id=\"P-m\" name=\"monitor\"/></operations></primitive></resources>
         <constraints/></configuration><status><node_state id=\"1\"/></status></cib>",
    )
    .unwrap()
}

fn at(section: &str) -> Target {
    if section.is_empty() {
        Target::Document
    } else if section.contains('/') {
        Target::XPath(section.to_owned())
    } else {
        Target::Section(section.to_owned())
    }
}

/// Applies `request` and asserts either the resulting patch summary and version, or the exit code.
fn check(request: &Request, expected: Result<(&str, &str), ExitCode>) {
    let old = base();
    let outcome = apply(&old, request);
    let output = match &outcome {
        Ok(new) => {
            let changes: Vec<String> = diff(&old, new)
                .children_named("change")
                .filter(|c| c.get("path") != Some("/cib"))
                .map(|c| {
                    let path = c.get("path").unwrap().replace("/cib/configuration", "");
                    let made: String = c.children().map(Element::to_xml_compact).collect();
                    let made =
                        if c.get("operation") == Some("create") { made } else { String::new() };
                    format!("{} {path}{made}", c.get("operation").unwrap())
                })
                .collect();
            Ok((changes.join("; "), Version::of(new).to_string()))
        }
        Err(error) => Err(error.code),
    };
    assert_eq!(
        output,
        expected.map(|(c, v)| (c.to_owned(), v.to_owned())),
        "{request:?} {outcome:?}"
    );
}

fn xml(text: &str) -> Element {
    parse(text).unwrap()
}

#[test]
fn create_adds_new_elements_and_refuses_existing_ones() {
    let create =
        |section: &str, text: &str| Request::Create { target: at(section), xml: xml(text) };
    check(
        &create("resources", "<primitive id=\"X\"/>"),
        Ok(("create /resources<primitive id=\"X\"/>", "0.6.0")),
    );
    check(
        &create("resources", "<resources><primitive id=\"X\"/><primitive id=\"Y\"/></resources>"),
        Ok((
            "create /resources<primitive id=\"X\"/>; create /resources<primitive id=\"Y\"/>",
            "0.6.0",
        )),
    );
    check(&create("resources", "<primitive id=\"P\"/>"), Err(ExitCode::Exists));
    check(
        &create("resources", "<resources><primitive id=\"X\"/><primitive id=\"P\"/></resources>"),
        Err(ExitCode::Exists),
    );
    check(&create("", "<primitive id=\"X\"/>"), Err(ExitCode::NoSuch));
    check(&create("banana", "<primitive id=\"X\"/>"), Err(ExitCode::NoSuch));
    check(&create("nodes", "<node uname=\"x\"/>"), Err(ExitCode::Exists));
    check(&create("tags", "<tag id=\"t\"/>"), Ok(("create <tags><tag id=\"t\"/></tags>", "0.6.0")));
    check(
        &create("//group", "<primitive id=\"X\"/>"),
        Ok(("create /resources/group[@id='g']<primitive id=\"X\"/>", "0.6.0")),
    );
    check(
        &create("status", "<node_state id=\"2\"/>"),
        Ok(("create /cib/status<node_state id=\"2\"/>", "0.5.4")),
    );
}

#[test]
fn modify_finds_an_element_by_name_and_id_at_any_depth() {
    let modify = |section: &str, text: &str| Request::Modify {
        target: at(section),
        xml: xml(text),
        allow_create: false,
    };
    let found = Ok(("modify /resources/group[@id='g']/primitive[@id='A']", "0.6.0"));
    check(&modify("resources", "<primitive id=\"A\" type=\"S\"/>"), found);
    check(&modify("", "<primitive id=\"A\" type=\"S\"/>"), found);
    check(&modify("//primitive[@id='A']", "<primitive type=\"S\"/>"), found);
    check(
        &modify(
            "",
            "<resources><group id=\"g\"><primitive id=\"A\" type=\"S\"/></group></resources>",
        ),
        found,
    );
    check(&modify("resources", "<primitive id=\"X\"/>"), Err(ExitCode::NoSuch));
    check(
        &modify("resources", "<resources><primitive id=\"X\"/></resources>"),
        Ok(("create /resources<primitive id=\"X\"/>", "0.6.0")),
    );
    check(&modify("//primitive[@id='A']", "<foo/>"), Err(ExitCode::NoSuch));
    check(&modify("//foo", "<foo/>"), Err(ExitCode::NoSuch));
    check(&modify("//primitive", "<primitive type=\"S\"/>"), Err(ExitCode::NoSuch));
    check(
        &Request::Modify {
            target: at("resources"),
            xml: xml("<primitive id=\"X\"/>"),
            allow_create: true,
        },
        Ok(("create /resources<primitive id=\"X\"/>", "0.6.0")),
    );
    check(&modify("", "<cib admin_epoch=\"admin_epoch++\"/>"), Ok(("", "1.5.4")));
    check(&modify("", "<cib epoch=\"epoch+=3\"/>"), Ok(("", "0.8.4")));
    check(&modify("", "<cib epoch=\"4\"/>"), Err(ExitCode::Old));
    check(
        &modify("tags", "<tags><tag id=\"t\"/></tags>"),
        Ok(("create <tags><tag id=\"t\"/></tags>", "0.6.0")),
    );
    check(&modify("tags", "<tag id=\"t\"/>"), Err(ExitCode::NoSuch));
    check(&modify("", "<primitive id=\"A\" type=\"D\"/>"), Ok(("", "0.5.3")));
}

#[test]
fn an_increment_adds_scores_except_in_the_version() {
    for (old, key, value, expected) in [
        (Some("3"), "value", "value++", "4"),
        (Some("3"), "value", "value+=-5", "-2"),
        (Some("3"), "value", "value+=INFINITY", "1000000"),
        (Some("-INFINITY"), "value", "value++", "-1000000"),
        (Some("3"), "value", "value+=x", "3"),
        (None, "value", "value++", "value++"),
        (Some("1000000"), "epoch", "epoch++", "1000001"),
    ] {
        assert_eq!(super::evaluate_increment(old, key, value), expected, "{old:?} {value}");
    }
}

#[test]
fn replace_keeps_the_place_and_refuses_an_older_document() {
    let replace =
        |section: &str, text: &str| Request::Replace { target: at(section), xml: xml(text) };
    check(
        &replace("resources", "<primitive id=\"A\" type=\"S\"/>"),
        Ok(("modify /resources/group[@id='g']/primitive[@id='A']", "0.6.0")),
    );
    check(
        &replace("", "<resources/>"),
        Ok(("delete /resources/group[@id='g']; delete /resources/primitive[@id='P']", "0.6.0")),
    );
    check(&replace("constraints", "<resources/>"), Err(ExitCode::NoSuch));
    check(&replace("resources", "<primitive id=\"X\"/>"), Err(ExitCode::NoSuch));
    check(&replace("tags", "<tags/>"), Err(ExitCode::NoSuch));
    let whole = |version: &str| {
        replace("", &format!("<cib validate-with=\"none\" {version}><configuration/></cib>"))
    };
    for (version, expected) in [
        ("admin_epoch=\"0\" epoch=\"4\" num_updates=\"9\"", Err(ExitCode::Old)),
        ("admin_epoch=\"0\" epoch=\"5\" num_updates=\"2\"", Err(ExitCode::Old)),
        ("admin_epoch=\"0\" epoch=\"5\" num_updates=\"3\"", Ok("0.6.0")),
        ("admin_epoch=\"0\" epoch=\"9\" num_updates=\"1\"", Ok("0.10.0")),
    ] {
        let outcome = apply(&base(), &whole(version)).map(|new| Version::of(&new).to_string());
        assert_eq!(outcome.map_err(|e| e.code), expected.map(str::to_owned), "{version}");
    }
}

/// Mirrors passing the whole output of `cibadmin --query` to `cibadmin --replace --scope SECTION`.
#[test]
fn only_the_named_section_of_a_full_configuration_is_used() {
    let whole = xml("<cib epoch=\"1\" admin_epoch=\"0\" num_updates=\"0\"><configuration>\
         <crm_config/><nodes/><resources><primitive id=\"P\" type=\"S\"/><primitive id=\"Q\" type=\"S\"/></resources>\
         <constraints><rsc_location id=\"l\"/></constraints></configuration></cib>");
    let replace = |section: &str| Request::Replace { target: at(section), xml: whole.clone() };
    let created = "create /constraints<rsc_location id=\"l\"/>";
    check(&replace("constraints"), Ok((created, "0.6.0")));
    check(&replace("tags"), Err(ExitCode::NoSuch));
    let mut expected = base();
    *expected.child_mut("configuration").unwrap() = whole.child("configuration").unwrap().clone();
    let new = apply(&base(), &replace("configuration")).unwrap();
    assert_eq!(new.child("configuration"), expected.child("configuration"));
    assert_eq!(new.child("status"), base().child("status"));
    assert_eq!(Version::of(&new).to_string(), "0.6.0");
    let modify =
        Request::Modify { target: at("constraints"), xml: whole.clone(), allow_create: false };
    check(&modify, Ok((created, "0.6.0")));
    let create = |section| Request::Create { target: at(section), xml: whole.clone() };
    check(&create("constraints"), Ok((created, "0.6.0")));
    check(&create("resources"), Err(ExitCode::Exists));
}

#[test]
fn delete_removes_the_first_match_and_succeeds_without_a_match() {
    let delete =
        |section: &str, text: &str| Request::Delete { target: at(section), xml: Some(xml(text)) };
    let gone = Ok(("delete /resources/group[@id='g']/primitive[@id='A']", "0.6.0"));
    check(&delete("resources", "<primitive id=\"A\"/>"), gone);
    check(&delete("", "<primitive type=\"D\"/>"), gone);
    check(&delete("", "<primitive id=\"A\"><operations/></primitive>"), gone);
    check(&Request::Delete { target: at("//primitive"), xml: None }, gone);
    check(&delete("constraints", "<primitive id=\"A\"/>"), Ok(("", "0.5.3")));
    check(&delete("", "<op id=\"P-m\" name=\"stop\"/>"), Ok(("", "0.5.3")));
    check(&delete("resources", "<resources/>"), Ok(("", "0.5.3")));
    check(&Request::Delete { target: at("//nope"), xml: None }, Ok(("", "0.5.3")));
    check(&Request::Delete { target: at("//nope["), xml: None }, Err(ExitCode::NoSuch));
    check(&Request::Delete { target: at("resources"), xml: None }, Err(ExitCode::Usage));
    let commented = xml("<cib><configuration><tags><!-- c --></tags></configuration></cib>");
    let comments = Request::Delete { target: at("//comment()"), xml: None };
    assert_eq!(apply(&commented, &comments).unwrap_err().code, ExitCode::NoSuch);
    check(&Request::Delete { target: at("/cib/"), xml: None }, Err(ExitCode::NoSuch));
    check(
        &Request::DeleteAll { target: at("//primitive | //op"), xml: None },
        Ok((
            "delete /resources/group[@id='g']/primitive[@id='A']; \
             delete /resources/group[@id='g']/primitive[@id='B']; \
             delete /resources/primitive[@id='P']",
            "0.6.0",
        )),
    );
}

#[test]
fn a_section_in_a_delete_request_lists_the_elements_to_delete() {
    let listed =
        "<resources><primitive id=\"A\"/><primitive id=\"X\"/><primitive id=\"P\"/></resources>";
    let gone = "delete /resources/group[@id='g']/primitive[@id='A']; \
                delete /resources/primitive[@id='P']";
    for text in [listed.to_owned(), format!("<cib><configuration>{listed}</configuration></cib>")] {
        let (target, xml) = (at("resources"), Some(xml(&text)));
        check(&Request::Delete { target: target.clone(), xml: xml.clone() }, Ok((gone, "0.6.0")));
        check(&Request::DeleteAll { target, xml }, Ok((gone, "0.6.0")));
    }
    let xml = Some(xml(&format!("<configuration>{listed}</configuration>")));
    let refused = apply(&base(), &Request::Delete { target: at("configuration"), xml });
    assert_eq!(refused.unwrap_err().code, ExitCode::Usage);
}

#[test]
fn the_replacement_of_an_xpath_match_keeps_its_position() {
    let mut old = base();
    old.find_id_mut("P").unwrap().child_or_insert("operations").push(xml("<op id=\"last\"/>"));
    let ids = |path: &str, text: &str, parent: &str| {
        let new = apply(&old, &Request::Replace { target: at(path), xml: xml(text) }).unwrap();
        let parent = new.descendants().find(|element| element.name() == parent).unwrap();
        parent.children().filter_map(Element::id).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(ids("//op", "<op id=\"new\"/>", "operations"), "new last");
    assert_eq!(ids("//primitive", "<primitive id=\"new\"/>", "group"), "new B");
}

#[test]
fn a_setting_of_the_root_keeps_the_epoch() {
    let xml = xml("<cib remote-tls-port=\"1234\"/>");
    check(&Request::Modify { target: at(""), xml, allow_create: false }, Ok(("", "0.5.4")));
}

#[test]
fn erase_bump_and_patch_raise_the_version() {
    let erased = apply(&base(), &Request::Erase).unwrap();
    assert_eq!(Version::of(&erased).to_string(), "1.6.0");
    assert_eq!(erased.child("configuration"), empty().child("configuration"));
    check(&Request::Bump, Ok(("", "0.6.4")));
    let mut next = base();
    next.find_id_mut("A").unwrap().set("type", "S");
    Version { epoch: 9, ..Version::of(&base()) }.write(&mut next);
    let patched = "modify /resources/group[@id='g']/primitive[@id='A']";
    check(&Request::Patch(diff(&base(), &next)), Ok((patched, "0.9.3")));
    check(&Request::Patch(crate::patch::diff_unversioned(&base(), &base())), Ok(("", "0.5.3")));
    check(&Request::Patch(diff(&next, &base())), Err(ExitCode::Error));
}

#[test]
fn a_change_that_needs_a_newer_schema_upgrades_the_schema() {
    let old = xml(
        "<cib validate-with=\"pacemaker-3.3\" epoch=\"5\" num_updates=\"3\" admin_epoch=\"0\"><configuration>\
         <crm_config/><nodes/><resources><primitive id=\"P\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\">\
         <operations><op id=\"o\" name=\"monitor\" interval=\"9\"/></operations></primitive></resources><constraints/></configuration></cib>",
    );
    let modify = |text: &str| {
        let request =
            Request::Modify { target: Target::Document, xml: xml(text), allow_create: false };
        let new = apply(&old, &request).unwrap();
        assert_eq!(Version::of(&new).to_string(), "0.6.0");
        new.get("validate-with").unwrap().to_owned()
    };
    assert_eq!(modify("<op id=\"o\" on-fail=\"block\"/>"), "pacemaker-3.3");
    assert_eq!(modify("<op id=\"o\" on-fail=\"demote\"/>"), crate::upgrade::CURRENT);
}

#[test]
fn an_upgrade_is_refused_that_would_end_with_an_invalid_document() {
    let text = r#"<cib validate-with="pacemaker-2.0" epoch="5"><configuration><crm_config/><nodes/>
        <resources><primitive id="P" class="lsb" type="D"><instance_attributes id="i"><pairs/></instance_attributes></primitive></resources>
        <constraints/></configuration><status/></cib>"#;
    let refused = apply(&xml(text), &Request::Upgrade).unwrap_err();
    assert_eq!(refused.code, ExitCode::Config);
    assert!(refused.to_string().contains("pairs"), "{refused}");
    assert!(apply(&xml(&text.replace("<pairs/>", "")), &Request::Upgrade).is_ok());
}
