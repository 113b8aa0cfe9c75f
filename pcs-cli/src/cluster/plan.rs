//! Predicts, for `--plan`, the cluster's reaction to nodes stopping, starting or being fenced, and
//! to resource cleanups.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use crmd::simulation;
use pengine::status::NodeKind;
use status::{clock, facts};

use crate::context::{Cli, Context, Failure, fail};

/// Predicts the effect of stopping the named nodes, all nodes with `--all`, or by default this
/// node.
pub(crate) fn stop(context: &mut Context, words: &[String]) -> Cli {
    let nodes = nodes(context, words)?;
    let (now, _) = clock::scheduler();
    let votes = Votes::after(context, |name, is_here| is_here && !nodes.contains(name))?;
    votes.plan(context, |cib| {
        for state in states(cib).filter(|state| is_one_of(state, &nodes)) {
            let attributes = state.child_or_insert("transient_attributes");
            let set = attributes.child_or_insert("instance_attributes");
            set.retain_children(|pair| pair.get("name") != Some("shutdown"));
            set.push(
                Element::new("nvpair")
                    .with("id", "pcs-plan-shutdown")
                    .with("name", "shutdown")
                    .with("value", now.secs().to_string()),
            );
        }
    })
}

/// Predicts the effect of starting nodes.
pub(crate) fn start(context: &mut Context, words: &[String]) -> Cli {
    let nodes = nodes(context, words)?;
    let votes = Votes::after(context, |name, is_here| is_here || nodes.contains(name))?;
    votes.plan(context, |cib| {
        for (name, id) in configured(cib) {
            if !nodes.contains(&name) {
                continue;
            }
            let known = states(cib).any(|state| state.get("uname") == Some(&name));
            if !known {
                let state = Element::new("node_state").with("id", id).with("uname", name.as_str());
                cib.child_or_insert("status").push(state);
            }
        }
        for state in states(cib).filter(|state| is_one_of(state, &nodes)) {
            let joined = state.get("join") == Some("member");
            for (name, value) in
                [("in_ccm", "true"), ("crmd", "online"), ("join", "member"), ("expected", "member")]
            {
                state.set(name, value);
            }
            if !joined {
                // A freshly started node has no operation history or attributes.
                state.retain_children(|_| false);
            }
        }
    })
}

/// Predicts the effect of fencing a node.
pub(crate) fn fence(context: &mut Context, words: &[String]) -> Cli {
    let [_] = words else {
        return Err(Failure::Usage { area: "stonith", command: "fence" });
    };
    let nodes = nodes(context, words)?;
    let votes = Votes::after(context, |name, is_here| is_here && !nodes.contains(name))?;
    votes.plan(context, |cib| {
        for state in states(cib).filter(|state| is_one_of(state, &nodes)) {
            for (name, value) in
                [("in_ccm", "false"), ("crmd", "offline"), ("join", "down"), ("expected", "member")]
            {
                state.set(name, value);
            }
        }
    })
}

/// Marks the nodes in `up` as online and those in `down` as offline in the CIB, and updates its
/// quorum flag.
pub(crate) fn simulate_node_states(cib: &mut Element, up: &[String], down: &[String]) -> Cli {
    if up.is_empty() && down.is_empty() {
        return Ok(());
    }
    let known: BTreeMap<String, String> = configured(cib).collect();
    for (name, is_up) in up.iter().map(|name| (name, true)).chain(down.iter().map(|n| (n, false))) {
        let Some(id) = known.get(name) else {
            return fail(format!("Node '{name}' does not appear to exist in configuration"));
        };
        let state = simulation::node_state(cib, name, Some(id));
        if is_up {
            simulation::set_up(state);
        } else {
            simulation::set_down(state);
            state.retain_children(|_| false);
        }
    }
    let votes = Votes::of_document(cib, |_, is_here| is_here);
    cib.set("have-quorum", if votes.is_quorate() { "1" } else { "0" });
    Ok(())
}

/// Predicts the effect of clearing failures or, with `refresh`, the whole operation history.
pub(crate) fn forget(
    context: &mut Context,
    resource: Option<&str>,
    node: Option<&str>,
    refresh: bool,
) -> Cli {
    context.call(|session| {
        session.simulate_event(|cib| pcs::history::forget(cib, resource, node, !refresh))
    })
}

/// The vote counts of the predicted membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Votes {
    total: u32,
    expected: u32,
    needed: u32,
    /// `true` if the nodes have exactly half the votes and win the tie breaker.
    wins_tie_breaker: bool,
}

impl Votes {
    /// Counts the votes of the nodes that `stays` accepts. `stays` receives a node's name and
    /// whether it is online now.
    fn after(context: &mut Context, stays: impl Fn(&str, bool) -> bool) -> Cli<Self> {
        if !context.is_live() {
            return Ok(Self::of_document(&context.cib()?, stays));
        }
        let info = context.live()?.info().or_else(|error| fail(error.to_string()))?;
        let (nodes, quorum) = (&info.membership.nodes, &info.membership.quorum);
        let staying = || nodes.iter().filter(|node| stays(&node.name, node.member));
        let total: u32 = staying().map(|node| node.votes).sum();
        let lowest = nodes.iter().map(|node| node.id).min();
        Ok(Self {
            total,
            expected: quorum.expected,
            needed: quorum.needed,
            wins_tie_breaker: quorum.auto_tie_breaker
                && 2 * total == quorum.expected
                && staying().any(|node| Some(node.id) == lowest),
        })
    }

    /// Counts votes from the CIB alone, assuming one vote per node.
    fn of_document(cib: &Element, stays: impl Fn(&str, bool) -> bool) -> Self {
        let nodes = facts::seen(cib).status.nodes;
        let members = || nodes.iter().filter(|node| node.kind == NodeKind::Member);
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let expected = count(members().count());
        let total = count(members().filter(|node| stays(&node.name, node.online)).count());
        // In a two-node cluster, one node has quorum alone.
        let needed = if expected == 2 { 1 } else { expected / 2 + 1 };
        Self { total, expected, needed, wins_tie_breaker: false }
    }

    fn is_quorate(self) -> bool {
        self.total >= self.needed || self.wins_tie_breaker
    }

    /// Predicts the effect of the status change `event` under these votes, and warns if quorum
    /// would be lost.
    fn plan(self, context: &mut Context, event: impl FnOnce(&mut Element)) -> Cli {
        let Self { total, expected, needed, .. } = self;
        let had_quorum = context.cib()?.get("have-quorum").is_some_and(model::is_true);
        context.call(|session| {
            session.simulate_event(|cib| {
                event(cib);
                cib.set("have-quorum", if self.is_quorate() { "1" } else { "0" });
            })
        })?;
        if had_quorum
            && !self.is_quorate()
            && total > 0
            && let Some(dry_run) = context.session.dry_run()
        {
            dry_run.warn(format!(
                "the rest has no quorum: {total} of {expected} votes, {needed} are needed"
            ));
        }
        Ok(())
    }
}

fn nodes(context: &mut Context, words: &[String]) -> Cli<BTreeSet<String>> {
    let known: BTreeSet<String> = configured(&context.cib()?).map(|(name, _)| name).collect();
    if context.has("--all") {
        return Ok(known);
    }
    if words.is_empty() {
        return Ok(BTreeSet::from([context.local_node()?]));
    }
    match words.iter().find(|word| !known.contains(*word)) {
        Some(word) => fail(format!("Node '{word}' does not appear to exist in configuration")),
        None => Ok(words.iter().cloned().collect()),
    }
}

fn configured(cib: &Element) -> impl Iterator<Item = (String, String)> + use<> {
    let nodes = cib.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let found: Vec<(String, String)> = nodes
        .filter_map(|node| Some((node.get("uname")?.to_owned(), node.id()?.to_owned())))
        .collect();
    found.into_iter()
}

fn states(cib: &mut Element) -> impl Iterator<Item = &mut Element> {
    cib.child_or_insert("status").children_mut().filter(|state| state.name() == "node_state")
}

fn is_one_of(state: &Element, nodes: &BTreeSet<String>) -> bool {
    state.get("uname").is_some_and(|name| nodes.contains(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_votes_of_those_who_stay_decide() {
        let votes = |total, needed, wins_tie_breaker| {
            Votes { total, expected: 4, needed, wins_tie_breaker }.is_quorate()
        };
        assert!(votes(3, 3, false) && !votes(2, 3, false) && votes(2, 3, true));
    }

    #[test]
    fn in_a_file_each_node_has_a_vote() {
        let cib = |count: u32| {
            let mut text = String::from("<cib><configuration><nodes>");
            (1..=count).for_each(|n| text += &format!(r#"<node id="{n}" uname="n{n}"/>"#));
            text += "</nodes></configuration><status>";
            (1..=count).for_each(|n| {
                text += &format!(
                    r#"<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member" expected="member"/>"#
                );
            });
            cib::parse(&(text + "</status></cib>")).unwrap()
        };
        let without = |count: u32, gone: &[&str]| {
            Votes::of_document(&cib(count), |name, here| here && !gone.contains(&name)).is_quorate()
        };
        assert!(without(3, &["n1"]) && !without(3, &["n1", "n2"]) && without(2, &["n2"]));
    }
}
