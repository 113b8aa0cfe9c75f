//! Splits a command line into positional arguments and options. Options may appear anywhere before
//! `--`.

use std::collections::BTreeMap;

/// The flags that accept an optional value after `=`.
const MAY_HAVE_VALUE: [&str; 2] = ["--wait", "--watch"];

/// Short options that take a value.
const SHORT_VALUED: [(char, &str); 4] = [('f', "-f"), ('o', "-o"), ('p', "-p"), ('u', "-u")];

/// A function that returns each long option, and `true` if it requires a value. The second function
/// returns `true` for an option that may be abbreviated.
type KnownOptions = (fn() -> Box<dyn Iterator<Item = (&'static str, bool)>>, fn(&str) -> bool);

/// A parsed command line.
#[derive(Clone, Debug, Default)]
pub struct Arguments {
    /// The positional arguments.
    pub words: Vec<String>,
    /// The arguments that start with a dash but were parsed as negative numbers instead of options.
    pub numbers: Vec<String>,
    /// The values of the repeatable `-o` option.
    pub assigned: Vec<String>,
    options: BTreeMap<&'static str, Option<String>>,
    /// The first option that was given more than once.
    repeated: Option<&'static str>,
}

/// Commands that took `--master` before it was called `--promoted`.
const PROMOTING: [&str; 4] = ["move", "move-with-constraint", "ban", "clear"];

/// Replaces the old `--master` option with `--promoted`. Returns `None` if there is nothing to
/// replace.
pub fn with_promoted(argv: &[String]) -> Option<Vec<String>> {
    const OLD: &str = "--master";
    let command = argv.iter().position(|word| word == "resource")? + 1;
    if !PROMOTING.contains(&argv.get(command)?.as_str()) || !argv.iter().any(|word| word == OLD) {
        return None;
    }
    let new = |word: &String| if word == OLD { "--promoted".to_owned() } else { word.clone() };
    Some(argv.iter().map(new).collect())
}

/// An error in the command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ArgumentError {
    /// An unknown or misused option, with the error message.
    Unknown(String),
    /// An option that is given more than once.
    Repeated(&'static str),
}

/// Returns `true` if an argument that starts with a dash is a negative number or score.
fn is_number(word: &str) -> bool {
    let rest = &word[1..];
    rest.eq_ignore_ascii_case("INFINITY") || rest.starts_with(|c: char| c.is_ascii_digit())
}

impl Arguments {
    /// Parses a command line that can have the options `known`.
    pub(super) fn parse_with(argv: &[String], known: KnownOptions) -> Result<Self, ArgumentError> {
        let parsed = Self::parse_allowing_repeats(argv, known).map_err(ArgumentError::Unknown)?;
        match parsed.repeated {
            Some(option) => Err(ArgumentError::Repeated(option)),
            None => Ok(parsed),
        }
    }

    fn parse_allowing_repeats(argv: &[String], known: KnownOptions) -> Result<Self, String> {
        let mut parsed = Self::default();
        let mut rest = argv.iter();
        while let Some(word) = rest.next() {
            if word == "--" {
                parsed.words.extend(rest.by_ref().cloned());
            } else if let Some(long) = word.strip_prefix("--") {
                let (name, value) = match long.split_once('=') {
                    Some((name, value)) => (name, Some(value.to_owned())),
                    None => (long, None),
                };
                parsed.long(name, value, &mut rest, known)?;
            } else if word.starts_with('-') && word.len() > 1 && !is_number(word) {
                parsed.short(&word[1..], &mut rest)?;
            } else {
                if word.starts_with('-') && word.len() > 1 {
                    parsed.numbers.push(word.clone());
                }
                parsed.words.push(word.clone());
            }
        }
        Ok(parsed)
    }

    fn long<'a>(
        &mut self,
        name: &str,
        value: Option<String>,
        rest: &mut impl Iterator<Item = &'a String>,
        (known, may_abbreviate): KnownOptions,
    ) -> Result<(), String> {
        let typed = format!("--{name}");
        let (option, takes_value) = match known().find(|(option, _)| *option == typed) {
            Some(found) => found,
            None => {
                let mut candidates: BTreeMap<_, _> = known()
                    .filter(|(option, _)| option.starts_with(&typed) && may_abbreviate(option))
                    .collect();
                match candidates.pop_first() {
                    Some(one) if candidates.is_empty() => one,
                    Some(_) => return Err(format!("option --{name} not a unique prefix")),
                    None => return Err(format!("option --{name} not recognized")),
                }
            }
        };
        let value = match value {
            Some(value) if takes_value || MAY_HAVE_VALUE.contains(&option) => Some(value),
            Some(_) => return Err(format!("option {option} must not have an argument")),
            None if takes_value => match rest.next() {
                Some(value) => Some(value.clone()),
                None => return Err(format!("option {option} requires argument")),
            },
            None => None,
        };
        self.insert_option(option, value);
        Ok(())
    }

    fn insert_option(&mut self, option: &'static str, value: Option<String>) {
        if self.options.insert(option, value).is_some() && self.repeated.is_none() {
            self.repeated = Some(option);
        }
    }

    fn short<'a>(
        &mut self,
        letters: &str,
        rest: &mut impl Iterator<Item = &'a String>,
    ) -> Result<(), String> {
        for (at, letter) in letters.char_indices() {
            if letter == 'h' {
                self.insert_option("--help", None);
                continue;
            }
            let Some((_, option)) = SHORT_VALUED.iter().find(|(c, _)| *c == letter) else {
                return Err(format!("option -{letter} not recognized"));
            };
            let attached = &letters[at + letter.len_utf8()..];
            let value = if attached.is_empty() {
                rest.next().cloned().ok_or_else(|| format!("option -{letter} requires argument"))?
            } else {
                attached.to_owned()
            };
            if *option == "-o" {
                self.assigned.push(value);
                self.options.insert(option, None);
            } else {
                self.insert_option(option, Some(value));
            }
            break;
        }
        Ok(())
    }

    /// Returns `true` if `option` was given.
    pub fn has(&self, option: &str) -> bool {
        self.options.contains_key(option)
    }

    /// Returns the value of an option, if it is given and has one.
    pub fn value(&self, option: &str) -> Option<&str> {
        self.options.get(option).and_then(Option::as_deref)
    }

    /// Removes an option and returns its value.
    pub fn take(&mut self, option: &str) -> Option<String> {
        self.options.remove(option).flatten()
    }

    /// Sets an option as if it had been given on the command line.
    pub fn set(&mut self, option: &'static str, value: &str) {
        self.options.insert(option, Some(value.to_owned()));
    }

    /// Returns the given options that a command with the options `supported` refuses, sorted.
    pub fn unsupported(&self, supported: &[&str]) -> Vec<&'static str> {
        // A command that accepts `-f` can be planned, unless it contacts other hosts too.
        let can_plan = supported.contains(&"--plan")
            || (supported.contains(&"-f")
                && (self.has("-f") || !supported.contains(&"--skip-offline")));
        let is_implied = |option: &str| match option {
            "--debug" | "--help" | "--hints" => true,
            "--plan" | "--if-plan" | "--if-version" => can_plan,
            "--output-format" => can_plan && self.has("--plan"),
            _ => false,
        };
        let given = self.options.keys().copied();
        given.filter(|option| !supported.contains(option) && !is_implied(option)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{ArgumentError, Arguments};

    fn parse(line: &str) -> Result<Arguments, String> {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        Arguments::parse_allowing_repeats(
            &words,
            (|| Box::new(crate::syntax::long_options()), |_| true),
        )
    }

    #[test]
    fn newer_options_leave_the_abbreviations_of_older_ones_alone() {
        let parse = |word: &str| Arguments::parse(&[word.to_owned()]);
        assert!(
            parse("--fo").unwrap().has("--force") && parse("--follow").unwrap().has("--follow")
        );
        assert!(parse("--foll").is_err());
    }

    #[test]
    fn an_option_given_twice_is_refused() {
        let twice = |line: &str| {
            Arguments::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>()).unwrap_err()
        };
        assert_eq!(twice("-f a resource --force -f b"), ArgumentError::Repeated("-f"));
        assert_eq!(twice("node --name=a --name b"), ArgumentError::Repeated("--name"));
    }

    #[test]
    fn parameters_of_an_agent_may_be_given_one_by_one() {
        let arguments = parse("resource agent test A -o ip=10.0.0.1 -onic=eth0").unwrap();
        assert_eq!(arguments.assigned, ["ip=10.0.0.1", "nic=eth0"]);
        assert!(arguments.unsupported(&["-o"]).is_empty());
        assert_eq!(arguments.unsupported(&[]), ["-o"]);
    }

    #[test]
    fn options_stand_anywhere() {
        let arguments = parse("resource -f x create --group=G A --forc -- --all").unwrap();
        assert_eq!(arguments.words, ["resource", "create", "A", "--all"]);
        assert_eq!(arguments.value("-f"), Some("x"));
        assert_eq!(arguments.value("--group"), Some("G"));
        assert!(arguments.has("--force"));
    }

    #[test]
    fn a_negative_score_is_a_word() {
        assert_eq!(parse("a -INFINITY -5").unwrap().words, ["a", "-INFINITY", "-5"]);
        assert_eq!(parse("a -inFIniTY").unwrap().words, ["a", "-inFIniTY"]);
    }

    #[test]
    fn unknown_options_are_named() {
        for (line, error) in [
            ("-A", "option -A not recognized"),
            ("--bogus", "option --bogus not recognized"),
            ("--group", "option --group requires argument"),
            ("--a", "option --a not a unique prefix"),
        ] {
            assert_eq!(parse(line).unwrap_err(), error);
        }
    }
}
