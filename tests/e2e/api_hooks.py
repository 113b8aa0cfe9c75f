"""Hooks for schemathesis: every change is only planned, and no generated text names a host."""

import itertools

import schemathesis

# The actions that only edit the configuration, and pass nothing to an agent or another host.
ALLOWED = (
    "node.standby", "node.unstandby", "node.maintenance", "node.unmaintenance", "node.attributes",
    "node.utilization", "cluster.resource_defaults", "resource.meta", "resource.describe",
    "resource.utilization", "resource.add_operation", "resource.update_operation",
    "resource.delete_operation", "resource.enable", "resource.disable", "resource.manage",
    "resource.unmanage", "resource.ban", "resource.clear", "resource.clone", "resource.unclone",
    "group.", "constraint.", "tag.", "acl.", "fencing.add_level", "fencing.delete_level",
    "bundle.", "cluster.operation_defaults", "cluster.create_defaults", "fencing.clear_levels",
)
VALID = {"action": "node.standby", "node": "ser1"}

# Every second request has names that exist, so that successful responses are checked too.
KNOWN = {"id": itertools.cycle(["web", None, "db-clone", None]), "name": itertools.cycle(["fence_lab", None])}


def is_allowed(action):
    name = action.get("action") if isinstance(action, dict) else None
    return isinstance(name, str) and name.startswith(ALLOWED)


@schemathesis.hook
def before_call(context, case, kwargs):
    for key in list(case.path_parameters or {}):
        if known := next(KNOWN[key]):
            case.path_parameters[key], case.query = known, {}
    if case.path == "/agents":
        case.query = {**(case.query or {}), "descriptions": "false"}  # Running all agents is slow.
    if case.method.upper() == "GET":
        return
    case.query = {"plan": "true"}
    if case.path == "/changes" and isinstance(case.body, dict) and isinstance(case.body.get("actions"), list):
        case.body = {**case.body, "actions": list(filter(is_allowed, case.body["actions"])) or [VALID]}
        if case.headers:
            case.headers.pop("If-Match", None)
