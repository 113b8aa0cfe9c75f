//! Spelling suggestions for "did you mean" messages.

/// The maximum number of characters compared per word, because the comparison takes quadratic time.
const LETTERS_MAX: usize = 64;

/// Returns the known word closest to `written`, if one is close enough.
///
/// One edit (insertion, deletion, substitution or transposition) is allowed per three characters,
/// up to three edits. Case is ignored, and `-` equals `_`.
pub fn nearest<'a>(written: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let written = normalize(written);
    let allowed = (written.chars().count() / 3).clamp(1, 3);
    known
        .into_iter()
        .map(|candidate| (strsim::osa_distance(&written, &normalize(candidate)), candidate))
        .filter(|(distance, _)| *distance <= allowed)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

fn normalize(word: &str) -> String {
    let letters = word.chars().take(LETTERS_MAX).flat_map(char::to_lowercase);
    letters.map(|letter| if letter == '-' { '_' } else { letter }).collect()
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn a_mistyped_word_is_recognised_and_another_word_is_not() {
        let known = ["type", "class", "provider", "token", "two_node", "wait_for_all", "IPaddr2"];
        for (written, meant) in [
            ("typo", Some("type")),
            ("tpye", Some("type")),
            ("Class", Some("class")),
            ("provder", Some("provider")),
            ("tokn", Some("token")),
            ("tokne", Some("token")),
            ("two-node", Some("two_node")),
            ("waitforall", Some("wait_for_all")),
            ("IPadr2", Some("IPaddr2")),
            ("banana", None),
            ("vip", None),
            ("tk", None),
            ("", None),
        ] {
            assert_eq!(nearest(written, known), meant, "{written}");
        }
    }
}
