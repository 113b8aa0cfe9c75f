//! Terminal prompts, the options of commands that contact hosts, and shorthands for the functions of [`admin::hosts`].

use std::collections::BTreeMap;
use std::io::{BufRead as _, IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::time::Duration;

use admin::hosts::{Fields, Offline, RemoteHost};
use corosync_conf::Conf;
use pcs::cluster::known_hosts::{KnownHost, KnownHosts};
use pcs::cluster::protocol::Request;
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};

pub(crate) use admin::hosts::{LOCAL_TIMEOUT, node_names};
pub(crate) use client::hosts::paths;

use crate::context::{Cli, Context, fail, local_host, print_error};

/// The timeout of `--wait` without a value.
const WAIT_DEFAULT: Duration = Duration::from_secs(15 * 60);

/// Parses `--wait[=SECONDS]`.
pub(crate) fn wait_limit(context: &Context) -> Cli<Option<Duration>> {
    if !context.has("--wait") {
        return Ok(None);
    }
    match context.arguments.value("--wait") {
        None => Ok(Some(WAIT_DEFAULT)),
        Some(text) => match text.parse() {
            Ok(seconds) => Ok(Some(Duration::from_secs(seconds))),
            Err(_) => fail(format!("'{text}' is not a valid number of seconds to wait")),
        },
    }
}

/// Parses `--wait` for a command that has a `--start` option. Returns an error if `--wait` is given
/// without `--start`.
pub(crate) fn wait_after_start(context: &Context) -> Cli<Option<Duration>> {
    let wait = wait_limit(context)?;
    if wait.is_some() && !context.has("--start") {
        return fail("Cannot specify '--wait' without specifying '--start'");
    }
    Ok(wait)
}

/// Takes the user and the password from `-u` and `-p`, or else asks for them.
pub(crate) fn ask_credentials(context: &Context, auth: &mut action::HostAuthenticate) -> Cli {
    let ask = |option, prompt, is_secret| match context.arguments.value(option) {
        Some(value) => Ok(value.to_owned()),
        None => prompt_line(prompt, is_secret),
    };
    auth.user = Some(ask("-u", "Username", false)?);
    auth.password = ask("-p", "Password", true)?;
    Ok(())
}

/// Parses `--skip-offline`.
pub(crate) fn offline(context: &Context) -> Offline {
    if context.has("--skip-offline") { Offline::Skip } else { Offline::Refuse }
}

pub(crate) fn corosync_conf_path(context: &Context) -> PathBuf {
    context.session.host().corosync_conf_path()
}

/// Returns the value of `--request-timeout`, or the default timeout.
pub(crate) fn request_timeout(context: &Context) -> Duration {
    context.session.host().timeout()
}

/// Reads the corosync.conf of this host, or the file of `--corosync_conf`.
pub(crate) fn local_conf(context: &Context) -> Cli<Conf> {
    Ok(context.session.host().corosync_conf()?)
}

/// Reads the corosync.conf that belongs to the command's CIB.
///
/// With `-f` but without `--corosync_conf`, returns `None` if this host's file cannot be read.
pub(crate) fn conf_for_cib(context: &Context) -> Cli<Option<Conf>> {
    match local_conf(context) {
        Ok(conf) => Ok(Some(conf)),
        Err(failure) if context.is_live() || context.has("--corosync_conf") => Err(failure),
        Err(_) => Ok(None),
    }
}

pub(crate) fn known_hosts() -> Cli<KnownHosts> {
    Ok(local_host().known_hosts()?)
}

/// Looks up `names` in the known hosts. The error lists all names that are missing.
pub(crate) fn peers(known: &KnownHosts, names: &[String]) -> Cli<Vec<RemoteHost>> {
    Ok(admin::hosts::peers(known, names)?)
}

/// Makes the local pcsd add and remove known hosts.
pub(crate) fn update_known_hosts(add: BTreeMap<String, KnownHost>, remove: Vec<String>) -> Cli {
    Ok(local_host().update_known_hosts(add, remove)?)
}

/// Serializes a value as JSON.
pub(crate) fn json<T: serde::Serialize>(value: &T) -> Cli<String> {
    Ok(admin::hosts::to_json(value)?)
}

/// Sends a request to the local pcsd and returns the response body.
pub(crate) fn local(request: Request, fields: Fields, limit: Duration) -> Cli<String> {
    Ok(local_host().request_local(request, &fields, limit)?)
}

/// Blocks until a future completes.
pub(crate) fn run<T>(work: impl Future<Output = T>) -> Cli<T> {
    Ok(admin::hosts::run(work)?)
}

/// Prints a progress message to stderr.
pub(crate) fn progress(text: &str) {
    print_error(text);
}

/// Reads a line from stdin. On a terminal, prints `prompt` first and disables echo if `secret` is
/// set.
pub(crate) fn prompt_line(prompt: &str, secret: bool) -> Cli<String> {
    let input = std::io::stdin();
    let terminal = input.is_terminal();
    if terminal {
        let mut stderr = std::io::stderr().lock();
        // Ignore write errors, because the input can be read even without a prompt.
        drop(write!(stderr, "{prompt}: ").and_then(|()| stderr.flush()));
    }
    let former = if secret && terminal { disable_echo() } else { None };
    let mut line = String::new();
    let read = input.lock().read_line(&mut line);
    if let Some(former) = former {
        if tcsetattr(&input, OptionalActions::Now, &former).is_err() {
            print_error("Warning: the terminal still hides what is typed, run 'stty echo'");
        }
        print_error("");
    }
    match read {
        Ok(0) => fail(format!("{prompt} is required, but the input has ended")),
        Ok(_) => Ok(line.trim_end_matches(['\n', '\r']).to_owned()),
        Err(error) => fail(format!("Unable to read {}: {error}", prompt.to_lowercase())),
    }
}

/// Disables terminal echo and returns the previous terminal settings.
fn disable_echo() -> Option<rustix::termios::Termios> {
    let input = std::io::stdin();
    let former = tcgetattr(&input).ok()?;
    let mut hidden = former.clone();
    hidden.local_modes.remove(LocalModes::ECHO);
    hidden.local_modes.insert(LocalModes::ECHONL & former.local_modes);
    tcsetattr(&input, OptionalActions::Flush, &hidden).ok()?;
    Some(former)
}
