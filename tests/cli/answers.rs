//! Tests messages that users could easily misread. Each must state the facts, the reason and a
//! command that helps.

use crate::home::TestDir;

/// Returns a two-node cluster in which `web` has the fail count `count` on `ser1`.
fn failed(count: &str) -> TestDir {
    failed_after(count, &[])
}

/// Like [`failed`], with further `commands` for the configuration.
fn failed_after(count: &str, commands: &[&str]) -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create web ocf:test:Address ip=10.0.0.1",
        "resource meta web migration-threshold=1",
    ]);
    home.assert_silent(commands);
    let status = format!(
        r#"<status><node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member">
        <transient_attributes id="1"><instance_attributes id="s1">
        <nvpair id="f" name="fail-count-web#monitor_10000" value="{count}"/></instance_attributes></transient_attributes>
        </node_state><node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member" expected="member"/></status>"#
    );
    home.set_cib(&home.document().replace("<status/>", &status));
    home
}

#[test]
fn a_member_of_a_cloned_group_names_the_member_that_failed() {
    let commands = [
        "resource create disk ocf:test:Address ip=10.0.0.2",
        "resource group add pair disk web",
        "resource clone pair",
    ];
    let text = failed_after("2", &commands).pcs("resource explain disk");
    assert!(text.contains("web failed here 2 times, migration-threshold is 1"), "{text}");
    assert!(text.contains("pcs resource cleanup web"), "{text}");
    assert!(!text.contains("cleanup disk") && !text.contains("it failed here"), "{text}");
    let lines: Vec<&str> = text.lines().filter(|line| !line.is_empty()).collect();
    assert!(lines.windows(2).all(|pair| pair[0] != pair[1]), "{text}");
}

#[test]
fn a_lost_node_is_confirmed_by_hand_if_no_device_can_fence_it() {
    let explained = |role: &str| {
        let home = failed_after("0", &["resource clone web"]);
        let device = format!(
            "<resources><primitive id='power' class='stonith' type='fence_test'><meta_attributes \
             id='m'><nvpair id='r' name='target-role' value='{role}'/></meta_attributes></primitive>"
        );
        let lost = r#"uname="ser2" in_ccm="false" crmd="offline" join="down""#;
        let up = r#"uname="ser2" in_ccm="true" crmd="online" join="member""#;
        home.set_cib(&home.document().replace("<resources>", &device).replace(up, lost));
        home.assert_silent(&["property set stonith-enabled=true --force"]);
        home.pcs("resource explain web")
    };
    let (enabled, disabled) = (explained("Started"), explained("Stopped"));
    assert!(enabled.contains("pcs stonith fence ser2"), "{enabled}");
    assert!(disabled.contains("pcs stonith confirm ser2"), "{disabled}");
    assert!(!disabled.contains("pcs stonith fence"), "{disabled}");
}

#[test]
fn fail_counts_are_shown_in_plain_words() {
    let explained = |count: &str| failed(count).pcs("resource explain web");
    let once = explained("1");
    assert!(
        once.contains("it failed here once, migration-threshold is 1 ('pcs resource cleanup'"),
        "{once}"
    );
    assert!(
        once.contains("It failed on ser1 once. It will not return to ser1 until you type: pcs resource cleanup web"),
        "{once}"
    );
    assert!(explained("3").contains("it failed here 3 times"));
    let endless = explained("INFINITY");
    assert!(
        endless.contains("its fail count here is INFINITY, so it may not start here"),
        "{endless}"
    );
    assert!(endless.contains("It failed on ser1. It will not return to ser1"), "{endless}");
    assert!(!endless.contains("times"), "{endless}");
}

#[test]
fn the_blocking_cause_is_shown_first_with_its_remedy() {
    let home = TestDir::new();
    home.assert_silent(&["resource create web ocf:test:Address ip=10.0.0.1"]);
    let states = r#"<status><node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member"/></status>"#;
    home.set_cib(&home.document().replace("<status/>", states));
    home.assert_silent(&["property set stonith-enabled=true --force"]);
    let text = home.pcs("resource explain web");
    let first = "web is stopped: fencing is on (stonith-enabled), and there is no fence device\n  To change that: Create a device with 'pcs stonith create'";
    assert!(text.starts_with(first), "{text}");
    assert!(!text.contains("Nothing is to be done"), "{text}");
}

#[test]
fn verbose_crm_verify_reports_a_reached_migration_threshold() {
    let verified = failed("1").tool("crm_verify -x cib.xml -VV", &[]);
    assert!(
        verified.contains("web cannot run on ser1 due to reaching migration threshold"),
        "{verified}"
    );
}

#[test]
fn a_ban_is_attributed_to_resource_ban_or_move() {
    let home = failed("0");
    home.pcs("resource ban web ser1");
    let text = home.pcs("resource explain web");
    assert!(
        text.contains("(from 'pcs resource ban' or 'move'; 'pcs resource clear' removes it)"),
        "{text}"
    );
}

#[test]
fn a_tie_explanation_names_the_node_that_lost_the_tie() {
    let home = TestDir::new();
    let state = |id: u8| {
        format!(
            r#"<node_state id="{id}" uname="n{id}" in_ccm="true" crmd="online" join="member" expected="member"/>"#
        )
    };
    home.set_cib(&format!(
        r#"<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
        <crm_config><cluster_property_set id="p"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set>
        </crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes><resources>
        <primitive id="a" class="ocf" provider="test" type="Address"/><primitive id="b" class="ocf" provider="test" type="Address"/>
        </resources><constraints/></configuration><status>{}{}{}</status></cib>"#,
        state(1),
        state(2),
        state(3)
    ));
    // `a` is placed on `n1` first, which leaves a tie between `n2` and `n3` for `b`.
    let output = home.pcs("resource explain b");
    assert!(output.contains("n2 and n3 have equal scores; n2 comes first by its name"), "{output}");
}
