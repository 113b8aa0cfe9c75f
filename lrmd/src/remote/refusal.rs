//! Tells a tool why it gets no connection to the cluster.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::task::{Context, Poll};

use tokio::net::UnixStream;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{Request, Response};
use tonic::transport::Server;

/// A gRPC service whose every call fails.
#[derive(Clone)]
struct Refusal(Status);

impl Service<Request<Body>> for Refusal {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Ready<Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Request<Body>) -> Self::Future {
        ready(Ok(self.0.clone().into_http()))
    }
}

/// Responds to each request of `tool` with `status`, until the tool disconnects.
pub(super) async fn refuse(tool: UnixStream, status: Status) {
    let incoming = tokio_stream::once(std::io::Result::Ok(tool));
    // The tool reports a broken connection.
    let _served = Server::builder().serve_with_incoming(Refusal(status), incoming).await;
}

/// Tells `tool` that no cluster node is connected.
pub(super) fn refuse_unconnected(tool: UnixStream) {
    tokio::spawn(refuse(tool, Status::unavailable("no cluster node is connected")));
}
