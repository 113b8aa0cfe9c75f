//! Operations on resources that consist of several changes and waits.

mod cleanup;
mod delete;
mod error;
mod leftover;
mod lifetime;
mod location;
mod moves;
mod relocate;
mod restart;

use pcs::nvset::Pairs;
use status::facts;

pub(crate) use cleanup::CleanupRequest;
pub(crate) use delete::DeleteRequest;
pub use error::ResourceError;
pub(crate) use lifetime::Lifetime;
pub use location::Location;
pub use moves::MoveOutcome;
pub(crate) use moves::MoveRequest;
pub use restart::{RestartRequest, RestartScope, RestartTimeout};

use crate::progress::ConfigWarning;
use crate::{Progress, Result, Session};

impl Session {
    /// Warns if `parameters` give an IP address resource the address of a node.
    pub(crate) fn warn_of_node_address(&mut self, id: &str, parameters: &Pairs) -> Result {
        // Return early without an `ip` parameter, so that most resources avoid a second read of the
        // configuration.
        if pcs::nvset::get(parameters, "ip").is_none() {
            return Ok(());
        }
        let cib = self.configuration()?;
        if let Some(warning) = ConfigWarning::node_address(&self.host().paths, &cib, id, parameters)
        {
            self.warn(Progress::Configuration(warning));
        }
        Ok(())
    }

    /// Returns the nodes on which a resource is active, or `None` if `id` is not a resource.
    ///
    /// # Errors
    /// Returns [`ResourceError::OnLostNode`] if the location is unknown until a node is fenced.
    pub fn locate(&mut self, id: &str) -> Result<Option<Location>> {
        let cib = self.cib()?;
        if pcs::resource::find(&cib, id).is_none() {
            return Ok(None);
        }
        let location = Location::of(&cib, id);
        let state = facts::seen(&cib);
        let lost = facts::lost_nodes(&state.status);
        match location.active.iter().find(|node| lost.contains(node.as_str())) {
            Some(node) => {
                Err(ResourceError::OnLostNode { id: id.to_owned(), node: node.clone() }.into())
            }
            None => Ok(Some(location)),
        }
    }

    /// Sets the `target-role` of resources to earlier values. `None` removes the attribute.
    fn restore_target_roles(&mut self, roles: &[(String, Option<String>)]) -> Result {
        self.change(|env| {
            for (id, role) in roles {
                let pair = ("target-role".to_owned(), role.clone().unwrap_or_default());
                pcs::nvset::update(&mut env.cib, id, "meta_attributes", &[pair]);
            }
            Ok(())
        })
    }
}

/// Returns the `target-role` of each resource. Only the first set of meta attributes is read,
/// because enabling or disabling a resource changes that set.
fn target_roles(cib: &cib::Element, ids: &[String]) -> Vec<(String, Option<String>)> {
    let role = |id: &str| {
        let resource = pcs::references::resolved(cib, pcs::resource::find(cib, id)?);
        let mut pairs = resource.child("meta_attributes")?.children_named("nvpair");
        pairs.find(|pair| pair.get("name") == Some("target-role"))?.get("value").map(str::to_owned)
    };
    ids.iter().map(|id| (id.clone(), role(id))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_role_in_a_later_set_is_not_restored_into_the_first() {
        let cib = cib::parse(
            r#"<cib><configuration><resources><primitive id="a">
            <meta_attributes id="first"><nvpair id="s" name="priority" value="1"/></meta_attributes>
            <meta_attributes id="weekend"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes>
            </primitive></resources></configuration></cib>"#,
        );
        assert_eq!(target_roles(&cib.unwrap(), &["a".to_owned()]), [("a".to_owned(), None)]);
    }
}
