"""Reads deliberate.txt, which lists the accepted differences under the names that the manual gives them."""

from pathlib import Path

HERE = Path(__file__).resolve().parent
MANUAL = HERE.parents[2] / "docs/differences.md"


def accepted() -> set[str]:
    """Returns the lines, each in the form `scenario: kind: text`."""
    lines, manual = set(), MANUAL.read_text()
    for line in (HERE / "deliberate.txt").read_text().splitlines():
        if not line.startswith("# "):
            lines.add(line)
        elif f"| {line[2:]} |" not in manual:
            raise SystemExit(f"{MANUAL} has no row '{line[2:]}'")
    return lines
