//! The command line of `pcs`: it parses the arguments, calls the crates `admin` and `pcs`, and prints.

mod acl;
mod agent_text;
mod alert;
mod booth;
mod capabilities;
mod change;
mod cluster;
mod colour;
mod completion;
mod config;
mod constraint;
pub(crate) mod context;
mod defaults;
mod desired;
mod director;
mod disaster_recovery;
mod host;
pub(crate) mod hosts;
mod import;
mod json;
mod local_auth;
pub mod manual;
mod node;
mod output;
mod pcsd;
mod property;
mod qdevice;
mod quorum;
pub mod reference;
mod resource;
pub mod roff;
pub(crate) mod status;
mod stonith;
mod tag;
#[cfg(test)]
mod tests;
mod text;
mod time_option;
mod usage;

use std::os::unix::fs::FileTypeExt as _;

use action::syntax::{self, ArgumentError, Arguments};
use admin::plan::{DryRun, Teardown};
pub use capabilities::CAPABILITIES;
use context::{Cli, Context, Failure};

/// Returns every command with its arguments, as shown in the help.
pub fn commands() -> impl Iterator<Item = (String, &'static str)> {
    usage::commands().map(|(area, command, arguments, _)| {
        (format!("{area} {command}").trim_end().to_owned(), arguments)
    })
}

/// Runs one command and returns its exit status.
pub fn run(argv: &[String]) -> i32 {
    let modern = syntax::with_promoted(argv);
    let arguments = match Arguments::parse(modern.as_deref().unwrap_or(argv)) {
        Ok(arguments) => arguments,
        Err(ArgumentError::Unknown(error)) => {
            context::print_error(&format!("Error: {error}\n{}", usage::main()));
            return 1;
        }
        Err(ArgumentError::Repeated(option)) => {
            context::print_error(&format!("Error: {option} can only be used once"));
            return 1;
        }
    };
    let mut context = Context::new(arguments);
    if modern.is_some() {
        context.deprecated("'--master' is now '--promoted'; the old spelling still works");
    }
    context.warn_of_numbers();
    let result = context
        .prepare()
        .and_then(|()| confirm_plan(&context))
        .and_then(|()| dispatch(&mut context))
        .and_then(|()| context.show_plan());
    let code = match result {
        Ok(()) => 0,
        Err(failure) => context.explain(&failure),
    };
    if !context.flush() && code == 0 { 1 } else { code }
}

/// Carries out drills and rolling restarts for the node daemon, and returns the exit status.
pub fn drive_procedures() -> i32 {
    let host = context::local_host();
    let endpoint =
        client::live::Endpoint::new(host.paths.node_socket(), admin::procedure::DRIVER_CLIENT);
    match admin::procedure::drive(admin::Host { endpoint, ..host }) {
        Ok(()) | Err(admin::Error::NotRunning { .. }) => 0,
        Err(error) => {
            context::print_error(&format!("procedure-driver: {error}"));
            1
        }
    }
}

/// With `--if-plan`, runs the command as a plan first, and fails if the fingerprint differs.
fn confirm_plan(context: &Context) -> Cli {
    let Some(shown) = context.arguments.value("--if-plan").filter(|_| !context.has("--help"))
    else {
        return Ok(());
    };
    let is_pipe = |word: &String| {
        word == "-" || std::fs::metadata(word).is_ok_and(|file| file.file_type().is_fifo())
    };
    if context.arguments.words.iter().any(is_pipe) {
        return context::fail(
            "--if-plan reads the input twice, so it cannot come from a pipe. Save it in a file",
        );
    }
    let mut trial = Context::new(context.arguments.clone());
    // The real run prints the warnings.
    trial.session = trial.session.with_observer(|_: admin::Progress| ());
    trial.session.replace_dry_run(Some(DryRun::of_request()));
    trial.prepare()?;
    dispatch(&mut trial)?;
    let dry_run = trial.session.replace_dry_run(None).unwrap_or_default();
    let checked = dry_run.into_plan(Teardown::Free).and_then(|plan| plan.check_fingerprint(shown));
    checked.map_err(|error| trial.failure(&error))
}

/// Returns the version of pcs and pcsd. If `full` is set, adds a line that lists all capabilities.
pub fn version(full: bool) -> String {
    let mut text = concat!("0.12.3 (systole ", env!("CARGO_PKG_VERSION"), ")\n").to_owned();
    if full {
        text.push_str(&CAPABILITIES.join(" "));
        text.push('\n');
    }
    text
}

/// The handler of a top-level command such as `resource`, for those of its commands that describe no
/// action. It receives the remaining arguments.
type Command = fn(&mut Context, &[String]) -> Cli;

fn dispatch(context: &mut Context) -> Cli {
    let words = context.arguments.words.clone();
    if context.arguments.has("--version") {
        context.print(version(context.has("--full")).trim_end());
        return Ok(());
    }
    if context.arguments.has("--fullhelp") {
        context.print(usage::full().trim_end());
        return Ok(());
    }
    let Some((area, rest)) = words.split_first() else {
        if context.arguments.has("--help") {
            context.print(usage::main().trim_end());
            return Ok(());
        }
        return Err(Failure::Usage { area: "", command: "" });
    };
    if context.arguments.has("--help")
        || area == "help"
        || rest.first().is_some_and(|word| word == "help")
    {
        let of: Vec<&str> = words.iter().filter(|w| *w != "help").map(String::as_str).collect();
        if of.first().is_some_and(|area| !usage::is_area(area)) {
            return Err(Failure::Usage { area: "", command: "" });
        }
        context.print(usage::help(&of).trim_end());
        return Ok(());
    }
    if let Some(found) = syntax::find(&words) {
        context.call(admin::Session::check_required_version)?;
        return change::run(context, found);
    }
    let run: Command = match area.as_str() {
        // Skip the `--if-version` check below. `apply` does it itself, because its `-f` may name
        // the desired configuration instead of a CIB file.
        "apply" => return desired::apply(context, rest),
        "cluster" => cluster::run,
        "export" => desired::export,
        "host" => host::run,
        "import" => import::run,
        "pcsd" => pcsd::run,
        "property" => property::run,
        "quorum" => quorum::run,
        "resource" => resource::run,
        "stonith" => stonith::run,
        "constraint" => constraint::run,
        "acl" => acl::run,
        "alert" => alert::run,
        "director" => director::run,
        "booth" => booth::run,
        "cib" => resource::element,
        "dr" => disaster_recovery::run,
        "client" => local_auth::run,
        "completion" => completion::run,
        "qdevice" => qdevice::run,
        "config" => config::run,
        "tag" => tag::run,
        "node" => node::run,
        "status" => status::run,
        _ => return Err(Failure::Usage { area: "", command: "" }),
    };
    context.call(admin::Session::check_required_version)?;
    run(context, rest)
}
