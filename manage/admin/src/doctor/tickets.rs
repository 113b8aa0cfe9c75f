//! Checks that booth manages the tickets that constraints need, and that no two sites can run the
//! resources of a ticket at once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cib::Element;
use model::grant::GRACE_MS;
use pcs::booth::{Config, site_resources};
use pcs::cluster::protocol::BoothFacts;
use pengine::status::NodeKind;
use status::fencings::Outcome;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::summary_text::interval;
use status::text;
use status::tickets::dependents::{DependencyGraph, constraints, longest_path};

use super::facts::{BoothInstance, Facts};
use crate::booth::settings::{command, edit_advice};
use crate::booth::{BoothError, Instance};
use crate::{Error, Session};

/// The default of `stonith-timeout`.
const FENCING_TIMEOUT: Duration = Duration::from_secs(60);

fn needed_tickets(cib: &Element) -> BTreeSet<&str> {
    constraints(cib, "rsc_ticket").filter_map(|constraint| constraint.get("ticket")).collect()
}

impl Session {
    /// Returns the instances that the cluster runs, or that have a ticket which it needs.
    pub(super) fn booth_instances(&mut self, cib: &Element) -> Vec<BoothInstance> {
        let (paths, needed) = (self.host().paths.clone(), needed_tickets(cib));
        let mut all = Instance::all(&paths);
        all.retain(|one| one.read().is_ok_and(|c| c.ticket_names().any(|t| needed.contains(t))));
        all.extend(site_resources(cib).filter_map(|(_, name)| Instance::named(&paths, name).ok()));
        let by_name: BTreeMap<&str, &Instance> = all.iter().map(|one| (one.name(), one)).collect();
        by_name.into_values().map(|instance| self.booth_instance(instance)).collect()
    }

    fn booth_instance(&mut self, instance: &Instance) -> BoothInstance {
        let (name, config) = (instance.name().to_owned(), instance.read().ok());
        let mut problems = Vec::new();
        // booth's client needs the key, which other users cannot read.
        match self.host().endpoint.is_root().then(|| self.booth_status(instance)) {
            Some(Ok(status)) => {
                return BoothInstance { name, config, problems: status.problems };
            }
            // The comparison of the hosts reports a missing file.
            None | Some(Err(Error::Booth(BoothError::NotSetUp { .. }))) => {}
            Some(Err(error)) => {
                let remedy =
                    Remedy::run("Correct that, and try again", command(&name, &["status"]));
                problems.push(warning(
                    ProblemKind::BoothSetting,
                    Subject::Cluster,
                    Text::quote(error),
                    remedy,
                ));
            }
        }
        problems.extend(config.iter().flat_map(|one| crate::booth::settings::problems(&name, one)));
        let paths = &self.host().paths;
        problems
            .extend(config.iter().flat_map(|one| crate::booth::mode::problems(paths, &name, one)));
        BoothInstance { name, config, problems }
    }
}

fn warning(kind: ProblemKind, subject: Subject, message: Text, remedy: Remedy) -> Problem {
    Problem::new(kind, Severity::Warning, subject, message).with_remedy(remedy)
}

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let mut problems = Vec::new();
    for booth in &facts.booth {
        problems.extend(without_resource(facts, booth));
        problems.extend(files(facts, booth));
        problems.extend(booth.problems.iter().cloned());
    }
    let graph = std::cell::LazyCell::new(|| DependencyGraph::of(&facts.cib));
    let configs = || facts.booth.iter().filter_map(|one| Some((&one.name, one.config.as_ref()?)));
    for ticket in needed_tickets(&facts.cib) {
        match configs().find(|(_, config)| config.has_ticket(ticket)) {
            Some((name, config)) => {
                problems.extend(frozen(facts, ticket));
                problems.extend(overlap(facts, &graph, name, config, ticket));
                problems.extend(expiry_during_fencing(facts, name, config, ticket));
            }
            // Without booth, the administrator grants tickets with `crm_ticket`.
            None if configs().count() < facts.booth.len().max(1) => {}
            None => {
                problems.extend(configs().next().map(|(name, _)| unmanaged(facts, name, ticket)))
            }
        }
    }
    problems
}

fn without_resource(facts: &Facts, booth: &BoothInstance) -> Option<Problem> {
    if facts.is_filtered || site_resources(&facts.cib).any(|(_, name)| name == booth.name) {
        return None;
    }
    let message = "no resource of this cluster runs booth, so the cluster gets no ticket".into();
    let create = command(&booth.name, &["create", "ip", "ADDRESS"]).join(" ");
    let remedy = Remedy::manual(format!("Run '{create}' with the address of this site"));
    Some(warning(ProblemKind::BoothSetting, Subject::Cluster, message, remedy))
}

fn unmanaged(facts: &Facts, name: &str, ticket: &str) -> Problem {
    let known = facts.booth.iter().flat_map(|one| &one.config).flat_map(Config::ticket_names);
    let known = match Text::join(known.map(Text::ticket), ", ") {
        names if names.is_empty() => "none".into(),
        names => names,
    };
    let message = text!(
        "constraints need ticket {ticket}, which booth does not have and never grants (its \
         tickets: {known})",
        ticket = Text::ticket(ticket),
        known
    );
    let add = command(name, &["ticket", "add", ticket]).join(" ");
    let remedy = Remedy::manual(format!("Correct the constraints, or add the ticket with '{add}'"));
    warning(ProblemKind::TicketUnmanaged, Subject::Ticket(ticket.to_owned()), message, remedy)
}

fn with_policy<'a>(facts: &'a Facts, ticket: &str, policy: &str) -> Option<&'a Element> {
    constraints(&facts.cib, "rsc_ticket")
        .find(|one| one.get("ticket") == Some(ticket) && one.get("loss-policy") == Some(policy))
}

fn frozen(facts: &Facts, ticket: &str) -> Option<Problem> {
    let id = with_policy(facts, ticket, "freeze")?.id()?;
    let message = text!(
        "constraint {id} has loss-policy=freeze, so its resources keep running here when ticket \
         {ticket} expires, and then run on two sites",
        id = Text::constraint(id),
        ticket = Text::ticket(ticket)
    );
    let remedy = Remedy::manual("Create the constraint again with loss-policy=stop or fence");
    Some(warning(ProblemKind::TicketOverlap, Subject::Ticket(ticket.to_owned()), message, remedy))
}

fn overlap(
    facts: &Facts,
    graph: &DependencyGraph<'_>,
    name: &str,
    config: &Config,
    ticket: &str,
) -> Option<Problem> {
    let waits = config.timing(ticket).ok().filter(|_| !config.is_manual(ticket))?.acquire_after;
    let text = |time: Duration| match u64::try_from(time.as_millis()).unwrap_or(u64::MAX) {
        0 => "0s".to_owned(),
        ms => interval(ms),
    };
    let steps = graph.steps(&[ticket], &BTreeSet::new(), facts.now);
    let mut path = longest_path(&steps);
    if !path.is_empty() {
        path.insert(0, ("a grace period of", GRACE_MS));
    }
    let parts: Vec<String> =
        path.iter().map(|(name, ms)| format!("{name} {}", interval(*ms))).collect();
    let total_ms = path.iter().map(|(_, ms)| *ms).fold(0, u64::saturating_add);
    let mut needed = (Duration::from_millis(total_ms), parts.join(", then "));
    let fences = facts.property("stonith-enabled").is_none_or(|value| model::is_true(&value));
    if fences && with_policy(facts, ticket, "fence").is_some() {
        let timeout = facts.property("stonith-timeout").and_then(|text| text.parse().ok());
        let timeout =
            timeout.map_or(FENCING_TIMEOUT, |model::Interval(ms)| Duration::from_millis(ms));
        let mut all =
            constraints(&facts.cib, "rsc_ticket").filter(|c| c.get("ticket") == Some(ticket));
        if timeout > needed.0 || all.all(|one| one.get("loss-policy") == Some("fence")) {
            needed = (timeout, "stonith-timeout".to_owned());
        }
    }
    let (time, parts) = needed;
    (time > waits).then(|| {
        let message = text!(
            "the resources of ticket {ticket} may need {time} to stop ({parts}), but another site \
             waits only {wait} (acquire-after) before it starts them",
            ticket = Text::ticket(ticket),
            time = Text::quote(text(time)),
            parts = Text::quote(parts),
            wait = Text::quote(text(waits))
        );
        let seconds = time.as_millis().div_ceil(1_000);
        let change =
            format!("Lower those timeouts, or set 'acquire-after = {seconds}' for the ticket");
        let subject = Subject::Ticket(ticket.to_owned());
        warning(ProblemKind::TicketOverlap, subject, message, edit_advice(name, &change))
    })
}

/// Warns if a ticket can expire while the survivor of a pair fences its peer and so renews nothing.
/// The measure is the longest fencing of a cluster node in the history.
fn expiry_during_fencing(
    facts: &Facts,
    name: &str,
    config: &Config,
    ticket: &str,
) -> Option<Problem> {
    let has_arbitrator = facts.status.nodes.iter().any(|node| node.kind == NodeKind::Arbitrator);
    if facts.nodes().count() != 2 || has_arbitrator || !facts.status.fencing {
        return None;
    }
    let timing = config.timing(ticket).ok().filter(|_| !config.is_manual(ticket))?;
    let left = timing.expire.saturating_sub(timing.renewal).as_secs();
    let longest = (facts.info.fencings.iter())
        .filter(|one| one.outcome == Outcome::Done && one.action != "on" && !one.devices.is_empty())
        .filter(|one| facts.nodes().any(|node| node.name == one.target))
        .filter_map(|one| u64::try_from(one.ended?.saturating_sub(one.began)).ok())
        .max()?;
    (longest >= left).then(|| {
        let message = text!(
            "ticket {ticket} can expire while one node fences the other: a fencing has taken \
             {longest}s, and a renewal can wait only {left}s (expire minus renewal-freq)",
            ticket = Text::ticket(ticket),
            longest,
            left
        );
        let change = "Raise 'expire' for the ticket, or lower its 'renewal-freq'";
        let subject = Subject::Ticket(ticket.to_owned());
        warning(ProblemKind::BoothSetting, subject, message, edit_advice(name, change))
    })
}

/// Compares booth's files on the nodes that can run it.
fn files(facts: &Facts, booth: &BoothInstance) -> Vec<Problem> {
    let name = &booth.name;
    let copies: Vec<(&str, Option<&BoothFacts>)> = (facts.reports())
        .filter(|(node, _)| !facts.is_arbitrator(node))
        .filter_map(|(node, report)| Some((node, report.facts.booth.as_ref()?.get(name))))
        .collect();
    let complete = copies.iter().filter_map(|(node, copy)| Some((*node, (*copy)?)));
    let rank = |(node, own): &(&str, &BoothFacts)| {
        let equal = copies.iter().filter(|(_, other)| *other == Some(*own)).count();
        (own.key_digest.is_some(), equal, *node == facts.info.local_node)
    };
    let reference = complete.rev().max_by_key(rank);
    let has_key = booth.config.as_ref().is_some_and(|config| config.authfile().is_some());
    let problem = |(node, copy): &(&str, Option<&BoothFacts>)| {
        let (good, expected) = reference.unzip();
        let other = good.unwrap_or_default();
        let fault = match copy.zip(expected) {
            None => text!(
                "configuration {name}.conf is missing on {node}",
                name = Text::quote(name),
                node = Text::node(node)
            ),
            Some((own, expected)) if own.config_digest != expected.config_digest => {
                text!(
                    "configuration {name}.conf on {node} differs from that on {other}",
                    name = Text::quote(name),
                    node = Text::node(node),
                    other = Text::node(other)
                )
            }
            Some((own, _)) if has_key && own.key_digest.is_none() => {
                text!("key is missing on {node}", node = Text::node(node))
            }
            Some((own, expected)) if own.key_digest != expected.key_digest => {
                text!(
                    "key on {node} differs from that on {other}",
                    node = Text::node(node),
                    other = Text::node(other)
                )
            }
            Some((own, _)) if own.is_key_exposed => {
                text!("key on {node} is open to other users", node = Text::node(node))
            }
            Some(_) => return None,
        };
        let remedy = match reference.filter(|(_, files)| !has_key || files.key_digest.is_some()) {
            Some((good, _)) => {
                let advice = format!("If the files of {good} are right, send them to all nodes");
                Remedy::run(advice, command(name, &["sync"])).on_node(good)
            }
            None => Remedy::manual(
                "Fetch the files from another site with 'pcs booth pull', then run 'pcs booth sync'",
            ),
        };
        let message = text!("booth's {fault}, so booth cannot work there", fault);
        Some(warning(ProblemKind::BoothFiles, Subject::Node((*node).to_owned()), message, remedy))
    };
    copies.iter().filter_map(problem).collect()
}
