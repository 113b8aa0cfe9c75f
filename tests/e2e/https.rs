//! A client of a host's JSON API, which runs curl in the lab's network.

use std::process::Command;

use serde_json::Value;

use crate::world::{TestResult, World, ensure};

/// A client that has the token of one user on one host.
pub(crate) struct ApiClient {
    /// The address and the port of pcsd.
    pub(crate) address: String,
    pub(crate) token: String,
}

#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) status: u16,
    head: String,
    pub(crate) text: String,
    /// The body, or `null` if it is not JSON.
    pub(crate) json: Value,
}

impl Response {
    /// Returns the value of a header, or `""`. `name` must be in lower case.
    pub(crate) fn header(&self, name: &str) -> &str {
        let value = self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
        value.unwrap_or_default().trim()
    }

    pub(crate) fn expect(self, status: u16) -> TestResult<Self> {
        ensure(self.status == status, || format!("expected the status {status}: {self:?}"))?;
        Ok(self)
    }
}

fn curl() -> Command {
    let mut command = Command::new("curl");
    command.args(["--silent", "--insecure", "--globoff", "--noproxy", "*", "--max-time", "300"]);
    command
}

impl ApiClient {
    /// Obtains a token for a user who has the lab's password.
    pub(crate) fn log_in(world: &World, host: usize, user: &str) -> TestResult<Self> {
        let address = world.host(host).address(0).ok_or("the host has no address".to_owned())?;
        let address = format!("{address}:2224");
        let fields = format!("username={user}&password={}", lab::cluster::PASSWORD);
        let url = format!("https://{address}/remote/auth");
        let output = curl().args(["--data", &fields, &url]).output()?;
        let token = String::from_utf8_lossy(&output.stdout).into_owned();
        ensure(!token.is_empty(), || format!("{user} has no token: {output:?}"))?;
        Ok(Self { address, token })
    }

    pub(crate) fn url(&self, path: &str) -> String {
        match path.starts_with('/') {
            true => format!("https://{}{path}", self.address),
            false => format!("https://{}/systole/v1/{path}", self.address),
        }
    }

    /// Returns a command that requests a path. A relative path is below `/systole/v1/`.
    pub(crate) fn command(&self, path: &str) -> Command {
        let mut command = curl();
        command.args(["-H", &format!("Authorization: Bearer {}", self.token), &self.url(path)]);
        command
    }

    /// Sends a request with further arguments of curl.
    pub(crate) fn send(&self, path: &str, arguments: &[&str]) -> TestResult<Response> {
        let output =
            self.command(path).args(["--include", "-H", "Expect:"]).args(arguments).output()?;
        let whole = String::from_utf8_lossy(&output.stdout);
        let (head, text) = whole.split_once("\r\n\r\n").unwrap_or_default();
        let status = head.split(' ').nth(1).and_then(|code| code.parse().ok());
        Ok(Response {
            status: status.ok_or_else(|| format!("{path} has no response: {output:?}"))?,
            head: format!("{path}\n{head}"),
            text: text.to_owned(),
            json: serde_json::from_str(text).unwrap_or_default(),
        })
    }

    /// Sends a `GET` that must succeed.
    pub(crate) fn get(&self, path: &str) -> TestResult<Response> {
        self.send(path, &[])?.expect(200)
    }
}
