//! Describes lockspaces in words.

use super::{Lockspace, LockspaceMember, LockspaceState, MemberState};
use crate::names::joined;

impl Lockspace {
    /// Describes the state, such as "paused until ser3 is confirmed off".
    pub fn summary(&self) -> String {
        match self.state {
            LockspaceState::Running => "running".to_owned(),
            LockspaceState::Changing => "changing its members".to_owned(),
            LockspaceState::AwaitsFencing => {
                let nodes: Vec<&str> = self.awaited.iter().map(|one| one.node.as_str()).collect();
                match nodes.as_slice() {
                    [] => "paused until a lost node is confirmed off".to_owned(),
                    [node] => format!("paused until {node} is confirmed off"),
                    nodes => format!("paused until {} are confirmed off", joined(nodes)),
                }
            }
            LockspaceState::NoQuorum => "paused for lack of quorum".to_owned(),
            LockspaceState::Stalled => match self.unresponsive_nodes().as_slice() {
                [] => "paused until the replicated log can be written".to_owned(),
                nodes => format!("waiting for dlm_controld on {}", joined(nodes)),
            },
            LockspaceState::LinkDown => "hanging because the first link is down".to_owned(),
            LockspaceState::Expelled => "stopped".to_owned(),
            LockspaceState::Unknown => "unknown without quorum".to_owned(),
        }
    }

    /// Returns the line of `pcs status`.
    pub fn line(&self) -> String {
        let member = |member: &LockspaceMember| match self.remark(member) {
            Some(remark) => format!("{} ({remark})", member.node),
            None => member.node.clone(),
        };
        let members: Vec<String> = self.members.iter().map(member).collect();
        format!("{}: {}; members: {}", self.name, self.summary(), members.join(", "))
    }

    /// Returns the words that set a member apart from the state of the lockspace.
    pub fn remark(&self, member: &LockspaceMember) -> Option<&'static str> {
        Some(match member.state {
            MemberState::Running | MemberState::Paused => return None,
            MemberState::Unconfirmed | MemberState::NoDaemon if self.is_running() => return None,
            MemberState::Joining => "joining",
            MemberState::Unconfirmed => "not responding",
            MemberState::NoDaemon => "no dlm_controld",
            MemberState::Lost if self.state == LockspaceState::Unknown => "absent",
            MemberState::Lost => "lost",
            MemberState::Expelled => "expelled",
        })
    }
}
