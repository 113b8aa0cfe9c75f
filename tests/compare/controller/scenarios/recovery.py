"""Exit codes, failures, changed definitions and commands, one at a time."""

import time

from cluster import Cluster, scenario
from words import (
    SWITCH,
    UNRELATED,
    ban,
    clear,
    clone,
    database,
    disable,
    home,
    location,
    machine,
    maintenance,
    meta,
    op,
    param,
    primitive,
    promotable,
    stack,
    standby,
)

CODES = [1, 2, 3, 4, 5, 6, 7, 8, 9, 42, 190, 191]


def exit_codes(action: str) -> None:
    def play(t: Cluster) -> None:
        names = {f"r{code}": code for code in CODES}

        def steer() -> None:
            for name, code in names.items():
                t.steer(name, action, "once; " * (action != "monitor") + f"finish {code}", "n1")

        if action in ("probe", "start"):
            steer()
        t.configure(
            [primitive(name, op("stop", on_fail="block"), migration_threshold=1 if action == "monitor" else 5) for name in names],
            home(*names),
        )
        if action in ("monitor", "stop"):
            steer()
        t.run(standby("n1")) if action == "stop" else t.settle(2)

    scenario(play, f"codes_{action}")


def role_codes(action: str, codes: list[int], suffix: str = "") -> None:
    def play(t: Cluster) -> None:
        names = {f"r{code}": code for code in codes}
        for name in names:
            t.scores(name, n1=10, n2=5)
            if action == "promote":
                t.fail(name, action, names[name])
        t.configure(map(promotable, names))
        if action != "promote":
            for name, code in names.items():
                t.steer(name, "demote", "rm -f $shared/steer/$id.monitor.*")
                t.steer(name, action, f"finish {code}", "n1")
        t.run(standby("n1")) if action == "demote" else t.settle(2)

    scenario(play, f"codes_promoted_{action}{suffix}")


for action in "probe", "start", "monitor", "stop":
    exit_codes(action)
role_codes("monitor", [0, *CODES])
role_codes("demote", CODES)
# In both products, any new plan during the recovery promotes the failed instance again. So each code is played alone.
for code in CODES:
    role_codes("promote", [code], f"_{code}")


@scenario
def timeouts(t: Cluster) -> None:
    t.steer("a", "start", "once; sleep 30", "n1")
    t.steer("d", "start", "once; kill -9 $$", "n1")
    t.steer("e", "start", "once; trap 'finish 0' TERM; sleep 30 & wait", "n1")
    t.configure(
        primitive("a", op("start", timeout="2s")),
        primitive("b", op("monitor", "1s", timeout="2s")),
        primitive("d"),
        primitive("c", op("stop", timeout="2s", on_fail="block")),
        primitive("e", op("start", timeout="2s")),
        home(*"abcde"),
    )
    t.steer("b", "monitor", "once; sleep 30", "n1")
    t.steer("c", "stop", "once; sleep 30", "n1")
    t.run(disable("c"))
    t.settle(5)
    t.look("ps -e -o args | grep -c '^sleep 30'", "n1")


@scenario
def process_of_agent(t: Cluster) -> None:
    t.steer(
        "a",
        "start",
        'say "umask $(umask)"; say "directory $PWD"; say "input $(readlink /proc/$$/fd/0 | cut -d: -f1)"; say "files $(ls /proc/self/fd)"; '
        'say "$(grep -E "^Sig(Blk|Ign)" /proc/self/status)"; say "limit $(ulimit -n)"; say "nice $(nice) $(cat /proc/$$/oom_score_adj)"; say "$(id)"',
    )
    t.steer("b", "start", "sleep 12 &")
    t.steer(
        "c",
        "start",
        "head -c 3000000 /dev/zero | tr '\\0' x; printf 'ocf-exit-reason:first\\nocf-exit-reason:a <b> \"c\"\\n' >&2; finish 1",
        "n1",
    )
    t.configure(
        primitive("a", params={"hard": "a b 'c' $d ü", "soft": "", "UPPER": "#default"}, own_meta="x"),
        primitive("b", op("start", timeout="5s")),
        primitive("c"),
        home(*"abc"),
    )
    t.look('crm_mon --output-as=xml | grep -o \'exitreason="[^"]*"\'')


@scenario
def on_fail_of_monitor(t: Cluster) -> None:
    names = "ignore block stop restart".split()
    t.configure([primitive(name, op("monitor", "1s", on_fail=name)) for name in names], home(*names))
    for name in names:
        t.put(name, "n1", None)
    t.settle(4)
    t.look("cibadmin -Q | grep -o 'name=\"fail-count[^/]*' | sort")
    t.do("crm_resource --cleanup")


@scenario
def on_fail_of_start(t: Cluster) -> None:
    names = "ignore block stop restart".split()
    for name in names:
        t.fail(name, "start")
    t.configure([primitive(name, op("start", on_fail=name)) for name in names], home(*names))
    t.do(UNRELATED)


@scenario
def on_fail_standby(t: Cluster) -> None:
    t.configure(primitive("a", op("monitor", "1s", on_fail="standby")), primitive("b"), home(*"ab"))
    t.put("a", "n1", None)
    t.settle(2)
    t.do(UNRELATED, "crm_resource --cleanup -r a")


@scenario
def on_fail_demote(t: Cluster) -> None:
    t.scores("db", n1=10, n2=5)
    t.configure(database(on_fail="demote", notify="true"))
    for _ in range(2):
        t.fail("db", "monitor", 9)
        t.settle(3)


@scenario
def threshold_and_expiry(t: Cluster) -> None:
    t.configure(primitive("a", migration_threshold=2, failure_timeout="8s"), home("a"))
    for _ in range(2):
        t.put("a", "n1", None)
        t.settle(2.5)
    t.settle(9)


@scenario
def expiry_while_still_broken(t: Cluster) -> None:
    t.configure(
        primitive("a", op("monitor", "1s", on_fail="block"), failure_timeout="3s"), primitive("b", failure_timeout="3s"), home(*"ab")
    )
    t.do(meta("b", "is-managed", "false"))
    t.steer("b", "stop", "rm -f $shared/steer/b.monitor.*")
    for name in "ab":
        t.steer(name, "monitor", "finish 1", "n1")
    t.settle(8)
    t.do(meta("b", "failure-timeout", 0), meta("a", "failure-timeout", 0), meta("b", "is-managed", "true"))


@scenario
def start_failure_not_fatal(t: Cluster) -> None:
    t.steer("a", "start", "finish 1", "n1")
    t.configure(primitive("a", migration_threshold=3), home("a"), start_failure_is_fatal="false")
    t.settle(3)


@scenario
def reloads(t: Cluster) -> None:
    t.configure(primitive("a"), primitive("b", agent="Legacy"), home(*"ab"))
    t.do(*(f"{param('a', key, 2)}; {param('b', key, 2)}" for key in ("soft", "hard", "undeclared")))
    t.fail("a", "reload-agent")
    t.fail("b", "reload", 3)
    t.do(param("a", "soft", 3), param("b", "soft", 3), UNRELATED)


@scenario
def reload_after_probe_and_migration(t: Cluster) -> None:
    t.put("a", "n1")
    t.configure(primitive("a"), home("a"), machine())
    t.do(ban("vm", "n1"), param("vm", "soft", 2), param("a", "soft", 2), UNRELATED, standby("n1"))


@scenario
def changed_operations(t: Cluster) -> None:
    for ops in (
        [op("monitor", "1s")],
        [op("monitor", "800ms")],
        [op("monitor", "800ms", timeout="7s"), op("start", timeout="9s")],
        [op("monitor", "800ms", enabled="false")],
        [op("monitor", "1s", {"OCF_CHECK_LEVEL": 10})],
        [op("monitor", "1s", {"OCF_CHECK_LEVEL": 20})],
    ):
        t.steer("a", "monitor", 'say "$interval $OCF_RESKEY_CRM_meta_timeout $OCF_CHECK_LEVEL"')
        t.configure(primitive("a", *ops), home("a"))


@scenario
def wrong_parameter_is_corrected(t: Cluster) -> None:
    """Start and stop fail with a wrong value. The operator corrects it, and cleans up."""
    for action in "start", "stop":
        t.steer("a", action, "[ $OCF_RESKEY_hard = 2 ] || finish 1")
    t.configure(primitive("a", op("stop", on_fail="block")), home("a"))
    t.do(param("a", "hard", 2), "crm_resource --cleanup -r a", disable("a"))


@scenario
def parameter_changed_in_maintenance(t: Cluster) -> None:
    t.configure(primitive("a"), primitive("b"), home(*"ab"))
    for name in "ab":
        t.steer(name, "stop", 'say "stop of $id with $OCF_RESKEY_hard"')
    t.do(
        maintenance("true"),
        param("a", "hard", 2),
        param("b", "hard", 2),
        "crm_resource --refresh -r a",
        maintenance("false"),
        standby("n1"),
    )


@scenario
def orphans(t: Cluster) -> None:
    t.scores("db", n1=10, n2=5)
    t.configure(database(notify="true"), primitive("a", op("stop", timeout="99s")), home("a"))
    t.configure(stop_orphan_resources="false")
    t.configure()


@scenario
def check_levels(t: Cluster) -> None:
    t.configure(
        primitive("a", op("monitor", "1s"), op("monitor", "700ms", {"OCF_CHECK_LEVEL": 10}), op("start", "0", {"extra": 1})), home("a")
    )
    t.steer("a", "monitor", '[ "$OCF_CHECK_LEVEL" != 10 ] || { once; finish 1; }')
    t.settle(2)


@scenario
def delays(t: Cluster) -> None:
    origin = int(time.time()) + 9
    t.steer("a", "start", "echo $EPOCHSECONDS > /run/began")
    t.steer("a", "monitor", 'once; say "delayed $((EPOCHSECONDS - $(cat /run/began) >= 4))"')
    t.steer("b", "monitor", f'once; say "at the origin $((EPOCHSECONDS >= {origin} - 1))"')
    t.configure(
        primitive("a", op("monitor", "1s", start_delay="4s")),
        home(*"ab"),
        primitive("b", op("monitor", "60s", interval_origin=time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(origin - 600)))),
    )
    t.settle(max(0, origin + 3 - time.time()))


@scenario
def monitor_of_stopped(t: Cluster) -> None:
    t.configure(primitive("a", op("monitor", "1s"), op("monitor", "800ms", role="Stopped")), home("a"))
    t.put("a", "n3")
    t.settle(2)
    t.do(ban("a", "n1"))


@scenario
def multiple_active(t: Cluster) -> None:
    names = "block stop_only stop_start stop_unexpected".split()
    for name in names:
        t.put(name, "n1")
        t.put(name, "n2")
    t.configure([primitive(name, multiple_active=name) for name in names], home(*names))


@scenario
def unmanaged_and_maintenance(t: Cluster) -> None:
    t.configure(primitive("a"), primitive("b"), primitive("c"), home(*"ab"), location("c", "n2", 100))
    t.do(f"{meta('a', 'is-managed', 'false')}; {meta('b', 'maintenance', 'true')}; crm_attribute -N n2 -n maintenance -v true")
    for name, node in ("a", "n1"), ("b", "n1"), ("c", "n2"):
        t.put(name, node, None)
    t.settle(2)
    t.do(meta("a", "is-managed", "true"), meta("b", "maintenance", "false"), "crm_attribute -N n2 -n maintenance -D")


@scenario
def migration_and_its_failures(t: Cluster) -> None:
    t.configure([primitive(name, allow_migrate="true") for name in "abc"], home(*"abc"))
    t.fail("b", "migrate_to")
    t.fail("c", "migrate_from", 1, "n2")
    t.do(*(ban(name, "n1") for name in "abc"), clear("a"))


@scenario
def notifications(t: Cluster) -> None:
    t.scores("db", n1=10, n2=5)
    t.configure(database(notify="true"))
    t.steer("db", "pre-demote", "finish 1")
    t.do(SWITCH, standby("n2"), standby("n2", "off"), disable("db-clone"))


@scenario
def unique_clone(t: Cluster) -> None:
    t.configure(
        clone("c", primitive("a"), globally_unique="true", clone_max=3, clone_node_max=3),
        location("c", "n2", "-INFINITY"),
        location("c", "n3", "-INFINITY"),
    )
    t.put("a:1", "n1", None)
    t.settle(2)
    t.do(meta("c", "clone-max", 2))


@scenario
def node_health(t: Cluster) -> None:
    t.configure(primitive("a"), primitive("b", allow_unhealthy_nodes="true"), home(*"ab"), node_health_strategy="migrate-on-red")
    t.do(*(f"attrd_updater -n '#health-disk' -U {colour}" for colour in ("yellow", "red", "green")), on="n1")


@scenario
def dampening(t: Cluster) -> None:
    """All nodes lose their gateway within the delay, so nothing should move."""
    rule = '<rsc_location id="net" rsc="a"><rule id="net-r" score-attribute="net"><expression id="net-e" attribute="net" operation="defined"/></rule></rsc_location>'
    t.configure(primitive("a"), home("a"), rule)
    t.run("attrd_updater -n net -B 0 -d 5s", "n1")  # Pacemaker 2.1.5 did not take the delay with -U
    for value, nodes in (1000, "n2 n3 n1"), (0, "n1 n2 n3"):
        for node in nodes.split():
            t.run(f"attrd_updater -n net -U {value} -d 5s", node)
            time.sleep(0.7)
        t.look("attrd_updater -n net -Q -A | sort; crm_attribute -l reboot -N n1 -n net -G -q -d none")
        t.settle(6)
    t.run("attrd_updater -n net -Y -d 0")


@scenario
def restart_and_fail(t: Cluster) -> None:
    t.configure(stack())
    t.do(
        "crm_resource --restart -r db",
        "crm_resource --fail -r ip -N n1",
        "crm_resource --cleanup -r ip",
        "crm_resource --refresh -r db -N n1",
    )


@scenario
def by_hand(t: Cluster) -> None:
    t.configure(primitive("a", op("start", timeout="33s"), target_role="Stopped"), home("a"))
    for word in "force-start", "force-check", "force-check=10", "validate", "force-stop", "force-check":
        t.look(f"crm_resource -r a --{word} >/dev/null 2>&1", "n1")


@scenario
def primary_restarts_in_place(t: Cluster) -> None:
    """No command at all: the agent removes its score in the stop, and sets it at the end of a slow start."""
    t.steer("db", "start", "score -v 5", "n2")
    t.scores("db", n1=10)
    t.configure(database())
    t.steer("db", "stop", "score -D")
    t.steer("db", "start", "attrd_updater -n phase -U starting; score -v 1; sleep 4; score -v 10", "n1")
    t.fail("db", "monitor", 9)
    t.settle(8)


@scenario
def migration_fails_with_threshold(t: Cluster) -> None:
    t.configure(primitive("vm", allow_migrate="true", migration_threshold=1), home("vm"), location("vm", "n3", "-INFINITY"))
    t.fail("vm", "migrate_from", 1, "n2")
    t.do(standby("n1"))


@scenario
def orphan_found_by_probe(t: Cluster) -> None:
    t.put("a", "n1")
    t.configure(primitive("a"), primitive("b"), home(*"ab"))
    t.do("crm_resource --refresh -r b")
    for name in "ab":
        t.steer(name, "stop", 'say "stop of $id with $OCF_RESKEY_hard"')
    t.configure()
