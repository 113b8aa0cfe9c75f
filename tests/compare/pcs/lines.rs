//! Parses the command templates in `commands/*.txt`.
//!
//! Each line holds the name of an input file and the arguments of a command. `{a|b|}` lists
//! alternatives, and a line expands to every combination of them.

/// A command line to run with both our program and the original, and its input file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Line {
    /// The name of the input file in `STARTS`, such as `rich` or `two`.
    pub(crate) start: String,
    /// The arguments, without the options that name the input file.
    pub(crate) words: Vec<String>,
}

/// Splits a template into segments, each a list of alternatives. Fixed text is a list of one.
fn parts(line: &str) -> Vec<Vec<&str>> {
    let mut parts = Vec::new();
    let mut rest = line;
    while let Some((fixed, more)) = rest.split_once('{') {
        let (choices, more) = more.split_once('}').unwrap_or((more, ""));
        parts.push(vec![fixed]);
        parts.push(choices.split('|').collect());
        rest = more;
    }
    parts.push(vec![rest]);
    parts
}

/// Returns the number of commands to which a template expands.
pub(crate) fn count(line: &str) -> usize {
    parts(line).iter().map(Vec::len).product()
}

/// Expands the template `line` to the command with index `number`, which must be below
/// `count(line)`.
pub(crate) fn nth(line: &str, mut number: usize) -> Option<Line> {
    let mut text = String::new();
    for choices in parts(line) {
        text.push_str(choices[number % choices.len()]);
        number /= choices.len();
    }
    let mut words = words(&text)?.into_iter();
    Some(Line { start: words.next()?, words: words.collect() })
}

/// Splits text into words, honoring shell quotes and backslashes. Returns `None` if a quote is not
/// closed.
fn words(text: &str) -> Option<Vec<String>> {
    let mut all = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut characters = text.chars();
    while let Some(c) = characters.next() {
        match (quote, c) {
            (Some(open), _) if c == open => quote = None,
            (None, '"' | '\'') => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (None | Some('"'), '\\') => word.get_or_insert_default().extend(characters.next()),
            (None, ' ') => all.extend(word.take()),
            _ => word.get_or_insert_default().push(c),
        }
    }
    all.extend(word);
    quote.is_none().then_some(all)
}

/// Joins words with shell quoting.
pub(crate) fn shell_join(words: &[String]) -> String {
    let plain = |word: &&String| {
        !word.is_empty() && word.chars().all(|c| c.is_alphanumeric() || "-_=.:/,%+@".contains(c))
    };
    let quoted = words.iter().map(|word| match Some(word).filter(plain) {
        Some(word) => word.clone(),
        None => format!("'{}'", word.replace('\'', r"'\''")),
    });
    quoted.collect::<Vec<String>>().join(" ")
}
