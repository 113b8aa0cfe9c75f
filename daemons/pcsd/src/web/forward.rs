//! Passes a request to a worker, and follows the changes that become tasks.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Extension;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use pcs::cluster::protocol::Right;
use tokio::sync::oneshot;
use web::FailureKind;
use web::protocol::{self, API_PREFIX, Frame, REFRESH_HEADER, Task, TaskList, User};

use super::guard::{is_reading, target, text};
use super::response::Refusal;
use super::sessions::SessionKey;
use super::state::{Shared, Visitor, lock};
use super::tasks::unknown_outcome;
use super::worker::{Priority, Worker};
use crate::body;
use crate::users::{access_lists, hex, random};

/// The body size limit in bytes for a user who may write. A body can hold a whole configuration.
const BODY_MAX: usize = 16 << 20;

/// The time in which a body must arrive.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// The time that a request waits for the worker of a change to respond or to start a task.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(300);

/// Handles every request for which pcsd has no route of its own.
pub(super) async fn handle(
    State(shared): State<Arc<Shared>>,
    Extension(visitor): Extension<Visitor>,
    request: Request,
) -> Result<Response, Refusal> {
    let (head, body) = request.into_parts();
    if is_reading(&head) && head.uri.path().strip_prefix(API_PREFIX) == Some("/tasks") {
        return list_tasks(&shared, &visitor, &head);
    }
    let request = describe(&shared, &visitor, &head).await?;
    let is_denied = !is_reading(&head) && !request.user.may_write;
    let response = if is_reading(&head) {
        let is_refresh = head.headers.contains_key(REFRESH_HEADER);
        let priority = if is_refresh { Priority::Background } else { Priority::Interactive };
        shared.readers.run(&request, priority).await?.into_response()
    } else if is_denied {
        log_denial(&visitor, &head);
        // The worker refuses the request whatever its body is, so the body is not stored.
        body::discard(body).await;
        shared.readers.run(&request, Priority::Interactive).await?.into_response()
    } else {
        let login = visitor.session().map(|session| session.key.clone());
        change(shared, &head, request, login, body).await?
    };
    if !is_denied && response.status() == StatusCode::FORBIDDEN {
        log_denial(&visitor, &head);
    }
    Ok(response)
}

/// Returns the tasks of the visitor. Only pcsd knows them, so no worker is needed.
fn list_tasks(shared: &Shared, visitor: &Visitor, head: &Parts) -> Result<Response, Refusal> {
    if head.uri.query().is_some_and(|query| !query.is_empty()) {
        return Err(Refusal::new(FailureKind::Malformed, "This route takes no parameters."));
    }
    let list = TaskList { tasks: lock(&shared.tasks).list(&visitor.caller.user, Instant::now()) };
    let body = serde_json::to_string(&list).unwrap_or_default();
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}

fn log_denial(Visitor { caller, source, .. }: &Visitor, head: &Parts) {
    let (method, path) = (&head.method, head.uri.path());
    tracing::warn!(user = caller.user, from = %source, "the request {method} {path} is not permitted");
}

/// Builds the request for the worker.
async fn describe(
    shared: &Shared,
    visitor: &Visitor,
    head: &Parts,
) -> Result<protocol::Request, Refusal> {
    let caller = &visitor.caller;
    let may_write = shared.is_permitted(caller, Right::Write)?
        && access_lists::grant_any_write(shared.remote.paths(), caller)
            .await
            .map_err(|error| Refusal::internal(&error))?;
    let path = head.uri.path();
    let task_id = path.strip_prefix(API_PREFIX).unwrap_or(path).strip_prefix("/tasks/");
    Ok(protocol::Request {
        method: head.method.to_string(),
        target: target(head).to_owned(),
        host: text(head, &header::HOST).unwrap_or_else(|| shared.host.clone()),
        content_type: text(head, &header::CONTENT_TYPE),
        if_match: text(head, &header::IF_MATCH),
        user: User { name: caller.user.clone(), may_write },
        login: visitor.session().map(|session| session.secrets.clone()),
        task: task_id.and_then(|id| lock(&shared.tasks).get(id, &caller.user, Instant::now())),
    })
}

/// Runs a worker that may change the cluster. The worker goes on if the client hangs up.
async fn change(
    shared: Arc<Shared>,
    head: &Parts,
    request: protocol::Request,
    login: Option<SessionKey>,
    body: Body,
) -> Result<Response, Refusal> {
    let slot = lock(&shared.writers).admit(&request.user.name);
    let Some(slot) = slot else {
        body::discard(body).await;
        let detail = "Too many changes are in progress on this host. Try again later.";
        return Err(Refusal::new(FailureKind::TooManyRequests, detail));
    };
    let body = body::read(body, BODY_MAX, UPLOAD_TIMEOUT).await?;
    if request.login.is_none() && !body.is_empty() {
        check_content_type(head)?;
    }
    let id = hex(&random::<16>()?);
    let (reply, response) = oneshot::channel();
    tokio::spawn(async move {
        if let Err(error) = supervise(&shared, &request, login.as_ref(), body, &id, reply).await {
            tracing::error!(
                user = request.user.name,
                "a change from the web has no result: {error}"
            );
        }
        drop(slot);
    });
    let response = tokio::time::timeout(CHANGE_TIMEOUT, response).await;
    response.ok().and_then(Result::ok).ok_or_else(|| Refusal(unknown_outcome()))
}

/// Requires JSON, or XML for a whole configuration. An HTML form can send neither.
fn check_content_type(head: &Parts) -> Result<(), Refusal> {
    let value = text(head, &header::CONTENT_TYPE).unwrap_or_default().to_ascii_lowercase();
    let takes_xml = head.method == Method::PUT
        && head.uri.path().strip_prefix(API_PREFIX) == Some("/configuration");
    match value.split(';').next().unwrap_or_default().trim() {
        "application/json" => Ok(()),
        "application/xml" | "text/xml" if takes_xml => Ok(()),
        _ => {
            let other = if takes_xml { " or application/xml" } else { "" };
            let detail = format!("Set the header Content-Type to application/json{other}.");
            Err(Refusal::new(FailureKind::UnsupportedMediaType, detail))
        }
    }
}

/// Runs the worker of a change to its end. Sends `reply` as soon as the worker has responded or has
/// started a task, which gets the ID `id`.
async fn supervise(
    shared: &Shared,
    request: &protocol::Request,
    login: Option<&SessionKey>,
    body: Vec<u8>,
    id: &str,
    reply: oneshot::Sender<Response>,
) -> std::io::Result<()> {
    let mut worker = Worker::start_change(request, &body).await?;
    drop(body);
    let head = next_frame(&mut worker, shared, login).await?;
    let Frame::Started { title, next } = &head else {
        let _hung_up = reply.send(worker.response(head).await?.into_response());
        return Ok(());
    };
    let task = lock(&shared.tasks).start(id, &request.user.name, title, next);
    tracing::info!(user = request.user.name, change = task.title, "started a change from the web");
    let _hung_up = reply.send(accepted(request, &task));
    while let Ok(frame) = next_frame(&mut worker, shared, login).await {
        lock(&shared.tasks).update(id, frame, Instant::now());
    }
    lock(&shared.tasks).close(id, Instant::now());
    worker.wait().await;
    Ok(())
}

/// Reads the next frame of a worker, and stores the changes of the draft that precede it.
async fn next_frame(
    worker: &mut Worker,
    shared: &Shared,
    login: Option<&SessionKey>,
) -> std::io::Result<Frame> {
    loop {
        match (worker.frame().await?, login) {
            (Frame::Draft { old, new }, Some(key)) => {
                lock(&shared.sessions).replace_draft(key, old.as_deref(), new);
            }
            (frame, _) => return Ok(frame),
        }
    }
}

/// Returns the response that points to a new task.
fn accepted(request: &protocol::Request, task: &Task) -> Response {
    let path = format!("/tasks/{}", task.id);
    if request.login.is_some() {
        return Redirect::to(&path).into_response();
    }
    let headers = [
        (header::LOCATION, format!("{API_PREFIX}{path}")),
        (header::CONTENT_TYPE, "application/json".to_owned()),
    ];
    (StatusCode::ACCEPTED, headers, serde_json::to_string(task).unwrap_or_default()).into_response()
}
