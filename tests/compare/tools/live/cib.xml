<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="deadtime" name="dc-deadtime" value="2s"/>
        <nvpair id="load" name="load-threshold" value="0%"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_mock">
        <instance_attributes id="fence-i">
          <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 far stuck"/>
          <nvpair id="fence-login" name="login" value="admin"/>
        </instance_attributes>
      </primitive>
      <primitive id="lister" class="stonith" type="fence_mock">
        <instance_attributes id="lister-i">
          <nvpair id="lister-login" name="login" value="guest"/>
        </instance_attributes>
      </primitive>
      <primitive id="A" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="A-i">
          <nvpair id="A-fake" name="fake" value="x"/>
          <nvpair id="A-passwd" name="passwd" value="secret"/>
        </instance_attributes>
        <operations>
          <op id="A-monitor" name="monitor" interval="1h" timeout="30s"/>
        </operations>
      </primitive>
      <primitive id="Off" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="Off-m">
          <nvpair id="Off-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <group id="G">
        <primitive id="G1" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="G2" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="P">
        <meta_attributes id="P-m">
          <nvpair id="P-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="S" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="at-fence" rsc="fence" node="n1" score="100"/>
      <rsc_location id="at-lister" rsc="lister" node="n1" score="100"/>
      <rsc_location id="at-A" rsc="A" node="n1" score="100"/>
      <rsc_location id="at-G" rsc="G" node="n2" score="100"/>
      <rsc_location id="at-P" rsc="P" node="n2" role="Promoted" score="-INFINITY"/>
    </constraints>
  </configuration>
  <status/>
</cib>
