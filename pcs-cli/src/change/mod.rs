//! Runs the commands that describe an action: parses them, asks what is missing, has the session
//! perform the action, and prints the result.

pub(crate) mod prompts;
mod report;
mod safe_disable;

use std::time::Duration;

use action::Action;
use action::syntax::Match;
use admin::Error;
use admin::action::Modifiers;
use pcs::{Failed, Message};

use crate::context::{Cli, Context, Failure, print_error};
use crate::hosts;

/// The exit status for the removal of a node attribute that is not set, which scripts tell apart.
const NO_SUCH_ATTRIBUTE: i32 = 2;

pub(crate) fn run(context: &mut Context, found: Match) -> Cli {
    context.terse = found.command.area == "constraint";
    let action = parse(context, found)?;
    perform(context, action)
}

pub(crate) fn perform(context: &mut Context, mut action: Action) -> Cli {
    let wait = wait(context, &action)?;
    if !prompts::complete(context, &mut action)? {
        return Ok(());
    }
    if action.class() == action::Class::Edit {
        // The session then edits a cached copy that is never freed, which saves time on a large CIB.
        context.configuration()?;
    }
    let modifiers = Modifiers { force: context.force(), offline: hosts::offline(context), wait };
    match context.session.perform(&action, &modifiers) {
        Ok(done) => report::print(context, &action, done, wait),
        Err(error) => {
            let failure = context.failure(&error);
            Err(if lacks_attribute(&error) { Failure::Exit(NO_SUCH_ATTRIBUTE) } else { failure })
        }
    }
}

fn parse(context: &mut Context, found: Match) -> Cli<Action> {
    let (mut notes, mut unreadable, session) = (Vec::new(), None, &mut context.session);
    let mut configuration =
        || session.configuration().map_err(|error| unreadable = Some(error)).ok();
    let parsed = found.parse(&context.arguments, &mut configuration, &mut notes);
    notes.iter().for_each(|note| print_error(&note.to_string()));
    match unreadable {
        Some(error) => Err(context.failure(&error)),
        None => parsed.map_err(|error| context.parse_failure(error)),
    }
}

fn lacks_attribute(error: &Error) -> bool {
    let Error::Rejected { reports, cause } = error else { return false };
    let last = if let Failed::Because(report) = cause { Some(&**report) } else { None };
    reports
        .iter()
        .chain(last)
        .any(|one| matches!(one.message, Message::NodeAttributeNotFound { .. }))
}

/// Parses `--wait`, whose meaning depends on the command.
fn wait(context: &mut Context, action: &Action) -> Cli<Option<Duration>> {
    match action {
        Action::ResourceDelete(_) | Action::ClusterStop(_) => Ok(None),
        Action::ClusterStart(_) => hosts::wait_limit(context),
        Action::ClusterSetup(_) | Action::NodeAdd(_) => hosts::wait_after_start(context),
        Action::ResourceMove(request) if !request.keep => context.wait_quietly(),
        Action::ResourceRestart(_)
        | Action::ResourceRelocate(_)
        | Action::DirectorCreate(_)
        | Action::ServerAdd(_)
        | Action::ServerRemove(_)
        | Action::ServerDrain(_)
        | Action::ServerEnable(_) => context.wait_quietly(),
        Action::NodeStandby(_)
        | Action::NodeUnstandby(_)
        | Action::NodeMaintenance(_)
        | Action::NodeUnmaintenance(_)
        | Action::ConfigUndo(_)
        | Action::RemoteRemove(_)
        | Action::GuestRemove(_) => context.wait_on_cluster(),
        // Like pcs, report a missing agent rather than an invalid timeout.
        Action::ResourceCreate(create) => context.wait().or_else(|failure| {
            let force = context.force();
            context.without_cib(|env| create.check_agent(env, force)).and(Err(failure))
        }),
        _ => context.wait(),
    }
}
