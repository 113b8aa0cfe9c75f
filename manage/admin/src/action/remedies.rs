//! Finds the action that carries out a remedy.

use action::Action;
use status::problem::Remedy;

/// Returns the action of a remedy's command, if a button can perform it as it stands.
///
/// There is none for a command that only reads, that must run on a certain node, that needs a
/// password or an override, or that changes something that no action changes.
pub fn of_remedy(remedy: &Remedy) -> Option<Action> {
    let (mut action, arguments) = action::syntax::parse_line(&remedy.command, None)?;
    // As in the page's forms, the agent validates new parameters.
    match &mut action {
        Action::ResourceCreate(create) => create.skip_validation = false,
        Action::ResourceUpdate(update) => update.skip_validation = update.parameters.is_empty(),
        _ => {}
    }
    let needs_terminal = match &action {
        // `--force` only skips the prompt, and the page has its own.
        Action::NodeConfirmOff(_) => false,
        // The page offers these with the nodes that are missing at that time.
        Action::QuorumUnblock(_) | Action::QuorumRecover(_) | Action::ClusterDestroy(_) => true,
        Action::ClusterStart(one) => one.is_local,
        Action::ClusterEnable(one) => one.is_local,
        Action::ClusterDisable(one) => one.is_local,
        Action::ClusterStop(one) if one.is_local => true,
        _ => arguments.has("--force") || arguments.has("--skip-offline"),
    };
    let is_complete = super::apply::check_names(std::slice::from_ref(&action)).is_ok();
    (remedy.node.is_none() && is_complete && !needs_terminal).then_some(action)
}
