//! Three hosts with two shared disks, a power switch and a cluster.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use crate::kernels::{
    COMMAND_TIMEOUT, Hardware, KernelHost, boot_all_with, failure, format_disk, run_on,
    select_kernel, write_init,
};
use lab::cluster::PASSWORD;
use lab::console::{note, out, pause};
use lab::power::PowerSwitch;
use lab::{LabError, Partition, io_error};

/// The numbers of all hosts.
pub(super) const ALL: [usize; 3] = [0, 1, 2];

/// The command that runs `workload.py` on a host.
pub(super) const WORKLOAD: &str = "python3 -IS /lab/workload.py";

/// The delay of a slow fencing.
const FENCING_DELAY: Duration = Duration::from_secs(3);

/// The size of each shared disk.
const DISK_BYTES: u64 = 512 << 20;

/// A script that restores the parts of Debian's boot that the system omits for speed: udev, static
/// devices and init scripts. udev skips the hundreds of terminals that these hosts have. The script
/// also starts a unit that copies the kernel log out of the host.
const PREPARE: &str = r#"
set -e
cd /etc/systemd/system
rm systemd-udev* systemd-tmpfiles-setup-dev.service modprobe@.service ../system-generators/systemd-sysv-generator
mkdir systemd-udev-trigger.service.d
printf '%s\n' '[Service]' ExecStart= 'ExecStart=udevadm trigger --action=add --subsystem-match=block' > systemd-udev-trigger.service.d/lab.conf
printf '%s\n' '[Service]' 'ExecStart=/bin/sh -c "exec dmesg --follow >> /lab/kernel-log"' > kernel-log.service
ln -s ../kernel-log.service multi-user.target.wants/
systemctl daemon-reload
systemctl start systemd-tmpfiles-setup-dev systemd-udevd systemd-udev-trigger kernel-log"#;

/// A script that configures corosync as `pcs cluster setup` does. The original pcsd is too slow for
/// these hosts.
const CONFIGURE_COROSYNC: &str = "
set -e
cat > /etc/corosync/corosync.conf <<END
totem {
    version: 2
    cluster_name: alpha
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
    token: @TOKEN@
}
nodelist {
$(for n in 1 2 3; do printf 'node {\\nring0_addr: ser%s\\nname: ser%s\\nnodeid: %s\\n}\\n' $n $n $n; done)
}
quorum {
    provider: corosync_votequorum
}
logging {
    to_syslog: yes
}
END
printf '%0256d' 0 > /etc/corosync/authkey
chmod 400 /etc/corosync/authkey
ln -s /lib/systemd/system/corosync.service /lib/systemd/system/pacemaker.service /etc/systemd/system/multi-user.target.wants/
systemctl start corosync pacemaker";

/// The cluster software on the hosts.
#[derive(Clone, Copy, Debug)]
pub(super) enum Stack<'a> {
    /// Systole, from this package.
    Systole(&'a Path),
    /// Debian's Pacemaker, corosync and `dlm_controld`.
    Original,
}

impl Stack<'_> {
    /// Returns the root file system for this stack in the directory that `kernels make` has filled.
    fn root(self, system: &Path) -> PathBuf {
        match self {
            Self::Systole(_) => system.to_owned(),
            Self::Original => system.join("original"),
        }
    }
}

/// The properties of a testbed that a scenario and its options choose.
#[derive(Debug)]
pub(super) struct Settings {
    pub(super) token_ms: u32,
    pub(super) has_new_kernel: bool,
    /// The script that each host runs after the installation of the cluster software.
    pub(super) preparation: String,
}

/// The hosts `ser1` to `ser3`, which share `/dev/ubdc` and `/dev/ubdd`.
#[derive(Debug)]
pub(super) struct Testbed {
    pub(super) hosts: Vec<KernelHost>,
    pub(super) is_original: bool,
    system: PathBuf,
    settings: Settings,
    switch: PowerSwitch,
    /// The name of each host that the power switch has fenced.
    fencings: Receiver<String>,
    /// The hosts that have been fenced in their last boot.
    fenced: BTreeSet<String>,
    /// The hosts whose fencing the test has expected or tolerates.
    expected: BTreeSet<String>,
    began: Instant,
}

impl Testbed {
    /// Boots the hosts and installs the cluster software.
    pub(super) fn boot(
        system: &Path,
        stack: Stack<'_>,
        settings: Settings,
    ) -> Result<Self, LabError> {
        let (lab, began) = (lab::enter::directory(), Instant::now());
        if !system.join("var/local/packages").is_dir() {
            return Err(failure(format!(
                "{} lacks the packages for shared storage; remove it and run 'kernels make' again",
                system.display()
            )));
        }
        let kernel = select_kernel(system, settings.has_new_kernel)?;
        let (sender, fencings) = mpsc::channel();
        let switch = PowerSwitch::install(&lab, move |host| {
            let _testbed_is_gone = sender.send(host.to_owned());
        })?;
        clear_shared_disks()?;
        out(&format!("booting three hosts in {}", lab.display()));
        let hardware =
            Hardware { kernel, memory_megabytes: 700, shared_disks: shared_disks().into() };
        let mut testbed = Self {
            hosts: boot_all_with(3, &stack.root(system), &lab, &hardware)?,
            is_original: false,
            system: system.to_owned(),
            settings,
            switch,
            fencings,
            fenced: BTreeSet::new(),
            expected: BTreeSet::new(),
            began,
        };
        testbed.install(stack)?;
        Ok(testbed)
    }

    /// Empties all disks, boots the hosts again and installs other cluster software.
    pub(super) fn reinstall(&mut self, stack: Stack<'_>) -> Result<(), LabError> {
        self.say("booting the hosts with empty disks");
        let root = stack.root(&self.system);
        write_init(&root)?;
        for host in &mut self.hosts {
            host.power_off();
        }
        clear_shared_disks()?;
        for host in ALL {
            format_disk(&self.hosts[host].directory)?;
            self.hosts[host].system.clone_from(&root);
            self.switch_on(host)?;
        }
        self.install(stack)
    }

    fn install(&mut self, stack: Stack<'_>) -> Result<(), LabError> {
        self.is_original = matches!(stack, Stack::Original);
        for host in &self.hosts {
            let written = fs::write(host.shared().join("workload.py"), include_str!("workload.py"));
            written.map_err(io_error("give the workload to a host"))?;
        }
        let release = self.run(0, "uname -r")?;
        self.say(&format!("installing the packages on Linux {}", release.trim()));
        self.run_on_all(PREPARE)?;
        if let Stack::Systole(package) = stack {
            for host in &self.hosts {
                let copied = fs::copy(package, host.shared().join("systole.deb"));
                copied.map_err(io_error("give the package to a host"))?;
            }
            self.run_on_all(&format!(
                "apt-get install -y /lab/systole.deb && \
                 printf '{PASSWORD}\\n{PASSWORD}\\n' | passwd hacluster"
            ))?;
        }
        let preparation = self.settings.preparation.clone();
        self.run_on_all(&preparation)?;
        self.run_on_all("sync")
    }

    /// Starts the cluster `alpha` with fencing, and enables it at boot.
    pub(super) fn form_cluster(&mut self) -> Result<(), LabError> {
        let token = self.settings.token_ms;
        self.say(&format!("forming a cluster with a token of {token} ms"));
        if self.is_original {
            self.run_on_all(&CONFIGURE_COROSYNC.replace("@TOKEN@", &token.to_string()))?;
            self.until(0, "sleep 3 && crmadmin --dc_lookup --quiet --timeout 5s | grep -q ser")?;
        } else {
            self.until(0, &format!("pcs host auth ser1 ser2 ser3 -u hacluster -p {PASSWORD}"))?;
            let setup = format!("pcs cluster setup alpha ser1 ser2 ser3 totem token={token}");
            self.run(0, &format!("{setup} --enable --start --wait"))?;
        }
        self.run(0, "pcs stonith create power fence_lab")?;
        self.run_on_all("sync")
    }

    /// Stops the cluster on all hosts, and checks that no lockspace is left and no host is fenced.
    pub(super) fn stop_cluster(&mut self) -> Result<(), LabError> {
        if self.is_original {
            self.configure(&["resource disable locking-clone"])?;
        } else {
            self.run(0, "pcs cluster stop --all")?;
        }
        for host in ALL {
            self.expect(host, "ls /sys/kernel/dlm", "")?;
        }
        self.check_no_fencing()
    }

    /// Applies commands of `pcs` as one change, and waits until the cluster has carried it out.
    pub(super) fn configure(&mut self, commands: &[&str]) -> Result<(), LabError> {
        let edits: Vec<_> =
            commands.iter().map(|line| format!("pcs -f /run/new.xml {line}")).collect();
        let edits = edits.join("\n");
        let push = "pcs cluster cib-push /run/new.xml --config";
        self.run(0, &format!("set -e\npcs cluster cib /run/new.xml\n{edits}\n{push}"))?;
        self.settle()?;
        self.run_on_all("sync")
    }

    /// Waits until the cluster is idle, and checks that no action has failed.
    pub(super) fn settle(&mut self) -> Result<(), LabError> {
        let status = self.run(0, "crm_resource --wait && crm_mon -1 --inactive")?;
        if status.contains("Failed Resource Actions") {
            return Err(failure(status));
        }
        self.check_no_fencing()
    }

    /// Returns the DC or the host after it, and announces the `event` that it will suffer.
    pub(super) fn choose(&mut self, is_dc: bool, event: &str) -> Result<usize, LabError> {
        let line = "until crm_mon -1 | grep -o 'Current DC: ser.'; do sleep 0.5; done";
        let found = self.run(0, line)?;
        let dc = self.hosts.iter().position(|host| found.trim().ends_with(host.name()));
        let dc = dc.ok_or_else(|| failure(found))?;
        let (host, role) = if is_dc { (dc, ", the DC,") } else { (others(dc)[0], "") };
        self.say(&format!("{}{role} {event}", self.name(host)));
        Ok(host)
    }

    pub(super) fn name(&self, host: usize) -> String {
        self.hosts[host].name().to_owned()
    }

    pub(super) fn token(&self) -> Duration {
        Duration::from_millis(self.settings.token_ms.into())
    }

    /// Returns the hosts that have power.
    pub(super) fn running(&mut self) -> Vec<usize> {
        ALL.into_iter().filter(|&host| !self.hosts[host].is_off()).collect()
    }

    /// Returns the kernel log of all boots of a host.
    pub(super) fn kernel_log(&self, host: usize) -> String {
        let log = fs::read(self.hosts[host].shared().join("kernel-log")).unwrap_or_default();
        String::from_utf8_lossy(&log).into_owned()
    }

    /// Copies the journals out of the hosts that still answer, and prints the cluster's status and
    /// the end of each log.
    pub(super) fn save_logs(&mut self) {
        let line = "journalctl --no-pager -o short-precise > /lab/journal; tail -n 40 /lab/journal; \
                    timeout 20 crm_mon -1 --inactive; timeout 20 dlm_tool ls";
        for host in self.running() {
            let output = self.hosts[host].run(line, Duration::from_secs(60));
            let text = output.map_or_else(|error| error.to_string(), |output| output.stdout);
            let host = &self.hosts[host];
            note(&format!("--- {}, with logs in {}\n{text}", host.name(), host.shared().display()));
        }
        for host in ALL {
            let log = self.kernel_log(host);
            let lines: Vec<&str> = log.lines().collect();
            let end = lines[lines.len().saturating_sub(15)..].join("\n");
            note(&format!("--- the kernel of {}\n{end}", self.name(host)));
        }
    }

    /// Prints a line with the seconds since the start of the test.
    pub(super) fn say(&self, text: &str) {
        out(&format!("{:>4} s  {text}", self.began.elapsed().as_secs()));
    }

    /// Runs a command that must succeed, and returns its output.
    pub(super) fn run(&mut self, host: usize, line: &str) -> Result<String, LabError> {
        Ok(self.run_on(&[host], line)?.concat())
    }

    /// Runs a command that must succeed on all hosts at once.
    pub(super) fn run_on_all(&mut self, line: &str) -> Result<(), LabError> {
        self.run_on(&ALL, line).map(drop)
    }

    /// Runs a command that must succeed on several hosts at once, and returns their outputs.
    pub(super) fn run_on(&mut self, hosts: &[usize], line: &str) -> Result<Vec<String>, LabError> {
        run_on(&mut self.hosts, hosts, line)
    }

    /// Repeats a command until it succeeds.
    pub(super) fn until(&mut self, host: usize, line: &str) -> Result<(), LabError> {
        self.run(host, &format!("until {line}; do sleep 0.5; done")).map(drop)
    }

    /// Runs a command that must succeed and print exactly `expected`.
    pub(super) fn expect(
        &mut self,
        host: usize,
        line: &str,
        expected: &str,
    ) -> Result<(), LabError> {
        let output = self.run(host, line)?;
        if output == expected {
            return Ok(());
        }
        let reason = format!("{} printed {output:?} instead of {expected:?}", self.name(host));
        Err(LabError::Command { command: line.to_owned(), reason })
    }

    /// Sleeps for one step of a wait for `awaited`, and fails if that wait has timed out.
    pub(super) fn keep_waiting(&self, began: Instant, awaited: &str) -> Result<(), LabError> {
        if began.elapsed() > COMMAND_TIMEOUT {
            return Err(failure(format!(
                "waited {} s in vain for {awaited}",
                COMMAND_TIMEOUT.as_secs()
            )));
        }
        pause(Duration::from_millis(10));
        Ok(())
    }

    /// Powers on a host that is off. Commands for the host wait until it is up.
    pub(super) fn switch_on(&mut self, host: usize) -> Result<(), LabError> {
        self.fenced.extend(self.fencings.try_iter());
        let host = &mut self.hosts[host];
        self.fenced.remove(host.name());
        self.expected.remove(host.name());
        // Collect the kernel's process, in case the power switch has killed it.
        host.power_off();
        host.switch_on()
    }

    /// Types `reboot` on a host, and waits until it has shut down without a fencing. Commands for
    /// the host wait until it is up again.
    pub(super) fn reboot(&mut self, host: usize) -> Result<(), LabError> {
        self.hosts[host].start("reboot")?;
        let (began, awaited) = (Instant::now(), format!("the shutdown of {}", self.name(host)));
        while !self.hosts[host].output().contains("reboot: Restarting system") {
            self.check_no_fencing()?;
            self.keep_waiting(began, &awaited)?;
        }
        self.check_no_fencing()?;
        // A kernel that restarts itself cannot open its network device again.
        self.switch_on(host)
    }

    /// Begins or ends a time in which a host may be fenced, but need not be.
    pub(super) fn tolerate_fencing(&mut self, host: usize, is_tolerated: bool) {
        let name = self.name(host);
        if is_tolerated {
            self.expected.insert(name);
        } else {
            self.expected.remove(&name);
        }
    }

    /// Returns `true` if a host has been fenced in its last boot, and accepts that fencing.
    pub(super) fn take_fencing(&mut self, host: usize) -> bool {
        self.fenced.extend(self.fencings.try_iter());
        let name = self.name(host);
        let is_fenced = self.fenced.contains(&name);
        self.expected.extend(is_fenced.then_some(name));
        is_fenced
    }

    /// Checks that [`Self::take_fencing`] has accepted every fencing.
    pub(super) fn check_no_fencing(&mut self) -> Result<(), LabError> {
        self.fenced.extend(self.fencings.try_iter());
        let unexpected = self.fenced.difference(&self.expected).next();
        unexpected.map_or(Ok(()), |host| Err(failure(format!("{host} was fenced without need"))))
    }

    /// Makes the power switch slow, or quick again.
    pub(super) fn delay_fencing(&self, is_slow: bool) -> Result<(), LabError> {
        let delay = if is_slow { FENCING_DELAY } else { Duration::ZERO };
        self.switch.act_late(delay).map_err(io_error("delay the power switch"))
    }

    /// Drops all packets between one host and the others.
    pub(super) fn isolate(&self, host: usize) -> Result<Partition, LabError> {
        let others = others(host).map(|other| self.hosts[other].address());
        Partition::begin("split", &[self.hosts[host].address()], &others)
    }
}

/// Returns the numbers of the other two hosts.
pub(super) fn others(host: usize) -> [usize; 2] {
    [(host + 1) % 3, (host + 2) % 3]
}

/// Returns the files behind `/dev/ubdc` and `/dev/ubdd`.
pub(super) fn shared_disks() -> [PathBuf; 2] {
    ["shared-disk-1", "shared-disk-2"].map(|name| lab::enter::directory().join(name))
}

fn clear_shared_disks() -> Result<(), LabError> {
    for disk in shared_disks() {
        let made = fs::File::create(disk).and_then(|file| file.set_len(DISK_BYTES));
        made.map_err(io_error("make a shared disk"))?;
    }
    Ok(())
}
