//! Tests of clusters in which a member runs an older version.

use model::{ExitCode, NodeId};
use status::problem::ProblemKind;

use crate::core::Input;
use crate::core::message::{Change, Outcome, PING_ID, PeerMessage, ToolRequest};
use crate::core::testing::{Cluster, UNFENCED};
use crate::core::work::AT_ONCE_BYTES;

const LOCKS: &str = "<cluster_property_set id='p'>\
    <nvpair id='locks' name='shutdown-lock' value='true'/></cluster_property_set>";

fn remote(id: &str, description: &str) -> String {
    format!(
        "<resources><primitive id='{id}' class='ocf' provider='pacemaker' type='remote' \
         description='{description}'><meta_attributes id='{id}-m'>\
         <nvpair id='{id}-r' name='target-role' value='Stopped'/></meta_attributes></primitive>\
         </resources>"
    )
}

impl Cluster {
    /// Makes `at` take `older` for a version of this level, until the next ping.
    fn announce_level(&mut self, at: NodeId, older: NodeId, level: u32) {
        let outcome = Outcome { xml: format!("{{\"level\":{level}}}"), ..Outcome::done() };
        let message = PeerMessage::Answer { id: PING_ID, outcome, applied: 0 };
        self.input(at, Input::Peer { from: older, message });
    }

    /// Returns the response to a change on `at`, which alone takes `older` for an older version.
    fn change_beside(&mut self, at: NodeId, older: (NodeId, u32), xml: &str) -> Outcome {
        self.announce_level(at, older.0, older.1);
        let id = self.change(at, xml);
        self.run(200);
        self.replies[&id].clone()
    }

    fn is_configured(&self, id: &str) -> bool {
        self.core(self.dc()).store().committed().find_id(id).is_some()
    }
}

#[test]
fn the_node_of_the_tool_refuses_a_feature_that_the_dc_lacks() {
    let mut cluster = Cluster::with(2, UNFENCED, &[]);
    let (dc, follower) = (cluster.dc(), cluster.follower());
    for description in [String::new(), "x".repeat(AT_ONCE_BYTES)] {
        let outcome = cluster.change_beside(follower, (dc, 0), &remote("far", &description));
        assert_eq!(outcome.code, ExitCode::UnimplementFeature);
        assert!(outcome.message.ends_with(&format!("upgrade n{}", dc.0)), "{}", outcome.message);
        assert!(!cluster.is_configured("far"));
    }
}

#[test]
fn a_change_that_does_not_apply_to_a_stale_copy_is_not_sent_to_an_older_dc() {
    let mut cluster = Cluster::new(3);
    let (dc, slow) = (cluster.dc(), cluster.follower());
    cluster.host(slow).pending_writes = Some(Vec::new());
    let vm = "<primitive id='vm' class='ocf' provider='heartbeat' type='Dummy'/>";
    cluster.change(dc, &format!("<resources>{vm}</resources>"));
    cluster.deliver();
    let add_guest = |cluster: &mut Cluster| {
        cluster.announce_level(slow, dc, 0);
        let xml = "<primitive id='vm'><meta_attributes id='m'>\
            <nvpair id='n' name='remote-node' value='inner'/></meta_attributes></primitive>";
        let (action, xml) = ("modify".to_owned(), xml.to_owned());
        let id =
            cluster.tool(slow, ToolRequest::Change(Change { action, xml, ..Change::default() }));
        cluster.deliver();
        cluster.code(id)
    };
    assert_eq!(add_guest(&mut cluster), Some(ExitCode::TempFail));
    for seq in cluster.host(slow).pending_writes.take().unwrap() {
        cluster.input(slow, Input::Persisted { seq, took_ms: 1 });
    }
    assert_eq!(add_guest(&mut cluster), Some(ExitCode::UnimplementFeature));
    assert!(cluster.is_configured("vm") && !cluster.is_configured("n"));
}

#[test]
fn the_dc_refuses_a_feature_from_a_tool_on_an_older_node() {
    let mut cluster = Cluster::with(2, UNFENCED, &[]);
    let (dc, follower) = (cluster.dc(), cluster.follower());
    cluster.announce_level(dc, follower, 0);
    let id = cluster.change(follower, &remote("far", ""));
    cluster.run(200);
    assert_eq!(cluster.code(id), Some(ExitCode::UnimplementFeature));
    assert!(!cluster.is_configured("far"));
}

#[test]
fn a_node_of_the_previous_level_blocks_only_later_features() {
    let mut cluster = Cluster::with(2, UNFENCED, &[]);
    let (follower, older) = (cluster.follower(), (cluster.dc(), 3));
    assert_eq!(cluster.change_beside(follower, older, &remote("far", "")).code, ExitCode::Ok);
    assert_eq!(cluster.change_beside(follower, older, LOCKS).code, ExitCode::UnimplementFeature);
}

#[test]
fn an_existing_use_is_reported_and_can_be_edited_and_removed() {
    let mut cluster = Cluster::with(2, UNFENCED, &[]);
    let (dc, follower) = (cluster.dc(), cluster.follower());
    let is_reported = |cluster: &mut Cluster, level| {
        cluster.announce_level(follower, dc, level);
        cluster.problem_kinds(follower).contains(&ProblemKind::NodeOutdated)
    };
    cluster.change(dc, &remote("far", ""));
    cluster.run(200);
    assert!(is_reported(&mut cluster, 0) && !is_reported(&mut cluster, 3));

    let large = remote("far", &"x".repeat(AT_ONCE_BYTES));
    assert_eq!(cluster.change_beside(follower, (dc, 0), &large).code, ExitCode::Ok);
    cluster.announce_level(follower, dc, 0);
    let xpath = "//primitive[@id='far']".to_owned();
    let delete = Change { action: "delete".to_owned(), xpath, ..Change::default() };
    let id = cluster.tool(follower, ToolRequest::Change(delete));
    cluster.run(200);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
    assert!(!is_reported(&mut cluster, 0));
}
