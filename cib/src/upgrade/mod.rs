//! Older configurations in the current form, as `cibadmin --upgrade` gives it.
//!
//! Three steps: Heartbeat 2 wrote most things in another way (`first_generation.rs`); schemas before 3.0 had other
//! names and places for many (`third_generation.rs`); later ones still know masters and slaves (`promotable_names.rs`).

mod access_lists;
mod first_generation;
mod promotable_names;
mod schema_features;
mod third_generation;

use std::borrow::Cow;

use model::nearest;

use crate::tree::Element;
use crate::validate::SCHEMAS;

pub use schema_features::{Feature, newest_feature};
pub use third_generation::Fate;

/// The schema that configurations made here name: the newest that Pacemaker 2.1 and 3 both read.
/// Other tools look for its file, so it must be one that their packages install.
pub const CURRENT: &str = "pacemaker-3.9";

/// Why a configuration can't be upgraded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UpgradeError {
    /// The configuration does not say which schema it follows.
    #[error("the configuration has no `validate-with` that says which schema it follows now")]
    NoSchema,
    /// The configuration's schema is not known.
    #[error("the configuration follows the schema `{schema}`, which is not known here{hint}")]
    UnknownSchema {
        /// What it names.
        schema: String,
        /// What may be meant.
        hint: String,
    },
}

/// Returns the configuration in the current form; unchanged when it is current already.
///
/// # Errors
/// When the configuration's schema is not known.
pub fn to_current(document: &Element) -> Result<Element, UpgradeError> {
    let mut new = to_third_generation(document)?.into_owned();
    if new.child("configuration").is_some_and(promotable_names::has_old)
        && let Some(configuration) = new.child_mut("configuration")
    {
        promotable_names::convert(configuration);
    }
    if rank(&new) < rank_of(CURRENT) || new.get("validate-with") == Some("none") {
        new.set("validate-with", CURRENT);
    }
    Ok(new)
}

/// Returns the configuration in the current form when its schema lacks something that it uses,
/// and nothing when the schema is new enough. For commands that use a newer feature: other tools
/// refuse a configuration that its own schema does not allow.
///
/// # Errors
/// When the configuration's schema is not known.
pub fn to_fit(document: &Element) -> Result<Option<Element>, UpgradeError> {
    let schema = document.get("validate-with").ok_or(UpgradeError::NoSchema)?;
    if schema == "none" || rank_of(schema) >= rank_of(CURRENT) {
        return Ok(None);
    }
    match newest_feature(document) {
        Some(feature) if rank_of(feature.schema) > rank_of(schema) => {
            to_current(document).map(Some)
        }
        Some(_) | None => Ok(None),
    }
}

/// Returns the configuration with everything from schemas before 3.0 converted, and nothing else;
/// for reading older configurations in memory.
///
/// # Errors
/// When the configuration's schema is not known.
pub fn to_third_generation(document: &Element) -> Result<Cow<'_, Element>, UpgradeError> {
    let schema = match document.get("validate-with") {
        Some(schema) => schema,
        None if first_generation::is_it(document) => FIRST[0],
        None => return Err(UpgradeError::NoSchema),
    };
    if !SCHEMAS.contains(&schema) {
        let hint = nearest(schema, SCHEMAS).map(|near| format!("; did you mean `{near}`?"));
        return Err(UpgradeError::UnknownSchema {
            schema: schema.to_owned(),
            hint: hint.unwrap_or_default(),
        });
    }
    if rank(document) >= rank_of("pacemaker-3.0") || schema == "none" {
        return Ok(Cow::Borrowed(document));
    }
    let mut new = document.clone();
    if FIRST.contains(&schema) {
        first_generation::convert(&mut new);
    }
    if let Some(configuration) = new.child_mut("configuration") {
        third_generation::convert(configuration);
    }
    new.set("validate-with", "pacemaker-3.0");
    Ok(Cow::Owned(new))
}

/// Returns what became of a cluster option that an old configuration has.
pub fn fate_of_option(name: &str) -> Fate {
    match promotable_names::new_option(name) {
        Some(new) => Fate::Rename(new),
        None => third_generation::fate_of_option(name),
    }
}

fn rank(document: &Element) -> usize {
    document.get("validate-with").map_or(0, rank_of)
}

/// Schemas of Heartbeat 2.
const FIRST: [&str; 2] = ["pacemaker-0.6", "transitional-0.6"];

fn rank_of(schema: &str) -> usize {
    if FIRST.contains(&schema) {
        return 0;
    }
    SCHEMAS.iter().position(|known| *known == schema).unwrap_or(0)
}

fn walk(element: &mut Element, f: &mut impl FnMut(&mut Element)) {
    for child in element.children_mut() {
        f(child);
        walk(child, f);
    }
}

#[cfg(test)]
mod tests;
