//! The state of a migration between Pacemaker and Systole, stored in the CIB.
//!
//! Both programs preserve unknown cluster properties and write them to `cib.xml` on every node. Two
//! such properties carry the migration phase and the transient node attributes, which `cib.xml`
//! otherwise lacks.

use std::fmt;

use model::ticket::TicketEdit;

use crate::{Element, tickets};

/// The cluster property that holds the [`Mark`], as `PHASE SECONDS`.
pub const MARK: &str = "systole-move";

/// The cluster property that holds the saved transient attributes, as XML.
pub const SAVED: &str = "systole-move-attributes";

const MAINTENANCE: &str = "maintenance-mode";

/// The transient attributes that are not saved, because they apply only to one run of the daemons.
const NOT_SAVED: [&str; 4] = ["shutdown", "terminate", "probe_complete", "#feature-set"];

/// The phase of a migration between Pacemaker and Systole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Pacemaker is running, and the transient attributes have been saved.
    Prepared,
    /// Systole has imported the configuration and is still in maintenance mode.
    Arrived,
    /// Systole is running, and the transient attributes have been saved for Pacemaker.
    Leaving,
    /// Pacemaker controls the cluster again.
    Left,
}

const PHASES: [(Phase, &str); 4] = [
    (Phase::Prepared, "prepared"),
    (Phase::Arrived, "arrived"),
    (Phase::Leaving, "leaving"),
    (Phase::Left, "left"),
];

/// The migration marker in the CIB: the phase, and the time when the transient attributes were
/// saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    pub phase: Phase,
    /// The Unix time at which the transient node attributes were saved, or 0 if none were saved.
    pub time: i64,
}

impl Mark {
    /// Reads the migration marker from a CIB.
    pub fn of(document: &Element) -> Option<Self> {
        let (phase, time) = property(document, MARK)?.split_once(' ')?;
        let (phase, _) = PHASES.into_iter().find(|(_, name)| *name == phase)?;
        Some(Self { phase, time: time.parse().ok()? })
    }

    /// Returns the migration marker if it shows that Pacemaker wrote this CIB. Systole never stores
    /// such a marker, because [`normalize`] rewrites it.
    pub fn of_pacemaker(document: &Element) -> Option<Self> {
        Self::of(document).filter(|mark| match mark.phase {
            Phase::Prepared | Phase::Left => true,
            Phase::Arrived => !is_in_maintenance(document),
            // Pacemaker has taken over if maintenance mode has ended, or if `dc-version` has a
            // build ID after a dash, which Systole's version never has.
            Phase::Leaving => {
                !is_in_maintenance(document)
                    || property(document, "dc-version").is_some_and(|version| version.contains('-'))
            }
        })
    }
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name =
            PHASES.into_iter().find(|(phase, _)| *phase == self.phase).map_or("", |(_, name)| name);
        write!(f, "{name} {}", self.time)
    }
}

/// The transient state of one node, saved for a migration between Pacemaker and Systole.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SavedNode {
    /// The node ID in `corosync.conf`.
    pub id: String,
    pub name: String,
    /// The transient attributes, including fail counts, promotion scores and unfencing records.
    pub attributes: Vec<(String, String)>,
    /// The resources that were running on the node.
    pub running: Vec<String>,
}

impl SavedNode {
    /// Collects the attributes in a `node_state` element.
    pub fn of_state(state: &Element) -> Self {
        let pairs = state.children_named("transient_attributes").flat_map(Element::descendants);
        let mut attributes = name_value_pairs(pairs);
        attributes.retain(|(name, _)| !NOT_SAVED.contains(&name.as_str()));
        let text = |name| state.get(name).unwrap_or_default().to_owned();
        Self { id: text("id"), name: text("uname"), attributes, running: Vec::new() }
    }
}

fn name_value_pairs<'a>(elements: impl Iterator<Item = &'a Element>) -> Vec<(String, String)> {
    elements
        .filter_map(|pair| Some((pair.get("name")?.to_owned(), pair.get("value")?.to_owned())))
        .collect()
}

/// Returns the value of the property [`SAVED`] for these nodes, and for the edits that recreate the
/// tickets.
pub fn encode(nodes: &[SavedNode], saved_tickets: &[TicketEdit]) -> String {
    let mut all = Element::new("nodes");
    for edit in saved_tickets {
        let ticket = Element::new("ticket").with("manual", edit.manual.to_string());
        all.push(ticket.with_child(tickets::element(&edit.ticket, &edit.set)));
    }
    for node in nodes {
        let mut element = Element::new("node").with("id", &node.id).with("uname", &node.name);
        for (name, value) in &node.attributes {
            element.push(Element::new("attribute").with("name", name).with("value", value));
        }
        for resource in &node.running {
            element.push(Element::new("running").with("id", resource));
        }
        all.push(element);
    }
    all.to_xml_compact()
}

/// Returns the node states saved in the `SAVED` cluster property. The list is empty if that
/// property is missing or malformed.
pub fn saved(document: &Element) -> Vec<SavedNode> {
    let all =
        property(document, SAVED).and_then(|text| crate::parse(text).ok()).unwrap_or_default();
    let node = |node: &Element| SavedNode {
        id: node.id().unwrap_or_default().to_owned(),
        name: node.get("uname").unwrap_or_default().to_owned(),
        attributes: name_value_pairs(node.children()),
        running: node
            .children_named("running")
            .filter_map(Element::id)
            .map(str::to_owned)
            .collect(),
    };
    all.children_named("node").map(node).collect()
}

/// Returns `true` if a move is under way, and the other program may have left resources on the node
/// called `name`.
pub fn may_run_on(document: &Element, name: &str) -> bool {
    let runs = |node: &SavedNode| node.name == name && !node.running.is_empty();
    Mark::of(document).is_some_and(|mark| mark.time == 0 || saved(document).iter().any(runs))
}

/// Returns the edits that recreate the tickets saved in the `SAVED` cluster property. They leave a
/// ticket alone that has got a new state since.
pub fn saved_tickets(document: &Element) -> Vec<TicketEdit> {
    let all =
        property(document, SAVED).and_then(|text| crate::parse(text).ok()).unwrap_or_default();
    let edit = |ticket: &Element| {
        let state = ticket.children().next()?;
        Some(TicketEdit {
            ticket: state.id()?.to_owned(),
            set: tickets::attributes(state),
            manual: ticket.get("manual").is_some_and(model::is_true),
            only_if_new: true,
            ..TicketEdit::default()
        })
    };
    all.children_named("ticket").filter_map(edit).collect()
}

/// Returns `true` if the whole cluster is in maintenance mode.
pub fn is_in_maintenance(document: &Element) -> bool {
    property(document, MAINTENANCE).is_some_and(model::is_true)
}

/// Removes the migration marker, and the attributes and tickets that were saved with it.
pub fn remove_mark(document: &mut Element) {
    remove_properties(document, &[MARK, SAVED]);
}

/// Returns a copy of the CIB without the `maintenance-mode` property.
pub fn without_maintenance(document: &Element) -> Element {
    let mut document = document.clone();
    remove_properties(&mut document, &[MAINTENANCE]);
    document
}

/// The effect of a configuration change on a running migration between Pacemaker and Systole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The change has no effect on a migration, or no migration is in progress.
    None,
    /// The change removes the migration marker but keeps maintenance mode, for example by restoring
    /// an older configuration.
    DropsMark,
    /// The change only ends maintenance mode.
    Ends,
    /// The change ends maintenance mode and also modifies the configuration.
    EndsAndChanges,
}

impl Effect {
    /// Classifies the change from `before` to `after`.
    pub fn of(before: &Element, after: &Element) -> Self {
        let rest = |document: &Element| {
            let mut document = document.clone();
            remove_properties(&mut document, &[MAINTENANCE, MARK, SAVED]);
            document.child("configuration").map(Element::to_xml_compact)
        };
        match (Mark::of(before), is_in_maintenance(after)) {
            (None, _) => Self::None,
            (Some(_), true) if Mark::of(after).is_some() => Self::None,
            (Some(_), true) => Self::DropsMark,
            (Some(_), false) if rest(before) == rest(after) => Self::Ends,
            (Some(_), false) => Self::EndsAndChanges,
        }
    }
}

/// Updates the migration marker of a CIB that Systole imports.
///
/// If the CIB is in maintenance mode, resources may be running, so the marker is set to the phase
/// `Arrived`, even if there was no marker before. If the CIB is not in maintenance mode, the marker
/// is removed.
///
/// Each cluster node restores its saved state from its own file. A remote node has no such file, so
/// the list of its resources stays in the CIB for [`may_run_on`]. The tickets stay for the check
/// at the end of the move; no node restores them from there.
pub fn mark_arrived(document: &mut Element) {
    // A finished move back has no saved state, although its marker keeps the time.
    let mark = Mark::of(document).filter(|mark| mark.phase != Phase::Left);
    let time = mark.map_or(0, |mark| mark.time);
    // The ID of a remote node is its name.
    let busy_remotes: Vec<SavedNode> = saved(document)
        .into_iter()
        .filter(|node| node.id == node.name && !node.running.is_empty())
        .map(|node| SavedNode { attributes: Vec::new(), ..node })
        .collect();
    let tickets = saved_tickets(document);
    let state =
        (!busy_remotes.is_empty() || !tickets.is_empty()).then(|| encode(&busy_remotes, &tickets));
    set_mark(document, Mark { phase: Phase::Arrived, time }, state.as_deref());
}

/// Copies the migration marker and the saved state of `before` to the `document` that replaces it.
pub fn carry_mark(before: &Element, document: &mut Element) {
    if let Some(mark) = Mark::of(before) {
        set_mark(document, mark, property(before, SAVED));
    }
}

/// Replaces the migration marker and the saved `state`. Removes both outside maintenance mode.
fn set_mark(document: &mut Element, mark: Mark, state: Option<&str>) {
    remove_mark(document);
    if !is_in_maintenance(document) {
        return;
    }
    let pair = |name: &str, value: &str| {
        let id = format!("cib-bootstrap-options-{name}");
        Element::new("nvpair").with("id", id).with("name", name).with("value", value)
    };
    let sets = document.at_mut(&["configuration", "crm_config"]);
    let is_the_set =
        |set: &&mut Element| set.children().any(|pair| pair.get("name") == Some(MAINTENANCE));
    if let Some(set) = sets.and_then(|sets| sets.children_mut().find(is_the_set)) {
        set.push(pair(MARK, &mark.to_string()));
        if let Some(state) = state {
            set.push(pair(SAVED, state));
        }
    }
}

/// Updates the migration marker before Systole stores a changed CIB.
///
/// Leaving maintenance mode ends the migration. A restored copy of Pacemaker's configuration is
/// marked again, so that it is not mistaken for a file that Pacemaker wrote.
pub fn normalize(document: &mut Element) {
    if Mark::of_pacemaker(document).is_some() {
        mark_arrived(document);
    }
}

fn property<'a>(document: &'a Element, name: &str) -> Option<&'a str> {
    let mut pairs =
        document.at(&["configuration", "crm_config"])?.children().flat_map(Element::children);
    pairs.find(|pair| pair.get("name") == Some(name))?.get("value")
}

fn remove_properties(document: &mut Element, names: &[&str]) {
    let sets = document.at_mut(&["configuration", "crm_config"]).into_iter();
    for set in sets.flat_map(Element::children_mut) {
        set.retain_children(|pair| pair.get("name").is_none_or(|name| !names.contains(&name)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(properties: &[(&str, &str)]) -> Element {
        let mut set = Element::new("cluster_property_set").with("id", "cib-bootstrap-options");
        for (name, value) in properties {
            set.push(
                Element::new("nvpair").with("id", name).with("name", name).with("value", value),
            );
        }
        let configuration =
            Element::new("configuration").with_child(Element::new("crm_config").with_child(set));
        Element::new("cib").with_child(configuration)
    }

    #[test]
    fn attributes_survive_the_file_and_those_of_the_daemons_are_dropped() {
        let state = "<node_state id='2' uname='b'><transient_attributes id='2'><instance_attributes id='s'>\
            <nvpair id='a' name='fail-count-r#monitor_1000' value='3'/><nvpair id='b' name='shutdown' value='9'/>\
            <nvpair id='c' name='note' value='&lt;&quot;a&#10;b&amp;'/></instance_attributes></transient_attributes></node_state>";
        let node = SavedNode {
            running: vec!["r".to_owned()],
            ..SavedNode::of_state(&crate::parse(state).unwrap())
        };
        let expected = [("fail-count-r#monitor_1000", "3"), ("note", "<\"a\nb&")];
        assert_eq!(
            node.attributes,
            expected.map(|(name, value)| (name.to_owned(), value.to_owned()))
        );
        let file = document(&[(SAVED, &encode(std::slice::from_ref(&node), &[]))]).to_xml();
        assert_eq!(saved(&crate::parse(&file).unwrap()), [node]);
        assert_eq!(saved(&document(&[(SAVED, "<nodes")])), []);
    }

    #[test]
    fn normalize_never_leaves_a_document_marked_as_written_by_pacemaker() {
        for (mark, maintenance, is_pacemakers, stored) in [
            ("prepared 7", "true", true, Some("arrived 7")),
            ("prepared 7", "false", true, None),
            ("arrived 7", "true", false, Some("arrived 7")),
            ("arrived 7", "false", true, None),
            ("leaving 7", "on", false, Some("leaving 7")),
            ("leaving 7", "false", true, None),
            ("left 7", "false", true, None),
        ] {
            let mut document = document(&[(MAINTENANCE, maintenance), (MARK, mark)]);
            assert_eq!(
                Mark::of_pacemaker(&document).is_some(),
                is_pacemakers,
                "{mark} {maintenance}"
            );
            normalize(&mut document);
            assert_eq!(property(&document, MARK), stored, "{mark} {maintenance}");
            assert_eq!(Mark::of_pacemaker(&document), None);
        }
    }

    #[test]
    fn the_resources_of_a_remote_node_are_known_until_the_move_ends() {
        // Saved by `prepare --force` under Pacemaker 2.1.5, with an idle remote node added.
        let nodes = "<nodes><node id='2' uname='ser2'/><node id='1' uname='ser1'>\
            <running id='ser3'/><running id='home'/></node><node id='ser3' uname='ser3'>\
            <running id='web'/><running id='only'/></node><node id='idle' uname='idle'/></nodes>";
        let mut moving = document(&[(MAINTENANCE, "true"), (MARK, "prepared 7"), (SAVED, nodes)]);
        for _ in 0..2 {
            mark_arrived(&mut moving);
            assert!(may_run_on(&moving, "ser3") && !may_run_on(&moving, "idle"));
            assert_eq!(saved(&moving).len(), 1);
        }
        let mut ended = without_maintenance(&moving);
        assert_eq!(Effect::of(&moving, &ended), Effect::Ends);
        normalize(&mut ended);
        assert_eq!((property(&ended, MARK), property(&ended, SAVED)), (None, None));
    }

    #[test]
    fn an_unprepared_second_move_may_have_left_resources_on_any_remote_node() {
        let mut moving = document(&[(MAINTENANCE, "true"), (MARK, "left 7")]);
        mark_arrived(&mut moving);
        assert!(may_run_on(&moving, "ser3"));
    }

    #[test]
    fn a_replaced_configuration_keeps_the_state_of_the_move() {
        let mut pushed = document(&[(MAINTENANCE, "true")]);
        let before = document(&[(MAINTENANCE, "true"), (MARK, "leaving 7"), (SAVED, "<nodes/>")]);
        carry_mark(&before, &mut pushed);
        assert_eq!(Mark::of(&pushed), Some(Mark { phase: Phase::Leaving, time: 7 }));
        assert_eq!(property(&pushed, SAVED), Some("<nodes/>"));
    }

    #[test]
    fn an_unprepared_move_is_guarded_too() {
        let mut arrived = document(&[(MAINTENANCE, "true")]);
        let unmarked = arrived.clone();
        assert_eq!(Effect::of(&arrived, &without_maintenance(&arrived)), Effect::None);
        mark_arrived(&mut arrived);
        assert_eq!(Effect::of(&arrived, &arrived), Effect::None);
        assert_eq!(Effect::of(&arrived, &unmarked), Effect::DropsMark);
        assert_eq!(Effect::of(&arrived, &document(&[(MAINTENANCE, "false")])), Effect::Ends);
        assert_eq!(
            Effect::of(&arrived, &document(&[("symmetric-cluster", "false")])),
            Effect::EndsAndChanges
        );
    }

    #[test]
    fn an_abandoned_move_back_belongs_to_pacemaker_after_its_dc_writes() {
        let leaving = |version| {
            document(&[(MAINTENANCE, "true"), (MARK, "leaving 7"), ("dc-version", version)])
        };
        assert!(Mark::of_pacemaker(&leaving(env!("CARGO_PKG_VERSION"))).is_none());
        assert!(Mark::of_pacemaker(&leaving("2.1.5-a3f44794f94")).is_some());
    }
}
