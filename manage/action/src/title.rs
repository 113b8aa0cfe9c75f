//! The parts of headings that actions share.

use crate::{Action, Options};

/// The number of names that a title lists before it only counts them.
const NAMED_MAX: usize = 3;

/// Joins names as in "a, b and c". A longer list becomes "5 `plural`", and none "all `plural`".
pub fn names<S: AsRef<str>>(all: impl IntoIterator<Item = S>, plural: &str) -> String {
    let all: Vec<String> = all.into_iter().map(|name| name.as_ref().to_owned()).collect();
    match all.as_slice() {
        [] => format!("all {plural}"),
        [one] => one.clone(),
        [first @ .., last] if all.len() <= NAMED_MAX => format!("{} and {last}", first.join(", ")),
        _ => format!("{} {plural}", all.len()),
    }
}

/// Returns the title of a list of actions.
pub fn of_all(actions: &[Action]) -> String {
    if let Some(title) = of_new_members(actions) {
        return title;
    }
    // A setup and a new resource are the purpose of the actions around them.
    let main = actions
        .iter()
        .find(|action| matches!(action, Action::ClusterSetup(_) | Action::NodeAdd(_)))
        .or(match actions {
            [Action::HostAuthenticate(_), purpose] => Some(purpose),
            _ => None,
        })
        .or_else(|| actions.first().filter(|first| matches!(first, Action::ResourceCreate(_))));
    let mut titles: Vec<String> = actions.iter().map(Action::title).collect();
    titles.dedup();
    match (main, titles.as_slice()) {
        (Some(main), _) => main.title(),
        (None, []) => "Change nothing".to_owned(),
        (None, [one]) => one.clone(),
        (None, [first, _]) => format!("{first}, and 1 more change"),
        (None, [first, rest @ ..]) => format!("{first}, and {} more changes", rest.len()),
    }
}

/// Returns the title of a list that begins by creating several members of one group.
fn of_new_members(actions: &[Action]) -> Option<String> {
    let created = actions.iter().map_while(|action| match action {
        Action::ResourceCreate(create) => Some((create.group.as_ref()?, &create.resource)),
        _ => None,
    });
    let (groups, members): (Vec<&String>, Vec<&String>) = created.unzip();
    let [group, rest @ ..] = groups.as_slice() else { return None };
    (!rest.is_empty() && rest.iter().all(|other| other == group))
        .then(|| format!("Create {} in {group}", names(members, "resources")))
}

/// Returns " on NODE", or nothing without a node.
pub(crate) fn on(node: Option<&String>) -> String {
    node.map(|node| format!(" on {node}")).unwrap_or_default()
}

/// Names elements of one kind, as in "the tag a" and "the tags a and b".
pub(crate) fn the(noun: &str, all: &[String]) -> String {
    match all.len() {
        1 => format!("the {noun} {}", all[0]),
        2..=NAMED_MAX => format!("the {noun}s {}", names(all, "")),
        count => format!("{count} {noun}s"),
    }
}

/// Describes a change of options. A single option is named, but never its value.
pub(crate) fn change(options: &Options, plural: &str, owner: &str) -> String {
    match options.as_slice() {
        [(name, _)] => format!("Change {name} of {owner}"),
        _ => format!("Change the {plural} of {owner}"),
    }
}
