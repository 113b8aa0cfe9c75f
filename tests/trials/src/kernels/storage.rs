//! Tests repeated failovers of a database on DRBD, LVM and a file system.

use std::path::Path;
use std::time::{Duration, Instant};

use super::{KernelHost, authenticate, boot_all, run_ok, traced, until, wait_for_active_host};
use lab::LabError;
use lab::console::out;
use lab::power::PowerSwitch;

/// The default number of failovers.
pub const FAILOVERS: u32 = 20;

/// A script that sets up DRBD and LVM on a host. LVM scans only the DRBD device.
const PREPARE: &str = r#"
set -e
apt-get install -y lvm2 psmisc
cat > /etc/drbd.d/global_common.conf <<END
global { usage-count no; }
common {
    net { protocol C; }
    disk { fencing resource-and-stonith; }
    handlers {
        fence-peer "/usr/lib/drbd/crm-fence-peer.sh";
        after-resync-target "/usr/lib/drbd/crm-unfence-peer.sh";
    }
}
END
cat > /etc/drbd.d/data.res <<END
resource data {
    device /dev/drbd0;
    disk /dev/ubdb;
    meta-disk internal;
    on ser1 { address 172.25.0.1:7788; }
    on ser2 { address 172.25.0.2:7788; }
}
END
mkdir -p /srv/data
cat > /etc/lvm/lvmlocal.conf <<END
global { system_id_source = "uname" }
devices { global_filter = [ "r|/dev/ubd.*|" ] obtain_device_list_from_udev = 0 }
activation { udev_sync = 0 udev_rules = 0 }
END
modprobe drbd
drbdadm create-md --force data
drbdadm up data"#;

/// A script that creates the volume group, file system and database on the DRBD device.
const FILL: &str = r#"
set -e
until grep -q cs:Connected /proc/drbd; do sleep 0.1; done
drbdadm new-current-uuid --clear-bitmap data
drbdadm primary data
vgcreate --systemid ser1 vol /dev/drbd0
lvcreate --yes --wipesignatures n --name files --size 180M vol
mkfs.ext4 -q /dev/vol/files
mount /dev/vol/files /srv/data
install -d -o postgres -m 700 /srv/data/db
runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb --no-sync -D /srv/data/db >/dev/null
cat >> /srv/data/db/postgresql.conf <<END
listen_addresses = '*'
shared_buffers = 16MB
min_wal_size = 32MB
max_wal_size = 32MB
END
echo 'host all all 172.25.0.0/24 trust' >> /srv/data/db/pg_hba.conf
umount /srv/data
vgchange -an vol
drbdadm secondary data"#;

/// The command that takes DRBD down, so that the cluster can manage it.
const LEAVE: &str = "drbdadm down data";

/// The commands that configure the cluster. Agent timeouts are long because system calls are ten
/// times slower in User-Mode Linux.
const CREATE: [&str; 12] = [
    "pcs resource op defaults update timeout=300s",
    // Use different fencing delays, because a busy machine can make the nodes lose each other.
    "pcs stonith create power fence_lab 'pcmk_delay_base=ser1:0s;ser2:5s'",
    "pcs cluster cib /root/storage.xml",
    "pcs -f /root/storage.xml resource create data ocf:linbit:drbd drbd_resource=data \
     op monitor interval=10s role=Promoted timeout=300s monitor interval=11s role=Unpromoted timeout=300s promotable notify=true",
    "pcs -f /root/storage.xml resource create volumes ocf:heartbeat:LVM-activate vgname=vol \
     vg_access_mode=system_id --group storage",
    "pcs -f /root/storage.xml resource create files ocf:heartbeat:Filesystem device=/dev/vol/files \
     directory=/srv/data fstype=ext4 --group storage",
    "pcs -f /root/storage.xml resource create address ocf:heartbeat:IPaddr2 ip=172.25.0.100 --group storage",
    "pcs -f /root/storage.xml resource create db ocf:heartbeat:pgsql pgdata=/srv/data/db \
     pgctl=/usr/lib/postgresql/15/bin/pg_ctl psql=/usr/bin/psql op monitor interval=10s timeout=300s --group storage",
    "pcs -f /root/storage.xml constraint colocation add storage with Promoted data-clone",
    "pcs -f /root/storage.xml constraint order promote data-clone then start storage",
    "pcs cluster cib-push /root/storage.xml",
    "pcs status wait",
];

/// A command that succeeds if the volumes, the file system, the address and the database are
/// running.
const ALL_RUN: &str = "[ $(pcs status resources | grep -c Started) = 4 ]";

/// A command that succeeds if the DRBD disks of both hosts are up to date.
const REPLICATES: &str = "grep -q 'cs:Connected.*ds:UpToDate/UpToDate' /proc/drbd";

/// A command that succeeds if DRBD's fence handler keeps no host from being promoted.
const MAY_PROMOTE: &str = "! cibadmin --query --scope constraints | grep -q drbd-fence-by-handler";

/// A script that continuously inserts rows and records each acknowledged one.
const WRITE: &str = r#"
cat > /root/write.sh <<'END'
export PGCONNECT_TIMEOUT=2
row=0
while [ ! -e /root/enough ]; do
    row=$((row + 1))
    timeout 5 psql -qh 172.25.0.100 -U postgres -c "insert into kept values ($row)" >/dev/null 2>&1 &&
        echo $row >> /root/acknowledged
done
touch /root/ended
END
psql -qh 172.25.0.100 -U postgres -c 'create table kept (row int)' &&
setsid sh /root/write.sh >/dev/null 2>&1 </dev/null &
until [ -s /root/acknowledged ]; do sleep 0.1; done"#;

/// A script that prints the number of acknowledged rows and the number of those that are missing.
const COMPARE: &str = r#"
touch /root/enough
until [ -e /root/ended ]; do sleep 0.1; done
psql -qAth 172.25.0.100 -U postgres -c 'select row from kept' | sort > /root/found
sort /root/acknowledged > /root/wanted
wc -l < /root/wanted
comm -23 /root/wanted /root/found | wc -l"#;

/// Boots two hosts and a client, and powers off the active host `failovers` times.
pub fn run_test(system: &Path, package: &Path, failovers: u32) -> Result<(), LabError> {
    let lab = lab::enter::directory();
    let _switch = PowerSwitch::install(&lab, |_| ())?;
    out("booting two hosts and a client");
    let mut hosts = boot_all(3, system, &lab)?;
    let mut client = hosts.pop().ok_or_else(|| LabError::Journal("no client".to_owned()))?;
    for host in &mut hosts {
        traced::install(host, package)?;
        run_ok(host, PREPARE)?;
    }
    out("making the replicated disk");
    run_ok(&mut hosts[0], FILL)?;
    for host in &mut hosts {
        run_ok(host, LEAVE)?;
    }
    authenticate(&mut hosts[0], "ser1 ser2")?;
    for line in [
        "pcs cluster setup storage ser1 ser2",
        "pcs cluster enable --all",
        "pcs cluster start --all --wait",
    ]
    .iter()
    .chain(&CREATE)
    {
        run_ok(&mut hosts[0], line)?;
    }
    until(&mut hosts[0], ALL_RUN)?;
    recover_from_failures(&mut hosts)?;
    run_ok(&mut client, WRITE)?;
    out("a client writes to the database; its host loses the power again and again");
    let mut longest = Duration::ZERO;
    for number in 1..=failovers {
        let outage = fail_over(&mut hosts, &mut client)?;
        out(&format!("  {number}: the next row was written after {:.1} s", outage.as_secs_f64()));
        longest = longest.max(outage);
    }
    let compared = run_ok(&mut client, COMPARE)?;
    let mut numbers = compared.split_whitespace();
    let (rows, lost) = (numbers.next().unwrap_or("?"), numbers.next().unwrap_or("?"));
    let line = format!(
        "{failovers} failovers, {rows} rows acknowledged, {lost} lost; the longest outage took {:.1} s",
        longest.as_secs_f64()
    );
    out(&line);
    if lost == "0" { Ok(()) } else { Err(LabError::Journal(line)) }
}

/// Manually takes down the DRBD secondary and deactivates the volumes, and checks that the cluster
/// recovers both.
fn recover_from_failures(hosts: &mut [KernelHost]) -> Result<(), LabError> {
    let has_failed = |id: &str| format!("pcs resource failcount show {id} | grep -q ^Failcounts");
    let home = wait_for_active_host(hosts)?;
    run_ok(&mut hosts[1 - home], "drbdadm down data")?;
    let home = &mut hosts[home];
    until(home, &has_failed("data"))?;
    until(home, REPLICATES)?;
    out("  DRBD was taken down on one host, and replicates again");
    // Stop the file system first, because a volume cannot be deactivated while it is mounted.
    run_ok(home, "pcs resource disable files --wait=600")?;
    run_ok(home, "vgchange -an vol")?;
    until(home, &has_failed("volumes"))?;
    until(home, "lvs --noheadings -o lv_active vol | grep -q active")?;
    out("  the volumes were deactivated, and are active again");
    for line in ["pcs resource enable files", "pcs resource cleanup", "pcs status wait"] {
        run_ok(home, line)?;
    }
    until(home, ALL_RUN)
}

/// Powers off the database's host and returns the time during which no row was written.
fn fail_over(hosts: &mut [KernelHost], client: &mut KernelHost) -> Result<Duration, LabError> {
    let home = wait_for_active_host(hosts)?;
    let (next, former) = (1 - home, hosts[home].boot_id());
    until(&mut hosts[next], MAY_PROMOTE)?;
    let began = Instant::now();
    hosts[home].power_off();
    until(&mut hosts[next], "ip address show eth0 | grep -q 172.25.0.100")?;
    run_ok(
        client,
        "rows=$(wc -l < /root/acknowledged); until [ $(wc -l < /root/acknowledged) -gt $rows ]; do sleep 0.05; done",
    )?;
    let outage = began.elapsed();
    hosts[home].switch_on()?;
    hosts[home].wait_for_boot(former.as_deref())?;
    until(&mut hosts[next], REPLICATES)?;
    until(&mut hosts[next], "pcs status nodes | grep -q ' Online: ser1 ser2'")?;
    until(&mut hosts[next], ALL_RUN)?;
    Ok(outage)
}
