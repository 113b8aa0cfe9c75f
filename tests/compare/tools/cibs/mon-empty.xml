<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" epoch="9" num_updates="0" admin_epoch="0" have-quorum="1" cib-last-written="Tue Nov 14 22:13:20 2023" update-origin="alder" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="options-dc-version" name="dc-version" value="3.0.0"/>
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
