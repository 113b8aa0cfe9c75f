//! The resource on which a form works.

use action::Action;
use cib::Element;
use pcs::resource::members;

use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::{Field, FormView, Input, Submission};
use crate::reply::Section;
use crate::url;

/// The resource that the query of a form names, and the CIB with its history.
#[derive(Debug)]
pub(super) struct Target {
    pub(super) id: String,
    pub(super) cib: Element,
    /// The resource's configuration, including its secrets.
    pub(super) element: Element,
}

impl Target {
    pub(super) fn read(context: &mut Context) -> Result<Self> {
        let id = context.query.text("resource").to_owned();
        let cib = context.session.cib_with_histories(std::slice::from_ref(&id))?;
        let missing = || Failure::not_found(format!("There is no resource \"{id}\"."));
        let element = pcs::resource::find(&cib, &id).ok_or_else(missing)?.clone();
        Ok(Self { id, cib, element })
    }

    /// Like [`Self::read`], but fails for a group, a clone or a bundle.
    pub(super) fn read_primitive(context: &mut Context) -> Result<Self> {
        let target = Self::read(context)?;
        match pcs::resource::kind(&target.element) {
            "resource" => Ok(target),
            kind => {
                let detail = format!("{} is a {kind}. Edit the resources inside it.", target.id);
                Err(Failure::new(FailureKind::Rejected, detail))
            }
        }
    }

    pub(super) fn form(&self, title: String, fields: Vec<Field>) -> FormView {
        let is_device = pcs::resource::is_stonith(&self.element);
        let section = if is_device { Section::Fencing } else { Section::Resources };
        FormView::new(section, title, url::resource(&self.id), fields)
    }
}

/// Returns actions whose result is shown on the page of a resource. Fails if there are none.
pub(super) fn submission(id: &str, actions: Vec<Action>) -> Result<Submission> {
    Submission::of_edits(actions, url::resource(id))
}

/// Returns the top-level resources.
pub(super) fn top_level(cib: &Element) -> impl Iterator<Item = &Element> {
    cib.at(&["configuration", "resources"]).into_iter().flat_map(members)
}

/// Returns the ids of the top-level resources of one kind, except fence devices.
pub(super) fn ids_of_kind(cib: &Element, kind: &str) -> Vec<String> {
    let all = top_level(cib).filter(|one| one.name() == kind && !pcs::resource::is_stonith(one));
    all.filter_map(Element::id).map(str::to_owned).collect()
}

/// Returns the ids that a constraint can name. These exclude resources inside clones and bundles.
pub(super) fn constrainable_ids(cib: &Element) -> Vec<String> {
    let all = top_level(cib)
        .flat_map(|top| std::iter::once(top).chain(members(top).filter(|_| top.name() == "group")));
    all.filter_map(Element::id).map(str::to_owned).collect()
}

/// Returns the value of a field that must name an existing resource.
pub(super) fn existing(cib: &Element, input: &Input, field: &str) -> Result<String> {
    let id = input.values.required(field)?;
    check_exists(cib, field, &id)?;
    Ok(id)
}

/// Returns an error for a field unless `id` is a resource.
pub(super) fn check_exists(cib: &Element, field: &str, id: &str) -> Result<()> {
    if pcs::resource::find(cib, id).is_some() {
        return Ok(());
    }
    let hint = pcs::resource::near(cib, id).map(|near| format!(" Did you mean {near}?"));
    Err(Failure::field(field, format!("There is no resource {id}.{}", hint.unwrap_or_default())))
}
