//! Tests of the judgement of health, of the problems that a change creates, and of incidents.

use super::*;
use crate::incident::{self, Incident};
use crate::live::{LiveNode, ObstacleKind, Wait};
use crate::problem::ObjectKind;

const DUMMY: &str = "class='ocf' provider='pacemaker' type='Dummy'";
const MEMBER: &str = "in_ccm='true' crmd='online' join='member' expected='member'";
const LOST: &str = "in_ccm='false' crmd='offline' join='down' expected='member'";
const STOPPED: &str = "in_ccm='false' crmd='offline' join='down' expected='down'";
const ONLY_N1: &str = "<rsc_location id='l' rsc='a' node='n2' score='-INFINITY'/>";

/// A cluster of the nodes `n1` and `n2`.
#[derive(Clone, Default)]
struct Cluster {
    properties: Vec<(&'static str, &'static str)>,
    resources: String,
    constraints: &'static str,
    standby: Vec<&'static str>,
    /// The state of `n1`, if it is not a member.
    first: Option<&'static str>,
    /// The history and the attributes of `n1`.
    history: String,
    attributes: &'static str,
}

fn pairs(set: &str, id: &str, all: &[(&str, &str)]) -> String {
    let pair = |(name, value): &(&str, &str)| {
        format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>")
    };
    format!("<{set} id='{id}-{set}'>{}</{set}>", all.iter().map(pair).collect::<String>())
}

fn primitive(id: &str, meta: &[(&str, &str)]) -> String {
    format!("<primitive id='{id}' {DUMMY}>{}</primitive>", pairs("meta_attributes", id, meta))
}

fn started(id: &str, agent: &str, code: u8) -> String {
    format!(
        "<lrm_resource id='{id}' {agent}><lrm_rsc_op id='{id}_last_0' operation='start' \
         operation_key='{id}_start_0' call-id='3' rc-code='{code}' op-status='0' interval='0' \
         transition-key='3:1:0:u' transition-magic='0:{code};3:1:0:u'/></lrm_resource>"
    )
}

fn cluster(resources: &str) -> Cluster {
    let properties = vec![("stonith-enabled", "false")];
    Cluster { resources: resources.to_owned(), properties, ..Cluster::default() }
}

impl Cluster {
    fn with_standby(&self, nodes: &[&'static str]) -> Self {
        Self { standby: nodes.to_vec(), ..self.clone() }
    }

    fn cib(&self) -> Element {
        let node = |id: u8| {
            let name = format!("n{id}");
            let standby = if self.standby.contains(&name.as_str()) { "on" } else { "off" };
            let attributes = pairs("instance_attributes", &name, &[("standby", standby)]);
            format!("<node id='{id}' uname='{name}'>{attributes}</node>")
        };
        let Self { resources, constraints, history, attributes, .. } = self;
        let text = format!(
            "<cib have-quorum='1' dc-uuid='2'><configuration><crm_config>{}</crm_config>\
             <nodes>{}{}</nodes><resources>{resources}</resources><constraints>{constraints}\
             </constraints></configuration><status><node_state id='1' uname='n1' {}>\
             <transient_attributes id='1'><instance_attributes id='t'>{attributes}\
             </instance_attributes></transient_attributes><lrm id='1'><lrm_resources>{history}\
             </lrm_resources></lrm></node_state><node_state id='2' uname='n2' {MEMBER}/></status></cib>",
            pairs("cluster_property_set", "p", &self.properties),
            node(1),
            node(2),
            self.first.unwrap_or(MEMBER),
        );
        cib::parse(&text).unwrap()
    }

    fn info(&self) -> LiveInfo {
        let node =
            |id, member| LiveNode { id, name: format!("n{id}"), member, ..LiveNode::default() };
        let nodes = vec![node(1, self.first.is_none()), node(2, true)];
        LiveInfo { quorate: true, dc: Some("n2".to_owned()), nodes, ..LiveInfo::default() }
    }

    fn judge(&self, info: &LiveInfo) -> (Vec<Problem>, Vec<Incident>) {
        let (cib, options, now) =
            (self.cib(), pengine::Options::default(), Time::from_unix_secs(0));
        let mut snapshot = ClusterSnapshot::of(&cib, WallTime(0), &options);
        snapshot.merge_live(info);
        let (live, hosts) = (Some(info), &BTreeMap::new());
        let observation = Observation { cib: &cib, snapshot: &snapshot, live, hosts, now };
        let problems: Vec<Problem> =
            Diagnosis::complete(&observation, &options).problems().cloned().collect();
        let incidents = incident::group(&problems, &snapshot.status, live, now);
        (problems, incidents)
    }

    fn problems(&self) -> Vec<Problem> {
        self.judge(&self.info()).0
    }

    /// Checks the severity, the kind and the resources of each problem.
    #[track_caller]
    fn check(&self, expected: &[&str]) {
        let problems = self.problems();
        assert_eq!(problems.iter().map(brief).collect::<Vec<_>>(), expected, "{problems:#?}");
    }

    fn created_by(&self, after: &Self) -> Vec<String> {
        let change = Change { before: &self.cib(), after: &after.cib(), stops_resources: true };
        let created = created_problems(&change, WallTime(0), &pengine::Options::default());
        created.iter().map(brief).collect()
    }
}

fn brief(problem: &Problem) -> String {
    let ids: Vec<&str> = problem.message.names(ObjectKind::Resource).collect();
    format!("{:?} {:?} {}", problem.severity, problem.kind, ids.join(",")).trim_end().to_owned()
}

#[test]
fn a_resource_without_a_node_makes_the_cluster_unhealthy() {
    let starting = Cluster { constraints: ONLY_N1, ..cluster(&primitive("a", &[])) };
    starting.check(&[]);
    assert!(is_healthy(&starting.info(), &starting.problems()));
    let problems = starting.with_standby(&["n1"]).problems();
    assert!(!is_healthy(&starting.info(), &problems));
    let text = problems[0].to_string();
    assert!(text.starts_with("a is stopped") && text.ends_with("pcs node unstandby n1"), "{text}");
}

#[test]
fn an_outage_begins_with_the_last_stop() {
    let history = started("a", DUMMY, 0)
        .replace("'start'", "'stop' last-rc-change='1000'")
        .replace("_start_", "_stop_");
    let stopped = Cluster { history, ..cluster(&primitive("a", &[])) }.with_standby(&["n1", "n2"]);
    let (_, incidents) = stopped.judge(&stopped.info());
    assert_eq!(incidents[0].time, Some(Time::from_unix_secs(1000)));
}

#[test]
fn intended_stops_are_no_problem() {
    for meta in [("target-role", "Stopped"), ("is-managed", "false"), ("maintenance", "true")] {
        cluster(&primitive("a", &[meta])).with_standby(&["n1", "n2"]).check(&[]);
    }
    let constraints =
        "<rsc_ticket id='k' rsc='a' ticket='T'/><rsc_order id='o' first='a' then='b'/>";
    Cluster { constraints, ..cluster(&(primitive("a", &[]) + &primitive("b", &[]))) }.check(&[]);
}

#[test]
fn the_members_of_a_group_share_one_problem() {
    let group = |role| {
        let (a, b) = (primitive("a", &[("target-role", role)]), primitive("b", &[]));
        cluster(&format!("<group id='g'>{a}{b}{}</group>", primitive("c", &[])))
    };
    group("Stopped").check(&["Warning ResourceStopped a,b,c"]);
    let idle = group("Started").with_standby(&["n1", "n2"]);
    let (problems, incidents) = idle.judge(&idle.info());
    assert!(problems.iter().all(|one| one.severity == Severity::Critical), "{problems:#?}");
    assert_eq!(incidents.len(), 1, "{problems:#?}");
    assert_eq!(incidents[0].stopped, ["a", "b", "c"]);
}

#[test]
fn a_clone_or_bundle_needs_one_instance() {
    let clone = cluster(&format!("<clone id='c'>{}</clone>", primitive("a", &[])));
    clone.with_standby(&["n1"]).check(&[]);
    clone.with_standby(&["n1", "n2"]).check(&["Critical ResourceStopped a"]);
    let inner = format!("<network control-port='3122'/>{}", primitive("a", &[]));
    for content in ["", &inner] {
        let bundle = |role| {
            let meta = pairs("meta_attributes", "pod", &[("target-role", role)]);
            cluster(&format!(
                "<bundle id='pod'><podman image='i' replicas='2'/>{meta}{content}</bundle>"
            ))
        };
        bundle("Stopped").check(&[]);
        bundle("Started").with_standby(&["n1"]).check(&[]);
        let problems = bundle("Started").with_standby(&["n1", "n2"]).problems();
        let found: Vec<_> = problems.iter().map(|one| (one.severity, &one.subject)).collect();
        assert_eq!(
            found,
            [(Severity::Critical, &Subject::Resource("pod".into()))],
            "{problems:#?}"
        );
    }
}

#[test]
fn a_missing_promotion_counts_once_an_instance_runs() {
    let meta = pairs("meta_attributes", "c", &[("promotable", "true")]);
    let resources =
        format!("<clone id='c'>{meta}{}</clone>{}", primitive("a", &[]), primitive("b", &[]));
    let constraints =
        "<rsc_colocation id='k' rsc='b' with-rsc='c' with-rsc-role='Promoted' score='INFINITY'/>";
    let starting = Cluster { constraints, ..cluster(&resources) };
    starting.check(&[]);
    let running = Cluster { history: started("a", DUMMY, 0), ..starting };
    running.check(&["Critical NotPromoted c", "Critical ResourceStopped b,c"]);
    assert_eq!(running.judge(&running.info()).1.len(), 1);
}

#[test]
fn a_rule_is_no_problem_while_a_resource_that_may_satisfy_it_starts() {
    let constraints = "<rsc_location id='l' rsc='a'><rule id='r' score='-INFINITY'>\
                       <expression id='e' attribute='pingd' operation='not_defined'/></rule></rsc_location>";
    let starting =
        Cluster { constraints, ..cluster(&(primitive("a", &[]) + &primitive("ping", &[]))) };
    starting.check(&[]);
    Cluster { history: started("ping", DUMMY, 0), ..starting }
        .check(&["Critical ResourceStopped a"]);
}

#[test]
fn stop_all_resources_is_one_problem() {
    let mut stopped = cluster(&(primitive("a", &[]) + &primitive("b", &[])));
    stopped.properties.push(("stop-all-resources", "true"));
    stopped.check(&["Critical AllResourcesStopped a,b"]);
}

#[test]
fn a_stopped_node_and_the_resources_that_need_it_are_one_incident() {
    let group = format!("<group id='g'>{}{}</group>", primitive("a", &[]), primitive("b", &[]));
    let waiting = Cluster { constraints: ONLY_N1, first: Some(STOPPED), ..cluster(&group) };
    waiting.check(&["Critical StoppedUntilNodeReturns a,b", "Warning NodeLost"]);
    let (_, incidents) = waiting.judge(&waiting.info());
    let [Incident { severity: Severity::Critical, cause: 1, stopped, .. }] = incidents.as_slice()
    else {
        panic!("{incidents:?}")
    };
    assert_eq!(stopped, &["a", "b"]);
}

fn with_device(hosts: &str) -> Cluster {
    let list = pairs("instance_attributes", "f", &[("pcmk_host_list", hosts)]);
    let device = format!("<primitive id='f' class='stonith' type='fence_x'>{list}</primitive>");
    Cluster { properties: Vec::new(), ..cluster(&(device + &primitive("a", &[]))) }
}

#[test]
fn a_node_that_no_device_covers_is_a_problem_while_fencing_is_on() {
    with_device("n1 n2").check(&[]);
    with_device("n1").check(&["Critical NodeUnfenceable"]);
    assert_eq!(with_device("n1").problems()[0].subject, Subject::Node("n2".into()));
    let off = cluster(&with_device("n1").resources);
    off.check(&[]);
    assert_eq!(off.created_by(&with_device("n1")), ["Critical NodeUnfenceable"]);
}

#[test]
fn no_node_counts_as_unfenceable_before_there_is_a_dc() {
    let cluster = with_device("n1");
    for (dc, is_reported) in [(None, false), (cluster.info().dc, true)] {
        let (problems, _) = cluster.judge(&LiveInfo { dc, ..cluster.info() });
        let found = problems.iter().any(|problem| problem.kind == ProblemKind::NodeUnfenceable);
        assert_eq!(found, is_reported, "{problems:#?}");
    }
}

#[test]
fn a_lost_node_whose_fencing_fails_is_one_incident() {
    let lost =
        Cluster { first: Some(LOST), history: started("a", DUMMY, 0), ..with_device("n1 n2") };
    let mut info = lost.info();
    let subject = Subject::Node("n1".into());
    let problem =
        Problem::new(ProblemKind::FencingBlocked, Severity::Critical, subject, "no login");
    info.waits.push(Wait { problem, end_time: None, waiting_resources: Vec::new() });
    info.log.voters = vec!["n1".into(), "n2".into()];
    (info.log.obstacle, info.log.obstacle_kind) =
        (Some("n1".into()), Some(ObstacleKind::VotersMissing));
    let (problems, incidents) = lost.judge(&info);
    let [incident] = incidents.as_slice() else { panic!("{problems:#?}") };
    let kinds = [incident.cause, incident.obstacle.unwrap(), incident.consequences[0]];
    let expected = [ProblemKind::NodeLost, ProblemKind::FencingBlocked, ProblemKind::LogBlocked];
    assert_eq!(kinds.map(|at| problems[at].kind), expected);
    assert_eq!((incident.stopped.len(), &incident.unknown), (0, &vec!["a".to_owned()]));
    assert_eq!(incident.next_step.as_ref().unwrap().command_line(), "pcs stonith confirm n1");
}

#[test]
fn a_node_beside_a_running_partition_does_not_know_what_is_stopped() {
    let alone = Cluster { first: Some(STOPPED), ..cluster(&primitive("a", &[])) };
    let mut info = LiveInfo { quorate: false, ..alone.info() };
    let counts = |info: &LiveInfo| -> Vec<_> {
        alone.judge(info).1.iter().map(|one| (one.stopped.len(), one.unknown.len())).collect()
    };
    assert_eq!(counts(&info), [(1, 0)]);
    info.nodes[0].runs_cluster = Some(true);
    assert_eq!(counts(&info), [(0, 1)]);
}

fn balancer(parameters: &[(&str, &str)]) -> Cluster {
    const AGENT: &str = "class='ocf' provider='systole' type='director'";
    let all = [&[("virtual", "10.0.0.100:80")], parameters].concat();
    let parameters = pairs("instance_attributes", "lb", &all);
    let resource = format!("<primitive id='lb' {AGENT}>{parameters}</primitive>");
    Cluster { history: started("lb", AGENT, 0), ..cluster(&resource) }
}

#[test]
fn a_balancer_needs_a_server_in_use() {
    let (one, none) = (
        balancer(&[("server", "10.0.0.1 10.0.0.2"), ("drained", "10.0.0.1")]),
        balancer(&[("server", "10.0.0.1 10.0.0.2,weight=0"), ("drained", "10.0.0.1")]),
    );
    one.check(&[]);
    none.check(&["Critical NoServerInUse lb"]);
    let text = none.problems()[0].to_string();
    assert!(
        text.contains("(1 drained, 1 with weight 0)") && text.ends_with("enable lb 10.0.0.1"),
        "{text}"
    );
    assert_eq!(one.created_by(&none), ["Critical NoServerInUse lb"]);
    assert!(none.created_by(&none).is_empty());
}

#[test]
fn a_change_creates_only_the_outages_that_do_not_exist_yet() {
    let resources = primitive("a", &[]) + &primitive("b", &[]);
    let running =
        Cluster { constraints: ONLY_N1, history: started("a", DUMMY, 0), ..cluster(&resources) };
    let (half, idle) = (running.with_standby(&["n1"]), running.with_standby(&["n1", "n2"]));
    assert_eq!(running.created_by(&half), ["Critical ResourceStopped a"]);
    assert_eq!(half.created_by(&idle), ["Critical ResourceStopped b"]);
    assert!(idle.created_by(&half).is_empty());
}

#[test]
fn an_order_cycle_is_named_before_it_blocks_anything() {
    let resources = primitive("a", &[]) + &primitive("b", &[]);
    let history = started("a", DUMMY, 0) + &started("b", DUMMY, 0);
    let running = Cluster { history, ..cluster(&resources) }.with_standby(&["n2"]);
    let constraints =
        "<rsc_order id='x' first='a' then='b'/><rsc_order id='y' first='b' then='a'/>";
    let circular = Cluster { constraints, ..running.clone() };
    assert_eq!(running.created_by(&circular), ["Critical OrderCycle a,b"]);
    circular.check(&["Warning OrderCycle a,b"]);
}

#[test]
fn a_failed_resource_is_the_cause_of_those_that_need_it() {
    let failed = Cluster {
        constraints: "<rsc_location id='l' rsc='a' node='n2' score='-INFINITY'/>\
                      <rsc_order id='o' first='a' then='b'/>",
        history: started("a", DUMMY, 1).replace("a_last_0", "a_last_failure_0").replace(
            "</lrm_resource>",
            "<lrm_rsc_op id='a_last_0' operation='stop' operation_key='a_stop_0' call-id='4' \
             rc-code='0' op-status='0' interval='0' transition-key='4:1:0:u'/></lrm_resource>",
        ),
        attributes: "<nvpair id='c' name='fail-count-a#start_0' value='INFINITY'/>",
        ..cluster(&(primitive("a", &[]) + &primitive("b", &[])))
    };
    failed.check(&["Critical StoppedByFailures a", "Critical ResourceStopped a,b"]);
    let (_, incidents) = failed.judge(&failed.info());
    assert_eq!((incidents.len(), incidents[0].cause), (1, 0));
    assert_eq!(incidents[0].stopped, ["a", "b"]);
}

#[test]
fn many_similar_problems_do_not_hide_the_others() {
    let problem = |kind, severity, id: usize| {
        Problem::new(
            kind,
            severity,
            Subject::Resource(format!("r{id}")),
            Text::resource(format!("r{id}")),
        )
    };
    let mut diagnosis = Diagnosis::default();
    diagnosis.add([problem(ProblemKind::RestartLoop, Severity::Warning, 9)], Listing::Plain);
    let blocked = (1..=7).map(|id| problem(ProblemKind::ResourceBlocked, Severity::Critical, id));
    diagnosis.add(blocked, Listing::Plain);
    let warnings = diagnosis.warnings();
    assert_eq!(warnings[..6], ["r1", "r2", "r3", "r4", "r5", "r9"]);
    assert!(warnings[6].starts_with("2 more"), "{warnings:?}");
    assert_eq!(diagnosis.problems().count(), 8);
}
