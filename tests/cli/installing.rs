//! Tests the installation of tool links and manual pages.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

fn systole(at: &Path, words: &[&str]) -> Output {
    Command::new(crate::program::path()).args(words).current_dir(at).output().expect("systole runs")
}

#[test]
fn links_lead_to_the_program_and_survive_a_move_when_they_lie_beside_it() {
    let home = tempfile::tempdir().unwrap();
    assert!(systole(home.path(), &["install-links", "elsewhere"]).status.success());
    let link = fs::read_link(home.path().join("elsewhere/pcs")).unwrap();
    assert_eq!(link, fs::canonicalize(crate::program::path()).unwrap());

    let here = home.path().join("sbin");
    fs::create_dir(&here).unwrap();
    let program = fs::read(crate::program::path()).unwrap();
    exec::files::write_program(&here.join("systole"), program).unwrap();
    let made = Command::new(here.join("systole")).arg("install-links").arg(&here).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    assert_eq!(fs::read_link(here.join("crm_mon")).unwrap(), Path::new("systole"));
    assert!(!here.join("systole").is_symlink(), "the program was replaced by a link to itself");
}

#[test]
fn help_for_an_install_command_creates_no_directory() {
    let home = tempfile::tempdir().unwrap();
    for command in ["install-links", "install-manual"] {
        let answer = systole(home.path(), &[command, "--help"]);
        assert!(answer.status.success());
        assert!(String::from_utf8_lossy(&answer.stdout).contains(&format!("{command} <DIR>")));
        assert!(!systole(home.path(), &[command, "-x"]).status.success());
        assert!(!systole(home.path(), &[command]).status.success());
    }
    assert_eq!(fs::read_dir(home.path()).unwrap().count(), 0);
}

/// Splits a text into words and options.
fn words_of(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_$?".contains(c)).filter(|w| !w.is_empty())
}

/// Asserts that a tool's manual page has each option of its help in bold, and each other word too.
fn assert_page_has_help(page: &str, help: &str) {
    assert!(page.contains(".SH SYNOPSIS\n") && page.contains(".SH DESCRIPTION\n"), "{page}");
    let page = page.replace("\\-", "-").replace("\\(aq", "'");

    let bold = page.split("\\f").filter_map(|piece| piece.strip_prefix('B'));
    let bold: Vec<&str> = bold.flat_map(words_of).collect();
    let without_examples = help.split_once("\nExamples:").map_or(help, |(before, _)| before);
    for option in words_of(without_examples).filter(|word| word.starts_with('-') && *word != "-") {
        assert!(bold.contains(&option), "{option} is not bold in {page}");
    }

    let text = page.replace("\\fB", "").replace("\\fI", "").replace("\\fR", "").to_lowercase();
    let words: Vec<&str> = words_of(&text).collect();
    for word in words_of(&help.to_lowercase()).filter(|word| *word != "usage") {
        assert!(words.contains(&word), "{word} is not in {page}");
    }
}

#[test]
fn each_link_has_a_manual_page_and_the_internal_commands_have_none() {
    let home = tempfile::tempdir().unwrap();
    for words in [["install-links", "bin"], ["install-manual", "man"]] {
        assert!(systole(home.path(), &words).status.success());
    }
    let page = |name: &str| fs::read_to_string(home.path().join("man").join(name));
    for link in fs::read_dir(home.path().join("bin")).unwrap() {
        let name = link.unwrap().file_name().into_string().unwrap();
        let text = page(&format!("man8/{name}.8")).unwrap();
        assert!(!text.to_lowercase().contains("unknown option"), "{name}: {text}");
        // These two have pages from their own grammars.
        if name != "pcs" && name != "systole" {
            let help = systole(home.path(), &[&name, "--help"]);
            let help = String::from_utf8([help.stdout, help.stderr].concat()).unwrap();
            assert_page_has_help(&text, &help);
        }
    }
    assert!(page("man8/pcs.8").unwrap().contains("\\-f\\fR <file>"));
    for part in
        ["on\\-fail", "migration\\-threshold", "CHANGES IN PCS\\-0.12", "CHANGES IN PCS\\-0.11"]
    {
        assert!(page("man8/pcs.8").unwrap().contains(part), "{part}");
    }
    assert!(page("man7/ocf_systole_check.7").unwrap().contains("\\fBinterface\\fR"));
    assert!(page("man8/systole-move-over-prepare.8").unwrap().contains("maintenance mode"));
    assert!(page("man5/corosync.conf.5").is_ok() && page("man8/systole-op-runner.8").is_err());
}

#[test]
fn wrong_arguments_keep_their_exit_status() {
    let home = tempfile::tempdir().unwrap();
    for (line, status) in [
        ("nonsense", 1),
        ("chaos", 1),
        ("demo --nodes 9", 1),
        ("bench", 1),
        ("node x", 1),
        ("events --frob", 64),
        ("lrmd --processes 0", 64),
        ("pcsd x", 64),
        ("agent", 2),
    ] {
        let answer = systole(home.path(), &line.split(' ').collect::<Vec<_>>());
        assert_eq!(answer.status.code(), Some(status), "{line}");
        assert!(answer.stdout.is_empty() && !answer.stderr.is_empty(), "{line}");
    }
}

#[test]
fn completion_offers_the_commands_for_people() {
    let script =
        String::from_utf8(systole(Path::new("/"), &["completion", "bash"]).stdout).unwrap();
    assert!(
        script.contains("move-over")
            && script.contains("--balancer")
            && !script.contains("op-runner")
    );
}
