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

/// Returns `plan`, or one without its cycle that gives up as little as possible.
pub(crate) fn resolve(plan: Plan, input: &Element, now: WallTime, options: &Options) -> Plan {
    let has = |name, value| plan.graph.descendants().any(|one| one.get(name) == Some(value));
    let stuck = |operation, is_relevant: bool| match is_relevant {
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

    /// Returns the input in which the machine `vm` prefers `b` and needs a clone, which must start
    /// there and stop on `c`. `id` is the top-level resource of the machine.
    fn with_machine(id: &str, before: &str, after: &str) -> Element {
        let configuration = format!(
            "<resources><clone id='fs-clone'><primitive id='fs' {AGENT}/></clone>\
             {before}<primitive id='vm' {AGENT}><meta_attributes id='m'>\
             <nvpair id='n' name='allow-migrate' value='true'/></meta_attributes></primitive>{after}\
             </resources><constraints><rsc_order id='first' first='fs-clone' then='{id}'/>\
             <rsc_location id='j' rsc='{id}' node='a' score='-INFINITY'/>\
             <rsc_location id='k' rsc='{id}' node='b' score='100'/>\
             <rsc_location id='l' rsc='fs-clone' node='c' score='-INFINITY'/></constraints>"
        );
        let (fs, vm) = (started("fs", AGENT), started("vm", AGENT));
        input(&configuration, [("a", format!("{fs}{vm}")), ("b", String::new()), ("c", fs)])
    }

    fn verb_of_machine(plan: &Plan) -> &str {
        &plan.report.actions.iter().find(|one| one.subject.starts_with("vm")).unwrap().verb
    }

    #[test]
    fn a_migration_in_a_cycle_becomes_a_restart() {
        assert_eq!(verb_of_machine(&resolved(&with_machine("vm", "", ""))), "Move");
    }

    #[test]
    fn a_forbidden_migration_covers_the_instances_of_a_clone() {
        let clone = "<clone id='all'><meta_attributes id='c'>\
                     <nvpair id='x' name='clone-max' value='1'/></meta_attributes>";
        let input = with_machine("all", clone, "</clone>");
        for (forbidden_migrations, verb) in [(vec![], "Migrate"), (vec!["vm".to_owned()], "Move")] {
            let options = Options { forbidden_migrations, ..Options::default() };
            assert_eq!(verb_of_machine(&crate::schedule(&input, WallTime(0), &options)), verb);
        }
    }

    #[test]
    fn a_plan_with_an_unfencing_loses_its_cycle() {
        let device = "<primitive id='disk' class='stonith' type='fence_test'><meta_attributes id='d'>\
                      <nvpair id='u' name='provides' value='unfencing'/></meta_attributes></primitive>";
        let text = with_machine("vm", device, "").to_xml_compact();
        let text =
            text.replace(r#""stonith-enabled" value="false""#, r#""stonith-enabled" value="true""#);
        let defaults = "<rsc_defaults><meta_attributes id='e'>\
                        <nvpair id='r' name='requires' value='fencing'/></meta_attributes>\
                        </rsc_defaults></configuration>";
        let plan = resolved(&cib::parse(&text.replace("</configuration>", defaults)).unwrap());
        assert!(plan.report.actions.iter().any(|one| one.verb == "Fence (on)"));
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
