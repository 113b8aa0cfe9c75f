//! The forms that add a load balancer or a real server.

use std::net::SocketAddr;

use action::Action;

use super::service::{self, DEFAULT_NAME, NAME_FIELD};
use crate::context::Context;
use crate::failure::{Failure, Result};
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
    let cib = context.session.configuration()?;
    let director = admin::director::find(&cib, context.query.text("director"))
        .map_err(|_| Failure::not_found("There is no such load balancer."))?;
    let fields = vec![
        Field::text("server", "Address of the server").placeholder("10.0.0.13").required(),
        Field::text("port", "Port").help("If this is empty, it is the port that the clients use."),
        Field::text("weight", "Weight")
            .value("1")
            .help("A server with weight 2 gets twice as many connections as one with weight 1."),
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
        let invalid = |_| Failure::field("weight", "Enter a number from 0 to 65535");
        server = format!("{server},weight={}", weight.parse::<u16>().map_err(invalid)?);
    }
    Ok(submission(
        action::ServerAdd { director: context.query.required("director")?, server: server.into() }
            .into(),
    ))
}
