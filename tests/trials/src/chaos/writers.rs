//! A process on each host that continuously changes the configuration and records each acknowledged
//! change.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::Child;

use super::event::HostId;
use super::violation::Violation;
use lab::cluster::Cluster;
use lab::{LabError, io_error};

/// The number of cluster properties that each host updates in turn.
const PROPERTIES: u32 = 5;

/// The background processes, one per host, that keep changing cluster properties.
#[derive(Debug)]
pub(super) struct Writers {
    directory: PathBuf,
    children: BTreeMap<HostId, Child>,
}

impl Writers {
    pub(super) fn new(directory: PathBuf) -> Self {
        Self { directory, children: BTreeMap::new() }
    }

    fn notes(&self, host: HostId) -> PathBuf {
        self.directory.join(format!("acknowledged-{host}"))
    }

    /// Starts a process on `host` that keeps changing cluster properties and records each
    /// acknowledged change. It exits when the host goes down.
    pub(super) fn start(&mut self, cluster: &Cluster, host: HostId) -> Result<(), LabError> {
        let notes = self.notes(host);
        let first = fs::read_to_string(&notes).unwrap_or_default().lines().count() * 1000;
        let line = format!(
            "n={first}; while :; do n=$((n+1)); k=chaos-{host}-$((n%{PROPERTIES})); crm_attribute --type crm_config \
             --name $k --update $n >/dev/null 2>&1 && echo $k $n >> {}; sleep 0.2; done",
            notes.display()
        );
        let child = cluster.command(host.0, &line)?.spawn().map_err(io_error("start a writer"))?;
        if let Some(mut former) = self.children.insert(host, child) {
            reap(&mut former);
        }
        Ok(())
    }

    /// Returns the newest acknowledged value of each property.
    pub(super) fn acknowledged(&self) -> Acknowledged {
        let notes = self.children.keys().map(|host| fs::read_to_string(self.notes(*host)));
        Acknowledged::parse(&notes.flatten().collect::<String>())
    }
}

impl Drop for Writers {
    fn drop(&mut self) {
        self.children.values_mut().for_each(reap);
    }
}

/// Kills and reaps a child process, ignoring errors.
pub(super) fn reap(child: &mut Child) {
    let _gone = child.kill();
    let _reaped = child.wait();
}

/// The newest acknowledged value of each property. Values only grow.
#[derive(Debug)]
pub(super) struct Acknowledged(BTreeMap<String, u64>);

impl Acknowledged {
    fn parse(notes: &str) -> Self {
        let lines = notes.lines().filter_map(|line| line.split_once(' '));
        Self(
            lines
                .filter_map(|(name, value)| Some((name.to_owned(), value.parse().ok()?)))
                .collect(),
        )
    }

    /// Checks that each property in a host's `crm_config` section has its acknowledged value or a
    /// later one.
    pub(super) fn check(&self, host: HostId, section: &str) -> Result<(), Violation> {
        for (property, value) in &self.0 {
            let rest = section.split(&format!("name=\"{property}\" value=\"")).nth(1);
            let found = rest.and_then(|rest| rest.split('"').next()?.parse().ok());
            if found < Some(*value) {
                let property = property.clone();
                return Err(Violation::LostChange { property, value: *value, host, found });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_older_or_missing_value_is_a_lost_change() {
        let acknowledged = Acknowledged::parse("k 5\nk 10\n");
        let has = |section| acknowledged.check(HostId(0), section).is_ok();
        assert!(has(r#"<nvpair name="k" value="10"/>"#));
        assert!(has(r#"<nvpair name="k" value="15"/>"#));
        assert!(!has(r#"<nvpair name="k" value="5"/>"#));
        assert!(!has("<crm_config/>"));
    }
}
