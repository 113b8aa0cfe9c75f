//! `pcs resource relocate`: moves resources to the nodes that they would prefer without stickiness.

use pcs::resource::relocate::{self, Preference};

use crate::context::{Cli, Context, Failure};
use crate::json;
use admin::plan::DryRun;

/// Runs `pcs resource relocate show | dry-run`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("", words), |(word, rest)| (word.as_str(), rest));
    match (command, rest) {
        ("show", _) => {
            context.supports(&["--output-format"])?;
            if rest.is_empty() { show(context) } else { usage("relocate show") }
        }
        ("dry-run", resources) if context.has("-f") => {
            context.supports(&["-f"])?;
            print_moves(context, resources)
        }
        ("dry-run", resources) => {
            context.supports(&["--output-format"])?;
            if !context.is_plan() {
                context.session.replace_dry_run(Some(DryRun::default()));
            }
            let relocate = action::ResourceRelocate { resources: resources.to_vec() }.into();
            context.call(|session| session.perform(&relocate, &Default::default())).map(drop)
        }
        _ => usage("relocate"),
    }
}

fn usage(command: &'static str) -> Cli {
    Err(Failure::Usage { area: "resource", command })
}

fn show(context: &mut Context) -> Cli {
    let format = context.output_format(&["json", "text"])?;
    let all = context.call(|session| session.preferences(&[]))?;
    if format == "json" {
        context.print(&json::pretty(&serde_json::json!({ "resources": all })));
        return Ok(());
    }
    for preference in all {
        context.print(&line(&preference));
    }
    Ok(())
}

fn line(preference: &Preference) -> String {
    let what = if preference.promoted {
        format!("{} (promoted)", preference.resource)
    } else {
        preference.resource.clone()
    };
    let current = match preference.current.as_slice() {
        [] => "not running".to_owned(),
        nodes => nodes.join(", "),
    };
    match &preference.optimal {
        Some(optimal) if preference.needs_move() => {
            format!("{what}: {current}, optimal node: {optimal}")
        }
        Some(_) => format!("{what}: {current}, which is optimal"),
        None => format!("{what}: {current}, no node can run it"),
    }
}

/// Prints the constraints that a relocation would create and remove, for `dry-run` with `-f`.
fn print_moves(context: &mut Context, resources: &[String]) -> Cli {
    let wanted = context.call(|session| session.preferences(resources))?;
    let moving: Vec<Preference> = wanted.into_iter().filter(Preference::needs_move).collect();
    if moving.is_empty() {
        return Ok(());
    }
    for preference in &moving {
        let node = preference.optimal.as_deref().unwrap_or_default();
        let resource = &preference.resource;
        context
            .progress(&format!("Creating location constraint: {resource} prefers {node}=INFINITY"));
    }
    context.progress("\nWaiting for resources to move...\n");
    for preference in &moving {
        context.progress(&format!("Removing constraint {}", relocate::constraint_id(preference)));
    }
    Ok(())
}
