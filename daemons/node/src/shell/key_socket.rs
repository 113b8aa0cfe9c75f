//! Holds the cluster keys of the running daemon, and takes the steps of a key change from pcsd.
//!
//! The event loop checks a step, another thread puts its [`StagedFile`] in place, and the event loop
//! takes the step. So the daemon has the keys that it would read after a restart, and a disk that
//! stalls does not block the loop.
//!
//! A request is an `Option<StagedStep>` as JSON, and the response is a `Result<DaemonState, String>`.
//! A request without a step only asks for the state.

use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::Duration;

use corosync_conf::Conf;
use membership::heartbeat::{StagedFile, StagedStep};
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

type Response = Result<DaemonState, String>;

/// A request to the event loop.
#[derive(Debug)]
pub(super) struct KeyRequest {
    pub(super) action: KeyAction,
    pub(super) reply: oneshot::Sender<Response>,
}

#[derive(Debug)]
pub(super) enum KeyAction {
    /// Only returns the state.
    Report,
    /// Decides on a step, and changes nothing.
    Check(Step),
    /// Takes a checked step, which the files now have.
    Take(Step),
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

    /// Performs an action. Returns the new credentials, or `None` if the present ones still apply.
    pub(super) fn perform(
        &mut self,
        action: &KeyAction,
        state: &DaemonState,
        name_of: impl Fn(NodeId) -> String,
    ) -> Result<Option<(Keyring, Trust)>, KeyUseError> {
        match action {
            KeyAction::Report => Ok(None),
            KeyAction::Check(step) => {
                self.derive(&self.keys.after(step)?)?;
                let cut_off = step.would_cut_off(state).map(name_of);
                cut_off.map_or(Ok(None), |name| Err(KeyUseError::WouldCutOff(name)))
            }
            KeyAction::Take(step) => self.take(step),
        }
    }

    fn take(&mut self, step: &Step) -> Result<Option<(Keyring, Trust)>, KeyUseError> {
        let next = self.keys.after(step)?;
        let is_same = next.acts_like(&self.keys);
        let credentials = if is_same { None } else { Some(self.derive(&next)?) };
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
    let response = match serde_json::from_slice(&request)? {
        Some(step) => take_step(step, daemon).await,
        None => ask(KeyAction::Report, daemon).await,
    };
    tokio::time::timeout(CLIENT_TIMEOUT, client.write_all(&serde_json::to_vec(&response)?)).await?
}

async fn take_step(staged: StagedStep, daemon: &mpsc::Sender<KeyRequest>) -> Response {
    let StagedStep { step, file } = staged;
    ask(KeyAction::Check(step.clone()), daemon).await?;
    let commit = tokio::task::spawn_blocking(move || file.iter().try_for_each(StagedFile::commit));
    if let Err(error) = commit.await.map_err(|error| error.to_string())? {
        let error = model::with_causes(&error);
        tracing::warn!(target: exec::log::MEMBERSHIP, "cannot change the cluster key: {error}");
        return Err(error);
    }
    ask(KeyAction::Take(step), daemon).await
}

async fn ask(action: KeyAction, daemon: &mpsc::Sender<KeyRequest>) -> Response {
    let (reply, response) = oneshot::channel();
    // If the event loop has ended, this drops `reply`.
    drop(daemon.send(KeyRequest { action, reply }).await);
    response.await.unwrap_or_else(|_| Err("the node daemon is stopping".to_owned()))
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

    /// Sends a step to `held`, whose daemon hears the nodes `may_run`.
    async fn send(held: &mut ClusterKeys, step: StagedStep, may_run: &[u32]) -> Result<(), String> {
        let may_run = may_run.iter().copied().map(NodeId).collect();
        let state = DaemonState { may_run, ..DaemonState::default() };
        let (daemon, mut requests) = mpsc::channel::<KeyRequest>(1);
        let event_loop = async {
            while let Some(KeyRequest { action, reply }) = requests.recv().await {
                let done = held.perform(&action, &state, |node| format!("n{node}"));
                reply.send(done.map(|_| state.clone()).map_err(|error| error.to_string())).unwrap();
            }
        };
        tokio::join!(async move { take_step(step, &daemon).await }, event_loop).0.map(drop)
    }

    #[tokio::test]
    async fn a_step_that_would_cut_off_a_running_node_is_refused_and_changes_nothing() {
        let (mut held, root) = (held(), tempfile::tempdir().unwrap());
        let refusal = Err("n3 was left out, but may be running".to_owned());
        let switch = Step::Switch { id: ID, hosts: [NodeId(1)].into() };
        for (step, name) in [(accept(), "record"), (switch, "key")] {
            let (target, before) = (root.path().join(name), held.keys.clone());
            let staged = |has_file: bool| {
                let file = has_file.then(|| StagedFile::write(&target, b"new", 0o400).unwrap());
                StagedStep { step: step.clone(), file }
            };
            assert_eq!(send(&mut held, staged(true), &[1, 3]).await, refusal);
            assert!(!target.exists() && held.keys == before);
            assert_eq!(send(&mut held, staged(true), &[1]).await, Ok(()));
            assert!(target.exists() && held.keys != before);
            assert_eq!(send(&mut held, staged(false), &[1]).await, Ok(()));
            assert_eq!(send(&mut held, staged(false), &[1, 3]).await, refusal);
        }
    }

    #[tokio::test]
    async fn a_step_is_not_taken_if_its_file_cannot_be_replaced() {
        let (mut held, root) = (held(), tempfile::tempdir().unwrap());
        let file = StagedFile::write(&root.path().join("record"), b"new", 0o400).unwrap();
        assert!(file.cancel());
        let sent = send(&mut held, StagedStep { step: accept(), file: Some(file) }, &[1]).await;
        assert!(sent.unwrap_err().starts_with("cannot write") && !held.keys.is_changing());
    }
}
