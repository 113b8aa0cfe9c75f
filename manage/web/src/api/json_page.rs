//! Generates docs/json.md from the schemas of the types that commands print.
//!
//! `BLESS=1 cargo test -p web generated` writes the page. Its written parts are in `json_page.md`.
//! There, `{Type}` becomes a link. A line `{{Type Type}}` becomes the tables of these types, and of
//! the types that they lead to and that have no place yet.
//!
//! The page has the first paragraph of each doc comment, so a note for programmers belongs in a
//! second one. A path such as `docs/safety.md#anchor`, without backticks, becomes a link.

use std::collections::BTreeSet;

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value};

const TEMPLATE: &str = include_str!("json_page.md");

/// The maximum number of fields or values of a type that is described in the table of its only use.
const FOLDED_MAX: usize = 4;

/// The types that flatten another type, whose fields their tables do not repeat.
const EXTENSIONS: &[(&str, &str)] = &[
    ("DescribedFinding", "RunFinding"),
    ("FencingView", "Fencing"),
    ("Finding", "Problem"),
    ("RefusedCommand", "ImportCommand"),
    ("SkippedCommand", "ImportCommand"),
    ("Wait", "Problem"),
];

/// The titles of the types whose names are unclear outside their modules.
const TITLES: &[(&str, &str)] = &[
    ("ActionView", "Agent action"),
    ("Awaited", "Awaited condition"),
    ("BuiltIn", "Built-in cause"),
    ("Condition", "Rule condition"),
    ("Consequence", "Predicted action"),
    ("Contribution", "Score contribution"),
    ("DeviceEvent", "Quorum device change"),
    ("DeviceFailure", "Quorum device failure"),
    ("DeviceStatus", "Quorum device status"),
    ("DeviceVote", "Quorum device vote"),
    ("ExecStatus", "Execution status"),
    ("ExplainReport", "Explanation"),
    ("FencingView", "Fencing in the status"),
    ("Finding", "Doctor finding"),
    ("GroupStatus", "Membership"),
    ("JournalEvent", "Event kind"),
    ("Levels", "Fencing levels"),
    ("LiveLog", "Replicated log"),
    ("LiveView", "Live view"),
    ("MemberView", "Corosync node"),
    ("OperationView", "Configured operation"),
    ("ParameterView", "Agent parameter"),
    ("Proved", "Proved ability"),
    ("Recurring", "Recurring operation"),
    ("ResourceReport", "Resource explanation"),
    ("Resources", "Resource configuration"),
    ("Stage", "Plan step"),
    ("Step", "Run step"),
    ("TicketEvent", "Ticket change"),
    ("TicketView", "Ticket status"),
    ("Unavailable", "Unavailability"),
];

/// Returns the schemas of the outputs, and of all types in them, by name.
fn schemas() -> Map<String, Value> {
    let mut generator = SchemaSettings::draft2020_12().for_serialize().into_generator();
    generator.subschema_for::<admin::booth::BoothStatus>();
    generator.subschema_for::<admin::checkpoint::Checkpoints>();
    generator.subschema_for::<admin::director::DirectorReport>();
    generator.subschema_for::<admin::doctor::DoctorReport>();
    generator.subschema_for::<admin::explain::ExplainReport>();
    generator.subschema_for::<admin::import::ImportOutcome>();
    generator.subschema_for::<admin::plan::Plan>();
    generator.subschema_for::<admin::status::ResourceList<'_>>();
    generator.subschema_for::<admin::status::StatusView<'_>>();
    generator.subschema_for::<model::journal::JournalEvent>();
    generator.subschema_for::<pcs::agent_view::AgentSummary>();
    generator.subschema_for::<pcs::agent_view::AgentView<'_>>();
    generator.subschema_for::<pcs::cluster::tokens::TokenInfo>();
    generator.subschema_for::<pcs::constraint::view::Constraints>();
    generator.subschema_for::<pcs::resource::config::Resources>();
    generator.subschema_for::<status::procedure::json::RunReport<'_>>();
    generator.take_definitions(true)
}

fn title(name: &str) -> String {
    if let Some((_, title)) = TITLES.iter().find(|(own, _)| *own == name) {
        return (*title).to_owned();
    }
    let mut title = String::new();
    for letter in name.strip_suffix("View").unwrap_or(name).chars() {
        if letter.is_uppercase() && !title.is_empty() {
            title.extend([' ', letter.to_ascii_lowercase()]);
        } else {
            title.push(letter);
        }
    }
    title
}

fn link(name: &str) -> String {
    let title = title(name);
    format!("[{title}](#{})", title.to_lowercase().replace(' ', "-"))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn properties(schema: &Value) -> impl Iterator<Item = (&String, &Value)> {
    schema["properties"].as_object().into_iter().flatten()
}

/// Returns the name of the type that `schema` refers to.
fn referred(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.rsplit('/').next()
}

/// Returns the schema without its alternative `null`, and whether it had that alternative.
fn without_null(schema: &Value) -> (Value, bool) {
    if let [inner, null] = list(&schema["anyOf"])
        && null["type"] == "null"
    {
        return (inner.clone(), true);
    }
    let mut inner = schema.clone();
    let [kind, _null] = list(&schema["type"]) else { return (inner, false) };
    inner["type"] = kind.clone();
    (inner, true)
}

/// Returns the alternatives of an enumeration or a union, with one schema for each value.
fn variants(schema: &Value) -> Vec<Value> {
    let values = list(&schema["enum"]).iter().map(|value| serde_json::json!({ "const": value }));
    let nested = list(&schema["oneOf"]).iter().flat_map(|one| match one.get("enum") {
        Some(_) => variants(one),
        None => vec![one.clone()],
    });
    values.chain(nested).collect()
}

/// Returns the name and the value of the field that identifies a variant of a tagged union.
fn tag(variant: &Value) -> Option<(&String, &Value)> {
    properties(variant).find_map(|(name, field)| Some((name, field.get("const")?)))
}

fn code(value: &Value) -> String {
    format!("`{}`", value.as_str().filter(|text| !text.is_empty()).unwrap_or("\"\""))
}

/// Returns the first paragraph of a doc comment as one line. `none` replaces Rust's `None`.
fn description(schema: &Value, none: &str) -> String {
    let comment = schema["description"].as_str().unwrap_or_default();
    let mut words: Vec<String> = Vec::new();
    for word in comment.split("\n\n").next().unwrap_or_default().split_whitespace() {
        let mut word = word.replace('|', "\\|");
        if let Some(rest) = word.strip_prefix("docs/") {
            let target = rest.trim_end_matches(['.', ',']);
            let file = target.split('#').next().unwrap_or(target);
            word = format!("[{file}]({target}){}", &rest[target.len()..]);
        } else if word.contains("`None`") {
            word = word.replace("`None`", none);
            if words.last().is_none_or(|last| last.ends_with('.')) {
                word[..1].make_ascii_uppercase();
            }
        }
        words.push(word);
    }
    words.join(" ")
}

/// A row of a table of fields.
#[derive(Debug)]
struct Field {
    path: String,
    kind: String,
    meaning: String,
}

impl Field {
    fn row(&self) -> String {
        format!("| `{}` | {} | {} |\n", self.path, self.kind, self.meaning)
    }

    /// Formats the field for a cell that lists several.
    fn phrase(&self) -> String {
        let colon = if self.meaning.is_empty() { "" } else { ": " };
        format!("`{}` ({}){colon}{}", self.path, self.kind, self.meaning)
    }
}

/// The generator of the tables.
#[derive(Debug)]
struct Tables<'a> {
    schemas: &'a Map<String, Value>,
    /// The small types with one use, which get no table of their own.
    folded: BTreeSet<&'a str>,
    /// The types that have a table, or a place for it in the template.
    placed: BTreeSet<String>,
    /// The types to which the current table links.
    linked: Vec<String>,
}

impl<'a> Tables<'a> {
    fn new(schemas: &'a Map<String, Value>) -> Self {
        let all = Value::from(schemas.clone()).to_string();
        let placed: BTreeSet<String> =
            TEMPLATE.lines().filter_map(placed_types).flatten().map(str::to_owned).collect();
        let is_folded = |(name, schema): &(&String, &Value)| {
            let values = variants(schema);
            values.iter().all(|value| value.get("const").is_some())
                && values.len() + properties(schema).count() <= FOLDED_MAX
                && all.matches(&format!("\"#/$defs/{name}\"")).count() == 1
                && !placed.contains(*name)
                && !TEMPLATE.contains(&format!("{{{name}}}"))
        };
        let folded = schemas.iter().filter(is_folded).map(|(name, _)| name.as_str()).collect();
        Self { schemas, folded, placed, linked: Vec::new() }
    }

    /// Names the type of a value, and links to its table if it has one.
    fn kind(&mut self, schema: &Value) -> String {
        if let (inner, true) = without_null(schema) {
            return self.kind(&inner) + " or null";
        }
        if let Some(name) = referred(schema) {
            let target = &self.schemas[name];
            if matches!(name, "Score" | "Time") {
                return name.to_lowercase();
            }
            if target.get("properties").is_none() && target.get("oneOf").is_none() {
                return self.kind(target);
            }
            self.linked.push(name.to_owned());
            return link(name);
        }
        if let Some(values) = schema["enum"].as_array() {
            return values.iter().map(code).collect::<Vec<_>>().join(" or ");
        }
        if let [first, second] = list(&schema["prefixItems"]) {
            return format!("pair ({}, {})", self.kind(first), self.kind(second));
        }
        let plural = |kind: String| match kind.as_str() {
            "boolean" | "number" | "string" => kind + "s",
            _ if kind.starts_with("list ") => kind.replacen("list", "lists", 1),
            _ if kind.contains(" or ") => format!("({kind})"),
            _ => kind,
        };
        match schema["type"].as_str() {
            Some("array") => format!("list of {}", plural(self.kind(&schema["items"]))),
            Some("object") => {
                format!("map of {}", plural(self.kind(&schema["additionalProperties"])))
            }
            Some("integer") => "number".to_owned(),
            Some(other) => other.to_owned(),
            None => panic!("the schema {schema} has no type"),
        }
    }

    /// Lists the fields of an object. With `folds`, the fields of small types in it follow theirs.
    fn fields(&mut self, object: &Value, prefix: &str, folds: bool) -> Vec<Field> {
        let mut all = Vec::new();
        for (name, field) in properties(object).filter(|(_, field)| field.get("const").is_none()) {
            let (inner, is_nullable) = without_null(field);
            let is_optional = !list(&object["required"]).iter().any(|one| one == name);
            let is_list = inner.get("items").is_some();
            let target = referred(if is_list { &inner["items"] } else { &inner });
            let folded = target.filter(|name| folds && self.folded.contains(*name));
            let folded = folded.map_or(&Value::Null, |name| &self.schemas[name]);

            let mut meaning = description(field, if is_optional { "absent" } else { "null" });
            if meaning.is_empty()
                && let Some(target) = target.map(|name| &self.schemas[name])
                && folds
                && (!is_list || !folded.is_null())
                && ["properties", "oneOf", "enum"].iter().any(|key| target.get(key).is_some())
            {
                meaning = description(target, "null");
            }
            let values = folded.get("oneOf").map_or_else(Vec::new, |_| variants(folded));
            for value in &values {
                meaning +=
                    &format!("<br>{}: {}", code(&value["const"]), description(value, "null"));
            }
            let mut kind = match (folded.get("properties").is_some(), values.is_empty(), is_list) {
                (true, _, true) => "list of objects".to_owned(),
                (true, _, false) => "object".to_owned(),
                (false, false, true) => "list of strings".to_owned(),
                (false, false, false) => "string".to_owned(),
                (false, true, _) => self.kind(&inner),
            };
            if is_optional {
                kind += ", optional";
            } else if is_nullable {
                kind += " or null";
            }
            let path = format!("{prefix}{name}");
            let prefix = format!("{path}{}.", if is_list { "[]" } else { "" });
            all.push(Field { path, kind, meaning });
            all.extend(self.fields(folded, &prefix, folds));
        }
        all
    }

    /// Returns the value by which a variant is recognized, and its further fields.
    fn variant(&mut self, variant: &Value) -> (String, Vec<Field>) {
        if let Some(value) = variant.get("const") {
            return (code(value), Vec::new());
        }
        if let Some((_, value)) = tag(variant) {
            let mut fields = self.fields(variant, "", false);
            if let Some(name) = referred(variant) {
                fields.extend(self.fields(&self.schemas[name], "", false));
            }
            return (code(value), fields);
        }
        let (name, content) = properties(variant).next().expect("a variant has a name");
        match content.get("properties") {
            Some(_) => (format!("`{{\"{name}\": {{…}}}}`"), self.fields(content, "", false)),
            None => (format!("`{{\"{name}\": …}}` with a {}", self.kind(content)), Vec::new()),
        }
    }

    /// Formats the values of an enumeration or a union. The attribute `x-group` of a variant begins
    /// a new table with that heading.
    fn values(&mut self, schema: &Value) -> String {
        let variants = variants(schema);
        let rows: Vec<_> = variants.iter().map(|variant| self.variant(variant)).collect();
        let has_fields = rows.iter().any(|(_, fields)| !fields.is_empty());
        let tag = variants.first().and_then(tag);
        let key = tag.map_or_else(|| "value".to_owned(), |(name, _)| format!("`{name}`"));
        let mut text = String::new();
        for (variant, (value, fields)) in variants.iter().zip(rows) {
            let group = variant["x-group"].as_str().map(|group| format!("\n#### {group}\n"));
            if text.is_empty() || group.is_some() {
                let (column, rule) =
                    if has_fields { (" further fields |", "---|") } else { ("", "") };
                text += &group.unwrap_or_default();
                text += &format!("\n| {key} |{column} meaning |\n|---|---|{rule}\n");
            }
            let fields = fields.iter().map(Field::phrase).collect::<Vec<_>>().join("<br>");
            let fields = if has_fields { format!(" {fields} |") } else { String::new() };
            text += &format!("| {value} |{fields} {} |\n", description(variant, "null"));
        }
        text
    }

    /// Formats the section of a type, followed by those of the types that it is the first to use.
    fn section(&mut self, name: &str) -> String {
        let mut schema = self.schemas[name].clone();
        let mut about = description(&schema, "null");
        if let Some((_, base)) = EXTENSIONS.iter().find(|(own, _)| *own == name) {
            remove_inherited(&mut schema, &self.schemas[*base]);
            about +=
                &format!(" It has the fields of {}, with these additions or changes:", link(base));
            self.linked.push((*base).to_owned());
        }
        let mut text = format!("### {}\n\n{about}\n", title(name));
        let fields = self.fields(&schema, "", true);
        if !fields.is_empty() {
            text += "\n| field | type | meaning |\n|---|---|---|\n";
            text.extend(fields.iter().map(Field::row));
        }
        let values = self.values(&schema);
        if !fields.is_empty() && !values.is_empty() {
            text += "\nThe same object also has these fields.\n";
        }
        text += &values;
        for name in std::mem::take(&mut self.linked) {
            if self.placed.insert(name.clone()) {
                text += &format!("\n{}", self.section(&name));
            }
        }
        text
    }
}

/// Removes the variants of `base` from `schema`, and those of its fields that say nothing new.
fn remove_inherited(schema: &mut Value, base: &Value) {
    assert_eq!(schema["oneOf"], base["oneOf"]);
    schema["oneOf"].take();
    let fields = schema["properties"].as_object_mut().unwrap();
    assert!(properties(base).all(|(name, _)| fields.contains_key(name)), "{base} is not flattened");
    fields.retain(|name, own| {
        let inherited = base["properties"].get(name);
        inherited.is_none_or(|inherited| inherited != own && own.get("description").is_some())
    });
}

/// Returns the names in a line `{{Type Type}}` of the template.
fn placed_types(line: &str) -> Option<std::str::Split<'_, char>> {
    Some(line.strip_prefix("{{")?.strip_suffix("}}")?.split(' '))
}

fn page() -> String {
    let schemas = schemas();
    // schemars numbers the types that have the same name.
    let numbered: Vec<_> = schemas.keys().filter(|name| name.ends_with(char::is_numeric)).collect();
    assert!(numbered.is_empty(), "add `#[schemars(rename)]` to {numbered:?}");
    let unknown: Vec<_> = TITLES.iter().filter(|(name, _)| !schemas.contains_key(*name)).collect();
    assert!(unknown.is_empty(), "remove {unknown:?} from `TITLES`");

    let mut tables = Tables::new(&schemas);
    let mut page = String::new();
    for line in TEMPLATE.lines() {
        page += &match placed_types(line) {
            Some(names) => names.map(|name| tables.section(name)).collect::<Vec<_>>().join("\n"),
            None => format!("{line}\n"),
        };
    }
    schemas.keys().fold(page, |page, name| page.replace(&format!("{{{name}}}"), &link(name)))
}

#[test]
fn the_generated_json_page_is_current() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/json.md");
    let text = page();
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(path, &text).unwrap();
    }
    let stored = std::fs::read_to_string(path).unwrap();
    let difference = text.lines().zip(stored.lines()).find(|(new, old)| new != old);
    assert!(text == stored, "run `BLESS=1 cargo test -p web generated`: {difference:#?}");
}

#[test]
fn the_generated_json_page_has_no_rust_in_it() {
    let page = page();
    let is_rust = |line: &&str| ["::", "[`", "`Some", "`None"].iter().any(|one| line.contains(one));
    let lines: Vec<_> = page.lines().filter(is_rust).collect();
    assert!(lines.is_empty(), "move this to a second paragraph of its comment: {lines:#?}");
}

#[test]
fn the_generated_json_page_has_each_heading_once() {
    let (page, mut seen) = (page(), BTreeSet::new());
    let headings = page.lines().filter_map(|line| line.strip_prefix('#'));
    let headings = headings.map(|heading| heading.trim_start_matches('#').to_lowercase());
    let repeated: Vec<_> = headings.filter(|heading| !seen.insert(heading.clone())).collect();
    assert!(repeated.is_empty(), "give these types a row in `TITLES`: {repeated:?}");
}
