//! Evaluates name/value sets in a CIB for other crates, exactly as the scheduler does.

use std::collections::BTreeMap;

use cib::Element;
use model::WallTime;

use crate::basics::pairs;
use crate::basics::rules::{Context, Pairs};

/// Returns the merged values of all `set` children of `holder` whose rules are satisfied at `now`.
pub fn read(
    document: &Element,
    holder: &Element,
    set: &str,
    now: WallTime,
) -> BTreeMap<String, String> {
    let context = Context { now: now.secs(), document: Some(document), ..Context::default() };
    let mut all = Pairs::new();
    pairs::collect(holder, set, &context, None, &mut all, &mut None);
    all.iter().map(|(name, value)| (name.clone(), value.clone())).collect()
}
