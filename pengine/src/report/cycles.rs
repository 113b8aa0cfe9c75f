//! Replaces a plan that waits for itself because of an order that only shortens an outage.
//!
//! - A migration waits for the start of a clone that it needs, and the clone's stops wait for the
//!   migration. If one instance stops while another starts, the plan can never run.
//! - A resource that moves to a guest node stops when that node is connected. If the guest restarts
//!   first, a stop on it may wait for that resource.

use cib::Element;
use model::WallTime;

use crate::basics::plan::{Options, Plan};
use crate::report::check;

/// Returns `plan`, or one without its cycle that gives up as little as possible. A plan with a
/// fencing stays, because the controller plans again after that.
pub(crate) fn resolve(plan: Plan, input: &Element, now: WallTime, options: &Options) -> Plan {
    let has = |name, value| plan.graph.descendants().any(|one| one.get(name) == Some(value));
    let stuck = |operation, is_relevant: bool| match is_relevant && !has("operation", "stonith") {
        true => check::stuck_resources(&plan.graph, operation),
        false => Vec::new(),
    };
    let stops = stuck("stop", has("type", "remote"));
    let migrations = stuck("migrate_to", has("operation", "migrate_to"));
    let both =
        (!stops.is_empty() && !migrations.is_empty()).then(|| (stops.clone(), migrations.clone()));
    [(stops, Vec::new()), (Vec::new(), migrations)]
        .into_iter()
        .chain(both)
        .filter(|(stops, migrations)| !stops.is_empty() || !migrations.is_empty())
        .map(|(early_stops, forbidden_migrations)| {
            let options = Options { early_stops, forbidden_migrations, ..options.clone() };
            crate::schedule_into(input, now, &options, crate::Tree::default())
        })
        .find(|other| check::cycle(&other.graph).is_none())
        .unwrap_or(plan)
}

#[cfg(test)]
mod tests {
    use super::*;

    const AGENT: &str = "class='ocf' provider='test' type='Dummy'";

    fn started(id: &str, agent: &str) -> String {
        format!(
            "<lrm_resource id='{id}' {agent}><lrm_rsc_op id='{id}_last_0' operation='start' \
             operation_key='{id}_start_0' call-id='1' rc-code='0' op-status='0' interval='0' \
             transition-key='1:1:0:u' transition-magic='0:0;1:1:0:u'/></lrm_resource>"
        )
    }

    /// Returns a cluster of the nodes `a`, `b` and `c`. Any other node with a history is a guest.
    fn input(configuration: &str, histories: [(&str, String); 3]) -> Element {
        let states = histories.map(|(name, history)| {
            let is_guest = !["a", "b", "c"].contains(&name);
            format!(
                "<node_state id='{name}' uname='{name}' remote_node='{is_guest}' in_ccm='true' \
                 crmd='online' join='member' expected='member'><lrm id='{name}'>\
                 <lrm_resources>{history}</lrm_resources></lrm></node_state>"
            )
        });
        let text = format!(
            "<cib validate-with='none' have-quorum='1' dc-uuid='a'><configuration><crm_config>\
             <cluster_property_set id='o'><nvpair id='f' name='stonith-enabled' value='false'/>\
             <nvpair id='p' name='enable-startup-probes' value='false'/></cluster_property_set>\
             </crm_config><nodes><node id='a' uname='a'/><node id='b' uname='b'/>\
             <node id='c' uname='c'/></nodes>{configuration}</configuration>\
             <status>{}</status></cib>",
            states.concat()
        );
        cib::parse(&text).unwrap()
    }

    /// Returns the controller's plan for an input whose plain plan has a cycle.
    fn resolved(input: &Element) -> Plan {
        let plain = crate::schedule(input, WallTime(0), &Options::default());
        assert!(check::cycle(&plain.graph).is_some());
        let plan = crate::schedule(input, WallTime(0), &Options::for_controller());
        assert_eq!(check::cycle(&plan.graph), None);
        plan
    }

    #[test]
    fn a_migration_in_a_cycle_becomes_a_restart() {
        // The machine prefers `b` and needs a clone, which must start there and stop on `c`.
        let configuration = format!(
            "<resources><clone id='fs-clone'><primitive id='fs' {AGENT}/></clone>\
             <primitive id='vm' {AGENT}><meta_attributes id='m'>\
             <nvpair id='n' name='allow-migrate' value='true'/></meta_attributes></primitive>\
             </resources><constraints><rsc_order id='first' first='fs-clone' then='vm'/>\
             <rsc_location id='k' rsc='vm' node='b' score='100'/>\
             <rsc_location id='l' rsc='fs-clone' node='c' score='-INFINITY'/></constraints>"
        );
        let (fs, vm) = (started("fs", AGENT), started("vm", AGENT));
        let histories = [("a", format!("{fs}{vm}")), ("b", String::new()), ("c", fs)];
        let plan = resolved(&input(&configuration, histories));
        let machine = plan.report.actions.iter().find(|one| one.subject == "vm").unwrap();
        assert_eq!(machine.verb, "Move");
    }

    #[test]
    fn a_resource_stops_at_once_if_the_restart_of_its_next_guest_waits_for_that() {
        let primitive = format!("<primitive id='web' {AGENT}/>");
        let clone = format!(
            "<clone id='all'><meta_attributes id='c'><nvpair id='x' name='clone-max' value='1'/>\
             </meta_attributes>{primitive}</clone>"
        );
        for (id, web) in [("web", primitive), ("all", clone)] {
            let configuration = format!(
                "<resources><primitive id='vm' {AGENT}><meta_attributes id='m'>\
                 <nvpair id='n' name='remote-node' value='guest'/></meta_attributes></primitive>\
                 <primitive id='db' {AGENT}/>{web}</resources>\
                 <constraints><rsc_order id='first' first='db' then='{id}'/>\
                 <rsc_location id='j' rsc='vm' node='b' score='100'/>\
                 <rsc_location id='k' rsc='db' node='guest' score='100'/>\
                 <rsc_location id='l' rsc='{id}' node='guest' score='100'/></constraints>"
            );
            let connection = started("guest", "class='ocf' provider='pacemaker' type='remote'");
            let histories = [
                ("a", started("vm", AGENT) + &connection),
                ("b", started("web", AGENT)),
                ("guest", started("db", AGENT)),
            ];
            let plan = resolved(&input(&configuration, histories));
            let web =
                plan.report.actions.iter().find(|one| one.subject.starts_with("web")).unwrap();
            assert_eq!(web.verb, "Move");
        }
    }
}
