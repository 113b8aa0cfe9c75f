//! Applies orderings between interleaved clones per instance, instead of between the clones as a
//! whole.

use crate::actions::planned::Planned;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::task::{self, Task};
use crate::order::propagate::{Changed, Filter, dispatch};
use crate::state::action::relation::{FIRST_IMPLIES_THEN, UNRUNNABLE_FIRST_BLOCKS};
use crate::state::cluster::Cluster;

/// Returns `true` if the ordering between two collective resources' actions is interleaved.
pub(crate) fn applies(planned: &Planned, first: ActionIx, then: ActionIx) -> bool {
    let (cluster, book) = (&planned.placed.cluster, &planned.placed.book);
    let (Some(a), Some(b)) = (book[first].resource, book[then].resource) else { return false };
    if a == b || !cluster[a].is_collective() || !cluster[b].is_collective() {
        return false;
    }
    // Use the `interleave` setting of the dependent resource. That is the resource of `then`, or of
    // `first` if `then` is a stop or demote, because the order is reversed for stopping.
    let down = matches!(book[then].key.task, task::STOP | task::DEMOTE);
    let dependent = if down { a } else { b };
    crate::basics::values::truth(cluster[dependent].meta.get("interleave").map(String::as_str))
}

fn is_stop_or_demote(planned: &Planned, action: ActionIx) -> bool {
    let task = planned.placed.book[action].key.task;
    matches!(task::subject(task), task::STOPPED | task::DEMOTED)
}

/// Applies an ordering between two interleaved clones to each pair of instances on the same node.
pub(crate) fn update(
    planned: &mut Planned,
    first: ActionIx,
    then: ActionIx,
    node: Option<NodeIx>,
    filter: Filter,
    kind: u32,
) -> Changed {
    let mut changed = Changed::default();
    let book = &planned.placed.book;
    let (Some(first_rsc), Some(then_rsc)) = (book[first].resource, book[then].resource) else {
        return changed;
    };
    let current = is_stop_or_demote(planned, first);
    let (first_task, then_task) = (task::subject(book[first].key.task), book[then].key.task);
    for then_instance in crate::place::bundle_place::instances(&planned.placed.cluster, then_rsc) {
        let scene = planned.placed.placement_view();
        let Some(first_instance) =
            scene.find_compatible_instance(then_instance, first_rsc, None, current)
        else {
            // Stop an instance that has no instance of the `first` clone on its node, if the
            // ordering is mandatory. Orderings of stops and demotes need no such partner.
            if !current && kind & (FIRST_IMPLIES_THEN | UNRUNNABLE_FIRST_BLOCKS) != 0 {
                changed.then |= planned.placed.unassign_and_stop(then_instance);
            }
            continue;
        };
        let cluster = &planned.placed.cluster;
        let first_part = completing_part(cluster, first_instance, first_task);
        let then_part = beginning_part(cluster, then_instance, then_task);
        let task = instance_task(cluster, first_part, first_task);
        let book = &mut planned.placed.book;
        let (Some(first_action), Some(then_action)) = (
            book.first_action(first_part, task, node),
            book.first_action(then_part, then_task, node),
        ) else {
            continue;
        };
        if book.order_actions(first_action, then_action, kind) {
            changed.merge(Changed { first: true, then: true });
        }
        let flags = planned.flags_of(first_action, node);
        let one =
            dispatch(planned, then_part, first_action, then_action, node, flags, filter, kind);
        changed.merge(one);
    }
    changed
}

/// Returns the resource whose action completes `task` for an instance. A bundle replica counts as
/// started when its inner resource has started, and as stopped when its container has stopped.
fn completing_part(cluster: &Cluster, instance: ResourceIx, task: Task) -> ResourceIx {
    match task::begun(task) {
        task::START | task::PROMOTE | task::DEMOTE => inner_resource(cluster, instance),
        _ => instance,
    }
}

/// Returns the resource whose action begins `task` for an instance. For a bundle replica, this is
/// the inner resource for promote and demote, and the container otherwise.
fn beginning_part(cluster: &Cluster, instance: ResourceIx, task: Task) -> ResourceIx {
    match task {
        task::PROMOTE | task::DEMOTE => inner_resource(cluster, instance),
        _ => instance,
    }
}

/// Returns the resource inside a bundle's container, or `instance` itself if it is not such a
/// container.
fn inner_resource(cluster: &Cluster, instance: ResourceIx) -> ResourceIx {
    let bundle = cluster.bundle_of(instance).and_then(|bundle| cluster.bundle(bundle));
    let replica =
        bundle.and_then(|bundle| bundle.replicas.iter().find(|r| r.container == instance));
    replica.and_then(|replica| replica.child).unwrap_or(instance)
}

/// Maps a clone's task to an instance's task. Primitives have no completion actions, so `running`
/// becomes `start`, for example.
pub(crate) fn instance_task(cluster: &Cluster, instance: ResourceIx, task: Task) -> Task {
    if cluster[instance].is_primitive() { task::begun(task) } else { task }
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    #[test]
    fn an_instance_without_its_partner_leaves_room_on_its_node() {
        let clone = |id: &str| {
            format!(
                r#"<clone id="{id}"><meta_attributes id="{id}-m"><nvpair id="{id}-i" name="interleave" value="true"/>
                </meta_attributes><primitive id="{id}-in" class="ocf" provider="pacemaker" type="Dummy"/></clone>"#
            )
        };
        let node = |id: u8, name: &str| {
            let state = format!(
                r#"<node_state id="{id}" uname="{name}" in_ccm="true" crmd="online" join="member" expected="member"/>"#
            );
            (format!(r#"<node id="{id}" uname="{name}"/>"#), state)
        };
        let ((alder, alder_state), (birch, birch_state)) = (node(1, "alder"), node(2, "birch"));
        let text = format!(
            r#"<cib crm_feature_set="3.16.1" validate-with="none" have-quorum="1"><configuration><crm_config>
            <cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set>
            </crm_config><nodes>{alder}{birch}</nodes><resources>{}{}</resources><constraints>
            <rsc_location id="l" rsc="disk" node="alder" score="-INFINITY"/><rsc_order id="d" first="disk" then="web"/>
            </constraints></configuration><status>{alder_state}{birch_state}</status></cib>"#,
            clone("disk"),
            clone("web"),
        );
        let document = cib::parse(&text).unwrap();
        let record = crate::state::decision::Record::new(false);
        let ordered = crate::decide(&document, WallTime(0), &crate::Options::default(), record);
        // `web` can run only on birch, because `disk` does not run on alder.
        let placed = &ordered.planned.placed;
        let counts: Vec<i64> =
            placed.cluster.node_order.iter().map(|node| placed.counts[node.position()]).collect();
        assert_eq!(counts, [0, 2]);
    }
}
