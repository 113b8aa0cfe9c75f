//! The times at which a drill last proved the fencing of a node or the failover of a service.

use cib::Element;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::holds;
use crate::time::Time;

/// An ability that a drill can prove.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "ability", content = "name", rename_all = "snake_case")]
pub enum Proved {
    /// The fencing of this node takes it down, and no other node.
    Fencing(String),
    /// This service starts on each node that may run it.
    Failover(String),
}

/// The last proof of an ability.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    #[serde(flatten)]
    pub subject: Proved,
    pub time: Time,
    /// The value of [`Proved::digest`] at that time.
    pub digest: String,
}

impl Proof {
    /// Returns `true` if the configuration that the proof depends on has changed since.
    pub fn is_outdated(&self, cib: &Element) -> bool {
        self.digest != self.subject.digest(cib)
    }
}

impl Proved {
    /// Returns a digest of the parts of the configuration on which the ability depends. Attributes
    /// of nodes and most properties are left out, because agents and upgrades change them.
    pub fn digest(&self, cib: &Element) -> String {
        let section =
            |name| cib.at(&["configuration", name]).into_iter().flat_map(Element::children);
        let mut parts = Element::new("parts");
        match self {
            Self::Fencing(_) => {
                parts.set("devices", stonithd::core::repair::fencing_of(cib));
                let is_about_fencing = |pair: &&Element| {
                    let name = pair.get("name").unwrap_or_default();
                    name.starts_with("stonith-") || name.starts_with("fencing-")
                };
                let properties = section("crm_config").flat_map(Element::children);
                properties.filter(is_about_fencing).for_each(|pair| parts.push(pair.clone()));
            }
            Self::Failover(service) => {
                let names = section("nodes").filter_map(|node| node.get("uname"));
                parts.set("nodes", names.collect::<Vec<_>>().join(" "));
                let own = section("resources").find(|one| one.id() == Some(service));
                let inner =
                    || own.into_iter().chain(own.into_iter().flat_map(Element::descendants));
                let ids: Vec<&str> = inner().filter_map(Element::id).collect();
                let templates: Vec<&str> = inner().filter_map(|one| one.get("template")).collect();
                let is_template =
                    |one: &&Element| one.id().is_some_and(|id| templates.contains(&id));
                let is_related = |constraint: &&Element| {
                    let all = std::iter::once(*constraint).chain(constraint.descendants());
                    let mut values = all.flat_map(Element::attributes);
                    !holds::is_own_constraint(constraint)
                        && values.any(|(name, value)| name == "rsc-pattern" || ids.contains(&value))
                };
                let related = section("constraints").filter(is_related);
                let shared = section("rsc_defaults").chain(section("op_defaults"));
                let all = own.into_iter().chain(section("resources").filter(is_template));
                all.chain(related).chain(shared).for_each(|one| parts.push(one.clone()));
            }
        }
        cib::digest::v2(&parts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CIB: &str = r#"<cib><configuration><crm_config><cluster_property_set id="o">
        <nvpair id="v" name="dc-version" value="1"/><nvpair id="t" name="stonith-timeout" value="61"/>
        </cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes><resources>
        <primitive id="power" class="stonith" type="fence_a"/><primitive id="other" type="Other"/>
        <group id="shop"><primitive id="web" type="apache"/></group></resources><constraints>
        <rsc_location id="a" rsc="web" node="n1" score="70"/>
        <rsc_location id="b" rsc="other" node="n1" score="80"/></constraints></configuration></cib>"#;

    #[test]
    fn only_related_changes_outdate_a_proof() {
        let outdates = |old: &str, new: &str| {
            let [before, after] = [CIB, &CIB.replace(old, new)].map(|one| cib::parse(one).unwrap());
            [Proved::Fencing("n1".into()), Proved::Failover("shop".into())]
                .map(|subject| subject.digest(&before) != subject.digest(&after))
        };
        assert_eq!(outdates("fence_a", "fence_b"), [true, false]);
        assert_eq!(outdates("61", "62"), [true, false]);
        assert_eq!(outdates("apache", "nginx"), [false, true]);
        assert_eq!(outdates("70", "71"), [false, true]);
        for (old, new) in [("80", "81"), ("Other", "Another"), (r#"value="1""#, r#"value="2""#)] {
            assert_eq!(outdates(old, new), [false, false], "{old}");
        }
    }
}
