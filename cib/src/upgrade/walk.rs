//! The traversal that the upgrade steps share.

use crate::tree::Element;

pub(super) fn walk(element: &mut Element, f: &mut impl FnMut(&mut Element)) {
    for child in element.children_mut() {
        f(child);
        walk(child, f);
    }
}
