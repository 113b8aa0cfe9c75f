//! Makes this node the router of remote nodes.
//!
//! It holds their connections, passes commands and reports between them and the DC, and tells all
//! members how the connections stand. The controller decides what a lost connection means.

mod bridge;
mod feeds;
mod interface;
mod lease_bridge;
mod leases;
mod links;
mod surveys;
mod timing;
mod visits;

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::entry::{Entry, NodeRecord};
use crmd::core::link::{Links, NO_QUORUM_REASON, RemoteNode};
use crmd::core::{self as controller, Now};
use model::feature::Feature;
use model::remote::{
    Dial, Endpoint, FromRemote, Hello, LinkError, Request, Response, ToRemote, WatchdogCommand,
};
use model::{
    BootId, ExecutorCommand, ExecutorPolicy, ExecutorReport, ExitCode, Monotonic, NodeId, NodeName,
    Safeguard,
};

use super::alerts::AlertEvent;
use super::message::RemoteMessage;
use super::remote_io::{Errand, LinkEvent, RemoteInput, RemoteOutput};
use super::store;
use feeds::Feeds;
use lease_bridge::LeaseBridge;
use links::{RemoteLink, RemoteLinks, Standing};
use surveys::Surveys;

pub(super) use interface::{Effect, Event, Facts};

/// The settings that a router sends to each of its remote nodes whenever they change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Terms {
    may_start: bool,
    limits: ExecutorPolicy,
}

/// The node daemon's state machine for remote nodes.
#[derive(Debug, Default)]
pub(super) struct Remotes {
    connections: RemoteLinks,
    surveys: Surveys,
    bridge: LeaseBridge,
    /// The records of guarded hosts that were stored but not applied when half of the voters were lost.
    unapplied_guards: BTreeMap<NodeId, NodeRecord>,
    feeds: Feeds,
    /// The settings last sent to this node's remote nodes.
    terms: Terms,
    /// The boots of remote nodes that the attribute store knows.
    boots: BTreeMap<NodeId, BootId>,
}

impl Remotes {
    /// Handles one event and appends the resulting effects to `out`.
    pub(super) fn handle(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        event: Event,
        out: &mut Vec<Effect>,
    ) {
        match event {
            Event::Input(input) => self.handle_remote_input(now, facts, input, out),
            Event::Message { from, message } => {
                self.handle_remote_message(now, facts, from, message, out)
            }
            Event::Route { node, message } => facts.send_through_router(node, message, out),
            Event::Survey(node) => self.begin_survey(now, facts, node, out),
            Event::LinksWanted(node) => self.send_links(facts, node, out),
            Event::PeerResponded(node) => {
                self.connections.links.values_mut().for_each(|link| link.note_witness(node));
                self.note_version(now, facts, node);
            }
            Event::Update => {
                self.end_surveys(now, facts, out);
                self.query_feeds(now, facts, out);
                out.push(Effect::Continue(Event::UpdateLinks));
            }
            Event::UpdateLinks => self.update_remote_links(now, facts, out),
            Event::PublishBoots => self.publish_remote_boots(facts, out),
            Event::PublishGuarded => self.publish_guarded_remotes(facts, out),
        }
    }

    fn handle_remote_input(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        input: RemoteInput,
        out: &mut Vec<Effect>,
    ) {
        match input {
            RemoteInput::Restore { name, connection } => {
                let link = RemoteLink::restored(now.monotonic, facts.settings.token_ms, connection);
                self.connections.links.insert(name, link);
            }
            RemoteInput::Request { id, request: Request::Connect { name, endpoint } } => {
                self.claim(facts, id, name, endpoint, out);
            }
            RemoteInput::Request { id, request: Request::Disconnect { name } } => {
                self.take_link(&name, out);
                out.push(Effect::Remote(RemoteOutput::Close { name }));
                // The DC must know of the change before it gets the agent's result.
                self.connections.touch();
                self.report_links(facts, out);
                respond(id, Response::Disconnected, out);
            }
            RemoteInput::Healthy => return self.grant_leases(facts, out),
            RemoteInput::Sound => return self.bridge_leases(now, facts, out),
            RemoteInput::Visited { errand, stamp } => {
                return self.visited(facts, errand, stamp, out);
            }
            RemoteInput::Link { name, attempt, event } => {
                if self.connections.links.get(&name).is_some_and(|link| link.attempt == attempt) {
                    return self.handle_link_event(now, facts, name, event, out);
                }
            }
        }
        self.connections.touch();
    }

    /// Removes a link, and answers an agent that waits for it.
    fn take_link(&mut self, name: &NodeName, out: &mut Vec<Effect>) -> Option<RemoteLink> {
        let link = self.connections.links.remove(name)?;
        if let Some(id) = link.request() {
            let error = LinkError::Unreachable("another request has replaced this one".to_owned());
            respond(id, Response::Failed(error), out);
        }
        Some(link)
    }

    /// Takes a remote node over, which only a node that may start resources does.
    fn claim(
        &mut self,
        facts: &Facts<'_>,
        id: u64,
        name: NodeName,
        endpoint: Endpoint,
        out: &mut Vec<Effect>,
    ) {
        let refusal = if let Err(outcome) = facts.roster().require_feature(Feature::RemoteNodes) {
            let is_final = outcome.code != ExitCode::TempFail;
            Some(if is_final { LinkError::Rejected } else { LinkError::Unreachable }(
                outcome.message,
            ))
        } else if !facts.view.quorate && !facts.policy.ignores_quorum {
            Some(facts.quorum_error())
        } else {
            None
        };
        if let Some(error) = refusal {
            return respond(id, Response::Failed(error), out);
        }
        let former = self.take_link(&name, out);
        self.connections.links.insert(name.clone(), RemoteLink::claiming(id, endpoint, former));
        self.dial(facts, name, Dial::Claim, out);
    }

    /// Ends the attempts to take over remote nodes.
    fn cancel_claims(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let new = self.connections.links.iter().filter(|(_, link)| link.is_new());
        let claims = new.filter_map(|(name, link)| Some((name.clone(), link.request()?)));
        for (name, id) in claims.collect::<Vec<_>>() {
            self.connections.links.remove(&name);
            out.push(Effect::Remote(RemoteOutput::Close { name }));
            respond(id, Response::Failed(facts.quorum_error()), out);
        }
    }

    fn dial(&mut self, facts: &Facts<'_>, name: NodeName, dial: Dial, out: &mut Vec<Effect>) {
        let (attempt, router) = (self.connections.next_attempt(), facts.name_of(facts.settings.me));
        let timing = facts.timing_of(&name);
        let Some(link) = self.connections.links.get_mut(&name) else { return };
        (link.attempt, link.timing, link.ignores_remote_token) = (attempt, timing, false);
        let (token_ms, custom_timing) =
            (timing.token_ms, (!timing.is_only_token()).then_some(timing));
        let hello = Hello { name, router: router.into(), dial, token_ms, custom_timing };
        out.push(Effect::Remote(RemoteOutput::Dial {
            attempt,
            endpoint: link.endpoint.clone(),
            hello,
        }));
    }

    fn handle_link_event(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        name: NodeName,
        event: LinkEvent,
        out: &mut Vec<Effect>,
    ) {
        let Some(link) = self.connections.links.get_mut(&name) else { return };
        let request = link.request();
        let response = match event {
            LinkEvent::Message(FromRemote::Report(report)) => {
                return self.handle_remote_report(facts, name, report, out);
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
            LinkEvent::IgnoresRemoteToken => return link.ignores_remote_token = true,
            LinkEvent::Up(greeting) => {
                link.connected(greeting);
                self.send_terms(&name, out);
                Some(Response::Connected(greeting.session))
            }
            LinkEvent::Down(error) => {
                let is_new = link.is_new();
                if is_new {
                    self.connections.links.remove(&name);
                } else {
                    link.ended(now.monotonic, link.timing.connection_ms(), &error);
                }
                // Further attempts would delay this node's shutdown.
                let gives_up = is_new && facts.is_leaving;
                // They would also delay the attempt of a member that reaches the remote node.
                let is_cut_off = is_new
                    && facts.controller.is_unreachable_from(name.as_str(), facts.settings.me);
                let me = facts.name_of(facts.settings.me);
                Some(if gives_up {
                    let reason = format!("{error}, and {me} is leaving the cluster");
                    Response::Failed(LinkError::Rejected(reason))
                } else if is_cut_off && !matches!(error, LinkError::Rejected(_)) {
                    Response::GaveUp(error)
                } else {
                    Response::Failed(error)
                })
            }
        };
        self.connections.touch();
        self.report_links(facts, out);
        if let Some((id, response)) = request.zip(response) {
            respond(id, response, out);
        }
    }

    fn handle_remote_report(
        &mut self,
        facts: &Facts<'_>,
        name: NodeName,
        report: ExecutorReport,
        out: &mut Vec<Effect>,
    ) {
        let (log, dc) = ((facts.leadership.generation, facts.leadership.term), facts.dc);
        let Some(link) = self.connections.links.get_mut(&name) else { return };
        // A former DC's request may arrive after that of its successor in the same term.
        let mut receivers: BTreeSet<NodeId> =
            link.joined_by.map(|(_, dc)| dc).into_iter().chain(dc).collect();
        match &report {
            ExecutorReport::Refused { authority, highest, .. } => {
                let join = link.joined_by.map(|(join, _)| join).filter(|join| join == authority);
                let is_current =
                    facts.view.quorate && (authority.generation, authority.term) == log;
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
                    out.push(Effect::Alert(AlertEvent::Operation { node, record }));
                }
            }
            ExecutorReport::Result { .. } | ExecutorReport::History { .. } => {}
            ExecutorReport::Clock(time) => {
                return out.push(Effect::ExecutorClock { name, time: *time });
            }
        }
        // A report that reaches no DC is part of the history that the next one asks for.
        for to in receivers {
            let message = RemoteMessage::Report { name: name.clone(), report: report.clone() };
            facts.send_remote_message(to, message, out);
        }
    }

    fn handle_remote_message(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        from: NodeId,
        message: RemoteMessage,
        out: &mut Vec<Effect>,
    ) {
        match message {
            RemoteMessage::Links(links) => {
                out.push(Effect::Controller(controller::Event::RemoteLinks {
                    router: from,
                    links,
                }));
            }
            RemoteMessage::Report { name, report } => {
                let node = facts.controller.remote_id(name.as_str());
                if let Some(node) = node.filter(|node| facts.controller.router(*node) == Some(from))
                {
                    out.push(Effect::Controller(controller::Event::Executor { node, report }));
                }
            }
            RemoteMessage::Forward { name, message } => {
                self.forward(facts, from, &name, message, out)
            }
            RemoteMessage::Probe { name, survey } => {
                self.probe(now, facts, Errand::Probe { asker: from, survey }, &name, out);
            }
            RemoteMessage::Probed { survey, is_reached } => {
                self.surveys.note_response(survey, from, is_reached);
            }
            RemoteMessage::FeedsWanted(query) => {
                let (by, ages_ms) = (facts.settings.incarnation, self.feeds.ages_ms(now.monotonic));
                facts.send_remote_message(from, RemoteMessage::Feeds { query, by, ages_ms }, out);
            }
            RemoteMessage::Feeds { query, by, ages_ms } => {
                self.note_feeds(now, facts, (from, by), query, ages_ms);
            }
        }
    }

    /// Passes a message of the DC `from` to a remote node.
    fn forward(
        &mut self,
        facts: &Facts<'_>,
        from: NodeId,
        name: &NodeName,
        message: ToRemote,
        out: &mut Vec<Effect>,
    ) {
        let is_dc = facts.dc == Some(from);
        let Some(link) = self.connections.links.get_mut(name) else { return };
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

    fn send_terms(&self, name: &NodeName, out: &mut Vec<Effect>) {
        let Terms { may_start, limits } = self.terms;
        for command in
            [ExecutorCommand::Policy(limits), ExecutorCommand::Quorate { quorate: may_start }]
        {
            send_to_remote(name, ToRemote::Command(command), out);
        }
    }

    /// Resumes and judges broken connections, and passes on what has changed.
    fn update_remote_links(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        self.update_bridge(facts);
        let terms = Terms {
            may_start: facts.view.quorate || facts.policy.ignores_quorum,
            limits: ExecutorPolicy { stop_without_daemon_ms: None, ..facts.policy.executor_limits },
        };
        if terms != self.terms {
            self.terms = terms;
            if !terms.may_start {
                self.cancel_claims(facts, out);
            }
            for (name, _) in self.connections.links.iter().filter(|(_, link)| link.is_up()) {
                self.send_terms(name, out);
            }
        }
        self.update_link_timings(facts, out);
        let asks_majority = Safeguard::RouterAsksMajority.is_enabled();
        let standing = Standing {
            token_ms: facts.settings.token_ms,
            has_quorum: self.terms.may_start,
            is_listening: facts.listening.is_active(now.monotonic),
            witnesses: if asks_majority { facts.view.members.len() / 2 } else { 0 },
        };
        let broken = self.connections.links.iter().filter(|(_, link)| !link.is_up());
        let mut must_ping = false;
        for name in broken.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            let silence_ms = facts.timing_of(&name).silence_ms;
            let Some(link) = self.connections.links.get_mut(&name) else { continue };
            let is_listening = standing.is_listening || link.silent_ms(now.monotonic) < silence_ms;
            must_ping |= link.judge(now.monotonic, Standing { is_listening, ..standing });
            if let Some(session) = link.take_redial(now.monotonic) {
                self.dial(facts, name, Dial::Resume(session), out);
            }
            self.connections.touch();
        }
        for node in facts.roster().others().into_iter().filter(|_| must_ping) {
            out.push(Effect::Ping(node));
        }
        self.report_links(facts, out);
    }

    /// Tells all members about this node's connections, if they have changed.
    fn report_links(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        if self.connections.update_report() {
            let peers: BTreeSet<NodeId> = facts
                .roster()
                .others()
                .into_iter()
                .chain(facts.connected_peers.iter().copied())
                .collect();
            for node in peers.into_iter().chain([facts.settings.me]) {
                self.send_links(facts, node, out);
            }
        }
    }

    /// Tells a node about this node's connections, unless this daemon has never had one.
    fn send_links(&self, facts: &Facts<'_>, to: NodeId, out: &mut Vec<Effect>) {
        if let Some(links) = self.connections.reported().cloned() {
            let links = Links { incarnation: facts.settings.incarnation, links };
            facts.send_remote_message(to, RemoteMessage::Links(links), out);
        }
    }

    /// Announces new boots of remote nodes, which end their attributes.
    fn publish_remote_boots(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let is_new = |(node, boot): &(NodeId, BootId)| self.boots.get(node) != Some(boot);
        for (node, boot) in facts.controller.remote_boots().filter(is_new).collect::<Vec<_>>() {
            self.boots.insert(node, boot);
            out.push(Effect::Booted { node, boot });
        }
    }

    /// Returns `true` if the connection to a remote node is up.
    pub(super) fn is_up(&self, name: &NodeName) -> bool {
        self.connections.links.get(name).is_some_and(RemoteLink::is_up)
    }

    /// Returns `true` if any connection is not up.
    pub(super) fn has_broken_link(&self) -> bool {
        self.connections.links.values().any(|link| !link.is_up())
    }

    /// Returns the remote nodes whose connection is being resumed, with the time of their silence.
    pub(super) fn silences(&self, now: Monotonic) -> impl Iterator<Item = (&NodeName, u64)> {
        let broken = self.connections.links.iter().filter(|(_, link)| link.is_resuming());
        broken.map(move |(name, link)| (name, link.silent_ms(now)))
    }
}

impl Facts<'_> {
    /// Returns the error that ends an agent's attempts. A later one could succeed after the majority
    /// has placed the connection elsewhere, and would displace it.
    fn quorum_error(&self) -> LinkError {
        LinkError::Rejected(format!("{}{NO_QUORUM_REASON}", self.name_of(self.settings.me)))
    }

    fn send_remote_message(&self, to: NodeId, message: RemoteMessage, out: &mut Vec<Effect>) {
        out.push(match to == self.settings.me {
            true => Effect::Continue(Event::Message { from: to, message }),
            false => Effect::Send { to, message },
        });
    }

    /// Sends a message of the controller to a remote node, or drops it if that has no router.
    fn send_through_router(&self, node: NodeId, message: ToRemote, out: &mut Vec<Effect>) {
        let name = self.controller.remote_name(node).cloned();
        if let Some((router, name)) = self.controller.router(node).zip(name) {
            self.send_remote_message(router, RemoteMessage::Forward { name, message }, out);
        }
    }

    /// Returns `true` if resources may run on a remote node that has no connection.
    pub(in crate::core) fn may_hide_resources(&self, remote: &RemoteNode) -> bool {
        // After a boot, a node without quorum does not know whether its last entries are committed.
        let allows_resources = |data: &[u8]| {
            matches!(store::decode(data), Ok(Entry::Node(record))
                if record.may_run() && record.name.as_ref() == Some(&remote.name))
        };
        let is_in_doubt = !self.view.quorate && !remote.is_connected;
        remote.may_hide_resources
            || (is_in_doubt && self.consensus.unapplied().any(allows_resources))
    }
}

fn respond(id: u64, response: Response, out: &mut Vec<Effect>) {
    out.push(Effect::Remote(RemoteOutput::Respond { id, response }));
}

fn send_to_remote(name: &NodeName, message: ToRemote, out: &mut Vec<Effect>) {
    out.push(Effect::Remote(RemoteOutput::Send { name: name.clone(), message }));
}

#[cfg(test)]
impl Remotes {
    pub(super) fn links(&self) -> &BTreeMap<NodeName, RemoteLink> {
        &self.connections.links
    }

    pub(super) fn links_mut(&mut self) -> &mut BTreeMap<NodeName, RemoteLink> {
        &mut self.connections.links
    }
}
