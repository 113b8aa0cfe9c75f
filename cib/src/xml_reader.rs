//! An XML parser built on quick-xml's borrowing reader.
//!
//! quick-xml only finds tags and attributes. This module checks names, limits and nesting, and
//! reports the position of each error.

use std::borrow::Cow;

use memchr::{memchr, memchr2, memchr3};
use quick_xml::errors::{Error, SyntaxError};
use quick_xml::events::attributes::{AttrError, Attributes as RawAttributes};
use quick_xml::events::{BytesStart, Event};

use crate::attributes::Attributes;
use crate::name::Name;
use crate::tree::{Content, Element};

/// An XML syntax error and its position.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {reason}")]
pub struct ParseError {
    /// The line number, starting at 1.
    pub line: u32,
    /// The column in characters, starting at 1.
    pub column: u32,
    pub reason: String,
}

/// The maximum nesting depth, which protects recursive code from stack overflow. A CIB needs about
/// 12 levels.
pub(crate) const DEPTH_MAX: usize = 200;

/// The maximum number of attributes per element, not counting the well-known CIB attribute names
/// that `Name` interns.
///
/// The limit bounds the quadratic check for duplicates. The largest real elements, in transition
/// graphs, have a few hundred attributes.
const ATTRIBUTES_MAX: usize = 1000;

/// Parses an XML document.
///
/// # Errors
/// Returns the first syntax error and its position.
pub fn parse(text: &str) -> Result<Element, ParseError> {
    let mut builder = Builder {
        text,
        line: 1,
        line_end: line_end(text, 0),
        open: Vec::new(),
        content: Vec::new(),
        root: None,
        attributes: Attributes::default(),
    };
    builder.document().map_err(|OffsetError { at, reason }| place(text, at, reason))
}

const BYTE_ORDER_MARK: char = '\u{feff}';

/// The XML white space characters.
const SPACE: [char; 4] = [' ', '\t', '\n', '\r'];

/// A syntax error at a byte offset.
struct OffsetError {
    at: usize,
    reason: String,
}

impl OffsetError {
    /// Converts an offset within a substring that starts at `begin` to an offset in the whole text.
    fn after(self, begin: usize) -> Self {
        Self { at: begin + self.at, ..self }
    }
}

fn wrong<T>(at: usize, reason: impl Into<String>) -> Result<T, OffsetError> {
    Err(OffsetError { at, reason: reason.into() })
}

fn place(text: &str, at: usize, reason: String) -> ParseError {
    // Every error offset is next to an ASCII character, so it is on a character boundary.
    let before = text.get(..at).unwrap_or(text);
    let last = before.rsplit('\n').next().unwrap_or_default();
    let count = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
    ParseError {
        line: count(before.matches('\n').count()).saturating_add(1),
        column: count(last.chars().count()).saturating_add(1),
        reason,
    }
}

/// Builds the tree from the reader's events.
struct Builder<'a> {
    text: &'a str,
    /// The line number of the last start tag. `line_end` is the byte offset at which that line
    /// ends.
    line: u32,
    line_end: usize,
    /// The unclosed elements, outermost first.
    open: Vec<OpenElement<'a>>,
    /// The content of all unclosed elements. Sharing one list lets each element get an exactly
    /// sized `Vec` when it closes.
    content: Vec<Content>,
    root: Option<Element>,
    /// The attributes of the tag being parsed. The list is empty between tags.
    attributes: Attributes,
}

/// An element whose end tag has not been read yet.
struct OpenElement<'a> {
    name: &'a str,
    /// The element, still without content.
    element: Element,
    /// The index in `Builder::content` at which this element's content starts.
    begin: usize,
}

impl<'a> Builder<'a> {
    fn document(&mut self) -> Result<Element, OffsetError> {
        let text = self.text;
        let mut reader = quick_xml::Reader::from_str(text);
        let config = reader.config_mut();
        config.trim_text_start = true;
        // Disable quick-xml's checks of end tags and ampersands. This parser does them itself to
        // give better error messages.
        config.check_end_names = false;
        config.allow_unmatched_ends = true;
        config.allow_dangling_amp = true;
        // `after` is the offset at which the last tag or other markup ended. `has_text` is set once
        // the text that follows it has been processed.
        let mut after =
            if text.starts_with(BYTE_ORDER_MARK) { BYTE_ORDER_MARK.len_utf8() } else { 0 };
        let mut has_text = false;
        loop {
            let event = reader.read_event();
            let end = text.len() - reader.get_ref().len();
            match event {
                Ok(Event::Start(tag)) => self.start_tag(&tag, end - ">".len(), false)?,
                Ok(Event::Empty(tag)) => self.start_tag(&tag, end - "/>".len(), true)?,
                Ok(Event::End(tag)) => self.end_tag(&tag, after)?,
                Ok(Event::Text(_) | Event::GeneralRef(_)) => {
                    if !std::mem::replace(&mut has_text, true) {
                        self.characters(after)?;
                    }
                    continue;
                }
                Ok(Event::CData(data)) if !data.trim().is_empty() => {
                    self.append_text(&data, self.markup_after(after))?;
                }
                Ok(Event::Comment(comment)) if !self.open.is_empty() => {
                    self.content.push(Content::Comment((*comment).into()));
                }
                Ok(Event::DocType(_)) if !self.open.is_empty() => {
                    return wrong(self.markup_after(after), "`<!DOCTYPE` is inside an element");
                }
                Ok(
                    Event::CData(_)
                    | Event::Comment(_)
                    | Event::DocType(_)
                    | Event::Decl(_)
                    | Event::PI(_),
                ) => {}
                Ok(Event::Eof) => break,
                Err(error) => return Err(self.explain(&error, self.markup_after(after))),
            }
            (after, has_text) = (end, false);
        }
        if let Some(OpenElement { name, element, .. }) = self.open.last() {
            return wrong(
                text.len(),
                format!("<{name}> of line {} is never closed", element.line()),
            );
        }
        self.root.take().map_or_else(|| wrong(text.len(), "there is no element"), Ok)
    }

    /// Returns the offset of the next `<` at or after `from`, or the end of the text.
    fn markup_after(&self, from: usize) -> usize {
        self.text[from..].find('<').map_or(self.text.len(), |length| from + length)
    }

    /// Describes an error in the markup that begins at `from`.
    #[cold]
    fn explain(&mut self, error: &Error, from: usize) -> OffsetError {
        let rest = &self.text[from..];
        let unclosed = |begin: &str, end: &str| format!("`{begin}` without its `{end}`");
        let reason = match error {
            Error::Syntax(SyntaxError::UnclosedPI | SyntaxError::UnclosedXmlDecl) => {
                unclosed("<?", "?>")
            }
            Error::Syntax(SyntaxError::UnclosedComment) => unclosed("<!--", "-->"),
            Error::Syntax(SyntaxError::UnclosedCData) => unclosed("<![CDATA[", "]]>"),
            Error::Syntax(SyntaxError::UnclosedDoctype) => unclosed("<!DOCTYPE", ">"),
            Error::Syntax(SyntaxError::InvalidBangMarkup) => {
                "`<!` does not begin a comment or a known declaration".to_owned()
            }
            Error::Syntax(_) if rest.starts_with("</") => {
                unclosed(&format!("</{}", name_at(&rest[2..])), ">")
            }
            Error::Syntax(_) => {
                // The tag is not closed. Prefer to report a malformed attribute, which would be the
                // cause.
                let tag = rest.get(1..).unwrap_or_default();
                return match self.read_tag(tag, name_at(tag).len(), from + 1) {
                    Ok(name) => OffsetError {
                        at: self.text.len(),
                        reason: format!("the tag <{name} is never closed"),
                    },
                    Err(wrong) => wrong,
                };
            }
            other => other.to_string(),
        };
        OffsetError { at: from, reason }
    }

    /// Processes the text from `from` to the next markup. Text that is only white space is dropped.
    fn characters(&mut self, from: usize) -> Result<(), OffsetError> {
        let raw = &self.text[from..self.markup_after(from)];
        if raw.trim().is_empty() {
            return Ok(());
        }
        if self.open.is_empty() {
            return self.append_text(raw, from);
        }
        self.append_text(&unescape(raw).or_else(|reason| wrong(from, reason))?, from)
    }

    fn append_text(&mut self, text: &str, at: usize) -> Result<(), OffsetError> {
        let Some(parent) = self.open.last() else {
            return wrong(at, "there is text outside the element; this is not XML");
        };
        if let Some(Content::Text(last)) = self.content[parent.begin..].last_mut() {
            *last = format!("{last}{text}").into();
        } else {
            self.content.push(Content::Text(text.into()));
        }
        Ok(())
    }

    /// Processes an end tag, which is the first markup after the offset `after`.
    fn end_tag(&mut self, name: &str, after: usize) -> Result<(), OffsetError> {
        match self.open.pop() {
            Some(OpenElement { name: opened, mut element, begin }) if opened == name => {
                *element.content_mut() = self.content.drain(begin..).collect();
                self.close(element, after)
            }
            open => wrong(
                self.markup_after(after),
                match open {
                    _ if name_at(name) != name => format!("`</{}` without its `>`", name_at(name)),
                    None => "an end tag has no start tag".to_owned(),
                    Some(OpenElement { name: opened, element, .. }) => format!(
                        "</{name}> where </{opened}> was expected, for the one of line {}",
                        element.line()
                    ),
                },
            ),
        }
    }

    /// Processes a start tag whose name and attributes end at the offset `end`.
    fn start_tag(
        &mut self,
        tag: &BytesStart<'_>,
        end: usize,
        is_empty: bool,
    ) -> Result<(), OffsetError> {
        let begin = end - tag.len();
        let name = self.read_tag(&self.text[begin..end], tag.name().as_ref().len(), begin)?;
        let from = begin - "<".len();
        let line = self.line(from);
        let element = Element::read(Name::from(name), self.attributes.take_copy(), line);
        if is_empty {
            return self.close(element, from);
        }
        if self.open.len() >= DEPTH_MAX {
            return wrong(from, format!("elements are nested more than {DEPTH_MAX} levels deep"));
        }
        self.open.push(OpenElement { name, element, begin: self.content.len() });
        Ok(())
    }

    /// Collects the attributes of the tag that begins at the byte `begin`, and returns its name.
    fn read_tag(
        &mut self,
        tag: &'a str,
        name_length: usize,
        begin: usize,
    ) -> Result<&'a str, OffsetError> {
        let element = name_at(&tag[..name_length]);
        if element.is_empty() {
            return wrong(begin - 1, "`<` does not begin a tag; write `&lt;` for the character");
        }
        if element.len() < name_length {
            return wrong(
                begin + element.len(),
                format!("expected an attribute or the end of <{element}"),
            );
        }
        let is_plain = is_plain(tag);
        // Detect duplicate attributes with one bit per interned name, because quick-xml's own check
        // is quadratic.
        let mut seen = [0_u64; 4];
        let mut others = 0;
        let mut previous_end = name_length;
        for attribute in RawAttributes::new(tag, name_length).with_checks(false) {
            let attribute =
                attribute.map_err(|error| bad_attribute(&error, tag, previous_end).after(begin))?;
            let (name, raw) = (attribute.key.into_inner(), &*attribute.value);
            let (name_at_byte, value_at_byte) = (offset(tag, name), offset(tag, raw));
            let from = begin + name_at_byte;
            let place = Name::place(name);
            if place.is_none() && name_at(name) != name {
                return wrong(from, format!("expected an attribute or the end of <{element}"));
            }
            if name_at_byte == previous_end {
                return wrong(from, format!("a space is missing before `{name}`"));
            }
            let again = match place {
                Some(place) => {
                    let (word, bit) = (usize::from(place / 64), 1 << (place % 64));
                    let again = seen[word] & bit != 0;
                    seen[word] |= bit;
                    again
                }
                None if others == ATTRIBUTES_MAX => {
                    return wrong(
                        from,
                        format!("<{element} has more than {ATTRIBUTES_MAX} attributes"),
                    );
                }
                None => {
                    others += 1;
                    self.attributes.get(name).is_some()
                }
            };
            if again {
                return wrong(from, format!("<{element} has `{name}` twice"));
            }
            if is_plain {
                self.attributes.push_indexed(place, name, raw);
            } else {
                let value =
                    normalized(name, raw).map_err(|wrong| wrong.after(begin + value_at_byte))?;
                self.attributes.push_indexed(place, name, &value);
            }
            previous_end = value_at_byte + raw.len() + "\"".len();
        }
        Ok(element)
    }

    /// Adds a finished element to its parent, or makes it the root. `at` locates its last tag for
    /// error messages.
    fn close(&mut self, element: Element, at: usize) -> Result<(), OffsetError> {
        if !self.open.is_empty() {
            self.content.push(element.into());
        } else if self.root.is_none() {
            self.root = Some(element);
        } else {
            return wrong(self.markup_after(at), "there is more than one root element");
        }
        Ok(())
    }

    /// Returns the line number of a byte offset. Offsets must not decrease between calls.
    fn line(&mut self, at: usize) -> u32 {
        while self.line_end < at {
            self.line = self.line.saturating_add(1);
            self.line_end = line_end(self.text, self.line_end + 1);
        }
        self.line
    }
}

/// Returns the offset of the first newline at or after `from`, or the end of the text.
fn line_end(text: &str, from: usize) -> usize {
    memchr(b'\n', &text.as_bytes()[from..]).map_or(text.len(), |length| from + length)
}

/// Returns the byte offset of the subslice `part` in `whole`.
fn offset(whole: &str, part: &str) -> usize {
    part.as_ptr().addr() - whole.as_ptr().addr()
}

/// Returns the XML name at the start of `text`, or an empty string if there is none.
fn name_at(text: &str) -> &str {
    let is_start = |byte: u8| byte.is_ascii_alphabetic() || matches!(byte, b'_' | b':' | 0x80..);
    let is_inside =
        |byte: u8| is_start(byte) || byte.is_ascii_digit() || matches!(byte, b'-' | b'.');
    if !text.bytes().next().is_some_and(is_start) {
        return "";
    }
    &text[..text.bytes().position(|byte| !is_inside(byte)).unwrap_or(text.len())]
}

/// Returns `true` if no attribute value in the tag needs unescaping or normalization.
fn is_plain(tag: &str) -> bool {
    memchr3(b'&', b'<', b'\n', tag.as_bytes()).is_none()
        && memchr2(b'\t', b'\r', tag.as_bytes()).is_none()
}

/// Resolves the references in a value, and turns its white space into spaces (XML 1.0, 3.3.3).
fn normalized(name: &str, raw: &str) -> Result<String, OffsetError> {
    refuse_tag_in_value(name, raw)?;
    let spaced = raw.replace("\r\n", " ").replace(['\n', '\t', '\r'], " ");
    unescape(&spaced).map(Cow::into_owned).or_else(|reason| wrong(0, reason))
}

fn refuse_tag_in_value(name: &str, raw: &str) -> Result<(), OffsetError> {
    raw.find('<').map_or(Ok(()), |at| {
        wrong(
            at,
            format!(
                "`<` in the value of `{name}` must be written `&lt;`, or the closing quote is \
                 missing"
            ),
        )
    })
}

/// Describes a syntax error in the attribute that follows byte offset `after` of `tag`.
#[cold]
fn bad_attribute(error: &AttrError, tag: &str, after: usize) -> OffsetError {
    let rest = tag[after..].trim_start_matches(SPACE);
    let (from, name) = (offset(tag, rest), name_at(rest));
    let (at, reason) = match *error {
        AttrError::ExpectedEq(_) if !name.is_empty() => {
            let next = rest[name.len()..].trim_start_matches(SPACE);
            (offset(tag, next), format!("`{name}` has no value; write {name}=\"…\""))
        }
        AttrError::ExpectedValue(at) | AttrError::UnquotedValue(at) if !name.is_empty() => {
            (at, format!("the value of `{name}` is not in quotes"))
        }
        AttrError::ExpectedQuote(_, quote) if !name.is_empty() => {
            let value = rest.rsplit(char::from(quote)).next().unwrap_or(rest);
            if let Err(wrong) = refuse_tag_in_value(name, value) {
                return wrong.after(offset(tag, value));
            }
            (offset(tag, value), format!("the value of `{name}` has no closing quote"))
        }
        _ => (from, format!("expected an attribute or the end of <{}", name_at(tag))),
    };
    OffsetError { at, reason }
}

/// Resolves the five predefined XML entities and character references.
///
/// quick-xml's version rejects `&#0;`. A stored CIB may contain it, because the serializer escapes
/// every control character.
fn unescape(raw: &str) -> Result<Cow<'_, str>, String> {
    if !raw.contains('&') {
        return Ok(Cow::Borrowed(raw));
    }
    let mut out = String::with_capacity(raw.len());
    let mut rest = raw;
    while let Some(at) = rest.find('&') {
        out.push_str(&rest[..at]);
        let after = &rest[at + 1..];
        let end = after
            .find(';')
            .ok_or_else(|| "`&` does not begin an entity; write `&amp;`".to_owned())?;
        let name = &after[..end];
        if let Some(text) = quick_xml::escape::resolve_xml_entity(name) {
            out.push_str(text);
        } else {
            let hex = name.strip_prefix("#x").map(|hex| u32::from_str_radix(hex, 16));
            let Some(Ok(code)) = hex.or_else(|| name.strip_prefix('#').map(str::parse)) else {
                return Err(format!("unknown entity `&{name};`"));
            };
            out.push(
                char::from_u32(code)
                    .ok_or_else(|| format!("`&{name};` is not a valid character reference"))?,
            );
        }
        rest = &after[end + 1..];
    }
    out.push_str(rest);
    Ok(Cow::Owned(out))
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn malformed_xml_is_refused_with_line_and_column() {
        let check = |text: &str, line: u32, column: u32, what: &str| {
            let error = parse(text).unwrap_err();
            assert_eq!((error.line, error.column), (line, column), "{text}: {error}");
            assert!(error.reason.contains(what), "{text}: {error}");
        };
        check("banana", 1, 1, "text outside");
        check("", 1, 1, "no element");
        check("<a/> x", 1, 5, "text outside");
        check("<a/><![CDATA[x]]>", 1, 5, "text outside");
        check("<a/><b/>", 1, 5, "more than one");
        check("</a>", 1, 1, "has no start tag");
        check("<a>\n<b></a>", 2, 4, "</b> was expected");
        check("<a>\n", 2, 1, "line 1 is never closed");
        check("<a>\n</a", 2, 1, "without its `>`");
        check("<a", 1, 3, "never closed");
        check("<1/>", 1, 1, "does not begin a tag");
        check("<a b=1/>", 1, 6, "quotes");
        check("<ä b/>", 1, 5, "no value");
        check("<a b='1/>", 1, 7, "has no closing quote");
        check("<a b='1><c/>", 1, 9, "`&lt;`");
        check("<a b='1'c='2'/>", 1, 9, "a space is missing");
        check("<a id='1' id='2'/>", 1, 11, "twice");
        check("<a x='1' x='2'/>", 1, 10, "twice");
        check("<a b='1>\n<c d='2'/></a>", 2, 1, "`&lt;`");
        check("<a/b>", 1, 3, "expected an attribute");
        check("<a b$='1'/>", 1, 4, "expected an attribute");
        check("<a></a b>", 1, 4, "without its `>`");
        check("<a>1 < 2</a>", 1, 6, "`&lt;`");
        check("\u{feff}\n<a><?b</a>", 2, 4, "without its `?>`");
        check("<a =''/>", 1, 4, "expected an attribute");
        check("<a b='&'/>", 1, 7, "&amp;");
        check("<a>&nbsp;</a>", 1, 4, "unknown entity");
        check("<a b='&#xd800;'/>", 1, 7, "not a valid character");
        check("<a><!-- </a>", 1, 4, "without its `-->`");
        check("<a><!ELEMENT a></a>", 1, 4, "does not begin a comment");
        check("<!DOCTYPE a [ <!ENTITY b '>'", 1, 1, "without its `>`");
        check(&"<a>".repeat(201), 1, 601, "more than 200");
        let many: String = (0..1001).map(|n| format!("\nx{n}=''")).collect();
        check(&format!("<a{many}/>"), 1002, 1, "more than 1000 attributes");
    }

    #[test]
    fn prolog_comments_entities_and_cdata_are_read_or_skipped() {
        let text = "\u{feff}<?xml version='1.0'?>\n<!DOCTYPE a [ <!ENTITY b '>'> ]>\n<!-- before -->\n\
                    <a  b = \"1\"\n\tc='it&apos;s &#65;\r\n\"' >\n <!-- in --><?skip this?>\
                    x &lt; <![CDATA[<y> & ]]>z</a >\n<!-- after -->\n";
        let tree = parse(text).unwrap();
        assert_eq!(tree.line(), 4);
        assert_eq!(tree.attributes().collect::<Vec<_>>(), [("b", "1"), ("c", "it's A \"")]);
        assert_eq!(tree.text(), "x < <y> & z");
        assert_eq!(tree.content().len(), 2, "{tree:?}");
    }

    #[test]
    fn each_kind_of_white_space_in_a_value_is_a_space() {
        for space in ["\t", "\n", "\r", "\r\n"] {
            assert_eq!(parse(&format!("<a b='1{space}2'/>")).unwrap().get("b"), Some("1 2"));
        }
    }

    #[test]
    fn lines_are_kept() {
        let tree = parse("<a>\n\n<b/>\n<c x='\n'/><d/></a>").unwrap();
        assert_eq!(tree.children().map(crate::Element::line).collect::<Vec<_>>(), [3, 4, 5]);
    }

    #[test]
    fn white_space_beside_a_reference_is_kept() {
        assert_eq!(parse("<a> &lt; &gt; <b/> </a>").unwrap().text(), " < > ");
    }

    #[test]
    fn each_character_that_the_writer_escapes_is_read_back() {
        let value: String = ('\0'..='\u{a0}').chain(['\u{fffe}', '\u{ffff}']).collect();
        let written = crate::Element::new("a").with("b", &value).to_xml();
        assert_eq!(parse(&written).unwrap().get("b"), Some(value.as_str()));
    }
}
