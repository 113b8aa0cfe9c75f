//! Admits requests about drills and rolling restarts to the log, and serves their record.
//!
//! A driver carries a run out as root. So the rights for its steps are checked here, when a user
//! begins or resumes it. Only the constraints of a drill are written with the user's own rights.

use cib::acl::{self, Permissions};
use crmd::core::Now;
use crmd::core::entry::Entry;
use crmd::core::interface::Duty;
use membership::raft;
use model::ExitCode;
use model::feature::Feature;
use status::procedure::{self, Holds, Ledger, Plan, Proved, Refusal, Request, State, Step, Task};
use status::time::Time;

use super::interface::Output;
use super::message::{Ask, Caller, Change, Outcome, Requester, ToolId};
use super::node_core::NodeCore;
use super::state::Pending;
use super::store;

/// The size limit of a request. Each snapshot of the log contains the plans.
const REQUEST_BYTES_MAX: usize = 4 << 20;

/// Converts a refusal of the ledger to a response.
pub(super) fn refused(refusal: &Refusal) -> Outcome {
    let code = match refusal {
        Refusal::Busy { .. } => ExitCode::Exists,
        Refusal::Outdated => ExitCode::Old,
        Refusal::Size => ExitCode::Usage,
    };
    Outcome::refused(code, refusal.to_string())
}

fn denied(caller: &Caller, what: &str) -> Outcome {
    let text = format!("the access lists do not let user `{}` {what}", caller.user);
    Outcome::refused(ExitCode::InsufficientPriv, text)
}

impl NodeCore {
    /// Returns the committed record of drills and rolling restarts.
    pub fn procedures(&self) -> &Ledger {
        self.store.procedures()
    }

    /// Returns `true` if this node must run a driver: it acts as the DC, and there is a run to
    /// advance or a hold to remove.
    pub fn needs_driver(&self) -> bool {
        self.duty() != Duty::Member
            && (self.policy.has_holds || self.procedures().needs_driver())
            && !self.is_leaving()
    }

    /// Responds with this node's copy of the ledger. The message is the number of its last event, by
    /// which a driver knows whether the event files are complete.
    pub(super) fn read_procedures(&self, change: &Change) -> Outcome {
        if let Err(outcome) = self.may_read_all(&change.caller) {
            return outcome;
        }
        let ledger = self.procedures();
        let is_known = change.base == ledger.revision.to_string();
        let xml = if is_known {
            String::new()
        } else {
            serde_json::to_string(ledger).unwrap_or_default()
        };
        let last_event = self.journal.last_number(self.settings.me);
        let message = last_event.map(|number| number.to_string()).unwrap_or_default();
        Outcome { xml, message, ..Outcome::done() }
    }

    /// Sends a local tool's request to the DC, whose version may not know such requests.
    pub(super) fn route_procedure(
        &mut self,
        now: Now,
        id: ToolId,
        change: Change,
        out: &mut Vec<Output>,
    ) {
        match self.require_procedures() {
            Err(outcome) if self.has_older_dc() => out.push(Output::Reply { id, outcome }),
            Ok(()) | Err(_) => self.route_request(now, id, Ask::Change(change), out),
        }
    }

    /// Checks a request on the DC, and proposes it.
    pub(super) fn propose_procedure(
        &mut self,
        now: Now,
        requester: Requester,
        change: &Change,
        out: &mut Vec<Output>,
    ) {
        match self.admit_procedure(now, change) {
            Ok(entry) => {
                let id = self.log.requests.open(Pending::Procedure(requester));
                let data = store::encode(&Entry::Procedure(entry));
                self.notify_consensus(now, raft::Event::Propose { id, data });
            }
            Err(outcome) => self.respond(requester, outcome, out),
        }
    }

    /// Returns the response to an applied request. Its message is the number of the newest run.
    pub(super) fn procedure_done(&self) -> Outcome {
        let number = self.procedures().current().map_or(0, |run| run.number);
        Outcome { message: number.to_string(), ..Outcome::done() }
    }

    fn admit_procedure(&self, now: Now, change: &Change) -> Result<serde_json::Value, Outcome> {
        let invalid =
            |error| Outcome::refused(ExitCode::Usage, format!("invalid request: {error}"));
        if change.xml.len() > REQUEST_BYTES_MAX {
            return Err(Outcome::refused(
                ExitCode::DataErr,
                "the plan is too large; name fewer services",
            ));
        }
        let request: Request = serde_json::from_str(&change.xml).map_err(invalid)?;
        if matches!(request, Request::Begin { .. } | Request::Resume { .. }) {
            self.require_procedures()?;
        }
        self.may_request(&change.caller, &request)?;
        let (user, time) = (change.caller.user.clone(), Time::from_unix_ms(now.wall.0));
        let entry = procedure::Entry { user, time, request };
        let value = serde_json::to_value(&entry).map_err(invalid)?;
        self.procedures().clone().apply(entry).map_err(|refusal| refused(&refusal))?;
        Ok(value)
    }

    fn require_procedures(&self) -> Result<(), Outcome> {
        let required = self.levels().require(Feature::Procedures);
        required.map_err(|refusal| Outcome::refused(refusal.exit_code(), refusal.to_string()))
    }

    fn permissions(&self, caller: &Caller) -> Permissions {
        Permissions::of(self.store.committed(), &caller.user, &caller.groups)
    }

    /// Plans and reports name any resource and node, so they need the right to read everything.
    fn may_read_all(&self, caller: &Caller) -> Result<(), Outcome> {
        let permissions = self.permissions(caller);
        if matches!(permissions, Permissions::All) {
            return Ok(());
        }
        let document = self.document();
        match permissions.readable(&document).is_some_and(|seen| seen == document) {
            true => Ok(()),
            false => Err(denied(caller, "read the whole configuration and status")),
        }
    }

    /// Checks the plan of a restricted user. The access lists judge each further constraint when it
    /// is written.
    fn may_move(&self, caller: &Caller, plan: &Plan) -> Result<(), Outcome> {
        let is_about_nodes = |step: &Step| {
            step.task.target().is_some()
                || step.proves.iter().any(|one| matches!(one, Proved::Fencing(_)))
        };
        if plan.steps.iter().any(is_about_nodes) {
            return Err(denied(caller, "stop or fence nodes"));
        }
        let Some(Task::Move { service, node, .. }) = plan.steps.first().map(|step| &step.task)
        else {
            return Ok(());
        };
        let before = self.store.committed();
        let after = Holds::preferring(service, node).written_into(before);
        self.permissions(caller)
            .check(before, &after)
            .map_err(|_| denied(caller, "write constraints"))
    }

    fn may_request(&self, caller: &Caller, request: &Request) -> Result<(), Outcome> {
        let is_unrestricted = matches!(self.permissions(caller), Permissions::All);
        let is_owner = self.procedures().current().is_some_and(|run| run.user == caller.user);
        match request {
            Request::Begin { .. } | Request::Resume { .. } if is_unrestricted => Ok(()),
            Request::Begin { plan } | Request::Resume { plan, .. } => {
                // A new run would replace a stopped one.
                let is_stopped =
                    self.procedures().current().is_some_and(|run| run.state == State::Stopped);
                if is_stopped && !is_owner {
                    return Err(denied(caller, "change the run of another user"));
                }
                self.may_read_all(caller)?;
                self.may_move(caller, plan)
            }
            Request::Abort { .. } | Request::Checked { .. } if !is_unrestricted && !is_owner => {
                Err(denied(caller, "change the run of another user"))
            }
            Request::Advance { .. } if !acl::is_exempt(&caller.user) => {
                Err(denied(caller, "record the progress of a run"))
            }
            Request::Abort { .. } | Request::Checked { .. } | Request::Advance { .. } => Ok(()),
        }
    }
}
