<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Systole</short>
  <description>The ports of a Systole cluster: pcsd, remote nodes, the quorum device, eight links between the nodes, booth and the kernel's lock manager. Unlike corosync, Systole needs its links for both TCP and UDP.</description>
  <port protocol="tcp" port="2224"/>
  <port protocol="tcp" port="3121"/>
  <port protocol="tcp" port="5403"/>
  <port protocol="tcp" port="5405-5412"/>
  <port protocol="udp" port="5405-5412"/>
  <port protocol="tcp" port="9929"/>
  <port protocol="udp" port="9929"/>
  <port protocol="tcp" port="21064"/>
</service>
