//! The action that reverses an earlier change of the configuration.

use crate::prelude::*;

pub(crate) const COMMANDS: &[Command] = &[command(
    "config",
    "undo",
    parse,
    "[<version>] [--force] [--wait[=<n>]]",
    "Reverse one change of the configuration and keep the later ones; by default the newest. 'pcs config checkpoint --full' lists the versions",
).also("--plan")];

/// Reverses one change of the configuration, and keeps the later ones.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfigUndo {
    /// A version that the change has produced, such as `0.42`. The default is the newest change.
    pub version: Option<String>,
}

fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    match words {
        [] | [_] => Ok(ConfigUndo { version: words.first().cloned() }.into()),
        _ => input.usage(),
    }
}

impl Definition for ConfigUndo {
    fn title(&self) -> String {
        match &self.version {
            Some(version) => format!("Undo change {version}"),
            None => "Undo the newest change".to_owned(),
        }
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("config undo").reserving(&["help"]).names("version", &self.version)
    }
}
