//! The configuration's entries for nodes that were removed or renamed.

use cib::edit::{Request, Target};
use client::cib_source::Cluster;
use model::ExitCode;

use crate::hosts::{HostsError, node_names};
use crate::{Error, Result, Session};

impl Session {
    /// Fails if corosync.conf of a running cluster still has a node with the name `old`.
    pub(crate) fn require_renamed_in_corosync(&self, old: &str, new: &str, force: bool) -> Result {
        if self.is_live()
            && !force
            && node_names(&self.host().corosync_conf()?).iter().any(|name| name == old)
        {
            return Err(HostsError::NotRenamed { old: old.to_owned(), new: new.to_owned() }.into());
        }
        Ok(())
    }

    /// Deletes a removed node's entries from the configuration and the status.
    pub(crate) fn clear_node(&mut self, name: &str) -> Result {
        if let Some(node) = self.cluster()?.info()?.nodes.iter().find(|node| node.name == name) {
            return Err(Error::NotRemoved { node: name.to_owned(), is_member: node.member });
        }
        if self.is_dry_run() {
            return Ok(());
        }
        for (section, element) in [("nodes", "node"), ("status", "node_state")] {
            let xml = Some(cib::Element::new(element).with("uname", name));
            let request = Request::DeleteAll { target: Target::Section(section.to_owned()), xml };
            Cluster::change(self.cluster()?, &request).map_err(|error| Error::Refused {
                message: format!("Unable to clear node '{name}': {}", error.chain()),
                code: ExitCode::Error,
            })?;
        }
        Ok(())
    }
}
