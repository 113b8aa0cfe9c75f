//! Generates the OpenAPI document from the table of routes.
//!
//! `BLESS=1 cargo test -p web generated` writes manage/web/openapi.json, which the worker serves.

use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use super::endpoint::{Body, Endpoint};
use super::query::{COUNT_MAX, Kind, Parameter};
use super::respond::JSON;
use super::table::ENDPOINTS;
use crate::failure::ErrorDocument;
use crate::protocol::{API_PREFIX, Task};

const PROBLEM: &str = "application/problem+json";

/// The routes that can return an error.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    Changes,
}

/// The status codes of errors. A description names the values of the field `kind`.
const ERRORS: &[(u16, Scope, &str)] = &[
    (400, Scope::All, "`malformed`: the query, a header or the body cannot be read."),
    (401, Scope::All, "`unauthenticated`: the token is missing or not valid."),
    (403, Scope::All, "`forbidden`: the user may not do this."),
    (404, Scope::All, "`not_found`: something that the path or the query names does not exist."),
    (405, Scope::All, "`method_not_allowed`: the path does not have this method."),
    (409, Scope::Changes, "`conflict`: another client changed the same elements."),
    (412, Scope::Changes, "`version_mismatch`: `If-Match` is not the current version."),
    (413, Scope::Changes, "`too_large`: the body is too large."),
    (415, Scope::Changes, "`unsupported_media_type`: the route does not take this type."),
    (422, Scope::All, "`rejected`: the request is not valid for this cluster."),
    (429, Scope::All, "`too_many_requests`: there are too many requests, streams or tasks."),
    (500, Scope::All, "`internal`: an internal error occurred."),
    (503, Scope::All, "`not_running` or `no_quorum`: this node cannot do this now."),
    (504, Scope::All, "`timeout`, or `outcome_unknown`: a change may or may not have been made."),
];

/// The generators of the schemas of requests and of responses. They differ in whether an optional
/// field is required.
struct Generators {
    requests: SchemaGenerator,
    responses: SchemaGenerator,
}

fn document() -> Value {
    let settings = || {
        SchemaSettings::draft2020_12()
            .with(|all| all.definitions_path = "/components/schemas".into())
    };
    let mut generators = Generators {
        requests: settings().for_deserialize().into_generator(),
        responses: settings().for_serialize().into_generator(),
    };
    let mut paths = json!({});
    for endpoint in ENDPOINTS {
        let path = endpoint.path.strip_prefix(API_PREFIX).unwrap();
        paths[path][endpoint.method.to_lowercase()] = operation(endpoint, &mut generators);
    }
    let error = generators.responses.subschema_for::<ErrorDocument<'_>>();
    let errors = ERRORS.iter().map(|(status, _, description)| {
        let content = json!({ PROBLEM: { "schema": error } });
        (format!("Error{status}"), json!({ "description": description, "content": content }))
    });
    let errors: Map<String, Value> = errors.collect();

    let mut schemas = generators.responses.take_definitions(true);
    for (name, schema) in generators.requests.take_definitions(true) {
        let other = schemas.insert(name.clone(), schema.clone());
        assert!(other.is_none_or(|other| other == schema), "{name} has two schemas");
    }
    schemas.sort_keys();
    let mut schemas = Value::Object(schemas);
    tidy(&mut schemas);
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Systole",
            "version": "1",
            "description": "Reads and changes a cluster with the rights of the token's user. Later \
                            versions may add fields, actions and values of enumerations.",
        },
        "servers": [{ "url": API_PREFIX }],
        "security": [{ "token": [] }],
        "paths": paths,
        "components": {
            "securitySchemes": { "token": {
                "type": "http",
                "scheme": "bearer",
                "description": "The response of `POST /remote/auth` to `username` and `password`.",
            } },
            "responses": errors,
            "schemas": schemas,
        },
    })
}

/// Joins the lines of doc comments, so that a new line break does not change the document. Also
/// removes the duplicate that a field which replaces a flattened one leaves in `required`.
fn tidy(value: &mut Value) {
    match value {
        Value::Array(all) => all.iter_mut().for_each(tidy),
        Value::Object(fields) => {
            if let Some(Value::String(text)) = fields.get_mut("description") {
                let text_of = |paragraph: &str| paragraph.replace('\n', " ");
                *text = text.split("\n\n").map(text_of).collect::<Vec<_>>().join("\n\n");
            }
            if let Some(Value::Array(names)) = fields.get_mut("required") {
                let mut seen = std::collections::BTreeSet::new();
                names.retain(|name| seen.insert(name.to_string()));
            }
            fields.values_mut().for_each(tidy);
        }
        _ => {}
    }
}

fn operation(endpoint: &Endpoint, generators: &mut Generators) -> Value {
    let names =
        endpoint.path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
    let in_path = names.map(|name| {
        let schema = json!({ "type": "string", "minLength": 1 });
        json!({ "name": name, "in": "path", "required": true, "schema": schema })
    });
    let mut parameters: Vec<Value> = in_path.chain(endpoint.query.iter().map(parameter)).collect();
    let mut operation = json!({ "operationId": endpoint.id, "summary": endpoint.summary });
    if let Some(request) = endpoint.request {
        parameters.push(json!({
            "name": "If-Match",
            "in": "header",
            "description": "The `ETag` of an earlier response. Another version gives 412.",
            "schema": { "type": "string", "pattern": r#"^(\*|"[0-9]{1,18}\.[0-9]{1,18}")$"# },
        }));
        let mut content = json!({ JSON: { "schema": request(&mut generators.requests) } });
        if endpoint.method == "PUT" {
            content["application/xml"] = json!({ "schema": { "type": "string" } });
        }
        operation["requestBody"] = json!({ "required": true, "content": content });
    }
    if !parameters.is_empty() {
        operation["parameters"] = parameters.into();
    }
    operation["responses"] = responses(endpoint, &mut generators.responses);
    operation
}

fn parameter(parameter: &Parameter) -> Value {
    let name = json!({ "type": "string", "minLength": 1 });
    let schema = match parameter.kind {
        Kind::Flag => json!({ "type": "boolean" }),
        Kind::Count => json!({ "type": "integer", "minimum": 1, "maximum": COUNT_MAX }),
        Kind::Time => json!({ "type": "string", "examples": ["2026-12-22T03:14:07Z", "2h"] }),
        Kind::Name => name,
        Kind::Names => json!({ "type": "array", "items": name }),
    };
    let Parameter { name, description, .. } = parameter;
    json!({ "name": name, "in": "query", "description": description, "schema": schema })
}

fn responses(endpoint: &Endpoint, generator: &mut SchemaGenerator) -> Value {
    let header = |text: &str| json!({ "description": text, "schema": { "type": "string" } });
    let content = match endpoint.response {
        Body::Json(schema) | Body::Health(schema) => {
            json!({ JSON: { "schema": schema(generator) } })
        }
        Body::Text(media) => json!({ media: { "schema": { "type": "string" } } }),
    };
    let mut all = json!({ "200": { "description": "Success.", "content": content } });
    if endpoint.has_version {
        all["200"]["headers"] = json!({ "ETag": header("The version of the configuration.") });
    }
    let is_change = endpoint.request.is_some();
    if is_change {
        all["202"] = json!({
            "description": "The change runs as a task.",
            "headers": { "Location": header("The path of the task.") },
            "content": { JSON: { "schema": generator.subschema_for::<Task>() } },
        });
    }
    for (status, ..) in ERRORS.iter().filter(|(_, scope, _)| is_change || *scope == Scope::All) {
        all[status.to_string()] =
            json!({ "$ref": format!("#/components/responses/Error{status}") });
    }
    if let Body::Health(_) = endpoint.response {
        all["503"] = json!({ "description": "The cluster is not healthy.", "content": content });
        all["503"]["content"][PROBLEM] =
            json!({ "schema": generator.subschema_for::<ErrorDocument<'_>>() });
    }
    all
}

/// Formats the document with one line for each operation and schema, which keeps it small.
fn format(value: &Value, depth: usize) -> String {
    let Some(fields) = value.as_object().filter(|fields| depth < 3 && !fields.is_empty()) else {
        return value.to_string();
    };
    let indent = " ".repeat(depth);
    let line = |(key, value)| format!("{indent} {}: {}", json!(key), format(value, depth + 1));
    format!("{{\n{}\n{indent}}}", fields.iter().map(line).collect::<Vec<_>>().join(",\n"))
}

#[test]
fn the_generated_openapi_document_is_current() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/openapi.json");
    let text = format(&document(), 0) + "\n";
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(path, &text).unwrap();
    }
    let stored = std::fs::read_to_string(path).unwrap();
    let difference = text.lines().zip(stored.lines()).find(|(new, old)| new != old);
    assert!(text == stored, "run `BLESS=1 cargo test -p web generated`: {difference:#?}");
}

#[test]
fn no_two_types_have_the_same_name_in_the_openapi_document() {
    // schemars numbers such types in the order of their use, which is not stable.
    let document = document();
    let names = document["components"]["schemas"].as_object().unwrap().keys();
    let numbered: Vec<_> = names.filter(|name| name.ends_with(char::is_numeric)).collect();
    assert!(numbered.is_empty(), "add `#[schemars(rename)]` to {numbered:?}");
}
