<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" validate-with="pacemaker-3.9">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-0" name="stonith-enabled" value="false"/><nvpair id="o-1" name="placement-strategy" value="utilization"/><nvpair id="o-2" name="node-health-strategy" value="migrate-on-red"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="ser1"><utilization id="u"><nvpair id="u-0" name="cpu" value="4"/></utilization></node>
      <node id="2" uname="ser2"/>
    </nodes>
    <resources>
      <primitive id="vm1" class="ocf" provider="test" type="Address"><utilization id="u1"><nvpair id="u1-0" name="cpu" value="3"/></utilization></primitive>
      <primitive id="vm2" class="ocf" provider="test" type="Address"><utilization id="u2"><nvpair id="u2-0" name="cpu" value="3"/></utilization></primitive>
      <primitive id="job" class="ocf" provider="test" type="Address"/>
      <primitive id="linked" class="ocf" provider="test" type="Address"/>
      <primitive id="shop" class="ocf" provider="test" type="Address"/>
      <primitive id="loose" class="ocf" provider="test" type="Address"><meta_attributes id="m"><nvpair id="m-0" name="is-managed" value="false"/></meta_attributes></primitive>
      <primitive id="ser4" class="ocf" provider="pacemaker" type="remote"><meta_attributes id="r"><nvpair id="r-0" name="target-role" value="Stopped"/></meta_attributes></primitive>
      <primitive id="box" class="ocf" provider="test" type="Address"><meta_attributes id="b"><nvpair id="b-0" name="remote-node" value="inner"/><nvpair id="b-1" name="target-role" value="Stopped"/></meta_attributes></primitive>
    </resources>
    <constraints>
      <rsc_location id="night" rsc="job"><rule id="n" score="-INFINITY"><date_expression id="n1" operation="lt" end="2999-01-01"/></rule></rsc_location>
      <rsc_location id="future" rsc="job"><rule id="f" score="-INFINITY"><date_expression id="f1" operation="gt" start="2999-06-01"/></rule></rsc_location>
      <rsc_location id="link" rsc="linked"><rule id="l" score="-INFINITY"><expression id="l1" attribute="uplink" operation="not_defined"/></rule></rsc_location>
      <rsc_ticket id="site" rsc="shop" ticket="T"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
      <lrm_resource id="vm1" class="ocf" provider="test" type="Address"><lrm_rsc_op id="vm1_last_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource>
      <lrm_resource id="loose" class="ocf" provider="test" type="Address"><lrm_rsc_op id="loose_last_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource>
    </lrm_resources></lrm></node_state>
    <node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="2"><instance_attributes id="h"><nvpair id="h-0" name="#health-disk" value="red"/></instance_attributes></transient_attributes></node_state>
    <tickets><ticket_state id="T" granted="false" owner="7" expires="32503680000" booth-cfg-name="booth"/></tickets>
  </status>
</cib>
