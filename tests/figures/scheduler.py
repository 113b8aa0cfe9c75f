"""The part that compares the scheduler with Pacemaker's, by `tests/ladder`."""

import json

from context import Context, output
from pages import Result, Row, span, tsv

SIZES = ["--sizes 3x100", "--sizes 8x300", "--sizes 32x5000 --shapes mixed --states running --runs 1"]
SIDES = ["ours", "peer"]


def measure(context: Context) -> Result:
    table: list[Row] = [("what", "Systole", "Pacemaker", "command")]
    details: list[Row] = [("nodes x resources", "shape", "state", "CPU ms", "Pacemaker's CPU ms", "peak MiB", "Pacemaker's peak MiB")]
    for arguments in SIZES:
        once = ["--runs", "1"] if context.quick and "--runs" not in arguments else []
        lines = output(context.ladder, "--ours", context.systole, "--json", *arguments.split(), *once).splitlines()
        cases = [json.loads(line) for line in lines]
        for case in cases:
            times = (f"{case[side]['cpu_ms']:.1f}" for side in SIDES)
            peaks = (f"{case[side]['peak_kib'] / 1024:.0f}" for side in SIDES)
            details.append((f"{case['nodes']}x{case['resources']}", case["shape"].lower(), case["state"].lower(), *times, *peaks))
        cells = (
            f"{span([case[side]['cpu_ms'] for case in cases])} ms, {span([case[side]['peak_kib'] / 1024 for case in cases])} MiB"
            for side in SIDES
        )
        table.append((f"{cases[0]['resources']:,} resources on {cases[0]['nodes']} nodes", *cells, f"`ladder {arguments}`"))
    return Result(table, files={"docs/performance-scheduler.tsv": tsv(details)})
