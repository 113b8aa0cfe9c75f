"""Plays scenarios on Systole and on Pacemaker, and compares the calls that a resource agent has seen.

It needs root and Debian's packages pacemaker, pacemaker-cli-utils, corosync and procps. All daemons stay in namespaces.
"""

import argparse
import fnmatch
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import scenarios  # noqa: F401 (registers them)
from cluster import SCENARIOS
from deliberate import accepted
from hosts import ISOLATED
from records import differences, story, violations

SIDES = ["pacemaker", "systole"]
SEEDS = [f"seed_{number}" for number in range(1, 201)]
IN_CI = [
    "during_start_undo",
    "during_stop_delete",
    "during_start_best_score_comes_last",
    "during_start_clone_min",
    "during_migrate_to_unrelated",
    "during_stop_of_base_migration_arrives",
    "during_migrate_to_undo",
    "during_stop_failure_expires",
    "during_migration_limit",
    "during_notified_demote_undo",
    "migration_fails_with_threshold",
    "dampening",
    "seed_[1-3]",
]
SCENARIOS_PER_CLUSTER = 15


def record_batch(options: argparse.Namespace, side: str, names: list[str]) -> None:
    with tempfile.TemporaryDirectory(prefix="systole-compare-") as scratch:
        script = [sys.executable, "-B", Path(__file__).with_name("recording.py"), options.program, scratch, options.results, side, *names]
        subprocess.run([*ISOLATED, *script], check=False)
    print(f"{side}: played {names[0]} to {names[-1]}", file=sys.stderr)


def record(options: argparse.Namespace, names: list[str]) -> None:
    """Plays the scenarios that have no record yet."""
    with ThreadPoolExecutor(options.jobs) as pool:
        batches = []
        for side in options.side or SIDES:
            (options.results / side).mkdir(parents=True, exist_ok=True)
            missing = [name for name in names if not (options.results / side / f"{name}.json").exists()]
            # Pacemaker keeps the node-action-limit that it has seen first.
            queued = fnmatch.filter(missing, "queued_*")
            for part in queued, [name for name in missing if name not in queued]:
                for at in range(0, len(part), SCENARIOS_PER_CLUSTER):
                    batches.append(pool.submit(record_batch, options, side, part[at : at + SCENARIOS_PER_CLUSTER]))
        for batch in batches:
            batch.result()


def compare(options: argparse.Namespace, names: list[str]) -> tuple[list[str], list[str]]:
    """Prints the differences. Returns the scenarios that differ, and those in which Systole was unsafe."""
    differing, unsafe, deliberate, listed = [], [], 0, accepted()
    for name in names:
        files = [options.results / side / f"{name}.json" for side in SIDES]
        if not all(file.exists() for file in files):
            print(f"{name}: not recorded")
            differing.append(name)
            continue
        theirs, ours = (json.loads(file.read_text()) for file in files)
        found = [f"{kind}: {text}".strip() for kind, text in differences(theirs, ours) if kind in options.kinds.split(",")]
        faults = violations(ours) + [text for text in found if f"{name}: {text}" not in listed]
        deliberate += bool(found) and not faults
        differing += [name] * bool(faults)
        unsafe += [name] * any(event["kind"] == "twice" for event in ours["events"])
        if faults or options.story:
            print(f"{name}:", *faults, f"P: {', '.join(story(theirs))}", f"S: {', '.join(story(ours))}", sep="\n  ")
    print(f"{len(names) - len(differing) - deliberate} equal, {deliberate} with deliberate differences, {len(differing)} different")
    return differing, unsafe


def main() -> int:
    parser = argparse.ArgumentParser(prog="run", description=__doc__)
    parser.add_argument("program", type=lambda text: Path(text).resolve(), help="the path of systole")
    parser.add_argument("patterns", nargs="*", help="names of scenarios, with wildcards; seed_N is a random one")
    parser.add_argument("--ci", action="store_true", help="play the part that CI plays")
    parser.add_argument("--all", action="store_true", help=f"play all fixed scenarios and {len(SEEDS)} random ones")
    parser.add_argument("--jobs", type=int, default=2, help="run this many clusters at once")
    parser.add_argument("--results", type=Path, help="keep the records here, and play only those that are missing")
    parser.add_argument("--side", action="append", choices=SIDES, help="play only on this side")
    parser.add_argument("--compare", action="store_true", help="only compare the records in --results")
    parser.add_argument(
        "--repeats", type=int, default=2, help="play a differing scenario again this often, because both products have races"
    )
    parser.add_argument("--story", action="store_true", help="print the calls of equal scenarios, too")
    parser.add_argument("--kinds", default="calls,overlap,end,seen", help="what to compare; there are also env and alerts")
    options = parser.parse_intermixed_args()
    names = []
    for pattern in options.patterns + IN_CI * options.ci + ["*"] * options.all:
        found = [pattern] if re.fullmatch(r"seed_\d+", pattern) else fnmatch.filter([*SCENARIOS, *SEEDS], pattern)
        if not found:
            parser.error(f"no scenario matches '{pattern}'")
        names += [name for name in found if name not in names]
    if not names:
        parser.error("name scenarios, or give --ci or --all")
    if not options.compare and (os.geteuid() or not shutil.which("/usr/sbin/pacemakerd")):
        parser.error("the comparison needs root and the package pacemaker")
    with tempfile.TemporaryDirectory() as scratch:
        options.results = options.results or Path(scratch)
        for repeats_left in range(0 if options.compare else options.repeats, -1, -1):
            if not options.compare:
                record(options, names)
            names, unsafe = compare(options, names)
            if unsafe or not names or not repeats_left:
                break
            for name in names:
                for side in options.side or SIDES:
                    (options.results / side / f"{name}.json").unlink(missing_ok=True)
    return 1 if names else 0


if __name__ == "__main__":
    sys.exit(main())
