//! A user-defined program: either a shell command line, or an argument list that runs without a
//! shell.

use std::net::IpAddr;

use super::words::quoted_words;

/// A program with its arguments.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Program {
    /// The file to execute, and its arguments.
    pub words: Vec<String>,
    /// A comma-separated list of user names. The program runs as the first user that exists.
    pub user: Option<String>,
    /// The group to run as, if not the user's primary group.
    pub group: Option<String>,
    is_shell: bool,
}

impl Program {
    pub(super) fn shell(line: &str) -> Self {
        let words = ["/bin/sh", "-c", line].map(str::to_owned).to_vec();
        Self { words, user: None, group: None, is_shell: true }
    }

    /// Parses `exec:[user=USER] [group=GROUP] PROGRAM [ARGUMENT...]`. Any other text is a shell
    /// command line.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let Some(rest) = text.strip_prefix("exec:") else { return Ok(Self::shell(text)) };
        let mut program = Self { words: Vec::new(), user: None, group: None, is_shell: false };
        for word in quoted_words(rest)? {
            match word.split_once('=').filter(|_| program.words.is_empty()) {
                Some(("user", name)) => program.user = Some(name.to_owned()),
                Some(("group", name)) => program.group = Some(name.to_owned()),
                _ => program.words.push(word),
            }
        }
        if program.words.is_empty() {
            return Err("`exec:` must be followed by a program".to_owned());
        }
        Ok(program)
    }

    /// Returns the shell command line or the executable, for use in messages.
    pub fn name(&self) -> &str {
        let word = if self.is_shell { self.words.last() } else { self.words.first() };
        word.map_or("", String::as_str)
    }

    /// Replaces `%h` and `%p` with a server's address and port. Without a shell, `%%` is a percent sign.
    pub fn for_server(&self, ip: IpAddr, port: Option<u16>) -> Self {
        let (ip, port) = (ip.to_string(), port.map(|port| port.to_string()).unwrap_or_default());
        let fill = |text: &str| text.replace("%h", &ip).replace("%p", &port);
        let words = self.words.iter().map(|word| match self.is_shell {
            true => fill(word),
            false => word.split("%%").map(fill).collect::<Vec<_>>().join("%"),
        });
        Self { words: words.collect(), ..self.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quotes_and_placeholders_are_special_without_a_shell() {
        let program =
            Program::parse(r#"exec:user=a group=b /bin/x 'c d' "'" '' \; user=e %h:%p %%h"#);
        let program = program.unwrap().for_server([10, 0, 0, 1].into(), Some(80));
        assert_eq!(program.words, ["/bin/x", "c d", "'", "", r"\;", "user=e", "10.0.0.1:80", "%h"]);
        assert_eq!((program.user.as_deref(), program.group.as_deref()), (Some("a"), Some("b")));
        assert!(Program::parse("exec:user=a").is_err());
        assert!(Program::parse("exec:/bin/x 'a").is_err());
    }
}
