//! The configured fence devices, their agents' metadata, and the cluster properties for fencing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::{Interval, WallTime};
use pengine::FenceDevice;

use super::device::{self, AgentTraits};
use super::topology::{self, Level};
use super::trusted_watchdogs::TrustedWatchdogs;

/// The cluster property that limits the number of fencings (see [`super::limit`]). 0 means no
/// limit.
pub(super) const LIMIT_PROPERTY: &str = "fencing-limit";

/// The default of `stonith-timeout`.
const TIMEOUT_MS: u64 = 60_000;

/// The fencing configuration together with the metadata of the fence agents.
#[derive(Clone, Debug)]
pub(super) struct Catalog {
    config: Arc<Element>,
    read_at: WallTime,
    /// The devices, sorted by descending priority.
    devices: Vec<FenceDevice>,
    /// The devices of type `fence_watchdog`. They run no agent, so they are not in `devices`.
    watchdogs: TrustedWatchdogs,
    levels: Vec<Level>,
    properties: BTreeMap<String, String>,
    /// The metadata of each agent, or the error from fetching it.
    traits: BTreeMap<String, Result<AgentTraits, String>>,
    /// The devices whose monitor succeeds on this node.
    active: BTreeSet<String>,
    /// The time at which each device got its current parameters.
    changed_at: BTreeMap<String, WallTime>,
}

impl Default for Catalog {
    fn default() -> Self {
        Self {
            config: Arc::new(Element::new("cib")),
            read_at: WallTime::default(),
            devices: Vec::new(),
            watchdogs: TrustedWatchdogs::default(),
            levels: Vec::new(),
            properties: BTreeMap::new(),
            traits: BTreeMap::new(),
            active: BTreeSet::new(),
            changed_at: BTreeMap::new(),
        }
    }
}

impl Catalog {
    /// Reads a configuration. Returns the agents whose metadata is needed.
    pub(super) fn configure(&mut self, now: WallTime, config: Arc<Element>) -> BTreeSet<String> {
        let mut devices = pengine::fence_devices(&config, now);
        self.watchdogs = TrustedWatchdogs::new(&config, &devices);
        devices.retain(|one| one.agent != model::fence_agent::WATCHDOG);
        let former = std::mem::replace(&mut self.devices, devices);
        let is_unchanged = |device: &FenceDevice| {
            let known = former.iter().find(|known| known.id == device.id);
            known.is_some_and(|known| device::digest(known) == device::digest(device))
        };
        for device in self.devices.iter().filter(|device| !is_unchanged(device)) {
            self.changed_at.insert(device.id.clone(), now);
        }
        self.levels = topology::read(&config);
        self.properties = pengine::cluster_options(&config, now).values;
        (self.config, self.read_at) = (config, now);
        let mut agents: BTreeSet<String> = self.devices.iter().map(|d| d.agent.clone()).collect();
        // Forget metadata errors so that those agents are queried again. They may have been
        // installed in the meantime.
        self.traits.retain(|agent, traits| traits.is_ok() && agents.contains(agent));
        agents.retain(|agent| !self.traits.contains_key(agent));
        agents
    }

    /// Returns the configuration if it must be read again because a date rule has changed a
    /// device's parameters.
    pub(super) fn expired_config(&self, now: WallTime) -> Option<Arc<Element>> {
        let has_expired = |device: &FenceDevice| {
            device.valid_until.is_some_and(|end| self.read_at < end && end <= now)
        };
        self.devices.iter().any(has_expired).then(|| Arc::clone(&self.config))
    }

    pub(super) fn set_traits(&mut self, agent: String, traits: Result<AgentTraits, String>) {
        self.traits.insert(agent, traits);
    }

    pub(super) fn set_active(&mut self, devices: Vec<String>) {
        self.active = devices.into_iter().collect();
    }

    pub(super) fn devices(&self) -> &[FenceDevice] {
        &self.devices
    }

    pub(super) fn config(&self) -> Arc<Element> {
        Arc::clone(&self.config)
    }

    pub(super) fn device(&self, id: &str) -> Option<&FenceDevice> {
        self.devices.iter().find(|device| device.id == id)
    }

    /// Returns `false` if the host list of a `fence_watchdog` device leaves the node out.
    pub(super) fn trusts_watchdog(&self, node: &str) -> bool {
        self.watchdogs.contains(node)
    }

    pub(super) fn is_active(&self, id: &str) -> bool {
        self.active.contains(id)
    }

    pub(super) fn changed_at(&self, id: &str) -> Option<WallTime> {
        self.changed_at.get(id).copied()
    }

    /// Returns an agent's metadata, or `None` while it is still being fetched.
    pub(super) fn traits(&self, agent: &str) -> Option<Result<&AgentTraits, &String>> {
        self.traits.get(agent).map(Result::as_ref)
    }

    /// Returns the agents whose metadata could not be fetched.
    pub(super) fn failed_agents(&self) -> impl Iterator<Item = &String> {
        self.traits.iter().filter(|(_, traits)| traits.is_err()).map(|(agent, _)| agent)
    }

    /// Returns `true` if a device fences by cutting off storage or network access, so that its
    /// target keeps running.
    pub(super) fn unfences(&self, id: &str) -> bool {
        self.device(id).is_some_and(|device| {
            device.unfences || matches!(self.traits(&device.agent), Some(Ok(t)) if t.unfences)
        })
    }

    /// Returns the devices of each fencing topology level for a node, or `None` if the node has no
    /// levels.
    pub(super) fn levels_for(&self, node: &str) -> Option<Vec<Vec<String>>> {
        topology::levels_of(&self.levels, node, &topology::attributes(&self.config, node))
    }

    pub(super) fn property(&self, name: &str) -> Option<&str> {
        self.properties.get(name).map(|value| value.trim())
    }

    /// Returns `stonith-timeout`.
    pub(super) fn timeout_ms(&self) -> u64 {
        let timeout = self.property("fencing-timeout").and_then(|text| text.parse().ok());
        timeout.map_or(TIMEOUT_MS, |Interval(ms)| ms).max(1)
    }

    /// Returns `fencing-limit`.
    pub(super) fn limit(&self) -> Option<usize> {
        self.property(LIMIT_PROPERTY)?.parse().ok()
    }
}
