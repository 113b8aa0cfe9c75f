//! Exports the configuration without its secrets, and restores them when such an export is applied.

use std::collections::BTreeMap;

use cib::Element;
use model::secret::{MASK, Scrubber};

use crate::{Result, Session};

impl Session {
    /// Returns the document of `pcs export`, with all secrets masked.
    pub fn masked_export(&mut self) -> Result<Element> {
        Ok(pcs::desired::export(&mask(&self.cib()?)))
    }
}

/// Returns a copy of a CIB in which all secrets are masked.
///
/// The CIB needs its status section, which names the secret parameters of agents that are not
/// installed on this node.
pub fn mask(cib: &Element) -> Element {
    let (masking, mut scrubber) = (client::agent_files::masking(cib), Scrubber::default());
    masking.register_secrets(cib, &mut scrubber);
    masking.document(cib, &scrubber)
}

/// Replaces each masked value in `desired` by the value that the same element has in `current`.
///
/// # Errors
/// Returns the id of the first element whose masked value has no counterpart, because the element
/// is new, has moved or was edited. Applying it would store the mask as a password.
pub fn restore_secrets(desired: &mut Element, current: &Element) -> Result<(), String> {
    let masked = mask(current);
    let original = match desired.name() {
        "configuration" => current.child("configuration").zip(masked.child("configuration")),
        _ => Some((current, &masked)),
    };
    restore(desired, original)
}

/// Restores an element and its descendants. `original` is its current form, plain and masked.
fn restore(element: &mut Element, original: Option<(&Element, &Element)>) -> Result<(), String> {
    let masked_names = element.attributes().filter(|(_, value)| value.contains(MASK));
    for name in masked_names.map(|(name, _)| name.to_owned()).collect::<Vec<_>>() {
        // The name must be unchanged too, because a renamed secret would no longer be masked.
        let is_unchanged = |(_, masked): &(&Element, &Element)| {
            [name.as_str(), "name", "attribute"]
                .iter()
                .all(|key| masked.get(key) == element.get(key))
        };
        let value = original.filter(is_unchanged).and_then(|(plain, _)| plain.get(&name));
        let value = value.ok_or_else(|| element.id().unwrap_or(element.name()).to_owned())?;
        element.set(&name, value);
    }
    let pairs =
        original.into_iter().flat_map(|(plain, masked)| plain.children().zip(masked.children()));
    let originals: BTreeMap<_, _> = pairs.map(|pair| (identity(pair.0), pair)).collect();
    element
        .children_mut()
        .try_for_each(|child| restore(child, originals.get(&identity(child)).copied()))
}

/// Returns the key that distinguishes an element from its siblings. An export has no node ids.
fn identity(element: &Element) -> (String, Option<String>) {
    (element.name().to_owned(), element.get("uname").or(element.id()).map(str::to_owned))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CIB: &str = r#"<cib><configuration>
        <nodes><node id="1" uname="n1"><instance_attributes id="n">
          <nvpair id="n-token" name="api_token" value="node-secret"/>
        </instance_attributes></node></nodes>
        <alerts><alert id="mail" path="systole:mail" description="uses hunter2hunter2">
          <instance_attributes id="m">
            <nvpair id="m-password" name="smtp_password" value="hunter2hunter2"/>
          </instance_attributes>
        </alert></alerts></configuration></cib>"#;

    #[test]
    fn a_masked_export_keeps_the_secrets_when_it_is_applied() {
        let current = cib::parse(CIB).unwrap();
        let mut desired = pcs::desired::export(&mask(&current));
        assert!(!desired.to_xml().contains("hunter2") && !desired.to_xml().contains("node-secret"));
        restore_secrets(&mut desired, &current).unwrap();
        assert_eq!(desired, pcs::desired::export(&current));
    }

    #[test]
    fn a_mask_without_a_counterpart_is_refused() {
        let current = cib::parse(CIB).unwrap();
        let export = pcs::desired::export(&mask(&current)).to_xml();
        for (old, new, id) in
            [("smtp_password", "note", "m-password"), ("m-password", "new", "new")]
        {
            let mut desired = cib::parse(&export.replace(old, new)).unwrap();
            assert_eq!(restore_secrets(&mut desired, &current), Err(id.to_owned()));
        }
    }
}
