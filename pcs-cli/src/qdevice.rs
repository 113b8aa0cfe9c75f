//! `pcs qdevice`: manages the quorum device server on this host, the external program
//! `corosync-qnetd`, and this node's certificates for a quorum device.

use std::io::Read as _;

use admin::qnetd::{OutdatedServer, Qnetd, QnetdError};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pcs::cluster::service::{Service, ServiceAction};
use qdevice::certificates::{self, CertificateError};

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::progress;

fn usage<T>(command: &'static str) -> Cli<T> {
    Err(Failure::Usage { area: "qdevice", command })
}

impl From<QnetdError> for Failure {
    fn from(error: QnetdError) -> Self {
        error.to_string().into()
    }
}

/// Runs `pcs qdevice …`.
pub(crate) fn run(context: &mut Context, all: &[String]) -> Cli {
    let words: Vec<&str> = all.iter().map(String::as_str).collect();
    match words[..] {
        ["status", ..] => status(context, &all[1..]),
        ["setup", "model", model] => setup(context, model),
        ["setup", ..] => usage("setup"),
        ["destroy", model] => destroy(context, model),
        ["destroy", ..] => usage("destroy"),
        ["net-client", ..] => net_client(context, &words[1..]),
        ["sign-net-cert-request"] => sign(context),
        ["sign-net-cert-request", ..] => usage("sign-net-cert-request"),
        [verb, model] => match ServiceAction::named(verb) {
            Some(action) => control(context, model, action),
            None => usage(""),
        },
        ["start", ..] => usage("start"),
        ["stop", ..] => usage("stop"),
        ["kill", ..] => usage("kill"),
        ["enable", ..] => usage("enable"),
        ["disable", ..] => usage("disable"),
        _ => usage(""),
    }
}

fn server(context: &Context, model: &str) -> Cli<Qnetd> {
    if model != "net" {
        return fail(format!("'{model}' is not a valid model value, use 'net'"));
    }
    Ok(Qnetd::new(&context.session.host().paths))
}

fn warn_if_outdated() {
    if let Some(warning) = OutdatedServer::installed() {
        print_error(&format!("Warning: {warning}; upgrade it"));
    }
}

fn control(context: &Context, model: &str, action: ServiceAction) -> Cli {
    context.supports(&["--force"])?;
    let server = server(context, model)?;
    match action {
        ServiceAction::Start if !server.is_initialized() => Err(QnetdError::NotInitialized)?,
        ServiceAction::Stop if !context.force() => server.require_unused()?,
        _ => {}
    }
    carry_out(context, action)
}

fn carry_out(context: &Context, action: ServiceAction) -> Cli {
    context.session.host().control_service(&Service::Qnetd, action)?;
    progress(&format!("quorum device {}", action.participle()));
    Ok(())
}

/// Runs `pcs qdevice status net [--full] [CLUSTER]`.
pub(crate) fn status(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--full"])?;
    let (model, cluster) = match words {
        [model] => (model, None),
        [model, cluster] => (model, Some(cluster.as_str())),
        _ => return usage("status"),
    };
    let text = server(context, model)?.status(context.has("--full"), cluster)?;
    context.print(text.trim_end());
    warn_if_outdated();
    Ok(())
}

fn setup(context: &mut Context, model: &str) -> Cli {
    context.supports(&["--enable", "--start"])?;
    let server = server(context, model)?;
    if server.is_initialized() {
        progress("Quorum device 'net' is already initialized, and keeps its certificates");
    } else {
        server.initialize()?;
        progress("Quorum device 'net' initialized");
    }
    warn_if_outdated();
    for (option, action) in [("--enable", ServiceAction::Enable), ("--start", ServiceAction::Start)]
    {
        if context.has(option) {
            carry_out(context, action)?;
        }
    }
    Ok(())
}

fn destroy(context: &mut Context, model: &str) -> Cli {
    context.supports(&["--force"])?;
    let server = server(context, model)?;
    if !context.force() {
        server.require_unused()?;
    }
    carry_out(context, ServiceAction::Stop)?;
    carry_out(context, ServiceAction::Disable)?;
    server.remove_certificates()?;
    progress("Quorum device 'net' configuration files removed");
    Ok(())
}

/// Reads base64 from stdin and decodes it. The text may have several lines.
fn read_base64(what: &str) -> Cli<Vec<u8>> {
    let mut text = Vec::new();
    if let Err(error) = std::io::stdin().read_to_end(&mut text) {
        return fail(format!("Unable to read {what} from standard input: {error}"));
    }
    text.retain(|byte| !byte.is_ascii_whitespace());
    match STANDARD.decode(text) {
        Ok(bytes) if !bytes.is_empty() => Ok(bytes),
        Ok(_) | Err(_) => fail(format!("Standard input must contain {what} in base64")),
    }
}

/// Runs `pcs qdevice sign-net-cert-request --name=CLUSTER`.
fn sign(context: &mut Context) -> Cli {
    context.supports(&["--name"])?;
    let Some(cluster) = context.arguments.value("--name") else {
        return usage("sign-net-cert-request");
    };
    let request = read_base64("the certificate request")?;
    let certificate = Qnetd::new(&context.session.host().paths).sign(cluster, &request)?;
    context.print(&STANDARD.encode(certificate));
    Ok(())
}

/// Runs `pcs qdevice net-client …`.
fn net_client(context: &Context, words: &[&str]) -> Cli {
    context.supports(&[])?;
    let database = context.session.host().paths.qdevice_nssdb();
    let result = match words {
        ["setup"] => certificates::initialize(&database, &read_base64("the CA certificate")?),
        ["import-certificate"] => {
            certificates::import(&database, &read_base64("the certificate and its key")?)
        }
        ["destroy"] => certificates::destroy_with_copy(&context.session.host().paths),
        _ => return usage("net-client"),
    };
    match result {
        Ok(()) => Ok(()),
        Err(CertificateError::NotInitialized { .. }) => fail(
            "Quorum device 'net' has not been initialized yet, run 'pcs qdevice net-client setup'",
        ),
        Err(error) => {
            fail(format!("Unable to change the certificates for the quorum device: {error}"))
        }
    }
}
