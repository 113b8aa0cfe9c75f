//! Tests the example commands in `docs` and in the help texts.

use crate::home::TestDir;

/// Commands that only change the CIB, so they have no other effect when run with `-f`.
const ON_FILES: [&str; 7] = [
    "alert",
    "constraint",
    "property set",
    "resource create",
    "stonith create",
    "stonith level",
    "stonith update ",
];

/// Commands whose help has examples.
const COMMANDS_WITH_EXAMPLES: [&str; 13] = [
    "constraint colocation add",
    "constraint location",
    "constraint order",
    "property set",
    "resource ban",
    "resource clone",
    "resource create",
    "resource explain",
    "resource promotable",
    "resource update",
    "stonith create",
    "node standby",
    "resource cleanup",
];

/// Returns the commands in a documentation page, with continuation lines joined.
fn commands(page: &str) -> Vec<String> {
    let is_wanted = |line: &&str| {
        let command = line.trim_start().strip_prefix("pcs ");
        line.starts_with("    ")
            && command.is_some_and(|rest| ON_FILES.iter().any(|known| rest.starts_with(known)))
    };
    let joined = page.replace("\\\n", " ");
    joined.lines().filter(is_wanted).map(|line| line.trim().to_owned()).collect()
}

#[test]
fn commands_in_the_documentation_are_accepted() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("docs");
    let mut tried = 0;
    for entry in std::fs::read_dir(folder).expect("the pages") {
        let path = entry.expect("a page").path();
        if path.extension().is_none_or(|extension| extension != "md") {
            continue;
        }
        let home = TestDir::new();
        for line in commands(&std::fs::read_to_string(&path).expect("a page")) {
            // Only check for syntax errors, because this host may lack the example's agents and
            // nodes.
            let output = home.shell(&line);
            for fault in ["Usage: pcs", "is not a valid", "not supported", "nknown option"] {
                assert!(!output.contains(fault), "{}: {line}\n{output}", path.display());
            }
            tried += 1;
        }
    }
    assert!(tried > 10, "{tried}");
}

#[test]
fn the_examples_in_the_help_are_understood() {
    let home = TestDir::new();
    for command in COMMANDS_WITH_EXAMPLES {
        let help = home.host(&format!("help {command}"));
        let (_, examples) = help.split_once("Examples:\n").unwrap_or_else(|| panic!("{help}"));
        for line in examples.lines().map(str::trim) {
            let output = home.shell(line);
            for fault in
                ["Usage: pcs", "is not a valid", "nknown option", "missing value", "Deprecation"]
            {
                assert!(!output.contains(fault), "{line}\n{output}");
            }
        }
    }
}
