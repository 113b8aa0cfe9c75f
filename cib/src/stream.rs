//! A streaming XML writer for documents that are too large to build as a tree.

use std::io;

use crate::xml::escape;

/// The number of bytes that are buffered before each write.
const CHUNK: usize = 16 * 1024;

/// A streaming XML writer that produces the same format as [`crate::Element::to_xml`].
#[derive(Debug)]
pub struct XmlStream<W> {
    out: W,
    buffer: String,
    /// The names of the open elements, outermost first.
    open: Vec<&'static str>,
    /// `true` while the innermost start tag is unfinished, so that attributes can be added.
    in_tag: bool,
    /// The first write error. Nothing is written after it.
    failed: Option<io::Error>,
}

impl<W: io::Write> XmlStream<W> {
    pub fn new(out: W) -> Self {
        // Reserve extra room, because the buffer can grow beyond `CHUNK` before it is flushed.
        let buffer = String::with_capacity(CHUNK + CHUNK / 4);
        Self { out, buffer, open: Vec::new(), in_tag: false, failed: None }
    }

    /// Starts a child of the current element.
    pub fn open(&mut self, name: &'static str) {
        self.finish_tag();
        self.indent();
        self.buffer.push('<');
        self.buffer.push_str(name);
        self.open.push(name);
        self.in_tag = true;
    }

    /// Adds an attribute to the element that was just opened.
    pub fn attribute(&mut self, name: &str, value: &str) {
        self.attribute_of(name, &[value]);
    }

    /// Like [`Self::attribute`], but concatenates `pieces` to form the value.
    pub fn attribute_of(&mut self, name: &str, pieces: &[&str]) {
        self.buffer.push(' ');
        self.buffer.push_str(name);
        self.buffer.push_str("=\"");
        for piece in pieces {
            escape(piece, true, &mut self.buffer);
        }
        self.buffer.push('"');
    }

    /// Ends the innermost element.
    pub fn close(&mut self) {
        let Some(name) = self.open.pop() else { return };
        if self.in_tag {
            self.in_tag = false;
            self.buffer.push_str("/>\n");
        } else {
            self.indent();
            self.buffer.push_str("</");
            self.buffer.push_str(name);
            self.buffer.push_str(">\n");
        }
        if self.buffer.len() >= CHUNK {
            self.flush();
        }
    }

    /// Flushes the buffer and returns the underlying writer.
    ///
    /// # Errors
    /// Returns the first write error.
    pub fn finish(mut self) -> io::Result<W> {
        self.flush();
        match self.failed {
            Some(error) => Err(error),
            None => Ok(self.out),
        }
    }

    fn finish_tag(&mut self) {
        if std::mem::take(&mut self.in_tag) {
            self.buffer.push_str(">\n");
        }
    }

    fn indent(&mut self) {
        const SPACES: &str = "                ";
        let mut width = 2 * self.open.len();
        while width > 0 {
            let now = width.min(SPACES.len());
            self.buffer.push_str(&SPACES[..now]);
            width -= now;
        }
    }

    fn flush(&mut self) {
        if self.failed.is_none() {
            self.failed = self.out.write_all(self.buffer.as_bytes()).err();
        }
        self.buffer.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::XmlStream;

    #[test]
    fn streamed_xml_equals_the_serialized_tree() {
        let text =
            "<a x=\"1 &lt; &quot;2&quot;\">\n  <b/>\n  <c y=\"&#x09;\">\n    <b/>\n  </c>\n</a>\n";
        let mut stream = XmlStream::new(Vec::new());
        stream.open("a");
        stream.attribute_of("x", &["1 <", " \"2\""]);
        stream.open("b");
        stream.close();
        stream.open("c");
        stream.attribute("y", "\t");
        stream.open("b");
        stream.close();
        stream.close();
        stream.close();
        assert_eq!(String::from_utf8(stream.finish().unwrap()).unwrap(), text);
        assert_eq!(crate::parse(text).unwrap().to_xml(), text);
    }
}
