//! The commands `pcs cluster drill` and `pcs cluster rolling-restart`.
//!
//! The DC carries a run out. These commands plan it, watch it, and run the user's check.

use std::io::IsTerminal as _;
use std::time::{Duration, Instant};

use admin::procedure::{Checker, ProcedureRequest, Proposal, Work};
use client::interrupts::SignalGuard;
use serde_json::json;
use status::procedure::{Kind, Ledger, Phase, Run, State};

use crate::context::{Cli, Context, Failure, fail, print_error};

/// The options of which at most one selects something other than a new run.
const MODES: [&str; 4] = ["--abort", "--follow", "--report", "--resume"];

const POLL_PAUSE: Duration = Duration::from_millis(50);

/// The time after which a long plan, or a node daemon that does not respond, is mentioned.
const NOTICE_DELAY: Duration = Duration::from_secs(3);

/// The time for which this node may know nothing of a run that it watches.
const SILENCE_MAX: Duration = Duration::from_mins(10);

/// Runs either command.
pub(super) fn run(context: &mut Context, kind: Kind, words: &[String]) -> Cli {
    let modes: Vec<&str> = MODES.into_iter().filter(|mode| context.has(mode)).collect();
    if modes.len() > 1 || (!modes.is_empty() && !words.is_empty()) {
        return Err(Failure::Usage { area: "cluster", command: kind.command() });
    }
    let common = ["--check", "--output-format", "--plan", "--wait", "--yes"];
    let own: &[&str] = match (modes.first().copied(), kind) {
        (Some("--abort"), _) => &["--abort", "--force"],
        (Some("--resume"), _) => &[&common[..], &["--resume"]].concat(),
        (Some(mode), _) => &[mode],
        (None, Kind::Drill) => &[&common[..], &["--fence"]].concat(),
        (None, Kind::RollingRestart) => &[&common[..], &["--hook", "--reboot"]].concat(),
    };
    context.supports(&[own, &["--output-format"]].concat())?;
    context.output_format(&["json", "text"])?;
    // These commands have their own kind of plan.
    let only_plans = context.session.replace_dry_run(None).is_some();
    if only_plans && !own.contains(&"--plan") {
        return Err(Failure::Usage { area: "cluster", command: kind.command() });
    }
    let work = match (modes.first().copied(), kind) {
        (Some("--abort"), _) => return abort(context, kind),
        (Some("--follow"), _) => return follow(context, kind),
        (Some("--report"), _) => return report(context, kind),
        (Some(_), _) => Work::Resume(kind),
        (None, Kind::Drill) => {
            Work::Drill { services: words.to_vec(), fences: context.has("--fence") }
        }
        (None, Kind::RollingRestart) => Work::RollingRestart {
            nodes: words.to_vec(),
            reboot: context.has("--reboot"),
            hook: context.arguments.value("--hook").map(str::to_owned),
        },
    };
    begin(context, work, only_plans)
}

fn is_json(context: &Context) -> bool {
    context.arguments.value("--output-format") == Some("json")
}

/// Prints a line at once. With JSON, standard output has only the report.
fn say(context: &mut Context, line: &str) {
    if is_json(context) {
        print_error(line);
    } else {
        context.print(line);
        context.flush();
    }
}

fn begin(context: &mut Context, work: Work, only_plans: bool) -> Cli {
    let command = context.arguments.value("--check").map(str::to_owned);
    if command.as_ref().is_some_and(|command| command.trim().is_empty()) {
        return fail("--check needs a command, such as 'curl -fs http://192.0.2.10/'");
    }
    if let Some(name) =
        context.arguments.value("--hook").filter(|name| name.is_empty() || name.contains('/'))
    {
        return fail(format!(
            "'{name}' is not the name of a file in /etc/systole/hooks; --hook takes no path"
        ));
    }
    let wait = context.wait_quietly()?;
    let request = ProcedureRequest { work, has_checker: command.is_some(), wait };
    let mut noticed = Instant::now();
    let on_step = |count| {
        if noticed.elapsed() >= NOTICE_DELAY {
            noticed = Instant::now();
            print_error(&format!("Planning: {count} steps so far"));
        }
    };
    let proposal = context.call(|session| session.plan_procedure(&request, on_step))?;
    if only_plans && is_json(context) {
        let notes: Vec<String> = proposal.notes.iter().map(ToString::to_string).collect();
        let plan = &proposal.plan;
        return context
            .as_json(|| json!({ "kind": plan.kind, "steps": plan.steps, "notes": notes }))
            .map(drop);
    }
    show_plan(context, &proposal);
    if only_plans {
        return Ok(());
    }
    confirm(context, proposal.plan.kind)?;
    // The guard comes first, so that the checker's thread does not receive the signal.
    let interrupt = SignalGuard::for_interrupt();
    let checker = context.call(|_| Ok(command.as_deref().map(Checker::start).transpose()?))?;
    if interrupt.take_signal() {
        print_error("Canceled");
        return Err(Failure::Exit(1));
    }
    let number = context.call(|session| session.submit_procedure(&proposal))?;
    let resumed = proposal.resumes.as_ref().map(|run| &run.position);
    let watch = Watch {
        first: (number, resumed.map_or(0, |position| position.attempt + 1)),
        shown: resumed.map_or(0, |position| position.step),
        checker,
        interrupt: Some(interrupt),
        ..Watch::default()
    };
    let run = watch.until_end(context, proposal.plan.kind)?;
    conclude(context, &run, &run.conclusion())
}

fn show_plan(context: &mut Context, proposal: &Proposal) {
    say(context, &format!("Plan of the {} (nothing has been changed):", proposal.plan.kind));
    let first = proposal.resumes.as_ref().map_or(0, |run| run.position.step) + 1;
    let notes = proposal.notes.iter().map(|note| format!("Note: {note}"));
    for line in proposal.plan.lines(first).into_iter().chain(notes) {
        say(context, &line);
    }
}

fn confirm(context: &Context, kind: Kind) -> Cli {
    if context.has("--yes") {
        return Ok(());
    }
    if !std::io::stdin().is_terminal() {
        return fail(format!(
            "A {kind} does not begin without a confirmation, use --yes to give it"
        ));
    }
    if crate::change::prompts::ask()? {
        return Ok(());
    }
    print_error("Canceled");
    Err(Failure::Exit(1))
}

fn abort(context: &mut Context, kind: Kind) -> Cli {
    let is_forced = context.force();
    let before = context.call(|session| session.abort_procedure(kind, is_forced))?;
    if is_forced && (before.position.phase == Phase::Hook || before.may_run_hook()) {
        context.warn("The hook may still be running, and services may now move to its node");
    }
    let watch = Watch {
        first: (before.number, 0),
        shown: before.position.step,
        before_abort: Some(before),
        ..Watch::default()
    };
    let run = watch.until_end(context, kind)?;
    if !context.as_json(|| run.to_json())? {
        context.print_lines(&run.conclusion());
    }
    if run.state == State::Stopped {
        return fail(format!("the {kind} was not aborted, because its hook may still be running"));
    }
    Ok(())
}

fn follow(context: &mut Context, kind: Kind) -> Cli {
    let number = context.call(|session| session.last_run(kind))?.number;
    let run = Watch { first: (number, 0), ..Watch::default() }.until_end(context, kind)?;
    conclude(context, &run, &run.conclusion())
}

fn report(context: &mut Context, kind: Kind) -> Cli {
    let run = context.call(|session| session.last_run(kind))?;
    if !context.as_json(|| run.to_json())? {
        context.print_lines(&run.lines());
    }
    Ok(())
}

/// Prints the end of a run. A drill fails if it has found an operation near its timeout, too.
fn conclude(context: &mut Context, run: &Run, lines: &[String]) -> Cli {
    if !context.as_json(|| run.to_json())? {
        context.print_lines(lines);
    }
    let has_findings =
        run.plan.kind == Kind::Drill && run.findings().any(|one| !one.is_difference());
    if run.state == State::Done && !has_findings { Ok(()) } else { Err(Failure::Reported) }
}

/// The state of a command that prints the progress of a run.
#[derive(Default)]
struct Watch {
    /// The number and the attempt of the run. This node may not have received them yet.
    first: (u64, u32),
    /// The run as it was before an abort, which this node may not have received yet.
    before_abort: Option<Run>,
    /// The number of steps whose results have been printed.
    shown: usize,
    /// `true` if the title of the next step has been printed.
    has_title: bool,
    /// `true` if the reason for a stop has been printed.
    has_surprise: bool,
    /// The last line of progress.
    activity: String,
    checker: Option<Checker>,
    /// The observations for the step that is being verified, until the cluster has accepted them.
    observed: Option<(usize, status::procedure::CheckResult)>,
    /// While this is set, Ctrl-C aborts the run.
    interrupt: Option<SignalGuard>,
}

impl Watch {
    /// Watches the run until it has ended. The local node daemon may restart meanwhile.
    fn until_end(mut self, context: &mut Context, kind: Kind) -> Cli<Run> {
        let (mut ledger, mut last_seen) = (None::<Ledger>, Instant::now());
        loop {
            let read = context.session.refresh_procedures(&mut ledger);
            let run =
                ledger.as_ref().and_then(|ledger| ledger.last_of(kind)).filter(|_| read.is_ok());
            match run.filter(|run| (run.number, run.position.attempt) >= self.first) {
                Some(run) if run.number != self.first.0 => {
                    return fail(format!(
                        "the {kind} has ended, and another one has replaced its report"
                    ));
                }
                Some(run) => {
                    last_seen = Instant::now();
                    self.show(context, run);
                    if !run.state.is_active() && self.before_abort.as_ref() != Some(run) {
                        return Ok(run.clone());
                    }
                    self.check(context, run);
                }
                None if last_seen.elapsed() >= SILENCE_MAX => {
                    return fail(format!(
                        "the cluster does not respond on this node; watch the {kind} on another \
                         one: pcs cluster {} --follow",
                        kind.command()
                    ));
                }
                None => {
                    context.session.disconnect();
                    if last_seen.elapsed() >= NOTICE_DELAY {
                        self.note(context, "waiting for the cluster on this node".to_owned());
                    }
                }
            }
            self.abort_on_interrupt(context, kind);
            admin::procedure::pause(POLL_PAUSE);
        }
    }

    fn show(&mut self, context: &mut Context, run: &Run) {
        let steps = &run.plan.steps;
        while let Some(step) = steps.get(self.shown) {
            if !std::mem::replace(&mut self.has_title, true) {
                let title = step.task.title(&run.plan.settings);
                say(context, &format!("[{}/{}] {title}", self.shown + 1, steps.len()));
            }
            let is_over = self.shown < run.position.step;
            if let Some(result) = step.result.as_ref().filter(|_| is_over || !run.state.is_active())
            {
                self.note(context, result.summary());
            }
            if !is_over {
                break;
            }
            (self.shown, self.has_title, self.activity) = (self.shown + 1, false, String::new());
        }
        if let Some(surprise) = run.surprise.as_ref().filter(|_| run.state.is_active())
            && !std::mem::replace(&mut self.has_surprise, true)
        {
            let reason = surprise.to_string();
            self.note(context, reason.lines().next().unwrap_or_default().to_owned());
        }
        let line = match (run.state, run.position.phase) {
            (State::Running, Phase::Check | Phase::Verify) => return,
            (State::Running, _) => run.activity(),
            (State::Stopping, _) => format!("stopping: {}", run.activity()),
            (State::Aborting, _) => format!("aborting: {}", run.activity()),
            (State::Stopped | State::Aborted | State::Done, _) => return,
        };
        self.note(context, line);
    }

    fn note(&mut self, context: &mut Context, line: String) {
        if line != self.activity {
            say(context, &format!("      {line}"));
            self.activity = line;
        }
    }

    /// Reports the check's observations if the run waits for them. A failed report is repeated.
    fn check(&mut self, context: &mut Context, run: &Run) {
        let position = &run.position;
        let is_awaited = position.phase == Phase::Verify
            && position.check.is_none()
            && position.attempt == self.first.1;
        let Some(checker) = self.checker.as_ref().filter(|_| is_awaited) else { return };
        if self.observed.as_ref().is_none_or(|(step, _)| *step != position.step) {
            self.observed = checker.take_result().map(|result| (position.step, result));
        }
        if let Some((_, result)) = &self.observed {
            drop(context.session.report_check(run, result.clone()));
        }
    }

    /// Aborts the run at the first Ctrl-C. A second one only ends this command.
    fn abort_on_interrupt(&mut self, context: &mut Context, kind: Kind) {
        if !self.interrupt.as_ref().is_some_and(SignalGuard::take_signal) {
            return;
        }
        (self.checker, self.interrupt) = (None, None);
        match context.session.abort_procedure(kind, false) {
            Ok(_) => print_error(&format!("Interrupted: the {kind} is being aborted")),
            Err(error) => print_error(&format!(
                "Error: the {kind} was not aborted: {error}. Try 'pcs cluster {} --abort' on another node",
                kind.command()
            )),
        }
    }
}
