//! The `pcs cluster uidgid` commands, which grant cluster access to users and groups besides root
//! and `haclient`.
//!
//! Each entry is one file, which the node daemon reads at startup.

use std::fs;
use std::path::{Path, PathBuf};

use serde::Serialize;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use crate::json;
use client::replace::replace;

fn usage<T>() -> Cli<T> {
    Err(Failure::Usage { area: "cluster", command: "uidgid" })
}

/// A uidgid entry: a user, a group or both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct UidGid {
    uid: String,
    gid: String,
}

impl UidGid {
    /// Parses `[uid=…] [gid=…]`.
    fn parse(words: &[String]) -> Cli<Self> {
        let mut admitted = Self::default();
        for word in words {
            match word.split_once('=') {
                Some(("uid", value)) => value.clone_into(&mut admitted.uid),
                Some(("gid", value)) => value.clone_into(&mut admitted.gid),
                Some((key, _)) => {
                    return fail(format!("{key} is not a valid key, you must use uid or gid"));
                }
                None => return fail(format!("missing value of '{word}' option")),
            }
        }
        let good = |name: &str| {
            name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '$'))
        };
        for name in [&admitted.uid, &admitted.gid] {
            if !good(name) {
                return fail(format!("'{name}' is not a valid name or ID of a user or group"));
            }
        }
        if admitted == Self::default() {
            return fail("you must set either uid or gid");
        }
        Ok(admitted)
    }

    fn read(path: &Path) -> Option<Self> {
        let text = fs::read_to_string(path).ok()?;
        let (uid, gid) = corosync_conf::parse_uidgid(&text);
        Some(Self { uid, gid }).filter(|admitted| *admitted != Self::default())
    }

    fn text(&self) -> String {
        format!("uidgid {{\n  uid: {}\n  gid: {}\n}}\n", self.uid, self.gid)
    }
}

fn directory() -> PathBuf {
    hosts::paths().uidgid_dir()
}

fn all() -> Vec<(PathBuf, UidGid)> {
    let entries = fs::read_dir(directory()).into_iter().flatten().flatten();
    let mut all: Vec<(PathBuf, UidGid)> =
        entries.filter_map(|entry| Some((entry.path(), UidGid::read(&entry.path())?))).collect();
    all.sort_by(|a, b| a.0.cmp(&b.0));
    all
}

/// Runs `pcs cluster uidgid [add | delete …]`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        None => list(context),
        Some(("add", rest)) if !rest.is_empty() => add(context, rest),
        Some(("delete" | "remove", rest)) if !rest.is_empty() => remove(context, rest),
        Some(("rm", _)) => fail(
            "This command has been replaced with 'pcs cluster uidgid delete', 'pcs cluster uidgid remove'. See 'man pcs' -> Changes in pcs-0.11.",
        ),
        _ => usage(),
    }
}

fn list(context: &mut Context) -> Cli {
    context.supports(&["--output-format"])?;
    let format = context.output_format(&["json", "text"])?;
    let all: Vec<UidGid> = all().into_iter().map(|(_, admitted)| admitted).collect();
    if format == "json" {
        context.print(&json::pretty(&serde_json::json!({ "uidgids": all })));
        return Ok(());
    }
    if all.is_empty() {
        context.print("No uidgids configured");
    }
    for UidGid { uid, gid } in all {
        context.print(&format!("UID/GID: uid={uid} gid={gid}"));
    }
    Ok(())
}

fn add(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    let new = UidGid::parse(words)?;
    let UidGid { uid, gid } = &new;
    if all().iter().any(|(_, admitted)| *admitted == new) {
        return fail(format!("uidgid file with uid={uid} and gid={gid} already exists"));
    }
    let path = directory().join(format!("pcs-uidgid-{uid}-{gid}"));
    let written =
        fs::create_dir_all(directory()).and_then(|()| replace(&path, new.text().as_bytes()));
    written.or_else(|error| fail(format!("Unable to write '{}': {error}", path.display())))?;
    context.remark("the access takes effect when the cluster is next started on this host");
    Ok(())
}

fn remove(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    let wanted = UidGid::parse(words)?;
    let found: Vec<PathBuf> = all()
        .into_iter()
        .filter(|(_, admitted)| *admitted == wanted)
        .map(|(path, _)| path)
        .collect();
    if found.is_empty() {
        let UidGid { uid, gid } = wanted;
        return fail(format!("no uidgid files with uid={uid} and gid={gid} found"));
    }
    for path in found {
        fs::remove_file(&path)
            .or_else(|error| fail(format!("Unable to remove '{}': {error}", path.display())))?;
    }
    Ok(())
}
