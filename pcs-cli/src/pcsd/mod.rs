//! `pcs pcsd`: commands for the management daemon.

pub(crate) mod certificate;
mod tokens;

use std::collections::BTreeMap;
use std::time::Duration;

use pcs::cluster::protocol::{Request, SUPERUSER};

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use client::peers::{Fields, PcsdError, RemoteHost, send_to_all};

/// The timeout for a status check. It is short because a running pcsd responds immediately.
const STATUS_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs `pcs pcsd …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("status", rest)) => status(context, rest),
        Some(("passwd", rest)) => passwd(context, rest),
        Some(("deauth", rest)) => tokens::deauth(context, rest),
        Some(("tokens", rest)) => tokens::list(context, rest),
        Some(("token-lifetime", rest)) => tokens::set_lifetime(context, rest),
        Some(("accept_token" | "accept-token", rest)) => accept_token(context, rest),
        Some(("certkey", rest)) => certificate::load(context, rest),
        Some(("sync-certificates", rest)) => certificate::sync(context, rest),
        _ => Err(Failure::Usage { area: "pcsd", command: "" }),
    }
}

/// Reads an externally generated token from a file and registers it with the local pcsd.
fn accept_token(context: &mut Context, words: &[String]) -> Cli {
    /// The maximum length of a token.
    const TOKEN_MAX: u64 = 256;
    context.supports(&[])?;
    let [file] = words else {
        return fail("1 argument required");
    };
    use std::io::Read as _;
    let mut token = String::new();
    let read = std::fs::File::open(file)
        .and_then(|file| file.take(TOKEN_MAX + 1).read_to_string(&mut token));
    read.or_else(|error| fail(format!("Unable to read the token '{file}': {error}")))?;
    let token = token.trim();
    if token.len() < 32 || u64::try_from(token.len()).is_ok_and(|length| length > TOKEN_MAX) {
        return fail(format!(
            "'{file}' does not contain a valid token: a token has 32 to {TOKEN_MAX} characters"
        ));
    }
    let fields = vec![("token", token.to_owned())];
    hosts::local(Request::AcceptToken, fields, hosts::LOCAL_TIMEOUT).map(drop)
}

/// Prints the status of pcsd on each host.
pub(crate) fn status(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format", "--request-timeout"])?;
    let format = context.output_format(&["json", "text"])?;
    let names = if words.is_empty() {
        hosts::node_names(&hosts::local_conf(context)?)
    } else {
        words.to_vec()
    };
    let lines = status_lines(&names)?;
    let offline = lines.iter().any(|(_, state)| *state != "Online");
    if format == "json" {
        let states: serde_json::Map<String, serde_json::Value> =
            lines.into_iter().map(|(name, state)| (name, state.into())).collect();
        context.print(&crate::json::pretty(&serde_json::json!({ "pcsd": states })));
    } else {
        for (name, state) in lines {
            context.print(&format!("  {name}: {state}"));
        }
    }
    if offline && !words.is_empty() { Err(Failure::Exit(2)) } else { Ok(()) }
}

/// Returns the status of pcsd on each host: `Online`, `Offline` or `Unable to authenticate`.
pub(crate) fn status_lines(names: &[String]) -> Cli<Vec<(String, &'static str)>> {
    let known = hosts::known_hosts()?;
    let mut states: BTreeMap<String, &'static str> = BTreeMap::new();
    let mut peers: Vec<RemoteHost> = Vec::new();
    for name in names {
        match known.known_hosts.get(name) {
            Some(host) => peers.push(RemoteHost { name: name.clone(), host: host.clone() }),
            None => drop(states.insert(name.clone(), "Unable to authenticate")),
        }
    }
    let nothing = |_: &RemoteHost| Fields::new();
    hosts::run(send_to_all(
        &peers,
        Request::CheckAuth,
        nothing,
        STATUS_TIMEOUT,
        |name, answer| {
            let state = match answer {
                Ok(_) => "Online",
                Err(
                    PcsdError::NotAuthorized
                    | PcsdError::Forbidden(_)
                    | PcsdError::OtherCertificate,
                ) => "Unable to authenticate",
                Err(
                    PcsdError::Unreachable(_)
                    | PcsdError::TimedOut(_)
                    | PcsdError::NotRunning { .. }
                    | PcsdError::Refused(_)
                    | PcsdError::Failed(_),
                ) => "Offline",
            };
            states.insert(name.to_owned(), state);
        },
    ))?;
    let mut lines: Vec<(String, &'static str)> = Vec::new();
    for name in names {
        let state = states.get(name).copied().unwrap_or("Offline");
        lines.push((name.clone(), state));
    }
    Ok(lines)
}

/// Sets the password for `pcs host auth` on this host, for systems without PAM or without the
/// system user.
fn passwd(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-p"])?;
    match words {
        [] => {}
        [user] if user == SUPERUSER => {}
        _ => {
            return fail(format!(
                "pcsd stores only the password of '{SUPERUSER}'; use 'passwd' for other users"
            ));
        }
    }
    let password = match context.arguments.value("-p") {
        Some(password) => password.to_owned(),
        None => {
            use std::io::IsTerminal as _;
            let first = hosts::prompt_line("Password", true)?;
            if std::io::stdin().is_terminal()
                && hosts::prompt_line("Password again", true)? != first
            {
                return fail("The passwords differ, nothing was changed");
            }
            first
        }
    };
    hosts::local(Request::SetPassword, vec![("password", password)], hosts::LOCAL_TIMEOUT)?;
    hosts::progress(&format!("The password of '{SUPERUSER}' for this host's pcsd was set"));
    Ok(())
}
