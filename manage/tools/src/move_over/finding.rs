//! The problems that are found when checking a cluster before a migration between Pacemaker and
//! Systole.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The severity of a problem found before a migration. A blocker stops the migration unless
/// `--force` is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Severity {
    Blocker,
    Warning,
}

/// A problem found before a migration, or a check that could not be run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Finding {
    pub(super) severity: Severity,
    /// The affected node, or `None` for the whole cluster.
    pub(super) node: Option<String>,
    pub(super) text: String,
    pub(super) remedy: String,
}

impl Finding {
    pub(super) fn blocker(text: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { severity: Severity::Blocker, node: None, text: text.into(), remedy: remedy.into() }
    }

    pub(super) fn warning(text: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, ..Self::blocker(text, remedy) }
    }

    pub(super) fn on(self, node: &str) -> Self {
        Self { node: Some(node.to_owned()), ..self }
    }
}

/// All problems found when checking a cluster before a migration between Pacemaker and Systole.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) findings: Vec<Finding>,
}

impl Report {
    pub(super) fn is_blocked(&self) -> bool {
        self.findings.iter().any(|finding| finding.severity == Severity::Blocker)
    }

    pub(super) fn to_json(&self) -> String {
        serde_json::json!({ "blocked": self.is_blocked(), "findings": self.findings }).to_string()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (severity, heading) in
            [(Severity::Blocker, "Blocks the move:"), (Severity::Warning, "Warnings:")]
        {
            let findings = self.findings.iter().filter(|finding| finding.severity == severity);
            for (position, Finding { node, text, remedy, .. }) in findings.enumerate() {
                if position == 0 {
                    writeln!(f, "{heading}")?;
                }
                let node = node.as_ref().map(|node| format!("{node}: ")).unwrap_or_default();
                writeln!(f, "  * {node}{text}\n    {remedy}")?;
            }
        }
        f.write_str(if self.is_blocked() {
            "The cluster is not ready to move."
        } else {
            "Nothing blocks the move."
        })
    }
}
