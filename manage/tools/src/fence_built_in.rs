//! The fence agents that Pacemaker's own package provides: `fence_watchdog`, and `fence_legacy` for
//! cluster-glue plugins such as `external/ipmi`.

use std::collections::BTreeMap;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use model::{ExitCode, Paths};
use sbd::layout::Message;
use sbd::settings::Mailboxes;

use super::answer::ToolOutput;

type Parameters = BTreeMap<String, String>;

/// Runs `fence_watchdog`. The agent never fences: the cluster only reads the device's host list,
/// and waits for the lost node's own watchdog to reset it.
pub(crate) fn run_watchdog(arguments: &[String]) -> ExitCode {
    let answer = match action(&parameters(arguments)) {
        "metadata" => metadata(
            model::fence_agent::WATCHDOG,
            "Limits fencing by watchdog to the nodes in pcmk_host_list",
            &["off", "reboot", "monitor", "metadata"],
        ),
        "monitor" | "validate-all" => ToolOutput::text(""),
        other => {
            failure(format!("fence_watchdog cannot '{other}' a node: its own watchdog resets it"))
        }
    };
    answer.print()
}

/// Runs `fence_legacy PLUGIN`.
pub(crate) fn run_legacy(arguments: &[String]) -> ExitCode {
    let Some((plugin, arguments)) = arguments.split_first() else {
        return failure("usage: systole fence_legacy PLUGIN [-o ACTION]").print();
    };
    let parameters = parameters(arguments);
    let is_sbd = plugin == model::fence_agent::SBD_PLUGIN;
    let answer = if action(&parameters) == "metadata" {
        let actions = ["on", "off", "reboot", "list", "monitor", "metadata"];
        // Omit the action `on` for the sbd plugin, because a message on a shared disk cannot power
        // on a host.
        metadata(plugin, "A plugin of cluster-glue", &actions[usize::from(is_sbd)..])
    } else if is_sbd {
        use_mailboxes(&parameters).map_or_else(failure, ToolOutput::text)
    } else {
        match plugin_command(plugin, &parameters) {
            Ok(mut command) => failure(format!(
                "cannot run 'stonith' of the package cluster-glue: {}",
                command.exec()
            )),
            Err(error) => failure(error),
        }
    };
    answer.print()
}

/// Reads the agent's parameters from `-o ACTION`, or else from `NAME=VALUE` lines on stdin.
fn parameters(arguments: &[String]) -> Parameters {
    if let [option, action] = arguments
        && option == "-o"
    {
        return Parameters::from([("action".to_owned(), action.clone())]);
    }
    let pair = |line: String| line.split_once('=').map(|(name, value)| (name.into(), value.into()));
    std::io::stdin().lines().map_while(Result::ok).filter_map(pair).collect()
}

fn action(parameters: &Parameters) -> &str {
    parameters.get("action").map_or("", String::as_str)
}

fn target(parameters: &Parameters) -> Result<&str, String> {
    let name = ["plug", "nodename"].into_iter().find_map(|name| parameters.get(name));
    name.map(String::as_str).ok_or_else(|| "no node was specified".to_owned())
}

fn failure(text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(ExitCode::Error, text)
}

fn metadata(name: &str, description: &str, actions: &[&str]) -> ToolOutput {
    let actions: Vec<String> =
        actions.iter().map(|action| format!(r#"<action name="{action}"/>"#)).collect();
    ToolOutput::text(format!(
        r#"<?xml version="1.0" ?>
<resource-agent name="{name}" shortdesc="{description}">
<longdesc>{description}.</longdesc>
<parameters>
<parameter name="action"><content type="string" default="reboot"/><shortdesc lang="en">Fencing action</shortdesc></parameter>
<parameter name="plug"><content type="string"/><shortdesc lang="en">Name of the node</shortdesc></parameter>
</parameters>
<actions>{}</actions>
</resource-agent>
"#,
        actions.concat()
    ))
}

/// Builds the command for cluster-glue's `stonith`. Parameters are passed in the environment to
/// hide passwords from other users.
fn plugin_command(plugin: &str, parameters: &Parameters) -> Result<Command, String> {
    let mut command = Command::new("stonith");
    command.args(["-t", plugin, "-E"]).envs(parameters);
    match action(parameters) {
        "monitor" => command.arg("-S"),
        "list" => command.arg("-l"),
        "reboot" | "reset" => command.args(["-T", "reset", target(parameters)?]),
        switch @ ("on" | "off") => command.args(["-T", switch, target(parameters)?]),
        other => return Err(format!("{plugin} has no action '{other}'")),
    };
    Ok(command)
}

/// Implements the `external/sbd` plugin, originally a script in the sbd package, and returns its
/// output.
fn use_mailboxes(parameters: &Parameters) -> Result<String, String> {
    let named = parameters.get("sbd_device").map_or("", String::as_str).split(';').map(str::trim);
    let disks = named.filter(|disk| !disk.is_empty()).map(Into::into).collect();
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let options = sbd::Options { disks, ..sbd::Options::default() };
    let Mailboxes { disks, node } =
        Mailboxes::of_host(&paths, &options).map_err(|error| error.to_string())?;
    let wants_dump = parameters.get("crashdump").is_some_and(|value| model::is_true(value));
    let message = match action(parameters) {
        "monitor" | "list" => {
            let mut error = "no disk is configured; set SBD_DEVICE in /etc/default/sbd".to_owned();
            let lists = disks.iter().map(|disk| sbd::command::list(disk));
            let slots = lists
                .filter_map(|list| list.map_err(|failed| error = model::with_causes(&failed)).ok())
                .collect::<Vec<_>>();
            // Fail unless a majority of the disks is readable, because delivering a fencing message
            // requires that.
            if slots.len() * 2 <= disks.len() {
                return Err(error);
            }
            let names = slots.iter().flatten().filter_map(|slot| slot.split('\t').nth(1));
            return Ok(names.flat_map(|name| [name, "\n"]).collect());
        }
        "off" | "reboot" | "reset" if wants_dump => Message::Crashdump,
        "reboot" | "reset" => Message::Reset,
        "off" => Message::Off,
        other => return Err(format!("external/sbd has no action '{other}'")),
    };
    let target = target(parameters)?;
    sbd::report::check_guarded(&paths, target, message).map_err(|error| error.to_string())?;
    sbd::command::send(&disks, target, message, &node)
        .map(|()| String::new())
        .map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::{Parameters, plugin_command};

    #[test]
    fn a_plugin_gets_its_action_as_arguments_and_its_password_in_the_environment() {
        for (action, expected) in
            [("reboot", "-T reset 7"), ("off", "-T off 7"), ("monitor", "-S"), ("list", "-l")]
        {
            let pairs = [("action", action), ("plug", "7"), ("nodename", "ser2"), ("passwd", "x")];
            let parameters =
                Parameters::from(pairs.map(|(name, value)| (name.into(), value.into())));
            let command = plugin_command("external/ipmi", &parameters).unwrap();
            let arguments: Vec<_> = command.get_args().map(|word| word.to_string_lossy()).collect();
            assert_eq!(arguments.join(" "), format!("-t external/ipmi -E {expected}"));
            assert!(command.get_envs().any(|pair| pair == ("passwd".as_ref(), Some("x".as_ref()))));
        }
    }
}
