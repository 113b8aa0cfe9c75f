//! Finds the enabled or active systemd units that run the same daemon as an OCF agent.

use std::collections::{BTreeMap, BTreeSet};

use pcs::cluster::protocol::UnitFacts;
use pcs::daemon_units::DaemonUnits;

use crate::services::Services;
use crate::systemd::UnitState;

/// Returns the units for a space-separated list of agents, such as `ocf:heartbeat:lvmlockd`.
pub(crate) async fn collect(services: &Services, agents: &str) -> BTreeMap<String, UnitFacts> {
    let Services::Systemd(systemd) = services else { return BTreeMap::new() };
    let units = unit_names(agents);
    if units.is_empty() {
        return BTreeMap::new();
    }
    let units: Vec<&str> = units.iter().map(String::as_str).collect();
    match systemd.states(&units).await {
        Ok(states) => in_use(states),
        Err(error) => {
            tracing::warn!("cannot check the units of the resources' daemons: {error}");
            BTreeMap::new()
        }
    }
}

fn unit_names(agents: &str) -> BTreeSet<String> {
    let units = agents.split(' ').filter_map(DaemonUnits::of).flat_map(|daemon| daemon.units);
    units.map(|unit| format!("{unit}.service")).collect()
}

fn in_use(states: BTreeMap<String, UnitState>) -> BTreeMap<String, UnitFacts> {
    let facts = |(name, state): (String, UnitState)| {
        let (is_enabled, is_active) = (state.enabled, state.running || state.starting);
        let name = name.strip_suffix(".service")?.to_owned();
        (is_enabled || is_active).then_some((name, UnitFacts { is_enabled, is_active }))
    };
    states.into_iter().filter_map(facts).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_units_of_the_table_are_queried() {
        let names = unit_names("ocf:heartbeat:lvmlockd systemd:nginx ocf:heartbeat:Dummy --all");
        assert_eq!(Vec::from_iter(names), ["lvmlockd.service", "lvmlocks.service"]);
    }

    #[test]
    fn a_unit_that_is_neither_enabled_nor_active_is_left_out() {
        let enabled = UnitState { enabled: true, ..UnitState::default() };
        let states = [("dlm.service", UnitState::default()), ("lvmlocks.service", enabled)];
        let found = in_use(states.map(|(name, state)| (name.to_owned(), state)).into());
        let expected = UnitFacts { is_enabled: true, is_active: false };
        assert_eq!(found, BTreeMap::from([("lvmlocks".to_owned(), expected)]));
    }
}
