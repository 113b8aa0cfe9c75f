//! Finds the saved scheduler input that was in force at a past time.
//!
//! Each node saves the inputs of its own decisions. The sides of a split cluster decide separately,
//! so the newest input of all may be that of a node that was cut off.

use std::time::Duration;

use cib::Element;
use client::saved_inputs;
use pcs::cluster::protocol::{Request, SavedInput};
use status::clock;
use status::time::Time;

use super::ExplainError;
use super::decision::{Decision, SideDecision};
use super::report::ExplainReport;
use crate::history::Side;
use crate::hosts::{RemoteHost, node_names};
use crate::{Progress, Result, Session};

/// The timeout for fetching a saved input, so that an unreachable host does not block the request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The placeholder node name for a scheduler input that was read from the local directory instead
/// of through pcsd.
const THIS_NODE: &str = "this node";

/// The time by which the first decision of the side with quorum may follow that of another side.
const LAG_SECS: i64 = 5;

/// The last decision of one node.
#[derive(Debug)]
struct Saved {
    /// The name of that node in `side`.
    dc: String,
    side: Side,
    decision: Decision,
    document: Element,
}

impl Saved {
    fn parse(
        node: String,
        SavedInput { time, file, text }: SavedInput,
    ) -> Result<Self, ExplainError> {
        let document = match cib::parse(&text) {
            Ok(document) => document,
            Err(source) => return Err(ExplainError::DamagedDecision { node, file, source }),
        };
        let states = || {
            document.child("status").into_iter().flat_map(|all| all.children_named("node_state"))
        };
        let is_member = |state: &&Element| {
            // The value is a flag, or the time since which the node is a member.
            let is_set = |text: &str| text.parse::<i64>().map_or(model::is_true(text), |at| at > 0);
            state.get("in_ccm").is_some_and(is_set) && state.get("remote_node").is_none()
        };
        let own = states().find(|state| state.id() == document.get("dc-uuid"));
        let dc = own.and_then(|state| state.get("uname")).unwrap_or(&node).to_owned();
        let members = states().filter(is_member).filter_map(|state| state.get("uname"));
        let mut nodes: Vec<String> = members.chain([dc.as_str()]).map(str::to_owned).collect();
        nodes.sort();
        nodes.dedup();
        let side =
            Side { nodes, has_quorum: document.get("have-quorum").is_some_and(model::is_true) };
        let decision = Decision { node, time: Time::from_unix_secs(time), file };
        Ok(Self { dc, side, decision, document })
    }

    fn includes(&self, node: &str) -> bool {
        self.side.nodes.iter().any(|member| member == node)
    }

    fn is_apart_from(&self, other: &Self) -> bool {
        !self.side.nodes.iter().any(|node| other.includes(node))
    }
}

/// Returns the decisions that no later one of the same side has replaced, newest first.
fn in_force(all: &[Saved]) -> impl Iterator<Item = usize> {
    (0..all.len())
        .rev()
        .filter(|at| all[at + 1..].iter().all(|later| later.is_apart_from(&all[*at])))
}

/// Returns the decision of the side with quorum, or else the newest one. `all` is sorted by time.
fn leading(all: &[Saved]) -> Option<usize> {
    in_force(all).find(|at| all[*at].side.has_quorum).or_else(|| all.len().checked_sub(1))
}

/// Returns the newest decision in which `node` was a member.
fn seen_by(all: &[Saved], node: &str) -> Option<usize> {
    let with_node = (0..all.len()).filter(|at| all[*at].includes(node));
    with_node.max_by_key(|at| (all[*at].decision.time, all[*at].dc == node))
}

/// Returns the decision `shown` and those of the other sides, or nothing if there are no others.
fn sides(all: &[Saved], shown: usize) -> Vec<SideDecision> {
    let others = in_force(all).filter(|at| *at != shown && !all[*at].includes(&all[shown].dc));
    let describe =
        |at: usize| SideDecision { side: all[at].side.clone(), decision: all[at].decision.clone() };
    let sides: Vec<SideDecision> = [shown].into_iter().chain(others).map(describe).collect();
    if sides.len() > 1 { sides } else { Vec::new() }
}

impl Session {
    /// Returns the scheduler input that was in force at `time` on the side of `node`, or else on the
    /// side with quorum. Stores its origin in `report`.
    pub(super) fn past_input(
        &self,
        time: Time,
        node: Option<&str>,
        report: &mut ExplainReport,
    ) -> Result<Element> {
        let warn = |reason| self.warn(Progress::MissingDecisions { reason });
        let (mut all, oldest) = self.last_decisions(time, &warn)?;
        let leading = leading(&all).ok_or(ExplainError::NoDecision { time, oldest })?;
        let shown = match node.and_then(|node| seen_by(&all, node)) {
            Some(own) => own,
            None => self.undecided_majority(&all, leading, time)?.unwrap_or(leading),
        };
        report.sides = sides(&all, shown);
        let Saved { decision, document, .. } = all.swap_remove(shown);
        report.decision = Some(decision);
        Ok(document)
    }

    /// Returns the last decision before a split, if the side with quorum had not yet responded to
    /// that split at `time`.
    fn undecided_majority(
        &self,
        all: &[Saved],
        leading: usize,
        time: Time,
    ) -> Result<Option<usize>> {
        let minority = &all[leading];
        let until = Time::from_unix_secs(minority.decision.time.unix_secs() + LAG_SECS);
        if minority.side.has_quorum || until <= time {
            return Ok(None);
        }
        let (later, _) = self.last_decisions(until, &drop)?;
        let has_majority = later.iter().any(|one| {
            one.side.has_quorum && one.is_apart_from(minority) && one.decision.time > time
        });
        Ok(all.iter().rposition(|one| has_majority && one.side.has_quorum))
    }

    /// Returns the last decision of each node at or before `time`, oldest first, and the time of the
    /// oldest decision that was found.
    fn last_decisions(
        &self,
        time: Time,
        warn: &dyn Fn(String),
    ) -> Result<(Vec<Saved>, Option<Time>)> {
        let (host, moment) = (self.host(), time.unix_secs());
        let (names, known) = (node_names(&host.corosync_conf()?), host.known_hosts()?.known_hosts);
        let peer = |name: String| Some(RemoteHost { host: known.get(&name)?.clone(), name });
        let peers: Vec<RemoteHost> = names.into_iter().filter_map(peer).collect();
        let mut found = Vec::new();
        let directory = host.paths.pengine_dir();
        match saved_inputs::nearest(&directory, moment) {
            Ok(input) => found.extend(input.map(|input| (THIS_NODE.to_owned(), input))),
            Err(error) => warn(format!("{}: {error}", directory.display())),
        }
        let fields = vec![("until", moment.to_string()), ("or_oldest", "1".to_owned())];
        for (name, response) in
            host.request_all(&peers, Request::SchedulerInput, &fields, REQUEST_TIMEOUT)?
        {
            match response {
                // Ignore a response that cannot be parsed, as if the node had no saved input.
                Ok(body) => {
                    found.extend(serde_json::from_str(&body).ok().map(|input| (name, input)))
                }
                Err(error) => warn(error.text(&name)),
            }
        }
        let oldest = found.iter().map(|(_, input)| Time::from_unix_secs(input.time)).min();
        found.retain(|(_, input)| input.time <= moment);
        let newest = found.iter().map(|(_, input)| input.time).max();
        let mut all = Vec::new();
        for (node, input) in found {
            let is_newest = Some(input.time) == newest;
            match Saved::parse(node, input) {
                Ok(saved) => all.push(saved),
                Err(error) if is_newest => return Err(error.into()),
                Err(error) => warn(error.to_string()),
            }
        }
        // The sort is stable, so a copy from pcsd, which has the node's real name, replaces the
        // local one.
        all.sort_by_key(|one| (one.decision.time, one.side.has_quorum));
        Ok((all, oldest))
    }
}

impl ExplainReport {
    /// Names the side of a split cluster whose decision is explained, and the other sides.
    pub(super) fn side_lines(&self) -> Vec<String> {
        let Some((own, others)) = self.sides.split_first() else { return Vec::new() };
        let other = |SideDecision { side, decision }: &SideDecision| {
            let Decision { node, time, file } = decision;
            format!(
                "  {side} decided separately at {}. To see that, run on {node}: pcs resource \
                 explain --xml /var/lib/pacemaker/pengine/{file}",
                clock::local(time.unix_ms())
            )
        };
        let first = format!("The cluster was split. This is the decision of {}.", own.side);
        [first].into_iter().chain(others.iter().map(other)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns decisions that are one second apart. The first member of each has decided.
    fn decisions(sides: &[&str]) -> Vec<Saved> {
        let saved = |(members, time): (&&str, i64)| {
            let states = "abc".chars().map(|name| {
                format!(
                    "<node_state id='{name}' uname='{name}' in_ccm='{}'/>",
                    if members.contains(name) { 1_700_000_000 } else { 0 }
                )
            });
            let (dc, quorum) = (&members[..1], members.len() > 1);
            let states: String = states.collect();
            let text = format!(
                "<cib dc-uuid='{dc}' have-quorum='{quorum}'><status>{states}</status></cib>"
            );
            Saved::parse(dc.to_owned(), SavedInput { time, file: "f".to_owned(), text }).unwrap()
        };
        sides.iter().zip(1..).map(saved).collect()
    }

    fn named(all: &[Saved], shown: usize) -> Vec<String> {
        sides(all, shown).iter().map(|one| one.side.to_string()).collect()
    }

    #[test]
    fn the_side_with_quorum_counts_whichever_side_decided_last() {
        for (order, majority) in [(["ab", "c"], 0), (["c", "ab"], 1)] {
            let all = decisions(&order);
            assert_eq!(leading(&all), Some(majority));
            assert_eq!(named(&all, majority), ["a, b (with quorum)", "c (without quorum)"]);
            assert_eq!(
                [seen_by(&all, "b"), seen_by(&all, "c")],
                [majority, 1 - majority].map(Some)
            );
        }
    }

    #[test]
    fn a_later_decision_of_the_same_side_replaces_one_with_quorum() {
        for order in [&["abc", "c"][..], &["ab", "b", "c"], &["c", "abc"]] {
            assert_eq!(leading(&decisions(order)), Some(order.len() - 1), "{order:?}");
        }
        assert_eq!(named(&decisions(&["c", "abc"]), 1), [""; 0]);
    }
}
