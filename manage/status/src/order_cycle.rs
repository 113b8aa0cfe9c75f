//! Detects cycles of order constraints. No resource in such a cycle can ever start.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cib::Element;
use cib::resources::{is_resource, members, primitives};
use model::base_id;
use pengine::PlannedAction;
use pengine::explain::Explanation;

use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::root_cause::{RootCause, Verdict};
use crate::text;

/// The beginning or end of an action that constraints can order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Point {
    Start,
    Started,
    Promote,
    Promoted,
    /// The moment at which a resource set may begin.
    Set,
}

type Vertex<'a> = (&'a str, Point);

/// The ordering graph. It maps the beginning or end of each action to its successors, each with the
/// ID of the responsible constraint, if any.
#[derive(Debug, Default)]
pub(crate) struct OrderGraph<'a>(BTreeMap<Vertex<'a>, Vec<(Vertex<'a>, Option<&'a str>)>>);

fn will_begin(action: &PlannedAction) -> bool {
    !action.blocked && action.verb != "Stop"
}

/// Explains that a resource cannot start if its planned start is part of an ordering cycle. Returns
/// `None` otherwise.
pub(crate) fn verdict<'a, 'b: 'a>(
    explanation: &'a Explanation,
    orders: impl FnOnce() -> &'a OrderGraph<'b>,
) -> Option<Verdict> {
    if !explanation.actions.first().is_some_and(will_begin) {
        return None;
    }
    let constraints = orders().cycle_through(base_id(&explanation.resource))?;
    let text = format!(
        "{} cannot start: order constraints make it wait for itself: {}",
        explanation.resource,
        constraints.join(", ")
    );
    let delete = |id: &&str| Remedy::run("Break the cycle", ["pcs", "constraint", "delete", id]);
    let remedy = constraints.last().map(delete);
    let constraints = constraints.into_iter().map(str::to_owned).collect();
    Some(Verdict::new(RootCause::OrderCycle { constraints }, text).with_remedies(remedy))
}

/// A cycle of resources that order constraints make wait for each other. It is derived from the
/// configuration, regardless of the resources' current state.
#[derive(Clone, Debug, PartialEq, Eq)]
struct OrderCycle {
    /// The IDs of the primitives in the cycle.
    resources: Vec<String>,
    /// The IDs of the order constraints that form the cycle.
    constraints: Vec<String>,
}

/// Returns a problem for each ordering cycle in a configuration.
pub fn problems(document: &Element, severity: Severity) -> Vec<Problem> {
    let problem = |OrderCycle { resources, constraints }: &OrderCycle| {
        let effect = match resources.len() {
            1 => "waits for itself, so it does not start",
            _ => "wait for each other, so none of them starts",
        };
        let names = Text::resources(resources);
        let ids = Text::join(constraints.iter().map(Text::constraint), ", ");
        let message =
            text!("{names} {effect}: the order constraints are {ids}", names, effect, ids);
        let remedy =
            Remedy::run("Remove one", ["pcs", "constraint", "delete", constraints.last()?]);
        let subject = Subject::Resource(resources.first()?.clone());
        Some(Problem::new(ProblemKind::OrderCycle, severity, subject, message).with_remedy(remedy))
    };
    find_cycles(document).iter().filter_map(problem).collect()
}

/// Finds the ordering cycles in a configuration. Once the resources of a cycle are stopped, none of
/// them starts again.
fn find_cycles(document: &Element) -> Vec<OrderCycle> {
    let all: BTreeSet<&str> = primitives(document).filter_map(Element::id).collect();
    let orders = OrderGraph::of(document, &all);
    let mut found: Vec<OrderCycle> = Vec::new();
    for id in all {
        let Some(constraints) = orders.cycle_through(id) else { continue };
        // Each resource finds the same cycle from a different starting point, so ignore the order
        // of the constraints.
        let is_known = |known: &&mut OrderCycle| {
            known.constraints.len() == constraints.len()
                && known.constraints.iter().all(|one| constraints.contains(&one.as_str()))
        };
        match found.iter_mut().find(is_known) {
            Some(known) => known.resources.push(id.to_owned()),
            None => found.push(OrderCycle {
                resources: vec![id.to_owned()],
                constraints: constraints.into_iter().map(str::to_owned).collect(),
            }),
        }
    }
    found
}

impl<'a> OrderGraph<'a> {
    /// Builds the ordering graph of the planned actions.
    pub(crate) fn of_plan(document: &'a Element, planned: &[PlannedAction]) -> Self {
        let begins = planned.iter().filter(|action| will_begin(action));
        Self::of(document, &begins.map(|action| base_id(&action.subject)).collect())
    }

    /// Builds the ordering graph. `begins` holds the primitives that have yet to be started or
    /// promoted, because only those can block others.
    fn of(document: &'a Element, begins: &BTreeSet<&str>) -> Self {
        let mut orders = Self::default();
        let section = |name| document.at(&["configuration", name]);
        for resource in section("resources").into_iter().flat_map(Element::children) {
            orders.add_resource(resource, begins);
        }
        let constraints = section("constraints").into_iter();
        for order in constraints.flat_map(|all| all.children_named("rsc_order")) {
            let is_mandatory = order.get("kind").is_none_or(|kind| kind == "Mandatory")
                && order.get("score") != Some("0");
            if is_mandatory {
                orders.add_constraint(order);
            }
        }
        orders.prune();
        orders
    }

    /// Removes the vertices that cannot be reached from a cycle, so that searches from them end at
    /// once.
    fn prune(&mut self) {
        let mut predecessors: BTreeMap<Vertex<'a>, usize> = BTreeMap::new();
        for (then, _) in self.0.values().flatten() {
            *predecessors.entry(*then).or_default() += 1;
        }
        let mut free: Vec<Vertex<'a>> =
            self.0.keys().filter(|point| !predecessors.contains_key(*point)).copied().collect();
        while let Some(point) = free.pop() {
            for (then, _) in self.0.remove(&point).unwrap_or_default() {
                let left = predecessors.entry(then).or_insert(1);
                *left -= 1;
                free.extend((*left == 0).then_some(then));
            }
        }
    }

    fn add(&mut self, first: Vertex<'a>, then: Vertex<'a>, constraint: Option<&'a str>) {
        self.0.entry(first).or_default().push((then, constraint));
    }

    fn add_resource(&mut self, resource: &'a Element, begins: &BTreeSet<&str>) {
        let Some(id) = resource.id().filter(|_| is_resource(resource)) else { return };
        self.add((id, Point::Started), (id, Point::Promote), None);
        if resource.name() == "primitive" {
            if begins.contains(id) {
                self.add((id, Point::Start), (id, Point::Started), None);
                self.add((id, Point::Promote), (id, Point::Promoted), None);
            }
            return;
        }
        let own = resource.children_named("meta_attributes");
        let mut orders = own.filter_map(|set| crate::remedies::value(set, "ordered"));
        let is_ordered = resource.name() == "group" && orders.all(model::is_true);
        let mut former = None;
        for member in members(resource) {
            self.add_resource(member, begins);
            let Some(member) = member.id() else { continue };
            for (begin, end) in [(Point::Start, Point::Started), (Point::Promote, Point::Promoted)]
            {
                self.add((id, begin), (member, begin), None);
                self.add((member, end), (id, end), None);
            }
            if let Some(former) = former.filter(|_| is_ordered) {
                self.add((former, Point::Started), (member, Point::Start), None);
            }
            former = Some(member);
        }
    }

    fn add_constraint(&mut self, order: &'a Element) {
        let id = order.id();
        if let (Some(first), Some(then)) = (order.get("first"), order.get("then")) {
            let action = |name| order.get(name).unwrap_or("start");
            let (Some((_, end)), Some((begin, _))) =
                (points(action("first-action")), points(action("then-action")))
            else {
                return;
            };
            self.add((first, end), (then, begin), id);
        }
        let mut before: Vec<Vertex<'a>> = Vec::new();
        for set in order.children_named("resource_set") {
            let Some((begin, end)) = points(set.get("action").unwrap_or("start")) else { return };
            let resources: Vec<&str> = set.children().filter_map(Element::id).collect();
            let gate = (set.id().unwrap_or_default(), Point::Set);
            before.iter().for_each(|first| self.add(*first, gate, id));
            resources.iter().for_each(|then| self.add(gate, (*then, begin), None));
            let is_on = |name| set.get(name).is_none_or(model::is_true);
            if is_on("sequential") {
                for pair in resources.windows(2) {
                    self.add((pair[0], end), (pair[1], begin), id);
                }
            }
            // The next set waits for no particular resource if any one of them is enough.
            let are_needed = is_on("sequential") || is_on("require-all") || resources.len() == 1;
            before = resources.into_iter().filter(|_| are_needed).map(|one| (one, end)).collect();
        }
    }

    /// Returns the constraints of the shortest cycle through a resource's start or promotion.
    fn cycle_through(&self, id: &'a str) -> Option<Vec<&'a str>> {
        [Point::Start, Point::Promote].into_iter().find_map(|point| self.cycle_from((id, point)))
    }

    fn cycle_from(&self, begin: Vertex<'a>) -> Option<Vec<&'a str>> {
        let mut came_from: BTreeMap<Vertex<'a>, (Vertex<'a>, Option<&'a str>)> = BTreeMap::new();
        let mut open = VecDeque::from([begin]);
        while let Some(at) = open.pop_front() {
            for (next, constraint) in self.0.get(&at).into_iter().flatten() {
                if came_from.contains_key(next) {
                    continue;
                }
                came_from.insert(*next, (at, *constraint));
                if *next != begin {
                    open.push_back(*next);
                    continue;
                }
                let mut constraints = Vec::new();
                let mut back = begin;
                while let Some((before, constraint)) = came_from.get(&back) {
                    constraints.extend(*constraint);
                    back = *before;
                    if back == begin {
                        break;
                    }
                }
                constraints.reverse();
                return (!constraints.is_empty()).then_some(constraints);
            }
        }
        None
    }
}

/// Returns the begin and end points of `start` or `promote`, and `None` for other actions.
fn points(action: &str) -> Option<(Point, Point)> {
    match action {
        "start" => Some((Point::Start, Point::Started)),
        "promote" => Some((Point::Promote, Point::Promoted)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use model::WallTime;
    use pengine::explain::explain;

    use crate::indexed_cib::IndexedCib;
    use crate::verdict::{StateSource, Verdicts};

    #[test]
    fn each_circle_of_a_configuration_is_found_once() {
        let primitives: String = ["a", "b", "c", "d", "e"]
            .map(|id| format!(r#"<primitive id="{id}" class="ocf" provider="p" type="Dummy"/>"#))
            .concat();
        let order = |id: &str, first: &str, then: &str| {
            format!(r#"<rsc_order id="{id}" first="{first}" then="{then}"/>"#)
        };
        let find_cycles = |constraints: &str| {
            let text = format!(
                "<cib><configuration><resources>{primitives}</resources><constraints>{constraints}</constraints>\
                 </configuration></cib>"
            );
            let found = super::find_cycles(&cib::parse(&text).unwrap()).into_iter();
            found
                .map(|one| format!("{}: {}", one.resources.join(" "), one.constraints.join(" ")))
                .collect::<Vec<_>>()
        };
        let line = order("ab", "a", "b") + &order("bc", "b", "c") + &order("de", "d", "e");
        assert_eq!(find_cycles(&line), [""; 0]);
        let closed = line + &order("ca", "c", "a") + &order("ed", "e", "d");
        assert_eq!(find_cycles(&closed), ["a b c: ab bc ca", "d e: de ed"]);
    }

    #[test]
    fn only_an_order_that_must_be_kept_closes_a_cycle() {
        let has_cycle = |ordered: bool, constraint: &str| {
            let text = format!(
                "<cib><configuration><resources><primitive id='c'/><group id='g'><meta_attributes>\
                 <nvpair name='ordered' value='{ordered}'/></meta_attributes><primitive id='a'/>\
                 <primitive id='b'/></group></resources><constraints>{constraint}</constraints>\
                 </configuration></cib>"
            );
            !super::find_cycles(&cib::parse(&text).unwrap()).is_empty()
        };
        let sets = |all: bool| {
            format!(
                "<rsc_order id='o'><resource_set id='s' sequential='false' require-all='{all}'>\
                 <resource_ref id='b'/><resource_ref id='c'/></resource_set>\
                 <resource_set id='t'><resource_ref id='a'/></resource_set></rsc_order>"
            )
        };
        assert!(has_cycle(true, &sets(true)));
        assert!(!has_cycle(false, &sets(true)));
        assert!(!has_cycle(true, &sets(false)));
    }

    /// Returns the explanation of the state of `a` in a one-node cluster that also has a group `g`
    /// of `b` and `c`.
    fn verdict_text(constraints: &str) -> String {
        let primitive =
            |id: &str| format!(r#"<primitive id="{id}" class="ocf" provider="p" type="Dummy"/>"#);
        let text = format!(
            r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p">
            <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/></nodes><resources>{}<group id="g">{}{}</group></resources>
            <constraints>{constraints}</constraints></configuration><status>
            <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"#,
            primitive("a"),
            primitive("b"),
            primitive("c")
        );
        let document = cib::parse(&text).unwrap();
        let explained = explain(&document, WallTime(0), &pengine::Options::default());
        let cib = IndexedCib::new(&document);
        let verdict = Verdicts::new(&explained, &cib, StateSource::Now).of(&explained.resources[0]);
        format!("{} / {}", verdict.text, verdict.first_remedy().unwrap_or_default())
    }

    #[test]
    fn the_constraints_that_close_a_circle_are_named() {
        let there = r#"<rsc_order id="there" first="a" then="b"/>"#;
        assert!(verdict_text(there).starts_with("a will start (n1)"));
        let cycle_from = "a cannot start: order constraints make it wait for itself: there, back / \
                      pcs constraint delete back";
        let back = r#"<rsc_order id="back" first="g" then="a"/>"#;
        assert_eq!(verdict_text(&format!("{there}{back}")), cycle_from);
        let set = r#"<rsc_order id="back"><resource_set id="s"><resource_ref id="c"/><resource_ref id="a"/>
            </resource_set></rsc_order>"#;
        assert_eq!(verdict_text(&format!("{there}{set}")), cycle_from);
        let optional = back.replace("/>", r#" kind="Optional"/>"#);
        assert!(verdict_text(&format!("{there}{optional}")).starts_with("a will start (n1)"));
    }
}
