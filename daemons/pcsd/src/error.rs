//! The errors of request handlers.

use model::ExitCode;

use crate::store::StoreError;

/// The failure of a request. Its text is the body of the response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// A field of the request is missing or invalid.
    #[error("{0}")]
    Invalid(String),
    /// The request is valid, but the host's state or the sender's permissions do not allow it.
    #[error("{0}")]
    Refused(String),
    #[error("the cluster does not run on this host")]
    NotRunning,
    /// A file, a program or a daemon of this host failed.
    #[error("{0}")]
    Host(String),
}

impl RequestError {
    /// Creates a `Host` error whose text includes `error` and its causes.
    pub(crate) fn host(error: impl std::error::Error + 'static) -> Self {
        Self::Host(model::with_causes(&error))
    }

    pub(crate) fn invalid(error: impl ToString) -> Self {
        Self::Invalid(error.to_string())
    }

    pub(crate) fn daemon_timeout() -> Self {
        Self::Host("the node daemon does not respond".to_owned())
    }

    pub(crate) fn panicked() -> Self {
        Self::Host("pcsd had an internal error, see /var/log/pcsd/pcsd.log".to_owned())
    }

    /// Classifies an error of the node daemon by its exit code.
    pub(crate) fn of_daemon(code: ExitCode, message: String) -> Self {
        match code {
            ExitCode::Error
            | ExitCode::Indeterminate
            | ExitCode::Timeout
            | ExitCode::Disconnect => Self::Host(message),
            _ => Self::Refused(message),
        }
    }
}

impl From<StoreError> for RequestError {
    fn from(error: StoreError) -> Self {
        Self::host(error)
    }
}

impl From<tonic::Status> for RequestError {
    fn from(status: tonic::Status) -> Self {
        let message = status.message().to_owned();
        match status.code() {
            tonic::Code::PermissionDenied => Self::Refused(message),
            _ => Self::Host(message),
        }
    }
}

impl From<admin::Error> for RequestError {
    fn from(error: admin::Error) -> Self {
        match error {
            admin::Error::NotRunning { .. } | admin::Error::Rejected { .. } => {
                Self::Refused(error.to_string())
            }
            _ => Self::of_daemon(error.exit_code(), error.to_string()),
        }
    }
}
