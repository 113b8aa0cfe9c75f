//! The forms that add a load balancer or a real server, and that change a weight.

use std::net::SocketAddr;

use action::Action;
use director::core::{Server, Settings, escape, split};
use pcs::director::Director;

use super::service::{self, DEFAULT_NAME, NAME_FIELD};
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::{Field, Form, FormView, Input, Submission};
use crate::reply::Section;

const LIST: &str = "/balancers";

pub(super) const BALANCER: Form = Form {
    name: "balancer",
    view: balancer_view,
    submit: |_, input| Ok(submission(super::create_action(&input.values)?.into())),
};

/// The form that adds a server to the load balancer in the query's `director`.
pub(super) const SERVER: Form = Form { name: "server", view: server_view, submit: submit_server };

/// The form for the query's `server` of its `director`.
pub(super) const WEIGHT: Form = Form { name: "weight", view: weight_view, submit: submit_weight };

const WEIGHT_HELP: &str =
    "A server with weight 2 gets twice as many connections as one with weight 1.";

fn submission(action: Action) -> Submission {
    Submission { actions: vec![action], next: LIST.to_owned() }
}

fn balancer_view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let numbered = (2..).map(|number| format!("{DEFAULT_NAME}{number}"));
    let mut names = std::iter::once(DEFAULT_NAME.to_owned()).chain(numbered);
    let is_free = |name: &String| {
        ["", "-group"].iter().all(|suffix| cib.find_id(&format!("{name}{suffix}")).is_none())
    };
    let mut groups = super::service_groups();
    let mut fields = groups.iter_mut().flat_map(|group| &mut group.fields);
    if let Some(field) = fields.find(|field| field.name == NAME_FIELD) {
        field.values = Vec::from_iter(names.find(is_free));
    }
    let view = FormView::new(Section::Balancers, "Add a load balancer", LIST, Vec::new());
    Ok(FormView { groups, ..view }.introduction(
        "One node accepts the connections to an address and passes them to the healthy servers. \
         If that node is lost, another one takes over.",
    ))
}

fn server_view(context: &mut Context) -> Result<FormView> {
    let director = find_director(context)?;
    let fields = vec![
        Field::text("server", "Address of the server").placeholder("10.0.0.13").required(),
        Field::text("port", "Port").help("If this is empty, it is the port that the clients use."),
        Field::text("weight", "Weight").value("1").help(WEIGHT_HELP),
    ];
    let title = format!("Add a server to {}", director.id);
    Ok(FormView::new(Section::Balancers, title, LIST, fields).introduction(
        "The server gets clients when it has passed its first check. Open connections are not \
         disturbed.",
    ))
}

fn submit_server(context: &mut Context, input: &Input) -> Result<Submission> {
    let values = &input.values;
    let ip = service::ip_address(values, "server")?;
    let port = service::port(values)?;
    let mut server = port.map_or(ip.to_string(), |port| SocketAddr::new(ip, port).to_string());
    if let Some(weight) = values.optional("weight").filter(|weight| weight != "1") {
        server = with_weight(&server, parse_weight(&weight)?);
    }
    Ok(submission(
        action::ServerAdd { director: context.query.required("director")?, server: server.into() }
            .into(),
    ))
}

fn find_director(context: &mut Context) -> Result<Director> {
    let cib = context.session.configuration()?;
    admin::director::find(&cib, context.query.text("director"))
        .map_err(|_| Failure::not_found("There is no such load balancer."))
}

fn parse_weight(text: &str) -> Result<u16> {
    text.parse().map_err(|_| Failure::field("weight", "Enter a number from 0 to 65535"))
}

/// Returns the server that the query names, with its position in the parameter `server`.
fn find_server(context: &Context, director: &Director) -> Result<(usize, Server)> {
    let invalid = |error| {
        Failure::new(
            FailureKind::Rejected,
            format!("Correct the settings of {} first: {error}", director.id),
        )
    };
    let mut servers =
        Settings::parse(&director.parameters).map_err(invalid)?.servers.into_iter().enumerate();
    let found = servers.find(|(_, server)| server.name() == context.query.text("server"));
    found.ok_or_else(|| Failure::not_found("The load balancer has no such server."))
}

fn weight_view(context: &mut Context) -> Result<FormView> {
    let director = find_director(context)?;
    let (_, server) = find_server(context, &director)?;
    let field = Field::text("weight", "Weight").value(server.weight.to_string()).help(WEIGHT_HELP);
    let title = format!("Weight of {} in {}", server.name(), director.id);
    Ok(FormView::new(Section::Balancers, title, LIST, vec![field.required()])
        .introduction("The weight applies to new connections. With weight 0 the server gets none."))
}

fn submit_weight(context: &mut Context, input: &Input) -> Result<Submission> {
    let director = find_director(context)?;
    let (at, server) = find_server(context, &director)?;
    let weight = parse_weight(input.values.text("weight"))?;
    let entries = split(director.parameters.get("server").map_or("", String::as_str));
    let entry = |(position, entry): (usize, String)| {
        escape(&if position == at { with_weight(&entry, weight) } else { entry })
    };
    let entries: Vec<String> = entries.into_iter().enumerate().map(entry).collect();
    let parameters = [("server", entries.join(" "))].into();
    let update = action::ResourceUpdate { resource: director.id, parameters, ..Default::default() };
    let is_edited = u32::from(weight) != server.weight;
    Submission::of_edits(Vec::from_iter(is_edited.then(|| update.into())), LIST)
}

/// Replaces the weight in the entry of a server. A check must stay last, and can contain commas.
fn with_weight(entry: &str, weight: u16) -> String {
    let (options, check) = entry.split_at(entry.find(",check=").unwrap_or(entry.len()));
    let kept: Vec<&str> = options.split(',').filter(|part| !part.starts_with("weight=")).collect();
    format!("{},weight={weight}{check}", kept.join(","))
}
