<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="9" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" cib-last-written="Tue Nov 14 22:13:20 2023" update-origin="alder" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="options-dc-version" name="dc-version" value="3.0.0"/>
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alder">
        <instance_attributes id="node-1-instance_attributes">
          <nvpair id="node-1-instance_attributes-rack" name="rack" value="1"/>
        </instance_attributes>
      </node>
      <node id="2" uname="birch">
        <instance_attributes id="node-2-instance_attributes">
          <nvpair id="node-2-instance_attributes-rack" name="rack" value="2"/>
        </instance_attributes>
      </node>
      <node id="3" uname="cedar"/>
    </nodes>
    <resources>
      <template id="base" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="base-instance_attributes">
          <nvpair id="base-instance_attributes-fake" name="fake" value="inherited"/>
        </instance_attributes>
      </template>
      <primitive id="vip" class="ocf" provider="pacemaker" type="Dummy" description="The address">
        <instance_attributes id="vip-instance_attributes">
          <nvpair id="vip-instance_attributes-fake" name="fake" value="one"/>
          <nvpair id="vip-instance_attributes-passwd" name="passwd" value="word"/>
        </instance_attributes>
        <meta_attributes id="vip-meta_attributes">
          <nvpair id="vip-meta_attributes-resource-stickiness" name="resource-stickiness" value="5"/>
        </meta_attributes>
        <utilization id="vip-utilization">
          <nvpair id="vip-utilization-cpu" name="cpu" value="2"/>
        </utilization>
        <operations>
          <op id="vip-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="spare" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="spare-meta_attributes">
          <nvpair id="spare-meta_attributes-target-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <primitive id="derived" template="base"/>
      <primitive id="twice" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="twice-a">
          <nvpair id="twice-a-fake" name="fake" value="a"/>
        </instance_attributes>
        <instance_attributes id="twice-b">
          <nvpair id="twice-b-fake" name="fake" value="b"/>
        </instance_attributes>
      </primitive>
      <group id="web" description="The web server">
        <primitive id="disk" class="ocf" provider="pacemaker" type="Dummy" description="The disk"/>
        <primitive id="site" class="ocf" provider="pacemaker" type="Dummy">
          <meta_attributes id="site-meta_attributes">
            <nvpair id="site-meta_attributes-priority" name="priority" value="3"/>
          </meta_attributes>
        </primitive>
      </group>
      <clone id="ping-clone" description="All pings">
        <primitive id="ping" class="ocf" provider="pacemaker" type="ping" description="One ping">
          <instance_attributes id="ping-instance_attributes">
            <nvpair id="ping-instance_attributes-host_list" name="host_list" value="x y"/>
            <nvpair id="ping-instance_attributes-multiplier" name="multiplier" value="100"/>
          </instance_attributes>
        </primitive>
      </clone>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta_attributes">
          <nvpair id="db-clone-meta_attributes-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
          <meta_attributes id="db-meta_attributes">
            <nvpair id="db-meta_attributes-priority" name="priority" value="2"/>
          </meta_attributes>
        </primitive>
      </clone>
      <clone id="store-clone">
        <group id="store" description="The store">
          <primitive id="lock" class="ocf" provider="pacemaker" type="Dummy"/>
          <primitive id="volume" class="ocf" provider="pacemaker" type="Dummy"/>
        </group>
      </clone>
      <clone id="worker-clone">
        <meta_attributes id="worker-clone-meta_attributes">
          <nvpair id="worker-clone-meta_attributes-globally-unique" name="globally-unique" value="true"/>
          <nvpair id="worker-clone-meta_attributes-clone-max" name="clone-max" value="2"/>
        </meta_attributes>
        <primitive id="worker" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="vip-likes-alder" rsc="vip" node="alder" score="100"/>
      <rsc_location id="cli-ban-web-on-cedar" rsc="web" role="Started" node="cedar" score="-INFINITY"/>
      <rsc_location id="cli-prefer-web" rsc="web" role="Started" node="alder" score="INFINITY"/>
      <rsc_location id="cli-ban-db-clone-on-birch" rsc="db-clone" role="Promoted" node="birch" score="-INFINITY"/>
      <rsc_location id="disk-avoids-birch" rsc="disk" node="birch" score="-5"/>
      <rsc_location id="cli-ban-vip-on-birch" rsc="vip" role="Started">
        <rule id="cli-ban-vip-on-birch-rule" score="-INFINITY" boolean-op="and">
          <expression id="cli-ban-vip-on-birch-expr" attribute="#uname" operation="eq" value="birch" type="string"/>
          <date_expression id="cli-ban-vip-on-birch-lifetime" operation="lt" end="2020-01-01 00:00:00Z"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="web-with-vip" rsc="web" with-rsc="vip" score="INFINITY"/>
      <rsc_colocation id="vip-with-db" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="500"/>
      <rsc_colocation id="spare-with-web" rsc="spare" with-rsc="web" score="10" node-attribute="rack"/>
      <rsc_ticket id="spare-needs-east" rsc="spare" ticket="east"/>
    </constraints>
    <tags>
      <tag id="front">
        <obj_ref id="vip"/>
        <obj_ref id="web"/>
      </tag>
      <tag id="back">
        <obj_ref id="db"/>
        <obj_ref id="lock"/>
      </tag>
    </tags>
    <rsc_defaults>
      <meta_attributes id="defaults-meta_attributes">
        <nvpair id="defaults-meta_attributes-migration-threshold" name="migration-threshold" value="3"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-0" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-1-1" name="pingd" value="200"/>
          <nvpair id="status-1-2" name="master-db" value="10"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_start_0" operation="start" transition-key="2:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000002" exec-time="12" queue-time="0" exit-reason=""/>
            <lrm_rsc_op id="vip_monitor_10000" operation_key="vip_monitor_10000" operation="monitor" transition-key="3:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;3:1:0:00000000-0000-0000-0000-000000000000" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000003" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="spare" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="spare_last_0" operation_key="spare_monitor_0" operation="monitor" transition-key="4:1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:7;4:1:7:00000000-0000-0000-0000-000000000000" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1700000004" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" transition-key="5:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;5:1:0:00000000-0000-0000-0000-000000000000" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000005" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="site_last_0" operation_key="site_start_0" operation="start" transition-key="6:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;6:1:0:00000000-0000-0000-0000-000000000000" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1700000006" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" transition-key="7:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;7:1:0:00000000-0000-0000-0000-000000000000" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1700000007" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" transition-key="8:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;8:1:0:00000000-0000-0000-0000-000000000000" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1700000008" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="lock" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="lock_last_0" operation_key="lock_start_0" operation="start" transition-key="9:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;9:1:0:00000000-0000-0000-0000-000000000000" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1700000009" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="volume" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="volume_last_0" operation_key="volume_start_0" operation="start" transition-key="10:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;10:1:0:00000000-0000-0000-0000-000000000000" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1700000010" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="worker:0" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="worker_0_last_0" operation_key="worker:0_start_0" operation="start" transition-key="11:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;11:1:0:00000000-0000-0000-0000-000000000000" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1700000011" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="birch" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-0" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-2-1" name="pingd" value="100"/>
          <nvpair id="status-2-2" name="master-db" value="5"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_monitor_0" operation="monitor" transition-key="12:1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:7;12:1:7:00000000-0000-0000-0000-000000000000" call-id="12" rc-code="7" op-status="0" interval="0" last-rc-change="1700000012" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="derived" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="derived_last_0" operation_key="derived_start_0" operation="start" transition-key="13:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;13:1:0:00000000-0000-0000-0000-000000000000" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1700000013" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="twice" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="twice_last_0" operation_key="twice_start_0" operation="start" transition-key="14:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;14:1:0:00000000-0000-0000-0000-000000000000" call-id="14" rc-code="0" op-status="0" interval="0" last-rc-change="1700000014" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" transition-key="15:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;15:1:0:00000000-0000-0000-0000-000000000000" call-id="15" rc-code="0" op-status="0" interval="0" last-rc-change="1700000015" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" transition-key="16:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;16:1:0:00000000-0000-0000-0000-000000000000" call-id="16" rc-code="0" op-status="0" interval="0" last-rc-change="1700000016" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="lock" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="lock_last_0" operation_key="lock_start_0" operation="start" transition-key="17:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;17:1:0:00000000-0000-0000-0000-000000000000" call-id="17" rc-code="0" op-status="0" interval="0" last-rc-change="1700000017" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="volume" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="volume_last_0" operation_key="volume_start_0" operation="start" transition-key="18:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;18:1:0:00000000-0000-0000-0000-000000000000" call-id="18" rc-code="0" op-status="0" interval="0" last-rc-change="1700000018" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="worker:1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="worker_1_last_0" operation_key="worker:1_start_0" operation="start" transition-key="19:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;19:1:0:00000000-0000-0000-0000-000000000000" call-id="19" rc-code="0" op-status="0" interval="0" last-rc-change="1700000019" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="cedar" in_ccm="false" crmd="offline" join="down" expected="down">
      <lrm id="3">
        <lrm_resources/>
      </lrm>
    </node_state>
    <tickets>
      <ticket_state id="east" granted="true" last-granted="1700000000" owner="1" expires="1700000600"/>
      <ticket_state id="west" granted="false" standby="true"/>
    </tickets>
  </status>
</cib>
