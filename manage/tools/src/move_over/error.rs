//! The errors of a move between Pacemaker and Systole.

/// An error while migrating a cluster between Pacemaker and Systole.
#[derive(Debug, thiserror::Error)]
pub(super) enum MoveError {
    #[error("run this command as root")]
    NotRoot,
    #[error(
        "Systole already runs on this node. To end a move: pcs property set maintenance-mode=false"
    )]
    SystoleRuns,
    #[error(
        "Systole does not run on this node; start it with 'pcs cluster start', or use another node"
    )]
    SystoleIsDown,
    #[error(
        "Systole still runs on this node; this step is for Pacemaker. To stay with Systole: pcs property set maintenance-mode=false"
    )]
    PacemakerIsDown,
    #[error("'{command}' failed: {reason}")]
    Tool { command: String, reason: String },
    #[error("{0}")]
    Conf(String),
    #[error("{0} does not exist; run this command on a cluster node, not on a remote node")]
    NoClusterNode(String),
    #[error("nothing was changed; fix the problems that block the move, or add --force")]
    Blocked,
    #[error(
        "this configuration has no unfinished move back. If maintenance mode is still on, check 'crm_simulate --live-check' and turn it off"
    )]
    NotPrepared,
    #[error("timed out waiting for {0}; see 'crm_mon -1', then run this command again")]
    Timeout(&'static str),
    #[error(
        "{0}\nMaintenance mode is on, so no resource is monitored. To cancel the move: pcs \
         property set maintenance-mode=false"
    )]
    NotSaved(Box<Self>),
    #[error("{0}")]
    Refused(String),
}
