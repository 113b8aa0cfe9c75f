//! A pcsd client. For remote hosts it uses HTTPS and accepts only the certificate recorded by
//! `pcs host auth`. For the local host it uses a Unix socket.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, COOKIE, HOST};
use hyper_util::rt::TokioIo;
use pcs::cluster::known_hosts::{Destination, KnownHost};
use pcs::cluster::protocol::{Request, TOKEN_COOKIE};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, SignatureScheme,
};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;

use crate::hosts::reason;
use crate::public_key::PublicKey;

/// The connection timeout. A host on the same network normally responds within milliseconds.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The delay before the next address is tried, in case the previous one drops all packets.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(250);

/// The body of a response with status 403. A colon and a reason may follow.
pub const FORBIDDEN_BODY: &str = "Permission denied";

/// The form fields of a request.
pub type Fields = Vec<(&'static str, String)>;

/// A remote host that runs pcsd.
#[derive(Clone, Debug)]
pub struct RemoteHost {
    /// The host's display name.
    pub name: String,
    /// The addresses of the host's pcsd and the credentials for it.
    pub host: KnownHost,
}

/// An error from a request to pcsd.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PcsdError {
    /// The connection failed or was lost.
    Unreachable(String),
    /// The host did not respond within the given time.
    TimedOut(Duration),
    /// The host rejected the token.
    NotAuthorized,
    /// The user lacks permission for the request. Holds the reason, which is empty if it comes from
    /// an older version or the original pcsd.
    Forbidden(String),
    /// The host's certificate differs from the one recorded by `pcs host auth`.
    OtherCertificate,
    /// The pcsd of this host does not accept connections on its socket.
    NotRunning { socket: PathBuf, reason: String },
    /// The request is invalid, or does not fit the state of the host. Older versions and the
    /// original pcsd also report their own failures this way.
    Refused(String),
    /// The host failed while it handled a valid request.
    Failed(String),
}

/// An error in starting the Tokio runtime for pcsd requests.
#[derive(Debug, thiserror::Error)]
#[error("cannot set up connections to hosts: {0}")]
pub struct RuntimeError(std::io::Error);

impl PcsdError {
    /// Returns the error message for the host `name`, with a suggested fix where possible.
    pub fn text(&self, name: &str) -> String {
        match self {
            Self::Unreachable(reason) => format!("Unable to connect to {name} ({reason})"),
            Self::TimedOut(limit) => {
                format!("Connection timeout, {name} did not answer within {} s", limit.as_secs())
            }
            Self::NotAuthorized => format!(
                "Unable to authenticate to {name} (HTTP error: 401), try running 'pcs host auth {name}'"
            ),
            Self::Forbidden(reason) if reason.is_empty() => {
                format!("{name}: Permission denied (HTTP error: 403)")
            }
            Self::Forbidden(reason) => {
                format!("{name}: Permission denied (HTTP error: 403): {reason}")
            }
            Self::OtherCertificate => format!(
                "The certificate of {name} is not the one it had at 'pcs host auth': if its \
                 pcsd was reinstalled, run 'pcs host auth {name}' again; otherwise another host \
                 may be using its address"
            ),
            Self::NotRunning { socket, reason } => format!(
                "pcsd does not run on this host ({}: {reason}), start it with 'systemctl start \
                 pcsd' or 'systole pcsd'",
                socket.display()
            ),
            Self::Refused(reason) | Self::Failed(reason) => reason.clone(),
        }
    }

    /// Returns the error message as a line that begins with the host name and a colon.
    pub fn line(&self, name: &str) -> String {
        match self {
            Self::Forbidden(_) => self.text(name),
            _ => format!("{name}: {}", self.text(name)),
        }
    }
}

/// A response from pcsd and the fingerprint of the server's certificate.
#[derive(Debug)]
pub struct PcsdResponse {
    /// The response body, as plain text or JSON.
    pub body: String,
    /// SHA-256 of the certificate in hex.
    pub fingerprint: String,
}

/// A certificate verifier that accepts only the pinned certificate, or any certificate if none is
/// pinned. Handshake signatures are always verified, with a certificate of any X.509 version.
#[derive(Debug)]
struct PinnedVerifier {
    fingerprint: Option<String>,
    provider: Arc<CryptoProvider>,
}

/// The TLS error for a certificate that differs from the one recorded by `pcs host auth`.
const OTHER_CERTIFICATE: rustls::Error =
    rustls::Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure);

/// The TLS error for a server that supports none of the offered algorithms.
const NO_COMMON_ALGORITHM: rustls::Error =
    rustls::Error::AlertReceived(AlertDescription::HandshakeFailure);

impl ServerCertVerifier for PinnedVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        match &self.fingerprint {
            Some(pinned) if *pinned != fingerprint(end_entity) => Err(OTHER_CERTIFICATE),
            _ => Ok(ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        PublicKey::of(cert)?.verify_tls12_signature(message, dss, algorithms)?;
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature_with_raw_key(message, &PublicKey::of(cert)?.der, dss, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

pub fn fingerprint(certificate: &CertificateDer<'_>) -> String {
    let digest = ring::digest::digest(&ring::digest::SHA256, certificate);
    digest.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Runs a future to completion on a new single-threaded runtime.
pub fn block_on<T>(work: impl Future<Output = T>) -> Result<T, RuntimeError> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(RuntimeError)?;
    Ok(runtime.block_on(work))
}

/// Sends a request to one host, at the first of its addresses that accepts a connection.
pub async fn send_request(
    peer: &RemoteHost,
    request: Request,
    fields: &Fields,
    limit: Duration,
) -> Result<PcsdResponse, PcsdError> {
    let asked = async {
        let mut attempts = JoinSet::new();
        for (turn, destination) in (0..).zip(peer.host.dest_list.clone()) {
            let pinned = peer.host.fingerprint.clone();
            attempts.spawn(async move {
                if turn > 0 {
                    tokio::time::sleep(turn * NEXT_ADDRESS_DELAY).await;
                }
                connect(&destination, pinned).await.map(|made| (destination, made))
            });
        }
        let mut last = PcsdError::Unreachable("no address is known".to_owned());
        while let Some(Ok(attempt)) = attempts.join_next().await {
            match attempt {
                Ok((destination, (stream, fingerprint))) => {
                    drop(attempts);
                    let token = &peer.host.token;
                    let body = exchange(stream, &destination.addr, token, request, fields).await?;
                    return Ok(PcsdResponse { body, fingerprint });
                }
                Err(error) => last = error,
            }
        }
        Err(last)
    };
    tokio::time::timeout(limit, asked).await.unwrap_or(Err(PcsdError::TimedOut(limit)))
}

/// Sends a request to all hosts concurrently, and calls `arrived` with each result.
pub async fn send_to_all(
    peers: &[RemoteHost],
    request: Request,
    fields: impl Fn(&RemoteHost) -> Fields,
    limit: Duration,
    mut arrived: impl FnMut(&str, Result<PcsdResponse, PcsdError>),
) {
    let mut asked = JoinSet::new();
    for peer in peers {
        let (peer, fields) = (peer.clone(), fields(peer));
        asked.spawn(async move {
            let response = send_request(&peer, request, &fields, limit).await;
            (peer.name, response)
        });
    }
    while let Some(done) = asked.join_next().await {
        if let Ok((name, response)) = done {
            arrived(&name, response);
        }
    }
}

/// Sends a request to the local pcsd. With an empty `token`, pcsd identifies the user by uid.
pub async fn send_local(
    socket: &Path,
    token: &str,
    request: Request,
    fields: &Fields,
    limit: Duration,
) -> Result<String, PcsdError> {
    let asked = async {
        let stream = UnixStream::connect(socket).await.map_err(|error| PcsdError::NotRunning {
            socket: socket.to_owned(),
            reason: error.to_string(),
        })?;
        exchange(stream, "localhost", token, request, fields).await
    };
    tokio::time::timeout(limit, asked).await.unwrap_or(Err(PcsdError::TimedOut(limit)))
}

async fn connect(
    destination: &Destination,
    pinned: Option<String>,
) -> Result<(tokio_rustls::client::TlsStream<TcpStream>, String), PcsdError> {
    let unreachable = |error: std::io::Error| PcsdError::Unreachable(reason(&error));
    let provider = exec::tls::provider();
    let verifier = PinnedVerifier { fingerprint: pinned, provider: Arc::clone(&provider) };
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| PcsdError::Unreachable(error.to_string()))?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    let connected = async {
        let address = (destination.addr.as_str(), destination.port);
        let stream = TcpStream::connect(address).await.map_err(unreachable)?;
        stream.set_nodelay(true).map_err(unreachable)?;
        enable_keepalive(&stream).map_err(|error| unreachable(error.into()))?;
        // The server name is arbitrary, because only the certificate's fingerprint is checked.
        let name = ServerName::try_from("pcsd")
            .map_err(|error| PcsdError::Unreachable(error.to_string()))?;
        TlsConnector::from(Arc::new(config)).connect(name, stream).await.map_err(|error| {
            let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
            if cause == Some(&OTHER_CERTIFICATE) {
                PcsdError::OtherCertificate
            } else if cause == Some(&NO_COMMON_ALGORITHM) {
                let advice = "no common TLS algorithm; give its pcsd a key of the type RSA, P-256, \
                              P-384 or Ed25519, and the default ciphers";
                PcsdError::Unreachable(advice.to_owned())
            } else {
                unreachable(error)
            }
        })
    };
    let stream = tokio::time::timeout(CONNECT_TIMEOUT, connected)
        .await
        .unwrap_or_else(|_| Err(PcsdError::Unreachable("Connection timed out".to_owned())))?;
    let shown = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first());
    let shown = shown.map(fingerprint).unwrap_or_default();
    Ok((stream, shown))
}

/// Enables TCP keepalive. A request such as a cluster stop can take long, and a host that loses
/// power in the meantime never responds.
fn enable_keepalive(stream: &TcpStream) -> nix::Result<()> {
    use nix::sys::socket::{setsockopt, sockopt};
    setsockopt(stream, sockopt::KeepAlive, &true)?;
    setsockopt(stream, sockopt::TcpKeepIdle, &5)?;
    setsockopt(stream, sockopt::TcpKeepInterval, &2)?;
    setsockopt(stream, sockopt::TcpKeepCount, &3)?;
    // Also time out if sent data is never acknowledged.
    setsockopt(stream, sockopt::TcpUserTimeout, &11_000)
}

/// Converts an HTTP error, preferring the message of an underlying I/O error.
fn connection_error(error: hyper::Error) -> PcsdError {
    let mut cause: &dyn std::error::Error = &error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    let of_the_wire = cause.downcast_ref::<std::io::Error>().map(reason);
    PcsdError::Unreachable(of_the_wire.unwrap_or_else(|| error.to_string()))
}

async fn exchange<S>(
    stream: S,
    host: &str,
    token: &str,
    request: Request,
    fields: &Fields,
) -> Result<String, PcsdError>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
        .await
        .map_err(connection_error)?;
    // The connection task ends once the response has arrived or the request is dropped.
    tokio::spawn(async move { connection.await.ok() });
    let body = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(fields.iter().map(|(name, value)| (*name, value.as_str())))
        .finish();
    let message = hyper::Request::post(format!("/remote/{}", request.name()))
        .header(HOST, host.as_bytes())
        .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header(COOKIE, format!("{TOKEN_COOKIE}={token}").into_bytes())
        .body(Full::new(Bytes::from(body)))
        .map_err(|error| PcsdError::Unreachable(error.to_string()))?;
    let response = sender.send_request(message).await.map_err(connection_error)?;
    let status = response.status().as_u16();
    let body = response.into_body().collect().await.map_err(connection_error)?.to_bytes();
    let body = String::from_utf8_lossy(&body).into_owned();
    match status {
        200 => Ok(body),
        401 => Err(PcsdError::NotAuthorized),
        403 => {
            let reason = body.strip_prefix(FORBIDDEN_BODY).unwrap_or_default();
            Err(PcsdError::Forbidden(reason.trim_start_matches(':').trim().to_owned()))
        }
        500.. => Err(PcsdError::Failed(body)),
        _ => Err(PcsdError::Refused(body)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pcsd_error_names_the_host_and_the_remedy_or_cause() {
        assert_eq!(
            PcsdError::NotAuthorized.text("n1"),
            "Unable to authenticate to n1 (HTTP error: 401), try running 'pcs host auth n1'"
        );
        let text = PcsdError::Unreachable("Connection refused".into()).text("n1");
        assert_eq!(text, "Unable to connect to n1 (Connection refused)");
    }

    #[test]
    fn a_silent_address_leaves_time_for_the_next() {
        let silent = [(); 2].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
        let ports = silent.each_ref().map(|one| one.local_addr().unwrap().port());
        let dest_list = ports.map(|port| Destination { addr: "127.0.0.1".into(), port }).to_vec();
        let host = KnownHost { dest_list, token: String::new(), fingerprint: None };
        let peer = RemoteHost { name: "n1".into(), host };
        let limit = Duration::from_secs(3);
        let response = block_on(send_request(&peer, Request::Status, &Vec::new(), limit)).unwrap();
        assert_eq!(response.unwrap_err(), PcsdError::TimedOut(limit));
        silent[1].set_nonblocking(true).unwrap();
        silent[1].accept().unwrap();
    }

    #[test]
    fn a_refused_connection_is_reported_as_unreachable() {
        let host = KnownHost {
            dest_list: vec![Destination { addr: "127.0.0.1".into(), port: 1 }],
            token: String::new(),
            fingerprint: None,
        };
        let peer = RemoteHost { name: "n1".into(), host };
        let response =
            block_on(send_request(&peer, Request::CheckAuth, &Vec::new(), CONNECT_TIMEOUT));
        assert_eq!(
            response.unwrap().unwrap_err(),
            PcsdError::Unreachable("Connection refused".into())
        );
    }

    /// Returns `true` if the handshake with a server that has this certificate and key succeeds.
    async fn connects(
        pair: rustls::sign::CertifiedKey,
        version: &'static rustls::SupportedProtocolVersion,
    ) -> bool {
        let provider = exec::tls::provider();
        let config = rustls::ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[version])
            .unwrap()
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(rustls::sign::SingleCertAndKey::from(pair)));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let destination = Destination { addr: "127.0.0.1".into(), port };
        let server = async {
            let (stream, _) = listener.accept().await.unwrap();
            tokio_rustls::TlsAcceptor::from(Arc::new(config)).accept(stream).await
        };
        let (_accepted, connected) = tokio::join!(server, connect(&destination, None));
        connected.is_ok()
    }

    #[test]
    fn a_certificate_of_any_version_is_accepted_only_from_the_owner_of_its_key() {
        let pair = |pem: &[u8]| crate::pcsd_files::certified_key(pem, pem).unwrap();
        let old = pair(include_bytes!("pcsd_files/fixtures/version-1.pem"));
        let new = pair(include_bytes!("pcsd_files/fixtures/p-256.pem"));
        let mixed = rustls::sign::CertifiedKey::new(old.cert.clone(), Arc::clone(&new.key));
        for version in [&rustls::version::TLS12, &rustls::version::TLS13] {
            assert!(block_on(connects(old.clone(), version)).unwrap());
            assert!(block_on(connects(new.clone(), version)).unwrap());
            assert!(!block_on(connects(mixed.clone(), version)).unwrap());
        }
    }
}
