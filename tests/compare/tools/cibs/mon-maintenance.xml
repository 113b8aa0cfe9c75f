<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="9" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" cib-last-written="Tue Nov 14 22:13:20 2023" update-origin="alder" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="options-dc-version" name="dc-version" value="3.0.0"/>
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="options-node-health-strategy" name="node-health-strategy" value="migrate-on-red"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alder"/>
      <node id="2" uname="birch">
        <instance_attributes id="node-2-instance_attributes">
          <nvpair id="node-2-instance_attributes-maintenance" name="maintenance" value="true"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="vip" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="vip-meta_attributes">
          <nvpair id="vip-meta_attributes-maintenance" name="maintenance" value="true"/>
        </meta_attributes>
      </primitive>
      <primitive id="loose" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="loose-meta_attributes">
          <nvpair id="loose-meta_attributes-is-managed" name="is-managed" value="false"/>
        </meta_attributes>
      </primitive>
      <primitive id="held" class="ocf" provider="pacemaker" type="Dummy"/>
      <group id="web">
        <meta_attributes id="web-meta_attributes">
          <nvpair id="web-meta_attributes-maintenance" name="maintenance" value="true"/>
        </meta_attributes>
        <primitive id="disk" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="site" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <group id="off">
        <meta_attributes id="off-meta_attributes">
          <nvpair id="off-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
        <primitive id="first" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="second" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta_attributes">
          <nvpair id="db-clone-meta_attributes-promotable" name="promotable" value="true"/>
          <nvpair id="db-clone-meta_attributes-target-role" name="target-role" value="Unpromoted"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
      <clone id="tool-clone">
        <meta_attributes id="tool-clone-meta_attributes">
          <nvpair id="tool-clone-meta_attributes-maintenance" name="maintenance" value="true"/>
        </meta_attributes>
        <primitive id="tool" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
      <bundle id="plain">
        <docker image="plain:1"/>
        <meta_attributes id="plain-meta_attributes">
          <nvpair id="plain-meta_attributes-maintenance" name="maintenance" value="true"/>
        </meta_attributes>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-0" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-1-1" name="#health-disk" value="red"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_start_0" operation="start" transition-key="47:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;47:1:0:00000000-0000-0000-0000-000000000000" call-id="47" rc-code="0" op-status="0" interval="0" last-rc-change="1700000047" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="loose" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="loose_last_0" operation_key="loose_start_0" operation="start" transition-key="48:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;48:1:0:00000000-0000-0000-0000-000000000000" call-id="48" rc-code="0" op-status="0" interval="0" last-rc-change="1700000048" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" transition-key="49:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;49:1:0:00000000-0000-0000-0000-000000000000" call-id="49" rc-code="0" op-status="0" interval="0" last-rc-change="1700000049" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="site_last_0" operation_key="site_start_0" operation="start" transition-key="50:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;50:1:0:00000000-0000-0000-0000-000000000000" call-id="50" rc-code="0" op-status="0" interval="0" last-rc-change="1700000050" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" transition-key="51:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;51:1:0:00000000-0000-0000-0000-000000000000" call-id="51" rc-code="0" op-status="0" interval="0" last-rc-change="1700000051" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="tool" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="tool_last_0" operation_key="tool_start_0" operation="start" transition-key="52:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;52:1:0:00000000-0000-0000-0000-000000000000" call-id="52" rc-code="0" op-status="0" interval="0" last-rc-change="1700000052" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="birch" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-0" name="#feature-set" value="3.20.0"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="held" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="held_last_0" operation_key="held_start_0" operation="start" transition-key="53:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;53:1:0:00000000-0000-0000-0000-000000000000" call-id="53" rc-code="0" op-status="0" interval="0" last-rc-change="1700000053" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
