"""The part that measures Systole and Pacemaker with the same code."""

import sys
from collections import defaultdict

import idle
from context import Context
from pages import Result, Row, headline, summary
from trial import SIDES, new_trial

RUNS = 5
# The key of the samples, the name of the row, the unit, and the name in the README.
ROWS = [
    (
        "outage 1000",
        "outage of an address whose node lost its power; `token` 1 s",
        "ms",
        "outage of an address whose node lost power, with a `token` of 1 s",
    ),
    ("outage 3000", "… with `token` 3 s", "ms", None),
    ("start 1000", "start, until 3 nodes are online", "ms", None),
    ("status 1000", "`pcs status`", "ms", "`pcs status`"),
    ("memory", "memory of an idle node that has a host to itself", "MiB", "memory of an idle node that has a host to itself"),
    ("percent", "processor time of an idle node", "% of a core", None),
    ("wakeups", "wake-ups of an idle node", "a second", None),
]


def measure(context: Context) -> Result:
    samples: dict[tuple[str, str], list[float]] = defaultdict(list)
    print("idle nodes of both stacks", file=sys.stderr)
    for side, result in zip(SIDES, idle.measure(context.systole, 5 if context.quick else idle.SECONDS, 1000)):
        samples[side, "memory"] = result.memory_mib
        samples[side, "percent"] = result.percent()
        samples[side, "wakeups"] = result.wakeups()
    # The stacks take turns, so that a change in the machine's speed affects both.
    for run in range(context.runs(RUNS)):
        for token_ms in 1000, 3000:
            for side in SIDES:
                print(f"{side} with a token of {token_ms} ms, run {run + 1}", file=sys.stderr)
                with new_trial(context.systole, side, token_ms) as trial:
                    samples[side, f"start {token_ms}"].append(trial.run("start"))
                    if (used := trial.run("token_ms")) != token_ms:
                        raise RuntimeError(f"{side} uses a token of {used} ms instead of {token_ms} ms")
                    trial.run("serve_address")
                    samples[side, f"status {token_ms}"].append(trial.run("status"))
                    samples[side, f"outage {token_ms}"].append(trial.run("lose_power"))
    table: list[Row] = [("what", "Systole", "Pacemaker")]
    readme: list[Row] = [("", "Systole", "Pacemaker")]
    for key, what, unit, in_readme in ROWS:
        table.append((what, *(summary(samples[side, key], unit) for side in SIDES)))
        if in_readme:
            readme.append((in_readme, *(headline(samples[side, key], unit) for side in SIDES)))
    return Result(table, readme)
