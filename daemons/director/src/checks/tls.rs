//! TLS connections to real servers. Certificates are not verified, because a health check connects
//! by IP address, which the certificate does not contain.

use std::net::SocketAddr;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// A verifier that accepts any certificate without parsing it. Handshake signatures are not checked
/// either: they prove nothing for an untrusted certificate, and rustls cannot verify them for X.509
/// version 1.
#[derive(Debug)]
struct AnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _certificate: &CertificateDer<'_>,
        _signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _message: &[u8],
        _certificate: &CertificateDer<'_>,
        _signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

pub(super) fn configuration() -> Arc<ClientConfig> {
    let provider = exec::tls::provider();
    let verifier = Arc::new(AnyCertificate(Arc::clone(&provider)));
    let versions =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    #[allow(
        clippy::expect_used,
        reason = "the provider is built in and has cipher suites for both versions"
    )]
    let versions = versions.expect("ring has cipher suites");
    let dangerous = versions.dangerous().with_custom_certificate_verifier(verifier);
    Arc::new(dangerous.with_no_client_auth())
}

pub(super) async fn encrypt(
    configuration: &Arc<ClientConfig>,
    stream: TcpStream,
    address: SocketAddr,
    host: Option<&str>,
) -> Result<TlsStream<TcpStream>, String> {
    // The TLS server name excludes the port, and an IP address is not sent as a name.
    let name = host.and_then(|host| host.split(':').next());
    let name = name.and_then(|name| ServerName::try_from(name.to_owned()).ok());
    let name = name.unwrap_or_else(|| ServerName::from(address.ip()));
    let connector = TlsConnector::from(Arc::clone(configuration));
    connector.connect(name, stream).await.map_err(|error| format!("TLS failed: {error}"))
}
