//! `crm_resource --digests`: shows the digests used to detect changed parameters.

use std::fmt::Write as _;

use cib::{Element, upgrade};
use model::{ExitCode, WallTime};
use pengine::Options;
use pengine::parameter_digests::{self, Digest};
use status::clock;

use super::answer::ToolOutput;
use super::resource_call::{CommandOutput, Invocation, fail, operation_failed};

/// Shows the digests of a resource's parameters on a node.
pub(super) fn run(call: &mut Invocation) -> Result<CommandOutput, ToolOutput> {
    let id = call.resource()?.to_owned();
    if call.node().is_none() {
        return Err(fail(ExitCode::Usage, "Must supply a node name with -N"));
    }
    let instead = call.overrides()?;
    let document = call.document()?;
    let node = call.node().unwrap_or_default().to_owned();
    let element = call.element(&document)?;
    if element.name() != "primitive" {
        let kind = pcs::resource::kind(&element);
        return Err(operation_failed(
            ExitCode::UnimplementFeature,
            &format!("'{id}' is a {kind}; only primitives have digests"),
        ));
    }
    let document = upgrade::to_current(&document).unwrap_or(document);
    let here = clock::local_now();
    let now = WallTime::from_secs(here.seconds);
    let options = Options { utc_offset: here.offset, ..Options::default() };
    let found = parameter_digests::read(&document, now, &options, (&id, &node), &instead);
    let Some(found) = found else {
        return Err(operation_failed(ExitCode::NoSuch, &format!("Node '{node}' not found")));
    };
    let mut output = CommandOutput::default();
    let mut xml = Element::new("digests")
        .with("resource", found.resource.as_str())
        .with("node", node.as_str())
        .with("task", found.task.as_str())
        .with("interval", format!("{}ms", found.interval_ms));
    let mut show = |kind: &str, words: &str, digest: &Digest| {
        let _infallible = writeln!(output.text, "{} ({words} parameters)", digest.hash);
        let mut parameters = Element::new("parameters");
        for (name, value) in &digest.parameters {
            parameters.set(name, value.as_str());
        }
        let one = Element::new("digest").with("type", kind).with("hash", digest.hash.as_str());
        xml.push(one.with_child(parameters));
    };
    show("all", "all", &found.all);
    show("nonprivate", "non-private", &found.open);
    if let Some(fixed) = &found.fixed {
        show("nonreloadable", "non-reloadable", fixed);
    }
    output.xml.push(xml);
    Ok(output)
}
