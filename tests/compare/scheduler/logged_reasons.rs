//! Scans the trace log of the installed Pacemaker's `crm_simulate` for behavior that later
//! Pacemaker versions have changed. If any is found, its plan is not compared with ours.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// Runs Pacemaker's `crm_simulate` (`oracle`) on a CIB with tracing. Describes any behavior in the
/// trace that later Pacemaker versions have changed.
pub(crate) fn changed_since(
    oracle: &str,
    directory: &Path,
    document: &str,
) -> Option<&'static str> {
    let input = directory.join("told.xml");
    std::fs::write(&input, document).ok()?;
    let mut command = Command::new(oracle);
    command.arg("-x").arg(&input).args(["-S", "-VVVVVV"]);
    let output = crate::outcome::isolate(&mut command, directory).output().ok()?;
    let text = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
    if keeps_stale_scores(&text) {
        return Some("an instance that can't stay is asked again with its scores as they were");
    }
    if optional_first(&text) {
        return Some("of a resource's colocations the mandatory ones are looked at first");
    }
    if uses_partial_colocations(&text) {
        return Some("all colocations of a clone, and with it, bear on its instances");
    }
    if anti_colocates_other_roles(&text, document) {
        return Some("keeping apart from a role is about the instances that have it");
    }
    if with_this_late(&text) {
        return Some("mandatory colocations come before optional ones, whichever side it is on");
    }
    if attenuates_once(&text) {
        return Some("along a chain of colocations every link attenuates the scores");
    }
    if primary_blocks_dependent(&text) {
        return Some("what is avoided makes room for what can be on one node only");
    }
    None
}

/// Detects a clone instance that received only some of its clone's colocations.
///
/// Before 2.1.6, if there was an instance for every node, instances got only negative colocations
/// and mandatory ones in which the clone is the dependent (`bug-lf-2153`,
/// `clone-fail-block-colocation`).
fn uses_partial_colocations(text: &str) -> bool {
    let mut left_out: BTreeSet<&str> = BTreeSet::new();
    for line in text.lines().filter_map(|line| trace_message(line, "pcmk__new_colocation")) {
        let Some((dependent, rest)) = line.split_once(" ==> ") else { continue };
        let Some((primary, rest)) = rest.split_once(" (") else { continue };
        let score = rest.trim_end_matches(')').rsplit(' ').next();
        let score = score.and_then(|score| score.parse::<i32>().ok()).unwrap_or_default();
        if score > 0 {
            left_out.insert(primary);
        }
        if score > 0 && score < 1_000_000 {
            left_out.insert(dependent);
        }
    }
    let mut clone = "";
    text.lines().any(|line| {
        if let Some(spread) = trace_message(line, "distribute_children") {
            // The line has the form "Allocating up to 2 k instances to …".
            if spread.starts_with("Allocating up to ") {
                clone = spread.split(' ').nth(4).unwrap_or_default();
            }
        }
        trace_message(line, "allocate_instance")
            .is_some_and(|line| line.contains("using some parent"))
            && left_out.contains(clone)
    })
}

/// Detects an anti-colocation with a role. Older versions also applied it to instances without that
/// role (`bundle-promoted-anticolocation-1`).
fn anti_colocates_other_roles(text: &str, document: &str) -> bool {
    text.lines().filter_map(|line| trace_message(line, "pcmk__primitive_apply_coloc_score")).any(
        |line| {
            let Some((_, rest)) = line.split_once(" (") else { return false };
            let constraint = rest.split(',').next().unwrap_or_default();
            line.starts_with("Anti-colocating ")
                && document.lines().any(|line| {
                    line.contains(&format!("<rsc_colocation id=\"{constraint}\""))
                        && line.contains("rsc-role=")
                })
        },
    )
}

/// Detects an optional "this with" colocation that was applied before a mandatory "with this" one.
/// Newer versions apply all mandatory colocations first (`pipeline.md`, "Assign").
fn with_this_late(text: &str) -> bool {
    let mut optional: BTreeSet<&str> = BTreeSet::new();
    let mut target = "";
    text.lines().any(|line| {
        if let Some((resource, rest)) = trace_message(line, "apply_this_with")
            .and_then(|words| words.split_once(": Assigning "))
        {
            let mandatory = rest.contains("(score=1000000 ") || rest.contains("(score=-1000000 ");
            if !mandatory {
                optional.insert(resource);
            }
        }
        if let Some(words) = trace_message(line, "apply_with_this") {
            target = words.split_once(": Incorporating ").map_or("", |(resource, _)| resource);
        }
        // Check only the first merge of scores after a "with this" colocation. Later merges belong
        // to indirect dependents.
        merge_factor(line).is_some_and(|factor| {
            let late = factor.abs() >= 1.0 && optional.contains(target);
            target = "";
            late
        })
    })
}

/// Detects, in Pacemaker's trace log, a colocation chain in which the scores of an indirect
/// dependent were scaled down by only one colocation's factor (Pacemaker's test case
/// `coloc-dependee-should-stay`).
fn attenuates_once(text: &str) -> bool {
    let (mut linked, mut attenuated) = (false, false);
    text.lines().any(|line| {
        if let Some(words) = trace_message(line, "pcmk__add_colocated_node_scores") {
            linked |= words.starts_with("Optionally merging ");
        }
        let Some(factor) = merge_factor(line) else { return false };
        if linked && attenuated {
            return true;
        }
        attenuated = factor.abs() < 1.0;
        linked = false;
        false
    })
}

/// Returns the attenuation factor from a trace line about merging colocated scores.
fn merge_factor(line: &str) -> Option<f64> {
    let words = trace_message(line, "init_nongroup_colocated_nodes")?;
    words.rsplit_once(" (at ")?.1.strip_suffix(')')?.parse().ok()
}

/// Detects a primary that stayed on its node, although that was the only possible node for a
/// dependent that must avoid the primary (`group-anticolocation`).
fn primary_blocks_dependent(text: &str) -> bool {
    let places = text.lines().filter_map(|line| line.split_once(" allocation score on "));
    let nodes: BTreeSet<&str> =
        places.filter_map(|(_, rest)| rest.split_once(':')).map(|(node, _)| node).collect();
    let mut filtered = 0;
    text.lines().any(|line| {
        if trace_message(line, "init_nongroup_colocated_nodes").is_some() {
            filtered = 0;
        }
        if line.contains("(double negative disallowed)") {
            filtered += 1;
        }
        filtered > 0 && filtered + 1 >= nodes.len()
    })
}

/// Returns the message of a trace line if `function` logged it.
fn trace_message<'a>(line: &'a str, function: &str) -> Option<&'a str> {
    let rest = line.strip_prefix('(')?.strip_prefix(function)?.strip_prefix(") \t")?;
    rest.split_once(": ").map(|(_level, words)| words)
}

/// Detects a clone instance that could not keep its node and was then assigned again with the stale
/// scores of that first attempt. Since 2.1.7, Pacemaker restores the scores and reserves the
/// preferred node for another instance (`clone-recover-no-shuffle-*`).
fn keeps_stale_scores(text: &str) -> bool {
    text.lines().any(|line| line.contains(" Not pre-allocating "))
}

/// Detects an optional colocation that was applied before a mandatory one. Older versions prepended
/// the colocations of a clone or bundle to those of its instances.
fn optional_first(text: &str) -> bool {
    let mut optional: BTreeSet<&str> = BTreeSet::new();
    for line in text.lines() {
        let Some((_, rest)) = line.split_once(") \ttrace: ") else { continue };
        let Some((resource, rest)) = rest.split_once(": Assigning colocation ") else { continue };
        let mandatory = rest.contains("(score=1000000 ") || rest.contains("(score=-1000000 ");
        if !mandatory {
            optional.insert(resource);
        } else if optional.contains(resource) {
            return true;
        }
    }
    false
}
