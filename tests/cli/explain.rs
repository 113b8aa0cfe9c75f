//! Tests `pcs resource explain` on a CIB file and on a saved scheduler input.

use crate::home::TestDir;

const STATUS: &str = r#"<status>
<node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="IP" class="ocf" provider="test" type="Address"><lrm_rsc_op id="IP_last_0" operation="start"
operation_key="IP_start_0" call-id="2" rc-code="0" op-status="0" interval="0" exec-time="1500" op-digest="ba6a72f3ccfb84f58fad1ff6a1d34598" transition-key="1:1:0:u"
transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member" expected="member"/></status>"#;

/// Returns a cluster with two online nodes and an address that runs on the first.
fn running() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create IP ocf:test:Address ip=10.0.0.1",
        "resource meta IP resource-stickiness=100",
    ]);
    home.pcs("constraint location IP prefers ser2=30");
    home.set_cib(&home.document().replace("<status/>", STATUS));
    home
}

#[test]
fn scores_have_parts_and_the_winner_a_lead() {
    let home = running();
    assert_eq!(
        home.pcs("resource explain IP"),
        "IP runs on ser1, where it should be
Resource: IP, started on ser1
  Scores:
    ser1: 100
      +100  resource-stickiness: it runs here
    ser2: 30
       +30  location constraint location-IP-ser2-30
  Chosen: ser1, by 70 over ser2
  The cluster does nothing
  Operations: start 1500ms of 20s
"
    );
}

#[test]
fn a_move_and_a_stop_show_their_reason() {
    let home = running();
    home.assert_silent(&["node standby ser1"]);
    assert_eq!(
        home.pcs("resource explain IP --node=ser1"),
        "IP will move (ser1 -> ser2), because: ser1 is in standby
  To change that: pcs node unstandby ser1  # End the standby
Resource: IP, started on ser1
  Scores:
    ser1: 100, but it is in standby
      +100  resource-stickiness: it runs here
  Chosen: ser2, as no other node can take it
  To be done:
    Move (ser1 -> ser2)
  Operations: start 1500ms of 20s
"
    );
    home.assert_silent(&["resource disable IP"]);
    let text = home.pcs("resource explain IP");
    assert!(text.contains("Stop (ser1), because: it is disabled (target-role=Stopped)"), "{text}");
}

/// Returns what `pcs resource explain` prints on a wide terminal.
fn on_a_terminal(home: &TestDir, arguments: &str) -> String {
    let pcs = format!("NO_COLOR=1 {} pcs -f cib.xml", crate::program::path());
    let line = format!(
        "script -qec 'stty cols 300 rows 50; {pcs} resource explain {arguments}' /dev/null </dev/null"
    );
    home.shell(&line).replace('\r', "")
}

const NOT_SHOWN: &str = "Not shown: scores, operations and events (--full)\n";

#[test]
fn a_terminal_gets_the_answer_and_the_rest_on_request() {
    let home = running();
    let answer = "IP runs on ser1, where it should be\n  Chosen: ser1, by 70 over ser2\n";
    assert_eq!(on_a_terminal(&home, "IP"), format!("{answer}{NOT_SHOWN}"));
    let piped = home.pcs("resource explain IP");
    assert_eq!(on_a_terminal(&home, "IP --full"), piped);
    assert_eq!(home.pcs("resource explain IP --full"), piped);
    assert!(on_a_terminal(&home, "IP --node ser2").contains("+30  location"));
    assert_eq!(on_a_terminal(&home, ""), "IP runs on ser1, where it should be\n");
}

#[test]
fn the_answer_for_a_group_or_a_clone_names_its_cause_once() {
    let home = running();
    for (id, number) in [("a", 2), ("b", 3)] {
        home.pcs(&format!("resource create {id} ocf:test:Address ip=10.0.0.{number} --group g"));
    }
    home.pcs("constraint colocation add g with IP id=beside");
    home.assert_silent(&["resource disable IP"]);
    let answer = "a is stopped because it needs IP (by colocation constraint beside). IP is to be stopped on ser1: it is disabled
  The same applies to b
  To change that: pcs resource enable IP  # Let it start
";
    assert_eq!(on_a_terminal(&home, "g"), format!("{answer}{NOT_SHOWN}"));
    let home = running();
    home.assert_silent(&["resource clone IP", "node standby ser2"]);
    let answer = "IP-clone is to run on ser1
  ser2 has no instance: it is in standby
    To change that: pcs node unstandby ser2  # End the standby
";
    assert_eq!(on_a_terminal(&home, "IP-clone"), format!("{answer}{NOT_SHOWN}"));
}

#[test]
fn an_obstacle_is_not_given_as_the_reason_for_a_start() {
    let home = running();
    home.pcs("resource create new ocf:test:Address ip=10.0.0.2");
    home.pcs("resource disable IP");
    home.pcs("constraint order IP then new");
    let text = home.pcs("resource explain new");
    assert!(text.contains("), but that is not possible now, because: the start of IP"), "{text}");
}

#[test]
fn a_connection_with_the_name_of_a_cluster_node_is_ignored_and_not_missing() {
    let home = running();
    let connection = "<primitive id='ser2' class='ocf' provider='pacemaker' type='remote'/>";
    home.set_cib(&home.document().replace("</resources>", &format!("{connection}</resources>")));
    let text = home.pcs("resource explain ser2");
    assert!(text.contains("ignores it: 'ser2' is the name of a cluster node"), "{text}");
}

#[test]
fn a_saved_input_needs_no_cluster_and_json_is_typed() {
    let home = running();
    let text = home.pcs_without_file("resource explain IP --xml cib.xml --output-format=json");
    let answer: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let ip = &answer["resources"][0];
    assert_eq!(ip["winner"]["margin"], 70);
    assert_eq!(ip["still"]["why"], "in-place");
    assert_eq!(ip["nodes"][1]["contributions"][0]["kind"], "location");
    assert_eq!(ip["nodes"][1]["contributions"][0]["constraint"], "location-IP-ser2-30");
}

#[test]
fn an_unknown_resource_and_conflicting_options_are_reported() {
    let home = running();
    assert_eq!(
        home.pcs("resource explain IPP --hints=always"),
        "Hint: did you mean IP?\nError: bundle / clone / group / resource 'IPP' does not exist\nexit 1\n"
    );
    assert_eq!(
        home.pcs("resource explain IP --node ser9"),
        "Error: Node 'ser9' does not appear to exist in configuration\nexit 1\n"
    );
    assert_eq!(
        home.pcs("resource explain IP --xml cib.xml"),
        "Error: Only one of '--xml', '-f' can be used\nexit 1\n"
    );
}

/// Extracts each command and its expected output from the indented blocks of a documentation page.
fn examples(document: &str) -> Vec<(String, String)> {
    let mut found: Vec<(String, String)> = Vec::new();
    let mut is_open = false;
    for line in document.lines() {
        match (line.strip_prefix("    $ "), line.strip_prefix("    ")) {
            (Some(command), _) => {
                found.push((command.to_owned(), String::new()));
                is_open = true;
            }
            (None, Some(said)) if is_open => {
                if let Some((_, text)) = found.last_mut() {
                    text.push_str(&format!("{said}\n"));
                }
            }
            _ => is_open = false,
        }
    }
    found
}

#[test]
fn the_examples_in_the_documentation_are_true() {
    let home = TestDir::new();
    let root = env!("CARGO_MANIFEST_DIR");
    for (name, count) in [("answers.md", 1), ("explain.md", 3), ("plan-and-apply.md", 3)] {
        let document = std::fs::read_to_string(format!("{root}/docs/{name}")).expect("a document");
        let examples = examples(&document);
        assert!(examples.len() >= count, "{examples:?}");
        for (command, said) in examples {
            let line = command.strip_prefix("pcs ").expect("a command of pcs");
            let line = line.replace("docs/explain/", &format!("{root}/docs/explain/"));
            assert_eq!(home.pcs_without_file(&line), said, "{command}");
        }
    }
}

#[test]
fn a_move_has_its_reason_in_json_and_a_command_that_prevents_it() {
    let home = running();
    home.pcs("constraint location add far IP ser2 500");
    let text = home.pcs("resource explain IP --output-format=json");
    let answer: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let ip = &answer["resources"][0];
    assert_eq!(ip["actions"][0]["reason"], "ser2 has 500 (location constraint far), ser1 has 100");
    assert_eq!(ip["cause"]["constraints"][0], "far");
    assert_eq!(ip["remedy"], "pcs constraint delete far");
}
