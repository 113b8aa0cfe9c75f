//! The syntax of booth's configuration, as boothd 1.2 reads it.
//!
//! A value in single or double quotes ends at the next such quote, and a comment may follow it. Any
//! other value reaches to the end of its line, even across a `#`. There are no escapes.

use std::borrow::Cow;

use super::{Config, DEFAULTS, GLOBAL_OPTIONS, TICKET_NAME_MAX, Ticket, values};
use crate::message::{BoothMessage, TICKET_OPTIONS};

/// The maximum length of a line with its line break. booth reads the rest of a longer line as
/// another line, even in a comment.
const LINE_MAX: usize = 1_023;

const QUOTES: [char; 2] = ['"', '\''];

/// Removes the characters that C's `isspace` accepts.
fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| matches!(c, ' ' | '\t'..='\r'))
}

/// Reads the text after the `=`. Returns `None` if a quote is not closed, or text follows it.
pub(super) fn read_value(text: &str) -> Option<&str> {
    let text = trim(text);
    let Some(quote) = text.chars().next().filter(|first| QUOTES.contains(first)) else {
        return Some(text);
    };
    let (value, rest) = text.strip_prefix(quote)?.split_once(quote)?;
    let rest = trim(rest);
    (rest.is_empty() || rest.starts_with('#')).then_some(value)
}

fn quote(value: &str) -> String {
    if value.contains('"') { format!("'{value}'") } else { format!("\"{value}\"") }
}

/// Quotes a value if it would otherwise be read differently.
fn write_value(value: &str) -> Cow<'_, str> {
    let is_plain = !value.is_empty() && trim(value) == value && !value.starts_with(QUOTES);
    if is_plain { value.into() } else { quote(value).into() }
}

impl Config {
    /// Parses a configuration file. [`Self::validate`] checks its names and values.
    ///
    /// # Errors
    /// Returns an error if a line is neither `name = value` nor a comment.
    pub fn parse(text: &str) -> Result<Self, BoothMessage> {
        if text.starts_with('\u{feff}') {
            return Err(BoothMessage::ByteOrderMark);
        }
        let mut config = Self::default();
        for (line, number) in text.split_inclusive('\n').zip(1..) {
            if line.len() > LINE_MAX {
                return Err(BoothMessage::LineTooLong { line: number });
            }
            let line = trim(line.split('\0').next().unwrap_or_default());
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            let pair = line.split_once('=').and_then(|(name, rest)| {
                let rest = Some(rest).filter(|rest| !trim(rest).is_empty())?;
                // Only a comment may have bytes that are not UTF-8, because an edit would lose them.
                let is_text = |value: &&str| !value.contains(char::REPLACEMENT_CHARACTER);
                Some((trim(name), read_value(rest).filter(is_text)?.to_owned()))
            });
            let Some((name, value)) = pair else {
                return Err(BoothMessage::UnexpectedLine { line: number, text: line.to_owned() });
            };
            match (name, config.tickets.last_mut()) {
                ("ticket", _) => config.tickets.push(Ticket { name: value, options: Vec::new() }),
                (_, Some(ticket)) if !GLOBAL_OPTIONS.contains(&name) => {
                    ticket.options.push((name.to_owned(), value));
                }
                _ => config.global.push((name.to_owned(), value)),
            }
        }
        Ok(config)
    }

    /// Checks the names of the options and tickets, the values, and the times of each section.
    ///
    /// # Errors
    /// Returns the first part with which booth does not start.
    pub fn validate(&self) -> Result<(), BoothMessage> {
        let global = self.global.iter().map(|pair| (pair, &GLOBAL_OPTIONS[..]));
        let of_tickets = self.tickets.iter().flat_map(|ticket| &ticket.options);
        for ((name, value), known) in
            global.chain(of_tickets.map(|pair| (pair, &TICKET_OPTIONS[..])))
        {
            if !known.contains(&name.as_str()) {
                return Err(BoothMessage::UnexpectedOption { name: name.clone() });
            }
            values::check(name, value)?;
        }
        if self.values("transport").count() > 1 {
            return Err(BoothMessage::UnexpectedOption { name: "transport".to_owned() });
        }
        let mut members = std::collections::BTreeSet::new();
        let mut addresses = self.values("site").chain(self.values("arbitrator"));
        if let Some(address) = addresses.find(|address| !members.insert(*address)) {
            return Err(BoothMessage::AddressDuplication { addresses: vec![address.to_owned()] });
        }
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '/');
        let mut seen = std::collections::BTreeSet::new();
        for name in self.tickets.iter().map(|one| &one.name).filter(|name| *name != DEFAULTS) {
            if name.is_empty() || name.len() > TICKET_NAME_MAX || !name.chars().all(is_allowed) {
                return Err(BoothMessage::TicketNameInvalid { name: name.clone() });
            }
            if !seen.insert(name) {
                return Err(BoothMessage::TicketDuplicate { name: name.clone() });
            }
        }
        // booth also checks the times of `__defaults__` and of manual tickets.
        for (position, section) in self.tickets.iter().enumerate() {
            self.timing_at(&section.name, Some(position))?;
        }
        Ok(())
    }

    /// Formats the configuration as file contents.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        for (name, value) in &self.global {
            text.push_str(&format!("{name} = {}\n", write_value(value)));
        }
        for ticket in &self.tickets {
            text.push_str(&format!("ticket = {}\n", quote(&ticket.name)));
            for (name, value) in &ticket.options {
                text.push_str(&format!("  {name} = {}\n", write_value(value)));
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lists the tickets as `booth list` does, with a star after each manual one.
    fn tickets(text: &str) -> Option<String> {
        let config = Config::parse(text).ok()?;
        config.validate().ok()?;
        assert_eq!(Config::parse(&config.to_text()).as_ref(), Ok(&config), "{text:?}");
        let mark = |name: &str| format!("{name}{}", if config.is_manual(name) { "*" } else { "" });
        Some(config.ticket_names().map(mark).collect::<Vec<_>>().join(" "))
    }

    /// The expected values are those of boothd 1.2.
    #[test]
    fn tickets_and_their_modes_are_those_that_booth_reads() {
        for (text, expected) in [
            ("ticket = \"a\"  # the web shop\nticket='b'#c", "a b"),
            ("\tticket\t=\ta\x0b\r\n\r\nmode\x0c=manual\r\n", "a*"),
            ("ticket = a\nmode = Manual\nticket = A", "a* A"),
            ("ticket = a\nmode = \"manual\" # c", "a*"),
            ("ticket = a\nmode = manual # c", "a"),
            ("ticket = a\nmode = \" manual\"", "a"),
            ("ticket = a\nmode = manual\nmode = other", "a"),
            ("ticket = a\nport = 9929\nmode = manual", "a*"),
            ("ticket = a\nmode = manual\0x", "a*"),
            ("ticket = a\nmode = ''\nretries = 0x5\nexpire = ' 600'", "a"),
            ("transport = UDP\nticket = a\nweights = 1, 2;3\nattr-prereq = auto a eq b # c", "a"),
            ("# caf\u{fffd}\nticket = a/b\nmode = manual", "a/b*"),
            ("ticket = __defaults__\nmode = manual\nticket = a\nticket = b\nmode = auto", "a* b"),
            ("ticket = a\nticket = __defaults__\nmode = manual\nticket = b", "a b*"),
            (
                "ticket = __defaults__\nmode = manual\nticket = a\n\
                 ticket = __defaults__\nexpire = 500\nticket = b\n\
                 ticket = __defaults__\nmode = automatic\nticket = c",
                "a* b* c",
            ),
        ] {
            assert_eq!(tickets(text).as_deref(), Some(expected), "{text:?}");
        }
    }

    #[test]
    fn a_file_with_which_booth_does_not_start_is_invalid() {
        for text in [
            "ticket = a # c",
            "ticket = \"a\" x",
            "ticket = \"a",
            "ticket = \"a\\\"b\"",
            "ticket = a\u{a0}",
            "ticket = a\rmode = manual",
            "ticket = a\nTicket = b\nmode = manual",
            "ticket = a\nMode = manual",
            "mode = manual\nticket = a",
            "ticket = a\nmode = manual\nticket = a",
            "\u{feff}ticket = a",
            "ticket = a\nmode =",
            "site = 10.0.0.1 # north",
            "site = 10.0.0.1\narbitrator = 10.0.0.1",
            "transport = tcp",
            "transport = udp\ntransport = udp",
            "ticket = a\nretries = 08",
            "ticket = a\nweights = 1,2,3 # c",
            "ticket = a\nattr-prereq = auto a eq",
            "ticket = a\nattr-prereq = AUTO a eq b",
            "ticket = a\nexpire = x\nexpire = 600",
            "ticket = a\nmode = manual\nexpire = 60",
            "ticket = __defaults__\nexpire = 60\nticket = a\nexpire = 600",
        ] {
            assert_eq!(tickets(text), None, "{text:?}");
        }
    }

    #[test]
    fn a_line_that_booth_would_split_is_refused() {
        let text = format!("ticket = a\nmode = manual\n#{}mode = automatic\n", "x".repeat(1_022));
        assert_eq!(Config::parse(&text), Err(BoothMessage::LineTooLong { line: 3 }));
    }

    #[test]
    fn an_edit_keeps_the_meaning_of_a_file_with_comments() {
        let text = "site = \"10.0.0.1\" # north\r\nticket = \"a\" # shop\r\nmode = 'manual' # c\r\n\
                    ticket = 'b' # old\r\n";
        let (mut config, reports) = (Config::parse(text).unwrap(), &mut Vec::new());
        config.remove_ticket("b", reports).unwrap();
        let options = vec![("before-acquire-handler".to_owned(), "'/bin/x y'".to_owned())];
        config.add_ticket("c", &options, false, reports).unwrap();
        assert_eq!(
            config.to_text(),
            "site = 10.0.0.1\nticket = \"a\"\n  mode = manual\nticket = \"c\"\n  \
             before-acquire-handler = /bin/x y\n"
        );
    }
}
