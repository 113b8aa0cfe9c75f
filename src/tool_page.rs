//! Converts the `--help` text of a tool into the sections of its manual page.
//!
//! The conversion depends only on the layout of the text. Lines with an unknown layout are printed
//! as they are.

use std::collections::BTreeMap;

use pcs_cli::roff::escape_roff;

/// The width of `-x, `. An option without a short name is indented by this much more than others.
const SHORT_NAME_WIDTH: usize = 4;

/// Turns off justification, and hyphenation, which would split options and paths.
const RAGGED_RIGHT: &str = ".nh\n.ad l\n";

/// Returns the sections from NAME to EXAMPLES in roff. `purpose` is the summary for NAME.
pub(crate) fn sections(name: &str, purpose: &str, help: &str) -> String {
    let mut page = Page::default();
    page.add_all(&parse(name, help));
    if !page.sections.contains_key(&Section::Description) {
        page.append(Section::Description, &paragraph(&sentence(purpose)));
    }
    let (name, purpose) = (escape_roff(name), escape_roff(purpose));
    let mut text = format!("{RAGGED_RIGHT}.SH NAME\n{name} \\- {purpose}\n");
    for (section, body) in &page.sections {
        text += &format!(".SH {}\n{body}", section.title());
        if *section == Section::Synopsis {
            // The macro `.YS` turns hyphenation on again.
            text += RAGGED_RIGHT;
        }
    }
    text
}

/// Returns `true` if `help` names the program `tool`. A part of a path or an option does not count.
pub(crate) fn mentions(help: &str, tool: &str) -> bool {
    help.split_whitespace().any(|word| word.trim_matches(|c| "`'(),.;:".contains(c)) == tool)
}

/// A part of a help text.
#[derive(Debug)]
enum Block<'a> {
    /// One form of the command line.
    Usage { program: &'a str, arguments: &'a str },
    /// The title of a group, without its colon.
    Heading(&'a str),
    /// Running text, joined into one line.
    Paragraph(String),
    /// A table of options or commands.
    Entries(Vec<Entry<'a>>),
    /// A line of the form `Caption:   command`.
    Example { caption: &'a str, command: &'a str },
    /// Lines that keep their layout.
    Verbatim(Vec<&'a str>),
}

/// An option or a command with its description.
#[derive(Debug)]
struct Entry<'a> {
    term: &'a str,
    description: Vec<&'a str>,
}

/// Splits the help text of the tool `name` into blocks.
fn parse<'a>(name: &str, help: &'a str) -> Vec<Block<'a>> {
    let lines: Vec<&str> = help.lines().map(str::trim_end).collect();
    let mut rest = lines.as_slice();
    let mut blocks = Vec::new();
    while let [line, following @ ..] = rest {
        let mut length = 1;
        if line.is_empty() {
            // A blank line only ends a block.
        } else if let Some(summary) = line.strip_prefix(name).and_then(|s| s.strip_prefix(" - ")) {
            blocks.push(Block::Paragraph(sentence(summary)));
        } else if let Some(first) = usage_form(name, line) {
            let is_form = |line: &&&str| indent(line) > 0 && first_word(line) == name;
            let more: Vec<&str> = following.iter().take_while(is_form).copied().collect();
            length += more.len();
            let forms = [first].into_iter().chain(more).filter(|form| !form.is_empty());
            blocks.extend(forms.map(|form| usage(name, form.trim())));
        } else if is_heading(rest) {
            blocks.push(Block::Heading(line.trim().trim_end_matches(':')));
        } else if indent(line) > 0 {
            length = rest.iter().take_while(|line| indent(line) > 0).count();
            let heading = blocks.iter().rev().find_map(|block| match block {
                Block::Heading(title) => Some(*title),
                _ => None,
            });
            let lines = &rest[..length];
            let are_examples = heading.is_some_and(is_title_of_examples);
            blocks.push(if are_examples {
                Block::Verbatim(lines.to_vec())
            } else {
                indented(lines)
            });
        } else if let Some((caption, command)) = captioned_example(name, line) {
            blocks.push(Block::Example { caption, command });
        } else {
            length = paragraph_length(name, rest);
            blocks.push(unindented(&rest[..length]));
        }
        rest = &rest[length..];
    }
    blocks
}

/// If `line` starts the usage, returns the line without the label `Usage:`.
fn usage_form<'a>(name: &str, line: &'a str) -> Option<&'a str> {
    let is_bare_form = line.strip_prefix(name).is_some_and(|rest| rest.starts_with(" ["));
    strip_label(line, "usage:").or(is_bare_form.then_some(line))
}

/// Splits a form of the command line after the name of the tool, or else after the first word.
fn usage<'a>(name: &str, form: &'a str) -> Block<'a> {
    let end = form.find(name).map_or(first_word(form).len(), |start| start + name.len());
    Block::Usage { program: &form[..end], arguments: form[end..].trim() }
}

/// Returns `true` if the first line ends with a colon and introduces indented lines.
fn is_heading(lines: &[&str]) -> bool {
    let [line, following @ ..] = lines else { return false };
    line.ends_with(':')
        && !line.trim_start().starts_with('-')
        && split_at_gap(line).is_none()
        && following.iter().find(|line| !line.is_empty()).is_some_and(|line| indent(line) > 0)
}

fn is_title_of_examples(title: &str) -> bool {
    strip_label(title, "example").is_some()
}

/// Splits a line such as `Show all keys:   tool --all` into its caption and its command.
fn captioned_example<'a>(name: &str, line: &'a str) -> Option<(&'a str, &'a str)> {
    split_at_gap(line)
        .filter(|(caption, command)| caption.ends_with(':') && first_word(command) == name)
}

/// Counts the lines of the paragraph at the start of `lines`.
fn paragraph_length(name: &str, lines: &[&str]) -> usize {
    let starts_block = |index: &usize| {
        let line = lines[*index];
        line.is_empty()
            || indent(line) > 0
            || usage_form(name, line).is_some()
            || captioned_example(name, line).is_some()
            // In the middle of a sentence, a line with a colon is not a heading.
            || (lines[index - 1].ends_with('.') && is_heading(&lines[*index..]))
    };
    (1..lines.len()).find(starts_block).unwrap_or(lines.len())
}

/// Reads lines at the left margin as running text, unless they have columns.
fn unindented<'a>(lines: &[&'a str]) -> Block<'a> {
    if lines.iter().any(|line| split_at_gap(line).is_some()) {
        Block::Verbatim(lines.to_vec())
    } else {
        Block::Paragraph(lines.join(" "))
    }
}

/// Reads indented lines as a table, or as a list that wraps after commas.
fn indented<'a>(lines: &[&'a str]) -> Block<'a> {
    let entries = entries(lines);
    let is_wrapped_list = lines.len() > 1 && lines.iter().rev().skip(1).all(|l| l.ends_with(','));
    if entries.iter().any(|entry| !entry.description.is_empty()) {
        Block::Entries(entries)
    } else if is_wrapped_list {
        Block::Paragraph(lines.iter().map(|line| line.trim()).collect::<Vec<_>>().join(" "))
    } else {
        Block::Verbatim(lines.to_vec())
    }
}

/// Splits the lines of a table into terms and descriptions.
fn entries<'a>(lines: &[&'a str]) -> Vec<Entry<'a>> {
    // A term that is too long pushes its description to the right, so the leftmost one counts.
    let column = lines
        .iter()
        .filter_map(|line| {
            split_at_gap(line).map(|(_, description)| line.len() - description.len())
        })
        .min();
    let mut entries: Vec<Entry<'a>> = Vec::new();
    let mut term_indent = 0;
    for line in lines {
        let text = line.trim_start();
        let slack = if text.starts_with('-') { SHORT_NAME_WIDTH } else { 0 };
        match entries.last_mut() {
            Some(entry) if indent(line) > term_indent + slack => entry.description.push(text),
            _ => {
                term_indent = indent(line);
                let parts = split_at_gap(line).or_else(|| split_at_column(line, column?));
                entries.push(Entry {
                    term: parts.map_or(text, |(term, _)| term),
                    description: parts.map(|(_, description)| description).into_iter().collect(),
                });
            }
        }
    }
    entries
}

/// Splits a line at the first tab or double space after its indentation.
fn split_at_gap(line: &str) -> Option<(&str, &str)> {
    let text = line.trim_start();
    let gap = [text.find('\t'), text.find("  ")].into_iter().flatten().min()?;
    Some((text[..gap].trim_end(), text[gap..].trim_start()))
}

/// Splits a line whose term ends only one space before the column of the descriptions.
///
/// Returns `None` if the term goes on beyond the column.
fn split_at_column(line: &str, column: usize) -> Option<(&str, &str)> {
    let (term, description) = line.split_at_checked(column)?;
    let term = term.strip_suffix(' ')?.trim_start();
    let is_complete = !term.is_empty()
        && !term.ends_with(',')
        && term.matches('[').count() == term.matches(']').count()
        && description.starts_with(char::is_alphanumeric);
    is_complete.then_some((term, description))
}

/// If `text` starts with `label` in any case, returns the rest.
fn strip_label<'a>(text: &'a str, label: &str) -> Option<&'a str> {
    let (start, rest) = text.split_at_checked(label.len())?;
    start.eq_ignore_ascii_case(label).then_some(rest.trim_start())
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

fn first_word(text: &str) -> &str {
    text.split_whitespace().next().unwrap_or_default()
}

/// A section of a manual page. The variants are in the order of the page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Section {
    Synopsis,
    #[default]
    Description,
    Commands,
    Options,
    ExitStatus,
    Notes,
    Examples,
}

impl Section {
    fn title(self) -> &'static str {
        match self {
            Self::Synopsis => "SYNOPSIS",
            Self::Description => "DESCRIPTION",
            Self::Commands => "COMMANDS",
            Self::Options => "OPTIONS",
            Self::ExitStatus => "EXIT STATUS",
            Self::Notes => "NOTES",
            Self::Examples => "EXAMPLES",
        }
    }

    /// Returns the section for a table.
    fn of_entries(entries: &[Entry<'_>]) -> Self {
        let has_options = entries.iter().any(|entry| entry.term.starts_with('-'));
        if has_options { Self::Options } else { Self::Commands }
    }
}

/// A manual page under construction.
#[derive(Debug, Default)]
struct Page {
    /// The roff text of each section.
    sections: BTreeMap<Section, String>,
    /// The section of the latest group of the help.
    current: Section,
}

impl Page {
    fn append(&mut self, section: Section, roff: &str) {
        let body = self.sections.entry(section).or_default();
        // A title already starts a paragraph.
        let follows_title = body.lines().last().is_none_or(|line| line.starts_with(".SS "));
        *body += roff.strip_prefix(".PP\n").filter(|_| follows_title).unwrap_or(roff);
    }

    fn add_all(&mut self, blocks: &[Block<'_>]) {
        for (index, block) in blocks.iter().enumerate() {
            let (previous, following) = (blocks[..index].last(), &blocks[index + 1..]);
            match block {
                Block::Usage { program, arguments } => {
                    self.append(Section::Synopsis, &synopsis(program, arguments));
                }
                Block::Heading(title) => self.add_heading(title, following.first()),
                Block::Paragraph(text) => self.add_paragraph(text, previous, following),
                Block::Entries(entries) => self.add_entries(entries, previous),
                Block::Example { caption, command } => {
                    let roff = format!("{}.RS\n{}.RE\n", paragraph(caption), unfilled(&[command]));
                    self.current = Section::Examples;
                    self.append(self.current, &roff);
                }
                Block::Verbatim(lines) => {
                    self.append(self.current, &format!(".PP\n{}", unfilled(lines)))
                }
            }
        }
    }

    /// Starts a group. `content` is the block after the heading.
    fn add_heading(&mut self, title: &str, content: Option<&Block<'_>>) {
        if is_title_of_examples(title) {
            self.current = Section::Examples;
        } else if let Some(Block::Entries(entries)) = content {
            self.current = Section::of_entries(entries);
        }
        let repeats_section_title = title.eq_ignore_ascii_case(self.current.title())
            && !self.sections.contains_key(&self.current);
        if !repeats_section_title {
            self.append(self.current, &subsection(title));
        }
    }

    fn add_paragraph(&mut self, text: &str, previous: Option<&Block<'_>>, following: &[Block<'_>]) {
        let is_among_groups = matches!(previous, Some(Block::Heading(_)))
            || matches!(following.first(), Some(Block::Verbatim(_)))
            || following.iter().any(|block| match block {
                Block::Heading(title) => !is_title_of_examples(title),
                block => matches!(block, Block::Entries(_)),
            });
        if let Some(statuses) = strip_label(text, "exit status:") {
            self.append(Section::ExitStatus, &paragraph(statuses));
        } else if text.starts_with("The exit status ") {
            self.append(Section::ExitStatus, &paragraph(text));
        } else if self.current == Section::Description {
            self.append(Section::Description, &paragraph(&with_full_stop(text)));
        } else if is_among_groups {
            self.append(self.current, &paragraph(text));
        } else {
            // Text after the last group is about the whole tool, not about that group.
            self.append(Section::Notes, &paragraph(text));
        }
    }

    fn add_entries(&mut self, entries: &[Entry<'_>], previous: Option<&Block<'_>>) {
        self.current = Section::of_entries(entries);
        let continues_group = match previous {
            Some(Block::Heading(_)) => true,
            // The long help of clap has a blank line after each option.
            Some(Block::Entries(previous)) => previous.len() == 1,
            _ => false,
        };
        // Without a title of their own, the entries would seem to be part of the previous group.
        if !continues_group && self.sections.contains_key(&self.current) {
            let title = format!("Other {}", self.current.title().to_lowercase());
            self.append(self.current, &subsection(&title));
        }
        for entry in entries {
            self.append(self.current, &tagged_paragraph(entry));
        }
    }
}

fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    characters.next().into_iter().flat_map(char::to_uppercase).chain(characters).collect()
}

fn with_full_stop(text: &str) -> String {
    if text.ends_with(char::is_alphanumeric) { format!("{text}.") } else { text.to_owned() }
}

/// Turns a summary into a sentence.
fn sentence(summary: &str) -> String {
    with_full_stop(&capitalized(summary))
}

/// Escapes text as one argument of a roff macro.
fn macro_argument(text: &str) -> String {
    format!("\"{}\"", escape_roff(text).replace('"', "\\(dq"))
}

fn subsection(title: &str) -> String {
    format!(".SS {}\n", macro_argument(&capitalized(title)))
}

fn paragraph(text: &str) -> String {
    format!(".PP\n{}\n", to_roff(&prose_spans(text, &[])))
}

/// Formats lines as they are, without their common indentation.
fn unfilled(lines: &[&str]) -> String {
    let common = lines.iter().map(|line| indent(line)).min().unwrap_or(0);
    let lines = lines.iter().map(|line| escape_roff(line.get(common..).unwrap_or(line)) + "\n");
    format!(".nf\n{}.fi\n", lines.collect::<String>())
}

fn synopsis(program: &str, arguments: &str) -> String {
    let mut roff = format!(".SY {}\n", macro_argument(program));
    let mut depth = 0_usize;
    for character in to_roff(&syntax_spans(arguments, Font::Italic)).chars() {
        match character {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            // A line must not break inside brackets.
            ' ' if depth > 0 => roff.push('\\'),
            _ => {}
        }
        roff.push(character);
    }
    roff + if arguments.is_empty() { ".YS\n" } else { "\n.YS\n" }
}

fn tagged_paragraph(entry: &Entry<'_>) -> String {
    let term = syntax_spans(entry.term, Font::Bold);
    let mut roff = format!(".TP\n{}\n", to_roff(&term));
    if !entry.description.is_empty() {
        // A value in lower case, such as `<file>`, is also an ordinary word of the description.
        let values = term.iter().filter(|(font, text)| *font == Font::Italic && is_capitals(text));
        let values: Vec<&str> = values.map(|(_, text)| *text).collect();
        roff += &to_roff(&prose_spans(&entry.description.join(" "), &values));
        roff.push('\n');
    }
    roff
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Font {
    Roman,
    /// Text that the user types as it is.
    Bold,
    /// A placeholder for a value.
    Italic,
}

/// A piece of text in one font.
type Span<'a> = (Font, &'a str);

/// Assigns fonts to the syntax of a command line.
///
/// A word in lower case gets the font `lower_case`, because it is a keyword in a table (`dump`) but
/// a placeholder in a usage line (`[options]`). Alternatives (`tcp|sctp`) are always keywords.
fn syntax_spans(text: &str, lower_case: Font) -> Vec<Span<'_>> {
    let mut spans: Vec<Span<'_>> = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        if let Some((value, after)) = enclosed(rest, '<', '>') {
            if value.contains('|') {
                spans.extend(syntax_spans(value, lower_case));
            } else {
                spans.push((Font::Italic, value));
            }
            rest = after;
            continue;
        }
        let (token, after) = split_token(rest);
        let is_alternative = after.starts_with('|') || spans.last() == Some(&(Font::Roman, "|"));
        let font = match token {
            _ if !token.starts_with(is_word_character) => Font::Roman,
            _ if token.starts_with('-') => Font::Bold,
            _ if is_capitals(token) => Font::Italic,
            _ if is_alternative => Font::Bold,
            _ => lower_case,
        };
        spans.push((font, token));
        rest = after;
    }
    spans
}

/// Assigns fonts to running text: options and text in backquotes are bold, and `values` are italic.
fn prose_spans<'a>(text: &'a str, values: &[&str]) -> Vec<Span<'a>> {
    let mut spans = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        if let Some((code, after)) = enclosed(rest, '`', '`') {
            spans.push((Font::Bold, code));
            rest = after;
            continue;
        }
        let (token, after) = split_token(rest);
        let font = match token {
            _ if token.starts_with('-') && token != "-" => Font::Bold,
            _ if values.contains(&token) => Font::Italic,
            _ => Font::Roman,
        };
        spans.push((font, token));
        rest = after;
    }
    spans
}

/// If `text` starts with `open`, returns the text up to `close` and the text after `close`.
fn enclosed(text: &str, open: char, close: char) -> Option<(&str, &str)> {
    text.strip_prefix(open)?.split_once(close).filter(|(inner, _)| !inner.is_empty())
}

/// Splits off the first word or option, or else the first character.
fn split_token(text: &str) -> (&str, &str) {
    let end = if text.starts_with("-?") || text.starts_with("-$") {
        2
    } else if text.starts_with(is_word_character) {
        text.find(|character| !is_word_character(character)).unwrap_or(text.len())
    } else {
        text.ceil_char_boundary(1)
    };
    text.split_at(end)
}

fn is_word_character(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '-' | '_')
}

fn is_capitals(word: &str) -> bool {
    word.contains(char::is_uppercase) && !word.contains(char::is_lowercase)
}

/// Joins spans into one line of roff.
fn to_roff(spans: &[Span<'_>]) -> String {
    let runs = spans.chunk_by(|left, right| left.0 == right.0).map(|run| {
        let text = escape_roff(&run.iter().map(|(_, text)| *text).collect::<String>());
        match run[0].0 {
            Font::Roman => text,
            Font::Bold => format!("\\fB{text}\\fR"),
            Font::Italic => format!("\\fI{text}\\fR"),
        }
    });
    runs.collect()
}

#[cfg(test)]
mod tests;
