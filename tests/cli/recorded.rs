//! Snapshot tests whose output, exit status and file changes match pcs 0.12 with Pacemaker 3.0.
//! Each block in `recorded/*.txt` starts with `$`, the input files and the command.
//!
//! After an intended change, update the snapshots with `BLESS=1 cargo test --test cli recorded` and
//! review them before committing. To add a command, write its first line, compare it with the
//! original pcs (`tests/compare/pcs`), and run with `BLESS=1`.

use std::path::Path;

use crate::home::TestDir;

/// Returns the directory with the snapshots and their input files.
fn folder() -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/recorded")
}

/// Normalizes a file for comparison. A CIB yields one line per element with sorted attributes, and
/// any other file yields its trimmed lines.
fn lines(text: &str) -> Vec<String> {
    let Ok(document) = cib::parse(text) else {
        return text.lines().map(|line| line.trim().to_owned()).filter(|l| !l.is_empty()).collect();
    };
    let describe = |element: &cib::Element| {
        let mut attributes: Vec<String> =
            element.attributes().map(|(name, value)| format!(" {name}={value:?}")).collect();
        attributes.sort();
        format!("<{}{}>", element.name(), attributes.concat())
    };
    let configuration = document.child("configuration");
    configuration.into_iter().flat_map(cib::Element::descendants).map(describe).collect()
}

/// Returns the lines of `text` that are not in `other`, each prefixed with `mark`.
fn lines_only_in(text: &str, other: &str, mark: char) -> String {
    let mut known = lines(other);
    let mut left = String::new();
    for line in lines(text) {
        match known.iter().position(|other| *other == line) {
            Some(at) => drop(known.swap_remove(at)),
            None => left.push_str(&format!("{mark} {line}\n")),
        }
    }
    left
}

/// Runs a command on fresh copies of its input files. Returns its output and the file changes.
fn result(first: &str) -> String {
    let home = TestDir::new();
    let (files, command) = first.split_once(" | ").expect("files, a bar and a command");
    let mut line = String::new();
    for name in files.split_whitespace().filter(|name| *name != "-") {
        // Skip an input file that does not exist. The command is expected to create it.
        if let Ok(text) = std::fs::read_to_string(folder().join(name)) {
            home.write(name, &text);
        }
        let option = if name.ends_with(".xml") { "-f" } else { "--corosync_conf" };
        line.push_str(&format!("{option} {name} "));
    }
    home.write("var/lib/pcsd/known-hosts", include_str!("recorded/known-hosts"));
    let mut text = home.pcs_without_file(&format!("{line}{command}"));
    for name in files.split_whitespace().filter(|name| home.exists(name)) {
        let before = std::fs::read_to_string(folder().join(name)).unwrap_or_default();
        let after = home.read(name);
        text.push_str(&lines_only_in(&before, &after, '-'));
        text.push_str(&lines_only_in(&after, &before, '+'));
    }
    text
}

fn compare(name: &str) {
    let path = folder().join(name);
    let expected = std::fs::read_to_string(&path).expect("recorded results");
    let commands = expected.lines().filter_map(|line| line.strip_prefix("$ "));
    let found: String = commands.map(|first| format!("$ {first}\n{}\n", result(first))).collect();
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(&path, found).expect("a written file");
        return;
    }
    for (found, expected) in found.split("\n$ ").zip(expected.split("\n$ ")) {
        assert_eq!(found, expected, "{name}");
    }
    assert_eq!(found.len(), expected.len(), "{name}");
}

#[test]
fn remote_and_guest_nodes() {
    compare("remote.txt");
}

#[test]
fn fence_devices() {
    compare("stonith.txt");
}

#[test]
fn constraints_and_tags() {
    compare("constraint.txt");
}

#[test]
fn groups_clones_and_defaults() {
    compare("group.txt");
}

#[test]
fn files_of_corosync() {
    compare("corosync.txt");
}

#[test]
fn states_and_questions() {
    compare("status.txt");
}

#[test]
fn all_that_is_configured() {
    compare("configuration.txt");
}

#[test]
fn the_order_of_messages_and_writes_matches_the_recording() {
    compare("order.txt");
}
