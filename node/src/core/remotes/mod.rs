//! Makes this node the router of remote nodes.
//!
//! It holds their connections, passes commands and reports between them and the DC, and tells all
//! members how the connections stand. The controller decides what a lost connection means.

mod bridge;
mod leases;
mod timing;
mod visits;

use std::collections::BTreeSet;

use crmd::core::entry::Entry;
use crmd::core::link::{Links, RemoteNode};
use crmd::core::{self as controller, Now, attributes};
use model::feature::Feature;
use model::remote::{
    Dial, Endpoint, FromRemote, Hello, LinkError, Request, Response, ToRemote, WatchdogCommand,
};
use model::{
    BootId, ExecutorCommand, ExecutorPolicy, ExecutorReport, ExitCode, NodeId, NodeName, Safeguard,
};

use super::alerts::AlertEvent;
use super::interface::Output;
use super::message::{PeerMessage, RemoteMessage};
use super::node_core::NodeCore;
use super::remote_io::{Errand, LinkEvent, RemoteInput, RemoteOutput};
use super::state::{RemoteLink, Standing};
use super::store;
use super::tickets::Receiver;

/// The settings that a router sends to each of its remote nodes whenever they change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Terms {
    may_start: bool,
    limits: ExecutorPolicy,
}

impl NodeCore {
    pub(super) fn handle_remote_input(
        &mut self,
        now: Now,
        input: RemoteInput,
        out: &mut Vec<Output>,
    ) {
        match input {
            RemoteInput::Restore { name, connection } => {
                let link = RemoteLink::restored(now.monotonic, self.settings.token_ms, connection);
                self.remote_links.links.insert(name, link);
            }
            RemoteInput::Request { id, request: Request::Connect { name, endpoint } } => {
                self.claim(id, name, endpoint, out);
            }
            RemoteInput::Request { id, request: Request::Disconnect { name } } => {
                self.take_link(&name, out);
                out.push(Output::Remote(RemoteOutput::Close { name }));
                // The DC must know of the change before it gets the agent's result.
                self.remote_links.touch();
                self.report_links(now, out);
                respond(id, Response::Disconnected, out);
            }
            RemoteInput::Healthy => return self.grant_leases(out),
            RemoteInput::Sound => return self.bridge_leases(now, out),
            RemoteInput::Visited { errand, stamp } => return self.visited(now, errand, stamp, out),
            RemoteInput::Link { name, attempt, event } => {
                if self.remote_links.links.get(&name).is_some_and(|link| link.attempt == attempt) {
                    return self.handle_link_event(now, name, event, out);
                }
            }
        }
        self.remote_links.touch();
    }

    /// Removes a link, and answers an agent that waits for it.
    fn take_link(&mut self, name: &NodeName, out: &mut Vec<Output>) -> Option<RemoteLink> {
        let link = self.remote_links.links.remove(name)?;
        if let Some(id) = link.request() {
            let error = LinkError::Unreachable("another request has replaced this one".to_owned());
            respond(id, Response::Failed(error), out);
        }
        Some(link)
    }

    /// Takes a remote node over, which only a node that may start resources does.
    fn claim(&mut self, id: u64, name: NodeName, endpoint: Endpoint, out: &mut Vec<Output>) {
        let refusal = if let Err(outcome) = self.roster().require_feature(Feature::RemoteNodes) {
            let is_final = outcome.code != ExitCode::TempFail;
            Some(if is_final { LinkError::Rejected } else { LinkError::Unreachable }(
                outcome.message,
            ))
        } else if !self.view.quorate && !self.policy.ignores_quorum {
            Some(self.quorum_error())
        } else {
            None
        };
        if let Some(error) = refusal {
            return respond(id, Response::Failed(error), out);
        }
        let former = self.take_link(&name, out);
        self.remote_links.links.insert(name.clone(), RemoteLink::claiming(id, endpoint, former));
        self.dial(name, Dial::Claim, out);
    }

    /// Returns the error that ends an agent's attempts. A later one could succeed after the majority
    /// has placed the connection elsewhere, and would displace it.
    fn quorum_error(&self) -> LinkError {
        LinkError::Rejected(format!("{} has lost the quorum", self.name_of(self.settings.me)))
    }

    /// Ends the attempts to take over remote nodes.
    fn cancel_claims(&mut self, out: &mut Vec<Output>) {
        let new = self.remote_links.links.iter().filter(|(_, link)| link.is_new());
        let claims = new.filter_map(|(name, link)| Some((name.clone(), link.request()?)));
        for (name, id) in claims.collect::<Vec<_>>() {
            self.remote_links.links.remove(&name);
            out.push(Output::Remote(RemoteOutput::Close { name }));
            respond(id, Response::Failed(self.quorum_error()), out);
        }
    }

    fn dial(&mut self, name: NodeName, dial: Dial, out: &mut Vec<Output>) {
        let (attempt, router) = (self.remote_links.next_attempt(), self.name_of(self.settings.me));
        let timing = self.timing_of(&name);
        let Some(link) = self.remote_links.links.get_mut(&name) else { return };
        (link.attempt, link.timing) = (attempt, timing);
        let (token_ms, custom_timing) = (timing.token_ms, timing.is_custom().then_some(timing));
        let hello = Hello { name, router: router.into(), dial, token_ms, custom_timing };
        out.push(Output::Remote(RemoteOutput::Dial {
            attempt,
            endpoint: link.endpoint.clone(),
            hello,
        }));
    }

    fn handle_link_event(
        &mut self,
        now: Now,
        name: NodeName,
        event: LinkEvent,
        out: &mut Vec<Output>,
    ) {
        let Some(link) = self.remote_links.links.get_mut(&name) else { return };
        let request = link.request();
        let response = match event {
            LinkEvent::Message(FromRemote::Report(report)) => {
                return self.handle_remote_report(now, name, report, out);
            }
            LinkEvent::Message(FromRemote::LeaseRequest(at)) => {
                return link.lease_request = Some(at);
            }
            LinkEvent::Message(FromRemote::Armed(watchdog)) => {
                link.watchdog = watchdog;
                None
            }
            LinkEvent::Message(FromRemote::Leaving) => {
                link.is_leaving = true;
                None
            }
            LinkEvent::Up(greeting) => {
                link.connected(greeting);
                self.send_terms(&name, out);
                Some(Response::Connected(greeting.session))
            }
            LinkEvent::Down(error) => {
                let is_new = link.is_new();
                if is_new {
                    self.remote_links.links.remove(&name);
                } else {
                    link.ended(now.monotonic, link.timing.connection_ms(), &error);
                }
                // Further attempts would delay this node's shutdown.
                let gives_up = is_new && self.is_leaving();
                // They would also delay the attempt of a member that reaches the remote node.
                let is_cut_off =
                    is_new && self.controller.is_unreachable_from(name.as_str(), self.settings.me);
                let me = self.name_of(self.settings.me);
                Some(Response::Failed(match gives_up {
                    true => {
                        LinkError::Rejected(format!("{error}, and {me} is leaving the cluster"))
                    }
                    false if is_cut_off => LinkError::Rejected(error.to_string()),
                    false => error,
                }))
            }
        };
        self.remote_links.touch();
        self.report_links(now, out);
        if let Some((id, response)) = request.zip(response) {
            respond(id, response, out);
        }
    }

    fn handle_remote_report(
        &mut self,
        now: Now,
        name: NodeName,
        report: ExecutorReport,
        out: &mut Vec<Output>,
    ) {
        let (log, dc) = ((self.leadership.generation, self.leadership.term), self.dc());
        let Some(link) = self.remote_links.links.get_mut(&name) else { return };
        // A former DC's request may arrive after that of its successor in the same term.
        let mut receivers: BTreeSet<NodeId> =
            link.joined_by.map(|(_, dc)| dc).into_iter().chain(dc).collect();
        match &report {
            ExecutorReport::Refused { authority, highest, .. } => {
                let join = link.joined_by.map(|(join, _)| join).filter(|join| join == authority);
                let is_current = self.view.quorate && (authority.generation, authority.term) == log;
                if join.is_some() && is_current && (highest.generation, highest.term) > log {
                    // The executor remembers a term of another log, for example of a cluster that
                    // was set up again. A newer DC of this log would have displaced this node.
                    let reset =
                        ExecutorCommand::GiveWay { keeps_authority: false, only: Some(Vec::new()) };
                    for command in [reset, ExecutorCommand::Join { authority: *authority }] {
                        send_to_remote(&name, ToRemote::Command(command), out);
                    }
                    return;
                }
                receivers = link.commander.into_iter().collect();
            }
            ExecutorReport::Result { report: number, record } if *number > link.alerted => {
                link.alerted = *number;
                if AlertEvent::triggers_alert(record) {
                    let (node, record) = (name.to_string(), Box::new(record.clone()));
                    self.alert(now, &AlertEvent::Operation { node, record }, out);
                }
            }
            ExecutorReport::Result { .. } | ExecutorReport::History { .. } => {}
            ExecutorReport::Clock(time) => {
                return self.note_executor_clock(now, Receiver::Remote(name), *time);
            }
        }
        // A report that reaches no DC is part of the history that the next one asks for.
        for to in receivers {
            let message = RemoteMessage::Report { name: name.clone(), report: report.clone() };
            self.send_remote_message(now, to, message, out);
        }
    }

    fn send_remote_message(
        &mut self,
        now: Now,
        to: NodeId,
        message: RemoteMessage,
        out: &mut Vec<Output>,
    ) {
        if to == self.settings.me {
            self.handle_remote_message(now, to, message, out);
        } else {
            self.send(to, PeerMessage::Remotes(message), out);
        }
    }

    pub(super) fn handle_remote_message(
        &mut self,
        now: Now,
        from: NodeId,
        message: RemoteMessage,
        out: &mut Vec<Output>,
    ) {
        match message {
            RemoteMessage::Links(links) => {
                self.notify_controller(now, controller::Event::RemoteLinks { router: from, links });
            }
            RemoteMessage::Report { name, report } => {
                let node = self.controller.remote_id(name.as_str());
                if let Some(node) = node.filter(|node| self.controller.router(*node) == Some(from))
                {
                    self.notify_controller(now, controller::Event::Executor { node, report });
                }
            }
            RemoteMessage::Forward { name, message } => self.forward(from, &name, message, out),
            RemoteMessage::Probe { name, survey } => {
                self.probe(now, Errand::Probe { asker: from, survey }, &name, out);
            }
            RemoteMessage::Probed { survey, is_reached } => {
                self.remote_links.surveys.note_response(survey, from, is_reached);
            }
        }
    }

    /// Passes a message of the DC `from` to a remote node.
    fn forward(&mut self, from: NodeId, name: &NodeName, message: ToRemote, out: &mut Vec<Output>) {
        let is_dc = self.dc() == Some(from);
        let Some(link) = self.remote_links.links.get_mut(name) else { return };
        match &message {
            ToRemote::Command(ExecutorCommand::Join { authority }) => {
                let term = |one: model::Authority| (one.generation, one.term);
                if is_dc || link.joined_by.is_none_or(|(known, _)| term(known) <= term(*authority))
                {
                    link.joined_by = Some((*authority, from));
                }
            }
            ToRemote::Command(
                ExecutorCommand::Execute { .. }
                | ExecutorCommand::Cancel { .. }
                | ExecutorCommand::Forget { .. },
            )
            | ToRemote::Watchdog(WatchdogCommand::Arm(_)) => {}
            // The executor cannot tell whether the other messages come from a former DC.
            _ if link.joined_by.is_none_or(|(_, dc)| dc != from && !is_dc) => return,
            ToRemote::Command(_) | ToRemote::MayLeave | ToRemote::Watchdog(_) => {}
        }
        link.commander = Some(from);
        if link.is_up() {
            send_to_remote(name, message, out);
        }
    }

    /// Returns `true` if resources may run on a remote node that has no connection.
    pub fn may_hide_resources(&self, remote: &RemoteNode) -> bool {
        // After a boot, a node without quorum does not know whether its last entries are committed.
        let allows_resources = |data: &[u8]| {
            matches!(store::decode(data), Ok(Entry::Node(record))
                if record.may_run() && record.name.as_ref() == Some(&remote.name))
        };
        let is_in_doubt = !self.view.quorate && !remote.is_connected;
        remote.may_hide_resources
            || (is_in_doubt && self.consensus.unapplied().any(allows_resources))
    }

    pub(super) fn is_remote(&self, node: NodeId) -> bool {
        self.controller.remote_name(node).is_some()
    }

    /// Sends a message of the controller to a remote node, or drops it if that has no router.
    pub(super) fn send_through_router(
        &mut self,
        now: Now,
        node: NodeId,
        message: ToRemote,
        out: &mut Vec<Output>,
    ) {
        let name = self.controller.remote_name(node).cloned();
        if let Some((router, name)) = self.controller.router(node).zip(name) {
            self.send_remote_message(now, router, RemoteMessage::Forward { name, message }, out);
        }
    }

    fn send_terms(&self, name: &NodeName, out: &mut Vec<Output>) {
        let Terms { may_start, limits } = self.remote_terms;
        for command in
            [ExecutorCommand::Policy(limits), ExecutorCommand::Quorate { quorate: may_start }]
        {
            send_to_remote(name, ToRemote::Command(command), out);
        }
    }

    /// Resumes and judges broken connections, and passes on what has changed.
    pub(super) fn update_remote_links(&mut self, now: Now, out: &mut Vec<Output>) {
        self.end_surveys(now);
        self.update_bridge();
        let terms = Terms {
            may_start: self.view.quorate || self.policy.ignores_quorum,
            limits: ExecutorPolicy { stop_without_daemon_ms: None, ..self.policy.executor_limits },
        };
        if terms != self.remote_terms {
            self.remote_terms = terms;
            if !terms.may_start {
                self.cancel_claims(out);
            }
            for (name, _) in self.remote_links.links.iter().filter(|(_, link)| link.is_up()) {
                self.send_terms(name, out);
            }
        }
        self.update_link_timings(out);
        let asks_majority = Safeguard::RouterAsksMajority.is_enabled();
        let standing = Standing {
            token_ms: self.settings.token_ms,
            has_quorum: self.remote_terms.may_start,
            is_listening: self.listening.is_active(now.monotonic),
            witnesses: if asks_majority { self.view.members.len() / 2 } else { 0 },
        };
        let broken = self.remote_links.links.iter().filter(|(_, link)| !link.is_up());
        let mut must_ping = false;
        for name in broken.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            let silence_ms = self.timing_of(&name).silence_ms;
            let Some(link) = self.remote_links.links.get_mut(&name) else { continue };
            let is_listening = standing.is_listening || link.silent_ms(now.monotonic) < silence_ms;
            must_ping |= link.judge(now.monotonic, Standing { is_listening, ..standing });
            if let Some(session) = link.take_redial(now.monotonic) {
                self.dial(name, Dial::Resume(session), out);
            }
            self.remote_links.touch();
        }
        for node in self.others().into_iter().filter(|_| must_ping) {
            self.send(node, PeerMessage::ping(), out);
        }
        self.report_links(now, out);
    }

    /// Tells all members about this node's connections, if they have changed.
    fn report_links(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.remote_links.update_report() {
            let peers: BTreeSet<NodeId> =
                self.others().into_iter().chain(self.links.iter().copied()).collect();
            for node in peers.into_iter().chain([self.settings.me]) {
                self.send_links(now, node, out);
            }
        }
    }

    /// Tells a node about this node's connections, unless this daemon has never had one.
    pub(super) fn send_links(&mut self, now: Now, to: NodeId, out: &mut Vec<Output>) {
        if let Some(links) = self.remote_links.reported().cloned() {
            let links = Links { incarnation: self.settings.incarnation, links };
            self.send_remote_message(now, to, RemoteMessage::Links(links), out);
        }
    }

    /// Tells the attribute store about new boots of remote nodes, which end their attributes.
    pub(super) fn publish_remote_boots(&mut self, now: Now) {
        let is_new = |(node, boot): &(NodeId, BootId)| self.remote_boots.get(node) != Some(boot);
        for (node, boot) in self.controller.remote_boots().filter(is_new).collect::<Vec<_>>() {
            self.remote_boots.insert(node, boot);
            self.notify_attributes(now, attributes::Event::RemoteBoot { node, boot });
            self.notify_fencer(now, stonithd::core::Event::RemoteBoot { node, boot });
        }
    }
}

fn respond(id: u64, response: Response, out: &mut Vec<Output>) {
    out.push(Output::Remote(RemoteOutput::Respond { id, response }));
}

fn send_to_remote(name: &NodeName, message: ToRemote, out: &mut Vec<Output>) {
    out.push(Output::Remote(RemoteOutput::Send { name: name.clone(), message }));
}
