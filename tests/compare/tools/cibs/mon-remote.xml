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
      <node id="1" uname="alder"/>
      <node id="2" uname="birch"/>
      <node id="far" uname="far" type="remote"/>
    </nodes>
    <resources>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="machine" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="machine-meta_attributes">
          <nvpair id="machine-meta_attributes-remote-node" name="remote-node" value="guest"/>
        </meta_attributes>
      </primitive>
      <primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/>
      <bundle id="box" description="The containers">
        <podman image="shop:1" replicas="2"/>
        <network ip-range-start="192.0.2.5"/>
        <primitive id="inner" class="ocf" provider="pacemaker" type="Dummy" description="The service"/>
      </bundle>
      <bundle id="plain">
        <docker image="plain:1"/>
      </bundle>
    </resources>
    <constraints/>
    <tags>
      <tag id="outside">
        <obj_ref id="far"/>
      </tag>
    </tags>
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
          <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="far_last_0" operation_key="far_start_0" operation="start" transition-key="38:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;38:1:0:00000000-0000-0000-0000-000000000000" call-id="38" rc-code="0" op-status="0" interval="0" last-rc-change="1700000038" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="box-ip-192.0.2.5" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="box-ip-192.0.2.5_last_0" operation_key="box-ip-192.0.2.5_start_0" operation="start" transition-key="39:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;39:1:0:00000000-0000-0000-0000-000000000000" call-id="39" rc-code="0" op-status="0" interval="0" last-rc-change="1700000039" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="box-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-0_last_0" operation_key="box-podman-0_start_0" operation="start" transition-key="40:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;40:1:0:00000000-0000-0000-0000-000000000000" call-id="40" rc-code="0" op-status="0" interval="0" last-rc-change="1700000040" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="box-0" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="box-0_last_0" operation_key="box-0_start_0" operation="start" transition-key="41:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;41:1:0:00000000-0000-0000-0000-000000000000" call-id="41" rc-code="0" op-status="0" interval="0" last-rc-change="1700000041" exec-time="12" queue-time="0" exit-reason=""/>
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
          <lrm_resource id="machine" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="machine_last_0" operation_key="machine_start_0" operation="start" transition-key="42:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;42:1:0:00000000-0000-0000-0000-000000000000" call-id="42" rc-code="0" op-status="0" interval="0" last-rc-change="1700000042" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="guest" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="guest_last_0" operation_key="guest_start_0" operation="start" transition-key="43:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;43:1:0:00000000-0000-0000-0000-000000000000" call-id="43" rc-code="0" op-status="0" interval="0" last-rc-change="1700000043" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
          <lrm_resource id="plain-docker-0" class="ocf" provider="heartbeat" type="docker">
            <lrm_rsc_op id="plain-docker-0_last_0" operation_key="plain-docker-0_start_0" operation="start" transition-key="44:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;44:1:0:00000000-0000-0000-0000-000000000000" call-id="44" rc-code="0" op-status="0" interval="0" last-rc-change="1700000044" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="far" uname="far" remote_node="true" in_ccm="true">
      <lrm id="far">
        <lrm_resources>
          <lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="app_last_0" operation_key="app_start_0" operation="start" transition-key="45:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;45:1:0:00000000-0000-0000-0000-000000000000" call-id="45" rc-code="0" op-status="0" interval="0" last-rc-change="1700000045" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="guest" uname="guest" remote_node="true" in_ccm="true">
      <lrm id="guest">
        <lrm_resources/>
      </lrm>
    </node_state>
    <node_state id="box-0" uname="box-0" remote_node="true" in_ccm="true">
      <lrm id="box-0">
        <lrm_resources>
          <lrm_resource id="inner" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="inner_last_0" operation_key="inner_start_0" operation="start" transition-key="46:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;46:1:0:00000000-0000-0000-0000-000000000000" call-id="46" rc-code="0" op-status="0" interval="0" last-rc-change="1700000046" exec-time="12" queue-time="0" exit-reason=""/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
