//! Tests that lab hosts leave no files on the machine that runs the tests.

use std::path::Path;

use crate::world::{Told, World, want};

pub(crate) const STORIES: &[(&str, fn() -> Told)] =
    &[("a_host_runs_no_login_profile_of_the_machine_and_leaves_no_file_there", || {
        World::tell_formed(1, 1, own_files)
    })];

fn own_files(world: &mut World) -> Told {
    let home = world.does(0, "su - root -c 'pwd; ls -A'")?.stdout;
    want(home == "/root\n", || format!("root's home on a host has files: {home}"))?;
    for directory in ["/root", "/home", "/tmp", "/var/tmp", "/etc", "/run", "/dev/shm"] {
        let file = format!("{directory}/written-by-a-host-{}", std::process::id());
        world.does(0, &format!("touch {file}"))?;
        want(!Path::new(&file).exists(), || format!("{file} is on the machine"))?;
    }
    Ok(())
}
