"""Situations from public bug reports."""

from cluster import Cluster, scenario
from words import (
    SWITCH,
    ban,
    database,
    home,
    meta,
    op,
    primitive,
    standby,
)


@scenario
def report_election_in_promote(t: Cluster) -> None:
    """ClusterLabs/PAF#187 and #195: private attributes from pre-promote; the promote finds a better node, swaps the scores and fails."""
    t.scores("db", n1=10, n2=5)
    t.steer("db", "pre-promote", "attrd_updater -p -n position -U ${node#n}")
    t.steer("db", "promote", 'once; say "$(attrd_updater -n position -Q -N n2)"; score -v 1; score -N n2 -v 1000; finish 1', "n1")
    t.configure(database(notify="true"))


@scenario
def report_crashed_primary(t: Cluster) -> None:
    """ClusterLabs/PAF#191: the agent tells a recovery in place from the notification variables."""
    t.scores("db", n1=1001, n2=1000)
    t.configure(database(notify="true"))
    t.steer("db", "demote", "rm -f $shared/steer/db.monitor.*; attrd_updater -p -n recovering -U 1")
    t.steer("db", "monitor", "finish 9", "n1")
    t.settle(2)


@scenario
def report_locate_in_probe(t: Cluster) -> None:
    """SUSE/SAPHanaSR-ScaleOut#143 and ClusterLabs/resource-agents#1839: what an agent learns of the promoted instance."""
    t.scores("db", n1=10, n2=5)
    t.configure(database(notify="true"))
    for action in "probe", "start", "stop":
        t.steer(
            "db", action, 'sleep 1; say "$action: $OCF_RESKEY_CRM_meta_notify_master_uname; $(crm_resource -W -r db 2>&1 | sort)"', "n2"
        )
    t.do("crm_resource --refresh -r db -N n2", standby("n2"), standby("n2", "off"))


@scenario
def report_roles_swapped_in_maintenance(t: Cluster) -> None:
    """fmherschel/SAPHanaSR-old-private#44: a takeover by hand, then a refresh."""
    t.scores("db", n1=10, n2=5)
    t.configure(database())
    t.do(meta("db-clone", "maintenance", "true"))
    t.put("db", "n1")
    t.put("db", "n2", "Promoted")
    t.steer("db", "probe", "score -v 150", "n2")
    t.do("crm_resource --refresh -r db-clone", meta("db-clone", "maintenance", "false"))


@scenario
def report_constraint_from_promote(t: Cluster) -> None:
    """LINBIT/drbd-utils#11: a handler bans the promoted role from the peer, and lifts the ban later."""
    rule = (
        '<rsc_location id="outdated" rsc="db-clone"><rule id="outdated-r" role="Master" score="-INFINITY">'
        '<expression id="outdated-e" attribute="#uname" operation="ne" value="n1"/></rule></rsc_location>'
    )
    t.scores("db", n1=10, n2=5)
    t.steer("db", "promote", f"once; cibadmin -C -o constraints -X '{rule}'; say $?; sleep 1", "n1")
    t.configure(database(notify="true"))
    t.do(SWITCH, "cibadmin -D -X '<rsc_location id=\"outdated\"/>'")


@scenario
def report_partial_migration(t: Cluster) -> None:
    """ClusterLabs/pacemaker#2739: the target goes into standby during migrate_to, and is banned during the stop."""
    t.configure(primitive("vm", allow_migrate="true"), home("vm"), batch_limit=1)

    def migrate() -> None:
        with t.during("vm", "migrate_to", "n1", "crm_resource -r vm --move -N n2"):
            t.run(standby("n2"))

    with t.during("vm", "stop", "n1", migrate):
        t.run(ban("vm", "n2"))


@scenario
def report_target_lacks_definition(t: Cluster) -> None:
    """ClusterLabs/resource-agents#1231 and #137: the target lacks the machine's definition."""
    t.configure(primitive("vm", op("stop", on_fail="block"), allow_migrate="true"), home("vm"))
    for action in "migrate_from", "start", "stop", "monitor":
        t.steer("vm", action, "finish 5", "n2")
    t.do(ban("vm", "n1"))
