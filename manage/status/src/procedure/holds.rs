//! The temporary changes that a run makes to the configuration.
//!
//! They have fixed IDs, and the record of the run says which must exist. So any node can remove
//! them, also if they come back with a saved configuration.

use cib::Element;
use serde::{Deserialize, Serialize};

const PIN_ID: &str = "systole-drill-prefer";
const BAN_ID: &str = "systole-drill-avoid";
const STANDBY_SET_ID: &str = "systole-procedure";
const STANDBY_ID: &str = "systole-procedure-standby";

/// The value of the standby attribute. The tools write `on`, so a standby that a user sets on top
/// of this one can be told from it, and is kept.
const STANDBY_VALUE: &str = "true";

/// The constraints that keep a service on a node. The service can still fail over from there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    pub service: String,
    /// `true` if the constraints apply only to the promoted role.
    pub is_promoted: bool,
    pub node: String,
    /// The node that the service must leave, if an infinite score keeps it there.
    pub avoids: Option<String>,
}

/// All temporary changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holds {
    pub pin: Option<Pin>,
    /// The node that is in standby.
    pub standby: Option<String>,
}

fn section<'a>(cib: &'a Element, name: &str) -> impl Iterator<Item = &'a Element> {
    cib.at(&["configuration", name]).into_iter().flat_map(Element::children)
}

fn is_own_standby(pair: &Element) -> bool {
    pair.id() == Some(STANDBY_ID) && pair.get("value") == Some(STANDBY_VALUE)
}

fn standby_set(node: &Element) -> Option<&Element> {
    node.children().find(|set| set.id() == Some(STANDBY_SET_ID))
}

/// Returns `true` for a constraint of a run.
pub(super) fn is_own_constraint(constraint: &Element) -> bool {
    matches!(constraint.id(), Some(PIN_ID | BAN_ID))
}

/// Returns `true` if the configuration has any element of a run.
pub fn has_any(cib: &Element) -> bool {
    section(cib, "constraints").any(is_own_constraint)
        || section(cib, "nodes").any(|node| standby_set(node).is_some())
}

impl Holds {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the simplest holds that move a service.
    pub fn preferring(service: &str, node: &str) -> Self {
        let (service, node) = (service.to_owned(), node.to_owned());
        Self { pin: Some(Pin { service, is_promoted: false, node, avoids: None }), standby: None }
    }

    /// Returns a copy of a configuration with these holds.
    pub fn written_into(&self, cib: &Element) -> Element {
        let mut cib = cib.clone();
        self.write(&mut cib);
        cib
    }

    /// Reads the holds that are in effect in a configuration.
    pub fn read(cib: &Element) -> Self {
        let constraint = |id| section(cib, "constraints").find(|one| one.id() == Some(id));
        let text = |element: &Element, name| element.get(name).map(str::to_owned);
        let pin = constraint(PIN_ID).and_then(|pin| {
            Some(Pin {
                service: text(pin, "rsc")?,
                is_promoted: pin.get("role").is_some(),
                node: text(pin, "node")?,
                avoids: constraint(BAN_ID).and_then(|ban| text(ban, "node")),
            })
        });
        let is_on = |pair: &Element| {
            pair.get("name") == Some("standby") && pair.get("value").is_some_and(model::is_true)
        };
        let is_held =
            |node: &&Element| standby_set(node).is_some_and(|set| set.children().any(is_on));
        let standby = section(cib, "nodes").find(is_held).and_then(|node| text(node, "uname"));
        Self { pin, standby }
    }

    /// Returns `true` if a configuration has exactly these holds.
    pub fn are_in(&self, cib: &Element) -> bool {
        if self.is_empty() { !has_any(cib) } else { *self == Self::read(cib) }
    }

    /// Replaces the holds of a configuration with these.
    pub fn write(&self, cib: &mut Element) {
        let role = promoted_role(cib);
        if let Some(constraints) = cib.at_mut(&["configuration", "constraints"]) {
            constraints.retain_children(|one| !is_own_constraint(one));
            self.pin
                .iter()
                .flat_map(|pin| pin.constraints(role))
                .for_each(|one| constraints.push(one));
        }
        let nodes = cib.at_mut(&["configuration", "nodes"]);
        for node in nodes.into_iter().flat_map(Element::children_mut) {
            release(node);
            if self.standby.is_some() && node.get("uname") == self.standby.as_deref() {
                hold(node);
            }
        }
    }
}

/// Returns the name of the promoted role in the schema of a configuration.
fn promoted_role(cib: &Element) -> &'static str {
    let version = cib.get("validate-with").and_then(|name| name.strip_prefix("pacemaker-"));
    let number = |(major, minor): (&str, &str)| Some((major.parse().ok()?, minor.parse().ok()?));
    let version: Option<(u32, u32)> = version.and_then(|text| number(text.split_once('.')?));
    if version.is_some_and(|version| version < (3, 7)) { "Master" } else { "Promoted" }
}

impl Pin {
    fn constraints(&self, role: &str) -> Vec<Element> {
        let location = |id, node: &str, score| {
            let location = Element::new("rsc_location").with("id", id).with("rsc", &self.service);
            let location = if self.is_promoted { location.with("role", role) } else { location };
            location.with("node", node).with("score", score)
        };
        let ban = self.avoids.iter().map(|node| location(BAN_ID, node, "-INFINITY"));
        ban.chain([location(PIN_ID, &self.node, "INFINITY")]).collect()
    }
}

/// Puts a node in standby with a set of its own, which outranks a `standby=off` in another set. It
/// comes first, because `pcs node unstandby` edits the first set.
fn hold(node: &mut Element) {
    let pair = Element::new("nvpair").with("id", STANDBY_ID).with("name", "standby");
    let set = Element::new("instance_attributes").with("id", STANDBY_SET_ID);
    let set = set.with("score", "INFINITY").with_child(pair.with("value", STANDBY_VALUE));
    node.push(set);
    node.content_mut().rotate_right(1);
}

/// Removes the set of [`hold`]. Attributes that others have written into it move to the next set.
fn release(node: &mut Element) {
    let Some(set) = standby_set(node).cloned() else { return };
    node.retain_children(|one| one.id() != Some(STANDBY_SET_ID));
    let usual_id = format!("nodes-{}", node.id().unwrap_or_default());
    for pair in set.children().filter(|pair| !is_own_standby(pair)) {
        let Some(name) = pair.get("name") else { continue };
        if node.child("instance_attributes").is_none() {
            node.push(Element::new("instance_attributes").with("id", &usual_id));
        }
        let next = node.child_or_insert("instance_attributes");
        let own_id = pair.id().unwrap_or_default();
        let id = own_id.replacen(STANDBY_SET_ID, next.id().unwrap_or_default(), 1);
        next.retain_children(|one| one.get("name") != Some(name));
        next.push(pair.clone().with("id", id));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cib(node: &str) -> Element {
        let text = format!(
            r#"<cib><configuration><nodes><node id="1" uname="n1">{node}</node></nodes>
            <constraints><rsc_location id="own" rsc="db" node="n1" score="5"/></constraints>
            </configuration></cib>"#
        );
        cib::parse(&text).unwrap()
    }

    fn all() -> Holds {
        let (service, node, avoids) = ("db".to_owned(), "n2".to_owned(), Some("n1".to_owned()));
        let pin = Pin { service, is_promoted: true, node, avoids };
        Holds { pin: Some(pin), standby: Some("n1".to_owned()) }
    }

    #[test]
    fn a_release_restores_the_configuration() {
        let off = r#"<instance_attributes id="s"><nvpair id="p" name="standby" value="off"/></instance_attributes>"#;
        for before in [cib(""), cib(off)] {
            let mut document = before.clone();
            all().write(&mut document);
            assert!(has_any(&document) && all().are_in(&document));
            Holds::default().write(&mut document);
            assert_eq!(document, before);
        }
    }

    #[test]
    fn a_release_keeps_what_others_have_set_meanwhile() {
        let mut document = cib("");
        all().write(&mut document);
        document.find_id_mut(STANDBY_ID).unwrap().set("value", "on");
        let rack = Element::new("nvpair").with("id", "systole-procedure-rack").with("name", "rack");
        document.find_id_mut(STANDBY_SET_ID).unwrap().push(rack.with("value", "7"));
        assert!(all().are_in(&document), "the node is still in standby");
        Holds::default().write(&mut document);
        let kept = r#"<instance_attributes id="nodes-1"><nvpair id="nodes-1-standby" name="standby" value="on"/><nvpair id="nodes-1-rack" name="rack" value="7"/></instance_attributes>"#;
        assert_eq!(document.to_xml_compact(), cib(kept).to_xml_compact());
    }

    #[test]
    fn an_old_schema_gets_the_old_name_of_the_role() {
        let role = |schema| promoted_role(&cib("").with("validate-with", schema));
        assert_eq!([role("pacemaker-3.2"), role("pacemaker-3.10")], ["Master", "Promoted"]);
    }
}
