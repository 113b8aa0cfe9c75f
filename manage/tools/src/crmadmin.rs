//! `crmadmin`: shows the DC, the controller's state and the list of nodes.

use std::time::Duration;

use cib::Element;
use model::ExitCode;
use pengine::status::NodeKind;
use status::live::LiveInfo;

use client::cib_source::CibSource;
use client::live::{Live, LiveError};

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "crmadmin";

const SPECS: [Spec; 14] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('S', "status", Takes::Value),
    ('P', "pacemakerd", Takes::Nothing),
    ('D', "dc_lookup", Takes::Nothing),
    ('N', "nodes", Takes::Optional),
    ('t', "timeout", Takes::Value),
    ('B', "bash-export", Takes::Nothing),
    ('i', "ipc-name", Takes::Value),
    ('H', "health", Takes::Nothing),
];

/// Runs `crmadmin`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    let xml = frame::wants_xml(&options)?;
    if let Some(text) = options.value("timeout")
        && frame::milliseconds(text).is_none()
    {
        return Err(ToolOutput::fail(
            ExitCode::Usage,
            format!("{TOOL}: invalid time `{text}`; write 30s, 500ms, 2min"),
        ));
    }
    let outcome = match options.last_of(&["status", "pacemakerd", "dc_lookup", "nodes", "health"]) {
        Some("nodes") => nodes(&options),
        Some("dc_lookup") => info().and_then(|info| dc(&options, &info)),
        Some("pacemakerd") => info().map(|info| daemon(&options, &info)),
        Some(_) => status(&options),
        None => {
            let text = format!("error: Must specify a command option\n{}", USAGE.trim_end());
            Err(ToolOutput::fail(ExitCode::Usage, text))
        }
    };
    let output = outcome.map_err(|answer| frame::failed(TOOL, arguments, xml, answer))?;
    Ok(if xml { frame::xml(TOOL, arguments, output.xml) } else { ToolOutput::text(output.text) })
}

/// A command's output, as text and as XML.
struct CommandOutput {
    text: String,
    xml: Vec<Element>,
}

#[allow(clippy::needless_pass_by_value, reason = "for map_err")]
fn not_connected(error: LiveError) -> ToolOutput {
    ToolOutput::fail(error.code(), format!("error: Could not connect to controller: {error}"))
}

fn info() -> Result<LiveInfo, ToolOutput> {
    Live::connect(TOOL).and_then(|mut live| live.info()).map_err(not_connected)
}

fn dc(options: &Options, info: &LiveInfo) -> Result<CommandOutput, ToolOutput> {
    let Some(dc) = &info.dc else {
        return Err(no_dc(info));
    };
    let text = if options.has("quiet") {
        format!("{dc}\n")
    } else {
        format!("Designated Controller is: {dc}\n")
    };
    Ok(CommandOutput { text, xml: vec![Element::new("dc").with("node_name", dc.as_str())] })
}

fn no_dc(info: &LiveInfo) -> ToolOutput {
    let why = info.log.obstacle.as_deref().or(info.waiting.first().map(String::as_str));
    let why = why.map(|why| format!(": {why}")).unwrap_or_default();
    ToolOutput::fail(ExitCode::NoDc, format!("error: No Designated Controller is elected{why}"))
}

fn daemon(options: &Options, info: &LiveInfo) -> CommandOutput {
    let (state, line) =
        if info.leaving { ("shutting_down", "Shutting down") } else { ("running", "Running") };
    let text = if options.has("quiet") {
        format!("{state}\n")
    } else {
        format!("Status of pacemakerd: '{line}'\n")
    };
    let xml = Element::new("pacemakerd")
        .with("sys_from", "pacemakerd")
        .with("state", state)
        .with("last_updated", ::status::clock::now());
    CommandOutput { text, xml: vec![xml] }
}

/// Returns the Pacemaker name of a controller's state. Only the states that scripts wait for are
/// distinguished.
fn state(live: &mut Live, info: &LiveInfo, node: &str) -> Result<&'static str, ToolOutput> {
    let Some(dc) = &info.dc else { return Ok("S_ELECTION") };
    if dc != node {
        return Ok("S_NOT_DC");
    }
    // Ask whether the cluster is idle, because only the DC knows whether a transition is in
    // progress.
    let idle = live.wait_idle(Duration::from_millis(1)).map_err(not_connected)?;
    Ok(if idle { "S_IDLE" } else { "S_TRANSITION_ENGINE" })
}

fn status(options: &Options) -> Result<CommandOutput, ToolOutput> {
    let mut live = Live::connect(TOOL).map_err(not_connected)?;
    let info = live.info().map_err(not_connected)?;
    let node = options.value("status").unwrap_or(&info.local_node).to_owned();
    match info.nodes.iter().find(|known| known.name == node) {
        Some(known) if known.member => {}
        Some(_) => {
            return Err(ToolOutput::fail(
                ExitCode::Disconnect,
                format!("error: node {node} is not in this partition"),
            ));
        }
        None => {
            return Err(ToolOutput::fail(
                ExitCode::NoHost,
                format!("error: this cluster has no node {node}; crm_node -l lists them"),
            ));
        }
    }
    let state = state(&mut live, &info, &node)?;
    Ok(controller(options, &node, state))
}

fn controller(options: &Options, node: &str, state: &str) -> CommandOutput {
    let text = if options.has("quiet") {
        format!("{state}\n")
    } else {
        format!("Controller on {node} in state {state}: ok\n")
    };
    let xml =
        Element::new("crmd").with("node_name", node).with("state", state).with("result", "ok");
    CommandOutput { text, xml: vec![xml] }
}

fn kind_name(kind: NodeKind) -> &'static str {
    match kind {
        NodeKind::Member | NodeKind::Arbitrator => "cluster",
        NodeKind::Remote => "remote",
        NodeKind::Guest => "guest",
    }
}

/// Returns the names of the nodes in the order in which the configuration defines them.
fn defined_nodes(document: &Element) -> Vec<&str> {
    let all = document.child("configuration").into_iter().flat_map(Element::descendants);
    all.filter_map(|element| match element.name() {
        "node" => element.get("uname"),
        "primitive" if element.get("type") == Some("remote") => element.id(),
        "nvpair" if element.get("name") == Some("remote-node") => element.get("value"),
        _ => None,
    })
    .collect()
}

fn nodes(options: &Options) -> Result<CommandOutput, ToolOutput> {
    let document = CibSource::open().and_then(|mut source| source.query()).map_err(|error| {
        ToolOutput::fail(error.code(), format!("error: Command failed: {}", error.chain()))
    })?;
    let wanted: Vec<&str> = options.value("nodes").unwrap_or("all").split(',').collect();
    let mut output = CommandOutput { text: String::new(), xml: Vec::new() };
    let mut list = Element::new("nodes");
    let defined = defined_nodes(&document);
    let mut nodes = ::status::facts::seen(&document).status.nodes;
    nodes.sort_by_cached_key(|node| {
        let position = defined.iter().position(|name| *name == node.name.as_str());
        (kind_name(node.kind), position.unwrap_or(usize::MAX))
    });
    for node in nodes {
        let kind = kind_name(node.kind);
        if !wanted.iter().any(|word| matches!(*word, "" | "all") || *word == kind) {
            continue;
        }
        let line = if options.has("bash-export") {
            format!("export {}={}\n", node.name, node.id)
        } else if options.has("quiet") {
            format!("{}\n", node.name)
        } else {
            format!("{kind} node: {} ({})\n", node.name, node.id)
        };
        output.text.push_str(&line);
        list.push(
            Element::new("node").with("type", kind).with("name", node.name).with("id", node.id),
        );
    }
    if output.text.is_empty() && !options.has("quiet") && !options.has("bash-export") {
        output.text.push_str("No nodes configured\n");
    }
    output.xml.push(list);
    Ok(output)
}

const USAGE: &str = "\
crmadmin - query the cluster's controller
Usage: crmadmin <command> [options]

Commands:
 -S, --status=NODE      Display what the controller of a node is doing
 -P, --pacemakerd       Display the state of this node's daemon
 -D, --dc_lookup        Display the name of the node that decides
 -N, --nodes[=TYPE]     Display all nodes, or those of some types (cluster, guest, remote)

Options:
 -h, --help             This text
 -$, --version          Version information
 -q, --quiet            Display only what was asked for
     --output-as=FORMAT text or xml
 -t, --timeout=TIME     Accepted; the daemon of this node answers at once
 -B, --bash-export      Display nodes as shell commands of the form 'export NAME=ID'
 -V, --verbose, -i, --ipc-name=NAME
                        Accepted
";

#[cfg(test)]
mod tests {
    use model::ExitCode;
    use status::live::LiveInfo;

    use super::super::options::Options;
    use super::{SPECS, answer, controller, daemon, dc};

    #[test]
    fn the_dc_is_printed_in_the_format_that_scripts_expect() {
        let options = |words: &[&str]| {
            let words: Vec<String> = words.iter().map(|w| (*w).to_owned()).collect();
            Options::parse(&words, &SPECS).unwrap()
        };
        let mut info = LiveInfo { dc: Some("ser1".into()), ..LiveInfo::default() };
        let output = dc(&options(&["-D"]), &info).unwrap_or_else(|_| panic!("there is one"));
        assert_eq!(output.text, "Designated Controller is: ser1\n");
        let output = dc(&options(&["-qD"]), &info).unwrap_or_else(|_| panic!("there is one"));
        assert_eq!(output.text, "ser1\n");
        info.dc = None;
        let none = dc(&options(&["-D"]), &info).err().and_then(|answer| answer.code);
        assert_eq!(none, Some(ExitCode::NoDc));
    }

    #[test]
    fn the_state_of_the_daemon_has_a_time_in_xml() {
        let output = daemon(&Options::default(), &LiveInfo::default());
        assert!(output.xml[0].get("last_updated").is_some_and(|time| time.ends_with('Z')));
    }

    #[test]
    fn the_state_of_a_controller_is_the_sixth_word() {
        let output = controller(&Options::default(), "ser1", "S_IDLE");
        assert_eq!(output.text, "Controller on ser1 in state S_IDLE: ok\n");
    }

    #[test]
    fn a_missing_command_or_an_invalid_timeout_is_a_usage_error() {
        assert_eq!(answer(&[]).unwrap_err().code, Some(ExitCode::Usage));
        let words = ["-D".to_owned(), "-t".to_owned(), "soon".to_owned()];
        assert_eq!(answer(&words).unwrap_err().code, Some(ExitCode::Usage));
    }
}
