//! Response formats for third-party clients, such as the upstream `pcs`. For some requests these
//! clients expect a different format than Systole's `pcs`.

use hyper::HeaderMap;
use hyper::header::ACCEPT;
use model::Paths;
use pcs::cluster::protocol::{Outcome, OutcomeCode};
use status::corosync_text::{self, MemberStyle};
use status::live::LiveInfo;

use crate::error::RequestError;
use crate::node_daemon;

/// The kind of program that sent a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Client {
    /// Any version of Systole's `pcs`, local or remote.
    Ours,
    /// A third-party client.
    Other,
}

impl Client {
    /// Detects the client kind. HTTP libraries send an `Accept` header, but no version of Systole's
    /// client does.
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        if headers.contains_key(ACCEPT) { Self::Other } else { Self::Ours }
    }

    /// Returns the HTTP status code for a failed request.
    ///
    /// Third-party clients always get 400, because the original pcsd reports all failures with that
    /// status. Systole's `pcs` gets 500 for a host error, because all of its versions show the
    /// response body for that status.
    pub(crate) fn status_code(self, error: &RequestError) -> u16 {
        match (self, error) {
            (Self::Ours, RequestError::Host(_)) => 500,
            _ => 400,
        }
    }
}

/// Returns what `corosync-quorumtool -p` prints on this host.
pub(crate) async fn quorum(paths: &Paths) -> String {
    quorum_text(node_daemon::info(&paths.node_socket()).await.ok().as_ref())
}

fn quorum_text(info: Option<&LiveInfo>) -> String {
    // Clients match this exact line to detect that the cluster is not running.
    let Some(info) = info else { return "Cannot initialize CMAP service\n".to_owned() };
    let style = MemberStyle { machine: true, ..MemberStyle::default() };
    corosync_text::quorum(&info.membership, style, &status::summary_text::now())
}

/// Converts the result of reloading corosync.conf to the format that third-party clients expect.
pub(crate) fn reload_outcome(result: Result<String, RequestError>) -> Outcome {
    let (code, message) = match result {
        Ok(text) if text.is_empty() => (OutcomeCode::NotRunning, text),
        Ok(_) => (OutcomeCode::Reloaded, String::new()),
        Err(error) => (OutcomeCode::Failed, error.to_string()),
    };
    Outcome { code, message }
}

/// Converts the result of a node removal to the format that third-party clients expect.
pub(crate) fn removal_outcome(result: Result<String, RequestError>) -> Outcome {
    match result {
        Ok(message) => Outcome { code: OutcomeCode::Success, message },
        Err(error) => Outcome { code: OutcomeCode::Failed, message: error.to_string() },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quorum_text_matches_corosync_quorumtool() {
        assert_eq!(quorum_text(None).trim(), "Cannot initialize CMAP service");
        let text = quorum_text(Some(&LiveInfo::default()));
        for section in ["Quorum information", "Votequorum information", "Qdevice Name"] {
            assert!(text.contains(section), "{text}");
        }
    }

    #[test]
    fn a_reload_result_is_reported_as_a_code() {
        let output = |result| serde_json::to_string(&reload_outcome(result)).unwrap();
        assert_eq!(output(Ok(String::new())), r#"{"code":"not_running","message":""}"#);
        assert_eq!(output(Ok("done".to_owned())), r#"{"code":"reloaded","message":""}"#);
        assert_eq!(output(Err(RequestError::invalid("no"))), r#"{"code":"failed","message":"no"}"#);
    }
}
