"""The steps of a trial, which are the same for both stacks. `trial.py` starts this program in namespaces of its own.

Each line of the input names a step and its arguments in JSON. Each line of the output is the result of a step.
"""

import dataclasses
import json
import os
import random
import re
import sys
import time
import xml.etree.ElementTree as ET
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import daemons
from hosts import Host, Hosts, ip, is_isolated, until
from prober import Prober
from stacks import STACKS, Totem

ADDRESS = "172.25.0.100"
RESOURCE = (
    '<primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="address-i">'
    f'<nvpair id="address-ip" name="ip" value="{ADDRESS}"/></instance_attributes>'
    '<operations><op id="address-monitor" name="monitor" interval="30s" timeout="20s"/></operations></primitive>'
)
TIMEOUT_S = 120
# The daemons finish their writes and their first exchanges in this time.
SETTLE_S = 5


class Steps:
    def __init__(self, program: Path, directory: Path, side: str) -> None:
        self.side, self.stack = side, STACKS[side]
        self.hosts = list(Hosts(program, directory, self.stack.tools, lambda _: None).by_name.values())
        ip("address add 172.25.0.254/16 dev br0")
        # A file that was just written is cached in large blocks, of which a process maps more than of an installed program.
        with open(self.hosts[0].program, "rb") as copy:
            os.fsync(copy.fileno())
            os.posix_fadvise(copy.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def set_up(self, totem: Totem) -> None:
        self.stack.set_up(self.hosts, totem)
        if self.side == "pacemaker":
            key = random.randbytes(128).hex()
            for host in self.hosts:
                host.write("/etc/corosync/authkey", key)

    def dc(self) -> Host | None:
        """Returns the DC, if all nodes are online."""
        output = self.hosts[0].sh("crm_mon --output-as=xml 2>/dev/null")
        nodes = [] if output.code else ET.fromstring(output.text).findall("nodes/node[@online='true'][@pending='false']")
        names = [node.get("name") for node in nodes if node.get("is_dc") == "true"]
        return next((host for host in self.hosts if host.name in names), None) if len(nodes) == len(self.hosts) else None

    def start(self) -> float:
        """Starts all nodes at once. Returns the milliseconds until they are online and have a DC."""
        began = time.monotonic()
        with ThreadPoolExecutor(len(self.hosts)) as pool:
            list(pool.map(self.stack.start, self.hosts))
        while not self.dc():
            if (elapsed := time.monotonic() - began) > TIMEOUT_S:
                raise RuntimeError("the nodes did not come online")
            time.sleep(elapsed / 100)  # keeps both the error and the load of the polling small
        return (time.monotonic() - began) * 1000

    def serve_address(self) -> str:
        """Starts an address on a node that is not the DC, and waits until the cluster is idle. Returns the name of the DC."""
        if not (dc := self.dc()):
            raise RuntimeError("the cluster has lost a node")
        self.first_dc, self.holder = dc, next(host for host in reversed(self.hosts) if host is not dc)
        home = f'<rsc_location id="home" rsc="address" node="{self.holder.name}" score="100"/>'
        dc.must(
            "crm_attribute --name stonith-enabled --update false",
            "crm_attribute --name maintenance-mode --update true",
            f"cibadmin --create --scope resources --xml-text '{RESOURCE}'",
            f"cibadmin --create --scope constraints --xml-text '{home}'",
            "crm_attribute --name maintenance-mode --delete",
        )
        if not until(TIMEOUT_S, lambda: f" {ADDRESS}/" in self.holder.sh("ip -o address").text):
            raise RuntimeError(f"the address did not start on {self.holder.name}")
        dc.must("crm_resource --wait")
        time.sleep(SETTLE_S)
        return dc.name

    def token_ms(self) -> int:
        """Returns the token that the running cluster uses."""
        text = self.hosts[0].sh("corosync-cmapctl -g runtime.config.totem.token").text
        if not (found := re.search(r"= (\d+)", text)):
            raise RuntimeError(f"corosync-cmapctl shows no token: {text}")
        return int(found[1])

    def usage(self, seconds: float) -> list[dict[str, Any]]:
        """Returns the usage of each thread of all daemons during the next seconds."""
        before = [daemons.snapshot(host.init) for host in self.hosts]
        time.sleep(seconds)
        after = [daemons.snapshot(host.init) for host in self.hosts]
        if self.dc() is not self.first_dc:
            raise RuntimeError("the cluster was not idle: it has lost a node or changed its DC")
        return [
            dataclasses.asdict(usage) for host, old, new in zip(self.hosts, before, after) for usage in daemons.usage(host.name, old, new)
        ]

    def memory(self) -> list[float]:
        """Returns the memory of each node in MiB."""
        return [daemons.memory_mib(host.init) for host in self.hosts]

    def status(self) -> float:
        """Returns the milliseconds of `pcs status`, after one run that fills the caches."""
        script = "pcs status >/dev/null; began=$EPOCHREALTIME; pcs status >/dev/null; echo $began $EPOCHREALTIME"
        output = self.hosts[0].sh("bash -e", stdin=script)
        if output.code:
            raise RuntimeError(f"pcs status: {output.text}")
        began, ended = output.text.replace(",", ".").split()[-2:]
        return (float(ended) - float(began)) * 1000

    def lose_power(self) -> float:
        """Cuts the power of the node that has the address. Returns the outage in milliseconds."""
        with Prober(ADDRESS) as prober:
            prober.await_reply(TIMEOUT_S)
            time.sleep(random.uniform(0.3, 1.3))  # the outage depends on the time since the last heartbeat
            cut = time.monotonic()
            self.holder.off()
            prober.await_reply(TIMEOUT_S)
            return prober.longest_gap(since=cut) * 1000


def main() -> None:
    if not is_isolated():
        sys.exit("this program changes mounts and networks; start it through `run` or `idle`")
    program, directory, side = sys.argv[1:]
    steps = Steps(Path(program), Path(directory), side)
    for line in sys.stdin:
        name, *arguments = json.loads(line)
        print(json.dumps(getattr(steps, name)(*arguments)), flush=True)


if __name__ == "__main__":
    main()
