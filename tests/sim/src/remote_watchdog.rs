//! Simulates the part of a remote node's gateway that tells sbd what its lease allows.

use lrmd::core::lease::{self, Lease};
use model::remote::{Armed, FromRemote, WatchdogCommand};
use model::{Authority, ExecutorCommand, Monotonic, NodeId};
use sbd::core::ClusterState;

use crate::setting::TOKEN_MS;
use crate::state::remotes::{GatewayFrame, RemoteEvent};
use crate::world::{SimEvent, World};

/// The interval between reports to sbd.
const REPORT_MS: u64 = 250;

/// The interval between requests for a lease.
const REQUEST_MS: u64 = 1_000;

impl World {
    /// Takes over the watchdog for a program that has just started.
    pub(crate) fn resume_lease(&mut self, node: NodeId, life: u64) {
        let host = self.host(node);
        let former = std::mem::take(&mut host.gateway.lease);
        if host.sbd.is_relied_on {
            host.gateway.lease = former.resumed();
        }
        if self.setting.has_sbd(node) {
            self.tend_lease(node, life);
        }
    }

    pub(crate) fn tend_lease(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        let executor = self.host(node).executor.as_ref().filter(|one| one.life == life);
        let Some(is_paused) = executor.map(|one| one.frozen_until > now) else { return };
        self.after(REPORT_MS, SimEvent::Remote(RemoteEvent::LeaseTick { node, life }));
        if !is_paused {
            self.report_lease(node);
            self.request_lease(node);
        }
    }

    fn tell_current_router(&mut self, node: NodeId, message: FromRemote) {
        if let Some(id) = self.current_link(node) {
            self.send_to_router(id, GatewayFrame::Message(message));
        }
    }

    fn request_lease(&mut self, node: NodeId) {
        let now = self.now;
        let gateway = &mut self.host(node).gateway;
        if gateway.lease.is_armed() && now >= gateway.next_request {
            gateway.next_request = now + REQUEST_MS;
            self.tell_current_router(node, FromRemote::LeaseRequest(Monotonic(now)));
        }
    }

    /// Returns the watchdog's timeout, and the time until a host is down if its lease has no extension.
    fn plain_times_ms(&self, token_ms: u64) -> Option<(u64, u64)> {
        let (watchdog_ms, ends_after_ms) = self.sbd_protection().times_ms(token_ms)?;
        Some((watchdog_ms, lease::length_ms(token_ms, watchdog_ms) + ends_after_ms))
    }

    fn lease_ms(&mut self, node: NodeId) -> u64 {
        let promises = self.host(node).gateway.promises.clone();
        promises.lease_ms(|token_ms| self.plain_times_ms(token_ms))
    }

    fn report_lease(&mut self, node: NodeId) {
        let (now, length_ms) = (Monotonic(self.now), self.lease_ms(node));
        let lease = &self.host(node).gateway.lease;
        if !lease.is_armed() {
            return;
        }
        let (at, state) = match lease.last_valid(now, length_ms) {
            Some(at) if at == now || length_ms == 0 => (at, ClusterState::Healthy),
            Some(_) | None => (now, ClusterState::Lost("it has no lease".to_owned())),
        };
        self.report_to_sbd_at(node, at, state);
    }

    /// Passes a command to the executor, which may start resources only if the lease allows it.
    pub(crate) fn command_remote(&mut self, node: NodeId, id: u64, mut command: ExecutorCommand) {
        if self.current_link(node) != Some(id) {
            return;
        }
        if let ExecutorCommand::Quorate { quorate } = &mut command {
            let gateway = &mut self.host(node).gateway;
            gateway.is_quorate = *quorate;
            *quorate &= gateway.lease.allows_starts();
        }
        self.to_executor(node, id, command);
    }

    pub(crate) fn command_watchdog(&mut self, node: NodeId, id: u64, command: WatchdogCommand) {
        if self.current_link(node) != Some(id) {
            return;
        }
        if !matches!(command, WatchdogCommand::Grant(_)) {
            self.note(|| format!("n{node} is told: {command:?}"));
        }
        let (now, has_sbd) = (Monotonic(self.now), self.setting.has_sbd(node));
        let allowed = self.host(node).gateway.lease.allows_starts();
        self.change_lease(node, |lease| match command {
            WatchdogCommand::Arm(_) if !has_sbd => {}
            WatchdogCommand::Arm(authority) => lease.arm(now, authority),
            WatchdogCommand::Disarm(authority) => lease.disarm(authority),
            WatchdogCommand::Grant(asked_at) => lease.grant(asked_at),
            WatchdogCommand::Refuse => lease.refuse(),
        });
        self.report_lease(node);
        if let WatchdogCommand::Arm(by) = command {
            let promise = self.promise(node, by);
            self.tell_current_router(node, FromRemote::Armed(promise));
            self.request_lease(node);
        }
        let gateway = &self.host(node).gateway;
        if gateway.lease.allows_starts() != allowed {
            let quorate = gateway.is_quorate;
            self.command_remote(node, id, ExecutorCommand::Quorate { quorate });
        }
    }

    fn promise(&mut self, node: NodeId, by: Authority) -> Option<Armed> {
        let (watchdog_ms, plain_ms) = self.plain_times_ms(TOKEN_MS)?;
        let host = self.host(node);
        let is_armed = host.sbd.is_relied_on && host.gateway.lease.is_armed();
        let ends_after_ms = is_armed.then(|| host.gateway.promises.give(plain_ms))?;
        Some(Armed { by, watchdog_ms, ends_after_ms })
    }

    /// Changes the lease, and tells sbd if that has disarmed the watchdog.
    pub(crate) fn change_lease(&mut self, node: NodeId, change: impl FnOnce(&mut Lease)) {
        let lease = &mut self.host(node).gateway.lease;
        let was_armed = lease.is_armed();
        change(lease);
        if was_armed && !lease.is_armed() {
            self.report_to_sbd(node, ClusterState::Left);
        }
    }
}
