//! The CIB: an XML tree that holds the cluster's configuration and status.
//!
//! This crate performs no I/O.

pub mod acl;
mod attributes;
pub mod digest;
pub mod edit;
mod encoding;
pub mod features;
pub mod ignored;
pub mod move_over;
mod name;
pub mod node_state;
pub mod patch;
pub mod patch_words;
pub mod path;
pub mod resources;
pub mod rule_text;
pub mod schemas;
pub mod secrets;
pub mod stream;
mod texts;
pub mod tickets;
pub mod tree;
pub mod tree_digest;
pub mod upgrade;
pub mod validate;
pub mod versions;
mod xml;
mod xml_reader;
pub mod xpath;
mod xpath_parse;

pub use attributes::Iter as Attributes;
pub use encoding::{EncodingError, decode};
pub use stream::XmlStream;
pub use texts::XmlCache;
pub use tree::{Content, Element};
pub use versions::Version;
pub use xml::printable;
pub use xml_reader::{ParseError, parse};
