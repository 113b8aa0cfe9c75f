//! Tests `pcs resource agent` with the example agent in `docs/agent-authors.md`.

use std::os::unix::fs::PermissionsExt as _;

use crate::home::TestDir;

const PAGE: &str = include_str!("../../docs/agent-authors.md");

/// Returns the example script in `PAGE`.
fn script() -> &'static str {
    PAGE.split("```sh\n").nth(1).and_then(|rest| rest.split("```").next()).expect("a script")
}

fn install(home: &TestDir, script: &str) {
    home.write("ocf/resource.d/mine/Clock", script);
    let file = home.path("ocf/resource.d/mine/Clock");
    std::fs::set_permissions(file, std::fs::Permissions::from_mode(0o755)).expect("a mode");
}

/// Returns `true` if this machine can create namespace-based test hosts. Panics if it cannot and
/// `SYSTOLE_NO_SKIPS` is set.
fn has_hosts() -> bool {
    let missing = match lab::enter::check() {
        Ok(()) if lab::enter::is_root() => return true,
        Ok(()) => "this is tested as root".to_owned(),
        Err(error) => error.to_string(),
    };
    crate::skipping::skip(&missing);
    false
}

/// Replaces durations with `N` and collapses whitespace.
fn normalize_times(text: &str) -> String {
    let line = |line: &str| {
        let words = line.split_whitespace().collect::<Vec<_>>();
        let is_time = |at: usize| words.get(at + 1) == Some(&"ms");
        let shown = words.iter().enumerate().map(|(at, word)| if is_time(at) { "N" } else { word });
        shown.collect::<Vec<_>>().join(" ") + "\n"
    };
    text.lines().map(line).collect()
}

/// Returns the indented block of `PAGE` that starts with `begin`.
fn block(begin: &str) -> String {
    let mut lines = PAGE.lines().skip_while(|line| !line.trim_start().starts_with(begin));
    let block: Vec<&str> = lines.by_ref().take_while(|line| line.starts_with("    ")).collect();
    assert!(!block.is_empty(), "{begin}");
    block.join("\n")
}

#[test]
fn the_documented_example_agent_passes_with_the_documented_output() {
    if !has_hosts() {
        return;
    }
    let home = TestDir::new();
    install(&home, script());
    let output = home.pcs_without_file("resource agent test ocf:mine:Clock -o file=/tmp/time");
    assert_eq!(normalize_times(&output), normalize_times(&block("ok ")), "{output}");
}

#[test]
fn a_broken_rule_is_named_with_the_line_of_the_script() {
    if !has_hosts() {
        return;
    }
    let home = TestDir::new();
    install(&home, &script().replace("monitor || return 0", "monitor || return 1"));
    let output = home.pcs_without_file("resource agent test ocf:mine:Clock -o file=/tmp/time");
    assert!(normalize_times(&output).contains(&normalize_times(&block("FAILED"))), "{output}");
    assert!(output.ends_with("ocf:mine:Clock: 6 rules, 1 failed\nexit 1\n"), "{output}");
}

#[test]
fn an_agent_that_leaves_a_process_behind_is_found_out() {
    if !has_hosts() {
        return;
    }
    let home = TestDir::new();
    let lazy = script()
        .replace("    kill \"$(cat \"$pid\")\"\n    while monitor; do sleep 0.1; done\n", "");
    install(&home, &lazy);
    let output =
        home.pcs_without_file("resource agent test ./ocf/resource.d/mine/Clock file=/tmp/time");
    assert!(output.contains("FAILED") && output.contains("these still run: "), "{output}");
}

#[test]
fn an_action_runs_in_the_environment_that_the_cluster_gives_it() {
    let home = TestDir::new();
    install(&home, "#!/bin/sh\n[ \"$1\" = meta-data ] || env\nexit 7\n");
    home.pcs("resource create --force c ocf:mine:Clock file=/x op monitor interval=7s timeout=5s");
    let output = home.pcs("resource agent run c monitor --as-cluster");
    for variable in [
        "OCF_RESKEY_file=/x",
        "OCF_RESKEY_CRM_meta_timeout=5000",
        "OCF_RESKEY_CRM_meta_interval=7000",
        "OCF_RESKEY_CRM_meta_on_node=ser1",
        "OCF_RESOURCE_INSTANCE=c",
        "OCF_EXIT_REASON_PREFIX=ocf-exit-reason:",
        "LC_ALL=C",
    ] {
        assert!(output.lines().any(|line| line == variable), "{variable} is not in\n{output}");
    }
    // The user's environment must not leak to the agent.
    assert!(!output.contains("TZ=") && !output.contains("SYSTOLE_ROOT="), "{output}");
    let first = output.lines().find(|line| line.starts_with("Operation")).unwrap_or_default();
    assert!(first.starts_with("Operation monitor for c (ocf:mine:Clock) returned 7 (not running)"));
    assert!(output.ends_with("exit 7\n"), "{output}");
}

#[test]
fn the_environment_is_shown_without_its_secrets() {
    let home = TestDir::new();
    install(&home, "#!/bin/sh\nexit 7\n");
    home.pcs("resource create --force c ocf:mine:Clock file=/x passwd=hidden");
    let output = home.pcs("resource agent run c monitor --as-cluster --full");
    assert!(output.contains("    OCF_RESKEY_file=/x\n"), "{output}");
    assert!(output.contains("    OCF_RESKEY_passwd=******\n"), "{output}");
    assert!(!output.contains("hidden"), "{output}");
}

#[test]
fn an_invalid_agent_test_request_is_refused() {
    let home = TestDir::new();
    for (line, wanted) in [
        ("resource agent test", "Usage: pcs resource agent test"),
        ("resource agent test ocf:mine:Nothing", "Nothing"),
        ("resource agent test ./nothing", "./nothing: "),
        (
            "resource agent test ocf:test:Address ip",
            "'ip' is not a valid parameter, use NAME=VALUE",
        ),
        ("resource agent run nothing start -f cib.xml", "nothing"),
        ("resource agent", "Usage: pcs resource agent"),
    ] {
        let output = home.pcs_without_file(line);
        assert!(output.contains(wanted) && output.ends_with("exit 1\n"), "{line}: {output}");
    }
    // `resource agents` is a different command with a similar name.
    assert_eq!(home.pcs_without_file("resource agents ocf:test"), "Address\n");
}
