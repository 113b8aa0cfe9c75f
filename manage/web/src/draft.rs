//! The edits that a user collects to plan and apply them together. pcsd keeps them with the log-in.

use admin::action::Change;
use serde::{Deserialize, Serialize};

use crate::context::{Context, send};
use crate::failure::{Failure, FailureKind, Result};
use crate::protocol::{DRAFT_MAX, Frame};
use crate::seal;

/// The address of the page that shows the draft.
pub(crate) const PATH: &str = "/draft";

/// The collected edits, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Draft(pub(crate) Vec<Change>);

impl Draft {
    /// Returns the draft of the request's log-in.
    pub(crate) fn of(context: &Context) -> Self {
        let login = context.request.login.as_ref();
        login.and_then(|one| seal::open(&one.seal_key, one.draft.as_ref()?)).unwrap_or_default()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the draft with one more edit.
    pub(crate) fn with(mut self, edit: Change) -> Self {
        self.0.push(edit);
        self
    }

    /// Returns all edits as one change. It overrides errors if one of them does.
    pub(crate) fn change(&self) -> Change {
        Change {
            actions: self.0.iter().flat_map(|one| one.actions.clone()).collect(),
            force: self.0.iter().any(|one| one.force),
        }
    }

    /// Makes this the draft of the request's log-in.
    pub(crate) fn store(&self, context: &Context) -> Result<()> {
        let new = (!self.is_empty()).then(|| context.seal(self)).transpose()?;
        if new.as_ref().is_some_and(|text| text.len() > DRAFT_MAX) {
            let detail = "The draft is full. Apply it first, or apply this change alone.";
            return Err(Failure::new(FailureKind::Rejected, detail));
        }
        send(&Frame::Draft { old: context.login()?.draft.clone(), new }, &[]);
        Ok(())
    }
}

/// Discards the draft of the request's log-in, if it is still `sealed`.
pub(crate) fn discard(sealed: String) {
    send(&Frame::Draft { old: Some(sealed), new: None }, &[]);
}

/// Runs `work` on the configuration as it would be with the draft, so that a form shows the values
/// and offers the resources that are only collected. A draft that no longer fits is ignored.
pub(crate) fn assuming<T>(context: &mut Context, work: impl FnOnce(&mut Context) -> T) -> T {
    let draft = Draft::of(context);
    if draft.is_empty() {
        return work(context);
    }
    // The status is read once for each request, and must be the real one.
    let _status = context.status();
    let assumption = context.session.assume(&draft.change());
    context.take_messages();
    let result = work(context);
    assumption.into_iter().for_each(|one| context.session.end_assumption(one));
    result
}
