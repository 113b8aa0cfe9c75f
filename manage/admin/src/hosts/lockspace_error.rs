//! The errors of operations on hosts that existing lockspaces forbid.

use pcs::text::quoted;

const UNMOUNT: &str = "the shared file systems and stop the shared volume groups";

/// The lockspaces that forbid an operation, unless it is forced.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LockspaceError {
    #[error(
        "Node '{node}' would be fenced: it keeps its lockspaces ({}), because the cluster does \
         not manage {} there. End the maintenance or manage the resources again, or unmount \
         {UNMOUNT} on that node",
        quoted(lockspaces),
        quoted(resources)
    )]
    Unmanaged { node: String, lockspaces: Vec<String>, resources: Vec<String> },
    #[error(
        "Node '{node}' would be fenced: it keeps its lockspaces ({}), because no resource of \
         ocf:pacemaker:controld runs there. Unmount {UNMOUNT} on that node",
        quoted(lockspaces)
    )]
    NoResource { node: String, lockspaces: Vec<String> },
    #[error(
        "Node '{node}' is lost, and its lockspaces ({}) wait for its fencing. Run 'pcs stonith \
         fence {node}', or 'pcs stonith confirm {node}' if you are sure that it is off",
        quoted(lockspaces)
    )]
    Lost { node: String, lockspaces: Vec<String> },
    #[error(
        "The kernels exchange the locks of their lockspaces ({}) over the first link, and cannot \
         change to other addresses. Unmount {UNMOUNT} on all nodes",
        quoted(lockspaces)
    )]
    FirstLink { lockspaces: Vec<String> },
    #[error(
        "This host still has lockspaces ({}) under the cluster's current name. Start the cluster \
         and unmount {UNMOUNT}",
        quoted(lockspaces)
    )]
    ClusterName { lockspaces: Vec<String> },
}
