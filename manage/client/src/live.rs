//! A blocking client for the local node daemon's socket. Each connection has its own
//! single-threaded runtime.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use tokio::runtime::Runtime;
use tokio::task::JoinHandle;
use tonic::transport::Channel;

use crate::cib_source::{Cluster, SourceError};
use crate::interrupts::interrupted;
use crate::move_over::{self, Objection};
use cib::Element;
use cib::edit::{EditError, Request, Target};
use model::ExitCode;
use model::ticket::{self, TicketEdit};
use status::live::LiveInfo;
use status::rights::Right;
use wire::tools::action::WaitIdle;
use wire::tools::cluster_client::ClusterClient;
use wire::tools::{
    Action, AttributeReply, AttributeRequest, Caller, Change, InfoRequest, Outcome, QueryRequest,
    WatchRequest,
};

/// The number of retries for a request while there is no DC. An election takes less than a second,
/// or a few seconds on a busy host.
const ELECTION_RETRIES: u32 = 15;
const ELECTION_PAUSE: Duration = Duration::from_millis(200);

/// The number of checks for the restored tickets of a move, and the time between them.
const TICKET_POLLS: u32 = 25;
const TICKET_PAUSE: Duration = Duration::from_millis(200);

/// The maximum time for which a grant with an expiry time waits for a DC.
const RENEWAL_WAIT_MAX: Duration = Duration::from_secs(60);

/// The time to wait for resource probes to finish before maintenance mode ends after a migration
/// from Pacemaker.
const PROBES_TIMEOUT: Duration = Duration::from_secs(60);

/// An error from a request to the local node daemon.
#[derive(Debug, thiserror::Error)]
pub enum LiveError {
    /// The cluster is not running on this host.
    #[error("cluster is not currently running on this node{}", crate::hosts::remote_node_note())]
    NotRunning,
    /// The given environment variable selects a cluster on another host, which is unsupported.
    #[error(
        "{0} is set and names the cluster of another host, but Systole's tools reach only the \
         cluster of the local host. Run the command on that host, or unset {0}"
    )]
    RemoteCluster(&'static str),
    /// The connection succeeded, but the request failed.
    #[error("the node daemon did not respond: {0}")]
    Failed(String),
    /// The user lacks permission.
    #[error("{0}")]
    Denied(String),
    /// A change was requested on a read-only connection, as in a dry run.
    #[error("this command cannot be planned, because it does more than change the configuration")]
    ReadOnly,
    /// The response could not be parsed.
    #[error("the node daemon sent an invalid response: {0}")]
    InvalidResponse(String),
    /// A signal interrupted the wait.
    #[error("interrupted")]
    Interrupted,
}

impl LiveError {
    /// Returns the exit status that command-line tools use for this error.
    pub fn code(&self) -> ExitCode {
        match self {
            Self::NotRunning => ExitCode::Disconnect,
            Self::RemoteCluster(_) => ExitCode::UnimplementFeature,
            Self::Failed(_) => ExitCode::Protocol,
            Self::Denied(_) => ExitCode::InsufficientPriv,
            Self::ReadOnly => ExitCode::Usage,
            Self::InvalidResponse(_) => ExitCode::Software,
            Self::Interrupted => ExitCode::Error,
        }
    }
}

/// The response to a query for part of the CIB.
#[derive(Debug)]
pub struct Excerpt {
    /// The requested part of the CIB, and possibly more.
    pub document: Element,
    /// `true` if `document` is the complete CIB.
    pub is_whole: bool,
}

/// A connection to this host's node daemon.
#[derive(Debug)]
pub struct Live {
    runtime: Runtime,
    client: ClusterClient<Channel>,
    caller: Caller,
    read_only: bool,
    /// `true` to end maintenance mode after a migration from Pacemaker even if the resulting
    /// transition would disrupt resources.
    force: bool,
    is_filtered: bool,
    /// The pending background request for the cluster's runtime state, started by `prefetch_info`.
    prefetched_info: Option<JoinHandle<Result<LiveInfo, LiveError>>>,
}

/// The address of a node daemon, and the identity that a client presents to that daemon.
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
    /// Creates an endpoint that acts as the user of this process. `tool` is the client name that
    /// the cluster records with each change.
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

    /// Makes this endpoint send its requests on behalf of `user`. The node daemon allows this only
    /// for privileged callers.
    pub fn with_user(self, user: &str) -> Self {
        Self { user: Some(user.to_owned()), ..self }
    }

    /// Returns the user on whose behalf requests are sent, unless it is the user of this process.
    pub fn user(&self) -> Option<&str> {
        self.user.as_deref()
    }

    /// Returns `true` if this process runs as root, and acts on behalf of no user other than root
    /// or hacluster.
    pub fn is_root(&self) -> bool {
        nix::unistd::geteuid().is_root() && self.user().is_none_or(cib::acl::is_exempt)
    }

    /// Connects to the node daemon.
    ///
    /// # Errors
    /// Returns an error if the cluster does not run here, or the environment selects another host.
    pub fn connect(&self) -> Result<Live, LiveError> {
        if let Some(variable) = self.remote_variable {
            return Err(LiveError::RemoteCluster(variable));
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
        Ok(Live {
            runtime,
            client,
            caller,
            read_only: false,
            force: false,
            is_filtered: false,
            prefetched_info: None,
        })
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

    /// Sets whether the command was given `--force`.
    pub fn with_force(self, force: bool) -> Self {
        Self { force, ..self }
    }

    fn writable(&self) -> Result<(), LiveError> {
        if self.read_only { Err(LiveError::ReadOnly) } else { Ok(()) }
    }

    /// Connects to the local node daemon. `SYSTOLE_ROOT` prefixes the socket path.
    ///
    /// # Errors
    /// Returns an error if the cluster is not running here or the environment selects a remote
    /// cluster.
    pub fn connect(tool: &str) -> Result<Self, LiveError> {
        Endpoint::from_environment(tool).connect()
    }

    /// Submits a configuration change and waits until it is committed or rejected. Retries briefly
    /// during a DC election or handover.
    ///
    /// # Errors
    /// Returns an error if the request fails. The change may or may not have been applied.
    pub fn change(&mut self, change: Change) -> Result<Outcome, LiveError> {
        self.writable()?;
        let change = Change { caller: Some(self.caller.clone()), ends_move: self.force, ..change };
        if change.ends_move {
            self.await_tickets();
        }
        let outcome = self.apply_when_elected(change.clone())?;
        if ExitCode::from_code(outcome.code) != ExitCode::Unsafe || change.ends_move {
            return Ok(outcome);
        }
        // The change would end maintenance mode after a migration from Pacemaker. The DC allows
        // that only after a check that the resulting transition disrupts nothing, so run that check
        // now.
        self.await_tickets();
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

    /// Waits briefly for the tickets that the nodes restore during a move, because its end would
    /// discard them.
    fn await_tickets(&mut self) {
        let was_filtered = self.is_filtered;
        // The properties are cheap to read, and usually show that there is no move.
        let section = "crm_config".to_owned();
        let request = QueryRequest { section, at_once: true, ..QueryRequest::default() };
        let is_moving = self.query_document(request).is_ok_and(|properties| {
            properties.descendants().any(|pair| pair.get("name") == Some(cib::move_over::SAVED))
        });
        for _ in 0..TICKET_POLLS {
            if !is_moving || !self.query_at_once().is_ok_and(|cib| move_over::awaits_tickets(&cib))
            {
                break;
            }
            self.pause(TICKET_PAUSE);
        }
        self.is_filtered = was_filtered;
    }

    fn apply_when_elected(&mut self, change: Change) -> Result<Outcome, LiveError> {
        self.when_elected(|live| live.apply(change.clone()))
    }

    /// Sends a request that needs the DC, and repeats it while the cluster is electing one.
    fn when_elected(
        &mut self,
        mut request: impl FnMut(&mut Self) -> Result<Outcome, LiveError>,
    ) -> Result<Outcome, LiveError> {
        for _ in 0..ELECTION_RETRIES {
            let outcome = request(self)?;
            if !is_retryable(ExitCode::from_code(outcome.code)) {
                return Ok(outcome);
            }
            self.pause(ELECTION_PAUSE);
        }
        request(self)
    }

    fn apply(&mut self, change: Change) -> Result<Outcome, LiveError> {
        Ok(self.runtime.block_on(self.client.apply(change)).map_err(failed)?.into_inner())
    }

    /// Asks the local node daemon a question that travels as a change, and changes nothing.
    pub fn ask(&mut self, question: Change) -> Result<Outcome, LiveError> {
        self.apply(Change { caller: Some(self.caller.clone()), ..question })
    }

    /// Fails if the access lists deny `right` to the caller. Changes nothing. An older daemon does
    /// not know the question, which then succeeds.
    pub fn check_right(&mut self, right: Right, patch: Option<&Element>) -> Result<(), LiveError> {
        self.ask(Change {
            action: right.action().to_owned(),
            xml: patch.map(Element::to_xml).unwrap_or_default(),
            ..Change::default()
        })
        .map(drop)
    }

    /// Changes the configuration if its version (`admin_epoch.epoch`) still equals `base`.
    /// `continues` is the version of the same command's previous commit, and `undoes` that of the
    /// change which this one reverses. Both may be empty.
    ///
    /// # Errors
    /// Returns an error if the change is rejected or the request fails. A version mismatch has the
    /// code [`ExitCode::Old`].
    pub fn change_from(
        &mut self,
        request: &Request,
        base: String,
        continues: String,
        undoes: String,
    ) -> Result<(), SourceError> {
        let change = Change { base, continues, undoes, ..to_wire(request) };
        accepted(&self.change(change)?)
    }

    /// Requests a cluster action. Returns when the action has finished or, for a long-running
    /// action, has been accepted.
    pub fn act(&mut self, kind: wire::tools::action::Kind) -> Result<Outcome, LiveError> {
        self.writable()?;
        let action = Action { caller: Some(self.caller.clone()), kind: Some(kind) };
        Ok(self.runtime.block_on(self.client.act(action)).map_err(failed)?.into_inner())
    }

    /// Sleeps for `time`, for example to let a cluster decision reach this node.
    pub fn pause(&mut self, time: Duration) {
        self.runtime.block_on(async { tokio::time::sleep(time).await });
    }

    /// Waits until no transition is in progress. Returns `false` if `timeout` expires first. Like a
    /// change, the request outlasts a DC election or handover.
    ///
    /// # Errors
    /// Returns an error if the request fails, there is no DC, or a signal interrupts the wait.
    pub fn wait_idle(&mut self, timeout: Duration) -> Result<bool, LiveError> {
        self.writable()?;
        let begin = Instant::now();
        let outcome =
            self.when_elected(|live| live.ask_idle(timeout.saturating_sub(begin.elapsed())))?;
        match ExitCode::from_code(outcome.code) {
            ExitCode::Ok => Ok(true),
            ExitCode::Timeout => Ok(false),
            _ => Err(LiveError::Failed(outcome.message)),
        }
    }

    fn ask_idle(&mut self, timeout: Duration) -> Result<Outcome, LiveError> {
        let timeout_ms = u64::try_from(timeout.as_micros().div_ceil(1_000)).unwrap_or(u64::MAX);
        let kind = wire::tools::action::Kind::WaitIdle(WaitIdle { timeout_ms });
        let action = Action { caller: Some(self.caller.clone()), kind: Some(kind) };
        let response = async {
            tokio::select! {
                response = self.client.act(action) => Ok(response.map_err(failed)?.into_inner()),
                () = interrupted() => Err(LiveError::Interrupted),
            }
        };
        self.runtime.block_on(response)
    }

    /// Queries, sets or deletes transient node attributes.
    pub fn attributes(&mut self, request: AttributeRequest) -> Result<AttributeReply, LiveError> {
        if request.verb() != wire::tools::attribute_request::Verb::Query {
            self.writable()?;
        }
        let request = AttributeRequest { caller: Some(self.caller.clone()), ..request };
        Ok(self.runtime.block_on(self.client.attributes(request)).map_err(failed)?.into_inner())
    }

    /// Returns the runtime state that is not stored in the CIB.
    pub fn info(&mut self) -> Result<LiveInfo, LiveError> {
        self.runtime.block_on(info(&mut self.client, &self.caller))
    }

    /// Starts the request for [`Self::info_with_obstacles`] in the background, so that it overlaps
    /// with other requests.
    pub fn prefetch_info(&mut self) {
        let asked = info_with_obstacles(self.client.clone(), self.caller.clone());
        self.prefetched_info = Some(self.runtime.spawn(asked));
    }

    /// Returns the runtime state that is not stored in the CIB, including the conditions that the
    /// DC is waiting for. If another node is the DC, those conditions are fetched from it.
    pub fn info_with_obstacles(&mut self) -> Result<LiveInfo, LiveError> {
        match self.prefetched_info.take() {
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

    /// Waits for the next cluster event, for at most `limit`.
    pub fn wait_for_event(&mut self, limit: Duration) -> Result<(), LiveError> {
        let Self { runtime, client, caller, .. } = self;
        let event = async {
            let mut stream = client
                .watch(WatchRequest { caller: Some(caller.clone()), state_changes: false })
                .await
                .map_err(failed)?
                .into_inner();
            stream.message().await.map(drop).map_err(failed)
        };
        runtime.block_on(async { tokio::time::timeout(limit, event).await }).unwrap_or(Ok(()))
    }

    /// Calls `each` with every new journal event as a JSON object, until `each` returns `false` or
    /// the node daemon exits.
    pub fn watch(&mut self, mut each: impl FnMut(&str) -> bool) -> Result<(), LiveError> {
        self.runtime.block_on(async {
            let mut stream = self
                .client
                .watch(WatchRequest { caller: Some(self.caller.clone()), state_changes: false })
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
    let response =
        client.info(InfoRequest { caller: Some(caller.clone()) }).await.map_err(failed)?;
    serde_json::from_str(&response.into_inner().text)
        .map_err(|e| LiveError::InvalidResponse(e.to_string()))
}

async fn info_with_obstacles(
    mut client: ClusterClient<Channel>,
    caller: Caller,
) -> Result<LiveInfo, LiveError> {
    // Ask the DC what it is waiting for. It is usually another node, so send this request in
    // parallel with the local one.
    let obstacles = tokio::spawn({
        let (mut client, caller) = (client.clone(), Some(caller.clone()));
        let kind = wire::tools::action::Kind::WaitIdle(WaitIdle { timeout_ms: 0 });
        async move { client.act(Action { caller, kind: Some(kind) }).await }
    });
    let mut info = info(&mut client, &caller).await?;
    if info.dc.as_ref().is_none_or(|dc| *dc == info.local_node) {
        return Ok(info);
    }
    // Return the local information alone if the DC does not respond. The membership layer detects
    // that failure.
    let Ok(Ok(response)) = obstacles.await else { return Ok(info) };
    if let Some(waits) = status::live::Wait::list_from_xml(&response.into_inner().xml) {
        // Replace the local list of pending conditions with the DC's, which includes all of them.
        info.set_waits(waits);
    }
    Ok(info)
}

/// Determines why the node daemon's socket is unreachable. The transport error does not expose the
/// cause.
fn why_unreachable(socket: &Path) -> LiveError {
    match std::os::unix::net::UnixStream::connect(socket) {
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
            LiveError::Denied(format!(
                "this user may not access the cluster on this node; use root, or a user of the \
                 group {}",
                pcs::cluster::protocol::USERS_GROUP
            ))
        }
        _ => LiveError::NotRunning,
    }
}

/// Returns `CIB_server` or `CIB_port` if that environment variable is set. These variables make
/// Pacemaker's tools connect to a remote cluster, so the local cluster must not be changed.
fn names_another_host(value: impl Fn(&str) -> Option<std::ffi::OsString>) -> Option<&'static str> {
    let is_set = |name: &&str| value(name).is_some_and(|value| !value.is_empty());
    ["CIB_server", "CIB_port"].into_iter().find(is_set)
}

#[allow(clippy::needless_pass_by_value, reason = "for map_err")]
fn failed(status: tonic::Status) -> LiveError {
    match status.code() {
        tonic::Code::Unavailable if is_timeout(&status) => LiveError::Failed(
            "the request timed out; a requested change may still take effect later".to_owned(),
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
            LiveError::RemoteCluster(_)
            | LiveError::Failed(_)
            | LiveError::Denied(_)
            | LiveError::ReadOnly
            | LiveError::InvalidResponse(_)
            | LiveError::Interrupted => {
                Self::Cluster { code: error.code(), message: error.to_string() }
            }
        }
    }
}

impl Live {
    /// Returns the CIB with an empty status section. The status is most of a large CIB and is not
    /// needed to edit the configuration.
    pub fn configuration(&mut self) -> Result<Element, SourceError> {
        let request = QueryRequest { without_status: true, ..QueryRequest::default() };
        // Empty the status section here too, because an older node daemon sends it anyway.
        self.query_document(request).map(with_empty_status)
    }

    /// Returns the status section with the operation histories of only these primitives.
    pub fn histories(&mut self, primitives: Vec<String>) -> Result<Element, SourceError> {
        let section = "status".to_owned();
        self.query_document(QueryRequest {
            section,
            histories_of: primitives,
            ..QueryRequest::default()
        })
    }

    /// Returns the parts of the CIB needed to determine the state of nodes and resources.
    pub fn state(&mut self) -> Result<Excerpt, SourceError> {
        self.excerpt(QueryRequest { for_state: true, ..QueryRequest::default() })
    }

    /// Returns the parts of the CIB needed to explain the state of one resource.
    pub fn about_resource(&mut self, id: &str) -> Result<Excerpt, SourceError> {
        let about_resource = id.to_owned();
        self.excerpt(QueryRequest { about_resource, ..QueryRequest::default() })
    }

    /// Returns `true` if access lists hid part of the CIB in the response to the last query.
    pub fn is_filtered(&self) -> bool {
        self.is_filtered
    }

    fn query_document(&mut self, request: QueryRequest) -> Result<Element, SourceError> {
        Ok(self.excerpt(request)?.document)
    }

    fn excerpt(&mut self, request: QueryRequest) -> Result<Excerpt, SourceError> {
        let request = QueryRequest { caller: Some(self.caller.clone()), ..request };
        let response = self.runtime.block_on(self.client.query(request)).map_err(failed)?;
        let wire::tools::Document { xml, is_excerpt, is_filtered } = response.into_inner();
        self.is_filtered = is_filtered;
        let text =
            std::str::from_utf8(&xml).map_err(|e| LiveError::InvalidResponse(e.to_string()))?;
        let document = cib::parse(text).map_err(|e| LiveError::InvalidResponse(e.to_string()))?;
        Ok(Excerpt { document, is_whole: !is_excerpt })
    }
}

/// Returns the CIB with an empty status section.
pub fn with_empty_status(mut document: Element) -> Element {
    document.retain_children(|child| child.name() != "status");
    document.with_child(Element::new("status"))
}

impl Cluster for Live {
    fn query(&mut self, section: Option<&str>) -> Result<Element, SourceError> {
        let section = section.unwrap_or_default().to_owned();
        self.query_document(QueryRequest { section, ..QueryRequest::default() })
    }

    fn query_at_once(&mut self) -> Result<Element, SourceError> {
        self.query_document(QueryRequest { at_once: true, ..QueryRequest::default() })
    }

    fn change(&mut self, request: &Request) -> Result<(), SourceError> {
        accepted(&Self::change(self, to_wire(request))?)
    }

    fn change_ticket(&mut self, edit: &TicketEdit) -> Result<Option<String>, SourceError> {
        let xml = serde_json::to_string(edit).unwrap_or_default();
        let change = Change { action: ticket::CHANGE_ACTION.to_owned(), xml, ..Change::default() };
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let deadline = Instant::now() + renewal_patience(edit, now);
        let mut outcome = Self::change(self, change.clone())?;
        if ExitCode::from_code(outcome.code) == ExitCode::Indeterminate {
            // The DC was lost meanwhile. Repeating the change is harmless, and booth does not.
            outcome = Self::change(self, change.clone())?;
        }
        while is_retryable(ExitCode::from_code(outcome.code)) && Instant::now() < deadline {
            self.pause(ELECTION_PAUSE);
            outcome = self.apply(Change { caller: Some(self.caller.clone()), ..change.clone() })?;
        }
        accepted(&outcome).map(|()| Some(outcome.message).filter(|text| !text.is_empty()))
    }
}

/// Returns the time for which `edit` waits for a DC, at `now` after the epoch.
///
/// There is no DC while the survivor of a pair fences its peer. booth does not repeat a renewal, and
/// by default its next one comes when the previous grant ends. So a renewal waits until then, which
/// is half of its own length.
fn renewal_patience(edit: &TicketEdit, now: Duration) -> Duration {
    let expires = edit.set.get(ticket::EXPIRES).filter(|_| edit.grants() && !edit.manual);
    let end = Duration::from_secs(expires.and_then(|secs| secs.parse().ok()).unwrap_or(0));
    (end.saturating_sub(now) / 2).min(RENEWAL_WAIT_MAX)
}

fn accepted(outcome: &Outcome) -> Result<(), SourceError> {
    match ExitCode::from_code(outcome.code) {
        ExitCode::Ok => Ok(()),
        code => Err(EditError { code, message: outcome.message.clone() }.into()),
    }
}

/// Converts a request to its protobuf form.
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

/// Returns `true` if the change was not applied and a retry may succeed.
fn is_retryable(code: ExitCode) -> bool {
    matches!(code, ExitCode::NoDc | ExitCode::TempFail)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;
    use std::os::unix::net::UnixListener;

    use model::ExitCode;

    use super::{Duration, LiveError, TicketEdit, is_retryable, renewal_patience, why_unreachable};

    #[test]
    fn only_a_grant_that_expires_waits_longer_for_a_dc() {
        for (granted, expires, secs) in
            [("true", "1040", 20), ("true", "9000", 60), ("true", "900", 0), ("false", "1040", 0)]
        {
            let edit = TicketEdit::setting("T", &[("granted", granted), ("expires", expires)]);
            let patience = renewal_patience(&edit, Duration::from_secs(1_000));
            assert_eq!(patience.as_secs(), secs, "{granted} {expires}");
        }
    }

    #[test]
    fn a_change_with_an_unknown_outcome_is_not_retried() {
        for code in [ExitCode::Ok, ExitCode::Indeterminate, ExitCode::Old, ExitCode::Quorum] {
            assert!(!is_retryable(code), "{code:?}");
        }
        assert!(is_retryable(ExitCode::TempFail), "the DC hands over");
    }

    #[test]
    fn a_permission_error_is_not_reported_as_a_stopped_cluster() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("node.sock");
        assert!(matches!(why_unreachable(&socket), LiveError::NotRunning));
        let _listener = UnixListener::bind(&socket).unwrap();
        let allow = |mode| {
            let mode = std::fs::Permissions::from_mode(mode);
            std::fs::set_permissions(directory.path(), mode).unwrap();
        };
        allow(0o000);
        let output = std::thread::spawn(move || {
            // Root bypasses permission checks, so switch this thread to an unprivileged user.
            nix::unistd::setfsuid(nix::unistd::Uid::from_raw(65_534));
            why_unreachable(&socket)
        });
        let output = output.join().unwrap();
        allow(0o700);
        assert!(
            matches!(&output, LiveError::Denied(text) if text.contains("haclient")),
            "{output}"
        );
    }
}
