//! Tests the parameters of operations and their digests.

use super::*;

#[test]
fn a_demotion_and_a_stop_use_the_parameters_of_the_start() {
    for action in ["demote", "stop"] {
        let mut world = World::new();
        world.done(start("a"), 0);
        let remembered = world.take(|effect| match effect {
            Effect::Remember { started, .. } => Some(started.map(|s| s.parameters)),
            _ => None,
        });
        assert_eq!(
            remembered,
            [Some(BTreeMap::from([("state".to_owned(), "/run/a".to_owned())]))],
            "also for a later life"
        );
        // Try the operation without parameters, as for a resource deleted from the configuration,
        // and with changed parameters. The agent must get the parameters that the resource was
        // started with.
        for instead in [None, Some("/run/elsewhere")] {
            let mut down = op("a", action, 0, &format!("5:1:0:{instead:?}"));
            down.parameters.clear();
            down.parameters.extend(instead.map(|state| ("state".to_owned(), state.to_owned())));
            down.parameters.insert("CRM_meta_timeout".to_owned(), "7000".to_owned());
            let mut world = world.clone();
            world.execute(down);
            let ran = world.take(|effect| match effect {
                Effect::Spawn { operation, .. } => Some(operation.parameters.clone()),
                _ => None,
            });
            assert_eq!(ran[0]["state"], "/run/a", "{action}");
            assert_eq!(ran[0]["CRM_meta_timeout"], "7000");
        }
    }
}

#[test]
fn digests_are_pacemakers() {
    // The expected digests come from Pacemaker's published examples.
    let none = op("a", "start", 0, "");
    let empty = Operation { parameters: BTreeMap::new(), ..none.clone() };
    assert_eq!(digests::digests(&empty, None).all, "f2317cad3d54cec5d7d7aa7d0bf35cf8");
    let mut with_meta = empty.clone();
    with_meta.parameters.insert("CRM_meta_timeout".to_owned(), "20000".to_owned());
    with_meta.parameters.insert("crm_feature_set".to_owned(), "3.20.5".to_owned());
    assert_eq!(digests::digests(&with_meta, None), digests::digests(&empty, None));
    with_meta.interval_ms = 10_000;
    assert_eq!(digests::digests(&with_meta, None).all, "4811cef7f7f94e3a35a70be7916cb2fd");
}

#[test]
fn traits_decide_over_restart_and_secrets() {
    let parameter = |name: &str, reloadable, private| ParameterTraits {
        name: name.to_owned(),
        unique: false,
        reloadable,
        private,
    };
    let traits = AgentTraits {
        reload: Reload::Agent,
        parameters: vec![
            parameter("state", false, false),
            parameter("passwd", false, true),
            parameter("fake", true, false),
        ],
    };
    let operation = op("a", "start", 0, "");
    let with = digests::digests(&operation, Some(&traits));
    assert_eq!(with.restart.as_ref().map(|r| r.0.as_str()), Some(" state  passwd "));
    assert_eq!(with.secure.as_ref().map(|r| r.0.as_str()), Some(" passwd "));
    let mut reloadable = operation.clone();
    reloadable.parameters.insert("fake".to_owned(), "new".to_owned());
    let other = digests::digests(&reloadable, Some(&traits));
    assert_eq!(other.restart, with.restart);
    assert_ne!(other.all, with.all);
    let mut secret = operation.clone();
    secret.parameters.insert("passwd".to_owned(), "hush".to_owned());
    assert_eq!(digests::digests(&secret, Some(&traits)).secure, with.secure);
    let monitor = Operation { interval_ms: 10_000, ..operation };
    assert_eq!(digests::digests(&monitor, Some(&traits)).restart, None);
}
