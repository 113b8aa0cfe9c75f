//! Requests that let a partition continue without its missing nodes.

use cib::Element;
use model::ExitCode;
use status::live::{LiveInfo, ObstacleKind};
use wire::tools::action::{Fence, Kind, Recover, Unblock};

use crate::{Error, Result, Session};

/// The request with which a partition can continue without its missing nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Continuation {
    Unblock,
    Recover,
}

impl Continuation {
    /// Returns the request that would let this partition act again, if it needs one and has one.
    pub(crate) fn of(info: &LiveInfo) -> Option<Self> {
        let (quorum, voters) = (&info.membership.quorum, &info.log.voters);
        if quorum.removed || !voters.contains(&info.local_node) || awaited(info).is_err() {
            return None;
        }
        match info.log.obstacle_kind {
            Some(ObstacleKind::VotersMissing) if info.nodes.len() == 2 && voters.len() == 2 => {
                Some(Self::Unblock)
            }
            Some(ObstacleKind::VotersMissing | ObstacleKind::ConfigurationMissing) => {
                Some(Self::Recover)
            }
            // Only `wait_for_all` withholds the quorum.
            None | Some(ObstacleKind::Election)
                if !info.quorate
                    && !quorum.waiting_for.is_empty()
                    && quorum.total >= quorum.needed =>
            {
                Some(Self::Unblock)
            }
            _ => None,
        }
    }
}

/// Returns the names of the configured nodes that are not members.
pub(crate) fn missing(info: &LiveInfo) -> Vec<String> {
    info.nodes.iter().filter(|node| !node.member).map(|node| node.name.clone()).collect()
}

fn refusal(message: impl Into<String>) -> Error {
    Error::Refused { message: message.into(), code: ExitCode::Error }
}

/// Returns the nodes that this partition waits for, or an error if it waits for none.
fn awaited(info: &LiveInfo) -> Result<Vec<String>> {
    if info.nodes.iter().any(|node| node.name == info.local_node && !node.member) {
        return Err(refusal(
            "this node has no membership yet, try again in a moment; nothing was done",
        ));
    }
    let others_decide = info.quorate && info.dc.is_some() && info.dc_has_log;
    let missing = missing(info);
    if others_decide || missing.is_empty() {
        return Err(refusal("cluster is not waiting for nodes to establish quorum"));
    }
    Ok(missing)
}

/// Returns a reason to refuse `pcs quorum unblock` if at least half of the nodes that replicate the
/// configuration are missing, because those may still be running the cluster.
fn unblock_refusal(info: &LiveInfo) -> Option<String> {
    let is_here = |name: &&String| info.nodes.iter().any(|n| n.name == **name && n.member);
    let voters = &info.log.voters;
    let absent: Vec<&str> =
        voters.iter().filter(|name| !is_here(name)).map(String::as_str).collect();
    // Never refuse in a two-node cluster. There the user is asked for confirmation instead.
    if voters.len() <= 2 || absent.len() * 2 < voters.len() {
        return None;
    }
    // List only configured nodes in the suggested `pcs quorum recover` command. A missing voter may
    // already have been removed from the cluster.
    Some(format!(
        "{} of the {} nodes that hold the configuration are missing ({}), and may go on without this \
         one. Start them, or repair the network. If they are lost for ever, type 'pcs quorum recover \
         {}'. Nothing was done",
        absent.len(),
        voters.len(),
        absent.join(", "),
        missing(info).join(" ")
    ))
}

/// Returns the warning that the missing nodes may have a newer configuration than `cib`.
pub fn age_warning(cib: &Element) -> String {
    let lost = "changes that only the missing nodes have are given up";
    match cib.get("cib-last-written") {
        Some(at) => {
            format!("The configuration of this node was changed last on {at} (UTC); newer {lost}")
        }
        None => format!("Newer configuration {lost}"),
    }
}

/// Returns `true` if the missing nodes should be fenced before the cluster stops waiting for them.
pub fn has_fence_device(cib: &Element) -> bool {
    pcs::resource::primitives(cib).any(pcs::resource::is_stonith)
}

impl Session {
    /// Returns the nodes that [`Self::unblock_quorum`] would stop waiting for.
    ///
    /// # Errors
    /// Returns an error if the cluster waits for no node, or if the missing nodes may be running
    /// the cluster without this one.
    pub fn check_unblock(&mut self) -> Result<Vec<String>> {
        let info = self.cluster()?.info()?;
        let missing = awaited(&info)?;
        match unblock_refusal(&info) {
            Some(why) => Err(refusal(format!("Unable to cancel waiting for nodes: {why}"))),
            None => Ok(missing),
        }
    }

    /// Switches a missing node off. Returns a warning if the fencing fails.
    pub fn fence_missing(&mut self, node: &str) -> Result<Option<String>> {
        let fence = Fence { target: node.to_owned(), action: "off".to_owned(), ..Fence::default() };
        let outcome = self.cluster()?.act(Kind::Fence(fence))?;
        let has_failed = outcome.code != ExitCode::Ok.code();
        Ok(has_failed.then(|| format!("Unable to fence '{node}': {}", outcome.message)))
    }

    /// Stops waiting for the nodes of [`Self::check_unblock`], which must be off.
    pub fn unblock_quorum(&mut self) -> Result {
        self.request_quorum(Kind::Unblock(Unblock {}), "Unable to cancel waiting for nodes")
    }

    /// Continues without a majority that is permanently lost. `lost` must name all missing nodes.
    pub fn recover_quorum(&mut self, lost: &[String]) -> Result {
        let request = Kind::Recover(Recover { lost: lost.to_vec() });
        self.request_quorum(request, "Unable to recover the cluster")
    }

    fn request_quorum(&mut self, request: Kind, attempt: &str) -> Result {
        let outcome = self.cluster()?.act(request)?;
        match ExitCode::from_code(outcome.code) {
            ExitCode::Ok => Ok(()),
            code => {
                Err(Error::Refused { message: format!("{attempt}: {}", outcome.message), code })
            }
        }
    }
}
