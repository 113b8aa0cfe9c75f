# Configures DRBD, NFS and corosync on a server. $token is the cluster's token in milliseconds.
# shellcheck shell=sh
cat >/etc/systemd/system/kernel-log.service <<END
[Service]
ExecStart=/bin/sh -c "exec dmesg --follow >> /lab/kernel-log"
END
# A fenced host loses the end of its journal, which has the cause.
cat >/etc/systemd/system/journal-copy.service <<END
[Service]
ExecStart=/bin/sh -c "exec journalctl --follow --output=short-precise >> /lab/journal"
END

# DRBD notices a dead link after ping-int and ping-timeout: 2 s and 2 s.
cat >/etc/drbd.d/global_common.conf <<END
global { usage-count no; }
END
cat >/etc/drbd.d/data.res <<END
resource data {
    device /dev/drbd0;
    disk /dev/ubdb;
    meta-disk internal;
    net { protocol C; ping-int 2; ping-timeout 20; timeout 19; connect-int 2; }
    disk { fencing resource-and-stonith; c-plan-ahead 0; c-min-rate 0; resync-rate 20M; }
    handlers {
        fence-peer "/usr/lib/drbd/crm-fence-peer.sh";
        after-resync-target "/usr/lib/drbd/crm-unfence-peer.sh";
    }
    on ser1 { address 172.25.0.1:7788; }
    on ser2 { address 172.25.0.2:7788; }
}
END

# NFS 4 only, with the shortest lease and grace times that the kernel accepts.
cat >/etc/nfs.conf <<END
[nfsd]
vers3=n
lease-time=10
grace-time=10
END
for unit in rpcbind.service rpcbind.socket rpc-statd.service rpc-statd-notify.service; do
    ln -sf /dev/null /etc/systemd/system/$unit
done
# As docs/agents.md says: the agent leaves these daemons running, which makes its own stop fail.
for unit in nfsdcld fsidd; do
    mkdir -p /etc/systemd/system/$unit.service.d
    printf '[Unit]\nPartOf=nfs-server.service\n' >/etc/systemd/system/$unit.service.d/stop.conf
done
mkdir -p /srv/data

# The original pcsd is too slow for these hosts, so the cluster is formed without it.
cat >/etc/corosync/corosync.conf <<END
totem {
    version: 2
    cluster_name: files
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
    token: ${token:?}
}
nodelist {
    node {
        ring0_addr: ser1
        name: ser1
        nodeid: 1
    }
    node {
        ring0_addr: ser2
        name: ser2
        nodeid: 2
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
logging {
    to_syslog: yes
}
END
printf '%0256d' 0 >/etc/corosync/authkey
chmod 400 /etc/corosync/authkey

ln -s ../kernel-log.service ../journal-copy.service /etc/systemd/system/multi-user.target.wants/
systemctl enable corosync pacemaker
systemctl start --no-block kernel-log journal-copy corosync pacemaker
modprobe drbd
drbdadm create-md --force data
drbdadm up data
