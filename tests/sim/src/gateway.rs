//! Simulates the gateway of a remote node, which admits one router at a time and handles the
//! node's orderly stop.

use lrmd::core::lease::Lease;
use model::NodeId;
use model::remote::{Dial, FromRemote, Greeting, Hello, Session};
use model::remote_token::Timing;

use crate::setting::TOKEN_MS;
use crate::state::remotes::{GatewayFrame, RemoteEvent};
use crate::world::{SimEvent, World};

/// The time that a stop waits for a router after the last one was lost.
const PATIENCE_MS: u64 = 5_000 + 2 * TOKEN_MS;

/// The interval at which a gateway that is leaving checks whether it may end.
const LEAVE_CHECK_MS: u64 = 250;

impl World {
    /// Resets the gateway of a program that has just started.
    pub(crate) fn start_gateway(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        let gateway = &mut self.host(node).gateway;
        gateway.is_leaving = false;
        gateway.expected_until =
            if gateway.session == Session::default() { now } else { now + PATIENCE_MS };
        self.resume_lease(node, life);
    }

    /// Returns the connection of the current router.
    pub(crate) fn current_link(&mut self, node: NodeId) -> Option<u64> {
        self.host(node).executor.as_ref()?.link
    }

    /// Makes the sender of `hello` the router, unless a newer one is known.
    pub(crate) fn greet(&mut self, node: NodeId, id: u64, hello: &Hello) {
        let now_ms = u64::try_from(self.wall(node).0).unwrap_or(0);
        let (known, boot) = (self.host(node).gateway.session, self.host(node).boot);
        let Some(session) = lrmd::remote::admit(known, hello.dial, now_ms) else {
            self.send_to_router(id, GatewayFrame::Displaced);
            return self.end_at_gateway(id, false);
        };
        let gateway = &mut self.host(node).gateway;
        (gateway.session, gateway.is_quorate, gateway.next_request) = (session, false, 0);
        gateway.promises.set_timing(hello.timing());
        let former = self.current_link(node);
        let is_takeover = hello.dial == Dial::Claim && known != Session::default();
        self.counts.takeovers += u64::from(is_takeover && !self.host(node).active.is_empty());
        self.send_to_router(id, GatewayFrame::Welcome(Greeting { boot, session }));
        if self.host(node).gateway.is_leaving {
            self.send_to_router(id, GatewayFrame::Message(FromRemote::Leaving));
        }
        self.executor_daemon_connected(node, id);
        if let Some(former) = former {
            if session != known {
                self.send_to_router(former, GatewayFrame::Displaced);
            }
            self.end_at_gateway(former, false);
        }
    }

    /// Applies the times that the current router has changed.
    pub(crate) fn retime(&mut self, node: NodeId, id: u64, timing: Timing) {
        if self.current_link(node) == Some(id) {
            let gateway = &mut self.host(node).gateway;
            gateway.promises.set_timing(timing);
            gateway.next_request = 0;
        }
    }

    /// Handles the end of the connection `id`, if that belongs to the current router.
    pub(crate) fn lose_router(&mut self, node: NodeId, id: u64, in_order: bool) {
        if self.current_link(node) != Some(id) {
            return;
        }
        self.note(|| format!("n{node} has no router"));
        self.executor_daemon_disconnected(node);
        let is_over = in_order && self.release_if_empty(node);
        let patience_ms = PATIENCE_MS + self.host(node).gateway.promises.timing().excess_ms();
        self.host(node).gateway.expected_until = self.now + if is_over { 0 } else { patience_ms };
    }

    /// Disarms the watchdog and returns `true` if the executor knows of no active resource.
    fn release_if_empty(&mut self, node: NodeId) -> bool {
        let executor = self.host(node).executor.as_ref();
        let is_empty = executor.is_some_and(|one| !one.executor.has_active_resources());
        if is_empty {
            self.change_lease(node, Lease::release);
        }
        is_empty
    }

    /// Sends SIGTERM to the program of a remote node.
    pub(crate) fn stop_remote(&mut self, node: NodeId) {
        let Some(executor) = &self.host(node).executor else { return };
        let (life, link) = (executor.life, executor.link);
        self.host(node).gateway.is_leaving = true;
        if let Some(id) = link {
            self.send_to_router(id, GatewayFrame::Message(FromRemote::Leaving));
        }
        self.check_leave(node, life);
    }

    /// Ends a program that is leaving if it expects no router.
    pub(crate) fn check_leave(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        let host = self.host(node);
        let Some(executor) = host.executor.as_ref().filter(|one| one.life == life) else { return };
        if executor.link.is_some() || now < host.gateway.expected_until.max(executor.frozen_until) {
            self.after(LEAVE_CHECK_MS, SimEvent::Remote(RemoteEvent::LeaveChecked { node, life }));
        } else {
            self.end_remote(node);
        }
    }

    /// Ends a program that is leaving, because the router on connection `id` allows it.
    pub(crate) fn allow_leave(&mut self, node: NodeId, id: u64) {
        if self.current_link(node) == Some(id) && self.host(node).gateway.is_leaving {
            self.end_remote(node);
        }
    }

    fn end_remote(&mut self, node: NodeId) {
        if self.host(node).may_run_resources() {
            self.causes.mark_affected(node);
        }
        self.release_if_empty(node);
        let end = self.draw_end(200, 6_000);
        self.kill_executor(node, end - self.now);
    }
}
