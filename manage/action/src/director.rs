//! The actions that change load balancers and their real servers.

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("director", "create", parse_create, "<id> <address>:<port>|fwmark:<mark>... server=<address>[,weight=<n>][,checkport=<n>]... [check=<check>] [expect=<regex>] [status=<code>] [digest=<md5>] [dynamic=<yes>] [virtualhost=<name>] [scheduler=<word>] [forward=<word>] [protocol=<word>] [persistence=<time>] [granularity=<netmask>] [sorry=<address>:<port>] [quorum=<n>] [quorum_up=<command>] [quorum_down=<command>] [inhibit=<yes>] [interval=<time>] [timeout=<time>] [retries=<n>] [delay=<time>] [return=<time>] [ops=<yes>] [backend=<word>] [nic=<interface>] [cidr_netmask=<bits>] [--wait[=<n>]] [--force]", "Balance connections to an address over real servers; the address and the director become one group. Checks are tcp, http:/path, https:/path, smtp, dns:NAME, udp, ping, command:LINE, exec:PROGRAM and none").also("-f"),
    command("director", "server add", parse_add, "<director> <address>[,port=<n>][,weight=<n>]... [--wait[=<n>]] [--force]", "Add real servers; connections to the others continue").also("-f"),
    command("director", "server delete|server remove", parse_remove, "<director> <server>... [--wait[=<n>]]", "Remove real servers, and close their connections").also("-f"),
    command("director", "drain", parse_drain, "<director> <server> [--wait[=<n>]]", "Send no new clients to a server; its connections continue").also("-f"),
    command("director", "enable", parse_enable, "<director> <server> [--wait[=<n>]]", "Send new clients to a server again").also("-f"),
    command("director", "delete|remove", parse_delete, "<director> [--force]", "Delete a director and the addresses that were created for it").also("-f"),
];

/// Creates a load balancer with its virtual addresses.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectorCreate {
    pub director: String,
    /// The virtual addresses, each as `IP:PORT` or `fwmark:N`.
    pub addresses: Vec<String>,
    /// The real servers, each as `IP[:PORT][,OPTION=VALUE]`.
    pub servers: Vec<String>,
    /// The other parameters of the load balancer, and `nic` and `cidr_netmask` for its addresses.
    #[serde(default)]
    pub options: Options,
}

fn parse_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (director, rest) = input.first(words)?;
    let mut action = DirectorCreate { director, ..Default::default() };
    for word in input.some(rest)? {
        match word.split_once('=') {
            None => action.addresses.push(word.clone()),
            Some(("server", server)) => action.servers.push(server.to_owned()),
            Some((name, value)) => action.options.push((name.to_owned(), value.to_owned())),
        }
    }
    Ok(action.into())
}

impl Definition for DirectorCreate {
    fn title(&self) -> String {
        format!("Create the balancer {}", self.director)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("director create").name("director", &self.director);
        let line = line.some_names("addresses", &self.addresses).each("server", &self.servers);
        line.pairs_except(&["server"], &self.options)
    }
}

/// Deletes a load balancer, and the addresses that were created for it.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectorDelete {
    pub director: String,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [director] = input.exactly(words)?;
    Ok(DirectorDelete { director }.into())
}

impl Definition for DirectorDelete {
    fn title(&self) -> String {
        format!("Delete the balancer {}", self.director)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("director delete").name("director", &self.director)
    }
}

fn with_servers(verb: &str, director: &str, servers: &[String]) -> CommandLine {
    let is_given = !servers.is_empty() && servers.iter().all(|server| !server.is_empty());
    let line = pcs(&format!("director {verb}")).name("director", director);
    line.require(is_given, "server", "A server is required.").texts("server", servers)
}

/// Adds real servers, each given as `IP[,OPTION=VALUE]`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServerAdd {
    pub director: String,
    pub server: Names,
}

fn parse_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (director, rest) = input.first(words)?;
    Ok(ServerAdd { director, server: input.some(rest)?.into() }.into())
}

impl Definition for ServerAdd {
    fn title(&self) -> String {
        let addresses = self.server.iter().filter_map(|server| server.split(',').next());
        format!("Add {} to {}", names(addresses, "servers"), self.director)
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_servers("server add", &self.director, &self.server)
    }
}

/// Removes real servers, and ends their connections.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServerRemove {
    pub director: String,
    pub server: Names,
}

fn parse_remove(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (director, rest) = input.first(words)?;
    Ok(ServerRemove { director, server: input.some(rest)?.into() }.into())
}

impl Definition for ServerRemove {
    fn title(&self) -> String {
        format!("Remove {} from {}", names(&*self.server, "servers"), self.director)
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_servers("server remove", &self.director, &self.server)
    }
}

/// Sends no new clients to a real server.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServerDrain {
    pub director: String,
    pub server: String,
}

fn parse_drain(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [director, server] = input.exactly(words)?;
    Ok(ServerDrain { director, server }.into())
}

impl Definition for ServerDrain {
    fn title(&self) -> String {
        format!("Drain {}", self.server)
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_servers("drain", &self.director, std::slice::from_ref(&self.server))
    }
}

/// Sends new clients to a real server again.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServerEnable {
    pub director: String,
    pub server: String,
}

fn parse_enable(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [director, server] = input.exactly(words)?;
    Ok(ServerEnable { director, server }.into())
}

impl Definition for ServerEnable {
    fn title(&self) -> String {
        format!("Enable {}", self.server)
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_servers("enable", &self.director, std::slice::from_ref(&self.server))
    }
}
