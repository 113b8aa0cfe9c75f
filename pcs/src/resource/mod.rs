//! Resources: finding them in the document, and the commands about them.

pub mod ban;
pub mod bundle;
pub mod clone;
pub mod config;
pub mod create;
pub mod delete;
pub mod enable;
pub mod group;
pub mod relations;
pub mod relocate;
pub mod safe;
pub mod update;

use std::borrow::Cow;

use cib::Element;
pub use cib::resources::{RESOURCES, is_resource, members, parent, primitives};

use crate::agent::AgentName;
use crate::environment::Environment;
use crate::message::Message;
use crate::metadata::Validation;
use crate::options;
use crate::references;
use crate::report::{Failed, Outcome, Report};

/// Says whether an element is a clone, of the present or the old kind.
pub fn is_clone(element: &Element) -> bool {
    matches!(element.name(), "clone" | "master")
}

/// Says whether an element is a fence device.
pub fn is_stonith(element: &Element) -> bool {
    element.name() == "primitive" && element.get("class") == Some("stonith")
}

/// Returns the name people call this kind of resource by.
pub fn kind(element: &Element) -> &str {
    match element.name() {
        "primitive" => "resource",
        "master" => "clone",
        other => other,
    }
}

/// Finds a resource by its id.
pub fn find<'a>(cib: &'a Element, id: &str) -> Option<&'a Element> {
    find_in(cib.at(&["configuration", "resources"])?, id)
}

fn find_in<'a>(within: &'a Element, id: &str) -> Option<&'a Element> {
    members(within).find_map(|e| if e.id() == Some(id) { Some(e) } else { find_in(e, id) })
}

/// Finds a resource by its id for changing.
pub fn find_mut<'a>(cib: &'a mut Element, id: &str) -> Option<&'a mut Element> {
    find(cib, id)?;
    cib.at_mut(&["configuration", "resources"])?.find_id_mut(id)
}

/// Returns a resource with what it takes from its template, and from other resources, to be read.
pub fn whole<'a>(cib: &Element, resource: &'a Element) -> Cow<'a, Element> {
    if resource.get("template").is_none() {
        return references::resolved(cib, resource);
    }
    let merged = status::effective::with_template(cib, resource);
    Cow::Owned(references::resolved(cib, &merged).into_owned())
}

/// Names the ids of all resources.
pub fn all_ids(cib: &Element) -> Vec<&str> {
    cib.at(&["configuration", "resources"])
        .into_iter()
        .flat_map(Element::descendants)
        .filter(|e| is_resource(e))
        .filter_map(Element::id)
        .collect()
}

/// Makes the message that an element is not there, or is something else.
pub fn not_found(cib: &Element, id: &str, expected: &[&str]) -> Message {
    let kinds: Vec<String> = expected.iter().map(|kind| (*kind).to_owned()).collect();
    let here = cib.at(&["configuration"]).and_then(|c| c.find_id(id));
    if here.is_some() && !kinds.is_empty() {
        return Message::IdOfOtherKind { id: id.into(), expected: kinds };
    }
    Message::IdNotFound { id: id.into(), kinds, near: near(cib, id) }
}

/// Says which resource somebody meant who wrote this id. An id that is no more like one than
/// another is taken for the agent's name: `vip` for an address, when there is only one.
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

/// Says whether an agent is one of our own: they object only to what would not start.
fn is_ours(agent: &AgentName) -> bool {
    agent.provider.as_deref() == Some("systole")
}

/// Whose parameters an agent looks at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    /// A resource that is created.
    New,
    /// One that is changed.
    Existing,
}

impl Environment<'_> {
    /// Finds the id of a resource of some kinds or reports that there is none.
    pub fn expect_resource(&mut self, id: &str, names: &[&str], kinds: &[&str]) -> Option<Element> {
        let found = find(&self.cib, id).filter(|e| names.contains(&e.name())).cloned();
        if found.is_none() {
            let message = not_found(&self.cib, id, kinds);
            self.error(message);
        }
        found
    }

    /// Tells what an agent says of parameters: with `strict` an objection is an error which `force` overrides, else all
    /// is a warning.
    pub(crate) fn report_validation(
        &mut self,
        subject: Subject,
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
        let strict = match is_ours(agent) {
            true if is_installed => true,
            // a file may be for other hosts, and what is there already may run on others
            true => subject == Subject::New && (strict || self.live),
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

    /// Asks an agent about parameters; nothing when nobody can ask it.
    pub(crate) fn validation(
        &self,
        agent: &AgentName,
        parameters: &[(String, String)],
    ) -> Option<Validation> {
        // the cluster connects to remote nodes by itself; their agent only describes that
        self.agents.validate(agent, parameters).filter(|_| !agent.is_remote())
    }
}

/// Tells whether an agent objects to parameters. It does not when only this host lacks what our own agent needs.
pub(crate) fn objects(agent: &AgentName, validation: &Validation) -> bool {
    !validation.valid && (validation.is_installed || !is_ours(agent))
}

/// Fails because a resource is not there.
pub fn missing<T>(cib: &Element, id: &str, kinds: &[&str]) -> Outcome<T> {
    Err(Failed::because(not_found(cib, id, kinds)))
}
