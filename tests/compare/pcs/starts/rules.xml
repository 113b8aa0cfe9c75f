<cib admin_epoch="0" epoch="5" num_updates="0" validate-with="pacemaker-3.9" crm_feature_set="3.19.0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-batch-limit" name="batch-limit" value="7"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="shop"/>
      </cluster_property_set>
      <cluster_property_set id="second" score="5">
        <rule id="second-r" score="INFINITY" boolean-op="and">
          <expression id="second-e" attribute="rack" operation="eq" value="1"/>
        </rule>
        <nvpair id="second-batch-limit" name="batch-limit" value="9"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="R1" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="R2" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="R3" class="ocf" provider="pacemaker" type="Dummy"/>
      <clone id="C">
        <meta_attributes id="C-m">
          <nvpair id="C-m-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="P" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
      <primitive id="S" class="stonith" type="fence_kdump"/>
    </resources>
    <constraints>
      <rsc_location id="past" rsc="R1">
        <rule id="pastr" score="5">
          <date_expression id="paste" operation="lt" end="2020-01-01"/>
        </rule>
      </rsc_location>
      <rsc_location id="future" rsc="R2">
        <rule id="futurer" score="-INFINITY" boolean-op="and">
          <date_expression id="futuree" operation="gt" start="2120-01-01 12:00"/>
        </rule>
      </rsc_location>
      <rsc_location id="now" rsc="R1" role="Started">
        <rule id="nowr" score="7" boolean-op="or">
          <rule id="nowrr" boolean-op="and">
            <expression id="nowe1" attribute="rack" operation="eq" value="a b" type="string"/>
            <date_expression id="nowe2" operation="date_spec">
              <date_spec id="nowd" hours="0-23" years="2020-"/>
            </date_expression>
          </rule>
          <expression id="nowe3" attribute="disk" operation="defined"/>
        </rule>
      </rsc_location>
      <rsc_location id="two" rsc="R3">
        <rule id="twor1" score="1">
          <expression id="twoe1" attribute="#uname" operation="eq" value="n1"/>
        </rule>
        <rule id="twor2" score-attribute="load">
          <expression id="twoe2" attribute="#uname" operation="ne" value="n1"/>
        </rule>
      </rsc_location>
      <rsc_location id="life" rsc="R2" node="n1" score="INFINITY">
        <lifetime>
          <rule id="lifer" score="INFINITY">
            <date_expression id="lifee" operation="lt" end="2120-01-01"/>
          </rule>
        </lifetime>
      </rsc_location>
      <rsc_location id="lset" node="n2" score="3">
        <resource_set id="lsets" role="Started">
          <resource_ref id="R1"/>
          <resource_ref id="R2"/>
        </resource_set>
      </rsc_location>
      <rsc_location id="pattern" rsc-pattern="R[12]" node="n1" score="-1" resource-discovery="never"/>
      <rsc_colocation id="col1" rsc="R1" with-rsc="R2" score="5"/>
      <rsc_colocation id="col2" score="INFINITY">
        <resource_set id="col2r" sequential="false">
          <resource_ref id="R3"/>
          <resource_ref id="R2"/>
        </resource_set>
      </rsc_colocation>
      <rsc_order id="ord1" first="R1" then="R2"/>
      <rsc_order id="ord2" first="C" then="R3" first-action="promote" then-action="start" kind="Optional" symmetrical="false"/>
      <rsc_order id="ord3" kind="Serialize">
        <resource_set id="ord3s" require-all="false" action="start">
          <resource_ref id="R2"/>
          <resource_ref id="R3"/>
        </resource_set>
        <resource_set id="ord3t">
          <resource_ref id="C"/>
        </resource_set>
      </rsc_order>
      <rsc_ticket id="tic1" ticket="T1" rsc="C" rsc-role="Promoted" loss-policy="demote"/>
      <rsc_ticket id="tic2" ticket="T2">
        <resource_set id="tic2s">
          <resource_ref id="C"/>
          <resource_ref id="R1"/>
        </resource_set>
      </rsc_ticket>
    </constraints>
    <acls>
      <acl_target id="u1">
        <role id="ro"/>
      </acl_target>
      <acl_target id="u2"/>
      <acl_role id="ro" description="reads all">
        <acl_permission id="ro-read" kind="read" xpath="/cib"/>
      </acl_role>
      <acl_role id="ro-empty"/>
    </acls>
    <tags>
      <tag id="TAG">
        <obj_ref id="R1"/>
        <obj_ref id="R3"/>
      </tag>
    </tags>
    <alerts>
      <alert id="A1" path="/bin/tell" description="tells">
        <instance_attributes id="A1-i">
          <nvpair id="A1-i-x" name="x" value="a b"/>
        </instance_attributes>
        <recipient id="A1r" value="me">
          <instance_attributes id="A1r-i">
            <nvpair id="A1r-i-y" name="y" value="1"/>
          </instance_attributes>
        </recipient>
        <recipient id="A1r2" value="you"/>
      </alert>
    </alerts>
  </configuration>
  <status/>
</cib>
