<cib crm_feature_set="3.19.0" validate-with="pacemaker-4.0" epoch="3" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="web1.example.org"/>
      <node id="2" uname="Web2"/>
    </nodes>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
