//! The stored form of the reasons and actions of a plan.
//!
//! Released versions store and send them as sentences, such as `start web on ser2`. These sentences
//! are a file format, and must not change. They are converted when an event is serialized
//! or deserialized, and nowhere else.
//!
//! An additional typed field is not an alternative. Released versions pass unknown fields to users
//! without filtering them, which would reveal the names that access lists hide.

use crate::{AgentAction, NodeName, OcfCode, ResourceId};

/// A part of a reason or an action that access lists may hide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mention<'a> {
    Resource(&'a ResourceId),
    Node(&'a NodeName),
    /// The name of a ticket or of a node attribute.
    Name(&'a str),
    /// A sentence of another version, which may name anything.
    Unknown(&'a str),
}

/// A value that takes the place of `{…}` in a stored sentence.
pub(super) trait Field: Sized {
    fn parse(text: &str) -> Option<Self>;

    fn add_mentions<'a>(&'a self, _mentions: &mut Vec<Mention<'a>>) {}
}

fn word<'a, T: From<&'a str>>(text: &'a str) -> Option<T> {
    (!text.is_empty() && !text.contains(' ')).then(|| text.into())
}

impl Field for ResourceId {
    fn parse(text: &str) -> Option<Self> {
        word(text)
    }

    fn add_mentions<'a>(&'a self, mentions: &mut Vec<Mention<'a>>) {
        mentions.push(Mention::Resource(self));
    }
}

impl Field for NodeName {
    fn parse(text: &str) -> Option<Self> {
        word(text)
    }

    fn add_mentions<'a>(&'a self, mentions: &mut Vec<Mention<'a>>) {
        mentions.push(Mention::Node(self));
    }
}

impl Field for String {
    fn parse(text: &str) -> Option<Self> {
        word(text)
    }

    fn add_mentions<'a>(&'a self, mentions: &mut Vec<Mention<'a>>) {
        mentions.push(Mention::Name(self));
    }
}

impl Field for AgentAction {
    fn parse(text: &str) -> Option<Self> {
        word(text)
    }
}

impl Field for OcfCode {
    fn parse(text: &str) -> Option<Self> {
        (0..=255).map(Self::from_code).find(|code| code.text() == text)
    }
}

/// A function that builds a value from the result of [`captures`].
pub(super) type Parser<T> = fn(&mut std::vec::IntoIter<&str>) -> Option<T>;

/// Returns the parts of `text` that take the place of each `{…}` in `template`, or `None` if the
/// rest of the text differs from the template.
pub(super) fn captures<'a>(template: &str, text: &'a str) -> Option<Vec<&'a str>> {
    // Most templates differ from the text at their end, which is much cheaper to compare.
    let last_field = template.bytes().rposition(|byte| byte == b'}');
    if !text.ends_with(&template[last_field.map_or(0, |at| at + 1)..]) {
        return None;
    }
    let mut parts = template.split('{');
    let mut rest = text.strip_prefix(parts.next()?)?;
    let mut values = Vec::new();
    for part in parts {
        let value;
        (value, rest) = match part.split_once('}')?.1 {
            "" => (rest, ""),
            literal => rest.split_once(literal)?,
        };
        values.push(value);
    }
    rest.is_empty().then_some(values)
}

/// Defines an enum whose variants are stored as sentences.
///
/// Each row is `Variant(fields) = "stored form";`, with the fields in the order of the sentence.
/// `=> "wording"` after the stored form gives a different text for people.
macro_rules! sentences {
    (@wording $stored:literal $wording:literal) => { format_args!($wording) };
    (@wording $stored:literal) => { format_args!($stored) };
    ($(#[$doc:meta])* $name:ident {
        $($variant:ident $(($($field:ident: $type:ty),+))? = $stored:literal $(=> $wording:literal)?;)+
    }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
        #[serde(from = "String", into = "String")]
        pub enum $name {
            $(#[doc = $stored] $variant $(($($type),+))?,)+
            /// A sentence that this version does not know.
            Unknown(String),
        }

        impl $name {
            /// Returns the resources, nodes and other names in the fields.
            pub fn mentions(&self) -> Vec<Mention<'_>> {
                let mut mentions = Vec::new();
                match self {
                    $(Self::$variant $(($($field),+))? => {
                        $($($field.add_mentions(&mut mentions);)+)?
                    })+
                    Self::Unknown(text) => mentions.push(Mention::Unknown(text)),
                }
                mentions
            }

            #[cfg(test)]
            const STORED_FORMS: &[(&str, &str)] = &[$((stringify!($variant), $stored)),+];
        }

        impl From<&str> for $name {
            fn from(text: &str) -> Self {
                let parsers: &[(&str, Parser<Self>)] = &[$(($stored, |_values| {
                    Some(Self::$variant $(($(<$type as Field>::parse(_values.next()?)?),+))?)
                })),+];
                let known = parsers.iter().find_map(|(template, parse)| {
                    parse(&mut captures(template, text)?.into_iter())
                });
                known.unwrap_or_else(|| Self::Unknown(text.to_owned()))
            }
        }

        impl From<String> for $name {
            fn from(text: String) -> Self {
                text.as_str().into()
            }
        }

        impl From<$name> for String {
            fn from(value: $name) -> Self {
                match value {
                    $($name::$variant $(($($field),+))? => format!($stored),)+
                    $name::Unknown(text) => text,
                }
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                match self {
                    $(Self::$variant $(($($field),+))? => {
                        f.write_fmt(sentences!(@wording $stored $($wording)?))
                    })+
                    Self::Unknown(text) => f.write_str(text),
                }
            }
        }
    };
}

pub(super) use sentences;
