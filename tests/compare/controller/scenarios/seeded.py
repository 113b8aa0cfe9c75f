"""Random scenarios: a few related resources, one slow operation, and a command or a failure during it."""

import random
import time
from dataclasses import dataclass

from cluster import Cluster
from words import (
    UNRELATED,
    Parts,
    ban,
    clone,
    colocation,
    disable,
    enable,
    group,
    home,
    maintenance,
    meta,
    order,
    param,
    primitive,
    promotable,
    standby,
)

KINDS = ["primitive", "group", "clone", "promotable", "machine"]


@dataclass
class Unit:
    """A top-level resource that prefers n1, then n2."""

    kind: str
    top: str
    members: list[str]
    parts: Parts


def make_unit(dice: random.Random, name: str) -> Unit:
    kind, notify = dice.choice(KINDS), dice.choice(["false", "false", "true"])
    if kind == "group":
        members = [name + "1", name + "2"]
        return Unit(kind, name, members, [group(name, *map(primitive, members)), home(name)])
    if kind == "clone":
        return Unit(kind, name + "-clone", [name], clone(name + "-clone", primitive(name), notify=notify, interleave="true"))
    if kind == "promotable":
        return Unit(kind, name + "-clone", [name], promotable(name, notify=notify, interleave="true"))
    return Unit(kind, name, [name], [primitive(name, allow_migrate=str(kind == "machine").lower()), home(name)])


def relate(dice: random.Random, first: Unit, then: Unit) -> Parts:
    """Returns constraints that leave both units on their preferred nodes."""
    is_single = then.kind not in ("clone", "promotable")
    follows_role = is_single and first.kind == "promotable"
    actions = {"first_action": "promote", "then_action": "start"} if follows_role else {}
    together = colocation(then.top, first.top, **({"with_rsc_role": "Promoted"} if follows_role else {}))
    # A machine would restart with its base, and not migrate.
    may_restart = then.kind != "machine" or first.kind == "clone"
    kind = dice.choice(["Mandatory", "Mandatory", "Optional"]) if may_restart else "Optional"
    after = order(first.top, then.top, kind=kind, **actions)
    return dice.choice([after, together, [after, together]] if is_single else [after])


def slow_calls(unit: Unit) -> list[tuple[str, str, str, str]]:
    """Returns the calls that can be held, as (action, node, cause, its undoing). An empty cause is the creation."""
    drain, switch_off = (standby("n1"), standby("n1", "off")), (disable(unit.top), enable(unit.top))
    calls = [("start", "n1", "", disable(unit.top)), ("stop", "n1", *switch_off), ("stop", "n1", *drain)]
    if unit.kind == "promotable":
        calls += [("demote", "n1", *drain), ("promote", "n2", *drain), ("promote", "n1", "", disable(unit.top))]
    elif unit.kind == "machine":
        calls += [("migrate_to", "n1", *drain), ("migrate_from", "n2", *drain)]
    elif unit.kind != "clone":
        calls += [("start", "n2", *drain)]
    return calls


def play(seed: int, t: Cluster) -> None:
    dice = random.Random(seed)
    units = [make_unit(dice, name) for name in "abc"[: dice.randint(2, 3)]]
    parts = [[unit.parts for unit in units], [relate(dice, dice.choice(units[:at]), units[at]) for at in range(1, len(units))]]
    slow, other = dice.choice(units), dice.choice(units)
    name, member = dice.choice(slow.members), dice.choice(other.members)
    action, node, cause, undo = dice.choice(slow_calls(slow))
    commands = {
        "unrelated": [UNRELATED],
        "undo": [undo],
        "disable": [disable(other.top)],
        "ban": [ban(other.top, dice.choice(["n1", "n2"]))],
        "standby": [standby("n2")],
        "restart": [param(member, "hard", 2)],
        "reload": [param(member, "soft", 2)],
        "refresh": [f"crm_resource --refresh -r {other.top} >/dev/null 2>&1 &"],
        "maintenance": [maintenance("true"), maintenance("false")],
        "unmanage": [meta(other.top, "is-managed", "false"), meta(other.top, "is-managed", "true")],
    }
    event = dice.choice([*commands, "undo", "delete", "dies", "fails", "leaves"])
    t.make_dc("n3")
    t.mark(f"{event} with {' '.join(unit.kind for unit in units)}")
    for unit in units:
        if unit.kind == "promotable":
            t.scores(unit.members[0], n1=1000, n2=5)
    if cause:
        t.configure(parts)
    with t.during(name, action, node, cause or (lambda: t.configure(parts, settle=False)), then="finish 1" * (event == "fails")):
        t.await_quiet()
        if event == "delete":
            t.configure(settle=False)
        elif event == "dies":
            t.put(member, node, None)
            time.sleep(1)
        elif event == "leaves":
            t.stop_node("n2", wait=False)
        elif event in commands:
            t.run(commands[event][0])
    t.settle()
    t.do(*commands.get(event, [])[1:])
