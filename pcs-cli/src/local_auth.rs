//! `pcs client local-auth`: lets a non-root user authenticate to the local pcsd as another user.

use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;

use pcs::cluster::known_hosts::{Destination, KnownHost, KnownHosts};
use pcs::cluster::protocol::{Request, SUPERUSER};

use client::hosts::{LOCAL_HOST_NAME, own_tokens};
use client::replace::replace_with_mode;

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts;

/// Runs `pcs client …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("local-auth", rest)) => local_auth(context, rest),
        _ => Err(Failure::Usage { area: "client", command: "" }),
    }
}

fn local_auth(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-u", "-p", "--request-timeout"])?;
    let port = match words {
        [] => None,
        [port] => match port.parse::<u16>() {
            Ok(port) if port > 0 => Some(port),
            _ => return fail(format!("Invalid port number '{port}', use 1..65535")),
        },
        _ => return Err(Failure::Usage { area: "client", command: "local-auth" }),
    };
    let given = |option| context.arguments.value(option).map(str::to_owned);
    let user = match given("-u") {
        Some(user) => user,
        None => hosts::prompt_line("Username", false)?,
    };
    let password = match given("-p") {
        Some(password) => password,
        None => hosts::prompt_line("Password", true)?,
    };
    let limit = hosts::request_timeout(context);
    let fields = vec![("username", user.clone()), ("password", password)];
    let token = hosts::local(Request::Auth, fields, limit)?;
    if token.trim().is_empty() {
        print_error(&format!("Error: {LOCAL_HOST_NAME}: Username and/or password is incorrect"));
        if user == SUPERUSER {
            context.remark("the password can be set by root with 'pcs pcsd passwd'");
        }
        return Err(Failure::Reported);
    }
    if let Some(path) = own_tokens() {
        save_token(&path, token.trim(), port)?;
    }
    hosts::progress(&format!("{LOCAL_HOST_NAME}: Authorized"));
    Ok(())
}

fn save_token(path: &PathBuf, token: &str, port: Option<u16>) -> Cli {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let mut known =
        KnownHosts::parse(&text).or_else(|error| fail(format!("'{}': {error}", path.display())))?;
    let port = port.unwrap_or(pcs::cluster::known_hosts::DEFAULT_PORT);
    let host = KnownHost {
        dest_list: vec![Destination { addr: LOCAL_HOST_NAME.to_owned(), port }],
        token: token.to_owned(),
        fingerprint: None,
    };
    known.change([(LOCAL_HOST_NAME.to_owned(), host)].into(), &[]);
    let written = (|| {
        if let Some(directory) = path.parent() {
            std::fs::DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
        }
        replace_with_mode(path, known.to_text().as_bytes(), 0o600)
    })();
    written.or_else(|error: std::io::Error| {
        fail(format!("Unable to write '{}': {error}", path.display()))
    })
}
