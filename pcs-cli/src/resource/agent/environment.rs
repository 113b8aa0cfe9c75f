//! Prints the environment variables of a resource agent.

use crate::context::Context;

/// Prints environment variables, one per line, with secrets masked.
pub(super) fn print_environment<'a>(
    context: &mut Context,
    environment: impl IntoIterator<Item = (&'a String, &'a String)>,
) {
    context.print("  environment:");
    for (name, value) in environment {
        let parameter = name.strip_prefix("OCF_RESKEY_").unwrap_or(name);
        let value = model::secret::mask(parameter, value, false);
        context.print(&format!("    {name}={value}"));
    }
}
