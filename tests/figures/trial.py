"""A new cluster of three nodes, of either stack, in namespaces of its own."""

import contextlib
import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hosts import ISOLATED
from stacks import Totem

SIDES = ["systole", "pacemaker"]
# The original pcs turns encryption on in a new cluster, and Systole always encrypts.
# Without `token_coefficient: 0`, corosync adds 650 ms to the token of three nodes.
COROSYNC_TOTEM: Totem = {"crypto_cipher": "aes256", "crypto_hash": "sha256", "token_coefficient": 0}


class Trial:
    def __init__(self, side: str, process: subprocess.Popen[str]) -> None:
        self.side, self.process = side, process

    def run(self, step: str, *arguments: object) -> Any:  # noqa: ANN401 (each step has its own result)
        """Runs a method of `steps.Steps` in the namespaces, and returns its result."""
        print(json.dumps([step, *arguments]), file=self.process.stdin, flush=True)
        if not (line := self.process.stdout.readline()):
            raise RuntimeError(f"the step '{step}' failed with {self.side}")
        return json.loads(line)


@contextlib.contextmanager
def new_trial(program: Path, side: str, token_ms: int, corosync: Totem = COROSYNC_TOTEM) -> Iterator[Trial]:
    """Boots the hosts and configures the cluster. All their processes end with the block."""
    with tempfile.TemporaryDirectory(prefix="systole-figures-") as scratch:
        command = [*ISOLATED, sys.executable, "-B", Path(__file__).with_name("steps.py"), program, scratch, side]
        # At the end of its input the program exits, and the kernel then ends all processes of the namespaces.
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
            trial = Trial(side, process)
            trial.run("set_up", {"token": token_ms} | (corosync if side == "pacemaker" else {}))
            yield trial
