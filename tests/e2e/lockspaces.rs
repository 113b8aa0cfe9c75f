//! Tests that the cluster says why a shared file system waits. A script plays `dlm_controld`,
//! because the hosts have no lock manager.

use lab::cluster::PASSWORD;
use lab::pcsd_client::PcsdClient;

use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[(&str, fn() -> TestResult)] =
    &[("a_paused_lockspace_names_the_fencing_that_it_awaits", || World::with_fencing(3, pause))];

/// Returns a command that writes the superblock of a GFS2 for `cluster` to `/run/disk`.
fn make_file_system(cluster: &str) -> String {
    let fields = [(65_536, r"\1\26\31\160\0\0\0\1"), (65_632, "lock_dlm"), (65_696, cluster)];
    let write =
        |(at, text)| format!("printf '{text}' | dd of=/run/disk bs=1 seek={at} status=none");
    format!("{} && truncate -s 1M /run/disk", fields.map(write).join(" && "))
}

/// Configures the file system `fs`, and lets all hosts join its lockspace `web`.
pub(crate) fn mount(world: &World) -> TestResult {
    let create = "pcs resource create fs ocf:heartbeat:Filesystem device=/run/disk \
                  directory=/run/web fstype=gfs2 --disabled clone";
    world.run_ok(0, &make_file_system("other:web"))?;
    let error = ["made for the cluster 'other'", "locktable=mycluster:web", "--force"];
    world.expect_failure(0, create, &error)?;
    world.run_ok(0, &make_file_system("mycluster:web"))?;
    world.run_ok(0, create)?;
    for host in 0..world.count() {
        world.host(host).write_file("/run/lockspaces.py", include_str!("lockspaces.py"))?;
        world.run_ok(host, "setsid -f python3 /run/lockspaces.py web >/run/lockspaces.log 2>&1")?;
    }
    world.until_output(0, "pcs status", &["* web: running; members: ser1, ser2, ser3"])
}

fn pause(world: &mut World) -> TestResult {
    mount(world)?;
    let doctor = ["fs needs dlm_controld", "no-quorum-policy=freeze"];
    world.expect_output(0, "pcs cluster doctor || true", &doctor)?;

    world.power.set_broken(true)?;
    world.crash(2)?;
    let cause = "locking in lockspace web is paused until the lost node ser3 is confirmed off: its \
                 fencing has failed";
    let line = "* web: paused until ser3 is confirmed off; members: ser1, ser2, ser3 (lost)";
    for host in [0, 1] {
        world.until_output(host, "pcs status", &[cause, line, "pcs stonith confirm ser3"])?;
    }
    let paused = "locking in lockspace web is paused until ser3 is confirmed off";
    world.expect_output(0, "pcs resource explain fs", &[cause, paused])?;
    let client = PcsdClient::new(&world.cluster, 1)?;
    let cookie = client.log_in("hacluster", PASSWORD)?;
    let form = format!("username=hacluster&password={PASSWORD}");
    let bearer = format!("Bearer {}", client.send("POST", "/remote/auth", &[], &form)?.body);
    let (page, api) = (("Cookie", cookie.as_str()), ("Authorization", bearer.as_str()));
    for (header, path, part) in [
        (api, "/systole/v1/status", r#""awaits_fencing""#),
        (api, "/metrics", r#"systole_lockspace_running{lockspace="web"} 0"#),
        (page, "/", "Lockspaces of shared storage"),
        (page, "/resources/fs", cause),
        (page, "/fencing", cause),
    ] {
        let text = client.send("GET", path, &[header], "")?.body;
        ensure(text.contains(part), || format!("{path} lacks {part}:\n{text}"))?;
    }

    world.run_ok(0, "pcs stonith confirm ser3 --force")?;
    world.until_output(1, "pcs status", &["* web: running; members: ser1, ser2\n"])?;
    world.until_absent(1, "pcs status", "locking in")?;
    let resumed = "locking in lockspace web has resumed after a pause of";
    world.until_output(1, "pcs status history web", &[resumed, "removed from lockspace web"])?;
    let history = world.run_ok(1, "pcs status history --full")?.stdout;
    let is_once = |event: &&str| history.matches(event).count() == 1;
    ensure([paused, resumed].iter().all(is_once), || history.clone())
}
