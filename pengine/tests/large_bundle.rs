//! Tests the placement of a colocated bundle with many replicas, each of which adds a guest node.

use std::collections::BTreeMap;

use model::WallTime;
use pengine::Options;

/// A bundle with 200 replicas, and a resource that must run at the same site but only on `birch`.
/// The sites of `alder` and `birch` differ only in case, and `cedar` has none. The location rule
/// matches the guest nodes too, so each part of the bundle has a score on each guest node.
const CLUSTER: &str = r##"<cib crm_feature_set="3.20.1" validate-with="none" have-quorum="1"><configuration>
    <crm_config><cluster_property_set id="p"><nvpair id="p-1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="alder"><instance_attributes id="a"><nvpair id="a-1" name="site" value="East"/></instance_attributes></node>
      <node id="2" uname="birch"><instance_attributes id="b"><nvpair id="b-1" name="site" value="EAST"/></instance_attributes></node>
      <node id="3" uname="cedar"/>
    </nodes>
    <resources>
      <bundle id="shop">
        <podman image="localhost/shop" replicas="200" replicas-per-host="100"/>
        <network ip-range-start="192.0.2.1" host-netmask="24"/>
        <primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>
      </bundle>
      <primitive id="proxy" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_colocation id="proxy-with-shop" rsc="proxy" with-rsc="shop" score="INFINITY" node-attribute="site"/>
      <rsc_location id="anywhere" rsc="shop"><rule id="r" score="1"><expression id="e" attribute="#kind" operation="defined"/></rule></rsc_location>
      <rsc_location id="not-alder" rsc="proxy" node="alder" score="-INFINITY"/>
      <rsc_location id="not-cedar" rsc="proxy" node="cedar" score="-INFINITY"/>
    </constraints></configuration><status>
    <node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="birch" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="3" uname="cedar" in_ccm="true" crmd="online" join="member" expected="member"/>
    </status></cib>"##;

#[test]
fn a_large_bundle_runs_at_the_site_that_its_dependent_allows() {
    let input = cib::parse(CLUSTER).expect("a well-formed document");
    let plan = pengine::schedule(&input, WallTime(0), &Options::default());
    let actions = plan.report.actions.iter();
    let placed: BTreeMap<&str, &str> = actions
        .filter_map(|action| Some((action.subject.as_str(), action.destination.as_deref()?)))
        .collect();
    let node = |id: &str| placed.get(id).copied();
    for number in 0..200 {
        let host = Some(if number % 2 == 0 { "alder" } else { "birch" });
        let guest = format!("shop-{number}");
        assert_eq!(node(&format!("shop-podman-{number}")), host, "{guest}");
        assert_eq!(node(&format!("shop-ip-192.0.2.{}", number + 1)), host, "{guest}");
        assert_eq!(node(&guest), host, "{guest}");
        assert_eq!(node(&format!("web:{number}")), Some(guest.as_str()));
    }
    assert_eq!(node("proxy"), Some("birch"));
}
