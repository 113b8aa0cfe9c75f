//! The fields that describe a balanced service, and their conversion to an action.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use director::core::{Settings, SettingsError, escape};

use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Group, labelled};
use crate::values::Options;
use crate::values::Values;

/// The field with the load balancer's ID, and its default.
pub(super) const NAME_FIELD: &str = "director";
pub(super) const DEFAULT_NAME: &str = "web";

/// The fields whose values become options of the same name.
const OPTIONS: [&str; 6] = ["scheduler", "forward", "protocol", "persistence", "interval", "nic"];

/// Returns the fields of a new load balancer. Four are open, and the others have defaults.
pub(crate) fn service_groups() -> Vec<Group> {
    let service = vec![
        Field::text("addresses", "Address for the clients")
            .placeholder("10.0.0.100")
            .help("An unused address in the network of the nodes. It moves with the load balancer.")
            .required(),
        Field::text("port", "Port").value("80").required(),
        Field::new("servers", "Servers", FieldKind::Lines)
            .placeholder("10.0.0.11\n10.0.0.12")
            .help("One address on each line. It may have a port and a weight: 10.0.0.12:8080,weight=2")
            .required(),
        Field::text("check", "Page to check").placeholder("/health").help(
            "A server gets clients while this page loads. If this is empty, an open port is enough. \
             Other checks work too, such as ping, smtp or dns:NAME.",
        ),
    ];
    let select = |name: &str, label: &str, choices: &[(&str, &str)]| {
        Field::new(name, label, FieldKind::Select(labelled(choices)))
    };
    let schedulers = [
        ("", "The server with the fewest connections"),
        ("wrr", "Each server in turn"),
        ("sh", "The server chosen by the client's address"),
    ];
    let methods = [
        ("", "Full NAT: the servers need no change"),
        ("nat", "NAT: the load balancer is the servers' gateway"),
        ("dr", "Direct routing: the servers respond directly"),
    ];
    let more = vec![
        Field::text(NAME_FIELD, "Name of the load balancer").value(DEFAULT_NAME),
        select("scheduler", "A new connection goes to", &schedulers),
        Field::text("persistence", "Keep a client on its server for")
            .placeholder("300s")
            .help("If this is empty, each connection is assigned separately."),
        select("forward", "Forwarding", &methods).help(
            "With NAT and direct routing, the servers see the client's address. For direct \
             routing, the page Balancers shows the commands to run on each server.",
        ),
        select("protocol", "Protocol", &[("", "TCP"), ("udp", "UDP"), ("sctp", "SCTP")]),
        Field::text("interval", "Time between checks").placeholder("2s"),
        Field::text("nic", "Network interface")
            .help("If this is empty, the address goes to the interface of its network."),
    ];
    vec![Group::open("", service), Group::folded("More settings", more)]
}

/// Converts the values of [`service_groups`] to an action. An error names the wrong field.
pub(crate) fn create_action(values: &Values) -> Result<action::DirectorCreate> {
    let ip = ip_address(values, "addresses")?;
    let port = port(values)?.ok_or_else(|| Failure::field("port", "A value is required"))?;
    let address = SocketAddr::new(ip, port).to_string();
    let servers = values.required("servers")?;
    let servers = servers.lines().map(str::trim).filter(|line| !line.is_empty());
    let servers: Vec<String> = servers.map(str::to_owned).collect();
    let option = |name: &str| Some((name.to_owned(), values.optional(name)?));
    let mut options: Options = OPTIONS.into_iter().filter_map(option).collect();
    if let Some(check) = values.optional("check") {
        let scheme = match port {
            _ if !check.starts_with('/') => "",
            443 => "https:",
            _ => "http:",
        };
        options.insert("check".to_owned(), format!("{scheme}{check}"));
    }
    validate(&address, &servers, &options)?;
    let director = values.optional(NAME_FIELD).unwrap_or_else(|| DEFAULT_NAME.to_owned());
    Ok(action::DirectorCreate {
        director,
        addresses: vec![address],
        servers,
        options: options.into(),
    })
}

/// Parses a required field as an IP address.
pub(super) fn ip_address(values: &Values, field: &str) -> Result<IpAddr> {
    let message = "Enter an IP address without a port, such as 10.0.0.100 or fd00::100";
    let text = values.required(field)?;
    text.trim_matches(['[', ']']).parse().map_err(|_| Failure::field(field, message))
}

/// Parses the field `port`, which may be empty.
pub(super) fn port(values: &Values) -> Result<Option<u16>> {
    let parse = |text: String| {
        let port = text.parse().ok().filter(|port| *port > 0);
        port.ok_or_else(|| Failure::field("port", "Enter a number from 1 to 65535"))
    };
    values.optional("port").map(parse).transpose()
}

/// Checks the settings without a cluster, so that a setup can refuse them before it begins.
fn validate(address: &str, servers: &[String], options: &Options) -> Result<()> {
    let servers: Vec<String> = servers.iter().map(|server| escape(server)).collect();
    let mut parameters: BTreeMap<String, String> = options.clone();
    parameters.insert("virtual".to_owned(), address.to_owned());
    parameters.insert("server".to_owned(), servers.join(" "));
    let Err(error) = Settings::parse(&parameters) else { return Ok(()) };
    let (parameter, message) = match &error {
        SettingsError::Invalid { parameter, reason, .. } => (*parameter, reason.clone()),
        SettingsError::UnknownChoice { parameter, .. } => (*parameter, error.to_string()),
        _ => ("forward", error.to_string()),
    };
    let field = match parameter {
        "virtual" => "addresses",
        "server" => "servers",
        other => other,
    };
    Err(Failure::field(field, admin::sentence::capitalised(&message)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn action(query: &str) -> Result<serde_json::Value> {
        create_action(&Values::parse(query.as_bytes())).map(|action| serde_json::json!(action))
    }

    #[test]
    fn four_fields_describe_a_service() {
        let open = service_groups().into_iter().filter(|group| !group.is_folded);
        assert_eq!(open.flat_map(|group| group.fields).count(), 4);
        let query = "addresses=fd00::1&port=443&servers=fd00::2%0D%0A%0D%0A+fd00::3&check=/ok&nic=";
        let action = action(query).unwrap();
        assert_eq!(action["director"], "web");
        assert_eq!(action["addresses"], serde_json::json!(["[fd00::1]:443"]));
        assert_eq!(action["servers"], serde_json::json!(["fd00::2", "fd00::3"]));
        assert_eq!(action["options"], serde_json::json!({ "check": "https:/ok" }));
    }

    #[test]
    fn an_error_names_its_field() {
        for (field, value) in [
            ("addresses", "10.0.0.1:80"),
            ("port", "0"),
            ("servers", "10.0.0.2,weight=x"),
            ("check", "guess"),
            ("persistence", "long"),
        ] {
            let query = format!("{field}={value}&addresses=10.0.0.1&port=80&servers=10.0.0.2");
            assert_eq!(action(&query).unwrap_err().fields[0].field, field);
        }
    }
}
