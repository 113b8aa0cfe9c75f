//! `stonith_admin`: fences nodes and queries fence agents, devices and the fencing history.

use std::fmt::Write as _;
use std::future::Future;

use cib::Element;
use exec::secrets::Secrets;
use model::ExitCode;
use pcs::agent::AgentName;
use pcs::metadata::Validation;
use pengine::FenceDevice;
use status::fencings::{self, Fencing, Outcome};
use stonithd::agent;
use stonithd::coverage::{self, Targets};
use wire::tools::action::{ConfirmOff, Fence, ForgetFencings, Kind};

use client::agent_files;
use client::cib_source::CibSource;
use client::live::{Live, LiveError};

use super::answer::ToolOutput;
use super::frame::{self, Reply, with_text};
use super::options::{Options, Spec, Takes};

const TOOL: &str = "stonith_admin";

const SPECS: [Spec; 38] = [
    ('?', "help", Takes::Nothing),
    (' ', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('R', "register", Takes::Value),
    ('D', "deregister", Takes::Value),
    ('r', "register-level", Takes::Value),
    ('d', "deregister-level", Takes::Value),
    ('l', "list", Takes::Value),
    ('L', "list-registered", Takes::Nothing),
    ('I', "list-installed", Takes::Nothing),
    ('s', "list-targets", Takes::Value),
    ('M', "metadata", Takes::Nothing),
    ('Q', "query", Takes::Value),
    ('H', "history", Takes::Value),
    ('h', "last", Takes::Value),
    ('K', "validate", Takes::Nothing),
    ('F', "fence", Takes::Value),
    ('U', "unfence", Takes::Value),
    ('B', "reboot", Takes::Value),
    ('C', "confirm", Takes::Value),
    ('c', "cleanup", Takes::Nothing),
    ('b', "broadcast", Takes::Nothing),
    ('a', "agent", Takes::Value),
    ('o', "option", Takes::Value),
    ('e', "env-option", Takes::Value),
    ('T', "tag", Takes::Value),
    ('v', "device", Takes::Value),
    ('i', "index", Takes::Value),
    ('t', "timeout", Takes::Value),
    ('y', "delay", Takes::Value),
    ('n', "as-node-id", Takes::Nothing),
    (' ', "tolerance", Takes::Value),
    (' ', "html-cgi", Takes::Nothing),
    (' ', "html-stylesheet", Takes::Value),
    (' ', "html-title", Takes::Value),
];

const COMMANDS: [&str; 17] = [
    "register",
    "deregister",
    "register-level",
    "deregister-level",
    "list",
    "list-registered",
    "list-installed",
    "list-targets",
    "metadata",
    "query",
    "history",
    "last",
    "validate",
    "fence",
    "unfence",
    "reboot",
    "confirm",
];

/// Runs `stonith_admin`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    let xml = frame::wants_xml(&options)?;
    let reply = execute(&options).map_err(|answer| frame::failed(TOOL, arguments, xml, answer))?;
    Ok(reply.render(TOOL, arguments, xml))
}

fn execute(options: &Options) -> Result<Reply, ToolOutput> {
    let Some(command) = options.last_of(&COMMANDS) else {
        return Err(ToolOutput {
            err: USAGE.to_owned(),
            code: Some(ExitCode::Usage),
            ..ToolOutput::default()
        });
    };
    match command {
        "list-installed" => Ok(list_output(AGENTS, &agent_files::agents("stonith"))),
        "metadata" => metadata(options),
        "validate" => validate(options),
        "list-registered" => Ok(list_output(DEVICES, &devices()?)),
        "register" | "deregister" | "register-level" | "deregister-level" => Err(fail(
            ExitCode::UnimplementFeature,
            "devices and levels can only be registered in the configuration; use `pcs stonith \
             create`, `pcs stonith delete` and `pcs stonith level`",
        )),
        "list" => devices_for(options.value("list").unwrap_or_default()),
        "list-targets" => targets(options.value("list-targets").unwrap_or_default()),
        "query" => query(options.value("query").unwrap_or_default()),
        "history" => history(options),
        "last" => last(options.value("last").unwrap_or_default()),
        "confirm" => {
            let target = options.value("confirm").unwrap_or_default().to_owned();
            match frame::session(TOOL).check_confirmation(&target) {
                Ok(()) => act(options, Kind::ConfirmOff(ConfirmOff { target })),
                Err(admin::Error::NotRunning { .. }) => Err(no_fencer(&LiveError::NotRunning)),
                Err(error) => Err(fail(error.exit_code(), error.to_string())),
            }
        }
        "fence" => fence(options, "fence", "off"),
        "reboot" => fence(options, "reboot", "reboot"),
        _ => fence(options, "unfence", "on"),
    }
}

/// Parses the value of a duration option into milliseconds.
fn time(options: &Options, option: &str) -> Result<Option<u64>, ToolOutput> {
    let Some(text) = options.value(option) else { return Ok(None) };
    match frame::milliseconds(text) {
        Some(ms) => Ok(Some(ms)),
        None => {
            Err(fail(ExitCode::Usage, format!("--{option}: invalid time `{text}`; use 30 or 30s")))
        }
    }
}

fn fence(options: &Options, option: &str, action: &str) -> Result<Reply, ToolOutput> {
    // A delay of -1 also disables the devices' own delays.
    let without_delay = options.value("delay").is_some_and(|text| text.trim() == "-1");
    let delay_ms = if without_delay { None } else { Some(time(options, "delay")?.unwrap_or(0)) };
    let target = options.value(option).unwrap_or_default().to_owned();
    act(
        options,
        Kind::Fence(Fence {
            target,
            action: action.to_owned(),
            timeout_ms: time(options, "timeout")?.unwrap_or(0),
            delay_ms,
            tolerance_ms: time(options, "tolerance")?.unwrap_or(0),
        }),
    )
}

fn live() -> Result<Live, ToolOutput> {
    Live::connect(TOOL).map_err(|error| no_fencer(&error))
}

fn no_fencer(error: &LiveError) -> ToolOutput {
    fail(error.code(), format!("Could not connect to fencer: {error}"))
}

/// Returns the client's name for the fencing history, which includes `--tag`.
fn client_name(options: &Options) -> String {
    options.value("tag").map_or_else(|| TOOL.to_owned(), |tag| format!("{TOOL}.{tag}"))
}

fn act(options: &Options, kind: Kind) -> Result<Reply, ToolOutput> {
    let mut live = Live::connect(&client_name(options)).map_err(|error| no_fencer(&error))?;
    let may_warn = matches!(kind, Kind::ConfirmOff(_));
    let outcome = live.act(kind).map_err(|error| fail(error.code(), error.to_string()))?;
    match ExitCode::from_code(outcome.code) {
        ExitCode::Ok if may_warn && !outcome.message.is_empty() => {
            let err = format!("warning: {}\n", outcome.message);
            Ok(ToolOutput { err, ..ToolOutput::default() }.into())
        }
        ExitCode::Ok => Ok(Reply::default()),
        code => Err(fail(code, outcome.message)),
    }
}

/// Shows or clears the fencing history of one node, or of all nodes (`*`).
fn history(options: &Options) -> Result<Reply, ToolOutput> {
    let node = options.value("history").filter(|name| !matches!(*name, "" | "*"));
    if options.has("cleanup") {
        let target = node.unwrap_or_default().to_owned();
        act(options, Kind::ForgetFencings(ForgetFencings { target }))?;
        let whose = node.map(|name| format!(" for node {name}")).unwrap_or_default();
        return Ok(Reply::new(format!("cleaning up fencing-history{whose}\n"), Vec::new()));
    }
    let info = live()?.info().map_err(|error| fail(error.code(), error.to_string()))?;
    let mut all = info.fencings;
    all.retain(|fencing| node.is_none_or(|name| fencing.target == name));
    let done = fencings::with_outcome(&all, Outcome::Done);
    if options.has("quiet") {
        let newest = done.first().and_then(|fencing| fencing.ended).unwrap_or(0);
        return Ok(Reply::new(format!("{newest}\n"), vec![history_element(&all)]));
    }
    let shown: Vec<String> = if options.has("verbose") {
        let pending = fencings::with_outcome(&all, Outcome::Pending);
        let mut ended: Vec<&Fencing> = all.iter().filter(|one| one.ended.is_some()).collect();
        ended.reverse();
        pending.into_iter().chain(ended).map(Fencing::line).collect()
    } else {
        done.into_iter()
            .take(if node.is_some() { 1 } else { usize::MAX })
            .map(Fencing::line)
            .collect()
    };
    let mut text: String = shown.iter().map(|line| format!("{line}\n")).collect();
    let events = if shown.len() == 1 { "event" } else { "events" };
    let _infallible = writeln!(text, "\n{} {events} found", shown.len());
    Ok(Reply::new(text, vec![history_element(&all)]))
}

fn history_element(all: &[Fencing]) -> Element {
    list_element("fencing history", fencings::xml(all).children().cloned().collect())
}

fn last(node: &str) -> Result<Reply, ToolOutput> {
    let info = live()?.info().map_err(|error| fail(error.code(), error.to_string()))?;
    let by_id = info.nodes.iter().find(|known| known.id.to_string() == node);
    let name = by_id.map_or(node, |known| known.name.as_str());
    let was_off = |fencing: &&Fencing| {
        fencing.action != "on" && fencing.outcome == Outcome::Done && !fencing.refuted
    };
    let own = info.fencings.iter().filter(was_off).filter(|fencing| fencing.target == name);
    let ended = own.filter_map(|fencing| fencing.ended).max();
    Ok(last_output(name, ended))
}

/// Formats the time of a node's last fencing. The XML has no element if there was none.
fn last_output(name: &str, ended: Option<i64>) -> Reply {
    let Some(when) = ended.map(status::clock::local_text) else {
        return Reply::new(format!("Node {name} has never been fenced\n"), Vec::new());
    };
    let xml = Element::new("last-fenced").with("target", name).with("when", &when);
    Reply::new(format!("Node {name} last fenced at: {when}\n"), vec![xml])
}

/// Runs a future to completion on a new single-threaded runtime.
fn wait<T>(operation: impl Future<Output = T>) -> Result<T, ToolOutput> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map(|runtime| runtime.block_on(operation)).map_err(|error| fail(ExitCode::OsErr, error))
}

fn secrets() -> Secrets {
    let paths = model::Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    Secrets::below(paths.secrets_dir())
}

/// Returns the configured fence devices, with their rules evaluated for the local node.
fn configured_devices() -> Result<Vec<FenceDevice>, ToolOutput> {
    let document = CibSource::open().and_then(|mut source| source.query()).map_err(|error| {
        fail(error.code(), format!("Could not connect to fencer: {}", error.chain()))
    })?;
    let document = cib::upgrade::to_current(&document).unwrap_or(document);
    let devices = pengine::fence_devices(&document, status::clock::scheduler().0);
    let local_node = live().ok().and_then(|mut live| live.info().ok()).map(|info| info.local_node);
    let local_node = local_node.unwrap_or_default();
    Ok(devices.iter().map(|device| device.on(&local_node).into_owned()).collect())
}

fn device(id: &str) -> Result<FenceDevice, ToolOutput> {
    let found = configured_devices()?.into_iter().find(|device| device.id == id);
    found.ok_or_else(|| fail(ExitCode::NoSuch, format!("there is no fence device `{id}`")))
}

/// Lists the devices that can fence a node.
fn devices_for(node: &str) -> Result<Reply, ToolOutput> {
    let (mut names, mut failures) = (Vec::new(), Vec::new());
    let secrets = secrets();
    for device in configured_devices()? {
        match wait(coverage::can_fence(&device, &[node.to_owned()], &secrets))?.pop() {
            Some(Ok(true)) => names.push(device.id),
            Some(Ok(false)) | None => {}
            Some(Err(why)) => failures.push(format!("{}: {why}", device.id)),
        }
    }
    if names.is_empty() && !failures.is_empty() {
        return Err(fail(ExitCode::Error, failures.join("; ")));
    }
    Ok(list_output(DEVICES, &names))
}

/// Lists the nodes that a device can fence.
fn targets(id: &str) -> Result<Reply, ToolOutput> {
    let device = device(id)?;
    match wait(coverage::targets(&device, &secrets()))? {
        Ok(Targets::Listed(names)) => Ok(list_output(TARGETS, &names)),
        Ok(Targets::All) => Ok(Reply::new(format!("{id} can fence every node\n"), Vec::new())),
        Ok(Targets::Unlisted) => Err(fail(
            ExitCode::Error,
            format!(
                "{id} cannot list its targets; use `{TOOL} --list NODE` to check a single node"
            ),
        )),
        Err(why) => Err(fail(ExitCode::Error, format!("{id}: {why}"))),
    }
}

/// Runs a fence device's monitor action.
fn query(id: &str) -> Result<Reply, ToolOutput> {
    let device = device(id)?;
    match wait(agent::monitor(&device, &secrets()))? {
        Ok(_) => Ok(Reply::default()),
        Err(why) => Err(fail(ExitCode::Error, format!("{id}: {why}"))),
    }
}

/// The words and XML names of a list.
#[derive(Clone, Copy)]
struct ListKind {
    /// The `name` of the `<list>`.
    name: &'static str,
    /// The `name` of each `<item>`.
    item: Option<&'static str>,
    /// The entries' noun in the text.
    plural: &'static str,
}

const DEVICES: ListKind =
    ListKind { name: "registered fence devices", item: Some("device"), plural: "fence devices" };
const AGENTS: ListKind = ListKind { name: "installed fence devices", ..DEVICES };
const TARGETS: ListKind = ListKind { name: "fence targets", item: None, plural: "targets" };

fn list_element(name: &str, entries: Vec<Element>) -> Element {
    let list = Element::new("list").with("name", name).with("count", entries.len().to_string());
    entries.into_iter().fold(list, Element::with_child)
}

fn list_output(kind: ListKind, names: &[String]) -> Reply {
    let (mut text, mut items) = (String::new(), Vec::new());
    for name in names {
        let mut item = with_text("item", name);
        if let Some(label) = kind.item {
            item.set("name", label);
        }
        items.push(item);
        let _infallible = writeln!(text, "{name}");
    }
    let plural = kind.plural;
    let _infallible = match names.len() {
        0 => writeln!(text, "No {plural} found"),
        1 => writeln!(text, "1 {} found", plural.trim_end_matches('s')),
        count => writeln!(text, "{count} {plural} found"),
    };
    Reply::new(text, vec![list_element(kind.name, items)])
}

/// Returns the ids of the configured fence devices.
fn devices() -> Result<Vec<String>, ToolOutput> {
    let document = CibSource::open().and_then(|mut source| source.query()).map_err(|error| {
        fail(error.code(), format!("Could not connect to fencer: {}", error.chain()))
    })?;
    Ok(pcs::resource::primitives(&document)
        .filter(|primitive| pcs::resource::is_stonith(primitive))
        .filter_map(Element::id)
        .map(str::to_owned)
        .collect())
}

fn named_agent(options: &Options) -> Result<AgentName, ToolOutput> {
    match options.value("agent").filter(|agent| !agent.is_empty()) {
        Some(agent) => Ok(AgentName::stonith(agent)),
        None => Err(ToolOutput {
            err: "Please specify an agent to query using -a,--agent [value]\n".to_owned(),
            code: Some(ExitCode::Usage),
            ..ToolOutput::default()
        }),
    }
}

fn metadata(options: &Options) -> Result<Reply, ToolOutput> {
    let name = named_agent(options)?;
    let text = agent_files::metadata(&name).map_err(|why| {
        ToolOutput::fail(ExitCode::NoSuch, format!("Can't get fence agent meta-data: {why}"))
    })?;
    // Embed the agent's metadata as text, because it is a separate XML document.
    let xml = vec![with_text("metadata", &text)];
    let text = if text.ends_with('\n') { text } else { format!("{text}\n") };
    Ok(Reply::new(text, xml))
}

/// Returns the parameters of `--option` and `--env-option`. `variable` reads the environment.
fn parameters(
    options: &Options,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<Vec<(String, String)>, ToolOutput> {
    let mut parameters = Vec::new();
    for name in options.values("env-option") {
        let key = format!("OCF_RESKEY_{name}");
        let value = variable(&key).ok_or_else(|| {
            fail(ExitCode::Usage, format!("`--env-option {name}` needs the variable {key}"))
        })?;
        parameters.push((name.to_owned(), value));
    }
    for text in options.values("option") {
        let Some((key, value)) = text.split_once('=') else {
            return Err(fail(
                ExitCode::Usage,
                format!("invalid parameter `--option {text}`; write NAME=VALUE"),
            ));
        };
        parameters.push((key.to_owned(), value.to_owned()));
    }
    Ok(parameters)
}

fn validate(options: &Options) -> Result<Reply, ToolOutput> {
    let name = named_agent(options)?;
    let parameters = parameters(options, |key| std::env::var(key).ok())?;
    let kind = &name.kind;
    agent_files::metadata(&name)
        .map_err(|why| fail(ExitCode::NoSuch, format!("there is no fence agent {kind}: {why}")))?;
    let Some(result) = agent_files::validate(&name, &parameters) else {
        return Err(fail(
            ExitCode::Error,
            format!("the fence agent {kind} could not check its parameters"),
        ));
    };
    Ok(validation_output(kind, options.value("device"), &result))
}

/// Formats the result of a validation. The original pcs reads the agent's messages from the XML.
fn validation_output(agent: &str, device: Option<&str>, result: &Validation) -> Reply {
    /// Pacemaker's return code for an unspecific error, `pcmk_rc_error`.
    const FAILED: &str = "-1001";
    let mut command = Element::new("command").with("code", if result.valid { "0" } else { FAILED });
    if !result.output.is_empty() {
        command.push(with_text("output", &result.output.join("\n")).with("source", "stderr"));
    }
    let mut xml =
        Element::new("validate").with("agent", agent).with("valid", result.valid.to_string());
    if let Some(device) = device {
        xml.set("device", device);
    }
    let output = if result.valid {
        ToolOutput::text(format!("Validation of {agent} succeeded\n"))
    } else {
        let reasons = result.output.join("; ");
        ToolOutput::fail(ExitCode::Error, format!("Validation of {agent} failed: {reasons}"))
    };
    Reply { output, parts: vec![xml.with_child(command)] }
}

const USAGE: &str = "\
stonith_admin - fence agents and fence devices
Usage: stonith_admin <command> [options]

Fencing:
 -B, --reboot=HOST        Switch a node off and on again
 -F, --fence=HOST         Switch a node off
 -U, --unfence=HOST       Switch a node on, or give it its storage back
 -C, --confirm=HOST       Say that a node is off; only when you have made sure of it
 -t, --timeout=TIME       How long a device may take (stonith-timeout)
 -y, --delay=TIME         On top of the devices' own delays; -1 for no delay at all
 -T, --tag=TAG            Add this word to the client's name in the history
     --tolerance=TIME     Do nothing if the same was done no longer than this ago

Questions:
 -H, --history=NODE       The fencings of a node, or of all (*); with -V those that failed, too,
                          with -q only the time of the last one, with --cleanup forget them
 -h, --last=NODE          When a node was fenced last
 -L, --list-registered    The devices that are configured
 -l, --list=HOST          The devices that can fence a node
 -s, --list-targets=DEVICE  The nodes that a device can fence
 -Q, --query=DEVICE       Ask a device whether it is there

Agents:
 -I, --list-installed     The fence agents there are
 -M, --metadata           The metadata of an agent (needs -a)
 -K, --validate           Have an agent check parameters (needs -a; see -o)
 -a, --agent=AGENT        The agent
 -o, --option=NAME=VALUE  A parameter (may be given several times)
 -e, --env-option=NAME    A parameter whose value is in the variable OCF_RESKEY_NAME

     --output-as=FORMAT   text or xml
 -?, --help               This text
 -$, --version            Version information

Devices are configured with `pcs stonith`.
";

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::{
        AGENTS, DEVICES, Fencing, Options, SPECS, Validation, answer, client_name, history_element,
        last_output, list_output, parameters, validation_output,
    };

    fn options(line: &str) -> Options {
        Options::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>(), &SPECS).unwrap()
    }

    #[test]
    fn parameters_come_from_options_and_from_the_environment() {
        let variable = |key: &str| (key == "OCF_RESKEY_login").then(|| "admin".to_owned());
        let found = parameters(&options("-e login -o ip=a=b"), variable).unwrap();
        let expected = [("login", "admin"), ("ip", "a=b")];
        assert_eq!(found, expected.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let refused = parameters(&options("-e password"), variable).unwrap_err();
        assert_eq!(refused.code, Some(ExitCode::Usage));
    }

    #[test]
    fn the_tag_is_part_of_the_client_name() {
        assert_eq!(client_name(&options("-F ser2 --tag drbd")), "stonith_admin.drbd");
        assert_eq!(client_name(&options("-F ser2")), "stonith_admin");
    }

    #[test]
    fn a_failed_validation_has_the_messages_of_the_agent_in_xml() {
        let result =
            Validation { valid: false, is_installed: true, output: vec!["wrong login".to_owned()] };
        let reply = validation_output("fence_a", Some("power"), &result);
        assert_eq!(reply.output.code, Some(ExitCode::Error));
        assert_eq!(
            reply.parts[0].to_xml_compact(),
            "<validate agent=\"fence_a\" valid=\"false\" device=\"power\"><command code=\"-1001\">\
             <output source=\"stderr\">wrong login</output></command></validate>"
        );
    }

    #[test]
    fn xml_has_the_elements_of_the_schema() {
        assert_eq!(
            list_output(DEVICES, &["power".to_owned()]).parts[0].to_xml_compact(),
            "<list name=\"registered fence devices\" count=\"1\">\
             <item name=\"device\">power</item></list>"
        );
        let history = history_element(&[Fencing::default()]);
        assert_eq!((history.name(), history.get("count")), ("list", Some("1")));
        assert!(history.child("fence_event").is_some());
        assert!(last_output("ser2", None).parts.is_empty());
        assert!(last_output("ser2", Some(100)).parts[0].get("when").is_some());
    }

    #[test]
    fn invalid_times_are_refused_before_fencing() {
        for words in [["--reboot=ser1", "--delay=x"], ["-Fser1", "--timeout=soon"]] {
            let refused = answer(&words.map(str::to_owned)).unwrap_err();
            assert_eq!(refused.code, Some(ExitCode::Usage), "{}", refused.err);
        }
        assert_eq!(answer(&["-M".to_owned()]).unwrap_err().code, Some(ExitCode::Usage));
    }

    #[test]
    fn lists_end_with_a_count() {
        let names = ["fence_a".to_owned(), "fence_b".to_owned()];
        assert_eq!(
            list_output(AGENTS, &names).output.out,
            "fence_a\nfence_b\n2 fence devices found\n"
        );
        assert_eq!(list_output(AGENTS, &[]).output.out, "No fence devices found\n");
    }
}
