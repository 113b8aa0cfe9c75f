//! Parses keepalived.conf into nested blocks, tolerating missing braces.

use std::collections::BTreeMap;

use super::keys;
use crate::file::{File, base_name, matches_pattern, resolve_relative};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::text::{Line, shell_words, without_comment};

/// The source of a definition: one node's main configuration file and the files that it includes.
#[derive(Clone, Debug, Default)]
pub(super) struct Origin {
    /// The index of the main file among the files of all nodes.
    pub(super) file: usize,
    pub(super) node: Option<String>,
    /// The default `USER` or `USER GROUP` for scripts. Empty for root.
    pub(super) script_user: String,
}

/// A key with its values and the entries of its block, if it has one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) place: SourceLocation,
    pub(super) key: String,
    pub(super) values: Vec<String>,
    pub(super) children: Vec<Entry>,
    /// `true` if the entry is on the same line as its block's header, where several keys may follow
    /// each other.
    pub(super) is_inline: bool,
}

impl Entry {
    /// Returns the first value, or an empty string if there is none.
    pub(super) fn value(&self) -> &str {
        self.values.first().map_or("", String::as_str)
    }

    /// Returns all values, joined with spaces.
    pub(super) fn text(&self) -> String {
        self.values.join(" ")
    }
}

/// A word, a brace, or the end of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Token {
    Word(String),
    Open,
    Close,
    End,
}

/// The maximum depth of includes and variable expansion. Anything deeper is assumed to be a cycle.
const DEPTH_MAX: usize = 8;

/// The limit on expansion by variables and repeated includes: the expanded text may be four times
/// the input size plus this many bytes.
const EXPANSION_BYTES_MAX: usize = 1 << 20;

/// The maximum nesting of blocks, which bounds the parser's recursion. Real files nest up to five
/// deep.
const NESTING_MAX: usize = 32;

/// The value of `${_PWD}`. It is fixed because the imported file is often a copy in another
/// directory.
const DIRECTORY: &str = "/etc/keepalived";

/// Parses a file, including the files that it includes.
pub(super) fn read(file: &File, all: &[File], plan: &mut Plan) -> Vec<Entry> {
    let bytes: usize =
        all.iter().flat_map(|file| &file.lines).map(|line| line.text.len() + 1).sum();
    let bytes_left = 4 * bytes + EXPANSION_BYTES_MAX;
    let mut names = BTreeMap::from([("_PWD".to_owned(), DIRECTORY.to_owned())]);
    names.extend(file.node.clone().map(|node| ("_INSTANCE".to_owned(), node)));
    let mut tokenizer = Tokenizer { all, names, tokens: Vec::new(), bytes_left, plan };
    if let Err(place) = tokenizer.tokenize(file, 0) {
        let text = format!(
            "{} is not read, because variables or includes make it too long; check whether one of \
             them refers to itself",
            file.name
        );
        plan.not_understood(&place, text);
        return Vec::new();
    }
    let mut reader = Reader { tokens: tokenizer.tokens, at: 0, open: Vec::new(), plan };
    let mut entries = Vec::new();
    while reader.at < reader.tokens.len() {
        entries.extend(reader.entries());
        if let Some((Token::Close, place)) = reader.tokens.get(reader.at).cloned() {
            reader.plan.corrected(&place, "this '}' has no matching opening brace, and is ignored");
            reader.at += 1;
        }
    }
    entries
}

/// Returns the file names in the `include` lines. They may contain `*`.
pub(crate) fn includes(lines: &[Line]) -> impl Iterator<Item = &str> {
    lines.iter().filter_map(|line| {
        let mut words = line.text.split_whitespace();
        words.next().filter(|word| word.starts_with("include"))?;
        words.next().map(|name| name.trim_matches(['"', '\'']))
    })
}

/// Returns the files that `file` includes.
pub(super) fn included<'a>(file: &File, all: &'a [File]) -> Vec<&'a File> {
    includes(&file.lines).flat_map(|written| resolve_include(file, written, all)).collect()
}

/// Returns the files that an `include` refers to.
///
/// If there are files at the exact path, only those are returned. Otherwise, files are matched by
/// base name. That match skips the files of other nodes. If the `include` has a wildcard, it also
/// skips files that contain includes themselves.
fn resolve_include<'a>(file: &File, written: &str, all: &'a [File]) -> Vec<&'a File> {
    let path = resolve_relative(&file.name, written);
    let folder = |path: &str| path.rsplit_once('/').map(|(folder, _)| folder.to_owned());
    let others = || all.iter().filter(move |other| other.name != file.name);
    let same_name =
        || others().filter(move |other| matches_pattern(base_name(written), other.base_name()));
    let there: Vec<&File> = same_name().filter(|o| folder(&o.name) == folder(&path)).collect();
    if !there.is_empty() {
        return there;
    }
    let is_of_node = |other: &&File| other.node.is_none() || other.node == file.node;
    let is_part = |other: &&File| !written.contains('*') || includes(&other.lines).next().is_none();
    same_name().filter(is_of_node).filter(is_part).collect()
}

/// Turns lines into tokens, expanding includes and variables.
struct Tokenizer<'a> {
    all: &'a [File],
    names: BTreeMap<String, String>,
    tokens: Vec<(Token, SourceLocation)>,
    /// The number of bytes that may still be read. Variables and includes could otherwise expand
    /// the text without limit.
    bytes_left: usize,
    plan: &'a mut Plan,
}

impl Tokenizer<'_> {
    /// Appends the tokens of a file. If the text becomes too long, returns the location as an
    /// error.
    fn tokenize(&mut self, file: &File, depth: usize) -> Result<(), SourceLocation> {
        for line in &file.lines {
            let place = file.place(line.number);
            self.spend(line.text.len() + 1).ok_or_else(|| place.clone())?;
            let text = without_comment(&line.text, &['#', '!']).trim();
            let text = conditional(text, file, &place, self.plan);
            if text.contains("${_PWD}") {
                self.plan.differs(&place, format!("${{_PWD}} is read as {DIRECTORY}"));
            }
            if text.starts_with('$') && text.ends_with('\\') {
                let text = "a variable with several lines is not supported; copy its lines to \
                    where it is used";
                self.plan.not_understood(&place, text);
                continue;
            }
            let definition = text.strip_prefix('$').and_then(|text| text.split_once('='));
            if let Some((name, value)) = definition {
                self.names.insert(name.trim().to_owned(), value.trim().to_owned());
                continue;
            }
            if text.starts_with('~') {
                let text = "repetitions (~SEQ, ~LST) are not supported; write each line in full";
                self.plan.not_understood(&place, text);
                continue;
            }
            if text.starts_with("include") && depth < DEPTH_MAX {
                let written = text.split_whitespace().nth(1).unwrap_or_default();
                let written = written.trim_matches(['"', '\'']);
                let files = resolve_include(file, written, self.all);
                if files.is_empty() {
                    let text = format!("the file includes {written}; also import that file");
                    self.plan.not_understood(&place, text);
                }
                for other in files {
                    self.tokenize(other, depth + 1)?;
                }
                continue;
            }
            let filled = expand_variables(text, &self.names, &mut self.bytes_left);
            for token in words(&filled.ok_or_else(|| place.clone())?) {
                self.tokens.push((token, place.clone()));
            }
            self.tokens.push((Token::End, place));
        }
        Ok(())
    }

    fn spend(&mut self, bytes: usize) -> Option<()> {
        self.bytes_left = self.bytes_left.checked_sub(bytes)?;
        Some(())
    }
}

/// Evaluates a line's `@NODE` or `@^NODE` prefix. Returns the rest of the line if it applies to
/// this file's node, and an empty string otherwise.
fn conditional<'a>(text: &'a str, file: &File, place: &SourceLocation, plan: &mut Plan) -> &'a str {
    let Some(marked) = text.strip_prefix('@') else { return text };
    let (id, rest) = marked.split_once(char::is_whitespace).unwrap_or((marked, ""));
    let (is_not, id) = id.strip_prefix('^').map_or((false, id), |id| (true, id));
    match &file.node {
        Some(node) if (node == id) != is_not => rest.trim(),
        Some(_) => "",
        None => {
            let text = format!(
                "this line applies only if the configuration ID is '{id}'; give the node's name: \
                 'pcs import NODE={}'",
                file.name
            );
            plan.not_understood(place, text);
            ""
        }
    }
}

/// Expands `$NAME` and `${NAME}`. Returns `None` if the values exceed `bytes_left`.
fn expand_variables(
    text: &str,
    names: &BTreeMap<String, String>,
    bytes_left: &mut usize,
) -> Option<String> {
    let mut text = text.to_owned();
    // A value may contain further variables.
    for _ in 0..DEPTH_MAX {
        let mut pieces = text.split('$');
        let mut filled = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let (name, rest) = match piece.strip_prefix('{').and_then(|rest| rest.split_once('}')) {
                Some(braced) => braced,
                None => piece.split_at(piece.find(char::is_whitespace).unwrap_or(piece.len())),
            };
            match names.get(name) {
                Some(value) => {
                    *bytes_left = bytes_left.checked_sub(value.len())?;
                    filled.extend([value, rest]);
                }
                None => filled.extend(["$", piece]),
            }
        }
        if filled == text {
            break;
        }
        text = filled;
    }
    Some(text)
}

/// Splits a line into words and braces.
fn words(text: &str) -> Vec<Token> {
    let mut spaced = String::with_capacity(text.len() + 4);
    let mut quote: Option<char> = None;
    let mut is_name = false;
    for c in text.chars() {
        // The braces of an undefined `${NAME}` are part of the word.
        if is_name || (c == '{' && spaced.ends_with('$')) {
            is_name = c != '}';
            spaced.push(c);
            continue;
        }
        match quote {
            Some(end) if c == end => quote = None,
            None if matches!(c, '"' | '\'') => quote = Some(c),
            None if matches!(c, '{' | '}') => {
                // Unquoted braces are replaced with control characters, so that a quoted brace
                // remains an ordinary word.
                spaced.push_str(if c == '{' { " \u{1} " } else { " \u{2} " });
                continue;
            }
            _ => {}
        }
        spaced.push(c);
    }
    shell_words(&spaced)
        .into_iter()
        .map(|word| match word.as_str() {
            "\u{1}" => Token::Open,
            "\u{2}" => Token::Close,
            _ => Token::Word(word),
        })
        .collect()
}

struct Reader<'a> {
    tokens: Vec<(Token, SourceLocation)>,
    at: usize,
    /// The keys of the open blocks, innermost last.
    open: Vec<String>,
    plan: &'a mut Plan,
}

impl Reader<'_> {
    fn peek(&self) -> Option<&Token> {
        self.tokens.get(self.at).map(|(token, _)| token)
    }

    fn skip_ends(&mut self) {
        while self.peek() == Some(&Token::End) {
            self.at += 1;
        }
    }

    /// Reads entries up to a closing brace or the end.
    fn entries(&mut self) -> Vec<Entry> {
        let mut entries = Vec::new();
        loop {
            self.skip_ends();
            let Some((token, place)) = self.tokens.get(self.at).cloned() else { return entries };
            let key = match token {
                Token::Close => return entries,
                Token::Open => {
                    // Skip and report a `{` block that has no keyword in front of it, probably
                    // because the file was copied incompletely.
                    self.at += 1;
                    let head = Entry { place: place.clone(), ..Entry::default() };
                    self.block(&head);
                    let text = "a block without a name before its '{' is ignored";
                    self.plan.not_understood(&place, text);
                    continue;
                }
                Token::Word(word) => word,
                Token::End => continue,
            };
            if keys::implies_missing_brace(&self.open, &key) {
                return entries;
            }
            self.at += 1;
            let mut entry = Entry { place, key, ..Entry::default() };
            while let Some(Token::Word(word)) = self.peek() {
                let word = word.clone();
                entry.values.push(word);
                self.at += 1;
            }
            let after_line = self.at;
            self.skip_ends();
            if self.peek() == Some(&Token::Open) {
                self.at += 1;
                entry.children = self.block(&entry);
            } else if keys::is_block(&entry.key, &entry.values) && self.next_is_key_of(&entry.key) {
                let text = format!("the '{{' after '{}' is missing, and is assumed", entry.key);
                self.plan.corrected(&entry.place, text);
                entry.children = self.block(&entry);
            } else {
                self.at = after_line;
            }
            entries.push(entry);
        }
    }

    /// Returns `true` if the next word is a valid key of `block`.
    fn next_is_key_of(&self, block: &str) -> bool {
        matches!(self.peek(), Some(Token::Word(word)) if keys::of(block).contains(&word.as_str()))
    }

    /// Parses the entries after an opening brace, and consumes the closing brace.
    fn block(&mut self, head: &Entry) -> Vec<Entry> {
        if self.open.len() == NESTING_MAX {
            let text = format!(
                "more than {NESTING_MAX} blocks are open, so the rest is not read; add the missing \
                 '}}'"
            );
            self.plan.not_understood(&head.place, text);
            self.at = self.tokens.len();
            return Vec::new();
        }
        self.open.push(head.key.clone());
        let children = self.entries();
        self.open.pop();
        match self.tokens.get(self.at).cloned() {
            Some((Token::Close, _)) => self.at += 1,
            Some((_, place)) => {
                let text = format!("'}}' of '{}' is missing before line {}", head.key, place.line);
                self.plan.corrected(&head.place, text);
            }
            None => {
                let text = format!("'}}' of '{}' is missing at the end of the file", head.key);
                self.plan.corrected(&head.place, text);
            }
        }
        let marked = |entry: Entry| Entry { is_inline: entry.place == head.place, ..entry };
        children.into_iter().flat_map(|entry| keys::split_line(&head.key, marked(entry))).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::{Facts, Source, import};

    fn remarks(files: &[(&str, String)]) -> String {
        let source = |(name, text): &(&str, String)| Source {
            name: (*name).to_owned(),
            node: None,
            bytes: text.clone().into_bytes(),
        };
        import(&files.iter().map(source).collect::<Vec<_>>(), &Facts::default()).remarks_text()
    }

    #[test]
    fn endless_nesting_is_reported() {
        let text = format!("global_defs {}", "{".repeat(40));
        assert!(
            remarks(&[("keepalived.conf", text)]).contains("blocks are nested more than 32 levels")
        );
    }

    #[test]
    fn variables_of_several_lines_and_unknown_ones_are_reported() {
        let text =
            "$A= \\\npriority 1\nvrrp_instance a {\nnotify ${B}/x\nnotify_stop ${_PWD}/y\n}\n";
        let output = remarks(&[("keepalived.conf", text.to_owned())]);
        assert!(output.contains(":1: a variable with several lines"), "{output}");
        assert!(output.contains(":4: the name of this script contains an undefined"), "{output}");
        assert!(!output.contains(":5: the name"), "{output}");
    }

    #[test]
    fn a_variable_that_multiplies_itself_is_reported() {
        for name in ["${A}", "$A "] {
            let text = format!("$A={}\nglobal_defs {{\nrouter_id $A\n}}\n", name.repeat(100));
            assert!(remarks(&[("keepalived.conf", text)]).contains("too long"), "{name}");
        }
    }

    #[test]
    fn files_that_include_each_other_many_times_are_reported() {
        let including =
            |name| format!("global_defs {{\n}}\n{}", format!("include {name}\n").repeat(30));
        let files =
            [("keepalived.conf", including("a")), ("a", including("b")), ("b", including("a"))];
        assert!(remarks(&files).contains("too long"));
    }
}
