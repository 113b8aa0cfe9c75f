//! Option parsing and XML result wrapping shared by the tools.

use cib::Element;
use model::ExitCode;
use status::result_xml;
pub(crate) use status::result_xml::with_text;

use super::answer::{BUILD_NAME, ToolOutput, VERSION, VERSION_NUMBER};
use super::options::{Options, Spec, Takes};
use super::pacemakerd::FEATURES;

/// Parses a tool's options.
///
/// # Errors
/// Returns the output to print for a usage error, `--help` or `--version`.
pub(crate) fn options(
    tool: &str,
    arguments: &[String],
    specs: &[Spec],
    usage: &str,
) -> Result<Options, ToolOutput> {
    let has = |name: &str| specs.iter().any(|spec| spec.1 == name);
    let mut all = specs.to_vec();
    let output = [("output-to", Takes::Value), ("text-fancy", Takes::Nothing)];
    let shared = output.into_iter().filter(|(name, _)| has("output-as") && !has(name));
    all.extend(shared.clone().map(|(name, takes)| (' ', name, takes)));
    let options = Options::parse(arguments, &all)
        .map_err(|error| ToolOutput::fail(ExitCode::Usage, format!("{tool}: {error}")))?;
    if options.has("help") || options.has("help-all") {
        return Err(ToolOutput::text(usage));
    }
    if let Some(file) = options.value("output-to").filter(|file| *file != "-" && !has("output-to"))
    {
        redirect_stdout(file).map_err(|error| {
            ToolOutput::fail(
                ExitCode::CantCreat,
                format!("{tool}: `{file}` can't be written: {error}"),
            )
        })?;
    }
    if options.has("version") {
        return Err(version(tool, arguments, &options));
    }
    Ok(options)
}

/// Returns the output of `--version` in the format that `--output-as` selects.
pub(crate) fn version(tool: &str, arguments: &[String], options: &Options) -> ToolOutput {
    if options.value("output-as") != Some("xml") {
        return ToolOutput::text(VERSION);
    }
    let version = Element::new("version")
        .with("program", "Pacemaker")
        .with("version", VERSION_NUMBER)
        .with("author", "the Systole contributors")
        .with("build", BUILD_NAME)
        .with("features", FEATURES);
    xml(tool, arguments, vec![version])
}

/// Redirects stdout to `file`.
fn redirect_stdout(file: &str) -> std::io::Result<()> {
    let file = std::fs::File::create(file)?;
    Ok(nix::unistd::dup2_stdout(file)?)
}

/// Parses the options of a corosync tool. A parse error includes the usage text.
pub(crate) fn corosync_options(
    tool: &str,
    arguments: &[String],
    specs: &[Spec],
    usage: &str,
) -> Result<Options, ToolOutput> {
    let options = Options::parse(arguments, specs).map_err(|error| {
        ToolOutput::fail(ExitCode::Error, format!("{tool}: {error}\n{}", usage.trim_end()))
    })?;
    if options.has("help") {
        return Err(ToolOutput::text(usage));
    }
    Ok(options)
}

/// Returns `true` if `--output-as` selects XML.
pub(crate) fn wants_xml(options: &Options) -> Result<bool, ToolOutput> {
    match options.value("output-as") {
        None | Some("text") => Ok(false),
        Some("xml") => Ok(true),
        Some(other) => Err(ToolOutput::fail(
            ExitCode::Error,
            format!("invalid output format `{other}`; formats are text, xml"),
        )),
    }
}

/// A command's result in both formats.
#[derive(Debug, Default)]
pub(crate) struct Reply {
    /// The text, the messages and the exit status.
    pub(crate) output: ToolOutput,
    /// The elements that replace the text in XML output.
    pub(crate) parts: Vec<Element>,
}

impl Reply {
    /// Creates a successful result.
    pub(crate) fn new(text: impl Into<String>, parts: Vec<Element>) -> Self {
        Self { output: ToolOutput::text(text), parts }
    }

    /// Returns the output as XML if `as_xml` is `true`, and otherwise as text. The warnings of a
    /// successful command stay on stderr.
    pub(crate) fn render(self, tool: &str, arguments: &[String], as_xml: bool) -> ToolOutput {
        if !as_xml {
            self.output
        } else if self.output.code.is_none_or(|code| code == ExitCode::Ok) {
            ToolOutput { err: self.output.err, ..xml(tool, arguments, self.parts) }
        } else {
            with_status(tool, arguments, self.parts, self.output)
        }
    }
}

impl From<ToolOutput> for Reply {
    fn from(output: ToolOutput) -> Self {
        Self { output, parts: Vec::new() }
    }
}

/// Wraps elements in a successful `pacemaker-result` element.
pub(crate) fn xml(tool: &str, arguments: &[String], parts: Vec<Element>) -> ToolOutput {
    framed(tool, arguments, parts, ExitCode::Ok, "")
}

/// Wraps a failure in a `pacemaker-result` element if `xml` is `true`.
pub(crate) fn failed(
    tool: &str,
    arguments: &[String],
    xml: bool,
    answer: ToolOutput,
) -> ToolOutput {
    if !xml {
        return answer;
    }
    let code = answer.code.unwrap_or(ExitCode::Ok);
    framed(tool, arguments, Vec::new(), code, &answer.err)
}

/// Wraps elements in a `pacemaker-result` element with the exit status and errors of `answer`.
pub(crate) fn with_status(
    tool: &str,
    arguments: &[String],
    parts: Vec<Element>,
    answer: ToolOutput,
) -> ToolOutput {
    framed(tool, arguments, parts, answer.code.unwrap_or(ExitCode::Ok), &answer.err)
}

fn framed(
    tool: &str,
    arguments: &[String],
    parts: Vec<Element>,
    code: ExitCode,
    errors: &str,
) -> ToolOutput {
    let out = result_xml::envelope(tool, arguments, parts, code, errors).to_xml();
    ToolOutput { out, err: String::new(), code: Some(code) }
}

/// Parses a duration such as `5`, `5s`, `100ms`, `2min` or `PT5M` into milliseconds.
pub(crate) fn milliseconds(text: &str) -> Option<u64> {
    text.parse::<model::Interval>().ok().map(|interval| interval.0)
}

/// Returns a session of the `admin` library for the running cluster.
pub(crate) fn session(tool: &str) -> admin::Session {
    let host = admin::Host {
        paths: client::hosts::paths(),
        endpoint: client::live::Endpoint::from_environment(tool),
        ..admin::Host::new(tool)
    };
    admin::Session::new(admin::Source::Cluster, host)
}
