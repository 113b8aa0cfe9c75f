"""The part that times `pcs` commands, in a running cluster and on a file."""

import statistics
import subprocess
import tempfile
import time
from pathlib import Path

import benchmarks
from context import Context, output
from pages import Result, Row, span, tsv

RUNS = 5
ON_A_FILE = ["property", "resource config", "constraint", "property set batch-limit=7"]


def times_ms(program: list[str | Path], document: bytes, command: str, runs: int) -> list[float]:
    times = []
    for _ in range(runs):
        with tempfile.NamedTemporaryFile() as copy:
            copy.write(document)
            copy.flush()
            began = time.perf_counter()
            subprocess.run([*program, "-f", copy.name, *command.split()], check=True, capture_output=True)
            times.append((time.perf_counter() - began) * 1000)
    return times


def measure(context: Context) -> Result:
    with tempfile.TemporaryDirectory() as directory:
        output(context.ladder, "--write", directory, "--sizes=3x1000", "--shapes=mixed", "--states=running")
        document = next(Path(directory).iterdir()).read_bytes()
    cases: list[Row] = [("where", "command", "min ms", "median ms", "max ms", "median ms of Debian's pcs")]
    ours, theirs, runs = [], [], context.runs(RUNS)
    for command in ON_A_FILE:
        times = times_ms([context.systole, "pcs"], document, command, runs)
        ours.append(statistics.median(times))
        theirs.append(statistics.median(times_ms(["/usr/sbin/pcs"], document, command, runs)))
        cases.append(("file", f"pcs {command}", *(f"{ms:.1f}" for ms in (min(times), ours[-1], max(times))), f"{theirs[-1]:.0f}"))
    for name, figure in context.bench(benchmarks.MANY).items():
        if isinstance(figure, dict) and name != "nothing_ms":
            cases.append(("live", name.removesuffix("_ms"), *(f"{figure[key]:.1f}" for key in ("min", "median", "max")), ""))
    table = benchmarks.table(context, benchmarks.COMMANDS).table
    table.append(("`pcs` commands on a file with 1,000 resources", f"{span(ours)} ms", f"pcs: {span(theirs)} ms", "`pcs -f FILE …`"))
    return Result(table, files={"docs/performance-pcs.tsv": tsv(cases)})
