<cib crm_feature_set="3.16.2" validate-with="pacemaker-4.0" epoch="41" num_updates="41" admin_epoch="0" have-quorum="1" dc-uuid="1" cib-last-written="Mon Mar  4 09:12:40 2024" update-origin="nfs1" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="files"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="nfs1"/>
      <node id="2" uname="nfs2"/>
    </nodes>
    <resources>
      <primitive id="ipmi1" class="stonith" type="fence_ipmilan">
        <instance_attributes id="ipmi1-params">
          <nvpair id="ipmi1-params-pcmk-host-list" name="pcmk_host_list" value="nfs1"/>
          <nvpair id="ipmi1-params-ip" name="ip" value="192.0.2.11"/>
        </instance_attributes>
        <operations>
          <op id="ipmi1-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="ipmi2" class="stonith" type="fence_ipmilan">
        <instance_attributes id="ipmi2-params">
          <nvpair id="ipmi2-params-pcmk-host-list" name="pcmk_host_list" value="nfs2"/>
          <nvpair id="ipmi2-params-ip" name="ip" value="192.0.2.12"/>
        </instance_attributes>
        <operations>
          <op id="ipmi2-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
      <clone id="drbd-clone">
        <primitive id="drbd" class="ocf" type="drbd" provider="linbit">
          <instance_attributes id="drbd-params">
            <nvpair id="drbd-params-drbd-resource" name="drbd_resource" value="r0"/>
          </instance_attributes>
          <operations>
            <op id="drbd-monitor-p" name="monitor" interval="10s" role="Promoted"/>
            <op id="drbd-monitor-u" name="monitor" interval="20s" role="Unpromoted"/>
          </operations>
        </primitive>
        <meta_attributes id="drbd-meta">
          <nvpair id="drbd-meta-promotable" name="promotable" value="true"/>
          <nvpair id="drbd-meta-notify" name="notify" value="true"/>
          <nvpair id="drbd-meta-clone-max" name="clone-max" value="2"/>
        </meta_attributes>
      </clone>
      <group id="nfs">
        <primitive id="fs" class="ocf" type="Filesystem" provider="heartbeat">
          <instance_attributes id="fs-params">
            <nvpair id="fs-params-device" name="device" value="/dev/drbd0"/>
            <nvpair id="fs-params-directory" name="directory" value="/srv"/>
            <nvpair id="fs-params-fstype" name="fstype" value="xfs"/>
          </instance_attributes>
          <operations>
            <op id="fs-monitor" name="monitor" interval="30s" timeout="20s"/>
          </operations>
        </primitive>
        <primitive id="server" class="systemd" type="nfs-server">
          <operations>
            <op id="server-monitor" name="monitor" interval="30s" timeout="20s"/>
          </operations>
        </primitive>
        <primitive id="vip" class="ocf" type="IPaddr2" provider="heartbeat">
          <instance_attributes id="vip-params">
            <nvpair id="vip-params-ip" name="ip" value="192.0.2.10"/>
          </instance_attributes>
          <meta_attributes id="vip-meta">
            <nvpair id="vip-meta-migration-threshold" name="migration-threshold" value="2"/>
            <nvpair id="vip-meta-failure-timeout" name="failure-timeout" value="10min"/>
          </meta_attributes>
          <operations>
            <op id="vip-monitor" name="monitor" interval="30s" timeout="20s"/>
          </operations>
        </primitive>
      </group>
      <clone id="ping-clone">
        <primitive id="ping" class="ocf" type="ping" provider="pacemaker">
          <instance_attributes id="ping-params">
            <nvpair id="ping-params-host-list" name="host_list" value="192.0.2.1"/>
            <nvpair id="ping-params-multiplier" name="multiplier" value="1000"/>
          </instance_attributes>
          <operations>
            <op id="ping-monitor" name="monitor" interval="30s" timeout="20s"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="backup" class="systemd" type="backup">
        <meta_attributes id="backup-meta">
          <nvpair id="backup-meta-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
        <operations>
          <op id="backup-monitor" name="monitor" interval="30s" timeout="20s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="ipmi1-away" rsc="ipmi1" node="nfs1" score="-INFINITY"/>
      <rsc_location id="ipmi2-away" rsc="ipmi2" node="nfs2" score="-INFINITY"/>
      <rsc_location id="connected" rsc="nfs">
        <rule id="connected-rule" score="-INFINITY" boolean-op="or">
          <expression id="connected-1" attribute="pingd" operation="not_defined"/>
          <expression id="connected-2" attribute="pingd" operation="lt" value="1"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="nfs-with-drbd" rsc="nfs" with-rsc="drbd-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="drbd-then-nfs" first="drbd-clone" first-action="promote" then="nfs" then-action="start"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="defaults-resource-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="nfs1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-master-drbd" name="master-drbd" value="10000"/>
          <nvpair id="status-1-pingd" name="pingd" value="1000"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="ipmi1" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="ipmi1_last_0" operation_key="ipmi1_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c53fe4d19d167224860d443245ee436d"/>
          </lrm_resource>
          <lrm_resource id="ipmi2" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="ipmi2_last_0" operation_key="ipmi2_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="2fad06cb34c888786c77bbd77616752e"/>
            <lrm_rsc_op id="ipmi2_monitor_30000" operation_key="ipmi2_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="af0b27f7c12a915dd45a16d721dfc5e4"/>
          </lrm_resource>
          <lrm_resource id="drbd" class="ocf" provider="linbit" type="drbd">
            <lrm_rsc_op id="drbd_last_0" operation_key="drbd_promote_0" operation="promote" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_post_notify_start_0" operation_key="drbd_notify_0" operation="notify" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_pre_notify_promote_0" operation_key="drbd_notify_0" operation="notify" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_post_notify_promote_0" operation_key="drbd_notify_0" operation="notify" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_monitor_10000" operation_key="drbd_monitor_10000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="7:-1:8:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:8;7:-1:8:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="7" rc-code="8" op-status="0" interval="10000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="db2fb3216fa7207fdc0b2bf31bbd09c1"/>
          </lrm_resource>
          <lrm_resource id="fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="fs_last_0" operation_key="fs_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="88f9e16c79188807704a622dd75f537a"/>
            <lrm_rsc_op id="fs_monitor_30000" operation_key="fs_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="da384e339adc803e97d6e77b22eca208"/>
          </lrm_resource>
          <lrm_resource id="server" class="systemd" type="nfs-server">
            <lrm_rsc_op id="server_last_0" operation_key="server_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="server_monitor_30000" operation_key="server_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="00b33024faa29667a75591f76303da03"/>
            <lrm_rsc_op id="vip_monitor_30000" operation_key="vip_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="54b7fd1da173418e25a82febbea4877b"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4b269cbfd30b41dee59f4fcf7f7bda68"/>
            <lrm_rsc_op id="ping_monitor_30000" operation_key="ping_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f39460e12e0c602402e0e472de66188d"/>
          </lrm_resource>
          <lrm_resource id="backup" class="systemd" type="backup">
            <lrm_rsc_op id="backup_last_0" operation_key="backup_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="nfs2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-master-drbd" name="master-drbd" value="1000"/>
          <nvpair id="status-2-pingd" name="pingd" value="1000"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="ipmi1" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="ipmi1_last_0" operation_key="ipmi1_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c53fe4d19d167224860d443245ee436d"/>
            <lrm_rsc_op id="ipmi1_monitor_30000" operation_key="ipmi1_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f3d553f0146f6cd87fd445ea14de8574"/>
          </lrm_resource>
          <lrm_resource id="ipmi2" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="ipmi2_last_0" operation_key="ipmi2_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="2fad06cb34c888786c77bbd77616752e"/>
          </lrm_resource>
          <lrm_resource id="drbd" class="ocf" provider="linbit" type="drbd">
            <lrm_rsc_op id="drbd_last_0" operation_key="drbd_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_post_notify_start_0" operation_key="drbd_notify_0" operation="notify" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_pre_notify_promote_0" operation_key="drbd_notify_0" operation="notify" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;4:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_post_notify_promote_0" operation_key="drbd_notify_0" operation="notify" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;5:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="c0e018b73fdf522b6cdd355e125af15e"/>
            <lrm_rsc_op id="drbd_monitor_20000" operation_key="drbd_monitor_20000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;6:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="6" rc-code="0" op-status="0" interval="20000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="db2fb3216fa7207fdc0b2bf31bbd09c1"/>
          </lrm_resource>
          <lrm_resource id="fs" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="fs_last_0" operation_key="fs_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="88f9e16c79188807704a622dd75f537a"/>
          </lrm_resource>
          <lrm_resource id="server" class="systemd" type="nfs-server">
            <lrm_rsc_op id="server_last_0" operation_key="server_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="00b33024faa29667a75591f76303da03"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;2:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="4b269cbfd30b41dee59f4fcf7f7bda68"/>
            <lrm_rsc_op id="ping_monitor_30000" operation_key="ping_monitor_30000" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:0;3:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="3" rc-code="0" op-status="0" interval="30000" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f39460e12e0c602402e0e472de66188d"/>
          </lrm_resource>
          <lrm_resource id="backup" class="systemd" type="backup">
            <lrm_rsc_op id="backup_last_0" operation_key="backup_monitor_0" operation="monitor" crm-debug-origin="crm_simulate" crm_feature_set="3.20.0" transition-key="1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" transition-magic="0:7;1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" exit-reason="" on_node="nfs2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1798951290" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
