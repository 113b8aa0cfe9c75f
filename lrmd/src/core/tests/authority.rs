//! Tests the commands that are refused for lack of authority or quorum.

use super::*;

#[test]
fn after_a_join_older_commands_start_nothing() {
    let mut world = World::new();
    let late = world.authority();
    let newer = Authority { generation: Generation(1), term: Term(2), sequence: 0 };
    world.command(ExecutorCommand::Join { authority: newer });
    world.out.clear();
    world.command(ExecutorCommand::Execute { authority: late, operation: start("a") });
    let refused = world.take(|effect| match effect {
        Effect::Report(ExecutorReport::Refused { authority, highest, transition_key }) => {
            Some((authority, highest, transition_key))
        }
        Effect::Spawn { .. } => panic!("started"),
        _ => None,
    });
    assert_eq!(refused, [(late, newer, "1:1:0:a".to_owned())]);
}

#[test]
fn without_quorum_a_stop_runs_but_a_start_does_not() {
    let mut world = World::new();
    world.done(start("a"), 0);
    world.command(ExecutorCommand::Quorate { quorate: false });
    world.execute(start("b"));
    assert_eq!(world.spawned(), []);
    world.execute(op("a", "stop", 0, "5:1:0:a"));
    assert_eq!(world.spawned().len(), 1);
}

#[test]
fn a_restarted_executor_refuses_a_former_dc() {
    let term = |term| Authority { generation: Generation(1), term: Term(term), sequence: 0 };
    let mut first = World::new();
    first.out.clear();
    first.command(ExecutorCommand::Join { authority: term(5) });
    assert_eq!(first.out.first(), Some(&Effect::StoreAuthority(term(5))));
    let mut second = World::new();
    second.event(Event::StoredAuthority(term(5)));
    second.command(ExecutorCommand::Join { authority: term(4) });
    assert!(matches!(second.out.last(), Some(Effect::Report(ExecutorReport::Refused { .. }))));
    second.command(ExecutorCommand::GiveWay { keeps_authority: false, only: None });
    assert!(second.out.contains(&Effect::StoreAuthority(Authority::default())));
}
