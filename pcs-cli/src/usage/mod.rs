//! Usage and help texts, all generated from one table of commands.
//!
//! An *area* is a top-level command such as `resource` or `cluster`.

pub(crate) mod document;
pub(crate) mod examples;
pub(crate) mod hosts;
mod synopses;

use pcs::options::nearest;

/// The help entry of one command: `(top-level command, subcommand, arguments, description)`.
pub(crate) type Row = (&'static str, &'static str, &'static str, &'static str);

/// The top-level commands and their descriptions, in the order of the help.
pub(crate) const AREAS: [(&str, &str); 25] = [
    ("cluster", "Set up, start and stop the cluster and its nodes"),
    ("resource", "Manage resources"),
    ("stonith", "Manage fence devices"),
    ("constraint", "Manage the location, colocation and order of resources"),
    ("property", "Manage properties of the cluster"),
    ("status", "Show the state of the cluster"),
    ("config", "Show, back up and restore the configuration"),
    ("apply", "Apply the configuration in a file"),
    ("export", "Export the configuration to a file that can be applied"),
    ("import", "Import from Heartbeat, ldirectord, keepalived, Piranha or crmsh"),
    ("node", "Manage nodes: standby, maintenance, attributes"),
    ("host", "Authenticate hosts to each other"),
    ("quorum", "Show and manage quorum"),
    ("qdevice", "Manage a quorum device on this host"),
    ("tag", "Manage tags, which name several resources at once"),
    ("director", "Manage load balancers and their real servers"),
    ("alert", "Manage alerts, which report cluster events"),
    ("acl", "Manage access control lists"),
    ("cib", "Manage elements of the configuration"),
    ("pcsd", "Manage pcsd, the management daemon"),
    ("booth", "Manage booth, which gives tickets to clusters"),
    ("dr", "Manage disaster recovery"),
    ("client", "Authenticate to this host's pcsd as another user"),
    ("completion", "Print a shell completion script"),
    ("help", "Show this help, or the usage of an area or a command"),
];

/// Returns all commands in the order of the help. An area lists its queries of the CIB, then its actions,
/// and then its commands on hosts.
pub(crate) fn commands() -> impl Iterator<Item = Row> {
    let listed = action::syntax::commands().filter(|command| !command.summary.is_empty());
    let of_actions = listed.flat_map(|command| {
        command.names().map(move |name| (command.area, name, command.synopsis, command.summary))
    });
    let queries =
        |is_nested| document::COMMANDS.iter().filter(move |row| row.1.contains(' ') == is_nested);
    queries(false).copied().chain(of_actions).chain(queries(true).chain(hosts::COMMANDS).copied())
}

/// The options that every command accepts.
pub(crate) const GLOBAL: [(&str, &str); 11] = [
    ("-f", "Work on a file instead of the running cluster"),
    ("--corosync_conf", "Work on a corosync.conf instead of the cluster's own"),
    ("--debug", "Print more details"),
    ("--force", "Override errors where possible"),
    ("--help", "Show usage"),
    ("--hints", "Print hints 'always' or 'never'; by default only on a terminal"),
    ("--if-plan", "Make the change only if its plan still has the fingerprint that --plan named"),
    ("--if-version", "Change the configuration only if it has the version that --plan named"),
    ("--plan", "Show what a change would do, without applying it"),
    ("--request-timeout", "Wait this many seconds for a response from another host"),
    ("--version", "Print the version"),
];

/// The top-level commands whose subcommands all share one `Usage:` heading. Each is paired with the
/// arguments that the heading shows.
const SHARED_HEADINGS: [(&str, &str); 11] = [
    ("alert", "<command>"),
    ("booth", "<command>"),
    ("cib", "<command>"),
    ("client", "<command>"),
    ("constraint", "[constraints]..."),
    ("director", "<command>"),
    ("dr", "<command>"),
    ("node", "<command>"),
    ("qdevice", "<command>"),
    ("quorum", "<command>"),
    ("tag", "<command>"),
];

/// Returns the top-level usage text.
pub(crate) fn main() -> String {
    let mut text = "\nUsage: pcs [-f file] [-h] [commands]...\nControl and configure the \
         cluster.\n\nOptions:\n    -h, --help         Show this help and exit\n    -f file            \
         Work on a file instead of the running cluster\n    --corosync_conf file  Work on a \
         corosync.conf instead of the cluster's own\n    --force            Override errors \
         where possible\n    --version          Print the version\n    --fullhelp         Show \
         the usage of every command\n\nCommands:\n".to_owned();
    for (area, about) in AREAS {
        text.push_str(&format!("    {area:<11} {about}\n"));
    }
    text
}

fn rows(area: &str, command: &str) -> String {
    let is_below = |row: &Row, group: &str| row.1.starts_with(&format!("{group} "));
    let is_it = |row: &Row| {
        row.0 == area && (command.is_empty() || row.1 == command || is_below(row, command))
    };
    // Omit an entry that only summarizes its subcommands, such as `resource group`, because they
    // are listed individually.
    let is_group_summary = |row: &Row| {
        row.2.starts_with(|c: char| c.is_ascii_lowercase())
            && commands().any(|other| other.0 == area && is_below(&other, row.1))
    };
    let mut described: Vec<((usize, bool), String)> = Vec::new();
    let mut last = "";
    let mut nth = 0;
    for row in commands().filter(is_it).filter(|row| !is_group_summary(row)) {
        nth = if row.1 == last && !described.is_empty() { nth + 1 } else { 0 };
        last = row.1;
        let (place, synopsis) = synopsis(&row, nth);
        described.push(((place, row.1 != command), format!("    {synopsis}\n        {}\n", row.3)));
    }
    described.sort_by_key(|(place, _)| *place);
    described.into_iter().map(|(_, text)| text).collect()
}

/// Returns a command's sort position in the help and its synopsis. `nth` selects among rows with
/// the same command name.
fn synopsis(row: &Row, nth: usize) -> (usize, String) {
    let (area, name, arguments, _) = *row;
    let all = synopses::SYNOPSES.iter().enumerate();
    let mut theirs = all.filter(|(_, one)| (one.0, one.1) == (area, name));
    let Some((place, (_, _, text))) = theirs.nth(nth) else {
        return (usize::MAX, format!("{name} {arguments}").trim().to_owned());
    };
    let more: Vec<&str> = options(arguments)
        .into_iter()
        .filter(|option| {
            let name = option.trim_start_matches('[').split(['=', '[', ']', ' ']).next();
            name.is_some_and(|name| !text.contains(name))
        })
        .collect();
    let mut text = text.replace('\n', "\n    ");
    if !more.is_empty() {
        text.push_str(&format!("\n            {}", more.join(" ")));
    }
    (place, text)
}

/// Returns the bracketed options, such as `[--force]`, in an argument list.
fn options(arguments: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let (mut depth, mut start) = (0_usize, 0);
    for (at, c) in arguments.char_indices() {
        match c {
            '[' => {
                start = if depth == 0 { at } else { start };
                depth += 1;
            }
            ']' if depth == 1 => {
                depth = 0;
                let group = &arguments[start..=at];
                found.extend(Some(group).filter(|group| group.starts_with("[--")));
            }
            ']' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    found
}

/// Returns the usage of a top-level command, or of its subcommand `command`.
pub(crate) fn of(area: &str, command: &str) -> String {
    if area.is_empty() || !AREAS.iter().any(|(name, _)| *name == area) {
        return main();
    }
    let whole = SHARED_HEADINGS.iter().find(|(name, _)| *name == area);
    let head = match whole {
        Some((_, words)) => format!("Usage: pcs {area} {words}"),
        None if command.is_empty() => format!("Usage: pcs {area} ..."),
        None => format!("Usage: pcs {area} {command}..."),
    };
    let mut text = rows(area, command.trim());
    if text.is_empty() {
        text = rows(area, "");
    }
    format!("\n{head}\n{text}")
}

/// Commands that have subcommands, but whose usage message has the same heading as that of a
/// command without any.
const SINGLE_COMMAND_GROUPS: [(&str, &str); 3] =
    [("cluster", "config"), ("cluster", "uidgid"), ("stonith", "level")];

/// Returns the usage message for an invalid command line. `words` are the arguments after the
/// top-level command `area`.
///
/// If `words` is empty, lists all subcommands of `area`. If a subcommand is unknown, lists the
/// valid ones in its place.
pub(crate) fn of_words(area: &str, command: &str, words: &[String]) -> String {
    let is_whole = SHARED_HEADINGS.iter().any(|(name, _)| *name == area);
    if is_whole {
        // Show the usage of the longest prefix of `words` that is a known command.
        let known = (1..=words.len())
            .map(|count| words[..count].join(" "))
            .take_while(|command| !rows(area, command).is_empty())
            .last()
            .unwrap_or_default();
        // Drop a trailing `config`, which is the default subcommand, so that its sibling
        // subcommands are shown too.
        let known = known.strip_suffix("config").map_or(&*known, str::trim_end);
        return of(area, if known.len() >= command.len() { known } else { command });
    }
    if area.is_empty() || SINGLE_COMMAND_GROUPS.contains(&(area, command)) {
        return of(area, command);
    }
    let head = if command.is_empty() && words.is_empty() {
        " [commands]..."
    } else if is_group(area, command) && words.len() > command.split_whitespace().count() {
        " ..."
    } else {
        return of(area, command);
    };
    let group = if command.is_empty() { String::new() } else { format!(" {command}") };
    format!("\nUsage: pcs {area}{group}{head}\n{}", rows(area, command))
}

/// Returns `true` if `command` has subcommands.
fn is_group(area: &str, command: &str) -> bool {
    let inside = if command.is_empty() { String::new() } else { format!("{command} ") };
    commands().any(|row| row.0 == area && row.1.starts_with(&inside))
}

/// Returns `true` if `word` is a top-level command.
pub(crate) fn is_area(word: &str) -> bool {
    AREAS.iter().any(|(name, _)| *name == word)
}

/// Suggests a correction for a mistyped command.
pub(crate) fn suggest(words: &[String]) -> Option<String> {
    let (area, rest) = words.split_first()?;
    if !is_area(area) {
        let near = nearest(area, AREAS.iter().map(|(name, _)| *name))?;
        return Some(format!("pcs {near}"));
    }
    let mut known: Vec<&str> = Vec::new();
    for word in rest {
        let is_command = |row: Row| row.0 == area && row.1 == known.join(" ");
        if !known.is_empty() && commands().any(is_command) {
            // The words so far form a valid command, so the rest are its arguments and there is
            // nothing to correct.
            return None;
        }
        let begun = commands().filter(|row| row.0 == area).filter_map(|row| {
            let words: Vec<&str> = row.1.split(' ').collect();
            words.starts_with(&known).then(|| words.get(known.len()).copied()).flatten()
        });
        let next: Vec<&str> = begun.filter(|word| !word.is_empty()).collect();
        if !next.contains(&word.as_str()) {
            let near = nearest(word, next)?;
            return Some(format!("pcs {area} {}", [&known[..], &[&*near]].concat().join(" ")));
        }
        known.push(word);
    }
    None
}

/// Returns the help for the command named by `words`.
pub(crate) fn help(words: &[&str]) -> String {
    let Some((area, rest)) = words.split_first() else { return main() };
    let mut command = rest.to_vec();
    while !command.is_empty() && rows(area, &command.join(" ")).is_empty() {
        command.pop();
    }
    if command.is_empty() && !rest.is_empty() {
        // The subcommand is unknown, so list all subcommands as for a usage error.
        return of(area, "");
    }
    if command.is_empty() {
        return of_words(area, "", &[]);
    }
    let command = command.join(" ");
    let options = crate::reference::help(&format!("{area} {command}"));
    format!("{}{options}{}", of(area, &command), examples::of(area, &command))
}

/// Returns the usage of all commands.
pub(crate) fn full() -> String {
    let mut text = main();
    for (area, _) in AREAS {
        text.push_str(&of(area, ""));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::{AREAS, commands, main, of, suggest};

    #[test]
    fn a_mistyped_command_is_recognised() {
        for (typed, wanted) in [
            ("resorce create A", Some("pcs resource")),
            ("resource mvoe A", Some("pcs resource move")),
            ("status ressources", Some("pcs status resources")),
            ("config checkpoint", None),
            ("resource move moev", None),
            ("resource xyzzy", None),
            ("", None),
        ] {
            let words: Vec<String> = typed.split_whitespace().map(str::to_owned).collect();
            assert_eq!(suggest(&words).as_deref(), wanted, "{typed}");
        }
    }

    #[test]
    fn usage_text_matches_pcs_and_appends_extra_options() {
        let text = of("constraint", "location add");
        let wanted = "\nUsage: pcs constraint [constraints]...\n    location add <id> <resource> <node> [score=<score>]\n            [resource-discovery=<option>]\n            [--force]\n        ";
        assert!(text.starts_with(wanted), "{text}");
        let text = of("tag", "");
        assert!(
            text.starts_with("\nUsage: pcs tag <command>\n    [config [<tag id>...]] [--"),
            "{text}"
        );
    }

    #[test]
    fn every_synopsis_belongs_to_a_command() {
        for (area, name, _) in super::synopses::SYNOPSES {
            assert!(commands().any(|row| (&row.0, &row.1) == (area, name)), "{area} {name}");
        }
    }

    #[test]
    fn the_overview_fits_a_screen() {
        assert!(main().lines().count() <= 40, "{}", main().lines().count());
    }

    #[test]
    fn every_command_belongs_to_an_area() {
        for (area, command, ..) in commands() {
            assert!(AREAS.iter().any(|(name, _)| *name == area), "{area} {command}");
        }
    }

    #[test]
    fn the_first_line_names_the_command() {
        assert!(of("resource", "create").starts_with("\nUsage: pcs resource create...\n"));
        assert!(of("node", "attribute").starts_with("\nUsage: pcs node <command>\n"));
    }
}
