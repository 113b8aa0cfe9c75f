//! Calls the `admin` library on behalf of the user who sent a request.

use std::sync::Arc;
use std::time::Duration;

use admin::status::{Layout, Service, StatusRequest};
use admin::{Host, Session, Source};
use client::live::Endpoint;
use model::Paths;
use pcs::cluster::protocol::HostState;
use tokio::sync::{Semaphore, oneshot};

use crate::error::RequestError;

/// The timeout of one call into the `admin` library, including its wait for a free thread. A
/// running node daemon responds immediately.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum number of concurrent calls into the `admin` library. Each call keeps its thread for
/// as long as the node daemon hangs.
const THREADS_MAX: usize = 8;

/// The stack size of a thread that calls the `admin` library. It equals that of a main thread,
/// because the call may run the scheduler.
const STACK_BYTES: usize = 8 << 20;

/// The name under which the cluster records pcsd's changes.
const TOOL: &str = "pcsd";

/// Runs operations of the `admin` library on separate threads, each on behalf of a user whose ACLs
/// the node daemon applies.
#[derive(Debug)]
pub(crate) struct Library {
    paths: Paths,
    threads: Arc<Semaphore>,
}

impl Library {
    pub(crate) fn new(paths: Paths) -> Self {
        Self { paths, threads: Arc::new(Semaphore::new(THREADS_MAX)) }
    }

    /// Returns the text of `pcs status`. `host` is the state of this host's services.
    pub(crate) async fn status_text(
        &self,
        user: &str,
        layout: Layout,
        host: HostState,
    ) -> Result<String, RequestError> {
        self.call(user, move |session| {
            let mut status = session.status(&StatusRequest::default())?;
            let services = host.services.into_iter();
            status.services = services
                .map(|(name, one)| Service {
                    name,
                    active: one.running,
                    enabled: Some(one.enabled),
                })
                .collect();
            Ok(status.text(layout))
        })
        .await
    }

    /// Returns the names of the absent nodes that may still run resources, by node ID.
    pub(crate) async fn nodes_not_off(
        &self,
        user: &str,
    ) -> Result<std::collections::BTreeMap<String, String>, RequestError> {
        self.call(user, |session| Ok(session.nodes_not_off().unwrap_or_default())).await
    }

    /// Removes the cluster property `stonith-watchdog-timeout`.
    pub(crate) async fn remove_watchdog_timeout(&self, user: &str) -> Result<(), RequestError> {
        self.call(user, Session::remove_watchdog_timeout).await
    }

    async fn call<T: Send + 'static>(
        &self,
        user: &str,
        operation: impl FnOnce(&mut Session) -> admin::Result<T> + Send + 'static,
    ) -> Result<T, RequestError> {
        let host = self.host(user);
        let call = async {
            let threads = Arc::clone(&self.threads);
            let permit = threads.acquire_owned().await.map_err(RequestError::host)?;
            let (sender, receiver) = oneshot::channel();
            let run = move || {
                let result = operation(&mut Session::new(Source::Cluster, host));
                // Ignore a send error, because the request may have timed out.
                let _sent = sender.send(result.map_err(RequestError::from));
                drop(permit);
            };
            let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
            thread.spawn(run).map_err(RequestError::host)?;
            receiver.await.unwrap_or_else(|_panicked| Err(RequestError::panicked()))
        };
        tokio::time::timeout(TIMEOUT, call)
            .await
            .unwrap_or_else(|_| Err(RequestError::daemon_timeout()))
    }

    fn host(&self, user: &str) -> Host {
        Host {
            paths: self.paths.clone(),
            endpoint: Endpoint::new(self.paths.node_socket(), TOOL).with_user(user),
            // Hide the known-hosts file from users who are subject to ACLs, because its tokens give
            // full permissions on other hosts.
            known_hosts_file: (!cib::acl::is_exempt(user)).then(|| "/dev/null".into()),
            ..Host::new(TOOL)
        }
    }
}
