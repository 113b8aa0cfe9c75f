//! Test clusters, whose resources run where the scheduler places them.

use cib::Element;
use crmd::core::graph::TransitionGraph;
use crmd::simulation;
use model::WallTime;
use status::live::{LiveInfo, LiveNode};
use status::lockspaces::{Lockspace, LockspaceMember, LockspaceState, MemberState};

use crate::{Cluster, Indispensable};

const NOW: WallTime = WallTime(1_767_225_600_000);

/// A cluster with the nodes `n1`, `n2` and so on, as its DC `n1` sees it.
#[derive(Clone, Debug)]
pub(crate) struct TestCluster {
    pub(crate) cib: Element,
    pub(crate) info: LiveInfo,
    pub(crate) indispensable: Indispensable,
}

/// Returns a constraint that gives `resource` a score on `node`.
pub(crate) fn location(resource: &str, node: &str, score: &str) -> String {
    format!("<rsc_location id='{resource}-{node}' rsc='{resource}' node='{node}' score='{score}'/>")
}

impl TestCluster {
    /// Returns a settled cluster with a fence device, and with primitives that stay where they are.
    pub(crate) fn new(count: u32, resources: &[&str], constraints: &str) -> Self {
        let names: Vec<String> = (1..=count).map(|id| format!("n{id}")).collect();
        let nodes: String =
            (1..=count).map(|id| format!("<node id='{id}' uname='n{id}'/>")).collect();
        let primitive =
            |id| format!("<primitive id='{id}' class='ocf' provider='test' type='Thing'/>");
        let resources: String = resources.iter().map(primitive).collect();
        let text = format!(
            "<cib validate-with='pacemaker-3.9' have-quorum='1' dc-uuid='1'><configuration>\
             <crm_config/><nodes>{nodes}</nodes><resources>\
             <primitive id='power' class='stonith' type='fence_test'><instance_attributes id='p'>\
             <nvpair id='hosts' name='pcmk_host_list' value='{}'/></instance_attributes></primitive>\
             {resources}</resources><constraints>{constraints}</constraints><rsc_defaults>\
             <meta_attributes id='d'><nvpair id='s' name='resource-stickiness' value='100'/>\
             </meta_attributes></rsc_defaults></configuration><status/></cib>",
            names.join(" ")
        );
        let mut info = LiveInfo {
            local_node: "n1".to_owned(),
            quorate: true,
            dc: Some("n1".to_owned()),
            dc_has_log: true,
            executor_connected: true,
            ..LiveInfo::default()
        };
        let node =
            |(id, name): (u32, &String)| LiveNode { id, name: name.clone(), ..LiveNode::default() };
        info.nodes = (1..).zip(&names).map(node).collect();
        info.log.voters.clone_from(&names);
        let cib = cib::parse(&text).unwrap();
        let mut cluster = Self { cib, info, indispensable: Indispensable::default() };
        names.iter().for_each(|name| cluster.set_member(name, true));
        cluster.settle();
        cluster
    }

    /// Lets a node join, or leave in order.
    pub(crate) fn set_member(&mut self, name: &str, is_member: bool) {
        let node = self.info.nodes.iter_mut().find(|node| node.name == name).unwrap();
        node.member = is_member;
        let state = simulation::node_state(&mut self.cib, name, Some(&node.id.to_string()));
        if is_member {
            simulation::set_up(state);
        } else {
            simulation::set_down(state);
            state.retain_children(|child| child.name() != "lrm");
        }
    }

    pub(crate) fn join_lockspace(&mut self, name: &str, node: &str) {
        self.info.lockspaces.push(Lockspace {
            name: name.to_owned(),
            state: LockspaceState::Running,
            members: vec![LockspaceMember { node: node.to_owned(), state: MemberState::Running }],
            awaited: Vec::new(),
            pause_time: None,
        });
    }

    pub(crate) fn add_constraint(&mut self, constraint: &str) {
        let constraints = self.cib.at_mut(&["configuration", "constraints"]).unwrap();
        constraints.push(cib::parse(constraint).unwrap());
    }

    /// Adds the promotable clone `db-clone`, whose primary is on n1.
    pub(crate) fn add_database(&mut self) {
        let clone = "<clone id='db-clone'><meta_attributes id='roles'>\
            <nvpair id='promotable' name='promotable' value='true'/></meta_attributes>\
            <primitive id='db' class='ocf' provider='test' type='Thing'/></clone>";
        self.cib.at_mut(&["configuration", "resources"]).unwrap().push(cib::parse(clone).unwrap());
        self.add_constraint(
            "<rsc_location id='primary' rsc='db-clone' role='Promoted' node='n1' score='50'/>",
        );
        self.settle();
        self.settle();
    }

    /// Carries out the scheduler's plan.
    pub(crate) fn settle(&mut self) {
        let graph = pengine::schedule(&self.cib, NOW, &pengine::Options::default()).graph;
        let known = simulation::known(self.view().status());
        simulation::execute(TransitionGraph::from_xml(&graph).unwrap(), &mut self.cib, &[], &known);
    }

    /// Lets a node fail. It is not fenced yet.
    pub(crate) fn lose(&mut self, name: &str) {
        let node = self.info.nodes.iter_mut().find(|node| node.name == name).unwrap();
        node.member = false;
        let state = simulation::node_state(&mut self.cib, name, Some(&node.id.to_string()));
        simulation::set_lost(state);
    }

    /// Turns the recorded results of `action` into operations that have not ended.
    pub(crate) fn make_pending(&mut self, action: &str) {
        fn visit(element: &mut Element, action: &str) {
            if element.get("operation") == Some(action) {
                element.set("op-status", "-1");
                element.set("rc-code", "193");
            }
            element.children_mut().for_each(|child| visit(child, action));
        }
        visit(&mut self.cib, action);
    }

    pub(crate) fn view(&self) -> Cluster {
        let Self { cib, info, indispensable } = self.clone();
        Cluster::new(cib, info, indispensable, (NOW, pengine::Options::default()))
    }
}
