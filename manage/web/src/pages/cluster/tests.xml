<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="n1-attributes">
          <nvpair id="n1-token" name="api_token" value="hunter2hunter2"/>
          <nvpair id="n1-rack" name="rack" value="&lt;script&gt;"/>
        </instance_attributes>
      </node>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_example">
        <instance_attributes id="power-parameters">
          <nvpair id="power-hosts" name="pcmk_host_list" value="n1 n2"/>
          <nvpair id="power-password" name="password" value="hunter2hunter2"/>
        </instance_attributes>
      </primitive>
      <primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="pinned" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="first-ban" rsc="pinned" node="n2" score="-INFINITY"/>
      <rsc_location id="second-ban" rsc="pinned" node="n3" score="-INFINITY"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults"><nvpair id="sticky" name="resource-stickiness" value="100"/></meta_attributes>
    </rsc_defaults>
    <acls>
      <acl_role id="reader"><acl_permission id="read-all" kind="read" xpath="/cib"/></acl_role>
      <acl_role id="writer"><acl_permission id="write-web" kind="write" reference="web"/></acl_role>
      <acl_target id="anna"><role id="reader"/></acl_target>
    </acls>
    <alerts>
      <alert id="chat" path="systole:webhook" description="&lt;script&gt;">
        <instance_attributes id="chat-options">
          <nvpair id="chat-authorization" name="webhook_authorization" value="hunter2hunter2"/>
        </instance_attributes>
        <recipient id="chat-room" value="https://bot:hunter2hunter2@chat.example.org/hook"/>
      </alert>
    </alerts>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="web" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="web_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
        </lrm_resource>
        <lrm_resource id="pinned" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="pinned_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2"><lrm_resources>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3"><lrm_resources>
        <lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
