<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="8" num_updates="2" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="cib-bootstrap-options-enable-acl" name="enable-acl" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ant">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-rack" name="rack" value="1"/>
          <nvpair id="nodes-1-rack-row" name="rack-row" value="4"/>
          <nvpair id="nodes-1-site" name="site" value="north"/>
        </instance_attributes>
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="4"/>
        </utilization>
      </node>
      <node id="2" uname="bee"/>
    </nodes>
    <resources>
      <primitive id="shop" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="shop-meta">
          <nvpair id="shop-meta-priority" name="priority" value="3"/>
        </meta_attributes>
        <utilization id="shop-use">
          <nvpair id="shop-use-cpu" name="cpu" value="1"/>
        </utilization>
        <operations>
          <op id="shop-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <group id="store">
        <primitive id="disk" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="queue" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="db-clone">
        <meta_attributes id="db-meta">
          <nvpair id="db-meta-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="shop-on-ant" rsc="shop" node="ant" score="50"/>
      <rsc_ticket id="store-ticket" rsc="store" ticket="gold" loss-policy="stop"/>
    </constraints>
    <acls>
      <acl_role id="watcher">
        <acl_permission id="watch-all" kind="read" xpath="/cib"/>
      </acl_role>
      <acl_role id="keeper">
        <acl_permission id="keep-shop" kind="write" reference="shop"/>
        <acl_permission id="keep-options" kind="write" xpath="//crm_config"/>
        <acl_permission id="keep-site" kind="deny" xpath="//nvpair[@name='site']"/>
      </acl_role>
      <acl_role id="narrow">
        <acl_permission id="narrow-resources" kind="read" xpath="//resources"/>
      </acl_role>
      <acl_role id="roles">
        <acl_permission id="roles-write" kind="write" xpath="//nvpair[@name='target-role']"/>
      </acl_role>
      <acl_target id="rita">
        <role id="watcher"/>
      </acl_target>
      <acl_target id="kim">
        <role id="watcher"/>
        <role id="keeper"/>
      </acl_target>
      <acl_target id="ned">
        <role id="narrow"/>
      </acl_target>
      <acl_target id="otto">
        <role id="watcher"/>
        <role id="roles"/>
      </acl_target>
    </acls>
  </configuration>
  <status>
    <node_state id="1" uname="ant" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-master-db" name="master-db" value="10"/>
          <nvpair id="status-1-link" name="link" value="1"/>
          <nvpair id="status-1-link-speed" name="link-speed" value="100"/>
          <nvpair id="status-1-fail-count-shop.monitor_10000" name="fail-count-shop#monitor_10000" value="2"/>
          <nvpair id="status-1-last-failure-shop.monitor_10000" name="last-failure-shop#monitor_10000" value="1700000000"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="shop" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="shop_last_0" operation_key="shop_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:0;2:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:0;3:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="queue" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="queue_last_0" operation_key="queue_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:0;4:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:0;5:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="bee" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-master-db" name="master-db" value="5"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="shop" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="shop_last_0" operation_key="shop_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:7;1:1:7:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:7;2:1:7:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="queue" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="queue_last_0" operation_key="queue_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:7:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:7;3:1:7:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:0;4:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="10" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <tickets>
      <ticket_state id="gold" granted="true"/>
    </tickets>
  </status>
</cib>
