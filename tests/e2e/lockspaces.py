"""Plays dlm_controld for one lockspace, on a host whose kernel has no lock manager."""

import json
import socket
import sys

name = sys.argv[1]
link = socket.socket(socket.AF_UNIX)
link.connect("/run/systole/dlm.sock")
link.settimeout(0.25)


def send(message):
    link.sendall(json.dumps(message).encode() + b"\n")


cluster, unread = None, b""
while True:
    try:
        unread += link.recv(65536) or sys.exit("the node daemon has ended")
    except TimeoutError:
        pass
    *lines, unread = unread.split(b"\n")
    for message in map(json.loads, lines):
        if "Refused" in message:
            sys.exit("refused")
        cluster = message.get("Cluster", cluster)
    if cluster is None:
        continue
    logged = cluster["table"]["lockspaces"].get(name, {"members": {}})
    if str(cluster["me"]) not in logged["members"]:
        join = {"Join": {"address": cluster["address"]}}
        send({"Request": {"lockspace": name, "instance": 1, "action": join}})
        continue
    lost = [int(node) for node in logged["members"] if node not in cluster["members"]]
    local = {
        "phase": "Joined",
        "change": logged["change"],
        "members": [int(node) for node in logged["members"]],
        "pause": {"Fencing": lost} if lost else None,
    }
    send({"Report": {"lockspaces": {name: local}}})
