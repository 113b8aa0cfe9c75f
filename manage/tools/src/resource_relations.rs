//! `crm_resource --constraints` and `--stack`: show a resource's location and colocation
//! constraints.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use cib::Element;
use pengine::colocations::{self, ColocatedPair};
use pengine::status::LocationScore;

use super::answer::ToolOutput;
use super::resource_call::{CommandOutput, Invocation};

/// Shows a resource's constraints. If `recursive` is `true`, follows chains of colocations.
pub(super) fn constraints(
    call: &mut Invocation,
    recursive: bool,
) -> Result<CommandOutput, ToolOutput> {
    let recursive = recursive || call.options.has("recursive");
    let document = call.document()?;
    let mut element = call.element(&document)?;
    while let Some(parent) =
        element.id().and_then(|id| pcs::resource::parent(&document, id)).cloned()
    {
        if call.options.has("force") {
            break;
        }
        element = parent;
    }
    let id = element.id().unwrap_or_default();
    let mut printer = ConstraintPrinter::new(&document, recursive);
    printer.locations(id, 0);
    let mut seen = BTreeSet::from([id.to_owned()]);
    printer.colocated(id, Side::With, 0, &mut seen);
    let mut seen = BTreeSet::from([id.to_owned()]);
    printer.colocated(id, Side::Dependent, 0, &mut seen);
    Ok(CommandOutput { text: printer.text, xml: vec![printer.xml], ..CommandOutput::default() })
}

/// Returns the resources that are colocated with the resource `id`.
pub(super) fn dependents(document: &Element, id: &str) -> Vec<String> {
    let constraints = document.at(&["configuration", "constraints"]).into_iter();
    constraints
        .flat_map(|all| all.children_named("rsc_colocation"))
        .filter(|colocation| colocation.get("with-rsc") == Some(id))
        .filter_map(|colocation| colocation.get("rsc").map(str::to_owned))
        .collect()
}

/// The role that the queried resource has in a colocation.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    /// The queried resource is the `with-rsc`, which other resources follow.
    With,
    /// The queried resource is the `rsc`, which follows other resources.
    Dependent,
}

struct ConstraintPrinter {
    colocations: Vec<ColocatedPair>,
    /// The location constraints, evaluated at the current time.
    places: Vec<LocationScore>,
    recursive: bool,
    text: String,
    xml: Element,
}

impl ConstraintPrinter {
    fn new(document: &Element, recursive: bool) -> Self {
        let (now, options) = status::clock::scheduler();
        Self {
            colocations: colocations::read(document, now, &options),
            places: pengine::status::location_scores(document, now, &options),
            recursive,
            text: String::new(),
            xml: Element::new("constraints"),
        }
    }

    fn locations(&mut self, id: &str, depth: usize) {
        let own: Vec<LocationScore> =
            self.places.iter().filter(|place| place.resource == id).cloned().collect();
        if own.is_empty() {
            return;
        }
        let indent = "  ".repeat(depth);
        let bullet = if depth > 0 { "* " } else { "" };
        let _infallible = writeln!(self.text, "{indent}{bullet}Locations:");
        for LocationScore { id: name, node, score, .. } in own {
            let _infallible =
                writeln!(self.text, "{indent}  * Node {node} (score={score}, id={name}, rsc={id})");
            let mut shown = Element::new("rsc_location").with("node", node);
            shown.set("rsc", id);
            shown.set("id", name);
            shown.set("score", score.to_string());
            self.xml.push(shown);
        }
    }

    fn pairs(&self, id: &str, side: Side) -> Vec<ColocatedPair> {
        let is_own = |pair: &&ColocatedPair| match side {
            Side::With => pair.primary == id,
            Side::Dependent => pair.dependent == id,
        };
        self.colocations.iter().filter(is_own).cloned().collect()
    }

    fn colocated(&mut self, id: &str, side: Side, depth: usize, seen: &mut BTreeSet<String>) {
        let pairs = self.pairs(id, side);
        if pairs.is_empty() {
            return;
        }
        let indent = "  ".repeat(depth);
        let bullet = if depth > 0 { "* " } else { "" };
        let title = match side {
            Side::With => format!("Resources colocated with {id}:"),
            Side::Dependent => format!("Resources {id} is colocated with:"),
        };
        let _infallible = writeln!(self.text, "{indent}{bullet}{title}");
        for pair in pairs {
            let other =
                if side == Side::With { pair.dependent.as_str() } else { pair.primary.as_str() };
            let (name, score, with_role) = (pair.id.as_str(), pair.score, pair.primary_role);
            let word = if side == Side::With { "needs" } else { "with" };
            let role = with_role.map(|role| format!(", {word} role={role}")).unwrap_or_default();
            let _infallible =
                writeln!(self.text, "{indent}  * {other} (score={score}{role}, id={name})");
            let mut shown = Element::new("rsc_colocation").with("id", name);
            shown.set("rsc", pair.dependent.as_str());
            shown.set("with-rsc", pair.primary.as_str());
            shown.set("score", score.to_string());
            shown.set("node-attribute", pair.node_attribute.as_str());
            if let Some(role) = pair.dependent_role {
                shown.set("rsc-role", role);
            }
            if let Some(role) = with_role {
                shown.set("with-rsc-role", role);
            }
            self.xml.push(shown);
            self.locations(other, depth + 2);
            if self.recursive && seen.insert(other.to_owned()) {
                self.colocated(other, side, depth + 2, seen);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::document;
    use super::{BTreeSet, ConstraintPrinter, Side};

    #[test]
    fn constraints_are_shown_from_both_resources() {
        let document = document();
        let show = |id: &str| {
            let mut printer = ConstraintPrinter::new(&document, false);
            printer.locations(id, 0);
            printer.colocated(id, Side::With, 0, &mut BTreeSet::new());
            printer.colocated(id, Side::Dependent, 0, &mut BTreeSet::new());
            printer.text
        };
        assert_eq!(
            show("A"),
            "Locations:\n  * Node ser1 (score=100, id=loc-A-1, rsc=A)\nResources colocated with \
             A:\n  * G (score=INFINITY, id=col)\n    * Locations:\n      * Node ser3 \
             (score=-INFINITY, id=cli-ban-G-on-ser3, rsc=G)\n"
        );
        assert_eq!(
            show("G"),
            "Locations:\n  * Node ser3 (score=-INFINITY, id=cli-ban-G-on-ser3, rsc=G)\nResources G \
             is colocated with:\n  * A (score=INFINITY, id=col)\n    * Locations:\n      * Node \
             ser1 (score=100, id=loc-A-1, rsc=A)\n"
        );
    }

    #[test]
    fn only_constraints_currently_in_effect_are_shown() {
        let mut document = document();
        let constraints = document.at_mut(&["configuration", "constraints"]).unwrap();
        for (id, end) in [("past", "2001-01-01"), ("present", "2999-01-01")] {
            let ban = format!(
                r##"<rsc_location id="{id}" rsc="B"><rule id="{id}-rule" score="-INFINITY" boolean-op="and">
                <expression id="{id}-e" attribute="#uname" operation="eq" value="ser2"/>
                <date_expression id="{id}-d" operation="lt" end="{end}"/></rule></rsc_location>"##
            );
            constraints.push(cib::parse(&ban).unwrap());
        }
        let mut printer = ConstraintPrinter::new(&document, false);
        printer.locations("B", 0);
        assert_eq!(
            printer.text,
            "Locations:\n  * Node ser2 (score=-INFINITY, id=present-rule, rsc=B)\n"
        );
    }
}
