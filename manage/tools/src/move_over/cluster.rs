//! Accesses the running cluster through the installed tools, whether Pacemaker's or Systole's.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use cib::Element;
use cib::move_over::{self, Mark, Phase, SavedNode};
use client::live::Live;
use corosync_conf::{Conf, NodeEntry};
use model::base_id;
use model::ticket::TicketEdit;

use super::error::MoveError;
use super::output::progress;

/// The timeout for each wait on the cluster.
const STEP_TIMEOUT: Duration = Duration::from_secs(120);

/// The saved resource of a remote node whose resources are unknown. No resource can have this ID.
const UNKNOWN_RESOURCES: &str = "#unknown";

/// Returns `true` if Systole's node daemon runs on this host.
pub(super) fn is_systole() -> bool {
    Live::connect("systole").is_ok()
}

/// Runs a program and returns its stdout.
pub(super) fn output(
    program: &str,
    arguments: &[&str],
    input: Option<&str>,
) -> Result<String, MoveError> {
    let failed = |reason: String| MoveError::Tool {
        command: format!("{program} {}", arguments.join(" ")),
        reason,
    };
    let path = format!("{}:/usr/sbin:/sbin", std::env::var("PATH").unwrap_or_default());
    let mut command = Command::new(program);
    command
        .args(arguments)
        .env("PATH", path)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    // Unset the variables that would make the tools use a file instead of the live cluster.
    command.env_remove("CIB_file").env_remove("CIB_shadow");
    let done = command.spawn().and_then(|mut child| {
        let written =
            child.stdin.take().map(|mut pipe| pipe.write_all(input.unwrap_or_default().as_bytes()));
        // Ignore write errors. If the program did not read its input, its exit status gives the
        // reason.
        drop(written);
        child.wait_with_output()
    });
    let done = done.map_err(|error| failed(client::hosts::reason(&error)))?;
    if !done.status.success() {
        let errors = String::from_utf8_lossy(&done.stderr);
        return Err(failed(
            errors.lines().next().map_or_else(|| done.status.to_string(), str::to_owned),
        ));
    }
    Ok(String::from_utf8_lossy(&done.stdout).into_owned())
}

/// Returns the live CIB, including the status section.
pub(super) fn query() -> Result<Element, MoveError> {
    cib::parse(&output("cibadmin", &["--query"], None)?).map_err(|error| MoveError::Tool {
        command: "cibadmin --query".to_owned(),
        reason: error.to_string(),
    })
}

/// Returns the local node's entry in `corosync.conf`.
pub(super) fn local_node(conf: &Conf) -> Result<&NodeEntry, MoveError> {
    let id = output("crm_node", &["--cluster-id"], None)?;
    let node = conf.nodes.values().find(|node| node.id.to_string() == id.trim());
    node.ok_or_else(|| {
        MoveError::Conf(format!(
            "{} has no node with the number {}; Systole needs a full nodelist",
            conf.file,
            id.trim()
        ))
    })
}

/// Sets `maintenance-mode` with `crm_attribute`, which finds the property in any property set.
pub(super) fn set_maintenance(is_on: bool) -> Result<(), MoveError> {
    let value = is_on.to_string();
    output(
        "crm_attribute",
        &["--type=crm_config", "--name=maintenance-mode", "--update", &value],
        None,
    )
    .map(drop)
}

/// Stores the current phase of the migration (`mark`), the saved state of each node and the tickets
/// as cluster properties, in one CIB change.
///
/// The XML is piped, because the values can be too long for a command line.
pub(super) fn set_mark(
    mark: Mark,
    nodes: &[SavedNode],
    tickets: &[TicketEdit],
) -> Result<(), MoveError> {
    const SET: &str = "cib-bootstrap-options";
    let pair = |name: &str, value: String| {
        Element::new("nvpair")
            .with("id", format!("{SET}-{name}"))
            .with("name", name)
            .with("value", value)
    };
    let set = Element::new("cluster_property_set")
        .with("id", SET)
        .with_child(pair(move_over::MARK, mark.to_string()))
        .with_child(pair(move_over::SAVED, move_over::encode(nodes, tickets)));
    output(
        "cibadmin",
        &["--modify", "--allow-create", "--scope=crm_config", "--xml-pipe"],
        Some(&set.to_xml()),
    )
    .map(drop)
}

/// Waits until the cluster has nothing left to do.
pub(super) fn wait_until_idle() -> Result<(), MoveError> {
    output("crm_resource", &["--wait", &format!("--timeout={}s", STEP_TIMEOUT.as_secs())], None)
        .map(drop)
}

/// Polls a condition until it is true. `what` describes the condition in the timeout error.
#[allow(clippy::disallowed_methods, reason = "a command without an executor")]
pub(super) fn wait_for(
    what: &'static str,
    mut holds: impl FnMut() -> Result<bool, MoveError>,
) -> Result<(), MoveError> {
    let began = Instant::now();
    while !holds()? {
        if began.elapsed() > STEP_TIMEOUT {
            return Err(MoveError::Timeout(what));
        }
        std::thread::sleep(Duration::from_millis(250));
    }
    Ok(())
}

/// Returns the transient attributes and the running resources of each node.
pub(super) fn nodes(document: &Element) -> Vec<SavedNode> {
    let state = client::move_over::state(document);
    let states =
        document.child("status").into_iter().flat_map(|status| status.children_named("node_state"));
    let devices =
        cib::resources::primitives(document).filter(|one| one.get("class") == Some("stonith"));
    let devices: Vec<Option<&str>> = devices.map(Element::id).collect();
    let mut nodes: Vec<SavedNode> = states.map(SavedNode::of_state).collect();
    for node in &mut nodes {
        let running =
            state.nodes.iter().filter(|known| known.id == node.id).flat_map(|known| &known.running);
        // Skip fence devices, because probes do not find them running after the daemons restart.
        let running = running.filter(|id| !devices.contains(&Some(base_id(id))));
        // Strip the instance numbers of clones, because they are reassigned.
        node.running = running.map(|id| base_id(id).to_owned()).collect();
    }
    nodes
}

/// Returns the state of the nodes to save for `phase`.
///
/// A move back can begin before the move to Systole has ended. A remote node that has not connected
/// meanwhile may still run the resources that were saved then, or any resource if that move was not
/// prepared. An unclean remote node may run any resource, too.
fn nodes_to_save(document: &Element, phase: Phase) -> Vec<SavedNode> {
    let mut all = nodes(document);
    // Pacemaker keeps the saved state of a move that was given up, so it can be outdated there.
    if phase != Phase::Leaving {
        return all;
    }
    let state = client::move_over::state(document);
    let is_offline_remote = |name: &str| {
        let mut remotes = state.nodes.iter().filter(|node| !node.kind.is_cluster_node());
        remotes.any(|node| node.name == name && !node.online)
    };
    for earlier in move_over::saved(document) {
        if !earlier.running.is_empty() && is_offline_remote(&earlier.name) {
            all.retain(|node| node.name != earlier.name);
            all.push(earlier);
        }
    }
    for remote in state.nodes.iter().filter(|node| !node.kind.is_cluster_node()) {
        let is_in_doubt = remote.unclean || client::move_over::is_absent(document, remote);
        let is_listed = all.iter().any(|node| node.name == remote.name && !node.running.is_empty());
        if is_in_doubt && !is_listed {
            all.retain(|node| node.name != remote.name);
            all.push(SavedNode {
                id: remote.name.clone(),
                name: remote.name.clone(),
                attributes: Vec::new(),
                running: vec![UNKNOWN_RESOURCES.to_owned()],
            });
        }
    }
    all
}

/// Turns maintenance mode on and saves the transient attributes in the configuration.
pub(super) fn save(phase: Phase) -> Result<(), MoveError> {
    progress("Turning maintenance mode on ...");
    set_maintenance(true)?;
    save_attributes(phase).map_err(|error| MoveError::NotSaved(Box::new(error)))
}

fn save_attributes(phase: Phase) -> Result<(), MoveError> {
    wait_until_idle()?;
    let document = query()?;
    let nodes = nodes_to_save(&document, phase);
    let tickets = super::tickets::to_save(&document, is_systole());
    let mark = Mark { phase, time: jiff::Timestamp::now().as_second() };
    set_mark(mark, &nodes, &tickets)?;
    let file = client::hosts::paths().cib_dir().join("cib.xml");
    wait_for("the writing of cib.xml", || {
        Ok(client::cib_source::read(&file).is_ok_and(|stored| Mark::of(&stored) == Some(mark)))
    })?;
    let counts: Vec<String> =
        nodes.iter().map(|node| format!("{} of {}", node.attributes.len(), node.name)).collect();
    progress(&format!("Saved the transient attributes: {}", counts.join(", ")));
    for line in tickets.iter().filter_map(super::tickets::describe) {
        progress(&line);
    }
    Ok(())
}

/// Reads this host's corosync.conf.
pub(super) fn read_conf() -> Result<Conf, MoveError> {
    let path = client::hosts::paths().corosync_conf();
    let name = path.display().to_string();
    let bytes = std::fs::read(&path).map_err(|error| {
        if error.kind() == std::io::ErrorKind::NotFound {
            MoveError::NoClusterNode(name.clone())
        } else {
            MoveError::Conf(format!("cannot read {name}: {error}"))
        }
    })?;
    corosync_conf::load(bytes, &name)
        .map_err(|error| MoveError::Conf(format!("Systole cannot use this file: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_move_back_keeps_the_resources_of_a_remote_node_that_has_not_connected() {
        let arrived = include_str!("recorded/remote_moved_back.xml")
            .replace("leaving 1798879510", "arrived 1798879510")
            .replace(
                "uname=&quot;ser3&quot;/&gt;",
                "uname=&quot;ser3&quot;&gt;&lt;running id=&quot;only&quot;/&gt;&lt;/node&gt;",
            );
        let document = cib::parse(&arrived).unwrap();
        let on_remote = |phase: Phase| -> Vec<String> {
            let all = nodes_to_save(&document, phase).into_iter();
            all.filter(|node| node.name == "ser3").flat_map(|node| node.running).collect()
        };
        assert_eq!(on_remote(Phase::Leaving), ["only"]);
        assert!(on_remote(Phase::Prepared).is_empty());
    }

    #[test]
    fn a_move_back_does_not_record_a_remote_node_with_unknown_resources_as_stopped() {
        use super::super::remote_nodes::{busy_warnings, stopped_states};
        const RECORDED: &str = include_str!("recorded/remote_moved_back.xml");
        let offline = "<node_state id='ser3' uname='ser3' remote_node='true' in_ccm='false'/>";
        // The time 0 marks an unprepared move, and a node without a state is unclean.
        for (mark, state, may_run) in
            [("arrived 0", offline, true), ("arrived 7", "", true), ("arrived 7", offline, false)]
        {
            let before = RECORDED
                .replace("leaving 1798879510", mark)
                .replace("</status>", &format!("{state}</status>"));
            let nodes = nodes_to_save(&cib::parse(&before).unwrap(), Phase::Leaving);
            let mut after = cib::parse(RECORDED).unwrap();
            let set = after.at_mut(&["configuration", "crm_config", "cluster_property_set"]);
            let mut pairs = set.unwrap().children_mut();
            let saved = pairs.find(|pair| pair.get("name") == Some(move_over::SAVED)).unwrap();
            saved.set("value", move_over::encode(&nodes, &[]));
            drop(pairs);
            assert_eq!(stopped_states(&after).is_empty(), may_run, "{mark} {state}");
            let is_named = busy_warnings(&after).iter().any(|line| line.contains("ser3"));
            assert_eq!(is_named, may_run, "{mark} {state}");
        }
    }
}
