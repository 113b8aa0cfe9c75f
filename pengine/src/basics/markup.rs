//! Output sinks for the transition graph: an element tree, XML text, or no output.

use std::io;

use cib::{Element, XmlStream};

/// A streaming XML sink. Attributes and children are added to the innermost open element.
pub trait Markup {
    /// The output that `finish` returns.
    type Done
    where
        Self: Sized;

    /// Opens an element.
    fn open(&mut self, name: &'static str);
    /// Adds an attribute to the element that was just opened. Each name may be added only once.
    fn attribute(&mut self, name: &str, value: &str);
    /// Like [`Self::attribute`], but the value is the concatenation of `pieces`.
    fn attribute_of(&mut self, name: &str, pieces: &[&str]);
    /// Closes the innermost open element.
    fn close(&mut self);
    /// Ends the document and returns the output.
    fn finish(self) -> Self::Done
    where
        Self: Sized;
}

/// A number formatted in decimal without a heap allocation.
#[derive(Debug)]
pub(crate) struct Digits {
    all: [u8; 20],
    begin: usize,
}

impl Digits {
    pub(crate) fn of(mut number: u64) -> Self {
        let mut digits = Self { all: [b'0'; 20], begin: 20 };
        for (place, digit) in digits.all.iter_mut().enumerate().rev() {
            *digit += u8::try_from(number % 10).unwrap_or_default();
            digits.begin = place;
            number /= 10;
            if number == 0 {
                break;
            }
        }
        digits
    }

    pub(crate) fn of_count(count: usize) -> Self {
        Self::of(u64::try_from(count).unwrap_or(u64::MAX))
    }

    pub(crate) fn text(&self) -> &str {
        std::str::from_utf8(&self.all[self.begin..]).unwrap_or_default()
    }
}

/// A sink that builds an element tree, for callers that inspect the graph.
#[derive(Debug, Default)]
pub struct Tree {
    open: Vec<Element>,
    root: Element,
}

impl Markup for Tree {
    type Done = Element;

    fn open(&mut self, name: &'static str) {
        self.open.push(Element::new(name));
    }

    fn attribute(&mut self, name: &str, value: &str) {
        if let Some(element) = self.open.last_mut() {
            element.set(name, value);
        }
    }

    fn attribute_of(&mut self, name: &str, pieces: &[&str]) {
        self.attribute(name, &pieces.concat());
    }

    fn close(&mut self) {
        let Some(element) = self.open.pop() else { return };
        match self.open.last_mut() {
            Some(parent) => parent.push(element),
            None => self.root = element,
        }
    }

    fn finish(self) -> Element {
        self.root
    }
}

impl<W: io::Write> Markup for XmlStream<W> {
    type Done = io::Result<W>;

    fn open(&mut self, name: &'static str) {
        XmlStream::open(self, name);
    }

    fn attribute(&mut self, name: &str, value: &str) {
        XmlStream::attribute(self, name, value);
    }

    fn attribute_of(&mut self, name: &str, pieces: &[&str]) {
        XmlStream::attribute_of(self, name, pieces);
    }

    fn close(&mut self) {
        XmlStream::close(self);
    }

    fn finish(self) -> Self::Done {
        XmlStream::finish(self)
    }
}

/// A sink that discards the graph.
impl Markup for () {
    type Done = ();

    fn open(&mut self, _name: &'static str) {}

    fn attribute(&mut self, _name: &str, _value: &str) {}

    fn attribute_of(&mut self, _name: &str, _pieces: &[&str]) {}

    fn close(&mut self) {}

    fn finish(self) {}
}

#[cfg(test)]
mod tests {
    use super::Digits;

    #[test]
    fn digits_match_the_decimal_form_of_a_number() {
        for number in [0, 7, 10, 4096, u64::MAX] {
            assert_eq!(Digits::of(number).text(), number.to_string());
        }
    }
}
