//! `pcs resource clone`, `promotable` and `unclone`.

use pcs::resource::clone;

use crate::context::{Cli, Context, Failure};
use crate::words::{self, Sections};

/// Runs `pcs resource clone|promotable ID [CLONE-ID] …`.
pub(crate) fn clone(context: &mut Context, words: &[String], promotable: bool) -> Cli {
    context.supports(&["--wait", "--force", "-f"])?;
    let command = if promotable { "promotable" } else { "clone" };
    let [id, rest @ ..] = words else {
        return Err(Failure::Usage { area: "resource", command });
    };
    super::kind::require_kind(context, std::slice::from_ref(id), false, "")?;
    let sections = Sections::split(rest, &["meta"]);
    let (clone_id, options) = match sections.first.split_first() {
        Some((first, options)) if !first.contains('=') => (Some(first.clone()), options),
        _ => (None, sections.first.as_slice()),
    };
    let cib = context.configuration()?;
    let is_free = pcs::resource::find(&cib, id).is_some_and(|element| {
        matches!(element.name(), "primitive" | "group")
            && !pcs::resource::parent(&cib, id).is_some_and(pcs::resource::is_clone)
    });
    // Warn about a missing `meta` keyword only if the resource can be cloned. Otherwise an error
    // follows anyway.
    if !options.is_empty() && is_free {
        context.deprecated("configuring meta attributes without specifying the 'meta' keyword is deprecated and will be removed in a future release");
    }
    let mut meta = words::pairs(options)?;
    meta.extend(words::pairs(&sections.flat("meta"))?);
    let wait = context.wait()?;
    let force = context.force();
    context.change(|env| clone::clone(env, id, clone_id.as_deref(), &meta, promotable, force))?;
    context.wait_and_locate(wait, id)
}

/// Runs `pcs resource unclone ID`.
pub(crate) fn unclone(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--wait", "-f"])?;
    let [id] = words else {
        return Err(Failure::Usage { area: "resource", command: "unclone" });
    };
    let wait = context.wait()?;
    context.change(|env| clone::unclone(env, id))?;
    context.wait_and_locate(wait, id)
}
