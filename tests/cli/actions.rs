//! Tests the typed actions of the `admin` library on CIB files, against their `pcs` commands.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use action::{Action, Class};
use admin::action::{Change, ChangePlan, of_remedy};
use admin::{Error, Host, Session, Source};
use serde_json::{Value, json};

use crate::home::TestDir;
use crate::random_actions::{Generator, seeds};

/// The variable that tells a test that it runs in the child process of [`with_agents`].
const CHILD: &str = "SYSTOLE_ACTIONS_TEST";

/// An agent whose metadata marks `pin` as secret, and which repeats it when it refuses it.
const VAULT: &str = r#"#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Vault"><parameters>
<parameter name="pin" private="1"><content type="string"/></parameter>
<parameter name="url"><content type="string"/></parameter></parameters><actions/></resource-agent>' ;;
validate-all) case $OCF_RESKEY_pin in bad*) echo "pin $OCF_RESKEY_pin is wrong" >&2; exit 6 ;; esac ;;
esac
"#;

/// Returns a test directory with all agents that the tests use.
pub(crate) fn home() -> TestDir {
    let home = TestDir::new();
    // The library would look for a built-in agent in the running program, which is the test.
    let director =
        format!("#!/bin/sh\nexec {} agent ocf:systole:director \"$1\"\n", crate::program::path());
    let address = home.read("ocf/resource.d/test/Address");
    for (name, text) in
        [("test/Vault", VAULT), ("systole/director", &director), ("heartbeat/IPaddr2", &address)]
    {
        let path = format!("ocf/resource.d/{name}");
        home.write(&path, text);
        std::fs::set_permissions(home.path(&path), std::fs::Permissions::from_mode(0o755))
            .expect("a mode");
    }
    home
}

/// Runs the calling test in a child process, because only `OCF_ROOT` can select the agents.
pub(crate) fn with_agents(test: impl FnOnce()) {
    if std::env::var_os(CHILD).is_some() {
        return test();
    }
    let agents = home();
    let output = Command::new(std::env::current_exe().expect("the test program"))
        .args(["--exact", std::thread::current().name().expect("the name of the test")])
        .env(CHILD, "1")
        .env("OCF_ROOT", agents.path("ocf"))
        .output()
        .expect("a child process");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains("1 passed"), "{text}");
}

pub(crate) fn session(home: &TestDir) -> Session {
    Session::new(Source::File(home.path("cib.xml")), host(home))
}

/// Describes a host whose files and sockets are all below the test directory.
fn host(home: &TestDir) -> Host {
    let paths = model::Paths::under(Some(home.path("root").into()));
    let endpoint = client::live::Endpoint::new(paths.node_socket(), "test");
    Host { paths, endpoint, ..Host::new("test") }
}

/// Builds a change from one action or a list. `"force": true` in an action forces the change.
pub(crate) fn change(actions: Value) -> Change {
    let mut all = actions.as_array().cloned().unwrap_or_else(|| vec![actions]);
    let force =
        all.iter_mut().any(|one| one.as_object_mut().expect("an object").remove("force").is_some());
    Change { actions: serde_json::from_value(all.into()).expect("actions"), force }
}

fn plan(home: &TestDir, actions: Value) -> Result<ChangePlan, Error> {
    session(home).plan_change(&change(actions))
}

fn apply(home: &TestDir, actions: Value) -> Result<(), Error> {
    session(home).apply_change(&change(actions))
}

fn configuration(home: &TestDir) -> String {
    cib::parse(&home.document())
        .expect("XML")
        .child("configuration")
        .expect("a configuration")
        .to_xml()
}

fn address(id: &str, ip: &str) -> Value {
    json!({"action": "resource.create", "resource": id, "agent": "ocf:test:Address", "parameters": {"ip": ip}})
}

/// Returns one JSON action a line. Each builds on the configuration that the earlier ones leave.
pub(crate) fn samples() -> impl Iterator<Item = Value> {
    include_str!("actions.jsonl").lines().map(|line| serde_json::from_str(line).expect(line))
}

#[test]
fn an_action_and_its_commands_give_the_same_configuration() {
    with_agents(|| {
        let (by_action, by_shell) = (home(), home());
        for sample in samples() {
            let before = configuration(&by_action);
            let commands = match plan(&by_action, sample.clone()) {
                Ok(plan) => plan.commands.join(" && "),
                Err(error) => panic!("{sample}: {error}"),
            };
            assert_eq!(configuration(&by_action), before, "{sample}");
            apply(&by_action, sample.clone()).unwrap();
            assert_ne!(configuration(&by_action), before, "{sample}");
            by_shell
                .write("configuration.xml", sample["configuration"].as_str().unwrap_or_default());
            let output = by_shell.shell(&format!("{commands} && echo succeeded"));
            assert!(output.contains("succeeded"), "{commands}: {output}");
            assert_eq!(configuration(&by_action), configuration(&by_shell), "{commands}");
        }
    });
}

/// The actions whose commands name files. The test above runs the command of the first.
const WITH_FILES: [&str; 2] = ["cluster.apply", "cluster.import"];

/// Returns an action without the fields that its command asks for in a prompt.
fn without_answers(mut action: Action) -> Action {
    match &mut action {
        Action::HostAuthenticate(auth) => auth.password.clear(),
        Action::QuorumUnblock(unblock) => unblock.nodes.clear(),
        Action::ClusterDestroy(destroy) => destroy.name.clear(),
        _ => {}
    }
    action
}

/// Returns the actions that `action` is reduced to, unless a command cannot express it.
fn printable_parts(action: &Action, cib: &cib::Element) -> Option<Vec<Action>> {
    let parts = action.resolve(cib);
    let is_valid = |one: &Action| one.command_line(cib, false).error().is_none();
    (is_valid(action) && parts.iter().all(is_valid)).then_some(parts)
}

#[test]
fn the_printed_command_of_every_action_is_parsed_as_that_action() {
    let cib = cib::parse(
        r#"<cib><configuration><resources><primitive id="a" class="ocf" type="A"/>
        <primitive id="power" class="stonith" type="fence_x"/></resources>
        <acls><acl_target id="b"/></acls></configuration></cib>"#,
    );
    let (cib, mut generator) = (cib.unwrap(), Generator::new());
    for kind in generator.kinds().iter().filter(|kind| !WITH_FILES.contains(&kind.as_str())) {
        let mut count = 0;
        for seed in seeds(400) {
            generator.rng.seed(seed);
            let json = generator.action(kind);
            let action: Action = serde_json::from_value(json.clone()).expect(kind);
            for part in printable_parts(&action, &cib).unwrap_or_default() {
                let line = part.command_line(&cib, false);
                // A parser also refuses wrong values, as the next test checks.
                let Some((parsed, _)) = action::syntax::parse_line(&line.to_words(), Some(&cib))
                else {
                    continue;
                };
                let shown = json!(parsed);
                assert!(parsed == without_answers(part), "seed {seed}: {json}\n{line}\n{shown}");
                count += 1;
            }
        }
        assert!(count >= 5, "only {count} commands of {kind} were parsed");
    }
}

#[test]
fn a_command_and_its_action_give_the_same_configuration_or_both_fail() {
    with_agents(|| {
        let (base, by_action, by_shell, mut generator) = (home(), home(), home(), Generator::new());
        let (mut accepted, mut refused) = (0, 0);
        for (number, sample) in (0..).zip(samples()) {
            let kind = sample["action"].as_str().unwrap();
            // In this process, the library cannot read the metadata of the built-in remote agent.
            let is_comparable = !WITH_FILES.contains(&kind) && kind != "node.add_remote";
            for seed in seeds(6).filter(|_| is_comparable) {
                // Replace some fields of the sample, so that many actions stay valid.
                generator.rng.seed(seed * 1_000 + number);
                let mut json = sample.clone();
                for (field, value) in generator.action(kind).as_object().unwrap() {
                    if generator.rng.u8(..3) == 0 {
                        json[field] = value.clone();
                    }
                }
                let (change, cib) = (change(json.clone()), cib::parse(&base.document()).unwrap());
                let Some(parts) = printable_parts(&change.actions[0], &cib) else { continue };
                let lines = parts
                    .iter()
                    .map(|part| format!("{} && ", part.command_line(&cib, change.force)));
                let commands = lines.collect::<String>() + "echo succeeded";
                [&by_action, &by_shell]
                    .iter()
                    .for_each(|home| home.write("cib.xml", &base.document()));
                let (result, output) =
                    (session(&by_action).apply_change(&change), by_shell.shell(&commands));
                let case = format!("seed {seed}: {json}\n{result:?}\n{commands}\n{output}");
                assert_eq!(result.is_ok(), output.contains("succeeded"), "{case}");
                if result.is_ok() {
                    assert_eq!(configuration(&by_action), configuration(&by_shell), "{case}");
                }
                *(if result.is_ok() { &mut accepted } else { &mut refused }) += 1;
            }
            apply(&base, sample).unwrap();
        }
        assert!(accepted > refused / 2 && refused > accepted / 10, "{accepted} and {refused}");
    });
}

#[test]
fn every_action_that_edits_the_configuration_has_a_sample() {
    let mut generator = Generator::new();
    let mut missing = generator.kinds();
    missing.retain(|kind| {
        let action: Action = serde_json::from_value(generator.action(kind)).unwrap();
        action.class() == Class::Edit && samples().all(|sample| sample["action"] != **kind)
    });
    assert_eq!(missing, [""; 0]);
}

#[test]
fn a_shown_command_validates_as_strictly_as_its_action() {
    with_agents(|| {
        let home = home();
        let update = |ip: &str| json!({"action": "resource.update", "resource": "a", "parameters": {"ip": ip}});
        let check = |action: &dyn Fn(&str) -> Value| {
            let shown = plan(&home, action("10.0.0.9")).unwrap().commands.join(" && ");
            assert!(apply(&home, action("banana")).is_err());
            let output =
                home.shell(&format!("{} && echo accepted", shown.replace("10.0.0.9", "banana")));
            assert!(!output.contains("accepted"), "{output}");
        };
        check(&|ip| address("a", ip));
        apply(&home, address("a", "10.0.0.1")).unwrap();
        check(&update);
    });
}

#[test]
fn neither_an_action_nor_a_command_switches_an_arbitrator() {
    let home = home();
    let mut document = cib::parse(&home.document()).unwrap();
    let state = cib::Element::new("node_state").with("id", "2").with("uname", "ser2");
    document.child_or_insert("status").push(state.with(pengine::ARBITRATOR_MARK, "true"));
    home.write("cib.xml", &document.to_xml());
    for mode in ["standby", "maintenance"] {
        let action = json!({"action": format!("node.{mode}"), "node": "ser2"});
        let refusal = "is an arbitrator";
        assert!(plan(&home, action.clone()).unwrap_err().to_string().contains(refusal));
        assert!(apply(&home, action).unwrap_err().to_string().contains(refusal));
        assert!(home.pcs(&format!("node {mode} ser2")).contains(refusal));
    }
}

#[test]
fn edits_are_one_change_of_the_required_version() {
    with_agents(|| {
        let home = home();
        let (before, first) = (home.document(), address("a", "10.0.0.1"));
        assert!(apply(&home, json!([])).is_err());
        assert!(
            apply(&home, json!([first, {"action": "resource.enable", "resource": "b"}])).is_err()
        );
        assert_eq!(home.document(), before);

        let both = change(json!([first, address("b", "10.0.0.2")]));
        let version = session(&home).plan_change(&both).unwrap().plan.version;
        let apply_at_version = |change: &Change| {
            let mut session = session(&home);
            session.require_version(version);
            session.apply_change(change)
        };
        apply_at_version(&both).unwrap();
        assert!(home.document().contains(r#" epoch="2""#));
        let outdated = apply_at_version(&change(address("c", "10.0.0.3")));
        assert!(matches!(outdated, Err(Error::VersionMismatch { .. })));
    });
}

#[test]
fn a_list_with_a_refused_action_changes_nothing() {
    with_agents(|| {
        let (home, delete) = (home(), json!({"action": "resource.delete", "resource": "gone"}));
        let error = apply(&home, json!([address("a", "10.0.0.1"), delete])).unwrap_err();
        assert_eq!(
            (error.applied_actions(), error.field_errors()[0].field.as_str()),
            (0, "resource")
        );
        assert!(!home.document().contains("10.0.0.1"));
    });
}

#[test]
fn an_error_names_the_steps_that_are_applied_already() {
    with_agents(|| {
        // A cleanup can be planned on a file, but needs a cluster.
        let (home, cleanup) = (home(), json!({"action": "resource.cleanup"}));
        let error = apply(&home, json!([address("a", "10.0.0.1"), cleanup])).unwrap_err();
        assert_eq!(error.applied_actions(), 1);
        assert!(error.plain_text().contains("stay in effect"));
        assert!(home.document().contains("10.0.0.1"));
    });
}

#[test]
fn an_error_names_its_field() {
    with_agents(|| {
        let home = home();
        apply(&home, address("a", "10.0.0.1")).unwrap();
        let director = |address: &str, server: &str| json!({"action": "director.create", "director": "d", "addresses": [address], "servers": [server]});
        let location = |node: &str, score: &str| json!({"action": "constraint.location", "resource": "a", "node": node, "score": score});
        for (action, field, is_forceable) in [
            (address("b", "1.2.3.x"), "ip", true),
            (address("a", "10.0.0.2"), "resource", false),
            (address("--force", "10.0.0.2"), "resource", false),
            (
                json!({"action": "resource.update", "resource": "a", "parameters": {"ip": "x.y"}}),
                "ip",
                true,
            ),
            (
                json!({"action": "resource.update", "resource": "a", "parameters": {"no": "1"}}),
                "no",
                true,
            ),
            (
                json!({"action": "resource.update", "resource": "a", "parameters": {"-f": "1"}}),
                "-f",
                false,
            ),
            (
                json!({"action": "resource.update", "resource": "a", "parameters": {"nic": "******"}}),
                "nic",
                false,
            ),
            (
                json!({"action": "resource.update_operation", "resource": "a", "operation": {"name": "meta", "options": {"a": "1"}}}),
                "operation",
                false,
            ),
            (
                json!({"action": "constraint.colocation", "resource": "a", "with": "gone"}),
                "with",
                false,
            ),
            (json!({"action": "constraint.order", "first": "set", "then": "a"}), "first", false),
            (json!({"action": "node.standby", "node": "ser9"}), "node", false),
            (json!({"action": "host.authenticate", "host": "a;b", "password": "x"}), "host", false),
            (json!({"action": "cluster.apply", "configuration": "<cib"}), "configuration", false),
            (json!({"action": "fencing.delete_level", "level": 1}), "target", false),
            (json!({"action": "fencing.clear_levels"}), "target", false),
            (json!({"action": "resource.refresh"}), "resource", false),
            (json!({"action": "node.standby"}), "node", false),
            (
                json!({"action": "fencing.add_level", "level": 1, "target": "x%y", "devices": ["a"]}),
                "target",
                false,
            ),
            (
                json!({"action": "alert.update_recipient", "id": "r", "value": "https://me:******@example.org"}),
                "value",
                false,
            ),
            (
                json!({"action": "bundle.create", "bundle": "b", "container_type": "x", "container": {"image": "i"}}),
                "container_type",
                false,
            ),
            (location("ser1", "much"), "score", false),
            (director("10.0.0.999:80", "10.0.0.11"), "addresses", false),
            (director("10.0.0.100:80", "10.0.0.999"), "servers", false),
            (director("10.0.0.100:80", "10.0.0.100"), "addresses", true),
        ] {
            let error = plan(&home, action.clone()).unwrap_err();
            let fields: Vec<String> =
                error.field_errors().into_iter().map(|one| one.field).collect();
            assert_eq!(
                (fields, error.is_forceable()),
                (vec![field.to_owned()], is_forceable),
                "{action}: {error}"
            );
            let text = error.plain_text();
            assert!(!text.contains("use --force") && !text.contains("Error:"), "{text}");
        }
    });
}

#[test]
fn a_secret_is_never_shown_and_its_mask_keeps_it() {
    with_agents(|| {
        let home = home();
        let vault = |pin: &str| {
            let parameters = json!({"pin": pin, "url": "db://me:hunter22@db"});
            json!({"action": "resource.create", "resource": "v", "agent": "ocf:test:Vault", "parameters": parameters})
        };
        let shown = serde_json::to_string(&plan(&home, vault("open-sesame")).unwrap()).unwrap();
        assert!(
            shown.contains("pin='******'")
                && !shown.contains("sesame")
                && !shown.contains("hunter")
        );
        let error = plan(&home, vault("bad-sesame")).unwrap_err();
        assert!(!format!("{error} {error:?}").contains("sesame"), "{error:?}");
        assert_eq!(error.field_errors()[0].field, "pin");

        let setup = json!({"action": "cluster.setup", "name": "c", "nodes": ["n"], "totem": {"token": "soon"}});
        let error = plan(&home, setup).unwrap_err();
        assert!(error.to_string().contains("'soon'"), "{error}");

        apply(&home, vault("open-sesame")).unwrap();
        let before = configuration(&home);
        let parameters = json!({"pin": "******", "url": "db://me:******@db"});
        apply(
            &home,
            json!({"action": "resource.update", "resource": "v", "parameters": parameters}),
        )
        .unwrap();
        let export = session(&home).masked_export().unwrap().to_xml();
        assert!(!export.contains("sesame"));
        apply(&home, json!({"action": "cluster.apply", "configuration": export})).unwrap();
        assert_eq!(configuration(&home), before);
    });
}

#[test]
fn the_plan_of_a_ticket_shows_the_resources_that_stop() {
    let home = TestDir::new();
    let running = r#"<node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member">
        <lrm id="1"><lrm_resources><lrm_resource id="a" class="ocf" provider="test" type="Address">
        <lrm_rsc_op id="a_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
        </lrm_resource></lrm_resources></lrm></node_state><tickets><ticket_state id="t" granted="true"/></tickets>"#;
    home.pcs("resource create a ocf:test:Address ip=10.0.0.1");
    home.pcs("constraint ticket add t a");
    home.write(
        "cib.xml",
        &home.document().replace("<status/>", &format!("<status>{running}</status>")),
    );
    let standby = |ticket: &str| plan(&home, json!({"action": "ticket.standby", "ticket": ticket}));
    let (before, steps) = (home.document(), standby("t").unwrap().plan.steps);
    let mut actions = steps.iter().flat_map(|step| &step.actions);
    assert!(actions.any(|one| one.subject == "a" && one.verb == "Stop"), "{steps:?}");
    assert_eq!(home.document(), before);
    assert!(standby("other").is_err());
}

#[test]
fn an_import_reads_no_included_file() {
    with_agents(|| {
        let home = home();
        home.write(
            "more.conf",
            "virtual_server 10.9.9.9 80 {\n real_server 10.9.9.1 80 {\n }\n}\n",
        );
        let text = format!("global_defs {{\n}}\ninclude {}\n", home.path("more.conf").display());
        let import = json!({"action": "cluster.import", "files": [{"name": "keepalived.conf", "text": text}], "force": true});
        let result = format!("{:?}", apply(&home, import));
        assert!(!result.contains("10.9.9") && !home.document().contains("10.9.9"), "{result}");
    });
}

#[test]
fn a_setup_is_planned_on_a_host_without_a_cluster() {
    with_agents(|| {
        let home = home();
        let plan = |server: &str| {
            Session::new(Source::Cluster, host(&home)).plan_change(&change(json!([
                {"action": "host.authenticate", "host": "lb1", "address": "192.0.2.1", "password": "sesame"},
                {"action": "host.authenticate", "host": "lb2", "address": "192.0.2.2", "password": "sesame"},
                {"action": "cluster.setup", "name": "shop", "nodes": ["lb1", "lb2"]},
                {"action": "cluster.properties", "properties": {"stonith-enabled": "false"}},
                {"action": "director.create", "director": "web", "addresses": ["192.0.2.9:80"], "servers": [server], "force": true},
            ])))
        };
        let good = plan("192.0.2.11").unwrap();
        assert!(good.plan.version.is_none() && !good.plan.nothing_to_do && good.effects.len() >= 5);
        assert_eq!(good.commands[0], "pcs host auth lb1 addr=192.0.2.1 -u hacluster");
        assert_eq!(plan("192.0.2.999").unwrap_err().field_errors()[0].field, "servers");
    });
}

#[test]
fn the_command_of_a_remedy_survives_the_round_trip() {
    with_agents(|| {
        let home = home();
        let device = json!({"action": "resource.create", "resource": "power", "agent": "stonith:fence_nosuch", "force": true});
        apply(&home, json!([address("a", "10.0.0.1"), device])).unwrap();
        let action = |line: &str| of_remedy(&status::problem::Remedy::run("", line.split(' ')));
        for line in [
            "pcs node unstandby ser1",
            "pcs node unmaintenance ser1",
            "pcs node attribute ser1 health=green",
            "pcs node utilization ser1 cpu=4",
            "pcs property set maintenance-mode=false",
            "pcs cluster start ser1 ser2",
            "pcs cluster start --all",
            "pcs cluster enable ser1",
            "pcs stonith fence ser2",
            "pcs stonith confirm ser2",
            "pcs stonith history cleanup ser2",
            "pcs stonith enable power",
            "pcs stonith cleanup power",
            "pcs stonith meta power is-managed=true",
            "stonith_admin --query power",
            "pcs resource enable a",
            "pcs resource disable a",
            "pcs resource manage a",
            "pcs resource manage a --monitor",
            "pcs resource clear a",
            "pcs resource cleanup",
            "pcs resource cleanup a",
            "pcs resource meta a migration-threshold=3",
            "pcs resource update a nic=eth0",
            "pcs resource update a op stop interval=0s timeout=9s",
            "pcs resource op add a reload interval=0s",
            "pcs resource move-with-constraint a ser1",
        ] {
            let force = line.contains("reload");
            let change = Change { actions: vec![action(line).expect(line)], force };
            let plan = session(&home).plan_change(&change).expect(line);
            assert_eq!(
                plan.commands
                    .join(";")
                    .trim_end_matches(" --wait")
                    .trim_end_matches(" --force")
                    .trim_end_matches(" --agent-validation"),
                line
            );
        }
        for line in [
            "pcs resource explain a",
            "pcs resource delete a --force",
            "pcs quorum unblock",
            "pcs cluster enable",
            "pcs cluster doctor",
            "pcs host auth ser1",
            "pcs stonith level config",
            "pcs stonith history show ser1",
            "crm_standby --node=ser1 --lifetime=reboot --delete",
        ] {
            assert_eq!(action(line), None, "{line}");
        }
        home.pcs("constraint location add cli-ban-power-on-ser1 power ser1 score=-INFINITY");
        let actions = Vec::from_iter(action("crm_resource --clear --resource power"));
        let clear = Change { actions, force: false };
        let commands = session(&home).plan_change(&clear).unwrap().commands;
        assert_eq!(commands, ["pcs constraint delete cli-ban-power-on-ser1"]);
        session(&home).apply_change(&clear).unwrap();
        assert!(!home.document().contains("cli-ban"));
        let elsewhere =
            status::problem::Remedy::run("", ["stonith_admin", "--query", "power"]).on_node("ser2");
        assert_eq!(of_remedy(&elsewhere), None);
    });
}

#[test]
fn the_plan_of_a_new_node_lists_what_starts_there() {
    let home = TestDir::new();
    home.write(
        "cib.xml",
        r#"<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1">
        <configuration><crm_config><cluster_property_set id="o">
        <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes/><resources><primitive id="a" class="ocf" provider="test" type="Address"/></resources>
        <constraints/></configuration><status/></cib>"#,
    );
    let steps = plan(&home, json!({"action": "node.add", "node": "n1"})).unwrap().plan.steps;
    let mut actions = steps.iter().flat_map(|step| &step.actions);
    assert!(actions.any(|one| one.subject == "a" && one.details.contains("n1")), "{steps:?}");
}
