//! `pcs stonith history`.

use crate::context::{Cli, Context, Failure};

/// Prints the fencing history.
pub(super) fn history(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--output-format"])?;
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let node = match words.as_slice() {
        [] | ["show" | "update"] => None,
        ["show", node] => Some(*node),
        _ => return Err(Failure::Usage { area: "stonith", command: "history " }),
    };
    let all = context.call(|session| session.fencing_history(node))?;
    if context.as_json(|| &all)? {
        return Ok(());
    }
    if all.is_empty() {
        let whose = node.map(|name| format!(" of {name}")).unwrap_or_default();
        context.print(&format!("No fencing{whose} is remembered"));
        return Ok(());
    }
    context.print_lines(&admin::fencing::history_lines(&all));
    Ok(())
}
