//! Checks that a command for resources is not given fence devices, and vice versa.

use admin::resource::Kind;

use crate::context::{Cli, Context, fail};

/// Rejects resources in a command for fence devices, and vice versa. Tags are expanded first.
pub(crate) fn require_kind(
    context: &mut Context,
    ids: &[String],
    stonith: bool,
    instead: &str,
) -> Cli {
    let cib = context.configuration()?;
    let kind = if stonith { Kind::FenceDevice } else { Kind::Resource };
    if kind.fits(&cib, ids) {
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
