<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.10" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources>
      <primitive id="shop" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="at-until" rsc="shop">
        <rule id="until" score="1">
          <date_expression id="until-1" operation="lt" end="2020-06-01"/>
        </rule>
      </rsc_location>
      <rsc_location id="at-since" rsc="shop">
        <rule id="since" score="1">
          <date_expression id="since-1" operation="gt" start="2020-06-01"/>
        </rule>
      </rsc_location>
      <rsc_location id="at-range" rsc="shop">
        <rule id="range" score="1">
          <date_expression id="range-1" operation="in_range" start="2020-01-01" end="2020-12-31"/>
        </rule>
      </rsc_location>
      <rsc_location id="at-month" rsc="shop">
        <rule id="month" score="1">
          <date_expression id="month-1" operation="in_range" start="2020-01-01"><duration id="month-2" months="1"/></date_expression>
        </rule>
      </rsc_location>
      <rsc_location id="at-years" rsc="shop">
        <rule id="years" score="1">
          <date_expression id="years-1" operation="date_spec"><date_spec id="years-2" years="2020-2021"/></date_expression>
        </rule>
      </rsc_location>
      <rsc_location id="at-hours" rsc="shop">
        <rule id="hours" score="1">
          <date_expression id="hours-1" operation="date_spec"><date_spec id="hours-2" hours="9-16"/></date_expression>
        </rule>
      </rsc_location>
      <rsc_location id="at-mornings" rsc="shop">
        <rule id="mornings" score="1">
          <date_expression id="mornings-1" operation="date_spec"><date_spec id="mornings-2" years="2020" hours="6-9"/></date_expression>
        </rule>
      </rsc_location>
      <rsc_location id="at-two" rsc="shop">
        <rule id="two" score="1">
          <date_expression id="two-1" operation="gt" start="2020-01-01"/><date_expression id="two-2" operation="lt" end="2021-01-01"/>
        </rule>
      </rsc_location>
      <rsc_location id="at-node" rsc="shop">
        <rule id="node" score="1">
          <expression id="node-1" attribute="#uname" operation="eq" value="ser1"/>
        </rule>
      </rsc_location>
      <rsc_location id="at-mixed" rsc="shop">
        <rule id="mixed" score="1">
          <expression id="mixed-1" attribute="#uname" operation="eq" value="ser1"/><date_expression id="mixed-2" operation="lt" end="2021-01-01"/>
        </rule>
      </rsc_location>
    </constraints>
  </configuration>
  <status/>
</cib>
