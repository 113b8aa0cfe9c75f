"""Commands and failures while an operation runs."""

import time

from cluster import Cluster, scenario
from words import (
    BACK,
    SWITCH,
    UNRELATED,
    ban,
    clear,
    clone,
    colocation,
    database,
    disable,
    enable,
    group,
    home,
    location,
    machine,
    maintenance,
    meta,
    order,
    param,
    primitive,
    promotable,
    stack,
    standby,
)

# A phase is (configuration, top resource, held call, cause, its undoing).
PHASES = {
    "migrate_to": (machine(), "vm", ("vm", "migrate_to", "n1"), ban("vm", "n1"), clear("vm")),
    "migrate_from": (machine(), "vm", ("vm", "migrate_from", "n2"), ban("vm", "n1"), clear("vm")),
    "source_stop": (machine(), "vm", ("vm", "stop", "n1"), ban("vm", "n1"), clear("vm")),
    "start": (stack(), "g", ("db", "start", "n2"), ban("g", "n1"), clear("g")),
    "stop": (stack(), "g", ("db", "stop", "n1"), ban("g", "n1"), clear("g")),
    "reload": (stack(), "g", ("db", "reload-agent", "n1"), param("db", "soft", 2), param("db", "soft", 1)),
    "promote": (database(), "db-clone", ("db", "promote", "n2"), SWITCH, BACK),
    "demote": (database(), "db-clone", ("db", "demote", "n1"), SWITCH, BACK),
    "notified_demote": (database(notify="true"), "db-clone", ("db", "demote", "n1"), SWITCH, BACK),
    "pre_promote": (database(notify="true"), "db-clone", ("db", "pre-promote", "n2"), SWITCH, BACK),
}


def interrupt(phase: str, events: str) -> None:
    """Adds the scenarios during_PHASE_EVENT."""
    parts, top, (name, action, node), cause, undo = PHASES[phase]
    commands = {
        "unrelated": UNRELATED,
        "undo": undo,
        "retarget": ban(top, "n2"),
        "disable": disable(top),
        "standby": standby(node),
        "param": param(name, "hard", 2),
        "soft": param(name, "soft", 3),
        "refresh": f"crm_resource --refresh -r {name} --force >/dev/null 2>&1 &",
        "maintenance": maintenance("true"),
        "unmanage": meta(name, "is-managed", "false"),
        "fails": UNRELATED,
    }
    afterwards = {"maintenance": maintenance("false"), "unmanage": meta(name, "is-managed", "true")}

    def play(t: Cluster, event: str) -> None:
        if top == "db-clone":
            t.scores("db", n1=10, n2=5)
        t.configure(parts)
        with t.during(name, action, node, cause, then="finish 1" * (event == "fails")):
            if event == "delete":
                t.configure(settle=False)
            elif event == "base_dies":
                t.put("fs", node, None)
                time.sleep(1)
            else:
                t.run(commands[event])
        if event in afterwards:
            t.settle()
            t.run(afterwards[event])

    for event in events.split():
        scenario(lambda t, event=event: play(t, event), f"during_{phase}_{event}")


interrupt("migrate_to", "unrelated undo retarget disable refresh maintenance delete base_dies fails")
interrupt("migrate_from", "unrelated undo disable refresh fails")
interrupt("source_stop", "unrelated undo")
interrupt("start", "unrelated undo param soft refresh maintenance unmanage delete base_dies fails")
interrupt("stop", "undo retarget refresh unmanage delete")
interrupt("reload", "unrelated undo soft param")
interrupt("promote", "undo param refresh")
interrupt("demote", "undo refresh delete")
interrupt("notified_demote", "unrelated undo")
interrupt("pre_promote", "unrelated undo")


@scenario
def during_start_optional_and_serial_orders(t: Cluster) -> None:
    parts = [map(primitive, "abc"), home(*"abc"), order("a", "b", kind="Optional"), order("a", "c", kind="Serialize", symmetrical="false")]
    with t.during("a", "start", "n1", lambda: t.configure(parts, settle=False)):
        t.run(UNRELATED)


@scenario
def during_start_serialized_newcomer(t: Cluster) -> None:
    t.configure(
        [primitive(name, target_role="Stopped") for name in "ab"], home(*"ab"), order("a", "b", kind="Serialize", symmetrical="false")
    )
    with t.during("b", "start", "n1", enable("b")):
        t.run(enable("a"))


@scenario
def during_start_ordered_clone(t: Cluster) -> None:
    parts = [clone("c", primitive("a"), ordered="true"), primitive("b"), home("b"), order("c", "b")]
    with t.during("a", "start", "any", lambda: t.configure(parts, settle=False)):
        t.run(UNRELATED)


@scenario
def during_start_interleaved_clones(t: Cluster) -> None:
    parts = [
        [clone(name + "-clone", primitive(name), interleave="true") for name in "ab"],
        order("a-clone", "b-clone"),
        colocation("b-clone", "a-clone"),
    ]
    with t.during("a", "start", "n1", lambda: t.configure(parts, settle=False)):
        time.sleep(1)
        t.run(UNRELATED)


@scenario
def during_start_best_score_comes_last(t: Cluster) -> None:
    t.steer("db", "start", "score -v 5", "n2")
    with t.during("db", "start", "n1", lambda: t.configure(database(), settle=False), then="score -v 1000"):
        pass


@scenario
def during_monitor_best_score_comes_last(t: Cluster) -> None:
    """Each instance sets its score in its first monitor."""
    t.steer("db", "monitor", "once; sleep 1; score -v 5", "n2")
    with t.during("db", "monitor", "n1", lambda: t.configure(database(), settle=False), then="score -v 1000", seconds=4):
        pass


@scenario
def during_probe_finds_it_running(t: Cluster) -> None:
    t.put("fs", "n2")
    t.put("db", "n2")
    with t.during("db", "probe", "n2", lambda: t.configure(stack(), settle=False)):
        t.run(UNRELATED)


@scenario
def during_probe_refresh_of_running_group(t: Cluster) -> None:
    t.configure(stack())
    with t.during("fs", "probe", "n1", "crm_resource --refresh"):
        pass


@scenario
def during_probe_refresh_of_promoted(t: Cluster) -> None:
    t.scores("db", n1=10, n2=5)
    t.configure(database(notify="true"))
    with t.during("db", "probe", "n1", "crm_resource --refresh -r db-clone"):
        pass


@scenario
def during_probe_refresh_of_clone(t: Cluster) -> None:
    t.configure(machine())
    with t.during("fs", "probe", "n1", "crm_resource --refresh -r fs-clone"):
        pass


@scenario
def during_stop_of_failed_cleanup(t: Cluster) -> None:
    t.configure(stack(), primitive("other"), home("other"))
    t.run(meta("db", "migration-threshold", 1))
    with t.during("db", "stop", "n1", lambda: t.fail("db", "monitor")):
        t.run("crm_resource --cleanup >/dev/null 2>&1 &")


@scenario
def during_stop_failure_expires(t: Cluster) -> None:
    t.configure(group("g", primitive("fs", failure_timeout="2s"), primitive("db")), home("g"))
    with t.during("db", "stop", "n1", lambda: t.put("fs", "n1", None), seconds=6):
        pass
    t.settle(4)


@scenario
def during_stop_monitor_works_again(t: Cluster) -> None:
    t.configure(stack())
    with t.during("db", "stop", "n1", lambda: t.fail("fs", "monitor"), seconds=3):
        pass


@scenario
def during_stop_anticolocation(t: Cluster) -> None:
    t.configure(primitive("a"), primitive("b", target_role="Stopped"), home(*"ab"), colocation("b", "a", "-INFINITY"))
    with t.during("a", "stop", "n1", disable("a")):
        t.run(enable("b"))


@scenario
def during_stop_status(t: Cluster) -> None:
    t.make_dc("n3")
    t.configure(stack())
    with t.during("db", "stop", "n1", disable("g")):
        t.look("crm_mon -1 | grep -w db")
        t.look("crm_mon --output-as=xml | grep -o ' pending=\"[A-Z][a-z]*\"'")
        t.run(enable("g"))
        t.look("crm_resource --wait --timeout 3s >/dev/null 2>&1")
        t.look(f"crmadmin -S {t.dc()} | grep -o 'S_[A-Z_]*'")


@scenario
def during_migration_limit(t: Cluster) -> None:
    t.configure([primitive(name, allow_migrate="true") for name in "ab"], home(*"ab"), migration_limit=1)
    with t.during("b", "migrate_to", "n1", ban("b", "n1")):
        t.run(ban("a", "n1"))


@scenario
def during_batch_limit(t: Cluster) -> None:
    t.configure([primitive(name, target_role="Stopped") for name in "ab"], home(*"ab"), batch_limit=1)
    with t.during("b", "start", "n1", enable("b")):
        t.run(enable("a"))


@scenario
def during_monitor_disable(t: Cluster) -> None:
    t.configure(stack())
    with t.during("db", "monitor", "n1", lambda: None):
        t.run(disable("g"))


@scenario
def during_start_agent_changes(t: Cluster) -> None:
    with t.during("a", "start", "n1", lambda: t.configure(primitive("a"), home("a"), settle=False)):
        t.configure(primitive("a", agent="Legacy"), home("a"), settle=False)


@scenario
def during_migrate_to_refresh_lifts_a_ban(t: Cluster) -> None:
    """The machine once failed to start on n2, so it migrates to n3. A refresh makes n2 the better node again."""
    t.fail("vm", "start", 1, "n2")
    t.configure(primitive("vm", allow_migrate="true"), location("vm", "n2", 200), location("vm", "n1", 100))
    with t.during("vm", "migrate_to", "n1", standby("n1")):
        t.run("crm_resource --refresh -r vm >/dev/null 2>&1 &")
    t.settle()
    t.do(UNRELATED)


@scenario
def during_migrate_to_refresh_and_undo(t: Cluster) -> None:
    t.configure(machine())
    with t.during("vm", "migrate_to", "n1", ban("vm", "n1")):
        t.run("crm_resource --refresh >/dev/null 2>&1 &")
        time.sleep(2)
        t.run(clear("vm"))


@scenario
def during_migrate_to_drain(t: Cluster) -> None:
    """Four machines without preferences leave a node; one is slow."""
    t.configure([[primitive(name, allow_migrate="true", resource_stickiness=100), location(name, "n1", 10)] for name in "abcd"])
    with t.during("a", "migrate_to", "n1", standby("n1")):
        time.sleep(2)
        t.run(UNRELATED)


@scenario
def during_migrate_to_other_resource_stops(t: Cluster) -> None:
    """Only the number of resources on each node decides the target."""
    t.configure(
        primitive("other"),
        location("other", "n2", 100),
        primitive("vm", allow_migrate="true", resource_stickiness=100),
        location("vm", "n1", 10),
    )
    with t.during("vm", "migrate_to", "n1", standby("n1")):
        t.run(disable("other"))
    t.settle()
    t.do(UNRELATED)


@scenario
def during_stop_of_base_migration_arrives(t: Cluster) -> None:
    """A standby is taken back while the node's file system is being stopped."""
    t.configure(machine())
    with t.during("fs", "stop", "n1", standby("n1")):
        t.run(standby("n1", "off"))


@scenario
def during_start_best_score_comes_last_notified(t: Cluster) -> None:
    t.steer("db", "start", "score -v 5", "n2")
    with t.during("db", "start", "n1", lambda: t.configure(database(notify="true"), settle=False), then="score -v 1000"):
        pass


@scenario
def during_monitor_best_score_comes_last_notified(t: Cluster) -> None:
    t.steer("db", "monitor", "once; sleep 1; score -v 5", "n2")
    with t.during("db", "monitor", "n1", lambda: t.configure(database(notify="true"), settle=False), then="score -v 1000", seconds=4):
        pass


@scenario
def during_start_of_peer_promotion_waits(t: Cluster) -> None:
    t.scores("db", n1=10, n2=5)
    with t.during("db", "start", "n2", lambda: t.configure(database(), settle=False)):
        time.sleep(2)
        t.run(UNRELATED)


@scenario
def during_start_refresh_and_disable(t: Cluster) -> None:
    with t.during("db", "start", "n1", lambda: t.configure(stack(), settle=False)):
        t.run("crm_resource --refresh >/dev/null 2>&1 &")
        time.sleep(1)
        t.run(disable("g"))


@scenario
def during_pre_stop_unrelated(t: Cluster) -> None:
    t.configure(clone("c", primitive("a"), notify="true"))
    with t.during("a", "pre-stop", "n2", standby("n1")):
        t.run(UNRELATED)


@scenario
def during_demote_on_fail_demote(t: Cluster) -> None:
    t.scores("db", n1=10, n2=5)
    t.configure(database(on_fail="demote"))
    with t.during("db", "demote", "n1", lambda: t.fail("db", "monitor", 9)):
        t.run(UNRELATED)


@scenario
def during_migrate_to_plans_afterwards(t: Cluster) -> None:
    t.configure(primitive("vm", allow_migrate="true"), home("vm"))
    with t.during("vm", "migrate_to", "n1", ban("vm", "n1")):
        t.run(ban("vm", "n2"))
    t.settle()
    t.do(*(UNRELATED.replace("14", str(minutes)) for minutes in (11, 12, 13)))


@scenario
def during_migrate_to_cleanup_of_source(t: Cluster) -> None:
    t.configure(primitive("vm", allow_migrate="true"), home("vm"))
    t.fail("vm", "monitor", 7)
    t.settle(3)
    with t.during("vm", "migrate_to", "n1", standby("n1")):
        t.run("crm_resource --cleanup >/dev/null 2>&1 &")


@scenario
def during_start_clone_min(t: Cluster) -> None:
    with t.during(
        "a",
        "start",
        "any",
        lambda: t.configure(clone("c", primitive("a"), clone_min=2), primitive("b"), home("b"), order("c", "b"), settle=False),
    ):
        time.sleep(1)
        t.run(UNRELATED)


@scenario
def during_start_other_orders(t: Cluster) -> None:
    t.scores("db", n1=10)
    parts = [
        clone("c", primitive("a")),
        map(primitive, "bde"),
        home(*"bde"),
        order("c", "b", kind="Optional"),
        order("c", "e", symmetrical="false"),
        promotable("db"),
        order("c", "db-clone", then_action="promote"),
        clone("f-clone", primitive("f")),
        order("c", "f-clone"),
        order("f-clone", "d"),
    ]
    with t.during("a", "start", "any", lambda: t.configure(parts, settle=False)):
        time.sleep(1)
        t.run(UNRELATED)


@scenario
def during_start_orders_after_primitive(t: Cluster) -> None:
    def sets(name: str, more: str, others: str) -> str:
        return (
            f'<rsc_order id="set-{name}"><resource_set id="set-{name}-1" sequential="false" {more}><resource_ref id="a"/><resource_ref id="{others}"/>'
            f'</resource_set><resource_set id="set-{name}-2"><resource_ref id="{name}"/></resource_set></rsc_order>'
        )

    t.scores("db", n1=10)
    parts = [
        map(primitive, "abdex"),
        home(*"abdex"),
        primitive("off", target_role="Stopped"),
        sets("b", "", "x"),
        sets("d", 'require-all="false"', "off"),
        order("a", "e", symmetrical="false"),
        promotable("db"),
        order("a", "db-clone", then_action="promote"),
        group("g", primitive("m")),
        home("g"),
        order("a", "g"),
    ]
    with t.during("a", "start", "any", lambda: t.configure(parts, settle=False)):
        time.sleep(2)
        t.run(UNRELATED)


@scenario
def during_start_ordered_clone_newcomer(t: Cluster) -> None:
    """A node leaves standby while another instance of an ordered clone starts."""
    t.configure(clone("c", primitive("a"), ordered="true"))
    t.do(f"{standby('n1')}; {standby('n2')}")
    with t.during("a", "start", "n2", standby("n2", "off")):
        t.run(standby("n1", "off"))


@scenario
def during_demote_on_fail_demote_then_dies(t: Cluster) -> None:
    """The agent itself causes the new plan, by changing its score in the demote."""
    t.scores("db", n1=10, n2=5)
    t.configure(database(on_fail="demote"))
    t.steer("db", "demote", "once; score -v 9; sleep 2")
    t.fail("db", "monitor", 9)
    t.settle(6)
    t.put("db", "n1", None)
    t.settle(6)
    t.mark(f"look: the service is back: {(t.shared / 'state/n1.db').exists()}")
    t.do(UNRELATED)
    t.settle(3)
