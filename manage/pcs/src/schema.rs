//! Upgrades the CIB schema when a command needs a newer one.
//!
//! Other tools reject a CIB that violates its own schema, so a command must either stay within the
//! schema or upgrade it first.

use cib::Element;
use cib::schemas::SCHEMAS;
use cib::upgrade;

use crate::environment::Environment;
use crate::message::Message;

/// The first schema that supports all current rule features.
pub const MIN_FOR_RULES: &str = "pacemaker-3.9";

/// The first schema that supports `on-fail=demote`.
pub const MIN_FOR_DEMOTE: &str = "pacemaker-3.4";

/// The first schema that supports podman bundles.
pub const MIN_FOR_PODMAN: &str = "pacemaker-3.2";

/// The first schema that supports `influence` in colocation constraints.
pub const MIN_FOR_INFLUENCE: &str = "pacemaker-3.6";

/// The first schema with the roles `Promoted` and `Unpromoted`.
const MIN_FOR_ROLES: &str = "pacemaker-3.7";

/// Attributes that hold roles.
const ROLES: [&str; 3] = ["role", "rsc-role", "with-rsc-role"];

/// Returns `true` if the CIB's schema is older than `schema`.
fn is_older(cib: &Element, schema: &str) -> bool {
    let rank = |name: &str| SCHEMAS.iter().position(|known| *known == name);
    match (cib.get("validate-with").and_then(rank), rank(schema)) {
        (Some(here), Some(wanted)) => here < wanted,
        _ => false,
    }
}

impl Environment<'_> {
    /// Upgrades the CIB to the current schema if its schema is older than `oldest`.
    pub fn require_schema(&mut self, oldest: &str) {
        self.raise_schema(oldest, Message::CibUpgraded);
    }

    /// Like `require_schema`, but reports the upgrade with `message`.
    pub(crate) fn raise_schema(&mut self, oldest: &str, message: Message) {
        if is_older(&self.cib, oldest)
            && let Ok(new) = upgrade::to_current(&self.cib)
        {
            self.cib = new;
            self.info(message);
        }
    }

    /// Returns the name of a role in the CIB's schema.
    pub fn role_in_schema<'a>(&self, role: &'a str) -> &'a str {
        if is_older(&self.cib, MIN_FOR_ROLES) { old_role(role) } else { role }
    }

    /// Makes a changed CIB conform to its schema.
    ///
    /// For an old schema, converts roles to their old names. If the CIB uses other features that
    /// the schema lacks, upgrades the schema.
    pub fn fit_schema(&mut self) {
        if is_older(&self.cib, MIN_FOR_ROLES)
            && let Some(configuration) = self.cib.child_mut("configuration")
        {
            write_old_roles(configuration);
        }
        if let Ok(Some(new)) = upgrade::to_fit(&self.cib) {
            self.cib = new;
            self.info(Message::CibUpgraded);
        }
    }
}

/// Returns the legacy name of a role: `Master` for `Promoted` and `Slave` for `Unpromoted`.
fn old_role(role: &str) -> &str {
    match role {
        "Promoted" => "Master",
        "Unpromoted" => "Slave",
        other => other,
    }
}

fn write_old_roles(element: &mut Element) {
    for name in ROLES {
        if let Some(role) = element.get(name) {
            let old = old_role(role).to_owned();
            element.set(name, old);
        }
    }
    for child in element.children_mut() {
        write_old_roles(child);
    }
}
