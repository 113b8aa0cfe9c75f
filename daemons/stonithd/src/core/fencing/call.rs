//! Tracks a request for a member to run a fence device, from sending it to receiving the result.

use model::{Monotonic, NodeId};

use crate::core::context::Context;
use crate::core::interface::{Call, Message};
use crate::core::outbox::Outbox;

/// The time allowed for message delivery, in addition to the device's timeout.
const DELIVERY_MS: u64 = 5_000;

/// A request for a member to run a fence device, whose result has not been processed yet. Every
/// state has a deadline.
#[derive(Clone, Debug)]
pub(super) struct OpenCall {
    member: NodeId,
    call: Call,
    state: CallState,
    deadline: Monotonic,
    is_withdrawn: bool,
    result: Option<Result<String, String>>,
}

#[derive(Clone, Copy, Debug)]
enum CallState {
    /// The agent has not started yet. It waits for its delay or behind other fencings, each of
    /// which may take `turn_ms`.
    Queued {
        since: Monotonic,
        turn_ms: u64,
        repeat_at: Monotonic,
    },
    Running,
}

/// The outcome of asking a member to run a fence device.
pub(super) struct CallOutcome {
    pub(super) member: NodeId,
    pub(super) result: Result<String, String>,
    /// `false` if the member has confirmed that no agent was started.
    pub(super) may_have_run: bool,
    /// `true` if the outcome is unknown because the member was lost or timed out. The agent may
    /// have succeeded.
    pub(super) is_unknown: bool,
    pub(super) was_withdrawn: bool,
    /// The time by which the device had to finish.
    pub(super) deadline: Monotonic,
}

impl OpenCall {
    /// Tracks a fence agent that is already running on `member` and must finish by `deadline`.
    pub(super) fn running(member: NodeId, call: Call, deadline: Monotonic) -> Self {
        let (state, deadline) = (CallState::Running, deadline + DELIVERY_MS);
        Self { member, call, state, deadline, is_withdrawn: false, result: None }
    }

    /// Tracks a request to run a fence agent, for a `member` that will report when the agent
    /// starts.
    pub(super) fn queued(member: NodeId, call: Call, since: Monotonic, turn_ms: u64) -> Self {
        let state = CallState::Queued { since, turn_ms, repeat_at: since + DELIVERY_MS };
        Self { state, ..Self::running(member, call, since + turn_ms) }
    }

    pub(super) fn is(&self, member: NodeId, step: u64) -> bool {
        (self.member, self.call.step) == (member, step)
    }

    pub(super) fn member(&self) -> NodeId {
        self.member
    }

    /// Returns the device if its agent has started.
    pub(super) fn running_device(&self) -> Option<&str> {
        matches!(self.state, CallState::Running).then_some(&self.call.device)
    }

    /// Sends the member the request to run the device, or the withdrawal of that request. The
    /// member ignores duplicates.
    pub(super) fn send(&self, out: &mut Outbox<'_>) {
        let Call { fencing, step, .. } = self.call;
        let message = match self.is_withdrawn {
            true => Message::Withdraw { fencing, step },
            false => Message::Run(self.call.clone()),
        };
        out.send(self.member, message);
    }

    /// Asks the member not to start another attempt. If a fence agent is already switching the
    /// target off, the agent keeps its original deadline.
    pub(super) fn withdraw(&mut self, now: Monotonic, out: &mut Outbox<'_>) {
        if self.is_withdrawn || self.result.is_some() {
            return;
        }
        self.is_withdrawn = true;
        if self.running_device().is_none() || !self.call.action.ends_boot() {
            self.deadline = now + DELIVERY_MS;
        }
        self.send(out);
    }

    pub(super) fn mark_started(&mut self, now: Monotonic, timeout_ms: u64) {
        self.state = CallState::Running;
        if !self.is_withdrawn || self.call.action.ends_boot() {
            self.deadline = now + timeout_ms + DELIVERY_MS;
        }
    }

    pub(super) fn set_result(&mut self, result: Result<String, String>) {
        self.result = Some(result);
    }

    /// Returns the outcome of this agent call once its result has arrived, the member that runs it
    /// is lost, or its deadline has passed.
    pub(super) fn poll(&mut self, context: &Context, out: &mut Outbox<'_>) -> Option<CallOutcome> {
        let now = context.now.monotonic;
        let was_withdrawn = self.is_withdrawn;
        let may_have_run =
            self.running_device().is_some() || self.result.as_ref().is_none_or(Result::is_ok);
        let is_unknown = self.result.is_none();
        let result = if let Some(result) = self.result.take() {
            result
        } else if !context.cluster.is_present(self.member) {
            Err("the node that ran the agent was lost".to_owned())
        } else if self.deadline <= now {
            self.withdraw(now, out);
            Err("the node that ran the agent did not respond".to_owned())
        } else {
            self.resend_while_queued(context, out);
            return None;
        };
        let Self { member, deadline, .. } = *self;
        Some(CallOutcome { member, result, may_have_run, is_unknown, was_withdrawn, deadline })
    }

    /// Periodically resends a request whose agent has not started, and extends its deadline by
    /// `turn_ms` for each fencing that may be ahead of it.
    fn resend_while_queued(&mut self, context: &Context, out: &mut Outbox<'_>) {
        let now = context.now.monotonic;
        let CallState::Queued { since, turn_ms, repeat_at } = &mut self.state else { return };
        if self.is_withdrawn {
            return;
        }
        let turns = u64::try_from(context.in_progress().count()).unwrap_or(u64::MAX);
        self.deadline = self.deadline.max(*since + turn_ms.saturating_mul(turns) + DELIVERY_MS);
        if *repeat_at <= now {
            *repeat_at = now + DELIVERY_MS;
            self.send(out);
        }
    }
}
