//! The parts of a scheduler's output that can be compared across versions.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// The comparable output of one scheduler run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// The lines of the DOT graph, including blocked actions.
    dot: BTreeSet<String>,
    /// The scores, without the names of the functions that printed them.
    scores: BTreeSet<String>,
    /// The lines that `crm_simulate` prints for the actions it executes, sorted.
    steps: Vec<String>,
    /// `true` if the transition cannot run to completion.
    pub(crate) stuck: bool,
    /// The attributes that the graph passes to the agent of each action, including notification
    /// data.
    details: BTreeSet<String>,
}

/// An ordering between two actions, identified by their names in the DOT graph.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Edge {
    pub(crate) first: String,
    pub(crate) then: String,
    line: String,
}

/// The `prlimit` option that limits the CPU time of one `crm_simulate` run. Some version
/// comparisons make Pacemaker 2.1.5 loop forever.
const CPU_SECONDS: &str = "--cpu=5";

/// The message printed for a transition that cannot run to completion.
const INVALID_TRANSITION_MESSAGE: &str = "An invalid transition was produced";

/// Sets the working directory and environment of `command` so that the host's settings do not
/// affect it.
pub(crate) fn isolate<'a>(command: &'a mut Command, directory: &Path) -> &'a mut Command {
    command
        .current_dir(directory)
        .env_remove("CIB_file")
        .env("CIB_shadow_dir", directory)
        // Some Pacemaker versions write a temporary file for each digest mismatch.
        .env("TMPDIR", directory)
        .env("LC_ALL", "C")
        .env("TZ", "UTC")
}

/// Runs a `crm_simulate`-compatible program on a CIB and parses its output.
pub(crate) fn of(program: &[String], directory: &Path, document: &str) -> Result<Outcome, String> {
    let file = |name: &str| directory.join(name);
    let (input, dot, graph) = (file("cib.xml"), file("dot"), file("graph.xml"));
    std::fs::write(&input, document).map_err(|error| error.to_string())?;
    let mut command = Command::new("prlimit");
    command
        .arg(CPU_SECONDS)
        .args(program)
        // Use relative paths, because the directory has a different path inside a `chroot`.
        .args(["-x", "cib.xml", "-D", "dot", "-G", "graph.xml", "-S", "-s"]);
    let output = isolate(&mut command, directory)
        .output()
        .map_err(|error| format!("{}: {error}", program[0]))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    // An ordering cycle prevents the transition from completing, which is a valid outcome here.
    let stuck =
        text.contains(INVALID_TRANSITION_MESSAGE) || errors.contains(INVALID_TRANSITION_MESSAGE);
    if !output.status.success() && !stuck {
        let last = errors.lines().last().unwrap_or_default();
        return Err(format!("{} ends with {}: {last}", program[0], output.status));
    }
    let read = |path: &Path| std::fs::read_to_string(path).map_err(|error| error.to_string());
    let (dot, graph) = (read(&dot)?, read(&graph)?);
    let graph = cib::parse(&graph).map_err(|error| error.to_string())?;
    Ok(Outcome {
        dot: dot.lines().map(normalize_whitespace).filter(|line| !line.is_empty()).collect(),
        scores: text.lines().filter(|line| line.contains(" score on ")).filter_map(score).collect(),
        steps: steps(&text),
        stuck,
        details: details(&graph),
    })
}

/// Collects the attributes of each action in the transition graph.
///
/// Priorities are ignored, because Pacemaker 2.1.5 uses an instance's promotion score as its
/// priority.
fn details(graph: &cib::Element) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for synapse in graph.children_named("synapse") {
        let sets = synapse.children_named("action_set");
        for action in sets.flat_map(cib::Element::children) {
            let part = |name: &str| action.get(name).unwrap_or_default();
            let of = format!("{} {}", part("operation_key"), part("on_node"));
            for child in action.children() {
                // Ignore `crm_feature_set`, which newer versions pass on in another way.
                let attributes = child.attributes().filter(|(name, _)| *name != "crm_feature_set");
                // Pacemaker 3.0.2 sets `on-fail` on a history deletion, but 2.1.5 does not (see the
                // case `shutdown-lock-expiration`).
                let is_deletion = part("operation") == "lrm_delete";
                for (name, value) in
                    attributes.filter(|(name, _)| !is_deletion || *name != "CRM_meta_on_fail")
                {
                    all.insert(format!("{of}: {name}={value}"));
                }
            }
        }
    }
    all
}

/// Trims `line` and collapses each run of whitespace to one space.
fn normalize_whitespace(line: &str) -> String {
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Normalizes a line of the score listing by removing the function name, if any.
///
/// Returns `None` for the promotion score of an unassigned instance, which each version prints
/// differently.
fn score(line: &str) -> Option<String> {
    if line.contains(" promotion score ") {
        let line = normalize_whitespace(line.trim_start().trim_start_matches("* "));
        return Some(line).filter(|line| !line.contains(" on none:"));
    }
    let (_, rest) = line.split_once(": ")?;
    Some(normalize_whitespace(rest).replace(" allocation score", " score"))
}

/// Returns the lines for executed actions in the output of `crm_simulate`, sorted. Headings and
/// bullets are optional, because Pacemaker 2.1.5 omits them when it prints scores.
fn steps(text: &str) -> Vec<String> {
    let kinds = ["Resource action: ", "Pseudo action: ", "Cluster action: ", "Fencing "];
    let mut steps: Vec<String> = text
        .lines()
        .map(|line| normalize_whitespace(line).trim_start_matches("* ").to_owned())
        .filter(|line| kinds.iter().any(|kind| line.starts_with(kind)))
        // Keep a line that starts with `Fencing` only if it is a fencing action, because a resource
        // may have that name too.
        .filter(|line| {
            !line.starts_with("Fencing ") || line.ends_with(')') && !line.contains("(stonith:")
        })
        .collect();
    steps.sort();
    steps
}

impl Outcome {
    /// Returns the orderings in the DOT graph.
    pub(crate) fn edges(&self) -> impl Iterator<Item = Edge> + '_ {
        self.dot.iter().filter_map(|line| {
            let mut names = line.split('"').skip(1).step_by(2);
            let (first, then) = (names.next()?, names.next()?);
            let line = line.clone();
            Some(Edge { first: first.to_owned(), then: then.to_owned(), line })
        })
    }

    /// Removes the score lines that match the predicate.
    pub(crate) fn drop_scores(&mut self, some: impl Fn(&str) -> bool) {
        self.scores.retain(|line| !some(line));
    }

    pub(crate) fn drop_edge(&mut self, edge: &Edge) {
        self.dot.remove(&edge.line);
    }

    pub(crate) fn without_scores(self) -> Self {
        Self { scores: BTreeSet::new(), ..self }
    }

    /// Removes the attributes that are passed to agents.
    pub(crate) fn without_details(self) -> Self {
        Self { details: BTreeSet::new(), ..self }
    }

    /// Returns a diff of two scheduler results. `-` marks Pacemaker's lines (`self`) and `+` marks
    /// Systole's.
    pub(crate) fn difference(&self, ours: &Self) -> String {
        let mut out = String::new();
        if self.stuck != ours.stuck {
            let who = if ours.stuck { "+ ours" } else { "- the other" };
            out.push_str(&format!("  {who} can't be carried out\n"));
        }
        let mut compare = |what: &str, theirs: &[&String], ours: &[&String]| {
            let lines = |sign: char, from: &[&String], other: &[&String]| -> String {
                let missing = from.iter().filter(|line| !other.contains(line));
                missing.map(|line| format!("  {sign} {line}\n")).collect()
            };
            let found = lines('-', theirs, ours) + &lines('+', ours, theirs);
            if !found.is_empty() {
                out.push_str(&format!("{what}\n{found}"));
            }
        };
        let all = |set: &BTreeSet<String>| -> Vec<String> { set.iter().cloned().collect() };
        let (theirs_dot, ours_dot) = (all(&self.dot), all(&ours.dot));
        let (theirs_scores, ours_scores) = (all(&self.scores), all(&ours.scores));
        let (theirs_details, ours_details) = (all(&self.details), all(&ours.details));
        for (what, theirs, ours) in [
            ("scores", &theirs_scores, &ours_scores),
            ("steps", &self.steps, &ours.steps),
            ("graph", &theirs_dot, &ours_dot),
            ("details", &theirs_details, &ours_details),
        ] {
            let (theirs, ours): (Vec<_>, Vec<_>) = (theirs.iter().collect(), ours.iter().collect());
            compare(what, &theirs, &ours);
        }
        out
    }
}
