<configuration>
  <resources>
    <primitive id="power" class="stonith" type="fence_lab"/>
    <clone id="data-clone">
      <meta_attributes id="data-clone-meta">
        <nvpair id="data-clone-promotable" name="promotable" value="true"/>
        <nvpair id="data-clone-notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="data" class="ocf" provider="linbit" type="drbd">
        <instance_attributes id="data-parameters">
          <nvpair id="data-resource" name="drbd_resource" value="data"/>
        </instance_attributes>
        <operations>
          <op id="data-monitor-promoted" name="monitor" interval="19s" role="Promoted"/>
          <op id="data-monitor-unpromoted" name="monitor" interval="20s" role="Unpromoted"/>
        </operations>
      </primitive>
    </clone>
    <group id="nfs">
      <primitive id="files" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="files-parameters">
          <nvpair id="files-device" name="device" value="/dev/drbd0"/>
          <nvpair id="files-directory" name="directory" value="/srv/data"/>
          <nvpair id="files-fstype" name="fstype" value="ext4"/>
        </instance_attributes>
        <operations>
          <op id="files-monitor" name="monitor" interval="120s"/>
        </operations>
      </primitive>
      <primitive id="server" class="ocf" provider="heartbeat" type="nfsserver">
        <instance_attributes id="server-parameters">
          <nvpair id="server-version" name="nfsv4_only" value="true"/>
          <nvpair id="server-notify" name="nfs_no_notify" value="true"/>
          <nvpair id="server-state" name="nfs_shared_infodir" value="/srv/data/state"/>
          <nvpair id="server-scope" name="nfs_server_scope" value="files"/>
        </instance_attributes>
        <operations>
          <op id="server-monitor" name="monitor" interval="120s"/>
        </operations>
      </primitive>
      <primitive id="export" class="ocf" provider="heartbeat" type="exportfs">
        <instance_attributes id="export-parameters">
          <nvpair id="export-clients" name="clientspec" value="172.25.0.0/24"/>
          <nvpair id="export-directory" name="directory" value="/srv/data/export"/>
          <nvpair id="export-fsid" name="fsid" value="0"/>
          <nvpair id="export-options" name="options" value="rw,sync,no_root_squash"/>
        </instance_attributes>
        <operations>
          <op id="export-monitor" name="monitor" interval="120s"/>
        </operations>
      </primitive>
      <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="address-parameters">
          <nvpair id="address-ip" name="ip" value="172.25.0.100"/>
        </instance_attributes>
        <operations>
          <op id="address-monitor" name="monitor" interval="120s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_colocation id="nfs-with-data" rsc="nfs" with-rsc="data-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="data-then-nfs" first="data-clone" first-action="promote" then="nfs" then-action="start"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="resource-defaults">
      <nvpair id="resource-defaults-stickiness" name="resource-stickiness" value="100"/>
    </meta_attributes>
  </rsc_defaults>
  <op_defaults>
    <meta_attributes id="operation-defaults">
      <nvpair id="operation-defaults-timeout" name="timeout" value="300s"/>
    </meta_attributes>
  </op_defaults>
</configuration>
