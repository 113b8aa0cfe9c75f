//! The context of one `crm_resource` invocation: options, CIB access, output and errors.

use std::time::Duration;

use cib::Element;
use model::ExitCode;
use pengine::status::Status;
use status::effective::effective;
use status::facts;
use status::seen::ClusterSnapshot;

use admin::progress::{InterruptGuard, TemporaryChange};
use admin::{Observer, Progress, Session};
use client::cib_source::{CibSource, SourceError};
use client::interrupts::SignalGuard;
use client::live::{Live, LiveError};

use super::answer::ToolOutput;
use super::frame;
use super::options::Options;
use super::resource_queries::find_instances;

pub(super) const TOOL: &str = "crm_resource";

/// A command's output, as text and as XML.
#[derive(Debug, Default)]
pub(super) struct CommandOutput {
    pub(super) text: String,
    /// The text for stderr.
    pub(super) stderr: String,
    pub(super) xml: Vec<Element>,
    /// The exit status, for a command that ran but has a nonzero result to report.
    pub(super) code: Option<ExitCode>,
}

impl CommandOutput {
    /// Creates an output that has only text and no XML elements.
    pub(super) fn text(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }
}

/// The options and CIB connection of one `crm_resource` invocation.
pub(super) struct Invocation {
    pub(super) options: Options,
    source: Option<CibSource>,
    /// The value of `--node`. After a query of the CIB, it has the CIB's spelling.
    node: Option<String>,
}

impl Invocation {
    pub(super) fn new(options: Options) -> Self {
        let given = options.value("node").or(options.value("host-uname"));
        let node = given.filter(|name| !name.is_empty()).map(str::to_owned);
        Self { options, source: None, node }
    }

    fn source(&mut self) -> Result<&mut CibSource, ToolOutput> {
        if self.source.is_none() {
            let source = CibSource::open_named(self.options.value("xml-file"));
            self.source = Some(source.map_err(|error| not_connected(&error))?);
        }
        self.source.as_mut().ok_or_else(|| fail(ExitCode::Software, "there is no configuration"))
    }

    /// Queries the CIB.
    pub(super) fn document(&mut self) -> Result<Element, ToolOutput> {
        let document = self.source()?.query().map_err(|error| not_connected(&error))?;
        self.node = self.node.take().map(|given| node_name(&document, given));
        Ok(document)
    }

    /// Returns `true` if the CIB source is the live cluster rather than a file.
    pub(super) fn is_live(&mut self) -> Result<bool, ToolOutput> {
        Ok(self.source()?.is_live())
    }

    /// Returns the name of this node in the running cluster.
    pub(super) fn this_node(&self) -> Result<String, ToolOutput> {
        live()?.info().map(|info| info.local_node).map_err(|error| no_controller(&error))
    }

    /// Returns the status of the nodes and resources in `document`, plus live information if
    /// available.
    pub(super) fn seen(&mut self, document: &Element) -> Result<ClusterSnapshot, ToolOutput> {
        let mut seen = facts::seen(document);
        if self.is_live()? {
            let info = live()?.info().map_err(|error| no_controller(&error))?;
            facts::add_live(&mut seen, &info);
        }
        Ok(seen)
    }

    /// Applies a change to the CIB.
    pub(super) fn change(&mut self, request: &cib::edit::Request) -> Result<(), ToolOutput> {
        self.source()?.send(request).map_err(|error| {
            fail(error.code(), format!("Error performing operation: {}", error.chain()))
        })
    }

    /// Returns the value of `--resource`, or a usage error if it is missing.
    pub(super) fn resource(&self) -> Result<&str, ToolOutput> {
        self.options
            .value("resource")
            .filter(|id| !id.is_empty())
            .ok_or_else(|| fail(ExitCode::Usage, "Must supply a resource id with -r"))
    }

    /// Returns the CIB element of the selected resource. For a clone instance such as `A:0`,
    /// returns the element of `A`.
    pub(super) fn element(&self, document: &Element) -> Result<Element, ToolOutput> {
        self.element_by_id(document, self.resource()?)
    }

    /// Returns an error if the selected resource does not exist.
    ///
    /// The implicit parts of a bundle count as resources, although they are not in the CIB. A
    /// member of a globally unique clone must be named with its instance number.
    pub(super) fn check_exists(
        &self,
        document: &Element,
        status: &Status,
    ) -> Result<(), ToolOutput> {
        let id = self.resource()?;
        if !find_instances(&status.resources, id).is_empty() {
            return Ok(());
        }
        let element = self.element_by_id(document, id)?;
        let mut within = element.id().and_then(|id| pcs::resource::parent(document, id));
        while let Some(above) = within {
            let unique = effective(document, above, "meta_attributes", "globally-unique");
            if unique.is_some_and(|text| pcs::options::is_true(&text)) {
                return Err(not_found(id, ""));
            }
            within = above.id().and_then(|id| pcs::resource::parent(document, id));
        }
        Ok(())
    }

    /// Returns the CIB element of the resource `id`, or an error that suggests a similar name.
    pub(super) fn element_by_id(
        &self,
        document: &Element,
        id: &str,
    ) -> Result<Element, ToolOutput> {
        find(document, id).cloned().ok_or_else(|| {
            let near = pcs::resource::near(document, id);
            let hint = near.map(|near| format!("; did you mean '{near}'?")).unwrap_or_default();
            not_found(id, &hint)
        })
    }

    /// Returns the value of `--node`, if any.
    pub(super) fn node(&self) -> Option<&str> {
        self.node.as_deref()
    }

    /// Returns the value of `--timeout`, or `None` if it is absent or zero.
    pub(super) fn timeout(&self) -> Result<Option<Duration>, ToolOutput> {
        let Some(text) = self.options.value("timeout") else { return Ok(None) };
        match frame::milliseconds(text) {
            Some(0) => Ok(None),
            Some(ms) => Ok(Some(Duration::from_millis(ms))),
            None => Err(fail(
                ExitCode::Usage,
                format!("invalid timeout `{text}`; write 30s, 500ms, 2min"),
            )),
        }
    }

    /// Returns the `NAME=VALUE` arguments, which override the resource's configured parameters.
    pub(super) fn overrides(&self) -> Result<Vec<(String, String)>, ToolOutput> {
        let pair = |word: &String| {
            let (name, value) = word.split_once('=').filter(|(name, _)| !name.is_empty())?;
            Some((name.to_owned(), value.to_owned()))
        };
        self.options
            .words
            .iter()
            .map(|word| {
                let wrong = || fail(ExitCode::Usage, format!("`{word}` is not NAME=VALUE"));
                pair(word).ok_or_else(wrong)
            })
            .collect()
    }

    /// Returns `true` if `--quiet` was given.
    pub(super) fn is_quiet(&self) -> bool {
        self.options.has("quiet")
    }
}

/// Returns the CIB's spelling of a node name, which the user may give in any case.
fn node_name(document: &Element, given: String) -> String {
    let known = status::nodes::known(document);
    if known.iter().any(|node| node.name == given) {
        return given;
    }
    let found = known.into_iter().find(|node| node.name.eq_ignore_ascii_case(&given));
    found.map_or(given, |node| node.name)
}

fn not_found(id: &str, hint: &str) -> ToolOutput {
    operation_failed(ExitCode::NoSuch, &format!("Resource '{id}' not found{hint}"))
}

/// Returns an error if `node` is given and the cluster has no such node.
pub(super) fn check_node_exists(status: &Status, node: Option<&str>) -> Result<(), ToolOutput> {
    match node {
        Some(node) if !status.nodes.iter().any(|known| known.name == node) => {
            Err(operation_failed(ExitCode::NoSuch, &format!("Node '{node}' not found")))
        }
        _ => Ok(()),
    }
}

/// Finds a resource by its id or by the id of one of its instances.
pub(super) fn find<'a>(document: &'a Element, id: &str) -> Option<&'a Element> {
    pcs::resource::find(document, id).or_else(|| {
        let (base, _) = model::split_instance(id)?;
        pcs::resource::find(document, base)
    })
}

/// Creates a failure whose message is prefixed with the tool's name.
pub(super) fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

/// Creates a failure that ends with Pacemaker's "Error performing operation" line.
pub(super) fn operation_failed(code: ExitCode, text: &str) -> ToolOutput {
    fail(code, format!("{text}\nError performing operation: {code}"))
}

fn not_connected(error: &SourceError) -> ToolOutput {
    let code = error.code();
    let mut answer = fail(code, format!("Could not connect to the CIB: {}", error.chain()));
    answer.err.push_str(&format!("Error performing operation: {code}\n"));
    answer
}

/// Creates the failure for an unreachable controller.
pub(super) fn no_controller(error: &LiveError) -> ToolOutput {
    let mut answer = fail(error.code(), format!("Error connecting to the controller: {error}"));
    answer.err.push_str(&format!("Error performing operation: {}\n", error.code()));
    answer
}

/// Connects to the running cluster.
pub(super) fn live() -> Result<Live, ToolOutput> {
    Live::connect(TOOL).map_err(|error| no_controller(&error))
}

/// A progress observer that prints nothing. It only defers interrupts while a temporary CIB change
/// is in effect, so that the change can be undone.
struct Silent;

impl Observer for Silent {
    fn progress(&self, _: Progress) {}

    fn temporary_change(&self, change: &TemporaryChange) -> Option<Box<dyn InterruptGuard>> {
        Some(Box::new(SignalGuard::new(change.to_string())))
    }
}

/// Returns an `admin` library session for the running cluster.
pub(super) fn session() -> Session {
    super::frame::session(TOOL).with_observer(Silent)
}

/// Converts an error of the `admin` library to the output and exit status of `crm_resource`.
pub(super) fn library_failure(error: &admin::Error) -> ToolOutput {
    match error {
        admin::Error::Daemon(error) => no_controller(error),
        admin::Error::NotRunning { .. } => no_controller(&LiveError::NotRunning),
        _ => fail(error.exit_code(), format!("Error performing operation: {error}")),
    }
}
