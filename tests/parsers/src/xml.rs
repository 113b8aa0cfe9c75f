//! Fuzz targets for XML encodings, CIB validation and patches.

use cib::edit::{self, Request};
use cib::path::Path;
use cib::secrets::Masking;
use cib::{Element, digest, patch, patch_words, upgrade, validate};

use crate::{Parser, SEPARATOR, Target, split, texts, utf16};

/// The fuzz target for XML documents and patches.
pub const XML: Target = Target {
    name: "xml",
    parsers: &[
        Parser { name: "xml", run: read_xml, seeds: encoded_documents },
        Parser {
            name: "configuration",
            run: check_configuration,
            seeds: || texts(&[DOCUMENT, OLD_DOCUMENT]),
        },
        Parser { name: "patch", run: apply_patch, seeds: patches },
        Parser {
            name: "difference",
            run: apply_difference,
            seeds: || {
                vec![
                    texts(&[SYNTAX, r#"<a><d/><b id="2" x="y"/><!--e--><b id="1"/></a>"#])
                        .join(SEPARATOR),
                ]
            },
        },
        Parser {
            name: "path",
            run: read_path,
            seeds: || texts(&["/cib/configuration/nodes/node[@id='1']"]),
        },
    ],
};

pub(crate) const DOCUMENT: &str = r#"<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><!-- comment -->
<resources><group id="g"><primitive id="a" class="ocf" provider="heartbeat" type="Dummy">
<operations><op id="m" name="monitor" interval="10s"/></operations></primitive>
<primitive id="b" class="systemd" type="b"/></group></resources>
<constraints><rsc_location id="l" rsc="g"><rule id="r" score="-INFINITY">
<date_expression id="d" operation="in_range" start="2026-01-01 10:00:00 +01:00"><duration id="u" months="1"/></date_expression>
</rule></rsc_location></constraints></configuration><status/></cib>"#;

const OLD_DOCUMENT: &str = r#"<cib validate-with="pacemaker-1.2" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="default-resource-stickiness" value="1"/></cluster_property_set></crm_config>
<nodes/><resources><master id="m"><primitive id="a" class="lsb" type="a"><operations>
<op id="p" name="monitor" interval="1" role="Master" requires="quorum"/></operations></primitive></master></resources>
<constraints><rsc_order id="s" first="m" then="m" score="0"/></constraints>
<acls><acl_role id="r"><read id="x" ref="a"/></acl_role><acl_user id="u"><role_ref id="r"/></acl_user></acls>
</configuration><status/></cib>"#;

const SYNTAX: &str =
    "<a x='&lt;&#228;&#x41;'><b id=\"1\">t&amp;<![CDATA[<]]></b><!--c--><b id=\"2\"/><?p i?></a>";

pub(crate) fn document() -> Element {
    cib::parse(DOCUMENT).expect("the seed is XML")
}

fn parse(input: &[u8]) -> Option<Element> {
    cib::parse(&cib::decode(input.to_vec()).ok()?).ok()
}

fn encoded_documents() -> Vec<Vec<u8>> {
    let latin1 = b"<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?>\n<a b=\"\xe4\"/>";
    vec![SYNTAX.into(), utf16(SYNTAX), latin1.into()]
}

/// Parses XML and checks that the indented and compact serializations both parse back to the same
/// digest.
fn read_xml(input: &[u8]) -> bool {
    let Some(document) = parse(input) else { return false };
    for written in [document.to_xml(), document.to_xml_compact()] {
        let again = cib::parse(&written).expect("written XML can be parsed");
        assert_eq!(digest::v2(&again), digest::v2(&document), "{written}");
    }
    true
}

fn check_configuration(input: &[u8]) -> bool {
    let Some(document) = parse(input) else { return false };
    let findings = validate::check(&document).iter().map(ToString::to_string).collect::<Vec<_>>();
    let readable = cib::acl::Permissions::of(&document, "u", &[]).readable(&document);
    std::hint::black_box((findings, readable, validate::sense(&document)));
    upgrade::to_current(&document).is_ok()
}

fn patches() -> Vec<Vec<u8>> {
    let changed =
        DOCUMENT.replace("10s", "20s").replace("id=\"b\"", "id=\"c\"").replace("comment", "new");
    let changed = cib::parse(&changed).expect("the seed is XML");
    let moves = r#"<diff format="2"><change operation="move" path="/cib/configuration/nodes" position="0"/></diff>"#;
    vec![patch::diff(&document(), &changed).to_xml_compact().into_bytes(), moves.into()]
}

fn apply_patch(input: &[u8]) -> bool {
    let (old, Some(patch)) = (document(), parse(input)) else { return false };
    std::hint::black_box(patch_words::in_words(&old, &patch, &Masking::without_metadata()));
    let Ok(new) = edit::apply(&old, &Request::Patch(patch)) else { return false };
    cib::parse(&new.to_xml()).expect("a patched document can be parsed");
    true
}

/// Checks that applying the diff of two documents to the first one yields the second.
fn apply_difference(input: &[u8]) -> bool {
    let documents: Vec<Element> = split(input).into_iter().filter_map(parse).collect();
    let [old, new] = documents.as_slice() else { return false };
    match patch::apply(old, &patch::diff_unversioned(old, new)) {
        Ok(patched) => assert_eq!(digest::v2(&patched), digest::v2(new), "{}", patched.to_xml()),
        Err(error) => assert_eq!(error, patch::PatchError::TooDeep),
    }
    true
}

fn read_path(input: &[u8]) -> bool {
    let Ok(path) = Path::parse(&String::from_utf8_lossy(input)) else { return false };
    assert_eq!(Path::parse(&path.to_string()).as_ref(), Ok(&path));
    path.find(&document()).is_some()
}
