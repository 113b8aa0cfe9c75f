//! Distributes decisions, which are standby and maintenance changes made without quorum, and writes
//! them to the CIB later. See [`super::decisions`].
//!
//! A decision is not an entry of the replicated log. It belongs to one version of the
//! configuration, and the next DC writes it only on that version, so it never overrides a newer
//! change.

use std::sync::Arc;

use cib::Element;
use crmd::core::Now;
use crmd::core::interface::Duty;
use model::{ExitCode, NodeId};
use status::problem::{ProblemKind, Text};
use status::text;

use super::controller_updates;
use super::decisions::{
    self, CLUSTER_PROPERTY, Decision, Decisions, NODE_ATTRIBUTES, Subject, base_of,
};
use super::interface::Output;
use super::message::{Outcome, PeerMessage, Requester};
use super::node_core::NodeCore;
use super::take_over;
use super::work::StoreOperation;

impl NodeCore {
    /// Loads the standby and maintenance changes that were made without quorum and saved by an
    /// earlier run of the daemon.
    pub(super) fn load_decisions(&mut self) {
        self.unwritten.decisions = Decisions::read(&std::mem::take(&mut self.settings.decisions));
    }

    /// Handles an operator's standby or maintenance request in a partition without quorum. Runs on
    /// the node that stands in for the DC there.
    pub(super) fn decide_without_quorum(
        &mut self,
        now: Now,
        requester: Requester,
        wanted: Vec<(Subject, Option<String>)>,
        out: &mut Vec<Output>,
    ) {
        if self.duty() != Duty::Coordinator {
            let text = "the cluster has quorum and can store this change; repeat the command without --force";
            return self.respond(requester, Outcome::refused(ExitCode::TempFail, text), out);
        }
        let names: Vec<&str> = self.settings.nodelist.values().map(|name| name.as_str()).collect();
        let is_possible = |subject: &Subject| match &subject.node {
            None => subject.name == CLUSTER_PROPERTY,
            Some(node) => {
                NODE_ATTRIBUTES.contains(&subject.name.as_str()) && names.contains(&node.as_str())
            }
        };
        if let Some((subject, _)) = wanted.iter().find(|(subject, _)| !is_possible(subject)) {
            let text = format!(
                "{} of {} cannot be decided without a quorum",
                subject.name,
                subject.node.as_deref().unwrap_or("the cluster")
            );
            return self.respond(requester, Outcome::refused(ExitCode::Usage, text), out);
        }
        let ends_maintenance = |(subject, value): &(Subject, Option<String>)| {
            subject.node.is_none() && !value.as_deref().is_some_and(model::is_true)
        };
        let has_offer = |node: &NodeId| {
            !self.offers.is_refused(*node) && self.offer_of(*node).flatten().is_some()
        };
        // The import would take this decision, and so end a move without the check of its plan.
        if wanted.iter().any(ends_maintenance)
            && take_over::awaits_import(self.store.committed())
            && self.view.members.keys().any(has_offer)
        {
            let text = "maintenance mode cannot end before the cluster has loaded its \
                        configuration; see 'pcs status'";
            return self.respond(requester, Outcome::refused(ExitCode::Quorum, text), out);
        }
        let (base, at) =
            (base_of(self.store.committed()), self.unwritten.decisions.time_after(now.wall.0));
        let decision = |(subject, value)| Decision { subject, value, base, at, repair: None };
        let decisions: Vec<Decision> = wanted.into_iter().map(decision).collect();
        let outcome = self.share_decisions(now, decisions, out);
        self.respond(requester, outcome, out);
    }

    /// Applies new decisions on all members, and returns the response for the operator.
    pub(super) fn share_decisions(
        &mut self,
        now: Now,
        decisions: Vec<Decision>,
        out: &mut Vec<Output>,
    ) -> Outcome {
        self.merge_decisions(now, decisions, out);
        for node in self.others() {
            self.send_decisions(node, out);
        }
        let here: Vec<String> =
            self.view.members.keys().map(|member| self.name_of(*member)).collect();
        let (missing, awaited) =
            if self.view.quorate { ("DC", "a DC") } else { ("quorum", "quorum") };
        let message = format!(
            "There is no {missing}: the change applies to these nodes only ({}). It is written when there is {awaited}, \
             unless the configuration was changed elsewhere",
            here.join(", ")
        );
        Outcome { message, ..Outcome::done() }
    }

    /// Sends another node the standby and maintenance changes that were made without quorum and are
    /// not in the CIB yet.
    pub(super) fn send_decisions(&self, to: NodeId, out: &mut Vec<Output>) {
        let decisions = &self.unwritten.decisions;
        if !decisions.is_empty() {
            self.send(to, PeerMessage::Decisions(decisions.list()), out);
        }
    }

    /// Merges standby and maintenance changes that this or another node made without quorum, and
    /// saves and applies the new ones.
    pub(super) fn merge_decisions(
        &mut self,
        now: Now,
        decisions: Vec<Decision>,
        out: &mut Vec<Output>,
    ) {
        let base = base_of(self.store.committed());
        // If the CIB is writable, accept only changes made on its current version. A returning node
        // may still have changes that were written or superseded long ago.
        let counts = |one: &Decision| one.base == base || !self.can_write();
        if !self.unwritten.decisions.merge(decisions.into_iter().filter(counts).collect()) {
            return;
        }
        out.push(Output::KeepDecisions(self.unwritten.decisions.text()));
        self.update_controller_config(now);
    }

    /// Saves the changes made without quorum again, so that a response in this step waits for the
    /// disk. The coordinator sends a change before its response.
    pub(super) fn save_decisions_again(&self, out: &mut Vec<Output>) {
        if !self.unwritten.decisions.is_empty() && !self.can_write() {
            out.push(Output::KeepDecisions(self.unwritten.decisions.text()));
        }
    }

    /// Returns `true` if the partition has quorum and a leader, so that the configuration is
    /// writable.
    fn can_write(&self) -> bool {
        self.view.quorate && self.log.leadership().leader.is_some()
    }

    /// Discards the changes made without quorum that are based on another version of the
    /// configuration. Warns about those that never reached the CIB.
    pub(super) fn expire_decisions(&mut self, now: Now, out: &mut Vec<Output>) {
        let committed = Arc::clone(self.store.committed());
        if self.unwritten.decisions.is_empty()
            || !self.can_write()
            || controller_updates::is_untouched(&committed)
        {
            return;
        }
        let before = self.unwritten.decisions.clone();
        for decision in self.unwritten.decisions.remove_expired(&committed) {
            let message = text!(
                "{decision} was decided without quorum and does not hold any more, because the \
                 configuration was changed elsewhere; repeat the change if you still need it",
                decision = Text::quote(decision)
            );
            self.warn(now, ProblemKind::ChangeWithoutQuorum, message, out);
        }
        if self.unwritten.decisions != before {
            out.push(Output::KeepDecisions(self.unwritten.decisions.text()));
        }
    }

    /// If this node is the DC, writes the standby and maintenance changes made without quorum to
    /// the CIB.
    pub(super) fn write_decisions(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.duty() == Duty::Dc && self.unwritten.take_write_due(now.monotonic) {
            self.with_store(now, StoreOperation::Decisions, out);
        }
    }

    /// Sends the configuration to the fencer and the controller, with the decisions applied.
    pub(super) fn update_controller_config(&mut self, now: Now) {
        let restored = self.restored_configuration();
        self.unwritten.overlay(self.store.committed(), restored);
        let mut config = self.configuration();
        if self.leaving.is_alone() {
            // The other nodes only seem lost, so this one must fence neither them nor itself.
            let policy = Subject { node: None, name: "no-quorum-policy".to_owned() };
            decisions::write(Arc::make_mut(&mut config), &policy, Some("stop"));
        }
        self.notify_fencer(now, stonithd::core::Event::Config(Arc::clone(&config)));
        if self.has_unwritten_seed() {
            // The controller must start nothing from the seed yet. It also has to miss its own
            // entries, because its request for them writes the seed to the log.
            config = Arc::clone(self.store.committed());
            self.unwritten.decisions.overlay(Arc::make_mut(&mut config));
        }
        self.notify_controller(now, crmd::core::Event::Config(config));
    }

    /// Returns `true` if no DC has written the configuration from `pcs config restore` yet.
    pub(super) fn has_unwritten_seed(&self) -> bool {
        self.settings.seed.is_some() && controller_updates::is_untouched(self.store.committed())
    }

    /// Returns the CIB with the configuration from `pcs config restore`, until a DC has written it.
    pub(super) fn restored_configuration(&self) -> Option<Element> {
        let seed = self.settings.seed.as_ref().filter(|_| self.has_unwritten_seed())?;
        let mut document = Element::clone(self.store.committed());
        controller_updates::restore(&mut document, seed);
        Some(document)
    }

    /// Returns the effective configuration, including a restored one that is not written yet and the
    /// standby and maintenance changes made without quorum.
    pub fn configuration(&self) -> Arc<Element> {
        Arc::clone(self.unwritten.document().unwrap_or_else(|| self.store.committed()))
    }
}

#[cfg(test)]
mod tests {
    use model::{ExitCode, NodeId};
    use status::problem::ProblemKind;

    use crate::core::decisions::Subject;
    use crate::core::message::{Action, FenceParams};
    use crate::core::testing::{Cluster, FENCED};

    const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

    #[test]
    fn a_decision_before_the_first_dc_keeps_the_restored_configuration() {
        let mut seed = crate::core::store::empty_document();
        let resource = r#"<primitive id="a" class="ocf" provider="sim" type="Thing"/>"#;
        let resources = seed.child_or_insert("configuration").child_or_insert("resources");
        resources.push(cib::parse(resource).unwrap());
        let mut cluster = Cluster::switched_off(3);
        for node in NODES {
            cluster.start(node, true);
            cluster.host(node).core.as_mut().unwrap().settings.seed = Some(seed.clone().into());
        }
        cluster.view(&NODES, false);
        cluster.run(3_000);
        let subject = Subject { node: None, name: "maintenance-mode".to_owned() };
        let id = cluster.act(NODES[0], Action::Decide(vec![(subject, Some("true".to_owned()))]));
        cluster.run(1_000);
        assert_eq!(cluster.code(id), Some(ExitCode::Ok));
        cluster.view(&NODES, true);
        cluster.run(5_000);
        let document = cluster.core(NODES[0]).store().committed();
        assert!(document.find_id("a").is_some());
        assert!(document.find_id("cib-bootstrap-options-maintenance-mode").is_some());
    }

    #[test]
    fn a_node_that_starts_alone_fences_with_the_restored_device() {
        let mut seed = crate::core::store::empty_document();
        let device = r#"<primitive id="device" class="stonith" type="fence_story"/>"#;
        let resources = seed.child_or_insert("configuration").child_or_insert("resources");
        resources.push(cib::parse(device).unwrap());
        let (mut cluster, alone) = (Cluster::switched_off(2), NODES[0]);
        cluster.host(alone).seed = Some(seed.into());
        cluster.start(alone, true);
        cluster.view(&[alone], false);
        cluster.run(3_000);
        let core = cluster.core(alone);
        assert!(core.has_unwritten_seed() && core.document().find_id("device").is_some());
        let waits = core.waits(cluster.clocks());
        assert!(waits.iter().all(|wait| wait.problem.kind != ProblemKind::NoFenceDevice));
        let params = FenceParams {
            target: "n2".to_owned(),
            action: stonithd::core::Action::Off,
            timeout_ms: 0,
            delay_ms: None,
            tolerance_ms: 0,
        };
        let id = cluster.act(alone, Action::Fence(params));
        cluster.run(5_000);
        assert_eq!(cluster.code(id), Some(ExitCode::Ok));
        assert_eq!(cluster.fenced, ["off n2"]);
    }

    #[test]
    fn a_restored_configuration_without_a_fence_device_is_reported() {
        let (mut cluster, alone) = (Cluster::switched_off(2), NODES[0]);
        cluster.host(alone).seed = Some(crate::core::store::empty_document().into());
        cluster.start(alone, true);
        cluster.view(&[alone], false);
        cluster.run(3_000);
        let core = cluster.core(alone);
        assert!(core.has_unwritten_seed());
        let waits = core.waits(cluster.clocks());
        assert!(waits.iter().any(|wait| wait.problem.kind == ProblemKind::NoFenceDevice));
    }

    fn standby(node: &str, value: Option<&str>) -> Action {
        let subject = Subject { node: Some(node.to_owned()), name: "standby".to_owned() };
        Action::Decide(vec![(subject, value.map(str::to_owned))])
    }

    fn is_standby(cluster: &Cluster, seen_by: NodeId, node: NodeId) -> bool {
        let document = cluster.core(seen_by).configuration();
        let node = document.find_id(&node.to_string()).unwrap();
        node.descendants().any(|pair| pair.get("value") == Some("on"))
    }

    /// Returns a three-node cluster with `no-quorum-policy=freeze`, its isolated node and the other
    /// two nodes.
    fn cut_off() -> (Cluster, NodeId, [NodeId; 2]) {
        let freeze = [FENCED, &[("no-quorum-policy", "freeze")]].concat();
        let mut cluster = Cluster::with(3, &freeze, &["a"]);
        cluster.devices_work = false;
        let alone = cluster.active_nodes("a")[0];
        let others: Vec<NodeId> = NODES.into_iter().filter(|node| *node != alone).collect();
        cluster.view(&[alone], false);
        cluster.view(&others, true);
        cluster.run(3_000);
        assert_eq!(cluster.active_nodes("a"), [alone]);
        (cluster, alone, [others[0], others[1]])
    }

    #[test]
    fn a_decision_without_quorum_holds_where_it_was_made_and_is_written_later() {
        let (mut cluster, alone, others) = cut_off();
        let name = format!("n{alone}");
        let refused = cluster.act(others[0], standby(&name, Some("on")));
        cluster.run(100);
        assert_eq!(cluster.code(refused), Some(ExitCode::TempFail), "they can write it");
        let unknown = cluster.act(alone, standby("n9", Some("on")));
        assert_eq!(cluster.code(unknown), Some(ExitCode::Usage));
        let decided = cluster.act(alone, standby(&name, Some("on")));
        cluster.run(1_000);
        assert_eq!(cluster.code(decided), Some(ExitCode::Ok));
        assert!(cluster.active_nodes("a").is_empty(), "it was to be in standby");
        assert!(!is_standby(&cluster, others[0], alone));
        // The standby setting made without quorum survives a restart of the node daemon.
        cluster.kill_daemon(alone);
        cluster.start(alone, false);
        cluster.view(&[alone], false);
        cluster.run(1_000);
        assert!(is_standby(&cluster, alone, alone));
        assert_eq!(cluster.core(alone).unwritten_decisions().len(), 1);
        cluster.view(&NODES, true);
        cluster.run(5_000);
        for node in NODES {
            assert!(is_standby(&cluster, node, alone), "node {node}");
            assert!(cluster.core(node).unwritten_decisions().is_empty(), "node {node}");
        }
        assert!(others.contains(&cluster.active_nodes("a")[0]));
    }

    #[test]
    fn a_decision_that_changes_nothing_ends_with_the_first_quorum() {
        let (mut cluster, alone, _) = cut_off();
        cluster.act(alone, standby(&format!("n{alone}"), None));
        cluster.run(1_000);
        assert_eq!(cluster.core(alone).unwritten_decisions().len(), 1);
        cluster.view(&NODES, true);
        cluster.run(5_000);
        for node in NODES {
            assert!(cluster.core(node).unwritten_decisions().is_empty(), "node {node}");
        }
    }

    #[test]
    fn a_decision_without_quorum_does_not_override_a_concurrent_change() {
        let (mut cluster, alone, others) = cut_off();
        cluster.act(alone, standby(&format!("n{alone}"), Some("on")));
        let written =
            cluster.change(others[0], "<tags><tag id=\"t\"><obj_ref id=\"a\"/></tag></tags>");
        cluster.run(1_000);
        assert_eq!(cluster.code(written), Some(ExitCode::Ok));
        cluster.view(&NODES, true);
        cluster.run(5_000);
        for node in NODES {
            assert!(!is_standby(&cluster, node, alone), "node {node}");
            assert!(cluster.core(node).unwritten_decisions().is_empty(), "node {node}");
        }
        let is_warning =
            |text: &String| text.contains("was decided without quorum and does not hold");
        assert_eq!(cluster.host(alone).warnings.iter().filter(|text| is_warning(text)).count(), 1);
    }
}
