//! `pcs property`.

use pcs::metadata::{OptionClass, Parameter};
use pcs::nvset::{PairView, SetView};
use pcs::property::{self, GENERATED};
use pcs::text::quoted;

use crate::context::{Cli, Context, Failure, fail};
use crate::json;

const AREA: &str = "property";

/// Properties that only the cluster sets.
const READ_ONLY: [&str; 5] = GENERATED;

/// Runs `pcs property …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("config", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "config" | "list" | "show" => {
            if command != "config" {
                context.deprecated(&format!(
                    "'pcs property {command}' is now 'pcs property config'; the old spelling still works"
                ));
            }
            config(context, rest)
        }
        "defaults" => defaults(context, rest),
        "describe" => describe(context, rest),
        "get_cluster_properties_definition" => definitions(context, rest),
        _ => Err(Failure::Usage { area: AREA, command: "" }),
    }
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--all", "--defaults", "--output-format"])?;
    let given: Vec<&str> = ["--all", "--defaults", "--output-format"]
        .into_iter()
        .filter(|option| context.has(option))
        .collect();
    if !words.is_empty() && !given.is_empty() {
        return fail(
            "cannot specify properties when using '--all', '--defaults', '--output-format'",
        );
    }
    if given.len() > 1 {
        return fail(format!("Only one of {} can be used", quoted(given)));
    }
    let format = context.output_format(&["cmd", "json", "text"])?;
    if context.has("--defaults") {
        context.deprecated("Option --defaults is deprecated and will be removed. Please use command 'pcs property defaults' instead.");
        return defaults_of(context, words, true);
    }
    let all = context.has("--all");
    let mut sets = property::sets(&context.configuration()?);
    let further: Vec<SetView> = sets.drain(sets.len().min(1)..).collect();
    if !further.is_empty() {
        let further: Vec<&str> = further.iter().map(|set| set.id.as_str()).collect();
        context.remark(&format!(
            "only the first property set is shown; 'pcs cluster cib' also shows {}",
            quoted(further)
        ));
    }
    match format.as_str() {
        "json" => {
            let text = json::line(&serde_json::json!({ "nvsets": sets }));
            context.print(&text);
        }
        "cmd" => print_commands(context, &sets),
        _ if all || !words.is_empty() => {
            let mut options =
                context.without_cib(|env| Ok(env.agents.options(OptionClass::Cluster)))?;
            // Do not show the default of a property that another set defines.
            let elsewhere = |name: &String| {
                further.iter().flat_map(|set| &set.nvpairs).any(|pair| pair.name == *name)
            };
            options.retain(|option| !elsewhere(&option.name));
            let lines = with_defaults(sets.first(), &options, words);
            context.print_lines(&lines);
        }
        _ => context.print_lines(&text(&sets)),
    }
    Ok(())
}

/// Formats the first property set, which is the one that commands modify.
pub(crate) fn text(sets: &[SetView]) -> Vec<String> {
    let Some(set) = sets.first() else { return Vec::new() };
    let options: Vec<String> = set.options.iter().map(|(k, v)| format!(" {k}={v}")).collect();
    let mut lines: Vec<String> = set.nvpairs.iter().map(line).collect();
    lines.sort();
    lines.insert(0, format!("{}{}", heading(&set.id), options.concat()));
    if let Some(rule) = &set.rule {
        lines.extend(crate::text::indent(rule.lines(false)));
    }
    lines
}

/// Formats the properties named in `words`, or all if it is empty. Unset properties show their
/// defaults.
fn with_defaults(set: Option<&SetView>, options: &[Parameter], words: &[String]) -> Vec<String> {
    let pairs = set.map(|set| set.nvpairs.as_slice()).unwrap_or_default();
    let unset = options
        .iter()
        .filter(|option| !pairs.iter().any(|pair| pair.name == option.name))
        .filter_map(|option| Some((&option.name, option.default.as_ref()?)));
    let mut lines: Vec<(&String, String)> = pairs
        .iter()
        .map(|pair| (&pair.name, line(pair)))
        .chain(unset.map(|(name, value)| (name, format!("  {name}={value} (default)"))))
        .filter(|(name, _)| words.is_empty() || words.contains(name))
        .collect();
    lines.sort();
    let heading = heading(set.map(|set| set.id.as_str()).unwrap_or_default());
    std::iter::once(heading).chain(lines.into_iter().map(|(_, line)| line)).collect()
}

fn line(pair: &PairView) -> String {
    format!("  {}", crate::text::shown(&pair.name, &pair.value))
}

/// Returns the heading of a property set.
fn heading(id: &str) -> String {
    format!("Cluster Properties: {id}").trim_end().to_owned()
}

fn print_commands(context: &mut Context, sets: &[SetView]) {
    let mut pairs: Vec<String> = Vec::new();
    if let Some(set) = sets.first() {
        for pair in &set.nvpairs {
            if !GENERATED.contains(&pair.name.as_str()) {
                pairs.push(crate::text::word(&pair.name, &pair.value));
            }
        }
    }
    if !pairs.is_empty() {
        context.print(&format!("pcs property set --force -- \\\n  {}", pairs.join(" \\\n  ")));
    }
}

fn defaults(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--full"])?;
    let full = context.has("--full");
    if full && !words.is_empty() {
        return fail("cannot specify properties when using '--full'");
    }
    defaults_of(context, words, full)
}

fn defaults_of(context: &mut Context, words: &[String], all: bool) -> Cli {
    let mut options = context.without_cib(|env| Ok(env.agents.options(OptionClass::Cluster)))?;
    options.sort_by(|a, b| a.name.cmp(&b.name));
    let unknown: Vec<&String> =
        words.iter().filter(|w| !options.iter().any(|p| p.name == **w)).collect();
    if !unknown.is_empty() {
        return fail(format!(
            "No default value for {}",
            crate::agent_text::named_properties(&unknown)
        ));
    }
    for parameter in options {
        let wanted = if words.is_empty() {
            all || !parameter.advanced
        } else {
            words.contains(&parameter.name)
        };
        if let (true, Some(default)) = (wanted, &parameter.default) {
            context.print(&format!("{}={default}", parameter.name));
        }
    }
    Ok(())
}

fn describe(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--full", "--output-format"])?;
    let format = context.output_format(&["json", "text"])?;
    if format == "json" && !words.is_empty() {
        return fail("property filtering is not supported with --output-format=json");
    }
    let full = context.has("--full");
    if full && !words.is_empty() {
        return fail("cannot specify properties when using '--full'");
    }
    let mut options = context.without_cib(|env| Ok(env.agents.options(OptionClass::Cluster)))?;
    if format == "json" {
        let metadata: Vec<_> = options.iter().map(pcs::agent_view::ParameterView::new).collect();
        let all = serde_json::json!({
            "properties_metadata": metadata,
            "readonly_properties": READ_ONLY,
        });
        context.print(&json::line(&all));
        return Ok(());
    }
    options.sort_by(|a, b| a.name.cmp(&b.name));
    if !full && words.is_empty() {
        options.retain(|option| !GENERATED.contains(&option.name.as_str()));
    }
    let lines = crate::agent_text::properties(&options, words, full)?;
    context.print_lines(&lines);
    Ok(())
}

/// The display names of properties in the pcs web interface.
const READABLE_NAMES: [(&str, &str); 13] = [
    ("batch-limit", "Batch Limit"),
    ("cluster-delay", "Cluster Delay"),
    ("enable-acl", "Enable ACLs"),
    ("no-quorum-policy", "No Quorum Policy"),
    ("pe-error-series-max", "PE Error Storage"),
    ("pe-input-series-max", "PE Input Storage"),
    ("pe-warn-series-max", "PE Warning Storage"),
    ("start-failure-is-fatal", "Start Failure is Fatal"),
    ("stonith-action", "Stonith Action"),
    ("stonith-enabled", "Stonith Enabled"),
    ("stop-orphan-actions", "Stop Orphan Actions"),
    ("stop-orphan-resources", "Stop Orphan Resources"),
    ("symmetric-cluster", "Symmetric"),
];

/// Prints the property definitions as JSON for the web interface.
fn definitions(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: AREA, command: "" });
    }
    let options = context.without_cib(|env| Ok(env.agents.options(OptionClass::Cluster)))?;
    let mut all = serde_json::Map::new();
    for option in options {
        let readable = READABLE_NAMES.iter().find(|(name, _)| *name == option.name);
        let mut definition = serde_json::json!({
            "name": option.name,
            "shortdesc": option.shortdesc,
            "longdesc": option.longdesc,
            "type": option.kind,
            "default": option.default.as_deref().unwrap_or_default(),
            "advanced": option.advanced,
            "readable_name": readable.map_or(option.name.as_str(), |(_, readable)| readable),
            "source": "cluster-options",
        });
        if !option.choices.is_empty() {
            definition["enum"] = option.choices.into();
        }
        all.insert(option.name, definition);
    }
    context.print(&json::line(&all));
    Ok(())
}
