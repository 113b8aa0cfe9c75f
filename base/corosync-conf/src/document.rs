//! A syntax tree for `corosync.conf` that preserves order and comments.

use std::fmt;

use super::problem::{ConfError, Problem};
use super::text;

/// The top-level sections whose repeated occurrences are merged into one.
const MERGED: [&str; 5] = ["totem", "nodelist", "quorum", "logging", "system"];

/// The maximum nesting depth of sections. Real files use three levels.
const DEPTH_MAX: usize = 16;

/// A parsed `corosync.conf`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Document {
    /// The unnamed section that holds the top-level items.
    pub root: Section,
}

/// A `name { … }` block, or the unnamed root of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Section {
    /// The section name, such as `totem` or `node`.
    pub name: String,
    /// The line of the opening brace, or 0 if the section was not parsed from a file.
    pub line: u32,
    /// The contents, in file order.
    pub items: Vec<Item>,
}

/// An entry in a section.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Item {
    /// A `key: value` line.
    Setting(Setting),
    /// A nested `name { … }` block.
    Section(Section),
    /// A comment line, including its `#`.
    Comment(String),
    /// One or more empty lines.
    Blank,
}

/// A `key: value` line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    pub key: String,
    /// The value, without surrounding white space.
    pub value: String,
    /// The line number, or 0 if the setting was not parsed from a file.
    pub line: u32,
}

impl Setting {
    fn is_called(&self, key: &str) -> bool {
        self.key.eq_ignore_ascii_case(key)
    }
}

/// Parses `key: value` in the line with this number.
fn parse_setting(line: &str, number: u32) -> Result<Setting, String> {
    let Some((key, value)) = line.split_once(':') else {
        let hint = line.split_once([' ', '\t', '=']).map(|(key, value)| {
            format!("; did you mean '{}: {}'?", key.trim(), value.trim_matches([' ', '\t', '=']))
        });
        let hint = hint.unwrap_or_default();
        return Err(format!(
            "'{line}' is neither 'key: value' nor the beginning or end of a section{hint}"
        ));
    };
    let (key, value) = (key.trim(), value.trim());
    if key.is_empty() || key.contains([' ', '\t', '{', '}']) {
        return Err(format!("'{line}' has no key before the colon"));
    }
    Ok(Setting { key: key.to_owned(), value: value.to_owned(), line: number })
}

impl Document {
    /// Parses a `corosync.conf`. `file` is the name used in error messages.
    ///
    /// Section names and keys are matched case-insensitively and keep their original spelling.
    pub fn parse(text: impl AsRef<[u8]>, file: &str) -> Result<Self, ConfError> {
        let text = text::decode(text.as_ref(), file)?;
        let refuse = |line: u32, text: String| ConfError {
            file: file.to_owned(),
            problems: vec![Problem::error(line, text)],
        };
        let mut open: Vec<Section> = vec![Section::default()];
        let mut number: u32 = 0;
        for raw in text.lines() {
            number = number.saturating_add(1);
            let line = raw.trim();
            let item = if line.is_empty() {
                Item::Blank
            } else if line.starts_with('#') {
                Item::Comment(line.to_owned())
            } else if line == "}" {
                let closed = open.pop().filter(|_| !open.is_empty());
                let Some(closed) = closed else {
                    return Err(refuse(number, "a closing brace without an open section".into()));
                };
                Item::Section(closed)
            } else if let Some(name) = line.strip_suffix('{') {
                let name = name.trim();
                if name.is_empty() || name.contains([':', '{', '}', ' ']) {
                    return Err(refuse(
                        number,
                        format!(
                            "'{line}' does not start a valid section; write a name before the \
                             brace, as in 'totem {{'"
                        ),
                    ));
                }
                if open.len() > DEPTH_MAX {
                    return Err(refuse(number, "sections are nested too deeply".into()));
                }
                open.push(Section { name: name.to_owned(), line: number, items: Vec::new() });
                continue;
            } else {
                Item::Setting(parse_setting(line, number).map_err(|text| refuse(number, text))?)
            };
            if let Some(section) = open.last_mut() {
                section.items.push(item);
            }
        }
        let root = open.swap_remove(0);
        // `swap_remove` has moved the innermost unclosed section to index 0.
        let Some(section) = open.first() else { return Ok(Self { root: root.merged() }) };
        Err(match section.settings().find(|setting| setting.value.ends_with('}')) {
            Some(Setting { key, line, .. }) => refuse(
                *line,
                format!(
                    "the '}}' after the value of '{key}' does not end the section; write it on a \
                     line of its own"
                ),
            ),
            None => refuse(
                section.line,
                format!("section '{}' is not closed; add a '}}'", section.name),
            ),
        })
    }

    /// Returns the first top-level section with this name.
    pub fn section(&self, name: &str) -> Option<&Section> {
        self.root.sections(name).next()
    }

    /// Returns the first top-level section with this name. Appends one if none exists.
    pub fn section_mut(&mut self, name: &str) -> &mut Section {
        self.root.section_mut(name)
    }
}

impl fmt::Display for Document {
    /// Formats the file as pcs does, with four-space indentation and blank lines around sections.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.root.write_items(f, 0)
    }
}

impl Section {
    /// Creates an empty section.
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), line: 0, items: Vec::new() }
    }

    fn is_called(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }

    /// Merges each repeated section listed in `MERGED` into its first occurrence.
    fn merged(self) -> Self {
        let mut whole = Self { items: Vec::with_capacity(self.items.len()), ..self };
        for item in self.items {
            match item {
                Item::Section(more)
                    if MERGED.iter().any(|name| more.is_called(name))
                        && whole.sections(&more.name).next().is_some() =>
                {
                    whole.section_mut(&more.name).items.extend(more.items);
                }
                other @ (Item::Section(_) | Item::Setting(_) | Item::Comment(_) | Item::Blank) => {
                    whole.items.push(other);
                }
            }
        }
        whole
    }

    /// Returns the settings in order.
    pub fn settings(&self) -> impl Iterator<Item = &Setting> {
        self.items.iter().filter_map(|item| match item {
            Item::Setting(setting) => Some(setting),
            Item::Section(_) | Item::Comment(_) | Item::Blank => None,
        })
    }

    /// Returns all sections in order.
    pub fn all_sections(&self) -> impl Iterator<Item = &Section> {
        self.items.iter().filter_map(|item| match item {
            Item::Section(section) => Some(section),
            Item::Setting(_) | Item::Comment(_) | Item::Blank => None,
        })
    }

    /// Returns the sections of this name in order.
    pub fn sections(&self, name: &str) -> impl Iterator<Item = &Section> {
        self.all_sections().filter(move |section| section.is_called(name))
    }

    /// Returns mutable references to the sections with this name, in order.
    pub fn sections_mut(&mut self, name: &str) -> impl Iterator<Item = &mut Section> {
        self.items.iter_mut().filter_map(move |item| match item {
            Item::Section(section) if section.is_called(name) => Some(section),
            Item::Section(_) | Item::Setting(_) | Item::Comment(_) | Item::Blank => None,
        })
    }

    /// Returns the first section with this name. Appends one if none exists.
    pub fn section_mut(&mut self, name: &str) -> &mut Section {
        let found = self
            .items
            .iter()
            .position(|item| matches!(item, Item::Section(section) if section.is_called(name)));
        let index = found.unwrap_or_else(|| {
            self.items.push(Item::Section(Section::new(name)));
            self.items.len() - 1
        });
        match &mut self.items[index] {
            Item::Section(section) => section,
            Item::Setting(_) | Item::Comment(_) | Item::Blank => {
                unreachable!("the index is that of a section")
            }
        }
    }

    /// Appends a section.
    pub fn push_section(&mut self, section: Section) {
        self.items.push(Item::Section(section));
    }

    /// Removes the sections that have this name and match `unwanted`. Returns the number of removed
    /// sections.
    pub fn remove_sections(
        &mut self,
        name: &str,
        mut unwanted: impl FnMut(&Section) -> bool,
    ) -> usize {
        let before = self.items.len();
        self.items.retain(|item| match item {
            Item::Section(section) => !section.is_called(name) || !unwanted(section),
            Item::Setting(_) | Item::Comment(_) | Item::Blank => true,
        });
        before - self.items.len()
    }

    /// Returns the effective setting for `key`, which is the last one.
    pub fn setting(&self, key: &str) -> Option<&Setting> {
        self.settings().filter(|setting| setting.is_called(key)).last()
    }

    /// Returns the value of the last setting for `key`.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.setting(key).map(|setting| setting.value.as_str())
    }

    /// Replaces all settings for `key` with one value. An existing key keeps its position, and a
    /// new key is added after the last setting.
    pub fn set(&mut self, key: &str, value: impl Into<String>) {
        let new = Item::Setting(Setting { key: key.to_owned(), value: value.into(), line: 0 });
        let is_it = |item: &Item| matches!(item, Item::Setting(setting) if setting.is_called(key));
        if let Some(index) = self.items.iter().position(is_it) {
            self.remove(key);
            self.items.insert(index, new);
        } else {
            let after = self
                .items
                .iter()
                .rposition(|item| matches!(item, Item::Setting(_)))
                .map_or_else(|| self.heading_len(), |index| index + 1);
            self.items.insert(after, new);
        }
    }

    /// Removes all settings for `key`. Returns `true` if there were any.
    pub fn remove(&mut self, key: &str) -> bool {
        let before = self.items.len();
        self.items.retain(|item| !matches!(item, Item::Setting(setting) if setting.is_called(key)));
        before != self.items.len()
    }

    /// Returns `true` if the section contains only comments and blank lines.
    pub fn is_empty(&self) -> bool {
        self.items.iter().all(|item| matches!(item, Item::Comment(_) | Item::Blank))
    }

    /// Returns the number of comments that form the section's heading. A setting that is inserted
    /// at the top goes below them.
    fn heading_len(&self) -> usize {
        let end = self.items.iter().position(|item| !matches!(item, Item::Comment(_)));
        // Comments directly above a subsection belong to that subsection.
        match end {
            Some(end) if matches!(self.items[end], Item::Section(_)) => 0,
            Some(end) => end,
            None => self.items.len(),
        }
    }

    fn write_items(&self, f: &mut fmt::Formatter<'_>, depth: usize) -> fmt::Result {
        let indent = "    ".repeat(depth);
        // A pending blank line is written only if another item follows.
        let mut blank_due = false;
        let mut first = true;
        for (index, item) in self.items.iter().enumerate() {
            if matches!(item, Item::Blank) {
                blank_due = !first;
                continue;
            }
            let starts_section = match item {
                Item::Section(_) => !self.comment_just_before(index),
                Item::Comment(_) => {
                    self.section_just_after(index) && !self.comment_just_before(index)
                }
                Item::Setting(_) | Item::Blank => false,
            };
            if !first && (blank_due || starts_section) {
                writeln!(f)?;
            }
            blank_due = false;
            match item {
                Item::Setting(setting) if setting.value.is_empty() => {
                    writeln!(f, "{indent}{}:", setting.key)?;
                }
                Item::Setting(setting) => {
                    writeln!(f, "{indent}{}: {}", setting.key, setting.value)?;
                }
                Item::Comment(text) => writeln!(f, "{indent}{text}")?,
                Item::Section(section) => {
                    writeln!(f, "{indent}{} {{", section.name)?;
                    section.write_items(f, depth + 1)?;
                    writeln!(f, "{indent}}}")?;
                    blank_due = true;
                }
                Item::Blank => {}
            }
            first = false;
        }
        Ok(())
    }

    fn comment_just_before(&self, index: usize) -> bool {
        index > 0 && matches!(self.items[index - 1], Item::Comment(_))
    }

    /// Returns `true` if only comments lie between this item and the next section.
    fn section_just_after(&self, index: usize) -> bool {
        let next = self.items[index..].iter().find(|item| !matches!(item, Item::Comment(_)));
        matches!(next, Some(Item::Section(_)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWO: &str = "totem {\n    version: 2\n    cluster_name: my\n\n    interface {\n        \
                       linknumber: 0\n    }\n}\n\nnodelist {\n    node {\n        ring0_addr: \
                       10.0.0.1\n        nodeid: 1\n    }\n\n    node {\n        ring0_addr: \
                       10.0.0.2\n        nodeid: 2\n    }\n}\n";

    fn parse(text: &str) -> Document {
        Document::parse(text, "corosync.conf").unwrap()
    }

    fn refusal(text: &str) -> String {
        Document::parse(text, "corosync.conf").unwrap_err().to_string()
    }

    #[test]
    fn a_file_as_pcs_writes_it_comes_back_byte_for_byte() {
        assert_eq!(parse(TWO).to_string(), TWO);
    }

    #[test]
    fn comments_and_groups_of_settings_survive_in_their_places() {
        let text = "# Made by hand\n\n# The protocol\ntotem {\n    # two, as ever\n    version: \
                    2\n\n    token: 1000\n}\n\n# Who\nnodelist {\n}\n";
        assert_eq!(parse(text).to_string(), text);
    }

    #[test]
    fn loose_spelling_is_read_and_written_neatly() {
        let text = "totem{\n\tversion:2\n  odd_key :  a b  c \n}\n\n\n\n";
        assert_eq!(parse(text).to_string(), "totem {\n    version: 2\n    odd_key: a b  c\n}\n");
    }

    #[test]
    fn a_new_setting_precedes_subsections_and_an_existing_one_keeps_its_place() {
        let mut document = parse(TWO);
        let totem = document.section_mut("totem");
        totem.set("token", "8000");
        totem.set("version", "2");
        totem.set("cluster_name", "other");
        let written = document.to_string();
        assert!(
            written.starts_with(
                "totem {\n    version: 2\n    cluster_name: other\n    token: 8000\n\n    \
                 interface {"
            ),
            "{written}"
        );
    }

    #[test]
    fn the_last_duplicate_key_wins_and_set_removes_the_duplicates() {
        let mut document = parse("totem {\n    token: 1\n    version: 2\n    token: 2\n}\n");
        assert_eq!(document.section("totem").unwrap().get("token"), Some("2"));
        document.section_mut("totem").set("token", "3");
        assert_eq!(document.to_string(), "totem {\n    token: 3\n    version: 2\n}\n");
    }

    #[test]
    fn a_removed_node_leaves_no_hole() {
        let mut document = parse(TWO);
        let nodes = document.section_mut("nodelist");
        assert_eq!(nodes.remove_sections("node", |node| node.get("nodeid") == Some("1")), 1);
        assert!(
            document.to_string().ends_with(
                "nodelist {\n    node {\n        ring0_addr: 10.0.0.2\n        nodeid: 2\n    \
                 }\n}\n"
            ),
            "{document}"
        );
    }

    #[test]
    fn a_new_section_is_made_where_there_is_none() {
        let mut document = Document::default();
        document.section_mut("totem").set("version", "2");
        document.section_mut("quorum").set("provider", "corosync_votequorum");
        assert_eq!(
            document.to_string(),
            "totem {\n    version: 2\n}\n\nquorum {\n    provider: corosync_votequorum\n}\n"
        );
    }

    #[test]
    fn a_syntax_error_is_refused_with_its_line_number() {
        assert_eq!(
            refusal("totem {\n    version 2\n}\n"),
            "corosync.conf:2: 'version 2' is neither 'key: value' nor the beginning or end of a \
             section; did you mean 'version: 2'?"
        );
        assert_eq!(
            refusal("totem {\n}\n}\n"),
            "corosync.conf:3: a closing brace without an open section"
        );
        assert_eq!(
            refusal("totem {\n interface {\n linknumber: 0\n"),
            "corosync.conf:2: section 'interface' is not closed; add a '}'"
        );
        assert_eq!(
            refusal("totem {\n version: 2 }\nnodelist {\n}\n"),
            "corosync.conf:2: the '}' after the value of 'version' does not end the section; write \
             it on a line of its own"
        );
        assert!(refusal("{\n}\n").contains("does not start a valid section"));
        assert!(refusal("totem {\n : 3\n}").contains("has no key"));
    }
}
