//! `crm_mon --external-agent`: runs a program for each resource operation, for setups that predate
//! alerts.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::time::Duration;

use client::live::Live;
use model::ExecStatus;
use serde_json::Value;

/// The delay before reconnecting to the node daemon.
const RECONNECT_DELAY: Duration = Duration::from_secs(5);

/// The program to run for each event, and its options.
#[derive(Clone, Debug)]
pub(crate) struct ExternalAgent {
    pub(crate) program: String,
    pub(crate) recipient: String,
    /// `true` if the program also runs for fencing events.
    pub(crate) fencings: bool,
}

impl ExternalAgent {
    /// Watches cluster events and runs the program for each one. Never returns.
    #[allow(clippy::disallowed_methods, reason = "a thread of its own")]
    pub(crate) fn follow(&self) -> ! {
        loop {
            let followed = Live::connect("crm_mon").and_then(|mut live| {
                live.watch(|line| {
                    if let Some(variables) = self.variables(line) {
                        self.call(variables);
                    }
                    true
                })
            });
            // Ignore the error and retry, because the node daemon may be restarting or stopped.
            drop(followed);
            std::thread::sleep(RECONNECT_DELAY);
        }
    }

    #[allow(clippy::print_stderr, reason = "the command line's own voice")]
    fn call(&self, variables: BTreeMap<&'static str, String>) {
        let mut command = Command::new(&self.program);
        command.stdin(Stdio::null()).stdout(Stdio::null());
        for (name, value) in variables {
            command.env(format!("CRM_notify_{name}"), value);
        }
        match command.status() {
            Ok(status) if status.success() => {}
            Ok(status) => eprintln!("crm_mon: {} failed: {status}", self.program),
            Err(error) => eprintln!("crm_mon: {} cannot be run: {error}", self.program),
        }
    }

    /// Returns the `CRM_notify_*` variables for an event, or `None` if the event is not reported.
    fn variables(&self, line: &str) -> Option<BTreeMap<&'static str, String>> {
        let event: Value = serde_json::from_str(line).ok()?;
        let text = |name: &str| event.get(name).and_then(Value::as_str).unwrap_or_default();
        let number = |name: &str| event.get(name).and_then(Value::as_i64).unwrap_or_default();
        let pairs = match text("kind") {
            "operation" => {
                let status: ExecStatus =
                    serde_json::from_value(event.get("status")?.clone()).ok()?;
                let desc = match status {
                    ExecStatus::Done => {
                        let code = i32::try_from(number("rc")).unwrap_or(1);
                        model::OcfCode::from_code(code).text()
                    }
                    other => other.text(),
                };
                [
                    ("node", text("node").to_owned()),
                    ("rsc", text("resource").to_owned()),
                    ("task", text("action").to_owned()),
                    ("desc", desc.to_owned()),
                    ("rc", number("rc").to_string()),
                    ("target_rc", number("target_rc").to_string()),
                    ("status", status.code().to_string()),
                ]
            }
            kind @ ("fenced" | "fencing-failed") if self.fencings => {
                let rc = if kind == "fenced" { "0" } else { "1" };
                [
                    ("node", text("node").to_owned()),
                    ("rsc", String::new()),
                    ("task", "st_notify_fence".to_owned()),
                    ("desc", text("text").to_owned()),
                    ("rc", rc.to_owned()),
                    ("target_rc", "0".to_owned()),
                    ("status", "0".to_owned()),
                ]
            }
            _ => return None,
        };
        let recipient = ("recipient", self.recipient.clone());
        Some(pairs.into_iter().chain([recipient]).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::ExternalAgent;

    #[test]
    fn an_external_agent_receives_operations_and_optionally_fencings() {
        let of = |fencings, line: &str| {
            let agent =
                ExternalAgent { program: String::new(), recipient: "me".to_owned(), fencings };
            let variables = agent.variables(line)?;
            Some(
                ["node", "rsc", "task", "desc", "rc", "status", "recipient"]
                    .map(|name| variables[name].clone()),
            )
        };
        let operation = r#"{"kind":"operation","resource":"web","node":"ser1","action":"monitor","interval_ms":1000,
            "rc":7,"target_rc":0,"status":"Done","text":"x","time":1}"#;
        let pairs = ["ser1", "web", "monitor", "not running", "7", "0", "me"].map(str::to_owned);
        assert_eq!(of(false, operation), Some(pairs));
        let fenced = r#"{"kind":"fenced","node":"ser2","proof":"p","text":"ser2 is off","time":1}"#;
        assert_eq!(of(false, fenced), None);
        assert_eq!(of(true, fenced).unwrap()[2], "st_notify_fence");
        assert_eq!(of(true, r#"{"kind":"lost","node":"ser2"}"#), None);
    }
}
