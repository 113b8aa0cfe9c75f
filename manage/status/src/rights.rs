//! The questions with which a plan asks the node daemon what the access lists allow.
//!
//! A user cannot always read the access lists. Each question travels as the `action` of a change,
//! and changes nothing. An older daemon refuses it as an unknown change.

/// A permission that a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Right {
    /// The permission to apply the patch that comes with the question.
    Patch,
    /// The permission to change the status section, as a cleanup does.
    Status,
    /// The permission to act on nodes, as a fencing does.
    Manage,
}

impl Right {
    pub fn action(self) -> &'static str {
        match self {
            Self::Patch => "may-patch",
            Self::Status => "may-change-status",
            Self::Manage => "may-manage",
        }
    }

    pub fn of_action(action: &str) -> Option<Self> {
        [Self::Patch, Self::Status, Self::Manage].into_iter().find(|one| one.action() == action)
    }
}
