//! Tests `cibsecret`, which keeps parameter values out of the CIB.

use super::home::TestDir;

fn home() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create addr ocf:test:Address ip=10.0.0.1 nic=e0 op monitor timeout=30s",
    ]);
    home
}

/// Runs `cibsecret` on the CIB, with the test directory as the root for local files.
fn secret(home: &TestDir, words: &str) -> String {
    let root = home.path(".").display().to_string();
    home.tool(&format!("cibsecret {words}"), &[("SYSTOLE_ROOT", &root)])
}

const FILE: &str = "var/lib/pacemaker/lrm/secrets/addr/nic";

fn parameter(home: &TestDir) -> String {
    home.tool("crm_resource -r addr -g nic", &[])
}

#[test]
fn a_value_leaves_the_document_and_comes_back() {
    let home = home();
    assert_eq!(secret(&home, "stash addr nic"), "");
    assert_eq!(parameter(&home), "lrm://\n");
    assert_eq!(home.read(FILE), "e0");
    assert_eq!(home.read(&format!("{FILE}.sign")), "7aa23492064a9e2a97a6f8887659ec87");
    assert_eq!(secret(&home, "get addr nic"), "e0\n");
    assert_eq!(secret(&home, "check addr nic"), "");
    assert_eq!(secret(&home, "set addr nic e1"), "");
    assert_eq!(secret(&home, "unstash addr nic"), "");
    assert_eq!(parameter(&home), "e1\n");
    assert!(!home.exists(FILE) && !home.exists("var/lib/pacemaker/lrm/secrets/addr"));
}

#[test]
fn an_agent_run_by_hand_gets_the_value() {
    let home = home();
    secret(&home, "set addr ip banana");
    let root = home.path(".").display().to_string();
    let text = home.tool("crm_resource --validate -r addr", &[("SYSTOLE_ROOT", &root)]);
    assert!(text.contains("(not configured: banana is no address)"), "{text}");
    let text = home.tool("crm_resource --validate -r addr", &[("SYSTOLE_ROOT", "/nonexistent")]);
    assert!(text.contains("this node has no secret value for `ip` of addr ("), "{text}");
}

#[test]
fn what_is_wrong_is_said() {
    let home = home();
    for (words, answer) in [
        ("get addr", "exit 64\n"),
        ("stash -C addr nic", "cibsecret: -C can't be used with stash\nexit 64\n"),
        ("set ../addr nic e1", "cibsecret: Resource '../addr' not found\nexit 105\n"),
        ("set -C ../addr nic e1", "`../addr` is not a valid resource or parameter name\nexit 64\n"),
        ("set nope ip x", "cibsecret: Resource 'nope' not found\nexit 105\n"),
        (
            "stash addr no",
            "cibsecret: addr has no parameter `no` in the CIB; use 'set' to create it\nexit 105\n",
        ),
        (
            "check addr nic",
            "cibsecret: the value of `nic` of addr is in the CIB; use 'stash' to move it out\nexit 1\n",
        ),
        ("sync", "cibsecret: this node has no secrets\n"),
    ] {
        let output = secret(&home, words);
        assert!(output.ends_with(answer), "{words}: {output}");
    }
    secret(&home, "set addr nic e1");
    home.write(FILE, "other");
    let output = secret(&home, "check addr nic");
    assert!(
        output.contains("does not match its MD5") && output.ends_with("exit 104\n"),
        "{output}"
    );
    assert_eq!(secret(&home, "delete addr nic"), "");
    assert!(!home.exists(FILE) && !home.document().contains("lrm://"));
}
