//! A blocking WebDriver client for a headless Chromium that runs in the lab's own namespaces.

use std::fs::{self, File};
use std::net::TcpStream;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use fantoccini::actions::{InputSource as _, KeyAction, KeyActions};
use fantoccini::elements::Element;
use fantoccini::error::CmdError;
use fantoccini::{Client, ClientBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use lab::enter::find_program;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::world::{TestError, TestResult, WAIT_TIMEOUT, ensure, wait_until};

/// The address of chromedriver. The port is free, because each lab has its own loopback device.
const ADDRESS: &str = "127.0.0.1:9515";

/// The key under which WebDriver returns a reference to an element.
const ELEMENT_KEY: &str = "element-6066-11e4-a52e-4f735466cecf";

const FLAGS: [&str; 9] = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-proxy-server",
    "--hide-scrollbars",
];

impl From<CmdError> for TestError {
    fn from(error: CmdError) -> Self {
        Self(format!("the browser reports: {error}"))
    }
}

/// A browser with a new profile. Dropping it ends the browser and deletes the profile.
pub(super) struct Driver {
    pub(super) client: Client,
    runtime: Runtime,
    session: String,
    _process: Process,
}

/// The process group of chromedriver and Chromium, with their home directory.
struct Process {
    child: Child,
    home: TempDir,
}

impl Drop for Process {
    fn drop(&mut self) {
        // Errors are ignored, because all processes end with the lab anyway.
        let _killed = killpg(Pid::from_raw(self.child.id().cast_signed()), Signal::SIGKILL);
        let _reaped = self.child.wait();
    }
}

fn program(name: &str) -> TestResult<PathBuf> {
    find_program(name).ok_or_else(|| TestError(format!("`{name}` is not installed")))
}

impl Process {
    fn start() -> TestResult<Self> {
        ensure(lab::enter::is_inside(), || "the browser must run inside a lab".to_owned())?;
        // Chromium aborts its requests when a local address changes. The bridge port of a host
        // would lose its link-local IPv6 address when the host loses power.
        let ipv6 = "/proc/sys/net/ipv6/conf/all/disable_ipv6";
        if fs::exists(ipv6)? {
            fs::write(ipv6, "1")?;
        }
        let directory = lab::enter::directory();
        let home = TempDir::new_in(&directory)?;
        // On the hosts' disk, the writes to the profile would delay the cluster's log.
        lab::hosts::run("mount", &["-t", "tmpfs", "none", &home.path().to_string_lossy()])?;
        let log = File::create(directory.join("chromedriver.out"))?;
        // As root, Chromium would raise its own priority and starve the nodes on a busy machine.
        let child = Command::new(program("setpriv")?)
            .args(["--bounding-set=-sys_nice", "--inh-caps=-sys_nice"])
            .arg(program("chromedriver")?)
            .arg("--port=9515")
            .env_clear()
            .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
            .envs([("HOME", home.path()), ("TMPDIR", home.path())])
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .process_group(0)
            .spawn()?;
        let process = Self { child, home };
        wait_until("chromedriver to listen", WAIT_TIMEOUT, &mut || {
            Ok(TcpStream::connect(ADDRESS).is_ok())
        })?;
        Ok(process)
    }
}

impl Driver {
    pub(super) fn start() -> TestResult<Self> {
        let process = Process::start()?;
        let mut flags = FLAGS.map(str::to_owned).to_vec();
        flags.push(format!("--user-data-dir={}", process.home.path().join("profile").display()));
        if lab::enter::is_root() {
            // Chromium does not start its sandbox as root.
            flags.push("--no-sandbox".to_owned());
        }
        let capabilities = [
            // Each host of the lab signs its own certificate.
            ("acceptInsecureCerts", json!(true)),
            ("timeouts", json!({ "script": WAIT_TIMEOUT.as_secs() * 1000 })),
            ("goog:loggingPrefs", json!({ "browser": "SEVERE", "performance": "INFO" })),
            (
                "goog:chromeOptions",
                json!({
                    "binary": program("chromium")?,
                    "args": flags,
                    "perfLoggingPrefs": { "enablePage": false },
                }),
            ),
        ];
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let mut builder = ClientBuilder::new(HttpConnector::new());
        builder.capabilities(capabilities.into_iter().map(|(k, v)| (k.to_owned(), v)).collect());
        let client = runtime
            .block_on(builder.connect(&format!("http://{ADDRESS}")))
            .map_err(|error| format!("cannot start Chromium: {error}"))?;
        let session = runtime.block_on(client.session_id())?.unwrap_or_default();
        Ok(Self { client, runtime, session, _process: process })
    }

    /// Waits for the result of a WebDriver command.
    pub(super) fn run<T>(
        &self,
        command: impl Future<Output = Result<T, CmdError>>,
    ) -> TestResult<T> {
        Ok(self.runtime.block_on(command)?)
    }

    /// Runs the body of a JavaScript function in the page. A returned promise is awaited.
    pub(super) fn script(&self, body: &str, arguments: &[Value]) -> TestResult<Value> {
        self.run(self.client.execute(body, arguments.to_vec()))
    }

    /// Converts the result of a script to an element, if it is one.
    pub(super) fn element(&self, value: &Value) -> Option<Element> {
        let id = value[ELEMENT_KEY].as_str()?.to_owned();
        Some(Element::from_element_id(self.client.clone(), id.into()))
    }

    /// Presses and releases each key in turn.
    pub(super) fn press(&self, keys: impl IntoIterator<Item = char>) -> TestResult {
        let actions = keys.into_iter().fold(KeyActions::new("keys".to_owned()), |all, value| {
            all.then(KeyAction::Down { value }).then(KeyAction::Up { value })
        });
        self.run(self.client.perform_actions(actions))
    }

    /// Sends a command of the Chrome DevTools Protocol.
    pub(super) fn devtools(&self, command: &str, parameters: &Value) -> TestResult<Value> {
        self.extension("goog/cdp/execute", &json!({ "cmd": command, "params": parameters }))
    }

    /// Returns the entries that the log `browser` or `performance` has gained since the last call.
    pub(super) fn take_log(&self, name: &str) -> TestResult<Vec<Value>> {
        let entries = self.extension("se/log", &json!({ "type": name }))?;
        Ok(entries.as_array().cloned().unwrap_or_default())
    }

    /// Sends a command that chromedriver has in addition to the WebDriver standard.
    fn extension(&self, path: &str, body: &Value) -> TestResult<Value> {
        let agent = ureq::Agent::config_builder().proxy(None).build().new_agent();
        let text = agent
            .post(format!("http://{ADDRESS}/session/{}/{path}", self.session))
            .content_type("application/json")
            .send(body.to_string())
            .and_then(|response| response.into_body().with_config().read_to_string())
            .map_err(|error| format!("chromedriver failed at {path} {body}: {error}"))?;
        let mut response: Value = serde_json::from_str(&text).map_err(|error| error.to_string())?;
        Ok(response["value"].take())
    }
}
