//! Tracks the clients that wait for a fencing to finish.

use super::history::{Record, State};
use super::interface::Effect;
use super::outbox::Outbox;
use super::request::{Action, ClientId, Request, Target};

/// The waiting clients, each with its requested target and action.
#[derive(Clone, Debug, Default)]
pub(super) struct Clients(Vec<(ClientId, Target, Action)>);

impl Clients {
    pub(super) fn add(&mut self, client: ClientId, request: &Request) {
        self.0.push((client, request.target.clone(), request.action));
    }

    /// Tells the clients that wait for an open fencing that its result will not arrive here.
    pub(super) fn give_up(&mut self, record: &Record, out: &mut Outbox<'_>) {
        let why = format!(
            "{} coordinates this fencing and does not respond, so the result is unknown; \
             look at 'pcs stonith history' on that node",
            record.origin
        );
        self.respond(&Record { state: State::Failed(why), ..record.clone() }, out);
    }

    /// Sends the result of a finished fencing to the clients that wait for it.
    pub(super) fn respond(&mut self, record: &Record, out: &mut Outbox<'_>) {
        let Request { target, action: done, .. } = &record.request;
        let waits = |(_, other, action): &mut (ClientId, Target, Action)| {
            other.is_same(target) && action.ends_boot() == done.ends_boot()
        };
        for (client, _, action) in self.0.extract_if(.., waits) {
            let result = match &record.state {
                State::Failed(why) => Err(why.clone()),
                State::Done if record.refuted => Err(record.why_refuted()),
                State::Done if (action, *done) == (Action::Off, Action::Reboot) => Err(format!(
                    "{} was already being rebooted, so it was not switched off; repeat the \
                     request",
                    target.name
                )),
                State::Done | State::Pending | State::Held(_) => Ok(record.proof.clone()),
            };
            out.push(Effect::Answer { client, result });
        }
    }
}
