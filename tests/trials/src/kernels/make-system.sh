#!/bin/sh
# make-system.sh DIRECTORY: downloads a small Debian with systemd for hosts that have kernels of their own, 1.5 GB.
# All hosts share it and write to disks of their own.
set -eu
system=$1
mirror=$(sed -n 's/^URIs: *//p' /etc/apt/sources.list.d/*.sources 2>/dev/null | head -n 1)
debootstrap --variant=minbase \
    --include=systemd,systemd-sysv,dbus,iproute2,iputils-ping,kmod,procps,util-linux,resource-agents,curl,nftables,python3,drbd-utils,lvm2,postgresql-15,psmisc,apache2,haproxy,nfs-kernel-server,keepalived,tgt,libiscsi-bin,corosync-qnetd,udev,gfs2-utils,ocfs2-tools,lvm2-lockd,mdadm,libcmap4 \
    bookworm "$system" "${mirror:-http://deb.debian.org/debian}"
for modules in /usr/lib/uml/modules/*; do
    mkdir -p "$system/lib/modules"
    cp -a "$modules" "$system/lib/modules/"
    chroot "$system" depmod "$(basename "$modules")"
done
# the cluster starts these, or a story does
for unit in apache-htcacheclean.service apache2.service corosync-qnetd.service haproxy.service keepalived.service \
    lvmlockd.service lvmlocks.service mdadm-shutdown.service nfs-blkmap.service nfs-client.target nfs-server.service o2cb.service \
    ocfs2.service postgresql.service rpcbind.service rpcbind.socket tgt.service; do
    rm -f "$system"/etc/systemd/system/*.wants/"$unit"
done
# what a host of the lab does not need, and what costs most of a boot
for unit in apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer e2scrub_reap.service fstrim.timer \
    getty@tty1.service ipvsadm.service logd.service modprobe@.service proc-sys-fs-binfmt_misc.automount \
    systemd-binfmt.service systemd-logind.service systemd-timesyncd.service systemd-tmpfiles-clean.timer \
    systemd-tmpfiles-setup-dev.service systemd-udev-trigger.service systemd-udevd.service \
    systemd-udevd-control.socket systemd-udevd-kernel.socket systemd-hwdb-update.service \
    systemd-update-utmp-runlevel.service systemd-update-utmp.service systemd-user-sessions.service; do
    ln -sf /dev/null "$system/etc/systemd/system/$unit"
done
# booth-pacemaker needs Pacemaker or Systole, so a host installs it later.
mkdir -p "$system/var/local/booth"
chroot "$system" sh -c 'apt-get -qq update && cd /var/local/booth && apt-get download booth booth-pacemaker'
mkdir -p "$system/etc/systemd/system-generators"
for generator in "$system"/lib/systemd/system-generators/*; do
    ln -sf /dev/null "$system/etc/systemd/system-generators/$(basename "$generator")"
done
# A copy of the system with Pacemaker, corosync and dlm_controld, for comparisons. It shares the files of /usr.
original=$system/original
mkdir "$original"
for entry in "$system"/*; do
    case $entry in
    "$original") ;;
    "$system/usr") cp -al "$entry" "$original" ;;
    *) cp -a "$entry" "$original" ;;
    esac
done
printf '#!/bin/sh\nexit 101\n' >"$original/usr/sbin/policy-rc.d"
chmod +x "$original/usr/sbin/policy-rc.d"
chroot "$original" apt-get update
DEBIAN_FRONTEND=noninteractive chroot "$original" apt-get install -y --no-install-recommends \
    corosync dlm-controld pacemaker pacemaker-cli-utils pcs
for unit in corosync.service dlm.service pacemaker.service pcsd.service pcsd-ruby.service; do
    rm -f "$original"/etc/systemd/system/*.wants/"$unit"
done
# says that nothing is missing
touch "$system/made-for-the-lab"
