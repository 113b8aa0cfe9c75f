//! Holds the cluster keys of the running daemon, and takes the steps of a key change from pcsd.
//!
//! The daemon puts the [`StagedFile`] of a step in place when it takes the step, so it always has the
//! keys that it would read after a restart.
//!
//! A request is an `Option<StagedStep>` as JSON, and the response is a `Result<DaemonState, String>`.
//! A request without a step only asks for the state.

use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::Duration;

use corosync_conf::Conf;
use membership::heartbeat::{StagedFile, StagedStep, StagingError};
use membership::key_change::{DaemonState, Keys, Step, StepError};
use membership::seal::{Cipher, KeyTooShort, Keyring};
use model::NodeId;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};

use super::conf::cluster_name;
use super::trust::{Trust, TrustError};

/// The size limit of a request in bytes. The longest key takes 16 KiB as JSON.
const REQUEST_MAX: u64 = 64 << 10;

/// The time for which a client may delay its request or the reading of the response.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(5);

/// The pause after a connection could not be accepted.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A request from pcsd.
#[derive(Debug)]
pub(super) struct KeyRequest {
    pub(super) step: Option<StagedStep>,
    pub(super) reply: oneshot::Sender<Result<DaemonState, String>>,
}

/// The reason why keys cannot be put to use.
#[derive(Debug, thiserror::Error)]
pub(super) enum KeyUseError {
    #[error(transparent)]
    Step(#[from] StepError),
    #[error(transparent)]
    TooShort(#[from] KeyTooShort),
    #[error(transparent)]
    Trust(#[from] TrustError),
    #[error(transparent)]
    File(#[from] StagingError),
    #[error("{0} was left out, but may be running")]
    WouldCutOff(String),
}

/// The keys in use, and the requests to change them.
#[derive(Debug)]
pub(super) struct ClusterKeys {
    keys: Keys,
    me: NodeId,
    /// The name of the cluster, to which heartbeats and certificates are bound. Unlike the cluster's
    /// UUID, it cannot change while the cluster runs.
    name: String,
    cipher: Cipher,
    requests: mpsc::Receiver<KeyRequest>,
}

impl ClusterKeys {
    pub(super) fn new(
        keys: Keys,
        conf: &Conf,
        me: NodeId,
        requests: mpsc::Receiver<KeyRequest>,
    ) -> Self {
        let cipher = Cipher::from_conf(conf.totem.crypto_cipher.as_deref());
        Self { keys, me, name: cluster_name(conf), cipher, requests }
    }

    /// Derives the keys of the heartbeats and of the connections.
    pub(super) fn credentials(&self) -> Result<(Keyring, Trust), KeyUseError> {
        self.derive(&self.keys)
    }

    fn derive(&self, keys: &Keys) -> Result<(Keyring, Trust), KeyUseError> {
        Ok((keys.keyring(&self.name, self.cipher)?, Trust::new(keys, &self.name, self.me)?))
    }

    pub(super) async fn next(&mut self) -> Option<KeyRequest> {
        self.requests.recv().await
    }

    /// Takes a step. Returns the new credentials, or `None` if the present ones still apply.
    pub(super) fn take(
        &mut self,
        StagedStep { step, file }: &StagedStep,
        state: &DaemonState,
        name_of: impl Fn(NodeId) -> String,
    ) -> Result<Option<(Keyring, Trust)>, KeyUseError> {
        let next = self.keys.after(step)?;
        if let Some(node) = step.would_cut_off(state) {
            return Err(KeyUseError::WouldCutOff(name_of(node)));
        }
        let is_same = next.acts_like(&self.keys);
        let credentials = if is_same { None } else { Some(self.derive(&next)?) };
        file.iter().try_for_each(StagedFile::commit)?;
        self.keys = next;
        if !is_same {
            let change = match step {
                Step::Accept { .. } => "accepts a new cluster key",
                Step::Switch { .. } => "uses the new cluster key",
                Step::Finish { .. } => "refuses the former cluster key",
            };
            tracing::info!(target: exec::log::MEMBERSHIP, "this node now {change}");
        }
        Ok(credentials)
    }
}

/// Binds the socket, and returns the queue of its requests.
pub(super) fn listen(socket: &Path) -> io::Result<mpsc::Receiver<KeyRequest>> {
    match std::fs::remove_file(socket) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let listener = UnixListener::bind(socket)?;
    std::fs::set_permissions(socket, std::fs::Permissions::from_mode(0o600))?;
    let (sender, requests) = mpsc::channel(1);
    tokio::spawn(async move {
        loop {
            let served = async { serve(listener.accept().await?.0, &sender).await };
            if let Err(error) = served.await {
                tracing::debug!(%error, "a request about the cluster key has failed");
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
    });
    Ok(requests)
}

async fn serve(mut client: UnixStream, daemon: &mpsc::Sender<KeyRequest>) -> io::Result<()> {
    if ![0, nix::unistd::geteuid().as_raw()].contains(&client.peer_cred()?.uid()) {
        return Err(io::ErrorKind::PermissionDenied.into());
    }
    let (mut request, mut limited) = (Vec::new(), (&mut client).take(REQUEST_MAX));
    tokio::time::timeout(CLIENT_TIMEOUT, limited.read_to_end(&mut request)).await??;
    let (step, (reply, response)) = (serde_json::from_slice(&request)?, oneshot::channel());
    daemon.send(KeyRequest { step, reply }).await.map_err(io::Error::other)?;
    let response = serde_json::to_vec(&response.await.map_err(io::Error::other)?)?;
    tokio::time::timeout(CLIENT_TIMEOUT, client.write_all(&response)).await?
}

#[cfg(test)]
mod tests {
    use membership::key_change::{ChangeId, Key};

    use super::*;

    const ID: ChangeId = ChangeId { number: 1, nonce: 0 };

    fn held() -> ClusterKeys {
        let keys = Keys { current: Key(vec![1; 128]), ..Keys::default() };
        let (me, name, requests) = (NodeId(1), "web".to_owned(), mpsc::channel(1).1);
        ClusterKeys { keys, me, name, cipher: Cipher::default(), requests }
    }

    fn accept() -> Step {
        Step::Accept { id: ID, key: Key(vec![2; 128]), left_out: [NodeId(3)].into() }
    }

    fn take(held: &mut ClusterKeys, step: &StagedStep, may_run: &[u32]) -> Result<bool, String> {
        let may_run = may_run.iter().copied().map(NodeId).collect();
        let state = DaemonState { may_run, ..DaemonState::default() };
        let taken = held.take(step, &state, |node| format!("n{node}"));
        taken.map(|credentials| credentials.is_some()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_step_that_would_cut_off_a_running_node_is_refused_and_changes_nothing() {
        let (mut held, root) = (held(), tempfile::tempdir().unwrap());
        let refusal = Err("n3 was left out, but may be running".to_owned());
        let switch = Step::Switch { id: ID, hosts: [NodeId(1)].into() };
        for (step, name) in [(accept(), "record"), (switch, "key")] {
            let target = root.path().join(name);
            let file = Some(StagedFile::write(&target, b"new", 0o400).unwrap());
            let step = StagedStep { step, file };
            assert_eq!(
                (take(&mut held, &step, &[1, 3]), target.exists()),
                (refusal.clone(), false)
            );
            assert_eq!((take(&mut held, &step, &[1]), target.exists()), (Ok(true), true));
            let repetition = StagedStep { file: None, ..step };
            assert_eq!(take(&mut held, &repetition, &[1]), Ok(false));
            assert_eq!(take(&mut held, &repetition, &[1, 3]), refusal);
        }
    }

    #[test]
    fn a_step_is_not_taken_if_its_file_cannot_be_replaced() {
        let (mut held, root) = (held(), tempfile::tempdir().unwrap());
        let file = StagedFile::write(&root.path().join("record"), b"new", 0o400).unwrap();
        assert!(file.cancel());
        let error = take(&mut held, &StagedStep { step: accept(), file: Some(file) }, &[1]);
        assert!(error.unwrap_err().starts_with("cannot write") && !held.keys.is_changing());
    }
}
