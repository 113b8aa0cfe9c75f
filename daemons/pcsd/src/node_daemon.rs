//! A client for the local node daemon's tool socket.

use std::path::Path;
use std::time::Duration;

use cib::Element;
use corosync_conf::Conf;
use model::group::DeviceCount;
use model::quorum_device::DeviceVote;
use model::{ExitCode, NodeId, Paths};
use pcs::cluster::protocol::{JoinState, QuorumState};
use status::live::{LiveInfo, Wait};
use status::problem::ProblemKind;
use tonic::Streaming;
use tonic::transport::Channel;
use wire::tools::action::{Kind, Leave, Reload, WaitIdle};
use wire::tools::cluster_client::ClusterClient;
use wire::tools::{Action, Caller, Change, InfoRequest, Json, Outcome, QueryRequest, WatchRequest};

use crate::error::RequestError;

/// The request timeout. The node daemon responds from memory, so a longer delay means that it
/// hangs.
const INFO_TIMEOUT: Duration = Duration::from_secs(5);

/// The time for which a node that leaves waits for the DC to name its obstacles.
const DC_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum number of retries while the cluster has no DC. Such gaps are brief, so the limit is
/// generous.
const ATTEMPTS_MAX: u32 = 100;
const ATTEMPT_PAUSE: Duration = Duration::from_millis(100);

/// Builds the caller identity whose ACLs the node daemon applies to a request.
fn caller(user: &str) -> Option<Caller> {
    Some(Caller { user: user.to_owned(), client: "pcsd".to_owned(), groups: Vec::new() })
}

/// The user name under which pcsd sends start, stop and reload requests to the node daemon. These
/// are authorized by `pcs_settings.conf`, not by ACLs.
const ROOT: &str = "root";

/// Requests that the node daemon stop the local resources and leave the cluster. Returns once the
/// daemon has left or has agreed to leave.
///
/// There is no timeout, because resource agents can take arbitrarily long to stop.
pub(crate) async fn leave(socket: &Path, all: bool) -> Result<(), RequestError> {
    let action = Action { caller: caller(ROOT), kind: Some(Kind::Leave(Leave { all })) };
    require_success(connect(socket).await?.act(action).await?.into_inner())
}

async fn connect(socket: &Path) -> Result<ClusterClient<Channel>, RequestError> {
    wire::client::cluster(socket).await.map_err(|_| RequestError::NotRunning)
}

/// Fails a request that the node daemon does not answer within [`INFO_TIMEOUT`].
async fn in_time<T>(
    request: impl Future<Output = Result<T, RequestError>>,
) -> Result<T, RequestError> {
    tokio::time::timeout(INFO_TIMEOUT, request).await.map_err(|_| RequestError::daemon_timeout())?
}

fn require_success(outcome: Outcome) -> Result<(), RequestError> {
    match ExitCode::from_code(outcome.code) {
        ExitCode::Ok => Ok(()),
        code => Err(RequestError::of_daemon(code, outcome.message)),
    }
}

/// Returns the node daemon's runtime state that is not part of the CIB.
pub(crate) async fn info(socket: &Path) -> Result<LiveInfo, RequestError> {
    info_for(socket, ROOT).await
}

async fn info_for(socket: &Path, user: &str) -> Result<LiveInfo, RequestError> {
    let ask = async {
        let mut client = connect(socket).await?;
        let answer = client.info(InfoRequest { caller: caller(user) }).await?;
        serde_json::from_str(&answer.into_inner().text).map_err(RequestError::host)
    };
    in_time(ask).await
}

/// Returns a section of this node's CIB, or the whole CIB if `name` is empty.
pub(crate) async fn section(socket: &Path, name: &str) -> Result<Element, RequestError> {
    let ask = async {
        let mut client = connect(socket).await?;
        let request = QueryRequest { section: name.to_owned(), ..QueryRequest::default() };
        let answer = client.query(request).await?;
        let answer = answer.into_inner();
        let text = std::str::from_utf8(&answer.xml).map_err(RequestError::host)?;
        cib::parse(text).map_err(RequestError::host)
    };
    in_time(ask).await
}

/// Subscribes to the journal events that `user` may see.
pub(crate) async fn watch_events(
    socket: &Path,
    user: &str,
) -> Result<Streaming<Json>, RequestError> {
    watch(socket, WatchRequest { caller: caller(user), state_changes: false }).await
}

/// Subscribes to a stream that has a message after each change of the cluster's state. An older
/// node daemon sends its journal events instead.
pub(crate) async fn watch_state(socket: &Path) -> Result<Streaming<Json>, RequestError> {
    watch(socket, WatchRequest { caller: caller(ROOT), state_changes: true }).await
}

async fn watch(socket: &Path, request: WatchRequest) -> Result<Streaming<Json>, RequestError> {
    let ask = async { Ok(connect(socket).await?.watch(request).await?.into_inner()) };
    in_time(ask).await
}

/// Returns this node's progress in joining the cluster. If the node is still waiting, the reason
/// given names only resources that `user` may see.
pub(crate) async fn join_state(paths: &Paths, user: &str) -> JoinState {
    let socket = paths.node_socket();
    let known = async {
        let info = match info_for(&socket, user).await {
            Err(_) if !cib::acl::is_exempt(user) => {
                LiveInfo { waiting: Vec::new(), ..info(&socket).await? }
            }
            info => info?,
        };
        Ok::<_, RequestError>((info, section(&socket, "status").await?))
    };
    match known.await {
        Ok((mut info, status)) => {
            if info.leaving
                && let Some(waits) = waits_of_dc(&socket, user).await
            {
                info.set_waits(waits);
            }
            compute_join_state(&info, &status)
        }
        Err(error) => {
            let (waiting_for, features) = (Some(error.to_string()), model::feature::announced());
            JoinState { online: false, pending: false, leaving: false, waiting_for, features }
        }
    }
}

/// Returns the conditions that the DC is waiting for, or `None` if it names none in time.
async fn waits_of_dc(socket: &Path, user: &str) -> Option<Vec<Wait>> {
    let ask = async {
        let action =
            Action { caller: caller(user), kind: Some(Kind::WaitIdle(WaitIdle { timeout_ms: 0 })) };
        let outcome = connect(socket).await.ok()?.act(action).await.ok()?;
        Wait::list_from_xml(&outcome.into_inner().xml)
    };
    tokio::time::timeout(DC_TIMEOUT, ask).await.ok()?
}

/// Returns the condition that best explains why this node has not left yet.
fn leave_obstacle(info: &LiveInfo) -> Option<String> {
    use ProblemKind::{
        FencingBlocked, FencingInProgress, LeaveBlocked, NodeUnresponsive, OrderCycle,
        SchedulerFailed, SlowOperation,
    };
    let kinds = [
        LeaveBlocked,
        SchedulerFailed,
        OrderCycle,
        FencingBlocked,
        FencingInProgress,
        NodeUnresponsive,
        SlowOperation,
    ];
    let of_kind = |kind| info.waits.iter().find(|wait| wait.problem.kind == kind);
    let wait = kinds.into_iter().find_map(of_kind).filter(|_| info.leaving)?;
    Some(wait.problem.to_string())
}

/// Computes the join state. As in the status output, a node is online once the DC has accepted it
/// as a member.
fn compute_join_state(info: &LiveInfo, status: &Element) -> JoinState {
    let taken_in = status.descendants().any(|element| {
        element.name() == "node_state"
            && element.get("uname") == Some(&info.local_node)
            && element.get("join") == Some("member")
    });
    let online = info.dc.is_some() && taken_in && !info.leaving;
    let waiting_for = if online && info.quorate {
        None
    } else {
        let executor =
            (!info.executor_connected).then(|| "its executor is not connected".to_owned());
        log_obstacle(info)
            .or_else(|| leave_obstacle(info))
            .or_else(|| info.waiting.first().cloned())
            .or(executor)
    };
    let (leaving, features) = (info.leaving, info.features.clone());
    JoinState { online, pending: !online && !leaving, leaving, waiting_for, features }
}

/// Returns the reason why the log cannot commit. If traffic between the nodes is blocked, adds that
/// problem with its remedy, because an election cannot end then.
fn log_obstacle(info: &LiveInfo) -> Option<String> {
    let obstacle = info.log.obstacle.as_ref()?;
    let blocked = info
        .problems
        .iter()
        .find(|problem| problem.kind == ProblemKind::TrafficBlocked && !problem.is_event);
    Some(blocked.map_or_else(|| obstacle.clone(), |problem| format!("{obstacle}; {problem}")))
}

/// Returns the quorum state, based on the current membership and the votes in corosync.conf.
pub(crate) async fn quorum_state(paths: &Paths) -> Result<QuorumState, RequestError> {
    let info = info(&paths.node_socket()).await?;
    let path = paths.corosync_conf();
    let bytes = std::fs::read(&path).map_err(|error| {
        RequestError::Host(format!("cannot read '{}': {error}", path.display()))
    })?;
    let conf =
        corosync_conf::load(&bytes, &path.display().to_string()).map_err(RequestError::host)?;
    Ok(votes(&info, &conf))
}

fn votes(info: &LiveInfo, conf: &Conf) -> QuorumState {
    let all: u32 = conf.nodes.values().map(|node| node.votes).sum();
    let expected = conf.quorum.expected_votes.unwrap_or(all).max(1);
    let counted = &info.membership.quorum;
    let quorum = match (counted.device, conf.quorum.two_node) {
        (Some(DeviceCount { votes, vote: Some(DeviceVote::Granted) }), _) => {
            counted.needed.saturating_sub(votes).max(1)
        }
        // A node that stops gives up its place in the log of a pair at once. No other partition can
        // exist then, so the device has nothing to decide.
        (Some(DeviceCount { votes, vote: Some(DeviceVote::Unreachable) }), _)
            if conf.nodes.len() == 2 =>
        {
            counted.needed.saturating_sub(votes).max(1)
        }
        // A majority of the nodes does not need the device.
        (Some(_), _) => all / 2 + 1,
        (None, true) => 1,
        (None, false) => expected / 2 + 1,
    };
    let members = info
        .nodes
        .iter()
        .filter(|node| node.member)
        .map(|node| {
            let votes = conf.nodes.get(&NodeId(node.id)).map_or(1, |node| node.votes);
            (node.name.clone(), votes)
        })
        .collect();
    let takes_tie_breaker =
        conf.quorum.auto_tie_breaker.is_some() && conf.nodes.len() == 2 && expected == 2;
    let local = Some(info.local_node.clone());
    let device = info.membership.device.clone();
    QuorumState { quorate: info.quorate, quorum, local, members, takes_tie_breaker, device }
}

/// Reloads corosync.conf on this host, or on every host if `all` is set. Returns an empty string if
/// the node daemon is not running.
pub(crate) async fn reload(paths: &Paths, all: bool) -> Result<String, RequestError> {
    let Ok(mut client) = wire::client::cluster(&paths.node_socket()).await else {
        return Ok(String::new());
    };
    let action = Action { caller: caller(ROOT), kind: Some(Kind::Reload(Reload { all })) };
    require_success(in_time(async { Ok(client.act(action).await?) }).await?.into_inner())?;
    Ok("Corosync configuration reloaded".to_owned())
}

/// Removes former members from the CIB.
pub(crate) async fn remove_nodes(
    paths: &Paths,
    user: &str,
    names: &[String],
) -> Result<(), RequestError> {
    let socket = paths.node_socket();
    let mut client = connect(&socket).await?;
    for name in names {
        if name.contains(['\'', '"']) {
            return Err(RequestError::Invalid(format!("'{name}' is not a valid node name")));
        }
        for xpath in [
            format!("/cib/configuration/nodes/node[@uname='{name}']"),
            format!("/cib/status/node_state[@uname='{name}']"),
        ] {
            let change = Change {
                caller: caller(user),
                action: "delete".to_owned(),
                xpath,
                ..Change::default()
            };
            delete_with_retry(&mut client, change).await?;
        }
    }
    Ok(())
}

/// Applies a deletion to the CIB. Retries while there is no DC, which can happen briefly after a
/// node leaves.
async fn delete_with_retry(
    client: &mut ClusterClient<Channel>,
    change: Change,
) -> Result<(), RequestError> {
    let mut attempts = 0;
    loop {
        let asked = client.apply(change.clone()).await;
        let outcome = asked?.into_inner();
        match ExitCode::from_code(outcome.code) {
            // An element that does not exist counts as removed.
            ExitCode::Ok | ExitCode::NoSuch => return Ok(()),
            ExitCode::NoDc | ExitCode::Indeterminate if attempts < ATTEMPTS_MAX => {
                attempts += 1;
                tokio::time::sleep(ATTEMPT_PAUSE).await;
            }
            _ => return require_success(outcome),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use status::live::LiveNode;
    use status::problem::{Problem, Remedy, Severity, Subject};

    fn live(members: &[(&str, bool)]) -> LiveInfo {
        let nodes = members.iter().zip(1..).map(|(&(name, member), id)| LiveNode {
            id,
            name: name.into(),
            member,
            ..LiveNode::default()
        });
        LiveInfo { quorate: true, nodes: nodes.collect(), ..LiveInfo::default() }
    }

    fn conf(quorum: &str, votes: u32) -> Conf {
        let text = format!(
            "totem {{\n version: 2\n}}\nnodelist {{\n node {{\n ring0_addr: 10.0.0.1\n name: a\n \
             nodeid: 1\n quorum_votes: {votes}\n }}\n node {{\n ring0_addr: 10.0.0.2\n name: b\n \
             nodeid: 2\n }}\n}}\nquorum {{\n provider: corosync_votequorum\n{quorum}}}\n"
        );
        corosync_conf::load(&text, "corosync.conf").unwrap()
    }

    #[test]
    fn votes_are_those_of_members_and_of_the_file() {
        let info = live(&[("a", true), ("b", false)]);
        let state = votes(&info, &conf("", 3));
        assert_eq!((state.quorum, state.members), (3, [("a".to_owned(), 3)].into()));
        assert_eq!(votes(&info, &conf(" two_node: 1\n", 1)).quorum, 1);
    }

    #[test]
    fn one_node_of_a_pair_may_stop_while_the_device_is_unreachable() {
        let mut info = live(&[("a", true), ("b", true)]);
        info.membership.quorum.needed = 2;
        for (vote, needed) in [(DeviceVote::Unreachable, 1), (DeviceVote::Denied, 2)] {
            info.membership.quorum.device = Some(DeviceCount { votes: 1, vote: Some(vote) });
            assert_eq!(votes(&info, &conf("", 1)).quorum, needed);
        }
    }

    #[test]
    fn a_node_that_waits_for_an_election_names_blocked_traffic() {
        let problem = |kind, text: &'static str| {
            Problem::new(kind, Severity::Warning, Subject::Cluster, text)
        };
        let waiting_for = |info: &LiveInfo| {
            compute_join_state(info, &cib::parse("<status/>").unwrap()).waiting_for
        };
        let mut info = live(&[("a", true), ("b", true)]);
        info.log.obstacle = Some("a DC is being elected".into());
        info.problems.push(problem(ProblemKind::LinkDown, "link 1 is down"));
        assert_eq!(waiting_for(&info).as_deref(), Some("a DC is being elected"));
        let blocked = problem(ProblemKind::TrafficBlocked, "no connection to b");
        info.problems.push(blocked.with_remedy(Remedy::manual("Open the port")));
        let expected = "a DC is being elected; no connection to b. Open the port";
        assert_eq!(waiting_for(&info).as_deref(), Some(expected));
    }

    #[test]
    fn a_node_that_leaves_names_the_operation_that_it_waits_for() {
        let wait = |kind, text: &'static str| Wait {
            problem: Problem::new(kind, Severity::Notice, Subject::Cluster, text),
            ..Wait::untyped("")
        };
        let mut info = LiveInfo { leaving: true, ..live(&[("a", true)]) };
        info.set_waits(vec![
            wait(ProblemKind::NodeLeaving, "a is leaving"),
            wait(ProblemKind::SlowOperation, "stop of db is running"),
        ]);
        let state = compute_join_state(&info, &cib::parse("<status/>").unwrap());
        assert_eq!(state.waiting_for.as_deref(), Some("stop of db is running"));
    }

    #[test]
    fn a_node_is_online_when_the_dc_has_taken_it_in() {
        let status = |join: &str| {
            cib::parse(&format!("<status><node_state uname=\"a\" join=\"{join}\"/></status>"))
                .unwrap()
        };
        let mut info = live(&[("a", true)]);
        info.local_node = "a".into();
        assert!(compute_join_state(&info, &status("member")).pending, "nobody decides yet");
        info.dc = Some("a".into());
        let state = compute_join_state(&info, &status("down"));
        assert!(state.pending);
        assert_eq!(state.waiting_for.as_deref(), Some("its executor is not connected"));
        assert_eq!(compute_join_state(&info, &status("member")).waiting_for, None);
        assert!(compute_join_state(&info, &status("member")).online);
        info.quorate = false;
        info.log.obstacle = Some("b is missing".into());
        let state = compute_join_state(&info, &status("member"));
        assert!(state.online, "the node is there, whatever it may do");
        assert_eq!(state.waiting_for.as_deref(), Some("b is missing"));
        info.leaving = true;
        let state = compute_join_state(&info, &status("member"));
        assert!(state.leaving && !state.online && !state.pending);
    }
}
