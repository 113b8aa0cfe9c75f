"""Formats figures, and writes them between the markers of a page."""

import statistics
from collections.abc import Sequence
from dataclasses import dataclass, field

Row = tuple[str, ...]
END = "<!-- to here -->\n"


@dataclass
class Result:
    """The output of a part. The first row of a table is its heading, and `files` maps paths to their whole text."""

    table: list[Row]
    readme: list[Row] = field(default_factory=list)
    files: dict[str, str] = field(default_factory=dict)


def number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 20 else f"{value:.1f}" if abs(value) >= 2 else f"{value:.2f}"


def span(values: Sequence[float]) -> str:
    low, high = number(min(values)), number(max(values))
    return low if low == high else f"{low} to {high}"


def summary(values: Sequence[float], unit: str) -> str:
    return f"{number(statistics.median(values))} {unit} ({span(values) if len(values) > 1 else 'one run'})"


def headline(values: Sequence[float], unit: str) -> str:
    """Formats a median for the README."""
    median = statistics.median(values)
    if unit == "ms" and median >= 500:
        return f"{median / 1000:.1f} s"
    return f"{median:.0f} {unit}" if median >= 2 else f"{median:.1f} {unit}"


def markdown(table: list[Row]) -> str:
    heading, *rows = table
    return "".join(f"| {' | '.join(row)} |\n" for row in [heading, ("---",) * len(heading), *rows])


def tsv(table: list[Row]) -> str:
    return "".join("\t".join(row) + "\n" for row in table)


def replaced(page: str, part: str, text: str) -> str:
    """Returns the page with `text` between the markers of a part."""
    begin = f"<!-- `tests/figures/run {part}` writes from here -->\n"
    before, _, rest = page.partition(begin)
    old, end, after = rest.partition(END)
    if not end or "<!--" in old:
        raise ValueError(f"the markers of the part '{part}' are missing")
    return f"{before}{begin}{text}{END}{after}"
