//! Builds the live status, apart from the addresses and the reports of pcsd.

use crmd::core::Now;
use model::NodeId;
use model::group::GroupStatus;
use status::fencings::{DistrustedDevice, FencerInfo, Fencing, Outcome};
use status::live::{LiveInfo, LiveLog, LiveNode, LiveRemoteNode};
use status::time::Time;
use stonithd::core::{Fencer, State};

use super::node_core::NodeCore;

/// Returns the live status of `core`, with the `membership` that its heartbeat thread reports.
pub fn of(core: &NodeCore, membership: GroupStatus, now: Now) -> LiveInfo {
    let settings = core.settings();
    let name = |id: NodeId| core.name_of(id);
    let consensus = core.consensus();
    let leadership = core.leadership();
    let is_removed = membership.quorum.removed;
    let (obstacle_kind, obstacle) = core.log_obstacle(is_removed).unzip();
    let mut info = LiveInfo {
        cluster_name: settings.cluster_name.clone(),
        local_node: name(settings.me),
        local_id: settings.me.0,
        version: settings.version.clone(),
        features: model::feature::announced(),
        view: core.view().number,
        quorate: core.view().quorate,
        dc: core.dc().map(name),
        dc_has_log: core.view().quorate
            && leadership.leader.is_some()
            && leadership.leader == core.dc(),
        serves_without_quorum: core.serves_without_quorum(),
        hold: core.hold(),
        nodes: settings.nodelist.iter().map(|(id, name)| node(core, *id, name)).collect(),
        log: LiveLog {
            leader: leadership.leader.map(name),
            term: leadership.term.0,
            generation: leadership.generation.0,
            voters: consensus.voters().into_iter().map(name).collect(),
            level: Some(core.store().feature_level()),
            obstacle,
            obstacle_kind,
            way_back: core.advised_way_back().filter(|_| !is_removed),
        },
        busy: !core.controller().is_idle(),
        fencings: core
            .fencer()
            .records_with_archive()
            .into_iter()
            .map(|one| fencing(core, one))
            .collect(),
        fencer: Some(fencer_info(core.fencer())),
        executor_connected: core.is_executor_connected(),
        leaving: core.is_leaving(),
        membership,
        lockspaces: core.lockspaces(now),
        remote_nodes: remote_nodes(core),
        done_fencings: core.fencing_counts(true),
        failed_fencings: core.fencing_counts(false),
        ..LiveInfo::default()
    };
    info.set_problems(core.problems(now));
    // Omit what the controller is waiting for if this node was removed from the cluster. All other
    // nodes then appear lost, but it is not really waiting for them.
    if !is_removed {
        info.set_waits(core.waits(now));
    }
    info
}

fn node(core: &NodeCore, id: NodeId, name: &model::NodeName) -> LiveNode {
    LiveNode {
        id: id.0,
        name: name.to_string(),
        member: core.view().members.contains_key(&id),
        away: core.away(name).filter(|_| !core.view().members.contains_key(&id)),
        is_fenced: core.fencing_proof(id).is_some(),
        level: core.level_of(id),
        ..LiveNode::default()
    }
}

fn remote_nodes(core: &NodeCore) -> Vec<LiveRemoteNode> {
    let nodes = core.controller().remote_nodes().map(|node| LiveRemoteNode {
        name: node.name.to_string(),
        router: node.router.map(|router| core.name_of(router)),
        is_connected: node.is_connected,
        away: core.away(&node.name).filter(|_| !node.is_connected),
        may_hide_resources: core.may_hide_resources(&node),
        failure: node.failure,
    });
    let mut nodes: Vec<LiveRemoteNode> = nodes.collect();
    nodes.sort_by(|a, b| a.name.cmp(&b.name));
    nodes
}

fn fencer_info(fencer: &Fencer) -> FencerInfo {
    let distrusted = fencer.distrusted_devices().into_iter();
    FencerInfo {
        self_fencing: fencer.self_fencing_nodes(),
        distrusted: distrusted
            .map(|((device, node), reason)| DistrustedDevice { device, node, reason })
            .collect(),
    }
}

/// Converts a fencing record for status output.
fn fencing(core: &NodeCore, record: &stonithd::core::Record) -> Fencing {
    let (outcome, reason) = match &record.state {
        State::Pending => (Outcome::Pending, String::new()),
        State::Held(why) => (Outcome::Pending, why.clone()),
        State::Done => (Outcome::Done, record.proof.clone()),
        State::Failed(why) => (Outcome::Failed, why.clone()),
    };
    Fencing {
        target: record.request.target.name.clone(),
        action: record.request.action.to_string(),
        client: record.request.client.clone(),
        origin: record.origin.clone(),
        delegate: record.delegate.clone(),
        devices: record.devices.clone(),
        outcome,
        reason,
        began: record.began.secs(),
        ended: record.ended.map(model::WallTime::secs),
        refuted: record.refuted,
        stays_off: record.stays_off,
        is_kept_off: core.fencer().keeps_off(record),
        cuts_off: core.fencer().only_cuts_off(record),
        cause: Some(record.request.reason.clone()).filter(|cause| !cause.is_empty()),
        user: record.request.user.clone(),
        start_time: Some(Time::from_unix_ms(record.began.0)),
        end_time: record.ended.map(|ended| Time::from_unix_ms(ended.0)),
        duration_ms: record.ended.and_then(|ended| (ended.0 - record.began.0).try_into().ok()),
    }
}
