//! Explains differences from Pacemaker 2.1.5 in which we follow 3.0.2.
//!
//! Each known kind of difference is triggered by a pattern in the CIB. A difference is explained if
//! removing that pattern from the minimized CIB makes it disappear. The pattern is then removed
//! from the full CIB, which is compared again. Differences that depend only on node IDs are
//! ignored.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;

use crate::{Verdict, changed_since_3_0, shrink};

/// A known kind of difference between Pacemaker's plans and ours, identified by the CIB pattern
/// that triggers it.
pub(crate) struct DifferenceKind {
    /// Removes the triggering pattern from a CIB. Returns `true` if it was present.
    pub(crate) without: fn(&mut Element) -> bool,
}

const KINDS: &[DifferenceKind] = &[
    DifferenceKind { without: without_optional_beside_mandatory },
    DifferenceKind { without: without_dependents_of_groups },
    DifferenceKind { without: without_anti_colocations },
    DifferenceKind { without: without_hash_order },
    DifferenceKind { without: without_reverse_hash_order },
    DifferenceKind { without: without_nodes_in_maintenance },
    DifferenceKind { without: without_gaps_in_groups },
    DifferenceKind { without: without_results_of_no_key },
    DifferenceKind { without: without_top_level_or },
    DifferenceKind { without: without_serialized_orders },
    DifferenceKind { without: without_nodes_in_results },
    DifferenceKind { without: without_score_attributes },
    DifferenceKind { without: without_mixed_sets },
    DifferenceKind { without: without_unknown_references },
    DifferenceKind { without: without_bundles_that_depend },
    DifferenceKind { without: without_degraded_results },
    DifferenceKind { without: without_cancelled_results },
    DifferenceKind { without: without_other_results },
    DifferenceKind { without: without_promotion_by_attribute },
];

/// Returns a minimized CIB on which Pacemaker's scheduler and ours differ for no known reason, or
/// `None` if all differences are explained.
pub(crate) fn unexplained(
    mut document: Element,
    newer: bool,
    compare: &mut dyn FnMut(&Element) -> Verdict,
) -> Option<Element> {
    // Each round explains one known kind of difference and permanently removes the CIB pattern that
    // triggers it.
    let kinds = if newer { changed_since_3_0::KINDS } else { KINDS };
    for _ in 0..=kinds.len() {
        let Verdict::Different(whole) = compare(&document) else { return None };
        if depends_on_ids(&document, compare) {
            return None;
        }
        // Require the same differing lines while shrinking, so that the result does not drift to an
        // unrelated difference.
        let lines: Vec<&str> = whole.lines().filter(|line| line.starts_with("  ")).collect();
        let small = shrink::smallest(document.clone(), &mut |candidate| {
            matches!(compare(candidate), Verdict::Different(what)
                if lines.is_empty() || what.lines().any(|line| lines.contains(&line)))
        });
        let explains = |kind: &&DifferenceKind| {
            let mut cured = small.clone();
            (kind.without)(&mut cured) && !matches!(compare(&cured), Verdict::Different(_))
        };
        let Some(kind) = kinds.iter().find(explains) else { return Some(small) };
        (kind.without)(&mut document);
    }
    matches!(compare(&document), Verdict::Different(_)).then_some(document)
}

pub(crate) fn remove_results(document: &mut Element, unwanted: impl Fn(&Element) -> bool) -> bool {
    let mut changed = false;
    let states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
    let histories = states.filter_map(|state| state.at_mut(&["lrm", "lrm_resources"]));
    for history in histories.flat_map(Element::children_mut) {
        history.retain_children(|result| {
            let unwanted = unwanted(result);
            changed |= unwanted;
            !unwanted
        });
    }
    changed
}

/// Removes degraded results (190) of operations other than monitors. 3.0.0 treats the resource as
/// active, whereas 2.1.5 treats the result as a failure.
fn without_degraded_results(document: &mut Element) -> bool {
    remove_results(document, |result| {
        result.get("rc-code") == Some("190") && result.get("operation") != Some("monitor")
    })
}

/// Removes the results of nonstandard operations, such as `cancel`. 3.0.0 ignores them, whereas
/// 2.1.5 concludes that the resource is active.
pub(crate) fn without_other_results(document: &mut Element) -> bool {
    // Both versions ignore `notify`.
    const ALIKE: [&str; 8] =
        ["start", "stop", "promote", "demote", "monitor", "migrate_to", "migrate_from", "notify"];
    remove_results(document, |result| {
        !result.get("operation").is_some_and(|name| ALIKE.contains(&name))
    })
}

/// Removes the results of cancelled operations. Pacemaker 3.0.0 ignores them, but 2.1.5 treats them
/// as failures that can expire. The expiry restarts a monitor and clears a fail count.
fn without_cancelled_results(document: &mut Element) -> bool {
    remove_results(document, |result| result.get("op-status") == Some("1"))
}

/// Removes mandatory colocations of promotable bundles that name no role. 3.0.0 also applies them
/// to the resource inside the bundle, whereas 2.1.5 applies them only to the containers.
fn without_bundles_that_depend(document: &mut Element) -> bool {
    let is_promotable = |part: &Element| {
        ["promoted-max", "masters"].iter().any(|count| part.get(count).is_some())
            || part.get("name") == Some("promotable")
    };
    let bundles: BTreeSet<String> = document
        .descendants()
        .filter(|element| element.name() == "bundle" && element.descendants().any(is_promotable))
        .filter_map(Element::id)
        .map(str::to_owned)
        .collect();
    remove_colocations(document, |one| {
        let sides = [("rsc", "rsc-role"), ("with-rsc", "with-rsc-role")];
        is_mandatory(one)
            && sides.iter().any(|(name, role)| {
                one.get(role).is_none() && one.get(name).is_some_and(|name| bundles.contains(name))
            })
    })
}

/// Removes colocations of a promoted role that use `node-attribute`. We accept any node with the
/// same attribute value (`promotable-colocation-with-node-attribute`), whereas older versions
/// require the same node.
pub(crate) fn without_promotion_by_attribute(document: &mut Element) -> bool {
    remove_colocations(document, |colocation| {
        colocation.get("node-attribute").is_some()
            && colocation.get("with-rsc-role").is_some()
            && matches!(colocation.get("rsc-role"), Some("Promoted" | "Master"))
    })
}

/// Removes order constraints whose sets have different actions. A stop that is ordered after a
/// start must be blocked if the start is impossible, but 2.1.5 ignores this between sets.
fn without_mixed_sets(document: &mut Element) -> bool {
    let Some(constraints) = document.at_mut(&["configuration", "constraints"]) else {
        return false;
    };
    let mut changed = false;
    constraints.retain_children(|constraint| {
        let sets = constraint.children_named("resource_set");
        let actions: BTreeSet<&str> =
            sets.map(|set| set.get("action").unwrap_or("start")).collect();
        let unwanted = constraint.name() == "rsc_order" && actions.len() > 1;
        changed |= unwanted;
        !unwanted
    });
    changed
}

/// Removes references to nonexistent resources from tags and colocation sets. 3.0.0 skips them,
/// whereas 2.1.5 stops reading at the first one.
fn without_unknown_references(document: &mut Element) -> bool {
    let top_level_of = top_level_of(document);
    let is_known = |part: &Element| part.id().is_some_and(|id| top_level_of.contains_key(id));
    let tags: BTreeSet<String> = document
        .descendants()
        .filter(|element| element.name() == "tag")
        .filter_map(Element::id)
        .map(str::to_owned)
        .collect();
    let mut changed = false;
    let mut drop_unknown = |holder: &mut Element, kind: &str| {
        holder.retain_children(|part| {
            let is_tag = part.id().is_some_and(|id| tags.contains(id));
            let unwanted = part.name() == kind && !is_tag && !is_known(part);
            changed |= unwanted;
            !unwanted
        });
    };
    let Some(configuration) = document.child_mut("configuration") else { return false };
    for tag in configuration.child_mut("tags").into_iter().flat_map(Element::children_mut) {
        drop_unknown(tag, "obj_ref");
    }
    let constraints = configuration.child_mut("constraints");
    let constraints = constraints.into_iter().flat_map(Element::children_mut);
    for colocation in constraints.filter(|one| one.name() == "rsc_colocation") {
        colocation.children_mut().for_each(|set| drop_unknown(set, "resource_ref"));
    }
    changed
}

/// Removes `score-attribute` from rules. We ignore such a rule on a node that lacks the attribute,
/// whereas 2.1.5 bans the resource from that node.
fn without_score_attributes(document: &mut Element) -> bool {
    fn remove(element: &mut Element, changed: &mut bool) {
        *changed |= element.unset("score-attribute").is_some();
        element.children_mut().for_each(|child| remove(child, changed));
    }
    let mut changed = false;
    let constraints = document.at_mut(&["configuration", "constraints"]);
    constraints.into_iter().for_each(|all| remove(all, &mut changed));
    changed
}

/// Removes the optional colocations of resources that also have mandatory ones, including the
/// implicit ones within groups.
///
/// We apply mandatory colocations first (`pipeline.md`, stage 15), whereas 2.1.5 applies all
/// colocations in the order given.
fn without_optional_beside_mandatory(document: &mut Element) -> bool {
    let top_level_of = top_level_of(document);
    let mandatory: BTreeSet<String> = colocations(document)
        .filter(|colocation| is_mandatory(colocation))
        .flat_map(|colocation| participants(colocation, &top_level_of))
        .chain(multi_member_groups(document))
        .collect();
    remove_colocations(document, |colocation| {
        !is_mandatory(colocation)
            && participants(colocation, &top_level_of).iter().any(|name| mandatory.contains(name))
    })
}

/// Removes mandatory colocations that involve groups. If a group cannot start, its dependents must
/// not run either (see Pacemaker Explained), but Pacemaker 2.1.5 does not apply this rule to
/// groups.
fn without_dependents_of_groups(document: &mut Element) -> bool {
    let top_level_of = top_level_of(document);
    let groups: BTreeSet<String> = document
        .descendants()
        .filter(|element| element.name() == "group")
        .filter_map(Element::id)
        .map(str::to_owned)
        .collect();
    remove_colocations(document, |colocation| {
        is_mandatory(colocation)
            && participants(colocation, &top_level_of).iter().any(|name| groups.contains(name))
    })
}

/// Removes colocations with negative scores. If a dependent can run on only one node, Systole moves
/// the primary away from that node (`coloc-negative-group`, `group-anticolocation`). Pacemaker
/// 2.1.5 never moves the primary.
fn without_anti_colocations(document: &mut Element) -> bool {
    remove_colocations(document, |colocation| {
        colocation.get("score").is_some_and(|score| score.starts_with('-'))
    })
}

/// Takes all nodes out of maintenance.
///
/// If a resource is active on a node in maintenance, our scheduler puts the resource into
/// maintenance too, which stops all its monitors (`shutdown-maintenance-node`). Pacemaker 2.1.5
/// only makes it unmanaged. A remote or guest node is also in maintenance while its connection or
/// container is unmanaged, including through `multiple-active=block`.
fn without_nodes_in_maintenance(document: &mut Element) -> bool {
    let makes_node = |resource: &Element| {
        resource.get("type") == Some("remote")
            || resource.descendants().any(|pair| pair.get("name") == Some("remote-node"))
    };
    let Some(configuration) = document.child_mut("configuration") else { return false };
    let mut changed = false;
    let mut drop_from = |holder: &mut Element, name: &str| {
        for set in holder.children_mut() {
            set.retain_children(|pair| {
                let unwanted = pair.get("name") == Some(name);
                changed |= unwanted;
                !unwanted
            });
        }
    };
    for node in configuration.child_mut("nodes").into_iter().flat_map(Element::children_mut) {
        drop_from(node, "maintenance");
    }
    for top in configuration.child_mut("resources").into_iter().flat_map(Element::children_mut) {
        if top.name() == "primitive" && makes_node(top) {
            drop_from(top, "is-managed");
            drop_from(top, "multiple-active");
        }
    }
    changed
}

/// Removes the history of a group member that is active on a node where the previous member is not.
///
/// We stop such a member before starting the previous one (`group-fail`), which blocks the start if
/// the stop is impossible. 2.1.5 starts the previous member regardless.
fn without_gaps_in_groups(document: &mut Element) -> bool {
    let groups: Vec<Vec<String>> = document
        .descendants()
        .filter(|element| element.name() == "group")
        .map(|group| {
            let members = group.children().filter(|child| child.name() == "primitive");
            members.filter_map(Element::id).map(str::to_owned).collect()
        })
        .collect();
    let mut changed = false;
    let states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
    let histories = states
        .filter_map(|state| state.child_mut("lrm").and_then(|lrm| lrm.child_mut("lrm_resources")));
    for histories in histories {
        for members in &groups {
            let mut whole = true;
            for member in members {
                if whole {
                    whole =
                        histories.children().any(|one| one.id() == Some(member) && is_active(one));
                    continue;
                }
                histories.retain_children(|one| {
                    let unwanted = one.id() == Some(member.as_str()) && is_active(one);
                    changed |= unwanted;
                    !unwanted
                });
            }
        }
    }
    changed
}

/// Adds `operation_key` to results that lack it. If the key is missing, Systole derives it from the
/// operation's name and interval. Pacemaker 2.1.5 uses the result's ID instead, and so does not
/// find the configured operations of clone instances.
fn without_results_of_no_key(document: &mut Element) -> bool {
    let mut changed = false;
    let states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
    let histories = states
        .filter_map(|state| state.child_mut("lrm").and_then(|lrm| lrm.child_mut("lrm_resources")));
    for history in histories.flat_map(Element::children_mut) {
        let resource = history.id().unwrap_or_default().to_owned();
        for result in history.children_mut().filter(|one| one.get("operation_key").is_none()) {
            let part = |name: &str| result.get(name).unwrap_or("0").to_owned();
            let key = format!("{resource}_{}_{}", part("operation"), part("interval"));
            result.set("operation_key", key);
            changed = true;
        }
    }
    changed
}

/// Wraps each top-level rule that has `boolean-op=or` in an equivalent outer rule. Otherwise,
/// Pacemaker 2.1.5 would add the node's own score, which is `-INFINITY` for offline and bundle
/// nodes.
fn without_top_level_or(document: &mut Element) -> bool {
    let constraints = document.at_mut(&["configuration", "constraints"]);
    let locations = constraints.into_iter().flat_map(Element::children_mut);
    let mut changed = false;
    for rule in locations.flat_map(Element::children_mut) {
        if rule.name() != "rule" || rule.get("boolean-op") != Some("or") {
            continue;
        }
        let id = format!("{}-within", rule.id().unwrap_or_default());
        let mut inner = Element::new("rule").with("id", id).with("boolean-op", "or");
        rule.children().for_each(|part| inner.push(part.clone()));
        rule.retain_children(|_| false);
        rule.unset("boolean-op");
        rule.push(inner);
        changed = true;
    }
    changed
}

/// Removes order constraints with `kind=Serialize`. If another constraint orders the same two
/// resources, we apply both, whereas 2.1.5 ignores the second.
fn without_serialized_orders(document: &mut Element) -> bool {
    let mut changed = false;
    if let Some(constraints) =
        document.child_mut("configuration").and_then(|found| found.child_mut("constraints"))
    {
        constraints.retain_children(|constraint| {
            let mut parts = constraint.descendants();
            let unwanted = parts.any(|part| part.get("kind") == Some("Serialize"));
            changed |= unwanted;
            !unwanted
        });
    }
    changed
}

/// Removes `on_node` from all results. We do not compare the call IDs of two results if only one of
/// them names its node, whereas 2.1.5 does.
fn without_nodes_in_results(document: &mut Element) -> bool {
    fn remove(element: &mut Element, changed: &mut bool) {
        if element.name() == "lrm_rsc_op" {
            *changed |= element.unset("on_node").is_some();
        }
        element.children_mut().for_each(|child| remove(child, changed));
    }
    let mut changed = false;
    remove(document, &mut changed);
    changed
}

/// Returns `true` if the last entry of a history indicates that the resource may be active.
fn is_active(history: &Element) -> bool {
    let call = |entry: &&Element| {
        entry.get("call-id").and_then(|id| id.parse::<i64>().ok()).unwrap_or_default()
    };
    history.children().max_by_key(call).is_some_and(|last| {
        let stopped = last.get("operation") == Some("stop") && last.get("rc-code") == Some("0");
        !stopped && last.get("rc-code") != Some("7")
    })
}

/// Renumbers the nodes so that Pacemaker's hash table order matches their name order. Among nodes
/// with equal capacity, Pacemaker picks the first in hash order, whereas we pick the first by name.
pub(crate) fn without_hash_order(document: &mut Element) -> bool {
    // Use the IDs in the order in which Pacemaker iterates over them. It was found by trying all
    // permutations with random CIBs.
    with_ids(document, ["4", "2", "3", "1"])
}

/// Renumbers the nodes so that Pacemaker's hash table order is the reverse of their name order. If
/// no node can hold all colocated resources, Pacemaker considers the nodes with the most free
/// capacity and picks the last one in hash order.
pub(crate) fn without_reverse_hash_order(document: &mut Element) -> bool {
    with_ids(document, ["1", "3", "2", "4"])
}

/// Returns `true` if some permutation of the node IDs makes Pacemaker's scheduler and ours agree.
/// The difference is then due to Pacemaker's hash table order, because our scheduler ignores node
/// IDs.
fn depends_on_ids(document: &Element, compare: &mut dyn FnMut(&Element) -> Verdict) -> bool {
    const IDS: [&str; 4] = ["1", "2", "3", "4"];
    let nodes =
        document.at(&["configuration", "nodes"]).map_or(0, |nodes| nodes.children().count());
    let asked_for = document.descendants().any(|part| part.get("attribute") == Some("#id"));
    if nodes > IDS.len() || asked_for {
        return false;
    }
    let mut orders =
        (0..256_usize).map(|n| [n % 4, n / 4 % 4, n / 16 % 4, n / 64].map(|at| IDS[at]));
    orders.any(|order| {
        let mut other = document.clone();
        BTreeSet::from(order).len() == order.len()
            && with_ids(&mut other, order)
            && matches!(compare(&other), Verdict::Same)
    })
}

/// Assigns the IDs in `new` to the nodes in name order.
fn with_ids(document: &mut Element, new: [&str; 4]) -> bool {
    let mut ids: BTreeMap<String, &str> = BTreeMap::new();
    let mut nodes: Vec<(String, String)> = document
        .at(&["configuration", "nodes"])
        .into_iter()
        .flat_map(Element::children)
        .filter_map(|node| Some((node.get("uname")?.to_owned(), node.id()?.to_owned())))
        .collect();
    nodes.sort();
    for ((_, id), new) in nodes.into_iter().zip(new) {
        ids.insert(id, new);
    }
    let mut changed = false;
    renumber(document, &ids, &mut changed);
    changed
}

fn renumber(element: &mut Element, ids: &BTreeMap<String, &str>, changed: &mut bool) {
    if matches!(element.name(), "node" | "node_state" | "lrm" | "transient_attributes")
        && let Some(new) = element.id().and_then(|id| ids.get(id)).copied()
    {
        *changed |= element.id() != Some(new);
        element.set("id", new);
    }
    for child in element.children_mut() {
        renumber(child, ids, changed);
    }
}

pub(crate) fn colocations(document: &Element) -> impl Iterator<Item = &Element> {
    document
        .at(&["configuration", "constraints"])
        .into_iter()
        .flat_map(Element::children)
        .filter(|constraint| constraint.name() == "rsc_colocation")
}

pub(crate) fn remove_colocations(
    document: &mut Element,
    unwanted: impl Fn(&Element) -> bool,
) -> bool {
    let unwanted: BTreeSet<String> = colocations(document)
        .filter(|colocation| unwanted(colocation))
        .filter_map(Element::id)
        .map(str::to_owned)
        .collect();
    let constraints =
        document.child_mut("configuration").and_then(|found| found.child_mut("constraints"));
    if let Some(constraints) = constraints {
        constraints
            .retain_children(|constraint| !constraint.id().is_some_and(|id| unwanted.contains(id)));
    }
    !unwanted.is_empty()
}

fn is_mandatory(colocation: &Element) -> bool {
    colocation.get("score").is_some_and(|score| score.ends_with("INFINITY"))
}

/// Maps the ID of each resource to the ID of its top-level resource.
pub(crate) fn top_level_of(document: &Element) -> BTreeMap<String, String> {
    let mut top_level_of = BTreeMap::new();
    let tops = document.at(&["configuration", "resources"]).into_iter().flat_map(Element::children);
    for top in tops {
        for part in top.descendants() {
            if let (Some(id), Some(home)) = (part.id(), top.id()) {
                top_level_of.insert(id.to_owned(), home.to_owned());
            }
        }
    }
    top_level_of
}

/// Returns the top-level resources that a colocation involves.
fn participants(colocation: &Element, top_level_of: &BTreeMap<String, String>) -> Vec<String> {
    let named = [colocation.get("rsc"), colocation.get("with-rsc")].into_iter().flatten();
    let listed = colocation
        .descendants()
        .filter(|element| element.name() == "resource_ref")
        .filter_map(Element::id);
    named
        .chain(listed)
        .map(|id| top_level_of.get(id).map_or(id, String::as_str).to_owned())
        .collect()
}

/// Returns the IDs of the groups that have more than one member.
fn multi_member_groups(document: &Element) -> Vec<String> {
    document
        .descendants()
        .filter(|element| element.name() == "group")
        .filter(|group| group.children().filter(|child| child.name() == "primitive").count() > 1)
        .filter_map(Element::id)
        .map(str::to_owned)
        .collect()
}
