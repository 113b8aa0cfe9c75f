//! The services used to test resource agents. Each is configured as the resource `S` or the clone
//! `S-clone`.

use super::data::DataCommands;

/// A service managed by one of the distribution's resource agents.
#[derive(Clone, Copy, Debug)]
pub(super) struct Service {
    /// The name used on the command line and in the result table.
    pub(super) name: &'static str,
    /// The Debian packages that the service needs in addition to the agents.
    pub(super) packages: &'static [&'static str],
    /// A command that fails if the kernel lacks a feature that the service needs.
    pub(super) needs: &'static str,
    /// The command that runs on each host after each boot. It does the setup that package
    /// installation and boot scripts would normally do.
    pub(super) prepare: &'static str,
    /// The commands that configure the resource, run once on one host.
    pub(super) create: &'static [&'static str],
    /// A command that succeeds on the service's host while the service works.
    pub(super) health_check: &'static str,
    /// The command that breaks the service on its host.
    pub(super) break_command: &'static str,
    /// `true` if the test applies to the promoted instance of a clone.
    pub(super) promoted: bool,
    /// The commands that check for data loss, if the service replicates data.
    pub(super) data: Option<DataCommands>,
}

const DEFAULTS: Service = Service {
    name: "",
    packages: &[],
    needs: "true",
    prepare: "true",
    create: &[],
    health_check: "true",
    break_command: "true",
    promoted: false,
    data: None,
};

/// The setup script for MariaDB.
///
/// All hosts start with the same data and GTID. A commit waits until another host has received it.
/// A returning host discards the transactions that it had not replicated.
const MARIADB: &str = "\
set -e
if [ ! -d /var/lib/trial ]; then
    mariadb-install-db --no-defaults --user=mysql --datadir=/var/lib/trial --skip-test-db --innodb-log-file-size=4M
    echo 'INSERT INTO mysql.gtid_slave_pos VALUES (0, 1, 1, 1);' |
        mariadbd --no-defaults --bootstrap --user=mysql --datadir=/var/lib/trial --innodb-log-file-size=4M
fi
cat > /etc/mysql/trial.cnf <<END
[mysqld]
server_id = $(hostname | tr -d a-z)
bind_address = 0.0.0.0
skip_name_resolve = on
log_bin = trial
log_slave_updates = on
sync_binlog = 1
rpl_semi_sync_master_enabled = on
rpl_semi_sync_master_timeout = 600000
rpl_semi_sync_master_wait_point = AFTER_SYNC
rpl_semi_sync_slave_enabled = on
init_rpl_role = SLAVE
innodb_log_file_size = 4M
innodb_buffer_pool_size = 16M
init_file = /etc/mysql/trial.sql
END
cat > /etc/mysql/trial.sql <<END
SET SESSION sql_log_bin = 0;
CREATE DATABASE IF NOT EXISTS trial;
CREATE TABLE IF NOT EXISTS trial.numbers (n BIGINT PRIMARY KEY) ENGINE=InnoDB;
GRANT ALL ON *.* TO follower@localhost IDENTIFIED BY 'follower' WITH GRANT OPTION;
GRANT ALL ON *.* TO follower@'%' IDENTIFIED BY 'follower' WITH GRANT OPTION;
GRANT ALL ON trial.* TO client@'%' IDENTIFIED BY 'client';
END
";

pub(super) const SERVICES: &[Service] = &[
    Service {
        name: "IPaddr2",
        create: &[
            "pcs resource create S ocf:heartbeat:IPaddr2 ip=172.25.0.100 cidr_netmask=24 op monitor interval=1s",
        ],
        health_check: "ip -4 address show dev eth0 | grep -q 172.25.0.100/24",
        break_command: "ip address delete 172.25.0.100/24 dev eth0",
        ..DEFAULTS
    },
    Service {
        name: "IPaddr2-IPv6",
        prepare: "ip address replace fd00::$(hostname | tr -d a-z)/64 dev eth0 nodad",
        create: &[
            "pcs resource create S ocf:heartbeat:IPaddr2 ip=fd00::100 cidr_netmask=64 nic=eth0 op monitor interval=1s",
        ],
        health_check: "ip -6 address show dev eth0 | grep -q fd00::100/64",
        break_command: "ip address delete fd00::100/64 dev eth0",
        ..DEFAULTS
    },
    Service {
        name: "IPsrcaddr",
        create: &[
            "pcs resource create address ocf:heartbeat:IPaddr2 ip=172.25.0.100 cidr_netmask=24 --group G",
            "pcs resource create S ocf:heartbeat:IPsrcaddr ipaddress=172.25.0.100 cidr_netmask=24 destination=172.25.0.0/24 op monitor interval=1s --group G",
        ],
        health_check: "ip route show 172.25.0.0/24 | grep -q 'src 172.25.0.100'",
        break_command: "ip route change 172.25.0.0/24 dev eth0 scope link",
        ..DEFAULTS
    },
    Service {
        name: "Route",
        create: &[
            "pcs resource create S ocf:heartbeat:Route destination=10.99.0.0/24 device=eth0 gateway=172.25.0.254 op monitor interval=1s",
        ],
        health_check: "ip route show 10.99.0.0/24 | grep -q 172.25.0.254",
        break_command: "ip route delete 10.99.0.0/24",
        ..DEFAULTS
    },
    Service {
        name: "Filesystem-loop",
        packages: &["kmod"],
        needs: "losetup --find",
        prepare: "mkdir -p /srv/data; [ -e /var/lib/disk ] || { truncate -s 16M /var/lib/disk && mkfs.ext4 -q /var/lib/disk; }",
        create: &[
            "pcs resource create S ocf:heartbeat:Filesystem device=/var/lib/disk directory=/srv/data fstype=ext4 options=loop op monitor interval=1s",
        ],
        health_check: "mountpoint -q /srv/data && touch /srv/data/file",
        break_command: "umount /srv/data",
        ..DEFAULTS
    },
    Service {
        name: "Filesystem-tmpfs",
        packages: &["kmod"],
        prepare: "mkdir -p /srv/data",
        create: &[
            "pcs resource create S ocf:heartbeat:Filesystem device=tmpfs directory=/srv/data fstype=tmpfs options=size=1M op monitor interval=1s",
        ],
        health_check: "mountpoint -q /srv/data && touch /srv/data/file",
        break_command: "umount /srv/data",
        ..DEFAULTS
    },
    Service {
        name: "Filesystem-bind",
        packages: &["kmod"],
        prepare: "mkdir -p /srv/data /srv/source; touch /srv/source/file",
        create: &[
            "pcs resource create S ocf:heartbeat:Filesystem device=/srv/source directory=/srv/data fstype=none options=bind op monitor interval=1s",
        ],
        health_check: "test -e /srv/data/file",
        break_command: "umount /srv/data",
        ..DEFAULTS
    },
    Service {
        name: "apache",
        packages: &["apache2", "curl"],
        prepare: "mkdir -p /run/apache2 /run/lock/apache2",
        create: &[
            "pcs resource create S ocf:heartbeat:apache configfile=/etc/apache2/apache2.conf httpd=/usr/sbin/apache2 statusurl=http://127.0.0.1/server-status op monitor interval=2s",
        ],
        health_check: "curl -fso /dev/null http://127.0.0.1/",
        break_command: "kill $(cat /run/apache2/apache2.pid)",
        ..DEFAULTS
    },
    Service {
        name: "nginx",
        packages: &["nginx-light", "curl"],
        create: &[
            "pcs resource create S ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf httpd=/usr/sbin/nginx op monitor interval=2s",
        ],
        health_check: "curl -fso /dev/null http://127.0.0.1/",
        break_command: "kill $(cat /run/nginx.pid)",
        ..DEFAULTS
    },
    Service {
        name: "redis",
        packages: &["redis-server"],
        prepare: "sed -i 's/^bind .*/bind 0.0.0.0/; s/^protected-mode .*/protected-mode no/' /etc/redis/redis.conf; install -d -o redis -g redis /run/redis",
        create: &[
            "pcs resource create S ocf:heartbeat:redis op monitor interval=3s op monitor role=Promoted interval=2s promotable notify=true",
        ],
        health_check: "redis-cli set trial 1 | grep -q OK",
        break_command: "redis-cli shutdown nosave",
        promoted: true,
        ..DEFAULTS
    },
    Service {
        name: "mariadb",
        packages: &["mariadb-server"],
        prepare: MARIADB,
        create: &[
            // Enable fencing. The replicas elect a new primary on the demote notification, which is
            // sent for a lost host only after it has been fenced.
            "pcs stonith create power fence_lab",
            "pcs property set stonith-enabled=true",
            "pcs resource create S ocf:heartbeat:mariadb binary=/usr/sbin/mariadbd config=/etc/mysql/trial.cnf datadir=/var/lib/trial node_list='ser1 ser2 ser3' replication_user=follower replication_passwd=follower test_user=follower test_passwd=follower op monitor interval=30s role=Unpromoted op monitor role=Promoted interval=2s meta migration-threshold=1 failure-timeout=10s promotable notify=true",
            "pcs resource create address ocf:heartbeat:IPaddr2 ip=172.25.0.100 cidr_netmask=24",
            "pcs constraint colocation add address with Promoted S-clone",
            "pcs constraint order promote S-clone then start address",
        ],
        health_check: "timeout 5 mysql -h 172.25.0.100 -u client -pclient trial -e 'replace into numbers values (0)'",
        break_command: "kill -9 $(cat /run/mysqld/mysqld.pid)",
        promoted: true,
        data: Some(DataCommands {
            write: "mysql -h 172.25.0.100 -u client -pclient trial -e \"insert into numbers values ($n)\"",
            read: "mysql -h 172.25.0.100 -u client -pclient trial -Ne 'select n from numbers'",
            follows: "mysql -u follower -pfollower -e 'show slave status\\G' | grep -c '_Running: Yes' | grep -q 2",
        }),
        ..DEFAULTS
    },
    Service {
        name: "exportfs",
        packages: &["nfs-kernel-server"],
        needs: "grep -q nfsd /proc/filesystems",
        prepare: "mkdir -p /srv/data; mountpoint -q /proc/fs/nfsd || mount -t nfsd nfsd /proc/fs/nfsd",
        create: &[
            "pcs resource create S ocf:heartbeat:exportfs clientspec=172.25.0.0/24 directory=/srv/data fsid=1 options=rw op monitor interval=2s",
        ],
        health_check: "exportfs | grep -q /srv/data",
        break_command: "exportfs -u 172.25.0.0/24:/srv/data",
        ..DEFAULTS
    },
    Service {
        name: "MailTo",
        packages: &["bsd-mailx", "dma"],
        create: &[
            "pcs resource create S ocf:heartbeat:MailTo email=root subject=trial op monitor interval=1s",
        ],
        health_check: "grep -q trial /var/mail/root",
        break_command: "rm /run/resource-agents/MailTo_S",
        ..DEFAULTS
    },
    Service {
        name: "Delay",
        create: &[
            "pcs resource create S ocf:heartbeat:Delay startdelay=1 stopdelay=0 mondelay=0 op monitor interval=1s",
        ],
        health_check: "test -e /run/resource-agents/Delay_S",
        break_command: "rm /run/resource-agents/Delay_S",
        ..DEFAULTS
    },
    Service {
        name: "Dummy",
        create: &[
            "pcs resource create S ocf:heartbeat:Dummy state=/run/S.state op monitor interval=1s",
        ],
        health_check: "test -e /run/S.state",
        break_command: "rm /run/S.state",
        ..DEFAULTS
    },
    Service {
        name: "Stateful",
        create: &[
            "pcs resource create S ocf:pacemaker:Stateful state=/run/S.state op monitor interval=3s op monitor role=Promoted interval=1s promotable",
        ],
        health_check: "grep -q Promoted /run/S.state",
        break_command: "rm /run/S.state",
        promoted: true,
        ..DEFAULTS
    },
    Service {
        name: "anything",
        create: &[
            "pcs resource create S ocf:heartbeat:anything binfile=/usr/bin/sleep cmdline_options=1000000 pidfile=/run/S.pid op monitor interval=1s",
        ],
        health_check: "kill -0 $(cat /run/S.pid)",
        break_command: "kill $(cat /run/S.pid)",
        ..DEFAULTS
    },
    Service {
        name: "symlink",
        create: &[
            "pcs resource create S ocf:heartbeat:symlink link=/etc/trial-link target=/etc/hostname op monitor interval=1s",
        ],
        health_check: "test -L /etc/trial-link",
        break_command: "rm /etc/trial-link",
        ..DEFAULTS
    },
    Service {
        name: "named",
        packages: &["bind9", "bind9-host"],
        prepare: "install -d -o bind -g bind /run/named",
        create: &[
            "pcs resource create S ocf:heartbeat:named named_user=bind named_config=/etc/bind/named.conf named_pidfile=/run/named/named.pid op monitor interval=2s",
        ],
        health_check: "host localhost 127.0.0.1",
        break_command: "kill $(cat /run/named/named.pid)",
        ..DEFAULTS
    },
    Service {
        name: "dhcpd",
        packages: &["isc-dhcp-server"],
        prepare: "echo 'subnet 172.25.0.0 netmask 255.255.255.0 {}' > /etc/dhcp/trial.conf; mkdir -p /var/lib/dhcp/db",
        create: &[
            "pcs resource create S ocf:heartbeat:dhcpd config=/etc/dhcp/trial.conf chrooted=false user=root group=root interface=eth0 op monitor interval=2s",
        ],
        health_check: "ss -Hlun sport = :67 | grep -q 67",
        break_command: "kill $(pidof dhcpd)",
        ..DEFAULTS
    },
    Service {
        name: "SysInfo",
        create: &[
            "pcs resource create S ocf:pacemaker:SysInfo pidfile=/run/S.pid op monitor interval=1s",
        ],
        health_check: "test -e /run/S.pid && attrd_updater -Q -n free_swap",
        break_command: "rm /run/S.pid",
        ..DEFAULTS
    },
    Service {
        name: "ClusterMon",
        create: &[
            "pcs resource create S ocf:pacemaker:ClusterMon update=1000 pidfile=/run/S.pid htmlfile=/run/S.html op monitor interval=1s",
        ],
        health_check: "grep -q ser1 /run/S.html",
        break_command: "kill $(cat /run/S.pid); rm /run/S.html",
        ..DEFAULTS
    },
];
