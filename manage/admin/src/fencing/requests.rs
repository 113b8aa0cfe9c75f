//! An operator's requests to the fencer, and the test of a fence device.

use exec::secrets::Secrets;
use model::ExitCode;
use pengine::FenceDevice;
use status::remote_nodes::RemoteKind;
use wire::tools::action::{ConfirmOff, Fence, ForgetFencings, Kind};

use crate::plan::{FenceAction, simulate_lost};
use crate::resource::ResourceError;
use crate::status::StatusRequest;
use crate::{Error, Progress, Result, Session};

impl Session {
    /// Fences a node without a delay, and waits for the result.
    pub fn fence(&mut self, node: &str, action: FenceAction) -> Result {
        if self.is_dry_run() {
            if let Some((advice, dry_run)) = self.restart_advice(node).zip(self.dry_run()) {
                dry_run
                    .warn(format!("The command fails unless a fence device covers {node}{advice}"));
            }
            return self.simulate_fencing(node, action);
        }
        let mut result = self.request_fencing(node, action);
        if let Err(Error::Refused { message, .. }) = &mut result {
            let advice = self.restart_advice(node).unwrap_or_default();
            *message = format!("unable to fence '{node}': {message}{advice}");
        }
        result
    }

    /// Like [`Self::fence`], but an error has only the fencer's reason.
    pub(crate) fn request_fencing(&mut self, node: &str, action: FenceAction) -> Result {
        let request = Fence {
            target: node.to_owned(),
            action: if action == FenceAction::Off { "off" } else { "reboot" }.to_owned(),
            timeout_ms: 0,
            delay_ms: Some(0),
            tolerance_ms: 0,
        };
        self.ask_fencer(Kind::Fence(request), "").map(drop)
    }

    /// Returns the advice for a guest node, which needs no fence device.
    fn restart_advice(&mut self, name: &str) -> Option<String> {
        let nodes = self.state(&StatusRequest::default()).ok()?.remote_nodes();
        let node = nodes.into_iter().find(|node| node.name == name)?;
        let host = node.host.filter(|_| node.kind == RemoteKind::Bundle);
        let words: Vec<String> = std::iter::once(node.resource?).chain(host).collect();
        Some(format!(
            ". {name} runs in a resource, so restart that instead: pcs resource restart {}",
            words.join(" ")
        ))
    }

    /// Declares that a node is off, so that the cluster recovers its resources without fencing it.
    /// Warns if the cluster cannot store that yet.
    pub(crate) fn confirm_off(&mut self, node: &str) -> Result {
        if let Some(warning) = self.send_confirmation(node)? {
            self.warn(Progress::Action(format!("Warning: {warning}")));
        }
        Ok(())
    }

    /// Like [`Self::confirm_off`], but returns the warning.
    pub(crate) fn send_confirmation(&mut self, node: &str) -> Result<Option<String>> {
        if self.is_live() {
            self.check_confirmation(node)?;
        }
        if self.is_dry_run() {
            let mut after = self.cib()?;
            simulate_lost(&mut after, &[node.to_owned()], |_| true)?;
            return self.simulate_event(|cib| *cib = after).map(|()| None);
        }
        let request = Kind::ConfirmOff(ConfirmOff { target: node.to_owned() });
        let failure = format!("unable to confirm fencing of node '{node}'");
        Ok(Some(self.ask_fencer(request, &failure)?).filter(|warning| !warning.is_empty()))
    }

    /// Clears the completed fencings of one node, or of all nodes, from the history.
    pub(crate) fn forget_fencings(&mut self, node: Option<&str>) -> Result {
        let request = ForgetFencings { target: node.unwrap_or_default().to_owned() };
        self.ask_fencer(Kind::ForgetFencings(request), "unable to cleanup fencing history")
            .map(drop)
    }

    /// Runs the `monitor` action of a fence device on this host. A dry run only looks the device up.
    pub fn test_fence_device(&mut self, id: &str) -> Result {
        let device = self.fence_device(id)?;
        if self.is_dry_run() {
            return Ok(());
        }
        let secrets = Secrets::below(self.host().paths.secrets_dir());
        match crate::hosts::run(stonithd::agent::monitor(&device, &secrets))? {
            Ok(_) => Ok(()),
            Err(error) => Err(Error::Refused {
                message: format!("the test of the fence device {id} failed: {error}"),
                code: ExitCode::Error,
            }),
        }
    }

    /// Returns a fence device with its rules evaluated for this node.
    fn fence_device(&mut self, id: &str) -> Result<FenceDevice> {
        let cib = crate::plan::upgrade(self.cib()?)?;
        let node = if self.is_live() { self.local_node()? } else { String::new() };
        let devices = pengine::fence_devices(&cib, status::clock::scheduler().0);
        match devices.iter().find(|device| device.id == id) {
            Some(device) => Ok(device.on(&node).into_owned()),
            None => Err(ResourceError::UnknownDevice { id: id.to_owned() }.into()),
        }
    }

    /// Sends a request, and returns the message of a successful response. An error begins with
    /// `failure`, unless that is empty.
    fn ask_fencer(&mut self, request: Kind, failure: &str) -> Result<String> {
        let (code, reason) = match self.cluster()?.act(request) {
            Ok(outcome) => (ExitCode::from_code(outcome.code), outcome.message),
            Err(error) => (error.code(), error.to_string()),
        };
        if code == ExitCode::Ok {
            return Ok(reason);
        }
        let message = if failure.is_empty() { reason } else { format!("{failure}: {reason}") };
        Err(Error::Refused { message, code })
    }
}
