//! Creates clone notifications, which inform instances before and after actions on their siblings.
//!
//! Each task of a notifying clone has up to four pseudo-actions, ordered around the clone's own:
//! `pre`, `confirmed-pre`, `post` and `confirmed-post`. The recipients and content of the
//! notifications are determined later, after orderings have been applied.

use std::cmp::Ordering;

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::rules::Pairs;
use crate::basics::task::Key;
use crate::basics::task::{self, Task};
use crate::place::placing::Placed;
use crate::state::action::relation::*;
use crate::state::cluster::Cluster;

/// The priority of post-notification actions. It equals that of a clone's `running` and `stopped`
/// pseudo-actions.
const COMPLETION_PRIORITY: i32 = 1_000_000;

/// A pair of pseudo-actions. Instances are notified after `begin` and before `done`.
#[derive(Clone, Copy, Debug)]
struct NotifyBoundaries {
    begin: ActionIx,
    done: ActionIx,
}

/// The pre- and post-notification pseudo-actions for one task of a clone, such as its start.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Notification {
    about: Task,
    pre: Option<NotifyBoundaries>,
    post: Option<NotifyBoundaries>,
}

/// Creates the pre-notification pseudo-actions before `action` and the post-notification
/// pseudo-actions after `complete`.
pub(crate) fn announce(
    placed: &mut Placed,
    rsc: ResourceIx,
    about: Task,
    action: Option<ActionIx>,
    complete: Option<ActionIx>,
) -> Notification {
    let mut pre = None;
    if let Some(action) = action {
        let points = points(placed, rsc, ("pre", "confirmed-pre"), about, action);
        for point in [points.begin, points.done] {
            placed.book[point].runnable = true;
        }
        placed.book.order_actions(points.begin, points.done, ORDERED);
        placed.book.order_actions(points.done, action, ORDERED);
        pre = Some(points);
    }
    let mut post = None;
    if let Some(complete) = complete {
        let points = points(placed, rsc, ("post", "confirmed-post"), about, complete);
        for point in [points.begin, points.done] {
            placed.book[point].runnable = placed.book[complete].runnable;
            placed.book[point].priority = COMPLETION_PRIORITY;
        }
        placed.book.order_actions(complete, points.begin, FIRST_IMPLIES_THEN);
        placed.book.order_actions(points.begin, points.done, FIRST_IMPLIES_THEN);
        if let Some(pre) = pre {
            placed.book.order_actions(pre.done, points.begin, ORDERED);
        }
        post = Some(points);
    }
    Notification { about, pre, post }
}

fn points(
    placed: &mut Placed,
    rsc: ResourceIx,
    (begin, done): (&'static str, &'static str),
    about: Task,
    action: ActionIx,
) -> NotifyBoundaries {
    let mut point = |when: &'static str, task: Task| {
        let Placed { cluster, book, .. } = &mut *placed;
        let (subject, optional) = (book[action].task, book[action].optional);
        let key = Key::once(task::notification(when, subject.name()));
        let point = book.action(cluster, rsc, key, task, None, optional);
        book[point].pseudo = true;
        for (name, value) in [
            ("notify_key_type", when),
            ("notify_key_operation", subject.name()),
            ("notify_type", begin),
            ("notify_operation", about.name()),
        ] {
            book[point].meta.insert(name, value);
        }
        point
    };
    let begin_point = point(begin, task::NOTIFY);
    NotifyBoundaries { begin: begin_point, done: point(done, task::NOTIFIED) }
}

/// Creates the notification pseudo-actions for a clone's start and stop. The clone's own
/// pseudo-actions must exist already.
pub(crate) fn announce_activity(planned: &mut Planned, rsc: ResourceIx) {
    let start = announce_task(planned, rsc, task::START, task::RUNNING);
    let stop = announce_task(planned, rsc, task::STOP, task::STOPPED);
    order_notifications(planned, &[(stop, start)]);
}

/// Creates the notification pseudo-actions for a clone's promote or demote. Those for start and
/// stop must exist already.
pub(crate) fn announce_promotion(planned: &mut Planned, rsc: ResourceIx, about: Task, done: Task) {
    announce_task(planned, rsc, about, done);
    let all = planned.notifications.get(&rsc).into_iter().flatten();
    let known = |about: Task| all.clone().copied().find(|one| one.about == about);
    let known = [task::START, task::STOP, task::PROMOTE, task::DEMOTE].map(known);
    if let [Some(start), Some(stop), Some(promote), Some(demote)] = known {
        let order = [(stop, promote), (start, promote), (demote, promote), (demote, start)];
        order_notifications(planned, &order);
        order_notifications(planned, &[(demote, stop)]);
    }
}

fn announce_task(planned: &mut Planned, rsc: ResourceIx, about: Task, done: Task) -> Notification {
    let book = &planned.placed.book;
    let (action, complete) =
        (book.first_action(rsc, about, None), book.first_action(rsc, done, None));
    let notification = announce(&mut planned.placed, rsc, about, action, complete);
    planned.notifications.entry(rsc).or_default().push(notification);
    notification
}

/// For each pair, orders the post-notifications of the first task before the pre-notifications of
/// the second.
fn order_notifications(planned: &mut Planned, pairs: &[(Notification, Notification)]) {
    for (first, then) in pairs {
        if let (Some(first), Some(then)) = (first.post, then.pre) {
            planned.placed.book.order_actions(first.done, then.begin, ORDERED);
        }
    }
}

/// Creates the notify actions of a clone's instances. Must be called after orderings have
/// determined which actions are required.
pub(crate) fn complete(planned: &mut Planned, rsc: ResourceIx) {
    for notification in planned.notifications.remove(&rsc).unwrap_or_default() {
        let mut data = NotifyData::default();
        data.collect(&planned.placed, rsc, true);
        let keys = data.keys(&planned.placed.cluster, &planned.placed.scores, rsc);
        let happens = !data.about(notification.about).is_empty();
        if happens {
            for points in [notification.pre, notification.post].into_iter().flatten() {
                for point in [points.begin, points.done] {
                    planned.placed.book[point].optional = false;
                }
            }
        }
        notify_instances(&mut planned.placed, rsc, &notification, &keys, happens);
    }
}

/// Creates the post-stop notifications for a clone instance whose stop is implied by fencing.
pub(crate) fn order_after_fencing(
    placed: &mut Placed,
    stop: ActionIx,
    rsc: ResourceIx,
    fence: ActionIx,
) {
    let notification = announce(placed, rsc, task::STOP, None, Some(fence));
    let node = placed.book[stop].node.map(|node| placed.cluster[node].name.clone());
    let keys = Pairs::from([
        ("notify_stop_resource".to_owned(), placed.cluster[rsc].id.clone()),
        ("notify_stop_uname".to_owned(), node.unwrap_or_default()),
    ]);
    let top = placed.cluster.uppermost(rsc, false);
    notify_instances(placed, top, &notification, &keys, true);
}

/// The content of a notification: a clone's instances and their nodes, by current role and by
/// scheduled action.
#[derive(Debug, Default)]
struct NotifyData {
    active: Vec<Entry>,
    inactive: Vec<Entry>,
    promoted: Vec<Entry>,
    unpromoted: Vec<Entry>,
    start: Vec<Entry>,
    stop: Vec<Entry>,
    promote: Vec<Entry>,
    demote: Vec<Entry>,
}

type Entry = (ResourceIx, Option<NodeIx>);

impl NotifyData {
    fn about(&self, task: Task) -> &[Entry] {
        match task {
            task::START => &self.start,
            task::STOP => &self.stop,
            task::PROMOTE => &self.promote,
            task::DEMOTE => &self.demote,
            _ => &[],
        }
    }

    fn collect(&mut self, placed: &Placed, rsc: ResourceIx, activity: bool) {
        let one = &placed.cluster[rsc];
        if !one.children.is_empty() {
            for &child in &one.children {
                self.collect(placed, child, activity);
            }
            return;
        }
        let here = (rsc, one.running_on.first().copied());
        match one.role {
            Role::Stopped => self.inactive.push(here),
            Role::Started => self.active.push(here),
            Role::Unpromoted => {
                self.unpromoted.push(here);
                self.active.push(here);
            }
            Role::Promoted => {
                self.promoted.push(here);
                self.active.push(here);
            }
            Role::Unknown => {}
        }
        if !activity {
            return;
        }
        for &action in placed.book.of_resource(rsc) {
            let action = &placed.book[action];
            let Some(node) = action.node.filter(|_| !action.optional) else { continue };
            // Include a stop on an unclean node in the notification, even though that stop is not
            // runnable.
            let notified =
                action.runnable || (action.task == task::STOP && placed.cluster[node].unclean);
            if !notified {
                continue;
            }
            let entry = (rsc, Some(node));
            match action.task {
                task::START => self.start.push(entry),
                task::STOP => self.stop.push(entry),
                task::PROMOTE => self.promote.push(entry),
                task::DEMOTE => self.demote.push(entry),
                _ => {}
            }
        }
    }

    /// Returns the notification data as `notify_*` meta-attributes.
    fn keys(
        &mut self,
        cluster: &Cluster,
        scores: &crate::state::ledger::Scores,
        rsc: ResourceIx,
    ) -> Pairs {
        let mut keys = Pairs::new();
        let mut add = |name: &str, list: &mut Vec<Entry>, with_nodes: bool| {
            list.sort_by(|a, b| compare(cluster, a, b));
            list.dedup_by_key(|entry| entry.0);
            let listed = list.iter().filter(|(_, node)| node.is_some() || !with_nodes);
            let (mut resources, mut nodes) = (Vec::new(), Vec::new());
            for (resource, node) in listed {
                resources.push(cluster[*resource].id.as_str());
                nodes.extend(node.map(|node| cluster[node].name.as_str()));
            }
            keys.insert(format!("notify_{name}_resource"), words(&resources));
            if with_nodes {
                keys.insert(format!("notify_{name}_uname"), words(&nodes));
            }
        };
        add("stop", &mut self.stop, true);
        add("start", &mut self.start, true);
        add("demote", &mut self.demote, true);
        add("promote", &mut self.promote, true);
        // Also provide each list under its legacy role name, which agents may still use.
        for name in ["unpromoted", "slave"] {
            add(name, &mut self.unpromoted, true);
        }
        for name in ["promoted", "master"] {
            add(name, &mut self.promoted, true);
        }
        add("active", &mut self.active, true);
        add("inactive", &mut self.inactive, false);
        let names = |nodes: &mut dyn Iterator<Item = NodeIx>| {
            words(&nodes.map(|node| cluster[node].name.as_str()).collect::<Vec<_>>())
        };
        let order = || cluster.node_order.iter().copied();
        let allowed = names(&mut order().filter(|node| scores.allowed(rsc, *node)));
        keys.insert("notify_available_uname".to_owned(), allowed);
        keys.insert("notify_all_uname".to_owned(), names(&mut order()));
        let target = cluster[rsc].meta.get("container-attribute-target");
        if target.is_some_and(|target| target == "host") {
            let host = |node: NodeIx| {
                let container = cluster.guest_container(node);
                container.and_then(|c| cluster[c].running_on.first().copied()).unwrap_or(node)
            };
            keys.insert("notify_all_hosts".to_owned(), names(&mut order().map(host)));
        }
        keys
    }
}

fn compare(cluster: &Cluster, a: &Entry, b: &Entry) -> Ordering {
    let id = |entry: &Entry| cluster[entry.0].id.as_str();
    let node = |entry: &Entry| entry.1.map(|node| cluster[node].name.as_str());
    id(a).cmp(id(b)).then_with(|| node(a).cmp(&node(b)))
}

/// Joins words with spaces. An empty list yields a single space, so that agents still receive the
/// attribute.
fn words(list: &[&str]) -> String {
    if list.is_empty() { " ".to_owned() } else { list.join(" ") }
}

/// Creates the notify actions of all instances of a clone.
fn notify_instances(
    placed: &mut Placed,
    rsc: ResourceIx,
    notification: &Notification,
    keys: &Pairs,
    happens: bool,
) {
    let children = placed.cluster[rsc].children.clone();
    if !children.is_empty() {
        for child in children {
            notify_instances(placed, child, notification, keys, happens);
        }
        return;
    }
    // Add the notification data to the instance's required start, stop, promote and demote actions
    // too.
    for action in placed.book.of_resource(rsc).to_vec() {
        let action = &mut placed.book[action];
        let notified =
            matches!(action.task, task::START | task::STOP | task::PROMOTE | task::DEMOTE);
        if notified && !action.optional && action.node.is_some() {
            action.meta.extend(keys);
        }
    }
    let about = notification.about;
    if !happens && about != task::STOP {
        return;
    }
    let one = &placed.cluster[rsc];
    let required = |placed: &Placed, task: Task| {
        let action = placed.book.first_action(rsc, task, None);
        action.is_some_and(|action| !placed.book[action].optional)
    };
    if matches!(about, task::STOP | task::DEMOTE) && one.role != Role::Stopped {
        let stop = placed.book.first_action(rsc, task::STOP, None);
        let implied = stop.is_some_and(|stop| placed.book[stop].pseudo);
        let stays = about == task::DEMOTE || !required(placed, task::STOP);
        for node in one.running_on.clone() {
            let host = &placed.cluster[node];
            if implied && (host.unclean || host.requires_reset) {
                // A node that is being fenced cannot be notified.
                continue;
            }
            pre_notify(placed, rsc, node, notification, keys);
            if stays {
                post_notify(placed, rsc, node, notification, keys);
            }
        }
    }
    // Notify the instance about starts and promotions on its assigned node, even if its own start
    // is blocked.
    if matches!(about, task::START | task::PROMOTE)
        && placed.cluster[rsc].next_role != Role::Stopped
        && let Some(node) = placed.homes[rsc.position()].node
        // Instances on a remote node cannot be notified if its connection cannot start.
        && placed.cluster[node].connection.is_none_or(|connection| can_start(placed, connection))
    {
        if about == task::PROMOTE || !required(placed, task::START) {
            pre_notify(placed, rsc, node, notification, keys);
        }
        post_notify(placed, rsc, node, notification, keys);
    }
}

/// Returns `true` unless the resource has a required start that is not runnable.
fn can_start(placed: &Placed, rsc: ResourceIx) -> bool {
    let start = placed.book.first_action(rsc, task::START, None);
    start.is_none_or(|start| placed.book[start].optional || placed.book[start].runnable)
}

fn pre_notify(
    placed: &mut Placed,
    rsc: ResourceIx,
    node: NodeIx,
    notification: &Notification,
    keys: &Pairs,
) {
    if let Some(points) = notification.pre {
        notify_instance(placed, rsc, node, points, keys);
    }
}

fn post_notify(
    placed: &mut Placed,
    rsc: ResourceIx,
    node: NodeIx,
    notification: &Notification,
    keys: &Pairs,
) {
    let Some(points) = notification.post else { return };
    if let Some(notified) = notify_instance(placed, rsc, node, points, keys) {
        placed.book[notified].priority = COMPLETION_PRIORITY;
    }
    // Recurring monitors start only after all post-notifications are complete.
    for action in placed.book.of_resource(rsc).to_vec() {
        let known = &placed.book[action];
        if known.key.interval_ms > 0 && known.task != task::CANCEL {
            placed.book.order_actions(points.done, action, ORDERED);
        }
    }
}

/// Creates the notify action of one instance on a node.
fn notify_instance(
    placed: &mut Placed,
    rsc: ResourceIx,
    node: NodeIx,
    points: NotifyBoundaries,
    keys: &Pairs,
) -> Option<ActionIx> {
    let Placed { cluster, book, .. } = placed;
    let begin = &book[points.begin];
    if !cluster[node].online || !begin.runnable {
        return None;
    }
    let (meta, optional, task) = (begin.meta.clone(), begin.optional, begin.task);
    let word = |name: &str| meta.get(name).unwrap_or_default();
    let key = Key::once(task::notification(word("notify_type"), word("notify_operation")));
    let notified = book.action(cluster, rsc, key, task, Some(node), optional);
    for (name, value) in meta.iter() {
        // Copy the meta-attributes of the clone's notification pseudo-action, without overwriting
        // those of the instance's own operation.
        book[notified].meta.insert_missing(name.to_owned(), value.to_owned());
    }
    book[notified].meta.extend(keys);
    book.order_actions(points.begin, notified, ORDERED);
    book.order_actions(notified, points.done, ORDERED);
    Some(notified)
}
