#!/bin/bash
# start it again; give the address away when that fails
if [ $(ps -C haproxy --no-header | wc -l) -eq 0 ]; then
    systemctl start haproxy
    sleep 3
    if [ $(ps -C haproxy --no-header | wc -l) -eq 0 ]; then
        systemctl stop keepalived
    fi
fi
