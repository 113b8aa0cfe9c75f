//! `pcs qdevice`: manages the quorum device server on this host, the external program
//! `corosync-qnetd`.

use std::io::ErrorKind;
use std::process::Command;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts::progress;

const UNIT: &str = "corosync-qnetd";

fn usage<T>(command: &'static str) -> Cli<T> {
    Err(Failure::Usage { area: "qdevice", command })
}

/// Runs `pcs qdevice …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        ["status", ..] => {
            let rest: Vec<String> = words[1..].iter().map(|&word| word.to_owned()).collect();
            status(context, &rest)
        }
        ["setup", "model", model] => setup(context, model),
        ["setup", ..] => usage("setup"),
        ["destroy", model] => destroy(context, model),
        ["destroy", ..] => usage("destroy"),
        [verb @ ("start" | "stop" | "kill" | "enable" | "disable"), model] => {
            context.supports(&["--force"])?;
            check_model(model)?;
            control_unit(verb)
        }
        ["start", ..] => usage("start"),
        ["stop", ..] => usage("stop"),
        ["kill", ..] => usage("kill"),
        ["enable", ..] => usage("enable"),
        ["disable", ..] => usage("disable"),
        _ => usage(""),
    }
}

fn check_model(model: &str) -> Cli {
    if model == "net" {
        return Ok(());
    }
    fail(format!("'{model}' is not a valid model value, use 'net'"))
}

/// Runs an external program and returns its stdout.
fn run_program(program: &str, arguments: &[&str]) -> Cli<String> {
    let line = format!("{program} {}", arguments.join(" "));
    match Command::new(program).args(arguments).output() {
        Ok(output) if output.status.success() => {
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        }
        Ok(output) => {
            fail(format!("'{line}' failed: {}", String::from_utf8_lossy(&output.stderr).trim()))
        }
        Err(error) if error.kind() == ErrorKind::NotFound => fail(format!(
            "unable to run command {line}: No such file or directory; '{program}' comes with the \
             package corosync-qnetd"
        )),
        Err(error) => fail(format!("unable to run command {line}: {error}")),
    }
}

fn control_unit(verb: &str) -> Cli {
    let arguments: &[&str] = match verb {
        "kill" => &["kill", "--signal=SIGKILL", UNIT],
        _ => &[verb, UNIT],
    };
    run_program("systemctl", arguments)?;
    progress(match verb {
        "start" => "quorum device started",
        "stop" => "quorum device stopped",
        "kill" => "quorum device killed",
        "enable" => "quorum device enabled",
        _ => "quorum device disabled",
    });
    Ok(())
}

/// Runs `pcs qdevice status net [--full] [CLUSTER]`.
pub(crate) fn status(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--full"])?;
    let (model, cluster) = match words {
        [model] => (model, None),
        [model, cluster] => (model, Some(cluster)),
        _ => return usage("status"),
    };
    check_model(model)?;
    let mut list = vec!["-l"];
    if context.has("--full") {
        list.push("-v");
    }
    if let Some(cluster) = cluster {
        list.extend(["-c", cluster]);
    }
    let own = if context.has("--full") { &["-s", "-v"][..] } else { &["-s"] };
    let text =
        run_program("corosync-qnetd-tool", own)? + &run_program("corosync-qnetd-tool", &list)?;
    context.print(text.trim_end());
    Ok(())
}

fn setup(context: &mut Context, model: &str) -> Cli {
    context.supports(&["--enable", "--start"])?;
    check_model(model)?;
    run_program("corosync-qnetd-certutil", &["-i"])?;
    progress("Quorum device 'net' initialized");
    for (option, verb) in [("--enable", "enable"), ("--start", "start")] {
        if context.has(option) {
            control_unit(verb)?;
        }
    }
    Ok(())
}

fn destroy(context: &mut Context, model: &str) -> Cli {
    context.supports(&["--force"])?;
    check_model(model)?;
    for verb in ["stop", "disable"] {
        control_unit(verb)?;
    }
    let directory = crate::hosts::paths().at("/etc/corosync/qnetd/nssdb");
    match std::fs::remove_dir_all(&directory) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return fail(format!("Unable to remove '{}': {error}", directory.display()));
        }
        _ => {}
    }
    progress("Quorum device 'net' configuration files removed");
    Ok(())
}
