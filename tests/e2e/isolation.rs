//! Tests that the simulated hosts leave no files on the machine that runs the tests.

use std::path::Path;

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("a_host_runs_no_login_profile_of_the_machine_and_leaves_no_file_there", || {
        World::with_cluster(1, 1, own_files)
    })];

fn own_files(world: &mut World) -> TestResult {
    let home = world.run_ok(0, "su - root -c 'pwd; ls -A'")?.stdout;
    ensure(home == "/root\n", || format!("root's home on a host has files: {home}"))?;
    for directory in ["/root", "/home", "/tmp", "/var/tmp", "/etc", "/run", "/dev/shm"] {
        let file = format!("{directory}/written-by-a-host-{}", std::process::id());
        world.run_ok(0, &format!("touch {file}"))?;
        ensure(!Path::new(&file).exists(), || format!("{file} is on the machine"))?;
    }
    Ok(())
}
