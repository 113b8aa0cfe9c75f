//! Imports objects that crmsh prints as raw XML. Resources and constraints are added to the
//! configuration unchanged.

use cib::Element;

use super::objects::Object;
use crate::plan::Plan;
use crate::step::Step;

const RESOURCES: [&str; 5] = ["primitive", "template", "group", "clone", "bundle"];
const CONSTRAINTS: [&str; 4] = ["rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"];

/// Returns `true` if an element is a resource whose members are all defined inline.
fn is_whole_resource(element: &Element) -> bool {
    RESOURCES.contains(&element.name())
        && element.descendants().all(|inner| inner.name() != "crmsh-ref")
}

/// Adds an import step for a crmsh `xml` statement if its XML is a complete resource.
pub(super) fn create_resource(object: &Object, plan: &mut Plan) {
    if let Some(element) = cib::parse(object.word(0)).ok().filter(is_whole_resource) {
        plan.push(Step::AddXml { section: "resources", element, text: object.word(0).to_owned() });
    }
}

/// Adds an import step for a crmsh `xml` statement if its XML is a constraint. Reports XML that is
/// neither a constraint nor a complete resource.
pub(super) fn create_other(object: &Object, plan: &mut Plan) {
    let Ok(element) = cib::parse(object.word(0)) else {
        plan.not_understood(&object.place, "the text after 'xml' is not well-formed XML");
        return;
    };
    if CONSTRAINTS.contains(&element.name()) {
        plan.push(Step::AddXml {
            section: "constraints",
            element,
            text: object.word(0).to_owned(),
        });
    } else if !is_whole_resource(&element) {
        let text = format!(
            "the XML element <{}> is not imported; add it with 'pcs cluster edit'",
            element.name()
        );
        plan.not_understood(&object.place, text);
        if let Some(id) = element.id() {
            plan.note_missing(id, &object.place);
        }
    }
}
