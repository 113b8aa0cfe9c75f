//! The abilities that a drill can prove, each with its last proof.

use std::collections::BTreeSet;

use cib::Element;
use model::feature::{self, Feature};
use pengine::status::{NodeKind, Status};
use schemars::JsonSchema;
use serde::Serialize;
use status::fence_forecast::{FenceFacts, Forecasts};
use status::live::LiveInfo;
use status::procedure::{Ledger, Proved};
use status::time::Time;
use stonithd::core::Method;

use super::ProcedureError;
use crate::status::ClusterState;
use crate::{Error, Result, Session};

/// An ability of the cluster that a drill can prove.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Ability {
    /// The fencing of a node takes it down, and no other node.
    Fencing,
    /// A service starts on each node that may run it.
    Failover,
}

impl Ability {
    pub fn name(self) -> &'static str {
        match self {
            Self::Fencing => "fencing",
            Self::Failover => "failover",
        }
    }
}

/// The validity of a proof, from the weakest to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ProofState {
    /// No drill has proved the ability, or a later drill has failed at it.
    Unproved,
    /// The configuration on which the ability depends has changed since the proof.
    Outdated,
    /// The proof holds for the present configuration.
    Current,
}

/// The last proof of the fencing of a node, or of the failover of a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ProofStatus {
    pub ability: Ability,
    /// The name of the node, or the ID of the service.
    pub name: String,
    pub state: ProofState,
    /// The time of the proof, or null if there is none.
    pub time: Option<Time>,
}

impl Session {
    /// Like [`Self::procedures`], but fails without a request if the cluster of `info` cannot keep a
    /// record. `info` is `None` for a CIB file.
    pub fn supported_procedures(&mut self, info: Option<&LiveInfo>) -> Result<Ledger> {
        require_support(info.ok_or(Error::NeedsCluster)?)?;
        self.procedures()
    }

    /// Lists the proofs that `is_wanted` selects by their ability and name: first the nodes, then
    /// the services.
    pub fn proofs(
        &mut self,
        state: &ClusterState,
        ledger: &Ledger,
        is_wanted: impl Fn(Ability, &str) -> bool,
    ) -> Result<Vec<ProofStatus>> {
        let status = &state.snapshot.status;
        Ok(match state.is_whole {
            true => list(ledger, &state.cib, status, is_wanted),
            false => list(ledger, &crate::plan::upgrade(self.configuration()?)?, status, is_wanted),
        })
    }
}

/// Fails unless all nodes know drills and rolling restarts.
pub(super) fn require_support(info: &LiveInfo) -> Result<(), ProcedureError> {
    let feature = Feature::Procedures;
    let older = || feature::Refusal::Older { feature, nodes: vec![info.local_node.clone()] };
    let required = info.levels().map_or_else(|| Err(older()), |levels| levels.require(feature));
    required.map_err(ProcedureError::Unsupported)
}

/// Like [`Session::proofs`]. `cib` must have the whole configuration.
pub(crate) fn list(
    ledger: &Ledger,
    cib: &Element,
    status: &Status,
    is_wanted: impl Fn(Ability, &str) -> bool,
) -> Vec<ProofStatus> {
    let nodes = fenceable_nodes(cib, status).into_iter().map(|name| (Ability::Fencing, name));
    let services = services(ledger, status).into_iter().map(|id| (Ability::Failover, id));
    let describe = |(ability, name): (Ability, String)| {
        let proof = ledger.proof(&match ability {
            Ability::Fencing => Proved::Fencing(name.clone()),
            Ability::Failover => Proved::Failover(name.clone()),
        });
        let state = match proof {
            None => ProofState::Unproved,
            Some(proof) if proof.is_outdated(cib) => ProofState::Outdated,
            Some(_) => ProofState::Current,
        };
        ProofStatus { ability, name, state, time: proof.map(|proof| proof.time) }
    };
    nodes
        .chain(services)
        .filter(|(ability, name)| is_wanted(*ability, name))
        .map(describe)
        .collect()
}

/// Returns the nodes that a drill fences: all cluster nodes, or none if it would refuse one.
fn fenceable_nodes(cib: &Element, status: &Status) -> Vec<String> {
    let members = status.nodes.iter().filter(|node| node.kind == NodeKind::Member);
    let members: Vec<String> = members.map(|node| node.name.clone()).collect();
    if !status.fencing || !pcs::resource::config::can_fence(cib) || members.len() < 2 {
        return Vec::new();
    }
    let facts = FenceFacts::default();
    let forecasts = Forecasts::new(cib, status, &facts);
    let unfences =
        |id: &String| forecasts.devices().iter().any(|one| one.id == *id && one.unfences);
    let is_only_cut_off = |node: &String| match forecasts.method(node, &members, true) {
        Method::Devices(ids) => ids.iter().all(unfences),
        Method::Watchdog | Method::Impossible(_) => false,
    };
    if members.iter().any(is_only_cut_off) { Vec::new() } else { members }
}

/// Returns the services that a drill can move. A service also stays in the list while it does not
/// run, if it has a proof or an active drill is about to prove it.
fn services(ledger: &Ledger, status: &Status) -> Vec<String> {
    if status.nodes.iter().filter(|node| node.kind != NodeKind::Arbitrator).count() < 2 {
        return Vec::new();
    }
    let steps =
        ledger.runs.iter().filter(|run| run.state.is_active()).flat_map(|run| &run.plan.steps);
    let subjects =
        steps.flat_map(|step| &step.proves).chain(ledger.proofs.iter().map(|one| &one.subject));
    let known: BTreeSet<&Proved> = subjects.collect();
    let is_listed = |(id, is_movable): &(String, bool)| {
        *is_movable || known.contains(&Proved::Failover(id.clone()))
    };
    procedure::movability(status).filter(is_listed).map(|(id, _)| id).collect()
}

#[cfg(test)]
mod tests {
    use status::procedure::Proof;

    use super::*;

    /// `web` runs on n1, and `idle` does not run.
    const CIB: &str = r#"<cib have-quorum="1"><configuration><crm_config/>
        <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
        <primitive id="power" class="stonith" type="fence_x"/>
        <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
        <primitive id="idle" class="ocf" provider="heartbeat" type="Other"/></resources>
        <constraints/></configuration><status>
        <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
        <lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
        <lrm_rsc_op id="web_last_0" operation="start" interval="0" call-id="2" rc-code="0" op-status="0"/>
        </lrm_resource></lrm_resources></lrm></node_state>
        <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
        </status></cib>"#;

    /// Lists the proofs in `text`, after `proved` were proved in `CIB`.
    fn states(text: &str, proved: &[Proved]) -> Vec<String> {
        let [before, cib] = [CIB, text].map(|text| cib::parse(text).unwrap());
        let time = Time::from_unix_secs(9);
        let proof =
            |one: &Proved| Proof { subject: one.clone(), time, digest: one.digest(&before) };
        let ledger = Ledger { proofs: proved.iter().map(proof).collect(), ..Ledger::default() };
        let status = pengine::status::read(&cib, model::WallTime(0), &pengine::Options::default());
        let all = list(&ledger, &cib, &status, |_, _| true);
        assert!(
            all.iter().all(|one| one.time == (one.state != ProofState::Unproved).then_some(time))
        );
        all.iter().map(|one| format!("{} {:?}", one.name, one.state)).collect()
    }

    #[test]
    fn a_proof_is_current_until_its_configuration_changes() {
        assert_eq!(states(CIB, &[]), ["n1 Unproved", "n2 Unproved", "web Unproved"]);
        let proved = [Proved::Fencing("n2".into()), Proved::Failover("web".into())];
        assert_eq!(states(CIB, &proved), ["n1 Unproved", "n2 Current", "web Current"]);
        let changed = CIB.replace("fence_x", "fence_y");
        assert_eq!(states(&changed, &proved), ["n1 Unproved", "n2 Outdated", "web Current"]);
    }

    #[test]
    fn a_stopped_service_keeps_its_proof_and_a_deleted_one_does_not() {
        let proved = ["idle", "gone"].map(|id| Proved::Failover(id.into()));
        let mut services = states(CIB, &proved).split_off(2);
        services.sort();
        assert_eq!(services, ["idle Current", "web Unproved"]);
    }

    #[test]
    fn no_node_is_listed_if_a_drill_cannot_fence() {
        let disabled = r#"<crm_config><cluster_property_set id="o">
            <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>"#;
        let storage = r#"type="fence_x"><meta_attributes id="m">
            <nvpair id="u" name="provides" value="unfencing"/></meta_attributes></primitive>"#;
        for (old, new) in [
            ("<crm_config/>", disabled),
            (r#"type="fence_x"/>"#, storage),
            (r#"<primitive id="power" class="stonith" type="fence_x"/>"#, ""),
        ] {
            assert_eq!(states(&CIB.replace(old, new), &[]), ["web Unproved"], "{new}");
        }
    }

    #[test]
    fn a_daemon_without_feature_levels_is_not_asked() {
        let refusal = require_support(&LiveInfo::default());
        assert!(matches!(refusal, Err(ProcedureError::Unsupported(_))), "{refusal:?}");
    }
}
