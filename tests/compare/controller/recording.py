"""Records scenarios on one new cluster: `recording.py PROGRAM SCRATCH RESULTS SIDE NAME...`, in namespaces of its own."""

import functools
import json
import sys
from pathlib import Path

from cluster import SCENARIOS, Cluster
from hosts import is_isolated
from scenarios import seeded


def main() -> None:
    if not is_isolated():
        sys.exit("this program changes mounts and networks; start it through `run`")
    program, scratch, results, side, *names = sys.argv[1:]
    cluster = Cluster(Path(program), Path(scratch), side)
    for name in names:
        function = SCENARIOS.get(name) or functools.partial(seeded.play, int(name.removeprefix("seed_")))
        Path(results, side, f"{name}.json").write_text(json.dumps(cluster.play(function)))


if __name__ == "__main__":
    main()
