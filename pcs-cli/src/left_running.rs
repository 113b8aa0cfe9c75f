//! Warnings about resources that keep running on a node on which the cluster is stopped.

use std::sync::mpsc;
use std::time::Duration;

use cib::Element;
use client::cib_source::Cluster;
use client::live::Live;
use pengine::status::Status;

use crate::context::Context;

/// The options that make the cluster leave a resource alone.
const OPTIONS: [&str; 3] = ["maintenance-mode", "maintenance", "is-managed"];

/// The longest wait for the node daemon.
const STATUS_TIMEOUT: Duration = Duration::from_secs(5);

/// Warns if a stop of these nodes leaves resources running. No node stands for this one.
pub(crate) fn warn_before_stop(context: &mut Context, nodes: &[&str]) {
    let Some(status) = status() else { return };
    let local = nodes.is_empty().then(|| context.local_node().ok()).flatten();
    for node in nodes.iter().copied().chain(local.as_deref()) {
        if let Some(warning) = ::status::left_running::before_stop(&status, node) {
            context.warn(&warning);
        }
    }
    // the node daemon is about to end
    context.disconnect();
}

/// Returns `true` if a change may begin or end maintenance, or the management of a resource.
pub(crate) fn changes_management(before: &Element, after: &Element) -> bool {
    !settings(before).eq(settings(after))
}

/// Warns of the resources that stopped nodes have left running.
pub(crate) fn warn_of_stopped_nodes(context: &mut Context) {
    for warning in status().iter().flat_map(::status::left_running::warnings) {
        context.warn(&warning);
    }
}

fn settings(document: &Element) -> impl Iterator<Item = &Element> {
    let all = document.child("configuration").into_iter().flat_map(Element::descendants);
    all.filter(|pair| pair.get("name").is_some_and(|name| OPTIONS.contains(&name)))
}

/// Reads the state of the running cluster, if the node daemon responds in time.
///
/// A missing warning is no reason for a command to fail, and a node whose daemon hangs must still be stopped.
fn status() -> Option<Status> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let document =
            Live::connect("pcs").ok().and_then(|mut live| Cluster::query(&mut live, None).ok());
        // the command may have stopped waiting
        let _sent = sender.send(document);
    });
    let document = receiver.recv_timeout(STATUS_TIMEOUT).ok()??;
    if cib::move_over::Mark::of(&document).is_some() {
        // In a move between Pacemaker and Systole the resources are meant to be left running.
        return None;
    }
    let (now, options) = ::status::clock::scheduler();
    Some(pengine::status::read(&document, now, &options))
}
