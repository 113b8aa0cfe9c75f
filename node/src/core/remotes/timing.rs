//! Derives the times of each remote node, and passes their changes on to the open connections.

use model::NodeName;
use model::remote_token::Timing;

use crate::core::interface::Output;
use crate::core::node_core::NodeCore;
use crate::core::remote_io::RemoteOutput;

impl NodeCore {
    pub(in crate::core) fn timing_of(&self, name: &NodeName) -> Timing {
        let token_ms = self.settings.token_ms;
        let silence_ms = self.policy.remote_tokens.get(name).unwrap_or(token_ms);
        let recorded = || {
            let record = self.store.records().get(&self.controller.remote_id(name.as_str())?)?;
            Some(record.watchdog?.ends_after_ms)
        };
        let recorded_ms = if silence_ms > token_ms { recorded() } else { None };
        Timing { token_ms, silence_ms, recorded_ms }
    }

    pub(super) fn update_link_timings(&mut self, out: &mut Vec<Output>) {
        let working = self.remote_links.links.iter().filter(|(_, link)| link.is_up());
        let changed = working.filter_map(|(name, link)| {
            let timing = self.timing_of(name);
            (timing != link.timing).then(|| (name.clone(), timing))
        });
        for (name, timing) in changed.collect::<Vec<_>>() {
            self.remote_links.change_timing(&name, timing);
            out.push(Output::Remote(RemoteOutput::Token { name, timing }));
        }
    }
}
