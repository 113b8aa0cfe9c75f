//! The built-in alert agents `systole:mail`, `systole:webhook` and `systole:file`.
//!
//! These names replace the script path of an alert. Like scripts, the agents read the `CRM_alert_*`
//! environment variables.

mod mail;
mod webhook;

use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::process::ExitCode;

/// Runs `systole alert KIND`.
#[allow(clippy::print_stderr, reason = "an agent speaks by its outputs")]
pub(crate) fn run(kind: &str) -> ExitCode {
    let alert = Alert { variables: std::env::vars().collect() };
    let done = match kind {
        "mail" => mail::send(&alert),
        "webhook" => webhook::post(&alert),
        "file" => add_to_file(&alert),
        _ => Err(format!(
            "systole:{kind} is unknown: use systole:mail, systole:webhook or systole:file"
        )),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("{why}");
            ExitCode::FAILURE
        }
    }
}

/// An event and the alert's options, both read from the environment.
struct Alert {
    variables: BTreeMap<String, String>,
}

impl Alert {
    /// Returns an alert option, or `None` if it is unset or empty.
    fn option(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// Returns the event variable `CRM_alert_{name}`, or an empty string if it is unset.
    fn value(&self, name: &str) -> &str {
        self.option(&format!("CRM_alert_{name}")).unwrap_or_default()
    }

    fn recipient(&self, what: &str) -> Result<&str, String> {
        match self.value("recipient") {
            "" => Err(format!("no recipient: add {what} with 'pcs alert recipient add'")),
            recipient => Ok(recipient),
        }
    }

    /// Describes the event in one sentence.
    fn summary(&self) -> String {
        let of = |name| self.value(name);
        match of("kind") {
            "node" if of("desc") == "lost" => format!("{} is lost", of("node")),
            "node" => format!("{} is a member of the cluster", of("node")),
            "fencing" => of("desc").to_owned(),
            "resource" => {
                let failed = of("rc") != of("target_rc") || !matches!(of("status"), "0" | "");
                let how = if failed { "failed: " } else { "" };
                format!("{} of {} on {} {how}{}", of("task"), of("rsc"), of("node"), of("desc"))
            }
            "attribute" => {
                let (name, value) = (of("attribute_name"), of("attribute_value"));
                if name.starts_with(director::service::ATTRIBUTE) {
                    return format!("{name} on {}: {value}", of("node"));
                }
                format!("attribute {name} of {} is '{value}'", of("node"))
            }
            kind => format!("{kind}: {}", of("desc")),
        }
    }
}

fn add_to_file(alert: &Alert) -> Result<(), String> {
    let path = alert.recipient("a file")?;
    let line = format!("{}  {}\n", alert.value("timestamp"), alert.summary());
    let file = OpenOptions::new().create(true).append(true).open(path);
    let written = file.and_then(|mut file| file.write_all(line.as_bytes()));
    written.map_err(|error| format!("cannot write {path}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn alert(variables: &[(&str, &str)]) -> Alert {
        let pairs = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Alert { variables: pairs.collect() }
    }

    /// Returns the alert for a failed monitor, with the additional variables in `more`.
    pub(super) fn failed_monitor(more: &[(&str, &str)]) -> Alert {
        let variables = [
            ("CRM_alert_kind", "resource"),
            ("CRM_alert_task", "monitor"),
            ("CRM_alert_rsc", "web"),
            ("CRM_alert_node", "ser1"),
            ("CRM_alert_rc", "7"),
            ("CRM_alert_target_rc", "0"),
            ("CRM_alert_status", "0"),
            ("CRM_alert_desc", "not running"),
            ("CRM_alert_timestamp", "12:00:00"),
        ];
        alert(&[&variables, more].concat())
    }

    #[test]
    fn an_event_is_summarized_in_one_sentence() {
        assert_eq!(failed_monitor(&[]).summary(), "monitor of web on ser1 failed: not running");
        let lost =
            [("CRM_alert_kind", "node"), ("CRM_alert_node", "ser2"), ("CRM_alert_desc", "lost")];
        assert_eq!(alert(&lost).summary(), "ser2 is lost");
    }

    #[test]
    fn lines_are_added_to_a_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log").display().to_string();
        for _ in 0..2 {
            add_to_file(&failed_monitor(&[("CRM_alert_recipient", &path)])).unwrap();
        }
        let text = std::fs::read_to_string(path).unwrap();
        assert_eq!(text, "12:00:00  monitor of web on ser1 failed: not running\n".repeat(2));
        assert!(add_to_file(&failed_monitor(&[])).unwrap_err().contains("recipient add"));
    }
}
