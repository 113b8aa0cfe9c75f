<?xml version="1.0"?>
<resource-agent name="remote" version="1.1">
  <version>1.1</version>
  <longdesc lang="en">
Connects the cluster to a remote node, which runs pacemaker_remote and has the key
/etc/pacemaker/authkey. The ID of this resource is the name of the node. The connection can move to
another cluster node while the resources on the remote node keep running.
  </longdesc>
  <shortdesc lang="en">Connection to a remote node</shortdesc>
  <parameters>
    <parameter name="server" unique-group="address">
      <longdesc lang="en">
The host name or IP address of the remote node. The default is the ID of this resource.
      </longdesc>
      <shortdesc lang="en">Address of the remote node</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="port" unique-group="address">
      <longdesc lang="en">
The TCP port on which pacemaker_remote listens.
      </longdesc>
      <shortdesc lang="en">Port of the remote node</shortdesc>
      <content type="integer" default="3121"/>
    </parameter>
    <parameter name="reconnect_interval" reloadable="1">
      <longdesc lang="en">
The time after which a failed connection is tried again. With 0 it is tried once from each cluster
node, and then waits for a cleanup.
      </longdesc>
      <shortdesc lang="en">Time until a failed connection is tried again</shortdesc>
      <content type="string" default="0"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="60s"/>
    <action name="reload" timeout="60s"/>
    <action name="reload-agent" timeout="60s"/>
    <action name="monitor" timeout="30s"/>
    <action name="migrate_to" timeout="60s"/>
    <action name="migrate_from" timeout="60s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
