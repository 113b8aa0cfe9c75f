<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="42" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="erp"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="erp1"/>
      <node id="2" uname="erp2"/>
      <node id="3" uname="erp3">
        <instance_attributes id="nodes-3">
          <nvpair id="nodes-3-standby" name="standby" value="on"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="fence-erp" class="stonith" type="fence_ipmilan">
        <instance_attributes id="fence-erp-instance_attributes">
          <nvpair id="fence-erp-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="erp1 erp2 erp3"/>
          <nvpair id="fence-erp-instance_attributes-ip" name="ip" value="192.0.2.9"/>
          <nvpair id="fence-erp-instance_attributes-password" name="password" value="secret"/>
        </instance_attributes>
        <operations>
          <op id="fence-erp-monitor-interval-60s" name="monitor" interval="60s" timeout="20s"/>
        </operations>
      </primitive>
      <group id="erp">
        <primitive id="erp-fs" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="erp-fs-instance_attributes">
            <nvpair id="erp-fs-instance_attributes-device" name="device" value="/dev/drbd0"/>
            <nvpair id="erp-fs-instance_attributes-directory" name="directory" value="/srv/erp"/>
            <nvpair id="erp-fs-instance_attributes-fstype" name="fstype" value="xfs"/>
          </instance_attributes>
          <operations>
            <op id="erp-fs-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
        <primitive id="erp-ip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="erp-ip-instance_attributes">
            <nvpair id="erp-ip-instance_attributes-ip" name="ip" value="192.0.2.10"/>
            <nvpair id="erp-ip-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="erp-ip-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
        <primitive id="erp-app" class="ocf" provider="pacemaker" type="Dummy">
          <instance_attributes id="erp-app-instance_attributes">
            <nvpair id="erp-app-instance_attributes-fake" name="fake" value="prod"/>
          </instance_attributes>
          <meta_attributes id="erp-app-meta_attributes">
            <nvpair id="erp-app-meta_attributes-migration-threshold" name="migration-threshold" value="3"/>
            <nvpair id="erp-app-meta_attributes-failure-timeout" name="failure-timeout" value="0"/>
          </meta_attributes>
          <utilization id="erp-app-utilization">
            <nvpair id="erp-app-utilization-memory" name="memory" value="2048"/>
          </utilization>
          <operations>
            <op id="erp-app-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
        <meta_attributes id="erp-meta_attributes">
          <nvpair id="erp-meta_attributes-target-role" name="target-role" value="Started"/>
        </meta_attributes>
      </group>
      <clone id="pg-clone">
        <primitive id="pg" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="pg-monitor-interval-10s" name="monitor" interval="10s" timeout="20s" role="Promoted"/>
            <op id="pg-monitor-interval-11s" name="monitor" interval="11s" timeout="20s" role="Unpromoted"/>
          </operations>
        </primitive>
        <meta_attributes id="pg-clone-meta_attributes">
          <nvpair id="pg-clone-meta_attributes-promotable" name="promotable" value="true"/>
          <nvpair id="pg-clone-meta_attributes-promoted-max" name="promoted-max" value="1"/>
          <nvpair id="pg-clone-meta_attributes-clone-max" name="clone-max" value="2"/>
          <nvpair id="pg-clone-meta_attributes-notify" name="notify" value="true"/>
        </meta_attributes>
      </clone>
      <clone id="agent-clone">
        <primitive id="agent" class="ocf" provider="pacemaker" type="Dummy">
          <operations>
            <op id="agent-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="report" class="ocf" provider="pacemaker" type="Dummy" description="Nightly reports">
        <instance_attributes id="report-instance_attributes">
          <nvpair id="report-instance_attributes-fake" name="fake" value="daily"/>
        </instance_attributes>
        <operations>
          <op id="report-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="backup" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="backup-meta_attributes">
          <nvpair id="backup-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
        <operations>
          <op id="backup-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="legacy" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="legacy-meta_attributes">
          <nvpair id="legacy-meta_attributes-is-managed" name="is-managed" value="false"/>
        </meta_attributes>
        <operations>
          <op id="legacy-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="mailer" class="systemd" type="postfix">
        <operations>
          <op id="mailer-monitor-interval-10s" name="monitor" interval="10s" timeout="20s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="erp-prefers-erp1" rsc="erp" node="erp1" score="50"/>
      <rsc_location id="cli-prefer-mailer" rsc="mailer" role="Started" node="erp2" score="INFINITY"/>
      <rsc_location id="cli-ban-mailer-on-erp1" rsc="mailer" role="Started" node="erp1" score="-INFINITY"/>
      <rsc_colocation id="erp-with-pg" rsc="erp" with-rsc="pg-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_colocation id="backup-with-erp" rsc="backup" with-rsc="erp" score="INFINITY"/>
      <rsc_order id="pg-then-erp" first="pg-clone" first-action="promote" then="erp" then-action="start"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-resource-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="erp1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-master-pg" name="master-pg" value="10"/>
          <nvpair id="status-1-fail-count-erp-app.monitor_10000" name="fail-count-erp-app#monitor_10000" value="2"/>
          <nvpair id="status-1-last-failure-erp-app.monitor_10000" name="last-failure-erp-app#monitor_10000" value="1700000009"/>
          <nvpair id="status-1-fail-count-report.start_0" name="fail-count-report#start_0" value="INFINITY"/>
          <nvpair id="status-1-last-failure-report.start_0" name="last-failure-report#start_0" value="1700000016"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fence-erp" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence-erp_last_0" operation_key="fence-erp_start_0" operation="start" transition-key="1:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;1:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000001" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="fence-erp_monitor_60000" operation_key="fence-erp_monitor_60000" operation="monitor" transition-key="2:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;2:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="2" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000002" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="erp-fs_last_0" operation_key="erp-fs_start_0" operation="start" transition-key="3:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;3:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000003" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="erp-fs_monitor_10000" operation_key="erp-fs_monitor_10000" operation="monitor" transition-key="4:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;4:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="4" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000004" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-ip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="erp-ip_last_0" operation_key="erp-ip_start_0" operation="start" transition-key="5:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;5:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000005" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="erp-ip_monitor_10000" operation_key="erp-ip_monitor_10000" operation="monitor" transition-key="6:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;6:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="6" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000006" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="erp-app_last_failure_0" operation_key="erp-app_monitor_10000" operation="monitor" transition-key="7:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;7:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="7" rc-code="7" op-status="0" interval="10000" last-rc-change="1700000007" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="erp-app_last_0" operation_key="erp-app_start_0" operation="start" transition-key="8:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;8:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1700000008" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="erp-app_monitor_10000" operation_key="erp-app_monitor_10000" operation="monitor" transition-key="9:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;9:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="9" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000009" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="pg" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="pg_last_0" operation_key="pg_promote_0" operation="promote" transition-key="10:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;10:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1700000010" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="pg_monitor_10000" operation_key="pg_monitor_10000" operation="monitor" transition-key="11:4:8:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:8;11:4:8:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="11" rc-code="8" op-status="0" interval="10000" last-rc-change="1700000011" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" transition-key="12:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;12:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1700000012" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="agent_monitor_10000" operation_key="agent_monitor_10000" operation="monitor" transition-key="13:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;13:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="13" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000013" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="report" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="report_last_failure_0" operation_key="report_start_0" operation="start" transition-key="14:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:1;14:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="No space left" call-id="14" rc-code="1" op-status="0" interval="0" last-rc-change="1700000014" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="report_last_0" operation_key="report_stop_0" operation="stop" transition-key="15:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;15:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="15" rc-code="0" op-status="0" interval="0" last-rc-change="1700000015" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="backup" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="backup_last_0" operation_key="backup_monitor_0" operation="monitor" transition-key="16:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;16:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="16" rc-code="7" op-status="0" interval="0" last-rc-change="1700000016" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="legacy" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="legacy_last_0" operation_key="legacy_monitor_0" operation="monitor" transition-key="17:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;17:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="17" rc-code="7" op-status="0" interval="0" last-rc-change="1700000017" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="mailer" class="systemd" type="postfix">
            <lrm_rsc_op id="mailer_last_0" operation_key="mailer_monitor_0" operation="monitor" transition-key="18:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;18:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="18" rc-code="7" op-status="0" interval="0" last-rc-change="1700000018" exec-time="31" queue-time="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="erp2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-master-pg" name="master-pg" value="5"/>
          <nvpair id="status-2-fail-count-pg.monitor_11000" name="fail-count-pg#monitor_11000" value="1"/>
          <nvpair id="status-2-last-failure-pg.monitor_11000" name="last-failure-pg#monitor_11000" value="1700000020"/>
          <nvpair id="status-2-fail-count-pg.promote_0" name="fail-count-pg#promote_0" value="3"/>
          <nvpair id="status-2-last-failure-pg.promote_0" name="last-failure-pg#promote_0" value="1700000019"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="fence-erp" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence-erp_last_0" operation_key="fence-erp_monitor_0" operation="monitor" transition-key="19:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;19:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="19" rc-code="7" op-status="0" interval="0" last-rc-change="1700000019" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="erp-fs_last_0" operation_key="erp-fs_monitor_0" operation="monitor" transition-key="20:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;20:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="20" rc-code="7" op-status="0" interval="0" last-rc-change="1700000020" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-ip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="erp-ip_last_0" operation_key="erp-ip_monitor_0" operation="monitor" transition-key="21:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;21:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="21" rc-code="7" op-status="0" interval="0" last-rc-change="1700000021" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="erp-app_last_0" operation_key="erp-app_monitor_0" operation="monitor" transition-key="22:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;22:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="22" rc-code="7" op-status="0" interval="0" last-rc-change="1700000022" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="backup" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="backup_last_0" operation_key="backup_monitor_0" operation="monitor" transition-key="23:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;23:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="23" rc-code="7" op-status="0" interval="0" last-rc-change="1700000023" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="pg" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="pg_last_0" operation_key="pg_start_0" operation="start" transition-key="24:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;24:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="24" rc-code="0" op-status="0" interval="0" last-rc-change="1700000024" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="pg_monitor_11000" operation_key="pg_monitor_11000" operation="monitor" transition-key="25:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;25:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="25" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000025" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_start_0" operation="start" transition-key="26:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;26:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="26" rc-code="0" op-status="0" interval="0" last-rc-change="1700000026" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="agent_monitor_10000" operation_key="agent_monitor_10000" operation="monitor" transition-key="27:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;27:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="27" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000027" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="report" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="report_last_0" operation_key="report_start_0" operation="start" transition-key="28:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;28:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="28" rc-code="0" op-status="0" interval="0" last-rc-change="1700000028" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="report_monitor_10000" operation_key="report_monitor_10000" operation="monitor" transition-key="29:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;29:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="29" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000029" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="legacy" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="legacy_last_0" operation_key="legacy_start_0" operation="start" transition-key="30:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;30:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="30" rc-code="0" op-status="0" interval="0" last-rc-change="1700000030" exec-time="31" queue-time="0"/>
            <lrm_rsc_op id="legacy_monitor_10000" operation_key="legacy_monitor_10000" operation="monitor" transition-key="31:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:0;31:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="31" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000031" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="mailer" class="systemd" type="postfix">
            <lrm_rsc_op id="mailer_last_0" operation_key="mailer_start_0" operation="start" transition-key="32:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="-1:193;32:4:0:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="-1" rc-code="193" op-status="-1" interval="0" last-rc-change="1700000032" exec-time="31" queue-time="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="erp3" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-site" name="site" value="b"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="fence-erp" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence-erp_last_0" operation_key="fence-erp_monitor_0" operation="monitor" transition-key="33:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;33:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="33" rc-code="7" op-status="0" interval="0" last-rc-change="1700000033" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="erp-fs_last_0" operation_key="erp-fs_monitor_0" operation="monitor" transition-key="34:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;34:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="34" rc-code="7" op-status="0" interval="0" last-rc-change="1700000034" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-ip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="erp-ip_last_0" operation_key="erp-ip_monitor_0" operation="monitor" transition-key="35:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;35:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="35" rc-code="7" op-status="0" interval="0" last-rc-change="1700000035" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="erp-app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="erp-app_last_0" operation_key="erp-app_monitor_0" operation="monitor" transition-key="36:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;36:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="36" rc-code="7" op-status="0" interval="0" last-rc-change="1700000036" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="pg" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="pg_last_0" operation_key="pg_monitor_0" operation="monitor" transition-key="37:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;37:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="37" rc-code="7" op-status="0" interval="0" last-rc-change="1700000037" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="agent" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="agent_last_0" operation_key="agent_monitor_0" operation="monitor" transition-key="38:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;38:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="38" rc-code="7" op-status="0" interval="0" last-rc-change="1700000038" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="report" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="report_last_0" operation_key="report_monitor_0" operation="monitor" transition-key="39:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;39:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="39" rc-code="7" op-status="0" interval="0" last-rc-change="1700000039" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="backup" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="backup_last_0" operation_key="backup_monitor_0" operation="monitor" transition-key="40:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;40:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="40" rc-code="7" op-status="0" interval="0" last-rc-change="1700000040" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="legacy" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="legacy_last_0" operation_key="legacy_monitor_0" operation="monitor" transition-key="41:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;41:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="41" rc-code="7" op-status="0" interval="0" last-rc-change="1700000041" exec-time="31" queue-time="0"/>
          </lrm_resource>
          <lrm_resource id="mailer" class="systemd" type="postfix">
            <lrm_rsc_op id="mailer_last_0" operation_key="mailer_monitor_0" operation="monitor" transition-key="42:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" transition-magic="0:7;42:4:7:5f0c1d52-7a3e-4b19-9c44-0d6e8a2b7f31" exit-reason="" call-id="42" rc-code="7" op-status="0" interval="0" last-rc-change="1700000042" exec-time="31" queue-time="0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
