//! Tests that secrets are masked and that ACLs apply to events, files and pcsd.

use crate::needs::{BZIP2, PYTHON};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("secrets_are_masked_and_access_lists_hold", || {
        World::with_fencing(2, secrets_and_access_lists)
    })
    .needs(&[BZIP2, PYTHON])];

/// An agent that prints its private parameter `pin` when it fails.
const AGENT: &str = r#"#!/bin/sh
state=/run/vault-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="vault"><parameters><parameter name="pin" private="1"/><parameter name="url"/>
<parameter name="note"/><parameter name="api_token"/></parameters><actions/></resource-agent>' ;;
start) [ ! -e /run/refuse ] || { echo "tried $OCF_RESKEY_pin"; echo "ocf-exit-reason:$OCF_RESKEY_pin refused"; exit 1; } >&2
    touch $state ;;
stop) rm -f $state ;;
monitor) [ -e $state ] || exit 7 ;;
esac"#;

/// A script that sends a request to the local pcsd and prints the response.
const CLIENT: &str = r#"import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect("/run/pcsd.socket")
s.sendall(("GET /remote/%s HTTP/1.1\r\nConnection: close\r\n\r\n" % sys.argv[1]).encode())
print(s.makefile(encoding="utf-8").read().encode("ascii", "replace").decode())"#;

/// A word that every secret in this test contains.
const SECRET: &str = "hush";

const READ_FILES: &str =
    "sh -c 'cat /var/log/pacemaker/pacemaker.log /var/lib/pacemaker/pengine/* >/dev/null'";

fn lacks(world: &World, number: usize, line: &str, needles: &[&str]) -> TestResult {
    let text = world.run(number, line)?.combined();
    let found = text.lines().find(|line| needles.iter().any(|needle| line.contains(needle)));
    ensure(found.is_none(), || format!("`{line}` shows: {}", found.unwrap_or_default()))
}

fn secrets_and_access_lists(world: &mut World) -> TestResult {
    for number in 0..world.count() {
        let directory = "/usr/lib/ocf/resource.d/test";
        world.run_ok(
            number,
            &format!(
                "mount -t tmpfs tmpfs {directory} && cat >{directory}/vault <<'END'\n{AGENT}\nEND\n\
                 chmod 755 {directory}/vault && useradd -M -G haclient anna && useradd -M -G haclient bob && \
                 cat >/run/ask.py <<'END'\n{CLIENT}\nEND\n"
            ),
        )?;
    }
    world.run_ok(
        0,
        "pcs resource create vault ocf:test:vault pin=hush-1 api_token=hush-2 note=first",
    )?;
    world.run_ok(0, "pcs resource create payroll ocf:test:vault")?;
    world.wait_started(0, "vault")?;
    world.wait_started(0, "payroll")?;
    let dc = world.dc(0)?;
    access_lists(world, dc, 1 - dc)?;
    masking(world, dc)
}

fn access_lists(world: &World, dc: usize, other: usize) -> TestResult {
    world.run_ok(dc, &format!("systole as-user bob {READ_FILES}"))?;
    world.run_ok(
        dc,
        "pcs acl role create limited read xpath /cib deny xpath //instance_attributes deny id payroll && \
         pcs acl user create anna limited && pcs acl enable",
    )?;
    world.catch_up(other, dc)?;
    for file in ["/var/log/pacemaker/pacemaker.log", "/var/lib/pacemaker/pengine"] {
        world.until_output(
            dc,
            &format!("systole as-user bob head -c1 {file}"),
            &["Permission denied"],
        )?;
    }

    // Repeat a change until it appears in the event stream, which proves that the stream is open.
    world.run_ok(other, "systole as-user anna /proc/self/exe events --json >/run/events 2>&1 &")?;
    let change = "pcs resource meta vault round=$(date +%N); cat /run/events";
    world.until_output(other, change, &["root changed the configuration", "vault: round="])?;
    world.run_ok(dc, "pcs resource update vault note=second && pcs resource disable payroll")?;
    world.run_ok(dc, "pcs resource meta vault last=1")?;
    world.until_output(other, "cat /run/events", &["vault: last=1", "start of vault"])?;
    lacks(world, other, "cat /run/events", &["second", "payroll", SECRET])?;

    let ask =
        |user: &str, request: &str| format!("systole as-user {user} python3 /run/ask.py {request}");
    world.expect_output(other, &ask("anna", "cluster_status_plaintext"), &["200 OK", "vault"])?;
    lacks(world, other, &ask("anna", "cluster_status_plaintext"), &["payroll"])?;
    let whole = ["payroll", "Daemon Status:", "pcsd: active/"];
    world.expect_output(other, &ask("root", "cluster_status_plaintext"), &whole)?;
    let reset = "remove_stonith_watchdog_timeout";
    world.run_ok(other, "pcs property set stonith-watchdog-timeout=0")?;
    world.expect_output(other, &ask("anna", reset), &["400 Bad Request", "`anna`"])?;
    world.expect_output(other, &ask("root", reset), &["200 OK"])?;
    lacks(world, other, "pcs property config", &["stonith-watchdog-timeout"])?;
    world.expect_output(
        other,
        &ask("bob", "cluster_status_plaintext"),
        &["400 Bad Request", "`bob`"],
    )?;
    world.expect_output(other, &ask("anna", "repetitions?resource=vault"), &["200 OK"])?;
    for request in ["open_disks", "run_hook", "reboot"] {
        let refusal = ["403", "not permitted by the access lists"];
        world.expect_output(other, &ask("anna", request), &refusal)?;
    }
    world.expect_failure(
        other,
        "systole as-user anna /proc/self/exe pcs cluster stop --all",
        &["as root"],
    )?;
    let remove = format!("'remove_nodes_from_cib?data_json=%5B%22{}%22%5D'", world.name(dc));
    world.expect_output(other, &ask("anna", &remove), &["400 Bad Request", "`anna`"])?;

    let describe = "cibadmin --user anna -M -X '<primitive id=\"vault\" description=\"x\"/>'";
    world.expect_failure(other, describe, &["Permission denied", "`anna`"])?;

    world.run_ok(dc, "pcs acl user delete anna")?;
    world.until_output(other, "cat /run/events", &["do not let user `anna`"])?;
    world.run_ok(dc, "pcs acl disable")?;
    let read = format!("systole as-user bob {READ_FILES}");
    world.until(dc, &read, "files that the group can read", |output| output.code == 0)
}

fn masking(world: &World, dc: usize) -> TestResult {
    world.run_ok(
        dc,
        "pcs resource update vault pin=hush-3 api_token=hush-4 url=db://user:hush-5@db note=third",
    )?;
    world.run_ok(dc, "pcs alert create id=chat path=/bin/true")?;
    world.run_ok(dc, "pcs alert recipient add chat id=room value=https://localhost/hush-6")?;
    world.run_ok(dc, "pcs alert recipient update room value=https://localhost/hush-7")?;
    world.run_ok(
        dc,
        "pcs stonith update $(pcs stonith status | awk '{ print $2; exit }') pcmk_delay_max=1",
    )?;
    world.until_output(
        dc,
        "pcs status history --full",
        &["note=third", "db://user:******@db", "pcmk_delay_max=1"],
    )?;
    let home = world.wait_started(dc, "vault")?;
    world.run_ok(home, "touch /run/refuse && pcs resource update vault note=fourth")?;
    world.until_output(dc, "pcs status", &["****** refused"])?;
    world.until_output(home, "cat /var/log/pacemaker/pacemaker.log", &["tried ******"])?;
    world.expect_output(
        dc,
        "pcs cluster report /run/report && tar -tjf /run/report.tar.bz2",
        &["pengine/"],
    )?;
    for line in [
        "pcs status history --full --output-format=json",
        "pcs config checkpoint --full",
        "pcs resource explain vault",
        "cat /var/log/pacemaker/pacemaker.log /var/lib/pacemaker/events/*",
        "tar -xjOf /run/report.tar.bz2",
    ] {
        world.expect_output(dc, line, &["******"])?;
        lacks(world, dc, line, &[SECRET])?;
    }
    world.expect_output(dc, "pcs resource config vault", &["pin=hush-3"]).map(drop)
}
