//! Tests that explanations of resource placement match the `--show-scores` output and name the
//! right causes.

#![allow(clippy::unwrap_used, reason = "helpers of tests")]

use std::io::Write as _;

use cib::Element;
use model::{Score, WallTime};
use pengine::Options;
use pengine::explain::{
    Cause, DecidedBy, ExplainScope, Explained, InactionReason, Unavailable, explain, explain_into,
};

/// A two-node CIB with upper-case placeholders that each test fills in.
const CLUSTER: &str = r#"<cib crm_feature_set="3.20.1" validate-with="none" have-quorum="1"><configuration>
    <crm_config><cluster_property_set id="p"><nvpair id="p-1" name="stonith-enabled" value="false"/>PROPERTIES</cluster_property_set></crm_config>
    <nodes><node id="1" uname="alpha">ALPHA</node><node id="2" uname="beta"/></nodes>
    <resources>RESOURCES</resources><constraints>CONSTRAINTS</constraints></configuration><status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">HISTORY</node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/>
    </status></cib>"#;

const WEB: &str = r#"<primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
    <meta_attributes id="web-m"><nvpair id="web-s" name="resource-stickiness" value="30"/>META</meta_attributes></primitive>"#;

const RUNS: &str = r#"<lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
    <lrm_rsc_op id="web_last_0" operation="start" operation_key="web_start_0" call-id="2" rc-code="0" op-status="0"
    interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm>"#;

fn explained(replace: &[(&str, &str)]) -> Explained {
    let mut text = CLUSTER.replace("RESOURCES", WEB);
    for (name, value) in replace {
        text = text.replace(name, value);
    }
    for name in ["PROPERTIES", "ALPHA", "RESOURCES", "CONSTRAINTS", "HISTORY", "META"] {
        text = text.replace(name, "");
    }
    explain(&cib::parse(&text).unwrap(), WallTime(0), &Options::default())
}

fn causes(explained: &Explained, node: &str) -> Vec<(Cause, i32)> {
    let web = explained.of("web")[0];
    let account = web.nodes.iter().find(|account| account.node == node).unwrap();
    account.contributions.iter().map(|c| (c.cause.clone(), c.score.value())).collect()
}

#[test]
fn every_contribution_has_a_name_and_the_winner_a_margin() {
    let explained = explained(&[
        ("HISTORY", RUNS),
        (
            "CONSTRAINTS",
            r##"<rsc_location id="cli-ban-web-on-beta" rsc="web"><rule id="ban-rule" score="20"><expression id="e" attribute="#uname"
            operation="eq" value="beta"/><date_expression id="d" operation="lt" end="2030-01-01 00:00:00Z"/></rule></rsc_location>
            <rsc_location id="likes" rsc="web" node="alpha" score="5"/>"##,
        ),
    ]);
    let until = Some("2030-01-01 00:00:00Z".to_owned());
    let location = |constraint: &str, rule: Option<&str>, until: Option<String>| Cause::Location {
        constraint: constraint.to_owned(),
        rule: rule.map(str::to_owned),
        until,
        condition: rule.map(|_| pengine::explain::Condition {
            text: "#uname eq beta and date lt 2030-01-01T00:00:00Z".to_owned(),
            attributes: std::collections::BTreeMap::new(),
            ends: Some(1_893_456_000),
        }),
    };
    assert_eq!(
        causes(&explained, "alpha"),
        [(location("likes", None, None), 5), (Cause::Stickiness, 30)]
    );
    assert_eq!(
        causes(&explained, "beta"),
        [(location("cli-ban-web-on-beta", Some("ban-rule"), until), 20)]
    );
    let web = explained.of("web")[0];
    let winner = web.winner.clone().unwrap();
    assert_eq!((winner.node.as_str(), winner.margin), ("alpha", Some(15)));
    assert_eq!(winner.decided_by, DecidedBy::Score);
    assert_eq!(web.still, Some(InactionReason::InPlace));
}

#[test]
fn a_tie_is_explained_by_the_tie_breaker_of_the_scheduler() {
    let two = format!("{}{}", WEB.replace("web", "app"), WEB);
    let explained = explained(&[("RESOURCES", &two), (WEB, &two)]);
    let winner = |id: &str| explained.of(id)[0].winner.clone().unwrap();
    assert_eq!(
        (winner("app").node.as_str(), winner("app").decided_by),
        ("alpha", DecidedBy::NodeName)
    );
    assert_eq!(
        (winner("web").node.as_str(), winner("web").decided_by),
        ("beta", DecidedBy::FewestResources)
    );
    assert_eq!(winner("web").margin, Some(0));
}

#[test]
fn a_stopped_resource_has_an_inaction_reason() {
    let why = |replace: &[(&str, &str)]| explained(replace).of("web")[0].still.clone();
    let off = r#"<nvpair id="web-t" name="target-role" value="Stopped"/>"#;
    assert_eq!(why(&[("META", off)]), Some(InactionReason::Disabled));
    let property = |name: &str| format!(r#"<nvpair id="x" name="{name}" value="true"/>"#);
    assert_eq!(
        why(&[("PROPERTIES", &property("stop-all-resources"))]),
        Some(InactionReason::StopAll)
    );
    assert_eq!(
        why(&[("PROPERTIES", &property("maintenance-mode"))]),
        Some(InactionReason::Maintenance)
    );
    assert_eq!(
        why(&[("name=\"stonith-enabled\" value=\"false\"", "name=\"x\" value=\"y\"")]),
        Some(InactionReason::NoFenceDevice)
    );
    let nowhere = r#"<rsc_location id="a" rsc="web" node="alpha" score="-INFINITY"/>
        <rsc_location id="b" rsc="web" node="beta" score="-INFINITY"/>"#;
    assert_eq!(why(&[("CONSTRAINTS", nowhere)]), Some(InactionReason::NoNode));
}

#[test]
fn a_surplus_instance_is_not_reported_as_a_removed_resource() {
    let clone = format!(
        r#"<clone id="all"><meta_attributes id="all-m"><nvpair id="all-x" name="clone-max" value="1"/>
        </meta_attributes>{WEB}</clone>"#
    );
    let beta = r#"crmd="online" join="member" expected="member"/>"#;
    let active = format!(r#"crmd="online" join="member" expected="member">{RUNS}</node_state>"#);
    let explained = explained(&[(WEB, &clone), ("HISTORY", RUNS), (beta, &active)]);
    let still = explained.of("all").into_iter().filter_map(|one| one.still.clone());
    assert_eq!(still.filter(|why| *why == InactionReason::Surplus).count(), 1);
}

#[test]
fn an_unavailable_node_is_marked_and_keeps_its_score() {
    let standby = r#"<instance_attributes id="i"><nvpair id="n" name="standby" value="on"/></instance_attributes>"#;
    let explained = explained(&[("ALPHA", standby), ("HISTORY", RUNS)]);
    let web = explained.of("web")[0];
    let alpha = web.nodes.iter().find(|account| account.node == "alpha").unwrap();
    assert_eq!(alpha.unavailable, [Unavailable::Standby]);
    assert_eq!(alpha.score, Some(Score::new(30)));
    assert_eq!(web.target.as_deref(), Some("beta"));
    assert_eq!(web.actions[0].verb, "Move");
    assert_eq!(web.still, None);
}

/// Adds up contributions with score arithmetic.
fn sum(contributions: &[pengine::explain::Contribution]) -> Score {
    contributions.iter().fold(Score::ZERO, |sum, one| sum + one.score)
}

/// Returns all ids in a CIB.
fn ids(input: &Element) -> std::collections::BTreeSet<&str> {
    input.descendants().filter_map(Element::id).collect()
}

/// Checks for every CIB in `shared/scheduler/cases` that each explained total equals the score that
/// `crm_simulate -s` prints, and that each contribution names a CIB id or a documented cause.
#[test]
fn sums_are_the_scores_of_the_listing_in_every_case_of_the_corpus() {
    let shared = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../shared");
    let cases = shared.join("scheduler/cases");
    let Ok(files) = std::fs::read_dir(&cases) else {
        assert!(
            std::env::var_os("SYSTOLE_NO_SKIPS").is_none() || !shared.exists(),
            "{} is missing",
            cases.display()
        );
        // The test harness does not capture direct writes to stderr, so the message is visible.
        let test = std::thread::current().name().unwrap_or_default().to_owned();
        let line = format!("skipped: {test}: the corpus scheduler/cases is missing\n");
        return std::io::stderr().write_all(line.as_bytes()).unwrap();
    };
    let (mut read, mut wrong) = (0, std::collections::BTreeSet::new());
    for path in files.map(|file| file.unwrap().path()) {
        if path.extension().is_none_or(|extension| extension != "xml") {
            continue;
        }
        let Ok(text) = std::fs::read_to_string(&path) else { continue };
        let Ok(input) = cib::parse(&text) else { continue };
        let input = cib::upgrade::to_current(&input).unwrap_or(input);
        let explained = explain(&input, WallTime(0), &Options::default());
        let listing = pengine::explain::listing(&input, WallTime(0), &Options::default());
        let options = Options { scores: true, ..Options::default() };
        let plan = pengine::schedule(&input, WallTime(0), &options);
        read += 1;
        let adds_up = listing.iter().filter(|l| l.line.score() == sum(&l.contributions));
        let listed: Vec<_> = adds_up.map(|l| l.line.clone()).collect();
        let case = path.file_stem().unwrap().to_string_lossy().into_owned();
        if listed != plan.scores {
            let at = listed.iter().zip(&plan.scores).find(|(a, b)| a != b);
            wrong.insert(format!("{case}: {at:?}"));
        }
        let first = explained.resources.first().map_or("", |one| one.resource.as_str());
        // Explaining a subset of the resources must give the same results as explaining all of
        // them.
        for about in [
            ExplainScope::Actions,
            ExplainScope::Resource(first),
            ExplainScope::ResourceAndStopped(first),
        ] {
            let some = explain_into(&input, WallTime(0), &Options::default(), about, ());
            let of_all = explained.resources.iter().filter(|one| match about {
                ExplainScope::Resource(id) => explained.of(id).contains(one),
                ExplainScope::ResourceAndStopped(id) => {
                    // This scope also includes the instances of some clones.
                    let is_instance = !one.inside.is_empty()
                        && some.resources.iter().any(|other| other.resource == one.resource);
                    !one.will_run()
                        || !one.actions.is_empty()
                        || explained.of(id).contains(one)
                        || is_instance
                }
                _ => !one.actions.is_empty(),
            });
            // Compare without `prerequisites`, which is filled only for resources that were
            // requested by id.
            let bare = |one: &pengine::explain::Explanation| pengine::explain::Explanation {
                prerequisites: Vec::new(),
                ..one.clone()
            };
            if !some.resources.iter().map(bare).eq(of_all.map(bare)) {
                wrong.insert(format!("{case}: {about:?} is told otherwise"));
            }
        }
        if explained.plan.graph != plan.graph {
            wrong.insert(format!("{case}: the plan differs"));
        }
        let known = ids(&input);
        for contribution in listing.iter().flat_map(|listed| &listed.contributions) {
            let named = match &contribution.cause {
                Cause::Location { constraint, .. } | Cause::Colocation { constraint, .. } => {
                    known.contains(constraint.as_str())
                }
                _ => true,
            };
            if !named {
                wrong.insert(format!("{case}: {:?} is nowhere", contribution.cause));
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "{} of {read}: {:#?}",
        wrong.len(),
        wrong.iter().take(20).collect::<Vec<_>>()
    );
    assert!(read > 600, "only {read} cases");
}
