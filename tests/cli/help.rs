//! Tests help, shell completion, the manual page, `--watch` and JSON status output.

use std::io::{BufRead as _, BufReader};
use std::process::Command;

use serde_json::Value;

use crate::home::TestDir;

#[test]
fn help_fits_a_screen_and_each_command_has_its_own() {
    let home = TestDir::new();
    let help = home.host("help");
    assert!(help.lines().count() <= 40 && help.lines().all(|line| line.len() <= 80), "{help}");
    assert_eq!(
        home.host("help config checkpoint diff"),
        "\nUsage: pcs config checkpoint diff...\n    checkpoint diff <number | live> <number | live> [--show-secrets]\n        Show the differences between two configurations\n"
    );
    assert_eq!(home.host("quorum expected-votes --help"), home.host("help quorum expected-votes"));
    assert_eq!(home.host("nonsense help"), home.host("nonsense"), "a word that is no area");
    // Output that does not go to a terminal has no colors.
    assert!(!home.host("nonsense").contains('\u{1b}') && !home.pcs("status").contains('\u{1b}'));
}

#[test]
fn the_words_that_may_come_next_are_offered() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create Web ocf:test:Address ip=10.0.0.1",
        "resource group add Tier Web",
        "tag create Night Web",
    ]);
    for (typed, offered) in [
        ("sto", "stonith\tManage fence devices\n"),
        (
            "resource mov",
            "move\tMove a resource with a temporary constraint\nmove-with-constraint\tMove a resource with a constraint that stays\n",
        ),
        ("-f cib.xml resource enable W", "Web\tprimitive\n"),
        ("-f cib.xml resource update Web ni", "nic=\n"),
        ("-f cib.xml resource delete T", "Tier\tgroup\n"),
        ("-f cib.xml node standby ser", "ser1\tnode\nser2\tnode\n"),
        ("-f cib.xml resource failcount node=s", "node=ser1\tnode\nnode=ser2\tnode\n"),
        ("-f cib.xml tag delete N", "Night\ttag\n"),
        ("-f cib.xml status query resource W", "Web\tprimitive\n"),
        (
            "-f cib.xml status query resource Web get-t",
            "get-type\tPrint the type of the resource\n",
        ),
        ("resource create A ocf:te", "ocf:test:Address\n"),
        ("resource create A ocf:test:Address i", "ip=\n"),
        ("resource create A address i", "ip=\n"),
        ("-f cib.xml resource move Web ", "ser1\tnode\nser2\tnode\n"),
        ("-f cib.xml resource enable Web T", "Tier\tgroup\n"),
        ("property set no-quorum", "no-quorum-policy=\tWhat happens to resources without quorum\n"),
        ("resource create A ocf:test:Address --dis", "--disabled\n"),
        (
            "config checkpoint ",
            "diff\tShow the differences between two configurations\nrestore\tRestore an earlier configuration\nview\tShow an earlier configuration\n",
        ),
        ("--bogus resource nonsense x", ""),
        ("-f missing.xml resource enable ", ""),
    ] {
        // A trailing space starts a new, empty argument.
        let last = if typed.ends_with(' ') { " ''" } else { "" };
        let line =
            format!("{} completion answer -- {typed}{last}", crate::program::path() + " pcs");
        let output = home.shell(&line);
        let only: String =
            output.lines().filter(|l| !l.starts_with("--wait")).map(|l| format!("{l}\n")).collect();
        assert_eq!(only, offered, "{typed}");
    }
}

#[test]
fn a_remote_node_is_offered_where_it_is_accepted() {
    let home = TestDir::new();
    let pcs = crate::program::path() + " pcs";
    home.shell(&format!("{pcs} -f cib.xml cluster node add-remote serve 192.0.2.9 --force"));
    let offered =
        |typed: &str| home.shell(&format!("{pcs} completion answer -- -f cib.xml {typed}"));
    assert_eq!(offered("node standby serv"), "serve\tremote node\n");
    assert_eq!(offered("cluster stop serv"), "");
}

/// Runs a script in a shell with `pcs` in `PATH`. Returns `None` if the shell is not installed,
/// except in CI, where it is required.
fn in_shell(home: &TestDir, shell: &[&str], script: &str) -> Option<String> {
    let links = home.path("bin");
    std::fs::create_dir_all(&links).expect("a directory for links");
    let link = links.join("pcs");
    if !link.exists() {
        std::os::unix::fs::symlink(crate::program::path(), link).expect("a link");
    }
    let path = format!("{}:{}", links.display(), std::env::var("PATH").unwrap_or_default());
    let done = Command::new(shell[0])
        .args(&shell[1..])
        .arg(script)
        .current_dir(home.path("."))
        .env("OCF_ROOT", home.path("ocf"))
        .env("HOME", home.path("."))
        .env("PATH", path)
        .env("TERM", "dumb")
        .output();
    let Ok(done) = done else {
        crate::skipping::skip(&format!(
            "`{0}` is not installed; on Debian: apt-get install {0}",
            shell[0]
        ));
        return None;
    };
    let complaint = String::from_utf8_lossy(&done.stderr);
    assert_eq!(complaint, "", "{}", shell[0]);
    Some(String::from_utf8(done.stdout).expect("a shell that says text"))
}

#[test]
fn bash_completes_a_name_with_colons() {
    let home = TestDir::new();
    let script = "source <(pcs completion bash)\n\
         COMP_LINE='pcs resource create A ocf:test:Ad'; COMP_POINT=${#COMP_LINE}; _pcs\n\
         printf '%s\\n' \"${COMPREPLY[@]}\"\n\
         COMP_LINE='pcs -f cib.xml node standby '; COMP_POINT=${#COMP_LINE}; _pcs\n\
         printf '%s\\n' \"${COMPREPLY[@]}\"";
    let Some(said) = in_shell(&home, &["bash", "--norc", "-c"], script) else { return };
    assert_eq!(
        said.lines().filter(|l| !l.starts_with("--")).collect::<Vec<_>>(),
        ["Address", "ser1", "ser2"]
    );
}

#[test]
fn fish_completes_from_the_document_and_from_agents() {
    let home = TestDir::new();
    let script = "pcs completion fish | source\n\
         complete -C 'pcs -f cib.xml node standby ser'\n\
         complete -C 'pcs resource create A ocf:test:Ad'\n\
         complete -C 'pcs property set no-quorum'\n\
         complete -C 'pcs -f cib.x'";
    let Some(said) = in_shell(&home, &["fish", "--no-config", "-c"], script) else { return };
    assert_eq!(
        said,
        "ser1\tnode\nser2\tnode\nocf:test:Address\n\
         no-quorum-policy=\tWhat happens to resources without quorum\ncib.xml\n"
    );
}

/// Checks the zsh command line after the user presses Tab in a terminal.
#[test]
fn zsh_completes_what_a_person_types_at_a_terminal() {
    let home = TestDir::new();
    for (typed, completed) in [
        ("pcs -f cib.xml node stan", "pcs -f cib.xml node standby "),
        ("pcs -f cib.xml node standby s", "pcs -f cib.xml node standby ser"),
        ("pcs resource create A ocf:test:Ad", "pcs resource create A ocf:test:Address "),
        // No space is added after `=`, because a value follows.
        ("pcs property set no-quorum", "pcs property set no-quorum-policy="),
    ] {
        let script = format!(
            r#"zmodload zsh/zpty
            zpty z 'zsh -f -i'
            zpty -w z 'PS1=; autoload -Uz compinit; compinit -D -u; source <(pcs completion zsh)'
            zpty -w z 'tell() {{ print -r -- "<$BUFFER>" }}; zle -N tell; bindkey ^X tell; echo REA""DY'
            zpty -r z out '*READY*'
            zpty -w -n z $'{typed}\t\x18'
            zpty -r z out '*<*>*'
            print -r -- "$out""#
        );
        let Some(said) = in_shell(&home, &["zsh", "-f", "-c"], &script) else { return };
        assert!(said.contains(&format!("<{completed}>")), "{typed}: {said}");
    }
}

#[test]
fn the_manual_is_written_where_it_is_wanted() {
    let home = TestDir::new();
    assert_eq!(home.tool("install-manual man", &[]), "");
    let page = home.read("man/man8/pcs.8");
    assert!(page.contains("\\fBconfig checkpoint restore\\fR <number>\n"), "{page}");
    // If `man` is installed, it must render the page without warnings.
    let read = Command::new("man")
        .args(["-l", "man/man8/pcs.8"])
        .current_dir(home.path("."))
        .env("MANPAGER", "cat")
        .output();
    if let Ok(read) = read.filter_missing() {
        assert_eq!(String::from_utf8_lossy(&read.stderr), "");
    }
}

/// An extension trait that treats the output of a stub `man` program as an error.
trait FilterMissing {
    fn filter_missing(self) -> Self;
}

impl FilterMissing for std::io::Result<std::process::Output> {
    fn filter_missing(self) -> Self {
        // Minimal system images replace `man` with a stub, which only prints a notice that the
        // manual pages were removed.
        self.and_then(|output| {
            let printed = String::from_utf8_lossy(&output.stdout).into_owned();
            if output.status.success() && printed.contains("NAME") {
                Ok(output)
            } else {
                Err(std::io::Error::other("no man"))
            }
        })
    }
}

#[test]
fn a_state_is_shown_again_when_it_has_changed() {
    let home = TestDir::new();
    let mut child = home.spawn("status nodes --output-format=json");
    child.wait().unwrap();
    let mut watching = home.spawn("resource status --watch=1");
    let mut lines = BufReader::new(watching.stdout.take().unwrap()).lines();
    assert_eq!(lines.next().unwrap().unwrap(), "NO resources configured");
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1"]);
    assert_eq!(lines.next().unwrap().unwrap(), "");
    assert!(lines.next().unwrap().unwrap().starts_with("  * A\t(ocf:test:Address):"));
    watching.kill().unwrap();
    watching.wait().unwrap();
    assert_eq!(
        home.pcs("status --watch=x"),
        "Error: 'x' is not a valid number of seconds to wait\nexit 1\n"
    );
}

#[test]
fn show_commands_support_json_output() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1",
        "resource group add G A",
    ]);
    let value = |line: &str| -> Value {
        let printed = home.pcs(&format!("{line} --output-format=json"));
        serde_json::from_str(&printed).unwrap_or_else(|error| panic!("{line}: {error}: {printed}"))
    };
    assert_eq!(value("status")["status"]["summary"]["instances"], 1);
    assert_eq!(value("status nodes")["pacemaker"][0]["name"], "ser1");
    assert_eq!(value("status cluster")["summary"]["nodes_configured"], 2);
    assert!(value("resource status")["resources"][0]["id"] == "G");
    assert_eq!(value("resource status G")["resources"].as_array().map(Vec::len), Some(1));
    assert_eq!(value("stonith status")["resources"], Value::Array(Vec::new()));
    assert_eq!(value("resource group list")["groups"]["G"][0], "A");
    assert_eq!(value("resource relations A")["title"], "A");
    assert_eq!(value("resource failcount")["failcounts"], Value::Array(Vec::new()));
    assert_eq!(value("constraint ref A")["constraints"]["A"], Value::Array(Vec::new()));
    let agent: Value =
        serde_json::from_str(&home.host("resource describe ocf:test:Address --output-format=json"))
            .unwrap();
    assert_eq!(agent["parameters"][0]["name"], "ip");
    assert_eq!(agent["actions"][2]["interval"], "10s");
    let agents: Value =
        serde_json::from_str(&home.host("resource list test: --output-format=json")).unwrap();
    assert_eq!(agents["agents"][0]["description"], "An address");
    for line in ["resource standards", "resource providers", "resource agents ocf:test"] {
        let printed = home.host(&format!("{line} --output-format=json"));
        assert!(serde_json::from_str::<Value>(&printed).is_ok(), "{line}: {printed}");
    }
    assert_eq!(
        home.pcs("status --output-format=yaml"),
        "Error: Unknown value 'yaml' for '--output-format' option. Supported values are: 'json', 'text'\nexit 1\n"
    );
}
