//! This host's part of `pcs cluster report`.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::error::RequestError;
use crate::form::Form;

/// The timeout for building a report, which can include large logs.
const TIMEOUT: Duration = Duration::from_secs(240);

/// The path of the running executable, which stays valid after an upgrade replaces the file.
const PROGRAM: &str = "/proc/self/exe";

/// Builds this host's archive for `pcs cluster report` and returns it in base64. The ACLs of `user`
/// apply.
///
/// A child process does the work, so that pcsd can kill it at the timeout and does not keep the
/// memory of large logs.
pub(crate) async fn build(user: &str, form: &Form) -> Result<String, RequestError> {
    let mut command = tokio::process::Command::new(PROGRAM);
    command.arg0("systole").env("CIB_user", user).kill_on_drop(true);
    command.args(["pcs", "--hints=never", "cluster", "report", "--local"]);
    command.args(["--from", form.get("from"), "--to", form.get("to"), "-"]);
    let failure = match tokio::time::timeout(TIMEOUT, command.output()).await {
        Ok(Ok(output)) if output.status.success() => return Ok(STANDARD.encode(output.stdout)),
        Ok(Ok(output)) => format!("failed: {}", String::from_utf8_lossy(&output.stderr).trim()),
        Ok(Err(error)) => format!("cannot be run: {error}"),
        Err(_) => "did not finish in time".to_owned(),
    };
    Err(RequestError::Host(format!("'pcs cluster report --local' {failure}")))
}
