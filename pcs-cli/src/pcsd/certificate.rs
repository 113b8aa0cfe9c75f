//! `pcs pcsd certkey` and `sync-certificates`, which replace the TLS certificate of pcsd.
//!
//! Hosts pin each other's certificates, so every host that knows this one must get the new
//! fingerprint.

use std::collections::BTreeMap;
use std::time::Duration;

use pcs::cluster::known_hosts::KnownHost;
use pcs::cluster::protocol::{KnownHostsChange, Request};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::{self, progress};
use client::pcsd_files::{self, Defect};
use client::peers::{self, Fields, RemoteHost, send_to_all};

/// A certificate and its key, as PEM.
struct CertificateAndKey {
    certificate: String,
    key: String,
    fingerprint: String,
}

impl CertificateAndKey {
    fn read(certificate: &std::path::Path, key: &std::path::Path) -> Cli<Self> {
        let read = |path: &std::path::Path| {
            std::fs::read_to_string(path)
                .or_else(|error| fail(format!("Unable to read '{}': {error}", path.display())))
        };
        let (certificate_text, key_text) = (read(certificate)?, read(key)?);
        let Ok(first) = CertificateDer::from_pem_slice(certificate_text.as_bytes()) else {
            return fail(format!(
                "'{}' contains no certificate in PEM format",
                certificate.display()
            ));
        };
        match pcsd_files::certified_key(certificate_text.as_bytes(), key_text.as_bytes()) {
            Ok(_) => {}
            Err(Defect::NoKey) => {
                return fail(format!("'{}' contains no private key in PEM format", key.display()));
            }
            Err(defect @ Defect::KeyMismatch) => {
                return fail(format!("SSL certificate does not match the key: {defect}"));
            }
            Err(defect @ (Defect::NoCertificate | Defect::UnsupportedKey)) => {
                return fail(format!("pcsd cannot use this certificate, because {defect}"));
            }
        }
        let fingerprint = peers::fingerprint(&first);
        Ok(Self { certificate: certificate_text, key: key_text, fingerprint })
    }

    fn fields(&self) -> Fields {
        vec![("ssl_cert", self.certificate.clone()), ("ssl_key", self.key.clone())]
    }
}

/// Runs `pcs pcsd certkey CERTIFICATE KEY`.
pub(crate) fn load(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force"])?;
    let [certificate, key] = words else {
        return Err(Failure::Usage { area: "pcsd", command: "certkey" });
    };
    let pair = CertificateAndKey::read(certificate.as_ref(), key.as_ref())?;
    let paths = hosts::paths();
    let present = [paths.pcsd_certificate(), paths.pcsd_key()];
    if !context.force() && present.iter().any(|path| path.exists()) {
        return fail("certificate and/or key already exists, use --force to overwrite");
    }
    hosts::local(Request::SetCerts, pair.fields(), hosts::LOCAL_TIMEOUT)?;
    progress("Certificate and key updated, pcsd uses them from now on.");
    context.warn(
        "Hosts that know the old certificate will refuse this host until you run 'pcs pcsd \
         sync-certificates' here, or 'pcs host auth' there",
    );
    Ok(())
}

/// Runs `pcs pcsd sync-certificates`.
pub(crate) fn sync(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--request-timeout", "--skip-offline"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "pcsd", command: "sync-certificates" });
    }
    let paths = hosts::paths();
    let pair = CertificateAndKey::read(&paths.pcsd_certificate(), &paths.pcsd_key())?;
    let names = hosts::node_names(&hosts::local_conf(context)?);
    let all = hosts::peers(&hosts::known_hosts()?, &names)?;
    let is_off = |error: &peers::PcsdError| {
        matches!(error, peers::PcsdError::Unreachable(_) | peers::PcsdError::TimedOut(_))
    };
    let all = context.session.reachable_by(all, hosts::offline(context), is_off)?;
    let names: Vec<&str> = all.iter().map(|peer| peer.name.as_str()).collect();
    progress(&format!("Synchronizing pcsd certificates on nodes {}...", names.join(", ")));
    let limit = hosts::request_timeout(context);
    let mut errors = Vec::new();
    let done = send_certificate(&all, &pair, limit, &mut errors)?;
    send_fingerprints(&done, limit, &mut errors)?;
    if !done.is_empty() {
        hosts::update_known_hosts(done, Vec::new())?;
    }
    errors.sort();
    for error in &errors {
        print_error(&format!("Error: {error}"));
    }
    if errors.is_empty() { Ok(()) } else { Err(Failure::Reported) }
}

/// Sends the certificate to all hosts. Returns those that took it, with the new fingerprint, and
/// adds a line to `errors` for each other one.
fn send_certificate(
    all: &[RemoteHost],
    pair: &CertificateAndKey,
    limit: Duration,
    errors: &mut Vec<String>,
) -> Cli<BTreeMap<String, KnownHost>> {
    let mut done: BTreeMap<String, KnownHost> = BTreeMap::new();
    let fields = |_: &RemoteHost| pair.fields();
    // A host may already present the new certificate. In that case, retry with the new fingerprint
    // pinned.
    let pinned = |peer: &RemoteHost| RemoteHost {
        host: KnownHost { fingerprint: Some(pair.fingerprint.clone()), ..peer.host.clone() },
        ..peer.clone()
    };
    let mut again = Vec::new();
    hosts::run(send_to_all(all, Request::SetCerts, fields, limit, |name, answer| {
        let Some(peer) = all.iter().find(|peer| peer.name == name) else { return };
        match answer {
            Ok(_) => {
                progress(&format!("{name}: Success"));
                done.insert(name.to_owned(), pinned(peer).host);
            }
            Err(peers::PcsdError::OtherCertificate) => again.push(pinned(peer)),
            Err(error) => errors.push(error.line(name)),
        }
    }))?;
    hosts::run(send_to_all(
        &again,
        Request::SetCerts,
        fields,
        limit,
        |name, answer| match answer {
            Ok(_) => {
                progress(&format!("{name}: Success"));
                let peer = again.iter().find(|peer| peer.name == name);
                done.extend(peer.map(|peer| (name.to_owned(), peer.host.clone())));
            }
            Err(error) => errors.push(error.line(name)),
        },
    ))?;
    Ok(done)
}

/// Tells each host in `done` the new fingerprints of all of them.
fn send_fingerprints(
    done: &BTreeMap<String, KnownHost>,
    limit: Duration,
    errors: &mut Vec<String>,
) -> Cli {
    let updated: Vec<RemoteHost> = done
        .iter()
        .map(|(name, host)| RemoteHost { name: name.clone(), host: host.clone() })
        .collect();
    let change = KnownHostsChange { known_hosts_add: done.clone(), known_hosts_remove: Vec::new() };
    let data = hosts::json(&change)?;
    let fields = |_: &RemoteHost| vec![("data_json", data.clone())];
    hosts::run(send_to_all(&updated, Request::KnownHostsChange, fields, limit, |name, answer| {
        if let Err(error) = answer {
            errors.push(error.line(name));
        }
    }))
}
