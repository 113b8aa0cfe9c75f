//! Compares our `crm_mon`, `crm_resource`, `cibadmin` and other tools with an installed
//! pacemaker-cli-utils 2.1.5, which is only run as a black box.
//!
//! Both must have the same exit status, standard output and resulting file. Either both or neither
//! must write to standard error.
//!
//! Each line of a command list names an input CIB, a tool and its arguments. The CIB comes from the
//! snapshot tests or the scheduler's test cases, and `FILE` stands for its path.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use libtest_mimic::Completion;
use regex::Regex;

use crate::dice::Dice;
use crate::lines::Line;
use crate::outcome::{self, Outcome};
use crate::purpose::IntentionalDifference;
use crate::tally::Tally;
use crate::{chosen, lines, number, starts};

/// The commands to compare, grouped by tool.
pub(crate) const AREAS: &[(&str, &str)] = &[
    ("cibadmin", include_str!("commands/cibadmin.txt")),
    ("crm_attribute", include_str!("commands/crm_attribute.txt")),
    ("crm_mon", include_str!("commands/crm_mon.txt")),
    ("crm_resource", include_str!("commands/crm_resource.txt")),
    ("crm_verify", include_str!("commands/crm_verify.txt")),
    ("small tools", include_str!("commands/small.txt")),
];

/// The intentional differences and their reasons.
const INTENTIONAL_DIFFERENCES: &str = include_str!("clustertools.txt");

/// Pairs of Pacemaker 2.1.5 wording and its 3.0 replacement.
const REWORDED: &[(&str, &str)] = &[
    ("'error'", "'Error occurred'"),
    ("'not running'", "'Not running'"),
    ("'promoted'", "'Promoted'"),
    ("'not installed'", "'Not installed'"),
    ("status='complete'", "status='Done'"),
    ("status=\"complete\"", "status=\"Done\""),
    ("status=\"pending\"", "status=\"Pending\""),
    ("status=\"Timed Out\"", "status=\"Timed out\""),
    ("status=\"NOT SUPPORTED\"", "status=\"Unsupported\""),
    ("60s-interval", "1m-interval"),
    ("api-version=\"2.25\"", "api-version=\"2.38\""),
    ("<crm_mon version=\"2.1.5\">", "<crm_mon version=\"3.0.1\">"),
];

/// The XML attributes that Pacemaker 3.0 added or reworded. The comparison keeps only the first
/// group of each match. A reworded text has its numeric code beside it.
static CHANGED_IN_3_0: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    [
        r#"(<(?:resource|group|clone|bundle) .*) maintenance="\w+""#,
        r#"(<resource .* nodes_running_on=.*) description="[^"]*""#,
        r#"(<ticket .* standby="\w+"(?: last-granted="[^"]*")?)(?: [\w-]+="[^"]*")*"#,
        r##"(<rsc_colocation .*) node-attribute="#uname""##,
        r#"(<operation_history .*) rc_text="[^"]*""#,
        r#"(<failure .*) exitstatus="[^"]*""#,
        r#"(<agent-status .*) message="[^"]*""#,
        r#"(<agent-status .*) execution_message="[^"]*""#,
    ]
    .into_iter()
    .filter_map(|pattern| Regex::new(pattern).ok())
    .collect()
});

/// The directory of the installed Pacemaker tools that ours are compared with.
const ORACLES: &str = "/usr/sbin";

/// Returns the reason to skip the comparison if the reference tools are not installed.
pub(crate) fn missing() -> Option<String> {
    let there = Path::new(ORACLES).join("crm_mon").exists();
    (!there).then(|| format!("no pacemaker-cli-utils in {ORACLES}"))
}

fn start_file(name: &str) -> Option<PathBuf> {
    let file = format!("{name}.xml");
    let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../shared/scheduler/cases").join(&file);
    [starts().join(&file), cases].into_iter().find(|path| path.exists())
}

fn run(program: &[&str], line: &Line, folder: &Path) -> Result<Outcome, String> {
    let path = folder.join("cib.xml");
    // Remove the previous command's file, if any.
    let _gone = std::fs::remove_file(&path);
    if line.start != "none" {
        let from =
            start_file(&line.start).ok_or_else(|| format!("no start file {}", line.start))?;
        std::fs::copy(from, &path).map_err(|error| format!("{}: {error}", line.start))?;
    }
    let file = path.to_string_lossy();
    let words: Vec<String> =
        line.words.iter().skip(1).map(|word| word.replace("FILE", &file)).collect();
    outcome::of(program, &words, &path, &[("CIB_file", &path), ("CIB_shadow_dir", folder)])
}

/// Returns the normalized standard output, without timestamps.
fn data(outcome: &Outcome, tool: &str) -> Vec<String> {
    let timeless =
        |line: &String| !line.contains("Last updated:") && !line.contains("<last_update");
    let plain = |line: &String| {
        let line = line.replace(&format!("{ORACLES}/{tool}"), tool);
        let line = CHANGED_IN_3_0
            .iter()
            .fold(line, |line, pattern| pattern.replace(&line, "${1}").into_owned());
        REWORDED.iter().fold(line, |line, (old, new)| line.replace(old, new))
    };
    let mut lines: Vec<String> =
        outcome.stdout.iter().filter(|line| timeless(line)).map(plain).collect();
    // Convert CDATA sections to escaped text, because both forms are equivalent.
    let mut quoted = false;
    for line in &mut lines {
        let mut rest = std::mem::take(line);
        while let Some(at) = rest.find(if quoted { "]]>" } else { "<![CDATA[" }) {
            let (before, after) = rest.split_at(at);
            line.push_str(&if quoted { escaped(before) } else { before.to_owned() });
            rest = after[if quoted { 3 } else { 9 }..].to_owned();
            quoted = !quoted;
        }
        line.push_str(&if quoted { escaped(&rest) } else { rest });
    }
    // Sort the bans, because their order within one constraint is arbitrary.
    let is_ban = |line: &String| line.contains("<ban ") || line.contains("\tprevents ");
    let (places, mut bans): (Vec<usize>, Vec<String>) =
        lines.iter().cloned().enumerate().filter(|(_, line)| is_ban(line)).unzip();
    bans.sort();
    for (place, ban) in places.into_iter().zip(bans) {
        lines[place] = ban;
    }
    lines
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Returns the first difference as our line and the reference tool's line.
fn difference(ours: &Outcome, other: &Outcome, tool: &str) -> Option<(String, String)> {
    let only = |here: &[String], there: &[String]| {
        here.iter().find(|line| !there.contains(line)).cloned().unwrap_or_default()
    };
    let first = |outcome: &Outcome| {
        let output = outcome.stderr.first().cloned().unwrap_or_default();
        format!("{} {output}", outcome.code)
    };
    if ours.code != other.code || ours.stderr.is_empty() != other.stderr.is_empty() {
        return Some((first(ours), first(other)));
    }
    let (one, two) = (data(ours, tool), data(other, tool));
    if one != two {
        return Some((only(&one, &two), only(&two, &one)));
    }
    let same = ours.file == other.file;
    (!same).then(|| (only(&ours.file, &other.file), only(&other.file, &ours.file)))
}

/// Runs the command list `text` with both our tools and Pacemaker's, and fails on any unexplained
/// difference. `area` names the list in the report.
pub(crate) fn compare(area: &str, text: &str) -> Result<Completion, String> {
    let name = area.replace(' ', "-");
    let folder = std::env::temp_dir().join(format!("systole-beside-{}-{name}", std::process::id()));
    std::fs::create_dir_all(&folder).map_err(|error| error.to_string())?;
    let wanted = usize::try_from(number("SYSTOLE_COMMANDS", 1)).unwrap_or(1);
    let mut dice = Dice::new(number("SYSTOLE_SEED", 1));
    let purposes = IntentionalDifference::all(INTENTIONAL_DIFFERENCES);
    let mut tally = Tally::default();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        for command in chosen(line, wanted, &mut dice) {
            let Some(tool) = command.words.first().cloned() else { continue };
            tally.count += 1;
            let shown = lines::shell_join(&command.words);
            let ours = run(&[env!("CARGO_BIN_EXE_systole"), &tool], &command, &folder)?;
            let other = run(&[&format!("{ORACLES}/{tool}")], &command, &folder)?;
            match difference(&ours, &other, &tool) {
                None => {}
                // Accept the difference if Pacemaker's tool was killed by a signal.
                Some(_) if other.code < 0 => tally.add_known(&ours, &other),
                // The help texts are expected to differ.
                Some(_) if command.words.iter().any(|word| word == "--help") => {
                    tally.add_known(&ours, &other)
                }
                Some((mine, theirs))
                    if purposes
                        .iter()
                        .any(|one| one.fits(&command.start, &shown, &mine, &theirs)) =>
                {
                    tally.add_known(&ours, &other)
                }
                Some((mine, theirs)) => {
                    tally.add(&command, (&ours, &mine), (&other, &theirs));
                }
            }
        }
    }
    std::fs::remove_dir_all(&folder).map_err(|error| error.to_string())?;
    tally.report(area)
}
