//! Implements `bench remote-scale`, which measures how a cluster grows with its remote nodes, and
//! checks that the loss of a router disturbs none of them.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use super::memory::pss_mib;
use super::monitors::ticks;
use super::options::Options;
use super::steps::{TIMEOUT, add_remotes, failed, start_members, until_idle};
use super::table::Table;
use crate::cluster::Cluster;
use crate::console::{note, pause};
use crate::error::LabError;
use crate::hosts::Host;
use crate::journal::{Entry, Journal};

/// The default number of resources on each remote node.
const RESOURCES: u32 = 10;

/// The ratio of the two sizes.
const GROWTH: usize = 10;

/// The rows whose growth is reported.
const GROWING: [&str; 3] = ["all_started_s", "idle_percent", "idle_members_percent"];

/// A cluster with the first `remotes` of the lab's remote nodes.
struct Trial<'a> {
    cluster: &'a mut Cluster,
    options: &'a Options,
    journal: &'a Journal,
    table: &'a mut Table,
    remotes: usize,
}

/// Measures a cluster with a tenth of the remote nodes, and then with all of them.
pub(super) fn run(
    cluster: &mut Cluster,
    options: &Options,
    journal: &Journal,
    table: &mut Table,
) -> Result<(), LabError> {
    start_members(cluster, options)?;
    let (members, large) = (usize::from(options.nodes), usize::from(options.remotes));
    let small = large.div_ceil(GROWTH);
    let mut added = 0;
    for remotes in [small, large] {
        add_remotes(cluster, members + added..members + remotes)?;
        added = remotes;
        let mut trial = Trial { cluster, options, journal, table, remotes };
        for _ in 0..options.runs {
            trial.run()?;
        }
    }
    for name in GROWING {
        let (large, small) = (format!("{name}_{large}"), format!("{name}_{small}"));
        table.add_ratio(&format!("growth_{name}"), &large, &small);
    }
    Ok(())
}

impl Trial<'_> {
    fn run(&mut self) -> Result<(), LabError> {
        // Remove the resources before their nodes, so that each run begins with no history.
        self.push(&self.connections(), "")?;
        until_idle(self.cluster, 0)?;
        self.push("", "")?;
        until_idle(self.cluster, 0)?;

        self.start_resources()?;
        let entries = self.journal.length()?;
        self.measure_idle()?;
        let (router, dc) = (self.busiest_router()?, self.dc()?);
        self.lose_router(router, entries)?;
        if router != dc {
            self.lose_router(self.dc()?, entries)?;
        }
        Ok(())
    }

    fn members(&self) -> &[Host] {
        &self.cluster.lab.hosts()[..self.options.nodes.into()]
    }

    fn remote_hosts(&self) -> &[Host] {
        &self.cluster.lab.hosts()[self.options.nodes.into()..][..self.remotes]
    }

    fn dc(&self) -> Result<usize, LabError> {
        self.cluster.dc(0)?.ok_or_else(|| failed("there is no DC"))
    }

    fn record(&mut self, name: &str, figure: f64) {
        let (name, figure) = (format!("{name}_{}", self.remotes), (figure * 100.0).round() / 100.0);
        if !self.options.json {
            note(&format!("{name}: {figure}"));
        }
        self.table.row(&name).add(figure);
    }

    fn connections(&self) -> String {
        self.remote_hosts().iter().map(Host::name).fold(String::new(), |mut xml, name| {
            let _infallible = write!(
                xml,
                "<primitive id=\"{name}\" class=\"ocf\" provider=\"pacemaker\" type=\"remote\">\
                 <operations><op id=\"{name}-monitor\" name=\"monitor\" interval=\"60s\" \
                 timeout=\"30s\"/></operations></primitive>"
            );
            xml
        })
    }

    /// Replaces the constraints and all resources except the fence device, in one change.
    fn push(&self, resources: &str, constraints: &str) -> Result<(), LabError> {
        let old = self.cluster.must(0, "cibadmin --query --scope configuration")?.stdout;
        let device = "<primitive id=\"power\" class=\"stonith\" type=\"fence_lab\"/>";
        let new = replace_section(&old, "resources", &format!("{device}{resources}"))
            .and_then(|new| replace_section(&new, "constraints", constraints))
            .ok_or_else(|| failed("the configuration lacks a section"))?;
        self.members()[0].write_file("/run/configuration.xml", &new)?;
        let push = "cibadmin --replace --scope configuration --xml-file /run/configuration.xml";
        self.cluster.must(0, push).map(drop)
    }

    /// Creates all connections and resources at once, and waits until the agents have started them.
    fn start_resources(&mut self) -> Result<(), LabError> {
        let (mut resources, mut constraints, mut wanted) = (self.connections(), String::new(), 0);
        let interval = self.options.monitors_s;
        for node in self.remote_hosts().iter().map(Host::name) {
            for number in 1..=self.options.resources.unwrap_or(RESOURCES) {
                let id = format!("{node}-r{number}");
                let _infallible = write!(
                    resources,
                    "<primitive id=\"{id}\" class=\"ocf\" provider=\"test\" type=\"journal\">\
                     <operations><op id=\"{id}-monitor\" name=\"monitor\" interval=\"{interval}s\" \
                     timeout=\"20s\"/></operations></primitive>"
                );
                let _infallible = write!(
                    constraints,
                    "<rsc_location id=\"{id}-home\" rsc=\"{id}\" node=\"{node}\" score=\"100\" \
                     resource-discovery=\"exclusive\"/>"
                );
                wanted += 1;
            }
        }
        let (earlier, began) = (self.journal.length()?, Instant::now());
        self.push(&resources, &constraints)?;
        loop {
            let entries = self.journal.entries()?;
            let started = entries[earlier..].iter().filter(|entry| is_start_at_home(entry)).count();
            if started >= wanted {
                break;
            }
            if began.elapsed() > TIMEOUT * 3 {
                return Err(failed(&format!("only {started} of {wanted} are started")));
            }
            pause((began.elapsed() / 100).max(Duration::from_millis(5)));
        }
        self.record("all_started_s", began.elapsed().as_secs_f64());
        until_idle(self.cluster, 0)?;
        match self.journal.length()? - earlier {
            entries if entries == 2 * wanted => Ok(()),
            entries => Err(failed(&format!("{wanted} starts have left {entries} journal entries"))),
        }
    }

    /// Measures the processor time of all processes during one monitor interval, and their memory.
    fn measure_idle(&mut self) -> Result<(), LabError> {
        let sum = |hosts: &[Host]| -> Result<f64, LabError> {
            hosts.iter().map(|host| ticks(host, "").map(f64::from)).sum()
        };
        // Start half an interval after the resources, when no burst of monitors is under way.
        let interval = Duration::from_secs(self.options.monitors_s.into());
        pause(interval / 2);
        let began = Instant::now();
        let before = (sum(self.members())?, sum(self.remote_hosts())?);
        pause(interval.saturating_sub(began.elapsed()));
        // A tick is 1/100 s, so ticks per second equal the percentage of a core.
        let seconds = began.elapsed().as_secs_f64();
        let members = (sum(self.members())? - before.0) / seconds;
        let remotes = (sum(self.remote_hosts())? - before.1) / seconds;
        self.record("idle_percent", members + remotes);
        self.record("idle_members_percent", members);

        let memory = |hosts: &[Host]| hosts.iter().map(pss_mib).collect::<Result<Vec<_>, _>>();
        let member = memory(self.members())?.into_iter().fold(f64::INFINITY, f64::min);
        let remote = memory(self.remote_hosts())?.into_iter().fold(0.0, f64::max);
        self.record("least_member_pss_mib", member);
        self.record("most_remote_pss_mib", remote);
        Ok(())
    }

    /// Returns the number of connections on each member, as `observer` reports them.
    fn connections_by_member(&self, observer: usize) -> Result<Vec<usize>, LabError> {
        let status = self.cluster.must(observer, "pcs status resources")?.stdout;
        Ok(self.members().iter().map(|member| connections_on(&status, member.name())).collect())
    }

    fn busiest_router(&self) -> Result<usize, LabError> {
        let counts = self.connections_by_member(0)?.into_iter().enumerate();
        let busiest = counts.max_by_key(|(_, count)| *count).filter(|(_, count)| *count > 0);
        busiest.map(|(member, _)| member).ok_or_else(|| failed("no node has a connection"))
    }

    /// Cuts the power of a member and boots it again. The journal must keep its `entries`.
    fn lose_router(&mut self, router: usize, entries: usize) -> Result<(), LabError> {
        let members = self.members().len();
        let (name, observer) = (self.members()[router].name().to_owned(), (router + 1) % members);
        let row = if self.dc()? == router { "reconnect_dc_s" } else { "reconnect_not_dc_s" };
        if !self.options.json {
            let held = self.connections_by_member(observer)?[router];
            note(&format!("{name} loses its power with {held} connections"));
        }
        let began = Instant::now();
        self.cluster.lab.host(&name)?.crash()?;
        loop {
            self.check_undisturbed(entries)?;
            let counts = self.connections_by_member(observer)?;
            if counts[router] == 0 && counts.iter().sum::<usize>() == self.remotes {
                break;
            }
            if began.elapsed() > TIMEOUT {
                return Err(failed(&format!("the connections of {name} have not moved")));
            }
            pause(Duration::from_millis(200));
        }
        until_idle(self.cluster, observer)?;
        self.record(row, began.elapsed().as_secs_f64());
        self.cluster.reboot(router)?;
        self.cluster.wait_online(observer, members, TIMEOUT)?;
        until_idle(self.cluster, observer)?;
        self.check_undisturbed(entries)
    }

    /// Checks that no agent has stopped or started anything, and that no remote node was fenced.
    fn check_undisturbed(&self, entries: usize) -> Result<(), LabError> {
        if let Some(Entry { host, resource, what }) = self.journal.entries()?.get(entries) {
            return Err(failed(&format!("{resource} on {host} was disturbed: {what}")));
        }
        let fenced = self.remote_hosts().iter().find(|host| !host.is_up());
        fenced.map_or(Ok(()), |host| Err(failed(&format!("{} was fenced", host.name()))))
    }
}

fn is_start_at_home(entry: &Entry) -> bool {
    let home = entry.resource.rsplit_once('-').map(|(node, _)| node);
    entry.what == "start end" && home == Some(&entry.host)
}

/// Counts the connections that run on `member` in the output of `pcs status resources`.
fn connections_on(status: &str, member: &str) -> usize {
    let started = format!("Started {member}");
    status.lines().filter(|line| line.contains(":remote)") && line.ends_with(&started)).count()
}

/// Replaces the content of the first element with this name, which has no attributes.
fn replace_section(xml: &str, name: &str, content: &str) -> Option<String> {
    let (before, after) = xml.split_once(&format!("<{name}/>")).or_else(|| {
        let (before, rest) = xml.split_once(&format!("<{name}>"))?;
        Some((before, rest.split_once(&format!("</{name}>"))?.1))
    })?;
    Some(format!("{before}<{name}>{content}</{name}>{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_and_filled_sections_are_replaced() {
        for old in ["<c><a/><b/></c>", "<c><a><x/></a><b/></c>"] {
            assert_eq!(replace_section(old, "a", "<y/>").unwrap(), "<c><a><y/></a><b/></c>");
        }
        assert_eq!(replace_section("<c/>", "a", ""), None);
    }

    #[test]
    fn only_started_connections_of_the_member_count() {
        let status = "  * ser4\t(ocf:pacemaker:remote):\t Started ser1\n\
                      \x20 * ser5\t(ocf:pacemaker:remote):\t Started ser12\n\
                      \x20 * ser6\t(ocf:pacemaker:remote):\t Started ser1 (UNCLEAN)\n\
                      \x20 * web\t(ocf:test:journal):\t Started ser1\n";
        assert_eq!(connections_on(status, "ser1"), 1);
    }
}
