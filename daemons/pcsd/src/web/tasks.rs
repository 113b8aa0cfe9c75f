//! The table of running and recently finished changes.

use std::time::{Duration, Instant, SystemTime};

use status::time::Time;
use web::protocol::{Frame, Task, TaskState};
use web::{Failure, FailureKind};

/// The maximum number of tasks. It exceeds the number of workers that can make changes at the same
/// time, so a full table always has a finished task to drop.
const TASKS_MAX: usize = 128;

/// The number of messages that a task keeps. Older ones are dropped.
const MESSAGES_MAX: usize = 200;

/// The maximum length of a title or a message in characters.
const TEXT_MAX: usize = 2000;

/// The time for which a finished task is kept.
const RETENTION: Duration = Duration::from_secs(3600);

#[derive(Debug)]
struct Entry {
    owner: String,
    task: Task,
    end: Option<Instant>,
}

/// The tasks of all users, oldest first. Expired ones are removed on access, so no timer is needed.
#[derive(Debug, Default)]
pub(super) struct Tasks(Vec<Entry>);

impl Tasks {
    /// Registers a running task. `next` is the path of the page that shows its result.
    pub(super) fn start(&mut self, id: &str, owner: &str, title: &str, next: &str) -> Task {
        if self.0.len() >= TASKS_MAX
            && let Some(oldest) = self.0.iter().position(|entry| entry.end.is_some())
        {
            self.0.remove(oldest);
        }
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let task = Task {
            id: id.to_owned(),
            title: shorten(title),
            start_time: Time::from_unix_ms(now.as_millis().try_into().unwrap_or(i64::MAX)),
            state: TaskState::Running,
            messages: Vec::new(),
            waiting: None,
            error: None,
            version: None,
            next: shorten(web::login::local_path(next)),
        };
        self.0.push(Entry { owner: owner.to_owned(), task: task.clone(), end: None });
        task
    }

    /// Returns a task if it belongs to `user`.
    pub(super) fn get(&mut self, id: &str, user: &str, now: Instant) -> Option<Task> {
        self.of_user(user, now).find(|task| task.id == id).cloned()
    }

    /// Returns the tasks of `user`, oldest first.
    pub(super) fn list(&mut self, user: &str, now: Instant) -> Vec<Task> {
        self.of_user(user, now).cloned().collect()
    }

    fn of_user(&mut self, user: &str, now: Instant) -> impl Iterator<Item = &Task> {
        self.0.retain(|entry| {
            entry.end.is_none_or(|end| now.saturating_duration_since(end) < RETENTION)
        });
        self.0.iter().filter(move |entry| entry.owner == user).map(|entry| &entry.task)
    }

    /// Applies a frame of the task's worker. A finished task no longer changes.
    pub(super) fn update(&mut self, id: &str, frame: Frame, now: Instant) {
        let running = self.0.iter_mut().find(|entry| entry.task.id == id && entry.end.is_none());
        let Some(Entry { task, end, .. }) = running else { return };
        match frame {
            Frame::Message(text) => {
                if task.messages.len() >= MESSAGES_MAX {
                    task.messages.remove(0);
                }
                task.messages.push(shorten(&text));
            }
            Frame::Waiting(text) => task.waiting = (!text.is_empty()).then(|| shorten(&text)),
            Frame::Committed(version) => task.version = Some(shorten(&version)),
            Frame::Finished(error) => {
                task.state = if error.is_some() { TaskState::Failed } else { TaskState::Done };
                (task.waiting, task.error, *end) = (None, error, Some(now));
            }
            Frame::Response { .. } | Frame::Started { .. } | Frame::Draft { .. } => {}
        }
    }

    /// Records the end of the task's worker. If the task has not finished, its outcome is unknown.
    pub(super) fn close(&mut self, id: &str, now: Instant) {
        self.update(id, Frame::Finished(Some(unknown_outcome())), now);
    }
}

/// Returns the error of a change whose worker reported no result.
pub(super) fn unknown_outcome() -> Failure {
    let detail = "The change may or may not have been made. Check the status and the history.";
    Failure::new(FailureKind::OutcomeUnknown, detail)
}

fn shorten(text: &str) -> String {
    match text.char_indices().nth(TEXT_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_owner_sees_a_task_until_an_hour_after_its_end() {
        let (mut tasks, now) = (Tasks::default(), Instant::now());
        assert_eq!(tasks.start("1", "ann", "Stop", "//example.org").next, "/");
        assert!(tasks.get("1", "bob", now).is_none());
        assert!(tasks.get("1", "ann", now + RETENTION).is_some());
        assert!(tasks.list("bob", now).is_empty());
        tasks.update("1", Frame::Committed("0.8".to_owned()), now);
        tasks.update("1", Frame::Finished(None), now + RETENTION);
        assert_eq!(tasks.list("ann", now + RETENTION)[0].version.as_deref(), Some("0.8"));
        tasks.close("1", now + RETENTION);
        assert_eq!(tasks.get("1", "ann", now + RETENTION).unwrap().state, TaskState::Done);
        assert!(tasks.get("1", "ann", now + 2 * RETENTION).is_none());
    }

    #[test]
    fn a_task_without_a_result_has_an_unknown_outcome() {
        let (mut tasks, now) = (Tasks::default(), Instant::now());
        tasks.start("1", "ann", "Stop", "/");
        tasks.close("1", now);
        let task = tasks.get("1", "ann", now).unwrap();
        assert_eq!(task.state, TaskState::Failed);
        assert_eq!(task.error.unwrap().kind, FailureKind::OutcomeUnknown);
    }

    #[test]
    fn the_table_is_bounded_and_keeps_running_tasks() {
        let (mut tasks, now) = (Tasks::default(), Instant::now());
        tasks.start("running", "ann", "Stop", "/");
        for number in 0..2 * MESSAGES_MAX {
            tasks.start(&number.to_string(), "ann", "Start", "/");
            tasks.close(&number.to_string(), now);
            tasks.update("running", Frame::Message("ä".repeat(2 * TEXT_MAX)), now);
        }
        assert_eq!(tasks.0.len(), TASKS_MAX);
        let messages = tasks.get("running", "ann", now).unwrap().messages;
        assert_eq!((messages.len(), messages[0].chars().count()), (MESSAGES_MAX, TEXT_MAX + 1));
    }
}
