//! Derives the times of each remote node, and passes their changes on to the open connections.

use model::NodeName;
use model::remote_token::Timing;

use super::Remotes;
use super::interface::{Effect, Facts};
use crate::core::remote_io::RemoteOutput;

impl Remotes {
    pub(super) fn update_link_timings(&mut self, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let working = self.connections.links.iter().filter(|(_, link)| link.is_up());
        let changed = working.filter_map(|(name, link)| {
            let timing = facts.timing_of(name);
            (timing != link.timing).then(|| (name.clone(), timing))
        });
        for (name, timing) in changed.collect::<Vec<_>>() {
            self.connections.change_timing(&name, timing);
            out.push(Effect::Remote(RemoteOutput::Token { name, timing }));
        }
    }
}

impl Facts<'_> {
    pub(in crate::core) fn timing_of(&self, name: &NodeName) -> Timing {
        let token_ms = self.longest_token_ms;
        let silence_ms = self.policy.remote_tokens.get(name).unwrap_or(token_ms);
        let recorded = || {
            let record = self.store.records().get(&self.controller.remote_id(name.as_str())?)?;
            Some(record.watchdog?.ends_after_ms)
        };
        Timing { token_ms, silence_ms, recorded_ms: recorded() }
    }
}
