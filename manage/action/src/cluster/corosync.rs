//! The actions that change corosync.conf, and distribute it.

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("cluster", "link add", parse_link_add, "(<node>=<address>)... [options <link options>] [--force] [--skip-offline]", "Add a link").also(PLANNED),
    command("cluster", "link delete|link remove", parse_link_remove, "<link number>... [--force] [--skip-offline]", "Remove links").also(PLANNED),
    command("cluster", "link update", parse_link_update, "<link number> [<node>=<address>]... [options <link options>] [--force] [--skip-offline]", "Change a link").also(PLANNED),
    command("cluster", "config update", parse_update, "[transport <options>] [compression <options>] [crypto <options>] [totem <options>] [--corosync_conf=<file>] [--skip-offline]", "Change options in corosync.conf; an empty value removes one").also(PLANNED),
    command("cluster", "config uuid generate", parse_uuid, "[--corosync_conf=<file>] [--force] [--skip-offline]", "Give the cluster a new UUID").also(PLANNED),
    command("cluster", "sync corosync", parse_sync, "[--skip-offline]", "Send this host's corosync.conf to all nodes").also("--request-timeout="),
    command("cluster", "sync", parse_sync, "[--skip-offline]", "").also("--request-timeout="),
    command("cluster", "reload", parse_reload, "corosync", "Make the running cluster read corosync.conf again").also("--request-timeout="),
    command("cluster", "rename", parse_rename, "<name> [--force] [--skip-offline]", "Rename the cluster, while it is stopped").also(PLANNED),
];

const PLANNED: &str = "--plan --request-timeout=";

/// Adds a link between the nodes.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkAdd {
    /// The address of each node.
    pub addresses: Options,
    #[serde(default)]
    pub options: Options,
}

/// Parses `NODE=ADDRESS… [options OPTION=VALUE…]`.
fn parse_link(input: &Input<'_>, words: &[String]) -> Parsed<LinkAdd> {
    let end = input.some(words)?.iter().position(|word| word == "options").unwrap_or(words.len());
    let addresses = words::options(&words[..end])?;
    Ok(LinkAdd { addresses, options: words::options(words.get(end + 1..).unwrap_or_default())? })
}

fn with_addresses(line: CommandLine, addresses: &Options) -> CommandLine {
    addresses.iter().fold(line, |line, (node, address)| {
        line.check_host("addresses", address).pair(node, address)
    })
}

fn parse_link_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    parse_link(input, words).map(Action::from)
}

impl Definition for LinkAdd {
    fn title(&self) -> String {
        "Add a link".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("cluster link add").require(
            !self.addresses.is_empty(),
            "addresses",
            "Each node needs an address.",
        );
        with_addresses(line, &self.addresses).section("options", &self.options)
    }
}

/// Changes the addresses or the options of a link.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkUpdate {
    /// The number of the link.
    pub link: String,
    /// The new address of each node that gets one.
    #[serde(default)]
    pub addresses: Options,
    #[serde(default)]
    pub options: Options,
}

fn parse_link_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (link, rest) = input.first(words)?;
    parse_link(input, rest)
        .map(|LinkAdd { addresses, options }| LinkUpdate { link, addresses, options }.into())
}

impl Definition for LinkUpdate {
    fn title(&self) -> String {
        format!("Change link {}", self.link)
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        (self.addresses.is_empty() && self.options.is_empty()).then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        with_addresses(pcs("cluster link update").name("link", &self.link), &self.addresses)
            .section("options", &self.options)
    }
}

/// Removes the links with these numbers.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkRemove {
    pub link: Names,
}

fn parse_link_remove(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(LinkRemove { link: input.some(words)?.into() }.into())
}

impl Definition for LinkRemove {
    fn title(&self) -> String {
        format!("Remove {}", title::the("link", &self.link))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster link remove").some_names("link", &self.link)
    }
}

/// Changes options in corosync.conf on all nodes. An empty value removes an option.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CorosyncUpdate {
    #[serde(default)]
    pub transport: Options,
    #[serde(default)]
    pub compression: Options,
    #[serde(default)]
    pub crypto: Options,
    #[serde(default)]
    pub totem: Options,
}

fn parse_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let sections = Sections::split(words, &["transport", "compression", "crypto", "totem"]);
    let [] = input.exactly(&sections.first)?;
    let (transport, compression) =
        (sections.options("transport")?, sections.options("compression")?);
    Ok(CorosyncUpdate {
        transport,
        compression,
        crypto: sections.options("crypto")?,
        totem: sections.options("totem")?,
    }
    .into())
}

impl Definition for CorosyncUpdate {
    fn title(&self) -> String {
        "Change corosync.conf".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("cluster config update").section("transport", &self.transport);
        line.section("compression", &self.compression)
            .section("crypto", &self.crypto)
            .section("totem", &self.totem)
    }
}

/// Gives the cluster a new UUID. Replacing one needs `force`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct UuidGenerate {}

fn parse_uuid(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[]| UuidGenerate {}.into())
}

impl Definition for UuidGenerate {
    fn title(&self) -> String {
        "Give the cluster a new UUID".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster config uuid generate")
    }
}

/// Sends this host's corosync.conf to all nodes.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterSync {}

fn parse_sync(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if words.is_empty() { Ok(ClusterSync {}.into()) } else { input.usage_of("sync") }
}

impl Definition for ClusterSync {
    fn title(&self) -> String {
        "Copy corosync.conf to all nodes".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster sync")
    }
}

/// Makes the running cluster read corosync.conf again.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterReload {}

fn parse_reload(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    if words == ["corosync"] { Ok(ClusterReload {}.into()) } else { input.usage() }
}

impl Definition for ClusterReload {
    fn title(&self) -> String {
        "Reload corosync.conf".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster reload").keyword("corosync")
    }
}

/// Renames the cluster, which must be stopped.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClusterRename {
    pub name: String,
}

fn parse_rename(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    input.exactly(words).map(|[name]| ClusterRename { name }.into())
}

impl Definition for ClusterRename {
    fn title(&self) -> String {
        format!("Rename the cluster to {}", self.name)
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("cluster rename").name("name", &self.name)
    }
}
