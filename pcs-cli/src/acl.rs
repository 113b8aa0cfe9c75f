//! `pcs acl config`.

use pcs::acl::{self, AclView};

use crate::context::{Cli, Context, Failure};
use crate::json;
use crate::text::{quote, word};

fn usage(command: &'static str) -> Failure {
    Failure::Usage { area: "acl", command }
}

/// Runs `pcs acl …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("config", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "config" => config(context, rest),
        "show" => {
            context
                .deprecated("'pcs acl show' is now 'pcs acl config'; the old spelling still works");
            config(context, rest)
        }
        "role" => Err(usage("role")),
        "user" | "target" => Err(usage("user")),
        "group" => Err(usage("group")),
        "permission" => Err(usage("permission")),
        _ => Err(usage("")),
    }
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--output-format"])?;
    if !words.is_empty() {
        return Err(usage(""));
    }
    let format = context.output_format(&["cmd", "json", "text"])?;
    let view = acl::view(&context.configuration()?);
    match format.as_str() {
        "json" => context.print(&json::pretty(&view)),
        "cmd" => context.print_lines(&commands(&view)),
        _ => context.print_lines(&text(&view)),
    }
    Ok(())
}

fn text(view: &AclView) -> Vec<String> {
    let enabled = "ACLs are enabled";
    let disabled = "ACLs are disabled, run 'pcs acl enable' to enable";
    let mut lines = vec![if view.enabled { enabled } else { disabled }.to_owned(), String::new()];
    for (title, holders) in [("User", &view.users), ("Group", &view.groups)] {
        for holder in holders {
            lines.push(format!("{title}: {}", holder.id));
            lines.push(format!("  Roles: {}", holder.roles.join(" ")).trim_end().to_owned());
        }
    }
    for role in &view.roles {
        lines.push(format!("Role: {}", role.id));
        if let Some(description) = &role.description {
            lines.push(format!("  Description: {description}"));
        }
        for p in &role.permissions {
            lines.push(format!("  Permission: {} {} {} ({})", p.kind, p.scope, p.target, p.id));
        }
    }
    lines
}

/// Returns the commands that recreate the ACLs. Permissions by object type are omitted, because no
/// command can create them.
fn commands(view: &AclView) -> Vec<String> {
    let mut commands = Vec::new();
    for role in &view.roles {
        let mut words = vec![format!("pcs -- acl role create {}", quote(&role.id))];
        words.extend(role.description.as_ref().map(|text| word("description", text)));
        let typed = role.permissions.iter().filter(|p| p.scope != "object-type");
        words.extend(typed.map(|p| format!("{} {} {}", p.kind, p.scope, quote(&p.target))));
        commands.push(words.join(" \\\n  "));
    }
    for (kind, holders) in [("user", &view.users), ("group", &view.groups)] {
        for holder in holders {
            let words = [&holder.id].into_iter().chain(&holder.roles).map(|word| quote(word));
            let words: Vec<String> = words.collect();
            commands.push(format!("pcs -- acl {kind} create {}", words.join(" ")));
        }
    }
    if view.enabled {
        commands.push("pcs acl enable".to_owned());
    }
    commands
        .iter()
        .enumerate()
        .map(
            |(n, command)| {
                if n + 1 < commands.len() { format!("{command};") } else { command.clone() }
            },
        )
        .collect()
}
