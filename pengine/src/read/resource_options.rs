//! Interprets the meta-attributes of resources.

use crate::basics::pairs;
use crate::basics::rules::{Context, Pairs};
use crate::basics::values;
use crate::read::remote_names::{is_cluster_node, is_connection};
use crate::read::unpacked::{Unpacked, amounts};
use crate::state::cluster::{MultipleActive, QuorumPolicy, Requires, Resource};

impl Unpacked {
    /// Returns a resource's effective meta-attributes and the next time at which a rule may change
    /// them.
    pub(crate) fn meta_of(&self, rsc: &Resource) -> (Pairs, Option<i64>) {
        let context = Context { resource: Some(&rsc.xml), ..self.cluster.context() };
        let mut meta = Pairs::new();
        let mut next = None;
        pairs::collect(&rsc.xml, "meta_attributes", &context, None, &mut meta, &mut next);
        if let Some(parent) = rsc.parent {
            for (name, value) in &self.cluster[parent].meta {
                if !meta.contains_key(name) {
                    meta.insert(name.clone(), value.clone());
                }
            }
        }
        if let Some(defaults) = self.cluster.document.at(&["configuration", "rsc_defaults"]) {
            pairs::collect(defaults, "meta_attributes", &context, None, &mut meta, &mut next);
        }
        (meta, next)
    }

    /// Sets a resource's fields from its meta-attributes.
    pub(crate) fn interpret(&mut self, rsc: &mut Resource) {
        let properties = &self.cluster.properties;
        let is_clone = rsc.is_clone();
        // Clone instances inherit a default stickiness of 1. It does not apply to the clone itself.
        let for_instances = is_clone && !rsc.meta.contains_key("resource-stickiness");
        if for_instances {
            rsc.meta.insert("resource-stickiness".into(), "1".into());
        }
        let meta = std::mem::take(&mut rsc.meta);
        let text = |name: &str| meta.get(name).map(String::as_str);
        let flag = |name: &str| values::truth(text(name));
        rsc.priority =
            text("priority").and_then(values::score).map_or(0, |score| i64::from(score.value()));
        rsc.critical = text("critical").is_none_or(|t| values::truth(Some(t)));
        rsc.notify = flag("notify");
        let in_clone = is_clone
            || rsc
                .parent
                .is_some_and(|p| self.cluster[p].is_clone() || self.cluster.clone_of(p).is_some());
        rsc.unique = !in_clone || unique_instances(&meta);
        // The history of a connection may remain after a cluster node has taken its name.
        rsc.is_remote = is_connection(&rsc.xml)
            && !is_cluster_node(&self.cluster.document, &rsc.id)
            && self
                .cluster
                .find_node(Some(&rsc.id), Some(&rsc.id))
                .is_none_or(|node| self.cluster[node].remote);
        rsc.allow_migrate = if is_clone || rsc.is_group() {
            false
        } else {
            // A remote connection migrates by default, because that does not disturb the resources
            // on its node.
            let remote = rsc.is_remote && text("container").is_none();
            text("allow-migrate").map_or(remote, |t| values::truth(Some(t)))
        };
        rsc.managed = text("is-managed").is_none_or(model::is_true);
        if flag("maintenance") || properties.maintenance {
            rsc.managed = false;
            rsc.maintenance = true;
        }
        rsc.multiple_active = multiple_active(text("multiple-active"));
        rsc.restart_on_dependency = text("restart-type") == Some("restart");
        let stickiness = text("resource-stickiness").filter(|_| !for_instances);
        rsc.stickiness = stickiness.and_then(values::score).unwrap_or_default();
        rsc.migration_threshold = text("migration-threshold")
            .and_then(values::score)
            .map_or(1_000_000, |score| i64::from(score.value()));
        if rsc.migration_threshold < 0 {
            rsc.migration_threshold = 1_000_000;
        }
        if rsc.xml.get("class") == Some("stonith") {
            rsc.fence_device = true;
            self.cluster.has_fencing_device = true;
        }
        rsc.requires = self.requires(rsc, text("requires"));
        rsc.failure_timeout_s = text("failure-timeout")
            .map_or(0, |t| i64::try_from(values::milliseconds(t).div_ceil(1000)).unwrap_or(0));
        if rsc.is_remote {
            let parameters = self.pairs_of(rsc, "instance_attributes");
            if let Some(interval) = parameters.get("reconnect_interval") {
                rsc.reconnect_ms = values::milliseconds(interval);
                rsc.failure_timeout_s = i64::try_from(rsc.reconnect_ms / 1000).unwrap_or(i64::MAX);
            }
        }
        rsc.meta = meta;
        rsc.utilization = amounts(&self.pairs_of(rsc, "utilization"));
    }

    /// Returns the pairs of a resource's sets named `set_name` whose rules are satisfied.
    fn pairs_of(&self, rsc: &Resource, set_name: &str) -> Pairs {
        let mut all = Pairs::new();
        pairs::collect(&rsc.xml, set_name, &self.cluster.context(), None, &mut all, &mut None);
        all
    }

    fn requires(&self, rsc: &Resource, text: Option<&str>) -> Requires {
        let properties = &self.cluster.properties;
        match text.map(str::to_ascii_lowercase).as_deref() {
            Some("nothing") => Requires::Nothing,
            Some("quorum") => Requires::Quorum,
            Some("fencing") => Requires::Fencing,
            // A fence device cannot require unfencing, because it performs the unfencing.
            Some("unfencing") if rsc.fence_device || !properties.fencing => Requires::Quorum,
            Some("unfencing") => Requires::Unfencing,
            _ if rsc.fence_device || rsc.is_remote => Requires::Quorum,
            _ if properties.fencing && self.cluster.has_unfencing => Requires::Unfencing,
            _ if properties.fencing => Requires::Fencing,
            _ if properties.quorum_policy == QuorumPolicy::Ignore => Requires::Nothing,
            _ => Requires::Quorum,
        }
    }
}

fn multiple_active(text: Option<&str>) -> MultipleActive {
    match text.map(str::to_ascii_lowercase).as_deref() {
        Some("stop_only") => MultipleActive::StopOnly,
        Some("block") => MultipleActive::Block,
        Some("stop_unexpected") => MultipleActive::StopUnexpected,
        _ => MultipleActive::StopStart,
    }
}

/// Returns a clone's `globally-unique` setting, which defaults to `true` if `clone-node-max` is
/// greater than 1.
fn unique_instances(meta: &Pairs) -> bool {
    match meta.get("globally-unique") {
        Some(text) => values::truth(Some(text)),
        None => meta.get("clone-node-max").and_then(|n| values::number(n)).is_some_and(|n| n > 1),
    }
}
