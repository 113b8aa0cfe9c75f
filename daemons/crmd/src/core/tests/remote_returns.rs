//! Tests of a remote node that returns before it is fenced.

use super::remote_cluster::{Cluster, FAR, WEB};
use crate::core::interface::{Effect, Event};
use crate::core::link::LinkState;

fn fail_fencing(cluster: &mut Cluster) {
    let node = cluster.id("far");
    let (boot, reason) = (cluster.world.boot(node), "no route to the device".to_owned());
    cluster.world.handle(Event::FencingFailed { node, boot, ends_boot: true, reason });
}

fn keeps_fencing(cluster: &Cluster) -> bool {
    let kept = cluster.world.effects.iter().rev().find_map(|effect| {
        if let Effect::KeepFencings(nodes) = effect { Some(nodes) } else { None }
    });
    kept.unwrap().contains(&cluster.id("far"))
}

#[test]
fn a_return_cancels_the_fencing_and_stops_nothing() {
    let monitor =
        "><operations><op id='o' name='monitor' interval='60s'/></operations></primitive>";
    let monitored = FAR.replace("/>", monitor);
    for (far, home) in [(FAR, "far"), (monitored.as_str(), "far"), (FAR, "ser3")] {
        let mut cluster = Cluster::new(&[far, WEB], &[("far", "ser2"), ("web", home)]);
        // The second loss shows that the withdrawal hides no later failure.
        for _ in 0..2 {
            cluster.fail_link("far");
            cluster.run(3_000);
            assert!(cluster.wants_fencing("far"), "{far} {home}");
            fail_fencing(&mut cluster);
            cluster.run(3_000);
            assert!(keeps_fencing(&cluster), "{far} {home}");

            cluster.world.effects.clear();
            cluster.set_link_state("far", LinkState::Alive);
            cluster.run(5_000);
            assert!(!keeps_fencing(&cluster) && !cluster.wants_fencing("far"), "{far} {home}");
            assert_eq!(cluster.next_calls(), "", "{far} {home}");
        }
    }
}

#[test]
fn a_failure_that_a_user_reports_is_not_withdrawn() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.world.handle(Event::Fail { node: cluster.id("ser2"), resource: "far".into() });
    cluster.run(3_000);
    assert!(keeps_fencing(&cluster));
}

#[test]
fn the_next_loss_after_a_return_has_its_own_survey() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.fail_link("far");
    cluster.run(3_000);
    fail_fencing(&mut cluster);
    cluster.set_link_state("far", LinkState::Alive);
    cluster.run(5_000);

    cluster.world.effects.clear();
    let other = cluster.id("ser1");
    cluster.world.reaching.insert(other);
    cluster.fail_link("far");
    cluster.run(5_000);
    assert!(!cluster.wants_fencing("far"));
    assert_eq!(cluster.world.controller.router(cluster.id("far")), Some(other));
}

#[test]
fn a_node_that_cannot_be_fenced_is_spared_once_another_member_reaches_it() {
    let reconnects = FAR.replace(
        "/>",
        "><instance_attributes id='i'><nvpair id='r' name='reconnect_interval' value='10min'/>\
         </instance_attributes></primitive>",
    );
    let reconnects = reconnects.as_str();
    // After 30 s, the node is also overdue.
    for (far, away_ms) in [(FAR, 3_000), (reconnects, 3_000), (reconnects, 30_000)] {
        let mut cluster = Cluster::new(&[far, WEB], &[("far", "ser2"), ("web", "far")]);
        cluster.fail_link("far");
        cluster.run(away_ms);
        fail_fencing(&mut cluster);
        cluster.run(3_000);
        assert!(keeps_fencing(&cluster), "{far} {away_ms}");

        let other = cluster.id("ser1");
        cluster.world.reaching.insert(other);
        cluster.run(5_000);
        assert!(!keeps_fencing(&cluster), "{far} {away_ms}");
        assert_eq!(cluster.world.controller.router(cluster.id("far")), Some(other));
        assert_eq!(cluster.sent_like("stop web"), [""; 0], "{far} {away_ms}");
        assert_eq!(cluster.sent_like("start web"), [""; 0], "{far} {away_ms}");
    }
}

#[test]
fn a_node_that_responds_only_to_visits_is_fenced_after_the_new_search() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.fail_link("far");
    cluster.run(3_000);
    fail_fencing(&mut cluster);
    cluster.slow = vec!["start far"];
    let other = cluster.id("ser1");
    cluster.world.reaching.insert(other);
    cluster.run(5_000);
    assert!(!keeps_fencing(&cluster));
    cluster.run(30_000);
    assert!(keeps_fencing(&cluster));
}
