//! A cluster on the hosts of a lab, set up with ordinary `pcs` commands.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use crate::console::pause;
use crate::error::LabError;
use crate::hosts::{Host, HostPlan, Lab};
use crate::reboots::{self, Reboots};

/// The password of `hacluster` on all lab hosts. It need not be secret, because the hosts are
/// unreachable from outside.
pub const PASSWORD: &str = "laboratory";

/// The directories in which distributions install resource agents.
const INSTALLED_AGENTS: [&str; 2] =
    ["/usr/lib/ocf/resource.d/heartbeat", "/usr/lib/ocf/resource.d/pacemaker"];

/// The specification of a test cluster on simulated hosts.
#[derive(Clone, Debug)]
pub struct ClusterPlan {
    /// The number of nodes.
    pub nodes: u8,
    /// The number of network links between the nodes.
    pub links: u8,
    /// The `token` in corosync.conf, in milliseconds, or `None` for the machine's default.
    pub token_ms: Option<u64>,
    /// `true` to hide the distribution's agents, so that the built-in ones run.
    pub own_agents: bool,
}

/// The number of hosts that check a password at the same time. They share this machine's processors,
/// and a hundred of them would exceed the timeouts of `pcs`.
const LOGINS_AT_ONCE: usize = 16;

/// The maximum number of boot attempts for a host that keeps losing power while it boots.
const BOOTS_MAX: u32 = 10;

/// A set of simulated hosts that run Systole.
#[derive(Debug)]
pub struct Cluster {
    /// The hosts and their network.
    pub lab: Lab,
    plan: ClusterPlan,
    tools: PathBuf,
    /// The same for every second host, if those run another program.
    other_tools: Option<PathBuf>,
    daemons: Arc<Mutex<Vec<Child>>>,
    reboots: Option<Reboots>,
}

/// The output, exit status and duration of a command.
#[derive(Clone, Debug)]
pub struct CommandOutput {
    pub stdout: String,
    pub stderr: String,
    /// The exit status, or -1 if a signal terminated the command.
    pub code: i32,
    /// The duration of the command.
    pub took: Duration,
}

impl CommandOutput {
    fn of(output: &Output, took: Duration) -> Self {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        Self {
            stdout: text(&output.stdout),
            stderr: text(&output.stderr),
            code: output.status.code().unwrap_or(-1),
            took,
        }
    }

    /// Returns stdout followed by stderr.
    pub fn combined(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }
}

/// Fills the directory `tools` with the links to `program`, and with the lab's `reboot`.
fn install_tools(program: &Path, lab: &Path, tools: &Path) -> Result<(), LabError> {
    let made = Command::new(program).arg("install-links").arg(tools).output();
    let made = made.map_err(|source| LabError::Io {
        what: format!("run {} install-links", program.display()),
        source,
    })?;
    if !made.status.success() {
        return Err(LabError::Command {
            command: format!("{} install-links {}", program.display(), tools.display()),
            reason: String::from_utf8_lossy(&made.stderr).trim().to_owned(),
        });
    }
    reboots::install_program(lab, tools)
}

/// Starts pcsd on a host with the assignment `path`, and adds its process to `daemons`.
fn spawn_daemon(
    host: &Host,
    path: &str,
    own_agents: bool,
    daemons: &Mutex<Vec<Child>>,
) -> Result<(), LabError> {
    let hidden = INSTALLED_AGENTS.iter().filter(|_| own_agents);
    for directory in hidden.filter(|directory| Path::new(directory).exists()) {
        let output = host.run(&["mount", "-t", "tmpfs", "none", directory])?;
        expect(&CommandOutput::of(&output, Duration::ZERO), "hide the installed agents")?;
    }
    let child = host.start(&["env", path, "pcsd"], "pcsd.out")?;
    daemons.lock().unwrap_or_else(PoisonError::into_inner).push(child);
    Ok(())
}

impl Cluster {
    /// Boots the hosts and starts pcsd on each. Does not create a cluster yet.
    pub fn boot(plan: ClusterPlan, program: &Path, directory: &Path) -> Result<Self, LabError> {
        Self::boot_mixed(plan, program, None, directory)
    }

    /// Like [`Self::boot`], but every second host runs the program `other`, if there is one.
    pub fn boot_mixed(
        plan: ClusterPlan,
        program: &Path,
        other: Option<&Path>,
        directory: &Path,
    ) -> Result<Self, LabError> {
        let tools = directory.join("bin");
        install_tools(program, directory, &tools)?;
        let mut other_tools = None;
        if let Some(other) = other {
            // The hosts see the lab's directory, but not every other one.
            let (copy, links) = (directory.join("systole"), directory.join("other-bin"));
            fs::copy(other, &copy)
                .map_err(crate::error::io_error(format!("copy {}", other.display())))?;
            install_tools(&copy, directory, &links)?;
            other_tools = Some(links);
        }
        let lab = Lab::new(&HostPlan::numbered(plan.nodes, plan.links), program, directory)?;
        let mut cluster =
            Self { lab, plan, tools, other_tools, daemons: Arc::default(), reboots: None };
        cluster.reboots = Some(cluster.serve_reboots());
        for number in 0..cluster.lab.hosts().len() {
            cluster.start_daemon(number)?;
            cluster.set_password(&cluster.lab.hosts()[number])?;
        }
        Ok(cluster)
    }

    fn serve_reboots(&self) -> Reboots {
        let hosts = self.lab.hosts();
        let paths: BTreeMap<String, String> =
            hosts.iter().map(|host| (host.name().to_owned(), self.path(host))).collect();
        let (own_agents, daemons) = (self.plan.own_agents, Arc::clone(&self.daemons));
        Reboots::serve(self.lab.directory(), hosts, move |host| {
            spawn_daemon(host, &paths[host.name()], own_agents, &daemons)
        })
    }

    /// Returns `true` if a host has run `reboot` and is not back yet. It boots by itself.
    pub fn is_rebooting(&self, number: usize) -> bool {
        self.reboots.as_ref().is_some_and(|reboots| reboots.is_pending(number))
    }

    /// Returns how often a host has come back from running `reboot`.
    pub fn reboot_count(&self, number: usize) -> u32 {
        self.reboots.as_ref().map_or(0, |reboots| reboots.count(number))
    }

    pub(crate) fn set_password(&self, host: &Host) -> Result<(), LabError> {
        let typed = format!("printf '{PASSWORD}\\n{PASSWORD}\\n' | pcs pcsd passwd");
        self.must_on(host, &typed).map(drop)
    }

    /// Starts pcsd on a host that has booted, and waits until it listens.
    pub fn start_daemon(&mut self, number: usize) -> Result<(), LabError> {
        self.start_daemon_on(&self.lab.hosts()[number])
    }

    pub(crate) fn start_daemon_on(&self, host: &Host) -> Result<(), LabError> {
        spawn_daemon(host, &self.path(host), self.plan.own_agents, &self.daemons)?;
        self.wait_on(
            host,
            Duration::from_secs(60),
            "pcsd to listen",
            |output| output.stdout.contains("LISTEN"),
            "ss -Hltn sport = :2224 || true",
        )
    }

    fn path(&self, host: &Host) -> String {
        let is_second =
            self.lab.hosts().iter().skip(1).step_by(2).any(|one| one.name() == host.name());
        let tools = self.other_tools.as_ref().filter(|_| is_second).unwrap_or(&self.tools);
        let inherited = std::env::var("PATH").unwrap_or_default();
        format!("PATH={}:{inherited}", tools.display())
    }

    /// Runs a shell command line on a host.
    ///
    /// # Errors
    /// Returns an error if the command cannot be started, for example because the host is down. A
    /// non-zero exit status is not an error.
    pub fn run(&self, number: usize, line: &str) -> Result<CommandOutput, LabError> {
        self.run_on(&self.lab.hosts()[number], line)
    }

    fn run_on(&self, host: &Host, line: &str) -> Result<CommandOutput, LabError> {
        let path = self.path(host);
        let began = Instant::now();
        let output = host.run(&["env", &path, "sh", "-c", line])?;
        Ok(CommandOutput::of(&output, began.elapsed()))
    }

    /// Builds a command that runs a shell command line on a host.
    ///
    /// # Errors
    /// Returns an error if the host is down.
    pub fn command(&self, number: usize, line: &str) -> Result<Command, LabError> {
        let path = self.path(&self.lab.hosts()[number]);
        self.lab.hosts()[number].command(&["env", &path, "sh", "-c", line])
    }

    /// Runs a shell command line on a host and requires it to succeed.
    ///
    /// # Errors
    /// Returns an error with the command's output if it fails.
    pub fn must(&self, number: usize, line: &str) -> Result<CommandOutput, LabError> {
        self.must_on(&self.lab.hosts()[number], line)
    }

    pub(crate) fn must_on(&self, host: &Host, line: &str) -> Result<CommandOutput, LabError> {
        let output = self.run_on(host, line)?;
        expect(&output, line)?;
        Ok(output)
    }

    /// Returns the names of all hosts, separated by spaces.
    pub fn names(&self) -> String {
        let names: Vec<&str> = self.lab.hosts().iter().map(Host::name).collect();
        names.join(" ")
    }

    /// Creates a cluster of all hosts with `pcs host auth` and `pcs cluster setup`, without
    /// starting it.
    pub fn set_up(&self, name: &str) -> Result<(), LabError> {
        self.set_up_with(name, self.lab.hosts().len(), "")
    }

    /// Like [`Self::set_up`], but only the first `nodes` hosts form the cluster, and `options` end
    /// the command, for example `quorum auto_tie_breaker=1`. All hosts are authenticated.
    pub fn set_up_with(&self, name: &str, nodes: usize, options: &str) -> Result<(), LabError> {
        for hosts in self.lab.hosts().chunks(LOGINS_AT_ONCE) {
            let names = hosts.iter().map(Host::name).collect::<Vec<_>>().join(" ");
            self.must(0, &format!("pcs host auth {names} -u hacluster -p {PASSWORD}"))?;
        }
        let token = self.plan.token_ms.map(|ms| format!(" totem token={ms}")).unwrap_or_default();
        let nodes: Vec<String> = self
            .lab
            .hosts()
            .iter()
            .take(nodes)
            .map(|host| {
                (0..usize::from(self.plan.links))
                    .filter_map(|link| host.address(link))
                    .fold(host.name().to_owned(), |words, address| {
                        format!("{words} addr={address}")
                    })
            })
            .collect();
        self.must(0, &format!("pcs cluster setup {name} {}{token} {options}", nodes.join(" ")))?;
        Ok(())
    }

    /// Starts the cluster on all hosts and waits until all are online. Returns the elapsed time.
    ///
    /// # Errors
    /// Returns an error if a command fails or the nodes are not online within 30 s.
    pub fn start_all(&self) -> Result<Duration, LabError> {
        let began = Instant::now();
        self.must(0, "pcs cluster start --all")?;
        self.wait_online(0, self.lab.hosts().len(), Duration::from_secs(30))?;
        Ok(began.elapsed())
    }

    /// Waits until host `number` reports `count` nodes online.
    ///
    /// # Errors
    /// Returns an error if `timeout` elapses first.
    pub fn wait_online(
        &self,
        number: usize,
        count: usize,
        timeout: Duration,
    ) -> Result<(), LabError> {
        let what = format!("{count} nodes to be online");
        self.wait(
            number,
            timeout,
            &what,
            |output| online(&output.stdout) == count,
            "pcs status nodes",
        )
    }

    /// Repeats a command until its output satisfies `condition`.
    ///
    /// # Errors
    /// Returns an error with the last output if `timeout` elapses or the host loses power.
    pub fn wait(
        &self,
        number: usize,
        timeout: Duration,
        what: &str,
        condition: impl FnMut(&CommandOutput) -> bool,
        line: &str,
    ) -> Result<(), LabError> {
        self.wait_on(&self.lab.hosts()[number], timeout, what, condition, line)
    }

    pub(crate) fn wait_on(
        &self,
        host: &Host,
        timeout: Duration,
        what: &str,
        mut condition: impl FnMut(&CommandOutput) -> bool,
        line: &str,
    ) -> Result<(), LabError> {
        let deadline = Instant::now() + timeout;
        loop {
            let output = self.run_on(host, line)?;
            if condition(&output) {
                return Ok(());
            }
            let why = if Instant::now() > deadline {
                format!("waited {} s for {what}", timeout.as_secs())
            } else if !host.is_up() {
                format!("waited for {what} until the host lost its power")
            } else {
                pause(Duration::from_millis(10));
                continue;
            };
            let reason = format!("{why}; the last output was:\n{}", output.combined());
            return Err(LabError::Command { command: line.to_owned(), reason });
        }
    }

    /// Boots a crashed host and starts pcsd on it. The cluster starts there automatically if it was
    /// enabled.
    ///
    /// A slow fence device may cut the power during the boot, in which case the host is booted
    /// again.
    ///
    /// # Errors
    /// Returns an error if the host does not come up.
    pub fn reboot(&mut self, number: usize) -> Result<(), LabError> {
        let name = self.lab.hosts()[number].name().to_owned();
        let mut boots = 0;
        loop {
            self.lab.host(&name)?.boot()?;
            boots += 1;
            let started = self.start_daemon(number);
            if started.is_ok() || boots == BOOTS_MAX || self.lab.hosts()[number].is_up() {
                return started;
            }
        }
    }

    /// Returns the index of the host that runs a resource, as reported by host `number`.
    pub fn host_of(&self, number: usize, resource: &str) -> Result<Option<usize>, LabError> {
        let output = self.run(number, &format!("crm_resource -W -r {resource}"))?;
        let name = output
            .stdout
            .split("is running on: ")
            .nth(1)
            .and_then(|rest| rest.split_whitespace().next());
        Ok(name.and_then(|name| self.lab.hosts().iter().position(|host| host.name() == name)))
    }

    /// Returns the index of the DC, as reported by host `number`.
    pub fn dc(&self, number: usize) -> Result<Option<usize>, LabError> {
        let output = self.run(number, "crmadmin -D")?;
        let name = output.stdout.rsplit(':').next().map(str::trim).unwrap_or_default().to_owned();
        Ok(self.lab.hosts().iter().position(|host| host.name() == name))
    }

    /// Returns the contents of a host's pacemaker.log, or an empty string if it cannot be read.
    pub fn log(&self, number: usize) -> String {
        fs::read_to_string(self.log_path(number)).unwrap_or_default()
    }

    /// Returns the path of a host's pacemaker.log, as seen from outside the host.
    pub fn log_path(&self, number: usize) -> PathBuf {
        let host = &self.lab.hosts()[number];
        self.lab.directory().join(host.name()).join("own-var-log-pacemaker/pacemaker.log")
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // No host may boot while the lab ends.
        self.reboots = None;
        for child in self.daemons.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
            // Kill and reap the `nsenter` process through which pcsd was started. Errors are
            // ignored, because the hosts are about to be terminated.
            let _gone = child.kill();
            let _reaped = child.wait();
        }
    }
}

fn expect(output: &CommandOutput, line: &str) -> Result<(), LabError> {
    if output.code == 0 {
        return Ok(());
    }
    Err(LabError::Command {
        command: line.to_owned(),
        reason: format!("exit status {}\n{}", output.code, output.combined().trim()),
    })
}

/// Counts the nodes on the first `Online:` line of `pcs status nodes`.
pub fn online(text: &str) -> usize {
    text.lines()
        .find_map(|line| line.trim().strip_prefix("Online:"))
        .map_or(0, |names| names.split_whitespace().count())
}

#[cfg(test)]
mod tests {
    use super::online;

    #[test]
    fn online_nodes_are_counted() {
        assert_eq!(online("Pacemaker Nodes:\n Online: ser1 ser2\n Standby:\n"), 2);
        assert_eq!(online("Pacemaker Nodes:\n Online:\n Standby:\n"), 0);
        assert_eq!(online("Error: cluster is not currently running on this node"), 0);
    }
}
