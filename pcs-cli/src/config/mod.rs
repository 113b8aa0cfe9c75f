//! The `pcs config` commands, which work on the whole configuration.

pub(crate) mod backup;
pub(crate) mod checkpoint;
pub(crate) mod export;
pub(crate) mod restore;

use cib::Element;
use pcs::alert;
use pcs::constraint::view::Constraints;
use pcs::defaults::{Defaults, Kind};
use pcs::resource::config::Resources;
use pcs::stonith::level::Levels;
use pcs::{property, tag};
use serde_json::Value as Json;

use crate::constraint;
use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use crate::json;
use crate::resource;
use crate::status;
use crate::stonith;
use crate::text::indent;

/// Runs `pcs config …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let (command, rest) =
        words.split_first().map_or(("show", words), |(word, rest)| (word.as_str(), rest));
    match command {
        "show" => show(context, rest),
        "backup" => backup::run(context, rest),
        "restore" => restore::run(context, rest),
        "checkpoint" => checkpoint::run(context, rest),
        "export" => export::run(context, rest),
        _ => Err(Failure::Usage { area: "config", command: "" }),
    }
}

fn show(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--corosync_conf", "--output-format", "--show-secrets"])?;
    if !words.is_empty() {
        return Err(Failure::Usage { area: "config", command: "" });
    }
    let format = context.output_format(&["cmd", "json", "text"])?;
    if format == "cmd" {
        return export::commands(context);
    }
    let cib = context.configuration()?;
    let conf = hosts::conf_for_cib(context)?;
    let has_conf = conf.is_some();
    let name = match conf {
        Some(conf) => conf.totem.cluster_name.unwrap_or_default(),
        None => property::value(&cib, "cluster-name").unwrap_or_default().to_owned(),
    };
    if format == "json" {
        let mut all = serde_json::json!({ "cluster_name": name });
        merge(&mut all, document_json(&cib)?);
        context.print(&json::pretty(&all));
        return Ok(());
    }
    context.print(&format!("Cluster Name: {name}"));
    status::nodes::configured(context)?;
    let shown = Resources::of(&cib);
    let mut all = shown.clone();
    resource::secrets::read(context, &shown, &mut all);
    let mut lines = with_resources(&cib, &all);
    if has_conf {
        let conf = pcs::cluster::config::view(&crate::cluster::config::document(context)?);
        section(&mut lines, "Quorum:", crate::quorum::lines(&conf));
    }
    context.print_lines(&lines);
    Ok(())
}

fn merge(into: &mut Json, from: Json) {
    if let (Json::Object(into), Json::Object(from)) = (into, from) {
        into.extend(from);
    }
}

/// Returns the whole configuration as one JSON object.
fn document_json(cib: &Element) -> Cli<Json> {
    let all = Resources::of(cib);
    let value = |value: serde_json::Result<Json>| value.or_else(|e| fail(e.to_string()));
    let defaults = |kind| value(serde_json::to_value(Defaults::of(cib, kind)));
    Ok(serde_json::json!({
        "nodes": value(serde_json::to_value(pcs::node::nodes(cib)))?,
        "resources": value(serde_json::to_value(all.clone().filtered(false)))?,
        "stonith": value(serde_json::to_value(all.filtered(true)))?,
        "fencing_levels": value(serde_json::to_value(Levels::of(cib)))?,
        "constraints": value(serde_json::to_value(Constraints::of(cib)))?,
        "alerts": value(serde_json::to_value(alert::alerts(cib)))?,
        "resource_defaults": defaults(Kind::Resources)?,
        "operation_defaults": defaults(Kind::Operations)?,
        "properties": value(serde_json::to_value(property::sets(cib)))?,
        "tags": value(serde_json::to_value(tag::tags(cib)))?,
        "acls": value(serde_json::to_value(pcs::acl::view(cib)))?,
    }))
}

fn section(all: &mut Vec<String>, title: &str, lines: Vec<String>) {
    if !lines.is_empty() {
        all.extend([String::new(), title.to_owned()]);
        all.extend(indent(lines));
    }
}

/// Formats the whole configuration as text.
pub(crate) fn document(cib: &Element) -> Vec<String> {
    with_resources(cib, &Resources::of(cib))
}

fn with_resources(cib: &Element, all: &Resources) -> Vec<String> {
    let mut lines = Vec::new();
    for (title, stonith) in [("Resources:", false), ("Stonith Devices:", true)] {
        let shown = all.clone().filtered(stonith);
        section(&mut lines, title, resource::text::text(&shown, all, &[]));
    }
    section(&mut lines, "Fencing Levels:", stonith::level::text(&Levels::of(cib)));
    let constraints = constraint::text::text(&Constraints::of(cib), true);
    if !constraints.is_empty() {
        lines.push(String::new());
        lines.extend(constraints);
    }
    section(&mut lines, "Alerts:", crate::alert::text(&alert::alerts(cib)));
    for (title, kind) in
        [("Resources Defaults:", Kind::Resources), ("Operations Defaults:", Kind::Operations)]
    {
        let defaults = Defaults::of(cib, kind);
        section(&mut lines, title, crate::defaults::lines(&defaults, true));
    }
    let properties = crate::property::text(&property::sets(cib));
    if !properties.is_empty() {
        lines.push(String::new());
        lines.extend(properties);
    }
    let tags = tag::tags(cib);
    if !tags.is_empty() {
        lines.extend([String::new(), "Tags:".to_owned()]);
        for tag in tags {
            lines.push(format!(" {}", tag.id));
            lines.extend(tag.idref_list.iter().map(|id| format!("   {id}")));
        }
    }
    lines
}
