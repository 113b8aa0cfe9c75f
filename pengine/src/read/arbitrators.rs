//! Finds the arbitrators, which vote but run nothing.
//!
//! The DC marks them in the status section, so every copy of a CIB gives the plan of the live
//! cluster. The scheduler leaves them out of its node list: no constraint, probe, clone instance or
//! fencing can then refer to one.

use cib::Element;

use crate::state::arbitrator::Arbitrator;

/// The attribute of `<node_state>` that marks an arbitrator.
pub const MARK: &str = "arbitrator";

/// Returns `true` if a `<node_state>` element belongs to an arbitrator.
pub fn is_marked(state: &Element) -> bool {
    state.get(MARK) == Some("true")
}

/// Returns the names of the arbitrators in a CIB that includes the status section.
pub fn names(document: &Element) -> impl Iterator<Item = &str> {
    states(document).filter_map(|state| state.get("uname"))
}

fn states(document: &Element) -> impl Iterator<Item = &Element> {
    let all = document.child("status").into_iter().flat_map(Element::children);
    all.filter(|state| is_marked(state))
}

/// Reads the arbitrators and their states.
pub(crate) fn read(document: &Element) -> Vec<Arbitrator> {
    let arbitrator = |state: &Element| {
        let id = state.id()?;
        let is_member = crate::read::node_status::parse_bool_or_time(state.get("in_ccm")) > 0;
        let has_joined = state.get("join") == Some("member");
        Some(Arbitrator {
            id: id.to_owned(),
            name: state.get("uname").unwrap_or(id).to_owned(),
            online: is_member && has_joined,
            pending: is_member && !has_joined,
            dc: document.get("dc-uuid") == Some(id),
        })
    };
    states(document).filter_map(arbitrator).collect()
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use crate::explain::{ExplainScope, Unavailable, explain_into};
    use crate::status::NodeKind;
    use crate::{Options, schedule};

    const UP: &str = r#"in_ccm="true" crmd="online" join="member" expected="member""#;
    const LOST: &str = r#"in_ccm="0" crmd="0" join="down" expected="member""#;

    /// Returns a CIB in which everything asks for `n3`, whose state has the attributes `third`.
    fn cib(third: Option<&str>) -> cib::Element {
        let (node, state) = third.map_or_else(Default::default, |state| {
            (r#"<node id="3" uname="n3"/>"#, format!(r#"<node_state id="3" uname="n3" {state}/>"#))
        });
        let text = format!(
            r#"<cib have-quorum="1" dc-uuid="1"><configuration><crm_config/>
            <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/>{node}</nodes><resources>
            <primitive id="scsi" class="stonith" type="fence_scsi"><meta_attributes id="m">
              <nvpair id="p" name="provides" value="unfencing"/></meta_attributes></primitive>
            <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>
            <clone id="c"><meta_attributes id="cm"><nvpair id="u" name="globally-unique" value="true"/>
              <nvpair id="x" name="clone-node-max" value="2"/></meta_attributes>
              <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/></clone></resources>
            <constraints><rsc_location id="l" rsc="a" node="n3" score="INFINITY"/></constraints>
            </configuration><status><node_state id="1" uname="n1" {UP}/>
            <node_state id="2" uname="n2" {UP}/>{state}</status></cib>"#
        );
        cib::parse(&text).unwrap()
    }

    fn graph(third: Option<&str>) -> String {
        schedule(&cib(third), WallTime(0), &Options::default()).graph.to_xml_compact()
    }

    #[test]
    fn the_plan_is_that_of_the_cluster_without_the_arbitrator() {
        for state in [UP, LOST, ""] {
            assert!(graph(Some(state)).contains("n3"), "an ordinary node is used or fenced");
            assert_eq!(graph(Some(&format!(r#"arbitrator="true" {state}"#))), graph(None));
        }
    }

    #[test]
    fn status_and_explanations_name_the_arbitrator() {
        let (mut cib, options) =
            (cib(Some(&format!(r#"arbitrator="true" {UP}"#))), Options::default());
        cib.set("dc-uuid", "3");
        let status = crate::status::read(&cib, WallTime(0), &options);
        let third = &status.nodes[2];
        assert_eq!((third.kind, third.online, third.dc), (NodeKind::Arbitrator, true, true));
        assert_eq!(status.dc.as_deref(), Some("n3"));
        let all = explain_into(&cib, WallTime(0), &options, ExplainScope::Everything, ()).resources;
        let third = all[0].nodes.iter().find(|one| one.node == "n3").unwrap();
        assert_eq!(third.unavailable, [Unavailable::Arbitrator]);
    }
}
