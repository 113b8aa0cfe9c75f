//! Test hosts with their own kernels, for features that namespaces cannot provide: watchdog resets,
//! kernel modules and real power loss.
//!
//! Each kernel is a User-Mode Linux process, so no virtualization is needed. The hosts share a root
//! file system that [`make_system`] downloads once. Each host writes to its own disks, which
//! survive a power loss. A host boots in about 15 s. Run the tests with `cargo run --bin kernels`.

pub mod balancer;
pub mod imported_servers;
pub mod keepalived;
pub mod move_over;
pub mod package;
pub mod power;
pub mod quorum_device;
pub mod remote_upgrade;
pub mod rolling_restart;
pub mod services;
pub mod shared;
pub mod sites;
pub mod storage;
mod traced;
pub mod watchdog;

use std::fs;
use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use nix::sched::{CpuSet, sched_getaffinity};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

use lab::cluster::{CommandOutput, PASSWORD};
use lab::console::pause;
use lab::enter::find_program;
use lab::hosts::{HostPlan, ip, run};
use lab::{LabError, io_error};

/// The kernel binary from Debian's `user-mode-linux` package.
const KERNEL: &str = "linux.uml";

/// The kernel that [`fetch_new_kernel`] puts into the directory of the system.
const NEW_KERNEL: &str = "new-kernel/linux.uml";

/// The marker file that [`make_system`] creates when it has finished.
const COMPLETE_MARKER: &str = "made-for-the-lab";

/// The boot timeout. Booting systemd takes 15 s on an idle machine and minutes on a busy one.
const BOOT_TIME_MAX: Duration = Duration::from_secs(900);

/// The timeout for a command. It is long because User-Mode Linux is slow and the machine may be
/// busy.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(600);

/// The interval at which waits poll for completion.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The size of a host's main disk, which is a sparse file.
const DISK_SIZE: &str = "4G";

/// The size in bytes of a host's second, initially empty disk, `/dev/ubdb`.
const DATA_DISK_BYTES: u64 = 256 << 20;

/// Returns a missing prerequisite and how to install it, or `None` if the tests can run.
pub fn missing(system: &Path) -> Option<String> {
    if !lab::enter::is_root() {
        return Some("hosts with kernels of their own need root".to_owned());
    }
    let programs =
        [(KERNEL, "user-mode-linux"), ("mkfs.ext4", "e2fsprogs"), ("taskset", "util-linux")];
    for (program, package) in programs {
        if find_program(program).is_none() {
            return Some(format!(
                "`{program}` is not installed; on Debian: apt-get install {package}"
            ));
        }
    }
    if !Path::new("/dev/net/tun").exists() {
        return Some("this machine has no /dev/net/tun; load the module tun".to_owned());
    }
    (!system.join(COMPLETE_MARKER).exists()).then(|| {
        format!(
            "{0} has no system for the hosts; 'cargo run --bin kernels -- make {0}' downloads \
             one (1.5 GB, some minutes)",
            system.display()
        )
    })
}

/// Downloads a minimal system of a suite of Debian, which all hosts share.
///
/// # Errors
/// Returns an error if `debootstrap` is missing or the download fails.
pub fn make_system(system: &Path, suite: &str) -> Result<(), String> {
    if find_program("debootstrap").is_none() {
        return Err("`debootstrap` is not installed; on Debian: apt-get install debootstrap".into());
    }
    let script = include_str!("make-system.sh");
    let made =
        Command::new("sh").args(["-c", script, "make-system.sh"]).arg(system).arg(suite).status();
    match made {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("no system was made in {}: {status}", system.display())),
        Err(error) => Err(format!("cannot run sh: {error}")),
    }
}

/// Adds the kernel of a newer suite of Debian, with its modules, to a system.
///
/// # Errors
/// Returns an error if `patchelf` is missing or the download fails.
pub fn fetch_new_kernel(system: &Path, suite: &str) -> Result<(), String> {
    if find_program("patchelf").is_none() {
        return Err("`patchelf` is not installed; on Debian: apt-get install patchelf".into());
    }
    let script = include_str!("new-kernel.sh");
    match Command::new("sh").args(["-c", script, "new-kernel.sh"]).arg(system).arg(suite).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("no kernel was added to {}: {status}", system.display())),
        Err(error) => Err(format!("cannot run sh: {error}")),
    }
}

/// Returns the kernel that is installed on this machine.
fn installed_kernel() -> PathBuf {
    find_program(KERNEL).unwrap_or_else(|| KERNEL.into())
}

/// Returns the kernel of [`fetch_new_kernel`] if `is_new`, or else the installed one.
fn select_kernel(system: &Path, is_new: bool) -> Result<PathBuf, LabError> {
    let kernel = if is_new { system.join(NEW_KERNEL) } else { installed_kernel() };
    if is_new && !kernel.exists() {
        return Err(failure(format!("run 'kernels new-kernel {}' first", system.display())));
    }
    Ok(kernel)
}

/// A User-Mode Linux host. It shares a directory with this machine, mounted at `/lab`.
#[derive(Debug)]
pub struct KernelHost {
    name: String,
    address: Ipv4Addr,
    system: PathBuf,
    directory: PathBuf,
    hardware: Hardware,
    kernel: Option<Child>,
    commands: u32,
}

/// The kernel and the memory of a host, and the disks that it shares with the other hosts.
#[derive(Clone, Debug)]
struct Hardware {
    kernel: PathBuf,
    memory_megabytes: u32,
    /// The files behind `/dev/ubdc`, `/dev/ubdd` and so on.
    shared_disks: Vec<PathBuf>,
}

/// A command that has been started on a host.
#[derive(Debug)]
struct Job {
    line: String,
    number: u32,
    began: Instant,
}

/// Boots the hosts `ser1`, `ser2`, … on one bridge and waits until all are up.
///
/// Must be called inside the test namespaces (see [`lab::enter`]). The hosts' disks are stored in
/// `directory`.
///
/// # Errors
/// Returns an error if the setup fails or a host does not boot.
pub fn boot_all(count: u8, system: &Path, directory: &Path) -> Result<Vec<KernelHost>, LabError> {
    let hardware =
        Hardware { kernel: installed_kernel(), memory_megabytes: 400, shared_disks: Vec::new() };
    boot_all_with(count, system, directory, &hardware)
}

fn boot_all_with(
    count: u8,
    system: &Path,
    directory: &Path,
    hardware: &Hardware,
) -> Result<Vec<KernelHost>, LabError> {
    write_init(system)?;
    ip("link set lo up")?;
    ip("link add br0 address 02:00:00:00:00:01 type bridge forward_delay 0")?;
    ip("address add 172.25.0.254/24 dev br0")?;
    ip("link set br0 up")?;
    let plans: Vec<(String, Ipv4Addr)> = HostPlan::numbered(count, 1)
        .into_iter()
        .filter_map(|plan| Some((plan.name, *plan.addresses.first()?)))
        .collect();
    let names: String = plans.iter().map(|(name, address)| format!("{address} {name}\n")).collect();
    let mut hosts = Vec::new();
    for (name, address) in plans {
        let directory = directory.join(&name);
        let shared = directory.join("shared");
        fs::create_dir_all(&shared).map_err(io_error(format!("make {}", shared.display())))?;
        let write = |file: &str, text: &str| {
            fs::write(shared.join(file), text).map_err(io_error(format!("write {file} for {name}")))
        };
        write("hosts", &format!("127.0.0.1 localhost\n{names}"))?;
        write("serve.sh", include_str!("serve.sh"))?;
        format_disk(&directory)?;
        let data =
            fs::File::create(directory.join("data")).and_then(|file| file.set_len(DATA_DISK_BYTES));
        data.map_err(io_error("make a second disk"))?;
        let (system, hardware) = (system.to_owned(), hardware.clone());
        ip(&format!("tuntap add tap-{name} mode tap"))?;
        ip(&format!("link set tap-{name} master br0 up"))?;
        let mut host =
            KernelHost { name, address, system, directory, hardware, kernel: None, commands: 0 };
        host.switch_on()?;
        hosts.push(host);
    }
    for host in &hosts {
        host.wait_for_boot(None)?;
    }
    Ok(hosts)
}

/// Writes the hosts' init program into their root file system, where the kernel looks for it.
fn write_init(system: &Path) -> Result<(), LabError> {
    let first = system.join("first");
    let written = fs::write(&first, include_str!("first.sh"));
    let made = written.and_then(|()| fs::set_permissions(&first, PermissionsExt::from_mode(0o755)));
    made.map_err(io_error(format!("write {}", first.display())))
}

/// Makes an empty main disk in the directory of a host.
fn format_disk(directory: &Path) -> Result<(), LabError> {
    let disk = directory.join("disk").display().to_string();
    run("mkfs.ext4", &["-q", "-F", disk.as_str(), DISK_SIZE]).map(drop)
}

impl KernelHost {
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// Returns the directory that this host sees as `/lab`.
    pub fn shared(&self) -> PathBuf {
        self.directory.join("shared")
    }

    /// Returns the path of the file with the host's console output.
    pub fn console(&self) -> PathBuf {
        self.directory.join("console")
    }

    /// Returns the host's console output since it was powered on.
    pub fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(self.console()).unwrap_or_default()).into_owned()
    }

    /// Powers on the host. Use [`KernelHost::wait_for_boot`] to wait until it is up.
    ///
    /// # Errors
    /// Returns an error if the kernel cannot be started.
    pub fn switch_on(&mut self) -> Result<(), LabError> {
        if self.kernel.is_some() {
            return Ok(());
        }
        let (shared, cable) = (self.shared(), format!("tap-{}", self.name));
        // Bring the host's network link up, because a fencing takes it down.
        ip(&format!("link set {cable} up"))?;
        let console = fs::File::create(self.console());
        let console = console.map_err(io_error("open the console's file"))?;
        // Discard commands left over from the previous boot.
        for file in fs::read_dir(&shared).into_iter().flatten().flatten() {
            if file.file_name().to_string_lossy().starts_with("do-") {
                let _gone_already = fs::remove_file(file.path());
            }
        }
        // The flag `c` keeps the kernel from locking the file.
        let shared_disks = self.hardware.shared_disks.iter().zip(2..);
        let child = Command::new("taskset")
            .args(["--cpu-list", &self.processor()?.to_string()])
            .arg(&self.hardware.kernel)
            .arg(format!("umid={}", self.name))
            .arg(format!("uml_dir={}", self.directory.display()))
            .arg(format!("mem={}M", self.hardware.memory_megabytes))
            .args(["rootfstype=hostfs", "ro", "init=/first"])
            .arg(format!("rootflags={}", self.system.display()))
            .arg(format!("ubd0={}", self.directory.join("disk").display()))
            .arg(format!("ubd1={}", self.directory.join("data").display()))
            .args(shared_disks.map(|(file, number)| format!("ubd{number}c={}", file.display())))
            .arg(format!("vec0:transport=tap,ifname=tap-{},depth=64", self.name))
            .args(["quiet", "systemd.show_status=0", "con=null", "con0=fd:0,fd:1"])
            .arg(format!("host={}", self.name))
            .arg(format!("address={}/24", self.address))
            .arg(format!("shared={}", shared.display()))
            .arg(format!("power={}", lab::power::directory(self.lab()).display()))
            .stdin(Stdio::null())
            .stdout(console)
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()
            .map_err(io_error(format!("start {KERNEL}")))?;
        // Register the host with the simulated fence device. A negative PID makes it kill the
        // kernel's whole process group.
        let group = i32::try_from(child.id()).map_or(0, |id| -id);
        self.kernel = Some(child);
        let known = lab::power::connect(self.lab(), &self.name, group, &[cable]);
        known.map_err(io_error("tell the power switch"))
    }

    /// Returns the processor for this host. Its kernel and its processes take turns at each system
    /// call, which is several times slower across two processors of a virtual machine.
    fn processor(&self) -> Result<usize, LabError> {
        let allowed = sched_getaffinity(Pid::this());
        let allowed = allowed.map_err(|errno| io_error("list the processors")(errno.into()))?;
        let all = (0..CpuSet::count()).filter(|index| allowed.is_set(*index) == Ok(true));
        Ok(all.cycle().nth(self.address.octets()[3].into()).unwrap_or(0))
    }

    fn lab(&self) -> &Path {
        self.directory.parent().unwrap_or(&self.directory)
    }

    /// Powers off the host by killing its kernel and all its processes.
    pub fn power_off(&mut self) {
        let Some(mut kernel) = self.kernel.take() else { return };
        lab::power::disconnect(self.lab(), &self.name);
        if let Ok(group) = i32::try_from(kernel.id()) {
            let _gone = killpg(Pid::from_raw(group), Signal::SIGKILL);
        }
        let _collected = kernel.wait();
    }

    /// Returns the CPU time that the host's kernel and all its processes have used on this machine.
    pub fn processor_time(&self) -> Duration {
        let Some(group) = self.kernel.as_ref().map(|kernel| kernel.id().to_string()) else {
            return Duration::ZERO;
        };
        let mut ticks = 0;
        for process in fs::read_dir("/proc").into_iter().flatten().flatten() {
            let text = fs::read_to_string(process.path().join("stat")).unwrap_or_default();
            // Split `/proc/PID/stat` after the parenthesized name, where the state, parent and
            // process group follow. `utime` to `cstime` are fields 14 to 17.
            let fields: Vec<&str> =
                text.rsplit(')').next().unwrap_or_default().split_whitespace().collect();
            if fields.get(2) == Some(&group.as_str()) {
                ticks += fields
                    .iter()
                    .skip(11)
                    .take(4)
                    .filter_map(|field| field.parse::<u64>().ok())
                    .sum::<u64>();
            }
        }
        Duration::from_millis(ticks * 10)
    }

    /// Returns `true` if the host's kernel is not running.
    pub fn is_off(&mut self) -> bool {
        self.kernel.as_mut().is_none_or(|kernel| !matches!(kernel.try_wait(), Ok(None)))
    }

    /// Waits until the host has powered itself off.
    ///
    /// # Errors
    /// Returns an error if the host is still running after the timeout.
    pub fn wait_for_end(&mut self) -> Result<(), LabError> {
        let deadline = Instant::now() + COMMAND_TIMEOUT;
        while !self.is_off() {
            if Instant::now() > deadline {
                return Err(LabError::Journal(format!("{} does not switch itself off", self.name)));
            }
            pause(POLL_INTERVAL);
        }
        self.power_off();
        Ok(())
    }

    /// Returns the id of the host's most recent boot.
    pub fn boot_id(&self) -> Option<String> {
        let text = fs::read_to_string(self.shared().join("boot")).ok()?;
        Some(text.trim().to_owned()).filter(|text| !text.is_empty())
    }

    /// Waits until the host is up with a boot id other than `former`, and returns the new id.
    ///
    /// # Errors
    /// Returns an error if the host does not boot in time.
    pub fn wait_for_boot(&self, former: Option<&str>) -> Result<String, LabError> {
        let deadline = Instant::now() + BOOT_TIME_MAX;
        loop {
            if let Some(boot) = self.boot_id().filter(|boot| Some(boot.as_str()) != former) {
                return Ok(boot);
            }
            if Instant::now() > deadline {
                let output: Vec<String> = self.output().lines().map(str::to_owned).collect();
                let reason = output[output.len().saturating_sub(20)..].join("\n");
                return Err(LabError::Boot { host: self.name.clone(), reason });
            }
            pause(POLL_INTERVAL);
        }
    }

    /// Runs a shell command on the host and waits for it to finish.
    ///
    /// # Errors
    /// Returns an error if the command times out, for example because the host went down.
    pub fn run(&mut self, line: &str, timeout: Duration) -> Result<CommandOutput, LabError> {
        let job = self.start(line)?;
        self.finish(&job, timeout)
    }

    /// Starts a shell command on the host.
    fn start(&mut self, line: &str) -> Result<Job, LabError> {
        self.commands += 1;
        let job = Job { line: line.to_owned(), number: self.commands, began: Instant::now() };
        let new = self.job_file(&job, "new");
        let asked = fs::write(&new, line).and_then(|()| fs::rename(new, self.job_file(&job, "do")));
        asked.map_err(io_error(format!("ask {}", self.name)))?;
        Ok(job)
    }

    fn job_file(&self, job: &Job, kind: &str) -> PathBuf {
        self.shared().join(format!("{kind}-{}", job.number))
    }

    /// Returns the output of a command so far.
    fn job_output(&self, job: &Job) -> String {
        let output = fs::read(self.job_file(job, "out")).unwrap_or_default();
        String::from_utf8_lossy(&output).into_owned()
    }

    /// Waits for a command to finish. The timeout counts from the start of the command.
    fn finish(&self, job: &Job, timeout: Duration) -> Result<CommandOutput, LabError> {
        loop {
            let end = fs::read_to_string(self.job_file(job, "end"));
            if let Some(code) = end.ok().and_then(|text| text.trim().parse().ok()) {
                let (stdout, took) = (self.job_output(job), job.began.elapsed());
                return Ok(CommandOutput { stdout, stderr: String::new(), code, took });
            }
            if job.began.elapsed() > timeout {
                return Err(LabError::Command {
                    command: job.line.clone(),
                    reason: format!("{} has not answered for {} s", self.name, timeout.as_secs()),
                });
            }
            pause(POLL_INTERVAL);
        }
    }
}

impl Drop for KernelHost {
    fn drop(&mut self) {
        self.power_off();
    }
}

/// Repeats a command line until it succeeds.
fn until(host: &mut KernelHost, line: &str) -> Result<(), LabError> {
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    while host.run(line, COMMAND_TIMEOUT)?.code != 0 {
        if Instant::now() > deadline {
            let reason = run_ok(host, "pcs status --full; pcs status history | tail -n 40")?;
            return Err(LabError::Command { command: line.to_owned(), reason });
        }
        pause(Duration::from_millis(200));
    }
    Ok(())
}

/// Waits until a host holds the cluster's virtual address, and returns that host's index.
fn wait_for_active_host(hosts: &mut [KernelHost]) -> Result<usize, LabError> {
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    while Instant::now() < deadline {
        for (number, host) in hosts.iter_mut().enumerate() {
            if host.run("ip address show eth0 | grep -q 172.25.0.100", COMMAND_TIMEOUT)?.code == 0 {
                return Ok(number);
            }
        }
    }
    Err(LabError::Journal(run_ok(&mut hosts[0], "pcs status --full")?))
}

/// Runs `pcs host auth` until it succeeds, because the first attempt may time out on a busy host.
fn authenticate(host: &mut KernelHost, names: &str) -> Result<(), LabError> {
    until(host, &format!("pcs host auth {names} -u hacluster -p {PASSWORD}"))
}

/// Runs a command that must succeed, and returns its output.
fn run_ok(host: &mut KernelHost, line: &str) -> Result<String, LabError> {
    Ok(run_on(std::slice::from_mut(host), &[0], line)?.concat())
}

/// Runs a command that must succeed on several hosts at once, and returns their outputs.
fn run_on(
    hosts: &mut [KernelHost],
    numbers: &[usize],
    line: &str,
) -> Result<Vec<String>, LabError> {
    let jobs = numbers.iter().map(|&number| Ok((number, hosts[number].start(line)?)));
    let jobs = jobs.collect::<Result<Vec<_>, LabError>>()?;
    let mut outputs = Vec::new();
    for (number, job) in jobs {
        let host = &hosts[number];
        let output = host.finish(&job, COMMAND_TIMEOUT)?;
        if output.code != 0 {
            let (code, name, text) = (output.code, host.name(), output.stdout.trim());
            let reason = format!("exit status {code} on {name}\n{text}");
            return Err(LabError::Command { command: line.to_owned(), reason });
        }
        outputs.push(output.stdout);
    }
    Ok(outputs)
}

/// Returns the error of a failed check.
fn failure(text: impl Into<String>) -> LabError {
    LabError::Journal(text.into())
}
