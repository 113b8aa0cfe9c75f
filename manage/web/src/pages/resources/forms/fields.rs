//! Fields for the parameters of agents and for meta attributes.

use model::secret::is_secret_name;
use pcs::metadata::Parameter;

use crate::failure::{Failure, Result};
use crate::form::{Field, FieldKind, Input, choices};
use crate::values::Options;

/// The length above which an agent's long description gives way to its short one.
const HELP_MAX: usize = 320;

/// The optional parameters that are needed so often that they are not folded, in display order.
const COMMON: &[&str] = &[
    "ip",
    "cidr_netmask",
    "nic",
    "configfile",
    "config",
    "statusurl",
    "datadir",
    "pgdata",
    "host_list",
    "options",
];
const COMMON_FOR_FENCING: &[&str] = &["ip", "username", "password", "lanplus", "devices"];

/// The options with which the cluster selects and delays a fence device, with their help.
pub(super) const FENCE_TARGETS: [(&str, &str); 3] = [
    ("pcmk_host_list", "The nodes that this device can switch off, separated by spaces."),
    (
        "pcmk_host_map",
        "Set this if the device knows the nodes by other names or by outlet numbers, \
         such as node1:1;node2:2.",
    ),
    (
        "pcmk_delay_base",
        "A delay before fencing, such as 5s. In a cluster of two nodes, a delay for one node \
         keeps both from fencing each other at once.",
    ),
];

/// Returns the position of a parameter among the commonly needed ones.
pub(super) fn common_rank(name: &str, is_fencing: bool) -> Option<usize> {
    let common = if is_fencing { COMMON_FOR_FENCING } else { COMMON };
    common.iter().position(|one| *one == name)
}

/// Returns `false` for a parameter that has been replaced, or that the cluster sets itself.
pub(super) fn is_offered(parameter: &Parameter) -> bool {
    let is_obsolete =
        !parameter.deprecated_by.is_empty() || (parameter.deprecated && !parameter.required);
    !is_obsolete && !parameter.generated
}

/// Returns an empty field for a parameter. Its name is the parameter's name after `prefix`.
pub(crate) fn field(prefix: &str, parameter: &Parameter, is_private: bool) -> Field {
    let default = parameter.default.as_deref().unwrap_or_default();
    let default = match model::read_boolean(default).filter(|_| parameter.kind == "boolean") {
        Some(true) => "true",
        Some(false) => "false",
        None => default,
    };
    let select = |values: Vec<(String, String)>| {
        let unset =
            if default.is_empty() { "not set".to_owned() } else { format!("default ({default})") };
        FieldKind::Select([(String::new(), unset)].into_iter().chain(values).collect())
    };
    let kind = match parameter.kind.as_str() {
        "boolean" if !is_private => select(choices(["true", "false"])),
        _ if is_private || is_secret_name(&parameter.name) => FieldKind::Secret,
        _ if !parameter.choices.is_empty() => select(choices(&parameter.choices)),
        _ => FieldKind::Text,
    };
    let placeholder = if kind == FieldKind::Secret { "" } else { default };
    let name = &parameter.name;
    Field::new(format!("{prefix}{name}"), name, kind).help(help(parameter)).placeholder(placeholder)
}

/// Like [`field`], for a new resource. A required parameter gets its default as the value.
pub(super) fn for_new(prefix: &str, parameter: &Parameter, is_private: bool) -> Field {
    let field = field(prefix, parameter, is_private);
    match &parameter.default {
        _ if !parameter.required => field,
        Some(default) if field.kind != FieldKind::Secret => field.value(default).required(),
        _ => field.required(),
    }
}

fn help(parameter: &Parameter) -> String {
    if let Some((_, help)) = FENCE_TARGETS.iter().find(|(name, _)| *name == parameter.name) {
        return (*help).to_owned();
    }
    let one_line = |text: &String| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let long = parameter.longdesc.as_ref().map(one_line).unwrap_or_default();
    if !long.is_empty() && long.len() <= HELP_MAX {
        return long;
    }
    let sentences = long.match_indices(". ").map(|(at, _)| at).take_while(|at| *at < HELP_MAX);
    let beginning = sentences.last().map(|end| long[..=end].to_owned());
    beginning.or_else(|| parameter.shortdesc.as_ref().map(one_line)).unwrap_or(long)
}

/// Returns a parameter for which no agent provides metadata.
pub(super) fn described(name: &str, kind: &str, default: &str, help: &str) -> Parameter {
    Parameter {
        name: name.to_owned(),
        kind: kind.to_owned(),
        default: Some(default.to_owned()),
        longdesc: Some(help.to_owned()),
        ..Parameter::default()
    }
}

/// Returns the usual meta attributes that only clones have.
pub(super) fn clone_options() -> Vec<Parameter> {
    pcs::builtin::clone_options().into_iter().filter(|one| !one.advanced).collect()
}

/// Parses a text with one `NAME=VALUE` on each line.
pub(super) fn parse_others(input: &Input, field: &str) -> Result<Options> {
    let lines =
        (1..).zip(input.values.raw(field).lines()).filter(|(_, line)| !line.trim().is_empty());
    let parse = |(number, line): (usize, &str)| {
        let error = || Failure::field(field, format!("Line {number} must be NAME=VALUE."));
        let (name, value) = line.split_once('=').ok_or_else(error)?;
        Ok((name.trim().to_owned(), value.trim().to_owned()))
    };
    lines.map(parse).collect()
}
