//! Load balancing with nftables rules, for kernels without IPVS.

mod connections;
mod direct;
mod firewall;
mod listing;
mod networks;
mod rules;

use std::collections::BTreeMap;
use std::process::Stdio;

use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

use crate::core::{Forward, Settings, Table};
pub(crate) use connections::{close_connections, count};
pub(crate) use firewall::blocking_chain;
use networks::Networks;
pub(crate) use rules::sanitize_name;
use rules::{FAMILIES, Family, Rules};

/// The table family for direct routing, which sees packets before the routing decision.
const DIRECT: &str = "netdev";

pub(crate) const NOT_INSTALLED: &str =
    "`nft` is not installed on this node; install the package nftables";

/// The nftables tables of one load balancer resource.
#[derive(Debug)]
pub(crate) struct Nftables {
    name: String,
    /// The applied rules of each table family.
    applied: BTreeMap<&'static str, Rules>,
}

impl Nftables {
    /// Creates the handle without changing the kernel. The director's id becomes part of the table
    /// name.
    pub(crate) fn new(id: &str) -> Self {
        Self { name: format!("systole_{}", sanitize_name(id)), applied: BTreeMap::new() }
    }

    /// Updates the kernel's rules to match `table`.
    pub(crate) async fn apply(&mut self, settings: &Settings, table: &Table) -> Result<(), String> {
        let mut script = String::new();
        let wanted = wanted(settings, table)?;
        for (family, rules) in &wanted {
            let name = format!("{family} {}", self.name);
            script.push_str(&rules.script(&name, self.applied.get(family)));
        }
        for family in self.applied.keys().filter(|family| !wanted.contains_key(*family)) {
            script.push_str(&format!("delete table {family} {}\n", self.name));
        }
        if !script.is_empty() {
            run(&script).await?;
        }
        self.applied = wanted;
        Ok(())
    }

    /// Returns `true` if the kernel still has all applied rules. Other programs can flush a chain,
    /// a table or the whole ruleset.
    pub(crate) async fn is_intact(&self) -> bool {
        for (family, rules) in &self.applied {
            let listed = list(&["table", family, &self.name]).await.unwrap_or_default();
            if !rules.are_in(&listing::chains(&listed)) {
                return false;
            }
        }
        true
    }
}

/// Removes the tables of a director, if there are any.
pub(crate) async fn remove(id: &str) -> Result<(), String> {
    let name = Nftables::new(id).name;
    let mut command = Command::new("nft");
    command.args(["list", "tables"]).env("PATH", path()).kill_on_drop(true);
    // If `nft` cannot be run, no tables can have been created.
    let Ok(listed) = command.stdin(Stdio::null()).output().await else { return Ok(()) };
    let listed = String::from_utf8_lossy(&listed.stdout);
    let ours =
        listed.lines().filter(|line| line.split_whitespace().next_back() == Some(name.as_str()));
    let script: String = ours.map(|table| format!("delete {table}\n")).collect();
    if script.is_empty() { Ok(()) } else { run(&script).await }
}

/// Returns the desired rules by table family. Families without rules are omitted.
fn wanted(settings: &Settings, table: &Table) -> Result<BTreeMap<&'static str, Rules>, String> {
    if settings.forward == Forward::Direct {
        let networks = Networks::of_this_node()
            .map_err(|error| format!("the addresses of this node cannot be read: {error}"))?;
        return Ok([(DIRECT, direct::rules(settings, table, &networks)?)].into());
    }
    let rules = |family: Family| Some((family.word, Rules::new(settings, table, family)?));
    Ok(FAMILIES.into_iter().filter_map(rules).collect())
}

/// Returns the output of `nft list`, without the elements of sets.
async fn list(words: &[&str]) -> Option<String> {
    let mut command = Command::new("nft");
    command.args(["--terse", "list"]).args(words).env("PATH", path()).kill_on_drop(true);
    let output = command.stdin(Stdio::null()).output().await.ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Returns `true` if this host has the program `nft`.
pub fn is_installed() -> bool {
    std::env::split_paths(&path()).any(|directory| directory.join("nft").is_file())
}

/// Runs a script with `nft`, which applies it atomically.
async fn run(script: &str) -> Result<(), String> {
    let failed = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::NotFound => NOT_INSTALLED.to_owned(),
        _ => format!("cannot run nft: {error}"),
    };
    let mut child = Command::new("nft")
        .args(["-f", "-"])
        .env("PATH", path())
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .map_err(failed)?;
    if let Some(mut input) = child.stdin.take() {
        // Ignore a write error. It means that `nft` has already exited, and its stderr gives the
        // reason.
        let _unread = input.write_all(script.as_bytes()).await;
    }
    let output = child.wait_with_output().await.map_err(failed)?;
    if output.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&output.stderr);
    Err(format!("nft rejected the rules: {}", text.lines().next().unwrap_or("no error message")))
}

/// Returns `PATH` with the system directories appended, because an agent's `PATH` may lack them.
pub(crate) fn path() -> String {
    let path = std::env::var("PATH").unwrap_or_default();
    format!("{path}:/usr/local/sbin:/usr/sbin:/sbin:/usr/bin:/bin")
}
