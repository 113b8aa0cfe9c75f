//! Asks each site and arbitrator for its tickets, and names the cause if one cannot take part.
//!
//! The counters of `booth peers` only grow, so they cannot show that a fault is over. A request to
//! each member gives the present state, and the counters add what only the daemon sees.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pcs::booth::Config;
use schemars::JsonSchema;
use serde::Serialize;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use tokio::task::JoinSet;

use super::members::{Member, members};
use super::program::{CallError, NOT_RUNNING, Output, QUERY_TIMEOUT, program, run};
use super::settings::{self, command};
use super::{BoothError, Instance, Role, mode};
use crate::{Result, Session};

/// The state of an instance of booth, as this host sees it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct BoothStatus {
    /// The name of the instance.
    pub name: String,
    /// The sites and arbitrators.
    pub members: Vec<MemberStatus>,
    /// The problems of the instance.
    pub problems: Vec<Problem>,
    /// The output of `booth list` for the local member, or `None` if that member does not respond.
    #[serde(skip)]
    pub ticket_text: Option<String>,
    /// The output of `booth peers`.
    #[serde(skip)]
    pub peer_text: String,
    /// The output of `booth status`, or `None` if the daemon does not run on this host.
    #[serde(skip)]
    pub daemon_text: Option<String>,
}

/// The state of a site or an arbitrator.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[schemars(rename = "BoothMember")]
pub struct MemberStatus {
    pub address: String,
    pub role: Role,
    /// `true` for the site of this cluster, or the arbitrator on this host.
    pub local: bool,
    #[serde(flatten)]
    pub state: MemberState,
    /// The packets between the local daemon and this member, since that daemon started.
    pub counters: Option<Counters>,
}

/// The result of a request to a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum MemberState {
    /// The member responds.
    Up {
        /// The holder of each ticket according to the member, or null for a ticket without one.
        holders: BTreeMap<String, Option<String>>,
    },
    /// The host refuses the connection.
    NotRunning,
    /// The member does not respond.
    Unreachable,
    /// The member has another key than this host, or its clock is far off.
    WrongKey,
    /// The request has failed for another reason, such as a malformed response.
    Failed { reason: String },
}

/// The counters that `booth peers` shows for one member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Counters {
    pub sent: u64,
    pub received: u64,
    /// The received packets that were truncated or malformed, or named an unknown ticket or site.
    pub invalid: u64,
    /// The received packets that were not authentic.
    pub unauthenticated: u64,
}

impl MemberState {
    fn of(result: &Result<Output, CallError>) -> Self {
        let holder = |line: &str| {
            let (ticket, rest) = line.strip_prefix("ticket: ")?.split_once(", leader: ")?;
            let site =
                rest.split([',', ' ']).next().filter(|site| !site.eq_ignore_ascii_case("none"));
            Some((ticket.to_owned(), site.map(str::to_owned)))
        };
        let error = match result {
            Ok(output) => {
                return Self::Up { holders: output.stdout.lines().filter_map(holder).collect() };
            }
            Err(CallError::Timeout(_)) => return Self::Unreachable,
            Err(error) => error.to_string(),
        };
        let has = |parts: &[&str]| parts.iter().any(|part| error.contains(part));
        // The client also fails to authenticate bytes that are no message at all.
        if has(&["unsupported HMAC algorithm"]) {
            Self::Failed { reason: "the response is malformed".to_owned() }
        } else if has(&["read failed"]) {
            Self::Failed { reason: "the response is empty or truncated".to_owned() }
        } else if has(&["failed to authenticate", "authentication error"]) {
            Self::WrongKey
        } else if has(&["Connection refused"]) {
            Self::NotRunning
        } else if has(&["No route to host", "is unreachable", "timed out", "timeout"]) {
            Self::Unreachable
        } else {
            Self::Failed { reason: error }
        }
    }
}

/// Reads the output of `booth peers`.
fn counters(text: &str) -> BTreeMap<&str, Counters> {
    let (mut all, mut member) = (BTreeMap::<&str, Counters>::new(), "");
    for line in text.lines() {
        let mut words = line.split_whitespace();
        let direction = words.next().unwrap_or_default();
        if matches!(direction, "site" | "arbitrator") {
            member = words.next().unwrap_or_default().trim_end_matches(',');
            continue;
        }
        for (name, count) in words.filter_map(|word| word.split_once(':')) {
            let (counters, count) = (all.entry(member).or_default(), count.parse().unwrap_or(0));
            match (direction, name) {
                ("Sent", "pkts") => counters.sent = count,
                ("Recv", "pkts") => counters.received = count,
                ("Recv", "authfail") => counters.unauthenticated = count,
                ("Recv", "error" | "invalid") => {
                    counters.invalid = counters.invalid.saturating_add(count);
                }
                _ => {}
            }
        }
    }
    all
}

impl MemberStatus {
    /// Finds a ticket in the member's `list` whose mode differs from that in this host's file.
    fn other_mode(&self, name: &str, config: &Config, list: &str) -> Option<Problem> {
        let (ticket, is_manual) = list.lines().find_map(|line| {
            let (ticket, rest) = line.strip_prefix("ticket: ")?.split_once(", leader: ")?;
            let is_manual = rest.contains("[manual mode]");
            (config.has_ticket(ticket) && config.is_manual(ticket) != is_manual)
                .then_some((ticket, is_manual))
        })?;
        let (running, written) =
            if is_manual { ("manual", "automatic") } else { ("automatic", "manual") };
        let message = text!(
            "booth's {role} {address} runs ticket {ticket} in {running} mode, but this host's file \
             has it in {written} mode",
            role = self.role.name(),
            address = Text::quote(&self.address),
            ticket = Text::ticket(ticket),
            running,
            written
        );
        let remedy = settings::edit_advice(name, "Revoke the ticket, check its mode");
        let kind = ProblemKind::BoothSetting;
        Some(Problem::new(kind, Severity::Warning, Subject::Cluster, message).with_remedy(remedy))
    }

    fn problem(&self, name: &str, config: &Config) -> Option<Problem> {
        use ProblemKind::{BoothInvalidMessages, BoothKeyMismatch, BoothUnreachable};
        let who = match (self.local, self.role) {
            (true, Role::Site) => format!("booth of this site ({})", self.address),
            (_, role) => format!("booth's {} {}", role.name(), self.address),
        };
        let port = config.values("port").last().unwrap_or("9929");
        let line = |words: &[&str]| command(name, words).join(" ");
        let restart = match self.role {
            Role::Site => format!("'{}' and '{}'", line(&["sync"]), line(&["restart"])),
            Role::Arbitrator => format!("'{}' and '{}'", line(&["stop"]), line(&["start"])),
        };
        let copy = match self.local {
            true => format!("If the files of this host are right, run {restart}"),
            false => format!(
                "On the host with the wrong files, fetch the right ones with '{} NODE'. If that is \
                 {}, then run {restart} there",
                line(&["pull"]),
                self.address
            ),
        };
        let (kind, cause, advice) = match &self.state {
            MemberState::NotRunning => (
                BoothUnreachable,
                format!("does not run: its host refuses connections to port {port}"),
                match self.role {
                    Role::Site if self.local => {
                        "Look for the cause under booth's resources in 'pcs status'".to_owned()
                    }
                    Role::Site => "Look at 'pcs status' on that site".to_owned(),
                    Role::Arbitrator => format!("Run '{}' there", line(&["start"])),
                },
            ),
            MemberState::Unreachable => (
                BoothUnreachable,
                "is unreachable".to_owned(),
                format!("Check that booth runs there, and that TCP and UDP port {port} are open"),
            ),
            MemberState::WrongKey => (
                BoothKeyMismatch,
                "has a different key from this host, or a clock that is off by more than \
                 maxtimeskew"
                    .to_owned(),
                copy,
            ),
            MemberState::Failed { reason } => (
                BoothInvalidMessages,
                format!("sends an invalid response: {reason}"),
                format!("Check that booth, and no other program, listens on port {port} there"),
            ),
            MemberState::Up { holders } => {
                self.fault_while_up(holders.keys(), config, port, copy)?
            }
        };
        let message = Text::quote(format!("{who} {cause}"));
        let problem = Problem::new(kind, Severity::Warning, Subject::Cluster, message);
        Some(problem.with_remedy(Remedy::manual(advice)))
    }

    /// Returns the kind, cause and advice of a problem with a member that responds and has
    /// `tickets`. `copy` is the advice for files that differ.
    fn fault_while_up<'a>(
        &self,
        tickets: impl Iterator<Item = &'a String>,
        config: &Config,
        port: &str,
        copy: String,
    ) -> Option<(ProblemKind, String, String)> {
        use ProblemKind::{BoothInvalidMessages, BoothUnreachable};
        let counters = self.counters.unwrap_or_default();
        let theirs: BTreeSet<&str> = tickets.map(String::as_str).collect();
        let ours: BTreeSet<&str> = config.ticket_names().collect();
        Some(if let Some(ticket) = ours.difference(&theirs).next() {
            (BoothInvalidMessages, format!("runs without ticket {ticket}"), copy)
        } else if let Some(ticket) = theirs.difference(&ours).next() {
            let cause = format!("runs with ticket {ticket}, which this host does not have");
            (BoothInvalidMessages, cause, copy)
        } else if counters.invalid > 0 {
            let cause = format!(
                "has sent malformed or invalid messages ({} since the local booth started)",
                counters.invalid
            );
            let advice = "Compare the versions and configurations of booth. A restart of \
                                  the local booth resets the count";
            (BoothInvalidMessages, cause, advice.to_owned())
        } else if counters.sent > 0 && counters.received == 0 {
            let cause = "runs, but none of its UDP packets has arrived since the local \
                                 booth started";
            let advice = format!(
                "Check that UDP port {port} is open in both directions. After a repair, \
                         this warning stays until the two exchange a packet, as for a grant"
            );
            (BoothUnreachable, cause.to_owned(), advice)
        } else {
            return None;
        })
    }
}

/// Runs all calls at once, and returns their results in the same order.
fn run_all(calls: &[Vec<&str>], timeout: Duration) -> Result<Vec<Result<Output, CallError>>> {
    let mut results = crate::hosts::run(async {
        let mut running = JoinSet::new();
        for (index, arguments) in calls.iter().enumerate() {
            let call = run(program(arguments), timeout);
            running.spawn(async move { (index, call.await) });
        }
        running.join_all().await
    })?;
    results.sort_by_key(|(index, _)| *index);
    Ok(results.into_iter().map(|(_, result)| result).collect())
}

impl Session {
    /// Asks all members of an instance for their state. Takes a few seconds at most.
    ///
    /// # Errors
    /// Returns an error if booth's client is not installed, or refuses this host's files. A member
    /// that fails is a problem in the result.
    pub fn booth_status(&mut self, instance: &Instance) -> Result<BoothStatus> {
        let config = instance.read()?;
        let all = members(&config);
        let local = self.local_member(instance, &all).map(|member| member.name.as_str());
        let path = instance.config_path().display().to_string();
        let call = |verb, site| {
            let site = Option::into_iter(site).flat_map(|site| ["-s", site]);
            [verb, "-c", &path].into_iter().chain(site).collect::<Vec<&str>>()
        };
        let mut calls: Vec<_> =
            all.iter().map(|one| call("list", Some(one.name.as_str()))).collect();
        calls.extend([call("peers", local), call("status", None)]);
        let mut results = run_all(&calls, QUERY_TIMEOUT)?;
        // `booth status` contacts nobody, so its failure is one of this host.
        let daemon_text = match results.pop() {
            Some(Ok(output)) => Some(output.stdout),
            None | Some(Err(CallError::Failed { code: Some(NOT_RUNNING), .. })) => None,
            Some(Err(error)) => return Err(BoothError::Status(error).into()),
        };
        let peer_text = results.pop().and_then(Result::ok).unwrap_or_default().stdout;
        let counters = counters(&peer_text);
        let status = |(member, result): (&Member, _)| MemberStatus {
            address: member.name.clone(),
            role: member.role,
            local: Some(member.name.as_str()) == local,
            state: MemberState::of(result),
            counters: counters.get(member.name.as_str()).copied(),
        };
        let members: Vec<MemberStatus> = all.iter().zip(&results).map(status).collect();
        let name = instance.name();
        let mut problems = settings::problems(name, &config);
        problems.extend(members.iter().filter_map(|member| member.problem(name, &config)));
        problems.extend(mode::problems(&self.host().paths, name, &config));
        for (member, list) in members.iter().zip(&results) {
            let Ok(list) = list else { continue };
            problems.extend(member.other_mode(name, &config, &list.stdout));
        }
        // A host that is no member shows the tickets of the first member that responds.
        let lists = members.iter().zip(results).filter(|(one, _)| one.local || local.is_none());
        let ticket_text = lists.filter_map(|(_, list)| list.ok()).map(|list| list.stdout).next();
        let name = name.to_owned();
        Ok(BoothStatus { name, members, problems, ticket_text, peer_text, daemon_text })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIST: &str = "ticket: A, leader: 10.9.0.1, expires: 2026-12-27 09:17:24\n\
                        ticket: M, leader: none [manual mode]\n";

    fn failed(message: &str) -> Result<Output, CallError> {
        Err(CallError::Failed { code: Some(1), message: message.to_owned() })
    }

    fn listed(text: &str) -> Output {
        Output { stdout: text.to_owned(), messages: Vec::new() }
    }

    /// Returns the message about an arbitrator, given its response and its `Recv` counters.
    fn message(result: &Result<Output, CallError>, received: &str) -> String {
        let peers = format!(
            "arbitrator   10.9.0.3, last recv: 2026-12-27 09:17:16\n\tSent pkts:11 error:0 \
             resends:2\n\tRecv {received}\n"
        );
        let member = MemberStatus {
            address: "10.9.0.3".to_owned(),
            role: Role::Arbitrator,
            local: false,
            state: MemberState::of(result),
            counters: counters(&peers).get("10.9.0.3").copied(),
        };
        let config = Config::parse("ticket = A\nticket = M").unwrap();
        member.problem("booth", &config).map(|problem| problem.message.into()).unwrap_or_default()
    }

    #[test]
    fn each_fault_of_a_member_is_named() {
        let good = "pkts:7 error:0 authfail:0 invalid:0";
        for (result, received, cause) in [
            (Err(CallError::Timeout(QUERY_TIMEOUT)), good, "is unreachable"),
            (failed("connect to 10.9.0.3 got an error: Connection refused"), good, "does not run"),
            (failed("10.9.0.3: failed to authenticate"), good, "has a different key"),
            (failed("unsupported HMAC algorithm 9; failed to authenticate"), good, "is malformed"),
            (failed("magic error 78"), good, "sends an invalid response: magic error 78"),
            (Ok(listed("ticket: A, leader: NONE")), good, "runs without ticket M"),
            (Ok(listed(LIST)), "pkts:7 error:1 authfail:0 invalid:2", "invalid messages (3 since"),
            (Ok(listed(LIST)), "pkts:0 error:0 authfail:0 invalid:0", "none of its UDP packets"),
            (Ok(listed(LIST)), "pkts:0 error:0 authfail:0 invalid:0", "since the local booth"),
        ] {
            let message = message(&result, received);
            assert!(message.starts_with("booth's arbitrator 10.9.0.3 "), "{message}");
            assert!(message.contains(cause), "{message}");
        }
    }

    #[test]
    fn a_corrected_key_ends_the_warning_although_the_counter_stays() {
        assert_eq!(message(&Ok(listed(LIST)), "pkts:7 error:0 authfail:2 invalid:0"), "");
    }

    #[test]
    fn a_daemon_that_runs_a_ticket_in_another_mode_than_the_file_is_named() {
        let member = MemberStatus {
            address: "10.9.0.1".to_owned(),
            role: Role::Site,
            local: true,
            state: MemberState::NotRunning,
            counters: None,
        };
        let found = |text| member.other_mode("booth", &Config::parse(text).unwrap(), LIST);
        assert!(found("ticket = A\nticket = M\nmode = manual").is_none());
        let problem = found("ticket = A\nmode = manual").unwrap();
        assert!(problem.message.contains("runs ticket A in automatic mode"), "{}", problem.message);
    }

    #[test]
    fn holders_are_read_from_the_list() {
        let holders = [("A".to_owned(), Some("10.9.0.1".to_owned())), ("M".to_owned(), None)];
        assert_eq!(MemberState::of(&Ok(listed(LIST))), MemberState::Up { holders: holders.into() });
    }
}
