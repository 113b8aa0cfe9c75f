<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="9" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" cib-last-written="Tue Nov 14 22:13:20 2023" update-origin="alder" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="options-dc-version" name="dc-version" value="3.0.0"/>
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alder"/>
      <node id="2" uname="birch">
        <instance_attributes id="node-2-instance_attributes">
          <nvpair id="node-2-instance_attributes-standby" name="standby" value="on"/>
        </instance_attributes>
      </node>
      <node id="3" uname="cedar"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_dummy"/>
      <primitive id="vip" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="vip-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="absent" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="wrong" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="starting" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="lost" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="double" class="ocf" provider="pacemaker" type="Dummy"/>
      <group id="web">
        <primitive id="disk" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="site" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta_attributes">
          <nvpair id="db-clone-meta_attributes-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="db-monitor" name="monitor" interval="10s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="tool-clone">
        <primitive id="tool" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-0" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-1-1" name="fail-count-vip#monitor_10000" value="2"/>
          <nvpair id="status-1-2" name="last-failure-vip#monitor_10000" value="1700000100"/>
          <nvpair id="status-1-3" name="fail-count-site#start_0" value="INFINITY"/>
          <nvpair id="status-1-4" name="last-failure-site#start_0" value="1700000200"/>
          <nvpair id="status-1-5" name="fail-count-db#monitor_10000" value="1"/>
          <nvpair id="status-1-6" name="last-failure-db#monitor_10000" value="1700000300"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fence" class="stonith" type="fence_dummy">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_start_0" operation="start" transition-key="20:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;20:1:0:00000000-0000-0000-0000-000000000000" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1700000020" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="vip" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_start_0" operation="start" transition-key="21:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;21:1:0:00000000-0000-0000-0000-000000000000" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1700000021" exec-time="12" queue-time="0" exit-reason=""/>
            <lrm_rsc_op id="vip_last_failure_0" operation_key="vip_monitor_10000" operation="monitor" transition-key="22:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:7;22:1:0:00000000-0000-0000-0000-000000000000" call-id="22" rc-code="7" op-status="0" interval="10000" last-rc-change="1700000022" exec-time="12" queue-time="0" exit-reason="The address is gone"/>
          </lrm_resource>
          <lrm_resource id="absent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="absent_last_failure_0" operation_key="absent_monitor_0" operation="monitor" transition-key="23:1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:5;23:1:7:00000000-0000-0000-0000-000000000000" call-id="23" rc-code="5" op-status="0" interval="0" last-rc-change="1700000023" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="wrong" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="wrong_last_failure_0" operation_key="wrong_monitor_0" operation="monitor" transition-key="24:1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:2;24:1:7:00000000-0000-0000-0000-000000000000" call-id="24" rc-code="2" op-status="0" interval="0" last-rc-change="1700000024" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="starting" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="starting_last_0" operation_key="starting_start_0" operation="start" transition-key="25:1:0:00000000-0000-0000-0000-000000000000" transition-magic="-1:193;25:1:0:00000000-0000-0000-0000-000000000000" call-id="-1" rc-code="193" op-status="-1" interval="0" last-rc-change="1700000025" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="double" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="double_last_0" operation_key="double_start_0" operation="start" transition-key="26:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;26:1:0:00000000-0000-0000-0000-000000000000" call-id="26" rc-code="0" op-status="0" interval="0" last-rc-change="1700000026" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" transition-key="27:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;27:1:0:00000000-0000-0000-0000-000000000000" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1700000027" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="site_last_failure_0" operation_key="site_start_0" operation="start" transition-key="28:1:0:00000000-0000-0000-0000-000000000000" transition-magic="2:1;28:1:0:00000000-0000-0000-0000-000000000000" call-id="28" rc-code="1" op-status="2" interval="0" last-rc-change="1700000028" exec-time="12" queue-time="0" exit-reason=""/>
            <lrm_rsc_op id="site_last_0" operation_key="site_stop_0" operation="stop" transition-key="29:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;29:1:0:00000000-0000-0000-0000-000000000000" call-id="29" rc-code="0" op-status="0" interval="0" last-rc-change="1700000029" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" transition-key="30:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;30:1:0:00000000-0000-0000-0000-000000000000" call-id="30" rc-code="0" op-status="0" interval="0" last-rc-change="1700000030" exec-time="12" queue-time="0" exit-reason=""/>
            <lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_10000" operation="monitor" transition-key="31:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:1;31:1:0:00000000-0000-0000-0000-000000000000" call-id="31" rc-code="1" op-status="0" interval="10000" last-rc-change="1700000031" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="tool" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="tool_last_failure_0" operation_key="tool_monitor_0" operation="monitor" transition-key="32:1:7:00000000-0000-0000-0000-000000000000" transition-magic="7:5;32:1:7:00000000-0000-0000-0000-000000000000" call-id="32" rc-code="5" op-status="7" interval="0" last-rc-change="1700000032" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="removed" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="removed_last_0" operation_key="removed_start_0" operation="start" transition-key="33:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;33:1:0:00000000-0000-0000-0000-000000000000" call-id="33" rc-code="0" op-status="0" interval="0" last-rc-change="1700000033" exec-time="12" queue-time="0" exit-reason=""/>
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
          <lrm_resource id="double" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="double_last_0" operation_key="double_start_0" operation="start" transition-key="34:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;34:1:0:00000000-0000-0000-0000-000000000000" call-id="34" rc-code="0" op-status="0" interval="0" last-rc-change="1700000034" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" transition-key="35:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;35:1:0:00000000-0000-0000-0000-000000000000" call-id="35" rc-code="0" op-status="0" interval="0" last-rc-change="1700000035" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="tool" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="tool_last_failure_0" operation_key="tool_monitor_0" operation="monitor" transition-key="36:1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:2;36:1:7:00000000-0000-0000-0000-000000000000" call-id="36" rc-code="2" op-status="0" interval="0" last-rc-change="1700000036" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="cedar" in_ccm="false" crmd="offline" join="down" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="lost" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="lost_last_0" operation_key="lost_start_0" operation="start" transition-key="37:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;37:1:0:00000000-0000-0000-0000-000000000000" call-id="37" rc-code="0" op-status="0" interval="0" last-rc-change="1700000037" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
