//! Orders actions on remote and guest nodes relative to the start and stop of the node's
//! connection.

use crate::actions::planned::Planned;
use crate::basics::entry::base_name;
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task::{self, Task};
use crate::place::placing::Placed;
use crate::state::action::{ActionBook, OrderingSide, relation::*};
use crate::state::cluster::Cluster;

/// The state of a remote node's connection during this transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ConnectionState {
    /// The connection is active on a healthy node.
    Alive,
    /// The connection is unusable because its host is lost or it is migrating, but it can be
    /// started elsewhere.
    Resting,
    /// The connection is inactive, and it is not known yet whether it can be started.
    Unknown,
    /// The connection is being stopped cleanly and will not be restarted.
    Stopped,
    /// The connection has failed and will not be restarted.
    Failed,
}

/// Orders every action on a remote or guest node relative to that node's connection resource. The
/// most recently created action is handled first.
pub(crate) fn all(planned: &mut Planned, options: &crate::Options) {
    if planned.cluster().nodes.iter().all(|node| !node.remote) {
        return;
    }
    for action in crate::state::action::newest_first(&planned.placed.book) {
        let Placed { cluster, book, .. } = &mut planned.placed;
        let Some(rsc) = book[action].resource else { continue };
        if cluster[rsc].is_remote && book[action].task == task::CLEAR_FAILCOUNT {
            // Clear the connection's fail count before reconnecting.
            book.order(OrderingSide::Action(action), OrderingSide::of(rsc, task::START), ORDERED);
            continue;
        }
        let Some(node) = book[action].node else { continue };
        if !cluster[node].remote || book[action].pseudo {
            continue;
        }
        let Some(connection) = cluster[node].connection else { continue };
        let is_start = book[action].task == task::START;
        let is_probe = book[action].task == task::MONITOR && book[action].key.interval_ms == 0;
        let is_trusted = options.trusts_live_connections
            && cluster[connection].container.is_none()
            && !cluster[connection].failed
            && state(planned, node, connection) == ConnectionState::Alive;
        let Placed { cluster, book, .. } = &mut planned.placed;
        let stops_early =
            options.early_stops.iter().any(|id| base_name(id) == base_name(&cluster[rsc].id));
        if is_start && !is_trusted && !stops_early {
            order_stop_after_connect(book, rsc, node, connection);
        }
        if let Some(container) = cluster[connection].container {
            on_guest(cluster, book, action, connection, container);
        } else if !(is_trusted && is_probe) {
            // A stop may wait for a probe, and the move of the connection for that stop.
            on_remote(planned, action, node, connection);
        }
    }
}

/// Orders the stop of a resource that moves to a remote node after the start of that node's
/// connection. If the connection cannot start, the resource keeps running on its current node.
fn order_stop_after_connect(
    book: &mut ActionBook,
    rsc: ResourceIx,
    node: NodeIx,
    connection: ResourceIx,
) {
    for stop in book.of_resource(rsc).iter().rev().copied().collect::<Vec<_>>() {
        if book[stop].task == task::STOP && book[stop].node != Some(node) {
            book.order(
                OrderingSide::of(connection, task::START),
                OrderingSide::Action(stop),
                ORDERED,
            );
        }
    }
}

/// Orders an action after the start of `first`, a connection or container. `more` holds additional
/// ordering flags.
fn after_start(book: &mut ActionBook, first: ResourceIx, action: ActionIx, more: u32) {
    let flags = GUEST_ALLOWED | UNRUNNABLE_FIRST_BLOCKS | more;
    book.order(OrderingSide::of(first, task::START), OrderingSide::Action(action), flags);
}

/// Orders an action before the stop of the connection `then`. `more` holds additional ordering
/// flags.
fn before_stop(book: &mut ActionBook, action: ActionIx, then: ResourceIx, more: u32) {
    book.order(
        OrderingSide::Action(action),
        OrderingSide::of(then, task::STOP),
        GUEST_ALLOWED | more,
    );
}

/// Orders an action on a guest node relative to the guest's container and connection.
fn on_guest(
    cluster: &mut Cluster,
    book: &mut ActionBook,
    action: ActionIx,
    connection: ResourceIx,
    container: ResourceIx,
) {
    let Some(node) = book[action].node else { return };
    let container_failed = cluster[container].failed;
    if container_failed {
        book.fence_node(cluster, node, "container failed", false);
    }
    match book[action].task {
        task::CANCEL => {}
        task::START | task::PROMOTE => {
            // If the container is recovered, the resources in it must be recovered too.
            after_start(book, container, action, FIRST_IMPLIES_THEN);
            after_start(book, connection, action, 0);
        }
        task::STOP | task::DEMOTE | task::MIGRATE_TO | task::MIGRATE_FROM => {
            // Run the action before the connection stops. This is unnecessary if the container has
            // failed, because stopping it stops everything inside.
            if !container_failed {
                before_stop(book, action, connection, 0);
            }
        }
        _ => {
            let recurring = book[action].key.interval_ms > 0;
            let more = if recurring { FIRST_IMPLIES_THEN } else { 0 };
            after_start(book, connection, action, more);
        }
    }
}

/// Orders an action on a remote node according to the state of its connection.
fn on_remote(planned: &mut Planned, action: ActionIx, node: NodeIx, connection: ResourceIx) {
    let state = state(planned, node, connection);
    let Placed { cluster, book, .. } = &mut planned.placed;
    match book[action].task {
        task::START | task::PROMOTE => {
            // Recovering a failed connection forces the resources on the node to restart.
            let more = if state == ConnectionState::Failed { FIRST_IMPLIES_THEN } else { 0 };
            after_start(book, connection, action, more);
        }
        task::STOP | task::MIGRATE_TO | task::MIGRATE_FROM => match state {
            ConnectionState::Alive => before_stop(book, action, connection, THEN_IMPLIES_FIRST),
            ConnectionState::Failed => {
                // Without a connection, only fencing can stop the resource.
                let reason = "resources are active but connection is unrecoverable";
                book.fence_node(cluster, node, reason, false);
            }
            ConnectionState::Resting | ConnectionState::Unknown | ConnectionState::Stopped => {
                if cluster[connection].next_role == Role::Stopped {
                    before_stop(book, action, connection, THEN_IMPLIES_FIRST);
                } else {
                    after_start(book, connection, action, 0);
                }
            }
        },
        task::DEMOTE => {
            // Order the demote after the connection's start if the connection may still be started.
            // A stopping connection needs no ordering, because it waits for the resource's stop,
            // which follows the demote.
            if matches!(state, ConnectionState::Resting | ConnectionState::Unknown) {
                after_start(book, connection, action, 0);
            }
        }
        _ if book[action].key.interval_ms > 0 => {
            // Recurring operations must be started again on a new connection.
            after_start(book, connection, action, FIRST_IMPLIES_THEN);
        }
        what => {
            if what == task::MONITOR && state == ConnectionState::Failed {
                let reason = "resources are in unknown state and connection is unrecoverable";
                book.fence_node(cluster, node, reason, false);
            }
            if state == ConnectionState::Stopped && cluster.current_node(connection).is_some() {
                // Run the action while the connection is still up.
                before_stop(book, action, connection, UNRUNNABLE_FIRST_BLOCKS);
            } else {
                after_start(book, connection, action, 0);
            }
        }
    }
}

/// Returns `true` if a remote node's connection has failed and will not be recovered.
pub(crate) fn is_lost(planned: &Planned, node: NodeIx) -> bool {
    let host = &planned.cluster()[node];
    let connection = host.connection.filter(|_| planned.cluster().is_remote_node(node));
    connection.is_some_and(|connection| state(planned, node, connection) == ConnectionState::Failed)
}

fn state(planned: &Planned, node: NodeIx, connection: ResourceIx) -> ConnectionState {
    let cluster = planned.cluster();
    let host = cluster.current_node(connection);
    let rsc = &cluster[connection];
    if rsc.next_role == Role::Stopped || planned.home(connection).is_none() {
        if host.is_some_and(|host| cluster[host].unclean) {
            return ConnectionState::Failed;
        }
        if !rsc.failed {
            return ConnectionState::Stopped;
        }
        let delayed = rsc.next_role == Role::Stopped
            && rsc.reconnect_ms > 0
            && cluster[node].was_fenced
            && !crate::read::node_status::shutdown_requested(cluster, node);
        // With a reconnect interval, the state is unknown until the next connection attempt.
        return if delayed { ConnectionState::Unknown } else { ConnectionState::Failed };
    }
    let Some(host) = host else { return ConnectionState::Unknown };
    if cluster[host].unclean || !cluster[host].online {
        return ConnectionState::Resting;
    }
    if rsc.running_on.len() > 1 && rsc.migration_source.is_some() && rsc.migration_target.is_some()
    {
        return ConnectionState::Resting;
    }
    ConnectionState::Alive
}

/// Returns the cluster node through which an action on a remote node is routed.
///
/// If the connection moves, actions that must precede the move use the old host and all others use
/// the new host. During a partial migration, all actions use the new host.
pub(crate) fn router(planned: &Planned, action: ActionIx) -> Option<NodeIx> {
    let (cluster, book) = (&planned.placed.cluster, &planned.placed.book);
    let known = &book[action];
    let node = known.node?;
    if !cluster[node].remote || known.task == task::STONITH {
        return None;
    }
    let connection = cluster[node].connection?;
    let (began, ended) = (cluster.current_node(connection), planned.home(connection));
    let (Some(began), Some(ended)) = (began, ended) else { return began.or(ended) };
    let rsc = &cluster[connection];
    let partial = rsc.container.is_none() && rsc.migration_target.is_some();
    let before_it_moves = matches!(
        effective_task(&known.meta, known.task),
        Some(task::CANCEL | task::STOP | task::DEMOTE | task::MIGRATE_FROM | task::MIGRATE_TO)
    );
    Some(if before_it_moves && !partial { began } else { ended })
}

/// Returns the task that a notify action reports on, or `own` for any other action.
pub(crate) fn effective_task(
    meta: &crate::state::action_meta::ActionMeta,
    own: Task,
) -> Option<Task> {
    match meta.get("notify_operation") {
        Some(operation) if own == task::NOTIFY => task::parse(operation),
        _ => Some(own),
    }
}

/// Returns the resource's shutdown lock time if the action runs on the node that the resource is
/// locked to. The lock preserves the resource's history while that node is down.
pub(crate) fn shutdown_lock(
    cluster: &Cluster,
    rsc: ResourceIx,
    action: &crate::state::action::Action,
) -> Option<String> {
    let lock = cluster[rsc].lock_node?;
    (action.node == Some(lock)).then(|| cluster[rsc].lock_time.to_string())
}

#[cfg(test)]
mod tests {
    use crate::Options;

    fn started(id: &str, agent: &str) -> String {
        format!(
            "<lrm_resource id='{id}' {agent}><lrm_rsc_op id='{id}_last_0' operation='start' \
             operation_key='{id}_start_0' call-id='1' rc-code='0' op-status='0' interval='0' \
             transition-key='1:1:0:u' transition-magic='0:0;1:1:0:u'/></lrm_resource>"
        )
    }

    /// Returns whether the plans for Pacemaker and for the controller have a cycle. The connection
    /// `far` moves from `a` to `b`, and `web` runs on `far`.
    fn has_cycles(probes: bool, also_on_b: bool, constraints: &str) -> [bool; 2] {
        let remote = "class='ocf' provider='pacemaker' type='remote'";
        let dummy = "class='ocf' provider='test' type='Dummy'";
        let (far, web) = (started("far", remote), started("web", dummy));
        let member = "in_ccm='true' crmd='online' join='member' expected='member'";
        let state = |name: &str, kind: &str, history: &str| {
            format!(
                "<node_state id='{name}' uname='{name}' {kind}><lrm id='{name}'>\
                 <lrm_resources>{history}</lrm_resources></lrm></node_state>"
            )
        };
        let text = format!(
            "<cib validate-with='none' have-quorum='1' dc-uuid='a'><configuration><crm_config>\
             <cluster_property_set id='o'><nvpair id='f' name='stonith-enabled' value='false'/>\
             <nvpair id='p' name='enable-startup-probes' value='{probes}'/>\
             </cluster_property_set></crm_config><nodes><node id='a' uname='a'/><node id='b' uname='b'/>\
             </nodes><resources><primitive id='far' {remote}/><primitive id='web' {dummy}/>\
             <primitive id='app' {dummy}/></resources>\
             <constraints><rsc_location id='k' rsc='far' node='b' score='100'/>\
             {constraints}</constraints></configuration>\
             <status>{}{}{}</status></cib>",
            state("a", member, &far),
            state("b", member, if also_on_b { &web } else { "" }),
            state("far", "remote_node='true' in_ccm='true'", &web)
        );
        let has_cycle = |options: &Options| {
            let plan = crate::schedule(&cib::parse(&text).unwrap(), model::WallTime(0), options);
            crate::check::cycle(&plan.graph).is_some()
        };
        [Options::default(), Options::for_controller()].map(|options| has_cycle(&options))
    }

    #[test]
    fn a_moving_connection_forms_no_cycle_with_a_resource_that_is_active_twice() {
        let stays = "<rsc_location id='l' rsc='web' node='far' score='100'/>";
        assert_eq!(has_cycles(false, true, stays), [true, false]);
    }

    #[test]
    fn a_moving_connection_forms_no_cycle_with_a_stop_that_waits_for_a_probe() {
        let leaves = "<rsc_location id='l' rsc='web' node='b' score='100'/>\
                      <rsc_order id='m' first='web' then='app'/>";
        assert_eq!(has_cycles(true, false, leaves), [true, false]);
    }
}
