//! Handlers for the certificates of a quorum device, on its host and on the nodes.

use admin::qnetd::{OutdatedServer, Qnetd, QnetdError};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use model::Paths;
use qdevice::certificates;

use crate::error::RequestError;
use crate::form::Form;
use crate::store;

/// The response to requests that enable, disable, start or stop the service `corosync-qdevice`.
pub(crate) const CLIENT_IS_BUILT_IN: &str = "the node daemon is the client of the quorum device";

impl From<QnetdError> for RequestError {
    fn from(error: QnetdError) -> Self {
        match error {
            QnetdError::Program(_) | QnetdError::File { .. } => Self::Host(error.to_string()),
            _ => Self::Refused(error.to_string()),
        }
    }
}

fn decode(form: &Form, field: &str) -> Result<Vec<u8>, RequestError> {
    // The original pcs may break the text into lines.
    let text: String = form.get(field).split_whitespace().collect();
    let bytes = STANDARD.decode(text).ok().filter(|bytes| !bytes.is_empty());
    bytes.ok_or_else(|| RequestError::Invalid(format!("the field '{field}' is not valid base64")))
}

pub(crate) fn ca_certificate(paths: &Paths) -> Result<String, RequestError> {
    Ok(STANDARD.encode(Qnetd::new(paths).ca_certificate()?))
}

pub(crate) fn sign(paths: &Paths, form: &Form) -> Result<String, RequestError> {
    let (cluster, request) = (form.get("cluster_name"), decode(form, "certificate_request")?);
    let certificate = Qnetd::new(paths).sign(cluster, &request)?;
    tracing::info!("the quorum device has issued a certificate for the cluster '{cluster}'");
    if let Some(warning) = OutdatedServer::installed() {
        tracing::warn!("{warning}; upgrade it");
    }
    Ok(STANDARD.encode(certificate))
}

pub(crate) fn trust(paths: &Paths, form: &Form) -> Result<String, RequestError> {
    let ca = decode(form, "ca_certificate")?;
    certificates::initialize(&paths.qdevice_nssdb(), &ca).map_err(RequestError::host)?;
    Ok(String::new())
}

pub(crate) fn import(paths: &Paths, form: &Form) -> Result<String, RequestError> {
    let pkcs12 = decode(form, "certificate")?;
    certificates::import(&paths.qdevice_nssdb(), &pkcs12).map_err(RequestError::host)?;
    Ok(String::new())
}

pub(crate) fn destroy(paths: &Paths, _: &Form) -> Result<String, RequestError> {
    store::remove(&paths.qdevice_nssdb())?;
    store::remove(&qdevice::certificates::copy_file(paths))?;
    Ok(String::new())
}
