//! Parses command arguments: `name=value` pairs and sections that start with a keyword.

use std::collections::BTreeMap;

use cib::Element;
use pcs::nvset::Pairs;
use pcs::resource::Kind;

use super::input::{Parsed, fail};
use crate::Options;

/// Parses `name=value` words. A name may be repeated only with the same value.
pub fn pairs(words: &[String]) -> Parsed<Pairs> {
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

/// Like [`pairs`], for a field of an action.
pub(crate) fn options(words: &[String]) -> Parsed<Options> {
    pairs(words).map(Options::from)
}

/// Parses `name=value` words, and sorts them by name.
pub fn sorted_pairs(words: &[String]) -> Parsed<Pairs> {
    let mut pairs = pairs(words)?;
    pairs.sort();
    Ok(pairs)
}

/// Rejects options that are not in `known`.
pub fn reject_unknown(options: &Pairs, known: &[&str]) -> Parsed {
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
pub fn without_empty(words: &[String]) -> Vec<String> {
    words.iter().filter(|word| !word.is_empty()).cloned().collect()
}

/// Rejects duplicate words.
pub fn reject_duplicates(words: &[String]) -> Parsed {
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
pub struct Sections {
    /// The words before the first keyword.
    pub first: Vec<String>,
    sections: BTreeMap<&'static str, Vec<Vec<String>>>,
    repeated: Option<&'static str>,
}

impl Sections {
    /// Splits words at keywords.
    pub fn split(words: &[String], keywords: &[&'static str]) -> Self {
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
    pub fn has(&self, keyword: &str) -> bool {
        self.sections.contains_key(keyword)
    }

    /// Fails if any keyword occurs more than once.
    pub fn once(&self) -> Parsed {
        match self.repeated {
            Some(keyword) => fail(format!("'{keyword}' cannot be used more than once")),
            None => Ok(()),
        }
    }

    /// Returns the words of all sections with this keyword, concatenated.
    pub fn flat(&self, keyword: &str) -> Vec<String> {
        self.sections.get(keyword).into_iter().flatten().flatten().cloned().collect()
    }

    /// Parses the words of all sections with this keyword as options.
    pub(crate) fn options(&self, keyword: &str) -> Parsed<Options> {
        options(&self.flat(keyword))
    }

    /// Returns the words of each section with this keyword.
    pub fn each(&self, keyword: &str) -> Vec<Vec<String>> {
        self.sections.get(keyword).cloned().unwrap_or_default()
    }
}

/// Splits an optional name from the `name=value` words after it.
pub fn optional_name(words: &[String]) -> (Option<String>, &[String]) {
    match words.split_first() {
        Some((first, rest)) if !first.contains('=') => (Some(first.clone()), rest),
        _ => (None, words),
    }
}

/// Rejects resources in a command for fence devices, and vice versa. Tags are expanded first.
/// `instead` names the command of the other area that would accept them.
pub fn require_kind(cib: &Element, kind: Kind, ids: &[String], instead: &str) -> Parsed {
    if kind.fits(cib, ids) {
        return Ok(());
    }
    let (what, area) = match kind {
        Kind::FenceDevice => ("resources", "resource"),
        Kind::Resource => ("stonith resources", "stonith"),
    };
    let hint = match instead {
        "" => String::new(),
        _ => format!(" Please use 'pcs {area} {instead}' instead."),
    };
    fail(format!("This command does not accept {what}.{hint}"))
}
