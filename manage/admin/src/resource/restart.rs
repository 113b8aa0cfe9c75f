//! Restarts a resource with a temporary change of the configuration.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use cib::Element;
use pcs::resource::Kind;
use pcs::resource::{self, enable};
use status::facts;

use super::leftover::Leftover;
use super::{ResourceError, target_roles};
use crate::progress::TemporaryChange;
use crate::{Progress, Result, Session};

#[derive(Clone, Debug)]
pub struct RestartRequest {
    pub resource: String,
    /// For a clone or a bundle, the only node whose instance is restarted.
    pub node: Option<String>,
    pub scope: RestartScope,
    pub timeout: RestartTimeout,
}

/// Selects what is restarted if the requested resource is inside a clone or a bundle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartScope {
    /// Restart the outermost clone or bundle, as `pcs` does.
    Outermost,
    /// Restart the clone only if it is the resource's direct parent, as `crm_resource` does. A
    /// member of a cloned group restarts without the members before it.
    Parent,
}

#[derive(Clone, Copy, Debug)]
pub enum RestartTimeout {
    /// The stop and the start may each take this long.
    PerStep(Duration),
    /// The stop and the start must both have finished by this time.
    Deadline(Instant),
}

impl RestartTimeout {
    fn remaining(self) -> Duration {
        match self {
            Self::PerStep(timeout) => timeout,
            Self::Deadline(deadline) => deadline.saturating_duration_since(Instant::now()),
        }
    }
}

/// The nodes on which each primitive is active.
type Instances = BTreeMap<String, Vec<String>>;

impl Session {
    /// Stops a resource and starts it again. Returns the id of the restarted resource, which
    /// depends on the [`RestartScope`].
    ///
    /// The change that causes the stop is undone, also after a timeout or an interrupt.
    pub fn restart_resource(&mut self, request: &RestartRequest) -> Result<String> {
        let (requested, node) = (&request.resource, request.node.as_ref());
        let cib = self.cib()?;
        let Some(element) = restart_unit(&cib, requested, request.scope) else {
            let similar = resource::near(&cib, requested);
            return Err(ResourceError::RestartUnknown { id: requested.clone(), similar }.into());
        };
        let id = element.id().unwrap_or(requested).to_owned();
        if id != *requested {
            self.warn(Progress::RestartingParent { parent: id.clone() });
        }
        if node.is_some() && !is_replicated(element) {
            return Err(ResourceError::NotReplicated { id }.into());
        }
        if !facts::active_nodes(&cib, &id).iter().any(|active| node.is_none_or(|n| n == active)) {
            return Err(ResourceError::NotActive { id, node: node.cloned() }.into());
        }
        match node {
            Some(node) => self.ban_temporarily(&id, node, request.timeout)?,
            None => self.disable_temporarily(&cib, &id, request.timeout)?,
        }
        if !self.is_dry_run()
            && let Some(primitive) = missing(instances(&cib, &id), &instances(&self.cib()?, &id))
        {
            return Err(ResourceError::NotRestarted { id, primitive }.into());
        }
        Ok(id)
    }

    fn disable_temporarily(&mut self, cib: &Element, id: &str, timeout: RestartTimeout) -> Result {
        let ids = [id.to_owned()];
        let _guard = self.guard(&TemporaryChange::StopForRestart { resource: id.to_owned() });
        self.change(|env| enable::disable(env, &ids, true))?;
        let stopped = self.wait_for_stop(id, None, timeout);
        let roles = target_roles(cib, &ids);
        self.restore_target_roles(&roles).map_err(|cause| {
            let is_device = resource::find(cib, id).is_some_and(resource::is_stonith);
            let kind = if is_device { Kind::FenceDevice } else { Kind::Resource };
            Leftover::disabled(kind, &roles).because_of(&cause)
        })?;
        stopped?;
        self.wait(timeout.remaining())
    }

    fn ban_temporarily(&mut self, id: &str, node: &str, timeout: RestartTimeout) -> Result {
        // Use a different constraint ID than `pcs resource ban` does, so that an existing ban stays
        // in place.
        let constraint = format!("cli-restart-{id}-on-{node}");
        let change = TemporaryChange::BanForRestart { resource: id.into(), node: node.into() };
        let _guard = self.guard(&change);
        self.change(|env| {
            let ban = Element::new("rsc_location")
                .with("id", constraint.as_str())
                .with("rsc", id)
                .with("node", node)
                .with("score", "-INFINITY");
            env.section("constraints").push(ban);
            Ok(())
        })?;
        let stopped = self.wait_for_stop(id, Some(node), timeout);
        self.change(|env| {
            env.section("constraints").retain_children(|e| e.id() != Some(&constraint));
            Ok(())
        })
        .map_err(|cause| {
            let state = format!("'{id}' is left banned from '{node}'");
            Leftover::new(state, format!("pcs constraint delete {constraint}")).because_of(&cause)
        })?;
        stopped?;
        self.wait(timeout.remaining())
    }

    /// Waits until the cluster is idle, and fails if the resource is still active on `node`. If
    /// `node` is `None`, fails if the resource is active anywhere.
    fn wait_for_stop(&mut self, id: &str, node: Option<&str>, timeout: RestartTimeout) -> Result {
        self.wait(timeout.remaining())?;
        if self.is_dry_run() {
            return Ok(());
        }
        match still_active(instances(&self.cib()?, id), node) {
            Some((primitive, nodes)) => {
                Err(ResourceError::NotStopped { id: id.into(), primitive, nodes }.into())
            }
            None => Ok(()),
        }
    }
}

/// Returns an active primitive and the nodes on which it is active. If `node` is given, only that
/// node is considered.
fn still_active(instances: Instances, node: Option<&str>) -> Option<(String, Vec<String>)> {
    instances.into_iter().find_map(|(primitive, mut nodes)| {
        nodes.retain(|active| node.is_none_or(|node| node == active));
        (!nodes.is_empty()).then_some((primitive, nodes))
    })
}

/// Returns a primitive that is active on fewer nodes than before.
fn missing(before: Instances, after: &Instances) -> Option<String> {
    before.into_iter().find_map(|(primitive, nodes)| {
        (after.get(&primitive).map_or(0, Vec::len) < nodes.len()).then_some(primitive)
    })
}

fn is_replicated(element: &Element) -> bool {
    resource::is_clone(element) || element.name() == "bundle"
}

fn restart_unit<'a>(cib: &'a Element, id: &str, scope: RestartScope) -> Option<&'a Element> {
    let own = resource::find(cib, id)?;
    let unit = match scope {
        RestartScope::Parent => {
            resource::parent(cib, id).filter(|parent| resource::is_clone(parent))
        }
        RestartScope::Outermost => {
            let chain =
                std::iter::successors(Some(own), |inner| resource::parent(cib, inner.id()?));
            chain.filter(|element| is_replicated(element)).last()
        }
    };
    Some(unit.unwrap_or(own))
}

fn instances(cib: &Element, id: &str) -> Instances {
    let parts = resource::find(cib, id).into_iter().flat_map(Element::descendants);
    // A bundle stands for its containers, whose hosts the primitive inside does not name.
    let primitives = parts.filter(|part| matches!(part.name(), "primitive" | "bundle"));
    let primitives = primitives.filter_map(Element::id);
    primitives.map(|id| (id.to_owned(), facts::active_nodes(cib, id))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn on(all: &[(&str, &[&str])]) -> Instances {
        let nodes = |nodes: &[&str]| nodes.iter().map(|&node| node.to_owned()).collect();
        all.iter().map(|(id, on)| ((*id).to_owned(), nodes(on))).collect()
    }

    #[test]
    fn the_scope_decides_if_a_member_of_a_cloned_group_restarts_alone() {
        let cib = cib::parse(
            r#"<cib><configuration><resources>
            <clone id="stack"><group id="g"><primitive id="dlm"/><primitive id="app"/></group></clone>
            </resources></configuration></cib>"#,
        )
        .unwrap();
        let unit = |id, scope| restart_unit(&cib, id, scope).and_then(Element::id);
        assert_eq!(unit("app", RestartScope::Outermost), Some("stack"));
        assert_eq!(unit("app", RestartScope::Parent), Some("app"));
        assert_eq!(unit("g", RestartScope::Parent), Some("stack"));
    }

    #[test]
    fn a_stop_is_complete_when_no_requested_instance_is_active() {
        assert_eq!(still_active(on(&[("a", &[]), ("b", &[])]), None), None);
        assert!(still_active(on(&[("a", &["n1"]), ("b", &[])]), None).is_some());
        assert_eq!(still_active(on(&[("a", &["n2"])]), Some("n1")), None);
        let left = still_active(on(&[("a", &["n1", "n2"])]), Some("n1"));
        assert_eq!(left, Some(("a".to_owned(), vec!["n1".to_owned()])));
    }

    #[test]
    fn a_restart_is_complete_when_as_many_instances_run_as_before() {
        let before = || on(&[("a", &["n1"]), ("b", &["n1"]), ("off", &[])]);
        assert_eq!(missing(before(), &on(&[("a", &["n2"]), ("b", &["n2"])])), None);
        assert_eq!(missing(before(), &on(&[("a", &["n2"]), ("b", &[])])).as_deref(), Some("b"));
    }
}
