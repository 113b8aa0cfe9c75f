"""Hosts made of namespaces, with a power switch. The calling process must have namespaces of its own."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

NODES = ["n1", "n2", "n3"]
NAMESPACES = ["--net", "--mount", "--pid", "--uts", "--ipc"]
UNSHARE = ["unshare", *NAMESPACES, "--fork", "--kill-child"]
# Runs a command in namespaces of its own. The shell is the first process, and collects the orphans.
ISOLATED = [*UNSHARE, "--mount-proc", "sh", "-c", '"$@"; exit $?', "sh"]


def is_isolated() -> bool:
    """Returns True if `ISOLATED` has started this process."""
    return os.getppid() == 1 and os.getpid() <= 9


def until(seconds: float, test: Callable[[], object], pause: float = 0.1) -> bool:
    """Waits for a condition. Returns False after the timeout."""
    end = time.monotonic() + seconds
    while not test():
        if time.monotonic() >= end:
            return False
        time.sleep(pause)
    return True


def ip(line: str) -> None:
    subprocess.run(["ip", *line.split()], check=True)


@dataclass
class Output:
    """The exit status of a command, and both of its streams."""

    code: int
    text: str


class Host:
    def __init__(self, directory: Path, tools: Path, name: str) -> None:
        self.name, self.number, self.tools = name, NODES.index(name) + 1, tools
        self.address = f"172.25.0.{self.number}"
        self.program, self.disk = directory / "systole", directory / name
        self.boots = 0
        self.init: int | None = None
        self.power = threading.Lock()
        self.disk.mkdir()

    def boot(self) -> None:
        """Powers the host on with an empty /run."""
        self.boots += 1
        ready = self.disk / "ready"
        ready.write_text("")
        command = [*UNSHARE, self.program, "lab-init", self.name, self.disk, ready]
        with open(self.disk / "init.log", "w") as log:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=os.environ | {"SYSTOLE_LAB": "root"}
            )
        if not until(60, lambda: ready.read_text() == "ready\n"):
            raise RuntimeError(f"{self.name} did not boot: {(self.disk / 'init.log').read_text()}")
        self.init = int(Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()[0])
        ip(f"link add {self.port} type veth peer name eth0 address 02:00:00:00:0{self.number}:01 netns {self.init}")
        ip(f"link set {self.port} master br0 up")
        self.must(f"ip link set lo up && ip address add {self.address}/16 brd + dev eth0 && ip link set eth0 up")
        self.write("/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"172.25.0.{at} {name}\n" for at, name in enumerate(NODES, 1)))

    @property
    def port(self) -> str:
        return f"p{self.number}b{self.boots}"

    def off(self) -> bool:
        """Cuts the power. Returns False if the host was off."""
        with self.power:
            if not self.init:
                return False
            ip(f"link set {self.port} down")  # first, so that no closing packet leaves
            os.kill(self.init, signal.SIGKILL)
            self.init = None
            self.process.wait()
            return True

    def sh(self, line: str, timeout: float = 60, stdin: str = "") -> Output:
        if not self.init:
            return Output(255, "the host is off")
        command = ["nsenter", "-t", str(self.init), *NAMESPACES, "--wd=/", "--", "timeout", str(timeout), "sh", "-c", line]
        env = os.environ | {"PATH": f"{self.tools}:{os.environ['PATH']}", "HOSTNAME": self.name}
        done = subprocess.run(
            command, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=env, errors="replace", check=False
        )
        return Output(done.returncode, done.stdout)

    def must(self, *lines: str, stdin: str = "") -> None:
        for line in lines:
            if (output := self.sh(line, 120, stdin)).code:
                raise RuntimeError(f"{line}: {output.text}")

    def write(self, path: str, text: str) -> None:
        self.must(f"mkdir -p $(dirname {path}); rm -f {path}; cat > {path}", stdin=text)


class Hosts:
    """Three hosts that have the agents of the comparison."""

    def __init__(self, program: Path, directory: Path, tools: Path | None, on_power_loss: Callable[[str], None]) -> None:
        """Without `tools`, the hosts use the commands of `program`."""
        self.shared, self.on_power_loss = directory / "shared", on_power_loss
        self.fenced: list[str] = []
        directory.chmod(0o755)
        shutil.copy(program, directory / "systole")  # the hosts do not see every directory
        subprocess.run([directory / "systole", "install-links", directory / "bin"], check=True, capture_output=True)
        self.tools = tools or directory / "bin"
        self.shared.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "none", self.shared], check=True)
        for name, below in ("ocf", "/usr/lib/ocf/resource.d"), ("sbin", "/usr/sbin"):
            upper, work = directory / name, directory / f"{name}-work"
            upper.mkdir()
            work.mkdir()
            subprocess.run(
                ["mount", "-t", "overlay", "overlay", "-o", f"lowerdir={below},upperdir={upper},workdir={work}", below], check=True
            )
        self.install("Recorder", Path("/usr/lib/ocf/resource.d/twin/Recorder"))
        self.install("Recorder", Path("/usr/lib/ocf/resource.d/twin/Legacy"))
        self.install("fence_lab.py", Path("/usr/sbin/fence_lab"))
        self.install("alert", self.shared / "alert")
        ip("link add br0 type bridge forward_delay 0")
        ip("link set br0 up")
        self.by_name = {name: Host(directory, self.tools, name) for name in NODES}
        threading.Thread(target=self.serve_fence_agents, daemon=True).start()

    def install(self, agent: str, target: Path) -> None:
        text = (Path(__file__).parent / "agents" / agent).read_text()
        target.parent.mkdir(exist_ok=True)
        target.write_text(text.replace("@SHARED@", str(self.shared)).replace("@TOOLS@", str(self.tools)))
        target.chmod(0o755)

    def switch_off(self, name: str) -> None:
        if self.by_name[name].off():
            self.on_power_loss(name)

    def serve_fence_agents(self) -> None:
        with socket.socket(socket.AF_UNIX) as switch:
            switch.bind(str(self.shared / "power"))
            switch.listen()
            while True:
                # The agent's own host may lose its power at any time.
                with switch.accept()[0] as agent, contextlib.suppress(ConnectionError):
                    if name := agent.makefile().readline().strip():
                        self.fenced.append(name)
                        self.switch_off(name)
                        agent.sendall(b"off\n")
