//! `crm_simulate`: shows the actions that the cluster would take and the resulting status.

use std::mem::ManuallyDrop;
use std::path::PathBuf;

use cib::Element;
use crmd::core::graph::TransitionGraph;
use crmd::simulation;
use model::calendar::{Moment, Style};
use model::{ExitCode, WallTime};
use status::{clock, typed_time};

use client::cib_source::{self, CibSource};

use super::answer::{ToolOutput, xml_input};
use super::options::{Options, Spec, Takes};
use super::simulate_events::{self, inject, specs};
use super::{frame, simulate_memory, simulate_profile, simulate_xml};

const SPECS: [Spec; 38] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('Q', "quiet", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    (' ', "output-to", Takes::Value),
    (' ', "text-fancy", Takes::Nothing),
    ('R', "run", Takes::Nothing),
    ('S', "simulate", Takes::Nothing),
    ('X', "in-place", Takes::Nothing),
    ('A', "show-attrs", Takes::Nothing),
    ('c', "show-failcounts", Takes::Nothing),
    ('s', "show-scores", Takes::Nothing),
    ('U', "show-utilization", Takes::Nothing),
    ('P', "profile", Takes::Value),
    ('N', "repeat", Takes::Value),
    ('u', "node-up", Takes::Value),
    ('d', "node-down", Takes::Value),
    ('f', "node-fail", Takes::Value),
    ('i', "op-inject", Takes::Value),
    ('F', "op-fail", Takes::Value),
    ('t', "set-datetime", Takes::Value),
    ('q', "quorum", Takes::Value),
    ('w', "watchdog", Takes::Value),
    ('g', "ticket-grant", Takes::Value),
    ('r', "ticket-revoke", Takes::Value),
    ('b', "ticket-standby", Takes::Value),
    ('e', "ticket-activate", Takes::Value),
    ('I', "save-input", Takes::Value),
    ('O', "save-output", Takes::Value),
    ('G', "save-graph", Takes::Value),
    ('D', "save-dotfile", Takes::Value),
    ('a', "all-actions", Takes::Nothing),
    ('j', "pending", Takes::Nothing),
    ('L', "live-check", Takes::Nothing),
    ('x', "xml-file", Takes::Value),
    ('p', "xml-pipe", Takes::Nothing),
];

const HELP: &str = "\
Usage: crm_simulate [OPTION...]

Show what the cluster would do with a CIB, and what would come of it

Operations:
  -R, --run                   Show the actions the cluster would take
  -S, --simulate              As --run, then take them on paper and show the new status
  -X, --in-place              As --simulate, and store the result back in the file of
                              --xml-file, or in the shadow copy
  -s, --show-scores           Show scores of resources on nodes
  -U, --show-utilization      Show the nodes' capacity
  -A, --show-attrs            Show node attributes
  -c, --show-failcounts       Show fail counts
  -P, --profile=DIR           Plan every XML file of a directory and show how long each takes
  -N, --repeat=N              With --profile, plan each file N times

Events:
  -u, --node-up=NODE          Bring a node online
  -d, --node-down=NODE        Take a node offline in an orderly way
  -f, --node-fail=NODE        Lose a node
  -i, --op-inject=OPSPEC      Put an operation's result into the status first
  -F, --op-fail=OPSPEC        As --simulate, but let an operation fail
  -t, --set-datetime=TIME     Pretend it is this time (ISO 8601, or an age such as 2h)
  -q, --quorum=BOOLEAN        Pretend to have a quorum or not
  -w, --watchdog=BOOLEAN      Pretend to have a watchdog or not
  -g, -r, -b, -e TICKET       Grant, revoke, suspend or activate a ticket

Data:
  -x, --xml-file=FILE         Read the CIB from a file (plain, bzip2 or xz)
  -p, --xml-pipe              Read it from standard input
  -L, --live-check            Ask the cluster, or take what CIB_shadow or CIB_file names
  -I, --save-input=FILE       Store the CIB that is planned on
  -O, --save-output=FILE      Store the CIB that comes of it
  -G, --save-graph=FILE       Store the transition graph
  -D, --save-dotfile=FILE     Store the graph for graphviz
  -a, --all-actions           With --save-dotfile, show optional actions, too
  -Q, --quiet                 Print only what was asked for
      --output-as=FORMAT      text, xml, or none
      --output-to=FILE        Write the answer to a file

In place of a FILE to store something in, `-` means standard output.
OPSPEC is RESOURCE_TASK_INTERVALMS@NODE=RC, like web_monitor_10000@node1=7
";

/// Runs `crm_simulate`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    let options = match Options::parse(arguments, &SPECS) {
        Ok(options) => options,
        Err(error) => {
            return ToolOutput::fail(ExitCode::Usage, format!("crm_simulate: {error}")).print();
        }
    };
    if options.has("help") || options.has("help-all") {
        return ToolOutput::text(HELP).print();
    }
    if options.has("version") {
        return frame::version("crm_simulate", arguments, &options).print();
    }
    match answer(&options, arguments) {
        Ok(answer) => answer.print(),
        Err(failure) => {
            let xml = options.value("output-as") == Some("xml");
            frame::failed("crm_simulate", arguments, xml, failed(failure)).print()
        }
    }
}

/// An exit status and an error message.
pub(crate) type Failure = (ExitCode, String);

fn failed((code, text): Failure) -> ToolOutput {
    ToolOutput::fail(code, format!("crm_simulate: {text}"))
}

/// Reads the input CIB from a file or stdin, or else from the default CIB source.
fn input(options: &Options) -> Result<Element, Failure> {
    let live = is_live(options);
    let read = if live { None } else { xml_input(options) };
    let document = match read {
        Some(read) => read.map_err(|error| (ExitCode::DataErr, error.to_string()))?,
        None => {
            let mut source = CibSource::open().map_err(|e| (e.code(), e.chain()))?;
            source.query().map_err(|e| (e.code(), e.chain()))?
        }
    };
    upgrade_input(document, options.value("xml-file").unwrap_or("the input"))
}

/// Checks that `document` is a CIB and upgrades it to the current schema. `from` names the source
/// in error messages.
pub(crate) fn upgrade_input(document: Element, from: &str) -> Result<Element, Failure> {
    if document.name() != "cib" {
        let text =
            format!("{from} is not a CIB: its root element is <{}>, not <cib>", document.name());
        return Err((ExitCode::Error, text));
    }
    let old = ["pacemaker-0", "pacemaker-1", "pacemaker-2"];
    let schema = document.get("validate-with").unwrap_or("none");
    if old.iter().any(|prefix| schema.starts_with(prefix)) {
        return cib::upgrade::to_current(&document)
            .map_err(|error| (ExitCode::Config, error.to_string()));
    }
    Ok(document)
}

/// The output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Format {
    Text,
    Xml,
    Nothing,
}

impl Format {
    fn of(options: &Options) -> Result<Self, Failure> {
        match options.value("output-as") {
            None | Some("text") => Ok(Self::Text),
            Some("xml") => Ok(Self::Xml),
            Some("none") => Ok(Self::Nothing),
            Some(other) => {
                let text = format!("invalid output format `{other}`; formats are text, xml, none");
                Err((ExitCode::NoSuch, text))
            }
        }
    }
}

/// Returns `true` if the input is the default CIB source rather than `--xml-file` or `--xml-pipe`.
fn is_live(options: &Options) -> bool {
    let source = options.last_of(&["xml-file", "xml-pipe", "live-check"]);
    matches!(source, None | Some("live-check"))
}

/// Returns the file in which `--in-place` stores the result. The live cluster and `CIB_file` are
/// never changed.
fn in_place_file(options: &Options) -> Result<Option<PathBuf>, Failure> {
    if !options.has("in-place") {
        return Ok(None);
    }
    if is_live(options) {
        return match CibSource::offline().map_err(|error| (error.code(), error.chain()))? {
            Some(CibSource::Shadow { path, .. }) => Ok(Some(path)),
            Some(CibSource::File(_) | CibSource::Live(_)) | None => Ok(None),
        };
    }
    let is_piped = options.last_of(&["xml-file", "xml-pipe"]) == Some("xml-pipe");
    let Some(file) = options.value("xml-file").filter(|file| !is_piped && *file != "-") else {
        let text = "--in-place cannot store the result in standard input; use --save-output";
        return Err((ExitCode::Config, text.to_owned()));
    };
    Ok(Some(PathBuf::from(file)))
}

/// The options that name an output file.
const SAVE_OPTIONS: [&str; 4] = ["save-input", "save-output", "save-graph", "save-dotfile"];

/// Returns the current or `--set-datetime` time, and the scheduler options from the command line.
fn scheduler(options: &Options) -> Result<(WallTime, pengine::Options), Failure> {
    let here = clock::local_now();
    let given = match options.value("set-datetime") {
        Some(text) => Some(typed_time::moment(text, here).ok_or_else(|| {
            (ExitCode::Usage, format!("invalid time `{text}`; use {}", typed_time::EXAMPLES))
        })?),
        None => None,
    };
    let now = WallTime::from_secs(given.unwrap_or(here).seconds);
    let scheduler = pengine::Options {
        utc_offset: here.offset,
        now_offset: given.map(|moment| moment.offset),
        time_is_set: given.is_some(),
        secrets_are_masked: !is_live(options),
        scores: options.has("show-scores"),
        utilization: options.has("show-utilization"),
        dot: match (options.has("save-dotfile"), options.has("all-actions")) {
            (false, _) => pengine::Dot::None,
            (true, false) => pengine::Dot::Needed,
            (true, true) => pengine::Dot::All,
        },
        is_last: true,
        ..pengine::Options::default()
    };
    Ok((now, scheduler))
}

/// Adds the local UTC offset at the CIB's `execution-date` to the scheduler options, unless they
/// already have an offset.
pub(crate) fn with_local_offset(
    scheduler: pengine::Options,
    document: &Element,
) -> pengine::Options {
    let its_own = || execution_date(document).and_then(clock::offset_at);
    pengine::Options { now_offset: scheduler.now_offset.or_else(its_own), ..scheduler }
}

fn answer(options: &Options, arguments: &[String]) -> Result<ToolOutput, Failure> {
    let format = Format::of(options)?;
    let in_place = in_place_file(options)?;
    check_save_options(options, format)?;
    let (now, scheduler) = scheduler(options)?;
    let mut output = SimulationOutput::new(format);
    if let Some(directory) = options.value("profile") {
        return profile(directory, output, &Run { options, now, scheduler: &scheduler }, arguments);
    }
    // Skip the destructor: the process exits soon, and freeing a large CIB takes as long as
    // scheduling.
    let mut document = ManuallyDrop::new(input(options)?);
    let simulate =
        ["simulate", "in-place", "op-fail"].iter().any(|operation| options.has(operation));
    let plans = simulate
        || ["run", "show-scores", "show-utilization", "save-graph", "save-dotfile"]
            .iter()
            .any(|name| options.has(name));
    if plans {
        simulate_memory::check(&document, simulate).map_err(|text| (ExitCode::Error, text))?;
    }
    let scheduler = with_local_offset(scheduler, &document);
    let mut warnings = String::new();
    if document.get("validate-with") == Some("none") {
        warnings.push_str("Schema validation of configuration is disabled (support for validate-with set to \"none\" is deprecated and will be removed in a future release)\n");
    }
    let mut err = String::new();
    let run = Run { options, now, scheduler: &scheduler };
    run.show_current_status(&document, &mut output);
    run.inject_events(&mut document, &mut output, &mut err)?;
    if let Some(path) = options.value("save-input") {
        output.store(path, &document.to_xml())?;
    }
    if !plans {
        if let Some(path) = options.value("save-output") {
            output.store(path, &document.to_xml())?;
        }
        return finish(
            output,
            ToolOutput { err, ..ToolOutput::default() },
            &warnings,
            options,
            arguments,
        );
    }
    if !options.has("quiet") {
        output.text.push('\n');
    }
    let mut code = None;
    let mut plan = match plan(&document, now, &scheduler, options, simulate, &mut output) {
        Ok(plan) => ManuallyDrop::new(plan),
        Err(failure) => return finish(output, failed(failure), &warnings, options, arguments),
    };
    run.show_scores(&plan, &mut output);
    if let Some(path) = options.value("save-dotfile")
        && let Err(failure) = output.store(path, &plan.dot)
    {
        return finish(output, failed(graph_not_written(failure)), &warnings, options, arguments);
    }
    run.show_actions(&plan, &mut output);
    if let Some(tree) = plan.graph.take()
        && !run.simulate(tree, &mut document, &mut output)?
    {
        err.push_str("Transition failed: terminated\nAn invalid transition was produced\n");
        code = Some(ExitCode::Error);
    }
    if let Some(path) = options.value("save-output") {
        output.store(path, &document.to_xml())?;
    }
    if let Some(path) = in_place {
        cib_source::write(&path, &document).map_err(|e| (e.code(), e.chain()))?;
    } else if options.has("in-place") {
        warnings.push_str("warning: --in-place stores nothing without --xml-file or CIB_shadow\n");
    }
    finish(output, ToolOutput { err, code, ..ToolOutput::default() }, &warnings, options, arguments)
}

/// Refuses to mix a saved file into XML on standard output.
fn check_save_options(options: &Options, format: Format) -> Result<(), Failure> {
    match SAVE_OPTIONS.iter().find(|name| options.value(name) == Some("-")) {
        Some(name) if format != Format::Text => Err((
            ExitCode::Usage,
            format!("--{name}=- requires --output-as=text; specify a file instead"),
        )),
        _ => Ok(()),
    }
}

/// Times the scheduler on each file of a directory.
fn profile(
    directory: &str,
    mut output: SimulationOutput,
    run: &Run<'_>,
    arguments: &[String],
) -> Result<ToolOutput, Failure> {
    let Run { options, now, scheduler } = *run;
    let paths = match simulate_profile::documents(directory) {
        Ok(paths) => paths,
        Err(error) => {
            let warning = format!("warning: failed to read `{directory}`: {error}\n");
            return finish(output, ToolOutput::default(), &warning, options, arguments);
        }
    };
    let timings = simulate_profile::timings(directory, paths, options, now, scheduler)?;
    output.text = simulate_profile::text(&timings);
    output.parts.push(simulate_profile::xml(&timings));
    finish(output, ToolOutput::default(), "", options, arguments)
}

/// The settings that all steps of a simulation share.
struct Run<'a> {
    options: &'a Options,
    now: WallTime,
    scheduler: &'a pengine::Options,
}

impl Run<'_> {
    fn show_current_status(&self, document: &Element, output: &mut SimulationOutput) {
        let Self { options, now, scheduler } = *self;
        if !options.has("quiet") {
            let status = pengine::status::read(document, now, scheduler);
            let out = &mut output.text;
            out.push_str(&effective_date(document, scheduler, options));
            out.push_str(&status::status_text::maintenance_banner(&status));
            let line = status::status_text::instances_line(&status);
            if !line.is_empty() {
                out.push_str(&format!("{line}\n\n"));
            }
            out.push_str("Current cluster status:\n");
            out.push_str(&status::status_text::lists(&status));
            out.push_str(&details(document, &status, options));
        }
        output.status("cluster_status", document, now, scheduler, options);
    }

    /// Applies the events that the command line asks for, such as the failure of a node.
    fn inject_events(
        &self,
        document: &mut Element,
        output: &mut SimulationOutput,
        err: &mut String,
    ) -> Result<(), Failure> {
        let Self { options, now, scheduler } = *self;
        let known = match options.has("op-inject") {
            true => simulation::known(&pengine::status::read(document, now, scheduler)),
            false => simulation::AgentsByResource::new(),
        };
        let events = inject(document, options, &known, err)?;
        if !events.is_empty() {
            output.parts.push(simulate_events::xml(&events));
            if !options.has("quiet") {
                output.text.push_str("\nPerforming Requested Modifications:\n");
                for event in &events {
                    output.text.push_str(&format!("{}\n", event.text()));
                }
                output.text.push_str(&effective_date(document, scheduler, options));
            }
        }
        Ok(())
    }

    fn show_scores<Graph>(&self, plan: &pengine::Plan<Graph>, output: &mut SimulationOutput) {
        let (options, quiet) = (self.options, self.options.has("quiet"));
        let (scores, utilization) = (options.has("show-scores"), options.has("show-utilization"));
        if scores || utilization {
            let lines = plan.listing();
            if output.format == Format::Xml {
                output.parts.push(simulate_xml::scores(&lines, scores, utilization));
            }
            let out = &mut output.text;
            if !quiet {
                out.push_str(match (scores, utilization) {
                    (true, true) => "Assignment Scores and Utilization Information:\n",
                    (true, false) => "Assignment Scores:\n",
                    _ => "Utilization Information:\n",
                });
            }
            let bullet = if quiet { "" } else { "  * " };
            for line in lines {
                out.push_str(&format!("{bullet}{line}\n"));
            }
            if !quiet {
                out.push('\n');
            }
        }
    }

    fn show_actions<Graph>(&self, plan: &pengine::Plan<Graph>, output: &mut SimulationOutput) {
        output.parts.push(simulate_xml::actions(&plan.report.actions));
        if !self.options.has("quiet") {
            output.text.push_str("Transition Summary:\n");
            for action in &plan.report.actions {
                output.text.push_str(&format!("  * {}\n", action.line));
            }
        }
    }

    /// Executes the transition graph on the document. Returns `false` if the transition is invalid.
    fn simulate(
        &self,
        tree: Element,
        document: &mut Element,
        output: &mut SimulationOutput,
    ) -> Result<bool, Failure> {
        let Self { options, now, scheduler } = *self;
        let graph = TransitionGraph::from_xml(&tree)
            .map_err(|error| (ExitCode::Software, error.to_string()))?;
        // Free the transition graph's XML now, so that the simulation results can reuse its memory.
        drop(tree);
        let failures = specs(options, "op-fail")?;
        let known = simulation::known(&pengine::status::read(document, now, scheduler));
        let outcome = simulation::execute(graph, document, &failures, &known);
        output.parts.push(simulate_xml::transition(&outcome.steps));
        output.status("revised_cluster_status", document, now, scheduler, options);
        if !options.has("quiet") {
            let out = &mut output.text;
            out.push_str("\nExecuting Cluster Transition:\n");
            for step in &outcome.steps {
                out.push_str(&format!("{}\n", step.text()));
            }
            let mut revised = pengine::status::read(document, now, scheduler);
            // Clear the operations that were pending before the simulation, because they do not
            // belong in the revised status.
            revised.resources.iter_mut().for_each(pengine::status::ResourceStatus::clear_pending);
            out.push_str(&effective_date(document, scheduler, options));
            out.push_str("\nRevised Cluster Status:\n");
            out.push_str(&status::status_text::lists(&revised));
            out.push_str(&details(document, &revised, options));
            out.extend(super::booth_handler::old_status(options.value("ticket-grant"), &revised));
        }
        Ok(outcome.complete)
    }
}

/// Runs the scheduler and saves the transition graph if `--save-graph` is given. The result
/// contains the graph only if `simulate` is `true`.
fn plan(
    document: &Element,
    now: WallTime,
    scheduler: &pengine::Options,
    options: &Options,
    simulate: bool,
    output: &mut SimulationOutput,
) -> Result<pengine::Plan<Option<Element>>, Failure> {
    let path = options.value("save-graph");
    if simulate || path == Some("-") {
        return pengine::schedule(document, now, scheduler).try_map(|graph| {
            path.map_or(Ok(()), |path| output.store(path, &graph.to_xml()))
                .map_err(graph_not_written)?;
            Ok(simulate.then_some(graph))
        });
    }
    let Some(path) = path else {
        return pengine::schedule_into(document, now, scheduler, ()).try_map(|()| Ok(None));
    };
    let failed = |error: std::io::Error| graph_not_written(not_written(path, &error));
    let file = std::fs::File::create(path).map_err(failed)?;
    pengine::schedule_into(document, now, scheduler, cib::XmlStream::new(file))
        .try_map(|written| written.map(|_file| None).map_err(failed))
}

/// Returns the `execution-date` of a saved scheduler input, in seconds since the epoch.
fn execution_date(document: &Element) -> Option<i64> {
    document.get("execution-date").and_then(|text| text.parse().ok())
}

/// Returns the line that reports the effective time, from `--set-datetime` or the CIB's
/// `execution-date`. It is empty if neither is set.
fn effective_date(document: &Element, scheduler: &pengine::Options, options: &Options) -> String {
    if let Some(given) = options.value("set-datetime") {
        return format!("Setting effective cluster time: {given}\n");
    }
    let date = execution_date(document).filter(|_| !scheduler.time_is_set);
    date.map_or_else(String::new, |seconds| {
        let moment = Moment { seconds, offset: 0 }.display(Style::Calendar, false);
        format!("Using the original execution date of: {moment}\n")
    })
}

/// Formats the node attributes and fail counts, if requested.
fn details(document: &Element, status: &pengine::status::Status, options: &Options) -> String {
    let (attributes, failures) = (options.has("show-attrs"), options.has("show-failcounts"));
    let mut out = String::new();
    for (title, lines) in ::status::monitor_text::details(document, status, attributes, failures) {
        out.push_str(&format!("\n  * {title}\n"));
        for line in lines {
            out.push_str(&format!("    {line}\n"));
        }
    }
    out
}

/// The accumulated output, as text and as XML.
#[derive(Debug)]
struct SimulationOutput {
    format: Format,
    text: String,
    parts: Vec<Element>,
    /// The data that `--save-*` options direct to standard output with the file name `-`. It is
    /// printed after `text`.
    stored: String,
}

impl SimulationOutput {
    fn new(format: Format) -> Self {
        Self { format, text: String::new(), parts: Vec::new(), stored: String::new() }
    }

    /// Writes `text` to the file `path`, or appends it to the output if `path` is `-`.
    fn store(&mut self, path: &str, text: &str) -> Result<(), Failure> {
        if path != "-" {
            return store(path, text);
        }
        self.stored.push_str(text);
        if !text.ends_with('\n') {
            self.stored.push('\n');
        }
        Ok(())
    }

    /// Adds the cluster status to the XML output.
    fn status(
        &mut self,
        name: &str,
        document: &Element,
        now: WallTime,
        scheduler: &pengine::Options,
        options: &Options,
    ) {
        if self.format == Format::Xml {
            let (attributes, counts) = (options.has("show-attrs"), options.has("show-failcounts"));
            let status = pengine::status::read(document, now, scheduler);
            self.parts.push(simulate_xml::status(name, document, &status, attributes, counts));
        }
    }
}

fn finish(
    output: SimulationOutput,
    ending: ToolOutput,
    warnings: &str,
    options: &Options,
    arguments: &[String],
) -> Result<ToolOutput, Failure> {
    let answer = match output.format {
        Format::Text => ToolOutput { out: output.text + &output.stored, ..ending },
        Format::Xml => frame::with_status("crm_simulate", arguments, output.parts, ending),
        Format::Nothing => ending,
    };
    let answer = ToolOutput { err: format!("{warnings}{}", answer.err), ..answer };
    match options.value("output-to").filter(|to| *to != "-") {
        Some(path) => {
            store(path, &answer.out)?;
            Ok(ToolOutput { out: String::new(), ..answer })
        }
        None => Ok(answer),
    }
}

fn store(path: &str, text: &str) -> Result<(), Failure> {
    std::fs::write(path, text).map_err(|error| not_written(path, &error))
}

fn not_written(path: &str, error: &std::io::Error) -> Failure {
    let is_missing = error.kind() == std::io::ErrorKind::NotFound;
    let code = if is_missing { ExitCode::NoSuch } else { ExitCode::CantCreat };
    (code, format!("failed to write `{path}`: {error}"))
}

/// Gives a failure the exit status for a graph that cannot be written, whatever the cause.
fn graph_not_written((_, text): Failure) -> Failure {
    (ExitCode::IoErr, text)
}
