//! Warns about peers whose heartbeats arrive, but that cannot become members.

use model::Monotonic;

use super::super::event::{Effect, Warning};
use super::Group;

impl Group {
    /// Warns about peers that send heartbeats but have not received this node's heartbeats for two
    /// token timeouts.
    pub(super) fn watch_unheard(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let timeout_ms = 2 * self.conf.token_ms;
        let (mut by, mut locked_out_by) = (Vec::new(), Vec::new());
        for (node, peer) in &mut self.peers {
            if !peer.is_deaf(now) {
                peer.deaf_since = None;
            } else if now.since(*peer.deaf_since.get_or_insert(now)) >= timeout_ms {
                let list = if peer.locks_out { &mut locked_out_by } else { &mut by };
                list.push(self.conf.name_of(*node));
            }
        }
        self.warned.remove_resolved(|known| {
            matches!(known, Warning::Unheard { by: old } if *old != by)
                || matches!(known, Warning::LockedOut { by: old } if *old != locked_out_by)
        });
        if !locked_out_by.is_empty() {
            self.warn(now, Warning::LockedOut { by: locked_out_by }, out);
        }
        if !by.is_empty() {
            self.warn(now, Warning::Unheard { by }, out);
        }
    }

    /// Warns about peers that reach this node but are excluded from the view because they cannot
    /// reach other members.
    pub(super) fn watch_connections(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let Some(installed) = &self.installed else { return };
        let timeout_ms = 2 * self.conf.token_ms;
        let left_out: Vec<String> = self
            .peers
            .iter()
            .filter(|(node, peer)| {
                !installed.view.members.contains_key(node)
                    && peer.contact.as_ref().is_some_and(|contact| {
                        contact.hears_us
                            && !contact.last.leaving
                            && now.since(contact.usable_since()) >= timeout_ms
                            && now.since(installed.at) >= timeout_ms
                    })
            })
            .map(|(node, _)| self.conf.name_of(*node))
            .collect();
        let is_over = |known: &Warning| matches!(known, Warning::NotAllConnected { left_out: old } if *old != left_out);
        self.warned.remove_resolved(is_over);
        if !left_out.is_empty() {
            self.warn(now, Warning::NotAllConnected { left_out }, out);
        }
    }

    pub(super) fn warn(&mut self, now: Monotonic, warning: Warning, out: &mut Vec<Effect>) {
        if self.warned.raise(now, &warning) {
            out.push(Effect::Warning(warning));
        }
    }
}
