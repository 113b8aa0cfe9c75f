"""A cluster of three nodes, of Systole or of Pacemaker, that plays scenarios and records the agent's calls."""

import contextlib
import os
import re
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator
from pathlib import Path
from xml.sax.saxutils import quoteattr

from hosts import NODES, Host, Hosts, Output, until
from records import Event, Record
from stacks import STACKS
from words import Parts, Values, flatten, pairs

PROPERTIES = {"stonith_enabled": "true", "load_threshold": "0%", "node_action_limit": 30, "dc_deadtime": "5s"}
FENCE = (
    '<primitive id="fence" class="stonith" type="fence_lab"><instance_attributes id="fence-i">'
    '<nvpair id="fence-l" name="pcmk_host_list" value="n1 n2 n3"/></instance_attributes></primitive>'
)


class Cluster:
    def __init__(self, program: Path, directory: Path, side: str) -> None:
        self.stack = STACKS[side]
        self.hosts = Hosts(program, directory, self.stack.tools, self.lose_services)
        self.side, self.shared = side, self.hosts.shared
        self.real = {node: node for node in NODES}  # a scenario's name of a node -> the host's name
        self.stopped: set[str] = set()
        self.leader: str | None = None
        for name in "state", "steer", "env":
            (self.shared / name).mkdir()
        for name in "journal", "alerts":
            (self.shared / name).touch()
            (self.shared / name).chmod(0o666)
        self.form()

    def form(self) -> None:
        self.stack.set_up(list(self.hosts.by_name.values()), {"token": 5000})
        for node in NODES:
            self.start_node(node)
        self.await_members()

    def start_node(self, node: str) -> None:
        self.stopped.discard(node)
        self.stack.start(self.host(node))

    def await_members(self) -> None:
        if not until(120, lambda: self.ask("cibadmin -Q -o status").text.count(' join="member"') == 3 - len(self.stopped), 1):
            raise RuntimeError("the nodes did not join")

    def lose_services(self, name: str) -> None:
        self.mark(f"power off {self.aliased(name)}")
        for file in self.shared.glob(f"state/{name}.*"):
            file.unlink()

    def named(self, text: str) -> str:
        return re.sub(r"\bn[123]\b", lambda found: self.real[found[0]], text)

    def aliased(self, text: str) -> str:
        alias = {real: name for name, real in self.real.items()}
        return re.sub(r"\bn[123]\b", lambda found: alias[found[0]], text)

    def host(self, node: str) -> Host:
        return self.hosts.by_name[self.real[node]]

    def ask(self, line: str, on: str | None = None, timeout: float = 60) -> Output:
        on = on or next(node for node in reversed(NODES) if self.host(node).init and node not in self.stopped)
        output = self.host(on).sh(self.named(line), timeout)
        output.text = self.aliased(output.text)
        return output

    def dc(self) -> str | None:
        return (re.findall(r"\bn[123]\b", self.ask("crmadmin -D", timeout=4).text) or [None])[0]

    def is_idle(self) -> bool:
        self.leader = self.leader or self.dc()
        text = self.ask(f"crmadmin -S {self.leader}", timeout=4).text if self.leader else ""
        if not re.search("S_IDLE|S_TRANSITION_ENGINE|S_POLICY_ENGINE", text):
            self.leader = None
        return "S_IDLE" in text

    def journal(self) -> list[Event]:
        keys = "at kind call node id action interval text".split()
        lines = (self.shared / "journal").read_text().splitlines()
        return [event for event in (dict(zip(keys, line.split(" ", 7))) for line in lines) if len(event) == len(keys)]

    def events(self) -> list[Event]:
        """The journal, without those runs of a monitor that repeat its last result."""
        events, last = [], {}
        for event in self.journal():
            results = last.setdefault((event["node"], event["id"]), {})
            if event["interval"] == "0":
                if event["kind"] == "begin" and not event["action"].startswith(("pre-", "post-")):
                    results.clear()
            elif event["kind"] == "begin" or results.get((event["kind"], event["interval"])) == event["text"]:
                continue
            else:
                results[event["kind"], event["interval"]] = event["text"]
            text = event["text"] if event["kind"] == "mark" else self.aliased(event["text"])
            events.append(event | {"node": self.aliased(event["node"]), "text": text})
        return events

    # The words of a scenario.

    def mark(self, text: str) -> None:
        with open(self.shared / "journal", "a") as file:
            file.write(f"{time.time()} mark - - - - 0 {text}\n")

    def make_dc(self, node: str) -> None:
        """Calls the present DC `node` in this scenario. Must come first."""
        dc = self.dc()
        self.real[node], self.real[dc], self.leader = dc, node, None

    def configure(self, *parts: Parts, settle: bool = True, capacity: Values | None = None, **properties: object) -> None:
        """Replaces the whole configuration."""
        texts = [self.named(part) for part in flatten(parts)]
        resources, constraints = ("".join(p for p in texts if p.startswith("<rsc_") == wanted) for wanted in (False, True))
        nodes = "".join(f'<node id="{name[1]}" uname="{name}">{pairs("utilization", name + "-u", capacity)}</node>' for name in NODES)
        text = (
            f"<configuration><crm_config>{pairs('cluster_property_set', 'cib-bootstrap-options', PROPERTIES | properties)}</crm_config>"
            f"<nodes>{nodes}</nodes><resources>{resources}{FENCE}</resources><constraints>{constraints}</constraints>"
            f"<op_defaults>{pairs('meta_attributes', 'op-defaults', {'timeout': '60s'})}</op_defaults>"
            f'<alerts><alert id="alert" path="{self.shared}/alert"/></alerts></configuration>'
        )
        # As a difference, because Pacemaker 2.1.5 answers a replacement with an election.
        old = ET.fromstring(self.named(self.ask("cibadmin -Q").text))
        old.find("status").clear()
        (self.shared / "old.xml").write_bytes(ET.tostring(old))
        (self.shared / "new.xml").write_text(f"<cib{''.join(f' {k}={quoteattr(v)}' for k, v in old.items())}>{text}<status/></cib>")
        self.mark("configure")
        output = self.ask(f"cd {self.shared}; crm_diff --no-version -o old.xml -n new.xml > diff.xml || cibadmin --patch -x diff.xml")
        if output.code:
            raise RuntimeError(f"configuration refused: {output}")
        if settle:
            self.settle()

    def run(self, line: str, on: str | None = None) -> None:
        self.mark(line)
        if (output := self.ask(line, on)).code:
            self.mark(f"exit {output.code}: {' '.join(output.text.split())[:200]}")

    def do(self, *lines: str, on: str | None = None) -> None:
        for line in lines:
            self.run(line, on)
            self.settle()

    def look(self, line: str, on: str | None = None) -> None:
        """Records what a command prints, for comparison."""
        output = self.ask(line, on)
        self.mark(f"look {line} -> [{output.code}] {' '.join(output.text.split())}")

    def steer(self, name: str, action: str, code: str, node: str = "any") -> None:
        (self.shared / "steering").write_text(self.named(code) + "\n")
        (self.shared / "steering").rename(self.shared / f"steer/{name}.{action}.{self.named(node)}")

    def unsteer(self, name: str, action: str, node: str = "any") -> None:
        (self.shared / f"steer/{name}.{action}.{self.named(node)}").unlink(missing_ok=True)

    def fail(self, name: str, action: str, code: int = 1, node: str = "n1") -> None:
        """The next such call fails."""
        self.steer(name, action, f"once; finish {code}", node)

    def put(self, name: str, node: str, role: str | None = "Started") -> None:
        """Changes the service behind the cluster's back. Without a role, it dies."""
        self.mark(f"{name} on {node} becomes {role}")
        file = self.shared / f"state/{self.real[node]}.{name}"
        file.write_text(role + "\n") if role else file.unlink(missing_ok=True)

    def scores(self, name: str, **nodes: int) -> None:
        for node, value in nodes.items():
            self.run(f"crm_attribute -l reboot -N {node} -n master-{name} -v {value}")

    @contextlib.contextmanager
    def during(
        self, name: str, action: str, node: str, cause: str | Callable[[], None], then: str = "", seconds: float = 2
    ) -> Iterator[None]:
        """Runs `cause` (a command or a function), and holds the call until some seconds after the block."""

        def count() -> int:
            return sum((e["kind"], e["id"], e["action"]) == ("held", name, action) for e in self.journal())

        before = count()
        self.steer(name, action, f"hold; {then}", node)
        cause() if callable(cause) else self.run(cause)
        if not until(25, lambda: count() > before):
            raise RuntimeError(f"no {action} of {name} on {node}")
        self.await_quiet(0.7)
        yield
        time.sleep(seconds)
        self.mark("release")
        self.unsteer(name, action, node)

    def stop_node(self, node: str, wait: bool = True) -> None:
        self.mark(f"stop the cluster on {node}")
        self.host(node).sh("pcs cluster stop >/dev/null 2>&1 &" if self.side == "systole" else "kill $(pgrep -x pacemakerd)")
        self.stopped.add(node)
        if wait:
            self.await_stop(node)

    def await_stop(self, node: str) -> None:
        search = "pgrep -f 'cluster [s]top'" if self.side == "systole" else "pgrep -x pacemakerd"
        until(40, lambda: self.host(node).sh(search).code, 0.3)

    def start_nodes(self) -> None:
        self.mark("start the nodes")
        for node in NODES:
            if not self.host(node).init:
                self.stack.boot(self.host(node))
                self.start_node(node)
            elif node in self.stopped:
                self.await_stop(node)
                self.start_node(node)
        self.await_members()

    def crash(self, node: str) -> None:
        """Cuts the power, and waits for the fencing (which Pacemaker puts off while an operation runs)."""
        self.hosts.switch_off(self.real[node])
        until(18, lambda: self.real[node] in self.hosts.fenced)

    def await_quiet(self, seconds: float = 1.5) -> None:
        """Waits until no agent has been called for a while, although the cluster is not idle."""
        count = -1
        while count != (count := len(self.events())):
            time.sleep(seconds)

    def settle(self, least: float = 0, quiet: float = 0.6, limit: float = 40) -> None:
        time.sleep(least)
        end = time.monotonic() + limit
        while time.monotonic() < end:
            before = len(self.events())
            time.sleep(quiet)
            if len(self.events()) == before and self.is_idle() and len(self.events()) == before:
                return
        self.mark("look: the cluster does not settle")

    # Before and after a scenario.

    def attributes(self) -> list[tuple[str, str, str]]:
        states = ET.fromstring(self.ask("cibadmin -Q -o status").text).iter("node_state")
        return [
            (state.get("uname"), pair.get("name"), pair.get("value"))
            for state in states
            for pair in state.iter("nvpair")
            if not pair.get("name").startswith(("#feature", "#node", "shutdown", "terminate"))
        ]

    def reset(self) -> None:
        for file in self.shared.glob("steer/*"):
            file.unlink()
        if self.stopped or not all(host.init for host in self.hosts.by_name.values()):
            self.start_nodes()
        self.real, self.leader = {node: node for node in NODES}, None
        self.configure(settle=False, stonith_enabled="false")  # or the failed stop of a removed resource fences its node
        for _ in range(4):
            self.settle(quiet=0.3)
            left = set(re.findall(r'<lrm_resource [^>]*?\bid="([^"]+)"', self.ask("cibadmin -Q -o status").text)) - {"fence"}
            if not left:
                break
            self.ask("crm_resource --refresh")
        else:
            raise RuntimeError(f"histories remain: {left}")
        self.ask("; ".join(f"attrd_updater -N {node} -n '{name}' -D" for node, name, _ in self.attributes()))
        for file in [*self.shared.glob("state/*"), *self.shared.glob("env/*")]:
            file.unlink()
        for name in "journal", "alerts":
            os.truncate(self.shared / name, 0)

    def play(self, function: "Scenario") -> Record:
        """Runs a scenario, and returns all that was seen."""
        self.reset()
        self.hosts.fenced.clear()
        try:
            function(self)
        except RuntimeError as error:
            self.mark(f"look: the scenario broke off: {' '.join(str(error).split())[:300]}")
        for _ in range(3):
            self.settle()
            since, count = time.time(), len(self.events())
            time.sleep(1.4)
            if len(self.events()) == count:
                break
        status = ET.fromstring(self.ask("crm_mon --output-as=xml -r").text)

        def flags(one: ET.Element, names: str) -> str:
            return "".join(" " + name for name in names.split() if one.get(name) == "true")

        end = [f"runs {self.aliased(file.name)} {file.read_text().strip()}" for file in self.shared.glob("state/*")]
        end += [
            f"shown {node.get('name')}.{one.get('id')} {one.get('role')}{flags(one, 'failed blocked orphaned')}"
            for one in status.iter("resource")
            for node in one.iter("node")
            if one.get("id") != "fence"
        ]
        end += [
            f"node {one.get('name')}{text}"
            for one in status.find("nodes")
            if one.get("name") not in self.stopped and (text := flags(one, "standby standby_onfail unclean"))
        ]
        end += [f"failure {one.get('node')}.{one.get('op_key')} {one.get('exitcode')}" for one in status.iter("failure")]
        end += [f"attribute {node}.{name}={value}" for node, name, value in self.attributes() if not name.startswith("last-failure")]
        end += [f"fenced {self.aliased(name)}" for name in self.hosts.fenced]
        end += {
            f"monitored {self.aliased(e['node'])}.{e['id']} {e['interval']}"
            for e in self.journal()
            if float(e["at"]) > since and e["interval"] != "0"
        }
        events = self.events()
        for event in events:
            file = self.shared / "env" / event["call"]
            if event["kind"] == ("begin" if event["interval"] == "0" else "end") and file.exists():
                event["env"] = dict(re.findall(r'^declare -x ((?:OCF|HA|PCMK)_\w+)="?(.*?)"?$', self.aliased(file.read_text()), re.M))
        return {"events": events, "end": sorted(end), "alerts": sorted(self.aliased((self.shared / "alerts").read_text()).splitlines())}


Scenario = Callable[[Cluster], None]
SCENARIOS: dict[str, Scenario] = {}


def scenario(function: Scenario, name: str | None = None) -> Scenario:
    """Registers a scenario. It gets a cluster without resources."""
    SCENARIOS[name or function.__name__] = function
    return function
