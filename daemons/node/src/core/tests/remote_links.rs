//! Tests of a router's connections to remote nodes.

use model::remote::{
    Endpoint, FromRemote, Greeting, LinkError, Request, Response, Session, ToRemote,
    WatchdogCommand,
};
use model::remote_token::Timing;
use model::{BootId, ExecutorId, ExecutorReport, NodeId};
use status::problem::ProblemKind;

use crate::core::message::Action;
use crate::core::testing::{Cluster, FENCED, TOKEN_MS};
use crate::core::{Input, LinkEvent, Output, RemoteInput, RemoteOutput};

const ROUTER: NodeId = NodeId(1);
const GREETING: Greeting = Greeting { boot: BootId(7), session: Session(1) };

/// Returns a cluster of one node that has begun to connect to the remote node `far`.
fn connecting() -> Cluster {
    let mut cluster = Cluster::with(1, FENCED, &[]);
    let far = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>";
    cluster.change(ROUTER, &format!("<resources>{far}</resources>"));
    cluster.run(100);
    let endpoint = Endpoint { host: "far".to_owned(), port: 3121 };
    let request = Request::Connect { name: "far".into(), endpoint };
    cluster.input(ROUTER, Input::Remote(RemoteInput::Request { id: 1, request }));
    cluster
}

fn link_input(cluster: &Cluster, event: LinkEvent) -> Input {
    let attempt = cluster.core(ROUTER).remotes.links()["far"].attempt;
    Input::Remote(RemoteInput::Link { name: "far".into(), attempt, event })
}

fn link_event(cluster: &mut Cluster, event: LinkEvent) {
    cluster.input(ROUTER, link_input(cluster, event));
}

/// Returns the actions on connections that follow from `input` and the next tick.
fn outputs(cluster: &mut Cluster, input: Input) -> Vec<RemoteOutput> {
    let mut out = Vec::new();
    for input in [input, Input::Tick] {
        cluster.now += 100;
        let now = cluster.clocks();
        cluster.host(ROUTER).core.as_mut().unwrap().handle(now, input, &mut out);
    }
    let remote = |output| if let Output::Remote(one) = output { Some(one) } else { None };
    out.into_iter().filter_map(remote).collect()
}

#[test]
fn a_new_token_reaches_a_connection_without_breaking_it_even_while_it_is_being_made() {
    for is_up in [true, false] {
        let mut cluster = connecting();
        let (name, token_ms) = ("far".into(), 3 * TOKEN_MS);
        let mut inputs = [link_input(&cluster, LinkEvent::Up(GREETING)), Input::Token(token_ms)];
        inputs.rotate_left((!is_up).into());
        let [first, second] = inputs;
        cluster.input(ROUTER, first);
        let sent = outputs(&mut cluster, second);
        let token = RemoteOutput::Token { name, timing: Timing::of_token(token_ms) };
        assert_eq!(sent.iter().filter(|one| **one == token).count(), 1, "{sent:?}");
        assert!(!sent.iter().any(|one| matches!(one, RemoteOutput::Dial { .. })), "{sent:?}");
        // The time after which the watchdog ends the node depends on the token.
        let arms = |one: &RemoteOutput| {
            use {ToRemote::Watchdog, WatchdogCommand::Arm};
            matches!(one, RemoteOutput::Send { message: Watchdog(Arm(_)), .. })
        };
        assert!(sent.iter().skip_while(|one| **one != token).any(arms), "{sent:?}");
    }
}

fn set_remote_token(cluster: &mut Cluster, value: &str) {
    let pair = format!("<nvpair id='far-token' name='remote-token' value='{value}'/>");
    let meta = format!("<meta_attributes id='far-meta'>{pair}</meta_attributes>");
    cluster
        .change(ROUTER, &format!("<resources><primitive id='far'>{meta}</primitive></resources>"));
    cluster.run(100);
}

fn failure(cluster: &Cluster) -> Option<String> {
    cluster.core(ROUTER).controller.remote_nodes().next().unwrap().failure
}

#[test]
fn a_remote_token_reaches_the_open_connection_and_postpones_the_loss() {
    for error in [LinkError::Silent, LinkError::Unreachable("closed".to_owned())] {
        let mut cluster = connecting();
        link_event(&mut cluster, LinkEvent::Up(GREETING));
        cluster.run(TOKEN_MS);
        set_remote_token(&mut cluster, "20s");
        let link = &cluster.core(ROUTER).remotes.links()["far"];
        assert!(link.is_up());
        assert_eq!(link.timing, Timing { silence_ms: 20_000, ..Timing::of_token(TOKEN_MS) });

        link_event(&mut cluster, LinkEvent::Down(error));
        cluster.run(18_000);
        assert_eq!(failure(&cluster), None);
        assert!(cluster.problem_kinds(ROUTER).contains(&ProblemKind::NodeUnresponsive));
        cluster.run(3_000);
        let reason = failure(&cluster);
        assert!(
            reason.as_ref().is_some_and(|one| one.ends_with("(remote-token=20s)")),
            "{reason:?}"
        );
    }
}

#[test]
fn an_invalid_remote_token_leaves_the_token_and_a_warning() {
    let mut cluster = connecting();
    assert!(!cluster.problem_kinds(ROUTER).contains(&ProblemKind::SettingIgnored));
    set_remote_token(&mut cluster, "0");
    assert_eq!(cluster.core(ROUTER).timing_of(&"far".into()), Timing::of_token(TOKEN_MS));
    assert!(cluster.problem_kinds(ROUTER).contains(&ProblemKind::SettingIgnored));
}

#[test]
fn a_connected_remote_node_whose_executor_stops_responding_is_fenced() {
    let mut cluster = connecting();
    link_event(&mut cluster, LinkEvent::Up(GREETING));
    let (authority, _) = cluster.core(ROUTER).remotes.links()["far"].joined_by.unwrap();
    let (boot, executor) = (GREETING.boot, ExecutorId(1));
    let history = ExecutorReport::History { authority, boot, executor, records: Vec::new() };
    link_event(&mut cluster, LinkEvent::Message(FromRemote::Report(history)));
    cluster.run(100);
    // The DC asks for the history again after a break.
    link_event(&mut cluster, LinkEvent::Down(LinkError::Unreachable("closed".to_owned())));
    cluster.run(100);
    link_event(&mut cluster, LinkEvent::Up(GREETING));
    cluster.run(60_000);
    assert!(cluster.fenced.is_empty(), "a restart of the executor may still help");
    cluster.run(130_000);
    assert_eq!(cluster.fenced, ["reboot far"]);
}

#[test]
fn an_unanswered_join_does_not_cut_a_long_remote_token_short() {
    let mut cluster = connecting();
    link_event(&mut cluster, LinkEvent::Up(GREETING));
    let (authority, _) = cluster.core(ROUTER).remotes.links()["far"].joined_by.unwrap();
    let (boot, executor) = (GREETING.boot, ExecutorId(1));
    let history = ExecutorReport::History { authority, boot, executor, records: Vec::new() };
    link_event(&mut cluster, LinkEvent::Message(FromRemote::Report(history)));
    cluster.run(100);
    // The DC asks for the history again after this change.
    set_remote_token(&mut cluster, "200s");
    cluster.run(200_000);
    assert!(cluster.fenced.is_empty());
    cluster.run(190_000);
    assert_eq!(cluster.fenced, ["reboot far"]);
}

#[test]
fn if_quorum_is_ignored_the_fencing_of_a_cluster_node_voids_that_of_a_remote_node() {
    let mut cluster = Cluster::with(3, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &[]);
    let far = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>";
    cluster.change(ROUTER, &format!("<resources>{far}</resources>"));
    cluster.run(100);
    cluster.slow_agents = Some(Vec::new());
    (1..=3).for_each(|node| cluster.power_off(NodeId(node)));
    super::way_back::start_alone(&mut cluster, ROUTER, false);
    cluster.run(super::way_back::DEADTIME_MS);
    let is_off = |cluster: &Cluster| {
        let core = cluster.core(ROUTER);
        core.fencer().is_off(&core.target("far"))
    };
    cluster.act(ROUTER, Action::ConfirmOff { target: "far".to_owned() });
    cluster.run(100);
    assert!(is_off(&cluster));
    let (node, run, _) = cluster.slow_agents.as_mut().unwrap().remove(0);
    cluster.input(node, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
    cluster.run(100);
    assert!(!is_off(&cluster));
}

#[test]
fn a_node_that_loses_the_quorum_ends_the_attempts_to_connect_for_good() {
    let mut cluster = connecting();
    cluster.view(&[ROUTER], false);
    cluster.run(100);
    assert!(cluster.core(ROUTER).remotes.links().is_empty());
    let endpoint = Endpoint { host: "far".to_owned(), port: 3121 };
    let request = Request::Connect { name: "far".into(), endpoint };
    let sent = outputs(&mut cluster, Input::Remote(RemoteInput::Request { id: 2, request }));
    let [RemoteOutput::Respond { response: Response::Failed(error), .. }] = sent.as_slice() else {
        panic!("{sent:?}");
    };
    assert!(matches!(error, LinkError::Rejected(_)), "{error}");
}

#[test]
fn the_dc_gets_the_reports_although_another_member_has_asked_to_join_later() {
    let mut cluster = connecting();
    link_event(&mut cluster, LinkEvent::Up(GREETING));
    let links = cluster.host(ROUTER).core.as_mut().unwrap().remotes.links_mut();
    let (authority, sender) = links.get_mut("far").unwrap().joined_by.as_mut().unwrap();
    *sender = NodeId(2);
    let (authority, boot, executor) = (*authority, GREETING.boot, ExecutorId(1));
    let history = ExecutorReport::History { authority, boot, executor, records: Vec::new() };
    let report = link_input(&cluster, LinkEvent::Message(FromRemote::Report(history)));
    outputs(&mut cluster, report);
    assert_eq!(cluster.core(ROUTER).times_noted("far joined"), 1);
}

#[test]
fn a_node_that_is_leaving_still_connects_when_the_dc_orders_it() {
    let mut cluster = connecting();
    cluster.host(ROUTER).executor_ignores_commands = true;
    cluster.act(ROUTER, Action::Leave { all: false });
    let endpoint = Endpoint { host: "far".to_owned(), port: 3121 };
    let request = Request::Connect { name: "far".into(), endpoint };
    let outputs = outputs(&mut cluster, Input::Remote(RemoteInput::Request { id: 2, request }));
    assert!(cluster.core(ROUTER).is_leaving());
    assert!(outputs.iter().any(|one| matches!(one, RemoteOutput::Dial { .. })), "{outputs:?}");
}
