"""Measures the shipped build, and writes the figures of docs/performance.md and of the README.

Run it as root on a quiet machine. Each part rewrites its own table as soon as it has finished.
SYSTOLE_PROGRAM and SYSTOLE_LADDER name programs that are built already.
"""

import argparse
import functools
import os
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass

import benchmarks
import commands
import comparison
import scheduler
from context import ROOT, Context
from pages import Result, markdown, replaced

PAGE, README = ROOT / "docs/performance.md", ROOT / "README.md"


@dataclass
class Part:
    """A table of the page. The Debian packages in `peers` are measured too, so the page names their versions."""

    measure: Callable[[Context], Result]
    peers: tuple[str, ...] = ()
    tools: tuple[str, ...] = ("resource-agents",)


def of_bench(figures: list[benchmarks.Figure]) -> Callable[[Context], Result]:
    return functools.partial(benchmarks.table, figures=figures)


PARTS = {
    "comparison": Part(comparison.measure, ("corosync", "pacemaker", "pcs"), ("pacemaker-cli-utils", "resource-agents")),
    "failover": Part(of_bench(benchmarks.FAILOVER), ("corosync-qnetd", "keepalived")),
    "commands": Part(commands.measure, ("pcs",), ("pacemaker-cli-utils", "resource-agents")),
    "load": Part(of_bench(benchmarks.LOAD)),
    "scheduler": Part(scheduler.measure, ("pacemaker",), ("pacemaker-cli-utils",)),
    "balancer": Part(of_bench(benchmarks.BALANCER), ("keepalived",)),
    "remote": Part(of_bench(benchmarks.REMOTE)),
    "web": Part(of_bench(benchmarks.WEB)),
}


def is_installed(package: str) -> bool:
    query = subprocess.run(["dpkg-query", "--show", "--showformat=${db:Status-Status}", package], capture_output=True, check=False)
    return query.stdout == b"installed"


def run_part(name: str, context: Context, write: bool) -> None:
    machine = context.machine(PARTS[name].peers)
    result = PARTS[name].measure(context)
    text = f"{machine}\n\n{markdown(result.table)}"
    print(text, *([markdown(result.readme)] if result.readme else []), sep="\n", flush=True)
    if write:
        PAGE.write_text(replaced(PAGE.read_text(), name, text))
        if result.readme:
            README.write_text(replaced(README.read_text(), name, markdown(result.readme)))
        for path, content in result.files.items():
            (ROOT / path).write_text(content)


def main() -> int:
    parser = argparse.ArgumentParser(prog="run", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"one of {', '.join(PARTS)} (default: all)")
    parser.add_argument("--print", action="store_true", help="only print the tables")
    parser.add_argument("--quick", action="store_true", help="measure everything once, to test this program; implies --print")
    options = parser.parse_intermixed_args()
    names = options.parts or list(PARTS)
    if unknown := [name for name in names if name not in PARTS]:
        parser.error(f"no part is called '{unknown[0]}'; the parts are {', '.join(PARTS)}")
    if os.geteuid():
        parser.error("the measurements need root")
    packages = {package for name in names for package in PARTS[name].peers + PARTS[name].tools}
    if missing := sorted(package for package in packages if not is_installed(package)):
        parser.error(f"install these packages: {' '.join(missing)}")
    context, failed = Context(options.quick), []
    for name in names:
        began = time.monotonic()
        try:
            replaced(PAGE.read_text(), name, "")  # finds a missing marker before the measurement
            run_part(name, context, write=not (options.print or options.quick))
            print(f"{name}: done in {time.monotonic() - began:.0f} s", file=sys.stderr)
        except (OSError, RuntimeError, ValueError, subprocess.CalledProcessError) as error:
            print(f"{name}: {error}", file=sys.stderr)
            failed.append(name)
    if failed:
        print(f"these parts failed: {' '.join(failed)}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
