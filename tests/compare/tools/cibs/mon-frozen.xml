<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="9" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" cib-last-written="Tue Nov 14 22:13:20 2023" update-origin="alder" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="options-dc-version" name="dc-version" value="3.0.0"/>
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="options-maintenance-mode" name="maintenance-mode" value="true"/>
        <nvpair id="options-symmetric-cluster" name="symmetric-cluster" value="false"/>
        <nvpair id="options-stonith-timeout" name="stonith-timeout" value="2min"/>
        <nvpair id="options-priority-fencing-delay" name="priority-fencing-delay" value="5"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alder"/>
    </nodes>
    <resources>
      <primitive id="vip" class="ocf" provider="pacemaker" type="Dummy"/>
      <group id="web">
        <primitive id="disk" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-0" name="#feature-set" value="3.20.0"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_start_0" operation="start" transition-key="54:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;54:1:0:00000000-0000-0000-0000-000000000000" call-id="54" rc-code="0" op-status="0" interval="0" last-rc-change="1700000054" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
