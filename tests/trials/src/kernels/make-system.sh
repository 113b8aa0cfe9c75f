#!/bin/sh
# make-system.sh DIRECTORY SUITE: downloads a small Debian with systemd for hosts that have kernels of their own, 1.5 GB.
# All hosts share it and write to disks of their own.
set -eu
system=$(realpath -m "$1") suite=$2
mirror=$(sed -n 's/^URIs: *//p' /etc/apt/sources.list.d/*.sources 2>/dev/null | head -n 1)
export DEBIAN_FRONTEND=noninteractive LC_ALL=C

# Runs a command in a root file system. Its mounts and processes end with it.
inside() {
    root=$1
    shift
    unshare --mount --pid --fork --kill-child --mount-proc="$root/proc" chroot "$root" "$@"
}
add() {
    root=$1
    shift
    inside "$root" apt-get install -y --no-install-recommends "$@"
}

mkdir -p "$system/etc/dpkg/dpkg.cfg.d"
echo force-unsafe-io >"$system/etc/dpkg/dpkg.cfg.d/unsafe-io"
debootstrap --variant=minbase "$suite" "$system" ${mirror:+"$mirror"}
printf '#!/bin/sh\nexit 101\n' >"$system/usr/sbin/policy-rc.d"
chmod +x "$system/usr/sbin/policy-rc.d"
inside "$system" apt-get update
add "$system" systemd systemd-sysv dbus iproute2 iputils-ping kmod procps resource-agents curl nftables python3 udev \
    e2fsprogs drbd-utils nfs-common nfs-kernel-server
# The trials that need these run only on Debian 12.
if [ "$suite" = bookworm ]; then
    add "$system" postgresql-15 apache2 haproxy keepalived tgt libiscsi-bin corosync-qnetd
fi
# The hosts have no network. They install from this directory what the manual names and the package recommends.
packages=/var/local/packages
mkdir -p "$system$packages/partial"
add "$system" --download-only -o Dir::Cache::archives=$packages gfs2-utils lvm2 lvm2-lockd mdadm ocfs2-tools psmisc \
    libcmap4 libdlm3 libnss3-tools openssh-client pacemaker-common pacemaker-resource-agents
(
    cd "$system$packages"
    rm -r partial lock
    for file in *.deb; do
        name=${file%%_*}.deb
        mv "$file" "$name"
        dpkg-deb --field "$name"
        printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$name" "$(stat -c %s "$name")" "$(sha256sum "$name" | cut -d' ' -f1)"
    done >Packages
)
for modules in /usr/lib/uml/modules/*; do
    mkdir -p "$system/lib/modules"
    cp -a "$modules" "$system/lib/modules/"
    chroot "$system" depmod "$(basename "$modules")"
done
# Each of these serves one trial, which starts it.
for unit in apache-htcacheclean.service apache2.service corosync-qnetd.service haproxy.service keepalived.service \
    nfs-blkmap.service nfs-client.target nfs-server.service postgresql.service rpcbind.service rpcbind.socket tgt.service; do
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
add "$original" corosync crmsh dlm-controld pacemaker pacemaker-cli-utils pcs
# An administrator gets these only because other packages need or recommend them, so `apt autoremove` may take them.
inside "$original" apt-mark auto corosync pacemaker-cli-utils resource-agents
if [ "$suite" = bookworm ]; then
    add "$original" --mark-auto fence-agents
else
    # Since Debian 13, each fence agent has a package, and all of them need several hundred others.
    add "$original" fence-agents-ipmilan
    add "$original" --mark-auto python3-pacemaker
fi
for unit in corosync.service dlm.service pacemaker.service pcsd.service pcsd-ruby.service; do
    rm -f "$original"/etc/systemd/system/*.wants/"$unit"
done
for root in "$system" "$original"; do
    rm "$root/usr/sbin/policy-rc.d" "$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
    # new-kernel.sh reads the mirror from the former list.
    mv "$root/etc/apt/sources.list" "$root/etc/apt/sources.list.save"
    echo "deb [trusted=yes] file:$packages ./" >"$root/etc/apt/sources.list"
    chroot "$root" apt-get clean
    chroot "$root" apt-get -qq update
done
# says that nothing is missing
touch "$system/made-for-the-lab"
