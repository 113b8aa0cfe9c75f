//! Shows nodes as down that a partition without quorum has fenced but cannot record in the CIB.
//!
//! Only copies of the CIB that are read for display are changed. The cluster itself keeps waiting
//! until the fencing is committed to the replicated log.

use cib::Element;
use status::live::LiveInfo;

use crate::Result;
use crate::plan::simulate_lost;

/// Marks absent nodes as down if the fencer has confirmed that they are off. Does nothing if the
/// partition has quorum. Returns `true` if the document has changed.
pub(crate) fn mark_down(document: &mut Element, info: &LiveInfo) -> Result<bool> {
    if info.quorate {
        return Ok(false);
    }
    let fenced = info.fenced_nodes();
    let states = document.child("status").into_iter().flat_map(Element::children);
    let expected = states.filter(|state| state.get("expected") != Some("down"));
    let names = expected.filter_map(|state| state.get("uname")).map(str::to_owned);
    let names: Vec<String> = names.filter(|name| fenced.contains(name)).collect();
    simulate_lost(document, &names, |_| true)?;
    Ok(!names.is_empty())
}
