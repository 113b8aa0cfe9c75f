"""Reads the lists of calls."""

from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ON_FILES = HERE / "calls"
LIVE = HERE / "live/calls"


@dataclass(frozen=True)
class Call:
    tool: str
    line: int
    command: str
    cib: Path | None
    reason: str | None
    # The node of a running cluster on which the call runs.
    node: str | None

    def directory(self, side: Path) -> Path:
        return side / f"{self.tool}-{self.line}"


def tools(lists: Path) -> list[str]:
    return sorted(path.stem for path in lists.glob("*.txt"))


def read(lists: Path, tool: str) -> list[Call]:
    calls = []
    cib = node = None
    path = lists / f"{tool}.txt"
    for number, line in enumerate(map(str.strip, path.read_text().splitlines()), 1):
        if line.startswith("@") and lists == LIVE:
            node = line[1:].strip()
        elif line.startswith("@"):
            cib = HERE / "cibs" / line[1:].strip()
            if not cib.is_file():
                raise SystemExit(f"{path}:{number}: there is no file {cib}")
        elif line and not line.startswith("#"):
            command, _, reason = line.partition(" ## ")
            calls.append(Call(tool, number, command.strip(), cib, reason.strip() or None, node))
    return calls
