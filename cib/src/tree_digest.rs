//! An incremental CIB digest that reuses the digests of unchanged subtrees.
//!
//! An element's digest is computed from the digests of its children, whereas [`crate::digest::v2`]
//! hashes the whole text. Both ignore the attributes that record who last changed the CIB and when.
//! Versions of a CIB share unchanged subtrees, so most digests come from the cache.
//!
//! With 1,000 resources, hashing the whole text would cost every node 2 ms for each change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use md5::{Digest as _, Md5};

use crate::digest::{PROVENANCE, hex};
use crate::tree::{Content, Element};
use crate::xml::is_mixed;

/// The depth at which a whole subtree is hashed as text. These subtrees are the entries of the
/// CIB's sections, such as single resources.
const DEPTH: usize = 3;

/// The number of stale entries that the cache may always hold without being pruned.
const PARTS_MIN: usize = 64;

/// The prefix that distinguishes tree digests from other digests.
const DIGEST_PREFIX: &str = "tree-";

type Bytes = [u8; 16];

/// A cache of the subtree digests of recently hashed CIBs.
#[derive(Clone, Debug, Default)]
pub struct TreeDigests {
    /// The cached digests, keyed by the subtree's memory address. Holding the `Arc` prevents reuse
    /// of the address.
    kept: BTreeMap<usize, (Arc<Element>, Bytes)>,
}

/// Returns `true` if `digest` was computed by `TreeDigests`, as opposed to being a Pacemaker-style
/// digest of the whole text.
pub fn is_tree_digest(digest: &str) -> bool {
    digest.starts_with(DIGEST_PREFIX)
}

impl TreeDigests {
    /// Returns the digest of the CIB and caches the digests of its subtrees.
    pub fn digest(&mut self, document: &Element) -> String {
        let bytes = self.element(document, 0);
        if self.kept.len() > PARTS_MIN + 2 * parts(document, 0, &mut |_| {}) {
            self.keep_only(document);
        }
        format!("{DIGEST_PREFIX}{}", hex(&bytes))
    }

    /// Evicts all subtrees that are not part of `document`.
    fn keep_only(&mut self, document: &Element) {
        let mut addresses = BTreeSet::new();
        parts(document, 0, &mut |part| {
            addresses.insert(address(part));
        });
        self.kept.retain(|address, _| addresses.contains(address));
    }

    fn element(&mut self, element: &Element, depth: usize) -> Bytes {
        let mut hasher = Md5::new();
        let mut text = String::new();
        if is_leaf(element, depth) {
            element.write(&mut text, None, &PROVENANCE);
            hasher.update(&text);
            return hasher.finalize().into();
        }
        element.write_start(&mut text, None, &PROVENANCE);
        hasher.update(&text);
        for content in element.content() {
            if let Content::Element(child) = content {
                hasher.update(self.part(child, depth + 1));
            } else {
                text.clear();
                content.write(&mut text, None, &PROVENANCE);
                hasher.update(&text);
            }
        }
        hasher.finalize().into()
    }

    fn part(&mut self, part: &Arc<Element>, depth: usize) -> Bytes {
        if let Some((_, bytes)) = self.kept.get(&address(part)) {
            return *bytes;
        }
        let bytes = self.element(part, depth);
        self.kept.insert(address(part), (Arc::clone(part), bytes));
        bytes
    }
}

/// Returns `true` if the element is hashed as text, not from the digests of its children.
fn is_leaf(element: &Element, depth: usize) -> bool {
    depth == DEPTH || element.content().is_empty() || is_mixed(element)
}

/// Calls `each` for every subtree that has its own digest, and returns their number.
fn parts(element: &Element, depth: usize, each: &mut impl FnMut(&Arc<Element>)) -> usize {
    if is_leaf(element, depth) {
        return 0;
    }
    let mut count = 0;
    for part in element.shared_children() {
        each(part);
        count += 1 + parts(part, depth + 1, each);
    }
    count
}

fn address(part: &Arc<Element>) -> usize {
    Arc::as_ptr(part).addr()
}

#[cfg(test)]
mod tests {
    use super::{TreeDigests, is_tree_digest};
    use crate::{Element, parse};

    const TEXT: &str = "<cib epoch=\"1\"><configuration><crm_config/><resources>\
        <primitive id=\"A\"><operations><op id=\"x\"/></operations></primitive><primitive id=\"B\"/>\
        </resources></configuration></cib>";

    #[test]
    fn the_digest_does_not_depend_on_the_cache_history() {
        let mut document = parse(TEXT).unwrap();
        let mut kept = TreeDigests::default();
        let mut seen = Vec::new();
        for step in 0..200 {
            let digest = kept.digest(&document);
            assert!(is_tree_digest(&digest));
            // Simulate another node, which parses the CIB from text and has an empty cache.
            let read = parse(&document.to_xml()).unwrap();
            assert_eq!(TreeDigests::default().digest(&read), digest, "step {step}");
            assert!(!seen.contains(&digest), "step {step} changed nothing");
            seen.push(digest);
            match step % 4 {
                0 => document.find_id_mut("x").unwrap().set("interval", step.to_string()),
                1 => document.find_id_mut("B").unwrap().set("type", step.to_string()),
                2 => {
                    let new = Element::new("primitive").with("id", format!("C{step}"));
                    document.at_mut(&["configuration", "resources"]).unwrap().push(new);
                }
                _ => document.set("epoch", step.to_string()),
            }
        }
        let parts = super::parts(&document, 0, &mut |_| {});
        assert!(kept.kept.len() <= super::PARTS_MIN + 2 * parts, "all is kept for ever");
    }

    #[test]
    fn the_digest_ignores_the_author_but_not_the_element_order() {
        let digest = |text: &str| TreeDigests::default().digest(&parse(text).unwrap());
        let base = digest("<cib><a><b id=\"1\"/><b id=\"2\"/></a></cib>");
        assert_eq!(
            base,
            digest("<cib update-user=\"root\"> <a><b id=\"1\"/><b id=\"2\"/></a></cib>")
        );
        assert_ne!(base, digest("<cib><a><b id=\"2\"/><b id=\"1\"/></a></cib>"));
        assert_ne!(base, digest("<cib><a><b id=\"1\"/></a><b id=\"2\"/></cib>"));
        assert_ne!(base, digest("<cib><a><b id=\"1\"/><!-- --><b id=\"2\"/></a></cib>"));
    }
}
