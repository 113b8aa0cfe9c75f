<?xml version="1.0"?>
<resource-agent name="script" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Runs a resource script of Heartbeat with its arguments, followed by start, stop or status. The resource runs if
status prints "running" or "OK", but not "not running"; the exit status of status does not count. After a
successful start the resource counts as running until status has said so for the first time. If the script
disappears while the resource runs, stop fails.
  </longdesc>
  <shortdesc lang="en">Resource script of Heartbeat</shortdesc>
  <parameters>
    <parameter name="script" required="1" unique-group="call">
      <longdesc lang="en">
Absolute path of the script, or its name in /etc/ha.d/resource.d, /etc/init.d or /etc/rc.d/init.d.
      </longdesc>
      <shortdesc lang="en">Script</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="arguments" unique-group="call">
      <longdesc lang="en">
Arguments in front of the action, separated by spaces. No shell reads them.
      </longdesc>
      <shortdesc lang="en">Arguments</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">
File that exists from a start until status says for the first time that the resource runs. A second file, with
":started" appended to this name, exists until a successful stop.
      </longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string" default="/run/systole-script-RESOURCE_ID"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="300s"/>
    <action name="stop" timeout="300s"/>
    <action name="monitor" timeout="60s" interval="10s" depth="0"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
