//! The state of a running command: its options, the CIB and its output.

use std::io::Write as _;

use action::syntax::{Arguments, ParseError};
use admin::hosts::HostsError;
use admin::plan::DryRun;
use admin::{ConfFile, Host, Session, Source};
use client::agents::Agents;
use client::live::Endpoint;
use client::terminal;

pub(crate) use crate::output::print_error;
pub(crate) use client::hosts::reason;
pub(crate) use waiting::wait_timeout;

use crate::output::Printer;
use crate::{colour, usage};

mod document;
mod waiting;

/// The error of a failed command.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The arguments are invalid, so the usage text is printed.
    Usage {
        /// The top-level command, such as `resource`. Empty for the usage of `pcs` itself.
        area: &'static str,
        /// The subcommand. Empty for the usage of the whole top-level command.
        command: &'static str,
    },
    /// An error message that has not been printed yet.
    Text(String),
    /// The error messages have already been printed.
    Reported,
    /// Exit with this status and print nothing more.
    Exit(i32),
}

impl From<String> for Failure {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<ParseError> for Failure {
    /// Converts the error. [`Context::parse_failure`] also prints the hints of a failed check.
    fn from(error: ParseError) -> Self {
        match error {
            ParseError::Usage { area, command } => Self::Usage { area, command },
            ParseError::Text(text) => Self::Text(text),
            ParseError::Rejected(reports, cause) => Self::of_rejection(&reports, &cause),
            ParseError::Unsupported { options, is_hinted } => {
                let (noun, verb) =
                    if options.len() == 1 { ("option", "is") } else { ("options", "are") };
                let options = pcs::text::quoted(options);
                let hint = "\nHint: Syntax has changed from previous version. See 'man pcs' -> Changes in pcs-0.12.";
                let hint = if is_hinted { hint } else { "" };
                Self::Text(format!(
                    "Specified {noun} {options} {verb} not supported in this command{hint}"
                ))
            }
        }
    }
}

impl From<HostsError> for Failure {
    fn from(error: HostsError) -> Self {
        Self::of_hosts(&error)
    }
}

impl Failure {
    /// Prints the reports of a request that the `pcs` crate has rejected.
    fn of_rejection(reports: &[pcs::Report], cause: &pcs::Failed) -> Self {
        reports.iter().for_each(|report| print_error(&report.text()));
        match cause {
            pcs::Failed::Reported => {
                print_error("Error: Errors have occurred, therefore pcs is unable to continue")
            }
            pcs::Failed::ReportedWithoutSummary => {}
            pcs::Failed::Because(report) => print_error(&report.text()),
        }
        Self::Reported
    }

    /// Converts the error of an operation on cluster hosts to a `Failure`. Prints the error
    /// immediately if it has several messages.
    fn of_hosts(error: &HostsError) -> Self {
        let print = |message: &dyn std::fmt::Display| print_error(&format!("Error: {message}"));
        let has_summary = match error {
            HostsError::Unreachable(_) | HostsError::Checks(_) | HostsError::SbdChecks { .. } => {
                true
            }
            HostsError::Action(failure) => failure.action.failure_heading().is_none(),
            _ => false,
        };
        match (error, error.messages().as_slice()) {
            (HostsError::SbdChecks { failures, reports }, _) => {
                failures.iter().for_each(|failure| print(failure));
                reports.iter().for_each(|report| print_error(&report.text()));
            }
            (_, [message]) if !has_summary => return Self::Text(message.clone()),
            (_, messages) => messages.iter().for_each(|message| print(message)),
        }
        if has_summary {
            print(&"Errors have occurred, therefore pcs is unable to continue");
        }
        Self::Reported
    }
}

/// The result of a command.
pub(crate) type Cli<T = ()> = Result<T, Failure>;

/// Returns an error with the given message.
pub(crate) fn fail<T>(text: impl Into<String>) -> Cli<T> {
    Err(Failure::Text(text.into()))
}

/// The state of one `pcs` invocation.
#[derive(Debug)]
pub(crate) struct Context {
    pub(crate) arguments: Arguments,
    /// Buffered output for stdout.
    pub(crate) stdout: String,
    pub(crate) session: Session,
    /// `true` if the output is cluster status, which is coloured and word-wrapped on a terminal.
    pub(crate) shows_status: bool,
    /// `true` if the output is prose, which is word-wrapped on a terminal.
    pub(crate) shows_sentences: bool,
    hints: bool,
    /// `true` to omit a trailing blank line from the error about an invalid CIB, as some pcs
    /// commands do.
    pub(crate) terse: bool,
}

/// Returns the paths and settings of this host, taking environment variables into account.
pub(crate) fn local_host() -> Host {
    let relocated = std::env::var_os("PCS.SETTINGS.corosync_conf_file");
    Host {
        paths: client::hosts::paths(),
        endpoint: Endpoint::from_environment("pcs"),
        agents: Agents::from_environment(),
        conf_file: relocated.map_or(ConfFile::Default, |path| ConfFile::Relocated(path.into())),
        known_hosts_file: client::hosts::known_hosts_override(),
        token_file: client::hosts::own_tokens(),
        ..Host::new("pcs")
    }
}

fn source(arguments: &Arguments) -> Source {
    arguments.value("-f").map_or(Source::Cluster, |file| Source::File(file.into()))
}

impl Context {
    pub(crate) fn new(arguments: Arguments) -> Self {
        let hints = match arguments.value("--hints") {
            Some("always") => true,
            Some(_) => false,
            None => std::io::IsTerminal::is_terminal(&std::io::stderr()),
        };
        let mut host = local_host();
        if let Some(file) = arguments.value("--corosync_conf") {
            host.conf_file = ConfFile::Detached(file.into());
        }
        let seconds = arguments.value("--request-timeout").and_then(|text| text.parse().ok());
        host.request_timeout = seconds.map(std::time::Duration::from_secs);
        let mut session = Session::new(source(&arguments), host)
            .with_observer(Printer { is_interactive: hints })
            .with_force(arguments.has("--force"));
        session.replace_dry_run(arguments.has("--plan").then(DryRun::of_request));
        Self {
            shows_sentences: arguments.has("--plan"),
            arguments,
            stdout: String::new(),
            session,
            shows_status: false,
            hints,
            terse: false,
        }
    }

    /// Points the session at the CIB file named by `-f`, or at the running cluster without `-f`.
    /// Call this after changing that option.
    pub(crate) fn update_source(&mut self) {
        self.session.set_source(source(&self.arguments));
    }

    pub(crate) fn agents(&self) -> &Agents {
        &self.session.host().agents
    }

    /// Warns about negative numbers given without `--`, which a future version may parse as
    /// options.
    pub(crate) fn warn_of_numbers(&mut self) {
        if !self.arguments.numbers.is_empty() {
            let numbers = pcs::text::quoted(&self.arguments.numbers);
            self.deprecated(&format!("Using {numbers} without '--' is deprecated, those parameters will be considered position independent options in future pcs versions"));
        }
    }

    /// Validates the options that all commands accept.
    pub(crate) fn prepare(&mut self) -> Cli {
        if let Some(value) = self.arguments.value("--request-timeout")
            && !value.parse::<u32>().is_ok_and(|seconds| seconds > 0)
        {
            return fail(format!(
                "'{value}' is not a valid --request-timeout value, use a positive integer"
            ));
        }
        if let Some(text) = self.arguments.value("--if-version") {
            let Ok(version) = text.parse() else {
                return fail(format!(
                    "'{text}' is not a valid --if-version value, use the version of a plan, such as 0.42"
                ));
            };
            self.session.require_version(Some(version));
        }
        Ok(())
    }

    /// Returns `true` if the option is given.
    pub(crate) fn has(&self, option: &str) -> bool {
        self.arguments.has(option)
    }

    /// Returns `true` if `--force` applies to this command.
    pub(crate) fn force(&self) -> bool {
        self.has("--force")
    }

    /// Returns an error if an option that is not in `options` is given.
    pub(crate) fn supports(&self, options: &[&str]) -> Cli {
        let options = self.arguments.unsupported(options);
        if options.is_empty() {
            Ok(())
        } else {
            Err(ParseError::Unsupported { options, is_hinted: false }.into())
        }
    }

    /// Returns the validated value of `--output-format`, which defaults to `text`.
    pub(crate) fn output_format(&self, supported: &[&str]) -> Cli<String> {
        match self.arguments.value("--output-format") {
            None => Ok("text".to_owned()),
            Some(format) if supported.contains(&format) => Ok(format.to_owned()),
            Some(format) => fail(format!(
                "Unknown value '{format}' for '--output-format' option. Supported values are: {}",
                pcs::text::quoted(supported)
            )),
        }
    }

    /// Prints `data` and returns `true` if the output format is JSON.
    pub(crate) fn as_json<T: serde::Serialize>(&mut self, data: impl FnOnce() -> T) -> Cli<bool> {
        let json = self.output_format(&["json", "text"])? == "json";
        if json {
            let text = crate::json::pretty(&data());
            self.print(&text);
        }
        Ok(json)
    }

    /// Adds a line to stdout.
    pub(crate) fn print(&mut self, text: &str) {
        self.stdout.push_str(text);
        self.stdout.push('\n');
    }

    /// Adds lines to stdout.
    pub(crate) fn print_lines(&mut self, lines: &[String]) {
        for line in lines {
            self.print(line);
        }
    }

    /// Adds another program's output to stdout, unless that output is blank.
    pub(crate) fn print_text(&mut self, text: &str) {
        if !text.trim().is_empty() {
            self.print(text.trim_end());
        }
    }

    /// Prints a progress message to stderr, except with `--plan`.
    pub(crate) fn progress(&self, text: &str) {
        if !self.is_plan() {
            print_error(text);
        }
    }

    /// Prints a warning to stderr.
    pub(crate) fn warn(&mut self, text: &str) {
        print_error(&format!("Warning: {text}"));
    }

    /// Prints a deprecation warning to stderr.
    pub(crate) fn deprecated(&mut self, text: &str) {
        print_error(&format!("Deprecation Warning: {text}"));
    }

    /// Writes the buffered output to stdout. Returns `false` if the write fails.
    pub(crate) fn flush(&mut self) -> bool {
        let mut text = std::mem::take(&mut self.stdout);
        // `--watch` wraps its own output, and JSON and XML must not be wrapped.
        if (self.shows_status || self.shows_sentences)
            && !self.has("--watch")
            && !text.starts_with(['{', '[', '<'])
            && let Some((columns, _)) = terminal::size()
        {
            text = terminal::wrap_text(&text, columns);
        }
        let mut stdout = std::io::stdout().lock();
        let painted = self.shows_status && colour::is_enabled(&stdout);
        let text = if painted { colour::status(&text) } else { text };
        let written = stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush());
        if let Err(error) = &written
            // A reader that exits early (`| head`) is not an error.
            && error.kind() != std::io::ErrorKind::BrokenPipe
        {
            print_error(&format!("Error: the output is not complete: {error}"));
        }
        written.is_ok()
    }

    /// Prints a "did you mean" hint with the names in `near`, if hints are enabled.
    pub(crate) fn hint_text(&self, near: &[String]) {
        if self.hints && !near.is_empty() {
            print_error(&format!("Hint: did you mean {}?", near.join(" or ")));
        }
    }

    /// Prints a hint, if hints are enabled. By default they are enabled only on a terminal.
    pub(crate) fn remark(&self, text: &str) {
        if self.hints {
            print_error(&format!("Hint: {text}"));
        }
    }

    /// Prints the error of a failed command and returns the exit status.
    pub(crate) fn explain(&mut self, failure: &Failure) -> i32 {
        match failure {
            Failure::Usage { area, command } => {
                let words = self.arguments.words.get(1..).unwrap_or_default();
                print_error(usage::of_words(area, command, words).trim_end());
                // Print the hint after the usage text, so that it does not scroll out of sight.
                if let Some(command) = usage::suggest(&self.arguments.words) {
                    self.remark(&format!("did you mean '{command}'?"));
                }
                1
            }
            Failure::Text(text) => {
                print_error(&format!("Error: {text}"));
                1
            }
            Failure::Reported => 1,
            Failure::Exit(code) => *code,
        }
    }
}
