//! Checks that a device answers, without registering a node there.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use corosync_conf::DeviceSettings;
use model::quorum_device::DeviceFailure;

use super::connection::{Command, Connection, Target};
use super::dial::Dialer;
use super::tls::CredentialCache;
use crate::core::{ClientMessage, Event, ServerMessage, uses_tls};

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
    let has_certificates = db.is_some();
    let mut connection = Connection::open(Target {
        dialer: Dialer::new(device),
        timeout: CONNECT_TIMEOUT,
        cluster: cluster.to_owned(),
        credentials: Arc::new(CredentialCache::new(db.unwrap_or_default())),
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
                        return Ok(());
                    }
                    connection.send(Command::Send(ClientMessage::StartTls { seq: 2 }));
                    connection.send(Command::StartTls { client_certificate_required });
                }
                Event::Secured => return Ok(()),
                Event::Failed(failure) => return Err(failure),
                Event::Received(ServerMessage::Error { code, .. }) => {
                    return Err(DeviceFailure::Server { code });
                }
                _ => {
                    let error = "a message out of order".to_owned();
                    return Err(DeviceFailure::Malformed { error });
                }
            }
        }
    };
    tokio::time::timeout(TIMEOUT, greet).await.unwrap_or(Err(DeviceFailure::Silent))
}
