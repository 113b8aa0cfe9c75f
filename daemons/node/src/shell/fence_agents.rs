//! Runs fence agents for the fencer. They do not pass through the executor, so a hanging executor cannot prevent a
//! fencing.

use std::collections::BTreeMap;

use tokio::sync::{mpsc, oneshot};

use exec::secrets::Secrets;
use lrmd::device_login::DeviceLogin;
use model::Paths;
use stonithd::core::AgentCall;
use stonithd::runner::{self, Inherited, Run};
use stonithd::{AgentError, agent};

use crate::core::Input;

/// Starts fence agents and reports their results.
pub(super) struct FenceAgents {
    paths: Paths,
    ended: mpsc::UnboundedSender<Input>,
    inputs: mpsc::UnboundedReceiver<Input>,
    /// The stop signal of each running agent, by run number.
    running: BTreeMap<u64, oneshot::Sender<()>>,
}

impl FenceAgents {
    /// Creates the runner, and takes over the fence agents that an earlier run of the node daemon
    /// started.
    pub(super) fn new(paths: &Paths) -> Self {
        let (ended, inputs) = mpsc::unbounded_channel();
        let mut agents = Self { paths: paths.clone(), ended, inputs, running: BTreeMap::new() };
        for Inherited { run, origin, timeout_ms } in runner::inherit(paths) {
            let (device, action) = (origin.call.device.clone(), origin.call.action.to_string());
            tracing::info!(
                "'{action}' of {device} was started before this node daemon, which waits for its result"
            );
            let _receiver_is_ours =
                agents.ended.send(Input::FenceAgentInherited { run, origin, timeout_ms });
            let result = Run::new(paths, run).resume(timeout_ms, agents.stop_signal(run));
            agents.report(run, device, action, result);
        }
        agents
    }

    /// Waits for the next result from a fence agent.
    pub(super) async fn next(&mut self) -> Option<Input> {
        let input = self.inputs.recv().await;
        if let Some(Input::FenceAgentEnded { run, .. }) = &input {
            self.running.remove(run);
        }
        input
    }

    pub(super) fn describe(&self, agent: String) {
        let ended = self.ended.clone();
        tokio::spawn(async move {
            let traits = agent::describe(&agent).await.map_err(|error| error.to_string());
            // The event loop may have ended.
            let _sent = ended.send(Input::FenceAgentDescribed { agent, traits });
        });
    }

    pub(super) fn stop(&mut self, run: u64) {
        if let Some(stop) = self.running.remove(&run) {
            // The agent may already have exited.
            let _sent = stop.send(());
        }
    }

    pub(super) fn run(&mut self, run: u64, call: AgentCall) {
        let (device, action) = (call.device.clone(), call.action.clone());
        let (files, stop) = (Run::new(&self.paths, run), self.stop_signal(run));
        let secrets = Secrets::below(self.paths.secrets_dir());
        self.report(run, device, action, async move {
            match call.origin {
                Some(_) => files.start(call, &secrets, stop).await,
                None => agent::run(call, &secrets, stop).await,
            }
        });
    }

    /// Returns a future that completes when a stop is requested for the agent run with the number
    /// `run`.
    fn stop_signal(&mut self, run: u64) -> impl Future<Output = ()> + use<> {
        let (stop, stopped) = oneshot::channel();
        self.running.insert(run, stop);
        async {
            if stopped.await.is_err() {
                std::future::pending().await
            }
        }
    }

    /// Waits in the background for a fence agent's result, logs it and passes it to the fencer.
    fn report(
        &self,
        run: u64,
        device: String,
        action: String,
        result: impl Future<Output = Result<String, AgentError>> + Send + 'static,
    ) {
        let ended = self.ended.clone();
        let login = DeviceLogin::new(&self.paths.lrmd_socket().with_file_name(""), &device);
        tokio::spawn(async move {
            let held = login.preempt().await;
            let result = result.await.map_err(|error| error.to_string());
            drop(held);
            match &result {
                Ok(_) => tracing::info!("fence device {device}: '{action}' is done"),
                Err(why) => tracing::warn!("fence device {device}: '{action}' failed: {why}"),
            }
            let _sent = ended.send(Input::FenceAgentEnded { run, result });
        });
    }
}
