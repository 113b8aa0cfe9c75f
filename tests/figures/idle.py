"""Compares idle nodes of Systole with those of corosync and Pacemaker, side by side at the same time.

Each cluster has three nodes and one address. The figures cover all processes of Systole, pcsd included, and corosync with
Pacemaker's daemons. Resource agents do not count. It needs root, and all daemons stay in namespaces.
"""

import argparse
import contextlib
import os
import statistics
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from daemons import Usage
from hosts import NODES
from stacks import Totem
from trial import COROSYNC_TOTEM, SIDES, Trial, new_trial

# Two intervals of the address's monitor.
SECONDS = 60


@dataclass
class Idle:
    """The measurement of one cluster."""

    dc: str
    threads: list[Usage]
    memory_mib: list[float]

    def percent(self) -> list[float]:
        return [sum(one.percent for one in self.threads if one.node == node) for node in NODES]

    def wakeups(self) -> list[float]:
        return [sum(one.wakeups for one in self.threads if one.node == node) for node in NODES]


def measure(program: Path, seconds: float, token_ms: int, corosync: Totem = COROSYNC_TOTEM) -> list[Idle]:
    """Returns a measurement for each of `SIDES`."""

    def prepare(trial: Trial) -> str:
        trial.run("start")
        return trial.run("serve_address")

    def observe(trial: Trial, dc: str) -> Idle:
        return Idle(dc, [Usage(**one) for one in trial.run("usage", seconds)], [])

    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(SIDES)) as pool:
        trials = [stack.enter_context(new_trial(program, side, token_ms, corosync)) for side in SIDES]
        results = list(pool.map(observe, trials, list(pool.map(prepare, trials))))
        for trial, result in zip(trials, results):
            result.memory_mib = trial.run("memory")
        return results


def print_line(name: str, percent: float, wakeups: float, memory_mib: float | None = None) -> None:
    print(f"{name:<40}{percent:>12.3f}{wakeups:>12.1f}" + ("" if memory_mib is None else f"{memory_mib:>10.1f}"))


def grouped(threads: list[Usage], key: Callable[[Usage], str]) -> list[tuple[str, list[Usage]]]:
    """Groups threads, and puts the group with the most processor time first."""
    groups: dict[str, list[Usage]] = {}
    for one in threads:
        groups.setdefault(key(one), []).append(one)
    return sorted(groups.items(), key=lambda group: -sum(one.percent for one in group[1]))


def print_threads(threads: list[Usage]) -> None:
    def print_sum(name: str, group: list[Usage]) -> None:
        print_line(name, sum(one.percent for one in group), sum(one.wakeups for one in group))

    for process, of_process in grouped(threads, lambda one: one.process):
        print_sum(f"    {process}", of_process)
        active = [one for one in of_process if one.wakeups or one.percent >= 0.0005]
        for thread, group in grouped(active, lambda one: one.thread) if len(active) > 1 else []:
            print_sum(f"      {thread}" + (f" ({len(group)} threads)" if len(group) > 1 else ""), group)


def report(results: list[Idle], by_thread: bool) -> None:
    print(f"{'':<40}{'% of a core':>12}{'wake-ups/s':>12}{'MiB':>10}")
    means = []
    for side, result in zip(SIDES, results):
        print(side)
        columns = result.percent(), result.wakeups(), result.memory_mib
        for node, *figures in zip(NODES, *columns):
            print_line(f"  {node}" + " (DC)" * (node == result.dc), *figures)
            if by_thread:
                print_threads([one for one in result.threads if one.node == node])
        means.append([statistics.mean(column) for column in columns])
        print_line("  mean", *means[-1])
    percent, wakeups, memory = (ours / theirs for ours, theirs in zip(*means))
    print(f"{'systole / pacemaker':<40}{percent:>12.2f}{wakeups:>12.2f}{memory:>10.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(prog="idle", description=__doc__)
    parser.add_argument("program", type=lambda text: Path(text).resolve(), help="the path of systole")
    parser.add_argument("--seconds", type=float, default=SECONDS, help="measure for this long (default: %(default)s)")
    parser.add_argument("--token", type=int, default=1000, metavar="MS", help="the token of both clusters (default: %(default)s)")
    parser.add_argument("--threads", action="store_true", help="show each process and its threads")
    defaults = " ".join(f"{key}={value}" for key, value in COROSYNC_TOTEM.items())
    parser.add_argument(
        "--corosync", action="append", default=[], metavar="KEY=VALUE", help=f"set a totem option of corosync (default: {defaults})"
    )
    options = parser.parse_args()
    if not options.program.is_file():
        parser.error(f"no such file: {options.program}")
    if options.seconds <= 0:
        parser.error("--seconds must be positive")
    if not all("=" in option for option in options.corosync):
        parser.error("--corosync needs KEY=VALUE")
    if os.geteuid() or not all(Path("/usr/sbin", name).exists() for name in ("corosync", "pacemakerd", "crm_mon")):
        parser.error("the comparison needs root and Debian's packages corosync, pacemaker, pacemaker-cli-utils and resource-agents")
    corosync = COROSYNC_TOTEM | dict(option.split("=", 1) for option in options.corosync)
    try:
        report(measure(options.program, options.seconds, options.token, corosync), options.threads)
    except RuntimeError as error:
        sys.exit(f"idle: {error}")


if __name__ == "__main__":
    main()
