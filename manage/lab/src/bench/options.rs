//! The command-line options of `systole bench`, and the settings derived from them.

use std::time::Duration;

use clap::{ValueEnum, value_parser};

/// The options of `systole bench`.
#[derive(Clone, Debug, clap::Args)]
pub struct Arguments {
    /// The benchmark to run
    what: Benchmark,
    /// Hosts, 2 to 32
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = value_parser!(u8).range(2..=32))]
    nodes: u8,
    /// remote-scale, memory: remote nodes, up to 200 [default: 100; memory: 0]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=200))]
    remotes: Option<u8>,
    /// Repetitions, 1 to 100
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u8).range(1..=100))]
    runs: u8,
    /// The token in corosync.conf [default: 1000; balancer: 3000]
    #[arg(long, value_name = "MS|default", value_parser = Token::parse)]
    token: Option<Token>,
    /// The resource agents to use
    #[arg(long, value_enum, default_value_t = Agents::Installed)]
    agents: Agents,
    /// failover: which node loses its power
    #[arg(long, value_enum, default_value_t = Holder::Any)]
    holder: Holder,
    /// failover: fence the lost node first, by an agent that takes 50 ms
    #[arg(long)]
    fencing: bool,
    /// failover: also measure an installed keepalived that advertises every MS milliseconds
    #[arg(long, value_name = "MS", value_parser = value_parser!(u64).range(10..=40_000))]
    keepalived: Option<u64>,
    /// failover: also measure a pair with an installed corosync-qnetd as its quorum device, and
    /// print the ratio of the outages
    #[arg(long, value_enum, value_name = "ALGORITHM", num_args = 0..=1, default_missing_value = "ffsplit")]
    device: Option<Algorithm>,
    /// failover: keep N tabs with the overview open on the surviving nodes, up to 32
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = value_parser!(u8).range(..=32))]
    tabs: u8,
    /// scale, mass-failover, monitors, balancer, web: how many resources; commands: how many more run meanwhile;
    /// remote-scale: how many on each remote node
    #[arg(long, value_name = "N")]
    resources: Option<u32>,
    /// scale, mass-failover, remote-scale, commands, monitors, web: the monitor interval of those resources
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    monitors: u32,
    /// Print one JSON object instead of a table
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Benchmark {
    /// Outage of an address after a power loss of its node, and by `pcs node standby`
    Failover,
    /// `pcs cluster start --all` until all nodes are online with a DC, and its processor time
    Formation,
    /// Time of single commands
    Commands,
    /// PSS of all our processes on an idle node
    Memory,
    /// 1,000 resources pushed at once, until all are started
    Scale,
    /// Power loss of a node that runs its share of 1,000 resources, beside the time of their agents alone
    MassFailover,
    /// Processor time for the monitors of 1,000 addresses on one node
    Monitors,
    /// Processor time of a node that keeps 50 events a second
    Journal,
    /// Checks of 2,000 real servers, loss of a server and of a director; beside keepalived if it is installed
    Balancer,
    /// Time of the overview page beside `pcs status`, and the delay until it shows a change
    Web,
    /// Outage of an address after a power loss of a remote node, beside that of a cluster node
    RemoteFailover,
    /// Start and idle cost of 10 and of 100 remote nodes with 10 resources each; loss of a router
    RemoteScale,
}

impl std::fmt::Display for Benchmark {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.to_possible_value().map_or(Ok(()), |value| f.write_str(value.get_name()))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Agents {
    /// Those of the distribution, where it has them
    Installed,
    /// Those that are built into Systole
    Own,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Holder {
    /// Whichever holds the address
    Any,
    /// The DC
    Dc,
    /// A node that is not the DC
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Algorithm {
    /// The device has one vote
    Ffsplit,
    /// The device has one vote fewer than the nodes together
    Lms,
}

impl Algorithm {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Ffsplit => "ffsplit",
            Self::Lms => "lms",
        }
    }
}

/// The corosync token timeout in milliseconds, or `None` to keep the default.
#[derive(Clone, Copy, Debug)]
struct Token(Option<u64>);

impl Token {
    fn parse(text: &str) -> Result<Self, std::num::ParseIntError> {
        (text != "default").then(|| text.parse()).transpose().map(Self)
    }
}

/// The resolved settings of a benchmark run.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) what: Benchmark,
    pub(crate) nodes: u8,
    /// The number of further hosts, which become remote nodes.
    pub(crate) remotes: u8,
    pub(crate) runs: u8,
    pub(crate) token_ms: Option<u64>,
    pub(crate) own_agents: bool,
    pub(crate) holder: Holder,
    pub(crate) fencing: bool,
    /// The `advert_int` that keepalived uses when the `failover` benchmark compares Systole with
    /// it.
    pub(crate) keepalived_interval: Option<Duration>,
    /// The algorithm of the quorum device, if the `failover` benchmark also measures a pair with
    /// one.
    pub(crate) device: Option<Algorithm>,
    /// The number of open pages during the `failover` benchmark.
    pub(crate) tabs: u8,
    pub(crate) resources: Option<u32>,
    pub(crate) monitors_s: u32,
    pub(crate) json: bool,
}

impl From<&Arguments> for Options {
    fn from(given: &Arguments) -> Self {
        let is_balancer = given.what == Benchmark::Balancer;
        let default_token_ms = if is_balancer { 3000 } else { 1000 };
        let (remotes, needs_fencing) = match given.what {
            Benchmark::RemoteScale => (given.remotes.unwrap_or(100), true),
            Benchmark::RemoteFailover => (1, true),
            Benchmark::Memory => (given.remotes.unwrap_or(0), false),
            _ => (0, false),
        };
        Self {
            what: given.what,
            remotes,
            // Two hosts run Systole, and two run keepalived.
            nodes: if is_balancer { 4 } else { given.nodes },
            runs: given.runs,
            token_ms: given.token.map_or(Some(default_token_ms), |token| token.0),
            own_agents: given.agents == Agents::Own,
            holder: given.holder,
            fencing: given.fencing || needs_fencing,
            keepalived_interval: given.keepalived.map(Duration::from_millis),
            device: given.device,
            tabs: given.tabs,
            resources: given.resources,
            monitors_s: given.monitors,
            json: given.json,
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::{Args as _, FromArgMatches as _};

    use super::*;

    fn read(words: &[&str]) -> Result<Options, String> {
        let command = Arguments::augment_args(clap::Command::new("bench").no_binary_name(true));
        let matches = command.try_get_matches_from(words).map_err(|error| error.to_string())?;
        Ok(Options::from(&Arguments::from_arg_matches(&matches).unwrap()))
    }

    #[test]
    fn options_are_checked() {
        let made = read(&["failover", "--nodes", "2", "--token", "default"]).unwrap();
        assert_eq!((made.nodes, made.token_ms, made.resources), (2, None, None));
        let made = read(&["commands", "--resources", "7", "--monitors", "3600"]).unwrap();
        assert_eq!((made.resources, made.monitors_s), (Some(7), 3600));
        assert_eq!(
            (made.token_ms, read(&["balancer"]).unwrap().token_ms),
            (Some(1000), Some(3000))
        );
        assert!(read(&["commands", "--resources", "many"]).unwrap_err().contains("many"));
        assert_eq!(read(&["failover", "--device"]).unwrap().device, Some(Algorithm::Ffsplit));
        assert_eq!(read(&["failover", "--device", "lms"]).unwrap().device, Some(Algorithm::Lms));
        assert!(read(&["banana"]).unwrap_err().contains("failover"));
        assert!(read(&["scale", "--runs", "0"]).is_err());
        assert!(read(&["failover", "--frob"]).unwrap_err().contains("--frob"));
    }
}
