//! The changes outside the CIB that a dry run predicts for hosts, such as writing corosync.conf.

use std::fmt;
use std::path::PathBuf;

use serde::Serializer;

/// A change that an operation would make on hosts. It is displayed as one line, followed by the
/// changed lines of any file that it writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostStep {
    /// Stops an earlier cluster and deletes its files.
    DestroyRemains {
        hosts: Vec<String>,
    },
    WriteNewKeys {
        hosts: Vec<String>,
    },
    /// Copies the keys of the existing cluster.
    CopyKeys {
        hosts: Vec<String>,
    },
    /// Gets a certificate from the quorum device on the host `issuer`, and stores it on the nodes.
    WriteDeviceCertificates {
        issuer: String,
        hosts: Vec<String>,
    },
    RemoveDeviceCertificates {
        hosts: Vec<String>,
    },
    WriteConf {
        hosts: Vec<String>,
        changes: FileChanges,
    },
    /// Copies the corosync.conf of the preceding [`Self::WriteConf`] to new nodes.
    CopyConf {
        hosts: Vec<String>,
    },
    /// Writes a corosync.conf to a standalone file, which no cluster uses.
    WriteFile {
        path: PathBuf,
        changes: FileChanges,
    },
    ReloadConf {
        hosts: Vec<String>,
    },
    /// Makes the cluster start at boot.
    Enable {
        hosts: Vec<String>,
    },
    Start {
        hosts: Vec<String>,
    },
}

/// The lines that a step adds to a file or removes from it, marked with `+` or `-`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileChanges(pub Vec<String>);

impl FileChanges {
    pub fn between(before: &str, after: &str) -> Self {
        let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
        let marked = pcs::text_diff::lines(&lines(before), &lines(after));
        Self(marked.into_iter().filter(|line| line.starts_with(['+', '-'])).collect())
    }
}

impl fmt::Display for FileChanges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|line| write!(f, "\n  {line}"))
    }
}

impl fmt::Display for HostStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (action, hosts) = match self {
            Self::WriteFile { path, changes } => {
                return write!(f, "Write '{}':{changes}", path.display());
            }
            Self::WriteConf { hosts, changes } => {
                return write!(f, "Write corosync.conf on {}:{changes}", hosts.join(", "));
            }
            Self::WriteDeviceCertificates { issuer, hosts } => {
                let hosts = hosts.join(", ");
                return write!(
                    f,
                    "Write a new certificate from the quorum device {issuer} on {hosts}"
                );
            }
            Self::RemoveDeviceCertificates { hosts } => {
                ("Remove the certificate for the quorum device on", hosts)
            }
            Self::DestroyRemains { hosts } => ("Destroy what is left of a cluster on", hosts),
            Self::WriteNewKeys { hosts } => ("Write new keys on", hosts),
            Self::CopyKeys { hosts } => ("Write the cluster's keys on", hosts),
            Self::CopyConf { hosts } => ("Write corosync.conf on", hosts),
            Self::ReloadConf { hosts } => ("Reload it where the cluster runs:", hosts),
            Self::Enable { hosts } => ("Enable the cluster at boot on", hosts),
            Self::Start { hosts } => ("Start the cluster on", hosts),
        };
        write!(f, "{action} {}", hosts.join(", "))
    }
}

/// Formats `steps` as lines of text.
pub(super) fn lines(steps: &[HostStep]) -> Vec<String> {
    let texts: Vec<String> = steps.iter().map(HostStep::to_string).collect();
    texts.iter().flat_map(|text| text.lines()).map(str::to_owned).collect()
}

/// Serializes steps as a list of strings, with one string for each line of their text.
pub(super) fn serialize<S: Serializer>(
    steps: &[HostStep],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(lines(steps))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_has_one_string_for_each_line_of_the_text() {
        let hosts = vec!["n1".to_owned(), "n2".to_owned()];
        let changes = FileChanges::between("a\n", "a\nb\n");
        let steps =
            [HostStep::WriteConf { hosts: hosts.clone(), changes }, HostStep::Start { hosts }];
        assert_eq!(
            serialize(&steps, serde_json::value::Serializer).unwrap(),
            serde_json::json!([
                "Write corosync.conf on n1, n2:",
                "  + b",
                "Start the cluster on n1, n2"
            ])
        );
    }
}
