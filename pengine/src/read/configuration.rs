//! Unpacks the CIB's configuration section into nodes and resources.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::Element;
use model::{Score, WallTime};

use crate::basics::index::ResourceIx;
use crate::basics::list_sort::list_sort;
use crate::basics::pairs;
use crate::basics::plan::{Level, Options};
use crate::basics::role::Role;
use crate::basics::rules::{Context, Pairs, Zone};
use crate::basics::values;
use crate::read::remote_names::{NameConflict, is_cluster_node};
use crate::read::unpacked::{
    Unpacked, add_own_score, add_score, amounts, special_attributes, target_role,
};
use crate::state::action::ActionBook;
use crate::state::cluster::{CloneInfo, Cluster, Resource, Variant};
use crate::state::ledger::{Cause, Scores};
use crate::state::node::Node;
use crate::state::properties;

/// The limit on instances per clone or bundle. A larger value is almost certainly a typo and could
/// exhaust memory.
const INSTANCES_MAX: usize = 1000;

/// Unpacks the CIB, including its status section.
pub(crate) fn unpack(document: &Element, now: WallTime, options: &Options) -> Unpacked {
    let conflicts = NameConflict::all(document);
    let document = Arc::new(crate::read::remote::with_connections(document));
    let now = match document.get("execution-date").and_then(|text| text.parse::<i64>().ok()) {
        Some(date) if !options.time_is_set => date,
        _ => now.secs(),
    };
    let zone = Zone::of(options);
    let context = Context { now, zone, document: Some(&document), ..Context::default() };
    let mut next = None;
    let properties = properties::read(&document, &context, &mut next);
    let quorate = document.get("have-quorum").is_some_and(|text| values::truth(Some(text)));
    let mut unpacked = Unpacked {
        cluster: Cluster {
            now,
            zone,
            // A watchdog counts as a fence device, because nodes can fence themselves.
            has_fencing_device: properties.have_watchdog,
            properties,
            quorate,
            has_unfencing: unfencing_provided(&document),
            nodes: Vec::new(),
            arbitrators: crate::read::arbitrators::read(&document),
            node_order: Vec::new(),
            node_by_id: BTreeMap::new(),
            node_by_name: BTreeMap::new(),
            reserved_nodes: BTreeMap::new(),
            resources: Vec::new(),
            top: Vec::new(),
            resource_by_id: BTreeMap::new(),
            tags: BTreeMap::new(),
            templates: BTreeMap::new(),
            tickets: BTreeMap::new(),
            failed_operations: Vec::new(),
            recheck_by: None,
            blocked_count: 0,
            disabled_count: 0,
            expired_monitors: Vec::new(),
            deferred_checks: Vec::new(),
            stop_needed: Vec::new(),
            dc: None,
            messages: Vec::new(),
            topology: false,
            secrets_are_masked: options.secrets_are_masked,
            document: Arc::clone(&document),
        },
        book: ActionBook::default(),
        scores: Scores::new(),
    };
    if let Some(when) = next {
        unpacked.cluster.recheck(when);
    }
    for conflict in conflicts {
        unpacked.cluster.add_message(Level::Error, format!("Ignoring a connection: {conflict}"));
    }
    unpacked.nodes();
    unpacked.resources();
    unpacked.tags();
    crate::read::node_status::unpack(&mut unpacked);
    unpacked
}

impl Unpacked {
    fn nodes(&mut self) {
        let cluster = &mut self.cluster;
        let document = Arc::clone(&cluster.document);
        cluster.topology = document
            .at(&["configuration", "fencing-topology"])
            .is_some_and(|t| t.children().next().is_some());
        let Some(nodes) = document.at(&["configuration", "nodes"]) else { return };
        let removed = removed_nodes(&document, nodes);
        for element in nodes.children_named("node").chain(&removed) {
            let (Some(id), name) = (element.id(), element.get("uname")) else { continue };
            let kind = element.get("type").unwrap_or("member");
            if !matches!(kind, "member" | "NULL" | "normal" | "remote") && kind != "ping" {
                continue;
            }
            let name = name.unwrap_or(id);
            if cluster.arbitrators.iter().any(|arbitrator| arbitrator.name == name)
                || (kind == "remote" && is_cluster_node(&document, name))
            {
                continue;
            }
            let mut node = Node {
                id: id.to_owned(),
                name: name.to_owned(),
                remote: kind == "remote",
                ping: kind == "ping",
                score: element.get("score").and_then(values::score).unwrap_or_default(),
                discovery: true,
                unseen: true,
                unclean: cluster.properties.fencing
                    && cluster.properties.startup_fencing
                    && kind != "remote",
                ..Node::default()
            };
            let kind = if node.remote { "remote" } else { "cluster" };
            node.attributes.insert("#kind".to_owned(), kind.to_owned());
            node.attributes.extend(special_attributes(cluster, &node));
            let context = Context { node: Some(&node.attributes), ..cluster.context() };
            let mut attributes = Pairs::new();
            let mut next = None;
            pairs::collect(
                element,
                "instance_attributes",
                &context,
                None,
                &mut attributes,
                &mut next,
            );
            let mut capacity = Pairs::new();
            pairs::collect(element, "utilization", &context, None, &mut capacity, &mut next);
            if let Some(when) = next {
                cluster.recheck(when);
            }
            node.attributes.extend(attributes);
            node.utilization = amounts(&capacity);
            if let Some(known) = cluster.find_node(None, Some(name)) {
                // Merge the attributes and capacities into the existing node of the same name,
                // instead of adding a second node.
                let known = &mut cluster[known];
                known.attributes.extend(node.attributes);
                known.utilization.extend(node.utilization);
                continue;
            }
            cluster.add_node(node);
        }
        crate::read::remote::add_nodes(cluster);
    }

    fn resources(&mut self) {
        let document = Arc::clone(&self.cluster.document);
        let Some(resources) = document.at(&["configuration", "resources"]) else { return };
        for element in resources.shared_children() {
            if element.name() == "template" {
                if let Some(id) = element.id() {
                    self.cluster.templates.entry(id.to_owned()).or_default();
                }
                continue;
            }
            if let Some(index) = self.add(element, None, None) {
                self.cluster.top.push(index);
            }
        }
        crate::read::remote::link(&mut self.cluster);
        let Cluster { top, resources, .. } = &mut self.cluster;
        list_sort(top, &mut |a: &ResourceIx, b: &ResourceIx| {
            resources[b.position()].priority.cmp(&resources[a.position()].priority)
        });
        let cluster = &mut self.cluster;
        if cluster.properties.fencing && !cluster.has_fencing_device {
            let managed = cluster.resources.iter().any(|r| r.is_primitive());
            if managed {
                for text in [
                    "Resource start-up disabled since no STONITH resources have been defined",
                    "Either configure some or disable STONITH with the stonith-enabled option",
                    "NOTE: Clusters with shared data need STONITH to ensure data integrity",
                ] {
                    cluster.add_message(Level::Error, text.to_owned());
                }
            }
        }
    }

    /// Adds a resource and its descendants.
    pub(crate) fn add(
        &mut self,
        element: &Arc<Element>,
        parent: Option<ResourceIx>,
        instance: Option<usize>,
    ) -> Option<ResourceIx> {
        let xml = self.expand_template(element)?;
        let base = xml.id()?.to_owned();
        let id = instance.map_or_else(|| base.clone(), |number| format!("{base}:{number}"));
        let mut rsc = Resource::new(id, Arc::clone(&xml));
        rsc.parent = parent;
        rsc.variant = match xml.name() {
            "primitive" => Variant::Primitive,
            "group" => Variant::Group { ordered: true, colocated: true },
            "clone" | "master" if !xml.children().any(is_cloneable) => {
                let text = format!("Ignoring clone '{base}': there is no resource in it to clone");
                self.cluster.add_message(Level::Error, text);
                return None;
            }
            "clone" | "master" => Variant::Clone(Box::new(CloneInfo {
                max: 0,
                node_max: 1,
                min: 0,
                promotable: xml.name() == "master",
                promoted_max: 1,
                promoted_node_max: 1,
                ordered: false,
                total: 0,
                stateful_children: false,
            })),
            "bundle" => return crate::read::bundle_unpack::add(self, &xml),
            _ => return None,
        };
        let (meta, next) = self.meta_of(&rsc);
        rsc.meta = meta;
        if let Some(number) = instance {
            rsc.meta.insert("clone".into(), number.to_string());
        }
        self.interpret(&mut rsc);
        let index = self.cluster.add_resource(rsc);
        if let Some(when) = next {
            self.cluster.recheck(when);
        }
        if xml.name() == "primitive" {
            self.force_anonymous(index);
        }
        self.locate_by_default(index);
        match xml.name() {
            "group" => self.add_members(index, &xml, instance),
            "clone" | "master" => self.add_instances(index, &xml),
            _ => {}
        }
        self.apply_target_role(index);
        Some(index)
    }

    fn add_members(&mut self, group: ResourceIx, xml: &Element, instance: Option<usize>) {
        let flag = |name: &str, meta: &Pairs| {
            meta.get(name).and_then(|text| values::boolean(text)).unwrap_or(true)
        };
        let meta = &self.cluster[group].meta;
        let (ordered, colocated) = (flag("ordered", meta), flag("collocated", meta));
        self.cluster[group].variant = Variant::Group { ordered, colocated };
        let members: Vec<_> =
            xml.shared_children().filter(|c| c.name() == "primitive").cloned().collect();
        for member in members {
            if let Some(child) = self.add(&member, Some(group), instance) {
                self.cluster[group].children.push(child);
            }
        }
    }

    fn add_instances(&mut self, clone: ResourceIx, xml: &Arc<Element>) {
        let meta = self.cluster[clone].meta.clone();
        let number = |names: &[&str]| {
            names.iter().find_map(|name| meta.get(name)).and_then(|text| values::number(text))
        };
        let count = |names: &[&str], default: usize| {
            number(names).map_or(default, |n| usize::try_from(n.max(0)).unwrap_or(0))
        };
        let flag = |name: &str| values::truth(meta.get(name).map(String::as_str));
        let promotable = xml.name() == "master" || flag("promotable");
        let unique = self.cluster[clone].unique;
        let id = self.cluster[clone].id.clone();
        let nodes = self.cluster.nodes.len().max(1);
        let info = CloneInfo {
            max: self.limit_instances(&id, "clone-max", count(&["clone-max"], nodes)),
            node_max: if unique { count(&["clone-node-max"], 1) } else { 1 },
            min: count(&["clone-min"], 0),
            promotable,
            promoted_max: if promotable { count(&["promoted-max", "master-max"], 1) } else { 0 },
            promoted_node_max: if promotable {
                count(&["promoted-node-max", "master-node-max"], 1)
            } else {
                0
            },
            ordered: flag("ordered"),
            total: 0,
            stateful_children: false,
        };
        let none = info.max == 0;
        self.cluster[clone].variant = Variant::Clone(Box::new(info));
        // Re-read the maximum on each iteration, because adding the first instance can lower it
        // (see `force_anonymous`).
        let mut made = 0;
        while made == 0 || self.cluster[clone].clone_info().is_some_and(|info| made < info.max) {
            self.add_instance(clone, none);
            made += 1;
        }
    }

    /// Limits a configured instance count to the supported maximum, and reports an error if it was
    /// too high.
    pub(crate) fn limit_instances(&mut self, id: &str, option: &str, wanted: usize) -> usize {
        let most = INSTANCES_MAX.max(self.cluster.nodes.len());
        if wanted > most {
            let text = format!(
                "Making {most} instances of {id} rather than {wanted}; set its {option} to what can run"
            );
            self.cluster.add_message(Level::Error, text);
        }
        wanted.min(most)
    }

    /// Makes the enclosing clone anonymous if the resource's agent class cannot distinguish
    /// instances.
    fn force_anonymous(&mut self, rsc: ResourceIx) {
        let cluster = &mut self.cluster;
        let distinct = matches!(cluster[rsc].class(), "ocf" | "stonith");
        let Some(clone) = cluster.clone_of(rsc).filter(|_| cluster[rsc].unique && !distinct) else {
            return;
        };
        let text = format!(
            "Ignoring globally-unique for {} because {} resources such as {} can be used only as anonymous clones",
            cluster[clone].id,
            cluster[rsc].class(),
            cluster[rsc].id
        );
        cluster.add_message(Level::Warning, text);
        let nodes = cluster.nodes.len();
        if let Variant::Clone(info) = &mut cluster[clone].variant {
            info.node_max = 1;
            info.max = info.max.min(nodes);
        }
        // Mark the clone, its finished instances and `rsc` as anonymous. As in Pacemaker, earlier
        // members of the group instance that is being built are not updated.
        for part in cluster.family(clone).into_iter().chain([rsc]) {
            cluster[part].unique = false;
        }
    }

    /// Adds one more instance to a clone.
    pub(crate) fn add_instance(&mut self, clone: ResourceIx, removed: bool) -> Option<ResourceIx> {
        let xml = Arc::clone(&self.cluster[clone].xml);
        let inner = xml.shared_children().find(|child| is_cloneable(child))?;
        let number = self.cluster[clone].clone_info()?.total;
        let inner = Arc::clone(inner);
        let child = self.add(&inner, Some(clone), Some(number))?;
        if let Variant::Clone(info) = &mut self.cluster[clone].variant {
            info.total += 1;
        }
        let child_is_group = self.cluster[child].is_group();
        if let Variant::Clone(info) = &mut self.cluster[clone].variant {
            info.stateful_children |= child_is_group;
        }
        self.cluster[clone].children.push(child);
        if removed {
            for member in self.cluster.family(child) {
                self.cluster[member].removed = true;
            }
        }
        Some(child)
    }

    /// Sets the next role from `target-role`.
    pub(crate) fn apply_target_role(&mut self, index: ResourceIx) {
        if let Some(role) = target_role(&self.cluster, index) {
            self.cluster[index].next_role = role;
        }
    }

    /// Allows a resource on all nodes by default if the cluster is symmetric or the resource is a
    /// guest connection.
    pub(crate) fn locate_by_default(&mut self, rsc: ResourceIx) {
        let one = &self.cluster[rsc];
        // A guest's connection must be able to follow its container, even in an asymmetric cluster.
        let guest = one.is_remote && one.meta.contains_key("container");
        if !(self.cluster.properties.symmetric || guest) || one.exclusive_discovery {
            return;
        }
        for position in 0..self.cluster.nodes.len() {
            let node = crate::basics::index::NodeIx::at(position);
            // In a symmetric cluster, allow every node except the guest nodes of bundles. In an
            // asymmetric one, only guest connections get here, and they are allowed on those nodes
            // too.
            if !(self.cluster.properties.symmetric && self.cluster[node].exclusive) {
                let Self { cluster, scores, .. } = self;
                add_own_score(cluster, scores, rsc, node, Score::ZERO, Cause::Start);
            }
        }
    }

    /// Adds a score on all nodes to a resource and its descendants.
    pub(crate) fn locate_everywhere(&mut self, rsc: ResourceIx, score: Score, cause: Cause) {
        for position in 0..self.cluster.nodes.len() {
            let node = crate::basics::index::NodeIx::at(position);
            self.locate(rsc, node, score, cause);
        }
    }

    /// Like `locate_everywhere`, but does not affect the resource's descendants.
    pub(crate) fn locate_itself_everywhere(&mut self, rsc: ResourceIx, score: Score, cause: Cause) {
        for position in 0..self.cluster.nodes.len() {
            let node = crate::basics::index::NodeIx::at(position);
            add_own_score(&self.cluster, &mut self.scores, rsc, node, score, cause);
        }
    }

    /// Adds a score on one node to a resource and its descendants.
    pub(crate) fn locate(
        &mut self,
        rsc: ResourceIx,
        node: crate::basics::index::NodeIx,
        score: Score,
        cause: Cause,
    ) {
        add_score(&self.cluster, &mut self.scores, rsc, node, score, cause);
    }

    /// Returns a resource's element merged with its template, if it has one. Returns `None` if the
    /// template does not exist.
    fn expand_template(&mut self, element: &Arc<Element>) -> Option<Arc<Element>> {
        let Some(template_id) = element.get("template") else { return Some(Arc::clone(element)) };
        let document = Arc::clone(&self.cluster.document);
        let template = document
            .at(&["configuration", "resources"])?
            .children()
            .find(|child| child.name() == "template" && child.id() == Some(template_id));
        let Some(template) = template else {
            self.cluster.add_message(
                Level::Error,
                format!("No template named '{template_id}' (for {})", element.id().unwrap_or("")),
            );
            return None;
        };
        if let Some(id) = element.id() {
            let users = self.cluster.templates.entry(template_id.to_owned()).or_default();
            if !users.iter().any(|user| user == id) {
                users.push(id.to_owned());
            }
        }
        let mut merged = template.clone();
        merged.rename(element.name());
        merged.unset("template");
        for (name, value) in element.attributes() {
            if name != "template" {
                merged.set(name, value);
            }
        }
        let own: Vec<_> = element.shared_children().cloned().collect();
        let own_ops: Vec<_> = own.iter().filter(|c| c.name() == "operations").cloned().collect();
        // An operation overrides all template operations with the same name and role.
        let key = |op: &Element| {
            let role = op.get("role").and_then(Role::parse).unwrap_or_default();
            let usual = matches!(role, Role::Unknown | Role::Started | Role::Unpromoted);
            let role = if usual { Role::Unknown } else { role };
            (op.get("name").unwrap_or_default().to_owned(), role)
        };
        let overridden: Vec<_> = own_ops.iter().flat_map(|ops| ops.children().map(key)).collect();
        if !own_ops.is_empty() {
            for ops in merged.children_mut().filter(|c| c.name() == "operations") {
                ops.retain_children(|op| !overridden.contains(&key(op)));
            }
            // The template's remaining operations come after the resource's own.
            let rest: Vec<_> = merged
                .children_named("operations")
                .flat_map(|ops| ops.shared_children().cloned().collect::<Vec<_>>())
                .collect();
            merged.retain_children(|c| c.name() != "operations");
            let mut all = (*own_ops[0]).clone();
            for extra in &own_ops[1..] {
                extra.shared_children().for_each(|op| all.push(Arc::clone(op)));
            }
            rest.into_iter().for_each(|op| all.push(op));
            merged.push(all);
        }
        // Among sets with the same score the last one wins, so add the resource's sets after the
        // template's.
        for child in own.iter().filter(|c| c.name() != "operations") {
            merged.push(Arc::clone(child));
        }
        Some(Arc::new(merged))
    }

    fn tags(&mut self) {
        let document = Arc::clone(&self.cluster.document);
        let Some(tags) = document.at(&["configuration", "tags"]) else { return };
        for tag in tags.children_named("tag") {
            let Some(id) = tag.id() else { continue };
            let entry = self.cluster.tags.entry(id.to_owned()).or_default();
            for reference in tag.children_named("obj_ref").filter_map(Element::id) {
                entry.push(reference.to_owned());
            }
        }
    }
}

/// Returns `true` if the cluster uses unfencing, because a device provides it or a resource
/// requires it.
pub fn unfencing_provided(document: &Element) -> bool {
    let has = |section: &str, names: &[&str]| {
        document.at(&["configuration", section]).is_some_and(|section| {
            let sets = section.descendants().filter(|one| one.name() == "meta_attributes");
            sets.flat_map(Element::children).any(|pair| {
                pair.get("value") == Some("unfencing")
                    && pair.get("name").is_some_and(|name| names.contains(&name))
            })
        })
    };
    has("resources", &["provides", "requires"]) || has("rsc_defaults", &["requires"])
}

/// Returns `true` if an element can be the child of a clone.
fn is_cloneable(child: &Element) -> bool {
    matches!(child.name(), "primitive" | "group")
}

/// Returns synthetic `node` elements for nodes that were removed from the configuration but may
/// still run resources.
///
/// They are recognized by a `node_state` with a `boot-id` attribute, which only Systole's
/// controller writes. The controller keeps that `node_state` until the node is known to run
/// nothing.
fn removed_nodes(document: &Element, nodes: &Element) -> Vec<Element> {
    let entry = |state: &Element| {
        let (id, name) = (state.id()?, state.get("uname")?);
        let is_named = |node: &Element| node.id() == Some(id) || node.get("uname") == Some(name);
        let may_run =
            state.get("boot-id").is_some() && cib::node_state::member_since(state) == Some(0);
        (may_run && !nodes.children().any(is_named))
            .then(|| Element::new("node").with("id", id).with("uname", name))
    };
    document.child("status").into_iter().flat_map(Element::children).filter_map(entry).collect()
}
