//! What a command has at hand: its options, the document, its output.

use std::io::Write as _;

use admin::plan::DryRun;
use admin::{Host, Session, Source};
use client::agents::Agents;
use client::live::Endpoint;
use client::terminal;

pub(crate) use crate::output::{capture_errors, print_error};
pub(crate) use client::hosts::reason;
pub(crate) use waiting::wait_timeout;

use crate::arguments::Arguments;
use crate::output::Printer;
use crate::{colour, usage};

mod document;
mod waiting;

/// Why a command did not work.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The words make no sense: show the usage of a command.
    Usage {
        /// The area; empty for all of pcs.
        area: &'static str,
        /// The command in it; empty for all of the area.
        command: &'static str,
    },
    /// This is wrong; nothing more to be said.
    Text(String),
    /// The reports have been printed and say why.
    Reported,
    /// Everything is said; leave with this status.
    Exit(i32),
}

impl From<String> for Failure {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

/// What a command returns.
pub(crate) type Cli<T = ()> = Result<T, Failure>;

/// Fails with a text.
pub(crate) fn fail<T>(text: impl Into<String>) -> Cli<T> {
    Err(Failure::Text(text.into()))
}

/// The world of one command line.
#[derive(Debug)]
pub(crate) struct Context {
    /// The command line.
    pub(crate) arguments: Arguments,
    /// What goes to stdout at the end.
    pub(crate) stdout: String,
    pub(crate) session: Session,
    /// Whether stdout is a state of the cluster, which is coloured on a terminal.
    pub(crate) shows_status: bool,
    /// Whether stdout is sentences, which are broken between words on a terminal, as a state is.
    pub(crate) shows_sentences: bool,
    /// Whether the command is a step of another one that has `--force`; not every step takes that option itself.
    pub(crate) forces_steps: bool,
    hints: bool,
    /// Whether a refused change is told with one line less, as some commands do.
    pub(crate) terse: bool,
}

fn source(arguments: &Arguments) -> Source {
    arguments.value("-f").map_or(Source::Cluster, |file| Source::File(file.into()))
}

impl Context {
    /// Makes the world of a command line.
    pub(crate) fn new(arguments: Arguments) -> Self {
        let hints = match arguments.value("--hints") {
            Some("always") => true,
            Some(_) => false,
            None => std::io::IsTerminal::is_terminal(&std::io::stderr()),
        };
        let host = Host {
            paths: client::hosts::paths(),
            endpoint: Endpoint::from_environment("pcs"),
            agents: Agents::from_environment(),
        };
        let mut session = Session::new(source(&arguments), host)
            .with_observer(Printer { is_interactive: hints })
            .with_force(arguments.has("--force"));
        session.replace_dry_run(arguments.has("--plan").then(DryRun::default));
        Self {
            shows_sentences: arguments.has("--plan"),
            arguments,
            stdout: String::new(),
            session,
            shows_status: false,
            forces_steps: false,
            hints,
            terse: false,
        }
    }

    /// Makes the session follow a change of the option `-f`.
    pub(crate) fn update_source(&mut self) {
        self.session.set_source(source(&self.arguments));
    }

    pub(crate) fn agents(&self) -> &Agents {
        &self.session.host().agents
    }

    /// Warns about numbers that only happen to be no options.
    pub(crate) fn warn_of_numbers(&mut self) {
        if !self.arguments.numbers.is_empty() {
            let numbers = pcs::text::quoted(&self.arguments.numbers);
            self.deprecated(&format!("Using {numbers} without '--' is deprecated, those parameters will be considered position independent options in future pcs versions"));
        }
    }

    /// Checks what holds for every command.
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

    /// Says whether an option is given.
    pub(crate) fn has(&self, option: &str) -> bool {
        self.arguments.has(option)
    }

    /// Says whether what can be overridden is to be.
    pub(crate) fn force(&self) -> bool {
        self.forces_steps || self.has("--force")
    }

    /// Refuses options this command does not take.
    pub(crate) fn supports(&self, options: &[&str]) -> Cli {
        let mut unsupported = self.arguments.unsupported(options);
        // what works on a document can be planned, unless it tells other hosts as well
        if options.contains(&"--plan")
            || (options.contains(&"-f") && (self.has("-f") || !options.contains(&"--skip-offline")))
        {
            unsupported.retain(|option| {
                *option != "--plan" && (*option != "--output-format" || !self.has("--plan"))
            });
        }
        // A version can be required of every command that can commit a change of the CIB.
        let changes_cib = options.contains(&"-f")
            || (options.contains(&"--plan")
                && self.arguments.words.first().is_some_and(|area| area == "resource"));
        unsupported.retain(|option| *option != "--if-version" || !changes_cib);
        if unsupported.is_empty() {
            return Ok(());
        }
        let many = if unsupported.len() == 1 { " " } else { "s " };
        let verb = if unsupported.len() == 1 { "is" } else { "are" };
        fail(format!(
            "Specified option{many}{} {verb} not supported in this command",
            pcs::text::quoted(unsupported)
        ))
    }

    /// Refuses options that a command does not take which took others in earlier versions.
    pub(crate) fn supports_hinted(&self, options: &[&str]) -> Cli {
        let result = self.supports(options);
        if let Err(Failure::Text(text)) = &result {
            print_error(&format!("Error: {text}"));
            print_error(
                "Hint: Syntax has changed from previous version. See 'man pcs' -> Changes in pcs-0.12.",
            );
            return Err(Failure::Reported);
        }
        result
    }

    /// Returns how data is to be printed.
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

    /// Prints data as JSON where that is asked for; says whether it was.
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

    /// Adds lines to stdout; nothing when there are none.
    pub(crate) fn print_lines(&mut self, lines: &[String]) {
        for line in lines {
            self.print(line);
        }
    }

    /// Adds a text of somebody else to stdout; nothing when it is empty.
    pub(crate) fn print_text(&mut self, text: &str) {
        if !text.trim().is_empty() {
            self.print(text.trim_end());
        }
    }

    /// Says on stderr what is being done; a plan does nothing, and says nothing.
    pub(crate) fn progress(&self, text: &str) {
        if !self.is_plan() {
            print_error(text);
        }
    }

    /// Warns on stderr.
    pub(crate) fn warn(&mut self, text: &str) {
        print_error(&format!("Warning: {text}"));
    }

    /// Warns about an old spelling.
    pub(crate) fn deprecated(&mut self, text: &str) {
        print_error(&format!("Deprecation Warning: {text}"));
    }

    /// Writes what was printed so far to stdout; false when nobody reads it any more.
    pub(crate) fn flush(&mut self) -> bool {
        let mut text = std::mem::take(&mut self.stdout);
        // `--watch` has made it fit already, and data stays as it is
        if (self.shows_status || self.shows_sentences)
            && !self.has("--watch")
            && !text.starts_with(['{', '[', '<'])
            && let Some((columns, _)) = terminal::size()
        {
            text = terminal::folded(&text, columns);
        }
        let mut stdout = std::io::stdout().lock();
        let painted = self.shows_status && colour::wanted(&stdout);
        let text = if painted { colour::status(&text) } else { text };
        let written = stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush());
        if let Err(error) = &written
            // a reader that went away early (`| head`) is no error of ours
            && error.kind() != std::io::ErrorKind::BrokenPipe
        {
            print_error(&format!("Error: the output is not complete: {error}"));
        }
        written.is_ok()
    }

    /// Tells a person what they probably meant.
    pub(crate) fn hint_text(&self, near: &[String]) {
        if self.hints && !near.is_empty() {
            print_error(&format!("Hint: did you mean {}?", near.join(" or ")));
        }
    }

    /// Tells a person, not a script, more about what went wrong.
    pub(crate) fn remark(&self, text: &str) {
        if self.hints {
            print_error(&format!("Hint: {text}"));
        }
    }

    /// Prints why a command did not work and returns the exit status.
    pub(crate) fn explain(&mut self, failure: &Failure) -> i32 {
        match failure {
            Failure::Usage { area, command } => {
                let words = self.arguments.words.get(1..).unwrap_or_default();
                print_error(usage::of_words(area, command, words).trim_end());
                // behind the usage, where it is still seen
                if let Some(command) = usage::meant(&self.arguments.words) {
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
