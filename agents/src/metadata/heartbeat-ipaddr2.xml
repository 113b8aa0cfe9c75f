<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="IPaddr2" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">
Adds an IPv4 or IPv6 address to a network interface and tells the neighbours where it is now;
removes it on stop. This is Systole's own agent, with the parameters of the one in the resource-
agents package; it talks to the kernel directly. Load sharing of one address by a globally
unique clone (CLUSTERIP) is not among its abilities.
  </longdesc>
  <shortdesc lang="en">Manages virtual IPv4 and IPv6 addresses (Linux specific version)</shortdesc>
  <parameters>
    <parameter name="ip" unique="1" required="1">
      <longdesc lang="en">
The address, as 192.168.1.1 or 2001:db8::1.
      </longdesc>
      <shortdesc lang="en">IPv4 or IPv6 address</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="nic" unique="0">
      <longdesc lang="en">
The interface that gets the address, as eth0; eth0:web also gives it the label web. Without
it, the interface of the most specific directly connected route to the address. Needed for link-
local IPv6 addresses.
      </longdesc>
      <shortdesc lang="en">Network interface</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="cidr_netmask">
      <longdesc lang="en">
Length of the network prefix, as 24; for IPv4 also 255.255.255.0. Without it, that of the route.
      </longdesc>
      <shortdesc lang="en">CIDR netmask</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="broadcast">
      <longdesc lang="en">
The broadcast address; + is the last address behind cidr_netmask, - the first. Without it, that of the network is used.
      </longdesc>
      <shortdesc lang="en">Broadcast address</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="iflabel">
      <longdesc lang="en">
A label for the address, which tools show as eth0:LABEL.
      </longdesc>
      <shortdesc lang="en">Interface label</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="check_link_status">
      <longdesc lang="en">
Whether the monitor and the start fail if the interface is down or has no carrier. The start waits
5 seconds for a carrier.
      </longdesc>
      <shortdesc lang="en">Fail without a carrier</shortdesc>
      <content type="boolean" default="true"/>
    </parameter>
    <parameter name="lvs_support">
      <longdesc lang="en">
For an LVS director that is also a real server. If the address is on the loopback interface, the
start removes it from there and the stop puts it back.
      </longdesc>
      <shortdesc lang="en">Enable support for LVS DR</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="lvs_ipv6_addrlabel">
      <longdesc lang="en">
Whether to give an IPv6 address an address label. Not supported by this agent.
      </longdesc>
      <shortdesc lang="en">Enable adding IPv6 address label.</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="lvs_ipv6_addrlabel_value">
      <longdesc lang="en">
The address label.
      </longdesc>
      <shortdesc lang="en">IPv6 address label value.</shortdesc>
      <content type="integer" default="99"/>
    </parameter>
    <parameter name="mac">
      <longdesc lang="en">
MAC address of a load-sharing clone. Not supported by this agent.
      </longdesc>
      <shortdesc lang="en">Cluster IP MAC address</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="clusterip_hash">
      <longdesc lang="en">
Hash of a load-sharing clone. Not supported by this agent.
      </longdesc>
      <shortdesc lang="en">Cluster IP hashing function</shortdesc>
      <content type="string" default="sourceip-sourceport"/>
    </parameter>
    <parameter name="unique_clone_address">
      <longdesc lang="en">
Add the instance number of a clone to the address, so that each instance has its own.
      </longdesc>
      <shortdesc lang="en">Create a unique address for cloned instances</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="arp_interval">
      <longdesc lang="en">
Milliseconds between two announcements to the neighbours.
      </longdesc>
      <shortdesc lang="en">ARP packet interval in ms</shortdesc>
      <content type="integer" default="200"/>
    </parameter>
    <parameter name="arp_count">
      <longdesc lang="en">
How many announcements are sent on start.
      </longdesc>
      <shortdesc lang="en">ARP packet count sent during initialization</shortdesc>
      <content type="integer" default="5"/>
    </parameter>
    <parameter name="arp_count_refresh">
      <longdesc lang="en">
How many announcements each monitor sends.
      </longdesc>
      <shortdesc lang="en">ARP packet count sent during refresh</shortdesc>
      <content type="integer" default="0"/>
    </parameter>
    <parameter name="arp_bg">
      <longdesc lang="en">
Whether start returns after the first announcement, while the others follow.
      </longdesc>
      <shortdesc lang="en">ARP from background</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="arp_sender">
      <longdesc lang="en">
Program that sends announcements. This agent sends them itself.
      </longdesc>
      <shortdesc lang="en">ARP sender</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="send_arp_opts">
      <longdesc lang="en">
Options for that program. Without effect here.
      </longdesc>
      <shortdesc lang="en">Options for ARP sender</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="flush_routes">
      <longdesc lang="en">
Empty the routing cache on stop. Linux has none since 3.6, so this does nothing.
      </longdesc>
      <shortdesc lang="en">Flush kernel routing table on stop</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="run_arping">
      <longdesc lang="en">
Ask the network whether somebody else has the IPv4 address before adding it.
      </longdesc>
      <shortdesc lang="en">Run arping for IPv4 collision detection check</shortdesc>
      <content type="string" default="false"/>
    </parameter>
    <parameter name="nodad">
      <longdesc lang="en">
Use an IPv6 address at once, without looking for a duplicate.
      </longdesc>
      <shortdesc lang="en">Use nodad flag</shortdesc>
      <content type="string" default="false"/>
    </parameter>
    <parameter name="noprefixroute">
      <longdesc lang="en">
Add the address without a route to its network.
      </longdesc>
      <shortdesc lang="en">Use noprefixroute flag</shortdesc>
      <content type="string" default="false"/>
    </parameter>
    <parameter name="preferred_lft">
      <longdesc lang="en">
Seconds for which an IPv6 address is preferred for new connections; 0 = never.
      </longdesc>
      <shortdesc lang="en">IPv6 preferred lifetime</shortdesc>
      <content type="string" default="forever"/>
    </parameter>
    <parameter name="network_namespace">
      <longdesc lang="en">
The named network namespace in which to work.
      </longdesc>
      <shortdesc lang="en">Network namespace to use</shortdesc>
      <content type="string" default=""/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="status" timeout="20s" interval="10s" depth="0"/>
    <action name="monitor" timeout="20s" interval="10s" depth="0"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="20s"/>
  </actions>
</resource-agent>
