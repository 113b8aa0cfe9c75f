"""Finds the XML in a tool's output, and compares documents without their messages, versions and time stamps."""

import re
from collections.abc import Iterator
from datetime import UTC, datetime
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

# A document begins and ends in the first column.
DOCUMENT = re.compile(r"^<([\w-]+)(?:\s[^<>]*)?/>|^<([\w-]+)[\s>](?:[^\n]*</\2>$|.*?^</\2>)", re.MULTILINE | re.DOTALL)

# The values of these attributes are versions or messages. `*` stands for any element.
IGNORED_VALUES = {
    ("*", "crm_feature_set"),
    ("*", "crm-debug-origin"),
    ("*", "feature_set"),
    ("cib", "num_updates"),
    ("status", "message"),
    ("crm_mon", "version"),
    ("resource-agent", "version"),
    ("version", "version"),
    ("version", "build"),
    ("version", "author"),
    ("version", "features"),
    ("pacemakerd", "version"),
    ("pacemakerd", "build"),
    ("result-code", "description"),
}
# The content of these elements is prose, or describes the build.
IGNORED_CONTENT = {"errors", "longdesc", "shortdesc", "instruction", "features"}
TIME_FORMATS = ["%a %b %d %H:%M:%S %Y", "%Y-%m-%d %H:%M:%S %z", "%Y-%m-%d %H:%M:%S%z", "%Y-%m-%d %H:%M:%S"]


def find(output: str) -> list[str]:
    """Returns the XML documents in the output. An HTML page is not XML."""
    return [match.group() for match in DOCUMENT.finditer(output) if match.group(2) != "html"]


def seconds(text: str) -> tuple[str, float] | None:
    """Returns the format and the value of a time."""
    if re.fullmatch(r"\d{10}", text):
        return "%s", int(text)
    for form in TIME_FORMATS:
        try:
            time = datetime.strptime(text, form)
        except ValueError:
            continue
        return form, time.replace(tzinfo=time.tzinfo or UTC).timestamp()
    return None


class Comparison:
    """The sides do not run at the same moment. So two times are equal if ours is later by as many seconds as our call may have been."""

    def __init__(self, delay_min: float, delay_max: float) -> None:
        self.delay_min = delay_min
        self.delay_max = delay_max

    def texts(self, ours: str, theirs: str) -> Iterator[str]:
        if ours == theirs:
            return
        try:
            pair = ElementTree.fromstring(ours), ElementTree.fromstring(theirs)
        except ElementTree.ParseError as error:
            yield f"not well-formed: {error}"
            return
        yield from self.elements(*pair, "")

    def same_value(self, ours: str | None, theirs: str | None) -> bool:
        if ours == theirs:
            return True
        one, other = seconds(ours or ""), seconds(theirs or "")
        return one is not None and other is not None and one[0] == other[0] and self.delay_min <= one[1] - other[1] <= self.delay_max

    def elements(self, ours: Element, theirs: Element, parent: str) -> Iterator[str]:
        if ours.tag != theirs.tag:
            yield f"{parent}: <{ours.tag}>, not <{theirs.tag}>"
            return
        path = f"{parent}/{label(ours)}"
        for name in sorted({*ours.attrib, *theirs.attrib}):
            one, other = ours.get(name), theirs.get(name)
            is_ignored = one is not None and other is not None and not IGNORED_VALUES.isdisjoint({("*", name), (ours.tag, name)})
            if not is_ignored and not self.same_value(one, other):
                yield f"{path}/@{name}: {one!r}, not {other!r}"
        if ours.tag in IGNORED_CONTENT:
            return
        one, other = (ours.text or "").strip(), (theirs.text or "").strip()
        if one.startswith("<") and other.startswith("<"):
            yield from (f"{path}: {difference}" for difference in self.texts(one, other))
        elif not self.same_value(one, other):
            yield f"{path}: text {one!r}, not {other!r}"
        mine, others = children(ours), children(theirs)
        if len(mine) != len(others):
            yield f"{path}: children [{' '.join(map(label, mine))}], not [{' '.join(map(label, others))}]"
            return
        for pair in zip(mine, others):
            yield from self.elements(*pair, path)


def children(element: Element) -> list[Element]:
    found = [child for child in element if child.tag != "errors"]
    # The original lists tickets in the order of a hash table.
    return sorted(found, key=label) if element.tag == "tickets" else found


def label(element: Element) -> str:
    return f"{element.tag}[{element.get('id')}]" if "id" in element.attrib else element.tag
