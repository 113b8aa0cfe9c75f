//! Masks secrets in the CIB, using [`model::secret`] and the metadata of each resource's agent.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use model::AgentSpec;
use model::secret::{self, Scrubber};

use crate::resources::is_resource;
use crate::tree::{Content, Element};

/// The names of the parameters that an agent's metadata marks as secret.
pub type PrivateParameters = BTreeSet<String>;

/// The free-text attributes, which may contain a copy of a secret.
const FREE_TEXT: [&str; 4] = ["description", "exit-reason", "options", "run-command"];

/// Reads the secret parameters from the metadata of a resource agent or fence agent.
///
/// OCF has the attribute `private`. Fence agents do not use it, but their `getopt` element names the kind of
/// value, as in `--hexadecimal-kg=[key]`.
pub fn declared(metadata: &Element) -> PrivateParameters {
    let is_private = |parameter: &&Element| {
        let option = parameter.child("getopt").and_then(|getopt| getopt.get("mixed"));
        let kind = option
            .and_then(|option| option.split_once("=["))
            .map(|(_, kind)| kind.trim_end_matches(']'));
        // Exempt `key`, `plug` and `port`, which identify a node and are not secret. `key` is the
        // key of a SCSI reservation.
        let names_node = matches!(parameter.get("name"), Some("key" | "plug" | "port"));
        parameter.get("private").is_some_and(model::is_true)
            || parameter.child("content").and_then(|content| content.get("type"))
                == Some("password")
            || kind
                .is_some_and(|kind| !names_node && (kind == "key" || secret::is_secret_name(kind)))
    };
    let parameters = metadata.descendants().filter(|element| element.name() == "parameter");
    parameters
        .filter(is_private)
        .filter_map(|parameter| parameter.get("name"))
        .map(str::to_owned)
        .collect()
}

/// Returns an agent's secret parameters as the executors recorded them in the status section. Returns `None` if
/// the agent has not completed an operation yet.
pub fn recorded(document: &Element, agent: &AgentSpec) -> Option<PrivateParameters> {
    let nodes = document.child("status")?.children();
    let histories =
        nodes.filter_map(|node| node.at(&["lrm", "lrm_resources"])).flat_map(Element::children);
    let mut completed = histories
        .filter(|history| {
            history.get("type") == Some(&agent.kind)
                && agent_named_by(history).as_ref() == Some(agent)
        })
        .flat_map(Element::children)
        .filter(|operation| operation.get("op-status") == Some("0"))
        .peekable();
    completed.peek()?;
    let lists = completed.filter_map(|operation| operation.get("op-secure-params"));
    Some(lists.flat_map(str::split_whitespace).map(str::to_owned).collect())
}

fn agent_named_by(element: &Element) -> Option<AgentSpec> {
    Some(AgentSpec {
        class: element.get("class")?.to_owned(),
        provider: element.get("provider").map(str::to_owned),
        kind: element.get("type")?.to_owned(),
    })
}

/// Returns the agents that get their parameters from the `instance_attributes` set that is the last
/// of `ancestors`. The set of a group or clone applies to all of its primitives.
fn receiving_agents(document: &Element, ancestors: &[&Element]) -> Vec<AgentSpec> {
    let is_owner = |element: &&&Element| is_resource(element) || element.name() == "template";
    let is_parameter = ancestors.last().is_some_and(|set| set.name() == "instance_attributes");
    let Some(owner) = ancestors.iter().rfind(is_owner).filter(|_| is_parameter) else {
        return Vec::new();
    };
    let agent_of = |resource: &Element| {
        agent_named_by(resource).or_else(|| {
            let templates =
                document.at(&["configuration", "resources"])?.children_named("template");
            let wanted = resource.get("template")?;
            templates.filter(|template| template.id() == Some(wanted)).find_map(agent_named_by)
        })
    };
    let members = owner.descendants().filter(|element| element.name() == "primitive");
    members.chain([*owner]).filter_map(agent_of).collect()
}

type Lookup<'a> = Box<dyn Fn(&AgentSpec) -> Option<PrivateParameters> + 'a>;

/// Masks the secrets in configurations.
pub struct Masking<'a> {
    lookup: Lookup<'a>,
    agents: RefCell<BTreeMap<AgentSpec, Option<PrivateParameters>>>,
}

impl std::fmt::Debug for Masking<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Masking").field("agents", &self.agents).finish_non_exhaustive()
    }
}

impl<'a> Masking<'a> {
    /// Creates a masker. `lookup` returns an agent's secret parameters and is called at most once
    /// per agent. If it returns `None`, all parameters of that agent are masked.
    pub fn new(lookup: impl Fn(&AgentSpec) -> Option<PrivateParameters> + 'a) -> Self {
        Self { lookup: Box::new(lookup), agents: RefCell::default() }
    }

    /// Creates a masker that detects secrets only by parameter name and value format.
    pub fn without_metadata() -> Self {
        Self::new(|_| Some(PrivateParameters::new()))
    }

    /// Returns the parameter name that decides whether an attribute's value is secret, and whether
    /// agent metadata marks that parameter as private.
    fn classify<'e>(
        &self,
        document: &Element,
        ancestors: &[&Element],
        element: &'e Element,
        attribute: &'e str,
    ) -> (&'e str, bool) {
        match (element.name(), attribute) {
            ("nvpair", "value") => {
                let name = element.get("name").unwrap_or_default();
                let is_private = receiving_agents(document, ancestors).into_iter().any(|agent| {
                    let mut agents = self.agents.borrow_mut();
                    let private =
                        agents.entry(agent).or_insert_with_key(|agent| (self.lookup)(agent));
                    private.as_ref().is_none_or(|private| private.contains(name))
                });
                (name, is_private)
            }
            ("expression", "value") => (element.get("attribute").unwrap_or_default(), false),
            ("recipient", "value") => ("recipient", false),
            _ => ("", false),
        }
    }

    /// Masks a current or previous attribute value. The last entry of `ancestors` is the element's
    /// parent.
    pub fn value<'v>(
        &self,
        document: &Element,
        ancestors: &[&Element],
        element: &Element,
        (attribute, value): (&str, &'v str),
    ) -> Cow<'v, str> {
        let (name, is_private) = self.classify(document, ancestors, element, attribute);
        secret::mask(name, value, is_private)
    }

    /// Registers all secrets of the CIB with `scrubber`.
    pub fn register_secrets(&self, document: &Element, scrubber: &mut Scrubber) {
        self.register_secrets_below(document, &mut vec![document], scrubber);
    }

    fn register_secrets_below(
        &self,
        document: &Element,
        path: &mut Vec<&Element>,
        scrubber: &mut Scrubber,
    ) {
        for child in path.last().copied().into_iter().flat_map(Element::children) {
            if let Some(value) = child.get("value") {
                let (name, is_private) = self.classify(document, path, child, "value");
                scrubber.learn(name, value, is_private);
            }
            path.push(child);
            self.register_secrets_below(document, path, scrubber);
            path.pop();
        }
    }

    /// Returns a copy of the CIB with its secrets masked. `scrubber` removes secrets from
    /// descriptions, comments and agent messages.
    pub fn document(&self, document: &Element, scrubber: &Scrubber) -> Element {
        self.copy(document, &mut Vec::new(), document, scrubber)
    }

    fn copy<'e>(
        &self,
        document: &Element,
        ancestors: &mut Vec<&'e Element>,
        element: &'e Element,
        scrubber: &Scrubber,
    ) -> Element {
        let mut copy = element.without_content();
        if let Some(value) = element.get("value") {
            copy.set("value", self.value(document, ancestors, element, ("value", value)));
        }
        for attribute in FREE_TEXT {
            if let Some(text) = element.get(attribute).filter(|text| !text.is_empty()) {
                copy.set(attribute, scrubber.scrub(text));
            }
        }
        ancestors.push(element);
        for content in element.content() {
            let content = match content {
                Content::Element(child) => {
                    Content::Element(self.copy(document, ancestors, child, scrubber).into())
                }
                Content::Text(text) => Content::Text(scrubber.scrub(text).into()),
                Content::Comment(text) => Content::Comment(scrubber.scrub(text).into()),
            };
            copy.content_mut().push(content);
        }
        ancestors.pop();
        copy
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    const DOCUMENT: &str = r#"<cib><configuration><resources>
        <template id="t" class="ocf" provider="p" type="Vault"/>
        <primitive id="a" template="t" description="pin is 4711"><instance_attributes id="ai">
          <nvpair id="a1" name="pin" value="4711"/><nvpair id="a2" name="port" value="80"/></instance_attributes></primitive>
        <primitive id="b" class="ocf" provider="p" type="New"><instance_attributes id="bi">
          <nvpair id="b1" name="any" value="unknown"/></instance_attributes>
          <meta_attributes id="bm"><nvpair id="b2" name="priority" value="1"/></meta_attributes></primitive>
        </resources><alerts><alert id="w"><recipient id="r" value="https://chat/room"/></alert></alerts></configuration>
        <status><node_state><lrm><lrm_resources><lrm_resource id="a" class="ocf" provider="p" type="Vault">
          <lrm_rsc_op id="o" op-status="0" op-secure-params=" pin " exit-reason="4711 refused"/></lrm_resource>
          <lrm_resource id="b" class="ocf" provider="p" type="New"><lrm_rsc_op id="p" op-status="-1"/></lrm_resource>
        </lrm_resources></lrm></node_state></status></cib>"#;

    #[test]
    fn private_parameters_and_all_parameters_of_unknown_agents_are_masked() {
        let document = parse(DOCUMENT).unwrap();
        let masking = Masking::new(|agent| recorded(&document, agent));
        let mut scrubber = Scrubber::default();
        masking.register_secrets(&document, &mut scrubber);
        let expected = ["4711", "unknown", "room"]
            .iter()
            .fold(DOCUMENT.to_owned(), |text, secret| text.replace(secret, secret::MASK));
        assert_eq!(masking.document(&document, &scrubber), parse(&expected).unwrap());
    }

    #[test]
    fn a_private_parameter_of_a_group_is_masked() {
        let text = r#"<cib><configuration><resources><group id="g"><instance_attributes id="i">
            <nvpair id="a" name="pin" value="4711"/><nvpair id="b" name="port" value="80"/></instance_attributes>
            <primitive id="p" class="ocf" provider="p" type="Door"/></group></resources></configuration></cib>"#;
        let masking = Masking::new(|_| Some(["pin".to_owned()].into()));
        let masked = masking.document(&parse(text).unwrap(), &Scrubber::default());
        assert_eq!(masked, parse(&text.replace("4711", secret::MASK)).unwrap());
    }

    #[test]
    fn metadata_of_both_kinds_of_agents_marks_secrets() {
        let metadata = r#"<resource-agent><parameters><parameter name="pin" private="1"/>
            <parameter name="user" private="0"/><parameter name="phrase"><content type="password"/></parameter>
            <parameter name="hexadecimal_kg"><getopt mixed="--hexadecimal-kg=[key]"/></parameter>
            <parameter name="plug"><getopt mixed="-n, --plug=[key]"/></parameter>
            <parameter name="helper"><getopt mixed="-S, --password-script=[script]"/></parameter>
            </parameters></resource-agent>"#;
        assert_eq!(
            Vec::from_iter(declared(&parse(metadata).unwrap())),
            ["hexadecimal_kg", "phrase", "pin"]
        );
    }
}
