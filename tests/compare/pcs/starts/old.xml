<cib admin_epoch="0" epoch="5" num_updates="0" validate-with="pacemaker-2.10" crm_feature_set="3.0.14">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="R1" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="R2" class="ocf" provider="pacemaker" type="Dummy"/>
      <master id="M">
        <primitive id="P" class="ocf" provider="pacemaker" type="Stateful"/>
      </master>
    </resources>
    <constraints>
      <rsc_location id="l1" rsc="M" role="Master" node="n1" score="INFINITY"/>
      <rsc_location id="l2" rsc="R1">
        <rule id="l2r" role="Master" score="5">
          <expression id="l2e" attribute="rack" operation="eq" value="1" type="number"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="c1" rsc="R1" with-rsc="M" with-rsc-role="Master" score="INFINITY"/>
      <rsc_order id="o1" first="M" first-action="promote" then="R1" score="INFINITY"/>
      <rsc_order id="o2" first="R1" then="R2" score="0"/>
      <rsc_ticket id="t1" ticket="T1" rsc="M" rsc-role="Master" loss-policy="demote"/>
    </constraints>
  </configuration>
  <status/>
</cib>
