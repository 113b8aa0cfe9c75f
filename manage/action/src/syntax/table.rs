//! The table of the commands that describe actions.

use cib::Element;

use super::input::{Input, Note, ParseError, Parsed};
use super::{Arguments, CommandLine};
use crate::{Action, FenceDeviceTest, ResourceClear};

type Parser = fn(&mut Input<'_>, &[String]) -> Parsed<Action>;

/// One command of `pcs`. Its synopsis is also the list of its options.
#[derive(Debug)]
pub struct Command {
    /// The top-level command, such as `resource`.
    pub area: &'static str,
    /// The names within the area, separated by `|`.
    names: &'static str,
    /// The arguments and options, as the help shows them.
    pub synopsis: &'static str,
    /// The description in the help. A command without one is not listed.
    pub summary: &'static str,
    /// The accepted options that the synopsis leaves out, in its notation.
    unlisted: &'static str,
    is_hinted: bool,
    /// The command that has replaced this one, if any.
    successor: Option<&'static str>,
    /// Tells from the arguments whether the line is this command. If not, it is another with the
    /// same name, or a query.
    selects: fn(&[String]) -> bool,
    parse: Parser,
}

pub(crate) const fn command(
    area: &'static str,
    names: &'static str,
    parse: Parser,
    synopsis: &'static str,
    summary: &'static str,
) -> Command {
    let (unlisted, is_hinted, successor) = ("", false, None);
    Command {
        area,
        names,
        synopsis,
        summary,
        unlisted,
        is_hinted,
        successor,
        selects: |_| true,
        parse,
    }
}

impl Command {
    /// Accepts options that the help does not list for this command, such as `-f`.
    pub(crate) const fn also(self, unlisted: &'static str) -> Self {
        Self { unlisted, ..self }
    }

    /// Adds the hint that the syntax has changed to the refusal of an option.
    pub(crate) const fn hinted(self) -> Self {
        Self { is_hinted: true, ..self }
    }

    pub(crate) const fn replaced_by(self, successor: &'static str) -> Self {
        Self { successor: Some(successor), ..self }
    }

    pub(crate) const fn when(self, selects: fn(&[String]) -> bool) -> Self {
        Self { selects, ..self }
    }

    pub fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.names.split('|')
    }

    /// Returns each option, and `true` if it requires a value.
    pub(super) fn options(&self) -> impl Iterator<Item = (&'static str, bool)> + use<> {
        let words = self.synopsis.split(' ').chain(self.unlisted.split(' '));
        words.map(|word| word.trim_start_matches(['[', '('])).filter_map(|word| {
            let end = word.find(['=', '[', ']', ')']).unwrap_or(word.len());
            word.starts_with('-').then(|| (&word[..end], word[end..].starts_with('=')))
        })
    }

    fn option_names(&self) -> Vec<&'static str> {
        self.options().map(|(name, _)| name).collect()
    }
}

/// Returns all commands, in the order of the help.
pub fn commands() -> impl Iterator<Item = &'static Command> {
    let tables = [
        crate::cluster::TABLES,
        crate::resource::TABLES,
        crate::constraint::TABLES,
        crate::fencing::TABLES,
        &[
            crate::settings::COMMANDS,
            crate::node::COMMANDS,
            crate::quorum::COMMANDS,
            crate::tag::COMMANDS,
            crate::director::COMMANDS,
            crate::alert::COMMANDS,
            crate::acl::COMMANDS,
            crate::booth::COMMANDS,
        ],
    ];
    tables.into_iter().flatten().copied().flatten()
}

/// Other spellings of the first words of a command line, as `(spelling, meaning)`.
const SYNONYMS: [(&[&str], &[&str]); 3] = [
    (&["acl", "target"], &["acl", "user"]),
    (&["stonith", "defaults"], &["resource", "defaults"]),
    (&["stonith", "op", "defaults"], &["resource", "op", "defaults"]),
];

/// The command that a line begins with.
#[derive(Clone, Copy, Debug)]
pub struct Match {
    pub command: &'static Command,
    name: &'static str,
    /// The number of words before the command's arguments.
    length: usize,
}

/// Finds the command of these positional arguments. Returns `None` if they describe no action.
pub fn find(words: &[String]) -> Option<Match> {
    let mut typed: Vec<&str> = words.iter().map(String::as_str).collect();
    if let Some((_, meaning)) = SYNONYMS.iter().find(|(spelling, _)| typed.starts_with(spelling)) {
        typed[..meaning.len()].copy_from_slice(meaning);
    }
    let (area, rest) = typed.split_first()?;
    let all = commands().filter(|command| command.area == *area).flat_map(|command| {
        command.names().filter_map(move |name| {
            let count = name.split(' ').count();
            let is_match = name.split(' ').eq(rest.iter().copied().take(count))
                && (command.selects)(&words[count + 1..]);
            is_match.then_some(Match { command, name, length: count + 1 })
        })
    });
    all.min_by_key(|found| std::cmp::Reverse(found.length))
}

impl Match {
    /// Parses the command line. `configuration` is called only if the syntax depends on it.
    pub fn parse(
        self,
        arguments: &Arguments,
        configuration: &mut dyn FnMut() -> Option<Element>,
        notes: &mut Vec<Note>,
    ) -> Parsed<Action> {
        let Command { area, is_hinted, successor, parse, .. } = *self.command;
        notes.extend(successor.map(|successor| {
            let old = self.name;
            Note::Deprecation(format!(
                "'pcs {area} {old}' is now 'pcs {successor}'; the old spelling still works"
            ))
        }));
        let options = arguments.unsupported(&self.command.option_names());
        if !options.is_empty() {
            return Err(ParseError::Unsupported { options, is_hinted });
        }
        let mut input = Input { arguments, area, command: self.name, configuration, notes };
        parse(&mut input, &arguments.words[self.length..])
    }
}

/// Returns the action that a program with its arguments performs, and the options that it has.
/// Returns `None` if the line is no valid command for an action.
pub fn parse_line(line: &[String], cib: Option<&Element>) -> Option<(Action, Arguments)> {
    let words: Vec<&str> = line.iter().map(String::as_str).collect();
    // `pcs` has no command that tests a fence device, and none that clears its bans.
    let action = match words.as_slice() {
        ["pcs", ..] => {
            let arguments = Arguments::parse(&line[1..]).ok()?;
            let found = find(&arguments.words)?;
            let action = found.parse(&arguments, &mut || cib.cloned(), &mut Vec::new()).ok()?;
            return Some((action, arguments));
        }
        ["stonith_admin", "--query", device] => {
            FenceDeviceTest { device: (*device).to_owned() }.into()
        }
        ["crm_resource", "--clear", "--resource", id] => {
            ResourceClear { resource: (*id).to_owned(), ..ResourceClear::default() }.into()
        }
        _ => return None,
    };
    Some((action, Arguments::default()))
}

/// Adds `--force` and `--skip-offline` to a line whose command accepts them.
pub(crate) fn with_overrides(line: CommandLine) -> CommandLine {
    let accepted = find(&line.positional()).map(|found| found.command.option_names());
    ["--force", "--skip-offline"]
        .into_iter()
        .fold(line, |line, flag| line.flag(flag, accepted.iter().flatten().any(|one| *one == flag)))
}
