//! Warns of resources that use a node's own IP address.

use admin::progress::ConfigWarning;

use crate::context::{Cli, Context};
use crate::words::Pairs;

/// Warns if `parameters` give an IP address resource the address of a node.
pub(crate) fn warn_if_node_address(context: &mut Context, id: &str, parameters: &Pairs) -> Cli {
    // Return early without an `ip` parameter, so that most resources avoid a second read of the
    // configuration.
    if pcs::nvset::get(parameters, "ip").is_none() {
        return Ok(());
    }
    let cib = context.configuration()?;
    let paths = &context.session.host().paths;
    if let Some(warning) = ConfigWarning::node_address(paths, &cib, id, parameters) {
        context.warn(&warning.to_string());
    }
    Ok(())
}
