//! The advice that follows the sentence of an error, and names the option that overrides it.

use std::fmt::Display;

use pcs::{Message, Report};

/// The reader of an error's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Audience {
    CommandLine,
    /// A user of the page or the API, which have one switch in place of the options.
    Api,
}

/// The option that overrides an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Override {
    Force(Wording),
    SkipOffline,
}

/// The form of the advice to use `--force`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wording {
    /// The words of pcs.
    Pcs,
    /// The sentence ends with a remedy, and the option is the alternative to that remedy.
    Alternative,
    /// The sentence ends with the advice to try again, which needs the option.
    Retry,
    /// The forced change takes effect only in this partition.
    Partition,
    /// Nothing is added, because the parts of the error have their own advice, or the user has
    /// given the option already.
    Omitted,
}

impl Audience {
    /// Returns `sentence`, followed by the advice for `option`.
    pub(crate) fn advise(self, sentence: impl Display, option: Option<Override>) -> String {
        use Override::{Force, SkipOffline};
        let advice = match (self, option) {
            (Self::Api, Some(Force(Wording::Retry))) => ", and override this error",
            (Self::Api, _) | (_, None | Some(Force(Wording::Omitted))) => "",
            (_, Some(SkipOffline)) => ", use --skip-offline to override",
            (_, Some(Force(Wording::Pcs))) => ", use --force to override",
            (_, Some(Force(Wording::Alternative))) => ", or use --force to override",
            (_, Some(Force(Wording::Retry))) => ", with --force",
            (_, Some(Force(Wording::Partition))) => {
                ", use --force to apply the change only to the nodes of this partition"
            }
        };
        format!("{sentence}{advice}")
    }
}

/// Returns the text of a report without its severity and without the advice to use `--force`.
pub(crate) fn sentence_of(report: &Report) -> String {
    let mut message = report.message.clone();
    if let Message::ConstrainTheWhole { plain: has_advice, .. } = &mut message {
        *has_advice = false;
    }
    Report::info(message).text()
}
