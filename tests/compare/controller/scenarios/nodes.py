"""Nodes that leave, return or are lost."""

from cluster import Cluster, scenario
from words import (
    UNRELATED,
    ban,
    clear,
    home,
    machine,
    op,
    primitive,
    stack,
    standby,
)


@scenario
def node_on_fail_fence(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(primitive("a", op("monitor", "1s", on_fail="fence")), primitive("b"), home(*"ab"))
    t.fail("a", "monitor")
    t.settle(12)


@scenario
def node_stop_fails(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(stack())
    with t.during("db", "stop", "n1", ban("g", "n1"), then="finish 1"):
        t.run(clear("g"))
    t.settle(12)


@scenario
def node_shutdown_lock(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(primitive("a"), primitive("b"), home(*"ab"), shutdown_lock="true")
    t.stop_node("n1")
    t.do(UNRELATED)
    t.look("crm_mon -1r | grep -c LOCKED")
    t.start_nodes()
    t.settle(2)


@scenario
def node_dc_leaves_during_migration(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(machine())
    with t.during("vm", "migrate_to", "n1", ban("vm", "n1"), seconds=6):
        t.stop_node("n3", wait=False)
    t.settle(5)


@scenario
def node_source_lost_during_migration(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(machine())
    with t.during("vm", "migrate_from", "n2", ban("vm", "n1")):
        t.crash("n1")
    t.settle(3)


@scenario
def node_dc_lost_during_start(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(stack())
    with t.during("db", "start", "n2", ban("g", "n1")):
        t.crash("n3")
    t.settle(3)


@scenario
def node_dc_lost_during_migration(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(machine())
    with t.during("vm", "migrate_to", "n1", ban("vm", "n1")):
        t.crash("n3")
    t.settle(3)


@scenario
def node_returns_during_migration(t: Cluster) -> None:
    """A rolling restart: the node that was down comes back while the next one is drained."""
    t.make_dc("n3")
    t.configure(primitive("vm", allow_migrate="true", resource_stickiness=1000), home("vm"))
    t.stop_node("n2")
    with t.during("vm", "migrate_to", "n1", standby("n1"), seconds=8):
        t.start_node("n2")
    t.settle(3)
    t.do(UNRELATED)


@scenario
def node_idle_target_leaves_during_migration(t: Cluster) -> None:
    """The target runs nothing yet, so nothing delays its shutdown."""
    t.make_dc("n3")
    t.configure(primitive("vm", allow_migrate="true"), home("vm"))
    with t.during("vm", "migrate_to", "n1", standby("n1"), seconds=6):
        t.stop_node("n2", wait=False)
    t.settle(5)
