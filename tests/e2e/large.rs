//! Tests of very large configuration changes, such as a script might make.

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("changes_of_ten_megabytes_are_made_and_the_dc_stays", || {
        World::with_cluster(3, 1, ten_megabytes)
    })
    .alone()];

/// Counts how often a node became the DC.
fn elections(world: &World) -> usize {
    (0..world.count()).map(|number| world.log(number).matches(" is DC").count()).sum()
}

fn ten_megabytes(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create good ocf:test:journal")?;
    world.wait_started(0, "good")?;
    world.until_idle(0)?;
    let (dc, before) = (world.dc(0)?, elections(world));
    ensure(before > 0, || "the logs do not say who is DC".to_owned())?;
    // Submit one change on the DC and one on each other node.
    for (round, letter) in ["a", "b", "c"].into_iter().enumerate() {
        let host = (dc + round) % 3;
        world.run_ok(
            host,
            &format!(
                "(printf '<crm_config><cluster_property_set id=\"big\"><nvpair id=\"big-1\" \
                 name=\"note\" value=\"'; head -c 10M /dev/zero | tr '\\0' {letter}; \
                 printf '\"/></cluster_property_set></crm_config>') > /run/big.xml; \
                 cibadmin --modify --allow-create --scope crm_config --xml-file /run/big.xml"
            ),
        )?;
        world.run_ok((host + 1) % 3, &format!("pcs property set cluster-delay={}s", 61 + round))?;
    }
    world.until_idle(0)?;
    ensure(world.dc(0)? == dc && elections(world) == before, || "another DC was elected".to_owned())
}
