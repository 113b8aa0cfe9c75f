<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.10" epoch="8" num_updates="2" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="no-fencing" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ser1"/>
      <node id="2" uname="ser2"/>
    </nodes>
    <resources>
      <primitive id="shop" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="mail" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="machine" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="machine-meta">
          <nvpair id="machine-guest" name="remote-node" value="inner"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_ticket id="shop-web" rsc="shop" ticket="web" loss-policy="stop"/>
      <rsc_ticket id="mail-web" rsc="mail" ticket="web"/>
      <rsc_ticket id="mail-post" rsc="mail" ticket="post" loss-policy="freeze"/>
      <rsc_ticket id="shop-unused" rsc="shop" ticket="unused"/>
    </constraints>
  </configuration>
  <status>
    <tickets>
      <ticket_state id="web" granted="true" last-granted="1700000000" owner="7"/>
      <ticket_state id="post" granted="false" standby="true"/>
      <ticket_state id="spare" note="x"/>
    </tickets>
  </status>
</cib>
