<?xml version="1.0"?>
<resource-agent name="route" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Adds a route with any options of ip-route(8), such as a source address, a metric or several gateways.
  </longdesc>
  <shortdesc lang="en">A route with any options</shortdesc>
  <parameters>
    <parameter name="route" required="1">
      <longdesc lang="en">
The arguments of "ip route add", with the destination first: 10.1.0.0/16 via 10.0.0.1 metric 5.
It can differ between nodes: @NODE="VALUE" @NODE="VALUE".
      </longdesc>
      <shortdesc lang="en">Route</shortdesc>
      <content type="string" default=""/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="10s" depth="0"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
