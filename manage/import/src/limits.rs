//! Limits on the size of an import. Input that exceeds a limit is rejected as a whole.

use crate::text::{Line, without_comment};

/// The maximum total size of all files.
pub const BYTES_MAX: usize = 16 << 20;
/// The maximum number of files, counting included files and scripts.
pub const FILES_MAX: usize = 1_000;
/// The maximum total number of lines.
pub(crate) const LINES_MAX: usize = 1_000_000;
/// The maximum size of a line, including its continuation lines.
pub(crate) const LINE_BYTES_MAX: usize = 64 << 10;
/// The maximum number of continuation lines of one line.
const CONTINUATIONS_MAX: usize = 10_000;
/// The maximum nesting depth of blocks.
const NESTING_MAX: usize = 32;
/// The maximum number of `pcs` commands that one import may generate.
pub(crate) const COMMANDS_MAX: usize = 100_000;
/// The maximum memory, in bytes, for the commands and user messages that one import generates.
pub(crate) const RESULT_BYTES_MAX: usize = 256 << 20;

/// A line number (0 for the whole file) and the reason why the file is rejected.
pub(crate) type LimitError = (usize, String);

/// Checks the text of a file, and subtracts its lines from `lines_left`.
pub(crate) fn check_text(text: &str, lines_left: &mut usize) -> Result<(), LimitError> {
    let (mut first, mut bytes) = (1, 0);
    let lines = text.lines().flat_map(|line| line.split('\r'));
    for (number, line) in (1..).zip(lines) {
        *lines_left = lines_left
            .checked_sub(1)
            .ok_or_else(|| (0, format!("the files exceed the limit of {LINES_MAX} lines")))?;
        if line.contains('\0') {
            return Err((number, "the file is not text; it contains a NUL byte".to_owned()));
        }
        bytes += line.len();
        if number - first > CONTINUATIONS_MAX {
            return Err((
                first,
                format!("the line exceeds the limit of {CONTINUATIONS_MAX} continued lines"),
            ));
        }
        if bytes > LINE_BYTES_MAX {
            return Err((first, long_line_message()));
        }
        if !line.trim_end().ends_with('\\') {
            (first, bytes) = (number + 1, 0);
        }
    }
    Ok(())
}

/// Returns the error message for a line that is longer than [`LINE_BYTES_MAX`].
pub(crate) fn long_line_message() -> String {
    let kibibytes = LINE_BYTES_MAX >> 10;
    format!("the line, with its continuations, exceeds the limit of {kibibytes} KiB")
}

/// Checks the nesting depth of blocks. `depth` counts the open blocks, including those of earlier
/// files.
pub(crate) fn check_nesting(lines: &[Line], depth: &mut usize) -> Result<(), LimitError> {
    for line in lines {
        for c in without_comment(&line.text, &['#', '!']).chars() {
            match c {
                '{' if *depth == NESTING_MAX => {
                    return Err((
                        line.number,
                        format!(
                            "blocks are nested more than {NESTING_MAX} levels deep, which is not \
                             supported"
                        ),
                    ));
                }
                '{' => *depth += 1,
                '}' => *depth = depth.saturating_sub(1),
                _ => {}
            }
        }
    }
    Ok(())
}
