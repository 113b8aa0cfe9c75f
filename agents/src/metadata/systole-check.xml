<?xml version="1.0"?>
<resource-agent name="check" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Tests a command, a link or a process with each monitor, and keeps the result as a node attribute: 1 or 0. Rules use
the attribute, so that a resource runs only where the test passes. Make a clone of it, and set one of command,
interface and process. All parameters but name and state can differ between nodes: @NODE="VALUE" @NODE="VALUE".
  </longdesc>
  <shortdesc lang="en">Result of a test as a node attribute</shortdesc>
  <parameters>
    <parameter name="command" reloadable="1">
      <longdesc lang="en">
Command line for /bin/sh. Exit status 0 means success.
      </longdesc>
      <shortdesc lang="en">Command line</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="interface" reloadable="1">
      <longdesc lang="en">
This interface must be up and have a link.
      </longdesc>
      <shortdesc lang="en">Interface</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="process" reloadable="1">
      <longdesc lang="en">
The name of a process that must run, or a program with its arguments.
      </longdesc>
      <shortdesc lang="en">Process</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="match" reloadable="1">
      <longdesc lang="en">
How process is compared: name; command (the command line, with its arguments if process has any); exact (the
whole command line); partial (its first words); initial (like partial, but the last word may be longer).
      </longdesc>
      <shortdesc lang="en">Comparison of processes</shortdesc>
      <content type="string" default="name"/>
    </parameter>
    <parameter name="processes_min" reloadable="1">
      <longdesc lang="en">
At least this many such processes must run.
      </longdesc>
      <shortdesc lang="en">Fewest processes</shortdesc>
      <content type="string" default="1"/>
    </parameter>
    <parameter name="processes_max" reloadable="1">
      <longdesc lang="en">
At most this many such processes may run.
      </longdesc>
      <shortdesc lang="en">Most processes</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="name" unique-group="name">
      <longdesc lang="en">
Name of the attribute, for use in rules.
      </longdesc>
      <shortdesc lang="en">Attribute name</shortdesc>
      <content type="string" default="check-RESOURCE_ID"/>
    </parameter>
    <parameter name="failures" reloadable="1">
      <longdesc lang="en">
The attribute becomes 0 after this many failures in a row.
      </longdesc>
      <shortdesc lang="en">Failures that count</shortdesc>
      <content type="string" default="1"/>
    </parameter>
    <parameter name="successes" reloadable="1">
      <longdesc lang="en">
The attribute becomes 1 again after this many successes in a row.
      </longdesc>
      <shortdesc lang="en">Successes that count</shortdesc>
      <content type="string" default="1"/>
    </parameter>
    <parameter name="timeout" reloadable="1">
      <longdesc lang="en">
A command that takes longer than this many seconds is killed and counts as failed.
      </longdesc>
      <shortdesc lang="en">Limit in seconds</shortdesc>
      <content type="string" default="10"/>
    </parameter>
    <parameter name="user" reloadable="1">
      <longdesc lang="en">
Runs the command as USER, or as "USER GROUP", instead of root.
      </longdesc>
      <shortdesc lang="en">User of the command</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">
File whose presence means that the resource is running.
      </longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string" default="/run/systole-check-RESOURCE_ID"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="10s" depth="0"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
