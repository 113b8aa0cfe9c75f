//! Checks that each option that `pcs` lists has an effect on a running controller, or a warning.

#![allow(clippy::wildcard_enum_match_arm, reason = "a story looks for the few effects it is about")]

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{ExecutorCommand, NodeId};
use pcs::metadata::OptionClass;

use super::remote_cluster::{Cluster, meta_attributes};
use crate::core::attributes::Changed;
use crate::core::interface::{Effect, Event};

/// The place of an option: the cluster, the resource `a`, its monitor, or a clone of `c`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    Property,
    Meta,
    Monitor,
    Cloned,
}
use Place::{Cloned, Meta, Monitor, Property};

/// The events after the start of the resources.
#[derive(Clone, Copy, Debug)]
enum Story {
    Quiet,
    MonitorFails,
    StartFails,
    /// The first node of `a` gets this attribute.
    Attribute(&'static str, &'static str),
    /// The configuration changes from the first text to the second.
    Edit(&'static str, &'static str),
    NodeIsLost,
    TwoAreLost,
    FencingFails,
    QuorumIsLost,
    NodeIsUnseen,
    RunsTwice,
}
use Story::*;

const MOVES: Story = Edit("node='ser2' score='10'", "node='ser3' score='10'");
const GUEST: &str = "remote-node=guest";
const PROGRESSIVE: &str = "node-health-strategy=progressive";

/// An option, its place, other options that it needs, a story, and a line of the [`log`] that only
/// the option causes (`+`) or prevents (`-`). Each word of the line must match.
#[rustfmt::skip]
const EFFECTS: &[(&str, Place, &str, Story, &str)] = &[
    ("cluster-name=other", Property, "", Quiet, "+start a ser3"),
    ("cluster-recheck-interval=2s", Property, "", Quiet, "+plan time check"),
    ("concurrent-fencing=false", Property, "", TwoAreLost, "-fence 3"),
    ("dc-deadtime=1s", Property, "", NodeIsUnseen, "+fence 4"),
    ("enable-startup-probes=false", Property, "", Quiet, "-monitor a interval=0"),
    ("maintenance-mode=true", Property, "", Quiet, "-start a"),
    ("no-quorum-policy=freeze", Property, "", QuorumIsLost, "-stop a"),
    ("node-health-base=100", Property, "node-health-strategy=progressive symmetric-cluster=false", Quiet, "+start c"),
    ("node-health-green=-100", Property, PROGRESSIVE, Attribute("#health-x", "green"), "+stop a"),
    ("node-health-red=0", Property, PROGRESSIVE, Attribute("#health-x", "red"), "-stop a"),
    ("node-health-strategy=migrate-on-red", Property, "", Attribute("#health-x", "red"), "+stop a"),
    ("node-health-yellow=-100", Property, PROGRESSIVE, Attribute("#health-x", "yellow"), "+stop a"),
    ("placement-strategy=utilization", Property, "", Quiet, "-start a"),
    ("priority-fencing-delay=7s", Property, "priority=1", TwoAreLost, "+fence 2 delay=7000"),
    ("start-failure-is-fatal=false", Property, "", StartFails, "+monitor a ser2 interval=10000"),
    ("startup-fencing=false", Property, "dc-deadtime=1s", NodeIsUnseen, "-fence 4"),
    ("stonith-action=off", Property, "", NodeIsLost, "+fence 2 off"),
    ("stonith-enabled=false", Property, "", NodeIsLost, "-fence 2"),
    ("stonith-max-attempts=1", Property, "", FencingFails, "-plan tried again"),
    ("stop-all-resources=true", Property, "", Quiet, "-start a"),
    ("stop-orphan-actions=false", Property, "", Edit("'10s'", "'11s'"), "-cancel a"),
    ("stop-orphan-resources=false", Property, "", Edit("'a'", "'other'"), "-stop a"),
    ("symmetric-cluster=false", Property, "", Quiet, "-start c"),
    ("transition-delay=1min", Property, "", Quiet, "-start a"),
    ("allow-migrate=true", Meta, "", MOVES, "+migrate_to a"),
    ("allow-unhealthy-nodes=true", Meta, PROGRESSIVE, Attribute("#health-x", "red"), "-stop a"),
    ("critical=false", Meta, "", Edit("<rsc_location id='home' rsc='a' node='ser2'", "<rsc_colocation id='w' rsc='a' with-rsc='b' score='INFINITY'/><rsc_location id='home' rsc='a' node='ser3'"), "-stop b"),
    ("failure-timeout=2s", Meta, "migration-threshold=1", MonitorFails, "+stop a ser1"),
    ("is-managed=false", Meta, "", Quiet, "-start a"),
    ("maintenance=true", Meta, "", Quiet, "-start a"),
    ("migration-threshold=1", Meta, "", MonitorFails, "+start a ser1"),
    ("multiple-active=block", Meta, "", RunsTwice, "-stop a"),
    ("multiple-active=Block", Meta, "", RunsTwice, "-stop a"),
    ("priority=1", Meta, "priority-fencing-delay=7s", TwoAreLost, "+fence 2 delay=7000"),
    ("remote-addr=192.0.2.1", Meta, GUEST, Quiet, "+start guest addr=192.0.2.1"),
    ("remote-allow-migrate=false", Meta, "remote-node=guest allow-migrate=true", MOVES, "-migrate_to guest"),
    ("remote-connect-timeout=7s", Meta, GUEST, Quiet, "+start guest timeout=7000"),
    (GUEST, Meta, "", Quiet, "+start guest"),
    ("remote-port=7", Meta, GUEST, Quiet, "+start guest port=7"),
    ("requires=quorum", Meta, "", NodeIsLost, "+start a ser1"),
    ("resource-stickiness=100", Meta, "", MOVES, "-stop a"),
    ("target-role=Stopped", Meta, "", Quiet, "-start a"),
    ("OCF_CHECK_LEVEL=10", Monitor, "", Quiet, "+monitor a OCF_CHECK_LEVEL=10"),
    ("enabled=false", Monitor, "", Quiet, "-monitor a interval=10000"),
    ("interval=7s", Monitor, "", Quiet, "+monitor a interval=7000"),
    ("interval-origin=2020-01-01T00:00:07Z", Monitor, "", Quiet, "+monitor a delay=6000"),
    ("name=backup", Monitor, "", Quiet, "+backup a"),
    ("on-fail=fence", Monitor, "", MonitorFails, "+fence 2"),
    ("role=Stopped", Monitor, "", Quiet, "+monitor a ser3 interval=10000"),
    ("start-delay=7s", Monitor, "", Quiet, "+monitor a delay=7000"),
    ("timeout=7s", Monitor, "", Quiet, "+monitor a timeout=7000"),
    ("clone-max=0", Cloned, "", Quiet, "-start c"),
    ("clone-node-max=2", Cloned, "globally-unique=true clone-max=4", Quiet, "+start c:3"),
    ("globally-unique=true", Cloned, "", Quiet, "+start c:1"),
    ("notify=true", Cloned, "", Quiet, "+notify c"),
    ("promotable=true", Cloned, "", Attribute("master-c", "1"), "+promote c ser2"),
    ("promoted-max=0", Cloned, "promotable=true", Attribute("master-c", "1"), "-promote c"),
];

/// The options whose effect is tested in another file, which must name them.
const ELSEWHERE: &[(&str, &str)] = &[
    ("batch-limit cluster-delay", "daemons/crmd/src/core/tests/overlap.rs"),
    ("migration-limit", "daemons/crmd/src/core/tests/migrations.rs"),
    ("shutdown-lock shutdown-lock-limit", "daemons/crmd/src/core/tests/shutdown_locks.rs"),
    ("pe-error-series-max pe-input-series-max pe-warn-series-max", "daemons/crmd/src/inputs.rs"),
    ("container-attribute-target", "tests/e2e/bundles/mod.rs"),
    ("enable-acl", "daemons/node/src/core/changes.rs"),
    ("load-threshold node-action-limit", "daemons/node/src/core/tests/cluster.rs"),
    ("remote-token", "daemons/node/src/core/tests/remote_links.rs"),
    ("shutdown-escalation", "daemons/node/src/core/tests/leaving.rs"),
    (
        "fencing-limit stonith-timeout stonith-watchdog-timeout",
        "daemons/stonithd/src/core/tests/properties.rs",
    ),
];

/// The options of an operation that only label it.
const LABELS: [&str; 2] = ["description", "id"];

fn split(option: &str) -> (&str, &str) {
    option.split_once('=').unwrap()
}

fn configuration(options: &str) -> String {
    let at = |place: Place| -> Vec<_> {
        let is_here =
            |name: &str| EFFECTS.iter().any(|row| split(row.0).0 == name && row.1 == place);
        options.split_whitespace().map(split).filter(|(name, _)| is_here(name)).collect()
    };
    let mut monitor = cib::parse("<op id='o' name='monitor' interval='10s'/>").unwrap();
    for pair in at(Monitor) {
        let parameter = meta_attributes("o", &[pair]).replace("meta_", "instance_");
        match pair.0.starts_with("OCF_") {
            true => monitor.push(cib::parse(&parameter).unwrap()),
            false => monitor.set(pair.0, pair.1),
        }
    }
    let agent = "class='ocf' provider='test' type='Dummy'";
    crate::core::testing::with_nodes(&format!(
        "<cib><configuration><crm_config>{}</crm_config><nodes/><resources>\
         <primitive id='a' {agent}>{}<operations>{}</operations><utilization id='u'>\
         <nvpair id='cpu' name='cpu' value='1'/></utilization></primitive><primitive id='b' {agent}/>\
         <clone id='k'>{}<primitive id='c' {agent}/></clone>\
         <primitive id='device' class='stonith' type='fence_test'/></resources><constraints>\
         <rsc_location id='home' rsc='a' node='ser2' score='10'/>\
         <rsc_location id='b-home' rsc='b' node='ser2' score='1'/>\
         <rsc_location id='named' rsc='a'><rule id='r' score='100'>\
         <expression id='e' attribute='#cluster-name' operation='eq' value='other'/>\
         <expression id='f' attribute='#uname' operation='eq' value='ser3'/></rule></rsc_location>\
         </constraints></configuration></cib>",
        meta_attributes("p", &at(Property)).replace("meta_attributes", "cluster_property_set"),
        meta_attributes("a", &at(Meta)),
        monitor.to_xml_compact().replace('"', "'"),
        meta_attributes("k", &at(Cloned)),
    ))
}

/// Plays a story, and returns a line for each operation, fencing and plan.
fn log(options: &str, story: Story) -> Vec<String> {
    let configure = |cluster: &mut Cluster, text: &str| {
        cluster.world.handle(Event::Config(Arc::new(cib::parse(text).unwrap())));
    };
    let (mut cluster, text, node) = (Cluster::empty(), configuration(options), NodeId(2));
    match story {
        StartFails => cluster.slow.push("start a"),
        RunsTwice => cluster.active.extend(["ser2", "ser3"].map(|on| (on.into(), "a".into()))),
        _ => {}
    }
    configure(&mut cluster, &text);
    cluster.run(1_000);
    let world = &mut cluster.world;
    match story {
        Quiet | RunsTwice => {}
        MonitorFails => {
            let mut history = world.histories[&node].iter();
            let monitor = history.find(|one| one.interval_ms > 0).unwrap().clone();
            world.report(
                2,
                model::OpRecord { rc: 1, last_rc_change: world.clock().wall, ..monitor },
            );
        }
        StartFails => cluster.fail("start a"),
        Attribute(name, value) => world.handle(Event::Attribute(Changed {
            node,
            set: None,
            name: name.into(),
            value: Some(value.into()),
        })),
        Edit(old, new) => configure(&mut cluster, &text.replace(old, new)),
        NodeIsLost => cluster.lose("ser2"),
        TwoAreLost => world.set_view(&[1], true),
        FencingFails => {
            cluster.lose("ser2");
            cluster.run(100);
            let (boot, reason) = (cluster.world.boot(node), String::new());
            cluster.world.handle(Event::FencingFailed { node, boot, ends_boot: true, reason });
        }
        QuorumIsLost => {
            world.set_view(&[1, 2], false);
            let (generation, term) = (model::Generation(1), model::Term(1));
            world.handle(Event::TakeOver {
                duty: crate::core::interface::Duty::Coordinator,
                generation,
                term,
            });
        }
        NodeIsUnseen => {
            world.handle(Event::StepDown);
            world.records.clear();
            world.handle(Event::NodeRecords([].into()));
            world.handle(Event::Nodelist(
                (1..=4).map(|id| (NodeId(id), format!("ser{id}").into())).collect(),
            ));
            configure(
                &mut cluster,
                &text.replace("</nodes>", "<node id='4' uname='ser4'/></nodes>"),
            );
            cluster.replace_dc();
        }
    }
    cluster.slow.clear();
    cluster.run(6_000);
    cluster.world.effects.iter().filter_map(describe).collect()
}

fn describe(effect: &Effect) -> Option<String> {
    use model::journal::JournalEvent::Plan;
    Some(match effect {
        Effect::Executor { command: ExecutorCommand::Execute { operation: one, .. }, .. } => {
            let parameters = one.parameters.iter().map(|(name, value)| format!("{name}={value}"));
            format!(
                "{} {} {} interval={} timeout={} delay={} {}",
                one.action,
                one.resource,
                one.node,
                one.interval_ms,
                one.timeout_ms,
                one.start_delay_ms,
                parameters.collect::<Vec<_>>().join(" ")
            )
        }
        Effect::Executor { command: ExecutorCommand::Cancel { resource, .. }, .. } => {
            format!("cancel {resource}")
        }
        Effect::Fence { node, action, delay_ms, .. } => {
            format!("fence {node} {action} delay={delay_ms}")
        }
        Effect::Journal(entry) => match &entry.what {
            Plan { reasons, .. } => {
                format!("plan {}", model::journal::list_within(reasons, " ", usize::MAX, 0))
            }
            _ => return None,
        },
        _ => return None,
    })
}

#[test]
fn each_option_changes_what_the_controller_does() {
    let mut wrong = Vec::new();
    for (option, _, others, story, expected) in EFFECTS {
        let (sign, words) = expected.split_at(1);
        let matches = |line: &String| {
            line.split(' ').next() == words.split(' ').next()
                && words.split(' ').all(|word| line.split(' ').any(|one| one == word))
        };
        let seen = [others, format!("{others} {option}").as_str()]
            .map(|all| log(all, *story).iter().any(matches));
        if seen != [sign == "-", sign == "+"] {
            wrong.push((option, seen));
        }
    }
    assert_eq!(wrong, [], "whether the line occurs without and with the option");
}

#[test]
fn each_listed_option_has_a_test_or_a_warning() {
    let mut known: BTreeSet<&str> = EFFECTS.iter().map(|row| split(row.0).0).collect();
    known.extend(cib::ignored::ALL.map(|option| option.name).into_iter().chain(LABELS));
    for (names, file) in ELSEWHERE {
        let text = std::fs::read_to_string(format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR")))
            .unwrap();
        known.extend(names.split(' ').filter(|name| text.contains(name)));
    }
    let listed =
        [OptionClass::Cluster, OptionClass::Primitive].into_iter().flat_map(pcs::builtin::options);
    let names = listed.filter(|one| !one.generated).map(|one| one.name);
    let names = names.chain(pcs::operations::OPTIONS.map(str::to_owned));
    assert_eq!(names.filter(|name| !known.contains(name.as_str())).collect::<Vec<_>>(), [""; 0]);
}
