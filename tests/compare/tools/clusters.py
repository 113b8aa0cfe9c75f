"""Runs calls in a cluster of two nodes. Each node is an overlay of the Debian 13 system in namespaces of its own."""

import os
import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

import documents
import sides
from calls import HERE, Call
from sides import Outcome

FILES = HERE / "live"
NODES = ["n1", "n2"]
START_TIMEOUT_SECONDS = 120
# The original writes a transient attribute to the CIB after the tool has ended.
WRITE_DELAY_SECONDS = 0.15
AWAIT_IDLE = 'until crmadmin -qS "$(crmadmin -qD)" | grep -q S_IDLE; do sleep 0.2; done'
ENVIRONMENT = {"PATH": sides.SYSTEM_PATH, "LC_ALL": "C", "TZ": "UTC", "USER": "root"}

# Times, durations and numbers of calls differ between any two runs.
VARYING = [
    (re.compile(r"\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}"), "CTIME"),
    (re.compile(r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)(\.\d+)?"), lambda match: "DATE" + ".FRACTION" * bool(match[2])),
    (re.compile(r"\b\d{10}\b"), "SECONDS"),
    (re.compile(r'\b(call|exec|exec-time|queue-time|epoch)=("?)\d+'), r"\1=\2N"),
    (re.compile(r"\b(stonith_admin|pacemaker-controld)\.\d+"), r"\1"),
]
PROGRESS = re.compile(r"Waiting for \d+ repl|\.\.\. got reply")
# These facts are bookkeeping of one side: versions, triggers of the scheduler, recurring monitors and the probes of fence devices.
IGNORED_FACTS = re.compile(r"#feature-set|last-lrm-refresh|_monitor_\d|^n\d/(fence|lister)_")


def constant(text: str) -> str:
    for pattern, replacement in VARYING:
        text = pattern.sub(replacement, text)
    return text


def comparable(output: str) -> str:
    """Returns the lines of a text in sorted order, in lower case, with single spaces and without progress messages."""
    lines = (" ".join(line.lower().split()) for line in constant(output).splitlines() if not PROGRESS.match(line))
    return "\n".join(sorted(filter(None, lines)))


@contextmanager
def node(name: str, root: Path, shared: Path) -> Iterator[int]:
    """Boots a node, and yields the ID of its first process."""
    namespaces = ["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"]
    command = ["setpriv", "--pdeathsig", "KILL", "unshare", *namespaces, FILES / "boot", root, shared, name]
    with subprocess.Popen(command, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        try:
            if not process.stdout.readline():
                raise SystemExit(f"{name} did not boot")
            yield int(Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text())
        finally:
            process.kill()


def connect(first: int, second: int) -> None:
    def ip(process: int, line: str) -> None:
        subprocess.run(["nsenter", "--target", str(process), "--net", "ip", *line.split()], check=True)

    ip(first, f"link add eth0 type veth peer name eth0 netns {second}")
    for number, process in enumerate((first, second), 1):
        for line in f"address add 192.0.2.{number}/24 dev eth0", "link set lo up", "link set eth0 up":
            ip(process, line)


def leaves(element: Element, path: str) -> Iterator[str]:
    """Yields a line for each element, with the IDs of its ancestors."""
    path = f"{path}/{documents.label(element)}"
    yield path + "".join(f" {name}={value}" for name, value in sorted(element.items()) if name != "id")
    for child in element:
        yield from leaves(child, path)


class Cluster:
    def __init__(self, processes: dict[str, int], shared: Path) -> None:
        self.processes = processes
        self.shared = shared

    def shell(self, command: str, name: str = NODES[0]) -> subprocess.CompletedProcess[str]:
        enter = ["nsenter", "--target", str(self.processes[name]), "--net", "--mount", "--pid", "--uts", "--ipc", "--root", "--wd"]
        limits = ["setpriv", "--bounding-set", "-sys_boot,-sys_time,-sys_module", "timeout", str(sides.CALL_TIMEOUT_SECONDS)]
        words = [*enter, *limits, "sh", "-c", command]
        return subprocess.run(words, env=ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")

    def start(self) -> None:
        for name in NODES:
            if (result := self.shell("setsid --wait /shared/start", name)).returncode:
                raise SystemExit(f"the cluster did not start on {name}: {result.stderr}")
        deadline = time.monotonic() + START_TIMEOUT_SECONDS
        while "Promoted" not in self.shell("crm_resource --locate --resource P").stdout:
            if time.monotonic() > deadline:
                raise SystemExit(f"the resources did not start; use --keep, and see the logs in {self.shared}")
            time.sleep(0.5)
        self.shell("crm_resource --wait")

    def facts(self) -> set[str]:
        """Returns the configuration, the transient attributes, the results of operations and the fencings."""
        cib = ElementTree.fromstring(self.shell("cibadmin --query").stdout)
        found = {line for section in cib.find("configuration") for line in leaves(section, "")}
        for state in cib.iter("node_state"):
            name = state.get("uname")
            found.update(line for sets in state.findall("transient_attributes/*") for line in leaves(sets, name) if "nvpair" in line)
            for resource in state.iter("lrm_resource"):
                found.update(f"{name}/{op.get('id')} {op.get('operation')}={op.get('rc-code')}" for op in resource)
        found.update(f"fencing {line}" for line in enumerate((self.shared / "fencings").read_text().splitlines(), 1))
        return {constant(fact) for fact in found if not IGNORED_FACTS.search(fact)}

    def settled_facts(self, known: set[str]) -> set[str]:
        time.sleep(WRITE_DELAY_SECONDS)
        while (found := self.facts()) != known:
            known = found
            self.shell(AWAIT_IDLE)
        return known

    def outcomes(self, calls: list[Call]) -> Iterator[Outcome]:
        before = self.settled_facts(set())
        for call in calls:
            result = self.shell(call.command, call.node or NODES[0])
            after = self.settled_facts(before)
            changes = frozenset([f"+{fact}" for fact in after - before] + [f"-{fact}" for fact in before - after])
            xml = documents.find(result.stdout)
            yield Outcome(result.returncode, {}, xml, 0, 0, "" if xml else comparable(result.stdout), changes)
            with (self.shared / "transcript").open("a") as file:
                print(f"$ {call.command}\n{result.stdout}{result.stderr}[{result.returncode}]", *sorted(changes), sep="\n", file=file)
            before = after


def run(calls: list[Call], program: Path | None, root: Path, shared: Path) -> list[Outcome]:
    """Runs the calls one after the other in a new cluster of the program, or else of Pacemaker."""
    shutil.copytree(FILES, shared)
    (shared / "authkey").write_bytes(os.urandom(256))
    (shared / "fencings").touch()
    (shared / "fencings").chmod(0o666)
    if program:
        shutil.copy(program, shared / "systole")
    with ExitStack() as stack:
        processes = {name: stack.enter_context(node(name, root, shared)) for name in NODES}
        connect(*processes.values())
        cluster = Cluster(processes, shared)
        cluster.start()
        return list(cluster.outcomes(calls))
