//! Renames a node throughout the configuration.
//!
//! The `nodes` section is not changed, because the cluster updates it from corosync.conf.

use cib::Element;

use crate::agent::AgentName;
use crate::environment::Environment;
use crate::message::RenameMessage;
use crate::report::Outcome;
use crate::resource;

/// The fence device parameters that contain node names.
const DEVICE_LISTS: [&str; 2] = ["pcmk_host_list", "pcmk_host_map"];

/// Renames a node, and warns about patterns and ACLs that may also refer to it.
///
/// # Errors
/// Returns an error if both names are the same.
pub fn rename_node(env: &mut Environment<'_>, old: &str, new: &str) -> Outcome {
    if old == new {
        env.error(RenameMessage::SameName { node: old.into() }.into());
        return env.checked();
    }
    let names = Names { old, new };
    let (mut updated, mut patterns) = (Vec::new(), Vec::new());
    if let Some(configuration) = env.cib.child_mut("configuration") {
        for constraint in children_of(configuration, "constraints") {
            names.replace(constraint, "node", "Location constraint", "node", &mut updated);
        }
        names.in_rules(configuration, &mut updated);
        for level in children_of(configuration, "fencing-topology") {
            names.replace(level, "target", "Fencing level", "target", &mut updated);
            if level.get("target-attribute") == Some("#uname") {
                let part = "target-value for target-attribute=#uname";
                names.replace(level, "target-value", "Fencing level", part, &mut updated);
            }
            if let Some(pattern) = level.get("target-pattern") {
                let id = level.id().unwrap_or_default().into();
                patterns.push(RenameMessage::MayMatch { id, pattern: pattern.into() });
            }
        }
        for parameter in DEVICE_LISTS {
            for resource in children_of(configuration, "resources") {
                names.in_devices(resource, parameter, &mut updated);
            }
        }
    }
    let nothing_to_do = updated.is_empty();
    updated.into_iter().for_each(|message| env.info(message.into()));
    patterns.into_iter().for_each(|message| env.warn(message.into()));
    if env.find_section("acls").is_some_and(|acls| acls.children().next().is_some()) {
        env.warn(RenameMessage::MayBeInAcls.into());
    }
    if nothing_to_do {
        // Report this as a note rather than an error, so that scripts can repeat the command.
        env.info(RenameMessage::NothingToDo.into());
    }
    Ok(())
}

fn children_of<'a>(
    configuration: &'a mut Element,
    section: &str,
) -> impl Iterator<Item = &'a mut Element> {
    configuration.child_mut(section).into_iter().flat_map(Element::children_mut)
}

/// The old and the new node name.
#[derive(Clone, Copy, Debug)]
struct Names<'a> {
    old: &'a str,
    new: &'a str,
}

impl Names<'_> {
    /// Creates the message that `part` of an element was updated.
    fn updated_message(self, kind: &str, id: &str, part: &str) -> RenameMessage {
        RenameMessage::Updated {
            kind: kind.into(),
            id: id.into(),
            part: part.into(),
            from: self.old.into(),
            to: self.new.into(),
        }
    }

    /// Replaces an attribute's value if it equals the old name.
    fn replace(
        self,
        element: &mut Element,
        attribute: &str,
        kind: &str,
        part: &str,
        updated: &mut Vec<RenameMessage>,
    ) {
        if element.get(attribute) == Some(self.old) {
            element.set(attribute, self.new);
            updated.push(self.updated_message(kind, element.id().unwrap_or_default(), part));
        }
    }

    /// Replaces the name in the `#uname` expressions of all rules.
    fn in_rules(self, element: &mut Element, updated: &mut Vec<RenameMessage>) {
        if element.name() == "rule" {
            let rule = element.id().unwrap_or_default().to_owned();
            for expression in element.children_mut().filter(|e| e.name() == "expression") {
                if expression.get("attribute") == Some("#uname")
                    && expression.get("value") == Some(self.old)
                {
                    expression.set("value", self.new);
                    updated.push(self.updated_message("Rule", &rule, "#uname expression"));
                }
            }
        }
        for child in element.children_mut() {
            self.in_rules(child, updated);
        }
    }

    /// Replaces the name in the host list `parameter` of all fence devices.
    fn in_devices(self, element: &mut Element, parameter: &str, updated: &mut Vec<RenameMessage>) {
        if element.name() == "primitive" && AgentName::of(element).is_stonith() {
            let device = element.id().unwrap_or_default().to_owned();
            let sets = element.children_mut().filter(|e| e.name() == "instance_attributes");
            for pair in sets.flat_map(Element::children_mut) {
                if pair.get("name") != Some(parameter) {
                    continue;
                }
                let value = pair.get("value").unwrap_or_default().to_owned();
                let list = in_list(&value, self.old, self.new);
                if list != value {
                    pair.set("value", list.as_str());
                    let names = Names { old: &value, new: &list };
                    updated.push(names.updated_message("Resource", &device, parameter));
                }
            }
        }
        for child in element.children_mut().filter(|child| resource::is_resource(child)) {
            self.in_devices(child, parameter, updated);
        }
    }
}

/// Replaces a node name in a host list (`a,b c`) or a host map (`a:1;b:2`).
fn in_list(list: &str, old: &str, new: &str) -> String {
    let parts = list.split_inclusive(|c: char| matches!(c, ',' | ';') || c.is_whitespace());
    parts
        .map(|part| {
            let end = part
                .find(|c: char| matches!(c, ',' | ';' | ':' | '=') || c.is_whitespace())
                .unwrap_or(part.len());
            let (name, rest) = part.split_at(end);
            if name == old { format!("{new}{rest}") } else { part.to_owned() }
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::in_list;

    #[test]
    fn names_in_lists_are_whole_words() {
        assert_eq!(in_list("n1,n2 n1", "n1", "x"), "x,n2 x");
        assert_eq!(in_list("n1:1;n11:2,3", "n1", "x"), "x:1;n11:2,3");
        assert_eq!(in_list("n11", "n1", "x"), "n11");
        assert_eq!(in_list("", "n1", "x"), "");
    }
}
