//! Writes an action's `attributes` element, which holds the agent's parameters and the `CRM_meta_*`
//! values.

use crate::actions::planned::Planned;
use crate::actions::remote_order::effective_task;
use crate::basics::index::{ActionIx, ResourceIx};
use crate::basics::markup::{Digits, Markup};
use crate::basics::rules::{NextChange, Pairs};
use crate::basics::task;
use crate::graph::graph_parts::Graph;
use crate::place::placing::Placed;
use crate::state::action::Action;
use crate::state::cluster::{Cluster, Variant};

/// The name/value pairs of an action. If a name is repeated, the last value wins.
#[derive(Debug, Default)]
pub(crate) struct Attributes<'a> {
    all: Vec<(Part, Value<'a>)>,
    /// A shared buffer for all names and formatted numbers, which avoids one allocation for each.
    texts: String,
}

/// A byte range in [`Attributes::texts`].
type Part = std::ops::Range<usize>;

#[derive(Debug)]
enum Value<'a> {
    Text(&'a str),
    Number(Part),
}

impl<'a> Attributes<'a> {
    fn set(&mut self, name: &str, value: &'a str) {
        let begin = self.texts.len();
        self.texts.push_str(name);
        self.all.push((begin..self.texts.len(), Value::Text(value)));
    }

    fn meta_name(&mut self, name: &str) -> Part {
        let begin = self.texts.len();
        self.texts.push_str("CRM_meta_");
        if name.bytes().any(|byte| byte == b'-') {
            self.texts.extend(name.chars().map(|c| if c == '-' { '_' } else { c }));
        } else {
            self.texts.push_str(name);
        }
        begin..self.texts.len()
    }

    /// Adds a meta-attribute. The name gets the prefix `CRM_meta_`, and its dashes become
    /// underscores.
    pub(crate) fn meta(&mut self, name: &str, value: &'a str) {
        let name = self.meta_name(name);
        self.all.push((name, Value::Text(value)));
    }

    /// Like [`Self::meta`], but for a numeric value.
    fn meta_number(&mut self, name: &str, number: usize) {
        let name = self.meta_name(name);
        let begin = self.texts.len();
        self.texts.push_str(Digits::of_count(number).text());
        self.all.push((name, Value::Number(begin..self.texts.len())));
    }

    /// Sorts the pairs by name and keeps only the last value of each name.
    fn sort(&mut self) {
        let names = self.texts.as_bytes();
        self.all.sort_by(|a, b| names[a.0.clone()].cmp(&names[b.0.clone()]));
        self.all.dedup_by(|later, kept| {
            let same = names[later.0.clone()] == names[kept.0.clone()];
            if same {
                std::mem::swap(later, kept);
            }
            same
        });
    }

    fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.all.iter().map(|(name, value)| {
            let value = match value {
                Value::Text(text) => text,
                Value::Number(digits) => &self.texts[digits.clone()],
            };
            (&self.texts[name.clone()], value)
        })
    }
}

/// Writes the `<attributes>` element of an action. Returns the next time at which a rule may change
/// its parameters.
pub(crate) fn write(graph: &Graph, action: ActionIx, out: &mut dyn Markup) -> NextChange {
    let cluster = &graph.placed().cluster;
    let known = &graph.placed().book[action];
    let mut next = None;
    let primitive = known.resource.filter(|rsc| cluster[*rsc].is_primitive());
    let (parameters, own) = match primitive {
        Some(rsc) => parameters(graph, known, rsc, &mut next),
        None => Default::default(),
    };
    // Reserve enough room for the attributes of a typical action.
    let mut all = Attributes { all: Vec::with_capacity(16), texts: String::with_capacity(256) };
    // Later values win, so the operation's parameters override the resource's.
    for (name, value) in parameters.iter().chain(&own) {
        all.set(name, value);
    }
    if let Some(address) = primitive.and_then(|rsc| cluster[rsc].meta.get("external-ip")) {
        all.set("pcmk_external_ip", address);
    }
    for (name, value) in known.meta.iter() {
        all.meta(name, value);
    }
    if let Some(node) = graph.graph_node(action) {
        all.meta("on_node", &cluster[node].name);
        all.meta("on_node_uuid", &cluster[node].id);
    }
    let mut at = known.resource;
    while let Some(rsc) = at {
        add_resource_meta(cluster, rsc, &mut all);
        at = cluster[rsc].parent;
    }
    guest_meta(&graph.ordered.planned, action, &mut all);
    all.sort();
    out.open("attributes");
    // Write parameters whose names start with a digit as `param` elements, because such names are
    // invalid for XML attributes. Some very old agents have them.
    let numbered = |name: &str| name.starts_with(|first: char| first.is_ascii_digit());
    for (name, value) in all.iter().filter(|(name, _)| !numbered(name)) {
        out.attribute(name, value);
    }
    for (name, value) in all.iter().filter(|(name, _)| numbered(name)) {
        out.open("param");
        out.attribute("name", name);
        out.attribute("value", value);
        out.close();
    }
    out.close();
    next
}

/// Returns the resource's parameters and the operation's own parameters, which override them.
fn parameters(
    graph: &Graph,
    action: &Action,
    rsc: ResourceIx,
    next: &mut NextChange,
) -> (Pairs, Pairs) {
    let Placed { cluster, book, .. } = graph.placed();
    let mut parameters = cluster.parameters_at(rsc, action.node, next);
    crate::state::host_address::fill_address(cluster, rsc, &mut parameters);
    let mut own = Pairs::new();
    if let Some(config) = book.operations().entry(cluster, rsc, action.key) {
        let context = cluster.context();
        crate::basics::pairs::collect(
            &config,
            "instance_attributes",
            &context,
            None,
            &mut own,
            &mut None,
        );
    }
    (parameters, own)
}

/// Adds the meta-attributes that depend on the kind of `rsc`, which is the action's resource or one
/// of its ancestors.
fn add_resource_meta<'a>(cluster: &'a Cluster, rsc: ResourceIx, all: &mut Attributes<'a>) {
    let one = &cluster[rsc];
    match &one.variant {
        Variant::Primitive => {
            if let Some(number) = one.meta.get("clone") {
                all.meta("clone", number);
            }
            if let Some(remote) = one.meta.get("remote-node") {
                all.meta("remote-node", remote);
            }
            let mut above = Some(rsc);
            while let Some(part) = above {
                if let Some(container) = cluster[part].container {
                    all.meta("container", &cluster[container].id);
                }
                above = cluster[part].parent;
            }
        }
        Variant::Group { .. } | Variant::Bundle(_) => {}
        Variant::Clone(info) => {
            all.meta("globally-unique", if one.unique { "true" } else { "false" });
            all.meta("notify", if one.notify { "true" } else { "false" });
            all.meta_number("clone-max", info.max);
            all.meta_number("clone-node-max", info.node_max);
            if info.promotable {
                let (max, per_node) = (info.promoted_max, info.promoted_node_max);
                all.meta_number("promoted-max", max);
                all.meta_number("master-max", max);
                all.meta_number("promoted-node-max", per_node);
                all.meta_number("master-node-max", per_node);
            }
        }
    }
}

/// For an action on a guest node, adds the meta-attributes that identify the guest's physical host.
pub(crate) fn guest_meta<'a>(planned: &'a Planned, action: ActionIx, all: &mut Attributes<'a>) {
    let (cluster, known) = (&planned.placed.cluster, &planned.placed.book[action]);
    let (Some(node), Some(rsc)) = (known.node, known.resource) else { return };
    let Some(container) = cluster.guest_container(node) else { return };
    let host = match effective_task(&known.meta, known.task) {
        Some(task::STOP | task::STOPPED | task::DEMOTE | task::DEMOTED) => {
            cluster.current_node(container)
        }
        Some(task::START | task::RUNNING | task::MONITOR | task::PROMOTE | task::PROMOTED) => {
            planned.home(container)
        }
        _ => None,
    };
    let Some(host) = host else { return };
    if let Some(target) = cluster[rsc].meta.get("container-attribute-target") {
        all.meta("container-attribute-target", target);
    }
    all.meta("physical-host", &cluster[host].name);
}
