//! Decodes input files into lines, removing artifacts of editors and of copying and pasting.

use encoding_rs::{Encoding, UTF_16BE, UTF_16LE, WINDOWS_1252};

use crate::plan::Plan;
use crate::remark::SourceLocation;

/// A line with its number in the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Line {
    pub(crate) number: usize,
    pub(crate) text: String,
}

/// Decodes bytes according to their byte-order mark, else as UTF-16 or UTF-8, else as Windows-1252.
/// Returns the text, and `false` if it fell back to Windows-1252.
pub(crate) fn decode(bytes: &[u8]) -> (String, bool) {
    if let Some((encoding, _)) = Encoding::for_bom(bytes) {
        return (encoding.decode(bytes).0.into_owned(), true);
    }
    // In UTF-16 without a byte-order mark, every other byte of ASCII text is zero.
    let zeros = |first: usize| bytes.iter().skip(first).step_by(2).filter(|b| **b == 0).count();
    if bytes.len() > 3 && zeros(1) * 3 > bytes.len() {
        return (UTF_16LE.decode(bytes).0.into_owned(), true);
    }
    if bytes.len() > 3 && zeros(0) * 3 > bytes.len() {
        return (UTF_16BE.decode(bytes).0.into_owned(), true);
    }
    match std::str::from_utf8(bytes) {
        Ok(text) => (text.to_owned(), true),
        Err(_) => (WINDOWS_1252.decode(bytes).0.into_owned(), false),
    }
}

/// Splits a file into lines, removing artifacts of word processors, web pages and terminals.
pub(crate) fn lines(file: &str, bytes: &[u8], plan: &mut Plan) -> Vec<Line> {
    let (text, is_certain) = decode(bytes);
    let place = |line| SourceLocation { file: file.to_owned(), line };
    if !is_certain {
        plan.corrected(&place(0), "the file is not UTF-8, and is read as Latin-1");
    }
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let mut lines: Vec<Line> = text
        .split('\n')
        .enumerate()
        .map(|(at, text)| Line { number: at + 1, text: text.to_owned() })
        .collect();
    if strip_line_numbers(&mut lines) {
        plan.corrected(&place(0), "the line numbers at the start of the lines are ignored");
    }
    let mut folded = Vec::new();
    for line in &mut lines {
        if is_prompt(&line.text) {
            plan.corrected(&place(line.number), "a shell prompt is ignored");
            line.text.clear();
        }
        let plain = normalize_characters(&line.text);
        if plain != line.text {
            folded.push(line.number);
            line.text = plain;
        }
    }
    if let [first, others @ ..] = folded.as_slice() {
        let others = match others {
            [] => String::new(),
            [last] => format!(", also in line {last}"),
            [.., last] => format!(", also in {} more lines up to line {last}", others.len()),
        };
        let text = format!("typographic or full-width characters are read as plain ones{others}");
        plan.corrected(&place(*first), text);
    }
    lines
}

/// Returns the text of a file without indentation, empty lines and comment lines.
pub(crate) fn without_layout(lines: &[Line]) -> String {
    let texts = lines.iter().map(|line| line.text.trim());
    texts.filter(|text| !text.is_empty() && !text.starts_with('#')).collect::<Vec<_>>().join("\n")
}

/// Strips consecutive line numbers that were copied with the text. Returns `true` if there were
/// any.
fn strip_line_numbers(lines: &mut [Line]) -> bool {
    let number_of = |text: &str| -> Option<(usize, usize)> {
        let start = text.len() - text.trim_start().len();
        let digits = text[start..].bytes().take_while(u8::is_ascii_digit).count();
        let rest = &text[start + digits..];
        let number = text[start..start + digits].parse().ok()?;
        (rest.is_empty() || rest.starts_with([' ', '\t'])).then_some((number, start + digits))
    };
    let filled = lines.iter().filter(|line| !line.text.trim().is_empty()).count();
    let found: Vec<usize> =
        lines.iter().filter_map(|line| number_of(&line.text)).map(|(number, _)| number).collect();
    let rising = found.windows(2).all(|pair| pair[1] == pair[0] + 1);
    if found.len() < 4 || found.len() < filled || !rising {
        return false;
    }
    for line in lines {
        if let Some((_, end)) = number_of(&line.text) {
            line.text.replace_range(..end, "");
        }
    }
    true
}

/// Returns `true` if a line is a shell prompt that was copied with the file.
fn is_prompt(line: &str) -> bool {
    const VIEWERS: [&str; 6] = ["cat ", "more ", "less ", "vi ", "vim ", "crm "];
    let line = line.trim_start();
    // Require a directory or a viewer command after `root@`, so that a mail address followed by a
    // comment is not taken for a prompt.
    let is_of_root = line.split_once("# ").is_some_and(|(prompt, command)| {
        prompt.starts_with("root@")
            && (prompt.contains([':', '~', '/'])
                || (!prompt.ends_with(char::is_whitespace)
                    && VIEWERS.iter().any(|viewer| command.starts_with(viewer))))
    });
    (line.starts_with('[')
        && line.split_once("]# ").is_some_and(|(prompt, _)| prompt.contains('@')))
        || is_of_root
        || line.starts_with("$ cat ")
        || line.starts_with("# cat ")
        || line.trim() == "copy code"
}

/// Decodes HTML entities, and converts typographic and full-width characters to ASCII. Characters
/// inside quotes and comments are not converted.
fn normalize_characters(line: &str) -> String {
    if line.is_ascii() && !line.contains("&") {
        return line.to_owned();
    }
    let mut line = line.to_owned();
    for (entity, plain) in [("&nbsp;", " "), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")] {
        line = line.replace(entity, plain);
    }
    let mut quote: Option<char> = None;
    let mut is_comment = false;
    line.chars()
        .map(|c| {
            if is_comment {
                return c;
            }
            let plain = match c {
                '\u{3000}' | '\u{a0}' | '\u{2009}' | '\u{202f}' => ' ',
                '\u{201c}'..='\u{201f}' | '\u{ab}' | '\u{bb}' => '"',
                '\u{2018}'..='\u{201b}' => '\'',
                '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
                '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(c) - 0xfee0).unwrap_or(c),
                _ => c,
            };
            match quote {
                // A typographic quote is converted inside a quoted string too, because it ends the
                // string.
                Some(open) if plain == open => {
                    quote = None;
                    plain
                }
                Some(_) => c,
                None => {
                    is_comment = matches!(plain, '#' | '!');
                    if matches!(plain, '"' | '\'') {
                        quote = Some(plain);
                    }
                    if is_comment { c } else { plain }
                }
            }
        })
        .collect()
}

/// Splits text into words as a shell does, removing the quotes. Unlike `shlex`, it accepts an open
/// quote and keeps a word that begins with `#`, such as `#uname`.
pub(crate) fn shell_words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut open = false;
    let mut quote: Option<char> = None;
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (Some(end), c) if c == end => quote = None,
            (Some('"') | None, '\\') if chars.peek().is_some() => {
                let next = chars.next().unwrap_or_default();
                // Inside double quotes, a backslash escapes only these characters.
                if quote.is_some() && !matches!(next, '"' | '\\' | '$' | '`') {
                    word.push('\\');
                }
                word.push(next);
                open = true;
            }
            (Some(_), c) => word.push(c),
            (None, '"' | '\'') => {
                quote = Some(c);
                open = true;
            }
            (None, c) if c.is_whitespace() => {
                if open {
                    words.push(std::mem::take(&mut word));
                    open = false;
                }
            }
            (None, c) => {
                word.push(c);
                open = true;
            }
        }
    }
    if open {
        words.push(word);
    }
    words
}

/// Strips the comment from a line. A comment starts at the first unquoted character that is in
/// `marks`.
pub(crate) fn without_comment<'a>(line: &'a str, marks: &[char]) -> &'a str {
    let mut quote: Option<char> = None;
    let mut escaped = false;
    for (at, c) in line.char_indices() {
        match quote {
            _ if escaped => escaped = false,
            _ if c == '\\' => escaped = true,
            Some(end) if c == end => quote = None,
            Some(_) => {}
            None if marks.contains(&c) => return &line[..at],
            // An apostrophe inside a word does not start a quoted string.
            None if matches!(c, '"' | '\'')
                && !line[..at].ends_with(|c: char| c.is_alphanumeric()) =>
            {
                quote = Some(c);
            }
            None => {}
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use super::{decode, is_prompt, lines, normalize_characters, shell_words, without_comment};
    use crate::plan::Plan;

    #[test]
    fn a_mail_address_with_a_comment_is_no_prompt() {
        for prompt in
            ["root@lb1:~# cat a", "root@lb1 /etc # ls", "root@lb1# cat a", "[root@lb1 ~]# ls"]
        {
            assert!(is_prompt(prompt), "{prompt}");
        }
        for text in
            ["root@localhost  # the administrator", "root@lb1# who: me", "[fd00::1]# a host"]
        {
            assert!(!is_prompt(text), "{text}");
        }
    }

    #[test]
    fn no_break_spaces_get_one_remark_for_the_file() {
        let mut plan = Plan::default();
        lines("f", "a\nb\u{a0}c\n\u{a0}d\n\u{a0}e\n".as_bytes(), &mut plan);
        let [remark] = plan.remarks.as_slice() else { panic!("{:?}", plan.remarks) };
        assert_eq!(remark.place.line, 2);
        assert!(remark.text.ends_with("also in 2 more lines up to line 4"), "{remark:?}");
    }

    #[test]
    fn files_of_other_systems_are_read() {
        let utf16: Vec<u8> = "node n1".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(decode(&utf16), ("node n1".to_owned(), true));
        let marked = [&[0xff, 0xfe][..], &utf16].concat();
        assert_eq!(decode(&marked), ("node n1".to_owned(), true));
        assert_eq!(decode(b"\xef\xbb\xbfnode"), ("node".to_owned(), true));
        assert_eq!(decode(b"# f\xfcr"), ("# für".to_owned(), false));
    }

    #[test]
    fn typographic_characters_are_folded_outside_quotes_and_comments() {
        assert_eq!(normalize_characters("weight\u{3000}–２０ ｛"), "weight -20 {");
        assert_eq!(normalize_characters("script “/bin/a – b”"), "script \"/bin/a – b\"");
        assert_eq!(normalize_characters("a # “b”"), "a # “b”");
    }

    #[test]
    fn words_are_split_as_a_shell_does() {
        assert_eq!(shell_words(r#"a "b c" d\ e 'f "g' ''"#), ["a", "b c", "d e", "f \"g", ""]);
        assert_eq!(without_comment("a \"#b\" # c", &['#']), "a \"#b\" ");
        assert_eq!(without_comment("don't # c", &['#']), "don't ");
    }
}
