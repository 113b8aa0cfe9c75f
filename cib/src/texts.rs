//! Incremental XML serialization that caches the text of unchanged sections.
//!
//! Versions of a CIB share unchanged subtrees, so a section at the same memory address has the same
//! text. Serializing a megabyte takes milliseconds, but with the cache only the changed sections
//! take time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::tree::{Content, Element};
use crate::xml::is_mixed;

/// The depth of the cached subtrees, which are the configuration sections and the `node_state`
/// elements.
const DEPTH: usize = 2;

/// A cache of the serialized sections of a CIB.
#[derive(Debug, Default)]
pub struct XmlCache {
    /// The cached texts, keyed by the section's memory address. Holding the `Arc` prevents reuse of
    /// the address.
    kept: BTreeMap<usize, (Arc<Element>, Arc<str>)>,
}

impl XmlCache {
    /// Evicts all sections that are not part of `document`.
    pub fn keep_only(&mut self, document: &Element) {
        let parts = document.children().flat_map(Element::shared_children);
        let addresses: BTreeSet<usize> = parts.map(address).collect();
        self.kept.retain(|address, _| addresses.contains(address));
    }

    /// Serializes like [`Element::to_xml`], using and updating the cache.
    pub fn text(&mut self, document: &Element) -> String {
        let mut out = String::with_capacity(self.kept.values().map(|(_, text)| text.len()).sum());
        self.write(document, 0, &mut out);
        out
    }

    fn write(&mut self, element: &Element, depth: usize, out: &mut String) {
        if element.content().is_empty() || is_mixed(element) {
            return element.write(out, Some(depth), &[]);
        }
        element.write_start(out, Some(depth), &[]);
        for content in element.content() {
            match content {
                Content::Element(child) if depth + 1 < DEPTH => self.write(child, depth + 1, out),
                Content::Element(child) => out.push_str(self.section(child)),
                Content::Comment(_) | Content::Text(_) => content.write(out, Some(depth + 1), &[]),
            }
        }
        element.write_end(out, Some(depth));
    }

    fn section(&mut self, section: &Arc<Element>) -> &str {
        let (_, text) = self.kept.entry(address(section)).or_insert_with(|| {
            let mut text = String::new();
            section.write(&mut text, Some(DEPTH), &[]);
            (Arc::clone(section), text.into())
        });
        text
    }
}

fn address(section: &Arc<Element>) -> usize {
    Arc::as_ptr(section).addr()
}

#[cfg(test)]
mod tests {
    use super::XmlCache;
    use crate::{Element, parse};

    const TEXT: &str = "<cib epoch=\"1\"><!-- a --><configuration><!-- b --><resources>\
        <primitive id=\"A\"/></resources><constraints/></configuration><x>mixed<y/></x>\
        <status><node_state id=\"1\"><lrm id=\"1\"/></node_state><node_state id=\"2\"/></status></cib>";

    #[test]
    fn the_cached_text_follows_changes_to_the_document() {
        let mut document = parse(TEXT).unwrap();
        let mut texts = XmlCache::default();
        for step in 0..5 {
            texts.keep_only(&document);
            assert_eq!(texts.text(&document), document.to_xml(), "step {step}");
            let value = step.to_string();
            document.set("epoch", &value);
            match step {
                0 => document.find_id_mut("A").unwrap().set("type", value),
                1 => document.find_id_mut("2").unwrap().push(Element::new("lrm")),
                2 => document.at_mut(&["status"]).unwrap().retain_children(|c| c.id() != Some("1")),
                _ => document.child_or_insert("status").set("changed", value),
            }
        }
    }

    #[test]
    fn the_cache_keeps_only_elements_of_the_current_document() {
        let document = parse(TEXT).unwrap();
        let mut texts = XmlCache::default();
        texts.text(&document);
        let mut part = document.clone();
        part.retain_children(|child| child.name() != "status");
        assert_eq!(texts.text(&part), part.to_xml());
        assert_eq!(texts.kept.len(), 4);
        texts.keep_only(&part);
        assert_eq!(texts.kept.len(), 2);
        assert_eq!(texts.text(&document), document.to_xml());
    }
}
