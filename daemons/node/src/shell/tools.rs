//! The gRPC server on the local socket, which passes requests from tools to the event loop.

use std::path::Path;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use model::base_id;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::{ReceiverStream, UnixListenerStream};
use tokio_stream::{Stream, StreamExt as _};
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Server;
use tonic::{Request, Response, Status};

use cib::{Element, XmlCache};
use crmd::core::attributes::SetAttribute;
use pengine::excerpt;
use status::rights::Right;
use wire::client::MESSAGE_MAX;
use wire::tools::cluster_server::{Cluster, ClusterServer};
use wire::tools::{
    Action, AttributeReply, AttributeRequest, Caller, Change, Document, InfoRequest, Json, Outcome,
    QueryRequest, WatchRequest,
};

use super::permit::{self, LocalUser, RemoteUser};
use super::publisher::Published;
use super::remote_links::RemoteTools;
use super::restricted::{self, Visibility};
use crate::core::attribute_edits::{self, AttributeEdit, SplitChange};
use crate::core::host_facts::Incident;
use crate::core::message::{self, ToolId, ToolRequest};
use crate::wire::{action_from_wire, attribute_request, change_from_wire, outcome_to_wire};

use super::{socket_acl, state_changes};

/// The maximum time for which a change of the CIB waits until the status section shows its
/// attributes. They do not appear while they are dampened, or without a DC.
const ATTRIBUTES_TIMEOUT: Duration = Duration::from_secs(2);

/// The `(node, name, value)` results of an attribute query, or its error.
pub(crate) type FoundAttributes = Result<Vec<(String, String, String)>, message::Outcome>;

/// A message from the tools' socket to the event loop.
#[derive(Debug)]
pub(crate) enum ToolInput {
    /// A request and the channel for its response.
    Submit { id: ToolId, request: Box<ToolRequest>, reply: oneshot::Sender<message::Outcome> },
    /// The tool disconnected before it received its response.
    Gone(ToolId),
    /// A warning for the operator from another task of this daemon.
    Incident(Incident),
    /// A request to reload corosync.conf.
    Reload { all: bool, reply: oneshot::Sender<message::Outcome> },
    /// A request for the live status as JSON.
    Info(oneshot::Sender<String>),
    /// An attribute query. A `node` or `name` of `None` matches all.
    Attributes {
        node: Option<String>,
        name: Option<String>,
        after_dampening: bool,
        reply: oneshot::Sender<FoundAttributes>,
    },
    /// A request to resolve a node name. An empty name means the local node.
    Resolve { node: String, reply: oneshot::Sender<Option<model::NodeId>> },
}

/// Spawns the server on the tools' socket. It runs until the process exits. Returns the
/// queue for the connections of tools on remote nodes.
pub(crate) fn serve(
    socket: &Path,
    uidgid_dir: &Path,
    inputs: mpsc::Sender<ToolInput>,
    published: Published,
) -> std::io::Result<RemoteTools> {
    match std::fs::remove_file(socket) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let listener = UnixListener::bind(socket)?;
    set_socket_permissions(socket, uidgid_dir)?;
    let (texts, excerpts) = (Mutex::default(), Mutex::default());
    let tools = Tools { inputs, published, texts, excerpts, next: Arc::new(AtomicU64::new(1)) };
    let service = ClusterServer::new(tools)
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX);
    let (remote_tools, streams) = mpsc::unbounded_channel();
    tokio::spawn(serve_remote_tools(service.clone(), streams));
    tokio::spawn(async move {
        let incoming =
            UnixListenerStream::new(listener).map(|tool| tool.inspect(enlarge_send_buffer));
        let served = Server::builder().serve_with_incoming(service, incoming).await;
        if let Err(error) = served {
            tracing::error!("the node daemon no longer accepts pcs and the other tools: {error}");
        }
    });
    Ok(remote_tools)
}

async fn serve_remote_tools(
    service: ClusterServer<Tools>,
    mut streams: mpsc::UnboundedReceiver<(RemoteUser, tokio::io::DuplexStream)>,
) {
    while let Some((user, stream)) = streams.recv().await {
        let identified =
            InterceptedService::new(service.clone(), move |mut request: Request<()>| {
                request.extensions_mut().insert(user.clone());
                Ok(request)
            });
        let incoming = tokio_stream::once(std::io::Result::Ok(stream));
        if let Err(error) = Server::builder().serve_with_incoming(identified, incoming).await {
            tracing::warn!("cannot serve a tool on a remote node: {error}");
        }
    }
}

/// Removes all operation histories from the CIB except those of the given primitives and their
/// clone instances.
fn keep_histories(document: &mut Element, primitives: &[String]) {
    let is_meant = |history: &Element| {
        let id = history.id().unwrap_or_default();
        primitives.iter().any(|name| id == name || base_id(id) == *name)
    };
    for node in document.child_mut("status").into_iter().flat_map(Element::children_mut) {
        if let Some(histories) = node.at_mut(&["lrm", "lrm_resources"]) {
            histories.retain_children(is_meant);
        }
    }
}

/// Enlarges the send buffer so that a large CIB is sent in one go. With the default 200 KiB, both
/// sides wait to be scheduled for every chunk. Only queued data uses memory.
fn enlarge_send_buffer(tool: &UnixStream) {
    use nix::sys::socket::{setsockopt, sockopt};
    const SEND_BUFFER: usize = 8 << 20;
    if setsockopt(tool, sockopt::SndBufForce, &SEND_BUFFER).is_err()
        && let Err(error) = setsockopt(tool, sockopt::SndBuf, &SEND_BUFFER)
    {
        tracing::debug!(%error, "configurations go out in small pieces");
    }
}

/// Restricts the socket to root, the `haclient` group if it exists, and the entries of
/// `pcs cluster uidgid`. Anyone who can connect can change the cluster.
fn set_socket_permissions(socket: &Path, uidgid_dir: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::PermissionsExt as _;
    let group = nix::unistd::Group::from_name("haclient").ok().flatten();
    if let Some(group) = &group {
        // In a user namespace with a single ID the group cannot be set, so only root gets access.
        if let Err(error) = nix::unistd::chown(socket, None, Some(group.gid)) {
            tracing::warn!("cannot give the group haclient access to the node daemon: {error}");
        }
    }
    let mode = if group.is_some() { 0o660 } else { 0o600 };
    std::fs::set_permissions(socket, std::fs::Permissions::from_mode(mode))?;
    let guests = socket_acl::read(uidgid_dir);
    if !guests.is_empty()
        && let Err(error) = socket_acl::set_acl(socket, &guests, group.is_some())
    {
        tracing::warn!(
            "cannot give the users of 'pcs cluster uidgid' access to the node daemon: {error}"
        );
    }
    Ok(())
}

/// The cache for building CIB excerpts, which omit the parts that a query does not depend on.
#[derive(Default)]
struct Excerpts {
    memory: excerpt::ExcerptCache,
    /// The CIB that the last status query used, and the excerpt that was built from that CIB.
    state: Option<(Weak<Element>, Option<Document>)>,
}

struct Tools {
    inputs: mpsc::Sender<ToolInput>,
    published: Published,
    texts: Mutex<XmlCache>,
    excerpts: Mutex<Excerpts>,
    next: Arc<AtomicU64>,
}

/// A guard that notifies the event loop if a tool disconnects before its response.
struct DisconnectGuard {
    id: ToolId,
    inputs: mpsc::Sender<ToolInput>,
    answered: bool,
}

impl Drop for DisconnectGuard {
    fn drop(&mut self) {
        if !self.answered {
            // Ignore a full queue. The event loop then misses the disconnection, and its later
            // response is discarded.
            let _sent = self.inputs.try_send(ToolInput::Gone(self.id));
        }
    }
}

fn ending<E>(_gone: E) -> Status {
    Status::unavailable("the node daemon of this node is stopping")
}

/// Returns the live status as JSON, or `None` if the event loop has ended.
async fn live_info(inputs: mpsc::Sender<ToolInput>) -> Option<String> {
    let (reply, answer) = oneshot::channel();
    inputs.send(ToolInput::Info(reply)).await.ok()?;
    answer.await.ok()
}

impl Tools {
    /// Returns the effective caller and the current CIB, whose ACLs apply to the request.
    async fn resolve_caller(
        &self,
        peer: LocalUser,
        claimed: Option<Caller>,
    ) -> Result<(Caller, Arc<Element>), Status> {
        let document = Arc::clone(&self.published.document.borrow());
        if !cib::acl::enabled(&document) {
            return Ok((peer.caller(claimed, &document), document));
        }
        // Resolve the caller on a blocking thread, because group lookups may use the network.
        let found = tokio::task::spawn_blocking(move || {
            let caller = peer.caller(claimed, &document);
            (caller, document)
        });
        found.await.map_err(ending)
    }

    /// Serializes `part` of the CIB, reusing the cached text of unchanged elements.
    fn text(&self, document: &Element, part: &Element) -> String {
        let mut texts = self.texts.lock().unwrap_or_else(PoisonError::into_inner);
        texts.keep_only(document);
        texts.text(part)
    }

    /// Returns the caller's readable CIB without the parts that the query does not depend on.
    /// Returns `None` if the request needs the whole CIB or nothing can be omitted.
    fn excerpt(
        &self,
        request: &QueryRequest,
        document: &Arc<Element>,
        part: Option<&Element>,
    ) -> Option<Document> {
        let written = |excerpt: Element| Document {
            xml: excerpt.to_xml_compact().into(),
            is_excerpt: true,
            is_filtered: false,
        };
        let id = &request.about_resource;
        if id.is_empty() && !request.for_state {
            return None;
        }
        if let Some(part) = part {
            // Do not cache a restricted user's excerpt, because other users see different parts.
            let mut memory = excerpt::ExcerptCache::default();
            let excerpt = match id.as_str() {
                "" => excerpt::for_state(part, &mut memory),
                id => excerpt::about_resource(part, id, &mut memory),
            };
            return excerpt.map(written);
        }
        let mut kept = self.excerpts.lock().unwrap_or_else(PoisonError::into_inner);
        let Excerpts { memory, state } = &mut *kept;
        if !id.is_empty() {
            let excerpt = excerpt::about_resource(document, id, memory);
            drop(kept);
            return excerpt.map(written);
        }
        let this = Arc::downgrade(document);
        if let Some((_, known)) = state.as_ref().filter(|(of, _)| of.ptr_eq(&this)) {
            return known.clone();
        }
        let excerpt = excerpt::for_state(document, memory).map(written);
        *state = Some((this, excerpt.clone()));
        excerpt
    }

    async fn ask(&self, request: ToolRequest) -> Result<Response<Outcome>, Status> {
        let id = ToolId(self.next.fetch_add(1, Ordering::Relaxed));
        let (reply, answer) = oneshot::channel();
        self.inputs
            .send(ToolInput::Submit { id, request: Box::new(request), reply })
            .await
            .map_err(ending)?;
        let mut waiting = DisconnectGuard { id, inputs: self.inputs.clone(), answered: false };
        let outcome = answer.await.map_err(ending)?;
        waiting.answered = true;
        Ok(Response::new(outcome_to_wire(outcome)))
    }

    /// Returns the ID of the node with this name or ID, or the refusal for an unknown node.
    async fn resolve_node(
        &self,
        node: &str,
    ) -> Result<Result<model::NodeId, message::Outcome>, Status> {
        let (reply, answer) = oneshot::channel();
        let input = ToolInput::Resolve { node: node.to_owned(), reply };
        self.inputs.send(input).await.map_err(ending)?;
        Ok(answer.await.map_err(ending)?.ok_or_else(|| {
            message::Outcome::refused(model::ExitCode::NoSuch, format!("node '{node}' is unknown"))
        }))
    }

    /// Applies a change that may affect transient attributes. If the DC refuses its part of the
    /// change, no attribute is set.
    async fn apply_split(&self, change: message::Change) -> Result<Response<Outcome>, Status> {
        self.published.caught_up.wait().await;
        let document = Arc::clone(&self.published.document.borrow());
        let caller = change.caller.clone();
        let split = tokio::task::spawn_blocking(move || attribute_edits::split(&document, change));
        let SplitChange { for_dc, attributes } = match split.await.map_err(ending)? {
            Ok(parts) => parts,
            Err(refusal) => return Ok(Response::new(outcome_to_wire(refusal))),
        };
        let mut changes = Vec::new();
        for edit in &attributes {
            let node = match self.resolve_node(&edit.node).await? {
                Ok(node) => node,
                Err(refusal) => return Ok(Response::new(outcome_to_wire(refusal))),
            };
            let (set, name, value) = (edit.set.clone(), edit.name.clone(), edit.value.clone());
            changes.push(SetAttribute {
                node,
                set,
                name,
                value,
                dampening_ms: None,
                private: false,
            });
        }
        if let Some(change) = for_dc {
            let response = self.ask(ToolRequest::Change(change)).await?;
            if changes.is_empty() || response.get_ref().code != model::ExitCode::Ok.code() {
                return Ok(response);
            }
        }
        let response = self.ask(ToolRequest::Attributes { caller, changes }).await?;
        let _is_shown =
            tokio::time::timeout(ATTRIBUTES_TIMEOUT, self.wait_until_shown(&attributes)).await;
        Ok(response)
    }

    /// Waits until the published CIB has the results of `edits`, so that the tool's next query
    /// finds them.
    async fn wait_until_shown(&self, edits: &[AttributeEdit]) {
        let mut documents = self.published.document.clone();
        loop {
            let document = Arc::clone(&documents.borrow_and_update());
            let is_shown = edits.iter().all(|edit| edit.is_shown_in(&document));
            if is_shown || documents.changed().await.is_err() {
                return;
            }
        }
    }
}

#[tonic::async_trait]
impl Cluster for Tools {
    async fn query(&self, request: Request<QueryRequest>) -> Result<Response<Document>, Status> {
        let peer = LocalUser::of(request.extensions())?;
        let mut request = request.into_inner();
        if !request.at_once {
            self.published.caught_up.wait().await;
        }
        let (caller, document) = self.resolve_caller(peer, request.caller.take()).await?;
        let mut part = permit::readable(&caller, &document)?;
        let is_filtered = part.as_ref().is_some_and(|part| *part != *document);
        if let Some(excerpt) = self.excerpt(&request, &document, part.as_ref()) {
            return Ok(Response::new(Document { is_filtered, ..excerpt }));
        }
        let QueryRequest { section, without_status, histories_of, .. } = request;
        if !histories_of.is_empty() {
            let mut fewer = part.unwrap_or_else(|| Element::clone(&document));
            keep_histories(&mut fewer, &histories_of);
            part = Some(fewer);
        }
        let seen = part.as_ref().unwrap_or(&document);
        let xml = if !section.is_empty() {
            match seen.descendants().find(|element| element.name() == section) {
                Some(found) => found.to_xml(),
                None => return Err(Status::not_found(format!("there is no section {section}"))),
            }
        } else if without_status {
            let mut bare = seen.clone();
            bare.retain_children(|child| child.name() != "status");
            self.text(&document, &bare)
        } else {
            self.text(&document, seen)
        };
        Ok(Response::new(Document { xml: xml.into(), is_excerpt: false, is_filtered }))
    }

    async fn apply(&self, request: Request<Change>) -> Result<Response<Outcome>, Status> {
        let peer = LocalUser::of(request.extensions())?;
        let mut change = request.into_inner();
        if let Some(right) = Right::of_action(&change.action) {
            let (caller, document) = self.resolve_caller(peer, change.caller).await?;
            let check = move || permit::has_right(&caller, &document, right, &change.xml);
            tokio::task::spawn_blocking(check).await.map_err(ending)??;
            return Ok(Response::new(Outcome::default()));
        }
        // Only identify the caller here. The permissions are checked against the CIB that the
        // change is applied to.
        change.caller = Some(self.resolve_caller(peer, change.caller).await?.0);
        let change = change_from_wire(change);
        if attribute_edits::may_have_attributes(&change) {
            return self.apply_split(change).await;
        }
        self.ask(ToolRequest::Change(change)).await
    }

    async fn act(&self, request: Request<Action>) -> Result<Response<Outcome>, Status> {
        use wire::tools::action::Kind;
        let peer = LocalUser::of(request.extensions())?;
        let mut request = request.into_inner();
        let is_remote = peer.remote_node().is_some();
        let (caller, document) = self.resolve_caller(peer, request.caller.take()).await?;
        match &request.kind {
            // These would act on the node that holds the connection.
            Some(
                Kind::Leave(_)
                | Kind::Reload(_)
                | Kind::ExpectedVotes(_)
                | Kind::Unblock(_)
                | Kind::Recover(_),
            ) if is_remote => {
                return Err(Status::permission_denied(
                    "this is a remote node; run the command on a cluster node",
                ));
            }
            Some(
                Kind::Leave(_)
                | Kind::Reload(_)
                | Kind::ExpectedVotes(_)
                | Kind::Unblock(_)
                | Kind::Recover(_)
                | Kind::Decide(_)
                | Kind::Fence(_)
                | Kind::ConfirmOff(_)
                | Kind::ForgetFencings(_),
            ) => permit::may_manage(&caller, &document)?,
            Some(Kind::Cleanup(_) | Kind::Refresh(_) | Kind::Fail(_)) => {
                permit::may_change_status(&caller, &document)?;
            }
            Some(Kind::WaitIdle(_)) | None => permit::may_see_status(&caller, &document)?,
        }
        let readable = match &request.kind {
            Some(Kind::WaitIdle(_)) => permit::readable(&caller, &document)?,
            _ => None,
        };
        request.caller = Some(caller);
        if let Some(Kind::Reload(reload)) = &request.kind {
            let all = reload.all;
            let (reply, answer) = oneshot::channel();
            self.inputs.send(ToolInput::Reload { all, reply }).await.map_err(ending)?;
            let outcome = answer.await.map_err(ending)?;
            return Ok(Response::new(outcome_to_wire(outcome)));
        }
        let (caller, action) = action_from_wire(request).ok_or_else(|| {
            Status::invalid_argument("this version does not support the requested action")
        })?;
        let mut response = self.ask(ToolRequest::Act { caller, action }).await?;
        if let Some(readable) = readable {
            Visibility::of(&document, &readable).filter_waits(&mut response.get_mut().xml);
        }
        Ok(response)
    }

    async fn attributes(
        &self,
        request: Request<AttributeRequest>,
    ) -> Result<Response<AttributeReply>, Status> {
        let peer = LocalUser::of(request.extensions())?;
        let mut request = request.into_inner();
        if let Some(node) = peer.remote_node().filter(|_| request.node.is_empty()) {
            request.node = node.to_string();
        }
        let (caller, document) = self.resolve_caller(peer, request.caller.take()).await?;
        let query = i32::from(wire::tools::attribute_request::Verb::Query as u8);
        let keeps_value = request.verb == query;
        let only_reads = keeps_value && !request.sets_dampening;
        if only_reads {
            permit::may_see_status(&caller, &document)?;
        } else {
            permit::may_change_attributes(&caller, &document, &request.node)?;
        }
        request.caller = Some(caller.clone());
        if only_reads {
            let name = (!request.name.is_empty()).then_some(request.name);
            let node = (request.node != "*").then_some(request.node);
            let (reply, answer) = oneshot::channel();
            let input = ToolInput::Attributes {
                node,
                name,
                after_dampening: request.after_dampening,
                reply,
            };
            self.inputs.send(input).await.map_err(ending)?;
            let mut found = answer.await.map_err(ending)?;
            if let (Ok(found), Some(readable)) = (&mut found, permit::readable(&caller, &document)?)
            {
                restricted::filter_attributes(&document, &readable, found);
            }
            return Ok(Response::new(crate::wire::attribute_reply(found)));
        }
        let node = match self.resolve_node(&request.node).await? {
            Ok(node) => node,
            Err(refusal) => return Ok(Response::new(crate::wire::attribute_reply(Err(refusal)))),
        };
        let (caller, change) = attribute_request(node, request);
        let request = match keeps_value {
            true => ToolRequest::Dampening(change),
            false => ToolRequest::Attributes { caller, changes: vec![change] },
        };
        let done = self.ask(request).await?.into_inner();
        Ok(Response::new(AttributeReply {
            code: done.code,
            message: done.message,
            values: Vec::new(),
        }))
    }

    async fn info(&self, request: Request<InfoRequest>) -> Result<Response<Json>, Status> {
        let peer = LocalUser::of(request.extensions())?;
        let remote_node = peer.remote_node().cloned();
        let (caller, document) = self.resolve_caller(peer, request.into_inner().caller).await?;
        permit::may_see_status(&caller, &document)?;
        let mut text = live_info(self.inputs.clone()).await.ok_or_else(|| ending(()))?;
        let readable = permit::readable(&caller, &document)?;
        if readable.is_some() || remote_node.is_some() {
            let invalid = |error: serde_json::Error| Status::internal(error.to_string());
            let mut info: status::live::LiveInfo = serde_json::from_str(&text).map_err(invalid)?;
            if let Some(readable) = readable {
                Visibility::of(&document, &readable).filter_info(&mut info);
            }
            if let Some(node) = remote_node {
                (info.local_node, info.local_id) = (node.to_string(), 0);
            }
            text = serde_json::to_string(&info).map_err(invalid)?;
        }
        Ok(Response::new(Json { text }))
    }

    type WatchStream = Pin<Box<dyn Stream<Item = Result<Json, Status>> + Send>>;

    async fn watch(
        &self,
        request: Request<WatchRequest>,
    ) -> Result<Response<Self::WatchStream>, Status> {
        let peer = LocalUser::of(request.extensions())?;
        let WatchRequest { caller, state_changes } = request.into_inner();
        let (caller, document) = self.resolve_caller(peer.clone(), caller).await?;
        permit::may_see_status(&caller, &document)?;
        if !cib::acl::is_exempt(&caller.user) {
            let events = restricted::watch(peer, caller, document, &self.published);
            return Ok(Response::new(Box::pin(ReceiverStream::new(events))));
        }
        if state_changes {
            let inputs = self.inputs.clone();
            let changes = state_changes::watch(&self.published, move || live_info(inputs.clone()));
            return Ok(Response::new(Box::pin(ReceiverStream::new(changes))));
        }
        let lines =
            tokio_stream::wrappers::BroadcastStream::new(self.published.journal.subscribe());
        let stream = lines.map(|line| match line {
            Ok(text) => Ok(Json { text }),
            Err(_lagged) => Err(restricted::lagged()),
        });
        Ok(Response::new(Box::pin(stream)))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_unrequested_resource_histories_are_omitted() {
        let text = "<cib><configuration><resources><primitive id=\"A\"/></resources></configuration><status>\
            <node_state id=\"1\"><transient_attributes id=\"1\"/><lrm id=\"1\"><lrm_resources>\
            <lrm_resource id=\"A\"/><lrm_resource id=\"A:0\"/><lrm_resource id=\"AB\"/><lrm_resource id=\"B:1\"/>\
            </lrm_resources></lrm></node_state><node_state id=\"2\"/></status></cib>";
        let kept = |primitives: &[&str]| {
            let mut document = cib::parse(text).unwrap();
            let names: Vec<String> = primitives.iter().map(|name| (*name).to_owned()).collect();
            super::keep_histories(&mut document, &names);
            document.to_xml_compact()
        };
        let without = |ids: &[&str]| {
            let gone = ids.iter().map(|id| format!("<lrm_resource id=\"{id}\"/>"));
            gone.fold(text.to_owned(), |text, gone| text.replace(&gone, ""))
        };
        assert_eq!(kept(&["A"]), without(&["AB", "B:1"]));
        assert_eq!(kept(&["B", "AB"]), without(&["A", "A:0"]));
    }
}
