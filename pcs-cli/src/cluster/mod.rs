//! The `pcs cluster` commands that start, stop, enable and destroy a cluster on its hosts.

pub(crate) mod cib;
pub(crate) mod config;
mod doctor;
mod fence_coverage;
mod findings;
pub(crate) mod nodes;
pub(crate) mod plan;
pub(crate) mod quorum_loss;
pub(crate) mod remote;
pub(crate) mod report;
mod sbd_findings;
pub(crate) mod setup;
pub(crate) mod steps;
pub(crate) mod users;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use pcs::cluster::protocol::{JoinState, Request};
use pcs::text::quoted;

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::host;
use crate::hosts::{self, progress};
use client::peers::{
    Fields, PcsdError, PcsdResponse, RemoteHost, send_local, send_request, send_to_all,
};

/// The timeout for stopping the cluster, which depends on how long the agents take. It matches the
/// usual limit of the systemd unit.
const STOP_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// The polling interval while waiting for a host to join, which takes about a second.
const JOIN_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The interval between progress messages while a command is waiting.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The time allowed for nodes that start together to reach quorum before a missing quorum is
/// reported.
const QUORUM_GRACE: Duration = Duration::from_secs(3);

/// The timeout of `--wait` without a value.
const WAIT_DEFAULT: Duration = Duration::from_secs(15 * 60);

/// Runs `pcs cluster …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let Some((first, rest)) = words.split_first() else {
        return Err(Failure::Usage { area: "cluster", command: "" });
    };
    match first.as_str() {
        "setup" => setup::run(context, rest),
        "auth" => auth(context, rest),
        "start" => start(context, rest),
        "stop" => stop(context, rest),
        "kill" => kill(context, rest),
        "enable" => switch(context, rest, true),
        "disable" => switch(context, rest, false),
        "destroy" => destroy(context, rest),
        "node" => nodes::node(context, rest),
        "link" => nodes::link(context, rest),
        "config" => config::run(context, rest),
        "corosync" => config::show_file(context, rest),
        "sync" => config::sync(context, rest),
        "reload" => config::reload(context, rest),
        "rename" => config::rename(context, rest),
        "uidgid" => users::run(context, rest),
        "report" => report::run(context, rest),
        "doctor" => doctor::run(context, rest),
        "authkey" => config::authkey(context, rest),
        "certkey" if context.is_live() => {
            context.deprecated(
                "'pcs cluster certkey' is now 'pcs pcsd certkey'; the old spelling still works",
            );
            crate::pcsd::certificate::load(context, rest)
        }
        "certkey" => fail(
            "This command has been replaced with 'pcs pcsd certkey'. See 'man pcs' -> Changes in \
             pcs-0.12.",
        ),
        "pcsd-status" if context.is_live() => {
            context.deprecated(
                "'pcs cluster pcsd-status' is now 'pcs pcsd status'; the old spelling still works",
            );
            crate::pcsd::status(context, rest)
        }
        "pcsd-status" => fail(
            "This command has been replaced with 'pcs pcsd status', 'pcs status pcsd'. See 'man \
             pcs' -> Changes in pcs-0.12.",
        ),
        _ => cib::run(context, words),
    }
}

/// Runs `pcs cluster auth`, which authenticates this cluster's nodes. With node names, it is the
/// deprecated form of `pcs host auth`.
fn auth(context: &mut Context, words: &[String]) -> Cli {
    if context.has("-f") || words.is_empty() {
        context.supports(&["-u", "-p", "--corosync_conf", "--request-timeout"])?;
    } else {
        // Accept `--force`, which tutorials pass to the old command to replace a known token.
        let old = ["-u", "-p", "--request-timeout", "--force", "--local", "--name"];
        context.supports(&old)?;
        context.deprecated(
            "'pcs cluster auth NODE...' is deprecated, use 'pcs host auth NODE...' instead",
        );
        return host::run_auth(context, words);
    }
    let conf = hosts::local_conf(context)?;
    let known = hosts::known_hosts()?;
    let names = hosts::node_names(&conf);
    let peers: Vec<RemoteHost> = names
        .iter()
        .filter_map(|name| {
            let host = known.known_hosts.get(name)?.clone();
            Some(RemoteHost { name: name.clone(), host })
        })
        .collect();
    let mut good = Vec::new();
    let limit = hosts::request_timeout(context);
    let nothing = |_: &RemoteHost| Fields::new();
    hosts::run(send_to_all(&peers, Request::CheckAuth, nothing, limit, |name, answer| {
        if answer.is_ok() {
            good.push(name.to_owned());
        }
    }))?;
    let wanted: Vec<String> = names.into_iter().filter(|name| !good.contains(name)).collect();
    if wanted.is_empty() {
        progress("Sending cluster config files to the nodes...");
        let known = peers.iter().map(|peer| (peer.name.clone(), peer.host.clone())).collect();
        return host::share_with_cluster(&hosts::known_hosts()?, &known);
    }
    progress(&format!("Nodes to authorize: {}", wanted.join(", ")));
    host::run_auth(context, &wanted)
}

/// The hosts that a command applies to.
enum Target {
    /// This host.
    Here,
    /// The listed hosts. `all` is `true` if they were selected with `--all`.
    Hosts { peers: Vec<RemoteHost>, all: bool },
}

fn target(context: &Context, words: &[String]) -> Cli<Target> {
    let all = context.has("--all");
    if all && !words.is_empty() {
        return fail("Cannot specify both --all and a list of nodes.");
    }
    if !all && words.is_empty() {
        return Ok(Target::Here);
    }
    let names = if all { hosts::node_names(&hosts::local_conf(context)?) } else { words.into() };
    Ok(Target::Hosts { peers: hosts::peers(&hosts::known_hosts()?, &names)?, all })
}

/// Sends a request to all `peers` and prints `good` for each success. If any host fails, prints
/// `failure` and the errors.
pub(crate) fn request_on_all(
    peers: &[RemoteHost],
    request: Request,
    fields: &Fields,
    limit: Duration,
    good: &str,
    failure: &str,
) -> Cli {
    let mut errors: Vec<(String, PcsdError)> = Vec::new();
    let names = peers.iter().map(|peer| peer.name.clone());
    let open: RefCell<BTreeSet<String>> = RefCell::new(names.collect());
    let arrived = |name: &str, answer: Result<PcsdResponse, PcsdError>| {
        open.borrow_mut().remove(name);
        match answer {
            Ok(_) => progress(&format!("{name}: {good}")),
            Err(error) => errors.push((name.to_owned(), error)),
        }
    };
    hosts::run(async {
        tokio::select! {
            () = send_to_all(peers, request, |_| fields.clone(), limit, arrived) => {}
            () = report_slow(peers, &open) => {}
        }
    })?;
    if errors.is_empty() {
        return Ok(());
    }
    errors.sort_by(|one, two| one.0.cmp(&two.0));
    print_error(&format!("Error: {failure}"));
    for (name, error) in errors {
        print_error(&host_error(&name, &error));
    }
    Err(Failure::Reported)
}

/// Periodically prints the hosts that have not responded yet, with the reason if known.
async fn report_slow(peers: &[RemoteHost], open: &RefCell<BTreeSet<String>>) {
    let nothing = Fields::new();
    loop {
        tokio::time::sleep(PROGRESS_INTERVAL).await;
        for peer in peers {
            if !open.borrow().contains(&peer.name) {
                continue;
            }
            let asked =
                send_request(peer, Request::PacemakerNodeStatus, &nothing, PROGRESS_INTERVAL).await;
            let state = asked.ok().and_then(|answer| parse_join_state(&answer.body));
            let why = state.and_then(|state| state.waiting_for);
            let why = why.map(|why| format!(" ({why})")).unwrap_or_default();
            // The host may have responded during the status request.
            if open.borrow().contains(&peer.name) {
                progress(&format!("{}: not done yet{why}...", peer.name));
            }
        }
    }
}

/// Formats an error with the host name as prefix, unless the message already starts with it.
pub(crate) fn host_error(name: &str, error: &PcsdError) -> String {
    let text = error.text(name);
    if text.starts_with(&format!("{name}: ")) { text } else { format!("{name}: {text}") }
}

/// Parses `--wait[=SECONDS]`.
pub(crate) fn wait_limit(context: &Context) -> Cli<Option<Duration>> {
    if !context.has("--wait") {
        return Ok(None);
    }
    match context.arguments.value("--wait") {
        None => Ok(Some(WAIT_DEFAULT)),
        Some(text) => match text.parse() {
            Ok(seconds) => Ok(Some(Duration::from_secs(seconds))),
            Err(_) => fail(format!("'{text}' is not a valid number of seconds to wait")),
        },
    }
}

fn start(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--all", "--wait", "--request-timeout", "--force", "--plan"])?;
    let wait = wait_limit(context)?;
    if context.is_plan() {
        return plan::start(context, words);
    }
    let limit = hosts::request_timeout(context);
    match target(context, words)? {
        Target::Here => {
            progress("Starting Cluster...");
            hosts::local(Request::ClusterStart, Fields::new(), limit).or_else(|failure| {
                prefixed("Unable to start the cluster on this host: ", failure)
            })?;
            match wait {
                Some(wait) => wait_here(wait),
                None => Ok(()),
            }
        }
        Target::Hosts { peers, all } => start_on(&peers, all, limit, wait),
    }
}

/// Prepends `what` to the message of a failure and returns it as an error.
fn prefixed<T>(what: &str, failure: Failure) -> Cli<T> {
    Err(match failure {
        Failure::Text(text) => Failure::Text(format!("{what}{text}")),
        other => other,
    })
}

/// Starts the cluster on `peers`. If `wait` is set, waits until they have joined.
pub(crate) fn start_on(
    peers: &[RemoteHost],
    all: bool,
    limit: Duration,
    wait: Option<Duration>,
) -> Cli {
    let failure = if all { "unable to start all nodes" } else { "unable to start nodes" };
    let started = "Starting Cluster...";
    request_on_all(peers, Request::ClusterStart, &Fields::new(), limit, started, failure)?;
    match wait {
        Some(wait) => wait_for(peers, wait),
        None => Ok(()),
    }
}

fn parse_join_state(body: &str) -> Option<JoinState> {
    serde_json::from_str(body).ok()
}

fn wait_here(limit: Duration) -> Cli {
    progress("Waiting for node(s) to start...");
    let socket = hosts::paths().pcsd_socket();
    let begin = Instant::now();
    let nothing = Fields::new();
    hosts::run(async {
        loop {
            let request = Request::PacemakerNodeStatus;
            let asked = client::peers::send_local(&socket, request, &nothing, hosts::LOCAL_TIMEOUT);
            let state = asked.await.ok().as_deref().and_then(parse_join_state);
            if let Some(started) = state.as_ref().and_then(|state| started(state, begin)) {
                progress(&format!("Started{started}"));
                return Ok(());
            }
            if begin.elapsed() > limit {
                let why = state.and_then(|state| state.waiting_for);
                return fail(timed_out("this node", why.as_deref()));
            }
            tokio::time::sleep(JOIN_POLL_INTERVAL).await;
        }
    })?
}

/// Returns the suffix for a node's "started" message, or `None` if the node is not online or may
/// still reach quorum shortly.
fn started(state: &JoinState, begin: Instant) -> Option<String> {
    match &state.waiting_for {
        _ if !state.online => None,
        None => Some(String::new()),
        Some(why) if begin.elapsed() > QUORUM_GRACE => Some(format!(", but it waits: {why}")),
        Some(_) => None,
    }
}

fn timed_out(who: &str, why: Option<&str>) -> String {
    match why {
        Some(why) => format!("waiting timeout: {who} is not online yet, it waits: {why}"),
        None => format!("waiting timeout: {who} is not online yet"),
    }
}

/// Waits until hosts are online members.
pub(crate) fn wait_for(peers: &[RemoteHost], limit: Duration) -> Cli {
    let names = quoted(peers.iter().map(|peer| &peer.name));
    progress(&format!("Waiting for node(s) to start: {names}..."));
    let begin = Instant::now();
    let waited = hosts::run(async {
        let mut waiting = tokio::task::JoinSet::new();
        for peer in peers.iter().cloned() {
            waiting.spawn(async move {
                let nothing = Fields::new();
                loop {
                    let request = Request::PacemakerNodeStatus;
                    let asked = send_request(&peer, request, &nothing, hosts::LOCAL_TIMEOUT).await;
                    let state = asked.ok().and_then(|answer| parse_join_state(&answer.body));
                    if let Some(started) = state.as_ref().and_then(|state| started(state, begin)) {
                        return (peer.name, Ok(started));
                    }
                    if begin.elapsed() > limit {
                        let why = state.and_then(|state| state.waiting_for);
                        let text = timed_out(&peer.name, why.as_deref());
                        return (peer.name, Err(text));
                    }
                    tokio::time::sleep(JOIN_POLL_INTERVAL).await;
                }
            });
        }
        let mut late = Vec::new();
        while let Some(Ok((name, outcome))) = waiting.join_next().await {
            match outcome {
                Ok(started) => progress(&format!("{name}: Cluster started{started}")),
                Err(text) => late.push(text),
            }
        }
        late
    })?;
    if waited.is_empty() {
        return Ok(());
    }
    for text in waited {
        print_error(&format!("Error: {text}"));
    }
    Err(Failure::Reported)
}

fn stop(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--all",
        "--force",
        "--request-timeout",
        "--pacemaker",
        "--corosync",
        "--plan",
        // The command always waits, but Ansible passes this option.
        "--wait",
    ])?;
    if context.is_plan() {
        return plan::stop(context, words);
    }
    let limit = match context.arguments.value("--request-timeout") {
        Some(_) => hosts::request_timeout(context),
        None => STOP_TIMEOUT,
    };
    match target(context, words)? {
        Target::Here => {
            if !context.force() {
                quorum_loss::refuse_for_this_node(context)?;
            }
            context.session.warn_before_stop(&[]);
            progress("Stopping Cluster (pacemaker)...");
            stop_here(Request::ClusterStop, limit).or_else(|failure| {
                prefixed("Unable to stop the cluster on this host: ", failure)
            })?;
            progress("Stopping Cluster (corosync)...");
            Ok(())
        }
        Target::Hosts { peers, all } => {
            if !all && !context.force() {
                quorum_loss::refuse_for(context, &peers)?;
            }
            let names: Vec<&str> = peers.iter().map(|peer| peer.name.as_str()).collect();
            context.session.warn_before_stop(&names);
            stop_on(&peers, all, limit)
        }
    }
}

/// Stops the cluster on this host and periodically prints what the stop is waiting for.
fn stop_here(request: Request, limit: Duration) -> Cli {
    let (socket, nothing) = (hosts::paths().pcsd_socket(), Fields::new());
    let stopped = hosts::run(async {
        tokio::select! {
            answer = send_local(&socket, request, &nothing, limit) => answer,
            () = report_stopping(&socket) => Ok(String::new()),
        }
    })?;
    stopped.map(drop).or_else(|error| fail(error.text("this host")))
}

async fn report_stopping(socket: &std::path::Path) {
    let nothing = Fields::new();
    loop {
        tokio::time::sleep(PROGRESS_INTERVAL).await;
        let asked =
            send_local(socket, Request::PacemakerNodeStatus, &nothing, PROGRESS_INTERVAL).await;
        let why = asked.ok().and_then(|answer| parse_join_state(&answer)?.waiting_for);
        let why = why.unwrap_or_else(|| "resources are being stopped".to_owned());
        progress(&format!("Still stopping: {why}..."));
    }
}

/// Kills the cluster daemons on this host without stopping resources. The other nodes treat this
/// node as lost.
fn kill(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "kill" });
    }
    hosts::local(Request::ClusterStop, flag("kill", true), STOP_TIMEOUT)
        .or_else(|failure| prefixed("Unable to kill the cluster on this host: ", failure))
        .map(drop)
}

fn flag(name: &'static str, set: bool) -> Fields {
    if set { vec![(name, "1".to_owned())] } else { Fields::new() }
}

/// Stops the cluster on all `peers` concurrently. With `all`, the nodes treat this as a single
/// cluster-wide shutdown.
pub(crate) fn stop_on(peers: &[RemoteHost], all: bool, limit: Duration) -> Cli {
    let failure = if all { "unable to stop all nodes" } else { "unable to stop nodes" };
    let mut fields = Fields::new();
    // Find unreachable nodes first. They cannot receive the request, so a cluster-wide shutdown
    // would wait for them.
    let mut absent = Vec::new();
    if all {
        let nothing = |_: &RemoteHost| Fields::new();
        let soon = Duration::from_secs(10);
        hosts::run(send_to_all(peers, Request::CheckAuth, nothing, soon, |name, answer| {
            if let Err(error) = answer {
                absent.push((name.to_owned(), error));
            }
        }))?;
        fields.extend(flag("all", absent.is_empty()));
    }
    let gone = |name: &str| absent.iter().any(|(missing, _)| missing == name);
    let present: Vec<RemoteHost> = peers.iter().filter(|peer| !gone(&peer.name)).cloned().collect();
    let first = "Stopping Cluster (pacemaker)...";
    let stopped = request_on_all(&present, Request::ClusterStop, &fields, limit, first, failure);
    for (name, error) in &absent {
        print_error(&format!("Error: {}", host_error(name, error)));
    }
    stopped?;
    let second = "Stopping Cluster (corosync)...";
    request_on_all(&present, Request::ClusterStop, &Fields::new(), limit, second, failure)?;
    if absent.is_empty() {
        return Ok(());
    }
    print_error(&format!("Error: {failure}"));
    Err(Failure::Reported)
}

fn switch(context: &mut Context, words: &[String], enable: bool) -> Cli {
    context.supports(&["--all", "--request-timeout"])?;
    let limit = hosts::request_timeout(context);
    let request = if enable { Request::ClusterEnable } else { Request::ClusterDisable };
    match target(context, words)? {
        Target::Here => hosts::local(request, Fields::new(), limit).map(drop),
        Target::Hosts { peers, all } => {
            let (good, verb) = if enable {
                ("Cluster Enabled", "enable")
            } else {
                ("Cluster Disabled", "disable")
            };
            let which = if all { "all nodes" } else { "nodes" };
            let failure = format!("unable to {verb} {which}");
            request_on_all(&peers, request, &Fields::new(), limit, good, &failure)
        }
    }
}

fn destroy(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--all", "--force", "--yes", "--request-timeout", "--plan"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "cluster", command: "destroy" });
    }
    if context.is_plan() {
        return plan::stop(context, words);
    }
    confirm_destroy(context)?;
    let limit = match context.arguments.value("--request-timeout") {
        Some(_) => hosts::request_timeout(context),
        None => STOP_TIMEOUT,
    };
    if !context.has("--all") {
        progress("Shutting down pacemaker/corosync services...");
        stop_here(Request::ClusterDestroy, limit)?;
        progress("Killing any remaining services...");
        progress("Removing all cluster configuration files...");
        return Ok(());
    }
    let names = hosts::node_names(&hosts::local_conf(context)?);
    let peers = hosts::peers(&hosts::known_hosts()?, &names)?;
    if stop_on(&peers, true, limit).is_err() {
        print_error("Warning: unable to stop all nodes in order, destroying the cluster anyway");
    }
    let failure = "unable to destroy cluster";
    let good = "Successfully destroyed cluster";
    request_on_all(&peers, Request::ClusterDestroy, &Fields::new(), limit, good, failure)
}

/// Prompts for confirmation if standard input is a terminal. Scripts are not prompted.
fn confirm_destroy(context: &Context) -> Cli {
    use std::io::IsTerminal as _;
    if context.has("--yes") || context.force() || !std::io::stdin().is_terminal() {
        return Ok(());
    }
    print_error(
        "WARNING: This would kill all cluster processes and then PERMANENTLY remove cluster state \
         and configuration",
    );
    let answer =
        hosts::prompt_line("Type 'yes' or 'y' to proceed, anything else to cancel", false)?;
    if matches!(answer.trim(), "yes" | "y") {
        return Ok(());
    }
    print_error("Canceled");
    Err(Failure::Exit(1))
}
