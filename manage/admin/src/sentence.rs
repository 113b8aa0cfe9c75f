//! Turns a message of the command line into a sentence for the page and the API.

/// The English words with which messages begin. A message can also begin with the name of a host,
/// a resource or an option, which must keep its case.
const FIRST_WORDS: &str = "a an another at bad booth bundle can cannot changing cluster could \
    director duplicate each found invalid it missing more multiple no node not only operation \
    option options please quorum required resource the there this ticket unable unknown value \
    waiting when you";

/// Begins `text` with a capital letter, unless its first word may be a name.
pub fn capitalised(text: &str) -> String {
    let first = text.split(' ').next().unwrap_or_default();
    let mut sentence = text.to_owned();
    if FIRST_WORDS.split(' ').any(|word| word == first) {
        sentence[..1].make_ascii_uppercase();
    }
    sentence
}

#[cfg(test)]
mod tests {
    use model::ExitCode;

    #[test]
    fn an_error_never_changes_the_name_with_which_it_begins() {
        let text = |message: &str| {
            crate::Error::Refused { message: message.to_owned(), code: ExitCode::Error }
                .plain_text()
        };
        for message in ["ser1 must be off", "node1: no disk", "resource-stickiness is empty", ""] {
            assert_eq!(text(message), message);
        }
        assert_eq!(text("unable to fence ser1"), "Unable to fence ser1");
    }
}
