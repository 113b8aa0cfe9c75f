//! The fixture for end-to-end tests: simulated hosts running Systole, command assertions, and waits
//! with timeouts.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use lab::{Cluster, ClusterPlan, CommandOutput, Host, Journal, LabError, PowerSwitch};

/// The result of an end-to-end test or helper.
pub(crate) type TestResult<T = ()> = Result<T, TestError>;

/// The failure message of a test.
#[derive(Debug)]
pub(crate) struct TestError(pub(crate) String);

impl From<LabError> for TestError {
    fn from(error: LabError) -> Self {
        Self(model::with_causes(&error))
    }
}

impl From<std::io::Error> for TestError {
    fn from(error: std::io::Error) -> Self {
        Self(error.to_string())
    }
}

impl From<String> for TestError {
    fn from(text: String) -> Self {
        Self(text)
    }
}

/// Returns a test failure with the given message.
pub(crate) fn fail_test<T>(text: impl Into<String>) -> TestResult<T> {
    Err(TestError(text.into()))
}

/// Returns a test failure with the message from `text` if the condition is false.
pub(crate) fn ensure(so: bool, text: impl FnOnce() -> String) -> TestResult {
    if so { Ok(()) } else { Err(TestError(text())) }
}

/// Returns the elements of a JSON array. Any other value has none.
pub(crate) fn elements(array: &serde_json::Value) -> impl Iterator<Item = &serde_json::Value> {
    array.as_array().into_iter().flatten()
}

/// The timeout for all waits. It is generous so that tests pass on a busy machine.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_secs(90);

/// The command that gives a host the group and the user that the package would create.
const ADD_ACCOUNTS: &str = "getent group haclient || groupadd --system haclient; \
    getent passwd hacluster || useradd --system --gid haclient --no-create-home hacluster";

/// The directory with the hosts' disks, used to report the logs of a test that times out.
static DIRECTORY: Mutex<Option<PathBuf>> = Mutex::new(None);

/// Starts a thread that, after `time`, reports a failure and aborts the process, which also ends
/// the simulated hosts.
pub(crate) fn start_test_timeout(time: Duration, report: fn(&str)) {
    std::thread::spawn(move || {
        pause(time);
        let directory = DIRECTORY.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let logs = directory.map(|directory| logs(&directory)).unwrap_or_default();
        let text =
            format!("the story took more than {} s\n{}\n{logs}", time.as_secs(), processes());
        report(&text);
        std::process::abort();
    });
}

/// Lists the processes of all simulated hosts with their states and wait channels.
fn processes() -> String {
    let listed = Command::new("ps").args(["-eo", "pid,ppid,stat,wchan:24,etimes,args"]).output();
    listed.map_or_else(
        |e| e.to_string(),
        |output| String::from_utf8_lossy(&output.stdout).into_owned(),
    )
}

/// The fixture of one test: the simulated hosts, their power switch, and the journal in which the
/// test resource agent records its operations.
pub(crate) struct World {
    pub(crate) cluster: Cluster,
    pub(crate) journal: Journal,
    pub(crate) power: PowerSwitch,
    directory: PathBuf,
}

impl World {
    /// Boots hosts that run pcsd but have no cluster yet.
    pub(crate) fn boot(nodes: u8, links: u8) -> TestResult<Self> {
        Self::boot_with(ClusterPlan { nodes, links, token_ms: Some(1000), own_agents: false })
    }

    fn boot_with(plan: ClusterPlan) -> TestResult<Self> {
        let directory = lab::enter::directory();
        *DIRECTORY.lock().unwrap_or_else(PoisonError::into_inner) = Some(directory.clone());
        let journal = Journal::install(&directory)?;
        let noted = journal.clone();
        // Record each power-off in the test agent's journal. Ignore write errors, because an
        // unwritable journal fails the test anyway.
        let power =
            PowerSwitch::install(&directory, move |host| drop(noted.record_host_lost(host)))?;
        let program = PathBuf::from(crate::program::path());
        let cluster = match Cluster::boot(plan, &program, &directory) {
            Ok(cluster) => cluster,
            Err(error) => {
                let TestError(text) = error.into();
                return fail_test(format!("{text}\n{}", logs(&directory)));
            }
        };
        for number in 0..cluster.lab.hosts().len() {
            cluster.must(number, ADD_ACCOUNTS)?;
        }
        Ok(Self { cluster, journal, power, directory })
    }

    /// Runs a test on freshly booted hosts. A failure message includes the hosts' logs.
    pub(crate) fn with_hosts(
        nodes: u8,
        links: u8,
        test: impl FnOnce(&mut Self) -> TestResult,
    ) -> TestResult {
        Self::boot(nodes, links)?.run_test(test)
    }

    /// Like [`Self::with_hosts`], with one link and another token timeout.
    pub(crate) fn with_token(
        nodes: u8,
        token: Duration,
        test: impl FnOnce(&mut Self) -> TestResult,
    ) -> TestResult {
        let token_ms = u64::try_from(token.as_millis()).ok();
        Self::boot_with(ClusterPlan { nodes, links: 1, token_ms, own_agents: false })?
            .run_test(test)
    }

    fn run_test(mut self, test: impl FnOnce(&mut Self) -> TestResult) -> TestResult {
        // Put the failure message last, because truncated output usually keeps the end.
        test(&mut self)
            .or_else(|TestError(text)| fail_test(format!("{}\n{text}", logs(&self.directory))))
    }

    fn form(&self) -> TestResult {
        self.cluster.set_up("mycluster")?;
        self.cluster.start_all()?;
        self.run_ok(0, "pcs cluster enable --all")?;
        self.run_ok(0, "pcs property set stonith-enabled=false").map(drop)
    }

    /// Runs a test on a running two-node cluster that has only the built-in resource agents.
    pub(crate) fn without_installed_agents(
        test: impl FnOnce(&mut Self) -> TestResult,
    ) -> TestResult {
        let plan = ClusterPlan { nodes: 2, links: 1, token_ms: Some(1000), own_agents: true };
        Self::boot_with(plan)?.run_test(|world| {
            world.form()?;
            test(world)
        })
    }

    /// Runs a test on a running cluster that starts at boot and has fencing disabled.
    pub(crate) fn with_cluster(
        nodes: u8,
        links: u8,
        test: impl FnOnce(&mut Self) -> TestResult,
    ) -> TestResult {
        Self::with_hosts(nodes, links, |world| {
            world.form()?;
            test(world)
        })
    }

    /// Runs a test on a running cluster with a fence device for all nodes.
    pub(crate) fn with_fencing(
        nodes: u8,
        test: impl FnOnce(&mut Self) -> TestResult,
    ) -> TestResult {
        Self::with_hosts(nodes, 1, |world| {
            world.cluster.set_up("mycluster")?;
            world.cluster.start_all()?;
            world.run_ok(0, "pcs cluster enable --all")?;
            world.run_ok(0, "pcs stonith create power fence_lab")?;
            world.wait_started(0, "power")?;
            test(world)
        })
    }

    /// Returns the number of hosts.
    pub(crate) fn count(&self) -> usize {
        self.cluster.lab.hosts().len()
    }

    pub(crate) fn host(&self, number: usize) -> &Host {
        &self.cluster.lab.hosts()[number]
    }

    pub(crate) fn name(&self, number: usize) -> &str {
        self.host(number).name()
    }

    /// Runs a command on a host without checking its exit status.
    pub(crate) fn run(&self, number: usize, line: &str) -> TestResult<CommandOutput> {
        let output = self.cluster.run(number, line)?;
        if std::env::var_os("SYSTOLE_E2E_SHOW").is_some() {
            show(&format!("{}# {line}\n{}", self.name(number), output.combined()));
        }
        Ok(output)
    }

    /// Runs a command that must succeed.
    pub(crate) fn run_ok(&self, number: usize, line: &str) -> TestResult<CommandOutput> {
        let output = self.run(number, line)?;
        ensure(output.code == 0, || {
            format!(
                "{}# {line}\nfailed with {}:\n{}",
                self.name(number),
                output.code,
                output.combined()
            )
        })?;
        Ok(output)
    }

    /// Writes an executable file on a host.
    pub(crate) fn install(&self, number: usize, path: &str, script: &str) -> TestResult {
        self.host(number).write_file(path, script)?;
        self.run_ok(number, &format!("chmod 755 {path}")).map(drop)
    }

    /// Runs a command that must succeed and print all `needles`.
    pub(crate) fn expect_output(
        &self,
        number: usize,
        line: &str,
        needles: &[&str],
    ) -> TestResult<CommandOutput> {
        let output = self.run_ok(number, line)?;
        self.check_output(number, line, &output, needles)?;
        Ok(output)
    }

    /// Runs a command that must fail and print all `needles`.
    pub(crate) fn expect_failure(
        &self,
        number: usize,
        line: &str,
        needles: &[&str],
    ) -> TestResult<CommandOutput> {
        let output = self.run(number, line)?;
        ensure(output.code > 0, || {
            format!(
                "{}# {line}\nshould have failed, but its status is {}:\n{}",
                self.name(number),
                output.code,
                output.combined()
            )
        })?;
        self.check_output(number, line, &output, needles)?;
        Ok(output)
    }

    fn check_output(
        &self,
        number: usize,
        line: &str,
        output: &CommandOutput,
        needles: &[&str],
    ) -> TestResult {
        let text = output.combined();
        let absent = needles.iter().find(|needle| !text.contains(*needle));
        absent.map_or(Ok(()), |needle| {
            fail_test(format!("{}# {line}\ndoes not say `{needle}`:\n{text}", self.name(number)))
        })
    }

    /// Repeats a command until its output satisfies the predicate.
    pub(crate) fn until(
        &self,
        number: usize,
        line: &str,
        what: &str,
        predicate: impl FnMut(&CommandOutput) -> bool,
    ) -> TestResult {
        Ok(self.cluster.wait(number, WAIT_TIMEOUT, what, predicate, line)?)
    }

    /// Repeats a command until its output contains all `needles`.
    pub(crate) fn until_output(&self, number: usize, line: &str, needles: &[&str]) -> TestResult {
        let all = needles.join("` and `");
        self.until(number, line, &format!("`{all}`"), |output| {
            let text = output.combined();
            needles.iter().all(|needle| text.contains(needle))
        })
    }

    /// Repeats a command until its output no longer contains `needle`.
    pub(crate) fn until_absent(&self, number: usize, line: &str, needle: &str) -> TestResult {
        self.until(number, line, &format!("no `{needle}`"), |output| {
            !output.combined().contains(needle)
        })
    }

    /// Waits until the condition is true. `what` describes the condition in the timeout message.
    pub(crate) fn wait(
        &self,
        what: &str,
        mut condition: impl FnMut() -> TestResult<bool>,
    ) -> TestResult {
        wait_until(what, WAIT_TIMEOUT, &mut condition)
    }

    /// Returns the host that runs `resource`, or `None` if it is stopped or has a pending
    /// operation.
    ///
    /// Pacemaker's tools already report a resource as running while its start is pending.
    fn settled_location(&self, number: usize, resource: &str) -> TestResult<Option<usize>> {
        let home = self.cluster.host_of(number, resource)?;
        let operations = self.run(number, &format!("crm_resource -O -r {resource}"))?;
        if home.is_none() || operations.stdout.contains("): pending") {
            return Ok(None);
        }
        // A start that the executor has refused is no longer pending, either.
        Ok(self.cluster.host_of(number, resource)?.filter(|again| home == Some(*again)))
    }

    /// Waits until `resource` has finished starting, and returns the number of its host.
    pub(crate) fn wait_started(&self, number: usize, resource: &str) -> TestResult<usize> {
        let mut home = None;
        self.wait(&format!("{resource} to run"), || {
            home = self.settled_location(number, resource)?;
            Ok(home.is_some())
        })?;
        home.ok_or_else(|| TestError(format!("{resource} runs nowhere")))
    }

    /// Creates a resource with the test agent, waits until it runs, and returns its host.
    pub(crate) fn start_resource(&self, id: &str) -> TestResult<usize> {
        self.run_ok(0, &format!("pcs resource create {id} ocf:test:journal"))?;
        self.wait_started(0, id)
    }

    /// Waits until `resource` has finished starting on the host `home`.
    pub(crate) fn wait_started_on(&self, number: usize, resource: &str, home: usize) -> TestResult {
        self.wait(&format!("{resource} to run on {}", self.name(home)), || {
            Ok(self.settled_location(number, resource)? == Some(home))
        })
    }

    /// Waits until `resource` has finished starting on a host other than `from`.
    pub(crate) fn wait_moved(&self, number: usize, resource: &str, from: usize) -> TestResult {
        self.wait(&format!("{resource} to run elsewhere than on {}", self.name(from)), || {
            Ok(self.settled_location(number, resource)?.is_some_and(|now| now != from))
        })
    }

    /// Moves a stopped node's state directory to a 16 MiB tmpfs and starts the node.
    pub(crate) fn start_on_small_disk(&self, number: usize) -> TestResult {
        self.run_ok(
            number,
            "cp -a /var/lib/pacemaker /run/copy && mount -t tmpfs -o size=16m,mode=755 none \
             /var/lib/pacemaker && cp -a /run/copy/. /var/lib/pacemaker/",
        )?;
        self.run_ok(number, "pcs cluster start").map(drop)
    }

    /// Fills the file system that holds `/var/lib/pacemaker` on a host.
    pub(crate) fn fill_the_disk(&self, number: usize) -> TestResult {
        self.run(number, "head -c 20m /dev/zero > /var/lib/pacemaker/full 2>/dev/null").map(drop)
    }

    /// Waits until the given node sees no pending actions or scheduler runs.
    pub(crate) fn until_idle(&self, number: usize) -> TestResult {
        self.run_ok(number, "crm_resource --wait --timeout 60s").map(drop)
    }

    /// Waits until two nodes have the same configuration.
    ///
    /// A change is acknowledged once a majority has it, so an immediate query on another node may
    /// return stale data.
    pub(crate) fn catch_up(&self, number: usize, with: usize) -> TestResult {
        let of = |host| self.run_ok(host, "cibadmin -Q --scope configuration").map(|s| s.stdout);
        self.wait("the same configuration on both", || Ok(of(number)? == of(with)?))
    }

    /// Waits until the given node sees `count` nodes online and a DC.
    pub(crate) fn wait_online(&self, number: usize, count: usize) -> TestResult {
        self.cluster.wait_online(number, count, WAIT_TIMEOUT)?;
        self.wait("a DC", || Ok(self.cluster.dc(number)?.is_some()))
    }

    /// Waits until the given node sees a DC, and returns the DC's host number.
    pub(crate) fn dc(&self, number: usize) -> TestResult<usize> {
        let mut dc = None;
        self.wait("a DC", || {
            dc = self.cluster.dc(number)?;
            Ok(dc.is_some())
        })?;
        dc.ok_or_else(|| TestError("there is no DC".to_owned()))
    }

    /// Simulates a power loss of a host, and records it in the journal of the test resource agent.
    pub(crate) fn crash(&mut self, number: usize) -> TestResult {
        let name = self.name(number).to_owned();
        let journal = &self.journal;
        Ok(self.cluster.lab.host(&name)?.crash_and(|| journal.record_host_lost(&name))??)
    }

    /// Reboots a host, and waits until `observer` sees `count` nodes online.
    pub(crate) fn rejoin(&mut self, number: usize, observer: usize, count: usize) -> TestResult {
        self.cluster.reboot(number)?;
        self.wait_online(observer, count)
    }

    /// Checks that no resource was ever active on two hosts at once.
    pub(crate) fn check_never_active_twice(&self) -> TestResult {
        Ok(self.journal.check_never_twice()?)
    }

    /// Returns the log of a host's node daemon and executor.
    pub(crate) fn log(&self, number: usize) -> String {
        self.cluster.log(number)
    }

    /// Returns the command-line pattern that matches the node daemon, executor or scheduler
    /// process.
    pub(crate) fn role(role: &str) -> String {
        format!("systole {role}")
    }
}

/// Polls a condition until it is true or the timeout expires.
pub(crate) fn wait_until(
    what: &str,
    timeout: Duration,
    condition: &mut dyn FnMut() -> TestResult<bool>,
) -> TestResult {
    let deadline = Instant::now() + timeout;
    while !condition()? {
        if Instant::now() > deadline {
            return fail_test(format!("waited {} s for {what}", timeout.as_secs()));
        }
        pause(Duration::from_millis(20));
    }
    Ok(())
}

/// Returns the last lines of every log on every host.
fn logs(directory: &std::path::Path) -> String {
    let mut text = format!("\nThe hosts' disks are kept in {}\n", directory.display());
    let listed = Command::new("find")
        .arg(directory)
        .args(["-type", "f", "-size", "+0", "(", "-name", "*.log", "-o", "-name", "*.out", "-o"])
        .args(["-path", "*/systole-lab-*/journal", "!", "-path", "*/test-agent/*", ")"])
        .output();
    let Ok(listed) = listed else { return text };
    let mut files: Vec<&str> =
        std::str::from_utf8(&listed.stdout).unwrap_or_default().lines().collect();
    files.sort_unstable();
    for file in files {
        let whole = std::fs::read(file).unwrap_or_default();
        let whole = String::from_utf8_lossy(&whole);
        let lines: Vec<&str> = whole.lines().collect();
        let shown = &lines[lines.len().saturating_sub(LOG_LINES)..];
        // Writing to a `String` cannot fail.
        let _infallible = writeln!(text, "--- {file}\n{}", shown.join("\n"));
    }
    text
}

#[allow(clippy::print_stderr, reason = "the output of the test harness")]
pub(crate) fn show(text: &str) {
    eprintln!("{text}");
}

/// The number of lines from the end of each log that a failure report shows.
const LOG_LINES: usize = 60;

#[allow(clippy::disallowed_methods, reason = "a test has no executor to block")]
pub(crate) fn pause(time: Duration) {
    std::thread::sleep(time);
}
