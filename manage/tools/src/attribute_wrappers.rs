//! `crm_master`, `crm_standby` and `crm_failcount`: specialized front ends for node attributes.

use cib::Element;
use model::ExitCode;
use wire::tools::action::{Kind, Target};

use client::cib_source::CibSource;
use client::live::Live;

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};
use super::resource_call::{find, operation_failed};
use super::{attrd_updater, crm_attribute};

/// Runs `crm_master`.
pub(crate) fn run_master(arguments: &[String]) -> ExitCode {
    master(arguments).unwrap_or_else(|answer| answer).print()
}

/// Runs `crm_standby`.
pub(crate) fn run_standby(arguments: &[String]) -> ExitCode {
    standby(arguments).unwrap_or_else(|answer| answer).print()
}

/// Runs `crm_failcount`.
pub(crate) fn run_failcount(arguments: &[String]) -> ExitCode {
    failcount(arguments).unwrap_or_else(|answer| answer).print()
}

const MASTER: [Spec; 14] = [
    ('?', "help", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    ('G', "query", Takes::Nothing),
    ('D', "delete", Takes::Nothing),
    ('v', "update", Takes::Value),
    ('l', "lifetime", Takes::Value),
    ('N', "node", Takes::Value),
    ('U', "node", Takes::Value),
    ('r', "resource", Takes::Value),
    ('d', "default", Takes::Value),
    ('i', "id", Takes::Value),
];

const MASTER_USAGE: &str = "\
crm_master - query, set or delete the promotion score of a resource on a node
Usage: crm_master <command> [options]

Commands:
 -G, --query            Query the score
 -v, --update=VALUE     Set the score
 -D, --delete           Delete the score

Options:
 -r, --resource=NAME    The resource (or that of OCF_RESOURCE_INSTANCE)
 -N, --node=NODE        The node (or this one)
 -l, --lifetime=VALUE   reboot or forever (usual; agents want reboot)
 -d, --default=VALUE    Show this where there is none
 -q, --quiet            Show the value only

`crm_attribute --promotion` does the same, and means reboot where nothing is said.
";

/// Parses the options of `crm_master` or `crm_standby`, which exit with 1 after a usage error.
fn wrapper_options(
    tool: &str,
    arguments: &[String],
    specs: &[Spec],
    usage: &str,
) -> Result<Options, ToolOutput> {
    frame::options(tool, arguments, specs, usage).map_err(|output| {
        let is_usage_error = output.code == Some(ExitCode::Usage);
        if is_usage_error { ToolOutput { code: Some(ExitCode::Error), ..output } } else { output }
    })
}

/// Returns the given options as arguments for `crm_attribute`.
fn forwarded_options(options: &Options, names: &[&'static str]) -> Vec<String> {
    names
        .iter()
        .filter(|name| options.has(name))
        .map(|name| match options.value(name) {
            Some(value) => format!("--{name}={value}"),
            None => format!("--{name}"),
        })
        .collect()
}

fn master(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = wrapper_options("crm_master", arguments, &MASTER, MASTER_USAGE)?;
    let given = options.value("resource").map(str::to_owned);
    let resource = given.or_else(|| std::env::var("OCF_RESOURCE_INSTANCE").ok());
    let Some(resource) = resource.filter(|resource| !resource.is_empty()) else {
        return Err(ToolOutput {
            err: format!("error: No resource specified\n\n{MASTER_USAGE}"),
            code: Some(ExitCode::Error),
            ..ToolOutput::default()
        });
    };
    let names = ["query", "delete", "update", "lifetime", "node", "default", "id", "quiet"];
    let mut words = vec![format!("--promotion={resource}")];
    words.extend(forwarded_options(&options, &names));
    // Scripts expect `crm_master` to default to `forever`, but `crm_attribute --promotion` defaults
    // to `reboot`.
    if !options.has("lifetime") {
        words.push("--lifetime=forever".to_owned());
    }
    crm_attribute::answer(&words)
}

const STANDBY: [Spec; 12] = [
    ('?', "help", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    ('G', "query", Takes::Nothing),
    ('v', "update", Takes::Value),
    ('D', "delete", Takes::Nothing),
    ('N', "node", Takes::Value),
    ('U', "node", Takes::Value),
    ('l', "lifetime", Takes::Value),
    ('i', "id", Takes::Value),
];

const STANDBY_USAGE: &str = "\
crm_standby - query, switch on or off standby of a node, which then runs no resources
Usage: crm_standby <command> [options]

Commands (without one: query):
 -G, --query            Query whether the node is in standby (on/off)
 -v, --update=VALUE     Switch standby on or off
 -D, --delete           Forget what was said

Options:
 -N, --node=NODE        The node (or this one)
 -l, --lifetime=VALUE   reboot or forever (usual)
 -i, --id=VALUE         XML id of the attribute
 -q, --quiet            Show the value only
";

fn standby(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = wrapper_options("crm_standby", arguments, &STANDBY, STANDBY_USAGE)?;
    let mut words = vec!["--name=standby".to_owned()];
    words.extend(forwarded_options(&options, &["node", "id", "quiet"]));
    let with = |lifetime: &str, more: &[String]| {
        let mut all = words.clone();
        all.push(format!("--lifetime={lifetime}"));
        all.extend_from_slice(more);
        crm_attribute::answer(&all)
    };
    let lifetime = options.value("lifetime");
    match options.last_of(&["query", "update", "delete"]) {
        Some("update") => {
            let value = forwarded_options(&options, &["update"]);
            with(lifetime.unwrap_or("forever"), &value)
        }
        Some("query") | None => {
            let query = "--query".to_owned();
            let usual = [query.clone(), "--default=off".to_owned()];
            match lifetime {
                Some(lifetime) => with(lifetime, &usual),
                None => match with("forever", &[query]) {
                    Err(none) if none.code == Some(ExitCode::NoSuch) => with("reboot", &usual),
                    answer => answer,
                },
            }
        }
        Some(_) => {
            let delete = ["--delete".to_owned()];
            match lifetime {
                Some(lifetime) => with(lifetime, &delete),
                None => {
                    let mut answer = with("forever", &delete)?;
                    answer.out.push_str(&with("reboot", &delete)?.out);
                    Ok(answer)
                }
            }
        }
    }
}

fn usage(error: &str, text: &str) -> ToolOutput {
    ToolOutput {
        err: format!("error: {error}\n\n{text}"),
        code: Some(ExitCode::Usage),
        ..ToolOutput::default()
    }
}

const FAILCOUNT: [Spec; 15] = [
    ('?', "help", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    ('G', "query", Takes::Nothing),
    ('D', "delete", Takes::Nothing),
    ('v', "update", Takes::Value),
    ('r', "resource", Takes::Value),
    ('n', "operation", Takes::Value),
    ('I', "interval", Takes::Value),
    ('N', "node", Takes::Value),
    ('U', "node", Takes::Value),
    ('l', "lifetime", Takes::Value),
    ('i', "id", Takes::Value),
];

const FAILCOUNT_USAGE: &str = "\
crm_failcount - query or delete how often a resource failed
Usage: crm_failcount <command> -r NAME [options]

Commands:
 -G, --query            Query the resource's fail count
 -D, --delete           Forget the resource's failures

Options:
 -r, --resource=NAME    The resource (required)
 -n, --operation=NAME   This operation only
 -I, --interval=TIME    With this interval
 -N, --node=NODE        The node (or this one)
 -q, --quiet            Show the value only
";

fn failcount(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options("crm_failcount", arguments, &FAILCOUNT, FAILCOUNT_USAGE)?;
    let command = options.last_of(&["query", "delete", "update"]);
    let Some(command) = command else {
        return Err(usage("must specify a command", FAILCOUNT_USAGE));
    };
    if command == "update" && !matches!(options.value("update"), Some("0")) {
        return Err(usage(
            "a fail count can only be set to 0; only the cluster increases it",
            FAILCOUNT_USAGE,
        ));
    }
    let Some(resource) = options.value("resource").filter(|r| !r.is_empty()) else {
        return Err(usage("resource name required", FAILCOUNT_USAGE));
    };
    let mut warnings = String::new();
    let interval = match options.value("interval").map(|text| (text, frame::milliseconds(text))) {
        None => None,
        Some((_, Some(interval))) => Some(interval),
        Some((text, None)) => {
            let error = format!("invalid interval `{text}`; write 10s or 500ms");
            if command != "query" {
                return Err(usage(&error, FAILCOUNT_USAGE));
            }
            warnings = format!("warning: {error}. The query uses 0\n");
            None
        }
    };
    let operation = options.value("operation");
    let fail = |error: &client::cib_source::SourceError| {
        ToolOutput::fail(error.code(), format!("crm_failcount: {}", error.chain()))
    };
    let mut source = CibSource::open().map_err(|error| fail(&error))?;
    let node = node(&options, source.is_live())?;
    if command != "query" {
        if !source.is_live() {
            let document = source.query().map_err(|error| fail(&error))?;
            return skip_clean_up(&document, resource, &node);
        }
        return clear_failures(resource, &node, operation, interval);
    }
    let document = source.query().map_err(|error| fail(&error))?;
    let only = operation.map(|name| (name, interval.unwrap_or(0)));
    let total = total_fail_count(&document, resource, &node, only);
    // As in Pacemaker, the query of an unknown node succeeds with an empty value.
    let total = if super::attribute_selector::node_id(&document, &node).is_some() {
        total.to_string()
    } else {
        warnings = format!("{warnings}crm_failcount: Could not map name={node} to a UUID\n");
        String::new()
    };
    let which =
        operation.map(|name| format!("#{name}_{}", interval.unwrap_or(0))).unwrap_or_default();
    let out = if options.has("quiet") {
        format!("{total}\n")
    } else {
        format!("scope=status  name=fail-count-{resource}{which} value={total}\n")
    };
    Ok(ToolOutput { out, err: warnings, code: None })
}

/// Checks the arguments of a clean-up on a CIB file, which has no cluster to perform it.
fn skip_clean_up(document: &Element, resource: &str, node: &str) -> Result<ToolOutput, ToolOutput> {
    if super::attribute_selector::node_id(document, node).is_none() {
        return Err(not_found("Node", node));
    }
    if find(document, resource).is_none() {
        return Err(not_found("Resource", resource));
    }
    let text = format!("Dry run: skipping clean-up of {resource} on {node} due to CIB_file\n");
    Ok(ToolOutput::text(text))
}

/// Sums a resource's fail counts on a node: those of one operation with its interval in
/// milliseconds, or all of them.
fn total_fail_count(
    document: &Element,
    resource: &str,
    node: &str,
    operation: Option<(&str, u64)>,
) -> model::Score {
    let counts: Vec<_> = status::failures::fail_counts(document)
        .into_iter()
        .filter(|count| count.node == node && count.resource == resource)
        .filter(|count| {
            operation.is_none_or(|(name, ms)| count.operation == name && count.interval_ms == ms)
        })
        .collect();
    let total: Option<u64> = counts.iter().map(|count| count.count).sum();
    let total = total.and_then(|count| i64::try_from(count).ok());
    total.map_or(model::Score::INFINITY, model::Score::new)
}

fn not_found(kind: &str, name: &str) -> ToolOutput {
    operation_failed(ExitCode::NoSuch, &format!("{kind} '{name}' not found"))
}

fn node(options: &Options, live: bool) -> Result<String, ToolOutput> {
    let node = attrd_updater::node_of(options);
    if !node.is_empty() {
        return Ok(node);
    }
    if !live {
        return Err(usage("node name required", FAILCOUNT_USAGE));
    }
    Live::connect("crm_failcount")
        .and_then(|mut live| live.info())
        .map(|info| info.local_node)
        .map_err(|error| ToolOutput::fail(error.code(), format!("crm_failcount: {error}")))
}

fn clear_failures(
    resource: &str,
    node: &str,
    operation: Option<&str>,
    interval: Option<u64>,
) -> Result<ToolOutput, ToolOutput> {
    let kind = Kind::Cleanup(Target {
        resource: resource.to_owned(),
        node: node.to_owned(),
        interval_ms: operation.and(interval),
        operation: operation.unwrap_or_default().to_owned(),
    });
    let done = Live::connect("crm_failcount")
        .and_then(|mut live| live.act(kind))
        .map_err(|error| ToolOutput::fail(error.code(), format!("crm_failcount: {error}")))?;
    match ExitCode::from_code(done.code) {
        ExitCode::Ok => Ok(ToolOutput::text(format!("Cleaned up {resource} on {node}\n"))),
        code => Err(ToolOutput::fail(code, format!("crm_failcount: {}", done.message))),
    }
}

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::{failcount, master};

    #[test]
    fn a_missing_argument_is_reported_with_the_usage() {
        let words = |words: &[&str]| words.iter().map(|w| (*w).to_owned()).collect::<Vec<_>>();
        for (answer, code) in [
            (failcount(&words(&[])), ExitCode::Usage),
            (failcount(&words(&["-G"])), ExitCode::Usage),
            (failcount(&words(&["-r", "A", "-v", "3"])), ExitCode::Usage),
        ] {
            let answer = answer.unwrap_err();
            assert_eq!(answer.code, Some(code));
            assert!(answer.err.contains("Usage: "));
        }
        assert_eq!(master(&words(&["--unknown"])).unwrap_err().code, Some(ExitCode::Error));
        if std::env::var_os("OCF_RESOURCE_INSTANCE").is_none() {
            assert_eq!(master(&words(&["-G"])).unwrap_err().code, Some(ExitCode::Error));
        }
    }
}
