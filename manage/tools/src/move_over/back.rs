//! `systole move-back`: migrates a running cluster back to Pacemaker.

use cib::Element;
use cib::move_over::{self, Mark, Phase, SavedNode};
use client::agent_files;

use super::error::MoveError;
use super::finding::{Finding, Report};
use super::output::{print_line, progress};
use super::{cluster, configuration, device, lockspaces};

/// Returns the instructions that follow `move-back prepare`.
pub(super) fn next_steps(conf: &corosync_conf::Conf) -> String {
    let (package, unit) = match conf.quorum.device {
        Some(_) => (" and corosync-qdevice, with it,", " corosync-qdevice"),
        None => (", with", ""),
    };
    format!("\
The cluster is ready. Its resources keep running, but are not monitored until the last step.
  1. On one node:   cp /usr/sbin/systole /root/ && pcs cluster stop --all
  2. On all nodes:  install the old packages{package} corosync and pacemaker masked meanwhile (see moving.md)
  3. On all nodes:  systemctl enable --now corosync{unit} pacemaker pcsd
  4. On that node:  /root/systole move-back finish")
}

/// Runs `systole move-back prepare`.
pub(super) fn prepare(force: bool) -> Result<(), MoveError> {
    if !cluster::is_systole() {
        return Err(MoveError::SystoleIsDown);
    }
    let document = cluster::query()?;
    let mut findings = configuration::unsettled(&document);
    findings.extend(only_in_systole(&document));
    findings.extend(super::remote_nodes::findings(&document, "pacemaker-remote"));
    findings.extend(super::remote_nodes::key_owner(&document));
    findings.extend(lockspaces::before_move_back(&document));
    super::output::accept(&Report { findings }, force)?;
    cluster::save(Phase::Leaving)?;
    for warning in super::remote_nodes::busy_warnings(&cluster::query()?) {
        progress(&warning);
    }
    print_line(&next_steps(&cluster::read_conf()?));
    Ok(())
}

/// Returns a problem for each agent or schema version in the CIB that Pacemaker may not support.
fn only_in_systole(document: &Element) -> Vec<Finding> {
    // Select the agents that exist only inside Systole. The `pacemaker` provider is exempt, because
    // Pacemaker's packages reinstall it.
    let is_ours = |agent: &pcs::agent::AgentName| {
        agent.standard == "ocf"
            && agent.provider.as_deref() != Some("pacemaker")
            && agent_files::is_built_in(agent)
            && agent_files::program(agent).is_none()
    };
    let agents =
        super::configuration::agents(document).into_iter().filter(|(agent, _)| is_ours(agent));
    let mut all: Vec<Finding> = agents
        .map(|(agent, id)| {
            let text = format!("the agent {agent} of {id} is built into Systole and is not installed as a file");
            Finding::blocker(text, "install it (resource-agents has those of the provider heartbeat), or replace the resource")
        })
        .collect();
    for name in pengine::arbitrators(document) {
        let text = format!("{name} is an arbitrator, and Pacemaker would run resources on it");
        all.push(Finding::blocker(text, format!("run 'pcs cluster node remove {name}'")));
    }
    let value = |name| document.get(name).unwrap_or("none");
    let (features, schema) = (value("crm_feature_set"), value("validate-with"));
    if is_of_pacemaker_3(features) || schema.starts_with("pacemaker-4") {
        let text = format!(
            "Pacemaker 2 refuses this configuration (feature set {features}, schema {schema})"
        );
        all.push(Finding::blocker(
            text,
            "for Pacemaker 3 add --force; for an older one see 'With a stop' in moving.md",
        ));
    }
    all
}

/// Returns `true` for feature set 3.20 and later.
fn is_of_pacemaker_3(feature_set: &str) -> bool {
    let numbers: Vec<u32> =
        feature_set.split('.').map_while(|number| number.parse().ok()).collect();
    numbers.as_slice() >= [3, 20].as_slice()
}

/// Runs `systole move-back finish`.
pub(super) fn finish(force: bool) -> Result<(), MoveError> {
    if cluster::is_systole() {
        return Err(MoveError::PacemakerIsDown);
    }
    progress("Waiting until Pacemaker has found all nodes and resources ...");
    // Wait for Pacemaker, which does not respond immediately after systemd starts it. Ignore a
    // timeout, because the next query reports the error.
    let _answers = cluster::wait_for("Pacemaker to start", || Ok(cluster::query().is_ok()));
    let mark = Mark::of(&cluster::query()?)
        .filter(|mark| mark.phase == Phase::Leaving)
        .ok_or(MoveError::NotPrepared)?;
    let is_complete = || Ok(have_all_joined(&cluster::query()?));
    match cluster::wait_for("all nodes to start", is_complete) {
        Err(MoveError::Timeout(_)) if force => {}
        result => result?,
    }
    cluster::wait_until_idle()?;
    restore_attributes()?;
    restore_tickets()?;
    restore_stopped_remote_nodes()?;
    cluster::wait_until_idle()?;
    let objections = client::move_over::objections(&cluster::query()?);
    if !objections.is_empty() && !force {
        return Err(MoveError::Refused(client::move_over::refusal(
            &objections,
            "systole move-back finish --force",
        )));
    }
    cluster::set_maintenance(false)?;
    // Record in a cluster property that the move back is complete. A later Systole installation
    // then knows that its own stored configuration is outdated.
    cluster::set_mark(Mark { phase: Phase::Left, ..mark }, &[], &[])?;
    cluster::output(
        "crm_attribute",
        &["--type=crm_config", "--delete", "--name", move_over::SAVED],
        None,
    )?;
    cluster::read_conf()
        .ok()
        .as_ref()
        .and_then(device::missing_client)
        .into_iter()
        .for_each(progress);
    print_line("Pacemaker manages the cluster again.");
    Ok(())
}

/// Returns `true` if all cluster nodes are online. Remote nodes do not connect in maintenance mode.
fn have_all_joined(document: &Element) -> bool {
    let mut nodes = client::move_over::state(document).nodes.into_iter();
    nodes.all(|node| !node.kind.is_cluster_node() || (node.online && !node.pending))
}

/// Tells Pacemaker which remote nodes were stopped in order.
fn restore_stopped_remote_nodes() -> Result<(), MoveError> {
    for state in super::remote_nodes::stopped_states(&cluster::query()?) {
        let arguments = ["--modify", "--allow-create", "--scope=status", "--xml-pipe"];
        cluster::output("cibadmin", &arguments, Some(&state.to_xml()))?;
    }
    Ok(())
}

/// Recreates the saved tickets in Pacemaker, unless all nodes that ran resources have rebooted.
fn restore_tickets() -> Result<(), MoveError> {
    let document = cluster::query()?;
    let (saved, present) = (move_over::saved(&document), cluster::nodes(&document));
    let has_kept_running = saved
        .iter()
        .filter(|before| !before.running.is_empty())
        .any(|before| present.iter().any(|now| now.id == before.id && !has_rebooted(before, now)));
    let now = jiff::Timestamp::now().as_second();
    for edit in move_over::saved_tickets(&document) {
        if cib::tickets::find(&document, &edit.ticket).is_some() {
            continue;
        }
        if edit.grants() && (!has_kept_running || super::tickets::has_expired(&edit, now)) {
            progress(&format!(
                "Warning: ticket {} is not restored, because another site may have it by now",
                edit.ticket
            ));
            continue;
        }
        let state =
            Element::new("tickets").with_child(cib::tickets::element(&edit.ticket, &edit.set));
        let arguments = ["--modify", "--allow-create", "--scope=status", "--xml-pipe"];
        cluster::output("cibadmin", &arguments, Some(&state.to_xml()))?;
        progress(&format!("Ticket restored: {}", edit.ticket));
    }
    Ok(())
}

fn restore_attributes() -> Result<(), MoveError> {
    let lost = || {
        cluster::query().map(|document| {
            lost_attributes(&move_over::saved(&document), &cluster::nodes(&document))
        })
    };
    let document = cluster::query()?;
    let (saved, present) = (move_over::saved(&document), cluster::nodes(&document));
    for now in present
        .iter()
        .filter(|now| saved.iter().any(|before| before.id == now.id && has_rebooted(before, now)))
    {
        progress(&format!(
            "Warning: {} no longer runs its resources, so its attributes are not restored",
            now.name
        ));
    }
    let attributes = lost_attributes(&saved, &present);
    for [node, name, value] in &attributes {
        let arguments =
            [format!("--node={node}"), format!("--name={name}"), format!("--update={value}")];
        cluster::output("attrd_updater", &arguments.each_ref().map(String::as_str), None)?;
    }
    cluster::wait_for("the writing of the attributes", || Ok(lost()?.is_empty()))?;
    progress(&format!("Transient attributes restored: {}", attributes.len()));
    Ok(())
}

/// Returns `true` if a node runs none of its former resources, which indicates a reboot.
///
/// Restoring such a node's promotion scores would favor outdated data.
fn has_rebooted(before: &SavedNode, now: &SavedNode) -> bool {
    !before.running.is_empty() && !before.running.iter().any(|id| now.running.contains(id))
}

/// Returns the node, name and value of each transient attribute that was saved before the move to
/// Pacemaker and that no probe has set again.
fn lost_attributes(saved: &[SavedNode], present: &[SavedNode]) -> Vec<[String; 3]> {
    let mut lost = Vec::new();
    for before in saved {
        let Some(now) = present.iter().find(|now| now.id == before.id) else { continue };
        if has_rebooted(before, now) {
            continue;
        }
        let missing = before
            .attributes
            .iter()
            .filter(|(name, _)| now.attributes.iter().all(|(known, _)| known != name));
        lost.extend(missing.map(|(name, value)| [now.name.clone(), name.clone(), value.clone()]));
    }
    lost
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(attributes: &[(&str, &str)], running: &[&str]) -> [SavedNode; 1] {
        [SavedNode {
            id: "1".to_owned(),
            name: "a".to_owned(),
            attributes: attributes
                .iter()
                .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
                .collect(),
            running: running.iter().map(|id| (*id).to_owned()).collect(),
        }]
    }

    #[test]
    fn the_move_back_waits_for_cluster_nodes_but_not_for_a_remote_node() {
        let recorded = include_str!("recorded/remote_moved_back.xml");
        assert!(have_all_joined(&cib::parse(recorded).unwrap()));
        let joining = recorded.replacen("join=\"member\"", "join=\"pending\"", 1);
        assert!(!have_all_joined(&cib::parse(&joining).unwrap()));
    }

    #[test]
    fn feature_sets_are_compared_as_numbers() {
        assert_eq!(
            ["3.7.1", "3.16.1", "3.20.5", "4.0"].map(is_of_pacemaker_3),
            [false, false, true, true]
        );
    }

    #[test]
    fn attributes_set_by_a_probe_are_kept_and_a_rebooted_node_gets_none() {
        let saved = node(&[("master-db", "10"), ("link", "up")], &["db", "power"]);
        assert_eq!(
            lost_attributes(&saved, &node(&[("master-db", "5")], &["db"])),
            [["a", "link", "up"]]
        );
        assert!(lost_attributes(&saved, &node(&[], &[])).is_empty());
        assert!(lost_attributes(&saved, &[]).is_empty());
    }
}
