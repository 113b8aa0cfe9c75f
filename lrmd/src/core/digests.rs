//! Pacemaker-compatible digests of operation parameters.
//!
//! The scheduler compares them to decide whether a parameter change requires a restart, a reload or
//! no action.

use cib::digest::Parameters;
use model::Operation;

/// An agent's support for applying new parameters without a restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reload {
    /// The agent does not support reloading.
    #[default]
    None,
    /// The agent has an OCF 1.0 `reload` action. Changing a `unique` parameter requires a restart.
    Legacy,
    /// The agent has an OCF 1.1 `reload-agent` action. Changing a parameter that is not
    /// `reloadable` requires a restart.
    Agent,
}

/// The properties of one parameter, from the agent's metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ParameterTraits {
    pub name: String,
    /// `true` if the parameter has `unique="1"` or belongs to a unique group.
    pub unique: bool,
    /// `true` if the parameter has `reloadable="1"`.
    pub reloadable: bool,
    /// `true` if the parameter has `private="1"`, so its value must not be shown.
    pub private: bool,
}

/// The parts of an agent's metadata that are needed to compute operation digests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AgentTraits {
    pub reload: Reload,
    /// The agent's parameters, in metadata order.
    pub parameters: Vec<ParameterTraits>,
}

/// The digests of one operation's parameters, from which the scheduler detects configuration
/// changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Digests {
    pub(crate) all: String,
    pub(crate) restart: Option<(String, String)>,
    pub(crate) secure: Option<(String, String)>,
}

/// Computes the digests for an operation's history entry.
///
/// `traits` is `None` if the agent's metadata is unknown. In that case, the restart and secure
/// digests are omitted.
pub(crate) fn digests(operation: &Operation, traits: Option<&AgentTraits>) -> Digests {
    let digest = |which: Parameters<'_>| {
        let parameters = operation.parameters.iter();
        let parameters = parameters.map(|(name, value)| (name.as_str(), value.as_str()));
        cib::digest::operation(parameters, operation.interval_ms, which)
    };
    let mut result = Digests { all: digest(Parameters::All), ..Digests::default() };
    let Some(traits) = traits else { return result };

    if operation.interval_ms == 0 && traits.reload != Reload::None {
        let needs_restart = |parameter: &&ParameterTraits| match traits.reload {
            Reload::Agent => !parameter.reloadable,
            Reload::Legacy => parameter.unique,
            Reload::None => false,
        };
        let names = names(traits, needs_restart);
        result.restart = Some((word_list(&names), digest(Parameters::Only(&names))));
    }

    let private = names(traits, |parameter| parameter.private);
    if !private.is_empty() {
        result.secure = Some((word_list(&private), digest(Parameters::Except(&private))));
    }
    result
}

fn names(traits: &AgentTraits, keep: impl Fn(&&ParameterTraits) -> bool) -> Vec<&str> {
    traits.parameters.iter().filter(keep).map(|parameter| parameter.name.as_str()).collect()
}

/// Joins the names with a space on both sides of each, so that a search for ` NAME ` matches whole
/// names.
fn word_list(names: &[&str]) -> String {
    names.iter().map(|name| format!(" {name} ")).collect()
}
