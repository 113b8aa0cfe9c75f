"""The record of one scenario on one product, and the differences between two records."""

import collections
from collections.abc import Callable, Iterator
from typing import NotRequired, TypedDict

Environment = dict[str, str]

# These differ by version, by which host has which name or instance number, or harmlessly in every scenario.
UNCOMPARED = {
    "OCF_RESKEY_crm_feature_set",
    "OCF_RESKEY_CRM_meta_on_node_uuid",
    "OCF_RESKEY_CRM_meta_clone",
    "OCF_OUTPUT_FORMAT",
    "OCF_RESKEY_CRM_meta_op_target_rc",
}


class Event(TypedDict):
    """A line of the agent's journal."""

    at: str
    kind: str
    call: str
    node: str
    id: str
    action: str
    interval: str
    text: str
    env: NotRequired[Environment]


class Record(TypedDict):
    events: list[Event]
    end: list[str]
    alerts: list[str]


def violations(result: Record) -> list[str]:
    """Returns the faults that need no comparison."""
    events = result["events"]
    found = [f"{e['action']} {e['id']}@{e['node']} beside {e['text']}" for e in events if e["kind"] == "twice"]
    return found + [e["text"] for e in events if e["text"].startswith("look: the scenario broke off")]


def story(result: Record) -> list[str]:
    """The calls in their order. `start a@n1<` is the beginning of a held call, and `>start a@n1` its end.
    It leaves out the probes that find nothing and the monitors that succeed."""
    words, held = [], {e["call"] for e in result["events"] if e["kind"] == "held"}
    codes = {e["call"]: e["text"] for e in result["events"] if e["kind"] == "end"}
    for e in result["events"]:
        name, code = f"{e['action']} {e['id']}@{e['node']}", codes.get(e["call"], "killed")
        told = name + f"={code}" * (code != "0")
        if e["kind"] in ("mark", "say"):
            words.append(f"[{e['text']}]")
        elif e["call"] in held:
            words += {"held": [name + "<"], "end": [">" + told]}.get(e["kind"], [])
        elif "env" in e and (e["action"], code) not in (("probe", "7"), ("monitor", "0"), ("monitor", "8")):
            words.append(told)
    return words


def lanes(result: Record) -> tuple[dict[str, list[tuple[str, Environment]]], dict[tuple[str, str], Environment]]:
    """{resource@node: [(call and result, environment)]}. Good monitors race with the next action, so they are kept apart."""
    codes = {e["call"]: e["text"] for e in result["events"] if e["kind"] == "end"}
    calls, monitors = collections.defaultdict(list), {}
    for e in (e for e in result["events"] if "env" in e):
        lane, code = f"{e['id']}@{e['node']}", codes.get(e["call"], "killed")
        if e["interval"] != "0" and code in ("0", "8"):
            monitors[lane, e["interval"]] = e["env"]
        else:
            calls[lane].append((e["action"] + f"={code}" * (code != "0"), e["env"]))
    return calls, monitors


def overlaps(result: Record) -> list[str]:
    """The changes of state that had begun when a held call was released."""
    found, begun = [], []
    for e in result["events"]:
        if e["kind"] == "begin" and e["action"] != "probe":
            begun.append(f"{e['action']} {e['id']}@{e['node']}")
        elif e["text"] == "release":
            found += begun
    return found


def differences(theirs: Record, ours: Record) -> Iterator[tuple[str, str]]:
    """Yields (kind, text). P is Pacemaker, and S is Systole."""

    def bags(kind: str, pick: Callable[[Record], list[str]]) -> list[tuple[str, str]]:
        p, s = collections.Counter(pick(theirs)), collections.Counter(pick(ours))
        return [(kind, f"only {side}: {'; '.join(sorted(only.elements()))}") for side, only in (("P", p - s), ("S", s - p)) if only]

    (p_calls, p_monitors), (s_calls, s_monitors) = lanes(theirs), lanes(ours)
    matched = [(key[0], "monitor", p_monitors[key], s_monitors[key]) for key in sorted(p_monitors.keys() & s_monitors.keys())]
    for lane in sorted(p_calls.keys() | s_calls.keys()):
        p, s = (" ".join(call for call, _ in calls[lane]) for calls in (p_calls, s_calls))
        if p != s:
            yield "calls", f"{lane}: P {p} | S {s}"
        else:
            matched += [(lane, call, a, b) for (call, a), (_, b) in zip(p_calls[lane], s_calls[lane])]
    for lane, call, a, b in matched:
        for name in sorted((a.keys() | b.keys()) - UNCOMPARED):
            if name.startswith("OCF_") and a.get(name) != b.get(name):
                yield "env", f"{lane} {call} {name}: P {a.get(name)!r} | S {b.get(name)!r}"
    yield from bags("overlap", overlaps)
    yield from bags("end", lambda result: result["end"])
    yield from bags(
        "seen", lambda result: [e["text"] for e in result["events"] if e["kind"] == "say" or e["text"].startswith(("look", "exit"))]
    )
    # Only Pacemaker tells of cancelled monitors (status 1).
    yield from bags("alerts", lambda result: [line for line in result["alerts"] if not line.endswith("status=1")])
