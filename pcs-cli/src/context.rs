//! What a command has at hand: its options, the document, its output.

use std::cell::RefCell;
use std::io::Write as _;

use cib::Element;
use pcs::{Environment, Failed, Message, Report, Severity};

pub(crate) use client::hosts::reason;

use crate::agents::Agents;
use crate::arguments::Arguments;
use crate::colour;
use crate::plan::Planning;
use crate::usage;
use client::cib_source::SourceError;
use client::live::{Live, LiveError};
use client::terminal;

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

pub(crate) fn no_cib(error: &SourceError) -> String {
    format!("unable to get cib: {}", error.chain())
}

/// Fails with a text.
pub(crate) fn fail<T>(text: impl Into<String>) -> Cli<T> {
    Err(Failure::Text(text.into()))
}

thread_local! {
    /// The messages that [`capture_errors`] collects.
    static CAPTURED: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Runs a function, and returns its messages for stderr instead of printing them.
pub(crate) fn capture_errors<T>(run: impl FnOnce() -> T) -> (T, Vec<String>) {
    let outer = CAPTURED.replace(Some(Vec::new()));
    let value = run();
    (value, CAPTURED.replace(outer).unwrap_or_default())
}

/// Prints to stderr.
pub(crate) fn print_error(text: &str) {
    if CAPTURED.with_borrow_mut(|all| all.as_mut().map(|all| all.push(text.to_owned()))).is_some() {
        return;
    }
    if cfg!(test) {
        // thousands of made-up lines are run; what they say would bury what a test says
        return;
    }
    let mut stderr = std::io::stderr().lock();
    let text = if colour::wanted(&stderr) { colour::message(text) } else { text.to_owned() };
    // nobody is left to be told when stderr is gone
    let _gone = writeln!(stderr, "{text}");
}

/// The world of one command line.
#[derive(Debug)]
pub(crate) struct Context {
    /// The command line.
    pub(crate) arguments: Arguments,
    /// What goes to stdout at the end.
    pub(crate) stdout: String,
    /// Metadata of agents.
    pub(crate) agents: Agents,
    /// Whether stdout is a state of the cluster, which is coloured on a terminal.
    pub(crate) shows_status: bool,
    /// Whether stdout is sentences, which are broken between words on a terminal, as a state is.
    pub(crate) shows_sentences: bool,
    /// Whether the command is a step of another one that has `--force`; not every step takes that option itself.
    pub(crate) forces_steps: bool,
    hints: bool,
    live: Option<Live>,
    /// What `--plan` gathers; none when commands are to do what they say.
    pub(crate) planning: Option<Planning>,
    /// Whether a refused change is told with one line less, as some commands do.
    pub(crate) terse: bool,
    /// The configuration as this command read it, until it changes something or has waited. A
    /// change of the running cluster names the version it was made from: none is lost.
    configuration: Option<Element>,
}

impl Context {
    /// Makes the world of a command line.
    pub(crate) fn new(arguments: Arguments) -> Self {
        let hints = match arguments.value("--hints") {
            Some("always") => true,
            Some(_) => false,
            None => std::io::IsTerminal::is_terminal(&std::io::stderr()),
        };
        Self {
            shows_sentences: arguments.has("--plan"),
            planning: arguments.has("--plan").then(Planning::default),
            arguments,
            stdout: String::new(),
            agents: Agents::from_environment(),
            shows_status: false,
            forces_steps: false,
            hints,
            live: None,
            terse: false,
            configuration: None,
        }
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

    /// Takes `--wait` with its warning; returns for how long, none when it is not given.
    pub(crate) fn wait(&mut self) -> Cli<Option<u64>> {
        if !self.has("--wait") {
            return Ok(None);
        }
        self.deprecated("Using '--wait' is deprecated. Instead, use the 'pcs status wait' command to wait for the cluster to settle into stable state. Use the 'pcs status query resource' commands to verify that the resource is in the expected state after the wait.");
        let timeout = match self.arguments.value("--wait") {
            None => 0,
            Some(text) => match pcs::options::seconds(text) {
                Some(seconds) => seconds,
                None => return fail(format!("'{text}' is not a valid number of seconds to wait")),
            },
        };
        if self.has("-f") {
            return fail("Cannot use '-f' together with '--wait'");
        }
        Ok(Some(timeout))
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
        if self.planning.is_none() {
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

    /// Says whether the document is the running cluster's.
    pub(crate) fn is_live(&self) -> bool {
        !self.has("-f")
    }

    /// Returns the connection to the running cluster, made when it is first needed.
    pub(crate) fn live(&mut self) -> Cli<&mut Live> {
        if !self.is_running()? {
            return fail(format!(
                "cluster is not currently running on this node; {}",
                client::hosts::how_to_start()
            ));
        }
        self.live.as_mut().ok_or(Failure::Text("cluster is not currently running".to_owned()))
    }

    /// Says whether the cluster runs on this host; fails where the caller means another one.
    pub(crate) fn is_running(&mut self) -> Cli<bool> {
        if self.live.is_none() {
            match Live::connect("pcs") {
                Ok(live) if self.planning.is_some() => self.live = Some(live.read_only()),
                Ok(live) => self.live = Some(live.with_force(self.has("--force"))),
                Err(LiveError::NotRunning) => return Ok(false),
                Err(error) => return fail(error.to_string()),
            }
        }
        Ok(true)
    }

    /// Forgets the connection to the running cluster; the next one who needs it makes a new one.
    pub(crate) fn disconnect(&mut self) {
        self.live = None;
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

    /// Returns the name of this node in the running cluster.
    pub(crate) fn local_node(&mut self) -> Cli<String> {
        match self.live()?.info() {
            Ok(info) => Ok(info.local_node),
            Err(error) => fail(error.to_string()),
        }
    }

    /// Tells a person what they probably meant.
    pub(crate) fn hint_text(&self, near: &[String]) {
        if self.hints && !near.is_empty() {
            print_error(&format!("Hint: did you mean {}?", near.join(" or ")));
        }
    }

    /// Runs a command of the library that changes the document.
    pub(crate) fn change<T>(
        &mut self,
        command: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        let before = self.configuration()?;
        let agents = std::mem::take(&mut self.agents);
        let mut env = Environment::new(before.clone(), &agents, self.is_live());
        let outcome = command(&mut env);
        if outcome.is_ok() && env.cib != before {
            env.fit_schema();
        }
        let (after, reports) = (env.cib, env.reports);
        let result = self.finish(outcome, &reports);
        self.agents = agents;
        let value = result?;
        self.push(&before, &after)?;
        Ok(value)
    }

    /// Runs a command of the library on a copy; returns the document before and after.
    pub(crate) fn attempt<T>(
        &mut self,
        command: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Cli<((Element, Element), T)> {
        let before = self.cib()?;
        let mut after = before.clone();
        let value = self.with(before.clone(), |env| {
            let value = command(env)?;
            after = env.cib.clone();
            Ok(value)
        })?;
        Ok(((before, after), value))
    }

    /// Runs a command of the library that only reads.
    pub(crate) fn read<T>(
        &mut self,
        command: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        let cib = self.configuration()?;
        self.with(cib, command)
    }

    /// Runs something of the library that reports but has to do with no document.
    pub(crate) fn with_reports<T>(
        &self,
        command: impl FnOnce(&mut Vec<Report>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        let mut reports = Vec::new();
        let outcome = command(&mut reports);
        self.finish(outcome, &reports)
    }

    /// Runs a command of the library that needs no document.
    pub(crate) fn without_cib<T>(
        &mut self,
        command: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        self.with(Element::new("cib"), command)
    }

    fn with<T>(
        &mut self,
        cib: Element,
        command: impl FnOnce(&mut Environment<'_>) -> pcs::Outcome<T>,
    ) -> Cli<T> {
        let agents = std::mem::take(&mut self.agents);
        let mut env = Environment::new(cib, &agents, self.is_live());
        let outcome = command(&mut env);
        let reports = env.reports;
        let result = self.finish(outcome, &reports);
        self.agents = agents;
        result
    }

    fn finish<T>(&self, outcome: pcs::Outcome<T>, reports: &[Report]) -> Cli<T> {
        for report in reports {
            print_error(&report.text());
        }
        let failure = match outcome {
            Ok(value) => {
                return Ok(value);
            }
            Err(Failed::Reported) => {
                print_error("Error: Errors have occurred, therefore pcs is unable to continue");
                Failure::Reported
            }
            Err(Failed::Said) => Failure::Reported,
            Err(Failed::Because(report)) => {
                print_error(&report.text());
                self.hint(&report.message);
                Failure::Reported
            }
        };
        for report in reports.iter().filter(|r| r.severity == Severity::Error) {
            self.hint(&report.message);
        }
        Err(failure)
    }

    /// Tells a person, not a script, more about what went wrong.
    pub(crate) fn remark(&self, text: &str) {
        if self.hints {
            print_error(&format!("Hint: {text}"));
        }
    }

    /// Tells a person, not a script, what was probably meant.
    fn hint(&self, message: &Message) {
        if self.hints
            && let Some(hint) = message.hint()
        {
            print_error(&format!("Hint: {hint}"));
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
