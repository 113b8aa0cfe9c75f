//! Resource lookup in the CIB, and the resource commands.

pub mod ban;
pub mod bundle;
pub mod clone;
pub mod config;
pub mod create;
pub mod delete;
pub mod enable;
pub mod group;
mod kind;
pub mod relations;
pub mod relocate;
pub mod safe;
pub mod update;

use std::borrow::Cow;

pub use kind::Kind;

use cib::Element;
pub use cib::resources::{RESOURCES, is_resource, members, parent, primitives};

use crate::agent::AgentName;
use crate::environment::Environment;
use crate::message::Message;
use crate::metadata::Validation;
use crate::options;
use crate::references;
use crate::report::{Failed, Outcome, Report};

/// Returns `true` for a `clone` or a legacy `master` element.
pub fn is_clone(element: &Element) -> bool {
    matches!(element.name(), "clone" | "master")
}

/// Returns `true` if the element is a fence device.
pub fn is_stonith(element: &Element) -> bool {
    element.name() == "primitive" && element.get("class") == Some("stonith")
}

/// Returns the name of a resource's kind for messages.
pub fn kind(element: &Element) -> &str {
    match element.name() {
        "primitive" => "resource",
        "master" => "clone",
        other => other,
    }
}

/// Finds a resource by id.
pub fn find<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    find_in(cib.at(&["configuration", "resources"])?, id)
}

fn find_in<'a>(within: &'a Element, id: &str) -> Option<&'a Element> {
    members(within).find_map(|e| if e.id() == Some(id) { Some(e) } else { find_in(e, id) })
}

/// Finds a resource by id and returns a mutable reference.
pub fn find_mut<'a>(cib: &'a mut Element, id: &str) -> Option<&'a mut Element> {
    find(cib, id)?;
    cib.at_mut(&["configuration", "resources"])?.find_id_mut(id)
}

/// Returns a resource with its template and `id-ref` references resolved. The result is for reading
/// only.
pub fn expanded<'a>(cib: &Element, resource: &'a Element) -> Cow<'a, Element> {
    if resource.get("template").is_none() {
        return references::resolved(cib, resource);
    }
    let merged = status::effective::with_template(cib, resource);
    Cow::Owned(references::resolved(cib, &merged).into_owned())
}

/// Returns the ids of all resources.
pub fn all_ids(cib: &Element) -> Vec<&str> {
    cib.at(&["configuration", "resources"])
        .into_iter()
        .flat_map(Element::descendants)
        .filter(|e| is_resource(e))
        .filter_map(Element::id)
        .collect()
}

/// Creates the message that `id` does not exist or is not of an `expected` kind.
pub fn not_found(cib: &Element, id: &str, expected: &[&str]) -> Message {
    let kinds: Vec<String> = expected.iter().map(|kind| (*kind).to_owned()).collect();
    let here = cib.at(&["configuration"]).and_then(|c| c.find_id(id));
    if here.is_some() && !kinds.is_empty() {
        return Message::IdOfOtherKind { id: id.into(), expected: kinds };
    }
    Message::IdNotFound { id: id.into(), kinds, near: near(cib, id) }
}

/// Suggests a resource for a mistyped id.
///
/// If no id is similar, matches `id` against agent types. For example, `vip` suggests the only IP
/// address resource.
pub fn near(cib: &Element, id: &str) -> Option<String> {
    let ids = all_ids(cib);
    options::nearest(id, ids.iter().copied()).or_else(|| {
        let lower = id.to_lowercase();
        let address = ["vip", "ip", "virtualip", "virtual_ip", "address"].contains(&lower.as_str());
        let alike: Vec<&Element> = primitives(cib)
            .filter(|p| {
                let kind = p.get("type").unwrap_or_default().to_lowercase();
                kind == lower || (address && kind.starts_with("ipaddr"))
            })
            .collect();
        match alike.as_slice() {
            [only] => only.id().map(str::to_owned),
            _ => None,
        }
    })
}

/// Returns `true` for Systole's own agents. These agents reject parameters only if the resource
/// would be unable to start with them.
fn is_systole_agent(agent: &AgentName) -> bool {
    agent.provider.as_deref() == Some("systole")
}

/// The occasion of an agent's validation: a new resource or an existing one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ValidationSubject {
    /// A resource that is being created.
    New,
    /// A resource that is being updated.
    Existing,
}

impl Environment<'_> {
    /// Returns a copy of resource `id` if its element name is in `names`. Otherwise reports an
    /// error.
    pub fn expect_resource(&mut self, id: &str, names: &[&str], kinds: &[&str]) -> Option<Element> {
        let found = find(&self.cib, id).filter(|e| names.contains(&e.name())).cloned();
        if found.is_none() {
            let message = not_found(&self.cib, id, kinds);
            self.error(message);
        }
        found
    }

    /// Reports the result of an agent's validation. With `strict`, a failure is an error that
    /// `force` can override, and otherwise a warning. Systole's own agents are usually treated as
    /// strict.
    pub(crate) fn report_validation(
        &mut self,
        subject: ValidationSubject,
        agent: &AgentName,
        validation: Option<Validation>,
        strict: bool,
        force: bool,
    ) {
        let Some(validation) = validation else { return };
        let Validation { valid, is_installed, output } = validation;
        if valid && output.is_empty() {
            return;
        }
        let message = Message::AgentValidation { agent: agent.to_string(), output };
        let strict = match is_systole_agent(agent) {
            true if is_installed => true,
            // If this host lacks the agent's software, be strict only for a new resource, and only
            // on request or on a live cluster. A CIB file may be for other hosts, and an existing
            // resource may run on other nodes.
            true => subject == ValidationSubject::New && (strict || self.live),
            false => strict,
        };
        if strict && !valid {
            self.report(Report::forceable(message, force));
            return;
        }
        if !strict {
            self.warn(Message::AgentValidationOnlyWarns);
        }
        self.warn(message);
    }

    /// Runs an agent's own validation. Returns `None` if the validation cannot be run.
    pub(crate) fn validation(
        &self,
        agent: &AgentName,
        parameters: &[(String, String)],
    ) -> Option<Validation> {
        // Discard the result for `ocf:pacemaker:remote`. The cluster implements remote connections
        // itself, so that agent provides only metadata.
        self.agents.validate(agent, parameters).filter(|_| !agent.is_remote())
    }
}

/// Returns `true` if the agent rejected the parameters. For Systole's own agents, missing software
/// on this host does not count.
pub(crate) fn rejects_parameters(agent: &AgentName, validation: &Validation) -> bool {
    !validation.valid && (validation.is_installed || !is_systole_agent(agent))
}

/// Returns the error for a missing resource.
pub fn missing<T>(cib: &Element, id: &str, kinds: &[&str]) -> Outcome<T> {
    Err(Failed::because(not_found(cib, id, kinds)))
}
