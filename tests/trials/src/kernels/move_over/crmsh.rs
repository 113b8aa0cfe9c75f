//! Administers the moved cluster with the distribution's crmsh, and checks each effect.

use super::client::{Client, Mark};
use super::server;
use super::testbed::{Testbed, peer};
use crate::kernels::failure;
use lab::LabError;

/// The commands that add the resource `note`, which keeps a file on `ser1` while it runs.
const CONFIGURE: &str = "crm configure <<END
primitive note ocf:heartbeat:Dummy params state=/run/note-first op monitor interval=10s
location note-on-ser1 note inf: ser1
commit
END";

/// A script that renames the file of `note` in an editor, for which crmsh needs a terminal.
const EDIT: &str = r#"
printf '%s\n' '#!/bin/sh' 'sed -i s/note-first/note-second/ "$1"' > editor
chmod +x editor
EDITOR=/root/editor script --quiet --return --command 'crm configure edit' /dev/null"#;

const LIST_NOTES: &str = "crm_resource --wait\nls /run/note-*";

const FAIL_COUNT: &str = "crm_failcount --query --quiet --resource note --node ser1";

/// A command that prints the ids of the constraints that a move has placed.
const MOVE_CONSTRAINTS: &str = "cibadmin --query --scope constraints > constraints.xml\n\
     grep -o 'cli-[a-z]*-nfs' constraints.xml || :";

pub(super) fn run(testbed: &mut Testbed, client: &Client) -> Result<(), LabError> {
    configure(testbed)?;
    clean_up(testbed)?;
    let primary = move_and_clear(testbed, client)?;
    // The first standby moves the service back, and the second one hits the secondary.
    for lifetime in ["forever", "reboot"] {
        stand_by(testbed, client, primary, lifetime)?;
    }
    Ok(())
}

fn configure(testbed: &mut Testbed) -> Result<(), LabError> {
    testbed.run(0, CONFIGURE)?;
    testbed.expect(0, LIST_NOTES, "/run/note-first")?;
    testbed.run(0, EDIT)?;
    testbed.expect(0, LIST_NOTES, "/run/note-second")?;
    testbed.say("crmsh has configured and edited a resource");
    Ok(())
}

fn clean_up(testbed: &mut Testbed) -> Result<(), LabError> {
    testbed.run(0, "rm /run/note-second")?;
    testbed.until(0, "[ -e /run/note-second ]")?;
    testbed.expect(0, FAIL_COUNT, "1")?;
    testbed.run(0, "crm resource cleanup note")?;
    server::settle(testbed)?;
    testbed.expect(0, FAIL_COUNT, "0")?;
    testbed.say("crmsh has cleaned up a failure");
    Ok(())
}

/// Moves the NFS server, and returns its new host.
fn move_and_clear(testbed: &mut Testbed, client: &Client) -> Result<usize, LabError> {
    let (target, mark) = (peer(server::wait_for_redundancy(testbed)?), Mark::now(testbed));
    testbed.run(0, &format!("crm resource move nfs {}", testbed.name(target)))?;
    expect_primary(testbed, target)?;
    testbed.expect(0, MOVE_CONSTRAINTS, "cli-prefer-nfs")?;
    testbed.run(0, "crm resource clear nfs")?;
    testbed.expect(0, MOVE_CONSTRAINTS, "")?;
    expect_primary(testbed, target)?;
    let pause = client.longest_pause(testbed, mark)?.as_secs_f64();
    testbed.say(&format!(
        "crmsh has moved and cleared the server; the client paused for {pause:.1} s"
    ));
    Ok(target)
}

/// Sets and ends a standby of `host`.
fn stand_by(
    testbed: &mut Testbed,
    client: &Client,
    host: usize,
    lifetime: &str,
) -> Result<(), LabError> {
    let (name, mark) = (testbed.name(host), Mark::now(testbed));
    let query = format!(
        "crm_attribute --query --quiet --node {name} --name standby --lifetime {lifetime} --default off"
    );
    testbed.run(0, &format!("crm node standby {name} {lifetime}"))?;
    testbed.expect(0, &query, "on")?;
    expect_primary(testbed, peer(host))?;
    testbed.expect(host, "drbdsetup show", "")?;
    testbed.run(0, &format!("crm node online {name}"))?;
    testbed.expect(0, &query, "off")?;
    server::wait_for_replication(testbed)?;
    let pause = client.longest_pause(testbed, mark)?.as_secs_f64();
    testbed.say(&format!(
        "crmsh has set and ended a standby of {name} ({lifetime}); the client paused for {pause:.1} s"
    ));
    Ok(())
}

fn expect_primary(testbed: &mut Testbed, expected: usize) -> Result<(), LabError> {
    if server::settle(testbed)? == expected {
        return Ok(());
    }
    Err(failure(format!("{} does not serve NFS", testbed.name(expected))))
}
