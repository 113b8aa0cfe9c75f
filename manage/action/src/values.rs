//! The types of fields that many actions have.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Deref, DerefMut};

use pcs::nvset::Pairs;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Renamed options, as `(old name, new name)`.
const RENAMED: [(&str, &str); 1] = [("masters", "promoted-max")];

/// Names with their values, in the order in which they were given. In an update, an empty value
/// removes the name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options(Pairs);

impl Options {
    pub fn get(&self, name: &str) -> Option<&str> {
        pcs::nvset::get(&self.0, name)
    }

    /// Removes an option, and returns its value.
    pub(crate) fn take(&mut self, name: &str) -> Option<String> {
        let at = self.0.iter().position(|(known, _)| known == name)?;
        Some(self.0.remove(at).1)
    }

    /// Returns the options with `name=value` before them, unless they have that name already.
    pub(crate) fn or_first(&self, name: &str, value: Option<&String>) -> Self {
        let value = value.filter(|_| self.get(name).is_none());
        let first = value.map(|value| (name.to_owned(), value.clone()));
        first.into_iter().chain(self.0.iter().cloned()).collect()
    }

    /// Returns the options sorted by name, which is their order in corosync.conf.
    pub fn sorted(&self) -> Pairs {
        let mut pairs = self.0.clone();
        pairs.sort();
        pairs
    }

    /// Returns the options with the current spellings of names and roles.
    pub(crate) fn modern(&self) -> Pairs {
        let mut pairs = self.0.clone();
        modernise(&mut pairs);
        pairs
    }
}

/// Normalizes the case of `role` and `on-fail` values, and replaces deprecated role and option
/// names with the current ones. Returns a warning for each deprecated name.
pub(crate) fn modernise(pairs: &mut Pairs) -> Vec<String> {
    let mut warnings = Vec::new();
    let named = |pairs: &Pairs, name: &str| pairs.iter().any(|(known, _)| known == name);
    for (old, today) in RENAMED {
        if named(pairs, old) && !named(pairs, today) {
            warnings.push(format!("the option '{old}' is called '{today}' now"));
            for (name, _) in pairs.iter_mut().filter(|(name, _)| name == old) {
                today.clone_into(name);
            }
        }
    }
    for (_, value) in pairs.iter_mut().filter(|(name, _)| name == "on-fail") {
        *value = value.to_lowercase();
    }
    for (_, value) in pairs.iter_mut().filter(|(name, _)| name == "role") {
        let (today, is_old) = pcs::constraint::role(value);
        if is_old {
            warnings.push(format!("the role '{value}' is called '{today}' now"));
        }
        *value = today;
    }
    warnings
}

impl Deref for Options {
    type Target = Pairs;

    fn deref(&self) -> &Pairs {
        &self.0
    }
}

impl DerefMut for Options {
    fn deref_mut(&mut self) -> &mut Pairs {
        &mut self.0
    }
}

impl<N: Into<String>, V: Into<String>> FromIterator<(N, V)> for Options {
    fn from_iter<I: IntoIterator<Item = (N, V)>>(pairs: I) -> Self {
        Self(pairs.into_iter().map(|(name, value)| (name.into(), value.into())).collect())
    }
}

impl<N: Into<String>, V: Into<String>, const LENGTH: usize> From<[(N, V); LENGTH]> for Options {
    fn from(pairs: [(N, V); LENGTH]) -> Self {
        pairs.into_iter().collect()
    }
}

impl From<Pairs> for Options {
    fn from(pairs: Pairs) -> Self {
        Self(pairs)
    }
}

impl From<BTreeMap<String, String>> for Options {
    fn from(map: BTreeMap<String, String>) -> Self {
        map.into_iter().collect()
    }
}

impl Serialize for Options {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de> Deserialize<'de> for Options {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct InOrder;

        impl<'de> Visitor<'de> for InOrder {
            type Value = Options;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a map")
            }

            fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Options, M::Error> {
                let (mut pairs, mut places) = (Pairs::new(), BTreeMap::new());
                while let Some((name, value)) = map.next_entry::<String, String>()? {
                    // The last value of a repeated name counts, as in other JSON objects.
                    let place = *places.entry(name.clone()).or_insert(pairs.len());
                    match pairs.get_mut(place) {
                        Some(pair) => pair.1 = value,
                        None => pairs.push((name, value)),
                    }
                }
                Ok(Options(pairs))
            }
        }

        deserializer.deserialize_map(InOrder)
    }
}

impl JsonSchema for Options {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Options".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        BTreeMap::<String, String>::json_schema(generator)
    }
}

/// One name or several. In JSON, one name is a string, and several are an array.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names(Vec<String>);

impl Deref for Names {
    type Target = [String];

    fn deref(&self) -> &[String] {
        &self.0
    }
}

impl From<String> for Names {
    fn from(name: String) -> Self {
        Self(vec![name])
    }
}

impl From<&str> for Names {
    fn from(name: &str) -> Self {
        name.to_owned().into()
    }
}

impl From<&[String]> for Names {
    fn from(names: &[String]) -> Self {
        Self(names.to_vec())
    }
}

impl Serialize for Names {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0.as_slice() {
            [one] => one.serialize(serializer),
            all => all.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Names {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct OneOrMore;

        impl<'de> Visitor<'de> for OneOrMore {
            type Value = Names;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a string or an array of strings")
            }

            fn visit_str<E>(self, name: &str) -> Result<Names, E> {
                Ok(name.into())
            }

            fn visit_seq<S: SeqAccess<'de>>(self, mut names: S) -> Result<Names, S::Error> {
                std::iter::from_fn(|| names.next_element().transpose())
                    .collect::<Result<_, _>>()
                    .map(Names)
            }
        }

        deserializer.deserialize_any(OneOrMore)
    }
}

impl JsonSchema for Names {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Names".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": ["string", "array"], "items": { "type": "string" } })
    }
}
