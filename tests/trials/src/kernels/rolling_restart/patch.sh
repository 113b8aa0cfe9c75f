#!/bin/sh
# The hook of a node with a replicated PostgreSQL: makes a former primary fit to be a standby, then upgrades the packages.
set -eu
bin=/usr/lib/postgresql/15/bin data=/var/lib/postgresql/ha/data lock=/var/lib/postgresql/ha/tmp/PGSQL.lock
primary='host=172.25.0.100 user=postgres'

# The agent leaves this file on a former primary, and refuses to start there while it exists.
if [ -e $lock ]; then
    # Before its first checkpoint, the new primary still shows the old timeline to pg_rewind.
    runuser -u postgres -- $bin/psql "$primary" -c checkpoint
    runuser -u postgres -- $bin/pg_rewind --target-pgdata=$data --source-server="$primary"
    rm $lock
fi
exec /usr/share/systole/hooks/apt
