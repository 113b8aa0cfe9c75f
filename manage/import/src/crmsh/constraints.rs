//! Imports crmsh location, colocation, order and ticket constraints.

use action::{Action, ColocationSet, Location, OrderSet, ResourceSet, TicketDependency, TicketSet};
use pcs::constraint::location::Subject;

use super::groups::Groups;
use super::objects::Object;
use super::rules;
use super::words::{pair, role, score};
use crate::plan::Plan;
use crate::step::{constraint, pairs, quote};

/// A resource set whose members share a role or an action.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Set {
    resources: Vec<String>,
    /// The role or action that follows each resource name, as in `db:promote`.
    mark: String,
    /// The opening bracket: `(` for an unordered set, or `[` if one member is enough.
    bracket: Option<char>,
}

/// Adds the steps that create a constraint.
pub(super) fn create(object: &Object, groups: &Groups<'_>, plan: &mut Plan) {
    if object.words.len() < 3 {
        let text = format!("{} '{}' is incomplete", object.kind, object.word(0));
        plan.not_understood(&object.place, text);
        return;
    }
    match object.kind.as_str() {
        "location" => location(object, plan),
        "order" => order(object, groups, plan),
        "rsc_ticket" => ticket(object, plan),
        _ => colocation(object, plan),
    }
}

/// Splits words into resource sets and options. Brackets may be attached to the names.
fn sets<'a>(words: impl Iterator<Item = &'a String>) -> (Vec<Set>, Vec<(&'a str, &'a str)>) {
    let mut sets: Vec<Set> = Vec::new();
    let mut options = Vec::new();
    let mut bracket = None;
    for word in words {
        if let Some(pair) = pair(word) {
            options.push(pair);
            continue;
        }
        let opens = word.chars().next().filter(|c| matches!(c, '(' | '['));
        if opens.is_some() {
            bracket = opens;
            sets.push(Set { bracket, ..Set::default() });
        }
        let name = word.trim_matches(|c| matches!(c, '(' | '[' | ')' | ']'));
        if !name.is_empty() {
            let (name, mark) = name.split_once(':').unwrap_or((name, ""));
            let fits = |set: &&mut Set| {
                set.bracket == bracket && (set.resources.is_empty() || set.mark == mark)
            };
            match sets.last_mut().filter(fits) {
                Some(set) => {
                    set.resources.push(name.to_owned());
                    mark.clone_into(&mut set.mark);
                }
                None => sets.push(Set {
                    resources: vec![name.to_owned()],
                    mark: mark.to_owned(),
                    bracket,
                }),
            }
        }
        if word.ends_with([')', ']']) {
            bracket = None;
        }
    }
    sets.retain(|set| !set.resources.is_empty());
    (sets, options)
}

/// Returns the two resources in `sets`, each with its role or action. Returns `None` if there are
/// not exactly two, or if a set has brackets.
fn as_pair(sets: &[Set]) -> Option<[(&str, &str); 2]> {
    if sets.iter().any(|set| set.bracket.is_some()) {
        return None;
    }
    let all: Vec<(&str, &str)> = sets
        .iter()
        .flat_map(|set| set.resources.iter().map(|name| (name.as_str(), set.mark.as_str())))
        .collect();
    all.try_into().ok()
}

/// The kind of a constraint with resource sets.
#[derive(Clone, Copy, Debug)]
enum SetKind {
    Colocation,
    Order,
    Ticket,
}

/// Returns a constraint with resource sets.
fn with_sets(kind: SetKind, sets: &[Set], options: Vec<(&str, &str)>) -> Action {
    let convert = |set: &Set| {
        let mark = match kind {
            SetKind::Order => ("action", set.mark.as_str()),
            SetKind::Colocation | SetKind::Ticket => ("role", role(&set.mark)),
        };
        let options = [
            (!set.mark.is_empty()).then_some(mark),
            (set.bracket == Some('[')).then_some(("require-all", "false")),
            set.bracket.map(|_| ("sequential", "false")),
        ];
        ResourceSet {
            resources: set.resources.clone(),
            options: options.into_iter().flatten().collect(),
        }
    };
    let (sets, options) = (sets.iter().map(convert).collect(), options.into_iter().collect());
    match kind {
        SetKind::Colocation => ColocationSet { sets, score: None, options }.into(),
        SetKind::Order => OrderSet { sets, options }.into(),
        SetKind::Ticket => TicketSet { sets, options }.into(),
    }
}

/// Converts the `ROLE` part of `RESOURCE:ROLE` to its current spelling. Returns `None` if it is
/// empty.
fn marked_role(mark: &str) -> Option<&str> {
    (!mark.is_empty()).then(|| role(mark))
}

fn colocation(object: &Object, plan: &mut Plan) {
    let Some(score) = object.word(1).strip_suffix(':').and_then(score) else {
        let text = format!("'{}' is not a score such as 'inf:'", object.word(1));
        plan.not_understood(&object.place, text);
        return;
    };
    let (sets, mut options) = sets(object.words.iter().skip(2));
    options.splice(..0, [("score", score.as_str()), ("id", object.word(0))]);
    plan.push(match as_pair(&sets) {
        Some([(first, first_mark), (second, second_mark)]) => constraint::colocation(
            (marked_role(first_mark), first),
            (marked_role(second_mark), second),
            &options,
        )
        .into(),
        None => with_sets(SetKind::Colocation, &sets, options),
    });
}

fn order(object: &Object, groups: &Groups<'_>, plan: &mut Plan) {
    let first = object.word(1).strip_suffix(':');
    let kind = first.map(|kind| match score(kind) {
        Some(score) if score == "0" => "Optional".to_owned(),
        Some(_) => "Mandatory".to_owned(),
        None => kind.to_owned(),
    });
    let start = if first.is_some() { 2 } else { 1 };
    let (sets, mut options) = sets(object.words.iter().skip(start));
    let group = match as_pair(&sets) {
        Some([(first, "" | "start"), (then, "" | "start")]) => groups.ordering(first, then),
        Some([(first, "stop"), (then, "" | "stop")]) => groups.ordering(then, first),
        _ => None,
    };
    if let Some(group) = group {
        let text = format!(
            "'{}' is not needed, because the group '{group}' has this order already",
            object.word(0)
        );
        plan.skipped(&object.place, text);
        return;
    }
    let kind = kind.as_deref().map(|kind| ("kind", kind));
    options.splice(..0, kind.into_iter().chain([("id", object.word(0))]));
    plan.push(match as_pair(&sets) {
        Some([(first, first_action), (second, second_action)]) => {
            let first_action = if first_action.is_empty() { "start" } else { first_action };
            // As in the schema, the second action defaults to the first.
            let second_action = if second_action.is_empty() { first_action } else { second_action };
            constraint::order([first_action, first], [second_action, second], &options).into()
        }
        None => with_sets(SetKind::Order, &sets, options),
    });
}

fn ticket(object: &Object, plan: &mut Plan) {
    let ticket = object.word(1).trim_end_matches(':');
    let (sets, mut options) = sets(object.words.iter().skip(2));
    options.insert(0, ("id", object.word(0)));
    plan.push(match sets.as_slice() {
        [set] if set.resources.len() == 1 => Action::from(TicketDependency {
            ticket: ticket.to_owned(),
            role: marked_role(&set.mark).map(str::to_owned),
            resource: set.resources[0].clone(),
            options: pairs(options).into(),
        }),
        sets => {
            options.insert(0, ("ticket", ticket));
            with_sets(SetKind::Ticket, sets, options)
        }
    });
}

fn location(object: &Object, plan: &mut Plan) {
    let id = object.word(0);
    if id.starts_with("cli-prefer-") || id.starts_with("cli-ban-") || id.starts_with("cli-standby-")
    {
        let text = format!(
            "'{id}' was created by a move or a ban. If it is no longer needed, run: pcs constraint \
             delete {}",
            quote(id)
        );
        plan.manual_step(&object.place, text);
    }
    let mut words = object.words.iter().skip(1).peekable();
    let subjects = location_subjects(&mut words, object, plan);
    let mut options = Vec::new();
    while let Some((name, value)) = words.peek().and_then(|word| pair(word)) {
        if !["role", "resource-discovery"].contains(&name) {
            let text = format!("unknown option '{name}' of a location constraint");
            plan.not_understood(&object.place, text);
            return;
        }
        // Leave out `role=Started`, because a constraint applies to every running resource by
        // default.
        if name != "role" || role(value) != "Started" {
            options.push((name, if name == "role" { role(value) } else { value }));
        }
        words.next();
    }
    let rest: Vec<&str> = words.map(String::as_str).collect();
    for (number, subject) in subjects.iter().enumerate() {
        if plan.is_full() {
            return;
        }
        let id = if number == 0 { id.to_owned() } else { format!("{id}-{}", number + 1) };
        if rest.first() == Some(&"rule") {
            rules::location(object, &id, subject, &options, &rest, plan);
            continue;
        }
        let score_and_node = match rest.as_slice() {
            [score, node] => Some((score.trim_end_matches(':'), *node)),
            [both] => both.split_once(':'),
            _ => None,
        };
        let known = score_and_node.and_then(|(text, node)| Some((score(text)?, node)));
        let Some((score, node)) = known else {
            let text = format!(
                "expected a score and a node, such as 'inf: NODE', but found '{}'",
                rest.join(" ")
            );
            plan.not_understood(&object.place, text);
            return;
        };
        let has_role = options.iter().any(|(name, _)| *name == "role");
        let mut options = pairs(options.iter().copied());
        // Write a constraint that has a role as a rule on `#uname`, because pcs supports roles only
        // in location rules.
        if has_role {
            options.push(("score".to_owned(), score));
            plan.push(rules::constraint(subject, (id, None), options, format!("#uname eq {node}")));
        } else {
            let (resource, is_pattern) = rules::resource(subject);
            let (id, node, options) = (Some(id), node.to_owned(), options.into());
            plan.push(Location { resource, is_pattern, node, score, id, options });
        }
    }
}

/// Takes the resource, the pattern or the set in braces with which a location constraint begins.
fn location_subjects<'a>(
    words: &mut impl Iterator<Item = &'a String>,
    object: &Object,
    plan: &mut Plan,
) -> Vec<Subject> {
    let mut subjects = Vec::new();
    let resource = |id: &str| (!id.is_empty()).then(|| Subject::Resource(id.to_owned()));
    let first = words.next().map_or("", String::as_str);
    if let Some(rest) = first.strip_prefix('{') {
        subjects.extend(resource(rest));
        for word in words {
            let name = word.trim_end_matches('}');
            subjects.extend(resource(name));
            if word.ends_with('}') {
                break;
            }
        }
        let text = "each resource of the set gets a constraint of its own";
        plan.differs(&object.place, text);
    } else if let Some(pattern) = first.strip_prefix('/').and_then(|text| text.strip_suffix('/')) {
        subjects.push(Subject::Pattern(pattern.to_owned()));
    } else {
        subjects.push(Subject::Resource(first.to_owned()));
    }
    subjects
}

#[cfg(test)]
mod tests {
    use super::{as_pair, score, sets};

    #[test]
    fn sets_are_copied_as_crmsh_makes_them() {
        let read = |text: &str| {
            let words: Vec<String> = text.split(' ').map(str::to_owned).collect();
            let (sets, _) = sets(words.iter());
            let shown: Vec<String> = sets
                .iter()
                .map(|set| {
                    let bracket = set.bracket.map(String::from).unwrap_or_default();
                    format!("{bracket}{}:{}", set.resources.join(" "), set.mark)
                })
                .collect();
            (shown.join(", "), as_pair(&sets).is_some())
        };
        assert_eq!(read("A B"), ("A B:".to_owned(), true));
        assert_eq!(read("A B C"), ("A B C:".to_owned(), false));
        assert_eq!(read("A ( B C )"), ("A:, (B C:".to_owned(), false));
        assert_eq!(read("A [B C] D"), ("A:, [B C:, D:".to_owned(), false));
        assert_eq!(read("A:Started M:Master B"), ("A:Started, M:Master, B:".to_owned(), false));
    }

    #[test]
    fn scores_have_many_spellings() {
        for (text, wanted) in
            [("inf", "INFINITY"), ("-INF", "-INFINITY"), ("+5", "5"), ("-7", "-7")]
        {
            assert_eq!(score(text).as_deref(), Some(wanted));
        }
        assert_eq!(score("pingd"), None);
    }
}
