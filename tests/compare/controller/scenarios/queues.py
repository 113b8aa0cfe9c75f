"""Commands while operations wait for node-action-limit."""

import time

from cluster import Cluster, scenario
from hosts import until
from words import (
    home,
    maintenance,
    primitive,
    standby,
)


def queue(name: str, action: str, cause: str, event: str, **more: str) -> None:
    """Ten resources wait for four places (node-action-limit)."""

    def play(t: Cluster) -> None:
        names = [f"r{number}" for number in range(10)]
        t.configure(
            [primitive(one, **more) for one in names], home(*names), node_action_limit=4, stop_all_resources=str(action == "start").lower()
        )

        def begun() -> int:
            return sum((e["kind"], e["action"], e["node"]) == ("begin", action, "n1") for e in t.events())

        for one in names:
            t.steer(one, action, "hold", "n1")
        time.sleep(31)  # Pacemaker applies a new limit with a delay.
        t.run(cause)
        until(20, begun)
        time.sleep(2)
        t.run(event)
        time.sleep(2)
        before = begun()
        t.mark("release")
        for one in names:
            t.unsteer(one, action, "n1")
        t.settle(2)
        t.mark(f"look: {begun() - before} more calls of {action} began on n1")

    scenario(play, name)


START_ALL = "crm_attribute -n stop-all-resources -v false"
queue("queued_stops_maintenance", "stop", standby("n1"), maintenance("true"))
queue("queued_stops_undo", "stop", standby("n1"), standby("n1", "off"))
queue("queued_starts_maintenance", "start", START_ALL, maintenance("true"))
queue("queued_starts_standby", "start", START_ALL, standby("n1"))
