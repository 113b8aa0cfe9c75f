//! Parsers for parameter values: word lists, durations and socket addresses.

use std::net::{IpAddr, SocketAddr};

/// Splits a list at whitespace. A backslash escapes the next character.
pub fn split(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => word.push(letters.next().unwrap_or('\\')),
            letter if letter.is_whitespace() => words.push(std::mem::take(&mut word)),
            letter => word.push(letter),
        }
    }
    words.push(word);
    words.retain(|word| !word.is_empty());
    words
}

/// Escapes a word so that [`split`] returns it unchanged.
pub fn escape(word: &str) -> String {
    let mut text = String::new();
    for letter in word.chars() {
        if letter == '\\' || letter.is_whitespace() {
            text.push('\\');
        }
        text.push(letter);
    }
    text
}

/// Splits a text at whitespace outside single or double quotes. A backslash is an ordinary
/// character.
pub(super) fn quoted_words(text: &str) -> Result<Vec<String>, String> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    for letter in text.chars() {
        match quote {
            Some(end) if letter == end => quote = None,
            None if letter.is_whitespace() => words.extend(word.take()),
            None if matches!(letter, '\'' | '"') => {
                quote = Some(letter);
                word.get_or_insert_default();
            }
            _ => word.get_or_insert_default().push(letter),
        }
    }
    words.extend(word);
    quote.map_or(Ok(words), |quote| Err(format!("the closing {quote} is missing")))
}

/// Parses a duration such as `500ms`, `2s`, `1.5` or `3min` into milliseconds. A number without a
/// unit means seconds.
pub(super) fn milliseconds(text: &str) -> Result<u64, String> {
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(end);
    let factor = match unit.trim() {
        "ms" | "msec" => 1,
        "" | "s" | "sec" => 1000,
        "m" | "min" => 60_000,
        "h" | "hr" => 3_600_000,
        _ => 0,
    };
    let wrong = || format!("'{text}' is not a duration such as 500ms, 2s or 3min");
    let (whole, part) = number.split_once('.').unwrap_or((number, "0"));
    let thousandths = format!("{part:0<3}");
    let part: u64 = thousandths.get(..3).and_then(|part| part.parse().ok()).ok_or_else(wrong)?;
    let whole: u64 = whole.parse().map_err(|_| wrong())?;
    let ms = whole.checked_mul(factor).and_then(|ms| ms.checked_add(part * factor / 1000));
    ms.filter(|_| factor > 0).ok_or_else(wrong)
}

/// Parses an address with a port, such as `10.0.0.1:80` or `[fd00::1]:80`.
pub(super) fn socket(text: &str) -> Result<SocketAddr, String> {
    let address = text.parse().ok().filter(|address: &SocketAddr| address.port() > 0);
    address.ok_or_else(|| match text.parse::<IpAddr>() {
        Ok(IpAddr::V4(ip)) => format!("'{text}' has no port; write {ip}:80"),
        Ok(IpAddr::V6(ip)) => format!("'{text}' has no port; write [{ip}]:80"),
        Err(_) => {
            format!("'{text}' is not an address with a port, such as 10.0.0.100:80 or [fd00::1]:80")
        }
    })
}

/// Parses an address with a port that may be 0.
pub(super) fn socket_or_all_ports(text: &str) -> Result<SocketAddr, String> {
    text.parse().or_else(|_| socket(text))
}

/// Parses an address with an optional port.
pub(super) fn host(text: &str) -> Result<(IpAddr, Option<u16>), String> {
    let plain = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    if let Ok(ip) = plain.parse() {
        return Ok((ip, None));
    }
    let address = socket(text).map_err(|_| {
        format!("'{text}' is not an IP address such as 10.0.0.11, 10.0.0.11:8080 or [fd00::1]:8080")
    })?;
    Ok((address.ip(), Some(address.port())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_with_blanks_survives_a_list() {
        let word = "10.0.0.1,check=command:/bin/ask one\\two";
        let list = format!("  a {}\tb ", escape(word));
        assert_eq!(split(&list), ["a", word, "b"]);
        assert!(split("  ").is_empty());
    }

    #[test]
    fn times_have_units_and_nothing_else() {
        for (text, ms) in
            [("500ms", 500), ("2", 2000), ("1.5", 1500), ("2s", 2000), ("0.25min", 15_000)]
        {
            assert_eq!(milliseconds(text), Ok(ms), "{text}");
        }
        for text in
            ["", "s", "2 weeks", "-1", "1.2.3", "99999999999999999999", "18446744073709551615s"]
        {
            assert!(milliseconds(text).is_err(), "{text}");
        }
    }

    #[test]
    fn address_errors_show_the_expected_format() {
        assert_eq!(host("fd00::1"), Ok(("fd00::1".parse().unwrap(), None)));
        assert_eq!(host("[fd00::1]:8"), Ok(("fd00::1".parse().unwrap(), Some(8))));
        assert!(host("web1").unwrap_err().contains("10.0.0.11"));
        assert!(socket("10.0.0.1").unwrap_err().contains("write 10.0.0.1:80"));
        assert!(socket("10.0.0.1:0").is_err());
    }
}
