//! The fixture for end-to-end tests: lab hosts running Systole, command assertions, and waits with
//! timeouts.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use lab::{Cluster, ClusterPlan, Host, Journal, LabError, PowerSwitch, Said};

/// The result of an end-to-end test or helper.
pub(crate) type Told<T = ()> = Result<T, Trouble>;

/// The failure message of a test.
#[derive(Debug)]
pub(crate) struct Trouble(pub(crate) String);

impl From<LabError> for Trouble {
    fn from(error: LabError) -> Self {
        Self(model::with_causes(&error))
    }
}

impl From<std::io::Error> for Trouble {
    fn from(error: std::io::Error) -> Self {
        Self(error.to_string())
    }
}

impl From<String> for Trouble {
    fn from(text: String) -> Self {
        Self(text)
    }
}

/// Returns a test failure with the given message.
pub(crate) fn wrong<T>(text: impl Into<String>) -> Told<T> {
    Err(Trouble(text.into()))
}

/// Returns a test failure with the message from `text` if the condition is false.
pub(crate) fn want(so: bool, text: impl FnOnce() -> String) -> Told {
    if so { Ok(()) } else { Err(Trouble(text())) }
}

/// The timeout for all waits. It is generous so that tests pass on a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(90);

/// Returns a missing prerequisite of the lab and how to install it, or `None` if the tests can run.
pub(crate) fn missing() -> Option<String> {
    if let Err(error) = lab::enter::check() {
        return Some(error.to_string());
    }
    if !lab::enter::is_root() {
        return Some("the tutorial's agents use `su` and `chown`: run as root".to_owned());
    }
    if !std::path::Path::new("/usr/lib/ocf/resource.d/heartbeat/IPaddr2").exists() {
        return Some(
            "IPaddr2 is not installed; on Debian: apt-get install resource-agents".to_owned(),
        );
    }
    [("script", "bsdutils"), ("ss", "iproute2"), ("python3", "python3")]
        .into_iter()
        .find(|(program, _)| lab::enter::find_program(program).is_none())
        .map(|(program, package)| {
            format!("`{program}` is not installed; on Debian: apt-get install {package}")
        })
}

/// The directory with the hosts' disks, used to report the logs of a test that times out.
static DIRECTORY: Mutex<Option<PathBuf>> = Mutex::new(None);

/// Starts a thread that reports a failure and aborts the process, and thus the lab, after `time`.
pub(crate) fn limit(time: Duration, report: fn(&str)) {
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

/// Lists the lab's processes with their states and wait channels.
fn processes() -> String {
    let listed = Command::new("ps").args(["-eo", "pid,ppid,stat,wchan:24,etimes,args"]).output();
    listed.map_or_else(|e| e.to_string(), |said| String::from_utf8_lossy(&said.stdout).into_owned())
}

/// The fixture of one test: the lab hosts, their power switch and the test agent's journal.
pub(crate) struct World {
    pub(crate) cluster: Cluster,
    pub(crate) journal: Journal,
    pub(crate) power: PowerSwitch,
    directory: PathBuf,
}

impl World {
    /// Boots hosts that run pcsd but have no cluster yet.
    pub(crate) fn boot(nodes: u8, links: u8) -> Told<Self> {
        Self::boot_with(ClusterPlan { nodes, links, token_ms: Some(1000), own_agents: false })
    }

    fn boot_with(plan: ClusterPlan) -> Told<Self> {
        let directory = lab::enter::directory();
        *DIRECTORY.lock().unwrap_or_else(PoisonError::into_inner) = Some(directory.clone());
        let journal = Journal::install(&directory)?;
        let noted = journal.clone();
        // Ignore write errors, because an unwritable journal fails the test anyway.
        let power = PowerSwitch::install(&directory, move |host| drop(noted.lost(host)))?;
        let program = PathBuf::from(crate::program::path());
        let cluster = match Cluster::boot(plan, &program, &directory) {
            Ok(cluster) => cluster,
            Err(error) => {
                let Trouble(text) = error.into();
                return wrong(format!("{text}\n{}", logs(&directory)));
            }
        };
        Ok(Self { cluster, journal, power, directory })
    }

    /// Runs a test on freshly booted hosts. A failure message includes the hosts' logs.
    pub(crate) fn tell(nodes: u8, links: u8, story: impl FnOnce(&mut Self) -> Told) -> Told {
        Self::boot(nodes, links)?.told(story)
    }

    fn told(mut self, story: impl FnOnce(&mut Self) -> Told) -> Told {
        // Put the failure message last, because truncated output usually keeps the end.
        story(&mut self)
            .or_else(|Trouble(text)| wrong(format!("{}\n{text}", logs(&self.directory))))
    }

    fn form(&self) -> Told {
        self.cluster.set_up("mycluster")?;
        self.cluster.start_all()?;
        self.does(0, "pcs cluster enable --all")?;
        self.does(0, "pcs property set stonith-enabled=false").map(drop)
    }

    /// Runs a test on a running two-node cluster that has only the built-in resource agents.
    pub(crate) fn tell_without_installed_agents(story: impl FnOnce(&mut Self) -> Told) -> Told {
        let plan = ClusterPlan { nodes: 2, links: 1, token_ms: Some(1000), own_agents: true };
        Self::boot_with(plan)?.told(|world| {
            world.form()?;
            story(world)
        })
    }

    /// Runs a test on a running cluster that starts at boot and has fencing disabled.
    pub(crate) fn tell_formed(nodes: u8, links: u8, story: impl FnOnce(&mut Self) -> Told) -> Told {
        Self::tell(nodes, links, |world| {
            world.form()?;
            story(world)
        })
    }

    /// Runs a test on a running cluster with a fence device for all nodes.
    pub(crate) fn tell_fenced(nodes: u8, story: impl FnOnce(&mut Self) -> Told) -> Told {
        Self::tell(nodes, 1, |world| {
            world.cluster.set_up("mycluster")?;
            world.cluster.start_all()?;
            world.does(0, "pcs cluster enable --all")?;
            world.does(0, "pcs stonith create power fence_lab")?;
            world.started(0, "power")?;
            story(world)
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
    pub(crate) fn run(&self, number: usize, line: &str) -> Told<Said> {
        let said = self.cluster.run(number, line)?;
        if std::env::var_os("SYSTOLE_E2E_SHOW").is_some() {
            show(&format!("{}# {line}\n{}", self.name(number), said.both()));
        }
        Ok(said)
    }

    /// Runs a command that must succeed.
    pub(crate) fn does(&self, number: usize, line: &str) -> Told<Said> {
        let said = self.run(number, line)?;
        want(said.code == 0, || {
            format!("{}# {line}\nfailed with {}:\n{}", self.name(number), said.code, said.both())
        })?;
        Ok(said)
    }

    /// Runs a command that must succeed and print all `needles`.
    pub(crate) fn says(&self, number: usize, line: &str, needles: &[&str]) -> Told<Said> {
        let said = self.does(number, line)?;
        self.holds(number, line, &said, needles)?;
        Ok(said)
    }

    /// Runs a command that must fail and print all `needles`.
    pub(crate) fn refuses(&self, number: usize, line: &str, needles: &[&str]) -> Told<Said> {
        let said = self.run(number, line)?;
        want(said.code > 0, || {
            format!(
                "{}# {line}\nshould have failed, but its status is {}:\n{}",
                self.name(number),
                said.code,
                said.both()
            )
        })?;
        self.holds(number, line, &said, needles)?;
        Ok(said)
    }

    fn holds(&self, number: usize, line: &str, said: &Said, needles: &[&str]) -> Told {
        let text = said.both();
        let absent = needles.iter().find(|needle| !text.contains(*needle));
        absent.map_or(Ok(()), |needle| {
            wrong(format!("{}# {line}\ndoes not say `{needle}`:\n{text}", self.name(number)))
        })
    }

    /// Repeats a command until its output satisfies the predicate.
    pub(crate) fn until(
        &self,
        number: usize,
        line: &str,
        what: &str,
        is_it: impl FnMut(&Said) -> bool,
    ) -> Told {
        Ok(self.cluster.wait(number, PATIENCE, what, is_it, line)?)
    }

    /// Repeats a command until its output contains all `needles`.
    pub(crate) fn until_says(&self, number: usize, line: &str, needles: &[&str]) -> Told {
        let all = needles.join("` and `");
        self.until(number, line, &format!("`{all}`"), |said| {
            let text = said.both();
            needles.iter().all(|needle| text.contains(needle))
        })
    }

    /// Repeats a command until its output no longer contains `needle`.
    pub(crate) fn until_silent(&self, number: usize, line: &str, needle: &str) -> Told {
        self.until(number, line, &format!("no `{needle}`"), |said| !said.both().contains(needle))
    }

    /// Waits until the condition is true. `what` describes the condition in the timeout message.
    pub(crate) fn wait(&self, what: &str, mut is_so: impl FnMut() -> Told<bool>) -> Told {
        wait_until(what, PATIENCE, &mut is_so)
    }

    /// Returns the host that runs `resource`, or `None` if it is stopped or has a pending
    /// operation.
    ///
    /// Pacemaker's tools already report a resource as running while its start is pending.
    fn at_home(&self, number: usize, resource: &str) -> Told<Option<usize>> {
        let home = self.cluster.home_of(number, resource)?;
        let operations = self.run(number, &format!("crm_resource -O -r {resource}"))?;
        Ok(home.filter(|_| !operations.stdout.contains("): pending")))
    }

    /// Waits until `resource` has finished starting, and returns the number of its host.
    pub(crate) fn started(&self, number: usize, resource: &str) -> Told<usize> {
        let mut home = None;
        self.wait(&format!("{resource} to run"), || {
            home = self.at_home(number, resource)?;
            Ok(home.is_some())
        })?;
        home.ok_or_else(|| Trouble(format!("{resource} runs nowhere")))
    }

    /// Waits until `resource` has finished starting on the host `home`.
    pub(crate) fn started_on(&self, number: usize, resource: &str, home: usize) -> Told {
        self.wait(&format!("{resource} to run on {}", self.name(home)), || {
            Ok(self.at_home(number, resource)? == Some(home))
        })
    }

    /// Waits until `resource` has finished starting on a host other than `from`.
    pub(crate) fn moved(&self, number: usize, resource: &str, from: usize) -> Told {
        self.wait(&format!("{resource} to run elsewhere than on {}", self.name(from)), || {
            Ok(self.at_home(number, resource)?.is_some_and(|now| now != from))
        })
    }

    /// Moves a stopped node's state directory to a 16 MiB tmpfs and starts the node.
    pub(crate) fn on_a_small_disk(&self, number: usize) -> Told {
        self.does(
            number,
            "cp -a /var/lib/pacemaker /run/copy && mount -t tmpfs -o size=16m,mode=755 none \
             /var/lib/pacemaker && cp -a /run/copy/. /var/lib/pacemaker/",
        )?;
        self.does(number, "pcs cluster start").map(drop)
    }

    /// Fills the file system that holds `/var/lib/pacemaker` on a host.
    pub(crate) fn fill_the_disk(&self, number: usize) -> Told {
        self.run(number, "head -c 20m /dev/zero > /var/lib/pacemaker/full 2>/dev/null").map(drop)
    }

    /// Waits until the given node sees no pending actions or scheduler runs.
    pub(crate) fn until_idle(&self, number: usize) -> Told {
        self.does(number, "crm_resource --wait --timeout 60s").map(drop)
    }

    /// Waits until two nodes have the same configuration.
    ///
    /// A change is acknowledged once a majority has it, so an immediate query on another node may
    /// return stale data.
    pub(crate) fn catch_up(&self, number: usize, with: usize) -> Told {
        let of = |host| self.does(host, "cibadmin -Q --scope configuration").map(|s| s.stdout);
        self.wait("the same configuration on both", || Ok(of(number)? == of(with)?))
    }

    /// Waits until the given node sees `count` nodes online and a DC.
    pub(crate) fn online(&self, number: usize, count: usize) -> Told {
        self.cluster.wait_online(number, count, PATIENCE)?;
        self.wait("a DC", || Ok(self.cluster.dc(number)?.is_some()))
    }

    /// Waits until the given node sees a DC, and returns the DC's host number.
    pub(crate) fn dc(&self, number: usize) -> Told<usize> {
        let mut dc = None;
        self.wait("a DC", || {
            dc = self.cluster.dc(number)?;
            Ok(dc.is_some())
        })?;
        dc.ok_or_else(|| Trouble("there is no DC".to_owned()))
    }

    /// Simulates a power loss of a host and records it in the journal.
    pub(crate) fn crash(&mut self, number: usize) -> Told {
        let name = self.name(number).to_owned();
        let journal = &self.journal;
        Ok(self.cluster.lab.host(&name)?.crash_and(|| journal.lost(&name))??)
    }

    /// Checks that no resource was ever active on two hosts at once.
    pub(crate) fn never_twice(&self) -> Told {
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
    patience: Duration,
    is_so: &mut dyn FnMut() -> Told<bool>,
) -> Told {
    let deadline = Instant::now() + patience;
    while !is_so()? {
        if Instant::now() > deadline {
            return wrong(format!("waited {} s for {what}", patience.as_secs()));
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

#[allow(clippy::print_stderr, reason = "asked for with SYSTOLE_E2E_SHOW")]
fn show(text: &str) {
    eprintln!("{text}");
}

/// The number of lines from the end of each log that a failure report shows.
const LOG_LINES: usize = 60;

#[allow(clippy::disallowed_methods, reason = "a test has no executor to block")]
pub(crate) fn pause(time: Duration) {
    std::thread::sleep(time);
}
