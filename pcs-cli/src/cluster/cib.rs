//! The `pcs cluster` commands that work on the CIB: `cib`, `cib-push`, `verify`, `edit` and
//! `status`.

use std::path::Path;
use std::process::Command;

use cib::Element;
use cib::versions::Version;

use crate::context::{Cli, Context, Failure, fail, print_error};
use client::cib_source::{self, SourceError};
use client::replace::rewrite;

const AREA: &str = "cluster";

/// Sections that can be named with `scope=`.
const SCOPES: [&str; 11] = [
    "acls",
    "alerts",
    "configuration",
    "constraints",
    "crm_config",
    "fencing-topology",
    "nodes",
    "op_defaults",
    "resources",
    "rsc_defaults",
    "tags",
];

/// Runs the `pcs cluster` commands that need no other node.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "cib" => cib(context, rest),
        "cib-push" => push(context, rest),
        "cib-upgrade" => upgrade(context, rest),
        "edit" => edit(context, rest),
        "verify" => verify(context, rest),
        "status" => {
            context.supports(&["-f", "--request-timeout"])?;
            crate::status::cluster_status(context)
        }
        _ => Err(Failure::Usage { area: AREA, command: "" }),
    }
}

/// Parses `[FILE] [scope=SECTION] [diff-against=FILE]` and returns the three values in that order.
fn options(
    words: &[String],
    command: &'static str,
) -> Cli<(Option<String>, Option<String>, Option<String>)> {
    let (mut file, mut scope, mut against) = (None, None, None);
    for word in words {
        match word.split_once('=') {
            Some(("scope", value)) => {
                if !SCOPES.contains(&value) {
                    return fail(format!("invalid CIB scope '{value}'"));
                }
                scope = Some(value.to_owned());
            }
            Some(("diff-against", value)) => against = Some(value.to_owned()),
            None if file.is_none() => file = Some(word.clone()),
            _ => return Err(Failure::Usage { area: AREA, command }),
        }
    }
    Ok((file, scope, against))
}

fn section<'a>(cib: &'a Element, scope: Option<&str>) -> Cli<&'a Element> {
    let found = match scope {
        None => Some(cib),
        Some("configuration") => cib.child("configuration"),
        Some(name) => cib.at(&["configuration", name]),
    };
    found.map_or_else(
        || {
            let scope = scope.unwrap_or_default();
            fail(format!("unable to get cib, scope '{scope}' not present in cib"))
        },
        Ok,
    )
}

fn cib(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--config", "-f"])?;
    if context.has("--config") && words.iter().any(|word| word.starts_with("scope=")) {
        return Err(Failure::Usage { area: AREA, command: "cib" });
    }
    let (file, scope, _) = options(words, "cib")?;
    if context.is_plan() {
        return fail("this command changes nothing, so there is no plan to show");
    }
    let scope = if context.has("--config") { Some("configuration".to_owned()) } else { scope };
    let document = context.cib()?;
    let text = section(&document, scope.as_deref())?.to_xml();
    match file {
        None => {
            context.stdout.push_str(&text);
            Ok(())
        }
        Some(file) => rewrite(Path::new(&file), text.as_bytes())
            .or_else(|error| fail(format!("Unable to write to file '{file}', {}", why(&error)))),
    }
}

/// Returns an I/O error's message without the `(os error N)` suffix.
fn why(error: &std::io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}

fn read(file: &str) -> Cli<Element> {
    cib_source::read(Path::new(file)).or_else(|error| {
        let why = match &error {
            SourceError::File { source, .. } => {
                let number = source.raw_os_error().unwrap_or_default();
                format!("[Errno {number}] {}: '{file}'", crate::context::reason(source))
            }
            _ => error.chain(),
        };
        fail(format!("unable to parse new cib: {why}"))
    })
}

fn push(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--config", "--wait", "-f"])?;
    let typed = options(words, "cib-push");
    if matches!(typed, Ok((_, Some(_), Some(_)))) {
        return Err(Failure::Usage { area: AREA, command: "cib-push" });
    }
    let wait = context.wait_on_cluster()?;
    let (file, scope, against) = typed?;
    let Some(file) = file else {
        return Err(Failure::Usage { area: AREA, command: "cib-push" });
    };
    let config = context.has("--config");
    match (&scope, &against) {
        (Some(_), None) if config => return fail("Cannot use both scope and --config"),
        (None, Some(_)) if config => return fail("Cannot use both scope and diff-against"),
        _ => {}
    }
    let scope = if config { Some("configuration".to_owned()) } else { scope };
    let new = read(&file)?;
    let before = context.cib()?;
    let after = match (&against, &scope) {
        (Some(old), _) => {
            let old = read(old)?;
            if old == new {
                print_error("The new CIB is the same as the original CIB, nothing to push.");
                return Ok(());
            }
            let patch = cib::patch::diff_unversioned(&old, &new);
            cib::patch::apply(&before, &patch)
                .or_else(|error| fail(format!("unable to push cib: {error}")))?
        }
        (None, Some(scope)) => with_scope(&before, new, scope)?,
        (None, None) => with_configuration(context, &before, &new, &file)?,
    };
    context.push(&before, &after)?;
    context.progress("CIB updated");
    context.wait_until_done(wait)
}

/// Returns `before` with the section `scope` of `new`.
fn with_scope(before: &Element, new: Element, scope: &str) -> Cli<Element> {
    let part = if new.name() == scope {
        Some(new)
    } else {
        new.descendants().find(|e| e.name() == scope).cloned()
    };
    let Some(part) = part else {
        return fail(format!("unable to push cib, scope '{scope}' not present in new cib"));
    };
    let mut after = before.clone();
    let configuration = after.child_or_insert("configuration");
    if scope == "configuration" {
        *configuration = part;
    } else {
        *configuration.child_or_insert(scope) = part;
    }
    Ok(after)
}

/// Returns `before` with the configuration of `new`, unless `new` is older.
fn with_configuration(
    context: &mut Context,
    before: &Element,
    new: &Element,
    file: &str,
) -> Cli<Element> {
    if new.name() != "cib" {
        return fail(format!("unable to push cib: '{file}' begins with <{}>", new.name()));
    }
    let (now, given) = (Version::of(before), Version::of(new));
    let is_older = (given.admin_epoch, given.epoch) < (now.admin_epoch, now.epoch);
    if is_older {
        context.remark(&format!(
            "'{file}' is of version {}.{}, and the configuration is of {}.{} now; push only your change with 'pcs cluster cib-push {file} diff-against=<the file before your change>'",
            given.admin_epoch, given.epoch, now.admin_epoch, now.epoch
        ));
        return fail(
            "Unable to push to the CIB because pushed configuration is older than existing one. If you are sure you want to push this configuration, try to use --config to replace only configuration part instead of whole CIB. Otherwise get current configuration by running command 'pcs cluster cib' and update that.",
        );
    }
    let mut after = before.clone();
    // Only the configuration section is replaced, because the cluster owns the rest.
    match new.child("configuration") {
        Some(configuration) => {
            *after.child_or_insert("configuration") = configuration.clone();
        }
        None => return fail(format!("unable to push cib: '{file}' has no configuration")),
    }
    Ok(after)
}

fn upgrade(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "cib-upgrade" });
    }
    let before = context.cib()?;
    let after = cib::edit::apply(&before, &cib::edit::Request::Upgrade)
        .or_else(|error| fail(format!("unable to upgrade cluster: {error}")))?;
    context.push(&before, &after)?;
    context.progress("Cluster CIB has been upgraded to latest version");
    Ok(())
}

fn edit(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--config", "-f"])?;
    let (_, scope, _) = options(words, "edit")?;
    let Some(editor) = std::env::var_os("EDITOR").filter(|editor| !editor.is_empty()) else {
        return fail("$EDITOR environment variable is not set");
    };
    let scope = if context.has("--config") { Some("configuration".to_owned()) } else { scope };
    let document = context.cib()?;
    let part = section(&document, scope.as_deref())?;
    let mut salt = [0; 8];
    admin::hosts::fill_random(&mut salt)?;
    let path = std::env::temp_dir().join(format!("cib-{:016x}.xml", u64::from_ne_bytes(salt)));
    let text = part.to_xml();
    let failed = |error: std::io::Error| Failure::Text(format!("unable to edit: {error}"));
    if let Err(error) = write_new(&path, &text) {
        let _left = std::fs::remove_file(&path);
        return Err(failed(error));
    }
    // Run the editor through a shell, because `EDITOR` may include arguments, as in `vim -n`.
    let line = format!("{} \"$1\"", editor.to_string_lossy());
    let status = Command::new("sh").args(["-c", &line, "sh"]).arg(&path).status();
    let edited = std::fs::read_to_string(&path).map_err(failed);
    let is_changed = edited.as_ref().is_ok_and(|edited| *edited != text);
    let done = match (status.map_err(failed), edited) {
        (Err(error), _) | (_, Err(error)) => Err(error),
        (Ok(status), _) if !status.success() => {
            fail("the editor exited with an error, nothing was changed")
        }
        (_, Ok(edited)) if is_changed => put_edited(context, &document, scope.as_deref(), &edited),
        _ => {
            print_error("CIB not updated, no changes detected");
            Ok(())
        }
    };
    if done.is_err() && is_changed {
        // Keep the edited file after an error, so that a typo does not cost the user all edits.
        print_error(&format!("Your edits are saved in {}", path.display()));
    } else {
        // Ignore a failure to remove the temporary file, which is harmless.
        let _left = std::fs::remove_file(&path);
    }
    done
}

fn put_edited(context: &mut Context, document: &Element, scope: Option<&str>, edited: &str) -> Cli {
    let new = cib::parse(edited)
        .or_else(|error| fail(format!("invalid XML, nothing was changed: {error}")))?;
    let mut after = document.clone();
    match scope {
        None => after = new,
        Some("configuration") => *after.child_or_insert("configuration") = new,
        Some(name) => {
            *after.child_or_insert("configuration").child_or_insert(name) = new;
        }
    }
    context.push(document, &after)?;
    context.progress("CIB updated");
    Ok(())
}

/// Creates a file that only its owner can read, because it may contain passwords. Fails if the path
/// already exists.
fn write_new(path: &Path, text: &str) -> std::io::Result<()> {
    use std::io::Write as _;
    use std::os::unix::fs::OpenOptionsExt as _;
    let mut file =
        std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(text.as_bytes())
}

fn verify(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--full", "-f"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "verify" });
    }
    let document = context.configuration()?;
    let mut problems: Vec<String> =
        cib::validate::errors(&document).iter().map(cib::validate::Finding::what).collect();
    if problems.is_empty() {
        problems = pcs::verify::problems(&document);
    }
    if problems.is_empty() {
        return context.read(pcs::stonith::level::verify);
    }
    if context.has("--full") {
        print_error(&format!("Error: invalid cib:\n{}\n", problems.join("\n")));
    } else {
        print_error("Error: invalid cib:\n\n\nUse --full for more details.");
    }
    print_error("Error: Errors have occurred, therefore pcs is unable to continue");
    Err(Failure::Reported)
}
