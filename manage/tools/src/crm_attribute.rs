//! `crm_attribute`: queries and changes cluster options and node attributes. Resource agents call
//! this tool often.

use std::fmt::Write as _;

use cib::Element;
use cib::edit::{Request, Target};
use model::ExitCode;
use pcs::metadata::OptionClass;
use wire::tools::AttributeRequest;
use wire::tools::attribute_request::Verb;

use client::cib_source::{CibSource, SourceError};
use client::live::Live;

use super::answer::ToolOutput;
use super::attrd_updater;
use super::attribute_selector::{AttributeSelector, Section};
use super::frame;
use super::list_options;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "crm_attribute";

pub(super) const SPECS: [Spec; 26] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('D', "delete", Takes::Nothing),
    ('G', "query", Takes::Nothing),
    ('v', "update", Takes::Value),
    ('i', "id", Takes::Value),
    ('n', "name", Takes::Value),
    ('P', "pattern", Takes::Value),
    ('p', "promotion", Takes::Optional),
    ('s', "set-name", Takes::Value),
    ('d', "default", Takes::Value),
    ('l', "lifetime", Takes::Value),
    ('N', "node", Takes::Value),
    ('U', "node", Takes::Value),
    ('t', "type", Takes::Value),
    ('z', "utilization", Takes::Nothing),
    ('!', "inhibit-policy-engine", Takes::Nothing),
    ('L', "list-options", Takes::Value),
    ('a', "all", Takes::Nothing),
    ('W', "wait", Takes::Value),
    (' ', "score", Takes::Nothing),
];

/// Runs `crm_attribute`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

/// Returns Pacemaker's error for a missing attribute. Scripts match on its text.
fn no_such() -> ToolOutput {
    fail(ExitCode::NoSuch, "Error performing operation: No such device or address")
}

/// Rewrites `--promotion VALUE` as `--promotion=VALUE`. Unlike other optional values, this one may
/// be a separate argument.
fn with_promotion(arguments: &[String]) -> Vec<String> {
    let mut words: Vec<String> = Vec::with_capacity(arguments.len());
    let mut rest = arguments.iter().peekable();
    while let Some(word) = rest.next() {
        let bare = word == "--promotion" || word == "-p";
        match rest.peek() {
            Some(value) if bare && !value.starts_with('-') => {
                words.push(format!("--promotion={value}"));
                rest.next();
            }
            _ => words.push(word.clone()),
        }
    }
    words
}

pub(super) fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, &with_promotion(arguments), &SPECS, USAGE)?;
    // An invalid value is an error in the command line, which is never reported as XML.
    attrd_updater::check_wait(TOOL, &options)?;
    if options.value("output-as") == Some("none") {
        let output = execute(&options, arguments, false)?;
        return Ok(ToolOutput { out: String::new(), ..output });
    }
    let xml = frame::wants_xml(&options)?;
    execute(&options, arguments, xml).map_err(|answer| frame::failed(TOOL, arguments, xml, answer))
}

/// The operation that `crm_attribute` performs on an attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Command {
    Query,
    Update(String),
    Delete,
}

fn verb(options: &Options) -> Command {
    match options.last_of(&["query", "delete", "update"]) {
        Some("delete") => Command::Delete,
        Some("update") => Command::Update(options.value("update").unwrap_or_default().to_owned()),
        _ => Command::Query,
    }
}

/// Returns the attribute name. With `--promotion`, the name is derived from the resource id.
fn name(options: &Options) -> Result<Option<String>, ToolOutput> {
    if options.has("promotion") {
        let resource = match options.value("promotion") {
            Some(resource) if !resource.is_empty() => resource.to_owned(),
            _ => std::env::var("OCF_RESOURCE_INSTANCE").unwrap_or_default(),
        };
        if resource.is_empty() {
            return Err(fail(
                ExitCode::Usage,
                "-p/--promotion must be called from an OCF resource agent or with a resource ID \
                 specified",
            ));
        }
        return Ok(Some(format!("master-{resource}")));
    }
    Ok(options.value("name").map(str::to_owned))
}

fn section(options: &Options) -> Result<Section, ToolOutput> {
    let lifetime = match options.value("lifetime") {
        None => None,
        Some("reboot" | "status") => Some(Section::Status),
        Some("forever" | "nodes") => Some(Section::Nodes),
        Some(other) => {
            return Err(fail(
                ExitCode::Protocol,
                format!("invalid lifetime `{other}`; use reboot or forever"),
            ));
        }
    };
    let kind = match options.value("type") {
        None => None,
        Some(word) => Some(Section::of(word).ok_or_else(|| {
            fail(
                ExitCode::Protocol,
                format!(
                    "invalid attribute section `{word}`; use nodes, status, crm_config, \
                     rsc_defaults, op_defaults or tickets"
                ),
            )
        })?),
    };
    let node = options.has("node");
    let is_type_last = options.last_of(&["lifetime", "type"]) == Some("type");
    let given = if is_type_last { kind } else { lifetime };
    Ok(match given {
        _ if options.has("utilization") => Section::Utilization,
        Some(section) => section,
        None if options.has("promotion") => Section::Status,
        None if node => Section::Nodes,
        None => Section::Options,
    })
}

fn not_connected(error: &SourceError) -> ToolOutput {
    fail(error.code(), format!("Could not connect to the CIB: {}", error.chain()))
}

/// Returns the target node: `--node`, or else the node of the calling resource agent, or else the
/// local node.
fn node_name(options: &Options, live: bool) -> Result<String, ToolOutput> {
    let given = options.value("node");
    if let Some(node) = given.filter(|node| !matches!(*node, "" | "auto" | "localhost")) {
        return Ok(node.to_owned());
    }
    if let Some(node) = crate::attrd_updater::agents_node() {
        return Ok(node);
    }
    if live {
        let info = Live::connect(TOOL).and_then(|mut live| live.info());
        return info.map(|info| info.local_node).map_err(|error| {
            fail(error.code(), format!("Could not connect to the controller: {error}"))
        });
    }
    Ok(nix::unistd::gethostname()
        .map(|name| name.to_string_lossy().into_owned())
        .unwrap_or_default())
}

/// Returns `true` if the CIB can be read and lacks the target node.
fn is_node_unknown(options: &Options) -> bool {
    let Ok(mut source) = CibSource::open() else { return false };
    let (Ok(name), Ok(document)) = (node_name(options, source.is_live()), source.query()) else {
        return false;
    };
    super::attribute_selector::find_node(&document, &name).is_none()
}

fn execute(options: &Options, arguments: &[String], xml: bool) -> Result<ToolOutput, ToolOutput> {
    if let Some(kind) = options.value("list-options") {
        if kind != "cluster" {
            let text = format!("Invalid --list-options value '{kind}'. Allowed values: cluster");
            return Err(fail(ExitCode::Usage, text));
        }
        return Ok(if xml {
            frame::xml(TOOL, arguments, vec![list_options::xml(OptionClass::Cluster)])
        } else {
            ToolOutput::text(list_options::text(OptionClass::Cluster, options.has("all")))
        });
    }
    // Pacemaker looks for the node first, so an unknown node decides the exit status.
    let section = section(options).map_err(|error| {
        let code = if is_node_unknown(options) { Some(ExitCode::NoSuch) } else { error.code };
        ToolOutput { code, ..error }
    })?;
    let verb = verb(options);
    let pattern = pattern(options, &verb)?;
    let name = name(options)?;
    if name.is_none() && pattern.is_none() && verb != Command::Query {
        return Err(fail(ExitCode::Usage, "Command requires --name or --pattern argument"));
    }
    let mut source = CibSource::open().map_err(|error| not_connected(&error))?;
    let document = match (&mut source, section) {
        // For a transient attribute, read the CIB without waiting for pending disk writes. Agents
        // set these attributes during operations, which must not time out because of a slow disk.
        (CibSource::Live(cluster), Section::Status) => cluster.query_at_once(),
        (source, _) => source.query(),
    };
    let document = document.map_err(|error| not_connected(&error))?;
    let mut selector = AttributeSelector {
        section,
        node: None,
        set: options.value("set-name").map(str::to_owned),
        id: options.value("id").map(str::to_owned),
        name,
        pattern,
    };
    let mut node = None;
    if section.is_per_node() {
        let name = node_name(options, source.is_live())?;
        let found = super::attribute_selector::find_node(&document, &name).ok_or_else(|| {
            fail(ExitCode::NoSuch, format!("Could not map name={name} to a UUID"))
        })?;
        selector.node = Some(found.id);
        node = Some(found.name);
    }
    let transient = node.filter(|_| section == Section::Status && source.is_live());
    match (verb, transient) {
        (Command::Query, Some(node)) => {
            query_transient(options, &selector, &document, &node, arguments, xml)
        }
        (Command::Query, None) => query(options, &selector, &document, arguments, xml),
        (verb, Some(node)) => {
            attrd_updater::refuse_cluster_wait(TOOL, options)?;
            change_transient(&selector, &document, &node, &verb)
                .map(|output| done(output, arguments, xml))
        }
        (Command::Update(value), None) => {
            let name = selector.name.as_deref().filter(|_| !section.is_per_node());
            let ignored = name.and_then(|name| cib::ignored::IgnoredOption::of(name, &value));
            update(&mut source, &document, &selector, &value)
                .map(|output| done(output, arguments, xml).warn_of(ignored))
        }
        (Command::Delete, None) => {
            delete(&mut source, &document, &selector).map(|output| done(output, arguments, xml))
        }
    }
}

/// Returns the output of a successful change: the given text, or an empty success result in XML
/// mode.
fn done(output: ToolOutput, arguments: &[String], xml: bool) -> ToolOutput {
    if xml { frame::xml(TOOL, arguments, Vec::new()) } else { output }
}

fn pattern(options: &Options, verb: &Command) -> Result<Option<regex::Regex>, ToolOutput> {
    let Some(text) = options.value("pattern") else { return Ok(None) };
    if options.has("name") {
        return Err(fail(ExitCode::Usage, "--name and --pattern cannot be used together"));
    }
    let code = if *verb == Command::Query { ExitCode::NoSuch } else { ExitCode::Usage };
    regex::Regex::new(text)
        .map(Some)
        .map_err(|error| fail(code, format!("`{text}` is not a valid pattern: {error}")))
}

/// An attribute in the output of a query.
struct AttributeValue {
    id: Option<String>,
    name: String,
    value: String,
}

fn show(
    options: &Options,
    section: Section,
    values: &[AttributeValue],
    arguments: &[String],
    xml: bool,
) -> ToolOutput {
    let scope = section.name();
    if xml {
        let elements = values.iter().map(|shown| {
            let mut element = Element::new("attribute")
                .with("name", shown.name.as_str())
                .with("value", shown.value.as_str());
            if let Some(id) = &shown.id {
                element.set("id", id.as_str());
            }
            element.with("scope", scope)
        });
        return frame::xml(TOOL, arguments, elements.collect());
    }
    ToolOutput::text(values.iter().fold(String::new(), |mut out, shown| {
        let id = shown.id.as_ref().map(|id| format!("id={id} ")).unwrap_or_default();
        let gap = if id.is_empty() { " " } else { "" };
        let _infallible = if options.has("quiet") {
            writeln!(out, "{}", shown.value)
        } else {
            writeln!(out, "scope={scope} {gap}{id}name={} value={}", shown.name, shown.value)
        };
        out
    }))
}

/// Formats the attributes found, or the `--default` value if there are none.
fn found_or_default(
    options: &Options,
    selector: &AttributeSelector,
    mut values: Vec<AttributeValue>,
    arguments: &[String],
    xml: bool,
) -> Result<ToolOutput, ToolOutput> {
    if values.is_empty() {
        let default = options.value("default").filter(|_| selector.pattern.is_none());
        let Some(value) = default else { return Err(no_such()) };
        values.push(AttributeValue {
            id: None,
            name: selector.name.clone().unwrap_or_default(),
            value: value.to_owned(),
        });
    }
    Ok(show(options, selector.section, &values, arguments, xml))
}

fn query(
    options: &Options,
    selector: &AttributeSelector,
    document: &Element,
    arguments: &[String],
    xml: bool,
) -> Result<ToolOutput, ToolOutput> {
    let named = selector.id.is_some();
    let values = selector.find(document).into_iter().map(|pair| AttributeValue {
        id: pair.id().filter(|_| named).map(str::to_owned),
        name: pair.get("name").unwrap_or_default().to_owned(),
        value: pair.get("value").unwrap_or_default().to_owned(),
    });
    found_or_default(options, selector, values.collect(), arguments, xml)
}

/// Queries transient attributes from the node daemon, which also knows the private attributes that
/// are never written to the CIB.
fn query_transient(
    options: &Options,
    selector: &AttributeSelector,
    document: &Element,
    node: &str,
    arguments: &[String],
    xml: bool,
) -> Result<ToolOutput, ToolOutput> {
    if selector.id.is_some() || selector.set.is_some() {
        return query(options, selector, document, arguments, xml);
    }
    let request = AttributeRequest {
        verb: Verb::Query as i32,
        after_dampening: true,
        node: node.to_owned(),
        name: if selector.pattern.is_some() {
            String::new()
        } else {
            selector.name.clone().unwrap_or_default()
        },
        ..AttributeRequest::default()
    };
    let reply = Live::connect(TOOL)
        .and_then(|mut live| live.attributes(request))
        .map_err(|error| fail(error.code(), format!("Could not connect to the CIB: {error}")))?;
    match ExitCode::from_code(reply.code) {
        ExitCode::Ok | ExitCode::NoSuch => {}
        code => return Err(fail(code, reply.message)),
    }
    let wanted =
        |name: &str| selector.pattern.as_ref().is_none_or(|pattern| pattern.is_match(name));
    let values = reply
        .values
        .into_iter()
        .filter(|value| wanted(&value.name))
        .map(|value| AttributeValue { id: None, name: value.name, value: value.value });
    found_or_default(options, selector, values.collect(), arguments, xml)
}

fn change_transient(
    selector: &AttributeSelector,
    document: &Element,
    node: &str,
    verb: &Command,
) -> Result<ToolOutput, ToolOutput> {
    let mut live = Live::connect(TOOL)
        .map_err(|error| fail(error.code(), format!("Could not connect to the CIB: {error}")))?;
    let names: Vec<String> = match (&selector.pattern, &selector.name) {
        (Some(pattern), _) if selector.id.is_none() && selector.set.is_none() => {
            attrd_updater::matching_names(&mut live, node, pattern).map_err(|error| {
                fail(error.code(), format!("Could not connect to the CIB: {error}"))
            })?
        }
        (Some(_), _) => selector
            .find(document)
            .into_iter()
            .filter_map(|pair| pair.get("name").map(str::to_owned))
            .collect(),
        (None, name) => name.iter().cloned().collect(),
    };
    for name in names {
        let mut request = AttributeRequest {
            name,
            node: node.to_owned(),
            set: selector.set.clone().unwrap_or_default(),
            verb: Verb::Delete as i32,
            ..AttributeRequest::default()
        };
        if let Command::Update(value) = verb {
            request.verb = Verb::Update as i32;
            request.value.clone_from(value);
        }
        attrd_updater::change(TOOL, &mut live, request)?;
    }
    Ok(ToolOutput::default())
}

fn refused(error: &SourceError, what: &str) -> ToolOutput {
    fail(error.code(), format!("Error {what}: {}", error.chain()))
}

/// Lists the attributes that match an ambiguous name.
fn list_ambiguous(selector: &AttributeSelector, found: &[&Element]) -> ToolOutput {
    let name = selector.name.as_deref().unwrap_or_default();
    let mut text = format!("Multiple attributes match name={name}\n");
    for pair in found {
        let _infallible = writeln!(
            text,
            "  Value: {} \t(id={})",
            pair.get("value").unwrap_or_default(),
            pair.id().unwrap_or_default()
        );
    }
    ToolOutput::text(text)
}

fn update(
    source: &mut CibSource,
    document: &Element,
    selector: &AttributeSelector,
    value: &str,
) -> Result<ToolOutput, ToolOutput> {
    let found = selector.find(document);
    if selector.pattern.is_none() && found.len() > 1 {
        let choose =
            "Please choose from one of the matches below and supply the 'id' with --attr-id";
        return Err(ToolOutput {
            out: list_ambiguous(selector, &found).out,
            ..fail(ExitCode::Multiple, choose)
        });
    }
    if selector.pattern.is_some() && found.is_empty() {
        return Ok(ToolOutput::default());
    }
    // Target the whole CIB unless the section is `nodes` or `status`, because any other section may
    // not exist yet.
    let target = || match selector.section.document_section() {
        section @ ("nodes" | "status") => Target::Section(section.to_owned()),
        _ => Target::Document,
    };
    let requests = if found.is_empty() {
        let xml = selector.new_pair(document, value).ok_or_else(no_such)?;
        vec![Request::Modify { target: target(), xml, allow_create: true }]
    } else {
        found
            .iter()
            .map(|pair| {
                let xml = Element::new("nvpair")
                    .with("id", pair.id().unwrap_or_default())
                    .with("name", pair.get("name").unwrap_or_default())
                    .with("value", value);
                Request::Modify { target: target(), xml, allow_create: false }
            })
            .collect()
    };
    for request in requests {
        source.send(&request).map_err(|error| {
            let name = selector.name.as_deref().unwrap_or_default();
            let set = selector.set.as_deref().unwrap_or("<null>");
            let section = selector.section.name();
            refused(&error, &format!("setting {name}={value} (section={section}, set={set})"))
        })?;
    }
    Ok(ToolOutput::default())
}

fn delete(
    source: &mut CibSource,
    document: &Element,
    selector: &AttributeSelector,
) -> Result<ToolOutput, ToolOutput> {
    let found = selector.find(document);
    if selector.pattern.is_none() && found.len() > 1 {
        // List the matches and delete nothing. Pacemaker exits with success for an ambiguous name,
        // and scripts depend on that.
        return Ok(list_ambiguous(selector, &found));
    }
    let set = selector.set.iter().map(|id| format!(" set={id}")).collect::<String>();
    let mut text = String::new();
    for pair in found {
        let id = pair.id().unwrap_or_default();
        let request = Request::Delete {
            target: Target::Section(selector.section.document_section().to_owned()),
            xml: Some(Element::new("nvpair").with("id", id)),
        };
        source.send(&request).map_err(|error| refused(&error, &format!("deleting {id}")))?;
        let kind = if selector.section.is_per_node() { "attribute" } else { "option" };
        let name = pair.get("name").unwrap_or_default();
        let _infallible =
            writeln!(text, "Deleted {} {kind}: id={id}{set} name={name}", selector.section.name());
    }
    Ok(ToolOutput::text(text))
}

const USAGE: &str = "\
crm_attribute - query and change options of the cluster and attributes of nodes
Usage: crm_attribute <command> -n NAME [options]

Commands (without one: query):
 -G, --query              Query the current value
 -v, --update=VALUE       Set the value
 -D, --delete             Delete the attribute or option
 -L, --list-options=cluster
                          List the options of the cluster (with --all also the rare ones)

Which attribute:
 -n, --name=NAME          Its name; for queries not needed: all are shown then
 -P, --pattern=REGEX      All whose name matches
 -p, --promotion[=RES]    The promotion score of a resource: RES, or the one an agent runs for
 -N, --node=NODE          An attribute of this node (not an option of the cluster)
 -l, --lifetime=LIFETIME  reboot: as long as the node's membership; forever: until deleted
 -z, --utilization        A utilization attribute of the node
 -t, --type=SECTION       nodes, status, crm_config, rsc_defaults, op_defaults, tickets;
                          of -l and -t, the last counts
 -s, --set-name=ID        In the set with this XML id
 -i, --id=ID              With this XML id

Options:
 -d, --default=VALUE      Show this where there is none
 -q, --quiet              Show the value only
 -W, --wait=UNTIL         no or local: a change always returns when this node has it
     --output-as=FORMAT   text, xml or none
 -h, --help               This text
 -$, --version            Version information

Examples:

  crm_attribute --node ser1 --name location --update office
  crm_attribute --node ser1 --name location --query
  crm_attribute --name stonith-enabled --query --quiet
  crm_attribute --promotion=db --node ser1 --update 100
";

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::super::options::Options;
    use super::{Command, SPECS, Section, name, section, verb, with_promotion};

    fn options(words: &[&str]) -> Options {
        let words: Vec<String> = words.iter().map(|w| (*w).to_owned()).collect();
        Options::parse(&with_promotion(&words), &SPECS).unwrap()
    }

    #[test]
    fn options_select_the_same_section_as_in_pacemaker() {
        for (words, expected) in [
            (&["-n", "a", "-G"][..], Section::Options),
            (&["-N", "ser1", "-n", "a", "-G"], Section::Nodes),
            (&["-N", "ser1", "-n", "a", "-l", "reboot", "-v", "1"], Section::Status),
            (&["-t", "status", "-n", "terminate", "-N", "x", "-v", "true"], Section::Status),
            (&["-t", "reboot", "-n", "a", "-v", "true"], Section::Status),
            (&["-l", "forever", "-n", "a"], Section::Nodes),
            (&["-l", "reboot", "-t", "nodes"], Section::Nodes),
            (&["-t", "crm_config", "-l", "reboot"], Section::Status),
            (&["-N", "x", "-z", "-n", "cpu", "-G"], Section::Utilization),
            (&["-p", "db", "-v", "1"], Section::Status),
            (&["-p", "db", "-l", "forever", "-v", "1"], Section::Nodes),
            (&["-t", "rsc_defaults", "-n", "a"], Section::ResourceDefaults),
        ] {
            assert_eq!(section(&options(words)).unwrap(), expected, "{words:?}");
        }
        let bad = section(&options(&["-l", "long", "-n", "a"])).unwrap_err();
        assert_eq!(bad.code, Some(ExitCode::Protocol));
    }

    #[test]
    fn an_invalid_wait_is_not_reported_as_xml() {
        let words = ["--output-as=xml", "--wait=always"].map(str::to_owned);
        let output = super::answer(&words).unwrap_err();
        assert_eq!((output.out.as_str(), output.code), ("", Some(ExitCode::Usage)));
    }

    #[test]
    fn an_empty_last_argument_leaves_its_space_in_the_request() {
        let output = super::frame::xml(super::TOOL, &["-v", ""].map(str::to_owned), Vec::new());
        assert!(output.out.contains("request=\"crm_attribute -v \""), "{}", output.out);
    }

    #[test]
    fn promotion_scores_are_named_after_their_resource() {
        for words in
            [&["-p", "db", "-G"][..], &["--promotion=db"], &["--promotion", "db"], &["-pdb"]]
        {
            assert_eq!(name(&options(words)).unwrap().as_deref(), Some("master-db"), "{words:?}");
        }
        assert_eq!(verb(&options(&["-n", "a", "-v", "1"])), Command::Update("1".into()));
        assert_eq!(verb(&options(&["-n", "a", "-D"])), Command::Delete);
        assert_eq!(verb(&options(&["-n", "a"])), Command::Query);
    }
}
