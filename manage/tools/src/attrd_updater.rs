//! `attrd_updater`: queries and changes transient node attributes. Resource agents call this tool.

use std::fmt::Write as _;

use cib::Element;
use model::ExitCode;
use wire::tools::attribute_request::Verb;
use wire::tools::{AttributeReply, AttributeRequest};

use client::live::{Live, LiveError};

use super::answer::ToolOutput;
use super::frame::{self, Reply};
use super::options::{Options, Spec, Takes};

const TOOL: &str = "attrd_updater";

const SPECS: [Spec; 24] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('n', "name", Takes::Value),
    ('P', "pattern", Takes::Value),
    ('U', "update", Takes::Value),
    ('v', "value", Takes::Value),
    ('B', "update-both", Takes::Value),
    ('Y', "update-delay", Takes::Nothing),
    ('Q', "query", Takes::Nothing),
    ('D', "delete", Takes::Nothing),
    ('R', "refresh", Takes::Nothing),
    ('d', "delay", Takes::Value),
    ('s', "set", Takes::Value),
    ('N', "node", Takes::Value),
    ('A', "all", Takes::Nothing),
    ('l', "lifetime", Takes::Value),
    ('p', "private", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    ('S', "section", Takes::Value),
    ('W', "wait", Takes::Value),
    ('z', "utilization", Takes::Nothing),
];

/// Runs `attrd_updater`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    let xml = frame::wants_xml(&options)?;
    Ok(execute(&options).unwrap_or_else(Reply::from).render(TOOL, arguments, xml))
}

fn execute(options: &Options) -> Result<Reply, ToolOutput> {
    let operation = options.last_of(&[
        "update",
        "value",
        "update-both",
        "update-delay",
        "query",
        "delete",
        "refresh",
    ]);
    if operation == Some("refresh") {
        // Only check the connection. Every node always holds all values, and a dampened value
        // reaches the CIB when its delay ends.
        Live::connect(TOOL).map_err(|error| unreachable(&error))?;
        return Ok(Reply::default());
    }
    check_wait(TOOL, options)?;
    if operation.is_some_and(|verb| verb != "query") {
        refuse_cluster_wait(TOOL, options)?;
    }
    if options.has("utilization") {
        return Err(ToolOutput::fail(
            ExitCode::UnimplementFeature,
            format!(
                "{TOOL}: utilization attributes are part of the configuration; set them with \
                 crm_attribute --utilization"
            ),
        ));
    }
    let name = options.value("name").unwrap_or_default();
    let pattern = options.value("pattern").filter(|_| name.is_empty());
    if let (Some(pattern), Some(operation)) = (pattern, operation.filter(|verb| *verb != "query")) {
        return change_matching(options, operation, pattern);
    }
    if name.is_empty() {
        return Err(ToolOutput::fail(
            ExitCode::Usage,
            "attrd_updater: Command requires --name, or --pattern with a change",
        ));
    }
    let mut live = Live::connect(TOOL).map_err(|error| unreachable(&error))?;
    let request = request(options, operation, name)?;
    if request.verb == Verb::Query as i32 && !request.sets_dampening {
        let reply = live.attributes(request).map_err(|error| unreachable(&error))?;
        return values(name, &reply);
    }
    change(TOOL, &mut live, request).map(|()| Reply::default())
}

/// Validates the value of `--wait`.
pub(crate) fn check_wait(tool: &str, options: &Options) -> Result<(), ToolOutput> {
    match options.value("wait") {
        None | Some("no" | "local" | "cluster") => Ok(()),
        Some(other) => Err(ToolOutput::fail(
            ExitCode::Usage,
            format!("{tool}: invalid value `{other}` of --wait; use no, local or cluster"),
        )),
    }
}

/// Refuses `--wait=cluster` for a change of a transient attribute, because only the local node
/// acknowledges such a change.
pub(crate) fn refuse_cluster_wait(tool: &str, options: &Options) -> Result<(), ToolOutput> {
    if options.value("wait") != Some("cluster") {
        return Ok(());
    }
    let text = "cannot wait until all nodes have a transient attribute; use --wait=local";
    Err(ToolOutput::fail(ExitCode::Usage, format!("{tool}: {text}")))
}

/// Updates or deletes all attributes of a node whose names match `pattern`.
fn change_matching(options: &Options, operation: &str, pattern: &str) -> Result<Reply, ToolOutput> {
    let names = regex::Regex::new(pattern).map_err(|error| {
        ToolOutput::fail(
            ExitCode::Usage,
            format!("{TOOL}: `{pattern}` is not a valid pattern: {error}"),
        )
    })?;
    let mut live = Live::connect(TOOL).map_err(|error| unreachable(&error))?;
    let found = matching_names(&mut live, &node_of(options), &names);
    for name in found.map_err(|error| unreachable(&error))? {
        change(TOOL, &mut live, request(options, Some(operation), &name)?)?;
    }
    Ok(Reply::default())
}

/// Returns the names of a node's attributes that match `pattern`. These include private attributes
/// and dampened ones, which are not in the CIB.
pub(crate) fn matching_names(
    live: &mut Live,
    node: &str,
    pattern: &regex::Regex,
) -> Result<Vec<String>, LiveError> {
    let request = AttributeRequest {
        verb: Verb::Query as i32,
        node: node.to_owned(),
        ..AttributeRequest::default()
    };
    let names = live.attributes(request)?.values.into_iter().map(|value| value.name);
    Ok(names.filter(|name| pattern.is_match(name)).collect())
}

/// Returns the target node: `--node`, or else the node of the calling resource agent. An empty
/// string means the local node.
pub(crate) fn node_of(options: &Options) -> String {
    match options.value("node") {
        None | Some("" | "auto" | "localhost") => agents_node().unwrap_or_default(),
        Some(node) => node.to_owned(),
    }
}

/// Returns the node whose attributes a calling resource agent means. With
/// `container-attribute-target=host` that is the host of its container.
pub(crate) fn agents_node() -> Option<String> {
    let meta = |name: &str| {
        std::env::var(format!("OCF_RESKEY_CRM_meta_{name}")).ok().filter(|text| !text.is_empty())
    };
    let is_for_host = meta("container_attribute_target").is_some_and(|target| target == "host");
    meta("physical_host").filter(|_| is_for_host).or_else(|| meta("on_node"))
}

fn request(
    options: &Options,
    operation: Option<&str>,
    name: &str,
) -> Result<AttributeRequest, ToolOutput> {
    let delay = options.value("delay").map(|text| {
        frame::milliseconds(text).ok_or_else(|| {
            ToolOutput::fail(
                ExitCode::Usage,
                format!("{TOOL}: invalid delay `{text}`; write 5 or 5s"),
            )
        })
    });
    let mut request = AttributeRequest {
        name: name.to_owned(),
        node: node_of(options),
        private: options.has("private"),
        dampen_ms: delay.transpose()?.unwrap_or(0),
        sets_dampening: options.has("delay")
            && matches!(operation, Some("update-delay" | "update-both")),
        set: options.value("set").unwrap_or_default().to_owned(),
        ..AttributeRequest::default()
    };
    match operation {
        None | Some("query") => {
            request.verb = Verb::Query as i32;
            if options.has("all") {
                "*".clone_into(&mut request.node);
            }
        }
        Some("delete") => request.verb = Verb::Delete as i32,
        Some("update-delay") if !options.has("delay") => {
            return Err(ToolOutput::fail(
                ExitCode::Usage,
                format!("{TOOL}: --update-delay needs --delay SECONDS"),
            ));
        }
        Some("update-delay") => request.verb = Verb::Query as i32,
        Some(option) => {
            request.verb = Verb::Update as i32;
            request.value = options.value(option).unwrap_or_default().to_owned();
        }
    }
    Ok(request)
}

/// Sends a request to set or delete a transient attribute.
pub(crate) fn change(
    tool: &str,
    live: &mut Live,
    request: AttributeRequest,
) -> Result<(), ToolOutput> {
    let value = if request.verb == Verb::Delete as i32 { "(null)" } else { request.value.as_str() };
    let what = format!("{}={value}", request.name);
    let reply = live.attributes(request).map_err(|error| {
        ToolOutput::fail(error.code(), format!("{tool}: Could not update {what}: {error}"))
    })?;
    match ExitCode::from_code(reply.code) {
        ExitCode::Ok => Ok(()),
        code => Err(ToolOutput::fail(
            code,
            format!("{tool}: Could not update {what}: {}", reply.message),
        )),
    }
}

fn unreachable(error: &LiveError) -> ToolOutput {
    ToolOutput::fail(error.code(), format!("{TOOL}: Could not connect to attrd: {error}"))
}

fn values(name: &str, reply: &AttributeReply) -> Result<Reply, ToolOutput> {
    let code = ExitCode::from_code(reply.code);
    if code != ExitCode::Ok || reply.values.is_empty() {
        let why =
            if reply.message.is_empty() { "attribute does not exist" } else { &reply.message };
        let code = if code == ExitCode::Ok { ExitCode::NoSuch } else { code };
        return Err(ToolOutput::fail(code, format!("Could not query value of {name}: {why}")));
    }
    let parts = reply.values.iter().map(|value| {
        Element::new("attribute")
            .with("name", value.name.as_str())
            .with("value", value.value.as_str())
            .with("host", value.node.as_str())
    });
    let text = reply.values.iter().fold(String::new(), |mut out, value| {
        let _infallible = writeln!(
            out,
            "name=\"{}\" host=\"{}\" value=\"{}\"",
            value.name, value.node, value.value
        );
        out
    });
    Ok(Reply::new(text, parts.collect()))
}

const USAGE: &str = "\
attrd_updater - query and change attributes of nodes that live as long as their membership
Usage: attrd_updater -n NAME <command> [options]

Commands (without one: query):
 -U, --update=VALUE       Set the attribute (also value++ and value+=N)
 -B, --update-both=VALUE  Set the attribute, and the delay of --delay
 -Y, --update-delay       Set the delay of --delay, and keep the value
 -Q, --query              Query the attribute's value
 -D, --delete             Take the attribute away
 -R, --refresh            Accepted; every node always holds all values

Options:
 -n, --name=NAME          The attribute's name
 -P, --pattern=REGEX      All attributes whose name matches (update and delete only)
 -d, --delay=SECONDS      Wait so long for further changes before the cluster acts on this one
 -s, --set=ID             The attribute set in which to place the value
 -N, --node=NODE          Set the attribute for this node (instead of the local one)
 -A, --all                Show the attribute's values on all nodes (query only)
 -p, --private            If this makes a new attribute, never write it to the CIB
     --output-as=FORMAT   text or xml
 -h, --help               This text
 -$, --version            Version information
 -W, --wait=UNTIL         no or local: a change always returns when this node has it
 -l, --lifetime=SECTION, -S, --section=SECTION, -q, --quiet, -V, --verbose
                          Accepted
";

#[cfg(test)]
mod tests {
    use model::ExitCode;
    use wire::tools::AttributeReply;
    use wire::tools::attribute_reply::Value;
    use wire::tools::attribute_request::Verb;

    use super::super::options::Options;
    use super::{SPECS, answer, request, values};

    fn options(words: &[&str]) -> Options {
        let words: Vec<String> = words.iter().map(|w| (*w).to_owned()).collect();
        Options::parse(&words, &SPECS).unwrap()
    }

    #[test]
    fn query_output_has_the_format_that_agents_parse() {
        let reply = AttributeReply {
            values: vec![Value { node: "ser1".into(), name: "x".into(), value: "v 1".into() }],
            ..AttributeReply::default()
        };
        let answer = values("x", &reply).unwrap().output;
        assert_eq!(answer.out, "name=\"x\" host=\"ser1\" value=\"v 1\"\n");
        let none = AttributeReply { code: ExitCode::NoSuch.code(), ..AttributeReply::default() };
        let answer = values("x", &none).unwrap_err();
        assert_eq!(answer.code, Some(ExitCode::NoSuch));
        assert_eq!(answer.err, "Could not query value of x: attribute does not exist\n");
    }

    #[test]
    fn an_update_request_has_the_value_node_and_dampening() {
        let words = options(&["-n", "pingd", "-B", "1000", "-d", "5s", "-N", "ser2", "-p"]);
        let execute = request(&words, Some("update-both"), "pingd").unwrap();
        assert_eq!((execute.verb, execute.value.as_str()), (Verb::Update as i32, "1000"));
        assert_eq!(
            (execute.node.as_str(), execute.dampen_ms, execute.private),
            ("ser2", 5000, true)
        );
        let execute = request(&options(&["-n", "a", "-Q", "-A"]), Some("query"), "a").unwrap();
        assert_eq!((execute.verb, execute.node.as_str()), (Verb::Query as i32, "*"));
    }

    #[test]
    fn a_name_is_needed() {
        assert_eq!(answer(&["-Q".to_owned()]).unwrap().code, Some(ExitCode::Usage));
    }

    #[test]
    fn a_change_cannot_wait_for_the_cluster() {
        let output = answer(&["-na", "-U1", "--wait=cluster"].map(str::to_owned)).unwrap();
        assert_eq!(output.code, Some(ExitCode::Usage));
        assert!(output.err.contains("use --wait=local"), "{}", output.err);
    }
}
