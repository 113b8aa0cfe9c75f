//! Tests with real fence agent processes, including a node daemon restart and devices that cannot
//! list their targets.

use std::time::Duration;

use crate::problems::{DOCTOR, Kind};
use crate::scenario::{Scenario, scenario};
use crate::web_access::User;
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("an_agent_that_outlives_its_node_daemon_fences_once", || {
        World::with_fencing(3, outlives_daemon)
    }),
    scenario("doctor_and_fencer_agree_on_which_nodes_a_device_can_fence", || {
        World::with_fencing(3, coverage)
    }),
    scenario("a_failing_device_is_tried_again_and_its_messages_show_no_secret", || {
        World::with_fencing(2, failing_device)
    }),
    scenario("the_form_of_a_fence_device_requires_the_node_of_a_management_board", || {
        World::with_fencing(2, board_form)
    }),
];

/// A wrapper around the test fence agent `fence_lab`. Its `list` action prints
/// `/usr/sbin/fence_cloud.list`, or fails if that file is missing.
const CLOUD_AGENT: &str = r#"#!/bin/sh
[ $# = 0 ] || exec /usr/sbin/fence_lab "$@"
input=$(cat)
case "$input" in *action=list*) exec cat /usr/sbin/fence_cloud.list;; esac
echo "$input" | /usr/sbin/fence_lab
"#;

/// A fence agent that ignores its arguments, always fails and prints its `pin` parameter. Only the
/// metadata marks `pin` as secret.
const LEAKING_AGENT: &str = r#"#!/bin/sh
input=$(cat)
case "$input" in
*metadata*) echo '<resource-agent name="fence_talk"><parameters><parameter name="plug"/>
    <parameter name="pin" private="1"/></parameters><actions><action name="reboot"/><action name="monitor"/>
    </actions></resource-agent>'; exit;;
*action=monitor*) echo >>/run/monitors;;
esac
echo "Failed: wrong number $(echo "$input" | sed -n 's/^pin=//p')" >&2
exit 1
"#;

/// An agent that only prints its metadata. The parameter `port_as_ip` marks it as the agent of a
/// management board.
const BOARD_AGENT: &str = r#"#!/bin/sh
echo '<resource-agent name="fence_board"><parameters><parameter name="ip"/>
    <parameter name="port_as_ip"/></parameters><actions><action name="reboot"/></actions>
    </resource-agent>'
"#;

fn outlives_daemon(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs constraint location power prefers ser1")?;
    world.run_ok(0, "pcs resource create one ocf:test:journal --disabled")?;
    world.run_ok(0, "pcs constraint location one prefers ser3 && pcs resource enable one")?;
    world.wait_started_on(0, "power", 0)?;
    world.wait_started_on(0, "one", 2)?;
    world.until_idle(0)?;
    world.power.slow_down(Duration::from_secs(5))?;
    world.crash(2)?;
    world.until_output(0, "ls /run/systole/fence-runs", &[".call"])?;
    world.host(0).kill("systole node")?;
    world.wait_moved(1, "one", 2)?;
    world.until_absent(0, "ls /run/systole/fence-runs", ".call")?;
    let count = || -> usize {
        (0..2).map(|host| world.log(host).matches("'reboot' is done").count()).sum()
    };
    world.wait("the end of the agent to be logged", || Ok(count() > 0))?;
    let runs = count();
    let log = world.log(0);
    ensure(runs == 1 && log.contains("was started before this node daemon"), || {
        format!("{runs} runs:\n{log}")
    })?;
    world.check_never_active_twice()
}

fn coverage(world: &mut World) -> TestResult {
    let file = "/usr/sbin/fence_cloud";
    world.install(0, file, CLOUD_AGENT)?;
    world.run_ok(0, &format!("printf '4710,ser1\\n4711,ser2\\n' >{file}.list"))?;
    world.run_ok(0, "pcs stonith create cloud fence_cloud && pcs stonith delete power")?;
    world.until_output(0, "stonith_admin --list ser2", &["cloud"])?;
    world.until_absent(0, "stonith_admin --list ser3", "power")?;
    world.expect_reported(0, DOCTOR, Kind::NodeUnfenceable, &["ser3"])?;
    world.expect_unreported(0, DOCTOR, Kind::NodeUnfenceable, &["ser2"])?;
    world.expect_failure(0, "pcs stonith fence ser3", &["no device can fence ser3"])?;
    // Make `list` fail, so that the fencer falls back to querying the status of each target.
    world.run_ok(0, &format!("rm {file}.list && pcs stonith update cloud pcmk_list_retries=1"))?;
    world.expect_unreported(0, DOCTOR, Kind::NodeUnfenceable, &[])?;
    world.expect_output(0, "pcs stonith fence ser3", &["fenced"]).map(drop)
}

fn failing_device(world: &mut World) -> TestResult {
    crate::doctor::fence_race(world)?;
    world.install(0, "/usr/sbin/fence_talk", LEAKING_AGENT)?;
    let options = "pin=seven-four-one pcmk_host_list=ser2 pcmk_monitor_retries=3";
    world.run_ok(0, &format!("pcs stonith create talk fence_talk {options} --disabled"))?;
    world.run_ok(0, "pcs constraint location talk prefers ser1 && pcs stonith enable talk")?;
    world.until_output(0, "pcs status", &["wrong number ******"])?;
    world.expect_output(0, "echo tried $(wc -l </run/monitors) times", &["tried 3 times"])?;
    world.run_ok(0, "pcs stonith delete power")?;
    world.expect_failure(0, "pcs stonith fence ser2", &["wrong number ******"]).map(drop)
}

fn board_form(world: &mut World) -> TestResult {
    world.install(0, "/usr/sbin/fence_board", BOARD_AGENT)?;
    let user = User::log_in_on(world, 0, "hacluster")?;
    for (agent, is_board) in [("fence_board", true), ("fence_lab", false)] {
        let form = user.get(&format!("/forms/create?agent=stonith:{agent}"))?.body;
        // Take the rest of the input element, its suggestions and its help.
        let (_, rest) = form.split_once("name=\"p.pcmk_host_list\"").unwrap_or_default();
        let (field, _) = rest.split_once("</div>").unwrap_or_default();
        let is_right = field.contains(" required") == is_board
            && field.contains("The one node that") == is_board
            && ["ser1", "ser2"].iter().all(|node| field.contains(&format!("value=\"{node}\"")));
        ensure(is_right, || format!("the host list of {agent} is wrong:\n{form}"))?;
    }
    Ok(())
}
