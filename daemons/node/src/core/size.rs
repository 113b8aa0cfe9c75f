//! Limits the size of the configuration.
//!
//! Every change passes through one event loop on each node, and a joining node receives the whole
//! configuration. A configuration above the limit would block the controllers for seconds.

use cib::Element;
use model::ExitCode;

use super::message::Outcome;

/// The maximum size of the configuration or of one change, in bytes of XML. A resource with its
/// operations takes about 1,000 bytes.
pub(super) const CONFIGURATION_BYTES_MAX: usize = 16 << 20;

/// Returns an upper bound for the size of `after`, or an error if `after` is over the limit and
/// larger than `before`.
///
/// `before_bound` is an upper bound for the size of `before`, and `change` is the length of the
/// applied XML. Measuring is slow, so it is done only if their sum exceeds the limit.
pub(super) fn admit(
    before_bound: usize,
    before: &Element,
    after: &Element,
    change: usize,
) -> Result<usize, Outcome> {
    if before_bound + change <= CONFIGURATION_BYTES_MAX {
        return Ok(before_bound + change);
    }
    let bytes = after.to_xml_compact().len();
    if bytes > CONFIGURATION_BYTES_MAX && bytes > before.to_xml_compact().len() {
        return Err(too_large("the configuration would have", bytes));
    }
    Ok(bytes)
}

/// Rejects an oversized change before it is parsed.
pub(super) fn admit_text(text: &str) -> Result<(), Outcome> {
    if text.len() > CONFIGURATION_BYTES_MAX {
        return Err(too_large("this change has", text.len()));
    }
    Ok(())
}

fn too_large(what: &str, bytes: usize) -> Outcome {
    let mb = |bytes: usize| bytes.div_ceil(1 << 20);
    Outcome::refused(
        ExitCode::DataErr,
        format!(
            "{what} {} MB, and the limit is {} MB; nothing was done (keep scripts and data in \
             files, and their paths in the configuration)",
            mb(bytes),
            mb(CONFIGURATION_BYTES_MAX)
        ),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(bytes: usize) -> Element {
        Element::new("cib").with("description", "x".repeat(bytes))
    }

    #[test]
    fn a_configuration_that_grows_beyond_the_limit_is_refused_and_may_shrink() {
        let size = |document: &Element| document.to_xml_compact().len();
        let half = document(CONFIGURATION_BYTES_MAX / 2);
        let large = document(CONFIGURATION_BYTES_MAX + 1);
        let larger = document(CONFIGURATION_BYTES_MAX + 2);
        assert!(admit(0, &document(0), &half, size(&half)).is_ok());
        let refused = admit(size(&half), &half, &large, CONFIGURATION_BYTES_MAX).unwrap_err();
        assert!(
            refused
                .message
                .starts_with("the configuration would have 17 MB, and the limit is 16 MB"),
            "{}",
            refused.message
        );
        // A configuration that already exceeds the limit may shrink.
        assert_eq!(admit(size(&larger), &larger, &large, 10).unwrap(), size(&large));
        assert!(admit(size(&large), &large, &larger, 10).is_err());
    }

    #[test]
    fn the_size_is_recomputed_only_when_the_estimate_exceeds_the_limit() {
        let small = document(10);
        let quarter = CONFIGURATION_BYTES_MAX / 4;
        assert_eq!(admit(3 * quarter, &small, &small, quarter).unwrap(), 4 * quarter);
        let counted = small.to_xml_compact().len();
        assert_eq!(admit(4 * quarter, &small, &small, quarter).unwrap(), counted);
    }
}
