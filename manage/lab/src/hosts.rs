//! The hosts of a lab, their network links, and fault injection for both.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fmt::Write as _;
use std::fs;
use std::io;
use std::net::Ipv4Addr;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::console::pause;
use crate::error::{LabError, io_error};

/// The boot timeout. A host normally boots within 100 ms.
const BOOT_TIME_MAX: Duration = Duration::from_secs(10);

/// Runs a program outside the simulated hosts, in the namespaces that enclose them, and returns its
/// stdout. A non-zero exit status is an error.
pub fn run<S: AsRef<OsStr>>(program: &str, arguments: &[S]) -> Result<String, LabError> {
    let shown = || {
        arguments
            .iter()
            .fold(program.to_owned(), |line, word| line + " " + &word.as_ref().to_string_lossy())
    };
    let output = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .map_err(|source| LabError::Io { what: format!("run `{}`", shown()), source })?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let reason = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    Err(LabError::Command { command: shown(), reason })
}

pub fn ip(line: &str) -> Result<String, LabError> {
    run("ip", &line.split_whitespace().collect::<Vec<_>>())
}

/// The specification of a lab host.
#[derive(Clone, Debug)]
pub struct HostPlan {
    /// The host name, which is listed in `/etc/hosts` on all hosts.
    pub name: String,
    /// One address per link, preferred link first. Link K is on the bridge `brK`.
    pub addresses: Vec<Ipv4Addr>,
}

impl HostPlan {
    /// Returns `count` hosts named `ser1`, `ser2` and so on, each with `links` links. Host N has
    /// the address 172.25.K.N on link K.
    pub fn numbered(count: u8, links: u8) -> Vec<Self> {
        (1..=count)
            .map(|n| Self {
                name: format!("ser{n}"),
                addresses: (0..links).map(|link| Ipv4Addr::new(172, 25, link, n)).collect(),
            })
            .collect()
    }
}

/// A set of hosts, bridges between them, and a client on the bridges.
#[derive(Debug)]
pub struct Lab {
    hosts: Vec<Host>,
    /// The plans of all hosts that were ever booted, including those outside `hosts`.
    plans: Vec<HostPlan>,
    program: PathBuf,
    directory: PathBuf,
}

/// One simulated host, which its processes see as a separate machine.
#[derive(Debug)]
pub struct Host {
    plan: HostPlan,
    number: usize,
    directory: PathBuf,
    /// The program that is run with the argument `lab-init` as the host's first process.
    program: PathBuf,
    power: Arc<Mutex<Power>>,
    /// A lock that is held during a boot, because two threads may want to boot the host.
    booting: Arc<Mutex<()>>,
}

/// The state of a host that changes with each boot.
#[derive(Debug, Default)]
struct Power {
    running: Option<Running>,
    /// The number of boots. It is part of the network device names, because a dead host's devices
    /// disappear only after a delay.
    boots: u32,
}

#[derive(Debug)]
struct Running {
    unshare: Child,
    init: Pid,
}

impl Lab {
    /// Creates the bridges and boots the hosts. Must be called inside a lab (see [`crate::enter`]).
    ///
    /// When `program` is run with the arguments `lab-init NAME DISK READY`, it must call
    /// [`crate::init::run`]. `directory` holds the hosts' disks and should be new.
    pub fn new(plans: &[HostPlan], program: &Path, directory: &Path) -> Result<Self, LabError> {
        ip("link set lo up")?;
        let links = plans.iter().map(|plan| plan.addresses.len()).max().unwrap_or(0);
        for link in 0..links {
            // Without a fixed MAC address, a bridge changes its address when a host dies.
            ip(&format!(
                "link add br{link} address 02:00:00:00:00:{:02x} type bridge forward_delay 0",
                link + 1
            ))?;
            ip(&format!("address add 172.25.{link}.254/24 dev br{link}"))?;
            ip(&format!("link set br{link} up"))?;
        }
        let mut lab = Self {
            hosts: Vec::new(),
            plans: plans.to_vec(),
            program: program.to_owned(),
            directory: directory.to_owned(),
        };
        for number in 0..plans.len() {
            let host = lab.boot_new(number)?;
            lab.hosts.push(host);
        }
        Ok(lab)
    }

    /// Boots a further host that is not listed in [`Self::hosts`], and adds its name to `/etc/hosts`
    /// everywhere. The caller owns the host and must end it.
    pub(crate) fn boot_outsider(&mut self, plan: HostPlan) -> Result<Host, LabError> {
        self.plans.push(plan);
        let names = host_names(&self.plans);
        for host in &self.hosts {
            fs::write(host.directory.join("hosts"), &names)
                .map_err(io_error("write the hosts' names"))?;
            if host.is_up() {
                host.write_file("/etc/hosts", &names)?;
            }
        }
        self.boot_new(self.plans.len() - 1)
    }

    fn boot_new(&self, number: usize) -> Result<Host, LabError> {
        let plan = self.plans[number].clone();
        let directory = self.directory.join(&plan.name);
        fs::create_dir_all(&directory)
            .map_err(io_error(format!("make {}", directory.display())))?;
        fs::write(directory.join("hosts"), host_names(&self.plans))
            .map_err(io_error("write the hosts' names"))?;
        let program = self.program.clone();
        let (power, booting) = (Arc::default(), Arc::default());
        let mut host = Host { plan, number, directory, program, power, booting };
        host.boot()?;
        Ok(host)
    }

    /// Returns the addresses of the hosts with these numbers on the first link.
    pub fn addresses(&self, numbers: impl IntoIterator<Item = usize>) -> Vec<Ipv4Addr> {
        numbers.into_iter().filter_map(|number| self.hosts[number].address(0)).collect()
    }

    /// Returns the hosts in the order in which they were specified.
    pub fn hosts(&self) -> &[Host] {
        &self.hosts
    }

    /// Returns the host with this name, or an error if there is none.
    pub fn host(&mut self, name: &str) -> Result<&mut Host, LabError> {
        self.hosts.iter_mut().find(|host| host.plan.name == name).ok_or_else(|| LabError::Boot {
            host: name.to_owned(),
            reason: "there is no such host in this lab".to_owned(),
        })
    }

    /// Returns the directory that holds the hosts' disks.
    pub fn directory(&self) -> &Path {
        &self.directory
    }
}

/// Returns the contents of `/etc/hosts`.
fn host_names(plans: &[HostPlan]) -> String {
    let mut text = String::from("127.0.0.1 localhost\n");
    for plan in plans {
        for (link, address) in plan.addresses.iter().enumerate() {
            let suffix = if link == 0 { String::new() } else { format!("-link{link}") };
            // Writing to a `String` cannot fail.
            let _infallible = writeln!(text, "{address} {}{suffix}", plan.name);
        }
    }
    text
}

/// Sends SIGCONT to the `nsenter` processes that have entered a host.
///
/// `nsenter` stops itself when its child is stopped and then cannot reap it. The kernel destroys a
/// host only after all its processes have been reaped.
fn resume_nsenter(init: Pid) {
    let target = init.to_string();
    let all = fs::read_dir("/proc").into_iter().flatten().flatten();
    for process in all {
        let line = fs::read(process.path().join("cmdline")).unwrap_or_default();
        let words: Vec<&[u8]> = line.split(|byte| *byte == 0).collect();
        let is_enterer = words.first().is_some_and(|word| word.ends_with(b"nsenter"))
            && words.get(2).is_some_and(|word| *word == target.as_bytes());
        let pid = process.file_name().to_string_lossy().parse().ok();
        if let Some(pid) = pid.filter(|_| is_enterer) {
            let _sent = kill(Pid::from_raw(pid), Signal::SIGCONT);
        }
    }
}

/// The kernel's `PF_EXITING` flag, which marks a terminating process.
const EXITING: u32 = 4;

/// Returns `true` if a process exists and is not exiting. A host's init process lingers until all
/// other processes are reaped, which is slow on a busy machine.
fn is_alive(process: Pid) -> bool {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    let fields = stat.rsplit_once(") ").map_or("", |(_, fields)| fields);
    let flags = fields.split(' ').nth(6).and_then(|flags| flags.parse::<u32>().ok());
    flags.is_some_and(|flags| flags & EXITING == 0)
}

impl Drop for Lab {
    fn drop(&mut self) {
        for host in &mut self.hosts {
            host.end();
        }
    }
}

impl Host {
    pub fn name(&self) -> &str {
        &self.plan.name
    }

    /// Returns another handle to the same host.
    pub(crate) fn share(&self) -> Self {
        Self {
            plan: self.plan.clone(),
            number: self.number,
            directory: self.directory.clone(),
            program: self.program.clone(),
            power: Arc::clone(&self.power),
            booting: Arc::clone(&self.booting),
        }
    }

    fn power(&self) -> MutexGuard<'_, Power> {
        self.power.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn init(&self) -> Option<Pid> {
        self.power().running.as_ref().map(|running| running.init)
    }

    /// Returns the address on a link.
    pub fn address(&self, link: usize) -> Option<Ipv4Addr> {
        self.plan.addresses.get(link).copied()
    }

    /// Returns `true` if the host is powered on and running.
    pub fn is_up(&self) -> bool {
        let is_on = !crate::power::is_off(self.lab(), &self.plan.name);
        is_on && self.init().is_some_and(is_alive)
    }

    /// Returns the id of the host's init process in the lab's PID namespace.
    pub fn init_pid(&self) -> Option<i32> {
        self.init().map(Pid::as_raw)
    }

    /// Returns the directory that holds the disks of all simulated hosts, and that all of them can
    /// access.
    fn lab(&self) -> &Path {
        self.directory.parent().unwrap_or(Path::new("/"))
    }

    fn device(&self, side: char, link: usize) -> String {
        format!("{side}{}-{}-{link}", self.number + 1, self.power().boots)
    }

    /// Boots the host with an empty `/run` and its disk as it was left. Does nothing if the host is
    /// up.
    pub fn boot(&mut self) -> Result<(), LabError> {
        let booting = Arc::clone(&self.booting);
        let _held = booting.lock().unwrap_or_else(PoisonError::into_inner);
        if self.is_up() {
            return Ok(());
        }
        self.end();
        self.power().boots += 1;
        let ready = self.directory.join("ready");
        fs::write(&ready, "").map_err(io_error("write the ready file"))?;
        let log = fs::File::create(self.directory.join("init.log"))
            .map_err(io_error("make the init log"))?;
        let child = Command::new("unshare")
            .args(["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"])
            .arg(&self.program)
            .arg("lab-init")
            .args([OsStr::new(&self.plan.name), self.directory.as_os_str(), ready.as_os_str()])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .process_group(0)
            .spawn()
            .map_err(io_error("start unshare"))?;
        let init = self.wait_for_init(child, &ready)?;
        let first = init.init.as_raw();
        self.power().running = Some(init);
        self.wire()?;
        let devices: Vec<String> =
            (0..self.plan.addresses.len()).map(|link| self.device('p', link)).collect();
        crate::power::connect(self.lab(), &self.plan.name, first, &devices)
            .map_err(io_error("connect the host to the power switch"))?;
        let names = self.directory.join("hosts");
        let text = fs::read_to_string(&names).map_err(io_error("read the hosts' names"))?;
        self.write_file("/etc/hosts", &text)
    }

    fn wait_for_init(&self, mut child: Child, ready: &Path) -> Result<Running, LabError> {
        let refuse = |reason: String| LabError::Boot { host: self.plan.name.clone(), reason };
        let deadline = Instant::now() + BOOT_TIME_MAX;
        loop {
            let is_ready = fs::read_to_string(ready).is_ok_and(|text| text == "ready\n");
            if is_ready && let Some(init) = only_child(child.id()) {
                return Ok(Running { unshare: child, init });
            }
            let ended = child.try_wait().map_err(io_error("wait for unshare"))?;
            if ended.is_some() || Instant::now() > deadline {
                let _gone = child.kill();
                let log = fs::read_to_string(self.directory.join("init.log")).unwrap_or_default();
                return Err(refuse(log.trim().to_owned()));
            }
            pause(Duration::from_millis(2));
        }
    }

    fn wire(&self) -> Result<(), LabError> {
        let Some(init) = self.init() else { return Ok(()) };
        let inside = |line: &str| {
            let target = init.to_string();
            let mut words = vec!["-t", &target, "--net", "ip"];
            words.extend(line.split_whitespace());
            run("nsenter", &words)
        };
        inside("link set lo up")?;
        for (link, address) in self.plan.addresses.iter().enumerate() {
            let (port, device) = (self.device('p', link), self.device('h', link));
            let mac = format!("02:00:00:{link:02x}:{:02x}:01", self.number + 1);
            ip(&format!("link add {port} type veth peer name {device} address {mac}"))?;
            ip(&format!("link set {device} netns {init}"))?;
            ip(&format!("link set {port} master br{link} up"))?;
            inside(&format!("link set {device} name eth{link}"))?;
            inside(&format!("address add {address}/24 brd + dev eth{link}"))?;
            inside(&format!("link set eth{link} up"))?;
        }
        Ok(())
    }

    /// Disconnects a link by taking its bridge port down.
    ///
    /// # Errors
    /// Returns an error if the host is down or `ip` fails.
    pub fn cut(&self, link: usize) -> Result<(), LabError> {
        ip(&format!("link set {} down", self.device('p', link))).map(drop)
    }

    /// Reconnects a link.
    ///
    /// # Errors
    /// Returns an error if the host is down or `ip` fails.
    pub fn reconnect(&self, link: usize) -> Result<(), LabError> {
        ip(&format!("link set {} up", self.device('p', link))).map(drop)
    }

    /// Simulates a power loss. All links go down first, so that peers receive no closing packets,
    /// and then all processes are killed. The disk is kept.
    ///
    /// # Errors
    /// Returns an error if a link cannot be cut.
    pub fn crash(&mut self) -> Result<(), LabError> {
        self.crash_and(|| ())
    }

    /// Like [`Host::crash`], but calls `note` right after killing the host's processes.
    ///
    /// `note` runs before the kernel's cleanup, which on a busy machine can take longer than the
    /// other nodes need to detect the loss.
    ///
    /// # Errors
    /// Returns an error if a link cannot be cut.
    pub fn crash_and<T>(&mut self, note: impl FnOnce() -> T) -> Result<T, LabError> {
        for link in 0..self.plan.addresses.len() {
            self.cut(link)?;
        }
        self.kill_all();
        let noted = note();
        self.end();
        Ok(noted)
    }

    /// Kills the host's init process, which makes the kernel kill its whole PID namespace.
    fn kill_all(&self) {
        if let Some(init) = self.init() {
            let _gone = kill(init, Signal::SIGKILL);
        }
    }

    pub(crate) fn end(&mut self) {
        self.kill_all();
        let running = self.power().running.take();
        if let Some(mut running) = running {
            crate::power::disconnect(self.lab(), &self.plan.name);
            resume_nsenter(running.init);
            let _reaped = running.unshare.wait();
        }
    }

    /// Suspends all processes of the host, like a hypervisor pausing a guest. The links are cut
    /// too, because the shared kernel would otherwise keep responding.
    ///
    /// # Errors
    /// Returns an error if `/proc` cannot be read or a link cannot be cut.
    pub fn pause(&self) -> Result<(), LabError> {
        for link in 0..self.plan.addresses.len() {
            self.cut(link)?;
        }
        self.signal_all(Signal::SIGSTOP)
    }

    /// Resumes a paused host.
    ///
    /// # Errors
    /// Returns an error if `/proc` cannot be read or a link cannot be reconnected.
    pub fn resume(&self) -> Result<(), LabError> {
        self.signal_all(Signal::SIGCONT)?;
        if let Some(init) = self.init() {
            resume_nsenter(init);
        }
        for link in 0..self.plan.addresses.len() {
            self.reconnect(link)?;
        }
        Ok(())
    }

    fn signal_all(&self, signal: Signal) -> Result<(), LabError> {
        for pid in self.processes()? {
            // The process may have exited in the meantime.
            let _sent = kill(pid, signal);
        }
        Ok(())
    }

    /// Returns the ids of the host's processes in the lab's PID namespace, excluding init.
    ///
    /// # Errors
    /// Returns an error if `/proc` cannot be read.
    pub fn processes(&self) -> Result<BTreeSet<Pid>, LabError> {
        let Some(init) = self.init() else { return Ok(BTreeSet::new()) };
        let space = |pid: i32| fs::read_link(format!("/proc/{pid}/ns/pid")).ok();
        let mine = space(init.as_raw());
        let mut found = BTreeSet::new();
        for entry in fs::read_dir("/proc").map_err(io_error("read /proc"))? {
            let entry = entry.map_err(io_error("read /proc"))?;
            let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse::<i32>().ok())
            else {
                continue;
            };
            if pid != init.as_raw() && mine.is_some() && space(pid) == mine {
                found.insert(Pid::from_raw(pid));
            }
        }
        Ok(found)
    }

    /// Returns the processes whose command line contains `words`.
    ///
    /// # Errors
    /// Returns an error if `/proc` cannot be read.
    pub fn processes_like(&self, words: &str) -> Result<Vec<Pid>, LabError> {
        let like = |pid: &Pid| {
            let line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            String::from_utf8_lossy(&line).replace('\0', " ").contains(words)
        };
        Ok(self.processes()?.into_iter().filter(like).collect())
    }

    /// Kills the processes whose command line contains `words`. Returns the number of matching
    /// processes.
    ///
    /// # Errors
    /// Returns an error if `/proc` cannot be read.
    pub fn kill(&self, words: &str) -> Result<usize, LabError> {
        let found = self.processes_like(words)?;
        for pid in &found {
            // The process may have exited in the meantime.
            let _sent = kill(*pid, Signal::SIGKILL);
        }
        Ok(found.len())
    }

    /// Builds a command that runs on the host with the environment of a root login.
    ///
    /// # Errors
    /// Returns an error if the host is down.
    pub fn command<S: AsRef<OsStr>>(&self, words: &[S]) -> Result<Command, LabError> {
        let Some(init) = self.init() else {
            return Err(LabError::Boot {
                host: self.plan.name.clone(),
                reason: "it is down".to_owned(),
            });
        };
        let mut command = Command::new("nsenter");
        command
            .args(["-t", &init.to_string()])
            .args(["--net", "--mount", "--pid", "--uts", "--ipc", "--"])
            .args(words)
            .env_clear()
            .envs(std::env::vars_os().filter(|(name, _)| is_for_hosts(name)))
            .envs([
                ("HOSTNAME", self.plan.name.as_str()),
                ("HOME", "/root"),
                ("USER", "root"),
                ("LOGNAME", "root"),
            ])
            .current_dir("/");
        Ok(command)
    }

    /// Runs a program on the host and waits for it.
    ///
    /// # Errors
    /// Returns an error if the host is down or the program cannot be started. A non-zero exit
    /// status is not an error.
    pub fn run<S: AsRef<OsStr>>(&self, words: &[S]) -> Result<Output, LabError> {
        self.command(words)?
            .stdin(Stdio::null())
            .output()
            .map_err(io_error(format!("run a program on {}", self.plan.name)))
    }

    /// Starts a background program on the host. Its output is appended to the file `log` in the
    /// host's directory.
    ///
    /// # Errors
    /// Returns an error if the host is down or the program cannot be started.
    pub fn start<S: AsRef<OsStr>>(&self, words: &[S], log: &str) -> Result<Child, LabError> {
        let log = fs::OpenOptions::new()
            .create(true)
            .append(true)
            .open(self.directory.join(log))
            .map_err(io_error("open a log"))?;
        let errors = log.try_clone().map_err(io_error("open a log"))?;
        self.command(words)?
            .stdin(Stdio::null())
            .stdout(log)
            .stderr(errors)
            .process_group(0)
            .spawn()
            .map_err(io_error(format!("start a program on {}", self.plan.name)))
    }

    /// Writes a file on the host.
    ///
    /// # Errors
    /// Returns an error if the host is down or the file cannot be written.
    pub fn write_file(&self, path: &str, text: &str) -> Result<(), LabError> {
        let mut child = self
            .command(&[
                "sh",
                "-c",
                "mkdir -p \"$(dirname \"$0\")\" && rm -f \"$0\" && cat > \"$0\"",
                path,
            ])?
            .stdin(Stdio::piped())
            .spawn()
            .map_err(io_error(format!("write {path}")))?;
        if let Some(stdin) = &mut child.stdin {
            io::Write::write_all(stdin, text.as_bytes())
                .map_err(io_error(format!("write {path}")))?;
        }
        drop(child.stdin.take());
        let status = child.wait().map_err(io_error(format!("write {path}")))?;
        if status.success() {
            return Ok(());
        }
        Err(LabError::Command { command: format!("write {path}"), reason: status.to_string() })
    }
}

/// Returns `true` if an environment variable is passed on to the lab's hosts. The variables of the
/// user's login session are withheld, because they refer to the user's home directory or would
/// start programs outside the lab.
fn is_for_hosts(name: &OsStr) -> bool {
    let name = name.to_string_lossy();
    let shared = ["PATH", "TERM", "TZ", "LANG"].contains(&&*name) || name.starts_with("LC_");
    (shared || name.starts_with("SYSTOLE_")) && name != crate::enter::INSIDE
}

fn only_child(parent: u32) -> Option<Pid> {
    let text = fs::read_to_string(format!("/proc/{parent}/task/{parent}/children")).ok()?;
    text.split_whitespace().next()?.parse().ok().map(Pid::from_raw)
}
