#!/usr/bin/python3 -IS
"""A fence agent that asks the power switch in `hosts.py` to switch a host off."""

import socket
import sys

options = {"action": sys.argv[-1]} if sys.argv[1:] else dict(line.rstrip("\n").split("=", 1) for line in sys.stdin if "=" in line)
if options["action"] == "metadata":
    parameters = "".join(f'<parameter name="{name}"><content type="string"/></parameter>' for name in ("action", "plug"))
    actions = "".join(f'<action name="{name}"/>' for name in ("on", "off", "reboot", "monitor", "metadata"))
    print(f'<resource-agent name="fence_lab"><parameters>{parameters}</parameters><actions>{actions}</actions></resource-agent>')
elif options["action"] in ("off", "reboot"):
    with socket.socket(socket.AF_UNIX) as switch:
        switch.connect("@SHARED@/power")
        switch.sendall(options["plug"].encode() + b"\n")
        sys.exit(switch.makefile().readline() != "off\n")
