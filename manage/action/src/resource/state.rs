//! The actions that start, stop, delete and clean up resources.

use pcs::resource::{Kind, enable};

use super::kind::{is_fence_device, of_kind, on, split_by_kind};
use crate::ResourceMeta;
use crate::prelude::*;
use crate::syntax::Note;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("resource", "delete|remove", parse_delete, "<id>... [--force]", "Stop and delete resources, groups, clones or bundles").also(DELETE),
    command("resource", "enable", parse_enable, "<id>... [--wait[=<n>]]", "Let the cluster start resources").also("-f"),
    command("resource", "disable", parse_disable, "<id>... [--safe [--brief] [--no-strict]] [--simulate [--brief]] [--wait[=<n>]]", "Make the cluster stop resources").also("-f --force"),
    command("resource", "safe-disable", parse_safe_disable, "<id>... [--brief] [--no-strict] [--simulate [--brief]] [--wait[=<n>]] [--force]", "Disable resources only if no other resource is affected"),
    command("resource", "restart", parse_restart, "<id> [<node>] [--wait[=<n>]]", "Stop a resource and start it again").also("--plan"),
    command("resource", "manage", parse_manage, "<id>... [--monitor]", "Let the cluster manage resources again").also("-f"),
    command("resource", "unmanage", parse_manage, "<id>... [--monitor]", "Make the cluster neither start nor stop resources").also("-f"),
    command("resource", "cleanup", parse_cleanup, CLEANUP, "Clear the failures of resources, so that the cluster retries them").also(FORGET),
    command("resource", "refresh", parse_refresh, REFRESH, "Clear the operation history of resources, and probe them again").also(FORGET),
    command("stonith", "delete|remove", parse_delete, "<id>... [--force]", "Delete fence devices").also(DELETE),
    command("stonith", "enable", parse_enable, "<id>... [--wait[=<n>]]", "Enable fence devices").also("-f"),
    command("stonith", "disable", parse_disable, "<id>... [--wait[=<n>]]", "Disable fence devices").also("-f --force --brief --safe --simulate --no-strict").hinted(),
    command("stonith", "cleanup", parse_cleanup, CLEANUP, "Clear the failures of fence devices, so that the cluster retries them").also(FORGET),
    command("stonith", "refresh", parse_refresh, REFRESH, "Clear the operation history of fence devices, and probe them again").also(FORGET),
];

const DELETE: &str = "-f --future --no-skip --wait";
const CLEANUP: &str = "[<id>] [node=<node>] [operation=<action> [interval=<time>]] [--strict]";
const REFRESH: &str = "[<id>] [node=<node>] [--strict]";
const FORGET: &str = "--full --node= --plan";

/// Stops and deletes resources, with their constraints.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceDelete {
    pub resource: Names,
    /// The kind that the command requires. By default, it is that of the resources.
    #[serde(skip)]
    pub kind: Option<Kind>,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    words::reject_duplicates(input.some(words)?)?;
    Ok(ResourceDelete { resource: words.into(), kind: Some(input.kind()) }.into())
}

impl ResourceDelete {
    /// Returns the kind that the resources must have.
    pub fn kind(&self, cib: &Element) -> Kind {
        let fits = || Kind::Resource.fits(cib, &self.resource);
        self.kind.unwrap_or_else(|| if fits() { Kind::Resource } else { Kind::FenceDevice })
    }
}

impl Definition for ResourceDelete {
    fn title(&self) -> String {
        match self.resource.is_empty() {
            true => "Delete resources".to_owned(),
            false => format!("Delete {}", names(&*self.resource, "resources")),
        }
    }

    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        let of_kind = || vec![Self { kind: Some(self.kind(cib)), ..self.clone() }.into()];
        let alone = |resource| Self { resource, kind: None }.into();
        self.kind
            .is_none()
            .then(|| split_by_kind(cib, &self.resource, alone).unwrap_or_else(of_kind))
    }

    fn print(&self, cib: &Element) -> CommandLine {
        pcs(&format!("{} delete", self.kind(cib).command()))
            .distinct_names("resource", &self.resource)
    }
}

/// Checks the resources of `enable`, `disable`, `manage` and `unmanage`.
fn parse_ids(input: &mut Input<'_>, words: &[String], verb: &str, instead: &str) -> Parsed<Names> {
    if words.is_empty() {
        return fail(format!("You must specify {}(s) to {verb}", input.kind().noun()));
    }
    input.require_own_kind(words, instead)?;
    Ok(words.into())
}

/// Lets resources start.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceEnable {
    pub resource: Names,
}

fn parse_enable(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(ResourceEnable { resource: parse_ids(input, words, "enable", "enable")? }.into())
}

impl Definition for ResourceEnable {
    fn title(&self) -> String {
        format!("Enable {}", names(&*self.resource, "resources"))
    }

    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        split_by_kind(cib, &self.resource, |resource| Self { resource }.into())
    }

    fn print(&self, cib: &Element) -> CommandLine {
        of_kind(cib, "enable", &self.resource)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        enable::enable(env, &self.resource)
    }
}

/// Stops resources, and keeps them stopped.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceDisable {
    pub resource: Names,
}

fn parse_disable(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if input.kind() == Kind::FenceDevice && input.has("-f") {
        input.refuse(&["--brief", "--no-strict", "--safe", "--simulate"], true)?;
    }
    let resource = parse_ids(input, words, "disable", "disable")?;
    let given: Vec<_> =
        ["--simulate", "--wait", "-f"].into_iter().filter(|one| input.has(one)).collect();
    if given.len() > 1 {
        return fail(format!("Only one of {} can be used", pcs::text::quoted(given)));
    }
    if let Some(option) =
        ["--safe", "--no-strict"].into_iter().find(|one| input.has(one) && input.has("-f"))
    {
        return fail(format!("'{option}' cannot be used with '-f'"));
    }
    if input.has("--brief") && !input.has("--simulate") && !input.has("--safe") {
        return fail("'--brief' cannot be used without '--simulate' or '--safe'");
    }
    Ok(ResourceDisable { resource }.into())
}

fn parse_safe_disable(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if words.is_empty() {
        return fail("You must specify resource(s) to disable");
    }
    if input.has("--simulate") && input.has("--wait") {
        return fail("Only one of '--simulate', '--wait' can be used");
    }
    Ok(ResourceDisable { resource: words.into() }.into())
}

impl Definition for ResourceDisable {
    fn title(&self) -> String {
        format!("Disable {}", names(&*self.resource, "resources"))
    }

    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        split_by_kind(cib, &self.resource, |resource| Self { resource }.into())
    }

    fn print(&self, cib: &Element) -> CommandLine {
        of_kind(cib, "disable", &self.resource)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        enable::disable(env, &self.resource, force)
    }
}

/// Lets the cluster start and stop resources again.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceManage {
    pub resource: Names,
    /// `true` to also enable their monitors.
    #[serde(default)]
    pub monitor: bool,
}

/// Makes the cluster neither start nor stop resources.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceUnmanage {
    pub resource: Names,
    /// `true` to also disable their monitors.
    #[serde(default)]
    pub monitor: bool,
}

fn parse_manage(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (resource, monitor) =
        (parse_ids(input, words, input.command(), "")?, input.has("--monitor"));
    Ok(match input.command() {
        "manage" => ResourceManage { resource, monitor }.into(),
        _ => ResourceUnmanage { resource, monitor }.into(),
    })
}

/// Sets `is-managed` of the fence devices among `ids` directly, because `pcs resource manage`
/// refuses them. Returns `None` if there are none.
fn manage_devices(
    cib: &Element,
    ids: &[String],
    value: &str,
    others: impl Fn(Names) -> Action,
) -> Option<Vec<Action>> {
    let one = |id: &String| match is_fence_device(cib, id) {
        true => ResourceMeta { resource: id.clone(), meta: [("is-managed", value)].into() }.into(),
        false => others(id.as_str().into()),
    };
    ids.iter().any(|id| is_fence_device(cib, id)).then(|| ids.iter().map(one).collect())
}

impl Definition for ResourceManage {
    fn title(&self) -> String {
        format!("Manage {} again", names(&*self.resource, "resources"))
    }

    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        manage_devices(cib, &self.resource, "true", |resource| Self { resource, ..*self }.into())
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource manage")
            .some_names("resource", &self.resource)
            .flag("--monitor", self.monitor)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        enable::manage(env, &self.resource, self.monitor)
    }
}

impl Definition for ResourceUnmanage {
    fn title(&self) -> String {
        format!("Stop managing {}", names(&*self.resource, "resources"))
    }

    fn equivalent(&self, cib: &Element) -> Option<Vec<Action>> {
        manage_devices(cib, &self.resource, "false", |resource| Self { resource, ..*self }.into())
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource unmanage")
            .some_names("resource", &self.resource)
            .flag("--monitor", self.monitor)
    }

    fn edit(&self, env: &mut Environment<'_>, _: bool) -> Outcome {
        enable::unmanage(env, &self.resource, self.monitor)
    }
}

/// Stops a resource and starts it again.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceRestart {
    pub resource: String,
    pub node: Option<String>,
}

fn parse_restart(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    match words {
        [] => fail("You must specify a resource to restart"),
        [id] | [id, _] => {
            Ok(ResourceRestart { resource: id.clone(), node: words.get(1).cloned() }.into())
        }
        _ => input.usage(),
    }
}

impl Definition for ResourceRestart {
    fn title(&self) -> String {
        format!("Restart {}{}", self.resource, title::on(self.node.as_ref()))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("resource restart").name("resource", &self.resource).names("node", &self.node)
    }
}

/// The arguments that select failures: `[ID] [node=NODE] [operation=NAME [interval=TIME]]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FailureFilter {
    pub resource: Option<String>,
    pub node: Option<String>,
    pub operation: Option<String>,
    /// The interval as it was typed, and in seconds.
    pub interval: Option<(String, u64)>,
}

impl FailureFilter {
    pub fn parse(words: &[String], note: &mut dyn FnMut(Note)) -> Parsed<Self> {
        const NAMES: [&str; 3] = ["node", "operation", "interval"];
        let (resource, rest) = words::optional_name(words);
        let mut options = words::options(rest)?;
        words::reject_unknown(&options, &NAMES)?;
        let [node, operation, interval] = NAMES.map(|name| options.take(name));
        let Some(text) = interval else {
            return Ok(Self { resource, node, operation, interval: None });
        };
        let lack =
            "If option 'interval' is specified, option 'operation' must be specified as well";
        match (pcs::options::seconds(&text), &operation) {
            (Some(seconds), Some(_)) => {
                Ok(Self { resource, node, operation, interval: Some((text, seconds)) })
            }
            (Some(_), None) => fail(lack),
            (None, _) => {
                operation.is_none().then(|| note(Note::Error(lack.to_owned())));
                fail(format!(
                    "'{text}' is not a valid interval value, use time interval (e.g. 1, 2s, 3m, 4h, ...)"
                ))
            }
        }
    }
}

fn parse_filter(input: &mut Input<'_>, words: &[String]) -> Parsed<FailureFilter> {
    let filter = FailureFilter::parse(words, &mut |note| input.note(note))?;
    // `--node` is the syntax of pcs 0.9.
    Ok(FailureFilter { node: filter.node.or(input.value("--node")), ..filter })
}

fn forget(
    cib: &Element,
    verb: &str,
    resource: &Option<String>,
    node: &Option<String>,
) -> CommandLine {
    let line =
        resource.as_ref().map_or_else(|| pcs(&format!("resource {verb}")), |id| on(cib, verb, id));
    node.iter().fold(line, |line, node| line.check_name("node", node).pair("node", node))
}

/// Forgets the failures of one resource or of all.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceCleanup {
    pub resource: Option<String>,
    pub node: Option<String>,
    /// The operation whose failures are forgotten, such as `monitor`. The default is all.
    pub operation: Option<String>,
    /// The interval of that operation.
    pub interval_seconds: Option<u64>,
}

fn parse_cleanup(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let FailureFilter { resource, node, operation, interval } = parse_filter(input, words)?;
    Ok(ResourceCleanup {
        resource,
        node,
        operation,
        interval_seconds: interval.map(|(_, seconds)| seconds),
    }
    .into())
}

impl Definition for ResourceCleanup {
    fn title(&self) -> String {
        let kind = self.operation.as_ref().map(|name| format!("{name} ")).unwrap_or_default();
        let on = title::on(self.node.as_ref());
        match &self.resource {
            Some(resource) => format!("Forget the {kind}failures of {resource}{on}"),
            None => format!("Forget all {kind}failures{on}"),
        }
    }

    fn print(&self, cib: &Element) -> CommandLine {
        let interval = self.interval_seconds.map(|seconds| format!("{seconds}s"));
        let is_whole = interval.is_none() || self.operation.is_some();
        let line = forget(cib, "cleanup", &self.resource, &self.node);
        let line = line.require(is_whole, "operation", "An interval needs an operation.");
        line.each("operation", &self.operation).each("interval", &interval)
    }
}

/// Forgets the history of one resource or of all, and probes them again.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceRefresh {
    pub resource: Option<String>,
    pub node: Option<String>,
    /// `true` for all resources. It is required without a resource.
    #[serde(default)]
    pub all: bool,
}

fn parse_refresh(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let FailureFilter { resource, node, .. } = parse_filter(input, words)?;
    Ok(ResourceRefresh { all: resource.is_none(), resource, node }.into())
}

impl Definition for ResourceRefresh {
    fn title(&self) -> String {
        format!(
            "Probe {} again{}",
            names(&self.resource, "resources"),
            title::on(self.node.as_ref())
        )
    }

    fn print(&self, cib: &Element) -> CommandLine {
        let line = forget(cib, "refresh", &self.resource, &self.node);
        line.require(
            self.all == self.resource.is_none(),
            "resource",
            "Give either a resource or 'all'.",
        )
    }
}
