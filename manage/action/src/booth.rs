//! The actions that change tickets, and the resources that run booth.

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("booth", "ticket grant", TicketGrant::parse, "<ticket> [<site address>] [--name=<instance>]", "Grant a ticket to a site"),
    command("booth", "ticket revoke", TicketRevoke::parse, "<ticket> [<site address>] [--name=<instance>]", "Revoke a ticket from a site"),
    command("booth", "ticket standby", TicketStandby::parse, "<ticket>", "Stop the resources of a ticket on this site in order"),
    command("booth", "ticket unstandby", TicketUnstandby::parse, "<ticket>", "End the standby of a ticket on this site"),
    command("booth", "ticket cleanup", TicketCleanup::parse, "<ticket> [--force]", "Delete the state of a ticket on this site"),
    command("booth", "create", parse_create, "ip <address> [--name=<instance>] [--force]", "Make the cluster run booth on an address").also("-f"),
    command("booth", "delete|remove", parse_delete, "[--name=<instance>]", "Remove the resources that run booth").also("-f --force"),
];

/// Defines an action that sends a request about a ticket to booth.
macro_rules! request {
    ($(#[$doc:meta])* $kind:ident, $command:literal, $title:literal) => {
        $(#[$doc])*
        #[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields)]
        pub struct $kind {
            pub ticket: String,
            /// The address of the site. The default is this cluster.
            pub site: Option<String>,
            /// The name of booth's configuration. The default is `booth`.
            pub instance: Option<String>,
        }

        impl $kind {
            fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
                let (ticket, site @ ([] | [_])) = input.first(words)? else { return input.usage() };
                let site = site.first().cloned();
                Ok(Self { ticket, site, instance: input.value("--name") }.into())
            }
        }

        impl Definition for $kind {
            fn title(&self) -> String {
                format!($title, self.ticket, self.site.as_deref().unwrap_or("this site"))
            }

            fn print(&self, _: &Element) -> CommandLine {
                let line = pcs($command).name("ticket", &self.ticket).hosts("site", &self.site);
                line.valued("--name", "instance", self.instance.as_ref())
            }
        }
    };
}

request! {
    /// Asks booth to grant a ticket to a site.
    TicketGrant, "booth ticket grant", "Grant the ticket {} to {}"
}
request! {
    /// Asks booth to revoke a ticket from a site.
    TicketRevoke, "booth ticket revoke", "Revoke the ticket {} from {}"
}

/// Defines an action that changes the state of a ticket on this site.
macro_rules! local {
    ($(#[$doc:meta])* $kind:ident, $command:literal, $title:literal) => {
        $(#[$doc])*
        #[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields)]
        pub struct $kind {
            pub ticket: String,
        }

        impl $kind {
            fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
                let [ticket] = input.exactly(words)?;
                Ok(Self { ticket }.into())
            }
        }

        impl Definition for $kind {
            fn title(&self) -> String {
                format!($title, self.ticket)
            }

            fn print(&self, _: &Element) -> CommandLine {
                pcs($command).name("ticket", &self.ticket)
            }
        }
    };
}

local! {
    /// Stops the resources of a ticket on this site in order.
    TicketStandby, "booth ticket standby", "Put the ticket {} in standby"
}
local! {
    /// Lets the resources of a ticket run on this site again.
    TicketUnstandby, "booth ticket unstandby", "End the standby of the ticket {}"
}
local! {
    /// Deletes the state of a ticket on this site, after its resources have stopped.
    TicketCleanup, "booth ticket cleanup", "Delete the state of the ticket {}"
}

/// Creates the resources that run booth on an address.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BoothCreate {
    pub address: String,
    /// The name of booth's configuration. The default is `booth`.
    pub instance: Option<String>,
}

fn parse_create(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    match input.exactly(words)? {
        [ip, address] if ip == "ip" => {
            Ok(BoothCreate { address, instance: input.value("--name") }.into())
        }
        _ => input.usage(),
    }
}

impl Definition for BoothCreate {
    fn title(&self) -> String {
        format!("Run booth on {}", self.address)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("booth create").keyword("ip").hosts("address", [&self.address]);
        line.valued("--name", "instance", self.instance.as_ref())
    }
}

/// Stops and deletes the resources that run booth.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BoothDelete {
    /// The name of booth's configuration. The default is `booth`.
    pub instance: Option<String>,
}

fn parse_delete(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [] = input.exactly(words).or_else(|_| input.usage_of("remove"))?;
    Ok(BoothDelete { instance: input.value("--name") }.into())
}

impl Definition for BoothDelete {
    fn title(&self) -> String {
        "Delete the resources that run booth".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("booth delete").valued("--name", "instance", self.instance.as_ref())
    }
}
