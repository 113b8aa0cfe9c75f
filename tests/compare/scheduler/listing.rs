//! Filters out differences in the resource lists of `crm_simulate` that are due to changes in
//! Pacemaker since 2.1.5.
//!
//! An unmanaged or blocked resource stays on its node when that node goes offline. 2.1.5 and 3.0.0
//! then omit its group, clone or bundle if that is active nowhere else, and list a clone instance
//! as stopped there. 3.0.2 lists both, as we do (`stop-failure-no-fencing`).

use std::collections::BTreeSet;

/// Removes the allowed differences from the resource lists in Pacemaker's `crm_simulate` output
/// (`theirs`) and in ours.
pub(crate) fn remove_allowed(theirs: &mut Vec<String>, ours: &mut Vec<String>) {
    let (mut listed, mut lists) = (Vec::new(), sections(ours).into_iter());
    for theirs in sections(theirs) {
        let Some(ours) = lists.next() else { return };
        listed.push(without_allowed(theirs, ours));
    }
    let (their_lists, our_lists): (Vec<_>, Vec<_>) = listed.into_iter().unzip();
    replace(theirs, their_lists);
    replace(ours, our_lists);
}

/// The lines that a top-level resource and its children take up in the output of `crm_simulate`.
type Block = Vec<String>;

/// One resource list in the output of `crm_simulate`, with the nodes that are online at that point.
struct Section {
    on: BTreeSet<String>,
    blocks: Vec<Block>,
}

const TITLE: &str = "  * Full List of Resources:";
const NONE: &str = "    * No resources";

/// Returns `true` if a line is indented like a list entry.
fn is_inside(line: &str) -> bool {
    line.starts_with("    ")
}

fn sections(report: &[String]) -> Vec<Section> {
    let mut on = BTreeSet::new();
    let mut sections: Vec<Section> = Vec::new();
    let mut inside = false;
    for line in report {
        if line == TITLE {
            inside = true;
            sections.push(Section { on: std::mem::take(&mut on), blocks: Vec::new() });
        } else if !is_inside(line) {
            inside = false;
        } else if !inside {
            on.extend(online_nodes(line));
        } else if let Some(section) = sections.last_mut() {
            match section.blocks.last_mut().filter(|_| line.starts_with("      ")) {
                Some(block) => block.push(line.clone()),
                None => section.blocks.push(vec![line.clone()]),
            }
        }
    }
    sections
}

/// Replaces the resource lists in `report`, the output of `crm_simulate`, with `lists`.
fn replace(report: &mut Vec<String>, lists: Vec<Vec<Block>>) {
    let mut lists = lists.into_iter();
    let mut inside = false;
    for line in std::mem::take(report) {
        inside = inside && is_inside(&line);
        if inside {
            continue;
        }
        inside = line == TITLE;
        report.push(line);
        if inside {
            report.extend(lists.next().into_iter().flatten().flatten());
        }
    }
}

fn without_allowed(theirs: Section, ours: Section) -> (Vec<Block>, Vec<Block>) {
    let on = ours.on;
    let (mut theirs, mut ours) = (theirs.blocks, ours.blocks);
    ours.retain(|block| {
        theirs.iter().any(|other| other[0] == block[0]) || !is_left_behind(block, &on)
    });
    if ours.is_empty() {
        theirs.retain(|block| block[0] != NONE);
    }
    for block in &mut theirs {
        let mut kept: BTreeSet<String> =
            block.iter().filter_map(|line| left_behind(line, &on)).collect();
        if let Some(ours) = ours.iter_mut().find(|ours| ours[0] == block[0]) {
            kept.extend(take_groups_left_behind(ours, block, &on));
        }
        for line in block.iter_mut().filter(|line| line.contains("* Stopped")) {
            *line = without(line, &kept);
        }
        block.retain(|line| !line.ends_with("[ ]"));
    }
    (theirs, ours)
}

/// Removes from `ours` the cloned groups that remain on offline nodes and that Pacemaker's list
/// (`theirs`) omits. Returns those nodes.
fn take_groups_left_behind(
    ours: &mut Block,
    theirs: &[String],
    on: &BTreeSet<String>,
) -> BTreeSet<String> {
    let mut parts: Vec<Block> = Vec::new();
    for line in ours.drain(..) {
        match parts.last_mut().filter(|_| line.starts_with("        ")) {
            Some(part) => part.push(line),
            None => parts.push(vec![line]),
        }
    }
    let mut nodes = BTreeSet::new();
    for part in parts {
        if !theirs.contains(&part[0]) && is_left_behind(&part, on) {
            nodes.extend(part.iter().filter_map(|line| left_behind(line, on)));
        } else {
            ours.extend(part);
        }
    }
    nodes
}

/// Returns `true` if all active parts of a group, clone or bundle remain on offline nodes.
fn is_left_behind(block: &[String], on: &BTreeSet<String>) -> bool {
    let lists = ["* Started: [", "* Promoted: [", "* Unpromoted: ["];
    let active = |line: &&String| {
        let roles = [" Started", " Promoted", " Unpromoted"];
        let runs = state(line).is_some_and(|state| roles.iter().any(|role| state.contains(role)));
        runs || node_of(line).is_some() || lists.iter().any(|list| line.contains(list))
    };
    // A resource in a container with an unknown host has no node.
    let nowhere = |line: &str| is_immovable(line) && node_of(line).is_none();
    let mut lines = block.iter().skip(1).filter(active).peekable();
    lines.peek().is_some() && lines.all(|line| left_behind(line, on).is_some() || nowhere(line))
}

/// Returns the part of a primitive's line after the agent: ` STATE NODE (FLAGS)`.
fn state(line: &str) -> Option<&str> {
    line.rsplit_once("):\t").map(|(_, state)| state)
}

/// Returns `true` if the line describes an unmanaged or blocked resource.
fn is_immovable(line: &str) -> bool {
    let flags = line.rsplit_once(" (").map_or("", |(_, flags)| flags);
    ["unmanaged", "blocked"].iter().any(|flag| flags.contains(flag))
}

/// Returns the node named in a primitive's line.
fn node_of(line: &str) -> Option<&str> {
    let words = state(line)?.trim_start().split(" (").next()?;
    let (_, last) = words.rsplit_once(' ')?;
    (!matches!(last, "Stopped" | "Started" | "Promoted" | "Unpromoted")).then_some(last)
}

/// Returns the offline node on which an unmanaged or blocked instance remains.
fn left_behind(line: &str, on: &BTreeSet<String>) -> Option<String> {
    let node = node_of(line).filter(|_| is_immovable(line))?;
    (!on.contains(node)).then(|| node.to_owned())
}

/// Returns the online nodes in a line of the node list.
fn online_nodes(line: &str) -> Vec<String> {
    if line.contains("OFFLINE") || line.contains("(offline)") {
        return Vec::new();
    }
    if let Some((_, names)) = line.split_once("[ ") {
        return names.trim_end_matches(" ]").split(' ').map(str::to_owned).collect();
    }
    let named = line.split_once("Node ").and_then(|(_, rest)| rest.split_once(':'));
    named.map(|(name, _)| name.to_owned()).into_iter().collect()
}

/// Removes `nodes` from a line of the form `* STATE: [ NODES ]`.
fn without(line: &str, nodes: &BTreeSet<String>) -> String {
    let Some((state, names)) = line.split_once("[ ") else { return line.to_owned() };
    let names = names.trim_end_matches(" ]").split(' ');
    let kept: Vec<&str> = names.filter(|name| !nodes.contains(*name)).collect();
    if kept.is_empty() { format!("{state}[ ]") } else { format!("{state}[ {} ]", kept.join(" ")) }
}
