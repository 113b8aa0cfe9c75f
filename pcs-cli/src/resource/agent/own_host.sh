# Makes the fresh namespaces of this process a host of its own, and runs a program there. What is written to the
# directories below is gone with the host; the machine's sockets in /run are out of reach.
# shellcheck shell=sh
set -e
exec 3<"$1"
mount -t sysfs sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /run
for directory in etc var srv home root opt tmp; do
    [ -d "/$directory" ] || continue
    new=/run/own-host/$directory/new work=/run/own-host/$directory/work
    mkdir -p "$new" "$work"
    chmod --reference="/$directory" "$new"
    mount -t overlay -o "lowerdir=/$directory,upperdir=$new,workdir=$work" overlay "/$directory"
done
# An overlay hides the file systems that are mounted below it, and the program may be on one of them.
if [ ! -e "$1" ]; then
    mkdir -p "${1%/*}"
    touch "$1"
    mount --no-canonicalize --bind /proc/self/fd/3 "$1"
fi
exec 3<&-
mkdir -p /run/lock /run/resource-agents
chmod 1755 /run/resource-agents
hostname own-host
ip link set lo up
ip link add eth0 type veth peer name other0
ip link set eth0 up
ip link set other0 up
ip address add 192.0.2.1/24 dev eth0
ip address add 2001:db8::1/64 dev eth0 nodad 2>/dev/null || true
# a shell as the first process collects what daemons leave behind
set +e
"$@"
exit $?
