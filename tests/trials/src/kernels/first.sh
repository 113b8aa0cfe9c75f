#!/bin/sh
# The first process of a host with a kernel of its own: lays the host's disk over the shared system, then becomes systemd.
# The kernel's command line has `host=NAME address=ADDRESS/BITS shared=DIRECTORY`.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
mount -t proc proc /proc
word() { sed -n "s/.*\b$1=\([^ ]*\).*/\1/p" /proc/cmdline; }
name=$(word host) address=$(word address) shared=$(word shared)
[ -b /dev/ubda ] || mount -t devtmpfs dev /dev
modprobe overlay
mount -t ext4 /dev/ubda /mnt
mkdir -p /mnt/upper /mnt/work /mnt/root
mount -t overlay -o lowerdir=/,upperdir=/mnt/upper,workdir=/mnt/work system /mnt/root
root=/mnt/root
mkdir -p $root/lab
# hostfs takes a bare path only through the old system call, which mount no longer prefers in Debian 13.
share() { LIBMOUNT_FORCE_MOUNT2=always mount -t hostfs -o "$1" none "$2"; }
share "$shared" $root/lab
# the lab's power switch, where it has one, and the fence agent that uses it
power=$(word power)
mkdir -p "$root$power"
# Debian 13 would hide that directory below a new /tmp.
ln -sf /dev/null $root/etc/systemd/system/tmp.mount
if share "$power" "$root$power" 2>/dev/null; then
    ln -sf "$power/agent/upper/fence_lab" $root/usr/sbin/
fi
ip link set lo up
# the other kernel drops segments that are larger than a packet
ip link set vec0 name eth0 gso_max_segs 1
ip link set eth0 up
ip address add "$address" brd + dev eth0
echo "$name" >$root/etc/hostname
cp $root/lab/hosts $root/etc/hosts
cat >$root/etc/systemd/system/lab.service <<'U'
[Unit]
Description=Runs what the lab leaves in /lab
After=basic.target dbus.service
[Service]
ExecStart=/bin/bash /lab/serve.sh
KillMode=process
[Install]
WantedBy=multi-user.target
U
mkdir -p $root/etc/systemd/system/multi-user.target.wants
ln -sf ../lab.service $root/etc/systemd/system/multi-user.target.wants/
umount /proc
cd $root && exec switch_root $root /lib/systemd/systemd
