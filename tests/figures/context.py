"""The programs and the options of a run."""

import functools
import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]


def output(*command: str | Path) -> str:
    print(*command, file=sys.stderr)
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, cwd=ROOT).stdout


@functools.cache
def built(name: str, variable: str) -> Path:
    """Returns the program that an environment variable names, or builds the program as the packages do."""
    if variable in os.environ:
        return Path(os.environ[variable]).resolve(strict=True)
    output("cargo", "build", "--release", "--locked", "--package", name)
    return ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "release" / name


@dataclass(frozen=True)
class Context:
    """With `quick`, each measurement runs only once."""

    quick: bool

    @property
    def systole(self) -> Path:
        return built("systole", "SYSTOLE_PROGRAM")

    @property
    def ladder(self) -> Path:
        return built("ladder", "SYSTOLE_LADDER")

    def runs(self, usual: int) -> int:
        return 1 if self.quick else usual

    @functools.cache
    def bench(self, arguments: str) -> dict[str, Any]:
        """Returns the result of `systole bench`, which runs once for all rows with these arguments."""
        words = arguments.split()
        if self.quick:
            at = words.index("--runs") if "--runs" in words else len(words)
            words[at : at + 2] = ["--runs", "1"]
        return json.loads(output(self.systole, "bench", *words, "--json"))

    def machine(self, packages: tuple[str, ...]) -> str:
        """Describes this machine, and the versions of Systole and of some Debian packages."""
        lines = Path("/proc/cpuinfo").read_text().splitlines()
        model = next(line.split(":")[1].strip() for line in lines if line.startswith(("model name", "CPU part")))
        memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
        programs = [output("dpkg-query", "--show", "--showformat=${Package} ${source:Upstream-Version}", name) for name in packages]
        programs.append(output(self.systole, "--version").strip())
        return f"Machine: {os.cpu_count()} cores ({model}), {memory:.0f} GiB. Programs: {', '.join(programs)}."
