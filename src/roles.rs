//! The names this one program answers to.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

/// Names of tools that `install-links` makes links for.
const TOOLS: [&str; 33] = [
    "pcs",
    "crm_simulate",
    "crm_mon",
    "crm_report",
    "crm_resource",
    "crm_attribute",
    "crm_master",
    "crm_node",
    "crm_verify",
    "crm_failcount",
    "crm_standby",
    "crm_ticket",
    "crm_diff",
    "crm_rule",
    "crm_error",
    "crm_shadow",
    "crmadmin",
    "cibadmin",
    "cibsecret",
    "attrd_updater",
    "stonith_admin",
    "pacemaker-based",
    "pacemaker-controld",
    "pacemaker-fenced",
    "pacemaker-schedulerd",
    "pacemakerd",
    "sbd",
    "corosync-cfgtool",
    "corosync-quorumtool",
    "corosync-cmapctl",
    "corosync-keygen",
    "iso8601",
    "pcsd",
];

/// Tells whether a program name is one of the tools (a link to this program).
pub(crate) fn is_tool(name: &str) -> bool {
    TOOLS.contains(&name)
}

/// Hands over to a role.
pub(crate) fn run(name: &str, arguments: &[OsString]) -> ExitCode {
    match name {
        "pcs" => exit_code(pcs_cli::run(&words(arguments))),
        "pcsd" if arguments.iter().any(|word| word == "--version") => {
            say(&pcs_cli::version(arguments.iter().any(|word| word == "--full")));
            ExitCode::SUCCESS
        }
        "pcsd" => pcsd::main(arguments),
        "node" => node::main(arguments),
        "lrmd" => lrmd::main(arguments),
        "op-runner" => lrmd::runner::main(arguments),
        node::fence_runner::ROLE => node::fence_runner::main(arguments),
        "agent" => agents::main(arguments),
        "as-user" => exec::as_user::main(arguments),
        "sbd" => exit_code(sbd::command::run(&words(arguments))),
        "pengine" => match node::scheduler::serve() {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => fail(&format!("the pipe of the scheduler broke: {error}")),
        },
        // it is `pcs cluster report` in other words
        "crm_report" => exit_code(tools::crm_report::run(&words(arguments), pcs_cli::run).code()),
        "demo" => lab::demo::main(arguments),
        "bench" => lab::bench::main(arguments),
        "chaos" => lab::chaos::main(arguments),
        lab::trials::NAME => lab::trials::main(arguments),
        "lab-init" => lab_init(arguments),
        "install-links" => install_links(arguments),
        "install-manual" => install_manual(arguments),
        "" | "systole" | "help" | "--help" | "-h" => {
            say(&usage());
            ExitCode::SUCCESS
        }
        "--version" | "-V" => {
            say(&format!("systole {}\n", env!("CARGO_PKG_VERSION")));
            ExitCode::SUCCESS
        }
        other => match tools::find(other) {
            Some(tool) => exit_code(tool(&words(arguments)).code()),
            None => fail(&format!(
                "`{other}` is none of this program's names; `systole help` lists them"
            )),
        },
    }
}

/// Arguments as text; what is no UTF-8 is no name, value or path a cluster could hold.
fn words(arguments: &[OsString]) -> Vec<String> {
    arguments.iter().map(|word| word.to_string_lossy().into_owned()).collect()
}

fn exit_code(code: i32) -> ExitCode {
    ExitCode::from(u8::try_from(code).unwrap_or(1))
}

#[allow(clippy::print_stderr, reason = "the command line's own voice")]
fn fail(text: &str) -> ExitCode {
    eprintln!("systole: {text}");
    ExitCode::FAILURE
}

#[allow(clippy::print_stdout, reason = "the command line's own voice")]
fn say(text: &str) {
    print!("{text}");
}

fn lab_init(arguments: &[OsString]) -> ExitCode {
    let [name, disk, ready] = arguments else {
        return fail("usage: systole lab-init NAME DISK READY (the lab calls this)");
    };
    match lab::init::run(&name.to_string_lossy(), Path::new(disk), Path::new(ready)) {
        Err(error) => fail(&model::with_causes(&error)),
    }
}

/// Returns the one directory that a command takes; a word like `--help` is a question, not a directory.
fn only_directory<'a>(arguments: &'a [OsString], usage: &str) -> Result<&'a Path, ExitCode> {
    let usage = format!("usage: systole {usage}");
    match arguments {
        [word] if ["--help", "-h"].iter().any(|help| word == help) => {
            say(&format!("{usage}\n"));
            Err(ExitCode::SUCCESS)
        }
        [word] if !word.to_string_lossy().starts_with('-') => Ok(Path::new(word)),
        _ => Err(fail(&usage)),
    }
}

/// Makes a link to this program for each tool's name; a link of ours is renewed, anything else
/// with that name is left alone and reported.
fn install_links(arguments: &[OsString]) -> ExitCode {
    let directory = match only_directory(arguments, "install-links DIR (as /usr/local/sbin)") {
        Ok(directory) => directory,
        Err(answered) => return answered,
    };
    let program = match std::env::current_exe() {
        Ok(program) => program,
        Err(error) => return fail(&format!("cannot find this program: {error}")),
    };
    if let Err(error) = std::fs::create_dir_all(directory) {
        return fail(&format!("cannot make {}: {error}", directory.display()));
    }
    // beside the program a bare name will do, wherever the directory goes later (a package, another root)
    let is_here =
        std::fs::canonicalize(directory).is_ok_and(|real| Some(&*real) == program.parent());
    let target = if is_here { program.file_name().map(Into::into) } else { None }
        .unwrap_or_else(|| program.clone());
    let mut kept = Vec::new();
    for name in TOOLS.iter().chain(&["systole"]) {
        let link = directory.join(name);
        if link == program {
            continue;
        }
        match std::fs::symlink_metadata(&link) {
            Ok(found) if found.is_symlink() => {
                if let Err(error) = std::fs::remove_file(&link) {
                    return fail(&format!("cannot renew {}: {error}", link.display()));
                }
            }
            Ok(_file) => {
                kept.push(link.display().to_string());
                continue;
            }
            Err(_missing) => {}
        }
        if let Err(error) = std::os::unix::fs::symlink(&target, &link) {
            return fail(&format!("cannot make the link {}: {error}", link.display()));
        }
    }
    if kept.is_empty() {
        return ExitCode::SUCCESS;
    }
    fail(&format!("left alone, since they are no links: {}", kept.join(", ")))
}

/// Writes the manual pages into `DIR/man8`.
fn install_manual(arguments: &[OsString]) -> ExitCode {
    let directory = match only_directory(arguments, "install-manual DIR (as /usr/local/share/man)")
    {
        Ok(directory) => directory,
        Err(answered) => return answered,
    };
    let section = directory.join("man8");
    let page = section.join("pcs.8");
    let written = std::fs::create_dir_all(&section)
        .and_then(|()| std::fs::write(&page, pcs_cli::manual::page()));
    match written {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(&format!("cannot write {}: {error}", page.display())),
    }
}

fn usage() -> String {
    format!(
        "systole: a cluster manager. Usage: systole NAME [ARGUMENTS]\n\n\
         Tools (also under their own names, see `install-links`):\n  {}\n\n\
         Daemons (pcsd and systemd start them):\n  pcsd, node, lrmd\n\n\
         More:\n  \
         demo [--nodes N] [--fault crash|cut|pause|daemon] [--keep]   watch a cluster survive\n  \
         demo --balancer [--keep]                watch a load balancer survive\n  \
         bench WHAT [--nodes N] [--runs N] [--json]                   measure one\n  \
         events                                  print what happens in this cluster, as it happens\n  \
         agent CLASS:PROVIDER:TYPE ACTION        run one of our own resource agents\n  \
         install-links DIR                       make links for all tools\n  \
         install-manual DIR                      write the manual pages\n",
        TOOLS.join(", ")
    )
}
