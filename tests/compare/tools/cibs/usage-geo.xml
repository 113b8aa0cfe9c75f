<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="42" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="geo"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="geo1"/>
      <node id="2" uname="geo2"/>
    </nodes>
    <resources>
      <group id="ledger">
        <primitive id="ledger-ip" class="ocf" provider="pacemaker" type="Dummy">
          <operations>
            <op id="ledger-ip-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
        <primitive id="ledger-app" class="ocf" provider="pacemaker" type="Dummy">
          <operations>
            <op id="ledger-app-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
      </group>
      <primitive id="archive" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="archive-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="indexer" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="indexer-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="edge" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="edge-instance_attributes">
          <nvpair id="edge-instance_attributes-server" name="server" value="edge"/>
        </instance_attributes>
        <operations>
          <op id="edge-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <bundle id="portal">
        <podman image="localhost/portal" replicas="2"/>
        <network control-port="3122"/>
        <primitive id="portal-app" class="ocf" provider="pacemaker" type="Dummy">
          <operations>
            <op id="portal-app-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
      </bundle>
    </resources>
    <constraints>
      <rsc_ticket id="ledger-needs-ticket" rsc="ledger" ticket="ticket-ledger" loss-policy="fence"/>
      <rsc_ticket id="archive-set" ticket="ticket-archive" loss-policy="stop">
        <resource_set id="archive-set-1">
          <resource_ref id="archive"/>
          <resource_ref id="indexer"/>
        </resource_set>
      </rsc_ticket>
      <rsc_colocation id="together" score="100">
        <resource_set id="together-1">
          <resource_ref id="archive"/>
          <resource_ref id="indexer"/>
        </resource_set>
      </rsc_colocation>
      <rsc_location id="ledger-connected" rsc="ledger">
        <rule id="ledger-connected-rule" score="-INFINITY">
          <expression id="ledger-connected-expr" attribute="pingd" operation="not_defined"/>
        </rule>
      </rsc_location>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="geo1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-pingd" name="pingd" value="1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="ledger-ip" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="ledger-ip_last_0" operation_key="ledger-ip_start_0" operation="start" transition-key="43:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;43:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="43" rc-code="0" op-status="0" interval="0" last-rc-change="1700000043" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="ledger-ip_monitor_10000" operation_key="ledger-ip_monitor_10000" operation="monitor" transition-key="44:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;44:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="44" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000044" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="ledger-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="ledger-app_last_0" operation_key="ledger-app_start_0" operation="start" transition-key="45:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;45:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="45" rc-code="0" op-status="0" interval="0" last-rc-change="1700000045" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="ledger-app_monitor_10000" operation_key="ledger-app_monitor_10000" operation="monitor" transition-key="46:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;46:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="46" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000046" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="archive" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="archive_last_0" operation_key="archive_monitor_0" operation="monitor" transition-key="47:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;47:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="47" rc-code="7" op-status="0" interval="0" last-rc-change="1700000047" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="indexer" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="indexer_last_0" operation_key="indexer_monitor_0" operation="monitor" transition-key="48:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;48:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="48" rc-code="7" op-status="0" interval="0" last-rc-change="1700000048" exec-time="31" queue-time="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="geo2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-pingd" name="pingd" value="1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="ledger-ip" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="ledger-ip_last_0" operation_key="ledger-ip_monitor_0" operation="monitor" transition-key="49:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;49:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="49" rc-code="7" op-status="0" interval="0" last-rc-change="1700000049" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="ledger-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="ledger-app_last_0" operation_key="ledger-app_monitor_0" operation="monitor" transition-key="50:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;50:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="50" rc-code="7" op-status="0" interval="0" last-rc-change="1700000050" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="archive" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="archive_last_0" operation_key="archive_monitor_0" operation="monitor" transition-key="51:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;51:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="51" rc-code="7" op-status="0" interval="0" last-rc-change="1700000051" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="indexer" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="indexer_last_0" operation_key="indexer_monitor_0" operation="monitor" transition-key="52:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;52:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="52" rc-code="7" op-status="0" interval="0" last-rc-change="1700000052" exec-time="31" queue-time="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <tickets>
      <ticket_state id="ticket-ledger" granted="true" last-granted="1700000000" owner="1084752130" expires="1700000600" term="12" booth-cfg-name="booth"/>
      <ticket_state id="ticket-archive" granted="false" owner="-1" expires="0" term="3"/>
    </tickets>
  </status>
</cib>
