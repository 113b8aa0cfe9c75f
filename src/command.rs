//! The subcommands of `systole` itself.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory as _, Parser, Subcommand};
use lab::console::{note, report_error};

use crate::compatible::{LINKS, exit_code, print};
use crate::{links, manual};

/// A cluster manager: runs services on exactly one of your machines
#[derive(Debug, Parser)]
#[command(name = "systole", bin_name = "systole", version = env!("SYSTOLE_VERSION"), args_override_self = true)]
struct CommandLine {
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Watch a cluster of network namespaces survive a fault
    Demo(lab::demo::Options),
    /// Measure a cluster of network namespaces
    Bench(lab::bench::Arguments),
    /// Print what happens in this cluster, as it happens
    Events(tools::events::Options),
    /// Move a running Pacemaker cluster to Systole without a stop
    #[command(subcommand)]
    MoveOver(tools::move_over::Over),
    /// Move a running cluster back to Pacemaker without a stop
    #[command(subcommand)]
    MoveBack(tools::move_over::Back),
    /// Run an action of a built-in resource agent
    #[command(override_usage = "systole agent <ocf:PROVIDER:NAME|systemd:UNIT> <ACTION>")]
    Agent {
        /// The agent and the action; parameters are read from OCF_RESKEY_* variables
        #[arg(value_name = "AGENT ACTION", required = true, trailing_var_arg = true)]
        words: Vec<OsString>,
    },
    /// Make a link to this program for each tool
    InstallLinks {
        /// The directory for the links, such as /usr/local/sbin
        #[arg(value_name = "DIR")]
        directory: PathBuf,
    },
    /// Write the manual pages
    InstallManual {
        /// The top of the manual, such as /usr/local/share/man
        #[arg(value_name = "DIR")]
        directory: PathBuf,
    },
    /// Print the script that completes systole's commands in a shell
    Completion { shell: clap_complete::Shell },
    /// Run the management daemon; its settings are in /etc/default/pcsd
    Pcsd(pcsd::Options),
    /// Run the node daemon; pcsd or systemd starts it
    Node,
    /// Run the executor of resource agents; pcsd or systemd starts it
    Lrmd(lrmd::Options),
    #[command(flatten)]
    Helper(Helper),
}

/// The hidden subcommands for helper processes, which the daemons and `systole demo` start.
#[derive(Debug, Subcommand)]
enum Helper {
    #[command(hide = true)]
    OpRunner { directory: Option<PathBuf> },
    #[command(hide = true, name = node::fence_runner::ROLE)]
    FenceRunner { call_file: PathBuf },
    #[command(hide = true, name = pcsd::hook_runner::ROLE)]
    HookRunner { call_file: PathBuf },
    #[command(hide = true)]
    Pengine,
    #[command(hide = true, name = node::driver_process::ROLE)]
    ProcedureDriver,
    #[command(hide = true, name = web::worker::ROLE)]
    WebWorker {
        /// The user to switch to before the request is read
        #[arg(long)]
        user: Option<String>,
    },
    #[command(hide = true)]
    AsUser {
        /// The users to try, separated by commas
        users: String,
        /// The program and its arguments
        #[arg(required = true, trailing_var_arg = true)]
        command: Vec<OsString>,
    },
    #[command(hide = true)]
    LabInit { name: String, disk: PathBuf, ready: PathBuf },
}

/// Returns the clap command from which help, completions and manual pages are generated.
pub(crate) fn grammar() -> clap::Command {
    let names = LINKS.map(|(name, _)| name);
    let lines: Vec<String> = names.chunks(5).map(|line| format!("  {}", line.join(", "))).collect();
    CommandLine::command().after_help(format!(
        "The program is also each of these tools, as 'systole TOOL' or through a link of that name:\n{}",
        lines.join(",\n")
    ))
}

/// Parses and runs a command; `words` are the arguments after the program's name.
pub(crate) fn run(words: Vec<OsString>) -> ExitCode {
    let line = std::iter::once(OsString::from("systole")).chain(words.iter().cloned());
    let parsed = grammar().try_get_matches_from(line);
    match parsed.and_then(|matches| clap::FromArgMatches::from_arg_matches(&matches)) {
        Ok(CommandLine { command: Some(command) }) => command.run(),
        Ok(CommandLine { command: None }) => exit_code(print(&grammar().render_help().to_string())),
        Err(error) if error.print().is_ok() && !error.use_stderr() => ExitCode::SUCCESS,
        Err(_) => usage_status(words.first()),
    }
}

/// Returns the exit status for a usage error. It differs between commands for compatibility with
/// released versions.
fn usage_status(command: Option<&OsString>) -> ExitCode {
    match command.and_then(|name| name.to_str()) {
        Some("events" | "lrmd" | "pcsd") => exit_code(model::ExitCode::Usage.code()),
        Some("agent") => ExitCode::from(2),
        _ => ExitCode::FAILURE,
    }
}

impl Command {
    fn run(self) -> ExitCode {
        match self {
            Self::Demo(options) => {
                warn_of_unoptimised_build();
                lab::demo::main(&options)
            }
            Self::Bench(arguments) => {
                warn_of_unoptimised_build();
                lab::bench::main(&arguments)
            }
            Self::Events(options) => exit_code(tools::events::run(&options).code()),
            Self::MoveOver(step) => step.run(),
            Self::MoveBack(step) => step.run(),
            Self::Agent { words } => agents::main(&words, Some(&dlm::control::Builtin)),
            Self::InstallLinks { directory } => finish(links::install(&directory)),
            Self::InstallManual { directory } => finish(manual::install(&directory)),
            Self::Completion { shell } => {
                let mut script = Vec::new();
                clap_complete::generate(shell, &mut visible_grammar(), "systole", &mut script);
                exit_code(print(&String::from_utf8_lossy(&script)))
            }
            Self::Pcsd(options) => pcsd::main(&options),
            Self::Node => node::main(),
            Self::Lrmd(options) => lrmd::main(&options),
            Self::Helper(helper) => helper.run(),
        }
    }
}

impl Helper {
    fn run(self) -> ExitCode {
        match self {
            Self::OpRunner { directory } => lrmd::runner::main(directory),
            Self::FenceRunner { call_file } => node::fence_runner::main(&call_file),
            Self::HookRunner { call_file } => pcsd::hook_runner::main(&call_file),
            Self::WebWorker { user: None } => web::worker::main(),
            Self::WebWorker { user: Some(user) } => exec::as_user::call(&user, web::worker::main),
            Self::ProcedureDriver => exit_code(pcs_cli::drive_procedures()),
            Self::Pengine => finish(
                node::scheduler::serve()
                    .map_err(|error| format!("the scheduler's pipe failed: {error}")),
            ),
            Self::AsUser { users, command } => exec::as_user::main(&users, &command),
            Self::LabInit { name, disk, ready } => match lab::init::run(&name, &disk, &ready) {
                Err(error) => finish(Err(model::with_causes(&error))),
            },
        }
    }
}

/// Returns the clap command without its hidden subcommands, which shell completion would otherwise
/// offer.
fn visible_grammar() -> clap::Command {
    let all = grammar();
    let visible = all.get_subcommands().filter(|command| !command.is_hide_set());
    clap::Command::new("systole").version(env!("SYSTOLE_VERSION")).subcommands(visible)
}

fn warn_of_unoptimised_build() {
    if env!("SYSTOLE_PROFILE") != "release" && !lab::enter::is_inside() {
        note(
            "This build is not fully optimised, so its times are not representative; 'cargo run \
             --release' builds the shipped program.",
        );
    }
}

fn finish(result: Result<(), String>) -> ExitCode {
    result.map_or_else(|text| report_error(&format!("systole: {text}")), |()| ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_grammar_is_consistent() {
        grammar().debug_assert();
    }

    #[test]
    fn the_arguments_of_another_users_program_are_not_parsed() {
        for arguments in [&["--help", "-V", "--", "x"][..], &["pcs", "-h"], &[]] {
            let line = [&["systole", "as-user", "a,b", "/bin/p"], arguments].concat();
            let Some(Command::Helper(Helper::AsUser { command, .. })) =
                CommandLine::try_parse_from(line).unwrap().command
            else {
                panic!("another command");
            };
            assert_eq!(command[1..], *arguments);
        }
    }
}
