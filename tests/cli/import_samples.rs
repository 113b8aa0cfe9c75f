//! Tests that `pcs import --apply` gives the same configuration as running the commands that
//! `pcs import` prints, for each directory in `manage/import/tests/samples`.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use import::{Facts, Source};

use crate::home::TestDir;

/// The nodes that the samples configure or fence.
const NODES: [&str; 7] = ["alice", "bob", "n1", "n2", "n4", "ser1", "ser2"];

/// Shell functions that run the `pcs` and `cibadmin` commands printed by `pcs import` on `cib.xml`.
/// The agents of the samples are not installed, so a refused `pcs` command is repeated with
/// `--force`.
const FUNCTIONS: &str = r#"
pcs() { "$program" pcs -f cib.xml "$@" 2>/dev/null || "$program" pcs -f cib.xml "$@" --force || echo "FAILED: $*"; }
cibadmin() { CIB_file=cib.xml "$program" cibadmin "$@" || echo "FAILED: $*"; }
"#;

fn list(directory: &Path) -> BTreeSet<PathBuf> {
    let entries = std::fs::read_dir(directory).expect("the samples are in the repository");
    entries.map(|entry| entry.expect("an entry").path()).collect()
}

fn name_of(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).expect("a file name")
}

/// Copies the files of a sample to a new test directory. Returns the directory, the arguments for
/// `pcs import`, and the copied files.
fn prepare(sample: &Path) -> (TestDir, String, Vec<Source>) {
    let home = TestDir::new();
    let mut document = cib::edit::empty();
    let nodes = document.child_or_insert("configuration").child_or_insert("nodes");
    for name in NODES {
        nodes.push(cib::Element::new("node").with("id", name).with("uname", name));
    }
    home.set_cib(&document.to_xml());
    let (mut arguments, mut sources) = (String::new(), Vec::new());
    for path in list(sample).iter().filter(|path| name_of(path) != "expected.txt") {
        let bytes = std::fs::read(path).expect("a sample can be read");
        if name_of(path) == "names" {
            // Each node is named by its address, so that no name has to be resolved.
            let text = String::from_utf8(bytes).expect("text");
            for (address, _) in text.lines().filter_map(|line| line.split_once(' ')) {
                write!(arguments, " {address}={address}").expect("a string grows");
            }
            continue;
        }
        let (node, file) = name_of(path).split_once('=').unwrap_or(("", name_of(path)));
        let name = format!("old-{node}/{file}");
        std::fs::create_dir_all(home.path(&format!("old-{node}"))).expect("a directory");
        std::fs::write(home.path(&name), &bytes).expect("a copy");
        let node = (!node.is_empty()).then(|| node.to_owned());
        let prefix = node.as_ref().map(|node| format!("{node}=")).unwrap_or_default();
        write!(arguments, " {prefix}{name}").expect("a string grows");
        sources.push(Source { name, node, bytes });
    }
    (home, arguments, sources)
}

/// Returns shell variable assignments for the secrets that the commands printed by `pcs import`
/// refer to.
fn secrets(sources: &[Source]) -> String {
    let mut text = String::new();
    for planned in import::import(sources, &Facts::default()).steps {
        for (name, value) in &planned.command_line().secrets() {
            writeln!(text, "{name}='{}'", value.replace('\'', r"'\''")).expect("a string grows");
        }
    }
    text
}

/// Checks, for each sample of `format`, that applying the import directly and running its printed
/// commands give the same configuration. Returns the number of commands that ran.
fn compare(format: &str) -> usize {
    let samples = list(&Path::new(env!("CARGO_MANIFEST_DIR")).join("manage/import/tests/samples"));
    let mut count = 0;
    for sample in samples.iter().filter(|sample| name_of(sample).starts_with(format)) {
        let name = name_of(sample);
        let (by_commands, arguments, sources) = prepare(sample);
        let printed = by_commands.pcs(&format!("import {arguments} --force"));
        let forms_cluster =
            |line: &&str| line.starts_with("pcs host ") || line.starts_with("pcs cluster ");
        let commands: Vec<&str> = printed
            .lines()
            .filter(|line| line.starts_with("pcs ") || line.starts_with("cibadmin "))
            .filter(|line| !forms_cluster(line))
            .collect();
        count += commands.len();
        let (program, secrets) = (crate::program::path(), secrets(&sources));
        let script = format!("program='{program}'\n{FUNCTIONS}{secrets}{}\n", commands.join("\n"));
        by_commands.write("commands", &script);
        let output = by_commands.shell("export SYSTOLE_ROOT=$PWD; . ./commands; echo finished");
        assert!(output.contains("finished") && !output.contains("FAILED"), "{name}: {output}");

        let (by_steps, ..) = prepare(sample);
        let output = by_steps.pcs(&format!("import {arguments} --apply --force"));
        let summary = format!("Configured by {} commands", commands.len());
        assert!(output.starts_with(&summary), "{name}: {summary}: {output}");
        assert_eq!(configuration(&by_steps), configuration(&by_commands), "{name}");
    }
    count
}

fn configuration(home: &TestDir) -> String {
    let document = cib::parse(&home.document()).expect("a CIB");
    document.child("configuration").expect("a configuration").to_xml()
}

#[test]
fn commands_and_steps_agree_for_crmsh() {
    assert!(compare("crmsh") > 80);
}

#[test]
fn commands_and_steps_agree_for_heartbeat() {
    assert!(compare("heartbeat") > 50);
}

#[test]
fn commands_and_steps_agree_for_keepalived() {
    assert!(compare("keepalived") > 100);
}

#[test]
fn commands_and_steps_agree_for_ldirectord() {
    assert!(compare("ldirectord") > 20);
}

#[test]
fn commands_and_steps_agree_for_piranha() {
    assert!(compare("piranha") > 30);
}
