//! XML serialization.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::sync::Arc;

use crate::tree::{Content, Element};

/// Appends `text` escaped for an attribute value or element content, as Pacemaker 3 does.
pub(crate) fn escape(text: &str, in_attribute: bool, out: &mut String) {
    if is_plain(text.as_bytes()) {
        out.push_str(text);
        return;
    }
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' if in_attribute => out.push_str("&quot;"),
            '\t' | '\n' if !in_attribute => out.push(c),
            c if c.is_control() => {
                let _infallible = write!(out, "&#x{:02x};", u32::from(c));
            }
            c => out.push(c),
        }
    }
}

/// Returns `true` if `text` contains a character that XML cannot represent, such as most control
/// characters. Other programs cannot parse a file that contains one.
pub(crate) fn has_unwritable(text: &str) -> bool {
    !is_plain(text.as_bytes()) && text.contains(is_unwritable)
}

fn is_unwritable(c: char) -> bool {
    matches!(c, '\0'..='\x08' | '\x0b' | '\x0c' | '\x0e'..='\x1f' | '\u{fffe}' | '\u{ffff}')
}

/// Replaces each character that XML cannot represent with `?`. This is intended for display text
/// such as program output.
pub fn printable(text: &str) -> Cow<'_, str> {
    if has_unwritable(text) { text.replace(is_unwritable, "?").into() } else { text.into() }
}

/// Returns `true` if all bytes are printable ASCII and need no escaping.
fn is_plain(text: &[u8]) -> bool {
    // Avoid an early exit within a chunk, so that the compiler can vectorize the check.
    let (registers, rest) = text.as_chunks::<16>();
    let special = |bytes: &[u8; 16]| bytes.iter().fold(false, |any, b| any | is_special(*b));
    !registers.iter().any(special) && !rest.iter().any(|b| SPECIAL[usize::from(*b)])
}

const fn is_special(byte: u8) -> bool {
    !matches!(byte, b' '..=b'~') | matches!(byte, b'&' | b'<' | b'>' | b'"')
}

/// A lookup table for [`is_special`].
static SPECIAL: [bool; 256] = {
    let mut special = [false; 256];
    let mut byte = 0;
    while byte < special.len() {
        #[allow(clippy::cast_possible_truncation, reason = "it is below 256")]
        {
            special[byte] = is_special(byte as u8);
        }
        byte += 1;
    }
    special
};

impl Element {
    /// Serializes the tree with one element per line, two-space indentation and a final newline.
    pub fn to_xml(&self) -> String {
        let mut out = String::new();
        self.write(&mut out, Some(0), &[]);
        out
    }

    /// Serializes the tree without white space between elements, for digests and network messages.
    pub fn to_xml_compact(&self) -> String {
        self.to_xml_without(&[])
    }

    /// Like [`Self::to_xml_compact`], but omits the attributes named in `left_out`.
    pub(crate) fn to_xml_without(&self, left_out: &[&str]) -> String {
        let mut out = String::new();
        self.write(&mut out, None, left_out);
        out
    }

    /// Appends the serialized tree. `level` is the indentation level, or `None` for compact output.
    pub(crate) fn write(&self, out: &mut String, level: Option<usize>, left_out: &[&str]) {
        if self.content().is_empty() {
            self.write_start_open(out, level, left_out);
            out.push_str("/>");
            return newline(out, level);
        }
        if is_mixed(self) {
            // Write the content without indentation, which would change the element's text.
            self.write_start_open(out, level, left_out);
            out.push('>');
            self.content().iter().for_each(|content| content.write(out, None, left_out));
            self.write_end_tag(out);
            return newline(out, level);
        }
        self.write_start(out, level, left_out);
        let below = level.map(|level| level + 1);
        self.content().iter().for_each(|content| content.write(out, below, left_out));
        self.write_end(out, level);
    }

    /// Appends the start tag of an element that has children but no text.
    pub(crate) fn write_start(&self, out: &mut String, level: Option<usize>, left_out: &[&str]) {
        self.write_start_open(out, level, left_out);
        out.push('>');
        newline(out, level);
    }

    /// Appends the end tag of an element that has children but no text.
    pub(crate) fn write_end(&self, out: &mut String, level: Option<usize>) {
        indent(out, level);
        self.write_end_tag(out);
        newline(out, level);
    }

    fn write_start_open(&self, out: &mut String, level: Option<usize>, left_out: &[&str]) {
        indent(out, level);
        out.push('<');
        out.push_str(self.name());
        for (key, value) in self.attributes() {
            if left_out.contains(&key) {
                continue;
            }
            out.push(' ');
            out.push_str(key);
            out.push_str("=\"");
            escape(value, true, out);
            out.push('"');
        }
    }

    fn write_end_tag(&self, out: &mut String) {
        out.push_str("</");
        out.push_str(self.name());
        out.push('>');
    }
}

impl Content {
    /// Appends the serialized node. `level` is the indentation level, or `None` for compact output.
    pub(crate) fn write(&self, out: &mut String, level: Option<usize>, left_out: &[&str]) {
        match self {
            Self::Element(child) => child.write(out, level, left_out),
            Self::Text(text) => escape(text, false, out),
            Self::Comment(text) => {
                indent(out, level);
                write_comment(text, out);
                newline(out, level);
            }
        }
    }
}

/// Returns `true` if the element directly contains text, so its content must not be indented.
pub(crate) fn is_mixed(element: &Element) -> bool {
    element.content().iter().any(|content| matches!(content, Content::Text(_)))
}

fn indent(out: &mut String, level: Option<usize>) {
    out.extend(std::iter::repeat_n("  ", level.unwrap_or_default()));
}

fn newline(out: &mut String, level: Option<usize>) {
    if level.is_some() {
        out.push('\n');
    }
}

fn write_comment(text: &str, out: &mut String) {
    out.push_str("<!--");
    out.push_str(text);
    out.push_str("-->");
}

impl From<Element> for Content {
    fn from(element: Element) -> Self {
        Self::Element(Arc::new(element))
    }
}

#[cfg(test)]
mod tests {
    use crate::parse;

    #[test]
    fn only_characters_that_xml_forbids_are_replaced() {
        assert_eq!(super::printable("\x1b[31mno\0 disk\x7f\n\tü"), "?[31mno? disk\x7f\n\tü");
    }

    #[test]
    fn a_document_survives_a_round_trip() {
        let text = "<cib epoch=\"1\" a=\"&lt;&quot;'&#x09;\">\n  <!-- why -->\n  <status/>\n  <x>t &amp; u</x>\n</cib>\n";
        assert_eq!(parse(text).unwrap().to_xml(), text);
    }
}
