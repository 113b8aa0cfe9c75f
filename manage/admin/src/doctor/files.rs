//! Compares the files that must be equal on all hosts. A running node keeps using the contents that
//! it read at startup, so a difference on disk may cause trouble only when the node restarts.

use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::{Facts, HostReport};

const SYNC_KEY: [&str; 4] = ["pcs", "cluster", "authkey", "sync"];

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    [
        unfinished_key_change(facts).map_or_else(|| keys(facts), |one| vec![one]),
        corosync_confs(facts),
    ]
    .concat()
}

/// The result of comparing the hosts' copies of a file with the most common copy.
struct Comparison<'a, T> {
    /// A host with the most common copy of the file's newest version, and that copy. On a tie, the
    /// local host's copy is preferred.
    reference: (&'a str, T),
    different: Vec<(&'a str, T)>,
}

fn compare<'a, T: Clone + PartialEq>(
    facts: &'a Facts,
    content: impl Fn(&'a HostReport) -> Option<T>,
    version: impl Fn(&T) -> u64,
) -> Option<Comparison<'a, T>> {
    let copies = facts.reports().filter_map(|(name, host)| Some((name, content(host)?)));
    let mut copies: Vec<(&str, T)> = copies.collect();
    let rank = |(name, own): &&(&str, T)| {
        let count = copies.iter().filter(|(_, other)| other == own).count();
        (version(own), count, *name == facts.info.local_node)
    };
    let reference = copies.iter().rev().max_by_key(rank)?.clone();
    copies.retain(|(_, own)| *own != reference.1);
    Some(Comparison { reference, different: copies })
}

fn warning(kind: ProblemKind, node: &str, message: Text, remedy: Remedy) -> Problem {
    Problem::new(kind, Severity::Warning, Subject::Node(node.to_owned()), message)
        .with_remedy(remedy)
}

/// Reports the hosts that accept several keys. Their key files may differ without harm.
fn unfinished_key_change(facts: &Facts) -> Option<Problem> {
    let hosts = facts.reports().filter(|(_, host)| host.facts.is_changing_key);
    let hosts: Vec<&str> = hosts.map(|(name, _)| name).collect();
    let first = *hosts.first()?;
    let message = text!(
        "a change of the cluster key is unfinished, so the old key is still accepted on {hosts}",
        hosts = Text::list(hosts.iter().copied().map(Text::node))
    );
    let remedy = Remedy::run("Finish it", SYNC_KEY).on_node(first);
    Some(warning(ProblemKind::KeyChangeUnfinished, first, message, remedy))
}

fn keys(facts: &Facts) -> Vec<Problem> {
    let readable =
        compare(facts, |host| host.facts.key_digest.as_deref().filter(|d| !d.is_empty()), |_| 0);
    let Some(Comparison { reference: (good, _), different }) = readable else { return Vec::new() };
    let missing = facts.reports().filter(|(_, host)| host.facts.key_digest.as_deref() == Some(""));
    let missing = missing.map(|(name, _)| (name, "is missing".into()));
    let different = different
        .into_iter()
        .map(|(name, _)| (name, text!("differs from that on {good}", good = Text::node(good))));
    let problem = |(name, state): (&str, Text)| {
        let message = text!(
            "the cluster key (authkey) on the disk of {name} {state}, so {name} cannot join after \
             its next start",
            name = Text::node(name),
            state
        );
        let remedy = Remedy::run(format!("Send the key to {name}"), SYNC_KEY).on_node(good);
        warning(ProblemKind::KeyFileDiffers, name, message, remedy)
    };
    different.chain(missing).map(problem).collect()
}

fn corosync_confs(facts: &Facts) -> Vec<Problem> {
    let comparison = compare(
        facts,
        |host| host.corosync_conf.as_deref().map(settings),
        |lines| config_version(lines),
    );
    let Some(Comparison { reference: (good, expected), different }) = comparison else {
        return Vec::new();
    };
    let is_in_effect =
        facts.current.iter().any(|problem| problem.kind == ProblemKind::CorosyncConfMismatch);
    let effect = if is_in_effect {
        "and the nodes already run with different settings"
    } else {
        "which takes effect at its next start"
    };
    let problem = |(name, own): (&str, Vec<String>)| {
        let only = |one: &[String], other: &[String]| {
            let line = one.iter().find(|line| !other.contains(line));
            line.map_or("nothing".to_owned(), |line| format!("'{}'", masked(line)))
        };
        let (theirs, ours) = (only(&own, &expected), only(&expected, &own));
        let message = text!(
            "corosync.conf on the disk of {name} differs, {effect}: {name} has {theirs} where \
             {good} has {ours}",
            name = Text::node(name),
            effect,
            theirs = Text::quote(theirs),
            good = Text::node(good),
            ours = Text::quote(ours)
        );
        let advice = format!("If the file of {good} is right, send it to all nodes");
        let remedy = Remedy::run(advice, ["pcs", "cluster", "sync"]).on_node(good);
        warning(ProblemKind::CorosyncConfDiffers, name, message, remedy)
    };
    different.into_iter().map(problem).collect()
}

fn config_version(settings: &[String]) -> u64 {
    let value = settings.iter().find_map(|line| line.strip_prefix("totem.config_version: "));
    value.and_then(|value| value.parse().ok()).unwrap_or(0)
}

/// Returns the settings of a corosync.conf as sorted lines such as `totem.token: 3000`, so that
/// comments, spacing and order do not count. The nodes are numbered in the order of the file.
fn settings(text: &str) -> Vec<String> {
    let (mut path, mut lines, mut nodes) = (Vec::new(), Vec::new(), 0);
    for line in text.lines().map(str::trim).filter(|line| !line.starts_with('#')) {
        if let Some(section) = line.strip_suffix('{').map(str::trim) {
            nodes += usize::from(section == "node");
            path.push(if section == "node" { format!("node.{nodes}") } else { section.to_owned() });
        } else if line == "}" {
            path.pop();
        } else if let Some((key, value)) = line.split_once(':') {
            lines.push(format!("{}.{}: {}", path.join("."), key.trim(), value.trim()));
        }
    }
    lines.sort_unstable();
    lines
}

/// Hides the value of a cluster key that is given inline.
fn masked(line: &str) -> &str {
    match line.split_once(':') {
        Some(("totem.key", _)) => "totem.key: ******",
        _ => line,
    }
}
