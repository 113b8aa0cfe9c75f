<?xml version="1.0"?>
<resource-agent name="director" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">
Distributes the connections to a virtual address among real servers, and checks their health. Put it into one group before the
address (ocf:heartbeat:IPaddr2); the command pcs director create does that.
  </longdesc>
  <shortdesc lang="en">Balances connections over real servers</shortdesc>
  <parameters>
    <parameter name="virtual" required="1" reloadable="1">
      <longdesc lang="en">
Addresses with ports, such as 10.0.0.100:80 or [fd00::1]:80, or firewall marks, such as fwmark:7, separated by spaces.
      </longdesc>
      <shortdesc lang="en">Addresses that clients connect to</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="server" required="1" reloadable="1">
      <longdesc lang="en">
The addresses of the real servers, separated by spaces. Each may have a port and a weight: 10.0.0.12,port=8080,weight=2. At the end it may have a check of its own: ,check=http:/health (escape spaces with a backslash).
      </longdesc>
      <shortdesc lang="en">Real servers</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="drained" reloadable="1">
      <longdesc lang="en">
Names of servers as they are in the parameter server. The command pcs director drain writes them.
      </longdesc>
      <shortdesc lang="en">Real servers that get no new clients</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="scheduler" reloadable="1">
      <longdesc lang="en">
rr and wrr: in turn; lc and wlc: the one with the fewest connections; sh: by the client's address. IPVS also has sed, nq, mh, dh, lblc and lblcr.
      </longdesc>
      <shortdesc lang="en">How a server is chosen</shortdesc>
      <content type="string" default="wlc"/>
    </parameter>
    <parameter name="forward" reloadable="1">
      <longdesc lang="en">
nat: servers see the client's address, and must have this director as their gateway. fullnat: they see the director's address and need no gateway. dr (direct routing) and tun (tunnels): servers get packets unchanged and answer clients themselves; the agent realserver prepares them.
      </longdesc>
      <shortdesc lang="en">How packets reach the servers</shortdesc>
      <content type="string" default="fullnat"/>
    </parameter>
    <parameter name="protocol" reloadable="1">
      <longdesc lang="en">
tcp, udp or sctp.
      </longdesc>
      <shortdesc lang="en">Protocol</shortdesc>
      <content type="string" default="tcp"/>
    </parameter>
    <parameter name="persistence" reloadable="1">
      <longdesc lang="en">
A client that returns within this time, such as 300s, gets the same server.
      </longdesc>
      <shortdesc lang="en">How long a client stays with its server</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="granularity" reloadable="1">
      <longdesc lang="en">
A netmask such as 255.255.255.0: clients of one network get the same server.
      </longdesc>
      <shortdesc lang="en">Which clients count as one</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="ops" reloadable="1">
      <longdesc lang="en">
For protocol=udp with the kernel's balancer IPVS.
      </longdesc>
      <shortdesc lang="en">Schedule each datagram on its own</shortdesc>
      <content type="string" default="no"/>
    </parameter>
    <parameter name="sorry" reloadable="1">
      <longdesc lang="en">
Address and port of a server that gets all connections while the quorum is not reached.
      </longdesc>
      <shortdesc lang="en">Server for when there are too few</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="quorum" reloadable="1">
      <longdesc lang="en">
The sum of the weights of the servers that are up.
      </longdesc>
      <shortdesc lang="en">How many servers are enough</shortdesc>
      <content type="string" default="1"/>
    </parameter>
    <parameter name="quorum_up" reloadable="1">
      <longdesc lang="en">
A command line that is run when the quorum is reached.
      </longdesc>
      <shortdesc lang="en">Command for when there are enough servers</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="quorum_down" reloadable="1">
      <longdesc lang="en">
A command line that is run when the quorum is lost.
      </longdesc>
      <shortdesc lang="en">Command for when there are too few servers</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="inhibit" reloadable="1">
      <longdesc lang="en">
A server that is down gets no new clients, but its connections stay open.
      </longdesc>
      <shortdesc lang="en">Leave clients with a server that is down</shortdesc>
      <content type="string" default="no"/>
    </parameter>
    <parameter name="check" reloadable="1">
      <longdesc lang="en">
tcp, http:/path, https:/path, smtp, dns:NAME, udp, ping, command:LINE, exec:PROGRAM or none. In a command %h is the server's address and %p its port; exec: runs it without a shell, and user= and group= may precede the program. An HTTP check can have several pages, each followed by its own status=, expect=, digest=, virtualhost= and follow=yes. type= and protocol=tcp may follow a DNS name.
      </longdesc>
      <shortdesc lang="en">How servers are checked</shortdesc>
      <content type="string" default="tcp"/>
    </parameter>
    <parameter name="expect" reloadable="1">
      <longdesc lang="en">
A regular expression for checks with http, https, smtp and command.
      </longdesc>
      <shortdesc lang="en">What the answer must contain</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="status" reloadable="1">
      <longdesc lang="en">
Codes and ranges like 200-299,401, or "any". The default accepts 200 to 399.
      </longdesc>
      <shortdesc lang="en">Status that an answer by HTTP must have</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="digest" reloadable="1">
      <longdesc lang="en">
For checks with http and https, with a response below 512 KiB.
      </longdesc>
      <shortdesc lang="en">MD5 sum that the page must have</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="dynamic" reloadable="1">
      <longdesc lang="en">
For check=command:LINE. With 0 the server is up and keeps its weight, with 1 it is down; a status from 2 to 255 means that it is up, with the status minus 2 as its weight.
      </longdesc>
      <shortdesc lang="en">Take the weight from the exit status</shortdesc>
      <content type="string" default="no"/>
    </parameter>
    <parameter name="virtualhost" reloadable="1">
      <longdesc lang="en">
For checks with http and https.
      </longdesc>
      <shortdesc lang="en">Name of the site that is asked for</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="interval" reloadable="1">
      <longdesc lang="en">
The time between two checks, such as 2s or 500ms.
      </longdesc>
      <shortdesc lang="en">How often servers are checked</shortdesc>
      <content type="string" default="2s"/>
    </parameter>
    <parameter name="timeout" reloadable="1">
      <longdesc lang="en">A duration such as 2s or 500ms.
      </longdesc>
      <shortdesc lang="en">How long an answer may take</shortdesc>
      <content type="string" default="2s"/>
    </parameter>
    <parameter name="retries" reloadable="1">
      <longdesc lang="en">
A server that fails this many checks in a row, and then one more, is down.
      </longdesc>
      <shortdesc lang="en">How many failures are forgiven</shortdesc>
      <content type="string" default="1"/>
    </parameter>
    <parameter name="delay" reloadable="1">
      <longdesc lang="en">
A server that has failed is checked again after this time.
      </longdesc>
      <shortdesc lang="en">How long to wait after a failure</shortdesc>
      <content type="string" default="500ms"/>
    </parameter>
    <parameter name="return" reloadable="1">
      <longdesc lang="en">
A server that was down gets connections again when it has answered for this time.
      </longdesc>
      <shortdesc lang="en">How long a server must answer before it returns</shortdesc>
      <content type="string" default="0"/>
    </parameter>
    <parameter name="backend" reloadable="1">
      <longdesc lang="en">
auto, ipvs or nftables. auto uses IPVS if the kernel has it and it supports the settings.
      </longdesc>
      <shortdesc lang="en">What carries the packets</shortdesc>
      <content type="string" default="auto"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="30s"/>
    <action name="stop" timeout="30s"/>
    <action name="monitor" timeout="20s" interval="10s"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="10s"/>
  </actions>
</resource-agent>
