//! Captures the outcome of a command: its exit status, its output and the resulting file.

use std::path::Path;
use std::process::{Command, Stdio};

use cib::Element;

/// The normalized outcome of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// The exit status.
    pub(crate) code: i32,
    pub(crate) stderr: Vec<String>,
    pub(crate) stdout: Vec<String>,
    /// The resulting file, normalized so that equivalent files have equal lines.
    pub(crate) file: Vec<String>,
}

impl Outcome {
    /// Returns `true` if both outcomes have the same exit status and file.
    pub(crate) fn has_result_of(&self, other: &Self) -> bool {
        self.code == other.code && self.file == other.file
    }
}

/// The elements whose children may appear in any order.
const UNORDERED: [&str; 13] = [
    "acls",
    "alerts",
    "cluster_property_set",
    "constraints",
    "crm_config",
    "fencing-topology",
    "instance_attributes",
    "meta_attributes",
    "nodes",
    "operations",
    "rsc_defaults",
    "tags",
    "utilization",
];

/// The `<cib>` attributes that can change without a change to the configuration.
const COUNTERS: [&str; 7] = [
    "admin_epoch",
    "cib-last-written",
    "crm_feature_set",
    "epoch",
    "num_updates",
    "update-origin",
    "validate-with",
];

fn canonical(element: &Element) -> Vec<String> {
    let mut attributes: Vec<String> = element
        .attributes()
        .filter(|(key, _)| element.name() != "cib" || !COUNTERS.contains(key))
        .map(|(key, value)| format!(" {key}=\"{value}\""))
        .collect();
    attributes.sort();
    let mut children: Vec<Vec<String>> = element.children().map(canonical).collect();
    if UNORDERED.contains(&element.name()) {
        children.sort();
    }
    let mut lines = vec![format!("<{}{}>", element.name(), attributes.concat())];
    lines.extend(children.into_iter().flatten().map(|line| format!(" {line}")));
    lines
}

fn file(path: &Path) -> Vec<String> {
    let Ok(text) = std::fs::read_to_string(path) else { return Vec::new() };
    match cib::parse(&text) {
        Ok(document) => canonical(&document),
        Err(_) => text
            .lines()
            .map(|line| line.split("cluster_uuid:").next().unwrap_or(line).to_owned())
            .collect(),
    }
}

/// Splits output into normalized lines. Replaces the file's path, and drops everything after a
/// usage heading or a CIB update error.
fn tidy(text: &[u8], path: &Path) -> Vec<String> {
    let mut text = String::from_utf8_lossy(text).replace(&*path.to_string_lossy(), "FILE");
    // The reference pcs may have its agents in a different directory.
    if let Ok(root) = std::env::var("OCF_ROOT") {
        text = text.replace(&root, "/usr/lib/ocf");
    }
    let mut lines = Vec::new();
    for line in text.lines().map(str::trim_end).filter(|line| !line.is_empty()) {
        // Remove times that depend on when the command ran.
        let line = match line.split_once("will take effect until: ") {
            Some((before, _)) => before,
            None => line,
        };
        // Remove the timestamp from an agent's error message.
        let line = match line.split_once(" ERROR: ") {
            Some((_, complaint)) => complaint,
            None => line,
        };
        // Cut off the file name in this error of the `Dummy` agent, because the name contains a
        // PID.
        let line = line.split_once("cannot touch ").map_or(line, |(before, _)| before);
        lines.push(line.to_owned());
        if line.starts_with("Usage: pcs ") || line == "Error: Unable to update cib" {
            break;
        }
        // Reduce a Python traceback to a fixed marker.
        if line.starts_with("Traceback ") {
            lines.pop();
            lines.push("(broke down)".to_owned());
            break;
        }
    }
    lines
}

/// Runs a program and captures its outcome, including the resulting file at `path`.
pub(crate) fn of(
    program: &[&str],
    words: &[String],
    path: &Path,
    environment: &[(&str, &Path)],
) -> Result<Outcome, String> {
    let (first, others) = program.split_first().ok_or("no program")?;
    let done = Command::new(first)
        .args(others)
        .args(words)
        .env_clear()
        .env("LC_ALL", "C")
        .envs(std::env::var_os("OCF_ROOT").map(|root| ("OCF_ROOT", root)))
        .envs(environment.iter().copied())
        .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
        .env("PCS.SETTINGS.corosync_conf_file", "/nonexistent/corosync.conf")
        .stdin(Stdio::null())
        .current_dir(path.parent().unwrap_or(path))
        .output()
        .map_err(|error| format!("{first}: {error}"))?;
    Ok(Outcome {
        code: done.status.code().unwrap_or(-1),
        stderr: tidy(&done.stderr, path),
        stdout: tidy(&done.stdout, path),
        file: file(path),
    })
}
