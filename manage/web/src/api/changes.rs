//! The routes that plan and apply changes.

use action::Action;
use admin::ConfigVersion;
use admin::action::{Change, ChangePlan};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use super::query::{Kind, Parameter, Query, malformed};
use super::respond::{json, versioned};
use crate::change::check_rights;
use crate::context::Context;
use crate::failure::{Failure, Result};
use crate::protocol::API_PREFIX;
use crate::reply::Reply;

pub(super) const PARAMETERS: &[Parameter] = &[
    Parameter::new("plan", Kind::Flag, "Returns the plan, and changes nothing."),
    Parameter::new("wait", Kind::Flag, "Returns a task that ends when the cluster has acted."),
    Parameter::new(
        "fingerprint",
        Kind::Name,
        "Changes nothing unless a new plan has this `fingerprint` of an earlier one.",
    ),
];

/// The response to a change.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(untagged)]
pub(super) enum ChangeResponse {
    Planned(PlannedChange),
    Applied(AppliedChange),
}

/// The effects that a change would have. Nothing was changed.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PlannedChange {
    title: String,
    #[serde(flatten)]
    plan: ChangePlan,
    /// The warnings that `pcs` would print.
    warnings: Vec<String>,
}

/// A committed change. The cluster may not have acted on it yet.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct AppliedChange {
    title: String,
    /// The version of the configuration that the change produced, if it committed one.
    version: Option<ConfigVersion>,
    /// The version for `cluster.undo`. It is null if the change has left the configuration as it was.
    undo_version: Option<ConfigVersion>,
    /// The finished steps and the warnings.
    messages: Vec<String>,
}

/// A configuration in the format of `pcs export --output-format=json`. Each element is an object
/// whose only key is its name. The value holds the attributes, and the array `$children`.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Configuration(#[schemars(with = "Map<String, Value>")] pub(super) Value);

pub(super) fn post_changes(context: &mut Context) -> Result<Reply> {
    let change = parse_change(&context.body)?;
    run(context, &change)
}

pub(super) fn put_configuration(context: &mut Context) -> Result<Reply> {
    let media = context.request.content_type.as_deref().unwrap_or_default().to_ascii_lowercase();
    let configuration = match media.split(';').next().unwrap_or_default().trim().ends_with("/xml") {
        true => String::from_utf8(std::mem::take(&mut context.body))
            .map_err(|_| malformed("body", "The body is not valid UTF-8"))?,
        false => Value::Object(parse_object(&context.body)?).to_string(),
    };
    run(
        context,
        &Change { actions: vec![action::ClusterApply { configuration }.into()], force: false },
    )
}

pub(super) fn task(context: &mut Context) -> Result<Reply> {
    Query::new(context, &[])?;
    let missing = || Failure::not_found("This host has no such task for your account.");
    json(context.request.task.as_ref().ok_or_else(missing)?)
}

fn run(context: &mut Context, change: &Change) -> Result<Reply> {
    let query = Query::new(context, PARAMETERS)?;
    check_rights(context, change)?;
    context.session.require_version(required_version(context.request.if_match.as_deref())?);
    context.session.check_required_version()?;
    let (title, waits) = (change.title(), query.flag("wait"));
    let confirm = |shown: String| context.session.confirm_plan(change, &shown);
    let confirmed = query.name("fingerprint").map(confirm).transpose()?;
    if query.flag("plan") {
        let plan = context.session.plan_change(change)?;
        let (version, warnings) = (plan.plan.version, context.take_messages());
        let planned = PlannedChange { title, plan, warnings };
        return versioned(&ChangeResponse::Planned(planned), version);
    }
    if waits || change.is_long() {
        context.run_task(title, format!("{API_PREFIX}/status"), |session| {
            Ok(match &confirmed {
                _ if !waits => session.apply_change(change),
                Some(plan) => session.apply_as_planned(change, Some(plan), || ()),
                None => session.apply_and_settle(change),
            }?)
        });
        return Ok(Reply::Task);
    }
    context.session.apply_change(change)?;
    let version = context.session.committed_version();
    let undo_version = context.session.undo_version();
    let applied = AppliedChange { title, version, undo_version, messages: context.take_messages() };
    versioned(&ChangeResponse::Applied(applied), version)
}

/// Parses the header `If-Match`. The quotes of the entity tag are optional.
fn required_version(header: Option<&str>) -> Result<Option<ConfigVersion>> {
    let Some(tag) = header.map(str::trim).filter(|tag| *tag != "*") else { return Ok(None) };
    let message = "If-Match must be one version from an ETag, such as \"0.17\"";
    tag.trim_matches('"').parse().map(Some).map_err(|_| malformed("If-Match", message))
}

fn parse_object(body: &[u8]) -> Result<Map<String, Value>> {
    match serde_json::from_slice(body) {
        Ok(Value::Object(fields)) => Ok(fields),
        Ok(_) => Err(malformed("body", "The body must be a JSON object")),
        Err(error) => Err(malformed("body", format!("The body is not valid JSON: {error}"))),
    }
}

/// Parses a change. An error names the action that is wrong.
fn parse_change(body: &[u8]) -> Result<Change> {
    let fields = parse_object(body)?;
    let actions = fields.get("actions").and_then(Value::as_array).filter(|all| !all.is_empty());
    let actions =
        actions.ok_or_else(|| malformed("actions", "'actions' must list at least one action"))?;
    for (index, action) in actions.iter().enumerate() {
        let field = format!("actions[{index}]");
        if !action.is_object() {
            return Err(malformed(&field, "An action must be a JSON object"));
        }
        serde_json::from_value::<Action>(action.clone())
            .map_err(|error| malformed(&field, without_value(&error)))?;
    }
    serde_json::from_value(Value::Object(fields))
        .map_err(|error| malformed("body", without_value(&error)))
}

/// Formats an error without the value that serde quotes, which could be a password.
fn without_value(error: &serde_json::Error) -> String {
    let text = error.to_string();
    match text.rsplit_once(", expected ").filter(|_| text.starts_with("invalid ")) {
        Some((_, expected)) => format!("A value has the wrong type; expected {expected}"),
        None => text,
    }
}
