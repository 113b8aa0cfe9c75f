//! The actions that carry whole files. Their commands name the files, so the table of commands has
//! no parser for them.

use std::collections::BTreeMap;

use crate::prelude::*;

/// Replaces the configuration by a document from `pcs export`, as `pcs apply` does.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterApply {
    pub configuration: String,
}

impl Definition for ClusterApply {
    fn title(&self) -> String {
        "Replace the configuration".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        let is_json = pcs::desired::is_json(&self.configuration);
        pcs("apply").keyword(if is_json { "configuration.json" } else { "configuration.xml" })
    }
}

/// Imports files of Heartbeat, keepalived, ldirectord, Piranha or crmsh.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterImport {
    pub files: Vec<ImportFile>,
    /// The name of the node for each IP address, if the files have only addresses.
    #[serde(default)]
    pub addresses: BTreeMap<String, String>,
    /// The password of `hacluster`, if the import has to set up the cluster.
    pub password: Option<String>,
}

/// The text of a file to import.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportFile {
    /// The file's name, for messages and for recognising its format. No file is opened.
    pub name: String,
    pub text: String,
    /// The node from which the file was taken, if the nodes have different files.
    pub node: Option<String>,
}

impl std::fmt::Debug for ImportFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportFile").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Definition for ClusterImport {
    fn title(&self) -> String {
        format!("Import {}", names(self.files.iter().map(|file| &file.name), "files"))
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = self.addresses.iter().fold(pcs("import"), |line, (address, node)| {
            let line = line.check_host("addresses", node).check_host("addresses", address);
            line.text("addresses", &format!("{node}={address}"))
        });
        let line = self.files.iter().fold(line, |line, file| {
            // `pcs import` reads `-` as standard input, and `pcs import help` prints help.
            let is_syntax = file.name.starts_with('-') || file.name == "help";
            let path = format!("{}{}", if is_syntax { "./" } else { "" }, file.name);
            match &file.node {
                Some(node) => {
                    line.check_host("files", node).text("files", &format!("{node}={path}"))
                }
                None => line.text("files", &path),
            }
        });
        line.flag("--apply", true)
    }
}
