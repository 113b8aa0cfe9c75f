<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="realserver" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">
Prepares a real server for a director that forwards packets unchanged (direct routing) or in tunnels: the virtual
address is on the interface lo, tunl0 or ip6tnl0, and the host does not answer ARP or neighbor discovery requests for it. Run it as a clone on
the real servers.
  </longdesc>
  <shortdesc lang="en">Accepts packets for a virtual address</shortdesc>
  <parameters>
    <parameter name="ip" required="1">
      <longdesc lang="en">
The addresses that clients connect to, separated by spaces.
      </longdesc>
      <shortdesc lang="en">Virtual addresses</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="forward">
      <longdesc lang="en">
dr or tun, as the parameter forward of the director.
      </longdesc>
      <shortdesc lang="en">How packets arrive</shortdesc>
      <content type="string" default="dr"/>
    </parameter>
    <parameter name="state">
      <longdesc lang="en">
Stores the previous settings of the host.
      </longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="30s"/>
    <action name="stop" timeout="30s"/>
    <action name="monitor" timeout="20s" interval="10s"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="10s"/>
  </actions>
</resource-agent>
