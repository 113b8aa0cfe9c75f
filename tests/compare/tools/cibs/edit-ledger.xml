<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.10" epoch="41" num_updates="7" admin_epoch="1" cib-last-written="Tue Mar  4 09:12:44 2025" update-origin="pg1" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="ledger"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="stop"/>
        <nvpair id="cib-bootstrap-options-maintenance-mode" name="maintenance-mode" value="false"/>
      </cluster_property_set>
      <cluster_property_set id="mysql_replication">
        <nvpair id="mysql_replication-pg_REPL_INFO" name="pg_REPL_INFO" value="pg1|bin.000004|120"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="pg1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-pg-data-status" name="pg-data-status" value="LATEST"/>
          <nvpair id="nodes-1-site" name="site" value="east"/>
          <nvpair id="nodes-1-weight" name="weight" value="10"/>
        </instance_attributes>
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="8"/>
          <nvpair id="nodes-1-utilization-memory" name="memory" value="16384"/>
        </utilization>
      </node>
      <node id="2" uname="pg2">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-pg-data-status" name="pg-data-status" value="STREAMING|SYNC"/>
          <nvpair id="nodes-2-standby" name="standby" value="on"/>
        </instance_attributes>
      </node>
      <node id="3" uname="pg3"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_ipmilan">
        <instance_attributes id="fence-params">
          <nvpair id="fence-params-ip" name="ip" value="192.0.2.9"/>
          <nvpair id="fence-params-password" name="password" value="a&amp;b&lt;c"/>
        </instance_attributes>
      </primitive>
      <!-- Ask the database team before a change. -->
      <clone id="pg-clone">
        <meta_attributes id="pg-clone-meta">
          <nvpair id="pg-clone-meta-promotable" name="promotable" value="true"/>
          <nvpair id="pg-clone-meta-target-role" name="target-role" value="Started"/>
        </meta_attributes>
        <primitive id="pg" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="pg-monitor-15" name="monitor" interval="15s" role="Promoted" timeout="20s"/>
            <op id="pg-monitor-16" name="monitor" interval="16s" role="Unpromoted" timeout="20s"/>
          </operations>
        </primitive>
      </clone>
      <group id="front">
        <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="vip-params">
            <nvpair id="vip-params-ip" name="ip" value="192.0.2.10"/>
          </instance_attributes>
          <meta_attributes id="vip-meta">
            <nvpair id="vip-meta-target-role" name="target-role" value="Started"/>
          </meta_attributes>
        </primitive>
        <primitive id="pool" class="systemd" type="pgbouncer"/>
      </group>
      <primitive id="edge" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="report" class="ocf" provider="pacemaker" type="Dummy" description="Nightly report"/>
    </resources>
    <constraints>
      <rsc_colocation id="front-with-pg" rsc="front" with-rsc="pg-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="pg-then-front" first="pg-clone" first-action="promote" then="front" then-action="start"/>
      <rsc_location id="cli-prefer-front" rsc="front" role="Started" node="pg1" score="INFINITY"/>
      <rsc_location id="cli-ban-pg-clone-on-pg3" rsc="pg-clone" role="Started" node="pg3" score="-INFINITY"/>
      <rsc_location id="drbd-fence-by-handler-r0" rsc="pg-clone">
        <rule id="drbd-fence-by-handler-r0-rule" role="Promoted" score="-INFINITY">
          <expression id="drbd-fence-by-handler-r0-expr" attribute="#uname" operation="ne" value="pg1"/>
        </rule>
      </rsc_location>
    </constraints>
    <fencing-topology>
      <fencing-level id="level-pg1-1" target="pg1" index="1" devices="fence"/>
    </fencing-topology>
    <rsc_defaults>
      <meta_attributes id="build-resource-defaults">
        <nvpair id="build-resource-stickiness" name="resource-stickiness" value="1"/>
      </meta_attributes>
    </rsc_defaults>
    <alerts>
      <alert id="mail" path="/usr/local/bin/alert.sh">
        <recipient id="mail-to" value="ops@example.org"/>
      </alert>
    </alerts>
  </configuration>
  <status>
    <node_state id="1" uname="pg1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-master-pg" name="master-pg" value="1000"/>
          <nvpair id="status-1-pg-status" name="pg-status" value="PRI"/>
          <nvpair id="status-1-pingd" name="pingd" value="2000"/>
          <nvpair id="status-1-fail-count-vip.monitor_10000" name="fail-count-vip#monitor_10000" value="1"/>
          <nvpair id="status-1-fail-count-pool.start_0" name="fail-count-pool#start_0" value="INFINITY"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="report" class="ocf" provider="pacemaker" type="Dummy"/>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="pg2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-master-pg" name="master-pg" value="100"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="pg3" in_ccm="false" crmd="offline" join="down" expected="down"/>
    <node_state id="edge" uname="edge" remote_node="true" in_ccm="true"/>
  </status>
</cib>
