//! Tests of the rules of a key change.

use std::collections::BTreeSet;

use model::NodeId;

use super::*;
use crate::core::beat::KeyStanding;
use crate::seal::Cipher;

fn key(byte: u8) -> Key {
    Key(vec![byte; KEY_BYTES_MIN])
}

fn keys(byte: u8) -> Keys {
    Keys { current: key(byte), record: ChangeRecord::default() }
}

fn accepting(id: ChangeId, key: Key) -> Step {
    Step::Accept { id, key, left_out: BTreeSet::new() }
}

/// Returns the keys of a host in the change `number` from the key 1 to the key 2.
fn unfinished(current: u8, number: u64) -> Keys {
    let (id, keys) = (ChangeId { number, nonce: 0 }, vec![key(1), key(2)]);
    Keys { current: key(current), record: ChangeRecord { id, keys, left_out: BTreeSet::new() } }
}

fn standing(host: &Keys, byte: u8, sender: u32) -> Option<KeyStanding> {
    let keyring = |keys: &Keys| keys.keyring("my", Cipher::default()).unwrap();
    keyring(host).standing(keyring(&keys(byte)).current_id(), NodeId(sender))
}

fn quorate(may_run: &[u32]) -> DaemonState {
    let may_run = may_run.iter().copied().map(NodeId).collect();
    DaemonState { is_quorate: true, serves_alone: false, may_run }
}

/// Describes `hosts` as the nodes 1, 2 and so on, followed by `absent` more nodes.
fn survey(hosts: &[Keys], daemon: Option<&DaemonState>, absent: usize) -> Survey {
    let mut ids = (1..).map(NodeId);
    let hosts = hosts.iter().zip(&mut ids).map(|(keys, id)| (id, keys.state(daemon.cloned())));
    Survey { hosts: hosts.collect(), absent: ids.take(absent).collect() }
}

fn index(node: NodeId) -> usize {
    usize::try_from(node.0).unwrap() - 1
}

fn complete(mut change: Change, hosts: &mut [Keys]) {
    while let Some(node) = change.pending().first().copied() {
        hosts[index(node)] = hosts[index(node)].after(&change.step()).unwrap();
        change.confirm(node);
    }
}

/// Visits every order of the steps of `changes`, and of the beginning of the `waiting` ones.
fn explore(hosts: &[Keys], changes: &[Change], waiting: &[(u8, u64)], seen: &mut BTreeSet<String>) {
    if !seen.insert(format!("{hosts:?}{changes:?}{waiting:?}")) {
        return;
    }
    for (sender, receiver) in hosts.iter().flat_map(|one| hosts.iter().map(move |two| (one, two))) {
        assert!(receiver.accepted().any(|key| *key == sender.current), "{hosts:?} {changes:?}");
    }
    let mut repaired = hosts.to_vec();
    let sync = Change::sync(&survey(hosts, None, 0), NodeId(1), &hosts[0], 0).unwrap();
    complete(sync, &mut repaired);
    assert!(repaired.iter().all(|host| host.accepted().eq([hosts[0].newest()])), "{repaired:?}");

    if let Some(((byte, nonce), rest)) = waiting.split_first() {
        let change = Change::begin(&survey(hosts, None, 0), key(*byte), *nonce).unwrap();
        explore(hosts, &[changes, &[change]].concat(), rest, seen);
    }
    for (at, change) in changes.iter().enumerate() {
        for node in change.pending() {
            let Ok(after) = hosts[index(*node)].after(&change.step()) else { continue };
            let (mut hosts, mut changes) = (hosts.to_vec(), changes.to_vec());
            hosts[index(*node)] = after;
            changes[at].confirm(*node);
            explore(&hosts, &changes, waiting, seen);
        }
    }
}

#[test]
fn hosts_accept_each_other_in_every_order_of_two_changes_and_a_sync_ends_them() {
    // The key 1 is the present one, which a sync distributes.
    for waiting in [[(2, 1), (3, 2)], [(2, 2), (3, 1)], [(2, 1), (1, 2)], [(1, 1), (2, 2)]] {
        let mut seen = BTreeSet::new();
        explore(&[keys(1), keys(1)], &[], &waiting, &mut seen);
        assert!(seen.len() > 50, "{}", seen.len());
    }
}

#[test]
fn a_step_counts_once_in_order_and_only_for_the_last_change() {
    let id = ChangeId { number: 1, nonce: 5 };
    let (accept, finish) = (accepting(id, key(2)), Step::Finish { id, hosts: BTreeSet::new() });
    let switch = Step::Switch { id, hosts: BTreeSet::new() };
    assert_eq!(keys(1).after(&switch), Err(StepError::OutOfOrder));
    assert_eq!(keys(1).after(&accepting(id, Key(vec![2; 16]))), Err(StepError::TooShort));
    let accepted = keys(1).after(&accept).unwrap();
    assert_eq!(accepted.after(&finish), Err(StepError::OutOfOrder));
    let done = accepted.after(&switch).unwrap().after(&finish).unwrap();
    assert!(done.accepted().eq([&key(2)]));
    for step in [&accept, &switch, &finish] {
        assert_eq!(done.after(step).as_ref(), Ok(&done));
    }
    let earlier = accepting(ChangeId { nonce: 4, ..id }, key(3));
    assert_eq!(done.after(&earlier), Err(StepError::Superseded));
}

#[test]
fn a_node_is_left_out_only_if_it_is_off_and_cannot_serve_without_the_others() {
    let refusal = |daemon: Option<&DaemonState>, absent, byte| {
        Change::begin(&survey(&[keys(1), keys(1)], daemon, absent), key(byte), 0).err()
    };
    let sound = quorate(&[1, 2]);
    assert_eq!(refusal(Some(&sound), 2, 2), None);
    assert_eq!(refusal(Some(&sound), 3, 2), Some(Refusal::TooFewHosts));
    assert_eq!(refusal(Some(&quorate(&[1, 2, 3])), 1, 2), Some(Refusal::MayRun(NodeId(3))));
    let alone = DaemonState { serves_alone: true, ..sound.clone() };
    assert_eq!(refusal(Some(&alone), 1, 2), Some(Refusal::ServesAlone));
    assert_eq!(refusal(Some(&alone), 0, 2), None);
    let inquorate = DaemonState { is_quorate: false, ..sound };
    assert_eq!(refusal(Some(&inquorate), 1, 2), None);
    assert_eq!(refusal(Some(&inquorate), 2, 2), Some(Refusal::TooFewHosts));
    assert_eq!(refusal(Some(&inquorate), 2, 1), None, "the present key cuts nobody off");
}

#[test]
fn a_host_does_not_switch_or_finish_while_it_hears_a_node_that_was_left_out() {
    let (id, hosts) = (ChangeId::default(), BTreeSet::from([NodeId(1), NodeId(2)]));
    for step in [Step::Switch { id, hosts: hosts.clone() }, Step::Finish { id, hosts }] {
        assert_eq!(step.would_cut_off(&quorate(&[1, 2])), None);
        assert_eq!(step.would_cut_off(&quorate(&[1, 3])), Some(NodeId(3)));
    }
}

#[test]
fn a_host_that_has_missed_a_change_gets_the_key_and_does_not_distribute_its_own() {
    let mut hosts = [keys(1), keys(1), keys(1)];
    let change = Change::begin(&survey(&hosts[..2], Some(&quorate(&[])), 1), key(2), 0).unwrap();
    complete(change, &mut hosts);
    let all = survey(&hosts, None, 0);
    let refusal = Change::sync(&all, NodeId(3), &hosts[2], 0).err();
    assert_eq!(refusal, Some(Refusal::NewerKeyOn(NodeId(1))));
    let change = Change::sync(&all, NodeId(2), &hosts[1], 0).unwrap();
    assert!(hosts[0].after(&change.step()).unwrap().accepted().eq([&key(2)]));
    complete(change, &mut hosts);
    assert!(hosts.iter().all(|host| host.accepted().eq([&key(2)])));
}

#[test]
fn a_sync_among_too_few_hosts_gives_them_one_key_and_drops_none() {
    // The second host was left out of a change, which ended before its last step.
    let mut hosts = [unfinished(2, 1), keys(1)];
    let few = survey(&hosts, None, 3);
    let refusal = Change::sync(&few, NodeId(2), &hosts[1], 0).err();
    assert_eq!(refusal, Some(Refusal::NewerKeyOn(NodeId(1))));
    let change = Change::sync(&few, NodeId(1), &hosts[0], 0).unwrap();
    assert!(change.keeps_old_keys());
    complete(change, &mut hosts);
    assert!(hosts.iter().all(|host| host.accepted().eq([&key(2), &key(1)])), "{hosts:?}");
    let again = Change::sync(&survey(&hosts, None, 3), NodeId(1), &hosts[0], 0);
    assert_eq!(again.err(), Some(Refusal::TooFewHosts));
}

#[test]
fn a_sync_among_too_few_hosts_does_not_go_back_to_an_earlier_key() {
    for number in [1, 2] {
        let mut hosts = [unfinished(1, 1), unfinished(2, number)];
        let change = Change::sync(&survey(&hosts, None, 3), NodeId(1), &hosts[0], 0).unwrap();
        complete(change, &mut hosts);
        assert!(hosts.iter().all(|host| host.current == key(2)), "{hosts:?}");
    }
}

#[test]
fn the_keys_of_unfinished_changes_keep_their_order() {
    let id = |number| ChangeId { number, nonce: 0 };
    let steps = [
        accepting(id(1), key(2)),
        Step::Switch { id: id(1), hosts: BTreeSet::new() },
        accepting(id(2), key(3)),
    ];
    let host = steps.iter().fold(keys(1), |host, step| host.after(step).unwrap());
    let ages = [1, 2, 3, 4].map(|byte| standing(&host, byte, 1).map(|key| key.age));
    assert_eq!(ages, [Some(2), Some(1), Some(0), None]);
}

#[test]
fn a_node_stays_left_out_until_it_sends_with_the_new_key() {
    let first = Change::begin(&survey(&[keys(1), keys(1)], None, 1), key(2), 0).unwrap().step();
    assert_eq!(first.would_cut_off(&quorate(&[1, 3])), Some(NodeId(3)));
    let host = keys(1).after(&first).unwrap();
    let mut hosts = [host.clone(), host, keys(1)];
    let sync = Change::sync(&survey(&hosts, None, 0), NodeId(1), &hosts[0], 0).unwrap();
    let host = hosts[0].after(&sync.step()).unwrap();
    let is_left_out = |byte, sender| standing(&host, byte, sender).unwrap().is_left_out;
    assert!(is_left_out(1, 3) && !is_left_out(2, 3) && !is_left_out(1, 2));
    complete(sync, &mut hosts);
    assert!(hosts.iter().all(|host| host.record.left_out.is_empty()));
}

#[test]
fn a_sync_from_a_host_that_has_missed_a_change_reports_that_it_abandons_its_key() {
    let hosts = [keys(1), unfinished(1, 1)];
    let mut all = survey(&hosts, None, 0);
    let abandons = |all: &Survey, source: u32| {
        let source = NodeId(source);
        Change::sync(all, source, &hosts[index(source)], 0).unwrap().abandons_key(all)
    };
    assert!(abandons(&all, 1) && !abandons(&all, 2));
    all.hosts.remove(&NodeId(2));
    assert!(!abandons(&all, 1));

    // The first host was left out of a finished change, and is now the only one with quorum.
    let changed = Keys { current: key(2), record: ChangeRecord::default().superseded() };
    let mut all = survey(&[keys(1), changed], None, 0);
    all.hosts.insert(NodeId(1), keys(1).state(Some(quorate(&[1]))));
    assert!(abandons(&all, 1));
    assert!(!abandons(&survey(&[keys(1), keys(3)], None, 0), 1), "neither key is the later one");
}

#[test]
fn a_sync_among_too_few_hosts_admits_the_one_that_was_left_out_and_no_absent_one() {
    let mut hosts = [unfinished(1, 1), keys(1)];
    hosts[0].record.left_out = [2, 3].map(NodeId).into();
    let refusal = Change::sync(&survey(&hosts, None, 0), NodeId(2), &hosts[1], 0).err();
    assert_eq!(refusal, Some(Refusal::NewerKeyOn(NodeId(1))));
    complete(Change::sync(&survey(&hosts, None, 3), NodeId(1), &hosts[0], 0).unwrap(), &mut hosts);
    assert!(!standing(&hosts[0], 1, 2).unwrap().is_left_out);
    assert_eq!(hosts[1].record.left_out, [NodeId(3)].into());
}

#[test]
fn an_interrupted_sync_of_the_present_key_leaves_nobody_out_of_the_next_change() {
    let sync = Change::sync(&survey(&[keys(1)], None, 1), NodeId(1), &keys(1), 0).unwrap();
    let host = keys(1).after(&sync.step()).unwrap();
    let next = Change::begin(&survey(&[host.clone(), keys(1)], None, 0), key(2), 0).unwrap();
    assert!(!standing(&host.after(&next.step()).unwrap(), 1, 2).unwrap().is_left_out);
}

#[test]
fn no_host_switches_if_a_node_that_was_left_out_has_joined_during_the_first_step() {
    let mut change = Change::begin(&survey(&[keys(1), keys(1)], None, 1), key(2), 0).unwrap();
    [1, 2].into_iter().for_each(|host| change.confirm(NodeId(host)));
    // The first host is stopped, so only the second one hears the third node.
    change.confirm(NodeId(1));
    assert!(matches!(change.step(), Step::Accept { .. }));
    assert_eq!(change.step().would_cut_off(&quorate(&[2, 3])), Some(NodeId(3)));
    change.confirm(NodeId(2));
    assert_eq!(change.phase(), Some(Phase::Switch));
}
