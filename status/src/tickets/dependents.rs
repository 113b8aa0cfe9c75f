//! Finds the resources that need a ticket, and the time that they may take to give it up.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cib::Element;
use model::Score;

use crate::effective;

/// The resources that a ticket's constraints affect, directly or through other constraints.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dependents<'a> {
    /// The primitives that run only with the ticket.
    pub stopped: BTreeSet<&'a str>,
    /// The primitives that run without the ticket, but only unpromoted.
    pub demoted: BTreeSet<&'a str>,
}

/// The longest sequence of operations that follows the loss of a ticket.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StopPath<'a> {
    /// The sum of the timeouts.
    pub time: Duration,
    /// The start or promotion of the first primitive that its stop may have to wait for, with its
    /// timeout.
    pub in_progress: Option<(&'static str, Duration)>,
    /// Each primitive with its timeouts, in the order in which they stop.
    pub steps: Vec<(&'a str, Duration)>,
}

/// The dependency of the primitive `then` on another one.
#[derive(Clone, Copy, Debug)]
struct Edge<'a> {
    then: &'a str,
    /// `true` if `then` stops first when both stop.
    is_ordered: bool,
    /// `true` if `then` cannot run without the other primitive.
    is_mandatory: bool,
    /// `true` if `then` needs the other primitive in the promoted role.
    needs_promoted: bool,
    /// `true` if only the promoted role of `then` depends on the other primitive.
    only_promoted: bool,
}

/// The dependencies between the primitives of a configuration.
#[derive(Debug)]
pub struct DependencyGraph<'a> {
    cib: &'a Element,
    /// The primitives for which the id of a resource, a template or a tag stands.
    members: BTreeMap<&'a str, Vec<&'a str>>,
    primitives: BTreeMap<&'a str, &'a Element>,
    promotable: BTreeSet<&'a str>,
    edges: BTreeMap<&'a str, Vec<Edge<'a>>>,
}

/// Returns the constraints of one kind, such as `rsc_ticket`.
pub fn constraints<'a>(cib: &'a Element, kind: &'a str) -> impl Iterator<Item = &'a Element> {
    let section = cib.at(&["configuration", "constraints"]).into_iter();
    section.flat_map(move |all| all.children_named(kind))
}

fn is_promoted(role_or_action: Option<&str>) -> bool {
    let names = ["Promoted", "Master", "promote"];
    role_or_action.is_some_and(|text| names.iter().any(|name| name.eq_ignore_ascii_case(text)))
}

/// Resources that a constraint names, and whether it names their promoted role.
type Side<'a> = (Vec<&'a str>, bool);

fn set_side<'a>(set: &'a Element, role: &str) -> Side<'a> {
    let ids = set.children_named("resource_ref").filter_map(Element::id);
    (ids.collect(), is_promoted(set.get(role)))
}

fn side<'a>(constraint: &'a Element, id: &str, role: &str) -> Side<'a> {
    (Vec::from_iter(constraint.get(id)), is_promoted(constraint.get(role)))
}

fn ticket_sides(constraint: &Element) -> impl Iterator<Item = Side<'_>> {
    let sets = constraint.children_named("resource_set").map(|set| set_side(set, "role"));
    sets.chain([side(constraint, "rsc", "rsc-role")])
}

impl<'a> DependencyGraph<'a> {
    pub fn of(cib: &'a Element) -> Self {
        let mut graph = Self {
            cib,
            members: BTreeMap::new(),
            primitives: BTreeMap::new(),
            promotable: BTreeSet::new(),
            edges: BTreeMap::new(),
        };
        let section = |name| cib.at(&["configuration", name]).into_iter();
        for resource in section("resources").flat_map(Element::children) {
            graph.add_resource(resource);
        }
        for tag in section("tags").flat_map(Element::children) {
            let ids: Vec<&str> = tag.children().filter_map(Element::id).collect();
            let members = graph.primitives_of(&ids);
            graph.members.insert(tag.id().unwrap_or_default(), members);
        }
        constraints(cib, "rsc_order").for_each(|order| graph.add_order(order));
        constraints(cib, "rsc_colocation").for_each(|one| graph.add_colocation(one));
        graph
    }

    /// Adds a resource with its members, and returns its primitives.
    fn add_resource(&mut self, resource: &'a Element) -> Vec<&'a str> {
        let Some(id) = resource.id().filter(|_| cib::resources::is_resource(resource)) else {
            return Vec::new();
        };
        let mut primitives = Vec::new();
        if resource.name() == "primitive" {
            primitives.push(id);
            self.primitives.insert(id, resource);
            if let Some(template) = resource.get("template") {
                self.members.entry(template).or_default().push(id);
            }
        }
        for member in cib::resources::members(resource) {
            primitives.extend(self.add_resource(member));
        }
        let flag = |name| effective::own(resource, "meta_attributes", name).map(model::is_true);
        if resource.name() == "master" || flag("promotable") == Some(true) {
            self.promotable.extend(&primitives);
        }
        if resource.name() == "group" {
            let is_ordered = flag("ordered") != Some(false);
            for pair in primitives.windows(2) {
                self.connect(&(vec![pair[0]], false), &(vec![pair[1]], false), is_ordered, true);
            }
        }
        self.members.insert(id, primitives.clone());
        primitives
    }

    fn add_order(&mut self, order: &'a Element) {
        let is_mandatory = match order.get("kind") {
            Some(kind) => kind == "Mandatory",
            None => order.get("score") != Some("0"),
        };
        if order.get("symmetrical").and_then(model::read_boolean) == Some(false) {
            return;
        }
        let first = side(order, "first", "first-action");
        let then = match order.get("then-action") {
            Some(_) => side(order, "then", "then-action"),
            None => side(order, "then", "first-action"),
        };
        self.connect(&first, &then, true, is_mandatory);
        let sets = self.add_sequences(order, "action", true, is_mandatory);
        sets.windows(2).for_each(|pair| self.connect(&pair[0], &pair[1], true, is_mandatory));
    }

    fn add_colocation(&mut self, colocation: &'a Element) {
        if colocation.get("score").and_then(|text| text.parse().ok()) != Some(Score::INFINITY) {
            return;
        }
        let primary = side(colocation, "with-rsc", "with-rsc-role");
        self.connect(&primary, &side(colocation, "rsc", "rsc-role"), false, true);
        let sets = self.add_sequences(colocation, "role", false, true);
        sets.windows(2).for_each(|pair| self.connect(&pair[1], &pair[0], false, true));
    }

    /// Connects the members of each sequential set of a constraint, and returns all sets.
    fn add_sequences(
        &mut self,
        constraint: &'a Element,
        role: &str,
        is_ordered: bool,
        is_mandatory: bool,
    ) -> Vec<Side<'a>> {
        let mut sets = Vec::new();
        for set in constraint.children_named("resource_set") {
            let (ids, promoted) = set_side(set, role);
            if set.get("sequential").is_none_or(model::is_true) {
                for pair in ids.windows(2) {
                    let (first, then) = ((vec![pair[0]], promoted), (vec![pair[1]], promoted));
                    self.connect(&first, &then, is_ordered, is_mandatory);
                }
            }
            sets.push((ids, promoted));
        }
        sets
    }

    fn connect(&mut self, first: &Side<'a>, then: &Side<'a>, is_ordered: bool, is_mandatory: bool) {
        let (needs_promoted, only_promoted) = (first.1, then.1);
        let edge = |then| Edge { then, is_ordered, is_mandatory, needs_promoted, only_promoted };
        let edges: Vec<Edge<'a>> = self.primitives_of(&then.0).into_iter().map(edge).collect();
        for first in self.primitives_of(&first.0) {
            self.edges.entry(first).or_default().extend(&edges);
        }
    }

    fn primitives_of(&self, ids: &[&str]) -> Vec<&'a str> {
        ids.iter().filter_map(|id| self.members.get(id)).flatten().copied().collect()
    }

    /// Returns the resources that need `ticket`.
    pub fn dependents(&self, ticket: &str) -> Dependents<'a> {
        let mut open: Vec<(&str, bool)> = Vec::new();
        for one in constraints(self.cib, "rsc_ticket") {
            if one.get("ticket") != Some(ticket) {
                continue;
            }
            for (ids, promoted) in ticket_sides(one) {
                let only_demotes = promoted && one.get("loss-policy") != Some("stop");
                open.extend(self.primitives_of(&ids).into_iter().map(|id| (id, only_demotes)));
            }
        }
        let mut found = Dependents::default();
        while let Some((id, only_demotes)) = open.pop() {
            let set = if only_demotes { &mut found.demoted } else { &mut found.stopped };
            if set.insert(id) {
                let edges = self.edges.get(id).into_iter().flatten();
                let follows = |e: &&Edge<'_>| e.is_mandatory && (!only_demotes || e.needs_promoted);
                open.extend(edges.filter(follows).map(|edge| (edge.then, edge.only_promoted)));
            }
        }
        found.demoted.retain(|id| !found.stopped.contains(id));
        found
    }

    /// Returns the longest sequence of stops and demotions of `dependents`, by their timeouts. It
    /// begins with a start or promotion that is in progress.
    pub fn stop_path(&self, dependents: &Dependents<'a>) -> StopPath<'a> {
        let all = || dependents.stopped.iter().chain(&dependents.demoted).copied();
        let mut awaited: BTreeMap<&str, usize> = all().map(|id| (id, 0)).collect();
        let mut waiters: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for id in all() {
            for edge in self.edges.get(id).into_iter().flatten() {
                if edge.is_ordered && edge.then != id && awaited.contains_key(edge.then) {
                    *awaited.entry(id).or_default() += 1;
                    waiters.entry(edge.then).or_default().push(id);
                }
            }
        }
        // Members of an order cycle never become ready. They never start either.
        let mut ready: Vec<&str> = all().filter(|id| awaited.get(id) == Some(&0)).collect();
        let mut before: BTreeMap<&str, StopPath<'a>> = BTreeMap::new();
        let mut longest = StopPath::default();
        while let Some(id) = ready.pop() {
            let mut path = before.remove(id).unwrap_or_default();
            let stops = dependents.stopped.contains(id);
            // The primitives that stop earlier do not wait for an operation of this one.
            if let Some(busy) = self.longest_start(id, stops).filter(|busy| busy.1 > path.time) {
                path = StopPath { time: busy.1, in_progress: Some(busy), steps: Vec::new() };
            }
            let time = self.timeouts(id, stops);
            path.time = path.time.saturating_add(time);
            path.steps.push((id, time));
            for waiter in waiters.remove(id).unwrap_or_default() {
                if before.get(waiter).is_none_or(|known| known.time < path.time) {
                    before.insert(waiter, path.clone());
                }
                let count = awaited.entry(waiter).or_insert(1);
                *count -= 1;
                ready.extend((*count == 0).then_some(waiter));
            }
            if path.time > longest.time {
                longest = path;
            }
        }
        longest
    }

    /// Returns the longest operation that a primitive must finish before it gives up the ticket.
    fn longest_start(&self, id: &str, stops: bool) -> Option<(&'static str, Duration)> {
        let primitive = effective::expanded(self.cib, self.primitives.get(id)?);
        [("promote", self.promotable.contains(id)), ("start", stops)]
            .into_iter()
            .filter(|(_, matters)| *matters)
            .map(|(action, _)| (action, effective::operation_timeout(self.cib, &primitive, action)))
            .max_by_key(|(_, timeout)| *timeout)
    }

    /// Returns `true` if a constraint freezes `primitive` in its present role when `ticket` is lost.
    pub(crate) fn freezes(&self, ticket: &str, primitive: &str, role: &str) -> bool {
        let all = constraints(self.cib, "rsc_ticket").filter(|one| {
            one.get("ticket") == Some(ticket) && one.get("loss-policy") == Some("freeze")
        });
        all.flat_map(ticket_sides).any(|(ids, promoted)| {
            (!promoted || is_promoted(Some(role))) && self.primitives_of(&ids).contains(&primitive)
        })
    }

    /// Returns the time that a primitive may take to be demoted and, if `stops`, to stop.
    fn timeouts(&self, id: &str, stops: bool) -> Duration {
        let Some(primitive) = self.primitives.get(id) else { return Duration::ZERO };
        let primitive = effective::expanded(self.cib, primitive);
        [("demote", self.promotable.contains(id)), ("stop", stops)]
            .into_iter()
            .filter(|(_, happens)| *happens)
            .map(|(action, _)| effective::operation_timeout(self.cib, &primitive, action))
            .fold(Duration::ZERO, Duration::saturating_add)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(constraints: &str) -> Element {
        let primitive = |id: &str, stop: u32| {
            format!(
                r#"<primitive id="{id}" class="ocf" provider="x" type="y"><operations>
                <op id="{id}-b" name="start" interval="0" timeout="1ms"/>
                <op id="{id}-p" name="promote" interval="0" timeout="1ms"/>
                <op id="{id}-s" name="stop" interval="0" timeout="{stop}s"/></operations></primitive>"#
            )
        };
        let [a, b, c, d, db] =
            [("a", 1), ("b", 2), ("c", 4), ("d", 8), ("db", 16)].map(|(id, s)| primitive(id, s));
        cib::parse(&format!(
            r#"<cib><configuration><resources><group id="g">{a}{b}</group>{c}{d}
            <clone id="db-clone"><meta_attributes id="m"><nvpair id="n" name="promotable" value="true"/>
            </meta_attributes>{db}</clone></resources><constraints>{constraints}</constraints>
            <tags><tag id="both"><obj_ref id="c"/><obj_ref id="d"/></tag></tags></configuration></cib>"#
        ))
        .unwrap()
    }

    /// Returns the stopped primitives, the demoted ones, and the longest path with its seconds.
    fn effect(constraints: &str) -> String {
        let cib = document(constraints);
        let graph = DependencyGraph::of(&cib);
        let found = graph.dependents("T");
        let path = graph.stop_path(&found);
        let steps: Vec<&str> = path.steps.iter().map(|(id, _)| *id).collect();
        let [stopped, demoted] =
            [found.stopped, found.demoted].map(|s| Vec::from_iter(s).join(" "));
        format!("{stopped}|{demoted}|{}|{}", steps.join(" "), path.time.as_secs())
    }

    const ON_A: &str = r#"<rsc_ticket id="t" ticket="T" rsc="a"/>"#;

    #[test]
    fn timeouts_add_up_along_orders_and_not_along_colocations() {
        assert_eq!(effect(ON_A), "a b||b a|3");
        let order = r#"<rsc_order id="o" first="g" then="c"/>"#;
        assert_eq!(effect(&format!("{ON_A}{order}")), "a b c||c b a|7");
        let colocation = r#"<rsc_colocation id="k" rsc="d" with-rsc="c" score="INFINITY"/>"#;
        assert_eq!(effect(&format!("{ON_A}{order}{colocation}")), "a b c d||d|8");
        let optional = r#"<rsc_order id="o" first="g" then="c" kind="Optional"/>"#;
        assert_eq!(effect(&format!("{ON_A}{optional}")), "a b||b a|3");
        assert_eq!(effect(r#"<rsc_ticket id="t" ticket="U" rsc="a"/>"#), "|||0");
    }

    #[test]
    fn sets_and_tags_stand_for_their_members() {
        let text = r#"<rsc_ticket id="t" ticket="T" rsc="both"/><rsc_order id="o"><resource_set id="s">
            <resource_ref id="c"/><resource_ref id="d"/><resource_ref id="b"/></resource_set></rsc_order>"#;
        assert_eq!(effect(text), "b c d||b d c|14");
    }

    #[test]
    fn a_demotion_affects_only_what_needs_the_promoted_role() {
        let text = r#"<rsc_ticket id="t" ticket="T" rsc="db-clone" rsc-role="Promoted"/>
            <rsc_order id="o" first="db-clone" first-action="promote" then="c" then-action="start"/>
            <rsc_order id="p" first="db-clone" then="d"/>"#;
        assert_eq!(effect(text), "c|db|c db|24");
        assert_eq!(effect(r#"<rsc_ticket id="t" ticket="T" rsc="db-clone"/>"#), "db||db|36");
    }

    #[test]
    fn a_start_or_promotion_in_progress_delays_the_stops_that_follow_it() {
        let promoted = r#"<rsc_ticket id="t" ticket="T" rsc="db-clone" rsc-role="Promoted"/>"#;
        for (constraint, operation, timeout, expected) in [
            (ON_A, "b-b", "30s", ("start", "b", 33)),
            (ON_A, "a-b", "30s", ("start", "a", 31)),
            (ON_A, "a-b", "1s", ("start", "b", 3)),
            (promoted, "db-p", "30s", ("promote", "db", 50)),
            (promoted, "db-b", "30s", ("promote", "db", 20)),
        ] {
            let text = document(constraint).to_xml();
            let line = text.lines().find(|line| line.contains(&format!(r#"id="{operation}""#)));
            let line = line.unwrap();
            let cib = cib::parse(&text.replace(line, &line.replace("1ms", timeout))).unwrap();
            let graph = DependencyGraph::of(&cib);
            let path = graph.stop_path(&graph.dependents("T"));
            let found = (path.in_progress.unwrap().0, path.steps[0].0, path.time.as_secs());
            assert_eq!(found, expected, "{operation} {timeout}");
        }
    }

    #[test]
    fn an_order_cycle_ends_the_search() {
        let cycle = r#"<rsc_order id="o" first="b" then="a"/>"#;
        assert_eq!(effect(&format!("{ON_A}{cycle}")), "a b|||0");
    }
}
