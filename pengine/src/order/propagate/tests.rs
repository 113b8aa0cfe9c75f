//! Tests of the limit on the number of flag updates that ordering propagation may perform.

use cib::Element;
use model::WallTime;

/// A number of clones that is large enough to reach the limit on action flag updates if each clone
/// is ordered after all the others.
const MANY: usize = 26;

/// Builds a CIB with interleaved clones on one node. Clone `first` is ordered before clone `then`
/// if `after(then, first)` is `true`.
fn clones(after: impl Fn(usize, usize) -> bool) -> Element {
    let (mut resources, mut orders, mut histories) = (String::new(), String::new(), String::new());
    for one in 0..MANY {
        resources += &format!(
            r#"<clone id="c{one}"><meta_attributes id="c{one}-meta"><nvpair id="c{one}-i" name="interleave" value="true"/>
            </meta_attributes><primitive id="r{one}" class="ocf" provider="pacemaker" type="Dummy"/></clone>"#
        );
        histories += &format!(
            r#"<lrm_resource id="r{one}" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="r{one}_last_0"
            operation="start" operation_key="r{one}_start_0" call-id="{one}" rc-code="0" op-status="0" interval="0"
            transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u" op-digest="other"/></lrm_resource>"#
        );
        for other in (0..MANY).filter(|other| *other != one && after(*other, one)) {
            orders +=
                &format!(r#"<rsc_order id="o{one}-{other}" first="c{one}" then="c{other}"/>"#);
        }
    }
    let text = format!(
        r#"<cib crm_feature_set="3.16.1" validate-with="none" have-quorum="1"><configuration><crm_config>
        <cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes><node id="1" uname="alder"/></nodes><resources>{resources}</resources><constraints>{orders}</constraints>
        </configuration><status><node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member"
        expected="member"><lrm id="1"><lrm_resources>{histories}</lrm_resources></lrm></node_state></status></cib>"#
    );
    cib::parse(&text).unwrap()
}

/// Schedules a CIB and returns the number of times that ordering propagation reached its limit on
/// flag updates.
fn used_up(document: &Element) -> u32 {
    let record = crate::state::decision::Record::new(false);
    let ordered = crate::decide(document, WallTime(0), &crate::Options::default(), record);
    ordered.planned.propagation.times_exhausted
}

#[test]
fn only_contradictory_orders_exhaust_the_propagation_limit() {
    assert_eq!(used_up(&clones(|then, first| then == first + 1)), 0);
    assert!(used_up(&clones(|_, _| true)) > 0);
}
