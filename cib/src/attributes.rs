//! Stores the attributes of an element packed into a single string.
//!
//! A CIB has many small elements, and readers visit all of them. One exactly sized allocation per
//! element keeps that fast and saves memory.

use std::fmt;
use std::ops::Range;

use crate::name::Name;

/// A list of uniquely named attributes in document order.
///
/// Each attribute consists of a four-digit header, the name unless it is a well-known name, and the
/// value. The first two digits hold the index of a well-known name plus 1, or 0 for any other name.
/// The other two hold the length of the value, so a lookup can skip values. Equal lists have equal
/// strings.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Attributes(String);

/// The number of bits in each digit of the numbers that are stored in the packed attribute string.
/// Seven bits keep every digit ASCII, so the string stays valid UTF-8.
const DIGIT_BITS: u32 = 7;
const DIGIT_MASK: usize = (1 << DIGIT_BITS) - 1;

/// The number of digits in each of the two fields of an attribute's header: the name index and the
/// value length.
const HEADER_FIELD_DIGITS: u32 = 2;
/// The value of an attribute header's length field that means "too long for this field". The real
/// length follows the header.
const LONG_VALUE_MARKER: usize = (1 << (HEADER_FIELD_DIGITS * DIGIT_BITS)) - 1;
/// The number of digits in a length that is stored after an attribute's header, which is enough for
/// any `usize`.
const DIGITS: u32 = usize::BITS.div_ceil(DIGIT_BITS);

fn push_number(number: usize, digits: u32, out: &mut String) {
    for place in 0..digits {
        #[allow(clippy::cast_possible_truncation, reason = "seven bits fit")]
        let digit = ((number >> (place * DIGIT_BITS)) & DIGIT_MASK) as u8;
        out.push(char::from(digit));
    }
}

impl Attributes {
    /// Appends an attribute. The caller must ensure that the name is not present yet.
    pub(crate) fn push(&mut self, name: &str, value: &str) {
        self.push_indexed(Name::place(name), name, value);
    }

    /// Like [`Self::push`], but takes the precomputed result of [`Name::place`].
    pub(crate) fn push_indexed(&mut self, place: Option<u8>, name: &str, value: &str) {
        let out = &mut self.0;
        push_number(place.map_or(0, |place| usize::from(place) + 1), HEADER_FIELD_DIGITS, out);
        push_number(value.len().min(LONG_VALUE_MARKER), HEADER_FIELD_DIGITS, out);
        if value.len() >= LONG_VALUE_MARKER {
            push_number(value.len(), DIGITS, out);
        }
        if place.is_none() {
            push_number(name.len(), DIGITS, out);
            out.push_str(name);
        }
        out.push_str(value);
    }

    /// Returns an exactly sized copy and clears `self`, which keeps its capacity.
    pub(crate) fn take_copy(&mut self) -> Self {
        let copy = self.clone();
        self.0.clear();
        copy
    }

    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        let mut rest = self.iter();
        // A name in the table of well-known names is found by its index. Any other name needs
        // string comparisons.
        let Some(place) = Name::place(name) else {
            return rest.find(|(known, _)| *known == name).map(|(_, value)| value);
        };
        let wanted = usize::from(place) + 1;
        while let Some((number, length)) = rest.head() {
            if number == wanted {
                return Some(rest.text(length));
            }
            if number == 0 {
                rest.other_name();
            }
            rest.at += length;
        }
        None
    }

    /// Replaces the value of an attribute in place, or appends the attribute if it is new.
    pub(crate) fn set(&mut self, name: &str, value: &str) {
        let place = Name::place(name);
        let Some(found) = self.find(place, name) else {
            return self.push_indexed(place, name, value);
        };
        let mut attribute = Self::default();
        attribute.push_indexed(place, name, value);
        self.0.replace_range(found, &attribute.0);
    }

    /// Removes an attribute and returns its value.
    pub(crate) fn unset(&mut self, name: &str) -> Option<String> {
        let found = self.find(Name::place(name), name)?;
        let value = self.get(name)?.to_owned();
        self.0.replace_range(found, "");
        Some(value)
    }

    /// Sorts by name.
    pub(crate) fn sort(&mut self) {
        let mut all: Vec<(&str, &str)> = self.iter().collect();
        all.sort_by_key(|(name, _)| *name);
        let mut sorted = Self(String::with_capacity(self.0.len()));
        for (name, value) in all {
            sorted.push(name, value);
        }
        *self = sorted;
    }

    /// Returns names and values in order.
    pub(crate) fn iter(&self) -> Iter<'_> {
        Iter { all: &self.0, at: 0 }
    }

    /// Returns the byte range of an attribute. `place` is the result of [`Name::place`] for its
    /// name.
    fn find(&self, place: Option<u8>, name: &str) -> Option<Range<usize>> {
        // A name in the table of well-known names is stored as its index plus 1. Any other name is
        // stored as 0 and compared as a string.
        let wanted = place.map_or(0, |place| usize::from(place) + 1);
        let mut rest = self.iter();
        loop {
            let begin = rest.at;
            let (number, length) = rest.head()?;
            let is_found = if number == 0 { rest.other_name() == name } else { number == wanted };
            rest.at += length;
            if is_found {
                return Some(begin..rest.at);
            }
        }
    }
}

impl fmt::Debug for Attributes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// An iterator over the attribute names and values of an element, in document order.
#[derive(Clone, Debug)]
pub struct Iter<'a> {
    all: &'a str,
    at: usize,
}

impl<'a> Iter<'a> {
    /// Reads an attribute header. Returns the name's number (0 if it is not a well-known name) and
    /// the length of the value.
    #[inline]
    fn head(&mut self) -> Option<(usize, usize)> {
        let digits = self.all.as_bytes()[self.at..].first_chunk::<4>()?;
        self.at += digits.len();
        let [name, more, low, high] = digits.map(usize::from);
        let length = low | high << DIGIT_BITS;
        let length = if length == LONG_VALUE_MARKER { self.long_number() } else { length };
        Some((name | more << DIGIT_BITS, length))
    }

    #[cold]
    fn long_number(&mut self) -> usize {
        let end = self.at + DIGITS as usize;
        let digits = self.all.as_bytes()[self.at..end].iter().rev();
        self.at = end;
        digits.fold(0, |number, digit| number << DIGIT_BITS | usize::from(*digit))
    }

    /// Reads a name that is stored inline because it is not a well-known name.
    #[cold]
    fn other_name(&mut self) -> &'a str {
        let length = self.long_number();
        self.text(length)
    }

    fn text(&mut self, length: usize) -> &'a str {
        let begin = self.at;
        self.at += length;
        &self.all[begin..self.at]
    }
}

impl<'a> Iterator for Iter<'a> {
    type Item = (&'a str, &'a str);

    fn next(&mut self) -> Option<(&'a str, &'a str)> {
        let (number, length) = self.head()?;
        let name = match number.checked_sub(1) {
            Some(place) => Name::known(place),
            None => self.other_name(),
        };
        Some((name, self.text(length)))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::Attributes;

    #[test]
    fn a_list_takes_no_more_room_than_its_text_and_a_few_digits() {
        let mut list = Attributes::default();
        list.push("id", "a");
        list.push("provider", "heartbeat");
        assert_eq!(list.0.len(), "a".len() + "heartbeat".len() + 2 * 4, "{:?}", list.0);
    }

    #[test]
    fn a_value_may_be_of_any_length() {
        for length in [
            0,
            1,
            127,
            128,
            super::LONG_VALUE_MARKER - 1,
            super::LONG_VALUE_MARKER,
            super::LONG_VALUE_MARKER + 1,
            3_000_000,
        ] {
            let mut list = Attributes::default();
            list.push("banana", &"ä".repeat(length));
            list.push("value", &"x".repeat(length));
            list.push("id", "a");
            assert_eq!(list.get("value").map(str::len), Some(length));
            assert_eq!(list.get("banana").map(str::len), Some(2 * length));
            list.set("value", "y");
            assert_eq!([list.get("value"), list.get("id")], [Some("y"), Some("a")]);
        }
    }

    proptest! {
        /// The packed list behaves like a `Vec` of name-value pairs.
        #[test]
        fn a_list_does_what_a_vector_of_pairs_does(
            steps in prop::collection::vec(
                (0..3_u8, prop::sample::select(vec!["id", "value", "banana", "x", "Ä"]), "\\PC{0,200}"),
                0..40,
            )
        ) {
            let mut packed = Attributes::default();
            let mut plain: Vec<(String, String)> = Vec::new();
            for (kind, name, value) in steps {
                let at = plain.iter().position(|(known, _)| known == name);
                match (kind, at) {
                    (0, Some(at)) => {
                        prop_assert_eq!(packed.unset(name), Some(plain.remove(at).1));
                    }
                    (0, None) => prop_assert_eq!(packed.unset(name), None),
                    (1, _) => {
                        packed.sort();
                        plain.sort();
                    }
                    (_, at) => {
                        packed.set(name, &value);
                        match at {
                            Some(at) => plain[at].1 = value,
                            None => plain.push((name.to_owned(), value)),
                        }
                    }
                }
                let now = plain.iter().map(|(name, value)| (name.as_str(), value.as_str()));
                prop_assert!(packed.iter().eq(now.clone()), "{:?} is not {:?}", packed, plain);
                for (name, value) in now {
                    prop_assert_eq!(packed.get(name), Some(value));
                }
                prop_assert_eq!(packed.take_copy(), Attributes(packed_text(&plain)));
                for (name, value) in &plain {
                    packed.push(name, value);
                }
            }
        }
    }

    fn packed_text(plain: &[(String, String)]) -> String {
        let mut list = Attributes::default();
        for (name, value) in plain {
            list.push(name, value);
        }
        list.0
    }
}
