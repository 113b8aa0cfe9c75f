//! The forms that set up an empty cluster and that add a node.

use action::Action;
use admin::hosts::node_names;

use super::machines::{self, CLUSTER_NAME};
use super::steps::require_superuser;
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission};
use crate::reply::Section;
use crate::ui::{self, layout};
use crate::url;

pub(super) const CLUSTER: Form = Form { name: "cluster", view: cluster_view, submit: set_up };

pub(super) const ADD_NODE: Form = Form { name: "add-node", view: node_view, submit: add_node };

const DEFAULT_NAME: &str = "mycluster";

fn cluster_view(context: &mut Context) -> Result<FormView> {
    require_superuser(context)?;
    let host = layout::host_name(None);
    if context.has_cluster() {
        return Err(Failure::new(FailureKind::Rejected, format!("{host} already has a cluster.")));
    }
    let mut other = machines::host_field("The other machine");
    other.help.push_str(" If this is empty, the cluster has one node.");
    let introduction = format!(
        "{host} and the machines that you name become the nodes of a new cluster. It starts at \
         once, and again after each boot."
    );
    Ok(FormView {
        section: None,
        title: "Set up a cluster".to_owned(),
        introduction: ui::paragraphs(&introduction),
        groups: machines::groups(other, DEFAULT_NAME),
        back: "/".to_owned(),
    })
}

fn set_up(_: &mut Context, input: &Input) -> Result<Submission> {
    let values = &input.values;
    let machines = machines::survey_all(values, &[])?;
    let name = values.optional(CLUSTER_NAME).unwrap_or_else(|| DEFAULT_NAME.to_owned());
    let mut actions: Vec<Action> = machines.iter().map(|one| one.authenticate(values)).collect();
    actions.push(
        action::ClusterSetup { name, nodes: machines::names(&machines), ..Default::default() }
            .into(),
    );
    actions.extend(stickiness(&cib::edit::empty()));
    Ok(Submission { actions, next: "/".to_owned() })
}

/// Returns the action that gives a new cluster its default stickiness, unless `cib` has one.
pub(super) fn stickiness(cib: &cib::Element) -> Option<Action> {
    let meta = pcs::defaults::missing_stickiness(cib)?.into();
    Some(action::ResourceDefaults { meta }.into())
}

fn node_view(context: &mut Context) -> Result<FormView> {
    require_superuser(context)?;
    let conf = context.session.host().corosync_conf().map_err(admin::Error::from)?;
    let links = conf.nodes.values().map(|node| node.addresses.len()).max().unwrap_or(1);
    let fields = vec![
        machines::host_field("The new machine").required(),
        machines::password_field("Its password on the new machine."),
        Field::new("arbitrator", "Add it as an arbitrator", FieldKind::Check).help(
            "An arbitrator gives two nodes a third vote. It never runs resources, and needs no \
             agents and no fence device.",
        ),
    ];
    let addresses = |label: &str, help: &str| Field::text("addresses", label).help(help);
    let addresses = if links > 1 {
        let help = format!("The cluster has {links} links. Enter one address for each, in order.");
        Group::open("", vec![addresses("Addresses on the cluster's links", &help).required()])
    } else {
        let help = "Only if the nodes use another network than that of the address above.";
        Group::folded("More settings", vec![addresses("Address on the cluster's link", help)])
    };
    Ok(FormView::new(Section::Cluster, "Add a node", "/cluster", fields).group(addresses).introduction(
        "The machine gets the cluster's configuration and keys, and joins at once. Resources may \
         then move to it, so install their software there first.",
    ))
}

fn add_node(context: &mut Context, input: &Input) -> Result<Submission> {
    let values = &input.values;
    let conf = context.session.host().corosync_conf().map_err(admin::Error::from)?;
    let machine = machines::survey_one(values, node_names(&conf))?;
    let words = values.text("addresses").split(|one: char| one.is_whitespace() || one == ',');
    let addresses = words.filter(|word| !word.is_empty()).map(str::to_owned).collect();
    let next = url::node(&machine.name);
    let (authenticate, arbitrator) = (machine.authenticate(values), values.flag("arbitrator"));
    let actions = vec![
        authenticate,
        action::NodeAdd { node: machine.name, addresses, arbitrator, ..Default::default() }.into(),
    ];
    Ok(Submission { actions, next })
}
