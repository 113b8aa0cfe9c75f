//! Human-readable line diffs.

use similar::{Algorithm, DiffTag};

/// Returns a diff in which removed lines start with `- `, added lines with `+ `, and unchanged
/// lines with two spaces.
pub fn lines(old: &[String], new: &[String]) -> Vec<String> {
    let mut marked = Vec::new();
    for operation in similar::capture_diff_slices(Algorithm::Myers, old, new) {
        let (tag, in_old, in_new) = operation.as_tag_tuple();
        if tag == DiffTag::Equal {
            marked.extend(old[in_old].iter().map(|line| mark(' ', line)));
        } else {
            marked.extend(old[in_old].iter().map(|line| mark('-', line)));
            marked.extend(new[in_new].iter().map(|line| mark('+', line)));
        }
    }
    marked
}

/// Removes unchanged lines from a diff, keeping `around` lines of context on each side of a change.
pub fn shortened(lines: &[String], around: usize) -> Vec<String> {
    let is_change = |line: &String| line.starts_with(['+', '-']);
    let mut short: Vec<String> = Vec::new();
    let mut is_gap = false;
    for (at, line) in lines.iter().enumerate() {
        let near = at.saturating_sub(around)..(at + around + 1).min(lines.len());
        if lines[near].iter().any(is_change) {
            if is_gap {
                short.push("  ...".to_owned());
            }
            is_gap = false;
            short.push(line.clone());
        } else {
            is_gap = true;
        }
    }
    short
}

fn mark(sign: char, line: &str) -> String {
    format!("{sign} {line}").trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    #[test]
    fn lines_far_from_a_difference_are_omitted() {
        let lines =
            ["  a", "  b", "  c", "+ d", "  e", "  f", "  g", "  h", "- i"].map(str::to_owned);
        let short = super::shortened(&lines, 1);
        assert_eq!(short, ["  ...", "  c", "+ d", "  e", "  ...", "  h", "- i"]);
        assert_eq!(super::shortened(&lines[..2], 1), [""; 0]);
    }

    use super::lines;

    fn check(old: &str, new: &str, marked: &str) {
        let split = |text: &str| -> Vec<String> { text.split(' ').map(str::to_owned).collect() };
        assert_eq!(lines(&split(old), &split(new)).join(","), marked);
    }

    #[test]
    fn only_differing_lines_are_marked() {
        check("a b c", "a b c", "  a,  b,  c");
        check("a b c", "a x c", "  a,- b,+ x,  c");
        check("a b c d", "b c e d", "- a,  b,  c,+ e,  d");
        check("a", "b", "- a,+ b");
    }

    #[test]
    fn long_texts_are_compared_too() {
        let old: Vec<String> = (0..5_000).map(|n| format!("old {n}")).collect();
        let new: Vec<String> = (0..5_000).map(|n| format!("new {n}")).collect();
        assert_eq!(lines(&old, &new).len(), 10_000);
        let mut edited = old.clone();
        (edited[0], edited[4_999]) = ("first".to_owned(), "last".to_owned());
        let changes = lines(&old, &edited).into_iter().filter(|line| !line.starts_with(' '));
        assert_eq!(changes.collect::<Vec<_>>(), ["- old 0", "+ first", "- old 4999", "+ last"]);
    }
}
