//! Checks that a device answers, and that it accepts a cluster's settings.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use corosync_conf::DeviceSettings;
use model::quorum_device::DeviceFailure;

use super::connection::{Command, Connection, Target};
use super::dial::Dialer;
use super::tls::CredentialCache;
use crate::core::{ClientMessage, Event, RingId, ServerMessage, Settings, uses_tls};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The limit for the whole check, which may have to read the key on a busy host.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Greets `device` for the cluster named `cluster`. With the certificate database `db`, also makes
/// the TLS handshake that a node would make.
///
/// # Errors
/// Returns the cause for which a node would get no connection.
pub async fn probe(
    device: &DeviceSettings,
    cluster: &str,
    db: Option<PathBuf>,
) -> Result<(), DeviceFailure> {
    converse(device, cluster, db, None).await
}

/// Like [`probe`], but also registers the node of `settings` for a moment. It asks for no vote.
///
/// Only one such check may run for a cluster at a time: corosync-qnetd 3.0.3 crashes if a client
/// leaves while the only other one has not reported its members.
///
/// # Errors
/// Returns the cause for which the node would not be accepted. If the cluster is connected to this
/// device, that is a conflict with its own nodes.
pub async fn probe_registration(settings: &Settings, db: PathBuf) -> Result<(), DeviceFailure> {
    converse(&settings.device, &settings.cluster, Some(db), Some(settings)).await
}

async fn converse(
    device: &DeviceSettings,
    cluster: &str,
    db: Option<PathBuf>,
    node: Option<&Settings>,
) -> Result<(), DeviceFailure> {
    let has_certificates = db.is_some();
    let mut connection = Connection::open(Target {
        dialer: Dialer::new(device),
        timeout: CONNECT_TIMEOUT,
        cluster: cluster.to_owned(),
        credentials: Arc::new(CredentialCache::new(db.unwrap_or_default(), None)),
    });
    let greet = async {
        loop {
            match connection.next().await {
                Event::Connected => {
                    let cluster = cluster.to_owned();
                    connection.send(Command::Send(ClientMessage::Preinit { seq: 1, cluster }));
                }
                Event::Received(ServerMessage::PreinitReply {
                    tls,
                    client_certificate_required,
                    ..
                }) => {
                    if !uses_tls(device.tls, tls)? || !has_certificates {
                        break;
                    }
                    connection.send(Command::Send(ClientMessage::StartTls { seq: 2 }));
                    connection.send(Command::StartTls { client_certificate_required });
                }
                Event::Secured => break,
                other => return Err(failure(other)),
            }
        }
        let Some(node) = node else { return Ok(()) };
        connection.send(Command::Send(node.init_message(3, RingId { node: node.me.0, seq: 0 })));
        match connection.next().await {
            Event::Received(ServerMessage::InitReply(reply)) => match reply.error {
                Some(code) if !code.is_conflict() => Err(DeviceFailure::Server { code }),
                // A conflict may be with the cluster itself, and must not hide a lack of support.
                Some(code) => node.require_support(&reply).and(Err(DeviceFailure::Server { code })),
                None => node.require_support(&reply),
            },
            other => Err(failure(other)),
        }
    };
    tokio::time::timeout(TIMEOUT, greet).await.unwrap_or(Err(DeviceFailure::Silent))
}

/// Returns the failure that an unexpected event stands for.
fn failure(event: Event) -> DeviceFailure {
    match event {
        Event::Failed(failure) => failure,
        Event::Received(ServerMessage::Error { code, .. }) => DeviceFailure::Server { code },
        _ => DeviceFailure::Malformed { error: "a message out of order".to_owned() },
    }
}
