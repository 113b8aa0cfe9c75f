//! Tests of the checks of `pcs cluster doctor` on made-up cluster states.

use std::collections::BTreeMap;

use model::WallTime;
use model::quorum_device::{DeviceConnection, DeviceStatus, DeviceVote};
use pcs::cluster::protocol::{DeviceCertificate, HostFacts};
use pcs::cluster::sbd_settings::SbdFacts;
use status::durations::RecurringOperation;
use status::fence_forecast::FenceFacts;
use status::fencings::{DistrustedDevice, FencerInfo, Fencing, Outcome};
use status::live::LiveInfo;
use status::problem::{Problem, ProblemKind, Severity};

use super::examine;
use super::facts::{Facts, HostReport};

pub(super) const GOOD: &str = r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o">
    <nvpair id="o1" name="priority-fencing-delay" value="5s"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="ser1"/><node id="2" uname="ser2"/></nodes><resources>
    <primitive id="power" class="stonith" type="fence_x"><instance_attributes id="p">
    <nvpair id="p1" name="pcmk_host_list" value="ser1 ser2"/>
    <nvpair id="p2" name="pcmk_delay_base" value="ser1:5s"/></instance_attributes></primitive>
    <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><operations>
    <op id="m" name="monitor" interval="10s" timeout="5s" on-fail="stop"/></operations>
    </primitive></resources><constraints/></configuration><status>
    <node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member" expected="member"/>
    </status></cib>"#;

pub(super) fn facts(text: &str) -> Facts {
    let (cib, now, options) = (cib::parse(text).unwrap(), WallTime(0), pengine::Options::default());
    let report = HostReport {
        facts: HostFacts { key_digest: Some("aa".to_owned()), ..HostFacts::default() },
        corosync_conf: Some("totem {\n token: 3000\n key: secret\n}".to_owned()),
        is_enabled: Some(true),
    };
    let tested =
        Fencing { outcome: Outcome::Done, devices: vec!["power".into()], ..Fencing::default() };
    let status = pengine::status::read(&cib, now, &options);
    Facts {
        remote_nodes: status::remote_nodes::read(&cib, &status, None),
        remote_hosts: BTreeMap::new(),
        status,
        placements: pengine::explain::explain(&cib, now, &options).resources,
        info: LiveInfo {
            local_node: "ser1".to_owned(),
            fencings: vec![tested],
            ..LiveInfo::default()
        },
        hosts: ["ser1", "ser2"].map(|name| (name.to_owned(), Ok(report.clone()))).into(),
        is_filtered: false,
        current: Vec::new(),
        token_ms: None,
        device_address: None,
        tie_breaker: corosync_conf::TieBreaker::Lowest,
        operations: Vec::new(),
        fencing: FenceFacts::default(),
        proofs: Vec::new(),
        booth: Vec::new(),
        superblocks: BTreeMap::new(),
        asked_ms: (0, 100),
        cib,
        now,
        options,
    }
}

fn texts(facts: &Facts) -> Vec<String> {
    examine(facts).iter().map(Problem::to_string).collect()
}

fn kinds(facts: &Facts) -> Vec<ProblemKind> {
    examine(facts).iter().map(|problem| problem.kind).collect()
}

fn with_host(change: impl FnOnce(&mut HostReport)) -> Facts {
    let mut facts = facts(GOOD);
    change(facts.hosts.get_mut("ser2").unwrap().as_mut().unwrap());
    facts
}

#[test]
fn a_good_cluster_has_no_finding() {
    assert_eq!(texts(&facts(GOOD)), [""; 0]);
}

#[test]
fn each_fault_of_the_configuration_has_its_kind() {
    use ProblemKind::*;
    let delay = r#"name="priority-fencing-delay" value="5s""#;
    let property = |name: &str, value: &str| {
        format!(r#"{delay}/><nvpair id="x" name="{name}" value="{value}""#)
    };
    let ban = |id: &str| {
        format!(
            r#"<constraints><rsc_location id="l" rsc="{id}" node="ser2" score="-INFINITY"/></constraints>"#
        )
    };
    let meta = |name: &str, value: &str, before: &str| {
        format!(
            r#"<meta_attributes id="t"><nvpair id="t1" name="{name}" value="{value}"/></meta_attributes>{before}"#
        )
    };
    let (parameters, operations) = (r#"<instance_attributes id="p">"#, "<operations>");
    let standby = r#"uname="ser2"><instance_attributes id="s"><nvpair id="s1" name="standby" value="on"/></instance_attributes></node></nodes>"#;
    for (old, new, expected) in [
        (delay, property("stonith-enabled", "false"), &[FencingDisabled][..]),
        (delay, property("maintenance-mode", "true"), &[MaintenanceMode]),
        (delay, property("no-quorum-policy", "ignore"), &[UnsafeQuorumPolicy]),
        ("ser1:5s", "0".to_owned(), &[FenceRace]),
        (
            "<constraints/>",
            r#"<constraints><rsc_ticket id="k" rsc="web" ticket="site"/></constraints>"#.to_owned(),
            &[],
        ),
        ("ser1 ser2", "ser1".to_owned(), &[NodeUnfenceable]),
        ("<constraints/>", ban("power"), &[NodeUnfenceable]),
        ("<constraints/>", ban("web"), &[ResourceConfined]),
        (
            parameters,
            meta("target-role", "Stopped", parameters),
            &[NodeUnfenceable, NodeUnfenceable, FenceDeviceDisabled],
        ),
        (operations, meta("target-role", "Stopped", operations), &[]),
        (r#"on-fail="stop""#, r#"enabled="false""#.to_owned(), &[ResourceUnmonitored]),
        (r#"uname="ser2"/></nodes>"#, standby.to_owned(), &[NodeInStandby]),
    ] {
        assert!(GOOD.contains(old), "{old}");
        assert_eq!(kinds(&facts(&GOOD.replace(old, &new))), expected, "{new}");
    }
}

#[test]
fn a_finding_names_its_consequence() {
    let property = |pair: &str| facts(&GOOD.replace(r#"priority-fencing-delay" value="5s"#, pair));
    let edited = |old, new| facts(&GOOD.replace(old, new));
    let standby = r#"uname="ser2"><instance_attributes id="s">
        <nvpair id="s1" name="standby" value="on"/></instance_attributes></node></nodes>"#;
    let disabled = r#"<meta_attributes id="t"><nvpair id="t1" name="target-role" value="Stopped"/>
        </meta_attributes><instance_attributes id="p">"#;
    let mut manual = facts(GOOD);
    manual.hosts.values_mut().flatten().for_each(|host| host.is_enabled = Some(false));
    for (facts, expected) in [
        (property(r#"stonith-enabled" value="false"#), "fencing is off"),
        (property(r#"maintenance-mode" value="true"#), "maintenance mode is on"),
        (property(r#"no-quorum-policy" value="ignore"#), "ignore lets both partitions"),
        (edited("ser1:5s", "0"), "both may be switched off. Let ser1 win"),
        (edited("ser1:5s", "5s"), "both fencings have a delay of 5s"),
        (edited("ser1 ser2", "ser1"), "no device can fence ser2"),
        (edited(r#"<instance_attributes id="p">"#, disabled), "fence device power is disabled"),
        (edited(r#"on-fail="stop""#, r#"enabled="false""#), "web is not monitored"),
        (edited(r#"uname="ser2"/></nodes>"#, standby), "so no node can take over from ser1"),
        (manual, "no node starts the cluster at boot"),
    ] {
        let texts = texts(&facts);
        assert!(texts.iter().any(|text| text.contains(expected)), "{expected}: {texts:#?}");
    }
}

#[test]
fn the_state_of_the_fencer_counts() {
    let mut unlisted = facts(&GOOD.replace("ser1 ser2", "ser1"));
    unlisted.fencing.fencer =
        Some(FencerInfo { self_fencing: vec!["ser2".into()], ..FencerInfo::default() });
    assert_eq!(texts(&unlisted), [""; 0], "the watchdog fences ser2");
    let mut distrusting = facts(GOOD);
    let device =
        DistrustedDevice { device: "power".into(), node: "ser2".into(), reason: "wrong".into() };
    distrusting.fencing.fencer =
        Some(FencerInfo { distrusted: vec![device], ..FencerInfo::default() });
    assert_eq!(kinds(&distrusting), [ProblemKind::NodeUnfenceable]);
    let mut lacking = facts(GOOD);
    lacking.fencing.missing_agents.insert(("ser2".into(), "fence_x".into()));
    assert!(texts(&lacking)[0].starts_with("ser1 cannot be fenced"));
}

#[test]
fn a_device_that_was_not_asked_is_only_a_notice() {
    let problems = examine(&facts(&GOOD.replace("pcmk_host_list", "ip")));
    let found: Vec<_> = problems.iter().map(|one| (one.kind, one.severity)).collect();
    assert_eq!(found, [(ProblemKind::FencingUnverified, Severity::Notice); 2]);
}

#[test]
fn each_fault_of_a_host_is_named() {
    let found = texts(&with_host(|host| {
        host.facts = HostFacts {
            time_ms: -10_000,
            free_percent: BTreeMap::from([("/var/log".to_owned(), 1)]),
            missing_agents: vec!["ocf:heartbeat:pgsql".to_owned()],
            sbd: Some(SbdFacts {
                nowayout_watchdog: Some("/dev/w".into()),
                ignored: vec!["-Z".into()],
                has_disks: false,
            }),
            key_digest: Some(String::new()),
            ..HostFacts::default()
        };
    }));
    for expected in [
        "clock of ser2 is 10 s off",
        "1 % of /var/log on ser2",
        "ocf:heartbeat:pgsql",
        "either node also resets",
        "/dev/w on ser2",
        "have no effect: -Z",
        "on the disk of ser2 is missing",
    ] {
        assert!(found.iter().any(|text| text.contains(expected)), "{expected}: {found:?}");
    }
}

#[test]
fn a_daemon_outside_the_selinux_domain_of_the_cluster_is_named() {
    let with = |domain: &str| {
        texts(&with_host(|host| {
            host.facts.selinux_domains.insert("executor".to_owned(), domain.to_owned());
        }))
    };
    assert_eq!(with("cluster_t"), [""; 0]);
    assert_eq!(with("initrc_t"), [""; 0]);
    let found = with("unconfined_service_t").concat();
    let expected = "the executor of ser2 runs in the SELinux domain unconfined_service_t";
    assert!(found.contains(expected), "{found}");
}

#[test]
fn corosync_conf_is_compared_by_its_settings_and_hides_a_key() {
    let with = |text: &str| texts(&with_host(|host| host.corosync_conf = Some(text.to_owned())));
    assert_eq!(with("# note\ntotem {\nkey: secret\n\ttoken:   3000\n}\n"), [""; 0]);
    let token = with("totem {\nkey: secret\ntoken: 1\n}").concat();
    assert!(
        token.contains("ser2 has 'totem.token: 1' where ser1 has 'totem.token: 3000'"),
        "{token}"
    );
    let newer = with("totem {\nkey: secret\ntoken: 3000\nconfig_version: 2\n}").concat();
    assert!(newer.contains("on the disk of ser1 differs"), "{newer}");
    let key = with("totem {\nkey: other\ntoken: 3000\n}").concat();
    assert!(
        key.contains("totem.key") && !key.contains("secret") && !key.contains("other"),
        "{key}"
    );
}

#[test]
fn a_longer_timeout_keeps_the_other_settings_of_the_operation() {
    let with = |longest_ms| {
        let (resource, action) = ("web".to_owned(), "monitor".to_owned());
        let monitor = RecurringOperation {
            resource,
            action,
            interval_ms: 10_000,
            longest_ms,
            ..Default::default()
        };
        texts(&with_host(|host| host.facts.slow_operations = vec![monitor]))
    };
    assert_eq!(with(3_000), [""; 0]);
    let expected = "a monitor of web took 4000 ms, and its timeout is 5000 ms. Raise the timeout: \
                    pcs resource update web op monitor interval=10s on-fail=stop timeout=13s";
    assert_eq!(with(4_000), [expected]);
}

#[test]
fn a_resource_that_is_ordered_after_a_confined_one_is_lost_with_it() {
    let rest = r#"<primitive id="first" class="ocf" provider="heartbeat" type="Dummy"/></resources>
        <constraints><rsc_location id="l" rsc="first" node="ser2" score="-INFINITY"/>
        <rsc_order id="o1" first="first" then="web"/></constraints>"#;
    let started = r#"expected="member"><lrm id="1"><lrm_resources>
        <lrm_resource id="first" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="first_last_0"
        operation="start" call-id="2" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:u"
        transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>"#;
    let text = GOOD.replace("</resources><constraints/>", rest);
    let found = texts(&facts(&text.replacen(r#"expected="member"/>"#, started, 1)));
    let expected = "if ser1 is lost, web cannot run: the start of first, which must come first";
    assert!(found.iter().any(|text| text.contains(expected)), "{found:?}");
}

#[test]
fn the_timeout_of_a_second_monitor_is_set_by_its_id() {
    let second = r#"<op id="deep" name="monitor" interval="60s" timeout="3s"/></operations>"#;
    let with = |interval_ms| {
        let mut facts = facts(&GOOD.replace("</operations>", second));
        let (resource, action) = ("web".to_owned(), "monitor".to_owned());
        let monitor = RecurringOperation {
            resource,
            action,
            interval_ms,
            longest_ms: 19_000,
            ..Default::default()
        };
        facts.hosts.get_mut("ser2").unwrap().as_mut().unwrap().facts.slow_operations =
            vec![monitor];
        examine(&facts).into_iter().flat_map(|one| one.remedy.unwrap().command).collect::<Vec<_>>()
    };
    assert_eq!(
        with(60_000),
        ["cibadmin", "--modify", "--xml-text", r#"<op id="deep" timeout="58s"/>"#]
    );
    assert_eq!(with(10_000)[..3], ["pcs", "resource", "update"]);
    assert_eq!(with(30_000), [""; 0], "the monitor is no longer configured");
}

/// Adds a fence device with the given parameters to the CIB in `text`.
fn with_device(text: &str, id: &str, parameters: &[(&str, &str)]) -> String {
    let pair = |(name, value): &(&str, &str)| {
        format!(r#"<nvpair id="{id}-{name}" name="{name}" value="{value}"/>"#)
    };
    let pairs: Vec<String> = parameters.iter().map(pair).collect();
    let device = format!(
        r#"<primitive id="{id}" class="stonith" type="fence_x"><instance_attributes id="{id}-i">{}</instance_attributes></primitive></resources>"#,
        pairs.concat()
    );
    text.replace("</resources>", &device)
}

#[test]
fn an_untested_device_is_a_warning_only_as_a_first_choice() {
    let severities = |first: &str, second: &str| {
        let levels = format!(
            r#"<constraints/><fencing-topology><fencing-level id="l1" target="ser2" index="1" devices="{first}"/>
            <fencing-level id="l2" target="ser2" index="2" devices="{second}"/></fencing-topology>"#
        );
        let text = with_device(GOOD, "spare", &[("pcmk_host_list", "ser2")]);
        let problems = examine(&facts(&text.replace("<constraints/>", &levels)));
        problems.iter().map(|one| (one.kind, one.severity)).collect::<Vec<_>>()
    };
    assert_eq!(
        severities("power", "spare"),
        [(ProblemKind::FenceDeviceUntested, Severity::Notice)]
    );
    assert_eq!(
        severities("spare", "power"),
        [(ProblemKind::FenceDeviceUntested, Severity::Warning)]
    );
}

#[test]
fn a_fence_race_is_judged_by_the_delay_of_each_target() {
    let remedy = |text: &str| {
        let race = examine(&facts(text)).into_iter().find(|one| one.kind == ProblemKind::FenceRace);
        race.map(|race| race.remedy.unwrap().command[4..].join(" "))
    };
    let limited =
        |base: &str| format!(r#"{base}"/><nvpair id="p3" name="pcmk_delay_max" value="5s"#);
    for (delay, expected) in [
        ("5s".to_owned(), Some("pcmk_delay_base=ser1:10s")),
        ("ser1:5s;ser2:5s".to_owned(), Some("pcmk_delay_base=ser1:10s")),
        ("ser1:5s;ser2:9s".to_owned(), None),
        (limited("0"), None),
        (limited("ser1:5s;ser2:9s"), Some("pcmk_delay_base=ser1:10s pcmk_delay_max=")),
        (
            r#"0"/><nvpair id="p3" name="delay" value="10"#.to_owned(),
            Some("pcmk_delay_base=ser1:5s"),
        ),
    ] {
        assert_eq!(remedy(&GOOD.replace("ser1:5s", &delay)).as_deref(), expected, "{delay}");
    }
    let undelayed = GOOD.replace("ser1:5s", "0");
    let own = [("pcmk_host_list", "ser2"), ("delay", "10")];
    assert_eq!(remedy(&with_device(&undelayed.replace("ser1 ser2", "ser1"), "other", &own)), None);

    let started = r#"expected="member"><lrm id="1"><lrm_resources>
        <lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="web_last_0"
        operation="start" call-id="2" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:u"
        transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>"#;
    let running = undelayed.replacen(r#"expected="member"/>"#, started, 1);
    assert!(remedy(&running).is_some(), "priority-fencing-delay needs a priority");
    let priority = r#"<meta_attributes id="t"><nvpair id="t1" name="priority" value="1"/></meta_attributes><operations>"#;
    assert_eq!(remedy(&running.replace("<operations>", priority)), None);
}

/// Returns a cluster that runs booth with `tickets`, and in which `web` needs the ticket `T`.
fn with_booth(policy: &str, tickets: &str) -> Facts {
    let constraint = format!(
        r#"<primitive id="b" class="ocf" provider="pacemaker" type="booth-site"><operations>
        <op id="bm" name="monitor" interval="10s"/></operations></primitive></resources>
        <constraints><rsc_ticket id="k" rsc="web" ticket="T" loss-policy="{policy}"/></constraints>"#
    );
    let mut facts = facts(&GOOD.replace("</resources><constraints/>", &constraint));
    let config = pcs::booth::Config::parse(&format!("authfile = /k\n{tickets}")).ok();
    facts.booth =
        vec![super::facts::BoothInstance { name: "booth".into(), config, problems: vec![] }];
    facts
}

#[test]
fn a_ticket_must_exist_in_booth_and_leave_time_for_the_stops() {
    let found = |policy, tickets| texts(&with_booth(policy, tickets)).join("\n");
    assert_eq!(found("stop", "ticket = T\nacquire-after = 25"), "");
    assert_eq!(found("stop", "ticket = T\nmode = manual"), "");
    for (policy, tickets, expected) in [
        (
            "stop",
            "ticket = T\nacquire-after = 24",
            "may need 25s to stop (a grace period of 5s, then web 20s), but another site \
             waits only 24s",
        ),
        ("stop", "ticket = T", "set 'acquire-after = 25'"),
        ("fence", "ticket = T\nacquire-after = 20", "may need 1m to stop (stonith-timeout)"),
        ("freeze", "ticket = T\nacquire-after = 20", "k has loss-policy=freeze"),
        ("stop", "ticket = U", "need ticket T, which booth does not have"),
    ] {
        assert!(found(policy, tickets).contains(expected), "{}", found(policy, tickets));
    }
}

#[test]
fn a_ticket_of_a_pair_must_outlast_a_fencing() {
    for (seconds, is_short) in [(59, false), (60, true)] {
        let mut facts = with_booth("stop", "ticket = T\nacquire-after = 25\nexpire = 120");
        let fencing = &mut facts.info.fencings[0];
        "ser2".clone_into(&mut fencing.target);
        (fencing.began, fencing.ended) = (100, Some(100 + seconds));
        let text = texts(&facts).join("\n");
        assert_eq!(text.contains("a renewal can wait only 60s"), is_short, "{text}");
    }
}

#[test]
fn the_files_of_booth_must_be_equal_and_private_on_all_nodes() {
    use pcs::cluster::protocol::BoothFacts;
    let good = BoothFacts { key_digest: Some("k".to_owned()), ..BoothFacts::default() };
    let found = |second: Option<BoothFacts>| {
        let mut facts = with_booth("stop", "ticket = T\nmode = manual");
        for (report, files) in facts.hosts.values_mut().zip([Some(good.clone()), second]) {
            let files = files.map(|files| ("booth".to_owned(), files));
            report.as_mut().unwrap().facts.booth = Some(files.into_iter().collect());
        }
        texts(&facts).join("\n")
    };
    assert_eq!(found(Some(good.clone())), "");
    for (second, expected) in [
        (None, "booth.conf is missing on ser2"),
        (
            Some(BoothFacts { config_digest: "x".into(), ..good.clone() }),
            "booth.conf on ser2 differs",
        ),
        (Some(BoothFacts { key_digest: None, ..good.clone() }), "key is missing on ser2"),
        (Some(BoothFacts { key_digest: Some("x".into()), ..good.clone() }), "key on ser2 differs"),
        (Some(BoothFacts { is_key_exposed: true, ..good.clone() }), "key on ser2 is open"),
    ] {
        let text = found(second);
        assert!(text.contains(expected) && text.ends_with("(on ser1): pcs booth sync"), "{text}");
    }
}

/// Returns the facts of a pair whose quorum device is connected with TLS and votes.
fn with_quorum_device(change: impl FnOnce(&mut DeviceStatus)) -> Facts {
    let mut facts = facts(GOOD);
    for id in [1, 2] {
        let link = |number| serde_json::json!({"link": number, "address": format!("10.0.{number}.{id}"), "up": true});
        let node = serde_json::json!({"id": id, "name": format!("ser{id}"), "votes": 1,
            "member": true, "contact": "Mutual", "joins": 1, "links": [link(0), link(1)]});
        facts.info.membership.nodes.push(serde_json::from_value(node).unwrap());
    }
    let mut device = DeviceStatus {
        host: "q".to_owned(),
        connection: DeviceConnection::Connected,
        tls_active: true,
        vote: Some(DeviceVote::Granted),
        ..DeviceStatus::default()
    };
    change(&mut device);
    "shop".clone_into(&mut facts.info.cluster_name);
    facts.info.membership.device = Some(device);
    facts
}

#[test]
fn a_quorum_device_must_vote_use_tls_and_run_outside_the_cluster() {
    use ProblemKind::{EvenVotes, QuorumDeviceError, QuorumDeviceSetting};
    let mut facts = with_quorum_device(|_| {});
    assert_eq!(kinds(&facts), []);
    facts.info.membership.device = None;
    assert_eq!(kinds(&facts), [EvenVotes]);
    assert_eq!(
        kinds(&with_quorum_device(|one| one.vote = Some(DeviceVote::Denied))),
        [QuorumDeviceError]
    );
    assert_eq!(kinds(&with_quorum_device(|one| one.tls_active = false)), [QuorumDeviceSetting]);
    assert_eq!(kinds(&with_quorum_device(|one| one.outdated = true)), [QuorumDeviceSetting]);
    let on_node = texts(&with_quorum_device(|one| one.host = "10.0.1.2".to_owned()));
    assert!(on_node[0].contains("runs on the node ser2"), "{on_node:?}");
}

#[test]
fn a_certificate_for_the_quorum_device_must_fit_the_cluster_and_last() {
    let found = |cluster_name: &str, days: i64| {
        let mut facts = with_quorum_device(|_| {});
        let (cluster_name, expires) =
            (cluster_name.to_owned(), Some(WallTime::from_secs(days * 86_400)));
        let host = facts.hosts.get_mut("ser2").unwrap().as_mut().unwrap();
        host.facts.device_certificate = Some(DeviceCertificate::Present { cluster_name, expires });
        texts(&facts).concat()
    };
    assert_eq!(found("Shop", 365), "");
    assert!(found("shop", 30).contains("certificate of ser2 for the quorum device expires on"));
    assert!(found("shop", -1).contains("expired on"));
    assert!(found("other", 365).contains("is for the cluster 'other'"));
}

#[test]
fn a_doubt_about_a_fencing_names_its_reason() {
    use stonithd::probe::Finding;
    let probed = |finding| {
        let mut facts = facts(GOOD);
        facts.fencing.local_node = "ser1".to_owned();
        facts.fencing.probes.insert(("power".to_owned(), "ser2".to_owned()), finding);
        facts
    };
    let mut failed = facts(GOOD);
    let (target, reason) = ("ser2".to_owned(), "no login".to_owned());
    failed.fencing.history =
        vec![Fencing { target, reason, outcome: Outcome::Failed, ..Fencing::default() }];
    let mut untested = facts(GOOD);
    untested.info.fencings.clear();
    for (facts, expected) in [
        (probed(Finding::Unlisted { plug: "7".to_owned() }), "power has no target named '7'"),
        (failed, "ser2 may fail, because its last attempt failed (no login)"),
        (untested, "the fence device power has not fenced any node recently"),
    ] {
        let texts = texts(&facts);
        assert!(texts.iter().any(|text| text.contains(expected)), "{expected}: {texts:#?}");
    }
}

#[test]
fn a_finding_about_hosts_or_votes_names_its_cause() {
    let other_key = with_host(|host| host.facts.key_digest = Some("bb".to_owned()));
    let mut unchecked = facts(GOOD);
    unchecked.hosts.values_mut().for_each(|host| *host = Err(super::facts::Unchecked::NotRoot));
    let mut pair = with_quorum_device(|_| {});
    pair.info.membership.device = None;
    pair.info.membership.quorum.two_node = true;
    let mut odd = with_quorum_device(|_| {});
    odd.info.membership.nodes.pop();
    for (facts, expected) in [
        (other_key, "differs from that on"),
        (with_host(|host| host.facts.is_changing_key = true), "old key is still accepted on ser2"),
        (unchecked, "the hosts were not checked, because only root can query them"),
        (pair, "both have quorum, and only fencing decides"),
        (odd, "a quorum device with ffsplit has no effect"),
        (with_quorum_device(|one| one.tls_active = false), "has no TLS"),
    ] {
        let texts = texts(&facts);
        assert!(texts.iter().any(|text| text.contains(expected)), "{expected}: {texts:#?}");
    }
}
