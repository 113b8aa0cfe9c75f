//! Upgrades older CIBs to the current schema, like `cibadmin --upgrade`.
//!
//! There are three steps. `first_generation.rs` converts the Heartbeat 2 format.
//! `third_generation.rs` converts schemas before 3.0. `promotable_names.rs` replaces the master and
//! slave terminology.

mod access_lists;
mod first_generation;
mod promotable_names;
mod schema_features;
mod third_generation;
mod walk;

use std::borrow::Cow;

use model::nearest;

use crate::schemas::SCHEMAS;
use crate::tree::Element;

pub use schema_features::{Feature, newest_feature};
pub use third_generation::OptionUpgrade;

/// The schema of newly created CIBs, which is the newest that both Pacemaker 2.1 and 3 can read.
/// Other tools load the schema file, so their packages must include it.
pub const CURRENT: &str = "pacemaker-3.9";

/// An error from upgrading a CIB.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UpgradeError {
    /// The CIB has no `validate-with` attribute.
    #[error("the configuration has no `validate-with`, so its current schema is unknown")]
    NoSchema,
    /// The CIB declares an unknown schema.
    #[error("the configuration uses the unknown schema `{schema}`{hint}")]
    UnknownSchema {
        /// The value of `validate-with`.
        schema: String,
        /// A "did you mean" suggestion, or an empty string.
        hint: String,
    },
}

/// Upgrades a CIB to the current schema. An up-to-date CIB is returned unchanged.
///
/// # Errors
/// Returns an error if the schema is missing or unknown.
pub fn to_current(document: &Element) -> Result<Element, UpgradeError> {
    let mut new = to_third_generation(document)?.into_owned();
    if new.child("configuration").is_some_and(promotable_names::has_legacy_names)
        && let Some(configuration) = new.child_mut("configuration")
    {
        promotable_names::convert(configuration);
    }
    if rank(&new) < rank_of(CURRENT) || new.get("validate-with") == Some("none") {
        new.set("validate-with", CURRENT);
    }
    Ok(new)
}

/// Upgrades a CIB if it uses a feature that its schema lacks, and returns `None` otherwise. Other
/// tools reject a CIB that violates its declared schema.
///
/// # Errors
/// Returns an error if the schema is missing or unknown.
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

/// Upgrades a CIB only as far as schema 3.0. This is used to read older CIBs in memory.
///
/// # Errors
/// Returns an error if the schema is missing or unknown.
pub fn to_third_generation(document: &Element) -> Result<Cow<'_, Element>, UpgradeError> {
    let schema = match document.get("validate-with") {
        Some(schema) => schema,
        None if first_generation::is_heartbeat_format(document) => HEARTBEAT_SCHEMAS[0],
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
    if HEARTBEAT_SCHEMAS.contains(&schema) {
        first_generation::convert(&mut new);
    }
    if let Some(configuration) = new.child_mut("configuration") {
        third_generation::convert(configuration);
    }
    new.set("validate-with", "pacemaker-3.0");
    Ok(Cow::Owned(new))
}

/// Returns how an upgrade converts the cluster option `name`.
pub fn option_upgrade(name: &str) -> OptionUpgrade {
    match promotable_names::new_option(name) {
        Some(new) => OptionUpgrade::Rename(new),
        None => third_generation::option_upgrade(name),
    }
}

fn rank(document: &Element) -> usize {
    document.get("validate-with").map_or(0, rank_of)
}

/// The schemas of Heartbeat 2.
const HEARTBEAT_SCHEMAS: [&str; 2] = ["pacemaker-0.6", "transitional-0.6"];

fn rank_of(schema: &str) -> usize {
    if HEARTBEAT_SCHEMAS.contains(&schema) {
        return 0;
    }
    SCHEMAS.iter().position(|known| *known == schema).unwrap_or(0)
}

#[cfg(test)]
mod tests;
