//! The actions that change fencing levels.

use pcs::resource::Kind;
use pcs::stonith::level::{self, Selection, Target};

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("stonith", "level add", parse_add, "<level> <target> <id>... [id=<level id>] [--force]", "Add a fencing level").also("-f"),
    command("stonith", "level delete|level remove", parse_delete, "<level> [target <target>] [stonith <id>...]", "Delete fencing levels").also("-f"),
    command("stonith", "level clear", parse_clear, "[target <target>] [stonith <id>...]", "Delete all fencing levels of a target or device").also("-f"),
];

const KEYWORDS: [&str; 2] = ["target", "stonith"];

/// The number of a fencing level. It keeps the text of a command, which an error repeats.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "u32", into = "u32")]
pub struct Level(String);

impl From<u32> for Level {
    fn from(number: u32) -> Self {
        Self(number.to_string())
    }
}

impl From<Level> for u32 {
    fn from(level: Level) -> Self {
        level.0.parse().unwrap_or_default()
    }
}

/// Adds a fencing level. `target` is a node, `regexp%PATTERN` or `attrib%NAME=VALUE`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FenceLevelAdd {
    #[schemars(with = "u32")]
    pub level: Level,
    pub target: String,
    pub devices: Vec<String>,
    /// The id of the level. It is generated if it is missing.
    pub id: Option<String>,
}

fn parse_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [level, target, rest @ ..] = words else { return input.usage() };
    let (options, devices): (Vec<String>, Vec<String>) =
        input.some(rest)?.iter().cloned().partition(|word| word.contains('='));
    let mut options = words::options(&options)?;
    words::reject_unknown(&options, &["id"])?;
    Target::parse(target)?;
    input.require_own_kind(&devices, "")?;
    Ok(FenceLevelAdd {
        level: Level(level.clone()),
        target: target.clone(),
        devices,
        id: options.take("id"),
    }
    .into())
}

impl Definition for FenceLevelAdd {
    fn title(&self) -> String {
        format!("Add fencing level {} for {}", self.level.0, self.target)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("stonith level add").keyword(&self.level.0).text("target", &self.target);
        line.some_names("devices", &self.devices).each("id", &self.id)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        let target = Target::parse(&self.target)?;
        if !Kind::FenceDevice.fits(&env.cib, &self.devices) {
            return Err(Failed::because(Message::LevelNeedsFenceDevices));
        }
        level::add(env, &self.level.0, &target, &self.devices, self.id.as_deref(), force)
    }
}

/// Parses `target TARGET` and `stonith DEVICE…` in any order.
fn parse_selection(input: &Input<'_>, words: &[String]) -> Parsed<FenceLevelClear> {
    let sections = Sections::split(words, &KEYWORDS);
    let [] = input.exactly(&sections.first)?;
    let mut targets = sections.flat("target");
    if targets.len() > 1 {
        return fail("At most one target can be specified");
    }
    let bare = KEYWORDS
        .into_iter()
        .filter(|keyword| sections.has(keyword) && sections.flat(keyword).is_empty());
    let bare: Vec<String> = bare.map(|keyword| format!("'{keyword}'")).collect();
    if !bare.is_empty() {
        return fail(format!("Missing value after {}", bare.join(" and ")));
    }
    targets.iter().try_for_each(|target| Target::parse(target).map(drop))?;
    Ok(FenceLevelClear {
        target: targets.pop(),
        devices: sections.flat("stonith"),
        all: words.is_empty(),
    })
}

fn with_selection(
    line: CommandLine,
    target: &Option<String>,
    devices: &[String],
    all: bool,
) -> CommandLine {
    let is_clear = all == (target.is_none() && devices.is_empty());
    let line = line.require(is_clear, "target", "Give either a target or devices, or 'all'.");
    let line = target.iter().fold(line.reserving(&KEYWORDS), |line, target| {
        line.keyword("target").text("target", target)
    });
    line.list("stonith", "devices", devices)
}

fn remove(
    env: &mut Environment<'_>,
    index: Option<&str>,
    target: &Option<String>,
    devices: &[String],
) -> Outcome {
    let target = target.as_deref().map(Target::parse).transpose()?;
    let is_all = index.is_none() && target.is_none() && devices.is_empty();
    level::remove(env, &Selection { index, target: target.as_ref(), devices }, is_all)
}

/// Deletes the fencing levels with this number, and with this target and these devices if they are
/// given.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FenceLevelDelete {
    #[schemars(with = "u32")]
    pub level: Level,
    pub target: Option<String>,
    #[serde(default)]
    pub devices: Vec<String>,
    /// `true` to delete the level of all targets. It is required without a target and devices.
    #[serde(default)]
    pub all: bool,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (level, rest) = input.first(words)?;
    let FenceLevelClear { target, devices, all } = parse_selection(input, rest)?;
    Ok(FenceLevelDelete { level: Level(level), target, devices, all }.into())
}

impl Definition for FenceLevelDelete {
    fn title(&self) -> String {
        format!("Delete fencing level {} of {}", self.level.0, names(&self.target, "targets"))
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_selection(
            pcs("stonith level delete").keyword(&self.level.0),
            &self.target,
            &self.devices,
            self.all,
        )
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        remove(env, Some(&self.level.0), &self.target, &self.devices)
    }
}

/// Deletes the fencing levels of a target, those with these devices, or all.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FenceLevelClear {
    pub target: Option<String>,
    #[serde(default)]
    pub devices: Vec<String>,
    /// `true` to delete all levels. It is required without a target and devices.
    #[serde(default)]
    pub all: bool,
}

fn parse_clear(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let action = parse_selection(input, words)?;
    if action.target.is_some() && !action.devices.is_empty() {
        return fail("Only one of 'target' and 'stonith' can be used");
    }
    Ok(action.into())
}

impl Definition for FenceLevelClear {
    fn title(&self) -> String {
        format!(
            "Delete the fencing levels of {}",
            names(self.target.iter().chain(&self.devices), "targets")
        )
    }

    fn print(&self, _: &Element) -> CommandLine {
        let is_clear = self.target.is_none() || self.devices.is_empty();
        let line = pcs("stonith level clear").require(
            is_clear,
            "devices",
            "Give a target or devices, not both.",
        );
        with_selection(line, &self.target, &self.devices, self.all)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        remove(env, None, &self.target, &self.devices)
    }
}
