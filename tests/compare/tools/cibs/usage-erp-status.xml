<cib crm_feature_set="3.20.0" validate-with="pacemaker-4.0" epoch="41" num_updates="40" admin_epoch="0" have-quorum="1" dc-uuid="1" cib-last-written="Mon Mar  4 09:12:40 2024" update-origin="nfs1" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="true"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="erp"/>
        <nvpair id="cib-bootstrap-options-stonith-watchdog-timeout" name="stonith-watchdog-timeout" value="10s"/>
        <nvpair id="cib-bootstrap-options-placement-strategy" name="placement-strategy" value="balanced"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="erp1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-site" name="site" value="a"/>
        </instance_attributes>
        <utilization id="nodes-1-use">
          <nvpair id="nodes-1-use-cpu" name="cpu" value="8"/>
        </utilization>
      </node>
      <node id="2" uname="erp2">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-site" name="site" value="a"/>
        </instance_attributes>
        <utilization id="nodes-2-use">
          <nvpair id="nodes-2-use-cpu" name="cpu" value="8"/>
        </utilization>
      </node>
      <node id="3" uname="erp3">
        <instance_attributes id="nodes-3">
          <nvpair id="nodes-3-site" name="site" value="b"/>
        </instance_attributes>
        <utilization id="nodes-3-use">
          <nvpair id="nodes-3-use-cpu" name="cpu" value="8"/>
        </utilization>
      </node>
    </nodes>
    <resources>
      <clone id="pg-clone">
        <primitive id="pg" class="ocf" type="pgsql" provider="heartbeat">
          <operations>
            <op id="pg-monitor-p" name="monitor" interval="10s" role="Promoted"/>
            <op id="pg-monitor-u" name="monitor" interval="20s" role="Unpromoted"/>
          </operations>
        </primitive>
        <meta_attributes id="pg-meta">
          <nvpair id="pg-meta-promotable" name="promotable" value="true"/>
        </meta_attributes>
      </clone>
      <primitive id="app" class="ocf" type="tomcat" provider="heartbeat">
        <utilization id="app-use">
          <nvpair id="app-use-cpu" name="cpu" value="4"/>
        </utilization>
        <operations>
          <op id="app-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="batch" class="systemd" type="batch">
        <utilization id="batch-use">
          <nvpair id="batch-use-cpu" name="cpu" value="6"/>
        </utilization>
        <operations>
          <op id="batch-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="edge" class="ocf" type="remote" provider="pacemaker">
        <instance_attributes id="edge-params">
          <nvpair id="edge-params-server" name="server" value="192.0.2.30"/>
        </instance_attributes>
        <operations>
          <op id="edge-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="vm" class="ocf" type="VirtualDomain" provider="heartbeat">
        <instance_attributes id="vm-params">
          <nvpair id="vm-params-config" name="config" value="/etc/vm.xml"/>
        </instance_attributes>
        <meta_attributes id="vm-meta">
          <nvpair id="vm-meta-allow-migrate" name="allow-migrate" value="true"/>
        </meta_attributes>
        <operations>
          <op id="vm-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="proxy" class="ocf" type="nginx" provider="heartbeat">
        <operations>
          <op id="proxy-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="pg-not-edge" rsc="pg-clone" node="edge" score="-INFINITY" resource-discovery="never"/>
      <rsc_location id="proxy-on-edge" rsc="proxy" node="edge" score="200"/>
      <rsc_location id="cli-ban-app-on-erp1" rsc="app" role="Started">
        <rule id="cli-ban-app-on-erp1-rule" score="-INFINITY" boolean-op="and">
          <expression id="ban-node" attribute="#uname" operation="eq" value="erp1" type="string"/>
          <date_expression id="ban-end" operation="lt" end="2024-03-04 12:00:00 +01:00"/>
        </rule>
      </rsc_location>
      <rsc_location id="batch-weekdays" rsc="batch">
        <rule id="office" score="-INFINITY">
          <date_expression id="office-1" operation="date_spec">
            <date_spec id="office-2" years="2024" hours="9-16" weekdays="1-5"/>
          </date_expression>
        </rule>
      </rsc_location>
      <rsc_ticket id="app-ticket" rsc="app" ticket="site" loss-policy="fence"/>
      <rsc_order id="chain">
        <resource_set id="chain-1">
          <resource_ref id="pg-clone"/>
          <resource_ref id="app"/>
          <resource_ref id="proxy"/>
        </resource_set>
      </rsc_order>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="freeze">
        <rule id="freeze-rule">
          <date_expression id="freeze-1" operation="in_range" start="2024-12-20">
            <duration id="freeze-2" weeks="2"/>
          </date_expression>
        </rule>
        <nvpair id="freeze-stick" name="resource-stickiness" value="INFINITY"/>
      </meta_attributes>
    </rsc_defaults>
    <tags>
      <tag id="front">
        <obj_ref id="app"/>
        <obj_ref id="proxy"/>
      </tag>
    </tags>
  </configuration>
  <status>
    <node_state id="1" uname="erp1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-master-pg" name="master-pg" value="1000"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="proxy" class="ocf" provider="heartbeat" type="nginx">
            <lrm_rsc_op id="proxy_last_0" operation_key="proxy_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="app" class="ocf" provider="heartbeat" type="tomcat">
            <lrm_rsc_op id="app_last_0" operation_key="app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="batch" class="systemd" type="batch">
            <lrm_rsc_op id="batch_last_0" operation_key="batch_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm_last_0" operation_key="vm_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="346ff72a0afdab7f19dcf22d58aa4358"/>
            <lrm_rsc_op id="vm_monitor_30000" operation_key="vm_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="9a8a92b72e5be4d19413ab9c48eeb712"/>
          </lrm_resource>
          <lrm_resource id="pg" class="ocf" provider="heartbeat" type="pgsql">
            <lrm_rsc_op id="pg_last_0" operation_key="pg_promote_0" operation="promote" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="pg_monitor_10000" operation_key="pg_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="4:-1:8:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:8;4:-1:8:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="4" rc-code="8" op-status="0" interval="10000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="edge" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="edge_last_0" operation_key="edge_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="d75ffdf9bece9d7cc2d13263a82ac9bd"/>
            <lrm_rsc_op id="edge_monitor_30000" operation_key="edge_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp1" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="73230bd75d04fe150f3e220b70a36771"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="erp2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-master-pg" name="master-pg" value="500"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="proxy" class="ocf" provider="heartbeat" type="nginx">
            <lrm_rsc_op id="proxy_last_0" operation_key="proxy_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="app" class="ocf" provider="heartbeat" type="tomcat">
            <lrm_rsc_op id="app_last_0" operation_key="app_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="app_monitor_30000" operation_key="app_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="batch" class="systemd" type="batch">
            <lrm_rsc_op id="batch_last_0" operation_key="batch_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm_last_0" operation_key="vm_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="346ff72a0afdab7f19dcf22d58aa4358"/>
          </lrm_resource>
          <lrm_resource id="pg" class="ocf" provider="heartbeat" type="pgsql">
            <lrm_rsc_op id="pg_last_0" operation_key="pg_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="pg_monitor_20000" operation_key="pg_monitor_20000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="3" rc-code="0" op-status="0" interval="20000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="edge" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="edge_last_0" operation_key="edge_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="d75ffdf9bece9d7cc2d13263a82ac9bd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="erp3" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-master-pg" name="master-pg" value="333"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="proxy" class="ocf" provider="heartbeat" type="nginx">
            <lrm_rsc_op id="proxy_last_0" operation_key="proxy_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="app" class="ocf" provider="heartbeat" type="tomcat">
            <lrm_rsc_op id="app_last_0" operation_key="app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="batch" class="systemd" type="batch">
            <lrm_rsc_op id="batch_last_0" operation_key="batch_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="batch_monitor_30000" operation_key="batch_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm_last_0" operation_key="vm_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="346ff72a0afdab7f19dcf22d58aa4358"/>
          </lrm_resource>
          <lrm_resource id="pg" class="ocf" provider="heartbeat" type="pgsql">
            <lrm_rsc_op id="pg_last_0" operation_key="pg_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="pg_monitor_20000" operation_key="pg_monitor_20000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="3" rc-code="0" op-status="0" interval="20000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="edge" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="edge_last_0" operation_key="edge_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="erp3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="d75ffdf9bece9d7cc2d13263a82ac9bd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <tickets>
      <ticket_state id="site" granted="true" last-granted="1709540000"/>
    </tickets>
    <node_state id="edge" uname="edge">
      <lrm id="edge">
        <lrm_resources>
          <lrm_resource id="proxy" class="ocf" provider="heartbeat" type="nginx">
            <lrm_rsc_op id="proxy_last_0" operation_key="proxy_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="edge" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="proxy_monitor_30000" operation_key="proxy_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="edge" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="app" class="ocf" provider="heartbeat" type="tomcat">
            <lrm_rsc_op id="app_last_0" operation_key="app_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="edge" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="batch" class="systemd" type="batch">
            <lrm_rsc_op id="batch_last_0" operation_key="batch_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="edge" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm_last_0" operation_key="vm_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="edge" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="346ff72a0afdab7f19dcf22d58aa4358"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
