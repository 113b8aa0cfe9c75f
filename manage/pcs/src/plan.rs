//! Predicts the effects of a CIB change by running the scheduler.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use cib::secrets::Masking;
use model::WallTime;
use pengine::PlannedAction;
use pengine::explain::{ExplainScope, Explained, Explanation, explain_into};
use schemars::JsonSchema;
use serde::Serialize;

use crate::plan_time::{self, Timing};

/// The kind of change to a configuration element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ChangeKind {
    /// The element is new.
    Created,
    /// The element's attributes, contents or parent changed.
    Changed,
    /// The element is deleted.
    Removed,
}

/// A change to one configuration element.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ElementChange {
    /// The kind of change.
    pub fate: ChangeKind,
    /// The XML element name.
    pub element: String,
    pub id: String,
    /// For an `nvpair`, the text `name=value` with secrets masked.
    pub value: Option<String>,
    /// For an `nvpair` or a set of them, the node, resource or section that it belongs to.
    pub owner: Option<String>,
    /// For an `nvpair` or a set of them, each `name=value` with secrets masked.
    pub values: Vec<String>,
}

/// An action that the cluster would take.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Consequence {
    /// The action, such as `Start`, `Stop`, `Move`, `Promote` or `Fence (reboot)`.
    pub verb: String,
    /// The resource, or the node to fence.
    pub subject: String,
    /// The nodes and roles involved.
    pub details: String,
    /// The scheduler's reason for the action.
    pub reason: Option<String>,
    /// `true` if the action cannot run at present.
    pub blocked: bool,
    /// The resource's downtime, estimated from past operations. `None` if the resource is not
    /// restarted or the durations are unknown.
    pub down_ms: Option<u64>,
}

impl Consequence {
    fn is_same(&self, other: &Self) -> bool {
        self.verb == other.verb && self.subject == other.subject && self.details == other.details
    }
}

/// The predicted effect of one step of a command: a CIB change, and the cluster's actions until it
/// is idle again.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Stage {
    /// The changes to the configuration.
    pub configuration: Vec<ElementChange>,
    /// The actions that the change causes.
    pub actions: Vec<Consequence>,
    /// The actions that are planned regardless of the change.
    pub anyway: Vec<Consequence>,
    /// The currently planned actions that the change cancels.
    pub prevented: Vec<Consequence>,
    /// The scheduler warnings that the change introduces.
    pub warnings: Vec<String>,
    /// The duration of the transition, estimated from the operation history.
    pub time: Timing,
    /// `true` if any node is online. Otherwise no action can run.
    pub any_node_online: bool,
    /// `true` if the actions are unknown, because access lists hide what they depend on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unpredictable: bool,
    /// The transition graph after the change.
    #[serde(skip)]
    pub graph: Element,
    /// The scheduler's messages for the changed CIB.
    #[serde(skip)]
    messages: Vec<pengine::Message>,
}

impl Stage {
    /// Removes everything that the scheduler has predicted.
    pub fn withhold_actions(&mut self) {
        for list in [&mut self.actions, &mut self.anyway, &mut self.prevented] {
            list.clear();
        }
        self.warnings.retain(|warning| self.messages.iter().all(|one| one.text != *warning));
        self.is_unpredictable = true;
    }

    /// Removes the warnings about failed operations of the resource `id`.
    pub fn omit_failures_of(&mut self, id: &str) {
        for message in self.messages.iter().filter(|one| one.failed_resource.as_deref() == Some(id))
        {
            self.warnings.retain(|warning| *warning != message.text);
        }
    }

    /// Estimates the times again. `recorded` has further durations in milliseconds, each after its
    /// resource and operation.
    pub fn estimate_with(&mut self, document: &Element, recorded: &[(String, String, u64)]) {
        let mut times = plan_time::Times::of(document, &self.graph);
        recorded.iter().for_each(|(id, operation, ms)| times.add_usual(id, operation, *ms));
        let schedule = plan_time::Schedule::of(&self.graph, &times);
        for action in self.actions.iter_mut().chain(&mut self.anyway) {
            action.down_ms = schedule.down_ms(&action.subject);
        }
        self.time = schedule.timing();
    }

    /// Returns `true` if the change neither causes nor cancels any action.
    pub fn is_quiet(&self) -> bool {
        self.actions.is_empty() && self.prevented.is_empty()
    }
}

/// The scheduler's result for the unchanged CIB, against which a change is compared.
///
/// It can be computed in parallel with the result for the changed CIB.
#[derive(Debug)]
pub struct Baseline {
    actions: Vec<Consequence>,
    messages: Vec<pengine::Message>,
}

impl Baseline {
    /// Runs the scheduler on `document`.
    pub fn of(document: &Element, now: WallTime, options: &pengine::Options) -> Self {
        let explained = explain_into(document, now, options, ExplainScope::Actions, ());
        let actions = consequences(&explained, &plan_time::Schedule::default());
        Self { actions, messages: explained.plan.report.messages }
    }

    /// Returns the planned actions.
    pub fn into_actions(self) -> Vec<Consequence> {
        self.actions
    }
}

/// Computes the effects of changing the CIB from `before` to `after`.
pub fn stage(
    before: &Element,
    after: &Element,
    now: WallTime,
    options: &pengine::Options,
) -> Stage {
    stage_after(before, after, now, options, &Masking::without_metadata(), || {
        Baseline::of(before, now, options)
    })
}

/// Like [`stage`], but gets the result for `before` from `baseline`. That closure is called last,
/// so the caller can compute its result in parallel.
pub fn stage_after(
    before: &Element,
    after: &Element,
    now: WallTime,
    options: &pengine::Options,
    masking: &Masking<'_>,
    baseline: impl FnOnce() -> Baseline,
) -> Stage {
    let new = explain_into(after, now, options, ExplainScope::Actions, pengine::Tree::default());
    let times = plan_time::Times::of(after, &new.plan.graph);
    let schedule = plan_time::Schedule::of(&new.plan.graph, &times);
    let new_actions = consequences(&new, &schedule);
    let configuration = differences(before, after, masking);
    let old = baseline();
    let is_in = |list: &[Consequence], one: &Consequence| list.iter().any(|o| o.is_same(one));
    let prevented =
        old.actions.iter().filter(|one| !is_in(&new_actions, one)).cloned().collect::<Vec<_>>();
    // An action that could not run before is a consequence of the change that lets it run.
    let is_unaffected = |one: &Consequence| {
        old.actions.iter().any(|was| was.is_same(one) && (one.blocked || !was.blocked))
    };
    let (anyway, actions) = new_actions.into_iter().partition(is_unaffected);
    let warnings = new.plan.report.messages.iter();
    Stage {
        configuration,
        actions,
        anyway,
        prevented,
        warnings: warnings
            .filter(|message| message.level <= pengine::Level::Warning)
            .filter(|message| !old.messages.contains(message))
            .map(|message| message.text.clone())
            .collect(),
        time: schedule.timing(),
        any_node_online: new.any_node_online,
        is_unpredictable: false,
        graph: new.plan.graph,
        messages: new.plan.report.messages,
    }
}

fn consequences<Graph>(
    explained: &Explained<Graph>,
    schedule: &plan_time::Schedule,
) -> Vec<Consequence> {
    let by_id: BTreeMap<&str, &Explanation> =
        explained.resources.iter().map(|one| (one.resource.as_str(), one)).collect();
    let actions = explained.plan.report.actions.iter();
    actions
        .map(|action: &PlannedAction| {
            let explanation = by_id.get(action.subject.as_str());
            Consequence {
                verb: action.verb.clone(),
                subject: action.subject.clone(),
                details: action.details.clone(),
                reason: match explanation {
                    Some(explanation) => status::explain_text::action_reason(action, explanation),
                    None => action.reason.clone(),
                },
                blocked: action.blocked,
                down_ms: schedule.down_ms(&action.subject),
            }
        })
        .collect()
}

/// Returns an element's id, or `None` if the element is only a reference.
fn own_id(element: &Element) -> Option<&str> {
    element.id().filter(|_| !matches!(element.name(), "obj_ref" | "resource_ref"))
}

/// Elements by id, each with the id of its nearest ancestor that has one.
type ElementsById<'a> = BTreeMap<&'a str, (&'a Element, Option<&'a str>)>;

fn collect<'a>(element: &'a Element, around: Option<&'a str>, found: &mut ElementsById<'a>) {
    let id = own_id(element);
    if let Some(id) = id {
        found.insert(id, (element, around));
    }
    element.children().for_each(|child| collect(child, id.or(around), found));
}

/// Collects the elements of two corresponding subtrees into `old` and `new`. Skips children that
/// both trees share by pointer, which make up most of a copy-on-write CIB.
fn collect_unshared<'a>(
    (before, after): (&'a Element, &'a Element),
    around: Option<&'a str>,
    old: &mut ElementsById<'a>,
    new: &mut ElementsById<'a>,
) {
    let id = own_id(before);
    if id != own_id(after) || before.name() != after.name() {
        collect(before, around, old);
        collect(after, around, new);
        return;
    }
    if let Some(id) = id {
        old.insert(id, (before, around));
        new.insert(id, (after, around));
    }
    let around = id.or(around);
    let (gone, added) = (unshared(before, after), unshared(after, before));
    let same_place =
        |(one, other): (&&Element, &&Element)| one.name() == other.name() && one.id() == other.id();
    if gone.len() == added.len() && gone.iter().zip(&added).all(same_place) {
        let pairs = gone.into_iter().zip(added);
        return pairs.for_each(|pair| collect_unshared(pair, around, old, new));
    }
    gone.into_iter().for_each(|child| collect(child, around, old));
    added.into_iter().for_each(|child| collect(child, around, new));
}

/// Returns the children of `element` that are not shared with `other`, compared by pointer.
fn unshared<'a>(element: &'a Element, other: &Element) -> Vec<&'a Element> {
    let shared: BTreeSet<*const Element> = other.children().map(std::ptr::from_ref).collect();
    element.children().filter(|child| !shared.contains(&std::ptr::from_ref(*child))).collect()
}

/// Returns the changed configuration elements. For a created or removed subtree, lists only its
/// root.
pub fn differences(before: &Element, after: &Element, masking: &Masking<'_>) -> Vec<ElementChange> {
    let (mut old, mut new) = (ElementsById::new(), ElementsById::new());
    match (before.child("configuration"), after.child("configuration")) {
        (Some(before), Some(after)) => collect_unshared((before, after), None, &mut old, &mut new),
        (before, after) => {
            before.into_iter().for_each(|element| collect(element, None, &mut old));
            after.into_iter().for_each(|element| collect(element, None, &mut new));
        }
    }
    let change = |fate: ChangeKind, id: &str, element: &Element| {
        let (document, known) =
            if fate == ChangeKind::Removed { (before, &old) } else { (after, &new) };
        let above = ancestors(known, id);
        let pair = |above: &[&Element], pair: &Element| {
            let (name, value) = pair.get("name").zip(pair.get("value"))?;
            let value = masking.value(document, above, pair, ("value", value));
            (pair.name() == "nvpair").then(|| format!("{name}={value}"))
        };
        let value = pair(&above, element);
        let values: Vec<String> = if is_set(element) && fate != ChangeKind::Changed {
            let above = [&above[..], &[element]].concat();
            element.children().filter_map(|child| pair(&above, child)).collect()
        } else {
            value.iter().cloned().collect()
        };
        let owner = (!values.is_empty()).then(|| owner(document, &above, element)).flatten();
        ElementChange {
            fate,
            element: element.name().to_owned(),
            id: id.to_owned(),
            value,
            owner,
            values,
        }
    };
    let outermost = |one: &ElementsById<'_>, other: &ElementsById<'_>, fate: ChangeKind| {
        one.iter()
            .filter(|(id, (_, around))| {
                !other.contains_key(*id) && around.is_none_or(|around| other.contains_key(around))
            })
            .map(|(id, (element, _))| change(fate, id, element))
            .collect::<Vec<_>>()
    };
    let mut changes = outermost(&old, &new, ChangeKind::Removed);
    changes.extend(new.iter().filter_map(|(id, (element, around))| {
        let (was, was_around) = old.get(id)?;
        let same = was.name() == element.name()
            && was.attributes().eq(element.attributes())
            && was_around == around
            && anonymous_children(was) == anonymous_children(element)
            && !is_reordered(was, element);
        (!same).then(|| change(ChangeKind::Changed, id, element))
    }));
    changes.extend(outermost(&new, &old, ChangeKind::Created));
    changes
}

/// Returns `true` if a group has the members that it keeps in another order.
fn is_reordered(before: &Element, after: &Element) -> bool {
    fn kept<'a>(group: &'a Element, other: &Element) -> Vec<&'a str> {
        let others: BTreeSet<&str> =
            cib::resources::members(other).filter_map(Element::id).collect();
        let ids = cib::resources::members(group).filter_map(Element::id);
        ids.filter(|id| others.contains(id)).collect()
    }
    after.name() == "group" && kept(before, after) != kept(after, before)
}

fn is_set(element: &Element) -> bool {
    let sets = ["instance_attributes", "meta_attributes", "utilization", "cluster_property_set"];
    sets.contains(&element.name())
}

/// Returns the name of the node, resource or section to which `element`, an `nvpair` or a set of
/// them, belongs.
fn owner(document: &Element, ancestors: &[&Element], element: &Element) -> Option<String> {
    if let Some(holder) = ancestors.iter().rfind(|one| !is_set(one)) {
        return holder.get("uname").or_else(|| holder.id()).map(str::to_owned);
    }
    let set = ancestors.first().copied().unwrap_or(element).id();
    let sections = [
        ("crm_config", "cluster properties"),
        ("rsc_defaults", "resource defaults"),
        ("op_defaults", "operation defaults"),
    ];
    let has_set = |section: &Element| section.children().any(|one| one.id() == set);
    let mut sections = sections.into_iter();
    let found =
        sections.find(|(name, _)| document.at(&["configuration", name]).is_some_and(has_set));
    found.map(|(_, title)| title.to_owned())
}

/// Returns the XML of the children that have no id of their own.
fn anonymous_children(element: &Element) -> Vec<String> {
    element.children().filter(|child| own_id(child).is_none()).map(Element::to_xml).collect()
}

/// Returns the ancestors of an element that have ids, outermost first.
fn ancestors<'a>(known: &ElementsById<'a>, id: &str) -> Vec<&'a Element> {
    let around = |id: &str| known.get(known.get(id)?.1?).map(|(element, _)| *element);
    // Limit the length, because a duplicate id in an invalid CIB could make the chain endless.
    let chain =
        std::iter::successors(around(id), |element| around(element.id()?)).take(known.len());
    let mut ancestors: Vec<_> = chain.collect();
    ancestors.reverse();
    ancestors
}

#[cfg(test)]
mod tests {
    use super::{ChangeKind, Element, ElementChange, Masking};

    fn differences(before: &Element, after: &Element) -> Vec<ElementChange> {
        super::differences(before, after, &Masking::without_metadata())
    }

    #[test]
    fn only_the_outermost_new_element_is_reported() {
        let before = cib::parse(
            r#"<cib><configuration><resources><group id="g"><primitive id="a"/></group></resources>
            <constraints><rsc_location id="l"/></constraints></configuration></cib>"#,
        )
        .unwrap();
        let after = cib::parse(
            r#"<cib><configuration><resources><group id="g"/><primitive id="a"/>
            <primitive id="b"><meta_attributes id="b-m"><nvpair id="x" name="n" value="v"/></meta_attributes></primitive>
            </resources><constraints/></configuration></cib>"#,
        )
        .unwrap();
        let found: Vec<(ChangeKind, String)> =
            differences(&before, &after).into_iter().map(|c| (c.fate, c.id)).collect();
        assert_eq!(
            found,
            [
                (ChangeKind::Removed, "l".to_owned()),
                (ChangeKind::Changed, "a".to_owned()),
                (ChangeKind::Created, "b".to_owned())
            ]
        );
        assert!(differences(&after, &after).is_empty());
    }

    /// The comparison skips subtrees that both documents share. It must still find every change.
    #[test]
    fn a_changed_copy_differs_as_two_documents_do() {
        let before = cib::parse(
            r#"<cib><configuration><resources><group id="g"><primitive id="a"><operations><op id="o" name="start"/></operations>
            </primitive><primitive id="b"/></group><primitive id="c"/><primitive id="d"/></resources>
            <constraints><rsc_location id="l" rsc="a"/><rsc_location id="m" rsc="b"/></constraints></configuration></cib>"#,
        )
        .unwrap();
        let mut after = before.clone();
        let configuration = after.child_mut("configuration").unwrap();
        let mut moved = None;
        configuration.child_mut("resources").unwrap().retain_children(|child| {
            if child.id() == Some("c") {
                moved = Some(child.clone());
            }
            child.id() != Some("c")
        });
        let group = configuration.child_mut("resources").unwrap().children_mut().next().unwrap();
        group.push(moved.unwrap());
        group
            .children_mut()
            .next()
            .unwrap()
            .child_mut("operations")
            .unwrap()
            .push(cib::Element::new("op").with("id", "p").with("name", "stop"));
        let constraints = configuration.child_mut("constraints").unwrap();
        constraints.retain_children(|child| child.id() != Some("m"));
        let apart = |document: &cib::Element| cib::parse(&document.to_xml()).unwrap();
        let found = differences(&before, &after);
        assert_eq!(found, differences(&apart(&before), &apart(&after)));
        let found: Vec<(ChangeKind, &str)> =
            found.iter().map(|c| (c.fate, c.id.as_str())).collect();
        assert_eq!(
            found,
            [
                (ChangeKind::Removed, "m"),
                // `a` counts as changed because its `operations` element, which has no id, changed.
                (ChangeKind::Changed, "a"),
                (ChangeKind::Changed, "c"),
                (ChangeKind::Created, "p")
            ]
        );
    }
}
