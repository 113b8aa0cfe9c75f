//! A CIB with lookup tables, for callers that ask about every resource.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use cib::Element;
use model::{NodeName, ResourceId, Score, base_id};
use pengine::explain::Explanation;

use crate::live::Hold;
use crate::remedies::value;
use crate::tickets::Ticket;

/// A map from a resource ID to pairs of a node name and a value.
type ByResource<'a, T> = BTreeMap<&'a str, Vec<(&'a str, T)>>;

/// A CIB with lookup tables. Each table is built on its first use.
#[derive(Debug)]
pub struct IndexedCib<'a> {
    pub document: &'a Element,
    elements: OnceCell<BTreeMap<&'a str, &'a Element>>,
    histories: OnceCell<ByResource<'a, &'a Element>>,
    fail_counts: OnceCell<ByResource<'a, i64>>,
    standby_until_reboot: OnceCell<Vec<&'a str>>,
    orders: OnceCell<BTreeMap<&'a str, Vec<&'a Element>>>,
    tickets: OnceCell<Vec<Ticket>>,
    can_fence: OnceCell<bool>,
    remote_nodes: OnceCell<BTreeMap<NodeName, Option<ResourceId>>>,
    /// The absent nodes that were fenced. The CIB does not distinguish them from nodes that were
    /// stopped.
    pub(crate) fenced: Vec<String>,
    /// The wait of this partition. The CIB shows its nodes as if they had to be fenced.
    pub(crate) hold: Option<Hold>,
}

impl<'a> IndexedCib<'a> {
    pub fn new(document: &'a Element) -> Self {
        Self {
            document,
            elements: OnceCell::new(),
            histories: OnceCell::new(),
            fail_counts: OnceCell::new(),
            standby_until_reboot: OnceCell::new(),
            orders: OnceCell::new(),
            tickets: OnceCell::new(),
            can_fence: OnceCell::new(),
            remote_nodes: OnceCell::new(),
            fenced: Vec::new(),
            hold: None,
        }
    }

    /// Adds the names of the absent nodes that the fencer has confirmed off.
    pub fn with_fenced(self, fenced: Vec<String>) -> Self {
        Self { fenced, ..self }
    }

    /// Adds the wait for an absent node that has continued without this partition.
    pub fn with_hold(self, hold: Option<Hold>) -> Self {
        Self { hold, ..self }
    }

    /// Replaces the tickets of the CIB by ones that have the details from booth's configuration.
    pub fn with_tickets(self, tickets: Vec<Ticket>) -> Self {
        Self { tickets: OnceCell::from(tickets), ..self }
    }

    pub(crate) fn tickets(&self) -> &[Ticket] {
        self.tickets.get_or_init(|| crate::tickets::of_document(self.document))
    }

    /// Returns the order constraints whose `then` is this resource.
    pub(crate) fn orders_before(&self, id: &str) -> &[&'a Element] {
        let build = || {
            let mut all: BTreeMap<&str, Vec<&Element>> = BTreeMap::new();
            let section = self.document.at(&["configuration", "constraints"]);
            for order in section.into_iter().flat_map(|all| all.children_named("rsc_order")) {
                all.entry(order.get("then").unwrap_or_default()).or_default().push(order);
            }
            all
        };
        self.orders.get_or_init(build).get(id).map_or(&[], Vec::as_slice)
    }

    /// Returns the configured resource or constraint with this ID.
    pub(crate) fn element(&self, id: &str) -> Option<&'a Element> {
        let build = || {
            let mut all = BTreeMap::new();
            let section = |name| self.document.at(&["configuration", name]);
            let sections = ["resources", "constraints"].into_iter().filter_map(section);
            let mut open: Vec<&Element> = sections.flat_map(Element::children).collect();
            while let Some(element) = open.pop() {
                all.extend(element.id().map(|id| (id, element)));
                open.extend(cib::resources::members(element));
            }
            all
        };
        self.elements.get_or_init(build).get(id).copied()
    }

    /// Returns the ID of the bundle that a resource is part of.
    pub fn bundle_of(&self, resource: &Explanation) -> Option<&'a str> {
        self.element(resource.inside.last()?).filter(|top| top.name() == "bundle")?.id()
    }

    /// Returns the value of a cluster property.
    pub(crate) fn property(&self, name: &str) -> Option<&'a str> {
        value(self.document.at(&["configuration", "crm_config"])?, name)
    }

    /// Returns `true` if the cluster has a watchdog or an enabled fence device.
    pub(crate) fn can_fence(&self) -> bool {
        *self.can_fence.get_or_init(|| {
            self.property("have-watchdog").is_some_and(model::is_true)
                || !pengine::fence_devices(self.document, crate::clock::scheduler().0).is_empty()
        })
    }

    /// Returns `Some` if `name` is not a cluster node but has a connection, with the resource that
    /// contains it, if any.
    pub(crate) fn remote_node(&self, name: &str) -> Option<&Option<ResourceId>> {
        self.remote_nodes.get_or_init(|| pengine::remote_nodes(self.document)).get(name)
    }

    /// Returns `true` if resources run only where a location constraint allows it.
    pub(crate) fn is_opt_in(&self) -> bool {
        self.property("symmetric-cluster").and_then(model::read_boolean) == Some(false)
    }

    /// Returns the name and the status entry of each node.
    pub(crate) fn node_states(&self) -> impl Iterator<Item = (&'a str, &'a Element)> + use<'a> {
        let states = self.document.child("status").into_iter().flat_map(Element::children);
        states.filter_map(|state| Some((state.get("uname")?, state)))
    }

    pub(crate) fn is_in_standby_until_reboot(&self, node: &str) -> bool {
        let is_on = |state: &Element| {
            let standby = state.child("transient_attributes").and_then(|all| value(all, "standby"));
            standby.is_some_and(model::is_true)
        };
        let build =
            || self.node_states().filter(|(_, state)| is_on(state)).map(|(name, _)| name).collect();
        self.standby_until_reboot.get_or_init(build).contains(&node)
    }

    /// Returns the recorded operations of a resource on a node.
    pub(crate) fn operations(&self, id: &str, node: &str) -> Vec<&'a Element> {
        let build = || {
            let mut all = ByResource::new();
            for (node, state) in self.node_states() {
                let list = state.at(&["lrm", "lrm_resources"]);
                for history in list.into_iter().flat_map(Element::children) {
                    all.entry(history.id().unwrap_or_default()).or_default().push((node, history));
                }
            }
            all
        };
        let own = of_resource(self.histories.get_or_init(build), id).filter(|(on, _)| *on == node);
        own.flat_map(|(_, history)| history.children_named("lrm_rsc_op")).collect()
    }

    /// Returns the node and the value of each fail count attribute of a resource.
    fn fail_counts(&self, id: &str) -> impl Iterator<Item = (&'a str, i64)> {
        let read = |pair: &'a Element| {
            let resource = pair.get("name")?.strip_prefix("fail-count-")?.split('#').next()?;
            let count: Score = pair.get("value")?.parse().ok()?;
            Some((resource, i64::from(count.value())))
        };
        let build = || {
            let mut all = ByResource::new();
            for (node, state) in self.node_states() {
                let sets = state.children_named("transient_attributes").flat_map(Element::children);
                for (resource, count) in sets.flat_map(Element::children).filter_map(read) {
                    all.entry(resource).or_default().push((node, count));
                }
            }
            all
        };
        of_resource(self.fail_counts.get_or_init(build), id)
    }

    /// Returns `true` if any node has a fail count for the resource.
    pub fn has_failed(&self, id: &str) -> bool {
        self.fail_counts(id).any(|(_, count)| count > 0)
    }

    /// Returns the sum of a resource's fail counts on a node.
    pub(crate) fn fail_count(&self, id: &str, node: &str) -> i64 {
        self.fail_counts(id).filter(|(on, _)| *on == node).map(|(_, count)| count).sum()
    }
}

/// Returns the entries of `all` for the resource `id`. For a clone instance, includes those stored
/// without the instance number.
fn of_resource<'a, T: Copy>(
    all: &ByResource<'a, T>,
    id: &str,
) -> impl Iterator<Item = (&'a str, T)> {
    let shared = all.get(base_id(id)).filter(|_| base_id(id) != id);
    all.get(id).into_iter().chain(shared).flatten().copied()
}
