//! Passes the health of the real servers to the next instance of a load balancer (director), after
//! a restart or failover.
//!
//! Each instance keeps this state in one private node attribute. The other cluster members remember
//! the attributes of a lost node until it returns, so the next instance can still read them.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::process::Stdio;
use std::time::Duration;

use md5::{Digest as _, Md5};
use tokio::process::Command;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::State;
use crate::core::Settings;

/// The timeout for reading or writing the node attribute that holds the servers' states. After it,
/// the load balancer continues without that attribute.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// The time in seconds after which the server states saved by a stopped load balancer are too old
/// to reuse.
const STOPPED_MAX_S: i64 = 300;

/// The health of the real servers, as stored in a node attribute for the next instance of the load
/// balancer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Record {
    /// A counter that identifies the newest record. Each instance of the load balancer sets it one
    /// higher than the previous instance did.
    generation: u64,
    /// The Unix time at which the director stopped, or 0 if it has not stopped.
    stopped: i64,
    /// A digest of the servers' names.
    servers: String,
    /// One state for each server, in the order of the settings.
    states: Vec<State>,
    /// For each server, `true` if its host has responded to the ping of a UDP check.
    echoing: Vec<bool>,
}

/// The server states saved by the previous instance of this load balancer, before a restart or
/// failover.
#[derive(Debug)]
pub(super) struct Inherited {
    /// One state for each server, in the order of the settings.
    pub(super) states: Vec<State>,
    /// The hosts that have responded to the ping of a UDP check.
    pub(super) echoing: BTreeSet<IpAddr>,
}

const LETTERS: [(char, State); 3] = [('u', State::Up), ('d', State::Down), ('n', State::Unknown)];

impl Record {
    fn text(&self) -> String {
        let letter =
            |state: &State| LETTERS.iter().find(|(_, s)| s == state).map(|(letter, _)| *letter);
        let states: String = self.states.iter().filter_map(letter).collect();
        let mut text = format!("{} {} {} {states}", self.generation, self.stopped, self.servers);
        if self.echoing.contains(&true) {
            text.push(' ');
            text.extend(self.echoing.iter().map(|echoes| if *echoes { 'e' } else { '-' }));
        }
        text
    }

    fn parse(text: &str) -> Option<Self> {
        let state = |letter| LETTERS.iter().find(|(l, _)| *l == letter).map(|(_, state)| *state);
        let mut words = text.split(' ');
        Some(Self {
            generation: words.next()?.parse().ok()?,
            stopped: words.next()?.parse().ok()?,
            servers: words.next()?.to_owned(),
            states: words.next()?.chars().map(state).collect::<Option<_>>()?,
            echoing: words.next().unwrap_or_default().chars().map(|c| c == 'e').collect(),
        })
    }

    /// Returns the newest record in the output of `attrd_updater --query --all`.
    fn newest(output: &str) -> Option<Self> {
        let values =
            output.lines().filter_map(|line| line.split_once(" value=\"")?.1.strip_suffix('"'));
        values.filter_map(Self::parse).max_by_key(|record| record.generation)
    }

    /// Returns the saved server states if they are recent and `servers`, a digest of the server
    /// names, matches. Otherwise returns an empty list.
    fn states_of(self, servers: &str, now: i64) -> Vec<State> {
        let is_recent = self.stopped == 0 || now.saturating_sub(self.stopped) < STOPPED_MAX_S;
        if is_recent && self.servers == servers { self.states } else { Vec::new() }
    }

    /// Returns the saved server states and the hosts that answered pings. Both are empty if the
    /// record is stale or describes other servers than `settings`.
    fn inherited(mut self, settings: &Settings, now: i64) -> Inherited {
        let echoing = std::mem::take(&mut self.echoing);
        let states = self.states_of(&digest(settings), now);
        let servers = settings.servers.iter().zip(echoing).take(states.len());
        let echoing = servers.filter_map(|(server, echoes)| echoes.then_some(server.ip)).collect();
        Inherited { states, echoing }
    }
}

fn digest(settings: &Settings) -> String {
    let names: Vec<String> = settings.servers.iter().map(|server| server.name()).collect();
    Md5::digest(names.join(" ")).iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}

async fn attrd_updater(id: &str, arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("/proc/self/exe");
    command.args(["attrd_updater", "--name", &format!("servers-of-{id}")]).args(arguments);
    let output = command.stdin(Stdio::null()).kill_on_drop(true).output().await.ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

async fn read(id: &str) -> Record {
    let output =
        tokio::time::timeout(REQUEST_TIMEOUT, attrd_updater(id, &["--query", "--all"])).await;
    output.ok().flatten().and_then(|output| Record::newest(&output)).unwrap_or_default()
}

fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

/// Returns the states that a director on any node has published, in the order of the settings.
pub fn published_states(id: &str, settings: &Settings) -> Vec<State> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let record = runtime.map(|runtime| runtime.block_on(read(id))).unwrap_or_default();
    record.states_of(&digest(settings), now())
}

/// Publishes the health of a load balancer's servers in a node attribute, for the instance that
/// runs after a restart or failover. If changes arrive faster than they can be written, only the
/// latest is written.
#[derive(Debug)]
pub(super) struct Handover {
    record: watch::Sender<Record>,
    task: JoinHandle<()>,
}

impl Handover {
    /// Starts publishing this instance's server states, and returns those that the previous
    /// instance of the load balancer saved.
    pub(super) async fn begin(id: &str, settings: &Settings) -> (Self, Inherited) {
        let previous = read(id).await;
        let generation = previous.generation.saturating_add(1);
        let (record, changes) = watch::channel(Record { generation, ..Record::default() });
        let task = tokio::spawn(write(id.to_owned(), changes));
        (Self { record, task }, previous.inherited(settings, now()))
    }

    pub(super) fn publish(
        &self,
        settings: &Settings,
        states: Vec<State>,
        echoing: &BTreeSet<IpAddr>,
    ) {
        let echoing = settings.servers.iter().map(|server| echoing.contains(&server.ip)).collect();
        let next =
            Record { servers: digest(settings), states, echoing, ..self.record.borrow().clone() };
        self.record.send_if_modified(|record| std::mem::replace(record, next) != *record);
    }

    /// Records the stop time and waits until the record is written.
    pub(super) async fn end(&mut self) {
        self.record.send_modify(|record| record.stopped = now());
        // Ignore a timeout. The next instance of the load balancer can use the saved states without
        // the stop time.
        let _late = tokio::time::timeout(REQUEST_TIMEOUT, &mut self.task).await;
    }
}

async fn write(id: String, mut changes: watch::Receiver<Record>) {
    while changes.changed().await.is_ok() {
        let record = changes.borrow_and_update().clone();
        if attrd_updater(&id, &["--private", "--update", &record.text()]).await.is_none() {
            tracing::warn!(
                "director {id}: the states of its servers could not be sent to the other nodes"
            );
        }
        if record.stopped != 0 {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hosts_that_answer_pings_are_handed_over_with_the_states() {
        let pairs = [("virtual", "10.0.0.100:53"), ("server", "10.0.0.1 10.0.0.2")];
        let settings = Settings::parse(&pairs.map(|(n, v)| (n.into(), v.into())).into()).unwrap();
        let text = format!("3 0 {} ud -e", digest(&settings));
        let record = Record::parse(&text).unwrap();
        assert_eq!(record.text(), text);
        assert_eq!(record.inherited(&settings, 0).echoing, [IpAddr::from([10, 0, 0, 2])].into());
        let of_others = Record::parse("3 0 ab ud -e").unwrap();
        assert!(of_others.inherited(&settings, 0).echoing.is_empty());
    }

    #[test]
    fn only_the_newest_record_counts_and_only_for_the_same_servers() {
        let output = "name=\"s\" host=\"a\" value=\"10 1000 ab udn\"\nname=\"s\" host=\"b\" value=\"9 0 ab uuu\"\n\
                      name=\"s\" host=\"c\" value=\"11\"\n";
        let record = Record::newest(output).unwrap();
        assert_eq!(record.text(), "10 1000 ab udn");
        assert_eq!(record.clone().states_of("ab", 1001), [State::Up, State::Down, State::Unknown]);
        assert_eq!(record.clone().states_of("cd", 1001), []);
        assert_eq!(record.states_of("ab", 1000 + STOPPED_MAX_S), []);
    }
}
