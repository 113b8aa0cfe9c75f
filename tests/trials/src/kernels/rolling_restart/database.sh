#!/bin/sh
# database.sh primary|standby|cluster: the steps that set up a replicated PostgreSQL on ser1 and ser2, in this order.
set -eu
bin=/usr/lib/postgresql/15/bin home=/var/lib/postgresql/ha address=172.25.0.100
data=$home/data
cd /
as_postgres() { runuser -u postgres -- "$@"; }
prepare() { install -d -o postgres -g postgres -m 700 $home $home/tmp; }

case $1 in
primary)
    prepare
    as_postgres $bin/initdb --no-sync --auth=trust -D $data >/dev/null
    cat >>$data/postgresql.conf <<END
listen_addresses = '*'
shared_buffers = 16MB
restart_after_crash = off
wal_keep_size = 256MB
# pg_rewind needs this.
wal_log_hints = on
wal_retrieve_retry_interval = 1s
END
    printf 'host %s all 172.25.0.0/24 trust\n' all replication >>$data/pg_hba.conf
    as_postgres $bin/pg_ctl -w -t 300 -s -D $data -l $home/tmp/first.log start
    psql -qU postgres -c 'create table kept (id uuid primary key)'
    ;;
standby)
    prepare
    as_postgres $bin/pg_basebackup -h ser1 -D $data -X stream --no-sync -c fast
    ;;
cluster)
    as_postgres $bin/pg_ctl -w -t 300 -s -D $data stop
    # The timeouts are long, because system calls are ten times slower on these hosts.
    file=/root/database.xml
    pcs cluster cib $file
    pcs -f $file resource defaults update resource-stickiness=INFINITY migration-threshold=1
    pcs -f $file resource create address ocf:heartbeat:IPaddr2 ip=$address cidr_netmask=24 \
        op start timeout=900s stop timeout=900s monitor interval=120s timeout=900s
    pcs -f $file resource create db ocf:heartbeat:pgsql pgctl=$bin/pg_ctl psql=$bin/psql pgdata=$data \
        config=$data/postgresql.conf socketdir=/run/postgresql logfile=$home/tmp/postgresql.log tmpdir=$home/tmp \
        rep_mode=sync node_list='ser1 ser2' restore_command=false master_ip=$address crm_attr_timeout=60 \
        xlog_check_count=1 op start timeout=900s stop timeout=900s promote timeout=900s demote timeout=900s notify timeout=900s \
        monitor interval=31s timeout=900s monitor interval=30s timeout=900s role=Promoted \
        promotable meta notify=true
    pcs -f $file constraint colocation add address with Promoted db-clone
    pcs -f $file constraint order promote db-clone 'then' start address symmetrical=false
    # The standby receives the last changes through the address, so that must stay until the primary has ended.
    pcs -f $file constraint order demote db-clone 'then' stop address symmetrical=false kind=Optional
    pcs cluster cib-push $file --config
    ;;
esac
