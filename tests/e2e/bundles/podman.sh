#!/bin/sh
# Prepares podman on a lab host after each boot, and imports two images without a download.
# `localhost/systole` has the program under test, and `localhost/bare` lacks it. Both are tiny, because
# every container gets the machine's programs and libraries as mounts.
set -eu
links=$(dirname "$(command -v pcs)")
program=$(readlink -f "$links/pcs")

# The containers get no cgroups, and podman's storage ends with the host.
mkdir -p /var/lib/containers /etc/containers
mount -t tmpfs none /sys/fs/cgroup
mount -t tmpfs none /var/lib/containers
volumes=
for path in /usr/bin /usr/lib /usr/lib64 /usr/share "$program"; do
    [ ! -e "$path" ] || volumes="$volumes \"$path:$path:ro\","
done
cat >/etc/containers/containers.conf <<END
[containers]
cgroups = "disabled"
default_ulimits = []
volumes = [$volumes]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
runtime = "crun"
[network]
network_backend = "netavark"
END
# No image may be pulled.
printf '[[registry]]\nlocation = "localhost"\nblocked = true\n' >/etc/containers/registries.conf

cd "$(mktemp -d)"
chmod 755 .
mkdir -p bin usr/sbin etc/pam.d etc/redis run var/lib/redis var/log
mkdir -m 1777 tmp
ln -s usr/sbin usr/lib usr/lib64 .
ln -s /usr/bin/bash /usr/bin/true bin
# The redis agent finds the promoted instance only if /bin/sh is bash.
ln -s bash bin/sh
ln -s ../run var/run
cp -a --parents /etc/alternatives/awk /etc/alternatives/which /usr/sbin/killall5 .
echo 'root:x:0:0::/:/bin/sh' >etc/passwd
echo 'root:x:0:' >etc/group
printf '%s required pam_permit.so\n' auth account session >etc/pam.d/su
# Without `replicaof`, redis accepts writes from its start until the agent demotes it.
cat >etc/redis/redis.conf <<END
protected-mode no
dir /var/lib/redis
appendonly yes
repl-diskless-sync-delay 0
replicaof 127.0.0.1 1
END
tar c . | podman import --quiet - localhost/bare
cp -a "$links/." usr/sbin
tar c . | podman import --quiet - localhost/systole
