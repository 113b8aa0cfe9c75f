//! Checks that a command for resources is not given fence devices, and vice versa.

use cib::Element;
use pcs::resource;

use crate::context::{Cli, Context, fail};

/// Returns the ids that name fence devices if `stonith` is set, otherwise the ids that name other
/// resources.
fn ids_of_kind(cib: &Element, ids: &[String], stonith: bool) -> Vec<String> {
    ids.iter()
        .filter(|id| resource::find(cib, id).is_some_and(|e| resource::is_stonith(e) == stonith))
        .cloned()
        .collect()
}

/// Replaces each tag in `ids` with the ids that it refers to.
fn expand_tags(cib: &Element, ids: &[String]) -> Vec<String> {
    let tags = cib.at(&["configuration", "tags"]);
    let tagged = |id: &String| tags?.children().find(|tag| tag.id() == Some(id));
    let mut all = Vec::new();
    for id in ids {
        match tagged(id) {
            Some(tag) => all.extend(tag.children().filter_map(Element::id).map(str::to_owned)),
            None => all.push(id.clone()),
        }
    }
    all
}

/// Rejects resources in a command for fence devices, and vice versa. Tags are expanded first.
pub(crate) fn require_kind(
    context: &mut Context,
    ids: &[String],
    stonith: bool,
    instead: &str,
) -> Cli {
    let cib = context.configuration()?;
    let wrong = ids_of_kind(&cib, &expand_tags(&cib, ids), !stonith);
    if wrong.is_empty() {
        return Ok(());
    }
    let (what, area) =
        if stonith { ("resources", "resource") } else { ("stonith resources", "stonith") };
    let hint = if instead.is_empty() {
        String::new()
    } else {
        format!(" Please use 'pcs {area} {instead}' instead.")
    };
    fail(format!("This command does not accept {what}.{hint}"))
}
