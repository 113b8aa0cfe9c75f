"""Builds configurations and commands for scenarios. An underscore in an option's name stands for a hyphen."""

from collections.abc import Iterable, Mapping
from xml.sax.saxutils import quoteattr

Values = Mapping[str, object]
Parts = str | Iterable["Parts"]


def fields(values: Values) -> str:
    return "".join(f" {name.replace('_', '-')}={quoteattr(str(value))}" for name, value in values.items())


def pairs(tag: str, owner: str, values: Values | None) -> str:
    names = {name if name.isupper() else name.replace("_", "-"): value for name, value in (values or {}).items()}
    inner = "".join(f"<nvpair{fields({'id': f'{owner}-{name}', 'name': name, 'value': value})}/>" for name, value in names.items())
    return f'<{tag} id="{owner}">{inner}</{tag}>' if inner else ""


def op(name: str, interval: str = "0", params: Values | None = None, **more: object) -> str:
    return (
        f'<op id="OWNER-{name}-{interval}"{fields({"name": name, "interval": interval, **more})}>'
        f"{pairs('instance_attributes', f'OWNER-{name}-{interval}-i', params)}</op>"
    )


def primitive(
    name: str, *ops: str, params: Values | None = None, agent: str = "Recorder", uses: Values | None = None, **meta: object
) -> str:
    operations = "".join(ops) + op("monitor", "1s") * ('"monitor"' not in "".join(ops))
    return (
        f'<primitive id="{name}" class="ocf" provider="twin" type="{agent}">'
        + pairs("instance_attributes", name + "-i", params or {"hard": 1, "soft": 1})
        + pairs("meta_attributes", name + "-m", meta)
        + pairs("utilization", name + "-u", uses)
        + f"<operations>{operations.replace('OWNER', name)}</operations></primitive>"
    )


def group(name: str, *members: str, **meta: object) -> str:
    return f'<group id="{name}">{pairs("meta_attributes", name + "-m", meta)}{"".join(members)}</group>'


def clone(name: str, inner: str, **meta: object) -> str:
    return f'<clone id="{name}">{pairs("meta_attributes", name + "-m", meta)}{inner}</clone>'


def promotable(name: str, *ops: str, on_fail: str = "restart", **meta: object) -> Parts:
    """NAME-clone on n1 and n2."""
    monitors = op("monitor", "1s", role="Unpromoted"), op("monitor", "900ms", role="Promoted", on_fail=on_fail)
    return [
        clone(name + "-clone", primitive(name, *ops, *monitors), promotable="true", clone_max=2, **meta),
        location(name + "-clone", "n3", "-INFINITY"),
    ]


def location(name: str, node: str, score: object) -> str:
    return f'<rsc_location id="at-{name}-{node}" rsc="{name}" node="{node}" score="{score}"/>'


def home(*names: str) -> Parts:
    """The resources prefer n1, then n2."""
    return [location(name, node, score) for name in names for node, score in (("n1", 100), ("n2", 50))]


def order(first: str, then: str, **more: object) -> str:
    return f'<rsc_order id="order-{first}-{then}" first="{first}" then="{then}"{fields(more)}/>'


def colocation(name: str, other: str, score: str = "INFINITY", **more: object) -> str:
    return f'<rsc_colocation id="with-{name}-{other}" rsc="{name}" with-rsc="{other}" score="{score}"{fields(more)}/>'


def flatten(parts: Parts) -> list[str]:
    return [parts] if isinstance(parts, str) else [one for part in parts for one in flatten(part)]


# Commands and configurations that many scenarios use.

UNRELATED = "crm_attribute -n cluster-recheck-interval -v 14min"
SWITCH, BACK = (f"crm_attribute -l reboot -N n2 -n master-db -v {value}" for value in (1000, 5))


def meta(name: str, key: str, value: object) -> str:
    return f"crm_resource -r {name} --meta -p {key} -v {value}"


def param(name: str, key: str, value: object) -> str:
    return f"crm_resource -r {name} -p {key} -v {value}"


def disable(name: str) -> str:
    return meta(name, "target-role", "Stopped")


def enable(name: str) -> str:
    return meta(name, "target-role", "Started")


def ban(name: str, node: str) -> str:
    return f"crm_resource -Q -r {name} --ban -N {node}"


def clear(name: str) -> str:
    return f"crm_resource -r {name} --clear"


def standby(node: str, value: str = "on") -> str:
    return f"crm_attribute -N {node} -n standby -v {value}"


def maintenance(value: str) -> str:
    return f"crm_attribute -n maintenance-mode -v {value}"


def stack() -> Parts:
    return [group("g", primitive("fs"), primitive("db"), primitive("ip")), home("g")]


def machine() -> Parts:
    """A virtual machine that needs a cloned file system."""
    return [
        clone("fs-clone", primitive("fs"), interleave="true"),
        primitive("vm", allow_migrate="true"),
        home("vm"),
        order("fs-clone", "vm"),
        colocation("vm", "fs-clone"),
    ]


def database(*ops: str, **more: str) -> Parts:
    """A replicated database with an address at its promoted instance."""
    return [
        promotable("db", *ops, **more),
        primitive("ip"),
        colocation("ip", "db-clone", with_rsc_role="Promoted"),
        order("db-clone", "ip", first_action="promote", then_action="start"),
    ]
