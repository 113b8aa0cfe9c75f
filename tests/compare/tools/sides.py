"""Runs calls with our tools or with the original ones, in private mount and network namespaces."""

import shlex
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

import documents
from calls import Call

CALL_TIMEOUT_SECONDS = 60
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
API_SCHEMA = "/usr/share/pacemaker/api/api-result.rng"

# Both sides get an empty /run, so that no call reaches a cluster of this machine, and both see the same resource agents.
ENTER_OURS = """mount -t tmpfs tmpfs /run
mount --bind -o ro "$1/usr/lib/ocf" /usr/lib/ocf
exec sh "$3"
"""
ENTER_THEIRS = """mount -t proc proc "$1/proc"
mount -t tmpfs tmpfs "$1/run"
mount -t tmpfs tmpfs "$1/tmp"
mkdir -p "$1$2"
mount --bind "$2" "$1$2"
exec chroot "$1" sh "$3"
"""


@dataclass(frozen=True)
class Outcome:
    code: int
    # The CIB and the shadow copies, by file name.
    cibs: dict[str, str]
    xml: list[str]
    began: float
    ended: float
    # Only for a call in a running cluster: the output unless it is XML, and the changes of the cluster's state.
    text: str = ""
    changes: frozenset[str] = frozenset()


def start(enter: str, root: Path, work: Path, script: Path) -> subprocess.Popen[bytes]:
    command = ["unshare", "--mount", "--net", "sh", "-euc", enter, "sh", root, work, script]
    environment = {"PATH": SYSTEM_PATH, "LC_ALL": "C", "TZ": "UTC", "USER": "root"}
    return subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL)


def prepare(calls: list[Call], side: Path, path: str) -> Path:
    """Makes a directory for each call, and returns the script that runs all calls."""
    lines = [f"PATH={shlex.quote(path)}"]
    for call in calls:
        directory = call.directory(side)
        directory.mkdir(parents=True)
        if call.cib:
            shutil.copyfile(call.cib, directory / "cib.xml")
        lines.append(
            f'cd {shlex.quote(str(directory))} && : >.began && HOME="$PWD" CIB_file="$PWD/cib.xml" CIB_shadow_dir="$PWD" '
            f"timeout {CALL_TIMEOUT_SECONDS} sh -c {shlex.quote(call.command)} >.stdout 2>.stderr; echo $? >.code"
        )
    script = side / "calls.sh"
    script.write_text("\n".join(lines) + "\n")
    return script


def outcome(call: Call, side: Path) -> Outcome:
    directory = call.directory(side)

    def read(path: Path) -> str:
        return path.read_text(errors="replace").replace(str(directory), "DIRECTORY")

    cibs = {path.name: read(path) for pattern in ("cib.xml", "shadow.*") for path in directory.glob(pattern) if path.is_file()}
    began, ended = ((directory / name).stat().st_mtime for name in (".began", ".code"))
    return Outcome(int(read(directory / ".code")), cibs, documents.find(read(directory / ".stdout")), began, ended)


def invalid(results: set[str], root: Path, work: Path) -> set[str]:
    """Returns the documents that the API schema refuses."""
    directory = work / "results"
    directory.mkdir()
    files = {f"{number}.xml": text for number, text in enumerate(results)}
    for name, text in files.items():
        (directory / name).write_text(text)
    script = work / "validate.sh"
    script.write_text(f"cd {shlex.quote(str(directory))} && xmllint --noout --relaxng {API_SCHEMA} *.xml 2>log\n")
    start(ENTER_THEIRS, root, work, script).wait()
    log = (directory / "log").read_text(errors="replace")
    valid = {line.removesuffix(" validates") for line in log.splitlines()}
    if files and valid.isdisjoint(files):
        raise SystemExit(f"xmllint has accepted no document:\n{log[:2000]}")
    return {text for name, text in files.items() if name not in valid}
