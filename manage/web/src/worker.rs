//! The process that answers one request.

use std::io::{self, BufRead as _, Read as _};
use std::process::ExitCode;

use admin::{Host, Source};
use client::agents::Agents;
use client::live::Endpoint;

use crate::context::{Context, send};
use crate::protocol::{Frame, Request};
use crate::reply::Reply;
use crate::{router, ui};

/// The subcommand of `systole` that runs a worker.
pub const ROLE: &str = "web-worker";

/// Reads a request from standard input, and writes the response to standard output.
///
/// The worker has only the rights of its process, so it need not trust its input.
pub fn main() -> ExitCode {
    let Ok((request, body)) = read_request() else { return ExitCode::FAILURE };
    client::agent_files::allow_only_listed();
    let host = host(&request);
    let mut context = Context::new(request, body, Source::Cluster, host);
    let header = |name: &str, value: &str| vec![(name.to_owned(), value.to_owned())];
    let (status, headers, body) = match router::respond(&mut context) {
        Reply::Task => return ExitCode::SUCCESS,
        Reply::Redirect(target) => (303, header("location", &target), Vec::new()),
        Reply::Raw { status, headers, body } => (status, headers, body),
        Reply::Page(page) => {
            let html = ui::layout::render(&mut context, &page).into_string();
            (page.status, header("content-type", "text/html; charset=utf-8"), html.into_bytes())
        }
    };
    send(&Frame::Response { status, headers }, &body);
    // The process ends here, so freeing a large configuration would only delay the response.
    std::mem::forget(context);
    ExitCode::SUCCESS
}

fn read_request() -> io::Result<(Request, Vec<u8>)> {
    let (mut input, mut line, mut body) = (io::stdin().lock(), String::new(), Vec::new());
    input.read_line(&mut line)?;
    input.read_to_end(&mut body)?;
    Ok((serde_json::from_str(&line)?, body))
}

fn host(request: &Request) -> Host {
    let tool = if request.login.is_some() { "the web page" } else { "the API" };
    let paths = client::hosts::paths();
    Host {
        endpoint: Endpoint::new(paths.node_socket(), tool).with_user(&request.user.name),
        agents: Agents::from_environment(),
        paths,
        ..Host::new(tool)
    }
}
