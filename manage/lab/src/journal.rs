//! The test agent `ocf:test:journal`, which logs its actions to a file that all hosts share, and
//! safety checks on that journal.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use crate::error::{LabError, io_error};
use crate::overlay;

/// The directory of the OCF agents.
const AGENTS: &str = "/usr/lib/ocf/resource.d";

/// The script of `ocf:test:journal`. It logs the beginning and end of each action and can be
/// configured to be slow.
const SCRIPT: &str = r#"#!/bin/sh
# Journal of every action: HOST RESOURCE ACTION begin|end
journal=@JOURNAL@
note() { echo "$(hostname) $OCF_RESOURCE_INSTANCE $1 $2" >> "$journal"; }
state="/run/test-$OCF_RESOURCE_INSTANCE"
case "$1" in
meta-data)
    name=${0##*/} roles=
    [ "$name" = journal ] || roles='<action name="promote" timeout="60s"/><action name="demote" timeout="60s"/>'
    cat <<END
<?xml version="1.0"?>
<resource-agent name="$name" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Keeps a journal of what is done to it.</longdesc>
  <shortdesc lang="en">Journal</shortdesc>
  <parameters>
    <parameter name="start_time"><longdesc lang="en">Seconds a start takes</longdesc>
      <shortdesc lang="en">Time of a start</shortdesc><content type="string" default="0"/></parameter>
    <parameter name="stop_time"><longdesc lang="en">Seconds a stop takes</longdesc>
      <shortdesc lang="en">Time of a stop</shortdesc><content type="string" default="0"/></parameter>
    <parameter name="slow_on"><longdesc lang="en">The only node that takes its time; all do when empty</longdesc>
      <shortdesc lang="en">Slow node</shortdesc><content type="string" default=""/></parameter>
    <parameter name="stop_fails"><longdesc lang="en">Anything: a stop does nothing and fails</longdesc>
      <shortdesc lang="en">Failing stop</shortdesc><content type="string" default=""/></parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/><action name="stop" timeout="60s"/>$roles
    <action name="monitor" timeout="20s" interval="10s" depth="0"/>
    <action name="meta-data" timeout="5s"/><action name="validate-all" timeout="5s"/>
  </actions>
</resource-agent>
END
    exit 0;;
esac
slow() {
    [ -z "$OCF_RESKEY_slow_on" ] || [ "$OCF_RESKEY_slow_on" = "$(hostname)" ] || return 0
    [ "${1:-0}" = 0 ] || sleep "$1"
}
case "$1" in
start) note start begin; slow "$OCF_RESKEY_start_time"; : > "$state"; note start end;;
stop) note stop begin; [ -z "$OCF_RESKEY_stop_fails" ] || exit 1; slow "$OCF_RESKEY_stop_time"; rm -f "$state"; note stop end;;
promote) [ -e "$state" ] || exit 7; note promote begin; slow "$OCF_RESKEY_start_time"; [ -e "$state" ] || exit 7; echo promoted > "$state"; note promote end;;
demote) note demote begin; slow "$OCF_RESKEY_stop_time"; [ ! -e "$state" ] || : > "$state"; note demote end;;
monitor) [ -e "$state" ] || exit 7; [ ! -s "$state" ] || exit 8;;
validate-all) ;;
*) exit 3;;
esac
exit 0
"#;

/// One line of the log in which the test agent records its actions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub host: String,
    /// The resource ID, or `*` for an entry about the whole host.
    pub resource: String,
    /// The action and its stage, such as `start begin` or `stop end`.
    pub what: String,
}

impl Entry {
    pub fn parse(line: &str) -> Option<Self> {
        let mut words = line.splitn(3, ' ').map(str::to_owned);
        Some(Self { host: words.next()?, resource: words.next()?, what: words.next()? })
    }
}

/// A chronological log of the test agent's actions on all hosts.
#[derive(Clone, Debug)]
pub struct Journal {
    path: PathBuf,
}

impl Journal {
    /// Creates the shared action log and installs the agent `ocf:test:journal` for simulated hosts
    /// that boot later.
    ///
    /// The agent is installed in an overlay mount, so the real machine is not modified.
    pub fn install(directory: &Path) -> Result<Self, LabError> {
        let path = directory.join("journal");
        fs::write(&path, "").map_err(io_error("make the journal"))?;
        let script = SCRIPT.replace("@JOURNAL@", &path.display().to_string());
        overlay::add_agent(&directory.join("test-agent"), AGENTS, "test/journal", &script)?;
        Ok(Self { path })
    }

    /// Installs the script of `ocf:test:journal` under the name `ocf:test:roles`, under which it
    /// also advertises `promote` and `demote`.
    pub fn install_promotable(&self) -> Result<(), LabError> {
        // The directory exists only in this lab's overlay, so the real machine is not modified.
        std::os::unix::fs::symlink("journal", Path::new(AGENTS).join("test/roles"))
            .map_err(io_error("install the agent ocf:test:roles"))
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Records that a host lost power, which ends all resources on that host.
    pub fn record_host_lost(&self, host: &str) -> Result<(), LabError> {
        use std::io::Write as _;
        let file = fs::OpenOptions::new().append(true).open(&self.path);
        // Use a single write so that concurrent lines do not interleave.
        file.and_then(|mut file| file.write_all(format!("{host} * lost end\n").as_bytes()))
            .map_err(io_error("write the journal"))
    }

    /// Returns a shell command that appends an `alive` entry for its host to the journal every 50
    /// ms.
    pub fn signs_of_life(&self) -> String {
        let note = format!("echo \"$(hostname) * alive\" >> {}", self.path.display());
        format!("setsid sh -c 'while {note}; do sleep 0.05; done' < /dev/null > /dev/null 2>&1 &")
    }

    /// Checks that `host` was dead before `resource` started on another host. The shell command from
    /// [`Self::signs_of_life`] must have been started on `host`.
    ///
    /// # Errors
    /// Returns an error if `host` was still alive, or if the resource never started elsewhere.
    pub fn check_ended_before_start(&self, host: &str, resource: &str) -> Result<(), LabError> {
        let entries = self.entries()?;
        let last = entries.iter().rposition(|entry| entry.host == host && entry.what == "alive");
        let start = entries.iter().position(|entry| {
            entry.host != host && entry.resource == resource && entry.what == "start begin"
        });
        match (last, start) {
            (Some(last), Some(start)) if last < start => Ok(()),
            (last, start) => Err(LabError::Journal(format!(
                "the last sign of life of {host} is in line {last:?}, the start of {resource} elsewhere in line {start:?}"
            ))),
        }
    }

    /// Returns all entries written so far.
    pub fn entries(&self) -> Result<Vec<Entry>, LabError> {
        let text = fs::read_to_string(&self.path).map_err(io_error("read the journal"))?;
        Ok(text.lines().filter_map(Entry::parse).collect())
    }

    /// Returns the entries of a resource, formatted as `HOST: ACTION begin|end`.
    pub fn entries_of(&self, resource: &str) -> Result<Vec<String>, LabError> {
        let entries = self.entries()?.into_iter();
        let mine = entries.filter(|entry| entry.resource == resource);
        Ok(mine.map(|entry| format!("{}: {}", entry.host, entry.what)).collect())
    }

    /// Counts the entries of a resource that have the given action and stage.
    pub fn count(&self, resource: &str, what: &str) -> Result<usize, LabError> {
        let entries = self.entries()?;
        Ok(entries.iter().filter(|entry| entry.resource == resource && entry.what == what).count())
    }

    /// Returns the number of entries.
    pub fn length(&self) -> Result<usize, LabError> {
        Ok(self.entries()?.len())
    }

    /// Checks that no resource was ever active on two hosts at once.
    pub fn check_never_twice(&self) -> Result<(), LabError> {
        check_never_twice(&self.entries()?)
    }
}

/// Checks that no resource was ever active on two hosts at once.
///
/// A resource counts as active from the beginning of its start until the end of its stop or the
/// loss of the host.
fn check_never_twice(entries: &[Entry]) -> Result<(), LabError> {
    let mut active: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (line, entry) in entries.iter().enumerate() {
        let host = entry.host.as_str();
        match entry.what.as_str() {
            "lost end" => {
                active.values_mut().for_each(|hosts| hosts.retain(|other| *other != host))
            }
            "stop end" => {
                active.entry(&entry.resource).or_default().retain(|other| *other != host);
            }
            "start begin" => {
                let hosts = active.entry(&entry.resource).or_default();
                if !hosts.contains(&host) {
                    hosts.push(host);
                }
                if hosts.len() > 1 {
                    return Err(LabError::Journal(format!(
                        "{} is active on {} at line {} of the journal",
                        entry.resource,
                        hosts.join(" and "),
                        line + 1
                    )));
                }
            }
            _ => {}
        }
    }
    Ok(())
}

/// Verifies that `check_never_twice` accepts valid sample journals and rejects invalid ones.
pub fn self_test() -> Result<(), LabError> {
    let entries =
        |lines: &[&str]| lines.iter().copied().filter_map(Entry::parse).collect::<Vec<_>>();
    let began = ["ser1 a start begin", "ser1 a start end"];
    let elsewhere = ["ser2 a start begin"];
    let stopped = ["ser1 a stop begin", "ser1 a stop end"];
    let half_stopped = ["ser1 a stop begin"];
    let record_host_lost = ["ser1 * lost end"];
    for (between, fine) in
        [(&[][..], false), (&half_stopped, false), (&stopped, true), (&record_host_lost, true)]
    {
        let lines = [&began[..], between, &elsewhere].concat();
        if check_never_twice(&entries(&lines)).is_ok() != fine {
            return Err(LabError::Journal(format!("misjudged: {lines:?}")));
        }
    }
    Ok(())
}
