//! The actions that authenticate to hosts, and create a cluster of them.

use std::collections::BTreeMap;

use pcs::cluster::known_hosts::{DEFAULT_PORT, Destination};
use pcs::cluster::protocol::SUPERUSER;
use pcs::cluster::setup::{NewNode, Setup};
use pcs::text::quoted;

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("host", "auth", parse_auth, "(<host> [addr=<address>[:<port>]])... [-u <user>] [-p <password>]", "Authenticate to hosts").also("--request-timeout="),
    command("cluster", "auth", parse_old_auth, "", "").also("-f -u -p --request-timeout= --force --local --name=").when(|words| !words.is_empty()),
    command("cluster", "setup", parse_setup, "<name> (<node> [addr=<address>]...)... [transport <type> ...] [totem ...] [quorum ...] [--enable] [--start [--wait[=<n>]]] [--no-keys-sync] [--no-cluster-uuid] [--force]", "Create a cluster of authenticated hosts").also("--corosync_conf= --overwrite --plan --request-timeout= --name= --addr0= --addr1= --transport= --token="),
];

const KEYWORDS: [&str; 3] = ["transport", "totem", "quorum"];
const TRANSPORT_KEYWORDS: [&str; 3] = ["link", "compression", "crypto"];

/// A host, and the addresses of its pcsd as `ADDRESS[:PORT]`. Without any, its name is its address.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NamedHost {
    pub name: String,
    #[serde(default)]
    pub addresses: Vec<String>,
}

impl NamedHost {
    /// Parses the addresses.
    pub fn destinations(&self) -> Result<Vec<Destination>, AddressError> {
        if self.addresses.is_empty() {
            return Ok(vec![Destination { addr: self.name.clone(), port: DEFAULT_PORT }]);
        }
        self.addresses.iter().map(|text| parse_destination(text)).collect()
    }
}

/// An error in the address of a host's pcsd.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    #[error("Invalid port number '{0}', use 1..65535")]
    Port(String),
    #[error("Empty address set for a host, an address cannot be empty")]
    Empty,
}

/// Parses `ADDRESS`, `ADDRESS:PORT` or `[ADDRESS]:PORT`.
pub fn parse_destination(text: &str) -> Result<Destination, AddressError> {
    let bracketed = text.strip_prefix('[').and_then(|text| text.split_once(']'));
    let (address, port) = match (bracketed, text.split_once(':')) {
        (Some((address, rest)), _) => (address, rest.strip_prefix(':')),
        // Text with more than one colon is an IPv6 address without a port.
        (None, Some((address, port))) if !port.contains(':') => (address, Some(port)),
        _ if text.is_empty() => return Err(AddressError::Empty),
        _ => (text, None),
    };
    match port.map_or(Ok(DEFAULT_PORT), str::parse) {
        Ok(port @ 1..) => Ok(Destination { addr: address.to_owned(), port }),
        _ => Err(AddressError::Port(port.unwrap_or_default().to_owned())),
    }
}

/// Parses `(NAME [addr=ADDRESS]…)…`. `noun` is `Host` or `Node`.
fn parse_hosts(words: &[String], noun: &str) -> Parsed<Vec<NamedHost>> {
    let (mut hosts, lower) = (Vec::<NamedHost>::new(), noun.to_lowercase());
    for part in words.chunk_by(|_, next| next.contains('=')) {
        let name = part[0].clone();
        if name.contains('=') {
            return fail(format!("Invalid character '=' in {lower} name '{name}'"));
        }
        if hosts.iter().any(|host| host.name == name) {
            return fail(format!("{noun} name '{name}' defined multiple times"));
        }
        if let Some(word) = part.iter().find(|word| word.starts_with('=')) {
            return fail(format!("missing key in '{word}' option"));
        }
        let options = part[1..].iter().filter_map(|word| word.split_once('='));
        let (addresses, unknown): (Vec<_>, Vec<_>) =
            options.partition(|(option, _)| *option == "addr");
        if !unknown.is_empty() {
            return fail(format!(
                "Unknown options {} for {lower} '{name}'",
                quoted(unknown.iter().map(|one| one.0))
            ));
        }
        hosts.push(NamedHost {
            name,
            addresses: addresses.iter().map(|one| one.1.to_owned()).collect(),
        });
    }
    Ok(hosts)
}

/// Logs in to hosts, and stores their tokens.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HostAuthenticate {
    /// A shorthand for one entry of `hosts`.
    pub host: Option<String>,
    /// The address of `host`, as `ADDRESS[:PORT]`.
    pub address: Option<String>,
    #[serde(default)]
    pub hosts: Vec<NamedHost>,
    /// The default is `hacluster`.
    pub user: Option<String>,
    pub password: String,
}

impl HostAuthenticate {
    pub fn all_hosts(&self) -> Vec<NamedHost> {
        let first = self
            .host
            .clone()
            .map(|name| NamedHost { name, addresses: Vec::from_iter(self.address.clone()) });
        first.into_iter().chain(self.hosts.iter().cloned()).collect()
    }
}

/// Without `-u` and `-p`, the caller must ask for the user and the password.
fn parse_auth(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if words.is_empty() {
        return fail("No host specified");
    }
    let hosts = parse_hosts(words, "Host")?;
    hosts
        .iter()
        .try_for_each(|host| host.destinations().map(drop))
        .or_else(|error| fail(error.to_string()))?;
    let (user, password) = (input.value("-u"), input.value("-p").unwrap_or_default());
    Ok(HostAuthenticate { hosts, user, password, ..Default::default() }.into())
}

/// Parses the syntax of pcs 0.9. Tutorials add `--force` to replace a stored token.
fn parse_old_auth(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if input.has("-f") {
        input.refuse(&["--force", "--local", "--name", "-f"], false)?;
    }
    input.refuse(&["--if-plan", "--if-version", "--plan"], false)?;
    input.deprecated(
        "'pcs cluster auth NODE...' is deprecated, use 'pcs host auth NODE...' instead",
    );
    parse_auth(input, words)
}

impl Definition for HostAuthenticate {
    fn title(&self) -> String {
        format!("Log in to {}", names(self.all_hosts().iter().map(|host| &host.name), "hosts"))
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        let user = Some(self.user.clone().unwrap_or(SUPERUSER.to_owned()));
        let plain =
            Self { host: None, address: None, hosts: self.all_hosts(), user, ..self.clone() };
        (plain != *self).then(|| vec![plain.into()])
    }

    /// The command asks for the password.
    fn print(&self, _: &Element) -> CommandLine {
        let hosts = self.all_hosts();
        let line = pcs("host auth").reserving(&["help"]).require(
            !hosts.is_empty(),
            "host",
            "A host is required.",
        );
        let line = hosts.iter().enumerate().fold(line, |line, (at, host)| {
            let is_new = hosts[..at].iter().all(|earlier| earlier.name != host.name);
            let line =
                line.hosts("host", [&host.name]).require(is_new, "host", "A host is named twice.");
            let error = host.destinations().err().map(|error| error.to_string());
            line.addresses("address", &host.addresses).require(
                error.is_none(),
                "address",
                error.unwrap_or_default(),
            )
        });
        line.require(!self.password.is_empty(), "password", "A password is required.").valued(
            "-u",
            "user",
            self.user.as_ref(),
        )
    }
}

/// Creates a cluster of authenticated hosts, starts it, and makes it start at boot.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterSetup {
    pub name: String,
    pub nodes: Vec<String>,
    /// The address of each link, by node. The default is the address of the authentication.
    #[serde(default)]
    pub addresses: BTreeMap<String, Vec<String>>,
    /// `knet`, `udp` or `udpu`. The options of the transport and its links need it.
    pub transport: Option<String>,
    #[serde(default)]
    pub transport_options: Options,
    /// The options of each link.
    #[serde(default)]
    pub links: Vec<Options>,
    #[serde(default)]
    pub compression: Options,
    #[serde(default)]
    pub crypto: Options,
    #[serde(default)]
    pub totem: Options,
    #[serde(default)]
    pub quorum: Options,
    #[serde(default)]
    pub no_uuid: bool,
    #[serde(default)]
    pub no_start: bool,
    #[serde(default)]
    pub no_enable: bool,
    /// `true` to replace the file of `--corosync_conf`.
    #[serde(skip)]
    pub overwrite: bool,
}

impl ClusterSetup {
    /// Returns `true` if the action sets nothing but the name and the nodes, and starts the cluster.
    pub fn is_plain(&self) -> bool {
        *self == Self { name: self.name.clone(), nodes: self.nodes.clone(), ..Self::default() }
    }

    pub fn settings(&self) -> Setup {
        let node = |name: &String| NewNode {
            name: name.clone(),
            addresses: self.addresses.get(name).cloned().unwrap_or_default(),
        };
        Setup {
            name: self.name.clone(),
            nodes: self.nodes.iter().map(node).collect(),
            transport: self.transport.clone(),
            transport_options: self.transport_options.sorted(),
            links: self.links.iter().map(Options::sorted).collect(),
            compression: self.compression.sorted(),
            crypto: self.crypto.sorted(),
            totem: self.totem.sorted(),
            quorum: self.quorum.sorted(),
            ..Setup::default()
        }
    }
}

fn check_setup_options(input: &Input<'_>) -> Parsed {
    const LIVE_OPTIONS: [&str; 4] = ["--enable", "--no-keys-sync", "--start", "--wait"];
    const ADDRESSES: &str = "'NODE addr=ADDRESS addr=ADDRESS' to give a node several links";
    let removed = [
        ("--addr0", ADDRESSES),
        ("--addr1", ADDRESSES),
        ("--transport", "'transport knet|udp|udpu' instead"),
        ("--token", "'totem token=MILLISECONDS' instead"),
    ];
    if let Some((old, new)) = removed.into_iter().find(|(old, _)| input.has(old)) {
        return fail(format!(
            "Specified option '{old}' is not supported in this command, use {new}"
        ));
    }
    if !input.has("--corosync_conf") {
        return Ok(());
    }
    // The old scripts that use `--name` never write to a file.
    input.refuse(&["--name"], false)?;
    if LIVE_OPTIONS.iter().any(|option| input.has(option)) {
        return fail(format!(
            "Cannot specify any of {} when '--corosync_conf' is specified",
            quoted(LIVE_OPTIONS)
        ));
    }
    Ok(())
}

/// Parses `NAME NODE [addr=A]… [transport …] [totem …] [quorum …]`.
fn parse_setup(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    check_setup_options(input)?;
    let old_name = input.value("--name");
    if old_name.is_some() {
        input.deprecated("Option '--name' of 'pcs cluster setup' is deprecated, use 'pcs cluster setup NAME NODE...' instead");
    }
    let (name, rest) = old_name.map_or_else(|| input.first(words), |name| Ok((name, words)))?;
    let sections = Sections::split(input.some(rest)?, &KEYWORDS);
    sections.once()?;
    let mut setup = ClusterSetup {
        name,
        no_uuid: input.has("--no-cluster-uuid"),
        no_start: !input.has("--start"),
        no_enable: !input.has("--enable"),
        overwrite: input.has("--overwrite"),
        ..Default::default()
    };
    for NamedHost { name, addresses } in parse_hosts(&sections.first, "Node")? {
        setup.addresses.extend((!addresses.is_empty()).then(|| (name.clone(), addresses)));
        setup.nodes.push(name);
    }
    if sections.has("transport") {
        parse_transport(&mut setup, &sections.flat("transport"))?;
    }
    Ok(ClusterSetup {
        totem: sections.options("totem")?,
        quorum: sections.options("quorum")?,
        ..setup
    }
    .into())
}

/// Parses `TYPE [options] [link …]… [compression …] [crypto …]`.
fn parse_transport(setup: &mut ClusterSetup, words: &[String]) -> Parsed {
    let Some((kind, rest)) = words.split_first() else { return fail("Transport type not defined") };
    let sections = Sections::split(rest, &TRANSPORT_KEYWORDS);
    setup.transport = Some(kind.clone());
    setup.transport_options = words::options(&sections.first)?;
    setup.compression = sections.options("compression")?;
    setup.crypto = sections.options("crypto")?;
    setup.links =
        sections.each("link").iter().map(|link| words::options(link)).collect::<Parsed<_>>()?;
    Ok(())
}

/// Appends the options that start the cluster on new nodes, now and at boot.
pub(super) fn started(line: CommandLine, no_start: bool, no_enable: bool) -> CommandLine {
    line.flag("--start", !no_start).flag("--enable", !no_enable).flag("--wait", !no_start)
}

impl Definition for ClusterSetup {
    fn title(&self) -> String {
        format!("Set up the cluster {}", self.name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let mut line = pcs("cluster setup").name("name", &self.name).reserving(&KEYWORDS);
        for (at, node) in self.nodes.iter().enumerate() {
            line = line.hosts("nodes", [node]).require(
                !self.nodes[..at].contains(node),
                "nodes",
                "A node is named twice.",
            );
            line = line.addresses("addresses", self.addresses.get(node).map_or(&[], Vec::as_slice));
        }
        let are_known =
            self.addresses.iter().all(|(node, all)| self.nodes.contains(node) && !all.is_empty());
        let options = [&self.transport_options, &self.compression, &self.crypto];
        let is_default = self.links.is_empty() && options.iter().all(|one| one.is_empty());
        line = line
            .require(!self.nodes.is_empty(), "nodes", "At least one node is required.")
            .require(
                are_known,
                "addresses",
                "Each entry must name one of the nodes, and have an address.",
            )
            .require(
                is_default || self.transport.is_some(),
                "transport",
                "These options need a transport.",
            )
            .list("transport", "transport", self.transport.as_slice())
            .pairs(&self.transport_options);
        line = self.links.iter().fold(line, |line, link| line.keyword("link").pairs(link));
        line = line.section("compression", &self.compression).section("crypto", &self.crypto);
        line = line.section("totem", &self.totem).section("quorum", &self.quorum);
        started(line.flag("--no-cluster-uuid", self.no_uuid), self.no_start, self.no_enable)
    }
}
