//! The configurations with which the browser tests begin.

use std::fmt::Write as _;

use crate::world::{TestResult, World};

/// The primitives that [`create`] configures.
pub(super) const RESOURCES: [&str; 5] = ["address", "web", "db", "queue", "report"];

/// The password of the users that [`add_user`] creates.
pub(super) const USER_PASSWORD: &str = "open-sesame";

/// Configures a group with an address and a web server, and the chain `db`, `queue`, `report`, in
/// which each resource needs the one before.
pub(super) fn create(world: &World) -> TestResult {
    for line in [
        "pcs resource defaults update resource-stickiness=100",
        "pcs resource create address ocf:heartbeat:IPaddr2 ip=172.25.0.90 --group shop",
        "pcs resource create web ocf:test:journal op monitor interval=1s --group shop",
        "pcs resource create db ocf:test:journal",
        "pcs resource create queue ocf:test:journal",
        "pcs resource create report ocf:test:journal",
        "pcs constraint order db then queue",
        "pcs constraint order queue then report",
        "pcs constraint colocation add queue with db",
    ] {
        world.run_ok(0, line)?;
    }
    wait_until_all_run(world)
}

pub(super) fn wait_until_all_run(world: &World) -> TestResult {
    RESOURCES.iter().try_for_each(|resource| world.wait_started(0, resource).map(drop))?;
    world.until_idle(0)
}

/// Creates a member of `haclient` on the first host.
pub(super) fn add_user(world: &World, name: &str) -> TestResult {
    let line = format!("useradd -M -G haclient {name} && echo {name}:{USER_PASSWORD} | chpasswd");
    world.run_ok(0, &line).map(drop)
}

/// Returns the name of one of the resources that [`add_many`] creates.
pub(super) fn long_name(number: usize) -> String {
    format!("customer-portal-frankfurt-production-payment-gateway-{number:04}")
}

/// Adds resources with long names, of which only the first `running` are enabled.
pub(super) fn add_many(world: &World, count: usize, running: usize) -> TestResult {
    let mut xml = String::from("<resources>");
    for number in 0..count {
        let id = long_name(number);
        let role = if number < running { "Started" } else { "Stopped" };
        // Writing to a `String` cannot fail.
        let _infallible = write!(
            xml,
            r#"<primitive id="{id}" class="ocf" provider="test" type="journal">
            <meta_attributes id="{id}-meta"><nvpair id="{id}-role" name="target-role" value="{role}"/>
            </meta_attributes></primitive>"#
        );
    }
    world.host(0).write_file("/run/many.xml", &(xml + "</resources>"))?;
    // Probing each resource on each node would take minutes.
    world.run_ok(0, "pcs property set enable-startup-probes=false")?;
    world
        .run_ok(0, "cibadmin --modify --allow-create --scope resources --xml-file /run/many.xml")
        .map(drop)
}
