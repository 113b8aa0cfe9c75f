//! Runs a simulation with injected events and collects its output and the resulting CIB.

use std::path::Path;
use std::process::Command;

use cib::Element;

/// The `prlimit` option that limits the CPU time of one `crm_simulate` run.
const CPU_SECONDS: &str = "--cpu=5";

/// The comparable output of one simulation.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Simulated {
    /// The output lines, without the transition summary, whose wording depends on the version.
    output_lines: Vec<String>,
    /// The saved status section, one element per line.
    status: Vec<String>,
    /// The CIB that the scheduler received. `output` is the CIB after the simulation.
    pub(crate) input: String,
    pub(crate) output: String,
}

/// Simulates `events` on a CIB with a `crm_simulate`-compatible program.
pub(crate) fn of(
    program: &[String],
    directory: &Path,
    document: &str,
    events: &[String],
) -> Result<Simulated, String> {
    let file = |name: &str| directory.join(name);
    let (from, input, output) = (file("before.xml"), file("input.xml"), file("after.xml"));
    std::fs::write(&from, document).map_err(|error| error.to_string())?;
    let mut command = Command::new("prlimit");
    command
        .arg(CPU_SECONDS)
        .args(program)
        .args(["-x", "before.xml", "-I", "input.xml", "-O", "after.xml", "-S"])
        .args(events);
    let ran = crate::outcome::isolate(&mut command, directory)
        .output()
        .map_err(|error| format!("{}: {error}", program[0]))?;
    if !ran.status.success() {
        let errors = String::from_utf8_lossy(&ran.stderr);
        let last = errors.lines().last().unwrap_or_default();
        return Err(format!("{} ends with {}: {last}", program[0], ran.status));
    }
    let read = |path: &Path| std::fs::read_to_string(path).map_err(|error| error.to_string());
    let (input, output) = (read(&input)?, read(&output)?);
    let parse_saved_cib = cib::parse(&output).map_err(|error| error.to_string())?;
    let mut status = Vec::new();
    if let Some(element) = parse_saved_cib.child("status") {
        flatten(element, "", &mut status);
    }
    Ok(Simulated {
        output_lines: output_lines(&String::from_utf8_lossy(&ran.stdout)),
        status,
        input,
        output,
    })
}

/// Parses a CIB saved by a simulation and removes Pacemaker's internal additions.
///
/// These are the markers of expired failures, and the implicit connection resources of guest nodes,
/// which would be duplicated on the next run.
pub(crate) fn parse_saved_cib(text: &str) -> Result<Element, cib::ParseError> {
    fn unmark(element: &mut Element) {
        if element.get("op-restart-digest") == Some("calculated-failure-timeout") {
            element.unset("op-restart-digest");
        }
        element.children_mut().for_each(unmark);
    }
    let mut document = cib::parse(text)?;
    if let Some(resources) = document.at_mut(&["configuration", "resources"]) {
        let is_implied = |part: &Element| part.get("name") == Some("internal_rsc");
        resources.retain_children(|resource| !resource.descendants().any(is_implied));
    }
    document.child_mut("status").into_iter().for_each(unmark);
    Ok(document)
}

/// Returns the output lines without the transition summary, action numbers and timestamps.
fn output_lines(text: &str) -> Vec<String> {
    let mut planned = false;
    let mut all = Vec::new();
    for line in text.lines() {
        planned = match line {
            "Transition Summary:" => true,
            "" => false,
            _ => planned,
        };
        if planned {
            continue;
        }
        let line = match (line.split_once("=1"), line.split_once("action ")) {
            (Some((name, _)), _) if line.contains("Injecting attribute last-failure-") => {
                name.to_owned()
            }
            (_, Some((start, rest))) if line.contains("Pretending action ") => {
                let rest = rest.split_once(' ').map_or("", |(_, rest)| rest);
                format!("{start}action {rest}")
            }
            // Pacemaker 2.1.5 prints `unmanaged` instead of `maintenance`, and lists that flag
            // first for a collective resource. For an example, see `disabled, maintenance` in the
            // test case `rsc-maintenance`.
            _ if line.contains("):\t") || line.ends_with("):") => {
                let line = line.trim_end().replace("maintenance", "unmanaged");
                line.replace("unmanaged, disabled", "disabled, unmanaged")
            }
            _ => line.trim_end().to_owned(),
        };
        all.push(line);
    }
    all
}

/// The history attributes that depend on the time or the version. Pacemaker 2.1.5 does not write
/// `on_node`.
const VOLATILE_ATTRIBUTES: [&str; 5] =
    ["crm_feature_set", "transition-key", "transition-magic", "last-rc-change", "on_node"];

/// Internal attributes that Pacemaker 3.0.0 leaves in an injected history entry.
const INTERNAL_ATTRIBUTES: [&str; 2] = ["uname", "rsc-id"];

fn flatten(element: &Element, path: &str, out: &mut Vec<String>) {
    let result = element.name() == "lrm_rsc_op";
    let mut attributes: Vec<String> = element
        .attributes()
        .filter(|(name, _)| {
            !(VOLATILE_ATTRIBUTES.contains(name) || result && INTERNAL_ATTRIBUTES.contains(name))
        })
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    attributes.sort();
    let name = element.get("name").unwrap_or_default();
    if name.starts_with("last-failure-") {
        attributes.retain(|attribute| !attribute.starts_with("value="));
    }
    let path = format!("{path}/{}", element.name());
    out.push(format!("{path} {}", attributes.join(" ")));
    for child in element.children() {
        flatten(child, &path, out);
    }
}

impl Simulated {
    /// Removes the parts of fail counts that differ between versions.
    ///
    /// Pacemaker 2.1.5 counts every injected failure as 1, even a failed start or stop, which the
    /// controller counts as `INFINITY`. Pacemaker 3.0 gives the fail counts of all nodes the same
    /// id, which is invalid in a CIB.
    pub(crate) fn remove_fail_counts(&mut self, newer: bool) {
        let counts =
            |line: &String| ["fail-count-", "last-failure-"].iter().any(|it| line.contains(it));
        if !newer {
            self.output_lines
                .retain(|line| !line.contains("Injecting attribute ") || !counts(line));
            self.status.retain(|line| !line.contains("/nvpair ") || !counts(line));
            return;
        }
        for line in self.status.iter_mut().filter(|line| line.contains("/nvpair ") && counts(line))
        {
            let words = line.split(' ').filter(|word| !word.starts_with("id="));
            *line = words.collect::<Vec<_>>().join(" ");
        }
    }

    /// Returns a diff of two simulations, or `None` if they match. `-` marks Pacemaker's lines
    /// (`self`) and `+` marks Systole's.
    pub(crate) fn difference(&mut self, ours: &mut Self) -> Option<String> {
        crate::listing::remove_allowed(&mut self.output_lines, &mut ours.output_lines);
        let mut out = String::new();
        for (what, theirs, ours) in [
            ("said", &self.output_lines, &ours.output_lines),
            ("stored", &self.status, &ours.status),
        ] {
            if theirs == ours {
                continue;
            }
            out.push_str(&format!("{what}\n"));
            let before = out.len();
            for (sign, from, other) in [('-', theirs, ours), ('+', ours, theirs)] {
                for line in from.iter().filter(|line| !other.contains(line)) {
                    out.push_str(&format!("  {sign} {line}\n"));
                }
            }
            if out.len() == before {
                let first = theirs.iter().zip(ours).find(|(theirs, ours)| theirs != ours);
                let lines = first.map(|(theirs, ours)| format!("  - {theirs}\n  + {ours}\n"));
                out.push_str(&format!(
                    "  (in another order, from here)\n{}",
                    lines.unwrap_or_default()
                ));
            }
        }
        (!out.is_empty()).then_some(out)
    }
}
