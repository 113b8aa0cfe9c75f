//! Replaces a plan in which a live migration waits for itself.
//!
//! A migration waits for the start of a clone that it needs, and the clone's stops wait for the
//! migration. If one instance stops while another starts, the plan can never run.

use cib::Element;
use model::WallTime;

use crate::basics::plan::{Options, Plan};
use crate::report::check;

/// Returns `plan`, or one in which the migrations of its cycle are restarts. The clone would restart
/// those resources even if they stayed.
pub(crate) fn resolve(plan: Plan, input: &Element, now: WallTime, options: &Options) -> Plan {
    let forbidden_migrations = check::stuck_migrations(&plan.graph);
    if forbidden_migrations.is_empty() {
        return plan;
    }
    let options = Options { forbidden_migrations, ..options.clone() };
    let other = crate::schedule_into(input, now, &options, crate::Tree::default());
    if check::cycle(&other.graph).is_none() { other } else { plan }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the plan for a machine that prefers `b` and runs on `a`. It needs a clone, which runs
    /// on `a`, must start on `b`, and must stop on `c`.
    fn plan(options: &Options) -> Plan {
        let agent = "class='ocf' provider='test' type='Dummy'";
        let started = |id: &str| {
            format!(
                "<lrm_resource id='{id}' {agent}><lrm_rsc_op id='{id}_last_0' operation='start' \
                 operation_key='{id}_start_0' call-id='1' rc-code='0' op-status='0' interval='0' \
                 transition-key='1:1:0:u' transition-magic='0:0;1:1:0:u'/></lrm_resource>"
            )
        };
        let histories =
            [("a", started("fs") + &started("vm")), ("b", String::new()), ("c", started("fs"))];
        let states = histories.map(|(name, history)| {
            format!(
                "<node_state id='{name}' uname='{name}' in_ccm='true' crmd='online' join='member' \
                 expected='member'><lrm id='{name}'><lrm_resources>{history}</lrm_resources></lrm>\
                 </node_state>"
            )
        });
        let text = format!(
            "<cib validate-with='none' have-quorum='1' dc-uuid='a'><configuration><crm_config>\
             <cluster_property_set id='o'><nvpair id='f' name='stonith-enabled' value='false'/>\
             <nvpair id='p' name='enable-startup-probes' value='false'/></cluster_property_set>\
             </crm_config><nodes><node id='a' uname='a'/><node id='b' uname='b'/>\
             <node id='c' uname='c'/></nodes><resources><clone id='fs-clone'>\
             <primitive id='fs' {agent}/></clone><primitive id='vm' {agent}><meta_attributes id='m'>\
             <nvpair id='n' name='allow-migrate' value='true'/></meta_attributes></primitive>\
             </resources><constraints><rsc_order id='first' first='fs-clone' then='vm'/>\
             <rsc_location id='k' rsc='vm' node='b' score='100'/>\
             <rsc_location id='l' rsc='fs-clone' node='c' score='-INFINITY'/>\
             </constraints></configuration><status>{}</status></cib>",
            states.concat()
        );
        crate::schedule(&cib::parse(&text).unwrap(), WallTime(0), options)
    }

    #[test]
    fn a_migration_in_a_cycle_becomes_a_restart() {
        assert!(check::cycle(&plan(&Options::default()).graph).is_some());
        let plan = plan(&Options::for_controller());
        assert_eq!(check::cycle(&plan.graph), None);
        let machine = plan.report.actions.iter().find(|one| one.subject == "vm").unwrap();
        assert_eq!(machine.verb, "Move");
    }
}
