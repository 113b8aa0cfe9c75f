//! The running cluster on this host, over its node daemon's socket. A tool makes few calls, so they
//! block; the small runtime they need is made with the first one.

use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::runtime::Runtime;
use tokio::task::JoinHandle;
use tonic::transport::Channel;

use crate::cib_source::{Cluster, SourceError};
use crate::interrupts::interrupted;
use crate::move_over::{self, Objection};
use cib::Element;
use cib::edit::{EditError, Request, Target};
use model::ExitCode;
use status::live::LiveInfo;
use wire::tools::action::WaitIdle;
use wire::tools::cluster_client::ClusterClient;
use wire::tools::{
    Action, AttributeReply, AttributeRequest, Caller, Change, InfoRequest, Outcome, QueryRequest,
    WatchRequest,
};

/// An election takes less than a second, on a busy machine a few: so often, and this far apart, a change is
/// tried again when there is no DC.
const ELECTION_LOOKS: u32 = 15;
const ELECTION_PAUSE: Duration = Duration::from_millis(200);

/// Timeout for the probes at the end of a move from Pacemaker.
const PROBES_TIMEOUT: Duration = Duration::from_secs(60);

/// Why the cluster could not be asked.
#[derive(Debug, thiserror::Error)]
pub enum LiveError {
    /// Nobody listens: the cluster does not run on this host.
    #[error("cluster is not currently running on this node")]
    NotRunning,
    /// The environment names a cluster on another host.
    #[error(
        "{0} is set and names the cluster of another host, but this program reaches only the \
         cluster of its own host; run the command on that host, or unset {0}"
    )]
    Elsewhere(&'static str),
    /// Somebody listens and the call failed.
    #[error("the cluster's daemon did not answer: {0}")]
    Failed(String),
    /// The access lists do not let this user.
    #[error("{0}")]
    Denied(String),
    /// It was asked for a change while only a plan was wanted.
    #[error("this can't be planned: part of it is no change of the configuration")]
    ReadOnly,
    /// It answered what makes no sense.
    #[error("the cluster's daemon answered what makes no sense: {0}")]
    Nonsense(String),
    /// Somebody does not want to wait any longer.
    #[error("interrupted")]
    Interrupted,
}

impl LiveError {
    /// Returns the exit status that tools use for it.
    pub fn code(&self) -> ExitCode {
        match self {
            Self::NotRunning => ExitCode::Disconnect,
            Self::Elsewhere(_) => ExitCode::UnimplementFeature,
            Self::Failed(_) => ExitCode::Protocol,
            Self::Denied(_) => ExitCode::InsufficientPriv,
            Self::ReadOnly => ExitCode::Usage,
            Self::Nonsense(_) => ExitCode::Software,
            Self::Interrupted => ExitCode::Error,
        }
    }
}

/// What was asked for of the document.
#[derive(Debug)]
pub struct Excerpt {
    /// It, or more.
    pub document: Element,
    /// Nothing is left out.
    pub is_whole: bool,
}

/// A connection to this host's node daemon.
#[derive(Debug)]
pub struct Live {
    runtime: Runtime,
    client: ClusterClient<Channel>,
    caller: Caller,
    read_only: bool,
    /// Ends a move from Pacemaker whatever the first plan is.
    force: bool,
    /// What was asked for before it is needed.
    ahead: Option<JoinHandle<Result<LiveInfo, LiveError>>>,
}

/// The address of a node daemon, and the identity that a client gives to it.
#[derive(Clone, Debug)]
pub struct Endpoint {
    socket: PathBuf,
    tool: String,
    /// The user whose access rights apply, or `None` for the effective user of this process.
    user: Option<String>,
    /// The environment variable that selects the cluster of another host, if one is set.
    remote_variable: Option<&'static str>,
}

impl Endpoint {
    /// Creates an endpoint for the user of this process. The cluster records changes under the name `tool`.
    pub fn new(socket: PathBuf, tool: &str) -> Self {
        Self { socket, tool: tool.to_owned(), user: None, remote_variable: None }
    }

    /// Creates an endpoint from `SYSTOLE_ROOT`, `CIB_user`, `CIB_server` and `CIB_port`.
    pub fn from_environment(tool: &str) -> Self {
        Self {
            user: std::env::var("CIB_user").ok(),
            remote_variable: names_another_host(|name| std::env::var_os(name)),
            ..Self::new(crate::hosts::paths().node_socket(), tool)
        }
    }

    /// Acts on behalf of another user. The node daemon allows that only to privileged callers.
    pub fn with_user(self, user: &str) -> Self {
        Self { user: Some(user.to_owned()), ..self }
    }

    /// Connects to the node daemon.
    ///
    /// # Errors
    /// Returns an error if the cluster does not run here, or the environment selects another host.
    pub fn connect(&self) -> Result<Live, LiveError> {
        if let Some(variable) = self.remote_variable {
            return Err(LiveError::Elsewhere(variable));
        }
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(|e| LiveError::Failed(e.to_string()))?;
        let client = runtime
            .block_on(wire::client::cluster(&self.socket))
            .map_err(|_unreachable| why_unreachable(&self.socket))?;
        let user = self.user.clone().unwrap_or_else(effective_user);
        let caller = Caller { user, client: self.tool.clone(), groups: Vec::new() };
        Ok(Live { runtime, client, caller, read_only: false, force: false, ahead: None })
    }
}

fn effective_user() -> String {
    let id = nix::unistd::geteuid();
    if id.is_root() {
        return "root".to_owned();
    }
    let user = nix::unistd::User::from_uid(id).ok().flatten();
    user.map_or_else(|| id.to_string(), |user| user.name)
}

impl Live {
    /// Sets whether requests that could change anything fail with [`LiveError::ReadOnly`].
    pub fn set_read_only(&mut self, read_only: bool) {
        self.read_only = read_only;
    }

    /// Returns the connection for a command that has, or lacks, `--force`.
    pub fn with_force(self, force: bool) -> Self {
        Self { force, ..self }
    }

    fn writable(&self) -> Result<(), LiveError> {
        if self.read_only { Err(LiveError::ReadOnly) } else { Ok(()) }
    }

    /// Connects to the node daemon whose socket `SYSTOLE_ROOT` and the usual path name.
    ///
    /// # Errors
    /// The cluster does not run here, or the caller means another one.
    pub fn connect(tool: &str) -> Result<Self, LiveError> {
        Endpoint::from_environment(tool).connect()
    }

    /// Changes the configuration; returns when the change is committed, or refused. Where a DC is just being elected, or
    /// hands over, nothing was done, and it waits a moment for that.
    ///
    /// # Errors
    /// The call failed; whether the change was made is then unknown.
    pub fn change(&mut self, change: Change) -> Result<Outcome, LiveError> {
        self.writable()?;
        let change = Change { caller: Some(self.caller.clone()), ends_move: self.force, ..change };
        let outcome = self.apply_when_elected(change.clone())?;
        if ExitCode::from_code(outcome.code) != ExitCode::Unsafe || change.ends_move {
            return Ok(outcome);
        }
        // The change ends a move from Pacemaker, and the DC wants its plan checked.
        let objections = if self.wait_idle(PROBES_TIMEOUT)? {
            let document = self.query(None).map_err(|error| LiveError::Failed(error.chain()))?;
            move_over::objections(&document)
        } else {
            vec![Objection::Busy]
        };
        if objections.is_empty() {
            return self.apply_when_elected(Change { ends_move: true, ..change });
        }
        let message =
            move_over::refusal(&objections, "pcs property set maintenance-mode=false --force");
        Ok(Outcome { message, ..outcome })
    }

    fn apply_when_elected(&mut self, change: Change) -> Result<Outcome, LiveError> {
        for _ in 0..ELECTION_LOOKS {
            let outcome = self.apply(change.clone())?;
            if !is_to_be_tried_again(ExitCode::from_code(outcome.code)) {
                return Ok(outcome);
            }
            self.pause(ELECTION_PAUSE);
        }
        self.apply(change)
    }

    fn apply(&mut self, change: Change) -> Result<Outcome, LiveError> {
        Ok(self.runtime.block_on(self.client.apply(change)).map_err(failed)?.into_inner())
    }

    /// Changes the configuration, if it is still of the version (`admin_epoch.epoch`) that `base`
    /// names; the error's code is [`ExitCode::Old`] when it is not.
    ///
    /// # Errors
    /// The change was refused, or the call failed.
    pub fn change_from(&mut self, request: &Request, base: String) -> Result<(), SourceError> {
        let change = Change { base, ..to_wire(request) };
        accepted(&self.change(change)?)
    }

    /// Has the cluster do something; returns when it is done, or accepted where it takes time.
    ///
    /// # Errors
    /// The call failed.
    pub fn act(&mut self, kind: wire::tools::action::Kind) -> Result<Outcome, LiveError> {
        self.writable()?;
        let action = Action { caller: Some(self.caller.clone()), kind: Some(kind) };
        Ok(self.runtime.block_on(self.client.act(action)).map_err(failed)?.into_inner())
    }

    /// Waits for a moment, where this node does not know yet what the others decided.
    pub fn pause(&mut self, time: Duration) {
        self.runtime.block_on(async { tokio::time::sleep(time).await });
    }

    /// Waits until no transition is in progress; false when that took longer than `patience`.
    ///
    /// # Errors
    /// The call failed, no node decides, or a signal came that is held back.
    pub fn wait_idle(&mut self, patience: Duration) -> Result<bool, LiveError> {
        self.writable()?;
        let timeout_ms = u64::try_from(patience.as_millis()).unwrap_or(u64::MAX);
        let kind = wire::tools::action::Kind::WaitIdle(WaitIdle { timeout_ms });
        let action = Action { caller: Some(self.caller.clone()), kind: Some(kind) };
        let answer = async {
            tokio::select! {
                answer = self.client.act(action) => Ok(answer.map_err(failed)?.into_inner()),
                () = interrupted() => Err(LiveError::Interrupted),
            }
        };
        let outcome = self.runtime.block_on(answer)?;
        match ExitCode::from_code(outcome.code) {
            ExitCode::Ok => Ok(true),
            ExitCode::Timeout => Ok(false),
            _ => Err(LiveError::Failed(outcome.message)),
        }
    }

    /// Asks for transient attributes, or sets or takes one away.
    ///
    /// # Errors
    /// The call failed.
    pub fn attributes(&mut self, request: AttributeRequest) -> Result<AttributeReply, LiveError> {
        if request.verb() != wire::tools::attribute_request::Verb::Query {
            self.writable()?;
        }
        let request = AttributeRequest { caller: Some(self.caller.clone()), ..request };
        Ok(self.runtime.block_on(self.client.attributes(request)).map_err(failed)?.into_inner())
    }

    /// Returns what is known beside the document.
    ///
    /// # Errors
    /// The call failed.
    pub fn info(&mut self) -> Result<LiveInfo, LiveError> {
        self.runtime.block_on(info(&mut self.client, &self.caller))
    }

    /// Begins to ask for [`Self::info_with_obstacles`]: the answer comes while something else is asked for and read.
    pub fn ask_ahead(&mut self) {
        let asked = info_with_obstacles(self.client.clone(), self.caller.clone());
        self.ahead = Some(self.runtime.spawn(asked));
    }

    /// Returns what is known beside the document, with what the DC waits for: only the DC itself
    /// knows that, and people ask any node.
    ///
    /// # Errors
    /// The call failed.
    pub fn info_with_obstacles(&mut self) -> Result<LiveInfo, LiveError> {
        match self.ahead.take() {
            Some(asked) => self
                .runtime
                .block_on(asked)
                .unwrap_or_else(|gone| Err(LiveError::Failed(gone.to_string()))),
            None => {
                let (client, caller) = (self.client.clone(), self.caller.clone());
                self.runtime.block_on(info_with_obstacles(client, caller))
            }
        }
    }

    /// Waits until something happens in the cluster, but no longer than `limit`.
    ///
    /// # Errors
    /// The call failed.
    pub fn wait_for_event(&mut self, limit: Duration) -> Result<(), LiveError> {
        let Self { runtime, client, caller, .. } = self;
        let event = async {
            let mut stream = client
                .watch(WatchRequest { caller: Some(caller.clone()) })
                .await
                .map_err(failed)?
                .into_inner();
            stream.message().await.map(drop).map_err(failed)
        };
        runtime.block_on(async { tokio::time::timeout(limit, event).await }).unwrap_or(Ok(()))
    }

    /// Calls `each` with every event of the journal (a JSON object) from now on, until it returns
    /// false or the node daemon ends.
    ///
    /// # Errors
    /// The call failed.
    pub fn watch(&mut self, mut each: impl FnMut(&str) -> bool) -> Result<(), LiveError> {
        self.runtime.block_on(async {
            let mut stream = self
                .client
                .watch(WatchRequest { caller: Some(self.caller.clone()) })
                .await
                .map_err(failed)?
                .into_inner();
            while let Some(line) = stream.message().await.map_err(failed)? {
                if !each(&line.text) {
                    break;
                }
            }
            Ok(())
        })
    }
}

async fn info(client: &mut ClusterClient<Channel>, caller: &Caller) -> Result<LiveInfo, LiveError> {
    let answer = client.info(InfoRequest { caller: Some(caller.clone()) }).await.map_err(failed)?;
    serde_json::from_str(&answer.into_inner().text).map_err(|e| LiveError::Nonsense(e.to_string()))
}

async fn info_with_obstacles(
    mut client: ClusterClient<Channel>,
    caller: Caller,
) -> Result<LiveInfo, LiveError> {
    // nearly always another node is the DC, so it is asked before that is known
    let obstacles = tokio::spawn({
        let (mut client, caller) = (client.clone(), Some(caller.clone()));
        let kind = wire::tools::action::Kind::WaitIdle(WaitIdle { timeout_ms: 0 });
        async move { client.act(Action { caller, kind: Some(kind) }).await }
    });
    let mut info = info(&mut client, &caller).await?;
    if info.dc.as_ref().is_none_or(|dc| *dc == info.local_node) {
        return Ok(info);
    }
    // a DC that does not answer is noticed by the membership, and a status is shown all the same
    let Ok(Ok(answer)) = obstacles.await else { return Ok(info) };
    if let Ok(all) = cib::parse(&answer.into_inner().xml) {
        let texts = all.children().filter_map(|one| one.get("text").map(str::to_owned));
        // it knows what this node has seen of it, too
        info.waiting = texts.collect();
    }
    Ok(info)
}

/// Says why nobody answers on the node daemon's socket; the transport keeps that to itself.
fn why_unreachable(socket: &Path) -> LiveError {
    match std::os::unix::net::UnixStream::connect(socket) {
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
            LiveError::Denied(format!(
                "this user may not ask the cluster on this node; use root, or a user of the group {}",
                pcs::cluster::protocol::USERS_GROUP
            ))
        }
        _ => LiveError::NotRunning,
    }
}

/// Returns the variable by which the caller asks for the cluster of another host. Pacemaker's tools
/// then connect there, so a change must not be made here.
fn names_another_host(value: impl Fn(&str) -> Option<std::ffi::OsString>) -> Option<&'static str> {
    let is_set = |name: &&str| value(name).is_some_and(|value| !value.is_empty());
    ["CIB_server", "CIB_port"].into_iter().find(is_set)
}

#[allow(clippy::needless_pass_by_value, reason = "for map_err")]
fn failed(status: tonic::Status) -> LiveError {
    match status.code() {
        tonic::Code::Unavailable if is_timeout(&status) => LiveError::Failed(
            "it hangs; a change may still take effect when it continues".to_owned(),
        ),
        tonic::Code::Unavailable => LiveError::NotRunning,
        tonic::Code::PermissionDenied => LiveError::Denied(status.message().to_owned()),
        _ => LiveError::Failed(status.message().to_owned()),
    }
}

/// Returns `true` if a call has failed because the node daemon did not respond to a ping.
fn is_timeout(status: &tonic::Status) -> bool {
    model::find_cause(status).is_some_and(hyper::Error::is_timeout)
}

impl From<LiveError> for SourceError {
    fn from(error: LiveError) -> Self {
        match error {
            LiveError::NotRunning => Self::NotConnected,
            LiveError::Elsewhere(_)
            | LiveError::Failed(_)
            | LiveError::Denied(_)
            | LiveError::ReadOnly
            | LiveError::Nonsense(_)
            | LiveError::Interrupted => {
                Self::Cluster { code: error.code(), message: error.to_string() }
            }
        }
    }
}

impl Live {
    /// Returns the document with an empty status section: the status is most of a large document,
    /// and who changes the configuration has no use for it.
    ///
    /// # Errors
    /// The call failed.
    pub fn configuration(&mut self) -> Result<Element, SourceError> {
        let request = QueryRequest { without_status: true, ..QueryRequest::default() };
        // a node daemon of an earlier version sends the status all the same
        self.ask(request).map(with_empty_status)
    }

    /// Returns the status section, with the histories of these primitives only.
    ///
    /// # Errors
    /// The call failed.
    pub fn histories(&mut self, primitives: Vec<String>) -> Result<Element, SourceError> {
        let section = "status".to_owned();
        self.ask(QueryRequest { section, histories_of: primitives, ..QueryRequest::default() })
    }

    /// Returns what of the document the state of nodes and resources is read from.
    ///
    /// # Errors
    /// The call failed.
    pub fn state(&mut self) -> Result<Excerpt, SourceError> {
        self.excerpt(QueryRequest { for_state: true, ..QueryRequest::default() })
    }

    /// Returns what of the document explains a resource.
    ///
    /// # Errors
    /// The call failed.
    pub fn about_resource(&mut self, id: &str) -> Result<Excerpt, SourceError> {
        let about_resource = id.to_owned();
        self.excerpt(QueryRequest { about_resource, ..QueryRequest::default() })
    }

    fn ask(&mut self, request: QueryRequest) -> Result<Element, SourceError> {
        Ok(self.excerpt(request)?.document)
    }

    fn excerpt(&mut self, request: QueryRequest) -> Result<Excerpt, SourceError> {
        let request = QueryRequest { caller: Some(self.caller.clone()), ..request };
        let answer = self.runtime.block_on(self.client.query(request)).map_err(failed)?;
        let wire::tools::Document { xml, is_excerpt } = answer.into_inner();
        let text = std::str::from_utf8(&xml).map_err(|e| LiveError::Nonsense(e.to_string()))?;
        let document = cib::parse(text).map_err(|e| LiveError::Nonsense(e.to_string()))?;
        Ok(Excerpt { document, is_whole: !is_excerpt })
    }
}

/// Returns a document without what its status section holds.
pub fn with_empty_status(mut document: Element) -> Element {
    document.retain_children(|child| child.name() != "status");
    document.with_child(Element::new("status"))
}

impl Cluster for Live {
    fn query(&mut self, section: Option<&str>) -> Result<Element, SourceError> {
        let section = section.unwrap_or_default().to_owned();
        self.ask(QueryRequest { section, ..QueryRequest::default() })
    }

    fn query_at_once(&mut self) -> Result<Element, SourceError> {
        self.ask(QueryRequest { at_once: true, ..QueryRequest::default() })
    }

    fn change(&mut self, request: &Request) -> Result<(), SourceError> {
        accepted(&Self::change(self, to_wire(request))?)
    }
}

fn accepted(outcome: &Outcome) -> Result<(), SourceError> {
    match ExitCode::from_code(outcome.code) {
        ExitCode::Ok => Ok(()),
        code => Err(EditError { code, message: outcome.message.clone() }.into()),
    }
}

/// Returns a request's wire form.
fn to_wire(request: &Request) -> Change {
    let (action, target, xml) = match request {
        Request::Create { target, xml } => ("create", Some(target), Some(xml)),
        Request::Modify { target, xml, .. } => ("modify", Some(target), Some(xml)),
        Request::Replace { target, xml } => ("replace", Some(target), Some(xml)),
        Request::Delete { target, xml } => ("delete", Some(target), xml.as_ref()),
        Request::DeleteAll { target, xml } => ("delete-all", Some(target), xml.as_ref()),
        Request::Patch(patch) => ("patch", None, Some(patch)),
        Request::Upgrade => ("upgrade", None, None),
        Request::Erase => ("erase", None, None),
        Request::Bump => ("bump", None, None),
    };
    let (section, xpath) = match target {
        Some(Target::Section(name)) => (name.clone(), String::new()),
        Some(Target::XPath(path)) => (String::new(), path.clone()),
        Some(Target::Document) | None => (String::new(), String::new()),
    };
    Change {
        action: action.to_owned(),
        xml: xml.map(Element::to_xml).unwrap_or_default(),
        section,
        xpath,
        allow_create: matches!(request, Request::Modify { allow_create: true, .. }),
        ..Change::default()
    }
}

/// Tells whether nothing was done, and a moment later somebody can.
fn is_to_be_tried_again(code: ExitCode) -> bool {
    matches!(code, ExitCode::NoDc | ExitCode::TempFail)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;
    use std::os::unix::net::UnixListener;

    use model::ExitCode;

    use super::{LiveError, is_to_be_tried_again, why_unreachable};

    #[test]
    fn what_may_have_been_done_is_not_tried_again() {
        for code in [ExitCode::Ok, ExitCode::Indeterminate, ExitCode::Old, ExitCode::Quorum] {
            assert!(!is_to_be_tried_again(code), "{code:?}");
        }
        assert!(is_to_be_tried_again(ExitCode::TempFail), "the DC hands over");
    }

    #[test]
    fn a_user_who_is_not_let_in_does_not_hear_that_the_cluster_is_stopped() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("node.sock");
        assert!(matches!(why_unreachable(&socket), LiveError::NotRunning));
        let _listener = UnixListener::bind(&socket).unwrap();
        let allow = |mode| {
            let mode = std::fs::Permissions::from_mode(mode);
            std::fs::set_permissions(directory.path(), mode).unwrap();
        };
        allow(0o000);
        let told = std::thread::spawn(move || {
            // root is let in everywhere; this thread alone becomes somebody else
            nix::unistd::setfsuid(nix::unistd::Uid::from_raw(65_534));
            why_unreachable(&socket)
        });
        let told = told.join().unwrap();
        allow(0o700);
        assert!(matches!(&told, LiveError::Denied(text) if text.contains("haclient")), "{told}");
    }
}
