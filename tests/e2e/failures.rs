//! Tests of resource failures on healthy nodes.

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("a_failure_in_the_second_of_the_first_monitor_is_recovered", || {
        World::with_cluster(2, 1, fails_at_once)
    })];

/// Tests a failure within the same second as the first monitor result. Both results then have the
/// same call id and timestamp.
fn fails_at_once(world: &mut World) -> TestResult {
    // Use XML because `pcs` rejects intervals below one second.
    let one = r#"<primitive id="one" class="ocf" provider="test" type="journal"><operations>
        <op id="often" name="monitor" interval="100ms"/></operations></primitive>"#;
    world.run_ok(0, &format!("cibadmin --create --scope resources --xml-text '{one}'"))?;
    for starts in 1..=4 {
        world.wait("another start", || Ok(world.journal.count("one", "start end")? == starts))?;
        let home = world.wait_started(0, "one")?;
        world.until_idle(0)?;
        world.run_ok(home, "rm /run/test-one")?;
    }
    Ok(())
}
