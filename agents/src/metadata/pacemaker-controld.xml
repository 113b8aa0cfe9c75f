<?xml version="1.0"?>
<resource-agent name="controld" version="1.3">
  <version>1.1</version>
  <longdesc lang="en">
Runs dlm_controld, which GFS2, OCFS2, lvmlockd and cluster MD need for their locks. Run it as an
interleaved clone that starts before them. It needs fencing, and should have no-quorum-policy=freeze.
The monitor restarts a daemon that has died or hangs; locking pauses meanwhile. The stop fails while
this node still has a lockspace.
  </longdesc>
  <shortdesc lang="en">Lock manager (DLM) for shared file systems and volume groups</shortdesc>
  <parameters>
    <parameter name="args">
      <longdesc lang="en">
Options for dlm_controld; see "dlm_controld --help".
      </longdesc>
      <shortdesc lang="en">Options of the daemon</shortdesc>
      <content type="string" default="-s 0"/>
    </parameter>
    <parameter name="daemon" unique-group="daemon">
      <longdesc lang="en">
Accepted for existing configurations. It must name dlm_controld, and Systole's own always runs.
      </longdesc>
      <shortdesc lang="en">Name of the daemon</shortdesc>
      <content type="string" default="dlm_controld"/>
    </parameter>
    <parameter name="allow_stonith_disabled">
      <longdesc lang="en">
Accepted for existing configurations, and without effect: the lock manager never starts without fencing.
      </longdesc>
      <shortdesc lang="en">Has no effect</shortdesc>
      <content type="string" default="false"/>
    </parameter>
    <parameter name="allow_fencing_disabled">
      <longdesc lang="en">
The newer name of allow_stonith_disabled. It has no effect either.
      </longdesc>
      <shortdesc lang="en">Has no effect</shortdesc>
      <content type="string" default="false"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="90s"/>
    <action name="stop" timeout="100s"/>
    <action name="monitor" timeout="20s" interval="10s" depth="0" start-delay="0s"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="30s"/>
  </actions>
</resource-agent>
