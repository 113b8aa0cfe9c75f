//! `crm_node`: shows the local node's identity and the cluster membership. Resource agents call
//! this tool often.

use std::fmt::Write as _;

use cib::Element;
use cib::edit::{Request, Target};
use model::ExitCode;
use status::live::{LiveInfo, LiveNode};

use client::cib_source::{Cluster, SourceError};
use client::live::{Live, LiveError};

use super::answer::ToolOutput;
use super::frame::{self, Reply};
use super::options::{Options, Spec, Takes};

const TOOL: &str = "crm_node";

/// The node ID that stands for the local node.
const LOCAL_ID: u32 = 0;

const SPECS: [Spec; 15] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    ('i', "cluster-id", Takes::Nothing),
    ('l', "list", Takes::Nothing),
    ('n', "name", Takes::Nothing),
    ('p', "partition", Takes::Nothing),
    ('q', "quorum", Takes::Nothing),
    ('N', "name-for-id", Takes::Value),
    ('R', "remove", Takes::Value),
    ('f', "force", Takes::Nothing),
    ('C', "corosync", Takes::Nothing),
    (' ', "output-as", Takes::Value),
];

const COMMANDS: [&str; 7] =
    ["cluster-id", "list", "name", "partition", "quorum", "name-for-id", "remove"];

/// Runs `crm_node`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    let xml = frame::wants_xml(&options)?;
    execute(&options, xml.then_some(arguments))
        .map_err(|answer| frame::failed(TOOL, arguments, xml, answer))
}

/// Runs the command. If `xml` is `Some`, the output is XML and includes that slice as the command
/// line.
fn execute(options: &Options, xml: Option<&[String]>) -> Result<ToolOutput, ToolOutput> {
    let Some(command) = options.last_of(&COMMANDS) else {
        return Err(ToolOutput {
            err: USAGE.to_owned(),
            code: Some(ExitCode::Usage),
            ..ToolOutput::default()
        });
    };
    // Use the node name that is passed to resource agents in the environment, if set. This avoids
    // connecting to the daemon.
    let agents_node = std::env::var("OCF_RESKEY_CRM_meta_on_node").unwrap_or_default();
    let reply = match command {
        "name" if !agents_node.is_empty() => {
            Reply::new(format!("{agents_node}\n"), vec![node_info(LOCAL_ID, &agents_node)])
        }
        "remove" => Reply::from(remove(options)?),
        _ => {
            let id = options.value("name-for-id").unwrap_or_default();
            return describe(command, id, &info()?, xml);
        }
    };
    Ok(reply.render(TOOL, xml.unwrap_or_default(), xml.is_some()))
}

fn info() -> Result<LiveInfo, ToolOutput> {
    Live::connect("crm_node").and_then(|mut live| live.info()).map_err(not_connected)
}

#[allow(clippy::needless_pass_by_value, reason = "for map_err")]
fn not_connected(error: LiveError) -> ToolOutput {
    ToolOutput::fail(error.code(), format!("error: Could not connect to controller: {error}"))
}

/// Formats the result of a node query. If `xml` is `Some`, the output is XML and includes that
/// slice as the command line.
fn describe(
    command: &str,
    id: &str,
    info: &LiveInfo,
    xml: Option<&[String]>,
) -> Result<ToolOutput, ToolOutput> {
    let members = || info.nodes.iter().filter(|node| node.member);
    if let Some(arguments) = xml {
        return Ok(frame::xml(TOOL, arguments, vec![element(command, id, info)?]));
    }
    Ok(ToolOutput::text(match command {
        "name" => format!("{}\n", info.local_node),
        "cluster-id" => format!("{}\n", info.local_id),
        "quorum" => format!("{}\n", u8::from(info.quorate)),
        "partition" => {
            let names: Vec<&str> = members().map(|node| node.name.as_str()).collect();
            format!("{}\n", names.join(" "))
        }
        "list" => list(&info.nodes),
        _ => format!("{}\n", node_with_id(id, info)?.1),
    }))
}

/// Returns the ID and the name of the node that `--name-for-id` selects.
fn node_with_id<'a>(id: &str, info: &'a LiveInfo) -> Result<(u32, &'a str), ToolOutput> {
    let number = id.parse::<u32>().ok();
    if number == Some(LOCAL_ID) {
        return Ok((info.local_id, info.local_node.as_str()));
    }
    let node = info.nodes.iter().find(|node| Some(node.id) == number);
    node.map(|node| (node.id, node.name.as_str())).ok_or_else(|| {
        ToolOutput::fail(
            ExitCode::NoHost,
            format!("error: this cluster has no node with id {id}; crm_node -l lists them"),
        )
    })
}

fn node_info(id: u32, name: &str) -> Element {
    Element::new("node-info").with("nodeid", id.to_string()).with("uname", name)
}

/// Returns the result of a node query as XML in Pacemaker's `crm_node` schema.
fn element(command: &str, id: &str, info: &LiveInfo) -> Result<Element, ToolOutput> {
    Ok(match command {
        "quorum" => Element::new("cluster-info").with("quorum", info.quorate.to_string()),
        "cluster-id" | "name" => node_info(info.local_id, &info.local_node),
        "name-for-id" => {
            let (id, name) = node_with_id(id, info)?;
            node_info(id, name)
        }
        _ => {
            let mut nodes = Element::new("nodes");
            for node in info.nodes.iter().filter(|node| command == "list" || node.member) {
                let element =
                    Element::new("node").with("id", node.id.to_string()).with("name", &*node.name);
                nodes.push(element.with("state", state(node)));
            }
            nodes
        }
    })
}

fn state(node: &LiveNode) -> &'static str {
    if node.member { "member" } else { "lost" }
}

fn list(nodes: &[LiveNode]) -> String {
    nodes.iter().fold(String::new(), |mut out, node| {
        let _infallible = writeln!(out, "{} {} {}", node.id, node.name, state(node));
        out
    })
}

/// Removes the remaining entries of a node, given by name or ID, from the CIB. Rejects a node that
/// is active or still in `corosync.conf`, because it would reappear.
fn remove(options: &Options) -> Result<ToolOutput, ToolOutput> {
    let name = options.value("remove").unwrap_or_default();
    if !options.has("force") {
        return Err(ToolOutput::fail(
            ExitCode::Usage,
            "The supplied command is considered dangerous.  To prevent accidental destruction of \
             the cluster, the --force flag is required in order to proceed.",
        ));
    }
    let info = info()?;
    let id = name.parse::<u32>().ok();
    if let Some(node) = info.nodes.iter().find(|node| node.name == name || Some(node.id) == id) {
        let name = &node.name;
        let why = if node.member { "is active" } else { "is still in corosync.conf" };
        return Err(ToolOutput::fail(
            ExitCode::Unsafe,
            format!(
                "error: node {name} {why}; `pcs cluster node remove {name}` removes it from the \
                 cluster"
            ),
        ));
    }
    let mut live = Live::connect("crm_node").map_err(not_connected)?;
    let failure = |error: SourceError| {
        let text = format!("error: Could not remove node {name}: {}", error.chain());
        ToolOutput::fail(error.code(), text)
    };
    // A number is an ID, unless a node has it as its name.
    let document = Cluster::query(&mut live, None).map_err(failure)?;
    let is_name = document.descendants().any(|element| element.get("uname") == Some(name));
    let (key, value) = match id.filter(|_| !is_name) {
        Some(id) => ("id", id.to_string()),
        None => ("uname", name.to_owned()),
    };
    for (section, element) in [("nodes", "node"), ("status", "node_state")] {
        let request = Request::DeleteAll {
            target: Target::Section(section.to_owned()),
            xml: Some(Element::new(element).with(key, value.as_str())),
        };
        Cluster::change(&mut live, &request).map_err(failure)?;
    }
    Ok(ToolOutput::default())
}

const USAGE: &str = "\
crm_node - low-level information about this node and its cluster
Usage: crm_node <command> [options]

Commands:
 -i, --cluster-id       Display this node's cluster id
 -l, --list             Display all known members (past and present) of this cluster
 -n, --name             Display the name used by the cluster for this node
 -p, --partition        Display the members of this partition
 -q, --quorum           Display a 1 if our partition has quorum, 0 if not
 -N, --name-for-id=ID   Display the name used by the cluster for the node with this id
 -R, --remove=NAME|ID   Remove what is left of a node that is no longer in corosync.conf (needs -f)

Options:
 -h, --help             This text
 -$, --version          Version information
 -f, --force            Do what is dangerous
     --output-as=FORMAT text or xml
 -C, --corosync, -Q, --quiet, -V, --verbose
                        Accepted; there is nothing to leave out or to add
";

#[cfg(test)]
mod tests {
    use model::ExitCode;
    use status::live::{LiveInfo, LiveNode};

    use super::describe;

    fn info() -> LiveInfo {
        let node = |id: u32, member| LiveNode {
            id,
            name: format!("ser{id}"),
            member,
            addresses: Vec::new(),
            ..LiveNode::default()
        };
        LiveInfo {
            local_node: "ser1".into(),
            local_id: 1,
            quorate: true,
            nodes: vec![node(1, true), node(2, false), node(3, true)],
            ..LiveInfo::default()
        }
    }

    #[test]
    fn the_forms_are_those_that_agents_parse() {
        for (command, text) in [
            ("list", "1 ser1 member\n2 ser2 lost\n3 ser3 member\n"),
            ("partition", "ser1 ser3\n"),
            ("quorum", "1\n"),
            ("cluster-id", "1\n"),
        ] {
            assert_eq!(describe(command, "", &info(), None).unwrap().out, text);
        }
        assert_eq!(describe("name-for-id", "3", &info(), None).unwrap().out, "ser3\n");
        assert_eq!(describe("name-for-id", "0", &info(), None).unwrap().out, "ser1\n");
        let unknown = describe("name-for-id", "4", &info(), None).unwrap_err();
        assert_eq!(unknown.code, Some(ExitCode::NoHost));
    }

    #[test]
    fn xml_has_the_elements_of_the_schema() {
        for (command, text) in [
            ("quorum", "<cluster-info quorum=\"true\"/>"),
            ("name", "<node-info nodeid=\"1\" uname=\"ser1\"/>"),
            ("list", "<node id=\"2\" name=\"ser2\" state=\"lost\"/>"),
            ("partition", "<node id=\"3\" name=\"ser3\" state=\"member\"/>"),
        ] {
            let output = describe(command, "", &info(), Some(&[])).unwrap().out;
            assert!(output.contains(text), "{output}");
        }
    }
}
