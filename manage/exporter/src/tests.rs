//! Tests of the metrics, and of the shipped rules and dashboard.

use std::collections::BTreeSet;
use std::time::Duration;

use admin::director::{DirectorReport, DirectorStatus, ServerState, ServerStatus};
use admin::procedure::{Ability, ProofState, ProofStatus};
use admin::{Host, Session, Source};
use model::group::{ContactState, LinkId, LinkStatus, NodeStatus};
use model::quorum_device::{DeviceConnection, DeviceStatus, DeviceVote};
use status::live::LiveInfo;
use status::problem::{Problem, ProblemKind, Severity, Subject};

use super::*;

const CIB: &str = r#"<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1" epoch="1"
 admin_epoch="0" num_updates="0" cib-last-written="Sat Dec 26 02:31:10 2026"><configuration>
<crm_config/><nodes><node id="1" uname="n1"><instance_attributes id="a">
 <nvpair id="a1" name="site" value='say "hi"'/><nvpair id="a2" name="db_password" value="hush"/>
 <nvpair id="a3" name="url" value="https://anna:hush@db/"/></instance_attributes></node></nodes>
<resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
 <operations><op id="o" name="start" interval="0" timeout="40s"/></operations></primitive>
 <clone id="many"><meta_attributes id="m"><nvpair id="m1" name="clone-max" value="3"/></meta_attributes>
 <group id="g"><primitive id="part" class="ocf" provider="heartbeat" type="Dummy"/></group></clone>
</resources><constraints>
 <rsc_location id="cli-ban" rsc="many" role="Started" node="n1" score="-INFINITY"/></constraints>
</configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member"
 expected="member"><transient_attributes id="1"><instance_attributes id="t">
 <nvpair id="t1" name="fail-count-web#start_0" value="INFINITY"/>
 <nvpair id="t2" name="last-failure-web#start_0" value="1798252270"/></instance_attributes>
 </transient_attributes><lrm id="1"><lrm_resources>
 <lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
 <lrm_rsc_op id="web_last_0" operation="start" interval="0" call-id="2" rc-code="0" op-status="0"
  last-rc-change="1798252270" exec-time="1500"/></lrm_resource></lrm_resources></lrm></node_state>
</status></cib>"#;

fn collected<T>(value: Option<T>) -> Collected<T> {
    Collected { value, duration: Duration::ZERO }
}

/// Returns an observation that has a series of every metric.
fn observation() -> Observation {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("cib.xml");
    std::fs::write(&file, CIB).unwrap();
    let mut all = Observation::gather(&mut Session::new(Source::File(file), Host::new("test")));

    let mut info = LiveInfo::default();
    info.membership.local = 1;
    info.failed_fencings.insert("n1".to_owned(), 700);
    info.membership.nodes.push(NodeStatus {
        id: model::NodeId(1),
        name: "n1".to_owned(),
        votes: 1,
        member: true,
        contact: ContactState::Local,
        unreadable: false,
        silent_ms: None,
        boot: None,
        incarnation: None,
        conf_version: None,
        joins: 1,
        links: vec![LinkStatus { link: LinkId(0), address: "10.0.0.1".to_owned(), up: false }],
    });
    info.membership.device = Some(DeviceStatus {
        host: "q".to_owned(),
        port: 5403,
        connection: DeviceConnection::Connected,
        vote: Some(DeviceVote::Denied),
        ..DeviceStatus::default()
    });
    let status = all.status.value.as_mut().unwrap();
    status.state.live = Some(info);
    let problem = Problem::new(ProblemKind::LinkDown, Severity::Warning, Subject::Cluster, "");
    status.problems = vec![problem.clone(), problem];

    let server = ServerStatus {
        server: "10.0.0.11:80".to_owned(),
        state: ServerState::Drained,
        weight: 5,
        connections: Some(7),
        rates: None,
        since: None,
        why: None,
        is_drained: true,
    };
    let director = DirectorStatus { id: "lb".into(), servers: vec![server], ..Default::default() };
    all.directors = collected(Some(DirectorReport { directors: vec![director] }));
    let disk = |path: &str, timeouts| SbdDevice { path: path.to_owned(), timeouts };
    let disks = vec![disk("/dev/a", Some(Default::default())), disk("/dev/b", None)];
    all.sbd = collected(Some(disks));
    let (ability, time) =
        (Ability::Failover, Some(status::time::Time::from_unix_secs(1_800_000_000)));
    all.proofs =
        vec![ProofStatus { ability, name: "web".into(), state: ProofState::Outdated, time }];
    all
}

#[test]
fn series_have_the_labels_and_values_of_ha_cluster_exporter() {
    let text = render(&observation());
    for line in [
        r#"ha_cluster_pacemaker_nodes{node="n1",type="member",status="dc"} 1"#,
        r#"ha_cluster_pacemaker_node_attributes{node="n1",name="site",value="say \"hi\""} 1"#,
        r#"ha_cluster_pacemaker_fail_count{node="n1",resource="web"} +Inf"#,
        r#"ha_cluster_pacemaker_migration_threshold{node="n1",resource="web"} 1000000"#,
        r#"ha_cluster_pacemaker_location_constraints{constraint="cli-ban",node="n1",resource="many",role="started"} -Inf"#,
        r#"ha_cluster_pacemaker_resources{node="",resource="part",role="stopped",managed="true",status="active",agent="ocf:heartbeat:Dummy",group="g",clone="many"} 0"#,
        r#"ha_cluster_corosync_member_votes{node_id="1",node="n1",local="true"} 1"#,
        "ha_cluster_corosync_ring_errors 1",
        r#"ha_cluster_sbd_devices{device="/dev/b",status="unhealthy"} 1"#,
        r#"ha_cluster_sbd_timeouts{device="/dev/a",type="msgwait"} 10"#,
        r#"systole_problems{kind="link_down",severity="warning"} 2"#,
        r#"systole_quorum_device_connected{device="q:5403"} 1"#,
        r#"systole_quorum_device_voting{device="q:5403"} 0"#,
        "# TYPE systole_fencings_total counter",
        r#"systole_fencings_total{node="n1",result="done"} 0"#,
        r#"systole_fencings_total{node="n1",result="failed"} 700"#,
        r#"systole_operation_duration_seconds{resource="web",action="start"} 1.5"#,
        r#"systole_operation_timeout_seconds{resource="web",action="start"} 40"#,
        r#"systole_proof_timestamp_seconds{ability="failover",name="web"} 1800000000"#,
        r#"systole_proof_current{ability="failover",name="web"} 0"#,
        r#"systole_director_server_weight{director="lb",server="10.0.0.11:80"} 0"#,
    ] {
        assert!(text.lines().any(|own| own == line), "{line} is not in\n{text}");
    }
    assert_eq!(text.matches("ha_cluster_pacemaker_nodes{").count(), 9);
    // The three stopped instances share their five series.
    assert_eq!(text.matches(r#"resource="part",role"#).count(), 5);
    assert!(!text.contains("hush") && !text.contains("db_password"), "{text}");
}

#[test]
fn a_stopped_node_daemon_is_a_failed_collector() {
    let text = render(&Observation {
        version: "1.2".to_owned(),
        status: collected(None),
        directors: collected(None),
        proofs: Vec::new(),
        sbd: collected(Some(Vec::new())),
    });
    assert!(text.contains("ha_cluster_scrape_success{collector=\"pacemaker\"} 0\n"), "{text}");
    assert!(text.contains("systole_build_info{version=\"1.2\"} 1\n"), "{text}");
    assert!(!text.contains("sbd") && !text.contains("quorate"), "{text}");
}

fn metric_names(text: &str) -> BTreeSet<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let is_name = |word: &&str| {
        let rest = word.strip_prefix("ha_cluster_").or_else(|| word.strip_prefix("systole_"));
        rest.is_some_and(|rest| rest != "exporter" && !rest.is_empty())
    };
    words.filter(is_name).collect()
}

#[test]
fn the_rules_and_the_dashboard_use_only_metrics_that_exist() {
    let text = render(&observation());
    let exported = metric_names(&text);
    let dashboard = include_str!("../../../packaging/prometheus/dashboard.json");
    serde_json::from_str::<serde_json::Value>(dashboard).unwrap();
    for file in [include_str!("../../../packaging/prometheus/alerts.yml"), dashboard] {
        let used = metric_names(file);
        assert!(used.len() > 10);
        assert_eq!(used.difference(&exported).collect::<Vec<_>>(), [] as [&&str; 0]);
    }
}

#[test]
fn each_rule_has_a_test() {
    let tests = include_str!("../../../packaging/prometheus/alerts-test.yml");
    let rules = include_str!("../../../packaging/prometheus/alerts.yml").lines();
    for name in rules.filter_map(|line| line.trim().strip_prefix("- alert: ")) {
        assert!(tests.contains(&format!("alertname: {name}\n")), "{name}");
    }
}
