//! The position in a group or a tag that the fields `before` and `after` describe.

use pcs::resource::group::InsertPosition;

use crate::syntax::CommandLine;

pub(crate) fn of(before: &Option<String>, after: &Option<String>) -> InsertPosition {
    match (before.clone(), after.clone()) {
        (Some(id), _) => InsertPosition::Before(id),
        (None, Some(id)) => InsertPosition::After(id),
        (None, None) => InsertPosition::End,
    }
}

pub(crate) fn check(
    line: CommandLine,
    before: &Option<String>,
    after: &Option<String>,
) -> CommandLine {
    line.require(
        before.is_none() || after.is_none(),
        "after",
        "Give 'before' or 'after', not both.",
    )
}

/// Appends `--before` or `--after`.
pub(crate) fn flags(
    line: CommandLine,
    before: &Option<String>,
    after: &Option<String>,
) -> CommandLine {
    let line = check(line, before, after).valued("--before", "before", before.as_ref());
    line.valued("--after", "after", after.as_ref())
}
