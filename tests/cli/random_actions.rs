//! Generates random actions from their JSON schema, so that a new kind or field is covered at once.

use action::Action;
use fastrand::Rng;
use serde_json::{Map, Value, json};

/// The ids that the sample actions create, and other plain values.
const NAMES: [&str; 16] = [
    "a", "b", "g", "op", "config", "power", "t", "r", "mail", "web", "ser1", "ser2", "box", "new",
    "50", "10.0.0.7",
];

/// Words that `pcs` or a shell could read as syntax.
const AWKWARD: [&str; 36] = [
    "",
    "a b",
    "it's $x",
    "-5",
    "-INFINITY",
    "INFINITY",
    "--force",
    "--",
    "x=1",
    "a%b",
    "help",
    "meta",
    "clone",
    "group",
    "before",
    "set",
    "setoptions",
    "then",
    "with",
    "start",
    "add",
    "remove",
    "delete",
    "rule",
    "prefers",
    "options",
    "model",
    "heuristics",
    "target",
    "stonith",
    "to",
    "user",
    "network",
    "link",
    "totem",
    "stonith:fence_x",
];

const OPTION_NAMES: [&str; 12] = [
    "id",
    "score",
    "ip",
    "nic",
    "interval",
    "timeout",
    "priority",
    "promotable",
    "name",
    "server",
    "kind",
    "ser1",
];

/// Returns the seeds to run: 0 to `default`, or the range `FROM..TO` in `ACTION_SEEDS`.
pub(crate) fn seeds(default: u64) -> std::ops::Range<u64> {
    let Ok(text) = std::env::var("ACTION_SEEDS") else { return 0..default };
    let (from, to) = text.split_once("..").expect("FROM..TO");
    from.parse().expect("a seed")..to.parse().expect("a seed")
}

pub(crate) struct Generator {
    schema: Value,
    pub(crate) rng: Rng,
}

impl Generator {
    pub(crate) fn new() -> Self {
        Self { schema: schemars::schema_for!(Action).to_value(), rng: Rng::with_seed(0) }
    }

    /// Returns the name of each kind of action.
    pub(crate) fn kinds(&self) -> Vec<String> {
        let all = self.schema["oneOf"].as_array().expect("the kinds").iter();
        all.map(|one| one["properties"]["action"]["const"].as_str().expect("a name").into())
            .collect()
    }

    /// Returns a random action of this kind as JSON.
    pub(crate) fn action(&mut self, kind: &str) -> Value {
        let at = self.kinds().iter().position(|name| name == kind).expect("a kind");
        self.value(&self.schema["oneOf"][at].clone(), "")
    }

    fn value(&mut self, schema: &Value, field: &str) -> Value {
        if let Some(name) = schema["$ref"].as_str() {
            return self
                .value(&self.schema.pointer(&name[1..]).expect("a definition").clone(), field);
        }
        if let Some(all) = schema["anyOf"].as_array() {
            let one = &all[self.rng.usize(..all.len())];
            return self.value(one, field);
        }
        let kind = schema["type"]
            .as_array()
            .map_or(&schema["type"], |all| &all[self.rng.usize(..all.len())]);
        match kind.as_str().expect("a type") {
            "null" => Value::Null,
            "boolean" => self.rng.bool().into(),
            "integer" => self.rng.u32(..4).into(),
            "string" => schema.get("const").cloned().unwrap_or_else(|| self.word(field).into()),
            "array" => {
                (0..self.rng.usize(..3)).map(|_| self.value(&schema["items"], field)).collect()
            }
            _ => self.object(schema, field).into(),
        }
    }

    fn object(&mut self, schema: &Value, field: &str) -> Map<String, Value> {
        let mut object = Map::new();
        for (name, part) in schema["properties"].as_object().into_iter().flatten() {
            let is_required =
                schema["required"].as_array().is_some_and(|all| all.contains(&json!(name)));
            if is_required || self.rng.bool() {
                object.insert(name.clone(), self.value(part, name));
            }
        }
        if schema["additionalProperties"].is_object() {
            for _ in 0..self.rng.usize(..3) {
                let name = self.choose(&OPTION_NAMES);
                object.insert(name, self.value(&schema["additionalProperties"], field));
            }
        }
        object
    }

    fn word(&mut self, field: &str) -> String {
        match field {
            // A parser corrects the spelling of these, so only the correct ones come back equal.
            "role" | "with_role" => self.choose(&["Started", "Promoted", "Unpromoted"]),
            "access" => self.choose(&["read", "write", "deny"]),
            "scope_type" => "xpath".to_owned(),
            "first_action" | "then_action" => self.choose(&["start", "stop", "promote"]),
            _ if self.rng.u8(..5) == 0 => self.choose(&AWKWARD),
            "watchdog" | "node_watchdogs" | "node_devices" => "/dev/watchdog1".to_owned(),
            "devices" if self.rng.bool() => "/dev/sdb".to_owned(),
            _ => self.choose(&NAMES),
        }
    }

    fn choose(&mut self, words: &[&str]) -> String {
        words[self.rng.usize(..words.len())].to_owned()
    }
}
