//! Tests a PostgreSQL primary with two standbys under the distribution's unmodified `pgsql` agent.
//!
//! The promotable clone uses notifications and is configured as in the usual guides. A failover
//! after a power loss must not lose any row.

use std::process::Stdio;

use crate::needs::{Need, RESOURCE_AGENTS};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("a_replicated_database_is_promoted_elsewhere_and_loses_no_row", || {
        World::with_cluster(3, 1, replicated)
    })
    .needs(&[RESOURCE_AGENTS, POSTGRESQL])];

/// The virtual address of the current primary.
const ADDRESS: &str = "172.25.0.100";

/// The data directory. All database files are in each host's private `/var` and `/run`.
const DATA: &str = "/var/lib/postgresql/ha/data";
const ARCHIVE: &str = "/var/lib/postgresql/ha/archive";
const SCRATCH: &str = "/var/lib/postgresql/ha/tmp";

/// The `postgresql.conf` settings that the usual setup guides recommend for the `pgsql` agent.
const SETTINGS: &str = "listen_addresses = '*'
wal_level = replica
synchronous_commit = on
archive_mode = on
archive_command = 'cp %p /var/lib/postgresql/ha/archive/%f'
max_wal_senders = 10
hot_standby = on
restart_after_crash = off
wal_sender_timeout = 5000
wal_receiver_status_interval = 2
max_standby_streaming_delay = -1
max_standby_archive_delay = -1
hot_standby_feedback = on
wal_keep_size = 512
shared_buffers = 16MB
";

/// The access rules for `pg_hba.conf`.
const ACCESS: &str = "host all all 172.25.0.0/24 trust
host replication all 172.25.0.0/24 trust
";

/// Returns the `bin` directory of the newest installed PostgreSQL server.
fn server_bin_directory() -> Option<String> {
    let listed = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let versions = listed.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    versions.max().map(|version| format!("/usr/lib/postgresql/{version}/bin"))
}

const POSTGRESQL: Need = Need::Check(|| {
    server_bin_directory().is_none().then(|| {
        "PostgreSQL's server is not installed; on Debian: apt-get install postgresql".to_owned()
    })
});

/// Runs a shell command on a host as the user `postgres`.
fn as_postgres(world: &World, number: usize, line: &str) -> TestResult<String> {
    let line = line.replace('\'', r"'\''");
    Ok(world.run_ok(number, &format!("cd /; su postgres -s /bin/sh -c '{line}'"))?.stdout)
}

fn replicated(world: &mut World) -> TestResult {
    let bin = server_bin_directory().unwrap_or_default();
    for number in 0..world.count() {
        prepare_host(world, number)?;
    }
    as_postgres(world, 0, &format!("{bin}/initdb --no-sync --auth=trust -D {DATA}"))?;
    world.host(0).write_file("/run/settings", SETTINGS)?;
    world.host(0).write_file("/run/access", ACCESS)?;
    let add = "cat /run/settings >> postgresql.conf; cat /run/access >> pg_hba.conf";
    as_postgres(world, 0, &format!("cd {DATA}; {add}"))?;
    as_postgres(world, 0, &format!("{bin}/pg_ctl -w -s -D {DATA} -l {SCRATCH}/first.log start"))?;
    for number in 1..world.count() {
        copy_from(world, &bin, number, "172.25.0.1")?;
    }
    as_postgres(world, 0, &format!("{bin}/pg_ctl -w -s -D {DATA} stop"))?;

    configure(world, &bin)?;
    let primary = wait_for_primary(world, 0)?;
    wait_for_standbys(world, primary, 2)?;
    let client = (primary + 1) % world.count();
    query(world, client, "create table rows (id bigint primary key)")?;
    lose_the_primary(world, primary, client)?;

    // Reboot the crashed former primary and expect the agent to refuse to start it. The usual
    // remedy, applied below, is to copy the data from the new primary.
    let old = world.name(primary).to_owned();
    world.cluster.reboot(primary)?;
    prepare_host(world, primary)?;
    let failed = format!("pgsql start on {old}");
    world.until_output(client, "pcs status", &["Failed Resource Actions", &failed])?;
    // Wait until the cluster is idle before deleting the data directory, because the agent writes
    // to it again on the stop notification.
    world.until_idle(client)?;
    as_postgres(world, primary, &format!("rm -rf {DATA} {SCRATCH}/PGSQL.lock"))?;
    copy_from(world, &bin, primary, ADDRESS)?;
    world.run_ok(client, "pcs resource cleanup pgsql")?;
    let now = wait_for_primary(world, client)?;
    ensure(now != primary, || "the old primary was promoted again".to_owned())?;
    wait_for_standbys(world, now, 2)?;
    query(world, client, "insert into rows values (-1)")?;
    world.until(
        primary,
        "psql -U postgres -h /run/postgresql -Atc 'select id from rows where id < 0'",
        "the old primary to have the new row",
        |output| output.stdout.trim() == "-1",
    )
}

/// Creates the directories that package installation and boot would create on a real host.
fn prepare_host(world: &World, number: usize) -> TestResult {
    world
        .run_ok(
            number,
            &format!(
                "install -d -o postgres -g postgres -m 2775 /run/postgresql && install -d \
                 -o postgres -g postgres -m 700 {ARCHIVE} {SCRATCH} && chown postgres: \
                 /var/lib/postgresql/ha"
            ),
        )
        .map(drop)
}

fn copy_from(world: &World, bin: &str, number: usize, source: &str) -> TestResult {
    let line = format!(
        "{bin}/pg_basebackup -h {source} -U postgres -D {DATA} -X stream --no-sync -c fast"
    );
    as_postgres(world, number, &line).map(drop)
}

/// Configures the cluster as in the usual setup guides for the `pgsql` agent, in current pcs
/// syntax.
fn configure(world: &World, bin: &str) -> TestResult {
    let names = world.cluster.names();
    for line in [
        "pcs cluster cib /run/pgsql_cfg",
        "pcs -f /run/pgsql_cfg resource defaults update resource-stickiness=INFINITY \
         migration-threshold=1",
        &format!(
            "pcs -f /run/pgsql_cfg resource create vip-master ocf:heartbeat:IPaddr2 ip={ADDRESS} \
             nic=eth0 cidr_netmask=24 op start timeout=120s interval=0s on-fail=restart \
             op monitor timeout=120s interval=10s on-fail=restart \
             op stop timeout=120s interval=0s on-fail=block"
        ),
        &format!(
            "pcs -f /run/pgsql_cfg resource create pgsql ocf:heartbeat:pgsql pgctl={bin}/pg_ctl \
             psql={bin}/psql pgdata={DATA} config={DATA}/postgresql.conf socketdir=/run/postgresql \
             logfile={SCRATCH}/postgresql.log tmpdir={SCRATCH} rep_mode=sync node_list='{names}' \
             restore_command='cp {ARCHIVE}/%f %p' master_ip={ADDRESS} \
             primary_conninfo_opt='keepalives_idle=60 keepalives_interval=5 keepalives_count=5' \
             restart_on_promote=true \
             op start timeout=120s interval=0s on-fail=restart \
             op monitor timeout=120s interval=4s on-fail=restart \
             op monitor timeout=120s interval=3s on-fail=restart role=Promoted \
             op promote timeout=120s interval=0s on-fail=restart \
             op demote timeout=120s interval=0s on-fail=stop \
             op stop timeout=120s interval=0s on-fail=block op notify timeout=120s interval=0s \
             promotable promoted-max=1 promoted-node-max=1 clone-max=3 clone-node-max=1 notify=true"
        ),
        "pcs -f /run/pgsql_cfg constraint colocation add vip-master with Promoted pgsql-clone \
         INFINITY",
        "pcs -f /run/pgsql_cfg constraint order promote pgsql-clone then start vip-master \
         symmetrical=false score=INFINITY",
        "pcs -f /run/pgsql_cfg constraint order demote pgsql-clone then stop vip-master \
         symmetrical=false score=0",
        "pcs cluster cib-push /run/pgsql_cfg --config",
    ] {
        world.run_ok(0, line)?;
    }
    Ok(())
}

/// Waits until clients can reach a primary, and returns its host number.
fn wait_for_primary(world: &World, number: usize) -> TestResult<usize> {
    world.until(
        number,
        &format!("psql -U postgres -h {ADDRESS} -Atc 'select pg_is_in_recovery()'"),
        "the database to have a primary",
        |output| output.stdout.trim() == "f",
    )?;
    world.wait_started(number, "vip-master")
}

/// Waits until `count` standbys stream from the primary and one of them is synchronous.
fn wait_for_standbys(world: &World, primary: usize, count: usize) -> TestResult {
    world.until_output(primary, "pcs status --full", &["STREAMING|SYNC", "HS:sync"])?;
    world.until(
        primary,
        "psql -U postgres -h /run/postgresql -Atc \
         \"select count(*) from pg_stat_replication where state = 'streaming'\"",
        &format!("{count} standbys to follow"),
        |output| output.stdout.trim() == count.to_string(),
    )
}

fn query(world: &World, number: usize, sql: &str) -> TestResult<String> {
    let line = format!("psql -U postgres -h {ADDRESS} -v ON_ERROR_STOP=1 -Atqc \"{sql}\"");
    Ok(world.run_ok(number, &line)?.stdout)
}

/// Powers off the primary while a client writes, and checks that no acknowledged row is lost.
fn lose_the_primary(world: &mut World, primary: usize, client: usize) -> TestResult {
    let writer = format!(
        "n=0; while [ ! -e /run/enough ]; do n=$((n+1)); PGCONNECT_TIMEOUT=2 timeout 5 psql -U postgres \
         -h {ADDRESS} -Atqc \"insert into rows values ($n)\" && echo $n >> /run/promised; done"
    );
    let mut writer = world
        .cluster
        .command(client, &writer)?
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    let promised = |world: &World| -> TestResult<usize> {
        Ok(world.run(client, "cat /run/promised")?.stdout.lines().count())
    };
    world.wait("rows to be written", || Ok(promised(world)? > 20))?;
    world.crash(primary)?;
    let before = promised(world)?;
    world.wait("rows to be written again", || Ok(promised(world)? > before + 20))?;
    world.run_ok(client, "touch /run/enough")?;
    writer.wait()?;
    world.wait_moved(client, "vip-master", primary)?;
    let now = wait_for_primary(world, client)?;
    ensure(now != primary, || "the lost host is said to be the primary".to_owned())?;
    let promised = world.run_ok(client, "sort -n /run/promised")?.stdout;
    let held = query(world, client, "select id from rows order by id")?;
    let held: std::collections::BTreeSet<&str> = held.lines().collect();
    let lost: Vec<&str> = promised.lines().filter(|id| !held.contains(id)).collect();
    ensure(lost.is_empty(), || format!("rows were acknowledged and are lost: {lost:?}"))
}
