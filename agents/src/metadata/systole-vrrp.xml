<?xml version="1.0"?>
<resource-agent name="vrrp" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Gives a group of addresses the priorities, the preemption and the notify scripts of an instance of keepalived. It
sends no VRRP packets. Make it a promotable clone that is promoted where the group runs; "pcs import" does so.
All parameters but attribute, address, sync_group and state can differ between nodes: @NODE="VALUE" @NODE="VALUE".
  </longdesc>
  <shortdesc lang="en">keepalived's priorities and notify scripts</shortdesc>
  <parameters>
    <parameter name="attribute" unique-group="attribute">
      <longdesc lang="en">
Name of the node attribute that gets the score, for a location rule with score-attribute. Without it the agent
only calls the scripts.
      </longdesc>
      <shortdesc lang="en">Attribute for the score</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="priority" reloadable="1">
      <longdesc lang="en">
The priority from 1 to 255. Weights change it between 1 and 254, unless it is 255.
      </longdesc>
      <shortdesc lang="en">Priority</shortdesc>
      <content type="string" default="100"/>
    </parameter>
    <parameter name="track" reloadable="1">
      <longdesc lang="en">
Resources of ocf:systole:check, each as ID:WEIGHT or ID:WEIGHT:reverse. A positive weight counts while the check
passes, and a negative one while it fails. With weight 0 a failure is a fault: the node gets no addresses.
      </longdesc>
      <shortdesc lang="en">Tracked checks</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="track_file" reloadable="1">
      <longdesc lang="en">
Files with a number, each as PATH:WEIGHT or PATH:WEIGHT:reverse. The number times the weight is added to the
priority. A result below -253 is a fault, and so is any number but 0 with weight 0.
      </longdesc>
      <shortdesc lang="en">Tracked files</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="nopreempt" reloadable="1">
      <longdesc lang="en">
If true, the node never takes the addresses from a working master.
      </longdesc>
      <shortdesc lang="en">Never replace the master</shortdesc>
      <content type="string" default="false"/>
    </parameter>
    <parameter name="preempt_delay" reloadable="1">
      <longdesc lang="en">
Seconds for which the node must have a higher priority than the master before it takes the addresses.
      </longdesc>
      <shortdesc lang="en">Delay before replacing the master</shortdesc>
      <content type="string" default="0"/>
    </parameter>
    <parameter name="notify_master" reloadable="1">
      <longdesc lang="en">
Program and arguments that are run after the addresses have started on this node. No shell reads them.
      </longdesc>
      <shortdesc lang="en">Script for MASTER</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_backup" reloadable="1">
      <longdesc lang="en">
Program and arguments that are run when the node is healthy and does not have the addresses. No shell reads them.
      </longdesc>
      <shortdesc lang="en">Script for BACKUP</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_fault" reloadable="1">
      <longdesc lang="en">
Program and arguments that are run when a tracked check bans the node. No shell reads them.
      </longdesc>
      <shortdesc lang="en">Script for FAULT</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_stop" reloadable="1">
      <longdesc lang="en">
Program and arguments that are run when this resource stops, as in a shutdown or standby. No shell reads them.
      </longdesc>
      <shortdesc lang="en">Script for STOP</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify" reloadable="1">
      <longdesc lang="en">
Program and arguments that are run with each change of state. Four arguments are added: INSTANCE or GROUP, the
name, the state (MASTER, BACKUP, FAULT or STOP) and the priority.
      </longdesc>
      <shortdesc lang="en">Script for each state</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="address" reloadable="1">
      <longdesc lang="en">
An address of the group. A former master calls no script for BACKUP or FAULT while it still has this address.
      </longdesc>
      <shortdesc lang="en">Address of the master</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="name" reloadable="1">
      <longdesc lang="en">
The name that the script of notify gets.
      </longdesc>
      <shortdesc lang="en">Name of the instance</shortdesc>
      <content type="string" default="RESOURCE_ID"/>
    </parameter>
    <parameter name="sync_group" reloadable="1">
      <longdesc lang="en">
If true, the script of notify gets GROUP and priority 0 on all nodes.
      </longdesc>
      <shortdesc lang="en">Stands for a sync group</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="user" reloadable="1">
      <longdesc lang="en">
Runs the scripts as USER, or as "USER GROUP", instead of root.
      </longdesc>
      <shortdesc lang="en">User of the scripts</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_master_user" reloadable="1">
      <longdesc lang="en">
Like user, for the script of notify_master alone.
      </longdesc>
      <shortdesc lang="en">User of notify_master</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_backup_user" reloadable="1">
      <longdesc lang="en">
Like user, for the script of notify_backup alone.
      </longdesc>
      <shortdesc lang="en">User of notify_backup</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_fault_user" reloadable="1">
      <longdesc lang="en">
Like user, for the script of notify_fault alone.
      </longdesc>
      <shortdesc lang="en">User of notify_fault</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_stop_user" reloadable="1">
      <longdesc lang="en">
Like user, for the script of notify_stop alone.
      </longdesc>
      <shortdesc lang="en">User of notify_stop</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="notify_user" reloadable="1">
      <longdesc lang="en">
Like user, for the script of notify alone.
      </longdesc>
      <shortdesc lang="en">User of notify</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">
File whose presence means that the resource is running.
      </longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string" default="/run/systole-vrrp-RESOURCE_ID"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="promote" timeout="20s"/>
    <action name="demote" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="1s" role="Unpromoted" depth="0"/>
    <action name="monitor" timeout="20s" interval="1100ms" role="Promoted" depth="0"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
