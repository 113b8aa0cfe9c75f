//! The table of all commands that describe actions, and the questions that need all its rows.

use cib::Element;

use super::row::{Command, Match};
use super::{ArgumentError, Arguments, CommandLine};
use crate::{Action, FenceDeviceTest, ResourceClear};

/// The long options of `pcs` itself and of the commands outside the table of actions. A trailing `=`
/// marks those that require a value.
const OTHER_OPTIONS: &str = "--addr0= --addr1= --all --apply --as-cluster --async --at= --autocorrect \
    --booth-conf= --booth-key= --config --corosync_conf= --debug --defaults --diff-against= --enable \
    --file= --force --from= --full --fullhelp --help --hide-inactive --hints= --if-plan= \
    --if-version= --interactive --local --name= --no-expire-check --no-stop --no-wait --node= --node-down= \
    --node-up= --nodesc --output-format= --overwrite --plan --quiet --request-timeout= \
    --show-secrets --skip-offline --start --to= --token= --transport= --version --wait --watch \
    --xml= --yes";

/// The options that must be spelled out. An abbreviation that a released version accepts for another
/// option would otherwise become ambiguous.
const UNABBREVIATED: &str = "--abort --check= --fence --follow --hook= --reboot --report --resume";

fn may_abbreviate(option: &str) -> bool {
    UNABBREVIATED.split(' ').all(|word| word.trim_end_matches('=') != option)
}

/// Returns each long option of any command, and `true` if it requires a value. An option can occur
/// several times.
pub fn long_options() -> impl Iterator<Item = (&'static str, bool)> {
    let words = OTHER_OPTIONS.split(' ').chain(UNABBREVIATED.split(' '));
    let other = words.map(|word| (word.trim_end_matches('='), word.ends_with('=')));
    let of_actions = commands().flat_map(Command::options);
    other.chain(of_actions.filter(|(name, _)| name.starts_with("--")))
}

impl Arguments {
    /// Parses a command line.
    pub fn parse(argv: &[String]) -> Result<Self, ArgumentError> {
        Self::parse_with(argv, (|| Box::new(long_options()), may_abbreviate))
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
            crate::undo::COMMANDS,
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

/// Finds the command of these positional arguments. Returns `None` if they describe no action.
pub fn find(words: &[String]) -> Option<Match> {
    let mut typed: Vec<&str> = words.iter().map(String::as_str).collect();
    if let Some((_, meaning)) = SYNONYMS.iter().find(|(spelling, _)| typed.starts_with(spelling)) {
        typed[..meaning.len()].copy_from_slice(meaning);
    }
    let (area, rest) = typed.split_first()?;
    let all = commands().filter(|command| command.area == *area);
    let all = all.flat_map(|command| command.matches(rest, &words[1..]));
    all.min_by_key(|found| std::cmp::Reverse(found.length))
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
fn with_overrides(line: CommandLine) -> CommandLine {
    let accepted = find(&line.positional()).map(|found| found.command.option_names());
    ["--force", "--skip-offline"]
        .into_iter()
        .fold(line, |line, flag| line.flag(flag, accepted.iter().flatten().any(|one| *one == flag)))
}

impl Action {
    /// Returns the command of an action that [`Self::resolve`] has returned. With `force`, it has
    /// `--force` and `--skip-offline` if it accepts them.
    pub fn command_line(&self, cib: &Element, force: bool) -> CommandLine {
        let line = self.definition().print(cib);
        if force { with_overrides(line) } else { line }
    }
}
