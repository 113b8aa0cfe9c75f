//! `dlm_tool`: shows the lockspaces of this node and the state of its `dlm_controld`.

mod device;
mod listing;

use std::collections::BTreeMap;
use std::time::Duration;

use dlm::control::{self, Status};
use dlm::core::refresh::{Outcome, Volume};
use model::{ExitCode, Paths};

use self::listing::Lockspace;
use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "dlm_tool";

/// The time for which the daemon may be silent.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

const SPECS: [Spec; 13] = [
    ('v', "verbose", Takes::Nothing),
    ('n', "nodes", Takes::Nothing),
    (' ', "json", Takes::Nothing),
    (' ', "resized", Takes::Nothing),
    ('h', "help", Takes::Nothing),
    ('V', "version", Takes::Nothing),
    // The options of commands that end in an error, which names the replacement.
    ('d', "directory", Takes::Value),
    ('e', "exclusive", Takes::Value),
    ('f', "filesystem", Takes::Value),
    ('i', "interval", Takes::Value),
    ('s', "summary", Takes::Nothing),
    ('w', "wide", Takes::Nothing),
    ('M', "master-copies", Takes::Nothing),
];

const USAGE: &str = "\
usage: dlm_tool COMMAND [OPTIONS] [NAME]

Shows the lockspaces of this node. A shared file system, volume group or array has one each.
'pcs status' shows those of the whole cluster.

commands:
  ls [NAME]      list the lockspaces, their members, and the reason why one is paused
  status         show the state of dlm_controld and of the nodes
  plocks NAME    list this node's POSIX locks (fcntl) in a lockspace
  dump_config    show the settings of dlm_controld
  refresh VG/LV  refresh a shared volume on all nodes, and fail unless each confirms
  join NAME      join an empty lockspace, to test the lock manager
  leave NAME     leave a lockspace that 'join' or an ended program has left behind;
                 this releases the locks that the node still has in it

options:
  -n             with ls: add a line for each member
  -v             with status: print every value as NAME=VALUE
  --json         with ls, status, plocks or dump_config: print JSON
  --resized      with refresh, for udev: only where the volume is smaller than here
  -h, --help     show this help
  -V, --version  show the version
";

/// The commands of the original tool that Systole lacks, and their replacements.
const REPLACED: [(&[&str], &str); 6] = [
    (
        &["fence_ack"],
        "the cluster does the fencing; if you are sure that the node is off, run 'pcs stonith \
         confirm NODE'",
    ),
    (&["dump", "log_plock"], "see /var/log/pacemaker/pacemaker.log and 'pcs status history'"),
    (
        &["reload_config", "set_config"],
        "dlm_controld reads /etc/dlm/dlm.conf and the parameter args of its resource when it \
         starts",
    ),
    (
        &["lockdebug", "lockdump"],
        "the kernel lists its locks in /sys/kernel/debug/dlm/NAME and NAME_locks",
    ),
    (&["joinleave"], "run 'dlm_tool join NAME' and then 'dlm_tool leave NAME'"),
    (
        &["run", "run_start", "run_check", "run_cancel", "run_list"],
        "dlm_controld runs no commands on other nodes; for a volume, run 'dlm_tool refresh VG/LV'",
    ),
];

const COMMANDS: [&str; 7] = ["ls", "status", "plocks", "dump_config", "refresh", "join", "leave"];

/// Runs `dlm_tool`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(&client::hosts::paths(), arguments).unwrap_or_else(|answer| answer).print()
}

fn error(text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(ExitCode::Error, format!("{TOOL}: {text}"))
}

fn answer(paths: &Paths, arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::corosync_options(TOOL, arguments, &SPECS, USAGE)?;
    if options.has("version") {
        let version = env!("CARGO_PKG_VERSION");
        return Ok(ToolOutput::text(format!("{TOOL} 4.3.0 (Systole {version})\n")));
    }
    let words: Vec<&str> = options.words.iter().map(String::as_str).collect();
    let Some((command, names)) = words.split_first() else {
        return Err(ToolOutput::fail(ExitCode::Error, USAGE.trim_end()));
    };
    if let Some((_, advice)) = REPLACED.iter().find(|(known, _)| known.contains(command)) {
        return Err(error(format!("Systole has no command '{command}': {advice}")));
    }
    if ["directory", "exclusive", "filesystem"].iter().any(|option| options.has(option)) {
        return Err(error("the options -d, -e and -f are not supported"));
    }
    match (*command, names) {
        ("ls", [] | [_]) => list(paths, names.first().copied(), &options),
        ("status", []) => status(paths, &options),
        ("dump_config", []) => settings(paths, &options),
        ("plocks", [name]) => plocks(paths, name, &options),
        ("refresh", [volume]) => refresh(paths, volume, &options),
        ("refresh", []) => Err(error("'refresh' needs a logical volume, written as VG/LV")),
        ("join", [name]) => device::join(paths, name).map(|()| done("Joined", name)).map_err(error),
        ("leave", [name]) => device::leave(paths, name).map(|()| done("Left", name)).map_err(error),
        ("plocks" | "join" | "leave", []) => {
            Err(error(format!("'{command}' needs the name of a lockspace")))
        }
        _ if COMMANDS.contains(command) => {
            Err(error(format!("too many arguments for '{command}'; see '{TOOL} --help'")))
        }
        _ => Err(error(match model::nearest(command, COMMANDS) {
            Some(near) => format!("unknown command '{command}'; did you mean '{near}'?"),
            None => format!("unknown command '{command}'; see '{TOOL} --help'"),
        })),
    }
}

fn done(verb: &str, name: &str) -> ToolOutput {
    ToolOutput::text(format!("{verb} lockspace \"{name}\"\n"))
}

fn json(value: &serde_json::Value) -> ToolOutput {
    ToolOutput::text(format!("{value:#}\n"))
}

fn no_lockspace(name: &str) -> ToolOutput {
    error(format!("this node has no lockspace '{name}'"))
}

/// Lists the kernel's lockspaces even without the daemon, because the agent of lvmlockd takes an
/// empty output to mean that there are none.
fn list(paths: &Paths, name: Option<&str>, options: &Options) -> Result<ToolOutput, ToolOutput> {
    let mut names = control::kernel_lockspaces(paths)
        .map_err(|cause| error(format!("cannot list the kernel's lockspaces: {cause}")))?;
    if let Some(name) = name {
        names.retain(|known| known == name);
        if names.is_empty() {
            return Err(no_lockspace(name));
        }
    }
    let status = if names.is_empty() { Ok(None) } else { control::status(paths, RESPONSE_TIMEOUT) };
    let lockspaces: Vec<Lockspace> = names
        .into_iter()
        .map(|name| match &status {
            Ok(Some(status)) => Lockspace::new(name, &status.report, status.cluster.as_ref()),
            Ok(None) => Lockspace::without_daemon(name),
            Err(_) => Lockspace::unknown(name),
        })
        .collect();
    let mut output = match options.has("json") {
        true => json(&serde_json::json!({ "lockspaces": lockspaces })),
        false => ToolOutput::text(listing::text(&lockspaces, options.has("nodes"))),
    };
    if let Err(cause) = status {
        output.err = format!("{TOOL}: only the names are known: {cause}\n");
    }
    Ok(output)
}

fn running(status: Result<Option<Status>, control::ControlError>) -> Result<Status, ToolOutput> {
    status.map_err(error)?.ok_or_else(|| {
        error("dlm_controld is not running; a resource of ocf:pacemaker:controld starts it")
    })
}

fn status(paths: &Paths, options: &Options) -> Result<ToolOutput, ToolOutput> {
    let daemon = listing::Daemon::new(&running(control::status(paths, RESPONSE_TIMEOUT))?);
    Ok(match (options.has("json"), options.has("verbose")) {
        (true, _) => json(&serde_json::json!(daemon)),
        (false, true) => ToolOutput::text(daemon.pairs()),
        (false, false) => ToolOutput::text(daemon.text()),
    })
}

fn settings(paths: &Paths, options: &Options) -> Result<ToolOutput, ToolOutput> {
    let settings = running(control::status(paths, RESPONSE_TIMEOUT))?.settings;
    if options.has("json") {
        return Ok(json(&serde_json::json!(settings)));
    }
    let lines: Vec<String> =
        settings.iter().map(|(name, value)| format!("{name}={value}\n")).collect();
    Ok(ToolOutput::text(lines.concat()))
}

/// Lists the locks that the programs of this node hold or wait for.
fn plocks(paths: &Paths, name: &str, options: &Options) -> Result<ToolOutput, ToolOutput> {
    let status = running(control::status_with_plocks(paths, RESPONSE_TIMEOUT))?;
    if !status.report.lockspaces.contains_key(name) {
        return Err(no_lockspace(name));
    }
    let id = dlm::core::lockspace_id(name);
    let locks: Vec<_> = status.plocks.iter().flatten().filter(|one| one.lockspace == id).collect();
    if options.has("json") {
        return Ok(json(&serde_json::json!({ "plocks": locks })));
    }
    let node = status.cluster.as_ref().map_or(0, |cluster| cluster.me.0);
    Ok(ToolOutput::text(locks.iter().map(|lock| listing::plock(lock, node)).collect::<String>()))
}

fn refresh(paths: &Paths, volume: &str, options: &Options) -> Result<ToolOutput, ToolOutput> {
    let volume = volume.parse::<Volume>().map_err(error)?;
    if options.has("resized") {
        return Ok(refreshed(&volume, &control::report_resize(paths, &volume).map_err(error)?));
    }
    let outcomes = control::refresh(paths, &volume).map_err(error)?;
    if outcomes.values().all(|outcome| *outcome == Outcome::Inactive) {
        return Err(error(format!("no node has an active volume {volume}; 'lvs' lists the names")));
    }
    Ok(refreshed(&volume, &outcomes))
}

/// Prints a line for each node, and fails unless all have confirmed.
fn refreshed(volume: &Volume, outcomes: &BTreeMap<String, Outcome>) -> ToolOutput {
    let mut output = ToolOutput::default();
    for (node, outcome) in outcomes {
        let line = outcome.describe(volume, node);
        if outcome.is_confirmed() {
            output.out.push_str(&format!("{line}\n"));
        } else {
            output.err.push_str(&format!("{TOOL}: {line}\n"));
            output.code = Some(ExitCode::Error);
        }
    }
    output
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_in(root: &std::path::Path, line: &str) -> ToolOutput {
        let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        answer(&Paths::under(Some(root.into())), &words).unwrap_or_else(|answer| answer)
    }

    #[test]
    fn ls_lists_the_kernels_lockspaces_without_the_daemon() {
        let root = tempfile::tempdir().unwrap();
        let run = |line| run_in(root.path(), line);
        let empty = run("ls");
        assert_eq!((empty.out.as_str(), empty.err.as_str(), empty.code), ("", "", None));
        for name in ["g", "lvm_global"] {
            crate::testing::add_lockspace(root.path(), name);
        }
        let all = run("ls").out;
        assert!(all.starts_with("dlm lockspaces\nname          g\nid            0x094a7004\n"));
        assert!(all.contains("\npaused        dlm_controld is not running\n"), "{all}");
        let one = run("ls lvm_global").out;
        assert!(one.contains("\nname          lvm_global\n") && !one.contains(" g\n"), "{one}");
        let missing = run("ls lvm");
        assert_eq!((missing.out.as_str(), missing.code), ("", Some(ExitCode::Error)));
        let json: serde_json::Value = serde_json::from_str(&run("ls --json").out).unwrap();
        assert_eq!(json["lockspaces"][1]["name"], "lvm_global");
        assert_eq!(json["lockspaces"][1]["pause"]["kind"], "no_daemon");
    }

    #[test]
    fn refresh_fails_with_the_node_that_has_not_confirmed() {
        let outcomes = [("ser1".into(), Outcome::Refreshed), ("ser2".into(), Outcome::Silent)];
        let output = refreshed(&"shared/data".parse().unwrap(), &BTreeMap::from(outcomes));
        assert_eq!(output.out, "volume shared/data is refreshed on ser1\n");
        assert!(output.err.contains("'lvchange --refresh shared/data' on ser2"), "{}", output.err);
        assert_eq!(output.code, Some(ExitCode::Error));
    }

    #[test]
    fn each_error_names_the_next_step() {
        let root = tempfile::tempdir().unwrap();
        for (line, expected) in [
            ("", "usage: dlm_tool"),
            ("status -v", "ocf:pacemaker:controld"),
            ("fence_ack 2", "pcs stonith confirm"),
            ("lockdebug -s -w g", "/sys/kernel/debug/dlm"),
            ("statsu", "did you mean 'status'"),
            ("plocks", "needs the name"),
            ("refresh data", "write it as VG/LV"),
            ("refresh shared/data", "dlm_controld is not running"),
            ("ls a b", "too many arguments"),
            ("join -f 1 g", "not supported"),
        ] {
            let output = run_in(root.path(), line);
            assert!(output.err.contains(expected), "{line}: {}", output.err);
            assert_eq!((output.out.as_str(), output.code), ("", Some(ExitCode::Error)), "{line}");
        }
    }
}
