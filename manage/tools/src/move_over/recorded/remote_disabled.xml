<cib validate-with="pacemaker-3.5" epoch="8" num_updates="13" admin_epoch="0" cib-last-written="Sat Jan  2 08:44:42 2027" update-origin="ser1" update-client="cibadmin" update-user="root" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="quick" name="dc-deadtime" value="5s"/>
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="chaos"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ser1"/>
      <node id="2" uname="ser2"/>
      <node type="remote" id="ser3" uname="ser3">
        <instance_attributes id="nodes-ser3">
          <nvpair id="nodes-ser3-rack" name="rack" value="r1"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_lab"/>
      <primitive id="ser3" class="ocf" provider="pacemaker" type="remote">
        <meta_attributes id="ser3-meta_attributes">
          <nvpair id="ser3-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
        <instance_attributes id="i">
          <nvpair id="server" name="server" value="ser3"/>
        </instance_attributes>
        <operations>
          <op id="mon" name="monitor" interval="60s" timeout="30s"/>
        </operations>
      </primitive>
      <primitive id="web" class="ocf" provider="chaos" type="Journal">
        <operations>
          <op id="wm" name="monitor" interval="5s"/>
        </operations>
      </primitive>
      <primitive id="only" class="ocf" provider="chaos" type="Journal"/>
      <primitive id="home" class="ocf" provider="chaos" type="Journal"/>
    </resources>
    <constraints>
      <rsc_location id="l1" rsc="web" node="ser3" score="100"/>
      <rsc_location id="l2" rsc="only" node="ser1" score="-INFINITY"/>
      <rsc_location id="l3" rsc="only" node="ser2" score="-INFINITY"/>
      <rsc_location id="l4" rsc="home" node="ser1" score="100"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="ser1" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="ser3" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="ser3_last_0" operation_key="ser3_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;5:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1798879482" exec-time="0" queue-time="0" op-digest="4138ea52768f1d75b701b75d0188bb25" op-force-restart="  port server  " op-restart-digest="4138ea52768f1d75b701b75d0188bb25"/>
            <lrm_rsc_op id="ser3_monitor_60000" operation_key="ser3_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="8:1:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;8:1:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1798879467" exec-time="0" queue-time="0" op-digest="53c817b701f6672672d21189a734a702"/>
          </lrm_resource>
          <lrm_resource id="power" type="fence_lab" class="stonith">
            <lrm_rsc_op id="power_last_0" operation_key="power_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="1:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:7;1:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1798879466" exec-time="13" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="web" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="7:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;7:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1798879482" exec-time="29" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="web_monitor_5000" operation_key="web_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="8:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;8:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="21" rc-code="0" op-status="0" interval="5000" last-rc-change="1798879482" exec-time="22" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="only" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="only_last_0" operation_key="only_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="4:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:7;4:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="14" rc-code="7" op-status="0" interval="0" last-rc-change="1798879466" exec-time="14" queue-time="1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="home" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="home_last_0" operation_key="home_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="11:2:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;11:2:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="19" rc-code="0" op-status="0" interval="0" last-rc-change="1798879468" exec-time="18" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="ser2" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.16.1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="ser3" type="remote" class="ocf" provider="pacemaker">
            <lrm_rsc_op id="ser3_last_0" operation_key="ser3_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="7:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:7;7:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798879466" exec-time="0" queue-time="0" op-digest="4138ea52768f1d75b701b75d0188bb25" op-force-restart="  port server  " op-restart-digest="4138ea52768f1d75b701b75d0188bb25"/>
          </lrm_resource>
          <lrm_resource id="web" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="8:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:7;8:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser2" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1798879466" exec-time="18" queue-time="1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="only" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="only_last_0" operation_key="only_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="9:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:7;9:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser2" call-id="13" rc-code="7" op-status="0" interval="0" last-rc-change="1798879466" exec-time="24" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="home" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="home_last_0" operation_key="home_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="10:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:7;10:0:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser2" call-id="17" rc-code="7" op-status="0" interval="0" last-rc-change="1798879466" exec-time="18" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="power" type="fence_lab" class="stonith">
            <lrm_rsc_op id="power_last_0" operation_key="power_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="14:0:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;14:0:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser2" call-id="19" rc-code="0" op-status="0" interval="0" last-rc-change="1798879466" exec-time="91" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state remote_node="true" id="ser3" uname="ser3" in_ccm="false" crm-debug-origin="peer_update_callback" node_fenced="0">
      <lrm id="ser3">
        <lrm_resources>
          <lrm_resource id="web" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="web_last_0" operation_key="web_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="6:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;6:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1798879482" exec-time="12" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="web_monitor_5000" operation_key="web_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="10:1:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;10:1:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="13" rc-code="0" op-status="0" interval="5000" last-rc-change="1798879468" exec-time="8" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="only" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="only_last_0" operation_key="only_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="9:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:0;9:3:0:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="28" rc-code="0" op-status="0" interval="0" last-rc-change="1798879482" exec-time="22" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="home" type="Journal" class="ocf" provider="chaos">
            <lrm_rsc_op id="home_last_0" operation_key="home_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="3:1:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" transition-magic="0:7;3:1:7:6ea1810e-91f5-4b0d-903f-34e49bb467c8" exit-reason="" on_node="ser1" call-id="17" rc-code="7" op-status="0" interval="0" last-rc-change="1798879468" exec-time="3" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
