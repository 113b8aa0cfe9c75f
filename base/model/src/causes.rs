//! Helpers for an error and its chain of causes.

use std::error::Error;

/// Returns an error's message followed by the messages of its causes. A cause that the text already
/// contains is not repeated.
pub fn with_causes(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(next) = cause {
        let more = next.to_string();
        if !text.contains(&more) {
            text.push_str(": ");
            text.push_str(&more);
        }
        cause = next.source();
    }
    text
}

/// Returns the first cause of an error that has the type `E`.
pub fn find_cause<E: Error + 'static>(error: &dyn Error) -> Option<&E> {
    std::iter::successors(error.source(), |cause| (*cause).source())
        .find_map(|cause| cause.downcast_ref())
}

#[cfg(test)]
mod tests {
    use std::fmt;

    use super::*;

    #[derive(Debug)]
    struct Failure(&'static str, Option<Box<Failure>>);

    impl fmt::Display for Failure {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }
    }

    impl Error for Failure {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            Some(self.1.as_deref()?)
        }
    }

    #[test]
    fn each_cause_appears_once_in_an_error_chain() {
        let format_chain = |texts: [&'static str; 3]| {
            let inner = Failure(texts[1], Some(Box::new(Failure(texts[2], None))));
            with_causes(&Failure(texts[0], Some(Box::new(inner))))
        };
        assert_eq!(format_chain(["no log", "cannot write", "full"]), "no log: cannot write: full");
        assert_eq!(
            format_chain(["no log", "cannot write (full)", "full"]),
            "no log: cannot write (full)"
        );
    }
}
