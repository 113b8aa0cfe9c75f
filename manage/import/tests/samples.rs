//! Golden tests. Each directory in `tests/samples` holds input files and the expected output,
//! `expected.txt`. `BLESS=1` updates the expected output.
//!
//! A file named `NODE=FILE` is that node's version of `FILE`. The file `names` holds lines of the
//! form `ADDRESS NODE`.

#![allow(clippy::expect_used, clippy::panic, reason = "a test with a harness of its own")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use import::{Facts, Source};
use libtest_mimic::{Arguments, Failed, Trial};

fn main() -> ExitCode {
    let arguments = Arguments::from_args();
    let bless = std::env::var_os("BLESS").is_some();
    let samples = listed(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/samples"));
    assert!(!samples.is_empty(), "there are no samples");
    let trials = samples
        .into_iter()
        .map(|sample| Trial::test(name_of(&sample), move || check(&sample, bless)))
        .collect();
    libtest_mimic::run(&arguments, trials).exit_code()
}

fn listed(directory: &Path) -> Vec<PathBuf> {
    let entries =
        fs::read_dir(directory).unwrap_or_else(|e| panic!("{}: {e}", directory.display()));
    let mut found: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    found.sort();
    found
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn check(sample: &Path, bless: bool) -> Result<(), Failed> {
    let mut sources = Vec::new();
    let mut facts = Facts::default();
    for path in listed(sample) {
        let name = name_of(&path);
        let bytes = fs::read(&path)?;
        if name == "names" {
            let text = String::from_utf8(bytes)?;
            let pairs = text.lines().filter_map(|line| line.split_once(' '));
            facts.names.extend(pairs.map(|(address, node)| (address.to_owned(), node.to_owned())));
        } else if name != "expected.txt" {
            let (node, name) = match name.split_once('=') {
                Some((node, name)) => (Some(node.to_owned()), name.to_owned()),
                None => (None, name),
            };
            sources.push(Source { name, node, bytes });
        }
    }
    let given = import::import(&sources, &facts).to_text();
    for secret in ["geheim", "s3cret"] {
        assert!(!given.contains(secret), "a secret is shown:\n{given}");
    }
    let expected = sample.join("expected.txt");
    if bless {
        fs::write(&expected, &given)?;
        return Ok(());
    }
    let wanted = fs::read_to_string(&expected)?;
    if given == wanted {
        return Ok(());
    }
    let differing = given.lines().zip(wanted.lines()).find(|(given, wanted)| given != wanted);
    Err(format!("differs at {differing:?}; all of it:\n{given}").into())
}
