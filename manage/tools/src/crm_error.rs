//! `crm_error`: prints the name and description of an error code.

use std::fmt::Write as _;

use cib::Element;
use model::ExitCode;
use nix::errno::Errno;
use status::exit_codes::{EXITS, exit_status};

use super::answer::ToolOutput;
use super::frame::{self, Reply};
use super::options::{Spec, Takes};

const SPECS: [Spec; 9] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('n', "name", Takes::Nothing),
    ('l', "list", Takes::Nothing),
    ('X', "exit", Takes::Nothing),
    ('r', "rc", Takes::Nothing),
    (' ', "output-as", Takes::Value),
];

/// An error code with its name and description.
type Row = (i32, &'static str, &'static str);

/// Pacemaker's standard return codes (`pcmk_rc_*`).
const RETURN_CODES: [Row; 40] = [
    (-1039, "pcmk_rc_compression", "Compression/decompression error"),
    (-1038, "pcmk_rc_ns_resolution", "Nameserver resolution error"),
    (-1037, "pcmk_rc_no_transaction", "No active transaction found"),
    (-1036, "pcmk_rc_bad_xml_patch", "Bad XML patch format"),
    (-1035, "pcmk_rc_bad_input", "Bad input value provided"),
    (-1034, "pcmk_rc_disabled", "Disabled"),
    (-1033, "pcmk_rc_duplicate_id", "Two or more XML elements have the same ID"),
    (-1032, "pcmk_rc_unpack_error", "Unable to parse CIB XML"),
    (-1031, "pcmk_rc_invalid_transition", "Cluster simulation produced invalid transition"),
    (-1030, "pcmk_rc_graph_error", "Error writing graph file"),
    (-1029, "pcmk_rc_dot_error", "Error writing dot(1) file"),
    (-1028, "pcmk_rc_underflow", "Value too small to be stored in data type"),
    (-1027, "pcmk_rc_no_input", "Input file not available"),
    (-1026, "pcmk_rc_no_output", "Output message produced no output"),
    (-1025, "pcmk_rc_after_range", "Result occurs after given range"),
    (-1024, "pcmk_rc_within_range", "Result occurs within given range"),
    (-1023, "pcmk_rc_before_range", "Result occurs before given range"),
    (-1022, "pcmk_rc_undetermined", "Result undetermined"),
    (-1021, "pcmk_rc_op_unsatisfied", "Not applicable under current conditions"),
    (-1020, "pcmk_rc_ipc_pid_only", "IPC server process is active but not accepting connections"),
    (-1019, "pcmk_rc_ipc_unresponsive", "IPC server is unresponsive"),
    (-1018, "pcmk_rc_ipc_unauthorized", "IPC server is blocked by unauthorized process"),
    (-1017, "pcmk_rc_no_quorum", "Operation requires quorum"),
    (-1016, "pcmk_rc_schema_validation", "Update does not conform to the configured schema"),
    (-1015, "pcmk_rc_schema_unchanged", "Schema is already the latest available"),
    (-1014, "pcmk_rc_transform_failed", "Schema transform failed"),
    (-1013, "pcmk_rc_old_data", "Update was older than existing configuration"),
    (-1012, "pcmk_rc_diff_failed", "Application of update diff failed"),
    (-1011, "pcmk_rc_diff_resync", "Application of update diff failed, requesting full refresh"),
    (-1010, "pcmk_rc_cib_modified", "On-disk configuration was manually modified"),
    (-1009, "pcmk_rc_cib_backup", "Could not archive previous configuration"),
    (-1008, "pcmk_rc_cib_save", "Could not save new configuration to disk"),
    (-1007, "pcmk_rc_cib_corrupt", "Could not parse on-disk configuration"),
    (-1006, "pcmk_rc_multiple", "Resource active on multiple nodes"),
    (-1005, "pcmk_rc_node_unknown", "Node not found"),
    (-1004, "pcmk_rc_already", "Already in requested state"),
    (-1003, "pcmk_rc_bad_nvpair", "Bad name/value pair given"),
    (-1002, "pcmk_rc_unknown_format", "Unknown output format"),
    (-1001, "pcmk_rc_error", "Error"),
    (0, "pcmk_rc_ok", "OK"),
];

/// Pacemaker's legacy return codes (`pcmk_err_*`), which are numbered above the `errno` values.
const LEGACY: [Row; 17] = [
    (0, "pcmk_rc_ok", "OK"),
    (201, "pcmk_err_generic", "Error"),
    (202, "pcmk_err_no_quorum", "Operation requires quorum"),
    (203, "pcmk_err_schema_validation", "Update does not conform to the configured schema"),
    (204, "pcmk_err_transform_failed", "Schema transform failed"),
    (205, "pcmk_err_old_data", "Update was older than existing configuration"),
    (206, "pcmk_err_diff_failed", "Application of update diff failed"),
    (207, "pcmk_err_diff_resync", "Application of update diff failed, requesting full refresh"),
    (208, "pcmk_err_cib_modified", "On-disk configuration was manually modified"),
    (209, "pcmk_err_cib_backup", "Could not archive previous configuration"),
    (210, "pcmk_err_cib_save", "Could not save new configuration to disk"),
    (212, "pcmk_err_cib_corrupt", "Could not parse on-disk configuration"),
    (213, "pcmk_err_multiple", "Resource active on multiple nodes"),
    (214, "pcmk_err_node_unknown", "Node not found"),
    (215, "pcmk_err_already", "Already in requested state"),
    (216, "pcmk_err_bad_nvpair", "Bad name/value pair given"),
    (217, "pcmk_err_unknown_format", "Unknown output format"),
];

/// Runs `crm_error`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).print()
}

/// The kind of code to look up.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Legacy,
    Return,
    Exit,
}

fn answer(arguments: &[String]) -> ToolOutput {
    let options = match frame::options("crm_error", arguments, &SPECS, USAGE) {
        Ok(options) => options,
        Err(answer) => return answer,
    };
    let kind = match options.last_of(&["exit", "rc"]) {
        Some("exit") => Kind::Exit,
        Some(_) => Kind::Return,
        None => Kind::Legacy,
    };
    let with_name = options.has("name");
    let xml = match frame::wants_xml(&options) {
        Ok(xml) => xml,
        Err(answer) => return answer,
    };
    let reply = if options.has("list") || options.words.is_empty() {
        list(kind, with_name)
    } else {
        describe(kind, with_name, &options.words)
    };
    reply.render("crm_error", arguments, xml)
}

fn describe(kind: Kind, with_name: bool, words: &[String]) -> Reply {
    let mut parts = Vec::new();
    let mut out = String::new();
    for word in words {
        let number = code_of(word);
        let (name, text) = look_up(kind, number);
        parts.push(element(number, with_name.then_some(name.as_str()), &text));
        let _infallible = match with_name {
            true => writeln!(out, "{name} - {text}"),
            false => writeln!(out, "{text}"),
        };
    }
    Reply::new(out, parts)
}

/// The code that stands for a word without a number, as in Pacemaker.
const INVALID_CODE: i32 = i32::MIN;

/// Parses the integer at the start of `word`.
fn code_of(word: &str) -> i32 {
    let is_sign = |at: usize, letter: char| at == 0 && matches!(letter, '+' | '-');
    let end = word.char_indices().find(|(at, c)| !c.is_ascii_digit() && !is_sign(*at, *c));
    word[..end.map_or(word.len(), |(at, _)| at)].parse().unwrap_or(INVALID_CODE)
}

fn element(number: i32, name: Option<&str>, description: &str) -> Element {
    let mut element = Element::new("result-code").with("code", number.to_string());
    if let Some(name) = name {
        element.set("name", name);
    }
    element.with("description", description)
}

/// Returns the operating system's message for an error, without the `(os error N)` suffix.
pub(crate) fn text_of(error: &std::io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}

fn system(number: i32) -> Option<(String, String)> {
    // Pacemaker omits these `errno` values or names them differently.
    const UNLISTED: [i32; 12] = [48, 50, 55, 59, 68, 69, 73, 109, 118, 119, 130, 131];
    if UNLISTED.contains(&number) || !(1..=131).contains(&number) {
        return None;
    }
    let errno = Errno::from_raw(number);
    let name = if errno == Errno::EDEADLK { "EDEADLOCK".to_owned() } else { format!("{errno:?}") };
    (errno != Errno::UnknownErrno)
        .then(|| (name, text_of(&std::io::Error::from_raw_os_error(number))))
}

fn in_table(table: &[Row], number: i32) -> Option<(String, String)> {
    let row = table.iter().find(|row| row.0 == number)?;
    Some((row.1.to_owned(), row.2.to_owned()))
}

fn look_up(kind: Kind, number: i32) -> (String, String) {
    let found = match kind {
        Kind::Exit => {
            let (name, text) = exit_status(number);
            return (name.to_owned(), text.to_owned());
        }
        Kind::Return => in_table(&RETURN_CODES, number).or_else(|| system(number)),
        Kind::Legacy => {
            let number = number.saturating_abs();
            in_table(&LEGACY, number).or_else(|| system(number))
        }
    };
    found.unwrap_or_else(|| {
        let is_generic = number == INVALID_CODE || (kind == Kind::Return && number < 0);
        let text = if is_generic { "Error".to_owned() } else { format!("Unknown error {number}") };
        ("Unknown".to_owned(), text)
    })
}

fn list(kind: Kind, with_name: bool) -> Reply {
    let (table, system_max): (&[Row], i32) = match kind {
        Kind::Exit => (&EXITS[..EXITS.len() - 1], 0),
        Kind::Return => (&RETURN_CODES, 133),
        Kind::Legacy => (&LEGACY, 133),
    };
    let mut rows: Vec<(i32, String, String)> = table
        .iter()
        .map(|row| (row.0, row.1.to_owned(), row.2.to_owned()))
        .chain((1..=system_max).filter_map(|n| system(n).map(|(name, text)| (n, name, text))))
        .collect();
    rows.sort();
    let parts = rows.iter().map(|row| element(row.0, with_name.then_some(row.1.as_str()), &row.2));
    let out = rows.iter().fold(String::new(), |mut out, (number, name, text)| {
        let _infallible = match with_name {
            true => writeln!(out, "{number:>5}: {name:<26}  {text}"),
            false => writeln!(out, "{number:>5}: {text}"),
        };
        out
    });
    Reply::new(out, parts.collect())
}

const USAGE: &str = "\
Usage:
  crm_error [OPTION...] [-- <rc> [<rc>...]]

Display name or description of an error code of the cluster's tools

Application Options:
  -h, --help             Show this text
  -$, --version          Display software version and exit
  -V, --verbose          Accepted
  -n, --name             Show error's name with its description
  -l, --list             Show all known errors (also when no code is given)
  -X, --exit             Interpret as exit code rather than legacy function return value
  -r, --rc               Interpret as return code rather than legacy function return value
      --output-as=FORMAT text or xml
";

#[cfg(test)]
mod tests {
    use super::answer;

    fn run_with(words: &[&str]) -> String {
        answer(&words.iter().map(|w| (*w).to_owned()).collect::<Vec<_>>()).out
    }

    #[test]
    fn error_codes_have_the_same_text_as_in_pacemaker() {
        assert_eq!(run_with(&["105"]), "No buffer space available\n");
        assert_eq!(run_with(&["-X", "105"]), "No such object\n");
        assert_eq!(run_with(&["-X", "-n", "105"]), "CRM_EX_NOSUCH - No such object\n");
        assert_eq!(
            run_with(&["-n", "22", "17"]),
            "EINVAL - Invalid argument\nEEXIST - File exists\n"
        );
        assert_eq!(run_with(&["-r", "--", "-1004"]), "Already in requested state\n");
        assert_eq!(run_with(&["--", "-203"]), "Update does not conform to the configured schema\n");
        assert_eq!(run_with(&["1000"]), "Unknown error 1000\n");
        assert_eq!(run_with(&["-n", "ENOENT"]), "Unknown - Error\n");
        assert_eq!(run_with(&["2x"]), "No such file or directory\n");
        assert_eq!(run_with(&["-rn", "--", "-5000"]), "Unknown - Error\n");
        assert_eq!(run_with(&["-Xn", "255"]), "CRM_EX_UNKNOWN - Error occurred\n");
        assert!(run_with(&["-l", "-X"]).starts_with("    0: OK\n    1: Error occurred\n"));
        assert!(run_with(&["-l", "-r"]).starts_with("-1039: Compression/decompression error\n"));
    }
}
