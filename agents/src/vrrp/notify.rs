//! Runs notify scripts with the same arguments as keepalived.

use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::election::VrrpState;
use crate::call::{Call, Failure, note};
use crate::child;

/// The longest time that a state change waits for its notify scripts. Slower scripts continue in
/// the background.
///
/// keepalived stays a backup for three seconds before it becomes the master, so scripts assume that
/// the backup script has that long to finish before the master script starts.
const SCRIPT_WAIT: Duration = Duration::from_secs(3);

/// Builds the commands for the notify scripts of a VRRP state, each with the name of the parameter
/// that configures it.
pub(super) fn commands(
    call: &Call,
    state: VrrpState,
    priority: u8,
) -> Result<Vec<(String, Command)>, Failure> {
    let name = call.node_parameter("name")?.unwrap_or_else(|| call.resource().to_owned());
    let (kind, priority) =
        if call.is_true("sync_group") { ("GROUP", 0) } else { ("INSTANCE", priority) };
    let general = vec![kind.to_owned(), name, state.name().to_owned(), priority.to_string()];
    let specific = format!("notify_{}", state.name().to_lowercase());
    let mut commands = Vec::new();
    for (parameter, appended) in [(specific, Vec::new()), ("notify".to_owned(), general)] {
        let words = call.node_words(&parameter)?;
        if words.is_empty() {
            continue;
        }
        // The shell passes the arguments unchanged, and can also run a script without a `#!` line.
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "exec \"$@\"", "notify"]).args(words).args(appended);
        // Detach the script from this agent's standard streams. They are pipes to the executor,
        // which would break when the agent exits.
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        // Remove the resource parameters from the script's environment, because they contain the
        // arguments of other scripts, which may run as other users.
        for (name, _) in std::env::vars_os() {
            if name.as_encoded_bytes().starts_with(b"OCF_RESKEY_") {
                command.env_remove(name);
            }
        }
        let mut user = call.node_words(&format!("{parameter}_user"))?;
        if user.is_empty() {
            user = call.node_words("user")?;
        }
        child::set_user(&mut command, &user)?;
        commands.push((parameter, command));
    }
    Ok(commands)
}

/// Runs the notify scripts for a state. As in keepalived, a failure is only logged.
pub(super) fn announce(call: &Call, state: VrrpState, priority: u8) {
    note(&format!("entering state {} with priority {priority}", state.name()));
    let commands = commands(call, state, priority).unwrap_or_else(|failure| {
        note(&format!("no notify script is run: {}", failure.reason));
        Vec::new()
    });
    let deadline = Instant::now() + SCRIPT_WAIT;
    let started: Vec<_> =
        commands.into_iter().map(|(parameter, mut command)| (parameter, command.spawn())).collect();
    for (parameter, child) in started {
        match child.map(|mut child| child::wait_until(&mut child, deadline)) {
            Ok(Some(status)) if status.success() => {}
            Ok(Some(status)) => note(&format!("the script of {parameter} ended with {status}")),
            Ok(None) => note(&format!("the script of {parameter} continues in the background")),
            Err(error) => note(&format!("the script of {parameter} cannot be run: {error}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn the_general_script_gets_four_more_arguments() {
        let arguments = |more: &[(&str, &str)], state| {
            let scripts = [("notify_master", "/up 'a b'"), ("notify", "/any $x"), ("name", "VI_1")];
            let call = call("vrrp", "promote", &[&scripts[..], more].concat());
            let line = |(_, command): (String, Command)| {
                let words = command.get_args().skip(3).map(|word| word.to_string_lossy());
                words.collect::<Vec<_>>().join("|")
            };
            commands(&call, state, 90).unwrap().into_iter().map(line).collect::<Vec<_>>()
        };
        assert_eq!(
            arguments(&[], VrrpState::Master),
            ["/up|a b", "/any|$x|INSTANCE|VI_1|MASTER|90"]
        );
        assert_eq!(
            arguments(&[("sync_group", "true")], VrrpState::Stop),
            ["/any|$x|GROUP|VI_1|STOP|0"]
        );
    }
}
