//! Input files and their paths.

use std::collections::BTreeMap;

use crate::remark::SourceLocation;
use crate::text::Line;

/// The format of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Format {
    /// Heartbeat's ha.cf.
    HaCf,
    /// Heartbeat's haresources.
    HaResources,
    /// Heartbeat's authkeys.
    AuthKeys,
    /// ldirectord.cf.
    Ldirectord,
    /// keepalived.conf.
    Keepalived,
    /// Piranha's lvs.cf.
    Piranha,
    /// The output of `crm configure show`.
    Crmsh,
    /// A script that one of the configuration files refers to.
    Script,
}

/// An input file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Source {
    /// The file name, used in messages to the user and to detect the format.
    pub name: String,
    /// The node that the file comes from, if each node has its own file.
    pub node: Option<String>,
    pub bytes: Vec<u8>,
}

/// An input file, split into lines, with its detected format.
#[derive(Clone, Debug)]
pub(crate) struct File {
    pub(crate) name: String,
    pub(crate) node: Option<String>,
    pub(crate) format: Format,
    pub(crate) lines: Vec<Line>,
}

impl File {
    pub(crate) fn place(&self, line: usize) -> SourceLocation {
        SourceLocation { file: self.name.clone(), line }
    }

    /// Returns the file name without its directory.
    pub(crate) fn base_name(&self) -> &str {
        base_name(&self.name)
    }
}

pub(crate) fn base_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// A map from addresses to node names.
pub(crate) type Names = BTreeMap<String, String>;

/// Resolves the path `written` relative to the directory of `file`.
pub(crate) fn resolve_relative(file: &str, written: &str) -> String {
    match file.rsplit_once('/').filter(|_| !written.starts_with('/')) {
        Some((folder, _)) => format!("{folder}/{written}"),
        None => written.to_owned(),
    }
}

/// Returns `true` if `name` matches `pattern`, which may contain one `*`.
pub fn matches_pattern(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        Some((start, end)) => {
            name.len() >= start.len() + end.len() && name.starts_with(start) && name.ends_with(end)
        }
        None => pattern == name,
    }
}
