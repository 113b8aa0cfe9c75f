//! Parses command arguments: `name=value` pairs and sections that start with a keyword.

use std::collections::BTreeMap;

use crate::context::{Cli, fail, print_error};

/// An ordered list of names and values.
pub(crate) type Pairs = Vec<(String, String)>;

/// Parses `name=value` words. A name may be repeated only with the same value.
pub(crate) fn pairs(words: &[String]) -> Cli<Pairs> {
    let mut all: Pairs = Vec::new();
    for word in words {
        let Some((name, value)) = word.split_once('=') else {
            return fail(format!("missing value of '{word}' option"));
        };
        if name.is_empty() {
            return fail(format!("missing key in '{word}' option"));
        }
        match all.iter().find(|(known, _)| known == name) {
            Some((_, known)) if known != value => {
                let (one, other) = (value.min(known.as_str()), value.max(known.as_str()));
                return fail(format!(
                    "duplicate option '{name}' with different values '{one}' and '{other}'"
                ));
            }
            Some(_) => {}
            None => all.push((name.to_owned(), value.to_owned())),
        }
    }
    Ok(all)
}

/// Parses `name=value` words, and sorts them by name.
pub(crate) fn sorted_pairs(words: &[String]) -> Cli<Pairs> {
    let mut pairs = pairs(words)?;
    pairs.sort();
    Ok(pairs)
}

/// Rejects options that are not in `known`.
pub(crate) fn reject_unknown(options: &Pairs, known: &[&str]) -> Cli {
    let names = options.iter().map(|(name, _)| name);
    let unknown: Vec<&String> = names.filter(|name| !known.contains(&name.as_str())).collect();
    if unknown.is_empty() {
        return Ok(());
    }
    let many = if unknown.len() == 1 { "" } else { "s" };
    fail(format!("Unknown option{many} {}", pcs::text::quoted(unknown)))
}

/// Removes empty arguments, which a shell script passes when it quotes an empty variable, as in
/// `"$options"`.
pub(crate) fn without_empty(words: &[String]) -> Vec<String> {
    words.iter().filter(|word| !word.is_empty()).cloned().collect()
}

/// Normalizes the case of `role` and `on-fail` values. Also replaces deprecated role and option
/// names with the current ones, and prints a warning about them.
pub(crate) fn modernise(pairs: &mut Pairs) {
    for warning in admin::syntax::modernise(pairs) {
        print_error(&format!("Deprecation Warning: {warning}"));
    }
}

/// Like [`pairs`], but also replaces deprecated role and option names.
pub(crate) fn modern_pairs(words: &[String]) -> Cli<Pairs> {
    let mut pairs = pairs(words)?;
    modernise(&mut pairs);
    Ok(pairs)
}

/// Rejects duplicate words.
pub(crate) fn reject_duplicates(words: &[String]) -> Cli {
    let twice: Vec<&String> = words
        .iter()
        .enumerate()
        .filter(|(position, word)| words[..*position].contains(word))
        .map(|(_, word)| word)
        .collect();
    if twice.is_empty() {
        return Ok(());
    }
    let many = if twice.len() == 1 { "" } else { "s" };
    fail(format!("duplicate argument{many}: {}", pcs::text::quoted(twice)))
}

/// Command arguments, split into sections at keywords.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sections {
    /// The words before the first keyword.
    pub(crate) first: Vec<String>,
    sections: BTreeMap<&'static str, Vec<Vec<String>>>,
    repeated: Option<&'static str>,
}

impl Sections {
    /// Splits words at keywords.
    pub(crate) fn split(words: &[String], keywords: &[&'static str]) -> Self {
        let mut sections = Self::default();
        let mut current: Option<&'static str> = None;
        for word in words {
            if let Some(keyword) = keywords.iter().find(|keyword| *keyword == word) {
                let all = sections.sections.entry(keyword).or_default();
                if !all.is_empty() {
                    sections.repeated.get_or_insert(keyword);
                }
                all.push(Vec::new());
                current = Some(keyword);
                continue;
            }
            let place = current
                .and_then(|keyword| sections.sections.get_mut(keyword))
                .and_then(|all| all.last_mut());
            match place {
                Some(section) => section.push(word.clone()),
                None => sections.first.push(word.clone()),
            }
        }
        sections
    }

    /// Returns `true` if the keyword is present.
    pub(crate) fn has(&self, keyword: &str) -> bool {
        self.sections.contains_key(keyword)
    }

    /// Fails if any keyword occurs more than once.
    pub(crate) fn once(&self) -> Cli {
        match self.repeated {
            Some(keyword) => fail(format!("'{keyword}' cannot be used more than once")),
            None => Ok(()),
        }
    }

    /// Returns the words of all sections with this keyword, concatenated.
    pub(crate) fn flat(&self, keyword: &str) -> Vec<String> {
        self.sections.get(keyword).into_iter().flatten().flatten().cloned().collect()
    }

    /// Returns the words of each section with this keyword.
    pub(crate) fn each(&self, keyword: &str) -> Vec<Vec<String>> {
        self.sections.get(keyword).cloned().unwrap_or_default()
    }
}

/// Parses the `op` sections. Each operation is a name followed by options, such as
/// `monitor interval=10s timeout=5s`.
pub(crate) fn operations(sections: &[Vec<String>]) -> Cli<Vec<Pairs>> {
    let message = "When using 'op' you must specify an operation name and at least one option";
    if sections.iter().any(Vec::is_empty) {
        return fail(message);
    }
    if sections.iter().filter_map(|words| words.first()).any(|word| word.contains('=')) {
        return fail("When using 'op' you must specify an operation name after 'op'");
    }
    let words = sections.iter().flatten();
    let mut groups: Vec<Vec<String>> = Vec::new();
    for word in words {
        if word.contains('=') {
            if let Some(group) = groups.last_mut() {
                group.push(word.clone());
            }
        } else {
            groups.push(vec![format!("name={word}")]);
        }
    }
    if groups.iter().any(|group| group.len() < 2) {
        return fail(message);
    }
    groups.iter().map(|group| modern_pairs(group)).collect()
}

/// Parses resource operations, each a name followed by `name=value` options. Unlike `operations`,
/// accepts an operation without options.
pub(crate) fn loose_operations(words: &[String]) -> Cli<Vec<Pairs>> {
    let mut groups: Vec<Vec<String>> = Vec::new();
    for word in words {
        match groups.last_mut() {
            Some(group) if word.contains('=') => group.push(word.clone()),
            _ => groups.push(vec![format!("name={word}")]),
        }
    }
    groups.iter().map(|group| modern_pairs(group)).collect()
}
