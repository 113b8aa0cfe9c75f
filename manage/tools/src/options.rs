//! A command-line parser compatible with `getopt_long`.
//!
//! It supports combined short options, abbreviated long names, attached or separate values, options
//! mixed with positional arguments, and `--`.

use std::iter::Peekable;

/// The kind of value that an option takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Takes {
    Nothing,
    Value,
    /// An optional value, either attached (`--show-access=color`) or in the next argument if that
    /// is not an option.
    Optional,
}

/// An option's definition: its short name (a space if it has none), its long name and the kind of
/// value it takes.
pub(crate) type Spec = (char, &'static str, Takes);

/// A parsed command line.
#[derive(Debug, Default)]
pub(crate) struct Options {
    given: Vec<(&'static str, Option<String>)>,
    /// The positional arguments.
    pub(crate) words: Vec<String>,
}

impl Options {
    /// Parses the arguments. Error messages use the wording of `getopt`.
    pub(crate) fn parse(arguments: &[String], specs: &[Spec]) -> Result<Self, String> {
        let mut options = Self::default();
        let mut rest = arguments.iter().peekable();
        while let Some(argument) = rest.next() {
            if argument == "--" {
                options.words.extend(rest.by_ref().cloned());
            } else if let Some(long) = argument.strip_prefix("--") {
                let (name, value) = match long.split_once('=') {
                    Some((name, value)) => (name, Some(value.to_owned())),
                    None => (long, None),
                };
                let spec = find_long(name, specs)?;
                let value = match (spec.2, value) {
                    (Takes::Nothing, Some(_)) => {
                        return Err(format!("option '--{}' doesn't allow an argument", spec.1));
                    }
                    (Takes::Value, None) => Some(next_value(&mut rest, &format!("--{}", spec.1))?),
                    (Takes::Optional, None) => word_after(&mut rest),
                    (_, value) => value,
                };
                options.given.push((spec.1, value));
            } else if argument.len() > 1 && argument.starts_with('-') {
                options.cluster(&argument[1..], &mut rest, specs)?;
            } else {
                options.words.push(argument.clone());
            }
        }
        Ok(options)
    }

    fn cluster<'a>(
        &mut self,
        letters: &str,
        rest: &mut Peekable<impl Iterator<Item = &'a String>>,
        specs: &[Spec],
    ) -> Result<(), String> {
        for (at, letter) in letters.char_indices() {
            let spec = specs
                .iter()
                .find(|spec| spec.0 == letter && letter != ' ')
                .ok_or_else(|| format!("unrecognized option '-{letter}'"))?;
            let after = &letters[at + letter.len_utf8()..];
            match spec.2 {
                Takes::Nothing => self.given.push((spec.1, None)),
                Takes::Optional => {
                    let value = match after {
                        "" => word_after(rest),
                        after => Some(after.to_owned()),
                    };
                    self.given.push((spec.1, value));
                    break;
                }
                Takes::Value => {
                    let value = if after.is_empty() {
                        next_value(rest, &format!("-{letter}"))?
                    } else {
                        after.to_owned()
                    };
                    self.given.push((spec.1, Some(value)));
                    break;
                }
            }
        }
        Ok(())
    }

    /// Returns `true` if the option was given.
    pub(crate) fn has(&self, long: &str) -> bool {
        self.given.iter().any(|(name, _)| *name == long)
    }

    /// Returns all options in the order they were given.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&'static str, Option<&str>)> {
        self.given.iter().map(|(name, value)| (*name, value.as_deref()))
    }

    /// Returns the value of an option's last occurrence.
    pub(crate) fn value(&self, long: &str) -> Option<&str> {
        self.given.iter().rev().find(|(name, _)| *name == long)?.1.as_deref()
    }

    /// Returns all values of an option, in order.
    pub(crate) fn values(&self, long: &str) -> impl Iterator<Item = &str> {
        self.given.iter().filter(move |(name, _)| *name == long).filter_map(|(_, v)| v.as_deref())
    }

    /// Returns the option in `longs` that appears last on the command line.
    pub(crate) fn last_of(&self, longs: &[&'static str]) -> Option<&'static str> {
        self.given.iter().rev().map(|(name, _)| *name).find(|name| longs.contains(name))
    }
}

/// Legacy option names and their current names.
///
/// The help omits them, but agents and scripts use them, so every tool with the current name
/// accepts the legacy one too.
const OLD_NAMES: [(&str, &str); 8] = [
    ("attr-id", "id"),
    ("attr-name", "name"),
    ("attr-value", "update"),
    ("delete-attr", "delete"),
    ("get-value", "query"),
    ("node-uname", "node"),
    ("resource-id", "resource"),
    ("uname", "node"),
];

fn find_long<'s>(name: &str, specs: &'s [Spec]) -> Result<&'s Spec, String> {
    let exact = |name: &str| specs.iter().find(|spec| spec.1 == name);
    let renamed = || {
        let (_, new) = OLD_NAMES.iter().find(|(old, _)| *old == name)?;
        exact(new)
    };
    // Treat any `--help-*` option as `--help`. Pacemaker's tools use these options to show one
    // section of the help.
    let part_of_help = || exact("help").filter(|_| name.starts_with("help-"));
    if let Some(spec) = exact(name).or_else(renamed).or_else(part_of_help) {
        return Ok(spec);
    }
    let mut candidates = specs.iter().filter(|spec| spec.1.starts_with(name) && !name.is_empty());
    match (candidates.next(), candidates.next()) {
        (Some(spec), None) => Ok(spec),
        (Some(_), Some(_)) => Err(format!("option '--{name}' is ambiguous")),
        (None, _) => {
            let near = model::nearest(name, specs.iter().map(|spec| spec.1));
            let hint = near.map(|near| format!("; did you mean --{near}?")).unwrap_or_default();
            Err(format!("unrecognized option '--{name}'{hint}"))
        }
    }
}

/// Consumes the next argument if it is not an option.
fn word_after<'a>(rest: &mut Peekable<impl Iterator<Item = &'a String>>) -> Option<String> {
    rest.next_if(|word| !word.starts_with('-')).cloned()
}

fn next_value<'a>(
    rest: &mut impl Iterator<Item = &'a String>,
    name: &str,
) -> Result<String, String> {
    rest.next().cloned().ok_or_else(|| format!("option '{name}' requires an argument"))
}

#[cfg(test)]
mod tests {
    use super::{Options, Spec, Takes};

    const SPECS: [Spec; 4] = [
        ('Q', "query", Takes::Nothing),
        ('l', "local", Takes::Nothing),
        ('X', "xml-text", Takes::Value),
        ('S', "show-access", Takes::Optional),
    ];

    fn parse(words: &[&str]) -> Result<Options, String> {
        let words: Vec<String> = words.iter().map(|w| (*w).to_owned()).collect();
        Options::parse(&words, &SPECS)
    }

    #[test]
    fn short_options_can_be_combined_and_long_options_abbreviated() {
        let options = parse(&["-Ql", "word", "--xml-t", "<a/>", "--", "-Q"]).unwrap();
        assert!(options.has("query") && options.has("local"));
        assert_eq!(options.value("xml-text"), Some("<a/>"));
        assert_eq!(options.words, ["word", "-Q"]);
        assert_eq!(parse(&["-QX<b/>"]).unwrap().value("xml-text"), Some("<b/>"));
        assert_eq!(parse(&["--show-access=text"]).unwrap().value("show-access"), Some("text"));
        assert_eq!(parse(&["-S", "x", "y"]).unwrap().value("show-access"), Some("x"));
        assert!(parse(&["--show-access", "-Q"]).unwrap().has("query"));
    }

    #[test]
    fn an_old_name_stands_for_the_new_one_where_there_is_one() {
        assert!(parse(&["--get-value"]).unwrap().has("query"));
        assert!(parse(&["--attr-value=5"]).unwrap_err().contains("unrecognized"));
    }

    #[test]
    fn what_is_wrong_is_said() {
        for (words, expected) in [
            (&["--quary"][..], "unrecognized option '--quary'; did you mean --query?"),
            (&["-z"], "unrecognized option '-z'"),
            (&["-X"], "option '-X' requires an argument"),
            (&["--query=1"], "option '--query' doesn't allow an argument"),
        ] {
            assert_eq!(parse(words).unwrap_err(), expected);
        }
    }
}
