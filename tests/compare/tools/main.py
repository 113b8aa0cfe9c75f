"""Compares the exit codes, resulting CIBs and XML output of the command-line tools with those of Pacemaker 3.0.

It needs root, and a Debian 13 system that .ci/debian13 has made. Messages, versions, paths and time stamps are ignored.
Our XML output must also be valid by the API schema of that system, unless the original's is not.
Text and HTML output are not compared.

Each line of calls/TOOL.txt is one of these:

    # COMMENT
    @ NAME.xml           each following call gets a fresh copy of cibs/NAME.xml in $CIB_file, and its own $CIB_shadow_dir
    COMMAND              a call, which sh runs
    COMMAND ## REASON    a call that differs on purpose

The comparison fails on a difference without a reason, on a reason without a difference, and if more than 2 % of the calls differ.
The last rule applies only to a run of all lists on files.

With --live, the calls of each list in live/calls run one after the other in a new cluster of two nodes, which has the
configuration live/cib.xml. A line `@ NODE` selects the node for the following calls. Text on stdout is compared too,
except for case, spacing and the order of lines. --keep leaves a transcript of each side.
In place of the CIB, each call's changes are compared: those of the configuration, attributes, operation results and fencings.
"""

import argparse
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import calls
import clusters
import documents
import sides
from calls import Call
from sides import Outcome

DIFFERING_PERCENT_MAX = 2
SHOWN_DIFFERENCES_MAX = 4
SHOWN_WIDTH_MAX = 240
ASPECTS = ["exit code", "CIB", "XML", "schema", "text"]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="run", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path, help="the systole program")
    parser.add_argument("root", type=Path, help="the directory of the Debian 13 system")
    parser.add_argument("tools", nargs="*", metavar="tool", help="the name of a list of calls; the default is all")
    parser.add_argument("--live", action="store_true", help="compare the calls that need a running cluster")
    parser.add_argument("--keep", action="store_true", help="keep the files and the output of each call")
    given = parser.parse_intermixed_args()
    given.lists = calls.LIVE if given.live else calls.ON_FILES
    if unknown := set(given.tools) - set(calls.tools(given.lists)):
        parser.error(f"there is no list of calls for {', '.join(sorted(unknown))}")
    if not (given.root / "usr/sbin" / (needed := "pacemakerd" if given.live else "cibadmin")).exists():
        parser.error(f"{given.root} has no {needed}; make it anew with .ci/debian13")
    if os.geteuid() != 0:
        parser.error("the comparison needs root")
    return given


def run_both(selected: list[Call], program: Path, root: Path, work: Path) -> dict[Call, tuple[Outcome, Outcome]]:
    links, ours, theirs = work / "bin", work / "ours", work / "theirs"
    links.mkdir()
    subprocess.run([program, "install-links", links], check=True, stdout=subprocess.DEVNULL)
    shells = [
        sides.start(sides.ENTER_OURS, root, work, sides.prepare(selected, ours, f"{links}:{sides.SYSTEM_PATH}")),
        sides.start(sides.ENTER_THEIRS, root, work, sides.prepare(selected, theirs, sides.SYSTEM_PATH)),
    ]
    if [shell.wait() for shell in shells] != [0, 0]:
        raise SystemExit("the calls could not be run")
    return {call: (sides.outcome(call, ours), sides.outcome(call, theirs)) for call in selected}


def run_both_live(selected: list[Call], program: Path, root: Path, work: Path) -> dict[Call, tuple[Outcome, Outcome]]:
    outcomes = {}
    for tool, group in itertools.groupby(selected, lambda call: call.tool):
        listed = list(group)
        with ThreadPoolExecutor() as pool:
            ours = pool.submit(clusters.run, listed, program, root, work / "ours" / tool)
            theirs = pool.submit(clusters.run, listed, None, root, work / "theirs" / tool)
            outcomes.update(zip(listed, zip(ours.result(), theirs.result())))
    return outcomes


def differences(ours: Outcome, theirs: Outcome, invalid: set[str], is_live: bool) -> Iterator[tuple[str, str]]:
    """Yields the aspect and the description of each difference. Our side comes first."""
    comparison = documents.Comparison(ours.began - theirs.ended - 1, ours.ended - theirs.began + 1)
    if ours.code != theirs.code:
        yield "exit code", f"{ours.code}, not {theirs.code}"
    if ours.cibs.keys() != theirs.cibs.keys():
        yield "CIB", f"files {sorted(ours.cibs)}, not {sorted(theirs.cibs)}"
    for name in sorted(ours.cibs.keys() & theirs.cibs.keys()):
        yield from (("CIB", f"{name}: {text}") for text in comparison.texts(ours.cibs[name], theirs.cibs[name]))
    for change in sorted(ours.changes ^ theirs.changes):
        yield "CIB", f"{'only' if change in ours.changes else 'not'} here: {change}"
    if ours.text != theirs.text:
        yield "text", f"{ours.text!r}, not {theirs.text!r}"
    if len(ours.xml) != len(theirs.xml):
        yield "XML", f"{len(ours.xml)} documents, not {len(theirs.xml)}"
    for pair in zip(ours.xml, theirs.xml):
        yield from (("XML", text) for text in comparison.texts(*(map(clusters.constant, pair) if is_live else pair)))
    if not invalid.isdisjoint(ours.xml) and invalid.isdisjoint(theirs.xml):
        yield "schema", "the API schema refuses the output"


def report(found: dict[Call, list[tuple[str, str]]], is_complete: bool) -> bool:
    """Prints the differences and the table, and returns whether the comparison has passed."""
    counts: dict[str, Counter[str]] = {}
    for call, listed in found.items():
        row = counts.setdefault(call.tool, Counter())
        row.update({"calls", *(aspect for aspect, _ in listed)})
        row["differing"] += bool(listed)
        is_wrong = bool(listed) != bool(call.reason)
        row["wrong"] += is_wrong
        if listed or is_wrong:
            print(f"{'WRONG' if is_wrong else 'known'} {call.tool}.txt:{call.line}: {call.command[:SHOWN_WIDTH_MAX]}")
            for aspect, text in listed[:SHOWN_DIFFERENCES_MAX]:
                print(f"    {aspect}: {text[:SHOWN_WIDTH_MAX]}")
            if call.reason:
                print(f"    {'reason' if listed else 'no difference, but a reason'}: {call.reason}")
    total = counts["all"] = sum(counts.values(), Counter())
    columns = ["calls", *ASPECTS, "differing", "wrong"]
    print(f"\n{'':16}" + "".join(f"{column:>11}" for column in columns))
    for tool, row in counts.items():
        print(f"{tool:16}" + "".join(f"{row[column]:>11}" for column in columns))
    percent = 100 * total["differing"] / total["calls"]
    print(f"\n{percent:.1f} % of the calls differ; the limit for all lists on files is {DIFFERING_PERCENT_MAX} %")
    return total["wrong"] == 0 and (percent <= DIFFERING_PERCENT_MAX or not is_complete)


def main() -> int:
    given = arguments()
    tools = sorted(set(given.tools)) or calls.tools(given.lists)
    selected = [call for tool in tools for call in calls.read(given.lists, tool)]
    root = given.root.resolve()
    work = Path(tempfile.mkdtemp(prefix="systole-tools-", dir="/tmp"))
    try:
        outcomes = (run_both_live if given.live else run_both)(selected, given.program.resolve(), root, work)
        outputs = {text for outcome in itertools.chain(*outcomes.values()) for text in outcome.xml}
        invalid = sides.invalid({text for text in outputs if text.startswith("<pacemaker-result")}, root, work)
    finally:
        if given.keep:
            print(f"the files are in {work}")
        else:
            shutil.rmtree(work)
    found = {call: list(differences(*pair, invalid, given.live)) for call, pair in outcomes.items()}
    return 0 if report(found, not given.live and tools == calls.tools(given.lists)) else 1


if __name__ == "__main__":
    sys.exit(main())
