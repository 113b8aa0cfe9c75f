//! `crm_shadow`: manages shadow copies of the CIB, for testing changes offline.

use std::path::Path;
use std::process::Command;

use cib::edit::{self, Request, Target};
use cib::{Element, patch};
use model::ExitCode;

use client::cib_source::{self, CibSource, SourceError};

use super::answer::ToolOutput;
use super::frame::{self, Reply, with_text};
use super::options::{Options, Spec, Takes};
use super::patch_text;

const TOOL: &str = "crm_shadow";

const SPECS: [Spec; 21] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('w', "which", Takes::Nothing),
    ('p', "display", Takes::Nothing),
    ('E', "edit", Takes::Nothing),
    ('d', "diff", Takes::Nothing),
    ('F', "file", Takes::Nothing),
    ('c', "create", Takes::Value),
    ('e', "create-empty", Takes::Value),
    ('C', "commit", Takes::Value),
    ('D', "delete", Takes::Value),
    ('r', "reset", Takes::Value),
    ('s', "switch", Takes::Value),
    ('f', "force", Takes::Nothing),
    ('b', "batch", Takes::Nothing),
    ('a', "all", Takes::Nothing),
    ('v', "validate-with", Takes::Value),
    ('t', "timeout", Takes::Value),
];

const COMMANDS: [&str; 11] = [
    "which",
    "display",
    "edit",
    "diff",
    "file",
    "create",
    "create-empty",
    "commit",
    "delete",
    "reset",
    "switch",
];

/// Runs `crm_shadow`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    let xml = frame::wants_xml(&options)?;
    let refuse = |text: &str| frame::failed(TOOL, arguments, xml, usage(text));
    if let Some(word) = options.words.first() {
        return Err(refuse(&format!("unexpected argument '{word}'")));
    }
    let command = options.last_of(&COMMANDS).ok_or_else(|| refuse("no query or command given"))?;
    let (done, is_interactive) = match command {
        "create" | "create-empty" | "reset" | "switch" => (
            prepare_shadow(command, &options).and_then(|text| enter(&options, command, text)),
            !options.has("batch"),
        ),
        "commit" => (commit(&options), false),
        "delete" => (delete(&options), false),
        _ => (on_active(command), command == "edit"),
    };
    let reply = done.map_err(|error| frame::failed(TOOL, arguments, xml, error))?;
    // The output belongs to the shell or the editor, so no XML follows it.
    Ok(reply.render(TOOL, arguments, xml && !is_interactive))
}

type Done = Result<Reply, ToolOutput>;

fn usage(error: &str) -> ToolOutput {
    ToolOutput::fail(ExitCode::Usage, format!("{TOOL}: {error}\n{}", USAGE.trim_end()))
}

fn failed(error: &SourceError) -> ToolOutput {
    ToolOutput::fail(error.code(), error.chain())
}

fn active() -> Result<String, ToolOutput> {
    std::env::var("CIB_shadow")
        .ok()
        .filter(|name| !name.is_empty())
        .ok_or_else(|| ToolOutput::fail(ExitCode::NoSuch, "No active shadow configuration defined"))
}

/// Validates a shadow name. The name becomes part of a file name, so it must not contain `/`.
fn validate_name(name: &str) -> Result<&str, ToolOutput> {
    if name.is_empty() || name.contains('/') {
        return Err(ToolOutput::fail(
            ExitCode::Usage,
            format!("invalid shadow instance name `{name}`; use letters, digits, `-` and `_`"),
        ));
    }
    Ok(name)
}

/// Opens the CIB from which shadow copies are made: `CIB_file`, or else the live cluster.
fn open_real_cib() -> Result<CibSource, ToolOutput> {
    match std::env::var_os("CIB_file").filter(|file| !file.is_empty()) {
        Some(file) => Ok(CibSource::File(file.into())),
        None => cib_source::connect().map(CibSource::Live).map_err(|error| {
            ToolOutput::fail(
                error.code(),
                format!("Could not connect to the CIB: {}", error.chain()),
            )
        }),
    }
}

fn on_active(command: &str) -> Done {
    let name = active()?;
    let path = cib_source::shadow_path(&name);
    let element = Element::new("shadow").with("instance", &name);
    if command == "which" {
        return Ok(Reply::new(format!("{name}\n"), vec![element]));
    }
    if command == "file" {
        let file = path.display().to_string();
        return Ok(Reply::new(format!("{file}\n"), vec![element.with("file", &file)]));
    }
    let shadow = cib_source::read(&path).map_err(|_| not_there(&name, &path))?;
    match command {
        "display" => {
            let text = shadow.to_xml();
            let element = element.with_child(with_text("content", &text));
            Ok(Reply::new(text, vec![element]))
        }
        "diff" => {
            let now = open_real_cib()?.query().map_err(|error| failed(&error))?;
            let patchset = patch::diff(&now, &shadow);
            if patch::is_empty(&patchset) {
                return Ok(Reply::new("", vec![element]));
            }
            let element = element.with_child(with_text("xml-patchset", &patchset.to_xml()));
            let mut reply = Reply::new(patch_text::render(&patchset), vec![element]);
            reply.output.code = Some(ExitCode::Error);
            Ok(reply)
        }
        _ => edit_in_editor(&path),
    }
}

fn not_there(name: &str, path: &Path) -> ToolOutput {
    let (code, why) = match std::fs::metadata(path) {
        Err(error) => (ExitCode::NoSuch, super::crm_error::text_of(&error)),
        Ok(_) => (ExitCode::NoInput, "it contains no configuration".to_owned()),
    };
    ToolOutput::fail(code, format!("Could not access shadow instance '{name}': {why}"))
}

fn edit_in_editor(path: &Path) -> Done {
    let editor = ["EDITOR", "VISUAL"].iter().find_map(|name| std::env::var(name).ok());
    let Some(editor) = editor.filter(|editor| !editor.trim().is_empty()) else {
        return Err(ToolOutput::fail(
            ExitCode::NotConfigured,
            "No value for EDITOR defined; set it to the name of your editor",
        ));
    };
    // Split the editor command into words, because it may include options, as in `emacs -nw`.
    let mut words = editor.split_whitespace();
    let program = words.next().unwrap_or_default();
    match Command::new(program).args(words).arg(path).status() {
        Ok(status) if status.success() => Ok(Reply::default()),
        Ok(status) => Err(ToolOutput::fail(ExitCode::OsErr, format!("{editor} failed: {status}"))),
        Err(error) => {
            Err(ToolOutput::fail(ExitCode::OsFile, format!("could not start {editor}: {error}")))
        }
    }
}

/// Creates, resets or selects a shadow copy, and returns the message to print.
fn prepare_shadow(command: &'static str, options: &Options) -> Result<String, ToolOutput> {
    let name = validate_name(options.value(command).unwrap_or_default())?;
    let path = cib_source::shadow_path(name);
    let store = |document: &Element| {
        if let Some(directory) = path.parent() {
            // Ignore a failure to create the directory, because writing the file then reports it.
            let _made_or_there = std::fs::create_dir_all(directory);
        }
        cib_source::write(&path, document)
            .map_err(|error| ToolOutput::fail(ExitCode::CantCreat, error.chain()))
    };
    if matches!(command, "create" | "create-empty") && path.exists() && !options.has("force") {
        return Err(ToolOutput::fail(
            ExitCode::CantCreat,
            format!(
                "A shadow instance '{name}' already exists.\n  To prevent accidental destruction \
                 of the cluster, the --force flag is required in order to proceed."
            ),
        ));
    }
    let mut message = String::new();
    match command {
        "create-empty" => {
            let mut document = edit::empty().with("epoch", "0");
            if let Some(schema) = options.value("validate-with") {
                document.set("validate-with", schema);
            }
            let schema = document.get("validate-with").unwrap_or_default();
            message = format!("Created new {schema} configuration\n");
            store(&document)?;
        }
        "create" | "reset" => {
            // crmsh resets an existing copy without `--force`, as Pacemaker 2 allows.
            if command == "reset" && !path.exists() && !options.has("force") {
                let code = Some(ExitCode::Usage);
                return Err(ToolOutput { code, ..not_there(name, &path) });
            }
            store(&open_real_cib()?.query().map_err(|error| failed(&error))?)?;
        }
        _ if !path.exists() => return Err(not_there(name, &path)),
        _ => {}
    }
    Ok(message)
}

/// Starts a shell that uses the shadow copy, or prints instructions with `--batch`.
fn enter(options: &Options, command: &'static str, message: String) -> Done {
    let name = options.value(command).unwrap_or_default();
    let out = message + "Setting up shadow instance\n";
    if options.has("batch") {
        let advice = match command {
            "switch" => {
                "To switch to the named shadow instance, paste the following into your shell:\n"
            }
            _ => {
                "A new shadow instance was created.  To begin using it paste the following into your shell:\n"
            }
        };
        let advice = format!("{advice}  CIB_shadow={name} ; export CIB_shadow");
        return Ok(Reply::new(format!("{out}{advice}\n"), vec![with_text("instruction", &advice)]));
    }
    let shell = std::env::var("SHELL").ok().filter(|shell| !shell.is_empty());
    let shell = shell.unwrap_or_else(|| "/bin/sh".to_owned());
    ToolOutput::text(format!("{out}Type Ctrl-D to exit the crm_shadow shell\n")).print();
    let status = Command::new(&shell)
        .env("CIB_shadow", name)
        .env("PS1", format!("shadow[{name}] # "))
        .status();
    match status {
        Ok(_) => Ok(Reply::default()),
        Err(error) => {
            Err(ToolOutput::fail(ExitCode::NoSuch, format!("could not start {shell}: {error}")))
        }
    }
}

fn require_force(options: &Options) -> Result<(), ToolOutput> {
    if options.has("force") {
        return Ok(());
    }
    Err(ToolOutput::fail(
        ExitCode::Usage,
        "The supplied command is considered dangerous.  To prevent accidental destruction of the \
         cluster, the --force flag is required in order to proceed.",
    ))
}

/// Returns a reminder to unset `CIB_shadow` if it still names this shadow copy.
fn unset_reminder(name: &str) -> Reply {
    if std::env::var("CIB_shadow").is_ok_and(|active| active == name) {
        let advice = "Please remember to unset the CIB_shadow variable by pasting the following \
                      into your shell:\n  unset CIB_shadow";
        Reply::new(format!("{advice}\n"), vec![with_text("instruction", advice)])
    } else {
        Reply::default()
    }
}

fn commit(options: &Options) -> Done {
    require_force(options)?;
    let name = validate_name(options.value("commit").unwrap_or_default())?;
    let path = cib_source::shadow_path(name);
    let shadow = cib_source::read(&path).map_err(|_| not_there(name, &path))?;
    let request = if options.has("all") {
        Request::Replace { target: Target::Document, xml: shadow }
    } else {
        let configuration = shadow.child("configuration").cloned().ok_or_else(|| {
            ToolOutput::fail(
                ExitCode::Config,
                format!("shadow instance '{name}' has no configuration"),
            )
        })?;
        Request::Replace { target: Target::Section("configuration".into()), xml: configuration }
    };
    let sent = open_real_cib()?.send(&request);
    sent.map_err(|error| {
        let why = error.chain();
        let text = format!("Could not commit shadow instance '{name}' to the CIB: {why}");
        ToolOutput::fail(error.code(), text)
    })?;
    // The XML output has the reminder only after a deletion.
    Ok(unset_reminder(name).output.into())
}

fn delete(options: &Options) -> Done {
    require_force(options)?;
    let name = validate_name(options.value("delete").unwrap_or_default())?;
    match std::fs::remove_file(cib_source::shadow_path(name)) {
        Ok(()) => Ok(unset_reminder(name)),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(unset_reminder(name)),
        Err(error) => Err(ToolOutput::fail(
            ExitCode::OsErr,
            format!("Could not remove shadow instance '{name}': {error}"),
        )),
    }
}

const USAGE: &str = "\
crm_shadow - perform configuration changes in a sandbox

Sets up an environment in which configuration tools (cibadmin, crm_resource, etc.) work offline
instead of against a live cluster, so that changes can be looked at and tested first.

Usage: crm_shadow <query>|<command> [options]
Options:
 -h, --help                This text
     --output-as=FORMAT    text or xml
 -$, --version             Version information
 -V, --verbose             Accepted

Queries:
 -w, --which               Indicate the active shadow copy
 -p, --display             Display the contents of the active shadow copy
 -E, --edit                Edit the contents of the active shadow copy with your favorite $EDITOR
 -d, --diff                Display the changes in the active shadow copy
 -F, --file                Display the location of the active shadow copy file

Commands:
 -c, --create=NAME         Create the named shadow copy of the active cluster configuration
 -e, --create-empty=NAME   Create the named shadow copy with an empty cluster configuration
 -C, --commit=NAME         Upload the named shadow copy to the cluster (needs --force)
 -D, --delete=NAME         Delete the named shadow copy (needs --force)
 -r, --reset=NAME          Recreate the named shadow copy from the active cluster configuration
 -s, --switch=NAME         Switch to the named shadow copy

Additional Options:
 -f, --force               Force the action to be performed
 -b, --batch               Don't start a new shell
 -a, --all                 With --commit: upload the entire CIB, including status
 -v, --validate-with=NAME  With --create-empty: the schema to follow
";
