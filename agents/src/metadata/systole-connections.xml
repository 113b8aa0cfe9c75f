<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="connections" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">
Synchronizes the IPVS connection tables of the directors, so that connections survive the loss of a director. Run it as a clone on the directors. It uses multicast to 224.0.0.81, UDP port 8848.
  </longdesc>
  <shortdesc lang="en">Keeps balanced connections through a failover</shortdesc>
  <parameters>
    <parameter name="interface" required="1">
      <longdesc lang="en">
The name of the interface, such as eth0.
      </longdesc>
      <shortdesc lang="en">Interface to the other directors</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="id">
      <longdesc lang="en">
Clusters in one network need different numbers, from 1 to 255.
      </longdesc>
      <shortdesc lang="en">Number of this group of directors</shortdesc>
      <content type="integer" default="1"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="10s"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="10s"/>
  </actions>
</resource-agent>
