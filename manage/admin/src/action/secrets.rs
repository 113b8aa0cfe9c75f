//! Keeps the secrets of a change out of its messages, and restores the values behind masks.

use std::rc::Rc;

use cib::Element;
use cib::secrets::PrivateParameters;
use client::agent_files::{masking, private_parameters};
use model::AgentSpec;
use model::secret::{self, MASK, Scrubber};
use pcs::agent::AgentName;
use pcs::{Environment, Message, Severity};

use super::error::ActionError;
use super::{lookup, values};
use crate::Session;
use crate::progress::{InterruptGuard, Observer, Progress, TemporaryChange};
use action::{Action, ResourceCreate, ResourceUpdate};

/// The secrets of one change.
#[derive(Debug, Default)]
pub(super) struct Secrets {
    /// The parameters that the agents of the change mark as secret.
    pub(super) private: PrivateParameters,
    pub(super) scrubber: Scrubber,
}

impl Secrets {
    pub(super) fn of(session: &mut Session, actions: &[Action]) -> Self {
        let mut secrets = Self::default();
        for action in actions {
            secrets.learn_agents(session, action);
        }
        for action in actions {
            for value in values::of(action) {
                let name = secret_name(action, &value);
                secrets.scrubber.learn(name, &value.text, secrets.private.contains(name));
            }
            if let Action::ClusterApply(apply) = action
                && let Ok(document) = crate::desired::parse(&apply.configuration)
            {
                masking(&document).register_secrets(&document, &mut secrets.scrubber);
            }
        }
        secrets
    }

    /// Adds the secret parameters of the agents that get parameters from `action`. An agent or a
    /// CIB that cannot be read is skipped, because the action reports that itself.
    fn learn_agents(&mut self, session: &mut Session, action: &Action) {
        match action {
            Action::ResourceCreate(ResourceCreate { agent, .. }) if !agent.contains('/') => {
                let mut env = Environment::new(Element::new("cib"), &session.host().agents, false);
                let name = AgentName::parse(agent).or_else(|| env.find_agent(agent).ok());
                self.private.extend(name.iter().flat_map(private_parameters));
            }
            Action::ResourceUpdate(ResourceUpdate { resource, .. }) => {
                let Ok(cib) = session.cib() else { return };
                let all = pcs::resource::find(&cib, resource).into_iter();
                for element in all.filter(|element| element.name() == "primitive") {
                    let name = AgentName::of(&pcs::resource::expanded(&cib, element));
                    self.private.extend(private_parameters(&name));
                    let AgentName { standard: class, provider, kind } = name;
                    let recorded =
                        cib::secrets::recorded(&cib, &AgentSpec { class, provider, kind });
                    self.private.extend(recorded.unwrap_or_default());
                }
            }
            _ => {}
        }
    }
}

/// An observer that masks secrets in warnings, and drops the notes that only suit a command line.
pub(super) struct Filter {
    pub(super) inner: Rc<dyn Observer>,
    pub(super) scrubber: Scrubber,
    pub(super) is_plan: bool,
}

impl Observer for Filter {
    fn progress(&self, progress: Progress) {
        let Progress::Report(report) = &progress else { return self.inner.progress(progress) };
        let is_note = matches!(
            report.message,
            Message::AgentValidationOnlyWarns
                | Message::MetaNotValidated { .. }
                | Message::AddingOrder { .. }
        );
        if is_note || (self.is_plan && report.severity == Severity::Info) {
            return;
        }
        let text = report.text();
        let masked = self.scrubber.scrub(&text);
        self.inner.progress(if masked == text { progress } else { Progress::Action(masked) });
    }

    fn wants_pending_actions(&self) -> bool {
        self.inner.wants_pending_actions()
    }

    fn temporary_change(&self, change: &TemporaryChange) -> Option<Box<dyn InterruptGuard>> {
        self.inner.temporary_change(change)
    }
}

/// Returns the name by which `model::secret` judges a value. It is empty for one without a name.
fn secret_name<'v>(action: &Action, value: &'v values::Value) -> &'v str {
    let is_recipient = matches!(action, Action::RecipientAdd(_) | Action::RecipientUpdate(_));
    // The `token` of corosync.conf is a time.
    let is_corosync = matches!(action, Action::ClusterSetup(_) | Action::CorosyncUpdate(_));
    match value.is_option {
        true if is_corosync => "",
        true => &value.field,
        false if is_recipient && value.field == "value" => "recipient",
        false => "",
    }
}

/// Returns `true` if `value` has a mask in the place of each of its secrets.
fn is_masked(name: &str, value: &str) -> bool {
    let masks_again = || secret::mask(name, &value.replace(MASK, "secret"), false) == value;
    value == MASK || (value.contains(MASK) && masks_again())
}

fn placeholder_error(field: &str, name: &str) -> ActionError {
    let message =
        format!("The value of '{name}' is only the mask of a secret. Enter the secret itself.");
    ActionError::field(field, message)
}

/// Removes the options that only repeat the mask of their present value, so that they keep it.
///
/// # Errors
/// Returns an error if a mask remains that stands for no present value.
pub(super) fn drop_masks(action: &mut Action, cib: &Element) -> Result<(), ActionError> {
    if let Some((options, Some(owner), set)) = lookup::updated_options(action, cib) {
        let owner = pcs::references::resolved(cib, owner);
        options.retain(|(name, value)| {
            let pairs = owner.children_named(set).flat_map(Element::children);
            let mut present = pairs
                .filter(|pair| pair.get("name") == Some(name))
                .filter_map(|pair| pair.get("value"));
            !(value.contains(MASK)
                && present.any(|old| value == MASK || secret::mask(name, old, false) == *value))
        });
    }
    let is_placeholder = |one: &&values::Value| match secret_name(action, one) {
        "" => false,
        name => is_masked(name, &one.text),
    };
    match values::of(action).iter().find(is_placeholder) {
        Some(value) => Err(placeholder_error(&value.field, &value.field)),
        None => Ok(()),
    }
}

/// Replaces the masks in a desired configuration with the values that they hide in `cib`.
pub(super) fn restore_masked(wanted: &mut Element, cib: &Element) -> Result<(), ActionError> {
    crate::masked_export::restore_secrets(wanted, cib)
        .map_err(|id| placeholder_error("configuration", &id))
}
