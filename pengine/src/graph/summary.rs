//! The transition summary, which lists the scheduled change of each resource and its reason.

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::plan::PlannedAction;
use crate::basics::role::Role;
use crate::basics::task;
use crate::basics::task::Key;

/// The minimum width of the name and details columns.
const WIDTH_MIN: usize = 5;

/// Returns all lines of the summary, in order.
pub(crate) fn lines(planned: &Planned) -> Vec<PlannedAction> {
    let mut out = Vec::new();
    let placed = &planned.placed;
    for index in crate::state::action::newest_first(&placed.book) {
        let action = &placed.book[index];
        if action.resource.is_some() || action.optional || action.task != task::STONITH {
            continue;
        }
        let Some(node) = action.node else { continue };
        let how = action.meta.get("stonith_action").unwrap_or_default();
        let verb = format!("Fence ({how})");
        let name = match placed.cluster.guest_container(node) {
            Some(container) => format!(
                "{} (resource: {})",
                placed.cluster[node].name, placed.cluster[container].id
            ),
            None => placed.cluster[node].name.clone(),
        };
        let line = match &action.reason {
            Some(reason) => format!("{verb} {name} '{reason}'"),
            None => format!("{verb} {name}"),
        };
        out.push(PlannedAction {
            verb,
            subject: name,
            details: String::new(),
            source: None,
            destination: None,
            role: None,
            next_role: None,
            reason: action.reason.as_ref().map(ToString::to_string),
            cause: action.reason.as_deref().cloned(),
            blocked: false,
            line,
        });
    }
    let fencings = out.len();
    for &rsc in &placed.cluster.top {
        resource(planned, rsc, &mut out);
    }
    let items = &mut out[fencings..];
    // A name that exceeds the current width widens the column to its length plus two.
    let name_width = items.iter().fold(WIDTH_MIN, |width, item| {
        if item.subject.len() > width { item.subject.len() + 2 } else { width }
    });
    let details_width = items.iter().map(|i| i.details.len()).fold(WIDTH_MIN, usize::max);
    for item in items {
        item.line = format!(
            "{:<10} {:<name_width$}   ( {:>details_width$} )",
            item.verb, item.subject, item.details
        );
        match (&item.reason, item.blocked) {
            (Some(reason), true) => {
                item.line.push_str(&format!("  due to {reason} (blocked)"));
            }
            (Some(reason), false) => item.line.push_str(&format!("  due to {reason}")),
            (None, true) => item.line.push_str("  blocked"),
            (None, false) => {}
        }
    }
    out
}

fn resource(planned: &Planned, rsc: ResourceIx, out: &mut Vec<PlannedAction>) {
    let one = &planned.placed.cluster[rsc];
    if one.is_primitive() {
        primitive(planned, rsc, out);
        return;
    }
    let children = match planned.cluster().bundle(rsc) {
        Some(bundle) => {
            bundle.replicas.iter().flat_map(|r| r.implicit_resources().chain(r.child)).collect()
        }
        None => one.children.clone(),
    };
    for child in children {
        resource(planned, child, out);
    }
}

/// The planned change of one primitive.
struct Item<'a> {
    planned: &'a Planned,
    rsc: ResourceIx,
    role: Role,
    current: Option<NodeIx>,
    next: Option<NodeIx>,
    start: Option<ActionIx>,
    stop: Option<ActionIx>,
    start_runnable: bool,
}

fn primitive(planned: &Planned, rsc: ResourceIx, out: &mut Vec<PlannedAction>) {
    let (cluster, book) = (&planned.placed.cluster, &planned.placed.book);
    let one = &cluster[rsc];
    let next = planned.home(rsc);
    let current = cluster.current_node(rsc);
    let mut role = one.role;
    if current.is_some() && role == Role::Stopped {
        role = Role::Started;
    }
    if current.is_none() && one.removed {
        return;
    }
    if !one.managed || (current.is_none() && next.is_none()) {
        return;
    }
    let start = find(planned, rsc, task::START, next);
    let start_runnable = start.is_some_and(|start| book[start].runnable);
    let mut stop = find(planned, rsc, task::STOP, if start_runnable { current } else { None });
    if stop.is_none() && one.stop_unexpected {
        stop = find(planned, rsc, task::STOP, None);
    }
    let item = Item { planned, rsc, role, current, next, start, stop, start_runnable };
    if role == one.next_role {
        item.describe_in_same_role(out);
    } else {
        item.describe_role_change(out);
    }
}

/// Finds a resource's action for a task. `None` matches any node, because an unrunnable action may
/// have no node but must still be reported.
fn find(
    planned: &Planned,
    rsc: ResourceIx,
    task: task::Task,
    node: Option<NodeIx>,
) -> Option<ActionIx> {
    planned.placed.book.matching(rsc, Key::once(task), node).first().copied()
}

impl Item<'_> {
    fn find(&self, task: task::Task, node: Option<NodeIx>) -> Option<ActionIx> {
        find(self.planned, self.rsc, task, node)
    }

    fn is_required(&self, action: Option<ActionIx>) -> bool {
        action.is_some_and(|action| !self.planned.placed.book[action].optional)
    }

    fn is_moving(&self) -> bool {
        matches!((self.current, self.next), (Some(a), Some(b)) if a != b)
    }

    fn describe_in_same_role(&self, out: &mut Vec<PlannedAction>) {
        let Self { planned, rsc, current, next, start, stop, start_runnable, .. } = *self;
        let (one, book) = (&planned.placed.cluster[rsc], &planned.placed.book);
        let migrate = self.find(task::MIGRATE_FROM, next);
        if let Some(migrate) = migrate.filter(|m| book[*m].runnable && !book[*m].optional) {
            self.push(out, "Migrate", current, next, Some(migrate), None);
        } else if one.reload {
            self.push(out, "Reload", current, next, self.find(task::RELOAD, next).or(start), start);
        } else if !self.is_required(start) {
            let promote = self.find(task::PROMOTE, next);
            let demote = self.find(task::DEMOTE, next);
            if self.is_required(demote) && self.is_required(promote) {
                self.push(out, "Re-promote", current, next, promote, demote);
            }
        } else if !start_runnable {
            let reason = stop.filter(|stop| book[*stop].reason.is_some()).or(start);
            self.push(out, "Stop", current, None, stop, reason);
        } else if self.is_moving() {
            let verb = if one.failed { "Recover" } else { "Move" };
            self.push(out, verb, current, next, stop, None);
        } else if one.failed {
            self.push(out, "Recover", current, None, stop, None);
        } else {
            self.push(out, "Restart", current, next, start, None);
        }
    }

    fn describe_role_change(&self, out: &mut Vec<PlannedAction>) {
        let Self { planned, rsc, role, current, next, start, stop, start_runnable } = *self;
        let (one, book) = (&planned.placed.cluster[rsc], &planned.placed.book);
        if stop.is_some()
            && (one.next_role == Role::Stopped || (start.is_some() && !start_runnable))
        {
            for &node in &one.running_on {
                let stop = self.find(task::STOP, Some(node));
                let reason = match stop {
                    Some(stop) if book[stop].reason.is_some() => Some(stop),
                    _ => start,
                };
                self.push(out, "Stop", Some(node), None, stop, reason);
            }
        } else if stop.is_some() && one.failed && one.stop_if_failed {
            self.push(out, "Recover", current, next, stop, start);
        } else if self.is_moving() {
            self.push(out, "Move", current, next, stop, None);
        } else if one.reload {
            self.push(out, "Reload", current, next, start, None);
        } else if self.is_required(stop) {
            self.push(out, "Restart", current, next, start, None);
        } else if role == Role::Promoted {
            self.push(out, "Demote", current, next, self.find(task::DEMOTE, next), None);
        } else if one.next_role == Role::Promoted {
            self.push(out, "Promote", current, next, self.find(task::PROMOTE, next), None);
        } else if role == Role::Stopped && one.next_role > Role::Stopped {
            self.push(out, "Start", current, next, start, None);
        }
    }

    fn push(
        &self,
        out: &mut Vec<PlannedAction>,
        verb: &str,
        origin: Option<NodeIx>,
        destination: Option<NodeIx>,
        action: Option<ActionIx>,
        source: Option<ActionIx>,
    ) {
        let Some(action) = action.or(source) else { return };
        let source = source.unwrap_or(action);
        let (cluster, book) = (&self.planned.placed.cluster, &self.planned.placed.book);
        let one = &cluster[self.rsc];
        let (role, next) = (self.role, one.next_role);
        let need_role = role > Role::Started || next > Role::Unpromoted;
        let same_role = role == next;
        let name = |node: NodeIx| cluster[node].name.as_str();
        let details = match (origin, destination) {
            (None, Some(to)) if need_role => {
                format!("{} -> {} {}", role.text(), next.text(), name(to))
            }
            (None, Some(to)) => name(to).to_owned(),
            (Some(from), None) if need_role => format!("{} {}", role.text(), name(from)),
            (Some(from), None) => name(from).to_owned(),
            (Some(from), Some(to)) => match (need_role, same_role, from == to) {
                (true, true, true) => format!("{} {}", role.text(), name(from)),
                (false, true, true) => name(from).to_owned(),
                (true, true, false) => {
                    format!("{} -> {} {}", name(from), name(to), role.text())
                }
                (false, true, false) => format!("{} -> {}", name(from), name(to)),
                (_, false, true) => {
                    format!("{} -> {} {}", role.text(), next.text(), name(from))
                }
                (_, false, false) => {
                    format!("{} {} -> {} {}", role.text(), name(from), next.text(), name(to))
                }
            },
            (None, None) => return,
        };
        out.push(PlannedAction {
            verb: verb.to_owned(),
            subject: one.id.clone(),
            details,
            source: origin.map(|node| name(node).to_owned()),
            destination: destination.map(|node| name(node).to_owned()),
            role: need_role.then(|| role.text().to_owned()),
            next_role: (need_role && !same_role && destination.is_some())
                .then(|| next.text().to_owned()),
            reason: book[source].reason.as_ref().map(ToString::to_string),
            cause: book[source].reason.as_deref().cloned(),
            blocked: !book[action].runnable,
            line: String::new(),
        });
    }
}
