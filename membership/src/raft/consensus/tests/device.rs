//! A simulated fence device for a two-node cluster. It is slow, sometimes fails and confirms late.

use super::faults::Alone;
use super::rules::Rule;
use super::world::World;
use crate::raft::event::{Event, Licence};

/// A pending fencing request.
#[derive(Debug)]
pub(super) struct Fencing {
    by: usize,
    life: u64,
    /// The time at which the device powers off the target. This is 0 if the target has already been
    /// powered off, and `None` if the request will fail.
    pub(super) strike: Option<u64>,
    /// The time at which the requester receives the result.
    pub(super) result_at: u64,
}

impl Fencing {
    fn has_struck(&self) -> bool {
        self.strike == Some(0)
    }
}

impl World {
    pub(super) fn request_fencing(&mut self, index: usize) {
        let node = self.nodes[1 - index].id;
        if self.is_rule_enabled(Rule::Condemned) {
            self.handle_event(index, Event::Condemned { node, condemned: true });
        }
        let strike = self.now + self.chance.below(self.faults.device_ms);
        let result_at = strike + self.chance.below(self.faults.device_ms);
        let works = !self.chance.permille(self.faults.device_fails);
        let life = self.nodes[index].incarnation;
        self.note(|| format!("{} wants {node} fenced", index + 1));
        self.fencings.push(Fencing { by: index, life, strike: works.then_some(strike), result_at });
    }

    /// Returns `true` if the node has a pending fencing request.
    pub(super) fn awaits_fencing(&self, index: usize) -> bool {
        let life = self.nodes[index].incarnation;
        self.fencings.iter().any(|fencing| fencing.by == index && fencing.life == life)
    }

    /// Executes the fencing requests that are due, and delivers the results that are due.
    pub(super) fn run_device(&mut self) {
        for mut fencing in std::mem::take(&mut self.fencings) {
            let (by, target) = (fencing.by, 1 - fencing.by);
            if fencing.strike.is_some_and(|at| at <= self.now) && !fencing.has_struck() {
                self.note(|| format!("the device turns {} off", target + 1));
                self.crash(target);
                self.struck.push(target);
                fencing.strike = Some(0);
            }
            if fencing.result_at > self.now {
                self.fencings.push(fencing);
                continue;
            }
            let same_life = self.nodes[by].incarnation == fencing.life;
            if self.is_up(by) && (same_life || !self.is_rule_enabled(Rule::SameIncarnation)) {
                self.tell_result(by, fencing.has_struck());
            }
        }
    }

    fn tell_result(&mut self, by: usize, struck: bool) {
        let node = self.nodes[1 - by].id;
        if struck {
            if !self.is_rule_enabled(Rule::Condemned)
                || !self.is_rule_enabled(Rule::SameIncarnation)
            {
                self.handle_event(by, Event::Condemned { node, condemned: true });
            }
            self.note(|| format!("{} hears that {node} is off", by + 1));
            self.confirmed.push(by);
            self.pretend_licence(by);
            let id = self.request();
            self.handle_event(by, Event::GoAlone { id, licence: Licence::Fenced });
        }
        self.handle_event(by, Event::Condemned { node, condemned: false });
        if self.nodes[by].view.members.len() == 1 && !self.core(by).is_sole_voter() {
            self.nodes[by].alone_at = Some(self.now + 500);
        }
    }

    /// Cancels all pending fencing requests.
    pub(super) fn cancel_fencings(&mut self) {
        for fencing in std::mem::take(&mut self.fencings) {
            let node = self.nodes[1 - fencing.by].id;
            self.handle_event(fencing.by, Event::Condemned { node, condemned: false });
        }
    }

    /// Makes the survivor of a two-node cluster ask to become the only voter, or request fencing
    /// first if fencing is enabled.
    pub(super) fn want_to_go_alone(&mut self, index: usize) {
        self.nodes[index].alone_at = None;
        if self.core(index).voters().len() != 2 {
            return; // it is the only voter, or none
        }
        if self.faults.alone == Alone::Fenced {
            self.request_fencing(index);
        } else {
            let id = self.request();
            self.handle_event(index, Event::GoAlone { id, licence: Licence::Unlicensed });
        }
    }
}
