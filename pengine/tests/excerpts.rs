//! Tests that an excerpt, a CIB reduced to what one query needs, gives the same results as the full
//! CIB.
//!
//! The inputs are the cases in `tests/golden`, each extended with some healthy resources.
//! `SYSTOLE_DOCUMENTS=DIR` adds the XML files of a directory.

#![allow(clippy::unwrap_used, reason = "helpers of tests")]

use std::fs;
use std::path::{Path, PathBuf};

use cib::Element;
use model::WallTime;
use pengine::excerpt::ExcerptCache;
use pengine::explain::{ExplainScope, Explained, Explanation, explain_into};
use pengine::{Options, excerpt};

const NOW: WallTime = WallTime(1_767_225_600_000);

/// The number of unrelated resources that are added to each CIB.
const BYSTANDERS: usize = 3;

fn documents() -> Vec<(PathBuf, Element)> {
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/golden");
    let cases = fs::read_dir(golden).unwrap().map(|case| case.unwrap().path().join("cib.xml"));
    let more =
        std::env::var_os("SYSTOLE_DOCUMENTS").map(|directory| fs::read_dir(directory).unwrap());
    let more = more.into_iter().flatten().map(|file| file.unwrap().path());
    let more = more.filter(|path| path.extension().is_some_and(|kind| kind == "xml"));
    let mut paths: Vec<PathBuf> = cases.filter(|path| path.is_file()).chain(more).collect();
    paths.sort();
    let read = |path: PathBuf| Some((cib::parse(&fs::read_to_string(&path).ok()?).ok()?, path));
    paths
        .into_iter()
        .filter_map(read)
        .map(|(document, path)| (path, with_bystanders(document)))
        .collect()
}

/// Adds unrelated resources to a CIB: healthy ones on different nodes, and a stopped one.
fn with_bystanders(mut document: Element) -> Element {
    for number in 0..BYSTANDERS {
        let text = format!(
            "<primitive id=\"by{number}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"><operations>\
             <op id=\"by{number}-m\" name=\"monitor\" interval=\"10s\"/></operations></primitive>"
        );
        if let Some(resources) = document.at_mut(&["configuration", "resources"]) {
            resources.push(cib::parse(&text).unwrap());
        }
        let states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
        for (at, state) in states.filter(|state| state.name() == "node_state").enumerate() {
            let entry = |task: &str, interval: u32, call: u32, rc: u32| {
                format!(
                    "<lrm_rsc_op id=\"by{number}_{task}_{interval}\" operation=\"{task}\" interval=\"{interval}\" \
                     operation_key=\"by{number}_{task}_{interval}\" call-id=\"{call}\" rc-code=\"{rc}\" op-status=\"0\" \
                     transition-key=\"1:1:{rc}:u\" transition-magic=\"0:{rc};1:1:{rc}:u\" last-rc-change=\"9\" \
                     op-digest=\"f2317cad3d54cec5d7d7aa7d0bf35cf8\"/>"
                )
            };
            let entries = match at == number {
                true => entry("start", 0, 900, 0) + &entry("monitor", 10_000, 901, 0),
                false => entry("monitor", 0, 800, 7),
            };
            let history = format!(
                "<lrm_resource id=\"by{number}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\">{entries}</lrm_resource>"
            );
            if let Some(histories) = state.at_mut(&["lrm", "lrm_resources"]) {
                histories.push(cib::parse(&history).unwrap());
            }
        }
    }
    document
}

#[test]
fn the_state_is_read_from_an_excerpt_as_from_the_whole_document() {
    let documents = documents();
    let mut shorter = 0;
    for (path, document) in &documents {
        let Some(excerpt) = excerpt::for_state(document, &mut ExcerptCache::default()) else {
            continue;
        };
        let read = |document| pengine::status::read(document, NOW, &Options::default());
        assert_eq!(read(&excerpt), read(document), "{}", path.display());
        shorter += usize::from(excerpt.to_xml().len() < document.to_xml().len());
    }
    assert!(shorter > documents.len() / 2, "{shorter} of {} are shorter", documents.len());
}

#[test]
fn the_excerpt_cache_does_not_change_later_excerpts() {
    let mut compared = 0;
    for (path, mut document) in documents() {
        let mut memory = ExcerptCache::default();
        for step in 0..5 {
            let excerpt = excerpt::for_state(&document, &mut memory);
            let anew = excerpt::for_state(&document, &mut ExcerptCache::default());
            assert_eq!(excerpt, anew, "{}, step {step}", path.display());
            compared += usize::from(excerpt.is_some());
            let (id, name, value) = match step {
                0 => ("by0_monitor_10000", "last-rc-change", "10"),
                1 => ("by1", "type", "Stateful"),
                2 => ("by0_monitor_10000", "rc-code", "1"),
                _ => ("by2_start_0", "operation", "stop"),
            };
            if let Some(found) = document.find_id_mut(id) {
                found.set(name, value);
            }
        }
    }
    assert!(compared > 100, "only {compared} excerpts");
}

#[test]
fn a_resource_is_explained_from_an_excerpt_as_from_the_whole_document() {
    let documents = documents();
    let (mut asked, mut enough, mut wrong) = (0, 0, Vec::new());
    for (path, document) in &documents {
        for primitive in cib::resources::primitives(document).filter_map(Element::id) {
            asked += 1;
            let Some(excerpt) =
                excerpt::about_resource(document, primitive, &mut ExcerptCache::default())
            else {
                continue;
            };
            let explained = |document| {
                let about = ExplainScope::ResourceAndStopped(primitive);
                explain_into(document, NOW, &Options::default(), about, ())
            };
            let brief = explained(&excerpt);
            if !excerpt::is_enough(&excerpt, primitive, &brief) {
                continue;
            }
            enough += 1;
            let whole = explained(document);
            let (brief, whole) = (all_of(&brief, primitive), all_of(&whole, primitive));
            if brief != whole {
                wrong.push(format!("{primitive} of {}: {brief:?}\n{whole:?}", path.display()));
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "{} differ, such as\n{}",
        wrong.len(),
        wrong[..wrong.len().min(5)].join("\n")
    );
    assert!(enough > asked / 10, "{enough} of {asked} were explained from an excerpt");
}

/// Collapses whitespace, because the summary's column widths depend on unrelated resources.
fn collapse_whitespace(line: &str) -> String {
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn all_of(explained: &Explained<()>, id: &str) -> (Vec<Explanation>, Vec<String>) {
    (explanations(explained, id), fencing(explained))
}

fn explanations(explained: &Explained<()>, id: &str) -> Vec<Explanation> {
    let mut explanations: Vec<Explanation> = explained.of(id).into_iter().cloned().collect();
    for action in explanations.iter_mut().flat_map(|one| &mut one.actions) {
        action.line = collapse_whitespace(&action.line);
    }
    explanations
}

fn fencing(explained: &Explained<()>) -> Vec<String> {
    let actions = explained.plan.report.actions.iter();
    let fencing = actions.filter(|action| action.verb.starts_with("Fence"));
    fencing.map(|action| collapse_whitespace(&action.line)).collect()
}

#[test]
fn nothing_is_left_out_that_a_resource_depends_on() {
    let primitive = |id: &str| {
        format!("<primitive id=\"{id}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>")
    };
    let text = format!(
        "<cib validate-with=\"pacemaker-4.0\"><configuration><crm_config/><nodes/><resources>{}<group id=\"G\">{}</group>\
         <clone id=\"K\">{}</clone></resources><constraints>\
         <rsc_location id=\"1\" rsc=\"A\" node=\"n\" score=\"5\"/><rsc_location id=\"2\" rsc=\"B\" node=\"n\" score=\"5\"/>\
         <rsc_order id=\"3\" first=\"A\" then=\"T\"/><rsc_colocation id=\"4\"><resource_set id=\"s\"><resource_ref id=\"M\"/>\
         <resource_ref id=\"D\"/></resource_set></rsc_colocation><rsc_order id=\"5\" first=\"K\" then=\"E\"/></constraints>\
         <tags><tag id=\"T\"><obj_ref id=\"D\"/></tag></tags></configuration><status/></cib>",
        ["A", "B", "C", "D", "E"].map(primitive).concat(),
        primitive("M"),
        primitive("L"),
    );
    let document = cib::parse(&text).unwrap();
    let left = |id: &str| -> Option<Vec<String>> {
        let excerpt = excerpt::about_resource(&document, id, &mut ExcerptCache::default())?;
        let ids = |section: &str| -> Vec<String> {
            let section = excerpt.at(&["configuration", section]).unwrap();
            section.children().filter_map(Element::id).map(str::to_owned).collect()
        };
        Some([ids("resources"), ids("constraints")].concat())
    };
    let left = |id: &str| left(id).map(|ids| ids.concat());
    assert_eq!(left("B").as_deref(), Some("B2"));
    assert_eq!(left("C").as_deref(), Some("C"));
    // These resources are linked through a constraint, a tag, a resource set and a group.
    for id in ["A", "D", "M", "G"] {
        assert_eq!(left(id).as_deref(), Some("ADG134"), "{id}");
    }
    // The CIB cannot be reduced for a resource that is tied to a clone, or for an unknown resource.
    for id in ["K", "L", "E", "X"] {
        assert_eq!(left(id), None, "{id}");
    }
}
