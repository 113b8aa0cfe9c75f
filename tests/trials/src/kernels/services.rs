//! Tests services that need their own kernel or systemd.
//!
//! Each service has a virtual address. A client must be able to use the service again after a
//! monitor failure and after a power loss of its host.

use std::path::Path;
use std::time::{Duration, Instant};

use super::{COMMAND_TIMEOUT, KernelHost, authenticate, boot_all, run_ok, traced, until};
use lab::LabError;
use lab::console::{out, pause};

/// A service in the resource group `S`, which has the virtual address 172.25.0.100.
struct Service {
    name: &'static str,
    /// The command run on each cluster host after each boot.
    prepare: &'static str,
    create: &'static [&'static str],
    /// A command that succeeds on the client while the service works.
    client_check: &'static str,
    /// The command that breaks the service on its host.
    break_command: &'static str,
}

const ADDRESS: &str = "pcs resource create address ocf:heartbeat:IPaddr2 ip=172.25.0.100 --group S";

/// A script that writes the files of a keepalived pair.
const KEEPALIVED_SETUP: &str = "\
mkdir -p /root/old && cd /root/old
for priority in 100 90; do cat > $priority.conf <<END
vrrp_instance S {
    interface eth0
    virtual_router_id 60
    priority $priority
    nopreempt
    virtual_ipaddress {
        172.25.0.100/24
    }
}
END
done";

const SERVICES: [Service; 4] = [
    Service {
        name: "nfsserver, exportfs",
        // Use a tmpfs, because the hosts' root file system is an overlay, which NFS cannot export.
        prepare: "mkdir -p /srv/files && { mountpoint -q /srv/files || mount -t tmpfs files /srv/files; } && \
                  echo served > /srv/files/text",
        create: &[
            "pcs resource create server ocf:heartbeat:nfsserver nfsv4_only=true op monitor interval=10s --group S",
            "pcs resource create files ocf:heartbeat:exportfs clientspec=172.25.0.0/24 directory=/srv/files fsid=0 \
             options=rw op monitor interval=10s --group S",
            ADDRESS,
        ],
        client_check: "umount -fl /mnt 2>/dev/null; timeout 30 mount -t nfs4 -o soft,timeo=20 172.25.0.100:/ /mnt && \
               grep -q served /mnt/text",
        break_command: "exportfs -u 172.25.0.0/24:/srv/files",
    },
    Service {
        name: "iSCSITarget, iSCSILogicalUnit",
        prepare: "truncate -s 16M /srv/blocks",
        // Set long timeouts, because the agents' default of ten seconds is too short in User-Mode
        // Linux.
        create: &[
            "pcs resource create daemon systemd:tgt --group S",
            "pcs resource create target ocf:heartbeat:iSCSITarget implementation=tgt tid=1 allowed_initiators=ALL \
             iqn=iqn.2020-01.test.lab:blocks --no-default-ops op monitor interval=10s timeout=300s --group S",
            "pcs resource create blocks ocf:heartbeat:iSCSILogicalUnit implementation=tgt lun=1 path=/srv/blocks \
             target_iqn=iqn.2020-01.test.lab:blocks --no-default-ops op monitor interval=10s timeout=300s --group S",
            ADDRESS,
        ],
        client_check: "timeout 10 iscsi-readcapacity16 -s iscsi://172.25.0.100/iqn.2020-01.test.lab:blocks/1 | grep -q 16777216",
        break_command: "tgtadm --lld iscsi --mode target --op delete --force --tid 1",
    },
    Service {
        name: "systemd:haproxy",
        prepare: "printf '%s\\n' 'defaults' ' mode http' ' timeout client 5s' 'frontend web' ' bind *:80' ' monitor-uri /alive' \
                  > /etc/haproxy/haproxy.cfg",
        create: &[
            KEEPALIVED_SETUP,
            "cd /root/old && pcs import --apply ser1=100.conf ser2=90.conf",
            "pcs resource create haproxy systemd:haproxy op monitor interval=10s --group S",
        ],
        client_check: "curl -fso /dev/null --max-time 5 http://172.25.0.100/alive",
        break_command: "systemctl kill --signal=KILL haproxy",
    },
    Service {
        name: "systemd:apache2",
        prepare: "true",
        create: &[
            "pcs resource create apache systemd:apache2 op monitor interval=10s --group S",
            ADDRESS,
        ],
        client_check: "curl -fso /dev/null --max-time 5 http://172.25.0.100/",
        break_command: "systemctl kill --signal=KILL apache2",
    },
];

/// The initial cluster settings. Agent timeouts are long because system calls are ten times slower
/// in User-Mode Linux.
const DEFAULTS: [&str; 2] =
    ["pcs property set stonith-enabled=false", "pcs resource op defaults update timeout=300s"];

/// Boots two hosts and a client, and tests each service whose name contains `word`.
pub fn run_test(system: &Path, package: &Path, word: &str) -> Result<(), LabError> {
    let chosen: Vec<&Service> = SERVICES.iter().filter(|one| one.name.contains(word)).collect();
    if chosen.is_empty() {
        let names = SERVICES.map(|service| service.name).join("; ");
        return Err(LabError::Journal(format!("`{word}` is not tried; these are: {names}")));
    }
    out("booting two hosts and a client");
    let mut hosts = boot_all(3, system, &lab::enter::directory())?;
    let mut client = hosts.pop().ok_or_else(|| LabError::Journal("no client".to_owned()))?;
    for host in &mut hosts {
        traced::install(host, package)?;
    }
    authenticate(&mut hosts[0], "ser1 ser2")?;
    for line in [
        "pcs cluster setup services ser1 ser2",
        "pcs cluster enable --all",
        "pcs cluster start --all --wait",
    ]
    .iter()
    .chain(&DEFAULTS)
    {
        run_ok(&mut hosts[0], line)?;
    }
    out("| agent | back after a failed monitor | back after the loss of its host |");
    out("|---|---|---|");
    for service in &chosen {
        let (recovery, failover) = try_one(&mut hosts, &mut client, service)?;
        out(&format!(
            "| {} | {:.1} s | {:.1} s |",
            service.name,
            recovery.as_secs_f64(),
            failover.as_secs_f64()
        ));
    }
    out(&format!("{} services, 0 failed", chosen.len()));
    Ok(())
}

/// Tests one service and returns its downtimes after a failure and after the loss of its host.
fn try_one(
    hosts: &mut [KernelHost],
    client: &mut KernelHost,
    service: &Service,
) -> Result<(Duration, Duration), LabError> {
    for host in &mut *hosts {
        run_ok(host, service.prepare)?;
    }
    for line in service.create {
        run_ok(&mut hosts[0], line)?;
    }
    until(&mut hosts[0], "pcs status wait")?;
    wait_until_usable(hosts, client, service)?;

    let home = super::wait_for_active_host(hosts)?;
    let name = hosts[home].name().to_owned();
    let harmed = Instant::now();
    run_ok(&mut hosts[home], service.break_command)?;
    until(&mut hosts[home], &format!("pcs resource failcount | grep -q '{name}: 1'"))?;
    wait_until_usable(hosts, client, service)?;
    let recovery = harmed.elapsed();
    until(&mut hosts[home], "pcs status wait")?;

    let home = super::wait_for_active_host(hosts)?;
    let (next, former) = (1 - home, hosts[home].boot_id());
    let lost = Instant::now();
    hosts[home].power_off();
    wait_until_usable(&mut hosts[next..=next], client, service)?;
    let failover = lost.elapsed();
    hosts[home].switch_on()?;
    hosts[home].wait_for_boot(former.as_deref())?;
    until(&mut hosts[next], "pcs status nodes | grep -q ' Online: ser1 ser2'")?;
    run_ok(&mut hosts[next], "pcs resource delete S")?;
    until(&mut hosts[next], "pcs status wait")?;
    Ok((recovery, failover))
}

/// Waits until the client can use the service.
fn wait_until_usable(
    hosts: &mut [KernelHost],
    client: &mut KernelHost,
    service: &Service,
) -> Result<(), LabError> {
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    loop {
        let output = client.run(service.client_check, COMMAND_TIMEOUT)?;
        if output.code == 0 {
            return Ok(());
        }
        if Instant::now() > deadline {
            let status =
                run_ok(&mut hosts[0], "pcs status --full; pcs status history | tail -n 40")?;
            let reason = format!("{}\n{status}", output.stdout);
            return Err(LabError::Command { command: service.client_check.to_owned(), reason });
        }
        pause(Duration::from_millis(100));
    }
}
