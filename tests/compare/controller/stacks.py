"""Sets up and starts Systole, or corosync with Pacemaker, on hosts. `tests/figures` uses this module too."""

from pathlib import Path

from hosts import Host

PASSWORD = "laboratory"
COROSYNC = """totem {
version: 2
cluster_name: chaos
transport: knet
%s}
quorum {
provider: corosync_votequorum
}
logging {
to_syslog: no
}
nodelist {
%s}
"""

Totem = dict[str, int | str]


class Systole:
    tools = None

    def boot(self, host: Host) -> None:
        host.boot()
        host.must("setsid pcsd >/dev/null 2>&1 &", "until ss -Hltn sport = :2224 | grep -q LISTEN; do sleep 0.1; done")

    def set_up(self, hosts: list[Host], totem: Totem) -> None:
        """Boots the hosts and configures a cluster, but does not start it."""
        for host in hosts:
            self.boot(host)
            host.must("pcs pcsd passwd", stdin=f"{PASSWORD}\n" * 2)
        names, options = " ".join(host.name for host in hosts), " ".join(f"{key}={value}" for key, value in totem.items())
        hosts[0].must(f"pcs host auth {names} -u hacluster -p {PASSWORD}", f"pcs cluster setup chaos {names} totem {options}")

    def start(self, host: Host) -> None:
        host.must("pcs cluster start")


class Pacemaker:
    tools = Path("/usr/sbin")

    def boot(self, host: Host) -> None:
        host.boot()

    def set_up(self, hosts: list[Host], totem: Totem) -> None:
        """Boots the hosts and configures a cluster, but does not start it."""
        nodes = "".join(f"node {{\nring0_addr: {h.address}\nname: {h.name}\nnodeid: {h.number}\n}}\n" for h in hosts)
        options = "".join(f"{key}: {value}\n" for key, value in totem.items())
        for host in hosts:
            self.boot(host)
            host.write("/etc/corosync/corosync.conf", COROSYNC % (options, nodes))

    def start(self, host: Host) -> None:
        host.must(
            "cd /var/lib/pacemaker; mkdir -p cib pengine cores blackbox /run/crm; chown -R hacluster:haclient . /var/log/pacemaker /run/crm",
            "corosync-cfgtool -s || corosync >/dev/null 2>&1",
            "setsid pacemakerd >/dev/null 2>&1 &",
        )


STACKS: dict[str, Systole | Pacemaker] = {"systole": Systole(), "pacemaker": Pacemaker()}
