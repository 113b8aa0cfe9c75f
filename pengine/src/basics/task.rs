//! Tasks: the names of actions and pseudo-actions, such as `start` or `stopped`.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Deref;
use std::sync::{PoisonError, RwLock};

/// An interned action name, such as `start`. It is stored as an index because tasks are compared
/// very often.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Task(u16);

/// Declares the task constants and the table of their names.
macro_rules! tasks {
    ($($name:ident = $text:literal,)*) => {
        #[allow(non_camel_case_types, reason = "counts the constants below")]
        #[allow(clippy::upper_case_acronyms, reason = "as above")]
        enum TaskIndex { $($name,)* Count }

        $(pub(crate) const $name: Task = Task(TaskIndex::$name as u16);)*

        /// The names of the built-in tasks, excluding notifications.
        const NAMES: [&str; TaskIndex::Count as usize] = [$($text,)*];
    };
}

tasks! {
    START = "start",
    RUNNING = "running",
    STOP = "stop",
    STOPPED = "stopped",
    PROMOTE = "promote",
    PROMOTED = "promoted",
    DEMOTE = "demote",
    DEMOTED = "demoted",
    MONITOR = "monitor",
    MIGRATE_TO = "migrate_to",
    MIGRATE_FROM = "migrate_from",
    NOTIFY = "notify",
    NOTIFIED = "notified",
    CANCEL = "cancel",
    DELETE = "delete",
    RELOAD = "reload-agent",
    CLEAR_FAILCOUNT = "clear_failcount",
    STONITH = "stonith",
    SHUTDOWN = "do_shutdown",
    LOAD_STOPPED = "load_stopped",
    ONE_OR_MORE = "one-or-more",
    CLONE_ONE_OR_MORE = "clone-one-or-more",
    MAINTENANCE = "maintenance_nodes",
    LRM_DELETE = "lrm_delete",
    PROBE_COMPLETE = "probe_complete",
}

/// The interned names of agent-defined recurring operations, such as `backup`, in the order first
/// seen. There are few, so they are never freed.
static CUSTOM_NAMES: RwLock<Vec<&'static str>> = RwLock::new(Vec::new());

/// The index of the first agent-defined task.
const FIRST_CUSTOM: usize = NAMES.len() + NOTIFICATIONS.len();

/// The maximum number of agent-defined tasks.
const CUSTOM_MAX: usize = u16::MAX as usize - FIRST_CUSTOM;

impl Ord for Task {
    /// Orders agent-defined tasks by name, because their indices depend on which CIBs this process
    /// has read before.
    fn cmp(&self, other: &Self) -> Ordering {
        if self.is_custom() && other.is_custom() {
            self.name().cmp(other.name())
        } else {
            self.0.cmp(&other.0)
        }
    }
}

impl PartialOrd for Task {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Deref for Task {
    type Target = str;

    fn deref(&self) -> &'static str {
        self.name()
    }
}

impl fmt::Display for Task {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Debug for Task {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl Task {
    pub(crate) fn name(self) -> &'static str {
        let index = usize::from(self.0);
        if let Some(name) = NAMES.get(index) {
            return name;
        }
        match NOTIFICATIONS.get(index - NAMES.len()) {
            Some(name) => name,
            None => {
                CUSTOM_NAMES.read().unwrap_or_else(PoisonError::into_inner)[index - FIRST_CUSTOM]
            }
        }
    }

    /// Returns the task for an index into `NOTIFICATIONS`.
    fn notification(index: usize) -> Self {
        Self(u16::try_from(NAMES.len() + index).unwrap_or(NOTIFY.0))
    }

    /// Returns `true` for a notification task, such as `pre_notify_start`.
    pub(crate) fn is_notification(self) -> bool {
        (NAMES.len()..FIRST_CUSTOM).contains(&usize::from(self.0))
    }

    /// Returns `true` if the task is defined by an agent rather than built in.
    pub(crate) fn is_custom(self) -> bool {
        usize::from(self.0) >= FIRST_CUSTOM
    }
}

/// Returns the built-in task with the given name, as used in operation keys.
pub(crate) fn parse(text: &str) -> Option<Task> {
    let index = NAMES.iter().position(|name| *name == text)?;
    u16::try_from(index).ok().map(Task).filter(|task| *task != PROBE_COMPLETE)
}

/// Returns the task for an operation. An unknown name is interned as an agent-defined task if the
/// operation is recurring.
pub(crate) fn of_operation(name: &str, interval_ms: u64) -> Option<Task> {
    parse(name).or_else(|| if interval_ms > 0 { intern_custom(name) } else { None })
}

fn intern_custom(name: &str) -> Option<Task> {
    let find = |names: &[&str]| names.iter().position(|known| *known == name);
    let known = find(&CUSTOM_NAMES.read().unwrap_or_else(PoisonError::into_inner));
    let index = known.or_else(|| {
        let mut names = CUSTOM_NAMES.write().unwrap_or_else(PoisonError::into_inner);
        // Search again, because another thread may have added the name before the write lock was
        // acquired.
        find(&names).or_else(|| {
            let free = names.len() < CUSTOM_MAX;
            free.then(|| names.push(name.to_owned().leak()))?;
            Some(names.len() - 1)
        })
    })?;
    u16::try_from(FIRST_CUSTOM + index).ok().map(Task)
}

/// Returns the task that marks the completion of `task` for a clone or group, such as `running` for
/// `start`.
pub(crate) fn completed(task: Task) -> Task {
    match task {
        START => RUNNING,
        STOP => STOPPED,
        PROMOTE => PROMOTED,
        DEMOTE => DEMOTED,
        NOTIFY => NOTIFIED,
        other => other,
    }
}

/// Maps a completion task to the task that it completes, such as `running` to `start`.
pub(crate) fn begun(task: Task) -> Task {
    match task {
        RUNNING => START,
        STOPPED => STOP,
        PROMOTED => PROMOTE,
        DEMOTED => DEMOTE,
        NOTIFIED => NOTIFY,
        other => other,
    }
}

/// Returns the task that a notification task is about, such as `start` for `pre_notify_start`.
/// Other tasks are returned unchanged.
pub(crate) fn subject(task: Task) -> Task {
    if !task.is_notification() {
        return task;
    }
    match task.split_once("_notify_") {
        Some((_, about)) => parse(about).unwrap_or(task),
        None => task,
    }
}

/// Returns the opposite of a task, for the inverse of a symmetrical ordering.
pub(crate) fn inverse(task: Task) -> Option<Task> {
    match task {
        START => Some(STOP),
        STOP => Some(START),
        PROMOTE => Some(DEMOTE),
        DEMOTE => Some(PROMOTE),
        RUNNING => Some(STOPPED),
        STOPPED => Some(RUNNING),
        PROMOTED => Some(DEMOTED),
        DEMOTED => Some(PROMOTED),
        _ => None,
    }
}

/// The names of all notification tasks.
const NOTIFICATIONS: [&str; 36] = [
    "pre_notify_start",
    "pre_notify_running",
    "pre_notify_stop",
    "pre_notify_stopped",
    "pre_notify_promote",
    "pre_notify_promoted",
    "pre_notify_demote",
    "pre_notify_demoted",
    "pre_notify_stonith",
    "confirmed-pre_notify_start",
    "confirmed-pre_notify_running",
    "confirmed-pre_notify_stop",
    "confirmed-pre_notify_stopped",
    "confirmed-pre_notify_promote",
    "confirmed-pre_notify_promoted",
    "confirmed-pre_notify_demote",
    "confirmed-pre_notify_demoted",
    "confirmed-pre_notify_stonith",
    "post_notify_start",
    "post_notify_running",
    "post_notify_stop",
    "post_notify_stopped",
    "post_notify_promote",
    "post_notify_promoted",
    "post_notify_demote",
    "post_notify_demoted",
    "post_notify_stonith",
    "confirmed-post_notify_start",
    "confirmed-post_notify_running",
    "confirmed-post_notify_stop",
    "confirmed-post_notify_stopped",
    "confirmed-post_notify_promote",
    "confirmed-post_notify_promoted",
    "confirmed-post_notify_demote",
    "confirmed-post_notify_demoted",
    "confirmed-post_notify_stonith",
];

/// Returns the notification task for a phase (such as `pre` or `confirmed-post`) and an operation
/// name.
pub(crate) fn notification(when: &str, about: &str) -> Task {
    let is = |key: &&str| key.split_once("_notify_") == Some((when, about));
    NOTIFICATIONS.iter().position(is).map_or(NOTIFY, Task::notification)
}

/// The task and interval that identify an action of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) task: Task,
    pub(crate) interval_ms: u64,
}

impl Key {
    /// Returns the key of a non-recurring action.
    pub(crate) fn once(task: Task) -> Self {
        Self { task, interval_ms: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_custom_recurring_operation_has_one_task_that_sorts_by_name() {
        let recurring = |name| of_operation(name, 1000).unwrap();
        let (verify, backup) = (recurring("verify"), recurring("backup"));
        assert_eq!((verify.name(), backup.name()), ("verify", "backup"));
        assert_eq!(recurring("verify"), verify);
        assert!(backup < verify && MONITOR < backup);
        assert!(verify.is_custom() && !verify.is_notification());
        assert_eq!((recurring("monitor"), of_operation("verify", 0)), (MONITOR, None));
    }
}
