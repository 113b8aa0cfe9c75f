//! Finds the resources that need a ticket, and the time that they may take to give it up.

mod steps;

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::Score;

use crate::effective;

pub use steps::longest_path;

/// The resources that a ticket's constraints affect, directly or through other constraints.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dependents<'a> {
    /// The primitives that run only with the ticket.
    pub stopped: BTreeSet<&'a str>,
    /// The primitives that run without the ticket, but only unpromoted.
    pub demoted: BTreeSet<&'a str>,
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
    /// The primitives and the bundles. A bundle stands for its containers and addresses.
    primitives: BTreeMap<&'a str, &'a Element>,
    /// The group, clone or bundle around each resource.
    parents: BTreeMap<&'a str, &'a Element>,
    promotable: BTreeSet<&'a str>,
    /// The clones, whose start can block an order as that of a primitive does.
    clones: BTreeSet<&'a str>,
    /// The groups whose members may run on different nodes.
    spread_groups: BTreeSet<&'a str>,
    edges: BTreeMap<&'a str, Vec<Edge<'a>>>,
    /// The dependencies on any one of several primitives.
    alternatives: Vec<(Vec<&'a str>, Edge<'a>)>,
}

/// Returns the constraints of one kind, such as `rsc_ticket`.
pub fn constraints<'a>(cib: &'a Element, kind: &'a str) -> impl Iterator<Item = &'a Element> {
    let section = cib.at(&["configuration", "constraints"]).into_iter();
    section.flat_map(move |all| all.children_named(kind))
}

fn is_one_of(text: Option<&str>, names: &[&str]) -> bool {
    text.is_some_and(|text| names.iter().any(|name| name.eq_ignore_ascii_case(text)))
}

/// Returns `true` for the promoted role, and for the actions that begin and end it.
fn is_promoted(role_or_action: Option<&str>) -> bool {
    is_one_of(role_or_action, &["Promoted", "Master", "promote", "demote"])
}

fn is_ending(action: Option<&str>) -> bool {
    is_one_of(action, &["stop", "demote"])
}

fn flag(element: &Element, name: &str) -> Option<bool> {
    element.get(name).and_then(model::read_boolean)
}

fn score(element: &Element) -> Option<Score> {
    element.get("score")?.parse().ok()
}

/// Returns whether an order or one of its sets is mandatory, if it says so itself.
fn is_mandatory(order: &Element) -> Option<bool> {
    let by_kind = order.get("kind").map(|kind| kind.eq_ignore_ascii_case("Mandatory"));
    by_kind.or_else(|| Some(score(order)? != Score::ZERO))
}

/// Resources that a constraint names, and their role or action.
type Side<'a> = (Vec<&'a str>, Option<&'a str>);

/// Returns the resource sets of a constraint, including those that it refers to.
fn sets<'a>(cib: &'a Element, constraint: &'a Element) -> Vec<&'a Element> {
    let all = constraint.children_named("resource_set");
    all.filter_map(|set| set.get("id-ref").map_or(Some(set), |id| cib.find_id(id))).collect()
}

fn set_side<'a>(set: &'a Element, role: &str) -> Side<'a> {
    let ids = set.children_named("resource_ref").filter_map(Element::id);
    (ids.collect(), set.get(role))
}

fn side<'a>(constraint: &'a Element, id: &str, role: &str) -> Side<'a> {
    (Vec::from_iter(constraint.get(id)), constraint.get(role))
}

/// Returns each member of a sequential set with the next one.
fn neighbours<'a>(set: &'a Element, role: &str) -> Vec<(Side<'a>, Side<'a>)> {
    let (ids, role) = set_side(set, role);
    let pairs = ids.windows(2).filter(|_| flag(set, "sequential") != Some(false));
    pairs.map(|pair| ((vec![pair[0]], role), (vec![pair[1]], role))).collect()
}

fn ticket_sides<'a>(cib: &'a Element, constraint: &'a Element) -> Vec<Side<'a>> {
    let sets = sets(cib, constraint).into_iter().map(|set| set_side(set, "role"));
    sets.chain([side(constraint, "rsc", "rsc-role")]).collect()
}

impl<'a> DependencyGraph<'a> {
    pub fn of(cib: &'a Element) -> Self {
        let mut graph = Self {
            cib,
            members: BTreeMap::new(),
            primitives: BTreeMap::new(),
            parents: BTreeMap::new(),
            promotable: BTreeSet::new(),
            clones: BTreeSet::new(),
            spread_groups: BTreeSet::new(),
            edges: BTreeMap::new(),
            alternatives: Vec::new(),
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
            self.parents.insert(member.id().unwrap_or_default(), resource);
            primitives.extend(self.add_resource(member));
        }
        let meta = |name| effective::own(resource, "meta_attributes", name).map(model::is_true);
        let promotes = |launcher: &Element| {
            let count = launcher.get("promoted-max").or(launcher.get("masters"));
            count.is_some_and(|count| count != "0")
        };
        if resource.name() == "master"
            || meta("promotable") == Some(true)
            || (resource.name() == "bundle" && resource.children().any(promotes))
        {
            self.promotable.extend(&primitives);
        }
        if matches!(resource.name(), "clone" | "master") {
            self.clones.insert(id);
        }
        if resource.name() == "group" {
            let is_ordered = meta("ordered") != Some(false);
            let is_spread = meta("collocated") == Some(false);
            let is_mandatory = is_ordered || !is_spread;
            self.spread_groups.extend(is_spread.then_some(id));
            for pair in primitives.windows(2) {
                for role in [None, Some("Promoted")] {
                    let (first, then) = ((vec![pair[0]], role), (vec![pair[1]], role));
                    self.connect(&first, &then, is_ordered, is_mandatory && role.is_none());
                }
            }
        }
        if resource.name() == "bundle" {
            self.primitives.insert(id, resource);
            self.members.insert(id, vec![id]);
            self.connect(&(vec![id], None), &(primitives.clone(), None), true, true);
            primitives.push(id);
        }
        self.members.insert(id, primitives.clone());
        primitives
    }

    fn add_order(&mut self, order: &'a Element) {
        let mandatory = is_mandatory(order).unwrap_or(true);
        let symmetrical = flag(order, "symmetrical").unwrap_or(true);
        let sets = sets(self.cib, order);
        for set in sets.iter().copied() {
            let mandatory = is_mandatory(set).unwrap_or(mandatory);
            if flag(set, "symmetrical").unwrap_or(symmetrical) {
                for (first, then) in neighbours(set, "action") {
                    self.connect_actions(&first, &then, mandatory);
                }
            }
        }
        let needs_all = |set: &Element| flag(set, "require-all") != Some(false);
        for pair in sets.windows(2).filter(|pair| !needs_all(pair[0])) {
            // The scheduler enforces this whatever the kind of the order, but a group satisfies it
            // even while it is stopped.
            let (first, then) = (set_side(pair[0], "action"), set_side(pair[1], "action"));
            let can_block = |id: &&str| self.is_primitive(id) || self.clones.contains(*id);
            if !is_ending(first.1) && !is_ending(then.1) && first.0.iter().all(can_block) {
                self.connect_any(&first, &then);
            }
        }
        if !symmetrical {
            return;
        }
        let then_action = order.get("then-action").or(order.get("first-action"));
        let then = (Vec::from_iter(order.get("then")), then_action);
        self.connect_actions(&side(order, "first", "first-action"), &then, mandatory);
        for pair in sets.windows(2) {
            let (first, then) = (set_side(pair[0], "action"), set_side(pair[1], "action"));
            self.connect_actions(&first, &then, mandatory && needs_all(pair[0]));
        }
    }

    /// Connects the sides of a symmetrical order. Only an order of two starts or promotions makes a
    /// resource need the other one.
    fn connect_actions(&mut self, first: &Side<'a>, then: &Side<'a>, is_mandatory: bool) {
        match [first.1, then.1].map(is_ending) {
            [false, false] => self.connect(first, then, true, is_mandatory),
            [true, true] => self.connect(then, first, true, false),
            [true, false] | [false, true] => {}
        }
    }

    fn add_colocation(&mut self, colocation: &'a Element) {
        let sets = sets(self.cib, colocation);
        for set in sets.iter().copied() {
            let is_listed = is_one_of(set.get("ordering"), &["listed"]);
            if score(set).or(score(colocation)) == Some(Score::INFINITY) {
                for (one, next) in neighbours(set, "role") {
                    let (primary, dependent) = if is_listed { (next, one) } else { (one, next) };
                    self.colocate(&primary, &dependent);
                }
            }
        }
        if score(colocation) != Some(Score::INFINITY) {
            return;
        }
        let primary = side(colocation, "with-rsc", "with-rsc-role");
        self.colocate(&primary, &side(colocation, "rsc", "rsc-role"));
        for pair in sets.windows(2) {
            // A sequential set follows with its first member, and is followed by its last one.
            let (mut dependents, mut primaries) =
                (set_side(pair[0], "role"), set_side(pair[1], "role"));
            if flag(pair[0], "sequential") != Some(false) {
                dependents.0.truncate(1);
            }
            if flag(pair[1], "sequential") != Some(false) {
                primaries.0 = Vec::from_iter(primaries.0.pop());
            }
            self.colocate(&primaries, &dependents);
        }
    }

    /// Connects the sides of a mandatory colocation, as far as the scheduler enforces it. An
    /// executor would otherwise refuse a start that each plan contains.
    fn colocate(&mut self, primaries: &Side<'a>, dependents: &Side<'a>) {
        if is_one_of(dependents.1, &["Unpromoted", "Slave", "Stopped"]) {
            return;
        }
        // Of a spread group, only the first member follows a primary, and any member is one.
        let follower = |id: &&'a str| match self.spread_groups.contains(*id) {
            true => self.primitives_of(&[*id]).first().copied(),
            false => Some(*id),
        };
        let dependents: Side<'a> =
            (dependents.0.iter().filter_map(follower).collect(), dependents.1);
        for id in primaries.0.iter().copied() {
            let can_promote =
                self.primitives_of(&[id]).iter().any(|p| self.promotable.contains(*p));
            let primary = (vec![id], primaries.1);
            match (is_promoted(primaries.1) && !can_promote, self.spread_groups.contains(id)) {
                (true, _) => {}
                (false, true) => self.connect_any(&primary, &dependents),
                (false, false) => self.connect(&primary, &dependents, false, true),
            }
        }
    }

    /// Makes `then` need any one primitive of `first`.
    fn connect_any(&mut self, first: &Side<'a>, then: &Side<'a>) {
        let (needs_promoted, only_promoted) = (is_promoted(first.1), is_promoted(then.1));
        let (is_ordered, is_mandatory) = (false, true);
        let any = self.primitives_of(&first.0);
        for then in self.primitives_of(&then.0).into_iter().filter(|_| !any.is_empty()) {
            let edge = Edge { then, is_ordered, is_mandatory, needs_promoted, only_promoted };
            self.alternatives.push((any.clone(), edge));
        }
    }

    fn connect(&mut self, first: &Side<'a>, then: &Side<'a>, is_ordered: bool, is_mandatory: bool) {
        let (needs_promoted, only_promoted) = (is_promoted(first.1), is_promoted(then.1));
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
        let mut found = self.reach(ticket, |_| true, |_| true);
        found.stopped.retain(|id| self.is_primitive(id));
        found.demoted.retain(|id| self.is_primitive(id));
        found
    }

    fn is_primitive(&self, id: &str) -> bool {
        self.primitives.get(id).is_some_and(|one| one.name() == "primitive")
    }

    /// Returns the primitives and bundles that need `ticket` by a constraint that `counts`, or that
    /// depend on such a resource for which `passes_on` is `true`.
    fn reach(
        &self,
        ticket: &str,
        counts: impl Fn(&Element) -> bool,
        passes_on: impl Fn(&str) -> bool,
    ) -> Dependents<'a> {
        let mut open: Vec<(&str, bool)> = Vec::new();
        for one in constraints(self.cib, "rsc_ticket") {
            if one.get("ticket") != Some(ticket) || !counts(one) {
                continue;
            }
            for (ids, role) in ticket_sides(self.cib, one) {
                let only_demotes = is_promoted(role) && one.get("loss-policy") != Some("stop");
                open.extend(self.primitives_of(&ids).into_iter().map(|id| (id, only_demotes)));
            }
        }
        let mut found = Dependents::default();
        let mut waiting = Vec::from_iter(&self.alternatives);
        while let Some((id, only_demotes)) = open.pop() {
            let set = if only_demotes { &mut found.demoted } else { &mut found.stopped };
            if set.insert(id) && passes_on(id) {
                let edges = self.edges.get(id).into_iter().flatten();
                let follows = |e: &&Edge<'_>| e.is_mandatory && (!only_demotes || e.needs_promoted);
                open.extend(edges.filter(follows).map(|edge| (edge.then, edge.only_promoted)));
            }
            if open.is_empty() {
                let is_lost = |id: &str, edge: &Edge<'_>| {
                    let is_demoted = edge.needs_promoted && found.demoted.contains(id);
                    (is_demoted || found.stopped.contains(id)) && passes_on(id)
                };
                waiting.retain(|(any, edge)| {
                    let has_none = any.iter().all(|id| is_lost(id, edge));
                    open.extend(has_none.then_some((edge.then, edge.only_promoted)));
                    !has_none
                });
            }
        }
        found.demoted.retain(|id| !found.stopped.contains(id));
        found
    }

    /// Returns `true` if a constraint freezes `primitive` in its present role when `ticket` is lost.
    pub(crate) fn freezes(&self, ticket: &str, primitive: &str, role: &str) -> bool {
        let all = constraints(self.cib, "rsc_ticket").filter(|one| {
            one.get("ticket") == Some(ticket) && one.get("loss-policy") == Some("freeze")
        });
        all.flat_map(|one| ticket_sides(self.cib, one)).any(|(ids, frozen)| {
            (!is_promoted(frozen) || is_promoted(Some(role)))
                && self.primitives_of(&ids).contains(&primitive)
        })
    }
}

#[cfg(test)]
mod tests {
    use model::WallTime;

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
        let steps = graph.steps(&["T"], &BTreeSet::new(), WallTime(0));
        let (names, times): (Vec<&str>, Vec<u64>) = longest_path(&steps).into_iter().unzip();
        let [stopped, demoted] =
            [found.stopped, found.demoted].map(|s| Vec::from_iter(s).join(" "));
        format!("{stopped}|{demoted}|{}|{}", names.join(" "), times.iter().sum::<u64>() / 1_000)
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
    fn a_constraint_that_stops_nothing_makes_no_dependent() {
        let on_c = r#"<rsc_ticket id="t" ticket="T" rsc="c"/>"#;
        let set = |attributes: &str, ids: &[&str]| {
            let refs = ids.iter().map(|id| format!(r#"<resource_ref id="{id}"/>"#));
            format!("<resource_set {attributes}>{}</resource_set>", refs.collect::<String>())
        };
        let either =
            set(r#"sequential="false" require-all="false""#, &["c", "a"]) + &set("", &["d"]);
        let colocation =
            |sets| format!(r#"<rsc_colocation score="INFINITY">{sets}</rsc_colocation>"#);
        for other in [
            r#"<rsc_order first="c" first-action="stop" then="d" then-action="start"/>"#.to_owned(),
            r#"<rsc_order first="c" first-action="stop" then="d"/>"#.to_owned(),
            format!("<rsc_order>{either}</rsc_order>"),
            format!("<rsc_order>{}</rsc_order>", set(r#"kind="Optional""#, &["c", "d"])),
            colocation(set(r#"ordering="listed""#, &["c", "d"])),
            colocation(set(r#"score="5""#, &["c", "d"])),
        ] {
            assert_eq!(effect(&format!("{on_c}{other}")), "c||c|4", "{other}");
        }
    }

    /// The expected resources are those that the scheduler does not start without the ticket.
    #[test]
    fn a_resource_needs_the_ticket_only_if_the_scheduler_keeps_it_stopped() {
        let any = |ids: &str| {
            let refs = ids.split(' ').map(|id| format!("<resource_ref id='{id}'/>"));
            format!(
                "<rsc_order><resource_set sequential='false' require-all='false'>{}</resource_set>\
                 <resource_set><resource_ref id='d'/></resource_set></rsc_order>",
                refs.collect::<String>()
            )
        };
        let with = |text: &str| format!("<rsc_colocation score='INFINITY' {text}/>");
        let stops = "<rsc_order first='d' first-action='stop' then='c' then-action='stop'/>";
        let (plain, spread, loose) = ("", "collocated", "collocated ordered");
        for (disabled, holders, other, expected) in [
            (plain, "a c", any("b c"), "a b c d"),
            (plain, "c db-clone", any("c db-clone"), "c d db"),
            (plain, "c", any("b c"), "c"),
            (plain, "g", any("g"), "a b"),
            (plain, "c", stops.to_owned(), "c"),
            (plain, "c", with("rsc='db-clone' rsc-role='Unpromoted' with-rsc='c'"), "c"),
            (plain, "c", with("rsc='d' with-rsc='c' with-rsc-role='Promoted'"), "c"),
            (spread, "b", with("rsc='d' with-rsc='g'"), "b"),
            (spread, "a", with("rsc='d' with-rsc='g'"), "a b d"),
            (loose, "a", with("rsc='d' with-rsc='g'"), "a"),
            (loose, "c", with("rsc='g' with-rsc='c'"), "a c"),
        ] {
            let tickets =
                holders.split(' ').map(|id| format!("<rsc_ticket ticket='T' rsc='{id}'/>"));
            let mut cib = document(&format!("{}{other}", tickets.collect::<String>()));
            let mut meta = Element::new("meta_attributes").with("id", "g-meta");
            for name in disabled.split_whitespace() {
                meta.push(Element::new("nvpair").with("name", name).with("value", "false"));
            }
            cib.find_id_mut("g").unwrap().push(meta);
            let stopped = Vec::from_iter(DependencyGraph::of(&cib).dependents("T").stopped);
            assert_eq!(stopped.join(" "), expected, "{disabled}; {holders}; {other}");
        }
    }

    /// Returns each step with its resources and the positions of those before it.
    fn listed(cib: &Element, kept: &[&str]) -> Vec<String> {
        let kept = kept.iter().map(|id| (*id).to_owned()).collect();
        let steps = DependencyGraph::of(cib).steps(&["T"], &kept, WallTime(0));
        let text = |step: &model::grant::Step| {
            let ids: Vec<&str> = step.resources.iter().map(|id| id.as_str()).collect();
            format!("{:?} {} {:?}", step.release, ids.join(" "), step.after)
        };
        steps.iter().map(text).collect()
    }

    #[test]
    fn a_resource_that_keeps_running_keeps_its_dependents_running() {
        let mut cib = document(ON_A);
        assert_eq!(listed(&cib, &[]), ["Stop b []", "Stop a [0]"]);
        assert_eq!(listed(&cib, &["a"]), ["Stop a []"]);
        let frozen = ON_A.replace("/>", r#" loss-policy="freeze"/>"#);
        assert_eq!(listed(&document(&frozen), &[]), [""; 0]);
        let meta =
            r#"<meta_attributes><nvpair name="is-managed" value="false"/></meta_attributes>"#;
        cib.find_id_mut("g").unwrap().push(cib::parse(meta).unwrap());
        assert_eq!(listed(&cib, &[]), [""; 0]);
    }

    #[test]
    fn a_container_stops_after_what_runs_in_it() {
        let cib = cib::parse(
            r#"<cib><configuration><resources><bundle id="pod"><podman image="i" promoted-max="1"/>
            <network control-port="9"/><primitive id="db"/></bundle><primitive id="vm">
            <meta_attributes><nvpair name="remote-node" value="inner"/></meta_attributes></primitive>
            </resources><constraints><rsc_ticket id="t" ticket="T" rsc="pod"/>
            <rsc_ticket id="u" ticket="U" rsc="vm"/></constraints></configuration></cib>"#,
        )
        .unwrap();
        let expected = ["Demote db []", "Stop db [0]", "Stop pod-podman-0 pod-0 [1]"];
        assert_eq!(listed(&cib, &[]), expected);
        let steps = DependencyGraph::of(&cib).steps(&["U"], &BTreeSet::new(), WallTime(0));
        assert_eq!(longest_path(&steps), [("vm", 40_000)]);
    }

    #[test]
    fn an_order_cycle_ends_the_search() {
        let cycle = r#"<rsc_order id="o" first="b" then="a"/>"#;
        assert_eq!(effect(&format!("{ON_A}{cycle}")), "a b||a b|3");
    }
}
