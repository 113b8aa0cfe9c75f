//! The forms that extend a cluster by a remote node, a guest node, a quorum device or a link.

use action::Action;
use admin::hosts::node_names;
use cib::Element;

use super::machines::{self, OTHER, PASSWORD};
use super::steps::require_superuser;
use crate::context::Context;
use crate::failure::Result;
use crate::form::{Field, FieldKind, Form, FormView, Input, Submission, labelled};
use crate::reply::Section;
use crate::url;
use crate::values::Values;

pub(super) const REMOTE: Form = Form { name: "add-remote", view: remote_view, submit: add_remote };
pub(super) const GUEST: Form = Form { name: "add-guest", view: guest_view, submit: add_guest };
pub(super) const DEVICE: Form =
    Form { name: "quorum-device", view: device_view, submit: add_device };
pub(super) const LINK: Form = Form { name: "add-link", view: link_view, submit: add_link };

const BACK: &str = "/cluster";

/// The prefix of the fields for the addresses of a link.
const ADDRESS: &str = "address.";

/// Returns the fields for a machine that may be authenticated already.
fn machine_fields(label: &str) -> Vec<Field> {
    let password = machines::password_field(
        "Its password on that machine. Leave it empty if 'pcs host auth' was run for the machine.",
    );
    vec![machines::host_field(label).required(), Field { is_required: false, ..password }]
}

fn has_password(values: &Values) -> bool {
    !values.raw(PASSWORD).is_empty()
}

/// A machine that becomes a remote or guest node.
struct NewNode {
    name: String,
    /// The address, or `None` for that of an earlier authentication.
    address: Option<String>,
    log_in: Option<Action>,
}

impl NewNode {
    fn read(context: &mut Context, values: &Values) -> Result<Self> {
        if !has_password(values) {
            return Ok(Self { name: values.required(OTHER)?, address: None, log_in: None });
        }
        let taken = pcs::node::all_names(&context.session.configuration()?);
        let machine = machines::survey_one(values, taken)?;
        let (address, log_in) = (machine.survey.address.to_string(), machine.authenticate(values));
        Ok(Self { name: machine.name, address: Some(address), log_in: Some(log_in) })
    }

    fn submission(self, add: Action) -> Submission {
        Submission {
            actions: self.log_in.into_iter().chain([add]).collect(),
            next: url::node(&self.name),
        }
    }
}

fn remote_view(context: &mut Context) -> Result<FormView> {
    require_superuser(context)?;
    let fields = machine_fields("The new machine");
    Ok(FormView::new(Section::Cluster, "Add a remote node", BACK, fields).introduction(
        "A remote node runs resources, but has no vote. Resources may move to it at once, so install \
         their software there first. It needs a fence device like any other node.",
    ))
}

fn add_remote(context: &mut Context, input: &Input) -> Result<Submission> {
    let new = NewNode::read(context, &input.values)?;
    let (node, address) = (new.name.clone(), new.address.clone());
    Ok(new.submission(action::RemoteAdd { node, address, ..Default::default() }.into()))
}

fn guest_view(context: &mut Context) -> Result<FormView> {
    require_superuser(context)?;
    let cib = context.session.configuration()?;
    let candidates = pcs::resource::primitives(&cib).filter(|one| !pcs::resource::is_stonith(one));
    let ids = candidates.filter_map(Element::id).map(str::to_owned).collect();
    let resource = Field::new("resource", "The resource that runs it", FieldKind::Suggestions(ids));
    let mut fields = machine_fields("The virtual machine");
    fields.push(resource.required());
    Ok(FormView::new(Section::Cluster, "Add a guest node", BACK, fields).introduction(
        "A guest node is a virtual machine that the cluster runs as a resource, and that runs other \
         resources. It must be running now. The cluster fences it by restarting that resource.",
    ))
}

fn add_guest(context: &mut Context, input: &Input) -> Result<Submission> {
    let resource = input.values.required("resource")?;
    let new = NewNode::read(context, &input.values)?;
    let options = new.address.iter().map(|address| ("remote-addr", address.as_str())).collect();
    let add = action::GuestAdd { node: new.name.clone(), resource, options };
    Ok(new.submission(add.into()))
}

fn device_view(context: &mut Context) -> Result<FormView> {
    require_superuser(context)?;
    let algorithms = labelled(&[
        ("ffsplit", "One vote, for one half of an even split (ffsplit)"),
        ("lms", "Enough votes for the last node that reaches the device (lms)"),
    ]);
    let mut fields = machine_fields("The machine of the device");
    fields.push(
        Field::new("algorithm", "The device gives", FieldKind::Radio(algorithms)).value("ffsplit"),
    );
    Ok(FormView::new(Section::Cluster, "Add a quorum device", BACK, fields).introduction(
        "A quorum device is a machine outside the cluster that decides which nodes continue if they \
         lose contact. First run this command there: pcs qdevice setup model net --enable --start",
    ))
}

fn add_device(_: &mut Context, Input { values, .. }: &Input) -> Result<Submission> {
    let model_options =
        [("host", values.required(OTHER)?), ("algorithm", values.required("algorithm")?)].into();
    let add =
        action::QuorumDeviceAdd { model: "net".to_owned(), model_options, ..Default::default() };
    let log_in = has_password(values).then(|| machines::log_in_as_typed(values)).transpose()?;
    Ok(Submission {
        actions: log_in.into_iter().chain([add.into()]).collect(),
        next: BACK.to_owned(),
    })
}

fn members(context: &Context) -> Result<Vec<String>> {
    Ok(node_names(&context.session.host().corosync_conf().map_err(admin::Error::from)?))
}

fn link_view(context: &mut Context) -> Result<FormView> {
    require_superuser(context)?;
    let field =
        |node| Field::text(format!("{ADDRESS}{node}"), format!("Address of {node}")).required();
    let fields = members(context)?.into_iter().map(field).collect();
    Ok(FormView::new(Section::Cluster, "Add a link", BACK, fields).introduction(
        "The nodes stay in contact while one of their links works. Enter the address that each node \
         has in another network, which should use other cables and switches.",
    ))
}

fn add_link(context: &mut Context, input: &Input) -> Result<Submission> {
    let address =
        |node: String| Ok((node.clone(), input.values.required(&format!("{ADDRESS}{node}"))?));
    let addresses = members(context)?.into_iter().map(address).collect::<Result<_>>()?;
    let add = action::LinkAdd { addresses, ..Default::default() };
    Ok(Submission { actions: vec![add.into()], next: BACK.to_owned() })
}
