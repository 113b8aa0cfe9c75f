//! Checks a system user's password with PAM.
//!
//! The check runs in a helper process, because PAM modules may block, crash or leak threads.

use std::ffi::CString;
use std::io::{Read, Write};
use std::net::IpAddr;
use std::process::{ExitCode, Stdio};
use std::time::Duration;

use model::Paths;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::pam_library::{self, Refusal};
use super::throttle::Source;

/// The subcommand of `systole pcsd` that runs the helper process for a PAM check.
pub(crate) const HELPER_ARGUMENT: &str = "pam-check";

/// The timeout for the helper process. PAM delays 2 to 4 s after a wrong password, and modules that
/// query a directory service take longer.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum combined size of the user name and password, in bytes.
const INPUT_MAX: u64 = 4096;

/// The exit code of the PAM helper process if PAM rejects the login.
const REFUSED: u8 = 1;
const NO_PAM: u8 = 2;

/// The output of the PAM helper process if PAM accepts the login.
const SUCCESS_OUTPUT: &[u8] = b"the password is right\n";

/// The result of a PAM check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The password is correct and the account is valid.
    Yes,
    /// The password is wrong or the account may not be used.
    No,
    /// PAM is not installed, failed or timed out.
    Unavailable,
}

/// Returns the PAM service to use: `pcsd` if it is configured, otherwise `login` or `other`.
fn service(paths: &Paths) -> &'static str {
    let directory = paths.etc_dir().join("pam.d");
    ["pcsd", "login", "other"]
        .into_iter()
        .find(|name| directory.join(name).exists())
        .unwrap_or("other")
}

/// Checks a user name and password with PAM, in a helper process.
pub(crate) async fn check(paths: &Paths, source: Source, user: &str, password: &str) -> Verdict {
    match tokio::time::timeout(TIMEOUT, run_helper(service(paths), source, user, password)).await {
        Ok(Ok(verdict)) => verdict,
        Ok(Err(error)) => {
            tracing::warn!("cannot run the PAM check: {error}");
            Verdict::Unavailable
        }
        Err(_) => {
            tracing::warn!(user, "PAM did not answer within {} s", TIMEOUT.as_secs());
            Verdict::Unavailable
        }
    }
}

async fn run_helper(
    service: &str,
    source: Source,
    user: &str,
    password: &str,
) -> std::io::Result<Verdict> {
    let address = matches!(source, Source::Address(_)).then(|| source.to_string());
    let mut child = Command::new(exec::own_program()?)
        .args(["pcsd", HELPER_ARGUMENT, service])
        .args(address)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::inherit())
        .kill_on_drop(true)
        .spawn()?;
    if let Some(mut input) = child.stdin.take() {
        input.write_all(format!("{user}\0{password}").as_bytes()).await?;
    }
    let output = child.wait_with_output().await?;
    // Require both the exit code and the exact output, so that an unrelated program that exits with
    // 0 cannot grant access.
    Ok(match output.status.code().and_then(|code| u8::try_from(code).ok()) {
        Some(0) if output.stdout == SUCCESS_OUTPUT => Verdict::Yes,
        Some(REFUSED) => Verdict::No,
        _ => Verdict::Unavailable,
    })
}

/// Runs the helper process. Reads a NUL-separated user name and password from stdin, and reports
/// the result in its exit code.
pub(crate) fn helper(service: &str, address: Option<IpAddr>) -> ExitCode {
    let mut input = Vec::new();
    if std::io::stdin().take(INPUT_MAX).read_to_end(&mut input).is_err() {
        return ExitCode::from(NO_PAM);
    }
    let mut parts = input.splitn(2, |byte| *byte == 0);
    let (Some(user), Some(password)) = (parts.next(), parts.next()) else {
        return ExitCode::from(NO_PAM);
    };
    let (Ok(service), Ok(user), Ok(password)) =
        (CString::new(service), CString::new(user), CString::new(password))
    else {
        return ExitCode::from(REFUSED);
    };
    let address = address.and_then(|address| CString::new(address.to_string()).ok());
    match pam_library::check(&service, &user, &password, address.as_deref()) {
        Ok(()) => match std::io::stdout().write_all(SUCCESS_OUTPUT) {
            Ok(()) => ExitCode::SUCCESS,
            Err(_) => ExitCode::from(NO_PAM),
        },
        Err(Refusal::Refused(reason)) => {
            tracing::info!(user = %user.to_string_lossy().escape_debug(), "PAM refuses the login: {reason}");
            ExitCode::from(REFUSED)
        }
        Err(Refusal::NoLibrary(reason)) => {
            tracing::info!("this host has no PAM library: {reason}");
            ExitCode::from(NO_PAM)
        }
    }
}
