//! Helpers for commands that contact hosts: file paths, known hosts, requests to pcsd and terminal
//! prompts.

use std::collections::BTreeMap;
use std::io::{BufRead as _, IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::time::Duration;

use corosync_conf::Conf;
use pcs::cluster::known_hosts::{KnownHost, KnownHosts};
use pcs::cluster::protocol::{KnownHostsChange, Request};
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};

pub(crate) use client::hosts::{known_hosts, node_names, paths};

use crate::context::{Cli, Context, Failure, fail, print_error, reason};
use client::peers::{RemoteHost, block_on, send_local};

/// The timeout for requests to the local pcsd, except for starting and stopping the cluster.
pub(crate) const LOCAL_TIMEOUT: Duration = Duration::from_secs(30);

/// The default timeout for a request to another host.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the path of corosync.conf.
pub(crate) fn corosync_conf_path(context: &Context) -> PathBuf {
    if let Some(file) = context.arguments.value("--corosync_conf") {
        return file.into();
    }
    std::env::var_os("PCS.SETTINGS.corosync_conf_file")
        .map_or_else(|| paths().corosync_conf(), PathBuf::from)
}

/// Returns the value of `--request-timeout`, or the default timeout.
pub(crate) fn request_timeout(context: &Context) -> Duration {
    let given = context.arguments.value("--request-timeout").and_then(|text| text.parse().ok());
    given.map_or(REQUEST_TIMEOUT, Duration::from_secs)
}

/// Reads the corosync.conf of this host.
pub(crate) fn local_conf(context: &Context) -> Cli<Conf> {
    let path = corosync_conf_path(context);
    let file = path.display().to_string();
    let bytes = match std::fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if context.has("--corosync_conf") => {
            return fail(format!("Unable to read {file}: {}", reason(&error)));
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            return fail(format!(
                "Unable to read '{file}': No such file or directory; this host is no member of \
                 a cluster, make one with 'pcs cluster setup'"
            ));
        }
        Err(error) => return fail(format!("Unable to read '{file}': {}", reason(&error))),
    };
    corosync_conf::load(&bytes, &file).or_else(|error| fail(error.to_string()))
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

/// Looks up `names` in the known hosts. The error lists all names that are missing.
pub(crate) fn peers(known: &KnownHosts, names: &[String]) -> Cli<Vec<RemoteHost>> {
    let find = |name: &String| {
        known
            .known_hosts
            .get(name)
            .map(|host| RemoteHost { name: name.clone(), host: host.clone() })
            .ok_or_else(|| name.clone())
    };
    let (found, missing): (Vec<_>, Vec<_>) = names.iter().map(find).partition(Result::is_ok);
    let missing: Vec<String> = missing.into_iter().filter_map(Result::err).collect();
    if missing.is_empty() {
        return Ok(found.into_iter().flatten().collect());
    }
    fail(unknown_hosts(&missing))
}

fn unknown_hosts(names: &[String]) -> String {
    let (host, is, the) =
        if names.len() == 1 { ("Host", "is", "host") } else { ("Hosts", "are", "hosts") };
    format!(
        "{host} {} {is} not known to pcs, try to authenticate the {the} using 'pcs host auth {}' \
         command",
        pcs::text::quoted(names),
        names.join(" ")
    )
}

/// Requests the local pcsd to add and remove known hosts.
pub(crate) fn update_known_hosts(add: BTreeMap<String, KnownHost>, remove: Vec<String>) -> Cli {
    let change = KnownHostsChange { known_hosts_add: add, known_hosts_remove: remove };
    let data = json(&change)?;
    local(Request::KnownHostsChange, vec![("data_json", data)], LOCAL_TIMEOUT).map(drop)
}

/// Serializes a value as JSON.
pub(crate) fn json<T: serde::Serialize>(value: &T) -> Cli<String> {
    serde_json::to_string(value).or_else(|error| fail(error.to_string()))
}

/// Sends a request to the local pcsd and returns the response body.
pub(crate) fn local(
    request: Request,
    fields: client::peers::Fields,
    limit: Duration,
) -> Cli<String> {
    let socket = paths().pcsd_socket();
    let answer = run(send_local(&socket, request, &fields, limit))?;
    answer.or_else(|error| fail(error.text("this host")))
}

/// Blocks until a future completes.
pub(crate) fn run<T>(work: impl Future<Output = T>) -> Cli<T> {
    block_on(work).map_err(Failure::Text)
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
        // The input is valid even if the prompt cannot be written.
        drop(write!(stderr, "{prompt}: ").and_then(|()| stderr.flush()));
    }
    let former = if secret && terminal { disable_echo() } else { None };
    let mut line = String::new();
    let read = input.lock().read_line(&mut line);
    if let Some(former) = former {
        if tcsetattr(&input, OptionalActions::Now, &former).is_err() {
            print_error("Warning: the terminal still hides what is typed, 'stty echo' mends it");
        }
        print_error("");
    }
    match read {
        Ok(0) => fail(format!("{prompt} is needed, but there is no more input")),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_without_a_token_are_named_with_the_command_that_helps() {
        let known = KnownHosts::default();
        let Err(Failure::Text(text)) = peers(&known, &["n2".into(), "n1".into()]) else {
            panic!("nobody is known")
        };
        assert_eq!(
            text,
            "Hosts 'n1', 'n2' are not known to pcs, try to authenticate the hosts using 'pcs host \
             auth n2 n1' command"
        );
    }
}
