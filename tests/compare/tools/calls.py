"""Reads the lists of calls."""

from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Call:
    tool: str
    line: int
    command: str
    cib: Path | None
    reason: str | None

    def directory(self, side: Path) -> Path:
        return side / f"{self.tool}-{self.line}"


def tools() -> list[str]:
    return sorted(path.stem for path in (HERE / "calls").glob("*.txt"))


def read(tool: str) -> list[Call]:
    calls = []
    cib = None
    path = HERE / "calls" / f"{tool}.txt"
    for number, line in enumerate(map(str.strip, path.read_text().splitlines()), 1):
        if line.startswith("@"):
            cib = HERE / "cibs" / line[1:].strip()
            if not cib.is_file():
                raise SystemExit(f"{path}:{number}: there is no file {cib}")
        elif line and not line.startswith("#"):
            command, _, reason = line.partition(" ## ")
            calls.append(Call(tool, number, command.strip(), cib, reason.strip() or None))
    return calls
