"""The parts whose figures come from `systole bench`."""

from dataclasses import dataclass

from context import Context
from pages import Result, Row, summary

HEADING = ("what", "result", "beside it", "command")
PERCENT = "% of a core"


@dataclass
class Beside:
    """A second figure of a row. Without `arguments`, it comes from the same run."""

    label: str
    key: str
    arguments: str = ""


@dataclass
class Figure:
    """A row of a table. `keys` names one or more results of `systole bench ARGUMENTS --json`, whose runs are pooled."""

    what: str
    arguments: str
    keys: str
    unit: str = "ms"
    beside: Beside | None = None

    def cell(self, context: Context, arguments: str, keys: str) -> str:
        results = context.bench(arguments)
        runs = [run for key in keys.split() if key in results for run in results[key]["runs"]]
        if not runs:
            raise RuntimeError(f"`bench {arguments}` has no result '{keys}'")
        return summary(runs, self.unit)

    def row(self, context: Context) -> Row:
        result, beside = self.cell(context, self.arguments, self.keys), ""
        if self.beside:
            beside = f"{self.beside.label}: {self.cell(context, self.beside.arguments or self.arguments, self.beside.key)}"
        return self.what, result, beside, f"`bench {self.arguments}`"


def table(context: Context, figures: list[Figure]) -> Result:
    return Result([HEADING, *(figure.row(context) for figure in figures)])


FAILOVER = [
    Figure(
        "outage of an address whose node lost its power and was the DC; 3 nodes, `token` 1 s", "failover --holder dc --runs 5", "outage_ms"
    ),
    Figure("… with 2 nodes", "failover --holder dc --nodes 2 --runs 5", "outage_ms"),
    Figure(
        "the outage with `token` 0.15 s; keepalived with `advert_int 0.1`",
        "failover --token 150 --keepalived 100 --runs 5",
        "outage_ms",
        beside=Beside("keepalived", "keepalived_outage_ms"),
    ),
    Figure("the outage with fencing, whose agent needs 50 ms; 3 nodes, `token` 1 s", "failover --fencing --runs 5", "outage_ms"),
    Figure("… with 2 nodes", "failover --fencing --nodes 2 --runs 5", "outage_ms"),
    Figure("… with 16 nodes", "failover --fencing --nodes 16 --runs 5", "outage_ms"),
    Figure(
        "… with 2 nodes and a quorum device",
        "failover --device --fencing --runs 15",
        "device_outage_ms",
        beside=Beside("3 nodes in that run", "outage_ms"),
    ),
    Figure("outage by `pcs node standby`", "failover --holder other --runs 5", "standby_outage_ms"),
]

MANY = "commands --resources 1000"
COMMANDS = [
    Figure("`pcs resource create`, with the agent's check of the parameters", "commands", "pcs_resource_create_ms"),
    Figure("`pcs status` with 1,000 resources", MANY, "pcs_status_ms"),
    Figure("… `pcs resource explain`", MANY, "pcs_resource_explain_ms"),
    Figure("… the same where several nodes are equally good, so that all are planned", MANY, "pcs_resource_explain_tie_ms"),
    Figure("… a change with `--plan`", MANY, "pcs_plan_ms"),
]

LOAD = [
    Figure("1,000 resources created at once, until all run", "scale --runs 3", "all_started_s", "s"),
    Figure("… 5,000", "scale --resources 5000 --runs 1", "all_started_s", "s"),
    Figure(
        "power loss of a node that runs a third of 1,000 resources, until all run again",
        "mass-failover --runs 3",
        "failover_ms",
        beside=Beside("the same agent calls without a cluster", "agents_alone_ms"),
    ),
    Figure(
        "start of 32 nodes, until all are online",
        "formation --nodes 32 --runs 3",
        "start_all_ms",
        beside=Beside("16 nodes", "start_all_ms", "formation --nodes 16 --runs 3"),
    ),
    Figure(
        "… the processor time of all nodes",
        "formation --nodes 32 --runs 3",
        "processor_ms",
        beside=Beside("16 nodes", "processor_ms", "formation --nodes 16 --runs 3"),
    ),
    Figure(
        "monitors of 1,000 addresses on one node, each every 10 s",
        "monitors --nodes 2 --monitors 10 --runs 3",
        "executor_percent_of_a_core",
        PERCENT,
    ),
    Figure("keeping 50 events a second, on a node that is not the DC", "journal --runs 3", "more_percent_for_50_events", PERCENT),
]

BALANCER = [
    Figure("checks of 2,000 real servers each second", "balancer --runs 5", "checks_percent_of_a_core", PERCENT),
    Figure(
        "outage of a load balancer's address whose node lost its power; `token` 3 s",
        "balancer --runs 5",
        "address_outage_ms",
        beside=Beside("keepalived", "keepalived_address_outage_ms"),
    ),
    Figure("… while one of two real servers is off", "balancer --runs 5", "address_outage_one_server_off_ms"),
]

REMOTE_SCALE = "remote-scale --runs 3"
REMOTE = [
    Figure(
        "outage of an address whose remote node lost its power",
        "remote-failover --runs 6",
        "remote_outage_ms",
        beside=Beside("a cluster node in that run", "outage_ms"),
    ),
    Figure(
        "proportional set size of an idle remote node", "memory --remotes 3", "remote_pss_mib", "MiB", Beside("a cluster node", "pss_mib")
    ),
    Figure("memory of an idle remote node that has a host to itself", "memory --remotes 3", "remote_alone_mib", "MiB"),
    Figure("start of all resources with 100 remote nodes", REMOTE_SCALE, "all_started_s_100", "s", Beside("with 10", "all_started_s_10")),
    Figure("idle processor time with 100 remote nodes", REMOTE_SCALE, "idle_percent_100", PERCENT, Beside("with 10", "idle_percent_10")),
    Figure(
        "with 100 remote nodes, reconnecting those whose router lost its power",
        REMOTE_SCALE,
        "reconnect_dc_s_100 reconnect_not_dc_s_100",
        "s",
    ),
]

WEB = [
    Figure("the overview with 1,000 resources", "web --resources 1000", "overview_ms"),
    Figure("from the start of a command until the page shows its effect", "web --resources 1000", "change_to_page_ms"),
    Figure(
        "outage after a power loss, with ten open tabs",
        "failover --holder other --runs 8 --tabs 10",
        "outage_ms",
        beside=Beside("without `--tabs`", "outage_ms", "failover --holder other --runs 8"),
    ),
]
