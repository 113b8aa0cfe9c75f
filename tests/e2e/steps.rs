//! Table-driven command tests.
//!
//! Each step has a command line, a host, the expected output and optional postconditions. A
//! separate test checks that the tables cover every pcs command.

use crate::world::{TestResult, World, ensure, fail_test};

/// A command with its host, expected result and postconditions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    on: usize,
    line: &'static str,
    code: i32,
    expected: &'static [&'static str],
    then: [Option<Postcondition>; 2],
    check: Option<fn(&World) -> TestResult>,
}

/// A condition on a command's output that must eventually hold after a step.
#[derive(Clone, Copy, Debug)]
struct Postcondition {
    on: usize,
    line: &'static str,
    expected: &'static [&'static str],
    absent: Option<&'static str>,
}

/// Creates a test step that runs `line` on host `on`. The command must succeed and print all
/// `expected` strings.
pub(crate) const fn succeeds(
    on: usize,
    line: &'static str,
    expected: &'static [&'static str],
) -> Step {
    exits_with(on, line, 0, expected)
}

/// Creates a test step that runs `line` on host `on`. The command must exit with status 1 and print
/// all `expected` strings.
pub(crate) const fn fails(
    on: usize,
    line: &'static str,
    expected: &'static [&'static str],
) -> Step {
    exits_with(on, line, 1, expected)
}

/// Creates a test step that runs `line` on host `on`. The command must exit with `code` and print
/// all `expected` strings.
pub(crate) const fn exits_with(
    on: usize,
    line: &'static str,
    code: i32,
    expected: &'static [&'static str],
) -> Step {
    Step { on, line, code, expected, then: [None; 2], check: None }
}

impl Step {
    /// Adds the postcondition that the output of `line` on host `on` eventually contains all the
    /// given strings.
    pub(crate) const fn then(
        self,
        on: usize,
        line: &'static str,
        expected: &'static [&'static str],
    ) -> Self {
        self.and(Postcondition { on, line, expected, absent: None })
    }

    /// Adds the postcondition that the output of `line` on host `on` eventually no longer contains
    /// `needle`.
    pub(crate) const fn then_absent(
        self,
        on: usize,
        line: &'static str,
        needle: &'static str,
    ) -> Self {
        self.and(Postcondition { on, line, expected: &[], absent: Some(needle) })
    }

    /// Adds a function that runs last, for assertions on JSON.
    pub(crate) const fn then_check(mut self, check: fn(&World) -> TestResult) -> Self {
        self.check = Some(check);
        self
    }

    const fn and(mut self, then: Postcondition) -> Self {
        let place = if self.then[0].is_none() { 0 } else { 1 };
        self.then[place] = Some(then);
        self
    }

    fn execute(&self, world: &World) -> TestResult {
        let output = world.run(self.on, self.line)?;
        let transcript =
            || format!("{}# {}\n{}", world.name(self.on), self.line, output.combined());
        ensure(output.code == self.code, || {
            format!("ended with {}, not with {}:\n{}", output.code, self.code, transcript())
        })?;
        let text = output.combined();
        for needle in self.expected {
            ensure(text.contains(needle), || {
                format!("does not say `{needle}`:\n{}", transcript())
            })?;
        }
        ensure(!text.contains("panicked"), transcript)?;
        self.then.iter().flatten().try_for_each(|then| self.wait(world, then))?;
        self.check.map_or(Ok(()), |check| check(world))
    }

    fn wait(&self, world: &World, then: &Postcondition) -> TestResult {
        let what = then.absent.map_or_else(
            || format!("`{}` after `{}`", then.expected.join("` and `"), self.line),
            |needle| format!("no `{needle}` after `{}`", self.line),
        );
        world.until(then.on, then.line, &what, |output| {
            let text = output.combined();
            then.expected.iter().all(|needle| text.contains(needle))
                && then.absent.is_none_or(|needle| !text.contains(needle))
        })
    }
}

/// Runs the steps in order.
pub(crate) fn execute(world: &World, steps: &[Step]) -> TestResult {
    steps.iter().try_for_each(|step| step.execute(world))
}

/// Returns `true` if a step runs `command`. A placeholder such as `<id>` matches any word.
fn is_covered(steps: &[&[Step]], command: &str) -> bool {
    let typed = |part: &str| {
        let part = part.trim().trim_start_matches("PATH=/run/bin:$PATH ");
        let mut words = part.split([' ', ')']);
        let mut wanted = std::iter::once("pcs").chain(command.split(' '));
        wanted.all(|wanted| {
            words.next().is_some_and(|word| word == wanted || wanted.starts_with('<'))
        })
    };
    let mut lines = steps.iter().copied().flatten().map(|step| step.line);
    lines.any(|line| line.split([';', '|', '&', '(']).any(typed))
}

/// Checks that every pcs command is run by a test step, and that every command that contacts other
/// hosts is also run while a node is down.
pub(crate) fn check_complete(all: &[&[Step]], with_a_node_down: &[&[Step]]) -> TestResult {
    let mut missing = Vec::new();
    let others = crate::absent_steps::MULTI_HOST_COMMANDS;
    for (command, arguments) in pcs_cli::commands() {
        if !is_covered(all, &command) {
            missing.push(format!("pcs {command}"));
        }
        // A command with one of these options contacts other hosts.
        let timeouts = ["--skip-offline", "--request-timeout"];
        let timeouts = timeouts.iter().any(|option| arguments.contains(option));
        if (timeouts || others.contains(&command.as_str()))
            && !is_covered(with_a_node_down, &command)
        {
            missing.push(format!("pcs {command}, with a node down"));
        }
    }
    if missing.is_empty() {
        Ok(())
    } else {
        fail_test(format!("no step for:\n{}", missing.join("\n")))
    }
}

/// Tests that the coverage check detects missing steps.
pub(crate) fn check_the_check() -> TestResult {
    let steps =
        [succeeds(0, "pcs tag create a b; pcs tag", &[]), succeeds(0, "pcs acl enabled", &[])];
    for (command, typed) in [("tag create", true), ("tag", true), ("acl enable", false)] {
        ensure(is_covered(&[&steps], command) == typed, || format!("misjudged: {command}"))?;
    }
    ensure(check_complete(&[&steps], &[]).is_err(), || "two steps are not all".to_owned())
}
