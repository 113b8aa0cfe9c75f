//! Reads and applies a desired configuration, as `pcs export` writes it.

use cib::Element;
use pcs::desired;

use crate::{Result, Session};

/// An error in the text of a desired configuration. Its text follows the name of the file.
#[derive(Debug, thiserror::Error)]
pub enum ParseError {
    #[error("is not valid JSON: {0}")]
    Json(serde_json::Error),
    #[error("is not a configuration as 'pcs export' writes it: {0}")]
    Shape(desired::ShapeError),
    #[error("is not valid XML: {0}")]
    Xml(String),
}

/// Parses a desired configuration in XML or JSON.
pub fn parse(text: &str) -> Result<Element, ParseError> {
    if desired::is_json(text) {
        let value = serde_json::from_str(text).map_err(ParseError::Json)?;
        desired::from_json(&value).map_err(ParseError::Shape)
    } else {
        cib::parse(text).map_err(|error| ParseError::Xml(error.to_string()))
    }
}

impl Session {
    /// Replaces the sections of the configuration that `wanted` contains. Returns the CIB before
    /// and after the change, or `None` if the configuration is as desired already.
    pub fn apply_configuration(&mut self, wanted: Element) -> Result<Option<(Element, Element)>> {
        let wanted = crate::plan::upgrade(wanted)?;
        let before = self.cib()?;
        let (after, ()) = self.evaluate(before.clone(), |env| desired::apply(env, &wanted))?;
        // An empty patch means that the documents differ at most in details such as comments.
        if cib::patch::diff_unversioned(&before, &after).children().next().is_none() {
            return self.commit(&before, &before).map(|()| None);
        }
        self.commit(&before, &after)?;
        Ok(Some((before, after)))
    }
}
